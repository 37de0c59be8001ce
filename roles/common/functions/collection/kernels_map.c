/* Functions of maps, and those that split strings into arrays and maps. */
#include "base/utf8.h"
#include "roles/common/value/string/find.h"
#include "roles/common/value/string/chars.h"
#include "roles/common/column/short_string.h"
#include "roles/common/expr/eval/nested.h"
#include "roles/common/value/string/collator.h"
#include "roles/common/value/string/regex.h"

static struct sc_error *k_part(struct sc_call *c) { return sc_call_show(c, &c->args->child[c->e->fn == SC_F_MAP_VALUES]); } /* map_keys, map_values */

static struct sc_error *k_entries(struct sc_call *c) {
    struct sc_vec *entries = SC_NEW(c->heap, struct sc_vec);
    SC_TRY_ALLOC(entries);
    SC_TRY(sc_build_end(c->items, entries));
    entries->child = c->args->child;
    return sc_call_show(c, entries);
}

static struct sc_error *k_from_arrays(struct sc_call *c) {
    SC_EACH(c, i) {
        struct sc_build *to = sc_call_open(c, i);
        struct sc_items k = sc_call_items(c, 0, i), v = sc_call_items(c, 1, i);
        if (k.n != v.n) return sc_error_at(SC_ERR(MAP_LENGTHS, {NULL, NULL}), c->e->at);
        sc_build_range(&to[0], k.v, k.off, k.n);
        sc_build_range(&to[1], v.v, v.off, v.n);
        SC_TRY(sc_call_check_keys(c));
    }
    return NULL;
}

static struct sc_error *k_from_entries(struct sc_call *c) { /* null when an entry is */
    SC_EACH(c, i) {
        struct sc_items l = sc_call_items(c, 0, i);
        bool null = false;
        for (uint32_t k = l.off; k < l.off + l.n; k++) null |= sc_vec_is_null(l.v, k);
        if (null) {
            sc_call_null(c, i);
            continue;
        }
        struct sc_build *to = sc_call_open(c, i);
        for (uint32_t k = l.off; k < l.off + l.n; k++)
            for (uint32_t f = 0; f < 2; f++) sc_build_copy(&to[f], &l.v->child[f], l.v->form == SC_CONST ? 0 : k);
        SC_TRY(sc_call_check_keys(c));
    }
    return NULL;
}

static struct sc_error *k_concat(struct sc_call *c) {
    SC_EACH(c, i) {
        struct sc_build *to = sc_call_open(c, i);
        for (uint32_t k = 0; k < c->n_args; k++) {
            struct sc_items m = sc_call_items(c, k, i);
            sc_build_range(&to[0], m.v, m.off, m.n);
            sc_build_range(&to[1], m.values, m.off, m.n);
        }
        SC_TRY(sc_call_check_keys(c));
    }
    return NULL;
}

/* ---- regular expressions that give arrays ---- */

struct regex_local {
    struct sc_local base;
    struct sc_arena mem;
    struct sc_str pattern[2];
    struct sc_regex *regex[2];
};
static void free_regex(struct sc_local *l) {
    for (int k = 0; k < 2; k++) sc_regex_close(((struct regex_local *)l)->regex[k]);
    sc_arena_free(&((struct regex_local *)l)->mem);
    free(l);
}

/* The pattern of argument `arg`, compiled; `slot` keeps it. */
static struct sc_error *regex_at(struct sc_call *c, uint32_t arg, uint32_t i, unsigned slot, struct sc_regex **ret) {
    struct regex_local *l = (struct regex_local *)*c->local;
    if (!l) {
        l = calloc(1, sizeof *l);
        SC_TRY_ALLOC(l);
        l->base.free = free_regex;
        *c->local = &l->base;
    }
    struct sc_str pattern = sc_arg_str(c, arg, i);
    if (!l->regex[slot] || !sc_str_eq(pattern, l->pattern[slot])) {
        sc_regex_close(l->regex[slot]);
        l->regex[slot] = NULL;
        l->pattern[slot] = sc_arena_str(&l->mem, pattern);
        SC_TRY_ALLOC(l->pattern[slot].p);
        const char *name = SC_F("`%s`", sc_fn_info((enum sc_fn)c->e->fn)->name);
        SC_TRY(sc_error_at(sc_regex_open(pattern, name, &l->regex[slot]), c->e->at));
    }
    *ret = l->regex[slot];
    return NULL;
}

/* The empty pattern parts characters, and nothing stands behind the last one. */
static void split_chars(struct sc_str s, int64_t limit, struct sc_build *to) {
    for (int64_t n = 1; n != limit && s.n; n++) {
        size_t bytes = sc_char_bytes(s.p, s.p + s.n);
        if (bytes == s.n)
            break;
        sc_build_str(to, sc_str_sub(s, 0, bytes));
        s = sc_str_sub(s, bytes, s.n);
    }
    sc_build_str(to, s);
}

