/* CREATE and ALTER TABLE in all kinds of catalogs: the format commits them through the pointer. */
#include "kinds.h"
#include "roles/driver/tables/define/define.h"

/* USING parquet chooses the format of the data files, unless a property does. */
static struct sc_error *with_file_format(struct sc_arena *a, struct sc_str word, const struct sc_ast_create **c) {
    struct sc_ast_create *copy = SC_NEW(a, struct sc_ast_create);
    struct sc_option *properties = SC_NEW_N(a, struct sc_option, (size_t)(*c)->n_properties + 1);
    if (!copy || !properties || !(word = sc_arena_lower(a, word)).p)
        return sc_error_no_memory();
    *copy = **c;
    properties[0] = (struct sc_option){SC_STR("write.format.default"), word};
    for (uint32_t i = 0; i < copy->n_properties; i++)
        properties[i + 1] = copy->properties[i];
    copy->properties = properties;
    copy->n_properties++;
    *c = copy;
    return NULL;
}

struct sc_error *sc_iceberg_create_table(struct sc_run *x, const struct sc_namespace *ns,
                                         const struct sc_ast_create *c) {
    const struct sc_str name = c->name.parts[c->name.n - 1];
    const struct sc_str word = c->stored_as.n ? c->stored_as : c->format;
    const struct sc_table *t, *old;
    SC_TRY(sc_namespace_table(x, ns, name, &t));
    const bool names_files = sc_str_ieqc(word, "parquet") || sc_str_ieqc(word, "orc") || sc_str_ieqc(word, "avro");
    if (names_files)
        SC_TRY(with_file_format(x->a, word, &c));
    else if (word.n && !sc_str_ieq(word, t->format))
        return sc_error_at(SC_ERR(TABLE_OPERATION, {"tableName", sc_table_name(x->a, t)},
                                  {"operation", SC_F("the format " SC_STR_FMT "; its catalog has only " SC_STR_FMT,
                                                     SC_STR_ARG(word), SC_STR_ARG(t->format))}),
                           c->name.at);
    if (c->location.p && !c->location.n)
        return sc_error_at(SC_ERR(EMPTY_LOCATION, {"location", ""}), c->name.at);
    SC_TRY(sc_run_check_clauses(x, c, NULL, t));
    SC_TRY(ns->catalog->ops->find_table(x, ns, name, &old));
    if (old && !c->or_replace)
        return c->if_not_exists ? NULL : SC_ERR(TABLE_EXISTS, {"relationName", sc_table_name(x->a, old)});
    if (old && old->is_view)
        return SC_ERR(NOT_A_TABLE, {"viewName", sc_table_name(x->a, old)}, {"operation", "REPLACE TABLE"});
    return !old && c->must_exist ? sc_run_not_found(x, &c->name) : sc_run_define(x, c, t, false);
}

struct sc_error *sc_iceberg_alter_table(struct sc_run *x, const struct sc_namespace *ns, const struct sc_table *t,
                                        const struct sc_ast_statement *s, const char *operation) {
    (void)ns;
    (void)operation;
    return sc_run_alter_in_format(x, &s->alter, t);
}
