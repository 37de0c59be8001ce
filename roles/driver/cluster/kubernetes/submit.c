#include "submit.h"

#include "api/access.h"
#include "base/remote.h"
#include "api/client.h"
#include "pod.h"
#include "roles/common/conf/security/protections.h"
#include "roles/common/bundle/bundle.h"
#include "secrets.h"
#include "upload.h"
#include "watchdog.h"

#define BUNDLE_FILE "bundle"
#define TEMPLATE_FILE "executor-template.json"
#define POD_NAME_KEY "spark.kubernetes.driver.pod.name"
#define SECRET_BYTES_MAX ((size_t)1 << 20) /* the API server's limit, for all files together */
#define WATCHDOG_CONTAINER "sparkc-watchdog"
#define WATCHDOG_ARGUMENTS_MAX (SC_K8S_CREDENTIAL_COUNT + 5)

struct submission {
    const struct sc_manager_context *context;
    struct sc_k8s_builder b;
    struct sc_k8s_client client;
    struct sc_k8s_names names;
    struct sc_k8s_pod pod;
    json_t *secret;
    size_t secret_bytes;
    bool has_upload;
    struct sc_conf layer; /* what differs in the driver pod */
    const char *watchdog_arguments[WATCHDOG_ARGUMENTS_MAX];
    size_t n_watchdog_arguments;
};

/* ---- the driver's settings and files ---- */

static void override(struct submission *s, const char *key, const char *value) {
    sc_k8s_check(&s->b, sc_conf_set(&s->layer, sc_str_c(key), sc_str_c(value), "cluster deploy mode"));
}

static void leave_out(struct submission *s, const char *key) {
    if (key && sc_conf_get(s->b.conf, key))
        override(s, key, "");
}

/* Not for secrets, which these arguments would show. */
static void override_for_both(struct submission *s, const char *key, const char *value) {
    override(s, key, value);
    s->watchdog_arguments[s->n_watchdog_arguments++] = sc_text_printf(&s->b.text, "%s=%s", key, value);
}

/* Returns its path in the pod. */
static const char *add_file(struct submission *s, const char *name, struct sc_str content) {
    s->secret_bytes += content.n;
    sc_k8s_put_secret_file(&s->b, s->secret, name, content);
    return sc_text_printf(&s->b.text, SC_K8S_SECRET_DIRECTORY "/%s", name);
}

/* In its pod the driver is an ordinary client. The submitter's own credentials stay here. */
static void pass_credentials(struct submission *s) {
    static const char *const files[] = {"ca.crt", "client.crt", "client.key", "token"};
    struct sc_k8s_builder *b = &s->b;
    for (enum sc_k8s_party party = 0; party < SC_K8S_PARTY_COUNT; party++)
        for (enum sc_k8s_credential i = 0; i < SC_K8S_CREDENTIAL_COUNT; i++)
            leave_out(s, sc_k8s_credential_key(party, i));
    for (enum sc_k8s_credential i = 0; i < SC_K8S_TOKEN; i++) {
        const char *key = sc_k8s_credential_key(SC_K8S_FOR_DRIVER, i);
        const char *local = sc_k8s_setting(b, key);
        const char *token = sc_k8s_setting(b, sc_k8s_credential_key(SC_K8S_FOR_DRIVER, SC_K8S_TOKEN));
        const char *path = sc_k8s_setting(b, sc_k8s_credential_key(SC_K8S_IN_DRIVER, i));
        const bool is_secret = i == SC_K8S_TOKEN_FILE ? local || token : local && i == SC_K8S_KEY_FILE;
        if (!path && is_secret && s->names.uses_config_map)
            sc_k8s_check(b, SC_ERR(INVALID_ARGUMENT, {"what", "spark.kubernetes.authenticate.driver.*"},
                                   {"reason", "credentials require a Secret, which RBAC forbids; give the driver a "
                                              "service account instead"}));
        if (!path && local)
            path = add_file(s, files[i], sc_k8s_read_file(b, local, key));
        if (!path && token && i == SC_K8S_TOKEN_FILE)
            path = add_file(s, files[i], sc_str_c(token));
        if (path)
            override_for_both(s, sc_k8s_credential_key(SC_K8S_CLIENT, i), path);
    }
}

/* Errors in the executors' settings are found here, where the user is. */
static void pass_executor_template(struct submission *s) {
    const struct sc_k8s_role *role = &sc_k8s_executor_role;
    struct sc_k8s_pod executor = {&s->b,
                                  role,
                                  &s->names,
                                  s->pod.name,
                                  "1",
                                  .cores = 1,
                                  .default_image = sc_k8s_string(s->pod.container, "image")};
    if (sc_str_starts(sc_str_c(sc_k8s_setting(&s->b, role->template_file)), SC_STR("local://")))
        return; /* it is in the driver's image */
    const json_t *template = sc_k8s_read_document(&s->b, s->context->storage, role->template_file);
    if (template)
        override(s, role->template_file, add_file(s, TEMPLATE_FILE, sc_k8s_serialize(&s->b.text, template)));
    sc_k8s_build_pod(&executor, template);
}

