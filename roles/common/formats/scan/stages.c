#include "stages.h"

#include "base/hash_index.h"
#include "base/vec.h"

struct columns {
    uint32_t *v, n;
};

/* Keeps the columns found ascending and different. */
static bool note_column(const struct sc_expr *e, void *ctx) {
    struct columns *c = ctx;
    uint32_t i = 0;
    if (e->kind != SC_X_COLUMN) return true;
    while (i < c->n && c->v[i] < e->col) i++;
    if (i < c->n && c->v[i] == e->col) return true;
    memmove(c->v + i + 1, c->v + i, (c->n - i) * sizeof *c->v);
    c->v[i] = e->col;
    c->n++;
    return true;
}

static uint32_t hash_of(const struct columns *c) { return (uint32_t)sc_hash_bytes(c->v, c->n * sizeof *c->v); }

static struct sc_scan_stage *find_stage(struct sc_scan_stages *s, const struct sc_hash_index *index, const struct columns *c, bool safe) {
    for (uint32_t i = sc_hash_index_first(index, hash_of(c)); safe && i < s->n; i = sc_hash_index_next(index, i))
        if (s->v[i].is_safe && s->v[i].n_cols == c->n && memcmp(s->v[i].cols, c->v, c->n * sizeof *c->v) == 0) return &s->v[i];
    return NULL;
}

static struct sc_error *compile(struct sc_arena *a, const struct sc_scan *scan, const struct sc_eval_env *env, struct sc_scan_stage *st) {
    const struct sc_expr **exprs = SC_NEW_N(a, const struct sc_expr *, st->n_filters);
    struct sc_program *p;
    SC_TRY_ALLOC(exprs);
    for (uint32_t i = 0; i < st->n_filters; i++) exprs[i] = scan->filters[st->filters[i]];
    SC_TRY(sc_program_compile(a, exprs, st->n_filters, env, &p));
    for (uint32_t i = 0; i < st->n_cols; i++) /* strings are dearer to read and to compare */
        st->cost += sc_phys_of(scan->table.fields[st->cols[i]].type) == SC_P_STR ? 4 : 1;
    return sc_run_new(p, &st->run);
}

#define TRIAL_ROWS 16384u /* after which a row filter is dropped that passes nine in ten */

static struct sc_error *add_row_filters(struct sc_arena *a, const struct sc_reader_env *env, struct sc_scan_stages *s) {
    for (uint32_t i = 0; i < env->n_row_filters; i++) {
        struct sc_scan_stage *st = &s->v[s->n++];
        *st = (struct sc_scan_stage){.row_filter = env->row_filters[i], .is_safe = true, .cost = 1, .n_cols = 1, .cols = SC_NEW(a, uint32_t)};
        SC_TRY_ALLOC(st->cols);
        st->cols[0] = env->row_filters[i]->col;
    }
    return NULL;
}

static struct sc_error *add_filters(struct sc_arena *a, const struct sc_scan *scan, struct sc_scan_stages *s) {
    struct columns c = {SC_NEW_N(a, uint32_t, (size_t)scan->table.n + 1), 0};
    size_t *room = SC_NEW_N(a, size_t, scan->n_filters); /* for the filters of each stage */
    struct sc_hash_index index = {0};
    if (!c.v || !room) return sc_error_no_memory();
    for (uint32_t f = 0; f < scan->n_filters; f++) {
        c.n = 0;
        sc_expr_walk(scan->filters[f], note_column, &c);
        bool safe = sc_expr_is_safe(scan->filters[f]);
        struct sc_scan_stage *st = find_stage(s, &index, &c, safe);
        if (!st) {
            st = &s->v[s->n++];
            *st = (struct sc_scan_stage){.cols = SC_NEW_N(a, uint32_t, c.n + 1), .n_cols = c.n, .is_safe = safe};
            if (!st->cols || !sc_hash_index_add(a, &index, hash_of(&c))) return sc_error_no_memory();
            memcpy(st->cols, c.v, c.n * sizeof *c.v);
        }
        if (st->n_filters == room[st - s->v])
            SC_TRY_ALLOC(st->filters = sc_vec_grow_(a, st->filters, st->n_filters, &room[st - s->v], sizeof *st->filters));
        st->filters[st->n_filters++] = f;
    }
    return NULL;
}

struct sc_error *sc_stages_init(struct sc_arena *a, const struct sc_scan *scan, const struct sc_reader_env *env, uint32_t batch_rows,
                                struct sc_scan_stages *ret) {
    *ret = (struct sc_scan_stages){.v = SC_NEW_N(a, struct sc_scan_stage, (size_t)scan->n_filters + env->n_row_filters)};
    ret->sel[0] = SC_NEW_N(a, uint32_t, (size_t)batch_rows * 2);
    if (!ret->v || !ret->sel[0]) return sc_error_no_memory();
    ret->sel[1] = ret->sel[0] + batch_rows;
    ret->batch_rows = batch_rows;
    ret->columns = scan->table.fields;
    ret->entries = SC_NEW_N(a, struct sc_vec, (size_t)scan->table.n + 1);
    SC_TRY_ALLOC(ret->entries);
    void *zero = sc_arena_zalloc(a, 1, 32);
    SC_TRY_ALLOC(zero);
    for (uint32_t i = 0; i < scan->table.n; i++)
        ret->entries[i] = (struct sc_vec){.type = scan->table.fields[i].type, .phys = sc_phys_of(scan->table.fields[i].type), .form = SC_CONST, .data = zero, .valid = (uint64_t *)zero + 2};
    SC_TRY(add_filters(a, scan, ret));
    struct sc_eval_env eval = {.time_zone = env->time_zone, .batch_rows = batch_rows, .tests_in_turn = env->tests_in_turn};
    for (uint32_t i = 0; i < ret->n; i++) SC_TRY(compile(a, scan, &eval, &ret->v[i]));
    return add_row_filters(a, env, ret);
}

