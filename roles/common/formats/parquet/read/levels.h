/* A leaf of a nested column: its levels (column.h tells what they are) and values for a number of rows at a time.
 *
 * In a page they are led by the repetition levels, then the definition levels, each as runs; the first version of pages puts their
 * length before them. A slot is a pair of levels; those with the highest definition level have a value. */
#ifndef SC_PARQUET_LEVELS_H
#define SC_PARQUET_LEVELS_H

#include "base/buf.h"
#include "column.h"

struct sc_pq_levels {
    struct sc_pq_column col;
    uint32_t leaf; /* of the file */
    uint8_t max_def, max_rep;
    bool keeps_codes; /* the owner takes them */
    uint32_t cap;  /* values that one call of the column gives at most */
    struct sc_pq_out out;
    /* The loaded page: slots [at, n) are still to come. */
    struct sc_pq_buf page_def, page_rep;
    uint32_t at, n;
    uint64_t left; /* slots of the chunk behind this page */
    uint64_t pending; /* rows skipped, not yet passed over */
    /* The rows that were read last. */
    struct sc_buf def, rep, values; /* a byte a slot each; values of out.size bytes, one after another */
    struct sc_buf codes;            /* instead of values, if it is not empty: 32 bits each, into `dict` */
    struct sc_dict *dict;
    uint32_t slots;
};

/* The owner sets col.conv, col.pages.{env, file, codecs}, leaf, max_def and max_rep before. `size`: bytes of a value. */
struct sc_error *sc_pq_levels_init(struct sc_pq_levels *l, uint8_t size, uint32_t cap);
void sc_pq_levels_start(struct sc_pq_levels *l, const struct sc_pq_chunk *chunk);
/* Strings that were read before are gone afterwards. */
struct sc_error *sc_pq_levels_read(struct sc_pq_levels *l, uint32_t rows);
static inline void sc_pq_levels_skip(struct sc_pq_levels *l, uint64_t rows) { l->pending += rows; }
void sc_pq_levels_free(struct sc_pq_levels *l);

/* For column.c: takes the levels off the front of a page. False when they are damaged or memory is exhausted. */
bool sc_pq_levels_load(struct sc_pq_levels *l, const struct sc_pq_header *h, sc_pq_unpack_fn *unpack, struct sc_pq_page *page);

#endif
