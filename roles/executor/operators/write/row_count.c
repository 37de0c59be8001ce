#include "row_count.h"

#include "roles/executor/operators/frame.h"

struct state {
    struct sc_counted_write *op;
    struct sc_arena mem;
    struct sc_frame frame;
    bool has_row;
};

static struct sc_error *start(struct sc_node *node, uint64_t *ret_morsels) {
    (void)node;
    *ret_morsels = 1;
    return NULL;
}

static struct sc_error *open_state(struct sc_node *node, struct sc_worker *w, void **ret) {
    struct state *s = calloc(1, sizeof *s);
    (void)w;
    SC_TRY_ALLOC(*ret = s);
    s->op = (struct sc_counted_write *)node;
    return NULL;
}

static struct sc_error *morsel(void *state, uint64_t m) {
    struct state *s = state;
    (void)m;
    s->has_row = true;
    SC_TRY(sc_frame_init_schema(&s->frame, &s->mem, &s->op->node.plan->out, 1));
    for (uint32_t c = 0; c < SC_WRITTEN_COLUMNS; c++) {
        SC_TRY(sc_frame_flat(&s->frame, c, false));
        memset(s->frame.b.cols[c].data, 0, sc_phys_size(s->frame.b.cols[c].phys));
    }
    *(int64_t *)s->frame.b.cols[SC_WRITTEN_ROWS].data = atomic_load(&s->op->rows);
    s->frame.b.rows = 1;
    return NULL;
}

static struct sc_error *next(void *state, struct sc_batch **ret) {
    struct state *s = state;
    *ret = s->has_row ? &s->frame.b : NULL;
    s->has_row = false;
    return NULL;
}

static void close_state(void *state) {
    struct state *s = state;
    sc_arena_free(&s->mem);
    free(s);
}

const struct sc_source_fns sc_row_count_source = {start, open_state, morsel, next, close_state};
