/* InMemoryTableScan: the rows of a dataset. A morsel is a partition. Of each chunk, the columns of the filters are
 * decoded first, and the others only if a row passes and someone reads them. */
#include "roles/common/column/block_view.h"
#include "roles/common/conf/storage.h"
#include "roles/common/formats/scan/stages.h"
#include "roles/executor/dataset/reader.h"
#include "roles/executor/operators/operator.h"

struct dataset_scan {
    struct sc_node node;
    const struct sc_split *splits;
    uint32_t n_splits;
    uint32_t n_stored; /* columns of a chunk */
    bool *used;
    const struct sc_storage *storage;
};

struct scan_state {
    const struct dataset_scan *op;
    const struct sc_scan *scan;
    struct sc_arena mem, batch_mem;
    struct sc_chunk_reader reader;
    struct sc_scan_stages stages;
    struct sc_batch batch;
    bool *decoded;
    const char *where;
    uint64_t bytes_read;
    uint64_t split_rows, rows_read; /* of the current split */
    struct sc_task_counters *counters;
};

static struct sc_error *start(struct sc_node *node, uint64_t *ret_morsels) {
    *ret_morsels = ((struct dataset_scan *)node)->n_splits;
    return NULL;
}

static struct sc_error *init_filters(struct scan_state *s, const struct sc_node *node) {
    SC_VEC(const struct sc_row_filter *) filters = {0};
    for (const struct sc_key_filter *f = node->filters; f; f = f->next)
        if (f->bits)
            SC_TRY_ALLOC(sc_vec_push(&s->mem, &filters, &f->base));
    if (node->bound)
        SC_TRY_ALLOC(sc_vec_push(&s->mem, &filters, node->bound));
    const struct sc_reader_env env = {
        .time_zone = node->exec->spec->time_zone,
        .tests_in_turn = node->exec->env.tests_in_turn,
        .row_filters = filters.v,
        .n_row_filters = (uint32_t)filters.n,
    };
    return sc_stages_init(&s->mem, s->scan, &env, SC_BATCH_ROWS_MAX, &s->stages);
}

static struct sc_error *open(struct sc_node *node, struct sc_worker *w, void **ret) {
    struct scan_state *s = calloc(1, sizeof *s);
    SC_TRY_ALLOC(s);
    *ret = s;
    s->op = (const struct dataset_scan *)node;
    s->scan = &node->plan->scan;
    s->counters = w->exec->spec->counters;
    s->reader = (struct sc_chunk_reader){
        .store = w->exec->spec->shards,
        .storage = s->op->storage,
        .cancel = &w->exec->cancel,
        .name = s->scan->name,
        .n_columns = s->op->n_stored,
    };
    s->batch.n_cols = s->scan->table.n;
    SC_TRY_ALLOC(s->batch.cols = SC_NEW_N(&s->mem, struct sc_vec, s->batch.n_cols));
    SC_TRY_ALLOC(s->decoded = SC_NEW_N(&s->mem, bool, s->batch.n_cols));
    SC_TRY_ALLOC(s->where = sc_arena_printf(&s->mem, "the stored rows of " SC_STR_FMT, SC_STR_ARG(s->scan->name)));
    return init_filters(s, node);
}

static struct sc_error *morsel(void *state, uint64_t m) {
    struct scan_state *s = state;
    sc_stages_order(&s->stages);
    s->split_rows = s->op->splits[m].rows;
    s->rows_read = 0;
    return sc_chunk_reader_open(&s->reader, &s->op->splits[m]);
}

static struct sc_error *decode(struct scan_state *s, uint32_t c) {
    const struct sc_schema schema = {1, &s->scan->table.fields[c]};
    struct sc_batch column;
    struct sc_str block;
    bool is_resident;
    if (s->decoded[c])
        return NULL;
    SC_TRY(sc_chunk_reader_column(&s->reader, s->scan->columns[c], &block, &is_resident));
    s->bytes_read += block.n;
    SC_TRY((is_resident ? sc_block_view : sc_block_read)(&s->batch_mem, &schema, block.p, block.n, s->where, &column));
    if (column.rows != s->batch.rows)
        return SC_ERR(FILE_CORRUPT, {"path", s->where}, {"offset", "0"},
                      {"reason", "the columns of a chunk differ in length"});
    s->batch.cols[c] = column.cols[0];
    s->decoded[c] = true;
    return NULL;
}

