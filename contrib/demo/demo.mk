DEMO_VENV := $(BUILD)/demo-venv

$(DEMO_VENV)/ready: contrib/demo/requirements.txt
	$(call say,VENV,$(DEMO_VENV))
	$(Q)rm -rf $(DEMO_VENV) && python3 -m venv $(DEMO_VENV)
	$(Q)$(DEMO_VENV)/bin/pip install -q --disable-pip-version-check -r $<
	$(Q)touch $@

# The manual's first example uses it.
TEST_NEEDS += $(DEMO_VENV)/ready

.PHONY: run
run: deps ## start a local demo cluster and run SQL queries and a PySpark program on TPC-H data
	@$(MAKE) --no-print-directory all $(BUILD)/tpch-0.1/ready $(DEMO_VENV)/ready
	@python3 contrib/demo/run.py $(BIN) $(BUILD)/tpch-0.1 $(DEMO_VENV)/bin/python
