#include "text.h"

#include "../json/write.h"
#include "type.h"

/* Named types lie in a space of their own for each field, so that their names never meet. */
static void put_type(struct sc_buf *out, const struct sc_type *t, bool nullable, struct sc_str name, struct sc_str space);

static void put_member(struct sc_buf *out, const char *key, struct sc_str value) {
    sc_put_fmt(out, ",\"%s\":", key);
    sc_json_put_string(out, value);
}

static struct sc_str inner_space(struct sc_buf *b, struct sc_str name, struct sc_str space) {
    sc_put_fmt(b, SC_STR_FMT "%s" SC_STR_FMT, SC_STR_ARG(space), space.n ? "." : "", SC_STR_ARG(name));
    return (struct sc_str){(const char *)b->p, b->n};
}

static void put_nested(struct sc_buf *out, const struct sc_type *t, struct sc_str name, struct sc_str space) {
    if (t->id != SC_T_STRUCT) {
        bool map = t->id == SC_T_MAP;
        sc_put_fmt(out, "{\"type\":\"%s\",\"%s\":", map ? "map" : "array", map ? "values" : "items");
        put_type(out, t->fields[map].type, t->fields[map].nullable, name, space);
        sc_put_u8(out, '}');
        return;
    }
    struct sc_buf b = {0};
    struct sc_str inner = inner_space(&b, name, space);
    sc_put_fmt(out, "{\"type\":\"record\"");
    put_member(out, "name", name);
    if (space.n) put_member(out, "namespace", space);
    sc_put_fmt(out, ",\"fields\":[");
    for (uint32_t i = 0; i < t->n_fields; i++) {
        sc_put_fmt(out, "%s{\"name\":", i ? "," : "");
        sc_json_put_string(out, t->fields[i].name);
        sc_put_fmt(out, ",\"type\":");
        put_type(out, t->fields[i].type, t->fields[i].nullable, t->fields[i].name, inner);
        sc_put_u8(out, '}');
    }
    sc_put_fmt(out, "]}");
    out->failed |= b.failed;
    sc_buf_free(&b);
}

static void put_decimal(struct sc_buf *out, const struct sc_type *t, const struct sc_avro *s, struct sc_str name, struct sc_str space) {
    struct sc_buf b = {0};
    sc_put_fmt(out, "{\"type\":\"fixed\",\"name\":\"fixed\"");
    put_member(out, "namespace", inner_space(&b, name, space));
    sc_put_fmt(out, ",\"size\":%u,\"logicalType\":\"decimal\",\"precision\":%u,\"scale\":%u}", s->size, t->precision, t->scale);
    out->failed |= b.failed;
    sc_buf_free(&b);
}

static void put_scalar(struct sc_buf *out, const struct sc_type *t, struct sc_str name, struct sc_str space) {
    static const char *const logical[] = {[SC_AVRO_DATE] = "date", [SC_AVRO_TIMESTAMP_MICROS] = "timestamp-micros", [SC_AVRO_LOCAL_MICROS] = "local-timestamp-micros",
                                          [SC_AVRO_TIME_MICROS] = "time-micros"};
    struct sc_arena a = {0};
    const struct sc_avro *s;
    struct sc_error *e = sc_avro_of_type(&a, t, false, &s);
    const char *sql = t->id == SC_T_INTERVAL_YM || t->id == SC_T_INTERVAL_DT ? sc_type_name(&a, t) : NULL;
    if (e) out->failed = true;
    else if (s->logical == SC_AVRO_DECIMAL) put_decimal(out, t, s, name, space);
    else if (s->logical) sc_put_fmt(out, "{\"type\":\"%s\",\"logicalType\":\"%s\"}", sc_avro_kind_name(s->kind), logical[s->logical]);
    else if (sql) sc_put_fmt(out, "{\"type\":\"%s\",\"" SC_AVRO_SQL "\":\"%s\"}", sc_avro_kind_name(s->kind), sql);
    else sc_put_fmt(out, "\"%s\"", sc_avro_kind_name(s->kind));
    sc_error_free(e);
    sc_arena_free(&a);
}

static void put_type(struct sc_buf *out, const struct sc_type *t, bool nullable, struct sc_str name, struct sc_str space) {
    nullable &= t->id != SC_T_VOID;
    if (nullable) sc_put_u8(out, '[');
    if (t->id == SC_T_ARRAY || t->id == SC_T_MAP || t->id == SC_T_STRUCT) put_nested(out, t, name, space);
    else put_scalar(out, t, name, space);
    if (nullable) sc_put_fmt(out, ",\"null\"]");
}

void sc_avro_schema_text(struct sc_buf *out, const struct sc_type *t, struct sc_str name, struct sc_str space) { put_type(out, t, false, name, space); }
