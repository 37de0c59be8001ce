/* The executor's side of the conversation with its driver; everything here runs on the loop's thread. */
#include "executor.h"

#include "base/condition.h"
#include "base/remote.h"
#include "roles/common/column/sizes.h"
#include "private.h"
#include "roles/executor/python/artifacts.h"
#include "roles/executor/python/pool.h"
#include "roles/executor/state/store.h"
#include "roles/common/conf/storage.h"
#include "roles/common/proto/messages.h"
#include "roles/common/proto/release.h"

#define REPORT_BYTES ((size_t)16 << 20) /* of results in one StatusUpdate */

static struct sc_error *protocol(const char *reason) { return SC_ERR(PROTOCOL, {"peer", "the driver"}, {"reason", reason}); }

static const char *conf_of(const Sc__StagePlan *m, const char *key) {
    for (size_t i = 0; i < m->n_conf; i++)
        if (!strcmp(m->conf[i]->key, key)) return m->conf[i]->value;
    return NULL;
}

static struct sc_error *take_retention(struct sc_executor *x, const Sc__StagePlan *m, struct plan *p) {
    if (m->retention == SC_RETAIN_NOTHING)
        return NULL;
    if (m->retention >= SC_RETAIN_COUNT || (m->retention == SC_RETAIN_FILES && !m->retention_directory[0]))
        return protocol("a plan has an invalid retention");
    p->retention.level = (enum sc_retention_level)m->retention;
    SC_TRY_ALLOC(p->retention.directory = sc_arena_strdup(&p->mem, m->retention_directory));
    return sc_shard_store_open(x->shards, m->stage, &p->group);
}

/* Fetched bytes lie outside the memory manager, so all slots together get only a share of its limit. */
static struct sc_fetch_limits fetch_limits(const struct sc_executor *x, const Sc__StagePlan *m) {
    const char *size = conf_of(m, "spark.reducer.maxSizeInFlight"), *local = conf_of(m, "spark.shuffle.readHostLocalDisk");
    int64_t bytes = 0;
    if (!size || !sc_parse_bytes(sc_str_c(size), 1 << 20, &bytes) || bytes < 1) bytes = 48 << 20;
    uint64_t share = x->o.memory ? sc_memory_limit(x->o.memory) / 8 / SC_MAX(x->o.slots, 1u) : UINT64_MAX;
    return (struct sc_fetch_limits){SC_MIN((uint64_t)bytes, share), local && sc_str_ieqc(sc_str_trim(sc_str_c(local)), "false")};
}

static struct sc_error *share_files(struct sc_executor *x, struct plan *p) {
    const struct plan *sibling = p->next;
    while (sibling && sibling->job != p->job) sibling = sibling->next;
    SC_TRY_ALLOC(p->files = sibling ? sibling->files : calloc(1, sizeof *p->files));
    pthread_mutex_lock(&x->lock);
    p->files->plans++;
    pthread_mutex_unlock(&x->lock);
    return sibling ? NULL : sc_file_cache_new((uint32_t)SC_SIZE(JOB_OPEN_FILES, 0), &p->files->cache);
}

static struct sc_error *bind_storage(const struct sc_storage *s, const Sc__StagePlan *m, struct plan *p) {
    struct sc_setting *settings = SC_NEW_N(&p->mem, struct sc_setting, m->n_conf);
    size_t n = 0;
    SC_TRY_ALLOC(settings);
    for (size_t i = 0; i < m->n_conf; i++)
        if (sc_str_starts(sc_str_c(m->conf[i]->key), SC_STR(SC_TASK_STORAGE_PREFIX)))
            settings[n++] = (struct sc_setting){sc_str_c(m->conf[i]->key + strlen(SC_TASK_STORAGE_PREFIX)), sc_str_c(m->conf[i]->value)};
    p->storage = s;
    return s && s->remote ? s->remote->bind(s->self, &p->mem, settings, n, NULL, &p->storage) : NULL;
}

