#include "settings.h"

#include "base/vec.h"
#include "container.h"
#include "net/sasl/kerberos.h"
#include "net/store/hdfs/user.h"
#include "roles/common/conf/deploy.h"
#include "roles/common/conf/kerberos.h"
#include "roles/common/conf/storage.h"

#define MIB ((int64_t)1 << 20)
#define RM_PREFIX "spark.hadoop.yarn.resourcemanager."
#define RESOURCE_MANAGERS_MAX 16u
#define MILLISECONDS_MAX (INT64_MAX / 4) /* can be added to the time */

enum { CLIENT_PORT = 8032, SCHEDULER_PORT = 8030 };

/* ---- values ---- */

struct sc_error *sc_yarn_invalid_setting(const char *key, struct sc_str value, const char *reason) {
    return SC_ERR(CONFIG_INVALID, {"confValue", SC_F(SC_STR_FMT, SC_STR_ARG(value))}, {"confName", key},
                  {"source", "configuration"}, {"reason", reason});
}

const char *sc_yarn_setting(const struct sc_conf *conf, const char *key) {
    const char *value = sc_conf_get(conf, key);
    return value && *value ? value : NULL;
}

static char *text_or(const struct sc_conf *conf, const char *key, const char *fallback) {
    const char *value = sc_yarn_setting(conf, key);
    return sc_hadoop_chars(value ? value : fallback);
}

/* The next three leave *value as it is if the key is not set. */
static struct sc_error *read_integer(const struct sc_conf *conf, const char *key, int32_t minimum, int32_t *value) {
    struct sc_str text = sc_str_trim(sc_str_c(sc_conf_get(conf, key)));
    uint64_t number = 0;
    if (!text.n)
        return NULL;
    if (!sc_text_number(text, &number) || number > INT32_MAX || (int32_t)number < minimum)
        return sc_yarn_invalid_setting(key, text, SC_F("expected an integer of at least %d", minimum));
    *value = (int32_t)number;
    return NULL;
}

static struct sc_error *read_duration(const struct sc_conf *conf, const char *key, int64_t *value) {
    struct sc_str text = sc_str_trim(sc_str_c(sc_conf_get(conf, key)));
    return !text.n || (sc_parse_ms(text, 1, value) && *value > 0 && *value <= MILLISECONDS_MAX)
               ? NULL
               : sc_yarn_invalid_setting(key, text, "expected a positive duration such as 30s");
}

static struct sc_error *read_memory(const struct sc_conf *conf, const char *key, int64_t *value) {
    struct sc_str text = sc_str_trim(sc_str_c(sc_conf_get(conf, key)));
    return !text.n || (sc_parse_bytes(text, MIB, value) && *value >= 0)
               ? NULL
               : sc_yarn_invalid_setting(key, text, "expected a size such as 512m");
}

static struct sc_error *read_boolean(const struct sc_conf *conf, const char *key, bool *ret) {
    struct sc_str text = sc_str_trim(sc_str_c(sc_conf_get(conf, key)));
    *ret = sc_str_ieqc(text, "true");
    return *ret || !text.n || sc_str_ieqc(text, "false") ? NULL
                                                         : sc_yarn_invalid_setting(key, text, "expected true or false");
}

static struct sc_error *read_list(const struct sc_conf *conf, const char *key, struct sc_arena *a, char ***ret,
                                  size_t *ret_n) {
    SC_VEC(char *) items = {0};
    for (struct sc_str rest = sc_str_c(sc_conf_get(conf, key)), item; sc_text_next(&rest, ',', &item);) {
        char *copy = sc_arena_strndup(a, item.p, item.n);
        if (!copy || (item.n && !sc_vec_push(a, &items, copy)))
            return sc_error_no_memory();
    }
    *ret = items.v;
    *ret_n = items.n;
    return NULL;
}

/* ---- the cluster ---- */

