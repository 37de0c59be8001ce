/* Executors keep things for the next micro-batch of a streaming query: partitions of its state, and Kafka consumers
 * with the records that they have fetched ahead. So a task prefers the executor where its predecessor has succeeded.
 * That is only a hint: state is loaded from the checkpoint wherever it is missing.
 *
 * The table has a fixed size and forgets what was used least recently, so the end of a query needs no notice. */
#include "base/map.h"
#include "roles/common/plan/state/python_state.h"
#include "roles/common/plan/state/stateful.h"
#include "state.h"

enum { SETS = 2048, WAYS = 8 };

struct affinity {
    uint64_t key;
    uint32_t executor, id; /* its index, which a later executor may get, and its id */
    uint64_t written;      /* s->affinity_writes at the time; 0: the entry is free */
};

static uint64_t key_of(struct sc_str name, uint64_t number) {
    const uint64_t parts[] = {sc_hash_bytes(name.p, name.n), number};
    return sc_hash_bytes(parts, sizeof parts) | 1;
}

static uint64_t python_state_key(struct sc_str record) {
    struct sc_str function, run;
    if (!sc_record_find(&record, "function", &function) || !sc_python_state_api(function))
        return 0;
    const uint64_t number = (uint64_t)sc_record_number(function, "operator");
    return sc_record_find(&function, "run", &run) ? key_of(run, number) : 0;
}

uint64_t sc_sched_state_key(const struct sc_plan *p) {
    if (p->op == SC_OP_STATEFUL && p->stateful->kind != SC_STATE_EVENT_TIME)
        return key_of(p->stateful->run_id, p->stateful->number);
    uint64_t key = p->op == SC_OP_PYTHON ? python_state_key(p->python.record) : 0;
    for (uint32_t i = 0; i < p->n_children && !key; i++)
        key = sc_sched_state_key(p->children[i]);
    return key;
}

/* 0 unless the task begins with a split whose provider has given it a key. */
static uint64_t split_key(const struct stage *st, const struct task *t) {
    if (st->plan->splits || t->split_from == t->split_to)
        return 0;
    return (uint64_t)st->splits[t->split_from].affinity << 1;
}

/* The key's entry, or the one to replace. */
static struct affinity *find(const struct sc_sched *s, uint64_t key) {
    struct affinity *set = s->affinities + (key >> 1) % SETS * WAYS;
    struct affinity *oldest = set;
    for (struct affinity *a = set; a < set + WAYS; a++) {
        if (a->key == key)
            return a;
        oldest = a->written < oldest->written ? a : oldest;
    }
    return oldest;
}

void sc_sched_find_affinity(const struct sc_sched *s, const struct stage *st, struct task *t) {
    const uint64_t state = sc_sched_state_key(st->plan->root);
    /* With another number of tasks, each has other partitions. */
    const uint64_t share[] = {state, t->part_from, st->n_tasks};
    const uint64_t key = state ? sc_hash_bytes(share, sizeof share) | 1 : split_key(st, t);
    const struct affinity *a = key && s->affinities ? find(s, key) : NULL;
    t->affinity = (struct task_affinity){.key = key, .waits = state != 0};
    if (a && a->key == key) {
        t->affinity.executor = a->executor + 1;
        t->affinity.id = a->id;
    }
}

uint32_t sc_sched_preferred(const struct sc_sched *s, const struct task *t) {
    const uint32_t i = t->affinity.executor - 1;
    if (!t->affinity.executor || t->pin.scan || t->n_failed || t->avoid == i || s->execs.v[i].id != t->affinity.id)
        return SC_NO_EXECUTOR;
    return sc_sched_is_available(s, &s->execs.v[i]) ? i : SC_NO_EXECUTOR;
}

void sc_sched_keep_affinity(struct sc_sched *s, const struct task *t) {
    if (t->affinity.key && !s->affinities)
        s->affinities = SC_NEW_N(&s->mem, struct affinity, (size_t)SETS * WAYS);
    if (t->affinity.key && s->affinities)
        *find(s, t->affinity.key) =
            (struct affinity){t->affinity.key, t->executor, s->execs.v[t->executor].id, ++s->affinity_writes};
}
