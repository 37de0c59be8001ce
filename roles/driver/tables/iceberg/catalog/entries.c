#include "entries.h"

#include "base/uuid.h"
#include "roles/common/storage/path.h"
#include "roles/common/value/text.h"
#include "roles/driver/metastore/objects.h"
#include "views.h"

#define LOAD_ATTEMPTS 20 /* a writer may remove the file that the pointer named a moment ago */

static const struct sc_iceberg_pointers *pointers_of(const struct sc_namespace *ns) {
    return sc_iceberg_kind_of(ns)->pointers;
}

struct sc_error *sc_iceberg_default_location(struct sc_run *x, const struct sc_namespace *ns, struct sc_str directory,
                                             struct sc_str name, struct sc_str *ret) {
    char id[SC_UUID_CHARS];
    SC_TRY_ALLOC(name.p);
    if (sc_str_ieqc(sc_iceberg_catalog_option(ns->catalog, "unique-table-location"), "true")) {
        SC_TRY(sc_uuid_new(id));
        name = sc_str_c(sc_arena_printf(x->a, SC_STR_FMT "-%.8s%.4s%.4s%.4s%s", SC_STR_ARG(name), id, id + 9, id + 14,
                                        id + 19, id + 24));
    }
    return name.p && (*ret = sc_path_join(x->a, directory, name)).p ? NULL : sc_error_no_memory();
}

/* ---- loading ---- */

/* A file's name begins with its number: 00012-UUID.metadata.json. */
static int64_t number_of(struct sc_str path) {
    const struct sc_str name = sc_path_base(path);
    const char *dash = name.n ? memchr(name.p, '-', name.n) : NULL;
    int64_t number;
    return dash && sc_parse_i64(sc_str_sub(name, 0, (size_t)(dash - name.p)), false, &number) && number < INT32_MAX
               ? number
               : 0;
}

struct sc_error *sc_iceberg_entry_load(struct sc_run *x, const struct sc_namespace *ns, const struct sc_table *t,
                                       struct sc_iceberg_version *v) {
    struct sc_error *e = NULL;
    for (int attempt = 1; attempt <= LOAD_ATTEMPTS; attempt++) {
        const struct sc_str missing = e ? v->path : SC_STR("");
        sc_error_free(e);
        SC_TRY(pointers_of(ns)->get(x, ns, t, &v->path));
        if (!v->path.p)
            return SC_ERR(ICEBERG_TABLE_NOT_FOUND, {"path", sc_table_name(x->a, t)});
        v->number = number_of(v->path);
        e = sc_iceberg_read_metadata(x, v, NULL);
        if (!e || e->cls != SC_E_PATH_NOT_FOUND || sc_str_eq(missing, v->path))
            break;
    }
    return e;
}

/* ---- moving ---- */

struct sc_str sc_iceberg_uuid_of(const struct sc_json_tree *document) {
    const struct sc_str of_view = sc_json_get_text(document, "view-uuid");
    return of_view.p ? of_view : sc_json_get_text(document, "table-uuid");
}

/* Of two writers with one base, only one can be an ancestor. A view has no log of its files, but a change to it may be
 * made twice. */
struct sc_error *sc_iceberg_inspect_move(void *move, enum sc_commit_outcome *ret) {
    const struct sc_iceberg_move *s = move;
    struct sc_iceberg_version now = {.storage = s->base->storage, .a = s->a};
    const struct sc_json_tree *document;
    SC_TRY(pointers_of(s->ns)->get(s->x, s->ns, s->table, &now.path));
    if (now.path.p ? sc_str_eq(now.path, s->path) || sc_str_eq(now.path, s->base->path) : !s->base->json.n)
        *ret = sc_str_eq(now.path, s->path) ? SC_COMMITTED : SC_NOT_COMMITTED;
    if (!now.path.p || *ret != SC_COMMIT_UNKNOWN) /* a table that is gone may have been renamed after the commit */
        return NULL;
    SC_TRY(sc_iceberg_entry_load(s->x, s->ns, s->table, &now));
    SC_TRY(sc_iceberg_outline(s->a, now.json, 0, &document));
    const bool is_ours = sc_str_eq(sc_iceberg_uuid_of(document), sc_iceberg_uuid_of(s->after.document));
    if (s->table->is_view)
        *ret = is_ours && !s->base->json.n ? SC_COMMITTED : SC_NOT_COMMITTED;
    else if (sc_iceberg_descends_from(document, sc_path_base(s->path), s->next.updated_ms))
        *ret = SC_COMMITTED;
    else if (s->base->json.n && sc_iceberg_descends_from(document, sc_path_base(s->base->path), -1))
        *ret = SC_NOT_COMMITTED;
    else
        *ret = sc_iceberg_find_commit(s->before.document, s->after.document, document);
    return NULL;
}

