/* Placing tasks: stages whose inputs are complete start, and free slots are filled in order of job (or as fair.c says), stage and task. What one
 * executor gets in a round goes out as one message. */
#include "roles/common/proto/messages.h"
#include "state.h"

enum { QUEUE_MS = 10, QUEUE_MAX = 64 };
enum { DELAYED_MAX = 512 }; /* tasks that one round passes over for want of a local slot */
enum { LAUNCH_BYTES = 8 << 20 }; /* of splits, after which another message begins */
enum { INLINE_ALL = 64 << 20, INLINE_MIN = 4 << 10, INLINE_MAX = 1 << 20 }; /* bytes of results that come with statuses: of a job, of a task */

static bool takes_turns(const struct sc_sched *s) {
    return s->limits.fair.is_on && (!s->limits.fair.is_by_user || s->is_contended);
}

/* How many tasks of a stage a slot may have at a time. Short ones queue up there, or it would wait for a message after each: as many
 * as take QUEUE_MS, but of what is left at most half is shared out, so that all slots end together. */
static uint32_t depth(const struct sc_sched *s, const struct job *j, const struct stage *st) {
    if (takes_turns(s)) return 1; /* a queue would keep the slot from other jobs */
    if (s->forbids_queues) return 1; /* an executor would run them in slots that are taken or reserved */
    if (sc_sched_is_awaited(j, st)) return 1; /* the task before it may be waiting for it */
    if (st->plan->gang || st->dataset || !st->n_ran) return 1; /* splits of a dataset may carry its rows */
    uint64_t more = QUEUE_MS * st->n_ran / SC_MAX(st->ran_ms, (uint64_t)1), share = (st->n_tasks - st->n_done - st->n_on) / (2 * SC_MAX(s->counts.slots, 1u));
    return 1 + (uint32_t)SC_MIN(SC_MIN(more, share), (uint64_t)QUEUE_MAX - 1);
}

static bool usable(const struct sc_sched *s, const struct executor *e, uint32_t each) {
    return e->busy < e->slots * each && sc_sched_is_available(s, e);
}

/* How far from the cursor, and at least k, the next executor is whose slots have fewer than `each` tasks; s->execs.n: none is. */
static uint32_t next_usable(const struct sc_sched *s, uint32_t k, uint32_t each) {
    const uint32_t n = (uint32_t)s->execs.n;
    while (k < n) {
        const uint32_t i = (s->cursor + k) % n;
        const uint64_t bits = each > 1 ? usable(s, &s->execs.v[i], each) : s->has_room.v[i / 64] >> i % 64;
        if (bits) return SC_MIN(k + (uint32_t)__builtin_ctzll(bits), n);
        k += each > 1 ? 1 : SC_MIN(64 - i % 64, n - i);
    }
    return n;
}

/* For a task that occupies several slots. */
static uint32_t choose_wide(const struct sc_sched *s, const struct stage *st, const struct task *t) {
    uint32_t found = SC_NO_EXECUTOR;
    for (uint32_t i = 0; i < s->execs.n; i++) {
        const struct executor *e = &s->execs.v[i];
        if (!sc_sched_is_available(s, e) || sc_sched_free_slots(e) < st->cpus) continue;
        if (i != t->avoid && sc_sched_locality(st, t, e) != SC_ANY_HOST) return i;
        if (found == SC_NO_EXECUTOR || found == t->avoid) found = i;
    }
    return found;
}

/* The executor for a task: one that has its file, else the next free one in turn; the one it left last only when
 * no other is free. `each`: tasks a slot may have. SC_NO_EXECUTOR: none is free. */
