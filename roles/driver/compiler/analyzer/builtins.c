#include "roles/driver/compiler/builtins.h"

#include "functions/functions.h"
#include "relation/graph.h"
#include "relation/relation.h"
#include "versions.h"

bool sc_is_builtin_function(struct sc_str name) {
    return sc_an_is_builtin(name) || sc_an_is_rewritten(name) || sc_an_gives_table(name) ||
           sc_an_names_time_window(name) || sc_an_is_graph_table(name) || sc_an_is_table_changes(name);
}
