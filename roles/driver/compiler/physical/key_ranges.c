/* Joins and aggregates without a shuffle, over files that are sorted or bucketed by the key.
 *
 * Each task gets a range of the key, and of every table the splits whose statistics overlap that range. It reads only
 * the rows within it, so a split on a boundary is read by two tasks. This is chosen where that repeats little work and
 * gives tasks of similar size. Of bucketed tables the ranges are of bucket numbers, and splits are read whole.
 *
 * Also here: the list of splits of any stage with several scans. */
#include "physical.h"
#include "roles/common/formats/scan/prune.h"
#include "roles/common/plan/optimizations.h"

#define REPEATED_MAX 1.5  /* bytes read, over the bytes of the splits */
#define IMBALANCE_MAX 2.0 /* bytes of the largest task, over the mean */

struct piece { /* a split with the bounds of its keys */
    const struct sc_plan *scan;
    uint32_t split;
    struct sc_key_bounds keys;
    double bytes;
    uint32_t first, last; /* ranges that it overlaps */
};

struct ranges {
    struct sc_arena mem;
    SC_VEC(struct piece) pieces;
    double bytes;
    SC_VEC(int64_t) cuts;      /* the least key of each range but the first */
    bool is_unknown;           /* some split has no bounds */
    uint32_t fewest_splits;    /* of any scan */
    const struct sc_type *key; /* of the last one; NULL: there is none yet */
    uint32_t n_buckets;        /* 0: they are sorted */
};

const struct sc_logical *sc_physical_relation(const struct sc_planner *p, const struct sc_plan *scan) {
    const uint64_t address = (uintptr_t)scan->scan.table.fields;
    return sc_map_get(&p->relations, sc_map_key_u64(&address));
}

/* ---- bounds ---- */

static bool find_bounds(const struct sc_file_facts *f, uint32_t column, uint32_t split, struct sc_key_bounds *ret) {
    const struct sc_col_stats *s = &f->stats[column];
    *ret = (struct sc_key_bounds){s->min.i, s->max.i};
    for (uint32_t i = 0; i < f->n_sorted; i++)
        if (f->sorted[i].column == column)
            *ret = f->sorted[i].splits[split];
    return s->has_minmax && s->has_nulls && !s->nulls;
}

static bool has_usable_bounds(const struct sc_scan *s) {
    enum sc_type_id key = s->table.fields[s->range_key - 1].type->id;
    if (s->hints.n_ids) /* the statistics are found by name */
        return false;
    return sc_format_has(s->format, SC_FORMAT_STATISTICS) && (key == SC_T_INT || key == SC_T_LONG || key == SC_T_DATE);
}

/* The scan has all splits of some of the relation's files, in their order. */
static struct sc_error *add_sorted(struct ranges *r, const struct sc_plan *scan, const struct sc_relation *relation) {
    const struct sc_scan *s = &scan->scan;
    uint32_t at = 0;
    r->is_unknown |= !has_usable_bounds(s);
    for (uint32_t i = 0; i < relation->n_files && at < s->n_splits && !r->is_unknown; i++) {
        const struct sc_file_facts *f = &relation->files[i];
        const struct sc_field *key = &s->table.fields[s->range_key - 1];
        if (!f->n_splits || !sc_str_eq(f->splits[0].path, s->splits[at].path))
            continue;
        uint32_t column = sc_file_column(f, key->name, s->columns[s->range_key - 1]);
        r->is_unknown = !f->stats || !f->rows || column == f->schema.n || f->n_splits > s->n_splits - at ||
                        !sc_type_eq(key->type, f->schema.fields[column].type);
        for (uint32_t k = 0; k < f->n_splits && !r->is_unknown; k++, at++) {
            struct piece piece = {.scan = scan, .split = at};
            piece.bytes = (double)f->splits[k].file_size * (double)f->splits[k].rows / (double)f->rows;
            r->is_unknown = !find_bounds(f, column, k, &piece.keys) || f->splits[k].off != s->splits[at].off;
            r->bytes += piece.bytes;
            SC_TRY_ALLOC(sc_vec_push(&r->mem, &r->pieces, piece));
        }
    }
    r->is_unknown |= at < s->n_splits;
    return NULL;
}

