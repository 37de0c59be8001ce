/* CREATE and ALTER TABLE in all kinds of catalogs: the format commits them through the pointer. */
#include "kinds.h"
#include "roles/driver/tables/define/define.h"

struct sc_error *sc_iceberg_create_table(struct sc_run *x, const struct sc_namespace *ns,
                                         const struct sc_ast_create *c) {
    const struct sc_str name = c->name.parts[c->name.n - 1];
    const struct sc_str format = c->stored_as.n ? c->stored_as : c->format;
    const struct sc_table *t, *old;
    SC_TRY(sc_namespace_table(x, ns, name, &t));
    if (format.n && !sc_str_ieq(format, t->format))
        return sc_error_at(SC_ERR(TABLE_OPERATION, {"tableName", sc_table_name(x->a, t)},
                                  {"operation", SC_F("the format " SC_STR_FMT "; its catalog has only " SC_STR_FMT,
                                                     SC_STR_ARG(format), SC_STR_ARG(t->format))}),
                           c->name.at);
    if (c->location.p && !c->location.n)
        return sc_error_at(SC_ERR(EMPTY_LOCATION, {"location", ""}), c->name.at);
    SC_TRY(sc_run_check_clauses(x, c, NULL, t));
    SC_TRY(ns->catalog->ops->find_table(x, ns, name, &old));
    if (old && !c->or_replace)
        return c->if_not_exists ? NULL : SC_ERR(TABLE_EXISTS, {"relationName", sc_table_name(x->a, old)});
    return !old && c->must_exist ? sc_run_not_found(x, &c->name) : sc_run_define(x, c, t, false);
}

struct sc_error *sc_iceberg_alter_table(struct sc_run *x, const struct sc_namespace *ns, const struct sc_table *t,
                                        const struct sc_ast_statement *s, const char *operation) {
    (void)ns;
    (void)operation;
    return sc_run_alter_in_format(x, &s->alter, t);
}
