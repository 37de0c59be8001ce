/* From a logical plan to stages. Private to the physical planner.
 *
 * Each logical node becomes a fragment: operators that run in one stage, and how their rows are spread over its tasks. Where
 * an operator needs another spread, the fragment ends in a stage of its own and a new one begins that reads it (exchange.c).
 * With one executor there is a single task, no spread, and so no exchange. */
#ifndef SC_PHYSICAL_H
#define SC_PHYSICAL_H

#include "base/hash_index.h"
#include "roles/common/plan/dataset.h"
#include "roles/common/plan/plan.h"
#include "roles/driver/compiler/choices.h"
#include "roles/driver/compiler/optimizer/cost.h"
#include "stages.h"

struct sc_division;

struct sc_fanout {
    const struct sc_logical *node; /* that is being lowered */
    double factor;                 /* rows that the operators above make of each of its rows; may be infinite */
};

struct sc_planner {
    struct sc_opt o;  /* for statistics and the optimiser's helpers */
    const struct sc_compile_env *env;
    struct sc_topology topology;
    bool gang;        /* one executor */
    bool is_pinned;   /* the node that is being lowered must keep its partitions and their order */
    bool groups_positions; /* for key ranges: row positions will be compared only where the key is equal */
    bool spreads_ranges; /* even a small range may be much work: its rows go to Python or to a cache */
    struct sc_fanout fanout;
    uint32_t excluded; /* as in sc_stage */
    uint64_t seed;     /* choices.h; 0 in a gang */
    struct sc_planner *cluster; /* inside a recursion on several executors: the planner of its stage; else NULL */
    uint32_t next_id; /* of plan nodes */
    struct sc_cluster_settings settings; /* unless it is a gang */
    struct sc_submissions *submissions;  /* likewise */
    SC_VEC(struct sc_draft) drafts;      /* READ nodes refer to them until they are submitted */
    struct sc_exchange_key key;          /* of the next exchange */
    uint32_t n_key_stages;               /* submitted or drafted */
    uint32_t n_lowered;                  /* logical nodes */
    uint64_t n_columns;                  /* of these together */
    struct sc_map relations;             /* address of a scan's table.fields, which its copies share -> its logical node */
    const struct sc_division *division; /* division.h: whose plan is being lowered; NULL: the query's own is */
    const struct sc_logical *aggregate; /* the nearest one above the node that is being lowered; NULL: none */
    SC_VEC(const struct sc_logical *) claimed_hints; /* join hints that a join above them has taken */
};

enum sc_spread {
    SC_SPREAD_ONE,    /* one task has all rows */
    SC_SPREAD_FIXED,  /* as ONE, and every task that ran it would have them: made of constants and broadcasts */
    SC_SPREAD_SPLITS, /* tasks by the splits of the stage's scan */
    SC_SPREAD_PARTS,  /* tasks by partitions of what it reads; by the hash of `keys` when there are any */
};

struct sc_frag {
    struct sc_plan *root;
    uint32_t *cols;       /* attribute of each output column */
    enum sc_spread spread;
    uint32_t n_parts;     /* PARTS */
    uint32_t n_keys;
    struct sc_ids *keys;  /* by place in the hash: attributes that have the hashed value */
    double rows, bytes;   /* estimated */
    double correction;    /* of the optimizer's estimate, by the sizes of finished stages: a factor; 0: none */
    bool is_filtered;     /* runtime filters account for some of it */
};

/* lower.c */
/* All of a query; the last draft is its result. */
struct sc_error *sc_physical_draft(struct sc_planner *p, const struct sc_logical *plan);
struct sc_error *sc_physical_lower(struct sc_planner *p, const struct sc_logical *n, struct sc_frag *ret);
/* A node over up to two children, with the columns that `cols` names; `out` is its output. */
struct sc_error *sc_physical_node(struct sc_planner *p, enum sc_op op, const struct sc_attr *out, uint32_t n_out, struct sc_plan *const *children,
                                  uint32_t n_children, double rows, struct sc_frag *ret);
