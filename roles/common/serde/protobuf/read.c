#include "read.h"

#include "base/utf8.h"
#include "../forms.h"
#include "json.h"
#include "wire.h"

struct ctx {
    struct sc_pb_reader *r;
    struct sc_arena *a;
    const char *fault;
    bool no_memory;
};

static void put_message(struct ctx *x, const struct sc_pb_step *s, struct sc_str bytes, struct sc_build *to);

static void fail(struct ctx *x, const char *why) {
    if (!x->fault) x->fault = why;
}

/* ---- numbers and texts ---- */

static bool is_number(const struct sc_pb_field *f) { return f->type != SC_PB_STRING && f->type != SC_PB_BYTES_TYPE && !f->message; }

static uint8_t wire_of(const struct sc_pb_field *f) { return sc_pb_wire_of(f->type); }

static bool put_enum(struct ctx *x, const struct sc_pb_step *s, int32_t v, struct sc_build *to) {
    const struct sc_pb_enum *e = s->field->symbols;
    uint32_t i = 0;
    while (i < e->n && e->symbols[i].number != v) i++;
    if (i == e->n && e->closed) return false;
    if (to->phys == SC_P_I32) {
        SC_BUILD_PUT(to, int32_t, v);
        return true;
    }
    const char *unknown = i < e->n ? NULL : sc_arena_printf(x->a, "UNKNOWN_ENUM_VALUE_" SC_STR_FMT "_%d", SC_STR_ARG(e->name), v);
    x->no_memory |= i == e->n && !unknown;
    sc_build_str(to, i < e->n ? e->symbols[i].name : sc_str_c(unknown));
    return true;
}

/* False: it is no value, as if it were not there. v: as it stands in the bytes. */
static bool put_number(struct ctx *x, const struct sc_pb_step *s, uint64_t v, struct sc_build *to) {
    uint32_t bits = (uint32_t)v;
    uint8_t type = s->field->type;
    float f;
    double d;
    if (type == SC_PB_ENUM) return put_enum(x, s, (int32_t)v, to);
    if (type == SC_PB_SINT32) v = (bits >> 1) ^ -(bits & 1);
    if (type == SC_PB_SINT64) v = (v >> 1) ^ -(v & 1);
    if (type == SC_PB_UINT32) v = bits;
    switch (to->phys) {
    case SC_P_BOOL: SC_BUILD_PUT(to, uint8_t, v != 0); break;
    case SC_P_I32: SC_BUILD_PUT(to, int32_t, (int32_t)v); break;
    case SC_P_I64: SC_BUILD_PUT(to, int64_t, (int64_t)v); break;
    case SC_P_I128: SC_BUILD_PUT(to, sc_i128, (sc_i128)v); break;
    case SC_P_F32:
        memcpy(&f, &bits, 4);
        SC_BUILD_PUT(to, float, f);
        break;
    default:
        memcpy(&d, &v, 8);
        SC_BUILD_PUT(to, double, d);
    }
    return true;
}

static bool put_scalar(struct ctx *x, const struct sc_pb_step *s, const struct sc_pb_wire *w, struct sc_build *to) {
    if (is_number(s->field)) return put_number(x, s, w->value, to);
    if (s->field->type == SC_PB_STRING && s->field->checked && !sc_utf8_is_valid(w->bytes)) fail(x, "a string is not valid UTF-8");
    sc_build_str(to, w->bytes);
    return true;
}

/* ---- defaults ---- */

/* What a field has in its descriptor, as protoc writes it there: bytes with C's escapes. */
static struct sc_str unescape(struct ctx *x, struct sc_str s) {
    static const char names[] = "abfnrtv\\'\"?", values[] = "\a\b\f\n\r\t\v\\'\"?";
    char *out = sc_arena_alloc(x->a, s.n);
    size_t n = 0;
    x->no_memory |= !out;
    for (size_t i = 0; out && i < s.n; i++) {
        const char *at = s.p[i] == '\\' && i + 1 < s.n ? strchr(names, s.p[i + 1]) : NULL;
        if (at && *at) {
            out[n++] = values[at - names];
            i++;
        } else if (s.p[i] == '\\' && i + 3 < s.n) {
            out[n++] = (char)((s.p[i + 1] - '0') << 6 | (s.p[i + 2] - '0') << 3 | (s.p[i + 3] - '0'));
            i += 3;
        } else {
            out[n++] = s.p[i];
        }
    }
    return (struct sc_str){out ? out : "", n};
}

