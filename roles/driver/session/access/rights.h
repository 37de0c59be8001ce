/* What the user of a statement may do. Threading and memory are those of ../run.h. A check that fails returns
 * PERMISSION_DENIED, which says what to grant. */
#ifndef SC_ACCESS_RIGHTS_H
#define SC_ACCESS_RIGHTS_H

#include "grants.h"
#include "keys.h"
#include "roles/driver/session/catalogs.h"

/* For sc_run_begin: sets x->rights, unless the user is an administrator, from the grants as they are now. */
struct sc_error *sc_run_load_rights(struct sc_run *x);
/* The name under which the user owns things: the administrator's, if it is not verified. */
struct sc_str sc_run_principal(const struct sc_run *x);
/* Is the user that principal, or a member of it? */
bool sc_run_acts_as(const struct sc_run *x, struct sc_str principal);

/* A permit for what has this name, which begins with its catalog. */
struct sc_error *sc_permit_of(struct sc_arena *a, enum sc_privilege privilege, enum sc_securable securable,
                              struct sc_name_parts name, struct sc_permit *ret);
struct sc_error *sc_permit_of_table(struct sc_arena *a, enum sc_privilege privilege, const struct sc_table *t,
                                    struct sc_permit *ret);
/* For a schema, or for the catalog if it is the root. */
struct sc_error *sc_permit_of_namespace(struct sc_arena *a, enum sc_privilege privilege, const struct sc_namespace *ns,
                                        struct sc_permit *ret);
/* The catalog or schema that directly contains it, or else the server. The name is borrowed from p's. */
struct sc_permit sc_permit_parent(struct sc_permit p);

/* ---- checks ---- */

/* Also of USE CATALOG and USE SCHEMA on what contains the securable. */
struct sc_error *sc_run_check(const struct sc_run *x, const struct sc_permit *p);
/* `purpose` is as in sc_permit. */
struct sc_error *sc_run_check_server(const struct sc_run *x, enum sc_privilege privilege, const char *purpose);
struct sc_error *sc_run_check_keys(const struct sc_run *x, enum sc_key_kind kind, const struct sc_option *v,
                                   uint32_t n);
struct sc_error *sc_run_check_table(const struct sc_run *x, enum sc_privilege privilege, const struct sc_table *t);
struct sc_error *sc_run_check_namespace(const struct sc_run *x, const struct sc_namespace *ns); /* its use */
/* Before a table, a view or a function is read for a request of the analyzer, in the name of its definer. Sets the
 * fact's permit and definer. `t` NULL: the request is for a path. */
struct sc_error *sc_run_admit_table(const struct sc_run *x, const struct sc_table *t, struct sc_fact *fact);
struct sc_error *sc_run_admit_routine(const struct sc_run *x, struct sc_fact *fact);

/* For listings. False also when it runs out of memory. `name` begins with the catalog. */
bool sc_run_may_see(const struct sc_run *x, enum sc_securable securable, struct sc_name_parts name);

/* The owner that the grants file has; *ret stays as it is if it has none. */
struct sc_error *sc_run_owner(struct sc_run *x, const struct sc_permit *of, struct sc_str *ret);

#endif
