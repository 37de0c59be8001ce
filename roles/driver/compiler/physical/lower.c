/* Leaves, operators with one input, and the dispatch over all. */
#include "division.h"
#include "roles/common/formats/scan/namesakes.h"
#include "roles/common/plan/optimizations.h"

#include <math.h>

/* ---- binding ---- */

struct bind {
    const struct sc_frag *f, *g;
    const struct sc_expr *missing;
    const struct sc_hash_index *by_id; /* of f's columns; NULL or empty: they are searched in turn */
};

static const struct sc_expr *bind(struct sc_arena *a, const struct sc_expr *e, void *ctx) {
    struct bind *b = ctx;
    if (e->kind == SC_X_OUTER || e->kind == SC_X_SUBQUERY) b->missing = e;
    if (e->kind != SC_X_COLUMN) return e;
    uint32_t at = b->by_id ? sc_hash_index_first(b->by_id, e->col) : SC_HASH_INDEX_END;
    if (at != SC_HASH_INDEX_END) return sc_expr_column(a, at, b->f->root->out.fields[at].type, b->f->root->out.fields[at].nullable, e->name);
    at = 0;
    const struct sc_frag *sides[] = {b->f, b->g};
    for (int s = 0; s < 2 && sides[s]; s++) {
        const struct sc_schema *out = &sides[s]->root->out;
        for (uint32_t i = 0; i < out->n; i++, at++)
            if (sides[s]->cols[i] == e->col) return sc_expr_column(a, at, out->fields[i].type, out->fields[i].nullable, e->name);
    }
    b->missing = e;
    return e;
}

static struct sc_error *bind_expr(struct sc_planner *p, const struct sc_expr *e, struct bind b, const struct sc_expr **ret) {
    *ret = sc_expr_map(p->o.a, e, bind, &b);
    if (b.missing)
        return SC_ERR(INTERNAL_ERROR, {"message", SC_F("The physical plan has no column " SC_STR_FMT "#%u.", SC_STR_ARG(b.missing->name), b.missing->col)});
    SC_TRY_ALLOC(*ret);
    return NULL;
}

struct sc_error *sc_physical_bind(struct sc_planner *p, const struct sc_expr *e, const struct sc_frag *f, const struct sc_frag *g, const struct sc_expr **ret) {
    return bind_expr(p, e, (struct bind){.f = f, .g = g}, ret);
}

/* Leaves the index empty where it would not pay for n expressions. */
static struct sc_error *index_columns(struct sc_planner *p, const struct sc_frag *f, size_t n, struct sc_hash_index *by_id) {
    while (n >= SC_HASH_INDEX_MIN && by_id->n < f->root->out.n)
        if (!sc_hash_index_add(p->o.a, by_id, f->cols[by_id->n])) return sc_error_no_memory();
    return NULL;
}

struct sc_error *sc_physical_bind_all(struct sc_planner *p, const struct sc_expr *const *v, size_t n, const struct sc_frag *f, const struct sc_expr ***ret) {
    SC_TRY_ALLOC(*ret = SC_NEW_N(p->o.a, const struct sc_expr *, SC_MAX(n, (size_t)1)));
    struct sc_hash_index by_id = {0};
    SC_TRY(index_columns(p, f, n, &by_id));
    for (size_t i = 0; i < n; i++) SC_TRY(bind_expr(p, v[i], (struct bind){.f = f, .by_id = &by_id}, &(*ret)[i]));
    return NULL;
}

/* ---- nodes ---- */

struct sc_error *sc_physical_node(struct sc_planner *p, enum sc_op op, const struct sc_attr *out, uint32_t n_out, struct sc_plan *const *children,
                                  uint32_t n_children, double rows, struct sc_frag *ret) {
    struct sc_arena *a = p->o.a;
    struct sc_plan *x = SC_NEW(a, struct sc_plan);
    SC_TRY_ALLOC(x);
    *x = (struct sc_plan){.op = (uint8_t)op, .id = p->next_id++, .n_children = n_children, .est_rows = rows};
    SC_TRY_ALLOC(x->children = SC_NEW_N(a, struct sc_plan *, SC_MAX(n_children, 1u)));
    SC_TRY_ALLOC(x->out.fields = SC_NEW_N(a, struct sc_field, SC_MAX(n_out, 1u)));
    SC_TRY_ALLOC(ret->cols = SC_NEW_N(a, uint32_t, SC_MAX(n_out, 1u)));
    if (n_children) memcpy(x->children, children, n_children * sizeof *children);
    x->out.n = n_out;
    double width = 0;
    for (uint32_t i = 0; i < n_out; i++) {
        x->out.fields[i] = (struct sc_field){out[i].name, out[i].type, out[i].nullable};
        ret->cols[i] = out[i].id;
        width += sc_stats_width(out[i].type);
    }
    ret->root = x;
    ret->rows = rows;
    ret->bytes = rows * width;
    return NULL;
}

