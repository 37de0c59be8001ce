#include "base/condition.h"
#include "private.h"
#include "ranges.h"
#include "repair.h"
#include "reuse.h"
#include "roles/common/conf/storage.h"
#include "roles/common/plan/plan.h"
#include "roles/driver/compiler/optimizer/properties/properties.h"
#include "roles/driver/compiler/pinning/pinning.h"
#include "roles/driver/session/analyze.h"
#include "roles/driver/tables/provider.h"
#include "snapshot.h"

#define ATTEMPTS_MAX 8u /* in a row that lose datasets and get no further */
#define WAIT_MS 20      /* cancel tokens wake nobody */
#define IDENTITY "identity"

static void release(struct sc_shared *shared) {
    struct sc_dataset *d = (struct sc_dataset *)shared;
    if (d->snapshot)
        sc_dataset_emit_removed(d);
    sc_shared_unref(d->snapshot);
    sc_shared_unref(d->source);
    sc_error_free(d->owner.failure);
    if (d->storage) /* what cannot be removed stays, as in Spark */
        sc_error_free(d->storage->remove(d->storage->self, sc_str_c(d->retention.directory)));
    pthread_cond_destroy(&d->changed);
    pthread_mutex_destroy(&d->lock);
}

static struct sc_error *describe(struct sc_dataset *d, uint32_t number, struct sc_str name,
                                 const struct sc_schema *schema) {
    struct sc_arena *a = &d->shared.mem;
    const char *id = sc_arena_printf(a, "rdd_%" PRIu32, number);
    struct sc_field *fields = SC_NEW_N(a, struct sc_field, schema->n);
    if (!id || !fields)
        return sc_error_no_memory();
    for (uint32_t i = 0; i < schema->n; i++) {
        const struct sc_field *f = &schema->fields[i];
        fields[i] = (struct sc_field){sc_arena_str(a, f->name), sc_type_copy(a, f->type), f->nullable,
                                      sc_arena_str(a, f->comment), sc_arena_str(a, f->metadata)};
        if (!fields[i].name.p || !fields[i].type || !fields[i].comment.p || !fields[i].metadata.p)
            return sc_error_no_memory();
    }
    d->number = number;
    d->identity = (struct sc_option){SC_STR(IDENTITY), sc_str_c(id)};
    d->leaf = (struct sc_relation){
        .name = name.n ? sc_arena_str(a, name) : sc_str_c(id),
        .format = SC_STR(SC_DATASET_FORMAT),
        .options = &d->identity,
        .n_options = 1,
        .schema = {schema->n, fields},
    };
    SC_TRY_ALLOC(d->leaf.name.p);
    return NULL;
}

struct sc_error *sc_dataset_new(struct sc_cache *c, struct sc_str name, const struct sc_schema *schema,
                                struct sc_dataset **ret) {
    struct sc_dataset *d = sc_shared_new(sizeof *d, release);
    SC_TRY_ALLOC(d);
    pthread_mutex_init(&d->lock, NULL);
    sc_cond_init(&d->changed);
    d->runner = c->runner;
    d->retention.level = SC_RETAIN_MEMORY;
    struct sc_error *e = describe(d, atomic_fetch_add(&c->next_dataset, 1), name, schema);
    if (e)
        sc_shared_unref(d);
    else
        *ret = d;
    return e;
}

struct sc_dataset *sc_dataset_of_leaf(const struct sc_relation *r) {
    if (!sc_str_eqc(r->format, SC_DATASET_FORMAT) || r->n_options != 1 || !sc_str_eqc(r->options->key, IDENTITY))
        return NULL;
    return SC_CONTAINER_OF(r->options, struct sc_dataset, identity);
}

static bool is_hopeless(struct sc_losses *l, uint64_t progress) {
    if (progress > l->furthest)
        *l = (struct sc_losses){progress};
    return ++l->n_in_vain >= ATTEMPTS_MAX;
}

