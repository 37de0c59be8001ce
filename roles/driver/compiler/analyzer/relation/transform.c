/* SELECT TRANSFORM … USING 'program': the rows' values as lines of text, a Script node that makes other lines of them, and columns out of
 * those. What is done to the texts is written as a query would write it, and analysed: the node knows nothing of columns. */
#include "relation.h"
#include "roles/driver/compiler/analyzer/expression/expression.h"

struct work {
    struct sc_an *an;
    const struct sc_ast_rel *r;
    struct sc_frame f;
    struct sc_source s; /* so far */
    bool failed;        /* no memory */
};

typedef const struct sc_ast_expr *ast;

/* ---- expressions in the making ---- */

static ast node(struct work *w, struct sc_ast_expr x, const ast *args, uint32_t n) {
    struct sc_ast_expr *e = SC_NEW(w->an->a, struct sc_ast_expr);
    ast *copy = SC_NEW_N(w->an->a, ast, SC_MAX(n, 1u));
    w->failed |= !e || !copy;
    if (!e || !copy) return NULL;
    *e = x;
    for (uint32_t i = 0; i < n; i++) {
        copy[i] = args[i];
        if (args[i]) e->depth = SC_MAX(e->depth, args[i]->depth);
    }
    e->depth++;
    e->args = copy;
    e->n_args = n;
    e->at = w->r->at;
    return e;
}

static struct sc_ast_name name(struct work *w, struct sc_str s) {
    struct sc_str *part = SC_NEW(w->an->a, struct sc_str);
    w->failed |= !part;
    if (part) *part = s;
    return (struct sc_ast_name){.n = part != NULL, .quoted = 1, .parts = part, .at = w->r->at};
}

static ast call(struct work *w, const char *fn, const ast *args, uint32_t n) {
    return node(w, (struct sc_ast_expr){.kind = SC_A_CALL, .form = SC_FORM_CALL, .name = name(w, sc_str_c(fn))}, args, n);
}
#define CALL(w, fn, ...) call(w, fn, (const ast[]){__VA_ARGS__}, sizeof((const ast[]){__VA_ARGS__}) / sizeof(ast))

static ast column(struct work *w, const char *s) { return node(w, (struct sc_ast_expr){.kind = SC_A_COLUMN, .name = name(w, sc_str_c(s))}, NULL, 0); }
static ast text(struct work *w, struct sc_str s) { return node(w, (struct sc_ast_expr){.kind = SC_A_LITERAL, .type = sc_type_of(SC_T_STRING), .value.s = s}, NULL, 0); }
static ast number(struct work *w, int64_t i) { return node(w, (struct sc_ast_expr){.kind = SC_A_LITERAL, .type = sc_type_of(SC_T_INT), .value.i = i}, NULL, 0); }
static ast cast(struct work *w, ast x, const struct sc_type *t, bool try) { return node(w, (struct sc_ast_expr){.kind = SC_A_CAST, .type = t, .try_cast = try}, &x, 1); }

/* The columns become those of n expressions over what they were. */
static struct sc_error *project(struct work *w, const ast *v, const struct sc_str *names, uint32_t n) {
    const struct sc_expr **exprs = SC_NEW_N(w->an->a, const struct sc_expr *, n);
    struct sc_attr *out = SC_NEW_N(w->an->a, struct sc_attr, n);
    if (w->failed || !exprs || !out) return sc_error_no_memory();
    for (uint32_t i = 0; i < n; i++) {
        struct sc_typed x;
        SC_TRY(sc_an_expr(&w->f, v[i], &x));
        exprs[i] = x.e;
        out[i] = sc_an_attr(w->an, names[i], x.e->type, x.e->nullable);
    }
    SC_TRY(sc_an_project(w->an, w->s.plan, exprs, out, n, &w->s.plan));
    return sc_an_source_of(w->an, w->s.plan, &w->s);
}

/* ---- rows to lines ---- */

static bool is_nested(const struct sc_type *t) { return t->id == SC_T_ARRAY || t->id == SC_T_MAP || t->id == SC_T_STRUCT; }

static struct sc_error *to_lines(struct work *w) {
    const struct sc_ast_lines *how = &w->r->transform.in;
    ast *parts = SC_NEW_N(w->an->a, ast, 2 * (size_t)w->s.n), line; /* side by side, not one in the other: there may be many */
    uint32_t n = 0;
    SC_TRY_ALLOC(parts);
    for (uint32_t i = 0; i < w->s.n; i++) {
        const char *own = sc_arena_printf(w->an->a, "c%u", i); /* several may have one name */
        SC_TRY_ALLOC(own);
        w->s.cols[i] = (struct sc_column){.attr = w->s.cols[i].attr, .same = w->s.cols[i].same};
        w->s.cols[i].attr.name = sc_str_c(own);
        ast x = column(w, own);
        bool decimal = w->s.cols[i].attr.type->id == SC_T_DECIMAL; /* try_cast writes plain digits in every mode */
        x = is_nested(w->s.cols[i].attr.type) ? CALL(w, "to_json", x) : cast(w, x, sc_type_of(SC_T_STRING), decimal);
        if (i) parts[n++] = text(w, how->field);
        parts[n++] = CALL(w, "coalesce", x, text(w, how->null));
    }
    line = call(w, "concat", parts, n);
    return project(w, &line, (const struct sc_str[]){SC_STR("line")}, 1);
}

