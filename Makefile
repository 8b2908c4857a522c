# SPDX-License-Identifier: Apache-2.0
#
#	make            build everything into build/release
#	make demo       install the dependencies, build, run a command with a device of its own, and show it (root)
#	make demo-cluster  the same in a cluster of two nodes on this machine (root); DEMO_ARGS=--keep leaves it up
#	make test       install the dependencies, run the unit and integration tests (root)
#	make check      the same, then the linters, and every feature once in a cluster, in a VM and against the releases (root)
#	make check-all  the same, then all parts of the second tier; continues an interrupted run (root, two hours more)
#	make check-part PART=NAME  run one part of the second tier (root, under twenty minutes)
#	make check-feature FEATURE=NAME  run all tests of one feature, of both tiers (root)
#	make check-list list the parts and the features
#	make manifests  write k8s/crds, the chart's schema of networks and the names in k8s/parameters.yaml from the tables of fields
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
#	make e2e        install, update, restart and time netclaim on a node with a real kubelet (root, an hour)
#	make matrix     run tests with every version of Kubernetes, containerd and Linux (root, hours); MATRIX_ARGS
#	make fuzz       fuzz the decoders, FUZZ_SECONDS=60 each
#	make crashwalk  kill and stop every daemon at every message (root, an hour); CRASHWALK_ARGS
#	make modelwalk  run random node events and compare the result with a model and with new pods (root, 20 minutes); MODELWALK_ARGS
#	make modelwalk-defects  put earlier defects back into a copy and see the model walk find each (root, up to 40 minutes)
#	make attackwalk attack as a malicious client, a compromised daemon, a pod that is root (root, half an hour); ATTACKWALK_ARGS
#	make bench      measure latency and memory (root); BENCH_ARGS=--help lists the options
#
# BUILD=release|debug|asan|cov|fuzz selects the kind of build, each in build/<kind>. CC may be gcc or
# clang. WERROR=1 makes warnings errors. V=1 shows whole commands. docs/building.md has all variables.
# Every *.c of a directory is compiled: there is no list of files to maintain.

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

ifneq ($(ARCH),$(NATIVE))
TRIPLET := $(or $(TRIPLET_$(ARCH)),$(error ARCH is amd64 or arm64, not "$(ARCH)"))
SYSROOT := $(CACHE)/sysroot/$(ARCH)
CC := $(TRIPLET)-gcc
AR := $(TRIPLET)-ar
export STRIP := $(TRIPLET)-strip
TARGET_FLAGS := --sysroot=$(SYSROOT)
PKG_CONFIG := PKG_CONFIG_SYSROOT_DIR=$(SYSROOT) PKG_CONFIG_PATH= \
	PKG_CONFIG_LIBDIR=$(SYSROOT)/usr/lib/$(TRIPLET)/pkgconfig:$(SYSROOT)/usr/share/pkgconfig pkg-config
else ifeq ($(origin CC),default)
CC := gcc
endif
AR ?= ar

DAEMONS := statd draplugind nrihookd netnsd dmgr-dummy dmgr-sriov dmgr-rxqueue dmgr-macvlan ipam-cni ipam-dhcp operatord
PROGRAMS := $(DAEMONS) statctl netclaim-run

# --- flags ---------------------------------------------------------------------------------------

cc-option = $(shell $(CC) -Werror $(1) -c -x c /dev/null -o /dev/null 2>/dev/null && echo $(1))
ld-option = $(shell $(CC) -Wl,--fatal-warnings $(1) -shared -nostdlib -x c /dev/null -o /dev/null 2>/dev/null && echo $(1))

ifeq ($(filter 0 1,$(WERROR)),)
$(error WERROR is 0 or 1, not "$(WERROR)")
endif

WARN := -Wall -Wextra -Wpedantic -Wshadow -Wstrict-prototypes -Wmissing-prototypes \
	-Wold-style-definition -Wundef -Wvla -Wwrite-strings -Wpointer-arith -Wcast-align -Wcast-qual \
	-Wformat=2 -Wconversion -Wsign-conversion -Wimplicit-fallthrough -Wswitch-enum \
	-Wdouble-promotion -Wnull-dereference -Wredundant-decls $(if $(filter 1,$(WERROR)),-Werror)
WARN_GCC := -Wduplicated-cond -Wduplicated-branches -Wlogical-op -Walloc-zero -Wformat-signedness \
	-Wtrampolines -Wbidi-chars=any -Wstack-usage=65536

