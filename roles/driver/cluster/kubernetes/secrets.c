#include "secrets.h"

#define FALLBACK_KEY "spark.sparkc.kubernetes.configMapFallback"
#define PROBE_ROLE "probe"

static bool is_forbidden(struct sc_k8s_client *client, const struct sc_k8s_request *request) {
    struct sc_k8s_response response;
    struct sc_error *e = sc_k8s_send(client, request, &response);
    json_decref(response.body);
    sc_error_free(e);
    return e && response.failure == SC_K8S_RBAC;
}

static bool may_create(struct sc_k8s_builder *b, struct sc_k8s_client *client, const struct sc_k8s_names *names,
                       const struct sc_cancel *cancel) {
    const struct sc_k8s_request request = {"POST",
                                           sc_k8s_secret_resource(names),
                                           .query = "dryRun=All",
                                           .body = sc_k8s_make_secret(b, names, PROBE_ROLE),
                                           .action = "check its permissions",
                                           .cancel = cancel};
    return !sc_k8s_is_ok(b) || !is_forbidden(client, &request);
}

void sc_k8s_choose_storage(struct sc_k8s_builder *b, struct sc_k8s_client *client, const struct sc_manager_context *c,
                           const char *content, struct sc_k8s_names *names) {
    /* A read comes first because it passes no admission webhook, and settles the usual case. */
    const struct sc_k8s_request read = {"GET", "secrets", sc_k8s_secret_name(b, names, PROBE_ROLE),
                                        .action = "check its permissions", .cancel = c->cancel};
    struct sc_k8s_names other = *names;
    other.uses_config_map = true;
    if (!sc_k8s_flag(b, FALLBACK_KEY, true) || !sc_k8s_is_ok(b) || !is_forbidden(client, &read) ||
        may_create(b, client, names, c->cancel) || !may_create(b, client, &other, c->cancel))
        return;
    *names = other;
    sc_warn(c->warner,
            "RBAC forbids Secrets in the namespace %s, so %s in a ConfigMap. Grant the role in "
            "packaging/kubernetes/rbac.yaml, or set " FALLBACK_KEY "=false to make this an error.",
            client->namespace_name, content);
}
