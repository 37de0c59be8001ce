/* A result as JSON. */
#include "diff.h"

#include "base/json_writer.h"

static const char *const class_names[] = {"equal", "rounding", "array_order", "changed"};
static const char *const side_names[] = {"a", "b"};

static void put_side(struct sc_buf *out, const char *name, const struct sc_diff_side_result *side) {
    sc_json_open(out, name, '{');
    sc_json_string(out, "name", side->label);
    sc_json_optional(out, "format", side->format);
    sc_json_uint(out, "rows", side->rows);
    sc_json_close(out, '}');
}

static void put_schema(struct sc_buf *out, const struct sc_diff_result *r) {
    static const char *const kinds[] = {"only_in_a", "only_in_b", "type", "incomparable", "case", "position"};
    sc_json_open(out, "schema", '[');
    for (uint32_t i = 0; i < r->n_schema; i++) {
        sc_json_open(out, NULL, '{');
        sc_json_string(out, "column", r->schema[i].column);
        sc_json_string(out, "difference", kinds[r->schema[i].kind]);
        for (unsigned s = 0; s < 2; s++)
            sc_json_optional(out, side_names[s], r->schema[i].of[s]);
        sc_json_close(out, '}');
    }
    sc_json_close(out, ']');
}

/* `indexes` is NULL for all columns. */
static void put_row(struct sc_buf *out, const char *name, const struct sc_diff_result *r, const uint32_t *indexes,
                    const struct sc_str *values) {
    sc_json_open(out, name, '{');
    for (uint32_t i = 0; i < (indexes ? r->n_identifying : r->n_columns); i++) {
        sc_json_key(out, sc_str_c(r->columns[indexes ? indexes[i] : i].name));
        sc_json_nullable(out, NULL, values[i]);
    }
    sc_json_close(out, '}');
}

static void put_cells(struct sc_buf *out, const char *name, const struct sc_diff_result *r,
                      const struct sc_diff_cells *cells) {
    sc_json_open(out, name, '{');
    sc_json_uint(out, "count", cells->count);
    sc_json_open(out, "examples", '[');
    for (uint32_t i = 0; i < cells->n_examples; i++) {
        sc_json_open(out, NULL, '{');
        put_row(out, "row", r, r->identifying, cells->examples[i].row);
        for (unsigned s = 0; s < 2; s++)
            sc_json_nullable(out, side_names[s], cells->examples[i].values[s]);
        sc_json_close(out, '}');
    }
    sc_json_close(out, ']');
    sc_json_close(out, '}');
}

static void put_column(struct sc_buf *out, const struct sc_diff_result *r, const struct sc_diff_column *c) {
    sc_json_open(out, NULL, '{');
    sc_json_string(out, "name", c->name);
    for (unsigned k = SC_DIFF_ROUNDING; k < SC_DIFF_CLASSES; k++)
        if (c->cells[k].count)
            put_cells(out, class_names[k], r, &c->cells[k]);
    if (c->max_absolute > 0) {
        sc_json_double(out, "max_absolute_deviation", c->max_absolute);
        sc_json_double(out, "max_relative_deviation", c->max_relative);
    }
    sc_json_close(out, '}');
}

void sc_diff_put_json(struct sc_buf *out, const char *name, const struct sc_diff_result *r) {
    sc_json_open(out, name, '{');
    sc_json_bool(out, "same", !r->differs);
    for (unsigned s = 0; s < 2; s++)
        put_side(out, side_names[s], &r->sides[s]);
    put_schema(out, r);
    sc_json_open(out, "rows", '{');
    for (unsigned k = 0; k < SC_DIFF_CLASSES; k++)
        sc_json_uint(out, class_names[k], r->pairs[k]);
    sc_json_uint(out, "missing", r->sides[0].unpaired);
    sc_json_uint(out, "extra", r->sides[1].unpaired);
    sc_json_close(out, '}');
    sc_json_uint(out, "ambiguous_pairs", r->ambiguous);
    sc_json_open(out, "columns", '[');
    for (uint32_t i = 0; i < r->n_columns; i++)
        if (sc_diff_column_differs(&r->columns[i]))
            put_column(out, r, &r->columns[i]);
    sc_json_close(out, ']');
    for (unsigned s = 0; s < 2; s++) {
        sc_json_open(out, s ? "extra_examples" : "missing_examples", '[');
        for (uint32_t i = 0; i < r->sides[s].n_examples; i++)
            put_row(out, NULL, r, NULL, r->sides[s].examples[i]);
        sc_json_close(out, ']');
    }
    sc_json_close(out, '}');
}
