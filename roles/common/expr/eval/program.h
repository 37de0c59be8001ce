/* Compiled expressions: flat steps over vectors.
 *
 * A program is immutable and shared by threads; a run holds one thread's buffers. Steps carry a selection: CASE, IN,
 * COALESCE, AND and OR narrow it, so an expression that may fail runs only on the rows where Spark would evaluate it.
 * Equal subexpressions are computed once where that keeps this rule. */
#ifndef SC_EXPR_PROGRAM_H
#define SC_EXPR_PROGRAM_H

#include "base/cancel.h"
#include "roles/common/expr/expr.h"

struct sc_program;
struct sc_run;

struct sc_eval_env {
    const char *time_zone;           /* IANA name of the session's zone; NULL is UTC */
    uint32_t batch_rows;             /* most rows a batch will have; 0 is SC_BATCH_ROWS */
    bool repeats_calls;              /* equal subexpressions are not shared */
    bool tests_in_turn;              /* many comparisons with constants do not become a look-up (lookup.h) */
    size_t value_bytes;              /* most bytes that what is computed for one row may take: more is VALUE_MEMORY; 0: not bounded */
    struct sc_arena_bank *bank;      /* who gives that memory. With it several rows together get SC_RUN_BYTES only: BATCH_MEMORY
                                      * says that fewer have to come at a time. NULL: no one is asked */
};
#define SC_RUN_BYTES ((size_t)4 << 20)

/* Compiles n expressions that are evaluated together over one input. Everything lives in `a`, which must outlive the program,
 * as must the expressions. */
struct sc_error *sc_program_compile(struct sc_arena *a, const struct sc_expr *const *exprs, uint32_t n, const struct sc_eval_env *env,
                                    struct sc_program **ret);

struct sc_error *sc_run_new(const struct sc_program *p, struct sc_run **ret);
void sc_run_free(struct sc_run *r); /* NULL is fine */
/* The rows come in parts, and *part is the number of the one that a batch belongs to: rand and its kin begin anew in each, so
 * that an answer does not depend on which thread took which part. Without it all rows are part 0. The bits from
 * SC_ITERATION_SHIFT up count the iterations of a recursion, each of which has other seeds. */
#define SC_ITERATION_SHIFT 33
void sc_run_follow(struct sc_run *r, const uint64_t *part);

/* out[i] = expression i for the selected rows of `in`, numbered as in `in` (other rows are undefined). The vectors may
 * refer to `in` and to the run's buffers: valid until the next call with this run or the next batch of in's producer. */
struct sc_error *sc_run_eval(struct sc_run *r, const struct sc_batch *in, struct sc_vec *out);

/* For a program of boolean expressions, all of which must be true (a conjunction; null counts as false): writes the
 * selected rows that pass to sel, ascending (room for in->rows), and their number to ret_n. Orders safe conjuncts by what
 * they cost and reject. Never fails with BATCH_MEMORY: it takes fewer rows at a time itself. */
struct sc_error *sc_run_filter(struct sc_run *r, const struct sc_batch *in, uint32_t *sel, uint32_t *ret_n);

/* Literals of one type as a flat vector of n rows, in memory of `a`; bytes of strings are shared. */
struct sc_error *sc_literal_vec(struct sc_arena *a, const struct sc_type *t, const struct sc_value *const *values, uint32_t n, struct sc_vec *ret);

/* A row's value as a literal has it (of the physical type sc_phys_of(v->type)), in memory of `a`. */
struct sc_error *sc_value_read(struct sc_arena *a, const struct sc_vec *v, uint32_t row, struct sc_value *ret);

/* The value of an expression without columns: constant folding, options, inline tables. `e` may fail as it would on a row. */
struct sc_error *sc_expr_fold(struct sc_arena *a, const struct sc_expr *e, const struct sc_eval_env *env, const struct sc_expr **ret);

#endif
