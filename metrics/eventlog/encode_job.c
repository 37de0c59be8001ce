/* Jobs and stages. encoder.h explains why a job's lines are held back. */
#include "base/vec.h"
#include "encoder.h"

enum {
    HELD_BYTES_MAX = 8 << 20, /* of all jobs */
    OPERATORS_MAX = 100,      /* of a stage; each is an RDD of the DAG */
};

struct stage {
    struct sc_stage_info info;    /* in the job's arena */
    struct sc_task_metrics total; /* of the current attempt */
    uint32_t attempt;
    bool is_submitted;
    bool is_listed;   /* by the job's start */
    bool has_own_job; /* which has not ended yet */
};

struct sc_logged_job {
    struct sc_logged_job *next;
    struct sc_arena arena;
    uint32_t id;
    uint64_t start_unix_ms;
    struct sc_buf properties; /* members of an object, without its braces */
    SC_VEC(struct stage) stages;
    struct sc_buf held;
    sc_ms release_at; /* SC_NEVER: it is released */
    bool has_ended;
};

static struct stage *find_stage(const struct sc_logged_job *job, uint32_t id) {
    for (size_t i = job->stages.n; i-- > 0;)
        if (job->stages.v[i].info.stage == id)
            return &job->stages.v[i];
    return NULL;
}

static bool copy_info(struct sc_arena *arena, const struct sc_stage_info *from, struct sc_stage_info *to) {
    uint32_t skipped = from->n_operators - SC_MIN(from->n_operators, (uint32_t)OPERATORS_MAX);
    uint32_t *parents = SC_NEW_N(arena, uint32_t, from->n_parents);
    const char **operators = SC_NEW_N(arena, const char *, from->n_operators - skipped);
    const char *name = sc_arena_strdup(arena, from->name ? from->name : "");
    if (!parents || !operators || !name)
        return false;
    for (uint32_t i = 0; i < from->n_parents; i++)
        parents[i] = from->parents[i];
    for (uint32_t i = skipped; i < from->n_operators; i++)
        if (!(operators[i - skipped] = sc_arena_strdup(arena, from->operators[i] ? from->operators[i] : "")))
            return false;
    *to = (struct sc_stage_info){
        from->stage, from->n_tasks, name, parents, from->n_parents, operators, from->n_operators - skipped,
        from->slots};
    return true;
}

/* NULL: out of memory. */
static struct stage *keep_stage(struct sc_logged_job *job, const struct sc_stage_info *info) {
    struct stage *stage = find_stage(job, info->stage);
    if (!stage)
        stage = sc_vec_push(&job->arena, &job->stages, (struct stage){0});
    if (!job->stages.v)
        job->stages.n = 0;
    return stage && copy_info(&job->arena, info, &stage->info) ? stage : NULL;
}

/* ---- stages as JSON ---- */

/* The operators of a stage end at one id, so that its consumers can name its output without knowing it. */
static uint32_t output_rdd(uint32_t stage) {
    return stage % (INT32_MAX / OPERATORS_MAX) * OPERATORS_MAX + OPERATORS_MAX - 1;
}

/* Spark's page cannot draw an edge from a stage that the job does not list. */
static void put_input_rdds(struct sc_buf *out, const struct sc_logged_job *job, const struct stage *stage) {
    for (uint32_t i = 0; stage->is_listed && i < stage->info.n_parents; i++) {
        const struct stage *parent = find_stage(job, stage->info.parents[i]);
        if (!parent || !parent->is_listed || !parent->info.n_operators)
            continue;
        sc_json_uint(out, NULL, output_rdd(parent->info.stage));
    }
}

