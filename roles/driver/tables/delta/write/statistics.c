#include "base/json_writer.h"
#include "base/utf8.h"
#include "definition.h"
#include "roles/common/column/collation.h"
#include "roles/common/formats/snapshot/data_file.h"
#include "base/calendar.h"
#include "roles/common/value/text.h"
#include "statistics.h"

#include <math.h>

#define INDEXED_COLUMNS 32
#define PREFIX_CHARS 32
#define PREFIX_CHARS_MAX ((int64_t)SC_DATA_FILE_BOUND_BYTES / 4 - 2)
#define LAST_CHARACTER "\xf4\x8f\xbf\xbf"
#define YEAR_1_DAYS (-719162)
#define YEAR_10000_DAYS 2932897

bool sc_delta_has_bounds(const struct sc_type *type) {
    return sc_type_is_numeric(type) || (sc_type_is_string(type) && sc_collation_is_binary(type->collation)) ||
           type->id == SC_T_DATE || type->id == SC_T_TIMESTAMP || type->id == SC_T_TIMESTAMP_NTZ;
}

/* ---- which columns have them ---- */

struct sc_error *sc_delta_listed_columns(const struct sc_delta_transaction *t, struct sc_delta_columns *ret) {
    struct sc_str rest = sc_json_get_text(&t->properties, SC_DELTA_STATISTICS_COLUMNS);
    *ret = (struct sc_delta_columns){0};
    for (size_t n; rest.n; rest = sc_str_sub(rest, SC_MIN(n + 1, rest.n), rest.n)) {
        struct sc_ast_name name;
        bool is_quoted = false;
        for (n = 0; n < rest.n && (is_quoted || rest.p[n] != ','); n++)
            is_quoted ^= rest.p[n] == '`';
        struct sc_error *e = sc_parse_name(t->a, NULL, sc_str_sub(rest, 0, n), &name);
        struct sc_delta_column *c = e ? NULL : sc_delta_column_find(t->a, t->row, &name);
        sc_error_free(e);
        if (t->is_redefined && !c)
            return SC_DELTA_ERR(t, NO_COLUMN, SC_DELTA_TEXT(sc_str_sub(rest, 0, n)), SC_DELTA_STATISTICS_COLUMNS);
        if (t->is_redefined && sc_delta_is_among(t->partition, c))
            return SC_DELTA_COLUMN_ERR(t, STATISTICS_PARTITION, c);
        if (c)
            SC_TRY_ALLOC(sc_vec_push(t->a, ret, c));
    }
    return NULL;
}

/* `left` counts the fields that are indexed for their position; negative: all are. */
static void index_column(const struct sc_delta_transaction *t, struct sc_delta_column *c,
                         struct sc_delta_columns listed, int64_t *left) {
    int64_t all = -1;
    c->is_indexed = false;
    if (sc_delta_is_among(t->partition, c) || c->type->id == SC_T_VOID)
        return;
    if (sc_delta_is_among(listed, c))
        left = &all;
    if (!sc_delta_is_struct(c)) {
        c->is_indexed = (*left || (!t->is_reclustered && sc_delta_is_among(t->clustering, c))) && !c->type->udt.n;
        *left -= *left > 0;
        return;
    }
    SC_DELTA_EACH(field, c->children) {
        index_column(t, field, listed, left);
        c->is_indexed |= field->is_indexed;
    }
}

struct sc_error *sc_delta_index_columns(struct sc_delta_transaction *t) {
    struct sc_delta_columns listed;
    SC_TRY(sc_delta_listed_columns(t, &listed));
    int64_t left =
        listed.n ? 0 : sc_json_get_integer(&t->properties, "delta.dataSkippingNumIndexedCols", INDEXED_COLUMNS);
    index_column(t, t->row, listed, &left);
    return NULL;
}

/* ---- from the writer ---- */

/* A struct is that of a user-defined type. */
static struct sc_col_stats take_of_type(struct sc_reader *r, const struct sc_type *type) {
    if (type->id != SC_T_STRUCT)
        return sc_data_file_get_statistics(r, type);
    for (uint32_t i = 0; i < type->n_fields; i++)
        take_of_type(r, type->fields[i].type);
    return (struct sc_col_stats){0};
}

static void take(const struct sc_delta_transaction *t, struct sc_reader *r, const struct sc_delta_column *parent) {
    SC_DELTA_EACH(c, parent->children) {
        if (sc_delta_is_struct(c))
            take(t, r, c);
        else if (c->type->id != SC_T_VOID && !sc_delta_is_among(t->partition, c))
            c->statistics = take_of_type(r, c->type);
    }
}

struct sc_error *sc_delta_take_statistics(const struct sc_delta_transaction *t, struct sc_str report) {
    struct sc_reader r = sc_reader(report.p, report.n);
    take(t, &r, t->row);
    return r.failed ? SC_ERR(INTERNAL_ERROR, {"message", "A task has reported invalid statistics."}) : NULL;
}

/* ---- to the log ---- */

