#include "sharing.h"

#include "run.h"
#include "variables.h"

bool sc_session_can_yield(const struct sc_session *s) {
    return !s->exclusive;
}

static struct sc_error *copy_settings(const struct sc_conf *from, struct sc_conf *to) {
    for (uint32_t i = 0; i < from->values.n; i++) {
        const struct sc_map_entry *entry = &from->values.entries[i];
        if (entry->value)
            SC_TRY(sc_conf_set(to, entry->key, sc_str_c(entry->value), "the cloned session"));
    }
    return NULL;
}

static struct sc_error *copy_resources(const struct sc_resources *from, struct sc_resources *to) {
    for (size_t kind = 0; kind < SC_COUNTOF(from->paths); kind++) {
        for (size_t i = 0; i < from->paths[kind].n; i++) {
            struct sc_str path = sc_arena_str(&to->mem, from->paths[kind].v[i]);
            SC_TRY_ALLOC(path.p);
            SC_TRY_ALLOC(sc_vec_push(&to->mem, &to->paths[kind], path));
        }
    }
    return NULL;
}

static struct sc_error *copy_variables(const struct sc_var_scope *from, struct sc_session *to) {
    struct sc_arena scratch = {0};
    struct sc_run x = {.s = to, .a = &scratch};
    struct sc_error *e = NULL;
    for (uint32_t i = 0; !e && i < from->n; i++) {
        const struct sc_var *v = &from->v[i].v;
        e = sc_var_add(&x, &to->variables, v->name, v->type, &v->value, NULL, from->v[i].default_text);
    }
    sc_arena_free(&scratch);
    return e;
}

struct sc_error *sc_session_copy_state(const struct sc_session *from, struct sc_session *to) {
    char *schema = strndup(from->schema.p, from->schema.n);
    SC_TRY_ALLOC(schema);
    free((char *)(uintptr_t)to->schema.p);
    to->schema.p = schema;
    to->schema.n = from->schema.n;
    to->has_chosen_catalog = from->has_chosen_catalog;
    if (from->path)
        SC_TRY_ALLOC(to->path = strdup(from->path));
    for (uint32_t i = 0; i < from->temporary.n; i++)
        SC_TRY(sc_table_set_put(&to->temporary, from->temporary.v[i], true, false));
    for (uint32_t i = 0; i < from->path_options.n; i++)
        SC_TRY(sc_table_set_put(&to->path_options, from->path_options.v[i], true, false));
    for (uint32_t i = 0; i < from->functions.n; i++)
        SC_TRY(sc_function_set_put(&to->functions, &from->functions.v[i]->routine, true));
    for (uint32_t i = 0; i < from->python_sources.n; i++)
        SC_TRY(sc_hold_add(&to->python_sources, sc_shared_ref(from->python_sources.v[i])));
    SC_TRY(copy_settings(&from->conf, &to->conf));
    SC_TRY(copy_resources(&from->resources, &to->resources));
    return copy_variables(&from->variables, to);
}
