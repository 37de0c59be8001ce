# `make rpm` packs the portable build with its libraries (--with portable). To compile for one distribution instead:
# rpmbuild -bb --define "_sourcedir $PWD" --define "version_ $(cat VERSION)" packaging/rpm/sparkc.spec, with the source as sparkc-VERSION.tar.gz
%{!?version_: %global version_ 0.5.0}
# Flame graphs need the symbol table.
%global _find_debuginfo_opts -g
# Not every distribution has ZooKeeper's C client; --with zookeeper adds that recovery mode.
%bcond_with zookeeper
%bcond_with portable
%if %{with portable}
# The files are finished, and the bundled libraries are private.
%global debug_package %{nil}
%global __os_install_post %{nil}
%global _build_id_links none
%global __provides_exclude_from ^/usr/libexec/
%global __requires_exclude_from ^/usr/(libexec|lib64)/
%global _libdir /usr/lib64
%global _unitdir /usr/lib/systemd/system
%global _sysusersdir /usr/lib/sysusers.d
%global _tmpfilesdir /usr/lib/tmpfiles.d
%endif
%global units sparkc-master.service sparkc-worker.service sparkc-connect.service sparkc-thriftserver.service sparkc-history.service

Name:           sparkc
Version:        %{version_}
Release:        1%{?dist}
Summary:        Native Spark SQL engine for one machine or a cluster
License:        Apache-2.0 AND BSD-3-Clause AND (BSD-2-Clause OR GPL-2.0-only)

%if %{with portable}
Requires:       glibc >= 2.31
Requires:       libstdc++.so.6(GLIBCXX_3.4.28)(64bit) libgcc_s.so.1()(64bit) libsystemd.so.0()(64bit)
%else
Source0:        %{name}-%{version}.tar.gz
BuildRequires:  gcc make pkgconf python3 protobuf-c-compiler clang bpftool systemd-rpm-macros
BuildRequires:  nanomsg-devel libbpf-devel systemd-devel libuv-devel libnghttp2-devel protobuf-c-devel libmicrohttpd-devel openssl-devel
BuildRequires:  libsodium-devel snappy-devel lz4-devel libzstd-devel brotli-devel zlib-devel xxhash-devel pcre2-devel libicu-devel libcurl-devel libxml2-devel bzip2-devel libyaml-devel
BuildRequires:  libedit-devel krb5-devel cyrus-sasl-devel cyrus-sasl-md5 jansson-devel lapack-devel librdkafka-devel openblas-devel xz-devel
BuildRequires:  croaring-devel isa-l-devel libdeflate-devel libjose-devel libpq-devel libzip-devel mariadb-connector-c-devel rocksdb-devel uchardet-devel unixODBC-devel
# Loaded on first use, so that nothing finds them by itself
Requires:       openssl-libs libmicrohttpd libicu pcre2 libedit systemd-libs libbpf xz-libs croaring
Requires:       bzip2-libs libbrotli lapack libcurl krb5-libs cyrus-sasl-lib cyrus-sasl-md5 librdkafka libxml2 libyaml nanomsg openblas
Requires:       isa-l libjose libpq libzip mariadb-connector-c rocksdb uchardet unixODBC
%if %{with zookeeper}
BuildRequires:  zookeeper-devel
Requires:       zookeeper
%endif
%endif
Requires:       tzdata /usr/bin/kill
Suggests:       python3
Suggests:       java-devel
Requires(post): systemd

%description
sparkc implements Apache Spark's SQL engine and standalone cluster as one
small native program. It uses Spark's SQL dialect, command-line options and
configuration properties, and does not need a Java runtime. This package
contains the SQL shell, the launcher of PySpark and native applications, the
Spark Connect server, and the master and worker daemons. PySpark itself is
installed with pip.

%package devel
Summary:        Development files for the sparkc C API
Requires:       %{name}%{?_isa} = %{version}-%{release}

%description devel
The sparkc C API opens a session, runs SQL and returns the results as an Arrow
C stream. This package contains the header and the link library for programs
that embed sparkc and for applications run by "sparkc submit".

%if %{with portable}
%install
cp -a %{installed_tree}/. %{buildroot}
cp %{source_tree}/README.md %{source_tree}/CHANGELOG.md %{buildroot}%{_datadir}/doc/sparkc
%else
%prep
%autosetup

%build
%global layout PREFIX=%{_prefix} LIBDIR=%{_libdir} UNITDIR=%{_unitdir} SYSCONFDIR=%{_sysconfdir} RPATH= STATIC=no WARN=-Wall OPT= CACHE= %{!?with_zookeeper:ZOOKEEPER=no}
%set_build_flags
%make_build all %{layout}

%install
%make_install %{layout}
%endif

# Spelled out, since systemd's macros call programs that only some distributions have.
%post
systemd-sysusers sparkc.conf
systemd-tmpfiles --create sparkc.conf

%preun
[ $1 != 0 ] || systemctl disable --now %{units} sparkc-master.socket sparkc-launcher.socket >/dev/null 2>&1 || :

%postun
[ -d /run/systemd/system ] || exit 0
systemctl daemon-reload || :
[ $1 = 0 ] || systemctl try-restart %{units} || :

%files
%if %{with portable}
%license %{_datadir}/licenses/sparkc
%dir %{_datadir}/doc/sparkc
%doc %{_datadir}/doc/sparkc/*.md
/usr/libexec/sparkc
%else
%license LICENSE
%doc README.md CHANGELOG.md
%endif
%dir %{_sysconfdir}/sparkc
%config(noreplace) %{_sysconfdir}/sparkc/spark-defaults.conf
%config(noreplace) %{_sysconfdir}/default/sparkc
%{_bindir}/sparkc
%{_libdir}/libsparkc.so.*
%{_prefix}/lib/sparkc
%{_unitdir}/sparkc-*
%{_sysusersdir}/sparkc.conf
%{_tmpfilesdir}/sparkc.conf
%{_mandir}/man1/sparkc.1*
%{_datadir}/doc/sparkc/docs
%{_datadir}/sparkc
%{_datadir}/bash-completion/completions/sparkc
%{_datadir}/zsh/site-functions/_sparkc

%files devel
%{_includedir}/sparkc.h
%{_libdir}/libsparkc.so
%{_libdir}/pkgconfig/sparkc.pc
