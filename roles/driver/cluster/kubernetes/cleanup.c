#include "cleanup.h"

#include "names.h"
#include "roles/driver/cluster/manager.h"

static struct sc_error *delete_each(struct sc_k8s_client *c, struct sc_k8s_request request) {
    struct sc_k8s_response response;
    request.method = "GET";
    SC_TRY(sc_k8s_send(c, &request, &response));
    const json_t *items = sc_k8s_at(response.body, "items");
    struct sc_error *e = NULL;
    request.method = "DELETE";
    request.labels = NULL;
    request.fields = NULL;
    for (size_t i = 0; i < json_array_size(items) && !e; i++) {
        request.name = sc_k8s_string(json_array_get(items, i), "metadata.name");
        e = request.name ? sc_k8s_change(c, &request) : NULL;
    }
    json_decref(response.body);
    return e;
}

/* Many roles that were written for Spark lack the verb deletecollection. */
static struct sc_error *delete_all(struct sc_k8s_client *c, const struct sc_k8s_request *request) {
    struct sc_error *e = sc_k8s_change(c, request);
    if (!e || e->cls != SC_E_MANAGER_DENIED || request->name)
        return e;
    sc_error_free(e);
    return delete_each(c, *request);
}

struct sc_error *sc_k8s_delete_executor_pods(struct sc_k8s_client *c, const struct sc_k8s_cleanup *what) {
    const struct sc_k8s_request pods = {"DELETE",
                                        "pods",
                                        .labels = SC_F("%s," SC_K8S_ROLE_LABEL "=executor", what->labels),
                                        .fields = what->keeps_pods ? "status.phase=Pending" : NULL,
                                        .action = "delete the executor pods",
                                        .is_sent_once = what->is_sent_once};
    return delete_all(c, &pods);
}

static struct sc_error *delete_secrets(struct sc_k8s_client *c, const struct sc_k8s_cleanup *what,
                                       const char *resource) {
    const struct sc_k8s_request request = {"DELETE",
                                           resource,
                                           what->secret,
                                           what->secret ? NULL : what->labels,
                                           .action = "delete the application's Secret",
                                           .is_sent_once = what->is_sent_once};
    return delete_all(c, &request);
}

/* The submitter and the driver have accounts of their own, so one may have used a Secret and the other a ConfigMap. */
static struct sc_error *delete_either_kind(struct sc_k8s_client *c, const struct sc_k8s_cleanup *what) {
    struct sc_error *e = delete_secrets(c, what, "secrets");
    const bool is_denied = e && e->cls == SC_E_MANAGER_DENIED;
    if (!is_denied && !what->uses_config_map)
        return e;
    struct sc_error *other = delete_secrets(c, what, "configmaps");
    const bool counts = other ? other->cls != SC_E_MANAGER_DENIED : is_denied;
    sc_error_free(counts ? e : other);
    return counts ? other : e;
}

struct sc_error *sc_k8s_clean(struct sc_k8s_client *c, const struct sc_k8s_cleanup *what) {
    struct sc_error *first = sc_k8s_delete_executor_pods(c, what);
    struct sc_error *second = what->secret ? delete_secrets(c, what, what->uses_config_map ? "configmaps" : "secrets")
                                           : delete_either_kind(c, what);
    if (!first)
        return second;
    sc_error_free(second);
    return first;
}

const char *sc_k8s_submitted_app_id(const json_t *driver_pod) {
    const char *id = sc_k8s_string(driver_pod, "metadata.labels." SC_K8S_APP_LABEL);
    bool is_valid = sc_k8s_is_name(sc_str_c(id)) && strlen(id) < SC_APP_ID_CHARS;
    return is_valid && sc_k8s_string(driver_pod, "metadata.annotations." SC_K8S_CLEANUP_ANNOTATION) ? id : NULL;
}

struct sc_error *sc_k8s_clean_after(struct sc_k8s_client *c, const json_t *driver_pod) {
    const char *id = sc_k8s_submitted_app_id(driver_pod);
    if (!id)
        return NULL;
    const json_t *volume = sc_k8s_find(sc_k8s_at(driver_pod, "spec.volumes"), "name", SC_K8S_SECRET_VOLUME);
    const struct sc_k8s_cleanup what = {
        .uses_config_map = sc_k8s_at(volume, "configMap") != NULL,
        .labels = SC_F(SC_K8S_APP_LABEL "=%s," SC_K8S_INSTANCE_LABEL, id),
        .keeps_pods = sc_k8s_equals(driver_pod, "metadata.annotations." SC_K8S_CLEANUP_ANNOTATION, "keep"),
    };
    return sc_k8s_clean(c, &what);
}

/* When the container last ended, in seconds since 1970; 0: never. */
static int64_t last_end_s(const json_t *status) {
    const char *earlier = sc_k8s_string(status, "lastState.terminated.finishedAt");
    return sc_text_time_us(sc_str_c(sc_k8s_string_or(status, "state.terminated.finishedAt", earlier))) / 1000000;
}

/* An engine may run in any container, so it is known to be dead only if all have ended since it started. Both times
 * are by the node's clock. */
struct sc_error *sc_k8s_clean_after_restart(struct sc_k8s_client *c, const json_t *driver_pod, bool keeps_pods) {
    const json_t *statuses = sc_k8s_at(driver_pod, "status.containerStatuses");
    const char *uid = sc_k8s_string(driver_pod, "metadata.uid");
    int64_t ended_s = last_end_s(json_array_get(statuses, 0));
    for (size_t i = 1; i < json_array_size(statuses); i++)
        ended_s = SC_MIN(ended_s, last_end_s(json_array_get(statuses, i)));
    if (ended_s <= 0 || !uid)
        return NULL;
    const struct sc_k8s_cleanup what = {
        .labels = SC_F(SC_K8S_DRIVER_LABEL "=%.64s," SC_K8S_STARTED_LABEL "<%" PRId64, uid, ended_s),
        .keeps_pods = keeps_pods,
        .is_sent_once = true,
    };
    return sc_k8s_clean(c, &what);
}
