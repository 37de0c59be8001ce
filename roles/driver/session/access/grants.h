/* The owners of securables and the privileges on them. They are kept by name, so they serve every kind of catalog, in
 * one local file that several processes may share. tests/compat/FORMATS.md has its layout. Any thread.
 *
 * A principal is the name of a user or of a group. */
#ifndef SC_ACCESS_GRANTS_H
#define SC_ACCESS_GRANTS_H

#include "base/map.h"
#include "roles/driver/catalog/catalog.h"
#include "roles/driver/commit/lock.h"
#include "roles/driver/compiler/privileges.h"

struct sc_grant_entry {
    struct sc_str owner;      /* empty: none is known */
    int64_t revision;         /* changes whenever a view or function is defined */
    struct sc_map privileges; /* by principal, to an unsigned set */
};

/* A snapshot, which is counted. Only an editor changes one. */
struct sc_grants {
    struct sc_shared shared;
    uint64_t version;                          /* differs between the snapshots of a process */
    struct sc_map entries[SC_SECURABLE_COUNT]; /* by the name of an sc_permit */
    struct sc_map groups; /* by user, to a string as sc_users_groups has it: the last that are known of owners */
};

/* FILE_CORRUPT or UNSUPPORTED_FEATURE names `path`. `to` is empty. */
struct sc_error *sc_grants_decode(struct sc_str text, const char *path, struct sc_grants *to);

static inline unsigned sc_grant_privileges(const struct sc_grant_entry *e, struct sc_str principal) {
    const unsigned *set = sc_map_get(&e->privileges, principal);
    return set ? *set : 0;
}

/* ---- for editors; all arguments are copied ---- */

/* Adds an empty one if there is none. NULL: out of memory. */
struct sc_grant_entry *sc_grants_entry(struct sc_grants *g, enum sc_securable securable, struct sc_str name);
struct sc_error *sc_grants_set(struct sc_grants *g, struct sc_grant_entry *e, struct sc_str principal, unsigned set);
struct sc_error *sc_grants_set_groups(struct sc_grants *g, struct sc_str user, struct sc_str groups);

/* ---- the file ---- */

struct sc_grants_file;

/* Touches no file. `path` is copied; NULL: there is no place for one, so nothing can be granted. */
struct sc_error *sc_grants_file_new(const char *path, struct sc_grants_file **ret);
void sc_grants_file_free(struct sc_grants_file *f); /* NULL is fine */
bool sc_grants_file_exists(const struct sc_grants_file *f);
/* The name of the process's operating system user. */
struct sc_str sc_grants_administrator(struct sc_grants_file *f);

/* What the file has now, for the cost of a stat if it is unchanged; `hold` holds it. Without a file, everybody may use
 * spark_catalog and its schema `default`, and nothing in them. */
struct sc_error *sc_grants_read(struct sc_grants_file *f, struct sc_hold *hold, const struct sc_grants **ret);

typedef struct sc_error *sc_grants_editor(struct sc_grants *g, const void *arg);
/* Lets `edit` change a fresh copy under the file's lock, and replaces the file durably unless that fails. The locker's
 * storage is not used. */
struct sc_error *sc_grants_edit(struct sc_grants_file *f, struct sc_locker locker, sc_grants_editor *edit,
                                const void *arg);

#endif
