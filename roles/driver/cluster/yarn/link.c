#include "link.h"

struct sc_error *sc_yarn_link_options(const Sc__Yarn__Orders *orders, struct sc_loop *loop, const char *role,
                                      struct sc_keyring **ret_keys, struct sc_rpc_options *ret) {
    if (orders->link_key.len != SC_KEY_BYTES)
        return SC_ERR(PROTOCOL, {"peer", "the container's credentials"}, {"reason", "the key has the wrong length"});
    SC_TRY(sc_keyring_of(orders->link_key.data, ret_keys));
    *ret = (struct sc_rpc_options){.loop = loop, .keys = *ret_keys, .idle_ms = orders->link_idle_ms};
    (void)snprintf(ret->hello.role, sizeof ret->hello.role, "%s", role);
    return NULL;
}

void sc_yarn_send(struct sc_link *l, Sc__Yarn__Type type, const ProtobufCMessage *m) {
    struct sc_arena a = {0};
    struct sc_str bytes = sc_protobuf_pack(&a, m);
    if (l && (!bytes.p || !l->send(l, type, bytes.p, bytes.n)))
        l->close(l);
    sc_arena_free(&a);
}

void *sc_yarn_receive(struct sc_arena *a, uint32_t type, const void *bytes, size_t n) {
    static const ProtobufCMessageDescriptor *const types[] = {
        [SC__YARN__TYPE__ATTACH] = &sc__yarn__attach__descriptor,
        [SC__YARN__TYPE__LAUNCH] = &sc__yarn__launch__descriptor,
        [SC__YARN__TYPE__REMOVE] = &sc__yarn__executor__descriptor,
        [SC__YARN__TYPE__FINISH] = &sc__yarn__outcome__descriptor,
        [SC__YARN__TYPE__EXITED] = &sc__yarn__executor__descriptor,
        [SC__YARN__TYPE__PREEMPTING] = &sc__yarn__executor__descriptor,
        [SC__YARN__TYPE__REFUSED] = &sc__yarn__outcome__descriptor,
        [SC__YARN__TYPE__TOKENS] = &sc__yarn__tokens__descriptor,
    };
    void *message = NULL;
    if (type < SC_COUNTOF(types) && types[type])
        sc_error_free(sc_hadoop_unpack(a, types[type], (struct sc_str){bytes, n}, "", &message));
    return message;
}
