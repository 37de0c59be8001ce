/* Scanning row groups.
 *
 * Rows are taken in windows of at most a batch. The filters' columns come first, stage by stage (../stages.h); the others are read
 * only for rows that passed. When nearly all pass, the window leaves as a batch with a selection. When few do, their values are
 * gathered, and several windows fill one dense batch: what comes after a selective filter sees full batches. */
#include "reader.h"

#include "base/vec.h"
#include "roles/common/serde/forms.h"
#include "roles/common/value/datetime/zone.h"

#include "roles/common/formats/scan/folders.h"
#include "roles/common/formats/scan/prune.h"
#include "roles/common/formats/scan/stages.h"
#include "roles/common/formats/snapshot/entry.h"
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
    const struct sc_column_mapping *mapping; /* may be NULL */
    bool is_missing;    /* the file has no such column: all null, or the value that it was added with */
    bool has_value;     /* that value is not null */
    bool is_filtered;   /* a filter names it */
    bool is_used;       /* it leaves the scan */
    bool is_read;       /* `window` has the rows of this window */
    struct sc_pq_out window, out;
};

struct reader {
    struct sc_scan_reader base;
    const struct sc_scan *scan;
    struct sc_reader_env env;
    struct sc_arena mem;
    struct sc_table_file *file;
    const struct sc_pq_meta *meta;
    struct sc_pq_calendar calendar;
    struct sc_arena file_mem;   /* the calendar's zone */
    uint32_t group;             /* the next row group */
    uint64_t skip, wanted;      /* rows to pass over in it, and those of the split from there on */
    uint64_t rows;              /* left of the current one */
    uint64_t few;               /* entries that a dictionary may have for filters to judge them, not the rows */
    uint32_t batch_rows;
    bool has_nest;
    bool skips_data;            /* by statistics, indexes and dictionaries */
    /* Rows of the current row group that indexes leave: ranges, the current one. */
    struct sc_arena look_mem;
    struct sc_pq_place *places; /* one a column */
    const struct sc_pq_span *spans;
    uint32_t n_spans, span;
    uint64_t end;               /* row of the group behind the split's last */
    struct column *cols;
    struct sc_col_stats *stats; /* of the current row group */
    struct sc_scan_stages stages;
    struct sc_pq_codecs codecs;
    struct sc_vec *window, *out; /* one a column */
    struct sc_vec *missing;      /* the same for columns that a file lacks */
    uint32_t *all;               /* a selection of every row */
    struct sc_batch batch;
    uint64_t file_rows;
    uint64_t group_start, next_start; /* rows of the file before the current row group, and before the next */
    struct sc_str payload;            /* of the split, in payload_mem */
    struct sc_arena payload_mem;
    struct sc_file_entry entry;       /* decoded from it */
    uint64_t *deleted;                /* a bit for each row of the file; NULL until a window needs it */
    uint32_t *undeleted;              /* a window's selection */
};

static struct reader *reader_of(struct sc_scan_reader *r) { return SC_CONTAINER_OF(r, struct reader, base); }

static struct sc_error *unsupported(const struct reader *r, const char *feature) {
    return SC_ERR(FORMAT_UNSUPPORTED, {"path", SC_F(SC_STR_FMT, SC_STR_ARG(r->file->path))}, {"feature", feature});
}

/* ---- opening ---- */

/* The file's column of that name: exactly so, else in another case when only one is. meta->schema.n: none. */
static struct sc_error *find_column(const struct reader *r, struct sc_str name, uint32_t guess, uint32_t *ret) {
    const struct sc_schema *s = &r->meta->schema;
    uint32_t found = s->n;
    if (guess < s->n && sc_str_eq(s->fields[guess].name, name)) {
        *ret = guess;
        return NULL;
    }
    for (uint32_t i = 0; i < s->n; i++) {
        if (sc_str_eq(s->fields[i].name, name)) {
            found = i;
            break;
        }
        if (!sc_str_ieq(s->fields[i].name, name)) continue;
        if (found < s->n) return unsupported(r, SC_F("several columns named " SC_STR_FMT " that differ only in case", SC_STR_ARG(name)));
        found = i;
    }
    *ret = found;
    return NULL;
}

static uint32_t find_id(const struct sc_pq_meta *m, struct sc_str id) {
    uint32_t i = 0;
    while (i < m->schema.n && !(m->nodes[m->columns[i]].has_id && sc_str_eqc(id, SC_F("%d", m->nodes[m->columns[i]].id)))) i++;
    return i;
}

