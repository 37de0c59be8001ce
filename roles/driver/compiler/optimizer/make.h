/* Constructors that remember errors, for rules. Everything lives in the query's arena.
 *
 * One that fails notes the error in o->error and returns a placeholder: a null literal, or a plan without rows and
 * columns. From then on lists stop growing, and may be empty. So a rule nests calls freely and its caller checks once,
 * with sc_opt_take_error. Only before a rule indexes something that it has made must it look at o->error itself. */
#ifndef SC_OPTIMIZER_MAKE_H
#define SC_OPTIMIZER_MAKE_H

#include "optimizer.h"

/* Notes e unless that is NULL or an error is noted already. Both return whether none is. */
bool sc_opt_note(struct sc_opt *o, struct sc_error *e);
bool sc_opt_has_memory(struct sc_opt *o, bool is_allocated);
/* The caller owns it; NULL: there is none. */
SC_NODISCARD struct sc_error *sc_opt_take_error(struct sc_opt *o);

void *sc_make_array(struct sc_opt *o, size_t count, size_t each); /* zeroed; NULL after an error */
#define SC_MAKE_N(o, T, n) ((T *)sc_make_array((o), (n), sizeof(T)))
#define SC_APPEND(o, vec, item) \
    ((void)((o)->error || sc_opt_has_memory((o), sc_vec_push((o)->a, (vec), (item))) || ((vec)->n = 0)))
void sc_exprs_add(struct sc_opt *o, struct sc_exprs *list, const struct sc_expr *e);
void sc_exprs_add_all(struct sc_opt *o, struct sc_exprs *list, const struct sc_exprs *more);

/* For callers that return their errors: replaces *plan by what the rule makes of it. */
struct sc_error *sc_opt_apply(struct sc_opt *o, sc_opt_rule rule, const struct sc_logical **plan);

/* ---- expressions ---- */

/* These two pass on what another constructor has returned, for which NULL means out of memory. */
const struct sc_expr *sc_made_expr(struct sc_opt *o, const struct sc_expr *e);
const struct sc_logical *sc_made_plan(struct sc_opt *o, const struct sc_logical *n);

const struct sc_expr *sc_make_expr(struct sc_opt *o, const struct sc_expr *like);
const struct sc_expr *sc_make_column(struct sc_opt *o, const struct sc_attr *t);
const struct sc_expr *sc_make_integer(struct sc_opt *o, const struct sc_type *t, int64_t value); /* as stored */
const struct sc_expr *sc_make_bool(struct sc_opt *o, bool value);
const struct sc_expr *sc_make_null(struct sc_opt *o, const struct sc_type *t);
/* fn(x, y), fn(x) or fn(), as far as they are not NULL. The second is a BOOLEAN. */
const struct sc_expr *sc_make_call(struct sc_opt *o, enum sc_fn fn, const struct sc_type *t, const struct sc_expr *x,
                                   const struct sc_expr *y);
const struct sc_expr *sc_make_test(struct sc_opt *o, enum sc_fn fn, const struct sc_expr *x, const struct sc_expr *y);
const struct sc_expr *sc_make_cast(struct sc_opt *o, const struct sc_expr *e, const struct sc_type *t);
const struct sc_expr *sc_make_with_argument(struct sc_opt *o, const struct sc_expr *e, uint32_t i,
                                            const struct sc_expr *argument);
const struct sc_expr *sc_make_with_arguments(struct sc_opt *o, const struct sc_expr *e, const struct sc_exprs *args);
/* `when` NULL: always. `otherwise` NULL: a null. */
const struct sc_expr *sc_make_if(struct sc_opt *o, const struct sc_expr *when, const struct sc_expr *then,
                                 const struct sc_expr *otherwise);
const struct sc_expr *sc_make_junction(struct sc_opt *o, enum sc_fn and_or, const struct sc_exprs *list);
const struct sc_expr *sc_make_condition(struct sc_opt *o, const struct sc_exprs *conjuncts); /* of none: NULL */
/* The aggregate call with this FILTER in place of its own; NULL: with none. */
const struct sc_expr *sc_make_filtered(struct sc_opt *o, const struct sc_expr *call, const struct sc_expr *filter);
const struct sc_expr *sc_make_count(struct sc_opt *o, const struct sc_expr *filter); /* count(*) */
const struct sc_expr *sc_make_is_positive(struct sc_opt *o, const struct sc_expr *count);
/* The call as a window function of the rows up to the current one. */
const struct sc_expr *sc_make_running(struct sc_opt *o, const struct sc_expr *call, const struct sc_exprs *partition,
                                      const struct sc_sort_key *order, uint32_t n_order);
