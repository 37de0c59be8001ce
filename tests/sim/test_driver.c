/* Two applications on a small cluster: the shipping driver core and scheduler, the shipping conversation of executors, master and
 * workers; only the work of a task is played. Its threads are this file's (in place of roles/executor/slots.c and task_run.c), its map
 * output are rows in a table for each storage, which outlives the worker's process. Whatever crashes, pauses or is parted: every job
 * ends with exactly its rows or with a typed failure, soon after the last fault, and nothing is left. */
#include "base/map.h"
#include "driver.h"
#include "query.h"
#include "roles/executor/private.h"

#include <setjmp.h>
#include <cmocka.h>

enum { WORKERS = 4, CORES = 4, DRIVERS = 2, SESSIONS = 2, STAGES = 6 };
enum { CONNECT_MS = 10000, IDLE_MS = 120000, UNREACHABLE_MS = 5000 }; /* of block clients (net/block) */
enum { RECOVERY_MS = 15000 };
/* What is wrong with one worker while the driver and the master still hear it. */
enum trouble { NO_TROUBLE, FULL_DISK, BROKEN_DISK, CUT_FROM_ONE, CUT_FROM_ALL, STRAGGLER, FAILING_TASKS, TROUBLES };
#define GB ((uint64_t)1 << 30)

/* ---- map output: what a worker's folder holds -------------------------------------------------------------------------- */

struct output {
    struct output *next;
    struct sc_shuffle_id id;
    uint32_t n_parts;
    size_t *ends; /* of each partition in rows */
    uint64_t *rows;
};

struct store {
    struct output *files;
    char admitted[16][64]; /* by the process that runs now */
    size_t n_admitted;
};

struct world {
    struct sim *s;
    struct cluster c;
    struct store stores[WORKERS];
    struct cluster_driver drivers[DRIVERS];
    struct session {
        struct world *in;
        struct cluster_driver *d;
        struct sc_arena mem; /* of the query */
        const struct sc_query *query;
    bool wrong; /* the query: its tasks fail, however often they are tried */
        struct sim_sum want, got;
        uint32_t job, number, part;
        sc_ms began;
        bool busy, cancelled;
        const struct sc_job_result *result;
        struct sc_error *why;
        struct fetch *fetch;
    } sessions[DRIVERS][SESSIONS];
    struct session *submitting;
    bool quit, hurry; /* hurry: tasks are many and short, and queue up at executors */
    uint32_t right, failed, cancelled;
    uint32_t unrepeatable; /* of those that failed: a nondeterministic result was lost while it was being read */
    bool calm; /* nothing is slow or fails but for the trouble */
    bool reuses_connections; /* so a fetch from a frozen worker does not fail in its handshake */
    enum trouble trouble;
    int bad;      /* the worker that has it */
    uint32_t hit; /* tasks that met it */
    sc_ms slowest, frozen_at; /* a job's time counts from the freeze, if there is one */
    sc_ms last_work; /* when a task last began to compute */
};

static void free_output(struct output *o) {
    free(o->ends);
    free(o->rows);
    free(o);
}

static const struct output *find_output(const struct store *s, const struct sc_shuffle_id *id) {
    const struct output *o = s->files;
    while (o && (strcmp(o->id.app, id->app) != 0 || o->id.stage != id->stage || o->id.stage_attempt != id->stage_attempt || o->id.map != id->map ||
                 o->id.attempt != id->attempt))
        o = o->next;
    return o;
}

static struct world *world_of(const struct cluster *c) { return SC_CONTAINER_OF(c, struct world, c); }

static void on_files(struct cluster_worker *w, const struct sc_worker_order *order) {
    struct store *s = &world_of(w->in)->stores[w->number];
    if (order->what == SC_WORKER_ADMIT) {
        snprintf(s->admitted[s->n_admitted++ % SC_COUNTOF(s->admitted)], sizeof *s->admitted, "%s", order->app_id);
        return;
    }
    sim_note(w->in->s, "storage-%" PRIu32 " forgets %zu stages of %s and those below %" PRIu32, w->number, order->n_stages, order->app_id, order->below);
    for (struct output **at = &s->files, *o; (o = *at);) {
        bool hit = !strcmp(o->id.app, order->app_id) && (o->id.stage < order->below || (!order->n_stages && !order->below));
        for (size_t i = 0; i < order->n_stages && !strcmp(o->id.app, order->app_id); i++) hit |= order->stages[i] == o->id.stage;
        if (!hit) {
            at = &o->next;
            continue;
        }
        *at = o->next;
        free_output(o);
    }
}

static size_t on_files_found(struct cluster_worker *w, const char **apps, size_t cap) {
    struct store *s = &world_of(w->in)->stores[w->number];
    size_t n = 0;
    s->n_admitted = 0;
    memset(s->admitted, 0, sizeof s->admitted);
    for (const struct output *o = s->files; o; o = o->next) {
        size_t i = 0;
        while (i < n && strcmp(apps[i], o->id.app) != 0) i++;
        if (i == n && n < cap) apps[n++] = o->id.app;
    }
    return n;
}

/* ---- fetching it ------------------------------------------------------------------------------------------------------- */

struct fetch {
    struct world *in;
    struct sim_node *by;
    int own; /* the worker whose files lie at hand; -1: none */
    const char *storage;
    struct sc_shuffle_id id;
    const struct sc_cancel *cancel;
    sc_ms since;
    bool connected;
    void (*got)(void *arg, const struct output *o, struct sc_error *why); /* one of them */
    void *arg;
};

static struct sc_error *not_fetched(struct sc_error *cause) {
    return sc_error_because(SC_ERR(FETCH_FAILED, {"block", "(map output)"}, {"peer", "its worker"}, {"reason", "it cannot be read"}), cause);
}

static bool is_cut(const struct world *w, int a, int b) {
    if (a < 0 || (a != w->bad && b != w->bad)) return false;
    return w->trouble == CUT_FROM_ALL || (w->trouble == CUT_FROM_ONE && (a == w->bad ? b : a) == (w->bad + 1) % WORKERS);
}

