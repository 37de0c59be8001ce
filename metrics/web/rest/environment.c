#include "call.h"

static void put_pairs(struct sc_buf *out, const char *name, const struct sc_status_properties *properties) {
    sc_json_open(out, name, '[');
    for (size_t i = 0; i < properties->n; i++) {
        sc_json_open(out, NULL, '[');
        sc_json_string(out, NULL, properties->items[i].key);
        sc_json_string(out, NULL, properties->items[i].value);
        sc_json_close(out, ']');
    }
    sc_json_close(out, ']');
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
    sc_json_open(out, NULL, '{');
    sc_json_open(out, "runtime", '{');
    sc_json_string(out, "javaVersion", find_runtime(call->status, "Java Version"));
    sc_json_string(out, "javaHome", find_runtime(call->status, "Java Home"));
    sc_json_string(out, "scalaVersion", find_runtime(call->status, "Scala Version"));
    sc_json_close(out, '}');
    put_pairs(out, "sparkProperties", &call->status->settings);
    put_pairs(out, "systemProperties", &call->status->runtime);
    sc_json_literal(out, "hadoopProperties", "[]");
    sc_json_literal(out, "metricsProperties", "[]");
    sc_json_literal(out, "classpathEntries", "[]");
    sc_json_literal(out, "resourceProfiles", "[]");
    sc_json_close(out, '}');
}
