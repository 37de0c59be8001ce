/* Scanning stripes: matching a file's columns, and the operations of ../../columnar/windows.h. */
#include "reader.h"

#include "base/remote.h"
#include "base/vec.h"
#include "roles/common/formats/orc/codec/varints.h"
#include "roles/common/formats/orc/meta/statistics.h"
#include "roles/common/formats/orc/write/writer.h"
#include "roles/common/formats/snapshot/split_entry.h"
#include "roles/common/serde/forms.h"
#include "row_groups.h"

#define HELD_MAX 8u                      /* chunks that one column keeps for the strings of a batch */
#define BATCH_BYTES ((uint64_t)32 << 20) /* batches of large values have fewer rows */

struct reader {
    struct sc_scan_reader base;
    struct sc_scan_windows w;
    uint32_t batch_rows; /* at most; w.batch_rows is that of the current file */
    struct sc_table_file *file;
    struct sc_orc_context context;
    struct sc_orc_column *columns; /* one for each of the scan's */
    struct sc_arena file_mem, spans_mem;
    struct sc_row_span left; /* rows of the file that the split has after the current stripe */
    struct sc_split_entry split;
};

static struct reader *reader_of(struct sc_scan_reader *r) {
    return SC_CONTAINER_OF(r, struct reader, base);
}

static struct reader *owner_of(struct sc_scan_windows *w) {
    return SC_CONTAINER_OF(w, struct reader, w);
}

/* ---- files ---- */

static bool is_transactional(const struct sc_type *row) {
    return row->n_fields == 6 && sc_str_ieqc(row->fields[1].name, "originalTransaction") &&
           sc_str_ieqc(row->fields[5].name, "row");
}

/* *ret is the number of the file's columns if it has no such column. */
static struct sc_error *find_column(const struct reader *r, uint32_t i, bool is_positional, uint32_t *ret) {
    const struct sc_scan *scan = r->w.scan;
    const struct sc_type *row = sc_orc_tail_of(&r->context.stripe)->nodes->type;
    const uint32_t ordinal = scan->columns ? scan->columns[i] : i;
    *ret = SC_MIN(ordinal, row->n_fields);
    if (r->w.cols[i].mapping)
        *ret = sc_orc_find_mapped(&r->context, sc_orc_tail_of(&r->context.stripe)->nodes, r->w.cols[i].mapping);
    if (is_positional || r->w.cols[i].mapping)
        return NULL;
    SC_TRY(sc_find_file_field(r->file->path, row->fields, row->n_fields, scan->table.fields[i].name, ordinal,
                              r->context.has_namesakes, ret));
    if (*ret == row->n_fields && is_transactional(row))
        return sc_file_unsupported(r->file->path,
                                   "Hive's ACID format (copy the table in Hive to one that is not transactional)");
    return NULL;
}

static struct sc_error *check_width(const struct reader *r) {
    const struct sc_scan_hints *hints = &r->w.scan->hints;
    const uint32_t n = sc_orc_tail_of(&r->context.stripe)->nodes->n_children;
    if (!hints->has_width || n <= hints->width)
        return NULL;
    return sc_file_unsupported(r->file->path, SC_F("%u columns that are matched by position, and the table has only %u "
                                                   "(specify all of them)",
                                                   n, hints->width));
}

/* What the statistics know of the columns that runtime filters look at may help those before any row is read. */
static void tell_row_filters(const struct reader *r, const struct sc_orc_tail *t) {
    for (uint32_t i = 0; i < r->w.env.n_row_filters; i++) {
        const struct sc_row_filter *f = r->w.env.row_filters[i];
        const struct sc_orc_column *c = &r->columns[f->col];
        for (uint32_t k = 0; f->learn && sc_orc_column_is_flat(c) && k < t->n_stripes; k++) {
            const struct sc_orc_stripe_info *s = &t->stripes[k];
            const struct sc_col_stats stats =
                sc_orc_column_statistics(c, sc_orc_statistics_of(&s->statistics, c->id), s->rows);
            f->learn(f, &stats, s->rows);
        }
    }
}

