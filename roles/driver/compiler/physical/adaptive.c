/* The planner's entry, and its iterations while a query runs (stages.h). */
#include "physical.h"
#include "roles/common/conf/flag.h"
#include "roles/common/conf/java.h"
#include "roles/common/plan/optimizations.h"
#include "roles/driver/compiler/barrier.h"
#include "roles/driver/compiler/python.h"

#define STAGES_PER_NODE 4u     /* at most: two exchanges for each input of a join */
#define NODE_WEIGHT 8u         /* a node costs the planner as much as so many columns */
#define REPLANNING_MAX 400000u /* columns that all iterations together may lower: it bounds their time and memory */
#define BROADCAST_SHARE 16     /* of an executor's memory */

struct replanner {
    struct sc_adaptive adaptive; /* first: what the scheduler sees */
    const struct sc_logical *plan;
    struct sc_opt o;
    struct sc_compile_env env;
    struct sc_python_session python;
    struct sc_topology topology;
    struct sc_submissions submissions;
    uint32_t iterations_left, excluded;
    uint64_t seed;
    bool writes;
    struct sc_write write;
    struct sc_buckets buckets;
};

/* ---- settings ---- */

static void read_broadcast_limits(const struct sc_conf *conf, struct sc_cluster_settings *s) {
    const int64_t unset = INT64_MIN;
    int64_t estimated = sc_conf_size(conf, sc_conf_info(SC_K_BROADCAST_THRESHOLD)->key, unset);
    int64_t measured = sc_conf_size(conf, "spark.sql.adaptive.autoBroadcastJoinThreshold", unset);
    s->estimated_limit = sc_conf_int(conf, SC_K_BROADCAST_THRESHOLD);
    s->measured_limit = measured == unset ? s->estimated_limit : measured;
    bool is_chosen = estimated != unset || measured != unset;
    s->cheaper_limit = is_chosen ? -1 : sc_conf_executor_share(conf) / BROADCAST_SHARE;
}

static struct sc_task_sizing read_sizing(const struct sc_conf *conf, bool is_adaptive) {
    int64_t skew_bytes = sc_conf_size(conf, "spark.sql.adaptive.skewJoin.skewedPartitionThresholdInBytes", -1);
    return (struct sc_task_sizing){
        .file_bytes = (uint64_t)sc_conf_int(conf, SC_K_MAX_PARTITION_BYTES),
        .min_bytes = (uint64_t)sc_conf_int(conf, SC_K_MIN_PARTITION_BYTES),
        .max_bytes = (uint64_t)sc_conf_int(conf, SC_K_ADVISORY_PARTITION_BYTES),
        .no_coalescing = !is_adaptive || !sc_conf_flag(conf, "spark.sql.adaptive.coalescePartitions.enabled", true),
        .size_first = !sc_conf_flag(conf, "spark.sql.adaptive.coalescePartitions.parallelismFirst", true),
        .skew_bytes = skew_bytes < 0 ? 0 : (uint64_t)SC_MAX(skew_bytes, 1),
        .skew_factor = sc_conf_real(conf, "spark.sql.adaptive.skewJoin.skewedPartitionFactor", 5),
    };
}

static uint32_t read_excluded(const struct sc_compile_env *env) {
    uint32_t excluded = 0;
#define SC_OPTIMIZATION(id, name, doc) excluded |= (uint32_t)sc_opt_is_excluded(env, name) << SC_OPTIMIZE_##id;
#include "roles/common/plan/optimizations.def"
#undef SC_OPTIMIZATION
    return excluded;
}

static struct sc_cluster_settings read_settings(const struct sc_conf *conf) {
    struct sc_cluster_settings s = {.is_adaptive = sc_conf_flag(conf, "spark.sql.adaptive.enabled", true)};
    s.sizing = read_sizing(conf, s.is_adaptive);
    read_broadcast_limits(conf, &s);
    s.splits_skew = s.is_adaptive && sc_conf_flag(conf, "spark.sql.adaptive.skewJoin.enabled", true);
    int64_t keys = sc_conf_size(conf, "spark.sql.optimizer.runtime.bloomFilter.maxNumItems", 4000000);
    if (sc_conf_flag(conf, "spark.sql.optimizer.runtime.bloomFilter.enabled", true))
        s.filter_keys_max = (uint64_t)SC_MAX(keys, 0);
    s.filter_scan_bytes =
        sc_conf_size(conf, "spark.sql.optimizer.runtime.bloomFilter.applicationSideScanSizeThreshold", -1);
    return s;
}

/* ---- iterations ---- */

static struct sc_error *iterate(struct sc_planner *p, const struct sc_logical *plan) {
    p->settings = read_settings(p->env->conf);
    SC_TRY(sc_physical_draft(p, plan));
    uint32_t result = (uint32_t)p->drafts.n - 1;
    SC_TRY(sc_physical_add_runtime_filters(p, result));
    return sc_physical_submit(p, result);
}

