/* Metric views: their dimensions are columns of each row of the source, their measures aggregates that wait for the groups of the query that
 * asks. The view's query reads SELECT dimensions, measures FROM source WHERE filter GROUP BY dimensions, and is taken apart here. */
#include "relation.h"
#include "roles/driver/compiler/analyzer/expression/expression.h"
#include "roles/driver/compiler/analyzer/functions/functions.h"

struct sc_an_metrics {
    const struct sc_fact *view;
    const struct sc_ast_select *select;
    struct sc_around around; /* where the view's expressions stand */
    struct sc_source base;   /* what they are made of; once there are dimensions, these take the places of source columns with their names */
    const struct sc_attr *out; /* the view's columns, as many as the select list has */
};

static struct sc_frame frame(struct sc_an *an, const struct sc_an_metrics *m, enum sc_clause clause) {
    return (struct sc_frame){.an = an, .around = m->around, .from = &m->base, .clause = (uint8_t)clause};
}

/* An item's expression without its name. */
static const struct sc_ast_expr *item(const struct sc_an_metrics *m, uint32_t i) { return m->select->items[i]->args[0]; }

static struct sc_error *filtered(struct sc_an *an, const struct sc_an_metrics *m, const struct sc_logical **ret) {
    struct sc_frame f = frame(an, m, SC_CL_WHERE);
    struct sc_typed x;
    *ret = m->base.plan;
    if (!m->select->where) return NULL;
    SC_TRY(sc_an_condition(&f, m->select->where, &x));
    return sc_an_filter(an, *ret, x.e, ret);
}

/* Measures see a dimension before the source's column of its name, which its table's name still reaches. */
static struct sc_error *shadow(struct sc_an *an, struct sc_an_metrics *m, const struct sc_source *view) {
    uint32_t n = m->base.n;
    struct sc_column *cols = SC_NEW_N(an->a, struct sc_column, (size_t)n + view->n);
    SC_TRY_ALLOC(cols);
    if (n) memcpy(cols, m->base.cols, n * sizeof *cols);
    for (uint32_t i = 0; i < m->select->n_groups; i++) {
        bool found = false;
        for (uint32_t k = 0; k < m->base.n; k++) {
            bool same = !cols[k].hidden && sc_an_name_eq(an, cols[k].attr.name, view->cols[i].attr.name);
            cols[k].hidden |= same;
            found |= same;
        }
        if (found) cols[n++] = view->cols[i];
    }
    m->base.cols = cols;
    m->base.n = n;
    return NULL;
}

/* All columns of the source, which measures need, then the view's own. A measure is null here: nothing reads it. */
static struct sc_error *rows(struct sc_an *an, struct sc_an_metrics *m, struct sc_source *ret) {
    const struct sc_logical *below;
    SC_TRY(sc_an_relation(an, &m->around, m->select->from, &m->base));
    SC_TRY(filtered(an, m, &below));
    SC_TRY(sc_an_put_barrier(an, &m->around, &below));
    uint32_t own = below->n_out, n = m->view->n_view_columns;
    const struct sc_expr **exprs = SC_NEW_N(an->a, const struct sc_expr *, (size_t)own + n);
    struct sc_attr *out = SC_NEW_N(an->a, struct sc_attr, (size_t)own + n);
    *ret = (struct sc_source){.n = n, .cols = SC_NEW_N(an->a, struct sc_column, n), .metrics = m};
    if (!exprs || !out || !ret->cols) return sc_error_no_memory();
    for (uint32_t i = 0; i < own; i++) {
        out[i] = below->out[i];
        SC_TRY_ALLOC(exprs[i] = sc_an_column(an, &out[i]));
    }
    for (uint32_t i = 0; i < n; i++) {
        const struct sc_view_column *promised = &m->view->promise[i];
        struct sc_frame f = frame(an, m, SC_CL_SELECT);
        struct sc_typed x = {0};
        bool measure = i >= m->select->n_groups;
        if (measure) SC_TRY_ALLOC(x.e = sc_expr_literal(an->a, promised->type, (struct sc_value){.null = true}));
        else SC_TRY(sc_an_expr(&f, item(m, i), &x));
        exprs[own + i] = x.e;
        out[own + i] = sc_an_attr(an, promised->name, x.e->type, x.e->nullable);
        ret->cols[i] = (struct sc_column){.attr = out[own + i], .same = out[own + i].id, .measure = measure};
    }
    m->out = out + own;
    SC_TRY(shadow(an, m, ret));
    return sc_an_project(an, below, exprs, out, own + n, &ret->plan);
}

