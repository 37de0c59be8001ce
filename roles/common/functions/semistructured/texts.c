#include "texts.h"

#include "base/utf8.h"

struct sc_batch sc_texts_fields(const struct sc_call *c) {
    const struct sc_vec *v = &c->args[0];
    if (v->form == SC_CONST) return (struct sc_batch){1, v->n_child, v->child};
    return (struct sc_batch){c->rows && c->n ? c->rows[c->n - 1] + 1 : c->n, v->n_child, v->child, c->rows, c->n};
}

struct sc_error *sc_texts_put(struct sc_call *c, uint32_t k, struct sc_buf *text) {
    sc_utf8_repair_buffer(text);
    return text->failed || !sc_call_text(c, c->rows ? c->rows[k] : k, (const char *)text->p, text->n) ? sc_error_no_memory() : NULL;
}

struct sc_error *sc_texts_options(struct sc_arena *a, const struct sc_expr *e, struct sc_option **ret, uint32_t *ret_n) {
    const struct sc_expr *last = e->args[e->n_args - 1];
    *ret = NULL;
    *ret_n = 0;
    if (e->n_args < 2 || last->type->id != SC_T_MAP || last->kind != SC_X_LITERAL || last->value->null) return NULL;
    const struct sc_value *v = last->value;
    *ret = SC_NEW_N(a, struct sc_option, v->n_items / 2);
    SC_TRY_ALLOC(*ret);
    for (uint32_t i = 0; i + 1 < v->n_items; i += 2)
        if (!v->items[i].null && !v->items[i + 1].null) (*ret)[(*ret_n)++] = (struct sc_option){v->items[i].s, v->items[i + 1].s};
    return NULL;
}

struct sc_forms_env sc_texts_env(struct sc_arena *a, const struct sc_expr *e, const struct sc_program_env *env, bool writing) {
    const struct sc_type *t = writing ? e->args[0]->type : e->type;
    return (struct sc_forms_env){.a = a, .zone_name = sc_str_c(env->zone_name), .writing = writing, .type = t->n_fields ? t : NULL};
}

struct sc_error *sc_texts_rows_open(struct sc_call *c, struct sc_texts_rows *ret) {
    ret->at = SC_NEW_N(c->heap, uint32_t, c->total);
    SC_TRY_ALLOC(ret->at);
    return sc_build_init(&ret->values, c->heap, c->e->type);
}

struct sc_error *sc_texts_rows_end(struct sc_call *c, struct sc_texts_rows *r) {
    struct sc_vec v;
    SC_TRY(sc_build_end(&r->values, &v));
    return sc_call_pick(c, &v, r->at);
}

void sc_texts_mark(struct sc_build *to, struct sc_str corrupt, struct sc_str text) {
    for (uint32_t i = 0; i < to->n_child; i++) {
        if (!sc_str_eq(to->type->fields[i].name, corrupt) || to->type->fields[i].type->id != SC_T_STRING) continue;
        sc_build_cut(&to->child[i], to->n - 1);
        sc_build_str(&to->child[i], text);
    }
}

void sc_texts_put_malformed(struct sc_build *to, struct sc_str corrupt, struct sc_str text) {
    sc_build_close_with_nulls(to);
    sc_texts_mark(to, corrupt, text);
}

struct sc_error *sc_texts_malformed(const struct sc_call *c, struct sc_str text) {
    return sc_error_at(SC_ERR(MALFORMED_RECORD, {"badRecord", SC_F(SC_STR_FMT, (int)SC_MIN(text.n, (size_t)200), text.p)}, {"path", sc_fn_info((enum sc_fn)c->e->fn)->name}), c->e->at);
}
