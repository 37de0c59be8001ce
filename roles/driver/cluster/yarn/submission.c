#include "submission.h"

#include <sodium.h>

#include "base/remote.h"
#include "container.h"
#include "net/sasl/kerberos.h"
#include "roles/common/bundle/bundle.h"
#include "settings.h"
#include "staging.h"
#include "roles/driver/cluster/yarn/tokens/tokens.h"

#define BUNDLE_BYTES_MAX ((size_t)512 << 20)
#define WITHDRAW_RETRY_MS 5000

struct submitter {
    const struct sc_manager_context *context;
    const struct sc_executor_spec *spec; /* NULL in cluster mode */
    char *const *argv;
    struct sc_arena *arena;
    Sc__Yarn__Orders *orders;
    Yarn__Submission *submission;
    struct sc_hadoop_client client;
    struct sc_yarn_staging staging;
    struct sc_yarn_renewal_settings renewal;
    bool is_sent;
};

struct sc_hadoop_client sc_yarn_interactive_client(const struct sc_manager_context *c, const Sc__Yarn__Orders *orders) {
    struct sc_hadoop_client client = sc_yarn_client(orders, c->cancel, c->warner);
    client.retry_ms = SC_MIN(client.retry_ms, sc_conf_int(c->conf, SC_K_NETWORK_TIMEOUT));
    return client;
}

static struct sc_error *check_sizes(const struct submitter *s, const Yarn__Resource *maximum) {
    const struct sc_conf *conf = s->context->conf;
    uint32_t cores = s->spec ? s->spec->cores : (uint32_t)SC_MIN(sc_conf_int(conf, SC_K_EXECUTOR_CORES), INT32_MAX);
    uint64_t memory = s->spec ? s->spec->memory_bytes : (uint64_t)sc_conf_int(conf, SC_K_EXECUTOR_MEMORY);
    const Yarn__Resource executor = sc_yarn_executor_size(s->context, cores, memory);
    SC_TRY(sc_yarn_check_size(s->spec ? SC_YARN_MASTER : SC_YARN_DRIVER, s->submission->resource, maximum));
    return sc_yarn_check_size(SC_YARN_EXECUTOR, &executor, maximum);
}

/* The submitter's PYSPARK_PYTHON has become a setting, which would override the interpreter meant for the cluster. */
static const char *driver_python(const struct sc_conf *conf) {
    const char *chosen = sc_conf_get(conf, "spark.pyspark.python");
    const char *prefix = "spark.yarn.appMasterEnv.";
    bool is_inherited = sc_str_eqc(sc_str_c(chosen), getenv("PYSPARK_PYTHON"));
    return !chosen || (is_inherited && sc_conf_get(conf, SC_F("%sPYSPARK_PYTHON", prefix))) ? "" : chosen;
}

/* Without the archives, which are already staged. */
static struct sc_error *stage_bundle(struct submitter *s) {
    const char *const overrides[][2] = {{"spark.archives", s->staging.archives},
                                        {"spark.pyspark.python", driver_python(s->context->conf)}};
    struct sc_conf layer = {.below = s->context->conf};
    struct sc_buf bundle = {0};
    struct sc_error *e = NULL;
    for (size_t i = 0; i < SC_COUNTOF(overrides) && !e; i++)
        e = sc_conf_set(&layer, sc_str_c(overrides[i][0]), sc_str_c(overrides[i][1]), "YARN");
    if (!e)
        e = sc_bundle_pack(&layer, s->argv, BUNDLE_BYTES_MAX, "put large files on HDFS and give their URIs", &bundle);
    const struct sc_str bytes = {(const char *)bundle.p, bundle.n};
    if (!e)
        e = s->renewal.has_keytab ? sc_yarn_stage_secret(&s->staging, SC_YARN_BUNDLE_NAME, bytes)
                                  : sc_yarn_stage_bytes(&s->staging, SC_YARN_BUNDLE_NAME, bytes);
    sc_buf_free(&bundle);
    sc_conf_free(&layer);
    return e;
}

