/* Data types: primitives with their parameters, ARRAY<T>, MAP<K, V>, STRUCT<a: T, b: U NOT NULL>. */
#include "parser.h"
#include "roles/common/column/collation.h"
#include "roles/common/value/geo.h"

struct sc_str sc_p_collation_name(const struct sc_parser *p, const struct sc_ast_name *n) {
    bool builtin = n->n == 3 && sc_str_ieqc(n->parts[0], "system") && sc_str_ieqc(n->parts[1], "builtin");
    return n->n == 1 || builtin ? n->parts[n->n - 1] : sc_str_sub(p->text, n->at.start, n->at.stop);
}

struct sc_error *sc_p_collation(struct sc_parser *p, uint32_t from, uint16_t *ret) {
    struct sc_ast_name name;
    SC_TRY(sc_p_dotted(p, &name));
    if (sc_collation_find(sc_p_collation_name(p, &name), ret)) return NULL;
    return sc_error_at(SC_ERR(COLLATION_NAME, {"collationName", SC_F(SC_STR_FMT, SC_STR_ARG(sc_p_source(p, from)))}, {"proposals", "UTF8_BINARY"}), sc_p_place(p, from));
}

static const struct {
    uint16_t kw;
    uint8_t type;
} simple[] = {
    {SC_KW_BOOLEAN, SC_T_BOOLEAN}, {SC_KW_TINYINT, SC_T_BYTE}, {SC_KW_BYTE, SC_T_BYTE}, {SC_KW_SMALLINT, SC_T_SHORT},
    {SC_KW_SHORT, SC_T_SHORT}, {SC_KW_INT, SC_T_INT}, {SC_KW_INTEGER, SC_T_INT}, {SC_KW_BIGINT, SC_T_LONG},
    {SC_KW_LONG, SC_T_LONG}, {SC_KW_FLOAT, SC_T_FLOAT}, {SC_KW_REAL, SC_T_FLOAT}, {SC_KW_DOUBLE, SC_T_DOUBLE},
    {SC_KW_DATE, SC_T_DATE}, {SC_KW_TIMESTAMP_LTZ, SC_T_TIMESTAMP}, {SC_KW_TIMESTAMP_NTZ, SC_T_TIMESTAMP_NTZ},
    {SC_KW_BINARY, SC_T_BINARY}, {SC_KW_VOID, SC_T_VOID}, {SC_KW_VARIANT, SC_T_VARIANT}, {SC_KW_STRING, SC_T_STRING},
};

/* (11), behind a type that takes no size */
static bool is_sized(const struct sc_parser *p) { return sc_p_is(p, SC_TK_LPAREN) && sc_p_ahead(p, 1)->kind == SC_TK_INT; }

static struct sc_error *unknown(struct sc_parser *p, uint32_t from) {
    if (sc_p_take(p, SC_TK_LPAREN)) {
        uint64_t n;
        do SC_TRY(sc_p_uint(p, UINT64_MAX, &n));
        while (sc_p_take(p, SC_TK_COMMA));
        SC_TRY(sc_p_expect(p, SC_TK_RPAREN));
    }
    struct sc_str s = sc_p_source(p, from);
    char name[64];
    size_t n = SC_MIN(s.n, sizeof name - 1);
    for (size_t i = 0; i < n; i++) name[i] = sc_upper(s.p[i]);
    name[n] = 0;
    return sc_error_at(SC_ERR(UNSUPPORTED_DATATYPE, {"typeName", SC_F("\"%s\"", name)}), sc_p_place(p, from));
}

