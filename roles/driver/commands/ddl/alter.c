/* ALTER, COMMENT ON and MSCK REPAIR: a table changes by a new description of it in the place of the old one. */
#include "roles/common/plan/table_formats.h"
#include "roles/driver/commands/shared.h"
#include "roles/driver/session/access/changes.h"
#include "roles/driver/session/analyze.h"
#include "roles/driver/tables/provider.h"
#include "roles/driver/tables/objects.h"

struct alter {
    struct sc_run *x;
    const struct sc_ast_alter *s;
    const struct sc_table *old;
    struct sc_table t; /* as it will be */
};

static struct sc_error *store(struct sc_run *x, const struct sc_table *t) {
    return sc_run_put_view(x, t, SC_IF_EXISTS_CHANGE);
}

static const char *quoted(struct sc_arena *a, struct sc_str name) { return sc_arena_printf(a, "`" SC_STR_FMT "`", SC_STR_ARG(name)); }

static struct sc_error *cannot(const struct alter *c, const char *operation) {
    return SC_ERR(TABLE_OPERATION, {"tableName", sc_table_name(c->x->a, c->old)}, {"operation", operation});
}

/* ---- names and properties ---- */

static struct sc_error *take_name(struct sc_run *x, const char *name) {
    sc_change_note_detail(x, sc_str_c(name));
    return sc_run_check_new_name(x, name);
}

/* As in Spark, a name without a namespace stays in the table's, and one without a catalog in its catalog. */
static struct sc_error *rename_in_catalog(struct alter *c) {
    const struct sc_ast_name *name = &c->s->to;
    struct sc_namespace from;
    SC_TRY(sc_run_namespace_of(c->x, c->old, &from));
    struct sc_namespace to = from;
    if (!sc_namespace_has(&from, SC_CATALOG_FLAT) && name->n > 1) {
        const uint32_t first = sc_str_eq(name->parts[0], c->old->catalog);
        to.name = (struct sc_name_parts){name->parts + first, name->n - 1 - first};
    }
    SC_TRY(take_name(c->x, sc_object_in(c->x, SC_OBJECT_TABLE, &to, name->parts[name->n - 1]).name));
    return from.catalog->ops->rename_table(c->x, &from, c->old, &to, name);
}

static struct sc_error *rename_table(struct alter *c) {
    const struct sc_ast_name *to = &c->s->to;
    const char *new = SC_F(SC_STR_FMT, SC_STR_ARG(sc_str_sub(c->x->text, to->at.start, to->at.stop)));
    const struct sc_str schema = to->n > 1 ? to->parts[to->n - 2] : c->old->schema;
    if (!sc_table_catalog_has(c->old, SC_CATALOG_FLAT)) return rename_in_catalog(c);
    if (to->n > 2 && !sc_str_ieqc(to->parts[0], SC_CATALOG_NAME)) return sc_error_at(SC_ERR(NAME_TOO_LONG, {"identifier", new}, {"limit", "2"}), to->at);
    if (to->n > 3) SC_TRY(sc_run_split(c->x, to, &(struct sc_str){0}, &c->t.name)); /* the error for it */
    c->t.name = to->parts[to->n - 1];
    SC_TRY(take_name(c->x, sc_object_of_table(c->x, &c->t).name));
    if (!c->old->schema.n) {
        if (to->n > 1) return sc_error_at(SC_ERR(RENAME_VIEW_ACROSS, {"oldName", quoted(c->x->a, c->old->name)}, {"newName", new}), to->at);
        SC_TRY(sc_table_set_put(&c->x->s->temporary, &c->t, false, false));
        sc_table_set_remove(&c->x->s->temporary, c->old->name);
        return NULL;
    }
    if (to->n > 1 && !sc_str_ieq(schema, c->old->schema))
        return sc_error_at(SC_ERR(RENAME_ACROSS, {"db", SC_F(SC_STR_FMT, SC_STR_ARG(c->old->schema))}, {"newDb", SC_F(SC_STR_FMT, SC_STR_ARG(schema))}), to->at);
    if (!c->old->temporary)
        return rename_in_catalog(c);
    SC_TRY(sc_catalog_put(c->x->s->env.catalog, &c->t, false, false));
    return sc_catalog_remove(c->x->s->env.catalog, c->old->schema, c->old->name, NULL);
}

