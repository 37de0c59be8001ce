/* The list of a stage's outputs that the driver sends to its readers, in the order of their first maps. A map without
 * rows is not in it, nor is one that is part of a merged output (merge.h). An entry takes one or two bytes, in varints:
 *
 *     storage * 4, plus 2 if maps were skipped, plus 1 if the attempt is not 0
 *     [the number of skipped maps]  [the attempt]  [if it is merged: last map - first map] */
#ifndef SC_SHUFFLE_LOCATIONS_H
#define SC_SHUFFLE_LOCATIONS_H

#include "base/buf.h"
#include "shuffle_files.h"

struct sc_location {
    uint32_t map, last_map, attempt;
    uint32_t storage; /* an index into the message's storages */
};

/* *next_map starts at 0. */
static inline void sc_location_put(struct sc_buf *b, uint32_t *next_map, struct sc_location l) {
    const uint32_t skipped = l.map - *next_map;
    sc_put_varint(b, (uint64_t)l.storage * 4 + (skipped ? 2U : 0U) + (l.attempt ? 1U : 0U));
    if (skipped)
        sc_put_varint(b, skipped);
    if (l.attempt)
        sc_put_varint(b, l.attempt);
    if (sc_shuffle_is_merged(l.attempt))
        sc_put_varint(b, l.last_map - l.map);
    *next_map = l.map + 1;
}

/* False: it is malformed, or names a map or storage beyond these counts. */
static inline bool sc_location_get(struct sc_reader *r, uint32_t *next_map, uint32_t n_maps, uint32_t n_storages,
                                   struct sc_location *ret) {
    const uint64_t head = sc_get_varint(r);
    const uint64_t skipped = head & 2 ? sc_get_varint(r) : 0;
    const uint64_t attempt = head & 1 ? sc_get_varint(r) : 0;
    const uint64_t span = sc_shuffle_is_merged((uint32_t)attempt) ? sc_get_varint(r) : 0;
    if (r->failed || head / 4 >= n_storages || attempt > UINT32_MAX || skipped >= n_maps - *next_map)
        return false;
    const uint32_t map = *next_map + (uint32_t)skipped;
    *ret = (struct sc_location){map, map + (uint32_t)span, (uint32_t)attempt, (uint32_t)(head / 4)};
    *next_map = map + 1;
    return span < n_maps - map;
}

#endif
