#include "access/rights.h"
#include "roles/driver/catalog/path_options.h"
#include "roles/common/plan/table_formats.h"
#include "vended.h"
#include "roles/common/value/string/regex.h"
#include "roles/common/storage/path.h"
#include "roles/common/storage/storage.h"

/* `a`.`b`, as messages have it. */
static const char *quoted(struct sc_arena *a, const struct sc_ast_name *n) {
    const char *s = "";
    for (uint32_t i = 0; i < n->n && s; i++) s = sc_arena_printf(a, "%s%s`" SC_STR_FMT "`", s, i ? "." : "", SC_STR_ARG(n->parts[i]));
    return s;
}

static struct sc_error *check_catalog(struct sc_run *x, const struct sc_ast_name *n, uint32_t most) {
    if (n->n < most || (n->n == most && sc_str_ieqc(n->parts[0], SC_CATALOG_NAME))) return NULL;
    if (most == 3) /* what is no catalog begins the name of a schema */
        return sc_error_at(SC_ERR(ONE_PART_SCHEMA, {"sessionCatalog", SC_CATALOG_NAME}, {"identifier", quoted(x->a, &(struct sc_ast_name){.n = n->n - 1, .parts = n->parts})}), n->at);
    const char *name = quoted(x->a, &(struct sc_ast_name){.n = 1, .parts = n->parts});
    SC_TRY_ALLOC(name);
    return sc_error_at(SC_ERR(CATALOG_NOT_FOUND, {"catalogName", name}), n->at);
}

struct sc_error *sc_run_not_found(struct sc_run *x, const struct sc_ast_name *n) {
    if (!sc_names_session(n->parts, n->n) && !sc_run_is_named_table(x, n)) SC_TRY(check_catalog(x, n, 3));
    const char *name = quoted(x->a, n);
    SC_TRY_ALLOC(name);
    return sc_error_at(SC_ERR(TABLE_NOT_FOUND, {"relationName", name}), n->at);
}

/* Where a command's names stand; those that have none are queries or name nothing. */
static uint32_t names_of(struct sc_ast_statement *s, struct sc_ast_name *ret[2]) {
    switch (s->kind) {
    case SC_S_CREATE_TABLE: return ret[0] = &s->create.name, ret[1] = &s->create.like, 2;
    case SC_S_CONVERT:
    case SC_S_CREATE_VIEW:
    case SC_S_CREATE_SCHEMA: return ret[0] = &s->create.name, 1;
    case SC_S_DROP: return ret[0] = &s->drop.name, 1;
    case SC_S_SHOW: return ret[0] = &s->show.name, ret[1] = &s->show.schema, 2;
    case SC_S_DESCRIBE: return ret[0] = &s->describe.name, ret[1] = &s->describe.subject, 2;
    case SC_S_CREATE_FUNCTION: return ret[0] = &s->function.name, 1;
    case SC_S_USE: return ret[0] = &s->use.name, 1;
    case SC_S_INSERT: return ret[0] = &s->insert.name, 1;
    case SC_S_TRUNCATE: return ret[0] = &s->truncate.name, 1;
    case SC_S_GRANT: return ret[0] = &s->grant.name, 1;
    case SC_S_LOAD: return ret[0] = &s->load.name, 1;
    case SC_S_ALTER: return ret[0] = &s->alter.name, ret[1] = &s->alter.to, 2;
    case SC_S_ANALYZE: return ret[0] = &s->analyze.name, ret[1] = &s->analyze.schema, 2;
    case SC_S_MAINTAIN: return ret[0] = &s->maintenance.name, 1;
    case SC_S_CACHE:
    case SC_S_UNCACHE: return ret[0] = &s->cache.name, 1;
    case SC_S_REFRESH: return ret[0] = &s->refresh.name, 1;
    default: return 0;
    }
}

struct sc_error *sc_run_names(struct sc_run *x, const struct sc_ast_statement **s) {
    struct sc_ast_statement copy = **s, *own = NULL;
    struct sc_ast_name *names[2];
    uint32_t n = names_of(&copy, names);
    for (uint32_t i = 0; i < n; i++) {
        if (!names[i]->identifier) continue;
        struct sc_ast_name computed = *names[i];
        SC_TRY(sc_analyze_name(x->a, *s, &computed, &x->env, names[i]));
        SC_TRY_ALLOC(own = SC_NEW(x->a, struct sc_ast_statement));
    }
    if (!own) return NULL;
    *own = copy;
    *s = own;
    return NULL;
}

