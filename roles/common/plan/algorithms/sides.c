#include "joins.h"

struct sides {
    uint32_t n_left;
    bool seen[2];
};

static bool note_side(const struct sc_expr *e, void *ctx) {
    struct sides *s = ctx;
    if (e->kind == SC_X_COLUMN)
        s->seen[e->col >= s->n_left] = true;
    return true;
}

bool sc_join_reads_only(const struct sc_plan *j, const struct sc_expr *e, bool build_side) {
    struct sides s = {j->children[0]->out.n};
    sc_expr_walk(e, note_side, &s);
    return s.seen[build_side] && !s.seen[!build_side];
}
