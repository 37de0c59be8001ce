/* Descriptions of schemas and plans, for AnalyzePlan. */
#include "base/uri.h"
#include "roles/common/plan/explain.h"
#include "roles/common/value/string/redactor.h"
#include "roles/driver/compiler/subplan.h"
#include "roles/driver/streaming/query.h"
#include "service.h"

static struct sc_error *take_text(struct sc_arena *a, struct sc_buf *b, char **ret) {
    *ret = b->failed ? NULL : sc_wire_text(a, sc_wire_bytes(b));
    sc_buf_free(b);
    return *ret ? NULL : sc_error_no_memory();
}

static void put_or_fail(struct sc_buf *b, const char *text) {
    b->failed |= !text;
    sc_put_c(b, text ? text : "");
}

/* ---- printSchema ---- */

static void put_escaped(struct sc_buf *b, struct sc_str name) {
    static const char controls[] = "\n\r\t\f\b\v\a", letters[] = "nrtfbva";
    for (size_t i = 0; i < name.n; i++) {
        const char *control = name.p[i] ? strchr(controls, name.p[i]) : NULL;
        if (control)
            sc_put_fmt(b, "\\%c", letters[control - controls]);
        else
            sc_put_u8(b, (uint8_t)name.p[i]);
    }
}

/* Spark shows a user-defined type by its class's simple name in lower case, without "UDT". */
static void put_udt_name(struct sc_buf *b, struct sc_str udt) {
    const char *key = memmem(udt.p, udt.n, "lass\"", strlen("lass\"")), *end = udt.p + udt.n;
    const char *from = key ? memchr(key + strlen("lass\""), '"', (size_t)(end - key) - strlen("lass\"")) : NULL;
    const char *to = from ? memchr(from + 1, '"', (size_t)(end - from) - 1) : NULL;
    const char *dot = to ? memrchr(from, '.', (size_t)(to - from)) : NULL;
    struct sc_str name = dot ? (struct sc_str){dot + 1, (size_t)(to - dot) - 1} : SC_STR("udt");
    if (name.n > strlen("UDT") && sc_str_ends(name, SC_STR("UDT")))
        name.n -= strlen("UDT");
    for (size_t i = 0; i < name.n; i++)
        sc_put_u8(b, (uint8_t)sc_lower(name.p[i]));
}

static void put_type_name(struct sc_arena *a, struct sc_buf *b, const struct sc_type *t) {
    static const char *const names[SC_T_COUNT] = {
        [SC_T_BYTE] = "byte",   [SC_T_SHORT] = "short", [SC_T_INT] = "integer",   [SC_T_LONG] = "long",
        [SC_T_ARRAY] = "array", [SC_T_MAP] = "map",     [SC_T_STRUCT] = "struct",
    };
    if (t->udt.n)
        put_udt_name(b, t->udt);
    else
        put_or_fail(b, names[t->id] ? names[t->id] : sc_type_name(a, t));
}

static void put_tree(struct sc_arena *a, struct sc_buf *b, const struct sc_type *t, int32_t level, int32_t levels) {
    for (uint32_t i = 0; level < levels && !t->udt.n && i < t->n_fields; i++) {
        const struct sc_field *f = &t->fields[i];
        bool is_key = t->id == SC_T_MAP && i == 0;
        const char *nulls = t->id == SC_T_STRUCT ? "nullable"
                            : t->id == SC_T_MAP  ? "valueContainsNull"
                                                 : "containsNull";
        sc_put_c(b, " |");
        for (int32_t k = 0; k < level; k++)
            sc_put_c(b, "    |");
        sc_put_c(b, "-- ");
        put_escaped(b, t->id == SC_T_STRUCT ? f->name : sc_str_c(is_key ? "key" : i ? "value" : "element"));
        sc_put_c(b, ": ");
        put_type_name(a, b, f->type);
        if (!is_key)
            sc_put_fmt(b, " (%s = %s)", nulls, f->nullable ? "true" : "false");
        sc_put_u8(b, '\n');
        put_tree(a, b, f->type, level + 1, levels);
    }
}

