/* The expressions in a table's definition: constraints, invariants and generated columns. It follows transaction.h. */
#ifndef SC_WRITE_EXPRESSIONS_H
#define SC_WRITE_EXPRESSIONS_H

#include "transaction.h"

struct sc_delta_expression {
    struct sc_str name, text;
    sc_sql tree;
    const struct sc_delta_column *generated; /* NULL: it is a condition that each row must meet */
};

struct sc_delta_expressions { /* as SC_VEC */
    struct sc_delta_expression *v;
    size_t n, cap;
};

struct sc_error *sc_delta_parse(const struct sc_delta_transaction *t, struct sc_str text, sc_sql *ret);
struct sc_error *sc_delta_list_expressions(const struct sc_delta_transaction *t, struct sc_delta_expressions *ret);
/* Adds the columns and fields that e names, each once. */
struct sc_error *sc_delta_references(const struct sc_delta_transaction *t, sc_sql e, struct sc_delta_columns *to);
/* Analyzes it over the table's columns. It must be computed from one row, without a subquery. */
struct sc_error *sc_delta_analyze(const struct sc_delta_transaction *t, sc_sql e, const struct sc_expr **ret);

/* Every other writer must be able to evaluate them. */
struct sc_error *sc_delta_validate_expression(const struct sc_delta_transaction *t,
                                              const struct sc_delta_expression *e);
struct sc_error *sc_delta_validate_expressions(const struct sc_delta_transaction *t);
/* An error of one of these classes if a constraint or a generated column depends on c. */
struct sc_error *sc_delta_check_unused(const struct sc_delta_transaction *t, const struct sc_delta_column *c,
                                       enum sc_error_class by_constraint, enum sc_error_class by_generation);

#endif
