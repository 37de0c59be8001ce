#include "rows.h"

#include "roles/common/column/sizes.h"
#include "each.h"

#define PAGE_HEAP ((size_t)1 << 20) /* of strings that a page's rows refer to: they are in memory with it */
#define OWN_STRINGS_MAX 4096u       /* bytes of a copied row that lie in its own page */

typedef struct {
    uint64_t a, b;
} pair16; /* 16 bytes that are aligned to 8 only */

struct sc_error *sc_layout_new(struct sc_arena *a, const struct sc_type *const *types, const uint8_t *phys, uint32_t n,
                               uint32_t head, uint32_t tail, const struct sc_layout **ret) {
    struct sc_layout *l = SC_NEW(a, struct sc_layout);
    SC_TRY_ALLOC(l);
    l->n = n;
    l->cols = SC_NEW_N(a, struct sc_rowcol, n);
    SC_TRY_ALLOC(l->cols);
    for (uint32_t i = 0; i < n; i++) {
        l->cols[i] = (struct sc_rowcol){.type = types[i], .phys = sc_type_is_packed(types[i]) ? SC_P_STR : phys ? phys[i] : (uint8_t)sc_phys_of(types[i])};
    }
    uint32_t off = head;
    for (uint32_t size = 16; size; size /= 2) /* widest first: no gaps */
        for (uint32_t i = 0; i < n; i++)
            if (sc_phys_size(l->cols[i].phys) == size) {
                l->cols[i].off = off;
                off += size;
            }
    l->nulls = off;
    l->null_bytes = (n + 7) / 8;
    for (uint32_t i = 0; i < n; i++) {
        l->cols[i].null_off = off + i / 8;
        l->cols[i].null_mask = (uint8_t)(1u << (i & 7));
    }
    l->tail = (uint32_t)sc_round_up(off + l->null_bytes, 8);
    l->row_bytes = (uint32_t)sc_round_up((size_t)l->tail + tail, 8);
    if (!l->row_bytes) l->row_bytes = 8;
    if (l->row_bytes > SC_PAGE_BYTES) return SC_ERR(UNSUPPORTED_FEATURE, {"feature", "rows larger than 256 KiB"});
    *ret = l;
    return NULL;
}

struct sc_error *sc_rows_init(struct sc_rows *r, const struct sc_layout *l, struct sc_account *mem, bool keep) {
    const uint64_t most = SC_SIZE(PAGE_ROWS, sc_pool_row_bound(mem->pool));
    *r = (struct sc_rows){.layout = l, .mem = mem, .keep = keep, .per_page = (uint32_t)SC_MIN(SC_PAGE_BYTES / l->row_bytes, most)};
    r->has_null = calloc(l->n + 1, sizeof *r->has_null);
    SC_TRY_ALLOC(r->has_null);
    return NULL;
}

void sc_rows_free(struct sc_rows *r) {
    for (uint32_t i = 0; i < r->n_pages; i++) sc_page_free(r->pages[i].page);
    for (uint32_t i = 0; i < r->n_heap; i++) sc_page_free(r->heap[i]);
    for (uint32_t i = 0; i < r->n_dicts; i++) sc_dict_unref(r->dicts[i]);
    free(r->pages);
    free(r->heap);
    free(r->dicts);
    free(r->has_null);
    sc_buf_free(&r->packed);
    *r = (struct sc_rows){0};
}

size_t sc_rows_bytes(const struct sc_rows *r) {
    size_t n = (size_t)r->n_pages * SC_PAGE_BYTES;
    for (uint32_t i = 0; i < r->n_heap; i++) n += r->heap[i]->bytes;
    return n;
}

/* An array with room for one more; NULL when memory is exhausted (the old one stays). */
static void *grow(void *p, uint32_t n, uint32_t *cap, size_t each) {
    if (n < *cap) return p;
    uint32_t want = *cap ? *cap * 2 : 4;
    void *q = realloc(p, want * each);
    if (q) *cap = want;
    return q;
}

static void relocate(const struct sc_page *page, uintptr_t old) {
    const struct sc_layout *l = page->move.layout;
    for (uint32_t c = 0; page->move.rows && c < l->n; c++) {
        const struct sc_rowcol col = l->cols[c];
        for (size_t i = 0; col.phys == SC_P_STR && i < page->move.rows; i++) {
            struct sc_strv *s = sc_row_long_string(&col, page->mem + i * l->row_bytes);
            if (s && (uintptr_t)s->ptr - old < SC_PAGE_BYTES) s->ptr = (const char *)page->mem + ((uintptr_t)s->ptr - old);
        }
    }
}

