/* The labels and names of an application's objects. Those that begin with "spark-" are Spark's. */
#ifndef SC_KUBERNETES_NAMES_H
#define SC_KUBERNETES_NAMES_H

#include "api/builder.h"

#define SC_K8S_APP_LABEL "spark-app-selector"
#define SC_K8S_ROLE_LABEL "spark-role"
#define SC_K8S_EXECUTOR_LABEL "spark-exec-id"
/* Differs for each start of an engine: a driver pod may start several, each with executor IDs from 1. */
#define SC_K8S_INSTANCE_LABEL "sparkc-instance"
/* For a driver in a pod: that pod's UID, and when the engine started in seconds since 1970. */
#define SC_K8S_DRIVER_LABEL "sparkc-driver-uid"
#define SC_K8S_STARTED_LABEL "sparkc-started"

#define SC_K8S_SECRET_VOLUME "sparkc-secret"

#define SC_K8S_CONTAINER_ANNOTATION "kubectl.kubernetes.io/default-container" /* the one that runs sparkc */
/* Of a driver pod that sparkc submitted: "delete" or "keep", which is done with its executor pods afterwards. */
#define SC_K8S_CLEANUP_ANNOTATION "sparkc-executor-pods"
#define SC_K8S_FAILURE_ANNOTATION "sparkc-start-failure" /* why a driver pod was stopped before it ran */

struct sc_k8s_names { /* in the builder that made them */
    const char *app_id, *instance;
    const char *app_label; /* the application's name as a label's value */
    const char *prefix;    /* of pods; with "-exec-" and any ID it has at most 63 characters */
    bool uses_config_map;  /* what is called its Secret is a ConfigMap (secrets.h) */
};

/* Fresh ones, which are valid for any `app_name`. */
struct sc_k8s_names sc_k8s_make_names(struct sc_k8s_builder *b, const char *app_name);
/* Whether `name` can be that of a pod or namespace, and so is safe in a selector or path. */
bool sc_k8s_is_name(struct sc_str name);

/* A Secret without data, labelled like the application's pods of that role. Borrowed. */
json_t *sc_k8s_make_secret(struct sc_k8s_builder *b, const struct sc_k8s_names *names, const char *role);
const char *sc_k8s_secret_resource(const struct sc_k8s_names *names);
const char *sc_k8s_secret_name(struct sc_k8s_builder *b, const struct sc_k8s_names *names, const char *role);
void sc_k8s_put_secret_file(struct sc_k8s_builder *b, json_t *secret, const char *name, struct sc_str content);
/* `owner` is an object as the server returned it. Other owners stay. */
void sc_k8s_set_owner(struct sc_k8s_builder *b, json_t *object, const json_t *owner);

#endif
