/* The JVM beside the driver (roles/driver/tables/hosted/host.h). It is the application's own if that is a JAR, and
 * otherwise in local mode the executor's, so that a connector's parts share their static state as they do in Spark. */
#ifndef SC_JVM_CONNECTORS_H
#define SC_JVM_CONNECTORS_H

#include "cmd/api/engine.h"
#include "roles/driver/connect/connect.h"

/* Sets env->connectors, and copies the rest. Nothing starts before a session's first connector. */
struct sc_error *sc_connectors_new(struct sc_engine *engine, struct sc_session_env *env);
/* Before any statement. If our parent is a JVM, its connectors use the server that it is a client of. */
void sc_connectors_offer_server(struct sc_connector_host *host, struct sc_connect *server);
void sc_connectors_free(struct sc_connector_host *host); /* after all sessions, before the engine; NULL is fine */

#endif
