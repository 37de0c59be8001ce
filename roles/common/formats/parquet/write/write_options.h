/* Options for writing: Spark's and those of the Java library, by their own names, with their defaults. */
#ifndef SC_PARQUET_WRITE_OPTIONS_H
#define SC_PARQUET_WRITE_OPTIONS_H

#include "roles/common/formats/format.h"
#include "roles/common/formats/parquet/codec/compress.h"

enum sc_pq_timestamps { SC_PQ_AS_INT96, SC_PQ_AS_MICROS, SC_PQ_AS_MILLIS };

struct sc_pq_write_options {
    struct sc_pq_packer packer;   /* nothing is allocated yet */
    const char *suffix;
    uint64_t group_bytes, page_bytes, dict_bytes, page_rows;
    uint8_t timestamps;           /* enum sc_pq_timestamps */
    bool v2, checksums;
    bool annotates_variants;
    bool legacy_layout;           /* tree.h */
    bool shreds_variants;
    const struct sc_type *const *typed_values; /* of the variants outside arrays and maps, depth first; NULL: not shredded */
    uint32_t n_typed_values;
    struct sc_str mapping;        /* sc_writer_hints.data_file_mapping */
    const struct sc_option *all;  /* as given: some are for one column */
    uint32_t n;
};

struct sc_error *sc_pq_write_options_read(const struct sc_option *o, uint32_t n, struct sc_pq_write_options *ret);
void sc_pq_write_options_take_hints(struct sc_pq_write_options *o, const struct sc_writer_hints *hints);

/* The value of `key`, or of `key#column` (a dotted path) where that is given. False when there is neither. */
bool sc_pq_option_for(const struct sc_pq_write_options *o, const char *key, struct sc_str column, struct sc_str *ret);

#endif
