#include "type.h"

#include "../forms.h"
#include "roles/common/conf/refusals/refusals.h"

struct sc_error *sc_avro_options_read(const struct sc_option *o, uint32_t n, struct sc_avro_options *ret) {
    const struct sc_option *x;
    int64_t depth = 0;
    *ret = (struct sc_avro_options){.prefix = SC_STR("member_")};
    SC_TRY(sc_refuse_options(SC_STR("avro"), o, n));
    if ((x = sc_option_find(o, n, "avroSchema"))) ret->schema = x->value;
    if ((x = sc_option_find(o, n, "stableIdentifierPrefixForUnionType"))) ret->prefix = x->value;
    if ((x = sc_option_find(o, n, "enableStableIdentifiersForUnionType"))) SC_TRY(sc_option_bool(x, &ret->stable));
    if ((x = sc_option_find(o, n, SC_AVRO_ALLOW_INCOMPATIBLE))) SC_TRY(sc_option_bool(x, &ret->allow_incompatible));
    if ((x = sc_option_find(o, n, "mode"))) ret->permissive = !sc_str_ieqc(x->value, "FAILFAST");
    if (!(x = sc_option_find(o, n, "recursiveFieldMaxDepth"))) return NULL;
    SC_TRY(sc_option_number(x, INT32_MIN, INT32_MAX, &depth));
    if (depth > 15) return SC_ERR(SOURCE_OPTION, {"optionName", "recursiveFieldMaxDepth"}, {"message", "it must not be greater than 15"});
    ret->depth = (uint32_t)SC_MAX(depth, INT64_C(0));
    return NULL;
}

/* ---- schema to type ---- */

struct inside { /* the records around a schema */
    const struct inside *up;
    const struct sc_avro *record;
};

struct maker {
    struct sc_arena *a;
    const struct sc_avro_options *o;
    uint32_t nodes, depth;
};

static struct sc_error *make(struct maker *m, const struct sc_avro *s, const struct inside *in, const struct sc_type **ret, bool *nullable);

/* Spark writes types that Avro lacks as its nearest one, with their name. */
static struct sc_error *told(struct maker *m, const struct sc_avro *s, enum sc_type_id otherwise, const struct sc_type **ret) {
    static const struct {
        uint8_t kind, id, units;
    } all[] = {{SC_AVRO_INT, SC_T_BYTE, 0}, {SC_AVRO_INT, SC_T_SHORT, 0}, {SC_AVRO_INT, SC_T_INTERVAL_YM, 2}, {SC_AVRO_LONG, SC_T_INTERVAL_DT, 4}};
    *ret = sc_type_of(otherwise);
    for (size_t i = 0; s->sql.n && i < SC_COUNTOF(all); i++) {
        uint8_t units = all[i].units;
        for (uint8_t from = 0; all[i].kind == s->kind && from < SC_MAX(units, 1); from++)
            for (uint8_t to = from; to < SC_MAX(units, 1); to++) {
                struct sc_type *t = SC_NEW(m->a, struct sc_type);
                SC_TRY_ALLOC(t);
                *t = (struct sc_type){.id = all[i].id, .from = from, .to = to};
                const char *name = sc_type_name(m->a, t);
                SC_TRY_ALLOC(name);
                if (sc_str_ieqc(s->sql, name)) *ret = t;
            }
    }
    return NULL;
}