static struct sc_error *add_bucketed(struct ranges *r, const struct sc_plan *scan, const uint32_t *buckets) {
    const struct sc_scan *s = &scan->scan;
    for (uint32_t i = 0; i < s->n_splits; i++) {
        bool is_first = !i || !sc_str_eq(s->splits[i].path, s->splits[i - 1].path);
        struct piece piece = {.scan = scan, .split = i, .keys = {buckets[i], buckets[i]}};
        piece.bytes = is_first ? (double)s->splits[i].file_size : 0;
        r->bytes += piece.bytes;
        SC_TRY_ALLOC(sc_vec_push(&r->mem, &r->pieces, piece));
    }
    return NULL;
}

/* Buckets meet only as many others, of a key that hashes alike. */
static struct sc_error *add_scan(const struct sc_planner *p, struct ranges *r, const struct sc_plan *scan) {
    const struct sc_scan *s = &scan->scan;
    const struct sc_logical *node = sc_physical_relation(p, scan);
    const struct sc_type *key = s->table.fields[s->range_key - 1].type;
    r->is_unknown |= !node || !s->n_splits;
    if (!node || r->is_unknown)
        return NULL;
    uint32_t n_buckets = node->relation.bucket_column + 1 == s->range_key ? node->relation.n_buckets : 0;
    r->is_unknown = r->key && (n_buckets != r->n_buckets || (n_buckets && !sc_type_eq(key, r->key)));
    r->fewest_splits = r->key ? SC_MIN(r->fewest_splits, s->n_splits) : s->n_splits;
    r->key = key;
    r->n_buckets = n_buckets;
    return n_buckets ? add_bucketed(r, scan, node->relation.buckets) : add_sorted(r, scan, node->relation.rel);
}

static struct sc_error *add_scans(const struct sc_planner *p, struct ranges *r, const struct sc_plan *n) {
    if (n->op == SC_OP_SCAN && n->scan.range_key)
        return add_scan(p, r, n);
    for (uint32_t i = 0; i < n->n_children; i++)
        SC_TRY(add_scans(p, r, n->children[i]));
    return NULL;
}

/* ---- ranges ---- */

static int by_least_key(const void *left, const void *right) {
    const struct piece *a = left, *b = right;
    return (a->keys.min > b->keys.min) - (a->keys.min < b->keys.min);
}

static double count_tasks(const struct sc_planner *p, double bytes) {
    uint64_t slots = (uint64_t)p->topology.executors * p->topology.slots_each;
    if (p->seed)
        return (double)slots;
    return (double)sc_task_count((uint64_t)bytes, SC_FILE_TASK_BYTES_MIN, p->settings.sizing.file_bytes, slots);
}

static uint32_t range_of(const struct ranges *r, int64_t key) {
    uint32_t low = 0;
    uint32_t high = (uint32_t)r->cuts.n;
    while (low < high) {
        uint32_t middle = low + (high - low) / 2;
        if (key < r->cuts.v[middle])
            high = middle;
        else
            low = middle + 1;
    }
    return low;
}

static struct sc_error *cut(const struct sc_planner *p, struct ranges *r) {
    struct piece *sorted = SC_NEW_N(&r->mem, struct piece, r->pieces.n);
    SC_TRY_ALLOC(sorted);
    memcpy(sorted, r->pieces.v, r->pieces.n * sizeof *sorted);
    qsort(sorted, r->pieces.n, sizeof *sorted, by_least_key);
    double share = r->bytes / count_tasks(p, r->bytes);
    double before = 0;
    double next = share;
    for (size_t i = 0; i < r->pieces.n; before += sorted[i++].bytes) {
        if (!i || before + sorted[i].bytes / 2 < next || sorted[i].keys.min == sorted[i - 1].keys.min)
            continue;
        SC_TRY_ALLOC(sc_vec_push(&r->mem, &r->cuts, sorted[i].keys.min));
        next = SC_MAX(next + share, before + share / 2);
    }
    for (struct piece *piece = r->pieces.v; piece < r->pieces.v + r->pieces.n; piece++) {
        piece->first = range_of(r, piece->keys.min);
        piece->last = range_of(r, piece->keys.max);
    }
    return NULL;
}

