/* Aggregates over frames. See window.h. */
#include "roles/common/column/sizes.h"
#include "window.h"

#define HEAP_BYTES ((size_t)1 << 20) /* strings of states: cleared up beyond this */

/* ---- argument vectors ---- */

static struct sc_error *reader_open(struct sc_winfn_state *s, struct sc_win_reader *r) {
    const struct sc_winfn *fn = s->fn;
    const struct sc_type **types = SC_NEW_N(s->mem, const struct sc_type *, fn->n_args);
    SC_TRY_ALLOC(types);
    for (uint32_t i = 0; i < fn->n_args; i++) types[i] = fn->plan->call->args[i]->type;
    SC_TRY(sc_frame_init(&r->args, s->mem, types, fn->n_args, s->cap));
    SC_TRY_ALLOC(r->ptrs = SC_NEW_N(s->mem, unsigned char *, s->cap));
    r->hold.range = s->range;
    return NULL;
}

struct sc_error *sc_win_reader_load(struct sc_winfn_state *s, struct sc_win_reader *r, uint64_t at) {
    const struct sc_sort *sort = &s->range->op->sort;
    unsigned char *const *rows;
    uint32_t n = (uint32_t)SC_MIN(SC_MIN(s->range->n - at, s->range->step), s->cap);
    sc_win_let_go(&r->hold);
    SC_TRY(sc_cancel_check(&sort->node.exec->cancel));
    SC_TRY(sc_win_rows(&r->hold, at, n, r->ptrs, &rows));
    for (uint32_t i = 0; i < s->fn->n_args; i++) {
        uint32_t c = s->fn->args[i];
        if (c == SC_SORT_NOWHERE) continue; /* a literal, which the function knows */
        SC_TRY(sc_frame_get(&r->args, i, &sort->layout->cols[c], sort->has_null[c], rows, n, NULL));
    }
    r->at = at;
    r->n = n;
    return NULL;
}

struct sc_error *sc_win_add(struct sc_winfn_state *s, struct sc_win_reader *r, void *const *states, uint64_t from, uint64_t to) {
    const struct sc_agg_fn *f = &s->fn->agg;
    struct sc_win_agg *a = s->agg;
    for (uint32_t n; from < to; from += n) {
        bool loaded = from >= r->at && from < r->at + r->n;
        if (!s->fn->n_args) {
            n = (uint32_t)SC_MIN(to - from, s->cap);
            SC_TRY(f->update(f, states, NULL, 0, NULL, n, &a->heap.base));
            continue;
        }
        if (!loaded) SC_TRY(sc_win_reader_load(s, r, from));
        n = (uint32_t)SC_MIN(to - from, r->n - (from - r->at));
        SC_TRY(f->update(f, states, r->args.b.cols, s->fn->n_args, a->ident + (from - r->at), n, &a->heap.base));
    }
    return NULL;
}

void sc_win_settle(struct sc_winfn_state *s) {
    struct sc_win_steps *steps = &s->agg->steps;
    if (steps->n) s->fn->agg.extend(steps->from, steps->to, steps->reader->args.b.cols, steps->rows, steps->n);
    steps->n = 0;
}

struct sc_error *sc_win_extend_now(struct sc_winfn_state *s, struct sc_win_reader *r, const void *from, void *to, uint64_t row) {
    sc_win_settle(s);
    s->agg->steps.reader = s->fn->agg.extend && s->fn->args[0] != SC_SORT_NOWHERE ? r : NULL;
    memmove(to, from, s->fn->agg.state_size);
    return sc_win_add(s, r, &to, row, row + 1);
}

/* ---- the thread's part ---- */