static void fetch_on(void *arg) {
    struct fetch *f = arg;
    uint32_t n = (uint32_t)atoi(f->storage + strlen("storage-"));
    struct sim_node *to = f->in->c.workers[n].node;
    const struct store *s = &f->in->stores[n];
    struct sc_error *e = sc_cancel_check(f->cancel);
    if (!e && (int)n != f->own) {
        if (!sim_is_up(to)) {
            e = not_fetched(SC_ERR(UNREACHABLE, {"peer", f->storage}, {"reason", "connection refused"}));
        } else if (is_cut(f->in, f->own, (int)n)) {
            if (sim_now(f->in->s) - f->since < UNREACHABLE_MS) {
                sim_after(f->by, 100, fetch_on, f);
                return;
            }
            f->in->hit++;
            e = not_fetched(SC_ERR(UNREACHABLE, {"peer", f->storage}, {"reason", "Connection timed out"}));
        } else if (!sim_answers(f->by, to)) {
            if (sim_now(f->in->s) - f->since < (!f->connected ? CONNECT_MS : f->own < 0 ? CLUSTER_HEARTBEAT_TIMEOUT_MS : IDLE_MS)) {
                sim_after(f->by, 100, fetch_on, f);
                return;
            }
            e = not_fetched(SC_ERR(DEADLINE, {"what", "a fetch"}));
        } else {
            size_t i = 0;
            while (i < SC_COUNTOF(s->admitted) && strcmp(s->admitted[i], f->id.app) != 0) i++;
            if (i == SC_COUNTOF(s->admitted)) e = not_fetched(SC_ERR(PEER_KEY, {"peer", f->storage}));
        }
    }
    if (!e && !f->connected && !(f->in->calm && f->in->hurry) && sc_rand_below(sim_rand(f->in->s), 2)) { /* it takes a while */
        f->connected = true;
        f->since = sim_now(f->in->s);
        sim_after(f->by, 1 + (sc_ms)sc_rand_below(sim_rand(f->in->s), 50), fetch_on, f);
        return;
    }
    const struct output *o = e ? NULL : find_output(s, &f->id);
    if (!e && !o) e = SC_ERR(FETCH_FAILED, {"block", "b"}, {"peer", f->storage}, {"reason", "there is no such file"});
    f->got(f->arg, o, e);
}

static void fetch(struct fetch *f) {
    f->since = sim_now(f->in->s);
    f->connected = f->in->reuses_connections;
    sim_after(f->by, (sc_ms)sc_rand_below(sim_rand(f->in->s), 3), fetch_on, f);
}

/* ---- tasks ------------------------------------------------------------------------------------------------------------- */

struct body { /* an executor's process */
    struct cluster_executor *x;
    struct sc_executor *e;
    struct sc_link *link;
    const char *roots[1];
    struct sc_arena requests; /* to merge and remove outputs */
};

struct run { /* a task at work; in its memory */
    sc_ms began;
    struct task *t;
    struct body *b;
    struct { const struct sc_places *places; bool whole; uint32_t op; uint64_t rows; } in[STAGES];
    uint32_t n_in, at, place; /* at: of in; place: of its places */
    sim_rows rows, out;
    struct sim_sum whole;
    struct fetch fetch;
};

static struct world *world_at(const struct body *b) { return world_of(b->x->worker->in); }

static void report(void *arg) { sc_executor_report(((struct body *)arg)->e); }

static void pump(struct body *b);

static void finish(struct run *r, struct sc_error *e) {
    struct sc_executor *x = r->b->e;
    struct task *t = r->t, **at = &x->running;
    t->status.run_ms = (uint64_t)(sim_now(world_at(r->b)->s) - r->began);
    if (e) sc_executor_fail_task(t, e);
    while (*at != t) at = &(*at)->next;
    *at = t->next;
    x->n_running--;
    x->n_express -= t->express;
    t->next = x->done;
    x->done = t;
    if (!x->flushing) sim_after(r->b->x->node, 0, report, r->b);
    x->flushing = true;
    pump(r->b);
}

static void write_output(struct run *r, const struct sc_stage *st) {
    struct task *t = r->t;
    struct store *s = &world_at(r->b)->stores[r->b->x->worker->number];
    struct output *o = calloc(1, sizeof *o);
    uint64_t nonce = sc_rand_below(sim_rand(world_at(r->b)->s), 2); /* so half of the reruns return the same */
    if (!o || !(o->ends = calloc(st->n_partitions, sizeof *o->ends)) || !(o->rows = calloc(r->out.n + 1, sizeof *o->rows))) abort();
    o->id = (struct sc_shuffle_id){.stage = t->wire, .stage_attempt = t->stage_attempt, .map = t->index, .attempt = t->attempt};
    snprintf(o->id.app, sizeof o->id.app, "%s", r->b->e->o.shuffle.app_id);
    o->n_parts = st->n_partitions;
    for (uint32_t p = 0, n = 0; p < st->n_partitions; p++) {
        for (size_t i = 0; i < r->out.n; i++)
            if (sim_partition(st, r->out.v[i], nonce) == p) o->rows[n++] = r->out.v[i];
        o->ends[p] = n;
        for (size_t i = p ? o->ends[p - 1] : 0; i < n; i++) t->status.output_checksum += sc_mix64(o->rows[i] + p);
    }
    o->next = s->files;
    s->files = o;
}

static void put_result(struct run *r, const struct sc_stage *st) {
    struct task *t = r->t;
    if (sc_rand_below(sim_rand(world_at(r->b)->s), 2)) {
        t->status.result_stored = true;
        write_output(r, st);
        return;
    }
    t->status.result = SC_NEW(&t->mem, ProtobufCBinaryData);
    t->status.result[0] = (ProtobufCBinaryData){r->out.n * sizeof *r->out.v, (uint8_t *)r->out.v};
    t->status.n_result = 1;
}

/* For the scheduler's audit, in the order of operators. */
static void put_figures(struct run *r) {
    Sc__TaskStatus *u = &r->t->status;
    u->figures = SC_NEW_N(&r->t->mem, Sc__OpFigures *, r->n_in);
    for (u->n_figures = 0; u->n_figures < r->n_in; u->n_figures++) {
        Sc__OpFigures *f = SC_NEW(&r->t->mem, Sc__OpFigures);
        size_t at = u->n_figures;
        sc__op_figures__init(f);
        f->op = r->in[at].op, f->rows = r->in[at].rows;
        for (; at && u->figures[at - 1]->op > f->op; at--) u->figures[at] = u->figures[at - 1];
        u->figures[at] = f;
    }
}

static struct sc_error *meet_trouble(const struct body *b) {
    struct world *w = world_at(b);
    struct sc_error *e = NULL;
    if ((int)b->x->worker->number != w->bad) return NULL;
    if (w->trouble == FULL_DISK) e = SC_ERR(DISK_FULL, {"path", "/work/app/1-0/0-0.data"}, {"what", "No space left on device"});
    if (w->trouble == BROKEN_DISK) e = SC_ERR(IO, {"action", "create"}, {"path", "/work/app/1-0"}, {"reason", "Read-only file system"});
    if (w->trouble == FAILING_TASKS) e = SC_ERR(IO, {"action", "open"}, {"path", "/data"}, {"reason", "Stale file handle"});
    w->hit += e != NULL;
    return e;
}

