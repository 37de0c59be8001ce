#include "adaptive.h"
#include "code.h"
#include "methods.h"

#include <xxhash.h>

static void put_exprs(struct sc_buf *b, const struct sc_expr *const *v, uint32_t n) {
    sc_put_varint(b, n);
    for (uint32_t i = 0; i < n; i++) sc_expr_encode(b, v[i]);
}

static void put_keys(struct sc_buf *b, const struct sc_sort_key *v, uint32_t n) {
    sc_put_varint(b, n);
    for (uint32_t i = 0; i < n; i++) {
        sc_put_u8(b, (uint8_t)(v[i].desc | v[i].nulls_last << 1));
        sc_expr_encode(b, v[i].expr);
    }
}

static void put_options(struct sc_buf *b, const struct sc_option *v, uint32_t n) {
    sc_put_varint(b, n);
    for (uint32_t i = 0; i < n; i++) {
        sc_put_str(b, v[i].key);
        sc_put_str(b, v[i].value);
    }
}

void sc_scan_hints_encode(struct sc_buf *b, const struct sc_scan_hints *h) {
    put_options(b, h->defaults, h->n_defaults);
    sc_put_varint(b, h->n_ids);
    for (uint32_t i = 0; i < h->n_ids; i++) sc_put_svarint(b, h->ids[i]);
    sc_put_varint(b, h->n_lengths);
    for (uint32_t i = 0; i < h->n_lengths; i++) sc_put_u32(b, h->lengths[i]);
    sc_put_u32(b, h->width);
    sc_put_u8(b, (uint8_t)(h->has_width | h->has_namesakes << 1 | h->is_snapshot << 2 | h->is_external << 3));
    sc_put_str(b, h->mapping);
    sc_put_str(b, h->system_zone);
    sc_put_str(b, h->inferred_format);
    sc_put_str(b, h->external_filters);
    sc_put_str(b, h->external_query);
    sc_put_u8(b, h->detected.flags);
    sc_put_str(b, h->detected.skip_lines);
    sc_put_varint(b, h->detected.n_styles);
    for (uint32_t i = 0; i < h->detected.n_styles; i++) {
        sc_put_str(b, h->detected.styles[i].column);
        sc_put_u8(b, h->detected.styles[i].style);
    }
}

static void put_scan(struct sc_buf *b, const struct sc_scan *s, bool splits) {
    sc_put_str(b, s->name);
    sc_put_str(b, s->format);
    put_options(b, s->options, s->n_options);
    sc_scan_hints_encode(b, &s->hints);
    sc_schema_encode(b, &s->table);
    for (uint32_t i = 0; i < s->table.n; i++) sc_put_varint(b, s->columns[i]);
    put_exprs(b, s->filters, s->n_filters);
    sc_put_varint(b, s->range_key);
    sc_put_varint(b, splits ? s->n_splits : 0);
    for (uint32_t i = 0; splits && i < s->n_splits; i++) sc_split_encode(b, &s->splits[i]);
}

/* Rows as literals, which know how to write every type. */
static void put_values(struct sc_buf *b, const struct sc_plan *n) {
    sc_put_varint(b, n->values.n_rows);
    for (uint64_t r = 0; r < n->values.n_rows; r++) {
        for (uint32_t c = 0; c < n->out.n; c++) {
            const struct sc_type *t = n->out.fields[c].type;
            sc_expr_encode(b, &(struct sc_expr){.kind = SC_X_LITERAL, .phys = (uint8_t)sc_phys_of(t), .type = t, .value = &n->values.rows[r][c],
                                                .nullable = n->values.rows[r][c].null});
        }
    }
}

static void put_join(struct sc_buf *b, const struct sc_plan *n) {
    sc_put_u8(b, n->join.type);
    sc_put_u8(b, (uint8_t)(n->join.null_aware | (n->join.condition != NULL) << 1 | n->join.filter_only << 2 | (n->join.searches != 0) << 3));
    if (n->join.searches) sc_put_u32(b, n->join.searches);
    sc_put_varint(b, n->join.n_keys);
    for (uint32_t i = 0; i < n->join.n_keys; i++) {
        sc_put_u8(b, n->join.null_safe && n->join.null_safe[i]);
        sc_expr_encode(b, n->join.left_keys[i]);
        sc_expr_encode(b, n->join.right_keys[i]);
    }
    if (n->join.condition) sc_expr_encode(b, n->join.condition);
}

