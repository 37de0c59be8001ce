#!/usr/bin/env python3
"""What `make install` and the packages give: files in their places, hardened units, metrics that exist, libraries that are depended on."""
import os, re, shutil, subprocess, sys, tempfile
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "support"))
from harness import WAIT_S  # noqa: E402

ROOT = Path(__file__).resolve().parents[2]
BUILD = Path(os.environ.get("SC_BUILD", ROOT / "build"))
PACKAGING = ROOT / "packaging"
ENV = {k: v for k, v in os.environ.items() if not k.startswith(("MAKE", "MFLAGS"))}


class Skip(Exception):
    pass


APPLICATION = r"""
#include <sparkc.h>
#include <stdio.h>
int sparkc_application(sparkc_session *session, int argc, char **argv) {
    struct ArrowArrayStream rows;
    if (!sparkc_sql(session, "SELECT 1", &rows, NULL)) return 1;
    rows.release(&rows);
    FILE *maps = fopen("/proc/self/maps", "r");
    for (int c; (c = getc(maps)) != EOF;) putchar(c);
    return 0;
}
"""


def run(*words, **kw):
    if not shutil.which(words[0]):
        raise Skip(f"{words[0]} is not installed")
    r = subprocess.run([str(w) for w in words], capture_output=True, text=True, timeout=WAIT_S, env={**ENV, **kw.pop("env", {})}, **kw)
    assert r.returncode == 0, f"{' '.join(map(str, words))}\n{r.stdout}{r.stderr}"
    return r.stdout + r.stderr


def built_commit():
    return (BUILD / "gen/commit.h").read_text().split('"')[1]


def make(*words):
    """A commit or an edit since the build must not link the program again, because other tests are running it."""
    return run("make", "-s", "-C", ROOT, f"BUILD={os.path.relpath(BUILD, ROOT)}", f"COMMIT={built_commit()}", *words)


def installed_files_work(tmp):
    make("install", f"DESTDIR={tmp}", "PREFIX=/opt/sparkc")
    home = tmp / "opt/sparkc"
    version = (ROOT / "VERSION").read_text().strip()
    assert re.fullmatch(r"[0-9a-f]{12}(-modified)?|unknown", built_commit())
    assert run(home / "bin/sparkc", "version").strip() == f"sparkc {version} (commit {built_commit()})"
    for link in ("spark-submit", "spark-sql", "spark-pipelines", "pyspark", "spark-shell"):
        assert (home / "lib/sparkc/bin" / link).samefile(home / "bin/sparkc")
    (tmp / "a.c").write_text("#include <sparkc.h>\n#include <stdio.h>\nint main(void) { return puts(sparkc_version()) < 0; }\n")
    flags = run("pkg-config", "--define-prefix", "--cflags", "--libs", "sparkc", env={"PKG_CONFIG_PATH": str(home / "lib/pkgconfig")}).split()
    run("gcc", "-o", tmp / "a", tmp / "a.c", *flags)
    assert run(tmp / "a", env={"LD_LIBRARY_PATH": str(home / "lib")}).strip() == version
    unit = (home / "lib/systemd/system/sparkc-master.service").read_text()
    assert "ExecStart=/opt/sparkc/bin/sparkc master" in unit
    (home / "etc/default/sparkc").write_text("mine")
    make("install", f"DESTDIR={tmp}", "PREFIX=/opt/sparkc")
    assert (home / "etc/default/sparkc").read_text() == "mine", "installing again overwrites settings"


