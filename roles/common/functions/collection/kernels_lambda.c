/* Functions of functions. Elements of all rows are gathered and given to the lambda together. */
#include "base/buf.h"
#include "roles/common/column/sizes.h"
#include "roles/common/expr/eval/lambda.h"
#include "roles/common/serde/print.h"

/* ---- the lambda's value for many elements ---- */

#define RUN_BLOCK 8u

static inline uint32_t chunk_rows(uint64_t total) { return (uint32_t)SC_MIN(SC_SIZE(LAMBDA_ROWS, total), SC_LAMBDA_ROWS); }

/* Up to three parameters: rows of vectors, or (vector NULL) the numbers themselves. */
struct places {
    struct sc_call *c;
    const struct sc_vec *from[3];
    uint32_t n_params;
    uint32_t n;
    uint32_t at[3][SC_LAMBDA_ROWS + RUN_BLOCK]; /* SC_NO_ROW: null */
    uint32_t row[SC_LAMBDA_ROWS + RUN_BLOCK];   /* of the batch */
    struct sc_build values;         /* what the lambda gave, in the order in which places were added */
};

static struct sc_error *begin(struct sc_call *c, const struct sc_type *result, uint64_t expected, struct places **ret) {
    struct places *p = *ret = sc_arena_alloc(c->heap, sizeof *p);
    SC_TRY_ALLOC(p);
    p->c = c;
    p->from[0] = p->from[1] = p->from[2] = NULL;
    p->n_params = ((const struct sc_lambdas *)c->state)->v[0].n_params;
    p->n = 0;
    SC_TRY(sc_build_init(&p->values, c->heap, result));
    sc_build_reserve(&p->values, (uint32_t)SC_MIN(expected, UINT32_MAX));
    return NULL;
}

/* How many elements the arrays of argument k have in the rows to compute. */
static uint64_t count_items(const struct sc_call *c, uint32_t k) {
    uint64_t n = 0;
    SC_EACH(c, i) n += sc_arg_is_null(c, k, i) ? 0 : sc_call_items(c, k, i).n;
    return n;
}

/* Rows from `from` on, without a copy. ret->type is NULL when that cannot be, since bitmaps are shared by whole words. */
static struct sc_error *slice(struct sc_arena *a, const struct sc_vec *v, uint32_t from, struct sc_vec *ret) {
    *ret = *v;
    if (v->form == SC_CONST || v->phys == SC_P_NONE) return NULL;
    if (v->form == SC_DICT || (v->valid && from % 64)) {
        ret->type = NULL;
        return NULL;
    }
    if (v->valid) ret->valid += from / 64;
    if (v->phys != SC_P_STRUCT) {
        ret->data = (char *)v->data + (size_t)from * sc_phys_size((enum sc_phys)v->phys);
        return NULL;
    }
    SC_TRY_ALLOC(ret->child = SC_NEW_N(a, struct sc_vec, v->n_child));
    for (uint32_t i = 0; i < v->n_child && ret->type; i++) {
        SC_TRY(slice(a, &v->child[i], from, &ret->child[i]));
        if (!ret->child[i].type) ret->type = NULL;
    }
    return NULL;
}

static struct sc_error *param(struct places *p, uint32_t k, struct sc_vec *ret) {
    const struct sc_vec *v = p->from[k];
    struct sc_build b;
    if (!v) {
        *ret = (struct sc_vec){.type = sc_type_of(SC_T_INT), .phys = SC_P_I32, .data = p->at[k]};
        return NULL;
    }
    const uint32_t *at = p->at[k];
    uint32_t gaps = 0, lacking = 0;
    for (uint32_t i = 0, n = p->n; i < n; i++) {
        gaps |= at[i] ^ (at[0] + i);
        lacking |= at[i] == SC_NO_ROW;
    }
    if (!gaps && !lacking) SC_TRY(slice(p->c->heap, v, at[0], ret));
    if (!gaps && !lacking && ret->type) return NULL;
    if (!lacking) return sc_vec_take(p->c->heap, v, at, p->n, ret);
    SC_TRY(sc_build_init(&b, p->c->heap, v->type));
    for (uint32_t i = 0; i < p->n; i++) {
        if (p->at[k][i] == SC_NO_ROW)
            sc_build_null(&b);
        else
            sc_build_copy(&b, v, p->at[k][i]);
    }
    return sc_build_end(&b, ret);
}