/* Parts between matches, at most `limit` when it is positive. An empty match at the start parts nothing. */
static struct sc_error *split(struct sc_call *c, struct sc_str s, struct sc_regex *r, bool chars, int64_t limit,
                              struct sc_build *to) {
    if (chars) {
        split_chars(s, limit, to);
        return NULL;
    }
    size_t begin = 0;
    SC_TRY(sc_regex_start(r, c->heap, &s));
    for (int64_t n = 1; limit <= 0 || n < limit;) {
        bool found;
        SC_TRY(sc_regex_next(r, &found));
        if (!found) break;
        struct sc_str hit = sc_regex_match(r);
        size_t at = (size_t)(hit.p - s.p);
        if (!hit.n && at == 0) continue;
        sc_build_str(to, (struct sc_str){s.p + begin, at - begin});
        begin = at + hit.n;
        n++;
    }
    sc_build_str(to, (struct sc_str){s.p + begin, s.n - begin});
    return NULL;
}

/* The one ASCII character that a pattern matches, as "," and "\\|" do; -1 for any other pattern. */
static int only_character(struct sc_str pattern) {
    static const char special[] = "\\^$.|?*+()[]{}";
    unsigned char last = pattern.n ? (unsigned char)pattern.p[pattern.n - 1] : 0;
    bool is_special = memchr(special, last, sizeof special - 1) != NULL;
    bool is_literal = pattern.n == 1 ? !is_special : pattern.n == 2 && pattern.p[0] == '\\' && is_special;
    return is_literal && last < 0x80 ? last : -1;
}

static void split_at(struct sc_str s, int separator, int64_t limit, struct sc_build *to) {
    const char *p = s.p, *end = s.p + s.n;
    int64_t n = 1;
    struct sc_strv *part;
    for (size_t at = 0; at < s.n && n != limit; at += 64)
        for (uint64_t hits = sc_find_byte_bits(sc_str_sub(s, at, s.n), (char)separator); hits && n != limit; hits &= hits - 1, n++) {
            const char *hit = s.p + at + __builtin_ctzll(hits);
            if ((part = sc_build_slot(to))) sc_strv_store(part, p, (uint32_t)(hit - p), end);
            p = hit + 1;
        }
    if ((part = sc_build_slot(to))) sc_strv_store(part, p, (uint32_t)(end - p), end);
}

static struct sc_error *k_split(struct sc_call *c) {
    int separator = c->args[1].form == SC_CONST ? only_character(sc_arg_str(c, 1, 0)) : -1;
    SC_EACH(c, i) {
        struct sc_regex *r;
        if (separator >= 0 && sc_utf8_is_valid(sc_arg_str(c, 0, i))) { /* invalid bytes are to be replaced */
            split_at(sc_arg_str(c, 0, i), separator, SC_ARG(c, int32_t, 2, i), sc_call_open(c, i));
            continue;
        }
        SC_TRY(regex_at(c, 1, i, 0, &r));
        struct sc_str s = sc_arg_str(c, 0, i);
        const bool is_empty = !sc_arg_str(c, 1, i).n || (c->e->args[0]->type->collation == SC_COLL_LCASE && sc_str_eqc(sc_arg_str(c, 1, i), "(?iu)"));
        if (c->e->legacy && is_empty && SC_ARG(c, int32_t, 2, i) > 0)
            s = sc_substring(s, 1, SC_ARG(c, int32_t, 2, i), false);
        SC_TRY(split(c, s, r, is_empty, SC_ARG(c, int32_t, 2, i), sc_call_open(c, i)));
    }
    return NULL;
}

static struct sc_error *k_extract_all(struct sc_call *c) {
    SC_EACH(c, i) {
        struct sc_regex *r;
        struct sc_str s = sc_arg_str(c, 0, i);
        int64_t group = SC_ARG(c, int32_t, 2, i);
        SC_TRY(regex_at(c, 1, i, 0, &r));
        struct sc_build *to = sc_call_open(c, i);
        SC_TRY(sc_regex_start(r, c->heap, &s));
        for (;;) {
            bool found;
            SC_TRY(sc_regex_next(r, &found));
            if (!found) break;
            if (group < 0 || group > sc_regex_groups(r))
                return sc_error_at(SC_ERR(REGEX_GROUP_INDEX, {"parameter", "`idx`"}, {"functionName", "`regexp_extract_all`"}, {"groupCount", SC_F("%u", sc_regex_groups(r))},
                                          {"groupIndex", SC_F("%" PRId64, group)}), c->e->at);
            struct sc_str part;
            SC_TRY(sc_regex_group(r, (uint32_t)group, &part));
            sc_build_str(to, part.p ? part : SC_STR(""));
        }
    }
    return NULL;
}

