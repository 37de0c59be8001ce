"""Runs a container image without an engine: not as root, without a network, on a read-only file system."""

import hashlib
import json
import subprocess
import tarfile

ENTER = """
set -e
root=$1 directory=$2 user=$3
shift 3
ip link set lo up
hostname localhost # an engine makes the name resolvable, which a JVM requires
mount --bind "$root" "$root"
mount -o remount,bind,ro "$root"
mount -t proc proc "$root/proc"
for path in dev tmp "$directory"; do mount -t tmpfs tmpfs "$root/$path"; done
mkdir -m 1777 "$root/dev/shm"
cp -P /dev/fd /dev/stdin /dev/stdout /dev/stderr "$root/dev"
for name in null urandom; do touch "$root/dev/$name"; mount --bind "/dev/$name" "$root/dev/$name"; done
exec env -i $IMAGE_ENV "$(command -v unshare)" --root "$root" --wd "$directory" -S "${user%:*}" -G "${user#*:}" "$@"
"""


def unpack(archive, root):
    """Returns the image's configuration and the digests of its layers."""
    root.mkdir()
    with tarfile.open(archive) as tar:

        def blob(descriptor):
            data = tar.extractfile("blobs/" + descriptor["digest"].replace(":", "/")).read()
            assert descriptor["digest"] == f"sha256:{hashlib.sha256(data).hexdigest()}"
            return data

        manifest = json.loads(blob(json.load(tar.extractfile("index.json"))["manifests"][0]))
        for layer in manifest["layers"]:
            subprocess.run(["tar", "-xpC", root], input=blob(layer), check=True)
        return json.loads(blob(manifest["config"]))["config"], [layer["digest"] for layer in manifest["layers"]]


def command(root, config, entrypoint=None, user=None):
    """To be followed by the entry point's arguments. It requires root, for the namespaces."""
    variables = [*config["Env"], "AWS_EC2_METADATA_DISABLED=true", "NO_GCE_CHECK=true"]
    namespaces = "unshare --mount --uts --net --pid --fork --kill-child".split()
    arguments = [root, config["WorkingDir"], user or config["User"], *(entrypoint or config["Entrypoint"])]
    return ["env", f"IMAGE_ENV={' '.join(variables)}", *namespaces, "sh", "-c", ENTER, "sh", *arguments]
