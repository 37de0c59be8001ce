#include "pages.h"

#include <errno.h>
#include <libdeflate.h>

#include "roles/common/formats/parquet/meta/thrift.h"

#define READ_AHEAD ((size_t)32 << 10) /* bytes that are read at least: small pages come many at a time */
#define HEADER_FIRST 256u              /* bytes that most headers fit in */
#define HEADER_MAX (1u << 24)          /* headers may carry bounds of long strings */
#define PAGE_MAX ((uint32_t)1 << 30)

void sc_pq_pages_start(struct sc_pq_pages *p, const struct sc_pq_chunk *c) {
    p->codec = c->codec;
    p->pos = c->off;
    p->end = c->off + c->len;
    p->lent = false;
    p->in_n = 0;
}

/* Bytes [off, off + n) of the chunk in the read-ahead buffer; the caller has checked that the chunk has them. Reads up to the next
 * page's header, so that large pages are read once and little is moved. */
static struct sc_error *look(struct sc_pq_pages *p, uint64_t off, size_t n, const unsigned char **ret) {
    bool inside = off >= p->in_off && off <= p->in_off + p->in_n;
    size_t at = inside ? (size_t)(off - p->in_off) : 0, have = inside ? p->in_n - at : 0;
    if (have < n) {
        size_t want = (size_t)SC_MIN(SC_MAX(n + HEADER_FIRST, p->ahead ? p->ahead : READ_AHEAD), p->end - off);
        if (!inside || at + want > p->in.cap) { /* to the front */
            struct sc_pq_buf old = p->in;
            if (want > old.cap) {
                p->in = (struct sc_pq_buf){0};
                if (!sc_pq_buf_reserve(&p->in, want)) {
                    p->in = old;
                    return sc_error_no_memory();
                }
            }
            if (have) memmove(p->in.p, old.p + at, have);
            if (p->in.p != old.p) sc_pq_buf_free(&old);
            p->in_off = off;
            at = 0;
        }
        p->in_n = at;
        SC_TRY(sc_reader_env_read(p->env, p->file->file, off + have, p->in.p + at + have, want - have));
        p->in_n = at + want;
    }
    *ret = p->in.p + at;
    return NULL;
}

/* Bytes of the chunk into `to`: what was read ahead already is not read again. */
static struct sc_error *fetch(struct sc_pq_pages *p, uint64_t off, size_t n, unsigned char *to) {
    if (off >= p->in_off && off < p->in_off + p->in_n) {
        size_t have = (size_t)SC_MIN((uint64_t)n, p->in_off + p->in_n - off);
        memcpy(to, p->in.p + (off - p->in_off), have);
        off += have;
        to += have;
        n -= have;
    }
    return n ? sc_reader_env_read(p->env, p->file->file, off, to, n) : NULL;
}

/* The stored bytes of a page, until the next one of any column. All columns share the buffer of large pages, so that it
 * stays in the cache; the next page's header is read along, and moves to the column's own buffer. */
static struct sc_error *look_at_body(struct sc_pq_pages *p, const struct sc_pq_header *h, const unsigned char **ret) {
    struct sc_pq_buf *shared = &p->codecs->input;
    if (h->size <= READ_AHEAD)
        return look(p, h->body, h->size, ret);
    const size_t more = (size_t)SC_MIN((uint64_t)HEADER_FIRST, p->end - h->body - h->size);
    if (!sc_pq_buf_reserve(shared, h->size + more) || !sc_pq_buf_reserve(&p->in, more))
        return sc_error_no_memory();
    SC_TRY(fetch(p, h->body, h->size + more, shared->p));
    memcpy(p->in.p, shared->p + h->size, more);
    p->in_off = h->body + h->size;
    p->in_n = more;
    *ret = shared->p;
    return NULL;
}

static int64_t int_up_to(struct sc_thrift *t, const struct sc_thrift_field *f, int64_t most) {
    int64_t v = sc_thrift_int(t, f);
    if (v < 0 || v > most) t->r.failed = true;
    return v;
}

/* DataPageHeader, DictionaryPageHeader (its first two fields alike) and DataPageHeaderV2. */
static void parse_kind(struct sc_thrift *t, const struct sc_thrift_field *in, struct sc_pq_header *h) {
    if (!sc_thrift_struct(t, in)) return;
    bool v2 = in->id == 8;
    for (struct sc_thrift_field f = {0}; sc_thrift_next(t, &f);) {
        if (f.id == 1) h->values = (uint32_t)int_up_to(t, &f, INT32_MAX);
        else if (f.id == (v2 ? 4 : 2)) h->encoding = (uint8_t)int_up_to(t, &f, UINT8_MAX);
        else if (!v2 && f.id == 3 && in->id == 5) h->def_encoding = (uint8_t)int_up_to(t, &f, UINT8_MAX);
        else if (!v2 && f.id == 4) h->rep_encoding = (uint8_t)int_up_to(t, &f, UINT8_MAX);
        else if (v2 && f.id == 5) h->def_len = (uint32_t)int_up_to(t, &f, INT32_MAX);
        else if (v2 && f.id == 6) h->rep_len = (uint32_t)int_up_to(t, &f, INT32_MAX);
        else if (v2 && f.id == 7) h->is_compressed = sc_thrift_bool(t, &f);
        else sc_thrift_skip(t, &f);
    }
}

