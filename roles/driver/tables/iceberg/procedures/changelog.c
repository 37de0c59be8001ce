/* create_changelog_view. The view is SQL text: window functions over the table `changes`.
 *
 * Its subqueries call the table's columns c0, c1, … and the identifier columns id0, id1, …, so that the user's names
 * cannot collide with theirs. */
#include "private.h"
#include "roles/common/plan/table_names.h"
#include "roles/driver/session/dispatcher.h"
#include "roles/driver/tables/iceberg/define/define.h"

struct view {
    struct sc_iceberg_invocation *c;
    struct sc_arena *a;
    const struct sc_iceberg_field *root;
    struct sc_iceberg_fields identifiers;
    bool is_net, pairs_updates;
    struct sc_buf sql;
};

/* ---- arguments ---- */

static struct sc_error *add_identifier(struct view *v, struct sc_str text) {
    const struct sc_iceberg_table *t = &v->c->t.table;
    struct sc_iceberg_field *f = sc_iceberg_child(v->root, text);
    struct sc_ast_name name;
    if (!f) {
        SC_TRY(sc_parse_name(v->a, &t->x->s->conf, text, &name));
        SC_TRY(sc_iceberg_find_field(t, t->metadata.schema, &name, &f));
    }
    if (sc_iceberg_is_in_collection(f))
        return SC_ICEBERG_REFUSE(v->c, SC_F("the identifier column " SC_STR_FMT " is in a list or a map; name a "
                                            "column, or a field of a struct",
                                            SC_STR_ARG(text)));
    return sc_vec_push(v->a, &v->identifiers, f) ? NULL : sc_error_no_memory();
}

static struct sc_error *read_arguments(struct view *v) {
    const struct sc_iceberg_schema *schema = v->c->t.table.metadata.schema;
    const struct sc_value *names = sc_iceberg_argument(v->c, "identifier_columns"),
                          *updates = sc_iceberg_argument(v->c, "compute_updates");
    v->is_net = sc_iceberg_flag(v->c, "net_changes", false);
    v->pairs_updates = updates->null ? !names->null : updates->i != 0;
    for (uint32_t i = 0; !names->null && i < names->n_items; i++)
        SC_TRY(names->items[i].null ? SC_ICEBERG_REFUSE(v->c, "identifier_columns has a null")
                                    : add_identifier(v, names->items[i].s));
    for (size_t i = 0; names->null && i < schema->identifier_ids.n; i++) {
        struct sc_iceberg_field *f = sc_iceberg_field_by_id(schema, schema->identifier_ids.v[i]);
        if (!f)
            return SC_ERR(ICEBERG_METADATA, {"path", v->c->t.table.metadata.path},
                          {"reason", "an identifier field is not in its schema"});
        SC_TRY_ALLOC(sc_vec_push(v->a, &v->identifiers, f));
    }
    if (v->pairs_updates && v->is_net)
        return SC_ICEBERG_REFUSE(v->c, "net changes have no updates; leave out net_changes, or set compute_updates "
                                       "to false");
    if (v->pairs_updates && !v->identifiers.n)
        return SC_ICEBERG_REFUSE(v->c, "updates cannot be computed without a key; give identifier_columns, or run "
                                       "ALTER TABLE … SET IDENTIFIER FIELDS");
    v->identifiers.n = v->pairs_updates ? v->identifiers.n : 0;
    return NULL;
}

/* ---- names and values ---- */

static const char *quoted(struct view *v, struct sc_str name) {
    const char *text = sc_name_join(v->a, (struct sc_name_parts){&name, 1}, true).p;
    v->sql.failed |= !text;
    return text ? text : "";
}

static void put_string(struct sc_buf *b, struct sc_str text) {
    sc_put_u8(b, '\'');
    for (size_t i = 0; i < text.n; i++) {
        sc_put_bytes(b, "\\", text.p[i] == '\'' || text.p[i] == '\\');
        sc_put_u8(b, (uint8_t)text.p[i]);
    }
    sc_put_u8(b, '\'');
}

static void put_path(struct view *v, const struct sc_iceberg_field *f) {
    if (f->parent->parent)
        put_path(v, f->parent);
    sc_put_fmt(&v->sql, "%s%s", f->parent->parent ? "." : "", quoted(v, f->name));
}

/* SQL cannot compare maps and variants, and takes an update from 0.0 to -0.0 for no change. */
static bool is_own_key(const struct sc_type *type) {
    bool is = type->id != SC_T_MAP && type->id != SC_T_VARIANT && type->id != SC_T_FLOAT && type->id != SC_T_DOUBLE;
    for (uint32_t i = 0; is && i < type->n_fields; i++)
        is = is_own_key(type->fields[i].type);
    return is;
}

