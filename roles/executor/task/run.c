/* Running pipelines.
 *
 * Threads take work under one lock: a morsel's worth of a pipeline that has started, or a job of a sink that is finishing.
 * Whoever finds a pipeline ready starts it; the last thread to leave it ends it, and ends its sink when that was the last
 * pipeline to feed it. Helpers are started when there is work for two, and a thread without work waits for the next change.
 * The first error cancels everything; the caller's thread is one of the workers and joins the others before it returns. */
#include <pthread.h>
#include <sched.h>
#include <signal.h>
#include <time.h>

#include "base/condition.h"
#include "checks.h"
#include "metrics/account/thread.h"
#include "pipeline.h"
#include "roles/common/formats/format.h"
#include "roles/common/plan/optimizations.h"
#include "roles/executor/python/groups.h"

#define VALUE_SHARE 4u /* of memory that what is computed for one row may take */
#define LOOKAHEAD 64u /* pipelines; a union may have thousands */
#define YIELD_NS 200000u /* between two yields; the kernel's time slices take several milliseconds */
#define WAIT_MS 20 /* how soon an idle thread sees a cancelled token */

struct thread {
    struct run *run;
    uint32_t number;
    pthread_t id;
    bool is_joinable;           /* written by the thread that starts it, which has a lower number */
    struct thread *helper;      /* that it starts as soon as it has released the lock */
    const struct sc_pipe *pipe; /* that it reads morsels of */
    uint64_t morsel;            /* being pushed; NONE between two */
    struct chain *chain;        /* whose figures the task does not have yet; NULL: none */
};
#define NONE UINT64_MAX

struct run {
    struct sc_exec x;
    struct sc_pipes pipes;
    pthread_mutex_t lock;
    pthread_cond_t changed;
    uint32_t left; /* pipelines that have not ended */
    uint32_t busy; /* threads */
    struct sc_node **finishing; /* sinks with jobs that no thread has taken; room for one a pipeline */
    uint32_t n_finishing;
    struct thread *thread; /* threads of them, those below `started` have been called for */
    uint32_t threads, started;
    struct sc_error *error;
};

/* Written by one thread, and read by sc_task_watch_read. */
struct figures {
    _Atomic uint64_t rows, batches, cpu_ns;
};

static inline uint64_t peek(const _Atomic uint64_t *count) { return atomic_load_explicit(count, memory_order_relaxed); }

/* Not a locked addition, since nobody else writes. */
static inline void grow(_Atomic uint64_t *count, uint64_t n) { atomic_store_explicit(count, peek(count) + n, memory_order_relaxed); }

/* A thread's part in a pipeline. */
struct chain {
    struct run *run;
    struct sc_pipe *pipe;
    struct sc_worker w;
    uint64_t partition; /* among the pipeline's own */
    void *source, *sink, **ops;
    bool metered;
    bool is_cut_short; /* as in sc_op_metrics; written with the lock */
    uint64_t clock_ns, settled_ns, yielded_ns;
    _Atomic double position;       /* the share of the current morsel that is done */
    uint32_t python;               /* sc_pipe_find_python */
    uint64_t python_in, python_out; /* its rows before the current morsel */
    struct figures *figures;       /* of the source, each transform, the sink */
    struct part {                  /* of batches whose values take much memory; per transform, and the sink */
        uint32_t rows;             /* at a time */
        uint32_t calm;             /* parts of so many rows that went well one after another */
        uint64_t batches;          /* that it got; only the checked build counts them */
    } *parts;
    struct sc_arena *mem;
    uint32_t *ident;               /* 0, 1, …: made when a batch without a selection is parted */
};

static uint64_t now_ns(void) {
    struct timespec t;
    clock_gettime(CLOCK_MONOTONIC, &t);
    return (uint64_t)t.tv_sec * 1000000000u + (uint64_t)t.tv_nsec;
}

static void give_way(struct chain *c) {
    atomic_int *left = c->run->x.spec->yields;
    if (!left || atomic_load_explicit(left, memory_order_relaxed) <= 0) return;
    atomic_fetch_sub_explicit(left, 1, memory_order_relaxed);
    sched_yield();
    c->yielded_ns = c->clock_ns = now_ns();
}

