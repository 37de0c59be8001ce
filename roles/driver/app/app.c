#include "base/condition.h"
#include "net/loop/post.h"
#include "private.h"
#include "roles/common/column/sizes.h"
#include "roles/common/conf/java.h"
#include "survey.h"

#include <unistd.h>

/* ---- the loop's side -------------------------------------------------------------------------------------------------- */

static void publish(struct sc_app *a) {
    uint32_t up, expected, slots;
    sc_app_emit_start(a);
    sc_core_executors(a->core, &up, &expected, &slots);
    const bool has_master = !sc_app_is_standalone(a) || sc_standalone_has_master(sc_core_backend(a->core));
    pthread_mutex_lock(&a->lock);
    bool news = a->execs_up != up || a->execs_expected != expected || a->slots_each != slots || a->had_master < has_master;
    if (up && !a->execs_up) a->first_up = sc_now(sc_loop_clock(a->loop));
    a->execs_up = up;
    a->execs_expected = expected;
    a->slots_each = slots;
    a->had_master |= has_master;
    if (!a->app_id[0]) snprintf(a->app_id, sizeof a->app_id, "%s", sc_core_app_id(a->core));
    if (news) pthread_cond_broadcast(&a->changed);
    pthread_mutex_unlock(&a->lock);
}

void sc_app_flush(struct sc_app *a) {
    sc_peers_flush(&a->peers);
    publish(a);
}

static struct sc_when now(struct sc_app *a) { return sc_when(sc_loop_clock(a->loop)); }

static void on_message(void *arg, uint64_t peer, uint32_t type, const ProtobufCMessage *m) {
    struct sc_app *a = arg;
    if (type == SC_MSG_BarrierCall && !a->o.master && !a->ticks_locally && !a->ending) {
        a->ticks_locally = true;
        sc_timer_start(a->tick, 1000, 1000);
    }
    sc_app_emit_start(a);
    if (type == SC_MSG_FetchArtifact && sc_core_is_executor(a->core, peer))
        sc_app_serve_artifact(a, peer, (const Sc__FetchArtifact *)m);
    else if (type == SC_MSG_ResultBlocks && sc_core_is_executor(a->core, peer))
        sc_app_take_blocks(a, (const Sc__ResultBlocks *)m);
    else if (type == SC_MSG_StackSamples && sc_core_is_executor(a->core, peer))
        sc_app_take_samples(a, (const Sc__StackSamples *)m);
    else
        sc_core_message(a->core, now(a), peer, type, m);
    publish(a);
}

static void on_closed(void *arg, uint64_t peer, struct sc_error *why) {
    struct sc_app *a = arg;
    sc_error_free(why);
    if (a->executor_lost && !a->ending) { /* nothing replaces this process's executor, so jobs would wait forever */
        sc_roster_abort(sc_core_roster(a->core), a->executor_lost);
        a->executor_lost = NULL;
    }
    sc_core_closed(a->core, now(a), peer);
    publish(a);
    if (a->ending && !a->peers.n) sc_loop_stop(a->loop);
}

static void on_tick(void *arg) {
    struct sc_app *a = arg;
    sc_core_tick(a->core, now(a));
    if (sc_app_is_standalone(a)) sc_app_master_tick(a);
    sc_app_flush(a);
}

/* Whether the statement runs the job again depends on how far it came (sc_dataset_should_retry). */
static struct sc_error *add_progress(struct sc_app *a, uint32_t job, struct sc_error *loss) {
    struct sc_job_progress progress;
    uint64_t n_done = 0;
    sc_sched_progress(sc_core_sched(a->core), now(a).ms, job, &progress);
    for (uint32_t i = 0; i < progress.n_stages; i++) n_done += progress.stages[i].n_done;
    struct sc_error *e = SC_ERR(DATASET_LOST, {"name", sc_error_param(loss, SC_STR("name"))}, {"partition", sc_error_param(loss, SC_STR("partition"))},
                                {"executor", sc_error_param(loss, SC_STR("executor"))}, {"finishedTasks", SC_F("%" PRIu64, n_done)});
    sc_error_free(loss);
    return e;
}

