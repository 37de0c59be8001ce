#include "folders.h"

#include "files.h"
#include "base/names/name.h"
#include "roles/common/formats/snapshot/entry.h"
#include "roles/common/serde/forms.h"
#include "roles/common/value/text.h"
#include "roles/common/value/datetime/zone.h"
#include "origin.h"
#include "roles/common/storage/partition.h"
#include "stages.h"

/* ---- values ---- */

bool sc_folder_value(const struct sc_type *t, struct sc_str s, const struct sc_zone *zone, void *to) {
    struct sc_forms f = {.zone = zone};
    int64_t i;
    double d;
    bool b;
    switch (t->id) {
    case SC_T_BOOLEAN:
        if (!sc_parse_bool(s, &b)) return false;
        *(uint8_t *)to = b;
        return true;
    case SC_T_BYTE:
    case SC_T_SHORT:
    case SC_T_INT:
    case SC_T_LONG: return sc_forms_int(s, &i) && sc_forms_store_int(t, i, to);
    case SC_T_FLOAT:
    case SC_T_DOUBLE:
        if (!sc_parse_f64(s, &d)) return false;
        if (t->id == SC_T_FLOAT) *(float *)to = (float)d;
        else *(double *)to = d;
        return true;
    case SC_T_DECIMAL: return sc_forms_decimal(t, s, to);
    case SC_T_STRING:
    case SC_T_CHAR:
    case SC_T_VARCHAR:
    case SC_T_BINARY:
        if (s.n > UINT32_MAX) return false;
        *(struct sc_strv *)to = sc_strv_make(s.p, (uint32_t)s.n);
        return true;
    default: return !t->n_fields && sc_forms_parse(&f, t, s, NULL, to);
    }
}

struct sc_error *sc_scan_default(struct sc_arena *a, const struct sc_scan *scan, const struct sc_field *f, const char *zone_name, void **ret) {
    const struct sc_option *o = sc_option_find(scan->hints.defaults, scan->hints.n_defaults, SC_F(SC_STR_FMT, SC_STR_ARG(f->name)));
    const struct sc_zone *zone;
    *ret = NULL;
    if (!o) return NULL;
    SC_TRY_ALLOC(*ret = sc_arena_zalloc(a, 1, 16));
    SC_TRY(sc_zone_load(a, sc_str_c(zone_name ? zone_name : "UTC"), &zone));
    if (sc_folder_value(f->type, o->value, zone, *ret)) return NULL;
    return SC_ERR(INVALID_ARGUMENT, {"what", SC_F("The default '" SC_STR_FMT "' of the column " SC_STR_FMT, SC_STR_ARG(o->value), SC_STR_ARG(f->name))},
                  {"reason", "it is not a valid value of the column's type"});
}

bool sc_folder_stat(const struct sc_type *t, struct sc_str s, const struct sc_zone *zone, struct sc_value *ret) {
    _Alignas(16) unsigned char v[16];
    *ret = (struct sc_value){0};
    if (!sc_folder_value(t, s, zone, v)) return false;
    switch (sc_phys_of(t)) {
    case SC_P_BOOL:
    case SC_P_I8: ret->i = *(int8_t *)v; return true;
    case SC_P_I16: ret->i = *(int16_t *)(void *)v; return true;
    case SC_P_I32: ret->i = *(int32_t *)(void *)v; return true;
    case SC_P_I64: ret->i = *(int64_t *)(void *)v; return true;
    case SC_P_I128: ret->i128 = *(sc_i128 *)(void *)v; return true;
    case SC_P_F32: ret->f = (double)*(float *)(void *)v; return true;
    case SC_P_F64: ret->f = *(double *)(void *)v; return true;
    case SC_P_STR: ret->s = s; return true;
    default: return false;
    }
}

/* `form` has 9 for a digit, and other characters as they are. */
static bool has_form(struct sc_str s, const char *form) {
    bool same = s.n == strlen(form);
    for (size_t i = 0; same && i < s.n; i++)
        same = form[i] == '9' ? s.p[i] >= '0' && s.p[i] <= '9' : s.p[i] == form[i];
    return same;
}

