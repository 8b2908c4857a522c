# SPDX-License-Identifier: Apache-2.0
"""Checks of the sources and of the built programs; none of them runs a program of the project.

CHECKS is the table: a name and a function. The function takes the files to check, all of sources() or those
of changed(), and returns a list of problems. Run as a program, by `make format`, this file formats the new files.
"""
import collections
import hashlib
import os
import pathlib
import re
import subprocess
import sys

from lib import tools

ROOT = pathlib.Path(__file__).resolve().parents[1]
JOBS = f"-j{os.cpu_count()}"
RELEASE = ROOT / "build/release"
CODE = {".c", ".h", ".mk", ".proto", ".py", ".sh"}
# Words that codespell takes for misspelt, or that tests misspell on purpose.
WORDS = ("iif", "nd", "te", "coo", "noo", "alo", "netwroks", "opertor")
# Files that this commit has are older than the checks of format, types and circles, and are left as they are.
OLD_FILES = "1594f87"
OLD_TESTS = "d362fe0"  # the same for the check that tests use the one harness
CLANG_FORMAT = "clang-format-22"  # each version formats a little differently
RUFF = tools.program("ruff")
# functions that cannot be called safely
FORBIDDEN = {"gets", "strcpy", "strcat", "sprintf", "vsprintf", "strtok", "tmpnam", "mktemp", "system", "popen"}


def output_of_failed(*argv, env=None):
    """Runs a tool. Its output is the one problem if it fails."""
    try:
        result = subprocess.run(argv, cwd=ROOT, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, text=True,
                                stderr=subprocess.STDOUT, check=False, env={**os.environ, **(env or {})})
    except FileNotFoundError:
        return [f"{argv[0]} is missing: make test-deps"]
    return [] if result.returncode == 0 else [result.stdout.strip() or f"{argv[0]}: status {result.returncode}"]


def make(*goals):
    return output_of_failed("make", "-s", "-k", JOBS, "WERROR=1", *goals)


def git_names(*command):
    listed = subprocess.run(["git", command[0], "-z", *command[1:]], cwd=ROOT, check=True, capture_output=True, text=True).stdout
    return [name for name in listed.split("\0") if name]


def git_files(*command):
    return [ROOT / name for name in git_names(*command) if (ROOT / name).is_file()]


def sources():
    """All files of the project, new ones included."""
    return git_files("ls-files", "--cached", "--others", "--exclude-standard")


def changed(base):
    """The files that differ from those of this revision, new ones included."""
    return (git_files("diff", "--name-only", "--relative", base) +
            git_files("ls-files", "--others", "--exclude-standard"))


def new_files(files, commit=None):
    """Those of the files that the commit, by default OLD_FILES, does not have. A file that was moved stays old."""
    commit = commit or OLD_FILES
    try:
        old = set(git_names("ls-tree", "-r", "--name-only", commit))
        moves = ("--find-renames", "--diff-filter=R", "--name-status")
        words = git_names("log", "--reverse", "--topo-order", "--format=", *moves, f"{commit}..HEAD") + git_names("diff", *moves, "HEAD")
        for before, after in zip(words[1::3], words[2::3]):
            if before in old:
                old.add(after)
    except subprocess.CalledProcessError:
        raise OSError(f"commit {commit} cannot be read: the checks need the project's history; "
                      "in a shallow clone: git fetch --unshallow") from None
    return [path for path in files if str(path.relative_to(ROOT)) not in old]


def first_line(path):
    with open(path, "rb") as f:
        return f.readline(200).decode(errors="replace")


def python_files(files):
    return [path for path in files if path.suffix == ".py" or re.match(r"#!.*\bpython3?\b", first_line(path))]


def programs():
    return sorted(path.parent.name for path in ROOT.glob("*/main.c"))


def is_product(path):
    return path.relative_to(ROOT).parts[0] in ("common", *programs())


KERNEL_MODULES = {ROOT / "tests/vm/netdevsim_split.c"}  # they compile only within the kernel's tree


def c_files(files, wanted=lambda path: True):
    return [str(path.relative_to(ROOT)) for path in files if path.suffix == ".c" and path not in KERNEL_MODULES and wanted(path)]


