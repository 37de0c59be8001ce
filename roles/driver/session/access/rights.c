#include "rights.h"

#include "base/names/name.h"
#include "net/secure/users.h"

struct sc_rights {
    const struct sc_session_env *env;
    const struct sc_grants *grants;
    struct sc_arena *a;
    struct sc_str groups; /* of the session's user */
};

/* Somebody whose privileges are asked for. */
struct holder {
    struct sc_str name, groups;
};

/* ---- principals ---- */

static bool is_member(struct sc_str groups, struct sc_str group) {
    for (struct sc_str one; sc_groups_next(&groups, &one);)
        if (sc_str_eq(one, group))
            return true;
    return false;
}

static bool acts_as(struct holder h, struct sc_str principal) {
    return sc_str_eq(h.name, principal) || sc_str_eqc(principal, SC_ALL_USERS) || is_member(h.groups, principal);
}

static unsigned granted(struct holder h, const struct sc_grant_entry *e) {
    if (!e)
        return 0;
    unsigned set = sc_grant_privileges(e, h.name) | sc_grant_privileges(e, SC_STR(SC_ALL_USERS));
    for (struct sc_str rest = h.groups, group; sc_groups_next(&rest, &group);)
        set |= sc_grant_privileges(e, group);
    return set & sc_privilege_bit(SC_PRIVILEGE_MANAGE) || (e->owner.n && acts_as(h, e->owner)) ? ~0U : set;
}

static bool is_administrator(const struct sc_rights *r, struct holder h) {
    const unsigned on_server = granted(h, sc_map_get(&r->grants->entries[SC_SECURABLE_SERVER], SC_STR("")));
    return sc_str_eq(h.name, sc_grants_administrator(r->env->grants)) ||
           is_member(h.groups, SC_STR(SC_ADMINISTRATORS)) || on_server & sc_privilege_bit(SC_PRIVILEGE_MANAGE);
}

/* An owner who has not signed in since the server started, or has been removed, has those that were last stored. */
static struct sc_error *find_groups(const struct sc_rights *r, struct sc_str user, struct sc_str *ret) {
    SC_TRY(sc_users_groups(r->env->users, r->a, user, ret));
    if (!ret->p)
        *ret = sc_str_c(sc_map_get(&r->grants->groups, user));
    return NULL;
}

struct sc_str sc_run_principal(const struct sc_run *x) {
    return x->s->env.is_verified ? x->s->env.user : sc_grants_administrator(x->s->env.grants);
}

bool sc_run_acts_as(const struct sc_run *x, struct sc_str principal) {
    return acts_as((struct holder){sc_run_principal(x), x->env.groups}, principal);
}

/* ---- names ---- */

struct sc_error *sc_permit_of(struct sc_arena *a, enum sc_privilege privilege, enum sc_securable securable,
                              struct sc_name_parts name, struct sc_permit *ret) {
    *ret = (struct sc_permit){privilege, securable, sc_name_join(a, name, false)};
    if (ret->name.p && name.n && sc_str_eqc(name.v[0], SC_CATALOG_NAME)) {
        struct sc_str *lower = SC_NEW_N(a, struct sc_str, name.n);
        SC_TRY_ALLOC(lower);
        for (uint32_t i = 0; i < name.n; i++)
            SC_TRY_ALLOC((lower[i] = sc_name_lower(a, name.v[i])).p);
        ret->name = sc_name_join(a, (struct sc_name_parts){lower, name.n}, false);
    }
    return ret->name.p ? NULL : sc_error_no_memory();
}

struct sc_error *sc_permit_of_table(struct sc_arena *a, enum sc_privilege privilege, const struct sc_table *t,
                                    struct sc_permit *ret) {
    struct sc_name_parts name;
    SC_TRY(sc_table_name_parts(a, t, &name));
    name.n -= t->selector.n > 0;
    return sc_permit_of(a, privilege, SC_SECURABLE_TABLE, name, ret);
}

struct sc_error *sc_permit_of_namespace(struct sc_arena *a, enum sc_privilege privilege, const struct sc_namespace *ns,
                                        struct sc_permit *ret) {
    const struct sc_str catalog = sc_namespace_catalog(ns);
    struct sc_name_parts name = {&catalog, 1};
    SC_TRY(sc_name_append(a, &name, ns->name));
    return sc_permit_of(a, privilege, ns->name.n ? SC_SECURABLE_SCHEMA : SC_SECURABLE_CATALOG, name, ret);
}