static size_t skip_digits(struct sc_str s, size_t i) {
    while (i < s.n && s.p[i] >= '0' && s.p[i] <= '9')
        i++;
    return i;
}

/* The precision of a number whose spelling leaves no digits after the point (12, 12., 1.2e3); else 0. */
static int64_t integral_precision(struct sc_str s) {
    size_t start = s.n && (s.p[0] == '-' || s.p[0] == '+');
    size_t point = skip_digits(s, start);
    size_t end = point < s.n && s.p[point] == '.' ? skip_digits(s, point + 1) : point;
    int64_t fraction = end > point ? (int64_t)(end - point - 1) : 0;
    int64_t exponent = 0;
    int64_t digits = 0;
    if (point == start && !fraction)
        return 0;
    if (end < s.n && (sc_lower(s.p[end]) != 'e' || !sc_forms_int(sc_str_sub(s, end + 1, s.n), &exponent)))
        return 0;
    for (size_t i = start; i < end; i++)
        digits += s.p[i] != '.' && (digits || s.p[i] != '0');
    return exponent < fraction || exponent > INT32_MAX ? 0 : SC_MAX(digits, 1) + exponent - fraction;
}

/* A cast also takes "inf" and "nan" in any case. */
static bool is_double(struct sc_str s) {
    double d;
    struct sc_str word = sc_str_trim(s);
    if (word.n && (word.p[0] == '-' || word.p[0] == '+'))
        word = sc_str_sub(word, 1, word.n);
    bool spelled = word.n && (word.p[0] == '.' || skip_digits(word, 0) || sc_str_eqc(word, "NaN") || sc_str_eqc(word, "Infinity"));
    return spelled && sc_parse_f64(s, &d);
}

const struct sc_type *sc_folder_type(struct sc_arena *a, struct sc_str s, const struct sc_zone *zone) {
    int64_t i;
    int32_t day;
    if (sc_str_trim(s).n == s.n && sc_forms_int(s, &i)) return sc_type_of(i >= INT32_MIN && i <= INT32_MAX ? SC_T_INT : SC_T_LONG);
    int64_t precision = integral_precision(s);
    if (precision && precision <= SC_DECIMAL_MAX)
        return sc_type_decimal(a, (unsigned)precision, 0);
    if (is_double(s))
        return sc_type_of(SC_T_DOUBLE);
    if (has_form(s, "9999-99-99") && sc_parse_date(s, &day))
        return sc_type_of(SC_T_DATE);
    if ((has_form(s, "9999-99-99 99:99:99") || has_form(s, "9999-99-99 99:99:99.9")) && sc_parse_timestamp(s, zone, &i))
        return sc_type_of(SC_T_TIMESTAMP);
    if ((has_form(s, "99:99:99") || has_form(s, "99:99:99.9")) && sc_folder_value(sc_type_of(SC_T_TIME), s, zone, &i))
        return sc_type_of(SC_T_TIME);
    return sc_type_of(SC_T_STRING);
}

const struct sc_type *sc_folder_wider(struct sc_arena *a, const struct sc_type *x, const struct sc_type *y) {
    if (!x || !y) return x ? x : y;
    if (sc_type_eq(x, y)) return x;
    if (x->id > y->id) {
        const struct sc_type *t = x;
        x = y;
        y = t;
    }
    if (x->id == SC_T_INT && (y->id == SC_T_LONG || y->id == SC_T_DOUBLE)) return y;
    if (y->id == SC_T_DECIMAL && x->id <= SC_T_DECIMAL && x->id >= SC_T_INT && x->id != SC_T_DOUBLE)
        return sc_type_decimal(a, x->id == SC_T_DECIMAL ? SC_MAX(x->precision, y->precision) : SC_MAX(y->precision, x->id == SC_T_INT ? 10 : 20), 0);
    if (x->id == SC_T_DATE && y->id == SC_T_TIMESTAMP) return y;
    return sc_type_of(SC_T_STRING); /* as Spark: numbers that would lose digits stay as they are written */
}

/* ---- reading ----
 *
 * The format's reader gets a scan without such columns and the filters that can do without them. Its batches then get a constant
 * vector for each, and the other filters run here. A file is not opened if its entry (snapshot/entry.h) or its constants make that
 * unnecessary. */