/* A node that passes its child's columns on. */
static struct sc_error *over(struct sc_planner *p, enum sc_op op, double rows, struct sc_frag *f) {
    struct sc_plan *x = SC_NEW(p->o.a, struct sc_plan);
    SC_TRY_ALLOC(x);
    *x = (struct sc_plan){.op = (uint8_t)op, .id = p->next_id++, .out = f->root->out, .n_children = 1, .est_rows = rows};
    SC_TRY_ALLOC(x->children = SC_NEW_N(p->o.a, struct sc_plan *, 1));
    x->children[0] = f->root;
    f->root = x;
    f->bytes *= rows / SC_MAX(f->rows, 1);
    f->rows = rows;
    return NULL;
}

struct sc_error *sc_physical_project(struct sc_planner *p, const struct sc_expr *const *exprs, const struct sc_attr *out, uint32_t n, struct sc_frag *f) {
    struct sc_frag x = *f;
    const struct sc_expr **bound;
    SC_TRY(sc_physical_bind_all(p, exprs, n, f, &bound));
    SC_TRY(sc_physical_node(p, SC_OP_PROJECT, out, n, &f->root, 1, f->rows, &x));
    x.root->project.exprs = bound;
    for (uint32_t i = 0; i < n; i++) x.root->out.fields[i].nullable = bound[i]->nullable;
    for (uint32_t k = 0; k < x.n_keys; k++) /* the hashed value under its new name too */
        for (uint32_t i = 0; i < n; i++)
            if (exprs[i]->kind == SC_X_COLUMN && sc_ids_has(&f->keys[k], exprs[i]->col)) SC_TRY_ALLOC(sc_ids_add(p->o.a, &x.keys[k], out[i].id) ? f : NULL);
    *f = x;
    return NULL;
}

struct sc_error *sc_physical_arrange(struct sc_planner *p, const struct sc_attr *like, uint32_t n, struct sc_frag *f) {
    bool same = n == f->root->out.n;
    for (uint32_t i = 0; same && i < n; i++) same = f->cols[i] == like[i].id;
    if (same) return NULL;
    const struct sc_expr **exprs = SC_NEW_N(p->o.a, const struct sc_expr *, SC_MAX(n, 1u));
    SC_TRY_ALLOC(exprs);
    for (uint32_t i = 0; i < n; i++) SC_TRY_ALLOC(exprs[i] = sc_opt_attr(p->o.a, &like[i]));
    return sc_physical_project(p, exprs, like, n, f);
}

static struct sc_error *expand(struct sc_planner *p, const struct sc_logical *n, double rows, struct sc_frag *f) {
    struct sc_frag x = *f;
    const struct sc_expr **bound;
    size_t all = (size_t)n->n_out * n->expand.n_sets;
    SC_TRY(sc_physical_bind_all(p, n->expand.exprs, all, f, &bound));
    SC_TRY(sc_physical_node(p, SC_OP_EXPAND, n->out, n->n_out, &f->root, 1, rows, &x));
    x.root->expand.exprs = bound;
    x.root->expand.n_sets = n->expand.n_sets;
    for (size_t i = 0; i < all; i++) {
        bool *nullable = &x.root->out.fields[i % n->n_out].nullable;
        *nullable = bound[i]->nullable || (i >= n->n_out && *nullable);
    }
    for (uint32_t k = 0; k < x.n_keys; k++) x.keys[k] = (struct sc_ids){0}; /* no value is spread as it was */
    x.n_keys = 0;
    *f = x;
    return NULL;
}

/* ---- leaves ---- */