static struct sc_error *bind_columns(struct reader *r) {
    const struct sc_scan *scan = r->w.scan;
    const struct sc_orc_tail *t = r->file->meta;
    const bool is_positional = !r->w.mapping && sc_orc_is_positional(t, scan->options, scan->n_options);
    uint64_t row_bytes = 1, large_bytes = 1;
    if (is_positional)
        SC_TRY(check_width(r));
    r->context.has_namesakes = r->w.scan->hints.has_namesakes;
    SC_TRY(sc_column_mapping_lookup(r->w.mapping, r->file->path, t->has_field_ids, &r->context.lookup));
    for (uint32_t i = 0; i < scan->table.n; i++) {
        const struct sc_field *f = &scan->table.fields[i];
        struct sc_orc_column *c = &r->columns[i];
        uint32_t at = 0;
        SC_TRY(find_column(r, i, is_positional, &at));
        if (at < t->nodes->n_children) {
            SC_TRY(sc_orc_column_bind(&r->file_mem, &r->context, t->nodes->children[at], f->type, r->w.cols[i].mapping,
                                      f->name, c));
            const uint64_t bytes = SC_MIN(sc_orc_column_bytes(t, c->id) / SC_MAX(t->rows, (uint64_t)1), BATCH_BYTES);
            row_bytes += bytes;
            large_bytes += bytes >= SC_LARGE_VALUE_BYTES ? bytes : 0;
        }
        sc_windows_bind(&r->w, i, !c->node, c->node && !sc_orc_column_is_flat(c));
    }
    const uint64_t fit = SC_MIN(BATCH_BYTES / row_bytes, SC_WINDOW_BYTES / large_bytes) + 1;
    r->w.batch_rows = (uint32_t)SC_MIN((uint64_t)r->batch_rows, fit);
    if (r->w.skips_data && !r->w.has_deleted_rows) /* the statistics count deleted rows too */
        tell_row_filters(r, t);
    return NULL;
}

static void drop_file(struct reader *r) {
    for (uint32_t i = 0; r->columns && i < r->w.scan->table.n; i++)
        sc_orc_column_free(&r->columns[i]);
    sc_orc_stripe_free(&r->context.stripe);
    sc_arena_reset(&r->file_mem);
    sc_table_file_put(r->file);
    r->file = NULL;
}

/* The row of the file at one end of a split: see sc_file_entry.span. */
static uint64_t boundary(const struct sc_orc_tail *t, uint64_t span, uint64_t at) {
    if (!span)
        return at;
    const unsigned __int128 row = (unsigned __int128)at * t->rows / span;
    for (const struct sc_orc_stripe_info *s = t->stripes; s < t->stripes + t->n_stripes; s++)
        if (s->first_row + s->rows / 2 >= row)
            return s->first_row;
    return t->rows;
}

static struct sc_error *reopen(struct sc_scan_reader *base, const struct sc_split *split) {
    struct reader *r = reader_of(base);
    struct sc_table_file *file;
    SC_TRY(sc_table_file_get(&r->w.env, sc_split_file(split), sc_orc_load_tail, &file));
    const bool is_same_file = file == r->file;
    if (is_same_file) {
        sc_table_file_put(file);
    } else {
        drop_file(r);
        r->file = file;
        r->context.stripe.source = sc_orc_source_of(&r->w.env, file);
    }
    SC_TRY(sc_split_entry_take(&r->split, split, is_same_file));
    r->w.has_deleted_rows = sc_file_entry_deletes(&r->split.entry);
    if (!is_same_file)
        SC_TRY(bind_columns(r));
    const struct sc_orc_tail *t = r->file->meta;
    const uint64_t span = r->split.entry.span, end = span ? span : t->rows;
    if (split->off > end || split->len > end - split->off)
        return SC_ERR(FILE_CHANGED, {"path", SC_F(SC_STR_FMT, SC_STR_ARG(split->path))});
    r->left = (struct sc_row_span){boundary(t, span, split->off), boundary(t, span, split->off + split->len)};
    r->w.rows = 0;
    return NULL;
}

