/* Blocks: batches as bytes, for shuffle files, spills of exchanges, results on the wire and caches.
 *
 * Layout, little-endian: magic "SCB1", u32 length of what follows the header, u32 raw length, u8 codec, u8 0, u16 columns,
 * u32 rows, u32 0, u64 checksum (XXH3 of the body as it stands there, seeded with the XXH3 of the 24 bytes before); then the
 * body: each column as
 *     u8 shape (1: one value for all rows, 2: has validity, 4: dictionary, 8: only nulls), u8 physical type,
 *     validity: a bit a row; integers: u8 bytes each, then values cut to so many; floats and intervals as they lie in memory;
 *     strings: lengths as integers, then all bytes; a dictionary: u32 entries, the entries as a column, codes as integers;
 *     lists: lengths as integers, then the child columns dense; structs: a column a field.
 * The schema is not in it: both sides know it from the plan. Version N reads N-1. */
#ifndef SC_COLUMN_BLOCK_H
#define SC_COLUMN_BLOCK_H

#include "base/buf.h"
#include "vector.h"

enum sc_block_codec { SC_CODEC_NONE, SC_CODEC_LZ4, SC_CODEC_ZSTD };

#define SC_BLOCK_HEADER 32u /* bytes */
#define SC_BLOCK_MAX ((uint32_t)1 << 28)

/* Appends one block with the selected rows of b. */
struct sc_error *sc_block_write(struct sc_buf *out, const struct sc_batch *b, enum sc_block_codec codec);
/* The same for many blocks in turn. `scratch` starts zeroed, and the caller frees it. */
struct sc_error *sc_block_write_using(struct sc_buf *scratch, struct sc_buf *out, const struct sc_batch *b, enum sc_block_codec codec);

/* Bytes of the whole block that starts at p, known from its header; 0 when n < SC_BLOCK_HEADER or it is no block. */
size_t sc_block_size(const void *p, size_t n);

/* From the header of the block at p: its rows, and the bytes of its body before compression. */
uint32_t sc_block_rows(const void *p);
uint32_t sc_block_raw_size(const void *p);

/* The checksum that belongs into the header of the block at p; n >= SC_BLOCK_HEADER. */
uint64_t sc_block_checksum(const void *p, size_t n);

/* Reads the block at p[0, n) into a batch in memory of `a` (flat and constant vectors; nothing refers to p).
 * `where` names the source in errors (a file and offset, or a peer): checksum and every length are verified. */
struct sc_error *sc_block_read(struct sc_arena *a, const struct sc_schema *schema, const void *p, size_t n, const char *where,
                               struct sc_batch *ret);

#endif