/* Charges the time since the last call to part i, and the batch that it gave. */
static void charge(struct chain *c, uint32_t i, const struct sc_batch *b) {
    if (!c->metered) return;
    uint64_t now = now_ns();
    grow(&c->figures[i].cpu_ns, now - c->clock_ns);
    c->clock_ns = now;
    if (now - c->settled_ns >= SC_SETTLE_NS) {
        c->settled_ns = now;
        sc_thread_settle();
    }
    if (now - c->yielded_ns >= YIELD_NS) give_way(c);
    if (!b) return;
    grow(&c->figures[i].rows, sc_batch_count(b));
    grow(&c->figures[i].batches, 1);
}

/* After a batch has passed. Python takes rows long before it answers them, so only its answers count. */
static void note_position(struct chain *c) {
    const struct sc_source_fns *source = c->pipe->source->source;
    if (!source->position) return;
    double share = source->position(c->source);
    share = SC_MIN(share, 1.0);
    if (c->python < c->pipe->n_ops) {
        const uint64_t in = peek(&c->figures[c->python].rows) - c->python_in, out = peek(&c->figures[c->python + 1].rows) - c->python_out;
        if (out < in) share *= (double)out / (double)in;
    }
    atomic_store_explicit(&c->position, share, memory_order_relaxed);
}

static uint64_t number_in(const struct sc_inflow *in, uint64_t partition) {
    if (!in->confluence->has_unstated)
        return in->first_stated + partition;
    return in->confluence->interleaved ? partition * in->confluence->pipes + in->rank : in->first_partition + partition;
}

/* Before a call of transform i or the sink: the partition's number as that operator sees it. */
static void set_partition(struct chain *c, uint32_t i) {
    if (!c->pipe->inflows)
        return;
    const struct sc_inflow *in = &c->pipe->inflows[i];
    /* Interleaving the pipelines' own partition numbers would mix their rows. */
    const bool is_by_task = in->follows_task && in->confluence->has_unstated && in->confluence->pipes > 1;
    c->w.partition = number_in(in, is_by_task ? c->run->x.spec->index : c->partition);
    c->w.united = number_in(&c->pipe->inflows[c->pipe->inflows[i].last_union], c->partition);
    c->w.partition |= (uint64_t)c->run->x.spec->iteration << SC_ITERATION_SHIFT;
}

static struct sc_error *push(struct chain *c, uint32_t i, struct sc_batch *b, enum sc_flow *flow);

static struct sc_error *consume(const struct sc_consumer *to, struct sc_batch *b, enum sc_flow *flow) { return push(to->chain, to->position, b, flow); }

/* A batch that the source or the transform before i has just put out. */
static inline struct sc_error *pass_on(struct chain *c, uint32_t i, struct sc_batch *b, enum sc_flow *flow) {
    if (!SC_CHECKED) return push(c, i, b, flow);
    return sc_push_checked(i ? c->pipe->ops[i - 1] : c->pipe->source, b, c->parts[i].batches++, &(struct sc_consumer){consume, c, i}, flow);
}

#define CALM 16u /* after which twice as many rows are tried */

/* The batch in parts of at most `rows` rows. */
static struct sc_error *push_parts(struct chain *c, uint32_t i, struct sc_batch *b, uint32_t rows, enum sc_flow *flow) {
    const uint32_t *sel = b->sel, n = sc_batch_count(b), n_sel = b->n_sel;
    struct part *p = &c->parts[i];
    if (!sel && !c->ident) {
        SC_TRY_ALLOC(c->ident = SC_NEW_N(c->mem, uint32_t, SC_BATCH_ROWS_MAX));
        for (uint32_t k = 0; k < SC_BATCH_ROWS_MAX; k++) c->ident[k] = k;
    }
    struct sc_error *e = NULL;
    for (uint32_t at = 0; at < n && !e && *flow < SC_MORSEL_DONE; at += b->n_sel) {
        b->sel = (sel ? sel : c->ident) + at;
        b->n_sel = SC_MIN(SC_MIN(rows, p->rows), n - at);
        *flow = SC_NEED_INPUT;
        e = push(c, i, b, flow);
        if (b->n_sel < p->rows || ++p->calm < CALM) continue;
        p->rows = p->rows < SC_BATCH_ROWS_MAX ? p->rows * 2 : p->rows;
        p->calm = 0;
    }
    b->sel = sel;
    b->n_sel = n_sel;
    return e;
}