static void commit(void *arg) {
    struct run *r = arg;
    struct task *t = r->t;
    const struct sc_stage *st = t->plan->stage;
    struct sc_error *e = sc_cancel_check(&t->cancel);
    if (!e && t->plan->time_zone) e = SC_ERR(DIVIDE_BY_ZERO, {"config", "x"});
    if (!e) e = meet_trouble(r->b);
    if (!e && !world_at(r->b)->calm && !sc_rand_below(sim_rand(world_at(r->b)->s), 100)) e = SC_ERR(IO, {"action", "read"}, {"path", "/data"}, {"reason", "Input/output error"});
    if (!e) {
        t->status.state = SC__TASK_STATE__TASK_FINISHED;
        const char *update = sc_arena_printf(&t->mem, "%" PRIu32 "/%" PRIu32, t->wire, t->index);
        t->status.accumulator_updates = (ProtobufCBinaryData){strlen(update), (uint8_t *)(uintptr_t)update};
        const struct sc_plan *scan = st->gang ? st->root : NULL; /* a gang is a scan alone here, with its splits in the plan */
        if (scan && scan->op == SC_OP_UNION) scan = NULL;
        sim_stage_run(&t->mem, st, scan ? scan->scan.splits : t->splits, scan ? scan->scan.n_splits : t->n_splits, &r->rows, r->whole, &r->out);
        t->status.result_rows = r->out.n;
        put_figures(r);
        if (st->output == SC_OUT_RESULT) {
            put_result(r, st);
        } else {
            write_output(r, st);
            t->status.n_partition_bytes = st->n_partitions;
            t->status.partition_bytes = SC_NEW_N(&t->mem, uint64_t, st->n_partitions);
            for (uint32_t p = 0; p < st->n_partitions; p++) t->status.partition_bytes[p] = r->out.n << 20;
        }
    }
    finish(r, e);
}

static void next_input(struct run *r);
static void note_input(void *arg, const struct sc_plan *read);

static uint32_t tasks_resumed; /* over all seeds */

/* A real task goes on at the map that it has missed, but here a merged output does not tell its maps apart. */
static void await_resume(void *arg) {
    struct run *r = arg;
    struct task *t = r->t;
    if (t->suspension.phase == SC_SUSPENSION_SENT && !sc_cancelled(&t->cancel)) {
        sim_after(r->b->x->node, 50, await_resume, r);
        return;
    }
    struct sc_error *why = sc_error_from_proto(t->status.error);
    const bool is_resumed = t->suspension.phase == SC_SUSPENSION_RESUMED;
    t->suspension.phase = SC_SUSPENSION_NONE;
    t->status.error = NULL;
    if (!is_resumed) {
        finish(r, why);
        return;
    }
    sc_error_free(why);
    tasks_resumed++;
    t->status.n_lost_maps = t->status.n_lost_attempts = 0;
    *r = (struct run){r->began, t, r->b};
    sim_plan_reads(t->plan->stage->root, note_input, r);
    next_input(r);
}

static void suspend(struct run *r, struct sc_error *why) {
    struct task *t = r->t;
    Sc__TaskStatus *list = &t->status;
    Sc__StatusUpdate m = SC__STATUS_UPDATE__INIT;
    if (sc_cancelled(&t->cancel) || !r->b->e->driver || t->width > 1) {
        finish(r, why);
        return;
    }
    t->status.error = sc_error_to_proto(&t->mem, why);
    sc_error_free(why);
    t->suspension.phase = SC_SUSPENSION_SENT;
    m.epoch = r->b->e->o.epoch, m.tasks = &list, m.n_tasks = 1;
    (void)sc_msg_send(r->b->e->driver, SC_MSG_StatusUpdate, &m.base);
    await_resume(r);
}

/* As roles/executor/shuffle/reader.c and task_run.c tell what was lost. */
static void on_input(void *arg, const struct output *o, struct sc_error *why) {
    struct run *r = arg;
    struct task *t = r->t;
    const struct sc_places *p = r->in[r->at].places;
    if (why && why->cls == SC_E_FETCH_FAILED) {
        t->status.lost_stage = p->stage;
        t->status.lost_place = why->cause && (why->cause->cls == SC_E_UNREACHABLE || why->cause->cls == SC_E_DEADLINE);
        t->status.lost_maps = SC_NEW(&t->mem, uint32_t), t->status.lost_attempts = SC_NEW(&t->mem, uint32_t);
        t->status.lost_maps[0] = p->v[r->place].map, t->status.lost_attempts[0] = p->v[r->place].attempt;
        t->status.n_lost_maps = t->status.n_lost_attempts = 1;
        t->status.lost_storage = sc_arena_strdup(&t->mem, p->v[r->place].storage_id);
    }
    if (why) {
        suspend(r, why);
        return;
    }
    uint32_t n = r->in[r->at].whole ? 1 : t->n_partitions;
    for (uint32_t i = 0; i < n; i++) {
        uint32_t part = r->in[r->at].whole ? 0 : t->partitions[i];
        if (part >= o->n_parts) continue;
        size_t from = part ? o->ends[part - 1] : 0, to = o->ends[part];
        struct sim_sum s = sim_sum_of(o->rows + from, to - from);
        r->in[r->at].rows += s.n;
        if (r->in[r->at].whole) r->whole.n += s.n, r->whole.sum += s.sum;
        for (size_t k = from; k < to && !r->in[r->at].whole; k++)
            if (!sc_vec_push(&t->mem, &r->rows, o->rows[k])) abort();
    }
    r->place++;
    next_input(r);
}

static void next_input(struct run *r) {
    struct world *w = world_at(r->b);
    while (r->at < r->n_in && r->place == r->in[r->at].places->n) r->at++, r->place = 0;
    if (r->at == r->n_in) {
        uint64_t longest = w->hurry ? 3 : 200;
        w->last_work = sim_now(w->s);
        if (!w->calm && !sc_rand_below(sim_rand(w->s), w->hurry ? 100 : 10)) longest = 5000;
        if (w->trouble == STRAGGLER && !w->hit && r->t->index == 1) {
            w->hit++;
            sim_after(r->b->x->node, 40000, commit, r);
            return;
        }
        sim_after(r->b->x->node, (sc_ms)sc_rand_below(sim_rand(w->s), longest), commit, r);
        return;
    }
    const struct sc_places *p = r->in[r->at].places;
    const struct sc_place *v = &p->v[r->place];
    r->fetch = (struct fetch){.in = w, .by = r->b->x->node, .own = (int)r->b->x->worker->number, .storage = v->storage_id, .cancel = &r->t->fetches, .got = on_input, .arg = r};
    r->fetch.id = (struct sc_shuffle_id){.stage = p->stage, .stage_attempt = p->stage_attempt, .map = v->map, .attempt = v->attempt};
    snprintf(r->fetch.id.app, sizeof r->fetch.id.app, "%s", r->b->e->o.shuffle.app_id);
    fetch(&r->fetch);
}