static struct sc_error *flush(struct places *p) {
    struct sc_vec params[3], v;
    if (!p->n) return NULL;
    for (uint32_t k = 0; k < SC_MIN(p->n_params, 3u); k++) SC_TRY(param(p, k, &params[k]));
    SC_TRY(sc_lambda_run(p->c, 0, params, p->row, p->n, SC_LAMBDA_RESULT, &v));
    sc_build_range(&p->values, &v, 0, p->n);
    p->n = 0;
    return NULL;
}

static inline struct sc_error *add(struct places *p, uint32_t row, uint32_t x, uint32_t y, uint32_t z) {
    p->at[0][p->n] = x;
    p->at[1][p->n] = y;
    p->at[2][p->n] = z;
    p->row[p->n] = row;
    return ++p->n == chunk_rows(p->values.n) ? flush(p) : NULL;
}

/* n places whose first two parameters count up from x and y. */
static inline struct sc_error *add_run(struct places *p, uint32_t row, uint32_t x, uint32_t y, uint32_t n) {
    for (uint32_t m; n; n -= m, x += m, y += m) {
        uint32_t *xs = p->at[0] + p->n, *ys = p->at[1] + p->n, *rows = p->row + p->n, k = 0;
        m = SC_MIN(n, chunk_rows(p->values.n) - p->n);
        do { /* in whole blocks: a loop as long as the array would be mispredicted */
            for (uint32_t j = 0; j < RUN_BLOCK; j++) {
                xs[k + j] = x + k + j;
                ys[k + j] = y + k + j;
                rows[k + j] = row;
            }
        } while ((k += RUN_BLOCK) < m);
        if ((p->n += m) == chunk_rows(p->values.n)) SC_TRY(flush(p));
    }
    return NULL;
}

/* The lambda for every element (with its index) or entry of the first argument, row after row. */
static struct sc_error *each_item(struct sc_call *c, const struct sc_type *result, struct sc_vec *ret) {
    const struct sc_vec *v = &c->args[0];
    struct places *p;
    SC_TRY(begin(c, result, count_items(c, 0), &p));
    p->from[0] = &v->child[0];
    bool map = v->n_child > 1;
    if (map) p->from[1] = &v->child[1];
    SC_EACH(c, i) {
        if (sc_vec_is_null(v, i)) continue;
        struct sc_items l = sc_call_items(c, 0, i);
        SC_TRY(add_run(p, i, l.off, map ? l.off : 0, l.n));
    }
    SC_TRY(flush(p));
    return sc_build_end(&p->values, ret);
}

static bool is_true(const struct sc_vec *v, uint32_t i) { return ((const uint8_t *)v->data)[i]; } /* a builder makes nulls zero */

/* The kernels see null arguments, since what a lambda takes from outside may be null: is one of the first n? */
static bool null_row(struct sc_call *c, uint32_t n, uint32_t row) {
    for (uint32_t k = 0; k < n; k++)
        if (sc_arg_is_null(c, k, row)) {
            sc_call_null(c, row);
            return true;
        }
    return false;
}

/* ---- transform and kin ---- */

static struct sc_error *k_transform(struct sc_call *c) {
    struct sc_listv *o = c->out;
    uint32_t from = 0;
    SC_TRY_ALLOC(c->child = SC_NEW(c->heap, struct sc_vec));
    SC_TRY(each_item(c, c->e->type->fields[0].type, c->child));
    SC_EACH(c, i) {
        o[i] = (struct sc_listv){from, null_row(c, 1, i) ? 0 : sc_call_items(c, 0, i).n};
        from += o[i].n;
    }
    c->child_rows = from;
    return NULL;
}

