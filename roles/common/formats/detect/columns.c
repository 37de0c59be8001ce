/* Chooses each CSV column's style (serde/csv/style.h) from the values in the sample. */
#include "private.h"
#include "roles/common/value/text.h"

#define EXAMPLE_BYTES 40u
#define DOUBLE_EXACT_DIGITS 15u
#define SERIAL_MIN 20000
#define SERIAL_MAX 60000

struct sc_spelling_counts {
    uint32_t n_values;
    uint32_t n_standard;                      /* numbers that Spark reads */
    uint32_t n_comma, n_point, n_numbers;     /* numbers with a decimal comma, with a decimal point, and with either */
    uint32_t n_day, n_month, n_year, n_dates; /* dates that begin with that field, and with any of them */
    uint32_t n_named;                         /* dates with a month's name, which count among n_dates */
    uint32_t n_missing, n_with_unit;          /* markers such as NA; numbers such as $5 and 5% */
    uint32_t n_serials;                       /* numbers that a spreadsheet has for the days from 1954 to 2064 */
    uint32_t n_short_dates;                   /* with a year of two digits */
    bool has_comma, has_point, has_slash;     /* in a number or date; a hyphen counts as a slash */
    uint32_t n_bracketed, n_trailing_minus;   /* negative numbers: (5) and 5- */
    bool has_time;
    bool has_fraction;
    bool has_integer, has_trailing_zero; /* 980; 12.500 */
    struct sc_str example, identifier, missing, with_unit;
    struct sc_str negative, with_point; /* a number with a sign that Spark does not read; one with a point */
    struct sc_str long_integer;         /* one that a double may not hold exactly */
};

/* What the columns that leave no doubt say about the table. */
struct conventions {
    bool comma, point, day_first, month_first;
    bool semicolons; /* separate the fields, as they do where the comma is the decimal separator */
};

/* The causes that have been reported: once a table is enough. */
struct reported {
    bool numbers, dates, identifiers, ambiguous_numbers, ambiguous_dates, missing, units, rounded, negatives, serials;
};

struct sc_error *sc_spellings_column(struct sc_detection *d, struct sc_spellings *s, struct sc_field column,
                                     uint32_t hint, struct sc_spelling_counts **ret) {
    const struct sc_schema known = {(uint32_t)s->columns.n, s->columns.v};
    uint32_t at = sc_csv_find_column(&d->scratch, &s->by_name, &known, column.name, hint);
    if (at != UINT32_MAX) {
        *ret = s->counts.v[at];
        return NULL;
    }
    *ret = SC_NEW(&d->scratch, struct sc_spelling_counts);
    SC_TRY_ALLOC(*ret);
    SC_TRY_ALLOC(sc_vec_push(&d->scratch, &s->columns, column));
    SC_TRY_ALLOC(sc_vec_push(&d->scratch, &s->counts, *ret));
    return NULL;
}

static bool fits(enum sc_csv_style style, struct sc_str value) {
    char out[SC_NUMBER_TEXT_MAX];
    return sc_csv_standardize(style, &value, out);
}

/* 3/4/24, 04.03.24 or 4-Mar-24, but not a version such as 1.10.12. */
static bool is_short_date(struct sc_str value) {
    char longer[32];
    if (value.n < 6 || value.n + 3 > sizeof longer || !sc_detect_is_digit(value.p[value.n - 2]) ||
        !sc_detect_is_digit(value.p[value.n - 1]))
        return false;
    memcpy(longer, value.p, value.n - 2);
    memcpy(longer + value.n - 2, "2000", 5);
    const struct sc_str date = {longer, value.n + 2};
    if (fits(SC_STYLE_MONTH_NAME, date))
        return true;
    if (value.n > 8 || (value.n < 8 && value.p[value.n - 3] != '/'))
        return false;
    return fits(SC_STYLE_DAY_FIRST, date) || fits(SC_STYLE_MONTH_FIRST, date);
}

bool sc_detect_is_missing(struct sc_str value) {
    static const char *const markers[] = {"NA",   "N/A",     "#N/A",    "NULL",  "None",   "nan",   "\\N", "-",
                                          "n.a.", "#DIV/0!", "#VALUE!", "#REF!", "#NAME?", "#NUM!", "?"};
    return sc_detect_is_among(value, markers, SC_COUNTOF(markers));
}