void sc_delta_iso_timestamp(char *to, int64_t time_us, int digits, bool is_utc) {
    to[sc_text_timestamp(to, time_us, NULL)] = 0;
    *strchr(to, ' ') = 'T';
    const char *fraction = SC_F("%06" PRId64, (time_us % 1000000 + 1000000) % 1000000);
    const size_t n = strcspn(to, ".");
    snprintf(to + n, SC_TEXT_MAX - n, ".%.*s%s", digits, fraction, is_utc ? "Z" : "");
}

struct bound {
    char text[SC_DATA_FILE_BOUND_BYTES];
    size_t n;
};

/* A maximum that is cut ends with a character above the one in that place. */
static bool spell_string(struct sc_str s, int64_t chars, bool is_max, struct bound *ret) {
    size_t n = 0;
    for (size_t step; chars > 0 && n < s.n; chars--, n += step)
        if (!(step = sc_utf8_char(sc_str_sub(s, n, s.n))))
            return false;
    const struct sc_str rest = sc_str_sub(s, n, s.n);
    const char *end = !is_max || !rest.n ? "" : (unsigned char)*rest.p < 0x7f ? "\x7f" : LAST_CHARACTER;
    if (n)
        memcpy(ret->text, s.p, n);
    ret->n = (size_t)(stpcpy(ret->text + n, end) - ret->text);
    return !*end || sc_str_cmp(rest, sc_str_c(end)) < 0;
}

/* Timestamps are cut to milliseconds, as the protocol says. */
static bool spell(const struct sc_delta_column *c, int64_t prefix_chars, bool is_max, struct bound *ret) {
    const struct sc_value *v = is_max ? &c->statistics.max : &c->statistics.min;
    if (sc_type_is_string(c->type))
        return spell_string(v->s, prefix_chars, is_max, ret);
    switch (c->type->id) {
    case SC_T_FLOAT:
    case SC_T_DOUBLE:
        ret->n = c->type->id == SC_T_FLOAT ? sc_text_f32(ret->text, (float)v->f) : sc_text_f64(ret->text, v->f);
        return isfinite(v->f);
    case SC_T_DECIMAL:
        ret->n =
            sc_text_decimal_scientific(ret->text, sc_phys_of(c->type) == SC_P_I128 ? v->i128 : v->i, c->type->scale);
        return true;
    case SC_T_DATE:
        ret->n = sc_text_date(ret->text, (int32_t)v->i);
        return v->i >= YEAR_1_DAYS && v->i < YEAR_10000_DAYS;
    case SC_T_TIMESTAMP:
    case SC_T_TIMESTAMP_NTZ:
        sc_delta_iso_timestamp(ret->text, v->i, 3, c->type->id == SC_T_TIMESTAMP);
        ret->n = strlen(ret->text);
        return v->i >= YEAR_1_DAYS * SC_DAY_US && v->i < YEAR_10000_DAYS * SC_DAY_US;
    default:
        ret->n = sc_text_i64(ret->text, v->i);
        return true;
    }
}

enum part { MINIMA, MAXIMA, NULLS };

static void put_part(struct sc_buf *b, const char *name, const struct sc_delta_column *parent, enum part part,
                     int64_t prefix_chars) {
    struct bound bound = {0};
    sc_json_open(b, name, '{');
    SC_DELTA_EACH(c, parent->children) {
        if (!c->is_indexed ||
            !(sc_delta_is_struct(c) || (part == NULLS ? c->statistics.has_nulls
                                                      : c->statistics.has_minmax && sc_delta_has_bounds(c->type) &&
                                                            spell(c, prefix_chars, part == MAXIMA, &bound))))
            continue;
        sc_json_key(b, sc_delta_physical_name(c));
        if (sc_delta_is_struct(c))
            put_part(b, NULL, c, part, prefix_chars);
        else if (part == NULLS)
            sc_json_uint(b, NULL, c->statistics.nulls);
        else if (sc_type_is_numeric(c->type))
            sc_put_bytes(b, bound.text, bound.n);
        else
            sc_json_str(b, NULL, (struct sc_str){bound.text, bound.n});
    }
    sc_json_close(b, '}');
}

struct sc_error *sc_delta_statistics_json(const struct sc_delta_transaction *t, uint64_t rows, struct sc_str *ret) {
    static const char *const names[] = {"minValues", "maxValues", "nullCount"};
    const int64_t chars = SC_MIN(
        sc_json_get_integer(&t->properties, "delta.dataSkippingStringPrefixLength", PREFIX_CHARS), PREFIX_CHARS_MAX);
    struct sc_buf b = {0};
    sc_json_open(&b, NULL, '{');
    sc_json_uint(&b, "numRecords", rows);
    for (enum part part = MINIMA; part <= NULLS && t->row->is_indexed; part++)
        put_part(&b, names[part], t->row, part, chars);
    if (t->features & SC_DELTA_BIT(DELETION_VECTORS))
        sc_json_bool(&b, "tightBounds", true);
    sc_json_close(&b, '}');
    return sc_buf_finish(&b, t->a, ret);
}
