#include "reader.h"

#include <ctype.h>

#include "base/utf8.h"
#include "layout.h"
#include "base/names/name.h"
#include "roles/common/formats/io/outlet.h"
#include "roles/common/formats/scan/folders.h"
#include "roles/common/formats/scan/stages.h"
#include "roles/common/serde/csv/index.h"
#include "roles/common/serde/csv/variant.h"
#include "roles/common/value/numeral.h"

#define NO_COLUMN UINT32_MAX

struct column {
    const struct sc_type *type;
    uint32_t at;   /* place among a record's fields */
    uint32_t size; /* bytes of a value */
    unsigned char *data;
    uint64_t *valid;
    bool has_nulls;
    enum sc_csv_style style;
    uint8_t stage; /* of a variant */
    void *missing; /* the default, for records that lack the field or cannot be read; NULL: null */
};

struct reader {
    struct sc_scan_reader base;
    const struct sc_scan *scan;
    struct sc_reader_env env;
    struct sc_arena mem, heap; /* of the reader; of the batch: malformed records and variants */
    struct sc_csv_options options;
    struct sc_zone_cache zones;
    struct sc_csv_records records;
    struct sc_csv_index *index; /* NULL: not with these options */
    uint32_t stride;            /* records to index next: few where the work for many was lost to a malformed one */
    bool odd_doubles;           /* nanValue or an infinity may look like a number */
    uint32_t batch_rows;
    uint32_t n_fields; /* of a record that is whole; 0: whatever it has */
    uint32_t corrupt;  /* the column for malformed records, or NO_COLUMN */
    struct column *cols;
    struct sc_error *failure; /* of a variant, in a loop that only tells malformed records from others */
    struct sc_arena names_mem;
    struct sc_schema names;   /* singleVariantColumn: of the file's header */
    uint8_t *variant_stages;  /* singleVariantColumn */
    struct sc_scan_stages stages;
    struct sc_vec *vecs;
    struct sc_batch batch;
};

static struct reader *reader_of(struct sc_scan_reader *r) { return SC_CONTAINER_OF(r, struct reader, base); }

/* Spark counts a record's fields without the column for malformed ones, wherever that stands in the schema. */
static uint32_t place_of(const struct reader *r, uint32_t i) {
    uint32_t at = r->scan->columns ? r->scan->columns[i] : i;
    if (r->corrupt == NO_COLUMN) return at;
    return at - (at > (r->scan->columns ? r->scan->columns[r->corrupt] : r->corrupt));
}

static struct sc_error *make_columns(struct reader *r) {
    const struct sc_schema *t = &r->scan->table;
    r->cols = SC_NEW_N(&r->mem, struct column, t->n);
    r->vecs = SC_NEW_N(&r->mem, struct sc_vec, t->n);
    if (!r->cols || !r->vecs) return sc_error_no_memory();
    SC_TRY(sc_forms_corrupt(&r->mem, &r->options.forms, t, &r->corrupt));
    for (uint32_t i = 0; i < t->n; i++) {
        const struct sc_field *f = &t->fields[i];
        uint32_t size = sc_phys_size(sc_phys_of(f->type));
        if (!sc_csv_has_type(f->type) && f->type->id != SC_T_VARIANT)
            return SC_ERR(UNSUPPORTED_FEATURE, {"feature", SC_F("%s columns in CSV (" SC_STR_FMT ")", sc_type_name(&r->mem, f->type), SC_STR_ARG(f->name))});
        r->cols[i] = (struct column){.type = f->type, .size = size, .at = i == r->corrupt ? NO_COLUMN : place_of(r, i),
                                     .data = sc_arena_zalloc(&r->mem, r->batch_rows, size), .valid = SC_NEW_N(&r->mem, uint64_t, SC_BITS_WORDS(r->batch_rows))};
        if (!r->cols[i].data || !r->cols[i].valid) return sc_error_no_memory();
        SC_TRY(sc_scan_default(&r->mem, r->scan, f, r->env.time_zone, &r->cols[i].missing));
        if (sc_phys_of(f->type) != SC_P_STR) /* strings would refer to the rewritten text */
            r->cols[i].style = sc_csv_style_of(&r->scan->hints.detected, f->name);
        r->vecs[i] = (struct sc_vec){.type = f->type, .phys = sc_phys_of(f->type), .form = SC_FLAT, .data = r->cols[i].data};
    }
    return NULL;
}

