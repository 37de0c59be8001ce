/* Relations of a FROM: tables, views, common table expressions, table functions; aliases. */
#include "relation.h"

#include "origin.h"
#include "roles/common/conf/flag.h"
#include "roles/common/plan/table_formats.h"
#include "roles/driver/compiler/analyzer/functions/functions.h"
#include "roles/driver/compiler/analyzer/expression/expression.h"
#include "roles/driver/compiler/analyzer/types/types.h"
#include "roles/driver/compiler/analyzer/functions/native.h"
#include "roles/driver/compiler/analyzer/versions.h"

/* ---- columns ---------------------------------------------------------------------------------------------------------------------- */

struct sc_error *sc_an_source_of(struct sc_an *an, const struct sc_logical *plan, struct sc_source *ret) {
    *ret = (struct sc_source){.plan = plan, .n = plan->n_out, .cols = SC_NEW_N(an->a, struct sc_column, plan->n_out)};
    SC_TRY_ALLOC(ret->cols);
    for (uint32_t i = 0; i < ret->n; i++) ret->cols[i] = (struct sc_column){.attr = plan->out[i], .same = plan->out[i].id};
    return NULL;
}

static void drop_hidden(struct sc_source *s, bool origin) {
    uint32_t n = 0;
    for (uint32_t i = 0; i < s->n; i++)
        if (!s->cols[i].hidden || (s->cols[i].origin && !origin)) s->cols[n++] = s->cols[i];
    s->n = n;
}

static void set_qualifier(struct sc_source *s, const struct sc_str parts[3], uint8_t n) {
    for (uint32_t i = 0; i < s->n; i++) {
        memcpy(s->cols[i].qualifier, parts, 3 * sizeof *parts);
        s->cols[i].n_qualifier = n;
        s->cols[i].is_replacement = false;
    }
}

static struct sc_error *rename_columns(struct sc_source *s, const struct sc_str *names, uint32_t n, struct sc_error_place at) {
    uint32_t visible = 0;
    for (uint32_t i = 0; i < s->n; i++) visible += !s->cols[i].hidden; /* which stand before the others */
    if (n != visible) return sc_error_at(SC_ERR(ALIAS_COUNT, {"numTarget", SC_F("%u", n)}, {"numExpr", SC_F("%u", visible)}), at);
    for (uint32_t i = 0; i < n; i++) {
        s->cols[i].attr.name = names[i];
        s->cols[i].identity = 0;
    }
    return NULL;
}

/* t AS name(columns): the names below are gone. */
static struct sc_error *apply_alias(struct sc_source *s, const struct sc_ast_alias *alias, struct sc_error_place at) {
    if (!alias->name.n && !alias->n_columns) return NULL;
    drop_hidden(s, false);
    if (alias->name.n) set_qualifier(s, (const struct sc_str[3]){{0}, {0}, alias->name}, 1);
    return alias->n_columns ? rename_columns(s, alias->columns, alias->n_columns, at) : NULL;
}

/* ---- tables ------------------------------------------------------------------------------------------------------------------------- */

/* What a table declares for its column i besides name and type. */
static struct sc_error *declare(struct sc_an *an, const struct sc_relation *rel, uint32_t i, struct sc_attr *attr) {
    struct sc_field field = rel->schema.fields[i];
    if (rel->comments && rel->comments[i].n) field.comment = rel->comments[i];
    if (!field.comment.n && !field.metadata.n) return NULL;
    struct sc_field *copy = SC_NEW(an->a, struct sc_field);
    SC_TRY_ALLOC(copy);
    *copy = field;
    attr->declared = copy;
    return NULL;
}

/* What a DataFrame asks for to see later versions; NULL: it keeps this one. */
static const struct sc_fact_request *successor(const struct sc_fact *f, const struct sc_fact_request *stored) {
    if (f->full_name.n) return !stored || stored->needs_versions ? NULL : stored;
    return f->relation->is_versioned && !(stored && f->relation->latest) ? f->relation->latest : stored;
}