static struct sc_error *find_mapped(const struct reader *r, const struct sc_column_mapping *column, uint32_t guess, uint32_t *ret) {
    bool has_ids = false;
    if (column->id == SC_NO_ID)
        return find_column(r, column->physical_name, guess, ret);
    for (*ret = 0; *ret < r->meta->schema.n; ++*ret) {
        const struct sc_pq_node *n = &r->meta->nodes[r->meta->columns[*ret]];
        if (n->has_id && n->id == column->id)
            return NULL;
        has_ids |= n->has_id;
    }
    return has_ids ? NULL : unsupported(r, "columns without field IDs, in a table that maps its columns by ID");
}

static struct sc_error *bind_nested(struct reader *r, struct column *c, const struct sc_field *f) {
    struct sc_pq_nest_env env = {&r->env, &r->codecs, r->file, r->batch_rows, &r->calendar,
                                 sc_pq_nulls_missing_structs(r->scan->options, r->scan->n_options), c->mapping};
    const char *reason = NULL;
    SC_TRY(sc_pq_nest_new(&env, c->node, f->type, &c->nest, &reason));
    r->has_nest = true;
    return reason ? unsupported(r, SC_F("the nested column " SC_STR_FMT " with %s", SC_STR_ARG(f->name), reason)) : NULL;
}

static struct sc_error *bind_column(struct reader *r, uint32_t i) {
    struct column *c = &r->cols[i];
    const struct sc_field *f = &r->scan->table.fields[i];
    uint32_t at = 0;
    const struct sc_option *id = sc_option_find(r->scan->options, r->scan->n_options, SC_F(SC_ID_OPTION "%u", r->scan->columns ? r->scan->columns[i] : i));
    if (c->mapping) SC_TRY(find_mapped(r, c->mapping, r->scan->columns ? r->scan->columns[i] : i, &at));
    else if (id) at = find_id(r->meta, id->value);
    else SC_TRY(find_column(r, f->name, r->scan->columns ? r->scan->columns[i] : i, &at));
    c->is_missing = at == r->meta->schema.n || (r->meta->schema.fields[at].type && r->meta->schema.fields[at].type->id == SC_T_VOID);
    r->window[i] = r->out[i] = r->missing[i];
    sc_pq_nest_free(c->nest);
    c->nest = NULL;
    if (c->is_missing) return NULL;
    c->node = r->meta->columns[at];
    const struct sc_pq_node *n = &r->meta->nodes[c->node];
    const struct sc_type *has = r->meta->schema.fields[at].type;
    if (has && (!n->is_leaf || n->max_rep)) return bind_nested(r, c, f);
    if (!has) return unsupported(r, SC_F("a type for column " SC_STR_FMT " that has no Spark SQL equivalent", SC_STR_ARG(f->name)));
    c->leaf = n->leaf;
    c->file.optional = n->max_def > 0;
    if (c->file.conv.type != n->type || n->type != SC_PQ_BYTE_ARRAY || !c->file.conv.strings) { /* the same bytes may mean other values in this file */
        sc_pq_dict_unref(c->file.dict);
        c->file.dict = NULL;
    }
    if (!sc_pq_conv_choose(n, has, f->type, &r->calendar, &c->file.conv))
        return unsupported(r, SC_F("%s for column " SC_STR_FMT ", where the query expects %s", sc_type_name(&r->mem, has), SC_STR_ARG(f->name), sc_type_name(&r->mem, f->type)));
    return NULL;
}

/* What the footer knows of the columns that filters of rows look at may help them before any row is read. */
static void tell_row_filters(const struct reader *r) {
    for (uint32_t i = 0; i < r->env.n_row_filters; i++) {
        const struct sc_row_filter *f = r->env.row_filters[i];
        const struct column *c = &r->cols[f->col];
        struct sc_col_stats s;
        for (uint32_t g = 0; f->learn && !c->is_missing && !c->nest && g < r->meta->n_groups; g++) {
            sc_pq_stats(&r->meta->groups[g].chunks[c->leaf], &r->meta->nodes[c->node], &c->file.conv, &s);
            f->learn(f, &s, r->meta->groups[g].rows);
        }
    }
}