static struct sc_error *splits(struct sc_planner *p, const struct sc_relation *r, struct sc_scan *scan) {
    uint64_t n = 0;
    if (sc_relation_is_deferred(r)) return SC_ERR(INTERNAL_ERROR, {"message", "The files of a table were not listed before its scan was planned."});
    for (uint32_t i = 0; i < r->n_files; i++) n += r->files[i].n_splits;
    if (n > UINT32_MAX) return SC_ERR(UNSUPPORTED_FEATURE, {"feature", "a table with more than 4 billion splits"});
    SC_TRY_ALLOC(scan->splits = SC_NEW_N(p->o.a, struct sc_split, SC_MAX(n, (uint64_t)1)));
    for (uint32_t i = 0; i < r->n_files; i++) {
        if (r->files[i].n_splits) memcpy(scan->splits + scan->n_splits, r->files[i].splits, r->files[i].n_splits * sizeof *scan->splits);
        scan->n_splits += r->files[i].n_splits;
    }
    return NULL;
}

static struct sc_error *mark_folders(struct sc_planner *p, const struct sc_relation *r, struct sc_scan *s) {
    uint32_t *columns = SC_NEW_N(p->o.a, uint32_t, SC_MAX(s->table.n, 1u));
    if (!r->in_folders) return NULL;
    SC_TRY_ALLOC(columns);
    for (uint32_t i = 0; i < s->table.n; i++) columns[i] = r->in_folders[s->columns[i]] ? SC_COLUMN_IN_FOLDERS : s->columns[i];
    s->columns = columns;
    return NULL;
}

/* Unless their provider has. */
static struct sc_error *number_splits(struct sc_planner *p, struct sc_scan *s) {
    const struct sc_split *from = s->splits;
    if (!s->n_splits || from->number) return NULL;
    SC_TRY_ALLOC(s->splits = SC_NEW_N(p->o.a, struct sc_split, s->n_splits));
    for (uint32_t i = 0; i < s->n_splits; i++) {
        s->splits[i] = from[i];
        s->splits[i].number = i + 1;
    }
    return NULL;
}

static struct sc_error *scan(struct sc_planner *p, const struct sc_logical *n, double rows, struct sc_frag *ret) {
    const struct sc_relation *r = n->relation.rel;
    if (p->cluster && sc_str_eqc(r->format, SC_DATASET_FORMAT))
        return sc_physical_broadcast_dataset(p, n, ret);
    SC_TRY(sc_physical_node(p, SC_OP_SCAN, n->out, n->n_out, NULL, 0, rows, ret));
    struct sc_scan *s = &ret->root->scan;
    *s = (struct sc_scan){.format = r->format, .options = r->options, .n_options = r->n_options, .columns = n->relation.columns, .name = r->name, .hints = r->hints};
    SC_TRY_ALLOC(s->table.fields = SC_NEW_N(p->o.a, struct sc_field, SC_MAX(n->n_out, 1u)));
    s->table.n = n->n_out;
    for (uint32_t i = 0; i < n->n_out; i++) { /* the file's names: an alias above may have others */
        const struct sc_field *c = &r->schema.fields[n->relation.columns[i]];
        s->table.fields[i] = (struct sc_field){c->name, n->out[i].type, n->out[i].nullable}; /* char(n) is read as a string */
    }
    ret->spread = p->gang ? SC_SPREAD_ONE : SC_SPREAD_SPLITS;
    SC_TRY(mark_folders(p, r, s));
    s->hints.has_namesakes = sc_fields_have_namesakes(p->o.a, r->schema.fields, r->schema.n);
    const uint64_t address = (uintptr_t)s->table.fields;
    if (!p->gang && !sc_map_put(p->o.a, &p->relations, sc_map_key_u64(&address), (void *)(uintptr_t)n))
        return sc_error_no_memory();
    s->splits = p->is_pinned && r->pinned ? r->pinned->splits : n->relation.splits;
    s->n_splits = p->is_pinned && r->pinned ? r->pinned->n_splits : n->relation.n_splits;
    if (!s->splits) SC_TRY(splits(p, r, s));
    s->n_partitions = SC_MAX(s->n_splits, p->is_pinned && r->pinned ? r->pinned->n_numbered : n->relation.n_numbered);
    return p->is_pinned || sc_plan_partition_count(ret->root) ? number_splits(p, s) : NULL;
}

#define RANGE_TASK_ROWS ((uint64_t)1 << 20) /* up to so many numbers stay in one task, unless they are multiplied */

