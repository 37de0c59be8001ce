/* Scanning row groups: matching a file's columns, pruning, and the operations of ../../columnar/windows.h. */
#include "reader.h"

#include "base/remote.h"
#include "base/vec.h"
#include "roles/common/serde/forms.h"

#include "roles/common/formats/columnar/windows.h"
#include "roles/common/formats/snapshot/split_entry.h"
#include "column.h"
#include "index.h"
#include "nest.h"
#include "settings.h"
#include "stats.h"

#define MAX_HELD 8u /* pages that one column keeps for strings of a batch that is being filled */

/* One column of the scan's output. */
struct column {
    struct sc_pq_column file;
    struct sc_pq_nest *nest; /* instead of `file` for a nested column, which is always read for whole windows */
    uint32_t leaf;      /* its chunk in a row group */
    uint32_t node;
    bool is_long; /* its chunk in this row group has more bytes of strings than a window may */
};

struct reader {
    struct sc_scan_reader base;
    struct sc_scan_windows w;
    struct sc_table_file *file;
    const struct sc_pq_meta *meta;
    struct sc_pq_calendar calendar;
    struct sc_arena file_mem;   /* the calendar's zone */
    uint32_t group;             /* the next row group */
    uint64_t skip, wanted;      /* rows to pass over in it, and those of the split from there on */
    struct sc_arena look_mem;   /* the rows of the current row group that indexes leave */
    struct sc_pq_place *places; /* one a column */
    struct column *cols;
    struct sc_pq_codecs codecs;
    uint64_t file_rows;
    uint64_t next_start;              /* rows of the file before the next row group */
    struct sc_split_entry split;
    enum sc_field_lookup lookup;
    bool has_namesakes;
    uint64_t window_rows; /* that fit SC_WINDOW_BYTES, on this row group's average */
};

static struct reader *reader_of(struct sc_scan_reader *r) { return SC_CONTAINER_OF(r, struct reader, base); }

static struct reader *owner_of(struct sc_scan_windows *w) { return SC_CONTAINER_OF(w, struct reader, w); }

static struct sc_error *unsupported(const struct reader *r, const char *feature) { return sc_file_unsupported(r->file->path, feature); }

/* ---- opening ---- */

static struct sc_error *find_column(const struct reader *r, struct sc_str name, uint32_t guess, uint32_t *ret) {
    return sc_find_file_field(r->file->path, r->meta->schema.fields, r->meta->schema.n, name, guess, r->has_namesakes, ret);
}

static uint32_t find_id(const struct sc_pq_meta *m, int64_t id) {
    uint32_t i = 0;
    while (i < m->schema.n && !(m->nodes[m->columns[i]].has_id && m->nodes[m->columns[i]].id == id)) i++;
    return i;
}

static struct sc_error *find_mapped(const struct reader *r, const struct sc_column_mapping *column, uint32_t guess, uint32_t *ret) {
    if (column->id == SC_NO_ID)
        return find_column(r, column->physical_name, guess, ret);
    for (*ret = 0; *ret < r->meta->schema.n; ++*ret)
        if (sc_column_mapping_matches(column, r->lookup, sc_pq_stored_field(&r->meta->nodes[r->meta->columns[*ret]], *ret + 1)))
            break;
    return NULL;
}

static struct sc_error *choose_lookup(struct reader *r) {
    bool has_ids = false;
    r->has_namesakes = r->w.scan->hints.has_namesakes;
    for (uint32_t i = 0; i < r->meta->schema.n; i++)
        has_ids |= r->meta->nodes[r->meta->columns[i]].has_id;
    return r->w.scan->table.n ? sc_column_mapping_lookup(r->w.mapping, r->file->path, has_ids, &r->lookup) : NULL;
}

static struct sc_error *bind_nested(struct reader *r, struct column *c, const struct sc_field *f) {
    struct sc_pq_nest_env env = {&r->w.env, &r->codecs, r->file, r->w.batch_rows, &r->calendar,
                                 sc_pq_nulls_missing_structs(r->w.scan->options, r->w.scan->n_options), r->w.cols[c - r->cols].mapping, r->lookup, r->has_namesakes};
    const char *reason = NULL;
    SC_TRY(sc_pq_nest_new(&env, c->node, f->type, &c->nest, &reason));
    return reason ? unsupported(r, SC_F("the nested column " SC_STR_FMT " with %s", SC_STR_ARG(f->name), reason)) : NULL;
}

