/* Jobs and executors coming and going. */
#include "scheduler.h"

#include <xxhash.h>

#include "roles/common/proto/messages.h"
#include "roles/common/plan/explain.h"
#include "state.h"

struct sc_error *sc_sched_new(const struct sc_sched_limits *limits, const struct sc_sched_actions *actions, const struct sc_bus *bus,
                              struct sc_sched **ret) {
    struct sc_sched *s = calloc(1, sizeof *s);
    SC_TRY_ALLOC(s);
    s->limits = *limits;
    s->act = *actions;
    s->bus = bus;
    *ret = s;
    return NULL;
}

static void free_job(struct sc_sched *s, struct job *j) {
    sc_sched_leave_pool(s, j);
    for (uint32_t i = 0; i < j->n_stages; i++) sc_sched_reset_barrier(&j->stages[i]);
    struct sc_arena mem = j->mem; /* the job lies in its own arena */
    sc_arena_free(&mem);
}

void sc_sched_free(struct sc_sched *s) {
    if (!s) return;
    for (struct job *j = s->jobs, *next; j; j = next) {
        next = j->next;
        free_job(s, j);
    }
    for (size_t i = 0; i < s->execs.n; i++) sc_sched_clear_shards(&s->execs.v[i]);
    sc_error_free(s->over);
    sc_arena_free(&s->mem);
    free(s);
}

struct job *sc_sched_find_job(const struct sc_sched *s, uint32_t id) {
    struct job *j = s->jobs;
    while (j && j->id != id && j->event_id != id) j = j->next;
    return j;
}

struct stage *sc_sched_stage_by_wire(struct sc_sched *s, uint32_t wire, struct job **ret_job) {
    for (struct job *j = s->jobs; j; j = j->next) {
        if (wire - j->first_wire >= j->n_stages) continue;
        *ret_job = j;
        return &j->stages[wire - j->first_wire];
    }
    return NULL;
}

const struct sc_plan *sc_sched_find_scan(const struct sc_plan *p) {
    if (p->op == SC_OP_SCAN) return p;
    if (p->op == SC_OP_RECURSE) return NULL; /* it reads its tables whole */
    for (uint32_t i = 0; i < p->n_children; i++) {
        const struct sc_plan *found = sc_sched_find_scan(p->children[i]);
        if (found) return found;
    }
    return NULL;
}

static struct sc_error *find_inputs(struct job *j, struct stage *st, const struct sc_plan *p) {
    if (p->op == SC_OP_READ && p->read.stage < SC_READ_ROUND) {
        if (p->read.stage >= j->n_stages || &j->stages[p->read.stage] >= st)
            return SC_ERR(INTERNAL_ERROR, {"message", SC_F("Stage %u reads stage %u, which does not come before it.",
                                                           (unsigned)(st - j->stages), p->read.stage)});
        uint32_t i = 0;
        while (i < st->n_inputs && st->inputs[i] != p->read.stage) i++;
        if (i == st->n_inputs) st->inputs[st->n_inputs++] = p->read.stage;
        st->is_partitioned[i] |= !p->read.whole;
    }
    for (uint32_t i = 0; i < p->n_children; i++) SC_TRY(find_inputs(j, st, p->children[i]));
    return NULL;
}

static uint32_t count_reads(const struct sc_plan *p) {
    uint32_t n = p->op == SC_OP_READ;
    for (uint32_t i = 0; i < p->n_children; i++)
        n += count_reads(p->children[i]);
    return n;
}

static struct sc_error *init_stage(struct job *j, struct stage *st, const struct sc_stage *plan) {
    st->plan = plan;
    st->lost_place = SC_NO_PLACE;
    st->wire = j->first_wire + (uint32_t)(st - j->stages);
    uint32_t n_reads = count_reads(plan->root);
    SC_TRY_ALLOC(st->inputs = SC_NEW_N(&j->mem, uint32_t, n_reads));
    SC_TRY_ALLOC(st->is_partitioned = SC_NEW_N(&j->mem, bool, n_reads));
    SC_TRY(find_inputs(j, st, plan->root));
    const struct sc_plan *scan = plan->gang ? NULL : sc_sched_find_scan(plan->root);
    if (scan) {
        st->splits = plan->splits ? plan->splits : scan->scan.splits;
        st->n_splits = plan->splits ? plan->n_splits : scan->scan.n_splits;
        st->dataset = sc_plan_is_dataset_scan(scan) ? scan : NULL;
    }
    struct sc_buf b = {.limit = SC_STAGE_BYTES_MAX};
    struct sc_error *e = sc_stage_encode(&b, plan);
    if (b.is_full) {
        sc_error_free(e);
        e = SC_ERR(UNSUPPORTED_FEATURE,
                   {"feature", SC_F("a stage whose plan exceeds the limit of %zu MiB (put large values "
                                    "of Python functions in broadcast variables, and large constants in a table)",
                                    SC_STAGE_BYTES_MAX >> 20)});
    }
    if (!e) st->bytes = sc_arena_str(&j->mem, (struct sc_str){(char *)b.p, b.n});
    sc_buf_free(&b);
    if (e) return e;
    SC_TRY_ALLOC(st->bytes.p);
    XXH128_canonical_t h;
    XXH128_canonicalFromHash(&h, XXH3_128bits(st->bytes.p, st->bytes.n));
    memcpy(st->hash, h.digest, sizeof st->hash);
    return NULL;
}

