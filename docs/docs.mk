DOCS_VENV := $(BUILD)/docs-venv
$(DOCS_VENV)/ready: docs/site/requirements.txt FORCE
	$(venv)

.PHONY: docs
docs: $(DOCS_VENV)/ready ## regenerate the reference pages and the figures in docs/, and build the site in $(BUILD)/site
	$(Q)python3 -B docs/generate.py
	$(Q)python3 -B docs/figures.py
	$(Q)NO_MKDOCS_2_WARNING=1 $(DOCS_VENV)/bin/python -B -m mkdocs build -f docs/site/mkdocs.yml -d $(abspath $(BUILD))/site
