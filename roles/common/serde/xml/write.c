#include "write.h"

static void put_str(struct sc_buf *out, struct sc_str s) { sc_put_bytes(out, s.p, s.n); }

static void put_escaped(struct sc_buf *out, struct sc_str s, bool attribute) {
    for (size_t i = 0; i < s.n; i++) {
        char c = s.p[i];
        if (c == '&') put_str(out, SC_STR("&amp;"));
        else if (c == '<') put_str(out, SC_STR("&lt;"));
        else if (c == '>') put_str(out, SC_STR("&gt;"));
        else if (c == '"' && attribute) put_str(out, SC_STR("&quot;"));
        else sc_put_u8(out, (uint8_t)c);
    }
}

struct ctx {
    const struct sc_xml_options *o;
    struct sc_buf *out;
};

static void new_line(const struct ctx *c, uint32_t depth) {
    if (!c->o->indent.n) return;
    sc_put_u8(c->out, '\n');
    for (uint32_t i = 0; i < depth; i++) put_str(c->out, c->o->indent);
}

static void put_text(const struct ctx *c, const struct sc_vec *v, uint32_t row, bool attribute) {
    struct sc_buf text = {0};
    sc_forms_put(&c->o->forms, &text, v, row);
    put_escaped(c->out, (struct sc_str){(const char *)text.p, text.n}, attribute);
    c->out->failed |= text.failed;
    sc_buf_free(&text);
}

static void put_element(const struct ctx *c, struct sc_str name, const struct sc_vec *v, uint32_t row, uint32_t depth);

/* A struct's attributes and elements; the value tag is plain text. */
static void put_struct(const struct ctx *c, struct sc_str name, const struct sc_field *fields, uint32_t n, const struct sc_vec *cols, uint32_t row, uint32_t depth) {
    const struct sc_xml_options *o = c->o;
    bool elements = false;
    sc_put_u8(c->out, '<');
    put_str(c->out, name);
    for (uint32_t i = 0; i < n; i++) {
        uint32_t r = cols[i].form == SC_CONST ? 0 : row;
        bool value = sc_str_eq(fields[i].name, o->value_tag), attribute = !value && o->attribute_prefix.n && sc_str_starts(fields[i].name, o->attribute_prefix);
        if (!attribute || sc_vec_is_null(&cols[i], r)) continue;
        sc_put_fmt(c->out, " " SC_STR_FMT "=\"", SC_STR_ARG(sc_str_sub(fields[i].name, o->attribute_prefix.n, fields[i].name.n)));
        put_text(c, &cols[i], r, true);
        sc_put_u8(c->out, '"');
    }
    sc_put_u8(c->out, '>');
    for (uint32_t i = 0; i < n; i++) {
        uint32_t r = cols[i].form == SC_CONST ? 0 : row;
        bool value = sc_str_eq(fields[i].name, o->value_tag), attribute = !value && o->attribute_prefix.n && sc_str_starts(fields[i].name, o->attribute_prefix);
        if (attribute || (sc_vec_is_null(&cols[i], r) && !o->has_null_value)) continue;
        if (value) {
            put_text(c, &cols[i], r, false);
            continue;
        }
        put_element(c, fields[i].name, &cols[i], r, depth + 1);
        elements = true;
    }
    if (elements) new_line(c, depth);
    sc_put_fmt(c->out, "</" SC_STR_FMT ">", SC_STR_ARG(name));
}

static void put_element(const struct ctx *c, struct sc_str name, const struct sc_vec *v, uint32_t row, uint32_t depth) {
    if (v->type->id == SC_T_ARRAY && !sc_vec_is_null(v, row)) { /* an element for each of its own */
        struct sc_listv l = ((const struct sc_listv *)v->data)[sc_vec_index(v, row)];
        for (uint32_t i = 0; i < l.n; i++) put_element(c, v->child[0].type->id == SC_T_ARRAY ? c->o->item_name : name, &v->child[0], l.off + i, depth);
        return;
    }
    new_line(c, depth);
    if (v->type->id == SC_T_STRUCT && !sc_vec_is_null(v, row)) {
        put_struct(c, name, v->type->fields, v->type->n_fields, v->child, row, depth);
        return;
    }
    sc_put_fmt(c->out, "<" SC_STR_FMT ">", SC_STR_ARG(name));
    if (sc_vec_is_null(v, row)) {
        put_escaped(c->out, c->o->null_value, false);
    } else if (v->type->id == SC_T_MAP) {
        struct sc_listv l = ((const struct sc_listv *)v->data)[sc_vec_index(v, row)];
        for (uint32_t i = 0; i < l.n; i++) {
            struct sc_buf key = {0};
            sc_forms_put(&c->o->forms, &key, &v->child[0], l.off + i);
            put_element(c, (struct sc_str){(const char *)key.p, key.n}, &v->child[1], l.off + i, depth + 1);
            sc_buf_free(&key);
        }
        if (l.n) new_line(c, depth);
    } else {
        put_text(c, v, row, false);
    }
    sc_put_fmt(c->out, "</" SC_STR_FMT ">", SC_STR_ARG(name));
}

void sc_xml_put(const struct sc_xml_options *o, struct sc_buf *out, const struct sc_schema *names, const struct sc_vec *cols, uint32_t row, uint32_t depth) {
    const struct ctx c = {o, out};
    put_struct(&c, o->row_tag, names->fields, names->n, cols, row, depth);
}
