/* Iceberg's position delete files, as a split's payload names them. Any thread.
 * https://iceberg.apache.org/spec/#position-delete-files */
#ifndef SC_SNAPSHOT_POSITION_DELETES_H
#define SC_SNAPSHOT_POSITION_DELETES_H

#include "entry.h"

/* For sc_file_entry.position_deletes. Appends nothing if there are no files. */
void sc_position_deletes_encode(struct sc_buf *b, const struct sc_position_deletes *deletes);

/* Sets the bit of each position in `bits`, which has SC_BITS_WORDS(rows) words; those beyond the rows are ignored. A
 * missing or damaged file is DELETION_VECTOR: ignoreCorruptFiles and ignoreMissingFiles do not apply to it. */
struct sc_error *sc_position_deletes_read(const struct sc_reader_env *env, struct sc_str encoded, uint64_t rows,
                                          uint64_t *bits);

/* Has the storage fetch the end of a remote file, which is all of a small one, and keep it for the read that follows.
 * A failure is left for that read to report. */
void sc_delete_file_fetch(const struct sc_reader_env *env, const struct sc_delete_file *file);
void sc_position_deletes_fetch(const struct sc_reader_env *env, struct sc_str encoded); /* for each of its files */

/* `data_path` lasts for the call, and `position` is not negative. */
typedef struct sc_error *sc_position_visitor(void *arg, struct sc_str data_path, int64_t position);
/* Visits all rows of one delete file, whichever data files they name. The errors are the same. */
struct sc_error *sc_position_deletes_each(const struct sc_reader_env *env, const struct sc_delete_file *file,
                                          sc_position_visitor *visit, void *arg);

#endif