/* Under a->lock. */
static struct wait *find_wait(struct sc_app *a, uint32_t job) {
    struct wait *w = a->waits;
    while (w && !(w->submitted && w->job == job)) w = w->next;
    return w ? w : a->submitting;
}

static void on_lacking_shards(void *arg, uint32_t job) {
    struct sc_app *a = arg;
    pthread_mutex_lock(&a->lock);
    find_wait(a, job)->lacks_shards = true;
    pthread_cond_broadcast(&a->changed);
    pthread_mutex_unlock(&a->lock);
}

/* The lock keeps the statement from releasing the job, and with it the query. */
static void on_progressed(void *arg, uint32_t job, bool is_milestone) {
    struct sc_app *a = arg;
    pthread_mutex_lock(&a->lock);
    struct wait *w = find_wait(a, job);
    if (w && !w->done) sc_app_emit_live_plan(a, w, is_milestone);
    pthread_mutex_unlock(&a->lock);
}

static void on_done(void *arg, uint32_t job, const struct sc_job_result *result, struct sc_error *why) {
    struct sc_app *a = arg;
    if (why && why->cls == SC_E_DATASET_LOST) why = add_progress(a, job, why);
    pthread_mutex_lock(&a->lock);
    struct wait *w = find_wait(a, job);
    if (w) {
        w->result = result;
        w->why = why;
        w->done = true;
        w->lacks_shards = false;
        pthread_cond_broadcast(&a->changed);
    }
    pthread_mutex_unlock(&a->lock);
    if (!w) sc_error_free(why);
}

static void on_removed(void *arg, struct sc_error *why) {
    struct sc_app *a = arg;
    pthread_mutex_lock(&a->lock);
    sc_error_free(a->removed);
    a->removed = why;
    pthread_cond_broadcast(&a->changed);
    pthread_mutex_unlock(&a->lock);
}

/* ---- the loop's thread -------------------------------------------------------------------------------------------------- */

static void *run_loop(void *arg) {
    struct sc_app *a = arg;
    sc_loop_run(a->loop);
    return NULL;
}

/* ---- starting and stopping -------------------------------------------------------------------------------------------- */

static struct sc_error *read_fault_settings(const struct sc_conf *c, struct sc_sched_limits *ret) {
    ret->inline_bytes = (uint32_t)sc_conf_int(c, SC_K_INLINE_RESULT_BYTES);
    ret->locality_wait_ms = sc_conf_int(c, sc_conf_str(c, SC_K_LOCALITY_WAIT_NODE) ? SC_K_LOCALITY_WAIT_NODE : SC_K_LOCALITY_WAIT);
    ret->exclusion = (struct sc_exclusion_limits){sc_conf_bool(c, SC_K_EXCLUDE_ENABLED) ? sc_conf_int(c, SC_K_EXCLUDE_TIMEOUT) : 0,
                                                  (uint32_t)sc_conf_int(c, SC_K_EXCLUDE_TASKS), (uint32_t)sc_conf_int(c, SC_K_EXCLUDE_EXECUTORS)};
    ret->speculation = (struct sc_speculation_limits){sc_conf_bool(c, SC_K_SPECULATION), sc_conf_double(c, SC_K_SPECULATION_MULTIPLIER),
                                                      sc_conf_double(c, SC_K_SPECULATION_QUANTILE), sc_conf_int(c, SC_K_SPECULATION_MIN_RUNTIME),
                                                      sc_conf_int(c, SC_K_SPECULATION_THRESHOLD)};
    if (!(ret->speculation.multiplier >= 0 && ret->speculation.multiplier <= 1e9))
        return SC_ERR(INVALID_ARGUMENT, {"what", "spark.speculation.multiplier"}, {"reason", "it must be from 0 to 1e9"});
    if (!(ret->speculation.quantile >= 0 && ret->speculation.quantile <= 1))
        return SC_ERR(INVALID_ARGUMENT, {"what", "spark.speculation.quantile"}, {"reason", "it must be from 0 to 1"});
    return NULL;
}

static uint32_t max_failures(const struct sc_app *a) {
    return a->o.max_failures ? a->o.max_failures : (uint32_t)sc_conf_int(a->o.conf, SC_K_TASK_MAX_FAILURES);
}

