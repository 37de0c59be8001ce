#include "coordinates.h"

#include <ctype.h>

/* With their groups, since a connector of another maker may have a similar name. A trailing * matches any suffix. */
static const char *const built_in[] = {
    "com.amazonaws:aws-java-sdk",
    "com.amazonaws:aws-java-sdk-bundle",
    "com.databricks:spark-avro",
    "com.databricks:spark-xml",
    "com.google.cloud.bigdataoss:gcs-connector",
    "graphframes:graphframes",
    "io.delta:delta-core",
    "io.delta:delta-spark",
    "io.delta:delta-storage*",
    "io.graphframes:graphframes*",
    "io.unitycatalog:unitycatalog-spark",
    "org.apache.hadoop:hadoop-aws",
    "org.apache.hadoop:hadoop-azure*",
    "org.apache.iceberg:iceberg-aws-bundle",
    "org.apache.iceberg:iceberg-azure-bundle",
    "org.apache.iceberg:iceberg-gcp-bundle",
    "org.apache.iceberg:iceberg-spark-runtime",
    "org.apache.spark:spark-avro",
    "org.apache.spark:spark-connect*",
    "org.apache.spark:spark-hadoop-cloud",
    "org.apache.spark:spark-protobuf",
    "org.apache.spark:spark-sql-kafka",
    "org.apache.spark:spark-token-provider-kafka",
    "software.amazon.awssdk:bundle",
};

static const char *const clients[] = {
    "com.amazonaws:aws-java-sdk-core",
    "com.amazonaws:aws-java-sdk-s3",
    "com.ibm.db2.jcc:db2jcc*",
    "com.ibm.db2:jcc",
    "com.microsoft.sqlserver:mssql-jdbc",
    "com.mysql:mysql-connector-j",
    "com.oracle.database.jdbc:ojdbc*",
    "com.oracle.jdbc:ojdbc*",
    "com.oracle.ojdbc:ojdbc*",
    "com.oracle:ojdbc*",
    "mysql:mysql-connector-java",
    "org.apache.commons:commons-pool2",
    "org.apache.kafka:kafka-clients",
    "org.mariadb.jdbc:mariadb-java-client",
    "org.postgresql:postgresql",
    "org.xerial:sqlite-jdbc",
    "postgresql:postgresql",
};

/* An artifact's name may go on with the versions that it is for, as in spark-sql-kafka-0-10_2.13. */
static bool matches(struct sc_str coordinate, struct sc_str name) {
    if (sc_str_ends(name, SC_STR("*")))
        return sc_str_starts(coordinate, sc_str_sub(name, 0, name.n - 1));
    if (!sc_str_starts(coordinate, name))
        return false;
    for (size_t i = name.n; i < coordinate.n && coordinate.p[i] != ':'; i++)
        if (!isdigit((unsigned char)coordinate.p[i]) && !strchr("_-.", coordinate.p[i]))
            return false;
    return true;
}

static bool is_among(struct sc_str coordinate, const char *const *names, size_t n) {
    for (size_t i = 0; i < n; i++)
        if (matches(coordinate, sc_str_c(names[i])))
            return true;
    return false;
}

bool sc_coordinate_is_downloaded(struct sc_str coordinate, bool with_clients) {
    if (sc_is_ivy_uri(coordinate))
        coordinate = sc_str_sub(coordinate, strlen(SC_IVY_SCHEME), coordinate.n);
    return coordinate.n && !is_among(coordinate, built_in, SC_COUNTOF(built_in)) &&
           (with_clients || !is_among(coordinate, clients, SC_COUNTOF(clients)));
}

static bool is_file_among(struct sc_str file, const char *const *names, size_t n) {
    for (size_t i = 0; i < n; i++) {
        const char *artifact = strchr(names[i], ':') + 1;
        const size_t length = strcspn(artifact, "*");
        const struct sc_str rest = sc_str_sub(file, SC_MIN(length, file.n), file.n);
        const size_t first = rest.n && strchr("_-", rest.p[0]);
        if (sc_str_starts(file, (struct sc_str){artifact, length}) && rest.n > first &&
            isdigit((unsigned char)rest.p[first]))
            return true;
    }
    return false;
}

bool sc_coordinate_has_file(struct sc_str name) {
    return is_file_among(name, built_in, SC_COUNTOF(built_in)) || is_file_among(name, clients, SC_COUNTOF(clients));
}

const char *sc_coordinates_to_download(struct sc_arena *a, const char *list, bool with_clients) {
    const char *wanted = "";
    for (const char *p = list; wanted && p && *(p += strspn(p, ",")); p += strcspn(p, ",")) {
        const struct sc_str item = sc_str_trim((struct sc_str){p, strcspn(p, ",")});
        if (sc_coordinate_is_downloaded(item, with_clients))
            wanted = sc_arena_printf(a, "%s%s" SC_STR_FMT, wanted, *wanted ? "," : "", SC_STR_ARG(item));
    }
    return wanted;
}
