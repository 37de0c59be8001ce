#include "layout.h"

#include "base/names/name.h"
#include "roles/common/serde/detected.h"

#define RECORDS_MAX 100u
#define TITLES_MAX 30u

struct record_shape {
    uint32_t width;
    uint32_t n_filled, n_numbers, n_mixed; /* fields */
    uint32_t n_figures;                    /* not counting years, which also name columns */
    bool begins_with_text, begins_with_figure;
    bool is_name;     /* one field of a word or two */
    bool is_markup;   /* a comment, a code fence or Excel's sep=; */
    bool follows_gap; /* an empty line precedes it */
};

bool sc_csv_is_figure(struct sc_str cell) {
    size_t sign = cell.n > 1 && cell.p[0] && strchr("-+.$(", cell.p[0]);
    return cell.n && cell.p[sign] >= '0' && cell.p[sign] <= '9';
}

static bool is_year(struct sc_str s) {
    return s.n >= 4 && (sc_str_starts(s, SC_STR("19")) || sc_str_starts(s, SC_STR("20"))) &&
           (s.n == 4 || (s.n == 7 && s.p[4] == '-'));
}

static bool is_name(struct sc_str s) {
    uint32_t n_spaces = 0;
    for (size_t i = 0; i < s.n; i++)
        n_spaces += s.p[i] == ' ';
    return n_spaces <= 1 && !memchr(s.p, ':', s.n);
}

static bool is_number(struct sc_str s) {
    char out[SC_NUMBER_TEXT_MAX];
    return sc_csv_standardize(SC_STYLE_DECIMAL_POINT, &s, out) || sc_csv_standardize(SC_STYLE_DECIMAL_COMMA, &s, out);
}

static bool has_separator(struct sc_str s) {
    for (size_t i = 0; i < s.n; i++)
        if (s.p[i] == ';' || s.p[i] == '\t' || s.p[i] == '|' || (s.p[i] == ',' && i + 1 < s.n && s.p[i + 1] != ' '))
            return true;
    return false;
}

/* Looks at the fields as they stand, since sc_csv_text would change the text. */
static struct record_shape shape_of(const struct sc_csv_scan *scan) {
    const struct sc_str line = {scan->buf + scan->record, scan->record_n};
    struct record_shape shape = {
        .width = scan->n_fields,
        .is_name = scan->n_fields == 1 && is_name(sc_str_trim(line)),
        .is_markup = sc_str_starts(line, SC_STR("#")) || sc_str_starts(line, SC_STR("```")) ||
                     sc_str_ieqc(sc_str_sub(line, 0, 4), "sep="),
    };
    for (uint32_t i = 0; i < scan->n_fields; i++) {
        const struct sc_csv_field *field = &scan->fields[i];
        struct sc_str text = sc_str_trim((struct sc_str){field->p, field->n});
        bool number = is_number(text);
        shape.n_filled += text.n != 0;
        shape.n_numbers += number;
        shape.n_figures += sc_csv_is_figure(text) && !is_year(text);
        shape.n_mixed += !number && !field->is_quoted && has_separator(text);
        shape.begins_with_text |= i == 0 && text.n && !number;
        shape.begins_with_figure |= i == 0 && sc_csv_is_figure(text);
    }
    return shape;
}

static void find_width(const struct record_shape *records, struct sc_csv_shape *shape) {
    for (uint32_t i = 0; i < shape->n_records; i++) {
        uint32_t count = 0;
        for (uint32_t k = i; k < shape->n_records; k++)
            count += records[k].width == records[i].width;
        /* Titles and notes have one field and can outnumber the rows of a short table. */
        bool outranks_notes = shape->width == 1 && records[i].width > 1 && count > 1 && count * 3 > shape->n_regular;
        bool is_outranked = records[i].width == 1 && shape->width > 1 && shape->n_regular * 3 > count;
        bool wins = count > shape->n_regular || (count == shape->n_regular && records[i].width > shape->width);
        if (outranks_notes || (wins && !is_outranked)) {
            shape->n_regular = count;
            shape->width = records[i].width;
        }
    }
}

/* A title is a row that is empty or has a few cells of text. Spreadsheets pad it with separators. */
static uint32_t count_titles(const struct record_shape *records, const struct sc_csv_shape *shape, bool header) {
    bool single_cells = true, is_padded = false;
    uint32_t n = 0;
    for (; n < shape->n_records && n < TITLES_MAX; n++) {
        const struct record_shape *r = &records[n];
        if (r->width >= shape->width && r->n_filled * 2 > shape->width)
            break;
        if (r->n_filled && !r->begins_with_text)
            return 0;
        is_padded |= r->n_filled && r->width >= shape->width;
        single_cells = single_cells && r->n_filled <= 1;
    }
    if (n == shape->n_records || n == TITLES_MAX)
        return 0;
    const struct record_shape *top = &records[n];
    if (!header) { /* a padded title is like a row with nulls, unless names above figures follow */
        const bool has_names =
            top->n_filled == shape->width && !top->n_figures && n + 1 < shape->n_records && top[1].n_figures;
        return single_cells && (!is_padded || has_names) ? n : 0;
    }
    /* Unless the next row looks like a header, the first one is a header with too few names. */
    return !top->n_numbers || (single_cells && top->begins_with_text && top->width > 2) ? n : 0;
}

