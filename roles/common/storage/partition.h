/* Folders of partitioned tables, as Hive names them: day=2024-01-01/city=New%20York. A null and an empty string are
 * __HIVE_DEFAULT_PARTITION__. */
#ifndef SC_STORAGE_PARTITION_H
#define SC_STORAGE_PARTITION_H

#include "base/arena.h"
#include "base/buf.h"

#define SC_PARTITION_NULL "__HIVE_DEFAULT_PARTITION__"

/* Appends name=value, with what cannot stand in a file's name as %XX; value.p NULL: null. */
void sc_partition_put(struct sc_buf *b, struct sc_str name, struct sc_str value);
/* Takes a folder's name apart. False when it is none of a partition. value.p is NULL for null; both are in `a`, or NULL with *ret_no_memory. */
bool sc_partition_parse(struct sc_arena *a, struct sc_str folder, struct sc_str *name, struct sc_str *value, bool *ret_no_memory);
/* The directory for a new partition "a=1/b=2" of the table at `table`, relative to that. It is the name itself, except
 * that on Azure, which would drop a dot at the end of a value, that dot is %2E. In `a`; .p NULL: out of memory. */
struct sc_str sc_partition_location(struct sc_arena *a, struct sc_str table, struct sc_str name);
/* The end of a file's path from its partition directories on, such as /a=1/part-0: what stays when its table moves. */
struct sc_str sc_partition_file_key(struct sc_str path);

#endif
