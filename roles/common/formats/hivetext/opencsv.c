/* Lines as OpenCSVSerde splits them. This is not the dialect of the csv format: a doubled quote and an escaped one both
 * count, a lone escape character is dropped, an empty field is not null, and a record never spans lines. */
#include "hivetext.h"

struct splitter {
    const struct sc_hivetext_options *options;
    struct sc_str line;
    char *field; /* the one in the making */
    size_t n;
    bool blank; /* it has only blanks so far */
    bool in_quotes, in_field;
};

static void append(struct splitter *s, char c) {
    s->blank &= c == ' ' || c == '\t';
    s->field[s->n++] = c;
}

/* A quote that touches no delimiter stays in the value, except in the first three bytes of the line. After nothing but
 * blanks it takes their place. */
static void toggle_quotes(struct splitter *s, size_t at) {
    const char *p = s->line.p, delimiter = s->options->delimiters[0];
    bool inside = at > 2 && p[at - 1] != delimiter && at + 1 < s->line.n && p[at + 1] != delimiter;
    if (inside && s->n && s->blank)
        s->n = 0;
    else if (inside)
        append(s, p[at]);
    s->in_quotes = !s->in_quotes;
}

bool sc_hivecsv_split(const struct sc_hivetext_options *o, struct sc_str line, char *room, struct sc_str *fields,
                      uint32_t n) {
    struct splitter s = {.options = o, .line = line, .blank = true};
    const int escape = o->escape == '"' ? '\\' : o->escape; /* the default differs between reading and writing */
    uint32_t count = 0;
    s.field = room;
    for (size_t i = 0; i < line.n; i++) {
        char c = line.p[i];
        bool may_escape = (s.in_quotes || s.in_field) && i + 1 < line.n;
        if (c == escape) {
            if (may_escape && (line.p[i + 1] == o->quote || line.p[i + 1] == escape))
                append(&s, line.p[++i]);
        } else if (c == o->quote) {
            if (may_escape && line.p[i + 1] == o->quote)
                append(&s, line.p[++i]);
            else
                toggle_quotes(&s, i);
            s.in_field = !s.in_field;
        } else if (c == o->delimiters[0] && !s.in_quotes) {
            if (count < n)
                fields[count++] = (struct sc_str){s.field, s.n};
            s = (struct splitter){.options = o, .line = line, .field = s.field + s.n, .blank = true};
        } else {
            append(&s, c);
            s.in_field = true;
        }
    }
    if (count < n && line.n)
        fields[count] = (struct sc_str){s.field, s.n};
    return !s.in_quotes;
}