/* An operator refused a batch as it came: its values take too much memory. */
static struct sc_error *push_less(struct chain *c, uint32_t i, struct sc_batch *b, struct sc_error *e, enum sc_flow *flow) {
    uint32_t n = sc_batch_count(b);
    if (e->cls != SC_E_BATCH_MEMORY || n < 2) return e;
    sc_error_free(e);
    c->parts[i] = (struct part){.rows = n / 2};
    return push_parts(c, i, b, n / 2, flow);
}

/* Elements of an array may share the bytes of one string until they are copied. */
static struct sc_error *check_row(const struct chain *c, const struct sc_batch *b) {
    size_t most = c->run->x.env.value_bytes, bytes = sc_batch_row_bytes(b, sc_batch_row(b, 0));
    return bytes <= most ? NULL : SC_ERR(VALUE_MEMORY, {"functionName", "a row"}, {"limitBytes", SC_F("%zu", most)});
}

static struct sc_error *push(struct chain *c, uint32_t i, struct sc_batch *b, enum sc_flow *flow) {
    struct sc_pipe *p = c->pipe;
    uint32_t n = sc_batch_count(b), fit = c->parts[i].rows;
    if (i == p->n_ops || p->ops[i]->copies) {
        fit = SC_MIN(fit, sc_batch_fit(b, SC_PUSH_BYTES));
        if (n == 1) SC_TRY(check_row(c, b));
    }
    if (fit < n) return push_parts(c, i, b, fit, flow);
    if (i == p->n_ops) {
        set_partition(c, i);
        struct sc_error *e = p->sink->sink->push(c->sink, b, flow);
        if (e) return push_less(c, i, b, e, flow);
        charge(c, i + 1, NULL);
        return NULL;
    }
    enum sc_flow mine = SC_NEED_INPUT;
    if (!c->ops[i]) SC_TRY(p->ops[i]->transform->open(p->ops[i], &c->w, &c->ops[i]));
    do {
        struct sc_batch *out = NULL;
        bool first = mine == SC_NEED_INPUT;
        set_partition(c, i);
        struct sc_error *e = p->ops[i]->transform->push(c->ops[i], b, &out, &mine);
        if (e) return first ? push_less(c, i, b, e, flow) : e;
        if (out && !sc_batch_count(out)) out = NULL;
        charge(c, i + 1, out);
        if (out) {
            enum sc_flow next = SC_NEED_INPUT;
            SC_TRY(pass_on(c, i + 1, out, &next));
            if (next >= SC_MORSEL_DONE) {
                *flow = next;
                return NULL;
            }
        }
        if (mine == SC_HAVE_MORE) SC_TRY(sc_cancel_check(&c->run->x.cancel));
    } while (mine == SC_HAVE_MORE);
    *flow = mine;
    return NULL;
}

static void leave_morsel(struct chain *c, enum sc_flow flow) {
    struct run *r = c->run;
    pthread_mutex_lock(&r->lock);
    c->is_cut_short |= flow >= SC_MORSEL_DONE;
    c->pipe->done_morsels += r->thread[c->w.thread].morsel != NONE;
    r->thread[c->w.thread].morsel = NONE;
    atomic_store_explicit(&c->position, 0, memory_order_relaxed);
    pthread_mutex_unlock(&r->lock);
}

uint64_t sc_order_complete(struct sc_worker *w) {
    struct run *r = SC_CONTAINER_OF(w->exec, struct run, x);
    uint64_t to = UINT64_MAX;
    pthread_mutex_lock(&r->lock);
    for (struct sc_pipe *p = r->pipes.first; p && to == UINT64_MAX; p = p->next) {
        if (p->sink != w->sink || p->state == SC_PIPE_ENDED) continue;
        uint64_t m = p->next_morsel;
        for (uint32_t i = 0; i < r->started; i++)
            if (r->thread[i].pipe == p) m = SC_MIN(m, r->thread[i].morsel);
        if (p->state != SC_PIPE_RUNNING || m < p->morsels) to = (uint64_t)p->rank << 40 | m;
    }
    pthread_mutex_unlock(&r->lock);
    return to;
}

