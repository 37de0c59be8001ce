/* A set of data files that a table's log lists, as a relation. Sets are immutable once opened, and lie in the
 * statement's arena; its hold must keep the files. Threading and errors are those of tables/provider.h. */
#ifndef SC_SNAPSHOT_FILE_SET_H
#define SC_SNAPSHOT_FILE_SET_H

#include "roles/common/formats/snapshot/entry.h"
#include "roles/common/formats/snapshot/mapping.h"
#include "roles/driver/tables/provider.h"

struct sc_data_file {
    struct sc_str path; /* absolute, and NUL-terminated */
    uint64_t size;      /* bytes */
    int64_t mtime_us;
    int64_t rows;                                        /* with the deleted ones; negative: unknown */
    const struct sc_deletion_vector *deleted, *selected; /* as in sc_file_entry; may be NULL */
    struct sc_option *constants; /* the values of partition columns, by physical name; a missing one is null */
    uint32_t n_constants;
    struct sc_str statistics;                           /* in the table format's own encoding */
    const struct sc_position_deletes *position_deletes; /* may be NULL */
};

int64_t sc_data_file_live_rows(const struct sc_data_file *file); /* negative: unknown */

struct sc_statistics_column { /* a column, or a field below structs */
    const struct sc_statistics_column *parent;
    struct sc_str physical_name;
    const struct sc_type *type;
};

/* .p NULL: null, as is the empty text in any type but strings and binaries. */
struct sc_str sc_data_file_constant(const struct sc_data_file *file, const struct sc_statistics_column *column);

struct sc_file_set;

/* The log's statistics of n columns, in `a`; `ret` is zeroed before. Bounds must hold for the undeleted rows. `nulls`
 * matters only if it is 0 or the file's rows. */
typedef struct sc_error *sc_statistics_reader(struct sc_arena *a, const struct sc_file_set *set,
                                              const struct sc_data_file *file,
                                              const struct sc_statistics_column *const *columns, uint32_t n,
                                              struct sc_col_stats *ret);

struct sc_file_set {
    const struct sc_data_file *const *files;
    uint32_t n_files;
    const struct sc_column_mapping *mapping; /* may be NULL */
    sc_statistics_reader *read_statistics;
    const void *format_state;
    struct sc_str format;                 /* of all its files: Parquet, which is the default, ORC or Avro */
    const struct sc_file_facts **footers; /* private: by file, where one was read; may be NULL */
};

struct sc_zone;
/* Drops the files of a set that is not yet open whose constant has another value (.p NULL: null). */
struct sc_error *sc_file_set_keep_partition(struct sc_arena *a, struct sc_file_set *set,
                                            const struct sc_statistics_column *column, struct sc_str value,
                                            const struct sc_zone *zone);

/* Completes r, of which the caller has set name, schema, in_folders, and backing's provider and hash. The options are
 * for the format and for storage. r->backing.deferred becomes the set. */
struct sc_error *sc_file_set_open(struct sc_run *x, const struct sc_file_set *set, struct sc_str root,
                                  struct sc_option *options, uint32_t n_options, struct sc_relation *r);

struct sc_data_files { /* as SC_VEC */
    const struct sc_data_file **v;
    size_t n, cap;
};

/* The files of the request's set that its filters leave. */
struct sc_error *sc_file_set_skip(struct sc_run *x, const struct sc_scan_request *request, struct sc_data_files *ret);
/* Is it a set of the table at `root`? */
bool sc_file_set_is_at(const struct sc_relation *r, struct sc_str root);
/* For an analyzed plan that reads the table at `root`: could its filters leave rows of these files (overlap.c)? */
struct sc_error *sc_file_set_would_read(struct sc_run *x, const struct sc_logical *plan, struct sc_str root,
                                        struct sc_data_files files, bool *ret);

/* The provider's methods for such relations. */
struct sc_error *sc_file_set_estimate(struct sc_run *x, const struct sc_scan_request *request,
                                      const struct sc_relation **ret);
struct sc_error *sc_file_set_scan(struct sc_run *x, const struct sc_scan_request *request, struct sc_scan_reply *reply);
struct sc_error *sc_file_set_list(struct sc_run *x, struct sc_hold *hold, const struct sc_relation *r,
                                  const struct sc_relation **ret);

#endif
