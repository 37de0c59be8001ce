/* In which calendar a file has its dates and timestamps (serde/rebase.h). Files of Spark's say it in their footer; for others the options do. */
#ifndef SC_PARQUET_CALENDAR_H
#define SC_PARQUET_CALENDAR_H

#include "roles/common/serde/rebase.h"
#include "meta.h"

#define SC_PQ_KEY_VERSION "org.apache.spark.version"
#define SC_PQ_KEY_ZONE "org.apache.spark.timeZone"
#define SC_PQ_KEY_HYBRID "org.apache.spark.legacyDateTime"
#define SC_PQ_KEY_HYBRID_INT96 "org.apache.spark.legacyINT96"

struct sc_pq_calendar { /* of one reader or writer */
    uint8_t mode[2];    /* enum sc_rebase_mode, by whether values are INT96 */
    bool writing;
    bool refused[2];    /* a value was, by EXCEPTION */
    bool has_nanos;     /* a timestamp was refused, since microseconds cannot hold it */
    const struct sc_zone *zone;
    const struct sc_zone *int96_zone; /* INT96 values are local times of this zone, as Impala writes them; NULL: UTC */
};

/* `m` NULL: for writing. `time_zone`: the session's, NULL for UTC. The zone lives in `a`. */
struct sc_error *sc_pq_calendar_of(struct sc_arena *a, const struct sc_pq_meta *m, const struct sc_option *options, uint32_t n_options, const char *time_zone,
                                   struct sc_pq_calendar *ret);
/* c, when it matters for a leaf that is seen as type t; else NULL. */
struct sc_pq_calendar *sc_pq_calendar_for(struct sc_pq_calendar *c, const struct sc_pq_node *leaf, const struct sc_type *t);
/* Rebases one value in place: an int32_t of days where `type` is SC_PQ_INT32, else an int64_t of microseconds. False: refused, or out of range. */
bool sc_pq_rebase(struct sc_pq_calendar *c, enum sc_pq_type type, void *value);
/* The error for a value that was refused in place of e, which it frees; e when none was. */
struct sc_error *sc_pq_calendar_error(const struct sc_pq_calendar *c, struct sc_error *e);

#endif
