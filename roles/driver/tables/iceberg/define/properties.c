/* Table properties. A bad value is refused when it is set, since it would fail every later write, also Spark's. */
#include "private.h"
#include "roles/common/value/text.h"

#define METRICS_PREFIX "write.metadata.metrics.column."
#define BOOLEAN "true, false"
#define DISTRIBUTIONS "none, hash, range"
#define FORMATS "parquet, avro, orc"
#define ISOLATIONS "serializable, snapshot"
#define MODES "copy-on-write, merge-on-read"
#define PARQUET_CODECS "zstd, brotli, lz4, lz4_raw, gzip, snappy, uncompressed"

static const struct {
    const char *key, *choices; /* NULL: an integer from `least` on */
    int64_t least;
} known[] = {
    {"commit.manifest-merge.enabled", BOOLEAN},
    {"commit.manifest.min-count-to-merge", NULL, 0},
    {"commit.manifest.target-size-bytes", NULL, 1},
    {"commit.retry.max-wait-ms", NULL, 0},
    {"commit.retry.min-wait-ms", NULL, 0},
    {"commit.retry.num-retries", NULL, 0},
    {"commit.retry.total-timeout-ms", NULL, 0},
    {"gc.enabled", BOOLEAN},
    {"history.expire.max-ref-age-ms", NULL, 0},
    {"history.expire.max-snapshot-age-ms", NULL, 0},
    {"history.expire.min-snapshots-to-keep", NULL, 0},
    {"read.split.target-size", NULL, 1},
    {"write.avro.compression-codec", "gzip, zstd, snappy, uncompressed"},
    {"write.delete.distribution-mode", DISTRIBUTIONS},
    {"write.delete.format.default", FORMATS},
    {"write.delete.granularity", "file, partition"},
    {"write.delete.isolation-level", ISOLATIONS},
    {"write.delete.mode", MODES},
    {"write.delete.parquet.compression-codec", PARQUET_CODECS},
    {"write.delete.target-file-size-bytes", NULL, 1},
    {"write.distribution-mode", DISTRIBUTIONS},
    {"write.format.default", FORMATS},
    {"write.merge.distribution-mode", DISTRIBUTIONS},
    {"write.merge.isolation-level", ISOLATIONS},
    {"write.merge.mode", MODES},
    {"write.metadata.compression-codec", "none, gzip"},
    {"write.metadata.delete-after-commit.enabled", BOOLEAN},
    {"write.metadata.previous-versions-max", NULL, 0},
    {"write.object-storage.enabled", BOOLEAN},
    {"write.orc.compression-codec", "zstd, lz4, lzo, zlib, snappy, none"},
    {"write.parquet.compression-codec", PARQUET_CODECS},
    {"write.parquet.page-size-bytes", NULL, 1},
    {"write.parquet.row-group-size-bytes", NULL, 1},
    {"write.spark.accept-any-schema", BOOLEAN},
    {"write.spark.auto-schema-evolution.enabled", BOOLEAN},
    {"write.spark.fanout.enabled", BOOLEAN},
    {"write.target-file-size-bytes", NULL, 1},
    {"write.update.distribution-mode", DISTRIBUTIONS},
    {"write.update.isolation-level", ISOLATIONS},
    {"write.update.mode", MODES},
    {"write.wap.enabled", BOOLEAN},
};

static bool is_among(struct sc_str word, const char *choices) {
    for (size_t n; *choices; choices += n + strspn(choices + n, ", ")) {
        n = strcspn(choices, ",");
        if (sc_str_ieq(word, (struct sc_str){choices, n}))
            return true;
    }
    return false;
}

bool sc_iceberg_is_derived_property(struct sc_str key) {
    return is_among(key, "cherry-pick-snapshot-id, current-schema, current-snapshot-id, current-snapshot-summary, "
                         "current-snapshot-timestamp-ms, default-partition-spec, default-sort-order, format, "
                         "format-version, identifier-fields, location, provider, snapshot-count, sort-order, uuid");
}

/* Java's parser allows no blanks. */
static bool is_number_from(struct sc_str text, int64_t least) {
    int64_t n;
    return sc_str_trim(text).n == text.n && sc_parse_i64(text, false, &n) && n >= least;
}

static bool is_metrics_mode(struct sc_str value) {
    const size_t n = strlen("truncate(");
    return is_among(value, "none, counts, full") ||
           (value.n > n && sc_str_ieqc(sc_str_sub(value, 0, n), "truncate(") && value.p[value.n - 1] == ')' &&
            is_number_from(sc_str_sub(value, n, value.n - 1), 1));
}