static struct sc_error *bind_column(struct reader *r, uint32_t i) {
    struct column *c = &r->cols[i];
    const struct sc_field *f = &r->w.scan->table.fields[i];
    uint32_t at = 0;
    const struct sc_scan *scan = r->w.scan;
    const uint32_t ordinal = scan->columns ? scan->columns[i] : i;
    const int64_t id = ordinal < scan->hints.n_ids ? scan->hints.ids[ordinal] : SC_NO_ID;
    const struct sc_column_mapping *mapping = r->w.cols[i].mapping;
    if (mapping) SC_TRY(find_mapped(r, mapping, ordinal, &at));
    else if (id != SC_NO_ID) at = find_id(r->meta, id);
    else SC_TRY(find_column(r, f->name, ordinal, &at));
    sc_pq_nest_free(c->nest);
    c->nest = NULL;
    if (at == r->meta->schema.n || (r->meta->schema.fields[at].type && r->meta->schema.fields[at].type->id == SC_T_VOID)) {
        sc_windows_bind(&r->w, i, true, false);
        return NULL;
    }
    c->node = r->meta->columns[at];
    const struct sc_pq_node *n = &r->meta->nodes[c->node];
    const struct sc_type *has = r->meta->schema.fields[at].type;
    /* Read as nested columns are, a UUID or a shape is never judged by the statistics or dictionaries of its bytes. */
    sc_windows_bind(&r->w, i, false, has && (!n->is_leaf || n->max_rep || sc_pq_is_mapped_uuid(n, mapping, f->type) || sc_pq_is_geospatial(n) || sc_type_is_geo(f->type)));
    if (r->w.cols[i].is_nested) return bind_nested(r, c, f);
    if (!has) return unsupported(r, SC_F("a type for column " SC_STR_FMT " that has no Spark SQL equivalent", SC_STR_ARG(f->name)));
    c->leaf = n->leaf;
    c->file.optional = n->max_def > 0;
    if (c->file.conv.type != n->type || n->type != SC_PQ_BYTE_ARRAY || !c->file.conv.strings) { /* the same bytes may mean other values in this file */
        sc_pq_dict_unref(c->file.dict);
        c->file.dict = NULL;
    }
    if (!sc_pq_conv_choose(n, has, f->type, &r->calendar, &c->file.conv))
        return unsupported(r, SC_F("%s for column " SC_STR_FMT ", where the query expects %s", sc_type_name(&r->w.mem, has), SC_STR_ARG(f->name), sc_type_name(&r->w.mem, f->type)));
    return NULL;
}

/* What the footer knows of the columns that filters of rows look at may help them before any row is read. */
static void tell_row_filters(const struct reader *r) {
    for (uint32_t i = 0; i < r->w.env.n_row_filters; i++) {
        const struct sc_row_filter *f = r->w.env.row_filters[i];
        const struct column *c = &r->cols[f->col];
        struct sc_col_stats s;
        for (uint32_t g = 0; f->learn && !r->w.cols[f->col].is_missing && !c->nest && g < r->meta->n_groups; g++) {
            sc_pq_stats(&r->meta->groups[g].chunks[c->leaf], &r->meta->nodes[c->node], &c->file.conv, &s);
            f->learn(f, &s, r->meta->groups[g].rows);
        }
    }
}

static struct sc_error *count_rows(struct reader *r) {
    r->file_rows = 0;
    for (uint32_t g = 0; g < r->meta->n_groups; g++)
        if (__builtin_add_overflow(r->file_rows, r->meta->groups[g].rows, &r->file_rows))
            return sc_pq_corrupt(r->file->path, 0, "its row count overflows");
    return NULL;
}

/* The row of the file at one end of a split: see sc_file_entry.span. */
static uint64_t boundary(const struct reader *r, uint64_t at) {
    uint64_t start = 0;
    if (!r->split.entry.span)
        return at;
    const uint64_t row = (uint64_t)((unsigned __int128)at * r->file_rows / r->split.entry.span);
    for (uint32_t g = 0; g < r->meta->n_groups && start + r->meta->groups[g].rows / 2 < row; g++)
        start += r->meta->groups[g].rows;
    return start;
}

