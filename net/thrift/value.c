#include "value.h"

#define VERSION_1 0x80010000u
#define VERSION_MASK 0xffff0000u

/* 0: it varies, or there is no such type. */
static size_t width_of(enum sc_thrift_type type) {
    static const uint8_t widths[] = {
        [SC_TTYPE_BOOL] = 1, [SC_TTYPE_BYTE] = 1, [SC_TTYPE_DOUBLE] = 8, [SC_TTYPE_I16] = 2,
        [SC_TTYPE_I32] = 4,  [SC_TTYPE_I64] = 8,  [SC_TTYPE_UUID] = 16};
    return (size_t)type < SC_COUNTOF(widths) ? widths[type] : 0;
}

static uint64_t big_endian(const char *p, size_t n) {
    uint64_t value = 0;
    for (size_t i = 0; i < n; i++)
        value = value << 8 | (unsigned char)p[i];
    return value;
}

/* ---- checking ---- */

static struct sc_error *malformed(const struct sc_thrift_input *in, const char *reason) {
    return SC_ERR(PROTOCOL, {"peer", in->peer}, {"reason", reason});
}

static struct sc_error *skip(struct sc_thrift_input *in, size_t n) {
    while (in->bytes.n - in->at < n)
        SC_TRY(in->extend ? in->extend(in) : malformed(in, "it is truncated"));
    in->at += n;
    return NULL;
}

static struct sc_error *take(struct sc_thrift_input *in, size_t n, uint32_t *ret) {
    SC_TRY(skip(in, n));
    *ret = (uint32_t)big_endian(in->bytes.p + in->at - n, n);
    return NULL;
}

static struct sc_error *take_size(struct sc_thrift_input *in, uint32_t *ret) {
    SC_TRY(take(in, sizeof *ret, ret));
    return *ret > SC_THRIFT_MESSAGE_BYTES_MAX ? malformed(in, "it has a size below zero or above 1 GiB") : NULL;
}

static struct sc_error *scan(struct sc_thrift_input *in, enum sc_thrift_type type, unsigned depth);

static struct sc_error *scan_struct(struct sc_thrift_input *in, unsigned depth) {
    for (;;) {
        uint32_t type;
        SC_TRY(take(in, 1, &type));
        if (type == SC_TTYPE_STOP)
            return NULL;
        SC_TRY(skip(in, sizeof(int16_t)));
        SC_TRY(scan(in, (enum sc_thrift_type)type, depth));
    }
}

/* Every element has a byte, so a count costs no more than the bytes that follow it. */
static struct sc_error *scan_container(struct sc_thrift_input *in, size_t n_types, unsigned depth) {
    uint32_t types[2], n;
    for (size_t i = 0; i < n_types; i++)
        SC_TRY(take(in, 1, &types[i]));
    SC_TRY(take_size(in, &n));
    for (; n; n--)
        for (size_t i = 0; i < n_types; i++)
            SC_TRY(scan(in, (enum sc_thrift_type)types[i], depth));
    return NULL;
}

static struct sc_error *scan(struct sc_thrift_input *in, enum sc_thrift_type type, unsigned depth) {
    uint32_t n;
    if (depth > SC_THRIFT_DEPTH_MAX)
        return malformed(in, "it is nested too deeply");
    switch (type) {
    case SC_TTYPE_STRING:
        SC_TRY(take_size(in, &n));
        return skip(in, n);
    case SC_TTYPE_STRUCT:
        return scan_struct(in, depth + 1);
    case SC_TTYPE_MAP:
        return scan_container(in, 2, depth + 1);
    case SC_TTYPE_SET:
    case SC_TTYPE_LIST:
        return scan_container(in, 1, depth + 1);
    default:
        return width_of(type) ? skip(in, width_of(type)) : malformed(in, "it has a value of an unknown type");
    }
}

struct sc_error *sc_thrift_scan(struct sc_thrift_input *in, enum sc_thrift_type type) {
    return scan(in, type, 0);
}

