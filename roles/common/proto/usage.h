/* Figures of an executor (metrics/registry/usage.h) as workers send them. */
#ifndef SC_PROTO_USAGE_H
#define SC_PROTO_USAGE_H

#include "metrics/registry/usage.h"
#include "roles/common/proto/control.pb-c.h"

/* The message refers to u. */
static inline void sc_usage_to_proto(const struct sc_usage *u, Sc__ExecutorFigures *f) {
    f->cpu_us = u->cpu_us, f->waited_us = u->waited_us, f->resident_bytes = u->resident_bytes;
    f->read_bytes = u->read_bytes, f->write_bytes = u->written_bytes, f->from_ebpf = u->from_ebpf;
    f->n_runq_latency = u->from_ebpf ? SC_BUCKETS : 0;
    f->runq_latency = (uint64_t *)(uintptr_t)u->waits;
    f->n_off_cpu_us = SC_USAGE_CAUSES;
    f->off_cpu_us = (uint64_t *)(uintptr_t)u->off_cpu_us;
    f->n_disk_latency = u->has_disk_latencies ? SC_BUCKETS : 0;
    f->disk_latency = (uint64_t *)(uintptr_t)u->disk_latencies;
    f->disk_request_us = u->disk_request_us;
    f->sent_bytes = u->sent_bytes;
    f->received_bytes = u->received_bytes;
    f->retransmits = u->retransmits;
    f->major_faults = u->major_faults;
}

static inline void sc_usage_from_proto(const Sc__ExecutorFigures *f, struct sc_usage *ret) {
    *ret = (struct sc_usage){.cpu_us = f->cpu_us, .waited_us = f->waited_us, .resident_bytes = f->resident_bytes, .read_bytes = f->read_bytes,
                             .written_bytes = f->write_bytes, .from_ebpf = f->from_ebpf,
                             .has_disk_latencies = f->n_disk_latency > 0, .disk_request_us = f->disk_request_us, .sent_bytes = f->sent_bytes,
                             .received_bytes = f->received_bytes, .retransmits = f->retransmits, .major_faults = f->major_faults};
    for (size_t i = 0; i < f->n_runq_latency; i++) ret->waits[SC_MIN(i, SC_BUCKETS - 1)] += f->runq_latency[i];
    for (size_t i = 0; i < f->n_disk_latency; i++) ret->disk_latencies[SC_MIN(i, SC_BUCKETS - 1)] += f->disk_latency[i];
    for (size_t i = 0; i < f->n_off_cpu_us; i++) ret->off_cpu_us[i < SC_USAGE_CAUSES ? i : SC_USAGE_OTHER] += f->off_cpu_us[i];
}

#endif