struct sc_permit sc_permit_parent(struct sc_permit p) {
    size_t last_dot = 0, n_dots = 0;
    bool is_quoted = false;
    for (size_t i = 0; i < p.name.n; i++) {
        is_quoted ^= p.name.p[i] == '`';
        if (p.name.p[i] == '.' && !is_quoted) {
            last_dot = i;
            n_dots++;
        }
    }
    p.securable = n_dots > 1 ? SC_SECURABLE_SCHEMA : n_dots ? SC_SECURABLE_CATALOG : SC_SECURABLE_SERVER;
    p.name.n = last_dot;
    p.has_revision = false;
    return p;
}

/* ---- checks ---- */

static const struct sc_grant_entry *entry_of(const struct sc_grants *g, const struct sc_permit *p) {
    return sc_map_get(&g->entries[p->securable], p->name);
}

static bool holds(const struct sc_rights *r, struct holder h, struct sc_permit p) {
    while (!(granted(h, entry_of(r->grants, &p)) & sc_privilege_bit(p.privilege))) {
        if (p.securable == SC_SECURABLE_SERVER)
            return false;
        p = sc_permit_parent(p);
    }
    return true;
}

/* The outermost privilege that is lacking. False: none is. */
static bool find_lacking(const struct sc_rights *r, struct holder h, const struct sc_permit *p, struct sc_permit *ret) {
    struct sc_permit schema = sc_permit_parent(*p), catalog = schema;
    while (catalog.securable == SC_SECURABLE_SCHEMA)
        catalog = sc_permit_parent(catalog);
    catalog.privilege = SC_PRIVILEGE_USE_CATALOG;
    schema.privilege = SC_PRIVILEGE_USE_SCHEMA;
    if (catalog.securable == SC_SECURABLE_CATALOG && !holds(r, h, *ret = catalog))
        return true;
    if (p->securable >= SC_SECURABLE_TABLE && schema.securable == SC_SECURABLE_SCHEMA && !holds(r, h, *ret = schema))
        return true;
    return !holds(r, h, *ret = *p);
}

static struct sc_error *deny(struct holder h, const struct sc_permit *p, bool is_definer) {
    const char *on =
        SC_F("%s%s" SC_STR_FMT, sc_securable_name(p->securable), p->name.n ? " " : "", SC_STR_ARG(p->name));
    const char *purpose = is_definer ? "for a view or function of theirs" : p->purpose;
    return SC_ERR(PERMISSION_DENIED, {"user", SC_F(SC_STR_FMT, SC_STR_ARG(h.name))},
                  {"privilege", sc_privilege_name(p->privilege)}, {"object", on},
                  {"purpose", purpose ? SC_F(", which is needed %s", purpose) : ""},
                  {"grantor", p->name.n ? "Its owner or an administrator" : "An administrator"});
}

/* A definition may ask for the user's groups, which then stand in the plan. */
static int64_t revision_of(const struct sc_rights *r, const struct sc_grant_entry *e) {
    return (e ? e->revision : 0) ^ (int64_t)(sc_hash_bytes(r->groups.p, r->groups.n) >> 1);
}

static struct sc_error *check(const void *rights, const struct sc_permit *p) {
    const struct sc_rights *r = rights;
    const struct sc_grant_entry *e = p->has_revision ? entry_of(r->grants, p) : NULL;
    struct holder h = {r->env->user, r->groups};
    const bool is_definer = p->holder.n && !sc_str_eq(p->holder, h.name);
    struct sc_permit lacking;
    if (is_definer)
        SC_TRY(find_groups(r, h.name = p->holder, &h.groups));
    if (!(is_definer && is_administrator(r, h)) && find_lacking(r, h, p, &lacking))
        return deny(h, &lacking, is_definer);
    if (p->has_revision && p->revision != revision_of(r, e))
        return SC_ERR(INVALID_ARGUMENT, {"what", SC_F("Cannot use " SC_STR_FMT, SC_STR_ARG(p->name))},
                      {"reason", "it or the user's groups have changed; create the DataFrame again"});
    return NULL;
}

