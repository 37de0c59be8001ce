/* Private to the analyzer: names and expressions. Results live in the statement's arena (sc_an.a). */
#ifndef SC_ANALYZER_EXPRESSION_H
#define SC_ANALYZER_EXPRESSION_H

#include "roles/driver/compiler/analyzer/analyzer.h"

/* ---- scope.c ---- */
struct sc_error *sc_an_name(struct sc_frame *f, const struct sc_ast_expr *x, struct sc_typed *ret);
/* Looks only among the columns of the block's FROM. */
struct sc_error *sc_an_in_from(struct sc_frame *f, const struct sc_ast_expr *x, struct sc_typed *ret, bool *ret_found);
struct sc_error *sc_an_star(struct sc_frame *f, const struct sc_ast_expr *x, uint32_t *ret_n,
                            const struct sc_column ***ret);
struct sc_error *sc_an_not_found(struct sc_an *an, const struct sc_source *from, const struct sc_ast_expr *x);
struct sc_error *sc_an_ambiguous(struct sc_an *an, const struct sc_ast_expr *x, const struct sc_column *first,
                                 const struct sc_column *second);
/* Do the last n parts of the column's qualifier read `parts`? */
bool sc_an_qualified(const struct sc_an *an, const struct sc_column *c, const struct sc_str *parts, uint32_t n);
/* parts[from…] of a name as fields of what the parts before it mean. */
struct sc_error *sc_an_fields(struct sc_frame *f, const struct sc_ast_expr *x, uint32_t from, struct sc_typed *base);
/* s.*, where s is a struct: its fields, each under its name; or t.*, where t is a table of a block around this one;
 * *ret_found: it is either. */
struct sc_error *sc_an_struct_star(struct sc_frame *f, const struct sc_ast_expr *x, uint32_t *ret_n,
                                   struct sc_typed **ret, bool *ret_found);

/* The column of `from` that x names, or NULL; *ret_skip of x's parts are its qualifier, and those after it fields. */
struct sc_error *sc_an_find_column(struct sc_an *an, const struct sc_source *from, const struct sc_ast_expr *x,
                                   const struct sc_column **ret, uint32_t *ret_skip);
/* x as that column, with the fields that it goes on to name. */
struct sc_error *sc_an_use_column(struct sc_frame *f, const struct sc_ast_expr *x, const struct sc_attr *attr,
                                  uint32_t skip, struct sc_typed *ret);

/* ---- lineage.c ---- */
struct sc_source sc_lineage_columns(const struct sc_lineage *l);
struct sc_lineage_ref sc_lineage_input(struct sc_lineage_ref ref, uint32_t i);
/* Records the columns of r, which has a plan ID; an->inputs from `first_input` on become its inputs. */
struct sc_error *sc_an_add_lineage(struct sc_an *an, const struct sc_ast_rel *r, size_t first_input,
                                   struct sc_source *s);
/* df.a: a column with a plan ID. */
struct sc_error *sc_an_dataframe_column(struct sc_frame *f, const struct sc_ast_expr *x, struct sc_typed *ret);
/* Its identity, or 0; and the FROM's column that it means, or NULL if that is none or several. */
struct sc_error *sc_an_locate_column(struct sc_frame *f, const struct sc_ast_expr *x, uint64_t *ret_identity,
                                     const struct sc_column **ret);
/* df["*"] */
struct sc_error *sc_an_dataframe_star(struct sc_frame *f, const struct sc_ast_expr *x, struct sc_source *ret);

/* ---- self_join.c ---- */
/* The FROM has the columns of both sides. */
struct sc_error *sc_an_split_self_equalities(struct sc_frame *f, uint32_t n_left, const struct sc_ast_expr **condition);

/* ---- below.c ---- */
/* The keys of that table that a join by name has hidden, and that the FROM no longer has. They are recovered. */
struct sc_error *sc_an_keys_below(struct sc_frame *f, const struct sc_ast_name *table, struct sc_source *ret);
/* Looks for a name that the FROM lacks in the DataFrames that it was made of. */
struct sc_error *sc_an_name_below(struct sc_frame *f, const struct sc_ast_expr *x, struct sc_typed *ret,
                                  bool *ret_found);

/* ---- missing.c ---- */
/* filter(), sort() and repartition() reach columns that were projected away; the others only hidden ones. */
bool sc_an_reaches_dropped(const struct sc_frame *f);
enum sc_an_recovery { SC_THROUGH_UNARY, SC_THROUGH_JOINS };
/* Can the FROM's plan be made to return this attribute from further down? If so, it will: see sc_an_widen. */
struct sc_error *sc_an_recover(struct sc_frame *f, uint32_t id, enum sc_an_recovery how, struct sc_attr *ret,
                               bool *ret_found);
