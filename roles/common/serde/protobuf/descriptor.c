#include "descriptor.h"

#include "base/map.h"
#include "base/vec.h"
#include "wire.h"

#define FIELD_NUMBERS (1u << 29) /* a tag has 32 bits, three of them the wire type */

struct features { /* what editions made of proto2 and proto3 */
    bool implicit, required, closed, packed, groups, unchecked;
};

/* A message or enum whose name is known, and whose bytes are still to be read. */
struct pending {
    struct sc_str bytes;
    struct features features;
    struct sc_pb_message *message; /* NULL: it is the enum */
    struct sc_pb_enum *symbols;
};

struct loader {
    struct sc_arena *a;
    struct sc_map messages, enums; /* by full name */
    struct sc_map files;
    SC_VEC(struct pending) pending;
    SC_VEC(struct sc_str) imports;
};

static struct sc_error *bad(const char *reason) { return SC_ERR(PROTOBUF_DESCRIPTOR, {"reason", reason}); }
static struct sc_error *broken(const struct sc_reader *r) { return r->failed ? bad("its encoding is malformed") : NULL; }

/* The last field of that number which has bytes. */
static struct sc_str part(struct sc_str message, uint32_t number) {
    struct sc_reader r = sc_reader(message.p, message.n);
    struct sc_pb_wire w;
    struct sc_str found = {0};
    while (sc_pb_next(&r, &w))
        if (w.number == number && w.type == SC_PB_BYTES) found = w.bytes;
    return found;
}

static uint64_t number(struct sc_str message, uint32_t number) {
    struct sc_reader r = sc_reader(message.p, message.n);
    struct sc_pb_wire w;
    uint64_t found = 0;
    while (sc_pb_next(&r, &w))
        if (w.number == number && w.type == SC_PB_VARINT) found = w.value;
    return found;
}

static struct features refine(struct features f, struct sc_str set) {
    struct sc_reader r = sc_reader(set.p, set.n);
    struct sc_pb_wire w;
    while (sc_pb_next(&r, &w)) {
        if (w.type != SC_PB_VARINT) continue;
        if (w.number == 1) f.implicit = w.value == 2, f.required = w.value == 3;
        else if (w.number == 2) f.closed = w.value == 2;
        else if (w.number == 3) f.packed = w.value == 1;
        else if (w.number == 4) f.unchecked = w.value == 3;
        else if (w.number == 5) f.groups = w.value == 2;
    }
    return f;
}

/* ---- names, then what they stand for ---- */

static struct sc_error *join(struct loader *l, struct sc_str space, struct sc_str name, struct sc_str *ret) {
    if (!name.n) return bad("a definition has no name");
    const char *s = space.n ? sc_arena_printf(l->a, SC_STR_FMT "." SC_STR_FMT, SC_STR_ARG(space), SC_STR_ARG(name)) : sc_arena_strndup(l->a, name.p, name.n);
    *ret = sc_str_c(s);
    return s ? NULL : sc_error_no_memory();
}

static struct sc_error *declare_enum(struct loader *l, struct sc_str bytes, struct sc_str space, struct features f) {
    struct pending p = {.bytes = bytes, .features = refine(f, part(part(bytes, 3), 7)), .symbols = SC_NEW(l->a, struct sc_pb_enum)};
    struct sc_str full;
    SC_TRY_ALLOC(p.symbols);
    p.symbols->name = part(bytes, 1);
    SC_TRY(join(l, space, p.symbols->name, &full));
    return sc_map_put(l->a, &l->enums, full, p.symbols) && sc_vec_push(l->a, &l->pending, p) ? NULL : sc_error_no_memory();
}

static uint8_t known(struct sc_str full) {
    static const struct {
        const char *name;
        uint8_t is;
    } all[] = {{"Timestamp", SC_PB_TIMESTAMP}, {"Duration", SC_PB_DURATION}, {"Any", SC_PB_ANY}, {"FieldMask", SC_PB_FIELD_MASK}, {"Struct", SC_PB_STRUCT},
               {"Value", SC_PB_VALUE}, {"ListValue", SC_PB_LIST_VALUE}, {"DoubleValue", SC_PB_WRAPPER}, {"FloatValue", SC_PB_WRAPPER}, {"Int64Value", SC_PB_WRAPPER},
               {"UInt64Value", SC_PB_WRAPPER}, {"Int32Value", SC_PB_WRAPPER}, {"UInt32Value", SC_PB_WRAPPER}, {"BoolValue", SC_PB_WRAPPER}, {"StringValue", SC_PB_WRAPPER},
               {"BytesValue", SC_PB_WRAPPER}};
    if (!sc_str_starts(full, SC_STR("google.protobuf."))) return SC_PB_PLAIN;
    struct sc_str name = sc_str_sub(full, strlen("google.protobuf."), full.n);
    for (size_t i = 0; i < SC_COUNTOF(all); i++)
        if (sc_str_eqc(name, all[i].name)) return all[i].is;
    return SC_PB_PLAIN;
}

