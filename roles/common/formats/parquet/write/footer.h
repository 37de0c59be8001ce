/* What follows the row groups of a file being written: Bloom filters, page indexes and the footer (meta.c tells its end).
 * https://github.com/apache/parquet-format/blob/master/PageIndex.md */
#ifndef SC_PARQUET_FOOTER_H
#define SC_PARQUET_FOOTER_H

#include "roles/common/formats/parquet/meta/calendar.h"
#include "chunk.h"

/* A column chunk that lies in the file. Bytes live as long as the file is written. */
struct sc_pq_done {
    uint64_t dict_at, data_at;      /* dict_at 0: no dictionary */
    uint64_t slots, nulls, plain, packed;
    struct sc_str min, max;         /* p NULL: none */
    bool min_exact, max_exact;
    uint32_t used[SC_PQ_ENCODINGS];
    bool has_dict, v2;
    struct sc_str column_index, offset_index, bloom; /* each written where the next three say; p NULL: none */
    uint64_t column_index_at, offset_index_at, bloom_at;
};

struct sc_pq_done_group {
    uint64_t rows, at;
    struct sc_pq_done *chunks; /* one a leaf */
};

/* Describes chunk c, whose first page, the dictionary's if there is one, comes to lie at `at`. */
struct sc_error *sc_pq_done_make(struct sc_arena *a, const struct sc_pq_chunk_out *c, const struct sc_pq_page_out *dict, uint64_t at, struct sc_pq_done *ret);
/* FileMetaData. */
void sc_pq_footer_put(struct sc_buf *b, const struct sc_pq_tree *t, const struct sc_schema *schema, const struct sc_pq_done_group *groups, uint32_t n,
                      uint8_t codec, const struct sc_pq_calendar *calendar);

#endif