static struct sc_error *scalar(struct maker *m, const struct sc_avro *s, const struct sc_type **ret) {
    static const uint8_t plain[SC_AVRO_KINDS] = {[SC_AVRO_NULL] = SC_T_VOID, [SC_AVRO_BOOLEAN] = SC_T_BOOLEAN, [SC_AVRO_INT] = SC_T_INT, [SC_AVRO_LONG] = SC_T_LONG,
                                                 [SC_AVRO_FLOAT] = SC_T_FLOAT, [SC_AVRO_DOUBLE] = SC_T_DOUBLE, [SC_AVRO_BYTES] = SC_T_BINARY, [SC_AVRO_STRING] = SC_T_STRING,
                                                 [SC_AVRO_ENUM] = SC_T_STRING, [SC_AVRO_FIXED] = SC_T_BINARY};
    struct sc_type *t;
    switch (s->logical) {
    case SC_AVRO_DATE: *ret = sc_type_of(SC_T_DATE); return NULL;
    case SC_AVRO_TIMESTAMP_MILLIS:
    case SC_AVRO_TIMESTAMP_MICROS: *ret = sc_type_of(SC_T_TIMESTAMP); return NULL;
    case SC_AVRO_LOCAL_MILLIS:
    case SC_AVRO_LOCAL_MICROS: *ret = sc_type_of(SC_T_TIMESTAMP_NTZ); return NULL;
    case SC_AVRO_TIME_MICROS:
        SC_TRY_ALLOC(t = SC_NEW(m->a, struct sc_type));
        *t = (struct sc_type){.id = SC_T_TIME, .precision = 6};
        *ret = t;
        return NULL;
    case SC_AVRO_DECIMAL:
        if (s->precision > SC_DECIMAL_MAX) return SC_ERR(DECIMAL_PRECISION, {"precision", SC_F("%u", s->precision)}, {"maxPrecision", "38"});
        return (*ret = sc_type_decimal(m->a, s->precision, s->scale)) ? NULL : sc_error_no_memory();
    default: return told(m, s, (enum sc_type_id)plain[s->kind], ret);
    }
}

/* A type with n fields, those without a type left out. */
static struct sc_error *nest(struct maker *m, enum sc_type_id id, struct sc_field *f, uint32_t n, const struct sc_type **ret) {
    struct sc_type *t = SC_NEW(m->a, struct sc_type);
    uint32_t kept = 0;
    SC_TRY_ALLOC(t);
    for (uint32_t i = 0; i < n; i++)
        if (f[i].type) f[kept++] = f[i];
    *t = (struct sc_type){.id = id, .n_fields = kept, .fields = f};
    *ret = id == SC_T_STRUCT || kept == n ? t : NULL;
    return NULL;
}

static struct sc_error *record(struct maker *m, const struct sc_avro *s, const struct inside *in, const struct sc_type **ret) {
    const struct inside here = {in, s};
    uint32_t times = 0;
    for (const struct inside *i = in; i; i = i->up) times += i->record == s;
    if (times && !m->o->depth)
        return SC_ERR(AVRO_SCHEMA, {"reason", SC_F("the record '%.*s' is recursive. Set the option recursiveFieldMaxDepth (1 to 15) to the number of levels to read", (int)SC_MIN(s->name.n, (size_t)100), s->name.p)});
    *ret = NULL;
    if (times && times >= m->o->depth) return NULL;
    struct sc_field *f = SC_NEW_N(m->a, struct sc_field, SC_MAX(s->n, 1u));
    SC_TRY_ALLOC(f);
    for (uint32_t i = 0; i < s->n; i++) {
        f[i].name = s->fields[i].name;
        SC_TRY(make(m, s->fields[i].type, &here, &f[i].type, &f[i].nullable));
    }
    return nest(m, SC_T_STRUCT, f, s->n, ret);
}

static struct sc_error *items(struct maker *m, const struct sc_avro *s, const struct inside *in, const struct sc_type **ret) {
    bool map = s->kind == SC_AVRO_MAP;
    struct sc_field *f = SC_NEW_N(m->a, struct sc_field, 2);
    SC_TRY_ALLOC(f);
    f[0].type = sc_type_of(SC_T_STRING);
    SC_TRY(make(m, s->of[0], in, &f[map].type, &f[map].nullable));
    return nest(m, map ? SC_T_MAP : SC_T_ARRAY, f, map ? 2 : 1, ret);
}

static bool is_pair(const struct sc_avro *x, const struct sc_avro *y, unsigned narrow, unsigned wide) {
    return (x->kind == narrow && y->kind == wide) || (x->kind == wide && y->kind == narrow);
}

/* What a union is without null: one type, or several. */
static uint32_t branches(const struct sc_avro *s, const struct sc_avro **two) {
    uint32_t n = 0;
    for (uint32_t i = 0; i < s->n; i++)
        if (s->of[i]->kind != SC_AVRO_NULL && n++ < 2) two[n - 1] = s->of[i];
    return n;
}

bool sc_avro_is_struct(const struct sc_avro *s) {
    const struct sc_avro *two[2];
    uint32_t n = s->kind == SC_AVRO_UNION ? branches(s, two) : 1;
    return n != 1 && !(n == 2 && (is_pair(two[0], two[1], SC_AVRO_INT, SC_AVRO_LONG) || is_pair(two[0], two[1], SC_AVRO_FLOAT, SC_AVRO_DOUBLE)));
}