static void note_input(void *arg, const struct sc_plan *read) {
    struct run *r = arg;
    struct sc_places *p = read->read.stage < r->t->n_places ? r->t->places[read->read.stage] : NULL;
    if (!p) sim_fail(world_at(r->b)->s, "task %" PRIu32 " of stage %" PRIu32 " was not told where its input is", r->t->index, r->t->wire);
    else r->in[r->n_in].places = p, r->in[r->n_in].op = read->id, r->in[r->n_in++].whole = read->read.whole;
}

static void start_task(struct body *b, struct task *t) {
    struct run *r = SC_NEW(&t->mem, struct run);
    struct plan *p = t->plan;
    if (!r) abort();
    r->t = t;
    r->b = b;
    r->began = sim_now(world_at(b)->s);
    struct sc_error *e = sc_cancel_check(&t->cancel);
    if (!e && !p->stage) e = sc_stage_decode(&p->mem, p->bytes.p, p->bytes.n, &p->stage);
    if (!e) sim_plan_reads(p->stage->root, note_input, r);
    if (e) finish(r, e);
    else next_input(r);
}

static void pump(struct body *b) {
    struct sc_executor *x = b->e;
    while (x->queue && (x->queue->express || x->n_running - x->n_express < x->o.slots)) {
        struct task *t = x->queue;
        x->n_express += t->express;
        if (!(x->queue = t->next)) x->queue_end = &x->queue;
        x->n_queued--;
        t->next = x->running;
        x->running = t;
        x->n_running++;
        start_task(b, t);
    }
}

/* ---- in place of the executor's threads -------------------------------------------------------------------------------- */

static uint32_t slots_wanted(const struct task *t) {
    uint32_t n = 0;
    for (; t; t = t->next) n += sc_cancelled(&t->cancel) ? 0 : t->width;
    return n;
}

void sc_executor_enqueue(struct sc_executor *x, struct task *t) {
    struct body *b = x->o.arg;
    struct task **at = t->express ? &x->queue : x->queue_end;
    t->next = *at;
    *at = t;
    if (!t->next) x->queue_end = &t->next;
    x->n_queued++;
    uint32_t wanted = slots_wanted(x->queue) + slots_wanted(x->running);
    if (wanted > x->o.slots * 64) sim_fail(world_at(b)->s, "executor %" PRIu32 " has %" PRIu32 " slots and work for %" PRIu32, x->o.id, x->o.slots, wanted);
    pump(b);
}

/* ---- in place of roles/executor/transfer.c ----------------------------------------------------------------------------- */

static uint32_t outputs_merged; /* over all seeds */

struct merge_request {
    struct body *b;
    const Sc__MergeOutputs *m;
};

static struct sc_shuffle_id id_of(const struct body *b, const Sc__MapOutputId *m) {
    struct sc_shuffle_id id = {.stage = m->stage, .stage_attempt = m->stage_attempt, .map = m->map, .attempt = m->attempt};
    snprintf(id.app, sizeof id.app, "%s", b->e->o.shuffle.app_id);
    return id;
}

static bool merge_outputs(struct body *b, const Sc__MergeOutputs *m) {
    struct store *s = &world_at(b)->stores[b->x->worker->number];
    const struct output *inputs[256];
    size_t n = 0;
    for (size_t i = 0; i < m->n_inputs; i++) {
        const struct sc_shuffle_id id = id_of(b, m->inputs[i]);
        if (!(inputs[i] = find_output(s, &id))) return false;
        n += inputs[i]->ends[inputs[i]->n_parts - 1];
    }
    struct output *o = calloc(1, sizeof *o);
    if (!o || !(o->ends = calloc(m->output->partitions, sizeof *o->ends)) || !(o->rows = calloc(n + 1, sizeof *o->rows))) abort();
    o->id = id_of(b, m->output);
    for (n = 0; o->n_parts < m->output->partitions; o->ends[o->n_parts++] = n)
        for (size_t i = 0; i < m->n_inputs; i++)
            for (size_t k = o->n_parts ? inputs[i]->ends[o->n_parts - 1] : 0; k < inputs[i]->ends[o->n_parts]; k++) o->rows[n++] = inputs[i]->rows[k];
    o->next = s->files;
    s->files = o;
    outputs_merged += (uint32_t)m->n_inputs;
    return true;
}

static void finish_merge(void *arg) {
    const struct merge_request *r = arg;
    Sc__OutputsMerged reply = SC__OUTPUTS_MERGED__INIT;
    Sc__Error error = SC__ERROR__INIT;
    reply.output = r->m->output;
    reply.error = sc_rand_below(sim_rand(world_at(r->b)->s), 20) && merge_outputs(r->b, r->m) ? NULL : &error;
    if (r->b->e->driver) (void)sc_msg_send(r->b->e->driver, SC_MSG_OutputsMerged, &reply.base);
}

static void remove_output(struct store *s, const struct sc_shuffle_id *id) {
    const struct output *found = find_output(s, id);
    struct output **at = &s->files;
    while (*at != found) at = &(*at)->next;
    struct output *o = *at;
    if (!o) return;
    *at = o->next;
    free_output(o);
}

struct sc_error *sc_executor_start_transfer(struct sc_executor *x, uint32_t type, const void *msg, size_t n) {
    struct body *b = x->o.arg;
    struct world *w = world_at(b);
    struct merge_request *r = SC_NEW(&b->requests, struct merge_request);
    ProtobufCMessage *m;
    if (!r || sc_msg_decode(&b->requests, type, msg, n, "the driver", &m)) abort();
    *r = (struct merge_request){b, (const Sc__MergeOutputs *)m};
    if (type == SC_MSG_MergeOutputs) /* a few are later than their deadline */
        sim_after(b->x->node, (sc_ms)sc_rand_below(sim_rand(w->s), !w->calm && !w->quit && !sc_rand_below(sim_rand(w->s), 200) ? 40000 : 50), finish_merge, r);
    for (size_t i = 0; type == SC_MSG_RemoveOutputs && i < ((Sc__RemoveOutputs *)m)->n_outputs; i++) {
        const struct sc_shuffle_id id = id_of(b, ((Sc__RemoveOutputs *)m)->outputs[i]);
        remove_output(&w->stores[b->x->worker->number], &id);
    }
    return NULL;
}