static void put_window(struct sc_buf *b, const struct sc_plan *n) {
    put_exprs(b, n->window.partition, n->window.n_partition);
    put_keys(b, n->window.order, n->window.n_order);
    sc_put_varint(b, n->window.most);
    sc_put_varint(b, n->window.n_fns);
    for (uint32_t i = 0; i < n->window.n_fns; i++) {
        const struct sc_window_fn *f = &n->window.fns[i];
        sc_put_u8(b, (uint8_t)(f->frame.rows | f->ignore_nulls << 1 | (f->bounds[0] != NULL) << 2 | (f->bounds[1] != NULL) << 3));
        sc_put_u8(b, f->algorithm);
        sc_put_u8(b, f->frame.start);
        sc_put_u8(b, f->frame.end);
        sc_put_svarint(b, f->frame.start_rows);
        sc_put_svarint(b, f->frame.end_rows);
        sc_expr_encode(b, f->call);
        for (int k = 0; k < 2; k++)
            if (f->bounds[k]) sc_expr_encode(b, f->bounds[k]);
    }
}

static void put_writer_hints(struct sc_buf *b, const struct sc_writer_hints *h) {
    sc_put_str(b, h->declared_schema);
    sc_put_str(b, h->data_file_schema);
    sc_put_str(b, h->data_file_mapping);
    sc_put_str(b, h->system_zone);
    sc_put_u8(b, h->shreds_variants);
    sc_put_varint(b, h->n_defaulted);
    for (uint32_t i = 0; i < h->n_defaulted; i++) sc_put_str(b, h->defaulted[i]);
}

static void put_write(struct sc_buf *b, const struct sc_write *w) {
    sc_put_str(b, w->folder);
    sc_put_str(b, w->format);
    put_options(b, w->options, w->n_options);
    sc_put_varint(b, w->n_partition);
    sc_put_u8(b, w->buckets);
    sc_put_varint(b, w->max_rows);
    sc_put_u8(b, w->durable);
    sc_put_str(b, w->table);
    sc_put_str(b, w->suffix);
    put_options(b, w->locations, w->n_locations);
    sc_put_u8(b, w->is_direct);
    sc_put_str(b, w->label);
    put_writer_hints(b, &w->hints);
}

struct encode {
    struct sc_buf *b;
    bool splits;
    bool bare; /* for comparison: without what does not change the rows */
};

static void put_schema(struct encode *to, const struct sc_schema *s) {
    if (!to->bare) {
        sc_schema_encode(to->b, s);
        return;
    }
    sc_put_varint(to->b, s->n);
    for (uint32_t i = 0; i < s->n; i++) sc_type_encode(to->b, s->fields[i].type);
}

