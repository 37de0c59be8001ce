#include "executors.h"

#include <time.h>

#include "api/access.h"
#include "base/condition.h"
#include "net/loop/socket.h"
#include "roles/common/proto/environment.h"
#include "secrets.h"

#define KEY_FILE "key"
#define DRIVER_POD_KEY "spark.kubernetes.driver.pod.name"
#define GRACE_KEY "spark.kubernetes.executor.terminationGracePeriodSeconds"
#define PREFIX_KEY "spark.kubernetes.executor.podNamePrefix"
#define DECOMMISSION_MARGIN_MS 10000
#define ALLOCATOR_STOP_S 5

/* ---- pods ---- */

const char *sc_k8s_executor_pod_name(const struct sc_k8s_executors *m, struct sc_k8s_builder *b, uint32_t id) {
    return sc_text_printf(&b->text, "%s-exec-%u", m->names.prefix, id);
}

static void mark_as_owned(const struct sc_k8s_executors *m, struct sc_k8s_builder *b, json_t *object) {
    json_t *labels = sc_k8s_at(object, "metadata.labels");
    if (m->owner)
        sc_k8s_set_owner(b, object, m->owner);
    if (!m->driver_pod)
        return;
    sc_k8s_put_string(b, labels, SC_K8S_DRIVER_LABEL, sc_k8s_string(m->driver_pod, "metadata.uid"));
    sc_k8s_put_string(b, labels, SC_K8S_STARTED_LABEL, SC_F("%" PRId64, m->started_s));
}

/* Executors have no use for the API, and a function of the user's should not get the driver's rights with them. The
 * account itself still matters, for its image pull secrets and its cloud identity. */
static void set_account(const struct sc_k8s_executors *m, struct sc_k8s_pod *p) {
    if (sc_k8s_string(p->spec, "serviceAccountName") || sc_k8s_string(p->spec, "serviceAccount"))
        return;
    const char *account = sc_k8s_setting(p->b, sc_k8s_driver_role.account);
    if (!account)
        account = sc_k8s_string(m->driver_pod, "spec.serviceAccountName");
    sc_k8s_put_string(p->b, p->spec, "serviceAccountName", account);
    sc_k8s_put_default(p->b, p->spec, "automountServiceAccountToken", json_false());
}

static void set_grace_period(const struct sc_k8s_executors *m, struct sc_k8s_pod *p) {
    const json_t *given = sc_k8s_at(p->spec, "terminationGracePeriodSeconds");
    sc_ms grace_ms = m->limits.grace_ms;
    if (grace_ms < 0 && sc_conf_bool(p->b->conf, SC_K_DECOMMISSION_ENABLED)) {
        grace_ms = sc_conf_int(p->b->conf, SC_K_DECOMMISSION_TIMEOUT) + DECOMMISSION_MARGIN_MS;
        if (json_integer_value(given) > grace_ms / 1000)
            return;
    }
    if (grace_ms >= 0)
        sc_k8s_put(p->b, p->spec, "terminationGracePeriodSeconds", json_integer((grace_ms + 999) / 1000));
}

struct sc_k8s_pod sc_k8s_executor_pod(const struct sc_k8s_executors *m, struct sc_k8s_builder *b, uint32_t id) {
    struct sc_k8s_pod p = {b,
                           &sc_k8s_executor_role,
                           &m->names,
                           sc_k8s_executor_pod_name(m, b, id),
                           sc_text_printf(&b->text, "%u", id),
                           m->spec->cores,
                           m->spec->memory_bytes,
                           m->context.uses_python,
                           sc_k8s_string(sc_k8s_main_container(m->driver_pod), "image")};
    struct sc_option *variables = NULL;
    uint32_t n = 0;
    sc_k8s_build_pod(&p, m->template);
    sc_k8s_check(b, sc_executor_environment(&b->text.mem, b->conf, m->spec, m->names.app_id, id, &variables, &n));
    for (uint32_t i = 0; i < n; i++)
        sc_k8s_set_variable(&p, variables[i].key.p, variables[i].value.p);
    sc_k8s_set_variable(&p, SC_ENV_KEY_FILE, SC_K8S_SECRET_DIRECTORY "/" KEY_FILE);
    sc_k8s_set_arguments(b, p.container, (const char *const[]){"executor", SC_F("%s/%u", m->names.app_id, id), NULL});
    set_account(m, &p);
    set_grace_period(m, &p);
    mark_as_owned(m, b, p.manifest);
    return p;
}

