#include "statement_kinds.h"

#include "parser/clauses.h"

static const char *kind_of_drop(enum sc_ast_object what) {
    switch (what) {
    case SC_O_VIEW:
        return "DROP VIEW";
    case SC_O_SCHEMA:
        return "DROP SCHEMA";
    case SC_O_FUNCTION:
        return "DROP FUNCTION";
    case SC_O_VARIABLE:
        return "DROP VARIABLE";
    default:
        return "DROP TABLE";
    }
}

const char *sc_statement_kind(const struct sc_ast_statement *s) {
    static const char *const plain[SC_S_KIND_COUNT] = {
        [SC_S_QUERY] = "SELECT",
        [SC_S_CREATE_VIEW] = "CREATE VIEW",
        [SC_S_CREATE_SCHEMA] = "CREATE SCHEMA",
        [SC_S_SHOW] = "SHOW",
        [SC_S_DESCRIBE] = "DESCRIBE",
        [SC_S_EXPLAIN] = "EXPLAIN",
        [SC_S_SET] = "SET",
        [SC_S_RESET] = "RESET",
        [SC_S_USE] = "USE",
        [SC_S_CACHE] = "CACHE TABLE",
        [SC_S_REFRESH] = "REFRESH",
        [SC_S_INSERT] = "INSERT",
        [SC_S_TRUNCATE] = "TRUNCATE TABLE",
        [SC_S_DECLARE] = "DECLARE",
        [SC_S_ASSIGN] = "SET VARIABLE",
        [SC_S_EXECUTE] = "EXECUTE IMMEDIATE",
        [SC_S_SCRIPT] = "SCRIPT",
        [SC_S_CREATE_FUNCTION] = "CREATE FUNCTION",
        [SC_S_ANALYZE] = "ANALYZE TABLE",
        [SC_S_LOAD] = "LOAD DATA",
        [SC_S_CONVERT] = "CONVERT",
        [SC_S_CALL] = "CALL",
    };
    switch (s->kind) {
    case SC_S_CREATE_TABLE:
        return s->create.or_replace ? "REPLACE TABLE" : "CREATE TABLE";
    case SC_S_DROP:
        return kind_of_drop(s->drop.what);
    case SC_S_UNCACHE:
        return s->cache.name.n ? "UNCACHE TABLE" : "CLEAR CACHE";
    case SC_S_ALTER:
        return s->alter.what == SC_O_SCHEMA ? "ALTER SCHEMA"
               : s->alter.what == SC_O_VIEW ? "ALTER VIEW"
                                            : "ALTER TABLE";
    case SC_S_MODIFY:
        return s->modify.source ? "MERGE" : s->modify.clauses->deletes ? "DELETE" : "UPDATE";
    case SC_S_GRANT:
        return (const char *const[]){"GRANT", "REVOKE", "SHOW GRANTS", "SET OWNER"}[s->grant.action];
    case SC_S_DEFINE:
        return (const char *const[]){"CREATE MATERIALIZED VIEW", "CREATE STREAMING TABLE",
                                     "CREATE FLOW"}[s->definition->what];
    case SC_S_RESOURCES:
        return s->resources.list ? "LIST" : "ADD";
    case SC_S_MAINTAIN:
        return sc_maintenance_word(&s->maintenance);
    default:
        return plain[s->kind];
    }
}

static const struct sc_ast_name *subject_or_empty(const struct sc_ast_statement *s) {
    switch (s->kind) {
    case SC_S_CREATE_VIEW:
    case SC_S_CREATE_TABLE:
    case SC_S_CREATE_SCHEMA:
    case SC_S_CONVERT:
        return &s->create.name;
    case SC_S_DROP:
        return &s->drop.name;
    case SC_S_SHOW:
        return s->show.name.n ? &s->show.name : &s->show.schema;
    case SC_S_DESCRIBE:
        return s->describe.subject.n ? &s->describe.subject : &s->describe.name;
    case SC_S_USE:
        return &s->use.name;
    case SC_S_CACHE:
    case SC_S_UNCACHE:
        return &s->cache.name;
    case SC_S_REFRESH:
        return &s->refresh.name;
    case SC_S_INSERT:
        return &s->insert.name;
    case SC_S_TRUNCATE:
        return &s->truncate.name;
    case SC_S_DECLARE:
        return s->declare.names;
    case SC_S_ASSIGN:
        return s->assign.names;
    case SC_S_CREATE_FUNCTION:
        return &s->function.name;
    case SC_S_ALTER:
        return &s->alter.name;
    case SC_S_ANALYZE:
        return s->analyze.name.n ? &s->analyze.name : &s->analyze.schema;
    case SC_S_LOAD:
        return &s->load.name;
    case SC_S_MAINTAIN:
        return &s->maintenance.name;
    case SC_S_CALL:
        return &s->call.name;
    case SC_S_GRANT:
        return &s->grant.name;
    default:
        return NULL;
    }
}

const struct sc_ast_name *sc_statement_subject(const struct sc_ast_statement *s) {
    const struct sc_ast_name *name = subject_or_empty(s);
    return name && name->n ? name : NULL;
}