/* An expression that is equal for equal values. `value` may be NULL, for lack of memory. */
static void put_key(struct view *v, const char *value, const struct sc_type *type, unsigned depth) {
    struct sc_buf *b = &v->sql;
    if (!value) {
        b->failed = true;
    } else if (is_own_key(type)) {
        sc_put_fmt(b, "%s", value);
    } else if (type->id == SC_T_ARRAY) {
        sc_put_fmt(b, "transform(%s, e%u -> ", value, depth);
        put_key(v, SC_F("e%u", depth), type->fields[0].type, depth + 1);
        sc_put_fmt(b, ")");
    } else if (type->id == SC_T_MAP) {
        sc_put_fmt(b, "sort_array(transform(map_entries(%s), e%u -> struct(", value, depth);
        put_key(v, SC_F("e%u.key", depth), type->fields[0].type, depth + 1);
        sc_put_fmt(b, " AS k, ");
        put_key(v, SC_F("e%u.value", depth), type->fields[1].type, depth + 1);
        sc_put_fmt(b, " AS v)))");
    } else if (type->id == SC_T_STRUCT) {
        sc_put_fmt(b, "struct(isnull(%s) AS absent", value);
        for (uint32_t i = 0; i < type->n_fields; i++) {
            sc_put_fmt(b, ", ");
            put_key(v, sc_arena_printf(v->a, "%s.%s", value, quoted(v, type->fields[i].name)), type->fields[i].type,
                    depth);
            sc_put_fmt(b, " AS f%u", i);
        }
        sc_put_fmt(b, ")");
    } else {
        sc_put_fmt(b, type->id == SC_T_VARIANT ? "to_json(%s)" : "string(%s)", value);
    }
}

/* "c0, c1, " */
static void put_numbered(struct sc_buf *b, const char *prefix, size_t n) {
    for (size_t i = 0; i < n; i++)
        sc_put_fmt(b, "%s%zu, ", prefix, i);
}

/* ---- the subqueries, from the innermost ---- */

static struct sc_error *put_table(struct view *v) {
    const struct sc_table *table = v->c->t.table.table;
    const struct sc_value *options = sc_iceberg_argument(v->c, "options");
    const struct sc_str selector = SC_STR("changes");
    struct sc_str at_path[] = {table->schema, table->name};
    struct sc_name_parts name = {at_path, SC_COUNTOF(at_path)};
    if (!table->catalog.n && sc_names_table_path(name.v, name.n)) {
        at_path[1] = sc_str_c(sc_arena_printf(v->a, SC_STR_FMT "#%s", SC_STR_ARG(table->name), selector.p));
        SC_TRY_ALLOC(at_path[1].p);
    } else {
        SC_TRY(sc_table_name_parts(v->a, table, &name));
        SC_TRY(sc_name_append(v->a, &name, (struct sc_name_parts){&selector, 1}));
    }
    const struct sc_str text = sc_name_join(v->a, name, true);
    SC_TRY_ALLOC(text.p);
    sc_put_bytes(&v->sql, text.p, text.n);
    for (uint32_t i = 0; !options->null && i + 1 < options->n_items; i += 2) {
        if (options->items[i + 1].null)
            return SC_ICEBERG_REFUSE(
                v->c, SC_F("the option " SC_STR_FMT " is null; leave it out", SC_STR_ARG(options->items[i].s)));
        sc_put_fmt(&v->sql, i ? ", " : " WITH (");
        put_string(&v->sql, options->items[i].s);
        sc_put_fmt(&v->sql, " = ");
        put_string(&v->sql, options->items[i + 1].s);
        sc_put_bytes(&v->sql, ")", i + 2 == options->n_items);
    }
    return NULL;
}

/* `step` is 1 for an inserted row and -1 for a deleted one. k0, k1, … are the keys of the columns. */
static struct sc_error *put_changes(struct view *v) {
    struct sc_buf *b = &v->sql;
    sc_put_fmt(b, "changes AS (SELECT ");
    for (size_t i = 0; i < v->root->children.n; i++)
        sc_put_fmt(b, "%s AS c%zu, ", quoted(v, v->root->children.v[i]->name), i);
    for (size_t i = 0; i < v->identifiers.n; i++) {
        put_path(v, v->identifiers.v[i]);
        sc_put_fmt(b, " AS id%zu, ", i);
    }
    sc_put_fmt(b, "if(_change_type = 'INSERT', 1, -1) AS step, _change_ordinal AS ordinal, "
                  "_commit_snapshot_id AS snapshot FROM ");
    SC_TRY(put_table(v));
    sc_put_fmt(b, "),\nkeyed AS (SELECT ");
    for (size_t i = 0; i < v->root->children.n; i++) {
        put_key(v, SC_F("c%zu", i), v->root->children.v[i]->type, 0);
        sc_put_fmt(b, " AS k%zu, ", i);
    }
    sc_put_fmt(b, "* FROM changes)");
    return NULL;
}

/* Equal rows of one snapshot or, for net changes, of all. */
static void put_over_equals(struct view *v, const char *function, const char *order, const char *name) {
    sc_put_fmt(&v->sql, ", %s OVER (PARTITION BY ", function);
    for (size_t i = 0; i < v->root->children.n; i++)
        sc_put_fmt(&v->sql, "%sk%zu", i ? ", " : "", i);
    sc_put_fmt(&v->sql, "%s%s) AS %s", v->is_net ? "" : ", ordinal", order, name);
}

