/* Ranges: rows in order by number, with the bits that part them. See window.h. */
#include "roles/common/column/sizes.h"
#include "window.h"


struct sc_error *sc_win_range_open(struct sc_win_range *r, struct sc_window_op *op, struct sc_arena *mem) {
    uint32_t batch = op->sort.node.exec->batch_rows;
    r->op = op;
    SC_TRY_ALLOC(r->taken = SC_NEW_N(mem, unsigned char *, batch));
    SC_TRY_ALLOC(r->copied = SC_NEW_N(mem, unsigned char *, batch));
    SC_TRY_ALLOC(r->common = SC_NEW_N(mem, uint32_t, batch));
    return NULL;
}

void sc_win_range_close(struct sc_win_range *r) {
    if (!r->op) return;
    struct sc_account *mem = &r->op->sort.node.mem;
    sc_mem_free(mem, r->ptrs, r->ptrs_bytes);
    sc_mem_free(mem, r->starts, r->bits_bytes);
    sc_mem_free(mem, r->peers, r->bits_bytes);
    sc_rows_free(&r->rows);
    *r = (struct sc_win_range){0};
}

/* ---- bits ---- */

uint64_t sc_win_bit_next(const uint64_t *bits, uint64_t at) {
    uint64_t w = at / 64, left = bits[w] >> (at % 64);
    if (left) return at + (uint64_t)__builtin_ctzll(left);
    while (!bits[++w]) {}
    return w * 64 + (uint64_t)__builtin_ctzll(bits[w]);
}

uint64_t sc_win_bit_before(const uint64_t *bits, uint64_t at) {
    uint64_t w = at / 64, left = bits[w] << (63 - at % 64);
    if (left) return at - (uint64_t)__builtin_clzll(left);
    while (w > 0)
        if (bits[--w]) return w * 64 + 63 - (uint64_t)__builtin_clzll(bits[w]);
    return UINT64_MAX;
}

/* Room for the bits of n rows and the one behind them; what is there stays. */
static struct sc_error *bits_room(struct sc_win_range *r, uint64_t n) {
    size_t bytes = SC_MAX((n / 64 + 1) * 8, (size_t)4096);
    struct sc_account *mem = &r->op->sort.node.mem;
    if (bytes <= r->bits_bytes) return NULL;
    bytes = SC_MAX(bytes, r->bits_bytes * 2);
    uint64_t **both[] = {&r->starts, &r->peers};
    void *more[2];
    SC_TRY(sc_mem_alloc(mem, bytes, &more[0]));
    struct sc_error *e = sc_mem_alloc(mem, bytes, &more[1]);
    if (e) {
        sc_mem_free(mem, more[0], bytes);
        return e;
    }
    for (int i = 0; i < 2; i++) {
        if (*both[i]) memcpy(more[i], *both[i], r->bits_bytes);
        sc_mem_free(mem, *both[i], r->bits_bytes);
        *both[i] = more[i];
    }
    r->bits_bytes = bytes;
    return NULL;
}

static inline void set(uint64_t *bits, uint64_t at) { bits[at / 64] |= (uint64_t)1 << (at % 64); }

/* ---- loading ---- */

/* Notes where row `at` stands, which shares its first `common` keys with the one before it, if there is one. Does it begin a partition? */
static bool note(struct sc_win_range *r, uint64_t at, bool first, uint32_t common) {
    const struct sc_window_op *op = r->op;
    bool begins = first || common < op->n_partition;
    if (begins) set(r->starts, at);
    if (begins || common < op->n_partition + op->n_order) set(r->peers, at);
    return begins;
}

/* Counts the next row of a sorted range. False: its rank is greater than any that is wanted. */
static bool is_wanted(const struct sc_window_op *op, struct sc_sort_rank *rank, uint32_t common) {
    return !op->sort.first.most || sc_sort_rank_next(&op->sort, rank, common) <= op->sort.first.most;
}

