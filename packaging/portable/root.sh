#!/bin/bash
# A minimal Debian system in a directory, to build or test in. Requires root.
#
# usage: root.sh create DIRECTORY SUITE [PACKAGE...]     creates it if necessary, and installs the packages
#        root.sh run DIRECTORY [PATH:TARGET...] -- COMMAND...     runs a command there, with PATH mounted on TARGET
set -euo pipefail

# In a mount namespace, so that no mount outlives the command and `make clean` cannot follow one.
enter() {
    for path in /proc /dev /sys; do
        mount --rbind "$path" "$root$path"
    done
    while [ "$1" != -- ]; do
        mkdir -p "$root${1##*:}"
        mount --bind "${1%:*}" "$root${1##*:}"
        shift
    done
    shift
    exec chroot "$root" env -i PATH=/usr/sbin:/usr/bin:/sbin:/bin HOME=/root LANG=C.UTF-8 "$@"
}

run() { unshare --mount bash "$0" enter "$root" "$@"; }

apt() {
    run -- DEBIAN_FRONTEND=noninteractive ${http_proxy:+"http_proxy=$http_proxy"} apt-get -q -y -o Acquire::Retries=3 "$@"
}

# Debian 11's support has ended, and a mirror may still list security updates whose files it no longer has.
leave_out_lost_updates() {
    local lost='s|^E: Failed to fetch .*/pool/updates/main/[^/]*/\([^/]*\)/.* 404 .*|\1|p'
    for source in $(apt install --download-only --no-install-recommends "$@" 2>&1 | sed -n "$lost" | sort -u); do
        echo "root.sh: warning: $SECURITY_MIRROR lacks the update of $source; using the version without it" >&2
        printf 'Package: src:%s\nPin: release l=Debian-Security\nPin-Priority: -1\n' "$source" >"$root/etc/apt/preferences.d/$source.pref"
    done
}

create() {
    local suite=$1
    shift
    if [ ! -e "$root/bootstrapped" ]; then
        rm -rf --one-file-system "$root"
        debootstrap --variant=minbase "$suite" "$root" ${MIRROR:+"$MIRROR"}
        touch "$root/bootstrapped"
    fi
    [ ! -e "$root/packages" ] || [ "$(cat "$root/packages")" != "$*" ] || return 0
    MIRROR=${MIRROR:-$(awk '{ print $2; exit }' "$root/etc/apt/sources.list")} # debootstrap's default
    SECURITY_MIRROR=${SECURITY_MIRROR:-$MIRROR-security}
    printf 'deb %s main\n' "$MIRROR $suite" "$SECURITY_MIRROR $suite-security" >"$root/etc/apt/sources.list"
    printf '#!/bin/sh\nexit 101\n' | install /dev/stdin "$root/usr/sbin/policy-rc.d" # no service starts in here
    echo force-unsafe-io >"$root/etc/dpkg/dpkg.cfg.d/unsafe-io"
    cp -L /etc/hosts /etc/resolv.conf "$root/etc"
    apt update
    apt upgrade
    leave_out_lost_updates "$@"
    apt install --no-install-recommends "$@"
    apt clean
    echo "$*" >"$root/packages"
}

[ "$(id -u)" = 0 ] || { echo "root.sh: a chroot requires root" >&2; exit 1; }
action=$1
root=$(realpath -m "$2")
shift 2
case $action in
create | run | enter) "$action" "$@" ;;
*) echo "root.sh: the action is create or run, not $action" >&2; exit 2 ;;
esac
