#include "executors.h"
#include "submit.h"

static const char *spark_line(struct sc_arena *a, const char *id, const struct sc_driver_status *s) {
    const char *colon = strchr(id, ':');
    if (!s)
        return sc_arena_printf(a, "pod name: %s", colon ? colon + 1 : id);
    return s->state >= SC_DRIVER_FINISHED && s->exit_code >= 0 ? sc_arena_printf(a, "exit code: %d", s->exit_code)
                                                               : NULL;
}

static const struct sc_driver_ops drivers = {sc_k8s_submit,
                                             sc_k8s_status,
                                             sc_k8s_kill,
                                             spark_line,
                                             .wait_key = "spark.kubernetes.submission.waitAppCompletion",
                                             .waits_by_default = true};

const struct sc_manager_class sc_kubernetes_manager = {"Kubernetes", &sc_k8s_executor_ops, &drivers};