static struct sc_error *take_plan(struct sc_executor *x, const Sc__StagePlan *m) {
    struct plan *p = calloc(1, sizeof *p);
    SC_TRY_ALLOC(p);
    int64_t rows = 0;
    const char *zone = conf_of(m, "spark.sql.session.timeZone"), *batch = conf_of(m, "spark.sparkc.batchSize"),
               *compress = conf_of(m, "spark.shuffle.compress");
    p->refs = 1;
    p->job = m->job;
    p->wire = m->stage;
    p->stage_attempt = m->stage_attempt;
    p->time_zone = zone ? sc_arena_strdup(&p->mem, zone) : NULL;
    p->batch_rows = batch && sc_parse_bytes(sc_str_c(batch), 1, &rows) && rows > 0 && rows <= SC_BATCH_ROWS_MAX ? (uint32_t)rows : SC_BATCH_ROWS;
    p->compress = compress ? strcmp(compress, "false") != 0 : !m->is_on_one_host;
    p->fetch = fetch_limits(x, m);
    p->bytes = sc_arena_str(&p->mem, (struct sc_str){(char *)m->plan.data, m->plan.len});
    p->n_to_download = m->plan_size;
    if (m->hash.len == sizeof p->hash) memcpy(p->hash, m->hash.data, sizeof p->hash);
    pthread_mutex_init(&p->lock, NULL);
    p->next = x->plans;
    x->plans = p;
    SC_TRY(sc_broadcasts_new(&p->broadcasts));
    SC_TRY(share_files(x, p));
    SC_TRY_ALLOC(p->barrier_addresses = sc_arena_strdup(&p->mem, m->barrier_addresses));
    SC_TRY(bind_storage(x->o.storage, m, p));
    if (m->plan_size > SC_STAGE_BYTES_MAX) return protocol("a plan is too large");
    if (m->hash.len != sizeof p->hash) return protocol("a plan's hash has the wrong length");
    return p->bytes.p && (!zone || p->time_zone) ? take_retention(x, m, p) : sc_error_no_memory();
}

static struct sc_error *take_places(struct sc_executor *x, const Sc__MapOutputs *m) {
    struct sc_places *p = NULL;
    SC_TRY(sc_places_of(m, &p));
    for (size_t i = 0; i < x->places.n; i++) {
        if (x->places.v[i]->stage != p->stage) continue;
        sc_places_unref(x->places.v[i]);
        x->places.v[i] = p;
        return NULL;
    }
    if (sc_vec_push(&x->mem, &x->places, p)) return NULL;
    sc_places_unref(p);
    return sc_error_no_memory();
}

static struct plan *find_plan(struct sc_executor *x, const Sc__TaskDescriptor *d) {
    for (struct plan *p = x->plans; p; p = p->next)
        if (p->wire == d->stage && p->stage_attempt == d->stage_attempt && d->plan_hash.len == 16 && !memcmp(p->hash, d->plan_hash.data, 16)) return p;
    return NULL;
}

/* The places of all earlier stages of its query that we were told of. */
static bool find_places(struct sc_executor *x, struct task *t) {
    t->n_places = t->wire - t->first_stage;
    t->places = SC_NEW_N(&t->mem, struct sc_places *, t->n_places);
    for (size_t i = 0; t->places && i < x->places.n; i++) {
        uint32_t stage = x->places.v[i]->stage - t->first_stage;
        if (stage < t->n_places) t->places[stage] = sc_places_ref(x->places.v[i]);
    }
    return t->places != NULL;
}

static struct sc_error *take_map_range(struct task *t, const Sc__TaskDescriptor *d) {
    if (!d->skew_input) return NULL;
    t->skew_input = d->skew_input - 1;
    const struct sc_places *all = t->skew_input < t->n_places ? t->places[t->skew_input] : NULL;
    if (!all || d->map_from >= d->map_to || d->map_to > all->n_maps) return protocol("a task reads map outputs that do not exist");
    SC_TRY_ALLOC(t->skewed = sc_places_slice(&t->mem, all, d->map_from, d->map_to));
    return NULL;
}

