/* Tables and plans as the objects of a statement's effects. The rules are those of session/recording.h. */
#ifndef SC_TABLES_OBJECTS_H
#define SC_TABLES_OBJECTS_H

#include "roles/driver/session/catalogs.h"
#include "roles/driver/session/recording.h"

/* It borrows the options of t, which may be a view or have no name. */
struct sc_data_object sc_object_of_table(struct sc_run *x, const struct sc_table *t);
/* Of anything in a namespace, whether or not it exists; of the namespace itself if `name` is empty. */
struct sc_data_object sc_object_in(struct sc_run *x, enum sc_object_kind kind, const struct sc_namespace *ns,
                                   struct sc_str name);
/* sc_change_begin and sc_change_describe; sc_change_end must follow a success. */
SC_NODISCARD struct sc_error *sc_change_begin_table(struct sc_run *x, enum sc_change_operation operation,
                                                    const struct sc_table *t);
void sc_change_describe_table(struct sc_run *x, const struct sc_table *t);

/* What an analyzed plan reads, with its subqueries, and the views that the statement has looked up. */
void sc_run_note_reads(struct sc_run *x, const struct sc_logical *plan);

#endif