/* What transform i held back until the end of morsel m. */
static struct sc_error *drain(struct chain *c, uint32_t i, uint64_t m, enum sc_flow *flow) {
    for (bool first = true; *flow < SC_MORSEL_DONE; first = false) {
        struct sc_batch *b;
        set_partition(c, i);
        SC_TRY(c->pipe->ops[i]->transform->drain(c->ops[i], m, first, &b));
        charge(c, i + 1, b);
        if (!b) break;
        *flow = SC_NEED_INPUT;
        SC_TRY(pass_on(c, i + 1, b, flow));
        note_position(c);
    }
    return NULL;
}

static struct sc_error *end_morsel(struct chain *c, enum sc_flow *flow) {
    const struct sc_pipe *p = c->pipe;
    leave_morsel(c, *flow);
    return p->sink->sink->morsel_end ? p->sink->sink->morsel_end(c->sink, flow) : NULL;
}

static struct sc_error *run_morsel(struct chain *c, uint64_t m, enum sc_flow *flow) {
    struct sc_pipe *p = c->pipe;
    c->w.order = (uint64_t)p->rank << 40 | m;
    if (p->source->partitions)
        c->partition = p->source->partitions[m];
    else
        c->partition = p->by_task ? c->run->x.spec->index : m;
    c->w.partition = c->w.united = c->partition;
    c->python_in = peek(&c->figures[c->python].rows);
    c->python_out = peek(&c->figures[c->python + 1].rows);
    SC_TRY(p->source->source->morsel(c->source, m));
    while (*flow < SC_MORSEL_DONE) {
        struct sc_batch *b;
        SC_TRY(sc_cancel_check(&c->run->x.cancel));
        SC_TRY(p->source->source->next(c->source, &b));
        charge(c, 0, b);
        if (!b) break;
        *flow = SC_NEED_INPUT;
        if (sc_batch_count(b)) SC_TRY(pass_on(c, 0, b, flow));
        note_position(c);
    }
    for (uint32_t i = 0; i < p->n_ops; i++)
        if (p->ops[i]->transform->drain) SC_TRY(drain(c, i, m, flow));
    return end_morsel(c, flow);
}

static struct sc_error *chain_open(struct chain *c) {
    struct sc_pipe *p = c->pipe;
    SC_TRY(p->source->source->open(p->source, &c->w, &c->source));
    for (uint32_t i = 0; i < p->n_ops; i++) /* the others with their first batch: an outer join's late rows are often none */
        if (p->ops[i]->transform->drain) SC_TRY(p->ops[i]->transform->open(p->ops[i], &c->w, &c->ops[i]));
    return p->sink->sink->open(p->sink, &c->w, &c->sink);
}

static void chain_close(struct chain *c) {
    struct sc_pipe *p = c->pipe;
    if (c->source) p->source->source->close(c->source);
    for (uint32_t i = 0; i < p->n_ops; i++)
        if (c->ops[i]) p->ops[i]->transform->close(c->ops[i]);
    if (c->sink) p->sink->sink->close(c->sink);
}

/* Takes the next morsel of a pipeline. */
static bool take_morsel(struct chain *c, uint64_t *ret) {
    struct run *r = c->run;
    struct sc_pipe *p = c->pipe;
    const uint32_t thread = c->w.thread;
    pthread_mutex_lock(&r->lock);
    bool ok = !p->stop && !r->error && p->next_morsel < p->morsels;
    if (ok) {
        *ret = r->thread[thread].morsel = p->next_morsel++;
        r->thread[thread].pipe = p;
        r->thread[thread].chain = c;
    }
    pthread_mutex_unlock(&r->lock);
    return ok;
}

