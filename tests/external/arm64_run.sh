#!/bin/bash
# usage: arm64_run.sh SYSROOT COMMAND...
# Runs a command where arm64 programs start like native ones, through qemu-user. The binfmt handler belongs to a
# user namespace, so the machine's are untouched; kernels before Linux 6.7 refuse the mount.
set -euo pipefail
if [ "$1" != --inside ]; then
    exec unshare --map-root-user --mount bash "$0" --inside "$(id -u)" "$(id -g)" "$@"
fi
uid=$2 gid=$3
QEMU_LD_PREFIX=$(realpath "$4")
shift 4
handlers=/proc/sys/fs/binfmt_misc
if ! mount -t binfmt_misc binfmt_misc $handlers; then
    echo "arm64_run.sh: a binfmt handler in a user namespace requires Linux 6.7" >&2
    exit 1
fi
# The header of a little-endian ELF64 executable or shared object for machine 183.
magic='\x7fELF\x02\x01\x01\x00\x00\x00\x00\x00\x00\x00\x00\x00\x02\x00\xb7\x00'
mask='\xff\xff\xff\xff\xff\xff\xff\x00\xff\xff\xff\xff\xff\xff\xff\xff\xfe\xff\xff\xff'
echo ":arm64:M::$magic:$mask:$(command -v qemu-aarch64):P" >$handlers/register
# Plain ARMv8.0, so that newer instructions fail. It is also faster than the default, which has pointer authentication.
export QEMU_LD_PREFIX QEMU_CPU=${QEMU_CPU:-cortex-a72} SC_TEST_EMULATED=1
# Tests that find themselves root switch to other users, which this namespace does not have.
exec unshare --map-user=$((uid ? uid : 1)) --map-group=$((gid ? gid : 1)) "$@"
