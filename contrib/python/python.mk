# The Python files that the binary carries.
PYTHON_FILES := $(sort $(wildcard contrib/python/sparkc/*.py contrib/python/sparkc/parity/*.py contrib/python/site/*.py))

$(BUILD)/gen/python_files.h: contrib/python/embed.py $(PYTHON_FILES)
	@mkdir -p $(@D)
	$(call say,GEN,$@)
	$(Q)python3 $< contrib/python $(PYTHON_FILES) >$@

PYTHON_WORKER_FILES := $(sort $(wildcard contrib/python/sparkc_worker/*.py contrib/python/sparkc_worker/state/*.py))

$(BUILD)/gen/python_worker_files.h: contrib/python/embed.py $(PYTHON_WORKER_FILES)
	@mkdir -p $(@D)
	$(call say,GEN,$@)
	$(Q)python3 $< contrib/python $(PYTHON_WORKER_FILES) >$@

$(BUILD)/gen/python_driver_files.h: contrib/python/embed.py contrib/python/driver/foreach_batch.py
	@mkdir -p $(@D)
	$(call say,GEN,$@)
	$(Q)python3 $< contrib/python contrib/python/driver/foreach_batch.py >$@
