/* Strings under collations: keys to compare by, and the functions that look for one string in another. These kernels are found before
 * the plain ones, and only for collations that are not binary. */
#include "roles/common/value/string/chars.h"
#include "roles/common/value/string/collator.h"
#include "roles/common/expr/eval/kernel.h"
#include "roles/common/column/pack.h"

/* Structs may hold text of several collations. */
struct other {
    struct other *next;
    struct sc_collator *col;
    uint16_t id;
};

struct local {
    struct sc_local base;
    struct sc_collator *col;
    struct other *others;
    struct sc_buf a, b;
};

static void local_free(struct sc_local *l) {
    struct local *x = (struct local *)l;
    sc_collator_close(x->col);
    for (struct other *o = x->others, *next; o; o = next) {
        next = o->next;
        sc_collator_close(o->col);
        free(o);
    }
    sc_buf_free(&x->a);
    sc_buf_free(&x->b);
    free(x);
}

static uint16_t collation_of(const struct sc_expr *e) {
    for (uint32_t i = 0; i < e->n_args; i++)
        if (sc_type_is_string(e->args[i]->type) && !sc_collation_is_binary(e->args[i]->type->collation)) return e->args[i]->type->collation;
    return SC_COLL_DEFAULT;
}

static struct sc_error *begin(struct sc_call *c, struct local **ret) {
    if (!*c->local) {
        struct local *x = calloc(1, sizeof *x);
        SC_TRY_ALLOC(x);
        x->base.free = local_free;
        *c->local = &x->base;
        SC_TRY(sc_collator_open(collation_of(c->e), &x->col));
    }
    *ret = (struct local *)*c->local;
    return NULL;
}

static struct sc_error *same(struct local *x, struct sc_str s, struct sc_str t, bool *ret) {
    x->a.n = x->b.n = 0;
    SC_TRY(sc_collator_key(x->col, s, &x->a));
    SC_TRY(sc_collator_key(x->col, t, &x->b));
    *ret = x->a.n == x->b.n && (!x->a.n || memcmp(x->a.p, x->b.p, x->a.n) == 0);
    return NULL;
}

/* ---- keys ---- */

static struct sc_error *k_key(struct sc_call *c) {
    struct local *x;
    SC_TRY(begin(c, &x));
    SC_EACH(c, i) {
        x->a.n = 0;
        SC_TRY(sc_collator_key(x->col, sc_arg_str(c, 0, i), &x->a));
        if (!sc_call_text(c, i, x->a.n ? (const char *)x->a.p : "", x->a.n)) return sc_error_no_memory();
    }
    return NULL;
}

static struct sc_error *collator(struct local *x, uint16_t id, struct sc_collator **ret) {
    struct other *o = x->others;
    while (o && o->id != id) o = o->next;
    if (!o) {
        SC_TRY_ALLOC(o = calloc(1, sizeof *o));
        *o = (struct other){.next = x->others, .id = id};
        x->others = o;
        SC_TRY(sc_collator_open(id, &o->col));
    }
    *ret = o->col;
    return NULL;
}

/* As sc_pack does, but text of a collation by its key. */
static struct sc_error *put_item(struct local *x, const struct sc_vec *v, uint32_t row) {
    enum { END, ITEM_NULL, ITEM };
    bool null = sc_vec_is_null(v, row);
    sc_put_u8(&x->a, null ? ITEM_NULL : ITEM);
    if (null) return NULL;
    if (v->phys == SC_P_LIST) {
        struct sc_listv l = ((const struct sc_listv *)sc_vec_values(v))[sc_vec_index(v, row)];
        for (uint32_t k = 0; k < l.n; k++) SC_TRY(put_item(x, &v->child[0], l.off + k));
        sc_put_u8(&x->a, END);
    } else if (v->phys == SC_P_STRUCT) {
        for (uint32_t k = 0; k < v->n_child; k++) SC_TRY(put_item(x, &v->child[k], v->form == SC_CONST ? 0 : row));
    } else if (v->phys == SC_P_STR && !sc_collation_is_binary(v->type->collation)) {
        struct sc_collator *col;
        x->b.n = 0;
        SC_TRY(collator(x, v->type->collation, &col));
        SC_TRY(sc_collator_key(col, sc_strv_str(&((const struct sc_strv *)sc_vec_values(v))[sc_vec_index(v, row)]), &x->b));
        struct sc_strv key = sc_strv_make(x->b.n ? (const char *)x->b.p : "", (uint32_t)x->b.n);
        sc_pack(&x->a, &(struct sc_vec){.type = sc_type_of(SC_T_BINARY), .phys = SC_P_STR, .form = SC_CONST, .data = &key}, 0, true);
    } else {
        sc_pack(&x->a, v, row, true);
    }
    return x->a.failed || x->b.failed ? sc_error_no_memory() : NULL;
}

