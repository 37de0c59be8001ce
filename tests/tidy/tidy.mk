# What test_packaging.py asks; it skips what is missing.
DEPS_TEST += systemd binutils pkg-config prometheus groff-base
.PHONY: tidy
tidy: $(OBJ) ## layers, sizes, headers and forbidden calls
	SC_BUILD=$(abspath $(BUILD)) python3 tests/tidy/test_tidy.py
	SC_BUILD=$(abspath $(BUILD)) python3 tests/tidy/test_names.py
	SC_BUILD=$(abspath $(BUILD)) python3 tests/tidy/test_layout.py
	python3 tests/tidy/test_processes.py

# Linters, for the files that release 0.1.0 did not have. `make test` runs them through test_lint.py.
DEPS_LINT := clang-format clang-tidy $(if $(shell command -v javac),,default-jdk-headless) $(if $(shell command -v mvn),,maven)
DEPS_TEST += $(DEPS_LINT)
LINT_VENV := $(BUILD)/lint-venv
TEST_NEEDS += $(LINT_VENV)/ready java-formatter

$(LINT_VENV)/ready: tests/tidy/requirements.txt FORCE
	$(venv)

# Tests have no network, so it is installed before them.
.PHONY: java-formatter
java-formatter:
	$(Q)SC_BUILD=$(abspath $(BUILD)) python3 tests/tidy/lint_java.py install >/dev/null 2>&1 </dev/null || \
	    { echo "Maven could not install google-java-format: run tests/tidy/lint_java.py install to see why"; exit 1; }

.PHONY: lint format
lint format: DEPS += $(DEPS_LINT)
lint: deps ## clang-format, clang-tidy, ruff, mypy, import-linter, google-java-format and javac on new files; FILES= picks some
	@$(MAKE) -s --no-print-directory $(LINT_VENV)/ready $(BUILD)/connect-venv/ready $(GEN_H) $(SKEL)
	$(Q)SC_BUILD=$(abspath $(BUILD)) python3 tests/tidy/lint.py $(FILES)
format: deps ## format new files; FILES= picks some
	@$(MAKE) -s --no-print-directory $(LINT_VENV)/ready
	$(Q)SC_BUILD=$(abspath $(BUILD)) python3 tests/tidy/lint.py --format $(FILES)
