/* Bringing the catalog's tables and views into line with their definitions. Each change is one ordinary statement. */
#include "base/names/name.h"
#include "private.h"
#include "roles/common/formats/names.h"
#include "roles/common/plan/table_formats.h"
#include "roles/driver/planner/tree.h"
#include "roles/driver/session/catalogs.h"
#include "roles/driver/session/sharing.h"
#include "roles/driver/session/statement.h"
#include "roles/driver/tables/columns.h"

typedef SC_VEC(struct sc_option) option_list;

/* ---- what there is ---- */

struct inspection {
    struct sc_arena *a;
    const struct sc_ast_create *of;
    struct sc_table_state *state;
};

static struct sc_error *copy_terms(struct sc_arena *a, struct sc_table_terms from, struct sc_table_terms *ret) {
    struct sc_str *v = SC_NEW_N(a, struct sc_str, from.n);
    SC_TRY_ALLOC(v);
    for (uint32_t i = 0; i < from.n; i++)
        SC_TRY_ALLOC((v[i] = sc_arena_str(a, from.v[i])).p);
    *ret = (struct sc_table_terms){from.n, v};
    return NULL;
}

static struct sc_error *copy_state(struct sc_run *x, const struct sc_table *t, struct sc_arena *a,
                                   struct sc_table_state *ret) {
    struct sc_field *fields = SC_NEW_N(a, struct sc_field, t->n_columns);
    struct sc_str *last = SC_NEW_N(x->a, struct sc_str, t->n_partition);
    if (!fields || !last || !(ret->comment = sc_arena_str(a, t->comment)).p)
        return sc_error_no_memory();
    for (uint32_t i = 0; i < t->n_columns; i++) {
        const struct sc_table_column *c = &t->columns[i];
        fields[i] =
            (struct sc_field){sc_arena_str(a, c->name), sc_type_copy(a, c->type), true, sc_arena_str(a, c->comment)};
        if (!fields[i].name.p || !fields[i].type || !fields[i].comment.p)
            return sc_error_no_memory();
        if (i >= t->n_columns - t->n_partition)
            last[i - (t->n_columns - t->n_partition)] = c->name;
    }
    ret->schema = (struct sc_schema){t->n_columns, fields};
    for (uint32_t i = 0; i < t->n_properties; i++) {
        const struct sc_option copy = {sc_arena_str(a, t->properties[i].key), sc_arena_str(a, t->properties[i].value)};
        if (!copy.key.p || !copy.value.p || !sc_vec_push(a, &ret->properties, copy))
            return sc_error_no_memory();
    }
    SC_TRY(copy_terms(a, t->cluster, &ret->cluster));
    return copy_terms(a, t->n_partition ? (struct sc_table_terms){t->n_partition, last} : t->partition_names,
                      &ret->partition);
}

static struct sc_error *inspect(struct sc_run *x, void *arg) {
    const struct inspection *in = arg;
    const struct sc_ast_name *name = &in->of->name;
    struct sc_table_state *state = in->state;
    const struct sc_table *t;
    const struct sc_table_column *columns;
    struct sc_namespace ns;
    SC_TRY(sc_run_find_namespace(x, &(struct sc_ast_name){.n = name->n - 1, .parts = name->parts}, &ns));
    SC_TRY(sc_run_lookup(x, &x->scope, name->parts, name->n, &t));
    if (t && t->is_view)
        return SC_ERR(WRITE_TO_VIEW, {"name", sc_table_name(x->a, t)});
    struct sc_str format = t ? t->format : ns.catalog->format.n ? ns.catalog->format : in->of->format;
    format = format.n ? format : sc_str_c(sc_conf_shown(&x->s->conf, SC_STR("spark.sql.sources.default")));
    const struct sc_provider *provider = sc_table_format_of(x->s, format);
    *state = (struct sc_table_state){t != NULL, t && t->external, provider != NULL,
                                     sc_arena_str(in->a, sc_format_short_name(format))};
    SC_TRY_ALLOC(state->format.p);
    if (!t)
        return NULL;
    SC_TRY(sc_run_find(x, name, &t)); /* with its credentials */
    struct sc_table now = sc_table_borrow(t);
    SC_TRY(provider ? provider->describe(x, t, &now) : sc_run_table_columns(x, t, &columns, &now.n_columns));
    if (!provider)
        now.columns = (struct sc_table_column *)(uintptr_t)columns; /* not written */
    return copy_state(x, &now, in->a, state);
}

