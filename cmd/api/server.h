/* What the servers for users' clients share. On the main thread. */
#ifndef SC_CMD_SERVER_H
#define SC_CMD_SERVER_H

#include "net/secure/users.h"
#include "roles/common/conf/conf.h"
#include "roles/driver/session/session.h"

struct sc_app;

#define SC_USERS_OPTION(to) \
    { "--users-file", NULL, "FILE", NULL, "accept the users of this file (see sparkc token --user)", &(to) }

/* Those of the option, which may be NULL, or else of the setting. *ret is left alone if there is neither a file nor an
 * issuer. */
struct sc_error *sc_server_open_users(struct sc_conf *conf, const char *option, struct sc_users **ret);
/* Once the engine runs: makes them the users of its sessions, and starts single sign-on. `users` may be NULL. */
struct sc_error *sc_server_share(struct sc_users *users, struct sc_session_env *env);
/* Until a signal, or the end of `parent_fd` unless that is -1. False: the parent has failed or was killed, since it has
 * closed the pipe without writing to it; or the cluster has removed `app`, unless that is NULL. */
bool sc_server_wait_for_stop(int parent_fd, struct sc_app *app);

#endif