/* Many numbers for several executors: pieces that tasks share as they share those of a table (formats/range). */
static struct sc_error *range_scan(struct sc_planner *p, const struct sc_logical *n, uint64_t count, double rows, struct sc_frag *ret) {
    const uint32_t stated = n->range.partitions, pieces = sc_range_morsels(count, stated);
    /* The scheduler counts tasks by the size of the "file", so that stands for the work. */
    const uint64_t tasks = sc_fanout_tasks(p, count, pieces);
    const uint64_t weight = SC_MAX(count * sizeof(int64_t), tasks > 1 ? tasks * SC_FILE_TASK_BYTES_MIN : 0);
    struct sc_option *options = SC_NEW_N(p->o.a, struct sc_option, 3);
    SC_TRY_ALLOC(options);
    SC_TRY(sc_physical_node(p, SC_OP_SCAN, n->out, n->n_out, NULL, 0, rows, ret));
    struct sc_scan *s = &ret->root->scan;
    *s = (struct sc_scan){.format = SC_STR("range"), .options = options, .n_options = 3, .table = ret->root->out, .name = SC_STR("range"), .n_partitions = pieces};
    const char *start = sc_arena_printf(p->o.a, "%" PRId64, n->range.start), *step = sc_arena_printf(p->o.a, "%" PRId64, n->range.step);
    SC_TRY_ALLOC(start && step ? start : NULL);
    options[0] = (struct sc_option){SC_STR("start"), sc_str_c(start)};
    options[1] = (struct sc_option){SC_STR("step"), sc_str_c(step)};
    options[2] = (struct sc_option){SC_STR(SC_DATASET_PARTITIONS), sc_str_c(sc_arena_printf(p->o.a, "%" PRIu32, stated))};
    SC_TRY_ALLOC(options[2].value.p);
    SC_TRY_ALLOC(s->columns = SC_NEW_N(p->o.a, uint32_t, SC_MAX(n->n_out, 1u)));
    SC_TRY_ALLOC(s->splits = SC_NEW_N(p->o.a, struct sc_split, pieces));
    for (uint32_t i = 0; i < pieces; i++) {
        uint64_t at = sc_range_morsel_start(count, stated, i), len = sc_range_morsel_start(count, stated, i + 1) - at;
        s->splits[s->n_splits++] = (struct sc_split){.path = SC_STR("range"), .off = at, .len = len, .rows = len, .file_size = weight, .number = i + 1};
    }
    ret->spread = SC_SPREAD_SPLITS;
    return NULL;
}

static struct sc_error *leaf(struct sc_planner *p, const struct sc_logical *n, double rows, struct sc_frag *ret) {
    if (n->op == SC_L_RELATION) return scan(p, n, rows, ret);
    const uint64_t count = n->op == SC_L_RANGE && !p->gang ? sc_range_count(n->range.start, n->range.end, n->range.step) : 0;
    const uint32_t pieces = count > 1 ? sc_range_morsels(count, n->range.partitions) : 1;
    if (count > RANGE_TASK_ROWS || (pieces > 1 && (p->spreads_ranges || sc_physical_choose(p, SC_CHOICE_LEAF, sc_fanout_tasks(p, count, pieces) > 1))))
        return range_scan(p, n, count, rows, ret);
    SC_TRY(sc_physical_node(p, n->op == SC_L_VALUES ? SC_OP_VALUES : SC_OP_RANGE, n->out, n->n_out, NULL, 0, rows, ret));
    if (n->op == SC_L_VALUES) {
        ret->root->values.rows = n->values.rows;
        ret->root->values.n_rows = n->values.n_rows;
    } else {
        ret->root->range.start = n->range.start;
        ret->root->range.end = n->range.end;
        ret->root->range.step = n->range.step;
        ret->root->range.partitions = n->range.partitions;
    }
    ret->spread = SC_SPREAD_FIXED;
    return sc_forced_leaf(p, n, ret);
}

/* ---- one input ---- */

/* An inner join takes the conditions right above it, behind its own: they see the same pairs, and may let it search by ranges. */
static struct sc_error *into_join(struct sc_planner *p, struct sc_plan *join, struct sc_exprs *preds) {
    struct sc_exprs all = {0};
    if ((join->op != SC_OP_JOIN && join->op != SC_OP_LOOP_JOIN) || join->join.type != SC_JOIN_INNER) return NULL;
    if (join->join.condition) SC_TRY_ALLOC(sc_opt_split(p->o.a, join->join.condition, &all) ? p : NULL);
    for (size_t i = 0; i < preds->n; i++) {
        if (!sc_expr_is_deterministic(preds->v[i])) return NULL;
        SC_TRY_ALLOC(sc_vec_push(p->o.a, &all, preds->v[i]));
    }
    SC_TRY_ALLOC(join->join.condition = sc_opt_join_bool(p->o.a, SC_F_AND, all.v, all.n));
    preds->n = 0;
    return sc_physical_choose_search(p, join);
}

