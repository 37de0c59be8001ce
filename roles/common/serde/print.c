#include "print.h"

#include <ctype.h>
#include <stdlib.h>

#include "base/utf8.h"
#include "cells.h"
#include "roles/common/value/base64.h"
#include "roles/common/value/geo.h"
#include "roles/common/value/text.h"
#include "roles/common/value/value_text.h"
#include "variant/text.h"

/* How nested values are put together: as the spark-sql command shows them, or as CAST writes them. */
struct style {
    const struct sc_zone *zone;
    bool hive;
    enum sc_print_as as;
    struct sc_cast_style cast;
    bool upper_nulls; /* inside nested values too */
    const struct sc_str *csv_null; /* for nulls inside nested values; NULL for other formats */
    bool ml_vectors;  /* as pyspark.ml prints them, not as structs */
};

static void put_c(struct sc_buf *b, const char *s) { sc_put_bytes(b, s, strlen(s)); }

static void put_value(struct sc_buf *b, const struct sc_vec *v, uint32_t row, const struct style *s, bool nested);

/* Shown, a text is characters; cast to a string it keeps its bytes. */
static void put_text(struct sc_buf *b, struct sc_str s, bool hive) {
    if (hive) sc_utf8_repair(b, s);
    else sc_put_bytes(b, s.p, s.n);
}

enum sc_print_as sc_print_style(const char *name) {
    static const char *const names[] = {"UTF-8", "BASIC", "BASE64", "HEX", "HEX_DISCRETE"};
    for (size_t i = 0; i < SC_COUNTOF(names) && name; i++)
        if (sc_str_ieqc(sc_str_c(name), names[i])) return (enum sc_print_as)(SC_PRINT_ROW + i);
    return SC_PRINT_ROW;
}

void sc_print_bytes(struct sc_buf *b, struct sc_str s, enum sc_print_as as) {
    bool listed = as == SC_PRINT_BASIC || as == SC_PRINT_HEX_DISCRETE;
    if (as == SC_PRINT_BASE64) {
        sc_put_base64(b, s, false);
        return;
    }
    if (as < SC_PRINT_BASIC) {
        sc_put_bytes(b, s.p, s.n);
        return;
    }
    if (listed) sc_put_u8(b, '[');
    for (size_t i = 0; i < s.n; i++) {
        if (listed && i) put_c(b, as == SC_PRINT_BASIC ? ", " : " ");
        if (as == SC_PRINT_BASIC) sc_put_fmt(b, "%d", (signed char)s.p[i]);
        else sc_put_fmt(b, "%02X", (unsigned char)s.p[i]);
    }
    if (listed) sc_put_u8(b, ']');
}

/* One number of a list, or two digits of hexadecimal ones that stand together. */
static bool scan_byte(struct sc_str *s, enum sc_print_as as, uint8_t *ret) {
    size_t n = 0, most = as == SC_PRINT_BASIC ? 4 : 2;
    char text[8] = {0}, *end;
    while (n < s->n && n < most && !strchr(" ,]", s->p[n])) text[n] = s->p[n], n++;
    long x = strtol(text, &end, as == SC_PRINT_BASIC ? 10 : 16);
    bool whole = n && !*end && (as == SC_PRINT_BASIC ? x >= -128 && x < 128 : n == 2 && isxdigit((unsigned char)*text));
    *ret = (uint8_t)x;
    s->p += n;
    s->n -= n;
    return whole;
}

bool sc_read_bytes(struct sc_str s, enum sc_print_as as, char *to, size_t *ret_n) {
    const char *between = as == SC_PRINT_BASIC ? ", " : as == SC_PRINT_HEX_DISCRETE ? " " : "";
    size_t gap = strlen(between);
    bool listed = gap > 0;
    *ret_n = 0;
    if (as == SC_PRINT_BASE64) return sc_base64_read(s, to, ret_n);
    if (as < SC_PRINT_BASIC || (listed && (s.n < 2 || s.p[0] != '[' || s.p[s.n - 1] != ']'))) return false;
    if (listed) s = (struct sc_str){s.p + 1, s.n - 2};
    while (s.n) {
        if (*ret_n && (s.n < gap || memcmp(s.p, between, gap) != 0)) return false;
        if (*ret_n) s = (struct sc_str){s.p + gap, s.n - gap};
        if (!scan_byte(&s, as, (uint8_t *)&to[*ret_n])) return false;
        ++*ret_n;
    }
    return true;
}

/* As JSON, a result's moments in UTC; damaged ones as nothing. */
static void put_variant(struct sc_buf *b, const struct sc_vec *v, uint32_t row, const struct style *s) {
    struct sc_variant x;
    size_t from = b->n;
    if (!sc_variant_open(sc_vec_str(v, row), &x) || !sc_variant_json(&x, s->hive ? NULL : s->zone, false, b)) b->n = from;
}

