#include "pod.h"

#include "roles/common/proto/environment.h"
#include "roles/driver/cluster/manager.h"
#include "volumes.h"

#define IMAGE_KEY "spark.kubernetes.container.image"
#define PULL_POLICY_KEY "spark.kubernetes.container.image.pullPolicy"
#define OVERHEAD_KEY "spark.kubernetes.memoryOverheadFactor"

/* ---- metadata ---- */

static void put_all(struct sc_k8s_pod *p, json_t *object, const char *prefix) {
    const char *name = NULL;
    const json_t *value = NULL;
    json_t *settings = sc_k8s_prefixed(p->b, prefix);
    json_object_foreach(settings, name, value) {
        const char *text = sc_k8s_replace(p->b, json_string_value(value), "{{APP_ID}}", p->names->app_id);
        text = sc_k8s_replace(p->b, text, "{{EXECUTOR_ID}}", p->executor_id ? p->executor_id : "");
        sc_k8s_put_string(p->b, object, name, text);
    }
}

static void set_labels(struct sc_k8s_pod *p, json_t *labels) {
    const char *const own[][2] = {{SC_K8S_APP_LABEL, p->names->app_id},
                                  {SC_K8S_ROLE_LABEL, p->role->name},
                                  {SC_K8S_INSTANCE_LABEL, p->names->instance},
                                  {SC_K8S_EXECUTOR_LABEL, p->executor_id}};
    sc_k8s_put_default(p->b, labels, "spark-app-name", json_string(p->names->app_label));
    put_all(p, labels, p->role->labels);
    for (size_t i = 0; i < SC_COUNTOF(own); i++) {
        const char *key = SC_F("%s%s", p->role->labels, own[i][0]);
        if (sc_conf_get(p->b->conf, key))
            sc_k8s_reject(p->b, key, "sparkc sets this label");
        sc_k8s_put_string(p->b, labels, own[i][0], own[i][1]);
    }
}

/* Of a template's metadata only labels, annotations and owners count. If it was copied from a running pod, its owners
 * do not: they may be gone, and the garbage collector would then delete the new pod. */
static void set_metadata(struct sc_k8s_pod *p, const json_t *template) {
    json_t *metadata = sc_k8s_object(p->b, p->manifest, "metadata");
    const char *const copied[] = {"labels", "annotations", "ownerReferences"};
    const size_t n_copied = SC_COUNTOF(copied) - (sc_k8s_string(template, "metadata.uid") != NULL);
    for (size_t i = 0; i < n_copied; i++) {
        const json_t *member = sc_k8s_at(sc_k8s_at(template, "metadata"), copied[i]);
        if (member)
            sc_k8s_put(p->b, metadata, copied[i], json_deep_copy(member));
    }
    sc_k8s_put_string(p->b, metadata, "name", p->name);
    set_labels(p, sc_k8s_object(p->b, metadata, "labels"));
    json_t *annotations = sc_k8s_object(p->b, metadata, "annotations");
    put_all(p, annotations, p->role->annotations);
    sc_k8s_put_string(p->b, annotations, SC_K8S_CONTAINER_ANNOTATION, sc_k8s_string(p->container, "name"));
}

/* ---- the container ---- */

static json_t *choose_container(struct sc_k8s_pod *p, const json_t *template) {
    json_t *containers = sc_k8s_array(p->b, p->spec, "containers");
    const char *name = template ? sc_k8s_setting(p->b, p->role->template_container) : NULL;
    if (!json_array_size(containers))
        sc_k8s_append(p->b, containers, json_pack("{ss*}", "name", name));
    json_t *container = name ? sc_k8s_find(containers, "name", name) : json_array_get(containers, 0);
    if (!json_is_object(container))
        sc_k8s_reject(p->b, name ? p->role->template_container : p->role->template_file,
                      "the pod template has no such container");
    sc_k8s_put_default(p->b, container, "name", json_sprintf("spark-kubernetes-%s", p->role->name));
    return container;
}

static void set_image(struct sc_k8s_pod *p) {
    struct sc_k8s_builder *b = p->b;
    sc_k8s_put_string(b, p->container, "image", sc_k8s_either(b, p->role->image, IMAGE_KEY));
    if (!sc_k8s_string(p->container, "image"))
        sc_k8s_put_string(b, p->container, "image", p->default_image);
    if (!sc_k8s_string(p->container, "image"))
        sc_k8s_check(b, SC_ERR(INVALID_ARGUMENT, {"what", SC_F("The %s's image is not set", p->role->name)},
                               {"reason", "set " IMAGE_KEY " to one that `make image` has built"}));
    const char *policy = sc_k8s_setting(b, PULL_POLICY_KEY);
    if (policy && strcmp(policy, "Always") != 0 && strcmp(policy, "Never") != 0 && strcmp(policy, "IfNotPresent") != 0)
        sc_k8s_reject(b, PULL_POLICY_KEY, "expected Always, IfNotPresent or Never");
    sc_k8s_put_string(b, p->container, "imagePullPolicy", policy);
    sc_k8s_put_default(b, p->container, "imagePullPolicy", json_string("IfNotPresent"));
    struct sc_str secrets = sc_str_c(sc_k8s_setting(b, "spark.kubernetes.container.image.pullSecrets"));
    for (struct sc_str name; sc_text_next(&secrets, ',', &name);)
        if (name.n)
            sc_k8s_append(b, sc_k8s_array(b, p->spec, "imagePullSecrets"), json_pack("{ss%}", "name", name.p, name.n));
}

