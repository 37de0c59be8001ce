/* percentile, median, percentile_cont, percentile_disc: a group's values are a multiset of doubles (multiset.h), and in the end those that are
 * asked for are selected, not sorted.
 *
 * Checkpoints of streams may have states of earlier releases, so each function keeps the columns that it had, and reads what they were:
 * the values as they lie in memory, or for those with two columns a zero byte before each value, and their number. */
#include <math.h>

#include "agg.h"
#include "multiset/multiset.h"
#include "percentile.h"
#include "roles/common/expr/eval/nested.h"

#define AHEAD 16u     /* rows whose place is fetched before it is written */
#define IS_MULTISET -1 /* in the second column */

static bool is_descending(const struct sc_expr *agg) { return sc_percentile_is_within(agg) && agg->window->order[0] & 1; }
static const struct sc_expr *value_of(const struct sc_expr *agg) { return agg->args[sc_percentile_is_within(agg)]; }
static bool is_of_doubles(const struct sc_expr *agg) { return value_of(agg)->type->id == SC_T_DOUBLE; }

static void init(void *s) { memset(s, 0, sizeof(struct sc_multiset)); }

/* Intervals are interpolated as doubles, which have the same order. */
static const double *doubles_of(const struct sc_vec *v, const uint32_t *sel, uint32_t k, uint32_t m, double *room) {
    int64_t whole[SC_AGG_CHUNK];
    if (v->phys == SC_P_F64) return sc_agg_values(v, sel, k, m, room);
    const void *p = sc_agg_values(v, sel, k, m, whole);
    for (uint32_t i = 0; i < m; i++) room[i] = (double)(int64_t)sc_int_at(p, v->phys, i);
    return room;
}

static struct sc_error *update(const struct sc_agg_fn *f, void *const *states, const struct sc_vec *args, uint32_t n_args, const uint32_t *sel, uint32_t n,
                               struct sc_agg_heap *heap) {
    (void)n_args;
    args += sc_percentile_is_within(f->agg);
    bool nulls = sc_agg_has_nulls(&args[0]);
    double room[SC_AGG_CHUNK];
    if (args[0].phys == SC_P_NONE) return NULL;
    for (uint32_t k = 0, m; k < n; k += m) {
        m = SC_MIN(n - k, SC_AGG_CHUNK);
        const double *v = doubles_of(&args[0], sel, k, m, room);
        for (uint32_t i = 0; i < m; i++) {
            if (i + AHEAD < m) __builtin_prefetch(((struct sc_multiset *)states[k + i + AHEAD])->at, 1);
            if (nulls && sc_agg_is_null(&args[0], sel, k + i)) continue;
            SC_TRY(sc_multiset_add(states[k + i], v[i], heap, f->store));
        }
    }
    return NULL;
}

/* ---- states as columns ------------------------------------------------------------------------------------------------------- */

static struct sc_error *merge_earlier(const struct sc_agg_fn *f, struct sc_multiset *s, struct sc_str saved, struct sc_agg_heap *heap) {
    const enum sc_phys phys = sc_phys_of(value_of(f->agg)->type);
    const size_t size = sc_phys_size(phys), flag = f->n_cols - 1u;
    if (saved.n % (flag + size)) return sc_agg_damaged(f);
    for (size_t at = flag; at < saved.n; at += flag + size) {
        union {
            double real;
            int64_t wide;
            int32_t narrow;
        } v = {0};
        memcpy(&v, saved.p + at, size);
        SC_TRY(sc_multiset_add(s, phys == SC_P_F64 ? v.real : phys == SC_P_I64 ? (double)v.wide : v.narrow, heap, f->store));
    }
    return NULL;
}

static bool is_multiset(const struct sc_agg_fn *f, const struct sc_vec *cols, uint32_t row, struct sc_str saved) {
    if (f->n_cols == 1) return is_of_doubles(f->agg) || saved.n % 2;
    return !sc_vec_is_null(&cols[1], row) && sc_int_at(sc_vec_values(&cols[1]), cols[1].phys, sc_vec_index(&cols[1], row)) == IS_MULTISET;
}

