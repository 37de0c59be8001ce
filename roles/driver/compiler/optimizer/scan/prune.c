/* PruneColumns: nothing is read, computed or carried that nobody above asks for.
 *
 *   SELECT a FROM (SELECT a, f(b) FROM t)
 *
 *   Project a over Project a, f(b) over t [a, b]   ->   t [a]
 *
 * A node may keep more than is asked for where that costs nothing. Below joins and sorts, which store rows, a
 * projection cuts the rest off. */
#include "roles/common/formats/options/options.h"
#include "roles/driver/compiler/optimizer/properties/properties.h"

static const struct sc_logical *prune(struct sc_opt *o, const struct sc_logical *n, const struct sc_ids *need);

/* Like `of`, but with only those of its columns at whose places n has one that is asked for. */
static struct sc_logical kept_of(struct sc_opt *o, const struct sc_logical *of, const struct sc_logical *n,
                                 const struct sc_ids *need) {
    struct sc_logical x = *of;
    x.n_out = 0;
    x.out = SC_MAKE_N(o, struct sc_attr, n->n_out);
    for (uint32_t i = 0; x.out && i < n->n_out; i++)
        if (sc_ids_has(need, n->out[i].id))
            x.out[x.n_out++] = of->out[i];
    return x;
}

/* With exactly the attributes that are asked for. */
static const struct sc_logical *narrow(struct sc_opt *o, const struct sc_logical *n, const struct sc_ids *need) {
    n = prune(o, n, need);
    const struct sc_logical like = kept_of(o, n, n, need);
    return sc_make_shape(o, n, &like);
}

static const struct sc_logical *prune_to(struct sc_opt *o, const struct sc_logical *n, const struct sc_logical *like) {
    const struct sc_ids need = sc_output_ids(o, like);
    return sc_make_shape(o, prune(o, n, &need), like);
}

static const struct sc_logical *prune_relation(struct sc_opt *o, const struct sc_logical *n,
                                               const struct sc_ids *need) {
    const struct sc_relation *table = n->relation.rel;
    struct sc_logical x = kept_of(o, n, n, need);
    if (x.n_out == n->n_out || sc_options_forbid_pruning(table->format, table->options, table->n_options))
        return n;
    x.relation.columns = SC_MAKE_N(o, uint32_t, x.n_out);
    for (uint32_t i = 0, at = 0; x.relation.columns && i < n->n_out; i++)
        if (sc_ids_has(need, n->out[i].id))
            x.relation.columns[at++] = n->relation.columns[i];
    return sc_make_node(o, &x);
}

/* An aggregate keeps all its groups, and one column at least for its one row. */
static const struct sc_logical *prune_exprs(struct sc_opt *o, const struct sc_logical *n, const struct sc_ids *need) {
    struct sc_column_list kept = {.n_groups = n->op == SC_L_AGGREGATE ? n->exprs.n_groups : 0};
    struct sc_ids below = {0};
    bool only_passes = n->op == SC_L_PROJECT;
    for (uint32_t i = 0; i < n->n_out; i++) {
        const struct sc_expr *e = n->exprs.exprs[i];
        if (i >= kept.n_groups && !sc_ids_has(need, n->out[i].id))
            continue;
        only_passes &= e->kind == SC_X_COLUMN && e->col == n->out[i].id;
        sc_list_keep(o, &kept, e, n->out[i]);
    }
    if (n->op == SC_L_AGGREGATE && !kept.out.n)
        sc_list_keep(o, &kept, n->exprs.exprs[0], n->out[0]);
    for (size_t i = 0; i < kept.exprs.n; i++)
        sc_ids_insert_refs(o, &below, kept.exprs.v[i]);
    const struct sc_logical *input = prune(o, n->children[0], &below);
    return only_passes ? input : (n->op == SC_L_PROJECT ? sc_make_project : sc_make_aggregate)(o, input, &kept);
}

/* A left join of which only the left side is wanted, with at most one match for each row, changes nothing. */
static bool is_idle(struct sc_opt *o, const struct sc_logical *n, const struct sc_ids *need) {
    if (n->op == SC_L_POSITION || (n->op == SC_L_JOIN && n->join.type == SC_JOIN_MARK))
        return !sc_ids_has(need, n->out[n->n_out - 1].id);
    if (n->op != SC_L_JOIN || n->join.type != SC_JOIN_LEFT)
        return false;
    const struct sc_join_keys j = sc_join_keys_of(o, n);
    return !o->error && !sc_ids_meet(need, &j.sides[1]) && sc_is_unique(o, n->children[1], j.keys[1].v, j.keys[1].n);
}