static struct sc_error *table_at_path(struct sc_run *x, struct sc_str format, struct sc_str path, const struct sc_table **ret) {
    struct sc_arena *a = x->a;
    struct sc_table *t = SC_NEW(a, struct sc_table);
    SC_TRY_ALLOC(*ret = t);
    SC_TRY(sc_run_check_server(x, SC_PRIVILEGE_USE_PATHS, "to name a path"));
    *t = (struct sc_table){.external = true, .schema = format, .name = path, .format = format, .n_options = 1};
    SC_TRY_ALLOC(t->options = SC_NEW(a, struct sc_option));
    *t->options = (struct sc_option){SC_STR("path"), path};
    return sc_path_options_add(a, &x->s->path_options, path, t);
}

struct sc_error *sc_run_find(struct sc_run *x, const struct sc_ast_name *n, const struct sc_table **ret) {
    if (sc_names_table_path(n->parts, n->n))
        return table_at_path(x, n->parts[n->n - 2], n->parts[n->n - 1], ret);
    SC_TRY(sc_run_lookup(x, &x->scope, n->parts, n->n, ret));
    return *ret ? sc_run_vend(x, SC_ACCESS_READ, ret) : sc_run_not_found(x, n);
}

struct sc_error *sc_run_temporary_name(const char *kind, const struct sc_ast_name *n, struct sc_str *ret) {
    *ret = n->parts[n->n - 1];
    if (n->n == 1 || sc_names_session(n->parts, n->n)) return NULL;
    return sc_error_at(SC_ERR(TEMP_VIEW_QUALIFIED, {"objectType", kind}, {"objectName", SC_F("`" SC_STR_FMT "`", SC_STR_ARG(*ret))},
                              {"qualifier", SC_F("`" SC_STR_FMT "`", SC_STR_ARG(n->parts[0]))}), n->at);
}

struct sc_error *sc_run_split(struct sc_run *x, const struct sc_ast_name *n, struct sc_str *schema, struct sc_str *name) {
    if (sc_run_is_named_table(x, n)) return sc_run_not_in_catalog(x, n);
    SC_TRY(check_catalog(x, n, 3));
    *name = n->parts[n->n - 1];
    *schema = n->n > 1 ? n->parts[n->n - 2] : x->scope.schema;
    return NULL;
}

struct sc_error *sc_run_schema(struct sc_run *x, const struct sc_ast_name *n, struct sc_str *ret) {
    struct sc_schema_info info;
    if (sc_run_is_named_namespace(x, n)) return sc_run_not_in_catalog(x, n);
    SC_TRY(check_catalog(x, n, 2));
    *ret = n->n ? n->parts[n->n - 1] : x->scope.schema;
    if (sc_str_ieqc(*ret, SC_GLOBAL_TEMP) || sc_str_ieqc(*ret, SC_INFORMATION_SCHEMA)) return NULL;
    const struct sc_open_catalog own = {0};
    SC_TRY(sc_run_check_namespace(x, &(struct sc_namespace){&own, {ret, 1}}));
    return sc_error_at(sc_txn_schema(&x->txn, *ret, &info), n->at);
}

struct sc_error *sc_run_absolute(struct sc_run *x, struct sc_str *path) {
    struct sc_file_info f = {.path = *path};
    SC_TRY(sc_storage_qualify(x->a, &f, 1));
    *path = f.path;
    return NULL;
}

struct sc_error *sc_run_locate(struct sc_run *x, struct sc_str *path) {
    SC_TRY(sc_storage_locate(x->a, x->reader.storage, path));
    return sc_run_absolute(x, path);
}

