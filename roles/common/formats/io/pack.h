/* Compression of text files by their suffix, as Hadoop has it: .gz, .deflate, .zst, .bz2, and .snappy and .lz4 in Hadoop's blocks
 * (uncompressed length, then chunks with their compressed length, all big-endian). One thread. */
#ifndef SC_FORMATS_PACK_H
#define SC_FORMATS_PACK_H

#include "base/buf.h"
#include "base/error.h"

enum sc_pack { SC_PACK_NONE, SC_PACK_GZIP, SC_PACK_DEFLATE, SC_PACK_ZSTD, SC_PACK_BZIP2, SC_PACK_SNAPPY, SC_PACK_LZ4, SC_PACK_COUNT };

enum sc_pack sc_pack_of(struct sc_str path);
/* By the names that the option `compression` takes: none, uncompressed, gzip, … */
bool sc_pack_named(struct sc_str name, enum sc_pack *ret);
const char *sc_pack_suffix(enum sc_pack p); /* ".gz", or "" */

struct sc_unpack {
    enum sc_pack how;
    bool is_open; /* inside a frame, which must not end here */
    bool lacks_memory; /* bzip2: that, and no damage, is why the last step has failed */
    void *state;
};
struct sc_error *sc_unpack_open(enum sc_pack how, struct sc_unpack *ret);
/* One step: takes *n_in bytes or less, gives *n_out or less, and says how many. False when they are damaged. */
bool sc_unpack_step(struct sc_unpack *u, const unsigned char *in, size_t *n_in, unsigned char *out, size_t *n_out);
void sc_unpack_close(struct sc_unpack *u); /* zeroed is fine */

struct sc_packer {
    enum sc_pack how;
    void *state;
};
struct sc_error *sc_packer_open(enum sc_pack how, struct sc_packer *ret);
/* Appends to `out` what the bytes become; `last`: and all that is left. */
struct sc_error *sc_packer_put(struct sc_packer *p, const void *in, size_t n, bool last, struct sc_buf *out);
void sc_packer_close(struct sc_packer *p);

#endif