bool sc_dataset_should_retry(struct sc_error **e, struct sc_losses *losses) {
    if (!*e || (*e)->cls != SC_E_DATASET_LOST)
        return false;
    const char *finished = sc_error_param(*e, SC_STR("finishedTasks"));
    if (is_hopeless(losses, finished ? strtoull(finished, NULL, 10) : 0))
        return false;
    sc_error_free(*e);
    *e = NULL;
    return true;
}

/* ---- planning the job that fills it ---- */

static struct sc_error *estimate(struct sc_run *x, const struct sc_logical *optimized, struct sc_fill *fill) {
    struct sc_opt o;
    SC_TRY(sc_opt_init(&o, x->a, &x->env, optimized));
    fill->rows = sc_stats_rows(&o, optimized);
    SC_TRY_ALLOC(fill->distinct = SC_NEW_N(x->a, uint64_t, optimized->n_out));
    sc_stats_count_distinct(&o, optimized, fill->distinct);
    return sc_opt_take_error(&o);
}

/* The statement holds the source, whose plan it goes on with. */
static struct sc_error *analyze_source(struct sc_run *x, struct sc_dataset *d, const struct sc_logical **ret) {
    pthread_mutex_lock(&d->lock);
    struct sc_dataframe *source = d->source ? sc_shared_ref(d->source) : NULL;
    pthread_mutex_unlock(&d->lock);
    *ret = NULL;
    if (!source)
        return NULL;
    SC_TRY(sc_hold_add(&x->r->hold, source));
    const struct sc_ast_query *q = sc_dataframe_query(x->a, source);
    SC_TRY_ALLOC(q);
    return sc_run_analyze(x, q, ret);
}

static struct sc_error *optimize(struct sc_run *x, const struct sc_dataset *d, const struct sc_logical *plan,
                                 enum sc_read_mode mode, struct sc_fill *fill, const struct sc_logical **ret) {
    const struct sc_logical *lineage = *ret = plan;
    if (d->lineage != SC_LINEAGE_SUBPLAN) {
        const bool is_plan = d->lineage == SC_LINEAGE_PLAN || d->lineage == SC_LINEAGE_OWNER;
        SC_TRY((is_plan ? sc_datasets_bind_below : sc_datasets_bind)(x, plan, mode, &plan));
        SC_TRY(sc_pin_inputs(x->a, &x->env, &plan));
        if (is_plan)
            SC_TRY(sc_pin_result(x->a, &x->env, lineage, &plan, &fill->n_pinned));
        SC_TRY(sc_reuse_optimize(x, plan, mode, ret, NULL));
    }
    return estimate(x, *ret, fill);
}

/* A stage whose tasks carry the driver's chunks to the executors. */
static struct sc_error *plan_upload(struct sc_arena *a, const struct sc_dataset *d, struct sc_query *ret) {
    const struct sc_schema *schema = &d->leaf.schema;
    struct sc_stage *stage = SC_NEW(a, struct sc_stage);
    struct sc_plan *scan = SC_NEW(a, struct sc_plan);
    struct sc_option *option = SC_NEW(a, struct sc_option);
    uint32_t *columns = SC_NEW_N(a, uint32_t, schema->n);
    const char *n_columns = sc_arena_printf(a, "%" PRIu32, schema->n);
    if (!stage || !scan || !option || !columns || !n_columns)
        return sc_error_no_memory();
    for (uint32_t i = 0; i < schema->n; i++)
        columns[i] = i;
    *option = (struct sc_option){SC_STR(SC_DATASET_COLUMNS), sc_str_c(n_columns)};
    *scan = (struct sc_plan){.op = SC_OP_SCAN, .out = *schema, .est_rows = (double)d->leaf.analyzed_rows};
    scan->scan = (struct sc_scan){
        .format = d->leaf.format,
        .options = option,
        .n_options = 1,
        .table = *schema,
        .columns = columns,
        .splits = d->chunk_splits,
        .n_splits = d->n_chunk_splits,
        .name = d->leaf.name,
    };
    *stage = (struct sc_stage){.root = scan, .output = SC_OUT_RESULT, .n_partitions = 1, .determinate = true};
    *ret = (struct sc_query){1, stage, *schema};
    return NULL;
}

