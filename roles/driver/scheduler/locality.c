/* Delay scheduling (Zaharia et al., 2010): a task whose data is on a host with an executor waits for a slot there,
 * and so does one whose streaming state an executor holds (affinity.c).
 *
 * A stage's wait begins when a slot stays idle because of it, and ends when its tasks have filled all slots locally. */
#include "state.h"

static const struct sc_split *placed_split(const struct stage *st, const struct task *t) {
    if (t->pin.scan || t->split_from == t->split_to)
        return NULL;
    const struct sc_split *middle = &st->splits[t->split_from + (t->split_to - t->split_from) / 2];
    return middle->n_hosts ? middle : NULL;
}

enum sc_locality sc_sched_locality(const struct stage *st, const struct task *t, const struct executor *e) {
    const struct sc_split *split = placed_split(st, t);
    if (t->affinity.waits && t->affinity.executor)
        return t->affinity.id == e->id ? SC_PROCESS_LOCAL : SC_ANY_HOST;
    for (uint32_t i = 0; split && i < split->n_hosts; i++)
        if (sc_str_ieqc(split->hosts[i], e->host))
            return SC_NODE_LOCAL;
    return split ? SC_ANY_HOST : SC_PROCESS_LOCAL;
}

bool sc_sched_has_local_executor(const struct sc_sched *s, const struct stage *st, struct task *t) {
    if (t->affinity.waits && t->affinity.executor)
        return sc_sched_preferred(s, t) != SC_NO_EXECUTOR;
    if (t->n_failed || !placed_split(st, t))
        return false;
    if (t->home && t->home <= s->execs.n && sc_sched_is_available(s, &s->execs.v[t->home - 1]) &&
        sc_sched_locality(st, t, &s->execs.v[t->home - 1]) == SC_NODE_LOCAL)
        return true;
    for (t->home = (uint32_t)s->execs.n; t->home; t->home--) {
        const struct executor *e = &s->execs.v[t->home - 1];
        if (sc_sched_is_available(s, e) && sc_sched_locality(st, t, e) == SC_NODE_LOCAL)
            return true;
    }
    return false;
}

bool sc_sched_wait_is_over(const struct sc_sched *s, sc_ms now, struct stage *st) {
    if (!st->is_waiting)
        st->waiting_since = now;
    st->is_waiting = true;
    return now - st->waiting_since >= s->limits.locality_wait_ms;
}