static struct sc_error *take_expected_reads(struct task *t, const Sc__TaskDescriptor *d) {
    if (d->n_read_stages != d->n_read_bytes) return protocol("a task's stages and their sizes differ in number");
    SC_TRY_ALLOC(t->reads = SC_NEW_N(&t->mem, struct sc_expected_read, d->n_read_stages));
    for (size_t i = 0; i < d->n_read_stages; i++) t->reads[t->n_reads++] = (struct sc_expected_read){d->read_stages[i], d->read_bytes[i]};
    return NULL;
}

/* No executor is told when a stage is complete. But stages run one after another, so a task of another one is the sign that
 * idle broadcast tables are no longer worth their memory. */
static void trim_broadcasts(struct sc_executor *x, const struct plan *current) {
    for (struct plan *p = x->plans; p; p = p->next)
        if (p != current) sc_broadcasts_trim(p->broadcasts);
}

/* Whose status it is. */
static void name_status(struct task *t) {
    sc__task_status__init(&t->status);
    t->status.job = t->job;
    t->status.stage = t->wire;
    t->status.stage_attempt = t->stage_attempt;
    t->status.task = t->index;
    t->status.attempt = t->attempt;
}

static struct sc_error *fill_task(struct sc_executor *x, struct task *t, const Sc__TaskDescriptor *d) {
    t->x = x;
    t->fetches.parent = &t->cancel;
    t->job = d->job;
    t->wire = d->stage;
    t->stage_attempt = d->stage_attempt;
    t->index = d->task;
    t->attempt = d->attempt;
    t->first_stage = d->first_stage;
    t->inline_bytes = d->inline_bytes;
    t->express = d->express;
    t->size_entries = d->size_entries;
    t->width = SC_MIN(SC_MAX(d->width, 1u), x->o.slots);
    t->account = sc_account_new(x->o.shared_counters);
    sc_executor_profile_task(x, t);
    name_status(t);
    if (d->first_stage > d->stage) return protocol("a task's stage arrived before its query");
    struct plan *p = find_plan(x, d);
    if (!p) return protocol("a task refers to a plan that was not sent");
    pthread_mutex_lock(&x->lock);
    p->refs++;
    pthread_mutex_unlock(&x->lock);
    t->plan = p;
    t->barrier.addresses = p->barrier_addresses;
    t->n_partitions = (uint32_t)d->n_partitions;
    t->partitions = SC_NEW_N(&t->mem, uint32_t, d->n_partitions);
    t->splits = SC_NEW_N(&t->mem, struct sc_split, d->n_splits);
    if (!t->partitions || !t->splits || !find_places(x, t)) return sc_error_no_memory();
    SC_TRY(take_map_range(t, d));
    SC_TRY(take_expected_reads(t, d));
    t->reports_progress = d->reports_progress;
    t->reported = sc_now(sc_loop_clock(x->o.loop));
    t->union_branch = d->union_branch;
    trim_broadcasts(x, p);
    if (d->n_partitions) memcpy(t->partitions, d->partitions, d->n_partitions * sizeof *t->partitions);
    for (size_t i = 0; i < d->n_splits; i++) {
        char *copy = sc_arena_strndup(&t->mem, (char *)d->splits[i].data, d->splits[i].len);
        SC_TRY_ALLOC(copy);
        struct sc_reader r = sc_reader(copy, d->splits[i].len);
        if (!sc_split_decode(&t->mem, &r, &t->splits[t->n_splits++])) return protocol("a split cannot be decoded");
    }
    return NULL;
}

static struct sc_error *take_task(struct sc_executor *x, const Sc__TaskDescriptor *d) {
    struct task *t = calloc(1, sizeof *t);
    SC_TRY_ALLOC(t);
    struct sc_error *e = fill_task(x, t, d);
    if (e)
        sc_executor_task_free(t);
    else
        sc_executor_enqueue(x, t);
    return e;
}

static bool is_stale(struct sc_executor *x, uint64_t epoch) {
    if (epoch < x->epoch) return true;
    x->epoch = epoch;
    return false;
}

static struct sc_error *take_launch(struct sc_executor *x, const Sc__LaunchTasks *m) {
    if (is_stale(x, m->epoch)) return NULL;
    for (size_t i = 0; i < m->n_tasks; i++) SC_TRY(take_task(x, m->tasks[i]));
    sc_executor_start_pulse(x);
    return NULL;
}

