# What sparkc builds with, all from the distribution: one apt call, skipped when everything is there.
DEPS_BUILD := gcc make ccache pkg-config python3 python3-venv protobuf-c-compiler clang \
  libnanomsg-dev libbpf-dev libsystemd-dev libuv1-dev libnghttp2-dev libprotobuf-c-dev libmicrohttpd-dev libssl-dev \
  libsodium-dev libsnappy-dev liblz4-dev libzstd-dev libbrotli-dev zlib1g-dev libxxhash-dev libpcre2-dev libicu-dev \
  libedit-dev libjansson-dev libcmocka-dev libxml2-dev libbz2-dev liblzma-dev libyaml-dev libcurl4-openssl-dev \
  libkrb5-dev libsasl2-dev libsasl2-modules librdkafka-dev libopenblas-dev liblapacke-dev libroaring-dev libzookeeper-mt-dev \
  libpq-dev libmariadb-dev unixodbc-dev libuchardet-dev libdeflate-dev libisal-dev libjose-dev librocksdb-dev libzip-dev tzdata
# Installed where apt has them. On Ubuntu bpftool is only a virtual package.
DEPS_OPTIONAL := bpftool

LIBS := -lnanomsg -lbpf -lsystemd -luv -lnghttp2 -lprotobuf-c -lmicrohttpd -lssl -lcrypto -lsodium -lsnappy -llz4 -lzstd \
  -lbrotlidec -lxxhash -lpcre2-8 -ledit -ljansson -ldeflate -lz -ldl -lrt -lm

# The program contains the libraries that it needs at start, where their archives are installed, so that a copy of it
# runs with glibc alone. Distributions' packages say STATIC=no, to get security updates without a new build.
STATIC ?= yes
STATIC_LIBS := uv uv_a nghttp2 protobuf-c sodium snappy:stdc++ lz4 zstd brotlidec:brotlicommon xxhash jansson deflate z
archives = $(foreach name,$(subst :, ,$(1)),$(shell $(CC) -print-file-name=lib$(name).a))
if_all_found = $(if $(filter-out /%,$(1)),,$(1))
ARCHIVES = $(if $(filter yes,$(STATIC)),$(foreach group,$(STATIC_LIBS),$(call if_all_found,$(call archives,$(group)))))
PROGRAM_LIBS = $(ARCHIVES) $(if $(filter yes,$(STATIC)),-static-libgcc) $(LIBS)

# Loaded on first use with dlopen. For each -lNAME, sonames.h defines SC_SONAME_NAME and the packages get a dependency.
LAZY_LIBS := -lbpf -lbrotlienc -lbz2 -lcrypto -lcurl -ledit -lgssapi_krb5 -licui18n -licuuc -lisal -ljose -llapacke -llzma -lmariadb \
  -lmicrohttpd -lnanomsg -lodbc -lopenblas -lpcre2-8 -lpq -lrdkafka -lroaring -lsasl2 -lssl -lsystemd -lxml2 \
  -lrocksdb -luchardet -lyaml -lzip -lzookeeper_mt
ifeq ($(ZOOKEEPER),no)
  LAZY_LIBS := $(filter-out -lzookeeper_mt,$(LAZY_LIBS))
endif

# Loaded when first needed, not linked; its headers include each other from here.
CFLAGS_roles_common_serde_xml_dom := -isystem /usr/include/libxml2
CFLAGS_net_http_client_xml := -isystem /usr/include/libxml2

# Debian keeps libpq's headers in a directory of their own; Fedora's are in the default path.
$(BUILD)/obj/net/database/%.o: private CPPFLAGS += -isystem $(shell $(CC) -print-sysroot 2>/dev/null)/usr/include/postgresql

SUDO := $(shell [ "$$(id -u)" = 0 ] || echo sudo)

DEPS = $(DEPS_BUILD)
APT := -q -o Acquire::Retries=3 -o DPkg::Lock::Timeout=300
INSTALLED = dpkg-query -W -f '$${db:Status-Status} $${Package}\n' $(DEPS) $(DEPS_OPTIONAL) 2>/dev/null | sed -n 's/^installed //p'
AVAILABLE = LC_ALL=C apt-cache policy $(DEPS_OPTIONAL) 2>/dev/null | awk '/^[^ ]/ { name = $$1 } /Candidate: [^(]/ { print name }' | tr -d :

.PHONY: deps
deps: ## install missing dependencies with apt
	@installed=$$($(INSTALLED)); \
	optional=$$(printf '%s\n' $(DEPS_OPTIONAL) | grep -qvxF "$$installed" && $(AVAILABLE)); \
	missing=$$(printf '%s\n' $(DEPS) $$optional | grep -vxF "$$installed"); \
	if [ -n "$$missing" ]; then echo "installing:" $$missing; \
	    $(SUDO) apt-get $(APT) update && $(SUDO) env DEBIAN_FRONTEND=noninteractive apt-get $(APT) install -y --no-install-recommends $$missing $$($(AVAILABLE)); fi