def cache():
    return tools.cache() / "lint"


def command_of(variable, *settings):
    """A command of scripts/tests.mk with all its flags, the same in any checkout."""
    argv = ["make", "-s", "--no-print-directory", "WERROR=1", *settings, f"print-{variable}"]
    return subprocess.run(argv, cwd=ROOT, check=True, capture_output=True).stdout.replace(bytes(ROOT), b".")


def unless_passed(tool, settings, names, check, command=b""):
    """Calls check with those of the C files that have not passed this tool before, in any checkout. A result holds while
    the file, the headers that it includes, its object, the tool's version, its command and the files of its settings stay the same."""
    objects = {name: RELEASE / "obj" / pathlib.Path(name).with_suffix(".o") for name in names}
    common = subprocess.run([tool, "--version"], check=True, capture_output=True).stdout + command
    common += b"".join((ROOT / name).read_bytes() for name in ("tests/lint.py", *settings))

    def stamp_of(name):
        """None for a file that the release build does not compile: its headers are not known."""
        if not objects[name].exists():
            return None
        inputs = objects[name].with_suffix(".d").read_text().replace("\\\n", " ").partition("\n")[0].split()[1:]
        digest = hashlib.sha256(common + objects[name].read_bytes())
        for path in inputs:
            digest.update(hashlib.sha256((ROOT / path).read_bytes()).digest())
        return cache() / f"{tool}-{digest.hexdigest()}"
    built = [str(path.relative_to(ROOT)) for path in objects.values() if path.exists()]
    if built and (problems := make("BUILD=release", *built)):
        return problems
    stamps = {name: stamp_of(name) for name in names}
    due = [name for name, stamp in stamps.items() if not stamp or not stamp.exists()]
    if due and (problems := check(due)):
        return problems
    cache().mkdir(parents=True, exist_ok=True)
    for stamp in filter(None, stamps.values()):
        stamp.touch()
    return []


# --- the checks -----------------------------------------------------------------------------------


def may_include():
    """Which directories the files of a directory may include, as the Makefile has it for the link."""
    listed = dict(re.findall(r"^((?:LAYERS|PARTS|SHARED|BELOW)\S*) := ([a-z_ ]+)$", (ROOT / "Makefile").read_text(), re.MULTILINE))
    listed = {name: names.split() for name, names in listed.items()}
    listed.update({f"LAYERS_{program}": listed["LAYERS_managers"] for program in programs() if program.startswith("dmgr-")})
    may = {}

    def with_parts(directory):
        return [directory, *(f"{directory}/{name}" for name in listed.get(f"PARTS_{directory}", []))]

    def allow(directory, layers, shared=()):
        own = with_parts(directory)
        below = [*shared, *(part for name in layers for part in with_parts(f"common/{name}"))]
        may.update({part: own[at + 1:] + below for at, part in enumerate(own)})
    for layer in listed["LAYERS"]:
        allow(f"common/{layer}", listed.get(f"BELOW_{layer}", []))
    for program in programs():
        allow(program, listed[f"LAYERS_{program}"], [f"statd/{name}" for name in listed.get(f"SHARED_{program}", [])])
    for declared in ROOT.glob("dmgr-*/type.c"):  # also of a manager that is not built yet
        may.setdefault(declared.parent.name, ["common/wire", *may["common/wire"]])
    return may


def layers(files):
    problems, may = [], may_include()
    for path in files:
        own = str(path.relative_to(ROOT).parent)
        if path.suffix not in (".c", ".h") or own.startswith("tests"):
            continue
        if own not in may:
            problems.append(f"{path.relative_to(ROOT)}: {own} is in no list of layers or parts in the Makefile")
            continue
        text = path.read_text()
        if path.name == "manager_list.c":  # all that statd knows of a manager is what it declares
            text = re.sub(r'#include "dmgr-[a-z]+/type.h"', "", text)
        for included in re.findall(r'#include "(.*)/[^/]*"', text):
            if included not in (own, "proto", *may[own]):
                problems.append(f"{path.relative_to(ROOT)}: {own} may not include files of {included}")
    return problems


