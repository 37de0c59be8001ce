# Reads files and prints what is in them: test_formats.py compares that with the libraries that wrote them.
SCAN_BIN := $(BUILD)/tests/peers/scan
TEST_NEEDS += $(SCAN_BIN)

$(SCAN_BIN): $(BUILD)/obj/tests/peers/scan.o | test-library
	$(link_test)
