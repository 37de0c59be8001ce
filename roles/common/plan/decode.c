/* Reads a stage from bytes that may be anything. Counts size memory only when so many things can follow. */
#include "code.h"
#include "methods.h"
#include "roles/common/serde/csv/style.h"

#include <xxhash.h>

/* Rows of a table without columns. */
#define VALUES_EMPTY_MAX 65536u

struct decode {
    struct sc_arena *a;
    struct sc_reader r;
    uint32_t nodes; /* read */
    bool no_memory;
};

/* Passes an allocation on; remembers that it failed. */
static void *got(struct decode *d, void *p) {
    if (!p) d->no_memory = true;
    return p;
}

static bool get_exprs(struct decode *d, const struct sc_expr ***ret, uint32_t *ret_n) {
    size_t n = sc_get_count(&d->r, 5);
    if (n > UINT32_MAX || !(*ret = got(d, SC_NEW_N(d->a, const struct sc_expr *, n)))) return false;
    for (size_t i = 0; i < n; i++)
        if (!((*ret)[i] = sc_expr_decode(d->a, &d->r))) return false;
    *ret_n = (uint32_t)n;
    return !d->r.failed;
}

static bool get_keys(struct decode *d, struct sc_sort_key **ret, uint32_t *ret_n) {
    size_t n = sc_get_count(&d->r, 6);
    if (n > UINT16_MAX || !(*ret = got(d, SC_NEW_N(d->a, struct sc_sort_key, n)))) return false;
    for (size_t i = 0; i < n; i++) {
        unsigned flags = sc_get_u8(&d->r);
        (*ret)[i] = (struct sc_sort_key){sc_expr_decode(d->a, &d->r), flags & 1, flags & 2};
        if (!(*ret)[i].expr) return false;
    }
    *ret_n = (uint32_t)n;
    return !d->r.failed;
}

static bool get_text(struct decode *d, struct sc_str *ret) {
    *ret = sc_arena_str(d->a, sc_get_str(&d->r));
    return got(d, (void *)ret->p) && !d->r.failed;
}

static bool get_options(struct decode *d, struct sc_option **ret, uint32_t *ret_n) {
    size_t n = sc_get_count(&d->r, 2);
    if (n > UINT16_MAX || !(*ret = got(d, SC_NEW_N(d->a, struct sc_option, n)))) return false;
    for (*ret_n = 0; *ret_n < n; ++*ret_n)
        if (!get_text(d, &(*ret)[*ret_n].key) || !get_text(d, &(*ret)[*ret_n].value)) return false;
    return true;
}

static bool get_writer_hints(struct decode *d, struct sc_writer_hints *h) {
    if (!get_text(d, &h->declared_schema) || !get_text(d, &h->data_file_schema) || !get_text(d, &h->data_file_mapping) ||
        !get_text(d, &h->system_zone))
        return false;
    h->shreds_variants = sc_get_u8(&d->r) != 0;
    size_t n = sc_get_count(&d->r, 1);
    if (n > UINT32_MAX || !(h->defaulted = got(d, SC_NEW_N(d->a, struct sc_str, n)))) return false;
    for (; h->n_defaulted < n; h->n_defaulted++)
        if (!get_text(d, &h->defaulted[h->n_defaulted])) return false;
    return !d->r.failed;
}

static bool get_write(struct decode *d, struct sc_write *w) {
    if (!get_text(d, &w->folder) || !get_text(d, &w->format) || !get_options(d, &w->options, &w->n_options)) return false;
    uint64_t n = sc_get_varint(&d->r);
    w->n_partition = (uint32_t)SC_MIN(n, (uint64_t)UINT32_MAX); /* too many for any input */
    w->buckets = sc_get_u8(&d->r) != 0;
    w->max_rows = sc_get_varint(&d->r);
    w->durable = sc_get_u8(&d->r);
    if (!get_text(d, &w->table) || !get_text(d, &w->suffix) || !get_options(d, &w->locations, &w->n_locations)) return false;
    w->is_direct = sc_get_u8(&d->r) != 0;
    return get_text(d, &w->label) && get_writer_hints(d, &w->hints);
}

static bool get_detected(struct decode *d, struct sc_detected *x) {
    x->flags = sc_get_u8(&d->r);
    if (x->flags > SC_DETECTED_ALL || !get_text(d, &x->skip_lines)) return false;
    if (x->skip_lines.n && !sc_str_ends(x->skip_lines, SC_STR("\n"))) return false;
    size_t n = sc_get_count(&d->r, 2);
    if (n > UINT32_MAX || !(x->styles = got(d, SC_NEW_N(d->a, struct sc_detected_style, n)))) return false;
    for (; x->n_styles < n; x->n_styles++) {
        struct sc_detected_style *s = &x->styles[x->n_styles];
        if (!get_text(d, &s->column) || (s->style = sc_get_u8(&d->r)) > SC_STYLE_LAST) return false;
    }
    return !d->r.failed;
}

