# SPDX-License-Identifier: Apache-2.0
#
#	make            build everything into build/release
#	make demo       install the dependencies, build, run a command with a device of its own, and show it (root)
#	make demo-cluster  the same in a cluster of two nodes on this machine (root); DEMO_ARGS=--keep leaves it up
#	make test       install the dependencies, run the unit and integration tests (root)
#	make check      the same, then the linters, and every feature once in a cluster, in a VM and against the releases (root)
#	make check-all  the same, then all parts of the second tier; skips those that have passed with the same inputs (root, up to six hours more)
#	make check-part PART=NAME  run one part of the second tier (root, up to half an hour)
#	make check-lane LANE=NAME  run one lane of make check (root); make check-lanes then reports all lanes together
#	make check-feature FEATURE=NAME  run the tests of one feature, of both tiers (root)
#	make check-list list the parts, the lanes and the features
#	make manifests  write the generated files: k8s/crds, the chart's schema, docs/reference and the lists in the manual pages
#	make format     format the new C and Python files
#	make quick      lint the files that differ from BASE=HEAD, run unit and most integration tests (root, three minutes)
#	make install    into $(DESTDIR)$(PREFIX), with systemd units; keeps an existing configuration in /etc
#	make arm64      install the dependencies, cross-build into build/release-arm64
#	make image      a container image of all programs, in build/release; with ARCHS="amd64 arm64" one index for both
#	make deploy     install the dependencies, build the image, push it to REGISTRY, install the chart with helm and VALUES
#	make publish    build image, chart, package and site of the release TAG; push image and chart to REGISTRY
#	make deb        install the dependencies, build a Debian package in build/deb
#	make site       install the dependencies, make a web site of the documentation in build/site
#	make help       show this list
#	make unit, integration, vmtest, clustertest, localtest, e2e-short, lint    run one test suite
#	make e2e        install, update, restart and time netclaim on a node with a real kubelet (root, 80 minutes)
#	make matrix     run tests with every version of Kubernetes, containerd and Linux (root, hours); MATRIX_ARGS
#	make fuzz       fuzz the decoders, FUZZ_SECONDS=60 each
#	make crashwalk  kill and stop every daemon at every message (root, an hour); CRASHWALK_ARGS
#	make modelwalk  run random node events and compare the result with a model and with new pods (root, 20 minutes); MODELWALK_ARGS
#	make modelwalk-defects  put earlier defects back into a copy and see the model walk find each (root, up to 40 minutes)
#	make mutants    make 40 small wrong changes in a copy of the planning code, and count those that its tests notice (5 minutes); MUTANTS_ARGS
#	make attackwalk attack as a malicious client, a compromised daemon, a pod that is root (root, 40 minutes); ATTACKWALK_ARGS
#	make bench      measure latency and memory (root); BENCH_ARGS=--help lists the options
#
# BUILD=release|debug|asan|cov|fuzz selects the kind of build, each in build/<kind>. CC may be GCC 16 or
# clang 22. WERROR=1 makes warnings errors. V=1 shows whole commands. docs/building.md has all variables.
# Every *.c of a directory is compiled: there is no list of files to maintain.
# The targets of the tests are in scripts/tests.mk, those of a release in scripts/release.mk.

# The search for built-in rules takes over a second at each start.
MAKEFLAGS += --no-builtin-rules

BUILD ?= release
WERROR ?= 0
PREFIX ?= /usr
bindir ?= $(PREFIX)/bin
libexecdir ?= $(PREFIX)/libexec/netclaim
mandir ?= $(PREFIX)/share/man
docdir ?= $(PREFIX)/share/doc/netclaim
completionsdir ?= $(PREFIX)/share/bash-completion/completions
SYSTEMD_PREFIX ?= $(PREFIX)
unitdir ?= $(SYSTEMD_PREFIX)/lib/systemd/system
sysusersdir ?= $(SYSTEMD_PREFIX)/lib/sysusers.d
tmpfilesdir ?= $(SYSTEMD_PREFIX)/lib/tmpfiles.d
sysconfdir ?= /etc
zshcompletionsdir ?= $(PREFIX)/share/zsh/vendor-completions
fishcompletionsdir ?= $(PREFIX)/share/fish/vendor_completions.d

