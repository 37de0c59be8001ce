/* A counter may have several sources: the programs, /proc, the target's page and wait4. None counts too much, so the largest is right. */
#include "metrics/bpf/meter.h"

#include <fcntl.h>
#include <pthread.h>
#include <sys/mman.h>
#include <time.h>
#include <unistd.h>

#include "metrics/account/process.h"
#include "metrics/bpf/load.h"

_Static_assert(SC_METER_TARGETS_MAX + 1 == SC_BPF_TARGETS && SC_BUCKETS == SC_BPF_WAITS, "shared with the programs");
_Static_assert(SC_USAGE_CAUSES == SC_WAIT_CAUSES, "in one order");

struct target { /* number i + 1 in the programs */
    uint64_t id; /* 0: free */
    int pid;     /* 0: it has exited */
    bool by_ebpf;
    struct sc_executor_page *page; /* NULL: none */
    struct sc_usage_counters counters; /* they never go back */
};

struct sc_meter {
    _Atomic uint32_t up;  /* which programs run: a bit each. Whoever only asks for that never waits */
    pthread_mutex_t lock; /* of all below */
    struct bpf bpf;
    struct sc_meter_remote remote; /* assign NULL: there is none */
    uint32_t from_ebpf; /* a bit for each counter whose programs run */
    uint32_t next;      /* numbers are used in turn, since the requests and sockets of a target may outlive it */
    struct target targets[SC_METER_TARGETS_MAX];
};

struct sc_error *sc_meter_new(struct sc_meter **ret) {
    struct sc_meter *m = calloc(1, sizeof *m);
    SC_TRY_ALLOC(m);
    pthread_mutex_init(&m->lock, NULL);
    m->bpf = (struct bpf)BPF_NONE;
    for (size_t i = 0; i < SC_BPF_PROGRAMS; i++) m->bpf.links[i] = -1;
    *ret = m;
    return NULL;
}

static void begin_with(struct sc_meter *m, uint32_t up) {
    m->from_ebpf = bpf_counters(up);
    m->up = up;
}

struct sc_error *sc_meter_load(struct sc_meter *m, uint32_t programs) {
    pthread_mutex_lock(&m->lock);
    struct sc_error *e = bpf_load(&m->bpf, programs);
    begin_with(m, bpf_up(&m->bpf));
    pthread_mutex_unlock(&m->lock);
    return e;
}

struct sc_error *sc_meter_adopt(struct sc_meter *m, const struct sc_meter_remote *r) {
    pthread_mutex_lock(&m->lock);
    struct sc_error *e = bpf_share(&m->bpf, r->figures_map, r->cpus_map, r->n_cpus);
    if (!e) {
        m->remote = *r;
        begin_with(m, r->up);
    }
    pthread_mutex_unlock(&m->lock);
    if (e) r->close(r->arg);
    return e;
}

static bool assign(const struct sc_meter *m, int pid, uint32_t target, int *ret_table) {
    memset(&m->bpf.figures[target], 0, sizeof *m->bpf.figures);
    return m->remote.assign ? m->remote.assign(m->remote.arg, pid, target, ret_table) : bpf_assign(&m->bpf, pid, target, ret_table);
}

static void unmap_page(struct target *t) {
    if (t->page) munmap(t->page, sizeof *t->page);
    t->page = NULL;
}

void sc_meter_free(struct sc_meter *m) {
    if (!m) return;
    for (uint32_t i = 0; i < SC_METER_TARGETS_MAX; i++) unmap_page(&m->targets[i]);
    bpf_unload(&m->bpf);
    if (m->remote.close) m->remote.close(m->remote.arg);
    pthread_mutex_destroy(&m->lock);
    free(m);
}

