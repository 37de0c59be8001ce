#include "edit.h"

#include "text.h"

#define PAD_MAX (32u << 20) /* elements that may be put before one: more would not fit into a variant */

struct edit {
    struct sc_variant_build *b;
    const struct sc_variant_edit *e;
    struct sc_str path;
};

static struct sc_error *malformed(void) { return SC_ERR(MALFORMED_VARIANT, {NULL, NULL}); }

static struct sc_error *bad_path(const struct edit *x) {
    return SC_ERR(VARIANT_EDIT_PATH, {"path", SC_F(SC_STR_FMT, SC_STR_ARG(x->path))}, {"functionName", x->e->function});
}

static struct sc_error *mismatch(const struct edit *x, size_t at) {
    return SC_ERR(VARIANT_PATH_TYPE_MISMATCH, {"path", SC_F(SC_STR_FMT, SC_STR_ARG(x->path))}, {"functionName", x->e->function},
                  {"failedAt", SC_F("%.*s", (int)at, x->path.p)});
}

static struct sc_error *change(const struct edit *x, const struct sc_variant *v, size_t at, unsigned depth);

/* The path ends here; v NULL: there is nothing yet. */
static struct sc_error *arrive(const struct edit *x, const struct sc_variant *v) {
    if (x->e->op != SC_VE_APPEND) return sc_variant_copy(x->b, x->e->value);
    struct sc_variant_value array = sc_variant_read(v);
    struct sc_variant_items l;
    if (array.kind != SC_V_ARRAY) return mismatch(x, x->path.n);
    sc_variant_open_items(x->b, &l);
    for (uint32_t i = 0; i < array.n; i++) {
        struct sc_variant item;
        if (!sc_variant_item(v, &array, i, NULL, &item)) return malformed();
        SC_TRY(sc_variant_next(x->b, &l, NULL));
        SC_TRY(sc_variant_copy(x->b, &item));
    }
    SC_TRY(sc_variant_next(x->b, &l, NULL));
    SC_TRY(sc_variant_copy(x->b, x->e->value));
    return sc_variant_close_items(x->b, &l, false);
}

/* The field or element that a step leads to. */
static struct sc_error *change_item(const struct edit *x, struct sc_variant_items *l, const struct sc_str *name, const struct sc_variant *item, size_t next,
                                    unsigned depth) {
    bool last = next == x->path.n;
    if (last && x->e->op == SC_VE_DELETE) return NULL;
    if (last && x->e->op == SC_VE_INSERT && name) return SC_ERR(VARIANT_DUPLICATE_KEY, {"key", SC_F(SC_STR_FMT, SC_STR_ARG(*name))});
    SC_TRY(sc_variant_next(x->b, l, name));
    SC_TRY(change(x, item, next, depth + 1));
    if (!last || x->e->op != SC_VE_INSERT) return NULL;
    SC_TRY(sc_variant_next(x->b, l, NULL)); /* it moves on */
    return sc_variant_copy(x->b, item);
}

static struct sc_error *create_item(const struct edit *x, struct sc_variant_items *l, const struct sc_str *name, uint32_t n, uint64_t index, size_t next,
                                    unsigned depth) {
    if (index > PAD_MAX) return SC_ERR(VARIANT_SIZE_LIMIT, {"sizeLimit", "128.0 MiB"}, {"functionName", x->e->function});
    for (uint64_t i = n; !name && i < index; i++) {
        SC_TRY(sc_variant_next(x->b, l, NULL));
        sc_variant_null(x->b);
    }
    SC_TRY(sc_variant_next(x->b, l, name));
    return change(x, NULL, next, depth + 1);
}

