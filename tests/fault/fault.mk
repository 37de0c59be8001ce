# test_warehouse.py kills a commit at each of its system calls.
DEPS_TEST += strace

# sweep/README.md. The program is not position-independent, so that addr2line understands its addresses.
SWEEP_OBJ := $(patsubst %.c,$(BUILD)/obj/%.o,$(wildcard tests/fault/sweep/*.c))
SWEEP_BIN := $(BUILD)/tests/fault/sweep
SWEEP_WRAPPED := close $(shell sed -n 's/^CALL.\([a-z0-9_]*\),.*/\1/p' tests/fault/sweep/calls.def)
TEST_NEEDS += $(SWEEP_BIN)

$(SWEEP_BIN): $(SWEEP_OBJ) $(LIB_A)
	@mkdir -p $(@D)
	$(call say,LINK,$@)
	$(Q)$(CC) $(CFLAGS) -no-pie -o $@ $^ $(SWEEP_WRAPPED:%=-Wl,--wrap=%) $(LDFLAGS) $(TEST_LDFLAGS) $(LIBS)

.PHONY: sweep
sweep: ## fail every allocation, file system call and catalog call of small writes in turn; ONLY=name picks some, SWEEP_SECONDS=n samples
ifneq ($(ONLY),catalogs)
	@$(MAKE) --no-print-directory BUILD=$(BUILD)/sweep OPT='-O0 -g1 -include tests/fault/sweep/arena_faults.h' \
	    $(BUILD)/sweep/tests/fault/sweep
	$(BUILD)/sweep/tests/fault/sweep --arenas --only '$(ONLY)' --seconds '$(or $(SWEEP_SECONDS),0)' --seed '$(or $(SEED),0)'
endif
ifeq ($(filter-out catalogs,$(ONLY)),)
	@$(MAKE) --no-print-directory all $(BUILD)/connect-venv/ready
	SC_SWEEP=1 SC_TEST_DEADLINE=1200 tests/run.py --build $(BUILD) test_catalog_faults
endif
