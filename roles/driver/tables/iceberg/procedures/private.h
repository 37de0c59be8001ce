/* Private to the directory. */
#ifndef SC_ICEBERG_PROCEDURES_PRIVATE_H
#define SC_ICEBERG_PROCEDURES_PRIVATE_H

#include "roles/driver/tables/iceberg/write/transaction.h"

struct sc_iceberg_invocation {
    struct sc_iceberg_transaction t; /* first, so that `prepare` finds the rest; the procedure ends it */
    struct sc_run *x;
    const char *name;
    struct sc_ast_name table_name;    /* with the procedure's catalog */
    struct sc_table_change change;    /* of t */
    const struct sc_type *parameters; /* a struct, as the next */
    const struct sc_type *columns;    /* of the result */
    const struct sc_value *arguments;
    struct sc_ast_create create; /* of that, which a procedure that creates its table fills in */
    SC_VEC(const struct sc_value *) rows;
};

/* Null if it was not given. */
const struct sc_value *sc_iceberg_argument(const struct sc_iceberg_invocation *c, const char *name);
bool sc_iceberg_flag(const struct sc_iceberg_invocation *c, const char *name, bool otherwise);
/* Appends a copy of a value for each column. */
struct sc_error *sc_iceberg_add_result(struct sc_iceberg_invocation *c, const struct sc_value *values);

/* Sets c->change for creating c->table_name (names.c). `location` may be empty. TABLE_EXISTS. */
struct sc_error *sc_iceberg_name_new_table(struct sc_iceberg_invocation *c, struct sc_str location);

#define SC_ICEBERG_REFUSE(c, reason) SC_ICEBERG_ERR(&(c)->t.table, SC_F("call %s for", (c)->name), (reason))
/* For a reason that may be longer than SC_F allows. */
#define SC_ICEBERG_REFUSEF(c, ...) sc_iceberg_refuse((c), sc_arena_printf((c)->t.a, __VA_ARGS__))

static inline struct sc_error *sc_iceberg_refuse(const struct sc_iceberg_invocation *c, const char *reason) {
    return reason ? SC_ICEBERG_REFUSE(c, reason) : sc_error_no_memory();
}

#define SC_PROCEDURE(name, parameters, columns) struct sc_error *sc_iceberg_##name(struct sc_iceberg_invocation *c);
#define SC_READING_PROCEDURE SC_PROCEDURE
#define SC_CREATING_PROCEDURE SC_PROCEDURE
#define SC_PLAIN_PROCEDURE SC_PROCEDURE
#include "procedures.def"
#undef SC_READING_PROCEDURE
#undef SC_CREATING_PROCEDURE
#undef SC_PLAIN_PROCEDURE
#undef SC_PROCEDURE

#endif
