/* The options and settings of a write. */
#ifndef SC_ORC_OPTIONS_H
#define SC_ORC_OPTIONS_H

#include "roles/common/conf/option.h"
#include "roles/common/formats/orc/codec/compression.h"

struct sc_orc_options {
    struct sc_orc_compressor compressor; /* holds no memory yet */
    const char *suffix;                  /* of the codec */
    uint64_t stripe_bytes;
    uint32_t stride; /* rows of a row group */
    bool has_index;
    double dictionary_ratio; /* of distinct values to values, above which strings get no dictionary */
    double bloom_probability;
    struct sc_str bloom_columns, direct_columns; /* borrowed from the options */
};

/* INVALID_ARGUMENT or CODEC_NOT_AVAILABLE names a wrong value. */
struct sc_error *sc_orc_options_read(const struct sc_option *options, uint32_t n, struct sc_orc_options *ret);
/* Does a comma-separated list have "*" or this dotted path, in any case? */
bool sc_orc_is_listed(struct sc_str list, struct sc_str path);

#endif