static void add_figures(const struct chain *c, struct sc_op_metrics *ops) {
    const struct sc_task_spec *t = c->run->x.spec;
    struct sc_pipe *p = c->pipe;
    for (uint32_t i = 0; c->metered && i < p->n_ops + 2; i++) {
        const struct sc_node *n = i == 0 ? p->source : i <= p->n_ops ? p->ops[i - 1] : p->sink;
        if (!n->plan || n->plan->id >= t->n_metrics) continue;
        struct sc_op_metrics *to = &ops[n->plan->id];
        to->rows += peek(&c->figures[i].rows);
        to->batches += peek(&c->figures[i].batches);
        to->cpu_ns += peek(&c->figures[i].cpu_ns);
        to->is_cut_short |= i == 0 && c->is_cut_short;
    }
}

static struct sc_error *join_pipe(struct run *r, struct sc_pipe *p, uint32_t thread) {
    struct sc_arena mem = {0}; /* this thread's stay in this pipeline */
    struct chain c = {
        .run = r, .pipe = p, .w = {.exec = &r->x, .thread = thread, .sink = p->sink}, .metered = r->x.spec->metrics != NULL};
    c.ops = SC_NEW_N(&mem, void *, p->n_ops);
    c.figures = SC_NEW_N(&mem, struct figures, p->n_ops + 2);
    c.python = sc_pipe_find_python(p);
    c.parts = SC_NEW_N(&mem, struct part, p->n_ops + 1);
    c.mem = &mem;
    if (!c.ops || !c.figures || !c.parts) {
        sc_arena_free(&mem);
        return sc_error_no_memory();
    }
    for (uint32_t i = 0; i <= p->n_ops; i++) c.parts[i].rows = SC_BATCH_ROWS_MAX;
    if (c.metered) c.yielded_ns = c.settled_ns = c.clock_ns = now_ns();
    struct sc_error *e = chain_open(&c);
    enum sc_flow flow = SC_NEED_INPUT;
    for (uint64_t m; !e && flow != SC_DONE && take_morsel(&c, &m);) {
        flow = SC_NEED_INPUT;
        e = run_morsel(&c, m, &flow);
        if (e && sc_is_function_exception(e) && p->sink->sink->defer) {
            p->sink->sink->defer(c.sink, e);
            flow = SC_DONE;
            e = end_morsel(&c, &flow);
        }
    }
    if (!e && p->sink->sink->combine) e = p->sink->sink->combine(c.sink);
    charge(&c, p->n_ops + 1, NULL);
    chain_close(&c);
    pthread_mutex_lock(&r->lock);
    if (flow == SC_DONE) p->stop = c.is_cut_short = true;
    add_figures(&c, r->x.spec->metrics);
    r->thread[thread].chain = NULL;
    pthread_mutex_unlock(&r->lock);
    sc_arena_free(&mem);
    sc_thread_settle();
    return e;
}

/* ---- What is ready, and what follows from an end. All below is called with the lock, and gives it up while working. ---- */

static void unuse(struct run *r, struct sc_node *n) {
    if (--n->run.users || !n->release) return;
    pthread_mutex_unlock(&r->lock);
    n->release(n);
    pthread_mutex_lock(&r->lock);
    n->release = NULL;
}

static struct sc_error *finish_sink(struct run *r, struct sc_node *n) {
    uint64_t jobs = 0;
    if (n->sink->finish) {
        pthread_mutex_unlock(&r->lock);
        struct sc_error *e = n->sink->finish(n, n->run.round, &jobs);
        pthread_mutex_lock(&r->lock);
        SC_TRY(e);
    }
    n->run.next_job = 0;
    n->run.jobs = jobs;
    n->run.complete = !jobs;
    if (jobs) r->finishing[r->n_finishing++] = n;
    pthread_cond_broadcast(&r->changed);
    return NULL;
}

static struct sc_error *end_pipe(struct run *r, struct sc_pipe *p) {
    p->state = SC_PIPE_ENDED;
    r->left--;
    sc_pipes_count_end(&r->pipes, p);
    for (uint32_t i = 0; i < p->n_ops; i++) p->ops[i]->run.passes--;
    for (uint32_t i = 0; i < p->n_ops; i++) unuse(r, p->ops[i]);
    unuse(r, p->source);
    if (--p->sink->run.feeds == 0) SC_TRY(finish_sink(r, p->sink)); /* decides by the memory there is: after what the others held */
    unuse(r, p->sink);
    pthread_cond_broadcast(&r->changed);
    return NULL;
}