static void put_struct(struct sc_buf *b, const struct sc_vec *v, uint32_t row, const struct style *s) {
    sc_put_u8(b, '{');
    for (uint32_t i = 0; i < v->n_child; i++) {
        if (i) put_c(b, s->hive ? "," : ", ");
        if (s->hive) sc_put_fmt(b, "\"" SC_STR_FMT "\":", SC_STR_ARG(v->type->fields[i].name));
        put_value(b, &v->child[i], v->form == SC_CONST ? 0 : row, s, true);
    }
    sc_put_u8(b, '}');
}

/* Plans do not carry user-defined types, so the names and types of the fields tell. */
static bool is_ml_vector(const struct sc_type *t) {
    static const char *const names[] = {"type", "size", "indices", "values"};
    static const uint8_t ids[] = {SC_T_BYTE, SC_T_INT, SC_T_ARRAY, SC_T_ARRAY};
    bool same = t->n_fields == SC_COUNTOF(names);
    for (size_t i = 0; same && i < SC_COUNTOF(names); i++)
        same = t->fields[i].type->id == ids[i] && sc_str_eqc(t->fields[i].name, names[i]);
    return same;
}

/* [values] if it is dense, and (size,[indices],[values]) if it is sparse. */
static void put_ml_vector(struct sc_buf *b, const struct sc_vec *v, uint32_t row) {
    const struct style compact = {.hive = true};
    row = v->form == SC_CONST ? 0 : row;
    bool is_sparse = !sc_vec_is_null(&v->child[2], row);
    for (uint32_t c = is_sparse ? 1 : 3; c < 4; c++) {
        sc_put_bytes(b, c == 1 ? "(" : ",", is_sparse);
        put_value(b, &v->child[c], row, &compact, false);
    }
    sc_put_bytes(b, ")", is_sparse);
}

/* Entries sorted by their text. They are written one after another, then put in order. */
static void put_sorted_map(struct sc_buf *b, const struct sc_vec *v, struct sc_listv l, const struct style *s) {
    struct sc_buf text = {0};
    struct sc_str *entries = calloc(SC_MAX(l.n, 1u), sizeof *entries);
    size_t from = 0;
    for (uint32_t i = 0; entries && i < l.n; i++) {
        put_value(&text, &v->child[0], l.off + i, s, true);
        sc_put_u8(&text, ':');
        put_value(&text, &v->child[1], l.off + i, s, true);
        entries[i].n = text.n - from;
        from = text.n;
    }
    if (!entries || text.failed) {
        b->failed = true;
    } else {
        from = 0;
        for (uint32_t i = 0; i < l.n; from += entries[i++].n) entries[i].p = (const char *)text.p + from;
        qsort(entries, l.n, sizeof *entries, sc_str_order);
        for (uint32_t i = 0; i < l.n; i++) {
            if (i) sc_put_u8(b, ',');
            sc_put_bytes(b, entries[i].p, entries[i].n);
        }
    }
    free(entries);
    sc_buf_free(&text);
}

static void put_list(struct sc_buf *b, const struct sc_vec *v, uint32_t row, const struct style *s) {
    struct sc_listv l = ((const struct sc_listv *)v->data)[sc_vec_index(v, row)];
    bool map = v->n_child == 2;
    sc_put_u8(b, map ? '{' : '[');
    if (map && s->hive)
        put_sorted_map(b, v, l, s);
    else
        for (uint32_t i = 0; i < l.n; i++) {
            if (i) put_c(b, s->hive ? "," : ", ");
            put_value(b, &v->child[0], l.off + i, s, true);
            if (!map) continue;
            put_c(b, " -> ");
            put_value(b, &v->child[1], l.off + i, s, true);
        }
    sc_put_u8(b, map ? '}' : ']');
}

/* The separator, then a space and the value unless that is null. The first value has neither separator nor space. */
static void put_spark2_item(struct sc_buf *b, const char *separator, const struct sc_vec *v, uint32_t row,
                            const struct style *s) {
    put_c(b, separator);
    const bool is_null = sc_vec_is_null(v, row);
    if (is_null && !(s->csv_null && s->csv_null->n)) return;
    if (*separator) sc_put_u8(b, ' ');
    if (is_null) sc_put_bytes(b, s->csv_null->p, s->csv_null->n);
    else put_value(b, v, row, s, true);
}

static void put_spark2_nested(struct sc_buf *b, const struct sc_vec *v, uint32_t row, const struct style *s) {
    const bool has_braces = s->csv_null && v->type->id != SC_T_ARRAY;
    sc_put_u8(b, has_braces ? '{' : '[');
    if (v->phys == SC_P_STRUCT) {
        for (uint32_t i = 0; i < v->n_child; i++)
            put_spark2_item(b, i ? "," : "", &v->child[i], v->form == SC_CONST ? 0 : row, s);
    } else {
        struct sc_listv l = ((const struct sc_listv *)v->data)[sc_vec_index(v, row)];
        for (uint32_t i = 0; i < l.n; i++) {
            put_spark2_item(b, i ? "," : "", &v->child[0], l.off + i, s);
            if (v->n_child == 2) put_spark2_item(b, " ->", &v->child[1], l.off + i, s);
        }
    }
    sc_put_u8(b, has_braces ? '}' : ']');
}