static struct sc_error *take_entry(struct reader *r, const struct sc_split *split, bool is_same_file) {
    if (is_same_file && sc_str_eq(r->payload, split->payload))
        return NULL;
    free(r->deleted);
    r->deleted = NULL;
    r->file_rows = 0;
    for (uint32_t g = 0; g < r->meta->n_groups; g++)
        if (__builtin_add_overflow(r->file_rows, r->meta->groups[g].rows, &r->file_rows))
            return sc_pq_corrupt(r->file->path, 0, "its row count overflows");
    sc_arena_reset(&r->payload_mem);
    SC_TRY_ALLOC((r->payload = split->payload.n ? sc_arena_str(&r->payload_mem, split->payload) : SC_STR("")).p);
    return sc_file_entry_of(&(struct sc_split){.payload = r->payload}, &r->entry);
}

/* The row of the file at one end of a split: see sc_file_entry.span. */
static uint64_t boundary(const struct reader *r, uint64_t at) {
    uint64_t start = 0;
    if (!r->entry.span)
        return at;
    const uint64_t row = (uint64_t)((unsigned __int128)at * r->file_rows / r->entry.span);
    for (uint32_t g = 0; g < r->meta->n_groups && start + r->meta->groups[g].rows / 2 < row; g++)
        start += r->meta->groups[g].rows;
    return start;
}

/* Takes the split's file and matches its columns to the scan's. */
static struct sc_error *take_split(struct reader *r, const struct sc_split *split) {
    struct sc_table_file *old = r->file;
    r->file = NULL;
    struct sc_error *e = sc_table_file_get(&r->env, sc_split_file(split), sc_pq_load_file, &r->file);
    bool same = !e && old == r->file;
    if (!e) sc_table_file_put(old);
    else r->file = old;
    SC_TRY(e);
    r->meta = r->file->meta;
    SC_TRY(take_entry(r, split, same));
    r->skip = r->next_start = boundary(r, split->off);
    r->wanted = boundary(r, split->off + split->len) - r->skip;
    r->rows = 0;
    for (r->group = 0; r->group < r->meta->n_groups && r->skip >= r->meta->groups[r->group].rows; r->group++) r->skip -= r->meta->groups[r->group].rows;
    r->next_start -= r->skip;
    if (same) return NULL;
    sc_arena_reset(&r->file_mem);
    SC_TRY(sc_pq_calendar_of(&r->file_mem, r->meta, r->scan->options, r->scan->n_options, r->env.time_zone, &r->calendar));
    for (uint32_t i = 0; i < r->scan->table.n; i++) {
        r->cols[i].file.pages.file = r->file;
        SC_TRY(bind_column(r, i));
    }
    if (r->skips_data && !sc_file_entry_deletes(&r->entry)) /* the footer counts deleted rows too */
        tell_row_filters(r);
    return NULL;
}

static struct sc_error *make_buffers(struct reader *r) {
    for (uint32_t i = 0; i < r->stages.n; i++)
        for (uint32_t j = 0; j < r->stages.v[i].n_cols; j++) r->cols[r->stages.v[i].cols[j]].is_filtered = true;
    for (uint32_t i = 0; i < r->scan->table.n; i++) {
        struct column *c = &r->cols[i];
        const struct sc_type *t = r->scan->table.fields[i].type;
        bool strings = sc_phys_of(t) == SC_P_STR;
        uint8_t size = (uint8_t)sc_phys_size(sc_phys_of(t));
        SC_TRY(sc_pq_column_init(&c->file, r->batch_rows));
        SC_TRY(sc_pq_out_init(&c->out, size, strings, r->batch_rows));
        if (c->is_filtered) SC_TRY(sc_pq_out_init(&c->window, size, true, r->batch_rows));
    }
    return NULL;
}

static struct sc_error *set_missing(struct reader *r, uint32_t i) {
    const struct sc_field *f = &r->scan->table.fields[i];
    const struct sc_option *o = sc_option_find(r->scan->options, r->scan->n_options, SC_F(SC_MISSING_OPTION SC_STR_FMT, SC_STR_ARG(f->name)));
    const struct sc_zone *zone;
    if (!o) return sc_vec_null(&r->mem, f->type, &r->missing[i]);
    void *value = sc_arena_zalloc(&r->mem, 1, 16);
    SC_TRY_ALLOC(value);
    SC_TRY(sc_zone_load(&r->mem, sc_str_c(r->env.time_zone ? r->env.time_zone : "UTC"), &zone));
    if (!sc_folder_value(f->type, o->value, zone, value)) return unsupported(r, SC_F("an invalid default value for column " SC_STR_FMT, SC_STR_ARG(f->name)));
    r->missing[i] = (struct sc_vec){.type = f->type, .phys = (uint8_t)sc_phys_of(f->type), .form = SC_CONST, .data = value};
    r->cols[i].has_value = true;
    return NULL;
}

