/* Error values, and the table of their classes. */
#include "base/error.h"

#include <errno.h>

enum row {
#define SC_ERROR(id, name, sqlstate, text) ROW_##id,
#include "base/errors.def"
#undef SC_ERROR
};

static const struct sc_error_info table[] = {
#define SC_ERROR(id, name, sqlstate, text) {SC_E_##id, name, sqlstate, text},
#include "base/errors.def"
#undef SC_ERROR
};

const struct sc_error_info *sc_error_class_info(enum sc_error_class cls) {
    switch ((int)cls) {
#define SC_ERROR(id, name, sqlstate, text) \
    case SC_E_##id:                        \
        return &table[ROW_##id];
#include "base/errors.def"
#undef SC_ERROR
    default:
        return &table[ROW_INTERNAL_ERROR];
    }
}

enum sc_error_class sc_error_class_find(const char *name, const char *text) {
    for (size_t i = 0; i < SC_COUNTOF(table); i++)
        if (!strcmp(table[i].name, name) && (!text || !strcmp(table[i].text, text)))
            return table[i].cls;
    return SC_E_NONE;
}

struct sc_error *sc_error_no_memory(void) {
    static struct sc_error e = {.cls = SC_E_OUT_OF_MEMORY, .fixed = true};
    return &e;
}

struct sc_error *sc_error_new(enum sc_error_class cls, const struct sc_param *params, size_t n) {
    struct sc_error *e = calloc(1, sizeof *e);
    if (!e)
        return sc_error_no_memory();
    e->cls = cls;
    e->params = SC_NEW_N(&e->mem, struct sc_param, n);
    if (!e->params) {
        free(e);
        return sc_error_no_memory();
    }
    for (size_t i = 0; i < n; i++) {
        if (!params[i].name)
            continue;
        char *name = sc_arena_strdup(&e->mem, params[i].name);
        char *value = sc_arena_strdup(&e->mem, params[i].value ? params[i].value : "");
        if (!name || !value)
            break;
        e->params[e->n_params++] = (struct sc_param){name, value};
    }
    return e;
}

void sc_error_free(struct sc_error *e) {
    while (e && !e->fixed) {
        struct sc_error *cause = e->cause;
        sc_arena_free(&e->mem);
        free(e);
        e = cause;
    }
}

struct sc_error *sc_error_at(struct sc_error *e, struct sc_error_place at) {
    if (e && !e->fixed && !e->at.set) {
        e->at = at;
        e->at.set = true;
    }
    return e;
}

struct sc_error *sc_error_because(struct sc_error *e, struct sc_error *cause) {
    if (!e || e->fixed || e->cause)
        sc_error_free(cause);
    else
        e->cause = cause;
    return e;
}

const char *sc_error_param(const struct sc_error *e, struct sc_str name) {
    for (uint32_t i = 0; i < e->n_params; i++)
        if (sc_str_eqc(name, e->params[i].name))
            return e->params[i].value;
    return NULL;
}

#define ADVICE "further advice" /* no template has this parameter */

struct sc_error *sc_error_advise(struct sc_error *e, const char *advice) {
    struct sc_param *params = advice && !e->fixed ? SC_NEW_N(&e->mem, struct sc_param, e->n_params + 1) : NULL;
    if (!params || !(advice = sc_arena_strdup(&e->mem, advice)))
        return e;
    e->params = memcpy(params, e->params, e->n_params * sizeof *params);
    e->params[e->n_params++] = (struct sc_param){ADVICE, advice};
    return e;
}

size_t sc_error_message(const struct sc_error *e, char *buf, size_t cap) {
    size_t n = 0;
    const char *t = sc_error_class_info(e->cls)->text;
#define SC_PUT_(ptr, len)                          \
    do {                                           \
        for (size_t i_ = 0; i_ < (len); i_++, n++) \
            if (n + 1 < cap)                       \
                buf[n] = (ptr)[i_];                \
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
    for (uint32_t i = 0; i < e->n_params; i++) {
        const char *advice = e->params[i].value;
        if (strcmp(e->params[i].name, ADVICE) != 0)
            continue;
        SC_PUT_(" ", (size_t)1);
        SC_PUT_(advice, strlen(advice));
    }
#undef SC_PUT_
    if (cap)
        buf[SC_MIN(n, cap - 1)] = 0;
    return n;
}

struct sc_error *sc_error_io(const char *action, const char *path) {
    return SC_ERR(IO, {"action", action}, {"path", path}, {"reason", strerror(errno)});
}
