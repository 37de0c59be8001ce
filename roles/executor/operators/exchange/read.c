/* Read: rows that an earlier stage wrote as blocks. A morsel is a partition. */
#include "roles/common/column/block.h"
#include "roles/executor/operators/operator.h"

struct read_state {
    struct sc_node *node;
    struct sc_block_source *blocks;
    struct sc_block_reader *reader;
    struct sc_arena batch_mem;
    struct sc_batch batch;
    uint32_t partition;
};

static struct sc_error *start(struct sc_node *node, uint64_t *ret_morsels) {
    *ret_morsels = node->plan->read.whole ? 1 : node->exec->spec->n_partitions;
    return NULL;
}

static struct sc_error *open(struct sc_node *node, struct sc_worker *w, void **ret) {
    struct read_state *s = calloc(1, sizeof *s);
    SC_TRY_ALLOC(s);
    s->node = node;
    s->blocks = w->exec->spec->blocks;
    *ret = s;
    return NULL;
}

static void leave_partition(struct read_state *s) {
    if (s->reader) s->blocks->close(s->reader);
    s->reader = NULL;
}

static struct sc_error *morsel(void *state, uint64_t m) {
    struct read_state *s = state;
    const struct sc_plan *p = s->node->plan;
    leave_partition(s);
    s->partition = p->read.whole ? 0 : s->node->exec->spec->partitions[m];
    return s->blocks->open(s->blocks, p->read.stage, s->partition, &s->node->exec->cancel, &s->reader);
}

static struct sc_error *next(void *state, struct sc_batch **ret) {
    struct read_state *s = state;
    const struct sc_plan *p = s->node->plan;
    const void *block;
    size_t n;
    *ret = NULL;
    do {
        SC_TRY(s->blocks->next(s->reader, &block, &n));
        if (!n) return NULL;
        sc_arena_reset(&s->batch_mem);
        SC_TRY(sc_block_read(&s->batch_mem, &p->out, block, n,
                             SC_F("partition %" PRIu32 " of stage %" PRIu32, s->partition, p->read.stage), &s->batch));
    } while (!sc_batch_count(&s->batch));
    *ret = &s->batch;
    return NULL;
}

static void close(void *state) {
    struct read_state *s = state;
    leave_partition(s);
    sc_arena_free(&s->batch_mem);
    free(s);
}

static const struct sc_source_fns source = {start, open, morsel, next, close};

struct sc_error *sc_read_new(struct sc_exec *x, const struct sc_plan *p, const bool *used, bool *const *child_used,
                             struct sc_node **ret) {
    (void)p;
    (void)used;
    (void)child_used;
    SC_TRY_ALLOC(*ret = SC_NEW(&x->arena, struct sc_node));
    (*ret)->source = &source;
    return x->spec->blocks ? NULL : SC_ERR(INTERNAL_ERROR, {"message", "A stage reads another one, but its task has no blocks."});
}