static struct sc_error *write_file(struct sc_iceberg_move *s) {
    const struct sc_storage *storage = s->base->storage;
    struct sc_arena *a = s->x->a;
    struct sc_str directory = sc_iceberg_property(&s->after, "write.metadata.path", "");
    char id[SC_UUID_CHARS];
    bool is_new;
    if (!directory.n)
        SC_TRY_ALLOC((directory = sc_path_join(a, s->after.location, SC_STR("metadata"))).p);
    SC_TRY(sc_run_locate(s->x, &directory));
    SC_TRY(sc_metastore_path(a, directory, &directory));
    SC_TRY(sc_uuid_new(id));
    s->path = sc_str_c(sc_arena_printf(a, "%s/%05" PRId64 "-%s%s" SC_ICEBERG_METADATA_SUFFIX, directory.p,
                                       s->base->json.n ? s->base->number + 1 : 0, id, s->next.is_gzipped ? ".gz" : ""));
    SC_TRY_ALLOC(s->path.p);
    SC_TRY(storage->make_dir(storage->self, directory));
    struct sc_error *e = storage->put_if_absent(storage->self, s->path, s->next.bytes, &is_new);
    if (!e || e->cls != SC_E_STORAGE_OUTCOME_UNKNOWN)
        return e;
    return sc_error_because(SC_ERR(STORAGE_FAILED, {"action", "write"}, {"path", s->path.p}, /* nothing points to it */
                                   {"reason", "the store did not answer"}),
                            e);
}

static struct sc_error *write_and_move(struct sc_iceberg_move *s, enum sc_commit_outcome *ret) {
    const struct sc_storage *storage = s->base->storage;
    SC_TRY(write_file(s));
    struct sc_error *e = pointers_of(s->ns)->move(s);
    *ret = s->outcome;
    if (s->outcome == SC_NOT_COMMITTED)
        sc_error_free(storage->remove(storage->self, s->path));
    for (size_t i = 0; s->outcome == SC_COMMITTED && i < s->next.obsolete.n; i++)
        sc_error_free(storage->remove(storage->self, s->next.obsolete.v[i]));
    return e;
}

struct sc_error *sc_iceberg_entry_swap(struct sc_run *x, const struct sc_namespace *ns, const struct sc_table *t,
                                       struct sc_iceberg_swap *swap) {
    struct sc_iceberg_move s = {x, ns, t, swap->base, swap->a, .after = *swap->next};
    SC_TRY(sc_iceberg_swap_base(swap, &s.before));
    SC_TRY(sc_iceberg_next_file(x, swap, &s.next));
    return write_and_move(&s, &swap->outcome);
}

struct sc_error *sc_iceberg_entry_swap_view(struct sc_run *x, const struct sc_namespace *ns,
                                            struct sc_iceberg_view_change *change) {
    struct sc_iceberg_move s = {x, ns, change->view, &change->base, change->base.a, change->before, change->after};
    SC_TRY(sc_json_tree_text(s.a, s.after.document, &s.next.bytes));
    return write_and_move(&s, &change->outcome);
}

struct sc_error *sc_iceberg_entry_register(struct sc_run *x, const struct sc_namespace *ns, const struct sc_table *t,
                                           struct sc_iceberg_version *v, struct sc_iceberg_metadata *ret) {
    struct sc_iceberg_version base = *v;
    SC_TRY(sc_iceberg_read_registered(x, v, ret));
    SC_TRY(sc_iceberg_kind_of(ns)->stage(x, ns, t, ret->location, SC_STR(""), &base)); /* for its checks */
    struct sc_iceberg_move s = {x, ns, t, &base, x->a, .after = *ret, .path = v->path};
    s.next.updated_ms = sc_json_get_integer(ret->document, "last-updated-ms", 0);
    struct sc_error *e = pointers_of(ns)->move(&s);
    x->txn.outcome = s.outcome;
    return e;
}