static bool is_number_with_unit(struct sc_str value) {
    static const char *const signs[] = {"$", "\u20ac", "\u00a3", "\u00a5", "\u20b9", "%", "CR", "DR", "Cr", "Dr"};
    if (value.n > 2 && value.p[0] == '(' && value.p[value.n - 1] == ')')
        value = sc_str_sub(value, 1, value.n - 1);
    if (value.p[0] == '-')
        value = sc_str_sub(value, 1, value.n);
    for (size_t i = 0; i < SC_COUNTOF(signs); i++) {
        struct sc_str sign = sc_str_c(signs[i]);
        bool leads = sc_str_starts(value, sign) && sign.p[0] != 'C' && sign.p[0] != 'D'; /* CR1001 is a code */
        if (!leads && !sc_str_ends(value, sign))
            continue;
        value = leads ? sc_str_sub(value, sign.n, value.n) : sc_str_sub(value, 0, value.n - sign.n);
        return fits(SC_STYLE_DECIMAL_POINT, value) || fits(SC_STYLE_DECIMAL_COMMA, value);
    }
    return false;
}

static void keep_first(struct sc_str *example, struct sc_str value) {
    if (!example->n)
        *example = sc_str_sub(value, 0, EXAMPLE_BYTES);
}

static void count_text(struct sc_spelling_counts *c, struct sc_str value) {
    bool day = fits(SC_STYLE_DAY_FIRST, value);
    bool month = fits(SC_STYLE_MONTH_FIRST, value);
    bool year = fits(SC_STYLE_YEAR_FIRST, value);
    bool named = fits(SC_STYLE_MONTH_NAME, value);
    bool is_date = day || month || year || named;
    bool is_short = is_short_date(value);
    c->n_day += day;
    c->n_month += month;
    c->n_year += year;
    c->n_named += named;
    c->n_dates += is_date;
    c->n_short_dates += is_short;
    c->has_slash |= (day || month) && value.p[1] != '.' && value.p[2] != '.';
    c->has_time |= is_date && memchr(value.p, ':', value.n);
    if (is_date || is_short) {
        keep_first(&c->example, value);
    } else if (sc_detect_is_missing(value)) {
        c->n_missing++;
        keep_first(&c->missing, value);
    } else if (is_number_with_unit(value)) {
        c->n_with_unit++;
        keep_first(&c->with_unit, value);
    }
}

static void count_sign_and_point(struct sc_spelling_counts *c, struct sc_str number) {
    const char last = number.p[number.n - 1];
    const bool has_point = memchr(number.p, '.', number.n) != NULL;
    c->n_bracketed += last == ')';
    c->n_trailing_minus += last == '-';
    const bool has_typographic_sign = (unsigned char)number.p[0] >= 0x80;
    if (last == ')' || last == '-' || has_typographic_sign)
        keep_first(&c->negative, number);
    c->has_point |= has_point;
    c->has_integer |= !has_point;
    c->has_trailing_zero |= has_point && last == '0';
    if (has_point)
        keep_first(&c->with_point, number);
}

void sc_spellings_count(struct sc_spelling_counts *c, struct sc_str value) {
    double number;
    value = sc_str_trim(value);
    if (!value.n)
        return;
    bool standard = sc_number_double(value, &number);
    bool comma = fits(SC_STYLE_DECIMAL_COMMA, value);
    bool point = fits(SC_STYLE_DECIMAL_POINT, value);
    if (standard && sc_number_is_identifier(value))
        keep_first(&c->identifier, value);
    if (standard && !comma && !point) /* NaN and the like fit every style */
        return;
    c->n_values++;
    if (!comma && !point) {
        count_text(c, value);
        return;
    }
    uint8_t digits = sc_number_integer_digits(value);
    c->n_standard += standard;
    c->n_serials += standard && number >= SERIAL_MIN && number < SERIAL_MAX;
    c->n_comma += comma;
    c->n_point += point;
    c->n_numbers++;
    c->has_comma |= memchr(value.p, ',', value.n) != NULL;
    count_sign_and_point(c, value);
    c->has_fraction |= standard && !digits;
    if (digits > DOUBLE_EXACT_DIGITS && comma && point)
        keep_first(&c->long_integer, value);
    if (!standard)
        keep_first(&c->example, value);
}

/* An inferred column must consist of such values; in a declared one the others are malformed anyway. */
static bool holds_numbers(const struct sc_field *column, const struct sc_spelling_counts *c) {
    return c->n_numbers && (column->type ? sc_type_is_numeric(column->type) : c->n_numbers == c->n_values);
}

