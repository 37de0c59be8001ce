#include "chunk.h"

#include <libdeflate.h>

#include "roles/common/column/loops.h"
#include "roles/common/column/sizes.h"
#include "roles/common/formats/parquet/meta/bloom.h"
#include "roles/common/formats/parquet/codec/encodings.h"
#include "roles/common/formats/parquet/codec/pack.h"
#include "roles/common/formats/parquet/meta/calendar.h"
#include "roles/common/formats/parquet/read/pages.h"
#include "base/calendar.h"
#include "roles/common/formats/parquet/meta/thrift_out.h"

#define PIECE 1024u /* slots between looks at the page's size */

static void begin_chunk(struct sc_pq_chunk_out *c) {
    c->is_undecided = c->may_dict && (c->cell == SC_PQ_C_I32 || c->cell == SC_PQ_C_I64 || c->cell == SC_PQ_C_F32 ||
                                      c->cell == SC_PQ_C_F64);
    c->is_dict = c->may_dict && !c->is_undecided;
}

struct sc_error *sc_pq_chunk_init(struct sc_pq_chunk_out *c) {
    c->cell = (uint8_t)sc_pq_cell_of(c->leaf);
    c->div = c->type->id == SC_T_TIME || (c->leaf->logical == SC_PQ_TIMESTAMP && c->leaf->unit == SC_PQ_MILLIS) ? 1000 : 1;
    c->dict.cell = c->cell;
    c->dict.size = (uint8_t)sc_pq_cell_size((enum sc_pq_cell)c->cell);
    c->may_dict &= c->cell != SC_PQ_C_BOOL;
    begin_chunk(c);
    struct sc_buf *all[] = {&c->def, &c->rep, &c->codes, &c->plain, &c->scratch->raw, &c->scratch->tmp};
    for (size_t i = 0; i < SC_COUNTOF(all); i++) all[i]->limit = INT32_MAX;
    if (!c->bloom_fpp) return NULL;
    c->bloom = calloc(c->bloom_most, SC_PQ_BLOOM_BLOCK);
    return c->bloom ? NULL : sc_error_no_memory();
}

/* ---- values ---- */

static void put_bloom(struct sc_pq_chunk_out *c, const unsigned char *cells, uint32_t n) {
    struct sc_buf *b = &c->scratch->tmp;
    if (!c->bloom) return;
    if (c->cell == SC_PQ_C_STR) {
        const struct sc_strv *s = (const struct sc_strv *)(const void *)cells;
        for (uint32_t i = 0; i < n; i++) sc_pq_bloom_put(c->bloom, c->bloom_most, sc_pq_bloom_hash(sc_strv_ptr(&s[i]), s[i].n));
        return;
    }
    b->n = 0;
    sc_pq_cells_put(b, (enum sc_pq_cell)c->cell, (uint32_t)c->leaf->length, cells, n);
    size_t width = n && !b->failed ? b->n / n : 0;
    for (uint32_t i = 0; width && i < n; i++) sc_pq_bloom_put(c->bloom, c->bloom_most, sc_pq_bloom_hash(b->p + i * width, width));
}

/* Strings are compared once a page each, however often they come. */
static bool range_of_codes(struct sc_pq_chunk_out *c, const uint32_t *codes, uint32_t n) {
    uint32_t page = (uint32_t)c->pages.n + 1;
    if (c->n_stamps < c->dict.cap) {
        uint32_t *more = realloc(c->stamps, (size_t)c->dict.cap * sizeof *more);
        if (!more) return false;
        memset(more + c->n_stamps, 0, (size_t)(c->dict.cap - c->n_stamps) * sizeof *more);
        c->stamps = more;
        c->n_stamps = c->dict.cap;
    }
    const struct sc_strv *known = (const struct sc_strv *)(const void *)c->dict.cells;
    for (uint32_t i = 0; i < n; i++) {
        if (c->stamps[codes[i]] == page) continue;
        c->stamps[codes[i]] = page;
        sc_pq_range_add(&c->range, SC_PQ_C_STR, &known[codes[i]], 1, NULL);
    }
    return true;
}

