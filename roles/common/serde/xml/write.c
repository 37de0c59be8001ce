#include "write.h"

#include <ctype.h>

#include "../variant/text.h"

static void put_str(struct sc_buf *out, struct sc_str s) { sc_put_bytes(out, s.p, s.n); }

struct ctx {
    const struct sc_xml_options *o;
    struct sc_buf *out;
    struct sc_error **error; /* the first */
};

static void refuse(const struct ctx *c, struct sc_str name, const char *reason) {
    if (!*c->error) *c->error = SC_ERR(INVALID_ARGUMENT, {"what", SC_F("Cannot write `" SC_STR_FMT "` as XML", SC_STR_ARG(sc_str_sub(name, 0, 100)))}, {"reason", reason});
}

static void put_name(const struct ctx *c, struct sc_str name) {
    bool is_valid = name.n && !strchr("0123456789-.", name.p[0]);
    for (size_t i = 0; i < name.n && c->o->validates_names; i++)
        is_valid &= name.p[i] & 0x80 || isalnum(name.p[i]) || name.p[i] == '_' || name.p[i] == ':' || name.p[i] == '-' || name.p[i] == '.';
    if (!is_valid && c->o->validates_names) refuse(c, name, "that is not a name of an element or attribute. Rename it, or set validateName to false");
    put_str(c->out, name);
}

/* False if it has a control character. */
static bool put_escaped(struct sc_buf *out, struct sc_str s, bool attribute) {
    for (size_t i = 0; i < s.n; i++) {
        char c = s.p[i];
        if ((unsigned char)c < ' ' && c != '\t' && c != '\n' && c != '\r') return false;
        if (c == '&') put_str(out, SC_STR("&amp;"));
        else if (c == '<') put_str(out, SC_STR("&lt;"));
        else if (c == '>' && (!i || s.p[i - 1] == ']')) put_str(out, SC_STR("&gt;")); /* where it could end ]]> */
        else if (c == '\r' || (attribute && (c == '\n' || c == '\t'))) sc_put_fmt(out, "&#x%x;", (unsigned)c); /* a parser would change these */
        else if (c == '"' && attribute) put_str(out, SC_STR("&quot;"));
        else sc_put_u8(out, (uint8_t)c);
    }
    return true;
}

static void new_line(const struct ctx *c, uint32_t depth) {
    if (!c->o->indent.n) return;
    sc_put_u8(c->out, '\n');
    for (uint32_t i = 0; i < depth; i++) put_str(c->out, c->o->indent);
}

/* ---- values: a row of a vector, or a part of a variant ---- */

enum shape { NOTHING, SCALAR, LIST, MEMBERS };

struct value {
    enum shape shape;
    uint32_t n;             /* parts */
    const struct sc_vec *v; /* NULL: it is `variant` */
    uint32_t row;           /* of an array or map: its first in the children */
    struct sc_variant variant;
};

static struct value of_variant(struct sc_variant v) {
    const struct sc_variant_value x = sc_variant_read(&v);
    return (struct value){x.kind <= SC_V_NULL ? NOTHING : x.kind == SC_V_ARRAY ? LIST : x.kind == SC_V_OBJECT ? MEMBERS : SCALAR, x.n, .variant = v};
}

static struct value of_row(const struct sc_vec *v, uint32_t row) {
    struct sc_variant variant;
    if (sc_vec_is_null(v, row)) return (struct value){NOTHING};
    if (v->phys == SC_P_STRUCT) return (struct value){MEMBERS, v->type->n_fields, v, v->form == SC_CONST ? 0 : row};
    if (v->phys == SC_P_LIST) {
        const struct sc_listv l = ((const struct sc_listv *)v->data)[sc_vec_index(v, row)];
        return (struct value){v->type->id == SC_T_MAP ? MEMBERS : LIST, l.n, v, l.off};
    }
    if (v->type->id != SC_T_VARIANT) return (struct value){SCALAR, 0, v, row};
    return sc_variant_open(sc_strv_str(&((const struct sc_strv *)sc_vec_values(v))[sc_vec_index(v, row)]), &variant) ? of_variant(variant) : (struct value){NOTHING};
}

/* The name of a map's entry is in `key`. */
static struct value part_of(const struct ctx *c, const struct value *x, uint32_t i, struct sc_buf *key, struct sc_str *ret_name) {
    *ret_name = SC_STR("");
    if (!x->v) {
        const struct sc_variant_value whole = sc_variant_read(&x->variant);
        struct sc_variant item;
        return sc_variant_item(&x->variant, &whole, i, ret_name, &item) ? of_variant(item) : (struct value){NOTHING};
    }
    if (x->shape == LIST) return of_row(&x->v->child[0], x->row + i);
    if (x->v->phys == SC_P_STRUCT) {
        *ret_name = x->v->type->fields[i].name;
        return of_row(&x->v->child[i], x->row);
    }
    key->n = 0;
    sc_forms_put(&c->o->forms, key, &x->v->child[0], x->row + i);
    if (key->n) *ret_name = (struct sc_str){(const char *)key->p, key->n};
    return of_row(&x->v->child[1], x->row + i);
}