static struct sc_barrier_limits read_barrier_limits(const struct sc_app *a) {
    const struct sc_conf *c = a->o.conf;
    const sc_ms interval_ms = SC_MIN(sc_conf_int(c, SC_K_BARRIER_CHECK_INTERVAL), (sc_ms)INT32_MAX);
    const uint32_t fixed = sc_conf_bool(c, SC_K_DYNAMIC_ENABLED) ? 0 : (uint32_t)sc_conf_int(c, SC_K_EXECUTOR_INSTANCES);
    return (struct sc_barrier_limits){sc_conf_int(c, SC_K_BARRIER_SYNC_TIMEOUT), interval_ms * sc_conf_int(c, SC_K_BARRIER_CHECK_FAILURES),
                                      a->o.master ? fixed : 1};
}

static struct sc_error *make_core(struct sc_app *a) {
    const struct sc_conf *c = a->o.conf;
    struct sc_core_options o = {
        .limits = {.max_failures = max_failures(a), .max_stage_attempts = 4,
                   .fails_fast = a->o.fails_fast, .barrier = read_barrier_limits(a), .task_cpus = (uint32_t)sc_conf_int(c, SC_K_TASK_CPUS),
                   .max_partition_bytes = (uint64_t)sc_conf_int(c, SC_K_MAX_PARTITION_BYTES), .coalesce_bytes = (uint64_t)sc_conf_int(c, SC_K_ADVISORY_PARTITION_BYTES)},
        .bus = &a->bus, .warner = a->o.warner, .done = on_done, .lacks_shards = on_lacking_shards, .removed = on_removed, .arg = a};
    o.limits.merge = (struct sc_merge_limits){(uint64_t)SC_MAX(sc_conf_int(c, SC_K_SHUFFLE_MERGE_THRESHOLD), 0), (uint32_t)SC_SIZE(MERGE_SAVED_READS, 0)};
    SC_TRY(read_fault_settings(c, &o.limits));
    SC_TRY(sc_app_read_scaling(a, &o));
    o.heartbeat_timeout_ms = a->o.master ? sc_conf_int(c, SC_K_HEARTBEAT_TIMEOUT) : 0;
    if (sc_conf_bool(c, SC_K_IO_ENCRYPTION)) {
        SC_TRY(sc_cipher_init(&a->cipher, NULL));
        o.cipher = a->o.shuffle.cipher = &a->cipher;
    }
    SC_TRY(sc_app_read_pools(a));
    o.limits.fair = a->fair;
    o.progressed = on_progressed;
    SC_TRY(sc_core_new(&o, &a->core));
    sc_core_roster(a->core)->executor_memory = a->o.master ? (uint64_t)sc_conf_executor_share(c) : a->o.executor_memory_bytes;
    return sc_app_start_backend(a, &o);
}

static void flush_on_loop(void *arg) { sc_app_flush(arg); }

static struct sc_error *start(struct sc_app *a) {
    SC_TRY(sc_loop_new(&a->loop));
    const struct sc_when started = now(a);
    if (!a->o.master) snprintf(a->app_id, sizeof a->app_id, "local-%" PRId64, now(a).of_day / 1000);
    a->flush = (struct sc_hook){.fn = flush_on_loop, .arg = a};
    a->peers.message = on_message;
    a->peers.closed = on_closed;
    a->peers.arg = a;
    if (a->o.bus) a->bus = *a->o.bus;
    SC_TRY(sc_app_choose_backend(a));
    SC_TRY(sc_app_choose_addresses(a));
    if (a->o.master) SC_TRY(sc_app_cluster_start(a));
    SC_TRY(sc_app_event_log_start(a));
    SC_TRY(sc_app_web_start(a));
    SC_TRY(make_core(a));
    SC_TRY(sc_app_prepare_events(a, started));
    a->peers.outbox = sc_core_outbox(a->core);
    a->tick = sc_timer_new(a->loop, on_tick, a);
    SC_TRY_ALLOC(a->tick);
    if (!a->o.master) {
        uint64_t id;
        struct sc_link *mine = NULL, *theirs = NULL;
        a->executor_lost = SC_ERR(JOB_ABORTED, {"reason", "the local executor has stopped, because memory ran out or a message was too "
                                                          "large; start the application again"});
        SC_TRY(sc_pair_new(a->loop, &mine, &theirs));
        const struct sc_link_events *events = sc_peers_add(&a->peers, mine, &id);
        SC_TRY_ALLOC(events);
        sc_pair_listen(mine, events, mine->user);
        SC_TRY(a->o.start_executor(a->o.arg, a->loop, a->app_id, theirs));
    } else {
        sc_timer_start(a->tick, 0, 1000);
    }
    if (pthread_create(&a->thread, NULL, run_loop, a)) return SC_ERR(IO, {"action", "start"}, {"path", "the driver's thread"}, {"reason", "the system cannot create another thread"});
    a->running = true;
    return NULL;
}