static struct sc_error *read_chunk(struct scan_state *s) {
    struct sc_batch *b = &s->batch;
    sc_arena_reset(&s->batch_mem);
    b->sel = NULL;
    for (uint32_t c = 0; c < b->n_cols; c++) {
        b->cols[c] = (struct sc_vec){.type = s->scan->table.fields[c].type, .phys = SC_P_NONE, .form = SC_CONST};
        s->decoded[c] = false;
    }
    for (uint32_t i = 0; i < s->stages.n && sc_batch_count(b); i++) {
        const struct sc_scan_stage *stage = &s->stages.v[i];
        if (stage->is_off ||
            (stage->row_filter && stage->row_filter->is_idle && stage->row_filter->is_idle(stage->row_filter)))
            continue;
        for (uint32_t k = 0; k < stage->n_cols; k++)
            SC_TRY(decode(s, stage->cols[k]));
        SC_TRY(sc_stages_run(&s->stages, i, b));
    }
    for (uint32_t c = 0; c < b->n_cols && sc_batch_count(b); c++)
        if (s->op->used[c])
            SC_TRY(decode(s, c));
    return NULL;
}

static struct sc_error *next(void *state, struct sc_batch **ret) {
    struct scan_state *s = state;
    *ret = NULL;
    do {
        SC_TRY(sc_cancel_check(s->reader.cancel));
        SC_TRY(sc_chunk_reader_next(&s->reader, &s->batch.rows));
        if (!s->batch.rows)
            return NULL;
        SC_TRY(read_chunk(s));
        s->rows_read += s->batch.rows;
        sc_task_counters_add(s->counters, SC_TM_INPUT_BYTES, s->bytes_read);
        s->bytes_read = 0;
    } while (!sc_batch_count(&s->batch));
    *ret = &s->batch;
    return NULL;
}

static void close(void *state) {
    struct scan_state *s = state;
    sc_task_counters_add(s->counters, SC_TM_INPUT_BYTES, s->bytes_read);
    sc_chunk_reader_free(&s->reader);
    sc_stages_free(&s->stages);
    sc_arena_free(&s->batch_mem);
    sc_arena_free(&s->mem);
    free(s);
}

static double position(const void *state) {
    const struct scan_state *s = state;
    return s->split_rows ? (double)s->rows_read / (double)s->split_rows : 0;
}

static const struct sc_source_fns source = {start, open, morsel, next, close, position};

static struct sc_error *number_partitions(struct sc_exec *x, struct dataset_scan *op) {
    uint32_t *numbers = SC_NEW_N(&x->arena, uint32_t, op->n_splits);
    SC_TRY_ALLOC(numbers);
    for (uint32_t i = 0; i < op->n_splits; i++) {
        struct sc_dataset_split split;
        if (!sc_dataset_split_unpack(&op->splits[i], &split))
            return SC_ERR(INTERNAL_ERROR, {"message", "A dataset scan has a split of another kind."});
        numbers[i] = split.partition.number;
    }
    op->node.partitions = numbers;
    return NULL;
}

struct sc_error *sc_dataset_scan_new(struct sc_exec *x, const struct sc_plan *p, const bool *used,
                                     bool *const *child_used, struct sc_node **ret) {
    struct dataset_scan *op = SC_NEW(&x->arena, struct dataset_scan);
    (void)child_used;
    SC_TRY_ALLOC(op);
    *ret = &op->node;
    op->node.source = &source;
    op->splits = sc_scan_splits(x, &p->scan, &op->n_splits);
    for (uint32_t i = 0; i < op->n_splits; i++)
        op->node.input_rows += op->splits[i].rows;
    op->n_stored = sc_dataset_scan_count(&p->scan, SC_DATASET_COLUMNS);
    SC_TRY_ALLOC(op->used = SC_NEW_N(&x->arena, bool, p->out.n));
    for (uint32_t c = 0; c < p->out.n; c++) {
        if (p->scan.columns[c] >= op->n_stored)
            return SC_ERR(INTERNAL_ERROR, {"message", "A dataset scan reads a column that the dataset lacks."});
        op->used[c] = used[c];
    }
    SC_TRY(sc_storage_with_options(&x->arena, x->spec->storage, p->scan.options, p->scan.n_options, &x->cancel,
                                   &op->storage));
    return number_partitions(x, op);
}
