/* Refuses a read or write that an unimplemented setting, option or property would affect (conf/security/uses.h).
 * Threading and memory are those of provider.h. */
#ifndef SC_TABLES_USES_H
#define SC_TABLES_USES_H

#include "provider.h"
#include "roles/common/conf/security/uses.h"

/* `options` are the statement's own. `action` is one more trait, such as "merge", or "". */
struct sc_error *sc_table_check_use(struct sc_run *x, enum sc_use_kind kind, const struct sc_table *t,
                                    struct sc_option_list options, const char *action);
/* The same for a DataFrame's reader, with the schema that it was given, which may be NULL. */
struct sc_error *sc_read_check_use(struct sc_run *x, const struct sc_table *t, const struct sc_type *schema);

#endif
