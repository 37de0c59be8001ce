#!/bin/bash
# Debian 11 gets no security updates any more, and its OpenSSL 1.1.1 none from upstream either. So the portable build
# compiles the TLS libraries, and all that link them, from the sources of a current Debian release, for Debian 11's
# glibc. libbpf is here because the eBPF programs need version 1, and RocksDB because Debian 11's does not know the
# checksums in Spark's state. Each becomes a package below /usr/local, so that dpkg knows the files, version and
# license of every bundled library.
#
# usage: libraries.sh fetch DIRECTORY       on the build machine: downloads the newest sources, which apt verifies
#        libraries.sh install DIRECTORY     in the Debian 11 system: builds and installs those that have changed
set -euo pipefail

SUITE=trixie
SOURCES=(openssl nettle gnutls28 libmicrohttpd cyrus-sasl2 curl librdkafka postgresql-17 mariadb libbpf rocksdb jose)
CONFIGURE=(./configure --prefix=/usr/local --libdir=/usr/local/lib --sysconfdir=/etc)
# Nothing links a plug-in, so auditwheel follows only its own search path to the bundled OpenSSL.
PLUGIN_RUN_PATH='$ORIGIN/..'

# ---- recipes: each runs in the unpacked source and installs below $DESTDIR ----

build_openssl() {
    ./Configure --prefix=/usr/local --libdir=lib --openssldir=/usr/lib/ssl shared no-apps no-docs no-tests
    make build_libs
    LD_RUN_PATH=$PLUGIN_RUN_PATH make build_sw
    make DESTDIR="$DESTDIR" install_sw
}

build_nettle() {
    "${CONFIGURE[@]}" --disable-static --disable-documentation --disable-openssl
    make
    make DESTDIR="$DESTDIR" install
}

build_gnutls28() {
    "${CONFIGURE[@]}" --disable-{static,maintainer-mode,doc,tools,tests,cxx,libdane,nls} \
        --with-included-{libtasn1,unistring} --without-{p11-kit,idn,brotli,zstd,zlib,tpm,tpm2}
    make -C gl
    make -C lib
    make -C lib install
}

build_libmicrohttpd() {
    "${CONFIGURE[@]}" --disable-{static,doc,examples,tools,curl} --enable-https
    make
    make install
}

build_cyrus-sasl2() {
    touch common/crypto-compat.{c,h} # Debian leaves them out, and OpenSSL 3 needs neither
    autoreconf -fi
    "${CONFIGURE[@]}" --disable-{static,sample,otp,gssapi} --with-{dblib=none,saslauthd=no,sphinx-build=no} \
        --with-plugindir=/usr/local/lib/sasl2
    for directory in include common lib; do
        make -C $directory
        make -C $directory install
    done
    LD_RUN_PATH=$PLUGIN_RUN_PATH make -C plugins
    make -C plugins install
}

build_curl() {
    "${CONFIGURE[@]}" --disable-{static,docs,manual,ldap,dict,ftp,gopher,imap,mqtt,pop3,rtsp,smb,smtp,telnet,tftp} \
        --with-{openssl,gssapi,nghttp2,zlib} --without-{libpsl,libidn2,brotli,zstd} \
        --with-ca-bundle=/etc/ssl/certs/ca-certificates.crt --with-ca-path=/etc/ssl/certs
    make -C lib install
    make -C include install
    install -D -m 644 libcurl.pc "$DESTDIR/usr/local/lib/pkgconfig/libcurl.pc"
}

build_librdkafka() {
    ./configure --prefix=/usr/local --enable-{ssl,gssapi,curl,zlib,zstd} --disable-debug-symbols
    make mklove-check
    make -C src
    make -C src install
}

build_postgresql-17() {
    ./configure --prefix=/usr/local --sysconfdir=/etc/postgresql-common --with-{ssl=openssl,gssapi} \
        --without-{icu,readline,zlib} --disable-rpath
    # Its makefiles generate headers only when they are the outermost ones.
    env -u MAKELEVEL make -C src/interfaces/libpq DESTDIR="$DESTDIR" install
    install -m 644 src/include/{postgres_ext,pg_config_ext}.h "$DESTDIR/usr/local/include"
}

# With the authentication plug-ins built in, since a bundle has no fixed directory to load them from.
build_mariadb() {
    cmake -S libmariadb -B objects -DCMAKE_BUILD_TYPE=Release -DCMAKE_INSTALL_PREFIX=/usr/local -DINSTALL_LIBDIR=lib \
        -DINSTALL_PCDIR=lib/pkgconfig -DWITH_{UNIT_TESTS,CURL}=OFF -DWITH_EXTERNAL_ZLIB=ON -DWITH_SSL=OPENSSL \
        -DMARIADB_UNIX_ADDR=/run/mysqld/mysqld.sock \
        -DCLIENT_PLUGIN_{CACHING_SHA2_PASSWORD,SHA256_PASSWORD,CLIENT_ED25519}=STATIC
    make -C objects install
}