static const struct sc_logical *prune_union(struct sc_opt *o, const struct sc_logical *n, const struct sc_ids *need) {
    struct sc_logical x = kept_of(o, n, n, need);
    x.children = SC_MAKE_N(o, const struct sc_logical *, n->n_children);
    for (uint32_t c = 0; x.children && c < n->n_children; c++) {
        const struct sc_logical like = kept_of(o, n->children[c], n, need);
        x.children[c] = prune_to(o, n->children[c], &like);
    }
    return sc_make_node(o, &x);
}

static const struct sc_logical *prune_expand(struct sc_opt *o, const struct sc_logical *n, const struct sc_ids *need) {
    const struct sc_logical x = kept_of(o, n, n, need);
    struct sc_exprs exprs = {0};
    struct sc_ids below = {0};
    for (size_t i = 0; i < (size_t)n->expand.n_sets * n->n_out; i++) {
        if (!sc_ids_has(need, n->out[i % n->n_out].id))
            continue;
        sc_exprs_add(o, &exprs, n->expand.exprs[i]);
        sc_ids_insert_refs(o, &below, n->expand.exprs[i]);
    }
    return sc_made_plan(o,
                        sc_opt_expand(o, prune(o, n->children[0], &below), exprs.v, n->expand.n_sets, x.out, x.n_out));
}

/* Functions that nobody reads go, and with the last one the whole node. */
static const struct sc_logical *prune_window(struct sc_opt *o, const struct sc_logical *n, const struct sc_ids *need) {
    const struct sc_attr *own = n->out + n->n_out - n->window.n;
    struct sc_column_list kept = {0};
    struct sc_ids below = sc_ids_copy(o, need);
    for (uint32_t i = 0; i < n->window.n; i++) {
        if (!sc_ids_has(need, own[i].id))
            continue;
        sc_list_keep(o, &kept, n->window.fns[i], own[i]);
        sc_ids_insert_refs(o, &below, n->window.fns[i]);
    }
    if (!kept.out.n)
        return prune(o, n->children[0], need);
    struct sc_logical x = *sc_make_window(o, narrow(o, n->children[0], &below), &kept);
    x.window.most = kept.exprs.v[0] == n->window.fns[0] ? n->window.most : 0;
    return sc_make_node(o, &x);
}

/* It keeps its own columns and expressions, and its input shrinks as far as its row in logical_ops.def allows. */
static const struct sc_logical *prune_inputs(struct sc_opt *o, const struct sc_logical *n, const struct sc_ids *need) {
    const struct sc_logical **inputs = SC_MAKE_N(o, const struct sc_logical *, n->n_children);
    const bool stores_rows = n->op == SC_L_JOIN || sc_logical_is(n, SC_L_COPIES_ROWS);
    struct sc_ids below = sc_ids_copy(o, need);
    sc_opt_note(o, sc_opt_node_refs(o, n, &below));
    for (uint32_t i = 0; inputs && i < n->n_children; i++)
        inputs[i] = sc_logical_info(n)->input == SC_L_INPUT_BY_POSITION
                        ? prune_to(o, n->children[i], n->children[i])
                        : (stores_rows ? narrow : prune)(o, n->children[i], &below);
    return sc_make_with_children(o, n, inputs);
}

static const struct sc_logical *prune(struct sc_opt *o, const struct sc_logical *n, const struct sc_ids *need) {
    if (!n->n_children)
        return n->op == SC_L_RELATION ? prune_relation(o, n, need) : n;
    if (is_idle(o, n, need))
        return prune(o, n->children[0], need);
    if (n->op == SC_L_PROJECT || n->op == SC_L_AGGREGATE)
        return prune_exprs(o, n, need);
    if (n->op == SC_L_UNION)
        return prune_union(o, n, need);
    return (n->op == SC_L_EXPAND ? prune_expand : n->op == SC_L_WINDOW ? prune_window : prune_inputs)(o, n, need);
}

const struct sc_logical *sc_opt_prune_columns(struct sc_opt *o, const struct sc_logical *n) {
    return prune_to(o, n, n);
}
