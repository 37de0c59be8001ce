/* A table's metadata file: the JSON document, and an index of what it says. Both lie in the arena given, and belong to
 * one thread. Damage is ICEBERG_METADATA; what is too new is ICEBERG_UNSUPPORTED.
 * https://iceberg.apache.org/spec/#table-metadata */
#ifndef SC_ICEBERG_METADATA_H
#define SC_ICEBERG_METADATA_H

#include "roles/common/value/transform.h"
#include "schema.h"

#define SC_ICEBERG_VERSION_MAX 3
#define SC_ICEBERG_NONE INT64_MIN /* a number that is absent */
#define SC_ICEBERG_MAIN "main"
#define SC_ICEBERG_NAME_MAPPING "schema.name-mapping.default"
#define SC_ICEBERG_FIRST_PARTITION_ID 1000

struct sc_iceberg_partition_field {
    int32_t id;
    struct sc_str name; /* NUL-terminated */
    struct sc_transform transform;
    const struct sc_iceberg_field *source; /* in the newest schema that has it; NULL if none has */
    /* Of its values as manifests have them: BINARY for a UUID, and microseconds as BIGINT for a time. */
    const struct sc_type *type;
    bool is_of_uuid, is_of_time; /* it is the identity of such a column */
    bool is_retyped;             /* REPLACE TABLE changed its type, so some manifests may have values of another */
};

struct sc_iceberg_spec {
    int32_t id;
    const struct sc_json_tree *json;
    SC_VEC(struct sc_iceberg_partition_field) fields;
    bool is_partitioned; /* some transform is not void */
    bool is_retyped;     /* some field is */
};

struct sc_iceberg_snapshot {
    int64_t id, parent_id, sequence, time_ms, schema_id; /* the parent and the schema may be SC_ICEBERG_NONE */
    struct sc_str operation;                             /* may be empty */
    const struct sc_json_tree *json, *summary;           /* the latter may be NULL */
};

struct sc_iceberg_metadata {
    const char *path, *name; /* of the file and the table, for errors */
    /* With the members of version 2, also where version 1 may omit them. Index it again after a change. */
    struct sc_json_tree *document;
    int version;
    struct sc_str location;
    SC_VEC(const struct sc_iceberg_schema *) schemas;
    SC_VEC(const struct sc_iceberg_spec *) specs;
    SC_VEC(const struct sc_iceberg_snapshot *) snapshots;
    struct sc_map snapshots_by_id;
    const struct sc_iceberg_schema *schema; /* the current one, and likewise: */
    const struct sc_iceberg_spec *spec;
    const struct sc_json_tree *sort_order; /* may be NULL */
    const struct sc_json_tree *properties;
    int64_t typing_schema_id; /* which gives retyped partition fields their types; SC_ICEBERG_NONE without any */
};

/* `path` and `name` are borrowed. */
struct sc_error *sc_iceberg_metadata_parse(struct sc_arena *a, const char *path, const char *name, struct sc_str text,
                                           struct sc_iceberg_metadata *ret);
/* The same for a parsed text, which it takes over; NULL if that was not JSON. */
struct sc_error *sc_iceberg_metadata_of(struct sc_arena *a, const char *path, const char *name,
                                        const struct sc_json_tree *tree, struct sc_iceberg_metadata *ret);
/* Parses a text without the snapshots' summaries, which are most of a long history. The metadata is `depth` objects
 * below the text's root. */
struct sc_error *sc_iceberg_outline(struct sc_arena *a, struct sc_str text, uint32_t depth,
                                    const struct sc_json_tree **ret);
struct sc_error *sc_iceberg_metadata_index(struct sc_arena *a, struct sc_iceberg_metadata *m);
/* Makes the document as it is to be stored: version 1 repeats its current schema and spec. */
struct sc_error *sc_iceberg_metadata_finish(struct sc_arena *a, struct sc_iceberg_metadata *m);
/* Gives retyped partition fields the types that they have in `schema`. Copies of *m are not affected. */
struct sc_error *sc_iceberg_type_specs(struct sc_arena *a, struct sc_iceberg_metadata *m,
                                       const struct sc_iceberg_schema *schema);
