/* What executors report of their tasks. */
#include "audit/audit.h"
#include "roles/common/proto/messages.h"
#include "roles/common/plan/explain.h"
#include "state.h"

/* Its process may have been killed, or be broken on that host only. */
static bool is_python_worker_failure(const struct sc_error *e) {
    return e->cls == SC_E_PYTHON_CRASHED || e->cls == SC_E_PYTHON_START || e->cls == SC_E_JAVA_CRASHED || e->cls == SC_E_JAVA_SETUP;
}

/* Errors that the statement or its data caused: another attempt would end alike, and the user wants to see them as they are. */
static bool is_final(const struct sc_error *e) {
    static const char *const classes[] = {"0A", "2", "3", "42", "54", "KD", "P0", "XXK"}; /* of SQLSTATE; XXK: Spark's that have no name yet */
    if (e->cls == SC_E_MEMORY_LIMIT || e->cls == SC_E_VALUE_MEMORY) return true; /* it would end so again */
    if (e->cls == SC_E_DATASET_LOST) return true; /* the dataset's owner repairs it and submits another job */
    if (e->cls == SC_E_PROTOBUF_MALFORMED) return true; /* Spark gives it the state of defects */
    for (size_t i = 0; i < SC_COUNTOF(classes); i++)
        if (!strncmp(sc_error_sqlstate(e), classes[i], strlen(classes[i]))) return true;
    return false;
}

/* Copies what the task gave: inline blocks, or where its output is stored. */
static struct sc_error *keep_result(struct job *j, struct task *t, const Sc__TaskStatus *u) {
    t->result = (struct sc_job_part){.stored = u->result_stored, .map = u->task, .attempt = u->attempt, .rows = u->result_rows};
    struct sc_str *blocks = SC_NEW_N(&j->mem, struct sc_str, u->n_result);
    SC_TRY_ALLOC(blocks);
    for (size_t i = 0; i < u->n_result; i++) {
        blocks[i] = sc_arena_str(&j->mem, (struct sc_str){(char *)u->result[i].data, u->result[i].len});
        SC_TRY_ALLOC(blocks[i].p);
    }
    t->result.blocks = blocks;
    t->result.n_blocks = (uint32_t)u->n_result;
    return NULL;
}

static struct sc_error *keep_accumulator_updates(struct job *j, struct task *t, const Sc__TaskStatus *u) {
    const struct sc_str updates = {(char *)u->accumulator_updates.data, u->accumulator_updates.len};
    const bool counts = !t->has_finished && updates.n;
    j->progress += !t->has_finished;
    t->has_finished = true;
    if (!counts)
        return NULL;
    const struct sc_str copy = sc_arena_str(&j->mem, updates);
    return copy.p && sc_vec_push(&j->mem, &j->accumulator_updates, copy) ? NULL : sc_error_no_memory();
}

static void finish_stage(struct sc_sched *s, sc_ms now, struct job *j, struct stage *st) {
    uint64_t bytes = 0;
    struct sc_error *e = sc_audit_rows(j, st);
    if (e) {
        sc_sched_end(s, now, j, e);
        return;
    }
    st->state = STAGE_DONE;
    st->was_read = true;
    for (uint32_t p = 0; p < st->plan->n_partitions; p++) bytes += st->part_bytes[p];
    sc_sched_emit_stage_end(s, now, j, st, NULL);
    sc_sched_sum_up(s, now, j, st, bytes);
    j->has_news = true;
    if (st == &j->stages[j->n_stages - 1] && !j->adaptive) sc_sched_end(s, now, j, NULL);
}

static void add_figures(struct job *j, const Sc__TaskStatus *u) {
    for (size_t i = 0; i < u->n_figures; i++) {
        const Sc__OpFigures *f = u->figures[i];
        if (f->op >= j->n_figures) continue;
        struct sc_op_figures *to = &j->figures[f->op];
        to->rows += f->rows;
        to->batches += f->batches;
        to->cpu_ns += f->cpu_ns;
        to->spilled += f->spilled;
        to->algorithms |= f->algorithms;
        to->peak = SC_MAX(to->peak, f->peak); /* of one task */
    }
}

