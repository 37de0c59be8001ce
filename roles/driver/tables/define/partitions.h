/* PARTITION clauses, and the partitions that they name. Threading and memory are those of session/run.h. */
#ifndef SC_DEFINE_PARTITIONS_H
#define SC_DEFINE_PARTITIONS_H

#include "roles/driver/session/run.h"

/* What files without the column have: its default's value of today, as sc_table_column.missing. Only a simple type has
 * such a text. */
struct sc_error *sc_run_existence_default(struct sc_run *x, const struct sc_ast_column *c, struct sc_str *ret,
                                          bool *ret_is_simple);
/* A constant as the text that names a directory; .p NULL: null. */
struct sc_error *sc_run_value_text(struct sc_run *x, const struct sc_ast_expr *value, const struct sc_type *type,
                                   struct sc_str *ret);
/* The directory that PARTITION (a = 1, b) names as far as values are given: "a=1". Those must come first, in the
 * table's order. */
struct sc_error *sc_run_partition_folder(struct sc_run *x, const struct sc_table *t, const struct sc_target *to,
                                         const struct sc_ast_partition *v, uint32_t n, struct sc_str *ret);

struct sc_part {              /* a partition that there is */
    struct sc_str folder;     /* its name: "a=1/b=2" */
    struct sc_str directory;  /* of its files; absolute */
    struct sc_str *values;    /* one a column; .p NULL: null */
    struct sc_str statistics; /* as sc_table_statistics.parts has them; may be empty */
};
/* The partitions of a table that agree with PARTITION (…), sorted. A column that the table is not partitioned by is an
 * error. */
struct sc_error *sc_run_partitions(struct sc_run *x, const struct sc_table *t, const struct sc_ast_partition *v,
                                   uint32_t n, struct sc_part **ret, uint32_t *ret_n);
/* Where a column without a value is a mistake, and must not select every partition. */
struct sc_error *sc_run_require_values(const struct sc_ast_partition *v, uint32_t n);
/* Only the error for a column that the table is not partitioned by. */
struct sc_error *sc_run_check_partition_columns(struct sc_run *x, const struct sc_table *t,
                                                const struct sc_ast_partition *v, uint32_t n);
/* PARTITIONS_NOT_FOUND, PARTITIONS_ALREADY_EXIST with what was said. */
struct sc_error *sc_run_partition_error(struct sc_run *x, enum sc_error_class cls, const struct sc_table *t,
                                        const struct sc_ast_partition *v, uint32_t n);
/* An error unless each value is one of its column's type as it is written, whatever the session's settings. */
struct sc_error *sc_run_check_partition_values(struct sc_run *x, const struct sc_table *t,
                                               const struct sc_ast_partition *v, uint32_t n);

#endif