struct sc_error *sc_describe_tree(struct sc_arena *a, const struct sc_schema *s, int32_t levels, char **ret) {
    const struct sc_type row = {.id = SC_T_STRUCT, .n_fields = s->n, .fields = s->fields};
    struct sc_buf b = {0};
    sc_put_c(&b, "root\n");
    put_tree(a, &b, &row, 0, levels > 0 ? levels : INT32_MAX);
    return take_text(a, &b, ret);
}

/* ---- toDDL ---- */

static void put_quoted(struct sc_buf *b, struct sc_str s, char quote, char escape) {
    sc_put_u8(b, (uint8_t)quote);
    for (size_t i = 0; i < s.n; i++) {
        if (s.p[i] == quote || s.p[i] == escape)
            sc_put_u8(b, (uint8_t)escape);
        sc_put_u8(b, (uint8_t)s.p[i]);
    }
    sc_put_u8(b, (uint8_t)quote);
}

static bool is_plain(struct sc_str name) {
    for (size_t i = 0; i < name.n; i++) {
        char c = sc_lower(name.p[i]);
        if (c != '_' && (c < 'a' || c > 'z') && (!i || c < '0' || c > '9'))
            return false;
    }
    return name.n > 0;
}

struct sc_error *sc_describe_ddl(struct sc_arena *a, const struct sc_type *row, char **ret) {
    struct sc_buf b = {0};
    if (row->id != SC_T_STRUCT)
        return sc_request_invalid("only a struct type can be converted to DDL");
    for (uint32_t i = 0; i < row->n_fields; i++) {
        const struct sc_field *f = &row->fields[i];
        sc_put_c(&b, i ? "," : "");
        if (is_plain(f->name))
            sc_put_bytes(&b, f->name.p, f->name.n);
        else
            put_quoted(&b, f->name, '`', '`');
        sc_put_u8(&b, ' ');
        put_or_fail(&b, sc_type_sql(a, f->type));
        sc_put_c(&b, f->nullable ? "" : " NOT NULL");
        if (f->comment.n) {
            sc_put_c(&b, " COMMENT ");
            put_quoted(&b, f->comment, '\'', '\\');
        }
    }
    return take_text(a, &b, ret);
}

/* ---- explain ---- */

struct sc_error *sc_describe_plan(struct sc_request *r, const struct sc_dataframe *df, enum sc_ast_explain mode,
                                  char **ret) {
    const struct sc_ast_statement query = {
        .kind = SC_S_QUERY, .text = SC_STR(""), .query = sc_dataframe_query(&r->mem, df)};
    const struct sc_ast_statement explain = {
        .kind = SC_S_EXPLAIN, .text = SC_STR(""), .explain = {(uint8_t)mode, &query}};
    struct sc_result *result;
    struct sc_plan_rows rows;
    struct sc_buf b = {0};
    if (sc_dataframe_is_streaming(df)) {
        SC_TRY(sc_stream_explain_dataframe(df, r->session->sql, r->cancel, &r->mem, mode == SC_EXPLAIN_EXTENDED, ret));
        sc_put_c(&b, *ret);
        return take_text(&r->mem, &b, ret);
    }
    SC_TRY_ALLOC(query.query);
    SC_TRY(sc_session_run_tree(r->session->sql, &explain, r->cancel, &result));
    struct sc_error *e = sc_plan_read_rows(&r->planner, result, &rows);
    sc_result_free(result);
    SC_TRY(e);
    if (mode == SC_EXPLAIN_EXTENDED) { /* a DataFrame is analyzed from the start */
        sc_put_c(&b, "== Parsed Logical Plan ==\n");
        const char *parsed = sc_logical_explain(&r->mem, df->plan);
        const char *hidden = sc_string_pattern(sc_session_conf(r->session->sql));
        put_or_fail(&b, parsed ? sc_redact_matches(&r->mem, hidden, sc_str_c(parsed)).p : NULL);
        sc_put_u8(&b, '\n');
    }
    for (uint64_t i = 0; i < rows.n; i++)
        sc_put_bytes(&b, rows.v[i][0].s.p, rows.v[i][0].s.n);
    return take_text(&r->mem, &b, ret);
}

