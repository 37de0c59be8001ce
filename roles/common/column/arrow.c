#include "arrow.h"

#include "base/utf8.h"
#include "short_string.h"

/* ---- schemas ---- */

/* What a column is called in Arrow; NULL: it has no name there. */
static const char *format_of(struct sc_arena *a, const struct sc_type *t, const char *zone) {
    switch (t->id) {
    case SC_T_VOID: return "n";
    case SC_T_BOOLEAN: return "b";
    case SC_T_BYTE: return "c";
    case SC_T_SHORT: return "s";
    case SC_T_INT: return "i";
    case SC_T_LONG: return "l";
    case SC_T_FLOAT: return "f";
    case SC_T_DOUBLE: return "g";
    case SC_T_DECIMAL: return sc_arena_printf(a, "d:%u,%u", t->precision, t->scale);
    case SC_T_STRING:
    case SC_T_CHAR:
    case SC_T_VARCHAR: return "vu";
    case SC_T_BINARY: return "vz";
    case SC_T_DATE: return "tdD";
    case SC_T_TIMESTAMP: return sc_arena_printf(a, "tsu:%s", zone ? zone : "UTC");
    case SC_T_TIMESTAMP_NTZ: return "tsu:";
    case SC_T_TIME: return "ttn";
    case SC_T_INTERVAL_YM: return "tiM";
    case SC_T_INTERVAL_DT: return "tDu";
    case SC_T_ARRAY: return "+l";
    case SC_T_MAP: return "+m";
    case SC_T_STRUCT: return "+s";
    default: return NULL;
    }
}

/* Each schema and each array has an arena of its own, which its private_data holds and which lies in itself: a consumer may take a
 * child out and release it after its parent. */
static void release_schema(struct ArrowSchema *s) {
    struct sc_arena *mem = s->private_data;
    for (int64_t i = 0; i < s->n_children; i++)
        if (s->children[i]->release) s->children[i]->release(s->children[i]);
    s->release = NULL;
    if (!mem) return;
    struct sc_arena copy = *mem;
    sc_arena_free(&copy);
}

static struct sc_arena *own(struct sc_arena *a) {
    struct sc_arena *mem = SC_NEW(a, struct sc_arena);
    if (mem) *mem = *a;
    return mem;
}

static struct sc_error *make_field(const struct sc_field *f, const char *zone, struct ArrowSchema *ret);

/* A map has one child, the struct of its entries. */
static struct sc_error *fill_children(struct sc_arena *a, const struct sc_type *t, const char *zone, struct ArrowSchema *ret) {
    struct sc_field pair[2] = {0};
    if (t->id == SC_T_MAP) {
        pair[0] = (struct sc_field){SC_STR("key"), t->fields[0].type, false};
        pair[1] = (struct sc_field){SC_STR("value"), t->fields[1].type, t->fields[1].nullable};
    }
    const struct sc_type entry = {.id = SC_T_STRUCT, .n_fields = 2, .fields = pair};
    const struct sc_field entries = {SC_STR("entries"), &entry, false}, *f = t->id == SC_T_MAP ? &entries : t->fields;
    uint32_t n = t->id == SC_T_MAP ? 1 : t->n_fields;
    struct ArrowSchema *v = SC_NEW_N(a, struct ArrowSchema, n);
    ret->children = SC_NEW_N(a, struct ArrowSchema *, n);
    if (!v || !ret->children) return sc_error_no_memory();
    for (uint32_t i = 0; i < n; i++) {
        SC_TRY(make_field(&f[i], zone, &v[i]));
        ret->children[ret->n_children++] = &v[i];
    }
    return NULL;
}

static struct sc_error *fill_field(struct sc_arena *a, const struct sc_field *f, const char *zone, struct ArrowSchema *ret) {
    ret->format = format_of(a, f->type, zone);
    if (!ret->format) return SC_ERR(UNSUPPORTED_FEATURE, {"feature", SC_F("converting columns of type %s to Arrow", sc_type_name(a, f->type))});
    ret->name = sc_arena_strndup(a, f->name.p, f->name.n);
    ret->flags = f->nullable ? ARROW_FLAG_NULLABLE : 0;
    if (f->type->n_fields) SC_TRY(fill_children(a, f->type, zone, ret));
    ret->private_data = ret->name ? own(a) : NULL;
    SC_TRY_ALLOC(ret->private_data);
    ret->release = release_schema;
    return NULL;
}