/* A scan takes the conditions that cannot fail: it may check them in any order and on any rows. */
static struct sc_error *filter(struct sc_planner *p, const struct sc_logical *n, double rows, struct sc_frag *f) {
    struct sc_exprs in_scan = {0}, rest = {0};
    const struct sc_expr **bound;
    SC_TRY(sc_physical_bind_all(p, n->filter.preds, n->filter.n_preds, f, &bound));
    const bool may_sink = sc_logical_below_projections(n->children[0])->op != SC_L_BARRIER;
    bool scan_takes = may_sink && f->root->op == SC_OP_SCAN && !f->root->scan.n_filters && sc_optimizes(p->excluded, SC_OPTIMIZE_SCAN_FILTERS);
    for (uint32_t i = 0; i < n->filter.n_preds; i++) {
        const struct sc_expr *e = bound[i];
        scan_takes &= sc_expr_is_deterministic(e);
        SC_TRY_ALLOC(sc_vec_push(p->o.a, scan_takes && sc_expr_is_safe(e) ? &in_scan : &rest, e));
    }
    if (in_scan.n) {
        f->root->scan.filters = in_scan.v;
        f->root->scan.n_filters = (uint32_t)in_scan.n;
    }
    if (may_sink) SC_TRY(into_join(p, f->root, &rest));
    if (rest.n < n->filter.n_preds) {
        f->bytes *= rows / SC_MAX(f->rows, 1);
        f->root->est_rows = f->rows = rows;
    }
    if (rest.n == 0) return NULL;
    SC_TRY(over(p, SC_OP_FILTER, rows, f));
    f->root->filter.preds = rest.v;
    f->root->filter.n_preds = (uint32_t)rest.n;
    return NULL;
}

static struct sc_error *sort_keys(struct sc_planner *p, const struct sc_logical *n, const struct sc_frag *f, struct sc_sort_key **ret) {
    SC_TRY_ALLOC(*ret = SC_NEW_N(p->o.a, struct sc_sort_key, SC_MAX(n->sort.n_keys, 1u)));
    struct sc_hash_index by_id = {0};
    SC_TRY(index_columns(p, f, n->sort.n_keys, &by_id));
    for (uint32_t i = 0; i < n->sort.n_keys; i++) {
        (*ret)[i] = n->sort.keys[i];
        SC_TRY(bind_expr(p, n->sort.keys[i].expr, (struct bind){.f = f, .by_id = &by_id}, &(*ret)[i].expr));
    }
    return NULL;
}

/* Sends the rows to sort to even ranges of the first key, if statistics give its least and greatest value; else to one task. */
static struct sc_error *exchange_by_statistics(struct sc_planner *p, const struct sc_logical *n, struct sc_frag *f) {
    const struct sc_expr *first = n->sort.keys[0].expr;
    const struct sc_attr_stats *s = first->kind == SC_X_COLUMN ? sc_stats_attr(sc_stats_of(&p->o, n), first->col) : NULL;
    uint32_t parts = sc_exchange_parts(p, f->bytes);
    struct sc_sort_key *keys;
    bool range = s && s->has_range && s->min < s->max && isfinite(s->max - s->min) && first->type->id != SC_T_BOOLEAN; /* two values are none */
    if (!range || parts < 2 || !sc_physical_choose(p, SC_CHOICE_EVEN_RANGES, f->bytes > (double)p->settings.sizing.min_bytes))
        return sc_exchange_single(p, f);
    SC_TRY(sort_keys(p, n, f, &keys));
    double unit = first->type->id == SC_T_DECIMAL ? pow(10, first->type->scale) : 1; /* values are compared without their point */
    return sc_exchange_range(p, f, keys, n->sort.n_keys, s->min * unit, s->max * unit, parts);
}

