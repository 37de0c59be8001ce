#include "roles/driver/compiler/analyzer/analyzer.h"

#include "base/buf.h"
#include "roles/common/conf/spark3.h"

const struct sc_label *sc_label_join(struct sc_arena *a, const struct sc_label_part *parts, uint32_t n) {
    struct sc_label *l = SC_NEW(a, struct sc_label);
    struct sc_label_part *copy = SC_NEW_N(a, struct sc_label_part, n);
    if (!l || !copy) return NULL;
    *l = (struct sc_label){.nodes = 1, .n = n, .parts = copy};
    for (uint32_t i = 0; i < n; i++) {
        copy[i] = parts[i];
        l->bytes = SC_MIN(l->bytes + (parts[i].sub ? parts[i].sub->bytes : parts[i].text.n), SC_LABEL_MAX);
        if (parts[i].sub) l->nodes = SC_MIN(l->nodes + parts[i].sub->nodes, UINT32_MAX / 2);
    }
    return l;
}

const struct sc_label *sc_label_text(struct sc_arena *a, struct sc_str s) {
    return sc_label_join(a, &(struct sc_label_part){.text = s}, 1);
}

const struct sc_label *sc_label_of(struct sc_arena *a, const char *fmt, ...) {
    struct sc_label_part parts[16];
    uint32_t n = 0;
    bool failed = false;
    va_list ap;
    va_start(ap, fmt);
    while (*fmt && n < SC_COUNTOF(parts)) {
        size_t run = strcspn(fmt, "@$");
        if (run) {
            parts[n++] = (struct sc_label_part){.text = {fmt, run}};
            fmt += run;
            continue;
        }
        parts[n] = (struct sc_label_part){0};
        if (*fmt++ == '@')
            failed |= !(parts[n].sub = va_arg(ap, const struct sc_label *));
        else
            parts[n].text = sc_str_c(va_arg(ap, const char *));
        n++;
    }
    va_end(ap);
    return failed ? NULL : sc_label_join(a, parts, n);
}

static size_t put(char *out, size_t at, size_t cap, const struct sc_label *l) {
    for (uint32_t i = 0; i < l->n && at < cap; i++) {
        const struct sc_label_part *p = &l->parts[i];
        if (p->sub) {
            at = put(out, at, cap, p->sub);
        } else if (p->text.n) {
            size_t n = SC_MIN(p->text.n, cap - at);
            memcpy(out + at, p->text.p, n);
            at += n;
        }
    }
    return at;
}

struct sc_str sc_label_str(struct sc_arena *a, const struct sc_label *l) {
    char *s = l ? sc_arena_alloc(a, l->bytes + 1) : NULL;
    if (!s) return (struct sc_str){0};
    size_t n = put(s, 0, l->bytes, l);
    s[n] = 0;
    return (struct sc_str){s, n};
}

/* ---- calls ---------------------------------------------------------------------------------------------------------- */