static bool get_scan_hints(struct decode *d, struct sc_scan_hints *h) {
    if (!get_options(d, &h->defaults, &h->n_defaults)) return false;
    size_t n = sc_get_count(&d->r, 1);
    if (n > UINT32_MAX || !(h->ids = got(d, SC_NEW_N(d->a, int64_t, n)))) return false;
    while (h->n_ids < n) h->ids[h->n_ids++] = sc_get_svarint(&d->r);
    n = sc_get_count(&d->r, sizeof *h->lengths);
    if (n > UINT32_MAX || !(h->lengths = got(d, SC_NEW_N(d->a, uint32_t, n)))) return false;
    while (h->n_lengths < n)
        if ((h->lengths[h->n_lengths++] = sc_get_u32(&d->r)) > INT32_MAX) return false;
    h->width = sc_get_u32(&d->r);
    const unsigned flags = sc_get_u8(&d->r);
    h->has_width = flags & 1;
    h->has_namesakes = flags & 2;
    h->is_snapshot = flags & 4;
    h->is_external = flags & 8;
    return flags < 16 && h->width <= INT32_MAX && get_text(d, &h->mapping) && get_text(d, &h->system_zone) &&
           get_text(d, &h->inferred_format) && get_text(d, &h->external_filters) && get_text(d, &h->external_query) &&
           get_detected(d, &h->detected);
}

static bool get_scan(struct decode *d, struct sc_scan *s) {
    size_t n;
    if (!get_text(d, &s->name) || !get_text(d, &s->format) || !get_options(d, &s->options, &s->n_options)) return false;
    if (!get_scan_hints(d, &s->hints)) return false;
    if (!sc_schema_decode(d->a, &d->r, &s->table) || !(s->columns = got(d, SC_NEW_N(d->a, uint32_t, s->table.n)))) return false;
    for (uint32_t i = 0; i < s->table.n; i++) {
        uint64_t c = sc_get_varint(&d->r);
        if (c > UINT32_MAX) return false;
        s->columns[i] = (uint32_t)c;
    }
    if (!get_exprs(d, &s->filters, &s->n_filters)) return false;
    uint64_t range_key = sc_get_varint(&d->r);
    if (range_key > s->table.n)
        return false;
    s->range_key = (uint32_t)range_key;
    n = sc_get_count(&d->r, 7);
    if (n > UINT32_MAX || !(s->splits = got(d, SC_NEW_N(d->a, struct sc_split, n)))) return false;
    for (; s->n_splits < n; s->n_splits++)
        if (!sc_split_decode(d->a, &d->r, &s->splits[s->n_splits])) return false;
    return !d->r.failed;
}

static bool get_values(struct decode *d, struct sc_plan *x) {
    if (x->out.n == 0) { /* rows without columns take no bytes: their number is only bounded by what a query writes down */
        x->values.n_rows = sc_get_varint(&d->r);
        if (x->values.n_rows > VALUES_EMPTY_MAX) return false;
    } else {
        x->values.n_rows = sc_get_count(&d->r, (size_t)5 * x->out.n);
    }
    x->values.rows = got(d, SC_NEW_N(d->a, const struct sc_value *, x->values.n_rows));
    struct sc_arena *cell = got(d, sc_arena_child(d->a)); /* only its value stays */
    if (!x->values.rows || !cell) return false;
    for (uint64_t r = 0; r < x->values.n_rows; r++) {
        struct sc_value *row = got(d, SC_NEW_N(d->a, struct sc_value, x->out.n));
        if (!row) return false;
        for (uint32_t c = 0; c < x->out.n; c++) {
            sc_arena_reset(cell);
            const struct sc_expr *e = sc_expr_decode(cell, &d->r);
            const struct sc_type *t = x->out.fields[c].type;
            if (!e || e->kind != SC_X_LITERAL || e->phys != sc_phys_of(t) || !sc_type_eq(e->type, t)) return false;
            if (!got(d, sc_value_copy(d->a, t, e->value, &row[c]) ? row : NULL)) return false;
        }
        x->values.rows[r] = row;
    }
    sc_arena_free(cell);
    return true;
}