def the_commit_is_known_in_a_clone_and_in_an_archive(tmp):
    (tmp / "clone/packaging").mkdir(parents=True)
    shutil.copy(ROOT / ".gitattributes", tmp / "clone")
    (tmp / "clone/packaging/commit.sh").write_text(re.sub("archived='.*'", "archived='$Format:%H$'", (PACKAGING / "commit.sh").read_text()))
    commit = lambda tree: run("bash", tmp / tree / "packaging/commit.sh").strip()
    git = lambda *words: run("git", "-C", tmp / "clone", "-c", "user.name=a", "-c", "user.email=a@example.com", *words).strip()
    assert commit("clone") == "unknown"
    for words in ["init"], ["add", "."], ["commit", "-m", "a"], ["archive", "--prefix=archive/", "-o", tmp / "a.tar", "HEAD"]:
        git(*words)
    run("tar", "-xf", tmp / "a.tar", "-C", tmp)
    shutil.copytree(tmp / "clone/packaging", tmp / "clone/untracked/packaging")
    head = git("rev-parse", "HEAD")[:12]
    assert [commit("clone"), commit("archive"), commit("clone/untracked")] == [head, head, "unknown"]
    (tmp / "clone/.gitattributes").write_text("")
    assert commit("clone") == f"{head}-modified"


def a_copy_of_the_program_runs_applications(tmp):
    """The application is linked as with earlier releases. A library that the loader could find must stay unused."""
    program = shutil.copy(BUILD / "sparkc", tmp / "renamed")
    needed = re.findall(r"NEEDED.*\[(\S+)\]", run("readelf", "-d", program))
    assert all(re.match(r"ld-|lib(c|m|dl|rt|pthread|[a-z]+san|gcc_s)\.so", name) for name in needed), needed
    run("gcc", "-shared", "-fPIC", f"-I{ROOT}/include", "-o", tmp / "app.so", "-xc", "-", f"-L{BUILD}", "-lsparkc", input=APPLICATION)
    assert "[libsparkc.so.0]" in run("readelf", "-d", tmp / "app.so")
    for path in "", str(BUILD):
        maps = run(program, "submit", "--master", "local[1]", tmp / "app.so", env={"LD_LIBRARY_PATH": path}, cwd=tmp)
        assert "app.so" in maps and "libsparkc" not in maps, maps
    exported = [re.findall(r" T (\w+)", run("nm", "-D", file)) for file in (program, BUILD / "libsparkc.so")]
    assert exported[0] == exported[1] and "sparkc_sql" in exported[0], exported


def a_failing_bpftool_leaves_ebpf_out(tmp):
    skeleton = tmp / "gen/metrics/bpf/programs.skel.h"
    assert "left out" in run("make", "-s", "-C", ROOT, f"BUILD={tmp}", "BPFTOOL=false", skeleton)
    assert "programs_bpf__elf_bytes" in skeleton.read_text()


def units_are_hardened(tmp):
    for unit, most in ("sparkc-master.service", 15), ("sparkc-worker.service", 25), ("sparkc-connect.service", 25), ("sparkc-thriftserver.service", 25), ("sparkc-history.service", 15):
        run("systemd-analyze", "security", "--no-pager", "--offline=true", f"--threshold={most}", PACKAGING / "systemd" / unit)


def metrics_that_rules_and_dashboards_name_exist(tmp):
    table = (ROOT / "metrics/registry/metrics.def").read_text()
    known = set(re.findall(r'^SC_METRIC\(\w+, "(\w+)"', table, re.M)) | {"sparkc_role"}  # a label of service discovery
    for path in PACKAGING / "prometheus/sparkc.rules.yml", PACKAGING / "grafana/sparkc.json":
        named = set(re.findall(r"\bsparkc_\w+", path.read_text()))
        unknown = {n for n in named if re.sub(r"_(bucket|count|sum)$", "", n) not in known}
        assert named and not unknown, f"{path.name}: {unknown}"


def prometheus_accepts_its_configuration(tmp):
    run("promtool", "check", "config", "--lint=all", PACKAGING / "prometheus/prometheus.yml")
    run("promtool", "test", "rules", PACKAGING / "prometheus/sparkc.test.yml")


