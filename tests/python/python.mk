# PySpark and what its tests need. tests/run.py runs this directory's test_*.py with pytest from here.
CONNECT_VENV := $(BUILD)/connect-venv
TEST_NEEDS += $(CONNECT_VENV)/ready

$(CONNECT_VENV)/ready: tests/python/requirements.txt
	$(call say,VENV,$(CONNECT_VENV))
	$(Q)rm -rf $(CONNECT_VENV) $(BUILD)/pyspark-suites && python3 -m venv $(CONNECT_VENV)
	$(Q)$(CONNECT_VENV)/bin/pip install -q --disable-pip-version-check -r $<
	$(Q)touch $@

.PHONY: pyspark
pyspark: all $(CONNECT_VENV)/ready ## PySpark's own tests and doctests; ONLY="doctests parity:group" picks some, SHOW=1 shows failures
	SC_BUILD=$(abspath $(BUILD)) $(CONNECT_VENV)/bin/python tests/python/suites.py $(if $(SHOW),-v) $(ONLY)
