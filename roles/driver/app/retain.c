/* Jobs whose rows stay with the executors: the runner's `retain`, `drop` and `find_lost`. */
#include "private.h"
#include "survey.h"
#include "roles/common/plan/explain.h"

static struct sc_error *copy_shards(const struct sc_job_result *result, struct sc_arena *a, struct sc_retained *ret) {
    ret->n_shards = result->n_parts;
    SC_TRY_ALLOC(ret->shards = SC_NEW_N(a, struct sc_retained_shard, result->n_parts));
    for (uint32_t i = 0; i < result->n_parts; i++) {
        const struct sc_job_part *part = &result->parts[i];
        struct sc_retained_shard *shard = &ret->shards[i];
        if (!part->n_blocks)
            continue;
        shard->id = (struct sc_shard_id){result->stage, result->stage_attempt, part->map, part->attempt};
        shard->executor = part->executor;
        shard->share = part->share;
        shard->manifest = sc_arena_str(a, part->blocks[0]);
        SC_TRY_ALLOC(shard->manifest.p);
    }
    return NULL;
}

static struct sc_error *copy_figures(const struct sc_job_result *result, struct sc_arena *a, struct sc_retained *ret) {
    SC_TRY_ALLOC(ret->figures = SC_NEW_N(a, struct sc_op_figures, result->n_figures));
    for (ret->n_figures = 0; ret->n_figures < result->n_figures; ret->n_figures++) {
        ret->figures[ret->n_figures] = result->figures[ret->n_figures];
        ret->figures[ret->n_figures].profile = NULL; /* it ends with the job */
    }
    return NULL;
}

struct sc_error *sc_app_retain(struct sc_runner *r, const struct sc_retain_job *job, struct sc_arena *a,
                               struct sc_retained *ret) {
    struct sc_app *app = SC_CONTAINER_OF(r, struct sc_app, runner);
    const struct sc_job_repair *repair = job->origin.repair;
    const bool resumes = repair && repair->job;
    struct wait *w = resumes ? repair->job : calloc(1, sizeof *w);
    SC_TRY_ALLOC(w);
    if (!resumes)
        *w = (struct wait){.query = job->query, .conf = job->conf, .origin = job->origin, .retain = job};
    struct sc_error *e = resumes ? sc_app_resume(app, w, job->conf, job->cancel) : sc_app_submit(app, w, job->cancel);
    if (repair && repair->job)
        return NULL;
    bool has_finished = !e;
    if (has_finished) {
        ret->stage = w->result->stage;
        e = copy_shards(w->result, a, ret);
        e = e ? e : copy_figures(w->result, a, ret);
    }
    sc_app_forget(app, w);
    if (e && has_finished)
        sc_app_drop(r, ret->stage);
    return e;
}

struct drop {
    struct sc_app *app;
    uint32_t stage;
};

static void drop_on_loop(void *arg) {
    struct drop *d = arg;
    sc_sched_drop_shards(sc_core_sched(d->app->core), d->stage);
    sc_app_flush(d->app);
    free(d);
}

void sc_app_drop(struct sc_runner *r, uint32_t stage) {
    struct drop *d = malloc(sizeof *d);
    if (!d)
        return; /* they go when the application ends */
    *d = (struct drop){SC_CONTAINER_OF(r, struct sc_app, runner), stage};
    if (!sc_loop_post(d->app->loop, drop_on_loop, d))
        free(d);
}

struct losses {
    const struct sc_retained_shard *shards;
    uint32_t n;
    bool *lost;
};

static void find_losses(struct sc_app *app, void *arg) {
    const struct losses *l = arg;
    for (uint32_t i = 0; i < l->n; i++)
        l->lost[i] = !sc_sched_holds_shards(sc_core_sched(app->core), l->shards[i].executor);
}

struct sc_error *sc_app_find_lost(struct sc_runner *r, const struct sc_retained_shard *shards, uint32_t n, bool *ret) {
    struct sc_app *app = SC_CONTAINER_OF(r, struct sc_app, runner);
    if (!app->o.master) {
        memset(ret, 0, n * sizeof *ret);
        return NULL;
    }
    return sc_app_survey(app, find_losses, &(struct losses){shards, n, ret});
}
