/* SQL types. Immutable; an atomic type without parameters is a static constant (sc_type_of), all others live in the
 * arena of whoever made them. Compare with sc_type_eq, never by address. Any thread. */
#ifndef SC_COLUMN_TYPE_H
#define SC_COLUMN_TYPE_H

#include "base/error.h"

typedef __int128 sc_i128;

enum sc_type_id {
#define SC_TYPE(id, name, phys, children) SC_T_##id,
#include "types.def"
#undef SC_TYPE
    SC_T_COUNT
};

/* A string or binary value: 16 bytes. Up to 12 bytes lie in the value itself; longer ones are a prefix and a pointer
 * to bytes that live as long as the vector (see vector.h). Unused inline bytes are zero, so that two short strings are
 * equal exactly when their 16 bytes are. */
struct sc_strv {
    uint32_t n; /* bytes */
    char prefix[4];
    union {
        const char *ptr;
        char rest[8];
    };
};
#define SC_STRV_INLINE 12u

struct sc_interval {
    int32_t months, days;
    int64_t micros;
};

struct sc_listv {
    uint32_t off, n; /* rows of the child vector */
};

enum sc_phys {
#define SC_PHYS(id, ctype, bytes) SC_P_##id,
#include "phys.def"
#undef SC_PHYS
    SC_P_COUNT
};
#define SC_PHYS(id, ctype, bytes) _Static_assert((bytes) == 0 || sizeof(ctype) == (bytes), #id);
#include "phys.def"
#undef SC_PHYS

struct sc_type;

struct sc_field {
    struct sc_str name;
    const struct sc_type *type;
    bool nullable;
    struct sc_str comment; /* of a struct's field; .n 0: none. No part of the type: types that differ in it alone are equal */
    struct sc_str metadata; /* a JSON object without the comment, as clients attach it; .n 0: none. No part of the type either */
};

struct sc_type {
    uint8_t id;         /* enum sc_type_id */
    uint8_t precision;  /* DECIMAL 1..38; TIME 0..9 */
    uint8_t scale;      /* DECIMAL 0..38 */
    uint8_t from, to;   /* INTERVAL_YM, INTERVAL_DT: first and last unit, 0 = year, 1 = month; 0 = day … 3 = second */
    uint16_t collation; /* STRING, CHAR, VARCHAR: 0 is UTF8_BINARY */
    uint32_t length;    /* CHAR, VARCHAR: characters; GEOMETRY, GEOGRAPHY: the reference system (SRID), or SC_SRID_ANY */
    uint32_t n_fields;  /* ARRAY 1 (element), MAP 2 (key, value), STRUCT any */
    const struct sc_field *fields;
    /* The user-defined type that this one stores: Spark's JSON object for it, without "sqlType"; .n 0: none. Only clients
     * and file footers look at it, and types that differ in it alone are equal. */
    struct sc_str udt;
};

/* A row type: what every plan node puts out. */
struct sc_schema {
    uint32_t n;
    struct sc_field *fields;
};

#define SC_DECIMAL_MAX 38
#define SC_TYPE_DEPTH_MAX 64u
#define SC_SRID_ANY UINT32_MAX /* each value has its own */

/* The constant for an id; for a parameterised type the one with Spark's defaults (decimal(10,0), timestamp, …). */
const struct sc_type *sc_type_of(enum sc_type_id id);
/* NULL when memory is exhausted. precision 1..38, scale 0..precision. */
const struct sc_type *sc_type_decimal(struct sc_arena *a, unsigned precision, unsigned scale);
bool sc_type_eq(const struct sc_type *a, const struct sc_type *b); /* names of struct fields count, nullability does not */
/* The physical type that a column of this type has unless a plan says otherwise. */
enum sc_phys sc_phys_of(const struct sc_type *t);
uint32_t sc_phys_size(enum sc_phys p); /* bytes */
/* As DDL and DESCRIBE print it: "decimal(15,2)", "array<struct<a:int>>"; names of fields as they are. In `a`; NULL when memory is exhausted. */
const char *sc_type_name(struct sc_arena *a, const struct sc_type *t);
/* As error messages print it: "DECIMAL(15,2)", "ARRAY<INT>". */
const char *sc_type_sql(struct sc_arena *a, const struct sc_type *t);
/* A deep copy into `a`; NULL when memory is exhausted. */
const struct sc_type *sc_type_copy(struct sc_arena *a, const struct sc_type *t);

struct sc_buf;
struct sc_reader;
/* An error if t has more than SC_TYPE_DEPTH_MAX levels. */
struct sc_error *sc_type_check_depth(const struct sc_type *t);