HARDEN := -fstack-protector-strong -fstack-clash-protection -fPIE
HARDEN_LD := -pie -Wl,-z,relro,-z,now,-z,noexecstack,-z,separate-code
# The first is for amd64, the second its counterpart for arm64. -fstrict-flex-arrays=3 would take the arrays [0] of older kernel
# headers, such as rule_locs, for empty.
HARDEN_PROBED := -fcf-protection=full -mbranch-protection=standard -ftrivial-auto-var-init=zero \
	-fzero-call-used-regs=used-gpr -fstrict-flex-arrays=2

# Each page of a program costs memory in each process: drop unused code, pack relocations, and keep stack unwinding
# data in the debug information only.
CFLAGS_release := -O2 -fno-asynchronous-unwind-tables -fno-unwind-tables -U_FORTIFY_SOURCE -D_FORTIFY_SOURCE=3 -ffunction-sections -fdata-sections
PACK_RELOCATIONS := -Wl,-z,pack-relative-relocs
LDFLAGS_release = -Wl,--gc-sections $(PROBED_PACK)
CFLAGS_debug := -O1 -g3
CFLAGS_asan := -O1 -g1 -fsanitize=address,undefined -fno-sanitize-recover=all -DNETCLAIM_SANITIZED
CFLAGS_cov := -O0 --coverage
CFLAGS_fuzz := -O1 -fsanitize=fuzzer-no-link,address,undefined -fno-sanitize-recover=all \
	-DNETCLAIM_SANITIZED
LDFLAGS_asan := -fsanitize=address,undefined
LDFLAGS_cov := --coverage
LDFLAGS_fuzz := -fsanitize=address,undefined

# Probe the compiler once and save the result. Goals that run before a compiler is installed skip it.
PROBE := build/probe-$(subst $() ,_,$(notdir $(CC))).mk
NEED_NO_COMPILER := amd64 arm64 cross-deps deploy test-all-deps attackwalk bench clean deb clustertest localtest crashwalk e2e e2e-short modelwalk modelwalk-defects deps test-deps test check check-all check-part check-feature check-list image publish github-release quick demo demo-cluster format fuzz help lint site unit integration vmtest uninstall
ifneq ($(filter-out $(NEED_NO_COMPILER),$(or $(MAKECMDGOALS),all)),)
ifneq ($(ARCH),$(NATIVE))
$(if $(wildcard $(SYSROOT)/usr/include),,$(error $(SYSROOT) has no libraries: run "make $(ARCH)" first))
endif
-include $(PROBE)
endif

MSGPACK := $(shell $(PKG_CONFIG) --exists msgpack-c 2>/dev/null && echo msgpack-c || echo msgpack)
pc-cflags = $(shell $(PKG_CONFIG) --cflags $(1) 2>/dev/null)
pc-libs = $(shell $(PKG_CONFIG) --libs $(1) 2>/dev/null)

PKGS_ALL := libuv libnghttp2 jansson yaml-0.1 libnl-route-3.0 libnl-genl-3.0 libcap-ng \
	libseccomp libcurl libcares libnftnl $(MSGPACK)
# no warnings for headers of libraries
PC_CFLAGS := $(patsubst -I%,-isystem %,$(call pc-cflags,$(PKGS_ALL)))
# NANOPB is a directory with the source of nanopb, for a distribution whose library lacks PB_ENABLE_MALLOC.
NANOPB :=
PB_CFLAGS := -isystem $(or $(NANOPB),$(SYSROOT)/usr/include/nanopb) -DPB_ENABLE_MALLOC=1
PB_ARCHIVE := $(if $(NANOPB),$(O)/nanopb.a)
PB_LIBS := $(or $(PB_ARCHIVE),-lprotobuf-nanopb)

override CPPFLAGS += $(TARGET_FLAGS) -D_GNU_SOURCE -DNETCLAIM_VERSION='"$(VERSION)"' -I. -I$(O) $(PC_CFLAGS) $(PB_CFLAGS)
CFLAGS ?= -g
ALL_CFLAGS = -std=c11 $(CFLAGS) -fno-common -fno-omit-frame-pointer \
	-ffile-prefix-map=$(CURDIR)=. $(WARN) $(PROBED_WARN) $(HARDEN) $(PROBED_HARDEN) \
	$(CFLAGS_$(BUILD))
