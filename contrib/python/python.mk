# The Python files that the binary carries.
PYTHON_FILES := $(sort $(wildcard contrib/python/sparkc/*.py contrib/python/site/*.py))

$(BUILD)/gen/python_files.h: contrib/python/embed.py $(PYTHON_FILES)
	@mkdir -p $(@D)
	$(call say,GEN,$@)
	$(Q)python3 $< contrib/python $(PYTHON_FILES) >$@
