#include "metrics/bpf/load.h"

#include <bpf/libbpf.h>
#include <errno.h>
#include <fcntl.h>
#include <linux/bpf.h>
#include <sys/mman.h>
#include <sys/syscall.h>
#include <unistd.h>

#pragma GCC diagnostic push
#pragma GCC diagnostic ignored "-Wunused-function" /* of the skeleton we take the program's bytes only: libbpf is not linked */
#include "metrics/bpf/programs.skel.h"
#pragma GCC diagnostic pop
#include "base/lazy.h"
#include "metrics/bpf/tables.h"
#include "sonames.h"

enum group { SCHEDULER, DISK, TRAFFIC, RETRANSMITS, STACKS, GROUPS };

static const struct {
    const char *name;
    enum group group;
} programs[] = {
#define SC_BPF_PROGRAM(name, group) {#name, group},
#include "metrics/bpf/programs.def"
#undef SC_BPF_PROGRAM
};

static uint32_t members(enum group g) {
    uint32_t bits = 0;
    for (size_t i = 0; i < SC_BPF_PROGRAMS; i++)
        if (programs[i].group == g) bits |= 1u << i;
    return bits;
}

/* Without the groups that lack a member, or a group that they need. */
static uint32_t whole_groups(uint32_t bits) {
    uint32_t whole = 0;
    for (enum group g = 0; g < GROUPS; g++)
        if ((bits & members(g)) == members(g)) whole |= members(g);
    if (!(whole & members(TRAFFIC))) whole &= ~members(RETRANSMITS); /* a socket's owner is who sends on it */
    return whole & members(SCHEDULER) ? whole : 0;
}

uint32_t bpf_counters(uint32_t up) {
    static const uint32_t counters[GROUPS] = {
        [SCHEDULER] = ((1u << SC_WAIT_CAUSES) - 1) | 1u << SC_U_CPU_NS | 1u << SC_U_RUN_QUEUE_NS | 1u << SC_U_READ_BYTES |
                      1u << SC_U_WRITTEN_BYTES | 1u << SC_U_MAJOR_FAULTS,
        [DISK] = 1u << SC_U_DISK_REQUESTS | 1u << SC_U_DISK_REQUEST_NS,
        [TRAFFIC] = 1u << SC_U_SENT_BYTES | 1u << SC_U_RECEIVED_BYTES,
        [RETRANSMITS] = 1u << SC_U_RETRANSMITS,
        [STACKS] = 1u << SC_STACKS_BIT};
    uint32_t bits = 0;
    for (enum group g = 0; g < GROUPS; g++)
        if (up & members(g)) bits |= counters[g];
    return bits;
}

struct libbpf {
#define SC_FN(name) __typeof__(&name) name;
#include "net/lazy/bpf.def"
#undef SC_FN
};

static struct sc_error *failure(const char *action, int e) {
    return SC_ERR(IO, {"action", action}, {"path", "the eBPF programs"}, {"reason", e == EPERM ? "CAP_BPF and CAP_PERFMON are required" : strerror(e)});
}

/* A map's memory, shared with the kernel. */
static struct sc_error *map(int fd, size_t bytes, int protection, void **ret) {
    void *p = mmap(NULL, sc_round_up(bytes, (size_t)sysconf(_SC_PAGESIZE)), protection, MAP_SHARED, fd, 0);
    if (p == MAP_FAILED) return failure("read the maps of", errno);
    *ret = p;
    return NULL;
}

static struct sc_error *map_both(struct bpf *b) {
    void *figures, *running;
    SC_TRY(map(b->figures_map, SC_BPF_TARGETS * sizeof *b->figures, PROT_READ | PROT_WRITE, &figures));
    b->figures = figures;
    SC_TRY(map(b->cpus_map, b->n_cpus * sizeof *b->cpus, PROT_READ, &running));
    b->cpus = running;
    return NULL;
}

static int keep_map(const struct libbpf *l, struct bpf_object *o, const char *name) {
    const struct bpf_map *m = l->bpf_object__find_map_by_name(o, name);
    return m ? fcntl(l->bpf_map__fd(m), F_DUPFD_CLOEXEC, 3) : -1;
}

static struct sc_error *attach(const struct libbpf *l, struct bpf_object *o, uint32_t chosen, struct bpf *b) {
    for (size_t i = 0; i < SC_BPF_PROGRAMS; i++) {
        if (!(chosen >> i & 1)) continue;
        struct bpf_link *link = l->bpf_program__attach(l->bpf_object__find_program_by_name(o, programs[i].name));
        if (!link) return failure("attach", errno);
        b->links[i] = fcntl(l->bpf_link__fd(link), F_DUPFD_CLOEXEC, 3);
        l->bpf_link__destroy(link); /* the program stays as long as our descriptor */
        if (b->links[i] < 0) return failure("attach", EMFILE);
    }
    return NULL;
}

