/* Functions written in SQL: those of the schemas, shared by all sessions, and a session's temporary ones. */
#include "functions.h"

#include "base/names/name.h"
#include "base/utf8.h"

static uint32_t place(const struct sc_function_set *s, struct sc_str schema, struct sc_str name, bool *found) {
    uint32_t lo = 0, hi = s->n;
    while (lo < hi) {
        uint32_t mid = lo + (hi - lo) / 2;
        const struct sc_routine *r = &s->v[mid]->routine;
        int c = sc_str_cmp(r->schema, schema);
        if (!c) c = sc_str_cmp(r->name, name);
        if (!c) {
            *found = true;
            return mid;
        }
        if (c < 0) lo = mid + 1;
        else hi = mid;
    }
    *found = false;
    return lo;
}

static bool copy_columns(struct sc_arena *a, const struct sc_routine_column *from, uint32_t n, const struct sc_routine_column **ret) {
    struct sc_routine_column *v = SC_NEW_N(a, struct sc_routine_column, n);
    *ret = v;
    if (!n) return true;
    if (!v) return false;
    for (uint32_t i = 0; i < n; i++) {
        v[i].name = sc_arena_str(a, from[i].name);
        v[i].comment = sc_arena_str(a, from[i].comment);
        v[i].default_sql = from[i].default_sql.n ? sc_arena_str(a, from[i].default_sql) : (struct sc_str){0};
        v[i].type = sc_type_copy(a, from[i].type);
        if (!v[i].name.p || !v[i].type) return false;
    }
    return true;
}

static struct sc_function *copy(const struct sc_routine *r) {
    struct sc_arena own = {0};
    struct sc_function *f = SC_NEW(&own, struct sc_function);
    if (!f) return NULL;
    f->shared.mem = own;
    struct sc_arena *a = &f->shared.mem;
    atomic_init(&f->shared.refs, 1);
    f->routine = *r;
    f->routine.schema = sc_arena_lower(a, r->schema);
    f->routine.name = sc_arena_lower(a, r->name);
    f->routine.comment = sc_arena_str(a, r->comment);
    f->routine.body = sc_arena_str(a, r->body);
    f->routine.at_schema = sc_arena_str(a, r->at_schema);
    f->routine.settings = sc_arena_str(a, r->settings);
    f->routine.returns = r->returns ? sc_type_copy(a, r->returns) : NULL;
    bool ok = f->routine.schema.p && f->routine.name.p && f->routine.body.p && f->routine.at_schema.p && f->routine.settings.p && (!r->returns || f->routine.returns) &&
              copy_columns(a, r->params, r->n_params, &f->routine.params) && copy_columns(a, r->columns, r->n_columns, &f->routine.columns);
    if (ok) return f;
    sc_shared_unref(f);
    return NULL;
}

struct sc_error *sc_function_set_put(struct sc_function_set *s, const struct sc_routine *r, bool or_replace) {
    bool found;
    struct sc_function *f = copy(r);
    SC_TRY_ALLOC(f);
    uint32_t at = place(s, f->routine.schema, f->routine.name, &found);
    if (found && !or_replace) {
        sc_shared_unref(f);
        return SC_ERR(ROUTINE_EXISTS, {"routineName", SC_F("`" SC_STR_FMT "`", SC_STR_ARG(r->name))}, {"newRoutineType", "routine"}, {"existingRoutineType", "routine"});
    }
    if (found) {
        sc_shared_unref(s->v[at]);
        s->v[at] = f;
        return NULL;
    }
    if (s->n == s->cap) {
        uint32_t cap = s->cap ? 2 * s->cap : 8;
        struct sc_function **v = realloc(s->v, cap * sizeof *v);
        if (!v) {
            sc_shared_unref(f);
            return sc_error_no_memory();
        }
        s->v = v;
        s->cap = cap;
    }
    memmove(s->v + at + 1, s->v + at, (s->n - at) * sizeof *s->v);
    s->v[at] = f;
    s->n++;
    return NULL;
}

struct sc_function *sc_function_set_get(const struct sc_function_set *s, struct sc_str schema, struct sc_str name) {
    bool found;
    struct sc_arena a = {0};
    struct sc_str in = sc_arena_lower(&a, schema), low = sc_arena_lower(&a, name);
    uint32_t at = in.p && low.p ? place(s, in, low, &found) : (found = false, 0);
    sc_arena_free(&a);
    if (found) return s->v[at];
    for (at = sc_is_ascii(name) ? s->n : 0; at < s->n; at++) /* releases up to 0.3.0 stored capitals beyond ASCII */
        if (sc_str_ieq(s->v[at]->routine.schema, schema) && sc_name_lower_eq(s->v[at]->routine.name, name)) return s->v[at];
    return NULL;
}

bool sc_function_set_remove(struct sc_function_set *s, struct sc_str schema, struct sc_str name) {
    const struct sc_function *f = sc_function_set_get(s, schema, name);
    /* The removal of a stored entry may be applied twice, and must not take its namesake then. */
    if (f && schema.n && !sc_str_ieq(f->routine.name, name)) return false;
    for (uint32_t i = 0; f && i < s->n; i++) {
        if (s->v[i] != f) continue;
        sc_shared_unref(s->v[i]);
        memmove(s->v + i, s->v + i + 1, (--s->n - i) * sizeof *s->v);
        return true;
    }
    return false;
}

void sc_function_set_free(struct sc_function_set *s) {
    for (uint32_t i = 0; i < s->n; i++) sc_shared_unref(s->v[i]);
    free(s->v);
    *s = (struct sc_function_set){0};
}
