/* Private to the directory. What is read borrows from the tree and lies in `a`; only memory can be lacking. */
#ifndef SC_METASTORE_GLUE_SHAPES_H
#define SC_METASTORE_GLUE_SHAPES_H

#include "base/json_writer.h"
#include "roles/common/serde/json/tree.h"
#include "roles/driver/metastore/objects.h"

struct sc_error *sc_glue_read_database(struct sc_arena *a, const struct sc_json_tree *json,
                                       struct sc_metastore_database *ret);
struct sc_error *sc_glue_read_table(struct sc_arena *a, const struct sc_json_tree *json,
                                    struct sc_metastore_table *ret);
struct sc_error *sc_glue_read_partition(struct sc_arena *a, const struct sc_json_tree *json,
                                        struct sc_metastore_partition *ret);

/* As the inputs of requests. `name` is as in base/json_writer.h, and `a` takes temporary data. */
void sc_glue_put_names(struct sc_buf *b, const char *name, const struct sc_metastore_names *names);
void sc_glue_put_database(struct sc_arena *a, struct sc_buf *b, const char *name,
                          const struct sc_metastore_database *d);
void sc_glue_put_table(struct sc_arena *a, struct sc_buf *b, const char *name, const struct sc_metastore_table *t);
void sc_glue_put_partition(struct sc_arena *a, struct sc_buf *b, const char *name,
                           const struct sc_metastore_partition *p);

#endif
