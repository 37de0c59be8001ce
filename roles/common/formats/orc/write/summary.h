/* The statistics of a column over a row group, a stripe or a file that is being written. */
#ifndef SC_ORC_SUMMARY_H
#define SC_ORC_SUMMARY_H

#include "roles/common/formats/orc/meta/proto.h"
#include "roles/common/formats/parquet/write/cells.h"

struct sc_orc_summary { /* zeroed: of no rows */
    uint64_t values;    /* that are not null */
    bool has_null;
    struct sc_pq_range range;
    sc_i128 sum; /* of integers, of true values, or of the lengths of strings */
    double real_sum;
};

/* How a writer holds the values of a kind. Timestamps are summarized in milliseconds of the wall clock. */
enum sc_pq_cell sc_orc_cell_of(enum sc_orc_kind kind);

/* These copy strings to `keep`, and return false when out of memory. */
bool sc_orc_summary_add(struct sc_orc_summary *s, enum sc_orc_kind kind, const void *cells, uint32_t n,
                        struct sc_arena *keep);
bool sc_orc_summary_merge(struct sc_orc_summary *s, enum sc_orc_kind kind, const struct sc_orc_summary *more,
                          struct sc_arena *keep);

/* As a packed Statistics message in `a`. */
struct sc_error *sc_orc_summary_pack(struct sc_arena *a, const struct sc_orc_summary *s, enum sc_orc_kind kind,
                                     const struct sc_type *type, ProtobufCBinaryData *ret);

#endif