/* ---- reports ---- */

struct sc_k8s_executor *sc_k8s_find_executor(const struct sc_k8s_executors *m, uint32_t id) {
    struct sc_k8s_executor *x = m->first;
    while (x && x->id != id)
        x = x->next;
    return x;
}

void sc_k8s_report_exit(struct sc_k8s_executors *m, uint32_t id, enum sc_executor_exit how, const char *reason) {
    pthread_mutex_lock(&m->lock);
    struct sc_k8s_executor *x = sc_k8s_find_executor(m, id);
    bool is_new = x && !x->is_reported;
    if (is_new) {
        x->is_reported = true;
        x->is_unwanted = true;
        pthread_cond_signal(&m->changed);
    }
    pthread_mutex_unlock(&m->lock);
    if (is_new)
        m->events->exited(m->events->arg, id, how, reason);
}

bool sc_k8s_report_hopeless(struct sc_k8s_executors *m, struct sc_error *why) {
    pthread_mutex_lock(&m->lock);
    bool is_hopeless = !m->has_started_any;
    bool is_first = is_hopeless && !m->has_failed;
    m->has_failed |= is_hopeless;
    pthread_mutex_unlock(&m->lock);
    if (is_first)
        m->events->failed(m->events->arg, why);
    else if (is_hopeless)
        sc_error_free(why);
    return is_hopeless;
}

void sc_k8s_warn_error(const struct sc_k8s_executors *m, const struct sc_error *e, const char *consequence) {
    char message[SC_WARNING_MAX_BYTES];
    sc_error_message(e, message, sizeof message);
    sc_warn(m->context.warner, "%s %s", message, consequence);
}

/* ---- requests of the driver's loop ---- */

static struct sc_k8s_executors *executors_of(struct sc_manager *manager) {
    return (struct sc_k8s_executors *)manager;
}

static void launch(struct sc_manager *manager, uint32_t id, const struct sc_host_preferences *preferred) {
    struct sc_k8s_executors *m = executors_of(manager);
    struct sc_k8s_executor *x = calloc(1, sizeof *x);
    (void)preferred; /* the hosts of a file's blocks are not names of nodes */
    if (!x) {
        m->events->exited(m->events->arg, id, SC_EXIT_FAILED, "the driver is out of memory");
        return;
    }
    x->id = id;
    pthread_mutex_lock(&m->lock);
    struct sc_k8s_executor **end = &m->first;
    while (*end)
        end = &(*end)->next;
    *end = x;
    pthread_cond_signal(&m->changed);
    pthread_mutex_unlock(&m->lock);
}

static void remove_executor(struct sc_manager *manager, uint32_t id) {
    struct sc_k8s_executors *m = executors_of(manager);
    pthread_mutex_lock(&m->lock);
    struct sc_k8s_executor *x = sc_k8s_find_executor(m, id);
    if (x)
        x->is_unwanted = true;
    pthread_cond_signal(&m->changed);
    pthread_mutex_unlock(&m->lock);
}

/* ---- stopping ---- */

/* The allocator may finish its request: a pod whose creation was cut short could appear after the cleanup. */
static void stop_threads(struct sc_k8s_executors *m) {
    struct timespec deadline;
    pthread_mutex_lock(&m->lock);
    sc_cancel_set(&m->stopping, SC_CANCEL_SHUTDOWN);
    pthread_cond_signal(&m->changed);
    pthread_mutex_unlock(&m->lock);
    clock_gettime(CLOCK_REALTIME, &deadline);
    deadline.tv_sec += ALLOCATOR_STOP_S;
    if (m->has_allocator && pthread_timedjoin_np(m->allocator, NULL, &deadline)) {
        sc_cancel_set(&m->aborting, SC_CANCEL_SHUTDOWN);
        pthread_join(m->allocator, NULL);
    }
    if (m->has_tracker)
        pthread_join(m->tracker, NULL);
}

static void clean_up(struct sc_k8s_executors *m) {
    struct sc_k8s_cleanup what = m->cleanup;
    what.is_sent_once = m->watchdog.pid != 0;
    struct sc_error *e = sc_k8s_clean(&m->client, &what);
    bool is_clean = !e && !sc_cancelled(&m->aborting);
    if (e && m->has_allocator)
        sc_k8s_warn_error(m, e,
                          SC_F("If objects remain, run: kubectl -n %s delete pods,%s -l %s", m->client.namespace_name,
                               sc_k8s_secret_resource(&m->names), what.labels));
    sc_k8s_watchdog_stop(&m->watchdog, is_clean || (e && e->cls == SC_E_MANAGER_DENIED));
    sc_error_free(e);
}

