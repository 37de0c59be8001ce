/* The pages of one column chunk: reading, checking and decompressing them into recycled buffers.
 *
 *     chunk = [dictionary page] data page*        page = PageHeader (thrift) | body
 *     body of a DataPage:   compressed(repetition levels | definition levels | values)
 *     body of a DataPageV2: repetition levels | definition levels | compressed(values)
 *
 * Memory: a loaded page stays in its buffer until the next one is loaded; if it was lent (a batch refers to its bytes) until
 * sc_pq_pages_release. */
#ifndef SC_PARQUET_PAGES_H
#define SC_PARQUET_PAGES_H

#include "roles/common/formats/scan/files.h"
#include "roles/common/formats/parquet/codec/buffer.h"
#include "roles/common/formats/parquet/codec/codec.h"
#include "roles/common/formats/parquet/meta/meta.h"

#define SC_PQ_HUGE_PAGE_BYTES (4u << 20) /* uncompressed: a column avoids holding two larger pages at once */

enum sc_pq_page_kind { SC_PQ_DATA, SC_PQ_INDEX, SC_PQ_DICTIONARY, SC_PQ_DATA_V2 };

struct sc_pq_header {
    uint64_t at, body;         /* offsets in the file */
    uint32_t size, plain;      /* bytes of the body, compressed and not */
    uint32_t values;           /* nulls included */
    uint32_t rep_len, def_len; /* V2: bytes of levels */
    uint32_t crc;
    uint8_t kind, encoding, def_encoding, rep_encoding;
    bool is_compressed, has_crc;
};

/* A loaded page. SC_PQ_SLACK readable bytes follow each part. */
struct sc_pq_page {
    const unsigned char *levels; /* V2: rep_len, then def_len bytes; else they lead `values` */
    const unsigned char *values;
    size_t n; /* bytes of values */
};

struct sc_pq_pages {
    /* Set by the owner. */
    const struct sc_reader_env *env;
    const struct sc_table_file *file;
    struct sc_pq_codecs *codecs;
    uint8_t codec;
    uint64_t pos, end; /* of the chunk: next header, end of the last page */
    uint32_t ahead;    /* bytes to read at a time; 0: the usual */
    bool lent;         /* the loaded page is referred to by the batch being made */

    struct sc_pq_buf in; /* bytes [in_off, in_off + in_n) of the file, as read ahead */
    uint64_t in_off;
    size_t in_n;
    struct sc_pq_held {
        struct sc_pq_buf buf;
        bool held;
    } *pool;
    uint32_t n_pool, now; /* now: the loaded page */
    uint32_t n_held;      /* pages that the batch refers to, without the loaded one */
};

/* Turns to another chunk; keeps buffers. */
void sc_pq_pages_start(struct sc_pq_pages *p, const struct sc_pq_chunk *c);
/* The header at p->pos, and moves past that page. Not at the chunk's end. */
struct sc_error *sc_pq_pages_header(struct sc_pq_pages *p, struct sc_pq_header *ret);
/* Reads a page's body. With `to`, into that buffer; else into one of the pool, ending the life of the page before. */
struct sc_error *sc_pq_pages_load(struct sc_pq_pages *p, const struct sc_pq_header *h, struct sc_pq_buf *to, struct sc_pq_page *ret);
/* A buffer of the pool for a rewritten form of the loaded page, which it replaces; NULL when memory is exhausted. */
struct sc_pq_buf *sc_pq_pages_replace(struct sc_pq_pages *p);
/* The batch that pages were lent to is gone. */
void sc_pq_pages_release(struct sc_pq_pages *p);
void sc_pq_pages_free(struct sc_pq_pages *p);

#endif
