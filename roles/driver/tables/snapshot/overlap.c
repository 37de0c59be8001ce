/* Whether a concurrent commit matters to a query. The query is optimized as if the table had only that commit's files,
 * so they are judged by the filters that its scans get. */
#include "private.h"
#include "roles/driver/compiler/optimizer/optimizer.h"

struct overlap {
    struct sc_provider provider; /* first */
    struct sc_str root;
    struct sc_data_files files;
    bool is_scanned, is_read;
};

bool sc_file_set_is_at(const struct sc_relation *r, struct sc_str root) {
    return r->is_versioned && sc_str_eq(r->backing.table->path, root);
}

static struct sc_error *skip(struct sc_run *x, const struct sc_scan_request *request, const struct sc_relation **ret) {
    struct sc_set_scan scan;
    *ret = request->relation->relation.rel;
    /* The variable of sc_file_set_would_read. */
    struct overlap *o = (struct overlap *)(uintptr_t)(*ret)->backing.provider;
    SC_TRY(sc_set_scan_begin(x, request, &scan));
    o->is_scanned = true;
    o->is_read |= scan.set.n_files > 0;
    return NULL;
}

static struct sc_error *substitute(struct sc_opt *opt, const struct sc_logical *n, void *arg,
                                   const struct sc_logical **ret) {
    const struct overlap *o = arg;
    *ret = n;
    if (n->op != SC_L_RELATION || !sc_file_set_is_at(n->relation.rel, o->root))
        return NULL;
    struct copy {
        struct sc_logical node;
        struct sc_relation relation;
        struct sc_file_set set;
    } *copy = SC_NEW(opt->a, struct copy);
    SC_TRY_ALLOC(copy);
    *copy = (struct copy){*n, *n->relation.rel, *(const struct sc_file_set *)n->relation.rel->backing.deferred};
    copy->set.files = o->files.v;
    copy->set.n_files = (uint32_t)o->files.n;
    copy->relation.backing.deferred = &copy->set;
    copy->relation.backing.provider = &o->provider;
    copy->node.relation.rel = &copy->relation;
    *ret = &copy->node;
    return NULL;
}

struct sc_error *sc_file_set_would_read(struct sc_run *x, const struct sc_logical *plan, struct sc_str root,
                                        struct sc_data_files files, bool *ret) {
    struct overlap o = {{.scan = sc_file_set_scan, .estimate = skip}, root, files};
    struct sc_opt opt;
    SC_TRY(sc_opt_init(&opt, x->a, &x->env, plan));
    if (opt.has_references)
        SC_TRY(sc_opt_expand_subplans(&opt, &plan));
    SC_TRY(sc_opt_run_rules(&opt, SC_RULES_REWRITE, &plan));
    SC_TRY(sc_opt_map_plan(&opt, plan, substitute, &o, &plan));
    SC_TRY(sc_run_estimate_scans(x, &opt, &plan));
    *ret = o.is_read || !o.is_scanned;
    return NULL;
}
