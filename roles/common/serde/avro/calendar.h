/* The calendar of Avro's dates and timestamps (../rebase.h). Spark records it in a file's header; for other files and
 * for from_avro the option datetimeRebaseMode decides. TIMESTAMP_NTZ is never rebased: Spark 2 did not have it. */
#ifndef SC_AVRO_CALENDAR_H
#define SC_AVRO_CALENDAR_H

#include "roles/common/column/vector.h"
#include "roles/common/serde/rebase.h"

#define SC_AVRO_REBASE_OPTION "datetimeRebaseMode"
#define SC_AVRO_REBASE_IN_READ "spark.sql.avro.datetimeRebaseModeInRead"
#define SC_AVRO_REBASE_IN_WRITE "spark.sql.avro.datetimeRebaseModeInWrite" /* passed as an option */

struct sc_avro_calendar {
    uint8_t mode; /* enum sc_rebase_mode */
    bool writing;
    const struct sc_zone *zone;
};

/* What Spark adds to a file's header; all empty for other writers. */
struct sc_avro_origin {
    struct sc_str spark_version, zone;
    bool is_hybrid; /* Spark 3 or later wrote it with the rebase mode LEGACY */
};

/* `origin` NULL: for writing. `time_zone` is the session's, NULL for UTC. The zone lives in `a`. */
struct sc_error *sc_avro_calendar_of(struct sc_arena *a, const struct sc_avro_origin *origin,
                                     const struct sc_option *options, uint32_t n_options, const char *time_zone,
                                     struct sc_avro_calendar *ret);

/* Rebases one DATE or TIMESTAMP in place; `calendar` is a struct sc_avro_calendar. READ_ANCIENT or WRITE_ANCIENT under
 * the mode EXCEPTION. */
struct sc_error *sc_avro_rebase(const void *calendar, const struct sc_type *type, int64_t *value);

/* The same for all dates and timestamps in a vector of a builder (build.h), at any depth. */
struct sc_error *sc_avro_rebase_vector(const struct sc_avro_calendar *c, const struct sc_vec *v, uint32_t rows);

#endif