/* Brings each row to the task of its range. The tasks then follow each other in the order, and so do their outputs for any reader. */
static struct sc_error *gather_sorted(struct sc_planner *p, const struct sc_logical *n, struct sc_frag *f) {
    const uint32_t n_usable = sc_division_usable_keys(n->sort.keys, n->sort.n_keys);
    struct sc_division d;
    if (n->sort.n_ranges > 1) {
        struct sc_sort_key *id = SC_NEW(p->o.a, struct sc_sort_key);
        SC_TRY_ALLOC(id);
        SC_TRY(sc_physical_bind(p, n->sort.range_id, f, NULL, &id->expr));
        return sc_exchange_range(p, f, id, 1, -0.5, n->sort.n_ranges - 0.5, n->sort.n_ranges);
    }
    SC_TRY(exchange_by_statistics(p, n, f));
    if (!n_usable || !sc_division_is_due(p, f, sc_division_threshold(p))) return NULL;
    SC_TRY(sc_division_begin(p, n->children[0], f, &d));
    SC_TRY(sc_division_by_ranges(&d, n->sort.keys, n_usable));
    SC_TRY(sc_division_finish(&d, d.leaf, f));
    return sc_physical_arrange(p, n->out, n->n_out, f);
}

/* `is_pinned`: its rows must be a single partition. */
static struct sc_error *sort(struct sc_planner *p, const struct sc_logical *n, bool is_pinned, struct sc_frag *f) {
    struct sc_sort_key *keys;
    bool local = n->sort.local || sc_plan_partition_count(f->root) == 1;
    if (!local && !sc_frag_is_one(f)) SC_TRY(is_pinned ? sc_exchange_single(p, f) : gather_sorted(p, n, f));
    SC_TRY(sort_keys(p, n, f, &keys));
    SC_TRY(over(p, SC_OP_SORT, f->rows, f));
    f->root->sort.keys = keys;
    f->root->sort.n_keys = n->sort.n_keys;
    return local ? sc_physical_sort_partitions(p->o.a, p->is_pinned, &f->root) : NULL;
}

/* The first rows of an order; several tasks each keep as many as could be wanted. */
static struct sc_error *top(struct sc_planner *p, const struct sc_logical *sorted, uint64_t limit, uint64_t offset, double rows, struct sc_frag *f) {
    struct sc_sort_key *keys;
    SC_TRY(sort_keys(p, sorted, f, &keys));
    for (bool last = sc_frag_is_one(f);; last = true) {
        SC_TRY(over(p, SC_OP_TOPN, last ? rows : SC_MIN(f->rows, (double)(limit + offset)), f));
        f->root->sort.keys = keys;
        f->root->sort.n_keys = sorted->sort.n_keys;
        f->root->sort.limit = last ? limit : limit + offset;
        f->root->sort.offset = last ? offset : 0;
        if (last) return NULL;
        SC_TRY(sc_exchange_single(p, f));
    }
}

/* Tasks read their partitions in order, but their rows arrive in any. */
static struct sc_error *gather_in_order(struct sc_planner *p, const struct sc_logical *n, bool bounded, double rows, struct sc_frag *f) {
    struct sc_sort_key *position;
    SC_TRY(sc_physical_append_position(p, n, f, &position));
    if (bounded) {
        SC_TRY(over(p, SC_OP_LIMIT, rows, f));
        f->root->limit.limit = n->limit.limit + n->limit.offset;
        f->root->limit.offset = 0;
    }
    SC_TRY(sc_exchange_single(p, f));
    SC_TRY(over(p, SC_OP_SORT, f->rows, f));
    f->root->sort.keys = position;
    f->root->sort.n_keys = 1;
    return sc_physical_arrange(p, n->out, n->n_out, f);
}

static struct sc_error *limit(struct sc_planner *p, const struct sc_logical *n, double rows, struct sc_frag *f) {
    uint64_t count = n->limit.limit, offset = n->limit.offset;
    bool bounded = count <= UINT64_MAX - 1 - offset;
    if (n->children[0]->op == SC_L_SORT && bounded && !(p->is_pinned && n->children[0]->sort.local) && sc_optimizes(p->excluded, SC_OPTIMIZE_TOP_N)) {
        p->is_pinned = false; /* the keys alone order the rows */
        SC_TRY(sc_physical_lower(p, n->children[0]->children[0], f));
        if (!n->children[0]->sort.local || !sc_plan_partition_count(f->root))
            return top(p, n->children[0], count, offset, rows, f);
        SC_TRY(sort(p, n->children[0], false, f));
    } else {
        SC_TRY(sc_physical_lower(p, n->children[0], f));
    }
    if (p->is_pinned && !sc_frag_is_one(f)) SC_TRY(gather_in_order(p, n, bounded, rows, f));
    if (!sc_frag_is_one(f)) {
        if (bounded) {
            SC_TRY(over(p, SC_OP_LIMIT, SC_MIN(f->rows, (double)(count + offset)), f));
            f->root->limit.limit = count + offset;
            f->root->limit.offset = 0;
        }
        SC_TRY(sc_exchange_single(p, f));
    }
    SC_TRY(over(p, SC_OP_LIMIT, rows, f));
    f->root->limit.limit = count;
    f->root->limit.offset = offset;
    return NULL;
}

