/* A statement's use of an Iceberg table: its metadata, the snapshot that is meant, and the files of snapshots.
 * Threading and memory are those of tables/provider.h. */
#ifndef SC_ICEBERG_TABLE_H
#define SC_ICEBERG_TABLE_H

#include "catalog/pointer.h"
#include "manifest/manifest.h"

struct sc_iceberg_table {
    struct sc_run *x;
    struct sc_arena *a;
    const struct sc_table *table;
    const char *name; /* for messages */
    struct sc_iceberg_version version;
    struct sc_iceberg_metadata metadata;
    struct sc_str root; /* the metadata's location, as to be opened; NUL-terminated */
    /* Of a table that came with a copied or moved warehouse: that location. `root` is then the directory in which it
     * lies, and stands for the location in all paths. Else empty. */
    struct sc_str former_root;
};

/* "Cannot OPERATION the Iceberg table …: REASON." */
#define SC_ICEBERG_ERR(t, operation, reason) \
    SC_ERR(ICEBERG_OPERATION, {"operation", (operation)}, {"tableName", (t)->name}, {"reason", (reason)})
#define SC_ICEBERG_LACKS(t, feature) SC_ERR(ICEBERG_UNSUPPORTED, {"tableName", (t)->name}, {"feature", (feature)})

static inline int64_t sc_iceberg_now_ms(const struct sc_iceberg_table *t) {
    return sc_when(t->x->s->env.clock).of_day / 1000;
}

/* ---- table.c ---- */

/* Loads the current metadata. After ICEBERG_TABLE_NOT_FOUND, *ret has its members up to the name. */
struct sc_error *sc_iceberg_table_open(struct sc_run *x, const struct sc_table *t, struct sc_iceberg_table *ret);
/* Loads it again, into `a`. Only the metadata and the version's text lie there. */
struct sc_error *sc_iceberg_table_load(struct sc_iceberg_table *t, struct sc_arena *a);
/* Is the metadata file in a directory directly below the root? */
struct sc_error *sc_iceberg_is_in_place(const struct sc_iceberg_table *t, bool *ret);
/* A path that metadata names, as to be opened; NUL-terminated, in `a`. */
struct sc_error *sc_iceberg_resolve(const struct sc_iceberg_table *t, struct sc_arena *a, struct sc_str written,
                                    struct sc_str *ret);
/* The value of a reader's or writer's option, which is case-insensitive; .p NULL: it is not given. */
struct sc_str sc_iceberg_option(const struct sc_iceberg_table *t, const char *key);

struct sc_iceberg_point {                       /* in a table's history */
    const struct sc_iceberg_snapshot *snapshot; /* NULL: the table is empty */
    const struct sc_iceberg_schema *schema;
    bool is_fixed; /* it does not follow a branch */
};

/* What the selector, time travel, the options and spark.wap.branch choose. */
struct sc_error *sc_iceberg_choose_point(const struct sc_iceberg_table *t, struct sc_iceberg_point *ret);
/* The main branch's snapshot at that time; NULL if it had none. */
const struct sc_iceberg_snapshot *sc_iceberg_snapshot_at(const struct sc_iceberg_metadata *m, int64_t time_ms);
/* Does the selector name a version, as opposed to a metadata table? Also true if it is empty. */
bool sc_iceberg_selects_rows(struct sc_str selector);

/* ---- files.c: manifests are cached between statements, and the statement's hold keeps those that it got ---- */

/* The whole file at a resolved path, in `a`. */
struct sc_error *sc_iceberg_read_file(const struct sc_iceberg_table *t, struct sc_arena *a, struct sc_str path,
                                      struct sc_str *ret);
/* None if the snapshot is NULL. */
struct sc_error *sc_iceberg_manifests_of(const struct sc_iceberg_table *t, const struct sc_iceberg_snapshot *snapshot,
                                         struct sc_iceberg_manifests *ret);
/* With the deleted ones. The list must not be changed. An error if the partition values have other types than the
 * metadata gives them, as after REPLACE TABLE. */
struct sc_error *sc_iceberg_entries_of(const struct sc_iceberg_table *t, const struct sc_iceberg_manifest *manifest,
                                       struct sc_iceberg_entries *ret);
/* The same, but such values are null. */
struct sc_error *sc_iceberg_any_entries_of(const struct sc_iceberg_table *t, const struct sc_iceberg_manifest *manifest,
                                           struct sc_iceberg_entries *ret);

/* The functions above read one file at a time. These two fetch at once the remote ones that those are about to need. */
struct sc_error *sc_iceberg_fetch_manifests(const struct sc_iceberg_table *t, struct sc_iceberg_manifests manifests);
typedef bool sc_iceberg_manifest_test(const void *arg, const struct sc_iceberg_snapshot *s,
                                      const struct sc_iceberg_manifest *m);
/* Their lists, and the manifests that pass the test; none if that is NULL. */
struct sc_error *sc_iceberg_fetch_snapshots(const struct sc_iceberg_table *t,
                                            const struct sc_iceberg_snapshot *const *snapshots, size_t n,
                                            sc_iceberg_manifest_test *test, const void *arg);

struct sc_iceberg_files {
    struct sc_iceberg_entries data, deletes;
};

/* The live files of these manifests. */
struct sc_error *sc_iceberg_files_of(const struct sc_iceberg_table *t, struct sc_iceberg_manifests manifests,
                                     struct sc_iceberg_files *ret);
struct sc_error *sc_iceberg_live_files(const struct sc_iceberg_table *t, const struct sc_iceberg_snapshot *snapshot,
                                       struct sc_iceberg_files *ret);

#endif
