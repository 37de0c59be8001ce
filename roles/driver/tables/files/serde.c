#include "serde.h"

#include "base/vec.h"
#include "roles/common/conf/conf.h"
#include "roles/common/conf/flag.h"
#include "roles/common/formats/options/options.h"
#include "roles/common/serde/forms.h"
#include "roles/common/serde/json/options.h"

#define OLD_RECURSIVE_KEY "mapred.input.dir.recursive"

struct merge {
    struct sc_arena *a;
    const struct sc_table *table;
    SC_VEC(struct sc_option) options; /* of two with one key the later counts */
    bool failed;
};

const struct sc_serde *sc_table_serde(const struct sc_table *t) {
    bool is_text = sc_str_ieqc(t->format, "hivetext") || sc_str_ieqc(t->format, "hivecsv");
    return t->hive || is_text ? sc_serde_of_format(t->format) : NULL;
}

static void add(struct merge *m, struct sc_str key, struct sc_str value) {
    m->failed |= !sc_vec_push(m->a, &m->options, ((struct sc_option){key, value}));
}

/* A table property overrides the SerDe property of the same name. */
static const struct sc_option *property(const struct sc_table *t, const char *key) {
    const struct sc_option *found = sc_option_find(t->properties, t->n_properties, key);
    return found ? found : sc_option_find(t->options, t->n_options, key);
}

static bool has_value(const struct sc_table *t, const char *key, const char *value) {
    return property(t, key) && sc_str_ieqc(property(t, key)->value, value);
}

static void pass_on(struct merge *m, const char *key, const char *option) {
    const struct sc_option *found = property(m->table, key);
    if (found)
        add(m, sc_str_c(option), found->value);
}

static void add_text_properties(struct merge *m) {
    static const char *const keys[] = {"field.delim",
                                       "collection.delim",
                                       "colelction.delim",
                                       "mapkey.delim",
                                       "escape.delim",
                                       "line.delim",
                                       "serialization.format",
                                       "serialization.null.format",
                                       "serialization.encoding",
                                       "serialization.escape.crlf",
                                       "serialization.last.column.takes.rest",
                                       "hive.serialization.extend.nesting.levels",
                                       "hive.serialization.extend.additional.nesting.levels",
                                       "skip.header.line.count",
                                       "skip.footer.line.count",
                                       "separatorChar",
                                       "quoteChar",
                                       "escapeChar"};
    for (size_t i = 0; i < SC_COUNTOF(keys); i++)
        pass_on(m, keys[i], keys[i]);
}

/* JsonSerDe fails on malformed records, writes nulls, and writes timestamps as SQL does. */
static void add_json_defaults(struct merge *m) {
    add(m, SC_STR("mode"), sc_str_c(has_value(m->table, "ignore.malformed.json", "true") ? "PERMISSIVE" : "FAILFAST"));
    add(m, SC_STR(SC_JSON_IGNORES_CASE), sc_str_c(has_value(m->table, "case.insensitive", "false") ? "false" : "true"));
    add(m, SC_STR("ignoreNullFields"), SC_STR("false"));
    add(m, SC_STR("timestampFormat"), SC_STR("yyyy-MM-dd HH:mm:ss[.SSSSSS]"));
}

/* Of OpenX's JsonSerDe, which Athena uses. Glue's crawlers list the keys in `paths`. */
static bool is_json_serde_property(struct sc_str key) {
    return sc_str_eqc(key, "paths") || sc_str_eqc(key, "ignore.malformed.json") ||
           sc_str_eqc(key, "case.insensitive") || sc_str_eqc(key, "dots.in.keys");
}

/* Columns would be null. */
static struct sc_error *refuse_renamed_keys(struct sc_arena *a, const struct sc_table *t) {
    for (uint32_t i = 0; i < t->n_options + t->n_properties; i++) {
        const struct sc_option *o = i < t->n_options ? &t->options[i] : &t->properties[i - t->n_options];
        if (sc_str_starts(o->key, SC_STR("mapping.")) ||
            (sc_str_eqc(o->key, "dots.in.keys") && sc_str_ieqc(o->value, "true")))
            return SC_ERR(TABLE_OPERATION, {"tableName", sc_table_name(a, t)},
                          {"operation", SC_F("JsonSerDe's property %.*s; read its directory with the json format",
                                             (int)SC_MIN(o->key.n, (size_t)100), o->key.p)});
    }
    return NULL;
}