static bool holds_dates(const struct sc_field *column, const struct sc_spelling_counts *c) {
    const struct sc_type *t = column->type;
    uint32_t n = c->n_dates + c->n_short_dates;
    return n && (t ? t->id == SC_T_DATE || t->id == SC_T_TIMESTAMP || t->id == SC_T_TIMESTAMP_NTZ : n == c->n_values);
}

static struct conventions find_conventions(const struct sc_csv_options *o, const struct sc_spellings *s) {
    struct conventions found = {.semicolons = sc_str_eqc(o->sep, ";")};
    for (size_t i = 0; i < s->columns.n; i++) {
        const struct sc_spelling_counts *c = s->counts.v[i];
        if (holds_numbers(&s->columns.v[i], c)) {
            found.comma |= c->has_comma && c->n_comma == c->n_numbers && c->n_point < c->n_numbers;
            found.point |= c->has_point && c->n_point == c->n_numbers && c->n_comma < c->n_numbers;
        } else if (holds_dates(&s->columns.v[i], c) && c->n_dates) {
            found.day_first |= c->n_day == c->n_dates && c->n_month < c->n_dates;
            found.month_first |= c->n_month == c->n_dates && c->n_day < c->n_dates;
        }
    }
    if (o->forms.numbers) {
        found.comma = sc_str_eqc(o->forms.numbers->decimal, ",");
        found.point = !found.comma;
    }
    return found;
}

static struct sc_error *set_style(struct sc_detection *d, struct sc_str column, enum sc_csv_style style) {
    const struct sc_detected_style found = {sc_arena_str(&d->scratch, sc_str_trim(column)), (uint8_t)style};
    return found.column.p && sc_vec_push(&d->scratch, &d->styles, found) ? NULL : sc_error_no_memory();
}

static bool first_time(bool *reported) {
    bool first = !*reported;
    *reported = true;
    return first;
}

/* False if the values can be read in two ways, or in no single way. */
static bool choose_number_style(const struct sc_field *column, const struct sc_spelling_counts *c,
                                const struct conventions *table, enum sc_csv_style *ret) {
    bool comma = c->n_comma == c->n_numbers;
    bool point = c->n_point == c->n_numbers;
    bool table_has_commas = table->comma && !table->point;
    *ret = SC_STYLE_STANDARD;
    if (c->n_standard == c->n_numbers) { /* 1.234 is a thousand only among decimal commas */
        if (comma && c->has_point && table_has_commas)
            *ret = SC_STYLE_DECIMAL_COMMA;
        /* No format of fractions gives both 980 and 12.500. */
        const bool may_be_grouped = table->semicolons || (c->has_integer && c->has_trailing_zero);
        return !comma || !c->has_point || table->comma || table->point || !may_be_grouped;
    }
    /* Telephone numbers and IP addresses have groups of three digits too. */
    if (!column->type && !c->has_comma && !c->negative.n &&
        !(c->has_point ? point || table_has_commas : table->comma || table->point))
        return true;
    if (comma && point && (c->has_comma || c->has_point)) {
        comma = table_has_commas;
        point = table->point && !table->comma;
    }
    if (comma || point)
        *ret = point ? SC_STYLE_DECIMAL_POINT : SC_STYLE_DECIMAL_COMMA;
    return comma || point;
}

/* Without amounts beside them, (1) may be a footnote and 2019- a range of years. */
static struct sc_error *decide_negatives(struct sc_detection *d, const struct sc_field *column,
                                         const struct sc_spelling_counts *c, enum sc_csv_style style,
                                         struct reported *reported) {
    const bool are_amounts =
        column->type || c->has_comma || c->has_point || (!c->n_trailing_minus && c->n_bracketed < c->n_numbers);
    if (!are_amounts && first_time(&reported->negatives))
        sc_detect_ambiguous(d,
                            "the column " SC_STR_FMT " has values such as " SC_STR_FMT ", which stay strings. If they "
                            "are negative numbers, declare the column's type and use the option autoDetect true",
                            SC_STR_ARG(column->name), SC_STR_ARG(c->negative));
    if (are_amounts && first_time(&reported->numbers))
        sc_detect_misread(d, NULL, "the column " SC_STR_FMT " has negative numbers such as " SC_STR_FMT ", which %s",
                          SC_STR_ARG(column->name), SC_STR_ARG(c->negative),
                          column->type ? "are not read" : "stay strings");
    return are_amounts ? set_style(d, column->name, style) : NULL;
}