static struct sc_error *load_memory(struct sc_win_range *r, struct sc_sort_reader *from) {
    struct sc_account *mem = &r->op->sort.node.mem;
    uint64_t n = from->in_memory.end - from->in_memory.at;
    if (n * sizeof *r->ptrs > r->ptrs_bytes) {
        void *p;
        sc_mem_free(mem, r->ptrs, r->ptrs_bytes);
        r->ptrs = NULL;
        r->ptrs_bytes = 0;
        SC_TRY(sc_mem_alloc_uncleared(mem, n * sizeof *r->ptrs, &p));
        r->ptrs = p;
        r->ptrs_bytes = n * sizeof *r->ptrs;
    }
    SC_TRY(bits_room(r, n));
    struct sc_sort_rank rank = {0};
    for (uint32_t k; n; n -= k) {
        unsigned char **taken = r->ptrs + r->n;
        SC_TRY(sc_sort_reader_take(from, (uint32_t)SC_MIN(n, from->batch), taken, r->common, &k));
        if (!k) return SC_ERR(INTERNAL_ERROR, {"message", "A range of sorted rows ended early."});
        SC_TRY(sc_cancel_check(&r->op->sort.node.exec->cancel));
        for (uint32_t i = 0; i < k; i++) {
            if (!is_wanted(r->op, &rank, r->common[i])) continue;
            note(r, r->n, r->n == 0, r->common[i]);
            r->ptrs[r->n++] = taken[i];
        }
    }
    return NULL;
}

static struct sc_error *load_runs(struct sc_win_range *r, struct sc_sort_reader *from) {
    const unsigned char *last = NULL;
    bool ends = false;
    sc_rows_free(&r->rows);
    SC_TRY(sc_rows_init(&r->rows, r->op->sort.layout, &r->op->sort.node.mem, false));
    while (!ends) {
        if (r->taken_at == r->taken_n) {
            SC_TRY(sc_cancel_check(&r->op->sort.node.exec->cancel));
            r->taken_at = 0;
            SC_TRY(sc_sort_reader_take(from, from->batch, r->taken, NULL, &r->taken_n));
            if (!r->taken_n) break;
        }
        SC_TRY(bits_room(r, r->n + from->batch));
        uint32_t k = r->taken_at;
        for (; k < r->taken_n; k++) {
            uint64_t at = r->n + (k - r->taken_at);
            const unsigned char *before = k > r->taken_at ? r->taken[k - 1] : last;
            uint32_t common = before ? sc_sort_rows_common(&r->op->sort.form, before, r->taken[k], r->op->sort.n_keys) : 0;
            if (note(r, at, !before, common) && at >= SC_SIZE(WINDOW_RANGE_ROWS, sc_pool_row_bound(r->op->sort.node.exec->pool))) {
                ends = true;
                break;
            }
        }
        uint32_t n = k - r->taken_at;
        if (!n) break;
        SC_TRY(sc_rows_copy(&r->rows, r->taken + r->taken_at, n, r->copied));
        last = r->copied[n - 1];
        r->taken_at = k;
        r->n += n;
    }
    sc_rows_seal(&r->rows);
    return NULL;
}

/* Rows in pages stay in memory while they are looked at, so large ones go in small steps. */
static void set_step(struct sc_win_range *r) {
    const double bytes = r->rows.layout && (r->rows.n_heap || r->rows.tails) ? (double)sc_rows_bytes(&r->rows) : 0;
    r->step = bytes > SC_PUSH_BYTES ? (uint64_t)((double)r->n * SC_PUSH_BYTES / bytes) + 1 : r->n;
}

struct sc_error *sc_win_range_load(struct sc_win_range *r, struct sc_sort_reader *from) {
    if (r->bits_bytes) {
        size_t used = SC_MIN((r->n / 64 + 1) * 8, r->bits_bytes);
        memset(r->starts, 0, used);
        memset(r->peers, 0, used);
    }
    r->n = 0;
    SC_TRY(r->op->sort.from_runs ? load_runs(r, from) : load_memory(r, from));
    if (!r->n) return NULL;
    set_step(r);
    set(r->starts, r->n);
    set(r->peers, r->n);
    return NULL;
}

/* ---- joining ---- */

static struct sc_error *take_rows(struct sc_win_range *r, struct sc_win_range *piece) {
    for (uint64_t w = 0; w <= (piece->n - 1) / 64; w++) {
        const uint64_t rest = piece->n - w * 64, bits = piece->peers[w] & (rest < 64 ? ((uint64_t)1 << rest) - 1 : UINT64_MAX);
        r->peers[r->n / 64 + w] |= bits << r->n % 64;
        if (r->n % 64) r->peers[r->n / 64 + w + 1] |= bits >> (64 - r->n % 64);
    }
    if (r->ptrs) memcpy(r->ptrs + r->n, piece->ptrs, piece->n * sizeof *r->ptrs);
    r->n += piece->n;
    return r->ptrs ? NULL : sc_rows_concatenate(&r->rows, &piece->rows);
}