static void put_value(struct sc_buf *b, const struct sc_vec *v, uint32_t row, const struct style *s, bool nested) {
    if (sc_vec_is_null(v, row)) {
        put_c(b, nested && !s->upper_nulls ? "null" : "NULL");
    } else if (v->type->id == SC_T_VARIANT) {
        put_variant(b, v, row, s);
    } else if (v->type->id == SC_T_BINARY) {
        if (s->as < SC_PRINT_BASIC) put_text(b, sc_vec_str(v, row), s->hive);
        else sc_print_bytes(b, sc_vec_str(v, row), s->as);
    } else if (v->phys == SC_P_STR) {
        bool quoted = nested && s->hive;
        if (quoted) sc_put_u8(b, '"');
        if (sc_type_is_geo(v->type)) sc_geo_text(b, sc_vec_str(v, row));
        else put_text(b, sc_vec_str(v, row), s->hive);
        if (quoted) sc_put_u8(b, '"');
    } else if (s->ml_vectors && v->phys == SC_P_STRUCT && is_ml_vector(v->type)) {
        put_ml_vector(b, v, row);
    } else if (s->cast.spark2 && (v->phys == SC_P_LIST || v->phys == SC_P_STRUCT)) {
        put_spark2_nested(b, v, row, s);
    } else if (v->phys == SC_P_LIST) {
        put_list(b, v, row, s);
    } else if (v->phys == SC_P_STRUCT) {
        put_struct(b, v, row, s);
    } else {
        unsigned char *to = sc_buf_reserve(b, SC_TEXT_MAX);
        if (to && s->cast.scientific) b->n += sc_value_text_scientific((char *)to, v, v->type, row, s->zone, true);
        else if (to) b->n += sc_value_text((char *)to, v, v->type, row, s->zone, !s->hive);
    }
}

struct sc_error *sc_value_print_csv(struct sc_buf *out, const struct sc_vec *v, uint32_t row, const struct sc_zone *zone, enum sc_print_as bytes, struct sc_str null) {
    const struct style s = {zone, false, bytes, {.scientific = true, .spark2 = true}, .csv_null = &null};
    put_value(out, v, row, &s, false);
    return out->failed ? sc_error_no_memory() : NULL;
}

struct sc_error *sc_value_print_pretty(struct sc_buf *out, const struct sc_vec *v, uint32_t row,
                                       const struct sc_zone *zone, enum sc_print_as bytes, bool ml_vectors) {
    const struct style s = {.zone = zone, .as = bytes, .upper_nulls = true, .ml_vectors = ml_vectors};
    put_value(out, v, row, &s, false);
    return out->failed ? sc_error_no_memory() : NULL;
}

struct sc_error *sc_value_print(struct sc_buf *out, const struct sc_vec *v, uint32_t row, const struct sc_zone *zone, enum sc_print_as as) {
    struct style s = {zone, as != SC_PRINT_CAST, as, {0}};
    put_value(out, v, row, &s, false);
    return out->failed ? sc_error_no_memory() : NULL;
}

struct sc_error *sc_batch_print(struct sc_buf *out, const struct sc_batch *b, const struct sc_zone *zone, enum sc_print_as as) {
    const struct style s = {zone, as != SC_PRINT_CAST, as, {0}};
    struct sc_text_cells cells = {b, {{zone, !s.hive}, .has_times = true, .is_ascii = true}};
    for (uint32_t i = 0; i < sc_batch_count(b) && !out->failed; i++) {
        const struct sc_strv *row = sc_cells_of_row(&cells, i);
        out->failed |= !row;
        for (uint32_t c = 0; (c = sc_cells_put(out, row, c, b->n_cols, NULL, '\t')) < b->n_cols; c++) {
            sc_put_bytes(out, "\t", c > 0);
            put_value(out, &b->cols[c], sc_batch_row(b, i), &s, false);
        }
        sc_put_u8(out, '\n');
    }
    sc_arena_free(&cells.memory);
    return out->failed ? sc_error_no_memory() : NULL;
}

struct sc_error *sc_value_cast_to_string(struct sc_buf *out, const struct sc_vec *v, uint32_t row,
                                         const struct sc_zone *zone, struct sc_cast_style style) {
    put_value(out, v, row, &(struct style){zone, false, SC_PRINT_CAST, style, .ml_vectors = true}, false);
    return out->failed ? sc_error_no_memory() : NULL;
}
