/* Protocol Buffers on their way in and out. protobuf-c unpacks by recursion and without limits, so a request is
 * scanned first. */
#include <zstd.h>

#include "roles/common/value/string/utf8.h"
#include "service.h"

#define NESTING_MAX 4096u
#define STRUCTURE_BYTES_MAX ((size_t)512 << 20) /* that unpacking may take beyond the size of the message */
#define PLAN_BYTES_MAX ((size_t)512 << 20)      /* after decompression */
#define FIELDS_TRACKED 128u

static struct sc_error *cannot_parse(const char *reason) {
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
            return cannot_parse(SC_F("a message of type %s is malformed", top->type->short_name));
        const ProtobufCFieldDescriptor *f = protobuf_c_message_descriptor_get_field(top->type, number);
        if (f && value.p && f->type == PROTOBUF_C_TYPE_STRING && !sc_utf8_is_valid(value))
            return cannot_parse(SC_F("%s.%s is not valid UTF-8", top->type->short_name, f->name));
        if (!f || !value.p || f->type != PROTOBUF_C_TYPE_MESSAGE)
            continue;
        if (repeats(top, f))
            return cannot_parse(SC_F("%s.%s occurs twice", top->type->short_name, f->name));
        if (stack.n == NESTING_MAX)
            return cannot_parse(SC_F("its messages are nested more than %u levels deep; shorten the chain of "
                                     "operations, or cut it with localCheckpoint()",
                                     NESTING_MAX));
        SC_TRY_ALLOC(sc_vec_push(a, &stack, ((struct level){f->descriptor, sc_reader(value.p, value.n), {0}})));
    }
    return NULL;
}

/* ---- unpacking ---- */

struct budget {
    struct sc_arena *arena;
    size_t left;
    bool exceeded;
};

static void *budget_alloc(void *arg, size_t n) {
    struct budget *b = arg;
    size_t cost = SC_MAX(n, (size_t)16);
    b->exceeded |= cost > b->left;
    if (b->exceeded)
        return NULL;
    b->left -= cost;
    return sc_arena_alloc(b->arena, n);
}

static void budget_free(void *arg, void *p) {
    (void)arg;
    (void)p;
}

struct sc_error *sc_wire_unpack(struct sc_arena *a, const ProtobufCMessageDescriptor *type, struct sc_str bytes,
                                void *ret_message) {
    struct budget budget = {a, bytes.n + STRUCTURE_BYTES_MAX, false};
    ProtobufCAllocator allocator = {budget_alloc, budget_free, &budget};
    SC_TRY(scan(a, type, bytes));
    void *m = protobuf_c_message_unpack(type, &allocator, bytes.n, (const uint8_t *)bytes.p);
    if (budget.exceeded)
        return cannot_parse(SC_F("its messages take more than %zu MiB of memory", STRUCTURE_BYTES_MAX >> 20));
    if (!m)
        return cannot_parse(SC_F("a field of the %s has the wrong wire type", type->short_name));
    memcpy(ret_message, (const void *)&m, sizeof m);
    return NULL;
}

static struct sc_error *decompress(ZSTD_DStream *stream, const ProtobufCBinaryData *data, struct sc_buf *out) {
    ZSTD_inBuffer in = {data->data, data->len, 0};
    size_t step = ZSTD_DStreamOutSize(), pending = 1;
    while (pending || in.pos < in.size) {
        ZSTD_outBuffer piece = {sc_buf_reserve(out, step), step, 0};
        if (!piece.dst)
            return cannot_parse(SC_F("it is larger than %zu MiB when decompressed", PLAN_BYTES_MAX >> 20));
        pending = ZSTD_decompressStream(stream, &piece, &in);
        if (ZSTD_isError(pending))
            return cannot_parse(SC_F("its zstd data is invalid (%s)", ZSTD_getErrorName(pending)));
        if (pending && in.pos == in.size && piece.pos < piece.size)
            return cannot_parse("its zstd data is truncated");
        out->n += piece.pos;
    }
    return NULL;
}