/* An expression over the columns of f (then of g, when not NULL) by their ordinals. */
struct sc_error *sc_physical_bind(struct sc_planner *p, const struct sc_expr *e, const struct sc_frag *f, const struct sc_frag *g, const struct sc_expr **ret);
struct sc_error *sc_physical_bind_all(struct sc_planner *p, const struct sc_expr *const *v, size_t n, const struct sc_frag *f, const struct sc_expr ***ret);
/* f with its columns in the order of `like`, by a projection when they differ. */
struct sc_error *sc_physical_arrange(struct sc_planner *p, const struct sc_attr *like, uint32_t n, struct sc_frag *f);

/* f with the columns exprs over its own, by a projection. */
struct sc_error *sc_physical_project(struct sc_planner *p, const struct sc_expr *const *exprs, const struct sc_attr *out, uint32_t n, struct sc_frag *f);

/* join.c, aggregate.c, window.c */
struct sc_error *sc_physical_join(struct sc_planner *p, const struct sc_logical *n, struct sc_frag *ret);
struct sc_error *sc_physical_recurse(struct sc_planner *p, const struct sc_logical *n, double rows, struct sc_frag *ret); /* recurse.c */
/* A dataset that is read inside a recursion on several executors. */
struct sc_error *sc_physical_broadcast_dataset(struct sc_planner *p, const struct sc_logical *n, struct sc_frag *ret);
struct sc_error *sc_physical_round(struct sc_planner *p, const struct sc_logical *n, double rows, struct sc_frag *ret);
struct sc_error *sc_physical_window(struct sc_planner *p, const struct sc_logical *n, struct sc_frag *ret);
struct sc_error *sc_physical_aggregate(struct sc_planner *p, const struct sc_logical *n, struct sc_frag *ret);
/* The groups of the aggregate n within each task, with their states. */
struct sc_error *sc_physical_partial(struct sc_planner *p, const struct sc_logical *n, double rows, struct sc_frag *ret);
/* Do footers tell how many values the keys have? A guess is too high for most expressions and text files, and if rows are not grouped
 * or ranked before a shuffle, all those of a few keys go to a few tasks. */
bool sc_physical_keys_are_counted(const struct sc_plan *n, const struct sc_expr *const *groups, uint32_t n_groups);

/* grouping_sets.c: where the aggregate n reads an Expand that can repeat groups instead of rows, makes f its input as keys and
 * states, and returns its functions, bound. Else *ret_calls is NULL and nothing is lowered. */
struct sc_error *sc_physical_grouping_sets(struct sc_planner *p, const struct sc_logical *n, struct sc_frag *f,
                                           const struct sc_expr ***ret_calls);

/* shared_shuffle.c */
enum sc_sharing {
    SC_SHARING_NONE,     /* nothing was done */
    SC_SHARING_TOGETHER, /* the rows are together for both aggregates */
    SC_SHARING_SKEWED,   /* they were shuffled, but are together for neither */
};
/* May shuffle f, the input of the aggregate `inner` with the bound keys `groups`, by the keys of `outer` (or NULL). */
struct sc_error *sc_physical_share_shuffle(struct sc_planner *p, const struct sc_logical *outer,
                                           const struct sc_logical *inner, const struct sc_expr *const *groups,
                                           struct sc_frag *f, enum sc_sharing *ret);
/* Notes which keys of the complete aggregate n, the root of f, have the values that its input was hashed by. */
struct sc_error *sc_physical_keep_hashing(struct sc_planner *p, const struct sc_logical *n, struct sc_frag *f);

static inline uint64_t sc_physical_slots(const struct sc_planner *p) {
    return (uint64_t)SC_MAX(p->topology.executors, 1u) * SC_MAX(p->topology.slots_each, 1u);
}
static inline double sc_physical_tasks(const struct sc_planner *p) { return 2.0 * (double)sc_physical_slots(p); } /* of a stage: a guess */

/* A choice at the node that is being lowered. */
static inline bool sc_physical_choose(const struct sc_planner *p, enum sc_choice kind, bool by_size) {
    return sc_choose(p->seed, kind, p->key.node, by_size);
}

