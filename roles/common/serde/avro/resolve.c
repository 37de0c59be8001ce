#include "resolve.h"

#include "default.h"

#include "base/names/name.h"

struct resolver {
    struct sc_arena *a;
    const struct sc_avro_options *o;
    uint32_t nodes;
};

static struct sc_error *resolve(struct resolver *r, const struct sc_avro *from, const struct sc_avro *to, const struct sc_type *t, struct sc_avro_step *s);

static struct sc_error *none(struct resolver *r, struct sc_avro_step *s, const char *reason) {
    s->fault = sc_arena_strdup(r->a, reason);
    return s->fault ? NULL : sc_error_no_memory();
}

static struct sc_error *unlike(struct resolver *r, const struct sc_avro *from, const struct sc_avro *to, struct sc_avro_step *s) {
    const struct sc_str x = sc_avro_short_name(from), y = sc_avro_short_name(to);
    return none(r, s, SC_F("the writer schema has %.*s, but the reader schema expects %.*s", (int)SC_MIN(x.n, (size_t)60), x.p, (int)SC_MIN(y.n, (size_t)60), y.p));
}

static struct sc_error *room(struct resolver *r, uint32_t n, struct sc_avro_step **ret) {
    r->nodes += n;
    if (r->nodes > SC_AVRO_NODES_MAX) return SC_ERR(AVRO_SCHEMA, {"reason", "it has too many nested types"});
    *ret = SC_NEW_N(r->a, struct sc_avro_step, SC_MAX(n, 1u));
    return *ret ? NULL : sc_error_no_memory();
}

static bool is_named(const struct sc_avro *to, const struct sc_avro *from) {
    const struct sc_str name = sc_avro_short_name(from);
    bool is = sc_str_eq(sc_avro_short_name(to), name);
    for (uint32_t i = 0; i < to->n_aliases && !is; i++) is = sc_str_eq(to->aliases[i], name) || sc_str_eq(to->aliases[i], from->name);
    return is;
}

/* May values of one schema be taken for those of the other? wide: numbers may get wider, texts become bytes and the other way round,
 * and what records are called does not matter. */
static bool fits(const struct sc_avro *from, const struct sc_avro *to, bool wide) {
    if (from->kind == to->kind) return !from->name.n || (wide && from->kind == SC_AVRO_RECORD) || (is_named(to, from) && from->size == to->size);
    if (!wide) return false;
    if (from->kind == SC_AVRO_BYTES || from->kind == SC_AVRO_STRING) return to->kind == SC_AVRO_BYTES || to->kind == SC_AVRO_STRING;
    return from->kind >= SC_AVRO_INT && from->kind < to->kind && to->kind <= SC_AVRO_DOUBLE;
}

/* ---- scalars ---- */

static void scalar(const struct sc_avro *to, const struct sc_type *t, struct sc_avro_step *s) {
    bool whole = s->kind == SC_AVRO_INT || s->kind == SC_AVRO_LONG;
    s->scale = (uint8_t)to->scale;
    bool timestamp = t->id == SC_T_TIMESTAMP || t->id == SC_T_TIMESTAMP_NTZ;
    bool micros = to->logical == SC_AVRO_TIMESTAMP_MICROS || to->logical == SC_AVRO_LOCAL_MICROS;
    bool narrower = t->scale < to->scale || t->precision + to->scale < to->precision + t->scale;
    if (t->id == SC_T_DECIMAL) s->as = narrower ? SC_AVRO_AS_ROUNDED : SC_AVRO_AS_DECIMAL;
    else if (t->id == SC_T_DATE && s->kind == SC_AVRO_LONG) s->as = SC_AVRO_AS_DAYS;
    else if (timestamp && !micros) s->as = SC_AVRO_AS_THOUSANDS; /* Spark takes a plain long for milliseconds */
    else if (t->id == SC_T_FLOAT) s->as = SC_AVRO_AS_FLOAT;
    else if (t->id == SC_T_DOUBLE) s->as = SC_AVRO_AS_DOUBLE;
    else if (t->id == SC_T_LONG || t->id == SC_T_INTERVAL_DT) s->as = SC_AVRO_AS_INT;
    else if (to->logical == SC_AVRO_TIME_MICROS) s->as = SC_AVRO_AS_THOUSANDS;
    else if (whole) s->as = SC_AVRO_AS_INT;
}