static struct sc_error *page_add(struct sc_rows *r) {
    void *p = grow(r->pages, r->n_pages, &r->cap_pages, sizeof *r->pages);
    SC_TRY_ALLOC(p);
    r->pages = p;
    struct sc_page *page;
    SC_TRY(sc_page_new(r->mem, SC_PAGE_BYTES, &page));
    const struct sc_rowpage *last = r->n_pages ? &r->pages[r->n_pages - 1] : NULL;
    r->uneven |= last && last->n < r->per_page;
    r->pages[r->n_pages++] = (struct sc_rowpage){page, 0, last ? last->at + last->n : 0, r->n_heap ? r->n_heap - 1 : 0, r->n_heap};
    r->page_heap = r->page_tail = 0;
    page->move.relocate = r->keep ? NULL : relocate;
    page->move.layout = r->layout;
    return NULL;
}

static bool is_full(const struct sc_rows *r) {
    return !r->n_pages || r->pages[r->n_pages - 1].n == r->per_page || (!r->keep && r->page_heap > PAGE_HEAP && r->pages[r->n_pages - 1].n);
}

uint32_t sc_rows_page(const struct sc_rows *r, uint64_t row) {
    if (!r->uneven) return (uint32_t)(row / r->per_page);
    uint32_t lo = 0, hi = r->n_pages;
    while (hi - lo > 1) {
        uint32_t mid = lo + (hi - lo) / 2;
        *(r->pages[mid].at <= row ? &lo : &hi) = mid;
    }
    return lo;
}

/* Unpins what the last calls have filled. */
static void let_go(struct sc_rows *r, uint32_t pages, uint32_t heap) {
    if (r->keep) return;
    while (r->done_pages < pages) sc_page_unpin(r->pages[r->done_pages++].page, true);
    while (r->done_heap < heap) sc_page_unpin(r->heap[r->done_heap++], true);
}

/* Of n new rows side by side. Whole words are cleared, which reach into the columns but not into the head or the tail. */
static void clear_nulls(const struct sc_layout *l, unsigned char *first, uint32_t n) {
    const size_t row_bytes = l->row_bytes;
    for (uint32_t at = l->nulls / 8 * 8; at < l->tail; at += 8)
        for (size_t i = 0; i < n; i++) memset(first + i * row_bytes + at, 0, 8);
}

struct sc_error *sc_rows_extend(struct sc_rows *r, uint32_t n, unsigned char **ptrs) {
    const struct sc_layout *l = r->layout;
    if (r->n_pages) let_go(r, r->n_pages - 1, r->n_heap ? r->n_heap - 1 : 0);
    r->open_page = r->n_pages - !(is_full(r) || r->page_tail);
    for (uint32_t i = 0; i < n;) {
        if (is_full(r) || r->page_tail) {
            SC_TRY(page_add(r));
            continue;
        }
        struct sc_rowpage *p = &r->pages[r->n_pages - 1];
        uint32_t k = SC_MIN(n - i, r->per_page - p->n);
        unsigned char *row = p->page->mem + (size_t)p->n * l->row_bytes;
        clear_nulls(l, row, k);
        for (uint32_t j = 0, row_bytes = l->row_bytes; j < k; j++, row += row_bytes) ptrs[i + j] = row;
        p->n += k;
        i += k;
    }
    r->n += n;
    return NULL;
}

struct sc_error *sc_rows_room(struct sc_rows *r, unsigned char **ret, uint32_t *ret_room) {
    if (!r->n_pages || r->pages[r->n_pages - 1].n == r->per_page || r->page_tail) {
        if (r->n_pages) let_go(r, r->n_pages - 1, r->n_heap ? r->n_heap - 1 : 0);
        SC_TRY(page_add(r));
    }
    r->open_page = r->n_pages - 1;
    const struct sc_rowpage *p = &r->pages[r->open_page];
    *ret = p->page->mem + (size_t)p->n * r->layout->row_bytes;
    *ret_room = r->per_page - p->n;
    return NULL;
}

void sc_rows_commit(struct sc_rows *r, uint32_t n) {
    struct sc_rowpage *p = &r->pages[r->open_page];
    const struct sc_layout *l = r->layout;
    clear_nulls(l, p->page->mem + (size_t)p->n * l->row_bytes, n);
    p->n += n;
    r->n += n;
}