static void adapt_settings(struct submission *s) {
    const char *master = sc_k8s_setting(&s->b, "spark.kubernetes.driver.master");
    const char *prefix = sc_str_starts(sc_str_c(master), SC_STR("k8s://")) ? "" : "k8s://";
    s->watchdog_arguments[s->n_watchdog_arguments++] = SC_K8S_WATCHDOG_COMMAND;
    override_for_both(s, "spark.master", sc_text_printf(&s->b.text, "%s%s", prefix, master ? master : ""));
    override_for_both(s, "spark.kubernetes.namespace", s->client.namespace_name);
    override_for_both(s, POD_NAME_KEY, s->pod.name);
    override(s, "spark.local.dir", s->pod.local_dirs);
    leave_out(s, "spark.kubernetes.context");
    leave_out(s, "spark.kubernetes.trust.certificates");
    pass_credentials(s);
    pass_executor_template(s);
}

static struct sc_error *pack(struct submission *s, char *const *argv) {
    const char *remedy = "a Secret cannot hold more; set " SC_K8S_UPLOAD_KEY ", or put large files into the image and "
                         "name them as local:///PATH";
    if (s->has_upload)
        remedy = "a Secret cannot hold more; put a large shared object into the image and name it as local:///PATH";
    struct sc_buf bundle = {0};
    size_t limit_bytes = SECRET_BYTES_MAX - SC_MIN(s->secret_bytes, SECRET_BYTES_MAX - 1);
    struct sc_error *e = sc_bundle_pack(&s->layer, argv, limit_bytes, remedy, &bundle);
    if (!e)
        add_file(s, BUNDLE_FILE, (struct sc_str){(const char *)bundle.p, bundle.n});
    sc_buf_free(&bundle);
    return e;
}

static struct sc_error *upload_and_pack(struct submission *s, char *const *argv) {
    size_t n = 0;
    while (argv[n])
        n++;
    char **changed = SC_NEW_N(&s->b.text.mem, char *, n + 1);
    SC_TRY_ALLOC(changed);
    memcpy(changed, argv, n * sizeof *changed);
    const struct sc_storage *storage = s->context->storage;
    if (storage->remote)
        SC_TRY(storage->remote->bind(storage->self, &s->b.text.mem, NULL, 0, s->context->cancel, &storage));
    s->has_upload = true;
    changed[0] = (char *)(uintptr_t)sc_k8s_upload(&s->b, storage, s->names.instance, argv[0], &s->layer);
    return sc_k8s_is_ok(&s->b) ? pack(s, changed) : NULL;
}

static void add_bundle(struct submission *s, char *const *argv) {
    struct sc_error *e = sc_k8s_is_ok(&s->b) ? pack(s, argv) : NULL;
    if (e && e->cls == SC_E_BUNDLE_TOO_LARGE && sc_k8s_setting(&s->b, SC_K8S_UPLOAD_KEY)) {
        sc_error_free(e);
        e = upload_and_pack(s, argv);
    }
    sc_k8s_check(&s->b, e);
}

/* ---- the pod ---- */

static void build_pod(struct submission *s) {
    struct sc_k8s_builder *b = &s->b;
    const char *name = sc_k8s_setting(b, POD_NAME_KEY);
    if (name && !sc_k8s_is_name(sc_str_c(name)))
        sc_k8s_reject(b, POD_NAME_KEY, "expected at most 253 lower-case letters, digits, '-' and '.'");
    s->pod = (struct sc_k8s_pod){b,
                                 &sc_k8s_driver_role,
                                 &s->names,
                                 name ? name : sc_text_printf(&b->text, "%s-driver", s->names.prefix),
                                 .cores = (uint32_t)sc_k8s_count(b, "spark.driver.cores", 1),
                                 .memory_bytes = (uint64_t)sc_conf_int(b->conf, SC_K_DRIVER_MEMORY),
                                 .uses_python = s->context->uses_python};
    sc_k8s_build_pod(&s->pod, sc_k8s_read_document(b, s->context->storage, sc_k8s_driver_role.template_file));
    sc_k8s_set_arguments(b, s->pod.container,
                         (const char *const[]){"driver", SC_K8S_SECRET_DIRECTORY "/" BUNDLE_FILE, NULL});
    const char *variable = NULL;
    const json_t *value = NULL;
    json_t *variables = sc_k8s_prefixed(b, "spark.kubernetes.driverEnv.");
    json_object_foreach(variables, variable, value) {
        sc_k8s_set_variable(&s->pod, variable, json_string_value(value));
    }
    bool deletes = sc_k8s_flag(b, "spark.kubernetes.executor.deleteOnTermination", true);
    sc_k8s_put_string(b, sc_k8s_at(s->pod.manifest, "metadata.annotations"), SC_K8S_CLEANUP_ANNOTATION,
                      deletes ? "delete" : "keep");
    /* As process 1 a Python program would ignore SIGTERM, and would not reap orphans. */
    if (!json_is_true(sc_k8s_at(s->pod.spec, "hostPID")))
        sc_k8s_put_default(b, s->pod.spec, "shareProcessNamespace", json_true());
}

