/* SerDe properties, and the types that Hive's text can hold. */
#include "base/utf8.h"
#include "hivetext.h"
#include "roles/common/serde/forms.h"

#define DEFAULT_LEVELS 8u
#define SKIPPED_LINES_MAX 1000000

/* A delimiter is one byte: a number from -128 to 127, or else the low byte of the first character. */
static void read_delimiter(const struct sc_option *o, char *ret) {
    int64_t number;
    if (!o || !o->value.n)
        return;
    const unsigned char *p = (const unsigned char *)o->value.p;
    size_t n = sc_utf8_char(o->value);
    if (sc_forms_int(o->value, &number) && number >= INT8_MIN && number <= INT8_MAX)
        *ret = (char)number;
    else if (n > 1)
        *ret = (char)((unsigned)p[n - 2] << 6 | (p[n - 1] & 0x3fu));
    else
        *ret = (char)p[0];
}

static void read_delimited(const struct sc_option *v, uint32_t n, struct sc_hivetext_options *ret) {
    static const char defaults[SC_HIVETEXT_LEVELS_MAX] = {1,  2,  3,  4,  5,  6,  7,  8,  11, 14, 15, 16,
                                                          17, 18, 19, 20, 21, 22, 23, 24, 25, 26, 28, 29};
    const struct sc_option *escape = sc_option_find(v, n, "escape.delim");
    const struct sc_option *null = sc_option_find(v, n, "serialization.null.format");
    const struct sc_option *encoding = sc_option_find(v, n, "serialization.encoding");
    const struct sc_option *field = sc_option_find(v, n, "field.delim");
    bool extended = sc_option_is_on(v, n, "hive.serialization.extend.nesting.levels") ||
                    sc_option_is_on(v, n, "hive.serialization.extend.additional.nesting.levels");
    memcpy(ret->delimiters, defaults, sizeof defaults);
    ret->n_levels = extended ? SC_HIVETEXT_LEVELS_MAX : DEFAULT_LEVELS;
    read_delimiter(field ? field : sc_option_find(v, n, "serialization.format"), &ret->delimiters[0]);
    read_delimiter(sc_option_find(v, n, "collection.delim"), &ret->delimiters[1]);
    read_delimiter(sc_option_find(v, n, "colelction.delim"), &ret->delimiters[1]); /* so spelt until Hive 3 */
    read_delimiter(sc_option_find(v, n, "mapkey.delim"), &ret->delimiters[2]);
    ret->has_escape = escape != NULL;
    ret->escape = '\\';
    read_delimiter(escape, &ret->escape);
    ret->escape_line_ends = escape && sc_option_is_on(v, n, "serialization.escape.crlf");
    ret->last_takes_rest = sc_option_is_on(v, n, "serialization.last.column.takes.rest");
    ret->null = null ? null->value : SC_STR("\\N");
    if (encoding)
        ret->encoding = encoding->value;
}

static struct sc_error *read_character(const struct sc_option *o, char fallback, char *ret) {
    *ret = fallback;
    if (!o)
        return NULL;
    if (!o->value.n || (unsigned char)o->value.p[0] >= 0x80)
        return sc_option_bad(o, "it must be an ASCII character");
    *ret = o->value.p[0];
    return NULL;
}

static struct sc_error *read_quoted(const struct sc_option *v, uint32_t n, struct sc_hivetext_options *ret) {
    ret->n_levels = 1;
    SC_TRY(read_character(sc_option_find(v, n, "separatorChar"), ',', &ret->delimiters[0]));
    SC_TRY(read_character(sc_option_find(v, n, "quoteChar"), '"', &ret->quote));
    return read_character(sc_option_find(v, n, "escapeChar"), '"', &ret->escape);
}

static struct sc_error *read_line_count(const struct sc_option *o, uint32_t *ret) {
    int64_t count = 0;
    if (o)
        SC_TRY(sc_option_number(o, 0, SKIPPED_LINES_MAX, &count));
    *ret = (uint32_t)count;
    return NULL;
}

struct sc_error *sc_hivetext_options_read(bool quoted, const struct sc_option *v, uint32_t n,
                                          struct sc_hivetext_options *ret) {
    const struct sc_option *line = sc_option_find(v, n, "line.delim");
    *ret = (struct sc_hivetext_options){.quoted = quoted};
    if (line && !sc_str_eqc(line->value, "\n") && !sc_str_eqc(line->value, "10"))
        return sc_option_bad(line, "lines can end only with a newline");
    SC_TRY(read_line_count(sc_option_find(v, n, "skip.header.line.count"), &ret->header_lines));
    SC_TRY(read_line_count(sc_option_find(v, n, "skip.footer.line.count"), &ret->footer_lines));
    if (quoted)
        return read_quoted(v, n, ret);
    read_delimited(v, n, ret);
    return NULL;
}

static bool can_hold(const struct sc_type *t, uint32_t levels_left) {
    uint32_t levels = t->id == SC_T_MAP ? 2 : 1;
    switch (t->id) {
    case SC_T_ARRAY:
    case SC_T_MAP:
    case SC_T_STRUCT:
        break;
    case SC_T_TIME:
    case SC_T_INTERVAL_YM:
    case SC_T_INTERVAL_DT:
    case SC_T_INTERVAL:
    case SC_T_VARIANT:
    case SC_T_GEOMETRY:
    case SC_T_GEOGRAPHY:
        return false;
    default:
        return true;
    }
    if (levels > levels_left || !t->n_fields || (t->id == SC_T_MAP && t->fields[0].type->n_fields))
        return false;
    for (uint32_t i = 0; i < t->n_fields; i++)
        if (!can_hold(t->fields[i].type, levels_left - levels))
            return false;
    return true;
}

struct sc_error *sc_hivetext_check_schema(struct sc_arena *a, const struct sc_hivetext_options *o,
                                          const struct sc_schema *schema) {
    for (uint32_t i = 0; i < schema->n; i++) {
        const struct sc_field *f = &schema->fields[i];
        if (can_hold(f->type, o->n_levels - 1))
            continue;
        const char *name = SC_F("`" SC_STR_FMT "`", SC_STR_ARG(f->name));
        if (!o->quoted && can_hold(f->type, SC_HIVETEXT_LEVELS_MAX - 1))
            return SC_ERR(INVALID_ARGUMENT, {"what", name},
                          {"reason", "the column is nested too deeply for Hive's text; set the SerDe property "
                                     "hive.serialization.extend.nesting.levels to true"});
        const char *type = sc_type_sql(a, f->type);
        SC_TRY_ALLOC(type);
        return SC_ERR(UNSUPPORTED_DATA_TYPE, {"columnName", name}, {"columnType", SC_F("\"%s\"", type)},
                      {"format", o->quoted ? "OpenCSVSerde" : "Hive text"});
    }
    return NULL;
}