/* v, changed where the path from `at` on leads; v NULL: there is nothing yet. */
static struct sc_error *change(const struct edit *x, const struct sc_variant *v, size_t at, unsigned depth) {
    if (at == x->path.n) return arrive(x, v);
    struct sc_str to;
    uint64_t index;
    size_t next = at;
    if (depth == SC_VARIANT_DEPTH_MAX || !sc_variant_step(x->path, &next, &to, &index)) return bad_path(x);
    bool object = to.p != NULL, met = false;
    enum sc_variant_kind want = object ? SC_V_OBJECT : SC_V_ARRAY;
    struct sc_variant_value old = {.kind = (uint8_t)want};
    struct sc_variant_items l;
    if (v) old = sc_variant_read(v);
    if (old.kind != want) return x->e->op == SC_VE_DELETE ? sc_variant_copy(x->b, v) : mismatch(x, next);
    sc_variant_open_items(x->b, &l);
    for (uint32_t i = 0; i < old.n; i++) {
        struct sc_str name;
        struct sc_variant item;
        if (!sc_variant_item(v, &old, i, &name, &item)) return malformed();
        if (object ? sc_str_eq(name, to) : i == index) {
            met = true;
            SC_TRY(change_item(x, &l, object ? &name : NULL, &item, next, depth));
        } else {
            SC_TRY(sc_variant_next(x->b, &l, object ? &name : NULL));
            SC_TRY(sc_variant_copy(x->b, &item));
        }
    }
    if (!met && (x->e->op == SC_VE_INSERT || (x->e->op == SC_VE_SET && x->e->creates)))
        SC_TRY(create_item(x, &l, object ? &to : NULL, old.n, index, next, depth));
    return sc_variant_close_items(x->b, &l, object);
}

struct sc_error *sc_variant_change(struct sc_variant_build *b, const struct sc_variant *v, struct sc_str path, const struct sc_variant_edit *e) {
    struct edit x = {b, e, path};
    if (!path.n || path.p[0] != '$' || (path.n == 1 && e->op != SC_VE_APPEND)) return bad_path(&x);
    for (size_t i = 1; i < path.n;) { /* also what lies behind a part that is missing */
        struct sc_str name;
        uint64_t index;
        if (!sc_variant_step(path, &i, &name, &index)) return bad_path(&x);
    }
    return change(&x, v, 1, 0);
}

static struct sc_error *strip(struct sc_variant_build *b, const struct sc_variant *v, bool arrays, unsigned depth) {
    struct sc_variant_value x = sc_variant_read(v);
    struct sc_variant_items l;
    if (x.kind < SC_V_ARRAY) return sc_variant_copy(b, v);
    if (depth == SC_VARIANT_DEPTH_MAX) return malformed();
    bool object = x.kind == SC_V_OBJECT;
    sc_variant_open_items(b, &l);
    for (uint32_t i = 0; i < x.n; i++) {
        struct sc_str name;
        struct sc_variant item;
        if (!sc_variant_item(v, &x, i, &name, &item)) return malformed();
        if ((object || arrays) && sc_variant_read(&item).kind == SC_V_NULL) continue;
        SC_TRY(sc_variant_next(b, &l, object ? &name : NULL));
        SC_TRY(strip(b, &item, arrays, depth + 1));
    }
    return sc_variant_close_items(b, &l, object);
}

struct sc_error *sc_variant_strip(struct sc_variant_build *b, const struct sc_variant *v, bool arrays) { return strip(b, v, arrays, 0); }

static bool valid(const struct sc_variant *v, unsigned depth) {
    struct sc_variant_value x = sc_variant_read(v);
    if (x.kind == SC_V_BAD || depth == SC_VARIANT_DEPTH_MAX || !sc_variant_size(v)) return false;
    for (uint32_t i = 0; x.kind >= SC_V_ARRAY && i < x.n; i++) {
        struct sc_str name;
        struct sc_variant item;
        if (!sc_variant_item(v, &x, i, &name, &item) || !valid(&item, depth + 1)) return false;
    }
    return true;
}

bool sc_variant_valid(const struct sc_variant *v) { return valid(v, 0); }
