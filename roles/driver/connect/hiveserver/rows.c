/* A page is encoded straight from the result's batches, which stay with the engine until they are fetched. It always
 * has as many rows as were asked for, since a client may take a short one for the last. */
#include <endian.h>
#include <math.h>

#include "base/utf8.h"
#include "private.h"
#include "roles/common/value/text.h"
#include "types.h"

#define CHECK_BYTES ((size_t)64 << 10) /* of a page's growth between two checks of its size */

/* ---- the schema ---- */

static void put_qualifier(struct sc_buf *b, const char *name, int64_t value) {
    sc_thrift_put_string(b, SC_THRIFT_ELEMENT, sc_str_c(name));
    sc_thrift_put_integer(b, 1, SC_TTYPE_I32, value);
    sc_thrift_end_struct(b);
}

static void put_qualifiers(struct sc_buf *b, int16_t id, const struct sc_type *t) {
    const bool has_length = t->id == SC_T_CHAR || t->id == SC_T_VARCHAR;
    sc_thrift_begin_struct(b, id);
    sc_thrift_begin_map(b, 1, SC_TTYPE_STRING, SC_TTYPE_STRUCT, t->id == SC_T_DECIMAL ? 2 : has_length);
    if (has_length)
        put_qualifier(b, "characterMaximumLength", t->length);
    if (t->id == SC_T_DECIMAL) {
        put_qualifier(b, "precision", t->precision);
        put_qualifier(b, "scale", t->scale);
    }
    sc_thrift_end_struct(b);
}

static void put_description(struct sc_buf *b, struct sc_field field, uint32_t position) {
    struct sc_arena a = {0};
    sc_error_free(sc_utf8_repair_string(&a, &field.name));
    sc_thrift_put_string(b, 1, field.name);
    sc_thrift_begin_struct(b, 2); /* a TTypeDesc with one TTypeEntry, which is primitive even for a nested type */
    sc_thrift_begin_list(b, 1, SC_TTYPE_STRUCT, 1);
    sc_thrift_begin_struct(b, 1);
    sc_thrift_put_integer(b, 1, SC_TTYPE_I32, sc_hs_type(field.type->id)->hive);
    put_qualifiers(b, 2, field.type);
    sc_thrift_end_struct(b);
    sc_thrift_end_struct(b);
    sc_thrift_end_struct(b);
    sc_thrift_put_integer(b, 3, SC_TTYPE_I32, position);
    sc_thrift_put_string(b, 4, field.comment);
    sc_thrift_end_struct(b);
    sc_arena_free(&a);
}

void sc_hs_put_schema(struct sc_hs_call *c, int16_t id) {
    const struct sc_result *result = c->operation->rows.result;
    const uint32_t n = sc_result_schema(result)->n;
    const uint32_t first = c->operation->kind != SC_HS_STATEMENT; /* as Spark counts */
    sc_thrift_begin_struct(c->reply, id);
    sc_thrift_begin_list(c->reply, 1, SC_TTYPE_STRUCT, SC_MAX(n, 1u));
    if (!n)
        put_description(c->reply, (struct sc_field){SC_STR("Result"), sc_type_of(SC_T_STRING)}, first);
    for (uint32_t i = 0; i < n; i++)
        put_description(c->reply, sc_result_declared_field(result, i), first + i);
    sc_thrift_end_struct(c->reply);
}

/* ---- values ---- */

static const struct {
    enum sc_thrift_type type;
    uint8_t width; /* of a string: that of its length */
} layouts[] = {
    [SC_HS_BOOL] = {SC_TTYPE_BOOL, 1},     [SC_HS_BYTE] = {SC_TTYPE_BYTE, 1},    [SC_HS_I16] = {SC_TTYPE_I16, 2},
    [SC_HS_I32] = {SC_TTYPE_I32, 4},       [SC_HS_I64] = {SC_TTYPE_I64, 8},      [SC_HS_DOUBLE] = {SC_TTYPE_DOUBLE, 8},
    [SC_HS_STRING] = {SC_TTYPE_STRING, 4}, [SC_HS_BINARY] = {SC_TTYPE_STRING, 4}};

