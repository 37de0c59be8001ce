#include "machine.h"

#include <inttypes.h>
#include <limits.h>
#include <sched.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/str.h"

#define MIB ((uint64_t)1 << 20)
#define UNLIMITED UINT64_MAX
#define V1_UNLIMITED ((uint64_t)1 << 62) /* v1 writes "no limit" as a number near 2^63 */

struct cgroup {
    bool v2;
    char path[PATH_MAX];      /* within its hierarchy */
    char directory[PATH_MAX]; /* where it is mounted */
    size_t mount_length;      /* the prefix of `directory` that is the mount point */
};

static FILE *open_in(const char *directory, const char *name) {
    char path[PATH_MAX];
    int n = snprintf(path, sizeof path, "%s/%s", directory, name);
    return n > 0 && (size_t)n < sizeof path ? fopen(path, "re") : NULL;
}

static bool list_contains(const char *list, const char *word) {
    size_t length = strlen(word);
    while (*list) {
        size_t n = strcspn(list, ",");
        if (n == length && !memcmp(list, word, n))
            return true;
        list += n + (list[n] != 0);
    }
    return false;
}

/* Lines are ID:CONTROLLERS:PATH. A controller belongs to the v2 hierarchy unless a v1 hierarchy lists it. */
static bool find_membership(const char *root, const char *controller, struct cgroup *ret) {
    FILE *file = open_in(root, "proc/self/cgroup");
    if (!file)
        return false;
    char *line = NULL;
    size_t capacity = 0;
    bool found = false;
    while ((!found || ret->v2) && getline(&line, &capacity, file) > 0) {
        char *rest = line;
        (void)strsep(&rest, ":");
        const char *controllers = strsep(&rest, ":"), *path = strsep(&rest, "\n");
        if (!path || (*controllers && !list_contains(controllers, controller)))
            continue;
        ret->v2 = !*controllers;
        found = snprintf(ret->path, sizeof ret->path, "%s", path) < (int)sizeof ret->path;
    }
    free(line);
    fclose(file);
    return found;
}

/* mountinfo writes whitespace and backslashes as three octal digits. */
static char *unescape(char *text) {
    char *to = text;
    for (const char *from = text; *from; to++) {
        bool escape = from[0] == '\\' && strspn(from + 1, "01234567") >= 3;
        *to = (char)(escape ? (from[1] - '0') * 64 + (from[2] - '0') * 8 + (from[3] - '0') : *from);
        from += escape ? 4 : 1;
    }
    *to = 0;
    return text;
}

/* Sets the directory if this line of mountinfo is a mount that shows the cgroup. */
static void match_mount(char *line, const char *root, const char *controller, struct cgroup *group) {
    char *tail = strstr(line, " - "), *fields[5];
    if (!tail)
        return;
    *tail = 0;
    tail += strlen(" - ");
    for (size_t i = 0; i < SC_COUNTOF(fields); i++)
        fields[i] = strsep(&line, " ");
    const char *type = strsep(&tail, " ");
    (void)strsep(&tail, " ");
    const char *options = strsep(&tail, "\n");
    if (!fields[4] || !options || strcmp(type, group->v2 ? "cgroup2" : "cgroup") != 0)
        return;
    if (!group->v2 && !list_contains(options, controller))
        return;
    /* A container without a cgroup namespace has only its own subtree mounted. */
    const char *subtree = unescape(fields[3]), *mount_point = unescape(fields[4]);
    size_t n = strcmp(subtree, "/") != 0 ? strlen(subtree) : 0;
    if (strncmp(group->path, subtree, n) != 0 || (group->path[n] && group->path[n] != '/'))
        return;
    const char *below = strcmp(group->path + n, "/") != 0 ? group->path + n : "";
    int length = snprintf(group->directory, sizeof group->directory, "%s%s%s", root, mount_point, below);
    group->mount_length = length < (int)sizeof group->directory ? strlen(root) + strlen(mount_point) : 0;
}

