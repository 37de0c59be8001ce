/* A segment tree over a partition: the state of any run of rows from few parts. Level 0 are rows; node i of level n + 1 has nodes
 * [i * fan, (i + 1) * fan) of level n. States are kept as the columns they have outside operators, so that merging is the
 * aggregate's own. After Leis, Kundhikanjana, Kemper and Neumann, "Efficient Processing of Window Functions in Analytical SQL
 * Queries" (VLDB 2015). */
#include "window.h"

#define LEVELS_MAX 16u
#define FAN_MIN 16u

struct level {
    uint64_t n;
    struct sc_vec cols[SC_AGG_STATE_COLS];
    size_t data_bytes[SC_AGG_STATE_COLS], valid_bytes;
};

struct sc_win_tree {
    uint64_t from;
    uint32_t fan, n_levels;
    struct level levels[LEVELS_MAX]; /* from 1 on */
};

void sc_win_tree_free(struct sc_winfn_state *s) {
    struct sc_win_tree *t = s->agg->tree;
    struct sc_account *mem = &s->range->op->sort.node.mem;
    if (s->prepared && t == s->prepared->agg->tree) t = s->agg->tree = NULL;
    if (!t) return;
    for (uint32_t l = 1; l <= t->n_levels; l++)
        for (uint32_t c = 0; c < s->fn->agg.n_cols; c++) {
            sc_mem_free(mem, t->levels[l].cols[c].data, t->levels[l].data_bytes[c]);
            sc_mem_free(mem, t->levels[l].cols[c].valid, t->levels[l].valid_bytes);
        }
    free(t);
    s->agg->tree = NULL;
}

static struct sc_error *level_new(struct sc_winfn_state *s, struct level *v, uint64_t n) {
    const struct sc_agg_fn *f = &s->fn->agg;
    struct sc_account *mem = &s->range->op->sort.node.mem;
    uint64_t room = (n + 63) & ~(uint64_t)63;
    v->n = n;
    v->valid_bytes = room / 8;
    for (uint32_t c = 0; c < f->n_cols; c++) {
        void *data, *valid;
        v->cols[c] = (struct sc_vec){.type = f->cols[c], .phys = f->col_phys[c], .form = SC_FLAT};
        v->data_bytes[c] = room * sc_phys_size(f->col_phys[c]);
        SC_TRY(sc_mem_alloc(mem, v->data_bytes[c], &data));
        v->cols[c].data = data;
        SC_TRY(sc_mem_alloc(mem, v->valid_bytes, &valid));
        v->cols[c].valid = valid;
        memset(valid, 0xff, v->valid_bytes);
    }
    return NULL;
}

/* Adds nodes [from, to) of a level to a->state. */
static struct sc_error *add_nodes(struct sc_winfn_state *s, uint32_t level, uint64_t from, uint64_t to, bool front) {
    const struct sc_agg_fn *f = &s->fn->agg;
    struct sc_win_agg *a = s->agg;
    if (from >= to) return NULL;
    if (!level) return sc_win_add(s, front ? &a->del : &a->add, a->states, a->tree->from + from, a->tree->from + to);
    for (uint32_t n; from < to; from += n) {
        struct sc_vec cols[SC_AGG_STATE_COLS];
        uint64_t base = from & ~(uint64_t)63; /* a word of validity bits */
        n = (uint32_t)SC_MIN(to - from, s->cap - SC_MIN(from - base, s->cap - 1));
        for (uint32_t c = 0; c < f->n_cols; c++) {
            cols[c] = a->tree->levels[level].cols[c];
            cols[c].data = (char *)cols[c].data + base * sc_phys_size(cols[c].phys);
            cols[c].valid += base / 64;
        }
        for (uint32_t i = 0; i < n; i++) s->sel[i] = (uint32_t)(from - base) + i;
        SC_TRY(f->merge(f, a->states, cols, s->sel, n, &a->heap.base));
    }
    return NULL;
}

/* Node i of a level from those below it. */
static struct sc_error *make_node(struct sc_winfn_state *s, uint32_t level, uint64_t i, uint64_t below) {
    const struct sc_agg_fn *f = &s->fn->agg;
    struct sc_win_agg *a = s->agg;
    uint64_t fan = a->tree->fan, from = i * fan, to = SC_MIN(from + fan, below);
    struct level *v = &a->tree->levels[level];
    f->init(a->state);
    SC_TRY(add_nodes(s, level - 1, from, to, false));
    for (uint32_t c = 0; c < f->n_cols; c++) SC_TRY(sc_frame_full(&a->saved, c));
    SC_TRY(sc_agg_save_states(f, a->states, 1, &a->heap.mem, a->saved.b.cols));
    for (uint32_t c = 0; c < f->n_cols; c++) {
        uint32_t size = sc_phys_size(f->col_phys[c]);
        memcpy((char *)v->cols[c].data + i * size, a->saved.b.cols[c].data, size);
        if (!sc_bit(a->saved.b.cols[c].valid, 0)) v->cols[c].valid[i / 64] &= ~((uint64_t)1 << (i % 64));
    }
    return NULL;
}

struct sc_error *sc_win_tree_build(struct sc_winfn_state *s, uint64_t from, uint64_t to) {
    struct sc_win_tree *t = calloc(1, sizeof *t);
    uint64_t n = to - from, room = sc_mem_available(s->range->op->sort.node.exec->pool) / 8 / (SC_AGG_STATE_COLS * 17);
    SC_TRY_ALLOC(t);
    sc_node_uses(&s->range->op->sort.node, SC_ALGORITHM_SEGMENT_TREE);
    s->agg->tree = t;
    t->from = from;
    for (t->fan = FAN_MIN; n / t->fan > SC_MAX(room, (uint64_t)4096) && t->fan < UINT32_MAX / 4;) t->fan *= 2;
    for (uint64_t below = n; below > t->fan && t->n_levels + 1 < LEVELS_MAX;) {
        uint64_t nodes = (below + t->fan - 1) / t->fan;
        uint32_t level = ++t->n_levels;
        SC_TRY(level_new(s, &t->levels[level], nodes));
        for (uint64_t i = 0; i < nodes; i++) {
            if (i % 1024 == 0) SC_TRY(sc_cancel_check(&s->range->op->sort.node.exec->cancel));
            SC_TRY(make_node(s, level, i, below));
        }
        below = nodes;
    }
    s->fn->agg.init(s->agg->state);
    return NULL;
}

/* In the order of rows: the front edge, whole nodes above, the back edge. */
static struct sc_error *add_run(struct sc_winfn_state *s, uint32_t level, uint64_t from, uint64_t to) {
    const struct sc_win_tree *t = s->agg->tree;
    uint64_t first = (from + t->fan - 1) / t->fan, last = to / t->fan;
    if (level == t->n_levels || first >= last) return add_nodes(s, level, from, to, true);
    SC_TRY(add_nodes(s, level, from, first * t->fan, true));
    SC_TRY(add_run(s, level + 1, first, last));
    return add_nodes(s, level, last * t->fan, to, false);
}

struct sc_error *sc_win_tree_add(struct sc_winfn_state *s, uint64_t from, uint64_t to) {
    return add_run(s, 0, from - s->agg->tree->from, to - s->agg->tree->from);
}
