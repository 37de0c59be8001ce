#include "roles/common/proto/messages.h"

#include "base/protobuf.h"

struct row {
    uint32_t type;
    const char *name;
    const ProtobufCMessageDescriptor *descriptor;
    size_t max_bytes;
};

static const struct row rows[] = {
#define SC_MSG(number, Name, prefix, max) {(number), #Name, &sc__##prefix##__descriptor, (size_t)(max)},
#include "roles/common/proto/messages.def"
#undef SC_MSG
};

static const struct row *find_row(uint32_t type) {
    for (size_t i = 0; i < SC_COUNTOF(rows); i++)
        if (rows[i].type == type) return &rows[i];
    return NULL;
}

const char *sc_msg_name(uint32_t type) {
    const struct row *r = find_row(type);
    return r ? r->name : NULL;
}

/* ---- the scan before unpacking: a walk over the wire format with a stack of its own -------------------------------- */

struct frame {
    const ProtobufCMessageDescriptor *d;
    const unsigned char *end;
    size_t fields;
};

static const ProtobufCFieldDescriptor *find_field(const ProtobufCMessageDescriptor *d, uint64_t id) {
    for (unsigned i = 0; i < d->n_fields; i++)
        if (d->fields[i].id == id) return &d->fields[i];
    return NULL;
}

/* Bytes of the value that follows a tag, as its wire type says; for lengths also where the content begins. */
static const unsigned char *skip_value(struct sc_reader *r, unsigned wire, size_t *ret_n) {
    uint64_t n = 0;
    switch (wire) {
    case 0: sc_get_varint(r); break;
    case 1: n = 8; break;
    case 2: n = sc_get_varint(r); break;
    case 5: n = 4; break;
    default: r->failed = true;
    }
    if (n > sc_get_left(r)) r->failed = true;
    *ret_n = r->failed ? 0 : (size_t)n;
    return sc_get_bytes(r, *ret_n);
}

/* What unpacking a value of n bytes allocates at most, besides the unpacker's own record of the field. */
static size_t value_cost(const ProtobufCFieldDescriptor *f, unsigned wire, size_t n) {
    if (!f) return n + sizeof(ProtobufCMessageUnknownField);
    if (f->type == PROTOBUF_C_TYPE_MESSAGE) return ((const ProtobufCMessageDescriptor *)f->descriptor)->sizeof_message + sizeof(void *);
    if (f->type == PROTOBUF_C_TYPE_STRING || f->type == PROTOBUF_C_TYPE_BYTES) return n + 1 + sizeof(ProtobufCBinaryData);
    return wire == 2 ? n * 8 : 8; /* packed numbers take at least a byte each */
}

/* What is wrong with it, or NULL. */
static const char *scan(const ProtobufCMessageDescriptor *d, const unsigned char *p, size_t n) {
    if (!n) return NULL;
    struct frame stack[SC_MSG_DEPTH_MAX] = {{d, p + n, 0}};
    struct sc_reader r = sc_reader(p, n);
    size_t depth = 1, memory = d->sizeof_message;
    while (depth) {
        struct frame *top = &stack[depth - 1];
        if (r.p == top->end) {
            depth--;
            continue;
        }
        r.end = top->end;
        if (++top->fields > SC_MSG_FIELDS_MAX) return "it has too many fields";
        uint64_t tag = sc_get_varint(&r);
        if (r.failed || tag >> 3 == 0 || tag >> 32) return "a field's tag is malformed";
        const ProtobufCFieldDescriptor *f = find_field(top->d, tag >> 3);
        unsigned wire = tag & 7;
        size_t len;
        const unsigned char *value = skip_value(&r, wire, &len);
        if (r.failed) return "a field is truncated or malformed";
        memory += 64 + value_cost(f, wire, len);
        if (memory > SC_MSG_MEMORY_MAX) return "decoding it would use too much memory";
        if (f && f->type == PROTOBUF_C_TYPE_STRING && len && memchr(value, 0, len)) return "a string contains a NUL byte";
        if (!f || f->type != PROTOBUF_C_TYPE_MESSAGE) continue;
        if (wire != 2) return "a nested message has a numeric wire type";
        if (depth == SC_MSG_DEPTH_MAX) return "it is nested too deeply";
        stack[depth++] = (struct frame){f->descriptor, value + len, 0};
        r.p = value;
    }
    return NULL;
}

struct sc_error *sc_msg_decode(struct sc_arena *a, uint32_t type, const void *p, size_t n, const char *peer, ProtobufCMessage **ret) {
    const struct row *row = find_row(type);
    if (!row) return SC_ERR(PROTOCOL, {"peer", peer}, {"reason", SC_F("unknown message type %" PRIu32, type)});
    const char *bad = n > row->max_bytes ? "it is too large" : scan(row->descriptor, p, n);
    if (bad) return SC_ERR(PROTOCOL, {"peer", peer}, {"reason", SC_F("%s of %zu bytes: %s", row->name, n, bad)});
    *ret = sc_protobuf_unpack(a, row->descriptor, (struct sc_str){p, n}, &(size_t){SIZE_MAX}); /* scan has bounded it */
    if (*ret) return NULL;
    return SC_ERR(PROTOCOL, {"peer", peer}, {"reason", SC_F("%s of %zu bytes cannot be decoded", row->name, n)});
}

