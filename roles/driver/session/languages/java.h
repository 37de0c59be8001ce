/* The files of a session's Java and Scala functions. Threading is that of the session (session.h). */
#ifndef SC_SESSION_JAVA_H
#define SC_SESSION_JAVA_H

#include "base/buf.h"
#include "base/cancel.h"
#include "base/error.h"

struct sc_session;

/* Downloads packages, by the application's settings. Any thread; it blocks. */
struct sc_package_resolver {
    /* `packages` is a comma-separated list of coordinates, or one ivy:// URI. *ret has the local path of each JAR,
     * followed by a newline, and lives as long as the resolver. */
    struct sc_error *(*resolve)(struct sc_package_resolver *self, const char *packages, const struct sc_cancel *cancel,
                                const char **ret);
};

/* Offers the executors the JARs of spark.jars, spark.jars.packages and ADD JAR, and the spark.files of an application
 * that is a JAR. The first call downloads the packages that are not built in.
 * Appends a field "artifact" for each to a function's record: its digest, then "jars/" or "files/" and its name.
 * Errors: JAR_NOT_FOUND, PACKAGE_NOT_RESOLVED, JAVA_SETUP, and those of storage. */
struct sc_error *sc_session_put_jars(struct sc_session *s, const struct sc_cancel *cancel, struct sc_buf *record);
/* The same, with the packages of JDBC drivers and other clients that the engine has counterparts of. */
struct sc_error *sc_session_put_jars_and_drivers(struct sc_session *s, const struct sc_cancel *cancel,
                                                 struct sc_buf *record);

#endif
