/* A morsel is a split, and is read by a consumer of its own. */
#include "base/buf.h"
#include "kafka.h"
#include "net/kafka/kafka.h"
#include "net/store/store.h"
#include "roles/common/column/build.h"
#include "roles/common/formats/scan/stages.h"
#include "roles/common/serde/forms.h"
#include "roles/executor/operators/providers.h"

#define BATCH_BYTES ((size_t)4 << 20)

struct kafka_scan {
    struct sc_node node; /* first */
    struct sc_kafka_range *ranges;
    uint32_t n_ranges;
    struct sc_str settings;
    struct sc_kafka_read read; /* without its range */
    struct sc_kafka_pool *pool;
};

struct scan_state {
    const struct kafka_scan *op;
    const struct sc_scan *scan;
    const struct sc_kafka_range *range;
    struct sc_kafka_client *consumer; /* NULL: the morsel has ended */
    struct sc_arena mem, batch_mem;
    struct sc_scan_stages stages;
    struct sc_build *columns;
    struct sc_batch batch;
    size_t batch_bytes;
};

static struct sc_error *start(struct sc_node *node, uint64_t *ret_morsels) {
    *ret_morsels = ((struct kafka_scan *)node)->n_ranges;
    return NULL;
}

static struct sc_error *open_state(struct sc_node *node, struct sc_worker *w, void **ret) {
    const struct sc_reader_env env = {.time_zone = w->exec->spec->time_zone};
    struct scan_state *s = calloc(1, sizeof *s);
    SC_TRY_ALLOC(*ret = s);
    s->op = (const struct kafka_scan *)node;
    s->scan = &node->plan->scan;
    s->batch.n_cols = s->scan->table.n;
    SC_TRY_ALLOC(s->batch.cols = SC_NEW_N(&s->mem, struct sc_vec, s->batch.n_cols));
    SC_TRY_ALLOC(s->columns = SC_NEW_N(&s->mem, struct sc_build, s->batch.n_cols));
    for (uint32_t c = 0; c < s->batch.n_cols; c++)
        SC_TRY(sc_build_init(&s->columns[c], &s->mem, s->scan->table.fields[c].type));
    return sc_stages_init(&s->mem, s->scan, &env, SC_BATCH_ROWS_MAX, &s->stages);
}

static struct sc_error *morsel(void *state, uint64_t m) {
    struct scan_state *s = state;
    struct sc_kafka_read read = s->op->read;
    s->range = &s->op->ranges[m];
    read.range = *s->range;
    sc_stages_order(&s->stages);
    sc_kafka_close(s->consumer);
    s->consumer = NULL;
    SC_TRY(sc_kafka_acquire(s->op->pool, s->op->settings, s->range, &s->consumer));
    return sc_kafka_read_begin(s->consumer, &read);
}

static struct sc_error *put_bytes(struct scan_state *s, struct sc_build *column, struct sc_str bytes) {
    if (!bytes.p) {
        sc_build_null(column);
        return NULL;
    }
    if (bytes.n > SC_STRV_INLINE)
        SC_TRY_ALLOC((bytes = sc_arena_str(&s->batch_mem, bytes)).p);
    s->batch_bytes += bytes.n + sizeof(struct sc_strv);
    sc_build_str(column, bytes);
    return NULL;
}

/* As in Spark, a record without headers has null. */
static struct sc_error *put_headers(struct scan_state *s, struct sc_build *column, const struct sc_kafka_record *r) {
    struct sc_build *header = column->child;
    for (size_t i = 0; i < r->n_headers; i++) {
        SC_TRY(put_bytes(s, &header->child[0], r->headers[i].key));
        SC_TRY(put_bytes(s, &header->child[1], r->headers[i].value));
        sc_build_close(header);
    }
    (r->n_headers ? sc_build_close : sc_build_null)(column);
    return NULL;
}

static struct sc_error *put_timestamp(struct scan_state *s, struct sc_build *column, const struct sc_kafka_record *r) {
    int64_t micros;
    if (__builtin_mul_overflow(r->timestamp_ms, 1000, &micros))
        return SC_ERR(
            KAFKA,
            {"action", SC_F("read offset %" PRId64 " of %s-%" PRId32, r->offset, s->range->topic, s->range->partition)},
            {"reason", "its timestamp is out of range; do not select that column"});
    SC_BUILD_PUT(column, int64_t, micros);
    return NULL;
}

static struct sc_error *put_value(struct scan_state *s, uint32_t c, const struct sc_kafka_record *r) {
    struct sc_build *column = &s->columns[c];
    switch (s->scan->columns[c]) {
    case SC_KAFKA_KEY:
        return put_bytes(s, column, r->key);
    case SC_KAFKA_VALUE:
        return put_bytes(s, column, r->value);
    case SC_KAFKA_TOPIC:
        sc_build_str(column, sc_str_c(s->range->topic));
        return NULL;
    case SC_KAFKA_PARTITION:
        SC_BUILD_PUT(column, int32_t, s->range->partition);
        return NULL;
    case SC_KAFKA_OFFSET:
        SC_BUILD_PUT(column, int64_t, r->offset);
        return NULL;
    case SC_KAFKA_TIMESTAMP:
        return put_timestamp(s, column, r);
    case SC_KAFKA_TIMESTAMP_TYPE:
        SC_BUILD_PUT(column, int32_t, r->timestamp_type);
        return NULL;
    default:
        return put_headers(s, column, r);
    }
}