static bool find_cgroup(const char *root, const char *controller, struct cgroup *ret) {
    FILE *file = find_membership(root, controller, ret) ? open_in(root, "proc/self/mountinfo") : NULL;
    if (!file)
        return false;
    char *line = NULL;
    size_t capacity = 0;
    ret->mount_length = 0;
    while (getline(&line, &capacity, file) > 0) /* a later mount covers an earlier one */
        match_mount(line, root, controller, ret);
    free(line);
    fclose(file);
    return ret->mount_length != 0;
}

/* The positive integer that is word `index` of the file; UNLIMITED for "max", -1 or a missing file. */
static uint64_t read_limit(const char *directory, const char *name, unsigned index) {
    FILE *file = open_in(directory, name);
    if (!file)
        return UNLIMITED;
    char line[64], *rest = fgets(line, sizeof line, file);
    fclose(file);
    const char *word = strsep(&rest, " ");
    for (; index; index--)
        word = strsep(&rest, " ");
    uint64_t value = word && *word != '-' ? strtoull(word, NULL, 10) : 0;
    return value && value < V1_UNLIMITED ? value : UNLIMITED;
}

static uint64_t cpu_limit(const struct cgroup *group) {
    uint64_t quota = read_limit(group->directory, group->v2 ? "cpu.max" : "cpu.cfs_quota_us", 0);
    if (quota == UNLIMITED)
        return UNLIMITED;
    uint64_t period = read_limit(group->directory, group->v2 ? "cpu.max" : "cpu.cfs_period_us", group->v2);
    return period == UNLIMITED ? UNLIMITED : (quota + period - 1) / period;
}

static uint64_t memory_limit(const struct cgroup *group) {
    if (!group->v2)
        return read_limit(group->directory, "memory.limit_in_bytes", 0);
    uint64_t hard = read_limit(group->directory, "memory.max", 0);
    uint64_t throttled = read_limit(group->directory, "memory.high", 0);
    return SC_MIN(hard, throttled);
}

/* The limits of all ancestors apply too. */
static uint64_t tightest_limit(const struct sc_machine_scope *scope, const char *controller,
                               uint64_t (*limit_of)(const struct cgroup *)) {
    struct cgroup group;
    uint64_t tightest = UNLIMITED;
    if (!find_cgroup(scope && scope->root ? scope->root : "", controller, &group))
        return tightest;
    for (bool skip = scope && scope->ancestors_only;; skip = false) {
        char *slash = strrchr(group.directory + group.mount_length, '/');
        uint64_t limit = skip && slash ? UNLIMITED : limit_of(&group);
        tightest = SC_MIN(tightest, limit);
        if (!slash)
            return tightest;
        *slash = 0;
    }
}

uint32_t sc_machine_cores(const struct sc_machine_scope *scope) {
    cpu_set_t mask[8]; /* one cpu_set_t holds 1,024 CPUs; the kernel supports 8,192 */
    long cpus =
        sched_getaffinity(0, sizeof mask, mask) ? sysconf(_SC_NPROCESSORS_ONLN) : CPU_COUNT_S(sizeof mask, mask);
    if (cpus <= 1)
        return 1;
    uint64_t quota = tightest_limit(scope, "cpu", cpu_limit);
    return (uint32_t)SC_MIN((uint64_t)cpus, quota);
}

uint64_t sc_machine_memory_limit(const struct sc_machine_scope *scope) {
    return tightest_limit(scope, "memory", memory_limit);
}

uint64_t sc_machine_usable_memory(uint64_t limit_bytes) {
    uint64_t reserve = SC_MIN(SC_MAX(limit_bytes / 4, 128 * MIB), 1024 * MIB);
    return limit_bytes - SC_MIN(reserve, limit_bytes / 2);
}

uint64_t sc_machine_memory_share(uint64_t limit_bytes, uint64_t least_bytes) {
    const long pages = sysconf(_SC_PHYS_PAGES);
    const uint64_t physical = pages > 0 ? (uint64_t)pages * (uint64_t)sysconf(_SC_PAGESIZE) : 0;
    return SC_MAX(SC_MIN(physical, limit_bytes) / 4 / MIB * MIB, least_bytes);
}
