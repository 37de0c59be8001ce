/* DataFrame.withColumns: a SELECT whose items replace the columns of their names, or else follow all of them.
 *
 * Programs call it in long loops over wide inputs, and every step stays in memory. So where it can, a step analyzes
 * only its own items and takes the rest over from its input's projection. */
#include "relation.h"
#include "roles/driver/compiler/analyzer/expression/expression.h"

/* The item that replaces column i, or s->n_items. Items yield to each other as columns do (sc_names_yield). */
static uint32_t item_for(const struct sc_an *an, const struct sc_ast_select *s, struct sc_names columns, uint32_t i) {
    uint32_t similar = s->n_items;
    for (uint32_t k = 0; k < s->n_items; k++) {
        const struct sc_str name = s->items[k]->name.parts[0];
        if (!sc_an_name_means(an, columns, i, name))
            continue;
        if (sc_str_ieq(sc_names_at(columns, i), name))
            return k;
        similar = SC_MIN(similar, k);
    }
    return similar;
}

/* For each column of the result, the item that makes it; s->n_items for a column that is passed on. */
struct layout {
    uint32_t n;
    uint32_t *items;
    bool repeats; /* an item replaces several columns of one name */
};

static struct sc_error *lay_out(struct sc_an *an, const struct sc_ast_select *s, struct layout *ret) {
    const struct sc_source *in = &s->from->resolved->source;
    bool *replaces = SC_NEW_N(an->a, bool, s->n_items);
    *ret = (struct layout){.items = SC_NEW_N(an->a, uint32_t, (size_t)in->n + s->n_items)};
    if (!replaces || !ret->items)
        return sc_error_no_memory();
    for (; ret->n < in->n && !in->cols[ret->n].hidden; ret->n++) {
        uint32_t k = ret->items[ret->n] = item_for(an, s, SC_NAMES(in->cols, in->n, attr.name), ret->n);
        if (k == s->n_items)
            continue;
        ret->repeats |= replaces[k];
        replaces[k] = true;
    }
    for (uint32_t k = 0; k < s->n_items; k++)
        if (!replaces[k])
            ret->items[ret->n++] = k;
    return NULL;
}

/* The general case: an ordinary SELECT that lists every column. */
static struct sc_error *select_all(struct sc_an *an, const struct sc_around *around, const struct sc_ast_select *s,
                                   const struct sc_ast_query *q, const struct layout *l, struct sc_source *ret) {
    const struct sc_ast_expr **items = SC_NEW_N(an->a, const struct sc_ast_expr *, l->n);
    struct sc_ast_expr *columns = SC_NEW_N(an->a, struct sc_ast_expr, l->n);
    if (!items || !columns)
        return sc_error_no_memory();
    for (uint32_t i = 0; i < l->n; i++) {
        items[i] = l->items[i] < s->n_items ? s->items[l->items[i]] : &columns[i];
        if (items[i] != &columns[i])
            continue;
        const struct sc_ast_name name = {.n = 1, .quoted = 1, .parts = &s->from->resolved->source.cols[i].attr.name};
        columns[i] = (struct sc_ast_expr){.kind = SC_A_COLUMN, .depth = 1, .name = name, .ordinal = i + 1};
    }
    const struct sc_ast_select all = {.from = s->from, .items = items, .n_items = l->n};
    return sc_an_select(an, around, &all, q, ret);
}

static bool is_exact_projection(const struct sc_source *s) {
    bool exact = s->plan->op == SC_L_PROJECT && s->plan->n_out == s->n;
    for (uint32_t i = 0; exact && i < s->n; i++)
        exact = !s->cols[i].hidden && s->cols[i].attr.id == s->plan->out[i].id;
    return exact;
}

static bool keeps_rows_of(const struct sc_source *own, const struct sc_source *in) {
    const struct sc_logical *below = is_exact_projection(own) ? own->plan->children[0] : NULL;
    while (below && below != in->plan && below->op == SC_L_WINDOW)
        below = below->children[0];
    return below == in->plan;
}

/* Widens `own`, the projection of the items alone, by the columns of `in` that are passed on. */
static struct sc_error *splice(struct sc_an *an, const struct sc_source *in, const struct layout *l,
                               struct sc_source *own) {
    struct sc_logical *plan = SC_NEW(an->a, struct sc_logical);
    const struct sc_expr **exprs = SC_NEW_N(an->a, const struct sc_expr *, l->n);
    struct sc_attr *out = SC_NEW_N(an->a, struct sc_attr, l->n);
    struct sc_column *cols = SC_NEW_N(an->a, struct sc_column, l->n);
    if (!plan || !exprs || !out || !cols)
        return sc_error_no_memory();
    for (uint32_t i = 0; i < l->n; i++) {
        uint32_t k = l->items[i];
        bool is_new = k < own->n;
        cols[i] = is_new ? own->cols[k] : in->cols[i];
        exprs[i] = is_new ? own->plan->exprs.exprs[k] : in->plan->exprs.exprs[i];
        bool is_itself = exprs[i]->kind == SC_X_COLUMN && exprs[i]->col == cols[i].attr.id;
        if (is_new && is_itself && (i >= in->n || in->cols[i].attr.id != cols[i].attr.id))
            cols[i].attr.id = an->next_id++; /* a copy of another column */
        if (!is_new && !is_itself)
            SC_TRY_ALLOC(exprs[i] = sc_an_column(an, &cols[i].attr));
        out[i] = cols[i].attr;
    }
    *plan = *own->plan;
    plan->n_out = l->n;
    plan->out = out;
    plan->exprs.exprs = exprs;
    *own = (struct sc_source){.plan = plan, .n = l->n, .cols = cols};
    return NULL;
}

struct sc_error *sc_an_with_columns(struct sc_an *an, const struct sc_around *around, const struct sc_ast_select *s,
                                    const struct sc_ast_query *q, struct sc_source *ret) {
    const struct sc_source *in = &s->from->resolved->source;
    struct layout l;
    SC_TRY(lay_out(an, s, &l));
    bool keeps_ids = an->keeps && an->next_id == 1 && !an->n_rounds;
    if (!keeps_ids || q || l.repeats || !is_exact_projection(in))
        return select_all(an, around, s, q, &l, ret);
    const struct sc_an before = *an;
    struct sc_ast_rel from = *s->from;
    from.read_only = true;
    SC_TRY(sc_an_select(an, around, &(struct sc_ast_select){.from = &from, .items = s->items, .n_items = s->n_items},
                        NULL, ret));
    if (ret->n == s->n_items && keeps_rows_of(ret, in))
        return splice(an, in, &l, ret);
    *an = before; /* it aggregates or generates rows */
    return select_all(an, around, s, q, &l, ret);
}
