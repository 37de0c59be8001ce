#include "state.h"

#define HOST_SAMPLE_TASKS 1024u
#define HOST_CANDIDATES 64u

uint32_t sc_sched_find_executor(const struct sc_sched *s, uint32_t id) {
    for (uint32_t i = 0; i < s->execs.n; i++)
        if (s->execs.v[i].up && s->execs.v[i].id == id)
            return i;
    return SC_NO_EXECUTOR;
}

/* ---- use ---- */

struct sc_executor_use sc_sched_executor_use(const struct sc_sched *s, uint32_t executor) {
    const uint32_t index = sc_sched_find_executor(s, executor);
    if (index == SC_NO_EXECUTOR)
        return (struct sc_executor_use){0};
    const struct executor *e = &s->execs.v[index];
    return (struct sc_executor_use){e->launches, e->busy || e->express || e->merges, e->shard_stages.n > 0,
                                    s->places.v[e->place].has_output};
}

/* The first stage of the job whose output can still be read; of a finished job, that is the result. */
static uint32_t first_needed_stage(const struct job *j) {
    if (!j->ended)
        return 0;
    return j->result.parts ? j->n_stages - 1 : j->n_stages;
}

void sc_sched_survey_output(struct sc_sched *s) {
    for (size_t i = 0; i < s->places.n; i++)
        s->places.v[i].has_output = false;
    for (const struct job *j = s->jobs; j; j = j->next)
        for (const struct stage *st = j->stages + first_needed_stage(j); st < j->stages + j->n_stages; st++)
            for (uint32_t i = 0; i < st->n_tasks; i++)
                if (st->tasks[i].state == TASK_DONE && st->tasks[i].place != SC_NO_PLACE)
                    s->places.v[st->tasks[i].place].has_output = true;
}

bool sc_sched_runs_last_attempt(const struct sc_sched *s, uint32_t executor) {
    const uint32_t index = sc_sched_find_executor(s, executor);
    for (const struct job *j = s->jobs; j; j = j->next)
        for (const struct stage *st = j->stages; st < j->stages + j->n_stages; st++)
            for (const struct task *t = st->tasks; st->n_on && t < st->tasks + st->n_tasks; t++)
                if (t->state == TASK_ON && t->executor == index && t->failures + 1 >= s->limits.max_failures)
                    return true;
    return false;
}

struct host_votes {
    struct sc_str hosts[HOST_CANDIDATES];
    uint32_t votes[HOST_CANDIDATES];
    uint32_t n, n_tasks;
};

static void vote(struct host_votes *v, const struct sc_split *split) {
    v->n_tasks++;
    for (uint32_t h = 0; h < split->n_hosts; h++) {
        uint32_t i = 0;
        while (i < v->n && !sc_str_eq(v->hosts[i], split->hosts[h]))
            i++;
        if (i == HOST_CANDIDATES)
            continue;
        v->hosts[i] = split->hosts[h];
        v->votes[i]++;
        v->n += i == v->n;
    }
}

uint32_t sc_sched_wanted_hosts(const struct sc_sched *s, struct sc_arena *a, const char **ret, uint32_t capacity) {
    struct host_votes v = {0};
    uint32_t n = 0;
    for (const struct job *j = s->jobs; j; j = j->next)
        for (const struct stage *st = j->stages; !j->ended && st < j->stages + j->n_stages; st++)
            for (uint32_t i = st->scan_from; i < st->n_tasks && v.n_tasks < HOST_SAMPLE_TASKS; i++)
                if (st->tasks[i].state == TASK_PENDING && st->tasks[i].split_from < st->tasks[i].split_to)
                    vote(&v, &st->splits[st->tasks[i].split_from]);
    for (; n < SC_MIN(capacity, v.n); n++) {
        uint32_t best = 0;
        for (uint32_t i = 1; i < v.n; i++)
            if (v.votes[i] > v.votes[best])
                best = i;
        v.votes[best] = 0;
        ret[n] = sc_arena_str(a, v.hosts[best]).p;
        if (!ret[n])
            break;
    }
    return n;
}

/* ---- leaving ---- */