/* HOST, HOST:PORT or [IPV6]:PORT. A wildcard, which is where a daemon listens, leaves the host as it is. */
static struct sc_error *read_address(const struct sc_conf *conf, const char *key, struct sc_arena *a,
                                     Hadoop__Address *address) {
    const struct sc_str text = sc_str_trim(sc_str_c(sc_conf_get(conf, key)));
    if (!text.n)
        return NULL;
    const char *colon = text.p[text.n - 1] == ']' ? NULL : memrchr(text.p, ':', text.n);
    struct sc_str host = sc_str_sub(text, 0, colon ? (size_t)(colon - text.p) : text.n);
    uint64_t port = (uint64_t)address->port;
    if (sc_str_starts(host, SC_STR("[")) && sc_str_ends(host, SC_STR("]")))
        host = sc_str_sub(host, 1, host.n - 1);
    bool is_unset_variable = sc_str_eqc(host, "${yarn.resourcemanager.hostname}");
    if (!host.n || memchr(host.p, '/', host.n) || !(is_unset_variable || sc_yarn_is_inert(host)) ||
        (colon && !sc_text_number(sc_str_sub(text, (size_t)(colon - text.p) + 1, text.n), &port)) || !port ||
        port > UINT16_MAX)
        return sc_yarn_invalid_setting(key, text, "expected HOST or HOST:PORT");
    address->port = (int32_t)port;
    if (!is_unset_variable && !sc_str_eqc(host, "0.0.0.0"))
        SC_TRY_ALLOC(address->host = sc_arena_strndup(a, host.p, host.n));
    return NULL;
}

/* `suffix` is empty, or a dot and an ID of yarn.resourcemanager.ha.rm-ids. */
static struct sc_error *add_resource_manager(const struct sc_conf *conf, const char *suffix, struct sc_arena *a,
                                             Sc__Yarn__Orders *o) {
    Hadoop__Address *client = SC_NEW(a, Hadoop__Address);
    Hadoop__Address *scheduler = SC_NEW(a, Hadoop__Address);
    if (!client || !scheduler)
        return sc_error_no_memory();
    hadoop__address__init(client);
    client->port = CLIENT_PORT;
    SC_TRY(read_address(conf, SC_F(RM_PREFIX "hostname%s", suffix), a, client));
    SC_TRY(read_address(conf, SC_F(RM_PREFIX "address%s", suffix), a, client));
    if (!client->host && *suffix)
        return SC_YARN_ERROR("be found", SC_F("yarn.resourcemanager.hostname%s is not set in yarn-site.xml", suffix));
    if (!client->host && !sc_conf_get(conf, RM_PREFIX "address") && !sc_conf_get(conf, RM_PREFIX "hostname") &&
        !getenv("HADOOP_CONF_DIR") && !getenv("YARN_CONF_DIR"))
        return SC_YARN_ERROR("be found", "set HADOOP_CONF_DIR or YARN_CONF_DIR to the directory of yarn-site.xml");
    if (!client->host)
        client->host = sc_hadoop_chars("127.0.0.1");
    *scheduler = *client;
    scheduler->port = SCHEDULER_PORT;
    o->client_addresses[o->n_client_addresses++] = client;
    o->scheduler_addresses[o->n_scheduler_addresses++] = scheduler;
    return read_address(conf, SC_F(RM_PREFIX "scheduler.address%s", suffix), a, scheduler);
}

