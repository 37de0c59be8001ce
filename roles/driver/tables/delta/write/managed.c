/* What a table refuses if its commits go through a catalog. Delta's protocol leaves maintenance to that catalog, and a
 * new definition would have to be recorded there too. */
#include "roles/driver/compiler/parser/clauses.h"
#include "transaction.h"

#define REWRITE_REMEDY "leave that to the catalog, or rewrite the rows with INSERT OVERWRITE"

static struct sc_error *refuse(const struct sc_delta_transaction *t, const char *what, const char *remedy) {
    return SC_DELTA_ERR(t, NOT_ALLOWED, SC_F("%s, since its catalog manages it; %s", what, remedy));
}

static struct sc_error *refuse_redefinition(const struct sc_delta_transaction *t) {
    return refuse(t, "a change of its columns, identity values, properties, clustering or protocol",
                  "make that with another engine of the catalog, or use CREATE TABLE AS SELECT");
}

static struct sc_error *check_maintenance(const struct sc_delta_transaction *t, const struct sc_ast_maintenance *m) {
    switch (m->action) {
    case SC_MAINTAIN_RESTORE:
        return NULL;
    case SC_MAINTAIN_VACUUM:
        return refuse(t, sc_maintenance_word(m), "leave the removal of old files to the catalog");
    case SC_MAINTAIN_GENERATE:
        return refuse(t, sc_maintenance_word(m), "read it by its name, or copy it to an external table");
    default:
        return refuse(t, sc_maintenance_word(m), REWRITE_REMEDY);
    }
}

struct sc_error *sc_delta_check_managed_statement(const struct sc_delta_transaction *t) {
    if (!t->table.log.committer)
        return NULL;
    if (!sc_delta_has_feature(&t->metadata, sc_delta_features[SC_DELTA_FEATURE_CATALOG_MANAGED].name) ||
        !sc_delta_is_on(t, "delta.enableInCommitTimestamps"))
        return refuse(t, "writes while its log lacks catalogManaged or in-commit timestamps",
                      "copy it with CREATE TABLE AS SELECT");
    if (t->change->kind == SC_CHANGE_ALTER)
        return refuse_redefinition(t);
    return t->change->kind == SC_CHANGE_MAINTAIN ? check_maintenance(t, t->change->maintenance) : NULL;
}

struct sc_error *sc_delta_check_managed_actions(const struct sc_delta_transaction *t) {
    if (!t->table.log.committer || !t->snapshot)
        return NULL;
    if (t->only_rearranges)
        return refuse(t, "the option dataChange=false", "write without it");
    return t->is_redefined ? refuse_redefinition(t) : NULL;
}
