/* A job whose tasks need lost shards waits while its owner computes them again, and its other tasks go on.
 *
 * Its plan stays as it is and keeps naming the first shards. A task that would read a lost one gets splits of its own,
 * which name the shard that has taken its place. */
#include "relocation.h"

#include "roles/common/proto/messages.h"
#include "roles/driver/scheduler/state.h"

#define VAIN_WAITS_MAX 8u /* for the shards of one task, while the job gets no further */

enum outcome { MOVED, STILL_LOST, UNUSABLE, NO_MEMORY };

static struct sc_str key_of(const struct sc_shard_id *id) {
    return (struct sc_str){(const char *)id, sizeof *id};
}

static void end_with_loss(struct sc_sched *s, sc_ms now, struct job *j, struct pin pin) {
    sc_sched_end(s, now, j,
                 SC_ERR(DATASET_LOST, {"name", SC_F(SC_STR_FMT, SC_STR_ARG(pin.scan->scan.name))},
                        {"partition", SC_F("%" PRIu32, pin.partition)}, {"executor", SC_F("%" PRIu32, pin.executor)}));
}

static bool is_stranded(const struct sc_sched *s, const struct task *t) {
    return t->pin.scan && t->state != TASK_DONE && !sc_sched_holds_shards(s, t->pin.executor);
}

/* ---- moving a task ---- */

static bool may_read_in_other_order(const struct job *j, const struct stage *st, const struct task *t) {
    const bool must_repeat_output = j->n_shares || (st->was_read && t->has_finished);
    return st->plan->order_use == SC_ORDER_IGNORED || (st->plan->order_use == SC_ORDER_MATTERS && !must_repeat_output);
}

/* A shard whose rows have another order must be read whole. `*next` counts its partitions that the task has read. */
static bool translate(const struct sc_shard_move *m, uint32_t *next, struct sc_shard_partition *p) {
    const uint64_t end = p->first + p->count;
    if (p->first != m->before[*next].first)
        return false;
    *p = (struct sc_shard_partition){p->number, m->after[*next].first};
    for (; *next < m->n_partitions && m->before[*next].first < end; ++*next) {
        p->count += m->after[*next].count;
        p->rows += m->after[*next].rows;
        p->bytes += m->after[*next].bytes;
    }
    *next %= m->n_partitions;
    return true;
}

static bool repack(struct sc_arena *a, const struct sc_dataset_split *from, struct sc_split *split) {
    struct sc_split packed;
    if (!sc_dataset_split_pack(a, from, &packed))
        return false;
    split->partition = packed.partition;
    split->rows = packed.rows;
    split->file_size = packed.file_size;
    return true;
}

/* Without `to`, it only finds the outcome. */
static enum outcome move_splits(const struct sc_sched *s, struct job *j, const struct stage *st, struct task *t,
                                struct sc_split *to) {
    const struct sc_shard_move *begun = NULL;
    uint32_t holder = SC_NO_EXECUTOR, next = 0;
    for (uint32_t i = t->split_from; i < t->split_to; i++) {
        struct sc_dataset_split split;
        if (to)
            to[i - t->split_from] = st->splits[i];
        if (!sc_dataset_split_unpack(&st->splits[i], &split) || split.medium != SC_MEDIUM_EXECUTOR)
            continue;
        const struct sc_shard_move *m = sc_map_get(&j->repair.moves, key_of(&split.shard));
        if (!m || !sc_sched_holds_shards(s, m->executor))
            return STILL_LOST;
        if ((holder != SC_NO_EXECUTOR && holder != m->executor) || (next && m != begun))
            return UNUSABLE;
        if (m->n_partitions && !(may_read_in_other_order(j, st, t) && translate(m, &next, &split.partition)))
            return UNUSABLE;
        begun = m;
        holder = split.executor = m->executor;
        split.shard = m->to;
        if (to && !repack(&j->mem, &split, &to[i - t->split_from]))
            return NO_MEMORY;
    }
    if (to) {
        t->moved_splits = to;
        t->pin.executor = holder;
    }
    return next ? UNUSABLE : MOVED;
}

