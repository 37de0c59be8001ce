#include "roles/driver/catalog/path_options.h"
#include "roles/common/formats/options/options.h"

static const struct sc_table *find(const struct sc_table_set *set, struct sc_str path) {
    for (uint32_t i = 0; set && i < set->n; i++)
        if (sc_str_eq(set->v[i]->path, path))
            return set->v[i];
    return NULL;
}

/* Entries are numbered, since a set tells its names apart without regard to case. */
struct sc_error *sc_path_options_put(struct sc_arena *scratch, struct sc_table_set *set, struct sc_str path,
                                     struct sc_option *options, uint32_t n) {
    const struct sc_table *old = find(set, path);
    const struct sc_str name =
        old ? sc_arena_str(scratch, old->name) : sc_str_c(sc_arena_printf(scratch, "%u", set->n));
    SC_TRY_ALLOC(name.p);
    const struct sc_table entry = {.name = name, .path = path, .options = options, .n_options = n};
    return sc_table_set_put(set, &entry, true, false);
}

struct sc_error *sc_path_options_add(struct sc_arena *a, const struct sc_table_set *set, struct sc_str path,
                                     struct sc_table *t) {
    const struct sc_table *entry = find(set, path);
    for (uint32_t i = 0; entry && i < entry->n_options; i++) {
        const struct sc_str key = sc_arena_str(a, entry->options[i].key);
        const struct sc_str value = sc_arena_str(a, entry->options[i].value);
        SC_TRY_ALLOC(key.p && value.p ? t : NULL);
        SC_TRY(sc_options_append(a, &t->options, &t->n_options, key, value));
    }
    return NULL;
}