/* Takes the split's file and matches its columns to the scan's. */
static struct sc_error *take_split(struct reader *r, const struct sc_split *split) {
    struct sc_table_file *old = r->file;
    r->file = NULL;
    struct sc_error *e = sc_table_file_get(&r->w.env, sc_split_file(split), sc_pq_load_file, &r->file);
    bool same = !e && old == r->file;
    if (!e) sc_table_file_put(old);
    else r->file = old;
    SC_TRY(e);
    r->meta = r->file->meta;
    if (!same) SC_TRY(count_rows(r));
    SC_TRY(sc_split_entry_take(&r->split, split, same));
    r->w.has_deleted_rows = sc_file_entry_deletes(&r->split.entry);
    r->skip = r->next_start = boundary(r, split->off);
    r->wanted = boundary(r, split->off + split->len) - r->skip;
    r->w.rows = 0;
    for (r->group = 0; r->group < r->meta->n_groups && r->skip >= r->meta->groups[r->group].rows; r->group++) r->skip -= r->meta->groups[r->group].rows;
    r->next_start -= r->skip;
    if (same) return NULL;
    SC_TRY(choose_lookup(r));
    sc_arena_reset(&r->file_mem);
    SC_TRY(sc_pq_calendar_of(&r->file_mem, r->meta, r->w.scan->options, r->w.scan->n_options, r->w.env.time_zone, &r->calendar));
    for (uint32_t i = 0; i < r->w.scan->table.n; i++) {
        r->cols[i].file.pages.file = r->file;
        SC_TRY(bind_column(r, i));
    }
    if (r->w.skips_data && !r->w.has_deleted_rows) /* the footer counts deleted rows too */
        tell_row_filters(r);
    return NULL;
}

static const struct sc_window_ops window_ops;

static struct sc_error *set_up(struct reader *r, const struct sc_scan *scan, const struct sc_split *split, const struct sc_reader_env *env) {
    SC_TRY(sc_windows_init(&r->w, &window_ops, scan, env, split->path, sc_pq_skips_data(scan->options, scan->n_options)));
    r->cols = SC_NEW_N(&r->w.mem, struct column, scan->table.n);
    r->places = SC_NEW_N(&r->w.mem, struct sc_pq_place, scan->table.n);
    if (!r->cols || !r->places) return sc_error_no_memory();
    for (uint32_t i = 0; i < scan->table.n; i++) {
        r->cols[i].file.pages.env = &r->w.env;
        r->cols[i].file.pages.codecs = &r->codecs;
        SC_TRY(sc_pq_column_init(&r->cols[i].file, r->w.batch_rows));
    }
    return take_split(r, split);
}

static void reader_close(struct sc_scan_reader *base) {
    if (!base) return;
    struct reader *r = reader_of(base);
    for (uint32_t i = 0; r->cols && i < r->w.scan->table.n; i++) {
        sc_pq_column_free(&r->cols[i].file);
        sc_pq_nest_free(r->cols[i].nest);
    }
    sc_pq_codecs_free(&r->codecs);
    sc_table_file_put(r->file);
    sc_split_entry_free(&r->split);
    sc_arena_free(&r->file_mem);
    sc_arena_free(&r->look_mem);
    sc_windows_free(&r->w);
    free(r);
}

static struct sc_error *reader_open(const struct sc_scan *scan, const struct sc_split *split, const struct sc_reader_env *env, struct sc_scan_reader **ret) {
    struct reader *r = calloc(1, sizeof *r);
    SC_TRY_ALLOC(r);
    r->base.format = &sc_format_parquet;
    struct sc_error *e = set_up(r, scan, split, env);
    if (e) reader_close(&r->base);
    else *ret = &r->base;
    return e;
}

static struct sc_error *reader_reopen(struct sc_scan_reader *base, const struct sc_split *split) { return take_split(reader_of(base), split); }

/* ---- row groups ---- */

static bool is_filtered_leaf(const struct sc_window_column *c) { return c->is_filtered && !c->is_missing && !c->is_nested; }

static bool may_pass(struct reader *r, const struct sc_pq_group *g) {
    for (uint32_t i = 0; i < r->w.scan->table.n; i++) {
        const struct column *c = &r->cols[i];
        if (is_filtered_leaf(&r->w.cols[i])) sc_pq_stats(&g->chunks[c->leaf], &r->meta->nodes[c->node], &c->file.conv, &r->w.stats[i]);
    }
    return sc_windows_may_pass(&r->w, g->rows, true);
}