/* A BINARY that sorts as the keys do; `orders` has the bits of enum sc_key_order for each. */
const struct sc_expr *sc_make_sort_key(struct sc_opt *o, const struct sc_expr *const *keys, const uint8_t *orders,
                                       size_t n);
/* e with values->v[i] in place of column i of n. */
const struct sc_expr *sc_make_subst(struct sc_opt *o, const struct sc_expr *e, const struct sc_logical *n,
                                    const struct sc_exprs *values);
const struct sc_expr *sc_make_replaced(struct sc_opt *o, const struct sc_expr *e,
                                       struct sc_subst s);                           /* of NULL: NULL */
const struct sc_expr *sc_make_simplified(struct sc_opt *o, const struct sc_expr *e); /* simplify.c */

typedef const struct sc_expr *(*sc_expr_rule)(struct sc_opt *o, const struct sc_expr *e, void *ctx);
/* e with the rule applied to each of its nodes, arguments first. */
const struct sc_expr *sc_make_transformed(struct sc_opt *o, const struct sc_expr *e, sc_expr_rule rule, void *ctx);
/* The subquery e, with `left` applied to the values that IN looks for, and `plan` to its plan. */
const struct sc_expr *sc_make_subquery(struct sc_opt *o, const struct sc_expr *e, sc_expr_rule left, void *ctx,
                                       sc_opt_rule plan);

/* ---- taking apart ---- */

struct sc_exprs sc_columns_of(struct sc_opt *o, const struct sc_logical *n);
struct sc_exprs sc_conjuncts_of(struct sc_opt *o, const struct sc_expr *e); /* of NULL: none */
struct sc_exprs sc_disjuncts_of(struct sc_opt *o, const struct sc_expr *e);
struct sc_exprs sc_predicates_of(struct sc_opt *o, const struct sc_logical *filter); /* its conjuncts */
struct sc_equi sc_equi_of(struct sc_opt *o, const struct sc_expr *e, const struct sc_ids *left,
                          const struct sc_ids *right);
/* The columns that e reads; those that it takes from an outer query; and both. */
struct sc_ids sc_refs_of(struct sc_opt *o, const struct sc_expr *e);
struct sc_ids sc_outer_refs_of(struct sc_opt *o, const struct sc_expr *e);
struct sc_ids sc_all_refs_of(struct sc_opt *o, const struct sc_expr *e);
struct sc_ids sc_plan_outer_of(struct sc_opt *o, const struct sc_logical *n);
struct sc_ids sc_ids_copy(struct sc_opt *o, const struct sc_ids *ids);
struct sc_ids sc_output_ids(struct sc_opt *o, const struct sc_logical *n);
void sc_ids_insert(struct sc_opt *o, struct sc_ids *ids, uint32_t id);
void sc_ids_insert_all(struct sc_opt *o, struct sc_ids *ids, struct sc_ids more);
void sc_ids_insert_refs(struct sc_opt *o, struct sc_ids *ids, const struct sc_expr *e); /* e may be NULL */
bool sc_reads_only(struct sc_opt *o, const struct sc_expr *e, const struct sc_ids *ids);

/* ---- the columns of a projection or an aggregate ---- */

struct sc_column_list { /* zero is empty */
    struct sc_exprs exprs;
    SC_VEC(struct sc_attr) out;
    uint32_t n_groups;
    struct sc_hash_index index;
};

/* Adds e as the attribute `t`, which stays as it is. */
void sc_list_keep(struct sc_opt *o, struct sc_column_list *l, const struct sc_expr *e, struct sc_attr t);
/* Each returns the column that it has added. The first defines `t`, and the second passes it on. */
const struct sc_expr *sc_list_put(struct sc_opt *o, struct sc_column_list *l, const struct sc_expr *e,
                                  struct sc_attr t);
const struct sc_expr *sc_list_pass(struct sc_opt *o, struct sc_column_list *l, const struct sc_attr *t);
/* Under a new attribute, unless an equal deterministic expression is there. The second ends the keys with it. */
const struct sc_expr *sc_list_add(struct sc_opt *o, struct sc_column_list *l, const struct sc_expr *e);
const struct sc_expr *sc_list_add_key(struct sc_opt *o, struct sc_column_list *l, const struct sc_expr *e);
struct sc_attr sc_make_attr(struct sc_opt *o, const struct sc_expr *e); /* a new one that can hold e */

