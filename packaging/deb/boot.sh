#!/bin/bash
# Boots a Debian system with systemd in a container without a network, and runs units.sh there:
# boot.sh DIRECTORY-OF-PACKAGES PYSPARK-VENV. The base system is kept in that directory for the next run.
set -euo pipefail
[ "$(id -u)" = 0 ] || { echo "this test boots a container and requires root"; exit 1; }
[ -n "${SC_PRIVATE_MOUNTS:-}" ] || SC_PRIVATE_MOUNTS=1 exec unshare --mount bash "$0" "$@"
packages=$(realpath "$1")
pyspark=$(realpath "$2"/lib/python3*/site-packages)
base=$packages/base-system
root=$packages/booted-system
nspawn=(systemd-nspawn --quiet --register=no --link-journal=no --machine="sparkc-test-$$")
groups=()

clean_up() {
    for group in "${groups[@]}"; do
        echo $$ >"$group/../cgroup.procs"
        find "$group" -depth -type d -delete
    done
    rm -rf --one-file-system "$root"
}
trap clean_up EXIT

# Without a systemd on this machine, nobody else gives the container a control group.
if [ ! -d /run/systemd/system ]; then
    nspawn+=(--keep-unit)
    mount -t tmpfs tmpfs /run
    for hierarchy in /sys/fs/cgroup{,/unified,/systemd}; do
        [ -e "$hierarchy/cgroup.procs" ] || continue
        [[ $hierarchy = */systemd ]] && controller=name=systemd || controller=
        groups+=("$hierarchy$(sed -n "s/^[0-9]*:$controller://p" /proc/$$/cgroup)/sparkc-test-$$")
        mkdir "${groups[-1]}"
        echo $$ >"${groups[-1]}/cgroup.procs"
    done
fi

if [ ! -e "$base/ready" ]; then
    rm -rf --one-file-system "$base"
    debootstrap --variant=minbase --include=systemd,systemd-sysv,dbus,python3 \
        "$(. /etc/os-release && echo "$VERSION_CODENAME")" "$base" "${MIRROR:-http://deb.debian.org/debian}" \
        >"$packages/debootstrap.log"
    touch "$base/ready"
fi
cp "$packages"/sparkc_*.deb "$base/root/sparkc.deb"
"${nspawn[@]}" --pipe -D "$base" sh -c 'apt-get update &&
    apt-get install -y --download-only --no-install-recommends /root/sparkc.deb' >"$packages/download.log" </dev/null

rm -rf --one-file-system "$root"
cp -a "$base" "$root"
echo sparkc-test >"$root/etc/hostname"
echo "127.0.0.1 localhost sparkc-test" >"$root/etc/hosts"
cp "$(dirname "$0")/units.sh" "$root/root"
cat >"$root/etc/systemd/system/units-test.service" <<'UNIT'
[Unit]
Requires=multi-user.target
After=multi-user.target
SuccessAction=exit
FailureAction=exit

[Service]
Type=oneshot
TimeoutStartSec=30min
WorkingDirectory=/root
ExecStart=bash /root/units.sh
StandardOutput=file:/root/units.log
UNIT

# The capabilities are those with which the launcher loads its eBPF programs.
# A passive console has no reader, and systemd blocks for ever once its messages have filled that.
status=0
SYSTEMD_NSPAWN_UNIFIED_HIERARCHY=1 "${nspawn[@]}" --boot -D "$root" --private-network --console=read-only \
    --capability=CAP_BPF,CAP_PERFMON --system-call-filter=bpf --bind-ro="$pyspark:/opt/pyspark" \
    systemd.unit=units-test.service </dev/null >"$packages/console.log" 2>&1 || status=$?
cat "$root/root/units.log"
[ $status = 0 ] && grep -q '^all units work$' "$root/root/units.log"