static struct sc_error *declare_message(struct loader *l, struct sc_str bytes, struct sc_str space, struct features f, uint32_t depth) {
    struct sc_str options = part(bytes, 7);
    struct pending p = {.bytes = bytes, .features = refine(f, part(options, 12)), .message = SC_NEW(l->a, struct sc_pb_message)};
    struct sc_reader r = sc_reader(bytes.p, bytes.n);
    struct sc_pb_wire w;
    if (depth == SC_PB_DEPTH_MAX) return bad("messages are nested too deeply");
    SC_TRY_ALLOC(p.message);
    p.message->name = part(bytes, 1);
    p.message->entry = number(options, 7);
    p.message->inner = depth > 0;
    SC_TRY(join(l, space, p.message->name, &p.message->full));
    p.message->known = known(p.message->full);
    if (!sc_map_put(l->a, &l->messages, p.message->full, p.message) || !sc_vec_push(l->a, &l->pending, p)) return sc_error_no_memory();
    while (sc_pb_next(&r, &w)) {
        if (w.type != SC_PB_BYTES) continue;
        if (w.number == 3) SC_TRY(declare_message(l, w.bytes, p.message->full, p.features, depth + 1));
        if (w.number == 4) SC_TRY(declare_enum(l, w.bytes, p.message->full, p.features));
    }
    return broken(&r);
}

static struct sc_error *declare_file(struct loader *l, struct sc_str bytes) {
    struct sc_str syntax = part(bytes, 12), space = part(bytes, 2);
    bool three = sc_str_eqc(syntax, "proto3"), two = !three && !sc_str_eqc(syntax, "editions");
    struct features f = refine((struct features){.implicit = three, .closed = two, .packed = !two, .unchecked = two}, part(part(bytes, 8), 50));
    struct sc_reader r = sc_reader(bytes.p, bytes.n);
    struct sc_pb_wire w;
    if (!sc_map_put(l->a, &l->files, part(bytes, 1), l)) return sc_error_no_memory();
    while (sc_pb_next(&r, &w)) {
        if (w.type != SC_PB_BYTES) continue;
        if (w.number == 3) SC_TRY_ALLOC(sc_vec_push(l->a, &l->imports, w.bytes));
        if (w.number == 4) SC_TRY(declare_message(l, w.bytes, space, f, 0));
        if (w.number == 5) SC_TRY(declare_enum(l, w.bytes, space, f));
    }
    return broken(&r);
}

/* ---- fields and symbols ---- */

static struct sc_error *refer(struct loader *l, struct sc_str type, struct sc_pb_field *f) {
    const char *name = SC_F("%.*s", (int)SC_MIN(type.n, (size_t)200), type.p);
    if (sc_str_starts(type, SC_STR("."))) type = sc_str_sub(type, 1, type.n);
    if (f->type == SC_PB_ENUM) f->symbols = sc_map_get(&l->enums, type);
    else if (f->type == SC_PB_MESSAGE || f->type == SC_PB_GROUP_TYPE) f->message = sc_map_get(&l->messages, type);
    else return NULL;
    return f->symbols || f->message ? NULL : bad(SC_F("the type %.200s is not defined", name));
}

static struct sc_error *take_field(struct loader *l, struct sc_str bytes, struct features features, struct sc_pb_field *f) {
    struct sc_reader r = sc_reader(bytes.p, bytes.n);
    struct sc_pb_wire w;
    struct sc_str type = {0}, options = part(bytes, 8);
    bool optional3 = false;
    uint64_t label = 0;
    features = refine(features, part(options, 21));
    while (sc_pb_next(&r, &w)) {
        if (w.number == 1) f->name = w.bytes;
        else if (w.number == 3) f->number = w.value < FIELD_NUMBERS ? (uint32_t)w.value : 0;
        else if (w.number == 4) label = w.value;
        else if (w.number == 5) f->type = (uint8_t)SC_MIN(w.value, UINT64_C(255));
        else if (w.number == 6) type = w.bytes;
        else if (w.number == 7) f->otherwise = w.bytes, f->has_default = true;
        else if (w.number == 9) f->oneof = (uint32_t)SC_MIN(w.value, UINT64_C(1000000)) + 1;
        else if (w.number == 17) optional3 = w.value;
    }
    SC_TRY(broken(&r));
    if (!f->name.n || !f->number || f->type < SC_PB_DOUBLE || f->type > SC_PB_SINT64) return bad("a field is missing its name, number or type");
    if (optional3) f->oneof = 0; /* a oneof of its own is how proto3 tells that it is optional */
    SC_TRY(refer(l, type, f));
    if (f->type == SC_PB_MESSAGE && features.groups && !f->message->entry) f->type = SC_PB_GROUP_TYPE;
    bool number = f->type != SC_PB_STRING && f->type != SC_PB_BYTES_TYPE && !f->message;
    f->repeated = label == 3;
    f->required = label == 2 || (features.required && !f->repeated);
    f->presence = !f->repeated && (!features.implicit || f->message || f->oneof || optional3);
    f->checked = !features.unchecked;
    r = sc_reader(options.p, options.n);
    while (sc_pb_next(&r, &w))
        if (w.number == 2 && w.type == SC_PB_VARINT) features.packed = w.value;
    f->packed = f->repeated && number && features.packed;
    return broken(&r);
}