static void put_node(struct encode *to, const struct sc_plan *n) {
    struct sc_buf *b = to->b;
    bool splits = to->splits;
    sc_put_u8(b, n->op);
    if (!to->bare) {
        sc_put_varint(b, n->id);
        sc_put_u8(b, n->is_pinned);
        sc_put_f64(b, n->est_rows);
    }
    put_schema(to, &n->out);
    sc_put_varint(b, n->n_children);
    switch (n->op) {
    case SC_OP_SCAN: put_scan(b, &n->scan, splits); break;
    case SC_OP_VALUES: put_values(b, n); break;
    case SC_OP_RANGE:
        sc_put_svarint(b, n->range.start);
        sc_put_svarint(b, n->range.end);
        sc_put_svarint(b, n->range.step);
        sc_put_u32(b, n->range.partitions);
        break;
    case SC_OP_READ:
        sc_put_varint(b, n->read.stage);
        sc_put_u8(b, n->read.whole);
        break;
    case SC_OP_FILTER: put_exprs(b, n->filter.preds, n->filter.n_preds); break;
    case SC_OP_RECURSE:
        sc_put_svarint(b, n->recurse.levels);
        sc_put_svarint(b, n->recurse.rows);
        sc_put_varint(b, n->recurse.number);
        to->splits = true; /* it runs all of it in one place */
        break;
    case SC_OP_EXPAND:
        sc_put_varint(b, n->expand.n_sets);
        put_exprs(b, n->expand.exprs, n->out.n * n->expand.n_sets);
        break;
    case SC_OP_PROJECT: put_exprs(b, n->project.exprs, n->out.n); break;
    case SC_OP_JOIN:
    case SC_OP_LOOP_JOIN: put_join(b, n); break;
    case SC_OP_AGGREGATE:
        sc_put_u8(b, n->agg.phase);
        put_exprs(b, n->agg.groups, n->agg.n_groups);
        put_exprs(b, n->agg.aggs, n->agg.n_aggs);
        break;
    case SC_OP_SORT:
    case SC_OP_TOPN:
        put_keys(b, n->sort.keys, n->sort.n_keys);
        sc_put_varint(b, n->sort.limit);
        sc_put_varint(b, n->sort.offset);
        break;
    case SC_OP_WINDOW: put_window(b, n); break;
    case SC_OP_LIMIT:
        sc_put_varint(b, n->limit.limit);
        sc_put_varint(b, n->limit.offset);
        break;
    case SC_OP_WRITE: put_write(b, &n->write); break;
    default:
        if (sc_op_methods(n))
            sc_op_methods(n)->encode(n, b);
    }
    for (uint32_t i = 0; i < n->n_children; i++) put_node(to, n->children[i]);
    to->splits = splits;
}

struct sc_error *sc_stage_digest(const struct sc_stage *s, unsigned char ret[SC_STAGE_DIGEST_BYTES]) {
    struct sc_buf b = {0};
    sc_put_u8(&b, s->output);
    sc_put_varint(&b, s->n_partitions);
    put_exprs(&b, s->keys, s->n_keys);
    put_keys(&b, s->sort, s->n_sort);
    put_node(&(struct encode){.b = &b, .splits = true, .bare = true}, s->root);
    bool failed = b.failed;
    XXH128_hash_t hash = XXH3_128bits(b.p, b.n);
    memcpy(ret, &hash, SC_STAGE_DIGEST_BYTES);
    sc_buf_free(&b);
    return failed ? sc_error_no_memory() : NULL;
}

/* Those of computed values have been checked by the analyzer. */
static struct sc_error *check_leaf_types(const struct sc_plan *n) {
    for (uint32_t i = 0; i < n->n_children; i++) SC_TRY(check_leaf_types(n->children[i]));
    for (uint32_t i = 0; !n->n_children && i < n->out.n; i++) SC_TRY(sc_type_check_depth(n->out.fields[i].type));
    return NULL;
}

struct sc_error *sc_stage_encode(struct sc_buf *b, const struct sc_stage *s) {
    SC_TRY(check_leaf_types(s->root));
    size_t start = b->n;
    sc_put_bytes(b, SC_PLAN_MAGIC, 4);
    sc_put_u32(b, SC_PLAN_VERSION);
    sc_put_u32(b, 0);
    sc_put_u64(b, 0);
    sc_put_varint(b, s->id);
    sc_put_u8(b, s->output);
    sc_put_varint(b, s->n_partitions);
    sc_put_u8(b, (uint8_t)((s->determinate ? SC_STAGE_DETERMINATE : 0) | (s->gang ? SC_STAGE_GANG : 0)));
    sc_put_varint(b, s->excluded);
    put_exprs(b, s->keys, s->n_keys);
    put_keys(b, s->sort, s->n_sort);
    put_node(&(struct encode){.b = b, .splits = s->gang}, s->root);
    if (b->failed) return sc_error_no_memory();
    size_t n = b->n - start - SC_PLAN_HEAD;
    if (n > UINT32_MAX) return SC_ERR(UNSUPPORTED_FEATURE, {"feature", "plans larger than 4 GiB"});
    struct sc_buf head = {0}; /* the places left above */
    sc_put_u32(&head, (uint32_t)n);
    sc_put_u64(&head, XXH3_64bits(b->p + start + SC_PLAN_HEAD, n));
    if (!head.failed) memcpy(b->p + start + 8, head.p, head.n);
    bool failed = head.failed;
    sc_buf_free(&head);
    return failed ? sc_error_no_memory() : NULL;
}