static struct sc_error *decimal_type(struct sc_parser *p, uint32_t from, const struct sc_type **ret) {
    uint64_t precision = 10, scale = 0;
    if (sc_p_take(p, SC_TK_LPAREN)) {
        SC_TRY(sc_p_uint(p, INT32_MAX, &precision));
        if (sc_p_take(p, SC_TK_COMMA)) SC_TRY(sc_p_uint(p, INT32_MAX, &scale));
        SC_TRY(sc_p_expect(p, SC_TK_RPAREN));
    }
    if (precision <= SC_DECIMAL_MAX && scale > precision)
        return sc_error_at(SC_ERR(DECIMAL_SCALE, {"scale", SC_F("%" PRIu64, scale)}, {"precision", SC_F("%" PRIu64, precision)}), sc_p_place(p, from));
    if (precision > SC_DECIMAL_MAX || !precision)
        return sc_error_at(SC_ERR(DECIMAL_PRECISION, {"precision", SC_F("%" PRIu64, SC_MAX(precision, scale))}, {"maxPrecision", "38"}),
                           sc_p_place(p, from));
    *ret = sc_type_decimal(p->a, (unsigned)precision, (unsigned)scale);
    return *ret ? NULL : sc_error_no_memory();
}

static struct sc_error *new_type(struct sc_parser *p, struct sc_type t, const struct sc_type **ret) {
    struct sc_type *n = SC_NEW(p->a, struct sc_type);
    SC_TRY_ALLOC(n);
    *n = t;
    *ret = n;
    return NULL;
}

/* CHAR(n), VARCHAR(n) */
static struct sc_error *text_type(struct sc_parser *p, uint32_t from, enum sc_type_id id, const struct sc_type **ret) {
    uint64_t length;
    if (!sc_p_take(p, SC_TK_LPAREN))
        return sc_error_at(SC_ERR(DATATYPE_MISSING_SIZE, {"type", id == SC_T_CHAR ? "\"CHAR\"" : "\"VARCHAR\""}), sc_p_place(p, from));
    SC_TRY(sc_p_uint(p, INT32_MAX, &length));
    SC_TRY(sc_p_expect(p, SC_TK_RPAREN));
    return new_type(p, (struct sc_type){.id = (uint8_t)id, .length = (uint32_t)length}, ret);
}

/* INTERVAL, INTERVAL YEAR [TO MONTH], INTERVAL DAY [TO SECOND] … */
static struct sc_error *interval_type(struct sc_parser *p, const struct sc_type **ret) {
    static const uint16_t fields[] = {SC_KW_YEAR, SC_KW_MONTH, SC_KW_DAY, SC_KW_HOUR, SC_KW_MINUTE, SC_KW_SECOND};
    size_t from = 0, to;
    while (from < SC_COUNTOF(fields) && !sc_p_is_kw(p, fields[from])) from++;
    if (from == SC_COUNTOF(fields)) {
        *ret = sc_type_of(SC_T_INTERVAL);
        return NULL;
    }
    sc_p_next(p);
    to = from;
    if (sc_p_take_kw(p, SC_KW_TO)) {
        size_t last = from < 2 ? 2 : SC_COUNTOF(fields);
        for (to = from + 1; to < last && !sc_p_is_kw(p, fields[to]);) to++;
        if (to >= last) return sc_p_unexpected(p);
        sc_p_next(p);
    }
    size_t first = from < 2 ? 0 : 2;
    return new_type(p, (struct sc_type){.id = first ? SC_T_INTERVAL_DT : SC_T_INTERVAL_YM, .from = (uint8_t)(from - first),
                                        .to = (uint8_t)(to - first)}, ret);
}

/* GEOMETRY(srid), GEOGRAPHY(ANY) */
static struct sc_error *geo_type(struct sc_parser *p, uint32_t from, enum sc_type_id id, const struct sc_type **ret) {
    uint64_t srid = SC_SRID_ANY;
    if (!sc_p_take(p, SC_TK_LPAREN)) return unknown(p, from);
    if (!sc_p_take_kw(p, SC_KW_ANY)) SC_TRY(sc_p_uint(p, INT32_MAX, &srid));
    SC_TRY(sc_p_expect(p, SC_TK_RPAREN));
    if (srid != SC_SRID_ANY && !sc_srid_known((int64_t)srid, id == SC_T_GEOGRAPHY))
        return sc_error_at(SC_ERR(INVALID_SRID, {"srid", SC_F("%" PRIu64, srid)}), sc_p_place(p, from));
    return new_type(p, (struct sc_type){.id = (uint8_t)id, .length = (uint32_t)srid}, ret);
}

