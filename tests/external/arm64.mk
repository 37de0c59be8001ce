# `make interop ONLY=arm64`: a cross build below $(BUILD), which check_arm64.py runs under qemu-user.
ARM64_BUILD   := $(BUILD)/arm64
ARM64_SYSROOT := $(abspath $(BUILD)/arm64-sysroot)
ARM64_TOOLS   := gcc-aarch64-linux-gnu libc6-dev-arm64-cross qemu-user
ARM64_LIBS    := $(filter %-dev %-modules,$(DEPS_BUILD))
ARM64_XML     := -isystem $(ARM64_SYSROOT)/usr/include/libxml2
ARM64_GOALS   ?= all tests-built $(ARM64_BUILD)/tests/sql/golden $(ARM64_BUILD)/spark-files/ready

$(BUILD)/arm64-sysroot/ready: tests/external/arm64_sysroot.sh FORCE | deps
	$(call cached,$$(cat $< /etc/os-release | sha256sum) $(ARM64_LIBS),bash $< "$$1" $(ARM64_LIBS))

.PHONY: arm64
arm64: DEPS += $(ARM64_TOOLS)
arm64: $(BUILD)/arm64-sysroot/ready ## cross-compile sparkc and its unit tests into build/arm64
	@$(MAKE) --no-print-directory BUILD=$(ARM64_BUILD) CC='aarch64-linux-gnu-gcc --sysroot=$(ARM64_SYSROOT)' \
	    CFLAGS_roles_common_serde_xml_dom='$(ARM64_XML)' CFLAGS_net_http_client_xml='$(ARM64_XML)' $(ARM64_GOALS)

ifneq ($(if $(ONLY),$(filter arm64,$(ONLY)),all),)
interop: DEPS += $(ARM64_TOOLS)
interop: arm64
endif