static struct sc_error *read_resource_managers(const struct sc_conf *conf, struct sc_arena *a, Sc__Yarn__Orders *o) {
    bool has_several = false;
    char **ids = NULL;
    size_t n = 0;
    SC_TRY_ALLOC(o->client_addresses = SC_NEW_N(a, Hadoop__Address *, RESOURCE_MANAGERS_MAX));
    SC_TRY_ALLOC(o->scheduler_addresses = SC_NEW_N(a, Hadoop__Address *, RESOURCE_MANAGERS_MAX));
    SC_TRY(read_boolean(conf, RM_PREFIX "ha.enabled", &has_several));
    if (!has_several)
        return add_resource_manager(conf, "", a, o);
    SC_TRY(read_list(conf, RM_PREFIX "ha.rm-ids", a, &ids, &n));
    if (!n || n > RESOURCE_MANAGERS_MAX)
        return sc_yarn_invalid_setting(RM_PREFIX "ha.rm-ids", sc_str_c(text_or(conf, RM_PREFIX "ha.rm-ids", "")),
                                       SC_F("expected 1 to %u IDs", RESOURCE_MANAGERS_MAX));
    for (size_t i = 0; i < n; i++)
        SC_TRY(add_resource_manager(conf, SC_F(".%s", ids[i]), a, o));
    return NULL;
}

static struct sc_error *read_security(const struct sc_conf *conf, struct sc_text *t, Sc__Yarn__Orders *o) {
    const char *key = SC_HADOOP_PREFIX "hadoop.rpc.protection";
    const struct sc_str protection = sc_str_c(text_or(conf, key, "authentication"));
    const struct sc_str method = sc_str_c(sc_conf_get(conf, SC_HADOOP_PREFIX "hadoop.security.authentication"));
    struct sc_principal checked;
    const char *user = NULL;
    o->has_protections = true;
    o->protections = sc_sasl_parse_protections(protection);
    if (!o->protections)
        return sc_yarn_invalid_setting(key, protection,
                                       "expected authentication, integrity, privacy or a list of them");
    if (sc_str_ieqc(method, "kerberos")) {
        o->principal = text_or(conf, RM_PREFIX "principal", NULL);
        if (!o->principal)
            return SC_YARN_ERROR("be used with Kerberos", "yarn.resourcemanager.principal is not set in yarn-site.xml");
        SC_TRY(sc_kerberos_service_principal(&t->mem, o->principal, "", RM_PREFIX "principal", &checked));
    }
    SC_TRY(sc_hadoop_home_user(t, method, &user));
    o->user = sc_hadoop_chars(user);
    return NULL;
}

struct sc_error *sc_yarn_read_cluster(const struct sc_conf *conf, struct sc_arena *a, Sc__Yarn__Orders **ret) {
    Sc__Yarn__Orders *o = *ret = SC_NEW(a, Sc__Yarn__Orders);
    struct sc_text t = {0};
    SC_TRY_ALLOC(o);
    sc__yarn__orders__init(o);
    struct sc_error *e = read_security(conf, &t, o);
    o->user = e ? NULL : sc_arena_strdup(a, o->user);
    sc_arena_free(&t.mem);
    SC_TRY(e);
    if (!o->user || t.failed)
        return sc_error_no_memory();
    o->retry_ms = 900000;
    if (sc_str_eqc(sc_str_c(sc_conf_get(conf, RM_PREFIX "connect.max-wait.ms")), "-1")) /* Hadoop's "for ever" */
        o->retry_ms = MILLISECONDS_MAX;
    else
        SC_TRY(read_duration(conf, RM_PREFIX "connect.max-wait.ms", &o->retry_ms));
    return read_resource_managers(conf, a, o);
}

/* ---- the master ---- */

