/* Makes a statement read datasets. One pass finds the subplans that are cached; a second one replaces the outermost of
 * them, so that nothing is computed that a larger dataset already contains. */
#include "action.h"
#include "base/map.h"
#include "private.h"

struct match {
    const struct sc_logical *node; /* the key */
    struct sc_cache_entry *entry;  /* the statement holds it */
    uint64_t files;
};

struct rewrite;
/* Sets *ret to what stands for n, or to NULL to go on below it. */
typedef struct sc_error *(*replace_fn)(struct rewrite *w, const struct sc_logical *n, const struct sc_logical **ret);

struct rewrite {
    struct sc_run *x;
    replace_fn replace;
    enum sc_read_mode mode;
    struct sc_map matches;
    struct sc_action *action; /* NULL: nothing is observed */
    struct sc_error *error;   /* why rewrite_subquery returned NULL */
};

/* ---- walking ---- */

static struct sc_error *rewrite(struct rewrite *w, const struct sc_logical *n, const struct sc_logical **ret);
static struct sc_error *rewrite_expr(const struct sc_expr *e, void *arg, const struct sc_expr **ret);

static struct sc_error *rewrite_inside(struct rewrite *w, struct sc_subquery *sub) {
    const struct sc_expr **left = SC_NEW_N(w->x->a, const struct sc_expr *, sub->n_left);
    SC_TRY_ALLOC(left);
    for (uint32_t i = 0; i < sub->n_left; i++)
        SC_TRY(rewrite_expr(sub->left[i], w, &left[i]));
    sub->left = left;
    return rewrite(w, sub->plan, &sub->plan);
}

static const struct sc_expr *rewrite_subquery(struct sc_arena *a, const struct sc_expr *e, void *arg) {
    struct rewrite *w = arg;
    if (e->kind != SC_X_SUBQUERY)
        return e;
    struct sc_expr *copy = SC_NEW(a, struct sc_expr);
    struct sc_subquery *sub = SC_NEW(a, struct sc_subquery);
    if (!copy || !sub)
        return NULL;
    *copy = *e;
    *sub = *e->sub;
    copy->sub = sub;
    w->error = rewrite_inside(w, sub);
    return w->error ? NULL : copy;
}

static struct sc_error *rewrite_expr(const struct sc_expr *e, void *arg, const struct sc_expr **ret) {
    struct rewrite *w = arg;
    *ret = sc_expr_map(w->x->a, e, rewrite_subquery, w);
    struct sc_error *error = w->error;
    w->error = NULL;
    return error || *ret ? error : sc_error_no_memory();
}

static struct sc_error *rewrite(struct rewrite *w, const struct sc_logical *n, const struct sc_logical **ret) {
    SC_TRY(w->replace(w, n, ret));
    if (*ret)
        return NULL;
    struct sc_logical *copy = SC_NEW(w->x->a, struct sc_logical);
    SC_TRY_ALLOC(copy);
    *copy = *n;
    SC_TRY_ALLOC(copy->children = SC_NEW_N(w->x->a, const struct sc_logical *, n->n_children));
    for (uint32_t i = 0; i < n->n_children; i++)
        SC_TRY(rewrite(w, n->children[i], &copy->children[i]));
    *ret = copy;
    return sc_logical_map_exprs(w->x->a, copy, rewrite_expr, w);
}

/* A node with n's columns, which are those of `rel` with the ordinals `columns`; NULL: all of them. */
static struct sc_error *scan_of(struct sc_arena *a, const struct sc_logical *n, const struct sc_relation *rel,
                                const uint32_t *columns, const struct sc_logical **ret) {
    struct sc_logical *scan = SC_NEW(a, struct sc_logical);
    SC_TRY_ALLOC(scan);
    *scan = (struct sc_logical){.op = SC_L_RELATION, .n_out = n->n_out, .out = n->out};
    scan->relation.rel = rel;
    SC_TRY_ALLOC(scan->relation.columns = SC_NEW_N(a, uint32_t, n->n_out));
    for (uint32_t i = 0; i < n->n_out; i++)
        scan->relation.columns[i] = columns ? columns[i] : i;
    *ret = scan;
    return NULL;
}

/* ---- listing files again ---- */

static bool same_columns(const struct sc_schema *a, const struct sc_schema *b) {
    bool same = a->n == b->n;
    for (uint32_t i = 0; same && i < a->n; i++)
        same = sc_str_eq(a->fields[i].name, b->fields[i].name) && sc_type_eq(a->fields[i].type, b->fields[i].type);
    return same;
}