static struct sc_error *set_up(struct reader *r, const struct sc_split *split) {
    uint32_t n = r->scan->table.n;
    r->cols = SC_NEW_N(&r->mem, struct column, n);
    r->stats = SC_NEW_N(&r->mem, struct sc_col_stats, n);
    r->window = SC_NEW_N(&r->mem, struct sc_vec, n);
    r->out = SC_NEW_N(&r->mem, struct sc_vec, n);
    r->missing = SC_NEW_N(&r->mem, struct sc_vec, n);
    r->all = SC_NEW_N(&r->mem, uint32_t, r->batch_rows);
    r->places = SC_NEW_N(&r->mem, struct sc_pq_place, n);
    if (!r->cols || !r->stats || !r->window || !r->out || !r->missing || !r->all || !r->places) return sc_error_no_memory();
    for (uint32_t i = 0; i < r->batch_rows; i++) r->all[i] = i;
    const struct sc_column_mapping *mapping;
    SC_TRY(sc_column_mapping_of(&r->mem, r->scan, &mapping));
    for (uint32_t i = 0; i < n; i++) {
        r->cols[i].mapping = sc_column_mapping_find(mapping, r->scan->table.fields[i].name, r->scan->columns ? r->scan->columns[i] : i);
        SC_TRY(set_missing(r, i));
        r->cols[i].file.pages.env = &r->env;
        r->cols[i].file.pages.codecs = &r->codecs;
        r->cols[i].is_used = !r->env.used || r->env.used[i];
    }
    SC_TRY(take_split(r, split));
    SC_TRY(sc_stages_init(&r->mem, r->scan, &r->env, r->batch_rows, &r->stages));
    return make_buffers(r);
}

static void reader_close(struct sc_scan_reader *base) {
    if (!base) return;
    struct reader *r = reader_of(base);
    for (uint32_t i = 0; r->cols && i < r->scan->table.n; i++) {
        sc_pq_column_free(&r->cols[i].file);
        sc_pq_nest_free(r->cols[i].nest);
        sc_pq_out_free(&r->cols[i].window);
        sc_pq_out_free(&r->cols[i].out);
    }
    sc_stages_free(&r->stages);
    sc_pq_codecs_free(&r->codecs);
    sc_table_file_put(r->file);
    free(r->deleted);
    sc_arena_free(&r->payload_mem);
    sc_arena_free(&r->file_mem);
    sc_arena_free(&r->look_mem);
    sc_arena_free(&r->mem);
    free(r);
}

static struct sc_error *reader_open(const struct sc_scan *scan, const struct sc_split *split, const struct sc_reader_env *env, struct sc_scan_reader **ret) {
    struct reader *r = calloc(1, sizeof *r);
    SC_TRY_ALLOC(r);
    r->base.format = &sc_format_parquet;
    r->scan = scan;
    r->env = *env;
    r->skips_data = sc_pq_skips_data(scan->options, scan->n_options);
    r->batch_rows = env->batch_rows ? SC_MIN(env->batch_rows, SC_BATCH_ROWS_MAX) : SC_BATCH_ROWS;
    struct sc_error *e = set_up(r, split);
    if (e) reader_close(&r->base);
    else *ret = &r->base;
    return e;
}

static struct sc_error *reader_reopen(struct sc_scan_reader *base, const struct sc_split *split) { return take_split(reader_of(base), split); }

/* ---- row groups ---- */

/* Turns off the stages that statistics prove true; false when one can never be. */
static bool may_pass(struct reader *r, const struct sc_pq_group *g) {
    for (uint32_t i = 0; i < r->scan->table.n && r->stages.n; i++) {
        const struct column *c = &r->cols[i];
        if (c->is_missing && !c->has_value) r->stats[i] = (struct sc_col_stats){.has_nulls = true, .nulls = g->rows};
        else if (c->nest || c->is_missing) r->stats[i] = (struct sc_col_stats){0};
        else if (c->is_filtered) sc_pq_stats(&g->chunks[c->leaf], &r->meta->nodes[c->node], &c->file.conv, &r->stats[i]);
    }
    for (uint32_t s = 0; s < r->stages.n; s++) {
        struct sc_scan_stage *st = &r->stages.v[s];
        if (st->row_filter) {
            if (st->row_filter->may_pass && !st->row_filter->may_pass(st->row_filter, &r->stats[st->cols[0]], g->rows)) return false;
            continue;
        }
        st->is_off = true;
        for (uint32_t f = 0; f < st->n_filters; f++) {
            enum sc_verdict v = sc_prune(r->scan->filters[st->filters[f]], r->stats, g->rows);
            if (v == SC_NONE_PASS) return false;
            if (v != SC_ALL_PASS) st->is_off = false;
        }
    }
    return true;
}

