/* bzip2 files with tiny blocks, and their lines as splits read them. Both functions abort when out of memory. */
#ifndef SC_SUPPORT_BZIP2_FILE_H
#define SC_SUPPORT_BZIP2_FILE_H

#include "base/buf.h"
#include "base/error.h"

/* Appends one stream that has a block for each block_bytes of the text. As in any stream, they are not aligned. */
void sc_bzip2_file_append(struct sc_buf *file, struct sc_str text, size_t block_bytes);
/* Appends the lines of all splits of the file, each with a \n, until one fails. `sep` is as in sc_window_open. */
struct sc_error *sc_bzip2_file_lines(struct sc_str file, struct sc_str sep, uint64_t split_bytes, struct sc_buf *lines);

#endif