static uint32_t choose(struct sc_sched *s, const struct stage *st, const struct task *t, uint32_t each) {
    uint32_t n = (uint32_t)s->execs.n, found = SC_NO_EXECUTOR, last = SC_NO_EXECUTOR;
    if (t->pin.scan) {
        uint32_t holder = sc_sched_find_holder(s, t->pin.executor);
        if (holder == SC_NO_EXECUTOR) return holder;
        const struct executor *e = &s->execs.v[holder]; /* even if it is excluded */
        if (st->cpus > 1 && sc_sched_free_slots(e) < SC_MIN(st->cpus, e->slots)) return SC_NO_EXECUTOR;
        return e->busy < e->slots * each && !e->is_draining && s->places.v[e->place].state == SC_STORAGE_ALIVE ? holder : SC_NO_EXECUTOR;
    }
    if (st->cpus > 1) return choose_wide(s, st, t);
    const uint32_t preferred = sc_sched_preferred(s, t);
    if (preferred != SC_NO_EXECUTOR && usable(s, &s->execs.v[preferred], each)) return preferred;
    const uint32_t best_rank = sc_sched_best_rank(s, t);
    for (uint32_t k = next_usable(s, 0, each); k < n; k = next_usable(s, k + 1, each)) {
        uint32_t i = (s->cursor + k) % n;
        if (!sc_sched_suits(t, &s->execs.v[i], best_rank)) continue;
        if (i == t->avoid) {
            last = i;
            continue;
        }
        if (found == SC_NO_EXECUTOR) found = i;
        if (sc_sched_locality(st, t, &s->execs.v[i]) != SC_ANY_HOST) {
            found = i;
            break;
        }
    }
    if (found == SC_NO_EXECUTOR) found = last;
    if (found != SC_NO_EXECUTOR) s->cursor = (found + 1) % n;
    return found;
}

/* An entry by executor in a growing vector; NULL when memory is exhausted. */
#define BY_EXECUTOR(mem, vec, i) \
    (widen((mem), (void **)&(vec)->v, &(vec)->n, &(vec)->cap, (i)) ? &(vec)->v[i] : NULL)

static bool widen(struct sc_arena *a, void **v, size_t *n, size_t *cap, uint32_t i) {
    while (*cap <= i) {
        uint32_t *p = sc_vec_grow_(a, *v, *n, cap, sizeof *p);
        if (!p) return false;
        *v = p;
    }
    while (*n <= i) ((uint32_t *)*v)[(*n)++] = 0;
    return true;
}

bool sc_sched_prepare(struct sc_sched *s, struct job *j, struct stage *st, uint32_t exec) {
    for (uint32_t i = 0; i < st->n_inputs; i++) {
        struct stage *in = &j->stages[st->inputs[i]];
        uint32_t *known = BY_EXECUTOR(&j->mem, &in->places_sent, exec);
        if (!known) return false;
        if (*known != in->generation + 1 && !sc_sched_send_locations(s, j, in, exec)) return false;
        *known = in->generation + 1;
    }
    uint32_t *sent = BY_EXECUTOR(&j->mem, &st->plan_sent, exec);
    if (!sent) return false;
    if (!*sent) sc_sched_send_plan(s, j, st, exec);
    *sent = 1;
    return true;
}

struct launch { /* the tasks that one executor gets in this round */
    struct launch *next;
    uint32_t exec;
    SC_VEC(Sc__TaskDescriptor *) tasks;
};

struct round {
    struct sc_arena mem;
    struct launch *first, *last;
    struct job *starved; /* of memory for a task's launch */
    struct job *repeating; /* would have to start a task again that may have committed */
    uint64_t quota; /* tasks that may still start */
    bool is_reserved; /* the free slots are kept for a stage that waits for more */
};

static bool add_launch(struct sc_sched *s, struct round *to, uint32_t exec, Sc__TaskDescriptor *d) {
    struct executor *e = &s->execs.v[exec];
    if (!e->launch) {
        if (!(e->launch = SC_NEW(&to->mem, struct launch))) return false;
        e->launch->exec = exec;
        *(to->last ? &to->last->next : &to->first) = e->launch;
        to->last = e->launch;
    }
    struct launch grown = *e->launch; /* a vector that fails to grow is unusable */
    if (!sc_vec_push(&to->mem, &grown.tasks, d)) return false;
    *e->launch = grown;
    return true;
}

