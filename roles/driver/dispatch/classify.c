#include "classify.h"

#include "roles/driver/commands/commands.h"
#include "roles/driver/session/access/rights.h"
#include "roles/driver/session/analyze.h"

static struct sc_error *needs_paths(const struct sc_run *x, const char *purpose) {
    return sc_run_check_server(x, SC_PRIVILEGE_USE_PATHS, purpose);
}

static struct sc_error *unclassified(const struct sc_run *x) {
    return sc_run_check_server(x, SC_PRIVILEGE_MANAGE, "for this statement");
}

static struct sc_error *try_clause(struct sc_run *x, const struct sc_ast_statement *s,
                                   const struct sc_ast_insert *clause) {
    const struct sc_logical *plan;
    const struct sc_table *t = NULL;
    struct sc_ast_name name;
    SC_TRY(sc_analyze_name(x->a, s, &clause->name, &x->env, &name));
    if (name.n)
        SC_TRY(sc_run_find(x, &name, &t));
    if (t)
        SC_TRY(sc_run_check_table(x, SC_PRIVILEGE_MODIFY, t));
    return sc_run_analyze(x, clause->query, &plan);
}

/* Each clause commits by itself, so a later one must be denied before the first begins. */
static struct sc_error *check_later_clause(struct sc_run *x, const struct sc_ast_statement *s,
                                           const struct sc_ast_insert *clause) {
    const size_t n_facts = x->facts.n, n_reads = x->txn.reads.n;
    struct sc_error *e = try_clause(x, s, clause);
    x->facts.n = n_facts;
    x->txn.reads.n = n_reads;
    if (e && e->cls == SC_E_PERMISSION_DENIED)
        return e;
    sc_error_free(e); /* the clause reports it in its turn */
    return NULL;
}

static struct sc_error *check_insert(struct sc_run *x, const struct sc_ast_statement *s) {
    for (const struct sc_ast_insert *clause = &s->insert; clause; clause = clause->more) {
        if (!clause->name.n && !clause->name.identifier)
            SC_TRY(needs_paths(x, "to write to a directory"));
        SC_TRY(sc_run_check_keys(x, SC_KEY_OPTION, clause->options, clause->n_options));
        if (clause != &s->insert)
            SC_TRY(check_later_clause(x, s, clause));
    }
    return NULL;
}

/* Likewise, ANALYZE TABLES commits table by table. */
static struct sc_error *check_all_tables(struct sc_run *x, const struct sc_ast_name *schema) {
    struct sc_namespace ns;
    struct sc_permit p;
    SC_TRY(sc_run_find_namespace(x, schema, &ns));
    SC_TRY(sc_permit_of_namespace(x->a, SC_PRIVILEGE_SELECT, &ns, &p));
    SC_TRY(sc_run_check(x, &p));
    p.privilege = SC_PRIVILEGE_MODIFY;
    return sc_run_check(x, &p);
}

static struct sc_error *check_alter(struct sc_run *x, const struct sc_ast_alter *s) {
    for (uint32_t i = 0; i < s->n_parts; i++)
        if (s->parts[i].location.p)
            SC_TRY(needs_paths(x, "to name a location"));
    switch (s->action) {
    case SC_ALTER_SET_LOCATION:
    case SC_ALTER_SERDE:
        return needs_paths(x, "to name a location or a SerDe");
    case SC_ALTER_SET_PROPERTIES:
    case SC_ALTER_UNSET_PROPERTIES:
        return sc_run_check_keys(x, SC_KEY_PROPERTY, s->options, s->n_options);
    case SC_ALTER_RENAME:
    case SC_ALTER_ADD_COLUMNS:
    case SC_ALTER_DROP_COLUMNS:
    case SC_ALTER_RENAME_COLUMN:
    case SC_ALTER_REPLACE_COLUMNS:
    case SC_ALTER_COLUMN:
    case SC_ALTER_ADD_PARTITIONS:
    case SC_ALTER_DROP_PARTITIONS:
    case SC_ALTER_RENAME_PARTITION:
    case SC_ALTER_RECOVER:
    case SC_ALTER_QUERY:
    case SC_ALTER_COMMENT:
    case SC_ALTER_VIEW_MODE:
    case SC_ALTER_COLLATION:
    case SC_ALTER_CLUSTER:
    case SC_ALTER_ADD_CONSTRAINT:
    case SC_ALTER_DROP_CONSTRAINT:
    case SC_ALTER_DROP_FEATURE:
    case SC_ALTER_ADD_PARTITION_FIELD:
    case SC_ALTER_DROP_PARTITION_FIELD:
    case SC_ALTER_REPLACE_PARTITION_FIELD:
    case SC_ALTER_WRITE_ORDER:
    case SC_ALTER_SET_IDENTIFIER_FIELDS:
    case SC_ALTER_DROP_IDENTIFIER_FIELDS:
    case SC_ALTER_PUT_REFERENCE:
    case SC_ALTER_DROP_REFERENCE:
        return NULL;
    default:
        return unclassified(x);
    }
}

struct sc_error *sc_run_check_statement(struct sc_run *x, const struct sc_ast_statement *s) {
    if (!x->rights)
        return NULL;
    switch (s->kind) {
    case SC_S_CREATE_VIEW:
    case SC_S_CREATE_TABLE:
    case SC_S_CREATE_SCHEMA:
        if (s->kind == SC_S_CREATE_VIEW && !s->create.query && !s->create.is_metric)
            SC_TRY(needs_paths(x, "to name a path or a data source"));
        return sc_run_check_create(x, &s->create);
    case SC_S_INSERT:
        return check_insert(x, s);
    case SC_S_ANALYZE:
        return s->analyze.name.n ? NULL : check_all_tables(x, &s->analyze.schema);
    case SC_S_ALTER:
        return check_alter(x, &s->alter);
    case SC_S_CREATE_FUNCTION:
        return s->function.java_class.p ? sc_run_check_server(x, SC_PRIVILEGE_RUN_CODE, "to name a class") : NULL;
    case SC_S_RESOURCES:
        return sc_run_check_server(x, SC_PRIVILEGE_RUN_CODE, "for ADD and LIST");
    case SC_S_REFRESH:
        return s->refresh.what == SC_O_PATH ? needs_paths(x, "to name a path") : NULL;
    case SC_S_LOAD:
    case SC_S_CONVERT:
    case SC_S_CALL:
        return needs_paths(x, "for LOAD DATA, CONVERT and CALL");
    case SC_S_UNCACHE:
        return s->cache.name.n ? NULL : sc_run_check_server(x, SC_PRIVILEGE_MANAGE, "to clear the caches of all users");
    case SC_S_QUERY:
    case SC_S_DROP:
    case SC_S_SHOW:
    case SC_S_DESCRIBE:
    case SC_S_EXPLAIN:
    case SC_S_SET:
    case SC_S_RESET:
    case SC_S_USE:
    case SC_S_CACHE:
    case SC_S_TRUNCATE:
    case SC_S_DECLARE:
    case SC_S_ASSIGN:
    case SC_S_EXECUTE:
    case SC_S_SCRIPT:
    case SC_S_MODIFY:
    case SC_S_MAINTAIN:
    case SC_S_GRANT:
    case SC_S_DEFINE:
        return NULL;
    default:
        return unclassified(x);
    }
}