struct sc_error *sc_sched_add_stages(struct job *j, const struct sc_query *q) {
    uint32_t n_figures = sc_query_ids(q);
    if (n_figures > j->n_figures || !j->figures) {
        n_figures = SC_MAX(n_figures, 2 * j->n_figures);
        struct sc_op_figures *figures = SC_NEW_N(&j->mem, struct sc_op_figures, n_figures);
        SC_TRY_ALLOC(figures);
        if (j->figures)
            memcpy(figures, j->figures, j->n_figures * sizeof *figures);
        j->figures = figures;
        j->n_figures = n_figures;
    }
    while (j->n_stages < q->n_stages) {
        uint32_t i = j->n_stages++;
        SC_TRY(init_stage(j, &j->stages[i], &q->stages[i]));
    }
    return NULL;
}

static struct sc_error *keep_conf(struct job *j, const struct sc_sched_job *spec) {
    Sc__KeyValue *v = SC_NEW_N(&j->mem, Sc__KeyValue, spec->n_conf);
    j->conf = SC_NEW_N(&j->mem, Sc__KeyValue *, spec->n_conf);
    if (!v || !j->conf) return sc_error_no_memory();
    for (uint32_t i = 0; i < spec->n_conf; i++) {
        sc__key_value__init(&v[i]);
        v[i].key = sc_arena_strndup(&j->mem, spec->conf[i].key.p, spec->conf[i].key.n);
        v[i].value = sc_arena_strndup(&j->mem, spec->conf[i].value.p, spec->conf[i].value.n);
        if (!v[i].key || !v[i].value) return sc_error_no_memory();
        j->conf[j->n_conf++] = &v[i];
    }
    return NULL;
}

struct sc_error *sc_sched_submit(struct sc_sched *s, sc_ms now, const struct sc_sched_job *spec, uint32_t *ret_job) {
    const struct sc_query *q = spec->query;
    struct sc_arena mem = {0};
    if (s->over) return sc_error_copy(s->over);
    struct job *j = SC_NEW(&mem, struct job);
    SC_TRY_ALLOC(j);
    j->mem = mem;
    j->id = j->event_id = s->next_job;
    j->description = spec->description;
    j->labels = spec->labels;
    j->first_wire = s->next_wire;
    j->adaptive = spec->settings && spec->retention.level == SC_RETAIN_NOTHING ? q->adaptive : NULL;
    j->settings = spec->settings;
    j->has_news = true;
    j->started = now;
    j->retention = spec->retention;
    j->shares = spec->shares;
    j->wanted = spec->wanted;
    j->n_shares = spec->n_shares;
    j->repair.is_offered = spec->awaits_repairs;
    uint32_t max_stages = j->adaptive ? j->adaptive->max_stages : q->n_stages;
    j->stages = SC_NEW_N(&j->mem, struct stage, max_stages);
    struct sc_error *e = j->stages && q->n_stages ? keep_conf(j, spec) : sc_error_no_memory();
    if (!e) e = sc_sched_join_pool(s, j);
    if (!e) e = j->adaptive ? sc_sched_adapt(s, j) : sc_sched_add_stages(j, q);
    if (e) {
        free_job(s, j);
        return e;
    }
    s->next_job++;
    s->next_wire += j->adaptive ? max_stages : j->n_stages;
    struct job **at = &s->jobs;
    while (*at) at = &(*at)->next;
    *at = j;
    s->counts.jobs++;
    *ret_job = j->id;
    sc_sched_estimate(j, q);
    j->n_planned = j->adaptive ? SC_MIN(q->n_stages, max_stages) : 0;
    sc_sched_emit_job_start(s, now, j);
    sc_sched_assign(s, now);
    return NULL;
}