static struct sc_error *check_codec(const struct reader *r, const struct sc_pq_chunk *k) {
    char name[32];
    const char *codec = sc_pq_codec_missing(k->codec, name);
    return codec ? unsupported(r, SC_F("the compression codec %s", codec)) : NULL;
}

static struct sc_error *start_nested(struct reader *r, struct sc_pq_nest *n, const struct sc_pq_group *g) {
    for (uint32_t i = 0; i < n->n_leaves; i++) SC_TRY(check_codec(r, &g->chunks[n->leaves[i].leaf]));
    sc_pq_nest_start(n, g);
    return NULL;
}

/* Asks the page index and Bloom filters, where the file has them, which rows of the group are worth reading; NULL: all. */
static struct sc_error *look_up(struct reader *r, const struct sc_pq_group *g, struct sc_row_span **ret, uint32_t *ret_n) {
    bool any = false;
    for (uint32_t i = 0; i < r->w.scan->table.n; i++) {
        const struct column *c = &r->cols[i];
        r->places[i].chunk = NULL;
        if (!is_filtered_leaf(&r->w.cols[i])) continue;
        r->places[i] = (struct sc_pq_place){&g->chunks[c->leaf], &r->meta->nodes[c->node], &c->file.conv};
        any |= g->chunks[c->leaf].bloom.at || g->chunks[c->leaf].column_index.at;
    }
    *ret = NULL;
    *ret_n = 1;
    if (!any || !r->w.skips_data) return NULL;
    sc_arena_reset(&r->look_mem);
    return sc_pq_look_up(&r->look_mem, &(struct sc_pq_look){&r->w.env, r->file, r->w.scan, r->places, g->rows}, ret, ret_n);
}

/* Of the values of a row group that a column gives, roughly. */
static double column_bytes(const struct column *c, const struct sc_pq_group *g) {
    if (!c->nest) return (double)g->chunks[c->leaf].plain_bytes;
    double bytes = 0;
    for (const struct sc_pq_levels *l = c->nest->leaves; l < c->nest->leaves + c->nest->n_leaves; l++) {
        const struct sc_pq_chunk *k = &g->chunks[l->leaf];
        const double leaf = SC_MAX((double)k->plain_bytes, (double)k->values * l->out.size);
        bytes += leaf >= (double)g->rows * SC_LARGE_VALUE_BYTES ? leaf : 0;
    }
    return bytes;
}

static void weigh_group(struct reader *r, const struct sc_pq_group *g) {
    double row_bytes = 1;
    for (uint32_t i = 0; i < r->w.scan->table.n; i++) {
        const struct sc_window_column *use = &r->w.cols[i];
        struct column *c = &r->cols[i];
        const double bytes = use->is_missing || (!use->is_used && !use->is_filtered) ? 0 : column_bytes(c, g);
        c->is_long = bytes > (double)SC_WINDOW_BYTES && !c->nest && c->file.conv.strings;
        row_bytes += bytes >= (double)g->rows * SC_LARGE_VALUE_BYTES ? bytes / (double)g->rows : 0;
    }
    r->window_rows = (uint64_t)((double)SC_WINDOW_BYTES / row_bytes) + 1;
}

/* Finds the split's next row group that may have rows; r->w.rows stays 0 when there is none. */
static struct sc_error *next_group(struct sc_scan_windows *w) {
    struct reader *r = owner_of(w);
    while (r->wanted) {
        if (r->group == r->meta->n_groups)
            return SC_ERR(INVALID_ARGUMENT, {"what", SC_F("Invalid split of " SC_STR_FMT, SC_STR_ARG(r->file->path))}, {"reason", "the file has fewer rows than the split expects"});
        const struct sc_pq_group *g = &r->meta->groups[r->group++];
        uint64_t skip = r->skip, rows = SC_MIN(g->rows - skip, r->wanted);
        struct sc_row_span *spans;
        uint32_t n_spans;
        r->next_start += g->rows;
        r->wanted -= rows;
        r->skip = 0;
        if (!rows || (r->w.skips_data && !may_pass(r, g))) continue;
        SC_TRY(look_up(r, g, &spans, &n_spans));
        if (!n_spans) continue;
        for (uint32_t i = 0; i < r->w.scan->table.n; i++) {
            struct column *c = &r->cols[i];
            if (w->cols[i].is_missing) continue;
            if (c->nest) {
                SC_TRY(start_nested(r, c->nest, g));
                continue;
            }
            const struct sc_pq_chunk *k = &g->chunks[c->leaf];
            SC_TRY(check_codec(r, k));
            if (k->values != g->rows) return sc_pq_corrupt(r->file->path, k->off, "the value count of a column chunk does not match the row count of its row group");
            sc_pq_column_start(&c->file, k);
        }
        weigh_group(r, g);
        sc_windows_start(w, r->next_start - g->rows, (struct sc_row_span){skip, skip + rows}, spans, n_spans);
        break;
    }
    return NULL;
}