struct sc_error *sc_rows_keep(struct sc_rows *r, const char *p, uint32_t n, const char **ret) {
    if ((size_t)(r->heap_end - r->heap_at) < n) {
        void *q = grow(r->heap, r->n_heap, &r->cap_heap, sizeof *r->heap);
        SC_TRY_ALLOC(q);
        r->heap = q;
        struct sc_page *page;
        SC_TRY(sc_page_new(r->mem, n, &page));
        r->heap[r->n_heap++] = page;
        r->page_heap += page->bytes;
        r->heap_at = page->mem;
        r->heap_end = page->mem + page->bytes;
    }
    if (p) memcpy(r->heap_at, p, n);
    *ret = (const char *)r->heap_at;
    r->heap_at += n;
    return NULL;
}

/* Gives a long string a copy in the heap. */
static inline struct sc_error *keep_string(struct sc_rows *r, struct sc_strv *s) {
    if (SC_UNLIKELY((size_t)(r->heap_end - r->heap_at) < s->n)) return sc_rows_keep(r, s->ptr, s->n, &s->ptr);
    r->heap_at = (unsigned char *)sc_move_string(s, (char *)r->heap_at);
    return NULL;
}

/* Strings of a dictionary need no copy: the rows hold the dictionary. */
static struct sc_error *dict_hold(struct sc_rows *r, struct sc_dict *d) {
    for (uint32_t i = r->n_dicts; i-- > 0 && r->n_dicts - i <= 8;)
        if (r->dicts[i] == d) return NULL;
    void *p = grow(r->dicts, r->n_dicts, &r->cap_dicts, sizeof *r->dicts);
    SC_TRY_ALLOC(p);
    r->dicts = p;
    r->dicts[r->n_dicts++] = sc_dict_ref(d);
    return NULL;
}

struct sc_error *sc_rows_keep_strings(struct sc_rows *r, const struct sc_vec *from, struct sc_strv *strings, uint32_t n) {
    if (from->form == SC_DICT) return dict_hold(r, from->dict);
    for (uint32_t i = 0; i < n; i++)
        if (strings[i].n > SC_STRV_INLINE) SC_TRY(keep_string(r, &strings[i]));
    return NULL;
}

static struct sc_error *put_strings(struct sc_rows *r, const struct sc_rowcol *c, const struct sc_vec *vec, const uint32_t *sel,
                                    uint32_t n, unsigned char *const *ptrs) {
    bool nulls = sc_vec_some_null(vec), held = vec->form == SC_DICT;
    if (held) SC_TRY(dict_hold(r, vec->dict));
    const struct sc_strv *data = sc_vec_values(vec);
    for (uint32_t i = 0; i < n; i++) {
        uint32_t row = sel ? sel[i] : i;
        struct sc_strv *to = (struct sc_strv *)(void *)(ptrs[i] + c->off);
        if (nulls && !sc_bit(vec->valid, row)) {
            *to = (struct sc_strv){0};
            continue;
        }
        *to = data[sc_vec_index(vec, row)];
        if (to->n > SC_STRV_INLINE && !held) SC_TRY(keep_string(r, to));
    }
    return NULL;
}

static struct sc_error *put_packed(struct sc_rows *r, const struct sc_rowcol *c, const struct sc_vec *vec, const uint32_t *sel, uint32_t n,
                                   unsigned char *const *ptrs) {
    for (uint32_t i = 0; i < n; i++) {
        uint32_t row = sel ? sel[i] : i;
        struct sc_strv *to = (struct sc_strv *)(void *)(ptrs[i] + c->off);
        *to = (struct sc_strv){0};
        if (sc_vec_is_null(vec, row)) continue;
        r->packed.n = 0;
        sc_pack(&r->packed, vec, row, false);
        if (r->packed.failed || r->packed.n > INT32_MAX) return sc_error_no_memory();
        const char *p = (const char *)r->packed.p;
        if (r->packed.n > SC_STRV_INLINE) SC_TRY(sc_rows_keep(r, p, (uint32_t)r->packed.n, &p));
        *to = sc_strv_make(p, (uint32_t)r->packed.n);
    }
    return NULL;
}

/* An integer of another width than the column's. */
#define CONVERT(From, To) SC_EACH(From, vec, n, sel ? sel[i] : i, { *(To *)(void *)(ptrs[i] + c->off) = (To)*v; })
#define CONVERT_TO(To)                               \
    switch (vec->phys) {                             \
    case SC_P_I8: CONVERT(int8_t, To); break;        \
    case SC_P_I16: CONVERT(int16_t, To); break;      \
    case SC_P_I32: CONVERT(int32_t, To); break;      \
    case SC_P_I64: CONVERT(int64_t, To); break;      \
    case SC_P_I128: CONVERT(sc_i128, To); break;     \
    }
