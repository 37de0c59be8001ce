#include "changes.h"

#include "net/store/trial/trial.h"

/* ---- checking ---- */

/* Other applications on the same warehouse keep the file up to date too, or a new table would inherit the grants of a
 * dropped one. */
static bool keeps_owners(const struct sc_run *x) {
    const struct sc_session_env *env = &x->s->env;
    if (!env->grants || sc_trial_directory(env->storage))
        return false;
    return env->users || env->is_verified || (sc_catalog_lasts(env->catalog) && sc_grants_file_exists(env->grants));
}

static struct sc_error *check_creation(struct sc_run *x, const struct sc_permit *of) {
    struct sc_permit in = sc_permit_parent(*of);
    in.privilege = in.securable == SC_SECURABLE_CATALOG ? SC_PRIVILEGE_USE_CATALOG : SC_PRIVILEGE_USE_SCHEMA;
    SC_TRY(sc_run_check(x, &in));
    in.privilege = of->securable == SC_SECURABLE_TABLE      ? SC_PRIVILEGE_CREATE_TABLE
                   : of->securable == SC_SECURABLE_FUNCTION ? SC_PRIVILEGE_CREATE_FUNCTION
                                                            : SC_PRIVILEGE_CREATE_SCHEMA;
    SC_TRY(sc_run_check(x, &in));
    /* Catalogs make a directory of each part. */
    const bool is_path = memchr(of->name.p, '/', of->name.n) || memmem(of->name.p, of->name.n, ".`..`", 5);
    return is_path ? sc_run_check_server(x, SC_PRIVILEGE_USE_PATHS, "for such a name") : NULL;
}

struct sc_error *sc_run_check_new_name(struct sc_run *x, const char *name) {
    struct sc_name_parts parts;
    struct sc_permit p;
    if (!x->rights)
        return NULL;
    SC_TRY_ALLOC(name);
    SC_TRY(sc_name_split(x->a, sc_str_c(name), &parts));
    SC_TRY(sc_permit_of(x->a, SC_PRIVILEGE_MANAGE, SC_SECURABLE_TABLE, parts, &p));
    return parts.n > 1 ? check_creation(x, &p) : NULL;
}

/* Whoever could change a definition would read with its owner's rights. */
static struct sc_error *check_redefinition(struct sc_run *x, const struct sc_permit *of) {
    struct sc_str owner = {0};
    SC_TRY(sc_run_check(x, of));
    if (x->rights)
        SC_TRY(sc_run_owner(x, of, &owner));
    return !owner.n || sc_str_eq(owner, sc_run_principal(x))
               ? NULL
               : sc_run_check_server(x, SC_PRIVILEGE_MANAGE, "to change a view or function of another owner");
}

/* Schemas count as missing, since their catalogs refuse to create them twice. */
static struct sc_error *find_existing(struct sc_run *x, enum sc_securable securable, struct sc_name_parts name,
                                      bool *ret_exists, bool *ret_is_table) {
    const struct sc_routine *routine = NULL;
    const struct sc_table *t = NULL;
    if (securable == SC_SECURABLE_FUNCTION)
        SC_TRY(sc_catalog_function(x->s->env.catalog, &x->r->hold, name.v[1], name.v[2], &routine));
    if (securable == SC_SECURABLE_TABLE)
        SC_TRY(sc_run_lookup_unchecked(x, &x->scope, name.v, name.n, &t));
    *ret_exists = routine || t;
    *ret_is_table = t && !t->is_view;
    return NULL;
}

static struct sc_error *check_definition(struct sc_run *x, bool replaces, struct sc_name_parts name,
                                         struct sc_ownership_change *c) {
    bool exists, is_table;
    struct sc_error *unable = check_creation(x, &c->of);
    if (unable && !replaces)
        return unable;
    struct sc_error *e = find_existing(x, c->of.securable, name, &exists, &is_table);
    if (!e && !exists) {
        c->how = SC_OWNERSHIP_NEW;
        return unable;
    }
    sc_error_free(unable);
    SC_TRY(e);
    if (!replaces)
        return x->rights ? SC_ERR(TABLE_EXISTS, {"relationName", sc_name_join(x->a, name, true).p}) : NULL;
    if (!is_table) {
        c->how = SC_OWNERSHIP_REVISED;
        return check_redefinition(x, &c->of);
    }
    c->of.privilege = SC_PRIVILEGE_SELECT;
    SC_TRY(sc_run_check(x, &c->of));
    c->of.privilege = SC_PRIVILEGE_MODIFY;
    return sc_run_check(x, &c->of);
}

