/* The dialect of CSV files. Each step corrects a copy of the options, so that the next one sees the sample as it was
 * meant, and all causes are reported at once. */
#include "roles/common/column/sizes.h"
#include "private.h"

#define RECORDS_MAX 1000u /* of a sample; a larger one is read only with autoDetect */

static const struct {
    const char *value, *name, *spelling;
} separators[] = {{",", "commas", ","}, {";", "semicolons", ";"}, {"\t", "tabs", "\\t"}, {"|", "vertical bars", "|"}};

struct csv {
    struct sc_detection *d;
    struct sc_csv_options o;
    struct sc_schema declared; /* without the corrupt record column */
    struct sc_schema header;   /* of the first sample */
    struct sc_hash_index declared_by_name, header_by_name;
    bool declared_in_header; /* the declared columns are found by name */
    bool header_differs, has_empty_rows, has_long_rows, has_open_quotes;
    bool has_lists; /* some separator would make a table of what is_one_column */
    struct sc_spellings spellings;
};

/* The part files of Spark and sparkc have backslash escapes and no empty rows to drop, whatever the sample shows. */
static bool is_written_by_spark(const struct csv *c) {
    return c->d->samples.n && sc_str_starts(c->d->samples.v[0].name, SC_STR("part-"));
}

/* ---- separator ---- */

static bool doubles_quotes(const struct sc_file_sample *sample, const struct sc_csv_options *o) {
    return sc_detect_quoting(sample, o, o->quote).n_errors < sc_detect_quoting(sample, o, '\\').n_errors;
}

static bool has_given_separator(const struct csv *c) {
    return sc_detect_given(c->d, "sep") || sc_detect_given(c->d, "delimiter");
}

/* Values such as Drama|War under one name. To take that name for a title would lose the first of them. */
static bool is_one_column(const struct csv *c, const struct sc_csv_shape *shape) {
    return shape->may_be_one_column && c->declared.n <= 1 && !has_given_separator(c);
}

static struct sc_error *measure_with(struct csv *c, const struct sc_file_sample *sample, struct sc_str sep,
                                     struct sc_csv_shape *ret) {
    struct sc_csv_options o = c->o;
    o.sep = sep;
    if (doubles_quotes(sample, &o)) {
        o.escape = o.quote;
        o.escape_escape = 0;
    }
    o.multi_line = o.multi_line || sc_detect_quoting(sample, &o, o.escape).n_breaks;
    SC_TRY(sc_csv_measure(&o, sample->text, sample->complete, ret));
    if (is_one_column(c, ret)) {
        c->has_lists = true;
        ret->top_width = 1;
    }
    return NULL;
}

/* Does it cut the header and most other records into the same number of fields? */
static bool is_table(const struct sc_csv_shape *s) {
    return s->width > 1 && s->top_width > 1 && s->n_regular * 2 > s->n_records - s->n_titles;
}

static bool is_better(const struct csv *c, const struct sc_csv_shape *x, const struct sc_csv_shape *y) {
    if (!is_table(x) || !is_table(y))
        return is_table(x) && (y->top_width <= 1 || x->top_width == x->width);
    if ((x->width == c->declared.n) != (y->width == c->declared.n))
        return x->width == c->declared.n;
    if ((x->top_width == x->width) != (y->top_width == y->width))
        return x->top_width == x->width;
    return x->n_regular != y->n_regular ? x->n_regular > y->n_regular : x->n_mixed < y->n_mixed;
}

/* Excel's first line "sep=;". */
static size_t announced_separator(struct sc_str text) {
    bool announces = text.n > 5 && sc_str_ieqc(sc_str_sub(text, 0, 4), "sep=") && strchr("\r\n", text.p[5]);
    for (size_t i = 0; announces && i < SC_COUNTOF(separators); i++)
        if (text.p[4] == separators[i].value[0])
            return i;
    return SIZE_MAX;
}

/* A column of 12,50 and 7,25 under a header of one name. */
static bool is_one_column_of_numbers(const struct csv *c, const struct sc_file_sample *sample) {
    struct sc_str rest = sample->text;
    bool has_comma = false;
    for (uint32_t line = 0; rest.n && line < RECORDS_MAX; line++) {
        char out[SC_NUMBER_TEXT_MAX];
        struct sc_str text = sc_str_sub(rest, 0, strcspn(rest.p, "\r\n"));
        rest = sc_str_sub(rest, text.n + 1, rest.n);
        bool comma = memchr(text.p, ',', text.n) != NULL;
        bool is_whole = text.n && (rest.n || sample->complete);
        if (line == 0 ? comma : is_whole && !sc_csv_standardize(SC_STYLE_DECIMAL_COMMA, &text, out))
            return false;
        has_comma |= comma;
    }
    return has_comma && c->o.header && c->declared.n <= 1;
}