static struct sc_error *unpack_operation(struct sc_arena *a, const Connect__Plan__CompressedOperation *m,
                                         struct sc_str bytes, Connect__Plan *plan) {
    if (m->op_type == CONNECT__PLAN__COMPRESSED_OPERATION__OP_TYPE__OP_TYPE_RELATION) {
        plan->op_type_case = CONNECT__PLAN__OP_TYPE_ROOT;
        return sc_wire_unpack(a, &connect__relation__descriptor, bytes, (void *)&plan->root);
    }
    if (m->op_type != CONNECT__PLAN__COMPRESSED_OPERATION__OP_TYPE__OP_TYPE_COMMAND)
        return cannot_parse("a compressed plan is neither a relation nor a command");
    plan->op_type_case = CONNECT__PLAN__OP_TYPE_COMMAND;
    return sc_wire_unpack(a, &connect__command__descriptor, bytes, (void *)&plan->command);
}

struct sc_error *sc_wire_plan(struct sc_request *r, const Connect__Plan *plan, const Connect__Plan **ret) {
    *ret = plan;
    if (!plan || !plan->op_type_case)
        return SC_ERR(INVALID_PLAN, {"reason", "the plan is empty"});
    if (plan->op_type_case != CONNECT__PLAN__OP_TYPE_COMPRESSED_OPERATION)
        return NULL;
    const Connect__Plan__CompressedOperation *m = plan->compressed_operation;
    if (m->compression_codec != CONNECT__COMPRESSION_CODEC__COMPRESSION_CODEC_ZSTD)
        return cannot_parse("its compression codec is not ZSTD");
    Connect__Plan *plain = sc_wire_new(&r->mem, &connect__plan__descriptor);
    SC_TRY_ALLOC(plain);
    ZSTD_DStream *stream = ZSTD_createDStream();
    SC_TRY_ALLOC(stream);
    struct sc_buf bytes = {.limit = PLAN_BYTES_MAX};
    struct sc_error *e = decompress(stream, &m->data, &bytes);
    ZSTD_freeDStream(stream);
    if (!e)
        e = unpack_operation(&r->mem, m, sc_wire_bytes(&bytes), plain);
    sc_buf_free(&bytes);
    *ret = plain;
    return e;
}

const char *sc_wire_case_name(const ProtobufCMessage *m, unsigned which) {
    const ProtobufCFieldDescriptor *f = protobuf_c_message_descriptor_get_field(m->descriptor, which);
    return f ? f->name : NULL;
}

/* ---- packing ---- */

void sc_wire_pack(struct sc_buf *out, const ProtobufCMessage *m) {
    unsigned char *to = sc_buf_reserve(out, protobuf_c_message_get_packed_size(m));
    if (to)
        out->n += protobuf_c_message_pack(m, to);
}

void sc_wire_put_header(struct sc_buf *out, uint32_t field, size_t n) {
    sc_put_varint(out, (uint64_t)field << 3 | PROTOBUF_C_WIRE_TYPE_LENGTH_PREFIXED);
    sc_put_varint(out, n);
}

void sc_wire_put_field(struct sc_buf *out, uint32_t field, struct sc_str value) {
    sc_wire_put_header(out, field, value.n);
    sc_put_bytes(out, value.p, value.n);
}

char *sc_wire_text(struct sc_arena *a, struct sc_str s) {
    struct sc_buf repaired = {0};
    if (sc_utf8_is_valid(s))
        return sc_arena_strndup(a, s.p, s.n);
    sc_utf8_repair(&repaired, s);
    char *copy = repaired.failed ? NULL : sc_arena_strndup(a, (const char *)repaired.p, repaired.n);
    sc_buf_free(&repaired);
    return copy;
}

char *sc_wire_shortened(struct sc_arena *a, struct sc_str s, size_t most) {
    if (s.n <= most)
        return sc_wire_text(a, s);
    s.n = most;
    s.n -= sc_utf8_incomplete_tail(s);
    char *start = sc_wire_text(a, s);
    return start ? sc_arena_printf(a, "%s...", start) : NULL;
}

void *sc_wire_new(struct sc_arena *a, const ProtobufCMessageDescriptor *type) {
    void *m = sc_arena_alloc(a, type->sizeof_message);
    if (m)
        protobuf_c_message_init(type, m);
    return m;
}
