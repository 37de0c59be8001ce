/* Rows of a CSV file that are not data: repeated headers, units below the header, totals, and a closing code fence.
 * Readers skip exactly the lines that were recognized here, so a row that only resembles them is never lost. */
#include <math.h>

#include "base/utf8.h"
#include "private.h"
#include "roles/common/value/text.h"

#define LINE_BYTES_MAX 2048u
#define UNIT_BYTES_MAX 24u
#define ROWS_MAX 200u      /* that are read of a sample whose sums are not needed */
#define SUM_TOLERANCE 1e-3 /* spreadsheets add values before they round them */

#define TITLES_MAX 8u /* that are recognized when they come again */

enum verdict { DATA, DOUBTFUL, CERTAIN };

/* The fields as they stand, since unescaping would change the sample. */
struct row {
    struct sc_str line;
    uint32_t n;
    struct sc_str *cells;
};

/* Of the rows that are taken for data. */
struct column {
    uint32_t n_filled, n_figures; /* cells, and those that begin like a number or date */
    double sums[2];               /* with a decimal point, and with a decimal comma */
};

struct table {
    uint32_t width, n_rows;
    struct column *columns;
    struct row first, last; /* held back from the columns until they are judged */
    struct sc_str subtotal; /* a line before the last that is labelled as a total */
    struct sc_str header, titles[TITLES_MAX], repeated_titles[TITLES_MAX];
    uint32_t n_titles;
    uint64_t header_hash;
    struct sc_str other_header; /* a line with the header's names in another spelling or order */
    bool header_is_text, repeats_header;
    bool has_sums; /* the columns cover the whole file */
};

/* Each cause is reported once a table. */
struct said {
    bool certain, doubtful;
};

struct search {
    struct sc_detection *d;
    const struct sc_csv_options *o;
    SC_VEC(char) lines;
    struct said units, totals, fence, headers, other_headers, titles;
    bool header_may_be_data; /* in some file, a row could equal it by chance */
};

/* ---- cells ---- */

static bool number_of(struct sc_str cell, bool decimal_comma, double *ret) {
    char out[SC_NUMBER_TEXT_MAX];
    if (sc_str_starts(cell, SC_STR("$")))
        cell = sc_str_sub(cell, 1, cell.n);
    return sc_csv_standardize(decimal_comma ? SC_STYLE_DECIMAL_COMMA : SC_STYLE_DECIMAL_POINT, &cell, out) &&
           sc_parse_f64(cell, ret);
}

static bool is_total_label(struct sc_str cell) {
    static const char *const labels[] = {"total",  "totals",    "grand total", "subtotal", "sum",    "summe",
                                         "gesamt", "insgesamt", "gesamtsumme", "totale",   "totaal", "somme",
                                         "suma",   "soma",      "Итого",       "Всего",    "合计",   "合計"};
    if (sc_str_ends(cell, SC_STR(":")))
        cell.n--;
    return sc_detect_is_among(sc_str_trim(cell), labels, SC_COUNTOF(labels));
}

static bool is_unit(struct sc_str cell) {
    static const char *const units[] = {
        "%",  "$",   "€",   "£",  "¥",   "EUR", "USD", "GBP", "CHF", "JPY",  "°C",  "°F",   "°",   "degC", "deg", "kg",
        "mg", "lb",  "mm",  "cm", "km",  "ft",  "ml",  "ms",  "sec", "min",  "Hz",  "kW",   "kWh", "MW",   "MWh", "mV",
        "mA", "hPa", "kPa", "Pa", "psi", "ppm", "rpm", "pcs", "m/s", "km/h", "mph", "mg/l", "m²",  "m³",   "µm"};
    bool bracketed = cell.n > 2 && ((cell.p[0] == '[' && cell.p[cell.n - 1] == ']') ||
                                    (cell.p[0] == '(' && cell.p[cell.n - 1] == ')'));
    if (bracketed) /* accountants write (12.50) for a loss */
        return !sc_csv_is_figure(sc_str_sub(cell, 1, cell.n));
    return sc_detect_is_among(cell, units, SC_COUNTOF(units));
}

/* ---- rows ---- */

static bool holds_figures(const struct column *c) {
    return c->n_filled && c->n_figures == c->n_filled;
}

