# TPC-DS: its tables, and the check of its answers. `make bench SUITE=tpcds` is in bench.mk.
TPCDS_QUERIES ?= $(BUILD)/spark-files/tpcds
export TPCDS_QUERIES

# tests/sql/golden.mk downloads the queries.
ifeq ($(TPCDS_QUERIES),$(BUILD)/spark-files/tpcds)
check-tpcds $(if $(filter tpcds,$(SUITE)),bench): $(BUILD)/spark-files/ready
endif

TPCDS_VENV := $(BUILD)/tpcds-venv
$(TPCDS_VENV)/ready: tests/bench/tpcds-requirements.txt FORCE
	$(venv)

$(BUILD)/bench-tpcds-%/ready: $(TPCDS_VENV)/ready FORCE
	$(call cached,$$(cat tests/bench/tpcds-requirements.txt),$(TPCDS_VENV)/bin/tpcgen-cli tpcds parquet -s $* --output-dir="$$1")

.PHONY: check-tpcds
check-tpcds: all $(BENCH_VENV)/ready $(BUILD)/bench-tpcds-$(SCALE)/ready $(BUILD)/tpch-$(SCALE)/ready ## TPC-DS returns DuckDB's rows, locally and on three executors, and unfired rules change no TPC plan; TPCDS_QUERIES=directory SCALE= QUERIES='1 14a'
	$(BENCH_VENV)/bin/python tests/bench/tpcds.py $(BIN) $(BUILD)/bench-tpcds-$(SCALE) $(BUILD)/tpch-$(SCALE) $(QUERIES)