/* ---- elements ---- */

static bool is_omitted(const struct ctx *c, const struct value *x) { return x->shape == NOTHING && !x->variant.v && !c->o->has_null_value; }

static void put_text(const struct ctx *c, struct sc_str name, const struct value *x, bool attribute) {
    struct sc_buf text = {0};
    if (x->shape == NOTHING) put_str(&text, c->o->null_value);
    else if (x->v) sc_forms_put(&c->o->forms, &text, x->v, x->row);
    else text.failed |= !sc_variant_json(&x->variant, c->o->forms.zone, true, &text);
    if (!put_escaped(c->out, (struct sc_str){(const char *)text.p, text.n}, attribute))
        refuse(c, name, "a value has a control character, which XML 1.0 forbids. Remove it, for example with regexp_replace");
    c->out->failed |= text.failed;
    sc_buf_free(&text);
}

static bool is_attribute(const struct sc_xml_options *o, struct sc_str name, const struct value *x) {
    return x->shape <= SCALAR && o->attribute_prefix.n && sc_str_starts(name, o->attribute_prefix) && !sc_str_eq(name, o->value_tag);
}

static void put_element(const struct ctx *c, struct sc_str name, const struct value *x, uint32_t depth);

/* On a line of its own, or as text if it has the name of the value tag. True: it has put an element. */
static bool put_child(const struct ctx *c, struct sc_str name, const struct value *x, uint32_t depth) {
    if (is_omitted(c, x)) return false;
    if (x->shape <= SCALAR && sc_str_eq(name, c->o->value_tag)) {
        put_text(c, name, x, false);
        return false;
    }
    new_line(c, depth);
    put_element(c, name, x, depth);
    return true;
}

/* An array is a child for each of its elements. */
static bool put_children(const struct ctx *c, struct sc_str name, const struct value *x, uint32_t depth) {
    if (x->shape != LIST) return put_child(c, name, x, depth);
    bool has_elements = false;
    for (uint32_t i = 0; i < x->n; i++) {
        const struct value element = part_of(c, x, i, NULL, &(struct sc_str){0});
        has_elements |= put_child(c, name, &element, depth);
    }
    return has_elements;
}

/* Either the attributes, or all else. */
static bool put_members(const struct ctx *c, const struct value *x, bool attributes, uint32_t depth) {
    struct sc_buf key = {0};
    bool has_elements = false;
    for (uint32_t i = 0; x->shape == MEMBERS && i < x->n; i++) {
        struct sc_str name;
        const struct value member = part_of(c, x, i, &key, &name);
        if (is_attribute(c->o, name, &member) != attributes || is_omitted(c, &member)) continue;
        if (!attributes) {
            has_elements |= put_children(c, name, &member, depth);
            continue;
        }
        sc_put_u8(c->out, ' ');
        put_name(c, sc_str_sub(name, c->o->attribute_prefix.n, name.n));
        put_str(c->out, SC_STR("=\""));
        put_text(c, name, &member, true);
        sc_put_u8(c->out, '"');
    }
    c->out->failed |= key.failed;
    sc_buf_free(&key);
    return has_elements;
}

static void put_element(const struct ctx *c, struct sc_str name, const struct value *x, uint32_t depth) {
    c->out->failed |= depth > 2 * SC_VARIANT_DEPTH_MAX; /* only a damaged variant is so deep */
    if (c->out->failed) return;
    sc_put_u8(c->out, '<');
    put_name(c, name);
    put_members(c, x, true, depth);
    sc_put_u8(c->out, '>');
    const size_t content = c->out->n;
    if (x->shape <= SCALAR) put_text(c, name, x, false);
    else if (x->shape == LIST ? put_children(c, c->o->item_name, x, depth + 1) : put_members(c, x, false, depth + 1)) new_line(c, depth);
    if ((x->shape == NOTHING ? !c->o->has_null_value : x->shape != SCALAR) && c->out->n == content && !c->out->failed) {
        c->out->n--;
        put_str(c->out, SC_STR("/>"));
    } else {
        put_str(c->out, SC_STR("</"));
        put_str(c->out, name);
        sc_put_u8(c->out, '>');
    }
}

struct sc_error *sc_xml_put(const struct sc_xml_options *o, struct sc_buf *out, const struct sc_schema *names, const struct sc_vec *cols, uint32_t row, uint32_t depth) {
    const struct sc_type type = {.id = SC_T_STRUCT, .n_fields = names->n, .fields = names->fields};
    const struct sc_vec all = {.type = &type, .phys = SC_P_STRUCT, .child = (struct sc_vec *)(uintptr_t)cols};
    const bool is_variant = o->forms.variant.n && names->n == 1 && cols->type->id == SC_T_VARIANT;
    const struct value x = is_variant ? of_row(cols, row) : (struct value){MEMBERS, names->n, &all, row};
    struct sc_error *e = NULL;
    put_element(&(struct ctx){o, out, &e}, o->row_tag, &x, depth);
    return e;
}
