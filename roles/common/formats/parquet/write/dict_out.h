/* The dictionary of a column chunk that is being written: different values in the order of their first coming. */
#ifndef SC_PARQUET_DICT_OUT_H
#define SC_PARQUET_DICT_OUT_H

#include "cells.h"

struct sc_pq_dict_out {
    uint8_t cell, size; /* enum sc_pq_cell, bytes of it */
    uint32_t n, cap, mask;
    unsigned char *cells; /* strings refer to the chunk's memory */
    uint32_t *slots;      /* code + 1; 0: free */
    uint64_t bytes;       /* of the values, plain */
    uint64_t from;        /* a vector's dictionary … */
    uint32_t *map;        /* … and our codes for its entries, UINT32_MAX: not yet met */
    uint32_t n_map;
};

/* The codes of n values; new ones are added, strings copied to `keep`. False when memory is exhausted. */
bool sc_pq_dict_out_codes(struct sc_pq_dict_out *d, struct sc_arena *keep, const void *cells, uint32_t n, uint32_t *codes);
/* The same for rows of a vector that has a dictionary itself, whose values are of our cells' kind. */
bool sc_pq_dict_out_translate(struct sc_pq_dict_out *d, struct sc_arena *keep, const struct sc_vec *v, const uint32_t *rows, uint32_t n, uint32_t *codes);
/* Empties it; keeps memory. */
void sc_pq_dict_out_clear(struct sc_pq_dict_out *d);
void sc_pq_dict_out_free(struct sc_pq_dict_out *d);

#endif
