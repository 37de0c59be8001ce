/* The settings of Java and Scala applications. */
#ifndef SC_CONF_JAVA_H
#define SC_CONF_JAVA_H

#include "base/buf.h"
#include "conf.h"

/* Set for every application that is a JAR. Empty: its manifest names the class. */
#define SC_MAIN_CLASS "spark.sparkc.mainClass"
/* A parameter of the error JAVA_EXCEPTION, from which the application's JVM makes the cause. It is never shown,
 * and the event log leaves out names that begin with an underscore. */
#define SC_SERIALIZED_EXCEPTION "_exception"

static inline bool sc_is_jar(const char *path) {
    return sc_str_ends(sc_str_c(path), SC_STR(".jar"));
}

static inline bool sc_conf_runs_jar(const struct sc_conf *c) {
    return sc_conf_get(c, SC_MAIN_CLASS) != NULL;
}

/* Does an item of a list of JARs or packages count? `counts_built_in`: so does one that sparkc stands in for. */
bool sc_jar_is_counted(struct sc_str item, bool is_package, bool counts_built_in);
/* Is the application a JAR, or do its settings name one that counts? */
bool sc_conf_names_jars(const struct sc_conf *c, bool counts_built_in);
/* Does the JVM of an application that is a JAR, or a connector, act on the key although the engine does not? */
bool sc_conf_acts_in_jvm(const struct sc_conf *c, struct sc_str key);

/* The bytes of an executor's engine, and those of its JVM's heap: each has spark.executor.memory, or half of it where
 * a container limits both together and the application is a JAR. */
int64_t sc_conf_executor_share(const struct sc_conf *c);
/* Removes the next of the JVM's options from *text, with a shell's quoting, and appends it to `word`. */
void sc_java_take_option(struct sc_str *text, struct sc_buf *word);
/* Appends the options of the driver's JVM, or of an executor's, as such a text: the size of its heap comes first. */
void sc_conf_java_options(const struct sc_conf *c, bool of_driver, struct sc_buf *ret);
/* An item of spark.jars or spark.files without the scheme of local files. It points into `uri`. */
struct sc_str sc_java_path(struct sc_str uri);

#endif
