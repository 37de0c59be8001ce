#include "overlap.h"

#include "base/remote.h"
#include "roles/common/serde/forms.h"
#include "roles/common/storage/path.h"
#include "source.h"

static bool is_listed(const struct sc_table *t, struct sc_str directory) {
    struct sc_str below;
    if (!sc_path_is_within(directory, t->path, &below) || sc_option_find(t->options, t->n_options, "pathGlobFilter"))
        return false;
    if (below.n && !sc_option_is_on(t->options, t->n_options, "recursiveFileLookup"))
        return false;
    while (below.n && !sc_name_is_hidden(sc_path_base(below), true))
        below = sc_path_parent(below);
    return !below.n;
}

struct sc_error *sc_file_sources_check_apart(struct sc_arena *a, const struct sc_logical *plan, struct sc_str directory,
                                             const char *role) {
    struct sc_stream_inputs inputs = {0};
    SC_TRY(sc_stream_find_inputs(a, plan, &inputs));
    for (size_t i = 0; i < inputs.n; i++) {
        const struct sc_file_input *files = inputs.v[i]->details;
        if (inputs.v[i]->kind->open == sc_file_source_open && is_listed(&files->table, directory))
            return SC_ERR(INVALID_ARGUMENT,
                          {"what", SC_F("Cannot keep the query's %s in " SC_STR_FMT, role, SC_STR_ARG(directory))},
                          {"reason", "the query would read it as input; choose a directory outside its sources"});
    }
    return NULL;
}