VERSION := $(shell cat VERSION)

# Architectures have the names of Debian and Kubernetes. ARCH is not read from the environment, where it often has another meaning.
NATIVE := $(patsubst x86_64,amd64,$(patsubst aarch64,arm64,$(shell uname -m)))
ARCH := $(NATIVE)
TRIPLET_amd64 := x86_64-linux-gnu
TRIPLET_arm64 := aarch64-linux-gnu
CACHE := $(or $(NETCLAIM_CACHE),$(or $(XDG_CACHE_HOME),$(HOME)/.cache)/netclaim)
directory-of = build/$(BUILD)$(addprefix -,$(filter-out $(NATIVE),$(1)))
O := $(call directory-of,$(ARCH))
PKG_CONFIG ?= pkg-config
JOBS := $(shell nproc)

ifneq ($(ARCH),$(NATIVE))
TRIPLET := $(or $(TRIPLET_$(ARCH)),$(error ARCH is amd64 or arm64, not "$(ARCH)"))
SYSROOT := $(CACHE)/sysroot/$(ARCH)
CC := clang-22
AR := llvm-ar-22
export STRIP := llvm-strip-22
TARGET_FLAGS := --target=$(TRIPLET) --sysroot=$(SYSROOT)
TARGET_LDFLAGS := -fuse-ld=lld
PKG_CONFIG := PKG_CONFIG_SYSROOT_DIR=$(SYSROOT) PKG_CONFIG_PATH= \
	PKG_CONFIG_LIBDIR=$(SYSROOT)/usr/lib/$(TRIPLET)/pkgconfig:$(SYSROOT)/usr/share/pkgconfig pkg-config
else ifeq ($(origin CC),default)
CC := $(shell scripts/compiler.sh)
endif
COMPILER := $(if $(shell $(CC) --version 2>/dev/null | grep clang),clang,gcc)
AR ?= ar

DAEMONS := statd draplugind nrihookd netnsd dmgr-dummy dmgr-sriov dmgr-rxqueue dmgr-macvlan ipam-cni ipam-dhcp operatord
PROGRAMS := $(DAEMONS) statctl netclaim-run

# --- flags ---------------------------------------------------------------------------------------

ifeq ($(filter 0 1,$(WERROR)),)
$(error WERROR is 0 or 1, not "$(WERROR)")
endif

STANDARD := -std=c23

WARN := -Wall -Wextra -Wpedantic -Wshadow -Wstrict-prototypes -Wmissing-prototypes \
	-Wold-style-definition -Wundef -Wvla -Wwrite-strings -Wpointer-arith -Wcast-align -Wcast-qual \
	-Wformat=2 -Wconversion -Wsign-conversion -Wimplicit-fallthrough -Wswitch-enum \
	-Wdouble-promotion -Wnull-dereference -Wredundant-decls $(if $(filter 1,$(WERROR)),-Werror)
WARN_gcc := -Wduplicated-cond -Wduplicated-branches -Wlogical-op -Walloc-zero -Wformat-signedness \
	-Wtrampolines -Wbidi-chars=any -Wstack-usage=65536 -Wflex-array-member-not-at-end -Winvalid-utf8 -Wkeyword-macro

# -fstrict-flex-arrays=3 would take the arrays [0] of older kernel headers, such as rule_locs, for empty.
HARDEN = -fstack-protector-strong -fstack-clash-protection -fPIE -ftrivial-auto-var-init=zero \
	-fzero-call-used-regs=used-gpr -fstrict-flex-arrays=2 $(HARDEN_$(ARCH)) $(HARDEN_$(COMPILER))
