# The Python files that the binary carries.
python_packages = $(sort $(wildcard $(1:%=contrib/python/%/*.py) $(1:%=contrib/python/%/*/*.py) $(1:%=contrib/python/%/*/*/*.py)))
PYTHON_FILES := $(call python_packages,site sparkc sparkc_check sparkc_shared)

$(BUILD)/gen/python_files.h: contrib/python/embed.py $(PYTHON_FILES)
	@mkdir -p $(@D)
	$(call say,GEN,$@)
	$(Q)python3 $< contrib/python $(PYTHON_FILES) >$@
	$(Q)python3 $< --compile contrib/python $(filter-out contrib/python/sparkc_check/%,$(PYTHON_FILES)) >>$@

PYTHON_WORKER_FILES := $(call python_packages,sparkc_shared sparkc_worker)

$(BUILD)/gen/python_worker_files.h: contrib/python/embed.py $(PYTHON_WORKER_FILES)
	@mkdir -p $(@D)
	$(call say,GEN,$@)
	$(Q)python3 $< contrib/python $(PYTHON_WORKER_FILES) >$@

$(BUILD)/gen/python_driver_files.h: contrib/python/embed.py contrib/python/driver/foreach_batch.py
	@mkdir -p $(@D)
	$(call say,GEN,$@)
	$(Q)python3 $< contrib/python contrib/python/driver/foreach_batch.py >$@