/* ---- inputFiles ---- */

static bool stays_in_uri(unsigned char byte) {
    return byte > ' ' && !strchr("\"#%<>?[\\]^`{|}", byte);
}

static char *uri_of(struct sc_arena *a, struct sc_str path) {
    struct sc_buf b = {0};
    sc_put_c(&b, sc_str_starts(path, SC_STR("/")) ? "file://" : "");
    sc_uri_put_encoded(&b, path, stays_in_uri);
    char *uri;
    sc_error_free(take_text(a, &b, &uri));
    return uri;
}

static struct sc_error *add_relation(struct sc_request *r, const struct sc_relation *relation, struct sc_map *uris) {
    struct sc_hold listed = {0};
    struct sc_error *e = sc_session_list_files(r->planner.session, &r->mem, &listed, r->cancel, &relation);
    for (uint32_t i = 0; !e && i < relation->n_files; i++) {
        const struct sc_file_facts *file = &relation->files[i];
        char *uri = file->n_splits ? uri_of(&r->mem, sc_uri_without_query(file->splits[0].path)) : NULL;
        if (file->n_splits && (!uri || !sc_map_put(&r->mem, uris, sc_str_c(uri), uri)))
            e = sc_error_no_memory();
    }
    sc_hold_release(&listed);
    return e;
}

struct input_files {
    struct sc_map uris, subplans;
    bool takes_versioned; /* only those relations, else only the others */
    bool has_versioned;
};

static struct sc_error *add_files(struct sc_request *r, const struct sc_logical *n, struct input_files *to) {
    const struct sc_subplan *shared = sc_subplan_of(n);
    if (shared && !sc_map_get(&to->subplans, SC_ADDRESS_KEY(shared))) {
        if (!sc_map_put(&r->mem, &to->subplans, SC_ADDRESS_KEY(shared), to))
            return sc_error_no_memory();
        return add_files(r, shared->body, to);
    }
    to->has_versioned |= n->op == SC_L_RELATION && n->relation.rel->is_versioned;
    if (n->op == SC_L_RELATION && n->relation.rel->is_versioned == to->takes_versioned)
        SC_TRY(add_relation(r, n->relation.rel, &to->uris));
    for (uint32_t i = 0; i < n->n_children; i++)
        SC_TRY(add_files(r, n->children[i], to));
    return NULL;
}

/* As in Spark, only tables with a log leave out the files that filters skip. */
static struct sc_error *add_current_files(struct sc_request *r, const struct sc_dataframe *df, bool versioned,
                                          struct input_files *to) {
    const struct sc_logical *plan;
    struct sc_hold hold = {0};
    struct sc_error *e = sc_session_current_plan(r->planner.session, &r->mem, &hold, r->cancel, df, versioned, &plan);
    to->takes_versioned = versioned;
    to->subplans = (struct sc_map){0};
    if (!e)
        e = add_files(r, plan, to);
    sc_hold_release(&hold);
    return e;
}

struct sc_error *sc_describe_files(struct sc_request *r, const struct sc_dataframe *df, char ***ret, size_t *ret_n) {
    struct input_files files = {0};
    SC_TRY(add_current_files(r, df, false, &files));
    if (files.has_versioned)
        SC_TRY(add_current_files(r, df, true, &files));
    const struct sc_map uris = files.uris;
    SC_TRY_ALLOC(*ret = SC_NEW_N(&r->mem, char *, uris.n));
    for (*ret_n = 0; *ret_n < uris.n; ++*ret_n)
        (*ret)[*ret_n] = uris.entries[*ret_n].value;
    return NULL;
}
