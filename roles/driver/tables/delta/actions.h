/* The actions that name data files: add, remove and cdc. For a visitor's calls; errors name its file and line. */
#ifndef SC_DELTA_ACTIONS_H
#define SC_DELTA_ACTIONS_H

#include "log.h"
#include "roles/driver/tables/snapshot/file_set.h"

/* Constants of a file with row tracking. */
#define SC_DELTA_BASE_ROW_ID "__delta_base_row_id"
#define SC_DELTA_DEFAULT_ROW_VERSION "__delta_default_row_commit_version"

/* Each data file of a snapshot is one of these. Other readers match a removal to it by spelling. */
struct sc_delta_file {
    struct sc_data_file file;
    const char *uri;
    const char *vector;                     /* its deletionVector as JSON; may be NULL */
    const char *clustering_provider, *tags; /* the latter as JSON; both NULL unless the file is clustered */
};

static inline const struct sc_delta_file *sc_delta_file_of(const struct sc_data_file *file) {
    return (const struct sc_delta_file *)file;
}

/* What identifies the logical file: its path and its deletion vector. In v->scratch. */
struct sc_error *sc_delta_file_key(struct sc_delta_visitor *v, const struct sc_json_tree *action, struct sc_str *ret);
struct sc_error *sc_delta_data_file_key(struct sc_arena *a, const struct sc_data_file *file, struct sc_str *ret);
/* All in `a`. The size of a removed file is 0 if the action lacks it. */
struct sc_error *sc_delta_data_file(struct sc_delta_visitor *v, const struct sc_json_tree *action, struct sc_arena *a,
                                    struct sc_data_file **ret);

/* For a new file of deletion vectors: its pathOrInlineDv and its path, NUL-terminated. */
struct sc_error *sc_delta_name_vector_file(struct sc_arena *a, struct sc_str root, struct sc_str *ret_name,
                                           struct sc_str *ret_path);

#endif
