/* Lines to batches. Columns are found by position; missing ones are null and surplus ones are ignored. */
#include "hivetext.h"
#include "roles/common/formats/io/outlet.h"
#include "roles/common/formats/io/recode.h"
#include "roles/common/formats/io/records.h"

struct reader {
    struct sc_records records;
    struct sc_forms forms; /* no column takes malformed records */
    struct sc_hivetext_options options;
    struct sc_hivetext_parser parser;
    struct sc_str *fields; /* of a line, up to the last one that is read */
    uint32_t n_fields;
    uint32_t *lengths;    /* by field: of CHAR and VARCHAR, else 0 */
    uint32_t rest_field;  /* the one that takes the rest of the line, or UINT32_MAX */
    uint32_t header_left; /* lines still to be skipped */
    uint32_t lines_ahead; /* known to follow in the window; they end at `ahead_end` */
    uint64_t ahead_end;   /* offset in the file's text */
};

static struct reader *reader_of(struct sc_scan_reader *base) {
    return SC_CONTAINER_OF(SC_CONTAINER_OF(base, struct sc_records, base), struct reader, records);
}

static struct sc_error *inspect(bool quoted, struct sc_arena *a, const struct sc_reader_env *env,
                                const struct sc_file_info *file, const struct sc_option *options, uint32_t n_options,
                                struct sc_file_facts *ret) {
    struct sc_hivetext_options o;
    *ret = (struct sc_file_facts){0};
    if (!env->schema_known)
        return SC_ERR(UNABLE_TO_INFER_SCHEMA, {"format", "Hive text"},
                      {"path", SC_F(SC_STR_FMT, SC_STR_ARG(file->path))});
    SC_TRY(sc_hivetext_options_read(quoted, options, n_options, &o));
    /* Only a file's first line is sure to lie in its first split. */
    bool splittable = o.header_lines <= 1 && !o.footer_lines && sc_window_splittable(file->path, o.encoding);
    return sc_window_splits(a, file, splittable, ret);
}

static struct sc_error *inspect_text(struct sc_arena *a, const struct sc_reader_env *env,
                                     const struct sc_file_info *file, const struct sc_option *options,
                                     uint32_t n_options, struct sc_file_facts *ret) {
    return inspect(false, a, env, file, options, n_options, ret);
}

static struct sc_error *inspect_csv(struct sc_arena *a, const struct sc_reader_env *env,
                                    const struct sc_file_info *file, const struct sc_option *options,
                                    uint32_t n_options, struct sc_file_facts *ret) {
    return inspect(true, a, env, file, options, n_options, ret);
}

/* ---- lines ---- */

enum line { LINE_FOUND, LINE_NEEDS_BYTES, LINE_NONE };

/* Is the next line followed by at least as many as the footer has? */
static enum line look_past_footer(struct reader *r) {
    struct sc_window *w = &r->records.window;
    const size_t at = w->at;
    enum line found = LINE_FOUND;
    struct sc_str line;
    if (r->lines_ahead)
        w->at = (size_t)(r->ahead_end - w->base);
    while (found == LINE_FOUND && r->lines_ahead <= r->options.footer_lines) {
        if (sc_window_done(w))
            found = LINE_NONE;
        else if (sc_window_line(w, &line))
            r->lines_ahead++;
        else
            found = LINE_NEEDS_BYTES;
    }
    r->ahead_end = w->base + w->at;
    r->lines_ahead -= found == LINE_FOUND;
    w->at = at;
    return found;
}

static enum line next_line(struct reader *r, struct sc_str *ret) {
    struct sc_window *w = &r->records.window;
    enum line found = r->options.footer_lines ? look_past_footer(r) : sc_window_done(w) ? LINE_NONE : LINE_FOUND;
    return found == LINE_FOUND && !sc_window_line(w, ret) ? LINE_NEEDS_BYTES : found;
}

/* ---- rows ---- */

static struct sc_error *split_line(struct reader *r, struct sc_str line) {
    const struct sc_hivetext_options *o = &r->options;
    if (!o->quoted) {
        for (uint32_t i = 0; i < r->n_fields; i++)
            r->fields[i] = i == r->rest_field ? line : sc_hivetext_take(o, &line, o->delimiters[0]);
        return NULL;
    }
    char *room = SC_NEW_N(&r->records.heap, char, line.n + 1);
    SC_TRY_ALLOC(room);
    memset(r->fields, 0, r->n_fields * sizeof *r->fields);
    if (sc_hivecsv_split(o, line, room, r->fields, r->n_fields))
        return NULL;
    return sc_window_refuse(&r->records.window, "the line before ends inside quotes, which OpenCSVSerde cannot read; "
                                                "use the csv format with the option multiLine");
}

static uint32_t field_of(const struct sc_scan *scan, uint32_t column) {
    return scan->columns ? scan->columns[column] : column;
}

static struct sc_error *append_row(struct reader *r, struct sc_str line) {
    struct sc_build *rows = &r->records.rows;
    SC_TRY(split_line(r, line));
    for (uint32_t i = 0; i < rows->n_child; i++) {
        uint32_t field = field_of(r->records.scan, i);
        r->parser.length = r->lengths[field];
        sc_hivetext_parse(&r->parser, r->fields[field], 1, &rows->child[i]);
    }
    sc_build_close(rows);
    return r->parser.failed || rows->failed ? sc_error_no_memory() : NULL;
}

