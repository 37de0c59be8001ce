/* SET PATH: the schemas in which names without one are looked up. An entry is written as current_path() shows it; the current schema, which
 * may change, is an empty one. Entries stand on lines of their own. */
#include "roles/common/conf/catalogs.h"
#include "run.h"

typedef SC_VEC(struct sc_str) entries;

#define DEFAULT_PATH "SYSTEM_PATH, system.session, CURRENT_SCHEMA"

static bool is_plain(struct sc_str s) {
    for (size_t i = 0; i < s.n; i++)
        if (!(sc_lower(s.p[i]) >= 'a' && sc_lower(s.p[i]) <= 'z') && !(s.p[i] >= '0' && s.p[i] <= '9') && s.p[i] != '_') return false;
    return s.n > 0;
}

static struct sc_error *add(struct sc_run *x, entries *v, struct sc_str entry) {
    SC_TRY_ALLOC(sc_vec_push(x->a, v, entry));
    return NULL;
}

static struct sc_error *add_lines(struct sc_run *x, entries *v, struct sc_str lines) {
    for (size_t from = 0, i = 0; i <= lines.n; i++) {
        if (i < lines.n && lines.p[i] != '\n') continue;
        SC_TRY(add(x, v, sc_str_sub(lines, from, i)));
        from = i + 1;
    }
    return NULL;
}

static struct sc_error *read(struct sc_run *x, struct sc_str text, bool of_setting, entries *v);

static struct sc_error *add_default(struct sc_run *x, entries *v) {
    const char *set = sc_conf_get(&x->s->conf, "spark.sql.defaultPath");
    return read(x, set && *set ? sc_str_c(set) : SC_STR(DEFAULT_PATH), true, v);
}

static struct sc_error *add_name(struct sc_run *x, const struct sc_ast_name *n, bool of_setting, entries *v) {
    struct sc_str one = n->n == 1 && !n->quoted ? n->parts[0] : (struct sc_str){0};
    if (sc_str_ieqc(one, "current_schema") || sc_str_ieqc(one, "current_database")) return add(x, v, SC_STR(""));
    if (sc_str_ieqc(one, "system_path")) return add(x, v, SC_STR("system.builtin"));
    if (sc_str_ieqc(one, "default_path") && !of_setting) return add_default(x, v);
    if (sc_str_ieqc(one, "path") && !of_setting) return x->s->path ? add_lines(x, v, sc_str_c(x->s->path)) : add_default(x, v);
    const char *text = "";
    for (uint32_t i = 0; i < n->n && text; i++) {
        const char *q = is_plain(n->parts[i]) ? "" : "`";
        text = sc_arena_printf(x->a, "%s%s%s" SC_STR_FMT "%s", text, i ? "." : "", q, SC_STR_ARG(n->parts[i]), q);
    }
    SC_TRY_ALLOC(text);
    if (n->n < 2) return sc_error_at(SC_ERR(PATH_SCHEMA_REFERENCE, {"qualifiedName", text}), n->at);
    if (sc_conf_is_named_catalog(&x->s->conf, n->parts[0]))
        return sc_error_at(SC_ERR(UNSUPPORTED_FEATURE, {"feature", "a namespace of a named catalog in the path, except as CURRENT_SCHEMA"}), n->at);
    return add(x, v, sc_str_c(text));
}

/* The list reads as one of columns does. */
static struct sc_error *read(struct sc_run *x, struct sc_str text, bool of_setting, entries *v) {
    const char *sql = sc_arena_printf(x->a, "SELECT " SC_STR_FMT, SC_STR_ARG(text));
    struct sc_ast_statement *s;
    size_t end;
    SC_TRY_ALLOC(sql);
    SC_TRY(sc_parse(x->a, &x->s->conf, sc_str_c(sql), 0, &s, &end));
    const struct sc_ast_select *list = s->query->body->kind == SC_R_SELECT ? s->query->body->select : NULL;
    for (uint32_t i = 0; list && i < list->n_items; i++) {
        const struct sc_ast_expr *e = list->items[i];
        bool name = e->kind == SC_A_COLUMN || (e->kind == SC_A_CALL && !e->n_args);
        if (!name || list->from) return SC_ERR(PARSE_SYNTAX, {"error", SC_F("'" SC_STR_FMT "'", SC_STR_ARG(text))}, {"hint", ""});
        SC_TRY(add_name(x, &e->name, of_setting, v));
    }
    return NULL;
}

