"""The files of each layer. Those of Debian packages are copied from this system to the same paths."""

import hashlib
import os
import re
import shutil
import ssl
import struct
import subprocess
import sys
import sysconfig
from collections.abc import Iterable
from pathlib import Path

USER_ID = 185  # as in Spark's images
WORK_DIRECTORY = "/opt/sparkc/work-dir"
PYTHON = f"python{sys.version_info.major}.{sys.version_info.minor}"
LIBRARIES = Path("/usr/lib", sysconfig.get_config_var("MULTIARCH"))
# Not all of /etc/ssl/certs: that also has the authorities which only this machine trusts.
AUTHORITIES = Path("/usr/share/ca-certificates/mozilla")
# What glibc, OpenSSL and net/sasl load by name, and what applications and manylinux wheels may expect of any system.
UNLISTED_LIBRARIES = "libgcc_s.so.1 libstdc++.so.6 libdl.so.2 libpthread.so.0 librt.so.1 libutil.so.1 libresolv.so.2"
UNLISTED_LIBRARIES += " ossl-modules/legacy.so sasl2/libdigestmd5.so"
SYSTEM_DATA = "/usr/share/zoneinfo /usr/share/common-licenses /usr/lib/terminfo /usr/lib/locale/C.utf8"
SYSTEM_DATA += " /usr/lib/os-release /etc/debian_version /etc/protocols /etc/services"
SYSTEM_DATA += f" {LIBRARIES}/gconv"  # iconv's encodings
UNUSED_ZONES = ("/usr/share/zoneinfo/right/", "/usr/share/zoneinfo/posix/", "/usr/share/zoneinfo/localtime")
UNUSED_MODULES = "bin share pyspark/jars/* pyspark/examples pyspark/data pyspark/python pyarrow/include pyarrow/src"
UNUSED_MODULES += " pyarrow/tests pandas/tests numpy/**/tests"
# Graphics and sound, the debugger's agent, old releases' classes for javac, and this machine's authorities.
UNUSED_OF_JAVA = re.compile(
    r"lib(atk-wrapper|awt_xawt|fontmanager|javajpeg|jawt|jsound|lcms|saproc|splashscreen)\.so|src\.zip|ct\.sym|cacerts"
)
SITE = f"usr/local/lib/{PYTHON}/dist-packages"
PIP_INSTALL = [sys.executable, "-m", "pip", "install", "-q", "--no-compile", "--root-user-action=ignore"]
PIP_INSTALL += ["--disable-pip-version-check", "--no-warn-conflicts"]
SYSTEM_SETTINGS = {
    "etc/passwd": f"root:x:0:0::/:/sbin/nologin\nspark:x:{USER_ID}:{USER_ID}::{WORK_DIRECTORY}:/sbin/nologin\n",
    "etc/group": f"root:x:0:\nspark:x:{USER_ID}:\n",
    "etc/nsswitch.conf": "passwd: files\ngroup: files\nhosts: files dns\n",
    "etc/hosts": "127.0.0.1 localhost\n::1 localhost\n",
}
SYSTEM_LINKS = {
    "bin": "usr/bin",
    "lib": "usr/lib",
    "lib64": "usr/lib64",
    "etc/os-release": "../usr/lib/os-release",
    "usr/lib/ssl/certs": "/etc/ssl/certs",
    "usr/lib/ssl/cert.pem": "/etc/ssl/certs/ca-certificates.crt",
}


def output(*command: str | Path, check: bool = True) -> str:
    result = subprocess.run(command, capture_output=True, text=True, check=False, env=os.environ | {"LC_ALL": "C"})
    if check and result.returncode:
        raise SystemExit(f"{command[0]} failed: {result.stderr.strip()}")
    return result.stdout


def place(root: Path, name: str | Path) -> Path:
    path = root / str(name).lstrip("/")
    path.parent.mkdir(parents=True, exist_ok=True)
    return path


def needed_libraries(objects: Iterable[Path]) -> set[Path]:
    """Transitively, with the loader. The last component of a path is the name that the loader looks for."""
    listing = output("env", "-u", "LD_LIBRARY_PATH", "-u", "LD_PRELOAD", "ldd", *objects)
    if missing := re.findall(r"(\S+) => not found", listing):
        raise SystemExit(f"the image requires {', '.join(missing)}, which this system does not have")
    paths = map(Path, re.findall(r"^\t(?:\S+ => )?(/.*) \(0x", listing, re.MULTILINE))
    return {path.parent.resolve() / path.name for path in paths}


