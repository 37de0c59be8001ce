/* Zstandard for pages of many short sequences, as columns of numbers have one for each value: 1.5 to 1.8 times as fast
 * on TPC-H's pages as libzstd, which still decodes their literals, and all other pages.
 * https://www.rfc-editor.org/rfc/rfc8878 */
#ifndef SC_PARQUET_ZSTD_PAGE_H
#define SC_PARQUET_ZSTD_PAGE_H

#include <zstd.h>

#include "base/attr.h"

bool sc_zstd_page_is_supported(void);
/* True if the n bytes at `from` stood for exactly `plain` bytes. False leaves the page to libzstd: it is invalid, or
 * has few sequences, several frames, a dictionary or a checksum, or the processor or the memory is lacking. SC_PQ_SLACK
 * (unpack.h) readable bytes must follow `from`'s and as many writable ones `to`'s. */
bool sc_zstd_page_decode(ZSTD_DCtx *library, const unsigned char *from, size_t n, unsigned char *to, size_t plain);

#endif
