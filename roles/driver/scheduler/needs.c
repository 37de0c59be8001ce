/* What a stage needs at once: several slots for each task, or slots for all its tasks. */
#include "roles/common/plan/sources/connector.h"
#include "roles/common/plan/sources/jdbc.h"
#include "roles/common/serde/forms.h"
#include "state.h"

static void add_needs(const struct sc_plan *p, struct stage *st) {
    for (uint32_t i = 0; i < p->n_children; i++)
        add_needs(p->children[i], st);
    st->commits |= p->op == SC_OP_WRITE && sc_option_find(p->write.options, p->write.n_options, SC_JDBC_INSERT);
    if (p->op != SC_OP_PYTHON)
        return;
    st->cpus = SC_MAX(st->cpus, (uint32_t)sc_record_number(p->python.record, "cpus"));
    st->is_barrier |= sc_record_number(p->python.record, "barrier") != 0;
    if (st->plan->output != SC_OUT_RESULT || !sc_connector_writes(p->python.record))
        return;
    st->commits = true;
    st->tasks_to_retry = SC_MAX((uint64_t)sc_record_number(p->python.record, SC_CONNECTOR_PARTITIONS), (uint64_t)1);
}

void sc_sched_find_needs(const struct sc_sched *s, struct stage *st) {
    add_needs(st->plan->root, st);
    if (!st->cpus)
        st->cpus = SC_MAX(s->limits.task_cpus, 1u);
}

struct capacity { /* in tasks of one stage */
    uint64_t up, available;
};

static struct capacity capacity_for(const struct sc_sched *s, const struct stage *st) {
    struct capacity c = {0};
    for (size_t i = 0; i < s->execs.n; i++) {
        const struct executor *e = &s->execs.v[i];
        c.up += e->up ? e->slots / st->cpus : 0;
        c.available += sc_sched_is_available(s, e) ? e->slots / st->cpus : 0;
    }
    return c;
}

static struct sc_error *wait_for_executors(struct sc_sched *s, sc_ms now, struct stage *st, struct capacity c) {
    const struct sc_barrier_limits *limits = &s->limits.barrier;
    const bool is_new = !st->lacks_slots;
    const bool is_hopeless =
        limits->max_executors && s->counts.executors >= limits->max_executors && c.up < st->n_tasks;
    const char *lack = SC_F("a barrier stage must run its %" PRIu32 " tasks at once, but there are slots for %" PRIu64,
                            st->n_tasks, c.available);
    if (is_new)
        st->lacking_since = now;
    st->lacks_slots = true;
    if (is_hopeless || now - st->lacking_since >= limits->slots_wait_ms)
        return SC_ERR(JOB_ABORTED, {"reason", SC_F("%.128s; repartition its input, or add cores", lack)});
    if (is_new && s->act.warn)
        s->act.warn(s->act.arg,
                    SC_F("Waiting up to %" PRId64 " s for executors: %.128s.", limits->slots_wait_ms / 1000, lack));
    return NULL;
}

struct sc_error *sc_sched_check_needs(struct sc_sched *s, sc_ms now, struct stage *st) {
    if (!sc_sched_needs_free_slots(st) || st->n_on)
        return NULL;
    const struct capacity c = capacity_for(s, st);
    if (!c.up && !s->n_expected)
        return SC_ERR(JOB_ABORTED,
                      {"reason", SC_F("a task needs %" PRIu32 " cores, and no executor has that many; lower "
                                      "spark.task.cpus or the cpus of the resource profile",
                                      st->cpus)});
    if (st->is_barrier && c.available < st->n_tasks)
        return wait_for_executors(s, now, st, c);
    st->lacks_slots = !c.up;
    return NULL;
}