/* Consecutive partition numbers depend on how many the earlier pipelines have, which is known once they have started. */
static bool can_number_partitions(const struct sc_pipe *p) {
    for (uint32_t i = 0; p->inflows && i <= p->n_ops; i++) {
        const struct sc_inflow *in = &p->inflows[i];
        if (!in->confluence->interleaved && in->confluence->started != in->rank)
            return false;
    }
    return true;
}

static void number_partitions(struct sc_pipe *p) {
    for (uint32_t i = 0; p->inflows && i <= p->n_ops; i++) {
        struct sc_inflow *in = &p->inflows[i];
        in->first_partition = in->confluence->partitions;
        in->confluence->partitions += p->morsels;
        in->confluence->started++;
    }
}

static bool pipe_ready(const struct run *r, const struct sc_pipe *p) {
    if (!can_number_partitions(p))
        return false;
    for (const struct sc_pipe *q = r->pipes.first; q != p && p->sink->in_order; q = q->next)
        if (q->sink == p->sink && q->state != SC_PIPE_ENDED &&
            (q->state != SC_PIPE_RUNNING || (q->next_morsel < q->morsels && !q->stop)))
            return false;
    if (p->source->run.passes || (p->source->sink && !p->source->run.complete)) return false;
    for (uint32_t i = 0; i < p->n_ops; i++)
        if (p->ops[i]->sink && !p->ops[i]->run.complete) return false;
    for (const struct sc_key_filter *f = p->source->filters; f; f = f->next)
        if (!f->join->run.complete) return false;
    return true;
}

static void *work(void *thread);

/* Releases the lock when a thread has taken its work, and starts the helper that it called for. */
static void unlock_to_work(struct run *r, uint32_t thread) {
    struct thread *t = r->thread[thread].helper;
    r->thread[thread].helper = NULL;
    pthread_mutex_unlock(&r->lock);
    if (!t) return;
    sigset_t all, old;
    sigfillset(&all);
    pthread_sigmask(SIG_SETMASK, &all, &old); /* signals are for the caller's threads */
    t->is_joinable = sc_thread_start(&t->id, SC_ROLE_COMPUTE, work, t) == 0;
    pthread_sigmask(SIG_SETMASK, &old, NULL);
    if (t->is_joinable) return;
    pthread_mutex_lock(&r->lock);
    r->threads = r->started; /* go on with those there are */
    pthread_mutex_unlock(&r->lock);
}

static struct sc_error *start_pipe(struct run *r, struct sc_pipe *p, uint32_t thread) {
    uint64_t n = 0;
    p->state = SC_PIPE_STARTING;
    unlock_to_work(r, thread);
    struct sc_error *e = p->source->source->start(p->source, &n);
    pthread_mutex_lock(&r->lock);
    SC_TRY(e);
    p->morsels = n;
    number_partitions(p);
    p->state = SC_PIPE_RUNNING;
    pthread_cond_broadcast(&r->changed);
    return n ? NULL : end_pipe(r, p);
}

static struct sc_error *work_pipe(struct run *r, struct sc_pipe *p, uint32_t thread) {
    p->active++;
    unlock_to_work(r, thread);
    struct sc_error *e = join_pipe(r, p, thread);
    pthread_mutex_lock(&r->lock);
    p->active--;
    SC_TRY(e);
    return !p->active && (p->stop || p->next_morsel == p->morsels) ? end_pipe(r, p) : NULL;
}

static struct sc_error *work_job(struct run *r, struct sc_node *n, uint32_t thread) {
    struct sc_worker w = {.exec = &r->x, .thread = thread};
    uint64_t i = n->run.next_job++;
    if (n->run.next_job == n->run.jobs) r->n_finishing--; /* step takes the last */
    n->run.busy++;
    unlock_to_work(r, thread);
    struct sc_error *e = sc_cancel_check(&r->x.cancel);
    if (!e) e = n->sink->job(n, &w, n->run.round, i);
    sc_thread_settle();
    pthread_mutex_lock(&r->lock);
    n->run.busy--;
    SC_TRY(e);
    if (n->run.busy || n->run.next_job < n->run.jobs) return NULL;
    n->run.round++;
    return finish_sink(r, n);
}