static enum outcome move_task(const struct sc_sched *s, struct job *j, const struct stage *st, struct task *t) {
    const enum outcome outcome = move_splits(s, j, st, t, NULL);
    if (outcome != MOVED)
        return outcome;
    struct sc_split *splits = SC_NEW_N(&j->mem, struct sc_split, t->split_to - t->split_from);
    return splits ? move_splits(s, j, st, t, splits) : NO_MEMORY;
}

/* ---- waiting ---- */

static void await_repair(struct sc_sched *s, sc_ms now, struct job *j, struct task *t) {
    if (sc_sched_awaits_repair(j))
        return;
    if (sc_sched_count_setback(j, &t->lost_shards) > VAIN_WAITS_MAX) {
        end_with_loss(s, now, j, t->pin);
        return;
    }
    j->repair.awaited = t->pin;
    s->act.lacks_shards(s->act.arg, j->id);
}

bool sc_sched_check_pins(struct sc_sched *s, sc_ms now, struct job *j, struct stage *st) {
    for (struct task *t = st->tasks; t < st->tasks + st->n_tasks && !j->ended; t++) {
        if (!is_stranded(s, t))
            continue;
        const enum outcome outcome = j->repair.is_offered && !st->plan->gang ? move_task(s, j, st, t) : UNUSABLE;
        if (outcome == NO_MEMORY)
            sc_sched_end(s, now, j, sc_error_no_memory());
        else if (outcome == UNUSABLE)
            end_with_loss(s, now, j, t->pin);
        else if (outcome == STILL_LOST)
            await_repair(s, now, j, t);
        else if (t->state == TASK_ON) /* at a place that was given up, and may never answer */
            sc_sched_stop_attempt(s, now, j, st, t, "its cached input has moved");
    }
    return !j->ended;
}

static void check_job(struct sc_sched *s, sc_ms now, struct job *j) {
    for (uint32_t i = 0; i < j->n_stages && !j->ended; i++)
        if (j->stages[i].state == STAGE_RUNNING)
            sc_sched_check_pins(s, now, j, &j->stages[i]);
}

void sc_sched_check_all_pins(struct sc_sched *s, sc_ms now) {
    for (struct job *j = s->jobs, *next; j; j = next) {
        next = j->next;
        check_job(s, now, j);
    }
}

/* ---- the owner ---- */

static bool add_shards(struct sc_arena *a, const struct stage *st, const struct task *t, struct sc_shard_ids *to) {
    for (uint32_t i = t->split_from; i < t->split_to; i++) {
        struct sc_dataset_split split;
        if (!sc_dataset_split_unpack(&st->splits[i], &split) || split.medium != SC_MEDIUM_EXECUTOR)
            continue;
        const bool is_known = to->n && sc_shard_id_eq(&to->v[to->n - 1], &split.shard);
        if (!is_known && !sc_vec_push(a, to, split.shard))
            return false;
    }
    return true;
}

struct sc_error *sc_sched_lost_shards(struct sc_sched *s, uint32_t job, struct sc_arena *a, struct sc_shard_ids *ret) {
    const struct job *j = sc_sched_find_job(s, job);
    *ret = (struct sc_shard_ids){0};
    for (uint32_t i = 0; j && !j->ended && i < j->n_stages; i++) {
        const struct stage *st = &j->stages[i];
        for (const struct task *t = st->tasks; st->state == STAGE_RUNNING && t < st->tasks + st->n_tasks; t++)
            if (is_stranded(s, t) && !add_shards(a, st, t, ret))
                return sc_error_no_memory();
    }
    return NULL;
}

void sc_sched_relocate(struct sc_sched *s, sc_ms now, uint32_t job, const struct sc_relocation *r,
                       const struct sc_conf *settings) {
    struct job *j = sc_sched_find_job(s, job);
    if (!j || j->ended || !sc_sched_awaits_repair(j))
        return;
    if (r->has_failed)
        end_with_loss(s, now, j, j->repair.awaited);
    for (size_t i = 0; i < r->moves.n && !j->ended; i++)
        if (!sc_map_put(&j->mem, &j->repair.moves, key_of(&r->moves.v[i].from), &r->moves.v[i]))
            sc_sched_end(s, now, j, sc_error_no_memory());
    j->repair.awaited = (struct pin){0};
    j->settings = settings;
    check_job(s, now, j);
    sc_sched_assign(s, now);
}
