/* Reading conditions as the entries of a table. See lookup.h. */
#include "lookup.h"

#include "roles/common/column/sizes.h"
#include "roles/common/expr/expr_index.h"
#include "roles/common/value/decimal.h"

struct reader {
    struct sc_arena *a;
    struct sc_lookup l;
    bool null_is_false;
    bool is_out_of_memory;
};

static bool is_constant(const struct sc_expr *e) {
    return e->kind == SC_X_LITERAL && !e->value->null;
}

static bool add(struct reader *r, struct sc_lookup_entry entry) {
    entry.condition = r->l.n_conditions;
    r->is_out_of_memory = r->is_out_of_memory || !sc_vec_push(r->a, &r->l.entries, entry);
    return !r->is_out_of_memory;
}

/* The first condition names the keys. Returns the position of e among them, or SC_LOOKUP_KEYS. */
static uint32_t key_position(struct reader *r, const struct sc_expr *e, bool is_one_of_several) {
    struct sc_lookup *l = &r->l;
    for (uint32_t k = 0; k < l->n_keys; k++)
        if (sc_expr_eq(l->keys[k], e))
            return k;
    if (l->entries.n || l->n_conditions || l->n_keys == (is_one_of_several ? SC_LOOKUP_KEYS : 1) || e->type->collation)
        return SC_LOOKUP_KEYS;
    if (!(is_one_of_several ? sc_expr_is_safe(e) : sc_expr_is_deterministic(e)))
        return SC_LOOKUP_KEYS;
    l->keys[l->n_keys] = e;
    return l->n_keys++;
}

static bool is_only_key(struct reader *r, const struct sc_expr *e) {
    return key_position(r, e, false) == 0 && r->l.n_keys == 1;
}

/* A value of type t as a number of the key's. The extremes stay free, for the bounds of intervals. */
static bool number_of(const struct sc_expr *key, const struct sc_type *t, const struct sc_value *v, unsigned phys,
                      int64_t *ret) {
    const bool is_real = phys == SC_P_F32 || phys == SC_P_F64;
    if (t->id != key->type->id || !(is_real || phys == SC_P_BOOL || (phys >= SC_P_I8 && phys <= SC_P_I128)))
        return false;
    sc_i128 number = is_real ? sc_lookup_real(v->f) : phys == SC_P_I128 ? v->i128 : v->i;
    if (t->id == SC_T_DECIMAL) {
        if (t->scale > key->type->scale || key->type->scale - t->scale > 18 || number != (int64_t)number)
            return false;
        number *= (sc_i128)sc_pow10[key->type->scale - t->scale];
    }
    *ret = (int64_t)number;
    return number > INT64_MIN && number < INT64_MAX;
}

static bool is_equality(const struct reader *r, const struct sc_expr *e) {
    return (sc_expr_is_call(e, SC_F_EQ) || (r->null_is_false && sc_expr_is_call(e, SC_F_EQ_NULL))) &&
           is_constant(e->args[1]);
}

/* ---- equalities ---- */

struct tuple {
    union sc_lookup_value values[SC_LOOKUP_KEYS];
    unsigned given; /* a bit for each key */
};

static bool set_value(struct reader *r, struct tuple *t, uint32_t k, const struct sc_type *type,
                      const struct sc_value *v, unsigned phys) {
    if (k == SC_LOOKUP_KEYS || t->given >> k & 1 || v->null)
        return false;
    t->given |= 1u << k;
    if (!sc_type_is_string(r->l.keys[k]->type))
        return number_of(r->l.keys[k], type, v, phys, &t->values[k].number);
    if (!sc_type_is_string(type) || type->collation)
        return false;
    t->values[k].string = sc_strv_make(v->s.p, (uint32_t)v->s.n);
    return true;
}

static bool add_tuple(struct reader *r, const struct tuple *t) {
    if (t->given + 1 != 1u << r->l.n_keys)
        return false;
    union sc_lookup_value *values = SC_NEW_N(r->a, union sc_lookup_value, r->l.n_keys);
    r->is_out_of_memory |= !values;
    return values &&
           add(r, (struct sc_lookup_entry){.values = memcpy(values, t->values, r->l.n_keys * sizeof *values)});
}

/* Of `key = literal`. A struct with a null field is unequal, not unknown, hence null_is_false. */
static bool set_values(struct reader *r, struct tuple *t, const struct sc_expr *key, const struct sc_expr *literal,
                       bool is_one_of_several) {
    if (!sc_expr_is_call(key, SC_F_NAMED_STRUCT))
        return set_value(r, t, key_position(r, key, is_one_of_several), literal->type, literal->value, literal->phys);
    bool fits = r->null_is_false && !literal->value->null && key->n_args && literal->type->n_fields == key->n_args;
    for (uint32_t i = 0; fits && i < key->n_args; i++) {
        const struct sc_type *type = literal->type->fields[i].type;
        fits = set_value(r, t, key_position(r, key->args[i], true), type, &literal->value->items[i], sc_phys_of(type));
    }
    return fits;
}