ALL_LDFLAGS = $(TARGET_FLAGS) $(LDFLAGS) $(HARDEN_LD) -Wl,--as-needed $(LDFLAGS_$(BUILD))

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
LAYERS_statctl := kube wire parameters record base
LAYERS_netclaim-run := container netdev wire parameters record base

# the layers inside statd/, in the same order
PARTS_statd := status reconfigure offer goals node cluster store claims slices tables config metrics

# those of them that statctl links, too: it reads configurations and claims as statd does
SHARED_statctl := claims slices tables config

# the layers inside statctl/
PARTS_statctl := convert multus

# the layers inside operatord/
PARTS_operatord := annotation names leader

# the layers inside dmgr-sriov/
PARTS_dmgr-sriov := handover inventory port state provision pci

LIBS_base := $(call pc-libs,libuv libcap-ng libseccomp)
LIBS_record := $(call pc-libs,jansson $(MSGPACK))
LIBS_netdev := $(call pc-libs,libnl-route-3.0 libnl-genl-3.0)
LIBS_kube := $(call pc-libs,yaml-0.1 libcurl libcares) $(PB_LIBS)
LIBS_draplugind := $(call pc-libs,libnghttp2) $(PB_LIBS)
LIBS_netnsd := $(call pc-libs,libnftnl)
LIBS_nrihookd := $(PB_LIBS)
LIBS_everything := $(call pc-libs,$(PKGS_ALL)) $(PB_LIBS)

# --- objects -------------------------------------------------------------------------------------

srcs = $(sort $(wildcard $(1)/*.c))
objs = $(patsubst %.c,$(O)/obj/%.o,$(call srcs,$(1)))

PROTOS := $(sort $(wildcard proto/*.proto))
PB_C := $(patsubst proto/%.proto,$(O)/proto/%.pb.c,$(PROTOS))
PB_H := $(PB_C:.c=.h)
PB_O := $(PB_C:.c=.o)

UNITS := $(patsubst tests/unit/%.c,$(O)/tests/unit/%,$(sort $(wildcard tests/unit/test_*.c)))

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

$(PROBE): Makefile
	@mkdir -p $(@D)
	@{ echo 'PROBED_HARDEN := $(foreach f,$(HARDEN_PROBED),$(call cc-option,$(f)))'; \
	   echo 'PROBED_PACK := $(call ld-option,$(PACK_RELOCATIONS))'; \
	   echo 'PROBED_WARN := $(foreach f,$(WARN_GCC),$(call cc-option,$(f)))'; } > $@

# A program is its main.o and an archive of its other files, which tests link too.
layers = $(patsubst %,$(O)/obj/common/%.a,$(1))
COMMON := $(call layers,$(LAYERS))
$(foreach l,$(LAYERS),$(eval $(O)/obj/common/$(l).a: $(call objs,common/$(l))))
$(O)/proto.a: $(PB_O)
# the declaration of each device manager is compiled into statd as well
TYPES_statd := $(O)/types.a
$(TYPES_statd): $(patsubst %.c,$(O)/obj/%.o,$(wildcard dmgr-*/type.c))
parts = $(patsubst %,$(O)/obj/$(1)/%.a,$(PARTS_$(1))) $(TYPES_$(1))
shared = $(if $(SHARED_$(1)),$(patsubst %,$(O)/obj/statd/%.a,$(SHARED_$(1))) $(TYPES_statd))
PROGRAM_ARCHIVES := $(foreach p,$(PROGRAMS),$(O)/$(p).a $(call parts,$(p)))
define program
$(O)/$(1).a: $(filter-out %/main.o,$(call objs,$(1)))
$(foreach l,$(PARTS_$(1)),$(eval $(O)/obj/$(1)/$(l).a: $(call objs,$(1)/$(l))))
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
	$(Q)$(AR) rcs $@ $^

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
	$(Q)$(CC) $(CPPFLAGS) -std=c11 $(CFLAGS) $(HARDEN) $(PROBED_HARDEN) $(CFLAGS_$(BUILD)) -c -o $@ $<

$(O)/nanopb.a: $(addprefix $(O)/nanopb/pb_,common.o decode.o encode.o)
$(O)/nanopb/%.o: $(NANOPB)/%.c
	@mkdir -p $(@D)
	$(call say,CC)
	$(Q)$(CC) $(CPPFLAGS) -std=c11 $(CFLAGS) $(HARDEN) $(PROBED_HARDEN) $(CFLAGS_$(BUILD)) -c -o $@ $<

