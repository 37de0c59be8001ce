/* CollapseProjects: projections that only rename or reorder go away, and adjacent ones become one. MergeWideProjects
 * does the latter early, and CombineUnions makes one union of nested ones.
 *
 *   SELECT y * 2 FROM (SELECT x + 1 AS y FROM t)
 *
 *   Project y * 2 over Project x + 1 AS y   ->   Project (x + 1) * 2
 *
 * Ids are unique in the query, so a renamed attribute is replaced by its origin wherever it is used above. */
#include "make.h"

#define WIDE_COLUMNS 64u /* below that, a chain of projections costs the other rules little */

/* ---- merging ---- */

struct uses { /* of the columns of the lower projection */
    const struct sc_logical *lower;
    struct sc_hash_index by_id;
    uint32_t *n;      /* not counting the first use of each of `fields` */
    uint64_t *fields; /* bits, where it makes a struct */
};

static bool count_uses(const struct sc_expr *e, void *uses) {
    struct uses *u = uses;
    const bool is_field = sc_expr_is_call(e, SC_F_FIELD) && e->args[0]->kind == SC_X_COLUMN && e->col < 64;
    const uint32_t of = is_field ? sc_hash_index_first(&u->by_id, e->args[0]->col) : SC_HASH_INDEX_END;
    if (of != SC_HASH_INDEX_END && sc_expr_is_call(u->lower->exprs.exprs[of], SC_F_NAMED_STRUCT)) {
        u->n[of] -= !(u->fields[of] >> e->col & 1);
        u->fields[of] |= UINT64_C(1) << e->col;
    }
    uint32_t i = e->kind == SC_X_COLUMN ? sc_hash_index_first(&u->by_id, e->col) : SC_HASH_INDEX_END;
    for (; i != SC_HASH_INDEX_END; i = sc_hash_index_next(&u->by_id, i))
        u->n[i]++;
    return true;
}

/* Most columns of a wide projection stay in their place, and need no search. */
static bool stays(const struct sc_logical *upper, const struct sc_logical *lower, uint32_t i) {
    const struct sc_expr *e = upper->exprs.exprs[i];
    return e->kind == SC_X_COLUMN && i < lower->n_out && lower->out[i].id == e->col;
}

/* Nothing may be computed twice, nor a volatile value at another time. */
static const struct sc_logical *merge_in(struct sc_opt *o, struct sc_arena *scratch, const struct sc_logical *upper) {
    const struct sc_logical *lower = upper->children[0];
    struct uses u = {lower, {0}, SC_NEW_N(scratch, uint32_t, lower->n_out), SC_NEW_N(scratch, uint64_t, lower->n_out)};
    bool has_memory = u.n && u.fields, takes_fields = false;
    while (has_memory && u.by_id.n < lower->n_out)
        has_memory = sc_hash_index_add(scratch, &u.by_id, lower->out[u.by_id.n].id);
    if (!sc_opt_has_memory(o, has_memory) || !has_memory)
        return upper;
    for (uint32_t i = 0; i < upper->n_out; i++) {
        if (stays(upper, lower, i))
            u.n[i]++;
        else
            sc_expr_walk(upper->exprs.exprs[i], count_uses, &u);
    }
    for (uint32_t i = 0; i < lower->n_out; i++) {
        const struct sc_expr *x = lower->exprs.exprs[i];
        const bool is_free = x->kind == SC_X_COLUMN || x->kind == SC_X_LITERAL;
        if (!is_free && (!sc_expr_is_deterministic(x) || u.n[i] + (u.fields[i] != 0) > 1))
            return upper;
        takes_fields |= u.fields[i] != 0;
    }
    const struct sc_subst values = {lower->out, lower->exprs.exprs, lower->n_out, false, &u.by_id};
    struct sc_logical x = {upper->op, upper->n_out,    upper->out,
                           1,         lower->children, .exprs.n_groups = upper->exprs.n_groups};
    x.exprs.exprs = SC_MAKE_N(o, const struct sc_expr *, upper->n_out);
    for (uint32_t i = 0; x.exprs.exprs && i < upper->n_out; i++) {
        if (stays(upper, lower, i)) {
            x.exprs.exprs[i] = lower->exprs.exprs[i];
            continue;
        }
        const struct sc_expr *e = sc_make_replaced(o, upper->exprs.exprs[i], values);
        x.exprs.exprs[i] = takes_fields ? sc_make_simplified(o, e) : e;
        if (sc_opt_outgrows(upper->exprs.exprs[i], x.exprs.exprs[i]))
            return upper;
    }
    return sc_make_node(o, &x);
}

