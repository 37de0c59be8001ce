/* The one error value.
 *
 * A function that can fail returns `struct sc_error *`: NULL is success, anything else is an error that the receiver
 * owns and must return, keep or free. It carries the error class (one row of errors.def: name, SQLSTATE, message
 * template), named parameters, the place in the query and an optional cause, and travels whole across threads, RPC
 * and client protocols. Library code never logs and never exits.
 *
 *     struct sc_error *f(const char *path) {
 *         SC_TRY(g(path));                                     // passes an error on
 *         if (bad) return SC_ERR(FILE_CORRUPT, {"path", path}, {"offset", SC_F("%" PRIu64, off)}, {"reason", "…"});
 *         return NULL;
 *     }
 *
 * Thread-safe: an error is owned by one holder at a time. */
#ifndef SC_BASE_ERROR_H
#define SC_BASE_ERROR_H

#include <inttypes.h>

#include "base/arena.h"
#include "error_ids.h"

/* SC_E_<id> for each row of errors.def. The values are not consecutive (packaging/row_ids.py), and are never stored or sent. */
enum sc_error_class { SC_E_NONE, SC_E_ID_MAX = INT32_MAX };

struct sc_error_info {
    enum sc_error_class cls;
    const char *name;     /* Spark's spelling, a sub-condition after a dot */
    const char *sqlstate; /* five characters */
    const char *text;     /* our own words; <param> is replaced */
};

struct sc_param {
    const char *name, *value;
};

/* Half-open byte range in the statement's text; line and column are counted from 1 and 0 as Spark does. */
struct sc_error_place {
    bool set;
    uint32_t start, stop, line, column;
};

struct sc_error {
    enum sc_error_class cls;
    uint32_t n_params;
    struct sc_param *params;
    struct sc_error_place at;
    const char *query; /* the statement's text, set where it is known; may be NULL */
    struct sc_error *cause;
    struct sc_arena mem; /* everything above but `cause` */
    bool fixed;          /* the shared out-of-memory value: never written, never freed */
};

#define SC_TRY(call)                                   \
    do {                                               \
        struct sc_error *sc_try_e_ = (call);           \
        if (SC_UNLIKELY(sc_try_e_ != NULL)) return sc_try_e_; \
    } while (0)

/* Returns an out-of-memory error from the enclosing function when an allocation gave NULL. */
#define SC_TRY_ALLOC(ptr)                                            \
    do {                                                             \
        if (SC_UNLIKELY((ptr) == NULL)) return sc_error_no_memory(); \
    } while (0)

#define SC_ERR(cls, ...)                                                        \
    sc_error_new(SC_E_##cls, (const struct sc_param[]){__VA_ARGS__},            \
                 sizeof((const struct sc_param[]){__VA_ARGS__}) / sizeof(struct sc_param))

/* Never NULL: a value that is not a class returns INTERNAL_ERROR's. */
const struct sc_error_info *sc_error_class_info(enum sc_error_class cls);
/* The first class with this name and, unless `text` is NULL, this message template; SC_E_NONE if there is none. */
enum sc_error_class sc_error_class_find(const char *name, const char *text);

static inline SC_NODISCARD struct sc_error *sc_error_no_memory(void) {
    static struct sc_error e = {.cls = SC_E_OUT_OF_MEMORY, .fixed = true};
    return &e;
}

/* Copies the parameters. Never NULL. */
static inline SC_NODISCARD struct sc_error *sc_error_new(enum sc_error_class cls, const struct sc_param *params,
                                                         size_t n) {
    struct sc_error *e = calloc(1, sizeof *e);
    if (!e) return sc_error_no_memory();
    e->cls = cls;
    e->params = SC_NEW_N(&e->mem, struct sc_param, n);
    if (!e->params) {
        free(e);
        return sc_error_no_memory();
    }
    for (size_t i = 0; i < n; i++) {
        if (!params[i].name) continue;
        char *name = sc_arena_strdup(&e->mem, params[i].name);
        char *value = sc_arena_strdup(&e->mem, params[i].value ? params[i].value : "");
        if (!name || !value) break;
        e->params[e->n_params++] = (struct sc_param){name, value};
    }
    return e;
}

static inline void sc_error_free(struct sc_error *e) {
    while (e && !e->fixed) {
        struct sc_error *cause = e->cause;
        sc_arena_free(&e->mem);
        free(e);
        e = cause;
    }
}

/* Sets the place unless a deeper call knew it better. Returns e. */
static inline SC_NODISCARD struct sc_error *sc_error_at(struct sc_error *e, struct sc_error_place at) {
    if (e && !e->fixed && !e->at.set) {
        e->at = at;
        e->at.set = true;
    }
    return e;
}

/* Takes ownership of both; returns e. */
static inline SC_NODISCARD struct sc_error *sc_error_because(struct sc_error *e, struct sc_error *cause) {
    if (!e || e->fixed || e->cause)
        sc_error_free(cause);
    else
        e->cause = cause;
    return e;
}

static inline const char *sc_error_name(const struct sc_error *e) { return sc_error_class_info(e->cls)->name; }
static inline const char *sc_error_sqlstate(const struct sc_error *e) { return sc_error_class_info(e->cls)->sqlstate; }

static inline const char *sc_error_param(const struct sc_error *e, struct sc_str name) {
    for (uint32_t i = 0; i < e->n_params; i++)
        if (sc_str_eqc(name, e->params[i].name)) return e->params[i].value;
    return NULL;
}

/* The message with its parameters filled in, as snprintf: returns the length it would have, writes at most cap bytes. */
static inline size_t sc_error_message(const struct sc_error *e, char *buf, size_t cap) {
    size_t n = 0;
    const char *t = sc_error_class_info(e->cls)->text;
#define SC_PUT_(ptr, len)                                          \
    do {                                                           \
        for (size_t i_ = 0; i_ < (len); i_++, n++)                 \
            if (n + 1 < cap) buf[n] = (ptr)[i_];                   \
    } while (0)
    while (*t) {
        const char *end = *t == '<' ? strchr(t, '>') : NULL;
        const char *v = end ? sc_error_param(e, (struct sc_str){t + 1, (size_t)(end - t - 1)}) : NULL;
        if (v) {
            SC_PUT_(v, strlen(v));
            t = end + 1;
        } else {
            SC_PUT_(t, (size_t)1);
            t++;
        }
    }
#undef SC_PUT_
    if (cap) buf[SC_MIN(n, cap - 1)] = 0;
    return n;
}

/* Has a user's function or a connector thrown it, in a worker? */
static inline bool sc_is_function_exception(const struct sc_error *e) { return e->cls == SC_E_PYTHON_EXCEPTION || e->cls == SC_E_JAVA_EXCEPTION || e->cls == SC_E_CONNECTOR; }

#endif
