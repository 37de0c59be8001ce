# Spark's golden files against the whole engine.
GOLDEN_BIN := $(BUILD)/tests/sql/golden
TEST_NEEDS += $(GOLDEN_BIN)
SPARK_GOLDEN := $(BUILD)/spark-files
DIR    ?= $(SPARK_GOLDEN)
TEST_NEEDS += $(SPARK_GOLDEN)/ready
GOLDEN_FAILURES := tests/sql/expected-failures.txt

$(GOLDEN_BIN): $(BUILD)/obj/tests/sql/golden.o | test-library
	$(link_test)

# The golden files and the TPC-DS queries, from Spark's test jar.
$(BUILD)/spark-files/ready: DEPS += maven
$(BUILD)/spark-files/ready: tests/sql/spark_files.py tests/sql/spark-files.txt FORCE | $(if $(shell command -v mvn),,deps)
	$(call cached,$$(cat $(filter-out FORCE,$^) | sha256sum),python3 $< "$$1")

.PHONY: golden golden-update
golden: $(BIN)
golden golden-update: $(filter $(BUILD)/spark-files/ready,$(DIR)/ready)
golden: $(GOLDEN_BIN) ## Spark's golden files: passed, failed, regressions (DIR=directory like tests/sql/own, FILES='postgreSQL/*', SHOW=1: what differs)
	$(Q)$(GOLDEN_BIN) $(if $(SHOW),-v) $(if $(filter $(SPARK_GOLDEN),$(DIR)),-x $(GOLDEN_FAILURES)) $(DIR) $(if $(FILES),'$(FILES)')
golden-update: $(GOLDEN_BIN) ## writes the list of golden statements that fail; it may only shrink
	$(Q)$(GOLDEN_BIN) -w $(GOLDEN_FAILURES) $(DIR)