void sc_sched_unplace(struct sc_sched *s, struct stage *st, struct task *t) {
    if (t->state != TASK_ON) return;
    sc_sched_end_suspension(s, st, t);
    s->execs.v[t->executor].busy -= t->slots;
    sc_sched_drop_report(st, t);
    s->execs.v[t->executor].express -= !t->slots;
    sc_sched_refresh(s, t->executor);
    st->wrote = true; /* whatever it left */
    s->counts.running--;
    if (t->rival.is_on) {
        sc_sched_swap_attempts(t);
        t->rival.is_on = false;
        return;
    }
    t->slots = 0;
    t->state = TASK_PENDING;
    st->n_on--;
    st->scan_from = SC_MIN(st->scan_from, (uint32_t)(t - st->tasks));
}

/* To the executors that run tasks of the stage. */
static void cancel_tasks(struct sc_sched *s, const struct job *j, const struct stage *st, const char *reason, bool if_fetching) {
    if (!st->n_on) return;
    bool *runs = calloc(s->execs.n, sizeof *runs);
    for (const struct task *t = st->tasks; runs && t < st->tasks + st->n_tasks; t++) {
        if (t->state == TASK_ON) runs[t->executor] = true;
        if (t->state == TASK_ON && t->rival.is_on) runs[t->rival.executor] = true;
    }
    Sc__CancelTasks m = SC__CANCEL_TASKS__INIT;
    m.epoch = s->limits.epoch;
    m.job = j->id;
    m.stage = st->wire;
    m.reason = (char *)(uintptr_t)reason;
    m.if_fetching = if_fetching;
    for (uint32_t x = 0; x < s->execs.n; x++) /* without memory everyone is told */
        if (s->execs.v[x].up && (!runs || runs[x])) s->act.send(s->act.arg, s->execs.v[x].id, SC_MSG_CancelTasks, &m.base);
    free(runs);
}

void sc_sched_stop_stage(struct sc_sched *s, sc_ms now, struct job *j, struct stage *st, const char *reason) {
    cancel_tasks(s, j, st, reason, false);
    for (uint32_t k = 0; k < st->n_tasks && st->n_on; k++) {
        while (st->tasks[k].state == TASK_ON) { /* twice if it has a rival */
            sc_sched_emit_task_killed(s, now, j, st, &st->tasks[k], reason);
            sc_sched_unplace(s, st, &st->tasks[k]);
        }
    }
}

void sc_sched_stop_fetches(struct sc_sched *s, struct job *j, const struct stage *st, const char *reason) {
    cancel_tasks(s, j, st, reason, true);
}

struct sc_error *sc_sched_describe_part(const struct sc_sched *s, struct job *j, struct task *t, struct sc_job_part *ret) {
    if (t->result.stored) {
        const struct place *p = &s->places.v[t->place];
        t->result.storage_id = sc_arena_strdup(&j->mem, p->id);
        t->result.host = sc_arena_strdup(&j->mem, p->host);
        t->result.port = p->port;
        if (!t->result.storage_id || !t->result.host) return sc_error_no_memory();
    }
    *ret = t->result;
    ret->share = sc_sched_share_of(j, t);
    return NULL;
}

static struct sc_error *give_result(struct sc_sched *s, struct job *j) {
    struct stage *last = &j->stages[j->n_stages - 1];
    struct sc_job_part *parts = SC_NEW_N(&j->mem, struct sc_job_part, last->n_tasks);
    SC_TRY_ALLOC(parts);
    for (uint32_t i = 0; i < last->n_tasks; i++) SC_TRY(sc_sched_describe_part(s, j, &last->tasks[i], &parts[i]));
    j->result = (struct sc_job_result){last->wire, last->attempt, last->n_tasks, parts, j->n_figures, j->figures};
    return NULL;
}

/* After DATASET_LOST the statement would run again, and repeat what its tasks have committed. */
static struct sc_error *forbid_repeating(const struct job *j, struct sc_error *e) {
    for (uint32_t i = 0; e && e->cls == SC_E_DATASET_LOST && i < j->n_stages; i++)
        for (uint32_t k = 0; j->stages[i].tasks && k < j->stages[i].n_tasks; k++)
            if (j->stages[i].tasks[k].may_have_committed)
                return sc_error_because(SC_ERR(JDBC_COMMIT_UNKNOWN, {"message", "its cached input was lost"}), e);
    return e;
}

