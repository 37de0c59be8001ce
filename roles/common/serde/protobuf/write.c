#include "write.h"

#include "type.h"
#include "wire.h"

#include "base/names/name.h"

struct planner {
    struct sc_arena *a;
    const struct sc_pb_message *top;
    const struct sc_type *type; /* of the whole, for messages */
    uint32_t nodes;
};

static struct sc_error *plan_value(struct planner *p, const struct sc_pb_field *f, const struct sc_type *t, struct sc_pb_out *o);

static struct sc_error *unlike(struct planner *p, const char *reason) {
    return SC_ERR(PROTOBUF_TYPE, {"sqlType", SC_F("%s", sc_type_sql(p->a, p->type))}, {"protobufType", SC_F("%.*s", (int)SC_MIN(p->top->name.n, (size_t)100), p->top->name.p)},
                  {"reason", reason});
}

static struct sc_error *room(struct planner *p, uint32_t n, struct sc_pb_out **ret) {
    p->nodes += n;
    if (p->nodes > SC_PB_NODES_MAX) return unlike(p, "it has too many nested fields");
    *ret = SC_NEW_N(p->a, struct sc_pb_out, SC_MAX(n, 1u));
    return *ret ? NULL : sc_error_no_memory();
}

/* ---- which types go with which ---- */

static bool scalar_fits(const struct sc_pb_field *f, const struct sc_type *t) {
    switch (f->type) {
    case SC_PB_BOOL: return t->id == SC_T_BOOLEAN;
    case SC_PB_DOUBLE: return t->id == SC_T_DOUBLE;
    case SC_PB_FLOAT: return t->id == SC_T_FLOAT;
    case SC_PB_STRING: return sc_type_is_string(t);
    case SC_PB_BYTES_TYPE: return t->id == SC_T_BINARY;
    case SC_PB_ENUM: return sc_type_is_string(t) || t->id == SC_T_INT;
    case SC_PB_UINT64: return t->id == SC_T_LONG || (t->id == SC_T_DECIMAL && !t->scale);
    case SC_PB_INT64:
    case SC_PB_F64:
    case SC_PB_SFIXED64:
    case SC_PB_SINT64: return t->id == SC_T_LONG;
    case SC_PB_UINT32: return t->id >= SC_T_BYTE && t->id <= SC_T_LONG;
    default: return t->id >= SC_T_BYTE && t->id <= SC_T_INT;
    }
}

/* The column for a field: of that name, else of one that differs in case only; the last one counts. */
static uint32_t find(const struct sc_type *t, struct sc_str name) {
    uint32_t found = t->n_fields;
    for (uint32_t i = 0; i < t->n_fields; i++)
        if (sc_str_eq(t->fields[i].name, name)) found = i;
    for (uint32_t i = 0; i < t->n_fields && found == t->n_fields; i++)
        if (sc_names_match(SC_NAMES(t->fields, t->n_fields, name), i, name)) found = i;
    return found;
}

static struct sc_error *plan_message(struct planner *p, const struct sc_pb_message *m, const struct sc_type *t, struct sc_pb_out *o) {
    struct sc_pb_out *of = NULL;
    uint32_t n = 0;
    if (t->id != SC_T_STRUCT) return unlike(p, SC_F("%.*s requires a struct", (int)SC_MIN(m->name.n, (size_t)100), m->name.p));
    SC_TRY(room(p, m->n, &of));
    o->as = SC_PB_AS_STRUCT;
    o->of = of;
    for (uint32_t i = 0; i < m->n; i++) {
        const struct sc_pb_field *f = m->sorted[i];
        uint32_t child = find(t, f->name);
        if (child == t->n_fields && f->required) return unlike(p, SC_F("the required field %.*s is missing", (int)SC_MIN(f->name.n, (size_t)100), f->name.p));
        if (child == t->n_fields) continue;
        of[n].child = child;
        SC_TRY(plan_value(p, f, t->fields[child].type, &of[n++]));
    }
    o->n = n;
    for (uint32_t i = 0; i < t->n_fields; i++) {
        uint32_t k = 0;
        while (k < m->n && !sc_name_lower_eq(m->fields[k].name, t->fields[i].name)) k++;
        if (k == m->n) return unlike(p, SC_F("the message has no field %.*s", (int)SC_MIN(t->fields[i].name.n, (size_t)100), t->fields[i].name.p));
    }
    return NULL;
}

