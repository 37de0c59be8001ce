/* GRANT, REVOKE, SHOW GRANTS and ALTER … OWNER TO. */
#include "roles/driver/session/access/grants.h"

#include "base/utf8.h"
#include "commands.h"
#include "net/store/trial/trial.h"
#include "roles/common/plan/table_formats.h"
#include "roles/driver/session/access/rights.h"
#include "roles/driver/session/recording.h"

#define PRINCIPAL_BYTES_MAX 255u

struct request {
    const struct sc_ast_grant *s;
    struct sc_permit on; /* to manage it */
    enum sc_object_kind kind;
    struct sc_str adopter; /* becomes the owner of a view or function that has none; may be empty */
};

/* ---- the securable ---- */

static struct sc_error *find_table(struct sc_run *x, struct request *r) {
    const struct sc_ast_name *name = &r->s->name;
    const struct sc_table *t = NULL;
    if (!sc_names_table_path(name->parts, name->n))
        SC_TRY(sc_run_lookup(x, &x->scope, name->parts, name->n, &t));
    if (!t)
        return sc_run_not_found(x, name);
    if (!t->schema.n || t->selector.n)
        return SC_ERR(TABLE_OPERATION, {"tableName", sc_table_name(x->a, t)}, {"operation", "owners and grants"});
    r->kind = t->is_view ? SC_OBJECT_VIEW : SC_OBJECT_TABLE;
    return sc_permit_of_table(x->a, SC_PRIVILEGE_MANAGE, t, &r->on);
}

static struct sc_error *find_function(struct sc_run *x, struct request *r) {
    struct sc_str name[3] = {SC_STR(SC_CATALOG_NAME)};
    const struct sc_routine *routine;
    SC_TRY(sc_run_split(x, &r->s->name, &name[1], &name[2]));
    SC_TRY(sc_catalog_function(x->s->env.catalog, &x->r->hold, name[1], name[2], &routine));
    SC_TRY(sc_permit_of(x->a, SC_PRIVILEGE_MANAGE, SC_SECURABLE_FUNCTION, (struct sc_name_parts){name, 3}, &r->on));
    r->kind = SC_OBJECT_FUNCTION;
    return routine ? NULL : SC_ERR(FUNCTION_NOT_FOUND, {"routineName", r->on.name.p});
}

static struct sc_error *find_securable(struct sc_run *x, struct request *r) {
    const struct sc_ast_name *name = &r->s->name;
    struct sc_namespace ns = {0};
    r->on = (struct sc_permit){SC_PRIVILEGE_MANAGE, .name = SC_STR("")};
    r->kind = SC_OBJECT_SERVER;
    switch (r->s->securable) {
    case SC_SECURABLE_SERVER:
        return NULL;
    case SC_SECURABLE_CATALOG:
        if (name->n != 1)
            return SC_ERR(CATALOG_NOT_FOUND,
                          {"catalogName", sc_name_join(x->a, (struct sc_name_parts){name->parts, name->n}, true).p});
        SC_TRY(sc_run_catalog(x, sc_str_ieqc(*name->parts, SC_CATALOG_NAME) ? SC_STR("") : *name->parts, &ns.catalog));
        break;
    case SC_SECURABLE_SCHEMA:
        SC_TRY(sc_run_find_namespace(x, name, &ns));
        break;
    case SC_SECURABLE_TABLE:
        return find_table(x, r);
    default:
        return find_function(x, r);
    }
    r->kind = ns.name.n ? SC_OBJECT_SCHEMA : SC_OBJECT_CATALOG;
    return sc_permit_of_namespace(x->a, SC_PRIVILEGE_MANAGE, &ns, &r->on);
}

/* ---- SHOW GRANTS ---- */

static struct sc_error *add_row(struct sc_run *x, struct sc_str principal, const char *action,
                                const struct sc_permit *on) {
    return sc_run_row(
        x, (struct sc_str[]){principal, sc_str_c(action), sc_str_c(sc_securable_name(on->securable)), on->name});
}

/* Only those of `relevant`, which act on the securable that was asked about. */
static struct sc_error *add_grants(struct sc_run *x, struct sc_str principal, unsigned set, unsigned relevant,
                                   const struct sc_permit *on) {
    const unsigned all = sc_all_privileges(on->securable);
    if ((set & all) == all)
        SC_TRY(add_row(x, principal, "ALL PRIVILEGES", on));
    set &= (set & all) == all ? ~all : ~0U;
    for (unsigned p = 0; p < SC_PRIVILEGE_COUNT; p++)
        if (set & relevant & sc_privilege_bit(p))
            SC_TRY(add_row(x, principal, sc_privilege_name(p), on));
    return NULL;
}

/* Users who do not manage the securable see only what they hold themselves. */
static bool is_shown(const struct sc_run *x, const struct request *r, bool manages, struct sc_str principal) {
    return (manages || sc_run_acts_as(x, principal)) &&
           (!r->s->n_principals || sc_str_eq(*r->s->principals, principal));
}

