/* What it takes to run Java or Scala code on this machine: Java, Spark's jars, and contrib/java compiled against them.
 *
 * The binary carries the sources, so that building it requires no Java, and so that they fit whichever Spark 4 is
 * installed. They are compiled once for each combination, into the user's cache directory. Any thread or process. */
#ifndef SC_EXECUTOR_JVM_RUNTIME_H
#define SC_EXECUTOR_JVM_RUNTIME_H

#include "base/cancel.h"
#include "base/error.h"
#include "base/vec.h"

struct sc_jvm_request {
    const char *host;               /* for errors */
    const char *home;               /* spark.home, which counts if this machine has it; may be NULL */
    const char *python;             /* whose pyspark has the jars, if neither that nor SPARK_HOME does */
    const char *const *environment; /* NAME=VALUE, up to a NULL */
    const char *scratch;            /* a private directory, for a user without a cache directory */
    const char *role;               /* "driver", "shell" or "worker" */
    struct sc_str options;          /* the user's, for the JVM (conf/java.h) */
    const struct sc_cancel *cancel; /* may be NULL */
};

struct sc_jvm_command {
    SC_VEC(const char *) words; /* java and its options; the caller adds the main class, its arguments and a NULL */
    const char *home;           /* of Spark's jars */
    const char *directory;      /* of the compiled classes; only the user can write there */
};

/* The result lies in `a`. It blocks for seconds when it compiles. Errors: JAVA_SETUP, with the remedy. */
struct sc_error *sc_jvm_command(struct sc_arena *a, const struct sc_jvm_request *request, struct sc_jvm_command *ret);

/* The text of contrib/java/sparkc-refusals.properties, which is static. */
const char *sc_jvm_refusals(void);

#endif
