#include "broadcast.h"

#include <pthread.h>

#include "base/condition.h"
#include "join.h"

#define WAIT_MS 20 /* how soon a waiting task sees that it is cancelled */

enum state { EMPTY, BUILDING, READY, TOO_LARGE };

struct sc_join_broadcast {
    struct sc_join_broadcast *next;
    struct sc_broadcasts *owner;
    uint32_t id; /* of the join */
    enum state state;
    uint32_t users;
    struct sc_exec exec;  /* the table's memory */
    struct sc_join *join; /* an operator that has only been built */
};

struct sc_broadcasts {
    pthread_mutex_t lock;
    pthread_cond_t changed;
    struct sc_join_broadcast *tables;
};

/* ---- building ---- */

static void clear(struct sc_join_broadcast *t) {
    if (t->join)
        t->join->node.release(&t->join->node);
    sc_pool_free(t->exec.pool);
    sc_arena_free(&t->exec.arena);
    t->exec.pool = NULL;
    t->join = NULL;
}

/* An operator like the task's, with the same layout and filters. */
static struct sc_error *make_join(struct sc_join_broadcast *t, const struct sc_join *like, const bool *used) {
    const struct sc_plan *plan = like->node.plan;
    struct sc_exec *x = &t->exec;
    struct sc_node *node = NULL;
    bool *child_used[2];
    for (int i = 0; i < 2; i++)
        SC_TRY_ALLOC(child_used[i] = SC_NEW_N(&x->arena, bool, plan->children[i]->out.n));
    SC_TRY((plan->op == SC_OP_JOIN ? sc_hash_join_new : sc_loop_join_new)(x, plan, used, child_used, &node));
    node->plan = plan;
    node->exec = x;
    node->mem.pool = x->pool;
    t->join = (struct sc_join *)node;
    t->join->must_fit = true;
    for (const struct sc_key_filter *f = like->filters; f; f = f->next_of_join) {
        struct sc_key_filter *own;
        SC_TRY(sc_join_key_filter(node, f->key, &own));
    }
    return NULL;
}

static struct sc_error *pump(const struct sc_node *read, void *source, const struct sc_node *join, void *sink) {
    SC_TRY(read->source->morsel(source, 0));
    for (;;) {
        struct sc_batch *batch;
        enum sc_flow flow;
        SC_TRY(sc_cancel_check(&join->exec->cancel));
        SC_TRY(read->source->next(source, &batch));
        if (!batch)
            return NULL;
        SC_TRY(join->sink->push(sink, batch, &flow));
    }
}

static struct sc_error *fill(struct sc_node *join) {
    struct sc_worker w = {.exec = join->exec, .sink = join};
    struct sc_node *read = NULL;
    void *source = NULL;
    void *sink = NULL;
    SC_TRY(sc_read_new(w.exec, join->plan->children[1], NULL, NULL, &read));
    read->plan = join->plan->children[1];
    read->exec = w.exec;
    struct sc_error *e = read->source->open(read, &w, &source);
    if (!e)
        e = join->sink->open(join, &w, &sink);
    if (!e)
        e = pump(read, source, join, sink);
    if (sink)
        join->sink->close(sink);
    if (source)
        read->source->close(source);
    uint64_t jobs = 1;
    for (uint32_t round = 0; jobs && !e; round++) {
        e = join->sink->finish(join, round, &jobs);
        for (uint64_t i = 0; i < jobs && !e; i++)
            e = join->sink->job(join, &w, round, i);
    }
    return e;
}

static struct sc_error *build(struct sc_join_broadcast *t, const struct sc_join *like, const bool *used) {
    struct sc_exec *task = like->node.exec;
    struct sc_exec *x = &t->exec;
    *x = (struct sc_exec){.spec = task->spec, .env = task->env, .width = 1, .cancel = {.parent = &task->cancel}};
    x->batch_rows = task->batch_rows;
    x->cap_rows = task->cap_rows;
    SC_TRY(sc_pool_new(task->spec->memory, task->spec->local_dirs, &x->cancel, &x->pool));
    x->env.bank = sc_pool_bank(x->pool);
    SC_TRY(make_join(t, like, used));
    SC_TRY(fill(&t->join->node));
    x->spec = NULL; /* the table outlives the task */
    x->cancel.parent = NULL;
    return NULL;
}

/* ---- sharing ---- */

