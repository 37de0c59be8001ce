/* Tables and columns as the compiler sees them, for code that does not look into logical plans (logical.h). */
#ifndef SC_COMPILER_RELATION_H
#define SC_COMPILER_RELATION_H

#include "roles/common/expr/properties.h"
#include "roles/common/formats/format.h"
#include "roles/common/plan/query.h"
#include "roles/common/plan/specs.h"

struct sc_logical; /* logical.h */

struct sc_attr {
    uint32_t id;
    struct sc_str name;
    const struct sc_type *type;
    bool nullable;
    bool unnamed; /* its name was made of an expression's text: no name for a column of a view */
    const struct sc_field
        *declared; /* its comment and metadata are this field's, which may have no type; NULL: it has neither */
};

struct sc_fact_request; /* compile.h */
struct sc_provider;     /* tables/provider.h */
struct sc_table;        /* catalog/catalog.h */

struct sc_file_index;   /* cache/file_index.h */
struct sc_stream_input; /* tables/source.h */
struct sc_state_op;     /* plan/state/stateful.h */

/* Of a dataset that was pinned when it was filled: a split for each of its partitions that has rows. */
struct sc_pinned_splits {
    struct sc_split *splits;
    uint32_t n_splits;
    uint32_t n_partitions, n_numbered; /* as its Pin, and as its physical plan counted them */
};

/* The columns that a query has only where it names them (analyzer/relation/origin.h). */
struct sc_hidden_columns {
    const struct sc_type *origin_type; /* of the column _metadata; NULL: that of the relation's format */
    bool holds_origin;                 /* the last column is hidden, and says which files its rows came from */
    struct sc_schema metadata; /* computed by the provider. Where a query names one, all follow the relation's own */
    bool shows_metadata;       /* the relation's schema has them … */
    uint32_t first_metadata;   /* … from this ordinal on */
};

/* How the layers above the compiler get a relation's rows. The compiler only copies it, which `make tidy` checks. It is
 * not a pointer, because providers copy a relation and then change this part. Any member may be zero. */
struct sc_relation_backing {
    const struct sc_table *table;         /* whose files these are, for listing them again */
    const struct sc_provider *provider;   /* chooses the splits of each scan; NULL: all those of `files` */
    struct sc_str state;                  /* whatever it needs for that beyond the relation */
    const void *deferred;                 /* the provider's, if it lists the files only when a scan is planned */
    uint64_t hash;                        /* changes when those are known to have; it identifies a table's version */
    const struct sc_stream_input *stream; /* of a streaming source */
    struct sc_file_index *index;          /* has the files that a statement reads in place of `files` */
};

/* A table as the catalog knows it: made outside the compiler, immutable, shared between queries by reference. */
struct sc_relation {
    struct sc_str name; /* qualified, for messages */
    struct sc_str format;
    struct sc_option *options;
    uint32_t n_options;
    struct sc_schema schema; /* declared, or the files' own */
    const bool *in_folders;  /* a column: it stands in the names of directories (formats/folders.h). NULL: none does */
    const struct sc_str *comments; /* per column of the schema, as declared; NULL: none */
    uint64_t analyzed_rows;        /* as ANALYZE TABLE counted them, where the files are still the same; 0: unknown */
    const uint64_t *distinct;      /* per column, from there too; 0: unknown. NULL: none */
    uint32_t n_files;
    struct sc_file_facts *files; /* splits and statistics, in order of path */
    uint64_t deferred_bytes;     /* the size of files that are not listed yet; 0: unknown */
    bool is_versioned;           /* it is a version of a table with a log */
    /* How a plan that is kept asks for its newest version, if not by name; NULL: it keeps this one. */
    const struct sc_fact_request *latest;
    const struct sc_pinned_splits *pinned; /* may be NULL */
    struct sc_scan_hints hints;            /* for its scans */
    struct sc_hidden_columns hidden;
    struct sc_relation_backing backing;
};

/* Its files are not listed until a scan is planned: `files` is empty, and `analyzed_rows` an estimate. */
static inline bool sc_relation_is_deferred(const struct sc_relation *r) {
    return r->backing.deferred;
}

/* It has rows only in a micro-batch. */
static inline bool sc_relation_is_stream(const struct sc_relation *r) {
    return r->backing.stream;
}

#endif
