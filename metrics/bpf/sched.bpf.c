/* SPDX-License-Identifier: BSD-2-Clause OR GPL-2.0-only */
/* Time on and off the CPU, by target and thread. A target is a process and all that it starts: each of its threads carries the target's
 * number in storage of its own, which new threads and processes inherit, and which goes with them.
 *
 * Whoever is no target's costs a look at its processor's line and at a null pointer with each switch. */
#include "metrics/bpf/maps.bpf.h"

struct upid {
    int nr;
} KERNEL_TYPE;

struct pid {
    unsigned int level;
    struct upid numbers[1];
} KERNEL_TYPE;

struct sched_entity {
    __u64 sum_exec_runtime;
} KERNEL_TYPE;

struct task_io_accounting {
    __u64 read_bytes, write_bytes;
} KERNEL_TYPE;

struct task_struct {
    unsigned int __state;
    struct sched_entity se;
    unsigned int in_iowait : 1;
    int tgid;
    struct pid *thread_pid;
    unsigned long maj_flt;
    struct task_io_accounting ioac;
} KERNEL_TYPE;

struct {
    __uint(type, BPF_MAP_TYPE_ARRAY);
    __uint(map_flags, BPF_F_MMAPABLE);
    __uint(max_entries, 1); /* as many as there are processors: set by the meter */
    __type(key, __u32);
    __type(value, struct sc_bpf_cpu);
} cpus SEC(".maps");

static __always_inline void catch_up(struct ledger l, enum sc_usage_counter counter, __u64 *charged, __u64 now) {
    charge(l, counter, now - *charged);
    *charged = now;
}

/* The kernel knows a wait for block I/O. What else a sleep is for, the thread has published. */
static __always_inline __u32 cause_of_sleep(struct task_struct *task, const struct sc_thread_row *row) {
    if (BPF_CORE_READ_BITFIELD(task, in_iowait))
        return SC_WAIT_DISK;
    return row ? (__u32)row->cause : SC_WAIT_OTHER;
}

static __always_inline void switch_out(struct task_struct *p, _Bool preempted, __u64 now) {
    struct sc_bpf_task *t = bpf_task_storage_get(&tasks, p, 0, 0);
    if (!t) return;
    const struct ledger l = ledger_of(&t->owner);
    catch_up(l, SC_U_CPU_NS, &t->cpu_ns, p->se.sum_exec_runtime);
    catch_up(l, SC_U_MAJOR_FAULTS, &t->major_faults, p->maj_flt);
    if (bpf_core_field_exists(p->ioac.read_bytes)) {
        catch_up(l, SC_U_READ_BYTES, &t->read_bytes, p->ioac.read_bytes);
        catch_up(l, SC_U_WRITTEN_BYTES, &t->written_bytes, p->ioac.write_bytes);
    }
    if (preempted || !p->__state) {
        t->queued_ns = now;
        return;
    }
    t->queued_ns = 0;
    t->slept_ns = now;
    t->cause = cause_of_sleep(p, l.row);
}

static __always_inline void switch_in(struct sc_bpf_task *t, __u64 now) {
    const struct ledger l = ledger_of(&t->owner);
    const __u64 woken = t->queued_ns && t->queued_ns < now ? t->queued_ns : now;
    const __u64 slept_ns = t->slept_ns && t->slept_ns < woken ? woken - t->slept_ns : 0;
    if (t->cause < SC_WAIT_CAUSES) charge(l, t->cause % SC_WAIT_CAUSES, slept_ns);
    charge(l, SC_U_RUN_QUEUE_NS, now - woken);
    if (t->queued_ns && l.figures) __sync_fetch_and_add(&l.figures->waits[bucket_of(now - woken)], 1);
    t->queued_ns = t->slept_ns = 0;
}

/* The processor's line changes before the totals do: a reader in between misses a timeslice, and counts none twice. */
SEC("tp_btf/sched_switch")
int BPF_PROG(sched_switch, _Bool preempted, struct task_struct *prev, struct task_struct *next) {
    __u32 cpu = bpf_get_smp_processor_id();
    struct sc_bpf_cpu *c = bpf_map_lookup_elem(&cpus, &cpu);
    struct sc_bpf_task *t = bpf_task_storage_get(&tasks, next, 0, 0);
    if (!c || (!c->target && !t)) return 0;
    const __u64 now = bpf_ktime_get_ns();
    const __u32 had_target = c->target;
    c->since_ns = now;
    c->target = t ? t->owner.target : 0;
    if (had_target) switch_out(prev, preempted, now);
    if (t) switch_in(t, now);
    return 0;
}

static __always_inline int queued(struct task_struct *p) {
    struct sc_bpf_task *t = bpf_task_storage_get(&tasks, p, 0, 0);
    if (t) t->queued_ns = bpf_ktime_get_ns();
    return 0;
}

SEC("tp_btf/sched_wakeup")
int BPF_PROG(sched_wakeup, struct task_struct *p) { return queued(p); }

SEC("tp_btf/sched_wakeup_new")
int BPF_PROG(sched_wakeup_new, struct task_struct *p) { return queued(p); }

/* What gettid() returns to the thread, also in a container. */
static __always_inline __u32 own_tid(struct task_struct *p) {
    struct pid *pid = p->thread_pid;
    const char *innermost = (const char *)pid->numbers + pid->level * bpf_core_type_size(struct upid);
    int tid = 0;
    bpf_core_read(&tid, sizeof tid, &((const struct upid *)innermost)->nr);
    return (__u32)tid;
}

static __always_inline void claim_row(struct sc_bpf_task *t, __u32 tid) {
    __u32 target = t->owner.target;
    void *table = bpf_map_lookup_elem(&tables, &target);
    t->owner.tid = 0;
    for (__u32 i = 0; table && i < SC_THREAD_PROBES; i++) {
        __u32 index = (tid + i) % SC_THREAD_ROWS;
        struct sc_thread_row *row = bpf_map_lookup_elem(table, &index);
        if (!row || __sync_val_compare_and_swap(&row->tid, 0, tid)) continue;
        row->cause = SC_WAIT_OTHER;
        row->stack.is_wanted = 0;
        __builtin_memset(&row->counters, 0, sizeof row->counters);
        t->owner.row = index;
        t->owner.tid = tid;
        t->owns_row = 1;
        return;
    }
}

/* Before the new thread or process runs. The target's threads, its children (Python's daemon) and theirs (Python's workers) get a row;
 * all else is charged to its parent's. */
SEC("tp_btf/sched_process_fork")
int BPF_PROG(sched_process_fork, struct task_struct *parent, struct task_struct *child) {
    struct sc_bpf_task *from = bpf_task_storage_get(&tasks, parent, 0, 0);
    if (!from) return 0;
    struct sc_bpf_task *t = bpf_task_storage_get(&tasks, child, 0, BPF_LOCAL_STORAGE_GET_F_CREATE);
    if (!t) return 0;
    t->owner = from->owner;
    t->depth = from->depth;
    if (child->tgid != parent->tgid && from->depth < 2) t->depth++;
    if (!from->depth || t->depth != from->depth) claim_row(t, own_tid(child));
    return 0;
}

SEC("tp_btf/sched_process_exit")
int BPF_PROG(sched_process_exit, struct task_struct *p) {
    struct sc_bpf_task *t = bpf_task_storage_get(&tasks, p, 0, 0);
    struct sc_thread_row *row = t && t->owns_row ? row_of(&t->owner) : 0;
    if (row) row->tid = 0;
    return 0;
}

char LICENSE[] SEC("license") = "Dual BSD/GPL";