static bool concerns(const Sc__CancelTasks *m, const struct task *t) {
    if (t->job != m->job || t->wire != m->stage) return false;
    for (size_t i = 0; i < m->n_tasks; i++)
        if (m->tasks[i] == t->index) return true;
    return m->n_tasks == 0;
}

static void take_cancel(struct sc_executor *x, const Sc__CancelTasks *m) {
    if (is_stale(x, m->epoch)) return;
    pthread_mutex_lock(&x->lock);
    for (struct task *t = x->queue; t; t = t->next)
        if (concerns(m, t)) sc_cancel_set(&t->cancel, SC_CANCEL_FAILED_ELSEWHERE);
    for (struct task *t = x->running; t; t = t->next)
        if (concerns(m, t)) sc_cancel_set(m->if_fetching ? &t->fetches : &t->cancel, SC_CANCEL_FAILED_ELSEWHERE);
    pthread_mutex_unlock(&x->lock);
}

/* Plans and places of a job that is over. Its files are the worker's to remove; tasks that still end keep what they use. */
static void take_job_end(struct sc_executor *x, const Sc__JobEnded *m) {
    for (struct plan **at = &x->plans, *p; (p = *at);) {
        if (p->job != m->job) {
            at = &p->next;
            continue;
        }
        *at = p->next;
        sc_executor_plan_unref(x, p);
    }
    size_t n = 0;
    for (size_t i = 0; i < x->places.n; i++) {
        if (x->places.v[i]->stage - m->first_stage < m->n_stages)
            sc_places_unref(x->places.v[i]);
        else
            x->places.v[n++] = x->places.v[i];
    }
    x->places.n = n;
}

/* It comes before any task. */
static struct sc_error *take_registration(struct sc_executor *x, const Sc__ExecutorRegistered *m) {
    SC_TRY(sc_release_check(m->release, SC_VERSION, "this executor"));
    x->decommission_ms = m->decommission_ms;
    if (!m->io_key.len) return NULL;
    if (m->io_key.len != SC_CIPHER_KEY_BYTES || x->o.shuffle.cipher) return protocol("the key for local files is not valid");
    SC_TRY(sc_cipher_init(&x->cipher, m->io_key.data));
    x->o.shuffle.cipher = &x->cipher;
    if (x->o.memory) sc_memory_encrypt_spills(x->o.memory, &x->cipher);
    return NULL;
}

static void close_with(struct sc_executor *x, struct sc_error *why) {
    struct sc_link *l = x->driver;
    x->driver = NULL;
    if (l) l->close(l);
    x->o.closed(x->o.arg, why);
}

static void driver_message(struct sc_link *l, uint32_t type, const void *msg, size_t n) {
    struct sc_executor *x = l->user;
    struct sc_arena a = {0};
    ProtobufCMessage *m = NULL;
    if (x->driver != l || x->stopping) return;
    struct sc_error *e = sc_msg_decode(&a, type, msg, n, "the driver", &m);
    if (!e) {
        switch (type) {
        case SC_MSG_ExecutorRegistered: e = take_registration(x, (Sc__ExecutorRegistered *)m); break;
        case SC_MSG_RemoveBlocks:
        case SC_MSG_RemoveOutputs:
        case SC_MSG_MergeOutputs:
        case SC_MSG_ExportShards:
        case SC_MSG_PullBlocks: e = sc_executor_start_transfer(x, type, msg, n); break;
        case SC_MSG_StagePlan: e = take_plan(x, (Sc__StagePlan *)m); break;
        case SC_MSG_MapOutputs: e = take_places(x, (Sc__MapOutputs *)m); break;
        case SC_MSG_LaunchTasks: e = take_launch(x, (Sc__LaunchTasks *)m); break;
        case SC_MSG_CancelTasks: take_cancel(x, (Sc__CancelTasks *)m); break;
        case SC_MSG_ResumeTask: sc_executor_take_resume(x, (Sc__ResumeTask *)m); break;
        case SC_MSG_BarrierReply: sc_executor_take_barrier_reply(x, (Sc__BarrierReply *)m); break;
        case SC_MSG_PeekResult: e = sc_executor_take_peek(x, (Sc__PeekResult *)m); break;
        case SC_MSG_SampleStacks: sc_executor_take_sample_request(x, (Sc__SampleStacks *)m); break;
        case SC_MSG_JobEnded: take_job_end(x, (Sc__JobEnded *)m); break;
        case SC_MSG_DropShards: sc_shard_store_drop(x->shards, ((Sc__DropShards *)m)->stage); break;
        case SC_MSG_DropState: sc_state_registry_evict(x->states, sc_str_c(((Sc__DropState *)m)->run_id)); break;
        case SC_MSG_ArtifactChunk: e = sc_artifact_store_receive(x->artifacts, (Sc__ArtifactChunk *)m); break;
        case SC_MSG_DropArtifact: e = sc_artifact_store_drop(x->artifacts, (Sc__DropArtifact *)m); break;
        case SC_MSG_ExecutorShutdown: close_with(x, NULL); break;
        default: e = protocol(SC_F("an executor does not accept message type %u", type));
        }
    }
    sc_arena_free(&a);
    if (e) close_with(x, e);
}

