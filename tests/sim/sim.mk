SEEDS ?=
SIM_BIN := $(patsubst %.c,$(BUILD)/%,$(sort $(wildcard tests/sim/test_*.c)))
.PHONY: sim
sim: $(SIM_BIN) ## simulated clusters: make sim SEEDS=n; without it as many as `make test` runs; ONLY='driver gossip' picks some
	@for t in $(if $(ONLY),$(ONLY:%=$(BUILD)/tests/sim/test_%),$(SIM_BIN)); do echo "$$t"; SC_SIM_SEEDS=$(SEEDS) $$t || exit 1; done
.PHONY: scale
scale: $(BUILD)/tests/sim/test_scale $(BUILD)/tests/unit/net/block/test_block ## the driver with 1,000 simulated executors, the reads of a shuffle of 10 TB, and a block server with 1,000 clients
	@SC_SIM_SCALE=full $<
	@ulimit -n $$(ulimit -Hn) && $(word 2,$^)
# The first simulation that fails ends the search, so the slow ones come last.
SIM_SLOW := $(addprefix $(BUILD)/tests/sim/test_,driver scale gossip streaming)
.PHONY: mutations
mutations: $(SIM_BIN) $(LIB_A) ## plant the bugs of tests/sim/mutations.toml in turn and run the simulations; ONLY=name picks some
	@python3 tests/sim/mutate.py --build $(BUILD) --only '$(ONLY)' --compiler "$(CC) $(subst ",\",$(CPPFLAGS)) $(CFLAGS)" \
	    --libraries '$(TEST_OBJ) $(LIB_A) $(LDFLAGS) $(TEST_LDFLAGS) -lcmocka $(LIBS)' \
	    $(filter-out $(SIM_SLOW),$(SIM_BIN)) $(SIM_SLOW)
