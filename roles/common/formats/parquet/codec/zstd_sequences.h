/* Decodes and executes the sequences of a Zstandard frame's blocks. Nothing here allocates. On x86-64 it needs BMI2. */
#ifndef SC_PARQUET_ZSTD_SEQUENCES_H
#define SC_PARQUET_ZSTD_SEQUENCES_H

#include "zstd_fse.h"

/* The frame's literals lie at the end of its output, where they are read before the output reaches them. */
struct sc_zstd_frame {
    struct sc_fse_table tables[SC_FSE_FIELDS];
    bool has_tables;
    uint32_t recent[3]; /* offsets, the latest last */
    unsigned char *begin, *at;
    const unsigned char *literal, *literals_end; /* those of the block that are unread */
};

/* SC_FSE_SHORT_BYTES readable bytes must follow the literals. */
void sc_zstd_frame_init(struct sc_zstd_frame *f, unsigned char *output, const unsigned char *literals);
/* A block with the next n_literals, and with n sequences from `p` to `end`. Eight readable bytes must come before `p`
 * and after `end`. False if the block is invalid. */
bool sc_zstd_frame_block(struct sc_zstd_frame *f, size_t n_literals, uint32_t n, const unsigned char *p,
                         const unsigned char *end);

#endif
