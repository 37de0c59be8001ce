# The portable build: compiled in a Debian 11 system, whose glibc 2.31 is the oldest that it serves. README.md has the steps.
PORTABLE := $(BUILD)/portable
IN_ROOT  := bash packaging/portable/root.sh
# libraries.sh builds these instead, and needs the tools that follow.
PORTABLE_REBUILT := libssl-dev libmicrohttpd-dev libsasl2-dev libsasl2-modules libcurl4-openssl-dev librdkafka-dev \
  libpq-dev libmariadb-dev libbpf-dev librocksdb-dev libjose-dev
PORTABLE_DEPS := $(filter-out clang libcmocka-dev $(PORTABLE_REBUILT),$(DEPS_BUILD)) g++ \
  dpkg-dev autoconf automake libtool bison flex cmake meson libgmp-dev libelf-dev
IN_PORTABLE = $(IN_ROOT) run $(PORTABLE)/root $(CURDIR):/src $(SC_CACHE)/portable:/cache

.PHONY: portable-libraries portable portable-wheel portable-parts
portable-libraries: DEPS += debootstrap debian-archive-keyring
portable-libraries: deps
	$(Q)$(IN_ROOT) create $(PORTABLE)/root bullseye $(PORTABLE_DEPS)
	$(Q)bash packaging/portable/libraries.sh fetch $(SC_CACHE)/portable/sources
	$(Q)$(IN_PORTABLE) -- bash /src/packaging/portable/libraries.sh install /cache/sources

# Debian 11's clang and bpftool are too old for the eBPF programs, which do not depend on the distribution anyway.
portable: portable-libraries ## build a wheel and an archive for glibc 2.31 and later in $(BUILD)/portable/dist (requires root)
	@$(MAKE) --no-print-directory $(SKEL)
	@rm -rf $(PORTABLE)/dist && mkdir -p $(PORTABLE)/dist $(PORTABLE)/build && cp -p $(SKEL) $(PORTABLE)/build/skeleton.h
	$(Q)$(IN_PORTABLE) $(PORTABLE)/build:/build $(PORTABLE)/dist:/dist -- make -C /src BUILD=/build CACHE=/cache \
	    WARN=-Wall OPT='$(OPT)' COMMIT='$(COMMIT)' PREBUILT_SKEL=/build/skeleton.h \
	    RPATH= portable-parts
portable-wheel: portable

# The rest runs inside that system. The archive is what `make install` puts below /usr/local, with the libraries.
ARCHIVE_NAME := sparkc-$(VERSION)-linux-$(shell uname -m)
ifneq ($(filter portable-parts,$(MAKECMDGOALS)),)
$(BIN) $(LIB_SO): private LDFLAGS += $(BUNDLED_RPATH)
# A user's linker follows the library's search path only to what it needs directly.
$(LIB_SO): private LIBS += -Wl,--no-as-needed -lbrotlicommon
# Not bundled, because it must match the running systemd.
$(BUILD)/lazy.so: private LAZY_LIBS := $(filter-out -lsystemd,$(LAZY_LIBS))
endif
portable-parts: wheel-parts $(BIN) $(LIB_SO) $(BUILD)/lazy.so
	python3 -B packaging/wheel/backend.py $(BUILD)/wheel /dist
	rm -rf $(BUILD)/for-archive $(BUILD)/for-rpm
	$(MAKE) install DESTDIR=$(BUILD)/for-archive PREFIX=/usr/local
	$(MAKE) install DESTDIR=$(BUILD)/for-rpm PREFIX=/usr LIBDIR=/usr/lib64
	python3 -B packaging/wheel/bundle.py $(BUILD) $(BUILD)/for-archive/usr/local $(BUILD)/for-rpm/usr
	tar -czf /dist/$(ARCHIVE_NAME).tar.gz -C $(BUILD)/for-archive/usr --transform 's|^local|$(ARCHIVE_NAME)|S' local

# One rpm for all distributions, whose own libraries differ in their sonames.
.PHONY: rpm
rpm: DEPS += rpm
rpm: portable ## build rpm packages of the portable build in $(BUILD)/portable/dist (requires root)
	rpmbuild -bb --quiet --with portable --define 'version_ $(VERSION)' --define '_topdir $(abspath $(PORTABLE))/rpm' \
	    --define '_rpmdir $(abspath $(PORTABLE))/dist' --define '_build_name_fmt %%{NAME}-%%{VERSION}-%%{RELEASE}.%%{ARCH}.rpm' \
	    --define 'source_tree $(CURDIR)' --define 'installed_tree $(abspath $(PORTABLE))/build/for-rpm' packaging/rpm/sparkc.spec