static void stop_on_loop(void *arg) {
    struct sc_app *a = arg;
    sc_timer_stop(a->tick); /* it would look for a master again */
    sc_app_emit_end(a);
    sc_core_finish(a->core, a->stopping ? "FAILED" : "FINISHED");
    sc_peers_flush(&a->peers);
    if (!a->o.master) a->o.stop_executor(a->o.arg);
    a->ending = true;
    sc_peers_close_all(&a->peers); /* what was queued still goes out, within a second */
    if (!a->peers.n) sc_loop_stop(a->loop);
}

void sc_app_stop(struct sc_app *a, bool failed) {
    if (!a) return;
    if (a->running) {
        a->stopping = failed;
        struct sc_post stop = {.fn = stop_on_loop, .arg = a};
        if (!sc_loop_post_borrowed(a->loop, &stop)) sc_loop_stop(a->loop);
        pthread_join(a->thread, NULL);
    }
    sc_app_stop_backend(a, failed);
    sc_app_web_stop(a);
    sc_rpc_server_free(a->server);
    sc_timer_free(a->tick);
    sc_loop_free(a->loop);
    sc_peers_free(&a->peers);
    sc_core_free(a->core);
    sc_app_web_free(a);
    sc_app_event_log_close(a);
    sc_block_client_free(a->blocks);
    sc_keyring_unref(a->app_keys);
    sc_error_free(a->master_error);
    sc_error_free(a->executor_lost);
    sc_error_free(a->removed);
    sc_arena_free(&a->mem);
    sc_arena_free(&a->shared_mem);
    sc_app_free_copies(a);
    sc_arena_free(&a->unknown_pools_mem);
    pthread_mutex_destroy(&a->shared_lock);
    pthread_mutex_destroy(&a->lock);
    pthread_cond_destroy(&a->changed);
    sc_cipher_wipe(&a->cipher);
    free(a);
}

const char *sc_app_id(const struct sc_app *a) { return a->app_id; }
bool sc_app_is_removed(struct sc_app *a) {
    pthread_mutex_lock(&a->lock);
    const bool is_removed = a->removed != NULL;
    pthread_mutex_unlock(&a->lock);
    return is_removed;
}
struct sc_runner *sc_app_runner(struct sc_app *a) { return &a->runner; }

/* ---- the sessions' side ------------------------------------------------------------------------------------------------- */

void sc_app_wait_a_little(struct sc_app *a) { /* under a->lock; cancel tokens wake nobody, so we look again */
    sc_cond_wait_for(&a->changed, &a->lock, 20);
}

static void demand_on_loop(void *arg) {
    struct sc_app *a = arg;
    if (a->ending) return;
    sc_core_demand(a->core, now(a));
    sc_app_flush(a);
}