/* Of arrays and structs. */
static struct sc_error *k_nested_key(struct sc_call *c) {
    struct local *x;
    if (!*c->local) {
        SC_TRY_ALLOC(x = calloc(1, sizeof *x));
        x->base.free = local_free;
        *c->local = &x->base;
    }
    x = (struct local *)*c->local;
    SC_EACH(c, i) {
        x->a.n = 0;
        SC_TRY(put_item(x, &c->args[0], i));
        if (!sc_call_text(c, i, (const char *)x->a.p, x->a.n)) return sc_error_no_memory();
    }
    return NULL;
}

/* The type has changed, the text has not. */
static struct sc_error *k_collate(struct sc_call *c) {
    SC_EACH(c, i) ((struct sc_strv *)c->out)[i] = ((const struct sc_strv *)c->v[0])[i & c->mask[0]];
    return NULL;
}

/* Without the blanks at the end, where they do not count. */
static struct sc_str cut(const struct sc_call *c, struct sc_str s) {
    if (collation_of(c->e) & SC_COLL_RTRIM)
        while (s.n && s.p[s.n - 1] == ' ') s.n--;
    return s;
}

/* ---- is it in there, and where? ---- */

static struct sc_error *holds(struct local *x, enum sc_fn fn, struct sc_str in, struct sc_str what, bool *ret) {
    size_t at = 0, n = 0;
    bool found = true;
    *ret = false;
    for (size_t from = 0; found && !*ret; from = at + (at < in.n ? sc_char_bytes(in.p + at, in.p + in.n) : 1)) {
        if (from > in.n) break;
        SC_TRY(sc_collator_find(x->col, in, what, from, &found, &at, &n));
        *ret = found && (fn == SC_F_CONTAINS || (fn == SC_F_STARTS_WITH ? at == 0 : at + n == in.n || !what.n));
        if (fn == SC_F_STARTS_WITH) break;
    }
    return NULL;
}

static struct sc_error *k_holds(struct sc_call *c) {
    struct local *x;
    bool yes;
    SC_TRY(begin(c, &x));
    SC_EACH(c, i) {
        SC_TRY(holds(x, (enum sc_fn)c->e->fn, cut(c, sc_arg_str(c, 0, i)), cut(c, sc_arg_str(c, 1, i)), &yes));
        ((uint8_t *)c->out)[i] = yes;
    }
    return NULL;
}

/* Characters before the match, from 1; 0: none. `from`: a character, from 1. */
static struct sc_error *position(struct local *x, struct sc_str in, struct sc_str what, int64_t from, int32_t *ret) {
    bool found = false;
    size_t at = 0, n;
    size_t start = from > 0 ? sc_skip_chars(in, from - 1) : 0;
    *ret = 0;
    if (from <= 0) return NULL;
    SC_TRY(sc_collator_find(x->col, in, what, start, &found, &at, &n));
    if (found) *ret = (int32_t)sc_chars(sc_str_sub(in, 0, at)) + 1;
    return NULL;
}

static struct sc_error *k_instr(struct sc_call *c) {
    struct local *x;
    SC_TRY(begin(c, &x));
    SC_EACH(c, i) SC_TRY(position(x, sc_arg_str(c, 0, i), sc_arg_str(c, 1, i), 1, &((int32_t *)c->out)[i]));
    return NULL;
}