/* `table`: see successor. */
static struct sc_error *relation(struct sc_an *an, const struct sc_relation *rel, const struct sc_fact_request *table,
                                 struct sc_source *ret) {
    uint32_t own = rel->hidden.shows_metadata ? rel->hidden.first_metadata : rel->schema.n - rel->hidden.holds_origin;
    if (an->asks_metadata_columns) SC_TRY(sc_relation_show_metadata_columns(an->a, &rel));
    if (an->asks_origin) SC_TRY(sc_an_add_origin(an, &rel));
    uint32_t n = rel->schema.n;
    struct sc_attr *out = SC_NEW_N(an->a, struct sc_attr, n);
    uint32_t *columns = SC_NEW_N(an->a, uint32_t, n);
    if (!out || !columns) return sc_error_no_memory();
    for (uint32_t i = 0; i < n; i++) {
        const struct sc_field *f = &rel->schema.fields[i];
        const struct sc_type *t = sc_an_unsized(an->a, f->type);
        SC_TRY_ALLOC(t);
        out[i] = sc_an_attr(an, f->name, t, f->nullable);
        if (i < own) SC_TRY(declare(an, rel, i, &out[i]));
        columns[i] = i;
    }
    struct sc_logical *l = sc_an_node(an, SC_L_RELATION, NULL, 0, out, n);
    SC_TRY_ALLOC(l);
    l->relation.rel = rel;
    l->relation.columns = columns;
    if (table && an->keeps) SC_TRY(sc_an_note_table(an, table, &l->relation.table));
    const struct sc_logical *plan = l;
    SC_TRY(sc_an_pad_relation(an, &plan));
    for (uint32_t i = 0; i < n; i++)
        SC_TRY(sc_an_char_column(an, plan->out[i].id, rel->schema.fields[i].type));
    SC_TRY(sc_an_source_of(an, plan, ret));
    for (uint32_t i = own; i < n; i++) {
        ret->cols[i].hidden = ret->cols[i].origin = true;
        ret->cols[i].is_metadata_column = sc_relation_is_metadata_column(rel, i);
    }
    return NULL;
}

static struct sc_error *expand_view(struct sc_an *an, const struct sc_an_use *use, struct sc_source *ret) {
    const struct sc_fact *f = use->definition;
    struct sc_around in = sc_an_inside(f, use->around->view_depth + 1);
    struct sc_an_mode was;
    if (f->resolved) {
        SC_TRY(sc_an_import(an, f->resolved, false, ret));
        return sc_an_exact(an, ret);
    }
    an->n_open_views++;
    struct sc_error *e = sc_an_enter_view_settings(an, f->view.settings, &was);
    if (!e) e = sc_an_query(an, &in, sc_an_view_query(an, f), ret);
    sc_an_leave_settings(an, &was);
    an->n_open_views--;
    if (e && !e->fixed && !e->query) e->query = sc_arena_strndup(&e->mem, f->view.text.p, f->view.text.n); /* places are in it */
    if (e) return e;
    SC_TRY(sc_an_exact(an, ret));
    SC_TRY(sc_an_put_barrier(an, &in, &ret->plan));
    if (f->promise) return sc_an_promise(an, f, ret);
    return f->view_columns ? rename_columns(ret, f->view_columns, f->n_view_columns, (struct sc_error_place){0}) : NULL;
}

static struct sc_error *view(struct sc_an *an, const struct sc_around *around, const struct sc_fact *f, struct sc_source *ret) {
    const struct sc_an_use use = {f, f, f->what.parts[2], false, expand_view, around};
    return sc_an_use(an, &use, ret);
}

/* A table is known as catalog.schema.table, and by less of it; temporary views are in no catalog. */
static void qualify(const struct sc_fact *f, const struct sc_fact_request *what, struct sc_source *s) {
    struct sc_str parts[3];
    memcpy(parts, what->parts, sizeof parts);
    if (what->n_parts == 1) parts[1] = what->schema;
    if (what->n_parts < 3) parts[0] = SC_STR("spark_catalog");
    set_qualifier(s, parts, f->of_session ? 1 : what->is_path || (f->kind == SC_FACT_VIEW && !f->lasting) ? 2 : 3);
}

/* Of more than three parts, the first qualifier has all but the last two. */
static struct sc_error *qualify_fully(struct sc_an *an, struct sc_name_parts name, struct sc_source *s) {
    struct sc_str parts[3] = {name.v[0], name.v[name.n - 2], name.v[name.n - 1]};
    if (name.n > 3) SC_TRY_ALLOC((parts[0] = sc_name_mark(an->a, (struct sc_name_parts){name.v, name.n - 2})).p);
    set_qualifier(s, parts, (uint8_t)SC_MIN(name.n, 3u));
    return NULL;
}

/* Spark resolves a table once, so spark.table("t").k is a column of every spark.table("t"). */
static void identify(struct sc_name_parts full_name, struct sc_source *table) {
    uint64_t of_name = 0;
    for (uint32_t i = 0; i < full_name.n; i++) of_name = sc_mix64(of_name ^ sc_hash_bytes(full_name.v[i].p, full_name.v[i].n));
    for (uint32_t i = 0; i < table->n; i++) {
        struct sc_column *c = &table->cols[i];
        const uint64_t of_table = (uint64_t)sc_name_hash(c->qualifier[1]) << 32 | sc_name_hash(c->qualifier[2]);
        c->identity = sc_mix64(of_table ^ of_name) ^ sc_hash_bytes(c->attr.name.p, c->attr.name.n);
    }
}

