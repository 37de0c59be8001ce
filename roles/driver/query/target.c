#include "target.h"

#include "roles/driver/compiler/optimizer/optimizer.h"
#include "roles/driver/session/analyze.h"
#include "roles/driver/tables/provider.h"

struct table_files {
    struct sc_map all, read; /* by path */
};

struct census {
    struct sc_run *x;
    struct sc_map tables; /* by name */
};

static bool has_files(const struct sc_logical *n) {
    const struct sc_relation *r = n->op == SC_L_RELATION ? n->relation.rel : NULL;
    return r && (r->backing.deferred || r->n_files);
}

/* `n` has its splits. */
static struct sc_error *add_paths(struct sc_arena *a, const struct sc_logical *n, struct sc_map *to) {
    for (uint32_t i = 0; i < n->n_children; i++)
        SC_TRY(add_paths(a, n->children[i], to));
    if (n->op != SC_L_RELATION)
        return NULL;
    const struct sc_relation *r = n->relation.rel;
    for (uint32_t i = 0; i < (n->relation.splits ? n->relation.n_splits : r->n_files); i++) {
        const struct sc_split *split = n->relation.splits     ? &n->relation.splits[i]
                                       : r->files[i].n_splits ? r->files[i].splits
                                                              : NULL;
        if (split && !sc_map_put(a, to, split->path, to))
            return sc_error_no_memory();
    }
    return NULL;
}

static struct sc_error *count_all(struct sc_opt *o, const struct sc_logical *n, void *census,
                                  const struct sc_logical **ret) {
    struct census *c = census;
    *ret = n;
    if (!has_files(n) || sc_map_get(&c->tables, n->relation.rel->name))
        return NULL;
    struct table_files *files = SC_NEW(o->a, struct table_files);
    if (!files || !sc_map_put(o->a, &c->tables, n->relation.rel->name, files))
        return sc_error_no_memory();
    SC_TRY(sc_run_plan_scans(c->x, &n));
    return add_paths(o->a, n, &files->all);
}

/* Those that only subqueries name. */
static struct sc_error *count_others(struct sc_opt *o, struct census *c) {
    for (size_t i = 0; i < c->x->facts.n; i++) {
        const struct sc_fact fact = c->x->facts.v[i];
        const struct sc_ast_rel table = {SC_R_RELATION, .depth = 1, .relation = fact.relation};
        const struct sc_logical *plan;
        if (fact.kind != SC_FACT_RELATION || sc_map_get(&c->tables, fact.relation->name))
            continue;
        SC_TRY(sc_run_analyze(c->x, &(struct sc_ast_query){.depth = 2, .body = &table}, &plan));
        SC_TRY(sc_opt_map_plan(o, plan, count_all, c, &plan));
    }
    return NULL;
}

static struct sc_error *count_read(struct census *c, const struct sc_logical *n) {
    const struct sc_logical *scan = n->op == SC_L_FILTER ? n->children[0] : n;
    struct table_files *files = has_files(scan) ? sc_map_get(&c->tables, scan->relation.rel->name) : NULL;
    for (uint32_t i = 0; !files && i < n->n_children; i++)
        SC_TRY(count_read(c, n->children[i]));
    if (!files)
        return NULL;
    SC_TRY(sc_run_plan_scans(c->x, &n));
    return add_paths(c->x->a, n, &files->read);
}

struct sc_error *sc_explain_target(struct sc_run *x, const char *target, const struct sc_logical *analyzed,
                                   const char **ret) {
    const struct sc_logical *plan;
    struct census c = {x};
    struct sc_buf b = {0};
    struct sc_str text;
    struct sc_opt o;
    SC_TRY(sc_opt_init(&o, x->a, &x->env, analyzed));
    SC_TRY(sc_opt_map_plan(&o, analyzed, count_all, &c, &plan));
    const uint32_t n_direct = c.tables.n;
    SC_TRY(count_others(&o, &c));
    SC_TRY(sc_optimize(x->a, analyzed, &x->env, &plan)); /* without caches and shared subplans, which hide scans */
    SC_TRY(count_read(&c, plan));
    sc_put_fmt(&b, "\n== Target ==\n%s\n", target);
    const size_t without_files = b.n;
    for (uint32_t i = 0; i < c.tables.n; i++) {
        const struct table_files *files = c.tables.entries[i].value;
        const uint32_t n_read = files->read.n, n = SC_MAX(files->all.n, n_read);
        if (i < n_direct || n_read) /* else it was only looked up, as the target is */
            sc_put_fmt(&b, "%s" SC_STR_FMT ": %u of %u read, %u skipped\n",
                       b.n == without_files ? "\n== Files ==\n" : "", SC_STR_ARG(c.tables.entries[i].key), n_read, n,
                       n - n_read);
    }
    SC_TRY(sc_buf_finish(&b, x->a, &text));
    *ret = text.p;
    return NULL;
}