static void put_rdd(struct sc_buf *out, const struct sc_logged_job *job, const struct stage *stage, uint32_t position) {
    uint32_t id = output_rdd(stage->info.stage) - (stage->info.n_operators - 1 - position);
    struct sc_buf scope = {0};
    sc_json_open(&scope, NULL, '{');
    sc_json_quoted_uint(&scope, "id", id);
    sc_log_put_string(&scope, "name", stage->info.operators[position]);
    sc_json_close(&scope, '}');
    sc_json_open(out, NULL, '{');
    sc_json_uint(out, "RDD ID", id);
    sc_json_str(out, "Scope", (struct sc_str){(const char *)scope.p, scope.n});
    out->failed |= scope.failed;
    sc_buf_free(&scope);
    sc_log_put_string(out, "Name", stage->info.operators[position]);
    sc_json_uint(out, "Number of Partitions", stage->info.n_tasks);
    sc_json_open(out, "Parent IDs", '[');
    if (position)
        sc_json_uint(out, NULL, id - 1);
    else
        put_input_rdds(out, job, stage);
    sc_json_close(out, ']');
    sc_json_string(out, "Callsite", "");
    sc_json_open(out, "Storage Level", '{');
    sc_json_bool(out, "Use Disk", false);
    sc_json_bool(out, "Use Memory", false);
    sc_json_bool(out, "Deserialized", false);
    sc_json_uint(out, "Replication", 1);
    sc_json_close(out, '}');
    sc_json_uint(out, "Number of Cached Partitions", 0);
    sc_json_uint(out, "Memory Size", 0);
    sc_json_uint(out, "Disk Size", 0);
    sc_json_close(out, '}');
}

static void put_stage_info(struct sc_buf *out, const struct sc_logged_job *job, const struct stage *stage,
                           uint32_t attempt) {
    sc_json_uint(out, "Stage ID", stage->info.stage);
    sc_json_string(out, "Details", "");
    sc_json_uint(out, "Stage Attempt ID", attempt);
    sc_log_put_string(out, "Stage Name", stage->info.name);
    sc_json_uint(out, "Number of Tasks", stage->info.n_tasks);
    sc_json_open(out, "Parent IDs", '[');
    for (uint32_t i = 0; i < stage->info.n_parents; i++)
        sc_json_uint(out, NULL, stage->info.parents[i]);
    sc_json_close(out, ']');
    sc_json_open(out, "RDD Info", '[');
    for (uint32_t i = 0; i < stage->info.n_operators; i++)
        put_rdd(out, job, stage, i);
    sc_json_close(out, ']');
}

/* ---- jobs as JSON ---- */

static void put_properties(struct sc_buf *out, const struct sc_logged_job *job, bool is_parent) {
    sc_json_open(out, "Properties", '{');
    sc_json_splice(out, &job->properties);
    if (is_parent)
        sc_json_quoted_uint(out, SC_LOG_PARENT_JOB_PROPERTY, job->id);
    sc_json_close(out, '}');
}

static uint32_t own_job(const struct stage *stage) {
    return SC_LOG_STAGE_JOBS + stage->info.stage % SC_LOG_STAGE_JOBS;
}

/* Of the listed stages, or of the job that shows `only` that one. */
static void put_job_start(struct sc_buf *out, const struct sc_logged_job *job, const struct stage *only,
                          uint64_t unix_ms) {
    const struct stage *stages = only ? only : job->stages.v;
    size_t n_stages = only ? 1 : job->stages.n;
    sc_log_begin(out, sc_event_name(SC_EV_JOB_START));
    sc_json_uint(out, "Job ID", only ? own_job(only) : job->id);
    sc_json_uint(out, "Submission Time", unix_ms);
    sc_json_open(out, "Stage Infos", '[');
    for (size_t i = 0; i < n_stages; i++) {
        if (!only && !stages[i].is_listed)
            continue;
        sc_json_open(out, NULL, '{');
        put_stage_info(out, job, &stages[i], only ? only->attempt : 0);
        sc_json_close(out, '}');
    }
    sc_json_close(out, ']');
    sc_json_open(out, "Stage IDs", '[');
    for (size_t i = 0; i < n_stages; i++)
        if (only || stages[i].is_listed)
            sc_json_uint(out, NULL, stages[i].info.stage);
    sc_json_close(out, ']');
    put_properties(out, job, only != NULL);
    sc_log_end(out);
}

static void put_job_end(struct sc_buf *out, uint32_t id, const struct sc_error *error, uint64_t unix_ms) {
    sc_log_begin(out, sc_event_name(SC_EV_JOB_END));
    sc_json_uint(out, "Job ID", id);
    sc_json_uint(out, "Completion Time", unix_ms);
    sc_json_open(out, "Job Result", '{');
    sc_json_string(out, "Result", error ? "JobFailed" : "JobSucceeded");
    if (error) {
        sc_json_open(out, "Exception", '{');
        sc_json_literal(out, "Stack Trace", "[]");
        sc_log_put_message(out, "Message", error);
        sc_json_close(out, '}');
    }
    sc_json_close(out, '}');
    if (error) {
        sc_json_open(out, "sparkc", '{');
        sc_json_uint(out, "job", id);
        sc_log_put_error(out, error);
        sc_json_close(out, '}');
    }
    sc_log_end(out);
}