static struct sc_error *destroy(struct sc_k8s_executors *m) {
    while (m->first) {
        struct sc_k8s_executor *x = m->first;
        m->first = x->next;
        free(x);
    }
    sc_k8s_watchdog_stop(&m->watchdog, true);
    sc_k8s_client_destroy(&m->client);
    pthread_cond_destroy(&m->changed);
    struct sc_error *e = sc_k8s_finish(&m->held);
    free(m);
    return e;
}

static void stop(struct sc_manager *manager, const char *diagnostics) {
    struct sc_k8s_executors *m = executors_of(manager);
    (void)diagnostics;
    stop_threads(m);
    clean_up(m);
    sc_error_free(destroy(m));
}

/* ---- starting ---- */

static void read_settings(struct sc_k8s_executors *m) {
    struct sc_k8s_builder *b = &m->held;
    const char *prefix = sc_k8s_setting(b, PREFIX_KEY);
    m->names = sc_k8s_make_names(b, m->context.app_name);
    if (prefix && !sc_k8s_is_name(sc_str_c(sc_text_printf(&b->text, "%s-exec-4294967295", prefix))))
        sc_k8s_reject(b, PREFIX_KEY, "expected at most 237 lower-case letters, digits, '-' and '.'");
    if (prefix)
        m->names.prefix = prefix;
    m->limits = (struct sc_k8s_limits){
        .batch_size = sc_k8s_count(b, "spark.kubernetes.allocation.batch.size", 20),
        .pending_max = sc_k8s_count(b, "spark.kubernetes.allocation.maxPendingPods", INT32_MAX),
        .batch_delay_ms = sc_k8s_duration_ms(b, "spark.kubernetes.allocation.batch.delay", 1, 1000),
        .start_timeout_ms = sc_k8s_duration_ms(b, "spark.kubernetes.allocation.executor.timeout", 1, 600000),
        .grace_ms = sc_k8s_duration_ms(b, GRACE_KEY, 1000, -1),
    };
    m->cleanup = (struct sc_k8s_cleanup){
        .labels = sc_text_printf(&b->text, SC_K8S_INSTANCE_LABEL "=%s", m->names.instance),
        .secret = sc_k8s_secret_name(b, &m->names, sc_k8s_executor_role.name),
        .keeps_pods = !sc_k8s_flag(b, "spark.kubernetes.executor.deleteOnTermination", true),
    };
    m->template = sc_k8s_read_document(b, m->context.storage, sc_k8s_executor_role.template_file);
}

/* With an API server on loopback, as kind and `kubectl proxy` have, that is the driver's default address. */
static struct sc_error *check_driver_address(const struct sc_k8s_executors *m) {
    struct sc_addresses addresses = {0};
    sc_error_free(sc_resolve(m->spec->driver_host, m->spec->driver_port, true, &addresses));
    if (!addresses.n || !sc_address_is_loopback(&addresses.v[0]) ||
        json_is_true(sc_k8s_at(m->template, "spec.hostNetwork")))
        return NULL;
    return SC_ERR(INVALID_ARGUMENT, {"what", SC_F("Executor pods cannot reach the driver at %s", m->spec->driver_host)},
                  {"reason", "set spark.driver.host to an address of this machine that pods can reach, or use "
                             "--deploy-mode cluster"});
}

static void find_driver_pod(struct sc_k8s_executors *m) {
    const struct sc_k8s_request request = {"GET", "pods", sc_k8s_setting(&m->held, DRIVER_POD_KEY),
                                           .action = "read the pod that " DRIVER_POD_KEY " names",
                                           .cancel = m->context.cancel};
    struct sc_k8s_response response;
    if (!request.name || !sc_k8s_check(&m->held, sc_k8s_send(&m->client, &request, &response)))
        return;
    m->driver_pod = sc_k8s_keep(&m->held, response.body);
    m->owner = m->driver_pod;
    m->started_s = time(NULL);
    sc_error_free(sc_k8s_clean_after_restart(&m->client, m->driver_pod, m->cleanup.keeps_pods));
    if (sc_k8s_submitted_app_id(m->owner))
        m->names.app_id = sc_k8s_submitted_app_id(m->owner);
}

