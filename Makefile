# sparkc: `make help` lists the targets. Everything is built below $(BUILD); packaging/cache.mk has what builds share.
SHELL := /bin/bash
.DEFAULT_GOAL := all
MAKEFLAGS += --no-builtin-rules
ifeq ($(MAKELEVEL),0)
MAKEFLAGS += -j$(shell nproc) # unless -j was given
endif
Q := $(if $(V),,@)
say = $(if $(V),,$(info $()  $(1)	$(2)))
.DELETE_ON_ERROR:

# CHECKED=1 selects the checked build (CONTRIBUTING.md), which has a directory for each set of sanitizers.
comma  := ,
override CHECKED := $(filter-out 0 no,$(CHECKED))
BUILD  ?= build$(if $(CHECKED),/checked$(if $(SAN),-$(subst $(comma),-,$(SAN))))
PREFIX ?= /usr/local
DESTDIR ?=
VERSION := $(shell cat VERSION)
RPATH   ?= -Wl,-rpath,'$$ORIGIN:$$ORIGIN/../lib'

include packaging/deps.mk

# ---- compiler ---------------------------------------------------------------------------------------------------
ifeq ($(origin CC),default)
CC := gcc
endif
include packaging/cache.mk
CLANG  ?= clang
OPT    ?= $(if $(CHECKED),-O1 -g1,-O2)
SAN    ?=
WARN   := -Wall -Wextra -Werror -Wshadow -Wstrict-prototypes -Wmissing-prototypes -Wpointer-arith -Wvla -Wundef \
          -Wformat-security -Wno-missing-field-initializers -Wno-unknown-warning-option -Wno-format-truncation
# The version script hides symbols, not the compiler, because the tests' library exports all of them.
# A signed char and no fused multiply-add make results on arm64 equal to those on x86-64, and to Java's.
# Nothing reads the errno or the exception flags of arithmetic, and keeping them would prevent vectorization.
CFLAGS += -std=c17 $(OPT) $(WARN) -fPIC -fno-semantic-interposition -fno-strict-aliasing -fno-omit-frame-pointer \
          -fsigned-char -ffp-contract=off -fno-math-errno -fno-trapping-math -ffunction-sections -fdata-sections -pthread -pipe
# GCC 10 cannot combine target_clones with the local aliases that -fno-semantic-interposition gives exported functions.
CFLAGS_roles_common_linalg_vector = $(if $(filter 10 10.%,$(shell $(CC) -dumpversion)),-fsemantic-interposition)
first_accepted = $(shell for f in $(1); do $(CC) -Werror $$f -c -x c -o /dev/null /dev/null 2>/dev/null && echo $$f && break; done)
# GCC takes 4% longer if it notes through which macros each token came. With V=1 it does, and shows that in its errors.
UNTRACKED_MACROS = $(eval UNTRACKED_MACROS := $(if $(V),,$(call first_accepted,-ftrack-macro-expansion=0)))$(UNTRACKED_MACROS)
# Skylake and its successors run a loop up to a fifth slower if a jump in it crosses 32 bytes. Clang's flag, or GNU as's.
ALIGN_JUMPS = $(eval ALIGN_JUMPS := $(call first_accepted,$(addsuffix -mbranches-within-32B-boundaries,'' -Wa$(comma))))$(ALIGN_JUMPS)
$(addprefix $(BUILD)/obj/roles/,$(addsuffix /%.o,common/formats/parquet common/formats/orc executor/operators)): private CFLAGS += $(ALIGN_JUMPS)
CPPFLAGS += -D_GNU_SOURCE -DSC_VERSION='"$(VERSION)"' -Iinclude -I. -I$(BUILD)/gen $(if $(CHECKED),-DSC_CHECKED=1)
LDFLAGS += -pthread -Wl,--gc-sections -Wl,--as-needed -Wl,-z,relro
ifneq ($(SAN),)
CFLAGS  += -fsanitize=$(SAN) -fno-sanitize-recover=all
LDFLAGS += -fsanitize=$(SAN)
endif

