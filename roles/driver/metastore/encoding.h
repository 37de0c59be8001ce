/* A metastore's objects as bytes, without their origins. What is decoded borrows the bytes, and has its arrays in `a`.
 * Malformed bytes and lack of memory both fail the reader. */
#ifndef SC_METASTORE_ENCODING_H
#define SC_METASTORE_ENCODING_H

#include "base/buf.h"
#include "objects.h"

void sc_metastore_put_names(struct sc_buf *b, const struct sc_metastore_names *names);
void sc_metastore_put_database(struct sc_buf *b, const struct sc_metastore_database *d);
void sc_metastore_put_table(struct sc_buf *b, const struct sc_metastore_table *t);
void sc_metastore_put_partition(struct sc_buf *b, const struct sc_metastore_partition *p);

void sc_metastore_get_database(struct sc_arena *a, struct sc_reader *r, struct sc_metastore_database *ret);
void sc_metastore_get_table(struct sc_arena *a, struct sc_reader *r, struct sc_metastore_table *ret);
void sc_metastore_get_partition(struct sc_arena *a, struct sc_reader *r, struct sc_metastore_partition *ret);

#endif