/* A table with fewer splits than that would be read again by task after task, and is better broadcast. */
static struct sc_error *judge(const struct sc_planner *p, struct ranges *r, bool *ret) {
    size_t n = r->cuts.n + 1;
    double read = 0;
    if (p->seed) {
        *ret = n > 1 && sc_physical_choose(p, SC_CHOICE_KEY_RANGES, false);
        return NULL;
    }
    for (const struct piece *piece = r->pieces.v; piece < r->pieces.v + r->pieces.n; piece++)
        read += piece->bytes * (piece->last - piece->first + 1);
    *ret = n > 1 && r->fewest_splits > 1 && read <= r->bytes * REPEATED_MAX;
    if (!*ret)
        return NULL;
    double *bytes = SC_NEW_N(&r->mem, double, n);
    double mean = read / SC_MIN(count_tasks(p, r->bytes), (double)r->pieces.n);
    SC_TRY_ALLOC(bytes);
    for (const struct piece *piece = r->pieces.v; piece < r->pieces.v + r->pieces.n; piece++)
        for (uint32_t i = piece->first; i <= piece->last; i++)
            bytes[i] += piece->bytes;
    for (size_t i = 0; i < n; i++)
        *ret &= bytes[i] < mean * IMBALANCE_MAX;
    return NULL;
}

/* ---- which scan a key comes from ---- */

/* Equal values of e are equal values of the column; UINT32_MAX: there is no such column. */
static uint32_t column_of(const struct sc_expr *e) {
    if (e->kind == SC_X_CAST && e->type->id == SC_T_LONG && e->args[0]->type->id == SC_T_INT)
        e = e->args[0];
    return e->kind == SC_X_COLUMN ? e->col : UINT32_MAX;
}

/* As sc_plan_origin, but never a side that is extended with nulls, which every task would have. */
static struct sc_plan *origin_in_join(const struct sc_plan *join, uint32_t *col) {
    enum sc_join_type type = (enum sc_join_type)join->join.type;
    struct sc_plan *child = sc_plan_origin(join, col);
    bool is_build = child == join->children[1];
    if (type == SC_JOIN_FULL || type == (is_build ? SC_JOIN_LEFT : SC_JOIN_RIGHT))
        return NULL;
    for (uint32_t k = 0; is_build && type == SC_JOIN_INNER && k < join->join.n_keys; k++) {
        if (column_of(join->join.right_keys[k]) == *col && column_of(join->join.left_keys[k]) != UINT32_MAX) {
            *col = column_of(join->join.left_keys[k]);
            return join->children[0];
        }
    }
    return child;
}

static struct sc_plan *find_scan(const struct sc_frag *f, const struct sc_expr *key, uint32_t *ret_col) {
    struct sc_plan *n = f->root;
    uint32_t col = column_of(key);
    if (f->spread != SC_SPREAD_SPLITS || col == UINT32_MAX)
        return NULL;
    while (n && n->op != SC_OP_SCAN) {
        if (n->op == SC_OP_JOIN || n->op == SC_OP_LOOP_JOIN)
            n = origin_in_join(n, &col);
        else if (n->op == SC_OP_WINDOW)
            n = col < n->children[0]->out.n ? n->children[0] : NULL;
        else
            n = sc_plan_origin(n, &col);
    }
    if (!n || (n->scan.range_key && n->scan.range_key != col + 1))
        return NULL;
    *ret_col = col;
    return n;
}

static struct sc_error *try_ranges(const struct sc_planner *p, const struct sc_frag *f, const struct sc_frag *g,
                                   struct ranges *r, bool *ret) {
    SC_TRY(add_scans(p, r, f->root));
    if (g)
        SC_TRY(add_scans(p, r, g->root));
    if (r->is_unknown)
        return NULL;
    SC_TRY(cut(p, r));
    return judge(p, r, ret);
}

struct sc_error *sc_key_ranges_align(struct sc_planner *p, const struct sc_frag *f, const struct sc_expr *key,
                                     const struct sc_frag *g, const struct sc_expr *g_key, bool *ret) {
    uint32_t cols[2] = {0};
    uint32_t before[2] = {0};
    struct sc_plan *scans[2] = {find_scan(f, key, &cols[0]), g ? find_scan(g, g_key, &cols[1]) : NULL};
    *ret = false;
    if (!scans[0] || (g && !scans[1]) || !sc_optimizes(p->excluded, SC_OPTIMIZE_KEY_RANGES))
        return NULL;
    for (int i = 0; i < 2 && scans[i]; i++) { /* tasks that share a split would each count its rows from 0 */
        const struct sc_logical *table = sc_physical_relation(p, scans[i]);
        const bool is_bucketed = table && table->relation.n_buckets && table->relation.bucket_column == cols[i];
        if (scans[i]->is_pinned && !is_bucketed && !p->groups_positions)
            return NULL;
    }
    for (int i = 0; i < 2 && scans[i]; i++) {
        before[i] = scans[i]->scan.range_key;
        scans[i]->scan.range_key = cols[i] + 1;
    }
    struct ranges r = {0};
    struct sc_error *e = try_ranges(p, f, g, &r, ret);
    sc_arena_free(&r.mem);
    for (int i = 0; i < 2 && scans[i] && !*ret; i++)
        scans[i]->scan.range_key = before[i];
    return e;
}