static struct sc_error *check_codec(const struct reader *r, const struct sc_pq_chunk *k) {
    char name[32];
    const char *codec = sc_pq_codec_missing(k->codec, name);
    return codec ? unsupported(r, SC_F("the compression codec %s", codec)) : NULL;
}

static void skip_column(struct column *c, uint64_t rows) {
    if (c->nest) sc_pq_nest_skip(c->nest, rows);
    else sc_pq_column_skip(&c->file, rows);
}

static struct sc_error *start_nested(struct reader *r, struct sc_pq_nest *n, const struct sc_pq_group *g) {
    for (uint32_t i = 0; i < n->n_leaves; i++) SC_TRY(check_codec(r, &g->chunks[n->leaves[i].leaf]));
    sc_pq_nest_start(n, g);
    return NULL;
}

/* Asks the page index and Bloom filters, where the file has them, which rows of the group are worth reading. */
static struct sc_error *look_up(struct reader *r, const struct sc_pq_group *g) {
    bool any = false;
    for (uint32_t i = 0; i < r->scan->table.n; i++) {
        const struct column *c = &r->cols[i];
        r->places[i].chunk = NULL;
        if (c->is_missing || c->nest || !c->is_filtered) continue;
        r->places[i] = (struct sc_pq_place){&g->chunks[c->leaf], &r->meta->nodes[c->node], &c->file.conv};
        any |= g->chunks[c->leaf].bloom.at || g->chunks[c->leaf].column_index.at;
    }
    r->n_spans = r->span = 0;
    if (any && r->skips_data) {
        struct sc_pq_span *spans = NULL;
        sc_arena_reset(&r->look_mem);
        SC_TRY(sc_pq_look_up(&r->look_mem, &(struct sc_pq_look){&r->env, r->file, r->scan, r->places, g->rows}, &spans, &r->n_spans));
        r->spans = spans;
        return NULL;
    }
    static const struct sc_pq_span whole = {0, UINT64_MAX};
    r->spans = &whole;
    r->n_spans = 1;
    return NULL;
}

/* Finds the split's next row group that may have rows; r->rows stays 0 when there is none. */
static struct sc_error *next_group(struct reader *r) {
    while (r->wanted) {
        if (r->group == r->meta->n_groups)
            return SC_ERR(INVALID_ARGUMENT, {"what", SC_F("Invalid split of " SC_STR_FMT, SC_STR_ARG(r->file->path))}, {"reason", "the file has fewer rows than the split expects"});
        const struct sc_pq_group *g = &r->meta->groups[r->group++];
        uint64_t skip = r->skip, rows = SC_MIN(g->rows - skip, r->wanted);
        r->group_start = r->next_start;
        r->next_start += g->rows;
        r->wanted -= rows;
        r->skip = 0;
        if (!rows || (r->skips_data && !may_pass(r, g))) continue;
        SC_TRY(look_up(r, g));
        if (!r->n_spans) continue;
        for (uint32_t i = 0; i < r->scan->table.n; i++) {
            struct column *c = &r->cols[i];
            if (c->is_missing) continue;
            if (c->nest) {
                SC_TRY(start_nested(r, c->nest, g));
                skip_column(c, skip);
                continue;
            }
            const struct sc_pq_chunk *k = &g->chunks[c->leaf];
            SC_TRY(check_codec(r, k));
            if (k->values != g->rows) return sc_pq_corrupt(r->file->path, k->off, "the value count of a column chunk does not match the row count of its row group");
            sc_pq_column_start(&c->file, k);
            skip_column(c, skip);
            if (c->window.codes) memset(c->window.codes, 0, c->window.cap * sizeof *c->window.codes); /* old ones may be past the next dictionary */
        }
        sc_stages_order(&r->stages);
        r->rows = rows;
        r->end = skip + rows;
        r->few = rows / 2;
        break;
    }
    return NULL;
}

