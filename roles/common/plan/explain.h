/* The trees that EXPLAIN prints, drawn as Spark draws them:
 *
 *     Join Inner, (a#1 = b#2)
 *     :- Relation …
 *     +- Project … */
#ifndef SC_PLAN_EXPLAIN_H
#define SC_PLAN_EXPLAIN_H

#include "base/buf.h"
#include "query.h"
#include "specs.h"

struct sc_branch { /* the way from the root to a line; on the stack of the function that prints it */
    const struct sc_branch *up; /* NULL at the root */
    bool more;                  /* siblings follow */
};

static inline void sc_put_c(struct sc_buf *b, const char *s) { sc_put_bytes(b, s, strlen(s)); }

static inline void sc_branch_put_(struct sc_buf *b, const struct sc_branch *at, bool own) {
    if (!at || !at->up) return;
    sc_branch_put_(b, at->up, false);
    sc_put_c(b, own ? (at->more ? ":- " : "+- ") : at->more ? ":  " : "   ");
}
/* What stands before a node's text. */
static inline void sc_branch_put(struct sc_buf *b, const struct sc_branch *at) { sc_branch_put_(b, at, true); }

static inline const char *sc_join_name(enum sc_join_type t) {
    static const char *const names[SC_JOIN_TYPE_COUNT] = {
        [SC_JOIN_INNER] = "Inner",      [SC_JOIN_LEFT] = "LeftOuter", [SC_JOIN_RIGHT] = "RightOuter",
        [SC_JOIN_FULL] = "FullOuter",   [SC_JOIN_SEMI] = "LeftSemi",  [SC_JOIN_ANTI] = "LeftAnti",
        [SC_JOIN_ANTI_NULL] = "LeftAntiNullAware", [SC_JOIN_MARK] = "ExistenceJoin", [SC_JOIN_SINGLE] = "LeftSingle",
        [SC_JOIN_RIGHT_SEMI] = "RightSemi", [SC_JOIN_RIGHT_ANTI] = "RightAnti",
    };
    return names[t];
}

struct sc_stage_profile; /* driver/scheduler/profile.h */

/* What an operator did, over all tasks: for EXPLAIN ANALYZE. */
struct sc_op_figures {
    uint64_t rows, batches, cpu_ns, spilled, peak; /* rows and batches that it gave; bytes */
    uint32_t algorithms;                           /* the set that any task has used (metrics/events/algorithms.h) */
    struct { /* of the stage that it is the root of, unless that is a gang; else zero */
        uint32_t tasks, skewed_tasks;
        uint64_t input_rows, busiest_rows; /* from splits and partitions: in all, and on the executor that had most */
        uint64_t written;                  /* bytes of map output */
    } stage;
    const struct sc_stage_profile *profile; /* of that stage, also of a gang; lasts as long as the job's cursor; else NULL */
};

struct sc_explain {
    bool formatted; /* a tree of numbered operators, and then what each is about */
    const struct sc_op_figures *figures; /* by plan id; NULL: the query did not run */
    uint32_t n_figures;
    bool is_final; /* adaptive execution has made this plan */
};
/* As sc_query_explain (plan.h). */
const char *sc_query_explain_as(struct sc_arena *a, const struct sc_query *q, const struct sc_explain *how);

/* Ids of a query's operators are below this. */
uint32_t sc_query_ids(const struct sc_query *q);

#endif