def add_notices(root: Path, files: Iterable[Path]) -> None:
    """The copyright file of each package that `files` come from, and its record, which security scanners read."""
    samples = {file if ".so" in file.name or file.parent.name in ("bin", "etc") else file.parent for file in files}
    names = {str(path.resolve()) for path in samples}
    names |= {name.removeprefix("/usr") for name in names}  # dpkg knows some files by their path before usrmerge
    lines = output("dpkg-query", "-S", *sorted(names), check=False).splitlines()
    owners = {line.split(": ")[0] for line in lines if not line.startswith("diversion")}
    for owner in sorted(owner for owner in owners if "," not in owner):  # a list is a shared directory
        package = owner.split(":")[0]
        notice = Path("/usr/share/doc", package, "copyright")
        if not notice.exists():
            raise SystemExit(f"the image requires {notice}; reinstall {package} with its documentation")
        shutil.copy(notice, place(root, notice))
        place(root, f"var/lib/dpkg/status.d/{package}").write_text(output("dpkg-query", "-s", owner))


def copy_files(root: Path, files: list[Path]) -> None:
    """A link stays one if its target is copied too."""
    copied = set(files)
    for file in files:
        if file.is_symlink() and file.resolve() in copied:
            place(root, file).symlink_to(os.path.relpath(file.resolve(), file.parent))
        else:
            shutil.copy(file, place(root, file))


def compile_modules(root: Path) -> None:
    """With hashes that are never checked, since the sources' times are not kept."""
    command = [sys.executable, "-m", "compileall", "-qq", "--invalidation-mode", "unchecked-hash"]
    # The status is ignored: some packages have templates and examples that are not valid Python.
    subprocess.run([*command, "-s", root, "-p", "/", root], check=False, env={"PYTHONHASHSEED": "0"})


# ---- libraries and data ----


def system_files(library: Path, lazy: Path) -> list[Path]:
    unlisted = [LIBRARIES / name for name in UNLISTED_LIBRARIES.split()]
    files = needed_libraries([library, lazy, *unlisted]) | set(unlisted) | set(AUTHORITIES.glob("*.crt"))
    for path in map(Path, SYSTEM_DATA.split()):
        files |= {file for file in (path, *path.rglob("*")) if file.is_file()}
    return sorted(file for file in files if not str(file).startswith(UNUSED_ZONES))


def add_authorities(root: Path) -> None:
    """As a directory indexed by hash, and as a bundle."""
    certificates = sorted(AUTHORITIES.glob("*.crt"))
    bundle = place(root, "etc/ssl/certs/ca-certificates.crt")
    for certificate in certificates:
        shutil.copy(certificate, bundle.with_name(f"{certificate.stem}.pem"))
    output("openssl", "rehash", bundle.parent)
    bundle.write_text("".join(certificate.read_text().rstrip() + "\n" for certificate in certificates))


def fill_system(root: Path, files: list[Path]) -> None:
    copy_files(root, [file for file in files if file.parent != AUTHORITIES])
    add_authorities(root)
    add_notices(root, files)
    for name, text in SYSTEM_SETTINGS.items():
        place(root, name).write_text(text)
    for name, target in SYSTEM_LINKS.items():
        place(root, name).symlink_to(target)
    for name in ("dev", "proc", "sys", "run", "usr/bin", "etc/sparkc"):
        place(root, name).mkdir(exist_ok=True)
    for name in ("tmp", "var/tmp", WORK_DIRECTORY):  # for any user ID
        place(root, name).mkdir()
        place(root, name).chmod(0o1777)


# ---- sparkc ----


def fill_sparkc(root: Path, binary: Path, library: Path, license_file: Path) -> None:
    for path, source in ("usr/bin/sparkc", binary), ("usr/lib/libsparkc.so.0", library):
        output("strip", "--strip-debug", "-o", place(root, path), source)  # flame graphs need the symbol table
    shutil.copy(license_file, place(root, "usr/share/doc/sparkc/copyright"))
    for name in ("spark-submit", "spark-sql", "spark-pipelines", "pyspark"):
        place(root, f"usr/bin/{name}").symlink_to("sparkc")


