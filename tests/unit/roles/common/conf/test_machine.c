/* Cgroup limits, read from file trees that imitate hosts and containers, and CPU affinity. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include <ftw.h>
#include <sched.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/str.h"
#include "roles/common/conf/machine.h"

#define MIB ((uint64_t)1 << 20)

static char root[64];
static const struct sc_machine_scope scope = {.root = root};

static int make_root(void **state) {
    (void)state;
    snprintf(root, sizeof root, "/tmp/sc-machine-XXXXXX");
    return !mkdtemp(root);
}

static int remove_entry(const char *path, const struct stat *status, int type, struct FTW *walk) {
    (void)status;
    (void)type;
    (void)walk;
    return remove(path);
}

static int remove_root(void **state) {
    (void)state;
    return nftw(root, remove_entry, 8, FTW_DEPTH | FTW_PHYS);
}

static void put(const char *name, const char *text) {
    char path[256];
    snprintf(path, sizeof path, "%s/%s", root, name);
    for (char *slash = strchr(path + strlen(root), '/'); slash; slash = strchr(slash + 1, '/')) {
        *slash = 0;
        (void)mkdir(path, 0700);
        *slash = '/';
    }
    FILE *file = fopen(path, "w");
    assert_non_null(file);
    fputs(text, file);
    fclose(file);
}

static uint32_t allowed_cpus(void) {
    cpu_set_t mask;
    assert_int_equal(sched_getaffinity(0, sizeof mask, &mask), 0);
    return (uint32_t)CPU_COUNT(&mask);
}

static void the_tightest_v2_ancestor_counts(void **state) {
    (void)state;
    put("proc/self/cgroup", "0::/pod/job\n");
    put("proc/self/mountinfo",
        "1 0 8:1 / / rw - ext4 /dev/a rw\n2 1 0:2 / /c\\040g rw shared:4 - cgroup2 cgroup2 rw\n");
    put("c g/pod/job/cpu.max", "max 100000\n");
    put("c g/pod/job/memory.max", "max\n");
    assert_int_equal(sc_machine_cores(&scope), allowed_cpus());
    assert_int_equal(sc_machine_memory_limit(&scope), UINT64_MAX);
    put("c g/pod/cpu.max", "110000 100000\n");
    assert_int_equal(sc_machine_cores(&scope), SC_MIN(allowed_cpus(), 2u));
    put("c g/cpu.max", "10000 100000\n");
    assert_int_equal(sc_machine_cores(&scope), 1);
    put("c g/pod/memory.max", "5000\n");
    put("c g/pod/job/memory.high", "3000\n");
    assert_int_equal(sc_machine_memory_limit(&scope), 3000);
    assert_int_equal(sc_machine_memory_limit(&(struct sc_machine_scope){root, .ancestors_only = true}), 5000);
}

static void a_v1_container_sees_its_subtree(void **state) {
    (void)state;
    put("proc/self/cgroup", "0::/\n5:cpuset:/other\n4:cpuacct,cpu:/docker/a\n3:memory:/docker/a/b\n");
    put("proc/self/mountinfo", "1 0 0:1 / /unified rw - cgroup2 cgroup2 rw\n"
                               "2 0 0:2 /docker/a /cpu ro - cgroup cgroup rw,cpuacct,cpu\n"
                               "3 0 0:3 / /cpuset ro - cgroup cgroup rw,cpuset\n"
                               "4 0 0:4 /docker/a /memory ro - cgroup cgroup rw,memory\n"
                               "5 0 0:4 /docker/ab /sibling ro - cgroup cgroup rw,memory\n");
    put("cpu/cpu.cfs_quota_us", "-1\n");
    put("cpu/cpu.cfs_period_us", "100000\n");
    put("memory/b/memory.limit_in_bytes", "9223372036854771712\n");
    assert_int_equal(sc_machine_cores(&scope), allowed_cpus());
    assert_int_equal(sc_machine_memory_limit(&scope), UINT64_MAX);
    put("cpu/cpu.cfs_quota_us", "100000\n");
    put("memory/memory.limit_in_bytes", "7000\n");
    assert_int_equal(sc_machine_cores(&scope), 1);
    assert_int_equal(sc_machine_memory_limit(&scope), 7000);
}

static void missing_and_malformed_files_are_no_limit(void **state) {
    (void)state;
    assert_int_equal(sc_machine_memory_limit(&scope), UINT64_MAX);
    put("proc/self/cgroup", "\n:\n0::/\n");
    put("proc/self/mountinfo", " - \n1 - cgroup2\n2 1 0:2 / /c rw - cgroup2 cgroup2 rw");
    put("c/cpu.max", "5");
    put("c/memory.max", "");
    assert_int_equal(sc_machine_cores(&scope), allowed_cpus());
    assert_int_equal(sc_machine_memory_limit(&scope), UINT64_MAX);
}

static void affinity_limits_the_cores(void **state) {
    (void)state;
    cpu_set_t all, one;
    assert_int_equal(sched_getaffinity(0, sizeof all, &all), 0);
    CPU_ZERO(&one);
    CPU_SET(sched_getcpu(), &one);
    assert_int_equal(sched_setaffinity(0, sizeof one, &one), 0);
    assert_int_equal(sc_machine_cores(NULL), 1);
    assert_int_equal(sched_setaffinity(0, sizeof all, &all), 0);
}

static void local_mode_takes_a_quarter_but_no_less_than_its_least(void **state) {
    const uint64_t physical = (uint64_t)sysconf(_SC_PHYS_PAGES) * (uint64_t)sysconf(_SC_PAGESIZE);
    (void)state;
    assert_int_equal(sc_machine_memory_share(UINT64_MAX, MIB) / MIB, physical / 4 / MIB);
    assert_int_equal(sc_machine_memory_share(400 * MIB, MIB), 100 * MIB);
    assert_int_equal(sc_machine_memory_share(2048 * MIB, 1024 * MIB), 1024 * MIB);
}

static void part_of_a_memory_limit_is_reserved(void **state) {
    (void)state;
    assert_int_equal(sc_machine_usable_memory(100 * MIB), 50 * MIB);
    assert_int_equal(sc_machine_usable_memory(400 * MIB), 272 * MIB);
    assert_int_equal(sc_machine_usable_memory(2048 * MIB), 1536 * MIB);
    assert_int_equal(sc_machine_usable_memory(8192 * MIB), 7168 * MIB);
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(the_tightest_v2_ancestor_counts, make_root, remove_root),
        cmocka_unit_test_setup_teardown(a_v1_container_sees_its_subtree, make_root, remove_root),
        cmocka_unit_test_setup_teardown(missing_and_malformed_files_are_no_limit, make_root, remove_root),
        cmocka_unit_test(affinity_limits_the_cores),
        cmocka_unit_test(local_mode_takes_a_quarter_but_no_less_than_its_least),
        cmocka_unit_test(part_of_a_memory_limit_is_reserved),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