struct reader {
    struct sc_scan_reader base;
    const struct sc_scan *scan;
    const struct sc_format *format;
    struct sc_scan_reader *inner;
    struct sc_scan files, rest; /* what is read from files; the filters that remain, over all columns */
    struct sc_reader_env env, rest_env;
    struct sc_arena mem, folder; /* the reader's; the current folder's values */
    uint32_t *outer;            /* of each column of `files`: its number in the scan */
    uint32_t *number;           /* and the other way round; UINT32_MAX: in folders */
    struct sc_str path;         /* of the split whose values stand in cols; the split's own */
    struct sc_str partition;
    uint64_t off;
    struct sc_scan_stages stages;
    struct sc_vec *cols;
    const struct sc_zone *zone;
    struct sc_batch batch;
    bool reads_file;            /* for the current split; else */
    uint64_t counted;           /* so many rows of constants are left of it */
};

static struct reader *reader_of(struct sc_scan_reader *r) { return SC_CONTAINER_OF(r, struct reader, base); }

static bool in_files(const struct sc_expr *e, void *ctx) { return e->kind != SC_X_COLUMN || ((const struct reader *)ctx)->number[e->col] != UINT32_MAX; }

static const struct sc_expr *renumber(struct sc_arena *a, const struct sc_expr *e, void *ctx) {
    return e->kind == SC_X_COLUMN ? sc_expr_column(a, ((const struct reader *)ctx)->number[e->col], e->type, e->nullable, e->name) : e;
}

static struct sc_error *part_filters(struct reader *r) {
    r->files.filters = SC_NEW_N(&r->mem, const struct sc_expr *, r->scan->n_filters + 1);
    r->rest.filters = SC_NEW_N(&r->mem, const struct sc_expr *, r->scan->n_filters + 1);
    if (!r->files.filters || !r->rest.filters) return sc_error_no_memory();
    for (uint32_t i = 0; i < r->scan->n_filters; i++) {
        const struct sc_expr *e = r->scan->filters[i];
        if (!sc_expr_walk(e, in_files, r)) {
            r->rest.filters[r->rest.n_filters++] = e;
            continue;
        }
        e = sc_expr_map(&r->mem, e, renumber, r);
        SC_TRY_ALLOC(e);
        r->files.filters[r->files.n_filters++] = e;
    }
    return NULL;
}

static bool note_used(const struct sc_expr *e, void *ctx) {
    if (e->kind == SC_X_COLUMN) ((bool *)ctx)[e->col] = true;
    return true;
}

/* A join's filter, by the column's number among those of the files. */
struct moved {
    struct sc_row_filter base;
    const struct sc_row_filter *of;
};

static uint32_t pick_moved(const struct sc_row_filter *f, const struct sc_vec *v, const uint32_t *sel, uint32_t n, uint32_t *out) {
    const struct sc_row_filter *of = SC_CONTAINER_OF(f, const struct moved, base)->of;
    return of->pick(of, v, sel, n, out);
}

static bool moved_is_idle(const struct sc_row_filter *f) {
    const struct sc_row_filter *of = SC_CONTAINER_OF(f, const struct moved, base)->of;
    return of->is_idle && of->is_idle(of);
}

static bool moved_may_pass(const struct sc_row_filter *f, const struct sc_col_stats *s, uint64_t rows) {
    const struct sc_row_filter *of = SC_CONTAINER_OF(f, const struct moved, base)->of;
    return !of->may_pass || of->may_pass(of, s, rows);
}

static uint32_t moved_values(const struct sc_row_filter *f, int64_t *out, uint32_t most) {
    const struct sc_row_filter *of = SC_CONTAINER_OF(f, const struct moved, base)->of;
    return of->values ? of->values(of, out, most) : UINT32_MAX;
}

static void moved_learn(const struct sc_row_filter *f, const struct sc_col_stats *s, uint64_t rows) {
    const struct sc_row_filter *of = SC_CONTAINER_OF(f, const struct moved, base)->of;
    if (of->learn) of->learn(of, s, rows);
}

