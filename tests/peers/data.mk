# TPC-H tables as Parquet, and the virtual environment with the tools that tests compare with.
VENV := $(BUILD)/venv

$(VENV)/ready: tests/requirements.txt FORCE
	$(venv)

$(BUILD)/tpch-%/ready: $(VENV)/ready FORCE
	$(call cached,$$(grep ^tpchgen tests/requirements.txt),$(VENV)/bin/tpchgen-cli parquet -s $* --output-dir="$$1")

TEST_NEEDS += $(BUILD)/tpch-0.1/ready