/* ---- stripes ---- */

/* The next stripe of the split, and which of its rows the split has; NULL after the last. */
static const struct sc_orc_stripe_info *take_stripe(struct reader *r, struct sc_row_span *ret_rows) {
    const struct sc_orc_tail *t = r->file->meta;
    const struct sc_orc_stripe_info *s = t->stripes;
    if (r->left.from == r->left.to)
        return NULL;
    for (uint32_t n = t->n_stripes; n > 1; n -= n / 2)
        s += s[n / 2].first_row <= r->left.from ? n / 2 : 0;
    *ret_rows = (struct sc_row_span){r->left.from - s->first_row, SC_MIN(r->left.to - s->first_row, s->rows)};
    r->left.from = s->first_row + ret_rows->to;
    return s;
}

static struct sc_error *next_stripe(struct sc_scan_windows *w) {
    struct reader *r = owner_of(w);
    struct sc_row_span rows;
    for (const struct sc_orc_stripe_info *s; (s = take_stripe(r, &rows));) {
        struct sc_row_span *spans = NULL;
        uint32_t n_spans = 0;
        if (w->skips_data && !sc_orc_stripe_may_pass(w, r->columns, s))
            continue;
        for (uint32_t i = 0; i < w->scan->table.n; i++) {
            r->columns[i].target = 0;
            if (s != r->context.stripe.info)
                r->columns[i].stripe = NULL;
        }
        SC_TRY(sc_orc_stripe_load(&r->context.stripe, s));
        sc_arena_reset(&r->spans_mem);
        SC_TRY(sc_orc_choose_row_groups(&r->spans_mem, w, &r->context, r->columns, rows, &spans, &n_spans));
        if (n_spans) {
            sc_windows_start(w, s->first_row, rows, spans, n_spans);
            break;
        }
    }
    return NULL;
}

static struct sc_error *read_column(struct sc_scan_windows *w, uint32_t i, uint32_t n, const uint32_t *sel,
                                    uint32_t n_sel, struct sc_pq_out *out) {
    return sc_orc_column_read(&owner_of(w)->columns[i], n, sel, n_sel, out);
}

static struct sc_error *read_vector(struct sc_scan_windows *w, uint32_t i, uint32_t n, struct sc_vec *ret) {
    return sc_orc_column_read_vector(&owner_of(w)->columns[i], n, ret);
}

static void skip_rows(struct sc_scan_windows *w, uint32_t i, uint64_t n) {
    owner_of(w)->columns[i].target += n;
}

static const struct sc_dict *dictionary(struct sc_scan_windows *w, uint32_t i, bool *ret_is_complete) {
    const struct sc_orc_column *c = &owner_of(w)->columns[i];
    *ret_is_complete = true;
    return c->stripe && c->is_dictionary_read ? &c->dictionary->dict : NULL;
}

static void release(struct sc_scan_windows *w) {
    for (uint32_t i = 0; i < w->scan->table.n; i++)
        sc_orc_column_release(&owner_of(w)->columns[i]);
}

static bool holds_too_much(struct sc_scan_windows *w) {
    for (uint32_t i = 0; i < w->scan->table.n; i++)
        if (owner_of(w)->columns[i].data.runs.in.n_held > HELD_MAX)
            return true;
    return false;
}

static struct sc_error *drop_deleted(struct sc_scan_windows *w, uint64_t first, struct sc_batch *b) {
    struct reader *r = owner_of(w);
    return sc_split_entry_drop_deleted(&r->split, &w->env, r->file->path, sc_orc_tail_of(&r->context.stripe)->rows,
                                       first, b);
}

/* ---- the reader ---- */

static void close_reader(struct sc_scan_reader *base) {
    if (!base)
        return;
    struct reader *r = reader_of(base);
    drop_file(r);
    sc_arena_free(&r->file_mem);
    sc_arena_free(&r->spans_mem);
    sc_split_entry_free(&r->split);
    sc_windows_free(&r->w);
    free(r);
}