/* *ret: an index of `separators`, or SIZE_MAX if none is better than c->o.sep. *ret_tie: another one is as good. */
static struct sc_error *best_separator(struct csv *c, const struct sc_file_sample *sample, size_t *ret,
                                       size_t *ret_tie) {
    struct sc_csv_shape best;
    *ret = announced_separator(sample->text);
    *ret_tie = SIZE_MAX;
    if (*ret == SIZE_MAX && is_one_column_of_numbers(c, sample))
        *ret = 1;
    if (*ret != SIZE_MAX || c->declared.n == 1)
        return NULL;
    SC_TRY(measure_with(c, sample, c->o.sep, &best));
    for (size_t i = 0; i < SC_COUNTOF(separators); i++) {
        struct sc_str sep = sc_str_c(separators[i].value);
        struct sc_csv_shape shape;
        if (sc_str_eq(sep, c->o.sep) || !memchr(sample->text.p, sep.p[0], sample->text.n))
            continue;
        SC_TRY(measure_with(c, sample, sep, &shape));
        if (is_better(c, &shape, &best)) {
            best = shape;
            *ret = i;
            *ret_tie = SIZE_MAX;
        } else if (is_table(&shape) && is_table(&best) && !is_better(c, &best, &shape)) {
            *ret_tie = i;
        }
    }
    return NULL;
}

static struct sc_error *check_other_separators(struct csv *c) {
    for (size_t i = 1; i < c->d->samples.n; i++) {
        const struct sc_file_sample *sample = &c->d->samples.v[i];
        struct sc_csv_shape shape;
        size_t other;
        size_t tie;
        SC_TRY(sc_csv_measure(&c->o, sample->text, sample->complete, &shape));
        if (is_table(&shape) && !shape.n_titles)
            continue;
        SC_TRY(best_separator(c, sample, &other, &tie));
        if (other == SIZE_MAX || sc_str_eqc(c->o.sep, separators[other].value))
            continue;
        sc_detect_ambiguous(c->d,
                            SC_STR_FMT " is separated by %s, unlike " SC_STR_FMT ", and is misread. Read it as a table "
                                       "of its own with the option sep '%s'",
                            SC_STR_ARG(sample->name), separators[other].name, SC_STR_ARG(c->d->samples.v[0].name),
                            separators[other].spelling);
        break;
    }
    return NULL;
}

static struct sc_error *detect_separator(struct csv *c) {
    const struct sc_file_sample *first = &c->d->samples.v[0];
    size_t best;
    size_t tie;
    if (has_given_separator(c) && memmem(first->text.p, first->text.n, c->o.sep.p, c->o.sep.n))
        return NULL;
    SC_TRY(best_separator(c, first, &best, &tie));
    if (has_given_separator(c)) {
        if (best != SIZE_MAX && c->declared.n != 1 && !is_one_column_of_numbers(c, first) && !is_written_by_spark(c))
            sc_detect_ambiguous(c->d,
                                SC_STR_FMT " lacks the given separator and seems to be separated by %s, so it is read "
                                           "as one column. Use the option sep '%s'",
                                SC_STR_ARG(first->name), separators[best].name, separators[best].spelling);
        return NULL;
    }
    if (best != SIZE_MAX && best != 0) {
        sc_detect_misread(c->d, SC_F("sep '%s'", separators[best].spelling),
                          SC_STR_FMT " is separated by %s but is split at commas", SC_STR_ARG(first->name),
                          separators[best].name);
        c->o.sep = sc_str_c(separators[best].value);
        SC_TRY(sc_detect_set(c->d, "sep", separators[best].value));
    }
    if (best == SIZE_MAX && c->has_lists && c->d->enabled)
        sc_detect_ambiguous(c->d,
                            "the first line of " SC_STR_FMT " is read as the header. If it is a title above a table, "
                            "name the separator in the option sep",
                            SC_STR_ARG(first->name));
    if (tie != SIZE_MAX && c->d->enabled)
        sc_detect_ambiguous(c->d,
                            "the separator of " SC_STR_FMT " is ambiguous: it is split at %s, but %s fit as well. Name "
                            "it in the option sep",
                            SC_STR_ARG(first->name), separators[best == SIZE_MAX ? 0 : best].name,
                            separators[tie].name);
    return check_other_separators(c);
}

