/* Private to the directory. Everything lives in the plan's arena. */
#ifndef SC_PINNING_PRIVATE_H
#define SC_PINNING_PRIVATE_H

#include "pinning.h"
#include "roles/driver/compiler/optimizer/properties/properties.h"
#include "roles/driver/compiler/subplan.h"

struct sc_pinner {
    struct sc_opt o;
    struct sc_rewriter rewriter;
    struct sc_map numbered;           /* the order of each shared subplan that has been given one, by its address */
    const struct sc_logical *limited; /* the input of the last limit: if it is a sort, a top-N will replace it */
    double partition_bytes;           /* of source data, for each partition of rows that have none of their own */
};

struct sc_pinned {
    const struct sc_logical *plan;
    uint32_t count; /* of partitions, at least 1. Above 1 it is a guess if a table's splits are not known yet */
};

struct sc_keys { /* as SC_VEC */
    struct sc_sort_key *v;
    size_t n, cap;
};

/* ---- layout.c ---- */

/* A Pin with the rows of n. */
struct sc_error *sc_pin(struct sc_pinner *p, const struct sc_logical *n, struct sc_pinned *ret);

/* ---- order.c ---- */

/* Replaces *input, that of an aggregate, by a plan with more columns. `ret` gets SC_POSITION_ARGS expressions over
 * them, which order the rows of each group. */
struct sc_error *sc_pin_positions(struct sc_pinner *p, const struct sc_logical *aggregate,
                                  const struct sc_logical **input, const struct sc_expr **ret);

/* ---- aggregates.c ---- */

/* Is it an aggregate whose result may change with the order in which its rows arrive? */
bool sc_pin_is_unsettled(const struct sc_logical *n);
/* Makes such an aggregate repeat its result. Whatever is below it must have been rewritten. */
struct sc_error *sc_pin_aggregate(struct sc_pinner *p, const struct sc_logical **n);
/* For a projection of such an aggregate: lists that it only sorts or counts need no order. */
struct sc_error *sc_pin_exempt_lists(struct sc_pinner *p, const struct sc_logical **project);

/* ---- content.c ---- */

/* Appends keys that tell all different rows of n apart. */
struct sc_error *sc_pin_content_keys(struct sc_pinner *p, const struct sc_logical *n, struct sc_keys *keys);
/* A hash partitioning of n that keeps rows with equal keys together. */
struct sc_error *sc_pin_hashing(struct sc_pinner *p, const struct sc_logical *n, const struct sc_keys *keys,
                                struct sc_logical_repartition *ret);
struct sc_error *sc_pin_partition_count(struct sc_pinner *p, const struct sc_logical *n, uint32_t *ret);
/* The same for an adaptive repartitioning, which spreads small inputs too. */
struct sc_error *sc_pin_adaptive_count(struct sc_pinner *p, const struct sc_logical *n, uint32_t *ret);

/* ---- stated.c ---- */

/* Makes the partitions that a program has stated last through aggregates, windows and sorts. Needs only p->o.a. */
struct sc_error *sc_pin_restate_partitions(struct sc_pinner *p, const struct sc_logical **plan);

/* ---- nodes.c ---- */

struct sc_error *sc_pin_seal(struct sc_pinner *p, struct sc_pinned *rows); /* puts a Pin on top */
/* Appends a column to *plan; e NULL: out of memory. */
struct sc_error *sc_pin_add_column(struct sc_pinner *p, const struct sc_expr *e, const struct sc_logical **plan,
                                   const struct sc_expr **ret);
struct sc_error *sc_pin_add_key(struct sc_pinner *p, struct sc_keys *keys, const struct sc_expr *e);
/* fn(e, number) in e's type. NULL if e is, or when out of memory. */
const struct sc_expr *sc_pin_arithmetic(struct sc_pinner *p, enum sc_fn fn, const struct sc_expr *e, int64_t number);

#endif