typedef sc_i128 wide __attribute__((aligned(8)));

static void put_converted(const struct sc_rowcol *c, const struct sc_vec *vec, const uint32_t *sel, uint32_t n,
                          unsigned char *const *ptrs) {
    switch (c->phys) {
    case SC_P_I8: CONVERT_TO(int8_t); break;
    case SC_P_I16: CONVERT_TO(int16_t); break;
    case SC_P_I32: CONVERT_TO(int32_t); break;
    case SC_P_I64: CONVERT_TO(int64_t); break;
    case SC_P_I128: CONVERT_TO(wide); break;
    }
}

/* Are some of the rows not null? */
static bool put_nulls(struct sc_rows *r, uint32_t col, const struct sc_vec *vec, const uint32_t *sel, uint32_t n, unsigned char *const *ptrs) {
    const struct sc_rowcol c = r->layout->cols[col];
    const bool none = sc_vec_all_null(vec);
    const uint64_t *valid = vec->valid;
    uint32_t nulls = 0;
    for (uint32_t i = 0; i < n && (none || sc_vec_some_null(vec)); i++) {
        const bool null = none || !sc_bit(valid, sel ? sel[i] : i);
        ptrs[i][c.null_off] |= c.null_mask & (uint8_t)-null;
        nulls += null;
    }
    r->has_null[col] |= nulls > 0;
    return nulls < n;
}

struct sc_error *sc_rows_put(struct sc_rows *r, uint32_t col, const struct sc_vec *vec, const uint32_t *sel, uint32_t n,
                             unsigned char *const *ptrs) {
    const struct sc_rowcol *c = &r->layout->cols[col];
    if (c->phys != SC_P_STR) {
        sc_rows_refer(r, col, vec, sel, n, ptrs);
        return NULL;
    }
    if (!put_nulls(r, col, vec, sel, n, ptrs)) return NULL;
    SC_TRY((vec->phys == SC_P_STR ? put_strings : put_packed)(r, c, vec, sel, n, ptrs));
    for (uint32_t i = r->open_page; i < r->n_pages; i++) r->pages[i].heap_to = r->n_heap;
    return NULL;
}

void sc_rows_refer(struct sc_rows *r, uint32_t col, const struct sc_vec *vec, const uint32_t *sel, uint32_t n, unsigned char *const *ptrs) {
    const struct sc_rowcol *c = &r->layout->cols[col];
    if (!put_nulls(r, col, vec, sel, n, ptrs)) return;
    if (vec->phys != c->phys) {
        put_converted(c, vec, sel, n, ptrs);
        return;
    }
    const size_t off = c->off;
#define PUT(T)                                                              \
    if (sel) SC_EACH(T, vec, n, sel[i], { *(T *)(void *)(ptrs[i] + off) = *v; }); \
    else SC_EACH(T, vec, n, i, { *(T *)(void *)(ptrs[i] + off) = *v; })
    switch (sc_phys_size(c->phys)) {
    case 1: PUT(uint8_t); break;
    case 2: PUT(uint16_t); break;
    case 4: PUT(uint32_t); break;
    case 8: PUT(uint64_t); break;
    case 16: PUT(pair16); break;
    }
}

/* Copies a row behind the last, and its strings to the end of the same page unless they are large. */
static inline struct sc_error *copy_with_strings(struct sc_rows *r, const struct sc_rowcol *first, const struct sc_rowcol *end, unsigned char *from,
                                                 unsigned char **ret) {
    const size_t row_bytes = r->layout->row_bytes;
    size_t bytes = 0;
    for (const struct sc_rowcol *c = first; c < end; c++) bytes += sc_row_long_string(c, from) ? sc_row_long_string(c, from)->n : 0;
    const size_t own = bytes <= SC_MIN(OWN_STRINGS_MAX, SC_PAGE_BYTES - row_bytes) ? bytes : 0;
    if (SC_UNLIKELY(is_full(r) || (r->pages[r->n_pages - 1].n + 1) * row_bytes + r->page_tail + own > SC_PAGE_BYTES)) SC_TRY(page_add(r));
    struct sc_rowpage *p = &r->pages[r->n_pages - 1];
    unsigned char *row = *ret = sc_row_copy(p->page->mem + p->n++ * row_bytes, from, row_bytes);
    char *to = (char *)p->page->mem + SC_PAGE_BYTES - (r->page_tail += own);
    r->n++;
    r->tails += own;
    p->page->move.rows = p->n;
    for (const struct sc_rowcol *c = first; c < end; c++) {
        struct sc_strv *s = sc_row_long_string(c, row);
        if (s && own) to = sc_move_string(s, to);
        else if (s) SC_TRY(keep_string(r, s));
    }
    p->heap_to = bytes > own ? r->n_heap : p->heap_to;
    return NULL;
}