# ---- sources: every .c below these folders belongs to the library -----------------------------------------------
SRC   := $(sort $(shell find include roles net metrics cmd -name '*.c' ! -name '*.bpf.c' ! -path 'cmd/main.c'))
PROTO := $(sort $(wildcard roles/common/proto/*.proto roles/common/proto/connect/*.proto net/hadoop/*.proto \
                           roles/driver/cluster/yarn/*.proto roles/common/formats/orc/meta/*.proto))
GEN_C := $(PROTO:%.proto=$(BUILD)/gen/%.pb-c.c)
GEN_H := $(PROTO:%.proto=$(BUILD)/gen/%.pb-c.h) $(BUILD)/gen/sonames.h $(BUILD)/gen/python_files.h \
         $(BUILD)/gen/python_worker_files.h $(BUILD)/gen/python_driver_files.h $(BUILD)/gen/java_files.h \
         $(BUILD)/gen/error_ids.h $(BUILD)/gen/setting_ids.h $(BUILD)/gen/web_assets.h
BPF   := $(sort $(wildcard metrics/bpf/*.bpf.c))
SKEL  := $(BUILD)/gen/metrics/bpf/programs.skel.h
OBJ   := $(SRC:%.c=$(BUILD)/obj/%.o) $(GEN_C:$(BUILD)/gen/%.c=$(BUILD)/obj/gen/%.o)

# Only code whose cost grows with rows, files, tasks or the size of a plan gets -O2, unless OPT is given.
HOT := include roles/common roles/executor roles/driver/compiler/optimizer roles/driver/scheduler net/block tests/bench
ifeq ($(origin OPT)$(CHECKED),file)
$(BUILD)/obj/%.o: private OPT = $(if $(filter $(HOT:=/%),$<),-O2,-O1)
endif

LIB_A  := $(BUILD)/libsparkc.a
LIB_SO := $(BUILD)/libsparkc.so
BIN    := $(BUILD)/sparkc

.PHONY: all
all: $(BIN) $(LIB_SO) ## build build/sparkc and build/libsparkc.so (the default)

ifneq ($(filter deps,$(MAKECMDGOALS)),) # `make deps all`: one after the other, whatever -j says
$(GEN_C) $(GEN_H) $(SKEL): | deps
endif

$(BUILD)/gen/%.pb-c.c $(BUILD)/gen/%.pb-c.h &: %.proto
	@mkdir -p $(BUILD)/gen
	$(call say,PROTO,$<)
	$(Q)protoc-c --c_out=$(BUILD)/gen $<

$(BUILD)/gen/sonames.h: packaging/sonames.sh packaging/deps.mk
	@mkdir -p $(@D)
	$(call say,GEN,$@)
	$(Q)bash $< $@ $(LAZY_LIBS) -- $(CC) $(filter-out -fsanitize=%,$(LDFLAGS))

$(BUILD)/gen/error_ids.h: packaging/row_ids.py include/base/errors.def
	$(Q)python3 $< $@ SC_ERROR SC_E_ 'enum sc_error_class' $(lastword $^)

$(BUILD)/gen/setting_ids.h: packaging/row_ids.py roles/common/conf/keys.def
	$(Q)python3 $< $@ SC_CONF SC_K_ 'enum sc_conf_key' $(lastword $^)

$(BUILD)/gen/web_assets.h: metrics/web/ui/embed.py $(sort $(wildcard metrics/web/ui/*.css metrics/web/ui/*.js))
	@mkdir -p $(@D)
	$(call say,GEN,$@)
	$(Q)python3 $^ >$@

$(BUILD)/obj/gen/%.o: $(BUILD)/gen/%.c | $(GEN_H)
	@mkdir -p $(@D)
	$(call say,CC,$<)
	$(Q)$(CCACHE) $(CC) $(CPPFLAGS) $(filter-out -Wmissing-prototypes -Wshadow,$(CFLAGS)) -MD -MP -c -o $@ $<

# With its default shell, make starts a simple command itself.
$(BUILD)/obj/%.o: private SHELL := /bin/sh
$(BUILD)/obj/%.o: %.c | $(GEN_H) $(SKEL)
	$(call say,CC,$<)
	$(if $(wildcard $(@D)),,@mkdir -p $(@D))
	$(Q)$(CCACHE) $(CC) $(CPPFLAGS) $(CFLAGS) $(UNTRACKED_MACROS) $(CFLAGS_$(subst /,_,$*)) -MD -MP -c -o $@ $<

$(OBJ): VERSION # peers compare it

# The file changes only when the commit does, and one object includes it.
COMMIT ?= $(shell bash packaging/commit.sh)
$(BUILD)/obj/cmd/cli/version.o: $(BUILD)/gen/commit.h
$(BUILD)/gen/commit.h: FORCE
	@mkdir -p $(@D)
	$(Q)line='#define SC_COMMIT "$(COMMIT)"'; [ "$$line" = "$$(cat $@ 2>/dev/null)" ] || echo "$$line" >$@

# Through a response file, since Linux limits a shell command to 128 KiB, which a long $(BUILD) exceeds.
object_list = $(BUILD)/obj/$(notdir $(@D))-$(@F).list
listed = $(shell mkdir -p $(BUILD)/obj)$(file >$(object_list),$1)@$(object_list)

$(LIB_A): $(OBJ)
	@rm -f $@
	$(call say,AR,$@)
	$(Q)ar rcsDT $@ $(call listed,$(OBJ))

$(LIB_SO): $(OBJ) packaging/libsparkc.map
	$(call say,LINK,$@)
	$(Q)$(CC) $(CFLAGS) -shared -Wl,-z,defs -Wl,-soname,libsparkc.so.0 -Wl,--version-script=packaging/libsparkc.map -o $@ $(call listed,$(OBJ)) $(LDFLAGS) $(LIBS)
	@ln -sf libsparkc.so $(BUILD)/libsparkc.so.0

# The program has the library's soname and exports, so the loader binds a submitted shared object to the running engine.
PROGRAM_PARTS := $(BUILD)/obj/cmd/main.o $(OBJ) packaging/libsparkc.map
link_program = $(CC) $(CFLAGS) -pie -Wl,--export-dynamic,-soname,libsparkc.so.0,--version-script=packaging/libsparkc.map \
    -o $@ $(call listed,$(filter %.o,$(PROGRAM_PARTS))) $(LDFLAGS) $(PROGRAM_LIBS)

$(BIN): $(PROGRAM_PARTS)
	$(call say,LINK,$@)
	$(Q)$(link_program) $(RPATH)

# ---- eBPF programs: compiled once to an object that carries its own relocations; left out where the tools are missing -------
BPFTOOL ?= $(firstword $(shell command -v bpftool) $(wildcard /usr/sbin/bpftool))
# Ubuntu's bpftool is a wrapper, which fails without the tools of the running kernel.
BPF_ARGS = -O2 -g -target bpf -mcpu=v3 -Wall -Iinclude -I. -I/usr/include/$(shell gcc -dumpmachine)

$(SKEL): $(BPF) metrics/bpf/maps.bpf.h metrics/bpf/sched.h metrics/account/counters.h $(PREBUILT_SKEL)
	@mkdir -p $(@D)
	$(call say,BPF,$@)
	$(Q)if [ -n "$(PREBUILT_SKEL)" ]; then cp $(PREBUILT_SKEL) $@; \
	elif [ -n "$(BPFTOOL)" ] && $(BPFTOOL) version >/dev/null 2>&1 && command -v $(CLANG) >/dev/null; then \
	    $(foreach f,$(BPF),$(CLANG) $(BPF_ARGS) -c -o $(BUILD)/gen/$(f:.c=.debug.o) $f &&) \
	    $(BPFTOOL) gen object $(@D)/programs.bpf.o $(BPF:%.c=$(BUILD)/gen/%.debug.o) && \
	    $(BPFTOOL) gen skeleton $(@D)/programs.bpf.o name programs_bpf > $@; \
	else \
	    echo '  eBPF programs: left out, since clang or a working bpftool is missing'; \
	    echo 'static inline const void *programs_bpf__elf_bytes(size_t *n) { return *n = 0, (void *)0; }' > $@; \
	fi

# ---- tests --------------------------------------------------------------------------------------------------------
UNIT     := $(sort $(shell find tests/unit tests/sim -name 'test_*.c' 2>/dev/null))
UNIT_BIN := $(UNIT:%.c=$(BUILD)/%)
TEST_LIB := $(sort $(shell find tests/support tests/sim -name '*.c' ! -name 'test_*.c' 2>/dev/null))
TEST_OBJ := $(TEST_LIB:%.c=$(BUILD)/obj/%.o)
RUN_TESTS = python3 tests/run.py --build $(BUILD)$(if $(FAIL_FAST), --fail-fast)$(if $(FULL), --full)

# Test programs share one library that exports every symbol. They need no new link when only the library changes.
TEST_SO      := $(BUILD)/tests/libsparkc-test.so
TEST_LDFLAGS := $(if $(SAN),,$(if $(shell command -v ld.gold),-fuse-ld=gold)) # half the time
$(TEST_OBJ) $(UNIT:%.c=$(BUILD)/obj/%.o): VERSION

$(TEST_SO): $(OBJ)
	@mkdir -p $(@D)
	$(call say,LINK,$@)
	$(Q)$(CC) $(CFLAGS) -shared -Wl,-soname,$(@F) -o $@ $(call listed,$(OBJ)) $(LDFLAGS) $(TEST_LDFLAGS) $(LIBS)

# The recipe of a test program: its objects, then `| test-library`.
.PHONY: test-library
test-library: $(TEST_SO)
define link_test
@mkdir -p $(@D)
$(call say,LINK,$@)
$(Q)$(CC) $(CFLAGS) -o $@ $^ $(if $(filter $(LIB_A),$^),,$(TEST_SO)) $(LDFLAGS) $(TEST_LDFLAGS) -lcmocka $(LIBS) \
    -Wl,-rpath,'$$ORIGIN'/$$(realpath --relative-to=$(@D) $(dir $(TEST_SO)))
endef

$(UNIT_BIN): $(BUILD)/%: $(BUILD)/obj/%.o $(TEST_OBJ) | test-library
	$(link_test)

# Static, since it starts itself as another user, who may have no access to the library.
$(BUILD)/tests/unit/roles/worker/test_launcher: $(LIB_A)

.SECONDARY:

include $(sort $(wildcard tests/*/*.mk contrib/*/*.mk)) packaging/package.mk $(sort $(wildcard packaging/*/*.mk)) docs/docs.mk

