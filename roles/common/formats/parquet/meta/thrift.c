#include "thrift.h"

#define MAX_DEPTH 32

static void fail(struct sc_thrift *t) {
    t->r.failed = true;
    t->r.p = t->r.end;
}

bool sc_thrift_next(struct sc_thrift *t, struct sc_thrift_field *f) {
    uint8_t head = sc_get_u8(&t->r);
    if (!head) return false; /* the end, or nothing left */
    f->type = head & 15;
    int64_t id = head >> 4 ? f->id + (head >> 4) : sc_get_svarint(&t->r);
    if (id < INT16_MIN || id > INT16_MAX || f->type > SC_THRIFT_STRUCT) fail(t);
    f->id = (int32_t)id;
    return !t->r.failed;
}

int64_t sc_thrift_int(struct sc_thrift *t, const struct sc_thrift_field *f) {
    if (f->type == SC_THRIFT_I8) return (int8_t)sc_get_u8(&t->r);
    if (f->type >= SC_THRIFT_I16 && f->type <= SC_THRIFT_I64) return sc_get_svarint(&t->r);
    fail(t);
    return 0;
}

bool sc_thrift_bool(struct sc_thrift *t, const struct sc_thrift_field *f) {
    if (f->type != SC_THRIFT_TRUE && f->type != SC_THRIFT_FALSE) fail(t);
    return f->type == SC_THRIFT_TRUE;
}

struct sc_str sc_thrift_binary(struct sc_thrift *t, const struct sc_thrift_field *f) {
    if (f->type == SC_THRIFT_BINARY) return sc_get_str(&t->r);
    fail(t);
    return (struct sc_str){0};
}

bool sc_thrift_struct(struct sc_thrift *t, const struct sc_thrift_field *f) {
    if (f->type != SC_THRIFT_STRUCT) fail(t);
    return !t->r.failed;
}

/* The head of a list or set; every element takes a byte at least. */
static size_t list_head(struct sc_thrift *t, uint8_t *element) {
    uint8_t head = sc_get_u8(&t->r);
    *element = head & 15;
    if (head >> 4 == 15) return sc_get_count(&t->r, 1);
    if (head >> 4 > sc_get_left(&t->r)) fail(t);
    return t->r.failed ? 0 : head >> 4;
}

size_t sc_thrift_list(struct sc_thrift *t, const struct sc_thrift_field *f, uint8_t element) {
    uint8_t type = 0;
    size_t n = f->type == SC_THRIFT_LIST ? list_head(t, &type) : 0;
    if (type == SC_THRIFT_FALSE) type = SC_THRIFT_TRUE; /* either stands for booleans */
    if (f->type != SC_THRIFT_LIST || (n && type != element)) fail(t);
    return t->r.failed ? 0 : n;
}

static void skip_elements(struct sc_thrift *t, size_t n, uint8_t key, uint8_t value) {
    struct sc_thrift_field k = {.type = key}, v = {.type = value};
    for (size_t i = 0; i < n && !t->r.failed; i++) {
        /* a boolean in a list takes a byte, one in a struct none */
        if (key && key <= SC_THRIFT_FALSE) sc_get_u8(&t->r);
        else if (key) sc_thrift_skip(t, &k);
        if (value <= SC_THRIFT_FALSE) sc_get_u8(&t->r);
        else sc_thrift_skip(t, &v);
    }
}

void sc_thrift_skip(struct sc_thrift *t, const struct sc_thrift_field *f) {
    if (++t->depth > MAX_DEPTH) fail(t);
    uint8_t type;
    size_t n;
    switch (f->type) {
    case SC_THRIFT_TRUE:
    case SC_THRIFT_FALSE: break;
    case SC_THRIFT_I8: sc_get_u8(&t->r); break;
    case SC_THRIFT_I16:
    case SC_THRIFT_I32:
    case SC_THRIFT_I64: sc_get_varint(&t->r); break;
    case SC_THRIFT_DOUBLE: sc_get_u64(&t->r); break;
    case SC_THRIFT_BINARY: sc_get_str(&t->r); break;
    case SC_THRIFT_LIST:
    case SC_THRIFT_SET:
        n = list_head(t, &type);
        skip_elements(t, n, 0, type);
        break;
    case SC_THRIFT_MAP:
        n = sc_get_count(&t->r, 1);
        type = n ? sc_get_u8(&t->r) : 0;
        if (n && !(type >> 4)) fail(t);
        skip_elements(t, n, type >> 4, type & 15);
        break;
    case SC_THRIFT_STRUCT:
        for (struct sc_thrift_field sub = {0}; sc_thrift_next(t, &sub);) sc_thrift_skip(t, &sub);
        break;
    default: fail(t);
    }
    t->depth--;
}
