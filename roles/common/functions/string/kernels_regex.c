/* Functions of regular expressions. */
#include "base/buf.h"
#include "base/map.h"
#include "converters.h"
#include "roles/common/value/string/chars.h"
#include "roles/common/expr/eval/kernel.h"
#include "roles/common/value/string/regex.h"

#define KEPT_PATTERNS 256u /* as many as a table of rules may have, which a join goes through for each row */
#define KEPT_BYTES ((size_t)16 << 10)

/* The pattern of the last row, compiled: mostly that of all. The first ones that differ are kept too. */
struct regex_local {
    struct sc_local base;
    struct sc_arena mem, kept_mem;
    struct sc_str pattern;
    struct sc_regex *regex, *own; /* the latter: it is not among those kept */
    struct sc_map by_pattern;
    struct sc_regex *kept[KEPT_PATTERNS];
    size_t n_kept, kept_bytes;
};
static void free_regex(struct sc_local *base) {
    struct regex_local *l = (struct regex_local *)base;
    for (size_t i = 0; i < l->n_kept; i++) sc_regex_close(l->kept[i]);
    sc_regex_close(l->own);
    sc_arena_free(&l->mem);
    sc_arena_free(&l->kept_mem);
    free(l);
}

static struct sc_error *switch_pattern(struct sc_call *c, struct regex_local *l, struct sc_str pattern) {
    sc_regex_close(l->own);
    l->regex = l->own = NULL;
    sc_arena_reset(&l->mem);
    l->pattern = sc_arena_str(&l->mem, pattern);
    SC_TRY_ALLOC(l->pattern.p);
    if ((l->regex = sc_map_get(&l->by_pattern, pattern))) return NULL;
    SC_TRY(sc_error_at(sc_regex_open(pattern, SC_F("`%s`", sc_fn_info((enum sc_fn)c->e->fn)->name), &l->own), c->e->at));
    l->regex = l->own;
    if (l->n_kept == KEPT_PATTERNS || l->kept_bytes + pattern.n > KEPT_BYTES) return NULL;
    const struct sc_str key = sc_arena_str(&l->kept_mem, pattern);
    if (!key.p || !sc_map_put(&l->kept_mem, &l->by_pattern, key, l->regex)) return sc_error_no_memory();
    l->kept[l->n_kept++] = l->regex;
    l->kept_bytes += pattern.n;
    l->own = NULL;
    return NULL;
}

static struct sc_error *regex_at(struct sc_call *c, uint32_t i, struct sc_regex **ret) {
    struct regex_local *l = (struct regex_local *)*c->local;
    if (!l) {
        l = calloc(1, sizeof *l);
        SC_TRY_ALLOC(l);
        l->base.free = free_regex;
        *c->local = &l->base;
    }
    const struct sc_str pattern = sc_arg_str(c, 1, i);
    const bool is_same = l->regex && (c->e->args[1]->kind == SC_X_LITERAL || sc_str_eq(pattern, l->pattern));
    if (!is_same) SC_TRY(switch_pattern(c, l, pattern));
    *ret = l->regex;
    return NULL;
}

static struct sc_error *k_rlike(struct sc_call *c) {
    struct sc_regex *r;
    SC_EACH(c, i) {
        bool found;
        SC_TRY(regex_at(c, i, &r));
        SC_TRY(sc_regex_test(r, c->heap, sc_arg_str(c, 0, i), &found));
        ((uint8_t *)c->out)[i] = found;
    }
    return NULL;
}

static struct sc_error *k_count(struct sc_call *c) {
    struct sc_regex *r;
    SC_EACH(c, i) {
        struct sc_str s = sc_arg_str(c, 0, i);
        int32_t n = 0;
        SC_TRY(regex_at(c, i, &r));
        bool found;
        SC_TRY(sc_regex_find(r, c->heap, &s, &found));
        for (; found; n++)
            SC_TRY(sc_regex_next(r, &found));
        ((int32_t *)c->out)[i] = n;
    }
    return NULL;
}

static struct sc_error *k_instr(struct sc_call *c) {
    struct sc_regex *r;
    SC_EACH(c, i) {
        struct sc_str s = sc_arg_str(c, 0, i);
        bool found;
        SC_TRY(regex_at(c, i, &r));
        SC_TRY(sc_regex_find(r, c->heap, &s, &found));
        struct sc_str hit = found ? sc_regex_match(r) : s;
        ((int32_t *)c->out)[i] = found ? (int32_t)sc_chars((struct sc_str){s.p, s.n ? (size_t)(hit.p - s.p) : 0}) + 1 : 0;
    }
    return NULL;
}

static struct sc_error *bad_group(const struct sc_call *c, int64_t group, uint32_t groups) {
    return sc_error_at(SC_ERR(REGEX_GROUP_INDEX, {"parameter", "`idx`"}, {"functionName", SC_F("`%s`", sc_fn_info((enum sc_fn)c->e->fn)->name)},
                              {"groupCount", SC_F("%u", groups)}, {"groupIndex", SC_F("%" PRId64, group)}), c->e->at);
}

static struct sc_error *k_extract(struct sc_call *c) {
    struct sc_regex *r;
    bool whole = c->e->fn == SC_F_REGEXP_SUBSTR;
    SC_EACH(c, i) {
        struct sc_str s = sc_arg_str(c, 0, i), part = {0};
        int64_t group = whole ? 0 : SC_ARG(c, int32_t, 2, i);
        bool found;
        SC_TRY(regex_at(c, i, &r));
        SC_TRY(sc_regex_find(r, c->heap, &s, &found));
        if (found && (group < 0 || group > sc_regex_groups(r))) return bad_group(c, group, sc_regex_groups(r));
        if (found) SC_TRY(sc_regex_group(r, (uint32_t)group, &part));
        if (whole && !part.n) sc_call_null(c, i);
        ((struct sc_strv *)c->out)[i] = sc_strv_make(part.p ? part.p : "", (uint32_t)part.n);
    }
    return NULL;
}

