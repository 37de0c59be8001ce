/* What a command asks of a table format. Everything is borrowed; threading is that of provider.h. */
#ifndef SC_TABLES_CHANGE_H
#define SC_TABLES_CHANGE_H

#include "provider.h"
#include "roles/driver/session/catalogs.h"

enum sc_table_change_kind {
    SC_CHANGE_INSERT,   /* `insert`, whose values are cast. `create`, if set, has a layout that must be the table's */
    SC_CHANGE_SAVE,     /* the same without casts, and `create` defines the table if there is none */
    SC_CHANGE_CREATE,   /* `create`, which may replace the table, with `insert` for its query or `source` for LIKE */
    SC_CHANGE_CLONE,    /* `create` and `source`, whose options may name a version */
    SC_CHANGE_CONVERT,  /* `create` and `source` */
    SC_CHANGE_ROWS,     /* only within a format, for row_change.h */
    SC_CHANGE_MAINTAIN, /* `maintenance`; the format sets the statement's result */
    SC_CHANGE_ALTER,    /* `alter` */
    SC_CHANGE_TRUNCATE,
};

struct sc_json_tree;

struct sc_table_change {
    enum sc_table_change_kind kind;
    const struct sc_table *table; /* with its location and the options of its storage */
    const struct sc_ast_create *create;
    const struct sc_ast_insert *insert;
    const struct sc_ast_alter *alter;
    const struct sc_ast_maintenance *maintenance;
    const struct sc_table *source;
    enum sc_if_exists if_exists;
    bool is_of_dataframe;
    bool enters_catalog; /* `table` is stored with the commit; only CONVERT replaces an entry */
};

/* Refuses to write data files under an option of the change, or a table property, that asks to protect them or
 * for something else that is not implemented. */
struct sc_error *sc_table_change_check_protections(const struct sc_table_change *change, struct sc_str format,
                                                   const struct sc_json_tree *properties);

/* Runs the loop, whose clock, cancellation and bank it sets, and keeps the outcome in x->txn.outcome. The commit of a
 * new table creates the file `evidence`, so that after a crash the catalog agrees with it. *ret is the outcome in the
 * table's own files, which differs from the statement's if the catalog has not followed. */
struct sc_error *sc_table_change_commit(struct sc_run *x, const struct sc_table_change *change,
                                        struct sc_commit_loop loop, struct sc_str evidence,
                                        enum sc_commit_outcome *ret);

#endif