/* ---- an executor's process --------------------------------------------------------------------------------------------- */

static void on_executor_closed(void *arg, struct sc_error *why) {
    cluster_exit(((struct body *)arg)->x, why ? 1 : 0);
    sc_error_free(why);
}
static void heartbeat(void *arg) {
    struct body *b = arg;
    sc_executor_heartbeat(b->e);
    sim_after(b->x->node, SC_EXECUTOR_HEARTBEAT_MS, heartbeat, b);
}
static void attach(void *arg) {
    struct body *b = arg;
    sc_executor_attach(b->e, b->link);
    sim_after(b->x->node, SC_EXECUTOR_HEARTBEAT_MS, heartbeat, b);
}
static const struct sc_link_events *driver_opened(void *arg, struct sc_link *l, struct sim_node *peer) {
    struct body *b = arg;
    (void)peer;
    l->user = b->e;
    b->link = l;
    sim_after(b->x->node, 0, attach, b);
    return &sc_executor_events;
}
static void no_driver(void *arg, struct sc_error *why) { on_executor_closed(arg, why); }

static struct sc_error *no_fetch(void *arg, const char *host, uint16_t port, const struct sc_str *ids, size_t n, const struct sc_cancel *cancel,
                                 sc_segment_piece piece, void *to) {
    (void)arg, (void)host, (void)port, (void)ids, (void)n, (void)cancel, (void)piece, (void)to;
    abort(); /* tasks are played; without a fetcher the executor would keep artifacts in its root */
}

static void executor_start(struct cluster_executor *x) {
    struct body *b = x->state = calloc(1, sizeof *b);
    struct world *w = world_of(x->worker->in);
    const Sc__LaunchExecutor *l = x->orders->launch;
    if (!b) abort();
    b->x = x;
    b->roots[0] = "/work";
    uint32_t held = x->worker->cores_held;
    if (held > CORES) sim_fail(w->s, "worker %" PRIu32 " runs executors with %" PRIu32 " cores", x->worker->number, held);
    const struct sc_executor_options o = {.host = x->orders->host, .blocks_host = x->orders->blocks->host, .blocks_port = (uint16_t)x->orders->blocks->port,
                                          .id = l->executor_id, .slots = l->resources->cores, .epoch = l->epoch, .closed = on_executor_closed, .arg = b,
                                          .shuffle = {.app_id = l->app_id, .storage_id = x->orders->storage_id, .roots = b->roots, .n_roots = 1, .remote = {no_fetch}}};
    if (sc_executor_new(&o, &b->e)) abort();
    for (int i = 0; i < DRIVERS; i++)
        if (!strcmp(sim_node_name(w->drivers[i].node), l->driver->host)) sim_connect(x->node, w->drivers[i].node, driver_opened, no_driver, b);
}

static void executor_gone(struct cluster_executor *x) {
    struct body *b = x->state;
    struct task **end = &b->e->done;
    while (*end) end = &(*end)->next;
    *end = b->e->running; /* it is freed with what is done */
    b->e->running = NULL;
    sc_executor_free(b->e);
    sc_arena_free(&b->requests);
    free(b);
    x->state = NULL;
}

/* ---- sessions: one job after another ------------------------------------------------------------------------------------ */

static void begin(void *arg);

static void release(struct session *s) {
    struct cluster_driver *d = s->d;
    s->busy = false;
    s->in->slowest = SC_MAX(s->in->slowest, sim_now(s->in->s) - SC_MAX(s->began, s->in->frozen_at));
    sc_sched_release(sc_core_sched(d->core), s->job);
    cluster_driver_flush(d);
    sc_arena_free(&s->mem);
    if (!s->in->quit) sim_after(d->node, (sc_ms)sc_rand_below(sim_rand(s->in->s), 1500), begin, s);
}

static void read_on(struct session *s);

static void take_rows(struct session *s, const uint64_t *rows, size_t n) {
    struct sim_sum sum = sim_sum_of(rows, n);
    s->got.n += sum.n;
    s->got.sum += sum.sum;
    s->part++;
}

static void on_stored(void *arg, const struct output *o, struct sc_error *why) {
    struct session *s = arg;
    if (!why) {
        take_rows(s, o->rows, o->ends[0]);
        read_on(s);
        return;
    }
    sc_error_free(why);
    s->result = NULL;
    sc_sched_result_lost(sc_core_sched(s->d->core), sim_now(s->in->s), s->job, s->part, s->part > 0);
    cluster_driver_flush(s->d);
}

/* Each task names itself in its update, which must count once however often the task has run. */
static void check_accumulators(struct session *s) {
    struct sc_map seen = {0};
    size_t n;
    const struct sc_str *updates = sc_sched_accumulator_updates(sc_core_sched(s->d->core), s->job, &n);
    for (size_t i = 0; i < n; i++)
        if (!sc_map_put(&s->mem, &seen, updates[i], s)) abort();
    if (seen.n != n) sim_fail(s->in->s, "job %" PRIu32 " has %zu accumulator updates of %" PRIu32 " tasks", s->job, n, seen.n);
    for (uint32_t i = 0; i < s->result->n_parts; i++)
        if (!sc_map_get(&seen, sc_str_c(SC_F("%" PRIu32 "/%" PRIu32, s->result->stage, i))))
            sim_fail(s->in->s, "job %" PRIu32 " lacks the accumulator update of task %" PRIu32, s->job, i);
}

static void read_on(struct session *s) {
    while (s->part < s->result->n_parts) {
        const struct sc_job_part *p = &s->result->parts[s->part];
        if (p->stored) {
            *s->fetch = (struct fetch){.in = s->in, .by = s->d->node, .own = -1, .storage = p->storage_id, .got = on_stored, .arg = s};
            s->fetch->id = (struct sc_shuffle_id){.stage = s->result->stage, .stage_attempt = s->result->stage_attempt, .map = p->map, .attempt = p->attempt};
            snprintf(s->fetch->id.app, sizeof s->fetch->id.app, "%s", sc_core_app_id(s->d->core));
            fetch(s->fetch);
            return;
        }
        uint64_t rows[1024];
        size_t n = 0;
        for (uint32_t i = 0; i < p->n_blocks; i++)
            for (size_t k = 0; k < p->blocks[i].n && n < SC_COUNTOF(rows); k += 8) memcpy(&rows[n++], p->blocks[i].p + k, 8);
        take_rows(s, rows, n);
    }
    check_accumulators(s);
    if (s->wrong) sim_fail(s->in->s, "job %" PRIu32 " of %s should have failed", s->job, sim_node_name(s->d->node));
    if (s->got.n != s->want.n || s->got.sum != s->want.sum)
        sim_fail(s->in->s, "job %" PRIu32 " of %s gave %" PRIu64 " rows where %" PRIu64 " are right", s->job, sim_node_name(s->d->node), s->got.n, s->want.n);
    sim_note(s->in->s, "job %" PRIu32 " of %s is right", s->job, sim_node_name(s->d->node));
    s->in->right++;
    release(s);
}

