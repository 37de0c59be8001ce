#include "java.h"

#include "catalogs.h"
#include "coordinates.h"
#include "packages.h"

#define HEAP_MIB_MIN 256 /* Spark's own classes need that much */

void sc_java_take_option(struct sc_str *text, struct sc_buf *word) {
    char quote = 0;
    size_t i = 0;
    for (; i < text->n && (quote || (unsigned char)text->p[i] > ' '); i++) {
        const char c = text->p[i];
        if (c == '\\' && quote != '\'' && i + 1 < text->n)
            sc_put_u8(word, (uint8_t)text->p[++i]);
        else if (quote && c == quote)
            quote = 0;
        else if (!quote && (c == '"' || c == '\''))
            quote = c;
        else
            sc_put_u8(word, (uint8_t)c);
    }
    *text = sc_str_trim(sc_str_sub(*text, i, text->n));
}

bool sc_jar_is_counted(struct sc_str item, bool is_package, bool counts_built_in) {
    if (counts_built_in || !item.n)
        return item.n > 0;
    return is_package || sc_is_ivy_uri(item) ? sc_coordinate_is_downloaded(item, false) : !sc_is_built_in_jar(item);
}

static bool lists_jar(const char *list, const char *separator, bool are_packages, bool counts_built_in) {
    for (const char *p = list; p && *(p += strspn(p, separator)); p += strcspn(p, separator))
        if (sc_jar_is_counted(sc_str_trim((struct sc_str){p, strcspn(p, separator)}), are_packages, counts_built_in))
            return true;
    return false;
}

bool sc_conf_names_jars(const struct sc_conf *c, bool counts_built_in) {
    return sc_conf_runs_jar(c) || lists_jar(sc_conf_str(c, SC_K_JARS), ",", false, counts_built_in) ||
           lists_jar(sc_conf_str(c, SC_K_JARS_PACKAGES), ",", true, counts_built_in) ||
           lists_jar(sc_conf_get(c, "spark.driver.extraClassPath"), ":", false, counts_built_in);
}

/* Hadoop's keys are for connectors and the formats of RDDs, or the program's own. Those of stores and of the engine's
 * formats are the engine's to judge. */
bool sc_conf_acts_in_jvm(const struct sc_conf *c, struct sc_str key) {
    static const char *const keys[] = {"spark.jars", "spark.extraListeners", "spark.sql.queryExecutionListeners"};
    static const char *const of_engine[] = {"fs.", "dfs.", "hive.", "parquet.", "orc.", "hadoop.security.", "google."};
    const struct sc_str hadoop = SC_STR("spark.hadoop.");
    bool acts = sc_str_starts(key, hadoop);
    for (size_t i = 0; acts && i < SC_COUNTOF(of_engine); i++)
        acts = !sc_str_starts(sc_str_sub(key, hadoop.n, key.n), sc_str_c(of_engine[i]));
    if ((acts || sc_conf_is_of_catalog_plugin(c, key)) && sc_conf_names_jars(c, false))
        return true;
    for (size_t i = 0; i < SC_COUNTOF(keys); i++)
        if (sc_str_eqc(key, keys[i]))
            return sc_conf_runs_jar(c);
    return false;
}

static bool halves_executors(const struct sc_conf *c) {
    const struct sc_str master = sc_str_c(sc_conf_str(c, SC_K_MASTER));
    return sc_conf_runs_jar(c) && (sc_str_eqc(master, "yarn") || sc_str_starts(master, SC_STR("k8s://")) ||
                                   sc_str_starts(master, SC_STR("mesos://")));
}

int64_t sc_conf_executor_share(const struct sc_conf *c) {
    return sc_conf_int(c, SC_K_EXECUTOR_MEMORY) / (halves_executors(c) ? 2 : 1);
}

void sc_conf_java_options(const struct sc_conf *c, bool of_driver, struct sc_buf *ret) {
    static const char *const keys[][2] = {{"spark.executor.defaultJavaOptions", "spark.executor.extraJavaOptions"},
                                          {"spark.driver.defaultJavaOptions", "spark.driver.extraJavaOptions"}};
    const int64_t bytes = of_driver ? sc_conf_int(c, SC_K_DRIVER_MEMORY) : sc_conf_executor_share(c);
    sc_put_fmt(ret, "-Xmx%" PRId64 "m", SC_MAX(bytes >> 20, (int64_t)HEAP_MIB_MIN));
    for (size_t i = 0; i < SC_COUNTOF(keys[0]); i++)
        if (sc_conf_get(c, keys[of_driver][i]))
            sc_put_fmt(ret, " %s", sc_conf_get(c, keys[of_driver][i]));
}

struct sc_str sc_java_path(struct sc_str uri) {
    const size_t scheme = sc_str_starts(uri, SC_STR("file:"))    ? strlen("file:")
                          : sc_str_starts(uri, SC_STR("local:")) ? strlen("local:")
                                                                 : 0;
    const struct sc_str path = sc_str_sub(uri, scheme, uri.n);
    return scheme && sc_str_starts(path, SC_STR("///")) ? sc_str_sub(path, 2, path.n) : path;
}