/* A value that stands alone: not a list or map. */
static struct sc_error *plan_one(struct planner *p, const struct sc_pb_field *f, const struct sc_type *t, struct sc_pb_out *o) {
    struct sc_pb_out *of = NULL;
    uint8_t known = f->message ? f->message->known : SC_PB_PLAIN;
    o->field = f;
    if (t->id == SC_T_VOID) return NULL; /* nothing but nulls: no value is ever written */
    if ((known == SC_PB_TIMESTAMP && t->id == SC_T_TIMESTAMP) || (known == SC_PB_DURATION && t->id == SC_T_INTERVAL_DT)) {
        o->as = SC_PB_AS_TIMESTAMP;
        return NULL;
    }
    if (known == SC_PB_WRAPPER && t->id != SC_T_STRUCT) {
        SC_TRY(room(p, 1, &of));
        o->as = SC_PB_AS_WRAPPED;
        o->n = 1;
        o->of = of;
        return plan_one(p, f->message->fields, t, of);
    }
    if (f->message) return plan_message(p, f->message, t, o);
    o->as = SC_PB_AS_SCALAR;
    return scalar_fits(f, t) ? NULL : unlike(p, SC_F("the field %.*s has a different type", (int)SC_MIN(f->name.n, (size_t)100), f->name.p));
}

static struct sc_error *plan_value(struct planner *p, const struct sc_pb_field *f, const struct sc_type *t, struct sc_pb_out *o) {
    bool map = f->repeated && f->message && f->message->entry;
    struct sc_pb_out *of = NULL;
    if (!f->repeated || t->id == SC_T_VOID) return plan_one(p, f, t, o);
    o->field = f;
    if (t->id != (map ? SC_T_MAP : SC_T_ARRAY)) return unlike(p, SC_F("the field %.*s requires a value of type %s", (int)SC_MIN(f->name.n, (size_t)100), f->name.p, map ? "map" : "array"));
    SC_TRY(room(p, t->n_fields, &of));
    o->as = map ? SC_PB_AS_MAP : SC_PB_AS_LIST;
    o->n = t->n_fields;
    o->of = of;
    for (uint32_t i = 0; i < t->n_fields; i++) SC_TRY(plan_one(p, map ? &f->message->fields[i] : f, t->fields[i].type, &of[i]));
    return NULL;
}

struct sc_error *sc_pb_writer(struct sc_arena *a, const struct sc_pb_message *m, const struct sc_type *t, const struct sc_pb_out **ret) {
    struct planner p = {.a = a, .top = m, .type = t};
    struct sc_pb_out *o = SC_NEW(a, struct sc_pb_out);
    SC_TRY_ALLOC(o);
    *ret = o;
    return plan_message(&p, m, t, o);
}

/* ---- values ---- */

static struct sc_error *put_message(const struct sc_pb_out *o, struct sc_buf *out, const struct sc_vec *v, uint32_t row);

static struct sc_error *bad(const char *reason) { return SC_ERR(PROTOBUF_VALUE, {"reason", reason}); }

static void put_tag(struct sc_buf *out, const struct sc_pb_field *f, uint8_t type) { sc_put_varint(out, (uint64_t)f->number << 3 | type); }

/* The length of what was written since `from` goes before it. */
static void put_length(struct sc_buf *out, size_t from) {
    size_t n = out->n - from, k;
    if (out->failed) return;
    sc_put_varint(out, n);
    if (out->failed) return;
    k = out->n - from - n;
    unsigned char length[10];
    memcpy(length, out->p + from + n, k);
    memmove(out->p + from + k, out->p + from, n);
    memcpy(out->p + from, length, k);
}