static bool put_codes(struct sc_pq_chunk_out *c, const struct sc_vec *v, const uint32_t *rows, const void *cells, uint32_t n) {
    uint32_t *codes = (uint32_t *)(void *)sc_buf_reserve(&c->codes, (size_t)n * 4);
    if (!codes) return false;
    bool ok = cells ? sc_pq_dict_out_codes(&c->dict, &c->mem, cells, n, codes) : sc_pq_dict_out_translate(&c->dict, &c->mem, v, rows, n, codes);
    c->codes.n += (size_t)n * 4;
    return ok && (c->cell != SC_PQ_C_STR || range_of_codes(c, codes, n));
}

/* Dates and times in the file's calendar and unit. */
static struct sc_error *to_file_time(struct sc_pq_chunk_out *c, void *cells, uint32_t n) {
    for (uint32_t i = 0; c->calendar && i < n; i++)
        if (!sc_pq_rebase(c->calendar, c->leaf->type, (char *)cells + (size_t)i * c->dict.size))
            return sc_pq_calendar_error(c->calendar, SC_ERR(INVALID_ARGUMENT, {"what", "Cannot write a date"}, {"reason", "it is too far in the past for the rebase mode LEGACY"}));
    for (uint32_t i = 0; c->div != 1 && i < n; i++) ((int64_t *)cells)[i] = sc_floor_div(((int64_t *)cells)[i], c->div);
    return NULL;
}

/* Values of n rows, none of them null. */
static struct sc_error *put_values(struct sc_pq_chunk_out *c, const struct sc_vec *v, const uint32_t *rows, uint32_t n) {
    enum sc_pq_cell cell = (enum sc_pq_cell)c->cell;
    if (!n) return NULL;
    if (c->is_dict && cell == SC_PQ_C_STR && v->form == SC_DICT) return put_codes(c, v, rows, NULL, n) ? NULL : sc_error_no_memory();
    c->scratch->raw.n = 0; /* free between pages: room for the values, and for those of another width */
    unsigned char *to = sc_buf_reserve(&c->scratch->raw, (size_t)n * 32 + 16);
    SC_TRY_ALLOC(to);
    to += -(uintptr_t)to & 15;
    sc_pq_cells_get(cell, v, rows, n, to + (size_t)n * 16, to);
    SC_TRY(to_file_time(c, to, n));
    if (!(c->is_dict && cell == SC_PQ_C_STR) && !sc_pq_range_add(&c->range, cell, to, n, &c->mem)) return sc_error_no_memory();
    if (c->is_dict) return put_codes(c, v, rows, to, n) ? NULL : sc_error_no_memory();
    put_bloom(c, to, n);
    sc_pq_cells_put(&c->plain, cell, (uint32_t)c->leaf->length, to, n);
    return c->plain.failed ? sc_error_no_memory() : NULL;
}

/* The page's codes become plain values, as the chunk's further ones will be. */
static struct sc_error *leave_dictionary(struct sc_pq_chunk_out *c) {
    const uint32_t *codes = (const uint32_t *)(const void *)c->codes.p;
    uint32_t n = (uint32_t)(c->codes.n / 4), size = c->dict.size;
    for (uint32_t i = 0; i < n; i++) sc_pq_cells_put(&c->plain, (enum sc_pq_cell)c->cell, (uint32_t)c->leaf->length, c->dict.cells + (size_t)codes[i] * size, 1);
    put_bloom(c, c->dict.cells, c->dict.n);
    c->codes.n = 0;
    c->is_dict = false;
    return c->plain.failed ? sc_error_no_memory() : NULL;
}

/* ---- pages ---- */

