/* Types for the strings of text files and partition directories. A column or field gets a type only if printing each of
 * its values in that type gives the same text again, so two texts never become one value. One query tests them all. */
#include "private.h"

#include "base/names/name.h"
#include "roles/common/plan/table_names.h"

#define REPLACEMENT "\xef\xbf\xbd"
#define SHORT_BYTES_MAX 15 /* the error of a computation shows in 16 or 17 digits */
#define NUMERAL_PATTERN "^-?(0|[1-9][0-9]*)([.][0-9]+)?([eE][-+]?[0-9]{1,2})?$"

/* What holds for a text. Of the types, the first that holds for all texts is chosen. */
enum fact {
    IS_QUOTED = 1 << 0,
    IS_INT = 1 << 1,
    IS_BIGINT = 1 << 2,
    IS_FRACTIONAL = 1 << 3, /* a DOUBLE, or the FLOAT or DECIMAL that was written */
    IS_NUMERAL = 1 << 4,    /* in any usual spelling */
    IS_BOOLEAN = 1 << 5,
    IS_DATE = 1 << 6,
    IS_TIMESTAMP = 1 << 7,
    IS_SHORT = 1 << 8,
    IS_INTACT = 1 << 9, /* it has no U+FFFD */
    IS_NULL = -1,
};

struct leaf {
    const char *path, *fractional;
    bool is_json, is_known;
    const char *test; /* of a row: the facts that hold for all its texts here */
    int facts;
};

struct typing {
    struct diff *d;
    const struct diff_strings *strings;
    unsigned side;
    SC_VEC(struct leaf) leaves;
    size_t next; /* the leaf to convert */
};

static bool is_partition(const struct typing *t, struct sc_str name) {
    for (size_t i = 0; i < t->strings->partitions.n; i++)
        if (sc_name_eq(name, sc_str_c(t->strings->partitions.v[i])))
            return true;
    return false;
}

/* Arrays do not count, since XML shows none of one element. NULL: it is not known. */
static const struct sc_type *written_field(const struct sc_type *parent, struct sc_str name) {
    const struct sc_type *found = parent && parent->id == SC_T_MAP ? parent->fields[1].type : NULL;
    for (uint32_t i = 0; parent && parent->id == SC_T_STRUCT && i < parent->n_fields && !found; i++)
        if (sc_name_eq(parent->fields[i].name, name))
            found = parent->fields[i].type;
    while (found && found->id == SC_T_ARRAY)
        found = found->fields[0].type;
    return found;
}

/* ---- testing ---- */

static const char *when_printed(struct diff *d, const char *x, const char *type, int facts) {
    return diff_sql(d, " WHEN CAST(try_cast(%s AS %s) AS STRING) = %s THEN %d", x, type, x, facts);
}

static const char *whens_of_guess(struct diff *d, const struct leaf *l, const char *x, bool is_directory) {
    const char *integers = diff_sql(d, "%s%s", l->is_json ? "" : when_printed(d, x, "INT", IS_INT | IS_BIGINT),
                                    when_printed(d, x, "BIGINT", IS_BIGINT));
    const char *booleans = is_directory ? "" : diff_sql(d, " WHEN %s IN ('true', 'false') THEN %d", x, IS_BOOLEAN);
    const char *timestamps = is_directory ? when_printed(d, x, "TIMESTAMP_LTZ", IS_TIMESTAMP)
                                          : diff_sql(d,
                                                     " WHEN replace(date_format(try_cast(%s AS TIMESTAMP_LTZ), "
                                                     "'yyyy-MM-dd HH:mm:ss.SSSXXX'), ' ', 'T') = %s THEN %d",
                                                     x, x, IS_TIMESTAMP);
    return diff_sql(d, "%s%s%s%s", integers, booleans, l->is_json ? "" : when_printed(d, x, "DATE", IS_DATE),
                    l->is_json ? "" : timestamps);
}

