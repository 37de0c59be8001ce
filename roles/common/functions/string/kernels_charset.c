/* Texts in other character sets: encode and decode. */
#include <errno.h>

#include "base/utf8.h"
#include "converters.h"
#include "roles/common/expr/eval/kernel.h"

struct converters {
    struct sc_local base;
    struct sc_charset v[8]; /* the name may differ from row to row */
    unsigned n_opened;
};

static void free_converters(struct sc_local *l) {
    struct converters *all = (struct converters *)l;
    for (size_t i = 0; i < SC_COUNTOF(all->v); i++) sc_charset_close(&all->v[i]);
    free(all);
}

struct sc_charset *sc_call_charset(struct sc_call *c, struct sc_str name, enum sc_charset_direction direction) {
    if (!*c->local && !(*c->local = calloc(1, sizeof(struct converters)))) return NULL;
    struct converters *all = (struct converters *)*c->local;
    all->base.free = free_converters;
    for (size_t i = 0; i < SC_COUNTOF(all->v); i++)
        if (sc_charset_is(&all->v[i], name, direction)) return &all->v[i];
    struct sc_charset *oldest = &all->v[all->n_opened++ % SC_COUNTOF(all->v)];
    return sc_charset_open(oldest, name, direction) ? oldest : NULL;
}

/* Is it one of the sets that every Spark has? */
static bool is_standard(struct sc_str name) {
    static const char *const names[] = {"UTF-8", "US-ASCII", "ISO-8859-1", "UTF-16BE", "UTF-16LE", "UTF-16", "UTF-32"};
    for (size_t i = 0; i < SC_COUNTOF(names); i++)
        if (sc_str_ieqc(name, names[i])) return true;
    return false;
}

static struct sc_error *unknown(const struct sc_call *c, struct sc_str name) {
    return sc_error_at(SC_ERR(INVALID_CHARSET, {"functionName", SC_F("`%s`", sc_fn_info((enum sc_fn)c->e->fn)->name)}, {"parameter", "`charset`"},
                              {"charset", SC_F(SC_STR_FMT, SC_STR_ARG(name))}, {"charsets", "iso-8859-1, us-ascii, utf-16, utf-16be, utf-16le, utf-32, utf-8"}), c->e->at);
}

static struct sc_error *malformed(const struct sc_call *c, struct sc_str name) {
    return sc_error_at(SC_ERR(MALFORMED_CHARACTER_CODING, {"function", SC_F("`%s`", sc_fn_info((enum sc_fn)c->e->fn)->name)},
                              {"charset", SC_F(SC_STR_FMT, SC_STR_ARG(name))}), c->e->at);
}

/* The settings behind the arguments: spark.sql.legacy.javaCharsets allows all character sets, spark.sql.legacy.codingErrorAction
 * replaces what a set cannot express. */
static bool is_on(const struct sc_call *c, uint32_t arg, uint32_t i) { return arg < c->e->n_args && sc_str_ieqc(sc_arg_str(c, arg, i), "true"); }

static struct sc_error *convert(struct sc_call *c, uint32_t i, struct sc_buf *b) {
    struct sc_str s = sc_arg_str(c, 0, i), name = sc_arg_str(c, 1, i);
    const bool encodes = c->e->fn == SC_F_ENCODE;
    if (!is_standard(name) && !is_on(c, 2, i)) return unknown(c, name);
    struct sc_charset *charset = sc_call_charset(c, name, encodes ? SC_CHARSET_ENCODE : SC_CHARSET_DECODE);
    if (!charset) return errno == ENOMEM ? sc_error_no_memory() : unknown(c, name);
    if (encodes) SC_TRY(sc_utf8_repair_string(c->heap, &s));
    return sc_charset_convert(charset, &s, is_on(c, 3, i) ? 0 : SC_CHARSET_STRICT, b) ? NULL : malformed(c, name);
}

bool sc_call_pass_utf8(struct sc_call *c) {
    SC_EACH(c, i) {
        if (!sc_is_ascii(sc_arg_str(c, 0, i)) && !sc_utf8_is_valid(sc_arg_str(c, 0, i))) return false;
        ((struct sc_strv *)c->out)[i] = SC_ARG(c, struct sc_strv, 0, i);
    }
    return true;
}

static struct sc_error *k_convert(struct sc_call *c) {
    return !c->mask[1] && sc_str_ieqc(sc_arg_str(c, 1, 0), "UTF-8") && sc_call_pass_utf8(c) ? NULL : sc_call_texts(c, convert);
}

#define F(id, ...) {.fn = SC_F_##id, __VA_ARGS__}
static const struct sc_kernel sc_kernels_charset_table[] = {F(ENCODE, .run = k_convert), F(DECODE, .run = k_convert)};
SC_KERNELS(sc_kernels_charset);