/* ---- windows ---- */

static void set_vec(struct sc_vec *v, const struct sc_pq_out *o) {
    v->form = o->form;
    v->valid = o->has_nulls ? o->valid : NULL;
    v->codes = o->form == SC_DICT ? o->codes : NULL;
    v->dict = o->form == SC_DICT ? o->dict : NULL;
    v->data = o->form == SC_DICT ? NULL : o->in_place ? (void *)(uintptr_t)o->in_place : o->data;
}

/* Reads a filter's column for this window: all rows, or the selected ones when they are few. */
static struct sc_error *read_filtered(struct reader *r, uint32_t i, const struct sc_batch *b, bool codes) {
    struct column *c = &r->cols[i];
    if (c->is_missing || c->is_read) return NULL;
    c->is_read = true;
    if (c->nest) return sc_pq_nest_read(c->nest, b->rows, &r->window[i]);
    sc_pq_out_clear(&c->window);
    c->window.takes_codes = codes;
    if (b->sel && b->n_sel < b->rows / 4) {
        SC_TRY(sc_pq_column_pick(&c->file, b->rows, b->sel, b->n_sel, &c->window));
        sc_pq_out_scatter(&c->window, b->sel, b->n_sel, b->rows);
    } else {
        SC_TRY(sc_pq_column_read(&c->file, b->rows, &c->window));
    }
    set_vec(&r->window[i], &c->window);
    return NULL;
}

/* Codes of a dictionary that is not to be shared become values, for others than this reader. */
static void show_values(struct reader *r, uint32_t i) {
    struct column *c = &r->cols[i];
    if (c->is_missing || c->window.form != SC_DICT || !c->window.is_inner) return;
    sc_pq_out_flatten(&c->window);
    set_vec(&r->window[i], &c->window);
}

/* Is it less work to judge the dictionary's entries than the rows that are left, in this window and by its measure in the others? */
static bool is_by_code(const struct reader *r, const struct sc_scan_stage *st, const struct sc_batch *b) {
    const struct column *c = &r->cols[st->cols[0]];
    if (!r->skips_data || st->n_cols != 1 || !st->is_safe || c->is_missing || c->nest) return false;
    if (!c->file.dict_ready) return true; /* it will be known with the first window */
    return st->dict_id == c->file.dict->dict.id || c->file.dict->dict.n <= r->few * sc_batch_count(b) / b->rows;
}

/* `first`: the window's first row in the file. */
static struct sc_error *drop_deleted(struct reader *r, uint64_t first, struct sc_batch *b) {
    if (!sc_batch_count(b))
        return NULL;
    if (!r->undeleted)
        SC_TRY_ALLOC(r->undeleted = SC_NEW_N(&r->mem, uint32_t, r->batch_rows));
    if (!r->deleted)
        SC_TRY(sc_file_entry_deleted_rows(&r->env, &r->entry, r->file->path, r->file_rows, &r->deleted));
    b->n_sel = sc_select_undeleted(r->deleted, first, b->sel, sc_batch_count(b), r->undeleted);
    b->sel = b->n_sel == b->rows ? NULL : r->undeleted;
    return NULL;
}

/* Runs the stages over the next `rows` rows: b tells which pass. Filters are fastest without a selection, so deleted rows are
 * dropped late, but before a filter could fail on one. */
static struct sc_error *filter_window(struct reader *r, uint32_t rows, struct sc_batch *b) {
    *b = (struct sc_batch){.rows = rows, .n_cols = r->scan->table.n, .cols = r->window};
    const uint64_t first = r->group_start + r->end - r->rows;
    bool has_deleted = sc_file_entry_deletes(&r->entry);
    for (uint32_t s = 0; s < r->stages.n && (!b->sel || b->n_sel); s++) {
        const struct sc_scan_stage *st = &r->stages.v[s];
        if (st->is_off || (st->row_filter && st->row_filter->is_idle && st->row_filter->is_idle(st->row_filter))) continue;
        if (has_deleted && !st->is_safe && !st->row_filter) {
            SC_TRY(drop_deleted(r, first, b));
            has_deleted = false;
            if (!sc_batch_count(b)) break;
        }
        bool codes = st->n_cols && is_by_code(r, st, b);
        for (uint32_t j = 0; j < st->n_cols; j++) SC_TRY(read_filtered(r, st->cols[j], b, codes));
        if (codes && r->cols[st->cols[0]].window.form == SC_DICT && is_by_code(r, st, b)) {
            SC_TRY(sc_stages_run_codes(&r->stages, s, b));
            /* a dictionary without a value that passes, for all of the group: this window is its last */
            if (!st->any_passes && r->meta->groups[r->group - 1].chunks[r->cols[st->cols[0]].leaf].all_dict) r->rows = rows;
            continue;
        }
        for (uint32_t j = 0; j < st->n_cols; j++) show_values(r, st->cols[j]);
        SC_TRY(sc_stages_run(&r->stages, s, b));
    }
    return has_deleted ? drop_deleted(r, first, b) : NULL;
}

