#include "merge.h"

#include "base/vec.h"
#include "roles/executor/operators/scan/owned.h"

#define RUNS_A_PAGE 8u  /* more on average: that is no order */
#define REPEATS_MAX 64u /* of a key: all such rows are proposed, though other keys or the condition may want few */
#define GAP_ROWS 64u    /* so many tell what a gap between keys is */
#define FREE_RUNS 2u    /* that a batch reaches without using credit */
#define PASSES 4u       /* over all runs: the credit */

struct run {
    int64_t min, max;
    int64_t reach; /* the greatest key of this run and those before it */
    uint32_t thread, page, from, n;
};

struct survey { /* of one thread's rows */
    struct sc_arena mem;
    SC_VEC(struct run) runs;
    uint32_t repeats;
    bool disorder;
};

struct sc_merge {
    uint32_t key, width;
    struct run *runs; /* by min */
    size_t n;
    atomic_size_t spent; /* of the credit */
    struct survey of[];
};

/* ---- The build side ---- */

struct sc_error *sc_merge_try(struct sc_join *j) {
    const struct sc_plan *p = j->node.plan;
    uint32_t width = j->node.exec->width;
    for (uint32_t k = 0; k < j->n_keys && !j->dir.merge; k++) {
        const struct sc_expr *e = p->join.left_keys[k];
        bool ordered = false;
        if (j->integer[k] && !(j->null_safe && j->null_safe[k]) && e->kind == SC_X_COLUMN) SC_TRY(sc_seems_ordered(j->node.exec, p->children[0], e->col, &ordered));
        if (!ordered) continue;
        SC_TRY_ALLOC(j->dir.merge = calloc(1, sizeof(struct sc_merge) + width * sizeof(struct survey)));
        j->dir.merge->key = k;
        j->dir.merge->width = width;
    }
    return NULL;
}

/* A run ends at a wide gap too: that is where the thread took another morsel, and other threads have the keys between. */
static bool goes_on(const struct run *r, uint32_t page, uint32_t row, int64_t key) {
    if (r->page != page || r->from + r->n != row || key < r->max) return false;
    return r->n < GAP_ROWS || (uint64_t)key - (uint64_t)r->max <= (uint64_t)r->max - (uint64_t)r->min;
}

static struct sc_error *survey_page(const struct sc_join *j, uint32_t thread, uint32_t page, struct survey *s) {
    const struct sc_rows *rows = &j->sides[thread].rows;
    const struct sc_rowcol *col = &j->layout->cols[j->dir.merge->key];
    const unsigned char *row = sc_rows_first(rows, page);
    for (uint32_t i = 0; i < rows->pages[page].n && !s->disorder; i++, row += j->layout->row_bytes) {
        if (sc_row_null(col, row)) continue;
        int64_t key = sc_row_integer(col, row);
        struct run *last = s->runs.n ? &s->runs.v[s->runs.n - 1] : NULL;
        s->repeats = last && key == last->max ? s->repeats + 1 : 0;
        if (last && goes_on(last, page, i, key)) {
            last->max = key;
            last->n++;
        } else {
            const struct run next = {.min = key, .max = key, .thread = thread, .page = page, .from = i, .n = 1};
            SC_TRY_ALLOC(sc_vec_push(&s->mem, &s->runs, next));
        }
        s->disorder = s->repeats >= REPEATS_MAX || s->runs.n > (size_t)RUNS_A_PAGE * rows->n_pages;
    }
    return NULL;
}

struct sc_error *sc_merge_survey(struct sc_join *j, uint32_t thread) {
    struct sc_rows *rows = &j->sides[thread].rows;
    struct survey s = {0}; /* here while it changes with every row: those of the threads share cache lines */
    struct sc_error *e = NULL;
    for (uint32_t page = rows->n_pages; page-- && !s.disorder && !e;) { /* the last ones are in memory now, the first are needed next */
        e = sc_cancel_check(&j->node.exec->cancel);
        if (!e) e = sc_rows_pin(rows, page);
        if (e) break;
        e = survey_page(j, thread, page, &s);
        sc_join_filters_fill_page(j, rows, page, SC_FILL_ALL);
        sc_rows_unpin(rows, page, false);
    }
    j->dir.merge->of[thread] = s;
    return e;
}

static int by_min(const void *a, const void *b) {
    const struct run *x = a, *y = b;
    return (x->min > y->min) - (x->min < y->min);
}

struct sc_error *sc_merge_decide(struct sc_join *j) {
    struct sc_merge *m = j->dir.merge;
    size_t n = 0;
    for (uint32_t t = 0; t < m->width; t++) {
        n += m->of[t].runs.n;
        if (!m->of[t].disorder) continue;
        sc_join_dir_free(&j->dir, &j->node.mem);
        return NULL;
    }
    SC_TRY_ALLOC(m->runs = calloc(n + 1, sizeof *m->runs));
    for (uint32_t t = 0; t < m->width; t++)
        for (size_t i = 0; i < m->of[t].runs.n; i++) m->runs[m->n++] = m->of[t].runs.v[i];
    qsort(m->runs, n, sizeof *m->runs, by_min);
    for (size_t i = 0; i < n; i++) m->runs[i].reach = i ? SC_MAX(m->runs[i - 1].reach, m->runs[i].max) : m->runs[i].max;
    return NULL;
}