def uses_of(objects):
    """Object -> the objects that define a symbol which it uses. Several programs may define one name: then the definition
    in the object's own directory counts."""
    listed = subprocess.run(["nm", "--portability", "--print-file-name", "--extern-only", *objects], check=True,
                            capture_output=True, text=True).stdout
    defined, needed = collections.defaultdict(set), collections.defaultdict(set)
    for name, symbol, kind in re.findall(r"^(.*): (\S+) (\S)", listed, re.MULTILINE):
        if kind in "Uvw":
            needed[pathlib.Path(name)].add(symbol)
        else:
            defined[symbol].add(pathlib.Path(name))
    return {user: {other for symbol in needed[user]
                   for other in {near for near in defined[symbol] if near.parent == user.parent} or defined[symbol]}
            for user in objects}


def circle_through(start, uses):
    """The shortest chain of uses from an object back to itself, or None."""
    chains, seen = collections.deque([[start]]), set()
    while chains:
        chain = chains.popleft()
        if start in uses[chain[-1]]:
            return [*chain, start]
        chains += [[*chain, other] for other in sorted(uses[chain[-1]] - seen)]
        seen |= uses[chain[-1]]
    return None


def circles(_files):
    """New modules that use a module which uses them, directly or through others. Any change can close a circle, so all
    are checked."""
    files = [path for path in sources() if path.suffix == ".c" and is_product(path)]
    source_of = {RELEASE / "obj" / path.relative_to(ROOT).with_suffix(".o"): path for path in files}
    if problems := make("BUILD=release", *(str(path.relative_to(ROOT)) for path in source_of)):
        return problems
    uses, new = uses_of(list(source_of)), new_files(files)
    found = [circle_through(path, uses) for path, source in source_of.items() if source in new]
    return ["modules use each other: " + " -> ".join(str(source_of[path].relative_to(ROOT)) for path in circle)
            for circle in found if circle]


def clang_format(files):
    names = [path for path in new_files(files) if path.suffix in (".c", ".h")]
    problems = output_of_failed(CLANG_FORMAT, f"--style=file:{ROOT}/.clang-format", "--dry-run", "-Werror", *names) if names else []
    return problems and [*problems, "make format corrects that"]


def ruff(files):
    names = python_files(new_files(files))
    options = ["--no-cache", f"--config={ROOT}/ruff.toml", *names]
    return [] if not names else output_of_failed(RUFF, "check", *options) + [
        f"{problem}\nmake format corrects that" for problem in output_of_failed(RUFF, "format", "--check", *options)]


def mypy(files):
    """Not for tests. Older files that a new one imports are read, and their problems are not reported."""
    names = [path for path in python_files(new_files(files)) if not path.is_relative_to(ROOT / "tests")]
    return [problem for name in names for problem in output_of_failed(  # each alone: scripts may have the same name
        sys.executable, "-m", "mypy", "--strict", "--follow-imports=silent", "--disable-error-code=import",
        "--cache-dir=build/mypy", name)]


def harness(files):
    """New tests build on tests/lib."""
    mistakes = {
        r"^[ \t]*class (Node|Statd)\b": "defines a class {}: use tests/lib/node_builder.py or fake_statd.py",
        r"^[ \t]*(?:from|import) (?:[\w., ]+, *)?(test_\w+)": "imports {}: move what both need to tests/lib",
    }
    return [f"{path.relative_to(ROOT)} {advice.format(name)}" for path in python_files(new_files(files, OLD_TESTS))
            if path.is_relative_to(ROOT / "tests") and path != ROOT / "tests/lib/node_builder.py"
            for pattern, advice in mistakes.items() for name in re.findall(pattern, path.read_text(), re.MULTILINE)]


def format_new_files():
    """Rewrites them as clang_format() and ruff() want them."""
    files = new_files(sources())
    if names := [path for path in files if path.suffix in (".c", ".h")]:
        subprocess.run([CLANG_FORMAT, "-i", *names], cwd=ROOT, check=True)
    if names := python_files(files):
        subprocess.run([RUFF, "check", "--no-cache", "--quiet", "--select=I", "--fix", *names], cwd=ROOT, check=True)
        subprocess.run([RUFF, "format", "--no-cache", *names], cwd=ROOT, check=True)