/* Sealed, or the target could truncate it under our mapping. */
static int make_page(struct target *t, uint32_t from_ebpf) {
    const struct sc_executor_page page = {.magic = SC_EXECUTOR_PAGE_MAGIC, .from_ebpf = from_ebpf};
    int fd = memfd_create("sparkc-counters", MFD_CLOEXEC | MFD_ALLOW_SEALING);
    if (fd < 0) return -1;
    bool ok = write(fd, &page, sizeof page) == sizeof page && !fcntl(fd, F_ADD_SEALS, F_SEAL_SHRINK | F_SEAL_GROW | F_SEAL_SEAL);
    void *p = ok ? mmap(NULL, sizeof page, PROT_READ, MAP_SHARED, fd, 0) : MAP_FAILED;
    if (p == MAP_FAILED) {
        close(fd);
        return -1;
    }
    t->page = p;
    return fd;
}

/* id 0: a free one. NULL: there is none. */
static struct target *find(struct sc_meter *m, uint64_t id) {
    for (uint32_t i = 0; i < SC_METER_TARGETS_MAX; i++) {
        struct target *t = &m->targets[(m->next + i) % SC_METER_TARGETS_MAX];
        if (t->id == id) return t;
    }
    return NULL;
}

static uint32_t number_of(const struct sc_meter *m, const struct target *t) { return (uint32_t)(t - m->targets) + 1; }

bool sc_meter_add(struct sc_meter *m, uint64_t id, int pid, struct sc_meter_descriptors *ret) {
    *ret = (struct sc_meter_descriptors){-1, -1};
    pthread_mutex_lock(&m->lock);
    struct target *t = find(m, 0);
    if (t) {
        m->next = number_of(m, t);
        *t = (struct target){.id = id, .pid = pid, .by_ebpf = m->from_ebpf && assign(m, pid, number_of(m, t), &ret->table)};
        ret->page = make_page(t, ret->table >= 0 ? m->from_ebpf : 0);
    }
    pthread_mutex_unlock(&m->lock);
    return t != NULL;
}

static uint64_t shared(const __u64 *v) { return __atomic_load_n(v, __ATOMIC_RELAXED); }

static void raise_to(struct target *t, enum sc_usage_counter counter, uint64_t value) {
    if (value > t->counters.v[counter]) t->counters.v[counter] = value;
}

/* The timeslices that are under way. */
static uint64_t running_ns(const struct sc_meter *m, uint32_t target) {
    struct timespec now;
    uint64_t sum = 0;
    clock_gettime(CLOCK_MONOTONIC, &now);
    const uint64_t at = (uint64_t)now.tv_sec * 1000000000 + (uint64_t)now.tv_nsec;
    for (unsigned i = 0; i < m->bpf.n_cpus; i++) {
        const struct sc_bpf_cpu *c = &m->bpf.cpus[i];
        if (__atomic_load_n(&c->target, __ATOMIC_ACQUIRE) != target) continue;
        uint64_t since = shared(&c->since_ns);
        if (at > since) sum += at - since;
    }
    return sum;
}

/* What is counted comes first, then who is running: a switch in between loses a slice until the next look, and counts none twice. */
static void read_ebpf(const struct sc_meter *m, struct target *t, struct sc_usage *u) {
    const struct sc_bpf_figures *f = &m->bpf.figures[number_of(m, t)];
    const uint64_t cpu_ns = __atomic_load_n(&f->totals.v[SC_U_CPU_NS], __ATOMIC_ACQUIRE);
    raise_to(t, SC_U_CPU_NS, cpu_ns + running_ns(m, number_of(m, t)));
    for (enum sc_usage_counter i = 0; i < SC_U_COUNT; i++) raise_to(t, i, shared(&f->totals.v[i]));
    for (uint32_t i = 0; i < SC_BUCKETS; i++) {
        u->waits[i] = shared(&f->waits[i]);
        u->disk_latencies[i] = shared(&f->disk_latencies[i]);
    }
    u->from_ebpf = true;
    u->has_disk_latencies = m->from_ebpf >> SC_U_DISK_REQUESTS & 1;
}

static bool read_proc(struct target *t, uint64_t *ret_resident_bytes) {
    struct sc_usage_counters now;
    if (!t->pid || !sc_process_counters(t->pid, &now, ret_resident_bytes)) return false;
    if (t->by_ebpf) return true;
    now.v[SC_U_RUN_QUEUE_NS] = sc_process_run_queue_ns(t->pid);
    for (enum sc_usage_counter i = 0; i < SC_U_COUNT; i++) raise_to(t, i, now.v[i]);
    return true;
}

