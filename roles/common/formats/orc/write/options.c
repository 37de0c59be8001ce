#include "options.h"

#include "base/names/name.h"
#include "roles/common/formats/orc/orc.h"
#include "roles/common/serde/forms.h"
#include "roles/common/value/text.h"

struct source {
    const struct sc_option *options;
    uint32_t n;
};

static struct sc_str text(const struct source *s, const char *key, struct sc_str otherwise) {
    const struct sc_option *o = sc_option_find(s->options, s->n, key);
    return o ? o->value : otherwise;
}

/* These two leave *value as it is if the option is not there. */
static struct sc_error *integer(const struct source *s, const char *key, int64_t min, int64_t max, int64_t *value) {
    const struct sc_option *o = sc_option_find(s->options, s->n, key);
    return o ? sc_option_number(o, min, max, value) : NULL;
}

static struct sc_error *fraction(const struct source *s, const char *key, bool may_be_end, double *value) {
    const struct sc_option *o = sc_option_find(s->options, s->n, key);
    if (!o || (sc_parse_f64(o->value, value) && (may_be_end ? *value >= 0 && *value <= 1 : *value > 0 && *value < 1)))
        return NULL;
    return sc_option_bad(o, may_be_end ? "it must be a number from 0 to 1" : "it must be a number above 0 and below 1");
}

struct sc_error *sc_orc_options_read(const struct sc_option *options, uint32_t n, struct sc_orc_options *ret) {
    const struct source s = {options, n};
    const struct sc_option *index = sc_option_find(options, n, "orc.create.index");
    const struct sc_str codec =
        text(&s, "compression", text(&s, "orc.compress", text(&s, "spark.sql.orc.compression.codec", SC_STR("zstd"))));
    int64_t stripe_bytes = 64 << 20, chunk_bytes = 256 << 10, stride = 10000, zstd_level = 3;
    *ret = (struct sc_orc_options){.has_index = true,
                                   .dictionary_ratio = 0.8,
                                   .bloom_probability = 0.01,
                                   .bloom_columns = text(&s, "orc.bloom.filter.columns", SC_STR("")),
                                   .direct_columns = text(&s, "orc.column.encoding.direct", SC_STR(""))};
    SC_TRY(sc_orc_compressor_choose(codec, &ret->compressor, &ret->suffix));
    SC_TRY(integer(&s, "orc.stripe.size", 1, INT64_MAX, &stripe_bytes));
    SC_TRY(integer(&s, "orc.compress.size", 1, SC_ORC_CHUNK_MAX, &chunk_bytes));
    SC_TRY(integer(&s, "orc.row.index.stride", 0, INT32_MAX, &stride));
    SC_TRY(integer(&s, "orc.compression.zstd.level", -131072, 22, &zstd_level));
    SC_TRY(fraction(&s, "orc.dictionary.key.threshold", true, &ret->dictionary_ratio));
    SC_TRY(fraction(&s, "orc.bloom.filter.fpp", false, &ret->bloom_probability));
    if (index)
        SC_TRY(sc_option_bool(index, &ret->has_index));
    ret->has_index &= stride != 0;
    if (ret->has_index && stride < 1000)
        return sc_option_bad(sc_option_find(options, n, "orc.row.index.stride"), "it must be 0, or at least 1000");
    ret->stride = ret->has_index ? (uint32_t)stride : 10000;
    ret->stripe_bytes = (uint64_t)stripe_bytes;
    ret->compressor.chunk_bytes = (uint32_t)chunk_bytes;
    if (ret->compressor.codec == SC_ORC_ZSTD)
        ret->compressor.packer.level = (int)zstd_level;
    return NULL;
}

bool sc_orc_is_listed(struct sc_str list, struct sc_str path) {
    while (list.n) {
        const char *comma = memchr(list.p, ',', list.n);
        const size_t n = comma ? (size_t)(comma - list.p) : list.n;
        const struct sc_str item = sc_str_trim(sc_str_sub(list, 0, n));
        if (sc_str_eqc(item, "*") || sc_name_lower_eq(item, path))
            return true;
        list = sc_str_sub(list, n + 1, list.n);
    }
    return false;
}