HARDEN_amd64 := -fcf-protection=full
HARDEN_arm64 := -mbranch-protection=standard
# Without it, an initializer that names a member clears neither the rest of a union nor padding. clang always clears both.
HARDEN_gcc := -fzero-init-padding-bits=all
HARDEN_LD := -pie -Wl,-z,relro,-z,now,-z,noexecstack,-z,separate-code

# Each page of a program costs memory in each process: drop unused code, pack relocations, and keep stack unwinding
# data in the debug information only.
CFLAGS_release := -O2 -fno-asynchronous-unwind-tables -fno-unwind-tables -U_FORTIFY_SOURCE -D_FORTIFY_SOURCE=3 -ffunction-sections -fdata-sections
LDFLAGS_release := -Wl,--gc-sections,-z,pack-relative-relocs
CFLAGS_debug := -O1 -g3
CFLAGS_asan := -O1 -g1 -fsanitize=address,undefined -fno-sanitize-recover=all -DNETCLAIM_SANITIZED
CFLAGS_cov := -O0 --coverage
CFLAGS_fuzz := -O1 -fsanitize=fuzzer-no-link,address,undefined -fno-sanitize-recover=all \
	-DNETCLAIM_SANITIZED
LDFLAGS_asan := -fsanitize=address,undefined
LDFLAGS_cov := --coverage
LDFLAGS_fuzz := -fsanitize=address,undefined

MSGPACK := $(shell $(PKG_CONFIG) --exists msgpack-c 2>/dev/null && echo msgpack-c || echo msgpack)
pc-cflags = $(shell $(PKG_CONFIG) --cflags $(1) 2>/dev/null)
pc-libs = $(shell $(PKG_CONFIG) --libs $(1) 2>/dev/null)

PKGS_ALL := libuv libnghttp2 jansson yaml-0.1 libnl-route-3.0 libnl-genl-3.0 libcap-ng \
	libseccomp libcurl libcares libnftnl libsodium libcrypto $(MSGPACK)
# no warnings for headers of libraries
PC_CFLAGS := $(patsubst -I%,-isystem %,$(call pc-cflags,$(PKGS_ALL)))
# NANOPB is a directory with the source of nanopb, for a distribution whose library lacks PB_ENABLE_MALLOC.
NANOPB :=
PB_CFLAGS := -isystem $(or $(NANOPB),$(SYSROOT)/usr/include/nanopb) -DPB_ENABLE_MALLOC=1
PB_ARCHIVE := $(if $(NANOPB),$(O)/nanopb.a)
PB_LIBS := $(or $(PB_ARCHIVE),-lprotobuf-nanopb)

override CPPFLAGS += $(TARGET_FLAGS) -D_GNU_SOURCE -DNETCLAIM_VERSION='"$(VERSION)"' -I. -I$(O) $(PC_CFLAGS) $(PB_CFLAGS)
CFLAGS ?= -g
ALL_CFLAGS = $(STANDARD) $(CFLAGS) -fno-common -fno-omit-frame-pointer \
	-ffile-prefix-map=$(CURDIR)=. $(WARN) $(WARN_$(COMPILER)) $(HARDEN) $(CFLAGS_$(BUILD))
ALL_LDFLAGS = $(TARGET_FLAGS) $(TARGET_LDFLAGS) $(LDFLAGS) $(HARDEN_LD) -Wl,--as-needed $(LDFLAGS_$(BUILD))

# The layers of common/, the lowest last. A layer uses only those in its BELOW_ list; tests/lint.py checks the includes, and the
# link fails otherwise. container, kube, manager and metrics do not use each other.
LAYERS := container kube manager metrics netdev wire parameters record base

BELOW_container := netdev wire parameters record base
BELOW_kube := wire parameters record base
BELOW_manager := netdev wire parameters record base
BELOW_metrics := wire parameters record base
BELOW_netdev := base
BELOW_wire := parameters record base
BELOW_parameters := record base
BELOW_record := base