static bool describe(const struct sc_sched *s, struct sc_arena *a, struct job *j, struct stage *st, uint32_t index, Sc__TaskDescriptor *d) {
    const struct task *t = &st->tasks[index];
    sc__task_descriptor__init(d);
    d->job = j->id;
    d->first_stage = j->first_wire;
    d->stage = st->wire;
    d->stage_attempt = st->attempt;
    d->task = index;
    d->attempt = t->attempt;
    d->width = SC_MAX((st->plan->gang && j->allowance ? s->execs.v[t->executor].slots : t->slots) / st->cpus, 1u);
    d->express = !t->slots;
    d->skew_input = t->piece.input;
    d->map_from = t->piece.map_from;
    d->map_to = t->piece.map_to;
    d->union_branch = t->piece.branch;
    d->size_entries = sc_sched_size_entries(st);
    const uint32_t inline_all = s->limits.inline_bytes ? s->limits.inline_bytes : INLINE_ALL;
    d->inline_bytes = SC_MIN(SC_MAX(inline_all / st->n_tasks, (uint32_t)INLINE_MIN), (uint32_t)INLINE_MAX);
    d->plan_hash = (ProtobufCBinaryData){sizeof st->hash, st->hash};
    d->n_partitions = t->part_to - t->part_from;
    d->partitions = SC_NEW_N(a, uint32_t, d->n_partitions);
    d->n_splits = t->split_to - t->split_from;
    d->splits = SC_NEW_N(a, ProtobufCBinaryData, d->n_splits);
    d->reports_progress = true;
    if (!d->partitions || !d->splits || !sc_sched_expect_reads(a, j, st, t, d)) return false;
    for (uint32_t p = 0; p < d->n_partitions; p++) d->partitions[p] = t->part_from + p;
    for (uint32_t i = 0; i < d->n_splits; i++) {
        struct sc_buf b = {0};
        sc_split_encode(&b, t->moved_splits ? &t->moved_splits[i] : &st->splits[t->split_from + i]);
        char *copy = b.failed ? NULL : sc_arena_strndup(a, (const char *)b.p, b.n);
        d->splits[i] = (ProtobufCBinaryData){b.n, (uint8_t *)copy};
        sc_buf_free(&b);
        if (!copy) return false;
    }
    return true;
}

/* Starts an attempt on executor x; of a task that runs already, a rival. False: memory is short, or `to->repeating`. */
static bool start_attempt(struct sc_sched *s, sc_ms now, struct round *to, struct job *j, struct stage *st, uint32_t index, uint32_t x, bool express) {
    struct task *t = &st->tasks[index];
    if (sc_sched_would_repeat_commit(st, t)) {
        to->repeating = j;
        return false;
    }
    if (!sc_sched_prepare(s, j, st, x)) return false;
    struct executor *e = &s->execs.v[x];
    Sc__TaskDescriptor *d = SC_NEW(&to->mem, Sc__TaskDescriptor);
    struct task next = *t;
    next.rival = (struct rival){t->state == TASK_ON, t->attempt, t->executor, t->started, t->label};
    next.attempt = next.launches++;
    next.executor = x;
    next.slots = express ? 0 : st->plan->gang ? e->slots - e->busy : SC_MIN(st->cpus, e->slots);
    next.label = (struct attempt_label){s->next_attempt, next.slots, next.rival.is_on};
    next.started = next.informed = now;
    next.state = TASK_ON;
    struct task was = *t;
    *t = next;
    if (!d || !describe(s, &to->mem, j, st, index, d) || !add_launch(s, to, x, d)) {
        *t = was;
        return false;
    }
    e->busy += t->slots;
    e->express += express;
    e->launches++;
    t->may_have_committed = st->commits;
    sc_sched_refresh(s, x);
    st->n_on += !t->rival.is_on;
    s->counts.running++;
    s->next_attempt++;
    sc_sched_emit_task_start(s, now, j, st, t);
    return true;
}

/* Puts one pending task on an executor. False: no slot is free, or memory is short. */
static bool place_task(struct sc_sched *s, sc_ms now, struct round *to, struct job *j, struct stage *st, uint32_t index, uint32_t each) {
    const struct task *t = &st->tasks[index];
    uint32_t x = to->is_reserved ? SC_NO_EXECUTOR : choose(s, st, t, j->is_small && !st->n_on ? 1 : each);
    bool express = x == SC_NO_EXECUTOR;
    if (express && !sc_sched_needs_free_slots(st)) x = sc_sched_choose_lender(s, j, st, t);
    if (x == SC_NO_EXECUTOR && !sc_sched_needs_free_slots(st)) x = sc_sched_choose_express(s, j, st, t);
    if (x == SC_NO_EXECUTOR) return false;
    if (start_attempt(s, now, to, j, st, index, x, express)) return true;
    to->starved = j;
    return false;
}