/* Does anything but their number of fields tell the titles from the table? */
static bool are_titles_evident(const struct record_shape *records, const struct sc_csv_shape *shape, bool header) {
    const struct record_shape *top = &records[shape->n_titles];
    if (top->follows_gap || !top[-1].n_filled || top[-1].is_markup)
        return true;
    uint32_t n_unlike = 0;
    for (const struct record_shape *r = top + header; r < records + shape->n_records; r++)
        n_unlike += header ? r->n_figures > top->n_figures || r->n_numbers > top->n_numbers
                           : r->begins_with_figure && !records[0].begins_with_figure;
    return n_unlike * 2 > shape->n_records - shape->n_titles - header;
}

static void find_titles(const struct record_shape *records, struct sc_csv_shape *shape, bool header) {
    shape->n_titles = count_titles(records, shape, header);
    shape->titles_are_doubtful = shape->n_titles && !are_titles_evident(records, shape, header);
    if (shape->titles_are_doubtful && !header)
        shape->n_titles = 0; /* rows may be short */
    shape->may_be_one_column = shape->titles_are_doubtful && shape->n_titles;
    for (uint32_t i = 0; i < shape->n_titles; i++) {
        shape->titles_are_wide |= records[i].n_filled > 1;
        shape->may_be_one_column &= i ? records[i].width < shape->width : records[i].is_name;
    }
}

struct sc_error *sc_csv_measure(const struct sc_csv_options *o, struct sc_str text, bool complete,
                                struct sc_csv_shape *ret) {
    struct record_shape records[RECORDS_MAX] = {0};
    struct sc_csv_scan scan;
    struct sc_error *e = NULL;
    *ret = (struct sc_csv_shape){0};
    sc_csv_scan_init(&scan, o);
    sc_csv_scan_text(&scan, (char *)(uintptr_t)text.p, 0, text.n, complete);
    while (ret->n_records < RECORDS_MAX) {
        enum sc_csv_next next;
        const size_t start = scan.at;
        e = sc_csv_scan_next(&scan, &next);
        if (e || next != SC_CSV_RECORD)
            break;
        records[ret->n_records] = shape_of(&scan);
        records[ret->n_records++].follows_gap = scan.record > start;
    }
    sc_csv_scan_free(&scan);
    if (e || !ret->n_records)
        return e;
    find_width(records, ret);
    find_titles(records, ret, o->header);
    ret->top_width = records[ret->n_titles].width;
    for (uint32_t i = 0; i < ret->n_records; i++)
        ret->n_mixed += records[i].width == ret->width ? records[i].n_mixed : 0;
    return NULL;
}

struct sc_error *sc_csv_skip_titles(struct sc_csv_records *r) {
    const struct sc_csv_scan *scan = &r->scan;
    struct sc_csv_shape shape = {0};
    if (scan->options->skip_titles)
        SC_TRY(sc_csv_measure(scan->options, (struct sc_str){scan->buf + scan->at, scan->n - scan->at}, scan->at_end,
                              &shape));
    bool found;
    for (uint32_t i = 0; i < shape.n_titles; i++)
        SC_TRY(sc_csv_records_step(r, &found));
    return NULL;
}

struct sc_error *sc_csv_keep_header(struct sc_csv_records *r) {
    sc_put_bytes(&r->header, r->scan.buf + r->scan.record, r->scan.record_n);
    return r->header.failed ? sc_error_no_memory() : NULL;
}

uint32_t sc_csv_find_column(struct sc_arena *a, struct sc_hash_index *index, const struct sc_schema *s,
                            struct sc_str name, uint32_t hint) {
    name = sc_str_trim(name);
    if (hint < s->n && sc_str_ieq(sc_str_trim(s->fields[hint].name), name))
        return hint;
    while (s->n >= SC_HASH_INDEX_MIN && index->n < s->n)
        if (!sc_hash_index_add(a, index, sc_name_hash(sc_str_trim(s->fields[index->n].name))))
            break;
    bool indexed = index->n >= s->n;
    uint32_t i = indexed ? sc_hash_index_first(index, sc_name_hash(name)) : 0;
    uint32_t similar = UINT32_MAX; /* yields as in sc_names_yield */
    for (; i < s->n; i = indexed ? sc_hash_index_next(index, i) : i + 1) {
        const struct sc_str own = sc_str_trim(s->fields[i].name);
        if (sc_str_ieq(own, name))
            return i;
        if (similar == UINT32_MAX && sc_name_lower_eq(own, name))
            similar = i;
    }
    return similar;
}

enum sc_csv_style sc_csv_style_of(const struct sc_detected *detected, struct sc_str column) {
    for (uint32_t i = 0; i < detected->n_styles; i++)
        if (sc_str_ieq(detected->styles[i].column, sc_str_trim(column)))
            return detected->styles[i].style;
    return SC_STYLE_STANDARD;
}
