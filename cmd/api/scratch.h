/* Folders of this process below those of spark.local.dir. Each is locked while its process lives, so that what one leaves that was
 * killed can be told from what is in use, and goes when the next one ends. */
#ifndef SC_CMD_SCRATCH_H
#define SC_CMD_SCRATCH_H

#include "base/error.h"

struct sc_scratch {
    const char *parent, *path; /* borrowed; the arena's */
    int lock;                  /* -1: none, and nothing to remove */
};

/* New, for its owner only: in a folder that all may write to, one with a name known beforehand could be another user's. */
struct sc_error *sc_scratch_make(struct sc_arena *a, const char *parent, struct sc_scratch *ret);
/* Removes it. `others` too: what dead processes of this user have left beside it. */
void sc_scratch_remove(struct sc_scratch *s, bool others);

#endif
