/* Joins without keys that preserve the rows of their smaller input. Broadcasting the other input would leave all work
 * to the few tasks of the smaller one. Instead the larger is divided, and tasks report which rows they have matched:
 *
 *   numbered = the smaller input with a row id                      shuffled by id, and also read as a broadcast
 *   matched  = ids of (numbered SEMI JOIN a share of the larger)    shuffled by id
 *
 * A semi or anti join is then that of `numbered` with `matched`. An outer join is the union of the anti join, padded
 * with nulls, and of the pairs that each share of the larger input makes with `numbered`.
 *
 * An input that is read twice comes from a shuffle, so both readers get the same rows. Ids depend on the order of
 * arrival, which makes their stage indeterminate: if its output is lost, all that has read it starts over. */
#include "join.h"

#define LARGER_FACTOR 2.0 /* a smaller difference is not worth the shuffles */

/* Exchange keys, apart from those that join_exchange.c counts up from 0. The smaller child's number is added. */
enum {
    KEY_GATHERED = 1 << 16,
    KEY_NUMBERED = KEY_GATHERED + 2,
    KEY_LARGER = KEY_NUMBERED + 2,
    KEY_MATCHED = KEY_LARGER + 2
};

struct operand {
    const struct sc_logical *node; /* for its attributes */
    struct sc_frag f;
};

struct keyless {
    struct sc_planner *p;
    const struct sc_logical *n;
    const struct join *j;
    int smaller;      /* side of j */
    bool is_measured; /* its size is known */
    struct operand numbered, larger, matched;
};

/* ---- the choice ---- */

static void set_key(struct sc_planner *p, uint32_t key, const struct join_input *smaller) {
    p->key.exchange = key + smaller->exchange % 2;
}

/* The side of j that an earlier iteration has settled on as the smaller one; -1: none has. */
static int resumed_side(struct sc_planner *p, const struct join *j) {
    for (int side = 0; side < 2; side++) {
        for (uint32_t key = KEY_GATHERED; key <= KEY_MATCHED; key += 2) {
            set_key(p, key, &j->input[side]);
            if (sc_physical_find_submitted(p))
                return side;
        }
    }
    return -1;
}

static bool may_repeat_condition(const struct join *j) {
    for (size_t i = 0; i < j->rest.n; i++)
        if (!sc_expr_is_deterministic(j->rest.v[i]))
            return false;
    return true;
}

int sc_join_preserved_smaller_side(struct sc_planner *p, const struct join *j) {
    const bool is_full = j->type == SC_JOIN_FULL;
    const bool keeps_probe = j->type == SC_JOIN_LEFT || j->type == SC_JOIN_SEMI || j->type == SC_JOIN_ANTI;
    if (j->keys[0].n || j->hinted.hint || !(is_full || keeps_probe) || !may_repeat_condition(j))
        return -1;
    const int resumed = resumed_side(p, j);
    if (resumed >= 0)
        return resumed;
    const struct sc_frag *larger = &j->input[is_full ? 0 : 1].f;
    if (sc_frag_is_one(larger) ||
        !sc_physical_choose(p, SC_CHOICE_DIVIDED_JOIN, larger->bytes > (double)p->settings.sizing.min_bytes))
        return -1;
    if (is_full)
        return 1;
    return j->weight[0] * LARGER_FACTOR < j->weight[1] ? 0 : -1;
}

/* ---- operators and exchanges ---- */

static const struct sc_expr *id_of(struct sc_planner *p, const struct operand *x) {
    return sc_opt_attr(p->o.a, &x->node->out[x->node->n_out - 1]);
}

static struct sc_error *shuffle_by_id(const struct keyless *k, uint32_t key, uint32_t n_parts, struct operand *x) {
    struct sc_planner *p = k->p;
    const struct sc_expr *id = id_of(p, x), **bound;
    SC_TRY_ALLOC(id);
    SC_TRY(sc_physical_bind_all(p, &id, 1, &x->f, &bound));
    set_key(p, key, &k->j->input[k->smaller]);
    return sc_exchange_hash(p, &x->f, bound, &id, 1, n_parts);
}

/* Another reader of the stage that x reads. */
static struct sc_error *read_again(struct sc_planner *p, const struct operand *x, bool whole, struct operand *ret) {
    *ret = *x;
    SC_TRY_ALLOC(ret->f.root = SC_NEW(p->o.a, struct sc_plan));
    *ret->f.root = *x->f.root;
    return whole ? sc_exchange_broadcast(p, &ret->f) : NULL;
}

/* By the join's own condition, or by the ids. */
static struct sc_error *join_two(const struct keyless *k, enum sc_join_type type, const struct operand *probe,
                                 const struct operand *build, double rows, struct sc_frag *ret) {
    struct join j = {.type = type, .child = {probe->node, build->node}, .rest = k->j->rest};
    struct sc_frag f[2] = {probe->f, build->f};
    if (build == &k->matched) {
        j.rest = (struct sc_exprs){0};
        for (int i = 0; i < 2; i++) {
            const struct sc_expr *id = id_of(k->p, i ? build : probe);
            SC_TRY_ALLOC(id);
            SC_TRY_ALLOC(sc_vec_push(k->p->o.a, &j.keys[i], id));
        }
    }
    *ret = (struct sc_frag){.spread = SC_SPREAD_PARTS, .n_parts = probe->f.n_parts};
    return sc_join_operator(k->p, k->n, &j, f, rows, ret);
}

/* Makes f, the smaller input, read a single partition. Where the estimate may be far too low, that is a broadcast's,
 * which sc_join_resume_exchanges finds again: the choice is then made once more, by its size. */