static struct sc_error *k_transform_map(struct sc_call *c) {
    uint32_t made = c->e->fn == SC_F_TRANSFORM_KEYS ? 0 : 1, at = 0;
    struct sc_vec v;
    SC_TRY(each_item(c, c->e->type->fields[made].type, &v));
    SC_EACH(c, i) {
        if (null_row(c, 1, i)) continue;
        struct sc_items m = sc_call_items(c, 0, i);
        struct sc_build *to = sc_call_open(c, i);
        sc_build_range(&to[made], &v, at, m.n);
        sc_build_range(&to[1 - made], made ? m.v : m.values, m.off, m.n);
        at += m.n;
        if (!made) SC_TRY(sc_call_check_keys(c));
    }
    return NULL;
}

static struct sc_error *k_filter(struct sc_call *c) {
    const struct sc_vec *v = &c->args[0];
    struct sc_listv *o = c->out;
    struct sc_vec keep;
    uint32_t at = 0, n = 0;
    SC_TRY(each_item(c, sc_type_of(SC_T_BOOLEAN), &keep));
    uint32_t *kept = sc_arena_alloc(c->heap, (count_items(c, 0) + 1) * sizeof *kept);
    SC_TRY_ALLOC(kept);
    SC_EACH(c, i) {
        struct sc_items l = null_row(c, 1, i) ? (struct sc_items){0} : sc_call_items(c, 0, i);
        const uint32_t first = n;
        for (uint32_t k = 0; k < l.n; k++) {
            kept[n] = l.off + k;
            n += is_true(&keep, at++);
        }
        o[i] = (struct sc_listv){first, n - first};
    }
    if (!at) return NULL; /* a null need not have children */
    SC_TRY_ALLOC(c->child = SC_NEW_N(c->heap, struct sc_vec, v->n_child));
    c->child_rows = n;
    for (uint32_t k = 0; k < v->n_child; k++) {
        SC_TRY(sc_vec_take(c->heap, &v->child[k], kept, n, &c->child[k]));
        if (c->child[k].form == SC_CONST) SC_TRY(sc_vec_flatten(c->heap, &c->child[k], n, NULL, 0, &c->child[k]));
    }
    return NULL;
}

/* Gives element k of n rows to the lambda. The rows that have a result then are no longer `open`. */
static struct sc_error *try_element(struct places *p, uint32_t k, const uint32_t *rows, uint32_t n, uint32_t *open, uint32_t *n_open) {
    struct sc_call *c = p->c;
    struct sc_vec params[3], v;
    const uint8_t want = c->e->fn == SC_F_EXISTS;
    for (p->n = 0; p->n < n; p->n++) {
        p->at[0][p->n] = sc_call_items(c, 0, rows[p->n]).off + k;
        p->at[1][p->n] = k;
    }
    for (uint32_t i = 0; i < SC_MIN(p->n_params, 2u); i++) SC_TRY(param(p, i, &params[i]));
    SC_TRY(sc_lambda_run(c, 0, params, rows, n, SC_LAMBDA_TEMPORARY, &v));
    for (uint32_t i = 0; i < n; i++) {
        const uint32_t row = rows[i];
        const bool null = sc_vec_is_null(&v, i), found = !null && ((const uint8_t *)sc_vec_values(&v))[sc_vec_index(&v, i)] == want;
        ((uint8_t *)c->out)[row] = found == want;
        if (null && !c->e->legacy) sc_call_null(c, row);
        if (found) sc_bit_set(c->valid, row);
        else if (k + 1 < sc_call_items(c, 0, row).n) open[(*n_open)++] = row;
    }
    return NULL;
}

/* The first elements of all rows, then the second ones and so on, so that none after the deciding one can fail. */
static struct sc_error *exists_in_order(struct sc_call *c) {
    struct places *p;
    uint32_t *open = SC_NEW_N(c->heap, uint32_t, c->n), n_open = 0;
    SC_TRY_ALLOC(open);
    SC_TRY(begin(c, sc_type_of(SC_T_BOOLEAN), 0, &p));
    p->from[0] = &c->args[0].child[0];
    SC_EACH(c, i) {
        ((uint8_t *)c->out)[i] = c->e->fn != SC_F_EXISTS;
        if (!null_row(c, 1, i) && sc_call_items(c, 0, i).n) open[n_open++] = i;
    }
    for (uint32_t k = 0; n_open; k++) {
        const uint32_t n = n_open, chunk = chunk_rows(n);
        n_open = 0;
        for (uint32_t at = 0; at < n; at += chunk) SC_TRY(try_element(p, k, open + at, SC_MIN(chunk, n - at), open, &n_open));
    }
    return NULL;
}

