/* What a table's log says of one data file, as the payload of that file's splits. Any thread. */
#ifndef SC_SNAPSHOT_ENTRY_H
#define SC_SNAPSHOT_ENTRY_H

#include "deletion_vector.h"

struct sc_delete_file { /* with the columns file_path and pos, sorted by both */
    struct sc_str path, format;
    uint64_t size; /* bytes */
};

struct sc_position_deletes { /* Iceberg's delete files that may name rows of one data file; zeroed: there are none */
    struct sc_str data_path; /* as they spell it */
    struct sc_delete_file *files;
    uint32_t n_files;
};

struct sc_file_entry {
    /* If not 0, the file was split without its footer: `off` and `len` are shares of this number, and a split has the
     * row groups or stripes whose middles lie in its share of the rows. Avro's splits are always bytes. */
    uint64_t span;
    bool is_counted; /* the scan needs nothing of the file but the split's `rows`, which is exact */
    struct sc_deletion_vector deleted;
    struct sc_deletion_vector selected; /* if there is one, all other rows count as deleted */
    struct sc_str bounds;               /* of sc_file_entry_put_bounds */
    struct sc_str position_deletes;     /* of sc_position_deletes_encode */
    uint64_t rows;                      /* with the deleted ones, for a format whose files do not state them; else 0 */
};

static inline bool sc_file_entry_keeps_bounds(const struct sc_type *type) {
    return sc_phys_of(type) >= SC_P_I8 && sc_phys_of(type) <= SC_P_I64;
}
/* `column` is an ordinal in the table, and has such a type. */
void sc_file_entry_put_bounds(struct sc_buf *bounds, uint32_t column, const struct sc_col_stats *stats);
/* Zeroed if it has none of that column. `nulls` is known only if it is 0. */
struct sc_col_stats sc_file_entry_bounds(const struct sc_file_entry *entry, uint32_t column);

void sc_file_entry_encode(struct sc_buf *b, const struct sc_file_entry *entry);
/* The result borrows from the split, and is zeroed for one without a payload. */
struct sc_error *sc_file_entry_of(const struct sc_split *split, struct sc_file_entry *ret);

/* A payload in `a` that can replace the split's and has its vectors inline. *ret is unchanged if they are large, or if
 * there are none. Its position delete files are fetched too (sc_delete_file_fetch). */
struct sc_error *sc_file_entry_fetch(struct sc_arena *a, const struct sc_reader_env *env, const struct sc_split *split,
                                     struct sc_str *ret);

static inline bool sc_file_entry_deletes(const struct sc_file_entry *entry) {
    return entry->deleted.location.n || entry->selected.location.n || entry->position_deletes.n;
}
/* A bit for each of the file's rows, set if it must not be read. The caller frees it. */
struct sc_error *sc_file_entry_deleted_rows(const struct sc_reader_env *env, const struct sc_file_entry *entry,
                                            struct sc_str data_path, uint64_t rows, uint64_t **ret);

#endif
