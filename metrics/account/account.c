#include "account.h"

#include <stdatomic.h>
#include <stdlib.h>

#include "metrics/events/task_metrics.h"
#include "sampling.h"

struct sc_usage_account {
    _Atomic uint32_t refs;
    _Atomic unsigned languages; /* enum sc_language */
    const struct sc_shared_counters *shared;
    _Atomic uint64_t used[SC_ROLE_COUNT][SC_U_COUNT];
    struct sc_sampling sampling;
};

struct sc_usage_account *sc_account_new(const struct sc_shared_counters *shared) {
    struct sc_usage_account *a = calloc(1, sizeof *a);
    if (!a)
        return NULL;
    atomic_init(&a->refs, 1);
    a->shared = shared;
    pthread_mutex_init(&a->sampling.lock, NULL);
    return a;
}

struct sc_usage_account *sc_account_ref(struct sc_usage_account *a) {
    if (a)
        atomic_fetch_add_explicit(&a->refs, 1, memory_order_relaxed);
    return a;
}

void sc_account_unref(struct sc_usage_account *a) {
    if (!a || atomic_fetch_sub(&a->refs, 1) != 1)
        return;
    pthread_mutex_destroy(&a->sampling.lock);
    free(a);
}

bool sc_account_has_other_users(const struct sc_usage_account *a) {
    return a && atomic_load(&a->refs) > 1;
}

struct sc_sampling *sc_account_sampling(struct sc_usage_account *a) {
    return &a->sampling;
}

const struct sc_shared_counters *sc_account_shared(const struct sc_usage_account *a) {
    return a ? a->shared : NULL;
}

void sc_account_charge(struct sc_usage_account *a, enum sc_account_role role, const struct sc_usage_counters *before,
                       const struct sc_usage_counters *after) {
    for (enum sc_usage_counter i = 0; a && i < SC_U_COUNT; i++) {
        if (after->v[i] <= before->v[i])
            continue;
        atomic_fetch_add_explicit(&a->used[role][i], after->v[i] - before->v[i], memory_order_relaxed);
        if (i == SC_U_RUN_QUEUE_NS && role != SC_ROLE_PYTHON_DAEMON) /* /proc forgets the threads that have ended */
            sc_shared_counters_report(a->shared, i, after->v[i] - before->v[i]);
    }
}

void sc_account_note_language(struct sc_usage_account *a, enum sc_language language) {
    if (a)
        atomic_fetch_or_explicit(&a->languages, (unsigned)language, memory_order_relaxed);
}

static uint64_t used(const struct sc_usage_account *a, enum sc_account_role role, enum sc_usage_counter counter) {
    return atomic_load_explicit(&a->used[role][counter], memory_order_relaxed);
}

static uint64_t used_by_all(const struct sc_usage_account *a, enum sc_usage_counter counter) {
    return used(a, SC_ROLE_COMPUTE, counter) + used(a, SC_ROLE_IO, counter) + used(a, SC_ROLE_PYTHON, counter);
}

struct activity {
    uint64_t cpu_ns, run_queue_ns, disk_ns, network_ns;
};

static void add_activity(struct activity *to, const struct sc_usage_account *a, enum sc_account_role role) {
    to->cpu_ns += used(a, role, SC_U_CPU_NS);
    to->run_queue_ns += used(a, role, SC_U_RUN_QUEUE_NS);
    to->disk_ns += used(a, role, SC_U_DISK_WAIT_NS);
    to->network_ns += used(a, role, SC_U_NETWORK_WAIT_NS);
}

/* The part of `helpers` that falls into `wait_ns` of waiting for them. They also run while nobody waits, and which of
 * their time overlaps the wait is unknown, so each kind contributes in proportion. */
static struct activity during_wait(struct activity helpers, uint64_t wait_ns) {
    const uint64_t total_ns = helpers.cpu_ns + helpers.run_queue_ns + helpers.disk_ns + helpers.network_ns;
    if (total_ns <= wait_ns)
        return helpers;
    const double share = (double)wait_ns / (double)total_ns;
    return (struct activity){.cpu_ns = (uint64_t)((double)helpers.cpu_ns * share),
                             .run_queue_ns = (uint64_t)((double)helpers.run_queue_ns * share),
                             .disk_ns = (uint64_t)((double)helpers.disk_ns * share)};
}