static void summarize(const struct sc_meter *m, struct target *t, uint64_t resident_bytes, struct sc_usage *u) {
    const __u64 *v = t->counters.v;
    *u = (struct sc_usage){.resident_bytes = resident_bytes};
    if (t->by_ebpf) read_ebpf(m, t, u);
    for (enum sc_usage_counter i = 0; t->page && i < SC_U_COUNT; i++)
        if (!t->by_ebpf || !(m->from_ebpf >> i & 1)) raise_to(t, i, shared(&t->page->totals.v[i]));
    u->cpu_us = v[SC_U_CPU_NS] / 1000;
    u->waited_us = v[SC_U_RUN_QUEUE_NS] / 1000;
    for (uint32_t cause = 0; cause < SC_USAGE_CAUSES; cause++) u->off_cpu_us[cause] = v[cause] / 1000;
    u->read_bytes = v[SC_U_READ_BYTES];
    u->written_bytes = v[SC_U_WRITTEN_BYTES];
    u->disk_request_us = v[SC_U_DISK_REQUEST_NS] / 1000;
    u->sent_bytes = v[SC_U_SENT_BYTES];
    u->received_bytes = v[SC_U_RECEIVED_BYTES];
    u->retransmits = v[SC_U_RETRANSMITS];
    u->major_faults = v[SC_U_MAJOR_FAULTS];
}

size_t sc_meter_read(struct sc_meter *m, struct sc_metered *ret, size_t max) {
    size_t n = 0;
    pthread_mutex_lock(&m->lock);
    for (struct target *t = m->targets; t < m->targets + SC_METER_TARGETS_MAX && n < max; t++) {
        uint64_t resident_bytes;
        if (!t->id || !read_proc(t, &resident_bytes)) continue;
        summarize(m, t, resident_bytes, &ret[n].usage);
        ret[n++].id = t->id;
    }
    pthread_mutex_unlock(&m->lock);
    return n;
}

void sc_meter_exited(struct sc_meter *m, uint64_t id) {
    pthread_mutex_lock(&m->lock);
    struct target *t = find(m, id);
    if (t) t->pid = 0;
    pthread_mutex_unlock(&m->lock);
}

static uint64_t timeval_ns(struct timeval t) { return (uint64_t)t.tv_sec * 1000000000 + (uint64_t)t.tv_usec * 1000; }

bool sc_meter_remove(struct sc_meter *m, uint64_t id, const struct rusage *reaped, struct sc_usage *ret) {
    pthread_mutex_lock(&m->lock);
    struct target *t = find(m, id);
    if (t) {
        raise_to(t, SC_U_CPU_NS, timeval_ns(reaped->ru_utime) + timeval_ns(reaped->ru_stime));
        raise_to(t, SC_U_READ_BYTES, (uint64_t)reaped->ru_inblock * 512);
        raise_to(t, SC_U_WRITTEN_BYTES, (uint64_t)reaped->ru_oublock * 512);
        raise_to(t, SC_U_MAJOR_FAULTS, (uint64_t)reaped->ru_majflt);
        summarize(m, t, 0, ret);
        unmap_page(t);
        t->id = 0;
    }
    if (t && t->by_ebpf && m->remote.release)
        m->remote.release(m->remote.arg, number_of(m, t));
    else if (t && t->by_ebpf)
        bpf_release(&m->bpf, number_of(m, t));
    pthread_mutex_unlock(&m->lock);
    return t != NULL;
}

void sc_meter_collect(void *arg, struct sc_snapshot *s) {
    const struct sc_meter *m = arg;
    uint32_t up = m->up;
#define SC_BPF_PROGRAM(name, group) SC_SAMPLE(s, EBPF_UP, up >> SC_BPF_##name & 1, #name);
#include "metrics/bpf/programs.def"
#undef SC_BPF_PROGRAM
}