# the layers that each program may use; nothing else of common/ is linked
LAYERS_statd := kube metrics wire parameters record base
LAYERS_operatord := kube metrics wire parameters record base
LAYERS_draplugind := container netdev wire parameters record base
LAYERS_nrihookd := container netdev wire parameters record base
LAYERS_netnsd := netdev wire parameters record base
LAYERS_ipam-cni := wire parameters record base
LAYERS_ipam-dhcp := wire parameters record base
LAYERS_managers := manager netdev wire parameters record base
$(foreach m,$(filter dmgr-%,$(DAEMONS)),$(eval LAYERS_$(m) := $(LAYERS_managers)))
LAYERS_statctl := kube netdev wire parameters record base
LAYERS_netclaim-run := container netdev wire parameters record base

# The parts of a directory are its subdirectories, the lowest last. A part uses only the parts after it, and the directory's own
# files use all of them. This order is checked like that of the layers.
PARTS_common/manager := checks link routing origin inventory node
PARTS_common/kube := objects documents
PARTS_common/netdev := adapter ethtool links netlink sysfs
PARTS_statd := status reconfigure offer goals steps observer upkeep probes state_machine allocations node cluster store example plan claims addresses slices tables config metrics
PARTS_statctl := commands summary proving planning diagnosis check convert multus relay output connection
PARTS_netnsd := inspect tables kernel
PARTS_operatord := annotation names writes status division world leader
PARTS_dmgr-sriov := handover inventory port state provision pci

# the parts of statd that other programs link, too: they read configurations and claims as statd does
SHARED_operatord := config
SHARED_statctl := example plan claims addresses slices tables config

LIBS_base := $(call pc-libs,libuv libcap-ng libseccomp libsodium) -lunistring
LIBS_record := $(call pc-libs,jansson $(MSGPACK))
LIBS_netdev := $(call pc-libs,libnl-route-3.0 libnl-genl-3.0)
LIBS_kube := $(call pc-libs,yaml-0.1 libcurl libcares libcrypto) $(PB_LIBS)
LIBS_draplugind := $(call pc-libs,libnghttp2) $(PB_LIBS)
LIBS_netnsd := $(call pc-libs,libnftnl)
LIBS_nrihookd := $(PB_LIBS)
LIBS_everything := $(call pc-libs,$(PKGS_ALL)) -lunistring $(PB_LIBS)

# --- objects -------------------------------------------------------------------------------------