static struct sc_error *put_symbol(const struct sc_pb_field *f, struct sc_str name, int64_t number, bool by_name, uint64_t *ret) {
    const struct sc_pb_enum *e = f->symbols;
    for (uint32_t i = 0; i < e->n; i++) {
        if (by_name ? !sc_str_eq(e->symbols[i].name, name) : e->symbols[i].number != number) continue;
        *ret = (uint64_t)(int64_t)e->symbols[i].number;
        return NULL;
    }
    const char *data = by_name ? SC_F("%.*s", (int)SC_MIN(name.n, (size_t)100), name.p) : SC_F("%lld", (long long)number);
    return SC_ERR(PROTOBUF_ENUM, {"protobufColumn", SC_F("'%.*s'", (int)SC_MIN(f->name.n, (size_t)100), f->name.p)}, {"data", data},
                  {"enumString", SC_F("%.*s and %u others", (int)SC_MIN(e->symbols[0].name.n, (size_t)100), e->symbols[0].name.p, e->n - 1)});
}

/* A number as its field's bytes have it, before it is written. */
static struct sc_error *number_of(const struct sc_pb_field *f, const struct sc_vec *v, uint32_t row, uint64_t *ret) {
    const void *p = sc_vec_values(v);
    uint32_t i = sc_vec_index(v, row), bits;
    *ret = 0;
    if (v->phys == SC_P_F32) {
        memcpy(&bits, &((const float *)p)[i], 4);
        *ret = bits;
    } else if (v->phys == SC_P_F64) {
        memcpy(ret, &((const double *)p)[i], 8);
    } else if (v->phys == SC_P_STR) {
        return put_symbol(f, sc_strv_str(&((const struct sc_strv *)p)[i]), 0, true, ret);
    } else {
        sc_i128 x = sc_int_at(p, v->phys, i);
        if (f->type == SC_PB_ENUM) return put_symbol(f, (struct sc_str){0}, (int64_t)x, false, ret);
        if (v->type->id == SC_T_DECIMAL && (x < 0 || x > (sc_i128)UINT64_MAX)) return bad("a decimal does not fit in 64 bits");
        if (f->type == SC_PB_UINT32 && v->type->id != SC_T_LONG) x = (uint32_t)x;
        if (f->type == SC_PB_UINT32 && (x < INT32_MIN || x > (sc_i128)UINT32_MAX)) return bad("an integer does not fit in 32 bits");
        *ret = f->type == SC_PB_UINT32 ? (uint32_t)x : (uint64_t)x;
        if (f->type == SC_PB_SINT32 || f->type == SC_PB_SINT64) *ret = (*ret << 1) ^ (uint64_t)((int64_t)*ret >> 63);
    }
    return NULL;
}

static void put_number(struct sc_buf *out, uint8_t wire, uint64_t x) {
    if (wire == SC_PB_VARINT) sc_put_varint(out, x);
    else if (wire == SC_PB_FIXED64) sc_put_u64(out, x);
    else sc_put_u32(out, (uint32_t)x);
}

/* tell: also where it is the default. */
static struct sc_error *put_scalar(const struct sc_pb_out *o, struct sc_buf *out, const struct sc_vec *v, uint32_t row, bool tell) {
    uint8_t wire = sc_pb_wire_of(o->field->type);
    uint64_t x;
    if (wire == SC_PB_BYTES) {
        struct sc_str s = sc_strv_str(&((const struct sc_strv *)sc_vec_values(v))[sc_vec_index(v, row)]);
        if (!s.n && !tell) return NULL;
        put_tag(out, o->field, wire);
        sc_put_str(out, s);
        return NULL;
    }
    SC_TRY(number_of(o->field, v, row, &x));
    if (!x && !tell) return NULL;
    put_tag(out, o->field, wire);
    put_number(out, wire, x);
    return NULL;
}

static void put_time(struct sc_buf *out, const struct sc_vec *v, uint32_t row) {
    int64_t x = (int64_t)sc_int_at(sc_vec_values(v), v->phys, sc_vec_index(v, row)), seconds = x / 1000000, nanos = x % 1000000 * 1000;
    if (seconds) sc_put_u8(out, 1 << 3 | SC_PB_VARINT), sc_put_varint(out, (uint64_t)seconds);
    if (nanos) sc_put_u8(out, 2 << 3 | SC_PB_VARINT), sc_put_varint(out, (uint64_t)nanos);
}

