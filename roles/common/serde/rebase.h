/* Spark 2 and Hive count days in the hybrid calendar of java.util: Julian before 1582-10-15, and before 1900 with each zone's standard
 * offset of today. To rebase a value is to find the one that shows the same date and time of day in the other calendar.
 * Source: Spark's SQL migration guide for 3.0, and the options datetimeRebaseMode and int96RebaseMode of its Parquet source. */
#ifndef SC_FORMATS_REBASE_H
#define SC_FORMATS_REBASE_H

#include "roles/common/conf/option.h"
#include "roles/common/value/datetime/julian.h"
#include "roles/common/value/datetime/zone.h"

enum sc_rebase_mode { SC_REBASE_CORRECTED, SC_REBASE_LEGACY, SC_REBASE_EXCEPTION }; /* as it is; rebased; refused where they differ */

/* From an option; NULL: CORRECTED. INVALID_ARGUMENT for other words. */
struct sc_error *sc_rebase_mode_read(const struct sc_option *o, uint8_t *ret);

/* As sc_rebase_days. False: the result leaves 64 bits. */
bool sc_rebase_us(const struct sc_zone *zone, bool to_hybrid, int64_t *us);

#endif
