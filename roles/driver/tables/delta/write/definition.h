/* A transaction's columns, layout, properties and features. It follows transaction.h. */
#ifndef SC_WRITE_DEFINITION_H
#define SC_WRITE_DEFINITION_H

#include "transaction.h"

/* Properties. */
#define SC_DELTA_CONSTRAINTS "delta.constraints."
#define SC_DELTA_MAPPING_MODE "delta.columnMapping.mode"
#define SC_DELTA_MAX_COLUMN_ID "delta.columnMapping.maxColumnId"
#define SC_DELTA_MANIFESTS "delta.compatibility.symlinkFormatManifest.enabled"
#define SC_DELTA_PROTECTED_BEFORE "delta.requireCheckpointProtectionBeforeVersion"
#define SC_DELTA_TYPE_CHANGES "delta.typeChanges" /* in the metadata of a field */
#define SC_DELTA_STATISTICS_COLUMNS "delta.dataSkippingStatsColumns"
#define SC_DELTA_ROW_ID_COLUMN "delta.rowTracking.materializedRowIdColumnName"
#define SC_DELTA_ROW_VERSION_COLUMN "delta.rowTracking.materializedRowCommitVersionColumnName"
#define SC_DELTA_STAMPED_SINCE(what) "delta.inCommitTimestampEnablement" what

/* ---- definition.c ---- */

/* Takes that of a version, of this table or another. Features are only added. */
struct sc_error *sc_delta_load_definition(struct sc_delta_transaction *t, const struct sc_delta_snapshot *from);
/* Before files are read or written, and after further changes. If t->is_redefined, it completes and checks the
 * definition, adds the features that it needs, and sets t->metadata. */
struct sc_error *sc_delta_finish_definition(struct sc_delta_transaction *t);
/* UNRESOLVED_COLUMN if there is none. A name without parts is the row. */
struct sc_error *sc_delta_require_column(const struct sc_delta_transaction *t, const struct sc_ast_name *name,
                                         struct sc_delta_column **ret);
bool sc_delta_is_mapped(const struct sc_delta_transaction *t);
/* The object of the action. */
struct sc_error *sc_delta_metadata_json(const struct sc_delta_transaction *t, struct sc_str *ret);

/* ---- protocol.c ---- */

struct sc_error *sc_delta_load_features(struct sc_delta_transaction *t, const struct sc_delta_metadata *from);
uint32_t sc_delta_feature_named(struct sc_str name); /* 0: writers cannot have it */
uint32_t sc_delta_implied_features(int64_t reader_version, int64_t writer_version);
struct sc_error *sc_delta_add_required_features(struct sc_delta_transaction *t, struct sc_delta_columns all);
/* With the lowest versions that have exactly t->features. */
struct sc_error *sc_delta_protocol_json(const struct sc_delta_transaction *t, struct sc_str *ret);

/* ---- properties.c ---- */

/* As a user wrote them. Those that stand for features or for the comment act, and are not kept. */
struct sc_error *sc_delta_set_properties(struct sc_delta_transaction *t, const struct sc_option *v, size_t n);
struct sc_error *sc_delta_unset_property(struct sc_delta_transaction *t, struct sc_str key);
struct sc_str sc_delta_key_after(struct sc_str key, const char *prefix); /* in any case; .p NULL: it begins otherwise */
bool sc_delta_is_property(struct sc_str key);                            /* one of Delta's own */
/* Refuses those that give a writer duties which this one cannot fulfil. */
struct sc_error *sc_delta_check_duties(const struct sc_delta_transaction *t);
/* Negative if the property is invalid. */
int64_t sc_delta_period_ms(const struct sc_delta_transaction *t, const char *property, const char *otherwise);
/* When the period of that property began. INT64_MIN if it is invalid, or is missing without a default. */
int64_t sc_delta_retained_since_ms(const struct sc_delta_transaction *t, const char *property, const char *otherwise);

/* ---- validation.c ---- */

bool sc_delta_needs_mapping(struct sc_str name); /* a column's */
struct sc_error *sc_delta_validate(struct sc_delta_transaction *t, struct sc_delta_columns all);

/* ---- create.c ---- */

/* Starts a new definition, without columns: with the session's default properties and those of the change. */
struct sc_error *sc_delta_start_definition(struct sc_delta_transaction *t);
/* Replaces the columns, and takes their layout from the change. */
struct sc_error *sc_delta_set_columns(struct sc_delta_transaction *t, struct sc_delta_column *row);
/* Names the operation after the change, with the definition as its parameters. */
struct sc_error *sc_delta_describe_creation(struct sc_delta_transaction *t);
struct sc_error *sc_delta_declare_column(struct sc_delta_transaction *t, struct sc_delta_column *parent,
                                         const struct sc_ast_column *from, struct sc_delta_column **ret);
struct sc_error *sc_delta_set_default(struct sc_delta_transaction *t, struct sc_delta_column *c, sc_sql value);
/* The columns that the change names for them. */
struct sc_error *sc_delta_find_partition(struct sc_delta_transaction *t, struct sc_delta_columns *ret);
struct sc_error *sc_delta_find_clustering(struct sc_delta_transaction *t, const struct sc_ast_name *names, uint32_t n,
                                          struct sc_delta_columns *ret);

/* ---- import.c ---- */

/* Takes the definition of the change's source. */
struct sc_error *sc_delta_define_like(struct sc_delta_transaction *t);

/* ---- evolution.c ---- */

struct sc_delta_matching {
    bool casts;                  /* other types are converted */
    bool matches_fields_by_name; /* nested ones; else by position */
    bool evolves;                /* the table may get new columns and wider types */
};

/* Sets the `source` of the table's columns, to those of `rows` with the same names, and that of their fields. */
struct sc_error *sc_delta_match(struct sc_delta_transaction *t, struct sc_delta_column *rows,
                                struct sc_delta_matching how);
bool sc_delta_may_widen(const struct sc_delta_transaction *t, const struct sc_type *from, const struct sc_type *to);
/* Of a column without children. A widening is recorded. */
struct sc_error *sc_delta_change_type(struct sc_delta_transaction *t, struct sc_delta_column *c,
                                      const struct sc_type *type);

#endif
