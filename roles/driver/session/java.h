/* The files of a session's Java and Scala functions. Threading is that of the session (session.h). */
#ifndef SC_SESSION_JAVA_H
#define SC_SESSION_JAVA_H

#include "base/buf.h"
#include "base/cancel.h"
#include "base/error.h"

struct sc_session;

/* Offers the executors the JARs of spark.jars and of ADD JAR, and the spark.files of an application that is a JAR.
 * Appends a field "artifact" for each to a function's record: its digest, then "jars/" or "files/" and its name.
 * Errors: JAR_NOT_FOUND, and those of storage. */
struct sc_error *sc_session_put_jars(struct sc_session *s, const struct sc_cancel *cancel, struct sc_buf *record);

#endif
