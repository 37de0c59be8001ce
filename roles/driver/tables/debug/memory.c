/* The sink that keeps all rows in the driver's memory, as a temporary view with the query's name. For tests.
 *
 * The view outlives the query. Each statement that reads it gets a copy of the rows as they are then, as a dataset. */
#include "roles/common/column/block.h"
#include "roles/driver/cache/dataset.h"
#include "roles/driver/query/query.h"
#include "roles/driver/tables/options.h"
#include "roles/driver/tables/provider.h"
#include "roles/driver/tables/sink.h"

#define ASSUMED_ROWS 1000u

struct memory_table {
    struct sc_shared shared;
    struct sc_relation relation;
    struct sc_option identity; /* for the cache, no two tables are equal */
    pthread_mutex_t lock;
    struct sc_buf blocks; /* under the lock */
};

struct memory_sink {
    struct sc_stream_sink sink;
    struct memory_table *table;
    bool replaces; /* complete mode */
};

/* ---- reading ---- */

static struct sc_error *copy_rows(const struct memory_table *t, struct sc_arena *scratch, struct sc_local_rows *to) {
    for (size_t at = 0, n = 0; at < t->blocks.n; at += n) {
        struct sc_batch b;
        n = sc_block_size(t->blocks.p + at, t->blocks.n - at);
        sc_arena_reset(scratch);
        SC_TRY(sc_block_read(scratch, &t->relation.schema, t->blocks.p + at, n, "a memory sink", &b));
        SC_TRY(sc_local_rows_add(to, &b));
    }
    return NULL;
}

static struct sc_error *take_snapshot(struct sc_run *x, struct memory_table *t, struct sc_dataset **ret) {
    struct sc_local_rows *rows = NULL;
    struct sc_arena scratch = {0};
    SC_TRY(sc_local_rows_new(x->s, &t->relation.schema, &rows));
    pthread_mutex_lock(&t->lock);
    struct sc_error *e = copy_rows(t, &scratch, rows);
    pthread_mutex_unlock(&t->lock);
    if (!e)
        e = sc_local_rows_end(rows, ret);
    sc_local_rows_free(rows);
    sc_arena_free(&scratch);
    return e;
}

static struct sc_error *scan(struct sc_run *x, const struct sc_scan_request *request, struct sc_scan_reply *reply) {
    struct memory_table *t = SC_CONTAINER_OF(request->relation->relation.rel->options, struct memory_table, identity);
    struct sc_logical *node = SC_NEW(x->a, struct sc_logical);
    struct sc_dataset *snapshot = NULL;
    SC_TRY_ALLOC(reply->plan = node);
    *node = *request->relation;
    SC_TRY(take_snapshot(x, t, &snapshot));
    SC_TRY(sc_hold_add(&x->r->hold, snapshot));
    return sc_dataset_read(x, snapshot, NULL, SC_READ_FILL, &node->relation.rel);
}

static const struct sc_provider provider = {.scan = scan};

static struct sc_error *publish(struct sc_stream_sink *s, struct sc_session *user, const struct sc_cancel *cancel) {
    struct memory_table *t = ((struct memory_sink *)s)->table;
    struct sc_dataframe *df = NULL;
    SC_TRY(sc_dataframe_new(&df));
    struct sc_error *e = sc_hold_add(&df->hold, sc_shared_ref(t));
    if (!e)
        e = sc_session_analyze_leaf(user, df, &t->relation, cancel);
    if (!e)
        e = sc_session_create_view(user, df, t->relation.name, SC_VIEW_OF_SESSION, true, cancel);
    sc_shared_unref(df);
    return e;
}

/* ---- writing ---- */

static struct sc_error *collect(struct sc_run *x, const struct sc_logical *plan, struct sc_buf *to, int64_t *ret_rows) {
    struct sc_cursor *cursor = NULL;
    const struct sc_batch *b = NULL;
    struct sc_error *e = NULL;
    SC_TRY(sc_run_job(x, plan, NULL, NULL, &cursor));
    for (*ret_rows = 0; !e && !(e = cursor->next(cursor, &b)) && b;) {
        *ret_rows += sc_batch_count(b);
        e = sc_block_write(to, b, SC_CODEC_NONE);
    }
    cursor->close(cursor);
    return e;
}

static struct sc_error *add_batch(struct sc_stream_sink *s, struct sc_run *x, int64_t batch_id,
                                  const struct sc_logical *plan, int64_t *ret_rows) {
    const struct memory_sink *m = (struct memory_sink *)s;
    struct sc_buf blocks = {0};
    struct sc_error *e = collect(x, plan, &blocks, ret_rows);
    (void)batch_id;
    if (!e) {
        pthread_mutex_lock(&m->table->lock);
        m->table->blocks.n = m->replaces ? 0 : m->table->blocks.n;
        sc_put_bytes(&m->table->blocks, blocks.p, blocks.n);
        e = m->table->blocks.failed ? sc_error_no_memory() : NULL;
        pthread_mutex_unlock(&m->table->lock);
    }
    sc_buf_free(&blocks);
    return e;
}

static void release_table(struct sc_shared *shared) {
    struct memory_table *t = (struct memory_table *)shared;
    sc_buf_free(&t->blocks);
    pthread_mutex_destroy(&t->lock);
}

static void close_sink(struct sc_stream_sink *s) {
    sc_shared_unref(((struct memory_sink *)s)->table);
    free(s);
}

static struct sc_error *make_table(struct memory_sink *m, const struct sc_stream_spec *spec, uint64_t seed) {
    const struct sc_schema *schema = &spec->df->schema;
    struct memory_table *t = m->table = sc_shared_new(sizeof *t, release_table);
    SC_TRY_ALLOC(t);
    pthread_mutex_init(&t->lock, NULL);
    struct sc_arena *a = &t->shared.mem;
    const struct sc_type *row =
        sc_type_copy(a, &(struct sc_type){.id = SC_T_STRUCT, .n_fields = schema->n, .fields = schema->fields});
    SC_TRY_ALLOC(row);
    t->identity = (struct sc_option){SC_STR("identity"), sc_str_c(sc_arena_printf(a, "%016" PRIx64, seed))};
    t->relation = (struct sc_relation){
        .name = sc_arena_str(a, spec->name),
        .format = SC_STR("memory"),
        .options = &t->identity,
        .n_options = 1,
        .schema = {schema->n, (struct sc_field *)(uintptr_t)row->fields},
        .analyzed_rows = ASSUMED_ROWS,
        .backing.provider = &provider,
    };
    return t->identity.value.p && t->relation.name.p ? NULL : sc_error_no_memory();
}

static struct sc_error *open_sink(struct sc_run *x, const struct sc_stream_spec *spec, struct sc_stream_sink **ret) {
    const struct sc_stream_options given = {"the memory sink", spec->options, spec->n_options};
    if (!spec->name.n)
        return sc_stream_option_error(&given, "queryName", "must be specified");
    sc_stream_options_check(&given, x->env.warner, (const char *const[]){"queryName", NULL});
    struct memory_sink *m = malloc(sizeof *m);
    SC_TRY_ALLOC(m);
    bool replaces = spec->mode == SC_OUTPUT_COMPLETE;
    *m = (struct memory_sink){{"MemorySink", true, add_batch, close_sink, !replaces, publish}, NULL, replaces};
    struct sc_error *e = make_table(m, spec, x->env.seed);
    if (e)
        close_sink(&m->sink);
    else
        *ret = &m->sink;
    return e;
}

const struct sc_provider sc_provider_memory = {.name = "memory", .open_sink = open_sink};
