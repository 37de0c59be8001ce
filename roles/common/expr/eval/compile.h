/* Private to program.c and compile_*.c: a program in the making. */
#ifndef SC_EXPR_COMPILE_H
#define SC_EXPR_COMPILE_H

#include "base/map.h"
#include "base/vec.h"
#include "roles/common/column/sizes.h"
#include "step.h"

/* A value that exists already. */
struct known {
    uint32_t sel, reg;
    struct known *next;
};

/* A JSON text that expressions take paths from. */
struct document {
    SC_VEC(const struct sc_expr *) args; /* the text, then the paths */
    const struct sc_expr *call;          /* that returns them all; NULL: not made yet */
};

struct compile {
    struct sc_arena *a;
    struct sc_arena scratch;
    struct sc_program_env env;
    struct sc_program_env view_env; /* for the last node that had a time zone of its own */
    SC_VEC(struct step) steps;
    SC_VEC(struct reg) regs;
    SC_VEC(uint32_t) parents; /* of selections */
    SC_VEC(uint32_t) guards;  /* of selections: the register whose nulls are all that it lacks of its parent, or NO_SEL */
    struct sc_map values;
    SC_VEC(struct document) documents;
    uint32_t max_args;
    unsigned depth;
    bool repeats_calls, tests_in_turn;
};

struct sc_error *sc_c_reg(struct compile *c, const struct sc_type *t, unsigned phys, uint32_t *ret);
struct sc_error *sc_c_new_sel(struct compile *c, uint32_t parent, uint32_t *ret);
struct sc_error *sc_c_step(struct compile *c, struct step s, const uint32_t *args, uint32_t n);
/* `no` may be NULL. */
struct sc_error *sc_c_split(struct compile *c, const struct sc_expr *e, enum split_test test, uint32_t sel, uint32_t reg, uint32_t *yes, uint32_t *no);
struct sc_error *sc_c_expr(struct compile *c, const struct sc_expr *e, uint32_t sel, uint32_t *ret);
/* Likewise, for a user to whom null and false are the same. */
struct sc_error *sc_c_condition(struct compile *c, const struct sc_expr *e, uint32_t sel, uint32_t *ret);

struct sc_error *sc_c_no_kernel(const struct sc_expr *e);

/* ---- compile_shared.c ---- */
/* Before expressions that may share values are compiled. */
struct sc_error *sc_c_find_documents(struct compile *c, const struct sc_expr *const *exprs, uint32_t n);
/* Replaces *e by an equal expression that shares work, where there is one. */
struct sc_error *sc_c_share(struct compile *c, const struct sc_expr **e);

/* ---- compile_lookup.c ---- */
struct sc_c_branches {
    struct sc_error *(*take)(struct sc_c_branches *b, uint32_t reg, uint32_t sel); /* a value for those rows */
    bool needs_rest;
};
/* The WHEN branches of a CASE. With needs_rest, *sel becomes the rows that none of them has taken. */
struct sc_error *sc_c_branches(struct compile *c, const struct sc_expr *e, struct sc_c_branches *b, uint32_t *sel);
/* The arguments of an OR, with those side by side that may share a look-up, if their order does not matter. */
struct sc_error *sc_c_group_disjuncts(struct compile *c, const struct sc_expr *e, const struct sc_expr *const **ret);
/* (a, b) IN (…) as a look-up of its fields, which spares making the struct. *ret is NO_SEL if they do not fit one. */
struct sc_error *sc_c_tuples(struct compile *c, const struct sc_expr *e, uint32_t sel, uint32_t *ret);
/* The OR of the first *ret_n of them, at least one. */
struct sc_error *sc_c_disjuncts(struct compile *c, const struct sc_expr *const *disjuncts, uint32_t n,
                                bool null_is_false, uint32_t sel, uint32_t *ret_n, uint32_t *ret);

/* ---- compile_forms.c ---- */
/* Replaces *e by an equal expression that has a look-up in it, where there is one. */
struct sc_error *sc_c_lookup_form(struct compile *c, bool null_is_false, const struct sc_expr **e);
/* Of the conjuncts of a filter, those that each exclude a constant become one NOT of a look-up. */
struct sc_error *sc_c_merge_exclusions(struct compile *c, const struct sc_expr **conjuncts, size_t *n);

/* ---- compile_nested.c ---- */
/* CASE and COALESCE of arrays, maps and structs. */
struct sc_error *sc_c_choice(struct compile *c, const struct sc_expr *e, uint32_t sel, uint32_t *ret);
/* Casts from one array, map or struct to another. */
struct sc_error *sc_c_nested_cast(struct compile *c, const struct sc_expr *e, uint32_t sel, uint32_t *ret);
/* Calls with lambdas among their arguments. */
struct sc_error *sc_c_higher(struct compile *c, const struct sc_expr *e, uint32_t sel, uint32_t *ret);
bool sc_c_has_lambda(const struct sc_expr *e);

#endif