static struct sc_error *make_field(const struct sc_field *f, const char *zone, struct ArrowSchema *ret) {
    struct sc_arena mem = {0};
    struct sc_error *e = fill_field(&mem, f, zone, ret);
    if (!e) return NULL;
    for (int64_t i = 0; i < ret->n_children; i++) ret->children[i]->release(ret->children[i]);
    sc_arena_free(&mem);
    return e;
}

struct sc_error *sc_arrow_schema(const struct sc_schema *s, const char *time_zone, struct ArrowSchema *ret) {
    struct sc_arena a = {0};
    struct ArrowSchema top = {.format = "+s", .name = "", .release = release_schema}, *v = SC_NEW_N(&a, struct ArrowSchema, s->n);
    top.children = SC_NEW_N(&a, struct ArrowSchema *, s->n);
    top.private_data = v && top.children ? own(&a) : NULL;
    if (!top.private_data) {
        sc_arena_free(&a);
        return sc_error_no_memory();
    }
    for (uint32_t i = 0; i < s->n; i++) {
        struct sc_error *e = make_field(&s->fields[i], time_zone, &v[i]);
        if (e) {
            top.release(&top);
            return e;
        }
        top.children[top.n_children++] = &v[i];
    }
    *ret = top;
    return NULL;
}

/* ---- arrays ---- */

static void release_array(struct ArrowArray *r) {
    struct sc_arena *mem = r->private_data;
    for (int64_t i = 0; i < r->n_children; i++)
        if (r->children[i]->release) r->children[i]->release(r->children[i]);
    r->release = NULL;
    if (!mem) return;
    struct sc_arena copy = *mem;
    sc_arena_free(&copy);
}

static bool make_array(const struct sc_vec *v, const struct sc_batch *b, uint32_t n, const struct sc_type *t, struct ArrowArray *ret);

struct column {
    struct sc_arena *a;
    const struct sc_vec *v;
    const struct sc_batch *b;
    uint32_t n;
    struct ArrowArray *out;
};

/* Bit i set: row i is not null. NULL stays where no row is. */
static bool put_validity(struct column *c) {
    uint64_t *bits = NULL;
    for (uint32_t i = 0; (c->v->valid || c->v->phys == SC_P_NONE) && i < c->n; i++) {
        if (!sc_vec_is_null(c->v, sc_batch_row(c->b, i))) continue;
        if (!bits) {
            bits = sc_arena_alloc(c->a, SC_BITS_WORDS(c->n) * 8);
            if (!bits) return false;
            memset(bits, 0xff, SC_BITS_WORDS(c->n) * 8);
        }
        sc_bit_clear(bits, i);
        c->out->null_count++;
    }
    c->out->buffers[0] = bits;
    return true;
}

static const unsigned char *value_at(const struct column *c, uint32_t i, uint32_t size) {
    uint32_t row = sc_batch_row(c->b, i);
    return sc_vec_is_null(c->v, row) ? NULL : (const unsigned char *)sc_vec_values(c->v) + (size_t)sc_vec_index(c->v, row) * size;
}

static bool put_bits(struct column *c) {
    uint64_t *bits = SC_NEW_N(c->a, uint64_t, SC_BITS_WORDS(c->n) + 1);
    if (!bits) return false;
    for (uint32_t i = 0; i < c->n; i++) {
        const unsigned char *x = value_at(c, i, 1);
        if (x && *x) sc_bit_set(bits, i);
    }
    c->out->buffers[1] = bits;
    return true;
}

/* The selected values, with zeros for nulls. */
static void gather(const struct column *c, uint32_t size, void *to) {
    sc_vec_gather(c->v, c->b->sel, c->n, to, true);
    for (uint32_t i = 0; c->out->null_count && i < c->n; i++)
        if (!sc_bit(c->out->buffers[0], i)) memset((char *)to + (size_t)i * size, 0, size);
}

/* Fixed-width values, resized to `to` bytes where the engine carries integers otherwise (little-endian). */
static bool put_fixed(struct column *c, uint32_t from, uint32_t to) {
    unsigned char *data = sc_arena_alloc(c->a, ((size_t)c->n + 1) * to);
    if (!data) return false;
    c->out->buffers[1] = data;
    if (from == to) return gather(c, to, data), true;
    const struct sc_vec v = *c->v; /* a copy, which the stores below cannot alias */
    const struct sc_batch b = *c->b;
    for (uint32_t i = 0, n = c->n; i < n; i++) {
        const uint32_t row = sc_batch_row(&b, i);
        const sc_i128 x = sc_vec_is_null(&v, row) ? 0 : sc_int_at(sc_vec_values(&v), v.phys, sc_vec_index(&v, row));
        if (to == sizeof x) ((sc_i128 *)(void *)data)[i] = x;
        else memcpy(data + (size_t)i * to, &x, to);
    }
    return true;
}