/* exists looks for a true one, forall for a false one; a null leaves the answer open. */
static struct sc_error *k_exists(struct sc_call *c) {
    struct sc_vec v;
    uint8_t *o = c->out, want = c->e->fn == SC_F_EXISTS;
    uint32_t at = 0;
    struct sc_error *e = each_item(c, sc_type_of(SC_T_BOOLEAN), &v);
    if (e && (e->cls == SC_E_OUT_OF_MEMORY || e->cls == SC_E_BATCH_MEMORY)) return e;
    if (e) {
        sc_error_free(e);
        return exists_in_order(c);
    }
    SC_EACH(c, i) {
        if (null_row(c, 1, i)) continue;
        bool found = false, open = false;
        for (uint32_t n = sc_call_items(c, 0, i).n; n > 0; n--, at++) {
            bool null = sc_vec_is_null(&v, at);
            open |= null;
            found |= !null && ((const uint8_t *)v.data)[at] == want;
        }
        o[i] = found ? want : !want;
        if (!found && open && !c->e->legacy) sc_call_null(c, i);
    }
    return NULL;
}

/* ---- two arguments ---- */

static struct sc_error *k_zip_with(struct sc_call *c) {
    struct sc_listv *o = c->out;
    struct places *p;
    uint32_t from = 0;
    SC_TRY(begin(c, c->e->type->fields[0].type, 0, &p));
    p->from[0] = &c->args[0].child[0];
    p->from[1] = &c->args[1].child[0];
    uint64_t total = 0;
    SC_EACH(c, i) total += null_row(c, 2, i) ? 0 : SC_MAX(sc_call_items(c, 0, i).n, sc_call_items(c, 1, i).n);
    sc_build_reserve(&p->values, (uint32_t)SC_MIN(total, UINT32_MAX));
    SC_EACH(c, i) {
        o[i] = (struct sc_listv){from, 0};
        if (null_row(c, 2, i)) continue;
        struct sc_items x = sc_call_items(c, 0, i), y = sc_call_items(c, 1, i);
        o[i].n = SC_MAX(x.n, y.n);
        SC_TRY(add_run(p, i, x.off, y.off, SC_MIN(x.n, y.n)));
        for (uint32_t k = SC_MIN(x.n, y.n); k < o[i].n; k++) SC_TRY(add(p, i, k < x.n ? x.off + k : SC_NO_ROW, k < y.n ? y.off + k : SC_NO_ROW, 0));
        from += o[i].n;
    }
    SC_TRY(flush(p));
    SC_TRY_ALLOC(c->child = SC_NEW(c->heap, struct sc_vec));
    c->child_rows = from;
    return sc_build_end(&p->values, c->child);
}

static uint32_t find_key(struct sc_items m, const struct sc_vec *keys, uint32_t row) {
    for (uint32_t k = 0; k < m.n; k++)
        if (sc_vec_compare(m.v, m.off + k, keys, row) == 0) return m.off + k;
    return SC_NO_ROW;
}

/* Keys of the first map, then those that only the second has. */
static struct sc_error *k_map_zip_with(struct sc_call *c) {
    struct sc_listv *o = c->out;
    struct places *p;
    struct sc_build keys;
    struct sc_vec *child = SC_NEW_N(c->heap, struct sc_vec, 2);
    SC_TRY_ALLOC(child);
    SC_TRY(begin(c, c->e->type->fields[1].type, 0, &p));
    SC_TRY(sc_build_init(&keys, c->heap, c->e->type->fields[0].type));
    SC_EACH(c, i) { /* the keys first: the lambda takes them from one vector */
        o[i].off = keys.n;
        if (null_row(c, 2, i)) continue;
        struct sc_items x = sc_call_items(c, 0, i), y = sc_call_items(c, 1, i);
        sc_build_range(&keys, x.v, x.off, x.n);
        for (uint32_t k = 0; k < y.n; k++)
            if (find_key(x, y.v, y.off + k) == SC_NO_ROW) sc_build_copy(&keys, y.v, y.off + k);
        o[i].n = keys.n - o[i].off;
    }
    SC_TRY(sc_build_end(&keys, &child[0]));
    p->from[0] = &child[0];
    p->from[1] = &c->args[0].child[1];
    p->from[2] = &c->args[1].child[1];
    SC_EACH(c, i) {
        if (!sc_bit(c->valid, i)) continue;
        struct sc_items x = sc_call_items(c, 0, i), y = sc_call_items(c, 1, i);
        for (uint32_t k = 0; k < o[i].n; k++)
            SC_TRY(add(p, i, o[i].off + k, k < x.n ? x.off + k : SC_NO_ROW, find_key(y, &child[0], o[i].off + k)));
    }
    SC_TRY(flush(p));
    c->child = child;
    c->child_rows = keys.n;
    return sc_build_end(&p->values, &child[1]);
}

