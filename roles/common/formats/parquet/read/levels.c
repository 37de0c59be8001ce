#include "levels.h"

#include "roles/common/formats/parquet/codec/encodings.h"
#include "roles/common/formats/parquet/codec/pack.h"
#include "slots.h"

struct sc_error *sc_pq_levels_init(struct sc_pq_levels *l, uint8_t size, uint32_t cap) {
    l->cap = cap;
    l->col.nested = l;
    l->def.limit = l->rep.limit = l->values.limit = (size_t)1 << 31;
    SC_TRY(sc_pq_column_init(&l->col, cap));
    return sc_pq_out_init(&l->out, size, l->col.conv.strings, cap);
}

void sc_pq_levels_free(struct sc_pq_levels *l) {
    sc_pq_column_free(&l->col);
    sc_pq_out_free(&l->out);
    sc_pq_buf_free(&l->page_def);
    sc_pq_buf_free(&l->page_rep);
    sc_buf_free(&l->def);
    sc_buf_free(&l->rep);
    sc_buf_free(&l->values);
    sc_buf_free(&l->codes);
}

void sc_pq_levels_start(struct sc_pq_levels *l, const struct sc_pq_chunk *chunk) {
    sc_pq_column_start(&l->col, chunk);
    if (l->out.codes) memset(l->out.codes, 0, l->out.cap * sizeof *l->out.codes);
    l->left = chunk->values;
    l->at = l->n = 0;
    l->pending = 0;
}

/* ---- levels of a page ---- */

static bool decode(struct sc_pq_runs *r, uint32_t n, uint8_t most, struct sc_pq_buf *to) {
    return sc_pq_buf_reserve(to, (size_t)n + 8) && sc_pq_runs_bytes(r, n, to->p) && sc_pq_greatest_level(to->p, n) <= most;
}

/* Levels that lead the page's values, and moves the page past them. */
static bool leading(struct sc_pq_page *page, uint8_t encoding, uint8_t most, uint32_t n, sc_pq_unpack_fn *unpack, struct sc_pq_buf *to) {
    struct sc_reader r = sc_reader(page->values, page->n);
    struct sc_pq_runs runs;
    uint32_t size = sc_get_u32(&r);
    if (!most) return true;
    if (encoding != SC_PQ_RLE || r.failed || size > page->n - 4) return false;
    sc_pq_runs_init(&runs, page->values + 4, size, sc_pq_bits_for(most), unpack);
    page->values += 4 + size;
    page->n -= 4 + (size_t)size;
    return decode(&runs, n, most, to);
}

bool sc_pq_levels_load(struct sc_pq_levels *l, const struct sc_pq_header *h, sc_pq_unpack_fn *unpack, struct sc_pq_page *page) {
    if (h->values > l->left) return false;
    l->at = 0;
    l->n = h->values;
    l->left -= h->values;
    if (h->kind != SC_PQ_DATA_V2)
        return leading(page, h->rep_encoding, l->max_rep, l->n, unpack, &l->page_rep) && leading(page, h->def_encoding, l->max_def, l->n, unpack, &l->page_def);
    struct sc_pq_runs reps, defs;
    sc_pq_runs_init(&reps, page->levels, h->rep_len, sc_pq_bits_for(l->max_rep), unpack);
    sc_pq_runs_init(&defs, page->levels + h->rep_len, h->def_len, sc_pq_bits_for(l->max_def), unpack);
    return (!l->max_rep || decode(&reps, l->n, l->max_rep, &l->page_rep)) && (!l->max_def || decode(&defs, l->n, l->max_def, &l->page_def));
}

/* ---- rows ---- */

/* How many slots from l->at on belong to the next `rows` rows, as far as this page goes; *begun: how many of those begin here. */
static uint32_t slots_of(const struct sc_pq_levels *l, uint64_t rows, uint64_t *begun) {
    if (l->max_rep) return sc_pq_slots_of_rows(l->page_rep.p + l->at, l->n - l->at, rows, begun);
    *begun = SC_MIN(rows, (uint64_t)(l->n - l->at));
    return (uint32_t)*begun;
}

static uint32_t count_values(const struct sc_pq_levels *l, uint32_t slots) {
    return l->max_def ? sc_pq_count_level(l->page_def.p + l->at, slots, l->max_def) : slots;
}

/* The column goes on without its dictionary. */
static void drop_codes(struct sc_pq_levels *l) {
    const uint32_t n = (uint32_t)(l->codes.n / sizeof(uint32_t));
    if (n && sc_buf_reserve(&l->values, (size_t)n * l->out.size)) {
        sc_pq_gather(l->values.p, l->dict->data, (const uint32_t *)(const void *)l->codes.p, n, l->out.size);
        l->values.n = (size_t)n * l->out.size;
    }
    l->codes.n = 0;
}

static struct sc_error *read_values(struct sc_pq_levels *l, uint32_t n) {
    for (uint32_t k; n; n -= k) {
        k = SC_MIN(n, l->cap);
        SC_TRY(sc_pq_column_values(&l->col, k, &l->out));
        if (l->keeps_codes && !l->values.n && l->out.form == SC_DICT && !l->out.is_inner) {
            l->dict = l->out.dict;
            sc_put_bytes(&l->codes, l->out.codes, (size_t)k * sizeof *l->out.codes);
            continue;
        }
        drop_codes(l);
        sc_pq_out_flatten(&l->out);
        sc_put_bytes(&l->values, l->out.data, (size_t)k * l->out.size);
    }
    return l->values.failed || l->codes.failed ? sc_error_no_memory() : NULL;
}

/* Moves `rows` rows on, keeping their slots and values or not. A row may go on in the next page. */
static struct sc_error *pass(struct sc_pq_levels *l, uint64_t rows, bool keep) {
    uint64_t begun;
    while (rows || l->max_rep) {
        if (l->at == l->n) {
            if (!l->left && !rows) return NULL;
            SC_TRY(sc_pq_column_page(&l->col));
            continue;
        }
        uint32_t slots = slots_of(l, rows, &begun), values = count_values(l, slots);
        if (keep && l->max_def) sc_put_bytes(&l->def, l->page_def.p + l->at, slots);
        if (keep && l->max_rep) sc_put_bytes(&l->rep, l->page_rep.p + l->at, slots);
        if (l->def.failed || l->rep.failed) return sc_error_no_memory();
        SC_TRY(keep ? read_values(l, values) : sc_pq_column_skip_values(&l->col, values));
        if (keep) l->slots += slots;
        l->at += slots;
        rows -= begun;
        if (l->at < l->n) return NULL; /* the next slot begins a row that is not asked for */
    }
    return NULL;
}

struct sc_error *sc_pq_levels_read(struct sc_pq_levels *l, uint32_t rows) {
    sc_pq_pages_release(&l->col.pages);
    uint64_t skip = l->pending;
    l->pending = 0;
    if (skip) SC_TRY(pass(l, skip, false));
    sc_pq_pages_release(&l->col.pages); /* none of those was needed */
    l->def.n = l->rep.n = l->values.n = l->codes.n = 0;
    l->slots = 0;
    return pass(l, rows, true);
}