/* enforceSchema=false: the header must have the scan's names in their places. */
static struct sc_error *check_header(struct reader *r) {
    for (uint32_t i = 0; i < r->scan->table.n; i++) {
        if (r->cols[i].at == NO_COLUMN) continue;
        struct sc_str name = r->cols[i].at < r->records.scan.n_fields ? sc_csv_text(&r->records.scan, &r->records.scan.fields[r->cols[i].at]) : SC_STR("");
        if (!sc_name_lower_eq(name, r->scan->table.fields[i].name))
            return sc_window_refuse(&r->records.window, SC_F("the CSV header does not conform to the schema: it has '" SC_STR_FMT "' where the schema has '" SC_STR_FMT "'", SC_STR_ARG(name), SC_STR_ARG(r->scan->table.fields[i].name)));
    }
    return NULL;
}

/* A record with more or fewer values than the table has columns is malformed: but, as in Spark, only when the query reads all of them. */
static void count_fields(struct reader *r) {
    uint32_t n = r->scan->table.n - (r->corrupt != NO_COLUMN);
    r->n_fields = !r->scan->hints.has_width || n == r->scan->hints.width ? n : 0;
}

static struct sc_error *make_index(struct reader *r) {
    const struct sc_str words[] = {r->options.nan, r->options.inf, r->options.minus_inf};
    for (size_t i = 0; i < SC_COUNTOF(words); i++) r->odd_doubles |= words[i].n && isdigit((unsigned char)words[i].p[words[i].n - 1]);
    r->stride = SC_CSV_INDEX_RECORDS;
    if (r->options.forms.variant.n) SC_TRY_ALLOC(r->variant_stages = sc_arena_alloc(&r->mem, (size_t)r->options.max_columns));
    else if (sc_csv_index_suits(&r->options)) SC_TRY_ALLOC(r->index = sc_arena_alloc(&r->mem, sizeof *r->index));
    return NULL;
}

/* Takes the columns from where the header names them. Those that it lacks are null. */
static struct sc_error *match_header(struct reader *r) {
    struct sc_arena scratch = {0};
    struct sc_schema header = {0};
    struct sc_hash_index by_name = {0};
    struct sc_error *e = sc_csv_name_columns(&scratch, &r->options, &r->records.scan, &header);
    const bool has_namesakes = r->scan->hints.has_namesakes;
    for (uint32_t i = 0; has_namesakes && !e && i < header.n; i++) { /* they are no duplicates, and get no numbers */
        const struct sc_str given = sc_csv_text(&r->records.scan, &r->records.scan.fields[i]);
        if (!sc_is_ascii(given) && !(header.fields[i].name = sc_arena_str(&scratch, given)).p) e = sc_error_no_memory();
    }
    for (uint32_t i = 0; i < r->scan->table.n && !e; i++) {
        const struct sc_str name = r->scan->table.fields[i].name;
        if (i == r->corrupt) continue;
        const uint32_t at = sc_csv_find_column(&scratch, &by_name, &header, name, r->cols[i].at);
        const bool is_anothers = has_namesakes && at != NO_COLUMN && !sc_str_ieq(sc_str_trim(header.fields[at].name), sc_str_trim(name));
        r->cols[i].at = is_anothers ? NO_COLUMN : at;
    }
    if (r->n_fields)
        r->n_fields = header.n;
    sc_arena_free(&scratch);
    return e;
}