static struct sc_str setting(const struct sc_conf *conf, const char *key) {
    return sc_str_c(conf ? sc_conf_get(conf, key) : NULL);
}

bool sc_table_uses_input_format(const struct sc_conf *conf, const struct sc_table *t) {
    const struct sc_serde *serde = sc_table_serde(t);
    if (serde && (!strcmp(serde->format, "parquet") || !strcmp(serde->format, "orc")))
        return !sc_conf_flag(conf,
                             *serde->format == 'p' ? "spark.sql.hive.convertMetastoreParquet"
                                                   : "spark.sql.hive.convertMetastoreOrc",
                             true);
    return serde != NULL;
}

static bool reads_subdirectories(const struct sc_conf *conf, const struct sc_table *t) {
    static const char *const keys[] = {SC_RECURSIVE_KEY, OLD_RECURSIVE_KEY, "spark.hadoop." SC_RECURSIVE_KEY,
                                       "spark.hadoop." OLD_RECURSIVE_KEY};
    for (size_t i = 0; i < SC_COUNTOF(keys); i++)
        if (setting(conf, keys[i]).n)
            return sc_str_ieqc(setting(conf, keys[i]), "true") && sc_table_uses_input_format(conf, t) &&
                   (!t->n_partition || t->partitions.is_tracked);
    return false;
}

/* An unknown codec class is passed on for the writer to refuse. */
static void add_text_compression(struct merge *m, const struct sc_conf *conf) {
    static const struct {
        const char *suffix, *name;
    } codecs[] = {{".GzipCodec", "gzip"},     {".BZip2Codec", "bzip2"},     {".SnappyCodec", "snappy"},
                  {".Lz4Codec", "lz4"},       {".DefaultCodec", "deflate"}, {".DeflateCodec", "deflate"},
                  {".ZStandardCodec", "zstd"}};
    struct sc_str codec = setting(conf, "mapreduce.output.fileoutputformat.compress.codec");
    if (!sc_conf_flag(conf, "hive.exec.compress.output", false))
        return;
    if (!codec.n)
        codec = setting(conf, "mapred.output.compression.codec");
    for (size_t i = 0; i < SC_COUNTOF(codecs); i++)
        if (sc_str_ends(codec, sc_str_c(codecs[i].suffix)))
            codec = sc_str_c(codecs[i].name);
    add(m, SC_STR("compression"), codec.n ? codec : SC_STR("deflate"));
}

struct sc_error *sc_table_file_options(struct sc_arena *a, const struct sc_conf *conf, const struct sc_table *t,
                                       struct sc_option **ret, uint32_t *ret_n) {
    const struct sc_serde *serde = sc_table_serde(t);
    struct merge m = {.a = a, .table = t};
    *ret = t->options;
    *ret_n = t->n_options;
    if (!serde)
        return NULL;
    bool is_json = strcmp(serde->format, "json") == 0, is_avro = strcmp(serde->format, "avro") == 0;
    bool is_parquet = strcmp(serde->format, "parquet") == 0, is_orc = strcmp(serde->format, "orc") == 0;
    if (is_json) {
        SC_TRY(refuse_renamed_keys(a, t));
        add_json_defaults(&m);
    }
    if (reads_subdirectories(conf, t))
        add(&m, SC_STR("recursiveFileLookup"), SC_STR("true"));
    if (!is_avro && !is_parquet && !is_orc)
        add_text_compression(&m, conf);
    for (uint32_t i = 0; i < t->n_options; i++)
        if (!sc_str_eqc(t->options[i].key, "serialization.format") && /* every SerDe has it, and one reads it */
            !(is_json && is_json_serde_property(t->options[i].key)))
            add(&m, t->options[i].key, t->options[i].value);
    if (is_parquet)
        pass_on(&m, "parquet.compression", "parquet.compression");
    else if (is_orc)
        for (size_t i = 0; sc_options_of_orc_library(i); i++)
            pass_on(&m, sc_options_of_orc_library(i), sc_options_of_orc_library(i));
    else if (is_avro && (!t->n_columns || t->in_metastore))
        pass_on(&m, "avro.schema.literal", "avroSchema");
    else if (!is_avro && !is_json)
        add_text_properties(&m);
    *ret = m.options.v;
    *ret_n = (uint32_t)m.options.n;
    return m.failed ? sc_error_no_memory() : NULL;
}