.PHONY: unit test tests-built
tests-built: $(UNIT_BIN)
unit: tests-built ## the unit tests and simulations only
	$(RUN_TESTS) $(if $(SHARD),--shard $(SHARD)) unit

test: DEPS += $(DEPS_TEST)
test: deps ## the tests that CI runs; FULL=1: with all the slow ones; CHECKED=1 [SAN=address,undefined] [SLOTS=64]: those of the engine, on the checked build; DISTRIBUTED=seed: with forced distribution
	@$(MAKE) --no-print-directory all tests-built $(TEST_NEEDS)
	$(RUN_TESTS) $(if $(SHARD),--shard $(SHARD)) $(or $(ONLY),$(if $(DISTRIBUTED),$(DISTRIBUTED_TESTS)),$(if $(CHECKED),$(ENGINE_TESTS)))

# What runs queries. The other programs test daemons, packages and the manual, or the very sizes that CHECKED changes.
ENGINE_TESTS := tests/sql/ tests/python/ tests/peers/ unit/roles/common/functions/ unit/roles/common/expr/ \
                unit/roles/common/column/ unit/roles/executor/operators/
DISTRIBUTED_TESTS := tests/sql/ python/test_values. python/test_streaming_
export SC_TEST_CHECKED := $(CHECKED)
export SC_TEST_SANITIZERS := $(SAN)
export SC_TEST_SLOTS := $(SLOTS)
export SC_TEST_DISTRIBUTED := $(DISTRIBUTED)
ifneq ($(CHECKED)$(SAN),)
export SC_TEST_WAIT ?= 180
export SC_TEST_DEADLINE ?= 1200
export SC_TEST_RUN_DEADLINE ?= 7200
export SC_TEST_MEMORY_MIB ?= 8192
endif

.PHONY: asan tsan
asan: ## the unit tests under AddressSanitizer and UBSan
	$(MAKE) BUILD=$(BUILD)/asan SAN=address,undefined OPT='-O1 -g' unit
tsan: ## the unit tests under ThreadSanitizer
	$(MAKE) BUILD=$(BUILD)/tsan SAN=thread OPT='-O1 -g' unit

.PHONY: clean help
clean: ## remove $(BUILD)
	rm -rf $(BUILD)
help: ## this list
	@grep -hE '^[a-z][a-z0-9 -]*:.*## ' $(MAKEFILE_LIST) | sed -E 's/:.*## /\t/' | sort -u | awk -F'\t' '{printf "  make %-12s %s\n", $$1, $$2}'

-include $(shell find $(BUILD)/obj -name '*.d' 2>/dev/null)
