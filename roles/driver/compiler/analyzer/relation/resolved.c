/* Relations that were analyzed earlier: DataFrames, and the temporary views that are made of them.
 *
 * An analysis that only extends such a relation shares its plan. A second occurrence in one plan, as in a self-join,
 * is a copy whose attribute ids are shifted past those in use. So is an occurrence in a statement that runs, when its
 * tables or the current time must be brought up to date, and one after the session has changed its time zone. */
#include "relation.h"
#include "origin.h"
#include "roles/common/formats/scan/origin.h"
#include "roles/common/plan/table_formats.h"
#include "roles/driver/compiler/analyzer/expression/expression.h"
#include "roles/driver/compiler/analyzer/types/types.h"
#include "roles/driver/compiler/subplan.h"

static const char *session_zone(const struct sc_an *an) {
    const char *zone = sc_an_session_env(an)->time_zone;
    return zone ? zone : "UTC";
}

/* ---- keeping ---- */

static struct sc_error *add_table(struct sc_an *an, const struct sc_fact_request *table) {
    for (size_t i = 0; i < an->tables.n; i++)
        if (sc_an_same_request(an->tables.v[i], table))
            return NULL;
    SC_TRY_ALLOC(sc_vec_push(an->a, &an->tables, table));
    return NULL;
}

struct sc_error *sc_an_note_table(struct sc_an *an, const struct sc_fact_request *table,
                                  const struct sc_fact_request **ret) {
    struct sc_fact_request *copy = SC_NEW(an->a, struct sc_fact_request);
    SC_TRY_ALLOC(copy);
    *copy = *table;
    copy->lasting = true; /* a temporary view that gets its name later does not take its place */
    *ret = copy;
    return add_table(an, copy);
}

struct sc_error *sc_an_note_view(struct sc_an *an, struct sc_str name) {
    for (size_t i = 0; i < an->view_names.n; i++)
        if (sc_str_ieq(an->view_names.v[i], name))
            return NULL;
    SC_TRY_ALLOC(sc_vec_push(an->a, &an->view_names, name));
    return NULL;
}

static struct sc_error *add_views(struct sc_an *an, const struct sc_resolved *r) {
    const bool are_new = !an->view_names.n;
    for (uint32_t i = 0; i < r->n_views && an->keeps; i++) {
        if (are_new)
            SC_TRY_ALLOC(sc_vec_push(an->a, &an->view_names, r->views[i]));
        else
            SC_TRY(sc_an_note_view(an, r->views[i]));
    }
    return NULL;
}

/* References by position need the visible columns in front. */
static struct sc_error *put_hidden_last(struct sc_an *an, struct sc_source *s) {
    bool sorted = true;
    for (uint32_t i = 1; i < s->n; i++)
        sorted &= s->cols[i].hidden || !s->cols[i - 1].hidden;
    if (sorted)
        return NULL;
    struct sc_column *cols = SC_NEW_N(an->a, struct sc_column, s->n);
    SC_TRY_ALLOC(cols);
    uint32_t n = 0;
    for (int hidden = 0; hidden < 2; hidden++)
        for (uint32_t i = 0; i < s->n; i++)
            if (s->cols[i].hidden == hidden)
                cols[n++] = s->cols[i];
    s->cols = cols;
    return NULL;
}

struct sc_error *sc_an_keep(struct sc_an *an, const struct sc_source *s, const struct sc_resolved **ret) {
    if (an->depth >= SC_AN_RESOLVED_DEPTH_MAX)
        return SC_ERR(UNSUPPORTED_FEATURE,
                      {"feature", SC_F("a chain of more than %u DataFrame operations (cut it with localCheckpoint)",
                                       SC_AN_RESOLVED_DEPTH_MAX)});
    struct sc_resolved *r = SC_NEW(an->a, struct sc_resolved);
    struct sc_lineage *unnamed = SC_NEW(an->a, struct sc_lineage);
    if (!r || !unnamed)
        return sc_error_no_memory();
    *r = (struct sc_resolved){.source = {.plan = s->plan, .n = s->n, .cols = s->cols},
                              .next_id = an->next_id,
                              .n_nodes = an->n_nodes,
                              .n_rounds = an->n_rounds,
                              .depth = an->depth + 1,
                              .reads_clock = an->reads_clock,
                              .n_chars = (uint32_t)an->chars.n,
                              .chars = an->chars.v,
                              .n_tables = (uint32_t)an->tables.n,
                              .tables = an->tables.v,
                              .n_permits = (uint32_t)an->permits.n,
                              .permits = an->permits.v,
                              .n_views = (uint32_t)an->view_names.n,
                              .views = an->view_names.v,
                              .root_view = an->root_view};
    SC_TRY_ALLOC(r->time_zone = sc_arena_strdup(an->a, session_zone(an)));
    SC_TRY(put_hidden_last(an, &r->source));
    *unnamed = (struct sc_lineage){
        .n_cols = s->n, .cols = r->source.cols, .n_inputs = (uint32_t)an->inputs.n, .inputs = an->inputs.v};
    r->lineage = an->inputs.n == 1 ? an->inputs.v[0] : (struct sc_lineage_ref){.node = unnamed};
    *ret = r;
    return sc_an_limit_doublings(an, r);
}

