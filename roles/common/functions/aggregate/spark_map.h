/* Private: the order in which Spark's OpenHashMap gives its keys. mode() shows it: of equally frequent values the first one counts. */
#ifndef SC_EXPR_SPARK_MAP_H
#define SC_EXPR_SPARK_MAP_H

#include "base/buf.h"
#include "roles/common/column/vector.h"

/* Java's hashCode of a value that is not null, as Spark keeps it in maps. It is wrong if scratch->failed: out of memory. */
uint32_t sc_java_hash(const struct sc_vec *v, uint32_t row, struct sc_buf *scratch);
/* Keys by their hashes in the order in which they came; place[i]: where key i stands. False when memory is exhausted. */
bool sc_spark_map_places(struct sc_arena *a, const uint32_t *hashes, uint32_t n, uint32_t *places);
/* The hash of a value that is not null in collect_set's table, which is Scala's mutable.HashSet. */
uint32_t sc_scala_hash(const struct sc_vec *v, uint32_t row, struct sc_buf *scratch);
/* Such a table with n keys gives them in the ascending order of this. */
uint64_t sc_scala_set_rank(uint32_t hash, uint32_t n);
/* The slot that a key with this sc_java_hash wants in such a table of Scala 2.12, and so of Spark 3.5. */
uint32_t sc_scala12_set_slot(uint32_t hash, uint32_t n);

#endif
