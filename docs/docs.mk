.PHONY: docs
docs: ## regenerate the reference pages in docs/ from the .def tables
	$(Q)python3 docs/generate.py