def packages_depend_on_libraries_loaded_by_name(tmp):
    make(os.path.relpath(BUILD / "lazy.so", ROOT))
    told = set(re.findall(r"NEEDED.*\[(\S+)\]", run("readelf", "-d", BUILD / "lazy.so")))
    loaded = set(m.decode() for m in re.findall(rb"lib[a-z0-9-]+\.so\.[\d.]+(?=\0)", (BUILD / "libsparkc.so").read_bytes()))
    linked = set(re.findall(r"NEEDED.*\[(\S+)\]", run("readelf", "-d", BUILD / "libsparkc.so")))
    missing = loaded - linked - told - {"libsparkc.so.0"}
    assert not missing, f"add to LAZY_LIBS in packaging/deps.mk: {missing}"


def library_names_come_from_the_build(tmp):
    sources = [p for top in ("cmd", "metrics", "net", "roles") for p in (ROOT / top).rglob("*.[ch]")]
    literal = [str(p) for p in sources if re.search(r'"lib[\w-]+\.so[."]', p.read_text())]
    assert not literal, f"add the library to LAZY_LIBS in packaging/deps.mk and use its SC_SONAME_ macro: {literal}"


def packages_require_lazy_libraries_and_time_zones(tmp):
    rpm_names = {"BROTLIENC": "libbrotli", "BZ2": "bzip2-libs", "CRYPTO": "openssl-libs", "SSL": "openssl-libs",
                 "ICUI18N": "libicu", "ICUUC": "libicu", "LZMA": "xz-libs", "NANOMSG": "nanomsg", "PCRE2_8": "pcre2",
                 "ISAL": "isa-l", "ROARING": "croaring", "MARIADB": "mariadb-connector-c", "ODBC": "unixODBC",
                 "GSSAPI_KRB5": "krb5-libs", "SASL2": "cyrus-sasl-lib", "UCHARDET": "uchardet", "ROCKSDB": "rocksdb",
                 "SYSTEMD": "systemd-libs", "LAPACKE": "lapack", "OPENBLAS": "openblas", "ZOOKEEPER_MT": "zookeeper"}
    lazy = re.findall(r"SC_SONAME_(\w+)", (BUILD / "gen/sonames.h").read_text())
    required = " ".join(re.findall(r"^Requires:(.*)", (PACKAGING / "rpm/sparkc.spec").read_text(), re.M)).split()
    missing = {"tzdata", *(rpm_names.get(name, f"lib{name.lower()}") for name in lazy)} - set(required)
    assert lazy and not missing, f"add to Requires in sparkc.spec: {missing}"
    assert re.search(r"^Depends: .*\btzdata\b", (PACKAGING / "deb/control").read_text(), re.M)


def packages_build_with_what_make_deps_installs(tmp):
    deps = set(re.findall(r"\b(lib[\w-]+-dev)\b", (PACKAGING / "deps.mk").read_text())) - {"libcmocka-dev"}
    control = set(re.findall(r"\b(lib[\w-]+-dev)\b", (PACKAGING / "deb/control").read_text())) - {"libsparkc-dev"}
    assert deps == control, f"only in one of deps.mk and deb/control: {deps ^ control}"


def main():
    failed = 0
    for test in (installed_files_work, the_commit_is_known_in_a_clone_and_in_an_archive,
                 a_copy_of_the_program_runs_applications, a_failing_bpftool_leaves_ebpf_out,
                 units_are_hardened, metrics_that_rules_and_dashboards_name_exist, prometheus_accepts_its_configuration,
                 packages_depend_on_libraries_loaded_by_name, packages_build_with_what_make_deps_installs,
                 library_names_come_from_the_build, packages_require_lazy_libraries_and_time_zones):
        name = test.__name__.replace("_", " ")
        with tempfile.TemporaryDirectory(prefix="sc-packaging-") as tmp:
            try:
                test(Path(tmp))
                print(f"ok {name}")
            except Skip as e:
                print(f"skip {name}: {e}")
            except (AssertionError, OSError, subprocess.SubprocessError) as e:
                failed = 1
                print(f"not ok {name}: {e}")
    return failed


sys.exit(main())
