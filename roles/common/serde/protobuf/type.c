#include "type.h"

#include "../forms.h"

#define LEVELS_MAX 60u /* types inside each other: plans carry no deeper ones */

struct sc_error *sc_pb_options_read(const struct sc_option *o, uint32_t n, struct sc_pb_options *ret) {
    const struct {
        const char *key;
        bool *to;
    } flags[] = {{"convert.any.fields.to.json", &ret->json}, {"emit.default.values", &ret->defaults}, {"enums.as.ints", &ret->enums_as_ints},
                 {"upcast.unsigned.ints", &ret->wide}, {"unwrap.primitive.wrapper.types", &ret->unwrap}, {"retain.empty.message.types", &ret->keep_empty}};
    const struct sc_option *x;
    int64_t depth = 0;
    *ret = (struct sc_pb_options){0};
    for (size_t i = 0; i < SC_COUNTOF(flags); i++) {
        if (!(x = sc_option_find(o, n, flags[i].key))) continue;
        *flags[i].to = sc_str_ieqc(x->value, "true");
        if (!*flags[i].to && !sc_str_ieqc(x->value, "false")) return SC_ERR(SOURCE_OPTION, {"optionName", flags[i].key}, {"message", "it must be true or false"});
    }
    if ((x = sc_option_find(o, n, "mode"))) ret->permissive = !sc_str_ieqc(x->value, "FAILFAST");
    if ((x = sc_option_find(o, n, "recursive.fields.max.depth"))) SC_TRY(sc_option_number(x, INT32_MIN, INT32_MAX, &depth));
    ret->depth = depth > 0 && depth <= 10 ? (uint32_t)depth : 0; /* what is deeper is refused where it matters, as in Spark */
    return NULL;
}

struct inside { /* the messages around a field */
    const struct inside *up;
    const struct sc_pb_message *message;
};

struct maker {
    struct sc_arena *a;
    const struct sc_pb_options *o;
    uint32_t nodes, depth;
};

static struct sc_error *make_field(struct maker *m, const struct sc_pb_field *f, const struct inside *in, struct sc_pb_step *s);

static struct sc_error *room(struct maker *m, uint32_t n, struct sc_pb_step **ret) {
    m->nodes += n;
    if (m->nodes > SC_PB_NODES_MAX) return SC_ERR(PROTOBUF_DESCRIPTOR, {"reason", "its messages have too many nested fields"});
    *ret = SC_NEW_N(m->a, struct sc_pb_step, SC_MAX(n, 1u));
    return *ret ? NULL : sc_error_no_memory();
}

static struct sc_error *nest(struct maker *m, enum sc_type_id id, const struct sc_pb_step *of, uint32_t n, struct sc_pb_step *s) {
    struct sc_type *t = SC_NEW(m->a, struct sc_type);
    struct sc_field *f = SC_NEW_N(m->a, struct sc_field, SC_MAX(n, 1u));
    if (!t || !f) return sc_error_no_memory();
    for (uint32_t i = 0; i < n; i++) f[i] = (struct sc_field){id == SC_T_STRUCT ? of[i].field->name : (struct sc_str){0}, of[i].type, id == SC_T_STRUCT};
    *t = (struct sc_type){.id = id, .n_fields = n, .fields = f};
    s->type = t;
    s->n = n;
    s->of = of;
    return NULL;
}

/* A message without fields is no column, or one with a field that nobody fills. */
static struct sc_error *empty(struct maker *m, bool top, struct sc_pb_step *s) {
    static const struct sc_pb_field dummy = {.name = {"__dummy_field_in_empty_struct", sizeof "__dummy_field_in_empty_struct" - 1}, .type = SC_PB_STRING, .presence = true};
    struct sc_pb_step *of;
    if (!m->o->keep_empty) return top ? nest(m, SC_T_STRUCT, NULL, 0, s) : NULL;
    SC_TRY(room(m, 1, &of));
    *of = (struct sc_pb_step){.field = &dummy, .type = sc_type_of(SC_T_STRING)};
    return nest(m, SC_T_STRUCT, of, 1, s);
}

/* s->type stays NULL where the message is no column: too deep in itself, or empty. */
static struct sc_error *make_message(struct maker *m, const struct sc_pb_message *message, const struct inside *in, struct sc_pb_step *s) {
    const struct inside here = {in, message};
    struct sc_pb_step *of;
    uint32_t times = 0, n = 0;
    for (const struct inside *i = in; i; i = i->up) times += i->message == message;
    s->as = SC_PB_AS_STRUCT;
    s->message = message;
    if (times && !m->o->depth)
        return SC_ERR(PROTOBUF_RECURSIVE, {"fieldDescriptor", SC_F("%.*s", (int)SC_MIN(message->full.n, (size_t)200), message->full.p)});
    if (times && times >= m->o->depth) return NULL;
    SC_TRY(room(m, message->n, &of));
    for (uint32_t i = 0; i < message->n; i++) {
        of[n] = (struct sc_pb_step){0};
        SC_TRY(make_field(m, &message->fields[i], &here, &of[n]));
        n += of[n].type != NULL;
    }
    return n ? nest(m, SC_T_STRUCT, of, n, s) : empty(m, !in, s);
}