/* Does the column leave with the window? One that was for the filters only may have rows to pass over. */
static bool is_given(struct column *c, uint32_t rows) {
    if (c->is_missing || c->is_used) return !c->is_missing;
    if (!c->is_read) skip_column(c, rows);
    return false;
}

/* The window as a batch of its own: columns that were read for filters are there already. */
static struct sc_error *give_window(struct reader *r, const struct sc_batch *b) {
    for (uint32_t i = 0; i < b->n_cols; i++) {
        struct column *c = &r->cols[i];
        if (!is_given(c, b->rows)) continue;
        if (c->nest) {
            if (c->is_read) r->out[i] = r->window[i];
            else SC_TRY(sc_pq_nest_read(c->nest, b->rows, &r->out[i]));
            continue;
        }
        if (!c->is_read) SC_TRY(sc_pq_column_read(&c->file, b->rows, &c->out));
        if (c->is_read) show_values(r, i);
        set_vec(&r->out[i], c->is_read ? &c->window : &c->out);
    }
    r->batch = *b;
    r->batch.cols = r->out;
    return NULL;
}

/* Appends the window's selected rows to the batch being filled. */
static struct sc_error *gather_window(struct reader *r, const struct sc_batch *b) {
    for (uint32_t i = 0; i < b->n_cols; i++) {
        struct column *c = &r->cols[i];
        if (!is_given(c, b->rows)) continue;
        if (c->is_read) sc_pq_out_gather(&c->out, &c->window, b->sel ? b->sel : r->all, sc_batch_count(b));
        else if (b->sel) SC_TRY(sc_pq_column_pick(&c->file, b->rows, b->sel, b->n_sel, &c->out));
        else SC_TRY(sc_pq_column_read(&c->file, b->rows, &c->out));
    }
    r->batch.rows += sc_batch_count(b);
    return NULL;
}

static void skip_window(struct reader *r, uint32_t rows) {
    for (uint32_t i = 0; i < r->scan->table.n; i++)
        if (!r->cols[i].is_missing && !r->cols[i].is_read) skip_column(&r->cols[i], rows);
}

/* Notes which rows of the file the batch gets from this window, whose first one is `first` in its group. */
static void tell_rows(const struct reader *r, uint64_t first, const struct sc_batch *b, bool whole) {
    int64_t *to = r->env.row_numbers ? r->env.row_numbers + r->batch.rows : NULL;
    first += r->group_start;
    for (uint32_t i = 0; to && i < (whole ? b->rows : sc_batch_count(b)); i++) to[i] = (int64_t)(first + (whole ? i : sc_batch_row(b, i)));
}

/* Passes over rows that indexes exclude; returns how many of the next ones belong together, 0 at the group's end. */
static uint64_t skip_gap(struct reader *r) {
    uint64_t at = r->end - r->rows;
    while (r->span < r->n_spans && r->spans[r->span].to <= at) r->span++;
    bool end = r->span == r->n_spans;
    uint64_t gap = end ? r->rows : SC_MIN(SC_MAX(r->spans[r->span].from, at) - at, r->rows);
    r->rows -= gap;
    for (uint32_t i = 0; i < r->scan->table.n && gap && !end; i++)
        if (!r->cols[i].is_missing) skip_column(&r->cols[i], gap);
    return end ? 0 : SC_MIN(r->rows, r->spans[r->span].to - at - gap);
}

/* Must the batch that is being filled leave now? */
static bool is_full(const struct reader *r) {
    if (!r->batch.rows) return false;
    if (!r->rows || r->batch.rows > r->batch_rows / 4 * 3) return true;
    for (uint32_t i = 0; i < r->scan->table.n; i++)
        if (r->cols[i].file.pages.n_held > MAX_HELD) return true;
    return false;
}

