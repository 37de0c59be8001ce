/* Variants: from JSON and from other types, parts of them, and casts. */
#include "texts.h"
#include "roles/common/serde/variant/cast.h"
#include "roles/common/serde/variant/edit.h"
#include "roles/common/serde/variant/parse.h"
#include "roles/common/serde/variant/text.h"
#include "roles/common/value/datetime/zone.h"

struct local {
    struct sc_local base;
    struct sc_json_index index;
    struct sc_json_syntax syntax;
    struct sc_variant_build build;
    struct sc_variant_parser *parser;
    struct sc_buf out;
};

static void local_free(struct sc_local *base) {
    struct local *l = SC_CONTAINER_OF(base, struct local, base);
    sc_json_index_free(&l->index);
    sc_variant_build_free(&l->build);
    sc_variant_parser_free(l->parser);
    sc_buf_free(&l->out);
    free(l);
}

static struct sc_error *local_of(struct sc_call *c, struct local **ret) {
    if (!*c->local) {
        struct local *l = calloc(1, sizeof *l);
        SC_TRY_ALLOC(l);
        l->base.free = local_free;
        l->syntax.no_single_quotes = true;
        l->syntax.no_word_numbers = true;
        sc_json_index_init(&l->index);
        *c->local = &l->base;
    }
    *ret = SC_CONTAINER_OF(*c->local, struct local, base);
    (*ret)->out.n = 0;
    return NULL;
}

static struct sc_error *damaged(const struct sc_call *c) { return sc_error_at(SC_ERR(MALFORMED_VARIANT, {NULL, NULL}), c->e->at); }

/* ---- from JSON ---- */

/* *ok false: the text is no JSON. */
static struct sc_error *parse(struct sc_call *c, struct local *l, struct sc_str s, bool *ok) {
    char *copy = sc_arena_alloc(c->heap, s.n + SC_JSON_SLACK);
    SC_TRY_ALLOC(copy);
    if (s.n) memcpy(copy, s.p, s.n);
    memset(copy + s.n, 0, SC_JSON_SLACK);
    const char *p = copy;
    SC_TRY(sc_json_index_make(&l->index, &l->syntax, &p, s.n, ok));
    if (!*ok) return NULL;
    struct json j = json_start(&l->index, p, s.n, &l->syntax);
    struct json_token t = json_next(&j);
    sc_variant_begin(&l->build, c->heap);
    if (!j.broken) SC_TRY(sc_variant_from_json(&l->build, &j, &t));
    *ok = !j.broken && !(t.kind == JK_NUMBER && j.pos < j.n && !json_is_blank(j.p[j.pos])); /* what follows does not count, but for "1,2" */
    l->out.n = 0;
    return *ok ? sc_variant_pack(&l->build, &l->out) : NULL;
}

static struct sc_error *k_parse_json(struct sc_call *c) {
    struct local *l;
    bool tries = c->e->fn == SC_F_TRY_PARSE_JSON;
    SC_TRY(local_of(c, &l));
    if (!l->parser) SC_TRY_ALLOC(l->parser = sc_variant_parser_new());
    SC_EACH(c, i) {
        struct sc_str s = sc_texts_arg(c, 0, i), packed = sc_variant_parse(l->parser, s);
        if (packed.p && !sc_call_text(c, i, packed.p, packed.n)) return sc_error_no_memory();
        if (packed.p) continue;
        bool ok = true;
        struct sc_error *e = parse(c, l, s, &ok);
        if (e && e->cls != SC_E_OUT_OF_MEMORY && tries) {
            sc_error_free(e);
            ok = false;
        } else if (e) {
            return sc_error_at(e, c->e->at);
        }
        if (!ok && !tries) return sc_texts_malformed(c, s);
        if (!ok) sc_call_null(c, i);
        else if (!sc_call_text(c, i, (const char *)l->out.p, l->out.n)) return sc_error_no_memory();
    }
    return NULL;
}

/* ---- from and to other types ---- */

static struct sc_error *k_to_variant(struct sc_call *c) {
    struct local *l;
    SC_TRY(local_of(c, &l));
    SC_EACH(c, i) {
        sc_variant_begin(&l->build, c->heap);
        l->out.n = 0;
        SC_TRY(sc_error_at(sc_variant_put(&l->build, &c->args[0], i), c->e->at));
        SC_TRY(sc_variant_pack(&l->build, &l->out));
        if (!sc_call_text(c, i, (const char *)l->out.p, l->out.n)) return sc_error_no_memory();
    }
    return NULL;
}

