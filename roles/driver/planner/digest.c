/* Digests of relations. A client sends a DataFrame's whole history with each request; equal digests tell which part of
 * it the session has analyzed already. One pass over the message gives the digest of every relation in it. */
#include <xxhash.h>

#include "step.h"

static void mix(struct sc_plan_digest *d, uint32_t field, const void *bytes, size_t n) {
    XXH128_hash_t value = XXH3_128bits_withSeed(bytes, n, field);
    const uint64_t both[] = {d->words[0], d->words[1], value.low64, value.high64};
    XXH128_hash_t next = XXH3_128bits(both, sizeof both);
    *d = (struct sc_plan_digest){{next.low64, next.high64}};
}

static size_t member_size(ProtobufCType type) {
    switch (type) {
    case PROTOBUF_C_TYPE_INT64:
    case PROTOBUF_C_TYPE_SINT64:
    case PROTOBUF_C_TYPE_SFIXED64:
    case PROTOBUF_C_TYPE_UINT64:
    case PROTOBUF_C_TYPE_FIXED64:
    case PROTOBUF_C_TYPE_DOUBLE:
        return sizeof(uint64_t);
    case PROTOBUF_C_TYPE_STRING:
    case PROTOBUF_C_TYPE_MESSAGE:
        return sizeof(void *);
    case PROTOBUF_C_TYPE_BYTES:
        return sizeof(ProtobufCBinaryData);
    default:
        return sizeof(uint32_t);
    }
}

static struct sc_error *digest_message(struct sc_df_planner *p, const ProtobufCMessage *m, struct sc_plan_digest *ret);

static struct sc_error *mix_member(struct sc_df_planner *p, const ProtobufCFieldDescriptor *f, const void *member,
                                   struct sc_plan_digest *d) {
    if (f->type == PROTOBUF_C_TYPE_MESSAGE) {
        struct sc_plan_digest inner;
        SC_TRY(digest_message(p, *(const ProtobufCMessage *const *)member, &inner));
        mix(d, f->id, &inner, sizeof inner);
    } else if (f->type == PROTOBUF_C_TYPE_STRING) {
        const char *s = *(const char *const *)member;
        mix(d, f->id, s, strlen(s));
    } else if (f->type == PROTOBUF_C_TYPE_BYTES) {
        const ProtobufCBinaryData *bytes = member;
        mix(d, f->id, bytes->data, bytes->len);
    } else {
        mix(d, f->id, member, member_size(f->type));
    }
    return NULL;
}

static bool is_present(const char *message, const ProtobufCFieldDescriptor *f) {
    const void *quantifier = message + f->quantifier_offset;
    if ((f->flags & PROTOBUF_C_FIELD_FLAG_ONEOF) && *(const uint32_t *)quantifier != f->id)
        return false;
    if (f->type == PROTOBUF_C_TYPE_MESSAGE || f->type == PROTOBUF_C_TYPE_STRING)
        return *(const void *const *)(const void *)(message + f->offset) != NULL;
    return *(const uint32_t *)quantifier != 0;
}

static struct sc_str key_of(const ProtobufCMessage *const *m) {
    return (struct sc_str){(const char *)m, sizeof(void *)};
}

static struct sc_error *digest_message(struct sc_df_planner *p, const ProtobufCMessage *m, struct sc_plan_digest *ret) {
    const char *base = (const char *)m;
    *ret = (struct sc_plan_digest){{0}};
    for (unsigned i = 0; i < m->descriptor->n_fields; i++) {
        const ProtobufCFieldDescriptor *f = &m->descriptor->fields[i];
        const void *member = base + f->offset;
        if (f->label != PROTOBUF_C_LABEL_REPEATED) {
            SC_TRY(is_present(base, f) ? mix_member(p, f, member, ret) : NULL);
            continue;
        }
        size_t n = *(const size_t *)(const void *)(base + f->quantifier_offset);
        for (size_t k = 0; k < n; k++)
            SC_TRY(mix_member(p, f, *(const char *const *)member + k * member_size(f->type), ret));
    }
    if (m->descriptor != &connect__relation__descriptor)
        return NULL;
    struct sc_plan_digest *kept = SC_NEW(&p->scratch, struct sc_plan_digest);
    if (!kept || !sc_map_put(&p->scratch, &p->digests, key_of(&m), kept))
        return sc_error_no_memory();
    *kept = *ret;
    return NULL;
}

struct sc_error *sc_plan_digest(struct sc_df_planner *p, const Connect__Relation *r,
                                const struct sc_plan_digest **ret) {
    const ProtobufCMessage *m = &r->base;
    struct sc_plan_digest unused;
    if (!sc_map_get(&p->digests, key_of(&m)))
        SC_TRY(digest_message(p, m, &unused));
    *ret = sc_map_get(&p->digests, key_of(&m));
    return NULL;
}
