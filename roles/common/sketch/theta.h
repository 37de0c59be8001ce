/* Theta sketches: the smallest hashes of a set tell how large it is, and those of two sets how their union, intersection and difference are.
 * Bytes are those of Apache DataSketches' compact sketches (serial version 3), which are described in theta.c. */
#ifndef SC_EXPR_THETA_H
#define SC_EXPR_THETA_H

#include "base/buf.h"
#include "base/error.h"

struct sc_theta {
    uint64_t theta;  /* all hashes are smaller; SC_THETA_ONE: none was left out */
    uint64_t *hashes; /* ascending, each once; in the arena given */
    uint32_t n;
    bool empty;      /* nothing was ever put in */
};
#define SC_THETA_ONE ((uint64_t)INT64_MAX)
#define SC_THETA_LG_MIN 4
#define SC_THETA_LG_MAX 26

/* MurmurHash3 for x64, 128 bits, with the seed that all of DataSketches has; and half of it without its last bit. */
void sc_sketch_hash(const void *p, size_t n, uint64_t ret[2]);
uint64_t sc_theta_hash(const void *p, size_t n);
/* The hash of a value that is not null; *ret_any false: empty strings and arrays do not count. */
struct sc_vec;
struct sc_error *sc_theta_key(const struct sc_vec *v, uint32_t row, uint64_t *ret, bool *ret_any);
/* Sorts the hashes, removes equal ones and keeps the smallest 2^lg of them. */
void sc_theta_settle(struct sc_theta *t, int lg);
double sc_theta_estimate(const struct sc_theta *t);
enum sc_theta_op { SC_THETA_UNION, SC_THETA_INTERSECTION, SC_THETA_DIFFERENCE };
struct sc_error *sc_theta_join(struct sc_arena *a, enum sc_theta_op op, const struct sc_theta *x, const struct sc_theta *y, int lg, struct sc_theta *ret);
void sc_theta_write(const struct sc_theta *t, struct sc_buf *out);
bool sc_theta_read(struct sc_arena *a, struct sc_str s, struct sc_theta *ret, bool *ret_no_memory); /* false: it is none */

#endif