static struct sc_error *gather(struct sc_planner *p, const struct join_input *in, struct sc_frag *f) {
    const bool is_read = f->root->op == SC_OP_READ;
    if (is_read && in->exchange > 1)
        return NULL;
    if (is_read || sc_frag_is_one(f)) {
        set_key(p, KEY_GATHERED, in);
        return sc_exchange_single(p, f);
    }
    p->key.exchange = in->exchange;
    SC_TRY(sc_exchange_broadcast(p, f));
    f->root->read.whole = false;
    return NULL;
}

/* Row ids are unique only among the morsels of one source, so one task makes them of a single morsel. */
static struct sc_error *number_smaller(struct keyless *k) {
    struct sc_planner *p = k->p;
    const struct join_input *in = &k->j->input[k->smaller];
    struct operand *x = &k->numbered;
    const struct sc_attr id = {.id = p->o.next_id++, .name = SC_STR("row_id"), .type = sc_type_of(SC_T_LONG)};
    const struct sc_expr *next = sc_expr_call(p->o.a, SC_F_PHYSICAL_ROW_ID, id.type, NULL, 0);
    SC_TRY_ALLOC(next);
    x->f = in->f;
    SC_TRY(gather(p, in, &x->f));
    k->is_measured = sc_physical_has_sizes(p, x->f.root);
    SC_TRY(sc_opt_extend(&p->o, k->j->child[k->smaller], &next, &id, 1, &x->node));
    SC_TRY(sc_physical_project(p, x->node->exprs.exprs, x->node->out, x->node->n_out, &x->f));
    return shuffle_by_id(k, KEY_NUMBERED, sc_exchange_parts(p, x->f.bytes), x);
}

/* The larger input is built, so that the search for a row ends with its first match. */
static struct sc_error *find_matched(struct keyless *k, const struct operand *larger) {
    struct sc_planner *p = k->p;
    struct operand all, *x = &k->matched;
    struct sc_attr *own = SC_NEW(p->o.a, struct sc_attr);
    const struct sc_expr **id = SC_NEW(p->o.a, const struct sc_expr *);
    if (!own || !id)
        return sc_error_no_memory();
    *own = (struct sc_attr){.id = p->o.next_id++, .name = SC_STR("matched_id"), .type = sc_type_of(SC_T_LONG)};
    SC_TRY_ALLOC(*id = id_of(p, &k->numbered));
    SC_TRY(read_again(p, &k->numbered, true, &all));
    SC_TRY(join_two(k, SC_JOIN_SEMI, &all, larger, all.f.rows, &x->f));
    SC_TRY_ALLOC(x->node = sc_opt_project(&p->o, all.node, id, own, 1));
    SC_TRY(sc_physical_project(p, id, own, 1, &x->f));
    return shuffle_by_id(k, KEY_MATCHED, k->numbered.f.n_parts, x);
}

/* Gives f the columns of the join; those that it lacks are null. */
static struct sc_error *pad(const struct keyless *k, struct sc_frag *f) {
    struct sc_arena *a = k->p->o.a;
    const struct sc_logical *n = k->n;
    struct sc_ids own = {0};
    const struct sc_expr **exprs = SC_NEW_N(a, const struct sc_expr *, n->n_out);
    if (!exprs || !sc_ids_add_out(a, &own, k->numbered.node))
        return sc_error_no_memory();
    for (uint32_t i = 0; i < n->n_out; i++) {
        const struct sc_attr *column = &n->out[i];
        SC_TRY_ALLOC(exprs[i] = sc_ids_has(&own, column->id) ? sc_opt_attr(a, column) : sc_opt_null(a, column->type));
    }
    return sc_physical_project(k->p, exprs, n->out, n->n_out, f);
}

static struct sc_error *outer_join(struct keyless *k, double rows, struct sc_frag *ret) {
    struct sc_planner *p = k->p;
    struct operand again, all;
    struct sc_frag f[2];
    set_key(p, KEY_LARGER, &k->j->input[k->smaller]);
    SC_TRY(sc_exchange_even(p, &k->larger.f, sc_exchange_parts(p, k->larger.f.bytes)));
    sc_exchange_draft(p, &k->larger.f)->is_blocked = !k->is_measured;
    SC_TRY(read_again(p, &k->larger, false, &again));
    SC_TRY(find_matched(k, &again));
    SC_TRY(read_again(p, &k->numbered, true, &all));
    SC_TRY(join_two(k, k->j->type == SC_JOIN_FULL ? SC_JOIN_LEFT : SC_JOIN_INNER, &k->larger, &all, rows, &f[0]));
    SC_TRY(sc_physical_arrange(p, k->n->out, k->n->n_out, &f[0]));
    SC_TRY(join_two(k, SC_JOIN_ANTI, &k->numbered, &k->matched, k->numbered.f.rows, &f[1]));
    SC_TRY(pad(k, &f[1]));
    *ret = (struct sc_frag){.spread = SC_SPREAD_PARTS};
    return sc_physical_concatenate(p, k->n, f, 2, rows, ret);
}

struct sc_error *sc_join_divide_larger(struct sc_planner *p, const struct sc_logical *n, const struct join *j,
                                       int smaller, double rows, struct sc_frag *ret) {
    struct keyless k = {p, n, j, smaller, .larger = {j->child[1 - smaller], j->input[1 - smaller].f}};
    SC_TRY(number_smaller(&k));
    if (j->type == SC_JOIN_LEFT || j->type == SC_JOIN_FULL)
        return outer_join(&k, rows, ret);
    SC_TRY(find_matched(&k, &k.larger));
    SC_TRY(join_two(&k, j->type, &k.numbered, &k.matched, rows, ret));
    return sc_physical_arrange(p, n->out, n->n_out, ret);
}