/* A DataFrame over a path keeps the files that it found when it was created, but a cached one follows writes. */
static struct sc_error *list_again(struct rewrite *w, const struct sc_logical *n, const struct sc_logical **ret) {
    struct sc_run *x = w->x;
    const struct sc_table *table = n->op == SC_L_RELATION ? n->relation.rel->table : NULL;
    const struct sc_relation *now;
    *ret = NULL;
    if (!table || table->schema.n) /* every statement lists the tables of the catalog */
        return NULL;
    SC_TRY(sc_catalog_relation(x->s->env.catalog, &x->scope, &x->r->hold, table, &now));
    return same_columns(&now->schema, &n->relation.rel->schema) ? scan_of(x->a, n, now, n->relation.columns, ret)
                                                                : NULL;
}

/* ---- datasets ---- */

static struct sc_str key_of(const struct sc_logical *const *node) {
    return (struct sc_str){(const char *)node, sizeof(const void *)};
}

static struct sc_error *note_match(const struct sc_logical *n, const struct sc_fingerprint *f, void *arg) {
    struct rewrite *w = arg;
    struct sc_cache_entry *entry = sc_cache_find(w->x->s->env.runner->cache, f->plan);
    if (!entry)
        return NULL;
    SC_TRY(sc_hold_add(&w->x->r->hold, entry));
    struct match *m = SC_NEW(w->x->a, struct match);
    SC_TRY_ALLOC(m);
    *m = (struct match){n, entry, f->files};
    return sc_map_put(w->x->a, &w->matches, key_of(&m->node), m) ? NULL : sc_error_no_memory();
}

static struct sc_error *read_cached(struct rewrite *w, const struct match *m, const struct sc_relation **ret) {
    struct sc_run *x = w->x;
    const struct sc_logical *plan = m->node;
    struct sc_fingerprint f = {.files = m->files};
    struct sc_dataset *d;
    if (atomic_load(&m->entry->lists_again)) {
        SC_TRY(rewrite(&(struct rewrite){.x = x, .replace = list_again}, plan, &plan));
        SC_TRY(sc_fingerprint(plan, NULL, NULL, &f));
    }
    const char *zone = x->env.time_zone ? x->env.time_zone : "";
    SC_TRY(sc_cache_dataset(x->s->env.runner->cache, m->entry, plan, f.files ^ sc_hash_bytes(zone, strlen(zone)), &d));
    struct sc_error *e = sc_dataset_read(x, d, plan, w->mode, ret);
    sc_shared_unref(d);
    return e;
}

static struct sc_error *use_dataset(struct rewrite *w, const struct sc_logical *n, const struct sc_logical **ret) {
    const struct match *m = sc_map_get(&w->matches, key_of(&n));
    struct sc_dataset *leaf = n->op == SC_L_RELATION ? sc_dataset_of_leaf(n->relation.rel) : NULL;
    const struct sc_relation *rel = NULL;
    *ret = NULL;
    if (m)
        SC_TRY(read_cached(w, m, &rel));
    else if (leaf)
        SC_TRY(sc_dataset_read(w->x, leaf, NULL, w->mode, &rel));
    else if (w->action)
        SC_TRY(sc_action_read(w->action, w->x, n, w->mode, &rel));
    return rel ? scan_of(w->x->a, n, rel, leaf && !m ? n->relation.columns : NULL, ret) : NULL;
}

static struct sc_error *bind(struct sc_run *x, const struct sc_logical *plan, enum sc_read_mode mode, bool is_lineage,
                             const struct sc_logical **ret) {
    struct sc_cache *c = x->s->env.runner->cache;
    struct rewrite w = {.x = x, .replace = use_dataset, .mode = mode, .action = sc_action_find(c, x->r->cancel)};
    struct sc_fingerprint f;
    *ret = plan;
    if (!sc_cache_is_empty(c))
        SC_TRY(sc_fingerprint(plan, note_match, &w, &f));
    if (is_lineage)
        sc_map_remove(&w.matches, key_of(&plan));
    return w.matches.live || w.action || (c && atomic_load(&c->has_leaves)) ? rewrite(&w, plan, ret) : NULL;
}

struct sc_error *sc_datasets_bind(struct sc_run *x, const struct sc_logical *plan, enum sc_read_mode mode,
                                  const struct sc_logical **ret) {
    return bind(x, plan, mode, false, ret);
}

struct sc_error *sc_datasets_bind_below(struct sc_run *x, const struct sc_logical *plan, enum sc_read_mode mode,
                                        const struct sc_logical **ret) {
    return bind(x, plan, mode, true, ret);
}