static bool has_free_slot(const struct sc_sched *s) {
    return next_usable(s, 0, 1) < s->execs.n;
}

/* The same, counting excluded executors, where pinned tasks may still run. */
static bool has_free_holder(const struct sc_sched *s) {
    for (const struct executor *e = s->execs.v; e && e < s->execs.v + s->execs.n; e++)
        if (e->up && !e->is_draining && e->busy < e->slots && s->places.v[e->place].state == SC_STORAGE_ALIVE)
            return true;
    return false;
}

/* Would it rather wait than take one of the slots that are free? */
static bool is_delayed(struct sc_sched *s, const struct stage *st, struct task *t, uint32_t each) {
    if (!sc_sched_has_local_executor(s, st, t))
        return false;
    const uint32_t cursor = s->cursor;
    uint32_t x = choose(s, st, t, each);
    s->cursor = cursor;
    return x != SC_NO_EXECUTOR && sc_sched_locality(st, t, &s->execs.v[x]) == SC_ANY_HOST;
}

/* False: the slots are full. With `delayed`, it counts and passes over the tasks that wait for a local slot. */
static bool place_pending(struct sc_sched *s, sc_ms now, struct round *to, struct job *j, struct stage *st, uint32_t *delayed) {
    uint32_t each = depth(s, j, st);
    const bool has_lenders = st->dataset && sc_sched_is_awaited(j, st) && sc_sched_has_suspended(j);
    for (uint32_t i = st->scan_from; i < st->n_tasks && to->quota && (!delayed || *delayed < DELAYED_MAX); i++) {
        if (st->tasks[i].state != TASK_PENDING) {
            if (i == st->scan_from) st->scan_from++;
            continue;
        }
        if (delayed && is_delayed(s, st, &st->tasks[i], each)) {
            ++*delayed;
            continue;
        }
        if (!place_task(s, now, to, j, st, i, each)) {
            if (st->tasks[i].pin.scan ? has_free_holder(s) || has_lenders : st->tasks[i].n_failed && has_free_slot(s))
                continue; /* it waits for its own executor, or for one where it has not failed */
            return each > 1; /* others may still use slots that have one task */
        }
        to->quota--;
        if (i == st->scan_from) st->scan_from++;
    }
    return true;
}

/* All tasks or none, so that two such stages never wait for each other. False: it waits for slots. */
static bool launch_barrier(struct sc_sched *s, sc_ms now, struct round *to, struct job *j, struct stage *st) {
    if (st->barrier.is_launched) return true;
    if (to->is_reserved || !sc_sched_place_barrier(s, st)) {
        to->is_reserved = true;
        return false;
    }
    bool ok = sc_sched_open_barrier(s, j, st);
    for (uint32_t i = 0; i < st->n_tasks && ok; i++) ok = start_attempt(s, now, to, j, st, i, st->tasks[i].executor, false);
    if (!ok) to->starved = j;
    to->quota--;
    return true;
}

/* False: the slots are full. */
static bool fill(struct sc_sched *s, sc_ms now, struct round *to, struct job *j, struct stage *st) {
    if (st->lacks_slots) return true;
    if (st->is_barrier) return launch_barrier(s, now, to, j, st);
    uint32_t delayed = 0;
    const uint32_t running = st->n_on;
    bool has_room = place_pending(s, now, to, j, st, &delayed);
    if (delayed && to->quota && has_free_slot(s))
        return sc_sched_wait_is_over(s, now, st) ? place_pending(s, now, to, j, st, NULL) : has_room;
    st->is_waiting &= st->n_on == running;
    return has_room;
}

static bool inputs_done(const struct job *j, const struct stage *st) {
    for (uint32_t i = 0; i < st->n_inputs; i++)
        if (j->stages[st->inputs[i]].state != STAGE_DONE) return false;
    return true;
}

