/* Reads a CSV sample's quoted values strictly, to see under which escape character they are well formed. */
#include "private.h"

static bool is_line_end(char c) {
    return c == '\n' || c == '\r';
}

static bool begins_field(struct sc_str text, size_t at, const struct sc_csv_options *o) {
    while (o->trim_left && at && text.p[at - 1] == ' ')
        at--;
    return !at || is_line_end(text.p[at - 1]) || sc_str_ends(sc_str_sub(text, 0, at), o->sep);
}

static bool ends_field(struct sc_str text, size_t at, const struct sc_csv_options *o) {
    while (at < text.n && text.p[at] == ' ' && o->sep.p[0] != ' ')
        at++;
    return at == text.n || is_line_end(text.p[at]) || sc_str_starts(sc_str_sub(text, at, text.n), o->sep);
}

/* Counts the value whose opening quote is at `open`. Returns the position after it. */
static size_t count_value(const struct sc_file_sample *sample, const struct sc_csv_options *o, char escape, size_t open,
                          struct sc_quoting *counts) {
    const struct sc_str text = sample->text;
    uint32_t n_escapes = 0;
    bool has_break = false;
    size_t i = open + 1;
    for (; i < text.n; i++) {
        if (text.p[i] == escape && i + 1 < text.n && (text.p[i + 1] == o->quote || text.p[i + 1] == escape))
            n_escapes += text.p[++i] == o->quote;
        else if (text.p[i] == o->quote)
            break;
        else
            has_break |= is_line_end(text.p[i]);
    }
    if (i < text.n && ends_field(text, i + 1, o)) {
        counts->n_escapes += n_escapes;
        counts->n_breaks += has_break;
        return i + 1;
    }
    counts->n_errors += i < text.n || sample->complete;
    return i; /* that quote may open the next value */
}

struct sc_quoting sc_detect_quoting(const struct sc_file_sample *sample, const struct sc_csv_options *o, char escape) {
    const struct sc_str text = sample->text;
    struct sc_quoting counts = {0};
    for (size_t i = 0; o->quote && i < text.n;) {
        const char *quote = memchr(text.p + i, o->quote, text.n - i);
        if (!quote)
            break;
        i = (size_t)(quote - text.p);
        i = begins_field(text, i, o) ? count_value(sample, o, escape, i, &counts) : i + 1;
    }
    return counts;
}
