#include "owned.h"

#define SPLITS_MIN 4u   /* and so many tell whether the other footers are worth reading */
#define ROWS_MIN 65536u /* fewer need no care for memory */

struct span {
    int64_t min, max;
    uint32_t split;
};

static int by_min(const void *a, const void *b) {
    const struct span *x = a, *y = b;
    return x->min != y->min ? (x->min < y->min ? -1 : 1) : (x->max > y->max) - (x->max < y->max);
}

/* Fills `owned` for the n spans, which get sorted. True: most own most of their values. */
static bool share_out(struct span *v, uint32_t n, struct sc_owned *owned) {
    int64_t above = INT64_MIN;
    uint32_t good = 0;
    qsort(v, n, sizeof *v, by_min);
    for (uint32_t i = 0; i < n; i++) {
        int64_t below = i + 1 < n ? v[i + 1].min : INT64_MAX;
        owned[v[i].split] = (struct sc_owned){above, below};
        good += (double)SC_MIN(below, v[i].max) - (double)SC_MAX(above, v[i].min) > ((double)v[i].max - (double)v[i].min) * 0.75;
        above = SC_MAX(above, v[i].max);
    }
    return good > n / 4 * 3;
}

static bool passes_probe(const struct sc_plan *p, uint32_t col) {
    return p->op == SC_OP_JOIN && p->join.type != SC_JOIN_RIGHT_SEMI && p->join.type != SC_JOIN_RIGHT_ANTI && col < p->children[0]->out.n;
}

/* The operator that makes the column, and its number there. */
static const struct sc_plan *maker_of(const struct sc_plan *p, uint32_t *col, bool joins) {
    for (;; p = p->children[0]) {
        if (p->op == SC_OP_PROJECT && p->project.exprs[*col]->kind == SC_X_COLUMN) *col = p->project.exprs[*col]->col;
        else if (p->op != SC_OP_FILTER && !(joins && passes_probe(p, *col))) return p;
    }
}

/* NULL unless p is a scan whose footers have bounds of the column. */
static const struct sc_format *format_of(const struct sc_plan *p, uint32_t col) {
    enum sc_phys phys = sc_phys_of(p->out.fields[col].type);
    if (p->op != SC_OP_SCAN || (phys != SC_P_I32 && phys != SC_P_I64) || p->scan.columns[col] == SC_COLUMN_IN_FOLDERS) return NULL;
    const struct sc_format *format = sc_format_find(p->scan.format);
    return format && format->bounds ? format : NULL;
}

struct sc_error *sc_seems_ordered(struct sc_exec *x, const struct sc_plan *p, uint32_t col, bool *ret) {
    p = maker_of(p, &col, true);
    const struct sc_format *format = format_of(p, col);
    *ret = p->op == SC_OP_RANGE;
    if (!format) return NULL;
    struct span spans[SPLITS_MIN];
    struct sc_owned owned[SPLITS_MIN];
    struct sc_reader_env env;
    uint32_t n;
    const struct sc_split *splits = sc_scan_splits(x, &p->scan, &n);
    SC_TRY(sc_scan_env(x, &env));
    n = SC_MIN(n, SPLITS_MIN);
    for (uint32_t i = 0; i < n; i++) {
        spans[i].split = i;
        if (!format->bounds(&p->scan, &splits[i], &env, col, &spans[i].min, &spans[i].max)) return NULL;
    }
    *ret = n > 1 && share_out(spans, n, owned);
    return NULL;
}

struct sc_error *sc_owned_find(struct sc_exec *x, const struct sc_plan *p, uint32_t col, const struct sc_owned **ret) {
    p = maker_of(p, &col, false);
    const struct sc_format *format = format_of(p, col);
    *ret = NULL;
    if (!format) return NULL;
    const struct sc_scan *scan = &p->scan;
    uint32_t n;
    uint64_t rows = 0;
    const struct sc_split *splits = sc_scan_splits(x, scan, &n);
    for (uint32_t i = 0; i < n; i++) rows += splits[i].rows;
    if (n < SPLITS_MIN || rows < ROWS_MIN) return NULL;
    struct span *spans = SC_NEW_N(&x->arena, struct span, n);
    struct sc_owned *owned = SC_NEW_N(&x->arena, struct sc_owned, n);
    struct sc_reader_env env;
    if (!spans || !owned) return sc_error_no_memory();
    SC_TRY(sc_scan_env(x, &env));
    for (uint32_t i = 0; i < n; i++) {
        SC_TRY(sc_cancel_check(&x->cancel));
        spans[i].split = i;
        if (!format->bounds(scan, &splits[i], &env, col, &spans[i].min, &spans[i].max)) return NULL;
        if ((i + 1 == SPLITS_MIN || i + 1 == n) && !share_out(spans, i + 1, owned)) return NULL;
    }
    *ret = owned;
    return NULL;
}
