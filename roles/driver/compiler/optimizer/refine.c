/* RefineNullability: files often declare columns as nullable that hold no null. Knowing better saves checks in every
 * kernel, and makes a plain anti join of NOT IN.
 *
 *   SELECT * FROM a WHERE k NOT IN (SELECT k FROM b)
 *
 *   Relation b [k, nullable]   ->   Relation b [k] */
#include "make.h"
#include "roles/common/formats/scan/prune.h"

static const struct sc_expr *refine_node(struct sc_opt *o, const struct sc_expr *e, void *never_null);

static const struct sc_expr *refine_expr(struct sc_opt *o, const struct sc_expr *e, void *never_null) {
    return sc_make_transformed(o, e, refine_node, never_null);
}

static const struct sc_expr *refine_node(struct sc_opt *o, const struct sc_expr *e, void *never_null) {
    if (e->kind == SC_X_SUBQUERY)
        return sc_make_subquery(o, e, refine_expr, never_null, sc_opt_refine_nullability);
    const bool refines = e->kind == SC_X_COLUMN && e->nullable && sc_ids_has(never_null, e->col);
    return refines ? sc_make_column(o, &(struct sc_attr){e->col, e->name, e->type}) : e;
}

static bool holds_null(const struct sc_relation *rel, uint32_t column) {
    const struct sc_field *field = &rel->schema.fields[column];
    for (const struct sc_file_facts *f = rel->files; f && f < rel->files + rel->n_files; f++) {
        if (f->rows_known && !f->rows)
            continue;
        const bool is_same = f->stats && column < f->schema.n && sc_file_column(f, field->name, column) == column &&
                             sc_type_eq(f->schema.fields[column].type, field->type);
        if (!is_same || !f->stats[column].has_nulls || f->stats[column].nulls)
            return true;
    }
    return !rel->n_files;
}

static bool is_nullable(const struct sc_logical *n, uint32_t i) {
    if (n->op == SC_L_RELATION)
        return n->out[i].nullable && holds_null(n->relation.rel, n->relation.columns[i]);
    bool is = n->op != SC_L_UNION && n->exprs.exprs[i]->nullable;
    for (uint32_t c = 0; n->op == SC_L_UNION && c < n->n_children; c++)
        is |= n->children[c]->out[i].nullable;
    return is;
}

const struct sc_logical *sc_opt_refine_nullability(struct sc_opt *o, const struct sc_logical *n) {
    struct sc_ids never_null = {0};
    n = sc_make_over_children(o, n, sc_opt_refine_nullability);
    for (uint32_t c = 0; c < n->n_children; c++)
        for (uint32_t i = 0; i < n->children[c]->n_out; i++)
            if (!n->children[c]->out[i].nullable)
                sc_ids_insert(o, &never_null, n->children[c]->out[i].id);
    n = sc_make_mapped(o, n, refine_node, &never_null);
    if (n->op != SC_L_RELATION && n->op != SC_L_UNION && n->op != SC_L_PROJECT && n->op != SC_L_AGGREGATE)
        return n;
    struct sc_logical x = *n;
    x.out = SC_MAKE_N(o, struct sc_attr, n->n_out);
    for (uint32_t i = 0; x.out && i < n->n_out; i++) {
        x.out[i] = n->out[i];
        x.out[i].nullable = is_nullable(n, i);
    }
    return sc_make_node(o, &x);
}
