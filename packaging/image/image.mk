IMAGE        ?= localhost/sparkc:$(VERSION)
PYTHON_IMAGE ?= localhost/sparkc-python:$(VERSION)
JAVA_IMAGE   ?= localhost/sparkc-java:$(VERSION)
IMAGE_REQUIREMENTS ?=

# Debian's own interpreter: it goes into the image, and compiles the modules for it.
BUILD_IMAGE = /usr/bin/python3 -B packaging/image/build.py $(BUILD)
WITH_PYTHON = --python '$(PYTHON_IMAGE)' $(addprefix --requirements ,$(IMAGE_REQUIREMENTS))

.PHONY: image small-image java-image
image small-image java-image: DEPS += binutils ca-certificates netbase openssl
image java-image: DEPS += python3-pip
java-image: DEPS += $(if $(wildcard /usr/bin/javac),,default-jdk-headless)
small-image: deps ## build the container image without Python in $(BUILD)/image
	@$(MAKE) --no-print-directory $(BIN) $(LIB_SO) $(BUILD)/lazy.so
	$(Q)$(BUILD_IMAGE) '$(IMAGE)'
image: deps ## build the container images without and with Python in $(BUILD)/image
	@$(MAKE) --no-print-directory $(BIN) $(LIB_SO) $(BUILD)/lazy.so
	$(Q)$(BUILD_IMAGE) '$(IMAGE)' $(WITH_PYTHON)
java-image: deps ## build those two and the container image with Java in $(BUILD)/image
	@$(MAKE) --no-print-directory $(BIN) $(LIB_SO) $(BUILD)/lazy.so
	$(Q)$(BUILD_IMAGE) '$(IMAGE)' $(WITH_PYTHON) --java '$(JAVA_IMAGE)'
