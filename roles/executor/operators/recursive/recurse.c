/* WITH RECURSIVE: a source that runs plans. The first gives rows; the other one runs round after round over what the last round gave, and
 * only when more rows are wanted, until a round gives none. Each run is a task of its own in the same pool of memory and under the
 * same cancellation; what passes from round to round are blocks. */
#include <pthread.h>

#include "roles/common/column/block.h"
#include "roles/executor/operators/operator.h"

struct piece { /* a block, and where it stands among the round's */
    uint64_t order, place;
    struct sc_buf bytes;
};

struct round {
    struct piece *v;
    size_t n, cap;
    uint64_t rows;
};

struct recurse_state {
    struct sc_block_source blocks; /* first: what the rounds read from */
    struct sc_task_output output;
    struct sc_node *node;
    struct round last, next;
    pthread_mutex_t lock;          /* of `next` */
    int64_t level;
    uint64_t rows;
    size_t at;                     /* block of `last` that goes out next */
    struct sc_arena batch_mem;
    struct sc_batch batch;
};

static void round_free(struct round *r) {
    for (size_t i = 0; i < r->n; i++) sc_buf_free(&r->v[i].bytes);
    free(r->v);
    *r = (struct round){0};
}

/* ---- what a round gives ---- */

static struct sc_error *put(struct sc_task_output *o, uint32_t thread, uint64_t order, const struct sc_batch *b) {
    struct recurse_state *s = SC_CONTAINER_OF(o, struct recurse_state, output);
    struct piece p = {.order = order};
    (void)thread;
    if (!sc_batch_count(b)) return NULL;
    struct sc_error *e = sc_block_write(&p.bytes, b, SC_CODEC_NONE);
    pthread_mutex_lock(&s->lock);
    struct round *r = &s->next;
    if (!e && r->n == r->cap) {
        size_t cap = r->cap ? r->cap * 2 : 16;
        struct piece *more = realloc(r->v, cap * sizeof *more);
        if (more) {
            r->v = more;
            r->cap = cap;
        } else {
            e = sc_error_no_memory();
        }
    }
    if (!e) {
        p.place = r->n;
        r->v[r->n++] = p;
        r->rows += sc_batch_count(b);
    }
    pthread_mutex_unlock(&s->lock);
    if (e) sc_buf_free(&p.bytes);
    return e;
}

static int by_order(const void *x, const void *y) {
    const struct piece *a = x, *b = y;
    if (a->order != b->order) return a->order < b->order ? -1 : 1;
    return (a->place > b->place) - (a->place < b->place);
}

/* ---- what it reads ---- */

struct sc_block_reader {
    const struct round *round;            /* the last one … */
    struct sc_block_source *outer;        /* … or blocks of a plan around this one */
    struct sc_block_reader *reader;
    size_t at;
};

static struct sc_error *blocks_open(struct sc_block_source *b, uint32_t stage, uint32_t first, uint32_t count,
                                    const struct sc_cancel *cancel, struct sc_block_reader **ret) {
    struct recurse_state *s = (struct recurse_state *)b;
    struct sc_block_source *outer = s->node->exec->spec->blocks;
    struct sc_block_reader *r = calloc(1, sizeof *r);
    SC_TRY_ALLOC(r);
    *ret = r;
    if (stage == SC_READ_ROUND + s->node->plan->recurse.number) {
        r->round = &s->last;
        return NULL;
    }
    r->outer = outer;
    if (!outer) return SC_ERR(INTERNAL_ERROR, {"message", "An iteration of a recursive query has no input."});
    return outer->open(outer, stage, first, count, cancel, &r->reader);
}

static struct sc_error *blocks_next(struct sc_block_reader *r, const void **ret, size_t *ret_n) {
    if (r->outer) return r->outer->next(r->reader, ret, ret_n);
    *ret_n = r->at < r->round->n ? r->round->v[r->at].bytes.n : 0;
    if (*ret_n) *ret = r->round->v[r->at++].bytes.p;
    return NULL;
}