static struct sc_error *new_view_query(struct alter *c) {
    const struct sc_logical *plan;
    c->x->env.collation = c->old->collation;
    SC_TRY(sc_run_analyze(c->x, c->s->query, &plan));
    SC_TRY(sc_run_check_cycle(c->x, c->old, c->s->name.at));
    if (!c->old->temporary) SC_TRY(sc_run_check_lasting(c->x, "VIEW", sc_table_name(c->x->a, c->old), c->s->name.at));
    SC_TRY(sc_run_view_columns(c->x, NULL, plan, c->s->name.at, &c->t));
    c->t.view.text = c->s->query_text;
    c->t.dataframe.resolved = NULL;
    c->t.dataframe.owner = NULL;
    c->t.view.metric_text = (struct sc_str){0};
    c->t.view.schema = sc_env_path(&c->x->env);
    SC_TRY(sc_run_settings(c->x, &c->t.view.settings));
    return store(c->x, &c->t);
}

static const char *operation(const struct sc_ast_alter *s) {
    static const char *const names[] = {
        [SC_ALTER_RENAME] = "ALTER TABLE ... RENAME TO", [SC_ALTER_ADD_COLUMNS] = "ALTER TABLE ... ADD COLUMNS", [SC_ALTER_DROP_COLUMNS] = "ALTER TABLE ... DROP COLUMNS",
        [SC_ALTER_RENAME_COLUMN] = "ALTER TABLE ... RENAME COLUMN", [SC_ALTER_REPLACE_COLUMNS] = "ALTER TABLE ... REPLACE COLUMNS", [SC_ALTER_COLUMN] = "ALTER TABLE ... CHANGE COLUMN",
        [SC_ALTER_SET_PROPERTIES] = "ALTER TABLE ... SET TBLPROPERTIES", [SC_ALTER_UNSET_PROPERTIES] = "ALTER TABLE ... UNSET TBLPROPERTIES",
        [SC_ALTER_SET_LOCATION] = "ALTER TABLE ... SET LOCATION ...", [SC_ALTER_ADD_PARTITIONS] = "ALTER TABLE ... ADD PARTITION ...",
        [SC_ALTER_DROP_PARTITIONS] = "ALTER TABLE ... DROP PARTITION ...", [SC_ALTER_RENAME_PARTITION] = "ALTER TABLE ... RENAME TO PARTITION",
        [SC_ALTER_RECOVER] = "ALTER TABLE ... RECOVER PARTITIONS", [SC_ALTER_QUERY] = "ALTER VIEW ... AS", [SC_ALTER_VIEW_MODE] = "ALTER VIEW ... WITH SCHEMA", [SC_ALTER_COMMENT] = "COMMENT ON TABLE", [SC_ALTER_COLLATION] = "ALTER TABLE ... DEFAULT COLLATION", [SC_ALTER_ADD_CONSTRAINT] = "ADD CONSTRAINT", [SC_ALTER_DROP_CONSTRAINT] = "DROP CONSTRAINT", [SC_ALTER_SERDE] = "ALTER TABLE ... SET SERDEPROPERTIES", [SC_ALTER_CLUSTER] = "ALTER TABLE ... CLUSTER BY",
        [SC_ALTER_DROP_FEATURE] = "ALTER TABLE ... DROP FEATURE",
        [SC_ALTER_ADD_PARTITION_FIELD] = "ADD PARTITION FIELD", [SC_ALTER_DROP_PARTITION_FIELD] = "DROP PARTITION FIELD",
        [SC_ALTER_REPLACE_PARTITION_FIELD] = "REPLACE PARTITION FIELD", [SC_ALTER_WRITE_ORDER] = "ALTER TABLE ... WRITE",
        [SC_ALTER_SET_IDENTIFIER_FIELDS] = "SET IDENTIFIER FIELDS", [SC_ALTER_DROP_IDENTIFIER_FIELDS] = "DROP IDENTIFIER FIELDS",
        [SC_ALTER_PUT_REFERENCE] = "CREATE OR REPLACE BRANCH OR TAG", [SC_ALTER_DROP_REFERENCE] = "DROP BRANCH OR TAG"};
    return names[s->action];
}

/* ---- all ---- */

static struct sc_error *alter_schema(struct sc_run *x, const struct sc_ast_alter *s) {
    struct sc_namespace ns;
    SC_TRY(sc_run_find_namespace(x, &s->name, &ns));
    const struct sc_data_object object = sc_object_in(x, SC_OBJECT_SCHEMA, &ns, SC_STR(""));
    SC_TRY(sc_change_begin(x, SC_OPERATION_ALTER, &object));
    return sc_change_end(x, ns.catalog->ops->alter_namespace(x, &ns, s));
}

