/* Records: what the engine tells Python workers. A record is a sequence of fields, each a key and a value with a
 * little-endian u32 length before both. Keys may repeat, a value may be a record, and records concatenate. Numbers are
 * decimal text. Failures stay in the buffer. */
#ifndef SC_PLAN_RECORD_H
#define SC_PLAN_RECORD_H

#include "base/arena.h"
#include "base/buf.h"
#include "base/error.h"

static inline void sc_record_put(struct sc_buf *b, const char *key, struct sc_str value) {
    b->failed |= value.n > UINT32_MAX;
    sc_put_u32(b, (uint32_t)strlen(key));
    sc_put_bytes(b, key, strlen(key));
    sc_put_u32(b, (uint32_t)value.n);
    sc_put_bytes(b, value.p, value.n);
}

static inline void sc_record_put_number(struct sc_buf *b, const char *key, int64_t value) {
    sc_record_put(b, key, sc_str_c(SC_F("%" PRId64, value)));
}

/* Adds the bytes of `value` as a field, and frees them. */
static inline void sc_record_move(struct sc_buf *b, const char *key, struct sc_buf *value) {
    sc_record_put(b, key, (struct sc_str){(const char *)value->p, value->n});
    b->failed |= value->failed;
    sc_buf_free(value);
}

/* Moves the finished record into `a`, and frees the buffer. */
static inline struct sc_error *sc_record_end(struct sc_buf *b, struct sc_arena *a, struct sc_str *ret) {
    *ret = b->failed ? (struct sc_str){0} : sc_arena_str(a, (struct sc_str){(const char *)b->p, b->n});
    sc_buf_free(b);
    return ret->p ? NULL : sc_error_no_memory();
}

/* Replaces *record by a copy in `a` with one more field. */
static inline struct sc_error *sc_record_append(struct sc_arena *a, struct sc_str *record, const char *key,
                                                struct sc_str value) {
    struct sc_buf b = {0};
    sc_put_bytes(&b, record->p, record->n);
    sc_record_put(&b, key, value);
    return sc_record_end(&b, a, record);
}

/* Cuts the first field off *record, which may be untrusted. False at its end, or if the rest is not a field. */
static inline bool sc_record_next(struct sc_str *record, struct sc_str *ret_key, struct sc_str *ret_value) {
    struct sc_str *parts[] = {ret_key, ret_value};
    size_t at = 0;
    for (size_t i = 0; i < SC_COUNTOF(parts); i++) {
        uint32_t n;
        if (record->n - at < sizeof n)
            return false;
        memcpy(&n, record->p + at, sizeof n);
        at += sizeof n;
        if (record->n - at < n)
            return false;
        *parts[i] = (struct sc_str){record->p + at, n};
        at += n;
    }
    *record = sc_str_sub(*record, at, record->n);
    return true;
}

/* Finds the next field with that key, and moves *record past it. False at the end, or where it is corrupt. */
static inline bool sc_record_find(struct sc_str *record, const char *key, struct sc_str *ret) {
    for (struct sc_str found; sc_record_next(record, &found, ret);)
        if (sc_str_eqc(found, key))
            return true;
    return false;
}

/* Of the first field with that key; 0 if there is none. */
static inline int64_t sc_record_number(struct sc_str record, const char *key) {
    struct sc_str value;
    return sc_record_find(&record, key, &value) ? strtoll(SC_F(SC_STR_FMT, SC_STR_ARG(value)), NULL, 10) : 0;
}

#define SC_JAVA_OPTIONS "java options" /* the field by which a job's record asks for a JVM */

static inline bool sc_is_java_job(struct sc_str record) {
    struct sc_str options;
    return sc_record_find(&record, SC_JAVA_OPTIONS, &options);
}

#endif