static struct sc_error *load(const struct libbpf *l, struct bpf_object *o, uint32_t chosen, struct bpf *b) {
    int n = l->libbpf_num_possible_cpus();
    struct bpf_map *cpus = l->bpf_object__find_map_by_name(o, "cpus");
    if (n < 1 || !cpus || l->bpf_map__set_max_entries(cpus, (unsigned)n)) return failure("prepare", n < 0 ? -n : EINVAL);
    for (size_t i = 0; i < SC_BPF_PROGRAMS; i++) {
        struct bpf_program *p = l->bpf_object__find_program_by_name(o, programs[i].name);
        if (!p || l->bpf_program__set_autoload(p, chosen >> i & 1)) return failure("prepare", EINVAL);
    }
    int e = l->bpf_object__load(o);
    if (e) return failure("load", -e);
    b->n_cpus = (unsigned)n;
    b->tasks = keep_map(l, o, "tasks");
    b->tables = keep_map(l, o, "tables");
    b->figures_map = keep_map(l, o, "figures");
    b->cpus_map = keep_map(l, o, "cpus");
    if (b->tasks < 0 || b->tables < 0 || b->figures_map < 0 || b->cpus_map < 0) return failure("read the maps of", errno);
    SC_TRY(map_both(b));
    return attach(l, o, chosen, b);
}

/* All of the chosen programs, or none. */
static struct sc_error *try_load(const struct libbpf *l, uint32_t chosen, struct bpf *b) {
    size_t n;
    const void *object = programs_bpf__elf_bytes(&n);
    struct bpf_object *o = l->bpf_object__open_mem(object, n, NULL);
    struct sc_error *e = o ? load(l, o, chosen, b) : failure("open", errno);
    l->bpf_object__close(o);
    if (e) bpf_unload(b);
    return e;
}

/* An object does not load if the kernel lacks the tracepoint of one of its programs, so the groups are added one by one. */
static struct sc_error *load_what_works(const struct libbpf *l, uint32_t wanted, struct bpf *b) {
    uint32_t working = 0;
    for (enum group g = 0; g < GROUPS; g++) {
        const uint32_t more = whole_groups(working | (wanted & members(g)));
        if (more == working) continue;
        struct sc_error *e = try_load(l, more, b);
        if (e && g == SCHEDULER) return e;
        if (!e) working = more;
        sc_error_free(e);
        bpf_unload(b);
    }
    return try_load(l, working, b);
}

struct sc_error *bpf_load(struct bpf *b, uint32_t wanted) {
    static const char *const names[] = {
#define SC_FN(name) #name,
#include "net/lazy/bpf.def"
#undef SC_FN
    };
    struct libbpf l;
    size_t n;
    (void)programs_bpf__elf_bytes(&n);
    *b = (struct bpf)BPF_NONE;
    for (size_t i = 0; i < SC_BPF_PROGRAMS; i++) b->links[i] = -1;
    if (!n) return SC_ERR(UNSUPPORTED_FEATURE, {"feature", "eBPF (sparkc was built without clang and bpftool)"});
    if (!whole_groups(wanted)) return failure("load", EINVAL);
    SC_TRY(sc_lazy_load(SC_SONAME_BPF, names, SC_COUNTOF(names), &l));
    l.libbpf_set_print(NULL); /* what it would write to stderr is in our error */
    struct sc_error *e = try_load(&l, whole_groups(wanted), b);
    if (!e) return NULL;
    sc_error_free(e);
    return load_what_works(&l, wanted, b);
}

struct sc_error *bpf_share(struct bpf *b, int figures_map, int cpus_map, unsigned n_cpus) {
    *b = (struct bpf){.tasks = -1, .tables = -1, .figures_map = figures_map, .cpus_map = cpus_map, .n_cpus = n_cpus};
    for (size_t i = 0; i < SC_BPF_PROGRAMS; i++) b->links[i] = -1;
    struct sc_error *e = map_both(b);
    if (e) bpf_unload(b);
    return e;
}

void bpf_unload(struct bpf *b) {
    size_t page = (size_t)sysconf(_SC_PAGESIZE);
    for (size_t i = 0; i < SC_BPF_PROGRAMS; i++) {
        if (b->links[i] >= 0) close(b->links[i]);
        b->links[i] = -1;
    }
    const int maps[] = {b->tasks, b->tables, b->figures_map, b->cpus_map};
    for (size_t i = 0; i < SC_COUNTOF(maps); i++)
        if (maps[i] >= 0) close(maps[i]);
    if (b->figures) munmap(b->figures, sc_round_up(SC_BPF_TARGETS * sizeof *b->figures, page));
    if (b->cpus) munmap((void *)(uintptr_t)b->cpus, sc_round_up(b->n_cpus * sizeof *b->cpus, page));
    b->tasks = b->tables = b->figures_map = b->cpus_map = -1;
    b->figures = NULL;
    b->cpus = NULL;
}

uint32_t bpf_up(const struct bpf *b) {
    uint32_t up = 0;
    for (size_t i = 0; i < SC_BPF_PROGRAMS; i++)
        if (b->links[i] >= 0) up |= 1u << i;
    return up;
}

bool bpf_assign(const struct bpf *b, int pid, uint32_t target, int *ret_table) {
    int process = (int)syscall(SYS_pidfd_open, pid, 0);
    const struct sc_bpf_task value = {.owner.target = target};
    union bpf_attr a = {0};
    a.map_fd = (uint32_t)b->tasks, a.key = (uint64_t)(uintptr_t)&process, a.value = (uint64_t)(uintptr_t)&value;
    bool ok = process >= 0 && syscall(SYS_bpf, BPF_MAP_UPDATE_ELEM, &a, sizeof a) == 0;
    if (process >= 0) close(process);
    *ret_table = ok ? bpf_table_create(b->tables, target) : -1;
    return ok;
}

void bpf_release(const struct bpf *b, uint32_t target) { bpf_table_remove(b->tables, target); }
