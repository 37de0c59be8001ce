/* Functions that give a value of another row. See window.h. */
#include "window.h"

#define NONE UINT64_MAX

/* The column that the values come from; NULL: a literal null. */
static const struct sc_rowcol *column(const struct sc_winfn_state *s, uint32_t arg) {
    uint32_t c = arg < s->fn->n_args ? s->fn->args[arg] : SC_SORT_NOWHERE;
    return c == SC_SORT_NOWHERE ? NULL : &s->range->op->sort.layout->cols[c];
}

struct sc_error *sc_win_value_begin(struct sc_winfn_state *s) {
    const struct sc_rowcol *mark = s->fn->plan->call->kind == SC_X_AGG ? column(s, 1) : NULL, *c = mark ? mark : column(s, 0); /* FILTER: rows with a mark count */
    struct sc_account *mem = &s->range->op->sort.node.mem;
    uint64_t n = s->range->n;
    if (s->prepared) s->has = s->prepared->has;
    if (s->prepared || !s->fn->plan->ignore_nulls || !c) return NULL;
    sc_mem_free(mem, s->has, s->has_bytes);
    s->has = NULL;
    s->has_bytes = (n / 64 + 1) * 8;
    void *bits;
    SC_TRY(sc_mem_alloc(mem, s->has_bytes, &bits));
    s->has = bits;
    const uint64_t step = SC_MIN(s->range->step, s->cap);
    for (uint64_t at = 0; at < n; at += step) {
        uint32_t k = (uint32_t)SC_MIN(n - at, step);
        unsigned char *const *rows;
        SC_TRY(sc_win_rows(&s->rows[0], at, k, s->ptrs, &rows));
        for (uint32_t i = 0; i < k; i++)
            if (!sc_row_null(c, rows[i])) s->has[(at + i) / 64] |= (uint64_t)1 << ((at + i) % 64);
        sc_win_let_go(&s->rows[0]);
        SC_TRY(sc_cancel_check(&s->range->op->sort.node.exec->cancel));
    }
    s->has[n / 64] |= (uint64_t)1 << (n % 64);
    return NULL;
}

void sc_win_value_close(struct sc_winfn_state *s) {
    if (s->range && !s->prepared) sc_mem_free(&s->range->op->sort.node.mem, s->has, s->has_bytes);
}

/* The n-th row (from 0) with a value from `at` on. */
static uint64_t nth_after(const uint64_t *has, uint64_t at, uint64_t end, uint64_t n) {
    while (at < end) {
        uint64_t word = has[at / 64] >> (at % 64), count = (uint64_t)__builtin_popcountll(word);
        if (count > n) {
            for (; n; n--) word &= word - 1;
            at += (uint64_t)__builtin_ctzll(word);
            return at < end ? at : NONE;
        }
        n -= count;
        at = (at / 64 + 1) * 64;
    }
    return NONE;
}

/* The n-th row (from 1) with a value before `at`, not before `begin`. */
static uint64_t nth_before(const uint64_t *has, uint64_t at, uint64_t begin, uint64_t n) {
    while (at > begin) {
        at = sc_win_bit_before(has, at - 1);
        if (at == UINT64_MAX || at < begin) return NONE;
        if (--n == 0) return at;
    }
    return NONE;
}

/* lag and lead: from the row itself, by places of the partition. */
static uint64_t by_offset(const struct sc_winfn_state *s, uint64_t at, uint64_t from, uint64_t to) {
    const struct sc_expr *call = s->fn->plan->call;
    int64_t by = call->args[1]->value->null ? 0 : call->args[1]->value->i;
    if (call->fn == SC_F_LAG) by = -by;
    uint64_t n = (uint64_t)(by < 0 ? -by : by);
    if (by == 0) return at;
    if (s->has) return by < 0 ? nth_before(s->has, at, from, n) : nth_after(s->has, at + 1, to, n - 1);
    if (by < 0) return at - from < n ? NONE : at - n;
    return to - at <= n ? NONE : at + n;
}

static uint64_t by_frame(const struct sc_winfn_state *s, uint64_t from, uint64_t to) {
    const struct sc_expr *call = s->fn->plan->call;
    if (from >= to) return NONE;
    if (call->fn == SC_F_LAST) return s->has ? nth_before(s->has, to, from, 1) : to - 1;
    uint64_t n = call->fn == SC_F_NTH_VALUE ? (uint64_t)call->args[1]->value->i - 1 : 0;
    if (s->has) return nth_after(s->has, from, to, n);
    return to - from > n ? from + n : NONE;
}

/* Arrays, maps and structs: row s->sel[k] of the output is in s->ptrs[k]; n of them from the front, `left` from the back. */
static struct sc_error *unpack(struct sc_winfn_state *s, const struct sc_rowcol *value, uint32_t n, const struct sc_rowcol *otherwise, uint32_t left, uint32_t rows,
                               struct sc_frame *out, uint32_t c) {
    struct sc_arena *heap;
    struct sc_build b;
    SC_TRY(sc_frame_heap(out, c, &heap));
    SC_TRY(sc_build_init(&b, heap, (value ? value : otherwise)->type));
    uint32_t *place = SC_NEW_N(heap, uint32_t, rows); /* in ptrs, + 1 */
    SC_TRY_ALLOC(place);
    for (uint32_t k = 0; k < n; k++) place[s->sel[k]] = k + 1;
    for (uint32_t k = s->cap - left; k < s->cap; k++) place[s->sel[k]] = k + 1;
    for (uint32_t i = 0; i < rows; i++) {
        const struct sc_rowcol *from = place[i] > n ? otherwise : value;
        const unsigned char *row = place[i] ? s->ptrs[place[i] - 1] : NULL;
        if (row && !sc_row_null(from, row))
            sc_unpack(&b, sc_strv_str((const struct sc_strv *)(const void *)(row + from->off)));
        else
            sc_build_null(&b);
    }
    return sc_build_end(&b, &out->b.cols[c]);
}

struct sc_error *sc_win_value(struct sc_winfn_state *s, const struct sc_win_places *p, struct sc_frame *out, uint32_t c) {
    enum sc_fn fn = (enum sc_fn)s->fn->plan->call->fn;
    bool offset = fn == SC_F_LAG || fn == SC_F_LEAD;
    const struct sc_rowcol *value = column(s, 0), *otherwise = offset ? column(s, 2) : NULL;
    uint32_t n = 0, left = 0;
    if (!offset) SC_TRY(sc_win_frames(s, p));
    SC_TRY(sc_frame_flat(out, c, true));
    for (uint32_t i = 0; i < p->n; i++) { /* found ones from the front, the others from the back */
        uint64_t at = offset ? by_offset(s, p->at + i, p->part[i], p->part_end[i]) : by_frame(s, s->from[i], s->to[i]);
        const struct sc_rowcol *from = at == NONE ? otherwise : value;
        if (!from) continue;
        uint32_t to = at == NONE ? s->cap - ++left : n++;
        s->sel[to] = i;
        SC_TRY(sc_win_row(&s->rows[1], at == NONE ? p->at + i : at, &s->ptrs[to]));
    }
    if ((value && sc_rowcol_packed(value)) || (otherwise && sc_rowcol_packed(otherwise))) return unpack(s, value, n, otherwise, left, p->n, out, c);
    if (n) sc_rows_get(value, s->ptrs, n, s->sel, &out->b.cols[c]);
    if (left) sc_rows_get(otherwise, s->ptrs + (s->cap - left), left, s->sel + (s->cap - left), &out->b.cols[c]);
    return NULL;
}