static void encode_properties(struct sc_buf *out, const struct sc_event *event) {
    const struct sc_job_info *info = event->job_info ? event->job_info : &(struct sc_job_info){0};
    sc_log_put_string(out, "spark.scheduler.pool", info->pool ? info->pool : "default");
    sc_log_put_optional(out, "spark.job.description", event->text);
    sc_log_put_optional(out, "spark.jobGroup.id", info->group);
    if (event->execution)
        sc_json_quoted_uint(out, "spark.sql.execution.id", event->execution - SC_LOG_FIRST_EXECUTION);
    struct sc_buf tags = {0};
    for (uint32_t i = 0; i < info->n_tags; i++)
        sc_put_fmt(&tags, "%s%s", i ? "," : "", info->tags[i] ? info->tags[i] : "");
    if (tags.n && !tags.failed)
        sc_log_put_string(out, "spark.job.tags", (const char *)tags.p);
    sc_buf_free(&tags);
}

/* ---- holding back ---- */

/* A stage that may still run is listed only if its number of tasks is known; one that never ran, if it was planned. */
static void release(struct sc_log_encoder *encoder, struct sc_logged_job *job) {
    if (job->release_at == SC_NEVER)
        return;
    for (size_t i = 0; i < job->stages.n; i++) {
        struct stage *stage = &job->stages.v[i];
        stage->is_listed = stage->is_submitted || stage->info.n_tasks || (job->has_ended && stage->info.n_operators);
    }
    put_job_start(&encoder->lines, job, NULL, job->start_unix_ms);
    sc_put_bytes(&encoder->lines, job->held.p, job->held.n);
    encoder->held_bytes -= job->held.n;
    sc_buf_free(&job->held);
    job->release_at = SC_NEVER;
}

sc_ms sc_log_encoder_release(struct sc_log_encoder *encoder, sc_ms now) {
    for (struct sc_logged_job *job = encoder->jobs; job; job = job->next) {
        if (job->release_at <= now)
            release(encoder, job);
        else if (job->release_at != SC_NEVER)
            return job->release_at;
    }
    return SC_NEVER;
}

static void free_job(struct sc_logged_job *job) {
    sc_buf_free(&job->properties);
    sc_buf_free(&job->held);
    sc_arena_free(&job->arena);
    free(job);
}

void sc_log_encoder_free(struct sc_log_encoder *encoder) {
    for (struct sc_logged_job *job; (job = encoder->jobs); free_job(job))
        encoder->jobs = job->next;
    sc_buf_free(&encoder->lines);
    encoder->held_bytes = 0;
}

/* ---- events ---- */

static bool start_job(struct sc_log_encoder *encoder, const struct sc_event *event, sc_ms now,
                      struct sc_logged_job **ret) {
    struct sc_logged_job *job = calloc(1, sizeof *job);
    if (!job)
        return false;
    job->id = event->job;
    job->start_unix_ms = (uint64_t)(encoder->epoch_ms + event->at);
    job->release_at = now + encoder->hold_ms;
    encode_properties(&job->properties, event);
    bool is_whole = !job->properties.failed;
    for (uint32_t i = 0; is_whole && event->job_info && i < event->job_info->n_stages; i++)
        is_whole = keep_stage(job, &event->job_info->stages[i]);
    if (is_whole)
        *ret = job;
    else
        free_job(job);
    return is_whole;
}

static void end_job(struct sc_log_encoder *encoder, struct sc_logged_job *job, const struct sc_event *event) {
    uint64_t unix_ms = (uint64_t)(encoder->epoch_ms + event->at);
    job->has_ended = true;
    release(encoder, job);
    for (size_t i = 0; i < job->stages.n; i++)
        if (job->stages.v[i].has_own_job)
            put_job_end(&encoder->lines, own_job(&job->stages.v[i]), event->error, unix_ms);
    put_job_end(&encoder->lines, job->id, event->error, unix_ms);
    free_job(job);
}