static struct sc_error *part_row_filters(struct reader *r, const struct sc_reader_env *env) {
    const struct sc_row_filter **files = SC_NEW_N(&r->mem, const struct sc_row_filter *, env->n_row_filters + 1);
    const struct sc_row_filter **rest = SC_NEW_N(&r->mem, const struct sc_row_filter *, env->n_row_filters + 1);
    struct moved *moved = SC_NEW_N(&r->mem, struct moved, env->n_row_filters + 1);
    if (!files || !rest || !moved) return sc_error_no_memory();
    r->env.row_filters = files;
    r->rest_env.row_filters = rest;
    r->env.n_row_filters = r->rest_env.n_row_filters = 0;
    for (uint32_t i = 0; i < env->n_row_filters; i++) {
        const struct sc_row_filter *f = env->row_filters[i];
        moved[i] = (struct moved){{r->number[f->col], pick_moved, moved_is_idle, moved_may_pass, moved_values, moved_learn, f->is_costly}, f};
        if (r->number[f->col] == UINT32_MAX) rest[r->rest_env.n_row_filters++] = f;
        else files[r->env.n_row_filters++] = &moved[i].base;
    }
    return NULL;
}

/* Which columns of the files does somebody look at after their own filters? */
static struct sc_error *make_env(struct reader *r, const struct sc_reader_env *env) {
    uint32_t n = r->scan->table.n;
    bool *used = SC_NEW_N(&r->mem, bool, n + 1), *inner = SC_NEW_N(&r->mem, bool, n + 1);
    if (!used || !inner) return sc_error_no_memory();
    for (uint32_t i = 0; i < n; i++) used[i] = !env->used || env->used[i];
    for (uint32_t i = 0; i < r->rest.n_filters; i++) sc_expr_walk(r->rest.filters[i], note_used, used);
    for (uint32_t i = 0; i < r->files.table.n; i++) inner[i] = used[r->outer[i]];
    r->env = *env;
    r->rest_env = *env;
    r->env.used = inner;
    return part_row_filters(r, env);
}

static bool asks_row_index(const struct sc_scan *s) {
    for (uint32_t i = 0; i < s->table.n; i++) {
        const struct sc_type *t = s->table.fields[i].type;
        for (uint32_t k = 0; s->columns[i] == SC_COLUMN_IN_FOLDERS && k < t->n_fields; k++)
            if (sc_str_eqc(t->fields[k].name, "row_index")) return true;
    }
    return false;
}

static struct sc_error *set_up(struct reader *r, const struct sc_reader_env *env) {
    uint32_t n = r->scan->table.n;
    r->files = r->rest = *r->scan;
    r->files.n_filters = r->rest.n_filters = 0;
    r->files.table = (struct sc_schema){0, SC_NEW_N(&r->mem, struct sc_field, n)};
    r->files.columns = SC_NEW_N(&r->mem, uint32_t, n);
    r->outer = SC_NEW_N(&r->mem, uint32_t, n);
    r->number = SC_NEW_N(&r->mem, uint32_t, n);
    r->cols = SC_NEW_N(&r->mem, struct sc_vec, n);
    if (!r->files.table.fields || !r->files.columns || !r->outer || !r->number || !r->cols) return sc_error_no_memory();
    for (uint32_t i = 0; i < n; i++) {
        uint32_t k = r->files.table.n;
        r->number[i] = UINT32_MAX;
        if (r->scan->columns[i] == SC_COLUMN_IN_FOLDERS) continue;
        r->files.table.fields[k] = r->scan->table.fields[i];
        r->files.columns[k] = r->scan->columns[i];
        r->outer[k] = i;
        r->number[i] = k;
        r->files.table.n++;
    }
    SC_TRY(sc_zone_load(&r->mem, sc_str_c(env->time_zone ? env->time_zone : "UTC"), &r->zone));
    SC_TRY(part_filters(r));
    SC_TRY(make_env(r, env));
    if (asks_row_index(r->scan)) SC_TRY_ALLOC(r->env.row_numbers = SC_NEW_N(&r->mem, int64_t, SC_BATCH_ROWS_MAX));
    return sc_stages_init(&r->mem, &r->rest, &r->rest_env, SC_BATCH_ROWS_MAX, &r->stages);
}

