#include "coordinates.h"
#include "packages.h"

#include <unistd.h>

#include "base/uri.h"
#include "java.h"

/* spark-avro_2.13:4.2.0, spark-avro-4.2.0.jar, spark-avro */
static bool is_artifact(struct sc_str s, struct sc_str artifact) {
    return sc_str_starts(s, artifact) && (s.n == artifact.n || strchr("_-:.", s.p[artifact.n]));
}

/* Cuts the first of a list off, which commas part. */
static struct sc_str next(struct sc_str *list) {
    size_t n = 0;
    while (n < list->n && list->p[n] != ',') n++;
    struct sc_str s = sc_str_trim(sc_str_sub(*list, 0, n));
    *list = sc_str_sub(*list, n + (n < list->n), list->n);
    return s;
}

/* What stands behind the last of these marks. */
static struct sc_str behind(struct sc_str s, char mark) {
    for (size_t i = s.n; i > 0; i--)
        if (s.p[i - 1] == mark) return sc_str_sub(s, i, s.n);
    return s;
}

bool sc_conf_has_package(const struct sc_conf *c, const char *artifact) {
    const struct sc_str name = sc_str_c(artifact);
    struct sc_str packages = sc_str_c(sc_conf_str(c, SC_K_JARS_PACKAGES)), jars = sc_str_c(sc_conf_str(c, SC_K_JARS));
    while (packages.n) {
        struct sc_str one = next(&packages);
        const char *group_end = one.n ? memchr(one.p, ':', one.n) : NULL;
        if (group_end && is_artifact(sc_str_sub(one, (size_t)(group_end + 1 - one.p), one.n), name)) return true;
    }
    while (jars.n)
        if (is_artifact(behind(next(&jars), '/'), name)) return true;
    return false;
}

static bool is_delta_artifact(struct sc_str s) {
    return is_artifact(s, SC_STR("delta-spark")) || is_artifact(s, SC_STR("delta-core")) || is_artifact(s, SC_STR("delta-storage"));
}

static bool is_delta_item(struct sc_str key, struct sc_str item) {
    const struct sc_str group = SC_STR("io.delta:");
    if (sc_str_eqc(key, "spark.sql.extensions"))
        return sc_str_eqc(item, "io.delta.sql.DeltaSparkSessionExtension");
    if (sc_str_eqc(key, "spark.sql.catalog.spark_catalog"))
        return sc_str_eqc(item, "org.apache.spark.sql.delta.catalog.DeltaCatalog");
    if (sc_str_eqc(key, "spark.jars.packages"))
        return sc_str_starts(item, group) && is_delta_artifact(sc_str_sub(item, group.n, item.n));
    return sc_str_eqc(key, "spark.jars") && is_delta_artifact(behind(item, '/'));
}

static bool is_iceberg_item(struct sc_str key, struct sc_str item) {
    static const char *const artifacts[] = {"iceberg-spark-runtime", "iceberg-aws-bundle", "iceberg-azure-bundle", "iceberg-gcp-bundle"};
    const struct sc_str group = SC_STR("org.apache.iceberg:");
    const bool is_package = sc_str_eqc(key, "spark.jars.packages") && sc_str_starts(item, group);
    if (sc_str_eqc(key, "spark.sql.extensions"))
        return sc_str_eqc(item, "org.apache.iceberg.spark.extensions.IcebergSparkSessionExtensions");
    for (size_t i = 0; i < SC_COUNTOF(artifacts) && (is_package || sc_str_eqc(key, "spark.jars")); i++)
        if (is_artifact(is_package ? sc_str_sub(item, group.n, item.n) : behind(item, '/'), sc_str_c(artifacts[i])))
            return true;
    return false;
}

static bool is_jdbc_driver(struct sc_str key, struct sc_str item) {
    static const char *const drivers[] = {"postgresql", "mysql-connector", "mariadb-java-client", "sqlite-jdbc", "mssql-jdbc", "jcc"};
    const bool is_file = sc_str_eqc(key, "spark.jars") || sc_str_ends(key, SC_STR(".extraClassPath"));
    const char *colon = memchr(item.p, ':', item.n);
    if (is_file ? colon && !sc_str_eqc(key, "spark.jars") : !colon || !sc_str_eqc(key, "spark.jars.packages"))
        return false;
    const struct sc_str name = is_file ? behind(item, '/') : sc_str_sub(item, (size_t)(colon + 1 - item.p), item.n);
    for (size_t i = 0; i < SC_COUNTOF(drivers); i++)
        if (is_artifact(name, sc_str_c(drivers[i])))
            return true;
    return sc_str_starts(name, SC_STR("ojdbc")) || sc_str_starts(name, SC_STR("db2jcc"));
}

bool sc_is_built_in_jar(struct sc_str item) {
    static const char *const artifacts[] = {"spark-avro", "spark-protobuf", "spark-xml", "spark-connect", "spark-sql-kafka", "spark-token-provider-kafka",
                                            "kafka-clients", "commons-pool2", "graphframes", "spark-hadoop-cloud", "hadoop-aws", "aws-java-sdk", "bundle-2",
                                            "hadoop-azure", "gcs-connector"};
    item = sc_uri_without_query(item);
    const struct sc_str name = behind(item, '/');
    bool is_alike = sc_conf_only_enables_built_in(SC_STR("spark.jars"), item);
    for (size_t i = 0; i < SC_COUNTOF(artifacts); i++)
        is_alike |= is_artifact(name, sc_str_c(artifacts[i]));
    /* A user's own JAR may begin with such a name, so only a missing one gets the benefit of the doubt. */
    const struct sc_str path = sc_java_path(item);
    const bool is_missing = is_alike && !sc_uri_root(path).n && access(SC_F(SC_STR_FMT, SC_STR_ARG(path)), F_OK) != 0;
    return !name.n || is_missing || (is_alike && sc_coordinate_has_file(name));
}

bool sc_conf_only_enables_built_in(struct sc_str key, struct sc_str value) {
    bool has_items = false;
    while (value.n) {
        struct sc_str item = next(&value);
        if (item.n && !is_delta_item(key, item) && !is_iceberg_item(key, item) && !is_jdbc_driver(key, item))
            return false;
        has_items |= item.n > 0;
    }
    return has_items;
}

bool sc_jar_is_submitted(const char *item, bool is_for_jar) {
    const bool is_built_in = sc_is_built_in_jar(sc_str_c(item)), exists = !access(sc_java_path(sc_str_c(item)).p, F_OK);
    return is_for_jar ? !is_built_in || exists : exists && (!is_built_in || is_jdbc_driver(SC_STR("spark.jars"), sc_str_c(item)));
}