/* The first match at or after the byte `from`, or SIZE_MAX. Without `x`, bytes are compared. */
static struct sc_error *next_match(struct local *x, struct sc_str in, struct sc_str what, size_t from, size_t *ret) {
    bool found = false;
    size_t n;
    if (x && from < in.n) {
        SC_TRY(sc_collator_find(x->col, in, what, from, &found, ret, &n));
    } else if (from < in.n) {
        const char *hit = memmem(in.p + from, in.n - from, what.p, what.n);
        found = hit != NULL;
        *ret = found ? (size_t)(hit - in.p) : 0;
    }
    if (!found)
        *ret = SIZE_MAX;
    return NULL;
}

/* Counts up to `most` matches, which may overlap, that begin in the bytes [from, to). *ret_at: where the last does. */
static struct sc_error *count_matches(struct local *x, struct sc_str in, struct sc_str what, size_t from, size_t to,
                                      int64_t most, int64_t *ret_count, size_t *ret_at) {
    for (*ret_count = 0; *ret_count < most; ++*ret_count) {
        size_t at;
        SC_TRY(next_match(x, in, what, from, &at));
        if (at >= to)
            break;
        *ret_at = at;
        from = at + sc_char_bytes(in.p + at, in.p + in.n);
    }
    return NULL;
}

/* A negative `start` counts from the end, and so do the occurrences then. */
static struct sc_error *nth_position(struct local *x, struct sc_str in, struct sc_str what, int64_t start,
                                     int64_t occurrence, int32_t *ret) {
    size_t from = start > 0 ? sc_skip_chars(in, start - 1) : 0;
    size_t at = 0;
    int64_t count;
    *ret = !what.n;
    if (!what.n || !start)
        return NULL;
    if (start < 0) {
        size_t to = sc_skip_chars(in, (int64_t)sc_chars(in) + start + 1);
        SC_TRY(count_matches(x, in, what, 0, to, INT64_MAX, &count, &at));
        if (count < occurrence)
            return NULL;
        occurrence = count - occurrence + 1;
    }
    SC_TRY(count_matches(x, in, what, from, in.n, occurrence, &count, &at));
    if (count == occurrence)
        *ret = (int32_t)sc_chars(sc_str_sub(in, 0, at)) + 1;
    return NULL;
}

/* instr with a start and an occurrence, under any collation. */
static struct sc_error *k_instr_nth(struct sc_call *c) {
    struct local *x = NULL;
    if (collation_of(c->e) != SC_COLL_DEFAULT)
        SC_TRY(begin(c, &x));
    SC_EACH(c, i) {
        int32_t occurrence = SC_ARG(c, int32_t, 3, i);
        if (occurrence < 1)
            return sc_error_at(SC_ERR(INVALID_OCCURRENCE, {"parameter", "`occurrence`"}, {"functionName", "`instr`"},
                                      {"actual", SC_F("%d", occurrence)}),
                               c->e->at);
        SC_TRY(nth_position(x, sc_arg_str(c, 0, i), sc_arg_str(c, 1, i), SC_ARG(c, int32_t, 2, i), occurrence,
                            &((int32_t *)c->out)[i]));
    }
    return NULL;
}

static sc_kernel_fn when_nth(const struct sc_expr *e, uint8_t *flags) {
    (void)flags;
    return e->n_args == 4 ? k_instr_nth : NULL;
}

static struct sc_error *k_locate(struct sc_call *c) { /* a null position counts as 0 */
    struct local *x;
    SC_TRY(begin(c, &x));
    SC_EACH(c, i) {
        ((int32_t *)c->out)[i] = 0;
        if (sc_vec_is_null(&c->args[2], i)) continue;
        if (sc_vec_is_null(&c->args[0], i) || sc_vec_is_null(&c->args[1], i)) {
            sc_call_null(c, i);
            continue;
        }
        int64_t from = SC_ARG(c, int32_t, 2, i);
        SC_TRY(position(x, sc_arg_str(c, 1, i), sc_arg_str(c, 0, i), sc_arg_str(c, 0, i).n ? from : SC_MIN(from, 1), &((int32_t *)c->out)[i]));
    }
    return NULL;
}