static struct sc_error *read_driver_environment(const struct sc_conf *conf, struct sc_arena *a, Sc__Yarn__Orders *o) {
    const struct sc_str prefix = SC_STR("spark.yarn.appMasterEnv.");
    size_t capacity = 1;
    for (const struct sc_conf *layer = conf; layer; layer = layer->below)
        capacity += layer->values.n;
    Yarn__Pair **all = o->driver_environment = SC_NEW_N(a, Yarn__Pair *, capacity);
    size_t *n = &o->n_driver_environment;
    SC_TRY_ALLOC(all);
    SC_TRY_ALLOC(all[(*n)++] = sc_yarn_pair(a, SC_STR("HADOOP_USER_NAME"), sc_str_c(o->user)));
    for (const struct sc_conf *layer = conf; layer; layer = layer->below) {
        for (uint32_t i = 0; i < layer->values.n; i++) {
            const struct sc_map_entry *entry = &layer->values.entries[i];
            if (!entry->value || !sc_str_starts(entry->key, prefix) || entry->value != sc_conf_get(conf, entry->key.p))
                continue;
            struct sc_str name = sc_str_sub(entry->key, prefix.n, entry->key.n);
            if (!name.n || memchr(name.p, '=', name.n))
                return SC_ERR(INVALID_ARGUMENT, {"what", entry->key.p},
                              {"reason", "not a valid environment variable name"});
            SC_TRY_ALLOC(all[(*n)++] = sc_yarn_pair(a, name, sc_str_c(entry->value)));
        }
    }
    return NULL;
}

struct sc_error *sc_yarn_read_master(const struct sc_conf *conf, bool has_driver, struct sc_arena *a,
                                     Sc__Yarn__Orders *orders) {
    orders->link_idle_ms = sc_conf_int(conf, SC_K_NETWORK_TIMEOUT);
    orders->driver_wait_ms = 100000;
    orders->heartbeat_ms = 1000;
    orders->eager_heartbeat_ms = 100;
    orders->driver_attempts = 1;
    orders->label_expression = text_or(conf, "spark.yarn.executor.nodeLabelExpression", NULL);
    SC_TRY(read_duration(conf, "spark.yarn.am.waitTime", &orders->driver_wait_ms));
    SC_TRY(read_duration(conf, "spark.yarn.scheduler.heartbeat.interval-ms", &orders->heartbeat_ms));
    SC_TRY(read_duration(conf, "spark.yarn.scheduler.initial-allocation.interval", &orders->eager_heartbeat_ms));
    SC_TRY(read_integer(conf, "spark.yarn.maxAppAttempts", 1, &orders->driver_attempts));
    SC_TRY(read_list(conf, "spark.yarn.exclude.nodes", a, &orders->excluded_nodes, &orders->n_excluded_nodes));
    return has_driver ? read_driver_environment(conf, a, orders) : NULL;
}

struct sc_error *sc_yarn_preserves_staging(const struct sc_conf *conf, bool *ret) {
    return read_boolean(conf, "spark.yarn.preserve.staging.files", ret);
}

struct sc_error *sc_yarn_read_renewal(const struct sc_conf *conf, struct sc_yarn_renewal_settings *ret) {
    const char *ratio_key = "spark.security.credentials.renewalRatio";
    const char *source_key = "spark.kerberos.renewal.credentials";
    const char *ratio = text_or(conf, ratio_key, "0.75");
    const struct sc_str source = sc_str_c(text_or(conf, source_key, "keytab"));
    struct sc_login login;
    char *end = NULL;
    SC_TRY(sc_conf_login(conf, &login));
    ret->file_systems = text_or(conf, "spark.kerberos.access.hadoopFileSystems",
                                text_or(conf, "spark.yarn.access.hadoopFileSystems", ""));
    ret->ratio = strtod(ratio, &end);
    if (*end || !(ret->ratio > 0 && ret->ratio < 1))
        return sc_yarn_invalid_setting(ratio_key, sc_str_c(ratio), "expected a number between 0 and 1");
    ret->has_keytab = login.keytab != NULL;
    ret->renews = ret->has_keytab || sc_str_eqc(source, "ccache");
    if (!sc_str_eqc(source, "keytab") && !sc_str_eqc(source, "ccache"))
        return sc_yarn_invalid_setting(source_key, source, "expected keytab or ccache");
    if (ret->renews && !ret->has_keytab && sc_conf_deploys(conf))
        return sc_yarn_invalid_setting(source_key, source,
                                       "a driver in cluster mode has no ticket cache; give --keytab");
    return NULL;
}

