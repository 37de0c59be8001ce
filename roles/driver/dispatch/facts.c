/* Who answers each kind of request of the analyzer. */
#include "facts.h"

#include "roles/common/storage/storage.h"
#include "roles/driver/cache/file_index.h"
#include "roles/driver/commands/commands.h"
#include "roles/driver/compiler/needs.h"
#include "roles/driver/graph/graph.h"
#include "roles/driver/session/access/rights.h"
#include "roles/driver/session/languages/python_call.h"
#include "roles/driver/streaming/query.h"
#include "roles/driver/tables/files/remote.h"

#define FILE_BYTES_MAX ((uint64_t)16 << 20) /* of a file that goes with a plan */

/* A file that a function names, whole. One that cannot be read is told by the analyzer. */
static struct sc_error *read_bytes(struct sc_run *x, const struct sc_fact_request *what, struct sc_fact *ret) {
    *ret = (struct sc_fact){.what = *what};
    struct sc_error *e =
        sc_storage_read_file(x->a, x->reader.storage, what->parts[2], FILE_BYTES_MAX, x->r->cancel, &ret->bytes);
    ret->kind = e ? SC_FACT_ABSENT : SC_FACT_BYTES;
    sc_error_free(e);
    return sc_cancel_check(x->r->cancel);
}

static struct sc_error *call_python(struct sc_run *x, const struct sc_fact_request *what, struct sc_fact *ret) {
    *ret = (struct sc_fact){.what = *what, .kind = SC_FACT_BYTES};
    return sc_run_python_call(x, what->parts[1], what->parts[2], &ret->bytes);
}

static struct sc_error *run_graph_call(struct sc_run *x, const struct sc_fact_request *what, struct sc_fact *ret) {
    struct sc_dataframe *df;
    SC_TRY(sc_dataframe_new(&df));
    SC_TRY(sc_hold_add(&x->r->hold, df));
    x->s->exclusive++; /* the outer statement has borrowed from the session */
    struct sc_job_owner *outer = x->s->owner;
    x->s->owner = x->owner;
    struct sc_error *e = sc_graph_run_call(x->s, what->graph, x->r->cancel, df);
    x->s->owner = outer;
    x->s->exclusive--;
    *ret = (struct sc_fact){.what = *what, .kind = SC_FACT_BYTES, .resolved = df->resolved};
    return e;
}

static struct sc_error *find_table(struct sc_run *x, const struct sc_scope *scope, const struct sc_fact_request *what,
                                   struct sc_fact *ret) {
    *ret = (struct sc_fact){.what = *what};
    if (x->s->overlay)
        SC_TRY(x->s->overlay->find(x->s->overlay, x, ret));
    if (ret->kind == SC_FACT_ABSENT && what->is_stream)
        SC_TRY(sc_run_stream_fact(x, ret));
    return ret->kind == SC_FACT_ABSENT ? sc_catalog_fact(x->s->env.catalog, scope, x->a, &x->r->hold, what, ret) : NULL;
}

static struct sc_error *answer_each(struct sc_run *x, const struct sc_analysis *an) {
    struct sc_scope scope = x->scope;
    scope.open_arg = x; /* which may be a copy of the statement that began */
    for (uint32_t i = 0; i < an->n_needs; i++) {
        struct sc_fact f;
        const uint32_t n_held = x->r->hold.n;
        if (an->needs[i].is_routine)
            SC_TRY(sc_run_routine_fact(x, &an->needs[i], &f));
        else if (an->needs[i].graph)
            SC_TRY(run_graph_call(x, &an->needs[i], &f));
        else if (an->needs[i].is_python_call)
            SC_TRY(call_python(x, &an->needs[i], &f));
        else if (an->needs[i].is_bytes)
            SC_TRY(read_bytes(x, &an->needs[i], &f));
        else
            SC_TRY(find_table(x, &scope, &an->needs[i], &f));
        if (f.kind == SC_FACT_RELATION)
            SC_TRY(sc_file_index_attach(x, n_held, &f.relation));
        SC_TRY_ALLOC(sc_vec_push(x->a, &x->facts, f));
    }
    return NULL;
}

/* Tables and functions are checked when they have been found. */
static struct sc_error *check_request(const struct sc_run *x, const struct sc_fact_request *what) {
    if (what->is_python_call)
        return sc_run_check_server(x, SC_PRIVILEGE_RUN_CODE, "for Python and Java functions");
    return what->is_bytes && !what->graph ? sc_run_check_server(x, SC_PRIVILEGE_USE_PATHS, "to name a file") : NULL;
}

static struct sc_error *answer(struct sc_run *x, const struct sc_analysis *an) {
    for (uint32_t i = 0; i < an->n_needs; i++)
        SC_TRY(check_request(x, &an->needs[i]));
    if (!x->rights) /* it would reach storage before any check */
        SC_TRY(sc_catalog_probe(x->s->env.catalog, &x->scope, x->a, &x->r->hold, an->needs, an->n_needs));
    struct sc_error *e = answer_each(x, an);
    x->scope.probes = NULL; /* whatever is listed later must see what is there then */
    return e;
}

/* Also what the views among the answers need in turn. What is wrong with one is reported by the next analysis. */
struct sc_error *sc_run_find_facts(struct sc_run *x, const struct sc_analysis *an) {
    size_t first = x->facts.n;
    SC_TRY(answer(x, an));
    for (size_t i = first; i < x->facts.n; i++) {
        const struct sc_facts facts = {(uint32_t)x->facts.n, x->facts.v};
        struct sc_analysis more = {0};
        if (facts.v[i].kind == SC_FACT_VIEW && !facts.v[i].resolved)
            sc_error_free(sc_view_needs(x->a, &facts.v[i], &x->env, &facts, &more));
        SC_TRY(answer(x, &more));
    }
    return NULL;
}