static struct sc_error *order_cleanup(struct submitter *s) {
    const struct sc_storage *storage = s->staging.storage;
    Sc__Yarn__Orders *o = s->orders;
    struct sc_setting *settings = NULL;
    bool is_preserved = false;
    SC_TRY(sc_yarn_preserves_staging(s->context->conf, &is_preserved));
    if (is_preserved && !s->renewal.renews)
        return NULL;
    o->staging_directory = sc_hadoop_chars(s->staging.secrets);
    SC_TRY(storage->remote->settings(storage->self, s->arena, true, &settings, &o->n_storage_settings));
    SC_TRY_ALLOC(o->storage_settings = SC_NEW_N(s->arena, Yarn__Pair *, o->n_storage_settings));
    for (size_t i = 0; i < o->n_storage_settings; i++)
        SC_TRY_ALLOC(o->storage_settings[i] = sc_yarn_pair(s->arena, settings[i].key, settings[i].value));
    return NULL;
}

static struct sc_error *order_link(struct submitter *s) {
    Sc__Yarn__Orders *o = s->orders;
    SC_TRY_ALLOC(o->link_key.data = sc_arena_alloc(s->arena, SC_KEY_BYTES));
    o->link_key.len = SC_KEY_BYTES;
    randombytes_buf(o->link_key.data, SC_KEY_BYTES);
    if (!s->spec)
        return NULL;
    SC_TRY_ALLOC(o->driver = SC_NEW(s->arena, Hadoop__Address));
    hadoop__address__init(o->driver);
    o->driver->host = sc_hadoop_chars(s->spec->driver_host);
    o->driver->port = s->spec->driver_port;
    return NULL;
}

/* The ResourceManager renews them until their maximum lifetime, and cancels them when the application ends. */
static struct sc_error *order_tokens(struct submitter *s) {
    Sc__Yarn__Orders *o = s->orders;
    struct sc_principal renewer;
    if (!o->principal)
        return NULL;
    SC_TRY(sc_kerberos_service_principal(s->arena, o->principal, o->client_addresses[s->client.active]->host,
                                         "yarn.resourcemanager.principal", &renewer));
    SC_TRY(sc_yarn_obtain_tokens(&s->staging, renewer.name, &o->tokens));
    if (o->tokens && s->renewal.renews)
        SC_TRY_ALLOC(o->token_file = sc_arena_printf(s->arena, "%s/" SC_YARN_TOKENS_NAME, s->staging.secrets));
    return NULL;
}

/* Those of every container, and the driver's. */
static struct sc_error *list_master_tokens(const struct submitter *s, Sc__Yarn__Tokens *ret) {
    const Sc__Yarn__Tokens *common = s->orders->tokens;
    const size_t n_common = common ? common->n_tokens : 0;
    SC_TRY_ALLOC(ret->tokens = SC_NEW_N(s->arena, Hadoop__Credential *, n_common + s->context->n_tokens));
    for (size_t i = 0; i < n_common; i++)
        ret->tokens[ret->n_tokens++] = common->tokens[i];
    for (size_t i = 0; i < s->context->n_tokens; i++) {
        const struct sc_driver_token *given = &s->context->tokens[i];
        Hadoop__Token token = HADOOP__TOKEN__INIT;
        token.identifier = sc_protobuf_bytes(given->identifier);
        token.password = sc_protobuf_bytes(given->password);
        token.kind = sc_hadoop_chars(given->kind);
        token.service = sc_hadoop_chars(given->service);
        SC_TRY_ALLOC(ret->tokens[ret->n_tokens++] = sc_hadoop_credential(s->arena, given->alias, &token));
    }
    return NULL;
}

