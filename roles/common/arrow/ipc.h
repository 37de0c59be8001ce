/* Arrow's IPC stream format, both ways, with the type mapping of Spark's Arrow conversion.
 * One thread at a time for each writer and reader. */
#ifndef SC_ARROW_IPC_H
#define SC_ARROW_IPC_H

#include "base/buf.h"
#include "roles/common/column/vector.h"

struct sc_ipc_options {
    const char *time_zone; /* of TIMESTAMP columns; NULL: UTC */
    bool large_types;      /* strings and binary values with 64-bit offsets */
};

struct sc_ipc_writer;
/* `schema` must outlive the writer. */
struct sc_error *sc_ipc_writer_new(const struct sc_schema *schema, const struct sc_ipc_options *o,
                                   struct sc_ipc_writer **ret);
void sc_ipc_writer_free(struct sc_ipc_writer *w); /* NULL is fine */
/* Copies the selected rows into the record batch that is being built. */
struct sc_error *sc_ipc_writer_add(struct sc_ipc_writer *w, const struct sc_batch *b);
uint64_t sc_ipc_writer_rows(const struct sc_ipc_writer *w);
size_t sc_ipc_writer_bytes(const struct sc_ipc_writer *w);
/* Appends a complete stream (schema, that one record batch even if it has no rows, end marker) and starts a new batch.
 */
struct sc_error *sc_ipc_writer_flush(struct sc_ipc_writer *w, struct sc_buf *out);

struct sc_ipc_reader;
/* `stream` is untrusted, and is borrowed until the reader is freed. */
struct sc_error *sc_ipc_reader_new(struct sc_str stream, struct sc_ipc_reader **ret);
void sc_ipc_reader_free(struct sc_ipc_reader *r); /* NULL is fine */
const struct sc_schema *sc_ipc_reader_schema(const struct sc_ipc_reader *r);
/* At most SC_BATCH_ROWS rows, valid until the next call; *ret is NULL at the end. */
struct sc_error *sc_ipc_reader_next(struct sc_ipc_reader *r, const struct sc_batch **ret);
/* The same with at most `rows` rows, which is at least 1. */
struct sc_error *sc_ipc_reader_take(struct sc_ipc_reader *r, uint32_t rows, const struct sc_batch **ret);
/* Are values of the type `from`, as a reader gives them, valid for `to` as they are, nulls aside? */
bool sc_ipc_has_same_values(const struct sc_type *from, const struct sc_type *to);

#endif
