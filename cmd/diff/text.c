/* A result as a short report for people. */
#include "diff.h"

#include "cmd/api/printable.h"

#define LINES_MAX 30u /* of columns, in each section */
#define VALUE_WIDTH 48u
#define NAME_WIDTH 40u
#define LABEL_WIDTH 256u
#define ROW_BYTES 100u
#define CONTEXT_BYTES 12u /* before the first difference of two long values */

static const char *const class_names[] = {"equal", "rounding", "array order", "changed"};

static unsigned put_name(struct sc_buf *out, const char *name) {
    return sc_put_printable(out, sc_str_c(name), NAME_WIDTH);
}

/* In quotes where it could be misread. */
static void put_value(struct sc_buf *out, struct sc_str value, size_t from) {
    if (!value.p) {
        sc_put_fmt(out, "NULL");
        return;
    }
    const bool is_quoted = !value.n || *value.p == ' ' || value.p[value.n - 1] == ' ' || sc_str_eqc(value, "NULL");
    sc_put_fmt(out, "%s%s", is_quoted ? "'" : "", from ? "..." : "");
    sc_put_printable(out, sc_str_sub(value, from, value.n), VALUE_WIDTH);
    sc_put_fmt(out, "%s", is_quoted ? "'" : "");
}

static void put_more(struct sc_buf *out, uint32_t n) {
    if (n > LINES_MAX)
        sc_put_fmt(out, "  and %u more, which --json lists\n", n - LINES_MAX);
}

static void put_schema(struct sc_buf *out, const struct sc_diff_result *r) {
    static const char *const kinds[] = {"only in A", "only in B", "type", "type, values not compared",
                                        "name",      "position"};
    if (r->n_schema)
        sc_put_fmt(out, "\nSchema\n");
    for (uint32_t i = 0; i < SC_MIN(r->n_schema, LINES_MAX); i++) {
        const struct sc_diff_schema_change *c = &r->schema[i];
        sc_put_fmt(out, "  ");
        put_name(out, c->column);
        sc_put_fmt(out, ": %s: ", kinds[c->kind]);
        sc_put_printable(out, sc_str_c(c->of[0]), VALUE_WIDTH);
        sc_put_fmt(out, "%s", c->of[0] && c->of[1] ? " -> " : "");
        sc_put_printable(out, sc_str_c(c->of[1]), VALUE_WIDTH);
        sc_put_u8(out, '\n');
    }
    put_more(out, r->n_schema);
}

static void put_count(struct sc_buf *out, const char *name, uint64_t n) {
    sc_put_fmt(out, "  %-20s %12" PRIu64 "\n", name, n);
}

static void put_counts(struct sc_buf *out, const struct sc_diff_result *r) {
    sc_put_fmt(out, "\nRows\n");
    for (unsigned k = 0; k < SC_DIFF_CLASSES; k++)
        if (r->pairs[k] || k == SC_DIFF_EQUAL)
            put_count(out, class_names[k], r->pairs[k]);
    for (unsigned s = 0; s < 2; s++)
        if (r->sides[s].unpaired)
            put_count(out, s ? "extra (only in B)" : "missing (only in A)", r->sides[s].unpaired);
    if (r->ambiguous)
        sc_put_fmt(out, "  The key is not unique: %" PRIu64 " of the pairs are arbitrary.\n", r->ambiguous);
}

/* Puts the changed columns first, so that thousands of rounded ones cannot hide them. Returns the number of all. */
static uint32_t choose_columns(const struct sc_diff_result *r, const struct sc_diff_column *ret[LINES_MAX]) {
    uint32_t n = 0;
    for (unsigned pass = 0; pass < 2; pass++) {
        for (uint32_t i = 0; i < r->n_columns; i++) {
            const struct sc_diff_column *c = &r->columns[i];
            if (!sc_diff_column_differs(c) || (c->cells[SC_DIFF_CHANGED].count == 0) != pass)
                continue;
            if (n < LINES_MAX)
                ret[n] = c;
            n++;
        }
    }
    return n;
}

static void put_columns(struct sc_buf *out, const struct sc_diff_column *const *columns, uint32_t n) {
    int width = 12;
    for (uint32_t i = 0; i < SC_MIN(n, LINES_MAX); i++)
        width = SC_MAX(width, (int)SC_MIN(strlen(columns[i]->name), NAME_WIDTH + 3));
    sc_put_fmt(out, "\n%-*s %10s %10s %12s  largest rounding\n", width + 2, "Columns", "changed", "rounding",
               "array order");
    for (uint32_t i = 0; i < SC_MIN(n, LINES_MAX); i++) {
        const struct sc_diff_column *c = columns[i];
        sc_put_fmt(out, "  ");
        const int used = (int)put_name(out, c->name);
        sc_put_fmt(out, "%*s %10" PRIu64 " %10" PRIu64 " %12" PRIu64, SC_MAX(width - used, 0), "",
                   c->cells[SC_DIFF_CHANGED].count, c->cells[SC_DIFF_ROUNDING].count,
                   c->cells[SC_DIFF_ARRAY_ORDER].count);
        if (c->max_absolute > 0)
            sc_put_fmt(out, "  %.2g (relative %.2g)", c->max_absolute, c->max_relative);
        sc_put_u8(out, '\n');
    }
    put_more(out, n);
}