/* ---- aggregate ---- */

struct length {
    uint32_t n, row;
};

struct reduce {
    struct sc_call *c;
    uint32_t n;                     /* rows taken together, the longest arrays first: those at work are always the first ones */
    struct length rows[SC_LAMBDA_ROWS];
    struct sc_arena mem[2];         /* of the values so far, by turns */
    struct sc_build done;           /* values of finished rows */
    uint32_t n_done, *row_of;       /* the row of each */
};

static int longest_first(const void *a, const void *b) {
    const struct length *x = a, *y = b;
    return x->n != y->n ? (x->n < y->n ? 1 : -1) : (x->row > y->row) - (x->row < y->row);
}

/* By counting, unless an array is long. Rows ascend. */
static void sort_longest_first(struct length *rows, uint32_t n) {
    enum { LENGTHS = 256 };
    uint32_t starts[LENGTHS] = {0}, all = 0, any = UINT32_MAX;
    struct length unsorted[SC_LAMBDA_ROWS];
    for (uint32_t i = 0; i < n; i++) all |= rows[i].n, any &= rows[i].n;
    if (all == any) return;
    if (all >= LENGTHS) {
        qsort(rows, n, sizeof *rows, longest_first);
        return;
    }
    memcpy(unsorted, rows, n * sizeof *rows);
    for (uint32_t i = 0; i < n; i++) starts[rows[i].n]++;
    for (uint32_t length = all + 1, sum = 0; length-- > 0;) {
        sum += starts[length];
        starts[length] = sum - starts[length];
    }
    for (uint32_t i = 0; i < n; i++) rows[starts[unsorted[i].n]++] = unsorted[i];
}

/* Rows from `from` on have seen all their elements. */
static struct sc_error *finish_rows(struct reduce *r, struct sc_vec *value, uint32_t from, uint32_t to) {
    struct sc_batch kept;
    uint32_t sel[SC_LAMBDA_ROWS];
    if (from == to) return NULL;
    for (uint32_t i = from; i < to; i++) {
        sel[i - from] = i;
        r->row_of[r->n_done++] = r->rows[i].row;
    }
    SC_TRY(sc_batch_copy(r->c->heap, &(struct sc_batch){.rows = to, .n_cols = 1, .cols = value, .sel = sel, .n_sel = to - from}, &kept));
    sc_build_range(&r->done, &kept.cols[0], 0, to - from);
    return NULL;
}

static struct sc_error *reduce_rows(struct reduce *r) {
    struct sc_call *c = r->c;
    uint32_t row[SC_LAMBDA_ROWS], at[SC_LAMBDA_ROWS], turn = 0, active = r->n;
    struct sc_vec value;
    sort_longest_first(r->rows, r->n);
    for (uint32_t i = 0; i < r->n; i++) {
        row[i] = r->rows[i].row;
        at[i] = sc_call_items(c, 0, row[i]).off - 1;
    }
    SC_TRY(sc_vec_take(c->heap, &c->args[1], row, r->n, &value));
    for (uint32_t k = 0;; k++) {
        uint32_t left = active;
        while (left && r->rows[left - 1].n <= k) left--;
        SC_TRY(finish_rows(r, &value, left, active));
        if (!(active = left)) break;
        for (uint32_t i = 0; i < active; i++) at[i]++;
        struct sc_vec params[2] = {value}, next;
        struct sc_batch kept;
        struct sc_arena *to = &r->mem[turn ^= 1];
        sc_arena_reset(to);
        SC_TRY(sc_vec_take(to, &c->args[0].child[0], at, active, &params[1]));
        SC_TRY(sc_lambda_run(c, 0, params, row, active, SC_LAMBDA_TEMPORARY, &next));
        SC_TRY(sc_batch_copy(to, &(struct sc_batch){.rows = active, .n_cols = 1, .cols = &next}, &kept));
        value = kept.cols[0];
    }
    r->n = 0;
    return NULL;
}