static void start_watchdog(struct sc_k8s_executors *m) {
    if (m->context.binary)
        sc_k8s_check(&m->held, sc_k8s_watchdog_start(m->context.binary, m->client.access, &m->cleanup, &m->watchdog));
    else
        sc_warn(m->context.warner, "The program sparkc was not found beside its library. If this process is killed, "
                                   "its executor pods and its Secret are not deleted.");
}

static void start_threads(struct sc_k8s_executors *m) {
    m->has_tracker = !pthread_create(&m->tracker, NULL, sc_k8s_run_tracker, m);
    m->has_allocator = m->has_tracker && !pthread_create(&m->allocator, NULL, sc_k8s_run_allocator, m);
    if (m->has_allocator)
        return;
    sc_k8s_check(&m->held, sc_error_no_memory());
    stop_threads(m);
    clean_up(m);
}

/* Without a driver pod the Secret owns the executor pods, so that deleting it removes the whole application. */
static void register_application(struct sc_k8s_executors *m) {
    struct sc_k8s_builder *b = &m->held;
    json_t *secret = sc_k8s_make_secret(b, &m->names, sc_k8s_executor_role.name);
    mark_as_owned(m, b, secret);
    sc_k8s_put_secret_file(b, secret, KEY_FILE, sc_str_c(sc_text_hex(&b->text, m->spec->key, SC_KEY_BYTES)));
    const struct sc_k8s_request request = {.resource = sc_k8s_secret_resource(&m->names),
                                           .body = secret,
                                           .cancel = m->context.cancel,
                                           .action = "create the application's Secret"};
    struct sc_k8s_response response = {0};
    if (!sc_k8s_is_ok(b))
        return;
    if (!sc_k8s_check(b, sc_k8s_create(&m->client, request, SC_K8S_INSTANCE_LABEL, &response))) {
        if (sc_cancelled(request.cancel)) /* it may have been created all the same */
            sc_k8s_watchdog_stop(&m->watchdog, false);
        return;
    }
    const json_t *created = sc_k8s_keep(b, response.body);
    if (!m->owner && !m->cleanup.keeps_pods)
        m->owner = created;
    start_threads(m);
}

static struct sc_error *start(const struct sc_manager_context *c, const struct sc_executor_spec *spec,
                              const struct sc_manager_events *events, char ret_app_id[SC_APP_ID_CHARS],
                              struct sc_manager **ret) {
    struct sc_k8s_executors *m = malloc(sizeof *m);
    SC_TRY_ALLOC(m);
    *m = (struct sc_k8s_executors){*c, spec, events, .held.conf = c->conf, .lock = PTHREAD_MUTEX_INITIALIZER};
    sc_cond_init(&m->changed);
    sc_k8s_client_init(&m->client, sc_k8s_access(&m->held, c->master, SC_K8S_CLIENT));
    read_settings(m);
    if (sc_k8s_check(&m->held, check_driver_address(m)))
        find_driver_pod(m);
    (void)sc_k8s_executor_pod(m, &m->held, 1); /* to find errors in the settings now */
    sc_k8s_choose_storage(&m->held, &m->client, c, "the executors' key is", &m->names);
    m->cleanup.uses_config_map = m->names.uses_config_map;
    if (sc_k8s_is_ok(&m->held))
        start_watchdog(m);
    register_application(m);
    if (!m->has_allocator)
        return destroy(m);
    (void)snprintf(ret_app_id, SC_APP_ID_CHARS, "%s", m->names.app_id);
    *ret = (struct sc_manager *)m;
    return NULL;
}

static struct sc_error *endpoint(const struct sc_manager_context *c, struct sc_arena *a, const char **ret_host,
                                 uint16_t *ret_port) {
    struct sc_k8s_builder b = {.conf = c->conf};
    const json_t *access = sc_k8s_access(&b, c->master, SC_K8S_CLIENT);
    struct sc_str host;
    if (sc_k8s_is_ok(&b) && sc_k8s_split_url(sc_k8s_string(access, "server"), &host, ret_port)) {
        *ret_host = sc_arena_str(a, host).p;
        b.text.failed |= !*ret_host;
    }
    return sc_k8s_finish(&b);
}

const struct sc_executor_ops sc_k8s_executor_ops = {endpoint, start, launch, remove_executor, stop};