static void finished(struct sc_sched *s, sc_ms now, struct job *j, struct stage *st, struct task *t, const Sc__TaskStatus *u) {
    const bool stored = st->plan->output != SC_OUT_RESULT || u->result_stored;
    const uint32_t place = s->execs.v[t->executor].place;
    const struct place *p = &s->places.v[place];
    if (st->plan->output == SC_OUT_RESULT ? stored && p->state == SC_STORAGE_LOST : sc_sched_has_lost_output(p)) {
        sc_sched_emit_task_lost(s, now, j, st, t, "its output cannot be reached");
        sc_sched_unplace(s, st, t); /* its output is gone already */
        if (t->pin.scan) sc_sched_give_up_shards(s, now, place);
        return;
    }
    sc_sched_stop_rival(s, now, j, st, t);
    const bool wrote = st->wrote || stored;
    const uint32_t scan_from = st->scan_from;
    sc_sched_unplace(s, st, t);
    st->scan_from = scan_from; /* it is not pending: or every status would walk all tasks that run */
    st->wrote = wrote; /* this one told all */
    t->place = stored ? place : SC_NO_PLACE;
    t->rows = u->result_rows;
    t->data_bytes = u->data_bytes;
    struct sc_error *e = keep_result(j, t, u);
    if (!e) e = sc_sched_add_sizes(j, st, t, u);
    if (!e) e = sc_audit_task(j, st, t, u);
    if (!e) e = keep_accumulator_updates(j, t, u);
    if (!e && st->plan->output == SC_OUT_RESULT && j->retention.level != SC_RETAIN_NOTHING && j->retention.level != SC_RETAIN_FILES)
        e = sc_sched_add_shard(&s->execs.v[t->executor], st->wire);
    if (st->plan->output != SC_OUT_RESULT && !t->bytes && !u->result_rows) t->place = SC_NO_PLACE; /* nobody needs to read it */
    if (e) {
        sc_sched_emit_task_end(s, now, j, st, t, u, e);
        sc_sched_end(s, now, j, e);
        return;
    }
    sc_sched_note_success(s, now, t);
    sc_sched_keep_affinity(s, t);
    t->duration_ms = (uint32_t)SC_MIN(now - t->started, (sc_ms)UINT32_MAX);
    t->state = TASK_DONE;
    st->input_bytes += u->n_metrics > SC_TM_INPUT_BYTES ? u->metrics[SC_TM_INPUT_BYTES] : 0;
    t->input_rows = sc_sched_input_rows(st->plan->root, u);
    t->result.executor = s->execs.v[t->executor].id;
    st->n_done++;
    s->counts.tasks_done++;
    add_figures(j, u);
    sc_sched_emit_task_end(s, now, j, st, t, u, NULL);
    sc_sched_compare_output(s, now, j, st, t, u->output_checksum);
    if (j->ended) return;
    sc_sched_offer_for_merging(s, j, st, t);
    if (st->n_done == st->n_tasks) finish_stage(s, now, j, st);
}

/* The stage of the block that a task could not read; NULL: no such block was ever made. */
static struct stage *lost_stage(struct sc_sched *s, const struct job *j, const Sc__TaskStatus *u) {
    struct job *owner = NULL;
    struct stage *in = u->n_lost_maps && u->n_lost_attempts ? sc_sched_stage_by_wire(s, u->lost_stage, &owner) : NULL;
    return in && owner == j && u->lost_maps[0] < in->n_tasks && sc_sched_find_place(s, u->lost_storage) != SC_NO_PLACE ? in : NULL;
}

/* What was made again in the meantime, or is served at another address since the task was informed, is not lost. */
static bool is_still_expected(const struct sc_sched *s, const struct stage *in, sc_ms informed, const Sc__TaskStatus *u) {
    const struct task *t = &in->tasks[u->lost_maps[0]];
    const uint32_t place = sc_sched_find_place(s, u->lost_storage);
    if (t->state != TASK_DONE || sc_sched_output_attempt(t) != u->lost_attempts[0] || s->places.v[place].moved > informed) return false;
    return !s->places.v[place].vacated || t->place == place; /* else it was handed over */
}

/* A block that the task needed is gone: not the task's fault. False: no such block was ever made. */
static bool fetch_failed(struct sc_sched *s, sc_ms now, struct job *j, sc_ms informed, uint32_t from, const struct sc_error *e, const Sc__TaskStatus *u) {
    struct stage *in = lost_stage(s, j, u);
    if (in && is_still_expected(s, in, informed, u) && (!u->lost_place || sc_sched_judge_link(s, now, from, sc_sched_find_place(s, u->lost_storage), e)))
        sc_sched_lose_map(s, now, j, in, u->lost_maps[0], u->lost_place);
    return in != NULL;
}

/* The task misses some input, or was told to stop fetching, and asks to wait. */
static void interrupted(struct sc_sched *s, sc_ms now, struct job *j, struct stage *st, struct task *t, const Sc__TaskStatus *u) {
    struct sc_error *e = sc_error_from_proto(u->error);
    bool is_curable = !u->n_lost_maps;
    if (u->n_lost_maps && e && fetch_failed(s, now, j, t->informed, s->execs.v[t->executor].place, e, u))
        is_curable = !is_still_expected(s, lost_stage(s, j, u), t->informed, u);
    sc_error_free(e);
    if (!j->ended && t->state == TASK_ON && t->attempt == u->attempt) sc_sched_suspend(s, j, st, t, is_curable);
}

/* It says nothing of the executor. A task may have many partitions, each of which would be a task in Spark, so its count starts again when
 * it gets further. */