/* A space after every separator of the first lines, as in "id, name". */
static struct sc_error *detect_padding(struct csv *c) {
    const struct sc_file_sample *first = &c->d->samples.v[0];
    const struct sc_str text = sc_str_sub(first->text, 0, 4096);
    size_t n_padded = 0;
    bool quoted = false;
    if (c->o.sep.n != 1 || is_written_by_spark(c) || sc_detect_given(c->d, "ignoreLeadingWhiteSpace"))
        return NULL;
    for (size_t i = 0; i + 1 < text.n; i++) {
        quoted ^= text.p[i] == c->o.quote;
        if (quoted || text.p[i] != c->o.sep.p[0] || strchr("\r\n", text.p[i + 1]))
            continue;
        if (text.p[i + 1] == c->o.quote) /* padding before a quote is optional */
            continue;
        if (text.p[i + 1] != ' ')
            return NULL;
        n_padded++;
    }
    c->o.trim_left = n_padded > 1;
    if (c->o.trim_left)
        sc_detect_misread(c->d, "ignoreLeadingWhiteSpace true",
                          SC_STR_FMT " has a space after each separator, which becomes part of the value",
                          SC_STR_ARG(first->name));
    return c->o.trim_left ? sc_detect_set(c->d, "ignoreLeadingWhiteSpace", "true") : NULL;
}

/* ---- quotes ---- */

static struct sc_error *detect_escape(struct csv *c) {
    const struct sc_file_sample *doubled = NULL;
    const struct sc_file_sample *backslash = NULL;
    if (!c->o.quote || sc_detect_given(c->d, "escape"))
        return NULL;
    for (size_t i = 0; i < c->d->samples.n; i++) {
        const struct sc_file_sample *s = &c->d->samples.v[i];
        if (doubles_quotes(s, &c->o))
            doubled = doubled ? doubled : s;
        else if (!backslash && sc_detect_quoting(s, &c->o, '\\').n_escapes)
            backslash = s;
    }
    if (doubled && backslash)
        sc_detect_ambiguous(c->d,
                            SC_STR_FMT " doubles its quotes, but " SC_STR_FMT " escapes them with a backslash. Read "
                                       "them as separate tables, each with its option escape",
                            SC_STR_ARG(doubled->name), SC_STR_ARG(backslash->name));
    else if (doubled)
        sc_detect_misread(c->d, SC_F("escape '%c'", c->o.quote),
                          SC_STR_FMT " doubles the quotes inside values, but is read with backslash escapes",
                          SC_STR_ARG(doubled->name));
    /* Without evidence, RFC 4180 is the better guess for the rest of the file. */
    if (backslash || (!doubled && is_written_by_spark(c)))
        return NULL;
    c->o.escape = c->o.quote;
    c->o.escape_escape = 0;
    const char *quote = sc_arena_printf(&c->d->scratch, "%c", c->o.quote);
    SC_TRY_ALLOC(quote);
    return sc_detect_set(c->d, "escape", quote);
}

static struct sc_error *detect_line_breaks(struct csv *c) {
    const struct sc_detect_table *table = c->d->table;
    const struct sc_file_sample *broken = NULL;
    bool harmless = true;
    if (sc_detect_given(c->d, "multiLine") || c->o.line_end.n)
        return NULL;
    for (size_t i = 0; i < c->d->samples.n; i++) {
        const struct sc_file_sample *s = &c->d->samples.v[i];
        struct sc_quoting quoting = sc_detect_quoting(s, &c->o, c->o.escape);
        harmless = harmless && !quoting.n_errors;
        if (!broken && quoting.n_breaks > quoting.n_errors)
            broken = s;
    }
    if (broken)
        sc_detect_misread(c->d, "multiLine true", SC_STR_FMT " has line breaks inside quotes, which split its rows",
                          SC_STR_ARG(broken->name));
    /* A file of one split loses no parallelism by it, and may have such a line break after the sample. */
    for (uint32_t i = 0; i < table->n_files && harmless; i++)
        harmless = table->files[i].size <= SC_SIZE(TEXT_SPLIT_BYTES, table->files[i].size) ||
                   sc_pack_of(table->files[i].path) != SC_PACK_NONE;
    c->o.multi_line = broken || harmless;
    c->o.stray_quotes = c->o.multi_line;
    if (!c->o.multi_line)
        return NULL;
    c->d->flags |= SC_DETECTED_STRAY_QUOTES;
    return sc_detect_set(c->d, "multiLine", "true");
}