static void ended(void *arg) {
    struct session *s = arg;
    if (!s->why) {
        read_on(s);
        return;
    }
    char text[300];
    sc_error_message(s->why, text, sizeof text);
    sim_note(s->in->s, "job %" PRIu32 " of %s failed: %s", s->job, sim_node_name(s->d->node), text);
    bool asked = (s->cancelled && s->why->cls == SC_E_CANCELLED) || (s->wrong && s->why->cls == SC_E_DIVIDE_BY_ZERO);
    if (!asked && s->why->cls != SC_E_JOB_ABORTED && s->why->cls != SC_E_TASK_FAILED && s->why->cls != SC_E_PEER_REFUSED) sim_fail(s->in->s, "a job ended with %s", text);
    s->in->unrepeatable += strstr(text, "rows that were already returned") != NULL;
    *(asked ? &s->in->cancelled : &s->in->failed) += 1;
    sc_error_free(s->why);
    s->why = NULL;
    release(s);
}

static void on_done(struct cluster_driver *d, uint32_t job, const struct sc_job_result *result, struct sc_error *why) {
    struct world *w = world_of(d->in);
    struct session *s = w->submitting;
    for (int i = 0; i < SESSIONS; i++) {
        struct session *o = &w->sessions[d->number][i];
        if (o->busy && o->job == job) s = o;
    }
    if (!s || s->result || s->why) {
        sim_fail(w->s, "job %" PRIu32 " ended twice", job);
        return;
    }
    s->result = result;
    s->why = why;
    sim_after(d->node, 0, ended, s);
}

static void cancel(void *arg) {
    struct session *s = arg;
    if (!s->busy || s->result) return;
    s->cancelled = true;
    sc_sched_cancel(sc_core_sched(s->d->core), sim_now(s->in->s), s->job, SC_ERR(CANCELLED, {"reason", "by the user"}));
    cluster_driver_flush(s->d);
}

static void begin(void *arg) {
    struct session *s = arg;
    struct world *w = s->in;
    if (w->quit) return;
    s->query = sim_query(&s->mem, sim_rand(w->s), STAGES, w->hurry ? 80 : 6, WORKERS);
    s->fetch = SC_NEW(&s->mem, struct fetch);
    s->want = sim_query_answer(s->query);
    s->wrong = !sc_rand_below(sim_rand(w->s), 30);
    s->got = (struct sim_sum){0};
    s->part = 0;
    s->result = NULL;
    s->cancelled = false;
    w->submitting = s;
    const struct sc_option wrong = {SC_STR("spark.sql.session.timeZone"), SC_STR("Nowhere")}; /* a setting that executors look at */
    const struct sc_sched_job spec = {.query = s->query, .description = "a query", .conf = &wrong, .n_conf = s->wrong};
    struct sc_error *e = sc_sched_submit(sc_core_sched(s->d->core), sim_now(w->s), &spec, &s->job);
    w->submitting = NULL;
    if (e) { /* the application was given up a moment ago: its driver ends */
        if (e->cls != SC_E_JOB_ABORTED && e->cls != SC_E_PEER_REFUSED) sim_fail(w->s, "a job was refused with %s", sc_error_name(e));
        sc_error_free(e);
        sc_arena_free(&s->mem);
        return;
    }
    s->busy = true;
    s->began = sim_now(w->s);
    sim_note(w->s, "job %" PRIu32 " of %s: %" PRIu32 " stages", s->job, sim_node_name(s->d->node), s->query->n_stages);
    if (!sc_rand_below(sim_rand(w->s), 20)) sim_after(s->d->node, (sc_ms)sc_rand_below(sim_rand(w->s), 1000), cancel, s);
    cluster_driver_flush(s->d);
}

static bool has_attempt(const struct task *t, const struct sc_event *e) {
    while (t && (t->wire != e->stage || t->index != e->task || t->attempt != e->attempt)) t = t->next;
    return t != NULL;
}

/* A late status of an earlier attempt must not be taken for that of the current one. */
static void on_event(void *arg, const struct sc_event *e) {
    struct cluster_driver *d = arg;
    if (e->type != SC_EV_TASK_END || e->error) return;
    for (const struct cluster_executor *x = d->in->executors; x; x = x->next) {
        const struct body *b = x->state;
        if (!b || b->e->o.id != e->executor || strcmp(b->e->o.shuffle.app_id, sc_core_app_id(d->core)) != 0) continue;
        if (has_attempt(b->e->running, e) || has_attempt(b->e->queue, e))
            sim_fail(d->in->s, "attempt %" PRIu32 " of task %" PRIu32 " counts as finished while it runs", e->attempt, e->task);
    }
}

static void on_start(struct cluster_driver *d) {
    struct world *w = world_of(d->in);
    if (!sc_bus_subscribe(&d->bus, on_event, d)) abort();
    for (int i = 0; i < SESSIONS; i++) {
        w->sessions[d->number][i] = (struct session){.in = w, .d = d, .number = (uint32_t)i};
        sim_after(d->node, (sc_ms)sc_rand_below(sim_rand(w->s), 1000), begin, &w->sessions[d->number][i]);
    }
}
static void on_gone(struct cluster_driver *d) {
    struct world *w = world_of(d->in);
    for (int i = 0; i < SESSIONS; i++) {
        struct session *s = &w->sessions[d->number][i];
        sc_error_free(s->why);
        sc_arena_free(&s->mem);
        *s = (struct session){0};
    }
}
static void again(void *arg) {
    struct cluster_driver *d = arg;
    sim_crash(d->node, false);
    sim_start(d->node);
}
static void on_removed(struct cluster_driver *d, struct sc_error *why) {
    char text[200];
    sc_error_message(why, text, sizeof text);
    sim_note(d->in->s, "%s was given up: %s", sim_node_name(d->node), text);
    sc_error_free(why);
    sim_after(d->node, 50, again, d);
}