static struct sc_error *reduce_all(struct reduce *r) {
    const uint32_t together = sc_expr_is_deterministic(r->c->e) ? chunk_rows(3 * (uint64_t)r->c->n) : 1; /* draws must not depend on batches */
    struct sc_call *c = r->c;
    SC_EACH(c, i) {
        if (null_row(c, 1, i)) continue;
        r->rows[r->n++] = (struct length){sc_call_items(c, 0, i).n, i};
        if (r->n == together) SC_TRY(reduce_rows(r));
    }
    return r->n ? reduce_rows(r) : NULL;
}

/* The last function makes the result of each value. */
static struct sc_error *finish_values(struct reduce *r, struct sc_vec *v) {
    struct sc_build b;
    uint32_t at[SC_LAMBDA_ROWS];
    SC_TRY(sc_build_init(&b, r->c->heap, r->c->e->type));
    for (uint32_t from = 0, m; from < r->n_done; from += m) {
        struct sc_vec x, y;
        m = SC_MIN(r->n_done - from, chunk_rows(r->n_done));
        for (uint32_t i = 0; i < m; i++) at[i] = from + i;
        SC_TRY(sc_vec_take(r->c->heap, v, at, m, &x));
        SC_TRY(sc_lambda_run(r->c, 1, &x, r->row_of + from, m, SC_LAMBDA_RESULT, &y));
        sc_build_range(&b, &y, 0, m);
    }
    return sc_build_end(&b, v);
}

static bool is_parameter(const struct sc_expr *lambda, const struct sc_expr *e, uint32_t i) { return e->kind == SC_X_VAR && e->col == lambda->args[i + 1]->col; }

/* aggregate(doubles, start, (sum, x) -> sum + x), as in a dot product: one loop for each array. */
static bool sum_doubles(struct sc_call *c) {
    const struct sc_expr *merge = c->e->args[2], *body = merge->args[0], *finish = c->e->n_args > 3 ? c->e->args[3] : NULL;
    if (body->kind != SC_X_CALL || body->fn != SC_F_ADD || body->phys != SC_P_F64 || (finish && !is_parameter(finish, finish->args[0], 0))) return false;
    const bool is_turned = is_parameter(merge, body->args[0], 1);
    const struct sc_vec *items = c->args[0].child, *start = &c->args[1];
    if (!is_parameter(merge, body->args[is_turned], 0) || !is_parameter(merge, body->args[!is_turned], 1)) return false;
    if (!items || items->phys != SC_P_F64 || items->form != SC_FLAT || start->phys != SC_P_F64) return false;
    SC_EACH(c, i) {
        if (null_row(c, 2, i)) continue;
        const struct sc_items l = sc_call_items(c, 0, i);
        const double *x = (const double *)items->data + l.off;
        double sum = ((const double *)sc_vec_values(start))[sc_vec_index(start, i)];
        bool has_null = false;
        for (uint32_t k = 0; items->valid && k < l.n; k++) has_null |= !sc_bit(items->valid, l.off + k);
        for (uint32_t k = 0; k < l.n; k++) sum += x[k];
        ((double *)c->out)[i] = sum;
        if (has_null) sc_call_null(c, i);
    }
    return true;
}