static struct sc_error *in_set(struct local *x, struct sc_str word, struct sc_str set, int32_t *ret) {
    int32_t place = 1;
    *ret = 0;
    if (memchr(word.p, ',', word.n)) return NULL;
    for (size_t at = 0; at <= set.n && !*ret; place++) {
        const char *comma = at < set.n ? memchr(set.p + at, ',', set.n - at) : NULL;
        size_t end = comma ? (size_t)(comma - set.p) : set.n;
        bool yes;
        SC_TRY(same(x, word, sc_str_sub(set, at, end), &yes));
        if (yes) *ret = place;
        at = end + 1;
    }
    return NULL;
}

static struct sc_error *k_find_in_set(struct sc_call *c) {
    struct local *x;
    SC_TRY(begin(c, &x));
    SC_EACH(c, i) SC_TRY(in_set(x, sc_arg_str(c, 0, i), sc_arg_str(c, 1, i), &((int32_t *)c->out)[i]));
    return NULL;
}

/* ---- parts between delimiters ---- */

/* Finds the n-th delimiter from the start (n > 0), or counts all of them (n 0). overlap: the next one may begin within the last. */
static struct sc_error *nth(struct local *x, struct sc_str in, struct sc_str what, int64_t n, bool overlap, int64_t *ret_seen, size_t *ret_at, size_t *ret_n) {
    bool found = true;
    size_t from = 0;
    for (*ret_seen = 0; what.n && (!n || *ret_seen < n); ++*ret_seen, from = *ret_at + (overlap ? sc_char_bytes(in.p + *ret_at, in.p + in.n) : SC_MAX(*ret_n, (size_t)1))) {
        if (from > in.n) return NULL;
        SC_TRY(sc_collator_find(x->col, in, what, from, &found, ret_at, ret_n));
        if (!found) return NULL;
    }
    return NULL;
}

static struct sc_error *split_part(struct local *x, struct sc_str in, struct sc_str by, int64_t part, struct sc_str *ret) {
    int64_t seen, all;
    size_t at = 0, n = 0, end, m;
    SC_TRY(nth(x, in, by, 0, false, &all, &end, &m));
    if (part < 0) part += all + 2;
    *ret = SC_STR("");
    if (part < 1 || part > all + 1) return NULL;
    if (part > 1) SC_TRY(nth(x, in, by, part - 1, false, &seen, &at, &n));
    if (part == all + 1) end = in.n;
    else SC_TRY(nth(x, in, by, part, false, &seen, &end, &m));
    *ret = sc_str_sub(in, at + n, end);
    return NULL;
}

static struct sc_error *substring_index(struct local *x, struct sc_str in, struct sc_str by, int64_t count, struct sc_str *ret) {
    int64_t seen, all;
    size_t at = 0, n = 0;
    SC_TRY(nth(x, in, by, 0, true, &all, &at, &n));
    *ret = !by.n || !count ? SC_STR("") : in;
    if (!by.n || !count || count > all || -count > all) return NULL;
    SC_TRY(nth(x, in, by, count > 0 ? count : all + count + 1, true, &seen, &at, &n));
    *ret = count > 0 ? sc_str_sub(in, 0, at) : sc_str_sub(in, at + n, in.n);
    return NULL;
}

static struct sc_error *k_part(struct sc_call *c) {
    struct local *x;
    struct sc_str part;
    SC_TRY(begin(c, &x));
    SC_EACH(c, i) {
        int64_t n = SC_ARG(c, int32_t, 2, i);
        bool split = c->e->fn == SC_F_SPLIT_PART;
        if (split && !n) return SC_ERR(INVALID_INDEX_OF_ZERO);
        SC_TRY((split ? split_part : substring_index)(x, sc_arg_str(c, 0, i), cut(c, sc_arg_str(c, 1, i)), n, &part));
        ((struct sc_strv *)c->out)[i] = sc_strv_make(part.p, (uint32_t)part.n);
    }
    return NULL;
}

/* ---- replacing and cutting off ---- */

