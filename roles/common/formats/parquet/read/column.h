/* One column of a row group: reads, picks and skips rows across pages.
 *
 * A value's place in a nested schema is told by two levels: how many of the optional and repeated nodes on its path are there
 * (definition), and which of the repeated ones begins anew (repetition); see "Dremel", VLDB 2010. Flat columns, which is what
 * this reader does, have no repetition levels and at most one definition level: it says null or not.
 *
 * Skipped rows cost nothing until the next read, which passes over whole pages without reading them. */
#ifndef SC_PARQUET_COLUMN_H
#define SC_PARQUET_COLUMN_H

#include "dict.h"
#include "out.h"
#include "roles/common/formats/parquet/codec/runs.h"

enum sc_pq_layout {
    SC_PQ_FIXED_VALUES, /* conv.width bytes each */
    SC_PQ_STRINGS,      /* length and bytes */
    SC_PQ_CODES,        /* of the dictionary */
    SC_PQ_BITS          /* booleans */
};

struct sc_pq_levels;

struct sc_pq_column {
    struct sc_pq_conv conv;
    bool optional;
    struct sc_pq_levels *nested; /* leaf of a nested column, with what it needs in addition; NULL: flat */
    struct sc_pq_pages pages;
    struct sc_pq_dict *dict;     /* of this chunk, or of an earlier one that may come again */
    struct sc_pq_header dict_at; /* of this chunk; body 0: none */
    bool dict_ready;
    struct sc_pq_buf scratch;

    uint64_t rows;    /* of the chunk, not yet read */
    uint64_t pending; /* skipped, but not yet passed over */
    /* The loaded page. */
    uint64_t at;      /* its offset, for messages */
    uint32_t left;    /* rows */
    uint32_t bytes;   /* uncompressed */
    bool has_levels;  /* some rows may be null */
    uint8_t layout;
    const unsigned char *p, *end;
    struct sc_pq_runs levels, codes;

    sc_pq_unpack_fn *unpack;
    uint32_t *tmp, *codes_tmp, *pick, *moved; /* room for a batch's rows each */
    uint64_t *bits;
};

/* The owner sets conv, optional, pages.{env, file, codecs} before. `batch`: most rows of one call. */
struct sc_error *sc_pq_column_init(struct sc_pq_column *c, uint32_t batch);
void sc_pq_column_start(struct sc_pq_column *c, const struct sc_pq_chunk *chunk);
void sc_pq_column_free(struct sc_pq_column *c);

/* The next n rows, appended to out. */
struct sc_error *sc_pq_column_read(struct sc_pq_column *c, uint32_t n, struct sc_pq_out *out);
/* Moves n rows on and appends the rows sel[] (ascending, below n) to out. */
struct sc_error *sc_pq_column_pick(struct sc_pq_column *c, uint32_t n, const uint32_t *sel, uint32_t n_sel, struct sc_pq_out *out);
/* Lowers *rows, to no less than 1, so that reading them needs at most one more page that is not small. Reads only headers, and none after
 * rows beyond the loaded page were skipped. For a flat column that has rows left. */
struct sc_error *sc_pq_column_limit(struct sc_pq_column *c, uint32_t *rows);
/* Would the next row need another page, while a batch refers to a huge one? */
bool sc_pq_column_leaves_huge_page(const struct sc_pq_column *c);
/* For leaves of nested columns, which count slots of levels, not rows (levels.h). Loads the next page, whose `left` slots the caller
 * deals with; then so many values of it are to be read (replacing what is in out) or passed over. */
struct sc_error *sc_pq_column_page(struct sc_pq_column *c);
struct sc_error *sc_pq_column_values(struct sc_pq_column *c, uint32_t n, struct sc_pq_out *out);
struct sc_error *sc_pq_column_skip_values(struct sc_pq_column *c, uint32_t n);
static inline void sc_pq_column_skip(struct sc_pq_column *c, uint64_t n) { c->pending += n; }

#endif