/* A piece's first row may be a peer of the one before it. */
static struct sc_error *mend_border(struct sc_win_range *r, uint64_t at) {
    const struct sc_sort *sort = &r->op->sort;
    struct sc_win_hold hold = {.range = r};
    unsigned char *before, *row;
    struct sc_error *e = sc_win_row(&hold, at - 1, &before);
    if (!e) e = sc_win_row(&hold, at, &row);
    if (!e && !sc_sort_compare(&sort->form, before, row, sort->n_keys)) r->peers[at / 64] &= ~((uint64_t)1 << at % 64);
    sc_win_hold_free(&hold);
    return e;
}

struct sc_error *sc_win_range_join(struct sc_win_range *r, struct sc_window_op *op, struct sc_win_range *pieces, uint64_t n) {
    uint64_t rows = 0;
    void *ptrs = NULL;
    r->op = op;
    for (uint64_t i = 0; i < n; i++) rows += pieces[i].n;
    SC_TRY(bits_room(r, rows + 64));
    SC_TRY(op->sort.from_runs ? sc_rows_init(&r->rows, op->sort.layout, &op->sort.node.mem, false) : sc_mem_alloc_uncleared(&op->sort.node.mem, rows * sizeof *r->ptrs, &ptrs));
    r->ptrs = ptrs;
    r->ptrs_bytes = ptrs ? rows * sizeof *r->ptrs : 0;
    for (uint64_t i = 0; i < n; i++) {
        const uint64_t at = r->n;
        if (pieces[i].n) SC_TRY(take_rows(r, &pieces[i]));
        if (pieces[i].n && at) SC_TRY(mend_border(r, at));
        sc_win_range_close(&pieces[i]);
    }
    set_step(r);
    set(r->starts, 0);
    set(r->starts, r->n);
    set(r->peers, r->n);
    return NULL;
}

/* ---- looking at rows ---- */

void sc_win_let_go(struct sc_win_hold *h) {
    for (uint32_t i = 0; i < h->n; i++) sc_rows_unpin(&h->range->rows, h->pages[i], false);
    h->n = 0;
}

void sc_win_hold_free(struct sc_win_hold *h) {
    if (h->range) sc_win_let_go(h);
    free(h->pages);
    h->pages = NULL;
    h->cap = 0;
}

static struct sc_error *pin(struct sc_win_hold *h, uint32_t page) {
    for (uint32_t i = h->n; i-- > 0 && h->n - i <= 4;)
        if (h->pages[i] == page) return NULL;
    if (h->n == h->cap) {
        uint32_t cap = h->cap ? h->cap * 2 : 8;
        uint32_t *more = realloc(h->pages, cap * sizeof *more);
        SC_TRY_ALLOC(more);
        h->pages = more;
        h->cap = cap;
    }
    SC_TRY(sc_rows_pin(&h->range->rows, page));
    h->pages[h->n++] = page;
    return NULL;
}

struct sc_error *sc_win_row(struct sc_win_hold *h, uint64_t at, unsigned char **ret) {
    struct sc_win_range *r = h->range;
    if (!r->rows.layout) {
        *ret = r->ptrs[at];
        return NULL;
    }
    uint32_t page = sc_rows_page(&r->rows, at);
    SC_TRY(pin(h, page));
    *ret = sc_rows_first(&r->rows, page) + (at - r->rows.pages[page].at) * r->rows.layout->row_bytes;
    return NULL;
}

struct sc_error *sc_win_rows(struct sc_win_hold *h, uint64_t at, uint32_t n, unsigned char **buf, unsigned char *const **ret) {
    *ret = h->range->rows.layout ? buf : h->range->ptrs + at;
    if (!h->range->rows.layout) return NULL;
    const struct sc_rows *r = &h->range->rows;
    uint32_t row_bytes = r->layout->row_bytes;
    for (uint32_t i = 0; i < n;) {
        const struct sc_rowpage *p = &r->pages[sc_rows_page(r, at + i)];
        uint32_t room = (uint32_t)SC_MIN(p->at + p->n - (at + i), n - i);
        unsigned char *row;
        SC_TRY(sc_win_row(h, at + i, &row));
        for (uint32_t k = 0; k < room; k++, row += row_bytes) buf[i++] = row;
    }
    return NULL;
}
