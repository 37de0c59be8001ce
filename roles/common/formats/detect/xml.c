/* Identifiers such as 01234 in XML, which inference would turn into numbers. */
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

struct sc_error *sc_detect_xml(struct sc_detection *d) {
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
    return sc_detect_set(d, SC_DETECTED_IDENTIFIERS, "true");
}
