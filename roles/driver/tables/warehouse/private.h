/* Private to the directory. Threading and memory are those of session/run.h. */
#ifndef SC_WAREHOUSE_PRIVATE_H
#define SC_WAREHOUSE_PRIVATE_H

#include "roles/driver/tables/define/define.h"

/* ---- those of sc_catalog_ops ---- */

struct sc_error *sc_warehouse_create_table(struct sc_run *x, const struct sc_namespace *ns,
                                           const struct sc_ast_create *c);
struct sc_error *sc_warehouse_alter_table(struct sc_run *x, const struct sc_namespace *ns, const struct sc_table *t,
                                          const struct sc_ast_statement *st, const char *operation);

/* ---- directories.c ---- */

/* For a managed table: the one of its name, or NAME-1 and so on if a table that was renamed has kept that. */
struct sc_error *sc_warehouse_directory(struct sc_run *x, struct sc_str schema, struct sc_str name, struct sc_str *ret);
/* Gives an EXTERNAL table without a location that directory. Spark would make it managed, and drop its files with it.
 */
struct sc_error *sc_warehouse_place_external(struct sc_run *x, struct sc_table *t);
/* Removes what a crash has left of a table that was being dropped, or that never came to be. */
struct sc_error *sc_warehouse_remove_leftovers(struct sc_run *x, struct sc_str directory);
/* Removes the directory if it holds nothing but that; *ret_occupied if it stays. */
struct sc_error *sc_warehouse_vacate(struct sc_run *x, struct sc_str directory, bool *ret_occupied);
/* Durably; `to` does not exist, and `from` need not. */
struct sc_error *sc_warehouse_move(struct sc_run *x, struct sc_str from, struct sc_str to);

/* ---- formats.c ---- */

/* t has the statement's name, format, path and options. The catalog had no table of that name. */
struct sc_error *sc_warehouse_create_in_format(struct sc_run *x, const struct sc_ast_create *c, struct sc_table *t);
/* Is this a DataFrame's writer that overwrites a table of plain files with one that has a table format? */
bool sc_warehouse_changes_format(struct sc_run *x, const struct sc_ast_create *c, const struct sc_table *old,
                                 const struct sc_table *t);
/* Then the new table is written under another name, so `old` stays whole if the query fails. */
struct sc_error *sc_warehouse_replace_files(struct sc_run *x, const struct sc_namespace *ns,
                                            const struct sc_ast_create *c, const struct sc_table *old,
                                            struct sc_table *t);
struct sc_error *sc_warehouse_relocate_in_format(struct sc_run *x, const struct sc_table *t, struct sc_str location);

/* ---- partitions.c ---- */

/* ADD, DROP, RENAME, SET LOCATION and RECOVER, with the catalog locked. */
struct sc_error *sc_warehouse_alter_partitions(struct sc_run *x, const struct sc_ast_alter *s, const struct sc_table *t,
                                               const char *operation);

#endif