/* One more thread when a second one would find something to do. */
static void call_help(struct run *r, struct thread *me) {
    if (r->started >= r->threads) return;
    me->helper = &r->thread[r->started];
    *me->helper = (struct thread){.run = r, .number = r->started++, .morsel = NONE};
}

/* Drops the ended pipelines at a place of the list. */
static struct sc_pipe *first_unended(struct sc_pipe **link) {
    while (*link && (*link)->state == SC_PIPE_ENDED) *link = (*link)->next;
    return *link;
}

/* Finds something to do and does it. False: there is nothing now. */
static bool step(struct run *r, struct thread *me, struct sc_error **e) {
    struct sc_pipe *pipe = NULL;
    struct sc_node *job = r->n_finishing ? r->finishing[r->n_finishing - 1] : NULL;
    const struct sc_node *blocked = NULL; /* in_order, and one of its pipelines waits: so do those behind it, of which there may be thousands */
    uint32_t found = r->n_finishing + (job && job->run.jobs - job->run.next_job > 1), seen = 0;
    for (struct sc_pipe **link = &r->pipes.first, *p; (p = first_unended(link)) && found < 2; link = &p->next) {
        if (++seen > LOOKAHEAD && (found || r->busy)) break; /* a busy thread will look again */
        const uint32_t limit = p->state == SC_PIPE_RUNNING ? p->source->max_readers : 0;
        const uint32_t most = p->sink->one_thread ? 1 : limit ? limit : UINT32_MAX;
        bool more = p->state == SC_PIPE_RUNNING && !p->stop && p->next_morsel < p->morsels && p->active < most;
        if (!more && (p->state != SC_PIPE_WAITING || p->sink == blocked)) continue;
        if (!more && !pipe_ready(r, p)) {
            if (p->sink->in_order) blocked = p->sink;
            continue;
        }
        found += more && p->morsels - p->next_morsel > 1 && p->active + 1 < most ? 2 : 1;
        if (!pipe) pipe = p;
    }
    if (!found) return false;
    if (found > 1) call_help(r, me);
    r->busy++;
    *e = job ? work_job(r, job, me->number) : pipe->state == SC_PIPE_WAITING ? start_pipe(r, pipe, me->number) : work_pipe(r, pipe, me->number);
    r->busy--;
    return true;
}

static void *work(void *thread) {
    struct thread *me = thread;
    struct run *r = me->run;
    pthread_mutex_lock(&r->lock);
    while (r->left && !r->error) {
        struct sc_error *e = NULL;
        if (!step(r, me, &e)) {
            sc_cond_wait_for(&r->changed, &r->lock, WAIT_MS);
            e = sc_cancel_check(&r->x.cancel);
        }
        if (!e) continue;
        if (r->error)
            sc_error_free(e); /* the first one tells why; the others were cancelled for it */
        else
            r->error = e;
        sc_cancel_set(&r->x.cancel, SC_CANCEL_FAILED_ELSEWHERE);
    }
    pthread_cond_broadcast(&r->changed);
    pthread_mutex_unlock(&r->lock);
    return NULL;
}

static void add_node_figures(const struct run *r, struct sc_op_metrics *ops) {
    const struct sc_task_spec *t = r->x.spec;
    for (struct sc_node *n = r->pipes.nodes; n; n = n->next) {
        if (!ops || !n->plan || n->plan->id >= t->n_metrics) continue;
        ops[n->plan->id].spilled_bytes += atomic_load(&n->mem.spilled);
        ops[n->plan->id].peak_bytes += atomic_load(&n->mem.peak);
        ops[n->plan->id].algorithms |= atomic_load(&n->algorithms);
    }
}

static void read_run(struct run *r, struct sc_op_metrics *ops, struct sc_task_position *ret) {
    const struct sc_task_spec *t = r->x.spec;
    pthread_mutex_lock(&r->lock);
    memcpy(ops, t->metrics, t->n_metrics * sizeof *ops);
    for (struct sc_pipe *p = r->pipes.first; p; p = p->next) p->partial_morsels = 0;
    for (uint32_t i = 0; i < r->started; i++) {
        struct chain *c = r->thread[i].chain;
        if (!c) continue;
        add_figures(c, ops);
        c->pipe->partial_morsels += atomic_load_explicit(&c->position, memory_order_relaxed);
    }
    sc_pipes_position(&r->pipes, ops, t->n_metrics, ret);
    pthread_mutex_unlock(&r->lock);
    add_node_figures(r, ops);
}

