/* YARN's protocol for clients, and its IDs. Calls block, with the errors of net/hadoop/connection.h. */
#ifndef SC_YARN_RESOURCE_MANAGER_H
#define SC_YARN_RESOURCE_MANAGER_H

#include "net/hadoop/client.h"
#include "roles/driver/cluster/manager.h"
#include "roles/driver/cluster/yarn/link.pb-c.h"

#define SC_YARN_PROTOCOL(name) "org.apache.hadoop.yarn.api." name "ProtocolPB"
#define SC_YARN_ERROR(action, reason) SC_ERR(MANAGER, {"manager", "YARN"}, {"action", action}, {"reason", reason})
#define SC_YARN_ID_CHARS 96

/* They return `buf`. */
const char *sc_yarn_application_name(const Yarn__ApplicationId *id, char buf[SC_APP_ID_CHARS]);
const char *sc_yarn_container_name(const Yarn__ContainerId *id, char buf[SC_YARN_ID_CHARS]);
/* False: it is not of the form application_TIMESTAMP_NUMBER. */
bool sc_yarn_parse_application(struct sc_str name, Yarn__ApplicationId *ret);

/* Borrows the orders, of which it needs the user, the addresses, retry_ms and the security. End it with
 * sc_hadoop_disconnect. */
struct sc_hadoop_client sc_yarn_client(const Sc__Yarn__Orders *orders, const struct sc_cancel *cancel,
                                       const struct sc_warner *warner);

/* Results are in `a`. An unknown application is SUBMISSION_NOT_FOUND. */
struct sc_error *sc_yarn_new_application(struct sc_hadoop_client *c, struct sc_arena *a, Yarn__NewApplication **ret);
/* Returns when a queue has accepted the application. */
struct sc_error *sc_yarn_submit_application(struct sc_hadoop_client *c, Yarn__Submission *submission);
struct sc_error *sc_yarn_report(struct sc_hadoop_client *c, Yarn__ApplicationId *id, struct sc_arena *a,
                                Yarn__Report **ret);
/* Returns when the application has ended. */
struct sc_error *sc_yarn_kill(struct sc_hadoop_client *c, Yarn__ApplicationId *id, const char *diagnostics);
struct sc_error *sc_yarn_nodes(struct sc_hadoop_client *c, struct sc_arena *a, Yarn__Nodes **ret);

static inline bool sc_yarn_has_ended(const Yarn__Report *r) {
    return r->state >= YARN__REPORT__STATE__FINISHED;
}

enum sc_yarn_role { SC_YARN_MASTER, SC_YARN_DRIVER, SC_YARN_EXECUTOR };
/* An error that names the settings if a container of this size can never be granted. */
struct sc_error *sc_yarn_check_size(enum sc_yarn_role role, const Yarn__Resource *size, const Yarn__Resource *maximum);

#endif