/* TIMESTAMP and TIME [(p)], each maybe WITHOUT TIME ZONE */
static struct sc_error *time_type(struct sc_parser *p, uint32_t from, bool timestamp, const struct sc_type **ret) {
    uint64_t precision = 6;
    if (timestamp && is_sized(p)) return unknown(p, from);
    if (!timestamp && sc_p_take(p, SC_TK_LPAREN)) {
        SC_TRY(sc_p_uint(p, INT32_MAX, &precision));
        SC_TRY(sc_p_expect(p, SC_TK_RPAREN));
        if (precision > 6) return sc_error_at(SC_ERR(TIME_PRECISION, {"precision", SC_F("%" PRIu64, precision)}), sc_p_place(p, from));
    }
    const uint32_t local = timestamp ? sc_p_words(p, "WITH LOCAL TIME ZONE") : 0;
    p->at += local;
    bool without = !local && sc_p_take_kw2(p, SC_KW_WITHOUT, SC_KW_TIME);
    if (without) SC_TRY(sc_p_expect_kw(p, SC_KW_ZONE));
    if (!timestamp) return new_type(p, (struct sc_type){.id = SC_T_TIME, .precision = (uint8_t)precision}, ret);
    *ret = sc_type_of(without || (p->timestamp_ntz && !local) ? SC_T_TIMESTAMP_NTZ : SC_T_TIMESTAMP);
    return NULL;
}

static struct sc_error *nested(struct sc_parser *p, enum sc_type_id id, const struct sc_field *fields, size_t n, const struct sc_type **ret) {
    struct sc_field *copy = SC_NEW_N(p->a, struct sc_field, n);
    SC_TRY_ALLOC(copy);
    if (n) memcpy(copy, fields, n * sizeof *copy);
    return new_type(p, (struct sc_type){.id = (uint8_t)id, .n_fields = (uint32_t)n, .fields = copy}, ret);
}

/* Array: element; map: key, value. The angle bracket is at hand. */
static struct sc_error *container(struct sc_parser *p, enum sc_type_id id, const struct sc_type **ret) {
    struct sc_field f[2] = {{id == SC_T_MAP ? SC_STR("key") : SC_STR("element"), NULL, id != SC_T_MAP}, {SC_STR("value"), NULL, true}};
    sc_p_next(p);
    SC_TRY(sc_p_type(p, &f[0].type));
    if (id == SC_T_MAP) {
        SC_TRY(sc_p_expect(p, SC_TK_COMMA));
        SC_TRY(sc_p_type(p, &f[1].type));
    }
    SC_TRY(sc_p_expect(p, SC_TK_GT));
    return nested(p, id, f, id == SC_T_MAP ? 2 : 1, ret);
}

struct sc_error *sc_p_struct_fields(struct sc_parser *p, enum sc_tk end, const struct sc_type **ret) {
    SC_VEC(struct sc_field) v = {0};
    while (!sc_p_is(p, end)) {
        struct sc_field f = {.nullable = true};
        if (v.n) SC_TRY(sc_p_expect(p, SC_TK_COMMA));
        SC_TRY(sc_p_ident(p, &f.name));
        sc_p_take(p, SC_TK_COLON);
        SC_TRY(sc_p_type(p, &f.type));
        f.nullable = !sc_p_take_kw2(p, SC_KW_NOT, SC_KW_NULL);
        if (sc_p_take_kw(p, SC_KW_COMMENT)) SC_TRY(sc_p_string(p, &f.comment));
        SC_TRY_ALLOC(sc_vec_push(p->a, &v, f));
    }
    sc_p_next(p);
    return nested(p, SC_T_STRUCT, v.v, v.n, ret);
}

