# CONTRIBUTING.md has the procedure. Each step goes on from where an earlier run stopped.
RELEASE := $(BUILD)/release

.PHONY: release release-files release-test
release: ## build all that is published into $(BUILD)/release, and test each file in a clean system (requires root)
	@[[ $(COMMIT) =~ ^[0-9a-f]+$$ ]] || { echo "a release must be of one commit, and this source is $(COMMIT): commit first"; exit 1; }
	@for step in rpm deb java-image release-files release-test; do $(MAKE) --no-print-directory $$step || exit 1; done

release-files:
	$(Q)python3 -B packaging/release/collect.py $(BUILD) $(RELEASE)

release-test: export SC_TEST_WAIT ?= 600
release-test: export SC_TEST_DEADLINE ?= 2400
release-test: export SC_TEST_FILES_MIB ?= 16384
release-test: DEPS += debootstrap debian-archive-keyring iproute2 openssl
release-test: deps $(DEMO_VENV)/ready ## test the files in $(BUILD)/release again; ONLY=case
	$(RUN_TESTS) --command python3 tests/release/check_release.py $(ONLY)
