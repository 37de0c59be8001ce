#include "change.h"

#include "roles/common/conf/security/protections.h"
#include "roles/common/conf/security/uses.h"
#include "roles/common/serde/json/tree.h"

struct commit {
    struct sc_commit_loop loop;
    enum sc_commit_outcome *outcome;
};

static struct sc_error *decide(void *arg, enum sc_commit_outcome *ret) {
    const struct commit *c = arg;
    struct sc_error *e = sc_commit_retry(&c->loop, ret);
    *c->outcome = *ret;
    return e;
}

struct sc_error *sc_table_change_commit(struct sc_run *x, const struct sc_table_change *change,
                                        struct sc_commit_loop loop, struct sc_str evidence,
                                        enum sc_commit_outcome *ret) {
    struct commit commit = {loop, ret};
    struct sc_entry entry = sc_entry_of_table(change->table);
    struct sc_schema_info schema;
    const struct sc_table *current;
    commit.loop.clock = x->s->env.clock;
    commit.loop.cancel = x->r->cancel;
    commit.loop.bank = x->a->bank;
    *ret = x->txn.outcome = SC_NOT_COMMITTED;
    if (!change->enters_catalog)
        return decide(&commit, &x->txn.outcome);
    SC_TRY(sc_run_current(x, change->table, &current));
    SC_TRY(sc_txn_schema(&x->txn, entry.schema, &schema));
    if (current && change->kind != SC_CHANGE_CONVERT)
        return SC_ERR(TABLE_EXISTS, {"relationName", sc_table_name(x->a, current)});
    if (change->kind == SC_CHANGE_CONVERT && (!current || sc_txn_is_stale(&x->txn)))
        return SC_ERR(WRITE_CONFLICT, {"table", sc_table_name(x->a, change->table)},
                      {"reason", "the table was changed"});
    SC_TRY(sc_txn_commit(
        &x->txn, &(struct sc_change){{&entry, 1}, .decide = decide, .decide_arg = &commit, .evidence = {evidence}}));
    sc_txn_unlock(&x->txn);
    return NULL;
}

struct sc_error *sc_table_change_check_protections(const struct sc_table_change *change, struct sc_str format,
                                                   const struct sc_json_tree *properties) {
    const enum sc_protection_scope scope = sc_protection_scope_of_format(format);
    SC_TRY(sc_protections_check_options(scope, change->table->options, change->table->n_options, "the option"));
    if (change->insert)
        SC_TRY(sc_protections_check_options(scope, change->insert->options, change->insert->n_options, "the option"));
    for (const struct sc_json_tree *p = properties ? properties->first : NULL; p; p = p->next) {
        const struct sc_option property = {p->key, p->text};
        SC_TRY(sc_protection_check(scope, p->key, p->text, "the table property"));
        SC_TRY(sc_use_check(&(struct sc_use){SC_USE_WRITES, NULL, {{&property, 1}}},
                            sc_str_c(SC_F("append " SC_STR_FMT, SC_STR_ARG(change->table->format)))));
    }
    return NULL;
}