/* ---- the runs ------------------------------------------------------------------------------------------------------------ */

static void fault(struct cluster *c) {
    struct world *w = world_of(c);
    struct sc_rand *r = sim_rand(w->s);
    struct sim_node *d = w->drivers[sc_rand_below(r, DRIVERS)].node;
    switch (sc_rand_below(r, 10)) {
    case 0: sim_crash(d, sc_rand_below(r, 2)), sim_start(d); break;
    case 1: sim_pause(d, (sc_ms)sc_rand_below(r, 8000)); break;
    case 2: sim_side(d, (int)sc_rand_below(r, 2)); break;
    default: sim_reset_link(d);
    }
}

static struct world *set(uint64_t seed, bool excludes, bool speculates) {
    struct world *w = calloc(1, sizeof *w);
    if (!w) abort();
    w->s = sim_new(seed);
    w->hurry = seed % 4 == 0;
    w->c.executor_start = executor_start, w->c.executor_gone = executor_gone;
    w->c.files = on_files, w->c.files_found = on_files_found, w->c.fault = fault;
    cluster_begin(&w->c, w->s, WORKERS, CORES, 16 * GB);
    for (uint32_t i = 0; i < DRIVERS; i++) {
        w->drivers[i] = (struct cluster_driver){.number = i, .cores_max = WORKERS * CORES / DRIVERS, .executor_cores = (uint32_t)sc_rand_below(sim_rand(w->s), 3),
                                                .excludes = excludes, .speculates = speculates, .is_fair = seed % 7 == 0, .is_by_user = seed % 7 == 1, .merges = seed % 8 < 3, .start = on_start, .gone = on_gone, .done = on_done, .removed = on_removed};
        cluster_driver_begin(&w->drivers[i], &w->c);
    }
    return w;
}

static void check_jobs(struct world *w, sc_ms bound) {
    for (int d = 0; d < DRIVERS; d++)
        for (int i = 0; i < SESSIONS; i++)
            if (w->sessions[d][i].busy)
                sim_fail(w->s, "job %" PRIu32 " of driver-%d has not ended %" PRId64 " ms after the last fault", w->sessions[d][i].job, d, bound);
    for (int d = 0; d < DRIVERS; d++) {
        struct sc_sched_counts n = sc_sched_counts(sc_core_sched(w->drivers[d].core));
        if (n.jobs || n.running || n.pending) sim_fail(w->s, "the scheduler of driver-%d has %" PRIu32 " jobs and %" PRIu32 " tasks left", d, n.jobs, n.running);
        if (w->drivers[d].events.n_open) sim_fail(w->s, "driver-%d has not announced the end of a job, stage or task", d);
    }
}

static void check_files(struct world *w, const char *when) {
    for (int i = 0; i < WORKERS; i++)
        for (const struct output *o = w->stores[i].files; o; o = o->next)
            sim_fail(w->s, "storage-%d keeps %s/%" PRIu32 "-%" PRIu32 "/%" PRIu32 "-%" PRIu32 " %s", i, o->id.app, o->id.stage, o->id.stage_attempt, o->id.map, o->id.attempt, when);
}

/* Nobody holds anything, and everyone knows it. */
static void check_idle(struct world *w) {
    struct sc_master_counts m = sc_master_count(w->c.master.m);
    if (m.workers_alive != WORKERS) sim_fail(w->s, "the master sees %" PRIu32 " workers", m.workers_alive);
    if (m.cores_used || m.memory_used || m.executors) sim_fail(w->s, "the master holds %" PRIu64 " cores for nobody", m.cores_used);
    if (m.apps_running + m.apps_waiting) sim_fail(w->s, "%" PRIu32 " applications never ended", m.apps_running + m.apps_waiting);
    for (int i = 0; i < WORKERS; i++) {
        struct sc_worker_counts n = sc_worker_count(w->c.workers[i].w);
        if (n.executors || n.cores_used || n.apps) sim_fail(w->s, "worker %d holds %" PRIu32 " executors of %" PRIu32 " applications", i, n.executors, n.apps);
    }
    for (const struct cluster_executor *x = w->c.executors; x; x = x->next)
        if (sim_is_up(x->node)) sim_fail(w->s, "%s still runs", sim_node_name(x->node));
}

static uint32_t jobs_right, jobs_failed; /* over all seeds */
static uint64_t trace;                   /* of the last */

static const char *strike(struct world *w) {
    static char verdict[600];
    const char *why = sim_failure(w->s);
    if (why) snprintf(verdict, sizeof verdict, "%s", why);
    jobs_right += w->right;
    jobs_failed += w->failed;
    trace = sim_trace(w->s);
    const char *ret = why ? verdict : NULL;
    for (int i = 0; i < DRIVERS; i++) sim_crash(w->drivers[i].node, false);
    cluster_end(&w->c);
    sim_free(w->s);
    for (int i = 0; i < WORKERS; i++)
        for (struct output *o = w->stores[i].files, *next; o; o = next) next = o->next, free_output(o);
    free(w);
    return ret;
}

static const char *live_through_faults(uint64_t seed) {
    enum { BOUND_MS = 60000 }; /* a silent link ends after 30 s, a new master listens for 10 s more */
    struct world *w = set(seed, seed % 5 != 0, seed % 3 == 0);
    cluster_torment(&w->c, 200 + (sc_ms)sc_rand_below(sim_rand(w->s), 2500), 60000);
    for (int i = 0; i < DRIVERS; i++) sim_side(w->drivers[i].node, 0);
    w->quit = true;
    sim_run(w->s, BOUND_MS);
    /* Exclusion can leave a driver one slot, which needs longer than that for tasks of up to 5 s. It must not pause. */
    sc_ms waited = BOUND_MS;
    for (; waited < 2 * BOUND_MS && w->drivers->excludes && sim_now(w->s) - w->last_work < 6000; waited += 1000)
        sim_run(w->s, 1000);
    if (!sim_failure(w->s)) check_jobs(w, waited);
    sim_run(w->s, 5000);
    if (!sim_failure(w->s)) check_files(w, "though no job needs it");
    for (int i = 0; i < DRIVERS && !sim_failure(w->s); i++) cluster_driver_finish(&w->drivers[i]);
    sim_run(w->s, 60000);
    if (!sim_failure(w->s)) check_files(w, "of an application that is over"), check_idle(w);
    return strike(w);
}