static struct sc_error *replace(struct sc_call *c, uint32_t i, struct sc_buf *b) {
    struct local *x;
    struct sc_str in = sc_arg_str(c, 0, i), what = sc_arg_str(c, 1, i), by = c->n_args > 2 ? sc_arg_str(c, 2, i) : SC_STR("");
    SC_TRY(begin(c, &x));
    size_t from = 0, at, n;
    for (bool found = what.n != 0; found;) {
        SC_TRY(sc_collator_find(x->col, in, what, from, &found, &at, &n));
        if (!found || !n) break;
        sc_put_bytes(b, in.p + from, at - from);
        sc_put_bytes(b, by.p, by.n);
        from = at + n;
    }
    sc_put_bytes(b, in.p + from, in.n - from);
    return NULL;
}
SC_TEXTS(k_replace, replace)

static struct sc_str first_char(struct sc_str s) { return sc_str_sub(s, 0, s.n ? sc_char_bytes(s.p, s.p + s.n) : 0); }

/* Which character of `set` equals c? Counted from 0; -1: none. */
static struct sc_error *find_char(struct local *x, struct sc_str c, struct sc_str set, int64_t *ret) {
    for (*ret = 0; set.n; ++*ret) {
        struct sc_str one = first_char(set);
        bool yes;
        SC_TRY(same(x, c, one, &yes));
        if (yes) return NULL;
        set = sc_str_sub(set, one.n, set.n);
    }
    *ret = -1;
    return NULL;
}

static struct sc_error *translate(struct sc_call *c, uint32_t i, struct sc_buf *b) {
    struct local *x;
    struct sc_str in = sc_arg_str(c, 0, i), from = sc_arg_str(c, 1, i), to = sc_arg_str(c, 2, i);
    SC_TRY(begin(c, &x));
    while (in.n) {
        struct sc_str one = first_char(in), with = one;
        int64_t at;
        SC_TRY(find_char(x, one, from, &at));
        if (at >= 0) with = first_char(sc_str_sub(to, sc_skip_chars(to, at), to.n));
        sc_put_bytes(b, with.p, with.n);
        in = sc_str_sub(in, one.n, in.n);
    }
    return NULL;
}
SC_TEXTS(k_translate, translate)

static struct sc_str last_char(struct sc_str s) {
    size_t at = s.n;
    while (at && ((unsigned char)s.p[at - 1] & 0xc0) == 0x80) at--;
    return sc_str_sub(s, at ? at - 1 : 0, s.n);
}

/* Cuts the characters of `set` off one end. Under UTF8_LCASE an i with a dot above it counts as one: it is the lower case of İ. */
static struct sc_error *trim_end(struct local *x, bool lcase, struct sc_str set, bool front, struct sc_str *s) {
    const struct sc_str dotted = SC_STR("i\xcc\x87");
    while (s->n) {
        size_t n = SC_MIN(s->n, dotted.n);
        int64_t at = -1;
        if (lcase && sc_str_ieq(front ? sc_str_sub(*s, 0, n) : sc_str_sub(*s, s->n - n, s->n), dotted)) SC_TRY(find_char(x, dotted, set, &at));
        if (at < 0) {
            struct sc_str one = front ? first_char(*s) : last_char(*s);
            n = one.n;
            SC_TRY(find_char(x, one, set, &at));
        }
        if (at < 0) break;
        *s = front ? sc_str_sub(*s, n, s->n) : sc_str_sub(*s, 0, s->n - n);
    }
    return NULL;
}

static struct sc_error *trim(struct sc_call *c, uint32_t i, struct sc_buf *b) {
    struct local *x;
    struct sc_str s = sc_arg_str(c, 0, i), set = c->n_args > 1 ? sc_arg_str(c, 1, i) : SC_STR(" ");
    bool lcase = (collation_of(c->e) & ~SC_COLL_RTRIM) == SC_COLL_LCASE;
    SC_TRY(begin(c, &x));
    if (c->e->fn != SC_F_RTRIM) SC_TRY(trim_end(x, lcase, set, true, &s));
    struct sc_str text = memchr(set.p, ' ', set.n) ? s : cut(c, s), blanks = sc_str_sub(s, text.n, s.n); /* which RTRIM looks past, and keeps */
    if (c->e->fn != SC_F_LTRIM) SC_TRY(trim_end(x, lcase, set, false, &text));
    sc_put_bytes(b, text.p, text.n);
    sc_put_bytes(b, blanks.p, blanks.n);
    return NULL;
}
SC_TEXTS(k_trim, trim)

/* ---- the table ---- */

