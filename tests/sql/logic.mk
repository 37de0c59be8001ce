# logic/README.md
TEST_NEEDS += $(BUILD)/tests/sql/logic/session
$(BUILD)/tests/sql/logic/session: $(BUILD)/obj/tests/sql/logic/session.o | test-library
	$(link_test)
