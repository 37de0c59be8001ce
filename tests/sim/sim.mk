SEEDS ?=
SIM_BIN := $(patsubst %.c,$(BUILD)/%,$(sort $(wildcard tests/sim/test_*.c)))
.PHONY: sim
sim: $(SIM_BIN) ## simulated clusters: make sim SEEDS=n; without it as many as `make test` runs
	@for t in $(SIM_BIN); do echo "$$t"; SC_SIM_SEEDS=$(SEEDS) $$t || exit 1; done
.PHONY: scale
scale: $(BUILD)/tests/sim/test_scale ## the driver's CPU, memory and messages for 100,000 maps on 1,000 simulated executors
	@SC_SIM_SCALE=full $<