bool sc_task_watch_read(struct sc_task_watch *w, struct sc_op_metrics *ret_ops, struct sc_task_position *ret) {
    pthread_mutex_lock(&w->lock);
    const bool runs = w->run != NULL;
    if (runs) read_run(w->run, ret_ops, ret);
    pthread_mutex_unlock(&w->lock);
    return runs;
}

static void show_run(struct sc_task_watch *w, struct run *r) {
    if (!w) return;
    pthread_mutex_lock(&w->lock);
    w->run = r;
    pthread_mutex_unlock(&w->lock);
}

static struct sc_error *run_threads(struct run *r) {
    r->thread = SC_NEW_N(&r->x.arena, struct thread, r->threads);
    SC_TRY_ALLOC(r->thread);
    SC_TRY_ALLOC(r->finishing = SC_NEW_N(&r->x.arena, struct sc_node *, r->pipes.n));
    r->thread[0] = (struct thread){.run = r, .morsel = NONE};
    r->started = 1;
    sc_pipes_weigh(&r->pipes);
    show_run(r->x.spec->watch, r);
    work(&r->thread[0]);
    show_run(r->x.spec->watch, NULL);
    for (uint32_t i = 1; i < r->started; i++)
        if (r->thread[i].is_joinable) pthread_join(r->thread[i].id, NULL);
    return r->error;
}

static bool reads_blocks(const struct sc_plan *p) {
    bool any = p->op == SC_OP_READ || sc_plan_is_dataset_scan(p);
    for (uint32_t i = 0; i < p->n_children && !any; i++) any = reads_blocks(p->children[i]);
    return any;
}

struct sc_error *sc_task_run(const struct sc_task_spec *t) {
    struct run r = {.threads = SC_MAX(t->width, 1)};
    uint32_t rows = t->batch_rows ? SC_MIN(t->batch_rows, SC_BATCH_ROWS_MAX) : SC_BATCH_ROWS;
    r.x = (struct sc_exec){.spec = t, .files = t->files, .width = r.threads, .batch_rows = rows, .cancel = {.parent = t->cancel}};
    pthread_mutex_init(&r.lock, NULL);
    sc_cond_init(&r.changed);
    struct sc_error *e = sc_pool_new(t->memory, t->local_dirs, &r.x.cancel, &r.x.pool);
    if (!e) {
        sc_pool_set_threads(r.x.pool, r.threads);
        if (SC_CHECKED) sc_exec_shrink(&r.x);
        r.x.cap_rows = reads_blocks(t->stage->root) ? SC_BATCH_ROWS_MAX : r.x.batch_rows;
        r.x.env = (struct sc_eval_env){.time_zone = t->time_zone, .batch_rows = r.x.cap_rows};
        r.x.env.tests_in_turn = !sc_optimizes(t->stage->excluded, SC_OPTIMIZE_LOOKUPS);
        r.x.env.repeats_calls = !sc_optimizes(t->stage->excluded, SC_OPTIMIZE_SUBEXPRESSIONS);
        r.x.env.bank = sc_pool_bank(r.x.pool);
        r.x.env.value_bytes = sc_memory_limit(t->memory) / VALUE_SHARE;
        e = sc_pipes_build(&r.x, &r.pipes);
    }
    r.left = r.pipes.n;
    if (!e) e = run_threads(&r);
    for (struct sc_node *n = r.pipes.nodes; n; n = n->next)
        if (n->release) n->release(n);
    add_node_figures(&r, t->metrics);
    sc_file_cache_free(r.x.own_files);
    sc_pool_free(r.x.pool);
    sc_arena_free(&r.x.arena);
    pthread_cond_destroy(&r.changed);
    pthread_mutex_destroy(&r.lock);
    return sc_python_blame_groups(t->stage->root, sc_memory_limit(t->memory), e);
}