/* Inserts and deletes of equal rows cancel each other, and the surplus remains. As in Iceberg's library, a net change
 * belongs to the snapshot in which the balance has left zero for the last time. */
static void put_surplus(struct view *v) {
    struct sc_buf *b = &v->sql;
    sc_put_fmt(b, ",\ncounted AS (SELECT *");
    put_over_equals(v, "row_number()", " ORDER BY ordinal, step", "n");
    put_over_equals(v, "sum(step)", "", "surplus");
    if (v->is_net)
        put_over_equals(v, "sum(step)", " ORDER BY ordinal, step ROWS UNBOUNDED PRECEDING", "balance");
    sc_put_fmt(b, " FROM keyed),\ndated AS (SELECT *");
    if (v->is_net)
        put_over_equals(v, "max(if(balance = step, struct(ordinal, snapshot), NULL))", "", "origin");
    else
        sc_put_fmt(b, ", struct(ordinal, snapshot) AS origin");
    sc_put_fmt(b, " FROM counted),\nremaining AS (SELECT ");
    put_numbered(b, "c", v->root->children.n);
    put_numbered(b, "id", v->identifiers.n);
    sc_put_fmt(b, "if(surplus > 0, 'INSERT', 'DELETE') AS kind, origin.ordinal AS ordinal, "
                  "origin.snapshot AS snapshot FROM dated WHERE n <= abs(surplus))");
}

static void put_over_identifier(struct view *v, const char *function, const char *order, const char *name) {
    sc_put_fmt(&v->sql, ", %s OVER (PARTITION BY ", function);
    for (size_t i = 0; i < v->identifiers.n; i++) {
        put_key(v, SC_F("id%zu", i), v->identifiers.v[i]->type, 0);
        sc_put_fmt(&v->sql, ", ");
    }
    sc_put_fmt(&v->sql, "ordinal%s) AS %s", order, name);
}

static struct sc_error *put_query(struct view *v) {
    static const char paired[] =
        "CASE WHEN n_deleted > 1 THEN raise_error('Cannot compute updates: a snapshot has deleted multiple rows with "
        "the same identifier fields. Give identifier_columns that are unique.') "
        "WHEN n_deleted = 0 OR n_rows = 1 OR n > 2 THEN kind WHEN n = 1 THEN 'UPDATE_BEFORE' ELSE 'UPDATE_AFTER' END";
    struct sc_buf *b = &v->sql;
    sc_put_fmt(b, "WITH ");
    SC_TRY(put_changes(v));
    put_surplus(v);
    if (v->pairs_updates) {
        sc_put_fmt(b, ",\npairs AS (SELECT *");
        put_over_identifier(v, "row_number()", " ORDER BY kind", "n");
        put_over_identifier(v, "count(*)", "", "n_rows");
        put_over_identifier(v, "sum(if(kind = 'DELETE', 1, 0))", "", "n_deleted");
        sc_put_fmt(b, " FROM remaining)");
    }
    sc_put_fmt(b, "\nSELECT ");
    for (size_t i = 0; i < v->root->children.n; i++)
        sc_put_fmt(b, "c%zu AS %s, ", i, quoted(v, v->root->children.v[i]->name));
    sc_put_fmt(b, "%s AS _change_type, ordinal AS _change_ordinal, snapshot AS _commit_snapshot_id FROM %s",
               v->pairs_updates ? paired : "kind", v->pairs_updates ? "pairs" : "remaining");
    return NULL;
}

/* ---- the view ---- */

static struct sc_error *create_view(struct sc_run *x, struct sc_str name, struct sc_str query) {
    struct sc_ast_statement s = {SC_S_CREATE_VIEW, query,
                                 .create = {.or_replace = true, .temporary = true, .query_text = query}};
    struct sc_ast_statement *parsed;
    size_t end;
    SC_TRY(sc_parse_name(x->a, &x->s->conf, name, &s.create.name));
    SC_TRY(sc_parse(x->a, &x->s->conf, query, 0, &parsed, &end));
    s.create.query = parsed->query;
    return x->s->dispatcher->run(x, &s);
}

struct sc_error *sc_iceberg_create_changelog_view(struct sc_iceberg_invocation *c) {
    const struct sc_iceberg_table *t = &c->t.table;
    struct view v = {c, t->a, &t->metadata.schema->root};
    struct sc_value name = *sc_iceberg_argument(c, "changelog_view");
    struct sc_str query;
    SC_TRY(read_arguments(&v));
    if (name.null) {
        const char *own = sc_arena_printf(t->a, SC_STR_FMT "_changes", SC_STR_ARG(t->table->name));
        SC_TRY_ALLOC(own);
        name = (struct sc_value){.s = sc_str_c(quoted(&v, sc_str_c(own)))};
    }
    struct sc_error *e = put_query(&v);
    e = e ? e : sc_buf_finish(&v.sql, t->a, &query);
    sc_buf_free(&v.sql);
    e = e ? e : create_view(t->x, name.s, query);
    if (e && !e->fixed)
        e->at.set = false; /* it is no place in the CALL */
    return e ? e : sc_iceberg_add_result(c, &name);
}
