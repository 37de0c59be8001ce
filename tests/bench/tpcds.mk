# TPC-DS: its tables, and the check of its answers. `make bench SUITE=tpcds` is in bench.mk.
TPCDS_QUERIES ?= ../shared/spark/tpcds
export TPCDS_QUERIES

TPCDS_VENV := $(BUILD)/tpcds-venv
$(TPCDS_VENV)/ready:
	$(call say,VENV,$(TPCDS_VENV))
	$(Q)rm -rf $(TPCDS_VENV) && python3 -m venv $(TPCDS_VENV)
	$(Q)$(TPCDS_VENV)/bin/pip install -q --disable-pip-version-check tpcgen-cli==4.0.0
	$(Q)touch $@

$(BUILD)/bench-tpcds-%/ready: | $(TPCDS_VENV)/ready
	$(call say,DATA,tpcds at scale $*)
	$(Q)rm -rf $(@D) && mkdir -p $(@D)
	$(Q)$(TPCDS_VENV)/bin/tpcgen-cli tpcds parquet -s $* --output-dir=$(@D) >$(@D)/log 2>&1 || { cat $(@D)/log; exit 1; }
	$(Q)touch $@

.PHONY: check-tpcds
check-tpcds: all $(BENCH_VENV)/ready $(BUILD)/bench-tpcds-$(SCALE)/ready ## TPC-DS returns DuckDB's rows, locally and on three executors; TPCDS_QUERIES=directory SCALE= QUERIES='1 14a'
	$(BENCH_VENV)/bin/python tests/bench/tpcds.py $(BIN) $(BUILD)/bench-tpcds-$(SCALE) $(QUERIES)
