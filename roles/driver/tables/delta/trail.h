/* Who has lately committed to a table. Every commit of sparkc carries this on in its commitInfo, so the newest commits
 * tell it without a further read. rivals.h says what it is for. */
#ifndef SC_DELTA_TRAIL_H
#define SC_DELTA_TRAIL_H

#include "log.h"

#define SC_DELTA_TRAIL_VERSIONS 32

struct sc_delta_trail {
    bool is_known; /* a commit was read, and not only a checkpoint */
    /* The newest commit of an engine that may not create commits atomically, as Spark; rival_ms 0: there is none. */
    int64_t rival_version, rival_ms;
    /* The newest commit of sparkc. sizes[i] are the bytes of version own_version - i, or 0 if it is not sparkc's. A
     * listing shows sizes for free, and unlike times and ETags they survive a copy of the table. */
    int64_t own_version;
    int64_t sizes[SC_DELTA_TRAIL_VERSIONS];
    uint64_t table_id; /* a hash; only from sc_delta_load_trail, and not stored */
};

bool sc_delta_is_own(const struct sc_json_tree *info); /* by a commitInfo, which may be NULL */
/* Adds what a commit's commitInfo tells, in any order of commits. Both may be NULL. */
void sc_delta_trail_add(struct sc_delta_trail *t, const struct sc_delta_commit *commit,
                        const struct sc_json_tree *info);
void sc_delta_trail_visit(struct sc_delta_trail *t, const struct sc_delta_visitor *v,
                          const struct sc_json_tree *action);
/* Adds a commit of sparkc by the member `sparkc` of an object. */
void sc_delta_trail_add_own(struct sc_delta_trail *t, int64_t version, int64_t size, const struct sc_json_tree *object);
void sc_delta_trail_merge(struct sc_delta_trail *t, const struct sc_delta_trail *other);
/* Makes `version`, which is after t->own_version, the newest own commit. */
void sc_delta_trail_extend(struct sc_delta_trail *t, int64_t version, int64_t size);
/* Writes the member `sparkc` for the commit `version`. */
void sc_delta_trail_put(struct sc_buf *b, const struct sc_delta_trail *t, int64_t version);

#endif