static struct sc_error *bad_value(const struct sc_iceberg_table *t, struct sc_str key, const char *wanted) {
    return SC_ICEBERG_REFUSE(t, "the property " SC_STR_FMT " must be %s", SC_STR_ARG(key), wanted);
}

static struct sc_error *check_value(const struct sc_iceberg_table *t, struct sc_str key, struct sc_str value) {
    const bool is_of_column = sc_str_starts(key, SC_STR(METRICS_PREFIX));
    for (size_t i = 0; i < SC_COUNTOF(known); i++) {
        if (!sc_str_eqc(key, known[i].key))
            continue;
        if (known[i].choices)
            return is_among(value, known[i].choices) ? NULL : bad_value(t, key, SC_F("one of %s", known[i].choices));
        return is_number_from(value, known[i].least)
                   ? NULL
                   : bad_value(t, key, SC_F("an integer of at least %" PRId64, known[i].least));
    }
    if ((is_of_column || sc_str_eqc(key, "write.metadata.metrics.default")) && !is_metrics_mode(value))
        return bad_value(t, key, "one of none, counts, truncate(N), full");
    if (is_of_column &&
        !sc_iceberg_field_at_path(t->a, t->metadata.schema, sc_str_sub(key, strlen(METRICS_PREFIX), key.n)))
        return bad_value(t, key, "that of a column of the table");
    return sc_str_eqc(key, "encryption.key-id") ? SC_ICEBERG_LACKS(t, "encryption") : NULL;
}

static struct sc_error *check_key(const struct sc_iceberg_table *t, struct sc_str key) {
    if (!sc_iceberg_is_derived_property(key))
        return NULL;
    return SC_ICEBERG_REFUSE(t, "the property " SC_STR_FMT " is reserved%s", SC_STR_ARG(key),
                             sc_str_ieqc(key, "sort-order")          ? "; use ALTER TABLE … WRITE ORDERED BY"
                             : sc_str_ieqc(key, "identifier-fields") ? "; use ALTER TABLE … SET IDENTIFIER FIELDS"
                                                                     : "");
}

struct sc_error *sc_iceberg_set_property(struct sc_iceberg_table *t, struct sc_str key, struct sc_str value) {
    int64_t version;
    if (sc_str_eqc(key, "format-version"))
        return sc_iceberg_set_version(t->a, &t->metadata, sc_parse_i64(value, false, &version) ? version : 0);
    SC_TRY(check_key(t, key));
    SC_TRY(check_value(t, key, value));
    return sc_json_set(t->a, sc_json_editable(t->metadata.properties), key, JK_STRING, value);
}

struct sc_error *sc_iceberg_unset_property(struct sc_iceberg_table *t, struct sc_str key) {
    if (!sc_json_member(t->metadata.properties, key))
        return check_key(t, key);
    sc_json_remove(sc_json_editable(t->metadata.properties), key);
    return NULL;
}

/* The length of the part before the column's name; 0 if the key names none. */
static size_t column_prefix(struct sc_str key) {
    static const char *const prefixes[] = {METRICS_PREFIX, "write.parquet.bloom-filter-enabled.column.",
                                           "write.parquet.bloom-filter-fpp.column.",
                                           "write.parquet.stats-enabled.column."};
    for (size_t i = 0; i < SC_COUNTOF(prefixes); i++)
        if (sc_str_starts(key, sc_str_c(prefixes[i])))
            return strlen(prefixes[i]);
    return 0;
}

struct sc_error *sc_iceberg_follow_columns(struct sc_iceberg_table *t, const struct sc_iceberg_schema *before) {
    for (struct sc_json_tree **link = &sc_json_editable(t->metadata.properties)->first, *p; (p = *link);) {
        const size_t n = column_prefix(p->key);
        const struct sc_iceberg_field *was =
            n ? sc_iceberg_field_at_path(t->a, before, sc_str_sub(p->key, n, p->key.n)) : NULL;
        const struct sc_iceberg_field *now = was ? sc_iceberg_field_by_id(t->metadata.schema, was->id) : NULL;
        if (was && !now) {
            *link = p->next;
            continue;
        }
        if (now) {
            const char *path = sc_iceberg_field_path(t->a, now);
            SC_TRY_ALLOC(path);
            SC_TRY_ALLOC((p->key = sc_str_c(sc_arena_printf(t->a, "%.*s%s", (int)n, p->key.p, path))).p);
        }
        link = &p->next;
    }
    return NULL;
}