struct sc_error *sc_table_inspect(struct sc_flow_attempt *t, const struct sc_ast_create *c,
                                  struct sc_table_state *ret) {
    return sc_session_statement(t->session, t->cancel, SC_STR(""), inspect, &(struct inspection){&t->mem, c, ret});
}

/* ---- how it differs ---- */

struct sc_error *sc_table_definition(struct sc_flow_attempt *t, const struct sc_schema *schema,
                                     struct sc_ast_create *ret) {
    const struct sc_output_node *o = t->flow->target;
    const struct sc_ast_create *given = &o->is->create;
    struct sc_ast_column *columns = SC_NEW_N(&t->mem, struct sc_ast_column, schema->n);
    SC_TRY_ALLOC(columns);
    for (uint32_t i = 0; i < schema->n; i++) {
        const struct sc_field *f = &schema->fields[i];
        columns[i] = (struct sc_ast_column){f->name, f->type, !f->nullable, f->comment, .metadata = f->metadata};
    }
    *ret = *given;
    ret->name = o->name;
    ret->columns = columns;
    ret->n_columns = schema->n;
    ret->query = NULL;
    ret->if_not_exists = false;
    return NULL;
}

static bool has_layout(const struct sc_ast_create *c, const struct sc_table_state *state) {
    bool is_same = c->n_partition == state->partition.n && c->n_cluster == state->cluster.n;
    for (uint32_t i = 0; is_same && i < c->n_partition; i++)
        is_same = sc_name_lower_eq(c->partition[i]->name.parts[0], state->partition.v[i]);
    for (uint32_t i = 0; is_same && i < c->n_cluster; i++)
        is_same = c->cluster[i].n > 1 || sc_name_lower_eq(c->cluster[i].parts[0], state->cluster.v[i]);
    return is_same;
}

struct sc_error *sc_table_check_layout(const struct sc_output_node *o, const struct sc_table_state *state) {
    return !state->exists || has_layout(&o->is->create, state) ? NULL
                                                               : SC_ERR(PIPELINE_LAYOUT, {"tableName", o->shown});
}

static bool has_format(const struct sc_ast_create *c, const struct sc_table_state *state) {
    return !c->format.n || sc_str_ieq(sc_format_short_name(c->format), state->format);
}

/* A table of files has its partition columns last, wherever they were defined. */
static struct sc_error *has_shape(struct sc_arena *a, const struct sc_ast_create *c, const struct sc_table_state *state,
                                  bool *ret) {
    const uint32_t n_in_order = state->schema.n - (state->is_table_format ? 0 : state->partition.n);
    *ret = state->exists && c->n_columns == state->schema.n && has_layout(c, state) && has_format(c, state);
    for (uint32_t i = 0, next = 0; *ret && i < c->n_columns; i++) {
        const uint32_t at = sc_schema_position(&state->schema, c->columns[i].name);
        const struct sc_field *f = &state->schema.fields[at];
        *ret = at < state->schema.n && (at >= n_in_order || at == next++) && sc_str_eq(f->name, c->columns[i].name) &&
               sc_str_eq(f->comment, c->columns[i].comment);
        if (*ret)
            SC_TRY(sc_types_agree(a, f->type, c->columns[i].type, ret));
    }
    return NULL;
}

/* ---- changing it ---- */

static struct sc_error *alter(struct sc_flow_attempt *t, const struct sc_ast_create *c, struct sc_ast_alter how) {
    how.what = SC_O_TABLE;
    how.name = c->name;
    return sc_attempt_run(t, (struct sc_ast_statement){SC_S_ALTER, .alter = how});
}