/* A projection or an aggregate takes the expressions of up to `most` projections below it into its own. */
static const struct sc_logical *merge(struct sc_opt *o, const struct sc_logical *n, uint32_t most) {
    struct sc_arena scratch = {0};
    for (const struct sc_logical *was = NULL; most-- && n != was && !o->error && n->children[0]->op == SC_L_PROJECT;) {
        sc_arena_reset(&scratch);
        n = merge_in(o, &scratch, was = n);
    }
    sc_arena_free(&scratch);
    return n;
}

/* Not with a subquery: the columns that it takes from below are not counted as uses. */
const struct sc_logical *sc_opt_merge_wide_projects(struct sc_opt *o, const struct sc_logical *n) {
    bool merges = n->n_out >= WIDE_COLUMNS;
    for (uint32_t i = 0; merges && i < n->n_out; i++)
        merges = n->exprs.exprs[i]->kind == SC_X_COLUMN || !sc_opt_has_subquery(n->exprs.exprs[i]);
    return merges ? merge(o, n, 1) : n;
}

/* ---- renaming ---- */

struct origins {
    const struct sc_expr **v; /* by attribute id; NULL: itself */
    uint32_t n;
};

static const struct sc_expr *resolve(struct sc_opt *o, const struct sc_expr *e, void *origins) {
    const struct origins *of = origins;
    const struct sc_expr *from = e->kind == SC_X_COLUMN && e->col < of->n ? of->v[e->col] : NULL;
    if (!from || from->nullable == e->nullable) /* or else an outer join has added nulls in between */
        return from ? from : e;
    return sc_make_column(o, &(struct sc_attr){from->col, from->name, from->type, e->nullable});
}

/* Where places count: the output of `was`, made of what its attributes are now. */
static const struct sc_logical *restore(struct sc_opt *o, struct origins *of, const struct sc_logical *n,
                                        const struct sc_logical *was) {
    if (sc_opt_same_out(n, was))
        return n;
    const struct sc_exprs columns = sc_columns_of(o, was);
    for (size_t i = 0; i < columns.n; i++)
        columns.v[i] = resolve(o, columns.v[i], of);
    return merge(o, sc_make_results(o, n, &columns, was), UINT32_MAX);
}

static const struct sc_logical *collapse(struct sc_opt *o, struct origins *of, const struct sc_logical *n) {
    const struct sc_logical_info *info = sc_logical_info(n);
    const struct sc_logical **inputs = SC_MAKE_N(o, const struct sc_logical *, n->n_children);
    for (uint32_t i = 0; inputs && i < n->n_children; i++) {
        inputs[i] = collapse(o, of, n->children[i]);
        inputs[i] = info->input == SC_L_INPUT_BY_POSITION ? restore(o, of, inputs[i], n->children[i]) : inputs[i];
    }
    n = sc_make_with_children(o, sc_make_mapped(o, n, resolve, of), inputs);
    n = n->op == SC_L_PROJECT || n->op == SC_L_AGGREGATE ? merge(o, n, UINT32_MAX) : n;
    bool only_renames = n->op == SC_L_PROJECT;
    for (uint32_t i = 0; only_renames && i < n->n_out; i++)
        only_renames = n->exprs.exprs[i]->kind == SC_X_COLUMN;
    /* From here on an attribute is this node's, also one that it passes on. */
    const bool defines = n->n_children && info->output == SC_L_OUTPUT_OWN && info->input == SC_L_INPUT_BY_ID;
    for (uint32_t i = 0; defines && i < n->n_out; i++)
        of->v[n->out[i].id] = only_renames && n->exprs.exprs[i]->col != n->out[i].id ? n->exprs.exprs[i] : NULL;
    return only_renames ? n->children[0] : n;
}

const struct sc_logical *sc_opt_collapse_projects(struct sc_opt *o, const struct sc_logical *n) {
    struct origins of = {SC_MAKE_N(o, const struct sc_expr *, o->next_id), o->next_id};
    return of.v ? restore(o, &of, collapse(o, &of, n), n) : n;
}

const struct sc_logical *sc_opt_combine_unions(struct sc_opt *o, const struct sc_logical *n) {
    SC_VEC(const struct sc_logical *) inputs = {0};
    struct sc_logical x = *n;
    for (uint32_t i = 0; i < n->n_children; i++) {
        const struct sc_logical *input = n->children[i];
        for (uint32_t k = 0; k < (input->op == SC_L_UNION ? input->n_children : 1); k++)
            SC_APPEND(o, &inputs, input->op == SC_L_UNION ? input->children[k] : input);
    }
    x.children = inputs.v;
    x.n_children = (uint32_t)inputs.n;
    return inputs.n == n->n_children || inputs.n > UINT32_MAX ? n : sc_make_node(o, &x);
}