static struct sc_error *generate(struct sc_planner *p, const struct sc_logical *n, double rows, struct sc_frag *f) {
    const struct sc_logical *child = n->children[0];
    struct sc_frag x = *f;
    const struct sc_expr *list;
    SC_TRY(sc_physical_arrange(p, child->out, child->n_out, f));
    SC_TRY(sc_physical_bind(p, n->generate.list, f, NULL, &list));
    x = *f;
    SC_TRY(sc_physical_node(p, SC_OP_GENERATE, n->out, n->n_out, &f->root, 1, rows, &x));
    x.root->generate.list = list;
    x.root->generate.outer = n->generate.outer;
    for (uint32_t i = 0; i < child->n_out; i++) x.root->out.fields[i].nullable = f->root->out.fields[i].nullable;
    *f = x;
    return NULL;
}

static struct sc_error *native(struct sc_planner *p, const struct sc_logical *n, double rows, struct sc_frag *f) {
    SC_TRY(sc_physical_arrange(p, n->children[0]->out, n->children[0]->n_out, f));
    f->n_keys = 0;
    struct sc_frag x = *f;
    SC_TRY(sc_physical_node(p, SC_OP_NATIVE, n->out, n->n_out, &f->root, 1, rows, &x));
    x.root->native = n->native;
    *f = x;
    return NULL;
}

/* As in Spark, each task runs the program on its own rows. It runs once even for constants: it may do anything. */
static struct sc_error *script(struct sc_planner *p, const struct sc_logical *n, double rows, struct sc_frag *f) {
    SC_TRY(sc_physical_arrange(p, n->children[0]->out, 1, f));
    struct sc_frag x = *f;
    x.spread = sc_frag_is_one(f) ? SC_SPREAD_ONE : f->spread;
    x.n_keys = 0;
    SC_TRY(sc_physical_node(p, SC_OP_SCRIPT, n->out, 1, &f->root, 1, rows, &x));
    x.root->script.words = n->script.words;
    x.root->script.n = n->script.n;
    x.root->script.files = n->script.files;
    x.root->script.n_files = n->script.n_files;
    *f = x;
    return NULL;
}

static struct sc_error *append_position(struct sc_planner *p, const struct sc_logical *n, struct sc_frag *f) {
    const struct sc_expr *position = sc_expr_call(p->o.a, SC_F_ROW_POSITION, sc_type_of(SC_T_LONG), NULL, 0);
    SC_TRY_ALLOC(position);
    SC_TRY(sc_opt_extend(&p->o, n->children[0], &position, &n->out[n->n_out - 1], 1, &n));
    return sc_physical_project(p, n->exprs.exprs, n->out, n->n_out, f);
}

/* ---- any node ---- */