/* A dataset's splits are left out: its scan has the layout, which stays while partitions move. */
static void put_splits(struct sc_buf *b, const struct sc_plan *p) {
    for (uint32_t i = 0; p->op == SC_OP_SCAN && !sc_plan_is_dataset_scan(p) && i < p->scan.n_splits; i++)
        sc_split_encode(b, &p->scan.splits[i]);
    for (uint32_t i = 0; i < p->n_children; i++)
        put_splits(b, p->children[i]);
}

/* Unless its partitions are stated or pinned, a round-robin repartitioning counts the rows of a task, and another job
 * may divide the splits differently. A dataset that was repaired may have its rows in another order. */
static bool depends_on_job(const struct sc_plan *p) {
    bool does = false;
    for (uint32_t i = 0; p->op == SC_OP_PROJECT && i < p->out.n; i++)
        does |= sc_expr_is_positional(p->project.exprs[i]);
    const struct sc_plan *source = sc_plan_morsel_source(p);
    does = does && (sc_plan_is_dataset_scan(source) || (!source->is_pinned && !sc_plan_partition_count(source)));
    for (uint32_t i = 0; i < p->n_children && !does; i++)
        does = depends_on_job(p->children[i]);
    return does;
}

/* A task can be repeated on its own if its input will be the same. */
static struct sc_error *set_digest(struct sc_fill *fill) {
    const struct sc_query *q = &fill->query;
    for (uint32_t i = 0; i < q->n_stages; i++)
        if (q->stages[i].gang ||
            (i + 1 < q->n_stages && (!q->stages[i].determinate || depends_on_job(q->stages[i].root))))
            return NULL;
    struct sc_buf b = {0};
    struct sc_error *e = NULL;
    for (uint32_t i = 0; i < q->n_stages && !e; i++) {
        e = sc_stage_encode(&b, &q->stages[i]);
        put_splits(&b, q->stages[i].root);
        for (uint32_t k = 0; k < q->stages[i].n_splits && !sc_plan_reads_dataset(q->stages[i].root); k++)
            sc_split_encode(&b, &q->stages[i].splits[k]);
    }
    if (!e && b.failed)
        e = sc_error_no_memory();
    if (!e)
        fill->digest = sc_digest_of(b.p, b.n);
    sc_buf_free(&b);
    return e;
}

static bool is_repeatable(const struct sc_dataset_snapshot *s) {
    return s && !sc_digest_eq(s->digest, (struct sc_digest){0});
}

static struct sc_error *plan_stages(struct sc_run *x, const struct sc_logical *plan, const struct sc_topology *topology,
                                    enum sc_read_mode mode, struct sc_query *ret) {
    SC_TRY(sc_run_plan_scans(x, &plan));
    SC_TRY(sc_run_sample_ranges(x, topology, mode, false, &plan));
    return sc_plan_physical(x->a, plan, &x->env, topology, ret);
}

struct sc_error *sc_dataset_plan_as_is(struct sc_run *x, const struct sc_logical *optimized, struct sc_query *ret) {
    struct sc_runner *runner = x->s->env.runner;
    struct sc_topology topology;
    SC_TRY(runner->topology(runner, &x->s->conf, x->r->cancel, &topology));
    return plan_stages(x, optimized, &topology, SC_READ_AS_IS, ret);
}

/* `old`: a snapshot whose plan is wanted again, so the job is planned for the executors of that time; or NULL. */
static struct sc_error *plan_fill(struct sc_run *x, const struct sc_dataset *d, const struct sc_logical *plan,
                                  const struct sc_dataset_snapshot *old, struct sc_fill *ret) {
    *ret = (struct sc_fill){0};
    if (d->lineage != SC_LINEAGE_CHUNKS)
        SC_TRY(optimize(x, d, plan, SC_READ_FILL, ret, &plan));
    SC_TRY(d->runner->topology(d->runner, &x->s->conf, x->r->cancel, &ret->topology));
    if (old)
        ret->topology = old->topology;
    if (d->lineage == SC_LINEAGE_CHUNKS)
        SC_TRY(plan_upload(x->a, d, &ret->query));
    else
        SC_TRY(plan_stages(x, plan, &ret->topology, SC_READ_FILL, &ret->query));
    return set_digest(ret);
}