/* ---- plans ---- */

const struct sc_logical *sc_make_node(struct sc_opt *o, const struct sc_logical *like);
const struct sc_logical *sc_make_project(struct sc_opt *o, const struct sc_logical *child,
                                         const struct sc_column_list *l);
/* The columns of `like`, computed as `results`. */
const struct sc_logical *sc_make_results(struct sc_opt *o, const struct sc_logical *child,
                                         const struct sc_exprs *results, const struct sc_logical *like);
const struct sc_logical *sc_make_shape(struct sc_opt *o, const struct sc_logical *n, const struct sc_logical *like);
/* n with these columns behind its own. */
const struct sc_logical *sc_make_extended(struct sc_opt *o, const struct sc_logical *n, const struct sc_column_list *l);
/* Appends e to the columns of *plan, and returns that column. */
const struct sc_expr *sc_make_extension(struct sc_opt *o, const struct sc_logical **plan, const struct sc_expr *e);
const struct sc_logical *sc_make_aggregate(struct sc_opt *o, const struct sc_logical *child,
                                           const struct sc_column_list *l);
/* The distinct values of the columns that `reader` reads; n itself if grouping could change one of these. */
const struct sc_logical *sc_make_distinct(struct sc_opt *o, const struct sc_logical *n, const struct sc_expr *reader);
const struct sc_logical *sc_make_filter(struct sc_opt *o, const struct sc_logical *child,
                                        const struct sc_expr *condition); /* NULL: none */
const struct sc_logical *sc_make_filter_all(struct sc_opt *o, const struct sc_logical *child,
                                            const struct sc_exprs *conjuncts);
/* pushdown.c: the same, as far down as they may go. */
const struct sc_logical *sc_make_pushed(struct sc_opt *o, const struct sc_logical *n, const struct sc_exprs *conjuncts);
const struct sc_logical *sc_make_limit(struct sc_opt *o, const struct sc_logical *child, uint64_t limit,
                                       uint64_t offset);
const struct sc_logical *sc_make_join(struct sc_opt *o, enum sc_join_type type, const struct sc_logical *left,
                                      const struct sc_logical *right, const struct sc_expr *condition);
/* The join n over other inputs, with another condition. */
const struct sc_logical *sc_make_rejoined(struct sc_opt *o, const struct sc_logical *n,
                                          const struct sc_logical *const *inputs, const struct sc_expr *condition);
/* Adds a column to *plan, and returns the test that an outer join has found none of its rows. */
const struct sc_expr *sc_make_missing(struct sc_opt *o, const struct sc_logical **plan);
/* `n_sets` rows for each row of the child, which `exprs` holds set by set. */
const struct sc_logical *sc_make_expand(struct sc_opt *o, const struct sc_logical *child, const struct sc_exprs *exprs,
                                        uint32_t n_sets);
const struct sc_logical *sc_make_union(struct sc_opt *o, const struct sc_logical *const *branches, size_t n);
const struct sc_logical *sc_make_window(struct sc_opt *o, const struct sc_logical *child,
                                        const struct sc_column_list *fns);
/* `node`, which has its child's columns, above it. */
const struct sc_logical *sc_make_above(struct sc_opt *o, const struct sc_logical *child, struct sc_logical node);
const struct sc_logical *sc_make_with_children(struct sc_opt *o, const struct sc_logical *n,
                                               const struct sc_logical *const *children);
/* n with another child i. */
const struct sc_logical *sc_make_with_child(struct sc_opt *o, const struct sc_logical *n, uint32_t i,
                                            const struct sc_logical *child);
/* n over what the rule makes of each child; and the rule applied to each node, children first. */
const struct sc_logical *sc_make_over_children(struct sc_opt *o, const struct sc_logical *n, sc_opt_rule rule);
const struct sc_logical *sc_make_bottom_up(struct sc_opt *o, const struct sc_logical *n, sc_opt_rule rule);
/* n with the rule applied to each of its expressions as a whole; and to each node of these. */
const struct sc_logical *sc_make_with_exprs(struct sc_opt *o, const struct sc_logical *n, sc_expr_rule rule, void *ctx);
const struct sc_logical *sc_make_mapped(struct sc_opt *o, const struct sc_logical *n, sc_expr_rule rule, void *ctx);
/* A copy with new ids for the attributes that it defines: see sc_opt_may_copy. */
const struct sc_logical *sc_make_fresh(struct sc_opt *o, const struct sc_logical *n);

#endif