static bool retries_exception(const struct sc_sched *s, struct task *t, const struct sc_error *e) {
    const char *said = sc_error_param(e, SC_STR("morsel"));
    if (!said || s->limits.fails_fast) return false;
    const uint64_t morsel = strtoull(said, NULL, 10);
    t->exceptions = morsel > t->raised_morsel ? 1 : t->exceptions + 1;
    t->raised_morsel = SC_MAX(t->raised_morsel, morsel);
    return t->exceptions < s->limits.max_failures;
}

static void failed(struct sc_sched *s, sc_ms now, struct job *j, struct stage *st, struct task *t, const Sc__TaskStatus *u) {
    struct sc_error *e = sc_error_from_proto(u->error);
    const uint32_t executor = t->executor, place = s->execs.v[executor].place;
    const sc_ms informed = t->informed;
    const bool may_recover = sc_sched_judge_disk(s, now, place, e) && (!is_final(e) || is_python_worker_failure(e));
    sc_sched_emit_task_end(s, now, j, st, t, u, e);
    sc_sched_unplace(s, st, t);
    t->avoid = executor;
    s->counts.tasks_failed++;
    t->may_have_committed &= !u->committed_nothing;
    if (sc_sched_would_repeat_commit(st, t)) {
        sc_error_free(keep_accumulator_updates(j, t, u));
        sc_sched_end(s, now, j, e);
        return;
    }
    if (e->cls == SC_E_FETCH_FAILED && u->n_lost_maps && fetch_failed(s, now, j, informed, place, e, u)) {
        if (t->pin.scan && s->places.v[place].is_isolated) sc_sched_give_up_shards(s, now, place);
        sc_error_free(e);
        return;
    }
    if (e->cls == SC_E_MEMORY_LIMIT && sc_sched_free_suspended_memory(s, executor)) {
        sc_error_free(e);
        return;
    }
    if (st->is_barrier && st->attempt + 1 >= s->limits.max_stage_attempts) { /* whichever task has failed each time */
        sc_sched_end(s, now, j, e);
        return;
    }
    if (sc_is_function_exception(e) && retries_exception(s, t, e)) {
        sc_error_free(e);
        return;
    }
    t->failures++;
    sc_sched_note_failure(s, t, executor, true);
    const bool is_exhausted = t->failures >= s->limits.max_failures && t->state != TASK_ON;
    if (e->cls == SC_E_DISK_FULL && (!may_recover || is_exhausted)) sc_sched_forgive_disks(s);
    if (!may_recover || (is_exhausted && is_python_worker_failure(e))) {
        sc_sched_end(s, now, j, e);
    } else if (is_exhausted) {
        sc_sched_end(s, now, j, sc_error_because(SC_ERR(TASK_FAILED, {"task", SC_F("%u", u->task)}, {"stage", SC_F("%u", st->wire)},
                                                        {"failures", SC_F("%u", t->failures)}), e));
    } else {
        if (t->pin.scan) sc_sched_give_up_shards(s, now, place);
        sc_error_free(e);
    }
}

static void cancelled(struct sc_sched *s, sc_ms now, struct job *j, struct stage *st, struct task *t, const Sc__TaskStatus *u) {
    sc_sched_emit_task_killed(s, now, j, st, t, "its executor has stopped it");
    t->may_have_committed &= !u->committed_nothing;
    sc_sched_unplace(s, st, t);
}

void sc_sched_status(struct sc_sched *s, sc_ms now, uint32_t executor, const Sc__StatusUpdate *m) {
    s->now = now;
    sc_sched_note_status(s, executor);
    for (size_t i = 0; i < m->n_tasks; i++) {
        const Sc__TaskStatus *u = m->tasks[i];
        struct job *j = NULL;
        struct stage *st = sc_sched_stage_by_wire(s, u->stage, &j);
        if (!st) s->act.forget(s->act.arg, u->job, u->stage, 1); /* it may have written after its files were removed */
        if (!st || j->ended || u->stage_attempt != st->attempt || u->task >= st->n_tasks) continue;
        struct task *t = &st->tasks[u->task];
        if (t->rival.is_on && t->rival.attempt == u->attempt) sc_sched_swap_attempts(t);
        if (t->state != TASK_ON || t->attempt != u->attempt || s->execs.v[t->executor].id != executor) continue; /* an older attempt */
        if (u->state == SC__TASK_STATE__TASK_RUNNING) {
            interrupted(s, now, j, st, t, u);
            continue;
        }
        st->n_ran++;
        st->ran_ms += SC_MIN(u->run_ms, (uint64_t)UINT32_MAX);
        if (u->state == SC__TASK_STATE__TASK_FINISHED)
            finished(s, now, j, st, t, u);
        else if (u->state == SC__TASK_STATE__TASK_FAILED)
            failed(s, now, j, st, t, u);
        else if (u->state == SC__TASK_STATE__TASK_CANCELLED)
            cancelled(s, now, j, st, t, u);
    }
    sc_sched_assign(s, now);
}
