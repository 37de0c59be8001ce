/* Makes a statement read datasets. One pass finds the subplans that are cached; a second one replaces the outermost of
 * them, so that nothing is computed that a larger dataset already contains. */
#include "action.h"
#include "private.h"
#include "roles/driver/compiler/subplan.h"

struct match {
    const struct sc_logical *node; /* the key */
    struct sc_cache_entry *entry;  /* the statement holds it */
    uint64_t files;
};

struct rewrite {
    struct sc_rewriter rewriter;
    struct sc_run *x;
    enum sc_read_mode mode;
    struct sc_map matches;
    struct sc_action *action; /* NULL: nothing is observed */
};

/* A node with n's columns, which are those of `rel` with the ordinals `columns`; NULL: `rel` holds n's result. */
static struct sc_error *scan_of(struct sc_arena *a, const struct sc_logical *n, const struct sc_relation *rel,
                                const uint32_t *columns, const struct sc_logical **ret) {
    struct sc_logical *scan = SC_NEW(a, struct sc_logical);
    SC_TRY_ALLOC(scan);
    *scan = (struct sc_logical){.op = SC_L_RELATION, .n_out = n->n_out, .out = n->out};
    scan->relation.rel = rel;
    scan->relation.lineage = columns ? NULL : n;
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
static struct sc_error *list_again(struct sc_rewriter *r, const struct sc_logical *n, const struct sc_logical **ret) {
    struct sc_run *x = SC_CONTAINER_OF(r, struct rewrite, rewriter)->x;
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

static struct sc_error *note_match(const struct sc_logical *n, const struct sc_fingerprint *f, void *arg) {
    struct rewrite *w = arg;
    struct sc_cache_entry *entry = sc_cache_find(w->x->s->env.runner->cache, f->plan);
    if (!entry)
        return NULL;
    SC_TRY(sc_hold_add(&w->x->r->hold, entry));
    struct match *m = SC_NEW(w->x->a, struct match);
    SC_TRY_ALLOC(m);
    *m = (struct match){n, entry, f->files};
    return sc_map_put(w->x->a, &w->matches, SC_ADDRESS_KEY(m->node), m) ? NULL : sc_error_no_memory();
}

static struct sc_error *read_cached(struct rewrite *w, const struct match *m, const struct sc_relation **ret) {
    struct sc_run *x = w->x;
    const struct sc_logical *plan = m->node;
    struct sc_fingerprint f = {.files = m->files};
    struct sc_dataset *d;
    if (atomic_load(&m->entry->lists_again)) {
        struct rewrite listing = {{x->a, list_again, .enters_subplans = true}, x};
        SC_TRY(sc_rewrite(&listing.rewriter, plan, &plan));
        SC_TRY(sc_fingerprint(plan, NULL, NULL, &f));
    }
    const char *zone = x->env.time_zone ? x->env.time_zone : "";
    SC_TRY(sc_cache_dataset(x->s->env.runner->cache, m->entry, plan, f.files ^ sc_hash_bytes(zone, strlen(zone)), &d));
    struct sc_error *e = sc_dataset_read(x, d, plan, w->mode, ret);
    sc_shared_unref(d);
    return e;
}

static struct sc_error *use_dataset(struct sc_rewriter *r, const struct sc_logical *n, const struct sc_logical **ret) {
    struct rewrite *w = SC_CONTAINER_OF(r, struct rewrite, rewriter);
    const struct sc_logical *plan = sc_subplan_of(n) ? sc_subplan_of(n)->body : n;
    const struct match *m = sc_map_get(&w->matches, SC_ADDRESS_KEY(plan));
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
    struct rewrite w = {
        {x->a, use_dataset, .enters_subplans = true}, x, mode, .action = sc_action_find(c, x->r->cancel)};
    struct sc_fingerprint f;
    *ret = plan;
    if (!sc_cache_is_empty(c))
        SC_TRY(sc_fingerprint(plan, note_match, &w, &f));
    if (is_lineage)
        sc_map_remove(&w.matches, SC_ADDRESS_KEY(plan));
    bool reads_datasets = w.matches.live || w.action || (c && atomic_load(&c->has_leaves));
    return reads_datasets ? sc_rewrite(&w.rewriter, plan, ret) : NULL;
}

struct sc_error *sc_datasets_bind(struct sc_run *x, const struct sc_logical *plan, enum sc_read_mode mode,
                                  const struct sc_logical **ret) {
    return bind(x, plan, mode, false, ret);
}

struct sc_error *sc_datasets_bind_below(struct sc_run *x, const struct sc_logical *plan, enum sc_read_mode mode,
                                        const struct sc_logical **ret) {
    return bind(x, plan, mode, true, ret);
}
