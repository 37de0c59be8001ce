/* Tuple sketches: theta sketches (theta.h) that keep a number for each value, which sums up what came with it. While they grow they are a hash
 * table; their bytes are those of Apache DataSketches' compact tuple sketches with double or integer summaries (tuple.c). */
#ifndef SC_EXPR_TUPLE_H
#define SC_EXPR_TUPLE_H

#include "heap.h"
#include "theta.h"

enum sc_tuple_mode { SC_TUPLE_SUM, SC_TUPLE_MIN, SC_TUPLE_MAX, SC_TUPLE_ONE, SC_TUPLE_MODES };
union sc_tuple_value {
    double d;
    int64_t i; /* of 32 bits */
};
struct sc_tuple_item {
    uint64_t hash; /* 0: none */
    union sc_tuple_value v;
};
struct sc_tuple {
    struct sc_tuple_item *items; /* 2^lg_places of them, in the heap given */
    uint64_t theta;              /* all hashes are smaller */
    uint32_t n;
    uint8_t lg_places;
    uint8_t mode;                /* enum sc_tuple_mode that read bytes tell */
    bool integer, empty;         /* empty: nothing was ever put in */
};

struct sc_error *sc_tuple_init(struct sc_tuple *t, bool integer, struct sc_agg_heap *heap);
/* What counts for a value that came without a number. */
union sc_tuple_value sc_tuple_neutral(bool integer, enum sc_tuple_mode mode);
union sc_tuple_value sc_tuple_combine(bool integer, enum sc_tuple_mode mode, union sc_tuple_value a, union sc_tuple_value b);
/* Keeps about the smallest 2^lg hashes, never fewer. */
struct sc_error *sc_tuple_add(struct sc_tuple *t, uint64_t hash, union sc_tuple_value v, enum sc_tuple_mode mode, int lg, struct sc_agg_heap *heap);
/* t has what it and `other` have, together or in common, or what only t has. */
struct sc_error *sc_tuple_join(struct sc_tuple *t, enum sc_theta_op op, const struct sc_tuple *other, enum sc_tuple_mode mode, int lg, struct sc_agg_heap *heap);
double sc_tuple_estimate(const struct sc_tuple *t);
/* No more than the smallest 2^lg hashes, ascending, in an arena's memory; p is NULL when it is exhausted. */
struct sc_str sc_tuple_write(const struct sc_tuple *t, enum sc_tuple_mode mode, int lg, struct sc_arena *a);
/* NULL and *ret_known false: the bytes are none, or have other numbers. */
struct sc_error *sc_tuple_read(struct sc_tuple *t, bool integer, struct sc_str s, struct sc_agg_heap *heap, bool *ret_known);
struct sc_error *sc_tuple_of_theta(struct sc_tuple *t, bool integer, const struct sc_theta *from, enum sc_tuple_mode mode, struct sc_agg_heap *heap);
/* By its name, ASCII case ignored; false: there is none such, which is the error. */
bool sc_tuple_is_other(struct sc_str bytes); /* a sketch of another family, by its third byte */
bool sc_tuple_mode(struct sc_str name, enum sc_tuple_mode *ret);
struct sc_error *sc_tuple_mode_error(const char *function, struct sc_str name);
/* What all numbers come to; with SC_TUPLE_ONE how many there are. */
union sc_tuple_value sc_tuple_total(const struct sc_tuple *t, enum sc_tuple_mode mode);

#endif
