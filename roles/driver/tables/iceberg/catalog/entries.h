/* Catalogs whose entry for a table or view is the path of its metadata file. sparkc writes the file, and then moves
 * that pointer. Threading and memory are those of tables/provider.h. */
#ifndef SC_ICEBERG_ENTRIES_H
#define SC_ICEBERG_ENTRIES_H

#include "kinds.h"
#include "metadata_file.h"
#include "roles/driver/tables/iceberg/metadata/metadata.h"

struct sc_iceberg_move {
    struct sc_run *x;
    const struct sc_namespace *ns;
    const struct sc_table *table;          /* or view */
    const struct sc_iceberg_version *base; /* without `json` for a new entry */
    struct sc_arena *a;                    /* the attempt's */
    /* A new entry has no `before`. Those of a view have only a document, location, schema and properties. */
    struct sc_iceberg_metadata before, after;
    struct sc_iceberg_next_file next;
    struct sc_str path; /* of that */
    enum sc_commit_outcome outcome;
    const void *connection; /* the catalog's own */
};

struct sc_iceberg_pointers {
    /* As to be opened, and NUL-terminated. .p is NULL if there is no such table or, with t->is_view, view. */
    struct sc_error *(*get)(struct sc_run *x, const struct sc_namespace *ns, const struct sc_table *t,
                            struct sc_str *ret);
    /* The atomic step from m->base to m->path. If it has neither committed nor failed, another writer was first. */
    struct sc_error *(*move)(struct sc_iceberg_move *m);
};

/* For sc_commit_doubt, with the move: whether the pointer names its file or a successor. */
struct sc_error *sc_iceberg_inspect_move(void *move, enum sc_commit_outcome *ret);
struct sc_str sc_iceberg_uuid_of(const struct sc_json_tree *document); /* of a table or view */
/* The location of a new table or view that was given none: `name` in `directory`, with a suffix if the catalog has
 * unique-table-location. */
struct sc_error *sc_iceberg_default_location(struct sc_run *x, const struct sc_namespace *ns, struct sc_str directory,
                                             struct sc_str name, struct sc_str *ret);

/* Those of sc_iceberg_catalog_kind. */
struct sc_error *sc_iceberg_entry_load(struct sc_run *x, const struct sc_namespace *ns, const struct sc_table *t,
                                       struct sc_iceberg_version *v);
struct sc_error *sc_iceberg_entry_swap(struct sc_run *x, const struct sc_namespace *ns, const struct sc_table *t,
                                       struct sc_iceberg_swap *swap);
struct sc_error *sc_iceberg_entry_register(struct sc_run *x, const struct sc_namespace *ns, const struct sc_table *t,
                                           struct sc_iceberg_version *v, struct sc_iceberg_metadata *ret);
struct sc_error *sc_iceberg_entry_swap_view(struct sc_run *x, const struct sc_namespace *ns,
                                            struct sc_iceberg_view_change *change);

#define SC_ICEBERG_ENTRY_METHODS(its_pointers)                                                                 \
    .load = sc_iceberg_entry_load, .swap = sc_iceberg_entry_swap, .register_table = sc_iceberg_entry_register, \
    .swap_view = sc_iceberg_entry_swap_view, .pointers = &(its_pointers)

#endif