static void driver_closed(struct sc_link *l, struct sc_error *why) {
    struct sc_executor *x = l->user;
    if (x->driver != l) { /* we closed it ourselves, and have told */
        sc_error_free(why);
        return;
    }
    x->driver = NULL;
    x->o.closed(x->o.arg, why);
}

const struct sc_link_events sc_executor_events = {driver_message, driver_closed};

/* Sends the statuses of what is done, several in one message while their results are small. */
void sc_executor_report(void *arg) {
    struct sc_executor *x = arg;
    pthread_mutex_lock(&x->lock);
    struct task *done = x->done;
    x->done = NULL;
    x->flushing = false;
    pthread_mutex_unlock(&x->lock);
    while (done) {
        Sc__TaskStatus *v[256];
        Sc__StatusUpdate m = SC__STATUS_UPDATE__INIT;
        size_t bytes = 0;
        struct task *sent = NULL;
        m.epoch = x->o.epoch;
        m.tasks = v;
        while (done && m.n_tasks < SC_COUNTOF(v) && (!m.n_tasks || bytes < REPORT_BYTES)) {
            struct task *t = done;
            done = t->next;
            for (size_t i = 0; i < t->status.n_result; i++) bytes += t->status.result[i].len;
            bytes += t->status.accumulator_updates.len;
            v[m.n_tasks++] = &t->status;
            t->next = sent;
            sent = t;
        }
        if (x->driver && !sc_msg_send(x->driver, SC_MSG_StatusUpdate, &m.base))
            close_with(x, SC_ERR(PEER_LOST, {"peer", "the driver"}, {"reason", "a task's status could not be sent"}));
        for (struct task *next; sent; sent = next) {
            next = sent->next;
            sc_executor_task_free(sent);
        }
    }
}

/* In local mode, local_dirs are shared with other applications, and only the shuffle roots are ours. */
static struct sc_error *new_artifact_store(struct sc_executor *x) {
    struct sc_artifact_store_options o = {x->o.loop, &x->driver, .is_remote = x->o.shuffle.remote.fetch != NULL};
    if (o.is_remote && x->o.local_dirs)
        o.local_dir = x->o.local_dirs[0];
    else if (!o.is_remote && x->o.shuffle.n_roots)
        o.local_dir = x->o.shuffle.roots[0];
    return sc_artifact_store_new(&o, &x->artifacts);
}

