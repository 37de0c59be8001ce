/* The queries that a table format makes for itself, as syntax trees over analyzed plans. Threading and memory are those
 * of tables/provider.h. A NULL expression is lack of memory, and may be passed on. Strings are borrowed. */
#ifndef SC_SNAPSHOT_SELECT_H
#define SC_SNAPSHOT_SELECT_H

#include "roles/driver/tables/provider.h"

typedef const struct sc_ast_expr *sc_sql;

sc_sql sc_sql_node(struct sc_arena *a, enum sc_ast_expr_kind kind, struct sc_str name, const sc_sql *args, size_t n);
#define SC_SQL(a, kind, name, ...)                                       \
    sc_sql_node((a), SC_A_##kind, (name), (const sc_sql[]){__VA_ARGS__}, \
                sizeof((const sc_sql[]){__VA_ARGS__}) / sizeof(sc_sql))
#define SC_SQL_CALL(a, name, ...) SC_SQL((a), CALL, sc_str_c(name), __VA_ARGS__)
sc_sql sc_sql_column(struct sc_arena *a, struct sc_str name);
sc_sql sc_sql_literal(struct sc_arena *a, enum sc_type_id type, struct sc_value value);
sc_sql sc_sql_true(struct sc_arena *a);
sc_sql sc_sql_int(struct sc_arena *a, int64_t value); /* an INT */
sc_sql sc_sql_null(struct sc_arena *a, const struct sc_type *type);
sc_sql sc_sql_string(struct sc_arena *a, struct sc_str text);
sc_sql sc_sql_cast(struct sc_arena *a, sc_sql value, const struct sc_type *type); /* a NULL type is passed on too */
sc_sql sc_sql_is_not_true(struct sc_arena *a, sc_sql condition);

struct sc_sql_list { /* as SC_VEC */
    sc_sql *v;
    size_t n, cap;
};

struct sc_error *sc_sql_add(struct sc_arena *a, struct sc_sql_list *list, sc_sql item);

/* SELECT items FROM from WHERE condition. Without items, it has all columns. */
struct sc_error *sc_select_from(struct sc_run *x, struct sc_ast_rel from, struct sc_ast_select select,
                                const struct sc_logical **ret);
/* The same with the ORDER BY or SORT BY of `query`. */
struct sc_error *sc_select_query(struct sc_run *x, struct sc_ast_rel from, struct sc_ast_select select,
                                 struct sc_ast_query query, const struct sc_logical **ret);
/* These replace the plan by a query over it. */
struct sc_error *sc_select(struct sc_run *x, struct sc_sql_list items, const struct sc_logical **plan);
struct sc_error *sc_select_where(struct sc_run *x, sc_sql condition, const struct sc_logical **plan);
/* UNION ALL with a plan of another analysis. *plan may be NULL. */
struct sc_error *sc_select_union(struct sc_run *x, const struct sc_logical *more, const struct sc_logical **plan);
/* A copy whose attributes count from *next_id, which it advances. */
struct sc_error *sc_select_renumber(struct sc_arena *a, uint32_t *next_id, const struct sc_logical **plan);

bool sc_store_policy_is(const struct sc_run *x, const char *policy); /* spark.sql.storeAssignmentPolicy */
/* As sc_select, with casts that follow that policy, whatever the session's mode. */
struct sc_error *sc_select_for_storing(struct sc_run *x, struct sc_sql_list items, const struct sc_logical **plan);
/* Checks and pads the first columns by the CHAR and VARCHAR in this struct, to which no query can cast. */
struct sc_error *sc_select_lengths(struct sc_run *x, const struct sc_type *sized, const struct sc_logical **plan);

/* Runs the plan. */
struct sc_error *sc_select_each(struct sc_run *x, const struct sc_logical *plan,
                                struct sc_error *(*take)(void *arg, const struct sc_batch *b, uint32_t row), void *arg);

struct sc_named_count {
    const char *name;
    uint64_t value;
};

/* Makes a row of BIGINT columns the statement's result. */
struct sc_error *sc_select_counts(struct sc_run *x, const struct sc_named_count *counts, size_t n);

struct sc_texts { /* as SC_VEC */
    struct sc_str *v;
    size_t n, cap;
};

/* Runs SELECT DISTINCT string(item) FROM from WHERE condition. The texts are NUL-terminated; nulls are left out. */
struct sc_error *sc_select_texts(struct sc_run *x, struct sc_ast_rel from, sc_sql item, sc_sql condition,
                                 struct sc_texts *ret);

#endif
