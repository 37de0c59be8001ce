/* What an operator may end: an application (app-…) or a driver in cluster deploy mode (driver-…). */
#ifndef SC_MASTER_KILL_H
#define SC_MASTER_KILL_H

#include "drivers.h"

/* Also among the completed ones; NULL if there is none. */
struct app *app_find_any(const struct sc_master *m, const char *id);
struct sc_error *app_not_found(const char *id);
/* Its executors stop and its jobs fail. A driver that the master has started for it is killed too, so that it is not
 * restarted; that one is returned. `origin` completes "killed …". */
struct driver *app_kill(struct sc_master *m, struct app *a, const char *origin);
/* --status and --kill with an application's ID. */
void app_request(struct sc_master *m, uint64_t peer, const Sc__DriverRequest *request);

#endif
