/* The order of the flows and the schemas of the tables, with every check that needs no rows. Nothing is written. */
#include "private.h"
#include "roles/driver/compiler/analyzer/types/coerce.h"
#include "roles/driver/compiler/analyzer/types/types.h"
#include "roles/driver/streaming/query.h"

#define DEPTH_MAX 1000u

typedef SC_VEC(struct sc_field) field_list;

/* ---- schemas ---- */

static const struct sc_type *plain_type(struct sc_arena *a, const struct sc_type *t) {
    const struct sc_type *unsized = sc_an_unsized(a, t);
    return unsized ? sc_co_with_nulls(a, unsized) : NULL;
}

struct sc_error *sc_types_agree(struct sc_arena *a, const struct sc_type *x, const struct sc_type *y, bool *ret) {
    SC_TRY_ALLOC(x = plain_type(a, x));
    SC_TRY_ALLOC(y = plain_type(a, y));
    *ret = sc_type_eq(x, y);
    return NULL;
}

static struct sc_error *add_field(struct sc_arena *a, field_list *to, struct sc_field f) {
    const struct sc_type *row = sc_type_copy(a, &(struct sc_type){.id = SC_T_STRUCT, .n_fields = 1, .fields = &f});
    SC_TRY_ALLOC(row);
    SC_TRY_ALLOC(sc_vec_push(a, to, row->fields[0]));
    return NULL;
}

static struct sc_error *mismatch(struct sc_arena *a, const struct sc_output_node *o, const struct sc_field *f,
                                 const struct sc_field *other) {
    const char *column = SC_F(SC_STR_FMT " %s", SC_STR_ARG(f->name), sc_type_sql(a, f->type));
    return o->is->create.n_columns ? SC_ERR(PIPELINE_GIVEN_SCHEMA, {"tableName", o->shown}, {"column", column})
                                   : SC_ERR(PIPELINE_FLOW_SCHEMAS, {"tableName", o->shown}, {"column", column},
                                            {"type", sc_type_sql(a, other->type)});
}

/* The table has the columns that were given, or else those of all its flows. */
static struct sc_error *merge_schema(struct sc_flow_attempt *t, const struct sc_schema *of_flow) {
    struct sc_arena *a = &t->flow->run->mem;
    struct sc_output_node *o = t->flow->target;
    const struct sc_ast_create *c = &o->is->create;
    field_list all = {o->schema.fields, o->schema.n, o->schema.n};
    while (all.n < c->n_columns) {
        const struct sc_ast_column *given = &c->columns[all.n];
        SC_TRY(add_field(
            a, &all, (struct sc_field){given->name, given->type, !given->not_null, given->comment, given->metadata}));
    }
    for (uint32_t i = 0; i < of_flow->n; i++) {
        struct sc_field f = of_flow->fields[i];
        const uint32_t at = sc_schema_position(&(struct sc_schema){(uint32_t)all.n, all.v}, f.name);
        bool agrees = false;
        if (sc_schema_position(of_flow, f.name) != i)
            return SC_ERR(COLUMN_EXISTS, {"columnName", SC_F("`" SC_STR_FMT "`", SC_STR_ARG(f.name))});
        if (at < all.n)
            SC_TRY(sc_types_agree(&t->mem, all.v[at].type, f.type, &agrees));
        if (!agrees && (at < all.n || c->n_columns))
            return mismatch(&t->mem, o, &f, at < all.n ? &all.v[at] : NULL);
        SC_TRY_ALLOC(f.type = sc_co_with_nulls(&t->mem, f.type));
        f.nullable = true;
        f.metadata = (struct sc_str){0}; /* it may mark a watermark, or be another table's own */
        if (!agrees)
            SC_TRY(add_field(a, &all, f));
    }
    o->schema = (struct sc_schema){(uint32_t)all.n, all.v};
    return NULL;
}

static struct sc_error *check_layout_columns(struct sc_arena *a, const struct sc_output_node *o) {
    const struct sc_ast_create *c = &o->is->create;
    for (uint32_t i = 0; i < c->n_partition + c->n_cluster; i++) {
        const struct sc_str name = (c->n_partition ? c->partition[i]->name : c->cluster[i]).parts[0];
        if (sc_schema_position(&o->schema, name) == o->schema.n)
            return SC_ERR(PARTITION_NOT_IN_SCHEMA, {"column", SC_F("`" SC_STR_FMT "`", SC_STR_ARG(name))},
                          {"schema", sc_type_sql(a, &(struct sc_type){.id = SC_T_STRUCT,
                                                                      .n_fields = o->schema.n,
                                                                      .fields = o->schema.fields})});
    }
    return NULL;
}