srcs = $(sort $(wildcard $(1)/*.c))
objs = $(patsubst %.c,$(O)/obj/%.o,$(call srcs,$(1)))

PROTOS := $(sort $(wildcard proto/*.proto))
PB_C := $(patsubst proto/%.proto,$(O)/proto/%.pb.c,$(PROTOS))
PB_H := $(PB_C:.c=.h)
PB_O := $(PB_C:.c=.o)

MANS := $(patsubst man/%.scd,%,$(sort $(wildcard man/*.scd)))

# print the target of each command; with V=1 the whole command, with make -s nothing
say = @printf '%-4s %s\n' $(1) $(patsubst $(O)/%,%,$@)
Q := @
ifeq ($(V),1)
say = @:
Q :=
endif
ifneq ($(findstring s,$(filter-out -%,$(firstword $(MAKEFLAGS)))),)
say = @:
endif

all: $(PROGRAMS:%=$(O)/%)

# Everything that is compiled waits for this check.
$(O)/toolchain:
	@scripts/compiler.sh $(CC)
	$(if $(SYSROOT),@test -d $(SYSROOT)/usr/include || { echo '$(SYSROOT) has no libraries: run "make $(ARCH)" first' >&2; exit 1; })
	@mkdir -p $(@D) && touch $@

# A program is its main.o and an archive for each directory of its other files. Tests link these archives too.
# An archive also depends on its directory, so that it loses the object of a source that was moved or deleted.
members = $(call objs,$(1)) $(1)/.
with-parts = $(foreach d,$(1) $(addprefix $(1)/,$(PARTS_$(1))),$(if $(call srcs,$(d)),$(d)))
layers = $(foreach l,$(1),$(patsubst %,$(O)/obj/%.a,$(call with-parts,common/$(l))))
COMMON := $(call layers,$(LAYERS))
$(foreach d,$(COMMON:$(O)/obj/%.a=%),$(eval $(O)/obj/$(d).a: $(call members,$(d))))
$(O)/proto.a: $(PB_O)
# the declaration of each device manager is compiled into statd as well
TYPES_statd := $(O)/types.a
$(TYPES_statd): $(patsubst %.c,$(O)/obj/%.o,$(wildcard dmgr-*/type.c))
parts = $(patsubst %,$(O)/obj/$(1)/%.a,$(PARTS_$(1))) $(TYPES_$(1))
shared = $(if $(SHARED_$(1)),$(patsubst %,$(O)/obj/statd/%.a,$(SHARED_$(1))) $(TYPES_statd))
PROGRAM_ARCHIVES := $(foreach p,$(PROGRAMS),$(O)/$(p).a $(call parts,$(p)))
define program
$(O)/$(1).a: $(filter-out %/main.o,$(call members,$(1)))
$(foreach l,$(PARTS_$(1)),$(eval $(O)/obj/$(1)/$(l).a: $(call members,$(1)/$(l))))
$(O)/$(1): $(O)/obj/$(1)/main.o $(O)/$(1).a $(call parts,$(1)) $(call shared,$(1)) $(call layers,$(LAYERS_$(1))) \
		$(O)/proto.a
	$$(call say,LD)
	$$(Q)$$(CC) $$(ALL_LDFLAGS) -o $$@ $$(filter %.o %.a,$$^) $$(LIBS_$(1)) $(foreach l,$(LAYERS_$(1)),$$(LIBS_$(l)))
endef
$(foreach p,$(PROGRAMS),$(eval $(call program,$(p))))

$(O)/%.a:
	@mkdir -p $(@D)
	$(call say,AR)
	$(Q)rm -f $@
	$(Q)$(AR) rcs $@ $(filter %.o,$^)

# Generated headers are built first; the .d files list which object needs which.
$(O)/obj/%.o: %.c Makefile VERSION | $(PB_H) $(PB_ARCHIVE)
	@mkdir -p $(@D)
	$(call say,CC)
	$(Q)$(COMPILER_CACHE) $(CC) $(CPPFLAGS) $(ALL_CFLAGS) $(if $(MAKE_TERMERR),-fdiagnostics-color) -MMD -MP -c -o $@ $< 2>$@.warnings; \
		status=$$?; cat $@.warnings >&2; exit $$status

# WERROR=1 also refuses the warnings of an earlier build: it compiles those files again.
ifeq ($(WERROR),1)
$(basename $(shell find $(O) -name '*.o.warnings' -size +0 2>/dev/null)): FORCE
endif

# generated code, without WARN
$(O)/proto/%.pb.o: $(O)/proto/%.pb.c
	$(call say,CC)
	$(Q)$(CC) $(CPPFLAGS) $(STANDARD) $(CFLAGS) $(HARDEN) $(CFLAGS_$(BUILD)) -c -o $@ $<

$(O)/nanopb.a: $(addprefix $(O)/nanopb/pb_,common.o decode.o encode.o)
$(O)/nanopb/%.o: $(NANOPB)/%.c
	@mkdir -p $(@D)
	$(call say,CC)
	$(Q)$(CC) $(CPPFLAGS) $(STANDARD) $(CFLAGS) $(HARDEN) $(CFLAGS_$(BUILD)) -c -o $@ $<

