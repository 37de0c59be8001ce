#include "wire.h"

#define UNPACKED_BYTES_MAX ((size_t)256 << 20)

struct sc_error *sc_hadoop_unpack(struct sc_arena *a, const ProtobufCMessageDescriptor *d, struct sc_str bytes,
                                  const char *peer, void *ret) {
    ProtobufCMessage *m = sc_protobuf_unpack(a, d, bytes, &(size_t){UNPACKED_BYTES_MAX});
    memcpy(ret, &m, sizeof m);
    return m ? NULL
             : SC_ERR(PROTOCOL, {"peer", peer},
                      {"reason", SC_F("%s of %zu bytes cannot be decoded", d->name, bytes.n)});
}

void *sc_hadoop_copy(struct sc_arena *a, const ProtobufCMessage *m) {
    struct sc_arena scratch = {0};
    struct sc_str bytes = sc_protobuf_pack(&scratch, m);
    void *copy = NULL;
    if (bytes.p)
        sc_error_free(sc_hadoop_unpack(a, m->descriptor, bytes, "", &copy));
    sc_arena_free(&scratch);
    return copy;
}

void sc_hadoop_put_frame(struct sc_buf *b, const ProtobufCMessage *const *messages, size_t n) {
    size_t start = b->n;
    sc_put_u32(b, 0);
    for (size_t i = 0; i < n; i++) {
        size_t size = protobuf_c_message_get_packed_size(messages[i]);
        sc_put_varint(b, size);
        unsigned char *to = sc_buf_reserve(b, size);
        if (!to)
            return;
        b->n += protobuf_c_message_pack(messages[i], to);
    }
    for (size_t i = 0; i < 4 && !b->failed; i++)
        b->p[start + i] = (unsigned char)((b->n - start - 4) >> (24 - 8 * i));
}

struct sc_error *sc_hadoop_parse_response(struct sc_arena *a, struct sc_str frame, const char *peer,
                                          Hadoop__ResponseHeader **ret_header, struct sc_str *ret_body) {
    struct sc_reader r = sc_reader(frame.p, frame.n);
    SC_TRY(sc_hadoop_unpack(a, &hadoop__response_header__descriptor, sc_get_str(&r), peer, ret_header));
    *ret_body = (*ret_header)->status == HADOOP__RESPONSE_HEADER__STATUS__SUCCESS ? sc_get_str(&r) : SC_STR("");
    return r.failed ? SC_ERR(PROTOCOL, {"peer", peer}, {"reason", "a response is truncated"}) : NULL;
}
