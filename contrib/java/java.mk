# The Java files that the binary carries. They are compiled where they first run (roles/executor/jvm/runtime.h).
JAVA_FILES := $(sort $(shell find contrib/java -name '*.java' -o -name '*.properties'))

$(BUILD)/gen/java_files.h: contrib/python/embed.py $(JAVA_FILES)
	@mkdir -p $(@D)
	$(call say,GEN,$@)
	$(Q)python3 $< contrib/java $(JAVA_FILES) >$@
