/* Rows of one column on their way into a batch: values are appended, from pages or from another such. */
#ifndef SC_PARQUET_OUT_H
#define SC_PARQUET_OUT_H

#include "roles/common/column/vector.h"

struct sc_pq_out {
    uint32_t n, cap;
    uint8_t size;         /* bytes of a value */
    uint8_t form;         /* SC_FLAT: data; SC_DICT: codes into dict */
    bool has_nulls;       /* valid counts */
    bool takes_codes;     /* codes of any dictionary are welcome here */
    bool is_inner;        /* SC_DICT: the dictionary is not sharable, so that the codes may not leave the reader */
    unsigned char *data;
    const void *in_place; /* instead of data: values that lie in a page as they are */
    uint32_t *codes;
    uint64_t *valid;
    struct sc_dict *dict; /* borrowed */
};

struct sc_error *sc_pq_out_init(struct sc_pq_out *o, uint8_t size, bool codes, uint32_t cap);
void sc_pq_out_free(struct sc_pq_out *o);
static inline void sc_pq_out_clear(struct sc_pq_out *o) {
    o->n = 0;
    o->has_nulls = false;
    o->in_place = NULL;
}

/* Codes become values: for a column that goes on without a dictionary, or leaves with one that is not sharable. */
void sc_pq_out_flatten(struct sc_pq_out *o);
/* Makes the rows before o->n count as not null, once the first null is met. */
void sc_pq_out_need_nulls(struct sc_pq_out *o);
/* `ones` values lie at [at, at + ones): moves them to the rows of [at, at + n) whose bits in valid are set; the others get zero. */
void sc_pq_out_spread(struct sc_pq_out *o, uint32_t at, uint32_t n, uint32_t ones);
/* Row i moves to row sel[i] (ascending, below n), and there are n rows then; the others are undefined but safe to read. */
void sc_pq_out_scatter(struct sc_pq_out *o, const uint32_t *sel, uint32_t n_sel, uint32_t n);
/* Appends the rows sel[] of `from`. */
void sc_pq_out_gather(struct sc_pq_out *o, const struct sc_pq_out *from, const uint32_t *sel, uint32_t n_sel);

/* to[i] = from[at[i]], values of `size` bytes. */
void sc_pq_gather(void *to, const void *from, const uint32_t *at, uint32_t n, uint32_t size);

#endif