/* ---- rows and headers ---- */

static uint32_t find_in_header(struct csv *c, struct sc_str name, uint32_t hint) {
    return sc_csv_find_column(&c->d->scratch, &c->header_by_name, &c->header, name, hint);
}

static bool is_same_header(struct csv *c, const struct sc_schema *x) {
    bool same = x->n == c->header.n;
    for (uint32_t i = 0; i < x->n && same; i++)
        same = find_in_header(c, x->fields[i].name, i) == i;
    return same;
}

/* Declared names may be new names for the columns. They are matched with the header only if it has them all. */
static void compare_with_declared(struct csv *c, const struct sc_file_sample *sample) {
    bool moved = false;
    c->declared_in_header = c->declared.n != 0;
    for (uint32_t i = 0; i < c->declared.n && c->declared_in_header; i++) {
        uint32_t at = find_in_header(c, c->declared.fields[i].name, i);
        c->declared_in_header = at != UINT32_MAX;
        moved |= at != i;
    }
    c->header_differs = c->declared_in_header && moved;
    if (c->header_differs && !sc_detect_given(c->d, "enforceSchema"))
        sc_detect_misread(c->d, "enforceSchema false to make this an error",
                          "the header of " SC_STR_FMT " has the declared columns in other positions, but columns are "
                          "read by position",
                          SC_STR_ARG(sample->name));
}

static bool matches_by_name(const struct csv *c) {
    return c->o.header && !sc_detect_given(c->d, "enforceSchema") && (!c->declared.n || c->declared_in_header);
}

static void compare_header(struct csv *c, const struct sc_file_sample *sample, const struct sc_schema *header) {
    if (!c->header.n) {
        c->header = *header;
        compare_with_declared(c, sample);
        return;
    }
    if (c->header_differs || sc_detect_given(c->d, "enforceSchema") || is_same_header(c, header))
        return;
    bool reordered = header->n == c->header.n;
    for (uint32_t i = 0; i < header->n && reordered; i++)
        reordered = find_in_header(c, header->fields[i].name, i) != UINT32_MAX;
    const char *files = SC_F("the headers of " SC_STR_FMT " and " SC_STR_FMT, SC_STR_ARG(c->d->samples.v[0].name),
                             SC_STR_ARG(sample->name));
    c->header_differs = !reordered || !c->d->enabled || !matches_by_name(c);
    if (!matches_by_name(c))
        sc_detect_ambiguous(c->d,
                            "%s differ, but columns are read by position. Declare them with the names in the headers "
                            "and use the option autoDetect true, or enforceSchema false to make this an error",
                            files);
    else if (c->d->enabled && !reordered)
        sc_detect_ambiguous(c->d,
                            "%s name different columns, which are NULL in the files that lack them. To read columns "
                            "by position, use the option enforceSchema true",
                            files);
    else
        sc_detect_misread(c->d, "enforceSchema false to make this an error",
                          "%s differ, but columns are read by position", files);
}

/* (*ret)[i]: where the values of a record's field i are counted; NULL if they are not parsed. */
static struct sc_error *find_counts(struct csv *c, const struct sc_schema *names, struct sc_spelling_counts ***ret) {
    *ret = SC_NEW_N(&c->d->scratch, struct sc_spelling_counts *, names->n);
    SC_TRY_ALLOC(*ret);
    for (uint32_t i = 0; i < names->n && (c->declared.n || c->o.infer); i++) {
        struct sc_field column = {.name = names->fields[i].name};
        uint32_t at = matches_by_name(c)
                          ? sc_csv_find_column(&c->d->scratch, &c->declared_by_name, &c->declared, column.name, i)
                          : i;
        if (c->declared.n && (at >= c->declared.n || sc_phys_of(c->declared.fields[at].type) == SC_P_STR))
            continue;
        if (c->declared.n)
            column = c->declared.fields[at];
        SC_TRY(sc_spellings_column(c->d, &c->spellings, column, i, &(*ret)[i]));
    }
    return NULL;
}