static struct sc_error *expand_cte(struct sc_an *an, const struct sc_an_use *use, struct sc_source *ret) {
    return sc_an_query(an, use->around, ((const struct sc_ast_cte *)use->definition)->query, ret);
}

static struct sc_error *cte(struct sc_an *an, const struct sc_cte_scope *c, struct sc_error_place at, struct sc_source *ret) {
    uint64_t seeds = an->n_seeds;
    if (c->use->used) an->n_seeds = c->use->n_seeds;
    *c->use = (struct sc_cte_use){true, an->n_seeds};
    const struct sc_an_use use = {c->cte, c, c->cte->alias.name, true, expand_cte, &c->around};
    SC_TRY(c->round          ? sc_an_recursive(an, c, at, ret)
           : c->around.outer ? expand_cte(an, &use, ret) /* it may be correlated */
                             : sc_an_use(an, &use, ret));
    an->n_seeds = SC_MAX(an->n_seeds, seeds);
    return apply_alias(ret, &c->cte->alias, c->cte->at);
}

static struct sc_error *table(struct sc_an *an, const struct sc_around *around, const struct sc_ast_rel *r, struct sc_source *ret) {
    bool travels = r->table.version || r->table.timestamp || r->table.reads_changes;
    SC_TRY(sc_an_named_table(an, around, &r));
    const struct sc_cte_scope *c = sc_an_find_cte(an, around, &r->table.name);
    const struct sc_ast_name *name = &r->table.name;
    if (c && !travels) return cte(an, c, r->at, ret);
    struct sc_fact_request want;
    SC_TRY(sc_an_request(an, around, r, &want));
    const struct sc_fact *f = sc_an_fact(an, &want);
    const bool has_versions = !c && f && f->kind == SC_FACT_RELATION &&
                              (f->relation->is_versioned || (!r->table.reads_changes && sc_str_eqc(f->relation->format, SC_PLUGIN_FORMAT)) ||
                               sc_table_format_has(f->relation->format, SC_TABLE_SELECTORS)); /* a metadata table */
    if (travels && !has_versions && (c || want.is_path || (f && f->kind != SC_FACT_ABSENT))) {
        const char *quoted = sc_an_quote(an, name->parts, name->n);
        return sc_error_at(r->table.reads_changes ? SC_ERR(TABLE_OPERATION, {"tableName", quoted}, {"operation", "table_changes"})
                                                  : SC_ERR(TIME_TRAVEL, {"relationId", quoted}), r->at);
    }
    if (has_versions && r->table.timestamp && r->table.timestamp->kind == SC_A_SUBQUERY)
        return sc_an_unsupported("a subquery in TIMESTAMP AS OF; set a variable to it", r->table.timestamp->at);
    if ((!f || f->kind == SC_FACT_ABSENT) && name->n > 2 && !want.is_of_named_catalog && !sc_names_session(name->parts, name->n) && (name->n > 3 || !sc_str_ieqc(name->parts[0], "spark_catalog")))
        return sc_error_at(SC_ERR(SINGLE_NAMESPACE, {"sessionCatalog", "spark_catalog"}, {"namespace", sc_an_quote(an, name->parts, name->n - 1)}), r->at);
    if (!f || f->kind == SC_FACT_ABSENT || (want.is_path && name->at.set && !sc_conf_flag(an->env->conf, "spark.sql.runSQLOnFiles", true)))
        return sc_error_at(SC_ERR(TABLE_NOT_FOUND, {"relationName", sc_an_quote(an, r->table.name.parts, r->table.name.n)}), r->at);
    SC_TRY(sc_an_permit(an, f->permit));
    const struct sc_fact_request *stored = want.is_path || f->of_session ? NULL : &want;
    SC_TRY(f->view.metric_text.n              ? sc_an_metric_view(an, around, f, ret)
           : f->kind == SC_FACT_VIEW ? view(an, around, f, ret)
                                     : relation(an, f->relation, successor(f, stored), ret));
    if (f->full_name.n) SC_TRY(qualify_fully(an, f->full_name, ret));
    else qualify(f, &want, ret);
    if (!an->keeps || want.is_path) return NULL;
    if (stored && f->kind == SC_FACT_RELATION) {
        if (!has_versions || !want.n_options) identify(f->full_name, ret);
        return NULL;
    }
    const struct sc_str view_name = sc_arena_str(an->a, want.parts[2]);
    SC_TRY_ALLOC(view_name.p);
    if (r == an->root) an->root_view = view_name;
    return sc_an_note_view(an, view_name);
}

/* ---- all kinds ------------------------------------------------------------------------------------------------------------------------ */

