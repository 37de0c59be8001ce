/* KLL sketches: a sample of numbers that tells quantiles and ranks (Karnin, Lang, Liberty, "Optimal quantile approximation in streams", 2016).
 * Items of level i stand for 2^i values each. Bytes are those of Apache DataSketches (kll.c). */
#ifndef SC_EXPR_KLL_H
#define SC_EXPR_KLL_H

#include "heap.h"
#include "base/buf.h"

enum sc_kll_kind { SC_KLL_LONG, SC_KLL_FLOAT, SC_KLL_DOUBLE };
union sc_kll_item {
    int64_t i; /* LONG */
    double d;  /* the others */
};

#define SC_KLL_LEVELS 61u
struct sc_kll_level {
    union sc_kll_item *v; /* among the sketch's items */
    uint32_t n;
};
struct sc_kll {
    enum sc_kll_kind kind;
    uint32_t k, levels;
    uint32_t retained, room; /* items of all levels, and their capacity; the serialized form has no place for more */
    uint64_t n, random;
    union sc_kll_item min, max;
    struct sc_kll_level *level; /* in the heap given */
    union sc_kll_item *items;   /* likewise: the highest level first. Any level may hold nearly all of them, so they share one array */
    uint32_t cap;
};
#define SC_KLL_K 200u
#define SC_KLL_K_MIN 8
#define SC_KLL_K_MAX 65535

struct sc_error *sc_kll_init(struct sc_kll *s, enum sc_kll_kind kind, uint32_t k, struct sc_agg_heap *heap);
struct sc_error *sc_kll_add(struct sc_kll *s, union sc_kll_item v, struct sc_agg_heap *heap);
struct sc_error *sc_kll_merge(struct sc_kll *s, const struct sc_kll *other, struct sc_agg_heap *heap);
/* The smallest item that this part of all, 0 … 1, is not greater than; and the part that is not greater than an item. s is not empty. */
struct sc_error *sc_kll_quantile(const struct sc_kll *s, double rank, union sc_kll_item *ret);
double sc_kll_rank(const struct sc_kll *s, union sc_kll_item v);
void sc_kll_write(const struct sc_kll *s, struct sc_buf *out);
bool sc_kll_read(struct sc_arena *a, enum sc_kll_kind kind, struct sc_str s, struct sc_kll *ret, bool *ret_no_memory); /* false: it is none */

#endif