static enum verdict judge_units(const struct table *t, const struct sc_csv_options *o) {
    uint32_t n_above_figures = 0;
    uint32_t n_units = 0;
    for (uint32_t i = 0; i < t->first.n; i++) {
        struct sc_str cell = t->first.cells[i];
        if (!cell.n || sc_detect_is_missing(cell) || sc_str_eq(cell, o->null_value))
            continue;
        double number;
        bool above_figures = holds_figures(&t->columns[i]);
        if (sc_csv_is_figure(cell) || sc_number_double(cell, &number) || sc_str_ieqc(cell, "inf") ||
            cell.n > UNIT_BYTES_MAX)
            return DATA;
        if (!above_figures && !(is_unit(cell) && (cell.p[0] == '[' || cell.p[0] == '(')))
            return DATA;
        n_above_figures += above_figures;
        n_units += above_figures && is_unit(cell);
    }
    return n_units ? CERTAIN : n_above_figures > 1 ? DOUBTFUL : DATA;
}

/* The position of a label such as Total in a row that has nothing else but figures; UINT32_MAX if it is not one. */
static uint32_t find_label(const struct row *row) {
    uint32_t label = UINT32_MAX;
    bool has_figure = false;
    for (uint32_t i = 0; i < row->n; i++) {
        if (sc_csv_is_figure(row->cells[i]))
            has_figure = true;
        else if (label == UINT32_MAX && !has_figure && is_total_label(row->cells[i]))
            label = i;
        else if (row->cells[i].n && !sc_detect_is_missing(row->cells[i]))
            return UINT32_MAX;
    }
    return has_figure ? label : UINT32_MAX;
}

static bool adds_up(const struct table *t, double tolerance) {
    for (uint32_t i = 0; i < t->last.n && t->has_sums; i++) {
        for (int comma = 0; comma < 2 && t->columns[i].n_figures > 1; comma++) {
            double total;
            if (number_of(t->last.cells[i], comma, &total) && total != 0 &&
                fabs(total - t->columns[i].sums[comma]) <= tolerance * fabs(total))
                return true;
        }
    }
    return false;
}

/* A label alone decides nothing, since Total is also a name. */
static enum verdict judge_total(const struct table *t) {
    uint32_t label = find_label(&t->last);
    if (!t->last.n || !t->n_rows)
        return DATA;
    if (label != UINT32_MAX)
        return holds_figures(&t->columns[label]) || adds_up(t, SUM_TOLERANCE) ? CERTAIN : DOUBTFUL;
    bool lacks_key = !t->last.cells[0].n && t->columns[0].n_filled == t->n_rows;
    return lacks_key && t->n_rows > 2 && adds_up(t, 1e-12) ? DOUBTFUL : DATA;
}

/* ---- reading a sample ---- */

static bool is_fence(struct sc_str line) {
    return sc_str_eqc(sc_str_trim(line), "```");
}

/* False for a row without values. */
static bool take_row(const struct sc_csv_scan *scan, uint32_t width, struct row *row) {
    bool filled = false;
    row->line = (struct sc_str){scan->buf + scan->record, scan->record_n};
    row->n = SC_MIN(scan->n_fields, width);
    for (uint32_t i = 0; i < row->n; i++) {
        row->cells[i] = sc_str_trim((struct sc_str){scan->fields[i].p, scan->fields[i].n});
        filled |= row->cells[i].n != 0;
    }
    return filled;
}

static void add_row(struct table *t, const struct row *row) {
    if (find_label(row) != UINT32_MAX) {
        t->subtotal = row->line;
        return;
    }
    t->n_rows++;
    for (uint32_t i = 0; i < row->n; i++) {
        struct column *c = &t->columns[i];
        bool figure = sc_csv_is_figure(row->cells[i]);
        double value;
        c->n_filled += figure || (row->cells[i].n && !sc_detect_is_missing(row->cells[i]));
        c->n_figures += figure;
        for (int comma = 0; comma < 2 && figure && t->has_sums; comma++)
            if (number_of(row->cells[i], comma, &value))
                c->sums[comma] += value;
    }
}

static void swap_rows(struct row *x, struct row *y) {
    struct row held = *x;
    *x = *y;
    *y = held;
}

/* Of its cells, whatever their order and letter case. */
static uint64_t hash_of_names(const struct row *row) {
    uint64_t sum = 0;
    for (uint32_t i = 0; i < row->n; i++) {
        uint64_t hash = 1;
        for (size_t at = 0; at < row->cells[i].n; at++)
            hash = hash * 257 + ((unsigned char)row->cells[i].p[at] | 0x20u);
        sum += sc_mix64(hash);
    }
    return sum;
}

