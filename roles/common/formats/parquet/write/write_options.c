#include "write_options.h"

#include "roles/common/conf/conf.h"
#include "roles/common/formats/snapshot/data_file.h"
#include "roles/common/serde/forms.h"

static struct sc_error *flag(const struct sc_option *o, bool *ret) {
    *ret = sc_str_ieqc(o->value, "true");
    return *ret || sc_str_ieqc(o->value, "false") ? NULL : sc_option_bad(o, "it must be true or false");
}

static struct sc_error *size(const struct sc_option *o, uint64_t most, uint64_t *ret) {
    int64_t v;
    if (!sc_parse_bytes(o->value, 1, &v) || v < 1) return sc_option_bad(o, "it must be a number greater than 0");
    *ret = SC_MIN((uint64_t)v, most);
    return NULL;
}

static struct sc_error *level(const struct sc_option *o, uint8_t codec, int most, struct sc_pq_packer *p) {
    uint64_t v = 0;
    SC_TRY(size(o, (uint64_t)most, &v));
    if (p->codec == codec) p->level = (int)v;
    return NULL;
}

static struct sc_error *timestamps(const struct sc_option *o, uint8_t *ret) {
    static const char *const names[] = {"INT96", "TIMESTAMP_MICROS", "TIMESTAMP_MILLIS"};
    for (uint8_t i = 0; i < SC_COUNTOF(names); i++) {
        if (!sc_str_ieqc(o->value, names[i])) continue;
        *ret = i;
        return NULL;
    }
    return sc_option_bad(o, "it must be INT96, TIMESTAMP_MICROS or TIMESTAMP_MILLIS");
}

static struct sc_error *version(const struct sc_option *o, bool *v2) {
    *v2 = sc_str_ieqc(o->value, "v2") || sc_str_ieqc(o->value, "PARQUET_2_0");
    return *v2 || sc_str_ieqc(o->value, "v1") || sc_str_ieqc(o->value, "PARQUET_1_0") ? NULL : sc_option_bad(o, "it must be v1 or v2");
}

static struct sc_error *read_one(const struct sc_option *o, struct sc_pq_write_options *w) {
    const uint64_t page_most = (uint64_t)1 << 29; /* a page has to be below 2 GiB with the batch that makes it overflow */
    struct sc_str k = o->key;
    if (sc_str_ieqc(k, "parquet.block.size")) return size(o, UINT64_MAX, &w->group_bytes);
    if (sc_str_ieqc(k, "parquet.page.size")) return size(o, page_most, &w->page_bytes);
    if (sc_str_ieqc(k, "parquet.dictionary.page.size")) return size(o, page_most, &w->dict_bytes);
    if (sc_str_ieqc(k, "parquet.page.row.count.limit")) return size(o, 1u << 24, &w->page_rows);
    if (sc_str_ieqc(k, "parquet.page.write-checksum.enabled")) return flag(o, &w->checksums);
    if (sc_str_ieqc(k, "parquet.writer.version")) return version(o, &w->v2);
    if (sc_str_ieqc(k, "parquet.compression.codec.zstd.level")) return level(o, 6, 22, &w->packer);
    if (sc_str_ieqc(k, "zlib.compress.level")) return level(o, 2, 9, &w->packer);
    if (sc_str_ieqc(k, "compression.brotli.quality")) return level(o, 4, 11, &w->packer);
    if (sc_str_ieqc(k, "spark.sql.parquet.outputTimestampType")) return timestamps(o, &w->timestamps);
    if (sc_str_ieqc(k, "spark.sql.parquet.writeLegacyFormat")) return flag(o, &w->legacy_layout);
    if (sc_str_ieqc(k, "spark.sql.parquet.variant.annotateLogicalType.enabled")) return flag(o, &w->annotates_variants);
    return NULL;
}

bool sc_pq_option_for(const struct sc_pq_write_options *o, const char *key, struct sc_str column, struct sc_str *ret) {
    struct sc_str base = sc_str_c(key);
    bool found = false;
    for (uint32_t i = 0; i < o->n; i++) {
        struct sc_str k = o->all[i].key;
        if (k.n < base.n || !sc_str_ieq(sc_str_sub(k, 0, base.n), base)) continue;
        bool own = k.n > base.n && k.p[base.n] == '#' && sc_str_eq(sc_str_sub(k, base.n + 1, k.n), column);
        if (!own && (found || k.n != base.n)) continue;
        *ret = o->all[i].value;
        if (own) return true;
        found = true;
    }
    return found;
}

struct sc_error *sc_pq_write_options_read(const struct sc_option *o, uint32_t n, struct sc_pq_write_options *ret) {
    /* the first of these that is given names the codec */
    static const char *const codec[] = {"compression", "parquet.compression", "spark.sql.parquet.compression.codec"};
    struct sc_str name = SC_STR("snappy");
    *ret = (struct sc_pq_write_options){.group_bytes = (uint64_t)128 << 20, .page_bytes = 1 << 20, .dict_bytes = 1 << 20, .page_rows = 20000,
                                        .checksums = true, .annotates_variants = true, .all = o, .n = n};
    bool named = false;
    for (size_t i = 0; i < SC_COUNTOF(codec) && !named; i++) named = sc_pq_option_for(ret, codec[i], (struct sc_str){0}, &name);
    SC_TRY(sc_pq_packer_choose(name, &ret->packer, &ret->suffix));
    for (uint32_t i = 0; i < n; i++) SC_TRY(read_one(&o[i], ret));
    return NULL;
}

void sc_pq_write_options_take_hints(struct sc_pq_write_options *o, const struct sc_writer_hints *hints) {
    o->mapping = hints->data_file_mapping;
    if (o->mapping.n) { /* Iceberg prescribes these */
        o->timestamps = SC_PQ_AS_MICROS;
        o->legacy_layout = false;
        o->annotates_variants = true;
    }
    o->shreds_variants = hints->shreds_variants && !o->mapping.n && !o->legacy_layout;
}