/* The spec's field at `position` as it is in `schema`, which may be NULL; as it is now if that lacks its source. */
struct sc_iceberg_partition_field sc_iceberg_partition_field_in(const struct sc_iceberg_spec *spec, size_t position,
                                                                const struct sc_iceberg_schema *schema);
/* Are the values of one also values of the other, as they are after a promotion? */
bool sc_iceberg_partition_fits(const struct sc_iceberg_partition_field *from,
                               const struct sc_iceberg_partition_field *to);

/* Each is NULL if there is none. */
const struct sc_iceberg_schema *sc_iceberg_schema_by_id(const struct sc_iceberg_metadata *m, int64_t id);
const struct sc_iceberg_spec *sc_iceberg_spec_by_id(const struct sc_iceberg_metadata *m, int64_t id);
const struct sc_iceberg_snapshot *sc_iceberg_snapshot_by_id(const struct sc_iceberg_metadata *m, int64_t id);
const struct sc_json_tree *sc_iceberg_ref(const struct sc_iceberg_metadata *m, struct sc_str name);
const struct sc_iceberg_snapshot *sc_iceberg_head(const struct sc_iceberg_metadata *m, struct sc_str ref);
/* In the current schema, or else the newest that has it. */
const struct sc_iceberg_field *sc_iceberg_any_field(const struct sc_iceberg_metadata *m, int64_t id);

/* Parents form no cycle. */
static inline const struct sc_iceberg_snapshot *sc_iceberg_parent(const struct sc_iceberg_metadata *m,
                                                                  const struct sc_iceberg_snapshot *s) {
    return sc_iceberg_snapshot_by_id(m, s->parent_id);
}

static inline struct sc_str sc_iceberg_property(const struct sc_iceberg_metadata *m, const char *key,
                                                const char *otherwise) {
    const struct sc_str value = sc_json_get_text(m->properties, key);
    return value.p ? value : sc_str_c(otherwise);
}

static inline bool sc_iceberg_is_on(const struct sc_iceberg_metadata *m, const char *key, bool otherwise) {
    return sc_str_ieqc(sc_iceberg_property(m, key, otherwise ? "true" : "false"), "true");
}

/* ---- update.c: each changes the document, and indexes it again ---- */

/* Makes s, which is finished, the current schema under the ID of an equal one or a new ID. It keeps last-column-id and
 * the name mapping up to date. */
struct sc_error *sc_iceberg_set_schema(struct sc_arena *a, struct sc_iceberg_metadata *m, struct sc_iceberg_schema *s);
/* Likewise for the default partition spec and the default sort order. `fields` is their JSON array, and is freed. */
struct sc_error *sc_iceberg_set_spec(struct sc_arena *a, struct sc_iceberg_metadata *m, struct sc_buf *fields);
struct sc_error *sc_iceberg_set_sort_order(struct sc_arena *a, struct sc_iceberg_metadata *m, struct sc_buf *fields);
/* Gives a table without a name mapping that of its current schema, by which files without field IDs are read. */
struct sc_error *sc_iceberg_ensure_name_mapping(struct sc_arena *a, struct sc_iceberg_metadata *m);
/* Points a ref, which keeps its kind and retention or else is a new branch, at a snapshot. For the main branch it also
 * sets the current snapshot and extends the snapshot log. */
struct sc_error *sc_iceberg_set_head(struct sc_arena *a, struct sc_iceberg_metadata *m, struct sc_str ref,
                                     int64_t snapshot_id, int64_t now_ms);
/* Only upward. */
struct sc_error *sc_iceberg_set_version(struct sc_arena *a, struct sc_iceberg_metadata *m, int64_t version);

#endif