static void put_default(struct ctx *x, const struct sc_pb_step *s, struct sc_build *to) {
    const struct sc_pb_field *f = s->field;
    struct sc_str text = f->otherwise;
    struct sc_zone_cache zones = {0};
    const struct sc_forms forms = {0};
    if (f->type == SC_PB_ENUM) {
        const struct sc_pb_symbol *v = f->symbols->symbols;
        for (uint32_t i = 0; f->has_default && i < f->symbols->n; i++)
            if (sc_str_eq(f->symbols->symbols[i].name, text)) v = &f->symbols->symbols[i];
        put_enum(x, s, v->number, to);
    } else if (!f->has_default && is_number(f)) {
        put_number(x, s, 0, to);
    } else if (!is_number(f)) {
        sc_build_str(to, f->type == SC_PB_BYTES_TYPE ? unescape(x, text) : text);
    } else {
        if (sc_str_eqc(text, "inf")) text = SC_STR("Infinity");
        if (sc_str_eqc(text, "-inf")) text = SC_STR("-Infinity");
        if (sc_str_eqc(text, "nan")) text = SC_STR("NaN");
        void *slot = sc_build_slot(to);
        if (slot && !sc_forms_value(&forms, s->type, text, &zones, slot)) fail(x, "a default value does not match the type of its field");
    }
}

static void put_absent(struct ctx *x, const struct sc_pb_step *s, struct sc_build *to) {
    const struct sc_pb_field *f = s->field;
    if (s->as == SC_PB_AS_LIST || s->as == SC_PB_AS_MAP) {
        if (s->as == SC_PB_AS_MAP) sc_build_last_wins(to);
        sc_build_close(to);
        return;
    }
    if (f->required) fail(x, "a required field is missing");
    if (s->as == SC_PB_AS_SCALAR && (f->has_default || (x->r->options->defaults && !f->presence))) put_default(x, s, to);
    else sc_build_null(to);
}

/* ---- fields ---- */

/* Seconds and nanoseconds. */
static void put_time(struct ctx *x, struct sc_str bytes, struct sc_build *to) {
    struct sc_reader r = sc_reader(bytes.p, bytes.n);
    struct sc_pb_wire w;
    int64_t seconds = 0, v;
    int32_t nanos = 0;
    while (sc_pb_next(&r, &w)) {
        if (w.number == 1 && w.type == SC_PB_VARINT) seconds = (int64_t)w.value;
        if (w.number == 2 && w.type == SC_PB_VARINT) nanos = (int32_t)w.value;
    }
    if (r.failed) fail(x, "the encoding of a message is invalid");
    if (__builtin_mul_overflow(seconds, INT64_C(1000000), &v) || __builtin_add_overflow(v, (int64_t)(nanos / 1000), &v)) fail(x, "a time or timestamp is out of range");
    SC_BUILD_PUT(to, int64_t, v);
}

static void put_json(struct ctx *x, const struct sc_pb_step *s, struct sc_str bytes, struct sc_build *to) {
    struct sc_buf b = {0};
    const char *fault = sc_pb_json(s->message, bytes, &b);
    struct sc_str text = sc_arena_str(x->a, (struct sc_str){(const char *)b.p, b.n});
    x->no_memory |= b.failed || !text.p;
    sc_buf_free(&b);
    if (fault) fail(x, fault);
    sc_build_str(to, text);
}

static void put_field(struct ctx *x, const struct sc_pb_step *s, const struct sc_pb_wire *w, struct sc_build *to);