/* The text of column `name` in the folders above the file: the nearest one counts. */
static struct sc_error *find_text(struct reader *r, const struct sc_split *split, struct sc_str name, struct sc_str *ret) {
    struct sc_str path = split->partition.n ? split->partition : split->path;
    size_t end = path.n + (split->partition.n > 0); /* which ends without a slash */
    bool is_found = false;
    while (!split->partition.n && end && path.p[end - 1] != '/') end--;
    while (end) {
        size_t from = --end; /* at a slash */
        while (from && path.p[from - 1] != '/') from--;
        struct sc_str n, v;
        bool no_memory = false;
        if (sc_partition_parse(&r->folder, sc_str_sub(path, from, end), &n, &v, &no_memory) && sc_name_lower_eq(n, name)) {
            const bool is_best = sc_str_ieq(n, name); /* others yield as in sc_names_yield */
            if (is_best || !is_found) *ret = v;
            if (is_best) return NULL;
            is_found = true;
        }
        if (no_memory) return sc_error_no_memory();
        end = from;
    }
    if (is_found) return NULL;
    return SC_ERR(INTERNAL_ERROR, {"message", SC_F("No partition directory of " SC_STR_FMT " has a value for the column " SC_STR_FMT ".", SC_STR_ARG(path), SC_STR_ARG(name))});
}

static struct sc_error *set_constants(struct reader *r, const struct sc_split *split) {
    if (r->path.p && sc_str_eq(r->path, split->path) && r->off == split->off && sc_str_eq(r->partition, split->partition)) return NULL;
    sc_arena_reset(&r->folder);
    r->path = split->path;
    r->partition = split->partition;
    r->off = split->off;
    for (uint32_t i = 0; i < r->scan->table.n; i++) {
        const struct sc_field *f = &r->scan->table.fields[i];
        struct sc_str text = {0};
        if (r->number[i] != UINT32_MAX) continue;
        if (f->type->id == SC_T_STRUCT) { /* no folder names one */
            SC_TRY(sc_origin_value(&r->folder, f->type, split, r->format->flags & SC_FORMAT_COLUMNAR, r->env.row_numbers, &r->cols[i]));
            continue;
        }
        SC_TRY(find_text(r, split, f->name, &text));
        if (!text.p) {
            SC_TRY(sc_vec_null(&r->folder, f->type, &r->cols[i]));
            continue;
        }
        void *v = sc_arena_zalloc(&r->folder, 1, 16);
        SC_TRY_ALLOC(v);
        if (!sc_folder_value(f->type, text, r->zone, v))
            return SC_ERR(CAST_INVALID_INPUT, {"expression", SC_F("'" SC_STR_FMT "'", SC_STR_ARG(text))}, {"sourceType", "\"STRING\""},
                          {"targetType", SC_F("\"%s\"", sc_type_sql(&r->folder, f->type))});
        r->cols[i] = (struct sc_vec){.type = f->type, .phys = (uint8_t)sc_phys_of(f->type), .form = SC_CONST, .data = v};
    }
    return NULL;
}

static void reader_close(struct sc_scan_reader *base) {
    if (!base) return;
    struct reader *r = reader_of(base);
    r->format->close(r->inner);
    sc_stages_free(&r->stages);
    sc_arena_free(&r->folder);
    sc_arena_free(&r->mem);
    free(r);
}

static struct sc_error *reader_open(const struct sc_scan *scan, const struct sc_split *split, const struct sc_reader_env *env, struct sc_scan_reader **ret);

static bool passes_row_filters(const struct reader *r, const struct sc_file_entry *entry) {
    for (uint32_t i = 0, row; i < r->rest_env.n_row_filters; i++) {
        const struct sc_row_filter *f = r->rest_env.row_filters[i];
        if (!(f->is_idle && f->is_idle(f)) && r->cols[f->col].form == SC_CONST && !f->pick(f, &r->cols[f->col], NULL, 1, &row))
            return false;
    }
    for (uint32_t i = 0; i < r->env.n_row_filters; i++) {
        const struct sc_row_filter *f = r->env.row_filters[i];
        const struct sc_col_stats bounds = sc_file_entry_bounds(entry, r->files.columns[f->col]);
        if (bounds.has_minmax && !f->may_pass(f, &bounds, 1))
            return false;
    }
    return true;
}