static struct sc_error *open_records(struct reader *r, const struct sc_split *s) {
    sc_csv_records_close(&r->records);
    SC_TRY(sc_csv_records_open(&r->records, &r->options, &r->env, s));
    return s->off ? NULL : sc_csv_skip_titles(&r->records);
}

static struct sc_error *read_header(struct reader *r) {
    bool found = false;
    SC_TRY(sc_csv_records_step(&r->records, &found));
    if (!found) return NULL;
    if (r->options.skip_headers) SC_TRY(sc_csv_keep_header(&r->records));
    if (r->variant_stages) return sc_csv_name_columns(&r->names_mem, &r->options, &r->records.scan, &r->names);
    return r->options.by_name ? match_header(r) : r->options.check_header ? check_header(r) : NULL;
}

static struct sc_error *take_split(struct reader *r, const struct sc_split *s) {
    for (uint32_t i = 0; i < r->scan->table.n; i++) r->cols[i].stage = 0;
    if (r->variant_stages) memset(r->variant_stages, 0, (size_t)r->options.max_columns);
    sc_arena_reset(&r->names_mem);
    r->names = (struct sc_schema){0};
    if (!r->options.header || (s->off && !r->options.by_name && !r->options.skip_headers && !r->variant_stages)) return open_records(r, s);
    struct sc_split from_start = *s; /* with those options, every split needs the header */
    from_start.off = 0;
    from_start.len += s->off;
    SC_TRY(open_records(r, &from_start));
    SC_TRY(read_header(r));
    if (!s->off) return NULL;
    const struct sc_buf header = r->records.header;
    r->records.header = (struct sc_buf){0};
    struct sc_error *e = open_records(r, s);
    r->records.header = header;
    return e;
}

static void reader_close(struct sc_scan_reader *base) {
    if (!base) return;
    struct reader *r = reader_of(base);
    sc_csv_records_close(&r->records);
    sc_stages_free(&r->stages);
    sc_zone_cache_free(&r->zones);
    sc_error_free(r->failure);
    sc_arena_free(&r->names_mem);
    sc_arena_free(&r->heap);
    sc_arena_free(&r->mem);
    free(r);
}

static struct sc_error *reader_open(const struct sc_scan *scan, const struct sc_split *split, const struct sc_reader_env *env, struct sc_scan_reader **ret) {
    struct reader *r = calloc(1, sizeof *r);
    SC_TRY_ALLOC(r);
    r->base.format = &sc_format_csv;
    r->scan = scan;
    r->env = *env;
    r->batch_rows = env->batch_rows ? SC_MIN(env->batch_rows, SC_BATCH_ROWS_MAX) : SC_BATCH_ROWS;
    const struct sc_forms_env forms = {.a = &r->mem, .zone_name = sc_str_c(env->time_zone), .detected = scan->hints.detected};
    struct sc_error *e = sc_csv_options_read(&forms, scan->options, scan->n_options, &r->options);
    if (!e) e = make_columns(r);
    if (!e) count_fields(r);
    if (!e) e = make_index(r);
    if (!e) e = sc_stages_init(&r->mem, scan, &r->env, r->batch_rows, &r->stages);
    if (!e) e = take_split(r, split);
    if (e) reader_close(&r->base);
    else *ret = &r->base;
    return e;
}

static struct sc_error *reader_reopen(struct sc_scan_reader *base, const struct sc_split *split) { return take_split(reader_of(base), split); }

static struct sc_error *malformed(const struct reader *r) {
    struct sc_str text = {r->records.scan.buf + r->records.scan.record, r->records.scan.record_n};
    struct sc_str path = r->records.window.stream.file->path;
    return SC_ERR(MALFORMED_RECORD, {"badRecord", SC_F("[" SC_STR_FMT "]", (int)SC_MIN(text.n, (size_t)200), text.p)}, {"path", SC_F(SC_STR_FMT, SC_STR_ARG(path))});
}

