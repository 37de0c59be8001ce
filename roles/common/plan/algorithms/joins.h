/* The parts of a join's condition by which an index can propose pairs. Each is implied by the condition, which still
 * decides. `j` is a join with a condition; results refer to its expressions and to `a`. Pure. */
#ifndef SC_PLAN_ALGORITHMS_JOINS_H
#define SC_PLAN_ALGORITHMS_JOINS_H

#include "base/vec.h"
#include "roles/common/expr/properties.h"
#include "roles/common/plan/plan.h"

enum sc_side { SC_PROBE, SC_BUILD };

/* Does a part of the condition read columns of that side, and none of the other? */
bool sc_join_reads_only(const struct sc_plan *j, const struct sc_expr *e, bool build_side);

/* ---- t BETWEEN since AND until ---- */

struct sc_range_bounds {
    struct sc_range_bound {
        const struct sc_expr *value[2]; /* by side */
        bool null_matches[2];           /* … OR value IS NULL */
        bool turned;                    /* the build side's is the greater one */
        bool strict;
    } v[2];
    uint32_t n; /* 0: there is no such comparison */
};

struct sc_range_bounds sc_range_bounds_find(struct sc_arena *a, const struct sc_plan *j);
bool sc_range_is_band(const struct sc_range_bounds *b); /* they close in from both ends */
/* Returns how many comparisons it has found that follow from e, a bound on a difference; fewer if out of memory. */
uint32_t sc_range_solve_difference(struct sc_arena *a, const struct sc_expr *e, const struct sc_expr *ret[2]);

/* ---- a = b OR c = d ---- */

/* Equalities, and guards of each side, that one disjunct uses. Those of an AND count for every disjunct inside it, so
 * without a limit the work for a row would be quadratic in the size of the condition. */
#define SC_DISJUNCT_TERMS_MAX 8U

struct sc_disjunct {
    struct sc_disjunct_half { /* what it asks of one side */
        const struct sc_expr *guards[SC_DISJUNCT_TERMS_MAX], *keys[SC_DISJUNCT_TERMS_MAX];
        uint32_t n_guards;
    } of[2];
    bool null_safe[SC_DISJUNCT_TERMS_MAX];
    uint32_t n_keys;
};

struct sc_disjuncts {
    SC_VEC(struct sc_disjunct) all; /* empty: the condition requires no such disjunction */
};

struct sc_error *sc_disjuncts_find(struct sc_arena *a, const struct sc_plan *j, struct sc_disjuncts *ret);
/* Replaces CASE WHEN p THEN a = b ELSE c = d END, a = coalesce(b, a) and their like by an OR that they imply. */
struct sc_error *sc_disjuncts_of_choice(struct sc_arena *a, const struct sc_plan *j, const struct sc_expr **e);

/* ---- text LIKE '%' || word || '%' ---- */

struct sc_substring {
    const struct sc_expr *text, *word; /* of the probe and the build side; NULL: there is no such search */
    bool is_pattern, ignores_case, at_start, at_end;
};

struct sc_substring sc_substring_find(const struct sc_plan *j);

#endif
