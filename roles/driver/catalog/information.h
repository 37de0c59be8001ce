/* information_schema: what the catalog holds, as the views of ISO/IEC 9075-11. Each is made when a statement names it, and its text
 * has the rows of that moment. Spark has no such schema, so SHOW SCHEMAS leaves it out, and one that a user creates hides it.
 * Private to the folder. */
#ifndef SC_CATALOG_INFORMATION_H
#define SC_CATALOG_INFORMATION_H

#include "catalog.h"

/* The view of that name, held by `hold`; *ret stays when there is none. Takes the catalog's lock. */
struct sc_error *sc_information_view(struct sc_catalog *c, const struct sc_scope *s, struct sc_hold *hold, struct sc_str name, const struct sc_table **ret);
/* All of them by name, without rows. */
struct sc_error *sc_information_views(struct sc_arena *a, struct sc_hold *hold, const struct sc_table ***ret, uint32_t *ret_n);

#endif
