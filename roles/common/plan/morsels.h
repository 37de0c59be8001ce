/* How ranges and literal rows are cut into morsels. These are their partitions where they are pinned, so planner and
 * executor must agree. */
#ifndef SC_PLAN_MORSELS_H
#define SC_PLAN_MORSELS_H

#include "roles/common/column/vector.h"

#define SC_ROW_IDS_PER_PARTITION ((int64_t)1 << 33) /* of monotonically_increasing_id() */
#define SC_VALUES_MORSEL_ROWS ((uint64_t)1 << 16)
#define SC_RANGE_MORSEL_ROWS ((uint64_t)1 << 18)
#define SC_RANGE_MORSELS_MAX 65536u /* unless their number is stated; beyond it they grow */

static inline uint32_t sc_values_morsels(uint64_t rows) {
    return rows ? (uint32_t)((rows - 1) / SC_VALUES_MORSEL_ROWS + 1) : 0;
}

static inline uint64_t sc_range_count(int64_t start, int64_t end, int64_t step) {
    if (!step || (step > 0 ? start >= end : start <= end))
        return 0;
    return (uint64_t)(((sc_i128)end - start - (step > 0 ? 1 : -1)) / step) + 1;
}

static inline uint64_t sc_range_morsel_rows(uint64_t rows) {
    return SC_MAX(SC_RANGE_MORSEL_ROWS, rows / SC_RANGE_MORSELS_MAX + 1);
}

/* `stated`: the partitions that the program specifies, or 0. */
static inline uint32_t sc_range_morsels(uint64_t rows, uint32_t stated) {
    return stated || !rows ? stated : (uint32_t)((rows - 1) / sc_range_morsel_rows(rows) + 1);
}

/* The rows before a morsel. Stated partitions have Spark's bounds. */
static inline uint64_t sc_range_morsel_start(uint64_t rows, uint32_t stated, uint64_t morsel) {
    sc_i128 start = stated ? (sc_i128)rows * morsel / stated : (sc_i128)sc_range_morsel_rows(rows) * morsel;
    return (uint64_t)SC_MIN(start, (sc_i128)rows);
}

#endif
