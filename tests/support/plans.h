/* Logical plans by hand, in a few words, for tests of the compiler. Every function ends the test when memory runs out. */
#ifndef SC_TESTS_PLANS_H
#define SC_TESTS_PLANS_H

#include "roles/driver/compiler/compile.h"
#include "roles/driver/compiler/logical.h"

struct sc_tp {
    struct sc_arena a;
    uint32_t next_id;
};

typedef const struct sc_logical *sc_tp_plan;
typedef const struct sc_expr *sc_tp_expr;

sc_tp_plan sc_tp_table(struct sc_tp *t, const char *name); /* of tests/support/tpch.h */
sc_tp_plan sc_tp_filter(struct sc_tp *t, sc_tp_plan child, sc_tp_expr pred);
sc_tp_plan sc_tp_join(struct sc_tp *t, enum sc_join_type type, sc_tp_plan l, sc_tp_plan r, sc_tp_expr on);
/* Lists end with NULL. */
sc_tp_plan sc_tp_project(struct sc_tp *t, sc_tp_plan child, ...);
sc_tp_plan sc_tp_group(struct sc_tp *t, sc_tp_plan child, uint32_t n_groups, ...);
sc_tp_plan sc_tp_union(struct sc_tp *t, sc_tp_plan l, sc_tp_plan r);
sc_tp_plan sc_tp_sort(struct sc_tp *t, sc_tp_plan child, sc_tp_expr key, bool desc);
sc_tp_plan sc_tp_limit(struct sc_tp *t, sc_tp_plan child, uint64_t limit);

sc_tp_expr sc_tp_col(struct sc_tp *t, sc_tp_plan of, const char *name);
sc_tp_expr sc_tp_outer(struct sc_tp *t, sc_tp_plan of, const char *name);
sc_tp_expr sc_tp_int(struct sc_tp *t, int64_t v); /* bigint */
sc_tp_expr sc_tp_str(struct sc_tp *t, const char *s);
sc_tp_expr sc_tp_fn(struct sc_tp *t, enum sc_fn fn, sc_tp_expr l, sc_tp_expr r); /* boolean; r may be NULL */
sc_tp_expr sc_tp_agg(struct sc_tp *t, enum sc_fn fn, const struct sc_type *type, sc_tp_expr arg, bool distinct); /* arg may be NULL */
sc_tp_expr sc_tp_sub(struct sc_tp *t, enum sc_subquery_kind kind, sc_tp_plan plan, sc_tp_expr left);

#endif
