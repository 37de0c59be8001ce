/* The file of a source's checkpoint that has the offset before its first batch. The offset log has only the ends of
 * batches, and `latest` means another version after a crash. It follows tables/source.h. */
#ifndef SC_STREAM_START_H
#define SC_STREAM_START_H

#include "roles/driver/tables/source.h"

/* Before the first batch is offered. */
struct sc_error *sc_delta_write_start(const struct sc_source_context *c, struct sc_str offset);
/* .p NULL: there is none, since Spark has planned that batch. */
struct sc_error *sc_delta_read_start(struct sc_run *x, const struct sc_source_context *c, struct sc_str *ret);

#endif