/* ---- copying ---- */

struct copy {
    struct sc_an *an;
    uint32_t shift;         /* of attribute ids */
    uint32_t round_shift;   /* of the numbers of recursions */
    bool refreshes;         /* it is not only for other ids and numbers */
    const char *zone;       /* that the relation was analyzed in, if the session now has another; else NULL */
    struct sc_error *error; /* why copy_leaf returned NULL */
    struct sc_map subplans; /* their copies */
};

static struct sc_error *copy_plan(struct copy *c, const struct sc_logical *from, const struct sc_logical **ret);
static struct sc_error *copy_expr(const struct sc_expr *e, void *ctx, const struct sc_expr **ret);

static struct sc_error *copy_subquery(struct copy *c, const struct sc_subquery **sub) {
    const struct sc_subquery *from = *sub;
    struct sc_subquery *to = SC_NEW(c->an->a, struct sc_subquery);
    SC_TRY_ALLOC(to);
    *to = *from;
    SC_TRY_ALLOC(to->left = SC_NEW_N(c->an->a, const struct sc_expr *, from->n_left));
    for (uint32_t i = 0; i < from->n_left; i++)
        SC_TRY(copy_expr(from->left[i], c, &to->left[i]));
    *sub = to;
    return copy_plan(c, from->plan, &to->plan);
}

static const struct sc_expr *copy_leaf(struct sc_arena *a, const struct sc_expr *e, void *ctx) {
    struct copy *c = ctx;
    if (sc_node_is_current_time(e) && !c->an->keeps) {
        c->error = sc_an_stable(&(struct sc_frame){.an = c->an}, (enum sc_fn)e->fn, &e);
        return c->error ? NULL : e;
    }
    bool is_column = e->kind == SC_X_COLUMN || e->kind == SC_X_OUTER;
    bool keeps_zone = c->zone && !e->zone && (e->kind == SC_X_CALL || e->kind == SC_X_CAST) && sc_an_depends_on_zone(e);
    if (!(is_column && c->shift) && !keeps_zone && e->kind != SC_X_SUBQUERY)
        return e;
    struct sc_expr *to = SC_NEW(a, struct sc_expr);
    if (!to)
        return NULL;
    *to = *e;
    if (is_column)
        to->col += c->shift;
    else if (keeps_zone)
        to->zone = c->zone;
    else
        c->error = copy_subquery(c, &to->sub);
    return c->error ? NULL : to;
}

static struct sc_error *copy_expr(const struct sc_expr *e, void *ctx, const struct sc_expr **ret) {
    struct copy *c = ctx;
    *ret = sc_expr_map(c->an->a, e, copy_leaf, c);
    struct sc_error *error = c->error;
    c->error = NULL;
    return error || *ret ? error : sc_error_no_memory();
}

static bool find_field(const struct sc_an *an, const struct sc_schema *s, const struct sc_field *f, bool is_versioned,
                       uint32_t *ret);

/* Can a scan of a versioned table, which reads nested fields by name, still give the old type? */
static bool still_has(const struct sc_an *an, const struct sc_field *was, const struct sc_field *now) {
    const struct sc_type *old = was->type, *new = now->type;
    const struct sc_schema fields = {new->n_fields, (struct sc_field *)(uintptr_t) new->fields}; /* not written */
    if (now->nullable && !was->nullable)
        return false;
    if (!old->n_fields || old->id != new->id || old->udt.n || new->udt.n)
        return sc_type_eq(old, new);
    for (uint32_t i = 0, at; i < old->n_fields; i++)
        if (old->id == SC_T_STRUCT ? !find_field(an, &fields, &old->fields[i], true, &at)
                                   : !still_has(an, &old->fields[i], &new->fields[i]))
            return false;
    return true;
}

