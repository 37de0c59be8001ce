/* Private to the directory. */
#ifndef SC_ICEBERG_SCAN_PRIVATE_H
#define SC_ICEBERG_SCAN_PRIVATE_H

#include "roles/driver/compiler/optimizer/optimizer.h"
#include "scan.h"

/* The format_state of a relation's file set. Unless there are manifests, the set has the tasks. */
struct sc_iceberg_source {
    struct sc_iceberg_table table; /* of the statement that opened it, which may have ended */
    const struct sc_iceberg_schema *schema;
    struct sc_iceberg_manifests manifests;
    const struct sc_json_tree *names; /* the name mapping; may be NULL */
    struct sc_option *options;
    uint32_t n_options;
};

static inline const struct sc_file_set *sc_iceberg_set_of(const struct sc_relation *r) {
    return r->backing.deferred;
}

/* ---- relation.c ---- */

/* The source of r, for the statement x. */
struct sc_error *sc_iceberg_source_of(struct sc_run *x, const struct sc_relation *r, struct sc_iceberg_source **ret);
/* Makes r, which has its columns, a relation of these files. The set needs only its files, mapping and footers. */
struct sc_error *sc_iceberg_open_set(const struct sc_iceberg_source *source, struct sc_file_set set,
                                     struct sc_relation *r);

/* ---- prune.c ---- */

/* The tasks that the request's filters leave. */
struct sc_error *sc_iceberg_prune(const struct sc_iceberg_source *source, const struct sc_scan_request *request,
                                  struct sc_data_files *ret);
sc_statistics_reader sc_iceberg_task_statistics;

/* ---- builder.c ---- */

/* A scan of tasks with one format, to which columns are added. In its functions NULL is lack of memory or `error`, and
 * may be passed on. */
struct sc_iceberg_builder {
    const struct sc_iceberg_source *source;
    struct sc_opt *opt;
    struct sc_data_files tasks; /* its own list */
    const struct sc_file_facts **footers;
    struct sc_relation relation;
    SC_VEC(struct sc_field) fields; /* of the relation, as the next two */
    SC_VEC(bool) is_constant;
    SC_VEC(struct sc_column_mapping) mappings;
    SC_VEC(struct sc_attr) out; /* of the scan, as the next */
    SC_VEC(uint32_t) columns;
    struct sc_error *error;
};

/* With the columns of `like`, none of which is scanned yet. */
struct sc_error *sc_iceberg_builder_init(const struct sc_iceberg_source *source, const struct sc_relation *like,
                                         struct sc_opt *opt, struct sc_data_files tasks,
                                         struct sc_iceberg_builder *ret);
const struct sc_expr *sc_iceberg_scan_column(struct sc_iceberg_builder *b, uint32_t ordinal, struct sc_attr like);
/* A field of any schema, which may lie below structs. */
const struct sc_expr *sc_iceberg_scan_field(struct sc_iceberg_builder *b, const struct sc_iceberg_field *f);
/* A constant whose text a function gives for each task; .p NULL: null. */
typedef struct sc_error *sc_iceberg_text_of(struct sc_arena *a, const struct sc_iceberg_task *task, const void *arg,
                                            struct sc_str *ret);
const struct sc_expr *sc_iceberg_scan_constant(struct sc_iceberg_builder *b, const struct sc_type *type,
                                               sc_iceberg_text_of *text_of, const void *arg);
/* A BIGINT: the member of each task's entry at this offset. */
const struct sc_expr *sc_iceberg_scan_number(struct sc_iceberg_builder *b, size_t offset);
const struct sc_expr *sc_iceberg_scan_position(struct sc_iceberg_builder *b);
/* The node with its splits. The request's filters name the first columns that were scanned. */
struct sc_error *sc_iceberg_builder_finish(struct sc_iceberg_builder *b, struct sc_scan_request request,
                                           const struct sc_logical **ret);

/* ---- hidden.c ---- */

bool sc_iceberg_is_computed(struct sc_str extra_column);
const struct sc_expr *sc_iceberg_compute(struct sc_iceberg_builder *b, struct sc_str name, const struct sc_type *type);

/* ---- equality.c ---- */

struct sc_iceberg_anti_joins {
    SC_VEC(const struct sc_logical *) deletes;
    struct sc_exprs conditions;
};

/* The anti-joins that take the rows of equality deletes from b's scan, which gets the columns that they need. */
struct sc_error *sc_iceberg_plan_equalities(struct sc_iceberg_builder *b, struct sc_iceberg_anti_joins *ret);

#endif
