/* Map output that is lost. Exactly the tasks that made it run again, and those that have yet to read it wait for them. If the
 * stage is not determinate and a checksum shows that rows now fall elsewhere, everything downstream starts over. */
#include "state.h"

bool sc_sched_reads(const struct stage *st, uint32_t input) {
    for (uint32_t i = 0; i < st->n_inputs; i++)
        if (st->inputs[i] == input) return true;
    return false;
}

static void undo(struct stage *st, struct task *t) {
    if (t->state != TASK_DONE) return;
    t->state = TASK_PENDING;
    t->merged = (struct merged_output){0};
    t->merging = 0;
    st->n_done--;
    st->scan_from = SC_MIN(st->scan_from, (uint32_t)(t - st->tasks));
    sc_sched_remove_sizes(st, t);
}

void sc_sched_restart(struct sc_sched *s, sc_ms now, struct job *j, struct stage *st, const char *reason) {
    sc_sched_stop_stage(s, now, j, st, "the stage is being retried");
    sc_sched_emit_stage_cancelled(s, now, j, st, reason);
    sc_sched_reset_barrier(st);
    for (uint32_t i = 0; i < st->n_tasks; i++) undo(st, &st->tasks[i]);
    st->audit.is_void = false;
    st->attempt++;
    st->generation++;
    st->state = STAGE_WAITING;
    for (size_t i = 0; i < st->plan_sent.n; i++) st->plan_sent.v[i] = 0;
}

/* All that has read the stage, directly or not. False when memory is exhausted. */
static bool restart_downstream(struct sc_sched *s, sc_ms now, struct job *j, uint32_t from) {
    bool *again = SC_NEW_N(&j->mem, bool, j->n_stages);
    if (!again) return false;
    for (uint32_t i = from; i < j->n_stages; i++) {
        struct stage *st = &j->stages[i];
        again[i] = i == from;
        for (uint32_t k = 0; k < st->n_inputs; k++) again[i] |= again[st->inputs[k]];
        st->was_read &= !again[i];
        if (again[i] && i != from && st->tasks) sc_sched_restart(s, now, j, st, "its input was lost, and has changed in being recomputed");
    }
    return true;
}

void sc_sched_compare_output(struct sc_sched *s, sc_ms now, struct job *j, struct stage *st, struct task *t, uint64_t checksum) {
    const bool has_changed = st->was_read && !st->plan->determinate && checksum != t->checksum;
    t->checksum = checksum;
    if (!has_changed) return;
    if (!restart_downstream(s, now, j, (uint32_t)(st - j->stages)))
        sc_sched_end(s, now, j, sc_error_no_memory());
    else if (j->given && j->stages[j->n_stages - 1].attempt != j->result.stage_attempt)
        sc_sched_end(s, now, j, SC_ERR(JOB_ABORTED, {"reason", "part of the result was lost, and recomputing it has changed rows that were already returned"}));
}

/* Losing the output of one task again and again while the job gets no further has a cause that another attempt does not cure. Each
 * time that it has got further than ever before counting begins anew: so a long job outlives any number of faults, and yet every
 * job ends. Counting by stage would not do, since many machines may come and go while one long task runs. */
static bool is_hopeless(struct sc_sched *s, struct job *j, struct stage *st, const uint32_t *maps, uint32_t n) {
    uint32_t done = 0, most = 0;
    for (uint32_t i = 0; i < j->n_stages; i++) done += j->stages[i].n_done;
    j->progress += done > j->furthest;
    j->furthest = SC_MAX(j->furthest, done);
    for (uint32_t i = 0; i < n && st->state == STAGE_DONE; i++) { /* else: more of the same loss */
        const uint32_t losses = sc_sched_count_setback(j, &st->tasks[maps[i]].lost_outputs);
        most = SC_MAX(most, losses);
    }
    return most >= s->limits.max_stage_attempts;
}

static void make_again(struct job *j, struct stage *st, const uint32_t *maps, uint32_t n) {
    uint32_t index = (uint32_t)(st - j->stages);
    for (uint32_t i = 0; i < n; i++) undo(st, &st->tasks[maps[i]]);
    st->generation++;
    st->state = STAGE_WAITING;
    for (uint32_t i = index + 1; i < j->n_stages; i++)
        if (sc_sched_reads(&j->stages[i], index) && j->stages[i].state == STAGE_RUNNING) j->stages[i].state = STAGE_WAITING;
}