static void check_empty(struct csv *c, const struct sc_file_sample *sample, const struct sc_csv_scan *scan) {
    if (c->has_empty_rows || scan->n_fields < 2 || scan->record_n != (scan->n_fields - 1) * c->o.sep.n ||
        is_written_by_spark(c))
        return;
    c->has_empty_rows = true;
    if ((unsigned char)c->o.sep.p[0] > ' ') /* a row of tabs is a blank line, which is skipped anyway */
        sc_detect_misread(c->d, NULL, SC_STR_FMT " has rows of nothing but separators, which are read as NULLs",
                          SC_STR_ARG(sample->name));
    sc_detect_dropped(c->d, sample, "all rows of nothing but separators",
                      (struct sc_str){scan->buf + scan->record, scan->record_n});
}

static void count_record(struct sc_csv_scan *scan, struct sc_spelling_counts **counts, uint32_t n) {
    for (uint32_t i = 0; i < n && i < scan->n_fields; i++) {
        struct sc_str value;
        if (counts[i] && sc_csv_present(scan, &scan->fields[i], &value))
            sc_spellings_count(counts[i], value);
    }
}

/* Reports the first record that has a value after the last column, unless the table deals with malformed records. */
static void check_length(struct csv *c, const struct sc_file_sample *sample, const struct sc_csv_scan *scan,
                         uint32_t width) {
    bool is_handled = sc_detect_given(c->d, "mode") || c->declared.n != c->d->table->declared.n;
    for (uint32_t i = SC_MAX(width, c->declared.n); i < scan->n_fields && !c->has_long_rows && !is_handled; i++) {
        c->has_long_rows = sc_str_trim((struct sc_str){scan->fields[i].p, scan->fields[i].n}).n != 0;
        if (c->has_long_rows)
            sc_detect_ambiguous(c->d,
                                SC_STR_FMT " has a row of %u fields, but its first row has %u, so the last values are "
                                           "dropped. Declare more columns, or use the option mode 'FAILFAST' to make "
                                           "this an error",
                                SC_STR_ARG(sample->name), scan->n_fields, width);
    }
}

/* A quote that is never closed takes the rest of its line, with the values of the later columns. */
static void check_open_quote(struct csv *c, const struct sc_file_sample *sample, const struct sc_csv_scan *scan,
                             uint32_t width) {
    if (c->has_open_quotes || !scan->n_fields || scan->n_fields >= width || sc_detect_given(c->d, "quote"))
        return;
    const struct sc_csv_field *last = &scan->fields[scan->n_fields - 1];
    c->has_open_quotes = last->is_raw && last->n > 1 && !memchr(last->p + 1, c->o.quote, last->n - 1) &&
                         memmem(last->p, last->n, c->o.sep.p, c->o.sep.n);
    if (c->has_open_quotes)
        sc_detect_ambiguous(c->d,
                            SC_STR_FMT " has a quote that is not closed, so the rest of its row is read as one value. "
                                       "If quotes are ordinary characters in it, use the option quote ''",
                            SC_STR_ARG(sample->name));
}

/* Changes the sample's text, since fields are unescaped in place. */
static struct sc_error *read_records(struct csv *c, const struct sc_file_sample *sample, struct sc_csv_scan *scan,
                                     uint32_t n_titles) {
    struct sc_spelling_counts **counts = NULL;
    struct sc_schema names = {0};
    struct sc_str header = {0};
    bool all_end_empty = sample == c->d->samples.v && !is_written_by_spark(c);
    for (uint32_t i = 0; i < RECORDS_MAX || c->d->enabled; i++) {
        enum sc_csv_next next;
        SC_TRY(sc_csv_scan_next(scan, &next));
        if (next != SC_CSV_RECORD)
            break;
        const struct sc_str line = {scan->buf + scan->record, scan->record_n};
        if (i < n_titles)
            sc_detect_dropped(c->d, sample, "a title", line);
        else
            all_end_empty &= scan->n_fields > 1 && sc_str_ends(line, c->o.sep);
        if (i == n_titles) {
            header = sc_arena_str(&c->d->scratch, line);
            SC_TRY_ALLOC(header.p);
            SC_TRY(sc_csv_name_columns(&c->d->scratch, &c->o, scan, &names));
            if (c->o.header)
                compare_header(c, sample, &names);
            SC_TRY(find_counts(c, &names, &counts));
        }
        if (!counts || i < n_titles + c->o.header || (c->o.skip_headers && sc_str_eq(sc_csv_unmarked(line), header)))
            continue;
        check_length(c, sample, scan, names.n);
        check_open_quote(c, sample, scan, names.n);
        check_empty(c, sample, scan);
        count_record(scan, counts, names.n);
    }
    if (all_end_empty && names.n && c->declared.n < names.n && (!c->declared.n || c->o.forms.mode != SC_PERMISSIVE))
        sc_detect_ambiguous(c->d,
                            "each line of " SC_STR_FMT " ends with a separator, which adds an empty last column. "
                            "Declare that column or leave it out of queries",
                            SC_STR_ARG(sample->name));
    return NULL;
}