struct sc_error *sc_executor_new(const struct sc_executor_options *o, struct sc_executor **ret) {
    struct sc_executor *x = calloc(1, sizeof *x);
    SC_TRY_ALLOC(x);
    x->o = *o;
    x->queue_end = &x->queue;
    x->threads = calloc((size_t)3 * o->slots + (size_t)2 * SC_EXPRESS_TASKS, sizeof *x->threads);
    struct sc_error *e = x->threads ? sc_shard_store_new(o->memory, o->local_dirs, &x->shards) : sc_error_no_memory();
    if (!e && o->memory) e = sc_state_registry_new(o->memory, o->local_dirs, &x->states);
    if (!e) e = new_artifact_store(x);
    if (!e) e = sc_python_pool_new(o->host, o->python_env, x->artifacts, &x->python);
    if (e) {
        sc_artifact_store_free(x->artifacts);
        sc_state_registry_free(x->states);
        sc_shard_store_free(x->shards);
        free(x->threads);
        free(x);
        return e;
    }
    pthread_mutex_init(&x->lock, NULL);
    pthread_cond_init(&x->wake, NULL);
    sc_cond_init(&x->answered);
    *ret = x;
    return NULL;
}

void sc_executor_attach(struct sc_executor *x, struct sc_link *driver) {
    Sc__RegisterExecutor m = SC__REGISTER_EXECUTOR__INIT;
    Sc__Address blocks = SC__ADDRESS__INIT;
    x->driver = driver;
    blocks.host = (char *)(uintptr_t)x->o.blocks_host;
    blocks.port = x->o.blocks_port;
    m.app_id = (char *)(uintptr_t)x->o.shuffle.app_id;
    m.executor_id = x->o.id;
    m.slots = x->o.slots;
    m.epoch = x->o.epoch;
    m.storage_id = (char *)(uintptr_t)x->o.shuffle.storage_id;
    m.blocks = &blocks;
    m.host = (char *)(uintptr_t)x->o.host;
    m.shuffle_roots = (char **)(uintptr_t)x->o.shuffle.roots;
    m.n_shuffle_roots = x->o.shuffle.n_roots;
    m.release = (char *)SC_VERSION;
    m.log_server = x->o.log_server;
    if (!sc_msg_send(driver, SC_MSG_RegisterExecutor, &m.base))
        close_with(x, SC_ERR(PEER_LOST, {"peer", "the driver"}, {"reason", "the registration could not be sent"}));
}

sc_ms sc_executor_decommission(struct sc_executor *x) {
    Sc__ExecutorDecommissioning m = SC__EXECUTOR_DECOMMISSIONING__INIT;
    return x->driver && x->decommission_ms && sc_msg_send(x->driver, SC_MSG_ExecutorDecommissioning, &m.base) ? x->decommission_ms : 0;
}

struct sc_python_pool *sc_executor_workers(struct sc_executor *x) { return x->python; }

static void free_tasks(struct task *t) {
    for (struct task *next; t; t = next) {
        next = t->next;
        sc_executor_task_free(t);
    }
}

void sc_executor_stop(struct sc_executor *x) {
    sc_executor_drop_profiles(x);
    pthread_mutex_lock(&x->lock);
    x->stopping = true;
    sc_cancel_set(&x->transfers, SC_CANCEL_SHUTDOWN);
    for (struct task *t = x->running; t; t = t->next) sc_cancel_set(&t->cancel, SC_CANCEL_SHUTDOWN);
    pthread_cond_broadcast(&x->wake);
    pthread_mutex_unlock(&x->lock);
    for (uint32_t i = 0; i < x->n_threads; i++) pthread_join(x->threads[i], NULL);
    x->n_threads = 0;
}

void sc_executor_free(struct sc_executor *x) {
    if (!x) return;
    sc_executor_stop(x);
    free_tasks(x->queue);
    free_tasks(x->done);
    for (struct plan *p = x->plans, *next; p; p = next) {
        next = p->next;
        sc_executor_plan_unref(x, p);
    }
    for (size_t i = 0; i < x->places.n; i++) sc_places_unref(x->places.v[i]);
    sc_state_registry_free(x->states);
    sc_shard_store_free(x->shards);
    sc_python_pool_free(x->python);
    sc_artifact_store_free(x->artifacts);
    pthread_mutex_destroy(&x->lock);
    pthread_cond_destroy(&x->wake);
    pthread_cond_destroy(&x->answered);
    sc_cipher_wipe(&x->cipher);
    sc_arena_free(&x->mem);
    free(x->threads);
    free(x);
}