# A library without PB_ENABLE_MALLOC links, and then fails to decode any text, with this message.
$(O)/proto/%.pb.c $(O)/proto/%.pb.h: proto/%.proto proto/%.options | $(O)/toolchain
	@mkdir -p $(@D)
ifeq ($(NANOPB),)
	@! grep -qs 'no malloc support' "$$($(CC) $(TARGET_FLAGS) -print-file-name=libprotobuf-nanopb.so)" || \
		{ echo "the installed nanopb lacks PB_ENABLE_MALLOC: build with NANOPB=DIR, see docs/building.md" >&2; exit 1; }
endif
	$(call say,PB)
	$(Q)PATH=/usr/bin:$$PATH protoc -Iproto --nanopb_out=$(O)/proto --nanopb_opt=--c-style \
		$(if $(NANOPB),--plugin=$(NANOPB)/generator/protoc-gen-nanopb) --nanopb_opt=-Iproto --nanopb_opt=-q $<

$(O)/man/%: man/%.scd
	@mkdir -p $(@D)
	$(call say,MAN)
	$(Q)scdoc <$< >$@

mans: $(MANS:%=$(O)/man/%)

-include $(shell find $(O) -name '*.d' 2>/dev/null)

help:
	@sed -n 's/^#\t//p' Makefile

clean:
	rm -rf build

deps:
	scripts/packages.sh build

# the compiler and the libraries for ARCH
cross-deps:
ifneq ($(ARCH),$(NATIVE))
	scripts/packages.sh cross
	scripts/sysroot.sh $(ARCH) $(SYSROOT)
endif

amd64 arm64:
	+$(MAKE) --no-print-directory ARCH=$@ $(if $(filter $@,$(NATIVE)),deps,cross-deps)
	+$(MAKE) --no-print-directory -j$(JOBS) ARCH=$@ all

manifests: all
	scripts/manifests.py $(O)/statctl k8s
	scripts/reference.py $(O) .

format:
	scripts/packages.sh format
	tests/tools.sh ruff
	tests/python -B tests/lint.py

demo:
	scripts/packages.sh demo
	+$(MAKE) --no-print-directory -j$(JOBS) all
	scripts/demo.sh $(O)

demo-cluster:
	scripts/packages.sh demo-cluster
	@tests/local/demo.py --check $(DEMO_ARGS)
	tests/tools.sh go
	+$(MAKE) --no-print-directory -j$(JOBS) all
	NETCLAIM_BUILD=$(O) tests/local/demo.py $(DEMO_ARGS)

# --- installation --------------------------------------------------------------------------------

