/* Constructors of syntax trees, for handlers. Nodes go to p->a, and strings and arrays of nodes are copied.
 *
 * A constructor that fails, for lack of memory or because the tree is too deep, notes the error in p->error and returns
 * NULL; given a NULL where it needs a node, it returns NULL too. So a handler nests calls freely and the planner checks
 * once. */
#ifndef SC_CONNECT_TREE_H
#define SC_CONNECT_TREE_H

#include "planner.h"

typedef const struct sc_ast_expr *sc_tree_expr;

struct sc_tree_list { /* zero is empty */
    sc_tree_expr *v;
    size_t n, cap;
};

/* Notes e unless an error is noted already, and returns NULL. */
void *sc_tree_fail(struct sc_df_planner *p, struct sc_error *e);
/* Takes the noted error out of the planner; NULL: there is none. */
struct sc_error *sc_tree_error(struct sc_df_planner *p);
void *sc_tree_alloc(struct sc_df_planner *p, size_t count, size_t each); /* zeroed */
#define SC_TREE_NEW(p, T, n) ((T *)sc_tree_alloc((p), (n), sizeof(T)))
struct sc_str sc_tree_copy(struct sc_df_planner *p, struct sc_str s);
void sc_tree_add(struct sc_df_planner *p, struct sc_tree_list *list, sc_tree_expr x);

/* ---- expressions ---- */

struct sc_ast_expr *sc_tree_node(struct sc_df_planner *p, enum sc_ast_expr_kind kind, const sc_tree_expr *args,
                                 size_t n);
/* A function or an operator by its name in ast.h. */
struct sc_ast_expr *sc_tree_call(struct sc_df_planner *p, const char *name, const sc_tree_expr *args, size_t n);
#define SC_TREE_ARGS(...) \
    (const sc_tree_expr[]){__VA_ARGS__}, sizeof((const sc_tree_expr[]){__VA_ARGS__}) / sizeof(sc_tree_expr)
#define SC_CALL(p, name, ...) sc_tree_call((p), (name), SC_TREE_ARGS(__VA_ARGS__))
#define SC_CASE(p, ...) sc_tree_node((p), SC_A_CASE, SC_TREE_ARGS(__VA_ARGS__)) /* when, then, …, [else] */

sc_tree_expr sc_tree_literal(struct sc_df_planner *p, const struct sc_type *t, struct sc_value v); /* v is not copied */
sc_tree_expr sc_tree_null(struct sc_df_planner *p, const struct sc_type *t);
sc_tree_expr sc_tree_bool(struct sc_df_planner *p, bool v);
sc_tree_expr sc_tree_int(struct sc_df_planner *p, int32_t v);
sc_tree_expr sc_tree_long(struct sc_df_planner *p, int64_t v);
sc_tree_expr sc_tree_double(struct sc_df_planner *p, double v);
sc_tree_expr sc_tree_string(struct sc_df_planner *p, struct sc_str v);
sc_tree_expr sc_tree_cast(struct sc_df_planner *p, sc_tree_expr x, const struct sc_type *t);
sc_tree_expr sc_tree_alias(struct sc_df_planner *p, sc_tree_expr x, struct sc_str name);
/* An alias that also has the field's comment and metadata. */
sc_tree_expr sc_tree_alias_as(struct sc_df_planner *p, sc_tree_expr x, const struct sc_field *field);
sc_tree_expr sc_tree_field(struct sc_df_planner *p, sc_tree_expr x, struct sc_str name);
sc_tree_expr sc_tree_star(struct sc_df_planner *p);
sc_tree_expr sc_tree_named(struct sc_df_planner *p, struct sc_str name); /* the column of exactly this one-part name */
/* Column i, from 0, of an input that is the whole FROM. Works where names repeat. */
sc_tree_expr sc_tree_column(struct sc_df_planner *p, const struct sc_plan_input *in, uint32_t i);
/* Do two names mean the same column, under spark.sql.caseSensitive? */
bool sc_tree_same_name(const struct sc_df_planner *p, struct sc_str x, struct sc_str y);

/* ---- relations ---- */

struct sc_ast_rel *sc_tree_rel(struct sc_df_planner *p,
                               struct sc_ast_rel rel); /* a copy; what it refers to is not copied */
/* These two copy the structure but not its arrays, and take its members as optional: the noted error tells. */
struct sc_ast_rel *sc_tree_select(struct sc_df_planner *p, struct sc_ast_select s);
struct sc_ast_rel *sc_tree_query(struct sc_df_planner *p, struct sc_ast_query q);
struct sc_ast_rel *sc_tree_project(struct sc_df_planner *p, const struct sc_ast_rel *from, const sc_tree_expr *items,
                                   size_t n);
struct sc_ast_rel *sc_tree_filter(struct sc_df_planner *p, const struct sc_ast_rel *from, sc_tree_expr condition);
/* SELECT items FROM from GROUP BY keys; without keys, one group. */
struct sc_ast_rel *sc_tree_group(struct sc_df_planner *p, const struct sc_ast_rel *from, const sc_tree_expr *keys,
                                 size_t n_keys, const sc_tree_expr *items, size_t n_items);
struct sc_ast_rel *sc_tree_sort(struct sc_df_planner *p, const struct sc_ast_rel *from, const struct sc_ast_sort *keys,
                                size_t n);
struct sc_ast_rel *sc_tree_limit(struct sc_df_planner *p, const struct sc_ast_rel *from, int32_t rows);
/* Rows that lie in p->a, as their schema does. */
struct sc_ast_rel *sc_tree_rows(struct sc_df_planner *p, const struct sc_plan_rows *rows);

#endif