struct sc_error *sc_win_agg_open(struct sc_winfn_state *s) {
    const struct sc_agg_fn *f = &s->fn->agg;
    struct sc_win_agg *a = SC_NEW(s->mem, struct sc_win_agg);
    size_t size = sc_win_state_bytes(f);
    SC_TRY_ALLOC(a);
    s->agg = a;
    a->heap.base.keep = a->prefix_heap.base.keep = sc_agg_arena_keep;
    SC_TRY(reader_open(s, &a->add));
    SC_TRY(reader_open(s, &a->del));
    SC_TRY_ALLOC(a->state = sc_arena_alloc(s->mem, size));
    SC_TRY_ALLOC(a->steps.from = SC_NEW_N(s->mem, const void *, s->cap));
    SC_TRY_ALLOC(a->steps.to = SC_NEW_N(s->mem, void *, s->cap));
    SC_TRY_ALLOC(a->steps.rows = SC_NEW_N(s->mem, uint32_t, s->cap));
    void *empty = sc_arena_zalloc(s->mem, 1, size);
    SC_TRY_ALLOC(a->empty = empty);
    f->init(empty);
    SC_TRY_ALLOC(a->less = sc_arena_alloc(s->mem, size));
    SC_TRY_ALLOC(a->snaps = sc_arena_alloc(s->mem, size * s->cap));
    SC_TRY_ALLOC(a->snap = SC_NEW_N(s->mem, void *, s->cap));
    SC_TRY_ALLOC(a->states = SC_NEW_N(s->mem, void *, s->cap));
    SC_TRY_ALLOC(a->lesses = SC_NEW_N(s->mem, void *, s->cap));
    SC_TRY_ALLOC(a->ident = SC_NEW_N(s->mem, uint32_t, s->cap));
    for (uint32_t i = 0; i < s->cap; i++) {
        a->states[i] = a->state;
        a->lesses[i] = a->less;
        a->ident[i] = i;
    }
    SC_TRY_ALLOC(a->values = SC_NEW_N(s->mem, const struct sc_value *, s->cap));
    if (s->fn->plan->algorithm == SC_ALGORITHM_TWO_STACKS || s->fn->plan->algorithm == SC_ALGORITHM_SLIDING_MULTISET) SC_TRY(sc_win_sliding_open(s));
    return sc_frame_init(&a->saved, s->mem, f->cols, f->n_cols, 64);
}

void sc_win_agg_begin(struct sc_winfn_state *s) {
    s->agg->any = s->agg->has_suffixes = false;
    s->agg->add.n = s->agg->del.n = 0;
    sc_win_tree_free(s);
}

void sc_win_agg_close(struct sc_winfn_state *s) {
    if (!s->agg) return;
    sc_win_tree_free(s);
    sc_win_sliding_close(s->agg->sliding);
    sc_win_hold_free(&s->agg->add.hold);
    sc_win_hold_free(&s->agg->del.hold);
    sc_arena_free(&s->agg->heap.mem);
    sc_arena_free(&s->agg->prefix_heap.mem);
    sc_arena_free(&s->agg->value_mem);
}

/* The state alone into a new heap: what it grew out of goes. */
static struct sc_error *clear_up(struct sc_winfn_state *s) {
    const struct sc_agg_fn *f = &s->fn->agg;
    struct sc_win_agg *a = s->agg;
    if (a->heap.mem.total <= HEAP_BYTES + 2 * a->kept_bytes || a->tree) return NULL;
    struct sc_error *e = NULL;
    if (a->any) {
        for (uint32_t c = 0; c < f->n_cols && !e; c++) e = sc_frame_full(&a->saved, c);
        if (e) return e;
        SC_TRY(sc_agg_save_states(f, a->states, 1, &a->heap.mem, a->saved.b.cols));
    }
    struct sc_arena old = a->heap.mem;
    a->heap.mem = (struct sc_arena){0};
    if (a->any) {
        f->init(a->state);
        e = f->merge(f, a->states, a->saved.b.cols, NULL, 1, &a->heap.base);
    }
    a->kept_bytes = a->heap.mem.total;
    sc_arena_free(&old);
    return e;
}

