/* Removes what an application has in the cluster. All block, and may be repeated. */
#ifndef SC_KUBERNETES_CLEANUP_H
#define SC_KUBERNETES_CLEANUP_H

#include "api/client.h"

struct sc_k8s_cleanup {
    const char *labels; /* a selector of the application's objects */
    const char *secret; /* its only Secret; NULL: all that `labels` selects */
    bool keeps_pods;    /* those that have started */
    bool is_sent_once;
    bool uses_config_map; /* names.h */
};

struct sc_error *sc_k8s_delete_executor_pods(struct sc_k8s_client *c, const struct sc_k8s_cleanup *what);
/* Deletes executor pods and Secrets. It goes on after an error, and returns the first. */
struct sc_error *sc_k8s_clean(struct sc_k8s_client *c, const struct sc_k8s_cleanup *what);
/* The same for all engines that ran in a driver pod. Does nothing unless sparkc submitted that pod. */
struct sc_error *sc_k8s_clean_after(struct sc_k8s_client *c, const json_t *driver_pod);
/* For a driver whose container was restarted, as in a Deployment: the same for the engines that died with it. */
struct sc_error *sc_k8s_clean_after_restart(struct sc_k8s_client *c, const json_t *driver_pod, bool keeps_pods);
/* The application ID of such a pod; otherwise NULL. Borrowed from it. */
const char *sc_k8s_submitted_app_id(const json_t *driver_pod);

#endif
