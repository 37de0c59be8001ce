/* Values on their way into a file: of one width for each physical type, so that dictionaries, bounds and encodings are a handful of
 * loops. INT96 and long decimals get their bytes only when they are written. */
#ifndef SC_PARQUET_CELLS_H
#define SC_PARQUET_CELLS_H

#include "base/buf.h"
#include "roles/common/formats/parquet/meta/meta.h"
#include "roles/common/column/vector.h"

#define SC_PQ_BOUND_BYTES 1024u /* of a string in statistics, at most */

enum sc_pq_cell { SC_PQ_C_BOOL, SC_PQ_C_I32, SC_PQ_C_I64, SC_PQ_C_I128, SC_PQ_C_F32, SC_PQ_C_F64, SC_PQ_C_STR, SC_PQ_C_MOMENT /* INT96: microseconds */ };

union sc_pq_value {
    uint8_t b;
    int32_t i;
    int64_t l;
    sc_i128 w;
    float f;
    double d;
    struct sc_strv s;
};

/* Least and greatest of some values in the order that Parquet defines for the type; NaN is left out. */
struct sc_pq_range {
    bool set;
    bool has_nan;
    union sc_pq_value min, max;
};

static inline bool sc_pq_is_fixed_binary(const struct sc_pq_node *leaf) { return leaf->type == SC_PQ_FIXED && leaf->logical != SC_PQ_DECIMAL; }
enum sc_pq_cell sc_pq_cell_of(const struct sc_pq_node *leaf);
uint32_t sc_pq_cell_size(enum sc_pq_cell c); /* bytes */

/* The values of n rows (none null). `tmp` has room for n values of 16 bytes, as `to` has. Strings
 * refer to the vector's. */
void sc_pq_cells_get(enum sc_pq_cell c, const struct sc_vec *v, const uint32_t *rows, uint32_t n, void *tmp, void *to);

/* Appends n values plain-encoded; booleans as bytes. `width`: bytes of a FIXED value. */
void sc_pq_cells_put(struct sc_buf *b, enum sc_pq_cell c, uint32_t width, const void *cells, uint32_t n);

/* Widens r by n values. Strings that become bounds are copied to `keep` unless that is NULL: of a long one
 * only SC_PQ_BOUND_BYTES + 1 bytes, so it must be written shortened. A maximum that cannot be shortened stays whole. False when memory is
 * exhausted. */
bool sc_pq_range_add(struct sc_pq_range *r, enum sc_pq_cell c, const void *cells, uint32_t n, struct sc_arena *keep);
/* Three-way; not for NaN and INT96. */
int sc_pq_value_compare(enum sc_pq_cell c, const union sc_pq_value *a, const union sc_pq_value *b);
/* A bound as statistics have it, in `a`; at most `most` bytes of a string: then *exact is false, and the result still a bound. NULL in
 * ret->p when there is none or memory is exhausted. */
struct sc_str sc_pq_bound_bytes(struct sc_arena *a, enum sc_pq_cell c, const struct sc_pq_node *leaf, const union sc_pq_value *v, bool is_max, size_t most, bool *exact);

#endif
