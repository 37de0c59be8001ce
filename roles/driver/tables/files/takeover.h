/* The files of a plain table, for a table format that takes them over. Threading and memory are those of
 * tables/provider.h. */
#ifndef SC_FILES_TAKEOVER_H
#define SC_FILES_TAKEOVER_H

#include "roles/driver/tables/provider.h"

/* Has a column a DEFAULT? Then rows may have values that their files lack. */
bool sc_files_have_defaults(const struct sc_table *t);
/* The relation with all of t's files, also if a query would list them only as far as its filters need. It may be
 * sampled (files.h), and may borrow from *t. */
struct sc_error *sc_files_list_all(struct sc_run *x, const struct sc_table *t, const struct sc_relation **ret);

#endif