/* What tasks of the stage left at a place; `only`: one of them with those that it is merged with, or all of them with SC_NO_PLACE. */
static void lose(struct sc_sched *s, sc_ms now, struct job *j, struct stage *st, uint32_t place, uint32_t only) {
    struct sc_arena scratch = {0};
    uint32_t n = 0, *maps = SC_NEW_N(&scratch, uint32_t, st->n_done);
    const uint32_t merged = only == SC_NO_PLACE ? 0 : st->tasks[only].merged.attempt;
    for (uint32_t k = 0; k < st->n_tasks && maps; k++) {
        const struct task *t = &st->tasks[k];
        if (t->state == TASK_DONE && t->place == place && (only == SC_NO_PLACE || only == k || (merged && t->merged.attempt == merged))) maps[n++] = k;
    }
    const struct place *p = &s->places.v[place];
    const char *where = p->id;
    if (n) {
        s->counts.blocks_lost += n;
        sc_bus_emit(s->bus, &(struct sc_event){.type = SC_EV_BLOCKS_LOST, .at = now, .job = j->event_id, .stage = st->wire, .count = n, .text = where});
    }
    if (!maps)
        sc_sched_end(s, now, j, sc_error_no_memory());
    else if (n && is_hopeless(s, j, st, maps, n))
        sc_sched_end(s, now, j, SC_ERR(JOB_ABORTED, {"reason", SC_F("stage %u lost its shuffle output %u times, most recently in %s on %s", st->wire,
                                                                    s->limits.max_stage_attempts, p->n_roots ? p->roots[0] : where, p->host)}));
    else if (n)
        make_again(j, st, maps, n);
    sc_arena_free(&scratch);
}

void sc_sched_lose_map(struct sc_sched *s, sc_ms now, struct job *j, struct stage *st, uint32_t map, bool whole_place) {
    uint32_t place = st->tasks[map].place;
    if (j->ended || st->tasks[map].state != TASK_DONE || place == SC_NO_PLACE) return;
    bool again = st->lost_place == place; /* one after another: more will be missing there */
    st->lost_place = place;
    lose(s, now, j, st, place, whole_place || again ? SC_NO_PLACE : map);
}

/* Whether anything still to run reads the stage: output that nobody needs is not made again. */
static bool needed(const struct job *j, uint32_t index) {
    bool is = index == j->n_stages - 1;
    for (uint32_t i = index + 1; i < j->n_stages; i++) is |= sc_sched_reads(&j->stages[i], index) && j->stages[i].state != STAGE_DONE;
    return is;
}

void sc_sched_lose_place(struct sc_sched *s, sc_ms now, uint32_t place) {
    for (struct job *j = s->jobs, *next; j; j = next) {
        next = j->next;
        for (uint32_t i = j->n_stages; i-- > 0 && !j->ended;) { /* readers first: then `needed` knows what must run again */
            struct stage *st = &j->stages[i];
            uint32_t was = st->generation;
            if (st->state != STAGE_DONE || needed(j, i)) lose(s, now, j, st, place, SC_NO_PLACE);
            if (st->generation == was) continue;
            for (uint32_t r = i + 1; r < j->n_stages; r++) /* they would wait for a place that says nothing */
                if (sc_sched_reads(&j->stages[r], i)) sc_sched_stop_fetches(s, j, &j->stages[r], "its shuffle input was lost");
        }
    }
}

bool sc_sched_inputs_there(struct sc_sched *s, sc_ms now, struct job *j, struct stage *st) {
    bool there = true;
    for (uint32_t i = 0; i < st->n_inputs; i++) {
        struct stage *in = &j->stages[st->inputs[i]];
        for (uint32_t p = 0; p < s->places.n && !j->ended; p++)
            if (sc_sched_has_lost_output(&s->places.v[p])) lose(s, now, j, in, p, SC_NO_PLACE);
        there &= in->state == STAGE_DONE;
    }
    return there && !j->ended;
}

void sc_sched_result_lost(struct sc_sched *s, sc_ms now, uint32_t job, uint32_t part, bool given) {
    struct job *j = s->jobs;
    while (j && j->id != job) j = j->next;
    if (!j || !j->ended || part >= j->result.n_parts) return;
    struct stage *last = &j->stages[j->n_stages - 1];
    const struct task *t = &last->tasks[part];
    const struct place *p = t->place == SC_NO_PLACE ? NULL : &s->places.v[t->place];
    j->ended = false;
    j->given |= given;
    if (p && p->state != SC_STORAGE_LOST && (p->port != t->result.port || strcmp(p->host, t->result.host) != 0)) {
        sc_sched_end(s, now, j, NULL); /* it is served at another address now */
    } else {
        j->event_id = s->next_job++;
        j->started = now;
        sc_sched_emit_job_start(s, now, j);
        sc_sched_lose_map(s, now, j, last, part, p && p->state != SC_STORAGE_ALIVE);
    }
    sc_sched_assign(s, now);
}
