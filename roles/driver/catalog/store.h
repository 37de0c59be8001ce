/* A catalog's description on disk: a file for each schema, table, view and function, replaced whole, so that a crash at any point leaves the old
 * or the new one. Private to the folder.
 *
 * Each is a record (../commit/record.h) of the object's members; docs/compatibility.md has the layout. A table has the mark "SCT3" if a column
 * has metadata or a user-defined type, else "SCT2", or "SCT1" without the members from `partitions.is_tracked` on; schemas and functions have "SCT1".
 *
 * Files are named by a hash of the names: those may hold anything. */
#ifndef SC_CATALOG_STORE_H
#define SC_CATALOG_STORE_H

#include "base/buf.h"
#include "transaction.h"

struct sc_store {
    const struct sc_storage *storage;
    char *folder;
};

/* Of the entry's file, in `a`; .p NULL: out of memory. */
struct sc_str sc_store_path(struct sc_arena *a, const struct sc_store *s, const struct sc_entry *e);
/* False if `path` is not that of an entry. */
bool sc_store_kind_of(struct sc_str path, enum sc_entry_kind *ret);

/* What sc_type_encode leaves out of a column: metadata and user-defined types, at every level. */
void sc_store_put_annotations(struct sc_buf *b, struct sc_str metadata, const struct sc_type *t);
/* `home` (relocation.h) may be empty, here and below: it is not known. */
void sc_store_encode(const struct sc_entry *e, struct sc_str home, struct sc_buf *body);
/* The name of a table's first option that holds a credential, or "LOCATION"; borrowed. Empty: the entry has none. */
struct sc_str sc_entry_secret(const struct sc_entry *e);
/* e->kind is set; the rest goes into `a` or refers to the body. FILE_CORRUPT names `path`. */
struct sc_error *sc_store_decode(struct sc_arena *a, struct sc_reader body, struct sc_str path, struct sc_entry *e, struct sc_str *ret_home);

/* Durably; an entry without a value removes its file. */
struct sc_error *sc_store_write(const struct sc_store *s, const struct sc_entry *e, struct sc_str home);
/* One with a value, to any path. */
struct sc_error *sc_store_write_file(const struct sc_storage *s, struct sc_str path, const struct sc_entry *e, struct sc_str home);
/* As sc_store_decode. PATH_NOT_FOUND. */
struct sc_error *sc_store_read(struct sc_arena *a, const struct sc_store *s, struct sc_str path, struct sc_entry *e, struct sc_str *ret_home);

#endif