static void blocks_close(struct sc_block_reader *r) {
    if (r->outer && r->reader) r->outer->close(r->reader);
    free(r);
}

/* ---- rounds ---- */

static struct sc_error *run(struct recurse_state *s, struct sc_plan *root) {
    const struct sc_plan *p = s->node->plan;
    const struct sc_exec *x = s->node->exec;
    struct sc_stage stage = {.root = root, .output = SC_OUT_RESULT, .n_partitions = 1, .gang = true};
    struct sc_task_spec spec = *x->spec;
    stage.excluded = spec.stage->excluded;
    spec.stage = &stage;
    spec.iteration = (uint32_t)SC_MAX(s->level - 2, 0);
    spec.splits = NULL;
    spec.n_splits = 0;
    spec.blocks = &s->blocks;
    spec.output = &s->output;
    spec.cancel = &x->cancel;
    spec.metrics = NULL;
    spec.n_metrics = 0;
    spec.watch = NULL;
    SC_TRY(sc_task_run(&spec));
    if (s->next.n) qsort(s->next.v, s->next.n, sizeof *s->next.v, by_order);
    round_free(&s->last);
    s->last = s->next;
    s->next = (struct round){0};
    s->at = 0;
    s->rows += s->last.rows;
    if (p->recurse.rows >= 0 && s->rows > (uint64_t)p->recurse.rows) return SC_ERR(RECURSION_ROWS, {"rowLimit", SC_F("%" PRId64, p->recurse.rows)});
    return NULL;
}

static struct sc_error *start(struct sc_node *node, uint64_t *ret_morsels) {
    (void)node;
    *ret_morsels = 1;
    return NULL;
}

static struct sc_error *open(struct sc_node *node, struct sc_worker *w, void **ret) {
    (void)w;
    struct recurse_state *s = calloc(1, sizeof *s);
    SC_TRY_ALLOC(s);
    pthread_mutex_init(&s->lock, NULL);
    s->node = node;
    s->blocks = (struct sc_block_source){blocks_open, blocks_next, blocks_close};
    s->output.put = put;
    *ret = s;
    return NULL;
}

static struct sc_error *morsel(void *state, uint64_t m) {
    struct recurse_state *s = state;
    (void)m;
    s->level = 1;
    s->rows = 0;
    return run(s, s->node->plan->children[0]);
}

static struct sc_error *next(void *state, struct sc_batch **ret) {
    struct recurse_state *s = state;
    const struct sc_plan *p = s->node->plan;
    *ret = NULL;
    if (s->at == s->last.n) {
        if (!s->last.n) return NULL;
        if (p->recurse.levels >= 0 && s->level > p->recurse.levels) return SC_ERR(RECURSION_LEVELS, {"levelLimit", SC_F("%" PRId64, p->recurse.levels)});
        s->level++;
        SC_TRY(run(s, p->children[1]));
        if (!s->last.n) return NULL;
    }
    const struct sc_buf *b = &s->last.v[s->at++].bytes;
    sc_arena_reset(&s->batch_mem);
    SC_TRY(sc_block_read(&s->batch_mem, &p->out, b->p, b->n, "an iteration of WITH RECURSIVE", &s->batch));
    *ret = &s->batch;
    return NULL;
}

static void close(void *state) {
    struct recurse_state *s = state;
    round_free(&s->last);
    round_free(&s->next);
    sc_arena_free(&s->batch_mem);
    pthread_mutex_destroy(&s->lock);
    free(s);
}

static const struct sc_source_fns source = {start, open, morsel, next, close};

struct sc_error *sc_recurse_new(struct sc_exec *x, const struct sc_plan *p, const bool *used, bool *const *child_used, struct sc_node **ret) {
    (void)p;
    (void)used;
    (void)child_used;
    SC_TRY_ALLOC(*ret = SC_NEW(&x->arena, struct sc_node));
    (*ret)->source = &source;
    return NULL;
}