/* ---- prefixes ---- */

/* The strings of the state move to a heap that is never cleared up. */
static struct sc_error *keep_prefix(struct sc_winfn_state *s) {
    const struct sc_agg_fn *f = &s->fn->agg;
    struct sc_win_agg *a = s->agg;
    void *copy = memcpy(a->prefixes + a->n_prefixes++ * sc_win_state_bytes(f), a->state, f->state_size);
    if (!a->heap.mem.total) return NULL;
    for (uint32_t c = 0; c < f->n_cols; c++) SC_TRY(sc_frame_full(&a->saved, c));
    SC_TRY(sc_agg_save_states(f, a->states, 1, &a->heap.mem, a->saved.b.cols));
    f->init(copy);
    return f->merge(f, &copy, a->saved.b.cols, NULL, 1, &a->prefix_heap.base);
}

struct sc_error *sc_win_agg_take_prefixes(struct sc_winfn_state *s, uint64_t rows) {
    const struct sc_agg_fn *f = &s->fn->agg;
    struct sc_win_agg *a = s->agg;
    const uint64_t n = s->range->n, end = s->fn->plan->frame.end == SC_BOUND_PRECEDING ? (n - 1) / rows * rows : n; /* the last row may be in no frame */
    SC_TRY_ALLOC(a->prefixes = sc_arena_alloc(s->mem, (n / rows + 2) * sc_win_state_bytes(f)));
    a->prefix_rows = rows;
    a->any = true;
    f->init(a->state);
    SC_TRY(keep_prefix(s));
    for (uint64_t at = 0, to; at < end; at = to) {
        to = SC_MIN(SC_MIN(at + s->cap, (at / rows + 1) * rows), end);
        SC_TRY(sc_win_add(s, &a->add, a->states, at, to));
        SC_TRY(clear_up(s));
        if (to % rows == 0 || to == n) SC_TRY(keep_prefix(s));
    }
    return NULL;
}

/* The number of the longest prefix within the first `to` rows. */
static uint64_t prefix_within(const struct sc_winfn_state *s, uint64_t to) {
    const struct sc_win_agg *kept = s->prepared ? s->prepared->agg : NULL;
    if (!kept || !kept->n_prefixes) return 0;
    return to == s->range->n ? kept->n_prefixes - 1 : SC_MIN(to / kept->prefix_rows, kept->n_prefixes - 1);
}

/* Makes the state that `states` repeats that of the first n rows. */
static struct sc_error *first_rows(struct sc_winfn_state *s, struct sc_win_reader *r, void *const *states, uint64_t n) {
    const struct sc_win_agg *kept = s->prepared->agg;
    const uint64_t prefix = prefix_within(s, n);
    memcpy(states[0], kept->prefixes + prefix * sc_win_state_bytes(&s->fn->agg), s->fn->agg.state_size);
    return sc_win_add(s, r, states, SC_MIN(prefix * kept->prefix_rows, n), n);
}

/* ---- frames ---- */

static struct sc_error *fresh(struct sc_winfn_state *s, uint64_t from, uint64_t to, uint64_t part, uint64_t part_end) {
    const struct sc_agg_fn *f = &s->fn->agg;
    struct sc_win_agg *a = s->agg;
    const struct sc_win_agg *kept = s->prepared ? s->prepared->agg : NULL;
    bool slides = s->fn->plan->algorithm == SC_ALGORITHM_SEGMENT_TREE || s->fn->plan->algorithm == SC_ALGORITHM_TWO_STACKS;
    if (kept && kept->n_prefixes && from < to) {
        SC_TRY(first_rows(s, &a->add, a->states, to));
        if (from) SC_TRY(first_rows(s, &a->del, a->lesses, from));
        if (!from || f->subtract(a->state, a->less)) return NULL;
    }
    if (kept && kept->tree) a->tree = kept->tree;
    f->init(a->state);
    if (!slides || to - from <= SC_SIZE(WINDOW_TREE_ROWS, 0)) return sc_win_add(s, &a->add, a->states, from, to);
    if (!a->tree) SC_TRY(sc_win_tree_build(s, part, part_end));
    return sc_win_tree_add(s, from, to);
}