static struct sc_error *struct_type(struct sc_parser *p, const struct sc_type **ret) {
    if (sc_p_take(p, SC_TK_NE)) return nested(p, SC_T_STRUCT, NULL, 0, ret); /* struct<> */
    sc_p_next(p);
    return sc_p_struct_fields(p, SC_TK_GT, ret);
}

static struct sc_error *complex_type(struct sc_parser *p, uint32_t from, enum sc_kw kw, const struct sc_type **ret) {
    if (sc_p_is(p, SC_TK_LT)) return kw == SC_KW_STRUCT ? struct_type(p, ret) : container(p, kw == SC_KW_MAP ? SC_T_MAP : SC_T_ARRAY, ret);
    if (kw == SC_KW_STRUCT && sc_p_is(p, SC_TK_NE)) return struct_type(p, ret);
    enum sc_error_class cls = kw == SC_KW_ARRAY ? SC_E_INCOMPLETE_ARRAY : kw == SC_KW_MAP ? SC_E_INCOMPLETE_MAP : SC_E_INCOMPLETE_STRUCT;
    return sc_error_at(sc_error_new(cls, (const struct sc_param[]){{"elementType", "<INT>"}}, cls == SC_E_INCOMPLETE_ARRAY), sc_p_place(p, from));
}

/* Behind COLLATE. */
static struct sc_error *collated(struct sc_parser *p, uint32_t from, const struct sc_type *text, const struct sc_type **ret) {
    struct sc_type *type = SC_NEW(p->a, struct sc_type);
    SC_TRY_ALLOC(type);
    *type = *text;
    SC_TRY(sc_p_collation(p, from, &type->collation));
    *ret = type;
    return NULL;
}

static struct sc_error *any_type(struct sc_parser *p, const struct sc_type **ret) {
    uint32_t from = p->at;
    const struct sc_tok *t = sc_p_tok(p);
    if (!sc_p_is_name(p, t)) return sc_p_unexpected(p);
    sc_p_next(p);
    switch (t->kw) {
    case SC_KW_ARRAY:
    case SC_KW_MAP:
    case SC_KW_STRUCT:
        return complex_type(p, from, (enum sc_kw)t->kw, ret);
    case SC_KW_DECIMAL:
    case SC_KW_DEC:
    case SC_KW_NUMERIC:
        return decimal_type(p, from, ret);
    case SC_KW_CHAR:
    case SC_KW_CHARACTER:
    case SC_KW_VARCHAR:
        SC_TRY(text_type(p, from, t->kw == SC_KW_VARCHAR || p->char_as_varchar ? SC_T_VARCHAR : SC_T_CHAR, ret));
        return sc_p_take_kw(p, SC_KW_COLLATE) ? collated(p, from, *ret, ret) : NULL;
    case SC_KW_GEOMETRY:
    case SC_KW_GEOGRAPHY:
        return geo_type(p, from, t->kw == SC_KW_GEOMETRY ? SC_T_GEOMETRY : SC_T_GEOGRAPHY, ret);
    case SC_KW_INTERVAL:
        return interval_type(p, ret);
    case SC_KW_TIMESTAMP:
    case SC_KW_TIME:
        return time_type(p, from, t->kw == SC_KW_TIMESTAMP, ret);
    default:
        break;
    }
    for (size_t i = 0; t->kw && i < SC_COUNTOF(simple); i++) {
        if (simple[i].kw != t->kw || is_sized(p)) continue;
        if (t->kw == SC_KW_STRING && sc_p_take_kw(p, SC_KW_COLLATE)) return collated(p, from, sc_type_of(SC_T_STRING), ret);
        *ret = sc_type_of(simple[i].type);
        return NULL;
    }
    return unknown(p, from);
}

struct sc_error *sc_p_type(struct sc_parser *p, const struct sc_type **ret) {
    SC_TRY(sc_p_enter(p));
    SC_TRY(any_type(p, ret));
    sc_p_leave(p);
    return NULL;
}