static uint64_t overhead_bytes(struct sc_k8s_pod *p) {
    struct sc_conf layer = {.below = p->b->conf};
    const char *factor = sc_k8s_setting(p->b, OVERHEAD_KEY);
    if (factor && !sc_conf_get(p->b->conf, p->role->overhead_factor))
        sc_k8s_check(p->b, sc_conf_set(&layer, sc_str_c(p->role->overhead_factor), sc_str_c(factor), OVERHEAD_KEY));
    uint64_t bytes = (p->executor_id ? sc_executor_overhead_bytes : sc_driver_overhead_bytes)(&layer, p->uses_python);
    sc_conf_free(&layer);
    return bytes + (p->executor_id ? sc_executor_extra_bytes(p->b->conf, p->uses_python) : 0);
}

static const char *cores_setting(struct sc_k8s_builder *b, const char *key) {
    const char *value = sc_k8s_setting(b, key);
    size_t n = value ? strspn(value, "0123456789.") : 0;
    if (value && (!n || (value[n] && strcmp(value + n, "m") != 0)))
        sc_k8s_reject(b, key, "expected a number of cores such as 2, 0.5 or 500m");
    return value;
}

static void set_resources(struct sc_k8s_pod *p) {
    struct sc_k8s_builder *b = p->b;
    json_t *resources = sc_k8s_object(b, p->container, "resources");
    json_t *requests = sc_k8s_object(b, resources, "requests");
    json_t *limits = sc_k8s_object(b, resources, "limits");
    const char *memory = SC_F("%" PRIu64 "Mi", (p->memory_bytes + overhead_bytes(p) + (1u << 20) - 1) >> 20);
    const char *cores = cores_setting(b, p->role->request_cores);
    sc_k8s_put_string(b, requests, "memory", memory);
    sc_k8s_put_string(b, limits, "memory", memory);
    sc_k8s_put_string(b, requests, "cpu", cores ? cores : SC_F("%u", p->cores));
    sc_k8s_put_string(b, limits, "cpu", cores_setting(b, p->role->limit_cores));
}

/* Fills in what the restricted Pod Security level requires, where the template has not chosen otherwise. */
static void restrict_container(struct sc_k8s_pod *p) {
    struct sc_k8s_builder *b = p->b;
    const json_t *shared = sc_k8s_at(p->spec, "securityContext");
    json_t *own = sc_k8s_object(b, p->container, "securityContext");
    const json_t *user = sc_k8s_at(sc_k8s_at(own, "runAsUser") ? own : shared, "runAsUser");
    if (!sc_k8s_at(shared, "runAsNonRoot") && (!user || json_integer_value(user)))
        sc_k8s_put_default(b, own, "runAsNonRoot", json_true());
    if (json_is_true(sc_k8s_at(own, "privileged")))
        return;
    p->has_default_seccomp = !sc_k8s_at(shared, "seccompProfile") && !sc_k8s_at(own, "seccompProfile");
    if (p->has_default_seccomp)
        sc_k8s_put_default(b, own, "seccompProfile", json_pack("{ss}", "type", "RuntimeDefault"));
    sc_k8s_put_default(b, own, "allowPrivilegeEscalation", json_false());
    sc_k8s_put_default(b, own, "capabilities", json_pack("{s[s]}", "drop", "ALL"));
}

/* ---- variables and arguments ---- */

/* In place, since later variables of a template may refer to it. */
static void put_variable(struct sc_k8s_pod *p, json_t *variable) {
    json_t *variables = sc_k8s_array(p->b, p->container, "env");
    for (size_t i = 0; i < json_array_size(variables); i++) {
        if (sc_k8s_equals(json_array_get(variables, i), "name", sc_k8s_string(variable, "name"))) {
            p->b->text.failed |= json_array_set_new(variables, i, variable) != 0;
            return;
        }
    }
    sc_k8s_append(p->b, variables, variable);
}

void sc_k8s_set_variable(struct sc_k8s_pod *p, const char *name, const char *value) {
    json_t *variable = json_object();
    sc_k8s_put_string(p->b, variable, "name", name);
    sc_k8s_put_string(p->b, variable, "value", sc_k8s_replace(p->b, value, "$", "$$"));
    put_variable(p, variable);
}