static struct sc_error *set_up(struct reader *r, const struct sc_scan *scan, const struct sc_split *split,
                               const struct sc_reader_env *env) {
    static const struct sc_window_ops ops = {next_stripe, read_column, read_vector,    skip_rows,
                                             dictionary,  release,     holds_too_much, drop_deleted};
    struct sc_orc_context *x = &r->context;
    struct sc_arena *a = &r->w.mem;
    SC_TRY(sc_windows_init(&r->w, &ops, scan, env, split->path, sc_orc_skips_data(scan->options, scan->n_options)));
    r->batch_rows = r->w.batch_rows;
    x->capacity = SC_MAX(r->batch_rows, SC_ORC_RUN_MAX);
    x->bits = SC_NEW_N(a, uint64_t, SC_BITS_WORDS(x->capacity) + 2);
    x->positions = sc_arena_alloc(a, x->capacity * sizeof *x->positions);
    x->scratch = sc_arena_alloc(a, (x->capacity + SC_ORC_VARINT_SLACK) * sizeof(int64_t));
    r->columns = SC_NEW_N(a, struct sc_orc_column, scan->table.n);
    if (!x->bits || !x->positions || !x->scratch || !r->columns)
        return sc_error_no_memory();
    if (scan->hints.system_zone.n && !r->w.mapping) /* Iceberg reads the wall clock as that of UTC */
        SC_TRY(sc_zone_load(a, scan->hints.system_zone, &x->zone));
    return reopen(&r->base, split);
}

static struct sc_error *open_reader(const struct sc_scan *scan, const struct sc_split *split,
                                    const struct sc_reader_env *env, struct sc_scan_reader **ret) {
    struct reader *r = calloc(1, sizeof *r);
    SC_TRY_ALLOC(r);
    r->base.format = &sc_format_orc;
    struct sc_error *e = set_up(r, scan, split, env);
    if (e)
        close_reader(&r->base);
    else
        *ret = &r->base;
    return e;
}

static struct sc_error *next_batch(struct sc_scan_reader *base, struct sc_batch **ret) {
    return sc_windows_next(&reader_of(base)->w, ret);
}

/* ---- bounds ---- */

static bool widen(struct sc_key_bounds *b, const struct sc_col_stats *s) {
    *b = (struct sc_key_bounds){SC_MIN(b->min, s->min.i), SC_MAX(b->max, s->max.i)};
    return s->has_minmax;
}

/* Of the reader's only column, over the stripes or row groups that the split has. */
static struct sc_error *split_bounds(struct reader *r, struct sc_key_bounds *b, bool *is_known) {
    const struct sc_orc_column *c = r->columns;
    const uint64_t stride = sc_orc_tail_of(&r->context.stripe)->stride;
    struct sc_row_span rows;
    *is_known = r->w.skips_data && sc_orc_column_is_flat(c);
    for (const struct sc_orc_stripe_info *s; *is_known && (s = take_stripe(r, &rows));) {
        struct sc_col_stats stats = sc_orc_column_statistics(c, sc_orc_statistics_of(&s->statistics, c->id), s->rows);
        if (rows.to - rows.from == s->rows || !s->has_index) {
            *is_known = widen(b, &stats);
            continue;
        }
        SC_TRY(sc_orc_stripe_load(&r->context.stripe, s));
        for (uint64_t group = rows.from / stride; *is_known && group * stride < rows.to; group++) {
            SC_TRY(sc_orc_group_statistics(c, group, &stats));
            *is_known = widen(b, &stats);
        }
    }
    return NULL;
}