static struct sc_error *bad_cast(const struct sc_call *c, const struct sc_variant *v) {
    struct sc_buf text = {0};
    const char *type = sc_type_sql(c->heap, c->e->type);
    sc_variant_json(v, c->state, false, &text);
    struct sc_error *e = SC_ERR(INVALID_VARIANT_CAST, {"value", SC_F("`%.*s`", (int)SC_MIN(text.n, (size_t)200), text.p ? (const char *)text.p : "")},
                                {"dataType", SC_F("\"%s\"", type ? type : "")});
    sc_buf_free(&text);
    return sc_error_at(e, c->e->at);
}

#define PATH_STEPS_MAX 16u

struct path {
    struct sc_str names[PATH_STEPS_MAX];
    uint64_t indexes[PATH_STEPS_MAX];
    uint32_t n;
};

/* False if the path is invalid or too long. */
static bool parse_path(struct sc_str text, struct path *ret) {
    size_t at = 1;
    if (!text.n || text.p[0] != '$') return false;
    for (ret->n = 0; at < text.n && ret->n < PATH_STEPS_MAX; ret->n++)
        if (!sc_variant_step(text, &at, &ret->names[ret->n], &ret->indexes[ret->n])) return false;
    return at == text.n;
}

/* variant_get(v, path [, type]), try_variant_get, and casts. */
static struct sc_error *k_variant_get(struct sc_call *c) {
    struct sc_texts_rows r;
    bool cast = c->e->kind == SC_X_CAST, tries = cast ? c->e->mode == SC_TRY : c->e->fn == SC_F_TRY_VARIANT_GET;
    struct path steps = {0};
    const bool is_parsed = cast || (c->args[1].form == SC_CONST && parse_path(sc_texts_arg(c, 1, 0), &steps));
    SC_TRY(sc_texts_rows_open(c, &r));
    sc_build_reserve(&r.values, c->n);
    SC_EACH(c, i) {
        struct sc_variant v, part;
        bool found = true;
        if (!sc_variant_open(sc_texts_arg(c, 0, i), &v)) return damaged(c);
        part = v;
        for (uint32_t k = 0; is_parsed && found && k < steps.n; k++) found = sc_variant_descend(&part, steps.names[k], (uint32_t)steps.indexes[k]);
        if (!is_parsed && !sc_variant_path(&v, sc_texts_arg(c, 1, i), &part, &found)) {
            struct sc_str path = sc_texts_arg(c, 1, i);
            return sc_error_at(SC_ERR(INVALID_VARIANT_PATH, {"path", SC_F(SC_STR_FMT, SC_STR_ARG(path))}, {"functionName", SC_F("`%s`", sc_fn_info((enum sc_fn)c->e->fn)->name)}), c->e->at);
        }
        r.at[i] = r.values.n;
        if (found && !sc_variant_get(&part, c->state, tries, &r.values) && !tries) return bad_cast(c, &part);
        if (r.values.n == r.at[i]) r.at[i] = SC_NO_ROW;
    }
    return sc_texts_rows_end(c, &r);
}

/* ---- what they are ---- */

static struct sc_error *k_is_variant_null(struct sc_call *c) {
    uint8_t *o = c->out;
    SC_EACH(c, i) {
        struct sc_variant v;
        o[i] = 0;
        if (sc_vec_is_null(&c->args[0], i)) continue;
        if (!sc_variant_open(sc_texts_arg(c, 0, i), &v)) return damaged(c);
        o[i] = sc_variant_read(&v).kind == SC_V_NULL;
    }
    return NULL;
}

static struct sc_error *k_schema_of_variant(struct sc_call *c) {
    struct local *l;
    SC_TRY(local_of(c, &l));
    SC_EACH(c, i) {
        struct sc_variant v;
        const struct sc_type *t = sc_variant_open(sc_texts_arg(c, 0, i), &v) ? sc_variant_type(c->heap, &v) : NULL;
        if (!t) return damaged(c);
        l->out.n = 0;
        sc_variant_type_text(c->heap, t, &l->out);
        if (l->out.failed || !sc_call_text(c, i, (const char *)l->out.p, l->out.n)) return sc_error_no_memory();
    }
    return NULL;
}

