/* The constraints on the rows that a table gets. One filter checks all of them, and raises an error with the number of
 * the violated one. Threading and memory are those of select.h. */
#ifndef SC_SNAPSHOT_CHECKS_H
#define SC_SNAPSHOT_CHECKS_H

#include "select.h"

struct sc_row_check { /* for the format's error */
    enum sc_error_class cls;
    const char *name; /* NULL: out of memory */
};

struct sc_row_checks { /* zeroed but for `x`: none */
    struct sc_run *x;
    SC_VEC(struct sc_row_check) all;
    struct sc_sql_list branches; /* of a CASE */
};

/* One step of the way from a row down to a nested field. */
struct sc_field_step {
    enum sc_type_id container; /* the first is the row, a struct */
    struct sc_str name;
    bool is_key;            /* of a map */
    bool skips_null_struct; /* it then has no null field */
    const struct sc_field_step *inner;
};

/* The error shows `details`, which are strings that are not null. */
struct sc_error *sc_row_checks_add(struct sc_row_checks *k, struct sc_row_check check, sc_sql is_violated,
                                   struct sc_sql_list details);
struct sc_error *sc_row_checks_add_not_null(struct sc_row_checks *k, struct sc_row_check check,
                                            const struct sc_field_step *path);
/* NOT_NULL_VIOLATED for each of these columns, and each field, element and value in them, that is not nullable. */
struct sc_error *sc_row_checks_add_required(struct sc_row_checks *k, struct sc_schema columns);
/* Adds "name = value" to the details of a check. */
struct sc_error *sc_row_checks_show(struct sc_arena *a, const char *name, sc_sql value, struct sc_sql_list *details);
struct sc_error *sc_row_checks_apply(struct sc_row_checks *k, const struct sc_logical **plan);
/* The check that e, the error of that plan's job, stands for; NULL if none. *ret_details is borrowed from e. */
const struct sc_row_check *sc_row_checks_violated(const struct sc_row_checks *k, const struct sc_error *e,
                                                  const char **ret_details);
/* For checks with Spark's own errors. Takes that error, which may be NULL, and returns the one to report. */
struct sc_error *sc_row_checks_explain(const struct sc_row_checks *k, const char *table, struct sc_error *e);

#endif
