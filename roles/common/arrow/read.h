/* Private: the reader's fields, which last as long as the stream, and its arrays, which last for one message. */
#ifndef SC_ARROW_READ_H
#define SC_ARROW_READ_H

#include "base/map.h"
#include "base/vec.h"
#include "flat.h"
#include "format.h"
#include "ipc.h"
#include "roles/common/column/build.h"

/* Which buffers an array has after its validity bitmap. */
enum sc_ipc_layout {
    LAYOUT_NULL,       /* none, nor the bitmap */
    LAYOUT_BITS,       /* values */
    LAYOUT_FIXED,      /* values of `width` bytes */
    LAYOUT_BYTES,      /* offsets of `width` bytes, values */
    LAYOUT_VIEWS,      /* 16-byte views, any number of heaps */
    LAYOUT_LIST,       /* offsets of `width` bytes */
    LAYOUT_LIST_VIEW,  /* offsets and sizes of `width` bytes */
    LAYOUT_FIXED_LIST, /* none; lists have `width` elements */
    LAYOUT_STRUCT,     /* none */
};

struct sc_ipc_input {
    struct sc_field field;
    uint8_t kind;   /* enum ipc_type */
    uint8_t layout; /* enum sc_ipc_layout */
    bool is_unsigned;
    uint32_t width;
    int64_t multiplier, divisor; /* from the unit of a date or time to the engine's */
    uint32_t n_children;
    struct sc_ipc_input *children;
    struct sc_ipc_dictionary *dictionary; /* its values are indexes into this; NULL: they are not */
};

/* Its buffers are long enough for `length` values, and its offsets lie within its values or child. */
struct sc_ipc_array {
    const struct sc_ipc_input *input;
    uint32_t length;
    const unsigned char *validity; /* NULL: no nulls */
    const unsigned char *offsets;
    struct sc_str values; /* of a list view, the sizes */
    uint32_t n_heaps;
    struct sc_str *heaps;
    struct sc_ipc_array *children;
};

struct sc_ipc_dictionary_part {
    uint64_t first; /* index */
    struct sc_ipc_array array;
};

struct sc_ipc_dictionary {
    int64_t id;
    struct sc_ipc_input values;
    struct sc_arena *mem; /* of the parts */
    uint64_t length;
    SC_VEC(struct sc_ipc_dictionary_part) parts; /* the first batch and its deltas */
};

struct sc_error *sc_ipc_invalid(const char *reason);
/* The same about one field. */
struct sc_error *sc_ipc_invalid_in(const struct sc_ipc_input *in, const char *reason);

/* read_schema.c: `root` becomes a struct of the columns, in `a`; `dictionaries` are keyed by the bytes of their ID. */
struct sc_error *sc_ipc_read_schema(struct sc_arena *a, struct sc_flat *f, size_t schema, struct sc_ipc_input *root,
                                    struct sc_map *dictionaries);

/* read_values.c: appends n values from `from`, which must exist. Long strings refer to the array's buffers. Views and
 * dictionaries let a few bytes stand for any number of values, so each value, nested ones too, takes one of *budget. */
struct sc_error *sc_ipc_read_values(const struct sc_ipc_array *x, uint32_t from, uint32_t n, struct sc_build *b,
                                    uint64_t *budget);
/* The bytes of a string or binary value; false: a view is out of bounds. */
bool sc_ipc_bytes_at(const struct sc_ipc_array *x, uint32_t i, struct sc_str *ret);

static inline bool sc_ipc_is_null(const struct sc_ipc_array *x, uint32_t i) {
    return x->validity && !(x->validity[i / 8] >> i % 8 & 1);
}

/* Element i of an unaligned buffer of offsets or sizes. A negative one becomes too large to be in bounds. */
static inline uint64_t sc_ipc_offset_at(const void *buffer, uint32_t width, uint32_t i) {
    int32_t narrow;
    uint64_t wide;
    if (width == sizeof wide) {
        memcpy(&wide, (const char *)buffer + i * sizeof wide, sizeof wide);
        return wide;
    }
    memcpy(&narrow, (const char *)buffer + i * sizeof narrow, sizeof narrow);
    return (uint64_t)(int64_t)narrow;
}

#endif