static struct sc_error *decide_numbers(struct sc_detection *d, const struct sc_field *column,
                                       const struct sc_spelling_counts *c, const struct conventions *table,
                                       struct reported *reported) {
    enum sc_csv_style style;
    bool is_decimal = column->type && column->type->id == SC_T_DECIMAL;
    bool has_locale = sc_detect_given(d, "locale") != NULL;
    if (is_decimal && has_locale && !c->negative.n)
        return NULL;
    if (!choose_number_style(column, c, table, &style)) {
        const struct sc_str example = c->example.n ? c->example : c->with_point;
        if (first_time(&reported->ambiguous_numbers))
            sc_detect_ambiguous(d,
                                "the column " SC_STR_FMT " has numbers such as " SC_STR_FMT ", whose decimal separator "
                                "is ambiguous. Use the options autoDetect true and locale, such as 'en-US' or 'de-DE'",
                                SC_STR_ARG(column->name), SC_STR_ARG(example));
        return NULL;
    }
    bool comma = style == SC_STYLE_DECIMAL_COMMA;
    if (style == SC_STYLE_STANDARD || (has_locale && c->has_comma && comma != table->comma))
        return NULL;
    if (c->negative.n)
        return decide_negatives(d, column, c, style, reported);
    /* Spark drops the commas of a decimal, which is right if they group digits. */
    if (c->example.n && (comma || !is_decimal || !c->has_comma) && first_time(&reported->numbers))
        sc_detect_misread(d, comma ? "locale 'de-DE' with a DECIMAL column" : NULL,
                          "the column " SC_STR_FMT " has numbers with %s, such as " SC_STR_FMT ", which %s",
                          SC_STR_ARG(column->name), comma ? "a decimal comma" : "grouped digits",
                          SC_STR_ARG(c->example), column->type ? "are misread" : "stay strings");
    return set_style(d, column->name, style);
}

/* SC_STYLE_STANDARD if it is ambiguous. No country writes the month first with dots. */
static enum sc_csv_style choose_date_style(const struct sc_spelling_counts *c, const struct conventions *table) {
    bool day = c->n_day == c->n_dates;
    bool month = c->n_month == c->n_dates;
    if (c->n_short_dates)
        return SC_STYLE_STANDARD;
    if (c->n_year == c->n_dates)
        return SC_STYLE_YEAR_FIRST;
    if (c->n_named == c->n_dates)
        return SC_STYLE_MONTH_NAME;
    if (day && month) {
        day = !c->has_slash || (table->day_first && !table->month_first);
        month = table->month_first && !table->day_first;
    }
    return day ? SC_STYLE_DAY_FIRST : month ? SC_STYLE_MONTH_FIRST : SC_STYLE_STANDARD;
}

static const char *date_remedy(const struct sc_spelling_counts *c, enum sc_csv_style style, char *out, size_t n) {
    char separator = c->example.p[strspn(c->example.p, "0123456789")];
    const char *first = style == SC_STYLE_YEAR_FIRST ? "yyyy" : style == SC_STYLE_DAY_FIRST ? "d" : "M";
    const char *last = style == SC_STYLE_YEAR_FIRST ? "d" : "yyyy";
    if (c->has_time)
        return "timestampFormat with their pattern";
    if (style == SC_STYLE_MONTH_NAME)
        return "dateFormat with their pattern";
    return sc_fmt_into(out, n, "dateFormat '%s%c%s%c%s'", first, separator, style == SC_STYLE_MONTH_FIRST ? "d" : "M",
                       separator, last);
}

static struct sc_error *decide_dates(struct sc_detection *d, const struct sc_field *column,
                                     const struct sc_spelling_counts *c, const struct conventions *table,
                                     struct reported *reported) {
    char remedy[64];
    bool is_timestamp = column->type ? column->type->id != SC_T_DATE : c->has_time;
    bool has_timestamp_format = sc_detect_given(d, "timestampFormat") || sc_detect_given(d, "timestampNTZFormat");
    if (is_timestamp ? has_timestamp_format : sc_detect_given(d, "dateFormat") != NULL)
        return NULL;
    enum sc_csv_style style = choose_date_style(c, table);
    if (style == SC_STYLE_STANDARD) {
        if (first_time(&reported->ambiguous_dates))
            sc_detect_ambiguous(d,
                                "the column " SC_STR_FMT " has dates such as " SC_STR_FMT ", which %s because the "
                                "order of their fields is ambiguous. Give their pattern in the option %s",
                                SC_STR_ARG(column->name), SC_STR_ARG(c->example),
                                column->type ? "are not read" : "stay strings",
                                is_timestamp ? "timestampFormat" : "dateFormat");
        return NULL;
    }
    if (first_time(&reported->dates))
        sc_detect_misread(d, date_remedy(c, style, remedy, sizeof remedy),
                          "the column " SC_STR_FMT " has dates such as " SC_STR_FMT ", which %s",
                          SC_STR_ARG(column->name), SC_STR_ARG(c->example),
                          column->type ? "are not read" : "stay strings and sort wrongly");
    return set_style(d, column->name, style);
}

