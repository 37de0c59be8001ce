/* What a container is started with, and how its process gets at that. */
#ifndef SC_YARN_CONTAINER_H
#define SC_YARN_CONTAINER_H

#include "net/hadoop/credentials.h"
#include "net/store/store.h"
#include "roles/driver/cluster/yarn/link.pb-c.h"

#define SC_YARN_RUNTIME_NAME "__sparkc__"            /* the unpacked archive, in a container's directory */
#define SC_YARN_BUNDLE_NAME "__sparkc_application__" /* likewise the driver's bundle */
/* The master sets it for the driver that is its child. */
#define SC_YARN_MASTER_PORT_KEY "spark.sparkc.yarn.masterPort"

/* NULL when memory runs out. The strings are copied. */
Yarn__Pair *sc_yarn_pair(struct sc_arena *a, struct sc_str key, struct sc_str value);
/* Whether bash leaves it as it is between double quotes, and YARN finds no placeholder in it. */
bool sc_yarn_is_inert(struct sc_str text);

/* Runs `sparkc COMMAND`, with `secret` for sc_yarn_read_orders, and `tokens` (may be NULL). In `a`; it borrows the
 * resources of `orders`. */
struct sc_error *sc_yarn_launch_context(struct sc_arena *a, const Sc__Yarn__Orders *orders, const char *command,
                                        const ProtobufCMessage *secret, const Sc__Yarn__Tokens *tokens,
                                        Yarn__LaunchContext **ret);

/* Inside a container: its credentials (`ret_all` may be NULL) and its secret, in `a`. `ret` as in sc_hadoop_unpack. */
struct sc_error *sc_yarn_read_orders(struct sc_arena *a, const ProtobufCMessageDescriptor *type, void *ret,
                                     const Hadoop__Credentials **ret_all);
/* Inside a container: puts them into its credentials, in place of those with their aliases. */
struct sc_error *sc_yarn_install_tokens(const Sc__Yarn__Tokens *tokens);
/* Inside a container: a storage with these settings, in `a`. Free *ret_stores, NULL at first, even after an error. */
struct sc_error *sc_yarn_open_storage(struct sc_arena *a, Yarn__Pair *const *pairs, size_t n,
                                      struct sc_stores **ret_stores, const struct sc_storage **ret);
/* Inside a container: its environment with `variables`, for execve, in `a`. In the values of the first `n_expanded`,
 * $NAME, ${NAME} and {{NAME}} stand for the container's variables. */
struct sc_error *sc_yarn_environment(struct sc_arena *a, Yarn__Pair *const *variables, size_t n, size_t n_expanded,
                                     char ***ret);
/* Inside a container: comma-separated directories on the node's disks, which YARN removes with the container. */
struct sc_error *sc_yarn_local_directories(struct sc_arena *a, const char **ret);

#endif
