#include "jvm_clients.h"

#include <stdlib.h>

#include "base/str.h"

#define RELEASE_PREFIX " spark/4."
#define LAST_MINOR 3 /* of the releases that jvm_conditions.def describes */

static const struct condition {
    const char *name;
    int first_minor;
    const char *parameters;
} conditions[] = {
#define SC_JVM_CONDITION(name, first_minor, parameters) {name, first_minor, parameters},
#include "jvm_conditions.def"
#undef SC_JVM_CONDITION
};

/* "_SPARK_CONNECT_SCALA spark/4.3.0 scala/2.13.18 jvm/17.0.15 os/linux" */
bool sc_is_jvm_client(const char *client_type) {
    return client_type && strstr(client_type, " jvm/");
}

/* The client makes a SparkException of a class that it does not know. */
bool sc_jvm_client_uses_template(char *const *hierarchy) {
    static const char *const classes[] = {
        "org.apache.spark.sql.AnalysisException",   "org.apache.spark.SparkRuntimeException",
        "org.apache.spark.SparkUpgradeException",   "java.lang.ArithmeticException",
        "java.lang.ArrayIndexOutOfBoundsException", "java.lang.IllegalArgumentException",
        "java.lang.UnsupportedOperationException",  "java.time.DateTimeException",
    };
    for (; *hierarchy; hierarchy++)
        for (size_t i = 0; i < SC_COUNTOF(classes); i++)
            if (!strcmp(*hierarchy, classes[i]))
                return true;
    return false;
}

static int compare_name(const void *name, const void *condition) {
    return strcmp(name, ((const struct condition *)condition)->name);
}

const char *sc_jvm_client_parameters(const char *client_type, const char *condition) {
    const char *release = strstr(client_type, RELEASE_PREFIX);
    const long minor = release ? strtol(release + strlen(RELEASE_PREFIX), NULL, 10) : -1;
    const struct condition *c = bsearch(condition, conditions, SC_COUNTOF(conditions), sizeof *c, compare_name);
    return c && minor >= c->first_minor && minor <= LAST_MINOR ? c->parameters : NULL;
}
