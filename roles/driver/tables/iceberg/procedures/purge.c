/* DROP TABLE … PURGE. A renamed table may share its directory with a newer one, so only what it reaches is removed. */
#include "garbage.h"
#include "procedures.h"
#include "roles/common/storage/path.h"

static struct sc_error *list_metadata_files(const struct sc_iceberg_table *t, struct sc_texts *ret) {
    struct sc_str current;
    SC_TRY(sc_iceberg_resolve(t, t->a, t->version.path, &current)); /* a server's is as it has sent it */
    SC_JSON_EACH(entry, t->metadata.document, "metadata-log") {
        struct sc_str path = sc_json_get_text(entry, "metadata-file");
        if (!path.n)
            continue;
        SC_TRY(sc_iceberg_resolve(t, t->a, path, &path));
        if (sc_str_eq(sc_path_parent(path), sc_path_parent(current))) /* not one that it was copied from */
            SC_TRY_ALLOC(sc_vec_push(t->a, ret, path));
    }
    return sc_vec_push(t->a, ret, current) ? NULL : sc_error_no_memory();
}

struct sc_error *sc_iceberg_purge(struct sc_run *x, const struct sc_table *table) {
    struct sc_iceberg_reached reached = {0};
    struct sc_texts metadata_files = {0};
    struct sc_iceberg_table t;
    struct sc_namespace ns;
    SC_TRY(sc_run_namespace_of(x, table, &ns));
    SC_TRY(sc_iceberg_table_open(x, table, &t));
    SC_TRY(sc_iceberg_check_collectable(&t, "purge"));
    SC_TRY(sc_iceberg_reach(&t, &reached));
    SC_TRY(list_metadata_files(&t, &metadata_files));
    SC_TRY(ns.catalog->ops->drop_table(x, &ns, table, false));
    for (size_t i = 0; i < SC_REACHED_KINDS; i++)
        SC_TRY(sc_iceberg_delete_files(&t, reached.paths[i]));
    return sc_iceberg_delete_files(&t, metadata_files);
}