void sc_sched_end(struct sc_sched *s, sc_ms now, struct job *j, struct sc_error *why) {
    why = forbid_repeating(j, why);
    if (j->ended) {
        sc_error_free(why);
        return;
    }
    if (!why) why = give_result(s, j);
    for (uint32_t i = 0; i < j->n_stages; i++) sc_sched_stop_stage(s, now, j, &j->stages[i], "the job has ended"); /* maps that nobody waits for any more too */
    for (struct stage *st = j->stages; st < j->stages + j->n_stages; st++)
        if (st->state == STAGE_RUNNING) st->state = STAGE_WAITING; /* a job that resumes for a lost result starts it anew */
    j->ended = true;
    j->repair.is_offered = false;
    j->repair.awaited = (struct pin){0};
    sc_sched_drop_merges(s, j);
    sc_sched_emit_job_end(s, now, j, why);
    s->act.done(s->act.arg, j->id, why ? NULL : &j->result, why);
}

void sc_sched_cancel(struct sc_sched *s, sc_ms now, uint32_t job, struct sc_error *why) {
    struct job *j = sc_sched_find_job(s, job);
    if (!j) {
        sc_error_free(why);
        return;
    }
    sc_sched_end(s, now, j, why);
    sc_sched_assign(s, now);
}

const struct sc_str *sc_sched_accumulator_updates(struct sc_sched *s, uint32_t job, size_t *ret_n) {
    const struct job *j = sc_sched_find_job(s, job);
    *ret_n = j && j->result.parts ? j->accumulator_updates.n : 0;
    return *ret_n ? j->accumulator_updates.v : NULL;
}

const struct sc_str *sc_sched_updates_before_failure(struct sc_sched *s, uint32_t job, size_t *ret_n) {
    const struct job *j = sc_sched_find_job(s, job);
    *ret_n = j && !j->result.parts ? j->accumulator_updates.n : 0;
    return *ret_n ? j->accumulator_updates.v : NULL;
}

void sc_sched_abort(struct sc_sched *s, sc_ms now, struct sc_error *why) {
    sc_error_free(s->over);
    s->over = why;
    for (struct job *j = s->jobs, *next; j; j = next) {
        next = j->next;
        if (!j->ended) sc_sched_end(s, now, j, sc_error_copy(why));
    }
}

/* Stages that wrote nothing, as those of small results, have no files to remove. */
static void forget_files(struct sc_sched *s, const struct job *j) {
    for (uint32_t i = 0, n; i < j->n_stages; i += SC_MAX(n, 1u)) {
        for (n = 0; i + n < j->n_stages && j->stages[i + n].wrote;) n++;
        if (n) s->act.forget(s->act.arg, j->id, j->first_wire + i, n);
    }
}

void sc_sched_release(struct sc_sched *s, uint32_t job) {
    struct job **at = &s->jobs;
    while (*at && (*at)->id != job) at = &(*at)->next;
    struct job *j = *at;
    if (!j) return;
    Sc__JobEnded m = SC__JOB_ENDED__INIT;
    m.job = j->id;
    m.first_stage = j->first_wire;
    m.n_stages = j->n_stages;
    for (uint32_t i = 0; i < j->n_stages; i++) sc_sched_stop_stage(s, s->now, j, &j->stages[i], "the job was released");
    if (!j->ended) {
        struct sc_error *why = SC_ERR(CANCELLED, {"reason", "the job was released"});
        j->ended = true;
        sc_sched_drop_merges(s, j);
        sc_sched_emit_job_end(s, s->now, j, why);
        sc_error_free(why);
    }
    for (uint32_t i = 0; i < s->execs.n; i++)
        if (s->execs.v[i].up) s->act.send(s->act.arg, s->execs.v[i].id, SC_MSG_JobEnded, &m.base);
    if (j->retention.level != SC_RETAIN_NOTHING && !j->result.parts)
        sc_sched_drop_shards(s, j->first_wire + j->n_stages - 1);
    forget_files(s, j);
    *at = j->next;
    s->counts.jobs--;
    free_job(s, j);
}

uint32_t sc_sched_find_place(const struct sc_sched *s, const char *id) {
    for (uint32_t i = 0; i < s->places.n; i++)
        if (!strcmp(s->places.v[i].id, id)) return i;
    return SC_NO_PLACE;
}