/* As in Spark, the properties that the definition no longer has stay. */
static struct sc_error *update_properties(struct sc_flow_attempt *t, const struct sc_ast_create *c,
                                          const struct sc_table_state *state) {
    option_list changed = {0};
    for (size_t at = 0; at < c->n_properties; at++) {
        const struct sc_option *p = &c->properties[at];
        const struct sc_option *now =
            sc_option_find(state->properties.v, (uint32_t)state->properties.n, SC_F(SC_STR_FMT, SC_STR_ARG(p->key)));
        if (!now || !sc_str_eq(now->value, p->value))
            SC_TRY_ALLOC(sc_vec_push(&t->mem, &changed, *p));
    }
    if (changed.n)
        SC_TRY(alter(t, c,
                     (struct sc_ast_alter){
                         .action = SC_ALTER_SET_PROPERTIES, .options = changed.v, .n_options = (uint32_t)changed.n}));
    if (!c->comment.p || sc_str_eq(c->comment, state->comment))
        return NULL;
    return alter(t, c, (struct sc_ast_alter){.action = SC_ALTER_COMMENT, .text = c->comment});
}

static struct sc_error *keep_properties(struct sc_arena *a, const struct sc_table_state *state,
                                        struct sc_ast_create *c) {
    option_list all = {(struct sc_option *)(uintptr_t)c->properties, c->n_properties, c->n_properties};
    for (size_t i = 0; i < state->properties.n; i++) {
        const struct sc_option p = state->properties.v[i];
        if (!sc_option_find(c->properties, c->n_properties, p.key.p) &&
            !sc_str_ieqc(p.key, "delta.columnMapping.maxColumnId"))
            SC_TRY_ALLOC(sc_vec_push(a, &all, p));
    }
    c->properties = all.v;
    c->n_properties = (uint32_t)all.n;
    return NULL;
}

/* One commit creates or replaces the table, except that only a table format can replace one without a query. */
static struct sc_error *define(struct sc_flow_attempt *t, struct sc_ast_create c, const struct sc_table_state *state) {
    if (state->is_external && !state->is_table_format)
        return SC_ERR(TABLE_OPERATION, {"tableName", t->flow->target->shown},
                      {"operation", "being redefined or emptied by a pipeline, because it is external"});
    c.or_replace = state->exists;
    c.redefines = state->exists && state->is_table_format && has_format(&c, state);
    if (state->exists && has_format(&c, state) && !sc_table_format_has(state->format, SC_TABLE_REPLACES_WHOLE))
        SC_TRY(keep_properties(&t->mem, state, &c));
    if (!c.format.n && !sc_str_eqc(state->format, SC_PLUGIN_FORMAT))
        c.format = state->format;
    if (state->exists && !c.redefines && !c.query) {
        SC_TRY(sc_attempt_run(t, (struct sc_ast_statement){SC_S_DROP, .drop = {SC_O_TABLE, c.name}}));
        c.or_replace = false;
    }
    return sc_attempt_run(t, (struct sc_ast_statement){SC_S_CREATE_TABLE, .create = c});
}

static struct sc_error *add_columns(struct sc_flow_attempt *t, const struct sc_ast_create *c,
                                    const struct sc_table_state *state) {
    SC_VEC(struct sc_ast_column) added = {0};
    for (const struct sc_ast_column *column = c->columns; column < c->columns + c->n_columns; column++)
        if (sc_schema_position(&state->schema, column->name) == state->schema.n)
            SC_TRY_ALLOC(sc_vec_push(&t->mem, &added, *column));
    return added.n ? alter(t, c,
                           (struct sc_ast_alter){
                               .action = SC_ALTER_ADD_COLUMNS, .columns = added.v, .n_columns = (uint32_t)added.n})
                   : NULL;
}

static struct sc_error *insert_overwrite(struct sc_flow_attempt *t, const struct sc_ast_create *c,
                                         const struct sc_ast_query *query) {
    SC_TRY(sc_session_set(t->session, SC_STR("spark.sql.sources.partitionOverwriteMode"), SC_STR("static")));
    return sc_attempt_run(t, (struct sc_ast_statement){
                                 SC_S_INSERT, .insert = {c->name, .overwrite = true, .by_name = true, .query = query}});
}

/* TRUNCATE would keep the log of a file sink. */
static struct sc_error *empty(struct sc_flow_attempt *t, const struct sc_ast_create *c, struct sc_schema schema) {
    struct sc_df_planner p = {.a = &t->mem};
    const struct sc_ast_rel *none =
        sc_tree_query(&p, (struct sc_ast_query){.body = sc_tree_rows(&p, &(struct sc_plan_rows){schema})});
    SC_TRY(sc_tree_error(&p));
    return insert_overwrite(t, c, none->query);
}

