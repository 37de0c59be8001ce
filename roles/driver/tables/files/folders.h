/* Private to the folder: which files a table has, and the columns that their folders tell (day=2024-01-01/…). */
#ifndef SC_CATALOG_FOLDERS_H
#define SC_CATALOG_FOLDERS_H

#include "base/remote.h"
#include "roles/driver/catalog/catalog.h"
#include "roles/driver/commit/lock.h"

struct sc_folders {
    uint32_t n;            /* columns */
    struct sc_field *fields;
    struct sc_str *texts;  /* n a file; p NULL: null */
    struct sc_str *partitions; /* a file: its partition's name where its path does not spell that, else empty. NULL: all are empty */
};

/* Lists a table's files in `a`, sorted by path, with absolute names, and takes their folders apart: options recursiveFileLookup, pathGlobFilter
 * and basePath count. With a `locker`, each of the table's paths is locked while it is listed. */
struct sc_error *sc_folders_list(struct sc_arena *a, const struct sc_scope *s, const struct sc_table *t, const struct sc_locker *locker,
                                 struct sc_file_info **files, uint32_t *n_files, struct sc_folders *ret);
/* The same for files below the table's path that are listed already, and sorted; those that its options exclude are dropped. */
struct sc_error *sc_folders_of_files(struct sc_arena *a, const struct sc_scope *s, const struct sc_table *t, struct sc_listing *files,
                                     struct sc_folders *ret);
/* The same for some of the files that sc_folders_list has given, in any order. */
struct sc_error *sc_folders_of_chosen(struct sc_arena *a, const struct sc_scope *s, const struct sc_table *t,
                                      const struct sc_listing *files, struct sc_folders *ret);
/* Sets the types of x's columns, from the table's declaration or else from the values of n_files files. */
struct sc_error *sc_folders_choose_types(struct sc_arena *a, const struct sc_scope *s, const struct sc_table *t, uint32_t n_files, struct sc_folders *x);
/* Adds the columns in folders to what is known of file `number`. */
struct sc_error *sc_folders_describe(struct sc_arena *a, const struct sc_scope *s, const struct sc_folders *x, uint32_t number, struct sc_file_facts *f);
/* Adds them to the table's schema, behind all others unless files have the column too; marks them in r->in_folders. */
struct sc_error *sc_folders_add(struct sc_arena *a, const struct sc_table *t, const struct sc_folders *x, struct sc_relation *r);

#endif
