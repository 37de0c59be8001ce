/* The keys of joins, and what is known to occur once. */
#include "properties.h"

struct sc_join_keys sc_join_keys_of(struct sc_opt *o, const struct sc_logical *join) {
    struct sc_join_keys j = {{sc_output_ids(o, join->children[0]), sc_output_ids(o, join->children[1])}};
    const struct sc_exprs on = sc_conjuncts_of(o, join->join.condition);
    for (size_t i = 0; i < on.n; i++) {
        const struct sc_equi k = sc_equi_of(o, on.v[i], &j.sides[0], &j.sides[1]);
        sc_exprs_add(o, k.left ? &j.keys[0] : &j.rest, k.left ? k.left : on.v[i]);
        if (k.left) {
            sc_exprs_add(o, &j.keys[1], k.right);
            SC_APPEND(o, &j.null_safe, k.null_safe);
        }
    }
    return o->error ? (struct sc_join_keys){0} : j;
}

bool sc_is_one_row(const struct sc_logical *n) {
    while (n->op == SC_L_PROJECT || n->op == SC_L_SORT || (n->op == SC_L_LIMIT && n->limit.limit && !n->limit.offset))
        n = n->children[0];
    return (n->op == SC_L_AGGREGATE && !n->exprs.n_groups) || (n->op == SC_L_VALUES && n->values.n_rows == 1);
}

static void add_columns(struct sc_opt *o, struct sc_ids *ids, const struct sc_expr *const *v, size_t n) {
    for (size_t i = 0; i < n; i++)
        if (v[i]->kind == SC_X_COLUMN)
            sc_ids_insert(o, ids, v[i]->col);
}

static bool is_unique(struct sc_opt *o, const struct sc_logical *n, const struct sc_ids *ids);

/* Two pairs that agree in `ids` have the same row of side `one` if that is unique in them, and then rows of the other
 * side that agree in their join keys too. */
static bool is_unique_from(struct sc_opt *o, const struct sc_logical *join, int one, const struct sc_ids *ids) {
    if (!is_unique(o, join->children[one], ids))
        return false;
    const struct sc_join_keys j = sc_join_keys_of(o, join);
    struct sc_ids keys = {0};
    sc_opt_has_memory(o, sc_ids_add_all(o->a, &keys, ids));
    add_columns(o, &keys, j.keys[!one].v, j.keys[!one].n);
    return is_unique(o, join->children[!one], &keys);
}

static bool is_unique(struct sc_opt *o, const struct sc_logical *n, const struct sc_ids *ids) {
    const int type = n->op == SC_L_JOIN ? n->join.type : -1;
    struct sc_ids below = {0};
    if (sc_is_one_row(n))
        return true;
    if (sc_logical_is(n, SC_L_SUBSET) || type == SC_JOIN_SEMI || type == SC_JOIN_ANTI || type == SC_JOIN_ANTI_NULL ||
        type == SC_JOIN_MARK || type == SC_JOIN_SINGLE)
        return is_unique(o, n->children[0], ids);
    if (n->op == SC_L_JOIN)
        return ((type == SC_JOIN_INNER || type == SC_JOIN_LEFT) && is_unique_from(o, n, 0, ids)) ||
               ((type == SC_JOIN_INNER || type == SC_JOIN_RIGHT) && is_unique_from(o, n, 1, ids));
    for (uint32_t i = 0; n->op == SC_L_AGGREGATE && i < n->exprs.n_groups; i++)
        if (!sc_ids_has(ids, n->out[i].id))
            return false;
    for (uint32_t i = 0; n->op == SC_L_PROJECT && i < n->n_out; i++)
        add_columns(o, &below, &n->exprs.exprs[i], sc_ids_has(ids, n->out[i].id));
    return n->op == SC_L_AGGREGATE || (n->op == SC_L_PROJECT && is_unique(o, n->children[0], &below));
}

bool sc_is_unique(struct sc_opt *o, const struct sc_logical *n, const struct sc_expr *const *keys, size_t n_keys) {
    struct sc_ids ids = {0};
    add_columns(o, &ids, keys, n_keys);
    return is_unique(o, n, &ids);
}