struct sc_error *sc_avro_branch_name(struct sc_arena *a, const struct sc_avro_options *o, const struct sc_avro *s, uint32_t number, struct sc_str *ret) {
    const struct sc_str type = sc_avro_short_name(s);
    const char *name = o->stable ? sc_arena_printf(a, SC_STR_FMT SC_STR_FMT, SC_STR_ARG(o->prefix), SC_STR_ARG(type)) : sc_arena_printf(a, "member%u", number);
    *ret = sc_str_c(name);
    return name ? NULL : sc_error_no_memory();
}

static struct sc_error *choice(struct maker *m, const struct sc_avro *s, const struct inside *in, const struct sc_type **ret, bool *nullable) {
    const struct sc_avro *two[2];
    uint32_t n = branches(s, two), k = 0;
    bool ignored;
    *nullable = n < s->n;
    if (n == 1) return make(m, two[0], in, ret, &ignored);
    if (!sc_avro_is_struct(s)) {
        *ret = sc_type_of(two[0]->kind == SC_AVRO_INT || two[0]->kind == SC_AVRO_LONG ? SC_T_LONG : SC_T_DOUBLE);
        return NULL;
    }
    struct sc_field *f = SC_NEW_N(m->a, struct sc_field, SC_MAX(n, 1u));
    SC_TRY_ALLOC(f);
    for (uint32_t i = 0; i < s->n; i++) {
        if (s->of[i]->kind == SC_AVRO_NULL) continue;
        SC_TRY(sc_avro_branch_name(m->a, m->o, s->of[i], k, &f[k].name));
        for (uint32_t j = 0; j < k; j++)
            if (sc_str_ieq(f[j].name, f[k].name)) return SC_ERR(AVRO_SCHEMA, {"reason", SC_F("two branches of a union are both named '%.*s'", (int)SC_MIN(f[k].name.n, (size_t)100), f[k].name.p)});
        SC_TRY(make(m, s->of[i], in, &f[k].type, &ignored));
        f[k++].nullable = true;
    }
    return nest(m, SC_T_STRUCT, f, n, ret);
}

/* *ret NULL: a record that is too deep in itself, which is left out. */
static struct sc_error *make(struct maker *m, const struct sc_avro *s, const struct inside *in, const struct sc_type **ret, bool *nullable) {
    struct sc_error *e;
    if (++m->nodes > SC_AVRO_NODES_MAX || m->depth == SC_AVRO_DEPTH_MAX) return SC_ERR(AVRO_SCHEMA, {"reason", "it has too many nested types"});
    m->depth++;
    *nullable = s->kind == SC_AVRO_NULL;
    switch (s->kind) {
    case SC_AVRO_RECORD: e = record(m, s, in, ret); break;
    case SC_AVRO_ARRAY:
    case SC_AVRO_MAP: e = items(m, s, in, ret); break;
    case SC_AVRO_UNION: e = choice(m, s, in, ret, nullable); break;
    default: e = scalar(m, s, ret);
    }
    *nullable |= m->o->permissive;
    m->depth--;
    return e;
}

struct sc_error *sc_avro_sql_type(struct sc_arena *a, const struct sc_avro *s, const struct sc_avro_options *o, const struct sc_type **ret, bool *nullable) {
    struct maker m = {.a = a, .o = o};
    return make(&m, s, NULL, ret, nullable);
}

/* ---- type to schema ---- */

static const struct sc_avro null_schema = {.kind = SC_AVRO_NULL};

/* The fewest bytes that hold so many digits and a sign. */
static uint32_t decimal_bytes(unsigned precision) {
    uint32_t n = 1;
    while ((uint32_t)((8.0 * n - 1) * 0.30102999566398120) < precision) n++;
    return n;
}

static struct sc_error *or_null(struct sc_arena *a, const struct sc_avro **s) {
    struct sc_avro *u = SC_NEW(a, struct sc_avro);
    const struct sc_avro **of = SC_NEW_N(a, const struct sc_avro *, 2);
    if (!u || !of) return sc_error_no_memory();
    of[0] = *s;
    of[1] = &null_schema;
    *u = (struct sc_avro){.kind = SC_AVRO_UNION, .n = 2, .of = of};
    *s = u;
    return NULL;
}