/* The same for the _metadata of the files that a DataFrame's rows come from. */
struct sc_error *sc_an_recover_origin(struct sc_frame *f, struct sc_attr *ret, bool *ret_found);
struct sc_error *sc_an_use_origin(struct sc_frame *f, const struct sc_ast_expr *x, struct sc_typed *ret,
                                  bool *ret_found); /* if x names it */
struct sc_an_hint { /* which table of a join is meant: the one that has any of these attributes */
    const uint32_t *ids;
    size_t n_ids;
    uint32_t n_qualifier; /* the parts of the name that said so; 0: it was taken from a DataFrame, as in df["_file"] */
};
/* If x names one of the metadata columns of a table below a DataFrame, that is recovered. `hint` may be NULL. */
struct sc_error *sc_an_use_metadata_column(struct sc_frame *f, const struct sc_ast_expr *x,
                                           const struct sc_an_hint *hint, struct sc_typed *ret, bool *ret_found);
/* As sc_an_recover_origin, through unions and joins, for one field of it, which is null in rows of no file. Returns in
 * *ret_files how many files one row may come from; *ret is set only if that is 1. */
struct sc_error *sc_an_recover_file_field(struct sc_frame *f, const char *field, const struct sc_type *type,
                                          struct sc_attr *ret, uint32_t *ret_files);
/* Adds what was recovered for `from` to *plan, which is from->plan or a chain of nodes over it. */
struct sc_error *sc_an_widen(struct sc_an *an, const struct sc_source *from, const struct sc_logical **plan);
/* If each row of *plan comes from one file, appends a struct of these fields of _metadata, whose names end with a NUL.
 */
struct sc_error *sc_an_append_file_fields(struct sc_an *an, const struct sc_type *fields,
                                          const struct sc_logical **plan);
void sc_an_forget_missing(struct sc_an *an, const struct sc_source *from); /* when its block is done */

/* ---- except.c ---- */
/* Takes the columns that EXCEPT names out of a star's; those of which it names fields stay, */
struct sc_error *sc_an_except(struct sc_frame *f, const struct sc_ast_expr *x, const struct sc_column **cols,
                              uint32_t *n);
/* and lose these here: *e is column c. */
struct sc_error *sc_an_except_fields(struct sc_frame *f, const struct sc_ast_expr *x, const struct sc_column *c,
                                     const struct sc_expr **e);
/* s.* EXCEPT (a, b.c): *e is s */
struct sc_error *sc_an_except_of_struct(struct sc_frame *f, const struct sc_ast_expr *x, const struct sc_expr **e);

/* ---- expression.c ---- */
struct sc_error *sc_an_expr(struct sc_frame *f, const struct sc_ast_expr *x, struct sc_typed *ret);
/* Resolved, and true or false: for WHERE, ON, FILTER. */
struct sc_error *sc_an_condition(struct sc_frame *f, const struct sc_ast_expr *x, struct sc_typed *ret);
struct sc_error *sc_an_in(struct sc_frame *f, const struct sc_ast_expr *x, struct sc_typed *ret);
/* The x of CASE x WHEN …, which the syntax tree repeats in every condition; NULL for the other form. Nested ones make a
 * tree whose paths grow exponentially: resolve or walk it once. */
const struct sc_ast_expr *sc_an_case_operand(const struct sc_ast_expr *x);
/* A constant of a clause like LIMIT or VALUES, evaluated: a literal. */
struct sc_error *sc_an_fold(struct sc_an *an, const struct sc_expr *e, const struct sc_expr **ret);
bool sc_an_is_constant(const struct sc_expr *e);
/* An implicit cast; exact for whole-number literals, nothing when the type is right already. */
struct sc_error *sc_an_cast(struct sc_frame *f, struct sc_typed *x, const struct sc_type *t);
/* As CAST(x AS to) does; `label` is for its errors. */
struct sc_error *sc_an_explicit_cast(struct sc_frame *f, struct sc_typed *x, const struct sc_type *to,
                                     enum sc_expr_mode mode, const struct sc_label *label);

/* ---- lambda.c ---- */
struct sc_error *sc_an_type_lambda(struct sc_call *c);
/* c->e is computed over rows, outside of the lambdas that it stands in */
struct sc_error *sc_an_no_vars(const struct sc_call *c);
uint32_t sc_an_next_var(const struct sc_frame *f); /* the number of the next lambda's first parameter */
/* a lambda's parameter */
struct sc_error *sc_an_var(struct sc_frame *f, const struct sc_ast_expr *x, struct sc_typed *ret, bool *ret_found);