/* forced.c: the rest of forced distribution. These do nothing without a seed. */
/* Spreads f, the constant leaf n, over tasks as a table's rows would be, in their order; or has one task read it. */
struct sc_error *sc_forced_leaf(struct sc_planner *p, const struct sc_logical *n, struct sc_frag *f);
/* Deals out rows that have their position in a column, on which alone their order depends from here on. */
struct sc_error *sc_forced_positions(struct sc_planner *p, struct sc_frag *f);
void sc_forced_sizing(const struct sc_planner *p, const struct sc_draft *d, struct sc_task_sizing *sizing);
/* The partitions of the next exchange. The seed is not 0. */
uint32_t sc_forced_parts(const struct sc_planner *p);

/* adaptive.c: makes the final plan end with this write. */
void sc_physical_defer_write(struct sc_adaptive *adaptive, const struct sc_write *w, const struct sc_buckets *b);

/* fanout.c */
/* Moves p->fanout on to n, a child of its node. For any other n it starts anew. */
struct sc_error *sc_fanout_descend(struct sc_planner *p, const struct sc_logical *n);
/* The tasks that the leaf p->fanout.node is worth for what is made of its rows; at least 1. */
uint64_t sc_fanout_tasks(const struct sc_planner *p, uint64_t rows, uint32_t n_partitions);

/* union.c */
struct sc_error *sc_physical_union(struct sc_planner *p, const struct sc_logical *n, double rows, struct sc_frag *ret);
/* The operator over fragments that share a stage and have the columns of n. */
struct sc_error *sc_physical_concatenate(struct sc_planner *p, const struct sc_logical *n, const struct sc_frag *f,
                                         uint32_t count, double rows, struct sc_frag *ret);

/* key_ranges.c */
/* Tries to have the tasks of f (and g, unless NULL) read ranges of a sorted column, so that rows with equal `key` (and
 * `g_key`), which are bound, meet without a shuffle. */
struct sc_error *sc_key_ranges_align(struct sc_planner *p, const struct sc_frag *f, const struct sc_expr *key,
                                     const struct sc_frag *g, const struct sc_expr *g_key, bool *ret);
/* As sc_frag_is_together, but it also tries key ranges. */
struct sc_error *sc_frag_keep_together(struct sc_planner *p, const struct sc_frag *f, const struct sc_expr *const *by,
                                       uint32_t n, bool *ret);
/* Sets st->splits, where the stage needs them. */
struct sc_error *sc_key_ranges_list_splits(struct sc_planner *p, struct sc_stage *st);
/* The relation that a scan reads; NULL: it has none. */
const struct sc_logical *sc_physical_relation(const struct sc_planner *p, const struct sc_plan *scan);

/* runtime_filter.c */
struct sc_error *sc_physical_add_runtime_filters(struct sc_planner *p, uint32_t result);

/* submit.c */
/* Submits what can start of the draft `result` and all that it reads. */
struct sc_error *sc_physical_submit(struct sc_planner *p, uint32_t result);
/* What an earlier iteration has submitted for the exchange p->key; NULL: nothing. */
const struct sc_submitted *sc_physical_find_submitted(const struct sc_planner *p);
/* Are the sizes known of all stages that n reads? */
bool sc_physical_has_sizes(const struct sc_planner *p, const struct sc_plan *n);

/* repartition.c */
/* Makes f, which has the columns of n, return each partition as one morsel. That may buffer a task's rows. */
struct sc_error *sc_physical_whole_partitions(struct sc_planner *p, const struct sc_logical *n, struct sc_frag *f);
struct sc_error *sc_physical_repartition(struct sc_planner *p, const struct sc_logical *n, struct sc_frag *ret);
/* Where the input of the new Sort *sort is in stated partitions, or `is_pinned`, replaces it by a plan that sorts each
 * partition and keeps them. */