# A library without PB_ENABLE_MALLOC links, and then fails to decode any text, with this message.
$(O)/proto/%.pb.c $(O)/proto/%.pb.h: proto/%.proto proto/%.options
	@mkdir -p $(@D)
ifeq ($(NANOPB),)
	@! grep -qs 'no malloc support' "$$($(CC) $(TARGET_FLAGS) -print-file-name=libprotobuf-nanopb.so)" || \
		{ echo "the installed nanopb lacks PB_ENABLE_MALLOC: build with NANOPB=DIR, see docs/building.md" >&2; exit 1; }
endif
	$(call say,PB)
	$(Q)PATH=/usr/bin:$$PATH protoc -Iproto --nanopb_out=$(O)/proto --nanopb_opt=--c-style \
		$(if $(NANOPB),--plugin=$(NANOPB)/generator/protoc-gen-nanopb) --nanopb_opt=-Iproto --nanopb_opt=-q $<

# The unit tests compile much faster without optimization, but then use more stack. The product's code in them stays optimized.
$(O)/obj/tests/unit/%.o: CFLAGS_release := -O0
$(O)/obj/tests/unit/%.o: PROBED_WARN := $(filter-out -Wstack-usage=%,$(PROBED_WARN))

$(O)/tests/unit/test_%: $(O)/obj/tests/unit/test_%.o $(PROGRAM_ARCHIVES) $(O)/proto.a $(COMMON)
	$(call say,LD)
	@mkdir -p $(@D)
	$(Q)$(CC) $(ALL_LDFLAGS) -o $@ $< $(WRAP_$*) -Wl,--start-group $(PROGRAM_ARCHIVES) \
		$(O)/proto.a $(COMMON) -Wl,--end-group $(LIBS_everything) $(call pc-libs,check)

# functions that a unit test replaces
wrap = $(patsubst %,-Wl$(comma)--wrap=%,$(1))
comma := ,
WRAP_dummy := $(call wrap,nl_link_get nl_link_get_by_index nl_link_find nl_link_find_all nl_link_add \
	nl_link_del nl_link_del_group nl_link_set_alias_and_group)
WRAP_ledger := $(call wrap,now_ms kube_start kube_cancel kube_log_retry election_holds)
WRAP_nrihookd := $(call wrap,now_ms uv_timer_start uv_timer_stop statd_client_conn rpc_start rpc_cancel record_find \
	pod_netns_open runtime_reply runtime_answer_list)
WRAP_link_table := $(call wrap,nl_link_get nl_link_find_all)
WRAP_link_move := $(call wrap,nl_link_set_name nl_link_set_number nl_link_set_mac nl_link_set_broadcast \
	nl_link_detach_xdp nl_link_set_up nl_link_add_altname nl_link_del_altname nl_link_find nl_link_move \
	nl_link_move_up)
WRAP_nl := $(call wrap,now_ms)
WRAP_nl_vf := $(call wrap,nl_talk)
WRAP_http := $(call wrap,uv_timer_start)
WRAP_rpc_client := $(call wrap,uv_timer_start uv_now)
WRAP_rpc_conn := $(call wrap,uv_timer_start)
WRAP_port := $(call wrap,nl_vf_get nl_vf_set_vlan nl_vf_set_number nl_vf_set_mac)
WRAP_provision := $(call wrap,write)

# test tools: a client of the API server, and statd's store, controlled by their command line
TOOLS := $(addprefix $(O)/tests/cluster/,kubetool storetool)

$(O)/tests/cluster/storetool: $(O)/statd.a $(call parts,statd) $(O)/proto.a
$(TOOLS): $(O)/tests/cluster/%: $(O)/obj/tests/cluster/%.o $(COMMON)
	$(call say,LD)
	@mkdir -p $(@D)
	$(Q)$(CC) $(ALL_LDFLAGS) -o $@ $(filter %.o,$^) -Wl,--start-group $(filter %.a,$^) \
		-Wl,--end-group $(LIBS_kube) $(LIBS_record) $(LIBS_base)

# test tool: confines itself like a daemon and tries what is forbidden
ATTEMPTS := $(O)/tests/integration/attempts

$(ATTEMPTS): $(O)/obj/tests/integration/attempts.o $(PROGRAM_ARCHIVES) $(O)/proto.a $(COMMON)
	$(call say,LD)
	@mkdir -p $(@D)
	$(Q)$(CC) $(ALL_LDFLAGS) -o $@ $< -Wl,--start-group $(filter %.a,$^) -Wl,--end-group $(LIBS_everything)