static void keep_heading(struct table *t, const struct row *row, bool is_header) {
    if (is_header) {
        t->header = row->line;
        t->header_hash = hash_of_names(row);
        t->header_is_text = !sc_csv_is_figure(row->cells[0]);
    } else if (t->n_titles < TITLES_MAX) {
        t->titles[t->n_titles++] = row->line;
    }
}

/* Concatenated files repeat their headers and titles. */
static bool repeats_heading(struct table *t, const struct row *row) {
    const struct sc_str line = sc_csv_unmarked(row->line);
    if (sc_str_eq(line, t->header)) {
        t->repeats_header = true;
        return true;
    }
    for (uint32_t i = 0; i < t->n_titles; i++) {
        if (sc_str_eq(line, t->titles[i])) {
            t->repeated_titles[i] = row->line;
            return true;
        }
    }
    if (t->header_is_text && row->n > 1 && !t->other_header.n && hash_of_names(row) == t->header_hash)
        t->other_header = row->line;
    return false;
}

/* Reads the rows after the first `n_skipped`. *fence: a line that closes a code fence, if there is one. */
static struct sc_error *read_rows(struct search *s, struct table *t, struct sc_csv_scan *scan, uint32_t n_skipped,
                                  struct sc_str *fence) {
    struct row row = {.cells = SC_NEW_N(&s->d->scratch, struct sc_str, t->width)};
    SC_TRY_ALLOC(row.cells);
    for (uint32_t i = 0, last_heading = UINT32_MAX - 1; scan->at_end || i < ROWS_MAX; i++) {
        enum sc_csv_next next;
        SC_TRY(sc_csv_scan_next(scan, &next));
        if (next != SC_CSV_RECORD)
            break;
        const bool may_repeat_units = i == last_heading + 1 && t->first.n;
        if (!take_row(scan, t->width, &row) || (may_repeat_units && sc_str_eq(row.line, t->first.line)))
            continue;
        if (i < n_skipped) {
            keep_heading(t, &row, s->o->header && i + 1 == n_skipped);
        } else if (repeats_heading(t, &row)) {
            last_heading = i;
        } else if (is_fence(row.line)) {
            *fence = row.line;
        } else if (!t->first.n) {
            swap_rows(&t->first, &row);
        } else {
            if (t->last.n)
                add_row(t, &t->last);
            swap_rows(&t->last, &row);
        }
    }
    return NULL;
}

static struct sc_error *read_text(struct search *s, struct table *t, struct sc_str text, bool at_end,
                                  uint32_t n_skipped, struct sc_str *fence) {
    struct sc_csv_scan scan;
    sc_csv_scan_init(&scan, s->o);
    sc_csv_scan_text(&scan, (char *)(uintptr_t)text.p, 0, text.n, at_end);
    struct sc_error *e = read_rows(s, t, &scan, n_skipped, fence);
    sc_csv_scan_free(&scan);
    return e;
}

/* ---- findings ---- */

/* Readers compare decoded lines, and a tail is not decoded. */
static bool can_skip(struct sc_str line) {
    return line.n <= LINE_BYTES_MAX && !memchr(line.p, '\n', line.n) && sc_utf8_is_valid(line);
}

static struct sc_error *skip(struct search *s, struct sc_str line) {
    for (size_t at = 0; at < s->lines.n;) {
        size_t n = (size_t)((const char *)memchr(s->lines.v + at, '\n', s->lines.n - at) - s->lines.v) - at;
        if (sc_str_eq(line, (struct sc_str){s->lines.v + at, n}))
            return NULL;
        at += n + 1;
    }
    for (size_t i = 0; i <= line.n; i++)
        SC_TRY_ALLOC(sc_vec_push(&s->d->scratch, &s->lines, i < line.n ? line.p[i] : '\n'));
    return NULL;
}

static struct sc_error *report(struct search *s, const struct sc_file_sample *sample, enum verdict verdict,
                               struct sc_str line, const char *what, struct said *said) {
    if (verdict == CERTAIN && can_skip(line)) {
        if (!said->certain)
            sc_detect_misread(s->d, NULL, SC_STR_FMT " has %s (" SC_STR_FMT "), which is read as data",
                              SC_STR_ARG(sample->name), what, SC_STR_ARG(sc_detect_shown(line)));
        said->certain = true;
        sc_detect_dropped(s->d, sample, what, line);
        return skip(s, line);
    }
    if (verdict != DATA && !said->doubtful)
        sc_detect_ambiguous(s->d,
                            SC_STR_FMT " may have %s (" SC_STR_FMT "), which is read as data since that is ambiguous. "
                                       "If it is not data, filter it out with WHERE",
                            SC_STR_ARG(sample->name), what, SC_STR_ARG(sc_detect_shown(line)));
    said->doubtful |= verdict != DATA;
    return NULL;
}