struct sc_error *sc_physical_sort_partitions(struct sc_arena *a, bool is_pinned, struct sc_plan **sort);
/* Makes f the columns of n and then each row's position, by which *ret sorts. */
struct sc_error *sc_physical_append_position(struct sc_planner *p, const struct sc_logical *n, struct sc_frag *f, struct sc_sort_key **ret);
/* The first cuts f, a single partition with the columns of n, into a piece for each slot; the second puts them together again. */
struct sc_error *sc_physical_scatter(struct sc_planner *p, const struct sc_logical *n, struct sc_frag *f);
struct sc_error *sc_physical_reunite(struct sc_planner *p, const struct sc_logical *n, struct sc_frag *f);

/* The first ends f's stage, and has a task read each of its partitions. The second ends that stage and keeps the partitions. */
struct sc_error *sc_physical_enter_barrier(struct sc_planner *p, const struct sc_logical *n, struct sc_frag *f);
struct sc_error *sc_physical_leave_barrier(struct sc_planner *p, const struct sc_logical *n, struct sc_frag *f);

/* python.c: both Python operators. */
struct sc_error *sc_physical_python(struct sc_planner *p, const struct sc_logical *n, double rows, struct sc_frag *f);

/* stateful.c: the operators of streaming queries. */
struct sc_error *sc_physical_stateful(struct sc_planner *p, const struct sc_logical *n, double rows, struct sc_frag *ret);

/* hints.c */
struct sc_join_choice {
    const struct sc_logical *hint; /* the one to follow; NULL: none, and the rest is unset */
    bool broadcast;                /* else both sides are shuffled */
    int build;                     /* the child to build; -1: either */
};
/* Claims the hints on a join's children, before these are lowered; warns of those that it cannot follow. */
struct sc_error *sc_physical_join_hint(struct sc_planner *p, const struct sc_logical *join, bool has_keys,
                                       const double weight[2], struct sc_join_choice *ret);
struct sc_error *sc_physical_hint(struct sc_planner *p, const struct sc_logical *n, struct sc_frag *ret);

/* algorithms.c */
struct sc_error *sc_physical_choose_search(const struct sc_planner *p, struct sc_plan *join); /* by its condition */
void sc_physical_choose_window_algorithm(const struct sc_planner *p, struct sc_window_fn *f);

/* determinacy.c */
bool sc_physical_is_volatile(const struct sc_plan *n); /* may it return other rows for the same input? */
void sc_physical_find_determinacy(struct sc_stage *st); /* sets determinate and order_use */

/* exchange.c: ends f in a stage; f then is a fragment that reads it. */
struct sc_error *sc_exchange_single(struct sc_planner *p, struct sc_frag *f);
struct sc_error *sc_exchange_broadcast(struct sc_planner *p, struct sc_frag *f);
struct sc_error *sc_exchange_hash(struct sc_planner *p, struct sc_frag *f, const struct sc_expr **keys, const struct sc_expr *const *logical, uint32_t n_keys,
                                  uint32_t n_parts);
struct sc_error *sc_exchange_even(struct sc_planner *p, struct sc_frag *f, uint32_t n_parts);
/* By ranges of the first key, which lie between min and max. */
struct sc_error *sc_exchange_range(struct sc_planner *p, struct sc_frag *f, struct sc_sort_key *keys, uint32_t n_keys, double min, double max, uint32_t n_parts);
struct sc_error *sc_exchange_result(struct sc_planner *p, struct sc_frag *f);
/* The draft that f has just been made to read. */
static inline struct sc_draft *sc_exchange_draft(const struct sc_planner *p, const struct sc_frag *f) {
    return &p->drafts.v[f->root->read.stage];
}
/* How many partitions so many bytes deserve. */
uint32_t sc_exchange_parts(const struct sc_planner *p, double bytes);
/* Are rows with equal values of `by` in one task? */
bool sc_frag_is_together(const struct sc_frag *f, const struct sc_expr *const *by, uint32_t n);
static inline struct sc_volume sc_frag_volume(const struct sc_frag *f) { return (struct sc_volume){f->rows, f->bytes / SC_MAX(f->rows, 1)}; }
static inline double sc_frag_correction(const struct sc_frag *f) { return f->correction > 0 ? f->correction : 1; }
static inline bool sc_frag_is_one(const struct sc_frag *f) { return f->spread == SC_SPREAD_ONE || f->spread == SC_SPREAD_FIXED; }

#endif
