#include "call.h"

static void put_pairs(struct sc_buf *out, const char *name, const struct sc_status_properties *properties) {
    sc_rest_open(out, name, '[');
    for (size_t i = 0; i < properties->n; i++) {
        sc_rest_open(out, NULL, '[');
        sc_rest_string(out, NULL, properties->items[i].key);
        sc_rest_string(out, NULL, properties->items[i].value);
        sc_rest_close(out, ']');
    }
    sc_rest_close(out, ']');
}

/* Only an application of Spark's has these. */
static const char *find_runtime(const struct sc_status *status, const char *key) {
    for (size_t i = 0; i < status->runtime.n; i++)
        if (!strcmp(status->runtime.items[i].key, key))
            return status->runtime.items[i].value;
    return NULL;
}

void sc_rest_environment(struct sc_rest_call *call) {
    struct sc_buf *out = call->out;
    sc_rest_open(out, NULL, '{');
    sc_rest_open(out, "runtime", '{');
    sc_rest_string(out, "javaVersion", find_runtime(call->status, "Java Version"));
    sc_rest_string(out, "javaHome", find_runtime(call->status, "Java Home"));
    sc_rest_string(out, "scalaVersion", find_runtime(call->status, "Scala Version"));
    sc_rest_close(out, '}');
    put_pairs(out, "sparkProperties", &call->status->settings);
    put_pairs(out, "systemProperties", &call->status->runtime);
    sc_rest_literal(out, "hadoopProperties", "[]");
    sc_rest_literal(out, "metricsProperties", "[]");
    sc_rest_literal(out, "classpathEntries", "[]");
    sc_rest_literal(out, "resourceProfiles", "[]");
    sc_rest_close(out, '}');
}