void sc_k8s_set_arguments(struct sc_k8s_builder *b, json_t *container, const char *const *arguments) {
    json_object_del(container, "args");
    for (; *arguments; arguments++)
        sc_k8s_append(b, sc_k8s_array(b, container, "args"), json_string(sc_k8s_replace(b, *arguments, "$", "$$")));
}

static void set_secret_variables(struct sc_k8s_pod *p) {
    const char *name = NULL;
    const json_t *value = NULL;
    json_t *settings = sc_k8s_prefixed(p->b, p->role->secret_variables);
    json_object_foreach(settings, name, value) {
        const char *secret = json_string_value(value);
        const char *colon = strchr(secret, ':');
        if (!colon || colon == secret || !colon[1]) /* the value is not shown: it may be the secret itself */
            sc_k8s_check(p->b, SC_ERR(INVALID_ARGUMENT, {"what", SC_F("%s%s", p->role->secret_variables, name)},
                                      {"reason", "expected SECRET:KEY"}));
        else
            put_variable(p, json_pack("{ss s{s{ss% ss}}}", "name", name, "valueFrom", "secretKeyRef", "name", secret,
                                      (size_t)(colon - secret), "key", colon + 1));
    }
}

/* ---- the pod ---- */

static void set_placement(struct sc_k8s_pod *p) {
    struct sc_k8s_builder *b = p->b;
    json_t *selectors = sc_k8s_object(b, p->spec, "nodeSelector");
    put_all(p, selectors, "spark.kubernetes.node.selector.");
    put_all(p, selectors, p->role->node_selectors);
    sc_k8s_put_string(b, p->spec, "schedulerName",
                      sc_k8s_either(b, p->role->scheduler, "spark.kubernetes.scheduler.name"));
    sc_k8s_put_string(b, p->spec, "serviceAccountName", sc_k8s_setting(b, p->role->account));
}

void sc_k8s_build_pod(struct sc_k8s_pod *p, const json_t *template) {
    struct sc_k8s_builder *b = p->b;
    if (sc_k8s_string(template, "kind") && !sc_k8s_equals(template, "kind", "Pod"))
        sc_k8s_reject(b, p->role->template_file, "its kind is not Pod");
    p->manifest = sc_k8s_keep(b, json_pack("{ssss}", "apiVersion", "v1", "kind", "Pod"));
    if (sc_k8s_at(template, "spec"))
        sc_k8s_put(b, p->manifest, "spec", json_deep_copy(sc_k8s_at(template, "spec")));
    p->spec = sc_k8s_object(b, p->manifest, "spec");
    p->container = choose_container(p, template);
    set_metadata(p, template);
    set_placement(p);
    set_image(p);
    set_resources(p);
    restrict_container(p);
    sc_k8s_add_volumes(p);
    sc_k8s_put_string(b, p->spec, "restartPolicy", "Never");
    /* A service named spark-master would set SPARK_MASTER_PORT to a URL. */
    sc_k8s_put_default(b, p->spec, "enableServiceLinks", json_false());
    sc_k8s_put_default(b, p->container, "terminationMessagePolicy", json_string("FallbackToLogsOnError"));
    set_secret_variables(p);
    sc_k8s_set_variable(p, SC_ENV_LOCAL_DIRS, p->local_dirs);
    put_variable(
        p, json_pack("{ss s{s{ss}}}", "name", SC_ENV_ADDRESS, "valueFrom", "fieldRef", "fieldPath", "status.podIP"));
}

/* Also from the containers that have a copy of its security context. */
static void omit_seccomp(struct sc_k8s_pod *p) {
    const json_t *containers = sc_k8s_at(p->spec, "containers");
    json_t *own = sc_k8s_at(p->container, "securityContext");
    for (size_t i = 0; i < json_array_size(containers); i++) {
        json_t *other = sc_k8s_at(json_array_get(containers, i), "securityContext");
        if (other != own && json_equal(other, own))
            json_object_del(other, "seccompProfile");
    }
    json_object_del(own, "seccompProfile");
    p->has_default_seccomp = false;
}

struct sc_error *sc_k8s_create_pod(struct sc_k8s_client *c, struct sc_k8s_pod *p, struct sc_k8s_request request,
                                   bool *omits_seccomp, struct sc_k8s_response *ret) {
    request.resource = "pods";
    request.body = p->manifest;
    for (;;) {
        if (*omits_seccomp && p->has_default_seccomp)
            omit_seccomp(p);
        struct sc_error *e = sc_k8s_create(c, request, SC_K8S_INSTANCE_LABEL, ret);
        if (!e || ret->failure != SC_K8S_SECCOMP || !p->has_default_seccomp)
            return e;
        sc_error_free(e);
        *omits_seccomp = true;
    }
}
