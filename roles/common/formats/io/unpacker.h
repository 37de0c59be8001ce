/* Decompresses a stream whose bytes the owner reads. Once a stream has proved long, a thread of its own decompresses
 * the next megabyte while the owner parses the last. All calls are for the owner's thread, and so is `read`. */
#ifndef SC_FORMATS_UNPACKER_H
#define SC_FORMATS_UNPACKER_H

#include "pack.h"

struct sc_unpacker;

struct sc_unpacker_source {
    struct sc_error *(*read)(void *self, void *buf, size_t n, size_t *got); /* *got < n only at the end */
    void *self;
    struct sc_str path; /* for errors */
};

struct sc_error *sc_unpacker_open(enum sc_pack how, struct sc_unpacker **ret);
/* *got < n only at the end. FILE_CORRUPT if the stream is corrupt or truncated. */
struct sc_error *sc_unpacker_read(struct sc_unpacker *u, struct sc_unpacker_source from, void *buf, size_t n,
                                  size_t *got);
void sc_unpacker_close(struct sc_unpacker *u); /* NULL is fine */

#endif