/* Cuts the stage and lets its tasks run, unless its input is still being merged. */
static struct sc_error *start_stage(struct sc_sched *s, sc_ms now, struct job *j, struct stage *st) {
    if (!st->tasks) SC_TRY(sc_sched_cut(s, j, st));
    if (sc_sched_awaits_merges(s, j, st)) return NULL;
    s->forbids_queues |= sc_sched_needs_free_slots(st);
    st->state = STAGE_RUNNING;
    st->scan_from = 0;
    sc_sched_emit_stage_start(s, now, j, st);
    sc_sched_resume_stage(s, j, st);
    return NULL;
}

/* Starts the stages that can run. False: the job has ended with an error. */
static bool start_stages(struct sc_sched *s, sc_ms now, struct job *j) {
    struct sc_error *failure = sc_sched_adapt(s, j);
    if (failure)
        sc_sched_end(s, now, j, failure);
    for (uint32_t i = 0; i < j->n_stages && !j->ended; i++) {
        struct stage *st = &j->stages[i];
        if (st->state != STAGE_WAITING || !inputs_done(j, st)) continue;
        if (!sc_sched_inputs_there(s, now, j, st)) {
            i = UINT32_MAX; /* an earlier stage has something to do again */
            continue;
        }
        struct sc_error *e = start_stage(s, now, j, st);
        if (e)
            sc_sched_end(s, now, j, e);
        else if (!sc_sched_check_pins(s, now, j, st))
            break;
    }
    for (uint32_t i = 0; i < j->n_stages && !j->ended; i++)
        if (j->stages[i].state == STAGE_RUNNING && (failure = sc_sched_check_needs(s, now, &j->stages[i])))
            sc_sched_end(s, now, j, failure);
    return !j->ended;
}

/* Ends the round. */
static void send_launches(struct sc_sched *s, struct round *round) {
    for (const struct launch *to = round->first; to; to = to->next) {
        s->execs.v[to->exec].launch = NULL;
        for (size_t from = 0; from < to->tasks.n;) {
            Sc__LaunchTasks m = SC__LAUNCH_TASKS__INIT;
            m.epoch = s->limits.epoch;
            m.tasks = to->tasks.v + from;
            for (size_t bytes = 0; from < to->tasks.n && bytes < LAUNCH_BYTES; from++, m.n_tasks++)
                for (size_t k = 0; k < to->tasks.v[from]->n_splits; k++)
                    bytes += to->tasks.v[from]->splits[k].len;
            s->act.send(s->act.arg, s->execs.v[to->exec].id, SC_MSG_LaunchTasks, &m.base);
        }
    }
    sc_arena_free(&round->mem);
}

static bool may_borrow(const struct job *j) {
    return j->n_shares || sc_sched_has_suspended(j);
}

/* These are the job's own, whoever's turn it is. */
static void fill_lent_slots(struct sc_sched *s, sc_ms now, struct round *round, struct job *j) {
    for (struct stage *st = j->stages; st < j->stages + j->n_stages; st++)
        if (st->state == STAGE_RUNNING && sc_sched_is_awaited(j, st)) fill(s, now, round, j, st);
}

/* One task at a time, since each changes whose turn it is. */
static void assign_fairly(struct sc_sched *s, sc_ms now, struct round *round) {
    bool room = true;
    for (struct job *j = s->jobs, *next; j; j = next) {
        next = j->next;
        if (!j->ended && start_stages(s, now, j) && may_borrow(j)) fill_lent_slots(s, now, round, j);
    }
    sc_sched_count_usage(s);
    for (struct job *j; (j = sc_sched_next_in_line(s, room));) {
        round->quota = 1;
        for (uint32_t i = 0; i < j->n_stages && round->quota && (room || sc_sched_may_overtake(j)); i++)
            if (j->stages[i].state == STAGE_RUNNING) room &= fill(s, now, round, j, &j->stages[i]);
        j->is_satisfied = round->quota;
        if (!j->is_satisfied) sc_sched_charge(s, j);
    }
}