struct sc_error *sc_thrift_scan_message(struct sc_thrift_input *in, struct sc_thrift_message *ret) {
    uint32_t version, method_bytes, sequence;
    SC_TRY(take(in, sizeof version, &version));
    if ((version & VERSION_MASK) != VERSION_1)
        return malformed(in, "it is not Thrift's binary protocol; check the port");
    SC_TRY(take_size(in, &method_bytes));
    const size_t method = in->at;
    SC_TRY(skip(in, method_bytes));
    SC_TRY(take(in, sizeof sequence, &sequence));
    const size_t body = in->at;
    SC_TRY(sc_thrift_scan(in, SC_TTYPE_STRUCT));
    *ret = (struct sc_thrift_message){(enum sc_thrift_message_kind)(version & UINT8_MAX),
                                      sc_str_sub(in->bytes, method, method + method_bytes),
                                      (int32_t)sequence,
                                      {SC_TTYPE_STRUCT, sc_str_sub(in->bytes, body, in->at)}};
    return NULL;
}

/* ---- reading ---- */

static struct sc_thrift_value cut(struct sc_str *rest, enum sc_thrift_type type) {
    struct sc_thrift_input in = {*rest, .peer = ""};
    struct sc_error *e = sc_thrift_scan(&in, type);
    const struct sc_thrift_value value = {e ? SC_TTYPE_STOP : type, sc_str_sub(*rest, 0, in.at)};
    sc_error_free(e);
    *rest = sc_str_sub(*rest, in.at, rest->n);
    return value;
}

struct sc_thrift_items sc_thrift_items(struct sc_thrift_value container) {
    const size_t n_types = container.type == SC_TTYPE_MAP ? 2 : 1;
    const char *p = container.bytes.p;
    if (container.type != SC_TTYPE_MAP && container.type != SC_TTYPE_SET && container.type != SC_TTYPE_LIST)
        return (struct sc_thrift_items){0};
    return (struct sc_thrift_items){sc_str_sub(container.bytes, n_types + sizeof(int32_t), container.bytes.n),
                                    {(unsigned char)p[0], (unsigned char)p[n_types - 1]},
                                    big_endian(p + n_types, sizeof(int32_t)) * n_types};
}

bool sc_thrift_next_item(struct sc_thrift_items *items, struct sc_thrift_value *ret) {
    if (!items->left)
        return false;
    *ret = cut(&items->rest, items->types[items->left-- % 2]);
    return true;
}

bool sc_thrift_next_field(struct sc_thrift_value *fields, int16_t *ret_id, struct sc_thrift_value *ret) {
    const char *p = fields->bytes.p;
    if (fields->type != SC_TTYPE_STRUCT || *p == SC_TTYPE_STOP)
        return false;
    *ret_id = (int16_t)big_endian(p + 1, sizeof *ret_id);
    fields->bytes = sc_str_sub(fields->bytes, 1 + sizeof *ret_id, fields->bytes.n);
    *ret = cut(&fields->bytes, (unsigned char)*p);
    return true;
}

struct sc_thrift_value sc_thrift_get(struct sc_thrift_value fields, int16_t id) {
    struct sc_thrift_value value;
    for (int16_t found; sc_thrift_next_field(&fields, &found, &value);)
        if (found == id)
            return value;
    return (struct sc_thrift_value){0};
}

struct sc_str sc_thrift_string(struct sc_thrift_value value) {
    return value.type == SC_TTYPE_STRING ? sc_str_sub(value.bytes, sizeof(int32_t), value.bytes.n) : (struct sc_str){0};
}

int64_t sc_thrift_integer(struct sc_thrift_value value) {
    const size_t width = width_of(value.type);
    if (!width || value.type == SC_TTYPE_DOUBLE || value.type == SC_TTYPE_UUID)
        return 0;
    const uint64_t sign = (uint64_t)1 << (8 * width - 1);
    return (int64_t)((big_endian(value.bytes.p, width) ^ sign) - sign);
}

/* ---- writing ---- */

static void put_big_endian(struct sc_buf *b, uint64_t value, size_t n) {
    while (n--)
        sc_put_u8(b, (uint8_t)(value >> 8 * n));
}

