/* Static methods of Java that no function of SQL does: driver/compiler/analyzer/java.def. */
#include "java_methods.h"
#include "roles/common/expr/eval/kernel.h"

static struct sc_error *no_value(struct sc_call *c, uint32_t i, const char *class, const char *method) {
    struct sc_str s = sc_arg_str(c, 0, i);
    return SC_CALL_FAIL(c, i, SC_ERR(NO_JAVA_VALUE, {"className", class}, {"methodName", method}, {"value", SC_F("'%.*s'", (int)SC_MIN(s.n, (size_t)100), s.p)}));
}

static int digit(char c) { return c >= '0' && c <= '9' ? c - '0' : sc_lower(c) >= 'a' && sc_lower(c) <= 'z' ? sc_lower(c) - 'a' + 10 : 99; }

/* Five numbers in hexadecimal digits, which are cut to their places: 1-2-3-4-5 is one too. */
static bool read_uuid(struct sc_str s, char out[36]) {
    static const uint8_t digits[] = {8, 4, 4, 4, 12};
    size_t at = 0, to = 0;
    for (size_t part = 0; part < 5; part++) {
        size_t from = at;
        while (at < s.n && digit(s.p[at]) < 16) at++;
        if (at == from || at - from > 16 || (part < 4 ? at == s.n || s.p[at] != '-' : at != s.n)) return false;
        for (size_t k = digits[part]; k; k--) out[to++] = k <= at - from ? sc_lower(s.p[at - k]) : '0';
        if (part < 4) out[to++] = s.p[at++];
    }
    return true;
}

static struct sc_error *k_parse_uuid(struct sc_call *c) {
    SC_EACH(c, i) {
        char text[36];
        if (!read_uuid(sc_arg_str(c, 0, i), text)) SC_TRY(no_value(c, i, "java.util.UUID", "fromString"));
        else if (!sc_call_text(c, i, text, sizeof text)) return sc_error_no_memory();
    }
    return NULL;
}

/* ---- the methods of java_methods.h: class, method, then its arguments ---- */

static struct sc_error *prepare_java_call(struct sc_arena *a, const struct sc_expr *e, struct sc_program_env *env,
                                          const void **ret) {
    (void)a;
    (void)env;
    bool named = true;
    for (uint32_t k = 0; k < 2; k++) named &= e->args[k]->kind == SC_X_LITERAL && !e->args[k]->value->null;
    *ret = named ? sc_java_find(e->args[0]->value->s, e->args[1]->value->s, e->args + 2, e->n_args - 2) : NULL;
    return *ret ? NULL : SC_ERR(UNSUPPORTED_FEATURE, {"feature", "this Java method"});
}

static struct sc_value java_argument(const struct sc_call *c, uint32_t k, uint32_t i) {
    const struct sc_vec *v = &c->args[k];
    if (sc_vec_is_null(v, i)) return (struct sc_value){.null = true};
    if (v->phys == SC_P_STR) return (struct sc_value){.s = sc_arg_str(c, k, i)};
    if (v->phys == SC_P_F64) return (struct sc_value){.f = SC_ARG(c, double, k, i)};
    if (v->phys == SC_P_F32) return (struct sc_value){.f = SC_ARG(c, float, k, i)};
    return (struct sc_value){.i = (int64_t)sc_int_at(sc_vec_values(v), v->phys, sc_vec_index(v, i))};
}

static const char *shown_argument(const struct sc_call *c, uint32_t i, char *out, size_t capacity) {
    struct sc_value first = java_argument(c, 2, i);
    if (c->args[2].phys != SC_P_STR) return sc_fmt_into(out, capacity, "%" PRId64, first.i);
    return sc_fmt_into(out, capacity, "'%.*s'", (int)SC_MIN(first.s.n, capacity - 3), first.s.p);
}

static struct sc_error *java_call(struct sc_call *c, uint32_t i, struct sc_buf *b) {
    const struct sc_java_method *m = c->state;
    struct sc_java_call call = {.kernel = c, .method = m, .n_args = c->n_args - 2, .type = c->e->args[2]->type->id, .out = b};
    char shown[104];
    for (uint32_t k = 0; k < call.n_args; k++) {
        call.args[k] = java_argument(c, k + 2, i);
        if (!call.args[k].null) continue;
        if (m->of_null) sc_put_bytes(b, m->of_null, strlen(m->of_null));
        else sc_call_null(c, i);
        return NULL;
    }
    if (m->run(&call)) return NULL;
    return SC_CALL_FAIL(c, i, SC_ERR(NO_JAVA_VALUE, {"className", m->class_name}, {"methodName", m->name},
                                     {"value", shown_argument(c, i, shown, sizeof shown)}));
}
SC_TEXTS(k_java_call, java_call)

static const struct sc_kernel sc_kernels_java_table[] = {
    {SC_F_JAVA_CALL, SC_K_RAISES | SC_K_NULLS, {0}, 0, k_java_call, NULL, prepare_java_call},
    {SC_F_PARSE_UUID, SC_K_RAISES, {0}, 0, k_parse_uuid, NULL, NULL},
};
SC_KERNELS(sc_kernels_java);