static struct sc_error *stage_and_send(struct submitter *s) {
    Sc__Yarn__Orders *o = s->orders;
    Sc__Yarn__Tokens tokens = SC__YARN__TOKENS__INIT;
    SC_TRY(sc_yarn_stage_files(&s->staging));
    o->n_resources = s->staging.resources.n; /* executors do not get the bundle */
    if (s->argv)
        SC_TRY(stage_bundle(s));
    o->resources = s->staging.resources.v;
    o->installation = sc_hadoop_chars(s->staging.installation);
    SC_TRY(order_tokens(s));
    SC_TRY(list_master_tokens(s, &tokens));
    SC_TRY(order_cleanup(s));
    SC_TRY(order_link(s));
    SC_TRY(sc_yarn_launch_context(s->arena, o, "yarn-master", &o->base, &tokens, &s->submission->master));
    s->submission->master->n_resources = s->staging.resources.n;
    s->submission->id = o->application;
    s->is_sent = true;
    return sc_yarn_submit_application(&s->client, s->submission);
}

static struct sc_error *submit(struct submitter *s) {
    const struct sc_manager_context *c = s->context;
    Yarn__NewApplication *created = NULL;
    SC_TRY(sc_yarn_read_cluster(c->conf, s->arena, &s->orders));
    SC_TRY(sc_yarn_read_master(c->conf, !s->spec, s->arena, s->orders));
    SC_TRY(sc_yarn_read_submission(c->conf, c->app_name, !s->spec, s->arena, &s->submission));
    SC_TRY(sc_yarn_read_renewal(c->conf, &s->renewal));
    s->client = sc_yarn_interactive_client(c, s->orders);
    SC_TRY(sc_yarn_new_application(&s->client, s->arena, &created));
    SC_TRY(check_sizes(s, created->maximum));
    s->orders->application = created->id;
    SC_TRY(sc_yarn_staging_locate(c, c->cancel, s->orders->user, created->id, s->arena, &s->staging));
    struct sc_error *e = stage_and_send(s);
    if (!e)
        sc_yarn_staging_sweep(&s->staging, &s->client, created->id);
    else if (s->is_sent)
        sc_yarn_withdraw(c, s->orders, "Its submission failed or was cancelled.");
    else if (e->cls != SC_E_STORAGE_FAILED || s->staging.resources.n) /* else removing would fail too, and as slowly */
        sc_yarn_staging_remove(c, s->orders->user, created->id);
    return e;
}

struct sc_error *sc_yarn_submit(const struct sc_manager_context *c, const struct sc_executor_spec *spec,
                                char *const *argv, struct sc_arena *a, Sc__Yarn__Orders **ret) {
    struct submitter s = {.context = c, .spec = spec, .argv = argv, .arena = a};
    struct sc_error *e = submit(&s);
    sc_hadoop_disconnect(&s.client);
    *ret = s.orders;
    return e;
}

void sc_yarn_withdraw(const struct sc_manager_context *c, const Sc__Yarn__Orders *orders, const char *diagnostics) {
    struct sc_hadoop_client client = sc_yarn_client(orders, NULL, NULL);
    struct sc_arena a = {0};
    Yarn__Report *report = NULL;
    char name[SC_APP_ID_CHARS];
    char text[SC_WARNING_MAX_BYTES / 2];
    client.retry_ms = WITHDRAW_RETRY_MS;
    struct sc_error *e = sc_yarn_report(&client, orders->application, &a, &report);
    if (report && !sc_yarn_has_ended(report))
        e = sc_yarn_kill(&client, orders->application, diagnostics);
    if (e && e->cls != SC_E_SUBMISSION_NOT_FOUND) {
        sc_error_message(e, text, sizeof text);
        sc_warn(c->warner, "%s may still be in YARN. %s", sc_yarn_application_name(orders->application, name), text);
    }
    sc_error_free(e);
    sc_arena_free(&a);
    sc_hadoop_disconnect(&client);
    sc_yarn_staging_remove(c, orders->user, orders->application);
}