/* ---- literal.c ---- */
struct sc_error *sc_an_zone(struct sc_an *an); /* loads an->zone */
struct sc_error *sc_an_typed_text(struct sc_frame *f, const struct sc_ast_expr *x, struct sc_typed *ret);
struct sc_error *sc_an_stable(struct sc_frame *f, enum sc_fn fn, const struct sc_expr **ret);
const struct sc_label *sc_an_literal_label(struct sc_an *an, const struct sc_expr *e);
/* 'now', 'today' … as a date or timestamp: *ret is the literal that they mean, or untouched when e is none of them. */
struct sc_error *sc_an_special_time(struct sc_an *an, const struct sc_expr *e, const struct sc_type *t,
                                    const struct sc_expr **ret);

/* ---- alike.c ---- */
/* equal, or but for the order of what commutes: a + 1 and 1 + a */
bool sc_an_alike(const struct sc_expr *x, const struct sc_expr *y);

/* ---- variables.c ---- */
struct sc_error *sc_an_variable(struct sc_frame *f, const struct sc_ast_expr *x, struct sc_typed *ret, bool *ret_found);
struct sc_error *sc_an_param(struct sc_frame *f, const struct sc_ast_expr *x, struct sc_typed *ret);
struct sc_error *sc_an_identifier(struct sc_an *an, const struct sc_around *around, const struct sc_ast_name *n,
                                  struct sc_ast_name *ret);
/* resolves IDENTIFIER() */
struct sc_error *sc_an_named_table(struct sc_an *an, const struct sc_around *around, const struct sc_ast_rel **r);

/* ---- window.c ---- */
/* Makes a window function of c->e, a call that OVER follows. */
struct sc_error *sc_an_over(struct sc_call *c);
struct sc_error *sc_an_place_function(struct sc_call *c); /* the typing rule of rank, lag … */
/* A call just made as call OVER (PARTITION BY keys [ORDER BY order] frame). NULL when memory is exhausted, or `call`
 * is. */
const struct sc_expr *sc_an_window_of(struct sc_an *an, struct sc_expr *call, const struct sc_expr *const *keys,
                                      uint32_t n, const struct sc_expr *order, struct sc_frame_spec frame);
bool sc_an_has_window(const struct sc_expr *e);
/* Takes the window functions out of n expressions, which then refer to columns of *ret: `child` below as many Window
 * nodes as needed. */
struct sc_error *sc_an_windows(struct sc_an *an, const struct sc_logical *child, struct sc_typed *const *xs, size_t n,
                               const struct sc_logical **ret);

/* ---- subqueries.c ---- */
struct sc_error *sc_an_subquery(struct sc_frame *f, const struct sc_ast_expr *x, struct sc_typed *ret);
/* The error for columns of the query around this one where a subquery can have none: among its groups, aggregates,
 * windows and sort keys. */
struct sc_error *sc_an_no_outer(struct sc_an *an, const struct sc_typed *x);
/* As sc_expr_walk, and through the left sides of IN (query), which are expressions of the block like any other. */
bool sc_an_walk(const struct sc_expr *e, bool (*visit)(const struct sc_expr *e, void *ctx), void *ctx);
bool sc_an_visit_kind(const struct sc_expr *e, void *ctx); /* sets bit e->kind of a uint32_t */
/* nor subqueries that depend on the row */
struct sc_error *sc_an_check_sort_key(struct sc_an *an, const struct sc_typed *x);
/* A subquery whose left side, if it is an IN, has passed through `map`; NULL where that gives NULL, or memory is
 * exhausted. */
const struct sc_expr *sc_an_map_left(struct sc_arena *a, const struct sc_expr *subquery,
                                     const struct sc_expr *(*map)(const struct sc_expr *e, void *ctx), void *ctx);
bool sc_an_is_correlated(const struct sc_an *an, const struct sc_expr *subquery);
/* `e` seen from a subquery in the block it belongs to: columns become SC_X_OUTER and are noted there. */
struct sc_error *sc_an_outer(struct sc_frame *block, const struct sc_typed *x, struct sc_typed *ret);
/* c->e, an aggregate of nothing but columns of the block around c->f, as that block's: an SC_X_OUTER to a column of its
 * groups. The block's notes from `before` on came from its arguments; one note of the aggregate, whose col is the
 * column's id, replaces them. */
struct sc_error *sc_an_outer_aggregate(struct sc_call *c, size_t before);

#endif
