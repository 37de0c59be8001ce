#include "materialize.h"

#include "private.h"
#include "roles/common/proto/messages.h"
#include "roles/driver/compiler/analyzer/relation/origin.h"

/* ---- the owner ---- */

static struct sc_error *new_dataset(struct sc_run *x, const struct sc_schema *schema, struct sc_materialization *m) {
    struct sc_relation own = {.schema = *schema};
    const struct sc_relation *columns = &own;
    const bool has_origin = m->plan->n_out > schema->n;
    struct sc_cache *c;
    if (has_origin) {
        const struct sc_attr *origin = &m->plan->out[schema->n];
        SC_TRY(sc_relation_append_origin(x->a, (struct sc_field){origin->name, origin->type, true}, &columns));
    }
    SC_TRY(sc_cache_of(x->s, &c));
    SC_TRY(sc_dataset_new(c, SC_STR(""), &columns->schema, &m->dataset));
    SC_TRY(sc_hold_add(&m->df->hold, m->dataset));
    atomic_store(&c->has_leaves, true);
    m->dataset->lineage = SC_LINEAGE_OWNER;
    m->dataset->leaf.hidden.holds_origin = has_origin;
    return sc_session_analyze_leaf(x->s, m->df, &m->dataset->leaf, x->r->cancel);
}

struct sc_error *sc_materialize_begin(struct sc_run *x, const struct sc_logical *plan, const struct sc_schema *schema,
                                      struct sc_materialization *ret) {
    *ret = (struct sc_materialization){.plan = plan};
    SC_TRY(sc_dataframe_new(&ret->df));
    struct sc_error *e = new_dataset(x, schema, ret);
    if (e)
        sc_shared_unref(ret->df);
    else
        sc_materialize_run(x, ret);
    return e;
}

bool sc_materialize_is_wanted(const struct sc_materialization *m) {
    return atomic_load(&m->dataset->owner.is_wanted);
}

void sc_materialize_run(struct sc_run *x, const struct sc_materialization *m) {
    struct sc_dataset *d = m->dataset;
    const struct sc_relation *filled;
    struct sc_error *e = sc_dataset_read(x, d, m->plan, SC_READ_FILL, &filled);
    pthread_mutex_lock(&d->lock);
    sc_error_free(d->owner.failure);
    d->owner.failure = e;
    d->owner.is_failure_known = false;
    d->owner.n_runs++;
    atomic_store(&d->owner.is_wanted, false);
    pthread_cond_broadcast(&d->changed);
    pthread_mutex_unlock(&d->lock);
}

const struct sc_error *sc_materialize_failure(const struct sc_materialization *m) {
    return m->dataset->owner.failure; /* only this thread changes it */
}

struct sc_error *sc_materialize_end(struct sc_materialization *m) {
    struct sc_dataset *d = m->dataset;
    pthread_mutex_lock(&d->lock);
    struct sc_error *e = d->owner.failure && !d->owner.is_failure_known ? sc_error_copy(d->owner.failure) : NULL;
    d->owner.has_left = true;
    pthread_cond_broadcast(&d->changed);
    pthread_mutex_unlock(&d->lock);
    sc_shared_unref(m->df);
    return e;
}

struct sc_error *sc_materialize_once(struct sc_run *x, struct sc_str name, const struct sc_logical *plan,
                                     const struct sc_scratch_directory *scratch, const struct sc_relation **ret,
                                     uint64_t *ret_rows) {
    const struct sc_schema schema = {plan->n_out, SC_NEW_N(x->a, struct sc_field, plan->n_out)};
    const struct sc_relation *filled;
    struct sc_dataset *d;
    struct sc_cache *c;
    SC_TRY_ALLOC(schema.fields);
    for (uint32_t i = 0; i < schema.n; i++)
        schema.fields[i] = (struct sc_field){plan->out[i].name, plan->out[i].type, plan->out[i].nullable};
    SC_TRY(sc_cache_of(x->s, &c));
    SC_TRY(sc_dataset_new(c, name, &schema, &d));
    SC_TRY(sc_hold_add(&x->r->hold, d));
    atomic_store(&c->has_leaves, true);
    d->lineage = SC_LINEAGE_DATAFRAME; /* as a local checkpoint that has forgotten its source */
    if (scratch->path) {
        d->retention = (struct sc_retention){SC_RETAIN_FILES, scratch->path};
        d->options = scratch->options;
        d->n_options = scratch->n_options;
    }
    SC_TRY(sc_dataset_read(x, d, plan, SC_READ_FILL, &filled));
    *ret = &d->leaf;
    if (ret_rows)
        *ret_rows = filled->files->rows;
    return NULL;
}

/* ---- readers ---- */

struct request {
    struct sc_dataset *dataset;
    const struct sc_cancel *cancel;
};

/* With the lock. A failure that one reader has got may pass, so the next one has the plan run again. */
static struct sc_error *await_run(struct sc_dataset *d, const struct sc_cancel *cancel) {
    struct sc_dataset_owner *o = &d->owner;
    const uint64_t n_runs = o->n_runs;
    while (o->n_runs == n_runs && !o->has_left && (!o->failure || o->is_failure_known)) {
        SC_TRY(sc_cancel_check(cancel));
        atomic_store(&o->is_wanted, true);
        sc_dataset_wait(d);
    }
    o->is_failure_known = true;
    if (o->failure)
        return sc_error_copy(o->failure);
    if (o->n_runs != n_runs)
        return NULL;
    return SC_ERR(INVALID_ARGUMENT, {"what", "Cannot read the DataFrame of a past micro-batch"},
                  {"reason", "an executor that held its rows was lost after the function of foreachBatch had returned; "
                             "write the rows or checkpoint() them within the function"});
}

static struct sc_error *ask(const struct sc_conf *conf, void *request) {
    const struct request *r = request;
    (void)conf;
    pthread_mutex_lock(&r->dataset->lock);
    struct sc_error *e = await_run(r->dataset, r->cancel);
    pthread_mutex_unlock(&r->dataset->lock);
    return e;
}

struct sc_error *sc_dataset_ask_owner(struct sc_run *x, struct sc_dataset *d) {
    struct sc_runner *runner = x->s->env.runner;
    struct request r = {d, x->r->cancel};
    return runner->yield ? runner->yield(runner, &x->s->conf, ask, &r) : ask(NULL, &r);
}