struct column {
    enum sc_hs_column kind;
    struct sc_buf values, nulls;
};

struct page {
    struct sc_hs_call *call;
    const struct sc_zone *zone;
    enum sc_print_as style;
    bool is_columnar;
    struct column *columns;
    uint32_t n_columns;
    struct sc_buf rows; /* unless it is columnar */
    struct sc_buf text;
    uint64_t n_rows;
    size_t bytes, checked_bytes;
};

static inline void put_number(struct sc_buf *b, uint64_t value, unsigned width) {
    unsigned char *to = sc_buf_reserve(b, sizeof value);
    if (!to)
        return;
    value = htobe64(value << (64 - 8 * width));
    memcpy(to, &value, sizeof value);
    b->n += width;
}

/* A float becomes the double with the same decimal digits, so that 1.1 does not arrive as 1.100000023841858. */
static uint64_t double_bits(const struct sc_vec *v, uint32_t i) {
    double value =
        v->phys == SC_P_F32 ? (double)((const float *)sc_vec_values(v))[i] : ((const double *)sc_vec_values(v))[i];
    char text[SC_TEXT_MAX];
    uint64_t bits;
    if (v->type->id == SC_T_FLOAT && isfinite(value))
        sc_parse_f64((struct sc_str){text, sc_text_f32(text, (float)value)}, &value);
    memcpy(&bits, &value, sizeof bits);
    return bits;
}

static inline uint64_t number_at(enum sc_hs_column kind, const struct sc_vec *v, uint32_t row) {
    const uint32_t i = sc_vec_index(v, row);
    return kind == SC_HS_DOUBLE ? double_bits(v, i) : (uint64_t)sc_int_at(sc_vec_values(v), v->phys, i);
}

/* *ret is valid until the next call. Clients fail on a string that is not UTF-8. */
static inline struct sc_error *text_at(struct page *p, enum sc_hs_column kind, const struct sc_vec *v, uint32_t row,
                                       struct sc_str *ret) {
    if (kind == SC_HS_BINARY || sc_type_is_string(v->type)) {
        *ret = sc_strv_str((const struct sc_strv *)sc_vec_values(v) + sc_vec_index(v, row));
        if (kind == SC_HS_BINARY || sc_is_ascii(*ret) || sc_utf8_is_valid(*ret))
            return NULL;
    }
    p->text.n = 0;
    SC_TRY(sc_value_print(&p->text, v, row, p->zone, p->style));
    if (!sc_is_ascii(sc_wire_bytes(&p->text)))
        sc_utf8_repair_buffer(&p->text);
    *ret = sc_wire_bytes(&p->text);
    return p->text.failed ? sc_error_no_memory() : NULL;
}

/* ---- pages ---- */

static struct sc_error *check_size(struct page *p) {
    const int64_t most = p->call->server->options.listen.message_max_bytes;
    p->checked_bytes = p->bytes;
    if (p->bytes > (uint64_t)most)
        return SC_ERR(THRIFT_LIMIT, {"limit", SC_F("%" PRId64 " bytes for a page of rows", most)},
                      {"remedy", "lower the client's fetch size, or increase hive.server2.thrift.max.message.size"});
    return sc_thrift_reserve(p->call->client, p->bytes);
}

static inline struct sc_error *grow(struct page *p, size_t bytes) {
    p->bytes += bytes;
    return p->bytes - p->checked_bytes > CHECK_BYTES ? check_size(p) : NULL;
}

static void mark_null(struct sc_buf *nulls, uint64_t row) {
    while (nulls->n <= row / 8 && !nulls->failed)
        sc_put_u8(nulls, 0);
    if (!nulls->failed)
        nulls->p[row / 8] |= (unsigned char)(1u << row % 8);
}