# a device manager for tests only, and a statd that has it in its list
NEW_MANAGER := $(addprefix $(O)/tests/dmgr-ifb/,dmgr-ifb statd)

$(O)/tests/dmgr-ifb/dmgr-ifb: $(O)/obj/tests/dmgr-ifb/main.o $(call layers,$(LAYERS_managers))
$(O)/tests/dmgr-ifb/statd: $(O)/obj/statd/main.o $(O)/obj/tests/dmgr-ifb/manager_list.o $(O)/statd.a $(call parts,statd) \
	$(call layers,$(LAYERS_statd)) $(O)/proto.a
$(NEW_MANAGER): $(O)/obj/tests/dmgr-ifb/type.o
	$(call say,LD)
	@mkdir -p $(@D)
	$(Q)$(CC) $(ALL_LDFLAGS) -o $@ $(filter %.o,$^) -Wl,--start-group $(filter %.a,$^) -Wl,--end-group $(LIBS_everything)

units: $(UNITS) $(TOOLS) $(ATTEMPTS) $(NEW_MANAGER) $(O)/tests/bench/dmgr-standin

# A fuzz target may define a function that replaces a module's. To search for inputs it needs clang and BUILD=fuzz; with
# BUILD=asan it only runs the inputs that it is given.
LIBFUZZER_fuzz = -fsanitize=fuzzer
LIBFUZZER_asan = $(shell clang -print-runtime-dir)/libclang_rt.fuzzer-$(shell uname -m).a -lstdc++ -lm
FUZZERS := $(patsubst tests/fuzz/%.c,$(O)/tests/fuzz/%,$(sort $(wildcard tests/fuzz/fuzz_*.c)))

$(O)/tests/fuzz/fuzz_%: $(O)/obj/tests/fuzz/fuzz_%.o $(O)/obj/tests/fuzz/fuzz.o \
		$(PROGRAM_ARCHIVES) $(O)/proto.a $(COMMON)
	$(call say,LD)
	@mkdir -p $(@D)
	$(Q)$(CC) $(ALL_LDFLAGS) -o $@ $(filter %.o,$^) $(LIBFUZZER_$(BUILD)) -Wl,--start-group \
		$(filter %.a,$^) -Wl,--end-group $(LIBS_everything)

fuzzers: $(FUZZERS)

# peers for the benchmarks, and a dmgr-dummy that uses a kind of link which more kernels support
BENCH := $(addprefix $(O)/tests/bench/,api bare division dmgr-standin kubelet plan runtime)

$(O)/tests/bench/dmgr-standin: $(O)/obj/tests/bench/standin.o $(O)/dmgr-dummy.a
$(addprefix $(O)/tests/bench/,api bare kubelet runtime): $(O)/tests/bench/%: \
	$(O)/obj/tests/bench/%.o $(O)/obj/tests/bench/lines.o $(O)/obj/tests/bench/wire.o
$(addprefix $(O)/tests/bench/,division plan): $(O)/tests/bench/%: $(O)/obj/tests/bench/%.o $(O)/operatord.a
$(O)/tests/bench/dmgr-standin: LDFLAGS += $(call wrap,nl_link_move nl_link_move_up)
benches: $(BENCH)
$(BENCH): $(COMMON)
	$(call say,LD)
	@mkdir -p $(@D)
	$(Q)$(CC) $(ALL_LDFLAGS) -o $@ $(filter %.o,$^) -Wl,--start-group $(filter %.a,$^) -Wl,--end-group \
		$(LIBS_everything)

$(O)/man/%: man/%.scd
	@mkdir -p $(@D)
	$(call say,MAN)
	$(Q)scdoc <$< >$@

mans: $(MANS:%=$(O)/man/%)

# The result of clang-tidy is valid as long as the object: both depend on the same files.
$(O)/obj/%.tidy: %.c $(O)/obj/%.o .clang-tidy
	$(call say,TIDY)
	$(Q)clang-tidy --quiet $< -- $(CPPFLAGS) -std=c11 2>/dev/null
	@touch $@

# compiler warnings for the C files FILES, without output files
syntax: $(PB_H)
	$(Q)printf '%s\n' $(FILES) | xargs -rP$(JOBS) -n8 $(CC) $(CPPFLAGS) $(ALL_CFLAGS) -Werror -fsyntax-only