static int by_number(const void *x, const void *y) {
    const struct sc_pb_field *const *a = x, *const *b = y;
    return ((*a)->number > (*b)->number) - ((*a)->number < (*b)->number);
}

static struct sc_error *define_message(struct loader *l, const struct pending *p) {
    SC_VEC(struct sc_pb_field) v = {0};
    struct sc_reader r = sc_reader(p->bytes.p, p->bytes.n);
    struct sc_pb_wire w;
    while (sc_pb_next(&r, &w)) {
        struct sc_pb_field f = {0};
        if (w.number != 2 || w.type != SC_PB_BYTES) continue;
        SC_TRY(take_field(l, w.bytes, p->features, &f));
        if (!sc_vec_push(l->a, &v, f)) return sc_error_no_memory();
    }
    p->message->fields = v.v;
    p->message->n = (uint32_t)v.n;
    p->message->all = &l->messages;
    SC_TRY_ALLOC(p->message->sorted = SC_NEW_N(l->a, const struct sc_pb_field *, SC_MAX(v.n, (size_t)1)));
    for (size_t i = 0; i < v.n; i++) p->message->sorted[i] = &v.v[i];
    if (v.n) qsort(p->message->sorted, v.n, sizeof *p->message->sorted, by_number);
    for (size_t i = 1; i < v.n; i++)
        if (p->message->sorted[i]->number == p->message->sorted[i - 1]->number) return bad(SC_F("two fields of a message have the number %u", p->message->sorted[i]->number));
    bool wraps = v.n == 1 && !v.v[0].repeated && !v.v[0].message;
    if (p->message->known == SC_PB_WRAPPER && !wraps) p->message->known = SC_PB_PLAIN; /* whoever unwraps one relies on it */
    bool entry = v.n == 2 && !v.v[0].repeated && !v.v[1].repeated && !v.v[0].message && v.v[0].number == 1 && v.v[1].number == 2;
    return p->message->entry && !entry ? bad("a map entry type is malformed") : broken(&r);
}

static struct sc_error *define_enum(struct loader *l, const struct pending *p) {
    SC_VEC(struct sc_pb_symbol) v = {0};
    struct sc_reader r = sc_reader(p->bytes.p, p->bytes.n);
    struct sc_pb_wire w;
    while (sc_pb_next(&r, &w)) {
        if (w.number != 2 || w.type != SC_PB_BYTES) continue;
        const struct sc_pb_symbol s = {part(w.bytes, 1), (int32_t)number(w.bytes, 2)};
        if (!sc_vec_push(l->a, &v, s)) return sc_error_no_memory();
    }
    p->symbols->symbols = v.v;
    p->symbols->n = (uint32_t)v.n;
    p->symbols->closed = p->features.closed;
    return v.n ? broken(&r) : bad("an enum has no values");
}

static struct sc_error *load(struct loader *l, struct sc_str set) {
    struct sc_reader r = sc_reader(set.p, set.n);
    struct sc_pb_wire w;
    if (set.n > SC_PB_DESCRIPTOR_MAX) return bad("it is larger than 16 MiB");
    while (sc_pb_next(&r, &w))
        if (w.number == 1 && w.type == SC_PB_BYTES) SC_TRY(declare_file(l, w.bytes));
    SC_TRY(broken(&r));
    for (size_t i = 0; i < l->imports.n; i++)
        if (!sc_map_get(&l->files, l->imports.v[i]))
            return SC_ERR(PROTOBUF_IMPORT, {"dependencyName", SC_F("%.*s", (int)SC_MIN(l->imports.v[i].n, (size_t)200), l->imports.v[i].p)});
    for (size_t i = 0; i < l->pending.n; i++) SC_TRY(l->pending.v[i].message ? define_message(l, &l->pending.v[i]) : define_enum(l, &l->pending.v[i]));
    return NULL;
}

struct sc_error *sc_pb_find(struct sc_arena *a, struct sc_str set, struct sc_str name, const struct sc_pb_message **ret) {
    struct loader *l = SC_NEW(a, struct loader); /* the messages refer to the map of their names */
    SC_TRY_ALLOC(l);
    l->a = a;
    SC_TRY(load(l, set));
    *ret = sc_map_get(&l->messages, name);
    for (size_t i = 0; !*ret && i < l->pending.n; i++)
        if (l->pending.v[i].message && !l->pending.v[i].message->inner && sc_str_eq(l->pending.v[i].message->name, name)) *ret = l->pending.v[i].message;
    return *ret ? NULL : SC_ERR(PROTOBUF_MESSAGE, {"messageName", SC_F("%.*s", (int)SC_MIN(name.n, (size_t)200), name.p)});
}
