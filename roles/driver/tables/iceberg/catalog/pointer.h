/* The pointer to an Iceberg table's current metadata file, which its catalog keeps and swaps atomically. A table
 * outside an Iceberg catalog is a directory with numbered metadata files, or one such file, which cannot be changed.
 * Threading and memory are those of tables/provider.h. */
#ifndef SC_ICEBERG_POINTER_H
#define SC_ICEBERG_POINTER_H

#include "roles/common/plan/table_formats.h"
#include "roles/driver/tables/provider.h"

struct sc_iceberg_metadata;
struct sc_json_tree;

struct sc_iceberg_version {
    struct sc_str path;     /* of the metadata file; NUL-terminated */
    struct sc_str json;     /* its text, decompressed */
    struct sc_str selector; /* the table's, or that of the path; may be empty */
    struct sc_str staged;   /* of a table that does not exist yet: the catalog's own draft; may be empty */
    int64_t number;         /* the catalog's own */
    /* For the table's files: t's options, and the catalog's settings and vended credentials as file system keys. */
    struct sc_option *options;
    uint32_t n_options;
    const struct sc_storage *storage; /* with those */
    bool forbids_s3_deletes;          /* the catalog's s3.delete-enabled is false */
    struct sc_arena *a;               /* for `json`, which can be large */
};

static inline bool sc_iceberg_may_delete(const struct sc_iceberg_version *v, struct sc_str path) {
    return !v->forbids_s3_deletes || !sc_str_starts(path, SC_STR("s3"));
}

/* ICEBERG_TABLE_NOT_FOUND if there is none. The text is not parsed. */
struct sc_error *sc_iceberg_load(struct sc_run *x, struct sc_arena *a, const struct sc_table *t,
                                 struct sc_iceberg_version *ret);

/* For a table that does not exist yet: `json` is empty, and `path` is the table's location. That is `wanted`
 * (LOCATION), unless it is empty or the catalog refuses it. `metadata` is a draft without a location, for catalogs that
 * need one. It is empty if no file is written before the swap, and then the catalog may choose another location. */
struct sc_error *sc_iceberg_stage(struct sc_run *x, const struct sc_table *t, struct sc_str wanted,
                                  struct sc_str metadata, struct sc_iceberg_version *ret);

struct sc_iceberg_swap {
    struct sc_arena *a;                    /* for all that does not outlast the attempt */
    const struct sc_iceberg_version *base; /* from one of the two functions above */
    struct sc_iceberg_metadata *next;      /* what is put into its document lies in the statement's arena */
    enum sc_commit_outcome outcome;        /* SC_NOT_COMMITTED at first */
};

/* The atomic step: makes `next` the version after `base`. If it has neither committed nor failed, another writer was
 * first. It maintains "metadata-log" and removes old metadata files, as the table's properties say. */
struct sc_error *sc_iceberg_swap(struct sc_run *x, const struct sc_table *t, struct sc_iceberg_swap *swap);

/* Makes t, which does not exist, a name of the table that has this metadata file. */
struct sc_error *sc_iceberg_register(struct sc_run *x, const struct sc_table *t, struct sc_str file,
                                     struct sc_iceberg_metadata *ret);

/* The catalog's table-default.* or table-override.*, without the prefix: properties that a new or replaced table gets
 * unless its statement has them, or in any case. A table by path has none. */
struct sc_error *sc_iceberg_catalog_properties(struct sc_run *x, const struct sc_table *t, bool overrides,
                                               struct sc_option **ret, uint32_t *ret_n);

#endif
