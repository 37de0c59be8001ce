/* The text of a bzip2 file from a split's first block on. One thread.
 *
 * A split owns the blocks whose magic number begins in its bytes, at any bit. Reading goes on into later blocks and
 * streams, for the split's last line. No byte of a block is returned before its checksum has been verified.
 *
 * What looks like a block but cannot be decoded is passed over at a split's start, since compressed data may contain
 * the magic number. If it is a damaged block, the owner of the block before it fails, provided that every owner reads
 * past its end. */
#ifndef SC_FORMATS_BZIP2_SPLIT_H
#define SC_FORMATS_BZIP2_SPLIT_H

#include "roles/common/formats/scan/files.h"

struct sc_bzip2_split;

/* Borrows env and file. A split without a block has no text. Errors are as below. */
struct sc_error *sc_bzip2_split_open(const struct sc_reader_env *env, const struct sc_table_file *file, uint64_t off,
                                     uint64_t len, struct sc_bzip2_split **ret);
/* Up to n > 0 bytes of a single block; *ret_n is 0 only at the end of the file. Fails with FILE_CORRUPT if the file is
 * damaged or truncated, with the errors of storage, or when cancelled; only closing may follow. */
struct sc_error *sc_bzip2_split_read(struct sc_bzip2_split *s, void *buf, size_t n, size_t *ret_n);
/* Were the last bytes those of another split's block? */
bool sc_bzip2_split_is_past_end(const struct sc_bzip2_split *s);
void sc_bzip2_split_close(struct sc_bzip2_split *s); /* NULL is fine */

#endif