/* ---- windows ---- */

static struct sc_error *read_column(struct sc_scan_windows *w, uint32_t i, uint32_t n, const uint32_t *sel, uint32_t n_sel, struct sc_pq_out *out) {
    struct sc_pq_column *c = &owner_of(w)->cols[i].file;
    return sel ? sc_pq_column_pick(c, n, sel, n_sel, out) : sc_pq_column_read(c, n, out);
}

static struct sc_error *read_nested(struct sc_scan_windows *w, uint32_t i, uint32_t n, struct sc_vec *ret) {
    return sc_pq_nest_read(owner_of(w)->cols[i].nest, n, ret);
}

static void skip_column(struct sc_scan_windows *w, uint32_t i, uint64_t rows) {
    struct column *c = &owner_of(w)->cols[i];
    if (c->nest) sc_pq_nest_skip(c->nest, rows);
    else sc_pq_column_skip(&c->file, rows);
}

static const struct sc_dict *dictionary(struct sc_scan_windows *w, uint32_t i, bool *ret_is_complete) {
    const struct reader *r = owner_of(w);
    const struct column *c = &r->cols[i];
    *ret_is_complete = r->meta->groups[r->group - 1].chunks[c->leaf].all_dict;
    return c->file.dict_ready ? &c->file.dict->dict : NULL;
}

static void release_pages(struct sc_scan_windows *w) {
    for (uint32_t i = 0; i < w->scan->table.n; i++) sc_pq_pages_release(&owner_of(w)->cols[i].file.pages);
}

static bool holds_too_much(struct sc_scan_windows *w) {
    for (uint32_t i = 0; i < w->scan->table.n; i++)
        if (owner_of(w)->cols[i].file.pages.n_held > MAX_HELD || sc_pq_column_leaves_huge_page(&owner_of(w)->cols[i].file)) return true;
    return false;
}

/* Large values may lie together among many small ones, which only the pages show. */
static struct sc_error *limit_window(struct sc_scan_windows *w, uint32_t *rows) {
    struct reader *r = owner_of(w);
    *rows = (uint32_t)SC_MIN((uint64_t)*rows, r->window_rows);
    for (struct column *c = r->cols; c < r->cols + w->scan->table.n; c++)
        if (c->is_long) SC_TRY(sc_pq_column_limit(&c->file, rows));
    return NULL;
}

static struct sc_error *drop_deleted(struct sc_scan_windows *w, uint64_t first, struct sc_batch *b) {
    struct reader *r = owner_of(w);
    return sc_split_entry_drop_deleted(&r->split, &w->env, r->file->path, r->file_rows, first, b);
}

static const struct sc_window_ops window_ops = {next_group, read_column, read_nested, skip_column, dictionary, release_pages, holds_too_much, drop_deleted,
                                                limit_window};

static struct sc_error *reader_next(struct sc_scan_reader *base, struct sc_batch **ret) {
    struct reader *r = reader_of(base);
    struct sc_error *e = sc_windows_next(&r->w, ret);
    if (!e || !r->calendar.has_nanos) return sc_pq_calendar_error(&r->calendar, e);
    sc_error_free(e);
    return SC_ERR(FORMAT_UNSUPPORTED, {"path", SC_F(SC_STR_FMT, SC_STR_ARG(r->file->path))},
                  {"feature", "timestamps that are finer than microseconds. To read them as numbers of nanoseconds, declare the column as "
                              "BIGINT or set spark.sql.legacy.parquet.nanosAsLong"});
}

/* Over the row groups that the split has rows of. */
static bool split_bounds(struct reader *r, int64_t *min, int64_t *max) {
    const struct column *c = &r->cols[0];
    struct sc_col_stats s;
    *min = INT64_MAX;
    *max = INT64_MIN;
    for (uint64_t rows = 0; rows < r->skip + r->wanted; rows += r->meta->groups[r->group++].rows) {
        if (r->w.cols[0].is_missing || c->nest || r->group == r->meta->n_groups) return false;
        sc_pq_stats(&r->meta->groups[r->group].chunks[c->leaf], &r->meta->nodes[c->node], &c->file.conv, &s);
        if (!s.has_minmax) return false;
        *min = SC_MIN(*min, s.min.i);
        *max = SC_MAX(*max, s.max.i);
    }
    return *min <= *max;
}