void sc_stages_free(struct sc_scan_stages *s) {
    for (uint32_t i = 0; i < s->n; i++) {
        sc_run_free(s->v[i].run);
        free(s->v[i].passes);
    }
    s->n = 0;
}

/* Rows that a stage removes for its cost; an unseen one is taken to remove half. */
static double worth(const struct sc_scan_stage *st) { return (1.0 - ((double)st->passed + 512) / ((double)st->in + 1024)) / SC_MAX(st->cost, 1); }

static bool goes_before(const struct sc_scan_stage *a, const struct sc_scan_stage *b) {
    if (!a->is_safe || !b->is_safe) return a->is_safe && !b->is_safe;
    return worth(a) > worth(b);
}

void sc_stages_order(struct sc_scan_stages *s) {
    for (uint32_t i = 1; i < s->n; i++) { /* stable: unsafe ones keep the query's order */
        struct sc_scan_stage st = s->v[i];
        uint32_t j = i;
        for (; j && goes_before(&st, &s->v[j - 1]); j--) s->v[j] = s->v[j - 1];
        s->v[j] = st;
    }
}

static struct sc_error *judge(const struct sc_scan_stage *st, const struct sc_batch *b, uint32_t *to, uint32_t *n) {
    if (!st->row_filter) return sc_run_filter(st->run, b, to, n);
    *n = st->row_filter->pick(st->row_filter, &b->cols[st->cols[0]], b->sel, sc_batch_count(b), to);
    return NULL;
}

/* `to` has the n rows of b that pass. */
static void select_rows(struct sc_scan_stage *st, struct sc_batch *b, const uint32_t *to, uint32_t n) {
    st->in += sc_batch_count(b);
    st->passed += n;
    if (st->row_filter && st->in > TRIAL_ROWS && st->passed > st->in / 10 * (st->row_filter->is_costly ? 6 : 9)) st->is_off = true;
    b->sel = n == b->rows ? NULL : to;
    b->n_sel = n;
}

struct sc_error *sc_stages_run(struct sc_scan_stages *s, uint32_t i, struct sc_batch *b) {
    uint32_t *to = s->sel[b->sel == s->sel[0]], n = 0;
    SC_TRY(judge(&s->v[i], b, to, &n));
    select_rows(&s->v[i], b, to, n);
    return NULL;
}

/* Fills st->passes for the entries of dictionary d. `sel`: room for a batch's rows. */
static struct sc_error *judge_entries(struct sc_scan_stages *s, struct sc_scan_stage *st, const struct sc_dict *d, uint32_t *sel) {
    uint32_t n = 0;
    struct sc_vec *v = &s->entries[st->cols[0]], null = *v;
    struct sc_batch b = {.rows = 1, .n_cols = st->cols[0] + 1, .cols = s->entries};
    if (s->columns[st->cols[0]].nullable) SC_TRY(judge(st, &b, sel, &n));
    st->null_passes = st->any_passes = n;
    if (st->cap < d->n) {
        free(st->passes);
        st->cap = 0;
        SC_TRY_ALLOC(st->passes = malloc(d->n));
        st->cap = d->n;
    }
    memset(st->passes, 0, d->n);
    struct sc_error *e = NULL;
    size_t size = sc_phys_size(v->phys);
    for (uint32_t at = 0; at < d->n && !e; at += b.rows) {
        b.rows = SC_MIN(d->n - at, s->batch_rows);
        *v = (struct sc_vec){.type = null.type, .phys = null.phys, .data = (char *)d->data + at * size};
        e = judge(st, &b, sel, &n);
        for (uint32_t i = 0; i < n && !e; i++) st->passes[at + sel[i]] = 1;
        st->any_passes |= n > 0 && !e;
    }
    *v = null;
    if (!e) st->dict_id = d->id;
    st->cost = 1;
    return e;
}

static uint32_t drop_nulls(const uint64_t *valid, uint32_t *rows, uint32_t n) {
    uint32_t kept = 0;
    for (uint32_t k = 0; k < n; k++) {
        uint32_t row = rows[k];
        rows[kept] = row;
        kept += sc_bit(valid, row);
    }
    return kept;
}

struct sc_error *sc_stages_run_codes(struct sc_scan_stages *s, uint32_t i, struct sc_batch *b) {
    uint32_t *to = s->sel[b->sel == s->sel[0]], n = 0, rows = sc_batch_count(b);
    struct sc_scan_stage *st = &s->v[i];
    const struct sc_vec *v = &b->cols[st->cols[0]];
    if (st->dict_id != v->dict->id) SC_TRY(judge_entries(s, st, v->dict, to));
    const uint8_t *passes = st->passes;
    const uint32_t *codes = v->codes, *sel = b->sel;
    bool looks_at_nulls = v->valid && (st->null_passes || !v->dict->n);
    if (looks_at_nulls) {
        for (uint32_t k = 0; k < rows; k++) {
            uint32_t row = sel ? sel[k] : k;
            to[n] = row;
            n += sc_bit(v->valid, row) ? passes[codes[row]] : st->null_passes;
        }
    } else if (sel) {
        for (uint32_t k = 0; k < rows; k++) {
            to[n] = sel[k];
            n += passes[codes[sel[k]]];
        }
    } else {
#pragma GCC unroll 4
        for (uint32_t k = 0; k < rows; k++) {
            to[n] = k;
            n += passes[codes[k]];
        }
    }
    if (v->valid && !looks_at_nulls) /* they have some entry's code */
        n = drop_nulls(v->valid, to, n);
    select_rows(st, b, to, n);
    return NULL;
}