/* Java's replacements: $1 and ${name} are groups, a backslash takes the next character as it is. */
static struct sc_error *put_replacement(struct sc_call *c, uint32_t row, struct sc_regex *r, struct sc_str with, struct sc_buf *b) {
    for (size_t k = 0; k < with.n; k++) {
        char x = with.p[k];
        if (x == '\\' && k + 1 < with.n) {
            sc_put_u8(b, (uint8_t)with.p[++k]);
            continue;
        }
        if (x != '$' && x != '\\') {
            sc_put_u8(b, (uint8_t)x);
            continue;
        }
        int64_t group = -1;
        struct sc_str rest = sc_str_sub(with, k + 1, with.n);
        const char *brace = x == '$' && rest.n && rest.p[0] == '{' ? memchr(rest.p, '}', rest.n) : NULL;
        if (brace) {
            group = sc_regex_name(r, (struct sc_str){rest.p + 1, (size_t)(brace - rest.p) - 1});
            k += (size_t)(brace - rest.p) + 1;
        } else if (x == '$' && rest.n && rest.p[0] >= '0' && rest.p[0] <= '9') {
            group = rest.p[0] - '0';
            for (k++; k + 1 < with.n && with.p[k + 1] >= '0' && with.p[k + 1] <= '9' && group * 10 + with.p[k + 1] - '0' <= sc_regex_groups(r); k++)
                group = group * 10 + with.p[k + 1] - '0';
        }
        if (group < 0 || group > sc_regex_groups(r)) {
            struct sc_str pattern = sc_arg_str(c, 1, row);
            return sc_error_at(SC_ERR(REGEX_REPLACE, {"replacement", SC_F("%.*s", (int)SC_MIN(with.n, (size_t)100), with.p)},
                                      {"pattern", SC_F("%.*s", (int)SC_MIN(pattern.n, (size_t)100), pattern.p)}), c->e->at);
        }
        struct sc_str part;
        SC_TRY(sc_regex_group(r, (uint32_t)group, &part));
        sc_put_bytes(b, part.p, part.n);
    }
    return NULL;
}

static struct sc_error *replace(struct sc_call *c, uint32_t i, struct sc_buf *b) {
    struct sc_str s = sc_arg_str(c, 0, i), with = sc_arg_str(c, 2, i);
    size_t skip = sc_skip_chars(s, SC_ARG(c, int32_t, 3, i) - 1), done = 0;
    struct sc_regex *r;
    SC_TRY(regex_at(c, i, &r));
    sc_put_bytes(b, s.p, skip);
    bool search = SC_ARG(c, int32_t, 3, i) == 1 || skip < s.n;
    s = sc_str_sub(s, skip, s.n);
    SC_TRY(sc_regex_start(r, c->heap, &s));
    while (search) {
        bool found;
        SC_TRY(sc_regex_next(r, &found));
        if (!found) break;
        struct sc_str hit = sc_regex_match(r);
        size_t at = s.n ? (size_t)(hit.p - s.p) : 0;
        sc_put_bytes(b, s.p + done, at - done);
        SC_TRY(put_replacement(c, i, r, with, b));
        done = at + hit.n;
    }
    sc_put_bytes(b, s.p + done, s.n - done);
    return NULL;
}

/* Is argument k a constant that has none of these characters, and only ASCII? */
static bool is_plain(const struct sc_call *c, uint32_t k, const char *special) {
    const struct sc_str s = c->mask[k] ? SC_STR("\\") : sc_arg_str(c, k, 0);
    for (size_t i = 0; i < s.n; i++)
        if (s.p[i] < 0 || strchr(special, s.p[i])) return false;
    return true;
}

static struct sc_error *k_replace(struct sc_call *c) {
    const bool is_literal = is_plain(c, 1, "\\^$.|?*+()[]{}") && sc_arg_str(c, 1, 0).n && is_plain(c, 2, "\\$") && !c->mask[3] && SC_ARG(c, int32_t, 3, 0) == 1;
    return is_literal && sc_call_pass_utf8(c) ? sc_kernel_replace(c) : sc_call_texts(c, replace);
}

static struct sc_error *prepare_replace(struct sc_arena *a, const struct sc_expr *e, struct sc_program_env *env, const void **ret) {
    (void)env;
    *ret = NULL;
    const struct sc_expr *pos = e->args[3];
    if (pos->kind != SC_X_LITERAL || pos->value->null || pos->value->i > 0) return NULL;
    return SC_ERR(VALUE_OUT_OF_RANGE, {"sqlExpr", sc_expr_sql(a, e)}, {"exprName", "position"}, {"valueRange", "(0, 2147483647]"},
                  {"currentValue", SC_F("%" PRId64, pos->value->i)});
}

#define S SC_M_STR
#define F(id, ...) {.fn = SC_F_##id, __VA_ARGS__}
static const struct sc_kernel sc_kernels_regex_table[] = {
    {SC_F_RLIKE, 0, {S, S}, SC_M(BOOLEAN), k_rlike}, F(REGEXP_COUNT, .run = k_count), F(REGEXP_INSTR, .run = k_instr), F(REGEXP_EXTRACT, .run = k_extract),
    F(REGEXP_SUBSTR, .run = k_extract), F(REGEXP_REPLACE, .run = k_replace, .prepare = prepare_replace),
};
SC_KERNELS(sc_kernels_regex);