static void test_leaf(struct typing *t, const char *path, const char *x, const struct sc_type *written,
                      bool is_directory) {
    struct diff *d = t->d;
    struct leaf l = {path, written ? NULL : "DOUBLE", t->strings->is_json && !is_directory, written != NULL};
    const bool is_string = t->strings->stay_strings || (written && sc_type_is_string(written));
    const char *whens = "", *numeral = "0";
    if (written && sc_type_is_numeric(written) && !sc_type_is_integral(written))
        d->failed |= !(l.fractional = sc_type_sql(&d->scratch, written));
    if (l.is_json)
        whens = diff_sql(d,
                         " WHEN %s IN ('\"NaN\"', '\"Infinity\"', '\"-Infinity\"') THEN %d"
                         " WHEN startswith(%s, '\"') THEN %d",
                         x, IS_QUOTED | (written && written->id == SC_T_DECIMAL ? 0 : IS_FRACTIONAL), x, IS_QUOTED);
    if (!is_string && !(written && l.fractional))
        whens = diff_sql(d, "%s%s", whens, whens_of_guess(d, &l, x, is_directory));
    if (!is_string && l.fractional)
        whens = diff_sql(d, "%s%s", whens, when_printed(d, x, l.fractional, IS_FRACTIONAL));
    if (!is_string && !written && d->options->has_own_tolerance)
        numeral = diff_sql(d, "if(%s RLIKE '" NUMERAL_PATTERN "', %d, 0)", x, IS_NUMERAL);
    l.test = diff_sql(d,
                      "(CASE WHEN %s IS NULL THEN %d%s ELSE 0 END | %s | if(length(%s) > %d, 0, %d) | "
                      "if(contains(%s, '" REPLACEMENT "'), 0, %d))",
                      x, IS_NULL, whens, numeral, x, SHORT_BYTES_MAX, IS_SHORT, x, IS_INTACT);
    d->failed |= !sc_vec_push(&d->scratch, &t->leaves, l);
}

/* The recursion is as deep as a type, which the engine bounds. */
static void test(struct typing *t, const struct sc_type *type, const char *path, const char *x,
                 const struct sc_type *written, bool is_directory) {
    struct diff *d = t->d;
    if (type->id == SC_T_STRING)
        test_leaf(t, path, x, written, is_directory);
    for (uint32_t i = 0; type->id == SC_T_STRUCT && i < type->n_fields; i++) {
        const struct sc_field *f = &type->fields[i];
        test(t, f->type, diff_child_path(d, path, f->name), diff_sql(d, "%s[%s]", x, diff_literal(d, f->name)),
             written_field(written, f->name), false);
    }
    if (type->id != SC_T_ARRAY)
        return;
    const char *all = diff_variable(d), *v = diff_variable(d);
    const size_t first = t->leaves.n;
    test(t, type->fields[0].type, path, v, written, false);
    for (size_t i = first; i < t->leaves.n; i++)
        t->leaves.v[i].test = diff_sql(d, "coalesce(aggregate(%s, %d, (%s, %s) -> %s & %s), %d)", x, IS_NULL, all, v,
                                       all, t->leaves.v[i].test, IS_NULL);
}

static struct sc_error *take_facts(struct diff *d, const struct sc_vec *columns, uint32_t row, void *context) {
    struct typing *t = context;
    (void)d;
    for (size_t i = 0; i < t->leaves.n; i++)
        t->leaves.v[i].facts = sc_vec_is_null(&columns[i], row) ? IS_NULL : (int)diff_integer(&columns[i], row);
    return NULL;
}

/* ---- converting ---- */

static const char *convert_leaf(struct typing *t, const char *x) {
    struct diff *d = t->d;
    const struct leaf *l = &t->leaves.v[t->next++];
    const char *const types[] = {NULL, "INT", "BIGINT", l->fractional, "DOUBLE", "BOOLEAN", "DATE", "TIMESTAMP_LTZ"};
    if (l->facts == IS_NULL)
        return x;
    if (l->facts & IS_QUOTED)
        return diff_sql(d, "substr(%s, 2, length(%s) - 2)", x, x);
    if ((l->facts & IS_FRACTIONAL) && (l->facts & IS_SHORT) && !l->is_known && !d->options->has_own_tolerance)
        diff_add(d, &d->short_numbers[t->side], l->path);
    for (size_t i = 0; i < SC_COUNTOF(types); i++)
        if (types[i] && (l->facts & 1 << i))
            return diff_sql(d, "CAST(%s AS %s)", l->is_json ? diff_sql(d, "btrim(%s, '\"')", x) : x, types[i]);
    if (l->is_json)
        diff_add(d, &d->json_texts[t->side], l->path);
    return x;
}