static bool bounds(const struct sc_scan *scan, const struct sc_split *split, const struct sc_reader_env *env,
                   uint32_t col, int64_t *ret_min, int64_t *ret_max) {
    const struct sc_scan one = {.options = scan->options,
                                .n_options = scan->n_options,
                                .table = {1, &scan->table.fields[col]},
                                .columns = &scan->columns[col],
                                .hints = scan->hints};
    const struct sc_reader_env small = {env->storage, env->files, env->cancel, env->time_zone, .batch_rows = 1};
    struct sc_key_bounds b = {INT64_MAX, INT64_MIN};
    struct sc_scan_reader *r = NULL;
    bool is_known = false;
    struct sc_error *e = open_reader(&one, split, &small, &r);
    if (!e)
        e = split_bounds(reader_of(r), &b, &is_known);
    is_known &= !e && b.min <= b.max;
    sc_error_free(e);
    close_reader(r);
    *ret_min = b.min;
    *ret_max = b.max;
    return is_known;
}

/* ---- remote files ---- */

typedef SC_VEC(struct sc_byte_range) byte_ranges;

static struct sc_error *add_streams(struct reader *r, const struct sc_orc_column *c, byte_ranges *to) {
    for (unsigned kind = 0; c->node && kind <= SC_ORC_ROW_INDEX; kind++) {
        const struct sc_orc_range s = r->context.stripe.columns[c->id].streams[kind];
        if (s.length)
            SC_TRY_ALLOC(sc_vec_push(&r->w.mem, to, ((struct sc_byte_range){s.at, s.length})));
    }
    for (uint32_t i = 0; c->children && i < c->type->n_fields; i++)
        SC_TRY(add_streams(r, &c->children[i], to));
    return NULL;
}

/* The streams of the stripes that the scan will not skip. */
static struct sc_error *list_ranges(struct reader *r, const struct sc_split *split, byte_ranges *to) {
    struct sc_row_span rows;
    SC_TRY(reopen(&r->base, split));
    for (const struct sc_orc_stripe_info *s; (s = take_stripe(r, &rows));) {
        if (r->w.skips_data && !sc_orc_stripe_may_pass(&r->w, r->columns, s))
            continue;
        SC_TRY(sc_orc_stripe_load(&r->context.stripe, s));
        SC_TRY_ALLOC(sc_vec_push(&r->w.mem, to, ((struct sc_byte_range){s->footer.at, s->footer.length})));
        for (uint32_t i = 0; i < r->w.scan->table.n; i++)
            if (r->w.cols[i].is_used || r->w.cols[i].is_filtered)
                SC_TRY(add_streams(r, &r->columns[i], to));
    }
    return NULL;
}

static struct sc_error *prefetch(const struct sc_scan *scan, const struct sc_split *splits, uint32_t n,
                                 const struct sc_reader_env *env, struct sc_prefetch **ret) {
    const struct sc_storage *s = env->storage;
    struct sc_reader_env small = *env;
    struct sc_scan_reader *r = NULL;
    byte_ranges ranges = {0};
    small.batch_rows = 1;
    SC_TRY(open_reader(scan, splits, &small, &r));
    struct sc_error *e = NULL;
    for (uint32_t i = 0; i < n && !e; i++)
        e = list_ranges(reader_of(r), &splits[i], &ranges);
    if (!e)
        e = s->remote->prefetch(s->self, reader_of(r)->file->file, ranges.v, ranges.n, SC_PREFETCH_GAP, ret);
    close_reader(r);
    return e;
}

const struct sc_format sc_format_orc = {
    .name = "orc",
    .flags = SC_FORMAT_COLUMNAR | SC_FORMAT_STATISTICS | SC_FORMAT_SELF_DESCRIBING | SC_FORMAT_POSITIONAL |
             SC_FORMAT_HIVE_ACID | SC_FORMAT_DEFAULTS | SC_FORMAT_CONVERTS_HIVE,
    .merge_setting = "spark.sql.orc.mergeSchema",
    .inspect = sc_orc_inspect,
    .open = open_reader,
    .next = next_batch,
    .reopen = reopen,
    .close = close_reader,
    .bounds = bounds,
    .prefetch = prefetch,
    .suffix = sc_orc_suffix,
    .create = sc_orc_create,
    .put = sc_orc_put,
    .finish = sc_orc_finish,
    .discard = sc_orc_discard,
};