/* Calls that are not shown as name(a, b): by name, number of arguments (0: any) and form (-1: any). @1 … @3 are arguments. */
static const struct {
    const char *name;
    int8_t n, form;
    const char *fmt;
} shapes[] = {
    {"=", 2, -1, "(@1 = @2)"},
    {"!=", 2, -1, "(NOT (@1 = @2))"},
    {"not", 1, -1, "(NOT @1)"},
    {"!", 1, -1, "(NOT @1)"},
    {"isnull", 1, -1, "(@1 IS NULL)"},
    {"isnotnull", 1, -1, "(@1 IS NOT NULL)"},
    {"like", 2, -1, "@1 LIKE @2"},
    {"like", 3, -1, "@1 LIKE @2 ESCAPE '@3'"},
    {"like any", 0, -1, "likeany(@1)"},
    {"like all", 0, -1, "likeall(@1)"},
    {"not like any", 0, -1, "notlikeany(@1)"},
    {"not like all", 0, -1, "notlikeall(@1)"},
    {"ilike any", 0, -1, "likeany(lower(@1))"},
    {"ilike all", 0, -1, "likeall(lower(@1))"},
    {"not ilike any", 0, -1, "notlikeany(lower(@1))"},
    {"not ilike all", 0, -1, "notlikeall(lower(@1))"},
    {"negative", 1, SC_FORM_OPERATOR, "(- @1)"},
    {"positive", 1, -1, "(+ @1)"},
    {"if", 3, -1, "(IF(@1, @2, @3))"},
    {"||", 2, -1, "concat(@1, @2)"},
    {"substring", 2, -1, "substring(@1, @2, 2147483647)"},
    {"substr", 2, -1, "substr(@1, @2, 2147483647)"},
    {"round", 1, -1, "round(@1, 0)"},
    {"bround", 1, -1, "bround(@1, 0)"},
    {"~", 1, -1, "~@1"},
    {"try_to_time", 1, -1, "try_to_time(to_time(@1))"},
    {"try_to_time", 2, -1, "try_to_time(to_time(@1, @2))"},
    {"log", 1, -1, "LOG(E(), @1)"},
    {"first", 2, -1, "first(@1)"},
    {"first_value", 2, -1, "first_value(@1)"},
    {"last", 2, -1, "last(@1)"},
    {"last_value", 2, -1, "last_value(@1)"},
    {"any_value", 2, -1, "any_value(@1)"},
    {"approx_count_distinct", 2, -1, "approx_count_distinct(@1)"},
    {"uuid", 1, -1, "uuid()"},
    {"approx_top_k_combine", 1, -1, "approx_top_k_combine(@1, -1)"},
    {"curdate", 0, -1, "current_date()"},
    {"current_time", 1, -1, "current_time(@1)"},
    {"current_time", 0, -1, "current_time(6)"},
    {"ilike", 3, -1, "ilike(@1, @2)"},
    {"random", 1, -1, "rand(@1)"},
    {"random", 0, -1, "rand()"},
    {"shuffle", 2, -1, "shuffle(@1)"},
    {"current_database", 0, -1, "current_schema()"},
    {"spark_partition_id", 0, -1, "SPARK_PARTITION_ID()"},
    {"array_sort", 1, -1, "array_sort(@1, lambdafunction((IF(((namedlambdavariable() IS NULL) AND (namedlambdavariable() IS NULL)), 0, (IF((namedlambdavariable() IS NULL), 1, "
                          "(IF((namedlambdavariable() IS NULL), -1, (IF((namedlambdavariable() < namedlambdavariable()), -1, "
                          "(IF((namedlambdavariable() > namedlambdavariable()), 1, 0)))))))))), namedlambdavariable(), namedlambdavariable()))"},
    {"dateadd", 2, -1, "date_add(@1, @2)"},
    {"to_varchar", 2, -1, "to_char(@1, @2)"},
    {"lpad", 2, -1, "lpad(@1, @2,  )"},
    {"rpad", 2, -1, "rpad(@1, @2,  )"},
    {"replace", 2, -1, "replace(@1, @2, )"},
    {"position", 3, SC_FORM_KEYWORD, "locate(@1, @2, @3)"},
    {"trim", 2, SC_FORM_KEYWORD, "TRIM(BOTH @2 FROM @1)"},
    {"ltrim", 2, SC_FORM_KEYWORD, "TRIM(LEADING @2 FROM @1)"},
    {"rtrim", 2, SC_FORM_KEYWORD, "TRIM(TRAILING @2 FROM @1)"},
    {"trim", 2, SC_FORM_CALL, "TRIM(BOTH @1 FROM @2)"},
    {"ltrim", 2, SC_FORM_CALL, "TRIM(LEADING @1 FROM @2)"},
    {"rtrim", 2, SC_FORM_CALL, "TRIM(TRAILING @1 FROM @2)"},
    {"make_timestamp_ltz", 2, -1, "make_timestamp(@1, @2)"},
    {"make_timestamp_ltz", 3, -1, "make_timestamp(@1, @2, @3)"},
    {"try_make_timestamp_ltz", 2, -1, "make_timestamp(@1, @2)"},
    {"try_make_timestamp_ltz", 3, -1, "make_timestamp(@1, @2, @3)"},
    {"variant_get", 3, -1, "variant_get(@1, @2)"},
    {"try_variant_get", 3, -1, "try_variant_get(@1, @2)"},
    {"try_make_timestamp", 7, -1, "try_make_timestamp(@1, @2, @3, @4, @5, @6)"},
    {"try_make_timestamp_ntz", 2, -1, "try_make_timestamp_ntz(make_timestamp_ntz(@1, @2))"},
    {"datepart", 2, -1, "datepart(@1 FROM @2)"},
    {"extract", 2, -1, "extract(@1 FROM @2)"},
};