/* A value that is not null, with its tag. */
static struct sc_error *put_one(const struct sc_pb_out *o, struct sc_buf *out, const struct sc_vec *v, uint32_t row, bool tell) {
    if (o->as == SC_PB_AS_SCALAR) return put_scalar(o, out, v, row, tell);
    bool group = o->field->type == SC_PB_GROUP_TYPE;
    put_tag(out, o->field, group ? SC_PB_GROUP : SC_PB_BYTES);
    size_t from = out->n;
    if (o->as == SC_PB_AS_TIMESTAMP) put_time(out, v, row);
    else if (o->as == SC_PB_AS_WRAPPED) SC_TRY(put_scalar(o->of, out, v, row, false));
    else SC_TRY(put_message(o, out, v, row));
    if (group) put_tag(out, o->field, SC_PB_GROUP_END);
    else put_length(out, from);
    return NULL;
}

/* What stands in a map where there is no value. */
static void put_nothing(const struct sc_pb_out *o, struct sc_buf *out) {
    uint8_t wire = sc_pb_wire_of(o->field->type);
    put_tag(out, o->field, wire);
    if (wire == SC_PB_BYTES) sc_put_u8(out, 0);
    else if (o->field->type == SC_PB_ENUM) sc_put_varint(out, (uint64_t)(int64_t)o->field->symbols->symbols[0].number);
    else put_number(out, wire, 0);
}

static struct sc_error *put_map(const struct sc_pb_out *o, struct sc_buf *out, const struct sc_vec *v, uint32_t row) {
    struct sc_listv l = ((const struct sc_listv *)v->data)[sc_vec_index(v, row)];
    for (uint32_t i = l.off; i < l.off + l.n; i++) {
        put_tag(out, o->field, SC_PB_BYTES);
        size_t from = out->n;
        SC_TRY(put_one(&o->of[0], out, &v->child[0], i, true));
        if (sc_vec_is_null(&v->child[1], i)) put_nothing(&o->of[1], out);
        else SC_TRY(put_one(&o->of[1], out, &v->child[1], i, true));
        put_length(out, from);
    }
    return NULL;
}

static struct sc_error *put_list(const struct sc_pb_out *o, struct sc_buf *out, const struct sc_vec *v, uint32_t row) {
    struct sc_listv l = ((const struct sc_listv *)v->data)[sc_vec_index(v, row)];
    size_t from = 0;
    uint64_t x;
    if (o->field->packed && l.n) {
        put_tag(out, o->field, SC_PB_BYTES);
        from = out->n;
    }
    for (uint32_t i = l.off; i < l.off + l.n; i++) {
        if (sc_vec_is_null(&v->child[0], i)) return bad("an array contains a null");
        if (!o->field->packed) {
            SC_TRY(put_one(o->of, out, &v->child[0], i, true));
            continue;
        }
        SC_TRY(number_of(o->field, &v->child[0], i, &x));
        put_number(out, sc_pb_wire_of(o->field->type), x);
    }
    if (from) put_length(out, from);
    return NULL;
}

/* Of the fields of a oneof only the last one that is not null is written. */
static bool is_replaced(const struct sc_pb_out *o, uint32_t i, const struct sc_vec *v, uint32_t row) {
    for (uint32_t k = 0; k < o->n; k++)
        if (o->of[k].field->oneof == o->of[i].field->oneof && o->of[k].child > o->of[i].child && !sc_vec_is_null(&v->child[o->of[k].child], row)) return true;
    return false;
}

static struct sc_error *put_message(const struct sc_pb_out *o, struct sc_buf *out, const struct sc_vec *v, uint32_t row) {
    if (v->form == SC_CONST) row = 0;
    for (uint32_t i = 0; i < o->n; i++) {
        const struct sc_pb_out *of = &o->of[i];
        const struct sc_vec *c = &v->child[of->child];
        if (sc_vec_is_null(c, row)) {
            if (of->field->required && !of->field->message) put_nothing(of, out);
            continue;
        }
        if (of->field->oneof && is_replaced(o, i, v, row)) continue;
        if (of->as == SC_PB_AS_MAP) SC_TRY(put_map(of, out, c, row));
        else if (of->as == SC_PB_AS_LIST) SC_TRY(put_list(of, out, c, row));
        else SC_TRY(put_one(of, out, c, row, of->field->presence));
    }
    return NULL;
}

struct sc_error *sc_pb_write(const struct sc_pb_out *how, struct sc_buf *out, const struct sc_vec *v, uint32_t row) { return put_message(how, out, v, row); }