static struct sc_error *check_named(struct sc_run *x, enum sc_change_operation operation,
                                    const struct sc_data_object *object, struct sc_name_parts name,
                                    struct sc_ownership_change *c) {
    const enum sc_securable securable = object->kind == SC_OBJECT_SCHEMA     ? SC_SECURABLE_SCHEMA
                                        : object->kind == SC_OBJECT_FUNCTION ? SC_SECURABLE_FUNCTION
                                                                             : SC_SECURABLE_TABLE;
    SC_TRY(sc_permit_of(x->a, SC_PRIVILEGE_MANAGE, name.n > 1 ? securable : SC_SECURABLE_CATALOG, name, &c->of));
    switch (operation) {
    case SC_OPERATION_CREATE:
    case SC_OPERATION_REPLACE:
        return check_definition(x, operation == SC_OPERATION_REPLACE, name, c);
    case SC_OPERATION_ALTER:
        c->how = object->kind == SC_OBJECT_VIEW ? SC_OWNERSHIP_REVISED : SC_OWNERSHIP_KEPT;
        return c->how ? check_redefinition(x, &c->of) : sc_run_check(x, &c->of);
    case SC_OPERATION_DROP:
    case SC_OPERATION_RENAME:
        c->how = operation == SC_OPERATION_DROP ? SC_OWNERSHIP_GONE : SC_OWNERSHIP_MOVED;
        break;
    case SC_OPERATION_APPEND:
    case SC_OPERATION_OVERWRITE:
    case SC_OPERATION_MERGE:
    case SC_OPERATION_UPDATE:
    case SC_OPERATION_DELETE:
    case SC_OPERATION_TRUNCATE:
    case SC_OPERATION_ANALYZE:
    case SC_OPERATION_OPTIMIZE:
    case SC_OPERATION_RESTORE:
    case SC_OPERATION_VACUUM:
    case SC_OPERATION_GENERATE:
        c->of.privilege = SC_PRIVILEGE_MODIFY;
        break;
    default:
        break;
    }
    return sc_run_check(x, &c->of);
}

struct sc_error *sc_run_check_change(struct sc_run *x, enum sc_change_operation operation,
                                     const struct sc_data_object *object, struct sc_ownership_change *ret) {
    struct sc_name_parts name;
    *ret = (struct sc_ownership_change){0};
    if (!x->rights && !keeps_owners(x))
        return NULL;
    SC_TRY(sc_name_split(x->a, sc_str_c(object->name), &name));
    name.n -= name.n && object->has_selector;
    if (object->kind == SC_OBJECT_SERVER)
        return sc_run_check_server(x, SC_PRIVILEGE_MANAGE, NULL);
    if (name.n > 1 || (name.n && !object->is_temporary))
        return check_named(x, operation, object, name, ret);
    const bool is_of_session = name.n && (!object->format || operation == SC_OPERATION_DROP);
    return is_of_session ? NULL : sc_run_check_server(x, SC_PRIVILEGE_USE_PATHS, "to write to a path or a data source");
}

/* ---- following ---- */

struct edit {
    const struct sc_ownership_change *change;
    struct sc_str user, groups, new_name;
    int64_t now_us;
};

static void remove_contents(struct sc_grants *g, struct sc_str schema) {
    for (unsigned securable = SC_SECURABLE_SCHEMA; securable < SC_SECURABLE_COUNT; securable++) {
        struct sc_map *m = &g->entries[securable];
        for (uint32_t i = 0; i < m->n; i++) {
            const struct sc_str name = m->entries[i].key;
            if (m->entries[i].value && name.n > schema.n && name.p[schema.n] == '.' && sc_str_starts(name, schema))
                sc_map_remove(m, name);
        }
    }
}

static struct sc_error *follow(struct sc_grants *g, const void *arg) {
    const struct edit *edit = arg;
    const struct sc_ownership_change *c = edit->change;
    struct sc_map *entries = &g->entries[c->of.securable];
    struct sc_grant_entry *e = c->how == SC_OWNERSHIP_REVISED ? NULL : sc_map_remove(entries, c->of.name);
    if (c->of.securable == SC_SECURABLE_SCHEMA)
        remove_contents(g, c->of.name);
    if (c->how == SC_OWNERSHIP_MOVED) {
        sc_map_remove(entries, edit->new_name);
        return !e || sc_map_put(&g->shared.mem, entries, edit->new_name, e) ? NULL : sc_error_no_memory();
    }
    if (c->how == SC_OWNERSHIP_GONE)
        return NULL;
    SC_TRY_ALLOC(e = sc_grants_entry(g, c->of.securable, c->of.name));
    e->revision = SC_MAX(e->revision + 1, edit->now_us);
    e->owner = c->how == SC_OWNERSHIP_NEW ? edit->user : e->owner;
    return edit->groups.p ? sc_grants_set_groups(g, edit->user, edit->groups) : NULL;
}

static struct sc_error *follow_change(struct sc_run *x, const struct sc_ownership_change *c, const char *new_name) {
    struct edit edit = {c, sc_run_principal(x), x->env.groups, .now_us = x->env.now_us};
    struct sc_locker locker = x->txn.locker;
    const struct sc_grants *g;
    SC_TRY(sc_grants_read(x->s->env.grants, &x->r->hold, &g));
    if (c->how == SC_OWNERSHIP_GONE && c->of.securable != SC_SECURABLE_SCHEMA &&
        !sc_map_get(&g->entries[c->of.securable], c->of.name))
        return NULL;
    if (c->how == SC_OWNERSHIP_MOVED) {
        struct sc_name_parts parts;
        struct sc_permit to;
        SC_TRY(sc_name_split(x->a, sc_str_c(new_name), &parts));
        SC_TRY(sc_permit_of(x->a, SC_PRIVILEGE_MANAGE, SC_SECURABLE_TABLE, parts, &to));
        edit.new_name = to.name;
    }
    locker.cancel = NULL; /* the change has been made */
    return sc_grants_edit(x->s->env.grants, locker, follow, &edit);
}

void sc_run_follow_change(struct sc_run *x, const struct sc_ownership_change *change, const char *new_name) {
    char reason[SC_WARNING_MAX_BYTES / 2];
    struct sc_error *e = change->how && keeps_owners(x) ? follow_change(x, change, new_name) : NULL;
    if (!e)
        return;
    sc_error_message(e, reason, sizeof reason);
    sc_warn(x->env.warner, "The owner and the grants of " SC_STR_FMT " may be out of date. %s",
            SC_STR_ARG(change->of.name), reason);
    sc_error_free(e);
}
