/* RefineNullability: files often declare columns as nullable that hold no null. Knowing better turns NOT IN into plain anti
 * joins and saves checks in every kernel. */
#include "optimizer.h"
#include "roles/common/formats/scan/prune.h"

struct refine {
    struct sc_opt *o;
    struct sc_ids never_null; /* what the node's children give */
    struct sc_error *err;
};

static struct sc_error *refine(struct sc_opt *o, const struct sc_logical *n, void *ctx, const struct sc_logical **ret);
static struct sc_error *refine_expr(struct sc_opt *o, const struct sc_expr *e, void *ctx, const struct sc_expr **ret);

static const struct sc_expr *refine_x(struct sc_arena *a, const struct sc_expr *e, void *ctx) {
    struct refine *r = ctx;
    if (e->kind == SC_X_SUBQUERY && !r->err) r->err = sc_opt_map_subquery(r->o, e, refine_expr, refine, r, &e);
    if (e->kind != SC_X_COLUMN || !e->nullable || !sc_ids_has(&r->never_null, e->col)) return e;
    return sc_expr_column(a, e->col, e->type, false, e->name);
}

static struct sc_error *refine_expr(struct sc_opt *o, const struct sc_expr *e, void *ctx, const struct sc_expr **ret) {
    struct refine *r = ctx;
    *ret = sc_expr_map(o->a, e, refine_x, r);
    if (r->err) return r->err;
    SC_TRY_ALLOC(*ret);
    return NULL;
}

static bool holds_null(const struct sc_relation *rel, uint32_t column) {
    for (uint32_t i = 0; i < rel->n_files; i++) {
        const struct sc_file_facts *f = &rel->files[i];
        if (f->rows_known && f->rows == 0) continue;
        bool same = f->stats && column < f->schema.n && sc_file_column(f, rel->schema.fields[column].name, column) == column &&
                    sc_type_eq(f->schema.fields[column].type, rel->schema.fields[column].type);
        if (!same || !f->stats[column].has_nulls || f->stats[column].nulls) return true;
    }
    return rel->n_files == 0;
}

/* The node's own output, from its expressions, children or files. */
static struct sc_error *refine_out(struct sc_opt *o, struct sc_logical *x) {
    struct sc_attr *out = SC_NEW_N(o->a, struct sc_attr, SC_MAX(x->n_out, 1u));
    SC_TRY_ALLOC(out);
    for (uint32_t i = 0; i < x->n_out; i++) {
        out[i] = x->out[i];
        if (x->op == SC_L_RELATION) {
            out[i].nullable = out[i].nullable && holds_null(x->relation.rel, x->relation.columns[i]);
        } else if (x->op == SC_L_UNION) {
            out[i].nullable = false;
            for (uint32_t c = 0; c < x->n_children; c++) out[i].nullable |= x->children[c]->out[i].nullable;
        } else {
            out[i].nullable = x->exprs.exprs[i]->nullable;
        }
    }
    x->out = out;
    return NULL;
}

static struct sc_error *refine(struct sc_opt *o, const struct sc_logical *n, void *ctx, const struct sc_logical **ret) {
    (void)ctx;
    struct refine r = {.o = o};
    const struct sc_logical **children = SC_NEW_N(o->a, const struct sc_logical *, SC_MAX(n->n_children, 1u));
    SC_TRY_ALLOC(children);
    for (uint32_t i = 0; i < n->n_children; i++) {
        SC_TRY(refine(o, n->children[i], NULL, &children[i]));
        for (uint32_t k = 0; k < children[i]->n_out; k++)
            if (!children[i]->out[k].nullable) SC_TRY_ALLOC(sc_ids_add(o->a, &r.never_null, children[i]->out[k].id) ? n : NULL);
    }
    SC_TRY(sc_opt_map_exprs(o, n, refine_expr, &r, &n));
    SC_TRY_ALLOC(n = sc_opt_with_children(o, n, children));
    *ret = n;
    if (n->op != SC_L_RELATION && n->op != SC_L_UNION && n->op != SC_L_PROJECT && n->op != SC_L_AGGREGATE) return NULL;
    struct sc_logical *x = SC_NEW(o->a, struct sc_logical);
    SC_TRY_ALLOC(x);
    *x = *n;
    *ret = x;
    return refine_out(o, x);
}

struct sc_error *sc_opt_refine_nullability(struct sc_opt *o, const struct sc_logical *in, const struct sc_logical **ret) { return refine(o, in, NULL, ret); }
