#include "action.h"

#include "private.h"
#include "roles/driver/compiler/optimizer/properties/properties.h"

struct sc_observed_input {
    struct sc_observed_input *next;
    const struct sc_expr *point;
    struct sc_dataset *dataset; /* with a reference */
    uint64_t files;             /* that it was first computed from */
};

void sc_action_begin(struct sc_action *action, struct sc_session *s, const struct sc_cancel *cancel) {
    struct sc_cache *c = s->env.runner->cache;
    *action = (struct sc_action){.cache = c, .cancel = cancel};
    if (!c)
        return;
    pthread_mutex_lock(&c->lock);
    action->next = c->actions;
    c->actions = action;
    pthread_mutex_unlock(&c->lock);
}

void sc_action_seal(struct sc_action *action) {
    action->is_sealed = true;
}

void sc_action_end(struct sc_action *action) {
    struct sc_cache *c = action->cache;
    if (!c)
        return;
    pthread_mutex_lock(&c->lock);
    struct sc_action **link = &c->actions;
    while (*link != action)
        link = &(*link)->next;
    *link = action->next;
    pthread_mutex_unlock(&c->lock);
    for (struct sc_observed_input *in = action->inputs; in; in = in->next)
        sc_shared_unref(in->dataset);
    sc_arena_free(&action->mem);
}

static struct sc_action *find(struct sc_cache *c, const struct sc_cancel *cancel) {
    if (!c)
        return NULL;
    pthread_mutex_lock(&c->lock);
    struct sc_action *action = c->actions;
    while (action && action->cancel != cancel)
        action = action->next;
    pthread_mutex_unlock(&c->lock);
    return action;
}

struct sc_action *sc_action_find(struct sc_cache *c, const struct sc_cancel *cancel) {
    struct sc_action *action = find(c, cancel);
    return action && action->points.n ? action : NULL;
}

struct sc_error *sc_action_observe(struct sc_session *s, const struct sc_cancel *cancel,
                                   const struct sc_dataframe *df) {
    struct sc_action *action = df->n_observations ? find(s->env.runner->cache, cancel) : NULL;
    for (uint32_t i = 0; action && i < df->n_observations; i++) {
        const struct sc_logical *n = df->observations[i].metrics->plan;
        while (n->op != SC_L_FILTER && n->n_children)
            n = n->children[0];
        if (n->op != SC_L_FILTER)
            return SC_ERR(INTERNAL_ERROR, {"message", "The metrics of an observation have no observed point."});
        SC_TRY_ALLOC(sc_vec_push(&action->mem, &action->points, n->filter.preds[0]));
    }
    return NULL;
}

/* ---- reading ---- */

static bool is_observed(const struct sc_action *action, const struct sc_logical *n) {
    for (size_t i = 0; n->op == SC_L_FILTER && n->filter.n_preds == 1 && i < action->points.n; i++)
        if (action->points.v[i] == n->filter.preds[0])
            return true;
    return false;
}

/* Later operations may have appended columns to the point that its input had projected away. */
static bool starts_with(const struct sc_schema *held, const struct sc_logical *n) {
    bool same = held->n >= n->n_out;
    for (uint32_t i = 0; same && i < n->n_out; i++)
        same = sc_str_eq(held->fields[i].name, n->out[i].name) && sc_type_eq(held->fields[i].type, n->out[i].type);
    return same;
}

static struct sc_error *new_input(struct sc_action *action, const struct sc_logical *n,
                                  struct sc_observed_input **ret) {
    struct sc_observed_input *in = SC_NEW(&action->mem, struct sc_observed_input);
    struct sc_field *fields = SC_NEW_N(&action->mem, struct sc_field, n->n_out);
    struct sc_fingerprint f;
    if (!in || !fields)
        return sc_error_no_memory();
    for (uint32_t i = 0; i < n->n_out; i++)
        fields[i] = (struct sc_field){n->out[i].name, n->out[i].type, n->out[i].nullable};
    SC_TRY(sc_fingerprint(n, NULL, NULL, &f));
    SC_TRY(sc_dataset_new(action->cache, SC_STR("observed rows"), &(struct sc_schema){n->n_out, fields}, &in->dataset));
    in->point = n->filter.preds[0];
    in->files = f.files;
    *ret = in;
    return NULL;
}

static struct sc_error *is_repeatable(const struct sc_observed_input *in, const struct sc_logical *n, bool *ret) {
    struct sc_fingerprint f;
    SC_TRY(sc_fingerprint(n, NULL, NULL, &f));
    *ret = sc_is_repeatable(n) && f.files == in->files;
    return NULL;
}

/* The point under a condition of its own, so that computing the dataset does not read the dataset. */
static struct sc_error *lineage_of(struct sc_arena *a, const struct sc_logical *n, const struct sc_logical **ret) {
    struct sc_logical *copy = SC_NEW(a, struct sc_logical);
    SC_TRY_ALLOC(*ret = copy);
    *copy = *n;
    SC_TRY_ALLOC(copy->filter.preds = SC_NEW(a, const struct sc_expr *));
    SC_TRY_ALLOC(copy->filter.preds[0] = sc_expr_bool(a, true));
    return NULL;
}

struct sc_error *sc_action_read(struct sc_action *action, struct sc_run *x, const struct sc_logical *n,
                                enum sc_read_mode mode, const struct sc_relation **ret) {
    struct sc_observed_input **in = &action->inputs;
    bool may_compute = true;
    *ret = NULL;
    if (!is_observed(action, n))
        return NULL;
    while (*in && ((*in)->point != n->filter.preds[0] || !starts_with(&(*in)->dataset->leaf.schema, n)))
        in = &(*in)->next;
    if (!*in && action->is_sealed) /* no rows have passed it: only the metrics want them */
        return NULL;
    if (!*in)
        SC_TRY(new_input(action, n, in));
    else if (action->is_sealed)
        SC_TRY(is_repeatable(*in, n, &may_compute));
    may_compute &= (*in)->dataset->leaf.schema.n == n->n_out;
    SC_TRY(lineage_of(x->a, n, &n));
    return sc_dataset_read(x, (*in)->dataset, n, may_compute ? mode : SC_READ_AS_IS, ret);
}