/* Those that Spark 3.5 shows differently. */
static const struct {
    const char *name;
    uint32_t n;
    const char *fmt;
} spark3_shapes[] = {
    {"between", 3, "((@1 >= @2) AND (@1 <= @3))"},
    {"current_database", 0, "current_database()"},
    {"current_schema", 0, "current_database()"},
    {"user", 0, "current_user()"},
};

/* Shown in capitals: what Spark's classes are called, unless another of their names was used. */
static const struct {
    const char *name;
    int8_t n;
} capitals[] = {{"ceil", 1}, {"floor", 1}, {"sqrt", 1}, {"exp", 1}, {"log10", 1}, {"power", 2}, {"rlike", 2}, {"regexp", 2}, {"regexp_like", 2},
               {"acos", 1}, {"acosh", 1}, {"asin", 1}, {"asinh", 1}, {"atan", 1}, {"atan2", 2}, {"atanh", 1}, {"cbrt", 1}, {"cos", 1}, {"cosh", 1}, {"cot", 1},
               {"csc", 1}, {"degrees", 1}, {"e", 0}, {"expm1", 1}, {"hypot", 2}, {"log", 2}, {"log1p", 1}, {"log2", 1}, {"pi", 0}, {"radians", 1},
               {"sec", 1}, {"signum", 1}, {"sin", 1}, {"sinh", 1}, {"tan", 1}, {"tanh", 1}};

/* Further names that Spark forgets: the column is called as the function itself. */
static const struct {
    const char *name, *own;
} forgotten[] = {{"array_agg", "collect_list"}, {"dateadd", "date_add"}, {"to_varchar", "to_char"}};

static const struct sc_label *shaped(const struct sc_call *c, const char *fmt) {
    struct sc_label_part parts[16];
    uint32_t n = 0;
    while (*fmt && n < SC_COUNTOF(parts)) {
        size_t run = strcspn(fmt, "@");
        if (run) {
            parts[n++] = (struct sc_label_part){.text = {fmt, run}};
            fmt += run;
            continue;
        }
        const struct sc_label *l = c->args[fmt[1] - '1'].label;
        if (!l) return NULL;
        parts[n++] = (struct sc_label_part){.sub = l};
        fmt += 2;
    }
    return sc_label_join(c->f->an->a, parts, n);
}

/* a AND b AND c is named as the balanced tree that Spark makes of a chain. */
static const struct sc_label *chain(const struct sc_call *c, const char *word, uint32_t from, uint32_t n) {
    if (n == 1) return c->args[from].label;
    uint32_t half = (n + 1) / 2;
    return sc_label_of(c->f->an->a, "(@ $ @)", chain(c, word, from, half), word, chain(c, word, from + half, n - half));
}