static bool read_equalities(struct reader *r, const struct sc_expr *e) {
    struct tuple t = {0};
    bool fits = true;
    if (e->kind == SC_X_IN) {
        for (uint32_t i = 1; fits && i < e->n_args; i++) {
            t.given = 0;
            fits = set_values(r, &t, e->args[0], e->args[i], false) && add_tuple(r, &t);
        }
        return fits;
    }
    const bool is_and = sc_expr_is_call(e, SC_F_AND);
    for (uint32_t i = 0; fits && i < (is_and ? e->n_args : 1); i++) {
        const struct sc_expr *test = is_and ? e->args[i] : e;
        fits = is_equality(r, test) && set_values(r, &t, test->args[0], test->args[1], is_and);
    }
    return fits && add_tuple(r, &t);
}

/* ---- intervals ---- */

static bool number_of_literal(const struct reader *r, const struct sc_expr *e, int64_t *ret) {
    return is_constant(e) && number_of(r->l.keys[0], e->type, e->value, e->phys, ret);
}

/* Narrows the interval to the values for which e is true. */
static bool narrow(struct reader *r, const struct sc_expr *e, struct sc_lookup_entry *x) {
    bool fits = true;
    if (sc_expr_is_call(e, SC_F_AND)) {
        for (uint32_t i = 0; fits && i < e->n_args; i++)
            fits = narrow(r, e->args[i], x);
        return fits;
    }
    const bool is_equal = is_equality(r, e);
    const bool has_first = is_equal || sc_expr_is_call(e, SC_F_GT) || sc_expr_is_call(e, SC_F_GE);
    const bool has_last = is_equal || sc_expr_is_call(e, SC_F_LT) || sc_expr_is_call(e, SC_F_LE);
    int64_t number;
    if (!(has_first || has_last) || !is_only_key(r, e->args[0]) || !number_of_literal(r, e->args[1], &number))
        return false;
    if (has_first)
        x->first = SC_MAX(x->first, number + (e->fn == SC_F_GT));
    if (has_last)
        x->last = SC_MIN(x->last, number - (e->fn == SC_F_LT));
    return true;
}

static bool read_intervals(struct reader *r, const struct sc_expr *e) {
    struct sc_lookup_entry x = {.first = INT64_MIN, .last = INT64_MAX};
    if (e->kind != SC_X_IN)
        return narrow(r, e, &x) && (x.first > x.last || add(r, x));
    bool fits = is_only_key(r, e->args[0]);
    for (uint32_t i = 1; fits && i < e->n_args; i++) {
        fits = number_of_literal(r, e->args[i], &x.first);
        x.last = x.first;
        fits = fits && add(r, x);
    }
    return fits;
}

/* ---- words ---- */

/* An ASCII pattern of ILIKE without wildcards inside, in lower case. */
static bool lower_word(struct reader *r, struct sc_word *w) {
    w->at_start = !w->text.n || w->text.p[0] != '%';
    w->text = sc_str_sub(w->text, !w->at_start, w->text.n);
    w->at_end = !w->text.n || w->text.p[w->text.n - 1] != '%';
    w->text.n -= !w->at_end;
    char *lower = sc_arena_alloc(r->a, w->text.n + 1);
    r->is_out_of_memory |= !lower;
    for (size_t i = 0; lower && i < w->text.n; i++) {
        const unsigned char b = (unsigned char)w->text.p[i];
        if (b >= 0x80 || b == '%' || b == '_' || b == '\\')
            return false;
        lower[i] = (char)(b >= 'A' && b <= 'Z' ? b | 0x20 : b);
    }
    w->text.p = lower;
    return lower && w->text.n;
}

static bool read_word(struct reader *r, const struct sc_expr *e) {
    const bool lowers = sc_expr_is_call(e, SC_F_ILIKE), is_equal = is_equality(r, e);
    const bool at_start = is_equal || sc_expr_is_call(e, SC_F_STARTS_WITH),
               at_end = is_equal || sc_expr_is_call(e, SC_F_ENDS_WITH);
    if (!(lowers || at_start || at_end || sc_expr_is_call(e, SC_F_CONTAINS)) || e->n_args != 2 ||
        !is_constant(e->args[1]))
        return false;
    if (!sc_type_is_string(e->args[0]->type) || !sc_type_is_string(e->args[1]->type) || e->args[1]->type->collation)
        return false;
    if ((r->l.entries.n && lowers != r->l.lowers) || !is_only_key(r, e->args[0]))
        return false;
    struct sc_word word = {e->args[1]->value->s.n ? e->args[1]->value->s : SC_STR(""), at_start, at_end};
    r->l.lowers = lowers;
    return (!lowers || lower_word(r, &word)) && add(r, (struct sc_lookup_entry){.word = word});
}

