# Random queries against DuckDB: test_random.py, as long as one likes.
SECONDS ?= 3600
SEED ?= $(shell date +%s)

.PHONY: random
random: $(BIN) $(VENV)/ready ## random queries against DuckDB: make random SECONDS=3600 SEED=n
	SC_BUILD=$(abspath $(BUILD)) SC_SECONDS=$(SECONDS) SC_SEED=$(SEED) $(VENV)/bin/python tests/peers/test_random.py