def licence_lines(files):
    problems = []
    for path in files:
        start = first_line(path)
        if path.suffix in CODE or start.startswith("#!") or path.name == "Makefile":
            with open(path, encoding="utf-8") as f:
                if not any("SPDX-License-Identifier: Apache-2.0" in f.readline() for _ in range(2)):
                    problems.append(f"{path.relative_to(ROOT)}: no SPDX line")
    return problems


def codespell(files):
    # .sum files are hashes of Go modules. /dev/null: without a file it would read the whole directory
    prose = [str(path) for path in files if path.suffix != ".sum"]
    return output_of_failed("codespell", "--ignore-words-list", ",".join(WORDS), "/dev/null", *prose)


def shellcheck(files):
    scripts = [path for path in files if path.suffix == ".sh" or re.match(r"#!.*\b(ba|da)?sh$", first_line(path))]
    return output_of_failed("shellcheck", *map(str, scripts)) if scripts else []


def actionlint(files):
    workflows = [path for path in files if path.parent == ROOT / ".github/workflows"]
    return output_of_failed(tools.program("actionlint"), *workflows) if workflows else []


def gcc(_files):
    return make("BUILD=release", "all", "units")


def clang(files):
    """The other compiler's warnings."""
    return unless_passed("clang-22", [], c_files(files), lambda names: make("CC=clang-22", "syntax", f"FILES={' '.join(names)}"),
                         command_of("SYNTAX", "CC=clang-22"))


def hardening(_files):
    problems = []
    for program in programs():
        path = RELEASE / program
        if not path.exists():
            problems.append(f"{program}: not built")
            continue
        headers = subprocess.run(["readelf", "--wide", "-h", "-l", "-d", "--dyn-syms", path], check=True,
                                 capture_output=True, text=True).stdout
        wanted = {
            "is not position independent": r"^ *Type: +DYN",
            "binds lazily (no BIND_NOW)": r"\(FLAGS.*\bNOW\b",
            "has no RELRO segment": r"^ *GNU_RELRO ",
            "has an executable stack": r"^ *GNU_STACK .* RW +0x",
        }
        problems += [f"{program} {problem}" for problem, pattern in wanted.items()
                     if not re.search(pattern, headers, re.MULTILINE)]
        undefined = re.findall(r" UND (?:__)?(\w+?)(?:_chk)?@", headers)
        problems += [f"{program} calls {name}" for name in sorted(FORBIDDEN.intersection(undefined))]
    return problems


def man_pages(_files):
    problems = make("mans")
    pages = sorted((RELEASE / "man").glob("*.[1-8]"))
    problems += [f"{program} has no man page" for program in programs()
                 if not {program, f"netclaim-{program}"} & {page.stem for page in pages}]
    for complaint in output_of_failed("mandoc", "-T", "lint", "-W", "warning", *map(str, pages)):
        # scdoc writes a paragraph macro where none is needed
        problems += [line for line in complaint.splitlines() if "skipping paragraph macro" not in line]
    return problems


def clang_tidy(files):
    return unless_passed("clang-tidy-22", [".clang-tidy"], c_files(files, is_product), lambda names: make(
        "BUILD=release", *(f"build/release/obj/{name.removesuffix('.c')}.tidy" for name in names)), command_of("TIDY", "BUILD=release"))


CHECKS = (
    ("layers", layers),
    ("clang-format", clang_format),
    ("ruff", ruff),
    ("mypy", mypy),
    ("harness", harness),
    ("SPDX lines", licence_lines),
    ("codespell", codespell),
    ("shellcheck", shellcheck),
    ("actionlint", actionlint),
    ("gcc", gcc),
    ("circles", circles),
    ("clang", clang),
    ("hardening", hardening),
    ("man pages", man_pages),
    ("clang-tidy", clang_tidy),
)


if __name__ == "__main__":
    format_new_files()
