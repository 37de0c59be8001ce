/* Writing Thrift's compact protocol: the counterpart of thrift.h, which describes it. A struct is written field by field in rising
 * order, each call told by `last` which field came before:
 *
 *     int last = 0;
 *     sc_thrift_put_int(b, &last, 1, SC_THRIFT_I32, x);
 *     int in = sc_thrift_put_struct(b, &last, 2);       // a struct within: its own `last`, ended by sc_thrift_put_end
 *     …
 *     sc_thrift_put_end(b); */
#ifndef SC_PARQUET_THRIFT_OUT_H
#define SC_PARQUET_THRIFT_OUT_H

#include "thrift.h"

static inline void sc_thrift_put_head(struct sc_buf *b, int *last, int id, int type) {
    int step = id - *last;
    if (step > 0 && step < 16) {
        sc_put_u8(b, (uint8_t)(step << 4 | type));
    } else {
        sc_put_u8(b, (uint8_t)type);
        sc_put_svarint(b, id);
    }
    *last = id;
}

/* type: SC_THRIFT_I16 … I64; I8 for a byte. */
static inline void sc_thrift_put_int(struct sc_buf *b, int *last, int id, int type, int64_t v) {
    sc_thrift_put_head(b, last, id, type);
    if (type == SC_THRIFT_I8) sc_put_u8(b, (uint8_t)v);
    else sc_put_svarint(b, v);
}

static inline void sc_thrift_put_bool(struct sc_buf *b, int *last, int id, bool v) { sc_thrift_put_head(b, last, id, v ? SC_THRIFT_TRUE : SC_THRIFT_FALSE); }

static inline void sc_thrift_put_binary(struct sc_buf *b, int *last, int id, struct sc_str s) {
    sc_thrift_put_head(b, last, id, SC_THRIFT_BINARY);
    sc_put_str(b, s);
}

/* The `last` of the struct that begins. */
static inline int sc_thrift_put_struct(struct sc_buf *b, int *last, int id) {
    sc_thrift_put_head(b, last, id, SC_THRIFT_STRUCT);
    return 0;
}
static inline void sc_thrift_put_end(struct sc_buf *b) { sc_put_u8(b, 0); }

/* n elements of that type follow, without heads. */
static inline void sc_thrift_put_list(struct sc_buf *b, int *last, int id, int type, size_t n) {
    sc_thrift_put_head(b, last, id, SC_THRIFT_LIST);
    if (n < 15) {
        sc_put_u8(b, (uint8_t)(n << 4 | (unsigned)type));
    } else {
        sc_put_u8(b, (uint8_t)(0xf0 | type));
        sc_put_varint(b, n);
    }
}

/* An empty struct as member `id` of a union, which is how flags without a value are written. */
static inline void sc_thrift_put_union(struct sc_buf *b, int id) {
    int last = 0;
    sc_thrift_put_struct(b, &last, id);
    sc_thrift_put_end(b);
    sc_thrift_put_end(b);
}

#endif
