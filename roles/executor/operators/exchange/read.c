/* Read: rows that an earlier stage wrote as blocks. A morsel is a run of adjacent partitions, which come map by map: an
 * operator that needs them apart sorts by their ID (repartition/). */
#include "roles/common/column/block.h"
#include "roles/common/column/build.h"
#include "roles/executor/operators/operator.h"

/* With thousands of partitions a block has a few rows. Such blocks are merged, since operators pay for each batch. */
enum { SMALL_ROWS = 256, SMALL_BYTES = 32 << 10, MERGED_BYTES = 1 << 20 };

#define TYPICAL_ROW_BYTES 16u /* as stored */

struct read_state {
    struct sc_node *node;
    struct sc_block_source *blocks;
    struct sc_block_reader *reader;
    struct sc_arena batch_mem;
    struct sc_batch batch;
    const void *block; /* fetched and not yet decoded; NULL: none */
    size_t block_bytes;
    uint64_t bytes_read, morsel_bytes; /* of the current morsel: so far, and expected; the latter 0: unknown */
    bool merges;
    char where[80];
};

/* Where the run that begins at partitions[from] ends. */
static uint32_t run_end(const struct sc_task_spec *t, uint32_t from) {
    uint32_t to = from + 1;
    while (to < t->n_partitions && t->partitions[to] == t->partitions[to - 1] + 1) to++;
    return to;
}

static uint64_t expected_bytes(const struct sc_task_spec *t, const struct sc_plan *p) {
    for (uint32_t i = 0; i < t->n_reads; i++)
        if (t->reads[i].stage == p->read.stage) return t->reads[i].bytes;
    return 0;
}

static struct sc_error *start(struct sc_node *node, uint64_t *ret_morsels) {
    const struct sc_task_spec *t = node->exec->spec;
    *ret_morsels = node->plan->read.whole;
    for (uint32_t at = 0; !node->plan->read.whole && at < t->n_partitions; at = run_end(t, at)) ++*ret_morsels;
    return NULL;
}

static struct sc_error *open(struct sc_node *node, struct sc_worker *w, void **ret) {
    struct read_state *s = calloc(1, sizeof *s);
    SC_TRY_ALLOC(s);
    s->node = node;
    s->blocks = w->exec->spec->blocks;
    s->merges = true; /* but for nested values, of which a few bytes can stand for millions */
    for (uint32_t i = 0; i < node->plan->out.n; i++) s->merges &= !node->plan->out.fields[i].type->n_fields;
    *ret = s;
    return NULL;
}

static void leave_partition(struct read_state *s) {
    if (s->reader) s->blocks->close(s->reader);
    s->reader = NULL;
    s->block = NULL;
}

static struct sc_error *morsel(void *state, uint64_t m) {
    struct read_state *s = state;
    const struct sc_plan *p = s->node->plan;
    leave_partition(s);
    const struct sc_task_spec *t = s->node->exec->spec;
    uint32_t first = 0, count = UINT32_MAX, at = 0;
    snprintf(s->where, sizeof s->where, "the output of stage %" PRIu32, p->read.stage);
    if (!p->read.whole) {
        while (m--) at = run_end(t, at);
        first = t->partitions[at];
        count = run_end(t, at) - at;
    }
    s->bytes_read = 0;
    s->morsel_bytes = p->read.whole ? expected_bytes(t, p) : expected_bytes(t, p) / t->n_partitions * count;
    return s->blocks->open(s->blocks, p->read.stage, first, count, &s->node->exec->cancel, &s->reader);
}

/* Leaves s->block NULL at the end. */
static struct sc_error *peek(struct read_state *s) {
    if (s->block) return NULL;
    const void *block = NULL;
    SC_TRY(s->blocks->next(s->reader, &block, &s->block_bytes));
    s->block = s->block_bytes ? block : NULL;
    s->bytes_read += s->block_bytes;
    return NULL;
}

static struct sc_error *decode(struct read_state *s, struct sc_batch *ret) {
    const void *block = s->block;
    s->block = NULL;
    return sc_block_read(&s->batch_mem, &s->node->plan->out, block, s->block_bytes, s->where, ret);
}

static bool is_small(const struct read_state *s) {
    if (!s->merges || !s->block || s->block_bytes < SC_BLOCK_HEADER) return false;
    return sc_block_rows(s->block) < SMALL_ROWS && sc_block_raw_size(s->block) < SMALL_BYTES;
}

/* Appends the small blocks that follow to s->batch. */
static struct sc_error *merge(struct read_state *s) {
    const struct sc_schema *schema = &s->node->plan->out;
    const uint32_t most = SC_MIN(s->node->exec->batch_rows, SC_BATCH_ROWS_MAX - SMALL_ROWS);
    struct sc_build *columns = SC_NEW_N(&s->batch_mem, struct sc_build, schema->n);
    struct sc_batch part = s->batch;
    SC_TRY_ALLOC(columns);
    for (uint32_t i = 0; i < schema->n; i++) {
        SC_TRY(sc_build_init(&columns[i], &s->batch_mem, schema->fields[i].type));
        sc_build_range(&columns[i], &part.cols[i], 0, part.rows);
    }
    for (size_t bytes = 0; is_small(s) && s->batch.rows < most && bytes < MERGED_BYTES;) {
        bytes += sc_block_raw_size(s->block);
        SC_TRY(decode(s, &part));
        for (uint32_t i = 0; i < schema->n; i++) sc_build_range(&columns[i], &part.cols[i], 0, part.rows);
        s->batch.rows += part.rows;
        SC_TRY(peek(s));
    }
    for (uint32_t i = 0; i < schema->n; i++) SC_TRY(sc_build_end(&columns[i], &s->batch.cols[i]));
    return NULL;
}

static struct sc_error *next(void *state, struct sc_batch **ret) {
    struct read_state *s = state;
    *ret = NULL;
    do {
        SC_TRY(peek(s));
        if (!s->block) return NULL;
        const bool small = is_small(s);
        sc_arena_reset(&s->batch_mem);
        SC_TRY(decode(s, &s->batch));
        if (small) SC_TRY(peek(s));
        if (is_small(s) && s->batch.rows < s->node->exec->batch_rows) SC_TRY(merge(s));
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

static double position(const void *state) {
    const struct read_state *s = state;
    return s->morsel_bytes ? (double)s->bytes_read / (double)s->morsel_bytes : 0;
}

static const struct sc_source_fns source = {start, open, morsel, next, close, position};

struct sc_error *sc_read_new(struct sc_exec *x, const struct sc_plan *p, const bool *used, bool *const *child_used,
                             struct sc_node **ret) {
    (void)used;
    (void)child_used;
    SC_TRY_ALLOC(*ret = SC_NEW(&x->arena, struct sc_node));
    (*ret)->source = &source;
    (*ret)->input_rows = expected_bytes(x->spec, p) / TYPICAL_ROW_BYTES;
    return x->spec->blocks ? NULL : SC_ERR(INTERNAL_ERROR, {"message", "A stage reads another one, but its task has no blocks."});
}
