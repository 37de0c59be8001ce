/* Makes the process a JVM, with Spark's JVM client bound to this binary (cmd/api/program.h). */
#ifndef SC_CMD_JVM_LAUNCH_H
#define SC_CMD_JVM_LAUNCH_H

#include "cmd/api/application.h"

#define SC_SCALA_SHELL "spark-shell" /* as the name of `sparkc shell`, it stands for --scala */

/* `argv` is the JAR and its arguments, NULL-terminated, or NULL for the shell. `remote` is --remote, or NULL.
 * Returns only on failure. The process must not have started threads. */
struct sc_error *sc_jvm_exec(struct sc_conf *conf, const char *remote, char **argv);
/* The Python whose pyspark has Spark's jars. `binary` is sparkc's path, or NULL. NULL: out of memory. */
const char *sc_jvm_python(struct sc_arena *a, const struct sc_conf *conf, const char *binary);

#endif