static struct sc_error *fill(struct sc_records *x, bool *at_end) {
    struct reader *r = reader_of(&x->base);
    while (x->rows.n < x->batch_rows) {
        struct sc_str line = {0};
        enum line found = next_line(r, &line);
        *at_end = found == LINE_NONE;
        if (*at_end || (found == LINE_NEEDS_BYTES && x->rows.n)) /* rows refer to the window */
            return NULL;
        if (found == LINE_NEEDS_BYTES) {
            SC_TRY(sc_cancel_check(x->env.cancel));
            SC_TRY(sc_window_fill(&x->window));
        } else if (r->header_left) {
            r->header_left--;
        } else {
            SC_TRY(append_row(r, line));
        }
    }
    return NULL;
}

/* ---- readers ---- */

static struct sc_error *reader_reopen(struct sc_scan_reader *base, const struct sc_split *s) {
    struct reader *r = reader_of(base);
    /* A delimiter can be any byte, and so can a binary value: strings are repaired after the line is split. */
    struct sc_str encoding = sc_recode_is_utf8(r->options.encoding) ? SC_STR(SC_ENCODING_RAW) : r->options.encoding;
    r->header_left = s->off ? 0 : r->options.header_lines;
    r->lines_ahead = 0;
    sc_window_close(&r->records.window);
    return sc_window_open(&r->records.window, &r->records.env, sc_split_file(s), encoding, (struct sc_str){0}, s->off,
                          s->len);
}

static void reader_close(struct sc_scan_reader *base) {
    if (!base)
        return;
    struct reader *r = reader_of(base);
    sc_records_free(&r->records);
    free(r);
}

static struct sc_error *plan_fields(struct reader *r) {
    const struct sc_scan *scan = r->records.scan;
    r->rest_field = r->options.last_takes_rest && scan->hints.width ? scan->hints.width - 1 : UINT32_MAX;
    for (uint32_t i = 0; i < scan->table.n; i++) {
        if (field_of(scan, i) >= INT32_MAX || !scan->table.fields[i].name.n)
            return SC_ERR(INVALID_ARGUMENT, {"what", "Hive text"}, {"reason", "a column has no name or no position"});
        r->n_fields = SC_MAX(r->n_fields, field_of(scan, i) + 1);
    }
    r->fields = SC_NEW_N(&r->records.mem, struct sc_str, (size_t)r->n_fields + 1);
    return r->fields ? NULL : sc_error_no_memory();
}

static struct sc_error *read_lengths(struct reader *r) {
    const struct sc_scan *scan = r->records.scan;
    r->lengths = SC_NEW_N(&r->records.mem, uint32_t, (size_t)r->n_fields + 1);
    SC_TRY_ALLOC(r->lengths);
    for (uint32_t i = 0; i < SC_MIN(scan->hints.n_lengths, r->n_fields); i++)
        r->lengths[i] = scan->hints.lengths[i];
    return NULL;
}

static struct sc_error *prepare(struct reader *r, const struct sc_split *split) {
    struct sc_records *x = &r->records;
    bool quoted = x->base.format == &sc_format_hivecsv;
    r->parser = (struct sc_hivetext_parser){.options = &r->options, .heap = &x->heap};
    SC_TRY(sc_hivetext_options_read(quoted, x->scan->options, x->scan->n_options, &r->options));
    SC_TRY(sc_hivetext_check_schema(&x->mem, &r->options, &x->scan->table));
    SC_TRY(sc_zone_load(&x->mem, sc_str_c(x->env.time_zone), &r->parser.zone));
    SC_TRY(plan_fields(r));
    SC_TRY(read_lengths(r));
    SC_TRY(sc_records_init(x));
    return reader_reopen(&x->base, split);
}

static struct sc_error *reader_open(const struct sc_format *format, const struct sc_scan *scan,
                                    const struct sc_split *split, const struct sc_reader_env *env,
                                    struct sc_scan_reader **ret) {
    struct reader *r = calloc(1, sizeof *r);
    SC_TRY_ALLOC(r);
    r->records =
        (struct sc_records){.base.format = format, .scan = scan, .env = *env, .forms = &r->forms, .fill = fill};
    struct sc_error *e = prepare(r, split);
    if (e)
        reader_close(&r->records.base);
    else
        *ret = &r->records.base;
    return e;
}

static struct sc_error *open_text(const struct sc_scan *scan, const struct sc_split *split,
                                  const struct sc_reader_env *env, struct sc_scan_reader **ret) {
    return reader_open(&sc_format_hivetext, scan, split, env, ret);
}

static struct sc_error *open_csv(const struct sc_scan *scan, const struct sc_split *split,
                                 const struct sc_reader_env *env, struct sc_scan_reader **ret) {
    return reader_open(&sc_format_hivecsv, scan, split, env, ret);
}

const struct sc_format sc_format_hivetext = {
    .name = "hivetext",
    .flags = SC_FORMAT_POSITIONAL,
    .inspect = inspect_text,
    .open = open_text,
    .next = sc_records_next,
    .reopen = reader_reopen,
    .close = reader_close,
    .suffix = sc_hivetext_suffix,
    .create = sc_hivetext_create,
    .put = sc_hivetext_put,
    .finish = sc_hivetext_finish,
    .discard = sc_outlet_discard,
};

const struct sc_format sc_format_hivecsv = {
    .name = "hivecsv",
    .inspect = inspect_csv,
    .open = open_csv,
    .next = sc_records_next,
    .reopen = reader_reopen,
    .close = reader_close,
    .suffix = sc_hivecsv_suffix,
    .create = sc_hivecsv_create,
    .put = sc_hivetext_put,
    .finish = sc_hivetext_finish,
    .discard = sc_outlet_discard,
};