static struct sc_error *next_batch(struct reader *r, struct sc_batch **ret) {
    uint32_t n_cols = r->scan->table.n;
    *ret = NULL;
    r->batch = (struct sc_batch){.n_cols = n_cols, .cols = r->out};
    for (uint32_t i = 0; i < n_cols; i++) {
        sc_pq_pages_release(&r->cols[i].file.pages);
        sc_pq_out_clear(&r->cols[i].out);
    }
    while (!is_full(r)) {
        SC_TRY(sc_cancel_check(r->env.cancel));
        if (!r->rows) SC_TRY(next_group(r));
        if (!r->rows) return NULL;
        uint32_t rows = (uint32_t)SC_MIN(skip_gap(r), (uint64_t)(r->batch_rows - r->batch.rows));
        if (!rows) continue;
        struct sc_batch b;
        uint64_t first = r->end - r->rows;
        for (uint32_t i = 0; i < n_cols; i++) r->cols[i].is_read = false;
        SC_TRY(filter_window(r, rows, &b));
        r->rows -= rows;
        uint32_t n = sc_batch_count(&b);
        if (!r->batch.rows && n && (r->has_nest || n > rows / 8 * 7)) {
            tell_rows(r, first, &b, true);
            SC_TRY(give_window(r, &b));
            *ret = &r->batch;
            return NULL;
        }
        tell_rows(r, first, &b, false);
        if (n) SC_TRY(gather_window(r, &b));
        else skip_window(r, rows);
    }
    for (uint32_t i = 0; i < n_cols; i++)
        if (!r->cols[i].is_missing && r->cols[i].is_used) set_vec(&r->out[i], &r->cols[i].out);
    *ret = &r->batch;
    return NULL;
}

static struct sc_error *reader_next(struct sc_scan_reader *base, struct sc_batch **ret) {
    struct reader *r = reader_of(base);
    return sc_pq_calendar_error(&r->calendar, next_batch(r, ret));
}

/* Over the row groups that the split has rows of. */
static bool split_bounds(struct reader *r, int64_t *min, int64_t *max) {
    const struct column *c = &r->cols[0];
    struct sc_col_stats s;
    *min = INT64_MAX;
    *max = INT64_MIN;
    for (uint64_t rows = 0; rows < r->skip + r->wanted; rows += r->meta->groups[r->group++].rows) {
        if (c->is_missing || c->nest || r->group == r->meta->n_groups) return false;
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
    const struct sc_scan one = {.options = scan->options, .n_options = scan->n_options, .table = {1, &scan->table.fields[col]}, .columns = &scan->columns[col]};
    const struct sc_reader_env small = {env->storage, env->files, env->cancel, env->time_zone, .batch_rows = 1};
    struct sc_scan_reader *r = NULL;
    sc_error_free(reader_open(&one, split, &small, &r));
    bool known = r && reader_of(r)->skips_data && split_bounds(reader_of(r), ret_min, ret_max);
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
    for (const struct column *c = r->cols; c < r->cols + r->scan->table.n; c++) {
        uint32_t n = c->is_missing || (!c->is_used && !c->is_filtered) ? 0 : c->nest ? c->nest->n_leaves : 1;
        for (uint32_t i = 0; i < n; i++) {
            const struct sc_pq_chunk *chunk = &g->chunks[c->nest ? c->nest->leaves[i].leaf : c->leaf];
            SC_TRY_ALLOC(sc_vec_push(&r->mem, to, ((struct sc_byte_range){chunk->off, chunk->len})));
        }
    }
    return NULL;
}

static struct sc_error *announce(struct reader *r, const struct sc_split *splits, uint32_t n, struct sc_prefetch **ret) {
    const struct sc_storage *s = r->env.storage;
    struct ranges ranges = {0};
    for (uint32_t i = 0; i < n; i++) {
        SC_TRY(take_split(r, &splits[i]));
        for (; r->wanted; r->rows = 0) {
            SC_TRY(next_group(r));
            if (r->rows)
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
             SC_FORMAT_SPARK_SCHEMA | SC_FORMAT_DEFAULTS | SC_FORMAT_CONVERTS_HIVE,
    .merge_setting = "spark.sql.parquet.mergeSchema",
    .bounds = reader_bounds, .prefetch = reader_prefetch, .suffix = sc_pq_suffix, .create = sc_pq_create, .put = sc_pq_put, .finish = sc_pq_finish, .discard = sc_pq_discard,
};