struct sc_error *sc_rows_copy(struct sc_rows *r, unsigned char *const *from, uint32_t n, unsigned char **ptrs) {
    const struct sc_layout *l = r->layout;
    const struct sc_rowcol *first = l->cols, *end = l->cols + l->n;
    while (first < end && first->phys != SC_P_STR) first++;
    while (first < end && end[-1].phys != SC_P_STR) end--;
    SC_TRY(sc_rows_extend(r, first < end ? 0 : n, ptrs));
    for (uint32_t i = 0; i < n; i++) {
        if (first < end) SC_TRY(copy_with_strings(r, first, end, from[i], &ptrs[i]));
        else sc_row_copy(ptrs[i], from[i], l->row_bytes);
    }
    for (uint32_t c = 0; c < l->n; c++) {
        const struct sc_rowcol col = l->cols[c];
        bool has_null = r->has_null[c];
        for (uint32_t i = 0; i < n && !has_null; i++) has_null = sc_row_null(&col, ptrs[i]);
        r->has_null[c] = has_null;
    }
    return NULL;
}

void sc_rows_seal(struct sc_rows *r) { let_go(r, r->n_pages, r->n_heap); }

struct sc_error *sc_rows_concatenate(struct sc_rows *r, struct sc_rows *from) {
    struct sc_rowpage *pages = realloc(r->pages, ((size_t)r->n_pages + from->n_pages + 1) * sizeof *pages);
    SC_TRY_ALLOC(pages);
    r->pages = pages;
    r->cap_pages = r->n_pages + from->n_pages;
    struct sc_page **heap = realloc(r->heap, ((size_t)r->n_heap + from->n_heap + 1) * sizeof *heap);
    SC_TRY_ALLOC(heap);
    r->heap = heap;
    r->cap_heap = r->n_heap + from->n_heap;
    for (const struct sc_rowpage *p = from->pages; p < from->pages + from->n_pages; p++)
        pages[r->n_pages++] = (struct sc_rowpage){p->page, p->n, r->n + p->at, r->n_heap + p->heap_from, r->n_heap + p->heap_to};
    for (uint32_t i = 0; i < from->n_heap; i++) heap[r->n_heap++] = from->heap[i];
    for (uint32_t c = 0; c < r->layout->n; c++) r->has_null[c] |= from->has_null[c];
    r->n += from->n;
    r->done_pages = r->n_pages;
    r->done_heap = r->n_heap;
    r->uneven = true;
    r->page_tail = from->page_tail;
    r->tails += from->tails;
    from->n = from->n_pages = from->n_heap = from->done_pages = from->done_heap = 0;
    return NULL;
}

struct sc_error *sc_rows_unseal(struct sc_rows *r) {
    if (r->n_pages && r->done_pages == r->n_pages) {
        SC_TRY(sc_page_pin(r->pages[r->n_pages - 1].page));
        r->done_pages--;
    }
    if (r->n_heap && r->done_heap == r->n_heap) {
        SC_TRY(sc_page_pin(r->heap[r->n_heap - 1]));
        r->done_heap--;
    }
    return NULL;
}

struct sc_error *sc_rows_pin(struct sc_rows *r, uint32_t i) {
    struct sc_rowpage *p = &r->pages[i];
    SC_TRY(sc_page_pin(p->page));
    for (uint32_t h = p->heap_from; h < p->heap_to; h++) {
        struct sc_error *e = sc_page_pin(r->heap[h]);
        if (!e) continue;
        while (h-- > p->heap_from) sc_page_unpin(r->heap[h], false);
        sc_page_unpin(p->page, false);
        return e;
    }
    return NULL;
}

void sc_rows_unpin(struct sc_rows *r, uint32_t i, bool written) {
    struct sc_rowpage *p = &r->pages[i];
    for (uint32_t h = p->heap_from; h < p->heap_to; h++) sc_page_unpin(r->heap[h], false);
    sc_page_unpin(p->page, written);
}

struct sc_error *sc_rows_pin_all(struct sc_rows *r) {
    for (uint32_t i = 0; i < r->n_pages; i++) SC_TRY(sc_page_pin(r->pages[i].page));
    for (uint32_t i = 0; i < r->n_heap; i++) SC_TRY(sc_page_pin(r->heap[i]));
    return NULL;
}