static void put_null(struct column *c, uint32_t row) {
    sc_bit_clear(c->valid, row);
    memset(c->data + (size_t)row * c->size, 0, c->size);
    c->has_nulls = true;
}

static void put_default(struct column *c, uint32_t row) {
    if (!c->missing) {
        put_null(c, row);
        return;
    }
    memcpy(c->data + (size_t)row * c->size, c->missing, c->size);
    sc_bit_set(c->valid, row);
}

/* Of the field, or without one of the whole record. */
static void put_variant(struct reader *r, struct column *c, uint32_t row, struct sc_csv_field *f) {
    struct sc_csv_scan *s = &r->records.scan;
    struct sc_str v = SC_STR("");
    if (!r->failure)
        r->failure = f ? sc_csv_field_variant(&r->heap, s, f, &r->zones, &c->stage, &v)
                       : sc_csv_record_variant(&r->heap, s, r->options.header ? &r->names : NULL, &r->zones, r->variant_stages, &v);
    ((struct sc_strv *)(void *)c->data)[row] = sc_strv_make(v.p, (uint32_t)v.n);
    sc_bit_set(c->valid, row);
}

static bool parse_field(struct reader *r, const struct column *c, struct sc_str text, void *to) {
    char standard[SC_NUMBER_TEXT_MAX];
    if (!c->style || !sc_csv_standardize(c->style, &text, standard))
        return sc_csv_value(&r->options, c->type, text, &r->zones, to);
    return sc_forms_value(&(struct sc_forms){.zone = r->options.forms.zone}, c->type, text, &r->zones, to);
}

/* False when the field is not a valid value of the column's type: it has the default then. */
static bool put_field(struct reader *r, struct column *c, uint32_t row, struct sc_csv_field *f) {
    struct sc_str text;
    if (c->type->id == SC_T_VARIANT) return put_variant(r, c, row, f), true;
    bool present = sc_csv_present(&r->records.scan, f, &text);
    bool is_set = present && parse_field(r, c, text, c->data + (size_t)row * c->size);
    if (is_set) sc_bit_set(c->valid, row);
    else if (present) put_default(c, row);
    else put_null(c, row);
    return is_set == present;
}

/* ---- regular records, column by column ---- */

/* The usual spellings of the usual types; false leaves it to put_field. */
__attribute__((always_inline)) static inline bool put_usual(enum sc_type_id id, const struct sc_type *t, struct sc_str s, void *to) {
    struct sc_numeral x;
    if (id == SC_T_STRING) return sc_strv_store_padded(to, s.p, (uint32_t)s.n), true;
    if (id == SC_T_DATE) return sc_forms_plain_date(s, to);
    return id != SC_T_VOID && sc_numeral_read(s, &x) && sc_numeral_store(&x, id, t, to);
}

/* Does a malformed record ask for more than nulls? */
static bool is_strict(const struct reader *r) { return r->corrupt != NO_COLUMN || r->options.forms.mode != SC_PERMISSIVE; }

__attribute__((always_inline)) static inline uint32_t put_column_of(enum sc_type_id id, struct reader *r, struct column *c, uint32_t row, uint32_t n) {
    const struct sc_csv_index *x = r->index;
    const struct sc_str null = r->options.null_value;
    const struct column col = *c; /* which the values that are stored cannot change */
    const char quote = r->options.quote;
    for (uint32_t i = 0; i < n; i++) {
        const struct sc_csv_field f = sc_csv_index_field(x, quote, i, col.at);
        const struct sc_str s = {f.p, f.n};
        if (SC_LIKELY(s.n && !sc_str_eq(s, null) && put_usual(id, col.type, s, col.data + (size_t)(row + i) * col.size))) continue;
        if (col.at >= sc_csv_index_fields(x, i)) put_default(c, row + i);
        else if (!put_field(r, c, row + i, &(struct sc_csv_field){f.p, f.n, f.is_quoted}) && is_strict(r)) return i;
    }
    return n;
}