static struct sc_error *k_aggregate(struct sc_call *c) {
    if (sum_doubles(c)) return NULL;
    struct reduce *r = SC_NEW(c->heap, struct reduce);
    uint32_t *place = SC_NEW_N(c->heap, uint32_t, c->total);
    struct sc_vec v;
    if (!r || !place) return sc_error_no_memory();
    r->c = c;
    SC_TRY_ALLOC(r->row_of = SC_NEW_N(c->heap, uint32_t, c->total));
    SC_TRY(sc_build_init(&r->done, c->heap, c->args[1].type));
    struct sc_error *e = reduce_all(r);
    for (int i = 0; i < 2; i++) sc_arena_free(&r->mem[i]);
    if (e) return e;
    SC_TRY(sc_build_end(&r->done, &v));
    if (c->e->n_args > 3) SC_TRY(finish_values(r, &v));
    for (uint32_t i = 0; i < c->total; i++) place[i] = SC_NO_ROW;
    for (uint32_t i = 0; i < r->n_done; i++) place[r->row_of[i]] = i;
    return sc_call_pick(c, &v, place);
}

/* ---- array_sort ---- */

/* Two sorted runs of neighbouring elements that become one. */
struct merge {
    uint32_t row, i, mid, k, end, out;
};

struct sorter {
    struct sc_call *c;
    const struct sc_vec *v;
    uint32_t *from, *to;   /* rows of v in the order so far, and one pass on */
    struct merge *work;
    uint32_t n;            /* merges at work */
};

static struct sc_error *no_answer(struct sc_call *c, const struct sc_vec *v, uint32_t x, uint32_t y) {
    struct sc_buf a = {0}, b = {0};
    struct sc_error *e = sc_value_print(&a, v, x, NULL, false);
    if (!e) e = sc_value_print(&b, v, y, NULL, false);
    if (!e) e = sc_error_at(SC_ERR(COMPARATOR_RETURNS_NULL, {"firstValue", SC_F("%.*s", (int)a.n, (const char *)a.p)},
                                   {"secondValue", SC_F("%.*s", (int)b.n, (const char *)b.p)}), c->e->at);
    sc_buf_free(&a);
    sc_buf_free(&b);
    return e;
}

/* One comparison for each of m merges. */
static struct sc_error *step(struct sorter *s, struct merge *w, uint32_t m) {
    uint32_t x[SC_LAMBDA_ROWS], y[SC_LAMBDA_ROWS], row[SC_LAMBDA_ROWS];
    struct sc_vec params[2], order;
    struct sc_arena mem = {0};
    for (uint32_t i = 0; i < m; i++) {
        x[i] = s->from[w[i].i];
        y[i] = s->from[w[i].k]; /* compared with the one before it, as Java's sort does: a function that always gives 1 changes nothing */
        row[i] = w[i].row;
    }
    struct sc_error *e = sc_vec_take(&mem, s->v, y, m, &params[0]);
    if (!e) e = sc_vec_take(&mem, s->v, x, m, &params[1]);
    if (!e) e = sc_lambda_run(s->c, 0, params, row, m, SC_LAMBDA_TEMPORARY, &order);
    for (uint32_t i = 0; i < m && !e; i++) {
        bool null = sc_vec_is_null(&order, i);
        if (null && !s->c->e->legacy) {
            e = no_answer(s->c, s->v, y[i], x[i]);
            break;
        }
        bool right = !null && sc_int_at(sc_vec_values(&order), order.phys, sc_vec_index(&order, i)) < 0;
        s->to[w[i].out++] = right ? y[i] : x[i];
        if (right)
            w[i].k++;
        else
            w[i].i++;
    }
    sc_arena_free(&mem);
    return e;
}

static struct sc_error *merge_all(struct sorter *s) {
    while (s->n) {
        const uint32_t chunk = chunk_rows(s->n);
        for (uint32_t at = 0; at < s->n; at += chunk) SC_TRY(step(s, s->work + at, SC_MIN(s->n - at, chunk)));
        uint32_t left = 0;
        for (uint32_t j = 0; j < s->n; j++) {
            struct merge w = s->work[j];
            if (w.i < w.mid && w.k < w.end) {
                s->work[left++] = w;
                continue;
            }
            while (w.i < w.mid) s->to[w.out++] = s->from[w.i++];
            while (w.k < w.end) s->to[w.out++] = s->from[w.k++];
        }
        s->n = left;
    }
    return NULL;
}