/* ---- one flow ---- */

bool sc_output_is_resettable(const struct sc_output_node *o) {
    const struct sc_option *p = sc_option_find(o->is->create.properties, o->is->create.n_properties, SC_RESET_ALLOWED);
    return !p || sc_str_ieqc(p->value, "true");
}

static struct sc_error *check_kind(const struct sc_flow_node *f, const struct sc_dataframe *df) {
    const struct sc_output_node *o = f->target;
    const bool takes_stream = o->is->kind == SC_PIPELINE_STREAMING_TABLE || o->is->kind == SC_PIPELINE_SINK;
    const bool is_stream = sc_dataframe_is_streaming(df);
    if (f->is->cdc && o->is->kind != SC_PIPELINE_STREAMING_TABLE)
        return SC_ERR(CDC_TARGET, {"tableName", o->shown}, {"format", "not a streaming table"});
    if (o->flows.n > 1 && (f->is->cdc || !takes_stream))
        return f->is->cdc ? SC_ERR(CDC_FLOWS, {"tableName", o->shown})
                          : SC_ERR(PIPELINE_VIEW_FLOWS, {"tableName", o->shown});
    if (takes_stream && !is_stream)
        return SC_ERR(PIPELINE_BATCH_FLOW, {"flowIdentifier", f->shown}, {"tableIdentifier", o->shown});
    if (is_stream && o->is->kind == SC_PIPELINE_MATERIALIZED_VIEW)
        return SC_ERR(PIPELINE_STREAM_FLOW, {"flowIdentifier", f->shown}, {"tableIdentifier", o->shown});
    if (is_stream && o->is->kind == SC_PIPELINE_VIEW)
        return SC_ERR(PIPELINE_STREAM_VIEW, {"viewIdentifier", o->shown});
    for (size_t i = 0; o->is->kind == SC_PIPELINE_VIEW && i < f->inputs.n; i++)
        if (f->inputs.v[i]->is->kind == SC_PIPELINE_TEMPORARY_VIEW)
            return SC_ERR(PIPELINE_STATEMENT, {"message", SC_F("the view %s would outlast the temporary view %s",
                                                               o->shown, f->inputs.v[i]->shown)});
    return NULL;
}

static struct sc_error *check_target(struct sc_flow_attempt *t, struct sc_dataframe *df) {
    const struct sc_flow_node *f = t->flow;
    const struct sc_output_node *o = f->target;
    struct sc_table_state state;
    struct sc_ast_create c;
    struct sc_cdc cdc;
    SC_TRY(check_kind(f, df));
    if (!sc_output_is_table(o))
        return NULL;
    if (f->is->cdc)
        SC_TRY(sc_cdc_analyze(t, df, &cdc));
    SC_TRY(merge_schema(t, f->is->cdc ? &cdc.target : &df->schema));
    if (f != o->flows.v[o->flows.n - 1])
        return NULL;
    SC_TRY(check_layout_columns(&t->mem, o));
    SC_TRY(sc_table_definition(t, &o->schema, &c));
    SC_TRY(sc_table_inspect(t, &c, &state));
    if (o->is_selected && !o->wants_reset && o->is->kind == SC_PIPELINE_STREAMING_TABLE)
        SC_TRY(sc_table_check_layout(o, &state));
    return f->is->cdc && o->is_selected ? sc_cdc_check(t, &cdc, &state, o->wants_reset) : NULL;
}

/* *ret_missing: an input that has to be resolved first. Its own frame keeps the recursion's small. */
static __attribute__((noinline)) struct sc_error *sketch(struct sc_flow_node *f, struct sc_output_node **ret_missing) {
    struct sc_flow_attempt t;
    struct sc_dataframe *df;
    struct sc_error *e = sc_attempt_begin(&t, f, true, &df);
    *ret_missing = t.missing;
    if (t.missing) {
        sc_error_free(e);
        e = NULL;
    } else if (!e && !(e = check_target(&t, df))) {
        f->sketch = sc_shared_ref(df);
    }
    sc_attempt_end(&t);
    return e;
}

