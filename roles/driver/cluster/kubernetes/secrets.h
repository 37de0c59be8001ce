/* Where an application's own files go if RBAC forbids Secrets, as the roles of the Spark operator do: into a ConfigMap.
 * Spark keeps its settings in one too. */
#ifndef SC_KUBERNETES_SECRETS_H
#define SC_KUBERNETES_SECRETS_H

#include "api/client.h"
#include "names.h"
#include "roles/driver/cluster/manager.h"

/* Sets names->uses_config_map, with a warning, if the client may create a ConfigMap but no Secret. Otherwise the
 * creation of the Secret reports what is wrong. `content` completes "… is in a ConfigMap". Blocks. */
void sc_k8s_choose_storage(struct sc_k8s_builder *b, struct sc_k8s_client *client, const struct sc_manager_context *c,
                           const char *content, struct sc_k8s_names *names);

#endif