# ---- Python ----


def python_files() -> list[Path]:
    """The interpreter, its standard library, and a shell for os.system."""
    listed = output("dpkg-query", "-L", f"lib{PYTHON}-minimal", f"lib{PYTHON}-stdlib").splitlines()
    wanted = re.compile(rf"/usr/lib/{re.escape(PYTHON)}/(?!test/|sitecustomize|EXTERNALLY-MANAGED)")
    modules = {Path(name) for name in listed if wanted.match(name) and os.path.isfile(name)}
    programs = {Path("/usr/bin", PYTHON), Path("/usr/bin/dash")}
    libraries = needed_libraries([*programs, *(module for module in modules if module.suffix == ".so")])
    return sorted(modules | programs | libraries)


def fill_python(root: Path, files: list[Path]) -> None:
    copy_files(root, files)
    add_notices(root, files)
    for name, target in {"python3": PYTHON, "python": PYTHON, "sh": "dash"}.items():
        place(root, f"usr/bin/{name}").symlink_to(target)
    compile_modules(root)


def fill_packages(root: Path, requirements: list[Path]) -> None:
    site = place(root, SITE)
    install = [*PIP_INSTALL, f"--target={site}"]
    if subprocess.run([*install, *(f"--requirement={file}" for file in requirements)], check=False).returncode:
        raise SystemExit(f"pip cannot install {' and '.join(map(str, requirements))}")
    for path in [path for pattern in UNUSED_MODULES.split() for path in site.glob(pattern)]:
        if path.is_dir():
            shutil.rmtree(path)
        else:
            path.unlink(missing_ok=True)
    compile_modules(root)


# ---- Java ----


def java_home() -> Path:
    compiler = Path("/usr/bin/javac")
    if not compiler.exists():
        raise SystemExit("the image with Java requires Debian's default-jdk-headless")
    return compiler.resolve().parents[1]


def java_files(home: Path) -> list[Path]:
    """The JDK, and the programs that Hadoop's local file system runs."""
    found = {file for part in ("bin", "conf", "legal", "lib") for file in (home / part).rglob("*") if file.is_file()}
    files = {file for file in found if not UNUSED_OF_JAVA.fullmatch(file.name)} | {home / "release"}
    programs = {Path("/usr/bin", name) for name in ("chmod", "ls", "readlink", "stat")}
    # The JDK's other libraries need libjvm.so, which only its launcher finds, and otherwise only these.
    return sorted(files | programs | needed_libraries([*programs, home / "bin/java", home / "lib/server/libjvm.so"]))


def java_authorities() -> bytes:
    """Mozilla's, as a key store of the format JKS. keytool would put the time into it."""

    def text(value: str) -> bytes:
        return struct.pack(">H", len(value)) + value.encode()

    certificates = [ssl.PEM_cert_to_DER_cert(file.read_text()) for file in sorted(AUTHORITIES.glob("*.crt"))]
    store = struct.pack(">III", 0xFEEDFEED, 2, len(certificates))
    for i, der in enumerate(certificates):
        store += struct.pack(">I", 2) + text(f"mozilla-{i}") + bytes(8) + text("X.509")
        store += struct.pack(">I", len(der)) + der
    return store + hashlib.sha1("changeit".encode("utf-16-be") + b"Mighty Aphrodite" + store).digest()


def fill_java(root: Path, home: Path, files: list[Path]) -> None:
    copy_files(root, files)
    add_notices(root, files)
    place(root, home / "lib/security/cacerts").write_bytes(java_authorities())
    place(root, "usr/bin/java").symlink_to(home / "bin/java")
    place(root, "usr/bin/spark-shell").symlink_to("sparkc")


def fill_jars(root: Path, requirements: Path) -> None:
    """Those of the pyspark that fill_packages installs, at their place in it."""
    (pin,) = re.findall(r"^pyspark==.*", requirements.read_text(), re.MULTILINE)
    whole = root / "whole"
    output(*PIP_INSTALL, "--no-deps", f"--target={whole}", pin)
    (whole / "pyspark/jars").rename(place(root, f"{SITE}/pyspark/jars"))
    shutil.rmtree(whole)
