/* createDataFrame(): Arrow streams from the client, in the plan or uploaded before it, as literal rows or, when
 * they are large, as a dataset. */
#include "roles/common/arrow/ipc.h"
#include "roles/common/expr/eval/program.h"
#include "roles/driver/cache/dataset.h"
#include "roles/driver/planner/step.h"

#define LOCAL_BYTES_MAX ((size_t)3 << 30)
#define LITERAL_BYTES_MAX ((size_t)64 << 10) /* of Arrow data: a few thousand rows */

/* The batches of several streams with the same schema, one after another. */
struct batches {
    const struct sc_str *streams; /* those that are not open yet */
    size_t n_streams;
    struct sc_ipc_reader *reader;
    struct sc_schema schema; /* in p->a */
};

static struct sc_type row_type(const struct sc_schema *s) {
    return (struct sc_type){.id = SC_T_STRUCT, .n_fields = s->n, .fields = s->fields};
}

static struct sc_schema schema_of(const struct sc_type *row) {
    return (struct sc_schema){row->n_fields, (struct sc_field *)(uintptr_t)row->fields};
}

static struct sc_error *open_stream(struct sc_df_planner *p, struct batches *in) {
    bool is_first = !in->reader;
    sc_ipc_reader_free(in->reader);
    in->reader = NULL;
    in->n_streams--;
    SC_TRY(sc_ipc_reader_new(*in->streams++, &in->reader));
    const struct sc_type row = row_type(sc_ipc_reader_schema(in->reader));
    const struct sc_type first = row_type(&in->schema);
    if (!is_first)
        return sc_type_eq(&row, &first) ? NULL : sc_plan_invalid("the chunks of local data have different schemas");
    const struct sc_type *copy = sc_type_copy(p->a, &row);
    SC_TRY_ALLOC(copy);
    in->schema = schema_of(copy);
    return NULL;
}

/* *ret is NULL at the end. */
static struct sc_error *next_batch(struct sc_df_planner *p, struct batches *in, const struct sc_batch **ret) {
    SC_TRY(sc_cancel_check(p->cancel));
    SC_TRY(sc_ipc_reader_next(in->reader, ret));
    while (!*ret && in->n_streams) {
        SC_TRY(open_stream(p, in));
        SC_TRY(sc_ipc_reader_next(in->reader, ret));
    }
    return NULL;
}

/* ---- the declared schema, which is matched by position ---- */

/* t with nulls allowed wherever a cast may require it. NULL: out of memory. */
static const struct sc_type *with_nulls(struct sc_arena *a, const struct sc_type *t) {
    struct sc_type *copy = SC_NEW(a, struct sc_type);
    struct sc_field *fields = SC_NEW_N(a, struct sc_field, t->n_fields);
    if (!copy || !fields)
        return NULL;
    *copy = *t;
    copy->fields = fields;
    for (uint32_t i = 0; i < t->n_fields; i++) {
        fields[i] = (struct sc_field){t->fields[i].name, with_nulls(a, t->fields[i].type), t->id != SC_T_MAP || i};
        if (!fields[i].type)
            return NULL;
    }
    return copy;
}

/* The columns of `from`, cast to the types of `to`. */
static struct sc_error *cast_columns(struct sc_df_planner *p, const struct sc_ast_rel *from, const struct sc_schema *to,
                                     const struct sc_ast_rel **ret) {
    struct sc_plan_input in;
    struct sc_tree_list items = {0};
    SC_TRY(sc_plan_analyze(p, from, &in));
    for (uint32_t i = 0; i < to->n; i++) {
        const struct sc_type *have = in.schema->fields[i].type;
        const struct sc_type *want = with_nulls(p->a, to->fields[i].type);
        sc_tree_expr column = sc_tree_column(p, &in, i);
        SC_TRY_ALLOC(want);
        sc_tree_add(p, &items, sc_ipc_has_same_values(have, want) ? column : sc_tree_cast(p, column, want));
    }
    *ret = sc_tree_project(p, in.rel, items.v, items.n);
    return NULL;
}