/* ---- the graph ---- */

static __attribute__((noinline)) struct sc_error *cycle(struct sc_arena *a, const struct sc_output_node *from,
                                                        const struct sc_output_node *to) {
    struct sc_buf b = {0};
    struct sc_str text;
    sc_put_fmt(&b, "%s is read by %s", to->shown, from->shown);
    for (; from != to; from = from->reader)
        sc_put_fmt(&b, ", which is read by %s", from->reader->shown);
    SC_TRY(sc_buf_finish(&b, a, &text));
    return SC_ERR(PIPELINE_CYCLE, {"cycle", text.p});
}

static struct sc_error *resolve_output(struct sc_output_node *o, struct sc_output_node *reader, unsigned depth);

/* Leaves f->sketch NULL if the flow or one of its inputs has failed. */
static struct sc_error *resolve_flow(struct sc_flow_node *f, unsigned depth) {
    for (;;) {
        struct sc_output_node *missing;
        SC_TRY(sc_cancel_check(&f->run->cancel));
        struct sc_error *e = sketch(f, &missing);
        if (missing && missing->resolution == SC_RESOLVING)
            e = cycle(&f->run->mem, f->target, missing);
        else if (missing && missing->resolution == SC_UNRESOLVED && depth == DEPTH_MAX)
            e = SC_ERR(UNSUPPORTED_FEATURE, {"feature", "a chain of more than 1,000 datasets"});
        if (e)
            return sc_flow_report_failure(f, e);
        if (!missing || missing->resolution == SC_UNRESOLVABLE)
            return NULL;
        SC_TRY(resolve_output(missing, f->target, depth + 1));
    }
}

static struct sc_error *resolve_output(struct sc_output_node *o, struct sc_output_node *reader, unsigned depth) {
    bool is_resolved = true;
    if (!o->flows.n)
        return sc_pipeline_blame(SC_ERR(PIPELINE_NO_FLOW, {"identifier", o->shown}), "It", o->is->origin);
    o->resolution = SC_RESOLVING;
    o->reader = reader;
    for (size_t i = 0; i < o->flows.n; i++) {
        struct sc_flow_node *f = o->flows.v[i];
        SC_TRY(resolve_flow(f, depth));
        is_resolved &= f->sketch != NULL;
        f->number = (uint32_t)f->run->order.n;
        SC_TRY_ALLOC(sc_vec_push(&f->run->mem, &f->run->order, f));
    }
    o->resolution = is_resolved ? SC_RESOLVED : SC_UNRESOLVABLE;
    return NULL;
}

/* A full refresh of an input would give its rows once more to a table that keeps its own. */
static struct sc_error *check_resets(struct sc_pipeline_run *run) {
    const struct sc_output_node **above = SC_NEW_N(&run->mem, const struct sc_output_node *, run->pipeline->outputs.n);
    SC_TRY_ALLOC(above);
    for (size_t i = 0; i < run->order.n; i++) {
        const struct sc_flow_node *f = run->order.v[i];
        const struct sc_output_node **resettable = &above[f->target - run->outputs];
        for (size_t k = 0; k < f->inputs.n && !*resettable; k++) {
            const struct sc_output_node *input = f->inputs.v[k];
            *resettable =
                sc_output_is_table(input) && sc_output_is_resettable(input) ? input : above[input - run->outputs];
        }
        if (*resettable && f->target->is->kind == SC_PIPELINE_STREAMING_TABLE && !sc_output_is_resettable(f->target))
            return sc_flow_blame(SC_ERR(PIPELINE_RESETTABLE_INPUT, {"downstreamTable", f->target->shown},
                                        {"upstreamResettableTables", (*resettable)->shown}),
                                 f);
    }
    return NULL;
}

struct sc_error *sc_pipeline_resolve(struct sc_pipeline_run *run) {
    for (size_t i = 0; i < run->pipeline->outputs.n; i++)
        if (run->outputs[i].resolution == SC_UNRESOLVED)
            SC_TRY(resolve_output(&run->outputs[i], NULL, 0));
    return run->failure ? NULL : check_resets(run);
}