void sc_sched_epoch(struct sc_sched *s, uint64_t epoch) { s->limits.epoch = SC_MAX(s->limits.epoch, epoch); }

static struct place *need_place(struct sc_sched *s, const char *id) {
    uint32_t at = sc_sched_find_place(s, id);
    if (at != SC_NO_PLACE) return &s->places.v[at];
    struct place p = {.state = SC_STORAGE_ALIVE};
    snprintf(p.id, sizeof p.id, "%s", id);
    struct place *old = sc_sched_reusable_place(s);
    if (old) *old = p;
    return old ? old : sc_vec_push(&s->mem, &s->places, p);
}

/* An entry that no executor has; what jobs remember of its last owner is forgotten. */
static struct executor *need_entry(struct sc_sched *s) {
    uint32_t at = 0;
    while (at < s->execs.n && s->execs.v[at].up) at++;
    if (at / 64 == s->has_room.n && !sc_vec_push(&s->mem, &s->has_room, 0)) return NULL;
    if (at == s->execs.n) return sc_vec_push(&s->mem, &s->execs, (struct executor){0});
    for (struct job *j = s->jobs; j; j = j->next)
        for (struct stage *st = j->stages; st < j->stages + j->n_stages; st++) {
            if (at < st->plan_sent.n) st->plan_sent.v[at] = 0;
            if (at < st->places_sent.n) st->places_sent.v[at] = 0;
            for (uint32_t k = 0; k < st->n_tasks; k++)
                if (st->tasks[k].avoid == at) st->tasks[k].avoid = SC_NO_EXECUTOR;
        }
    return &s->execs.v[at];
}

static void move(struct sc_sched *s, sc_ms now, struct place *p, const char *host, uint16_t port) {
    const bool is_new = !p->host[0];
    p->heard = now;
    if (p->port == port && !strcmp(p->host, host)) return;
    sc_sched_readmit(s, p); /* it was started again */
    snprintf(p->host, sizeof p->host, "%s", host);
    p->port = port;
    p->moved = now;
    for (struct job *j = s->jobs; j && !is_new; j = j->next)
        for (uint32_t i = 0; i < j->n_stages; i++) j->stages[i].generation++; /* whoever needs the places is told anew */
}

static struct sc_error *keep_roots(struct sc_sched *s, struct place *p, const struct sc_sched_executor *e) {
    bool same = p->n_roots == e->n_roots;
    for (size_t i = 0; same && i < e->n_roots; i++) same = !strcmp(p->roots[i], e->roots[i]);
    if (same) return NULL;
    p->n_roots = 0;
    SC_TRY_ALLOC(p->roots = SC_NEW_N(&s->mem, char *, e->n_roots));
    for (size_t i = 0; i < e->n_roots; i++) SC_TRY_ALLOC(p->roots[i] = sc_arena_strdup(&s->mem, e->roots[i]));
    p->n_roots = e->n_roots;
    return NULL;
}

struct sc_error *sc_sched_executor_up(struct sc_sched *s, sc_ms now, const struct sc_sched_executor *e) {
    struct place *p = need_place(s, e->storage_id);
    SC_TRY_ALLOC(p);
    SC_TRY(keep_roots(s, p, e));
    move(s, now, p, e->blocks_host, e->blocks_port); /* a worker that came back may serve elsewhere */
    p->state = SC_STORAGE_ALIVE;
    struct executor *x = need_entry(s);
    SC_TRY_ALLOC(x);
    *x = (struct executor){.id = e->id, .slots = e->slots, .up = true, .place = (uint32_t)(p - s->places.v)};
    snprintf(x->host, sizeof x->host, "%s", e->host);
    sc_sched_refresh_all(s);
    s->counts.executors++;
    s->counts.slots += e->slots;
    sc_bus_emit(s->bus, &(struct sc_event){.type = SC_EV_EXECUTOR_ADDED, .at = now, .executor = e->id, .count = e->slots, .text = e->host,
                                           .executor_info = e->info});
    sc_sched_assign(s, now);
    return NULL;
}

