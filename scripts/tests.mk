# SPDX-License-Identifier: Apache-2.0
# The programs and the targets of the tests. The Makefile includes this file.

# --- programs --------------------------------------------------------------------------------------

UNITS := $(patsubst tests/unit/%.c,$(O)/tests/unit/%,$(sort $(wildcard tests/unit/test_*.c)))

# The unit tests compile much faster without optimization, but then use more stack. The product's code in them stays optimized.
$(O)/obj/tests/unit/%.o: CFLAGS_release := -O0
$(O)/obj/tests/unit/%.o: WARN_gcc := $(filter-out -Wstack-usage=%,$(WARN_gcc))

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
WRAP_cluster_plan := $(call wrap,nl_address_list_all node_reach_of node_pod_subnet)
WRAP_link_routes := $(call wrap,nl_route_find nl_route_add nl_route_prepend nl_route_del nl_link_get_by_index \
	nl_route_follow_original)
WRAP_nl := $(call wrap,now_ms)
WRAP_nl_vf := $(call wrap,nl_talk)
WRAP_node_net := $(call wrap,node_addresses_list node_addresses_drain)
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
ATTEMPTS := $(O)/tests/lib/attempts

$(ATTEMPTS): $(O)/obj/tests/lib/attempts.o $(PROGRAM_ARCHIVES) $(O)/proto.a $(COMMON)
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
LIBFUZZER_asan = $(shell clang-22 -print-file-name=libclang_rt.fuzzer-$(shell uname -m).a) -lstdc++ -lm
FUZZERS := $(patsubst tests/fuzz/%.c,$(O)/tests/fuzz/%,$(sort $(wildcard tests/fuzz/fuzz_*.c)))

$(O)/tests/fuzz/fuzz_%: $(O)/obj/tests/fuzz/fuzz_%.o $(O)/obj/tests/fuzz/fuzz.o \
		$(PROGRAM_ARCHIVES) $(O)/proto.a $(COMMON)
	$(call say,LD)
	@mkdir -p $(@D)
	$(Q)$(CC) $(ALL_LDFLAGS) -o $@ $(filter %.o,$^) $(LIBFUZZER_$(BUILD)) -Wl,--start-group \
		$(filter %.a,$^) -Wl,--end-group $(LIBS_everything)

fuzzers: $(FUZZERS)

# peers for the benchmarks, and a dmgr-dummy that uses a kind of link which more kernels support
BENCH := $(addprefix $(O)/tests/bench/,api bare division dmgr-standin exchange kubelet plan runtime)

$(O)/tests/bench/dmgr-standin: $(O)/obj/tests/bench/standin.o $(O)/dmgr-dummy.a
$(O)/tests/bench/exchange: $(O)/obj/tests/bench/exchange.o
$(addprefix $(O)/tests/bench/,api bare kubelet runtime): $(O)/tests/bench/%: \
	$(O)/obj/tests/bench/%.o $(O)/obj/tests/bench/lines.o $(O)/obj/tests/bench/wire.o
$(addprefix $(O)/tests/bench/,division plan): $(O)/tests/bench/%: $(O)/obj/tests/bench/%.o $(O)/operatord.a $(call parts,operatord) $(call shared,operatord)
$(O)/tests/bench/dmgr-standin: LDFLAGS += $(call wrap,nl_link_move nl_link_move_up)
benches: $(BENCH)
$(BENCH): $(COMMON)
	$(call say,LD)
	@mkdir -p $(@D)
	$(Q)$(CC) $(ALL_LDFLAGS) -o $@ $(filter %.o,$^) -Wl,--start-group $(filter %.a,$^) -Wl,--end-group \
		$(LIBS_everything)

# The commands of the linters. tests/lint.py keeps a file's result while they stay the same.
TIDY = clang-tidy-22 --quiet $< -- $(CPPFLAGS) $(STANDARD)
SYNTAX = $(CC) $(CPPFLAGS) $(ALL_CFLAGS) -Werror -fsyntax-only
print-TIDY print-SYNTAX: print-%:
	@:$(info $($*))

# The result of clang-tidy is valid as long as the object: both depend on the same files.
$(O)/obj/%.tidy: %.c $(O)/obj/%.o .clang-tidy
	$(call say,TIDY)
	$(Q)$(TIDY) 2>/dev/null
	@touch $@

# compiler warnings for the C files FILES, without output files
syntax: $(PB_H)
	$(Q)printf '%s\n' $(FILES) | xargs -rP$(JOBS) -n8 $(SYNTAX)

# --- targets ---------------------------------------------------------------------------------------

test-deps:
	scripts/packages.sh test
	tests/tools.sh ruff promtool go actionlint helm3

