/* Where rows stand in their partition, and the frames that follow from it. See window.h. */
#include "window.h"

struct sc_error *sc_win_places_open(struct sc_win_places *p, struct sc_arena *mem, uint32_t cap) {
    uint64_t **each[] = {&p->part, &p->part_end, &p->peer, &p->peer_end, &p->dense};
    for (size_t i = 0; i < SC_COUNTOF(each); i++) SC_TRY_ALLOC(*each[i] = SC_NEW_N(mem, uint64_t, cap));
    return NULL;
}

void sc_win_places_set(struct sc_win_places *p, const struct sc_win_range *r, uint64_t at, uint32_t n) {
    uint64_t part = 0, part_end = 0, peer = 0, peer_end = 0, dense = 0;
    if (at) { /* go on where the last block ended */
        uint32_t last = p->n - 1;
        part = p->part[last], part_end = p->part_end[last], peer = p->peer[last], peer_end = p->peer_end[last], dense = p->dense[last];
    }
    for (uint32_t i = 0; i < n; i++) {
        uint64_t row = at + i;
        if (row == peer_end) {
            if (row == part_end) {
                part = row;
                part_end = sc_win_bit_next(r->starts, row + 1);
                dense = 0;
            }
            peer = row;
            peer_end = sc_win_bit_next(r->peers, row + 1);
            dense++;
        }
        p->part[i] = part, p->part_end[i] = part_end, p->peer[i] = peer, p->peer_end[i] = peer_end, p->dense[i] = dense;
    }
    p->at = at;
    p->n = n;
}

void sc_win_places_seek(struct sc_win_places *p, const struct sc_win_range *r, uint64_t at) {
    if (!at) return;
    p->n = 1; /* as if a block had ended with the row before */
    p->part[0] = 0;
    p->part_end[0] = r->n;
    p->peer[0] = sc_win_bit_before(r->peers, at - 1);
    p->peer_end[0] = sc_win_bit_next(r->peers, at);
    p->dense[0] = (uint64_t)__builtin_popcountll(r->peers[at / 64] & (((uint64_t)1 << at % 64) - 1));
    for (uint64_t w = 0; w < at / 64; w++) p->dense[0] += (uint64_t)__builtin_popcountll(r->peers[w]);
}

/* ---- functions of places ---- */

static int64_t ntile(uint64_t row, uint64_t rows, uint64_t buckets) {
    uint64_t each = rows / buckets, more = rows % buckets, first = more * (each + 1); /* the first ones have one more */
    return (int64_t)(row < first ? row / (each + 1) : more + (row - first) / SC_MAX(each, 1)) + 1;
}

struct sc_error *sc_win_place(struct sc_winfn_state *s, const struct sc_win_places *p, struct sc_frame *out, uint32_t c) {
    const struct sc_expr *call = s->fn->plan->call;
    SC_TRY(sc_frame_flat(out, c, false));
    int32_t *whole = out->b.cols[c].data;
    double *share = out->b.cols[c].data;
    for (uint32_t i = 0; i < p->n; i++) {
        uint64_t row = p->at + i - p->part[i], rank = p->peer[i] - p->part[i], rows = p->part_end[i] - p->part[i];
        switch (call->fn) {
        case SC_F_ROW_NUMBER: whole[i] = (int32_t)(row + 1); break;
        case SC_F_RANK: whole[i] = (int32_t)(rank + 1); break;
        case SC_F_DENSE_RANK: whole[i] = (int32_t)p->dense[i]; break;
        case SC_F_NTILE: whole[i] = (int32_t)ntile(row, rows, (uint64_t)call->args[0]->value->i); break;
        case SC_F_PERCENT_RANK: share[i] = rows > 1 ? (double)rank / (double)(rows - 1) : 0; break;
        default: share[i] = (double)(p->peer_end[i] - p->part[i]) / (double)rows; break;
        }
    }
    return NULL;
}

/* ---- frames ---- */

/* Row `at` moved by `by`, within [from, to]. */
static uint64_t moved(uint64_t at, int64_t by, uint64_t from, uint64_t to) {
    if (by < 0) return at - from < (uint64_t)-by ? from : at - (uint64_t)-by;
    return to - at < (uint64_t)by ? to : at + (uint64_t)by;
}

static sc_i128 whole_at(const struct sc_rowcol *c, const unsigned char *row) {
    const void *v = row + c->off;
    sc_i128 wide;
    switch (c->phys) {
    case SC_P_I8: return *(const int8_t *)v;
    case SC_P_I16: return *(const int16_t *)v;
    case SC_P_I32: return *(const int32_t *)v;
    case SC_P_I64: return *(const int64_t *)v;
    default: memcpy(&wide, v, sizeof wide); return wide;
    }
}