/* ---- filling and repairing ---- */

struct state {                            /* of a dataset, as one statement has seen it */
    struct sc_dataset_snapshot *snapshot; /* the statement holds it */
    bool *lost;                           /* by shard */
    uint32_t n_lost;
};

/* A shard without rows cannot be lost. */
static struct sc_error *count_lost(struct sc_arena *a, struct state *s) {
    for (uint32_t i = 0; i < s->snapshot->n_shards; i++) {
        struct sc_manifest m;
        if (!s->lost[i])
            continue;
        SC_TRY(sc_manifest_decode(a, s->snapshot->shards[i].manifest, &m));
        s->lost[i] = m.n_partitions > 0;
        s->n_lost += s->lost[i];
    }
    return NULL;
}

static struct sc_error *look(struct sc_run *x, struct sc_dataset *d, struct state *ret) {
    pthread_mutex_lock(&d->lock);
    *ret = (struct state){.snapshot = d->snapshot ? sc_shared_ref(d->snapshot) : NULL};
    pthread_mutex_unlock(&d->lock);
    if (!ret->snapshot)
        return NULL;
    SC_TRY(sc_hold_add(&x->r->hold, ret->snapshot));
    if (d->retention.level == SC_RETAIN_FILES)
        return NULL;
    SC_TRY_ALLOC(ret->lost = SC_NEW_N(x->a, bool, ret->snapshot->n_shards));
    SC_TRY(d->runner->find_lost(d->runner, ret->snapshot->shards, ret->snapshot->n_shards, ret->lost));
    return count_lost(x->a, ret);
}

static bool is_complete(const struct state *s) {
    return s->snapshot && !s->n_lost;
}

static struct sc_error *ask_for_lost(struct sc_arena *a, const struct state *s, struct sc_retain_job *job) {
    struct sc_task_share *shares = SC_NEW_N(a, struct sc_task_share, s->snapshot->n_shards);
    SC_TRY_ALLOC(shares);
    for (uint32_t i = 0; i < s->snapshot->n_shards; i++)
        shares[i] = s->snapshot->shards[i].share;
    job->shares = shares;
    job->wanted = s->lost;
    job->n_shares = s->snapshot->n_shards;
    return NULL;
}

void sc_dataset_wait(struct sc_dataset *d) {
    sc_cond_wait_for(&d->changed, &d->lock, WAIT_MS);
}

static struct sc_error *begin_filling(struct sc_dataset *d, const struct sc_cancel *cancel) {
    struct sc_error *e = NULL;
    pthread_mutex_lock(&d->lock);
    while (d->is_filling && !(e = sc_cancel_check(cancel)))
        sc_dataset_wait(d);
    if (!e)
        d->is_filling = true;
    pthread_mutex_unlock(&d->lock);
    return e;
}

/* `snapshot` NULL: the dataset stays as it is. */
static void end_filling(struct sc_dataset *d, struct sc_dataset_snapshot *snapshot) {
    pthread_mutex_lock(&d->lock);
    struct sc_dataset_snapshot *replaced = snapshot ? d->snapshot : NULL;
    if (snapshot)
        d->snapshot = snapshot;
    d->is_filling = false;
    pthread_cond_broadcast(&d->changed);
    pthread_mutex_unlock(&d->lock);
    sc_shared_unref(replaced);
}

struct computation {
    struct sc_dataset *dataset;
    struct sc_arena *a;
    const struct sc_dataset_snapshot *seen; /* what it is to replace */
    struct sc_fill fill;
    struct sc_retain_job job;
    struct sc_job_repair repair;
    bool is_overtaken;
    struct sc_retained retained; /* zero if another statement has been faster */
};