static struct sc_error *make_scalar(struct maker *m, const struct sc_pb_field *f, struct sc_pb_step *s) {
    static const uint8_t types[] = {[SC_PB_DOUBLE] = SC_T_DOUBLE, [SC_PB_FLOAT] = SC_T_FLOAT, [SC_PB_INT64] = SC_T_LONG, [SC_PB_UINT64] = SC_T_LONG, [SC_PB_INT32] = SC_T_INT,
                                    [SC_PB_F64] = SC_T_LONG, [SC_PB_F32] = SC_T_INT, [SC_PB_BOOL] = SC_T_BOOLEAN, [SC_PB_STRING] = SC_T_STRING, [SC_PB_BYTES_TYPE] = SC_T_BINARY,
                                    [SC_PB_UINT32] = SC_T_INT, [SC_PB_ENUM] = SC_T_STRING, [SC_PB_SFIXED32] = SC_T_INT, [SC_PB_SFIXED64] = SC_T_LONG, [SC_PB_SINT32] = SC_T_INT,
                                    [SC_PB_SINT64] = SC_T_LONG};
    s->type = sc_type_of((enum sc_type_id)types[f->type]);
    if (f->type == SC_PB_ENUM && m->o->enums_as_ints) s->type = sc_type_of(SC_T_INT);
    if (f->type == SC_PB_UINT32 && m->o->wide) s->type = sc_type_of(SC_T_LONG);
    if (f->type == SC_PB_UINT64 && m->o->wide) s->type = sc_type_decimal(m->a, 20, 0);
    return s->type ? NULL : sc_error_no_memory();
}

static struct sc_error *make_pair(struct maker *m, const struct sc_pb_field *f, const struct inside *in, struct sc_pb_step *s) {
    struct sc_pb_step *of;
    SC_TRY(room(m, 2, &of));
    s->as = SC_PB_AS_MAP;
    for (uint32_t i = 0; i < 2; i++) SC_TRY(make_field(m, &f->message->fields[i], in, &of[i]));
    return of[0].type && of[1].type ? nest(m, SC_T_MAP, of, 2, s) : NULL;
}

static struct sc_error *make_value(struct maker *m, const struct sc_pb_field *f, const struct inside *in, struct sc_pb_step *s) {
    uint8_t known = f->message ? f->message->known : SC_PB_PLAIN;
    struct sc_pb_step *of;
    s->message = f->message;
    if (!f->message) return make_scalar(m, f, s);
    if (known == SC_PB_TIMESTAMP || known == SC_PB_DURATION) {
        s->as = known == SC_PB_TIMESTAMP ? SC_PB_AS_TIMESTAMP : SC_PB_AS_DURATION;
        s->type = sc_type_of(known == SC_PB_TIMESTAMP ? SC_T_TIMESTAMP : SC_T_INTERVAL_DT);
        return NULL;
    }
    if (known == SC_PB_ANY && m->o->json) {
        s->as = SC_PB_AS_JSON;
        s->type = sc_type_of(SC_T_STRING);
        return NULL;
    }
    if (known != SC_PB_WRAPPER || !m->o->unwrap) return make_message(m, f->message, in, s);
    SC_TRY(room(m, 1, &of));
    SC_TRY(make_field(m, f->message->fields, in, of));
    s->as = SC_PB_AS_WRAPPED;
    s->type = of->type;
    s->n = 1;
    s->of = of;
    return NULL;
}

static struct sc_error *make_field(struct maker *m, const struct sc_pb_field *f, const struct inside *in, struct sc_pb_step *s) {
    struct sc_pb_step *of;
    struct sc_error *e;
    if (m->depth == LEVELS_MAX) return SC_ERR(PROTOBUF_DESCRIPTOR, {"reason", "its messages are nested too deeply"});
    m->depth++;
    s->field = f;
    if (f->repeated && f->message && f->message->entry) {
        e = make_pair(m, f, in, s);
    } else if (f->repeated) {
        SC_TRY(room(m, 1, &of));
        of->field = f;
        s->as = SC_PB_AS_LIST;
        e = make_value(m, f, in, of);
        if (!e && of->type) e = nest(m, SC_T_ARRAY, of, 1, s);
    } else {
        e = make_value(m, f, in, s);
    }
    m->depth--;
    return e;
}

struct sc_error *sc_pb_plan(struct sc_arena *a, const struct sc_pb_message *message, const struct sc_pb_options *o, const struct sc_pb_step **ret) {
    struct maker m = {.a = a, .o = o};
    struct sc_pb_step *s;
    SC_TRY(room(&m, 1, &s));
    *ret = s;
    return make_message(&m, message, NULL, s);
}