static void report_skipped_titles(const struct csv *c, const struct sc_file_sample *sample, uint32_t n_titles) {
    if (c->d->enabled)
        sc_detect_ambiguous(c->d,
                            SC_STR_FMT " is read from row %u on. What precedes it has fewer values and is skipped as a "
                                       "title. To keep it, declare the columns and use the option autoDetect false",
                            SC_STR_ARG(sample->name), n_titles + 1);
}

static struct sc_error *detect_rows(struct csv *c) {
    bool has_titles = false;
    bool said_skipped = false;
    for (size_t i = 0; i < c->d->samples.n; i++) {
        const struct sc_file_sample *s = &c->d->samples.v[i];
        struct sc_csv_shape shape;
        struct sc_csv_scan scan;
        SC_TRY(sc_cancel_check(c->d->env->cancel));
        SC_TRY(sc_csv_measure(&c->o, s->text, s->complete, &shape));
        if (is_written_by_spark(c) || c->declared.n == 1 || is_one_column(c, &shape))
            shape = (struct sc_csv_shape){0};
        if (shape.n_titles && !has_titles)
            sc_detect_misread(c->d, NULL, SC_STR_FMT " begins with a title, which is read as %s", SC_STR_ARG(s->name),
                              c->o.header ? "the header" : "data");
        const bool may_be_rows = shape.n_titles && (shape.titles_are_wide || shape.titles_are_doubtful);
        if (may_be_rows && !said_skipped)
            report_skipped_titles(c, s, shape.n_titles);
        said_skipped |= may_be_rows;
        has_titles |= shape.n_titles != 0;
        sc_csv_scan_init(&scan, &c->o);
        sc_csv_scan_text(&scan, (char *)(uintptr_t)s->text.p, 0, s->text.n, s->complete);
        struct sc_error *e = read_records(c, s, &scan, shape.n_titles);
        sc_csv_scan_free(&scan);
        SC_TRY(e);
    }
    if (has_titles)
        c->d->flags |= SC_DETECTED_TITLES;
    if (c->has_empty_rows)
        c->d->flags |= SC_DETECTED_EMPTY_ROWS;
    return matches_by_name(c) ? sc_detect_set(c->d, SC_DETECTED_BY_NAME, "true") : NULL;
}

struct sc_error *sc_detect_csv(struct sc_detection *d) {
    const struct sc_schema *declared = &d->table->declared;
    struct csv c = {.d = d, .declared.fields = SC_NEW_N(&d->scratch, struct sc_field, declared->n + 1)};
    const struct sc_forms_env forms = {.a = &d->scratch, .zone_name = sc_str_c(d->env->time_zone)};
    SC_TRY_ALLOC(c.declared.fields);
    SC_TRY(sc_csv_options_read(&forms, d->given, d->n_given, &c.o));
    for (uint32_t i = 0; i < declared->n; i++)
        if (!sc_str_eq(declared->fields[i].name, c.o.forms.corrupt))
            c.declared.fields[c.declared.n++] = declared->fields[i];
    SC_TRY(detect_separator(&c));
    SC_TRY(detect_padding(&c));
    SC_TRY(detect_escape(&c));
    SC_TRY(detect_line_breaks(&c));
    if (!is_written_by_spark(&c))
        SC_TRY(sc_detect_extra_rows(d, &c.o));
    SC_TRY(detect_rows(&c));
    return sc_spellings_decide(d, &c.o, &c.spellings);
}