static struct sc_error *merge(const struct sc_agg_fn *f, void *const *states, const struct sc_vec *cols, const uint32_t *sel, uint32_t n, struct sc_agg_heap *heap) {
    for (uint32_t i = 0; i < n; i++) {
        uint32_t row = sel ? sel[i] : i;
        if (sc_vec_is_null(&cols[0], row)) continue;
        const struct sc_str saved = sc_vec_str(&cols[0], row);
        SC_TRY((is_multiset(f, cols, row, saved) ? sc_multiset_merge : merge_earlier)(f, states[i], saved, heap));
    }
    return NULL;
}

static void put_saved(const struct sc_agg_fn *f, struct sc_str saved, struct sc_vec *cols, uint32_t row) {
    ((struct sc_strv *)cols[0].data)[row] = saved.p ? sc_strv_make(saved.p, (uint32_t)saved.n) : (struct sc_strv){0};
    if (f->n_cols > 1) ((int64_t *)cols[1].data)[row] = IS_MULTISET;
}

static void save(const struct sc_agg_fn *f, void *const *states, uint32_t n, struct sc_vec *cols) {
    const bool may_be_plain = f->n_cols > 1 || is_of_doubles(f->agg);
    for (uint32_t i = 0; i < n; i++) {
        const struct sc_str saved = sc_multiset_save(f, states[i], may_be_plain);
        *f->failed |= !saved.p;
        put_saved(f, saved, cols, i);
    }
}

static uint32_t n_blocks(const void *state) {
    const struct sc_multiset *s = state;
    return s->rest ? s->rest->n_blocks : 0;
}

static uint32_t block_id(const void *state, uint32_t i) { return ((const struct sc_multiset *)state)->rest->blocks[i].id; }

static struct sc_error *save_block(const struct sc_agg_fn *f, const void *state, uint32_t i, struct sc_vec *cols) {
    struct sc_str saved;
    SC_TRY(sc_multiset_save_block(f, &((const struct sc_multiset *)state)->rest->blocks[i], &saved));
    put_saved(f, saved, cols, 0);
    return NULL;
}

static const struct sc_agg_paging paging = {n_blocks, block_id, save_block};

/* ---- results ----------------------------------------------------------------------------------------------------------------- */

/* Where among n values in their order the share stands. */
static double place_of(const struct sc_expr *agg, uint64_t n, double share) {
    if (agg->fn != SC_F_PERCENTILE_DISC) return share * (double)(n - 1);
    return agg->legacy ? floor(share * (double)(n - 1)) : fmax(ceil(share * (double)n) - 1, 0);
}

struct sc_percentile sc_percentile_locate(const struct sc_expr *agg, uint64_t n, double share) {
    const double at = place_of(agg, n, share), low = floor(at), high = ceil(at);
    return (struct sc_percentile){at, is_descending(agg) ? n - 1 - SC_MIN((uint64_t)high, n - 1) : SC_MIN((uint64_t)low, n - 1), high > low};
}

double sc_percentile_between(const struct sc_expr *agg, struct sc_percentile p, double less, double more) {
    const double y = is_descending(agg) ? more : less, z = is_descending(agg) ? less : more;
    return !p.has_next || y == z ? y : (ceil(p.place) - p.place) * y + (p.place - floor(p.place)) * z;
}

int64_t sc_percentile_key(double value) { return sc_agg_real_key(value); }
double sc_percentile_value(int64_t key) { return sc_agg_key_real(key); }

