.PHONY: nightly nightly-status
nightly: ## the slow checks that passed longest ago, for MINUTES=30; ONLY="word ..." picks some
	@python3 tests/nightly/nightly.py --minutes '$(MINUTES)' --logs $(BUILD)/nightly $(ONLY)
nightly-status: ## when each of them last passed
	@python3 tests/nightly/nightly.py --status $(ONLY)