static struct sc_error *symbols(struct resolver *r, const struct sc_avro *from, const struct sc_avro *to, struct sc_avro_step *s) {
    struct sc_str *v = SC_NEW_N(r->a, struct sc_str, SC_MAX(from->n, 1u));
    SC_TRY_ALLOC(v);
    s->n = from->n;
    s->symbols = v;
    for (uint32_t i = 0; i < from->n; i++) {
        if (to->otherwise.n) v[i] = to->otherwise;
        if (from == to) v[i] = from->symbols[i];
        for (uint32_t k = 0; from != to && k < to->n; k++)
            if (sc_str_eq(from->symbols[i], to->symbols[k])) v[i] = to->symbols[k];
    }
    return NULL;
}

/* ---- records ---- */

static bool is_field(const struct sc_avro_field *f, struct sc_str name) {
    bool is = sc_str_eq(f->name, name);
    for (uint32_t i = 0; i < f->n_aliases && !is; i++) is = sc_str_eq(f->aliases[i], name);
    return is;
}

uint32_t sc_avro_find_field(const struct sc_type *t, struct sc_str name, bool has_namesakes, uint32_t *guess) {
    for (uint32_t k = 0, i = *guess; k < t->n_fields; k++, i++) {
        if (i >= t->n_fields) i = 0;
        if (!sc_str_eq(t->fields[i].name, name)) continue;
        *guess = i + 1;
        return i;
    }
    for (uint32_t i = 0; i < t->n_fields; i++) /* columns of tables, whose case does not count */
        if (has_namesakes ? sc_str_ieq(t->fields[i].name, name) : sc_names_match(SC_NAMES(t->fields, t->n_fields, name), i, name)) return i;
    return SC_AVRO_NOWHERE;
}

/* Those too deep in themselves are in no struct, nor are columns that a query does not read. A column that no field stands for is null. */
static struct sc_error *places(struct resolver *r, const struct sc_avro *to, const struct sc_type *t, struct sc_avro_step *s, struct sc_avro_default *d, uint32_t **ret) {
    uint32_t guess = 0, *at = SC_NEW_N(r->a, uint32_t, SC_MAX(to->n, 1u));
    bool *there = SC_NEW_N(r->a, bool, SC_MAX(t->n_fields, 1u));
    struct sc_avro_step *null;
    if (!at || !there) return sc_error_no_memory();
    for (uint32_t i = 0; i < to->n; i++) {
        uint32_t k = sc_avro_find_field(t, to->fields[i].name, r->o->has_namesakes, &guess);
        at[i] = k != SC_AVRO_NOWHERE && !there[k] ? k : SC_AVRO_NOWHERE;
        if (at[i] != SC_AVRO_NOWHERE) there[k] = true;
    }
    SC_TRY(room(r, 1, &null));
    *null = (struct sc_avro_step){.kind = SC_AVRO_NULL, .wrap = SC_AVRO_NOWHERE};
    for (uint32_t k = 0; k < t->n_fields; k++)
        if (!there[k]) d[s->n_defaults++] = (struct sc_avro_default){.child = k, .how = null};
    *ret = at;
    return NULL;
}

static struct sc_error *otherwise(struct resolver *r, const struct sc_avro_field *f, const struct sc_type *t, struct sc_avro_default *d, struct sc_avro_step *record) {
    struct sc_avro_step *how;
    bool ok = false;
    if (f->otherwise.n) SC_TRY(sc_avro_default_bytes(r->a, f->type, f->otherwise, &d->bytes, &ok));
    if (!ok) return none(r, record, SC_F("the field '%.*s' is missing", (int)SC_MIN(f->name.n, (size_t)100), f->name.p));
    SC_TRY(room(r, 1, &how));
    d->how = how;
    return resolve(r, f->type, f->type, t, how);
}