/* The first field that is null although it must not be; NULL: there is none. */
static const struct sc_field *misplaced_null(const struct sc_type *t, const struct sc_value *items, uint32_t n) {
    for (uint32_t i = 0; i < n; i++) {
        const struct sc_field *f = &t->fields[i % t->n_fields];
        const struct sc_field *found = f->nullable ? NULL : f;
        if (!items[i].null)
            found = misplaced_null(f->type, items[i].items, items[i].n_items);
        if (found)
            return found;
    }
    return NULL;
}

static struct sc_error *check_width(const struct sc_schema *declared, const struct sc_type *actual) {
    if (declared->n == actual->n_fields)
        return NULL;
    return sc_plan_invalid(
        SC_F("local data has %" PRIu32 " columns, but its schema has %" PRIu32, actual->n_fields, declared->n));
}

static struct sc_error *apply_schema(struct sc_df_planner *p, const struct sc_type *declared,
                                     struct sc_plan_rows *rows) {
    const struct sc_type actual = row_type(&rows->schema);
    const struct sc_schema schema = schema_of(declared);
    SC_TRY(check_width(&schema, &actual));
    if (!sc_ipc_has_same_values(&actual, declared)) {
        const struct sc_ast_rel *converted;
        SC_TRY(cast_columns(p, sc_tree_rows(p, rows), &schema, &converted));
        SC_TRY(sc_plan_collect(p, converted, rows));
    }
    rows->schema = schema;
    for (uint64_t r = 0; r < rows->n; r++) {
        const struct sc_field *f = misplaced_null(declared, rows->v[r], schema.n);
        if (f)
            return SC_ERR(TO_SCHEMA_NULLABLE, {"name", SC_F("`" SC_STR_FMT "`", SC_STR_ARG(f->name))});
    }
    return NULL;
}

/* ---- batches to a relation ---- */

static struct sc_error *read_rows(struct sc_df_planner *p, struct batches *in, struct sc_plan_rows *ret) {
    SC_VEC(const struct sc_value *) rows = {0};
    const struct sc_batch *b;
    SC_TRY(next_batch(p, in, &b));
    while (b) {
        struct sc_value *values = SC_NEW_N(p->a, struct sc_value, (size_t)b->rows * b->n_cols);
        SC_TRY_ALLOC(values);
        for (uint32_t r = 0; r < b->rows; r++, values += b->n_cols) {
            if (p->a->total + sc_batch_row_bytes(b, r) > LOCAL_BYTES_MAX)
                return SC_ERR(UNSUPPORTED_FEATURE, {"feature", "local data that takes over 3 GiB on the driver"});
            for (uint32_t c = 0; c < b->n_cols; c++)
                SC_TRY(sc_value_read(p->a, &b->cols[c], r, &values[c]));
            SC_TRY_ALLOC(sc_vec_push(p->a, &rows, values));
        }
        SC_TRY(next_batch(p, in, &b));
    }
    *ret = (struct sc_plan_rows){in->schema, rows.n, rows.v};
    return NULL;
}

/* `declared` is a struct, or NULL for the schema of the batches. */
static struct sc_error *relation_of_batches(struct sc_df_planner *p, struct batches *in, const struct sc_type *declared,
                                            const struct sc_ast_rel **ret) {
    struct sc_plan_rows rows = {0};
    const struct sc_type own = row_type(&in->schema);
    SC_TRY(read_rows(p, in, &rows));
    SC_TRY(apply_schema(p, declared ? declared : &own, &rows));
    *ret = sc_tree_rows(p, &rows);
    return NULL;
}

/* ---- batches to a dataset ---- */