SERVICES := $(notdir $(wildcard systemd/*.service))
OTHER_UNITS := $(notdir $(wildcard systemd/*.target systemd/*.path))
UNIT_SCRIPTS := $(notdir $(wildcard systemd/*.sh))

MAN_FILES := $(foreach m,$(MANS),$(DESTDIR)$(mandir)/man$(subst .,,$(suffix $(m)))/$(m))
RELOCATE = scripts/relocate.sh '$(bindir)' '$(libexecdir)' '$(sysconfdir)' '$(docdir)'
SYSTEMD_SEARCHES := /etc/systemd/system /lib/systemd/system /usr/lib/systemd/system /usr/local/lib/systemd/system

install: all mans
	@$(RELOCATE)
	install -d $(DESTDIR)$(libexecdir) $(DESTDIR)$(bindir) $(DESTDIR)$(docdir) $(DESTDIR)$(completionsdir) \
		$(DESTDIR)$(zshcompletionsdir) $(DESTDIR)$(fishcompletionsdir)
	install -d $(DESTDIR)$(unitdir)/netclaim-.service.d $(DESTDIR)$(sysconfdir)/netclaim
	install -m 755 $(DAEMONS:%=$(O)/%) $(UNIT_SCRIPTS:%=systemd/%) $(DESTDIR)$(libexecdir)
	install -m 755 $(O)/statctl $(O)/netclaim-run $(DESTDIR)$(bindir)
	install -m 644 README.md NEWS.md SECURITY.md LICENSE $(DESTDIR)$(docdir)
	install -D -m 644 -t $(DESTDIR)$(docdir)/docs docs/*.md
	install -D -m 644 -t $(DESTDIR)$(docdir)/docs/pictures docs/pictures/*.svg
	install -D -m 644 -t $(DESTDIR)$(docdir)/docs/reference docs/reference/*.md
	install -D -m 644 -t $(DESTDIR)$(docdir)/docs/reference/man docs/reference/man/*.md
	install -D -m 644 -t $(DESTDIR)$(docdir)/examples k8s/examples/*
	install -m 644 completions/statctl $(DESTDIR)$(completionsdir)
	install -m 644 completions/_statctl $(DESTDIR)$(zshcompletionsdir)
	install -m 644 completions/statctl.fish $(DESTDIR)$(fishcompletionsdir)
	install -m 644 $(OTHER_UNITS:%=systemd/%) $(SERVICES:%=systemd/%) $(DESTDIR)$(unitdir)
	install -m 644 systemd/netclaim-.service.d/10-common.conf $(DESTDIR)$(unitdir)/netclaim-.service.d
	install -D -m 644 systemd/sysusers.conf $(DESTDIR)$(sysusersdir)/netclaim.conf
	install -D -m 644 systemd/tmpfiles.conf $(DESTDIR)$(tmpfilesdir)/netclaim.conf
	test -e $(DESTDIR)$(sysconfdir)/default/netclaim || { \
		install -D -m 644 systemd/default $(DESTDIR)$(sysconfdir)/default/netclaim && \
		$(RELOCATE) $(DESTDIR)$(sysconfdir)/default/netclaim; }
	$(foreach m,$(MANS),install -D -m 644 $(O)/man/$(m) $(DESTDIR)$(mandir)/man$(subst .,,$(suffix $(m)))/$(m) &&) true
	$(Q)$(RELOCATE) $(addprefix $(DESTDIR)$(unitdir)/,$(SERVICES) netclaim-.service.d/10-common.conf) $(MAN_FILES) \
		$(addprefix $(DESTDIR)$(docdir)/,README.md NEWS.md SECURITY.md $(wildcard docs/*.md docs/reference/*.md docs/reference/man/*.md))
	$(if $(filter $(SYSTEMD_SEARCHES),$(abspath $(unitdir))),,\
		@echo "systemd does not search $(unitdir): to use the units, install with SYSTEMD_PREFIX=/usr/local" >&2)

uninstall:
	rm -f $(DAEMONS:%=$(DESTDIR)$(libexecdir)/%) $(DESTDIR)$(bindir)/statctl $(DESTDIR)$(bindir)/netclaim-run
	rm -f $(DESTDIR)$(completionsdir)/statctl $(DESTDIR)$(zshcompletionsdir)/_statctl $(DESTDIR)$(fishcompletionsdir)/statctl.fish
	rm -f $(addprefix $(DESTDIR)$(unitdir)/,$(OTHER_UNITS) $(SERVICES)) $(UNIT_SCRIPTS:%=$(DESTDIR)$(libexecdir)/%)
	rm -f $(DESTDIR)$(unitdir)/netclaim-.service.d/10-common.conf
	rm -f $(DESTDIR)$(sysusersdir)/netclaim.conf $(DESTDIR)$(tmpfilesdir)/netclaim.conf
	-rmdir $(DESTDIR)$(libexecdir) $(DESTDIR)$(unitdir)/netclaim-.service.d
	rm -f $(MAN_FILES)
	rm -rf $(DESTDIR)$(docdir)

include scripts/tests.mk scripts/release.mk

.PHONY: FORCE all amd64 arm64 cross-deps clean demo demo-cluster deps format help install manifests mans uninstall
.SECONDARY:
.DELETE_ON_ERROR:
