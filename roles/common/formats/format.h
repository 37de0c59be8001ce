/* File formats: one table row each (formats.def), one reader interface for scans and schema inference, one writer interface.
 * Both get at bytes through base/storage.h only. A reader or writer belongs to one thread; a sc_file_cache is shared by all. */
#ifndef SC_FORMATS_FORMAT_H
#define SC_FORMATS_FORMAT_H

#include "base/buf.h"
#include "base/storage.h"
#include "base/warn.h"
#include "roles/common/plan/scan.h"

struct sc_prefetch; /* base/remote.h */

/* Keeps files open and what was parsed of their footers, between the splits of a scan and between statements. A file that
 * changed (size or time) is read anew. Any thread; free it after the last reader is closed. */
struct sc_file_cache;
struct sc_error *sc_file_cache_new(uint32_t max_files, struct sc_file_cache **ret);
void sc_file_cache_forget(struct sc_file_cache *c, struct sc_str directory); /* the files below it */
/* The same, but a local file is open only while it is in use: for a cache that is larger than a process's share of descriptors, or
 * outlives the files. */
struct sc_error *sc_footer_cache_new(uint32_t max_files, struct sc_file_cache **ret);
void sc_file_cache_free(struct sc_file_cache *c); /* NULL is fine */

struct sc_col_stats {
    bool has_minmax, has_nulls;
    struct sc_value min, max;  /* of the column's type; strings may be cut: still bounds */
    uint64_t nulls;
    uint64_t distinct;         /* estimate from dictionaries; 0: unknown */
};

/* What a join or the first rows of an order will look for, known only while the query runs. Rows that it drops cannot matter: a
 * reader may leave them out, and does when that spares work. Any thread. */
struct sc_row_filter {
    uint32_t col; /* of the scan's output */
    /* Writes those of the rows sel[0 … n) of v (NULL: rows 0 … n-1) that may matter to out, ascending; returns their number. */
    uint32_t (*pick)(const struct sc_row_filter *f, const struct sc_vec *v, const uint32_t *sel, uint32_t n, uint32_t *out);
    /* The rest may be NULL. */
    bool (*is_idle)(const struct sc_row_filter *f); /* as yet every row would pass */
    /* May one of so many rows of which this is known matter? */
    bool (*may_pass)(const struct sc_row_filter *f, const struct sc_col_stats *s, uint64_t rows);
    /* The integers that pass, into `out` when they are at most `most`, else UINT32_MAX: for those that many of them are looked up one by one. */
    uint32_t (*values)(const struct sc_row_filter *f, int64_t *out, uint32_t most);
    /* So many rows of which this is known are in the table; told before they are read. */
    void (*learn)(const struct sc_row_filter *f, const struct sc_col_stats *s, uint64_t rows);
    bool is_costly; /* picking takes about half as long as what it spares a row */
};

struct sc_reader_env {
    const struct sc_storage *storage;
    struct sc_file_cache *files; /* NULL: every call of inspect and open reads the footer again */
    const struct sc_cancel *cancel;
    const char *time_zone;  /* session's zone */
    bool schema_known;      /* inspect need not tell the schema: the table's columns are declared */
    bool footer_only;       /* inspect need not estimate distinct values, which takes more requests */
    uint32_t batch_rows;    /* 0: SC_BATCH_ROWS */
    const bool *used;       /* per column of the scan: does anyone look at it after the filters? Others may come out null. NULL: all */
    const struct sc_row_filter *const *row_filters; /* for open */
    uint32_t n_row_filters;
    int64_t *row_numbers;   /* parquet: where to say of a batch's rows which of their file each is; room for SC_BATCH_ROWS_MAX. NULL: nobody asks */
    const struct sc_warner *warner; /* on the driver, where files are inspected; else NULL */
    _Atomic uint64_t *bytes_read;   /* grows with every sc_reader_env_read; may be NULL */
    bool tests_in_turn;             /* as in sc_eval_env, for the scan's filters */
    struct sc_detected detected;    /* for inspect, which has no scan with hints */
};

static inline struct sc_error *sc_reader_env_read(const struct sc_reader_env *env, struct sc_file *f, uint64_t off, void *to, size_t n) {
    if (env->bytes_read) atomic_fetch_add_explicit(env->bytes_read, n, memory_order_relaxed);
    return env->storage->read(env->storage->self, f, off, to, n, env->cancel);
}

/* What planning learns from a file without reading rows. In the arena given. */
struct sc_key_bounds {
    int64_t min, max;
};

struct sc_sorted_column { /* of integers without nulls, which ascend from one row group to the next */
    uint32_t column;
    struct sc_key_bounds *splits; /* for each split of the file */
};

struct sc_file_facts {
    struct sc_schema schema;
    uint64_t rows;             /* 0 with !rows_known */
    bool rows_known;
    uint32_t n_splits;
    struct sc_split *splits;   /* in file order */
    struct sc_col_stats *stats; /* per column, over the file; NULL: none */
    uint64_t *col_bytes;       /* uncompressed size per column; NULL: unknown */
    int64_t *ids;              /* per column, which outlast its name, or SC_NO_ID; NULL: none has one */
    struct sc_sorted_column *sorted; /* of a file with several row groups */
    uint32_t n_sorted;
};

/* The first member of every format's reader. The env given to open, and all it names, must outlive the reader. */
struct sc_scan_reader {
    const struct sc_format *format;
};

/* ---- writing: one file at a time; what becomes of the file (commit, abort, its name and folder) is the caller's business ---- */

struct sc_writer_env {
    const struct sc_storage *storage;
    const struct sc_cancel *cancel;
    const char *time_zone;    /* session's zone */
    uint64_t memory_bytes;    /* most that may wait in memory before it goes to the sink; 0: the format's own measure */
    struct sc_buf *statistics; /* `finish` appends those of a table's data file (snapshot/data_file.h); may be NULL */
    struct sc_writer_hints hints;
};

/* What a file holds that was finished. */
struct sc_written {
    uint64_t rows, bytes;
};

/* The first member of every format's writer. The env and schema given to create, and all they name, must outlive the writer. */
struct sc_file_writer {
    const struct sc_format *format;
};

/* What the driver and the executors may ask of a format, in place of its name. */
enum sc_format_flag {
    SC_FORMAT_COLUMNAR = 1 << 0,        /* a scan costs only the columns and nested fields that it reads */
    SC_FORMAT_STATISTICS = 1 << 1,      /* inspect gives exact row counts, bounds and estimates of distinct values */
    SC_FORMAT_ROW_INDEX = 1 << 2,       /* its reader fills in sc_reader_env.row_numbers */
    SC_FORMAT_SELF_DESCRIBING = 1 << 3, /* each file states its schema, and so cannot be empty */
    SC_FORMAT_SPARK_SCHEMA = 1 << 4,    /* its writer stores sc_writer_hints.declared_schema */
    SC_FORMAT_PARTIAL_RECORDS = 1 << 5, /* it can skip nested fields, as far as its parse mode allows */
    SC_FORMAT_POSITIONAL = 1 << 6,      /* its reader needs sc_scan_hints.width */
    SC_FORMAT_DEFAULTS = 1 << 7,        /* Spark lets its tables have DEFAULT values */
    SC_FORMAT_CONVERTS_HIVE = 1 << 8,   /* Spark writes its Hive tables as data source tables, without Hive's rules */
    SC_FORMAT_LINES = 1 << 9,           /* its only column is `value STRING` */
    SC_FORMAT_WHOLE_FILES = 1 << 10,    /* a row is a file */
    SC_FORMAT_GENERATED = 1 << 11,      /* internal: it has splits but no files */
    SC_FORMAT_TABLE_DATA = 1 << 12,     /* a table format can take over its files as they are */
    SC_FORMAT_HIVE_ACID = 1 << 13,      /* Hive's transactional tables consist of its files */
    SC_FORMAT_OMITS_NULLS = 1 << 14,    /* its writer leaves a null out, unless the column has a default */
    SC_FORMAT_TEXT_FIELDS = 1 << 15,    /* a row is a list of texts: names may repeat, and any can be read as a variant */
    SC_FORMAT_SORTS_PATHS = 1 << 16,    /* of several paths, Spark takes the schema from the one that sorts first */
};

