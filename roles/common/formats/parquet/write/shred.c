#include "shred.h"

#include "roles/common/column/loops.h"
#include "variants.h"

struct shredder {
    struct sc_arena *a;
    const struct sc_pq_tree *t;
    sc_pq_leaf_fn *leaf;
    void *ctx;
};

static struct sc_error *make_slots(struct sc_arena *a, uint64_t n, struct sc_pq_slots *ret) {
    if (n > UINT32_MAX / 16) return SC_ERR(UNSUPPORTED_FEATURE, {"feature", "writing more than 268 million array elements in one batch"});
    *ret = (struct sc_pq_slots){.n = (uint32_t)n, .row = sc_arena_alloc(a, (size_t)n * 4), .def = sc_arena_alloc(a, (size_t)n), .rep = sc_arena_alloc(a, (size_t)n)};
    return ret->row && ret->def && ret->rep ? NULL : sc_error_no_memory();
}

/* Slots of null rows lose their row, the others rise by a definition level; a null where none may be is the query's mistake. */
static struct sc_error *settle_nulls(const struct sc_pq_node *node, const struct sc_vec *v, struct sc_pq_slots *s) {
    bool may = v->valid || v->phys == SC_P_NONE;
    uint8_t up = node->repetition == SC_PQ_OPTIONAL;
    if (!may && !up) return NULL;
    for (uint32_t i = 0; i < s->n; i++) {
        if (s->row[i] == SC_PQ_NO_ROW) continue;
        if (may && sc_vec_is_null(v, s->row[i])) {
            if (!up) return SC_ERR(INTERNAL_ERROR, {"message", SC_F("A null was written to the column " SC_STR_FMT ", which is not nullable.", SC_STR_ARG(node->name))});
            s->row[i] = SC_PQ_NO_ROW;
        } else {
            s->def[i] = (uint8_t)(s->def[i] + up);
        }
    }
    return NULL;
}

/* A slot for each element; `repeated` is the list's node. */
static struct sc_error *expand(struct sc_arena *a, const struct sc_pq_node *repeated, const struct sc_vec *v, const struct sc_pq_slots *s, struct sc_pq_slots *ret) {
    const struct sc_listv *l = v->data;
    uint64_t n = 0;
    uint32_t k = 0;
    for (uint32_t i = 0; i < s->n; i++) n += s->row[i] == SC_PQ_NO_ROW ? 1 : SC_MAX(l[sc_vec_index(v, s->row[i])].n, 1u);
    SC_TRY(make_slots(a, n, ret));
    for (uint32_t i = 0; i < s->n; i++) {
        struct sc_listv e = s->row[i] == SC_PQ_NO_ROW ? (struct sc_listv){0, 0} : l[sc_vec_index(v, s->row[i])];
        ret->row[k] = e.n ? e.off : SC_PQ_NO_ROW;
        ret->def[k] = (uint8_t)(s->def[i] + (e.n > 0));
        ret->rep[k++] = s->rep[i];
        for (uint32_t j = 1; j < e.n; j++) {
            ret->row[k] = e.off + j;
            ret->def[k] = (uint8_t)(s->def[i] + 1);
            ret->rep[k++] = repeated->max_rep;
        }
    }
    return NULL;
}

static struct sc_error *walk(const struct shredder *w, uint32_t node, const struct sc_vec *v, const struct sc_pq_slots *in);

/* n children from node `first` on, each with slots of its own. */
static struct sc_error *walk_children(const struct shredder *w, uint32_t first, const struct sc_vec *v, uint32_t n, const struct sc_pq_slots *in) {
    if (v->n_child != n) return SC_ERR(INTERNAL_ERROR, {"message", "A nested vector does not match its type."});
    for (uint32_t i = 0, c = first; i < n; i++, c = w->t->nodes[c].next) SC_TRY(walk(w, c, &v->child[i], in));
    return NULL;
}