static void put_size(struct sc_buf *b, size_t n) {
    b->failed |= n > INT32_MAX;
    put_big_endian(b, n, sizeof(int32_t));
}

static void put_field_header(struct sc_buf *b, int16_t id, enum sc_thrift_type type) {
    sc_put_u8(b, (uint8_t)type);
    put_big_endian(b, (uint16_t)id, sizeof id);
}

static void begin(struct sc_buf *b, int16_t id, enum sc_thrift_type type) {
    if (id != SC_THRIFT_ELEMENT)
        put_field_header(b, id, type);
}

void sc_thrift_put_message_header(struct sc_buf *b, enum sc_thrift_message_kind kind, const char *method,
                                  int32_t sequence) {
    put_big_endian(b, VERSION_1 | kind, sizeof(uint32_t));
    sc_thrift_put_string(b, SC_THRIFT_ELEMENT, sc_str_c(method));
    sc_thrift_put_integer(b, SC_THRIFT_ELEMENT, SC_TTYPE_I32, sequence);
}

void sc_thrift_put_integer(struct sc_buf *b, int16_t id, enum sc_thrift_type type, int64_t value) {
    begin(b, id, type);
    put_big_endian(b, (uint64_t)value, SC_MIN(width_of(type), sizeof value));
}

void sc_thrift_put_string(struct sc_buf *b, int16_t id, struct sc_str text) {
    begin(b, id, SC_TTYPE_STRING);
    put_size(b, text.n);
    sc_put_bytes(b, text.p, text.n);
}

void sc_thrift_begin_struct(struct sc_buf *b, int16_t id) {
    begin(b, id, SC_TTYPE_STRUCT);
}

void sc_thrift_end_struct(struct sc_buf *b) {
    sc_put_u8(b, SC_TTYPE_STOP);
}

void sc_thrift_begin_list(struct sc_buf *b, int16_t id, enum sc_thrift_type element, size_t n) {
    begin(b, id, SC_TTYPE_LIST);
    sc_put_u8(b, (uint8_t)element);
    put_size(b, n);
}

void sc_thrift_begin_map(struct sc_buf *b, int16_t id, enum sc_thrift_type key, enum sc_thrift_type value, size_t n) {
    begin(b, id, SC_TTYPE_MAP);
    sc_put_u8(b, (uint8_t)key);
    sc_put_u8(b, (uint8_t)value);
    put_size(b, n);
}

void sc_thrift_begin_string_map(struct sc_buf *b, int16_t id, size_t n) {
    sc_thrift_begin_map(b, id, SC_TTYPE_STRING, SC_TTYPE_STRING, n);
}

static void put_header_for(struct sc_buf *b, enum sc_thrift_message_kind kind, const struct sc_thrift_message *call) {
    sc_thrift_put_message_header(b, kind, call->method.n ? SC_F(SC_STR_FMT, SC_STR_ARG(call->method)) : "",
                                 call->sequence);
}

void sc_thrift_begin_reply(struct sc_buf *b, const struct sc_thrift_message *call) {
    put_header_for(b, SC_THRIFT_REPLY, call);
    put_field_header(b, 0, SC_TTYPE_STRUCT);
}

void sc_thrift_put_exception(struct sc_buf *b, const struct sc_thrift_message *call, enum sc_thrift_fault fault,
                             const char *text) {
    put_header_for(b, SC_THRIFT_EXCEPTION, call);
    sc_thrift_put_string(b, 1, sc_str_c(text));
    sc_thrift_put_integer(b, 2, SC_TTYPE_I32, fault);
    sc_thrift_end_struct(b);
}

void sc_thrift_put_other_fields(struct sc_buf *b, struct sc_thrift_value fields, uint64_t written) {
    struct sc_thrift_value value;
    for (int16_t id; sc_thrift_next_field(&fields, &id, &value);) {
        if (id >= 0 && id < 64 && written >> id & 1)
            continue;
        put_field_header(b, id, value.type);
        sc_put_bytes(b, value.bytes.p, value.bytes.n);
    }
}