static sc_kernel_fn when_collated(const struct sc_expr *e, uint8_t *flags) {
    (void)flags;
    if (collation_of(e) == SC_COLL_DEFAULT) return NULL;
    switch (e->fn) {
    case SC_F_CONTAINS:
    case SC_F_STARTS_WITH:
    case SC_F_ENDS_WITH: return k_holds;
    case SC_F_INSTR: return k_instr;
    case SC_F_LOCATE: return k_locate;
    case SC_F_FIND_IN_SET: return k_find_in_set;
    case SC_F_SPLIT_PART:
    case SC_F_SUBSTRING_INDEX: return k_part;
    case SC_F_REPLACE: return k_replace;
    case SC_F_TRANSLATE: return k_translate;
    default: return k_trim;
    }
}

#define STR {SC_M_STR, SC_M_STR, SC_M_STR}
static const struct sc_kernel sc_kernels_collate_table[] = {
    {SC_F_COLLATION_KEY, 0, {SC_M_STR}, SC_M(BINARY), k_key, NULL, NULL},
    {SC_F_COLLATION_KEY, 0, {SC_M(ARRAY)}, SC_M(BINARY), k_nested_key, NULL, NULL},
    {SC_F_COLLATION_KEY, 0, {SC_M(STRUCT)}, SC_M(BINARY), k_nested_key, NULL, NULL},
    {SC_F_COLLATE, 0, {SC_M_STR}, SC_M_STR, k_collate, NULL, NULL},
    {SC_F_COLLATE, 0, {SC_M_STR, SC_M_STR}, SC_M_STR, k_collate, NULL, NULL},
    {SC_F_CONTAINS, 0, {SC_M_STR, SC_M_STR}, SC_M(BOOLEAN), NULL, when_collated, NULL},
    {SC_F_STARTS_WITH, 0, {SC_M_STR, SC_M_STR}, SC_M(BOOLEAN), NULL, when_collated, NULL},
    {SC_F_ENDS_WITH, 0, {SC_M_STR, SC_M_STR}, SC_M(BOOLEAN), NULL, when_collated, NULL},
    {SC_F_INSTR, 0, {SC_M_STR, SC_M_STR}, SC_M(INT), NULL, when_collated, NULL},
    {.fn = SC_F_INSTR, .choose = when_nth},
    {SC_F_LOCATE, SC_K_NULLS, {SC_M_STR, SC_M_STR, SC_M(INT)}, SC_M(INT), NULL, when_collated, NULL},
    {SC_F_FIND_IN_SET, 0, {SC_M_STR, SC_M_STR}, SC_M(INT), NULL, when_collated, NULL},
    {SC_F_SPLIT_PART, 0, {SC_M_STR, SC_M_STR, SC_M(INT)}, SC_M_STR, NULL, when_collated, NULL},
    {SC_F_SUBSTRING_INDEX, 0, {SC_M_STR, SC_M_STR, SC_M(INT)}, SC_M_STR, NULL, when_collated, NULL},
    {SC_F_REPLACE, 0, {SC_M_STR, SC_M_STR}, SC_M_STR, NULL, when_collated, NULL},
    {SC_F_REPLACE, 0, STR, SC_M_STR, NULL, when_collated, NULL},
    {SC_F_TRANSLATE, 0, STR, SC_M_STR, NULL, when_collated, NULL},
    {SC_F_TRIM, 0, {SC_M_STR}, SC_M_STR, NULL, when_collated, NULL},
    {SC_F_TRIM, 0, {SC_M_STR, SC_M_STR}, SC_M_STR, NULL, when_collated, NULL},
    {SC_F_LTRIM, 0, {SC_M_STR}, SC_M_STR, NULL, when_collated, NULL},
    {SC_F_LTRIM, 0, {SC_M_STR, SC_M_STR}, SC_M_STR, NULL, when_collated, NULL},
    {SC_F_RTRIM, 0, {SC_M_STR}, SC_M_STR, NULL, when_collated, NULL},
    {SC_F_RTRIM, 0, {SC_M_STR, SC_M_STR}, SC_M_STR, NULL, when_collated, NULL},
};
SC_KERNELS(sc_kernels_collate);