void sc_sched_drain(struct sc_sched *s, uint32_t executor) {
    const uint32_t index = sc_sched_find_executor(s, executor);
    if (index == SC_NO_EXECUTOR)
        return;
    s->execs.v[index].is_draining = true;
    sc_sched_refresh(s, index);
}

bool sc_sched_choose_receiver(struct sc_sched *s, const char *storage_id, uint32_t *ret) {
    const uint32_t avoided = storage_id ? sc_sched_find_place(s, storage_id) : SC_NO_PLACE;
    for (size_t i = 0; i < s->execs.n; i++) {
        const struct executor *e = &s->execs.v[s->next_receiver++ % s->execs.n];
        if (e->place != avoided && sc_sched_is_available(s, e)) {
            *ret = e->id;
            return true;
        }
    }
    return false;
}

bool sc_sched_storage_address(struct sc_sched *s, const char *storage_id, Sc__Address *ret) {
    const uint32_t place = sc_sched_find_place(s, storage_id);
    if (place == SC_NO_PLACE || s->places.v[place].state == SC_STORAGE_LOST)
        return false;
    ret->host = s->places.v[place].host;
    ret->port = s->places.v[place].port;
    return true;
}

void sc_sched_retire_storage(struct sc_sched *s, sc_ms now, const char *storage_id) {
    const uint32_t place = sc_sched_find_place(s, storage_id);
    if (place == SC_NO_PLACE)
        return;
    s->places.v[place].is_retired = true;
    s->places.v[place].retired_before = s->next_job;
    sc_sched_storage(s, now, storage_id, SC_STORAGE_LOST);
}

struct place *sc_sched_reusable_place(struct sc_sched *s) {
    for (struct place *p = s->places.v; p && p < s->places.v + s->places.n; p++)
        if (p->is_retired && (!s->jobs || s->jobs->id >= p->retired_before))
            return p;
    return NULL;
}

/* ---- map output ---- */

uint32_t sc_sched_list_output(const struct sc_sched *s, const char *storage_id, struct sc_map_output *ret,
                              uint32_t capacity) {
    const uint32_t place = sc_sched_find_place(s, storage_id);
    uint32_t n = 0;
    for (const struct job *j = s->jobs; j && place != SC_NO_PLACE; j = j->next)
        for (const struct stage *st = j->stages + first_needed_stage(j); st < j->stages + j->n_stages; st++) {
            const uint32_t partitions = st->plan->output == SC_OUT_RESULT ? 1 : SC_MAX(st->plan->n_partitions, 1u);
            for (uint32_t i = 0; i < st->n_tasks && n < capacity; i++)
                if (st->tasks[i].place == place && sc_sched_names_output(st, &st->tasks[i]))
                    ret[n++] = (struct sc_map_output){st->wire, st->attempt, i, sc_sched_output_attempt(&st->tasks[i]),
                                                      partitions};
        }
    return n;
}

bool sc_sched_has_stage(struct sc_sched *s, uint32_t stage) {
    struct job *j = NULL;
    return sc_sched_stage_by_wire(s, stage, &j) != NULL;
}

void sc_sched_move_output(struct sc_sched *s, sc_ms now, const char *storage_id, uint32_t receiver,
                          const struct sc_map_output *outputs, uint32_t n) {
    const uint32_t from = sc_sched_find_place(s, storage_id);
    const uint32_t to = sc_sched_find_executor(s, receiver);
    if (from == SC_NO_PLACE || to == SC_NO_EXECUTOR)
        return;
    s->places.v[from].vacated = now;
    for (const struct sc_map_output *o = outputs; o < outputs + n; o++) {
        struct job *j = NULL;
        struct stage *st = sc_sched_stage_by_wire(s, o->stage, &j);
        if (!st) { /* the copy may have been made after the files were removed */
            s->act.forget(s->act.arg, 0, o->stage, 1);
            continue;
        }
        struct task *t = &st->tasks[o->map];
        if (st->attempt != o->stage_attempt || t->state != TASK_DONE || sc_sched_output_attempt(t) != o->attempt ||
            t->place != from)
            continue;
        t->place = s->execs.v[to].place;
        for (uint32_t i = o->map; t->merged.attempt && i <= t->merged.last_map; i++)
            if (st->tasks[i].merged.attempt == o->attempt)
                st->tasks[i].place = t->place;
        st->generation++;
    }
}