build_libbpf() {
    make -C src PREFIX=/usr/local LIBDIR=/usr/local/lib install install_uapi_headers
}

build_jose() {
    meson setup objects --prefix=/usr/local --libdir=lib --buildtype=release
    ninja -C objects install
}

# Its own `install` would compile everything again for a static library.
build_rocksdb() {
    cmake -S . -B objects -DCMAKE_BUILD_TYPE=Release -DCMAKE_CXX_FLAGS_RELEASE="-O1 -DNDEBUG" -DPORTABLE=1 \
        -DWITH_{TESTS,TOOLS,CORE_TOOLS,BENCHMARK_TOOLS,TRACE_TOOLS,GFLAGS,LIBURING}=OFF -DFAIL_ON_WARNINGS=OFF \
        -DWITH_{SNAPPY,LZ4,ZLIB,ZSTD,BZ2}=ON -DCMAKE_SKIP_RPATH=ON -DCMAKE_UNITY_BUILD=ON -DCMAKE_UNITY_BUILD_BATCH_SIZE=32
    make -C objects rocksdb-shared
    install -D -m 644 include/rocksdb/c.h "$DESTDIR/usr/local/include/rocksdb/c.h"
    mkdir -p "$DESTDIR/usr/local/lib"
    cp -P objects/librocksdb.so* "$DESTDIR/usr/local/lib"
}

# ---- steps ----

fetch() {
    local mirror=${MIRROR:-http://deb.debian.org/debian} state=$directory/apt
    local signed="deb-src [signed-by=/usr/share/keyrings/debian-archive-keyring.gpg]"
    local apt=(apt-get -qq -o Acquire::Retries=3 -o APT::Sandbox::User=root -o APT::Update::Error-Mode=any
        -o "Dir::Etc::SourceList=$state/sources.list" -o Dir::Etc::SourceParts=- -o "Dir::State::Lists=$state/lists"
        -o "Dir::Cache=$state")
    mkdir -p "$state/lists/partial"
    printf "$signed %s main\n" "$mirror $SUITE" "${SECURITY_MIRROR:-$mirror-security} $SUITE-security" \
        >"$state/sources.list"
    "${apt[@]}" update
    for source in "${SOURCES[@]}"; do
        mkdir -p "$directory/$source"
        (cd "$directory/$source" && "${apt[@]}" --only-source --download-only source "$source" >/dev/null)
    done
}

# The arguments are the name of the source, its .dsc file, its version, and the digest of its recipe.
build_package() {
    export DESTDIR=$scratch/$1/files
    mkdir -p "$DESTDIR/DEBIAN"
    dpkg-source --no-check -x "$2" "$scratch/$1/source"
    cd "$scratch/$1/source"
    find . -exec touch -h -r "$2" {} + # or a patched Makefile.am would require that release's automake
    "build_$1"
    rm -rf "$DESTDIR"/usr/local/{bin,sbin,share} "$DESTDIR"/usr/local/lib/*.{a,la}
    find "$DESTDIR" -type f -name '*.so*' -exec strip --strip-unneeded {} +
    install -D -m 644 debian/copyright "$DESTDIR/usr/share/doc/portable-$1/copyright"
    printf '%s\n' "Package: portable-$1" "Source: $1" "Version: $3" "Architecture: $(dpkg --print-architecture)" \
        "Maintainer: sparkc" "Description: $4" >"$DESTDIR/DEBIAN/control"
    dpkg-deb -Znone --build "$DESTDIR" "$scratch/$1/package.deb"
    dpkg --install "$scratch/$1/package.deb"
    ldconfig
}

install_changed() {
    MAKEFLAGS=-j$(nproc)
    export scratch=/var/tmp/libraries MAKEFLAGS
    export CFLAGS="-O2 -fstack-protector-strong -D_FORTIFY_SOURCE=2" LDFLAGS="-Wl,-z,relro,--as-needed"
    for source in "${SOURCES[@]}"; do
        description=$(printf '%s\n' "$directory/$source"/*.dsc | sort -V | tail -1)
        version=$(sed -n '/^Version: /{s///p;q}' "$description")
        recipe=$(declare -f "build_$source" | sha256sum | cut -c-16)
        installed=$(dpkg-query -W -f '${Version} ${Description}' "portable-$source" 2>/dev/null || true)
        [ "$installed" != "$version $recipe" ] || continue
        echo "  BUILD $source $version"
        rm -rf "$scratch"
        # In a shell of its own, because `set -e` does not hold to the left of `||`.
        bash "$0" package "$directory" "$source" "$description" "$version" "$recipe" >"$directory/$source.log" 2>&1 || {
            tail -40 "$directory/$source.log" >&2
            echo "libraries.sh: $source $version does not build; correct its recipe" >&2
            exit 1
        }
    done
    rm -rf "$scratch"
}

directory=$(realpath -m "$2")
case $1 in
fetch) fetch ;;
install) install_changed ;;
package) build_package "${@:3}" ;;
*) echo "libraries.sh: the action is fetch or install, not $1" >&2; exit 2 ;;
esac