static const struct sc_label *plain(const struct sc_call *c, struct sc_str name) {
    struct sc_arena *a = c->f->an->a;
    for (size_t i = 0; i < SC_COUNTOF(forgotten); i++)
        if (sc_str_ieqc(name, forgotten[i].name)) name = sc_str_c(forgotten[i].own);
    char *shown = sc_arena_strndup(a, name.p, name.n);
    struct sc_label_part *parts = SC_NEW_N(a, struct sc_label_part, 2 * (size_t)c->n + 4);
    if (!shown || !parts) return NULL;
    bool upper = false;
    for (size_t i = 0; i < SC_COUNTOF(capitals); i++) upper |= (uint32_t)capitals[i].n == c->n && sc_str_ieqc(name, capitals[i].name);
    for (size_t i = 0; i < name.n; i++) shown[i] = upper ? sc_upper(shown[i]) : sc_lower(shown[i]);
    uint32_t n = 0;
    parts[n++].text = (struct sc_str){shown, name.n};
    parts[n++].text = c->ast->distinct ? SC_STR("(DISTINCT ") : SC_STR("(");
    for (uint32_t i = 0; i < c->n; i++) {
        if (i) parts[n++].text = SC_STR(", ");
        if (!(parts[n++].sub = c->args[i].label)) return NULL;
    }
    parts[n++].text = SC_STR(")");
    return sc_label_join(a, parts, n);
}

/* LIKE … ESCAPE '\\': what it is without saying so. */
static bool is_usual_escape(const struct sc_call *c, struct sc_str name) {
    const struct sc_expr *e = c->n == 3 && sc_str_ieqc(name, "like") ? c->args[2].e : NULL;
    return e && e->kind == SC_X_LITERAL && !e->value->null && sc_str_eq(e->value->s, SC_STR("\\"));
}

const struct sc_label *sc_label_call(const struct sc_call *c) {
    struct sc_str name = c->ast->name.parts[c->ast->name.n - 1];
    if (c->fn == SC_F_PRODUCT) { /* its argument is cast, which does not show */
        const struct sc_label *arg = c->n ? c->args[0].label : NULL;
        bool cast = arg && c->ast->args[0]->kind == SC_A_CAST && arg->n > 1 && arg->parts[1].sub;
        return arg ? sc_label_of(c->f->an->a, "product(@)", cast ? arg->parts[1].sub : arg) : plain(c, name);
    }
    if (c->ast->more && c->ast->more->nulls && (c->fn == SC_F_FIRST || c->fn == SC_F_LAST)) name = sc_str_c(sc_fn_info(c->fn)->name); /* whatever it was called */
    if (c->n >= 2 && sc_str_ieqc(name, "and")) return chain(c, "AND", 0, c->n);
    if (c->n >= 2 && sc_str_ieqc(name, "or")) return chain(c, "OR", 0, c->n);
    for (size_t i = 0; i < SC_COUNTOF(spark3_shapes); i++)
        if (spark3_shapes[i].n == c->n && sc_str_ieqc(name, spark3_shapes[i].name) && sc_conf_is_spark3(c->f->an->env->conf))
            return shaped(c, spark3_shapes[i].fmt);
    if (is_usual_escape(c, name)) return shaped(c, "@1 LIKE @2");
    for (size_t i = 0; i < SC_COUNTOF(shapes); i++)
        if ((!shapes[i].n || (uint32_t)shapes[i].n == c->n) && (shapes[i].form < 0 || shapes[i].form == c->ast->form) && sc_str_ieqc(name, shapes[i].name))
            return shaped(c, shapes[i].fmt);
    bool word = name.n && ((sc_lower(name.p[0]) >= 'a' && sc_lower(name.p[0]) <= 'z') || name.p[0] == '_');
    if (c->n == 2 && (!word || sc_str_ieqc(name, "div"))) {
        const char *sign = sc_arena_strndup(c->f->an->a, name.p, name.n);
        return sign ? sc_label_of(c->f->an->a, "(@ $ @)", c->args[0].label, sign, c->args[1].label) : NULL;
    }
    return plain(c, name);
}