static struct sc_error *add_to_column(struct page *p, uint32_t k, const struct sc_batch *b, uint32_t from, uint32_t n) {
    struct column *to = &p->columns[k];
    const struct sc_vec *v = &b->cols[k];
    const enum sc_hs_column kind = to->kind;
    const unsigned width = layouts[kind].width;
    SC_TRY(grow(p, (size_t)n * width));
    for (uint32_t i = 0; i < n; i++) {
        const uint32_t row = sc_batch_row(b, from + i);
        struct sc_str text;
        if (sc_vec_is_null(v, row)) {
            mark_null(&to->nulls, p->n_rows + i);
            put_number(&to->values, 0, width);
        } else if (kind < SC_HS_STRING) {
            put_number(&to->values, number_at(kind, v, row), width);
        } else {
            SC_TRY(text_at(p, kind, v, row, &text));
            SC_TRY(grow(p, text.n));
            put_number(&to->values, text.n, width);
            sc_put_bytes(&to->values, text.p, text.n);
        }
    }
    return to->values.failed || to->nulls.failed ? sc_error_no_memory() : NULL;
}

/* Before version 6 a result consists of rows, and has bytes as text. */
static struct sc_error *add_row(struct page *p, const struct sc_batch *b, uint32_t row) {
    sc_thrift_begin_list(&p->rows, 1, SC_TTYPE_STRUCT, p->n_columns);
    for (uint32_t k = 0; k < p->n_columns; k++) {
        const enum sc_hs_column kind = p->columns[k].kind == SC_HS_BINARY ? SC_HS_STRING : p->columns[k].kind;
        const struct sc_vec *v = &b->cols[k];
        struct sc_str text;
        sc_thrift_begin_struct(&p->rows, (int16_t)kind);
        if (!sc_vec_is_null(v, row) && kind == SC_HS_STRING) {
            SC_TRY(text_at(p, kind, v, row, &text));
            sc_thrift_put_string(&p->rows, 1, text);
        } else if (!sc_vec_is_null(v, row)) {
            sc_thrift_put_integer(&p->rows, 1, layouts[kind].type, (int64_t)number_at(kind, v, row));
        }
        sc_thrift_end_struct(&p->rows);
        sc_thrift_end_struct(&p->rows);
    }
    sc_thrift_end_struct(&p->rows);
    return p->rows.failed ? sc_error_no_memory() : grow(p, p->rows.n - p->bytes);
}

static struct sc_error *add_rows(struct page *p, const struct sc_batch *b, uint32_t from, uint32_t n) {
    for (uint32_t k = 0; p->is_columnar && k < p->n_columns; k++)
        SC_TRY(add_to_column(p, k, b, from, n));
    for (uint32_t i = 0; !p->is_columnar && i < n; i++)
        SC_TRY(add_row(p, b, sc_batch_row(b, from + i)));
    p->n_rows += n;
    return NULL;
}

static struct sc_error *begin_page(struct sc_hs_call *c, const struct sc_schema *schema, struct page *p) {
    *p = (struct page){c, .style = SC_PRINT_ROW, .is_columnar = c->session->version >= SC_HS_COLUMNAR_VERSION,
                       .n_columns = schema->n};
    SC_TRY_ALLOC(p->columns = calloc(schema->n + 1, sizeof *p->columns));
    for (uint32_t k = 0; k < schema->n; k++)
        p->columns[k].kind = sc_hs_type(schema->fields[k].type->id)->column;
    return NULL;
}

static void put_page(struct page *p, int16_t id, uint64_t first_row) {
    struct sc_buf *b = p->call->reply;
    sc_buf_reserve(b, p->bytes + (p->n_columns + (size_t)1) * (32 + p->n_rows / 8));
    sc_thrift_begin_struct(b, id);
    sc_thrift_put_integer(b, 1, SC_TTYPE_I64, (int64_t)first_row);
    sc_thrift_begin_list(b, 2, SC_TTYPE_STRUCT, p->is_columnar ? 0 : p->n_rows);
    sc_put_bytes(b, p->rows.p, p->rows.n);
    if (p->is_columnar)
        sc_thrift_begin_list(b, 3, SC_TTYPE_STRUCT, p->n_columns);
    for (struct column *c = p->columns; p->is_columnar && c < p->columns + p->n_columns; c++) {
        sc_thrift_begin_struct(b, (int16_t)c->kind);
        sc_thrift_begin_list(b, 1, layouts[c->kind].type, p->n_rows);
        sc_put_bytes(b, c->values.p, c->values.n);
        sc_buf_free(&c->values);
        sc_thrift_put_string(b, 2, sc_wire_bytes(&c->nulls));
        sc_thrift_end_struct(b);
        sc_thrift_end_struct(b);
    }
    sc_thrift_end_struct(b);
}

