/* What a version's protocol and metaData actions say. Immutable once parsed. */
#ifndef SC_DELTA_METADATA_H
#define SC_DELTA_METADATA_H

#include "log.h"
#include "roles/common/formats/snapshot/mapping.h"

/* The greatest versions, which list their features. */
#define SC_DELTA_READER_VERSION 3
#define SC_DELTA_WRITER_VERSION 7

enum sc_delta_feature_id {
#define SC_FEATURE(id, ...) SC_DELTA_FEATURE_##id,
#include "features.def"
#undef SC_FEATURE
    SC_DELTA_FEATURES
};

struct sc_delta_feature {
    const char *name;
    enum { SC_DELTA_FOR_WRITERS, SC_DELTA_FOR_ALL, SC_DELTA_FOR_CATALOG } scope;
    int reader_version, writer_version;
};
extern const struct sc_delta_feature sc_delta_features[SC_DELTA_FEATURES];

static inline bool sc_delta_versions_imply(int64_t reader, int64_t writer, const struct sc_delta_feature *f) {
    return f->writer_version && f->reader_version <= reader && f->writer_version <= writer &&
           writer < SC_DELTA_WRITER_VERSION;
}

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
