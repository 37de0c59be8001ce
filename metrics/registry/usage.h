/* What can be seen of a process from outside: measured by metrics/bpf, passed on by workers, shown by pages. */
#ifndef SC_METRICS_USAGE_H
#define SC_METRICS_USAGE_H

#include "base/clock.h"
#include "metrics/registry/registry.h"

#define SC_USAGE_CAUSES 4 /* of being off the CPU: other, disk, network, python */
enum { SC_USAGE_OTHER, SC_USAGE_DISK, SC_USAGE_NETWORK, SC_USAGE_PYTHON };

struct sc_usage { /* from its start on */
    uint64_t cpu_us;    /* with all that it started */
    uint64_t waited_us; /* its threads could run but had no CPU */
    uint64_t waits[SC_BUCKETS]; /* how often, by powers of two of a microsecond */
    uint64_t resident_bytes, read_bytes, written_bytes; /* of storage devices */
    bool from_ebpf; /* else `waits` is empty, and cpu_us knows of those it started only once they have ended */

    bool has_disk_latencies;
    uint64_t off_cpu_us[SC_USAGE_CAUSES]; /* "other" only from eBPF */
    uint64_t disk_latencies[SC_BUCKETS], disk_request_us; /* as `waits`, and their sum */
    uint64_t sent_bytes, received_bytes, retransmits, major_faults;
};

struct sc_metered { /* one of several processes */
    uint64_t id;
    struct sc_usage usage;
};

/* The last two looks, which give a speed. Zeroed: none. */
struct sc_usage_track {
    struct sc_usage now, before;
    sc_ms now_at, before_at;
    bool known;
};
static inline void sc_usage_track(struct sc_usage_track *t, const struct sc_usage *u, sc_ms at) {
    t->before = t->known ? t->now : (struct sc_usage){0};
    t->before_at = t->known ? t->now_at : at;
    t->now = *u;
    t->now_at = at;
    t->known = true;
}
/* Seconds a second between the last two looks: CPUs that it used, or threads that waited for one. */
static inline double sc_usage_speed(const struct sc_usage_track *t, uint64_t now_us, uint64_t before_us) {
    return t->now_at > t->before_at && now_us > before_us ? (double)(now_us - before_us) / 1000 / (double)(t->now_at - t->before_at) : 0;
}

/* As samples: `first` is SC_M_EXECUTOR_CPU or SC_M_CLUSTER_CPU, which the others follow. */
void sc_usage_collect(struct sc_snapshot *s, enum sc_metric first, const struct sc_usage *u, const char *const labels[SC_LABELS_MAX]);

#endif