const struct sc_value *sc_percentile_share(const struct sc_expr *agg) {
    static const struct sc_value half = {.f = 0.5};
    const bool has_share = sc_percentile_is_within(agg) || agg->fn == SC_F_PERCENTILE;
    if ((!has_share && agg->fn != SC_F_MEDIAN) || !is_of_doubles(agg)) return NULL;
    if (agg->n_args > 2 && (agg->args[2]->kind != SC_X_LITERAL || agg->args[2]->value->i != 1)) return NULL;
    if (!has_share) return &half;
    const struct sc_expr *share = agg->args[!sc_percentile_is_within(agg)];
    return share->kind == SC_X_LITERAL && share->phys == SC_P_F64 && !share->value->null ? share->value : NULL;
}

static struct sc_error *put_percentile(struct sc_ranks *ranks, double share, struct sc_build *to) {
    const struct sc_percentile p = sc_percentile_locate(ranks->f->agg, sc_multiset_size(ranks->set), share);
    double less, more;
    SC_TRY(sc_ranks_value(ranks, p.rank, &less));
    more = less;
    if (p.has_next) SC_TRY(sc_ranks_value(ranks, p.rank + 1, &more));
    sc_agg_put_real(to, sc_percentile_between(ranks->f->agg, p, less, more));
    return NULL;
}

static struct sc_error *put_group(struct sc_ranks *ranks, const struct sc_multiset *s, const struct sc_value *shares, struct sc_build *to) {
    if (!sc_multiset_size(s) || shares->null) {
        sc_build_null(to);
        return NULL;
    }
    sc_ranks_begin(ranks, s);
    if (to->phys != SC_P_LIST) return put_percentile(ranks, shares->f, to);
    for (uint32_t k = 0; k < shares->n_items; k++) SC_TRY(put_percentile(ranks, shares->items[k].f, &to->child[0]));
    sc_build_close(to);
    return NULL;
}

static struct sc_error *finish(const struct sc_agg_fn *f, void *const *states, uint32_t n, struct sc_vec *out) {
    const struct sc_value half = {.f = 0.5}, *shares = f->agg->n_args > 1 ? f->agg->args[!sc_percentile_is_within(f->agg)]->value : &half;
    struct sc_ranks ranks = {.f = f};
    struct sc_build b;
    struct sc_vec r = {0};
    struct sc_error *e = sc_build_init(&b, f->heap, f->agg->type);
    for (uint32_t i = 0; i < n && !e; i++) e = put_group(&ranks, states[i], shares, &b);
    sc_ranks_free(&ranks);
    SC_TRY(e);
    SC_TRY(sc_build_end(&b, &r));
    return sc_agg_put(&r, n, out);
}

bool sc_agg_percentile(const struct sc_expr *agg, struct sc_agg_fn *ret) {
    bool within = sc_percentile_is_within(agg), shares = within || agg->fn == SC_F_PERCENTILE;
    if (within && (agg->n_args != 2 || !agg->window || agg->window->n_order != 1)) return false;
    if ((!shares && agg->fn != SC_F_MEDIAN) || agg->n_args < 1u + shares) return false;
    const enum sc_type_id type = (enum sc_type_id)value_of(agg)->type->id;
    if (type != SC_T_DOUBLE && type != SC_T_INTERVAL_YM && type != SC_T_INTERVAL_DT) return false;
    if (agg->n_args > 2 && (agg->args[2]->kind != SC_X_LITERAL || agg->args[2]->value->i != 1)) return false; /* how often each value comes */
    if (shares && (agg->args[!within]->kind != SC_X_LITERAL || !sc_agg_shares_ok(agg->args[!within]))) return false;
    const bool has_two_cols = within && (agg->fn == SC_F_PERCENTILE_DISC || is_descending(agg) || !is_of_doubles(agg));
    *ret = (struct sc_agg_fn){.state_size = sizeof(struct sc_multiset), .n_cols = has_two_cols ? 2 : 1,
                              .cols = {sc_type_of(SC_T_BINARY), sc_type_of(SC_T_LONG)}, .col_phys = {SC_P_STR, SC_P_I64}, .init = init, .update = update,
                              .merge = merge, .save = save, .finish = finish, .agg = agg, .large = true, .paging = &paging};
    return true;
}