/* Errors of the view's text tell that text. */
static struct sc_error *with_text(const struct sc_an_metrics *m, struct sc_error *e) {
    if (e && !e->fixed && !e->query) e->query = sc_arena_strndup(&e->mem, m->view->view.text.p, m->view->view.text.n);
    return e;
}

struct sc_error *sc_an_metric_view(struct sc_an *an, const struct sc_around *around, const struct sc_fact *f, struct sc_source *ret) {
    const struct sc_ast_query *q = sc_an_view_query(an, f);
    struct sc_an_metrics *m = SC_NEW(an->a, struct sc_an_metrics);
    struct sc_an_mode was;
    SC_TRY_ALLOC(m);
    if (q->body->kind != SC_R_SELECT || q->body->select->n_items != f->n_view_columns || !f->promise)
        return SC_ERR(INTERNAL_ERROR, {"message", "The stored definition of a metric view is not valid."});
    *m = (struct sc_an_metrics){.view = f, .select = q->body->select, .around = sc_an_inside(f, around->view_depth + 1)};
    struct sc_error *e = sc_an_enter_settings(an, f->view.settings, &was);
    if (!e) e = rows(an, m, ret);
    sc_an_leave_settings(an, &was);
    return with_text(m, e);
}

struct sc_error *sc_an_no_measure(struct sc_an *an, const struct sc_column *c, struct sc_error_place at) {
    if (!c->measure) return NULL;
    return sc_error_at(SC_ERR(MEASURE_WITHOUT_CALL, {"missingAttributes", sc_an_quote(an, &c->attr.name, 1)}, {"input", ""}, {"operator", ""}), at);
}

/* The view's column that a name says; NULL: it says none, or one that is no measure. */
static const struct sc_column *find(const struct sc_frame *f, const struct sc_ast_expr *x) {
    for (uint32_t i = 0; x->kind == SC_A_COLUMN && f->from->metrics && i < f->from->n && x->name.n; i++) {
        const struct sc_column *c = &f->from->cols[i];
        if (c->measure && sc_an_name_eq(f->an, c->attr.name, x->name.parts[x->name.n - 1]) && sc_an_qualified(f->an, c, x->name.parts, x->name.n - 1)) return c;
    }
    return NULL;
}

static struct sc_error *compute(struct sc_an *an, const struct sc_an_metrics *m, const struct sc_column *c, struct sc_typed *ret) {
    struct sc_frame f = frame(an, m, SC_CL_SELECT);
    struct sc_an_mode was;
    uint32_t i = m->select->n_groups;
    while (m->out[i].id != c->attr.id) i++; /* it is one of them: find() took it from there */
    struct sc_error *e = sc_an_enter_settings(an, m->view->view.settings, &was);
    if (!e) e = sc_an_expr(&f, item(m, i), ret);
    sc_an_leave_settings(an, &was);
    return with_text(m, e);
}

struct sc_error *sc_an_measure(struct sc_frame *f, const struct sc_ast_expr *x, struct sc_typed *ret) {
    struct sc_an *an = f->an;
    if (x->n_args != 1) return sc_error_at(SC_ERR(WRONG_NUM_ARGS, {"functionName", "`measure`"}, {"expectedNum", "1"}, {"actualNum", SC_F("%u", x->n_args)}), x->at);
    SC_TRY(sc_an_check_clauses(an, x, 0));
    if (f->in_aggregate) return sc_error_at(SC_ERR(NESTED_AGGREGATE, {NULL, NULL}), x->at);
    const struct sc_column *c = f->from ? find(f, x->args[0]) : NULL;
    if (!c) {
        SC_TRY(sc_an_expr(f, x->args[0], ret));
        return sc_error_at(SC_ERR(INVALID_ARGUMENT, {"what", "measure()"}, {"reason", "its argument must be a measure of a metric view that is the only relation in the FROM clause"}), x->at);
    }
    SC_TRY(compute(an, f->from->metrics, c, ret));
    f->has_aggregate = true;
    ret->at = x->at;
    ret->shown = NULL;
    SC_TRY_ALLOC(ret->label = sc_label_of(an->a, "measure(@)", sc_label_text(an->a, x->args[0]->name.parts[x->args[0]->name.n - 1])));
    return NULL;
}