static struct sc_error *lower_node(struct sc_planner *p, const struct sc_logical *n, bool is_pinned, struct sc_frag *ret) {
    double rows = sc_stats_rows(&p->o, n);
    *ret = (struct sc_frag){0};
    switch ((enum sc_logical_op)n->op) { /* no default: the compiler reports a missing operator */
    case SC_L_RELATION:
    case SC_L_VALUES:
    case SC_L_RANGE: break;
    case SC_L_FILTER:
        SC_TRY(sc_physical_lower(p, n->children[0], ret));
        return filter(p, n, rows, ret);
    case SC_L_PROJECT:
        SC_TRY(sc_physical_lower(p, n->children[0], ret));
        return sc_physical_project(p, n->exprs.exprs, n->out, n->n_out, ret);
    case SC_L_JOIN: return sc_physical_join(p, n, ret);
    case SC_L_AGGREGATE: return sc_physical_aggregate(p, n, ret);
    case SC_L_RECURSE: return sc_physical_recurse(p, n, rows, ret);
    case SC_L_ROUND: return sc_physical_round(p, n, rows, ret);
    case SC_L_EXPAND:
        SC_TRY(sc_physical_lower(p, n->children[0], ret));
        return expand(p, n, rows, ret);
    case SC_L_WINDOW: return sc_physical_window(p, n, ret);
    case SC_L_SORT:
        SC_TRY(sc_physical_lower(p, n->children[0], ret));
        return sort(p, n, is_pinned, ret);
    case SC_L_LIMIT: return limit(p, n, rows, ret);
    case SC_L_UNION: return sc_physical_union(p, n, rows, ret);
    case SC_L_GENERATE:
        SC_TRY(sc_physical_lower(p, n->children[0], ret));
        return generate(p, n, rows, ret);
    case SC_L_SCRIPT:
        SC_TRY(sc_physical_lower(p, n->children[0], ret));
        return script(p, n, rows, ret);
    case SC_L_NATIVE:
        SC_TRY(sc_physical_lower(p, n->children[0], ret));
        return native(p, n, rows, ret);
    case SC_L_PYTHON_MAP:
    case SC_L_PYTHON_EVAL: return sc_physical_python(p, n, rows, ret);
    case SC_L_REPARTITION: return sc_physical_repartition(p, n, ret);
    case SC_L_WATERMARK:
    case SC_L_DEDUPLICATE:
    case SC_L_STATEFUL: return sc_physical_stateful(p, n, rows, ret);
    case SC_L_PIN: return p->division ? sc_division_read(p, ret) : sc_physical_lower(p, n->children[0], ret);
    case SC_L_POSITION:
        SC_TRY(sc_physical_lower(p, n->children[0], ret));
        SC_TRY(append_position(p, n, ret));
        return is_pinned ? NULL : sc_forced_positions(p, ret);
    case SC_L_HINT: return sc_physical_hint(p, n, ret);
    case SC_L_BARRIER: return sc_physical_lower(p, n->children[0], ret);
    }
    return leaf(p, n, rows, ret);
}

/* An aggregate has corrected its own estimate, which grows less than its input. */
static struct sc_error *correct_estimate(struct sc_planner *p, const struct sc_logical *n, struct sc_frag *f) {
    if (f->correction <= 0)
        return NULL;
    double estimate = sc_stats_rows(&p->o, n);
    double rows = SC_MAX(estimate * f->correction, 1);
    if (n->op == SC_L_AGGREGATE || n->op == SC_L_LIMIT)
        rows = SC_MAX(f->rows, 1);
    f->bytes *= rows / SC_MAX(f->rows, 1);
    f->rows = rows;
    f->correction = rows / estimate;
    return NULL;
}

static void mark_source(struct sc_plan *n) {
    for (const struct sc_plan *source = sc_plan_morsel_source(n); n != source;) n = n->children[0];
    n->is_pinned = true;
}

struct sc_error *sc_physical_lower(struct sc_planner *p, const struct sc_logical *n, struct sc_frag *ret) {
    const struct sc_exchange_key parent = p->key;
    p->key = (struct sc_exchange_key){.node = ++p->n_lowered};
    p->n_columns += n->n_out;
    const bool is_pinned = p->is_pinned, spreads_ranges = p->spreads_ranges;
    p->spreads_ranges &= n->n_children != 1 || sc_logical_keeps_layout(n);
    p->spreads_ranges |= n->op == SC_L_PYTHON_MAP || n->op == SC_L_PYTHON_EVAL;
    const struct sc_fanout fanout = p->fanout;
    SC_TRY(sc_fanout_descend(p, n));
    if (n->n_children) p->is_pinned = sc_logical_pins_input(n, is_pinned);
    SC_TRY(lower_node(p, n, is_pinned, ret));
    p->is_pinned = is_pinned;
    p->spreads_ranges = spreads_ranges;
    p->fanout = fanout;
    if (is_pinned) mark_source(ret->root);
    p->key = parent;
    SC_TRY(sc_opt_take_error(&p->o));
    return correct_estimate(p, n, ret);
}

struct sc_error *sc_physical_draft(struct sc_planner *p, const struct sc_logical *plan) {
    struct sc_frag f;
    p->spreads_ranges = sc_logical_below_projections(plan)->op == SC_L_PIN;
    SC_TRY(sc_physical_lower(p, plan, &f));
    SC_TRY(sc_physical_arrange(p, plan->out, plan->n_out, &f));
    struct sc_schema out = {plan->n_out, SC_NEW_N(p->o.a, struct sc_field, SC_MAX(plan->n_out, 1u))};
    SC_TRY_ALLOC(out.fields);
    for (uint32_t i = 0; i < plan->n_out; i++) { /* operators that pass columns on have those of their input */
        out.fields[i] = f.root->out.fields[i];
        out.fields[i].name = plan->out[i].name;
    }
    f.root->out = out;
    return sc_exchange_result(p, &f);
}
