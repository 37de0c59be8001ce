/* Makes a statement read datasets. One pass finds the subplans that are cached; a second one replaces the outermost of
 * them, so that nothing is computed that a larger dataset already contains. */
#include "action.h"
#include "base/uri.h"
#include "file_index.h"
#include "private.h"
#include "roles/common/storage/path.h"
#include "roles/driver/compiler/subplan.h"
#include "roles/driver/tables/objects.h"

struct match {
    const struct sc_logical *node; /* the key */
    struct sc_cache_entry *entry;  /* the statement holds it */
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

/* ---- the files of a cached plan ---- */

struct lineage {
    struct sc_rewriter rewriter;
    const struct sc_cache_entry *entry;
    uint64_t files;    /* of its tables of the catalog */
    uint64_t versions; /* of its tables that have a log */
    bool has_other_files;
};

/* The statement may have read the same path at another time. What is cached has the files of the read that was cached.
 */
static struct sc_error *use_cached_files(struct sc_rewriter *r, const struct sc_logical *n,
                                         const struct sc_logical **ret) {
    struct lineage *l = SC_CONTAINER_OF(r, struct lineage, rewriter);
    const struct sc_relation *own = n->op == SC_L_RELATION ? n->relation.rel : NULL;
    struct sc_file_index *index = NULL;
    struct sc_fingerprint f;
    *ret = NULL;
    if (!own || !own->backing.table)
        return NULL;
    SC_TRY(sc_fingerprint(n, NULL, NULL, &f));
    l->versions += own->is_versioned ? own->backing.hash : 0;
    l->files += own->backing.index || own->backing.deferred ? 0 : f.files;
    for (size_t i = 0; i < l->entry->inputs.n && index != own->backing.index; i++)
        if (sc_digest_eq(l->entry->inputs.v[i].scan, f.plan))
            index = l->entry->inputs.v[i].index;
    if (!index || index == own->backing.index)
        return NULL;
    struct sc_relation *cached = SC_NEW(r->a, struct sc_relation);
    SC_TRY_ALLOC(cached);
    *cached = *own;
    cached->backing.index = index;
    l->has_other_files |= sc_file_index_differs(index, own->backing.index);
    return scan_of(r->a, n, cached, n->relation.columns, ret);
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
    *m = (struct match){n, entry};
    return sc_map_put(w->x->a, &w->matches, SC_ADDRESS_KEY(m->node), m) ? NULL : sc_error_no_memory();
}

static struct sc_error *read_cached(struct rewrite *w, const struct match *m, const struct sc_relation **ret) {
    struct sc_run *x = w->x;
    const struct sc_logical *plan = m->node;
    struct lineage l = {{x->a, use_cached_files, .enters_subplans = true}, m->entry};
    struct sc_dataset *d;
    if (m->entry->inputs.n)
        SC_TRY(sc_rewrite(&l.rewriter, plan, &plan));
    uint64_t files = l.files;
    SC_TRY(sc_cache_dataset(x, m->entry, plan, l.versions, &files, &d));
    if (!d)
        return NULL;
    if (l.has_other_files || files != l.files)
        sc_warn(x->s->env.warner,
                "The query uses rows that were cached from " SC_STR_FMT "%s, where it has found other files. To read "
                "the current files, use REFRESH TABLE, refreshByPath or unpersist.",
                SC_STR_ARG(sc_uri_without_query(m->entry->inputs.v->roots.v[0])),
                m->entry->inputs.n > 1 ? " and elsewhere" : "");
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
    if (rel)
        return scan_of(w->x->a, n, rel, NULL, ret);
    if (n->op == SC_L_RELATION && n->relation.rel->backing.index)
        return sc_file_index_scan(w->x, n, ret);
    if (leaf)
        SC_TRY(sc_dataset_read(w->x, leaf, NULL, w->mode, &rel));
    else if (w->action)
        SC_TRY(sc_action_read(w->action, w->x, n, w->mode, &rel));
    return rel ? scan_of(w->x->a, n, rel, leaf ? n->relation.columns : NULL, ret) : NULL;
}

static struct sc_error *bind(struct sc_run *x, const struct sc_logical *plan, enum sc_read_mode mode, bool is_lineage,
                             const struct sc_logical **ret) {
    struct sc_cache *c = x->s->env.runner->cache;
    struct rewrite w = {
        {x->a, use_dataset, .enters_subplans = true}, x, mode, .action = sc_action_find(c, x->r->cancel)};
    struct sc_fingerprint f;
    *ret = plan;
    if (!sc_cache_is_empty(c))
        SC_TRY(sc_fingerprint_in(sc_plan_of_statement(x, plan).time_zone, plan, note_match, &w, &f));
    if (is_lineage)
        sc_map_remove(&w.matches, SC_ADDRESS_KEY(plan));
    bool reads_datasets = is_lineage || w.matches.live || w.action || (c && atomic_load(&c->has_leaves));
    return reads_datasets ? sc_rewrite(&w.rewriter, plan, ret) : NULL;
}

struct sc_error *sc_datasets_bind(struct sc_run *x, const struct sc_logical *plan, enum sc_read_mode mode,
                                  const struct sc_logical **ret) {
    if (mode == SC_READ_FILL) /* else it is only explained */
        sc_run_note_reads(x, plan);
    return bind(x, plan, mode, false, ret);
}

struct sc_error *sc_datasets_bind_below(struct sc_run *x, const struct sc_logical *plan, enum sc_read_mode mode,
                                        const struct sc_logical **ret) {
    if (mode == SC_READ_FILL) /* else it is only explained */
        sc_run_note_reads(x, plan);
    return bind(x, plan, mode, true, ret);
}