static bool forbids_nulls_inside(const struct sc_type *t) {
    bool forbids = false;
    for (uint32_t i = 0; i < t->n_fields && !forbids; i++)
        forbids = !t->fields[i].nullable || forbids_nulls_inside(t->fields[i].type);
    return forbids;
}

static struct sc_error *check_column(struct sc_arena *scratch, const struct sc_batch *b, const struct sc_vec *v,
                                     const struct sc_field *f) {
    bool looks_inside = forbids_nulls_inside(f->type);
    for (uint32_t i = 0; (looks_inside || !f->nullable) && i < sc_batch_count(b); i++) {
        struct sc_value value = {.null = sc_vec_is_null(v, sc_batch_row(b, i))};
        sc_arena_reset(scratch);
        if (looks_inside)
            SC_TRY(sc_value_read(scratch, v, sc_batch_row(b, i), &value));
        const struct sc_field *found = misplaced_null(&(struct sc_type){.n_fields = 1, .fields = f}, &value, 1);
        if (found)
            return SC_ERR(TO_SCHEMA_NULLABLE, {"name", SC_F("`" SC_STR_FMT "`", SC_STR_ARG(found->name))});
    }
    return NULL;
}

static struct sc_error *add_batch(struct sc_local_rows *rows, const struct sc_schema *schema,
                                  const struct sc_batch *b) {
    struct sc_arena scratch = {0};
    struct sc_error *e = NULL;
    for (uint32_t c = 0; c < schema->n && !e; c++)
        e = check_column(&scratch, b, &b->cols[c], &schema->fields[c]);
    sc_arena_free(&scratch);
    return e ? e : sc_local_rows_add(rows, b);
}

/* The batches are those of `result`, or else of `in`. */
static struct sc_error *add_batches(struct sc_df_planner *p, struct batches *in, struct sc_result *result,
                                    const struct sc_schema *schema, struct sc_local_rows *rows) {
    for (;;) {
        const struct sc_batch *b;
        SC_TRY(result ? sc_result_next(result, &b) : next_batch(p, in, &b));
        if (!b)
            return NULL;
        SC_TRY(add_batch(rows, schema, b));
    }
}

static struct sc_error *make_dataset(struct sc_df_planner *p, struct batches *in, struct sc_result *result,
                                     const struct sc_schema *schema, const struct sc_ast_rel **ret) {
    struct sc_local_rows *rows;
    struct sc_dataset *d = NULL;
    SC_TRY(sc_local_rows_new(p->session, schema, &rows));
    struct sc_error *e = add_batches(p, in, result, schema, rows);
    if (!e)
        e = sc_local_rows_end(rows, &d);
    sc_local_rows_free(rows);
    SC_TRY(e);
    SC_TRY(sc_plan_hold(p, d));
    *ret = sc_tree_rel(p, (struct sc_ast_rel){.kind = SC_R_RELATION, .relation = &d->leaf});
    return NULL;
}

/* As relation_of_batches. */
static struct sc_error *dataset_of_batches(struct sc_df_planner *p, struct batches *in, const struct sc_type *declared,
                                           const struct sc_ast_rel **ret) {
    const struct sc_type actual = row_type(&in->schema);
    const struct sc_schema schema = declared ? schema_of(declared) : in->schema;
    struct sc_plan_input converted;
    struct sc_result *result;
    SC_TRY(check_width(&schema, &actual));
    if (!declared || sc_ipc_has_same_values(&actual, declared))
        return make_dataset(p, in, NULL, &schema, ret);
    SC_TRY(make_dataset(p, in, NULL, &in->schema, ret));
    SC_TRY(cast_columns(p, *ret, &schema, ret));
    SC_TRY(sc_plan_analyze(p, *ret, &converted));
    SC_TRY(sc_session_collect(p->session, converted.df, p->cancel, &result));
    struct sc_error *e = make_dataset(p, NULL, result, &schema, ret);
    sc_result_free(result);
    return e;
}

