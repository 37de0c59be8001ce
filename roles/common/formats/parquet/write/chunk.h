/* One column chunk being written: its values, collected into compressed pages that wait in memory until the row group is complete.
 *
 * Values go through a dictionary until that is too large, or the first page shows that it does not pay; the rest is written plain
 * (or, with the second writer version, as differences). */
#ifndef SC_PARQUET_CHUNK_H
#define SC_PARQUET_CHUNK_H

#include "base/vec.h"
#include "dict_out.h"
#include "shred.h"

#define SC_PQ_ENCODINGS 10

struct sc_pq_page_out {
    unsigned char *p; /* header and body */
    uint32_t n;
    uint64_t rows, nulls;
    bool all_null;
    struct sc_pq_range range;
};

/* Room for the work of one call, which all chunks of a file share. */
struct sc_pq_scratch {
    struct sc_buf raw, tmp;
    struct sc_pq_buf packed;
};
void sc_pq_scratch_free(struct sc_pq_scratch *s);

struct sc_pq_chunk_out {
    /* Set by the owner, for good. */
    const struct sc_pq_node *leaf;
    const struct sc_type *type;
    const struct sc_pq_write_options *o;
    struct sc_pq_packer *packer;
    struct sc_pq_scratch *scratch;
    bool may_dict;
    double bloom_fpp; /* 0: no Bloom filter */
    uint32_t bloom_most; /* blocks, a power of two */

    uint8_t cell;
    int64_t div;
    struct sc_pq_calendar *calendar; /* that values are rebased to; NULL: they are not */
    struct sc_arena mem; /* pages, bounds and dictionary strings of this row group */
    SC_VEC(struct sc_pq_page_out) pages;
    struct sc_pq_dict_out dict;
    bool is_dict;        /* codes are being collected */
    bool is_undecided;              /* numbers are collected plain, until the first page shows whether they repeat */
    uint32_t dict_pages; /* that have codes */
    uint32_t used[SC_PQ_ENCODINGS]; /* data pages of each encoding */
    uint32_t *bloom;     /* bloom_most blocks */

    /* The page that is being filled. */
    uint32_t slots, values;
    uint64_t rows;
    struct sc_buf def, rep, codes, plain;
    uint32_t *stamps; /* per code of a string: the page that it was last seen in, + 1 */
    uint32_t n_stamps;
    struct sc_pq_range range;

    uint64_t all_slots, all_nulls, plain_bytes, packed_bytes; /* of the chunk's finished pages, headers included */
};

struct sc_error *sc_pq_chunk_init(struct sc_pq_chunk_out *c);
/* A sc_pq_leaf_fn's work for this column. */
struct sc_error *sc_pq_chunk_put(struct sc_pq_chunk_out *c, const struct sc_vec *v, const struct sc_pq_slots *s);
/* Completes the last page and, with a dictionary, its page, which *dict gets (n 0: none). */
struct sc_error *sc_pq_chunk_end(struct sc_pq_chunk_out *c, struct sc_pq_page_out *dict);
/* Bytes that wait in memory. */
uint64_t sc_pq_chunk_held(const struct sc_pq_chunk_out *c);
/* Ready for the next row group. */
void sc_pq_chunk_clear(struct sc_pq_chunk_out *c);
void sc_pq_chunk_free(struct sc_pq_chunk_out *c);

#endif
