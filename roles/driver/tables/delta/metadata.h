/* What a version's protocol and metaData actions say. Immutable once parsed. */
#ifndef SC_DELTA_METADATA_H
#define SC_DELTA_METADATA_H

#include "log.h"
#include "roles/common/formats/snapshot/mapping.h"

struct sc_delta_action {             /* a copy of one */
    const struct sc_json_tree *tree; /* NULL: there is none */
    const char *path;                /* of the file that has it */
};

struct sc_delta_metadata {
    struct sc_delta_action protocol, action;
    /* The rest is derived from those. */
    int64_t reader_version, writer_version;
    SC_VEC(struct sc_str) features;        /* listed or implied; sorted */
    const struct sc_json_tree *properties; /* may be NULL */
    struct sc_schema schema;               /* without Delta's own field metadata */
    struct sc_column_mapping columns;      /* the identity unless is_mapped */
    bool is_mapped;
    bool is_widened; /* files and statistics may have narrower types than the schema */
    uint32_t n_partition;
    uint32_t *partition; /* ordinals of columns */
};

struct sc_error *sc_delta_keep_action(const struct sc_delta_visitor *v, const struct sc_json_tree *action,
                                      struct sc_arena *a, struct sc_delta_action *ret);
/* Derives the rest from the two actions, in `a`. Refuses a protocol that this reader does not implement. */
struct sc_error *sc_delta_metadata_parse(struct sc_arena *a, const struct sc_delta_log *log,
                                         struct sc_delta_metadata *m);
struct sc_error *sc_delta_parse_schema(struct sc_arena *a, struct sc_delta_metadata *m); /* its last step (schema.c) */

bool sc_delta_has_feature(const struct sc_delta_metadata *m, const char *name);
bool sc_delta_is_enabled(const struct sc_delta_metadata *m, const char *property);

#endif