/* From the last frame to the next one. */
static struct sc_error *move(struct sc_winfn_state *s, uint64_t from, uint64_t to, uint64_t part, uint64_t part_end) {
    const struct sc_agg_fn *f = &s->fn->agg;
    struct sc_win_agg *a = s->agg;
    bool goes_on = a->any && from >= a->from && to >= a->to && from < a->to && (to - a->to < s->cap || prefix_within(s, to) == prefix_within(s, a->to));
    if (goes_on && from > a->from) {
        goes_on = f->subtract && from - a->from <= to - from;
        if (goes_on) {
            f->init(a->less);
            SC_TRY(sc_win_add(s, &a->del, a->lesses, a->from, from));
            goes_on = f->subtract(a->state, a->less);
        }
    }
    if (goes_on)
        SC_TRY(sc_win_add(s, &a->add, a->states, a->to, to));
    else
        SC_TRY(fresh(s, from, to, part, part_end));
    a->from = from;
    a->to = to;
    a->any = true;
    a->has_suffixes = false;
    return NULL;
}

/* A large state's result for row i, in `heap`. It is computed once for each frame, however many batches that serves. */
static struct sc_error *take_value(struct sc_winfn_state *s, bool moved, struct sc_arena *heap, uint32_t i) {
    const struct sc_agg_fn *f = &s->fn->agg;
    struct sc_win_agg *a = s->agg;
    struct sc_value *copy = SC_NEW(heap, struct sc_value);
    if (moved) {
        sc_arena_reset(&a->value_mem);
        SC_TRY(sc_cancel_check(&s->range->op->sort.node.exec->cancel));
        SC_TRY(sc_agg_value_of(&a->value_mem, f, a->state, &a->value));
        SC_TRY(clear_up(s));
    }
    a->values[i] = copy;
    return copy && sc_value_copy(heap, f->agg->type, &a->value, copy) ? NULL : sc_error_no_memory();
}

/* The results of the first n entries of `values`, or of `snap`. */
static struct sc_error *finish(struct sc_winfn_state *s, uint32_t n, struct sc_arena *heap, struct sc_frame *out, uint32_t c) {
    const struct sc_agg_fn *f = &s->fn->agg;
    if (f->large) return sc_literal_vec(heap, f->agg->type, s->agg->values, n, &out->b.cols[c]);
    SC_TRY(sc_frame_full(out, c));
    return sc_agg_finish_states(f, s->agg->snap, n, heap, 0, &out->b.cols[c]);
}

/* Rows with the same frame share one list: copies would take time and memory by the square of a partition's size. */
static struct sc_error *finish_lists(struct sc_winfn_state *s, uint32_t n, struct sc_arena *heap, struct sc_frame *out, uint32_t c) {
    struct sc_win_agg *a = s->agg;
    struct sc_vec *v = &out->b.cols[c];
    uint32_t *index = SC_NEW_N(heap, uint32_t, n), n_distinct = 0;
    struct sc_listv *lists = SC_NEW_N(heap, struct sc_listv, n);
    uint64_t *valid = SC_NEW_N(heap, uint64_t, SC_BITS_WORDS(n));
    if (!index || !lists || !valid) return sc_error_no_memory();
    for (uint32_t i = 0; i < n; i++) {
        if (!n_distinct || a->snap[i] != a->snap[n_distinct - 1]) {
            a->values[n_distinct] = a->values[i];
            a->snap[n_distinct++] = a->snap[i];
        }
        index[i] = n_distinct - 1;
    }
    SC_TRY(finish(s, n_distinct, heap, out, c));
    if (v->phys != SC_P_LIST) return NULL; /* all are null */
    bool has_null = false;
    for (uint32_t i = 0; i < n; i++) {
        bool is_null = sc_vec_is_null(v, index[i]);
        has_null |= is_null;
        if (is_null) continue;
        lists[i] = ((const struct sc_listv *)v->data)[sc_vec_index(v, index[i])];
        sc_bit_set(valid, i);
    }
    v->form = SC_FLAT;
    v->data = lists;
    v->valid = has_null ? valid : NULL;
    return NULL;
}