/* Of the first n records of the index, from `row` on. Returns how many of them need nothing more. */
static uint32_t put_column(struct reader *r, struct column *c, uint32_t row, uint32_t n) {
    for (uint32_t i = row; i < row + n; i = (i | 63) + 1) c->valid[i / 64] |= ~(uint64_t)0 << i % 64;
    bool is_regional = c->style || (c->type->id == SC_T_DECIMAL && r->options.forms.numbers);
    switch (is_regional ? SC_T_VOID : c->type->id) {
    case SC_T_BYTE:
    case SC_T_SHORT:
    case SC_T_INT: return put_column_of(c->type->id, r, c, row, n);
    case SC_T_LONG: return put_column_of(SC_T_LONG, r, c, row, n);
    case SC_T_DECIMAL: return put_column_of(SC_T_DECIMAL, r, c, row, n);
    case SC_T_STRING: return put_column_of(SC_T_STRING, r, c, row, n);
    case SC_T_DOUBLE: return put_column_of(r->odd_doubles ? SC_T_VOID : SC_T_DOUBLE, r, c, row, n);
    case SC_T_DATE: return put_column_of(r->options.forms.date ? SC_T_VOID : SC_T_DATE, r, c, row, n);
    default: return put_column_of(SC_T_VOID, r, c, row, n);
    }
}

/* How many records of the index precede one that may repeat the header. */
static uint32_t count_before_header(const struct reader *r) {
    const struct sc_str header = {(const char *)r->records.header.p, r->records.header.n};
    for (uint32_t i = 0; header.n && i < r->index->n; i++) {
        const size_t at = sc_csv_index_bytes(r->index, i);
        const struct sc_str line = sc_csv_unmarked((struct sc_str){r->index->text + at, sc_csv_index_bytes(r->index, i + 1) - at});
        if (line.n <= header.n + 2 && sc_str_starts(line, header)) return i;
    }
    return r->index->n;
}

/* Takes regular records while there are some and the batch has room; returns its rows then. */
static uint32_t put_regular(struct reader *r, uint32_t row) {
    struct sc_csv_scan *s = &r->records.scan;
    struct sc_window *w = &r->records.window;
    for (bool more = true; more;) {
        (r->scan->table.n ? sc_csv_index_make : sc_csv_index_records)(r->index, s, SC_MIN(r->stride, r->batch_rows - row),
                                                                      w->end - SC_MIN(w->end, w->base + s->at));
        uint32_t n = count_before_header(r);
        for (uint32_t i = 0; r->n_fields && is_strict(r) && i < n; i++)
            if (sc_csv_index_fields(r->index, i) != r->n_fields) n = i;
        for (uint32_t i = 0; i < r->scan->table.n && n; i++) n = put_column(r, &r->cols[i], row, n);
        w->at = s->at += sc_csv_index_bytes(r->index, n);
        if (n && s->at > 1) s->cr_bytes = s->buf[s->at - 2] == '\r' ? 2 : 0; /* the last record may have no line end */
        row += n;
        more = n == r->stride;
        if (more || n < r->index->n) r->stride = SC_MIN(2 * n + 1, SC_CSV_INDEX_RECORDS);
    }
    return row;
}

/* ---- any record ---- */

/* Converts the record's fields to row `row`. False when it is malformed: what could not be read is null. */
static bool put_record(struct reader *r, uint32_t row) {
    struct sc_csv_scan *s = &r->records.scan;
    const uint32_t width = r->variant_stages ? r->names.n : r->n_fields;
    bool good = !width || s->n_fields == width;
    for (struct column *c = r->cols; c < r->cols + r->scan->table.n; c++) {
        if (r->variant_stages && c->type->id == SC_T_VARIANT) put_variant(r, c, row, NULL);
        else if (c->at < s->n_fields && !r->variant_stages) good &= put_field(r, c, row, &s->fields[c->at]);
        else put_default(c, row);
    }
    return good;
}

