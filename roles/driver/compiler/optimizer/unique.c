/* What is known to occur once: which lets duplicates' removal, and joins that only repeat nothing, be left out. */
#include "optimizer.h"

bool sc_opt_is_one_row(const struct sc_logical *n) {
    switch (n->op) {
    case SC_L_AGGREGATE: return n->exprs.n_groups == 0;
    case SC_L_VALUES: return n->values.n_rows == 1;
    case SC_L_PROJECT:
    case SC_L_SORT: return sc_opt_is_one_row(n->children[0]);
    case SC_L_LIMIT: return n->limit.limit > 0 && n->limit.offset == 0 && sc_opt_is_one_row(n->children[0]);
    default: return false;
    }
}

/* Two pairs that agree in `ids` have the same row of `one` when that is unique in them, and then rows of `other` that agree in
 * their join keys too. */
static struct sc_error *join_unique(struct sc_opt *o, const struct sc_logical *n, int one, const struct sc_ids *ids, bool *ret) {
    struct sc_ids side[2] = {{0}, {0}}, keys = {0};
    struct sc_exprs on = {0};
    SC_TRY(sc_opt_is_unique(o, n->children[one], ids, ret));
    if (!*ret) return NULL;
    SC_TRY_ALLOC(sc_ids_add_all(o->a, &keys, ids) ? n : NULL);
    for (int i = 0; i < 2; i++) SC_TRY_ALLOC(sc_ids_add_out(o->a, &side[i], n->children[i]) ? n : NULL);
    if (n->join.condition) SC_TRY_ALLOC(sc_opt_split(o->a, n->join.condition, &on) ? n : NULL);
    for (size_t i = 0; i < on.n; i++) {
        struct sc_equi k;
        SC_TRY(sc_opt_equi(o, on.v[i], &side[one], &side[1 - one], &k));
        if (k.left && k.right->kind == SC_X_COLUMN) SC_TRY_ALLOC(sc_ids_add(o->a, &keys, k.right->col) ? n : NULL);
    }
    return sc_opt_is_unique(o, n->children[1 - one], &keys, ret);
}

struct sc_error *sc_opt_is_unique(struct sc_opt *o, const struct sc_logical *n, const struct sc_ids *ids, bool *ret) {
    *ret = sc_opt_is_one_row(n);
    if (*ret) return NULL;
    if (sc_logical_is(n, SC_L_SUBSET)) return sc_opt_is_unique(o, n->children[0], ids, ret);
    switch (n->op) {
    case SC_L_AGGREGATE:
        *ret = true;
        for (uint32_t i = 0; i < n->exprs.n_groups; i++) *ret = *ret && sc_ids_has(ids, n->out[i].id);
        return NULL;
    case SC_L_PROJECT: {
        struct sc_ids below = {0};
        for (uint32_t i = 0; i < n->n_out; i++)
            if (sc_ids_has(ids, n->out[i].id) && n->exprs.exprs[i]->kind == SC_X_COLUMN)
                SC_TRY_ALLOC(sc_ids_add(o->a, &below, n->exprs.exprs[i]->col) ? n : NULL);
        return sc_opt_is_unique(o, n->children[0], &below, ret);
    }
    case SC_L_JOIN:
        switch (n->join.type) {
        case SC_JOIN_SEMI:
        case SC_JOIN_ANTI:
        case SC_JOIN_ANTI_NULL:
        case SC_JOIN_MARK:
        case SC_JOIN_SINGLE: return sc_opt_is_unique(o, n->children[0], ids, ret);
        case SC_JOIN_INNER:
            SC_TRY(join_unique(o, n, 0, ids, ret));
            return *ret ? NULL : join_unique(o, n, 1, ids, ret);
        case SC_JOIN_LEFT: return join_unique(o, n, 0, ids, ret);
        case SC_JOIN_RIGHT: return join_unique(o, n, 1, ids, ret);
        default: return NULL;
        }
    default: return NULL;
    }
}

/* ---- EliminateDuplicateWork ---- */

/* DISTINCT over rows that are distinct already. */
static struct sc_error *drop_distinct(struct sc_opt *o, const struct sc_logical *n, const struct sc_logical **ret) {
    struct sc_ids groups = {0};
    bool unique;
    *ret = n;
    if (n->exprs.n_groups == 0 || n->exprs.n_groups != n->n_out) return NULL;
    for (uint32_t i = 0; i < n->n_out; i++)
        if (n->exprs.exprs[i]->kind == SC_X_COLUMN) SC_TRY_ALLOC(sc_ids_add(o->a, &groups, n->exprs.exprs[i]->col) ? n : NULL);
    SC_TRY(sc_opt_is_unique(o, n->children[0], &groups, &unique));
    if (unique) SC_TRY_ALLOC(*ret = sc_opt_project(o, n->children[0], n->exprs.exprs, n->out, n->n_out));
    return NULL;
}

/* Whether a row has a match does not depend on how many it has. But a condition beside the keys is tested for each. */
static struct sc_error *drop_matched_distinct(struct sc_opt *o, const struct sc_logical *n, const struct sc_logical **ret) {
    const struct sc_logical *r = n->children[1];
    enum sc_join_type t = n->join.type;
    *ret = n;
    if (t != SC_JOIN_SEMI && t != SC_JOIN_ANTI && t != SC_JOIN_ANTI_NULL && t != SC_JOIN_MARK) return NULL;
    if (r->op != SC_L_AGGREGATE || r->exprs.n_groups == 0 || r->exprs.n_groups != r->n_out) return NULL;
    struct sc_exprs on = {0};
    if (n->join.condition) SC_TRY_ALLOC(sc_opt_split(o->a, n->join.condition, &on) ? n : NULL);
    for (size_t i = 0; i < on.n; i++)
        if (!sc_opt_may_be_key(on.v[i])) return NULL;
    SC_TRY_ALLOC(r = sc_opt_project(o, r->children[0], r->exprs.exprs, r->out, r->n_out));
    const struct sc_logical *children[] = {n->children[0], r};
    SC_TRY_ALLOC(*ret = sc_opt_with_children(o, n, children));
    return NULL;
}

static struct sc_error *visit(struct sc_opt *o, const struct sc_logical *n, void *ctx, const struct sc_logical **ret) {
    (void)ctx;
    *ret = n;
    if (n->op == SC_L_AGGREGATE) return drop_distinct(o, n, ret);
    return n->op == SC_L_JOIN ? drop_matched_distinct(o, n, ret) : NULL;
}

struct sc_error *sc_opt_eliminate_distinct(struct sc_opt *o, const struct sc_logical *in, const struct sc_logical **ret) {
    return sc_opt_map_plan(o, in, visit, NULL, ret);
}
