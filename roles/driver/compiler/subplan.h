/* Shared subplans: parts of a query that are computed once and read in several places.
 *
 * Each place has a reference: a RELATION node whose relation is the subplan's `leaf`. The subplan's body refers to no
 * column outside itself, and its attribute ids mean nothing outside it. The analyzer makes references where expanding
 * every use would change the result or grow exponentially; roles/driver/cache makes them where sharing is cheaper, and
 * computes them. sc_optimize expands any that are left.
 *
 * Immutable once built, and in the arena of the plan. All functions are pure. */
#ifndef SC_COMPILER_SUBPLAN_H
#define SC_COMPILER_SUBPLAN_H

#include "base/map.h"
#include "logical.h"

#define SC_SUBPLAN_FORMAT "subplan"

struct sc_subplan {
    struct sc_relation leaf; /* its name, which may be empty, and the body's columns */
    const struct sc_logical *body;
    bool is_volatile;     /* computing it twice may give other rows */
    bool is_of_dataframe; /* all copies of the DataFrame refer to this one */
};

/* These two return NULL when out of memory. `out` is borrowed, and has an attribute for each column of the body. */
struct sc_subplan *sc_subplan_new(struct sc_arena *a, struct sc_str name, const struct sc_logical *body);
const struct sc_logical *sc_subplan_reference(struct sc_arena *a, const struct sc_subplan *s, struct sc_attr *out);
/* NULL: n is not a reference. */
const struct sc_subplan *sc_subplan_of(const struct sc_logical *n);
/* Is a leaf of n, or of a subplan in it, a streaming source? */
bool sc_reads_stream(const struct sc_logical *n);

/* A key for a map by address. It borrows the pointer variable itself. */
#define SC_ADDRESS_KEY(pointer) ((struct sc_str){(const char *)&(pointer), sizeof(const void *)})

/* Copies a plan from the top down, with its subqueries. The caller sets the first members and zeroes the others. */
struct sc_rewriter {
    struct sc_arena *a;
    /* Sets *ret to what stands for n, or to NULL to go on below it. May be NULL. */
    struct sc_error *(*replace)(struct sc_rewriter *w, const struct sc_logical *n, const struct sc_logical **ret);
    bool enters_subplans; /* each body is rewritten too, once */
    uint32_t *next_id;    /* if not NULL, the attributes of copied nodes get new ids, counted from here */

    struct sc_map subplans, ids; /* from old to new */
    struct sc_error *error;      /* why a callback of sc_expr_map returned NULL */
};

struct sc_error *sc_rewrite(struct sc_rewriter *w, const struct sc_logical *n, const struct sc_logical **ret);
/* The same without asking `replace` about n itself. */
struct sc_error *sc_rewrite_below(struct sc_rewriter *w, const struct sc_logical *n, const struct sc_logical **ret);

#endif
