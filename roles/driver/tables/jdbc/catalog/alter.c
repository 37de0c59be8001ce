/* ALTER TABLE. All of a statement's changes are checked first, and then made in one transaction where the database has
 * such for definitions. */
#include "private.h"

struct alter {
    struct sc_jdbc_catalog *c;
    const struct sc_table *table;
    const struct sc_ast_alter *s;
    const char *operation;
    struct sc_schema columns;     /* as they are now */
    SC_VEC(const char *) clauses; /* each follows ALTER TABLE name */
};

static struct sc_error *cannot(const struct alter *a, const char *operation) {
    return SC_ERR(TABLE_OPERATION, {"tableName", sc_table_name(a->c->x->a, a->table)},
                  {"operation", SC_F("%s; use the database's own client", operation)});
}

static struct sc_error *add_clause(struct alter *a, const char *before, struct sc_str column, const char *middle,
                                   const char *after) {
    const char *quoted;
    SC_TRY(sc_jdbc_catalog_quote(a->c, (struct sc_name_parts){&column, 1}, &quoted));
    const char *clause = sc_arena_printf(a->c->x->a, "%s %s %s%s", before, quoted, middle, after);
    return clause && sc_vec_push(a->c->x->a, &a->clauses, clause) ? NULL : sc_error_no_memory();
}

/* As the database spells it; .p NULL if there is none. */
static struct sc_str spelling(const struct alter *a, struct sc_str name) {
    const uint32_t at = sc_jdbc_find_column(a->c->x, a->columns.fields, a->columns.n, name);
    return at < a->columns.n ? a->columns.fields[at].name : (struct sc_str){0};
}

static struct sc_error *find_column(const struct alter *a, const struct sc_ast_name *name, struct sc_str *ret) {
    struct sc_arena *arena = a->c->x->a;
    const struct sc_name_parts parts = {name->parts, name->n};
    *ret = name->n == 1 ? spelling(a, name->parts[0]) : (struct sc_str){0};
    if (ret->p || a->s->if_exists)
        return NULL;
    return sc_error_at(
        SC_ERR(COLUMN_NOT_FOUND, {"objectName", sc_name_join(arena, parts, true).p},
               {"proposal", a->columns.n ? SC_F("[`" SC_STR_FMT "`]", SC_STR_ARG(a->columns.fields[0].name)) : "[]"}),
        name->at);
}

static struct sc_error *check_free(const struct alter *a, struct sc_str name) {
    return spelling(a, name).p ? SC_ERR(COLUMN_EXISTS, {"columnName", SC_F("`" SC_STR_FMT "`", SC_STR_ARG(name))})
                               : NULL;
}

static struct sc_error *add_column(struct alter *a, const struct sc_ast_column *column) {
    const char *type;
    if (column->parent.n || column->position.first || column->position.after.p || column->comment.n ||
        column->default_value || sc_ast_column_beyond(column))
        return cannot(a, "a new column with more than a type and NOT NULL; use the database's own client");
    SC_TRY(check_free(a, column->name));
    SC_TRY(sc_jdbc_database_type(a->c->o.dialect, a->c->x->a, column->type, &type));
    return add_clause(a, "ADD COLUMN", column->name, type, column->not_null ? " NOT NULL" : "");
}

static struct sc_error *change_column(struct alter *a, struct sc_str name, const struct sc_ast_change *to) {
    const bool modifies = a->c->sql->modifies_columns, changes_nulls = to->set_not_null || to->drop_not_null;
    const char *type;
    if (to->new_name.n || to->comment.p || to->drop_default || to->default_value || to->sync_identity ||
        to->position.first || to->position.after.p || (modifies && changes_nulls) || (!to->type && !changes_nulls))
        return cannot(a, "this change of a column; use the database's own client");
    if (to->type) {
        SC_TRY(sc_jdbc_database_type(a->c->o.dialect, a->c->x->a, to->type, &type));
        SC_TRY(
            add_clause(a, modifies ? "MODIFY COLUMN" : "ALTER COLUMN", name, modifies ? "" : "SET DATA TYPE ", type));
    }
    return changes_nulls ? add_clause(a, "ALTER COLUMN", name, to->set_not_null ? "SET" : "DROP", " NOT NULL") : NULL;
}

static struct sc_error *rename_column(struct alter *a, struct sc_str name) {
    const struct sc_str to = a->s->text;
    const char *quoted;
    if (!sc_str_eq(spelling(a, to), name))
        SC_TRY(check_free(a, to));
    SC_TRY(sc_jdbc_catalog_quote(a->c, (struct sc_name_parts){&to, 1}, &quoted));
    return add_clause(a, "RENAME COLUMN", name, "TO ", quoted);
}

static struct sc_error *plan(struct alter *a) {
    const struct sc_ast_alter *s = a->s;
    if (s->action != SC_ALTER_ADD_COLUMNS && s->action != SC_ALTER_DROP_COLUMNS &&
        s->action != SC_ALTER_RENAME_COLUMN && s->action != SC_ALTER_COLUMN)
        return cannot(a, a->operation);
    for (uint32_t i = 0; s->action == SC_ALTER_ADD_COLUMNS && i < s->n_columns; i++)
        SC_TRY(add_column(a, &s->columns[i]));
    for (uint32_t i = 0; i < s->n_column_names; i++) {
        struct sc_str name;
        SC_TRY(find_column(a, &s->column_names[i], &name));
        if (name.p)
            SC_TRY(s->action == SC_ALTER_DROP_COLUMNS ? add_clause(a, "DROP COLUMN", name, "", "")
                   : s->action == SC_ALTER_COLUMN     ? change_column(a, name, &s->changes[i])
                                                      : rename_column(a, name));
    }
    return NULL;
}

static struct sc_error *apply(struct sc_jdbc_catalog *c, void *arg) {
    struct alter *a = arg;
    const bool is_transaction = c->o.dialect->has_transactional_ddl;
    a->c = c;
    if (a->s->action == SC_ALTER_COMMENT && c->o.dialect->comment_table)
        return sc_jdbc_put_comment(c->x, &c->o, c->db, a->s->text);
    SC_TRY(plan(a));
    if (is_transaction)
        SC_TRY(c->db->backend->begin(c->db, SC_DB_READ_COMMITTED));
    for (size_t i = 0; i < a->clauses.n; i++) {
        struct sc_error *e = sc_jdbc_catalog_execute(c, "ALTER TABLE %s %s", c->o.table, a->clauses.v[i]);
        if (e && i && !is_transaction)
            sc_warn(c->x->s->env.warner, "The changes before the one that has failed are made.");
        SC_TRY(e);
    }
    return is_transaction ? c->db->backend->commit(c->db) : NULL;
}

struct sc_error *sc_jdbc_alter_table(struct sc_run *x, const struct sc_namespace *ns, const struct sc_table *t,
                                     const struct sc_ast_statement *s, const char *operation) {
    const struct sc_relation *relation;
    SC_TRY(sc_provider_open(x, t, &relation));
    return sc_jdbc_catalog_run(x, ns, &t->name, apply,
                               &(struct alter){NULL, t, &s->alter, operation, relation->schema});
}
