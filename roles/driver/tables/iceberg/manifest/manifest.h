/* Manifest lists and manifests: the Avro files that say which files a snapshot has. What is read lies in the arena
 * given, and borrows nothing from the file's bytes. Damage is ICEBERG_METADATA. Numbers that are absent are
 * SC_ICEBERG_NONE, and strings have .p NULL. Any thread. https://iceberg.apache.org/spec/#manifests */
#ifndef SC_ICEBERG_MANIFEST_H
#define SC_ICEBERG_MANIFEST_H

#include "roles/driver/tables/iceberg/metadata/metadata.h"
#include "roles/driver/tables/snapshot/file_set.h"

enum sc_iceberg_content { SC_ICEBERG_DATA, SC_ICEBERG_POSITION_DELETES, SC_ICEBERG_EQUALITY_DELETES };
enum sc_iceberg_status { SC_ICEBERG_EXISTING, SC_ICEBERG_ADDED, SC_ICEBERG_DELETED };

/* Reserved field IDs. */
#define SC_ICEBERG_DELETE_PATH_ID 2147483546
#define SC_ICEBERG_DELETE_POSITION_ID 2147483545
#define SC_ICEBERG_ROW_ID_ID 2147483540
#define SC_ICEBERG_LAST_UPDATED_ID 2147483539

struct sc_iceberg_summary {              /* of one partition field in a manifest */
    int64_t contains_null, contains_nan; /* 0 or 1 */
    struct sc_str lower, upper;          /* single values */
};

struct sc_iceberg_summaries { /* as SC_VEC */
    struct sc_iceberg_summary *v;
    size_t n, cap;
};

struct sc_iceberg_manifest { /* a row of a manifest list */
    struct sc_str path, key_metadata;
    int64_t length, spec_id, content; /* content 1: delete files of either kind */
    int64_t sequence, min_sequence, snapshot_id, first_row_id;
    int64_t files[3], rows[3]; /* by enum sc_iceberg_status */
    struct sc_iceberg_summaries summaries;
    bool has_other_types; /* not stored: some partition values do not have their fields' types, and are read as null */
};

struct sc_iceberg_manifests { /* as SC_VEC */
    struct sc_iceberg_manifest *v;
    size_t n, cap;
};

/* A row of a manifest. Its maps and lists stay as Avro encodes them: read them with an sc_iceberg_cursor. */
struct sc_iceberg_entry {
    struct sc_data_file file; /* first; it has the size, the rows and, once the entry is loaded for a table, the path */
    int64_t status, snapshot_id, sequence, file_sequence, first_row_id; /* with what they inherit */
    int64_t content, spec_id, sort_order_id, content_offset, content_size;
    struct sc_str path, format, referenced_path, key_metadata; /* as written */
    /* By field of the spec. Integers and decimals are extended to i128, so that they have every promoted type. */
    const struct sc_value *partition;
    struct sc_str column_sizes, value_counts, null_counts, nan_counts; /* from field IDs to numbers */
    struct sc_str lower_bounds, upper_bounds;                          /* from field IDs to single values */
    struct sc_str split_offsets, equality_ids;                         /* lists of numbers */
};

struct sc_iceberg_entries { /* as SC_VEC */
    const struct sc_iceberg_entry **v;
    size_t n, cap;
};

/* ---- read.c ---- */

/* Appends the rows of the file with these bytes. */
struct sc_error *sc_iceberg_list_read(struct sc_arena *a, const char *path, struct sc_str bytes,
                                      struct sc_iceberg_manifests *to);
/* Likewise; deleted entries too. A manifest that no list names has a spec_id of SC_ICEBERG_NONE, which is then set.
 * It sets `has_other_types`. */
struct sc_error *sc_iceberg_manifest_read(struct sc_arena *a, const struct sc_iceberg_metadata *m,
                                          struct sc_iceberg_manifest *manifest, struct sc_str bytes,
                                          struct sc_iceberg_entries *to);

/* ---- entry.c ---- */

struct sc_iceberg_entry sc_iceberg_new_entry(void); /* ADDED, and without any other value */

struct sc_iceberg_cursor {
    struct sc_reader r;
    int64_t left; /* items of the block */
};

static inline struct sc_iceberg_cursor sc_iceberg_cursor(struct sc_str encoded) {
    return (struct sc_iceberg_cursor){sc_reader(encoded.p, encoded.n)};
}

/* Each is false at the end. */
bool sc_iceberg_next_number(struct sc_iceberg_cursor *c, int64_t *ret);
bool sc_iceberg_next_count(struct sc_iceberg_cursor *c, int64_t *ret_id, int64_t *ret);
bool sc_iceberg_next_bound(struct sc_iceberg_cursor *c, int64_t *ret_id, struct sc_str *ret);

int64_t sc_iceberg_count_of(struct sc_str counts, int64_t id);
struct sc_str sc_iceberg_bound_of(struct sc_str bounds, int64_t id);

/* The one data file that a position delete file or deletion vector names; .p NULL if it may name several. */
struct sc_str sc_iceberg_referenced_path(const struct sc_iceberg_entry *e);

static inline bool sc_iceberg_is_vector(const struct sc_iceberg_entry *e) {
    return e->content == SC_ICEBERG_POSITION_DELETES && sc_str_ieqc(e->format, "puffin");
}

/* Appends bytes that are equal for the files of one partition of one spec. */
void sc_iceberg_put_partition_key(struct sc_buf *b, const struct sc_iceberg_spec *spec, const struct sc_value *values);
/* Appends bytes that tell an entry from all other live ones. */
void sc_iceberg_put_entry_key(struct sc_buf *b, const struct sc_iceberg_entry *e);

/* ---- write.c ---- */

/* A manifest of entries with the content and the spec of *manifest, whose counts, summaries, min_sequence and length
 * are set. ADDED entries without a sequence number inherit it. */
struct sc_error *sc_iceberg_manifest_write(struct sc_arena *a, const struct sc_iceberg_metadata *m,
                                           struct sc_iceberg_entries entries, struct sc_iceberg_manifest *manifest,
                                           struct sc_str *ret);
struct sc_error *sc_iceberg_list_write(struct sc_arena *a, const struct sc_iceberg_metadata *m,
                                       const struct sc_iceberg_snapshot *snapshot,
                                       struct sc_iceberg_manifests manifests, struct sc_str *ret);

#endif
