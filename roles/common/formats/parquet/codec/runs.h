/* The hybrid of runs and bit-packing that levels, dictionary codes and booleans are written in.
 * https://github.com/apache/parquet-format/blob/master/Encodings.md#run-length-encoding--bit-packing-hybrid-rle--3
 *
 *     runs = (varint head, body)*    head & 1: bit-packed, (head >> 1) groups of 8 values, width bytes a group
 *                                    else: one value, (head >> 1) times, in ceil(width / 8) bytes, little-endian
 *
 * A reader borrows its bytes, which SC_PQ_SLACK readable ones must follow. All functions return false when there are fewer
 * than n values: the page is damaged. */
#ifndef SC_PARQUET_RUNS_H
#define SC_PARQUET_RUNS_H

#include "unpack.h"

struct sc_pq_runs {
    const unsigned char *p, *end; /* what follows the current run */
    const unsigned char *bits;    /* packed values of the current run; NULL: `value`, repeated */
    uint32_t at, left;            /* place in bits; values left of the run */
    uint32_t value;
    uint8_t width;
    sc_pq_unpack_fn *unpack;
};

/* width at most 32. */
void sc_pq_runs_init(struct sc_pq_runs *r, const unsigned char *p, size_t n, unsigned width, sc_pq_unpack_fn *unpack);
/* One packed run of n values without a head: plain booleans and legacy levels. False when they do not fit the bytes. */
bool sc_pq_runs_init_packed(struct sc_pq_runs *r, const unsigned char *p, size_t bytes, unsigned width, uint32_t n, sc_pq_unpack_fn *unpack);

/* The next n values; *most becomes the greatest of it and them. */
bool sc_pq_runs_read(struct sc_pq_runs *r, uint32_t n, uint32_t *out, uint32_t *most);
/* Moves n values on; out gets those at the n_pick ascending places pick[] < n. `scratch` has room for n values. */
bool sc_pq_runs_pick(struct sc_pq_runs *r, uint32_t n, const uint32_t *pick, uint32_t n_pick, uint32_t *out, uint32_t *scratch, uint32_t *most);
/* The first n values of a new reader of width 1 to 8, a byte each. `out` has room for 8 more. */
bool sc_pq_runs_bytes(struct sc_pq_runs *r, uint32_t n, uint8_t *out);
bool sc_pq_runs_skip(struct sc_pq_runs *r, uint32_t n);
/* Width 1: the next n values become bits [at, at + n) of `to`, and *ones their number of ones. */
bool sc_pq_runs_bits(struct sc_pq_runs *r, uint32_t n, uint64_t *to, uint32_t at, uint32_t *ones);
/* Are the next n values all equal to `value`, in one run? Moves nothing but over a run's head. */
bool sc_pq_runs_all(struct sc_pq_runs *r, uint32_t n, uint32_t value);

#endif