static struct sc_error *run_topology(struct sc_runner *r, const struct sc_conf *conf, const struct sc_cancel *cancel, struct sc_topology *ret) {
    struct sc_app *a = SC_CONTAINER_OF(r, struct sc_app, runner);
    const struct sc_clock *clock = sc_loop_clock(a->loop);
    sc_ms start = sc_now(clock), demand = start, patience = SC_MIN(sc_conf_int(conf, SC_K_NETWORK_TIMEOUT), a->n_masters > 1 ? SC_MASTER_FAILOVER_WAIT_MS : 10000);
    struct sc_error *e = NULL;
    pthread_mutex_lock(&a->lock);
    for (;;) {
        if ((e = sc_cancel_check(cancel))) break;
        if (a->removed) {
            e = sc_error_copy(a->removed); /* it stays for the next */
            break;
        }
        if (a->execs_up) { /* those that were granted with the first are given a moment to come */
            if (!a->execs_expected || sc_now(clock) - a->first_up > 1000) break;
        } else if (!a->had_master && a->key_refusals >= a->n_masters && a->master_error) { /* waiting will not help */
            e = sc_error_copy(a->master_error);
            break;
        } else if (!a->had_master && sc_app_is_standalone(a) && sc_now(clock) - start > patience) {
            e = sc_error_because(SC_ERR(UNREACHABLE, {"peer", a->o.master}, {"reason", SC_F("no master responded within %" PRId64 " s", patience / 1000)}), a->master_error);
            a->master_error = NULL;
            break;
        } else if (sc_now(clock) >= demand && sc_loop_post(a->loop, demand_on_loop, a)) {
            demand = sc_now(clock) + 1000;
        }
        sc_app_wait_a_little(a);
    }
    *ret = (struct sc_topology){SC_MAX(a->execs_up + a->execs_expected, a->planned_executors), a->slots_each}; /* those that are late join the running job */
    ret->attempts = a->o.fails_fast ? 1 : max_failures(a);
    pthread_mutex_unlock(&a->lock);
    return e;
}

struct call { /* something for the loop's thread to do with a job */
    struct sc_app *app;
    struct wait *wait;
    uint32_t job, part;
    bool given;
};

static void submit_on_loop(void *arg) {
    struct call *c = arg;
    struct sc_app *a = c->app;
    uint32_t job = 0;
    sc_ms at = sc_now(sc_loop_clock(a->loop));
    a->submitting = c->wait;
    struct sc_sched_job spec = {c->wait->query, c->wait->description, c->wait->task_conf, c->wait->n_task_conf};
    spec.settings = c->wait->conf;
    spec.awaits_repairs = c->wait->origin.repair != NULL;
    spec.labels = c->wait->labels;
    spec.labels.execution = sc_app_start_execution(a, c->wait->execution);
    if (c->wait->retain) {
        spec.retention = c->wait->retain->retention;
        spec.shares = c->wait->retain->shares;
        spec.wanted = c->wait->retain->wanted;
        spec.n_shares = c->wait->retain->n_shares;
    }
    struct sc_error *e = sc_sched_submit(sc_core_sched(a->core), at, &spec, &job);
    a->submitting = NULL;
    pthread_mutex_lock(&a->lock);
    c->wait->job = job;
    c->wait->submitted = !e;
    c->wait->begun = true;
    if (e) c->wait->done = true, c->wait->why = e;
    pthread_cond_broadcast(&a->changed);
    pthread_mutex_unlock(&a->lock);
    free(c);
    sc_app_flush(a);
}

static void cancel_on_loop(void *arg) {
    struct call *c = arg;
    sc_sched_cancel(sc_core_sched(c->app->core), sc_now(sc_loop_clock(c->app->loop)), c->job, SC_ERR(CANCELLED, {"reason", "requested by the user"}));
    sc_app_flush(c->app);
    free(c);
}

static struct sc_error *post(struct sc_app *a, void (*fn)(void *), struct call call) {
    struct call *c = malloc(sizeof *c);
    SC_TRY_ALLOC(c);
    *c = call;
    c->app = a;
    if (sc_loop_post(a->loop, fn, c)) return NULL;
    free(c);
    return sc_error_no_memory();
}

static void progress_on_loop(void *arg) {
    struct call *c = arg;
    pthread_mutex_lock(&c->app->lock);
    sc_sched_progress(sc_core_sched(c->app->core), now(c->app).ms, c->job, &c->wait->progress);
    c->wait->has_progress = true;
    pthread_cond_broadcast(&c->app->changed);
    pthread_mutex_unlock(&c->app->lock);
    free(c);
}

/* Under a->lock, which it releases for the report. The loop answers before it releases the job, so w is still there. */
static void watch_progress(struct sc_app *a, struct wait *w) {
    sc_ms now = sc_now(sc_loop_clock(a->loop));
    if (now >= w->report_at) {
        w->report_at = now + w->watch->interval_ms;
        sc_error_free(post(a, progress_on_loop, (struct call){.wait = w, .job = w->job}));
    }
    if (!w->has_progress)
        return;
    struct sc_job_progress progress = w->progress;
    w->has_progress = false;
    pthread_mutex_unlock(&a->lock);
    w->watch->report(w->watch->arg, &progress);
    pthread_mutex_lock(&a->lock);
}