static void free_page(struct page *p) {
    for (uint32_t k = 0; k < p->n_columns; k++) {
        sc_buf_free(&p->columns[k].values);
        sc_buf_free(&p->columns[k].nulls);
    }
    free(p->columns);
    sc_buf_free(&p->rows);
    sc_buf_free(&p->text);
}

/* ---- fetching ---- */

/* Makes r->batch the one with that row, or NULL if the result is shorter. Going back reads it again from its start. */
static struct sc_error *seek(struct sc_hs_rows *r, uint64_t row) {
    if (row < r->batch_start || r->has_failed) {
        sc_result_rewind(r->result);
        r->batch = NULL;
        r->batch_start = 0;
        r->is_at_end = false;
    }
    while (!r->is_at_end && (!r->batch || row >= r->batch_start + sc_batch_count(r->batch))) {
        r->batch_start += r->batch ? sc_batch_count(r->batch) : 0;
        struct sc_error *e = sc_result_next(r->result, &r->batch);
        r->has_failed = e != NULL;
        SC_TRY(e);
        r->is_at_end = !r->batch;
    }
    return NULL;
}

static struct sc_error *fill_page(struct page *p, struct sc_hs_rows *r, uint64_t start, uint64_t rows_max) {
    p->zone = r->zone;
    p->style = r->style;
    while (p->n_columns && p->n_rows < rows_max) {
        SC_TRY(seek(r, start + p->n_rows));
        if (!r->batch)
            break;
        const uint32_t from = (uint32_t)(start + p->n_rows - r->batch_start);
        SC_TRY(add_rows(p, r->batch, from,
                        (uint32_t)SC_MIN((uint64_t)sc_batch_count(r->batch) - from, rows_max - p->n_rows)));
    }
    return check_size(p);
}

struct sc_error *sc_hs_put_rows(struct sc_hs_call *c, int16_t id, enum sc_hs_orientation orientation,
                                uint64_t rows_max) {
    struct sc_hs_rows *r = &c->operation->rows;
    struct page p;
    uint64_t start = orientation == SC_HS_NEXT ? r->page_end : 0;
    if (orientation == SC_HS_PRIOR && r->page_start > rows_max)
        start = r->page_start - rows_max;
    SC_TRY(begin_page(c, sc_result_schema(r->result), &p));
    struct sc_error *e = fill_page(&p, r, start, rows_max);
    if (!e)
        put_page(&p, id, start);
    if (!e && !c->reply->failed) {
        r->page_start = start;
        r->page_end = start + p.n_rows;
        sc_counter_add(&c->server->rows, p.n_rows);
    }
    free_page(&p);
    return e;
}

struct sc_error *sc_hs_put_lines(struct sc_hs_call *c, int16_t id, struct sc_str lines) {
    struct sc_field field = {.type = sc_type_of(SC_T_STRING)};
    struct sc_strv line;
    struct sc_vec column = {field.type, SC_P_STR, SC_CONST, &line};
    struct sc_error *e = NULL;
    struct page p;
    SC_TRY(begin_page(c, &(struct sc_schema){1, &field}, &p));
    for (size_t at = 0; !e && at < lines.n; at += line.n + 1) {
        line = sc_strv_make(lines.p + at, (uint32_t)strlen(lines.p + at));
        e = add_rows(&p, &(struct sc_batch){1, 1, &column}, 0, 1);
    }
    put_page(&p, id, 0);
    free_page(&p);
    return e;
}