static void put_member(struct sc_buf *out, const char *separator, const char *name, struct sc_str value) {
    sc_put_fmt(out, "%s", separator);
    put_name(out, name);
    sc_put_u8(out, '=');
    put_value(out, value, 0);
}

/* Where to begin so that the first difference is visible. */
static size_t common_start(struct sc_str a, struct sc_str b) {
    size_t n = 0;
    while (n < a.n && n < b.n && a.p[n] == b.p[n])
        n++;
    if (n + CONTEXT_BYTES < VALUE_WIDTH)
        return 0;
    n -= CONTEXT_BYTES;
    while (n && sc_continues_character(a.p[n]))
        n--;
    return n;
}

static void put_example(struct sc_buf *out, const struct sc_diff_result *r, const struct sc_diff_column *c,
                        const struct sc_diff_example *x) {
    const size_t from = common_start(x->values[0], x->values[1]);
    sc_put_fmt(out, "  ");
    put_name(out, c->name);
    for (unsigned s = 0; s < 2; s++) {
        sc_put_fmt(out, "%s", s ? " -> " : ": ");
        put_value(out, x->values[s], from);
    }
    for (uint32_t i = 0, n = 0; i < r->n_identifying; i++)
        if (&r->columns[r->identifying[i]] != c)
            put_member(out, n++ ? ", " : "  at ", r->columns[r->identifying[i]].name, x->row[i]);
    sc_put_u8(out, '\n');
}

/* The key, and as many other columns as fit a line. */
static void put_row(struct sc_buf *out, const struct sc_diff_result *r, const struct sc_str *values) {
    const size_t start = out->n;
    for (unsigned pass = 0; pass < 2; pass++) {
        for (uint32_t i = 0; i < r->n_columns; i++) {
            if (r->columns[i].is_key == pass)
                continue;
            if (pass && out->n - start > ROW_BYTES) {
                sc_put_fmt(out, ", ...");
                break;
            }
            put_member(out, out->n == start ? "  " : ", ", r->columns[i].name, values[i]);
        }
    }
    sc_put_u8(out, '\n');
}

/* Rounding and array order get one example for each column. */
static void put_examples(struct sc_buf *out, const struct sc_diff_result *r,
                         const struct sc_diff_column *const *columns, uint32_t n) {
    static const char *const titles[] = {"", "Rounding", "Array order", "Changed"};
    for (unsigned k = SC_DIFF_CHANGED; k > SC_DIFF_EQUAL; k--) {
        for (uint32_t i = 0, shown = 0; i < SC_MIN(n, LINES_MAX); i++) {
            const struct sc_diff_cells *cells = &columns[i]->cells[k];
            for (uint32_t x = 0; x < cells->n_examples && (!x || k == SC_DIFF_CHANGED); x++) {
                if (!shown++)
                    sc_put_fmt(out, "\n%s (A -> B)\n", titles[k]);
                put_example(out, r, columns[i], &cells->examples[x]);
            }
        }
    }
    for (unsigned s = 0; s < 2; s++) {
        if (r->sides[s].n_examples)
            sc_put_fmt(out, "\n%s\n", s ? "Extra (only in B)" : "Missing (only in A)");
        for (uint32_t i = 0; i < r->sides[s].n_examples; i++)
            put_row(out, r, r->sides[s].examples[i]);
    }
}

static const char *verdict(const struct sc_diff_result *r, bool has_columns) {
    if (r->differs)
        return "A and B differ.";
    if (has_columns)
        return "A and B are the same, apart from rounding or the order in arrays.";
    return "A and B are the same.";
}

void sc_diff_put_text(struct sc_buf *out, const struct sc_diff_result *r) {
    const struct sc_diff_column *columns[LINES_MAX];
    const uint32_t n = choose_columns(r, columns);
    for (unsigned s = 0; s < 2; s++) {
        const struct sc_diff_side_result *side = &r->sides[s];
        sc_put_fmt(out, "%c: ", "AB"[s]);
        sc_put_printable(out, sc_str_c(side->label), LABEL_WIDTH);
        sc_put_fmt(out, " (%s%s%" PRIu64 " row%s)\n", side->format ? side->format : "", side->format ? ", " : "",
                   side->rows, side->rows == 1 ? "" : "s");
    }
    put_schema(out, r);
    const bool has_rows = n || r->sides[0].unpaired || r->sides[1].unpaired;
    if (has_rows || r->n_schema)
        put_counts(out, r);
    if (n)
        put_columns(out, columns, n);
    put_examples(out, r, columns, n);
    sc_put_fmt(out, "%s%s\n", has_rows || r->n_schema ? "\n" : "", verdict(r, n > 0));
}