static const char *convert(struct typing *t, const struct sc_type *type, const char *x) {
    struct diff *d = t->d;
    struct texts members = {0};
    if (type->id == SC_T_STRING)
        return convert_leaf(t, x);
    if (type->id == SC_T_ARRAY) {
        const char *v = diff_variable(d);
        return diff_sql(d, "transform(%s, %s -> %s)", x, v, convert(t, type->fields[0].type, v));
    }
    for (uint32_t i = 0; type->id == SC_T_STRUCT && i < type->n_fields; i++) {
        const char *name = diff_literal(d, type->fields[i].name);
        diff_add(d, &members, name);
        diff_add(d, &members, convert(t, type->fields[i].type, diff_sql(d, "%s[%s]", x, name)));
    }
    return members.n ? diff_sql(d, "if(%s IS NULL, NULL, named_struct(%s))", x, diff_join(d, &members)) : x;
}

/* The user's condition needs the names. */
static const char *identifier(struct diff *d, struct sc_str name) {
    const char *quoted = sc_name_join(&d->scratch, (struct sc_name_parts){&name, 1}, true).p;
    d->failed |= !quoted;
    return quoted ? quoted : "";
}

static void test_column(struct typing *t, const struct sc_field *f, uint32_t i, const char *x) {
    const struct sc_type *all = t->strings->written, *written = written_field(all, f->name);
    const bool is_directory = is_partition(t, f->name);
    if (all && t->strings->is_positional && !is_directory)
        written = i < all->n_fields ? all->fields[i].type : NULL;
    if (is_directory || t->strings->is_text)
        test(t, f->type, diff_child_path(t->d, NULL, f->name), x, written, is_directory);
}

static bool has_replaced_name(const struct sc_field *fields, uint32_t n) {
    for (const struct sc_field *f = fields; f < fields + n; f++)
        if ((f->name.n && memmem(f->name.p, f->name.n, REPLACEMENT, strlen(REPLACEMENT))) ||
            has_replaced_name(f->type->fields, f->type->n_fields))
            return true;
    return false;
}

struct sc_error *diff_restore_types(struct diff *d, unsigned s, const struct diff_strings *strings,
                                    const struct sc_schema *schema, const char **source, bool *ret_has_replacements) {
    struct typing t = {d, strings, s};
    struct texts names = {0}, tests = {0}, values = {0};
    *ret_has_replacements = has_replaced_name(schema->fields, schema->n);
    for (uint32_t i = 0; i < schema->n; i++) {
        const char *x = diff_sql(d, "x%u", i);
        diff_add(d, &names, x);
        test_column(&t, &schema->fields[i], i, x);
    }
    if (d->failed || !t.leaves.n)
        return d->failed ? sc_error_no_memory() : NULL;
    for (size_t i = 0; i < t.leaves.n; i++)
        diff_add(d, &tests, diff_sql(d, "bit_and(%s)", t.leaves.v[i].test));
    const char *from = diff_sql(d, "%s AS t(%s)", *source, diff_join(d, &names));
    SC_TRY(diff_query(d, diff_sql(d, "SELECT %s FROM %s", diff_join(d, &tests), from), take_facts, &t));
    for (size_t i = 0; i < t.leaves.n; i++)
        *ret_has_replacements |= !(t.leaves.v[i].facts & IS_INTACT);
    for (uint32_t i = 0; i < schema->n; i++) {
        const struct sc_field *f = &schema->fields[i];
        const char *x = strings->is_text || is_partition(&t, f->name) ? convert(&t, f->type, names.v[i]) : names.v[i];
        diff_add(d, &values, diff_sql(d, "%s AS %s", x, identifier(d, f->name)));
    }
    *source = diff_sql(d, "(SELECT %s FROM %s)", diff_join(d, &values), from);
    return NULL;
}