static uint64_t minus(uint64_t a, uint64_t b) {
    return a > b ? a - b : 0;
}

/* While a compute thread waits for a helper that itself waits for a CPU or a disk, that is what the task waits for. */
static void read_times(const struct sc_usage_account *a, uint64_t *v) {
    const uint64_t network_ns = used(a, SC_ROLE_COMPUTE, SC_U_NETWORK_WAIT_NS);
    const uint64_t python_ns = used(a, SC_ROLE_COMPUTE, SC_U_PYTHON_WAIT_NS);
    const bool is_jvm = atomic_load_explicit(&a->languages, memory_order_relaxed) == SC_LANGUAGE_JVM;
    struct activity io = {0};
    struct activity python = {0};
    add_activity(&io, a, SC_ROLE_IO);
    add_activity(&python, a, SC_ROLE_PYTHON);
    add_activity(&python, a, SC_ROLE_PYTHON_DAEMON);
    v[SC_TM_CPU_TIME] = used(a, SC_ROLE_COMPUTE, SC_U_CPU_NS) + io.cpu_ns;
    v[SC_TM_PYTHON_CPU_TIME] = v[SC_TM_PYTHON_WAIT_TIME] = v[SC_TM_JVM_CPU_TIME] = v[SC_TM_JVM_WAIT_TIME] = 0;
    v[is_jvm ? SC_TM_JVM_CPU_TIME : SC_TM_PYTHON_CPU_TIME] = used(a, SC_ROLE_PYTHON, SC_U_CPU_NS);
    io = during_wait(io, network_ns);
    python = during_wait(python, python_ns);
    v[SC_TM_RUN_QUEUE_TIME] = used(a, SC_ROLE_COMPUTE, SC_U_RUN_QUEUE_NS) + io.run_queue_ns + python.run_queue_ns;
    v[SC_TM_DISK_WAIT_TIME] = used(a, SC_ROLE_COMPUTE, SC_U_DISK_WAIT_NS) + io.disk_ns + python.disk_ns;
    v[SC_TM_NETWORK_WAIT_TIME] = minus(network_ns, io.cpu_ns + io.run_queue_ns + io.disk_ns);
    v[is_jvm ? SC_TM_JVM_WAIT_TIME : SC_TM_PYTHON_WAIT_TIME] = minus(python_ns, python.run_queue_ns + python.disk_ns);
    v[SC_TM_PYTHON_START_TIME] = SC_MIN(used(a, SC_ROLE_PYTHON_DAEMON, SC_U_CPU_NS), v[SC_TM_PYTHON_WAIT_TIME]);
}

void sc_account_read(const struct sc_usage_account *a, struct sc_task_metrics *metrics) {
    uint64_t *v = metrics->v;
    if (!a)
        return;
    read_times(a, v);
    v[SC_TM_DISK_READ_BYTES] = used_by_all(a, SC_U_READ_BYTES);
    v[SC_TM_DISK_WRITE_BYTES] = used_by_all(a, SC_U_WRITTEN_BYTES);
    v[SC_TM_DISK_REQUESTS] = used_by_all(a, SC_U_DISK_REQUESTS);
    v[SC_TM_DISK_REQUEST_TIME] = used_by_all(a, SC_U_DISK_REQUEST_NS);
    v[SC_TM_NETWORK_SENT_BYTES] = used_by_all(a, SC_U_SENT_BYTES);
    v[SC_TM_NETWORK_RECEIVED_BYTES] = used_by_all(a, SC_U_RECEIVED_BYTES);
    v[SC_TM_RETRANSMITS] = used_by_all(a, SC_U_RETRANSMITS);
    v[SC_TM_MAJOR_FAULTS] = used_by_all(a, SC_U_MAJOR_FAULTS);
}
