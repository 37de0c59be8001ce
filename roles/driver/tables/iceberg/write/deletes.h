/* Delete files, which the driver writes from bitmaps with a bit for each row of a data file. It follows transaction.h.
 * https://iceberg.apache.org/puffin-spec/ */
#ifndef SC_ICEBERG_DELETES_H
#define SC_ICEBERG_DELETES_H

#include "roles/driver/tables/snapshot/removals.h"
#include "transaction.h"

struct sc_iceberg_puffin {        /* the file of deletion vectors that is being filled; zeroed at first */
    struct sc_buf content, blobs; /* the latter is their list in the footer */
    struct sc_iceberg_path path;
    SC_VEC(struct sc_iceberg_entry *) entries; /* which get its size */
};

/* Stores a vector of the task's deleted rows, and gives its entry, which is complete after the next flush. */
struct sc_error *sc_iceberg_add_vector(struct sc_iceberg_transaction *t, struct sc_iceberg_puffin *p,
                                       const struct sc_iceberg_task *task, struct sc_deletion_vector *v,
                                       const struct sc_iceberg_entry **ret);
/* Frees the buffers, also if it fails. */
struct sc_error *sc_iceberg_flush_vectors(struct sc_iceberg_transaction *t, struct sc_iceberg_puffin *p);

/* sc_removals_add_earlier, for files that are tasks of this table. */
struct sc_error *sc_iceberg_add_earlier_deletes(const struct sc_iceberg_transaction *t, struct sc_removals *r);
/* Gives each task a delete file with its bits, which include those earlier ones, and removes the files that were only
 * for that task. */
struct sc_error *sc_iceberg_mask(struct sc_iceberg_transaction *t, struct sc_iceberg_puffin *p, struct sc_removals *r);
/* As an inline vector, whose bytes are in `to`. */
struct sc_error *sc_iceberg_encode_rows(const struct sc_iceberg_task *task, const uint64_t *bits, struct sc_buf *to,
                                        struct sc_deletion_vector *ret);

#endif
