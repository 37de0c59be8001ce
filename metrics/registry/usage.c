#include "usage.h"

/* The row of metrics.def that is to `first` as `id` is to EXECUTOR_CPU. */
#define ROW(id) (first + (SC_M_EXECUTOR_##id - SC_M_EXECUTOR_CPU))
#define SAME_ORDER(id) (SC_M_EXECUTOR_##id - SC_M_EXECUTOR_CPU == SC_M_CLUSTER_##id - SC_M_CLUSTER_CPU)

_Static_assert(SAME_ORDER(WAITED) && SAME_ORDER(WAITS) && SAME_ORDER(RESIDENT) && SAME_ORDER(READ) &&
                   SAME_ORDER(WRITTEN) && SAME_ORDER(OFF_CPU) && SAME_ORDER(DISK_LATENCY) && SAME_ORDER(NETWORK) &&
                   SAME_ORDER(RETRANSMITS) && SAME_ORDER(MAJOR_FAULTS),
               "rows of metrics.def in one order");

static void add_with_label(struct sc_snapshot *s, enum sc_metric metric, double value,
                           const char *const labels[SC_LABELS_MAX], const char *last) {
    sc_snapshot_add(s, metric, value, (const char *const[SC_LABELS_MAX]){labels[0], labels[1], labels[2], last});
}

void sc_usage_collect(struct sc_snapshot *s, enum sc_metric first, const struct sc_usage *u,
                      const char *const labels[SC_LABELS_MAX]) {
    static const char *const causes[SC_USAGE_CAUSES] = {"other", "disk", "network", "python"};
    sc_snapshot_add(s, ROW(CPU), (double)u->cpu_us / 1e6, labels);
    sc_snapshot_add(s, ROW(WAITED), (double)u->waited_us / 1e6, labels);
    if (u->from_ebpf)
        sc_snapshot_add_buckets(s, ROW(WAITS), u->waits, u->waited_us, 1e-6, labels);
    sc_snapshot_add(s, ROW(RESIDENT), (double)u->resident_bytes, labels);
    sc_snapshot_add(s, ROW(READ), (double)u->read_bytes, labels);
    sc_snapshot_add(s, ROW(WRITTEN), (double)u->written_bytes, labels);
    for (uint32_t i = u->from_ebpf ? SC_USAGE_OTHER : SC_USAGE_DISK; i < SC_USAGE_CAUSES; i++)
        add_with_label(s, ROW(OFF_CPU), (double)u->off_cpu_us[i] / 1e6, labels, causes[i]);
    if (u->has_disk_latencies)
        sc_snapshot_add_buckets(s, ROW(DISK_LATENCY), u->disk_latencies, u->disk_request_us, 1e-6, labels);
    add_with_label(s, ROW(NETWORK), (double)u->received_bytes, labels, "in");
    add_with_label(s, ROW(NETWORK), (double)u->sent_bytes, labels, "out");
    sc_snapshot_add(s, ROW(RETRANSMITS), (double)u->retransmits, labels);
    sc_snapshot_add(s, ROW(MAJOR_FAULTS), (double)u->major_faults, labels);
}