static bool is_large(const struct sc_str *streams, size_t n) {
    size_t bytes = 0;
    for (size_t i = 0; i < n; i++)
        bytes += streams[i].n;
    return bytes > LITERAL_BYTES_MAX;
}

/* A type other than a struct is that of the one column "value". */
static struct sc_error *parse_declared(struct sc_df_planner *p, struct sc_str text, const struct sc_type **ret) {
    SC_TRY(sc_plan_type_text(p, text, ret));
    if ((*ret)->id == SC_T_STRUCT && !(*ret)->udt.n)
        return NULL;
    struct sc_field *value = SC_NEW(p->a, struct sc_field);
    struct sc_type *row = SC_NEW(p->a, struct sc_type);
    if (!value || !row)
        return sc_error_no_memory();
    *value = (struct sc_field){SC_STR("value"), *ret, true};
    *row = row_type(&(struct sc_schema){1, value});
    *ret = row;
    return NULL;
}

static struct sc_error *plan_streams(struct sc_df_planner *p, const struct sc_str *streams, size_t n,
                                     struct sc_str schema_text, const struct sc_ast_rel **ret) {
    const struct sc_type *declared = NULL;
    if (schema_text.n)
        SC_TRY(parse_declared(p, schema_text, &declared));
    if (!n && !declared)
        return sc_plan_invalid("a local relation has neither data nor a schema");
    if (!n) {
        *ret = sc_tree_rows(p, &(struct sc_plan_rows){.schema = schema_of(declared)});
        return NULL;
    }
    struct batches in = {.streams = streams, .n_streams = n};
    struct sc_error *e = open_stream(p, &in);
    if (!e)
        e = (is_large(streams, n) ? dataset_of_batches : relation_of_batches)(p, &in, declared, ret);
    sc_ipc_reader_free(in.reader);
    return e;
}

/* ---- handlers ---- */

struct sc_error *sc_plan_local(struct sc_df_planner *p, const Connect__LocalRelation *m,
                               const struct sc_ast_rel **ret) {
    const struct sc_str stream = {(const char *)m->data.data, m->data.len};
    return plan_streams(p, &stream, m->has_data ? 1 : 0, sc_str_c(m->schema), ret);
}

static struct sc_error *find_artifact(struct sc_df_planner *p, const char *hash, struct sc_str *ret) {
    *ret = p->cached_artifact ? p->cached_artifact(p->arg, sc_str_c(hash)) : (struct sc_str){0};
    return ret->p ? NULL : SC_ERR(LOCAL_RELATION_NOT_CACHED, {"hash", hash});
}

struct sc_error *sc_plan_cached_local(struct sc_df_planner *p, const Connect__CachedLocalRelation *m,
                                      const struct sc_ast_rel **ret) {
    struct sc_str bytes;
    SC_TRY(find_artifact(p, m->hash, &bytes));
    Connect__LocalRelation *local = connect__local_relation__unpack(NULL, bytes.n, (const uint8_t *)bytes.p);
    if (!local)
        return sc_plan_invalid("the cached artifact is not a local relation");
    struct sc_error *e = sc_plan_local(p, local, ret);
    connect__local_relation__free_unpacked(local, NULL);
    return e;
}

struct sc_error *sc_plan_chunked_local(struct sc_df_planner *p, const Connect__ChunkedCachedLocalRelation *m,
                                       const struct sc_ast_rel **ret) {
    struct sc_str *streams = SC_NEW_N(&p->scratch, struct sc_str, m->n_datahashes);
    struct sc_str schema_text = {0};
    SC_TRY_ALLOC(streams);
    for (size_t i = 0; i < m->n_datahashes; i++)
        SC_TRY(find_artifact(p, m->datahashes[i], &streams[i]));
    if (m->schemahash)
        SC_TRY(find_artifact(p, m->schemahash, &schema_text));
    return plan_streams(p, streams, m->n_datahashes, schema_text, ret);
}
