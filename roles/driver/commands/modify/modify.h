/* One attempt at a statement. Private to the directory; it follows session/run.h. */
#ifndef SC_MODIFY_MODIFY_H
#define SC_MODIFY_MODIFY_H

#include "roles/driver/cache/materialize.h"
#include "roles/driver/tables/snapshot/row_change.h"

#define SC_MODIFY_CLAUSE SC_STR("__sparkc_clause") /* the index of the clause that applies; null: none */
#define SC_MODIFY_VALUE_FORMAT "__sparkc_value_%u" /* by index in a branch's `values` */
#define SC_MODIFY_ERR(m, class, ...) SC_ERR(MODIFY_##class, {"path", (m)->name}, __VA_ARGS__)

struct sc_modify_value {
    const struct sc_expr *expr;
    uint32_t clause;
};

struct sc_modify_branch {
    /* A projection over a filter or a join: the clause's index, the value of each assignment, then all visible columns.
     * NULL if there is no such clause. */
    const struct sc_logical *plan;
    uint32_t first_source_column;          /* there */
    SC_VEC(struct sc_modify_value) values; /* those that are stored in the table */
};

/* What a clause does to the row, a column or a field. Zeroed: nothing. */
struct sc_modify_slot {
    bool is_assigned;
    sc_sql value;                  /* NULL: DEFAULT */
    const struct sc_type *type;    /* of that */
    struct sc_modify_slot *fields; /* if only some of them are assigned */
};

struct sc_modify_prefix { /* of an assigned name */
    struct sc_ast_name name;
    bool is_qualifier;
};

struct sc_modify {
    struct sc_run *x;
    struct sc_arena *a;
    const struct sc_ast_modify *s;
    bool follows_loss; /* an earlier attempt has lost its stored rows */
    const char *name;
    const struct sc_logical *target; /* SELECT * of it */
    const struct sc_table *known_as; /* what permissions and events call it */
    const struct sc_row_operations *operations;
    struct sc_row_change *change;
    struct sc_modify_branch branches[SC_MATCH_KINDS];
    struct sc_modify_slot *rows;              /* by clause */
    SC_VEC(struct sc_modify_prefix) prefixes; /* that were analyzed, at a cost that grows with the columns */
    struct sc_scratch_directory scratch;      /* of the source and the change set */
    const struct sc_storage *scratch_storage;
};

/* target.c: sets `target` and `name`. */
struct sc_error *sc_modify_find_target(struct sc_modify *m, const struct sc_table **ret);

/* analyze.c */
struct sc_error *sc_modify_analyze(struct sc_modify *m);
bool sc_modify_is_default(const struct sc_modify *m, sc_sql value);
struct sc_error *sc_modify_resolve_column(struct sc_modify *m, struct sc_ast_name name,
                                          const struct sc_expr **ret); /* of the target */

/* assignments.c: sets `rows`, and the `values` of the branches. */
struct sc_error *sc_modify_assign(struct sc_modify *m);
uint32_t sc_modify_find_field(const struct sc_type *type, struct sc_str name); /* in any case; n_fields: it has none */

/* values.c: from a branch's clause index, values, old columns and address to the columns of the change set. */
struct sc_error *sc_modify_compute_rows(struct sc_modify *m, enum sc_ast_match match, const struct sc_logical **plan);

/* scratch.c: sets `scratch`, unless executors are to hold the rows. */
struct sc_error *sc_modify_make_scratch(struct sc_modify *m);
void sc_modify_remove_scratch(const struct sc_modify *m);

/* change_set.c. Only storing the source runs a job; otherwise each branch of the plan has the source's. */
struct sc_error *sc_modify_plan_changes(struct sc_modify *m, bool stores_source, const struct sc_logical **ret);
struct sc_error *sc_modify_store_changes(struct sc_modify *m);
/* For a DELETE whose condition uses only partition columns, the SC_ROW_FILE of each row that meets it; else NULL. */
struct sc_error *sc_modify_whole_files(struct sc_modify *m, const struct sc_logical **ret);

/* positions.c: both call remove_rows and set the counts. */
struct sc_error *sc_modify_remove_rows(struct sc_modify *m);
struct sc_error *sc_modify_remove_files(struct sc_modify *m, const struct sc_logical *rows);

#endif