/* PageHeader; false when it is damaged or longer than the n bytes at p. */
static bool parse_header(const unsigned char *p, size_t n, struct sc_pq_header *h) {
    struct sc_thrift t = {.r = sc_reader(p, n)};
    int64_t kind = -1, size = -1, plain = -1;
    bool has_kind = false;
    h->is_compressed = true;
    for (struct sc_thrift_field f = {0}; sc_thrift_next(&t, &f);) {
        switch (f.id) {
        case 1: kind = int_up_to(&t, &f, SC_PQ_DATA_V2); break;
        case 2: plain = int_up_to(&t, &f, PAGE_MAX); break;
        case 3: size = int_up_to(&t, &f, PAGE_MAX); break;
        case 4:
            h->crc = (uint32_t)sc_thrift_int(&t, &f);
            h->has_crc = true;
            break;
        case 5:
        case 7:
        case 8:
            parse_kind(&t, &f, h);
            has_kind = true;
            break;
        default: sc_thrift_skip(&t, &f);
        }
    }
    h->kind = (uint8_t)kind;
    h->size = (uint32_t)size;
    h->plain = (uint32_t)plain;
    h->body = h->at + (size_t)(t.r.p - p);
    return !t.r.failed && kind >= 0 && size >= 0 && plain >= 0 && (has_kind || kind == SC_PQ_INDEX);
}

struct sc_error *sc_pq_pages_header(struct sc_pq_pages *p, struct sc_pq_header *ret) {
    for (size_t n = HEADER_FIRST;; n *= 4) {
        const unsigned char *bytes;
        size_t have = (size_t)SC_MIN((uint64_t)n, p->end - p->pos);
        SC_TRY(look(p, p->pos, have, &bytes));
        *ret = (struct sc_pq_header){.at = p->pos};
        if (parse_header(bytes, have, ret)) break;
        if (have < n || n >= HEADER_MAX) return sc_pq_corrupt(p->file->path, p->pos, "a page's header is not valid");
    }
    uint64_t levels = (uint64_t)ret->rep_len + ret->def_len;
    if (ret->size > p->end - ret->body || levels > ret->size || levels > ret->plain)
        return sc_pq_corrupt(p->file->path, p->pos, "a page extends past the end of its column chunk");
    p->pos = ret->body + ret->size;
    return NULL;
}

/* Chooses the buffer of the next page: the greatest one that no batch refers to. */
static struct sc_pq_buf *next_buffer(struct sc_pq_pages *p) {
    if (p->n_pool && p->lent) {
        p->pool[p->now].held = true;
        p->n_held++;
    }
    p->lent = false;
    uint32_t best = p->n_pool;
    for (uint32_t i = 0; i < p->n_pool; i++)
        if (!p->pool[i].held && (best == p->n_pool || p->pool[i].buf.cap > p->pool[best].buf.cap)) best = i;
    if (best == p->n_pool) {
        uint32_t n = p->n_pool ? p->n_pool * 2 : 2;
        struct sc_pq_held *more = realloc(p->pool, n * sizeof *more);
        if (!more) return NULL;
        memset(more + p->n_pool, 0, (n - p->n_pool) * sizeof *more);
        p->pool = more;
        p->n_pool = n;
    }
    p->now = best;
    return &p->pool[best].buf;
}

struct sc_pq_buf *sc_pq_pages_replace(struct sc_pq_pages *p) {
    uint32_t before = p->now;
    p->pool[before].held = true; /* it is read while the new form is written */
    struct sc_pq_buf *b = next_buffer(p);
    p->pool[before].held = false;
    return b;
}

struct sc_error *sc_pq_pages_load(struct sc_pq_pages *p, const struct sc_pq_header *h, struct sc_pq_buf *to, struct sc_pq_page *ret) {
    size_t levels = (size_t)h->rep_len + h->def_len, plain = h->plain - levels, size = h->size - levels;
    bool packed = p->codec != 0 && h->is_compressed && size;
    if (packed ? !sc_pq_codec_plausible(p->codec, size, plain) : size != plain)
        return sc_pq_corrupt(p->file->path, h->at, "a page's length is wrong");
    if (!to) to = next_buffer(p);
    size_t levels_at = levels ? sc_round_up(plain + SC_PQ_SLACK, 64) : 0;
    if (!to || !sc_pq_buf_reserve(to, levels ? levels_at + levels : plain)) return sc_error_no_memory();
    const unsigned char *body = NULL;
    if (packed || h->has_crc) SC_TRY(look_at_body(p, h, &body));
    if (h->has_crc && libdeflate_crc32(0, body, h->size) != h->crc) return sc_pq_corrupt(p->file->path, h->at, "a page's checksum does not match");
    if (levels && body)
        memcpy(to->p + levels_at, body, levels);
    else if (levels) SC_TRY(fetch(p, h->body, levels, to->p + levels_at));
    if (!packed && body)
        memcpy(to->p, body + levels, size);
    else if (!packed) SC_TRY(fetch(p, h->body + levels, size, to->p));
    else if (!sc_pq_decompress(p->codecs, p->codec, body + levels, size, to->p, plain))
        return errno == ENOMEM ? sc_error_no_memory() : sc_pq_corrupt(p->file->path, h->at, "a page cannot be decompressed");
    *ret = (struct sc_pq_page){.levels = to->p + levels_at, .values = to->p, .n = plain};
    return NULL;
}

void sc_pq_pages_release(struct sc_pq_pages *p) {
    for (uint32_t i = 0; i < p->n_pool; i++) p->pool[i].held = false;
    p->lent = false;
    p->n_held = 0;
}

void sc_pq_pages_free(struct sc_pq_pages *p) {
    for (uint32_t i = 0; i < p->n_pool; i++) sc_pq_buf_free(&p->pool[i].buf);
    free(p->pool);
    sc_pq_buf_free(&p->in);
    p->pool = NULL;
    p->n_pool = 0;
}