static struct sc_join_broadcast *find(struct sc_broadcasts *b, uint32_t id) {
    struct sc_join_broadcast *t = b->tables;
    while (t && t->id != id)
        t = t->next;
    if (t)
        return t;
    t = calloc(1, sizeof *t);
    if (t) {
        *t = (struct sc_join_broadcast){.next = b->tables, .owner = b, .id = id};
        b->tables = t;
    }
    return t;
}

/* Under the lock, which it gives up while it waits or builds. */
static struct sc_error *await(struct sc_join_broadcast *t, struct sc_join *join, const bool *used) {
    struct sc_broadcasts *b = t->owner;
    while (t->state == BUILDING) {
        SC_TRY(sc_cancel_check(&join->node.exec->cancel));
        sc_cond_wait_for(&b->changed, &b->lock, WAIT_MS);
    }
    if (t->state != EMPTY)
        return NULL;
    t->state = BUILDING;
    pthread_mutex_unlock(&b->lock);
    struct sc_error *e = build(t, join, used);
    bool is_too_large = e ? e->cls == SC_E_BATCH_MEMORY : t->join->is_too_large;
    if (e || is_too_large)
        clear(t);
    else
        atomic_store(&join->node.mem.peak, atomic_load(&t->join->node.mem.peak));
    if (is_too_large) {
        sc_error_free(e);
        e = NULL;
    }
    pthread_mutex_lock(&b->lock);
    t->state = is_too_large ? TOO_LARGE : e ? EMPTY : READY;
    pthread_cond_broadcast(&b->changed);
    return e;
}

static void adopt(struct sc_join *join, struct sc_join_broadcast *t) {
    const struct sc_join *built = t->join;
    join->broadcast = t;
    join->loop = built->loop;
    join->sides = built->sides;
    join->rows = built->rows;
    join->any = built->any;
    join->null_key = built->null_key;
    join->has_null = built->has_null;
    join->dir = built->dir;
    atomic_store(&join->node.algorithms, atomic_load(&built->node.algorithms));
    join->node.run.complete = true;
    for (struct sc_key_filter *f = join->filters; f; f = f->next_of_join) {
        const struct sc_key_filter *from = built->filters;
        while (from && from->key != f->key)
            from = from->next_of_join;
        if (!from)
            continue;
        f->bits = from->bits;
        f->n = from->n;
        f->bloom = from->bloom;
        f->min = from->min;
        f->max = from->max;
    }
}

struct sc_error *sc_join_share_broadcast(struct sc_node *node, const bool *used, bool *ret) {
    struct sc_join *join = (struct sc_join *)node;
    const struct sc_task_spec *task = node->exec->spec;
    const struct sc_plan *input = node->plan->children[1];
    struct sc_broadcasts *b = task->broadcasts;
    *ret = false;
    if (!b || task->stage->gang || node->exec->width > 1 || input->op != SC_OP_READ || !input->read.whole || join->met)
        return NULL;
    pthread_mutex_lock(&b->lock);
    struct sc_join_broadcast *t = find(b, node->plan->id);
    struct sc_error *e = t ? await(t, join, used) : sc_error_no_memory();
    *ret = t && !e && t->state == READY;
    if (*ret) {
        t->users++;
        adopt(join, t);
    }
    pthread_mutex_unlock(&b->lock);
    return e;
}

void sc_join_leave_broadcast(struct sc_join_broadcast *b) {
    pthread_mutex_lock(&b->owner->lock);
    b->users--;
    pthread_mutex_unlock(&b->owner->lock);
}

struct sc_error *sc_broadcasts_new(struct sc_broadcasts **ret) {
    struct sc_broadcasts *b = *ret = calloc(1, sizeof *b);
    SC_TRY_ALLOC(b);
    pthread_mutex_init(&b->lock, NULL);
    sc_cond_init(&b->changed);
    return NULL;
}

void sc_broadcasts_trim(struct sc_broadcasts *b) {
    pthread_mutex_lock(&b->lock);
    for (struct sc_join_broadcast *t = b->tables; t; t = t->next) {
        if (t->state != READY || t->users)
            continue;
        clear(t);
        t->state = EMPTY;
    }
    pthread_mutex_unlock(&b->lock);
}

void sc_broadcasts_free(struct sc_broadcasts *b) {
    if (!b)
        return;
    for (struct sc_join_broadcast *t = b->tables, *next; t; t = next) {
        next = t->next;
        clear(t);
        free(t);
    }
    pthread_cond_destroy(&b->changed);
    pthread_mutex_destroy(&b->lock);
    free(b);
}