void sc_row_cursor_end(struct sc_row_cursor *c) {
    if (c->pinned) sc_rows_unpin(c->rows, c->page, false);
    c->pinned = false;
}

struct sc_error *sc_row_cursor_next(struct sc_row_cursor *c, uint32_t max, unsigned char **ptrs, uint32_t *ret_n) {
    const struct sc_rows *r = c->rows;
    *ret_n = 0;
    if (c->at == c->end) {
        sc_row_cursor_end(c);
        return NULL;
    }
    uint32_t page = sc_rows_page(r, c->at), first = (uint32_t)(c->at - r->pages[page].at);
    if (!c->pinned || c->page != page) {
        sc_row_cursor_end(c);
        SC_TRY(sc_rows_pin(c->rows, page));
        c->page = page;
        c->pinned = true;
    }
    uint64_t n = SC_MIN(SC_MIN(c->end - c->at, r->pages[page].n - first), max);
    unsigned char *row = sc_rows_first(r, page) + (size_t)first * r->layout->row_bytes;
    for (uint32_t i = 0; i < n; i++, row += r->layout->row_bytes) ptrs[i] = row;
    c->at += n;
    *ret_n = (uint32_t)n;
    return NULL;
}

#define FETCH_ROWS 256u
#define FETCH_BYTES 256u /* of a row; the processor notices that a longer one is read in order */
#define LINE_BYTES 64u
#define SAMPLE_ROWS 16u /* tell whether a column's strings are long */

/* The strings' lines are listed first: the fewer instructions lie between two loads, the more of them overlap. */
static void fetch_strings(const struct sc_rowcol c, unsigned char *const *rows, uint32_t n) {
    const char *lines[3 * FETCH_ROWS];
    uint32_t k = 0, longest = 0;
    for (uint32_t i = 0; i < SC_MIN(n, SAMPLE_ROWS); i++) longest = SC_MAX(longest, ((const struct sc_strv *)(const void *)(rows[i] + c.off))->n);
    for (uint32_t i = 0; i < n && longest > SC_STRV_INLINE; i++) {
        const struct sc_strv *s = (const void *)(rows[i] + c.off);
        const uintptr_t first = (uintptr_t)s->ptr, last = first + SC_MIN(s->n - 1, 2 * LINE_BYTES);
        const uint32_t is_long = -(uint32_t)(!sc_row_null(&c, rows[i]) & (s->n > SC_STRV_INLINE));
        lines[k] = (const char *)first;
        lines[k + 1] = (const char *)((first | (LINE_BYTES - 1)) + 1);
        lines[k + 2] = (const char *)last;
        k += (uint32_t)(last / LINE_BYTES - first / LINE_BYTES + 1) & is_long;
    }
    for (uint32_t i = 0; i < k; i++) sc_touch(lines[i]);
}

void sc_rows_fetch(const struct sc_layout *l, uint32_t n_cols, unsigned char *const *rows, uint32_t n) {
    const uint32_t last = SC_MIN(l->row_bytes, FETCH_BYTES) - 1;
    for (uint32_t k; n; n -= k, rows += k) {
        k = SC_MIN(n, FETCH_ROWS);
        for (uint32_t i = 0; i < k; i++) {
            sc_touch(rows[i]);
            sc_touch(rows[i] + last);
        }
        for (uint32_t at = LINE_BYTES; at < last; at += LINE_BYTES)
            for (uint32_t i = 0; i < k; i++) sc_touch(rows[i] + at);
        for (uint32_t c = 0; c < n_cols; c++)
            if (l->cols[c].phys == SC_P_STR) fetch_strings(l->cols[c], rows, k);
    }
}

void sc_rows_get(const struct sc_rowcol *c, unsigned char *const *ptrs, uint32_t n, const uint32_t *at, struct sc_vec *out) {
    if (out->valid)
        for (uint32_t i = 0; i < n; i++) {
            uint32_t to = at ? at[i] : i;
            uint64_t bit = !sc_row_null(c, ptrs[i]);
            out->valid[to >> 6] = (out->valid[to >> 6] & ~((uint64_t)1 << (to & 63))) | bit << (to & 63);
        }
#define GET(T)                                                                              \
    do {                                                                                    \
        T *to = out->data;                                                                  \
        uint32_t off = c->off;                                                              \
        if (at)                                                                             \
            for (uint32_t i = 0; i < n; i++) to[at[i]] = *(const T *)(const void *)(ptrs[i] + off); \
        else                                                                                \
            for (uint32_t i = 0; i < n; i++) to[i] = *(const T *)(const void *)(ptrs[i] + off); \
    } while (0)
    switch (sc_phys_size(c->phys)) {
    case 1: GET(uint8_t); break;
    case 2: GET(uint16_t); break;
    case 4: GET(uint32_t); break;
    case 8: GET(uint64_t); break;
    case 16: GET(pair16); break;
    }
}

