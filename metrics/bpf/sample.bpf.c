/* SPDX-License-Identifier: BSD-2-Clause OR GPL-2.0-only */
/* Stacks of the threads that ask for it in their rows. A busy processor's scheduler tick is a high-resolution timer, so
 * sampling needs no perf event, adds no interrupt, and costs a look at the thread's row while nobody asks. */
#include "metrics/bpf/maps.bpf.h"

struct {
    __uint(type, BPF_MAP_TYPE_PERCPU_ARRAY);
    __uint(max_entries, 1);
    __type(key, __u32);
    __type(value, __u64);
} sampled_period SEC(".maps");

/* The first expiry of each period on a processor samples whoever runs there. */
SEC("tp_btf/hrtimer_expire_entry")
int hrtimer_expire_entry(void *context) {
    const __u32 zero = 0;
    __u64 *last = bpf_map_lookup_elem(&sampled_period, &zero);
    const __u64 period = bpf_ktime_get_ns() / SC_SAMPLE_PERIOD_NS;
    if (!last || *last == period)
        return 0;
    *last = period;
    struct sc_bpf_task *t = current_task();
    struct sc_thread_row *row = t && t->owns_row ? row_of(&t->owner) : 0;
    if (!row || !row->stack.is_wanted)
        return 0;
    __sync_fetch_and_add(&row->stack.sequence, 1);
    const long bytes = bpf_get_stack(context, row->stack.frames, sizeof row->stack.frames, BPF_F_USER_STACK);
    row->stack.depth = bytes > 0 ? (__u64)bytes / sizeof *row->stack.frames : 0;
    __sync_fetch_and_add(&row->stack.sequence, 1);
    return 0;
}
