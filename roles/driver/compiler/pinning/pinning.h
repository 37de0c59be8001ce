/* Pinned inputs. A layout is the partition of each row and its position there. That of a pinned input follows from its
 * plan, its data and the settings, and never from threads, tasks, optimizations or the operators above it.
 *
 * Both functions take an analyzed plan whose datasets are bound, and replace it by one in `a` with the same columns. */
#ifndef SC_COMPILER_PINNING_H
#define SC_COMPILER_PINNING_H

#include "roles/driver/compiler/compile.h"

/* Pins the input of every position-dependent expression and barrier stage, and gives aggregates that depend on row
 * order the positions of their rows. Stated partitions last as long as they do in Spark. */
struct sc_error *sc_pin_inputs(struct sc_arena *a, const struct sc_compile_env *env, const struct sc_logical **plan);
/* After that, for a plan that fills the cache of the analyzed plan `lineage`: pins its result too, if that is cheap or
 * if readers could not restore its order. *ret_partitions is the number of its partitions; 0: it is not pinned. */
struct sc_error *sc_pin_result(struct sc_arena *a, const struct sc_compile_env *env, const struct sc_logical *lineage,
                               const struct sc_logical **plan, uint32_t *ret_partitions);

#endif
