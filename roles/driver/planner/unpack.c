/* Protocol Buffers on their way in. protobuf-c unpacks by recursion and without limits, so a request is
 * scanned first. */
#include "unpack.h"

#include "base/buf.h"
#include "base/protobuf.h"
#include "base/utf8.h"
#include "base/vec.h"
#include "roles/common/column/vector.h"

#define NESTING_MAX 4096u
#define STRUCTURE_BYTES_MAX ((size_t)512 << 20) /* that unpacking may take beyond the size of the message */
#define FIELDS_TRACKED 128u

struct sc_error *sc_wire_cannot_parse(const char *reason) {
    return SC_ERR(PLAN_CANNOT_PARSE, {"errorMsg", reason});
}

/* ---- scanning ---- */

struct level {
    const ProtobufCMessageDescriptor *type;
    struct sc_reader rest;
    uint64_t seen[FIELDS_TRACKED / 64]; /* singular message fields, by their position in the descriptor */
};

/* *ret is the value if it is length-delimited, and else has a NULL address. */
static bool next_field(struct sc_reader *in, uint32_t *ret_number, struct sc_str *ret) {
    uint64_t tag = sc_get_varint(in);
    *ret_number = (uint32_t)(tag >> 3);
    *ret = (struct sc_str){0};
    switch (tag & 7) {
    case PROTOBUF_C_WIRE_TYPE_VARINT:
        sc_get_varint(in);
        break;
    case PROTOBUF_C_WIRE_TYPE_64BIT:
        sc_get_u64(in);
        break;
    case PROTOBUF_C_WIRE_TYPE_32BIT:
        sc_get_u32(in);
        break;
    case PROTOBUF_C_WIRE_TYPE_LENGTH_PREFIXED:
        *ret = sc_get_str(in);
        break;
    default:
        return false;
    }
    return !in->failed && tag <= UINT32_MAX && *ret_number;
}

/* No client splits a message into several occurrences, and protobuf-c's merging of them is not safe for oneofs. */
static bool repeats(struct level *in, const ProtobufCFieldDescriptor *f) {
    uint32_t position = (uint32_t)(f - in->type->fields) % FIELDS_TRACKED;
    bool seen = f->label != PROTOBUF_C_LABEL_REPEATED && sc_bit(in->seen, position);
    sc_bit_set(in->seen, position);
    return seen;
}

static struct sc_error *scan(struct sc_arena *a, const ProtobufCMessageDescriptor *type, struct sc_str bytes) {
    SC_VEC(struct level) stack = {0};
    SC_TRY_ALLOC(sc_vec_push(a, &stack, ((struct level){type, sc_reader(bytes.p, bytes.n), {0}})));
    while (stack.n) {
        struct level *top = &stack.v[stack.n - 1];
        uint32_t number;
        struct sc_str value;
        if (!sc_get_left(&top->rest)) {
            stack.n--;
            continue;
        }
        if (!next_field(&top->rest, &number, &value))
            return sc_wire_cannot_parse(SC_F("a message of type %s is malformed", top->type->short_name));
        const ProtobufCFieldDescriptor *f = protobuf_c_message_descriptor_get_field(top->type, number);
        if (f && value.p && f->type == PROTOBUF_C_TYPE_STRING && !sc_utf8_is_valid(value))
            return sc_wire_cannot_parse(SC_F("%s.%s is not valid UTF-8", top->type->short_name, f->name));
        if (!f || !value.p || f->type != PROTOBUF_C_TYPE_MESSAGE)
            continue;
        if (repeats(top, f))
            return sc_wire_cannot_parse(SC_F("%s.%s occurs twice", top->type->short_name, f->name));
        if (stack.n == NESTING_MAX)
            return sc_wire_cannot_parse(SC_F("its messages are nested more than %u levels deep; shorten the chain of "
                                             "operations, or cut it with localCheckpoint()",
                                             NESTING_MAX));
        SC_TRY_ALLOC(sc_vec_push(a, &stack, ((struct level){f->descriptor, sc_reader(value.p, value.n), {0}})));
    }
    return NULL;
}

/* ---- unpacking ---- */

struct sc_error *sc_wire_unpack(struct sc_arena *a, const ProtobufCMessageDescriptor *type, struct sc_str bytes,
                                void *ret_message) {
    size_t budget = bytes.n + STRUCTURE_BYTES_MAX;
    SC_TRY(scan(a, type, bytes));
    void *m = sc_protobuf_unpack(a, type, bytes, &budget);
    if (!budget)
        return sc_wire_cannot_parse(SC_F("its messages take more than %zu MiB of memory", STRUCTURE_BYTES_MAX >> 20));
    if (!m)
        return sc_wire_cannot_parse(SC_F("a field of the %s has the wrong wire type", type->short_name));
    memcpy(ret_message, (const void *)&m, sizeof m);
    return NULL;
}