static struct sc_error *subquery(struct sc_an *an, const struct sc_around *around, const struct sc_ast_rel *r, struct sc_source *ret) {
    *ret = (struct sc_source){0};
    SC_TRY(sc_an_query(an, around, r->query, ret));
    drop_hidden(ret, true);
    if (!r->see_through) set_qualifier(ret, (const struct sc_str[3]){{0}, {0}, SC_STR(SC_AN_NO_ALIAS)}, 1);
    return ret->n_origin ? sc_an_take_origin(an, ret) : NULL;
}

static struct sc_error *function(struct sc_an *an, const struct sc_around *around, const struct sc_ast_rel *r, struct sc_source *ret) {
    const struct sc_ast_rel *changes;
    SC_TRY(sc_an_changes_table(an, around, r, &changes));
    return changes ? table(an, around, changes, ret) : sc_an_table_function(an, around, r, ret);
}

static struct sc_error *dispatch(struct sc_an *an, const struct sc_around *around, const struct sc_ast_rel *r, struct sc_source *ret) {
    static const struct sc_permit paths = {SC_PRIVILEGE_USE_PATHS, .purpose = "to name a path or a data source"};
    switch (r->kind) {
    case SC_R_TABLE: return table(an, around, r, ret);
    case SC_R_QUERY: return subquery(an, around, r, ret);
    case SC_R_JOIN: return r->join.zip ? sc_an_zip(an, around, r, ret) : sc_an_join(an, around, r, ret);
    case SC_R_VALUES: return sc_an_values(an, around, r, ret);
    case SC_R_FUNCTION: return function(an, around, r, ret);
    case SC_R_SELECT: return sc_an_select(an, around, r->select, NULL, ret);
    case SC_R_SETOP: return sc_an_setop(an, around, r, ret);
    case SC_R_LATERAL_VIEW: return sc_an_lateral_view(an, around, r, ret);
    case SC_R_PIVOT: return sc_an_pivot(an, around, r, ret);
    case SC_R_UNPIVOT: return sc_an_unpivot(an, around, r, ret);
    case SC_R_TRANSFORM: return sc_an_transform(an, around, r, ret);
    case SC_R_RESOLVED: return sc_an_import(an, r->resolved, r->read_only, ret);
    case SC_R_NATIVE: return sc_an_native_map(an, around, r, ret);
    case SC_R_PYTHON: return sc_an_python_map(an, around, r, ret);
    case SC_R_STREAMING: return sc_an_streaming(an, around, r, ret);
    case SC_R_LOCAL: return sc_an_local(an, r, ret);
    case SC_R_PLAN:
        for (const struct sc_attr *c = r->plan->out; c < r->plan->out + r->plan->n_out; c++)
            if (c->declared && c->declared->type) SC_TRY(sc_an_char_column(an, c->id, c->declared->type));
        return sc_an_source_of(an, r->plan, ret);
    case SC_R_RELATION:
        if (r->names_path) SC_TRY(sc_an_permit(an, &paths));
        return relation(an, r->relation, r->relation->is_versioned ? r->relation->latest : NULL, ret);
    default: return sc_an_unsupported("this kind of relation", r->at);
    }
}

struct sc_error *sc_an_relation(struct sc_an *an, const struct sc_around *around, const struct sc_ast_rel *r, struct sc_source *ret) {
    size_t first_input = an->inputs.n;
    SC_TRY(dispatch(an, around, r, ret));
    SC_TRY(sc_an_too_big(an));
    if (r->kind == SC_R_FUNCTION && r->alias.n_columns && r->alias.n_columns != ret->n)
        return sc_error_at(SC_ERR(NUM_TABLE_VALUE_ALIASES, {"funcName", sc_an_quote(an, r->function->name.parts, r->function->name.n)},
                                  {"aliasesNum", SC_F("%u", r->alias.n_columns)}, {"outColsNum", SC_F("%u", ret->n)}), r->at);
    if (r->kind == SC_R_VALUES && r->alias.n_columns && r->alias.n_columns != ret->n)
        return sc_error_at(SC_ERR(INLINE_TABLE_COLUMNS, {"expectedNumCols", SC_F("%u", r->alias.n_columns)}, {"actualNumCols", SC_F("%u", ret->n)}, {"rowIndex", "0"}), r->at);
    if (r->sample) SC_TRY(sc_an_sample(an, around, r->sample, r->at, ret));
    if (r->kind == SC_R_LATERAL_VIEW) /* a view's names are for what it adds */
        return NULL;
    SC_TRY(apply_alias(ret, &r->alias, r->at));
    for (size_t i = first_input; i < an->inputs.n && (r->alias.name.n || r->kind == SC_R_TABLE); i++) an->inputs.v[i].is_aliased = true;
    if (r->plan_id) SC_TRY(sc_an_add_lineage(an, r, first_input, ret));
    return sc_an_hint_relation(an, r, ret);
}