static bool find_field(const struct sc_an *an, const struct sc_schema *s, const struct sc_field *f, bool is_versioned,
                       uint32_t *ret) {
    for (*ret = 0; *ret < s->n; ++*ret)
        if (sc_an_name_means(an, SC_NAMES(s->fields, s->n, name), *ret, f->name) &&
            (is_versioned ? still_has(an, f, &s->fields[*ret]) : sc_type_eq(s->fields[*ret].type, f->type)))
            return true;
    return false;
}

/* Points a RELATION node at the files that its table has now. */
static struct sc_error *refresh_table(struct sc_an *an, struct sc_logical *n) {
    const struct sc_fact_request *table = n->relation.table;
    const struct sc_fact *fact = sc_an_fact(an, table);
    const char *name = sc_an_quote(an, sc_request_name(table).v, sc_request_name(table).n);
    if (!fact || fact->kind != SC_FACT_RELATION)
        return SC_ERR(TABLE_NOT_FOUND, {"relationName", name});
    const struct sc_relation *was = n->relation.rel;
    const struct sc_relation *now = fact->relation;
    if (was->hidden.shows_metadata)
        SC_TRY(sc_relation_show_metadata_columns(an->a, &now));
    if (was->schema.n && sc_str_eq(was->schema.fields[was->schema.n - 1].name, SC_ORIGIN_COLUMN))
        SC_TRY(sc_an_add_origin(an, &now));
    uint32_t *columns = SC_NEW_N(an->a, uint32_t, n->n_out);
    SC_TRY_ALLOC(columns);
    for (uint32_t i = 0; i < n->n_out; i++) {
        const struct sc_field *field = &was->schema.fields[n->relation.columns[i]];
        const bool is_metadata = sc_relation_is_metadata_column(was, n->relation.columns[i]);
        const bool is_found = find_field(an, is_metadata ? &now->hidden.metadata : &now->schema, field,
                                         was->is_versioned && !is_metadata, &columns[i]) &&
                              (is_metadata || !sc_relation_is_metadata_column(now, columns[i]));
        if (is_metadata)
            columns[i] += now->hidden.first_metadata;
        if (!is_found && was->latest && sc_table_format_has(was->latest->parts[1], SC_TABLE_OWN_CLASSES))
            return SC_ERR(DELTA_SCHEMA_CHANGED, {"column", sc_an_quote(an, &field->name, 1)}, {"tableName", name});
        if (was->is_versioned && !is_found)
            return SC_ERR(TABLE_COLUMNS_CHANGED, {"column", sc_an_quote(an, &field->name, 1)}, {"tableName", name});
        if (!is_found)
            return SC_ERR(INVALID_ARGUMENT, {"what", SC_F("Cannot read the table %s", name)},
                          {"reason", SC_F("its column " SC_STR_FMT " has been dropped or changed since the DataFrame "
                                          "was created; create the DataFrame again",
                                          SC_STR_ARG(field->name))});
    }
    n->relation.rel = now;
    n->relation.columns = columns;
    return NULL;
}

static struct sc_error *copy_subplan(struct copy *c, struct sc_logical *reference) {
    const struct sc_subplan *from = sc_subplan_of(reference);
    if (from->is_of_dataframe && !c->refreshes)
        return NULL;
    struct copy unshifted = {.an = c->an, .refreshes = true, .zone = c->zone};
    struct sc_map *copies = from->is_of_dataframe ? &c->an->dataframe_subplans : &c->subplans;
    struct sc_subplan *to = sc_map_get(copies, SC_ADDRESS_KEY(from));
    if (!to) {
        SC_TRY_ALLOC(to = SC_NEW(c->an->a, struct sc_subplan));
        *to = *from;
        SC_TRY(copy_plan(from->is_of_dataframe ? &unshifted : c, from->body, &to->body));
        if (!sc_map_put(c->an->a, copies, SC_ADDRESS_KEY(from), to))
            return sc_error_no_memory();
    }
    reference->relation.rel = &to->leaf;
    return NULL;
}

