/* Shredded variants put together again. What has the type that most of a column's values have lies in `typed_value`, as a column of that
 * type; an object's fields and an array's elements are pairs of the same kind. `value` has the rest, as variants.
 * https://github.com/apache/parquet-format/blob/master/VariantShredding.md */
#include "nest.h"

#include "roles/common/serde/variant/cast.h"

struct pair {
    const struct sc_vec *value, *typed; /* NULL: the file has none */
    const struct sc_pq_shape *shape;    /* of `typed` */
};

static bool has(const struct sc_vec *v, uint32_t row) { return v && !sc_vec_is_null(v, row); }

static struct sc_str text(const struct sc_vec *v, uint32_t row) { return sc_strv_str(&((const struct sc_strv *)v->data)[row]); }

/* The pair that a field or an element is. */
static struct pair pair_of(const struct sc_pq_shape *s, const struct sc_vec *v) {
    struct pair p = {0};
    for (uint32_t i = 0; s->kind == SC_PQ_FIELDS && i < s->n; i++) {
        if (sc_str_eqc(s->type->fields[i].name, "value")) p.value = &v->child[i];
        if (sc_str_eqc(s->type->fields[i].name, "typed_value")) p.typed = &v->child[i], p.shape = &s->child[i];
    }
    return p;
}

static struct sc_variant rest_of(const struct pair *p, struct sc_str names, uint32_t row) {
    struct sc_str v = text(p->value, row);
    return (struct sc_variant){(const uint8_t *)v.p, (const uint8_t *)names.p, (uint32_t)v.n, (uint32_t)names.n};
}

static struct sc_error *put(struct sc_variant_build *b, const struct pair *p, struct sc_str names, uint32_t row);

static bool is_field(const struct sc_type *t, struct sc_str name) {
    for (uint32_t i = 0; i < t->n_fields; i++)
        if (sc_str_eq(t->fields[i].name, name)) return true;
    return false;
}

/* Its shredded fields, then the others. */
static struct sc_error *put_object(struct sc_variant_build *b, const struct pair *p, struct sc_str names, uint32_t row) {
    struct sc_variant_items l;
    const struct sc_type *t = p->shape->type;
    sc_variant_open_items(b, &l);
    for (uint32_t i = 0; i < t->n_fields; i++) {
        struct pair f = pair_of(&p->shape->child[i], &p->typed->child[i]);
        if (!has(&p->typed->child[i], row) || (!has(f.value, row) && !has(f.typed, row))) continue;
        SC_TRY(sc_variant_next(b, &l, &t->fields[i].name));
        SC_TRY(put(b, &f, names, row));
    }
    if (has(p->value, row)) {
        struct sc_variant rest = rest_of(p, names, row), item;
        struct sc_variant_value x = sc_variant_read(&rest);
        struct sc_str name;
        if (x.kind != SC_V_OBJECT) return SC_ERR(MALFORMED_VARIANT, {NULL, NULL});
        for (uint32_t i = 0; i < x.n; i++) {
            if (!sc_variant_item(&rest, &x, i, &name, &item)) return SC_ERR(MALFORMED_VARIANT, {NULL, NULL});
            if (is_field(t, name)) continue;
            SC_TRY(sc_variant_next(b, &l, &name));
            SC_TRY(sc_variant_copy(b, &item));
        }
    }
    return sc_variant_close_items(b, &l, true);
}

static struct sc_error *put_array(struct sc_variant_build *b, const struct pair *p, struct sc_str names, uint32_t row) {
    struct sc_variant_items l;
    struct sc_listv v = ((const struct sc_listv *)p->typed->data)[row];
    struct pair e = pair_of(&p->shape->child[0], &p->typed->child[0]);
    sc_variant_open_items(b, &l);
    for (uint32_t i = 0; i < v.n; i++) {
        SC_TRY(sc_variant_next(b, &l, NULL));
        SC_TRY(put(b, &e, names, v.off + i));
    }
    return sc_variant_close_items(b, &l, false);
}

/* Where neither is there, but must be, a null stands. */
static struct sc_error *put(struct sc_variant_build *b, const struct pair *p, struct sc_str names, uint32_t row) {
    if (has(p->typed, row)) {
        if (p->shape->kind == SC_PQ_FIELDS) return put_object(b, p, names, row);
        if (p->shape->kind == SC_PQ_ITEMS) return put_array(b, p, names, row);
        if (!p->shape->is_uuid) return sc_variant_put(b, p->typed, row);
        sc_variant_bytes(b, SC_V_UUID, text(p->typed, row));
    } else if (has(p->value, row)) {
        struct sc_variant v = rest_of(p, names, row);
        return sc_variant_copy(b, &v);
    } else {
        sc_variant_null(b);
    }
    return NULL;
}

struct sc_error *sc_pq_unshred(struct sc_arena *a, const struct sc_pq_shape *s, const struct sc_vec *v, uint32_t row, struct sc_str *ret) {
    struct sc_variant_build b = {0};
    struct sc_buf out = {0};
    sc_variant_begin(&b, a);
    struct sc_error *e = put(&b, &(struct pair){&v[0], &v[2], &s->child[2]}, text(&v[1], row), row);
    if (!e) e = sc_variant_pack(&b, &out);
    if (!e) *ret = sc_arena_str(a, (struct sc_str){(const char *)out.p, out.n});
    sc_variant_build_free(&b);
    sc_buf_free(&out);
    return e || ret->p ? e : sc_error_no_memory();
}