struct sc_error *sc_app_wait(struct sc_app *a, struct wait *w, const struct sc_cancel *cancel) {
    bool cancelling = false;
    struct sc_error *early_error = NULL;
    pthread_mutex_lock(&a->lock);
    while (!(w->done || (w->lacks_shards && !cancelling && !early_error)) || !w->begun) {
        if (!cancelling && w->submitted && (early_error || sc_cancelled(cancel))) {
            struct sc_error *e = post(a, cancel_on_loop, (struct call){.job = w->job});
            cancelling = !e; /* else: tried again in a moment */
            sc_error_free(e);
        }
        sc_app_wait_a_little(a);
        if (w->watch && w->submitted && !w->done)
            watch_progress(a, w);
        if (w->early.cursor && w->submitted && !w->done)
            early_error = sc_app_poll_early(a, w);
    }
    w->watch = NULL;
    w->early.cursor = NULL;
    struct sc_error *e = w->why;
    w->why = NULL;
    if (w->lacks_shards) w->origin.repair->job = w;
    w->lacks_shards = false;
    pthread_mutex_unlock(&a->lock);
    if (!early_error) return e;
    sc_error_free(e);
    return early_error;
}

static void release_on_loop(void *arg) {
    struct call *c = arg;
    struct sc_app *a = c->app;
    sc_app_deliver_updates(a, c->wait);
    sc_sched_release(sc_core_sched(a->core), c->job);
    pthread_mutex_lock(&a->lock);
    c->wait->released = true;
    pthread_cond_broadcast(&a->changed);
    pthread_mutex_unlock(&a->lock);
    sc_app_flush(a);
}

static void lost_on_loop(void *arg) {
    struct call *c = arg;
    sc_sched_result_lost(sc_core_sched(c->app->core), sc_now(sc_loop_clock(c->app->loop)), c->job, c->part, c->given);
    sc_app_flush(c->app);
    free(c);
}

void sc_app_result_lost(struct sc_app *a, struct wait *w, uint32_t part, bool given) {
    pthread_mutex_lock(&a->lock);
    w->done = false;
    w->result = NULL;
    w->execution = NULL; /* it may have ended */
    pthread_mutex_unlock(&a->lock);
    struct sc_error *e = post(a, lost_on_loop, (struct call){.job = w->job, .part = part, .given = given});
    if (!e) return;
    pthread_mutex_lock(&a->lock);
    w->done = true;
    w->why = e;
    pthread_mutex_unlock(&a->lock);
}

/* Waits until the scheduler has let go of the query, which the session frees next. */
static void release(struct sc_app *a, struct wait *w) {
    struct call call = {.app = a, .wait = w, .job = w->job};
    struct sc_post posted = {.fn = release_on_loop, .arg = &call};
    if (!sc_loop_post_borrowed(a->loop, &posted)) return;
    pthread_mutex_lock(&a->lock);
    while (!w->released) sc_app_wait_a_little(a);
    pthread_mutex_unlock(&a->lock);
}

void sc_app_forget(struct sc_app *a, struct wait *w) {
    if (w->submitted) release(a, w);
    pthread_mutex_lock(&a->lock);
    struct wait **at = &a->waits;
    while (*at && *at != w) at = &(*at)->next;
    if (*at) *at = w->next;
    pthread_mutex_unlock(&a->lock);
    sc_error_free(w->why);
    sc_buf_free(&w->early.blocks);
    sc_arena_free(&w->live_mem);
    sc_arena_free(&w->mem);
    free(w);
}

struct listing {
    struct wait *wait;
    struct sc_error *failure;
};

static void list_lost_shards(struct sc_app *a, void *arg) {
    struct listing *l = arg;
    l->failure = sc_sched_lost_shards(sc_core_sched(a->core), l->wait->job, &l->wait->mem, &l->wait->origin.repair->lost);
}

