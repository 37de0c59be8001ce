/* Columns of char(n) hold blanks up to their length, so what they are compared with is filled up alike: 'ab' equals a char(3) that was
 * given 'ab'. */
#include "types.h"

struct sc_error *sc_an_char_column(struct sc_an *an, uint32_t attr, const struct sc_type *t) {
    if (t->id != SC_T_CHAR || sc_conf_bool(an->env->conf, SC_K_CHAR_AS_STRING)) return NULL;
    SC_TRY_ALLOC(sc_vec_push(an->a, &an->chars, ((struct sc_an_char){attr, t->length})));
    return NULL;
}

/* Characters of a char column's values or of a text in the statement; 0: neither. */
static uint32_t length_of(const struct sc_an *an, const struct sc_expr *e, bool *ret_column) {
    uint32_t n = 0;
    *ret_column = false;
    if (e->kind == SC_X_LITERAL && sc_type_is_string(e->type) && !e->value->null)
        for (size_t i = 0; i < e->value->s.n; i++) n += ((unsigned char)e->value->s.p[i] & 0xc0) != 0x80;
    if (e->kind != SC_X_COLUMN && e->kind != SC_X_OUTER) return n;
    for (size_t i = 0; i < an->chars.n; i++)
        if (an->chars.v[i].attr == e->col) {
            *ret_column = true;
            return an->chars.v[i].length;
        }
    return 0;
}

static struct sc_error *fill(struct sc_an *an, uint32_t length, const struct sc_expr **e) {
    const struct sc_expr *n = sc_expr_literal(an->a, sc_type_of(SC_T_INT), (struct sc_value){.i = length});
    const struct sc_expr *blank = sc_expr_literal(an->a, sc_type_of(SC_T_STRING), (struct sc_value){.s = SC_STR(" ")});
    if (!n || !blank) return sc_error_no_memory();
    SC_TRY_ALLOC(*e = sc_expr_call(an->a, SC_F_RPAD, (*e)->type->collation ? (*e)->type : sc_type_of(SC_T_STRING), (const struct sc_expr *const[]){*e, n, blank}, 3));
    return NULL;
}

struct sc_error *sc_an_char_sides(struct sc_an *an, struct sc_typed *l, struct sc_typed *r) {
    bool lc, rc;
    if (!an->chars.n) return NULL;
    uint32_t ln = length_of(an, l->e, &lc), rn = length_of(an, r->e, &rc);
    bool lit = l->e->kind == SC_X_LITERAL || r->e->kind == SC_X_LITERAL;
    if (!(lc || rc) || !((lc && rc) || lit)) return NULL;
    bool unpadded = !sc_an_pads_on_read(an); /* a column may then be shorter than its type */
    if (ln < rn || (lc && unpadded))
        SC_TRY(fill(an, SC_MAX(ln, rn), &l->e));
    if (rn < ln || (rc && unpadded))
        SC_TRY(fill(an, SC_MAX(ln, rn), &r->e));
    return NULL;
}

struct sc_error *sc_an_char_list(struct sc_an *an, struct sc_typed *v, uint32_t n) {
    bool column, other;
    uint32_t most = an->chars.n ? length_of(an, v[0].e, &column) : 0;
    if (!most || !column) return NULL;
    for (uint32_t i = 1; i < n; i++) {
        if (v[i].e->kind != SC_X_LITERAL || !sc_type_is_string(v[i].e->type)) return NULL;
        most = SC_MAX(most, length_of(an, v[i].e, &other));
    }
    for (uint32_t i = 0; i < n; i++)
        if (length_of(an, v[i].e, &other) < most || (other && !sc_an_pads_on_read(an))) SC_TRY(fill(an, most, &v[i].e));
    return NULL;
}

const struct sc_type *sc_an_unsized(struct sc_arena *a, const struct sc_type *t) {
    if (!sc_type_has_length(t)) return t;
    struct sc_type *copy = SC_NEW(a, struct sc_type);
    struct sc_field *fields = SC_NEW_N(a, struct sc_field, t->n_fields);
    if (!copy || !fields) return NULL;
    *copy = t->n_fields ? *t : (struct sc_type){.id = SC_T_STRING, .collation = t->collation};
    for (uint32_t i = 0; i < t->n_fields; i++) {
        fields[i] = t->fields[i];
        if (!(fields[i].type = sc_an_unsized(a, fields[i].type))) return NULL;
        copy->fields = fields;
    }
    return copy;
}

struct sc_error *sc_unchecked_type(struct sc_arena *a, const struct sc_conf *conf, const struct sc_type **t, struct sc_error_place at) {
    if (!sc_type_has_length(*t) || sc_conf_bool(conf, SC_K_PRESERVE_CHAR)) return NULL;
    if (!sc_conf_bool(conf, SC_K_CHAR_AS_STRING)) return sc_error_at(SC_ERR(CHAR_AS_STRING), at);
    SC_TRY_ALLOC(*t = sc_an_unsized(a, *t));
    return NULL;
}
