/* Frames that slide, of functions that cannot take a row out of their state. See window.h.
 *
 * With a bag (bag.h) they can after all. A state of fixed size is put together from two, as in van Herk's algorithm:
 * those of all suffixes up to a pivot are kept, and one more has the rows from the pivot on. */
#include "bag.h"
#include "roles/common/column/sizes.h"
#include "window.h"

#define MERGED_STATES 64u /* at a time: the rows of sc_win_agg.saved */

struct sc_win_sliding {
    struct sc_win_bag *bag;
    struct sc_arena mem;
    unsigned char *suffixes; /* state i has the rows from first + i up to pivot */
    uint64_t capacity, first, pivot;
    unsigned char
        *behind; /* states that are yet to be merged into `targets`; the last one stands for sc_win_agg.state */
    void *sources[MERGED_STATES], *targets[MERGED_STATES];
    uint32_t n_pending;
};

struct sc_error *sc_win_sliding_open(struct sc_winfn_state *s) {
    struct sc_win_sliding *w = SC_NEW(s->mem, struct sc_win_sliding);
    SC_TRY_ALLOC(s->agg->sliding = w);
    if (s->fn->plan->algorithm == SC_ALGORITHM_SLIDING_MULTISET)
        SC_TRY_ALLOC(w->bag = sc_win_bag_new(s->fn->plan->call));
    else
        SC_TRY_ALLOC(w->behind = sc_arena_alloc(s->mem, MERGED_STATES * sc_win_state_bytes(&s->fn->agg)));
    return NULL;
}

void sc_win_sliding_close(struct sc_win_sliding *w) {
    if (!w)
        return;
    sc_win_bag_free(w->bag);
    sc_arena_free(&w->mem);
}

/* ---- bags ---- */

static struct sc_error *change_bag(struct sc_winfn_state *s, bool enters, uint64_t from, uint64_t to) {
    struct sc_win_reader *r = enters ? &s->agg->add : &s->agg->del;
    for (uint32_t n; from < to; from += n) {
        if (from < r->at || from >= r->at + r->n)
            SC_TRY(sc_win_reader_load(s, r, from));
        n = (uint32_t)SC_MIN(to - from, r->n - (from - r->at));
        SC_TRY(sc_win_bag_change(s->agg->sliding->bag, r->args.b.cols, (uint32_t)(from - r->at), n, enters));
    }
    return NULL;
}

struct sc_error *sc_win_by_bag(struct sc_winfn_state *s, const struct sc_win_places *p, struct sc_frame *out,
                               uint32_t c) {
    struct sc_win_agg *a = s->agg;
    SC_TRY(sc_frame_full(out, c));
    for (uint32_t i = 0; i < p->n; i++) {
        const uint64_t from = s->from[i], to = s->to[i];
        if (!a->any || from < a->from || to < a->to || from >= a->to) {
            sc_win_bag_clear(a->sliding->bag);
            a->from = a->to = from;
        }
        SC_TRY(change_bag(s, false, a->from, from));
        SC_TRY(change_bag(s, true, a->to, to));
        a->from = from;
        a->to = to;
        a->any = true;
        sc_win_bag_result(a->sliding->bag, &out->b.cols[c], i);
    }
    return NULL;
}

/* ---- suffixes ---- */

static struct sc_error *take_suffixes(struct sc_winfn_state *s, uint64_t from, uint64_t to) {
    const struct sc_agg_fn *f = &s->fn->agg;
    struct sc_win_sliding *w = s->agg->sliding;
    struct sc_win_reader *r = &s->agg->del;
    const size_t size = sc_win_state_bytes(f);
    const uint64_t block_rows = SC_MIN(s->range->step, s->cap);
    if (to - from >= w->capacity) {
        sc_arena_free(&w->mem);
        w->capacity = 0;
        SC_TRY_ALLOC(w->suffixes = sc_arena_alloc(&w->mem, 2 * (to - from + 1) * size));
        w->capacity = 2 * (to - from + 1);
    }
    f->init(w->suffixes + (to - from) * size);
    for (uint64_t row = to; row-- > from;) {
        unsigned char *state = w->suffixes + (row - from) * size;
        if (row < r->at || row >= r->at + r->n) {
            sc_win_settle(s);
            SC_TRY(sc_win_reader_load(s, r, row - SC_MIN(row - from, block_rows - 1)));
        }
        SC_TRY(sc_win_extend(s, r, state + size, state, row));
        if (!f->extend)
            sc_agg_prefer_row(f, state, r->args.b.cols, (uint32_t)(row - r->at));
    }
    sc_win_settle(s);
    w->first = from;
    w->pivot = s->agg->to = to;
    f->init(s->agg->state);
    return NULL;
}

struct sc_error *sc_win_suffixes_merge(struct sc_winfn_state *s) {
    const struct sc_agg_fn *f = &s->fn->agg;
    struct sc_win_agg *a = s->agg;
    struct sc_win_sliding *w = a->sliding;
    const uint32_t n = w->n_pending;
    w->n_pending = 0;
    if (!n)
        return NULL;
    sc_win_settle(s);
    memcpy(a->state, w->sources[n - 1], f->state_size);
    for (uint32_t c = 0; c < f->n_cols; c++)
        SC_TRY(sc_frame_full(&a->saved, c));
    SC_TRY(sc_agg_save_states(f, w->sources, n, &a->heap.mem, a->saved.b.cols));
    return f->merge(f, w->targets, a->saved.b.cols, NULL, n, &a->heap.base);
}

/* The position from `from` to `to` whose number in the partition ends with most zero bits. It changes seldom, and
 * follows from the frame alone, so rounding does not depend on the thread that has begun with some earlier row. */
static uint64_t pivot_of(uint64_t from, uint64_t to, uint64_t partition) {
    if (from == partition)
        return partition;
    const int differing = 63 - __builtin_clzll((from - partition - 1) ^ (to - partition));
    return partition + ((to - partition) >> differing << differing);
}

struct sc_error *sc_win_by_suffixes(struct sc_winfn_state *s, uint64_t from, uint64_t to, uint64_t partition,
                                    void *ret) {
    const struct sc_agg_fn *f = &s->fn->agg;
    struct sc_win_agg *a = s->agg;
    struct sc_win_sliding *w = a->sliding;
    const size_t size = sc_win_state_bytes(f);
    const uint64_t pivot = pivot_of(from, to, partition);
    if (!a->has_suffixes || pivot != w->pivot || from < w->first || to < a->to) {
        SC_TRY(sc_win_suffixes_merge(s));
        SC_TRY(take_suffixes(s, from, pivot));
    }
    const void *last = w->n_pending ? w->sources[w->n_pending - 1] : a->state;
    void *behind = w->sources[w->n_pending] = w->behind + w->n_pending * size;
    if (to == a->to + 1) {
        SC_TRY(sc_win_extend(s, &a->add, last, behind, a->to));
    } else {
        sc_win_settle(s);
        memcpy(a->state, last, f->state_size);
        SC_TRY(sc_win_add(s, &a->add, a->states, a->to, to));
        memcpy(behind, a->state, f->state_size);
    }
    a->to = to;
    a->has_suffixes = true;
    a->any = false;
    sc_row_copy(ret, w->suffixes + (from - w->first) * size, size);
    w->targets[w->n_pending++] = ret;
    return w->n_pending == MERGED_STATES ? sc_win_suffixes_merge(s) : NULL;
}