static struct sc_error *show(struct sc_run *x, const struct request *r) {
    const unsigned relevant = sc_all_privileges(r->on.securable) | sc_privilege_bit(SC_PRIVILEGE_MANAGE);
    const struct sc_grants *g;
    struct sc_error *denial = sc_run_check(x, &r->on);
    sc_error_free(denial);
    SC_TRY(sc_run_columns(x, (const char *const[]){"Principal", "ActionType", "ObjectType", "ObjectKey", NULL}));
    SC_TRY(sc_grants_read(x->s->env.grants, &x->r->hold, &g));
    for (struct sc_permit on = r->on;; on = sc_permit_parent(on)) {
        const struct sc_grant_entry *e = sc_map_get(&g->entries[on.securable], on.name);
        if (e && e->owner.n && is_shown(x, r, !denial, e->owner))
            SC_TRY(add_row(x, e->owner, "OWN", &on));
        for (uint32_t i = 0; e && i < e->privileges.n; i++) {
            const struct sc_str principal = e->privileges.entries[i].key;
            if (is_shown(x, r, !denial, principal))
                SC_TRY(add_grants(x, principal, sc_grant_privileges(e, principal), relevant, &on));
        }
        if (on.securable == SC_SECURABLE_SERVER)
            return NULL;
    }
}

/* ---- changes ---- */

static struct sc_error *apply(struct sc_grants *g, const void *arg) {
    const struct request *r = arg;
    const struct sc_ast_grant *s = r->s;
    struct sc_grant_entry *e = sc_grants_entry(g, r->on.securable, r->on.name);
    SC_TRY_ALLOC(e);
    if (s->action == SC_GRANT_SET_OWNER) {
        e->owner = *s->principals;
        e->revision++;
        return NULL;
    }
    e->owner = e->owner.n ? e->owner : r->adopter;
    for (uint32_t i = 0; i < s->n_principals; i++) {
        const unsigned had = sc_grant_privileges(e, s->principals[i]);
        const unsigned added = s->privileges | (s->has_all ? sc_all_privileges(r->on.securable) : 0);
        const unsigned left = s->has_all ? 0 : had & ~s->privileges;
        SC_TRY(sc_grants_set(g, e, s->principals[i], s->action == SC_GRANT_ADD ? had | added : left));
    }
    return NULL;
}

static struct sc_error *check_words(const struct request *r) {
    const struct sc_ast_grant *s = r->s;
    const unsigned possible = sc_all_privileges(r->on.securable) | sc_privilege_bit(SC_PRIVILEGE_MANAGE);
    for (unsigned p = 0; p < SC_PRIVILEGE_COUNT; p++)
        if (s->privileges & ~possible & sc_privilege_bit(p))
            return SC_ERR(INVALID_ARGUMENT, {"what", SC_F("The privilege %s", sc_privilege_name(p))},
                          {"reason", SC_F("it does not apply to a %s", sc_object_kind_name(r->kind))});
    for (uint32_t i = 0; i < s->n_principals; i++) {
        const struct sc_str name = s->principals[i];
        if (!name.n || name.n > PRINCIPAL_BYTES_MAX || !sc_utf8_is_valid(name))
            return SC_ERR(INVALID_ARGUMENT, {"what", "The name of a user or group"},
                          {"reason", "it must have 1 to 255 bytes of UTF-8"});
    }
    return NULL;
}

/* A view would go on reading with the rights of its new owner, so nobody can give one away. */
static struct sc_error *change(struct sc_run *x, struct request *r) {
    const bool has_definer = r->kind == SC_OBJECT_VIEW || r->kind == SC_OBJECT_FUNCTION;
    SC_TRY(check_words(r));
    if (has_definer && r->s->action == SC_GRANT_SET_OWNER)
        SC_TRY(sc_run_check_server(x, SC_PRIVILEGE_MANAGE, "to change the owner of a view or function"));
    if (has_definer && r->s->action == SC_GRANT_ADD && !x->rights)
        r->adopter = sc_run_principal(x);
    return sc_grants_edit(x->s->env.grants, x->txn.locker, apply, r);
}

struct sc_error *sc_run_grant(struct sc_run *x, const struct sc_ast_statement *s) {
    struct request r = {&s->grant};
    if (!x->s->env.grants || (s->grant.action != SC_GRANT_SHOW && sc_trial_directory(x->s->env.storage)))
        return SC_ERR(UNSUPPORTED_FEATURE, {"feature", "changes to owners and grants in a trial"});
    SC_TRY(sc_error_at(find_securable(x, &r), s->grant.name.at));
    if (s->grant.action == SC_GRANT_SHOW)
        return show(x, &r);
    SC_TRY(sc_change_begin(x, SC_OPERATION_GRANT, &(struct sc_data_object){r.kind, r.on.name.n ? r.on.name.p : NULL}));
    return sc_change_end(x, change(x, &r));
}