/* variant_explode: an array of structs of place, name and value, of which the generator makes rows. */
static struct sc_error *k_variant_explode(struct sc_call *c) {
    SC_EACH(c, i) {
        struct sc_variant v;
        if (!sc_variant_open(sc_texts_arg(c, 0, i), &v)) return damaged(c);
        struct sc_variant_value x = sc_variant_read(&v);
        struct sc_build *row = sc_call_open(c, i);
        for (uint32_t k = 0; x.kind >= SC_V_ARRAY && k < x.n; k++) {
            struct sc_str name;
            struct sc_variant item;
            if (!sc_variant_item(&v, &x, k, &name, &item)) return damaged(c);
            SC_BUILD_PUT(&row->child[0], int32_t, (int32_t)k);
            if (x.kind == SC_V_OBJECT) sc_build_str(&row->child[1], name);
            else sc_build_null(&row->child[1]);
            if (!sc_variant_get(&item, NULL, false, &row->child[2])) return damaged(c);
            sc_build_close(row);
        }
    }
    return NULL;
}

/* ---- changed ---- */

static const struct {
    enum sc_fn fn;
    enum sc_variant_op op;
    bool tries;
} edits[] = {{SC_F_VARIANT_INSERT, SC_VE_INSERT, false}, {SC_F_TRY_VARIANT_INSERT, SC_VE_INSERT, true}, {SC_F_VARIANT_SET, SC_VE_SET, false},
             {SC_F_TRY_VARIANT_SET, SC_VE_SET, true}, {SC_F_VARIANT_ARRAY_APPEND, SC_VE_APPEND, false}, {SC_F_TRY_VARIANT_ARRAY_APPEND, SC_VE_APPEND, true}};

static const char *function_name(const struct sc_call *c) { return sc_arena_printf(c->heap, "`%s`", sc_fn_info((enum sc_fn)c->e->fn)->name); }

/* (variant, path, value [, create]): what does not fit is null in the try_ forms, paths that are none stay errors. */
static struct sc_error *k_variant_edit(struct sc_call *c) {
    struct local *l;
    size_t k = 0;
    while (edits[k].fn != c->e->fn) k++;
    SC_TRY(local_of(c, &l));
    SC_EACH(c, i) {
        struct sc_variant v, value;
        if (!sc_variant_open(sc_texts_arg(c, 0, i), &v) || !sc_variant_open(sc_texts_arg(c, 2, i), &value)) return damaged(c);
        struct sc_variant_edit edit = {edits[k].op, c->n_args < 4 || SC_ARG(c, uint8_t, 3, i), &value, function_name(c)};
        sc_variant_begin(&l->build, c->heap);
        l->out.n = 0;
        struct sc_error *e = sc_variant_change(&l->build, &v, sc_texts_arg(c, 1, i), &edit);
        if (e && edits[k].tries && (e->cls == SC_E_VARIANT_PATH_TYPE_MISMATCH || e->cls == SC_E_VARIANT_DUPLICATE_KEY)) {
            sc_error_free(e);
            sc_call_null(c, i);
            continue;
        }
        if (!e) e = sc_variant_pack(&l->build, &l->out);
        if (e) return sc_error_at(e, c->e->at);
        if (!sc_call_text(c, i, (const char *)l->out.p, l->out.n)) return sc_error_no_memory();
    }
    return NULL;
}

/* Paths that are null are passed over; each counts on what the ones before it left. */
static struct sc_error *k_variant_delete(struct sc_call *c) {
    struct local *l;
    struct sc_variant_edit edit = {.op = SC_VE_DELETE, .function = function_name(c)};
    SC_TRY(local_of(c, &l));
    SC_EACH(c, i) {
        if (sc_vec_is_null(&c->args[0], i)) {
            sc_call_null(c, i);
            continue;
        }
        struct sc_str packed = sc_texts_arg(c, 0, i);
        for (uint32_t k = 1; k < c->n_args; k++) {
            struct sc_variant v;
            if (sc_vec_is_null(&c->args[k], i)) continue;
            if (!sc_variant_open(packed, &v)) return damaged(c);
            sc_variant_begin(&l->build, c->heap);
            l->out.n = 0;
            SC_TRY(sc_error_at(sc_variant_change(&l->build, &v, sc_texts_arg(c, k, i), &edit), c->e->at));
            SC_TRY(sc_variant_pack(&l->build, &l->out));
            packed = sc_arena_str(c->heap, (struct sc_str){(const char *)l->out.p, l->out.n});
            SC_TRY_ALLOC(packed.p);
        }
        if (!sc_call_text(c, i, packed.p, packed.n)) return sc_error_no_memory();
    }
    return NULL;
}

