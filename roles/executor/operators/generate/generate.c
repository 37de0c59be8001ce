/* Generate: a row for each element of a list, beside the columns of the row that has it. */
#include "roles/executor/operators/frame.h"
#include "roles/executor/operators/operator.h"

struct generate {
    struct sc_node node;
    struct sc_program *program; /* the list */
    const bool *used;           /* output columns that anyone reads */
    bool outer;
};

struct generate_state {
    const struct generate *op;
    struct sc_run *run;
    struct sc_arena mem, *heap; /* heap: elements of the batch given out */
    struct sc_frame out;
    uint32_t *rows, *at;        /* for each row given out: the input's row, the element's */
    int32_t *place;
    struct sc_vec list;         /* of the input that is being read */
    uint32_t next, item;        /* where it goes on: selected row, element in its list */
};

#define NOTHING UINT32_MAX

static struct sc_error *open(struct sc_node *node, struct sc_worker *w, void **ret) {
    struct generate_state *s = calloc(1, sizeof *s);
    SC_TRY_ALLOC(s);
    *ret = s;
    s->op = (const struct generate *)node;
    uint32_t cap = w->exec->batch_rows;
    SC_TRY(sc_frame_init_schema(&s->out, &s->mem, &node->plan->out, cap));
    SC_TRY_ALLOC(s->heap = sc_arena_child(&s->mem));
    SC_TRY_ALLOC(s->rows = SC_NEW_N(&s->mem, uint32_t, cap));
    SC_TRY_ALLOC(s->at = SC_NEW_N(&s->mem, uint32_t, cap));
    SC_TRY_ALLOC(s->place = SC_NEW_N(&s->mem, int32_t, cap));
    SC_TRY(sc_run_new(s->op->program, &s->run));
    sc_run_follow(s->run, &w->partition);
    return NULL;
}

/* Fills rows, at and place; returns how many. */
static uint32_t next_rows(struct generate_state *s, const struct sc_batch *in) {
    uint32_t n = 0, total = sc_batch_count(in), cap = s->out.cap;
    const struct sc_listv *lists = s->list.data;
    while (s->next < total && n < cap) {
        uint32_t row = sc_batch_row(in, s->next);
        struct sc_listv l = sc_vec_is_null(&s->list, row) ? (struct sc_listv){0, 0} : lists[s->list.form == SC_CONST ? 0 : row];
        if (!l.n && s->op->outer) {
            s->rows[n] = row;
            s->at[n++] = NOTHING;
        }
        for (; s->item < l.n && n < cap; s->item++, n++) {
            s->rows[n] = row;
            s->at[n] = l.off + s->item;
            s->place[n] = (int32_t)s->item;
        }
        if (s->item < l.n) break;
        s->item = 0;
        s->next++;
    }
    return n;
}

static struct sc_error *elements(struct generate_state *s, uint32_t n, uint32_t first) {
    struct sc_vec *cols = s->out.b.cols;
    uint64_t *valid = NULL;
    if (s->op->outer) { /* nulls where there is no element */
        SC_TRY_ALLOC(valid = SC_NEW_N(s->heap, uint64_t, SC_BITS_WORDS(n)));
        for (uint32_t i = 0; i < n; i++)
            if (s->at[i] != NOTHING) sc_bit_set(valid, i);
    }
    if (s->op->used[first]) cols[first] = (struct sc_vec){.type = s->out.types[first], .phys = SC_P_I32, .data = s->place, .valid = valid};
    for (uint32_t c = 0; c < s->list.n_child; c++) {
        if (!s->op->used[first + 1 + c]) continue;
        if (!valid) {
            SC_TRY(sc_vec_take(s->heap, &s->list.child[c], s->at, n, &cols[first + 1 + c]));
        } else {
            struct sc_build b;
            SC_TRY(sc_build_init(&b, s->heap, s->out.types[first + 1 + c]));
            for (uint32_t i = 0; i < n; i++) {
                if (s->at[i] == NOTHING)
                    sc_build_null(&b);
                else
                    sc_build_copy(&b, &s->list.child[c], s->at[i]);
            }
            SC_TRY(sc_build_end(&b, &cols[first + 1 + c]));
        }
        cols[first + 1 + c].type = s->out.types[first + 1 + c];
    }
    return NULL;
}

static struct sc_error *push(void *state, struct sc_batch *in, struct sc_batch **out, enum sc_flow *flow) {
    struct generate_state *s = state;
    if (*flow == SC_NEED_INPUT) {
        SC_TRY(sc_run_eval(s->run, in, &s->list));
        s->next = s->item = 0;
    }
    sc_arena_reset(s->heap);
    uint32_t n = next_rows(s, in), first = in->n_cols;
    *flow = s->next < sc_batch_count(in) ? SC_HAVE_MORE : SC_NEED_INPUT;
    if (!n) return NULL;
    for (uint32_t c = 0; c < first; c++)
        if (s->op->used[c]) SC_TRY(sc_frame_take(&s->out, c, &in->cols[c], s->rows, n, NULL));
    SC_TRY(elements(s, n, first));
    s->out.b.rows = n;
    *out = &s->out.b;
    return NULL;
}

static void close(void *state) {
    struct generate_state *s = state;
    sc_run_free(s->run);
    sc_arena_free(&s->mem);
    free(s);
}

static const struct sc_transform_fns transform = {open, push, close};

struct sc_error *sc_generate_new(struct sc_exec *x, const struct sc_plan *p, const bool *used, bool *const *child_used, struct sc_node **ret) {
    struct generate *n = SC_NEW(&x->arena, struct generate);
    SC_TRY_ALLOC(n);
    *ret = &n->node;
    n->node.transform = &transform;
    n->outer = p->generate.outer;
    bool *keep = SC_NEW_N(&x->arena, bool, p->out.n);
    SC_TRY_ALLOC(keep);
    if (p->out.n) memcpy(keep, used, p->out.n * sizeof *keep);
    n->used = keep;
    for (uint32_t c = 0; c < p->children[0]->out.n; c++) child_used[0][c] |= used[c];
    sc_use_columns(p->generate.list, child_used[0]);
    return sc_program_compile(&x->arena, &p->generate.list, 1, &x->env, &n->program);
}