static struct sc_error *record(struct resolver *r, const struct sc_avro *from, const struct sc_avro *to, const struct sc_type *t, struct sc_avro_step *s) {
    uint32_t *at;
    struct sc_avro_step *of;
    bool *taken = SC_NEW_N(r->a, bool, SC_MAX(to->n, 1u));
    struct sc_avro_default *d = SC_NEW_N(r->a, struct sc_avro_default, (size_t)to->n + t->n_fields + 1);
    if (!taken || !d) return sc_error_no_memory();
    SC_TRY(places(r, to, t, s, d, &at));
    SC_TRY(room(r, from->n, &of));
    s->n = from->n;
    s->of = of;
    s->defaults = d;
    for (uint32_t i = 0; i < from->n; i++) {
        uint32_t k = from == to ? i : 0;
        while (k < to->n && (taken[k] || !is_field(&to->fields[k], from->fields[i].name))) k++;
        of[i] = (struct sc_avro_step){.from = from->fields[i].type, .child = k < to->n ? at[k] : SC_AVRO_NOWHERE};
        if (k < to->n) taken[k] = true;
        if (of[i].child != SC_AVRO_NOWHERE) SC_TRY(resolve(r, from->fields[i].type, to->fields[k].type, t->fields[at[k]].type, &of[i]));
    }
    for (uint32_t k = 0; k < to->n; k++) {
        if (taken[k] || at[k] == SC_AVRO_NOWHERE) continue;
        d[s->n_defaults].child = at[k];
        SC_TRY(otherwise(r, &to->fields[k], t->fields[at[k]].type, &d[s->n_defaults++], s));
    }
    return NULL;
}

/* ---- unions ---- */

/* What was written becomes one of several: the first that is alike, else the first that it can be widened to. */
static struct sc_error *into_union(struct resolver *r, const struct sc_avro *from, const struct sc_avro *to, const struct sc_type *t, struct sc_avro_step *s) {
    uint32_t best = to->n, number = 0;
    for (int wide = 0; wide < 2 && best == to->n; wide++)
        for (best = 0; best < to->n && !fits(from, to->of[best], wide); best++) {}
    if (best == to->n) return unlike(r, from, to, s);
    const struct sc_avro *b = to->of[best];
    if (b->kind == SC_AVRO_NULL || !sc_avro_is_struct(to)) return resolve(r, from, b, t, s);
    struct sc_str name;
    for (uint32_t i = 0; i < best; i++) number += to->of[i]->kind != SC_AVRO_NULL;
    SC_TRY(sc_avro_branch_name(r->a, r->o, b, number, &name));
    for (uint32_t i = 0; i < t->n_fields; i++) {
        if (!sc_names_match(SC_NAMES(t->fields, t->n_fields, name), i, name)) continue;
        SC_TRY(resolve(r, from, b, t->fields[i].type, s));
        s->wrap = i;
        return NULL;
    }
    return none(r, s, "a union has a branch that its struct lacks, or a recursive record exceeds the maximum depth");
}

static struct sc_error *out_of_union(struct resolver *r, const struct sc_avro *from, const struct sc_avro *to, const struct sc_type *t, struct sc_avro_step *s) {
    struct sc_avro_step *of;
    SC_TRY(room(r, from->n, &of));
    s->n = from->n;
    s->of = of;
    for (uint32_t i = 0; i < from->n; i++) SC_TRY(resolve(r, from->of[i], to, t, &of[i]));
    return NULL;
}

/* s->child is the caller's. */
static struct sc_error *resolve(struct resolver *r, const struct sc_avro *from, const struct sc_avro *to, const struct sc_type *t, struct sc_avro_step *s) {
    struct sc_avro_step *of;
    s->kind = from->kind;
    s->from = from;
    s->wrap = SC_AVRO_NOWHERE;
    if (from->kind == SC_AVRO_UNION) return out_of_union(r, from, to, t, s);
    if (to->kind == SC_AVRO_UNION) return into_union(r, from, to, t, s);
    if (!fits(from, to, true)) return unlike(r, from, to, s);
    switch (from->kind) {
    case SC_AVRO_RECORD: return record(r, from, to, t, s);
    case SC_AVRO_ENUM: return symbols(r, from, to, s);
    case SC_AVRO_ARRAY:
    case SC_AVRO_MAP:
        SC_TRY(room(r, 1, &of));
        s->n = 1;
        s->of = of;
        return resolve(r, from->of[0], to->of[0], t->fields[from->kind == SC_AVRO_MAP].type, of);
    default: scalar(to, t, s); return NULL;
    }
}

struct sc_error *sc_avro_resolve(struct sc_arena *a, const struct sc_avro *written, const struct sc_avro *wanted, const struct sc_avro_options *o,
                                 const struct sc_type *t, const struct sc_avro_step **ret) {
    struct resolver r = {.a = a, .o = o};
    struct sc_avro_step *s;
    SC_TRY(room(&r, 1, &s));
    *ret = s;
    return resolve(&r, written, wanted, t, s);
}