static void submit_stage(struct sc_buf *out, struct sc_logged_job *job, const struct sc_event *event,
                         uint64_t unix_ms) {
    struct stage *stage = find_stage(job, event->stage);
    if (!stage || event->stage_info) {
        struct sc_stage_info info = event->stage_info ? *event->stage_info : (struct sc_stage_info){0};
        info.stage = event->stage;
        stage = keep_stage(job, &info);
    }
    if (!stage) {
        out->failed = true;
        return;
    }
    stage->info.n_tasks = (uint32_t)event->count;
    stage->total = (struct sc_task_metrics){0};
    stage->attempt = event->attempt;
    stage->is_submitted = true;
    if (job->release_at == SC_NEVER && !stage->is_listed && !stage->has_own_job) {
        put_job_start(out, job, stage, unix_ms);
        stage->has_own_job = true;
    }
    sc_log_begin(out, sc_event_name(event->type));
    sc_json_open(out, "Stage Info", '{');
    put_stage_info(out, job, stage, event->attempt);
    sc_json_uint(out, "Submission Time", unix_ms);
    sc_json_close(out, '}');
    put_properties(out, job, false);
    sc_json_open(out, "sparkc", '{');
    sc_json_uint(out, "job", job->id);
    sc_json_uint(out, "slots", stage->info.slots);
    sc_json_close(out, '}');
    sc_log_end(out);
}

static void complete_stage(struct sc_buf *out, const struct sc_logged_job *job, const struct sc_event *event,
                           uint64_t unix_ms) {
    struct stage unknown = {.info.stage = event->stage}, *stage = find_stage(job, event->stage);
    if (!stage)
        stage = &unknown;
    sc_log_begin(out, sc_event_name(event->type));
    sc_json_open(out, "Stage Info", '{');
    put_stage_info(out, job, stage, event->attempt);
    sc_json_uint(out, "Submission Time", unix_ms - (uint64_t)event->ms);
    sc_json_uint(out, "Completion Time", unix_ms);
    if (event->error)
        sc_log_put_message(out, "Failure Reason", event->error);
    sc_log_put_accumulables(out, NULL, &stage->total);
    sc_json_close(out, '}');
    sc_json_open(out, "sparkc", '{');
    sc_json_uint(out, "job", event->job);
    sc_json_uint(out, "bytes", event->bytes);
    sc_json_uint(out, "rows", event->rows);
    sc_log_put_error(out, event->error);
    sc_json_close(out, '}');
    sc_log_end(out);
    if (stage->has_own_job && !event->error) {
        put_job_end(out, own_job(stage), NULL, unix_ms);
        stage->has_own_job = false;
    }
}

static void encode_in_job(struct sc_log_encoder *encoder, struct sc_logged_job *job, const struct sc_event *event) {
    struct sc_buf *out = job->release_at == SC_NEVER ? &encoder->lines : &job->held;
    uint64_t unix_ms = (uint64_t)(encoder->epoch_ms + event->at);
    size_t held_before = job->held.n;
    if (event->type == SC_EV_STAGE_SUBMITTED) {
        submit_stage(out, job, event, unix_ms);
    } else if (event->type == SC_EV_STAGE_COMPLETED) {
        complete_stage(out, job, event, unix_ms);
    } else if (event->type == SC_EV_TASK_PROGRESS || event->type == SC_EV_JOB_PROGRESS) {
        sc_log_put_progress(out, event, unix_ms);
    } else {
        struct stage *stage = find_stage(job, event->stage);
        sc_log_put_task(out, event, encoder->epoch_ms, stage ? &stage->total : &(struct sc_task_metrics){0});
    }
    encoder->held_bytes += job->held.n - held_before;
    encoder->lines.failed |= out->failed;
    if (encoder->held_bytes > HELD_BYTES_MAX)
        release(encoder, job);
}

void sc_log_encode_scheduling(struct sc_log_encoder *encoder, const struct sc_event *event, sc_ms now) {
    struct sc_logged_job **link = &encoder->jobs;
    while (*link && (*link)->id != event->job)
        link = &(*link)->next;
    struct sc_logged_job *job = *link;
    if (event->type == SC_EV_JOB_START) {
        encoder->lines.failed |= !job && !start_job(encoder, event, now, link);
    } else if (event->type == SC_EV_JOB_END) {
        if (job) {
            *link = job->next;
            end_job(encoder, job, event);
        }
    } else if (job) {
        encode_in_job(encoder, job, event);
    } else if (event->type != SC_EV_STAGE_SUBMITTED) { /* a task or stage may end after its job */
        encode_in_job(encoder, &(struct sc_logged_job){.release_at = SC_NEVER}, event);
    }
}