static struct sc_error *script(struct work *w) {
    struct sc_attr line = sc_an_attr(w->an, SC_STR("line"), sc_type_of(SC_T_STRING), false);
    struct sc_logical *l = sc_an_node(w->an, SC_L_SCRIPT, &w->s.plan, 1, &line, 1);
    SC_TRY_ALLOC(l);
    l->script.words = w->r->transform.words;
    l->script.n = w->r->transform.n_words;
    l->script.files = w->an->env->files;
    l->script.n_files = w->an->env->n_files;
    return sc_an_source_of(w->an, l, &w->s);
}

/* ---- lines to rows ---- */

/* A regular expression for just this text. */
static struct sc_error *literally(struct sc_an *an, struct sc_str s, struct sc_str *ret) {
    char *to = SC_NEW_N(an->a, char, 2 * s.n + 1);
    SC_TRY_ALLOC(to);
    *ret = (struct sc_str){to, 0};
    for (size_t i = 0; i < s.n; i++) {
        if (memchr("\\^$.|?*+()[]{}", s.p[i], 14)) *to++ = '\\';
        *to++ = s.p[i];
    }
    ret->n = (size_t)(to - ret->p);
    return NULL;
}

/* What a number or boolean has to look like, where a cast would take more: blanks around it, `yes`. NULL: the cast knows best. */
static const char *looks(const struct sc_type *t) {
    switch (t->id) {
    case SC_T_BOOLEAN: return "(?i)^(true|false)$";
    case SC_T_BYTE:
    case SC_T_SHORT:
    case SC_T_INT:
    case SC_T_LONG: return "^[+-]?[0-9]+$";
    case SC_T_DECIMAL: return "^\\S+$";
    default: return NULL;
    }
}

/* Null where the text is none of the type. */
static ast read_as(struct work *w, ast x, const struct sc_type *t) {
    const char *like = looks(t);
    const char *schema = is_nested(t) ? sc_type_sql(w->an->a, t) : "";
    w->failed |= !schema;
    if (sc_type_is_string(t)) return x;
    if (is_nested(t) && schema) return CALL(w, "from_json", x, text(w, sc_str_c(schema)));
    if (like) x = node(w, (struct sc_ast_expr){.kind = SC_A_CASE}, (const ast[]){CALL(w, "rlike", x, text(w, sc_str_c(like))), x}, 2);
    return cast(w, x, t, t->id != SC_T_BINARY);
}

static struct sc_error *to_columns(struct work *w) {
    const struct sc_ast_lines *how = &w->r->transform.out;
    const struct sc_ast_column *cols = w->r->transform.columns;
    static const struct sc_str usual[] = {{"key", 3}, {"value", 5}};
    uint32_t n = cols ? w->r->transform.n_columns : 2;
    struct sc_str parted_by, *names = SC_NEW_N(w->an->a, struct sc_str, n);
    ast *v = SC_NEW_N(w->an->a, ast, n);
    if (!names || !v) return sc_error_no_memory();
    SC_TRY(literally(w->an, how->field, &parted_by));
    ast parts = CALL(w, "split", column(w, "line"), text(w, parted_by), number(w, -1));
    SC_TRY(project(w, &parts, (const struct sc_str[]){SC_STR("parts")}, 1));
    for (uint32_t i = 0; i < n; i++) {
        names[i] = cols ? cols[i].name : usual[i];
        v[i] = CALL(w, "get", column(w, "parts"), number(w, i));
        if (!cols) continue;
        v[i] = CALL(w, "nullif", v[i], text(w, how->null));
        if (cols[i].type) v[i] = read_as(w, v[i], cols[i].type);
    }
    return project(w, v, names, n);
}

struct sc_error *sc_an_transform(struct sc_an *an, const struct sc_around *around, const struct sc_ast_rel *r, struct sc_source *ret) {
    struct work w = {.an = an, .r = r, .f = {.an = an, .around = *around, .clause = SC_CL_SELECT}};
    w.f.from = &w.s;
    SC_TRY(sc_an_permit_code(an));
    SC_TRY(sc_an_relation(an, around, r->transform.input, &w.s));
    SC_TRY(sc_an_exact(an, &w.s));
    SC_TRY(to_lines(&w));
    SC_TRY(script(&w));
    SC_TRY(to_columns(&w));
    *ret = w.s;
    return NULL;
}