/* Variants become their metadata, their value and, if the node has one, their typed_value. */
static struct sc_error *walk_variants(const struct shredder *w, uint32_t node, const struct sc_vec *v, struct sc_pq_slots *s) {
    const struct sc_strv *from = sc_vec_values(v);
    const uint32_t n = w->t->nodes[node].n_children;
    struct sc_build builders[3];
    struct sc_vec parts[3];
    for (uint32_t k = 0; k < n; k++) {
        SC_TRY(sc_build_init(&builders[k], w->a, w->t->types[node + 1 + k]));
        sc_build_reserve(&builders[k], s->n);
    }
    for (uint32_t i = 0; i < s->n; i++) {
        struct sc_variant x;
        if (s->row[i] == SC_PQ_NO_ROW) continue;
        if (!sc_variant_open(sc_strv_str(&from[sc_vec_index(v, s->row[i])]), &x)) return SC_ERR(MALFORMED_VARIANT, {NULL, NULL});
        s->row[i] = builders[0].n;
        sc_build_str(&builders[0], (struct sc_str){(const char *)x.meta, x.n_meta});
        if (n == 2) sc_build_str(&builders[1], (struct sc_str){(const char *)x.v, x.n});
        else SC_TRY(sc_pq_shred_variant(&x, &builders[1], &builders[2]));
    }
    for (uint32_t k = 0; k < n; k++) SC_TRY(sc_build_end(&builders[k], &parts[k]));
    return walk_children(w, node + 1, &(struct sc_vec){.child = parts, .n_child = n}, n, s);
}

static struct sc_error *walk(const struct shredder *w, uint32_t node, const struct sc_vec *v, const struct sc_pq_slots *in) {
    const struct sc_pq_node *n = &w->t->nodes[node];
    struct sc_pq_slots s, elements;
    SC_TRY(make_slots(w->a, in->n, &s));
    memcpy(s.row, in->row, (size_t)in->n * 4);
    memcpy(s.def, in->def, in->n);
    memcpy(s.rep, in->rep, in->n);
    SC_TRY(settle_nulls(n, v, &s));
    if (n->is_leaf) return w->leaf(w->ctx, n->leaf, v, &s);
    bool is_list = n->logical == SC_PQ_LIST || n->logical == SC_PQ_MAP;
    /* In a two-level list the repeated node is the element itself, so it has a type. */
    uint32_t first = is_list && !w->t->types[node + 1] ? node + 2 : node + 1;
    uint32_t n_children = is_list ? w->t->types[node]->n_fields : n->n_children;
    if (v->phys == SC_P_NONE) { /* all null: any vector will do below */
        struct sc_vec *none = SC_NEW_N(w->a, struct sc_vec, n->n_children + 2);
        SC_TRY_ALLOC(none);
        struct sc_vec all = {.type = v->type, .phys = SC_P_NONE, .child = none, .n_child = n_children};
        return walk_children(w, first, &all, all.n_child, &s);
    }
    if (w->t->types[node]->id == SC_T_VARIANT) return walk_variants(w, node, v, &s);
    if (!is_list) {
        if (v->form == SC_CONST) /* its fields hold one row as well */
            for (uint32_t i = 0; i < s.n; i++) s.row[i] = s.row[i] == SC_PQ_NO_ROW ? SC_PQ_NO_ROW : 0;
        return walk_children(w, node + 1, v, n->n_children, &s);
    }
    SC_TRY(expand(w->a, &w->t->nodes[node + 1], v, &s, &elements));
    return walk_children(w, first, v, n_children, &elements);
}

struct sc_error *sc_pq_shred(struct sc_arena *a, const struct sc_pq_tree *t, uint32_t node, const struct sc_vec *v, const uint32_t *sel, uint32_t n,
                             sc_pq_leaf_fn *leaf, void *ctx) {
    struct shredder w = {a, t, leaf, ctx};
    struct sc_pq_slots s;
    SC_TRY(make_slots(a, n, &s));
    if (sel)
        memcpy(s.row, sel, (size_t)n * sizeof *sel);
    for (uint32_t i = 0, *row = s.row; !sel && i < n; i++)
        row[i] = i;
    const struct sc_pq_node *top = &t->nodes[node];
    const bool is_dense = top->is_leaf && !v->valid && v->phys != SC_P_NONE; /* every slot has a value */
    memset(s.def, is_dense && top->repetition == SC_PQ_OPTIONAL, n);
    memset(s.rep, 0, n);
    return is_dense ? leaf(ctx, top->leaf, v, &s) : walk(&w, node, v, &s);
}
