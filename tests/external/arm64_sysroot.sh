#!/bin/bash
# usage: arm64_sysroot.sh DIRECTORY PACKAGE...
# Unpacks the arm64 builds of these packages, and what they depend on, from the machine's apt sources.
# apt works on a state of its own, since installing them would replace native packages that are not co-installable.
set -euo pipefail
root=$1
shift
state=$(mktemp -d)
trap 'rm -rf "$state"' EXIT
mkdir -p "$root" "$state/lists/partial" "$state/archives/partial"
touch "$state/status"
apt=(apt-get -qq -o Acquire::Retries=3 -o APT::Architecture=arm64 -o APT::Architectures=arm64
    -o "Dir::State=$state" -o "Dir::State::status=$state/status" -o "Dir::Cache=$state"
    -o "APT::Sandbox::User=$(id -un)" -o Debug::NoLocking=true)
"${apt[@]}" update
"${apt[@]}" install --download-only --no-install-recommends -y "$@"
for package in "$state"/archives/*.deb; do
    dpkg-deb -x "$package" "$root"
done

# An absolute link would lead to this machine's files.
find "$root" -type l -lname '/*' | while read -r link; do
    ln -sfn "$(realpath -ms --relative-to="$(dirname "$link")" "$root$(readlink "$link")")" "$link"
done
# These links are left to update-alternatives, which does not run here.
for file in "$root"/usr/{lib,include}/aarch64-linux-gnu/openblas-pthread/*.{so,so.*,h}; do
    [ ! -e "$file" ] || ln -sfn "openblas-pthread/${file##*/}" "${file%/*/*}/${file##*/}"
done
# qemu lays the sysroot over /, so it must hide neither the machine's configuration nor its programs.
rm -rf "${root:?}"/{etc,var,bin,sbin,usr/bin,usr/sbin,usr/share}