static void assign_in_order(struct sc_sched *s, sc_ms now, struct round *round) {
    bool room = true;
    for (struct job *j = s->jobs, *next; j; j = next) {
        next = j->next;
        if (j->ended || !(room || j->is_small || may_borrow(j)) || !start_stages(s, now, j)) continue;
        if (may_borrow(j)) fill_lent_slots(s, now, round, j);
        for (uint32_t i = 0; i < j->n_stages && (room || j->is_small); i++)
            if (j->stages[i].state == STAGE_RUNNING) room &= fill(s, now, round, j, &j->stages[i]);
    }
}

static void watch_stages(struct sc_sched *s, sc_ms now) {
    if (!s->forbids_queues) return;
    s->forbids_queues = false;
    for (struct job *j = s->jobs; j; j = j->next)
        for (struct stage *st = j->stages; st < j->stages + j->n_stages && !j->ended; st++) {
            s->forbids_queues |= sc_sched_needs_free_slots(st);
            sc_sched_watch_barrier(s, now, j, st);
        }
}

void sc_sched_assign(struct sc_sched *s, sc_ms now) {
    struct round round = {.quota = UINT64_MAX};
    s->now = now;
    watch_stages(s, now);
    if (!s->counts.executors) return; /* waits for resources: shown as pending, can be cancelled */
    sc_sched_set_allowances(s);
    (takes_turns(s) ? assign_fairly : assign_in_order)(s, now, &round);
    send_launches(s, &round);
    if (round.repeating)
        sc_sched_end(s, now, round.repeating, SC_ERR(JDBC_COMMIT_UNKNOWN, {"message", "its executor or its input was lost"}));
    else if (round.starved)
        sc_sched_end(s, now, round.starved, sc_error_no_memory()); /* no further event may come to try again */
    else
        return;
    sc_sched_assign(s, now);
}

void sc_sched_launch_rival(struct sc_sched *s, sc_ms now, struct job *j, struct stage *st, uint32_t index, uint32_t executor) {
    struct round round = {0};
    start_attempt(s, now, &round, j, st, index, executor, false);
    send_launches(s, &round);
}

void sc_sched_stop_attempt(struct sc_sched *s, sc_ms now, struct job *j, struct stage *st, struct task *t, const char *reason) {
    Sc__CancelTasks m = SC__CANCEL_TASKS__INIT;
    uint32_t index = (uint32_t)(t - st->tasks);
    m.epoch = s->limits.epoch;
    m.job = j->id;
    m.stage = st->wire;
    m.tasks = &index;
    m.n_tasks = 1;
    m.reason = (char *)(uintptr_t)reason;
    s->act.send(s->act.arg, s->execs.v[t->executor].id, SC_MSG_CancelTasks, &m.base);
    sc_sched_emit_task_killed(s, now, j, st, t, reason);
    sc_sched_unplace(s, st, t);
}

/* Takes tasks that wait behind others, the last first, from executors that have more than they have slots. */
static void recall(struct sc_sched *s, sc_ms now, struct job *j, struct stage *st, uint32_t most) {
    for (uint32_t i = st->n_tasks; i-- > 0 && most > 0 && !sc_sched_needs_free_slots(st) && !st->commits;) {
        struct task *t = &st->tasks[i];
        if (t->state != TASK_ON || !t->slots || t->pin.scan || t->affinity.waits || s->execs.v[t->executor].busy <= s->execs.v[t->executor].slots) continue;
        t->avoid = t->executor;
        sc_sched_stop_attempt(s, now, j, st, t, "the task is reassigned to an idle executor");
        most--;
    }
}

void sc_sched_tick(struct sc_sched *s, sc_ms now) {
    uint32_t idle = 0;
    s->now = now;
    sc_sched_expire_exclusions(s, now);
    for (struct job *j = s->jobs; j; j = j->next) sc_sched_drop_merges(s, j);
    for (const struct executor *e = s->execs.v; e && e < s->execs.v + s->execs.n; e++) idle += usable(s, e, 1) ? e->slots - e->busy : 0;
    for (struct job *j = s->jobs; j && idle; j = j->next)
        for (uint32_t i = 0; i < j->n_stages && !j->ended; i++) recall(s, now, j, &j->stages[i], idle);
    sc_sched_assign(s, now);
    for (struct job *j = s->jobs; j; j = j->next) sc_sched_watch_suspended(s, j);
    sc_sched_speculate(s, now);
}