struct sc_format {
    const char *name;
    unsigned flags;            /* of enum sc_format_flag */
    const char *package;       /* that Spark has it in, and that spark.jars.packages must name; NULL: none */
    const char *merge_setting; /* the default of the option mergeSchema; NULL: none */
    /* Schema, splits and statistics of one file. */
    struct sc_error *(*inspect)(struct sc_arena *a, const struct sc_reader_env *env, const struct sc_file_info *file,
                                const struct sc_option *options, uint32_t n_options, struct sc_file_facts *ret);
    /* The schema that a table over these files has; NULL: that of the first file, as inspect told it. */
    struct sc_error *(*merge)(struct sc_arena *a, const struct sc_file_facts *files, uint32_t n, const struct sc_option *options, uint32_t n_options,
                              struct sc_schema *ret);
    /* Appends the options that readers need of the table's schema. May be NULL. */
    struct sc_error *(*complete_options)(struct sc_arena *a, const struct sc_schema *schema, bool is_declared, struct sc_option **options, uint32_t *n_options);
    /* Opens a reader for one split of a scan. It applies every filter of the scan exactly (pruning by statistics first),
     * converts file types to the scan's types, and gives null for columns that the file lacks. */
    struct sc_error *(*open)(const struct sc_scan *scan, const struct sc_split *split, const struct sc_reader_env *env,
                             struct sc_scan_reader **ret);
    /* The next batch, never empty, columns as scan->table; *ret = NULL at the end. Valid until the next call. */
    struct sc_error *(*next)(struct sc_scan_reader *r, struct sc_batch **ret);
    /* Goes on with another split of the same scan, keeping buffers and compiled filters: cheaper than close and open. Only
     * after next gave the end; after an error only close may follow. */
    struct sc_error *(*reopen)(struct sc_scan_reader *r, const struct sc_split *split);
    void (*close)(struct sc_scan_reader *r);
    /* Between which values an integer column of the scan lies in a split. False: unknown, also when the file cannot be read, which
     * open will tell. May be NULL. */
    bool (*bounds)(const struct sc_scan *scan, const struct sc_split *split, const struct sc_reader_env *env, uint32_t col, int64_t *ret_min, int64_t *ret_max);
    /* Announces what reading these splits of one remote file will take. NULL: their byte ranges (scan/files.h). */
    struct sc_error *(*prefetch)(const struct sc_scan *scan, const struct sc_split *splits, uint32_t n,
                                 const struct sc_reader_env *env, struct sc_prefetch **ret);

    /* The rest is for writing: all NULL when the format cannot be written. Options are Spark's for the format (case ignored: "compression",
     * "header", …) and, for settings that have no option, the configuration's keys; unknown ones are ignored, wrong values are errors.
     *
     * How names of such files end, as Spark has them: ".snappy.parquet", ".csv.gz". Also the check of the schema and options before any task
     * runs: UNSUPPORTED_DATA_TYPE_FOR_DATASOURCE names a column of a type that the format cannot hold. */
    struct sc_error *(*suffix)(struct sc_arena *a, const struct sc_schema *schema, const struct sc_option *options, uint32_t n_options,
                               const char **ret);
    /* Starts a file in `sink`, which env->storage has created and which stays the caller's: to commit after finish succeeded, to abort
     * otherwise. Nothing else may write to it meanwhile. Columns come in the schema's order and with its names. */
    struct sc_error *(*create)(const struct sc_writer_env *env, const struct sc_schema *schema, const struct sc_option *options, uint32_t n_options,
                               struct sc_sink *sink, struct sc_file_writer **ret);
    /* Appends the batch's selected rows; keeps nothing of the batch. After an error only discard may follow. */
    struct sc_error *(*put)(struct sc_file_writer *w, const struct sc_batch *b);
    /* Writes what is left and the file's end, and frees w, also when it fails. A file without rows is valid and has the schema. */
    struct sc_error *(*finish)(struct sc_file_writer *w, struct sc_written *ret);
    /* Frees w without finishing its file. NULL is fine. */
    void (*discard)(struct sc_file_writer *w);
};

/* NULL when there is no such format ("parquet", "csv"; ASCII case ignored). */
const struct sc_format *sc_format_find(struct sc_str name);
bool sc_format_has(struct sc_str name, enum sc_format_flag flag); /* false if there is no such format */

#endif