-include $(shell find $(O) -name '*.d' 2>/dev/null)

site:
	scripts/packages.sh site
	+$(MAKE) --no-print-directory mans
	scripts/website.py build/site $(MANS:%=$(O)/man/%)

help:
	@sed -n 's/^#\t//p' Makefile

clean:
	rm -rf build

deps:
	scripts/packages.sh build

test-deps:
	scripts/packages.sh test
	tests/tools.sh ruff promtool go actionlint helm3

test-all-deps: test-deps
	scripts/packages.sh test-all
	tests/tools.sh docker-registry docker krew

# the compiler and the libraries for ARCH
cross-deps:
ifneq ($(ARCH),$(NATIVE))
	scripts/packages.sh cross $(ARCH)
	scripts/sysroot.sh $(ARCH) $(SYSROOT)
endif

amd64 arm64:
	+$(MAKE) --no-print-directory ARCH=$@ $(if $(filter $@,$(NATIVE)),deps,cross-deps)
	+$(MAKE) --no-print-directory -j$(JOBS) ARCH=$@ all

# --- tests ---------------------------------------------------------------------------------------

JOBS := $(shell nproc)
BASE := HEAD

# Any checkout reuses the objects of another. They do not have its path, because of -ffile-prefix-map.
test check check-all check-part check-feature quick: export COMPILER_CACHE := env CCACHE_DIR=$(CACHE)/ccache CCACHE_MAXSIZE=2G CCACHE_NOHASHDIR=1 ccache

test:
	scripts/packages.sh integration
	tests/tools.sh promtool
	+$(MAKE) --no-print-directory -j$(JOBS) BUILD=release WERROR=$(WERROR) all units benches
	tests/run test $(TEST_OPTIONS)

# check shows the results of test before it installs and builds the rest. tests/run makes the build with sanitizers.
check: TEST_OPTIONS := --before-check
check: WERROR := 1
check: test
DEPS_check := test-deps
RUN_check := check
RUN_check-all := all
RUN_check-part = --part $(or $(PART),$(error name a part, as in PART=walks; "make check-list" shows all))
RUN_check-feature = --feature '$(or $(FEATURE),$(error name a feature, as in FEATURE=dhcp; "make check-list" shows all))'
check check-all check-part check-feature:
	+$(MAKE) --no-print-directory $(or $(DEPS_$@),test-all-deps)
	@tests/run --dry-run $(RUN_$@)
	+$(MAKE) --no-print-directory -j$(JOBS) BUILD=release WERROR=1 all units benches
	tests/run $(RUN_$@)

check-list:
	@tests/run --list $(or $(FORMAT),text)

quick: test-deps
	+$(MAKE) --no-print-directory -j$(JOBS) BUILD=release WERROR=1 all units benches
	tests/run quick --base $(BASE)

unit-deps:
	scripts/packages.sh unit

unit: unit-deps
integration vmtest clustertest localtest e2e e2e-short: test-deps
unit integration vmtest clustertest localtest e2e e2e-short:
	+$(MAKE) --no-print-directory -j$(JOBS) all units
	NETCLAIM_BUILD=$(O) tests/run $(patsubst %test,%,$@)

matrix: test-deps
	+$(MAKE) --no-print-directory -j$(JOBS) all units
	NETCLAIM_BUILD=$(O) tests/matrix $(MATRIX_ARGS)

lint: test-deps
	tests/run lint

manifests: $(O)/statctl
	scripts/manifests.py $< k8s

format:
	scripts/packages.sh format
	tests/tools.sh ruff
	/usr/bin/python3 -B tests/lint.py

fuzz: test-deps
	+$(MAKE) --no-print-directory -j$(JOBS) BUILD=fuzz CC=clang fuzzers
	tests/fuzz/fuzz.sh build/fuzz

crashwalk: test-deps
	+$(MAKE) --no-print-directory -j$(JOBS) all
	NETCLAIM_BUILD=$(O) tests/crash/crashwalk.sh $(CRASHWALK_ARGS)

modelwalk: test-deps
	+$(MAKE) --no-print-directory -j$(JOBS) all $(O)/tests/bench/dmgr-standin
	NETCLAIM_BUILD=$(O) tests/model/modelwalk.sh $(MODELWALK_ARGS)

modelwalk-defects: test-deps
	+$(MAKE) --no-print-directory -j$(JOBS) BUILD=release all build/release/tests/bench/dmgr-standin
	/usr/bin/python3 tests/model/defects.py

