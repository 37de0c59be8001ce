/* Time zones from the system's tzdata (TZif, RFC 8536), and fixed offsets as Java writes them: Z, UTC+1, +05:30.
 * A zone is immutable and lives in the arena it was loaded into; UTC is NULL. */
#ifndef SC_EXPR_ZONE_H
#define SC_EXPR_ZONE_H

#include "base/calendar.h"
#include "base/error.h"

struct sc_zone;

/* INVALID_ARGUMENT when there is no such zone. A NULL or empty name is UTC. */
struct sc_error *sc_zone_load(struct sc_arena *a, struct sc_str name, const struct sc_zone **ret);

/* Seconds that local time is ahead of UTC at a moment. With a span given, the answer holds for from_s <= utc < to_s:
 * loops over a column look up once for many rows. */
struct sc_zone_span {
    int64_t from_s, to_s;
    int32_t offset_s;
};
struct sc_zone_span sc_zone_at(const struct sc_zone *z, int64_t utc_s);

/* z, or NULL if its offset is always 0, as that of Etc/UTC: for callers that need no name. */
const struct sc_zone *sc_zone_unless_utc(const struct sc_zone *z);

const char *sc_zone_id(const struct sc_zone *z); /* as it was asked for */
struct sc_zone_name {
    const char *std, *summer; /* abbreviations of today; "" when tzdata has none of letters */
    int32_t std_s;            /* seconds that standard time is ahead of UTC */
    bool is_summer;           /* then, daylight saving time counts */
};
struct sc_zone_name sc_zone_name_at(const struct sc_zone *z, int64_t utc_s);

/* Wall clock to moment, microseconds. In a gap the clock is moved on by the gap; of two moments the earlier counts
 * (java.time's rule, so Spark's). */
int64_t sc_zone_to_utc_(const struct sc_zone *z, int64_t local_us);
static inline int64_t sc_zone_to_utc(const struct sc_zone *z, int64_t local_us) { return z ? sc_zone_to_utc_(z, local_us) : local_us; }

/* *span is zeroed, or that of the last call for this zone. */
static inline int64_t sc_zone_to_local_in(const struct sc_zone *z, struct sc_zone_span *span, int64_t utc_us) {
    if (!z) return utc_us;
    const int64_t s = sc_floor_div(utc_us, 1000000);
    if (s < span->from_s || s >= span->to_s) *span = sc_zone_at(z, s);
    return (int64_t)((uint64_t)utc_us + (uint64_t)(span->offset_s * INT64_C(1000000)));
}
static inline int64_t sc_zone_to_local(const struct sc_zone *z, int64_t utc_us) { return sc_zone_to_local_in(z, &(struct sc_zone_span){0}, utc_us); }

/* Zones that texts name, kept while a column is read. Zeroed to begin with; one thread. */
struct sc_zone_cache_entry {
    struct sc_str name;
    const struct sc_zone *zone;
    bool known;
};
struct sc_zone_cache {
    struct sc_arena mem;
    uint32_t n;
    struct sc_zone_cache_entry entries[64];
};
/* False when there is no such zone. *ret holds until the next call. */
bool sc_zone_cache_get(struct sc_zone_cache *c, struct sc_str name, const struct sc_zone **ret);
void sc_zone_cache_free(struct sc_zone_cache *c);

#endif