/* With a column for malformed records: the record's text is copied before fields are taken out of it in place. */
static struct sc_error *put_both(struct reader *r, uint32_t row, bool *good) {
    struct column *c = &r->cols[r->corrupt];
    struct sc_csv_scan *s = &r->records.scan;
    bool copy = false;
    for (uint32_t i = 0; i < s->n_fields && !copy; i++) copy = s->fields[i].is_raw;
    struct sc_str text = {s->buf + s->record, s->record_n};
    text.n -= text.n && (text.p[text.n - 1] == '\n' || text.p[text.n - 1] == '\r');
    if (copy) text = sc_arena_str(&r->heap, text);
    SC_TRY_ALLOC(text.p);
    *good = put_record(r, row);
    if (*good) return NULL;
    ((struct sc_strv *)(void *)c->data)[row] = sc_strv_make(text.p, (uint32_t)text.n);
    sc_bit_set(c->valid, row);
    return NULL;
}

/* Fills the batch from the records at hand; leaves it short when the window has no more. */
static struct sc_error *fill_batch(struct reader *r, bool *at_end) {
    uint32_t row = 0;
    for (uint32_t i = 0; i < r->scan->table.n; i++) r->cols[i].has_nulls = false;
    while (row < r->batch_rows) {
        enum sc_csv_next next;
        bool good = true;
        if (r->index) row = put_regular(r, row);
        if (row == r->batch_rows) break;
        SC_TRY(sc_csv_records_next(&r->records, &next));
        *at_end = next == SC_CSV_END;
        if (*at_end || (next == SC_CSV_MORE && row)) break;
        if (next == SC_CSV_MORE) {
            SC_TRY(sc_csv_records_fill(&r->records));
            continue;
        }
        if (r->corrupt == NO_COLUMN) good = put_record(r, row);
        else SC_TRY(put_both(r, row, &good));
        if (good || r->options.forms.mode == SC_PERMISSIVE) row++;
        else if (r->options.forms.mode == SC_FAILFAST) return malformed(r);
    }
    for (uint32_t i = 0; i < r->scan->table.n; i++) r->vecs[i].valid = r->cols[i].has_nulls ? r->cols[i].valid : NULL;
    r->batch = (struct sc_batch){.rows = row, .n_cols = r->scan->table.n, .cols = r->vecs};
    return NULL;
}

static struct sc_error *reader_next(struct sc_scan_reader *base, struct sc_batch **ret) {
    struct reader *r = reader_of(base);
    const struct sc_csv_scan *s = &r->records.scan;
    for (bool at_end = false; !at_end;) {
        SC_TRY(sc_cancel_check(r->env.cancel));
        if (!s->at_end && s->n - s->at < r->records.window.cap / 2) SC_TRY(sc_csv_records_fill(&r->records));
        sc_arena_reset(&r->heap);
        SC_TRY(fill_batch(r, &at_end));
        struct sc_error *failure = r->failure;
        r->failure = NULL;
        SC_TRY(failure);
        for (uint32_t i = 0; i < r->stages.n && sc_batch_count(&r->batch); i++)
            if (!r->stages.v[i].is_off) SC_TRY(sc_stages_run(&r->stages, i, &r->batch));
        if (!sc_batch_count(&r->batch)) continue;
        *ret = &r->batch;
        return NULL;
    }
    *ret = NULL;
    return NULL;
}

const struct sc_format sc_format_csv = {
    .name = "csv", .inspect = sc_csv_inspect, .merge = sc_csv_merge,
    .flags = SC_FORMAT_POSITIONAL | SC_FORMAT_DEFAULTS | SC_FORMAT_TEXT_FIELDS,
    .open = reader_open, .next = reader_next, .reopen = reader_reopen, .close = reader_close,
    .suffix = sc_csv_suffix, .create = sc_csv_create, .put = sc_csv_put_batch, .finish = sc_outlet_finish, .discard = sc_outlet_discard,
};