/* ALTER TABLE is for tables and ALTER VIEW for views. */
static struct sc_error *check_kind(const struct alter *c) {
    const struct sc_ast_alter *s = c->s;
    bool view = c->old->is_view || c->old->temporary;
    if (view == (s->what == SC_O_VIEW) || (s->action == SC_ALTER_COMMENT && !view)) return NULL;
    if (s->action == SC_ALTER_RENAME && !c->old->schema.n) return NULL; /* the session's own are renamed either way */
    const char *name = c->old->schema.n && !c->old->temporary ? sc_table_name(c->x->a, c->old)
                       : c->old->schema.n ? sc_arena_printf(c->x->a, "`" SC_STR_FMT "`.`" SC_STR_FMT "`", SC_STR_ARG(c->old->schema), SC_STR_ARG(c->old->name))
                                          : quoted(c->x->a, c->old->name);
    bool same = s->action == SC_ALTER_RENAME || s->action == SC_ALTER_SET_PROPERTIES || s->action == SC_ALTER_UNSET_PROPERTIES;
    if (!view)
        return sc_error_at(same ? SC_ERR(USE_ALTER_TABLE, {"operation", operation(s)}, {"tableName", name}) : SC_ERR(NOT_A_VIEW, {"operation", operation(s)}, {"tableName", name}), s->name.at);
    return sc_error_at(same ? SC_ERR(USE_ALTER_VIEW, {"operation", operation(s)}, {"viewName", name}) : SC_ERR(NOT_A_TABLE, {"operation", operation(s)}, {"viewName", name}), s->name.at);
}

static struct sc_error *alter_view(struct alter *c) {
    const struct sc_ast_alter *s = c->s;
    if (s->action == SC_ALTER_VIEW_MODE || s->action == SC_ALTER_COLLATION) SC_TRY(sc_run_require_catalog(c->x, c->old, SC_CATALOG_VIEW_MODES, operation(s)));
    switch (s->action) {
    case SC_ALTER_QUERY: return new_view_query(c);
    case SC_ALTER_VIEW_MODE: c->t.view.mode = s->view_mode; break;
    case SC_ALTER_COMMENT: c->t.comment = s->text; break;
    case SC_ALTER_COLLATION: c->t.collation = s->collation; break;
    case SC_ALTER_SET_PROPERTIES:
    case SC_ALTER_UNSET_PROPERTIES:
        if (c->old->temporary) return sc_error_at(SC_ERR(PERMANENT_VIEW_WANTED, {"operation", operation(s)}, {"viewName", sc_table_name(c->x->a, c->old)}), s->name.at);
        SC_TRY(sc_run_alter_properties(c->x, s, &c->t.comment, &c->t.properties, &c->t.n_properties));
        break;
    default: return cannot(c, operation(s));
    }
    return store(c->x, &c->t);
}

static struct sc_error *alter_table(struct alter c, const struct sc_ast_statement *st) {
    struct sc_run *x = c.x;
    const struct sc_ast_alter *s = c.s;
    struct sc_namespace ns;
    if (sc_names_table_path(s->name.parts, s->name.n)) return sc_run_alter_in_format(x, s, c.old);
    c.t = sc_table_borrow(c.old);
    if (s->action == SC_ALTER_RENAME) return rename_table(&c);
    if (c.old->is_view || c.old->temporary) return alter_view(&c);
    SC_TRY(sc_run_namespace_of(x, c.old, &ns));
    return ns.catalog->ops->alter_table(x, &ns, c.old, st, operation(s));
}

struct sc_error *sc_run_alter(struct sc_run *x, const struct sc_ast_statement *st) {
    const struct sc_ast_alter *s = &st->alter;
    struct alter c = {.x = x, .s = s};
    if (s->what == SC_O_SCHEMA) return alter_schema(x, s);
    SC_TRY(sc_run_find_locked(x, &s->name, &c.old));
    SC_TRY(check_kind(&c));
    SC_TRY(sc_run_require_whole(x, c.old, "ALTER TABLE"));
    SC_TRY(sc_change_begin_table(x, s->action == SC_ALTER_RENAME ? SC_OPERATION_RENAME : SC_OPERATION_ALTER, c.old));
    return sc_change_end(x, alter_table(c, st));
}
