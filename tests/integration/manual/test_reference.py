# SPDX-License-Identifier: Apache-2.0
"""The files that scripts/reference.py writes."""

import html
import json
import pathlib
import re
import subprocess
from collections.abc import Iterator

import markdown
import pytest
import yaml

from procs import ROOT


def test_reference_is_current(builddir: pathlib.Path, tmp_path: pathlib.Path) -> None:
    subprocess.run([ROOT / "scripts/reference.py", builddir, tmp_path], check=True)
    written = {path.relative_to(tmp_path) for path in tmp_path.rglob("*.*")}
    present = {path.relative_to(ROOT) for path in ROOT.glob("docs/reference/**/*.md")}

    def text(path: pathlib.Path) -> str | None:
        return path.read_text() if path.exists() else None

    stale = sorted(str(n) for n in written | present if text(ROOT / n) != text(tmp_path / n))
    assert not stale, "run: make manifests"


def fields_in(record: dict, path: str) -> Iterator[tuple[str, dict, bool]]:
    """The path and the schema of each field, and whether it is required."""
    for inner in record, record.get("items", {}), *record.get("items", {}).get("anyOf", ()):
        for name, field in inner.get("properties", {}).items():
            yield f"{path}.{name}", field, name in inner.get("required", ())
            yield from fields_in(field, f"{path}.{name}")


def test_each_field_has_a_sentence_with_its_default(builddir: pathlib.Path) -> None:
    def schema(*operands: str) -> dict:
        return json.loads(subprocess.check_output([builddir / "statctl", "schema", *operands]))

    fields = [*fields_in(schema("config")["properties"]["spec"], "spec")]
    fields += fields_in(schema()["definitions"]["parameters"], "parameters")
    assert len(fields) > 300
    for path, field, is_required in fields:
        assert re.fullmatch(r"[A-Z].* .*\.", field["description"]), path
        if not is_required and field.get("type") not in ("array", "object"):
            assert "default" in field["description"], path


def test_each_value_of_the_chart_is_in_the_reference() -> None:
    schema = json.loads((ROOT / "k8s/values.schema.json").read_text())
    del schema["properties"]["global"]  # Helm's own
    for name in "networks", "nodeConfig", "imagePullSecrets", "resources", "extraArgs":
        schema["properties"][name] = {}  # their texts say what is below them
    page = (ROOT / "docs/reference/chart-values.md").read_text()
    listed = re.findall(r"^#+ `(.*)`$", page, re.MULTILINE)
    assert sorted(listed) == sorted(path[1:] for path, _, _ in fields_in(schema, ""))


def test_each_metric_of_the_programs_is_in_the_reference(builddir: pathlib.Path) -> None:
    """Also one that is declared in a file that no manual page names."""
    programs = b"".join((builddir / name).read_bytes() for name in ("statd", "operatord"))
    names = {name.decode() for name in re.findall(rb"(netclaim_\w+)\0", programs)}
    page = (ROOT / "docs/reference/metrics.md").read_text()
    assert len(names) > 50 and names == set(re.findall(r"^### `(netclaim_\w+)`", page, re.M))


@pytest.mark.parametrize("path", sorted(ROOT.glob("k8s/crds/*.yaml")), ids=lambda path: path.stem)
def test_texts_leave_room_in_a_crd(path: pathlib.Path) -> None:
    """Client-side kubectl apply copies the CRD into an annotation, which holds 256 KiB."""
    assert len(json.dumps(yaml.safe_load(path.read_text()))) < 200 * 1024


def characters_shown(page: str) -> str:
    """Without spaces and the marks of lists, which depend on the layout."""
    return re.sub(r"\s|•|\d\.", "", html.unescape(re.sub(r"<[^>]*>", "", page)))


@pytest.mark.parametrize("source", sorted(ROOT.glob("man/*.scd")), ids=lambda path: path.stem)
def test_markdown_shows_the_text_of_the_manual_page(source: pathlib.Path) -> None:
    """scdoc and mandoc share no code with the conversion."""
    roff = subprocess.check_output(["scdoc"], input=source.read_bytes())
    page = subprocess.check_output(["mandoc", "-T", "html", "-O", "fragment"], input=roff).decode()
    page = re.sub(r'<table class="(?:head|foot)">.*?</table>', "", page, flags=re.DOTALL)
    text = (ROOT / f"docs/reference/man/{source.stem}.md").read_text()
    converted = markdown.markdown(text, extensions=["fenced_code", "tables", "sane_lists"])
    assert characters_shown(converted.partition("</h1>")[2]) == characters_shown(page)