static double real_at(const struct sc_rowcol *c, const unsigned char *row) {
    return c->phys == SC_P_F32 ? (double)*(const float *)(const void *)(row + c->off) : *(const double *)(const void *)(row + c->off);
}

/* The order's value of one row against the bound of another, in the window's order. */
static int compare_bound(const struct sc_winfn_state *s, int side, const unsigned char *row, const unsigned char *of) {
    const struct sc_window_op *op = s->range->op;
    const struct sc_sort_col *key = &op->sort.form.keys[op->n_partition];
    const struct sc_rowcol *x = &op->sort.layout->cols[key->row], *y = &op->sort.layout->cols[s->fn->bounds[side]];
    bool nx = sc_row_null(x, row), ny = sc_row_null(y, of);
    int r;
    const bool is_real = x->phys == SC_P_F32 || x->phys == SC_P_F64, has_overflowed = ny && !is_real && !sc_row_null(x, of);
    if (nx != (ny && !has_overflowed)) return nx == key->nulls_last ? 1 : -1;
    if (nx) return 0;
    if (has_overflowed) {
        r = whole_at(x, of) < 0 ? 1 : -1;
    } else if (is_real) {
        double a = real_at(x, row), b = real_at(y, of);
        r = a != a || b != b ? (a != a) - (b != b) : (a > b) - (a < b); /* NaN is the greatest */
    } else {
        sc_i128 a = whole_at(x, row), b = whole_at(y, of);
        r = (a > b) - (a < b);
    }
    return key->desc ? -r : r;
}

/* The bound of a slice's first row. */
static struct sc_error *search_bound(struct sc_winfn_state *s, int side, const unsigned char *of, uint64_t end, uint64_t *ret) {
    for (*ret = 0; *ret < end;) {
        const uint64_t middle = *ret + (end - *ret) / 2;
        unsigned char *row;
        sc_win_let_go(&s->rows[1]);
        SC_TRY(sc_win_row(&s->rows[1], middle, &row));
        int r = compare_bound(s, side, row, of);
        if (side ? r > 0 : r >= 0) end = middle;
        else *ret = middle + 1;
    }
    return NULL;
}

/* Both bounds rise with the rows of a partition: each search goes on where the last one ended. */
static struct sc_error *by_value(struct sc_winfn_state *s, const struct sc_win_places *p, int side, uint64_t *ret) {
    unsigned char *of, *row;
    for (uint32_t i = 0; i < p->n; i++) {
        uint64_t at = s->bound[side];
        if (i && p->peer[i] == p->peer[i - 1]) {
            ret[i] = ret[i - 1];
            continue;
        }
        if (at < p->part[i]) at = p->part[i];
        SC_TRY(sc_win_row(&s->rows[0], p->at + i, &of));
        if (at == UINT64_MAX) SC_TRY(search_bound(s, side, of, p->part_end[i], &at));
        for (; at < p->part_end[i]; at++) {
            if (at % SC_BATCH_ROWS == 0) sc_win_let_go(&s->rows[1]);
            SC_TRY(sc_win_row(&s->rows[1], at, &row));
            int r = compare_bound(s, side, row, of);
            if (side ? r > 0 : r >= 0) break;
        }
        ret[i] = s->bound[side] = at;
    }
    return NULL;
}

struct sc_error *sc_win_frames(struct sc_winfn_state *s, const struct sc_win_places *p) {
    const struct sc_frame_spec *f = &s->fn->plan->frame;
    if (!f->rows && sc_bound_has_offset(f->start)) SC_TRY(by_value(s, p, 0, s->from));
    if (!f->rows && sc_bound_has_offset(f->end)) SC_TRY(by_value(s, p, 1, s->to));
    for (uint32_t i = 0; i < p->n; i++) {
        uint64_t at = p->at + i, from = p->part[i], to = p->part_end[i];
        if (f->start == SC_BOUND_CURRENT_ROW) from = f->rows ? at : p->peer[i];
        else if (sc_bound_has_offset(f->start)) from = f->rows ? moved(at, f->start_rows, from, to) : s->from[i];
        if (f->end == SC_BOUND_CURRENT_ROW) to = f->rows ? at + 1 : p->peer_end[i];
        else if (sc_bound_has_offset(f->end)) to = f->rows ? moved(at + 1, f->end_rows, p->part[i], to) : s->to[i];
        s->from[i] = from;
        s->to[i] = SC_MAX(from, to);
    }
    return NULL;
}