/* From row *at of the block on, as long as each frame is the one before it with one more row, or has only one. */
static struct sc_error *grow_frames(struct sc_winfn_state *s, const struct sc_win_places *p, uint32_t *at) {
    struct sc_win_agg *a = s->agg;
    const size_t size = sc_win_state_bytes(&s->fn->agg);
    const void *state = a->state;
    for (uint32_t i = *at; i < p->n; *at = ++i) {
        const uint64_t from = s->from[i], to = s->to[i];
        const bool is_first = to == from + 1;
        if (!(is_first | (a->any & (from == a->from) & (to == a->to + 1)))) break;
        SC_TRY(sc_win_extend(s, &a->add, is_first ? a->empty : state, a->snap[i] = a->snaps + size * i, to - 1));
        state = a->snap[i];
        a->from = from;
        a->to = to;
        a->any = true;
    }
    sc_win_settle(s);
    memmove(a->state, state, size);
    return NULL;
}

struct sc_error *sc_win_agg(struct sc_winfn_state *s, const struct sc_win_places *p, struct sc_frame *out, uint32_t c) {
    const struct sc_agg_fn *f = &s->fn->agg;
    struct sc_win_agg *a = s->agg;
    size_t size = sc_win_state_bytes(f);
    struct sc_arena *heap;
    SC_TRY(sc_win_frames(s, p));
    if (s->fn->plan->algorithm == SC_ALGORITHM_SLIDING_MULTISET) return sc_win_by_bag(s, p, out, c);
    SC_TRY(sc_frame_heap(out, c, &heap));
    SC_TRY(clear_up(s));
    const bool grows = f->extend && s->fn->plan->algorithm == SC_ALGORITHM_RUNNING_AGGREGATE;
    for (uint32_t i = 0; i < p->n; i++) {
        if (grows) SC_TRY(grow_frames(s, p, &i));
        if (i == p->n) break;
        uint64_t from = s->from[i], to = s->to[i];
        bool new_part = p->at + i == p->part[i];
        if (new_part) {
            a->any = false;
            sc_win_tree_free(s);
        }
        if (s->fn->plan->algorithm == SC_ALGORITHM_TWO_STACKS && to - from > SC_SIZE(WINDOW_TREE_ROWS, 0) && to - from <= SC_SIZE(WINDOW_SUFFIX_ROWS, 0)) {
            a->snap[i] = a->snaps + size * i;
            SC_TRY(sc_win_by_suffixes(s, from, to, p->part[i], a->snap[i]));
            continue;
        }
        if (a->has_suffixes) SC_TRY(sc_win_suffixes_merge(s));
        bool moved = !a->any || from != a->from || to != a->to;
        if (i && !moved) {
            a->values[i] = a->values[i - 1];
            a->snap[i] = a->snap[i - 1];
            continue;
        }
        if (moved) SC_TRY(move(s, from, to, p->part[i], p->part_end[i]));
        if (f->large) SC_TRY(take_value(s, moved, heap, i));
        a->snap[i] = a->snaps + size * i;
        memcpy(a->snap[i], a->state, f->state_size);
    }
    if (s->fn->plan->algorithm == SC_ALGORITHM_TWO_STACKS) SC_TRY(sc_win_suffixes_merge(s));
    return (f->agg->type->id == SC_T_ARRAY ? finish_lists : finish)(s, p->n, heap, out, c);
}