/* Values in their encoding, appended to `raw`. */
static void encode_values(struct sc_pq_chunk_out *c, uint8_t *encoding) {
    struct sc_buf *b = &c->scratch->raw;
    uint32_t width = (uint32_t)c->leaf->length;
    *encoding = SC_PQ_PLAIN;
    if (!c->values) return;
    if (c->is_dict) {
        unsigned bits = sc_pq_bits_for(c->dict.n ? c->dict.n - 1 : 0);
        *encoding = c->o->v2 ? SC_PQ_RLE_DICT : SC_PQ_PLAIN_DICT;
        sc_put_u8(b, (uint8_t)bits);
        sc_pq_put_runs(b, (const uint32_t *)(const void *)c->codes.p, c->values, bits);
    } else if (c->cell == SC_PQ_C_BOOL && c->o->v2) {
        *encoding = SC_PQ_RLE;
        size_t at = b->n;
        sc_put_u32(b, 0);
        sc_pq_put_levels(b, c->plain.p, c->values, 1);
        if (!b->failed) memcpy(b->p + at, &(uint32_t){(uint32_t)(b->n - at - 4)}, 4);
    } else if (c->cell == SC_PQ_C_BOOL) {
        unsigned char *to = sc_buf_reserve(b, (c->values + 7u) / 8);
        if (!to) return;
        memset(to, 0, (c->values + 7u) / 8);
        for (uint32_t i = 0; i < c->values; i++) to[i / 8] |= (unsigned char)((c->plain.p[i] & 1) << i % 8);
        b->n += (c->values + 7u) / 8;
    } else if (c->o->v2 && (c->cell == SC_PQ_C_I32 || c->cell == SC_PQ_C_I64)) {
        *encoding = SC_PQ_DELTA_BINARY;
        sc_pq_put_delta_ints(b, c->plain.p, c->values, c->dict.size);
    } else if (c->o->v2 && (c->cell == SC_PQ_C_STR || width)) {
        *encoding = SC_PQ_DELTA_BYTES;
        sc_pq_put_delta_bytes(b, c->plain.p, c->values, width);
    } else {
        sc_put_bytes(b, c->plain.p, c->plain.n);
    }
}

/* Levels, led by their length in pages of the first version. */
static uint32_t encode_levels(struct sc_pq_chunk_out *c, const struct sc_buf *levels, uint8_t most) {
    struct sc_buf *b = &c->scratch->raw;
    size_t at = b->n;
    if (!most) return 0;
    if (!c->o->v2) sc_put_u32(b, 0);
    sc_pq_put_levels(b, levels->p, c->slots, sc_pq_bits_for(most));
    uint32_t n = (uint32_t)(b->n - at);
    if (!c->o->v2 && !b->failed) memcpy(b->p + at, &(uint32_t){n - 4}, 4);
    return n;
}

struct body {
    uint32_t values, nulls, rows, rep_len, def_len;
    uint8_t kind, encoding;
};

static void put_data_header(struct sc_buf *b, int *last, const struct sc_pq_chunk_out *c, const struct body *k) {
    int in = sc_thrift_put_struct(b, last, k->kind == SC_PQ_DATA_V2 ? 8 : k->kind == SC_PQ_DICTIONARY ? 7 : 5);
    sc_thrift_put_int(b, &in, 1, SC_THRIFT_I32, k->values);
    if (k->kind == SC_PQ_DATA_V2) {
        sc_thrift_put_int(b, &in, 2, SC_THRIFT_I32, k->nulls);
        sc_thrift_put_int(b, &in, 3, SC_THRIFT_I32, k->rows);
        sc_thrift_put_int(b, &in, 4, SC_THRIFT_I32, k->encoding);
        sc_thrift_put_int(b, &in, 5, SC_THRIFT_I32, k->def_len);
        sc_thrift_put_int(b, &in, 6, SC_THRIFT_I32, k->rep_len);
        sc_thrift_put_bool(b, &in, 7, c->packer->codec != 0);
    } else {
        sc_thrift_put_int(b, &in, 2, SC_THRIFT_I32, k->encoding);
        if (k->kind == SC_PQ_DATA) {
            sc_thrift_put_int(b, &in, 3, SC_THRIFT_I32, SC_PQ_RLE);
            sc_thrift_put_int(b, &in, 4, SC_THRIFT_I32, SC_PQ_RLE);
        }
    }
    sc_thrift_put_end(b);
}