static struct sc_error *retain(struct computation *c, const struct sc_conf *conf) {
    const struct sc_dataset *d = c->dataset;
    struct sc_conf with_options = {.below = conf};
    struct sc_error *e = sc_retention_options_put(&with_options, d->options, d->n_options);
    c->job.conf = d->n_options ? &with_options : conf;
    if (!e)
        e = d->runner->retain(d->runner, &c->job, c->a, &c->retained);
    c->job.conf = NULL;
    sc_conf_free(&with_options);
    return e;
}

/* Needs nothing of the session, so whoever waits here for another statement cannot be in that one's way. */
static struct sc_error *run_once(const struct sc_conf *conf, void *arg) {
    struct computation *c = arg;
    struct sc_dataset *d = c->dataset;
    struct sc_dataset_snapshot *snapshot = NULL;
    struct sc_error *e = NULL;
    SC_TRY(begin_filling(d, c->job.cancel));
    c->is_overtaken = d->snapshot != c->seen;
    if (!c->is_overtaken) {
        e = retain(c, conf);
        if (!e && !c->repair.job)
            e = sc_snapshot_new(d, &c->fill, &c->retained, c->job.n_shares ? c->seen : NULL, &snapshot);
    }
    if (snapshot)
        sc_dataset_emit_updated(d, snapshot);
    end_filling(d, snapshot);
    return e;
}

static void abandon(struct computation *c, const struct sc_conf *conf) {
    struct sc_runner *runner = c->dataset->runner;
    struct sc_retained retained;
    c->repair.answer = (struct sc_relocation){.has_failed = true};
    c->job.conf = conf;
    struct sc_error *e = runner->retain(runner, &c->job, c->a, &retained);
    if (!e)
        runner->drop(runner, retained.stage);
    sc_error_free(e);
}

/* A repair needs the session, which another statement may keep while it waits for this dataset. So the dataset is not
 * being filled in that time, and such a statement fills it itself. */
static struct sc_error *run_with_repairs(struct sc_run *x, struct computation *c) {
    struct sc_runner *runner = x->s->env.runner;
    struct sc_error *e;
    c->job.origin.repair = x->datasets.n ? &c->repair : NULL;
    do {
        if (c->repair.job)
            c->fill.has_reordered_input |= sc_repair_inputs(x, &c->repair);
        e = runner->yield ? runner->yield(runner, &x->s->conf, run_once, c) : run_once(&x->s->conf, c);
    } while (!e && c->repair.job && !c->is_overtaken);
    if (c->repair.job)
        abandon(c, &x->s->conf);
    return e;
}

/* Runs the tasks of the lost shards if they are sure to return the same rows as before, and else all tasks; or none, if
 * another statement has been faster. */
static struct sc_error *compute(struct sc_run *x, struct sc_dataset *d, const struct sc_logical *plan,
                                const struct state *s) {
    const struct sc_dataset_snapshot *old = is_repeatable(s->snapshot) ? s->snapshot : NULL;
    struct computation c = {.dataset = d, .a = x->a, .seen = s->snapshot};
    c.job = (struct sc_retain_job){
        .query = &c.fill.query,
        .origin = {x->owner, sc_arena_printf(x->a, "Compute " SC_STR_FMT, SC_STR_ARG(d->leaf.name))},
        .cancel = x->r->cancel,
        .retention = d->retention,
    };
    SC_TRY_ALLOC(c.job.origin.description);
    SC_TRY(plan_fill(x, d, plan, old, &c.fill));
    if (old && sc_digest_eq(old->digest, c.fill.digest))
        SC_TRY(ask_for_lost(x->a, s, &c.job));
    SC_TRY(run_with_repairs(x, &c));
    if (x->on_job && c.retained.figures)
        x->on_job(x, &c.fill.query, c.retained.figures, c.retained.n_figures);
    return NULL;
}