/* The entry with the current schema filled in. */
static struct sc_str shown(struct sc_run *x, struct sc_str entry) {
    if (!entry.n && sc_is_marked(x->env.schema)) return sc_str_sub(x->env.schema, strlen(SC_NAMESPACE_MARK), x->env.schema.n);
    const char *q = is_plain(x->env.schema) ? "" : "`";
    return entry.n ? entry : sc_str_c(sc_arena_printf(x->a, SC_CATALOG_NAME ".%s" SC_STR_FMT "%s", q, SC_STR_ARG(x->env.schema), q));
}

struct sc_error *sc_run_set_path(struct sc_run *x, struct sc_str value) {
    entries v = {0};
    struct sc_buf b = {0};
    if (!sc_conf_bool(&x->s->conf, SC_K_PATH_ENABLED)) return SC_ERR(SET_PATH_DISABLED, {"config", "spark.sql.path.enabled"});
    SC_TRY(read(x, value, false, &v));
    for (size_t i = 0; i < v.n; i++)
        for (size_t k = 0; k < i; k++)
            if (sc_str_ieq(shown(x, v.v[i]), shown(x, v.v[k]))) return SC_ERR(DUPLICATE_PATH_ENTRY, {"pathEntry", SC_F(SC_STR_FMT, SC_STR_ARG(shown(x, v.v[i])))});
    for (size_t i = 0; i < v.n; i++) sc_put_fmt(&b, "%s" SC_STR_FMT, i ? "\n" : "", SC_STR_ARG(v.v[i]));
    char *path = b.failed ? NULL : strndup((const char *)b.p, b.n);
    sc_buf_free(&b);
    SC_TRY_ALLOC(path);
    free(x->s->path);
    x->s->path = path;
    return NULL;
}

struct sc_error *sc_run_check_path(struct sc_run *x, struct sc_str value) {
    entries v = {0};
    struct sc_error *e = read(x, value, true, &v);
    if (!e || e->fixed) return e;
    sc_error_free(e);
    return SC_ERR(CONF_REQUIREMENT, {"confValue", SC_F(SC_STR_FMT, SC_STR_ARG(value))}, {"confName", "spark.sql.defaultPath"},
                  {"confRequirement", "it must be a list in the syntax of SET PATH, without PATH or DEFAULT_PATH"});
}

/* The last part of an entry of the session catalog, without quotes; .p NULL: it has no tables. */
static struct sc_str schema_of(struct sc_str entry) {
    struct sc_str prefix = SC_STR(SC_CATALOG_NAME ".");
    if (entry.n <= prefix.n || !sc_str_ieq(sc_str_sub(entry, 0, prefix.n), prefix)) return (struct sc_str){0};
    entry = sc_str_sub(entry, prefix.n, entry.n);
    return entry.n > 2 && entry.p[0] == '`' ? sc_str_sub(entry, 1, entry.n - 1) : entry;
}

struct sc_error *sc_run_path(struct sc_run *x) {
    const char *text = "", *schemas = "";
    entries v = {0};
    if (!x->s->path && !sc_conf_get(&x->s->conf, "spark.sql.defaultPath")) { /* nobody has said anything: the current schema alone */
        x->env.path_text = sc_str_c(sc_arena_printf(x->a, "system.builtin,system.session," SC_STR_FMT, SC_STR_ARG(shown(x, SC_STR("")))));
        return x->env.path_text.p ? NULL : sc_error_no_memory();
    }
    SC_TRY(x->s->path ? add_lines(x, &v, sc_str_c(x->s->path)) : add_default(x, &v));
    for (size_t i = 0; i < v.n && text && schemas; i++) {
        struct sc_str entry = shown(x, v.v[i]), schema = v.v[i].n ? schema_of(entry) : x->env.schema;
        text = sc_arena_printf(x->a, "%s%s" SC_STR_FMT, text, i ? "," : "", SC_STR_ARG(entry));
        if (schema.p) schemas = sc_arena_printf(x->a, "%s%s" SC_STR_FMT, schemas, *schemas ? SC_PATH_PART : "", SC_STR_ARG(schema));
    }
    if (!text || !schemas) return sc_error_no_memory();
    if (sc_is_marked(x->env.schema) && !sc_path_namespace(sc_str_c(schemas)).n) /* the path also tells the current catalog */
        SC_TRY_ALLOC(schemas = sc_arena_printf(x->a, "%s" SC_PATH_PART SC_STR_FMT, schemas, SC_STR_ARG(x->env.schema)));
    x->env.path_text = sc_str_c(text);
    x->env.path = *schemas ? sc_str_c(schemas) : SC_STR(SC_PATH_PART); /* no schema at all */
    x->scope.path = x->env.path;
    return NULL;
}