/* Compresses c->scratch->raw (but for the levels of a second-version page) and puts header and body into the chunk's memory. */
static struct sc_error *make_page(struct sc_pq_chunk_out *c, const struct body *k, struct sc_pq_page_out *ret) {
    size_t levels = k->kind == SC_PQ_DATA_V2 ? (size_t)k->rep_len + k->def_len : 0, n = c->scratch->raw.n - levels;
    const unsigned char *values = c->scratch->raw.p + levels;
    if (c->scratch->raw.failed) return sc_error_no_memory();
    if (c->packer->codec) {
        SC_TRY(sc_pq_pack(c->packer, values, n, &c->scratch->packed, &n));
        values = c->scratch->packed.p;
    }
    struct sc_buf *head = &c->scratch->tmp;
    int last = 0;
    head->n = 0;
    sc_thrift_put_int(head, &last, 1, SC_THRIFT_I32, k->kind);
    sc_thrift_put_int(head, &last, 2, SC_THRIFT_I32, (int64_t)c->scratch->raw.n);
    sc_thrift_put_int(head, &last, 3, SC_THRIFT_I32, (int64_t)(levels + n));
    if (c->o->checksums) {
        uint32_t crc = levels ? libdeflate_crc32(0, c->scratch->raw.p, levels) : 0;
        sc_thrift_put_int(head, &last, 4, SC_THRIFT_I32, (int32_t)(n ? libdeflate_crc32(crc, values, n) : crc));
    }
    put_data_header(head, &last, c, k);
    sc_thrift_put_end(head);
    if (head->failed || head->n + levels + n > INT32_MAX) return sc_error_no_memory();
    ret->n = (uint32_t)(head->n + levels + n);
    ret->p = sc_arena_alloc(&c->mem, ret->n);
    SC_TRY_ALLOC(ret->p);
    memcpy(ret->p, head->p, head->n);
    if (levels) memcpy(ret->p + head->n, c->scratch->raw.p, levels);
    if (n) memcpy(ret->p + head->n + levels, values, n);
    c->plain_bytes += head->n + c->scratch->raw.n;
    c->packed_bytes += ret->n;
    return NULL;
}

/* Is the first page smaller with its dictionary than plain? The Java library asks the same. */
static bool dictionary_pays(const struct sc_pq_chunk_out *c) {
    const uint32_t *codes = (const uint32_t *)(const void *)c->codes.p;
    const struct sc_strv *s = (const struct sc_strv *)(const void *)c->dict.cells;
    uint64_t plain = 0, packed = (uint64_t)c->values * sc_pq_bits_for(c->dict.n) / 8;
    if (c->cell == SC_PQ_C_STR)
        for (uint32_t i = 0; i < c->values; i++) plain += 4 + s[codes[i]].n;
    else
        plain = (uint64_t)c->values * c->dict.size;
    if (sc_stresses(SC_STRESS_SPLITS) && c->leaf->leaf % 2 == 0) return true; /* for tiny pages it hardly ever would */
    return packed + c->dict.bytes < plain;
}

#define COUNTING_BITS 18

/* Are nine tenths of the page's numbers distinct, at least? A dictionary of them would not pay. Counting their hashes
 * costs far less than making it. */