/* The tasks that ran there go back to the queue. */
static void requeue(struct sc_sched *s, sc_ms now, struct job *j, uint32_t exec, const char *reason, bool at_fault) {
    for (uint32_t i = 0; i < j->n_stages && !j->ended; i++) {
        struct stage *st = &j->stages[i];
        for (uint32_t k = 0; k < st->n_tasks && !j->ended; k++) {
            struct task *t = &st->tasks[k];
            if (t->rival.is_on && t->rival.executor == exec) sc_sched_swap_attempts(t);
            if (t->state != TASK_ON || t->executor != exec) continue;
            sc_sched_emit_task_lost(s, now, j, st, t, reason);
            sc_sched_unplace(s, st, t);
            t->avoid = exec;
            if (!at_fault || t->state == TASK_ON) continue;
            sc_sched_note_failure(s, t, exec, false);
            t->blamed = s->execs.v[exec].id;
            if (++t->failures < s->limits.max_failures) continue;
            struct sc_error *why = SC_ERR(EXECUTOR_LOST, {"executor", SC_F("%u on %s", s->execs.v[exec].id, s->execs.v[exec].host)}, {"reason", reason});
            sc_sched_end(s, now, j, sc_error_because(SC_ERR(TASK_FAILED, {"task", SC_F("%u", k)}, {"stage", SC_F("%u", st->wire)},
                                                            {"failures", SC_F("%u", t->failures)}), why));
        }
    }
}

void sc_sched_executor_down(struct sc_sched *s, sc_ms now, uint32_t id, const char *reason, bool at_fault) {
    for (uint32_t x = 0; x < s->execs.n; x++) {
        struct executor *e = &s->execs.v[x];
        if (e->id != id || !e->up) continue;
        e->up = false;
        sc_sched_clear_shards(e);
        sc_sched_refresh(s, x);
        s->counts.executors--;
        s->counts.slots -= e->slots;
        sc_bus_emit(s->bus, &(struct sc_event){.type = SC_EV_EXECUTOR_REMOVED, .at = now, .executor = id, .text = reason});
        for (struct job *j = s->jobs, *next; j; j = next) {
            next = j->next;
            sc_sched_drop_merges(s, j);
            requeue(s, now, j, x, reason, at_fault);
        }
    }
    sc_sched_check_all_pins(s, now);
    sc_sched_assign(s, now);
}

void sc_sched_expect(struct sc_sched *s, uint32_t n) { s->n_expected = n; }

void sc_sched_executor_forgive(struct sc_sched *s, uint32_t id) {
    for (struct job *j = s->jobs; j; j = j->next)
        for (struct stage *st = j->stages; st < j->stages + j->n_stages; st++)
            for (uint32_t k = 0; k < st->n_tasks; k++) {
                struct task *t = &st->tasks[k];
                if (t->blamed != id) continue;
                t->failures--;
                t->blamed = UINT32_MAX;
            }
}

void sc_sched_storage(struct sc_sched *s, sc_ms now, const char *storage_id, enum sc_storage_state state) {
    uint32_t at = sc_sched_find_place(s, storage_id);
    if (at == SC_NO_PLACE || s->places.v[at].state == state) return;
    s->places.v[at].state = (uint8_t)state;
    if (state != SC_STORAGE_ALIVE && s->places.v[at].is_isolated) sc_sched_readmit(s, &s->places.v[at]); /* its silence explains that */
    sc_sched_refresh_all(s);
    if (state == SC_STORAGE_LOST) {
        sc_sched_lose_place(s, now, at);
        sc_sched_check_all_pins(s, now);
    }
    sc_sched_assign(s, now);
}

void sc_sched_moved(struct sc_sched *s, sc_ms now, const char *storage_id, const char *host, uint16_t port) {
    uint32_t at = sc_sched_find_place(s, storage_id);
    if (at == SC_NO_PLACE) return;
    move(s, now, &s->places.v[at], host, port);
    sc_sched_storage(s, now, storage_id, SC_STORAGE_ALIVE);
}

uint32_t sc_sched_oldest_stage(const struct sc_sched *s) { return s->jobs ? s->jobs->first_wire : s->next_wire; }

struct sc_sched_counts sc_sched_counts(const struct sc_sched *s) {
    struct sc_sched_counts c = s->counts;
    c.pending = 0;
    for (const struct job *j = s->jobs; j; j = j->next) c.unfinished_jobs += !j->ended;
    for (const struct job *j = s->jobs; j; j = j->next)
        for (uint32_t i = 0; i < j->n_stages && !j->ended; i++) {
            const struct stage *st = &j->stages[i];
            c.pending += st->n_tasks - st->n_done - st->n_on;
            if (st->cpus > 1) c.extra_slots += (uint64_t)(st->n_tasks - st->n_done) * (st->cpus - 1);
        }
    return c;
}