/* It has the driver's variables and volumes, for credentials that are mounted. Its requests equal its limits, so that
 * it passes any quota's requirements and leaves the pod's class of service as it is. */
static void add_watchdog(struct submission *s) {
    static const char *const shared[] = {"image", "imagePullPolicy", "command",     "securityContext",
                                         "env",   "envFrom",         "volumeMounts"};
    struct sc_k8s_builder *b = &s->b;
    json_t *containers = sc_k8s_array(b, s->pod.spec, "containers");
    if (!sc_k8s_flag(b, "spark.sparkc.kubernetes.driver.watchdog", true))
        return;
    if (!sc_k8s_find(containers, "name", WATCHDOG_CONTAINER))
        sc_k8s_append(b, containers, json_pack("{ss}", "name", WATCHDOG_CONTAINER));
    json_t *container = sc_k8s_find(containers, "name", WATCHDOG_CONTAINER);
    for (size_t i = 0; i < SC_COUNTOF(shared); i++)
        if (sc_k8s_at(s->pod.container, shared[i]))
            sc_k8s_put_default(b, container, shared[i], json_deep_copy(sc_k8s_at(s->pod.container, shared[i])));
    json_t *amounts = sc_k8s_keep(b, json_pack("{ssss}", "cpu", "100m", "memory", "64Mi"));
    sc_k8s_put_default(b, container, "resources", json_pack("{sOsO}", "requests", amounts, "limits", amounts));
    sc_k8s_set_arguments(b, container, s->watchdog_arguments);
}

/* ---- creating both ---- */

/* The pod comes first, so that the Secret is never without its owner. The kubelet waits for the Secret. */
static void create_objects(struct submission *s) {
    struct sc_k8s_builder *b = &s->b;
    struct sc_k8s_response response;
    struct sc_k8s_request request = {.action = "create the driver pod", .stops_retries = s->context->cancel};
    bool omits_seccomp = false;
    if (!sc_k8s_check(b, sc_k8s_create_pod(&s->client, &s->pod, request, &omits_seccomp, &response)))
        return;
    sc_k8s_set_owner(b, s->secret, sc_k8s_keep(b, response.body));
    request = (struct sc_k8s_request){.resource = sc_k8s_secret_resource(&s->names),
                                      .body = s->secret,
                                      .cancel = s->context->cancel,
                                      .action = "create the application's Secret"};
    sc_k8s_check(b, sc_k8s_create(&s->client, request, SC_K8S_INSTANCE_LABEL, &response));
    json_decref(response.body);
    request = (struct sc_k8s_request){"DELETE", "pods", s->pod.name, .action = "delete the driver pod"};
    if (!sc_k8s_is_ok(b))
        sc_error_free(sc_k8s_change(&s->client, &request));
}

struct sc_error *sc_k8s_submit(const struct sc_manager_context *c, char *const *argv, struct sc_arena *a,
                               const char **ret_id) {
    SC_TRY(sc_protections_check_conf(SC_PROTECTS_KUBERNETES, c->conf));
    struct submission s = {c, .b.conf = c->conf, .layer.below = c->conf};
    sc_k8s_client_init(&s.client, sc_k8s_access(&s.b, c->master, SC_K8S_SUBMITTER));
    s.names = sc_k8s_make_names(&s.b, c->app_name);
    sc_k8s_choose_storage(&s.b, &s.client, c, "the application and its settings are", &s.names);
    s.secret = sc_k8s_make_secret(&s.b, &s.names, sc_k8s_driver_role.name);
    build_pod(&s);
    adapt_settings(&s);
    add_watchdog(&s);
    add_bundle(&s, argv);
    *ret_id = sc_arena_printf(a, "%s:%s", s.client.namespace_name, s.pod.name);
    s.b.text.failed |= !*ret_id;
    if (sc_k8s_check(&s.b, sc_cancel_check(c->cancel)))
        create_objects(&s);
    if (s.has_upload && !sc_k8s_is_ok(&s.b))
        sc_k8s_remove_upload(&s.b, c->storage, s.names.instance);
    sc_conf_free(&s.layer);
    sc_k8s_client_destroy(&s.client);
    return sc_k8s_finish(&s.b);
}
