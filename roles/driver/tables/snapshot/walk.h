/* Finding and deleting the files of a table's directory. Threading and memory are those of tables/provider.h. */
#ifndef SC_SNAPSHOT_WALK_H
#define SC_SNAPSHOT_WALK_H

#include "select.h"

/* Begins the name of a directory for one statement's temporary files. Readers take it as hidden; a walk does not. */
#define SC_TABLE_SCRATCH_PREFIX "_sparkc_scratch-"

struct sc_table_walker {
    struct sc_arena *a;
    const struct sc_storage *storage;
    const struct sc_cancel *cancel;
    /* For a name that begins with a dot or an underscore: is it the table's all the same? May be NULL. */
    bool (*is_own)(const void *table, struct sc_str name);
    const void *table;
};

struct sc_table_entries {
    SC_VEC(struct sc_file_info) found; /* files, and the empty directories of a file system */
    uint64_t n_directories;            /* that were searched */
};

/* What lies below a directory of the table, without hidden names, symbolic links, and Delta or Iceberg tables. */
struct sc_error *sc_table_walk(const struct sc_table_walker *w, struct sc_str directory, struct sc_table_entries *ret);
/* With Hadoop's checksum files. */
struct sc_error *sc_table_delete_entries(struct sc_arena *a, const struct sc_storage *s,
                                         const struct sc_table_entries *entries);
struct sc_error *sc_table_delete_files(const struct sc_storage *s, struct sc_texts paths); /* of one store */
/* After a commit that has surely failed: deletes its files, also if the statement is cancelled. If the table was to be
 * new, `own_directories` are its root and those directly below that, the root last; they and the files' directories
 * go if they are empty. An existing table's stay, since other writers may be about to use them. */
void sc_table_discard(struct sc_run *x, const struct sc_storage *s, struct sc_texts files,
                      struct sc_texts own_directories);

#endif