static void every_job_ends_right_or_with_a_reason_whatever_crashes(void **state) {
    (void)state;
    bool ok = sim_seeds(500, live_through_faults);
    print_message("%" PRIu32 " jobs gave the right rows, %" PRIu32 " failed with a reason\n", jobs_right, jobs_failed);
    assert_true(ok);
    assert_true((outputs_merged && tasks_resumed) || getenv("SC_SIM_SEED"));
    assert_true(jobs_failed <= 5 + jobs_right / 50); /* a reason is not an excuse */
}

static uint32_t troubles_met[TROUBLES];
static sc_ms slowest_ms[TROUBLES];

/* The bound holds for the whole of each job, the work that it has without the trouble included. */
static const char *live_with_a_bad_worker(uint64_t seed) {
    const enum trouble trouble = (enum trouble)(1 + seed % (TROUBLES - 1));
    struct world *w = set(seed * 7 / 6, true, trouble == STRAGGLER);
    w->calm = true;
    sim_run(w->s, 5000 + (sc_ms)sc_rand_below(sim_rand(w->s), 2000));
    w->bad = (int)sc_rand_below(sim_rand(w->s), WORKERS);
    w->trouble = trouble;
    sim_note(w->s, "worker-%d has trouble %d", w->bad, trouble);
    sim_run(w->s, 25000);
    w->quit = true;
    sim_run(w->s, RECOVERY_MS);
    if (!sim_failure(w->s)) check_jobs(w, RECOVERY_MS);
    if (w->failed) sim_fail(w->s, "%" PRIu32 " jobs failed of trouble %d", w->failed, trouble);
    if (w->slowest > RECOVERY_MS) sim_fail(w->s, "a job took %" PRId64 " ms with trouble %d", w->slowest, trouble);
    troubles_met[trouble] += w->hit > 0;
    slowest_ms[trouble] = SC_MAX(slowest_ms[trouble], w->slowest);
    return strike(w);
}

static void one_bad_worker_fails_no_job_and_delays_none_for_long(void **state) {
    (void)state;
    assert_true(sim_seeds(90, live_with_a_bad_worker));
    for (int i = 1; i < TROUBLES && !getenv("SC_SIM_SEED"); i++) {
        print_message("trouble %d was met under %" PRIu32 " seeds; the slowest job took %" PRId64 " ms\n", i, troubles_met[i], slowest_ms[i]);
        assert_true(troubles_met[i] > 0 || getenv("SC_SIM_SEEDS"));
    }
}

enum frozen { FROZEN_EXECUTOR, FROZEN_WORKER, FROZEN_MACHINE, FROZEN_KINDS };
enum { FROZEN_MS = 600000, SUSPECTED_MS = 5000 };
static sc_ms slowest_with_frozen_ms[FROZEN_KINDS];

static struct cluster_executor *choose_executor(struct world *w) {
    struct cluster_executor *chosen = NULL;
    uint64_t n = 0;
    for (struct cluster_executor *x = w->c.executors; x; x = x->next)
        if (sim_is_up(x->node) && !sc_rand_below(sim_rand(w->s), ++n)) chosen = x;
    return chosen;
}

static void freeze(struct world *w, enum frozen what) {
    struct cluster_executor *victim = choose_executor(w);
    w->frozen_at = sim_now(w->s);
    sim_note(w->s, "freezing kind %d at %s on %s", what, sim_node_name(victim->node), sim_node_name(victim->worker->node));
    for (struct cluster_executor *x = w->c.executors; x; x = x->next)
        if (what == FROZEN_EXECUTOR ? x == victim : what == FROZEN_MACHINE && x->worker == victim->worker && sim_is_up(x->node))
            sim_pause(x->node, FROZEN_MS);
    if (what == FROZEN_EXECUTOR) return;
    sim_pause(victim->worker->node, FROZEN_MS);
    sim_run(w->s, SUSPECTED_MS); /* this cluster has no gossip, which suspects the worker but needs longer to declare it dead */
    sc_master_member(w->c.master.m, sc_when(sim_clock(w->s)), SC_F("worker-%" PRIu32 "-1", victim->worker->number), SC_MEMBER_SUSPECT);
    sc_peers_flush(&w->c.master.peers);
}

/* Without speculation. The bound holds for all that a job does after the freeze, the repeated work included. */
static const char *live_with_a_frozen_process(uint64_t seed) {
    const enum frozen what = (enum frozen)(seed % FROZEN_KINDS);
    struct world *w = set(seed, true, false);
    w->calm = w->reuses_connections = true;
    for (int i = 0; i < DRIVERS && seed % 5 == 0; i++) { /* one executor each, which has to be replaced */
        w->hurry = true;
        w->drivers[i].cores_max = w->drivers[i].executor_cores = 2;
        again(&w->drivers[i]);
    }
    sim_run(w->s, 5000 + (sc_ms)sc_rand_below(sim_rand(w->s), 2000));
    freeze(w, what);
    sim_run(w->s, 12000);
    w->quit = true;
    sim_run(w->s, RECOVERY_MS);
    if (!sim_failure(w->s)) check_jobs(w, RECOVERY_MS);
    if (w->failed > w->unrepeatable) sim_fail(w->s, "%" PRIu32 " jobs failed", w->failed);
    if (w->slowest > RECOVERY_MS) sim_fail(w->s, "a job took %" PRId64 " ms", w->slowest);
    slowest_with_frozen_ms[what] = SC_MAX(slowest_with_frozen_ms[what], w->slowest);
    return strike(w);
}

static void a_frozen_executor_or_worker_costs_a_job_at_most_fifteen_seconds(void **state) {
    (void)state;
    assert_true(sim_seeds(60, live_with_a_frozen_process));
    for (int i = 0; i < FROZEN_KINDS && !getenv("SC_SIM_SEED"); i++) {
        print_message("frozen process %d: the slowest job took %" PRId64 " ms\n", i, slowest_with_frozen_ms[i]);
        assert_true(slowest_with_frozen_ms[i] > CLUSTER_HEARTBEAT_TIMEOUT_MS / 2 || getenv("SC_SIM_SEEDS")); /* a job met it */
    }
}

static void a_seed_replays_alike(void **state) {
    (void)state;
    for (uint64_t seed = 1; seed <= 5; seed++) {
        live_through_faults(seed);
        uint64_t first = trace;
        live_through_faults(seed);
        assert_int_equal(trace, first);
    }
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(every_job_ends_right_or_with_a_reason_whatever_crashes),
        cmocka_unit_test(one_bad_worker_fails_no_job_and_delays_none_for_long),
        cmocka_unit_test(a_frozen_executor_or_worker_costs_a_job_at_most_fifteen_seconds),
        cmocka_unit_test(a_seed_replays_alike),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