test-all-deps: test-deps
	scripts/packages.sh test-all
	tests/tools.sh docker-registry docker krew

BASE := HEAD

# Any checkout reuses the objects of another. They do not have its path, because of -ffile-prefix-map.
test check check-all check-part check-lane check-feature quick: export COMPILER_CACHE := env CCACHE_DIR=$(CACHE)/ccache CCACHE_MAXSIZE=2G CCACHE_NOHASHDIR=1 ccache

test:
	scripts/packages.sh integration
	tests/tools.sh promtool
	+$(MAKE) --no-print-directory -j$(JOBS) BUILD=release WERROR=$(WERROR) all units benches
	tests/python tests/run test $(TEST_OPTIONS)

# check shows the results of test before it installs and builds the rest. tests/run makes the build with sanitizers.
check: TEST_OPTIONS := --before-check
check: WERROR := 1
check: test
DEPS_check := test-deps
DEPS_check-lane := test-deps
RUN_check := check
RUN_check-all := all
RUN_check-part = --part $(or $(PART),$(error name a part, as in PART=walks; "make check-list" shows all))
RUN_check-lane = --lane $(or $(LANE),$(error name a lane, as in LANE=vm; "make check-list" shows all))
RUN_check-feature = --feature '$(or $(FEATURE),$(error name a feature, as in FEATURE=dhcp; "make check-list" shows all))'
check check-all check-part check-lane check-feature:
	+$(MAKE) --no-print-directory $(or $(DEPS_$@),test-all-deps)
	@tests/run --dry-run $(RUN_$@)
	+$(MAKE) --no-print-directory -j$(JOBS) BUILD=release WERROR=1 all units benches
	tests/python tests/run $(RUN_$@)

check-lanes:
	tests/run --join-lanes

check-list:
	@tests/run --list $(or $(FORMAT),text)

quick: test-deps
	+$(MAKE) --no-print-directory -j$(JOBS) BUILD=release WERROR=1 all units benches
	tests/python tests/run quick --base $(BASE)

unit-deps:
	scripts/packages.sh unit

unit: unit-deps
integration vmtest clustertest localtest e2e e2e-short: test-deps
unit integration vmtest clustertest localtest e2e e2e-short:
	+$(MAKE) --no-print-directory -j$(JOBS) all units
	NETCLAIM_BUILD=$(O) tests/python tests/run $(patsubst %test,%,$@)

matrix: test-deps
	+$(MAKE) --no-print-directory -j$(JOBS) all units
	NETCLAIM_BUILD=$(O) tests/python tests/matrix $(MATRIX_ARGS)

lint: test-deps
	tests/python tests/run lint

fuzz: test-deps
	+$(MAKE) --no-print-directory -j$(JOBS) BUILD=fuzz CC=clang-22 fuzzers
	tests/fuzz/fuzz.sh build/fuzz

crashwalk: test-deps
	+$(MAKE) --no-print-directory -j$(JOBS) all $(O)/tests/bench/dmgr-standin
	NETCLAIM_BUILD=$(O) tests/crash/crashwalk.sh $(CRASHWALK_ARGS)

modelwalk: test-deps
	+$(MAKE) --no-print-directory -j$(JOBS) all $(O)/tests/bench/dmgr-standin
	NETCLAIM_BUILD=$(O) tests/model/modelwalk.sh $(MODELWALK_ARGS)

modelwalk-defects: test-deps
	+$(MAKE) --no-print-directory -j$(JOBS) BUILD=release all build/release/tests/bench/dmgr-standin
	tests/python tests/model/defects.py

mutants: test-deps
	tests/tools.sh universalmutator
	+$(MAKE) --no-print-directory -j$(JOBS) BUILD=release units
	tests/python -B tests/model/mutants.py $(MUTANTS_ARGS)

attackwalk: test-deps
	+$(MAKE) --no-print-directory -j$(JOBS) all $(ATTEMPTS)
	NETCLAIM_BUILD=$(O) tests/attack/attackwalk.sh $(ATTACKWALK_ARGS)

bench: test-deps
	+$(MAKE) --no-print-directory -j$(JOBS) all benches
	NETCLAIM_BUILD=$(O) tests/python tests/bench/bench.py $(BENCH_ARGS)

.PHONY: attackwalk bench benches check check-all check-feature check-lane check-lanes check-list check-part clustertest \
	crashwalk e2e e2e-short fuzz fuzzers integration lint localtest matrix modelwalk modelwalk-defects mutants \
	print-SYNTAX print-TIDY quick syntax test test-all-deps test-deps unit unit-deps units vmtest