static bool hardly_repeats(const struct sc_pq_chunk_out *c) {
    uint64_t seen[SC_BITS_WORDS(1 << COUNTING_BITS)];
    uint32_t distinct = 0;
    if (c->values < PIECE)
        return false;
    memset(seen, 0, sizeof seen);
    for (uint32_t i = 0; i < c->values; i++) {
        const uint64_t x = c->dict.size == 4 ? ((const uint32_t *)(const void *)c->plain.p)[i]
                                             : ((const uint64_t *)(const void *)c->plain.p)[i];
        const uint32_t bit = (uint32_t)((x ^ x >> 32) * UINT64_C(0x9e3779b97f4a7c15) >> (64 - COUNTING_BITS));
        distinct += !sc_bit(seen, bit);
        sc_bit_set(seen, bit);
    }
    return distinct >= c->values / 10 * 9;
}

static struct sc_error *decide(struct sc_pq_chunk_out *c) {
    c->is_undecided = false;
    c->is_dict = !hardly_repeats(c);
    if (!c->is_dict)
        return NULL;
    c->plain.n = 0;
    if (!put_codes(c, NULL, NULL, c->plain.p, c->values))
        return sc_error_no_memory();
    sc_buf_free(&c->plain);
    return c->dict.bytes > c->o->dict_bytes ? leave_dictionary(c) : NULL;
}

static struct sc_error *end_page(struct sc_pq_chunk_out *c) {
    struct sc_pq_page_out page = {.rows = c->rows, .nulls = c->slots - c->values, .all_null = !c->values, .range = c->range};
    page.range.set &= !sc_pq_is_geospatial(c->leaf); /* shapes have no order */
    struct body k = {.values = c->slots, .nulls = c->slots - c->values, .rows = (uint32_t)c->rows, .kind = c->o->v2 ? SC_PQ_DATA_V2 : SC_PQ_DATA};
    if (!c->slots) return NULL;
    if (c->is_undecided && c->values)
        SC_TRY(decide(c));
    if (c->is_dict && c->values && !c->dict_pages && !dictionary_pays(c)) SC_TRY(leave_dictionary(c));
    c->scratch->raw.n = 0;
    k.rep_len = encode_levels(c, &c->rep, c->leaf->max_rep);
    k.def_len = encode_levels(c, &c->def, c->leaf->max_def);
    encode_values(c, &k.encoding);
    SC_TRY(make_page(c, &k, &page));
    SC_TRY_ALLOC(sc_vec_push(&c->mem, &c->pages, page));
    c->dict_pages += c->is_dict && c->values;
    c->used[k.encoding]++;
    c->all_slots += c->slots;
    c->all_nulls += k.nulls;
    c->slots = c->values = 0;
    c->rows = 0;
    c->def.n = c->rep.n = c->codes.n = c->plain.n = 0;
    c->range = (struct sc_pq_range){0};
    return NULL;
}

/* ---- slots ---- */

static struct sc_error *put_piece(struct sc_pq_chunk_out *c, const struct sc_vec *v, const struct sc_pq_slots *s, uint32_t from, uint32_t n) {
    uint32_t m = 0;
    c->scratch->tmp.n = 0;
    uint32_t *rows = (uint32_t *)(void *)sc_buf_reserve(&c->scratch->tmp, (size_t)n * 4);
    SC_TRY_ALLOC(rows);
    const uint32_t *all = s->row + from;
    uint32_t absent = 0;
    for (uint32_t i = 0; i < n; i++)
        absent += all[i] == SC_PQ_NO_ROW;
    for (uint32_t i = 0; absent && i < n; i++) {
        rows[m] = all[i];
        m += all[i] != SC_PQ_NO_ROW;
    }
    m = n - absent;
    c->scratch->tmp.n = (size_t)n * 4;
    if (c->leaf->max_def) sc_put_bytes(&c->def, s->def + from, n);
    if (c->leaf->max_rep) sc_put_bytes(&c->rep, s->rep + from, n);
    if (c->def.failed || c->rep.failed) return sc_error_no_memory();
    uint32_t begun = n;
    if (c->leaf->max_rep) {
        begun = 0;
        for (uint32_t i = from; i < from + n; i++) begun += s->rep[i] == 0;
    }
    c->rows += begun;
    c->slots += n;
    c->values += m;
    return put_values(c, v, absent ? rows : all, m);
}