/* One alternative of a pattern; back-tracks to the last star only, so it takes at most pattern times text. */
static bool match_one(struct sc_str p, struct sc_str s) {
    size_t i = 0, k = 0, star = SIZE_MAX, from = 0;
    while (k < s.n) {
        if (i < p.n && p.p[i] == '*') {
            star = i++;
            from = k;
        } else if (i < p.n && (sc_lower(p.p[i]) == sc_lower(s.p[k]) || p.p[i] == '.')) {
            i++;
            k++;
        } else if (star != SIZE_MAX) {
            i = star + 1;
            k = ++from;
        } else {
            return false;
        }
    }
    while (i < p.n && p.p[i] == '*') i++;
    return i == p.n;
}

/* Patterns that are more than stars: regular expressions, where * is any text. What is none matches nothing, as in Spark. */
static bool match_regex(struct sc_str pattern, struct sc_str s) {
    struct sc_buf b = {0};
    struct sc_regex *r = NULL;
    bool found = false;
    sc_put_fmt(&b, "(?i)^(?:");
    for (size_t i = 0; i < pattern.n; i++) sc_put_fmt(&b, pattern.p[i] == '*' ? ".*" : "%c", pattern.p[i]);
    sc_put_fmt(&b, ")$");
    struct sc_error *e = b.failed ? sc_error_no_memory() : sc_regex_open((struct sc_str){(char *)b.p, b.n}, "LIKE", &r);
    struct sc_arena match_arena = {0};
    if (!e) e = sc_regex_find(r, &match_arena, &s, &found);
    sc_arena_free(&match_arena);
    sc_error_free(e);
    sc_regex_close(r);
    sc_buf_free(&b);
    return found;
}

bool sc_pattern_match(struct sc_str pattern, struct sc_str s) {
    for (size_t i = 0; i < pattern.n; i++)
        if (strchr("[](){}+?^$\\", pattern.p[i])) return match_regex(pattern, s);
    for (;;) {
        const char *bar = pattern.n ? memchr(pattern.p, '|', pattern.n) : NULL;
        size_t n = bar ? (size_t)(bar - pattern.p) : pattern.n;
        if (match_one(sc_str_trim(sc_str_sub(pattern, 0, n)), s)) return true;
        if (!bar) return false;
        pattern = sc_str_sub(pattern, n + 1, pattern.n);
    }
}

/* ---- changing tables ---- */

struct sc_error *sc_run_find_locked(struct sc_run *x, const struct sc_ast_name *n, const struct sc_table **ret) {
    SC_TRY(sc_run_find(x, n, ret));
    if ((*ret)->temporary || !sc_table_catalog_has(*ret, SC_CATALOG_LOCKS))
        return NULL;
    SC_TRY(sc_txn_lock(&x->txn));
    return sc_run_find(x, n, ret);
}

struct sc_error *sc_run_current(struct sc_run *x, const struct sc_table *t, const struct sc_table **ret) {
    const struct sc_str parts[] = {SC_STR(SC_CATALOG_NAME), t->schema, t->name};
    SC_TRY(sc_txn_lock(&x->txn));
    return sc_catalog_find(x->s->env.catalog, &x->scope, &x->r->hold, parts, 3, ret);
}

struct sc_error *sc_run_store(struct sc_run *x, const struct sc_table *t, bool or_replace, bool if_not_exists) {
    struct sc_schema_info schema;
    const struct sc_table *old;
    if (!t->schema.n)
        return sc_table_set_put(&x->s->temporary, t, or_replace, if_not_exists);
    if (t->temporary)
        return sc_catalog_put(x->s->env.catalog, t, or_replace, if_not_exists);
    SC_TRY(sc_run_current(x, t, &old));
    SC_TRY(sc_txn_schema(&x->txn, t->schema, &schema));
    if (old && !or_replace)
        return if_not_exists ? NULL : SC_ERR(TABLE_EXISTS, {"relationName", sc_table_name(x->a, old)});
    return sc_txn_put(&x->txn, sc_entry_of_table(t));
}

struct sc_error *sc_run_location(struct sc_run *x, struct sc_str path, struct sc_str *ret) {
    *ret = sc_str_c(sc_arena_printf(x->a, "%s" SC_STR_FMT, path.n && path.p[0] == '/' ? "file:" : "", SC_STR_ARG(path)));
    return ret->p ? NULL : sc_error_no_memory();
}