/* A list of words may have the word that heads it. */
static struct sc_error *judge_header(struct search *s, const struct sc_file_sample *sample, const struct table *t) {
    const bool may_be_data = !t->header_is_text || (t->width == 1 && !holds_figures(&t->columns[0]));
    s->header_may_be_data |= may_be_data;
    /* Not skipped, since it may be the header of another file, and its columns may be in another order. */
    SC_TRY(
        report(s, sample, t->other_header.n ? DOUBTFUL : DATA, t->other_header, "a second header", &s->other_headers));
    for (uint32_t i = 0; i < t->n_titles; i++)
        if (t->repeated_titles[i].n)
            SC_TRY(report(s, sample, t->repeats_header ? CERTAIN : DOUBTFUL, t->repeated_titles[i], "a repeated title",
                          &s->titles));
    if (!t->repeats_header || s->headers.certain)
        return NULL;
    if (may_be_data)
        return report(s, sample, DOUBTFUL, t->header, "a repeated header", &s->headers);
    s->headers.certain = true;
    sc_detect_dropped(s->d, sample, "a repeated header", t->header);
    sc_detect_misread(s->d, NULL, SC_STR_FMT " has a repeated header, which is read as data", SC_STR_ARG(sample->name));
    return NULL;
}

static struct sc_error *examine(struct search *s, const struct sc_file_sample *sample) {
    struct sc_csv_shape shape;
    struct sc_str fence = {0};
    SC_TRY(sc_csv_measure(s->o, sample->text, sample->complete, &shape));
    struct table t = {.width = SC_MAX(shape.width, shape.top_width), .has_sums = sample->complete};
    if (!t.width)
        return NULL;
    t.columns = SC_NEW_N(&s->d->scratch, struct column, t.width);
    t.first.cells = SC_NEW_N(&s->d->scratch, struct sc_str, t.width);
    t.last.cells = SC_NEW_N(&s->d->scratch, struct sc_str, t.width);
    if (!t.columns || !t.first.cells || !t.last.cells)
        return sc_error_no_memory();
    SC_TRY(read_text(s, &t, sample->text, sample->complete, shape.n_titles + s->o->header, &fence));
    if (sample->tail.n)
        SC_TRY(read_text(s, &t, sample->tail, true, 0, &fence));
    if (t.last.n && ((!sample->complete && !sample->tail.n) || (!t.n_rows && find_label(&t.last) == UINT32_MAX))) {
        add_row(&t, &t.last);
        t.last.n = 0;
    }
    enum verdict units = s->o->header ? judge_units(&t, s->o) : DATA;
    if (units == DATA && t.first.n)
        add_row(&t, &t.first);
    SC_TRY(judge_header(s, sample, &t));
    SC_TRY(report(s, sample, units, t.first.line, "a row of units", &s->units));
    SC_TRY(report(s, sample, judge_total(&t), t.last.line, "a row of totals", &s->totals));
    SC_TRY(report(s, sample, t.subtotal.n ? DOUBTFUL : DATA, t.subtotal, "a row of totals", &s->totals));
    bool is_fenced = fence.n && sc_str_starts(sample->text, SC_STR("```"));
    return report(s, sample, is_fenced ? CERTAIN : DATA, fence, "a closing code fence", &s->fence);
}

struct sc_error *sc_detect_extra_rows(struct sc_detection *d, struct sc_csv_options *o) {
    struct search s = {.d = d, .o = o};
    for (size_t i = 0; i < d->samples.n; i++) {
        SC_TRY(sc_cancel_check(d->env->cancel));
        SC_TRY(examine(&s, &d->samples.v[i]));
    }
    if (s.totals.certain && d->enabled && d->has_unseen_ends)
        sc_detect_ambiguous(d, "rows of totals are skipped only in the files whose end was sampled, and are read as "
                               "data in the others. Filter them out with WHERE");
    /* Also where the sample has none, since concatenated files may be large. */
    o->skip_headers = o->header && (s.headers.certain || !s.header_may_be_data);
    if (o->skip_headers)
        d->flags |= SC_DETECTED_HEADERS;
    if (!s.lines.n)
        return NULL;
    o->skip_lines = (struct sc_str){s.lines.v, s.lines.n};
    d->skip_lines = o->skip_lines;
    return NULL;
}