static bool get_join(struct decode *d, struct sc_plan *x) {
    x->join.type = sc_get_u8(&d->r);
    unsigned flags = sc_get_u8(&d->r);
    x->join.null_aware = flags & 1;
    x->join.filter_only = flags & 4;
    x->join.searches = flags & 8 ? sc_get_u32(&d->r) : 0;
    size_t n = sc_get_count(&d->r, 11);
    if (x->join.type >= SC_JOIN_TYPE_COUNT || n > UINT16_MAX) return false;
    x->join.left_keys = got(d, SC_NEW_N(d->a, const struct sc_expr *, n));
    x->join.right_keys = got(d, SC_NEW_N(d->a, const struct sc_expr *, n));
    bool *null_safe = got(d, SC_NEW_N(d->a, bool, n));
    if (!x->join.left_keys || !x->join.right_keys || !null_safe) return false;
    for (; x->join.n_keys < n; x->join.n_keys++) {
        null_safe[x->join.n_keys] = sc_get_u8(&d->r) != 0;
        if (null_safe[x->join.n_keys]) x->join.null_safe = null_safe; /* NULL lets joins address rows by the key itself */
        if (!(x->join.left_keys[x->join.n_keys] = sc_expr_decode(d->a, &d->r))) return false;
        if (!(x->join.right_keys[x->join.n_keys] = sc_expr_decode(d->a, &d->r))) return false;
    }
    return !(flags & 2) || (x->join.condition = sc_expr_decode(d->a, &d->r));
}

static bool get_window(struct decode *d, struct sc_plan *x) {
    if (!get_exprs(d, &x->window.partition, &x->window.n_partition) || !get_keys(d, &x->window.order, &x->window.n_order)) return false;
    x->window.most = sc_get_varint(&d->r);
    size_t n = sc_get_count(&d->r, 10);
    if (n > UINT16_MAX || !(x->window.fns = got(d, SC_NEW_N(d->a, struct sc_window_fn, n)))) return false;
    for (; x->window.n_fns < n; x->window.n_fns++) {
        struct sc_window_fn *f = &x->window.fns[x->window.n_fns];
        unsigned flags = sc_get_u8(&d->r);
        f->ignore_nulls = flags & 2;
        f->algorithm = sc_get_u8(&d->r);
        f->frame = (struct sc_frame_spec){.rows = flags & 1, .start = sc_get_u8(&d->r)};
        f->frame.end = sc_get_u8(&d->r);
        f->frame.start_rows = sc_get_svarint(&d->r);
        f->frame.end_rows = sc_get_svarint(&d->r);
        if (!(f->call = sc_expr_decode(d->a, &d->r))) return false;
        for (int k = 0; k < 2; k++)
            if (flags & 4u << k && !(f->bounds[k] = sc_expr_decode(d->a, &d->r))) return false;
    }
    return !d->r.failed;
}

static bool get_details(struct decode *d, struct sc_plan *x) {
    struct sc_reader *r = &d->r;
    uint32_t n;
    uint64_t stage;
    switch (x->op) {
    case SC_OP_SCAN: return get_scan(d, &x->scan);
    case SC_OP_VALUES: return get_values(d, x);
    case SC_OP_RANGE:
        x->range.start = sc_get_svarint(r);
        x->range.end = sc_get_svarint(r);
        x->range.step = sc_get_svarint(r);
        x->range.partitions = sc_get_u32(r);
        return !r->failed && x->range.partitions <= SC_REPARTITION_MAX;
    case SC_OP_READ:
        stage = sc_get_varint(r);
        x->read.stage = (uint32_t)stage;
        x->read.whole = sc_get_u8(r) != 0;
        return !r->failed && stage <= UINT32_MAX;
    case SC_OP_FILTER: return get_exprs(d, &x->filter.preds, &x->filter.n_preds);
    case SC_OP_RECURSE:
        x->recurse.levels = sc_get_svarint(r);
        x->recurse.rows = sc_get_svarint(r);
        x->recurse.number = (uint32_t)sc_get_varint(r);
        return !r->failed;
    case SC_OP_EXPAND: {
        uint64_t sets = sc_get_varint(r);
        if (sets > UINT16_MAX || !get_exprs(d, &x->expand.exprs, &n)) return false;
        x->expand.n_sets = (uint32_t)sets;
        return sets > 0 && (uint64_t)n == sets * x->out.n;
    }
    case SC_OP_PROJECT: return get_exprs(d, &x->project.exprs, &n) && n == x->out.n;
    case SC_OP_JOIN:
    case SC_OP_LOOP_JOIN: return get_join(d, x);
    case SC_OP_AGGREGATE:
        x->agg.phase = sc_get_u8(r);
        return get_exprs(d, &x->agg.groups, &x->agg.n_groups) && get_exprs(d, &x->agg.aggs, &x->agg.n_aggs);
    case SC_OP_SORT:
    case SC_OP_TOPN:
        if (!get_keys(d, &x->sort.keys, &x->sort.n_keys)) return false;
        x->sort.limit = sc_get_varint(r);
        x->sort.offset = sc_get_varint(r);
        return !r->failed;
    case SC_OP_WINDOW: return get_window(d, x);
    case SC_OP_LIMIT:
        x->limit.limit = sc_get_varint(r);
        x->limit.offset = sc_get_varint(r);
        return !r->failed;
    case SC_OP_WRITE: return get_write(d, &x->write);
    default:
        if (sc_op_methods(x) && !sc_op_methods(x)->decode(x, d->a, r))
            d->no_memory = true;
        return !d->no_memory && !r->failed;
    }
}