static struct sc_error *loss_error(const struct sc_dataset *d, const struct state *s, bool has_lineage) {
    uint32_t shard = 0;
    if (!s->snapshot)
        return SC_ERR(INTERNAL_ERROR, {"message", "A dataset has neither rows nor a lineage."});
    while (!s->lost[shard])
        shard++;
    if (!has_lineage)
        return SC_ERR(CHECKPOINT_LOST, {"rddBlockId", SC_F(SC_STR_FMT "_%" PRIu32, SC_STR_ARG(d->leaf.name), shard)});
    return SC_ERR(DATASET_LOST, {"name", SC_F(SC_STR_FMT, SC_STR_ARG(d->leaf.name))},
                  {"partition", SC_F("%" PRIu32, shard)},
                  {"executor", SC_F("%" PRIu32, s->snapshot->shards[shard].executor)});
}

static void forget_source(struct sc_dataset *d) {
    pthread_mutex_lock(&d->lock);
    struct sc_dataframe *source = d->source;
    d->source = NULL;
    pthread_mutex_unlock(&d->lock);
    sc_shared_unref(source);
}

/* An executor may be lost before the job that it took part in has ended, so each job is followed by another look. */
static struct sc_error *complete(struct sc_run *x, struct sc_dataset *d, const struct sc_logical *plan,
                                 struct state *s) {
    if (d->lineage == SC_LINEAGE_DATAFRAME && !plan) {
        SC_TRY(analyze_source(x, d, &plan));
        SC_TRY(look(x, d, s));
        if (!plan && !is_complete(s))
            return loss_error(d, s, false);
    }
    for (struct sc_losses of_inputs = {0}, of_own = {0}; !is_complete(s);) {
        const bool is_reader = d->lineage == SC_LINEAGE_OWNER && !plan;
        struct sc_error *e = is_reader ? sc_dataset_ask_owner(x, d) : compute(x, d, plan, s);
        if (e && (d->lineage == SC_LINEAGE_SUBPLAN || !sc_dataset_should_retry(&e, &of_inputs)))
            return e;
        SC_TRY(look(x, d, s));
        if (s->n_lost && is_hopeless(&of_own, s->snapshot->n_shards - s->n_lost))
            return loss_error(d, s, true);
    }
    if (!d->keeps_source)
        forget_source(d);
    return NULL;
}

static struct sc_error *estimated_relation(struct sc_run *x, struct sc_dataset *d, const struct sc_logical *plan,
                                           const struct sc_relation **ret) {
    struct sc_relation *r = SC_NEW(x->a, struct sc_relation);
    struct sc_fill fill = {0};
    SC_TRY_ALLOC(r);
    *r = d->leaf;
    r->n_options = 0;
    *ret = r;
    if (d->lineage == SC_LINEAGE_DATAFRAME)
        SC_TRY(analyze_source(x, d, &plan));
    if (!plan)
        return NULL;
    SC_TRY(optimize(x, d, plan, SC_READ_AS_IS, &fill, &plan));
    r->analyzed_rows = (uint64_t)SC_MIN(fill.rows, (double)INT64_MAX);
    r->distinct = fill.distinct;
    return NULL;
}

struct sc_error *sc_dataset_read(struct sc_run *x, struct sc_dataset *d, const struct sc_logical *plan,
                                 enum sc_read_mode mode, const struct sc_relation **ret) {
    struct state s;
    SC_TRY(sc_hold_add(&x->r->hold, sc_shared_ref(d))); /* a snapshot borrows its name and schema */
    SC_TRY(look(x, d, &s));
    if (mode == SC_READ_AS_IS && !s.snapshot)
        return estimated_relation(x, d, plan, ret);
    if (mode == SC_READ_FILL && !is_complete(&s))
        SC_TRY(complete(x, d, plan, &s));
    if (mode == SC_READ_FILL)
        SC_TRY_ALLOC(sc_vec_push(x->a, &x->datasets, ((struct sc_dataset_use){d, plan, s.snapshot})));
    *ret = &s.snapshot->relation;
    return NULL;
}

struct sc_error *sc_dataset_repair(struct sc_run *x, struct sc_dataset *d, const struct sc_logical *plan,
                                   const struct sc_dataset_snapshot **ret) {
    struct state s;
    SC_TRY(look(x, d, &s));
    if (!is_complete(&s))
        SC_TRY(complete(x, d, plan, &s));
    *ret = s.snapshot;
    return NULL;
}