/* str_to_map(text, between pairs, between key and value). */
static struct sc_error *k_str_to_map(struct sc_call *c) {
    SC_EACH(c, i) {
        struct sc_build *to = sc_call_open(c, i), pairs;
        struct sc_regex *r, *kv;
        struct sc_vec v;
        SC_TRY(regex_at(c, 1, i, 0, &r));
        SC_TRY(regex_at(c, 2, i, 1, &kv));
        SC_TRY(sc_build_init(&pairs, c->heap, sc_type_of(SC_T_STRING)));
        SC_TRY(split(c, sc_arg_str(c, 0, i), r, !sc_arg_str(c, 1, i).n, -1, &pairs));
        SC_TRY(sc_build_end(&pairs, &v));
        for (uint32_t k = 0; k < pairs.n; k++) {
            struct sc_str pair = sc_strv_str(&((const struct sc_strv *)v.data)[k]);
            bool found;
            SC_TRY(sc_regex_find(kv, c->heap, &pair, &found));
            if (found && !sc_regex_match(kv).n && sc_regex_match(kv).p == pair.p) /* as in split */
                SC_TRY(sc_regex_next(kv, &found));
            if (found && !sc_arg_str(c, 2, i).n)
                found = sc_regex_match(kv).p < pair.p + pair.n;
            struct sc_str hit = found ? sc_regex_match(kv) : (struct sc_str){0};
            size_t at = found && pair.n ? (size_t)(hit.p - pair.p) : pair.n;
            sc_build_str(&to[0], sc_str_sub(pair, 0, at));
            if (found)
                sc_build_str(&to[1], sc_str_sub(pair, at + hit.n, pair.n));
            else
                sc_build_null(&to[1]);
        }
        SC_TRY(sc_call_check_keys(c));
    }
    return NULL;
}

struct collated_local {
    struct sc_local base;
    struct sc_collator *collator;
};
static void free_collated(struct sc_local *l) {
    sc_collator_close(((struct collated_local *)l)->collator);
    free(l);
}

/* Cuts what precedes the first delimiter off *rest, whose .p is NULL if there was no delimiter. */
static struct sc_error *cut_part(struct sc_collator *collator, struct sc_str delimiter, struct sc_str *rest, struct sc_str *ret) {
    size_t at = 0, n = 0;
    bool found = false;
    if (delimiter.n) SC_TRY(sc_collator_find(collator, *rest, delimiter, 0, &found, &at, &n));
    *ret = found && n ? sc_str_sub(*rest, 0, at) : *rest;
    *rest = found && n ? sc_str_sub(*rest, at + n, rest->n) : (struct sc_str){0};
    return NULL;
}

/* Under a collation the delimiters are strings, not patterns. */
static struct sc_error *k_collated_str_to_map(struct sc_call *c) {
    if (!*c->local) {
        SC_TRY_ALLOC(*c->local = calloc(1, sizeof(struct collated_local)));
        (*c->local)->free = free_collated;
    }
    struct collated_local *l = (struct collated_local *)*c->local;
    if (!l->collator) SC_TRY(sc_collator_open(c->e->args[0]->type->collation, &l->collator));
    SC_EACH(c, i) {
        struct sc_build *to = sc_call_open(c, i);
        struct sc_str rest = sc_arg_str(c, 0, i), pair, key;
        SC_TRY(sc_utf8_repair_string(c->heap, &rest));
        while (rest.p) {
            SC_TRY(cut_part(l->collator, sc_arg_str(c, 1, i), &rest, &pair));
            SC_TRY(cut_part(l->collator, sc_arg_str(c, 2, i), &pair, &key));
            sc_build_str(&to[0], key);
            if (pair.p) sc_build_str(&to[1], pair);
            else sc_build_null(&to[1]);
        }
        SC_TRY(sc_call_check_keys(c));
    }
    return NULL;
}

static sc_kernel_fn choose_str_to_map(const struct sc_expr *e, uint8_t *flags) {
    (void)flags;
    return (e->args[0]->type->collation & SC_COLL_BASE) >= SC_COLL_LCASE ? k_collated_str_to_map : k_str_to_map;
}

#define F(id, ...) {.fn = SC_F_##id, __VA_ARGS__}
#define A SC_M(ARRAY)
#define M SC_M(MAP)
#define S SC_M_STR
static const struct sc_kernel sc_kernels_map_table[] = {
    {SC_F_MAP_KEYS, 0, {M}, A, k_part}, {SC_F_MAP_VALUES, 0, {M}, A, k_part}, {SC_F_MAP_ENTRIES, 0, {M}, A, k_entries},
    {SC_F_MAP_FROM_ARRAYS, 0, {A, A}, M, k_from_arrays}, {SC_F_MAP_FROM_ENTRIES, 0, {A}, M, k_from_entries}, {SC_F_MAP_CONCAT, SC_K_VARIADIC, {M}, M, k_concat},
    F(SPLIT, .run = k_split), F(REGEXP_EXTRACT_ALL, .run = k_extract_all), {SC_F_STR_TO_MAP, 0, {S, S, S}, M, .choose = choose_str_to_map},
};
SC_KERNELS(sc_kernels_map);