struct sc_error *sc_table_prepare(struct sc_flow_attempt *t, const struct sc_ast_create *c, bool resets,
                                  struct sc_table_state *state) {
    bool is_kept = state->exists;
    if (resets)
        SC_TRY(has_shape(&t->mem, c, state, &is_kept));
    if (!is_kept) {
        SC_TRY(define(t, *c, state));
    } else {
        SC_TRY(resets ? empty(t, c, state->schema) : add_columns(t, c, state));
        SC_TRY(update_properties(t, c, state));
    }
    return sc_table_inspect(t, c, state);
}

/* If CREATE TABLE … AS were killed, its data files would keep the next run from creating the table. */
static struct sc_error *create_and_fill(struct sc_flow_attempt *t, const struct sc_ast_create *c,
                                        const struct sc_table_state *state, const struct sc_ast_query *query) {
    SC_TRY(define(t, *c, state));
    struct sc_error *e = insert_overwrite(t, c, query);
    if (e)
        sc_error_free(sc_attempt_run(t, (struct sc_ast_statement){SC_S_DROP, .drop = {SC_O_TABLE, c->name}}));
    return e;
}

static struct sc_error *overwrite(struct sc_flow_attempt *t, const struct sc_dataframe *df) {
    const struct sc_ast_query *query = sc_dataframe_query(&t->mem, df);
    struct sc_table_state state;
    struct sc_ast_create c;
    bool is_same;
    SC_TRY_ALLOC(query);
    SC_TRY(sc_table_definition(t, &df->schema, &c));
    SC_TRY(sc_table_inspect(t, &c, &state));
    SC_TRY(has_shape(&t->mem, &c, &state, &is_same));
    if (is_same) {
        SC_TRY(insert_overwrite(t, &c, query));
        return update_properties(t, &c, &state);
    }
    if (!state.exists && state.is_table_format)
        return create_and_fill(t, &c, &state, query);
    c.query = query;
    c.n_columns = 0;
    return define(t, c, &state);
}

/* A table of files moves its partition columns, so the query may now have another order than its sketch, which Spark
 * keeps. It may also have other columns, after a pivot. */
static struct sc_error *fit(struct sc_flow_attempt *t, struct sc_dataframe **df) {
    const struct sc_output_node *o = t->flow->target;
    bool is_known = true;
    for (uint32_t i = 0; i < (*df)->schema.n; i++)
        is_known &= sc_schema_position(&o->schema, (*df)->schema.fields[i].name) < o->schema.n;
    if (!is_known && o->is->create.n_columns)
        return SC_ERR(PIPELINE_GIVEN_SCHEMA, {"tableName", o->shown}, {"column", "that a pivot has made"});
    return is_known ? sc_attempt_fit(t, &o->schema, df) : NULL;
}

/* An input may get a new version while the rows are written, so the signature counts only if it is the same after. */
struct sc_error *sc_flow_materialize(struct sc_flow_attempt *t, struct sc_dataframe *df) {
    struct sc_str before;
    struct sc_str after;
    SC_TRY(fit(t, &df));
    SC_TRY(sc_signature_of(t, df, &before));
    if (before.n && !t->flow->target->wants_reset)
        SC_TRY(sc_signature_holds(t, before, &t->flow->is_unchanged));
    if (t->flow->is_unchanged)
        return NULL;
    SC_TRY(overwrite(t, df));
    if (!before.n)
        return NULL;
    struct sc_error *e = sc_signature_of(t, df, &after);
    if (!e && sc_str_eq(before, after))
        e = sc_signature_store(t, after);
    if (e)
        sc_warn(t->session->env.warner, "%s will be computed again by the next run: its signature was not stored (%s).",
                t->flow->target->shown, sc_error_name(e));
    sc_error_free(e);
    return NULL;
}

struct sc_error *sc_flow_publish_view(struct sc_flow_attempt *t) {
    const struct sc_output_node *o = t->flow->target;
    struct sc_ast_statement s = {SC_S_CREATE_VIEW, o->is->text, .create = o->is->create};
    s.create.name = o->name;
    s.create.or_replace = true;
    s.create.if_not_exists = false;
    return sc_attempt_run(t, s);
}