/* The message of a wrapper has one field, whose value is its own. */
static void put_wrapped(struct ctx *x, const struct sc_pb_step *s, struct sc_str bytes, struct sc_build *to) {
    struct sc_reader r = sc_reader(bytes.p, bytes.n);
    struct sc_pb_wire w;
    uint32_t row = to->n;
    while (!x->fault && sc_pb_next(&r, &w)) {
        if (w.number != s->field->number || w.type != wire_of(s->field)) continue;
        sc_build_cut(to, row);
        put_field(x, s, &w, to);
    }
    if (r.failed) fail(x, "the encoding of a message is invalid");
    if (to->n == row) put_absent(x, s, to);
}

static void put_nested(struct ctx *x, const struct sc_pb_step *s, struct sc_str bytes, struct sc_build *to) {
    switch (s->as) {
    case SC_PB_AS_TIMESTAMP:
    case SC_PB_AS_DURATION: put_time(x, bytes, to); break;
    case SC_PB_AS_WRAPPED: put_wrapped(x, s->of, bytes, to); break;
    case SC_PB_AS_JSON: put_json(x, s, bytes, to); break;
    default: put_message(x, s, bytes, to);
    }
}

/* One value that is not a message; nothing where it is none of its enum. A default that need not be told is null. */
static void put_field(struct ctx *x, const struct sc_pb_step *s, const struct sc_pb_wire *w, struct sc_build *to) {
    bool zero = is_number(s->field) ? !w->value : !w->bytes.n;
    if (zero && !s->field->presence && !x->r->options->defaults) sc_build_null(to);
    else put_scalar(x, s, w, to);
}

/* Numbers come alone or together. */
static void put_elements(struct ctx *x, const struct sc_pb_step *s, const struct sc_pb_wire *w, struct sc_build *to) {
    uint8_t wire = wire_of(s->field);
    if (w->type == wire) {
        if (s->field->message) put_nested(x, s, w->bytes, to);
        else put_scalar(x, s, w, to);
        return;
    }
    if (w->type != SC_PB_BYTES || !is_number(s->field)) return;
    struct sc_reader r = sc_reader(w->bytes.p, w->bytes.n);
    while (r.p < r.end && !r.failed && !to->failed) {
        uint64_t v = wire == SC_PB_VARINT ? sc_get_varint(&r) : wire == SC_PB_FIXED64 ? sc_get_u64(&r) : sc_get_u32(&r);
        if (!r.failed) put_number(x, s, v, to);
    }
    if (r.failed) fail(x, "a packed repeated field is malformed");
}

/* Key and value, either of which may have been left out. */
static void put_entry(struct ctx *x, const struct sc_pb_step *s, struct sc_str bytes, struct sc_build *to) {
    struct sc_reader r = sc_reader(bytes.p, bytes.n);
    struct sc_pb_wire w, found[2];
    bool there[2] = {false, false};
    while (sc_pb_next(&r, &w))
        for (uint32_t i = 0; i < 2; i++)
            if (w.number == s->of[i].field->number && w.type == wire_of(s->of[i].field)) found[i] = w, there[i] = true;
    if (r.failed) fail(x, "a map entry is malformed");
    for (uint32_t i = 0; i < 2 && !x->fault; i++) {
        const struct sc_pb_step *v = &s->of[i];
        uint32_t row = to->child[i].n;
        if (v->field->message) put_nested(x, v, there[i] ? found[i].bytes : (struct sc_str){"", 0}, &to->child[i]);
        else if (there[i]) put_scalar(x, v, &found[i], &to->child[i]);
        if (to->child[i].n == row && !v->field->message) put_default(x, v, &to->child[i]); /* a message adds no row only when it fails */
    }
}

/* ---- messages ---- */

static uint32_t find(const struct sc_pb_step *s, uint32_t number, uint32_t *guess) {
    for (uint32_t k = 0, i = *guess; k < s->n; k++, i++) {
        if (i >= s->n) i = 0;
        if (s->of[i].field->number != number) continue;
        *guess = i;
        return i;
    }
    return s->n;
}

/* Marks for the fields of a message; their place, since they may move. */
static size_t open_marks(struct ctx *x, uint32_t n) {
    struct sc_pb_reader *r = x->r;
    size_t at = r->n, need = at + n;
    if (need > r->cap) {
        size_t cap = SC_MAX(need, r->cap * 2);
        struct sc_pb_mark *v = realloc(r->marks, cap * sizeof *v);
        x->no_memory |= !v;
        if (!v) return at;
        r->marks = v;
        r->cap = cap;
    }
    if (n) memset(r->marks + at, 0, n * sizeof *r->marks);
    r->n = need;
    return at;
}

