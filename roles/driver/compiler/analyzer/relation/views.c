/* What a view promised when it was created, and what its query gives by now: tables change below it. */
#include "relation.h"
#include "roles/driver/compiler/analyzer/types/types.h"
#include "roles/common/expr/cast.h"

bool sc_up_casts(const struct sc_type *from, const struct sc_type *to) {
    bool time = to->id == SC_T_TIMESTAMP || to->id == SC_T_TIMESTAMP_NTZ;
    if (sc_type_eq(from, to) || from->id == SC_T_VOID) return true;
    if (to->id == SC_T_STRING) return sc_co_is_atomic(from);
    if (sc_type_is_integral(from) && to->id == SC_T_DECIMAL) return sc_cast_is_total(from, to);
    if (from->id == SC_T_DECIMAL) return to->id == SC_T_DECIMAL && to->scale >= from->scale && sc_cast_is_total(from, to);
    if (sc_type_is_numeric(from) && sc_type_is_numeric(to)) return from->id < to->id && to->id != SC_T_DECIMAL;
    if (from->id == SC_T_DATE || from->id == SC_T_TIMESTAMP || from->id == SC_T_TIMESTAMP_NTZ) return time;
    if (from->id != to->id || from->id < SC_T_ARRAY || from->n_fields != to->n_fields) return false;
    for (uint32_t i = 0; i < from->n_fields; i++)
        if (!sc_up_casts(from->fields[i].type, to->fields[i].type) || (from->fields[i].nullable && !to->fields[i].nullable)) return false;
    return true;
}

bool sc_can_store(const struct sc_type *from, const struct sc_type *to) { return sc_co_can_store(from, to); }

static struct sc_error *changed(struct sc_an *an, const struct sc_fact *f, uint32_t column) {
    const struct sc_str *parts = f->what.parts + 3 - f->what.n_parts;
    const struct sc_view_column *c = &f->promise[column];
    return SC_ERR(VIEW_SCHEMA_CHANGED, {"viewName", sc_an_quote(an, parts, f->what.n_parts)}, {"colName", SC_F(SC_STR_FMT, SC_STR_ARG(c->source.n ? c->source : c->name))},
                  {"expectedNum", "1"}, {"actualCols", "[]"}, {"suggestion", SC_F("CREATE OR REPLACE VIEW … AS " SC_STR_FMT, SC_STR_ARG(f->view.text))});
}

/* The query's column for column i of the view: of several with its name, the one at the same place among them. */
static uint32_t source_of(const struct sc_an *an, const struct sc_fact *f, uint32_t i, const struct sc_source *s) {
    uint32_t before = 0;
    if (!f->promise[i].source.n) return i < s->n ? i : UINT32_MAX;
    for (uint32_t k = 0; k < i; k++) before += sc_an_name_means(an, SC_NAMES(f->promise, i + 1, source), k, f->promise[i].source);
    for (uint32_t k = 0; k < s->n; k++)
        if (sc_an_name_means(an, SC_NAMES(s->cols, s->n, attr.name), k, f->promise[i].source) && before-- == 0) return k;
    /* The generated name of an expression may have been another in the release that stored the view. */
    if (s->n != f->n_view_columns) return UINT32_MAX;
    const struct sc_attr *now = &s->cols[i].attr;
    return now->unnamed || (now->type->collation && sc_str_starts(now->name, SC_STR("'"))) ? i : UINT32_MAX;
}

static struct sc_error *as_promised(struct sc_an *an, const struct sc_fact *f, uint32_t i, const struct sc_expr *e, const struct sc_expr **ret) {
    const struct sc_type *to = f->promise[i].type;
    bool any = f->view.mode == SC_VIEW_COMPENSATION || f->view.mode == SC_VIEW_PLAIN;
    *ret = e;
    if (f->view.mode == SC_VIEW_TYPE_EVOLUTION || sc_type_eq(e->type, to)) return NULL;
    SC_TRY_ALLOC(to = sc_an_unsized(an->a, to)); /* told of the table's column: what comes is a string all the same */
    if (sc_type_eq(e->type, to)) return NULL;
    const char *name = SC_F("\"" SC_STR_FMT "\"", SC_STR_ARG(e->name)), *from = sc_an_type(an, e->type), *target = sc_an_type(an, to);
    if (any && !sc_cast_exists(e->type, to, SC_ANSI)) return SC_ERR(CAST_NOT_ALLOWED, {"sqlExpr", name}, {"srcType", from}, {"targetType", target});
    if (!any && !sc_up_casts(e->type, to)) return SC_ERR(CANNOT_UP_CAST, {"expression", name}, {"sourceType", from}, {"targetType", target}, {"details", ""});
    SC_TRY_ALLOC(*ret = sc_expr_cast(an->a, e, to, SC_ANSI)); /* whatever the session's mode */
    return NULL;
}

/* A view WITH SCHEMA EVOLUTION takes whatever columns its query has by now, but no name twice. */
static struct sc_error *check_names(struct sc_an *an, const struct sc_source *s) {
    const struct sc_names names = SC_NAMES(s->cols, s->n, attr.name);
    struct sc_hash_index index = {0};
    for (uint32_t i = 0; i < s->n; i++)
        for (uint32_t k = sc_names_first(an->a, &index, names, s->cols[i].attr.name); k < i; k = sc_names_next(&index, names, k))
            if (sc_an_name_means(an, names, k, s->cols[i].attr.name)) return SC_ERR(COLUMN_EXISTS, {"columnName", sc_an_quote(an, &s->cols[i].attr.name, 1)});
    return NULL;
}

struct sc_error *sc_an_promise(struct sc_an *an, const struct sc_fact *f, struct sc_source *s) {
    uint32_t n = f->n_view_columns;
    const struct sc_expr **exprs = SC_NEW_N(an->a, const struct sc_expr *, n);
    struct sc_attr *out = SC_NEW_N(an->a, struct sc_attr, n);
    const struct sc_logical *plan;
    if (f->view.mode == SC_VIEW_EVOLUTION) return check_names(an, s);
    if (!exprs || !out) return sc_error_no_memory();
    bool same = s->n == n;
    bool in_order = true; /* so far, the query's columns have the names that they had */
    for (uint32_t i = 0; i < n; i++) {
        in_order = in_order && i < s->n && sc_an_name_means(an, SC_NAMES(s->cols, s->n, attr.name), i, f->promise[i].source);
        uint32_t from = in_order ? i : source_of(an, f, i, s);
        if (from == UINT32_MAX) return changed(an, f, i);
        const struct sc_expr *e = sc_an_column(an, &s->cols[from].attr);
        SC_TRY_ALLOC(e);
        SC_TRY(as_promised(an, f, i, e, &exprs[i]));
        out[i] = sc_an_attr(an, f->promise[i].name, exprs[i]->type, exprs[i]->nullable);
        same = same && from == i && exprs[i] == e;
    }
    if (same) {
        for (uint32_t i = 0; i < n; i++) s->cols[i].attr.name = f->promise[i].name;
        return NULL;
    }
    SC_TRY(sc_an_project(an, s->plan, exprs, out, n, &plan));
    return sc_an_source_of(an, plan, s);
}