/* A string cast from binary may hold any bytes, but Arrow's must be UTF-8. */
static bool replace_invalid_utf8(struct sc_arena *a, struct sc_strv *view) {
    struct sc_str s = sc_strv_str(view);
    if (sc_utf8_is_valid(s))
        return true;
    struct sc_error *e = sc_utf8_repair_string(a, &s);
    const bool is_repaired = !e && s.n <= INT32_MAX;
    sc_error_free(e);
    if (is_repaired)
        *view = sc_strv_make(s.p, (uint32_t)s.n);
    return is_repaired;
}

/* Views: short strings lie in them as in struct sc_strv; longer ones say where in the one data buffer they begin. */
static bool put_strings(struct column *c, bool is_text) {
    uint64_t bytes = 0;
    struct sc_strv *views = sc_arena_alloc(c->a, ((size_t)c->n + 1) * sizeof *views);
    int64_t *sizes = SC_NEW(c->a, int64_t);
    if (!views || !sizes) return false;
    if (c->v->phys == SC_P_NONE) memset(views, 0, c->n * sizeof *views);
    else gather(c, sizeof *views, views);
    for (struct sc_strv *s = views; s < views + c->n; s++) {
        const bool is_short = s->n <= SC_STRV_INLINE;
        const bool is_ascii = sc_is_ascii(is_short ? (struct sc_str){(const char *)s, sizeof *s} : (struct sc_str){s->ptr, s->n});
        if (is_text && !is_ascii && !replace_invalid_utf8(c->a, s))
            return false;
        if (s->n > SC_STRV_INLINE) bytes += s->n;
    }
    if (bytes > INT32_MAX) return false; /* one batch of at most 8,192 rows */
    char *data = sc_arena_alloc(c->a, (size_t)bytes + 1);
    if (!data) return false;
    int32_t at = 0;
    for (uint32_t i = 0; i < c->n; i++) {
        const struct sc_strv *s = &views[i];
        if (s->n <= SC_STRV_INLINE) continue;
        const int32_t place[2] = {0, at}; /* buffer, offset */
        sc_strv_append(data + at, s);
        memcpy(views[i].rest, place, sizeof place);
        at += (int32_t)s->n;
    }
    *sizes = (int64_t)bytes;
    c->out->buffers[1] = views;
    c->out->buffers[2] = data;
    c->out->buffers[3] = sizes;
    c->out->n_buffers = 4;
    return true;
}

/* ---- lists, maps, structs ---- */

/* The next child of `parent`: n rows of v as `b` selects them. */
static bool put_child(struct column *parent, const struct sc_vec *v, const struct sc_batch *b, uint32_t n, const struct sc_type *t) {
    struct ArrowArray *x = SC_NEW(parent->a, struct ArrowArray);
    if (!x || !make_array(v, b, n, t, x)) return false;
    parent->out->children[parent->out->n_children++] = x;
    return true;
}

static bool put_fields(struct column *c, const struct sc_type *t) {
    static const uint32_t first[1];
    c->out->n_buffers = 1;
    c->out->children = SC_NEW_N(c->a, struct ArrowArray *, t->n_fields);
    if (!c->out->children) return false;
    for (uint32_t i = 0; i < t->n_fields; i++) {
        struct sc_vec field = {.type = t->fields[i].type, .phys = SC_P_NONE, .form = SC_CONST};
        if (c->v->phys != SC_P_NONE) field = c->v->child[i];
        if (c->v->form == SC_CONST && field.form != SC_CONST && sc_vec_take(c->a, &field, first, 1, &field)) return false;
        if (c->v->form == SC_CONST) field.form = SC_CONST;
        if (!put_child(c, &field, c->b, c->n, t->fields[i].type)) return false;
    }
    return true;
}

