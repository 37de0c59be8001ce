/* A pod's manifest: the user's template, then the settings, then what sparkc requires. Errors go to the builder. */
#ifndef SC_KUBERNETES_POD_H
#define SC_KUBERNETES_POD_H

#include "api/client.h"
#include "names.h"
#include "roles.h"

#define SC_K8S_SECRET_DIRECTORY "/var/run/sparkc" /* where the role's Secret is mounted */

struct sc_k8s_pod {
    /* The caller sets these. */
    struct sc_k8s_builder *b;
    const struct sc_k8s_role *role;
    const struct sc_k8s_names *names;
    const char *name;
    const char *executor_id; /* NULL: the driver */
    uint32_t cores;
    uint64_t memory_bytes; /* without the overhead */
    bool uses_python;
    const char *default_image; /* may be NULL */
    /* These live as long as the builder. */
    json_t *manifest, *spec, *container;
    const char *local_dirs;   /* comma-separated */
    bool has_default_seccomp; /* the template has chosen no profile */
};

/* `template` may be NULL. The caller then adds the arguments and its own variables. */
void sc_k8s_build_pod(struct sc_k8s_pod *p, const json_t *template);

/* Both keep Kubernetes from expanding $(NAME) in the text. A variable replaces one of the same name. */
void sc_k8s_set_variable(struct sc_k8s_pod *p, const char *name, const char *value);
void sc_k8s_set_arguments(struct sc_k8s_builder *b, json_t *container, const char *const *arguments);

/* As sc_k8s_create. If the cluster allows no seccomp profile, as OpenShift's anyuid does not, sparkc's default one is
 * left out, and `*omits_seccomp` remembers that for the next pod. */
struct sc_error *sc_k8s_create_pod(struct sc_k8s_client *c, struct sc_k8s_pod *p, struct sc_k8s_request request,
                                   bool *omits_seccomp, struct sc_k8s_response *ret);

#endif