struct sc_error *sc_rows_unpack(const struct sc_rowcol *c, unsigned char *const *ptrs, uint32_t n, const uint32_t *at, uint32_t total, struct sc_arena *a,
                                struct sc_vec *out) {
    struct sc_build b;
    uint32_t rows = at ? total : n, *from = NULL;
    SC_TRY(sc_build_init(&b, a, c->type));
    if (at) SC_TRY_ALLOC(from = SC_NEW_N(a, uint32_t, rows));
    for (uint32_t i = 0; at && i < n; i++) from[at[i]] = i + 1;
    for (uint32_t i = 0; i < rows; i++) {
        const unsigned char *row = !at ? ptrs[i] : from[i] ? ptrs[from[i] - 1] : NULL;
        if (row && !sc_row_null(c, row))
            sc_unpack(&b, sc_strv_str((const struct sc_strv *)(const void *)(row + c->off)));
        else
            sc_build_null(&b);
    }
    return sc_build_end(&b, out);
}

static inline uint64_t difference16(const char *a, const char *b, size_t at) {
    pair16 x, y;
    memcpy(&x, a + at, sizeof x);
    memcpy(&y, b + at, sizeof y);
    return (x.a ^ y.a) | (x.b ^ y.b);
}

/* memcmp without a call for identifiers such as UUIDs, digests and URLs. */
static inline bool bytes_differ(const char *a, const char *b, size_t n) {
    if (n < 16 || n > 80) return memcmp(a, b, n) != 0;
    const size_t last = n - 16;
    const uint64_t three = difference16(a, b, 0) | difference16(a, b, last / 2) | difference16(a, b, last);
    return n <= 48 ? three : three | difference16(a, b, last / 4) | difference16(a, b, (last / 2 + last) / 2);
}

/* Nulls and values are compared without branches, since what stands for a null may be read. Long strings come afterwards. */
static inline __attribute__((always_inline)) void compare_block(uint32_t size, bool is_string, bool has_null, const struct sc_rowcol c,
                                                                const struct sc_vec vec, const uint32_t *sel, unsigned char *const *rows,
                                                                uint32_t n, bool *restrict differs) {
    static const uint64_t all_valid = UINT64_MAX;
    const unsigned char *data = sc_vec_values(&vec);
    const uint64_t *valid = sc_vec_some_null(&vec) ? vec.valid : &all_valid;
    const uint32_t row_mask = sc_vec_some_null(&vec) ? UINT32_MAX : 0;
    uint32_t places[FETCH_ROWS], longs[FETCH_ROWS], n_longs = 0;
    const uint32_t *at = vec.form == SC_FLAT ? sel : places;
    for (uint32_t i = 0; at == places && i < n; i++) places[i] = sc_vec_index(&vec, sel[i]);
    for (uint32_t i = 0; i < n; i++) {
        pair16 x = {0}, y = {0};
        memcpy(&x, data + (size_t)at[i] * size, size);
        memcpy(&y, rows[i] + c.off, size);
        const bool is_long = is_string & ((uint32_t)x.a > SC_STRV_INLINE);
        const bool x_null = has_null && !sc_bit(valid, sel[i] & row_mask), y_null = has_null && sc_row_null(&c, rows[i]);
        const bool differ = (x_null != y_null) | ((!x_null) & ((x.a != y.a) | ((!is_long) & (x.b != y.b))));
        differs[i] |= differ;
        if (is_string) longs[n_longs] = i;
        n_longs += is_long & !differ & !x_null;
    }
    for (uint32_t k = 0; k < n_longs; k++) {
        const uint32_t i = longs[k];
        const struct sc_strv *x = (const struct sc_strv *)(const void *)data + at[i], *y = (const void *)(rows[i] + c.off);
        differs[i] |= bytes_differ(x->ptr, y->ptr, x->n);
    }
}

#define COMPARE(size, is_string) \
    (nulls ? compare_block(size, is_string, true, *c, *v, sel, rows, k, differs) : compare_block(size, is_string, false, *c, *v, sel, rows, k, differs))