struct sc_error *sc_run_check(const struct sc_run *x, const struct sc_permit *p) {
    return x->rights ? check(x->rights, p) : NULL;
}

struct sc_error *sc_run_check_server(const struct sc_run *x, enum sc_privilege privilege, const char *purpose) {
    return sc_run_check(x, &(struct sc_permit){privilege, .purpose = purpose});
}

struct sc_error *sc_run_check_keys(const struct sc_run *x, enum sc_key_kind kind, const struct sc_option *v,
                                   uint32_t n) {
    const struct sc_option *o = x->rights ? sc_find_protected_key(kind, v, n) : NULL;
    const char *word = kind == SC_KEY_SETTING ? "setting" : kind == SC_KEY_OPTION ? "option" : "property";
    return o ? sc_run_check_server(x, SC_PRIVILEGE_USE_PATHS, SC_F("for the %s " SC_STR_FMT, word, SC_STR_ARG(o->key)))
             : NULL;
}

struct sc_error *sc_run_check_namespace(const struct sc_run *x, const struct sc_namespace *ns) {
    struct sc_permit p;
    if (!x->rights)
        return NULL;
    SC_TRY(sc_permit_of_namespace(x->a, ns->name.n ? SC_PRIVILEGE_USE_SCHEMA : SC_PRIVILEGE_USE_CATALOG, ns, &p));
    return check(x->rights, &p);
}

/* The views of information_schema show each user only what they may see. */
static bool is_open_to_all(const struct sc_table *t) {
    const bool is_generated = !t->created_us && !t->catalog.n && sc_str_eqc(t->schema, SC_INFORMATION_SCHEMA);
    return t->is_view && (!t->schema.n || is_generated);
}

/* A temporary view that is not a query stands for its files. */
static struct sc_error *permit_to(const struct sc_run *x, enum sc_privilege privilege, const struct sc_table *t,
                                  struct sc_permit *ret) {
    *ret = (struct sc_permit){SC_PRIVILEGE_USE_PATHS, .name = SC_STR(""), .purpose = "to name a path or a data source"};
    return t && t->schema.n ? sc_permit_of_table(x->a, privilege, t, ret) : NULL;
}

struct sc_error *sc_run_check_table(const struct sc_run *x, enum sc_privilege privilege, const struct sc_table *t) {
    struct sc_permit p;
    if (!x->rights || is_open_to_all(t))
        return NULL;
    SC_TRY(permit_to(x, privilege, t, &p));
    return check(x->rights, &p);
}

static struct sc_error *admit(const struct sc_run *x, struct sc_permit p, bool has_definition, struct sc_fact *fact) {
    const struct sc_grant_entry *e = has_definition ? entry_of(x->rights->grants, &p) : NULL;
    struct sc_permit *kept = SC_NEW(x->a, struct sc_permit);
    SC_TRY_ALLOC(fact->permit = kept);
    p.holder = fact->what.definer;
    p.has_revision = has_definition;
    p.revision = has_definition ? revision_of(x->rights, e) : 0;
    fact->definer = e ? e->owner : (struct sc_str){0};
    *kept = p;
    return check(x->rights, kept);
}

struct sc_error *sc_run_admit_table(const struct sc_run *x, const struct sc_table *t, struct sc_fact *fact) {
    const struct sc_fact_request *what = &fact->what;
    struct sc_permit p;
    if (!x->rights || (t && is_open_to_all(t)))
        return NULL;
    SC_TRY(permit_to(x, SC_PRIVILEGE_SELECT, t, &p));
    if (sc_find_protected_key(SC_KEY_OPTION, what->options, what->n_options))
        SC_TRY(check(x->rights, &(struct sc_permit){SC_PRIVILEGE_USE_PATHS, .holder = what->definer,
                                                    .purpose = "for one of the table's options"}));
    return admit(x, p, t && t->is_view, fact);
}

struct sc_error *sc_run_admit_routine(const struct sc_run *x, struct sc_fact *fact) {
    const struct sc_routine *r = fact->routine;
    struct sc_permit p;
    if (!x->rights || !r || !r->schema.n)
        return NULL;
    const struct sc_str name[] = {SC_STR(SC_CATALOG_NAME), r->schema, r->name};
    SC_TRY(sc_permit_of(x->a, SC_PRIVILEGE_EXECUTE, SC_SECURABLE_FUNCTION, (struct sc_name_parts){name, 3}, &p));
    return admit(x, p, true, fact);
}