/* Elements one list after another; of a map the entries, a struct of keys and values. */
static bool put_lists(struct column *c, const struct sc_type *t) {
    int32_t *offsets = SC_NEW_N(c->a, int32_t, (size_t)c->n + 1);
    uint64_t total = 0;
    uint32_t at = 0;
    c->out->children = SC_NEW_N(c->a, struct ArrowArray *, 1);
    if (!offsets || !c->out->children) return false;
    for (uint32_t i = 0; i < c->n; i++) {
        const struct sc_listv *l = (const void *)value_at(c, i, sizeof *l);
        if ((total += l ? l->n : 0) > INT32_MAX) return false;
        offsets[i + 1] = (int32_t)total;
    }
    uint32_t *rows = SC_NEW_N(c->a, uint32_t, total + 1);
    if (!rows) return false;
    for (uint32_t i = 0; i < c->n; i++) {
        const struct sc_listv *l = (const void *)value_at(c, i, sizeof *l);
        for (uint32_t k = 0; l && k < l->n; k++) rows[at++] = l->off + k;
    }
    c->out->buffers[1] = offsets;
    const struct sc_batch items = {.rows = c->v->child_rows, .sel = rows, .n_sel = at};
    const struct sc_type entry = {.id = SC_T_STRUCT, .n_fields = 2, .fields = t->fields};
    struct sc_vec v = {.type = t->fields[0].type, .phys = SC_P_NONE, .form = SC_CONST};
    if (c->v->phys != SC_P_NONE) v = t->id == SC_T_MAP ? (struct sc_vec){.type = &entry, .phys = SC_P_STRUCT, .child = c->v->child, .n_child = 2} : c->v->child[0];
    return put_child(c, &v, &items, at, t->id == SC_T_MAP ? &entry : t->fields[0].type);
}

static bool put_column(struct column *c, const struct sc_type *t) {
    c->out->length = c->n;
    c->out->release = release_array;
    c->out->buffers = SC_NEW_N(c->a, const void *, 4);
    if (!c->out->buffers) return false;
    if (t->id == SC_T_VOID) {
        c->out->null_count = c->n;
        return true; /* no buffers at all */
    }
    c->out->n_buffers = 2;
    if (!put_validity(c)) return false;
    if (t->id == SC_T_STRUCT) return put_fields(c, t);
    if (t->id == SC_T_ARRAY || t->id == SC_T_MAP) return put_lists(c, t);
    uint32_t wanted = t->id == SC_T_DECIMAL ? 16 : sc_phys_size(sc_phys_of(t));
    if (sc_phys_of(t) == SC_P_STR) return put_strings(c, sc_type_is_string(t));
    if (c->v->phys == SC_P_NONE) return (c->out->buffers[1] = sc_arena_zalloc(c->a, (size_t)c->n + 1, 16)) != NULL;
    return t->id == SC_T_BOOLEAN ? put_bits(c) : put_fixed(c, sc_phys_size(c->v->phys), wanted);
}

static bool make_array(const struct sc_vec *v, const struct sc_batch *b, uint32_t n, const struct sc_type *t, struct ArrowArray *ret) {
    struct sc_arena mem = {0};
    struct column c = {&mem, v, b, n, ret};
    const size_t value_bytes = t->id == SC_T_DECIMAL ? 16 : sc_phys_size(sc_phys_of(t));
    struct sc_arena *kept = sc_arena_grow_(&mem, n * value_bytes + n / 8 + 512) ? SC_NEW(&mem, struct sc_arena) : NULL; /* most need one block */
    if (kept && put_column(&c, t)) {
        *kept = mem;
        ret->private_data = kept;
        return true;
    }
    for (int64_t i = 0; i < ret->n_children; i++) ret->children[i]->release(ret->children[i]);
    sc_arena_free(&mem);
    return false;
}

struct sc_error *sc_arrow_array(const struct sc_schema *s, const struct sc_batch *b, struct ArrowArray *ret) {
    struct sc_arena a = {0};
    struct ArrowArray top = {.length = sc_batch_count(b), .n_buffers = 1, .release = release_array}, *v = SC_NEW_N(&a, struct ArrowArray, s->n);
    top.children = SC_NEW_N(&a, struct ArrowArray *, s->n);
    top.buffers = SC_NEW_N(&a, const void *, 1);
    top.private_data = v && top.children && top.buffers ? own(&a) : NULL;
    if (!top.private_data) {
        sc_arena_free(&a);
        return sc_error_no_memory();
    }
    for (uint32_t i = 0; i < s->n; i++) {
        if (!make_array(&b->cols[i], b, sc_batch_count(b), s->fields[i].type, &v[i])) {
            top.release(&top);
            return sc_error_no_memory();
        }
        top.children[top.n_children++] = &v[i];
    }
    *ret = top;
    return NULL;
}