attackwalk: test-deps
	+$(MAKE) --no-print-directory -j$(JOBS) all $(ATTEMPTS)
	NETCLAIM_BUILD=$(O) tests/attack/attackwalk.sh $(ATTACKWALK_ARGS)

bench: test-deps
	+$(MAKE) --no-print-directory -j$(JOBS) all benches
	NETCLAIM_BUILD=$(O) tests/bench/bench.py $(BENCH_ARGS)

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

MAN_FILES := $(foreach m,$(MANS),$(DESTDIR)$(mandir)/man$(subst .,,$(suffix $(m)))/$(m))
RELOCATE = scripts/relocate.sh '$(bindir)' '$(libexecdir)' '$(sysconfdir)' '$(docdir)'
SYSTEMD_SEARCHES := /etc/systemd/system /lib/systemd/system /usr/lib/systemd/system /usr/local/lib/systemd/system

install: all mans
	@$(RELOCATE)
	install -d $(DESTDIR)$(libexecdir) $(DESTDIR)$(bindir) $(DESTDIR)$(docdir) $(DESTDIR)$(completionsdir) \
		$(DESTDIR)$(zshcompletionsdir) $(DESTDIR)$(fishcompletionsdir)
	install -d $(DESTDIR)$(unitdir)/netclaim-.service.d $(DESTDIR)$(sysconfdir)/netclaim
	install -m 755 $(DAEMONS:%=$(O)/%) $(DESTDIR)$(libexecdir)
	install -m 755 $(O)/statctl $(O)/netclaim-run $(DESTDIR)$(bindir)
	install -m 644 README.md NEWS.md SECURITY.md LICENSE $(DESTDIR)$(docdir)
	install -D -m 644 -t $(DESTDIR)$(docdir)/docs docs/*.md
	install -D -m 644 -t $(DESTDIR)$(docdir)/examples k8s/examples/*
	install -m 644 completions/statctl $(DESTDIR)$(completionsdir)
	install -m 644 completions/_statctl $(DESTDIR)$(zshcompletionsdir)
	install -m 644 completions/statctl.fish $(DESTDIR)$(fishcompletionsdir)
	install -m 644 systemd/netclaim.target $(SERVICES:%=systemd/%) $(DESTDIR)$(unitdir)
	install -m 644 systemd/netclaim-.service.d/10-common.conf $(DESTDIR)$(unitdir)/netclaim-.service.d
	install -D -m 644 systemd/sysusers.conf $(DESTDIR)$(sysusersdir)/netclaim.conf
	install -D -m 644 systemd/tmpfiles.conf $(DESTDIR)$(tmpfilesdir)/netclaim.conf
	test -e $(DESTDIR)$(sysconfdir)/default/netclaim || { \
		install -D -m 644 systemd/default $(DESTDIR)$(sysconfdir)/default/netclaim && \
		$(RELOCATE) $(DESTDIR)$(sysconfdir)/default/netclaim; }
	$(foreach m,$(MANS),install -D -m 644 $(O)/man/$(m) $(DESTDIR)$(mandir)/man$(subst .,,$(suffix $(m)))/$(m) &&) true
	$(Q)$(RELOCATE) $(addprefix $(DESTDIR)$(unitdir)/,$(SERVICES) netclaim-.service.d/10-common.conf) $(MAN_FILES) \
		$(addprefix $(DESTDIR)$(docdir)/,README.md NEWS.md SECURITY.md $(wildcard docs/*.md))
	$(if $(filter $(SYSTEMD_SEARCHES),$(abspath $(unitdir))),,\
		@echo "systemd does not search $(unitdir): to use the units, install with SYSTEMD_PREFIX=/usr/local" >&2)

# The architectures of an image index. Without them `make image` makes the image of ARCH alone.
ARCHS :=
# A directory into which the image of ARCH is unpacked as well, for the Containerfile.
ROOTFS :=

ifeq ($(ARCHS),)
image:
	@[ "$$(id -u)" != 0 ] || scripts/packages.sh build
	+$(MAKE) --no-print-directory $(if $(filter -j%,$(MAKEFLAGS)),,-j$(JOBS)) all
	image/mkimage.py --out $(O) $(addprefix --unpack ,$(ROOTFS)) $(if $(SYSROOT),--architecture $(ARCH) --sysroot $(SYSROOT)) $(PROGRAMS:%=$(O)/%)
else
image:
	+$(foreach a,$(ARCHS),$(MAKE) --no-print-directory ARCH=$(a) cross-deps && \
		$(MAKE) --no-print-directory ARCH=$(a) ARCHS= image &&) true
	image/mkindex.py --out $(O) $(foreach a,$(sort $(ARCHS)),$(call directory-of,$(a))/image)
endif

NAMESPACE := kube-system

# Without ARCHS or ARCH, deploy.sh finds the architectures of the cluster. The native statctl checks VALUES.
GIVEN_ARCHS := $(or $(ARCHS),$(if $(filter command line,$(origin ARCH)),$(ARCH)))
DEPLOYED_ARCHS = $(or $(GIVEN_ARCHS),$$(cat $(O)/node-architectures))

deploy:
	@scripts/deploy.sh --check '$(REGISTRY)'
	scripts/packages.sh deploy
ifeq ($(GIVEN_ARCHS),)
	+$(MAKE) --no-print-directory -j$(JOBS) $(O)/statctl
	+scripts/deploy.sh --build $(ARCH) $(O)/node-architectures --namespace $(NAMESPACE) $(HELM_ARGS)
endif
	+$(MAKE) --no-print-directory -j$(JOBS) ARCHS="$(DEPLOYED_ARCHS)" image
	scripts/deploy.sh '$(REGISTRY)' $(O)/image-index "$(DEPLOYED_ARCHS)" $(SKOPEO_ARGS) -- --namespace $(NAMESPACE) $(HELM_ARGS)

publish:
	@scripts/publish.sh --check '$(REGISTRY)' '$(TAG)'
	scripts/packages.sh deploy
	+$(MAKE) --no-print-directory ARCHS='$(or $(ARCHS),amd64 arm64)' image
	+$(MAKE) --no-print-directory deb
	+$(MAKE) --no-print-directory site
	scripts/publish.sh '$(REGISTRY)' $(O) '$(or $(ARCHS),amd64 arm64)' $(SKOPEO_ARGS) -- $(HELM_ARGS)

# after `make publish`
github-release:
	@command -v gh >/dev/null || scripts/packages.sh github
	gh release create v$(VERSION) --verify-tag --title 'netclaim $(VERSION)' --notes-file build/publish/notes.md build/publish/files/*

uninstall:
	rm -f $(DAEMONS:%=$(DESTDIR)$(libexecdir)/%) $(DESTDIR)$(bindir)/statctl $(DESTDIR)$(bindir)/netclaim-run
	rm -f $(DESTDIR)$(completionsdir)/statctl $(DESTDIR)$(zshcompletionsdir)/_statctl $(DESTDIR)$(fishcompletionsdir)/statctl.fish
	rm -f $(DESTDIR)$(unitdir)/netclaim.target $(SERVICES:%=$(DESTDIR)$(unitdir)/%)
	rm -f $(DESTDIR)$(unitdir)/netclaim-.service.d/10-common.conf
	rm -f $(DESTDIR)$(sysusersdir)/netclaim.conf $(DESTDIR)$(tmpfilesdir)/netclaim.conf
	-rmdir $(DESTDIR)$(libexecdir) $(DESTDIR)$(unitdir)/netclaim-.service.d
	rm -f $(MAN_FILES)
	rm -rf $(DESTDIR)$(docdir)

# debhelper writes into debian/, so it gets a copy of that, beside links to everything else
deb:
	$(if $(SYSROOT),$(error the package is built on a machine of its architecture))
	scripts/packages.sh deb
	+$(MAKE) --no-print-directory -j$(JOBS) all mans
	rm -rf build/deb
	mkdir -p build/deb/source
	ln -s $(filter-out %/debian %/build,$(wildcard $(CURDIR)/*)) $(CURDIR)/build build/deb/source
	cp -rL debian build/deb/source
	cd build/deb/source && DEB_DIR=$(CURDIR)/build/deb DEB_BUILD_OPTIONS=noautodbgsym debian/rules binary
	rm -rf build/deb/source

.PHONY: FORCE all amd64 arm64 cross-deps deploy test-all-deps attackwalk bench benches check check-all check-part check-feature check-list publish github-release unit-deps clean clustertest localtest crashwalk deb demo demo-cluster deps e2e e2e-short format fuzz fuzzers help image install integration lint manifests mans matrix modelwalk modelwalk-defects quick site syntax test test-deps \
	uninstall unit units vmtest
.SECONDARY:
.DELETE_ON_ERROR:
