IMAGE        ?= localhost/sparkc:$(VERSION)
PYTHON_IMAGE ?= localhost/sparkc-python:$(VERSION)
IMAGE_REQUIREMENTS ?=

# Debian's own interpreter: it goes into the image, and compiles the modules for it.
BUILD_IMAGE = /usr/bin/python3 -B packaging/image/build.py $(BUILD)

.PHONY: image small-image
image small-image: DEPS += binutils ca-certificates netbase openssl
image: DEPS += python3-pip
small-image: deps ## build the container image without Python in $(BUILD)/image
	@$(MAKE) --no-print-directory $(BIN) $(LIB_SO) $(BUILD)/lazy.so
	$(Q)$(BUILD_IMAGE) '$(IMAGE)'
image: deps ## build both container images in $(BUILD)/image
	@$(MAKE) --no-print-directory $(BIN) $(LIB_SO) $(BUILD)/lazy.so
	$(Q)$(BUILD_IMAGE) '$(IMAGE)' --python '$(PYTHON_IMAGE)' $(addprefix --requirements ,$(IMAGE_REQUIREMENTS))