static struct sc_error *take_split(struct reader *r, const struct sc_split *split) {
    struct sc_file_entry entry;
    SC_TRY(sc_file_entry_of(split, &entry));
    SC_TRY(set_constants(r, split));
    const bool passes = passes_row_filters(r, &entry), is_counted = entry.is_counted && !r->files.table.n;
    r->reads_file = passes && !(is_counted && !r->files.n_filters);
    r->counted = passes && !r->reads_file ? split->rows : 0;
    return NULL;
}

static struct sc_error *reader_reopen(struct sc_scan_reader *base, const struct sc_split *split) {
    struct reader *r = reader_of(base);
    SC_TRY(take_split(r, split));
    if (!r->reads_file)
        return NULL;
    return r->inner ? r->format->reopen(r->inner, split) : r->format->open(&r->files, split, &r->env, &r->inner);
}

static struct sc_error *next_counted(struct reader *r, struct sc_batch **ret) {
    const uint64_t most = r->env.batch_rows ? SC_MIN(r->env.batch_rows, SC_BATCH_ROWS_MAX) : SC_BATCH_ROWS;
    r->batch = (struct sc_batch){.rows = (uint32_t)SC_MIN(r->counted, most)};
    r->counted -= r->batch.rows;
    *ret = r->batch.rows ? &r->batch : NULL;
    return sc_cancel_check(r->env.cancel);
}

static struct sc_error *run_rest(struct reader *r, struct sc_batch *b) {
    for (uint32_t s = 0; s < r->stages.n && sc_batch_count(b); s++)
        if (!r->stages.v[s].is_off) SC_TRY(sc_stages_run(&r->stages, s, b));
    return NULL;
}

static struct sc_error *reader_next(struct sc_scan_reader *base, struct sc_batch **ret) {
    struct reader *r = reader_of(base);
    for (;;) {
        struct sc_batch *b;
        *ret = NULL;
        SC_TRY(r->reads_file ? r->format->next(r->inner, &b) : next_counted(r, &b));
        if (!b) return NULL;
        for (uint32_t i = 0; i < b->n_cols; i++) r->cols[r->outer[i]] = b->cols[i];
        r->batch = *b;
        r->batch.cols = r->cols;
        r->batch.n_cols = r->scan->table.n;
        SC_TRY(run_rest(r, &r->batch));
        if (!sc_batch_count(&r->batch)) continue;
        *ret = &r->batch;
        return NULL;
    }
}

static struct sc_error *reader_prefetch(const struct sc_scan *scan, const struct sc_split *splits, uint32_t n,
                                        const struct sc_reader_env *env, struct sc_prefetch **ret) {
    struct reader *r = calloc(1, sizeof *r);
    SC_TRY_ALLOC(r);
    r->scan = scan;
    r->format = sc_format_find(scan->format);
    struct sc_error *e = set_up(r, env);
    if (!e)
        e = take_split(r, splits);
    if (!e && r->reads_file)
        e = sc_format_prefetch(r->format, &r->files, splits, n, &r->env, ret);
    reader_close(&r->base);
    return e;
}

static const struct sc_format in_folders = {.name = "folders", .open = reader_open, .next = reader_next, .reopen = reader_reopen, .close = reader_close,
                                            .prefetch = reader_prefetch};

static struct sc_error *reader_open(const struct sc_scan *scan, const struct sc_split *split, const struct sc_reader_env *env, struct sc_scan_reader **ret) {
    struct reader *r = calloc(1, sizeof *r);
    SC_TRY_ALLOC(r);
    r->base.format = &in_folders;
    r->scan = scan;
    r->format = sc_format_find(scan->format);
    struct sc_error *e = set_up(r, env);
    if (!e) e = reader_reopen(&r->base, split);
    if (e) reader_close(&r->base);
    else *ret = &r->base;
    return e;
}

const struct sc_format *sc_format_of_scan(const struct sc_scan *scan) {
    const struct sc_format *f = sc_format_find(scan->format);
    for (uint32_t i = 0; f && i < scan->table.n; i++)
        if (scan->columns[i] == SC_COLUMN_IN_FOLDERS) return &in_folders;
    return f && scan->hints.is_snapshot ? &in_folders : f;
}