static struct sc_error *await_end_or_loss(struct sc_app *a, struct wait *w, const struct sc_cancel *cancel) {
    struct sc_job_repair *repair = w->origin.repair;
    struct sc_error *e = sc_app_wait(a, w, cancel);
    if (!repair || !repair->job) {
        sc_app_measure_job(w);
        return e;
    }
    struct listing l = {w};
    e = sc_app_survey(a, list_lost_shards, &l);
    if (e || l.failure) repair->job = NULL;
    return e ? e : l.failure;
}

static void relocate(struct sc_app *a, void *arg) {
    const struct wait *w = arg;
    sc_sched_relocate(sc_core_sched(a->core), sc_now(sc_loop_clock(a->loop)), w->job, &w->origin.repair->answer, w->conf);
    sc_app_flush(a);
}

struct sc_error *sc_app_resume(struct sc_app *a, struct wait *w, const struct sc_conf *conf, const struct sc_cancel *cancel) {
    w->origin.repair->job = NULL;
    w->conf = conf;
    SC_TRY(sc_app_survey(a, relocate, w));
    return await_end_or_loss(a, w, cancel);
}

struct sc_error *sc_app_submit(struct sc_app *a, struct wait *w, const struct sc_cancel *cancel) {
    pthread_mutex_lock(&a->lock);
    w->collector = sc_app_find_collector(a, cancel);
    w->next = a->waits;
    a->waits = w;
    pthread_mutex_unlock(&a->lock);
    SC_TRY(sc_app_task_conf(a, w));
    sc_app_label_job(a, w);
    SC_TRY(post(a, submit_on_loop, (struct call){.wait = w}));
    return await_end_or_loss(a, w, cancel);
}

static struct sc_error *new_wait(struct sc_app *a, const struct sc_query *q, const struct sc_conf *conf, struct sc_job_origin origin,
                                 const struct sc_cancel *cancel, struct wait **ret) {
    struct wait *w = calloc(1, sizeof *w);
    SC_TRY_ALLOC(w);
    w->query = q;
    w->conf = conf;
    w->origin = origin;
    struct sc_error *e = sc_app_cursor(a, w, cancel, &w->cursor);
    if (e) {
        free(w);
        return e;
    }
    sc_app_begin_early(a, w, w->cursor);
    *ret = w;
    return NULL;
}

static struct sc_error *run_watched(struct sc_runner *r, const struct sc_query *q, const struct sc_conf *conf,
                                    struct sc_job_origin origin, const struct sc_cancel *cancel,
                                    const struct sc_job_watch *watch, struct sc_cursor **ret) {
    struct sc_app *a = SC_CONTAINER_OF(r, struct sc_app, runner);
    struct wait *w = origin.repair ? origin.repair->job : NULL;
    const bool resumes = w != NULL;
    if (!resumes) SC_TRY(new_wait(a, q, conf, origin, cancel, &w));
    w->watch = watch;
    w->report_at = watch ? sc_now(sc_loop_clock(a->loop)) + watch->interval_ms : 0;
    struct sc_error *e = resumes ? sc_app_resume(a, w, conf, cancel) : sc_app_submit(a, w, cancel);
    if (e)
        w->cursor->close(w->cursor);
    else if (!origin.repair || !origin.repair->job)
        *ret = w->cursor;
    return e;
}

static struct sc_error *run_query(struct sc_runner *r, const struct sc_query *q, const struct sc_conf *conf,
                                  struct sc_job_origin origin, const struct sc_cancel *cancel, struct sc_cursor **ret) {
    return run_watched(r, q, conf, origin, cancel, NULL, ret);
}

struct sc_error *sc_app_start(const struct sc_app_options *o, struct sc_app **ret) {
    struct sc_app *a = calloc(1, sizeof *a);
    SC_TRY_ALLOC(a);
    a->runner = (struct sc_runner){run_topology, run_query, run_watched, sc_app_retain, sc_app_drop, sc_app_find_lost};
    a->runner.evict_state = sc_app_evict_state;
    a->runner.web_url = sc_app_web_url;
    a->o = *o;
    pthread_mutex_init(&a->shared_lock, NULL);
    pthread_mutex_init(&a->lock, NULL);
    sc_cond_init(&a->changed);
    struct sc_error *e = start(a);
    if (e)
        sc_app_stop(a, true);
    else
        *ret = a;
    return e;
}
