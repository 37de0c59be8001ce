/* Private to the directory. What is read borrows the value's bytes and lies in `a`; only memory can be lacking. */
#ifndef SC_METASTORE_HIVE_STRUCTS_H
#define SC_METASTORE_HIVE_STRUCTS_H

#include "net/thrift/value.h"
#include "roles/driver/metastore/objects.h"

/* Each appends to *ret, or fills it. */
struct sc_error *sc_hive_read_names(struct sc_arena *a, struct sc_thrift_value list, struct sc_metastore_names *ret);
struct sc_error *sc_hive_read_database(struct sc_arena *a, struct sc_thrift_value value,
                                       struct sc_metastore_database *ret);
struct sc_error *sc_hive_read_table(struct sc_arena *a, struct sc_thrift_value value, struct sc_metastore_table *ret);
struct sc_error *sc_hive_read_partition(struct sc_arena *a, struct sc_thrift_value value,
                                        struct sc_metastore_partition *ret);

/* `id` is that of a field, or SC_THRIFT_ELEMENT. `owner` counts for an object without an origin. */
void sc_hive_put_names(struct sc_buf *b, int16_t id, const struct sc_str *names, size_t n);
void sc_hive_put_parameters(struct sc_buf *b, int16_t id, const struct sc_parameters *parameters);
void sc_hive_put_database(struct sc_buf *b, int16_t id, const struct sc_metastore_database *d, const char *owner);
void sc_hive_put_table(struct sc_buf *b, int16_t id, const struct sc_metastore_table *t, const char *owner);
void sc_hive_put_partition(struct sc_buf *b, int16_t id, const struct sc_metastore_table *t,
                           const struct sc_metastore_partition *p);

#endif