static bool is_meant_for_dates(const struct sc_field *column) {
    static const char *const words[] = {"date", "day", "time", "datum", "fecha", "born", "birth", "created", "updated"};
    const char *name = SC_F(SC_STR_FMT, SC_STR_ARG(column->name));
    if (column->type)
        return column->type->id == SC_T_DATE || sc_type_is_timestamp(column->type);
    for (size_t i = 0; i < SC_COUNTOF(words); i++)
        if (strcasestr(name, words[i]))
            return true;
    return sc_str_ends(column->name, SC_STR("_at")) || sc_str_ends(column->name, SC_STR("_on"));
}

/* Columns of numbers that no style mends. */
static void report_spoilt_numbers(const struct sc_detection *d, const struct sc_field *column,
                                  const struct sc_spelling_counts *c, struct reported *reported) {
    bool all_numbers = c->n_numbers + c->n_missing + c->n_with_unit == c->n_values;
    if (column->type ? !sc_type_is_numeric(column->type) : !all_numbers)
        return;
    if (c->n_with_unit) {
        if (first_time(&reported->units))
            sc_detect_ambiguous(d,
                                "the column " SC_STR_FMT " has numbers with a unit, such as " SC_STR_FMT ", which %s. "
                                "Read it as STRING and convert it with to_number",
                                SC_STR_ARG(column->name), SC_STR_ARG(c->with_unit),
                                column->type ? "are not read" : "stay strings and sort wrongly");
    } else if (!column->type && c->n_missing && c->n_numbers) {
        if (first_time(&reported->missing))
            sc_detect_ambiguous(d,
                                "the column " SC_STR_FMT " is inferred as a string because it has " SC_STR_FMT
                                " among its numbers. If that marks a missing value, name it in the option nullValue",
                                SC_STR_ARG(column->name), SC_STR_ARG(c->missing));
    } else if (!column->type && c->long_integer.n && c->has_fraction && !c->identifier.n) {
        if (first_time(&reported->rounded))
            sc_detect_ambiguous(d,
                                "the column " SC_STR_FMT
                                " is inferred as DOUBLE, which rounds integers such as " SC_STR_FMT
                                ". Declare it as DECIMAL or STRING",
                                SC_STR_ARG(column->name), SC_STR_ARG(c->long_integer));
    }
}

struct sc_error *sc_spellings_decide(struct sc_detection *d, const struct sc_csv_options *o,
                                     const struct sc_spellings *s) {
    const struct conventions table = find_conventions(o, s);
    struct reported reported = {0};
    for (size_t i = 0; i < s->columns.n; i++) {
        const struct sc_field *column = &s->columns.v[i];
        const struct sc_spelling_counts *c = s->counts.v[i];
        report_spoilt_numbers(d, column, c, &reported);
        if (c->n_serials && c->n_serials == c->n_values && is_meant_for_dates(column) && first_time(&reported.serials))
            sc_detect_ambiguous(d,
                                "the column " SC_STR_FMT " seems to have dates as a spreadsheet's serial numbers. Read "
                                "it as a number, and convert it with date_add(DATE'1899-12-30', n)",
                                SC_STR_ARG(column->name));
        if (!column->type && c->identifier.n && c->n_standard == c->n_values) {
            if (first_time(&reported.identifiers))
                sc_detect_misread(d, "inferSchema false",
                                  "the column " SC_STR_FMT " is inferred as a number, so values such as " SC_STR_FMT
                                  " lose their leading zeros, sign, letters or last digits",
                                  SC_STR_ARG(column->name), SC_STR_ARG(c->identifier));
        } else if (holds_numbers(column, c)) {
            SC_TRY(decide_numbers(d, column, c, &table, &reported));
        } else if (holds_dates(column, c)) {
            SC_TRY(decide_dates(d, column, c, &table, &reported));
        }
    }
    d->flags |= SC_DETECTED_IDENTIFIERS;
    return NULL;
}
