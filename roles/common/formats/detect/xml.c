/* XML values that would be misread as numbers: identifiers such as 01234, and 99,90 in a declared column. */
#include "private.h"

/* The first one that is the text of an element or the value of an attribute. */
static struct sc_str find_identifier(struct sc_str text) {
    for (size_t i = 1; i + 1 < text.n; i++) {
        bool is_attribute = text.p[i - 1] == '=' && (text.p[i] == '"' || text.p[i] == '\'');
        if (!is_attribute && text.p[i] != '>')
            continue;
        struct sc_str value = sc_str_sub(text, i + 1, i + 24);
        const char *end = memchr(value.p, is_attribute ? text.p[i] : '<', value.n);
        value.n = end ? (size_t)(end - value.p) : 0;
        int64_t number;
        if (sc_number_is_identifier(value) && sc_forms_int(sc_str_trim(value), &number))
            return sc_str_trim(value);
    }
    return (struct sc_str){0};
}

/* The text of the first such element that Spark reads as a number by dropping characters, other than group commas. */
static struct sc_str find_mangled_number(struct sc_str text, struct sc_str tag) {
    for (const char *at; (at = memmem(text.p, text.n, tag.p, tag.n));) {
        char out[SC_NUMBER_TEXT_MAX];
        double number;
        text = sc_str_sub(text, (size_t)(at - text.p) + tag.n, text.n);
        const char *end = memchr(text.p, '<', text.n);
        struct sc_str value = sc_str_trim(sc_str_sub(text, 0, end ? (size_t)(end - text.p) : 0));
        if (!sc_number_double(value, &number) && sc_number_prefix(value, &number) &&
            (memchr(value.p, ' ', value.n) || !sc_csv_standardize(SC_STYLE_DECIMAL_POINT, &value, out)))
            return value;
    }
    return (struct sc_str){0};
}

static struct sc_error *check_declared_numbers(struct sc_detection *d) {
    for (uint32_t i = 0; i < d->table->declared.n; i++) {
        const struct sc_field *column = &d->table->declared.fields[i];
        bool is_float = column->type->id == SC_T_FLOAT || column->type->id == SC_T_DOUBLE;
        if (!is_float && (column->type->id != SC_T_DECIMAL || sc_detect_given(d, "locale")))
            continue;
        const char *tag = sc_arena_printf(&d->scratch, "<" SC_STR_FMT ">", SC_STR_ARG(column->name));
        SC_TRY_ALLOC(tag);
        struct sc_str value = find_mangled_number(d->samples.v[0].text, sc_str_c(tag));
        if (!value.n)
            continue;
        sc_detect_ambiguous(d,
                            "the column " SC_STR_FMT " has values such as " SC_STR_FMT ", which are misread. Declare "
                            "it as STRING, or for decimal commas as DECIMAL with the option locale 'de-DE'",
                            SC_STR_ARG(column->name), SC_STR_ARG(value));
        break;
    }
    return NULL;
}

struct sc_error *sc_detect_xml(struct sc_detection *d) {
    SC_TRY(check_declared_numbers(d));
    const struct sc_option *infer = sc_detect_given(d, "inferSchema");
    if (d->table->declared.n || (infer && !sc_str_ieqc(infer->value, "true")))
        return NULL;
    struct sc_str example = {0};
    for (size_t i = 0; i < d->samples.n && !example.n; i++)
        example = find_identifier(d->samples.v[i].text);
    if (example.n)
        sc_detect_misread(d, "inferSchema false",
                          "values such as " SC_STR_FMT " lose their leading zeros or sign if they are inferred as "
                          "numbers",
                          SC_STR_ARG(example));
    d->flags |= SC_DETECTED_IDENTIFIERS;
    return NULL;
}
