#include "base/protobuf.h"

struct budget {
    struct sc_arena *arena;
    size_t left;
};

static void *allocate(void *arg, size_t n) {
    struct budget *b = arg;
    const size_t cost = SC_MAX(n, (size_t)16);
    void *p = cost < b->left ? sc_arena_alloc(b->arena, n) : NULL;
    b->left = p ? b->left - cost : 0;
    return p;
}

static void keep(void *arg, void *p) {
    (void)arg;
    (void)p;
}

void *sc_protobuf_unpack(struct sc_arena *a, const ProtobufCMessageDescriptor *type, struct sc_str bytes,
                         size_t *budget_bytes) {
    struct budget budget = {a, *budget_bytes};
    ProtobufCAllocator allocator = {allocate, keep, &budget};
    void *m = protobuf_c_message_unpack(type, &allocator, bytes.n, (const uint8_t *)(bytes.n ? bytes.p : ""));
    *budget_bytes = budget.left;
    return m;
}

struct sc_str sc_protobuf_pack(struct sc_arena *a, const ProtobufCMessage *m) {
    uint8_t *bytes = sc_arena_alloc(a, protobuf_c_message_get_packed_size(m));
    return (struct sc_str){(const char *)bytes, bytes ? protobuf_c_message_pack(m, bytes) : 0};
}

void sc_protobuf_put(struct sc_buf *out, const ProtobufCMessage *m) {
    unsigned char *to = sc_buf_reserve(out, protobuf_c_message_get_packed_size(m));
    if (to)
        out->n += protobuf_c_message_pack(m, to);
}