static bool is_full(const struct sc_pq_chunk_out *c) {
    return c->rows >= c->o->page_rows || c->plain.n + c->rep.n + c->def.n >= c->o->page_bytes || c->codes.n / 2 >= c->o->page_bytes;
}

struct sc_error *sc_pq_chunk_put(struct sc_pq_chunk_out *c, const struct sc_vec *v, const struct sc_pq_slots *s) {
    for (uint32_t from = 0; from < s->n;) {
        const uint64_t page_values = SC_SIZE(PARQUET_PAGE_VALUES, c->all_slots + s->n - from);
        uint32_t to = (uint32_t)SC_MIN(s->n - from, SC_MIN(PIECE, page_values)) + from;
        while (to < s->n && s->rep[to]) to++; /* pages begin with a row */
        SC_TRY(put_piece(c, v, s, from, to - from));
        if (c->is_dict && c->dict.bytes > c->o->dict_bytes) SC_TRY(leave_dictionary(c));
        if (is_full(c) || c->slots >= page_values) SC_TRY(end_page(c));
        from = to;
    }
    return NULL;
}

/* ---- the chunk ---- */

struct sc_error *sc_pq_chunk_end(struct sc_pq_chunk_out *c, struct sc_pq_page_out *dict) {
    *dict = (struct sc_pq_page_out){0};
    SC_TRY(end_page(c));
    if (c->is_dict) put_bloom(c, c->dict.cells, c->dict.n);
    if (!c->dict_pages) return NULL;
    c->scratch->raw.n = 0;
    sc_pq_cells_put(&c->scratch->raw, (enum sc_pq_cell)c->cell, (uint32_t)c->leaf->length, c->dict.cells, c->dict.n);
    return make_page(c, &(struct body){.kind = SC_PQ_DICTIONARY, .values = c->dict.n, .encoding = c->o->v2 ? SC_PQ_PLAIN : SC_PQ_PLAIN_DICT}, dict);
}

uint64_t sc_pq_chunk_held(const struct sc_pq_chunk_out *c) {
    return c->packed_bytes + c->plain.n + c->codes.n / 2 + c->def.n / 8 + c->rep.n / 8 + (c->is_dict || c->dict_pages ? c->dict.bytes : 0);
}

void sc_pq_chunk_clear(struct sc_pq_chunk_out *c) {
    sc_arena_reset(&c->mem);
    memset(&c->pages, 0, sizeof c->pages);
    sc_pq_dict_out_clear(&c->dict);
    if (c->stamps) memset(c->stamps, 0, (size_t)c->n_stamps * sizeof *c->stamps);
    if (c->bloom) memset(c->bloom, 0, (size_t)c->bloom_most * SC_PQ_BLOOM_BLOCK);
    begin_chunk(c);
    c->dict_pages = 0;
    memset(c->used, 0, sizeof c->used);
    c->all_slots = c->all_nulls = c->plain_bytes = c->packed_bytes = 0;
}

void sc_pq_scratch_free(struct sc_pq_scratch *s) {
    sc_buf_free(&s->raw);
    sc_buf_free(&s->tmp);
    sc_pq_buf_free(&s->packed);
}

void sc_pq_chunk_free(struct sc_pq_chunk_out *c) {
    struct sc_buf *all[] = {&c->def, &c->rep, &c->codes, &c->plain};
    for (size_t i = 0; i < SC_COUNTOF(all); i++) sc_buf_free(all[i]);
    sc_pq_dict_out_free(&c->dict);
    sc_arena_free(&c->mem);
    free(c->stamps);
    free(c->bloom);
}