void sc_merge_free(struct sc_merge *m) {
    if (!m) return;
    for (uint32_t t = 0; t < m->width; t++) sc_arena_free(&m->of[t].mem);
    free(m->runs);
    free(m);
}

/* ---- Probing ---- */

struct sc_merge_probe {
    struct sc_join *join;
    int64_t *keys, min; /* of the batch */
    uint32_t *rows, n;
    const struct run *run, *end; /* that are left for it */
    const struct run *pinned;
    uint32_t at, taken; /* the probe row that is next for `run`, and how many of its matches are out */
};

struct sc_error *sc_merge_probe_new(struct sc_join *j, struct sc_arena *mem, struct sc_merge_probe **ret) {
    struct sc_merge_probe *p = *ret = SC_NEW(mem, struct sc_merge_probe);
    SC_TRY_ALLOC(p);
    p->join = j;
    SC_TRY_ALLOC(p->keys = SC_NEW_N(mem, int64_t, j->node.exec->cap_rows));
    SC_TRY_ALLOC(p->rows = SC_NEW_N(mem, uint32_t, j->node.exec->cap_rows));
    return NULL;
}

static void unpin(struct sc_merge_probe *p) {
    if (p->pinned) sc_rows_unpin(&p->join->sides[p->pinned->thread].rows, p->pinned->page, p->join->met);
    p->pinned = NULL;
}

void sc_merge_probe_free(struct sc_merge_probe *p) {
    if (p) unpin(p);
}

bool sc_merge_begin(struct sc_merge_probe *p, const struct sc_vec *keys, const uint32_t *sel, uint32_t n) {
    struct sc_merge *m = p->join->dir.merge;
    const struct sc_vec v = keys[m->key];
    int64_t min = INT64_MAX, max = INT64_MIN;
    size_t first = 0, reached = 0;
    for (uint32_t i = 0; i < n; i++) {
        int64_t key = p->keys[i] = (int64_t)sc_int_at(sc_vec_values(&v), v.phys, sc_vec_index(&v, sel[i]));
        min = SC_MIN(min, key);
        max = SC_MAX(max, key);
    }
    memcpy(p->rows, sel, n * sizeof *sel);
    p->n = n;
    p->min = min;
    p->at = p->taken = 0;
    for (size_t left = m->n + 1; left > 1; left -= left / 2) first += left / 2 * (m->runs[first + left / 2 - 1].reach < min);
    bool credit = atomic_load(&m->spent) <= PASSES * m->n;
    for (p->end = p->run = m->runs + first; p->end < m->runs + m->n && p->end->min <= max; p->end++) {
        reached += p->end->max >= min;
        if (reached > FREE_RUNS && !credit) return false;
    }
    if (reached > FREE_RUNS) atomic_fetch_add(&m->spent, reached - FREE_RUNS);
    return true;
}

struct keys { /* of a run that is pinned */
    struct sc_rowcol col;
    unsigned char *first;
    size_t row_bytes;
    uint32_t n;
};

static inline int64_t key_at(const struct keys *k, uint32_t i) { return sc_row_integer(&k->col, k->first + i * k->row_bytes); }

/* The first row from i on whose key is not less; there is one. In growing steps: mostly it is this row or the next. */
static inline uint32_t seek(const struct keys *k, uint32_t i, int64_t key) {
    uint32_t step = 1;
    i += key_at(k, i) < key;
    if (key_at(k, i) >= key) return i;
    for (; i + step < k->n && key_at(k, i + step) < key; step *= 2) i += step;
    while (step /= 2) i += step * (i + step < k->n && key_at(k, i + step) < key);
    return i + 1;
}

/* Goes on merging the batch with p->run, until one of them ends or the pairs fill a batch. */
static uint32_t merge(struct sc_merge_probe *p, uint32_t *rows, unsigned char **ptrs) {
    const struct sc_join *j = p->join;
    const struct run r = *p->run;
    const size_t row_bytes = j->layout->row_bytes;
    const struct keys k = {j->layout->cols[j->dir.merge->key], sc_rows_first(&j->sides[r.thread].rows, r.page) + r.from * row_bytes, row_bytes, r.n};
    uint32_t n = 0, i = 0, taken = p->taken, cap = j->node.exec->cap_rows;
    int64_t before = INT64_MIN;
    for (uint32_t at = p->at; at < p->n; at++, taken = 0) {
        int64_t key = p->keys[at];
        if (key < r.min || key > r.max) continue;
        i = seek(&k, key < before ? 0 : i, key);
        before = key;
        for (; i + taken < k.n && key_at(&k, i + taken) == key; taken++, n++) {
            if (n == cap) {
                p->at = at;
                p->taken = taken;
                return n;
            }
            rows[n] = p->rows[at];
            ptrs[n] = k.first + (i + taken) * row_bytes;
        }
    }
    p->at = p->taken = 0;
    p->run++;
    return n;
}

struct sc_error *sc_merge_next(struct sc_merge_probe *p, uint32_t *rows, unsigned char **ptrs, uint32_t *ret_n, bool *ret_over) {
    while (p->run < p->end && p->run->max < p->min) p->run++;
    if (p->run < p->end && p->run != p->pinned) {
        unpin(p);
        SC_TRY(sc_rows_pin(&p->join->sides[p->run->thread].rows, p->run->page));
        p->pinned = p->run;
    }
    *ret_n = p->run < p->end ? merge(p, rows, ptrs) : 0;
    *ret_over = p->run == p->end;
    return NULL;
}
