/* The directories of Delta Lake and Iceberg tables. Their metadata says which files count, so reading them as plain
 * files gives wrong rows, and writing plain files there damages them. Any thread; `a` takes temporary data.
 *
 * A path belongs to such a table if it is its root or is below it through partition directories (k=v), patterns or the
 * format's own directories. Other subdirectories, where checkpoints are often kept, do not. */
#ifndef SC_STORAGE_TABLE_FORMATS_H
#define SC_STORAGE_TABLE_FORMATS_H

#include "base/warn.h"
#include "walk.h"

#define SC_DELTA_LOG_DIRECTORY "_delta_log"
#define SC_ICEBERG_METADATA_DIRECTORY "metadata"
#define SC_CATALOG_DIRECTORY "_catalog" /* in a warehouse */

/* For a file in the latter. The directory alone proves nothing: a saved ML model has one of that name. */
static inline bool sc_marks_iceberg_table(struct sc_str name) {
    return sc_str_ends(name, SC_STR(".metadata.json")) || sc_str_eqc(name, "version-hint.text");
}

/* DELTA_INVALID_FORMAT or ICEBERG_INVALID_FORMAT if `path`, which need not exist, belongs to one; or the storage's
 * error. A remote directory that may not be listed counts as plain. */
struct sc_error *sc_table_formats_check_write(struct sc_arena *a, const struct sc_storage *s, struct sc_str path);

/* Directories that a statement is about to remove or empty. They need not exist. */
struct sc_doomed {
    const struct sc_str *directories;
    size_t n;
    const struct sc_str *tables; /* those of them that belong to the tables that it is aimed at */
    size_t n_tables;
    const struct sc_listing *listings; /* recursive, one for each directory; NULL: the caller has none */
};

/* DIRECTORY_HAS_TABLE if another such table, or a warehouse's catalog, would go with them. It passes over what a
 * removal does not reach either: what is behind a link, or may not be listed. */
struct sc_error *sc_table_formats_check_removal(struct sc_arena *a, const struct sc_storage *s,
                                                const struct sc_doomed *doomed);

struct sc_table_root {
    const char *format; /* "delta" or "iceberg"; NULL: there is no such table */
    struct sc_str path;
};

/* Warns if `path`, which is read as Parquet, belongs to one, whose path then lies in `a` or in `path`. To save
 * requests, a remote root is recognized only if it has a `probe`. Fails only without memory: the read itself reports
 * what is wrong with the storage. */
struct sc_error *sc_table_formats_warn_of_read(struct sc_arena *a, const struct sc_storage *s,
                                               const struct sc_warner *w, struct sc_str path,
                                               const struct sc_probe *probe, struct sc_table_root *ret);

#endif