static struct sc_plan *get_node(struct decode *d, uint32_t depth) {
    unsigned op = sc_get_u8(&d->r);
    struct sc_plan *x = depth && ++d->nodes <= SC_PLAN_NODES_MAX ? got(d, SC_NEW(d->a, struct sc_plan)) : NULL;
    if (!x) return NULL;
    x->op = (uint8_t)op;
    uint64_t id = sc_get_varint(&d->r);
    x->is_pinned = sc_get_u8(&d->r);
    x->est_rows = sc_get_f64(&d->r);
    if (x->op >= SC_OP_COUNT || id >= SC_PLAN_NODES_MAX || !sc_schema_decode(d->a, &d->r, &x->out)) return NULL;
    x->id = (uint32_t)id;
    size_t n = sc_get_count(&d->r, 1);
    int wanted = sc_op_children((enum sc_op)x->op);
    if (wanted >= 0 ? n != (size_t)wanted : n == 0) return NULL;
    if (!get_details(d, x) || !(x->children = got(d, SC_NEW_N(d->a, struct sc_plan *, n)))) return NULL;
    for (; x->n_children < n; x->n_children++)
        if (!(x->children[x->n_children] = get_node(d, depth - 1))) return NULL;
    return x;
}

static bool get_stage(struct decode *d, struct sc_stage *s) {
    uint64_t id = sc_get_varint(&d->r);
    s->output = sc_get_u8(&d->r);
    uint64_t parts = sc_get_varint(&d->r);
    unsigned flags = sc_get_u8(&d->r);
    if (d->r.failed || id > UINT32_MAX || parts > SC_PLAN_PARTS_MAX) return false;
    s->id = (uint32_t)id;
    s->n_partitions = (uint32_t)parts;
    s->determinate = flags & SC_STAGE_DETERMINATE;
    s->gang = flags & SC_STAGE_GANG;
    s->excluded = (uint32_t)sc_get_varint(&d->r);
    return get_exprs(d, &s->keys, &s->n_keys) && get_keys(d, &s->sort, &s->n_sort) && (s->root = get_node(d, SC_PLAN_DEPTH_MAX)) && sc_get_left(&d->r) == 0;
}

static struct sc_error *bad(const char *reason) { return SC_ERR(PROTOCOL, {"peer", "the driver"}, {"reason", reason}); }

struct sc_error *sc_stage_decode(struct sc_arena *a, const void *p, size_t n, struct sc_stage **ret) {
    struct decode d = {.a = a, .r = sc_reader(p, n)};
    const unsigned char *magic = sc_get_bytes(&d.r, 4);
    uint32_t version = sc_get_u32(&d.r), length = sc_get_u32(&d.r);
    uint64_t sum = sc_get_u64(&d.r);
    if (d.r.failed || memcmp(magic, SC_PLAN_MAGIC, 4) != 0) return bad("the data is not a serialized plan");
    if (version != SC_PLAN_VERSION) return bad(SC_F("the plan has version %u, but this executor supports version %u", version, SC_PLAN_VERSION));
    if (length != sc_get_left(&d.r)) return bad("the plan is truncated or has trailing bytes");
    if (sum != XXH3_64bits(d.r.p, length)) return bad("the plan's checksum is wrong");
    struct sc_stage *s = SC_NEW(a, struct sc_stage);
    SC_TRY_ALLOC(s);
    if (!get_stage(&d, s)) return d.no_memory ? sc_error_no_memory() : bad("the plan is malformed");
    const char *why = sc_stage_check(s);
    if (why) return bad(why);
    *ret = s;
    return NULL;
}
