/* Once the feature is dropped, a VACUUM that lacks it would delete the vectors that older versions need. It keeps a
 * file that has a tombstone of its own. */
#include "downgrade.h"
#include "roles/driver/tables/delta/write/files.h"

struct tombstones {
    struct sc_delta_visitor visitor;
    struct sc_arena *a;
    int64_t since_ms;
    struct sc_map vectors, removed; /* sets of paths */
};

static struct sc_error *visit(struct sc_delta_visitor *v, const struct sc_json_tree *action) {
    struct tombstones *all = SC_CONTAINER_OF(v, struct tombstones, visitor);
    struct sc_data_file *file;
    if (!sc_str_eqc(action->key, "remove") ||
        sc_json_get_integer(action, "deletionTimestamp", INT64_MAX) <= all->since_ms)
        return NULL;
    SC_TRY(sc_delta_data_file(v, action, v->scratch, &file));
    const bool has_file = file->deleted && !file->deleted->is_inline;
    return sc_map_put(all->a, has_file ? &all->vectors : &all->removed, has_file ? file->deleted->location : file->path,
                      all)
               ? NULL
               : sc_error_no_memory();
}

static struct sc_error *read_log(struct sc_delta_log *log, int64_t version, struct tombstones *to) {
    const struct sc_delta_commit *commits;
    SC_TRY(sc_delta_log_list(log, 0));
    size_t n = log->checkpoints.n;
    while (n && log->checkpoints.v[n - 1].version > version)
        n--;
    const int64_t first = n ? log->checkpoints.v[n - 1].version + 1 : 0;
    SC_TRY(sc_delta_commit_range(log, first, version, &commits));
    SC_TRY(sc_delta_read_commits(&to->visitor, commits, (size_t)(version + 1 - first)));
    return n ? sc_delta_read_checkpoint(&to->visitor, &log->checkpoints.v[n - 1]) : NULL;
}

struct sc_error *sc_delta_add_vector_tombstones(struct sc_delta_transaction *t) {
    struct tombstones all = {{visit, .log = &t->table.log, .copies_files = true},
                             t->a,
                             sc_delta_retained_since_ms(t, "delta.deletedFileRetentionDuration", "7 days")};
    SC_TRY(read_log(&t->table.log, t->snapshot->version, &all));
    for (uint32_t i = 0; i < all.vectors.n; i++) {
        const struct sc_str path = all.vectors.entries[i].key;
        struct sc_delta_file *file;
        if (sc_map_get(&all.removed, path))
            continue;
        SC_TRY(sc_delta_new_file(t, (struct sc_data_file){path}, &file));
        SC_TRY_ALLOC(sc_vec_push(t->a, &t->removed_vectors, sc_str_c(file->uri)));
    }
    t->operation = t->removed_vectors.n ? "Deletion Vector Tombstones" : NULL;
    t->only_rearranges = true;
    return NULL;
}
