#include "subplan.h"

struct sc_subplan *sc_subplan_new(struct sc_arena *a, struct sc_str name, const struct sc_logical *body) {
    struct sc_subplan *s = SC_NEW(a, struct sc_subplan);
    struct sc_field *fields = SC_NEW_N(a, struct sc_field, body->n_out);
    if (!s || !fields)
        return NULL;
    for (uint32_t i = 0; i < body->n_out; i++)
        fields[i] = (struct sc_field){body->out[i].name, body->out[i].type, body->out[i].nullable};
    s->body = body;
    s->leaf = (struct sc_relation){
        .name = name,
        .format = SC_STR(SC_SUBPLAN_FORMAT),
        .schema = {body->n_out, fields},
    };
    return s;
}

const struct sc_logical *sc_subplan_reference(struct sc_arena *a, const struct sc_subplan *s, struct sc_attr *out) {
    struct sc_logical *n = SC_NEW(a, struct sc_logical);
    uint32_t *columns = SC_NEW_N(a, uint32_t, s->leaf.schema.n);
    if (!n || !columns)
        return NULL;
    for (uint32_t i = 0; i < s->leaf.schema.n; i++)
        columns[i] = i;
    *n = (struct sc_logical){.op = SC_L_RELATION, .n_out = s->leaf.schema.n, .out = out};
    n->relation.rel = &s->leaf;
    n->relation.columns = columns;
    return n;
}

const struct sc_subplan *sc_subplan_of(const struct sc_logical *n) {
    bool is_reference = n->op == SC_L_RELATION && sc_str_eqc(n->relation.rel->format, SC_SUBPLAN_FORMAT);
    return is_reference ? (const struct sc_subplan *)n->relation.rel : NULL;
}

/* ---- rewriting ---- */

static struct sc_error *renumber(struct sc_rewriter *w, uint32_t *id) {
    const struct sc_str key = {(const char *)id, sizeof *id};
    uint32_t *to = sc_map_get(&w->ids, key);
    if (!to) {
        SC_TRY_ALLOC(to = SC_NEW(w->a, uint32_t));
        *to = (*w->next_id)++;
        if (!sc_map_put(w->a, &w->ids, key, to))
            return sc_error_no_memory();
    }
    *id = *to;
    return NULL;
}

static struct sc_error *renumber_output(struct sc_rewriter *w, struct sc_logical *n) {
    const struct sc_attr *from = n->out;
    SC_TRY_ALLOC(n->out = SC_NEW_N(w->a, struct sc_attr, n->n_out));
    for (uint32_t i = 0; i < n->n_out; i++) {
        n->out[i] = from[i];
        SC_TRY(renumber(w, &n->out[i].id));
    }
    return NULL;
}

static struct sc_error *rewrite_expr(const struct sc_expr *e, void *arg, const struct sc_expr **ret);

static struct sc_error *rewrite_subquery(struct sc_rewriter *w, struct sc_expr *e) {
    const struct sc_subquery *from = e->sub;
    struct sc_subquery *to = SC_NEW(w->a, struct sc_subquery);
    SC_TRY_ALLOC(e->sub = to);
    *to = *from;
    SC_TRY_ALLOC(to->left = SC_NEW_N(w->a, const struct sc_expr *, from->n_left));
    for (uint32_t i = 0; i < from->n_left; i++)
        SC_TRY(rewrite_expr(from->left[i], w, &to->left[i]));
    return sc_rewrite(w, from->plan, &to->plan);
}

static const struct sc_expr *rewrite_leaf(struct sc_arena *a, const struct sc_expr *e, void *arg) {
    struct sc_rewriter *w = arg;
    bool has_id = w->next_id && (e->kind == SC_X_COLUMN || e->kind == SC_X_OUTER);
    if (!has_id && e->kind != SC_X_SUBQUERY)
        return e;
    struct sc_expr *copy = SC_NEW(a, struct sc_expr);
    if (!copy)
        return NULL;
    *copy = *e;
    w->error = has_id ? renumber(w, &copy->col) : rewrite_subquery(w, copy);
    return w->error ? NULL : copy;
}

static struct sc_error *rewrite_expr(const struct sc_expr *e, void *arg, const struct sc_expr **ret) {
    struct sc_rewriter *w = arg;
    *ret = sc_expr_map(w->a, e, rewrite_leaf, w);
    struct sc_error *error = w->error;
    w->error = NULL;
    return error || *ret ? error : sc_error_no_memory();
}

static struct sc_error *rewrite_subplan(struct sc_rewriter *w, struct sc_logical *reference) {
    const struct sc_subplan *from = sc_subplan_of(reference);
    struct sc_subplan *to = sc_map_get(&w->subplans, SC_ADDRESS_KEY(from));
    if (!to) {
        SC_TRY_ALLOC(to = SC_NEW(w->a, struct sc_subplan));
        *to = *from;
        SC_TRY(sc_rewrite(w, from->body, &to->body));
        if (!sc_map_put(w->a, &w->subplans, SC_ADDRESS_KEY(from), to))
            return sc_error_no_memory();
    }
    reference->relation.rel = &to->leaf;
    return NULL;
}

struct sc_error *sc_rewrite_below(struct sc_rewriter *w, const struct sc_logical *n, const struct sc_logical **ret) {
    struct sc_logical *copy = SC_NEW(w->a, struct sc_logical);
    SC_TRY_ALLOC(copy);
    *copy = *n;
    SC_TRY_ALLOC(copy->children = SC_NEW_N(w->a, const struct sc_logical *, n->n_children));
    for (uint32_t i = 0; i < n->n_children; i++)
        SC_TRY(sc_rewrite(w, n->children[i], &copy->children[i]));
    if (w->enters_subplans && sc_subplan_of(n))
        SC_TRY(rewrite_subplan(w, copy));
    if (w->next_id)
        SC_TRY(renumber_output(w, copy));
    *ret = copy;
    return sc_logical_map_exprs(w->a, copy, rewrite_expr, w);
}

struct sc_error *sc_rewrite(struct sc_rewriter *w, const struct sc_logical *n, const struct sc_logical **ret) {
    *ret = NULL;
    if (w->replace)
        SC_TRY(w->replace(w, n, ret));
    return *ret ? NULL : sc_rewrite_below(w, n, ret);
}

/* `seen` has the subplans that have been searched. */
static bool reads_stream(const struct sc_logical *n, struct sc_arena *a, struct sc_map *seen) {
    const struct sc_subplan *subplan = sc_subplan_of(n);
    if (subplan && !sc_map_get(seen, SC_ADDRESS_KEY(subplan))) {
        const bool is_noted = sc_map_put(a, seen, SC_ADDRESS_KEY(subplan), seen);
        (void)is_noted; /* without memory it is only searched again */
        return reads_stream(subplan->body, a, seen);
    }
    for (uint32_t i = 0; i < n->n_children; i++)
        if (reads_stream(n->children[i], a, seen))
            return true;
    return n->op == SC_L_RELATION && sc_relation_is_stream(n->relation.rel);
}

bool sc_reads_stream(const struct sc_logical *n) {
    struct sc_arena a = {0};
    struct sc_map seen = {0};
    const bool is_streaming = reads_stream(n, &a, &seen);
    sc_arena_free(&a);
    return is_streaming;
}
