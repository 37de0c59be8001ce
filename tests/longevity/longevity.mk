.PHONY: longevity
longevity: export SC_TEST_WAIT ?= 300
longevity: all $(BUILD)/connect-venv/ready ## servers, streams and daemons must not grow; ONLY="connect delta" picks some, PERCENT=10 shortens them
	$(RUN_TESTS) --command $(BUILD)/connect-venv/bin/python tests/longevity/longevity.py $(if $(PERCENT),--percent $(PERCENT)) $(ONLY)