void sc_rows_compare(const struct sc_rowcol *c, bool has_null, const struct sc_vec *v, const uint32_t *sel, unsigned char *const *rows,
                     uint32_t n, bool *differs) {
    const bool nulls = has_null || sc_vec_some_null(v);
    if (sc_vec_all_null(v)) {
        for (uint32_t i = 0; i < n; i++) differs[i] |= !sc_row_null(c, rows[i]);
        return;
    }
    for (uint32_t k; n; n -= k, sel += k, rows += k, differs += k) {
        k = SC_MIN(n, FETCH_ROWS);
        switch (c->phys == SC_P_STR ? 0 : sc_phys_size(c->phys)) {
        case 0: COMPARE(16, true); break;
        case 1: COMPARE(1, false); break;
        case 2: COMPARE(2, false); break;
        case 4: COMPARE(4, false); break;
        case 8: COMPARE(8, false); break;
        default: COMPARE(16, false); break;
        }
    }
}

#define WIDEN(From, To)                                              \
    do {                                                             \
        To *to = buf;                                                \
        SC_EACH(From, from, n, sel ? sel[i] : i, { to[one ? 0 : sel ? sel[i] : i] = (To)*v; }); \
    } while (0)
#define WIDEN_TO(To)                                  \
    switch (from->phys) {                                \
    case SC_P_BOOL: WIDEN(uint8_t, To); break;        \
    case SC_P_I8: WIDEN(int8_t, To); break;           \
    case SC_P_I16: WIDEN(int16_t, To); break;         \
    case SC_P_I32: WIDEN(int32_t, To); break;         \
    case SC_P_I64: WIDEN(int64_t, To); break;         \
    case SC_P_I128: WIDEN(sc_i128, To); break;        \
    }

/* One bit pattern for each value: -0.0 as 0.0, every NaN as the same. */
#define NORMAL(T, nan)                                                                                      \
    do {                                                                                                    \
        T *to = buf;                                                                                        \
        SC_EACH(T, from, n, sel ? sel[i] : i, { to[one ? 0 : sel ? sel[i] : i] = *v != *v ? (T)nan : *v + (T)0; }); \
    } while (0)

static struct sc_error *fit_packed(const struct sc_vec *v, const uint32_t *sel, uint32_t n, bool key, struct sc_strv *to, struct sc_arena *heap,
                                   struct sc_vec *ret) {
    struct sc_buf b = {0};
    struct sc_error *e = NULL;
    bool one = v->form == SC_CONST;
    for (uint32_t i = 0; i < (one ? 1 : n) && !e; i++) {
        uint32_t row = one ? 0 : sel ? sel[i] : i;
        if (sc_vec_is_null(v, row)) continue;
        b.n = 0;
        sc_pack(&b, v, row, key);
        struct sc_str s = {(const char *)b.p, b.n};
        if (b.failed || b.n > INT32_MAX || (b.n > SC_STRV_INLINE && !(s = sc_arena_str(heap, s)).p))
            e = sc_error_no_memory();
        else
            to[row] = sc_strv_make(s.p, (uint32_t)s.n);
    }
    sc_buf_free(&b);
    ret->phys = SC_P_STR;
    ret->data = to;
    ret->child = NULL;
    ret->n_child = 0;
    return e;
}

struct sc_error *sc_vec_fit(const struct sc_vec *vec, const uint32_t *sel, uint32_t n, bool key, void *buf, struct sc_arena *heap, struct sc_vec *ret) {
    struct sc_vec copy = *vec;
    const struct sc_vec *from = &copy;
    enum sc_phys want = sc_phys_of(vec->type);
    bool real = want == SC_P_F32 || want == SC_P_F64, one = vec->form == SC_CONST;
    *ret = *vec;
    if (sc_vec_all_null(vec)) return NULL;
    if (vec->phys == SC_P_LIST || vec->phys == SC_P_STRUCT) return fit_packed(vec, sel, n, key, buf, heap, ret);
    if (vec->phys == want && !(key && real)) return NULL;
    if (one) n = 1, sel = NULL;
    switch (want) {
    case SC_P_I8: WIDEN_TO(int8_t); break;
    case SC_P_I16: WIDEN_TO(int16_t); break;
    case SC_P_I32: WIDEN_TO(int32_t); break;
    case SC_P_I64: WIDEN_TO(int64_t); break;
    case SC_P_I128: WIDEN_TO(sc_i128); break;
    case SC_P_F32: NORMAL(float, __builtin_nanf("")); break;
    case SC_P_F64: NORMAL(double, __builtin_nan("")); break;
    default: return NULL;
    }
    ret->phys = (uint8_t)want;
    ret->data = buf;
    ret->codes = NULL;
    ret->dict = NULL;
    if (!one) ret->form = SC_FLAT;
    return NULL;
}