/* ---- runs ---- */

static bool read_condition(struct reader *r, const struct sc_expr *e) {
    bool fits = true;
    for (uint32_t i = 0; sc_expr_is_call(e, SC_F_OR) && fits && i < e->n_args; i++)
        fits = read_condition(r, e->args[i]);
    if (sc_expr_is_call(e, SC_F_OR))
        return fits;
    return r->l.kind == SC_LOOKUP_EQUAL       ? read_equalities(r, e)
           : r->l.kind == SC_LOOKUP_INTERVALS ? read_intervals(r, e)
                                              : read_word(r, e);
}

static struct sc_error *read_longest(struct sc_arena *a, const struct sc_expr *const *conditions, uint32_t n,
                                     uint32_t step, bool null_is_false, struct sc_lookup *ret) {
    static const enum sc_lookup_kind preferred[] = {SC_LOOKUP_INTERVALS, SC_LOOKUP_EQUAL, SC_LOOKUP_WORDS};
    *ret = (struct sc_lookup){0};
    for (size_t k = 0; k < SC_COUNTOF(preferred) && ret->n_conditions < n; k++) {
        struct reader r = {a, {.kind = preferred[k]}, null_is_false};
        size_t n_entries = 0;
        for (; r.l.n_conditions < n && read_condition(&r, conditions[(size_t)r.l.n_conditions * step]);
             r.l.n_conditions++)
            n_entries = r.l.entries.n;
        if (r.is_out_of_memory)
            return sc_error_no_memory();
        r.l.entries.n = n_entries;
        if (r.l.n_conditions > ret->n_conditions)
            *ret = r.l;
    }
    return NULL;
}

struct sc_error *sc_lookup_read(struct sc_arena *a, const struct sc_expr *const *conditions, uint32_t n, uint32_t step,
                                bool null_is_false, struct sc_lookup *ret) {
    const bool is_tuples = n == 1 && conditions[0]->kind == SC_X_IN && conditions[0]->args[0]->type->n_fields;
    const uint32_t least = is_tuples ? 1 : (uint32_t)SC_SIZE(LOOKUP_CONDITIONS, 0);
    SC_TRY(read_longest(a, conditions, n < least ? 0 : n, step, null_is_false, ret));
    if (ret->n_conditions < least)
        ret->n_conditions = 0;
    return NULL;
}

struct sc_error *sc_lookup_project(struct sc_arena *a, const struct sc_lookup *l, unsigned keys,
                                   struct sc_lookup *ret) {
    *ret = (struct sc_lookup){.kind = SC_LOOKUP_EQUAL, .n_conditions = l->n_conditions};
    for (uint32_t k = 0; k < l->n_keys; k++)
        if (keys >> k & 1)
            ret->keys[ret->n_keys++] = l->keys[k];
    union sc_lookup_value *values = SC_NEW_N(a, union sc_lookup_value, l->entries.n * ret->n_keys);
    SC_TRY_ALLOC(values);
    for (const struct sc_lookup_entry *x = l->entries.v; x < l->entries.v + l->entries.n; x++) {
        SC_TRY_ALLOC(sc_vec_push(a, &ret->entries, ((struct sc_lookup_entry){x->condition, .values = values})));
        for (uint32_t k = 0; k < l->n_keys; k++)
            if (keys >> k & 1)
                *values++ = x->values[k];
    }
    return NULL;
}

struct sc_error *sc_lookup_group(struct sc_arena *a, const struct sc_expr *const *conditions, uint32_t n,
                                 uint32_t **ret) {
    struct sc_hash_index index = {0};
    uint32_t *order = SC_NEW_N(a, uint32_t, n);
    SC_TRY_ALLOC(*ret = order);
    for (uint32_t i = 0; i < n; i++) {
        struct sc_lookup l;
        SC_TRY(read_longest(a, &conditions[i], 1, 1, true, &l));
        uint32_t hash = l.lowers; /* a collision only costs time: sc_lookup_read compares the keys */
        for (uint32_t k = 0; k < l.n_keys; k++)
            hash += (uint32_t)sc_mix64(sc_expr_hash(l.keys[k]));
        hash = l.n_conditions ? hash | 1 : i << 1;
        if (!sc_hash_index_add(a, &index, hash))
            return sc_error_no_memory();
    }
    for (uint32_t i = 0; i < n; i++) {
        if (sc_hash_index_first(&index, index.links[i].hash) != i)
            continue;
        for (uint32_t k = i; k != SC_HASH_INDEX_END; k = sc_hash_index_next(&index, k))
            *order++ = k;
    }
    return NULL;
}