/* Binary form, used by plans, blocks and files of our own. Reading bounds the depth likewise. */
void sc_type_encode(struct sc_buf *b, const struct sc_type *t);
const struct sc_type *sc_type_decode(struct sc_arena *a, struct sc_reader *r); /* NULL: r->failed, or out of memory */
void sc_schema_encode(struct sc_buf *b, const struct sc_schema *s);
bool sc_schema_decode(struct sc_arena *a, struct sc_reader *r, struct sc_schema *ret);

static inline bool sc_type_is_integral(const struct sc_type *t) { return t->id >= SC_T_BYTE && t->id <= SC_T_LONG; }
static inline bool sc_type_is_numeric(const struct sc_type *t) { return t->id >= SC_T_BYTE && t->id <= SC_T_DECIMAL; }
/* Is it one of this id, or has it one inside? */
static inline bool sc_type_has(const struct sc_type *t, enum sc_type_id id) {
    bool any = t->id == id;
    for (uint32_t i = 0; i < t->n_fields && !any; i++) any = sc_type_has(t->fields[i].type, id);
    return any;
}
static inline bool sc_type_has_length(const struct sc_type *t) { return sc_type_has(t, SC_T_CHAR) || sc_type_has(t, SC_T_VARCHAR); }
static inline bool sc_type_is_floating(const struct sc_type *t) { return t->id == SC_T_FLOAT || t->id == SC_T_DOUBLE; }
static inline bool sc_type_is_timestamp(const struct sc_type *t) { return t->id == SC_T_TIMESTAMP || t->id == SC_T_TIMESTAMP_NTZ; }
static inline bool sc_type_is_ansi_interval(const struct sc_type *t) { return t->id == SC_T_INTERVAL_YM || t->id == SC_T_INTERVAL_DT; }
static inline bool sc_type_is_geo(const struct sc_type *t) { return t->id == SC_T_GEOMETRY || t->id == SC_T_GEOGRAPHY; }
static inline bool sc_type_is_string(const struct sc_type *t) { return t->id >= SC_T_STRING && t->id <= SC_T_VARCHAR; }

static inline const char *sc_strv_ptr(const struct sc_strv *s) { return s->n <= SC_STRV_INLINE ? s->prefix : s->ptr; }
static inline struct sc_str sc_strv_str(const struct sc_strv *s) { return (struct sc_str){sc_strv_ptr(s), s->n}; }
/* Refers to p when it is longer than SC_STRV_INLINE: p must then outlive the value. Overlapping loads take the place of a copy of n bytes,
 * which would cost a call and a stalled load. Little-endian. */
static inline struct sc_strv sc_strv_make(const char *p, uint32_t n) {
    uint32_t prefix = 0, last;
    uint64_t rest = 0;
    if (n >= 4) memcpy(&prefix, p, 4);
    if (n > SC_STRV_INLINE) {
        rest = (uintptr_t)p;
    } else if (n >= 4) {
        uint32_t second;
        memcpy(&second, p + SC_MIN(n - 4, 4u), 4);
        memcpy(&last, p + n - 4, 4);
        rest = n >= 8 ? second | (uint64_t)last << 8 * (n - 8) : (uint64_t)last >> 8 * (8 - n);
    } else if (n) {
        prefix = (uint32_t)(uint8_t)p[0] | (uint32_t)(uint8_t)p[n / 2] << 8 * (n / 2) | (uint32_t)(uint8_t)p[n - 1] << 8 * (n - 1);
    }
    struct sc_strv s = {.n = n};
    memcpy(s.prefix, &prefix, 4);
    memcpy(s.rest, &rest, 8);
    return s;
}
/* By bytes. Unused ones are zero, so whole words decide unless they are equal. */
static inline bool sc_strv_less(const struct sc_strv *a, const struct sc_strv *b) {
    uint32_t p, q;
    uint64_t x, y;
    memcpy(&p, a->prefix, 4);
    memcpy(&q, b->prefix, 4);
    p = __builtin_bswap32(p), q = __builtin_bswap32(q);
    if (a->n > SC_STRV_INLINE || b->n > SC_STRV_INLINE) return p != q ? p < q : sc_str_cmp(sc_strv_str(a), sc_strv_str(b)) < 0;
    memcpy(&x, &a->ptr, 8);
    memcpy(&y, &b->ptr, 8);
    x = __builtin_bswap64(x), y = __builtin_bswap64(y);
    return (p < q) | ((p == q) & ((x < y) | ((x == y) & (a->n < b->n))));
}
static inline bool sc_strv_eq(const struct sc_strv *a, const struct sc_strv *b) {
    uint64_t x, y;
    memcpy(&x, a, 8); /* length and prefix */
    memcpy(&y, b, 8);
    if (x != y) return false;
    if (a->n > SC_STRV_INLINE) return a->ptr == b->ptr || memcmp(a->ptr, b->ptr, a->n) == 0;
    memcpy(&x, a->rest, 8);
    memcpy(&y, b->rest, 8);
    return x == y;
}

#endif