struct sc_error *sc_frag_keep_together(struct sc_planner *p, const struct sc_frag *f, const struct sc_expr *const *by,
                                       uint32_t n, bool *ret) {
    *ret = sc_frag_is_together(f, by, n);
    for (uint32_t i = 0; i < n && !*ret && f->spread == SC_SPREAD_SPLITS; i++) {
        const struct sc_expr *key;
        SC_TRY(sc_physical_bind(p, by[i], f, NULL, &key));
        SC_TRY(sc_key_ranges_align(p, f, key, NULL, NULL, ret));
    }
    return NULL;
}

/* ---- the splits of a stage ---- */

struct listing {
    struct sc_planner *p;
    SC_VEC(struct sc_split) splits;
    uint32_t n_ranges;
};

static struct sc_error *list_ranges(struct listing *l, struct ranges *r, const struct sc_plan *root) {
    SC_TRY(add_scans(l->p, r, root));
    SC_TRY(cut(l->p, r));
    size_t *next = SC_NEW_N(&r->mem, size_t, r->cuts.n + 2); /* by range: where its next split goes */
    SC_TRY_ALLOC(next);
    next[0] = l->splits.n;
    for (const struct piece *piece = r->pieces.v; piece < r->pieces.v + r->pieces.n; piece++) {
        for (uint32_t i = piece->first; i <= piece->last; i++) {
            next[i + 1]++;
            SC_TRY_ALLOC(sc_vec_push(l->p->o.a, &l->splits, (struct sc_split){0}));
        }
    }
    for (size_t i = 0; i <= r->cuts.n; i++)
        next[i + 1] += next[i];
    for (const struct piece *piece = r->pieces.v; piece < r->pieces.v + r->pieces.n; piece++) {
        for (uint32_t i = piece->first; i <= piece->last; i++) {
            struct sc_split *split = &l->splits.v[next[i]++];
            *split = piece->scan->scan.splits[piece->split];
            split->scan = piece->scan->id;
            split->key_range = l->n_ranges + i + 1;
            split->key_min = i && !r->n_buckets ? r->cuts.v[i - 1] : INT64_MIN;
            split->key_max = i < r->cuts.n && !r->n_buckets ? r->cuts.v[i] - 1 : INT64_MAX;
            split->repeated = i > piece->first;
        }
    }
    l->n_ranges += (uint32_t)r->cuts.n + 1;
    return NULL;
}

/* Scans meet in a union, or in a join of key ranges. */
static struct sc_error *list(struct listing *l, const struct sc_plan *n) {
    bool joins_ranges = n->op == SC_OP_JOIN && sc_plan_count_scans(n->children[1]);
    if (joins_ranges || (n->op == SC_OP_SCAN && n->scan.range_key)) {
        struct ranges r = {0};
        struct sc_error *e = list_ranges(l, &r, n);
        sc_arena_free(&r.mem);
        return e;
    }
    for (uint32_t i = 0; n->op == SC_OP_SCAN && i < n->scan.n_splits; i++) {
        struct sc_split split = n->scan.splits[i];
        split.scan = n->id;
        SC_TRY_ALLOC(sc_vec_push(l->p->o.a, &l->splits, split));
    }
    for (uint32_t i = 0; i < n->n_children && n->op != SC_OP_RECURSE; i++)
        SC_TRY(list(l, n->children[i]));
    return NULL;
}

struct sc_error *sc_key_ranges_list_splits(struct sc_planner *p, struct sc_stage *st) {
    struct listing l = {.p = p};
    if (sc_plan_count_scans(st->root) < 2)
        return NULL;
    SC_TRY(list(&l, st->root));
    if (l.splits.n > UINT32_MAX)
        return SC_ERR(UNSUPPORTED_FEATURE, {"feature", "a stage with more than 4 billion splits"});
    st->splits = l.splits.v;
    st->n_splits = (uint32_t)l.splits.n;
    return NULL;
}