struct sc_error *sc_msg_encode(struct sc_buf *out, uint32_t type, const ProtobufCMessage *m) {
    const struct row *row = find_row(type);
    if (!row || m->descriptor != row->descriptor)
        return SC_ERR(INTERNAL_ERROR, {"message", SC_F("Message type %" PRIu32 " is not a %s.", type, m->descriptor->name)});
    size_t n = protobuf_c_message_get_packed_size(m);
    if (n > row->max_bytes)
        return SC_ERR(INVALID_ARGUMENT, {"what", row->name},
                      {"reason", SC_F("the message size of %zu bytes exceeds the limit of %zu", n, row->max_bytes)});
    unsigned char *to = sc_buf_reserve(out, n);
    SC_TRY_ALLOC(to);
    out->n += protobuf_c_message_pack(m, to);
    return NULL;
}

bool sc_msg_send(struct sc_link *l, uint32_t type, const ProtobufCMessage *m) {
    struct sc_buf b = {0};
    struct sc_error *e = sc_msg_encode(&b, type, m);
    bool sent = !e && l->send(l, type, b.p, b.n);
    sc_error_free(e);
    sc_buf_free(&b);
    return sent;
}

/* ---- errors --------------------------------------------------------------------------------------------------------- */

enum { ERROR_DEPTH = 8, ERROR_PARAMS = 16, ERROR_TEXT = 2048, TRACEBACK_TEXT = 32768 };

/* At most `most` bytes, cut between characters. */
static char *bounded(struct sc_arena *a, const char *s, size_t most) {
    size_t n = strnlen(s, most + 1);
    if (n > most)
        for (n = most; n > 0 && ((unsigned char)s[n] & 0xc0) == 0x80;) n--;
    return sc_arena_strndup(a, s, n);
}

static Sc__Error *one_to_proto(struct sc_arena *a, const struct sc_error *e) {
    Sc__Error *p = SC_NEW(a, Sc__Error);
    size_t n = SC_MIN(e->n_params, (uint32_t)ERROR_PARAMS);
    Sc__KeyValue *kv = SC_NEW_N(a, Sc__KeyValue, n);
    Sc__KeyValue **params = SC_NEW_N(a, Sc__KeyValue *, n);
    if (!p || !kv || !params) return NULL;
    sc__error__init(p);
    p->error_class = (char *)(uintptr_t)sc_error_name(e);
    p->placed = e->at.set;
    p->start = e->at.start, p->stop = e->at.stop, p->line = e->at.line, p->column = e->at.column;
    for (size_t i = 0; i < n; i++) {
        sc__key_value__init(&kv[i]);
        kv[i].key = bounded(a, e->params[i].name, ERROR_TEXT);
        kv[i].value = bounded(a, e->params[i].value, sc_is_function_exception(e) ? TRACEBACK_TEXT : ERROR_TEXT);
        if (!kv[i].key || !kv[i].value) return NULL;
        params[i] = &kv[i];
    }
    p->n_params = n;
    p->params = params;
    return p;
}

Sc__Error *sc_error_to_proto(struct sc_arena *a, const struct sc_error *e) {
    Sc__Error *first = NULL, **to = &first;
    for (int depth = 0; e && depth < ERROR_DEPTH; e = e->cause, depth++) {
        *to = one_to_proto(a, e);
        if (!*to) break;
        to = &(*to)->cause;
    }
    return first;
}

static struct sc_error *one_from_proto(const Sc__Error *p) {
    struct sc_param params[ERROR_PARAMS];
    size_t n = SC_MIN(p->n_params, (size_t)ERROR_PARAMS);
    for (size_t i = 0; i < n; i++) params[i] = (struct sc_param){p->params[i]->key, p->params[i]->value};
    enum sc_error_class cls = sc_error_class_find(p->error_class, NULL);
    if (cls != SC_E_NONE) {
        struct sc_error *e = sc_error_new(cls, params, n);
        return p->placed ? sc_error_at(e, (struct sc_error_place){true, p->start, p->stop, p->line, p->column}) : e;
    }
    return SC_ERR(INTERNAL_ERROR, {"message", SC_F("A peer running a different version reports %.100s (%.100s).", p->error_class, n ? params[0].value : "")});
}

struct sc_error *sc_error_from_proto(const Sc__Error *p) {
    const Sc__Error *chain[ERROR_DEPTH];
    size_t n = 0;
    for (; p && n < ERROR_DEPTH; p = p->cause) chain[n++] = p;
    struct sc_error *e = n ? NULL : SC_ERR(INTERNAL_ERROR, {"message", "A peer reports a failure without an error class."});
    while (n > 0) e = sc_error_because(one_from_proto(chain[--n]), e);
    return e;
}

struct sc_error *sc_error_copy(const struct sc_error *e) {
    if (!e || e->fixed) return sc_error_no_memory();
    struct sc_error *copy = sc_error_new(e->cls, e->params, e->n_params);
    if (e->at.set) copy = sc_error_at(copy, e->at);
    return e->cause ? sc_error_because(copy, sc_error_copy(e->cause)) : copy;
}