/* All arrays are merged at the same time, runs of one element first, so that a comparison is one of many in a batch. */
static struct sc_error *k_sort_by(struct sc_call *c) {
    uint64_t total = 0;
    uint32_t longest = 0, at = 0;
    SC_EACH(c, i) {
        uint32_t n = sc_arg_is_null(c, 0, i) ? 0 : sc_call_items(c, 0, i).n;
        longest = SC_MAX(longest, n);
        total += n;
    }
    if (total > UINT32_MAX / 2) return sc_error_no_memory();
    struct sorter s = {.c = c, .v = &c->args[0].child[0], .from = SC_NEW_N(c->heap, uint32_t, total), .to = SC_NEW_N(c->heap, uint32_t, total),
                       .work = SC_NEW_N(c->heap, struct merge, total / 2 + 1)};
    if (!s.from || !s.to || !s.work) return sc_error_no_memory();
    SC_EACH(c, i) {
        if (null_row(c, 1, i)) continue;
        struct sc_items l = sc_call_items(c, 0, i);
        for (uint32_t k = 0; k < l.n; k++) s.from[at++] = l.off + k;
    }
    for (uint64_t width = 1; width < longest; width *= 2) {
        uint32_t base = 0;
        SC_EACH(c, i) {
            uint32_t n = sc_arg_is_null(c, 0, i) ? 0 : sc_call_items(c, 0, i).n;
            for (uint64_t k = 0; k < n; k += 2 * width) {
                uint32_t mid = base + (uint32_t)SC_MIN(k + width, n), end = base + (uint32_t)SC_MIN(k + 2 * width, n), first = base + (uint32_t)k;
                if (mid == end)
                    memcpy(s.to + first, s.from + first, (size_t)(end - first) * sizeof *s.to);
                else
                    s.work[s.n++] = (struct merge){i, first, mid, mid, end, first};
            }
            base += n;
        }
        SC_TRY(merge_all(&s));
        uint32_t *t = s.from;
        s.from = s.to;
        s.to = t;
    }
    at = 0;
    SC_EACH(c, i) {
        if (sc_arg_is_null(c, 0, i)) continue;
        struct sc_build *to = sc_call_open(c, i);
        for (uint32_t n = sc_call_items(c, 0, i).n; n > 0; n--) sc_build_copy(to, s.v, s.from[at++]);
    }
    return NULL;
}

#define L SC_K_NULLS | SC_K_VARIADIC
static const struct sc_kernel sc_kernels_lambda_table[] = {
    {SC_F_TRANSFORM, L, {SC_M(ARRAY), SC_M_ANY}, SC_M(ARRAY), k_transform},
    {SC_F_TRANSFORM_KEYS, L, {SC_M(MAP), SC_M_ANY}, SC_M(MAP), k_transform_map},
    {SC_F_TRANSFORM_VALUES, L, {SC_M(MAP), SC_M_ANY}, SC_M(MAP), k_transform_map},
    {SC_F_FILTER, L, {SC_M(ARRAY), SC_M(BOOLEAN)}, SC_M(ARRAY), k_filter},
    {SC_F_MAP_FILTER, L, {SC_M(MAP), SC_M(BOOLEAN)}, SC_M(MAP), k_filter},
    {SC_F_EXISTS, L, {SC_M(ARRAY), SC_M(BOOLEAN)}, SC_M(BOOLEAN), k_exists},
    {SC_F_FORALL, L, {SC_M(ARRAY), SC_M(BOOLEAN)}, SC_M(BOOLEAN), k_exists},
    {SC_F_ZIP_WITH, L, {SC_M(ARRAY), SC_M(ARRAY), SC_M_ANY}, SC_M(ARRAY), k_zip_with},
    {SC_F_MAP_ZIP_WITH, L, {SC_M(MAP), SC_M(MAP), SC_M_ANY}, SC_M(MAP), k_map_zip_with},
    {SC_F_AGGREGATE, L, {SC_M(ARRAY), SC_M_ANY, SC_M_ANY}, SC_M_ANY, k_aggregate},
    {SC_F_ARRAY_SORT, SC_K_NULLS, {SC_M(ARRAY), SC_M(INT)}, SC_M(ARRAY), k_sort_by},
};
#undef L
SC_KERNELS(sc_kernels_lambda);