static struct sc_error *copy_plan(struct copy *c, const struct sc_logical *from, const struct sc_logical **ret) {
    struct sc_arena *a = c->an->a;
    struct sc_logical *to = SC_NEW(a, struct sc_logical);
    SC_TRY_ALLOC(to);
    *to = *from;
    SC_TRY_ALLOC(to->children = SC_NEW_N(a, const struct sc_logical *, from->n_children));
    for (uint32_t i = 0; i < from->n_children; i++)
        SC_TRY(copy_plan(c, from->children[i], &to->children[i]));
    if (c->shift)
        SC_TRY_ALLOC(to->out = SC_NEW_N(a, struct sc_attr, from->n_out));
    for (uint32_t i = 0; c->shift && i < from->n_out; i++) {
        to->out[i] = from->out[i];
        to->out[i].id += c->shift;
    }
    if (from->op == SC_L_RECURSE)
        to->recurse.number += c->round_shift;
    if (from->op == SC_L_ROUND)
        to->round.number += c->round_shift;
    if (from->op == SC_L_RELATION && from->relation.table && !c->an->keeps)
        SC_TRY(refresh_table(c->an, to));
    if (sc_subplan_of(from))
        SC_TRY(copy_subplan(c, to));
    *ret = to;
    return sc_logical_map_exprs(a, to, copy_expr, c);
}

struct sc_error *sc_an_import(struct sc_an *an, const struct sc_resolved *r, bool read_only, struct sc_source *ret) {
    struct copy c = {.an = an, .shift = an->next_id - 1, .round_shift = an->n_rounds};
    c.zone = strcmp(r->time_zone, session_zone(an)) != 0 ? r->time_zone : NULL;
    c.refreshes = c.zone || (!an->keeps && (r->n_tables || r->reads_clock));
    for (uint32_t i = 0; i < r->n_permits; i++)
        SC_TRY(sc_an_permit(an, r->permits[i]));
    sc_an_count_doublings(an, r);
    an->n_nodes += r->n_nodes;
    SC_TRY(sc_an_too_big(an));
    if (r->next_id > UINT32_MAX / 2 - c.shift)
        return SC_ERR(PLAN_TOO_BIG, {"limit", SC_F("%u", SC_AN_NODES_MAX)});
    an->next_id = r->next_id + c.shift;
    an->n_rounds += r->n_rounds;
    an->depth = SC_MAX(an->depth, r->depth);
    an->reads_clock |= r->reads_clock;
    *ret = r->source;
    if (c.shift || c.round_shift || c.refreshes)
        SC_TRY(copy_plan(&c, r->source.plan, &ret->plan));
    if (c.shift || !read_only)
        SC_TRY_ALLOC(ret->cols = SC_NEW_N(an->a, struct sc_column, ret->n));
    for (uint32_t i = 0; ret->cols != r->source.cols && i < ret->n; i++) {
        ret->cols[i] = r->source.cols[i];
        ret->cols[i].attr.id += c.shift;
        ret->cols[i].same += c.shift;
    }
    for (uint32_t i = 0; i < r->n_chars; i++) {
        const struct sc_an_char column = {r->chars[i].attr + c.shift, r->chars[i].length};
        SC_TRY_ALLOC(sc_vec_push(an->a, &an->chars, column));
    }
    for (uint32_t i = 0; i < r->n_tables; i++)
        SC_TRY(add_table(an, r->tables[i]));
    SC_TRY(add_views(an, r));
    const struct sc_lineage_ref lineage = {r->lineage.node, r->lineage.shift + c.shift, r->lineage.is_aliased};
    SC_TRY_ALLOC(sc_vec_push(an->a, &an->inputs, lineage));
    return NULL;
}

/* ---- rows that the driver holds ---- */

struct sc_error *sc_an_local(struct sc_an *an, const struct sc_ast_rel *r, struct sc_source *ret) {
    const struct sc_schema *schema = &r->local.schema;
    struct sc_attr *out = SC_NEW_N(an->a, struct sc_attr, schema->n);
    SC_TRY_ALLOC(out);
    for (uint32_t i = 0; i < schema->n; i++) {
        const struct sc_field *field = &schema->fields[i];
        const struct sc_type *type = sc_an_unsized(an->a, field->type);
        SC_TRY_ALLOC(type);
        out[i] = sc_an_attr(an, field->name, type, field->nullable);
        out[i].declared = field;
    }
    struct sc_logical *values = sc_an_node(an, SC_L_VALUES, NULL, 0, out, schema->n);
    SC_TRY_ALLOC(values);
    values->values.rows = r->local.rows;
    values->values.n_rows = r->local.n_rows;
    return sc_an_source_of(an, values, ret);
}