static struct sc_error *k_variant_strip(struct sc_call *c) {
    struct local *l;
    SC_TRY(local_of(c, &l));
    SC_EACH(c, i) {
        struct sc_variant v;
        if (!sc_variant_open(sc_texts_arg(c, 0, i), &v)) return damaged(c);
        sc_variant_begin(&l->build, c->heap);
        l->out.n = 0;
        SC_TRY(sc_error_at(sc_variant_strip(&l->build, &v, c->n_args < 2 || SC_ARG(c, uint8_t, 1, i)), c->e->at));
        SC_TRY(sc_variant_pack(&l->build, &l->out));
        if (!sc_call_text(c, i, (const char *)l->out.p, l->out.n)) return sc_error_no_memory();
    }
    return NULL;
}

static struct sc_error *k_is_valid_variant(struct sc_call *c) {
    uint8_t *o = c->out;
    SC_EACH(c, i) {
        struct sc_variant v;
        o[i] = sc_variant_open(sc_texts_arg(c, 0, i), &v) && sc_variant_valid(&v);
    }
    return NULL;
}

#define V SC_M(VARIANT)
#define TEXT SC_M(STRING)

static const struct sc_kernel sc_kernels_variant_table[] = {
    {.fn = SC_F_PARSE_JSON, .flags = SC_K_RAISES, .run = k_parse_json},
    {.fn = SC_F_TRY_PARSE_JSON, .run = k_parse_json},
    {SC_F_TO_VARIANT_OBJECT, SC_K_RAISES, {SC_M(STRUCT) | SC_M(ARRAY) | SC_M(MAP)}, V, k_to_variant, NULL, NULL},
    {.fn = SC_F_IS_VARIANT_NULL, .flags = SC_K_NULLS | SC_K_RAISES, .run = k_is_variant_null},
    {.fn = SC_F_SCHEMA_OF_VARIANT, .flags = SC_K_RAISES, .run = k_schema_of_variant},
    {SC_F_VARIANT_EXPLODE, SC_K_RAISES, {V}, SC_M(ARRAY), k_variant_explode, NULL, NULL},
    {SC_F_VARIANT_EXPLODE_OUTER, SC_K_RAISES, {V}, SC_M(ARRAY), k_variant_explode, NULL, NULL},
    {SC_F_VARIANT_GET, SC_K_RAISES, {V, SC_M_STR}, SC_M_ANY, k_variant_get, NULL, sc_prepare_named_zone},
    {SC_F_VARIANT_GET, SC_K_RAISES, {V, SC_M_STR, TEXT}, SC_M_ANY, k_variant_get, NULL, sc_prepare_named_zone},
    {SC_F_TRY_VARIANT_GET, SC_K_RAISES, {V, SC_M_STR}, SC_M_ANY, k_variant_get, NULL, sc_prepare_named_zone},
    {SC_F_TRY_VARIANT_GET, SC_K_RAISES, {V, SC_M_STR, TEXT}, SC_M_ANY, k_variant_get, NULL, sc_prepare_named_zone},
    {SC_F_VARIANT_INSERT, SC_K_RAISES, {V, SC_M_STR, V}, V, k_variant_edit, NULL, NULL},
    {SC_F_TRY_VARIANT_INSERT, SC_K_RAISES, {V, SC_M_STR, V}, V, k_variant_edit, NULL, NULL},
    {SC_F_VARIANT_SET, SC_K_RAISES | SC_K_VARIADIC, {V, SC_M_STR, V | SC_M(BOOLEAN)}, V, k_variant_edit, NULL, NULL},
    {SC_F_TRY_VARIANT_SET, SC_K_RAISES | SC_K_VARIADIC, {V, SC_M_STR, V | SC_M(BOOLEAN)}, V, k_variant_edit, NULL, NULL},
    {SC_F_VARIANT_ARRAY_APPEND, SC_K_RAISES, {V, SC_M_STR, V}, V, k_variant_edit, NULL, NULL},
    {SC_F_TRY_VARIANT_ARRAY_APPEND, SC_K_RAISES, {V, SC_M_STR, V}, V, k_variant_edit, NULL, NULL},
    {.fn = SC_F_VARIANT_DELETE, .flags = SC_K_NULLS | SC_K_RAISES, .run = k_variant_delete},
    {.fn = SC_F_VARIANT_STRIP_NULLS, .flags = SC_K_RAISES, .run = k_variant_strip},
    {.fn = SC_F_IS_VALID_VARIANT, .run = k_is_valid_variant},
    {SC_K_CAST, SC_K_RAISES, {V}, SC_M_ANY, k_variant_get, NULL, sc_prepare_named_zone},
    {SC_K_CAST, SC_K_RAISES, {SC_M_ANY}, V, k_to_variant, NULL, NULL},
};
SC_KERNELS(sc_kernels_variant);
