/* CONVERT TO, OPTIMIZE, REORG, RESTORE, VACUUM and GENERATE. They are Delta's statements, and have its errors. */
#include "roles/common/storage/glob.h"
#include "roles/driver/commands/shared.h"
#include "roles/driver/compiler/parser/clauses.h"

struct sc_error *sc_run_convert(struct sc_run *x, const struct sc_ast_create *c) {
    struct sc_table source, entry;
    struct sc_str location;
    SC_TRY(sc_run_find_source(x, &c->name, &source));
    if (sc_str_ieq(source.format, c->format))
        return sc_table_format_of(x->s, c->format)->describe(x, &source, &entry);
    SC_TRY(sc_run_require_catalog(x, &source, SC_CATALOG_ALTERS, "CONVERT"));
    if (source.temporary || !sc_format_has(source.format, SC_FORMAT_TABLE_DATA))
        return SC_ERR(DELTA_CONVERT_FORMAT,
                      {"name", SC_F(SC_STR_FMT, SC_STR_ARG(sc_str_sub(x->text, c->name.at.start, c->name.at.stop)))});
    if (sc_glob_has(source.path))
        return SC_ERR(INVALID_ARGUMENT, {"what", "CONVERT"}, {"reason", "it takes one directory, and no pattern"});
    SC_TRY(sc_run_make_entry(x, &source, &entry));
    entry.format = c->format;
    entry.path = source.path;
    SC_TRY(sc_run_location(x, source.path, &location));
    if (source.external)
        SC_TRY(sc_run_point_at(x, &entry, location));
    return sc_run_change(x, (struct sc_table_change){SC_CHANGE_CONVERT, &entry, c, .source = &source,
                                                     .enters_catalog = source.name.n > 0});
}

struct sc_error *sc_run_maintain(struct sc_run *x, const struct sc_ast_maintenance *m) {
    const char *operation = sc_maintenance_word(m);
    const struct sc_table *t;
    SC_TRY(sc_run_find(x, &m->name, &t));
    if (t->is_view || t->temporary)
        return sc_error_at(SC_ERR(NOT_A_TABLE, {"viewName", sc_table_name(x->a, t)}, {"operation", operation}),
                           m->name.at);
    if (!sc_table_format_of(x->s, t->format)) {
        const struct sc_param params[] = {{"path", sc_table_name(x->a, t)}, {"name", operation}};
        const enum sc_error_class cls = m->action == SC_MAINTAIN_RESTORE ? SC_E_DELTA_TABLE_ONLY
                                        : m->action == SC_MAINTAIN_PURGE ? SC_E_DELTA_NOT_A_TABLE
                                                                         : SC_E_DELTA_ONLY_OPERATION;
        return sc_error_at(sc_error_new(cls, params, SC_COUNTOF(params)), m->name.at);
    }
    return sc_run_change(x, (struct sc_table_change){SC_CHANGE_MAINTAIN, t, .maintenance = m});
}
