/* A partition of a merged output (merge.h) is a series of frames, one for each map that has rows there, by rising map:
 *
 *     varint map   varint attempt   varint length   u16 check of these three   the map's blocks, as it wrote them
 *
 * Functions may block and be called from any thread. */
#ifndef SC_SHUFFLE_FRAMES_H
#define SC_SHUFFLE_FRAMES_H

#include "base/buf.h"

struct sc_shuffle_frame {
    uint32_t map, attempt;
    uint64_t offset, length; /* of its blocks */
};

void sc_frame_put_header(struct sc_buf *b, uint32_t map, uint32_t attempt, uint64_t length);

/* Reads the headers in bytes [at, end) of `mem`, or of `fd` if that is NULL. The rest starts zeroed. */
struct sc_frame_scanner {
    const unsigned char *mem;
    int fd;
    uint64_t at, end;
    uint64_t window_at, window_end;
    unsigned char window[8192];
};
/* To be called while at < end. NULL, or in a few constant words what is wrong. */
const char *sc_frame_scan(struct sc_frame_scanner *s, struct sc_shuffle_frame *ret);

/* Narrows the range of one partition in a file to the frames of the maps [from, to). Returns as sc_frame_scan. */
const char *sc_frames_narrow(int fd, uint32_t from, uint32_t to, uint64_t *offset, uint64_t *length);

#endif