/* The bytes of all messages that stand for one field, one after another: that merges them. */
static struct sc_str gather(struct ctx *x, struct sc_str around, const struct sc_pb_field *f, const struct sc_pb_mark *m) {
    if (m->times == 1) return m->first;
    char *all = sc_arena_alloc(x->a, m->bytes);
    struct sc_reader r = sc_reader(around.p, around.n);
    struct sc_pb_wire w;
    size_t n = 0;
    x->no_memory |= !all;
    while (all && sc_pb_next(&r, &w)) {
        if (w.number != f->number || w.type != wire_of(f) || w.bytes.p < m->first.p) continue;
        if (w.bytes.n) memcpy(all + n, w.bytes.p, w.bytes.n);
        n += w.bytes.n;
    }
    return (struct sc_str){all ? all : "", n};
}

/* Of the fields of a oneof the last one counts. */
static void forget_others(const struct sc_pb_step *s, uint32_t i, struct sc_pb_mark *marks, struct sc_build *to) {
    for (uint32_t k = 0; k < s->n; k++) {
        if (k == i || s->of[k].field->oneof != s->of[i].field->oneof) continue;
        marks[k] = (struct sc_pb_mark){0};
        if (!s->of[k].field->message) sc_build_cut(&to->child[k], to->n);
    }
}

static void take(struct ctx *x, const struct sc_pb_step *s, uint32_t i, const struct sc_pb_wire *w, struct sc_pb_mark *marks, struct sc_build *to) {
    const struct sc_pb_step *of = &s->of[i];
    if (of->as == SC_PB_AS_MAP) {
        if (w->type == SC_PB_BYTES) put_entry(x, of, w->bytes, &to->child[i]);
        return;
    }
    if (of->as == SC_PB_AS_LIST) {
        put_elements(x, of->of, w, &to->child[i].child[0]);
        return;
    }
    if (w->type != wire_of(of->field)) return;
    if (of->field->oneof) forget_others(s, i, marks, to);
    if (of->field->message) {
        if (!marks[i].times++) marks[i].first = w->bytes;
        marks[i].bytes += w->bytes.n;
        return;
    }
    sc_build_cut(&to->child[i], to->n);
    put_field(x, of, w, &to->child[i]);
}

/* Recursion is as deep as the steps. After a fault the builder holds anything: sc_pb_read cuts it. */
static void put_message(struct ctx *x, const struct sc_pb_step *s, struct sc_str bytes, struct sc_build *to) {
    struct sc_reader r = sc_reader(bytes.p, bytes.n);
    struct sc_pb_wire w;
    uint32_t guess = 0;
    size_t at = open_marks(x, s->n);
    while (!x->fault && !x->no_memory && sc_pb_next(&r, &w)) {
        uint32_t i = find(s, w.number, &guess);
        if (i < s->n) take(x, s, i, &w, x->r->marks + at, to);
    }
    if (r.failed) fail(x, "the data is truncated or is not a Protobuf message");
    for (uint32_t i = 0; i < s->n && !x->fault && !x->no_memory; i++) {
        const struct sc_pb_mark mark = x->r->marks[at + i];
        if (mark.times) put_nested(x, &s->of[i], gather(x, bytes, s->of[i].field, &mark), &to->child[i]);
        else if (to->child[i].n == to->n) put_absent(x, &s->of[i], &to->child[i]);
    }
    x->r->n = at;
    if (!x->fault) sc_build_close(to);
}

struct sc_error *sc_pb_read(struct sc_pb_reader *r, const struct sc_pb_step *how, struct sc_str bytes, struct sc_build *to, const char **fault) {
    struct ctx x = {.r = r, .a = to->a};
    uint32_t row = to->n;
    put_message(&x, how, bytes, to);
    r->n = 0;
    *fault = x.fault;
    if (x.no_memory || to->failed) return sc_error_no_memory();
    if (x.fault) sc_build_cut(to, row);
    return NULL;
}