static bool may_see(const void *rights, enum sc_securable securable, struct sc_name_parts name) {
    static const enum sc_privilege needed[] = {[SC_SECURABLE_CATALOG] = SC_PRIVILEGE_USE_CATALOG,
                                               [SC_SECURABLE_SCHEMA] = SC_PRIVILEGE_USE_SCHEMA,
                                               [SC_SECURABLE_TABLE] = SC_PRIVILEGE_SELECT,
                                               [SC_SECURABLE_FUNCTION] = SC_PRIVILEGE_EXECUTE};
    const struct sc_rights *r = rights;
    struct sc_permit p, lacking;
    struct sc_error *e = sc_permit_of(r->a, needed[securable], securable, name, &p);
    sc_error_free(e);
    return !e && !find_lacking(r, (struct holder){r->env->user, r->groups}, &p, &lacking);
}

bool sc_run_may_see(const struct sc_run *x, enum sc_securable securable, struct sc_name_parts name) {
    return !x->rights || may_see(x->rights, securable, name);
}

struct sc_error *sc_run_owner(struct sc_run *x, const struct sc_permit *of, struct sc_str *ret) {
    const struct sc_grants *g;
    if (!x->s->env.grants)
        return NULL;
    SC_TRY(sc_grants_read(x->s->env.grants, &x->r->hold, &g));
    const struct sc_grant_entry *e = entry_of(g, of);
    *ret = e && e->owner.n ? e->owner : *ret;
    return NULL;
}

/* ---- a statement's rights ---- */

static struct sc_error *store_groups(struct sc_grants *g, const void *rights) {
    const struct sc_rights *r = rights;
    return sc_grants_set_groups(g, r->env->user, r->groups);
}

struct sc_error *sc_run_load_rights(struct sc_run *x) {
    const struct sc_session_env *env = &x->s->env;
    if (!env->is_verified)
        return NULL;
    struct sc_rights *r = SC_NEW(x->a, struct sc_rights);
    SC_TRY_ALLOC(r);
    *r = (struct sc_rights){env, .a = x->a};
    SC_TRY(sc_users_groups(env->users, x->a, env->user, &r->groups));
    x->env.groups = r->groups;
    SC_TRY(sc_grants_read(env->grants, &x->r->hold, &r->grants));
    const char *stored = r->groups.p ? sc_map_get(&r->grants->groups, env->user) : NULL;
    if (stored && !sc_str_eqc(r->groups, stored) && x->txn.catalog)
        SC_TRY(sc_grants_edit(env->grants, x->txn.locker, store_groups, r));
    if (is_administrator(r, (struct holder){env->user, r->groups}))
        return NULL;
    x->rights = r;
    x->env.check = check;
    x->env.check_arg = r;
    x->scope.may_see = may_see;
    x->scope.may_see_arg = r;
    return NULL;
}

static struct sc_error *check_for_session(const struct sc_session *s, struct sc_run *x, enum sc_privilege privilege,
                                          const char *purpose) {
    x->s = (struct sc_session *)(uintptr_t)s; /* only its environment is read */
    SC_TRY(sc_run_load_rights(x));
    return sc_run_check_server(x, privilege, purpose);
}

struct sc_error *sc_session_check(const struct sc_session *s, enum sc_privilege privilege, const char *purpose) {
    struct sc_result r = {0};
    struct sc_error *e = check_for_session(s, &(struct sc_run){.r = &r, .a = &r.mem}, privilege, purpose);
    sc_hold_release(&r.hold);
    sc_arena_free(&r.mem);
    return e;
}

uint64_t sc_session_rights_version(const struct sc_session *s) {
    struct sc_hold hold = {0};
    const struct sc_grants *g = NULL;
    if (!s->env.is_verified)
        return 0;
    struct sc_error *e = sc_grants_read(s->env.grants, &hold, &g);
    const uint64_t version = e ? 0 : g->version ^ sc_users_version(s->env.users) << 32;
    sc_error_free(e); /* the next statement reports it */
    sc_hold_release(&hold);
    return version;
}
