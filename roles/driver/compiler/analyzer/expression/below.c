/* Names that a DataFrame operation finds in the DataFrames that its input was made of: columns that were projected
 * away or replaced, and the keys that a join by name has hidden. */
#include "expression.h"
#include "roles/driver/compiler/analyzer/relation/origin.h"

/* The hidden keys that have a qualifier. */
struct keys {
    struct sc_frame *f;
    const struct sc_str *qualifier;
    uint32_t n_parts;
    SC_VEC(struct sc_column) found;
};

static bool has_attribute(const struct sc_column *cols, size_t n, const struct sc_column *c) {
    for (size_t i = 0; i < n; i++)
        if (cols[i].attr.id == c->attr.id && sc_name_eq(cols[i].attr.name, c->attr.name))
            return true;
    return false;
}

static struct sc_error *add_keys(struct keys *k, struct sc_lineage_ref ref) {
    const struct sc_source *from = k->f->from;
    if (ref.is_aliased)
        return NULL;
    for (uint32_t i = 0; i < ref.node->n_cols; i++) {
        const struct sc_column *c = &ref.node->cols[i];
        if (!c->hidden || c->origin || !sc_an_qualified(k->f->an, c, k->qualifier, k->n_parts))
            continue;
        struct sc_column key = *c;
        key.attr.id += ref.shift;
        key.same += ref.shift;
        if (!has_attribute(from->cols, from->n, &key) && !has_attribute(k->found.v, k->found.n, &key))
            SC_TRY_ALLOC(sc_vec_push(k->f->an->a, &k->found, key));
    }
    for (uint32_t i = 0; i < ref.node->n_inputs; i++)
        SC_TRY(add_keys(k, sc_lineage_input(ref, i)));
    return NULL;
}

static struct sc_error *find_keys(struct keys *k) {
    for (size_t i = 0; k->n_parts && k->f->from && i < k->f->an->inputs.n; i++)
        SC_TRY(add_keys(k, k->f->an->inputs.v[i]));
    return NULL;
}

struct sc_error *sc_an_keys_below(struct sc_frame *f, const struct sc_ast_name *table, struct sc_source *ret) {
    struct keys k = {f, table->parts, table->n};
    SC_TRY(find_keys(&k));
    *ret = (struct sc_source){.cols = k.found.v};
    for (size_t i = 0; i < k.found.n; i++) {
        struct sc_column key = k.found.v[i];
        bool found;
        SC_TRY(sc_an_recover(f, key.attr.id, SC_THROUGH_JOINS, &key.attr, &found));
        key.attr.name = k.found.v[i].attr.name;
        if (found)
            ret->cols[ret->n++] = key;
    }
    return NULL;
}

static struct sc_error *use_key(struct sc_frame *f, const struct sc_ast_expr *x, struct sc_typed *ret, bool *found) {
    struct keys k = {f, x->name.parts, x->name.n - 1};
    struct sc_attr attr;
    SC_TRY(find_keys(&k));
    for (size_t i = 0; i < k.found.n && !*found; i++)
        if (sc_an_name_eq(f->an, k.found.v[i].attr.name, x->name.parts[k.n_parts]))
            SC_TRY(sc_an_recover(f, k.found.v[i].attr.id, SC_THROUGH_JOINS, &attr, found));
    return *found ? sc_an_use_column(f, x, &attr, k.n_parts, ret) : NULL;
}

static struct sc_error *use_metadata_column(struct sc_frame *f, const struct sc_ast_expr *x, struct sc_typed *ret,
                                            bool *found) {
    SC_VEC(uint32_t) ids = {0};
    uint32_t skip = 0;
    while (skip < x->name.n && !sc_is_metadata_column_name(x->name.parts[skip]))
        skip++;
    if (skip >= SC_MIN(x->name.n, 4u) || !f->from)
        return NULL;
    if (!skip)
        return sc_an_use_metadata_column(f, x, NULL, ret, found);
    for (uint32_t i = 0; i < f->from->n; i++)
        if (sc_an_qualified(f->an, &f->from->cols[i], x->name.parts, skip))
            SC_TRY_ALLOC(sc_vec_push(f->an->a, &ids, f->from->cols[i].attr.id));
    return sc_an_use_metadata_column(f, x, &(struct sc_an_hint){ids.v, ids.n, skip}, ret, found);
}

struct sc_error *sc_an_name_below(struct sc_frame *f, const struct sc_ast_expr *x, struct sc_typed *ret, bool *found) {
    *found = false;
    for (size_t i = f->an->inputs.n; i-- > 0;) {
        struct sc_lineage_ref ref = f->an->inputs.v[i];
        while (ref.node->n_inputs) {
            ref = sc_lineage_input(ref, 0);
            const struct sc_source own = sc_lineage_columns(ref.node);
            const struct sc_column *c;
            struct sc_attr attr;
            uint32_t skip;
            SC_TRY(sc_an_find_column(f->an, &own, x, &c, &skip));
            if (!c || (skip && c->is_replacement))
                continue;
            if (c->hidden || sc_an_reaches_dropped(f))
                SC_TRY(sc_an_recover(f, c->attr.id + ref.shift, SC_THROUGH_UNARY, &attr, found));
            if (*found)
                return sc_an_use_column(f, x, &attr, skip, ret);
            break;
        }
    }
    SC_TRY(use_key(f, x, ret, found));
    if (!*found)
        SC_TRY(use_metadata_column(f, x, ret, found));
    return *found ? NULL : sc_an_use_origin(f, x, ret, found);
}