/* ---- containers ---- */

static Yarn__Resource size_of(uint64_t memory_bytes, uint64_t overhead_bytes, int64_t cores) {
    Yarn__Resource size = YARN__RESOURCE__INIT;
    size.memory_mib = (int64_t)((memory_bytes + MIB - 1) / MIB + (overhead_bytes + MIB - 1) / MIB);
    size.cores = (int32_t)SC_MIN(SC_MAX(cores, (int64_t)1), (int64_t)INT32_MAX);
    return size;
}

Yarn__Resource sc_yarn_executor_size(const struct sc_manager_context *c, uint32_t cores, uint64_t memory_bytes) {
    const uint64_t extra_bytes = sc_executor_extra_bytes(c->conf, c->uses_python);
    return size_of(memory_bytes, sc_executor_overhead_bytes(c->conf, false) + extra_bytes, cores);
}

static struct sc_error *read_master_size(const struct sc_conf *conf, bool has_driver, Yarn__Resource *ret) {
    int64_t memory = 512 * MIB;
    int32_t cores = 1;
    SC_TRY(read_memory(conf, "spark.yarn.am.memory", &memory));
    SC_TRY(read_integer(conf, "spark.yarn.am.cores", 1, &cores));
    int64_t overhead = SC_MAX(memory / 10, 384 * MIB);
    SC_TRY(read_memory(conf, "spark.yarn.am.memoryOverhead", &overhead));
    *ret = has_driver ? size_of((uint64_t)sc_conf_int(conf, SC_K_DRIVER_MEMORY), sc_driver_overhead_bytes(conf, false),
                                sc_conf_int(conf, SC_K_DRIVER_CORES))
                      : size_of((uint64_t)memory, (uint64_t)overhead, cores);
    return NULL;
}

struct submission {
    Yarn__Submission all;
    Yarn__Resource size;
    Yarn__Priority priority;
    Yarn__ResourceRequest request;
    Yarn__ResourceRequest *requests[1];
};

struct sc_error *sc_yarn_read_submission(const struct sc_conf *conf, const char *name, bool has_driver,
                                         struct sc_arena *a, Yarn__Submission **ret) {
    struct submission *s = SC_NEW(a, struct submission);
    SC_TRY_ALLOC(s);
    *s = (struct submission){YARN__SUBMISSION__INIT,
                             YARN__RESOURCE__INIT,
                             YARN__PRIORITY__INIT,
                             YARN__RESOURCE_REQUEST__INIT,
                             {&s->request}};
    *ret = &s->all;
    s->all.name = sc_hadoop_chars(name);
    s->all.queue = text_or(conf, "spark.yarn.queue", "default");
    s->all.type = text_or(conf, "spark.yarn.applicationType", "SPARK");
    s->all.priority = sc_yarn_setting(conf, "spark.yarn.priority") ? &s->priority : NULL;
    s->all.failures_validity_ms = -1;
    s->all.resource = s->request.resource = &s->size;
    s->request.priority = &s->priority;
    s->request.name = sc_hadoop_chars("*");
    s->request.containers = 1;
    s->request.label_expression = text_or(conf, "spark.yarn.am.nodeLabelExpression", NULL);
    s->all.master_requests = s->requests;
    s->all.n_master_requests = s->request.label_expression != NULL;
    SC_TRY(read_integer(conf, "spark.yarn.priority", 0, &s->priority.value));
    SC_TRY(read_integer(conf, "spark.yarn.maxAppAttempts", 1, &s->all.max_attempts));
    SC_TRY(read_duration(conf, "spark.yarn.am.attemptFailuresValidityInterval", &s->all.failures_validity_ms));
    SC_TRY(read_list(conf, "spark.yarn.tags", a, &s->all.tags, &s->all.n_tags));
    return read_master_size(conf, has_driver, &s->size);
}