bool sc_sched_has_stale_readers(const struct sc_sched *s, const char *storage_id) {
    const uint32_t place = sc_sched_find_place(s, storage_id);
    const sc_ms vacated = place == SC_NO_PLACE ? 0 : s->places.v[place].vacated;
    for (const struct job *j = s->jobs; j && vacated; j = j->next)
        for (const struct stage *st = j->stages; st < j->stages + j->n_stages; st++)
            for (const struct task *t = st->tasks; st->n_inputs && st->n_on && t < st->tasks + st->n_tasks; t++)
                if (t->state == TASK_ON && t->started <= vacated)
                    return true;
    return false;
}

/* ---- shards ---- */

static size_t find_id(const struct id_set *set, uint32_t id) {
    size_t i = set->n;
    while (i && set->v[i - 1] != id)
        i--;
    return i; /* its position + 1, or 0 */
}

static bool add_id(struct id_set *set, uint32_t id) {
    if (find_id(set, id))
        return true;
    uint32_t *v = realloc(set->v, (set->n + 1) * sizeof *v);
    if (!v)
        return false;
    set->v = v;
    v[set->n++] = id;
    return true;
}

struct sc_error *sc_sched_add_shard(struct executor *e, uint32_t stage) {
    return add_id(&e->shard_stages, stage) ? NULL : sc_error_no_memory();
}

void sc_sched_remove_shards(struct executor *e, uint32_t stage) {
    const size_t at = find_id(&e->shard_stages, stage);
    if (at)
        e->shard_stages.v[at - 1] = e->shard_stages.v[--e->shard_stages.n];
    if (!e->shard_stages.n)
        e->predecessors.n = 0;
}

void sc_sched_clear_shards(struct executor *e) {
    free(e->shard_stages.v);
    free(e->predecessors.v);
    e->shard_stages = e->predecessors = (struct id_set){0};
}

bool sc_sched_stands_for(const struct executor *e, uint32_t id) {
    return (e->id == id && !e->has_successor) || find_id(&e->predecessors, id);
}

uint32_t *sc_sched_list_shards(const struct sc_sched *s, uint32_t executor, size_t *ret_n) {
    const uint32_t index = sc_sched_find_executor(s, executor);
    *ret_n = index == SC_NO_EXECUTOR ? 0 : s->execs.v[index].shard_stages.n;
    uint32_t *stages = calloc(*ret_n + 1, sizeof *stages);
    if (stages && *ret_n)
        memcpy(stages, s->execs.v[index].shard_stages.v, *ret_n * sizeof *stages);
    return stages;
}

void sc_sched_move_shards(struct sc_sched *s, sc_ms now, uint32_t executor, uint32_t receiver, const uint32_t *stages,
                          size_t n) {
    const uint32_t from_index = sc_sched_find_executor(s, executor);
    const uint32_t to_index = sc_sched_find_executor(s, receiver);
    if (from_index == SC_NO_EXECUTOR || to_index == SC_NO_EXECUTOR)
        return;
    struct executor *from = &s->execs.v[from_index];
    struct executor *to = &s->execs.v[to_index];
    /* A receiver that is leaving too may have exported its own shards already. */
    if (to->is_draining)
        return;
    bool ok = true;
    for (size_t i = 0; i < n; i++) {
        Sc__DropShards dropped = SC__DROP_SHARDS__INIT;
        dropped.stage = stages[i];
        if (find_id(&from->shard_stages, stages[i]))
            ok &= add_id(&to->shard_stages, stages[i]);
        else /* the first message may have arrived before the copy */
            s->act.send(s->act.arg, receiver, SC_MSG_DropShards, &dropped.base);
    }
    for (size_t i = 0; ok && i <= from->predecessors.n; i++)
        ok = add_id(&to->predecessors, i ? from->predecessors.v[i - 1] : from->id);
    from->has_successor = true; /* without memory its shards are lost */
    sc_sched_clear_shards(from);
    sc_sched_check_all_pins(s, now);
    sc_sched_assign(s, now);
}
