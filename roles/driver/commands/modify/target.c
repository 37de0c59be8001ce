#include "modify.h"
#include "base/names/name.h"
#include "roles/common/formats/options/options.h"
#include "roles/common/plan/table_formats.h"
#include "roles/driver/tables/objects.h"

/* Is each column that of the child with the same position and name? */
static bool changes_no_column(const struct sc_logical *n) {
    const struct sc_logical *child = n->children[0];
    for (uint32_t i = 0; i < n->n_out && !n->exprs.pads_chars; i++)
        if (i == child->n_out || n->exprs.exprs[i]->kind != SC_X_COLUMN || n->exprs.exprs[i]->col != child->out[i].id ||
            !sc_name_eq(n->out[i].name, child->out[i].name))
            return false;
    return true;
}

/* NULL unless the plan is the newest version of a table with a log. */
static const struct sc_relation *table_behind(const struct sc_logical *plan) {
    while (plan->op == SC_L_PROJECT && changes_no_column(plan))
        plan = plan->children[0];
    return plan->op == SC_L_RELATION && plan->relation.rel->is_versioned && plan->relation.rel->latest
               ? plan->relation.rel
               : NULL;
}

/* The provider of the first table that the plan reads; NULL unless that has a log. */
static const struct sc_provider *format_behind(const struct sc_logical *plan) {
    while (plan->n_children)
        plan = plan->children[0];
    return plan->op == SC_L_RELATION && plan->relation.rel->is_versioned ? plan->relation.rel->backing.provider : NULL;
}

static struct sc_error *table_of(struct sc_arena *a, const struct sc_fact_request *path, const struct sc_table **ret) {
    struct sc_table *t = SC_NEW(a, struct sc_table);
    SC_TRY_ALLOC(*ret = t);
    *t =
        (struct sc_table){.external = true, .schema = path->parts[1], .name = path->parts[2], .format = path->parts[1]};
    for (uint32_t i = 0; i < path->n_options; i++)
        SC_TRY(sc_options_append(a, &t->options, &t->n_options, path->options[i].key, path->options[i].value));
    return sc_options_append(a, &t->options, &t->n_options, SC_STR("path"), t->name);
}

/* A DataFrame leads to a path. The name by which it was read counts only while it stands for that path. */
static const struct sc_table *by_name(const struct sc_modify *m, struct sc_str name, const struct sc_table *by_path) {
    struct sc_name_parts parts;
    const struct sc_table *t = NULL;
    struct sc_error *e = sc_name_split(m->a, name, &parts);
    if (!e && parts.n)
        e = sc_run_find(m->x, &(struct sc_ast_name){(uint32_t)parts.n, .parts = parts.v}, &t);
    const char *location = e || !t || t->is_view ? NULL : sc_object_of_table(m->x, t).location;
    const char *path = sc_object_of_table(m->x, by_path).location;
    sc_error_free(e);
    return location && path && !strcmp(location, path) ? t : by_path;
}

static struct sc_error *find_named(const struct sc_modify *m, struct sc_ast_name name, const struct sc_table **ret) {
    const struct sc_ast_query *with = m->s->with;
    if (name.identifier)
        SC_TRY(sc_analyze_name(m->a, &(struct sc_ast_statement){.text = m->x->text}, &m->s->target->table.name,
                               &m->x->env, &name));
    for (uint32_t i = 0; with && name.n == 1 && i < with->n_ctes; i++)
        if (sc_name_eq(with->ctes[i].alias.name, name.parts[0]))
            return sc_error_at(SC_ERR(MODIFY_TARGET, {"name", sc_modify_operation(m->s)}), name.at);
    return sc_run_find(m->x, &name, ret);
}

/* `view` may be NULL. */
static struct sc_error *refuse_view(const struct sc_modify *m, const struct sc_table *view) {
    const struct sc_provider *format = view ? format_behind(m->target) : NULL;
    if (format && !sc_table_format_has(sc_str_c(format->name), SC_TABLE_OWN_CLASSES))
        return SC_ERR(TABLE_OPERATION, {"tableName", sc_table_name(m->a, view)},
                      {"operation", SC_F("%s through this view; name the table itself", sc_modify_operation(m->s))});
    return SC_ERR(MODIFY_TARGET, {"name", sc_modify_operation(m->s)});
}

struct sc_error *sc_modify_find_target(struct sc_modify *m, const struct sc_table **ret) {
    *ret = NULL;
    if (m->s->target->kind == SC_R_TABLE)
        SC_TRY(find_named(m, m->s->target->table.name, ret));
    SC_TRY(sc_select_from(m->x, *m->s->target, (struct sc_ast_select){0}, &m->target));
    m->known_as = *ret;
    const struct sc_relation *behind = table_behind(m->target);
    if ((!*ret || ((*ret)->is_view && (*ret)->temporary)) && behind) {
        SC_TRY(table_of(m->a, behind->latest, ret));
        m->known_as = by_name(m, behind->name, *ret);
    }
    if (!*ret || ((*ret)->is_view && format_behind(m->target)))
        return refuse_view(m, *ret);
    SC_TRY_ALLOC(m->name = sc_table_name(m->a, *ret));
    return NULL;
}