/* By a reader of that one column, which finds and converts it as the scan's will. */
static bool reader_bounds(const struct sc_scan *scan, const struct sc_split *split, const struct sc_reader_env *env, uint32_t col, int64_t *ret_min,
                          int64_t *ret_max) {
    const struct sc_scan one = {.options = scan->options, .n_options = scan->n_options, .table = {1, &scan->table.fields[col]}, .columns = &scan->columns[col],
                                .hints = scan->hints};
    const struct sc_reader_env small = {env->storage, env->files, env->cancel, env->time_zone, .batch_rows = 1};
    struct sc_scan_reader *r = NULL;
    sc_error_free(reader_open(&one, split, &small, &r));
    bool known = r && reader_of(r)->w.skips_data && split_bounds(reader_of(r), ret_min, ret_max);
    reader_close(r);
    return known;
}

/* ---- remote files ---- */

struct ranges {
    struct sc_byte_range *v;
    size_t n, cap;
};

/* The column chunks of the row group that the reader has just started. */
static struct sc_error *add_chunks(struct reader *r, struct ranges *to) {
    const struct sc_pq_group *g = &r->meta->groups[r->group - 1];
    for (const struct column *c = r->cols; c < r->cols + r->w.scan->table.n; c++) {
        const struct sc_window_column *use = &r->w.cols[c - r->cols];
        uint32_t n = use->is_missing || (!use->is_used && !use->is_filtered) ? 0 : c->nest ? c->nest->n_leaves : 1;
        for (uint32_t i = 0; i < n; i++) {
            const struct sc_pq_chunk *chunk = &g->chunks[c->nest ? c->nest->leaves[i].leaf : c->leaf];
            SC_TRY_ALLOC(sc_vec_push(&r->w.mem, to, ((struct sc_byte_range){chunk->off, chunk->len})));
        }
    }
    return NULL;
}

static struct sc_error *announce(struct reader *r, const struct sc_split *splits, uint32_t n, struct sc_prefetch **ret) {
    const struct sc_storage *s = r->w.env.storage;
    struct ranges ranges = {0};
    for (uint32_t i = 0; i < n; i++) {
        SC_TRY(take_split(r, &splits[i]));
        for (; r->wanted; r->w.rows = 0) {
            SC_TRY(next_group(&r->w));
            if (r->w.rows)
                SC_TRY(add_chunks(r, &ranges));
        }
    }
    return s->remote->prefetch(s->self, r->file->file, ranges.v, ranges.n, SC_PREFETCH_GAP, ret);
}

/* By a reader that skips row groups as the scan's will, and reads no page. */
static struct sc_error *reader_prefetch(const struct sc_scan *scan, const struct sc_split *splits, uint32_t n,
                                        const struct sc_reader_env *env, struct sc_prefetch **ret) {
    struct sc_reader_env small = *env;
    struct sc_scan_reader *r = NULL;
    small.batch_rows = 1;
    SC_TRY(reader_open(scan, splits, &small, &r));
    struct sc_error *e = announce(reader_of(r), splits, n, ret);
    reader_close(r);
    return e;
}

const struct sc_format sc_format_parquet = {
    .name = "parquet", .inspect = sc_pq_inspect, .open = reader_open, .next = reader_next, .reopen = reader_reopen, .close = reader_close,
    .flags = SC_FORMAT_COLUMNAR | SC_FORMAT_STATISTICS | SC_FORMAT_ROW_INDEX | SC_FORMAT_TABLE_DATA | SC_FORMAT_SELF_DESCRIBING |
             SC_FORMAT_SPARK_SCHEMA | SC_FORMAT_DEFAULTS | SC_FORMAT_CONVERTS_HIVE | SC_FORMAT_SORTS_PATHS,
    .merge_setting = "spark.sql.parquet.mergeSchema",
    .bounds = reader_bounds, .prefetch = reader_prefetch, .suffix = sc_pq_suffix, .create = sc_pq_create, .put = sc_pq_put, .finish = sc_pq_finish, .discard = sc_pq_discard,
};