static struct sc_error *advance(struct sc_adaptive *adaptive, const struct sc_conf *conf,
                                const struct sc_stage_output *outputs) {
    struct replanner *r = SC_CONTAINER_OF(adaptive, struct replanner, adaptive);
    struct sc_submissions *s = &r->submissions;
    for (size_t i = 0; i < s->stages.n; i++)
        if (!s->outputs[i].is_complete) /* a stage that is recomputed keeps the size that plans have been made with */
            s->outputs[i] = outputs[i];
    r->env.conf = conf;
    do {
        struct sc_planner p = {
            .o = r->o, .env = &r->env, .topology = r->topology, .submissions = s, .excluded = r->excluded};
        p.seed = r->seed;
        s->is_last = r->iterations_left-- <= 1;
        s->is_outdated = false;
        SC_TRY(iterate(&p, r->plan));
    } while (s->is_outdated);
    struct sc_query *q = &adaptive->submitted;
    q->n_stages = (uint32_t)s->stages.n;
    if (q->stages[q->n_stages - 1].output != SC_OUT_RESULT)
        return NULL;
    return r->writes ? sc_plan_write(r->o.a, &r->write, &r->buckets, q) : NULL;
}

/* The session may change while the job runs. Its settings come with each call; the rest is copied. */
static bool copy_env(struct sc_arena *a, const struct sc_compile_env *env, struct replanner *r) {
    r->env = (struct sc_compile_env){.now_us = env->now_us, .seed = env->seed};
    r->o.env = &r->env;
    if (env->time_zone)
        r->env.time_zone = sc_arena_strdup(a, env->time_zone);
    if (env->local_properties && !(r->env.local_properties = sc_arena_strdup(a, env->local_properties)))
        return false;
    if (env->python) {
        r->python.id = sc_arena_str(a, env->python->id);
        r->python.record = sc_arena_str(a, env->python->record);
        r->env.python = &r->python;
    }
    return (!env->time_zone || r->env.time_zone) && (!env->python || (r->python.id.p && r->python.record.p));
}

/* `p` has planned by estimates. */
static struct sc_error *make_adaptive(const struct sc_planner *p, const struct sc_logical *plan, struct sc_query *q) {
    struct sc_arena *a = p->o.a;
    uint64_t iterations = REPLANNING_MAX / (p->n_columns + (uint64_t)p->n_lowered * NODE_WEIGHT);
    if (p->seed && !sc_choose_below(p->seed, SC_CHOICE_REPLANNING, 0, 3))
        iterations = sc_choose_below(p->seed, SC_CHOICE_ITERATIONS, 0, 6);
    if (!p->settings.is_adaptive || q->n_stages < 2 || iterations < 2 ||
        !sc_optimizes(p->excluded, SC_OPTIMIZE_REPLANNING))
        return NULL;
    struct replanner *r = SC_NEW(a, struct replanner);
    SC_TRY_ALLOC(r);
    *r = (struct replanner){.plan = plan, .o = p->o, .topology = p->topology, .iterations_left = (uint32_t)iterations};
    r->excluded = p->excluded;
    r->seed = p->seed;
    uint32_t max_stages = p->n_lowered * STAGES_PER_NODE + SC_KEY_STAGES_MAX + 1;
    struct sc_submissions *s = &r->submissions;
    s->n_attributes = p->submissions->n_attributes;
    s->stages.v = SC_NEW_N(a, struct sc_stage, max_stages);
    s->stages.cap = max_stages;
    s->outputs = SC_NEW_N(a, struct sc_stage_output, max_stages);
    if (!s->stages.v || !s->outputs || !copy_env(a, p->env, r))
        return sc_error_no_memory();
    r->adaptive = (struct sc_adaptive){advance, {.stages = s->stages.v, .out = q->out}, max_stages};
    q->adaptive = &r->adaptive;
    return NULL;
}

void sc_physical_defer_write(struct sc_adaptive *adaptive, const struct sc_write *w, const struct sc_buckets *b) {
    struct replanner *r = SC_CONTAINER_OF(adaptive, struct replanner, adaptive);
    r->writes = true;
    r->write = *w;
    r->buckets = *b;
}

/* Its tasks are a stage of their own, even on one executor. */
static bool has_barrier(const struct sc_logical *n) {
    for (uint32_t i = 0; i < n->n_children; i++)
        if (has_barrier(n->children[i]))
            return true;
    return sc_logical_is_barrier(n);
}

struct sc_error *sc_plan_physical(struct sc_arena *a, const struct sc_logical *plan, const struct sc_compile_env *env,
                                  const struct sc_topology *topology, struct sc_query *ret) {
    struct sc_planner p = {.env = env,
                           .topology = *topology,
                           .gang = topology->executors <= 1 && !has_barrier(plan),
                           .excluded = read_excluded(env)};
    SC_TRY(sc_opt_init(&p.o, a, env, plan));
    if (p.gang) {
        SC_TRY(sc_physical_draft(&p, plan));
        *ret = (struct sc_query){.n_stages = 1, .stages = &p.drafts.v->stage, .out = p.drafts.v->stage.root->out};
        return NULL;
    }
    struct sc_submissions all = {.n_attributes = p.o.next_id, .is_last = true};
    p.submissions = &all;
    p.seed = sc_choices_seed(env->conf, plan);
    SC_TRY(iterate(&p, plan));
    *ret = (struct sc_query){.n_stages = (uint32_t)all.stages.n, .stages = all.stages.v};
    ret->out = all.stages.v[all.stages.n - 1].root->out;
    return make_adaptive(&p, plan, ret);
}