static struct sc_error *of_nested(struct sc_arena *a, const struct sc_type *t, struct sc_avro *s) {
    if (t->id == SC_T_STRUCT) {
        struct sc_avro_field *f = SC_NEW_N(a, struct sc_avro_field, SC_MAX(t->n_fields, 1u));
        SC_TRY_ALLOC(f);
        for (uint32_t i = 0; i < t->n_fields; i++) {
            f[i].name = t->fields[i].name;
            f[i].id = INT64_MIN;
            SC_TRY(sc_avro_of_type(a, t->fields[i].type, t->fields[i].nullable, &f[i].type));
        }
        s->fields = f;
        s->n = t->n_fields;
        return NULL;
    }
    const struct sc_field *item = &t->fields[t->id == SC_T_MAP];
    s->n = 1;
    s->element_id = s->key_id = s->value_id = INT64_MIN;
    SC_TRY_ALLOC(s->of = SC_NEW(a, const struct sc_avro *));
    return sc_avro_of_type(a, item->type, item->nullable, s->of);
}

struct sc_error *sc_avro_of_type(struct sc_arena *a, const struct sc_type *t, bool nullable, const struct sc_avro **ret) {
    static const struct {
        uint8_t there, kind, logical;
    } all[SC_T_COUNT] = {
        [SC_T_VOID] = {1, SC_AVRO_NULL, 0}, [SC_T_BOOLEAN] = {1, SC_AVRO_BOOLEAN, 0}, [SC_T_BYTE] = {1, SC_AVRO_INT, 0}, [SC_T_SHORT] = {1, SC_AVRO_INT, 0},
        [SC_T_INT] = {1, SC_AVRO_INT, 0}, [SC_T_LONG] = {1, SC_AVRO_LONG, 0}, [SC_T_FLOAT] = {1, SC_AVRO_FLOAT, 0}, [SC_T_DOUBLE] = {1, SC_AVRO_DOUBLE, 0},
        [SC_T_DECIMAL] = {1, SC_AVRO_FIXED, SC_AVRO_DECIMAL}, [SC_T_STRING] = {1, SC_AVRO_STRING, 0}, [SC_T_CHAR] = {1, SC_AVRO_STRING, 0}, [SC_T_VARCHAR] = {1, SC_AVRO_STRING, 0},
        [SC_T_BINARY] = {1, SC_AVRO_BYTES, 0}, [SC_T_DATE] = {1, SC_AVRO_INT, SC_AVRO_DATE}, [SC_T_TIMESTAMP] = {1, SC_AVRO_LONG, SC_AVRO_TIMESTAMP_MICROS},
        [SC_T_TIMESTAMP_NTZ] = {1, SC_AVRO_LONG, SC_AVRO_LOCAL_MICROS}, [SC_T_TIME] = {1, SC_AVRO_LONG, SC_AVRO_TIME_MICROS}, [SC_T_INTERVAL_YM] = {1, SC_AVRO_INT, 0},
        [SC_T_INTERVAL_DT] = {1, SC_AVRO_LONG, 0}, [SC_T_ARRAY] = {1, SC_AVRO_ARRAY, 0}, [SC_T_MAP] = {1, SC_AVRO_MAP, 0}, [SC_T_STRUCT] = {1, SC_AVRO_RECORD, 0},
    };
    struct sc_avro *s = SC_NEW(a, struct sc_avro);
    SC_TRY_ALLOC(s);
    *ret = s;
    if (!all[t->id].there || (t->id == SC_T_MAP && !sc_type_is_string(t->fields[0].type)))
        return SC_ERR(AVRO_TYPE, {"sqlType", SC_F("%s", sc_type_sql(a, t))}, {"avroType", "any"});
    *s = (struct sc_avro){.kind = all[t->id].kind, .logical = all[t->id].logical};
    if (t->id == SC_T_DECIMAL) {
        s->precision = t->precision;
        s->scale = t->scale;
        s->size = decimal_bytes(t->precision);
    }
    if (t->n_fields || t->id == SC_T_STRUCT) SC_TRY(of_nested(a, t, s));
    return nullable && t->id != SC_T_VOID ? or_null(a, ret) : NULL;
}
