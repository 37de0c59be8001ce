/* What the servers for users' clients share. On the main thread. */
#ifndef SC_CMD_SERVER_H
#define SC_CMD_SERVER_H

#include "net/secure/users.h"
#include "roles/common/conf/conf.h"

struct sc_app;

#define SC_USERS_OPTION(to) \
    { "--users-file", NULL, "FILE", NULL, "accept the users of this file (see sparkc token --user)", &(to) }

/* Those of the option, which may be NULL, or else of the setting. *ret is left alone if neither names a file. */
struct sc_error *sc_server_open_users(struct sc_conf *conf, const char *option, struct sc_users **ret);
/* Until a signal, or the end of `parent_fd` unless that is -1. False: the parent has failed or was killed, since it has
 * closed the pipe without writing to it; or the cluster has removed `app`, unless that is NULL. */
bool sc_server_wait_for_stop(int parent_fd, struct sc_app *app);

#endif
