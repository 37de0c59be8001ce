/* The JVM beside the driver, in which connectors plan and commit. It takes parts of two roles, so cmd/jvm/connectors.c
 * implements it. contrib/java/sparkc/connector/Link.java is the other end. */
#ifndef SC_TABLES_HOSTED_HOST_H
#define SC_TABLES_HOSTED_HOST_H

#include "roles/driver/session/dataframe.h"

struct sc_connector_request {
    const struct sc_session *session;
    struct sc_str name;       /* of the data source */
    struct sc_str record;     /* with the fields of sc_put_java_settings */
    struct sc_str job_record; /* fields for the jobs that the connector runs meanwhile */
    struct sc_str worker_id;  /* as in sc_python_session */
    const struct sc_cancel *cancel;
};

struct sc_connector_answer {
    struct sc_str bytes; /* until the link's next use; .p NULL: there is none yet */
    bool is_failure;     /* then they are text, and not a record */
};

/* A thread of that JVM and its guest session (connect/connect.h). It serves one session, and one call at a time. The
 * last reference interrupts the thread and frees what it has kept; drop it after any error or failure. */
struct sc_connector_link {
    struct sc_shared shared;
    /* Starts the JVM if none runs, which may block for seconds. Errors: JAVA_SETUP. */
    struct sc_error *(*send)(struct sc_connector_link *l, const struct sc_connector_request *request);
    /* It does not use the session. Errors: JAVA_CRASHED. */
    struct sc_error *(*receive)(struct sc_connector_link *l, int wait_ms, struct sc_connector_answer *ret);
    /* As sc_connect_guest_keep and sc_connect_guest_find. */
    struct sc_error *(*keep)(struct sc_connector_link *l, struct sc_str id, struct sc_dataframe *df);
    struct sc_dataframe *(*find)(struct sc_connector_link *l, struct sc_str id);
};

struct sc_connector_host { /* any thread; it outlives its links */
    struct sc_error *(*open)(struct sc_connector_host *host, struct sc_str user, struct sc_connector_link **ret);
};

#endif