static struct sc_error *read_batch(struct scan_state *s) {
    const struct sc_exec *x = s->op->node.exec;
    struct sc_batch *b = &s->batch;
    const struct sc_kafka_record *record;
    sc_arena_reset(&s->batch_mem);
    for (uint32_t c = 0; c < b->n_cols; c++)
        sc_build_reset(&s->columns[c]);
    b->sel = NULL;
    s->batch_bytes = 0;
    for (b->rows = 0; b->rows < x->batch_rows && s->batch_bytes < BATCH_BYTES; b->rows++) {
        SC_TRY(sc_kafka_read_next(s->consumer, &x->cancel, &record));
        if (!record) {
            sc_kafka_release(s->op->pool, s->consumer);
            s->consumer = NULL;
            break;
        }
        for (uint32_t c = 0; c < b->n_cols; c++)
            SC_TRY(put_value(s, c, record));
    }
    for (uint32_t c = 0; c < b->n_cols; c++)
        SC_TRY(sc_build_end(&s->columns[c], &b->cols[c]));
    return NULL;
}

static struct sc_error *next(void *state, struct sc_batch **ret) {
    struct scan_state *s = state;
    for (*ret = NULL; s->consumer && !*ret; *ret = sc_batch_count(&s->batch) ? &s->batch : NULL) {
        SC_TRY(sc_cancel_check(&s->op->node.exec->cancel));
        SC_TRY(read_batch(s));
        for (uint32_t i = 0; i < s->stages.n && sc_batch_count(&s->batch); i++)
            SC_TRY(sc_stages_run(&s->stages, i, &s->batch));
    }
    return NULL;
}

static void close_state(void *state) {
    struct scan_state *s = state;
    sc_kafka_close(s->consumer);
    sc_stages_free(&s->stages);
    sc_arena_free(&s->batch_mem);
    sc_arena_free(&s->mem);
    free(s);
}

static struct sc_error *malformed(void) {
    return SC_ERR(INTERNAL_ERROR, {"message", "A scan of Kafka is malformed."});
}

static struct sc_error *decode_ranges(struct sc_exec *x, const struct sc_scan *scan, struct kafka_scan *op) {
    const struct sc_split *splits = sc_scan_splits(x, scan, &op->n_ranges);
    SC_TRY_ALLOC(op->ranges = SC_NEW_N(&x->arena, struct sc_kafka_range, op->n_ranges));
    for (uint32_t i = 0; i < op->n_ranges; i++) {
        struct sc_reader r = sc_reader(splits[i].payload.p, splits[i].payload.n);
        struct sc_kafka_range *range = &op->ranges[i];
        SC_TRY_ALLOC(range->topic = sc_arena_str(&x->arena, sc_get_str(&r)).p);
        range->partition = (int32_t)sc_get_varint(&r);
        range->from = (int64_t)sc_get_varint(&r);
        range->to = (int64_t)sc_get_varint(&r);
        if (r.failed || range->partition < 0 || range->from < 0)
            return malformed();
    }
    return NULL;
}

static bool has_its_type(uint32_t column, const struct sc_type *t) {
    static const enum sc_type_id ids[] = {SC_T_BINARY, SC_T_BINARY,    SC_T_STRING, SC_T_INT,
                                          SC_T_LONG,   SC_T_TIMESTAMP, SC_T_INT};
    return column < SC_COUNTOF(ids) ? t->id == ids[column] : sc_kafka_is_headers(t);
}

struct sc_error *sc_kafka_scan_new(struct sc_exec *x, const struct sc_plan *p, const bool *used,
                                   bool *const *child_used, struct sc_node **ret) {
    static const struct sc_source_fns source = {start, open_state, morsel, next, close_state};
    const struct sc_scan *scan = &p->scan;
    const struct sc_option *settings = sc_option_find(scan->options, scan->n_options, SC_KAFKA_SETTINGS);
    struct kafka_scan *op = SC_NEW(&x->arena, struct kafka_scan);
    (void)used;
    (void)child_used;
    SC_TRY_ALLOC(op);
    *ret = &op->node;
    op->node.source = &source;
    if (!settings)
        return malformed();
    op->settings = settings->value;
    op->read.timeout_ms = sc_dataset_scan_count(scan, SC_KAFKA_POLL_TIMEOUT);
    op->read.patience.retries = sc_dataset_scan_count(scan, SC_KAFKA_RETRIES);
    op->read.patience.interval_ms = sc_dataset_scan_count(scan, SC_KAFKA_RETRY_INTERVAL);
    op->read.warner = x->spec->warner;
    op->read.fails_on_loss = sc_option_is_on(scan->options, scan->n_options, SC_KAFKA_FAILS_ON_LOSS);
    if (sc_option_find(scan->options, scan->n_options, SC_KAFKA_BATCH))
        op->pool = sc_stores_kafka_pool(x->spec->storage);
    for (uint32_t c = 0; c < scan->table.n; c++) {
        if (!has_its_type(scan->columns[c], scan->table.fields[c].type))
            return malformed();
        op->read.has_headers |= scan->columns[c] == SC_KAFKA_HEADERS;
    }
    return decode_ranges(x, scan, op);
}

const struct sc_provider_operators sc_operators_kafka = {SC_KAFKA_FORMAT, sc_kafka_scan_new, sc_kafka_write_new};
