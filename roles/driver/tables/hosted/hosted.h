/* Data sources whose code is hosted in a worker: those of Python (pyspark.sql.datasource), and connectors from JARs.
 * They have one life cycle. Their objects are opaque bytes that the engine passes from one worker to another;
 * contrib/python/sparkc_worker/data_sources.py and contrib/java/sparkc/connector are the other ends of these records.
 *
 * A definition is the record from which a worker creates a source. */
#ifndef SC_TABLES_HOSTED_H
#define SC_TABLES_HOSTED_H

#include "registry.h"
#include "roles/common/plan/record.h"
#include "roles/common/plan/table_formats.h"
#include "roles/driver/compiler/python.h"
#include "roles/driver/tables/provider.h"

struct sc_db;           /* net/database/database.h */
struct sc_open_catalog; /* session/catalogs.h */

/* Makes it one whose class is a TableCatalog in the session's JARs. That is not loaded yet. */
void sc_connector_catalog_open(struct sc_open_catalog *catalog);

/* ---- for the provider of JDBC, which passes some URLs on to Spark's own connector ---- */

/* Does the session name any JAR, or with `counts_built_in` false any that sparkc does not stand in for? */
bool sc_connector_has_jars(const struct sc_session *s, bool counts_built_in);
/* Does the driver of a JAR serve this URL, in place of the engine's client? CONFIG_INVALID. */
struct sc_error *sc_connector_serves_url(const struct sc_session *s, struct sc_str url, bool *ret);
/* A connection through that driver for this statement, with the option `url` and the driver's properties. It serves
 * net/database/texts.h, transactions, `execute`, `probe`, and the names of `describe`. */
struct sc_error *sc_connector_connect(struct sc_run *x, const struct sc_option *options, uint32_t n,
                                      struct sc_db **ret);
struct sc_error *sc_source_open(struct sc_run *x, const struct sc_table *t, const struct sc_relation **ret);
struct sc_error *sc_source_scan(struct sc_run *x, const struct sc_scan_request *request, struct sc_scan_reply *reply);
struct sc_error *sc_connector_find_jdbc_table(struct sc_run *x, const struct sc_output *to, bool *ret_exists);
/* A connector of version 1 runs its own jobs, so its write has ended when this returns, and has no plan. */
struct sc_error *sc_source_begin_write(struct sc_run *x, const struct sc_logical *rows, const struct sc_output *to,
                                       struct sc_table_write **ret);

/* ---- the rest is private to the directory ---- */

extern const struct sc_source_kind sc_source_hosted;
sc_sink_open sc_sink_open_hosted;

/* The "type" of a record. */
enum sc_source_job {
    SC_SOURCE_CREATE = 1100,
    SC_SOURCE_PLAN_READ,
    SC_SOURCE_READ,
    SC_SOURCE_PLAN_WRITE,
    SC_SOURCE_WRITE,
    SC_SOURCE_COMMIT,
    SC_SOURCE_ABORT,
    SC_SOURCE_OFFER, /* from here on: of streaming queries */
    SC_SOURCE_PLAN_BATCH,
    SC_SOURCE_COMMIT_OFFSET,
    SC_SOURCE_PLAN_STREAM_WRITE,
    SC_SOURCE_CHECK_SINK, /* from here on: only of connectors */
    SC_SOURCE_SAVE,
    SC_SOURCE_FIND_JDBC_TABLE,
    SC_SOURCE_CATALOG,
    SC_SOURCE_LOAD_TARGET,
    SC_SOURCE_STOP,
    SC_SOURCE_DATABASE,
};

/* hosted.c */

/* Of the Python source that is registered under this name, or else of a connector. */
struct sc_error *sc_source_define(struct sc_run *x, struct sc_str name, const struct sc_option *options, uint32_t n,
                                  struct sc_str *ret);
/* A copy of the options in `a`, with the option "path" unless that is empty. */
struct sc_error *sc_source_options(struct sc_arena *a, const struct sc_option *options, uint32_t n, struct sc_str path,
                                   struct sc_option **ret, uint32_t *ret_n);
/* Calls a worker with `fields`, which it frees, and returns the record of its reply. An exception becomes
 * PYTHON_DATA_SOURCE, or an error of sc_connector_call. */
struct sc_error *sc_source_call(struct sc_run *x, enum sc_source_job job, struct sc_str name, struct sc_buf *fields,
                                struct sc_str *ret);
/* The same for a call that has to run although the statement is cancelled. It then gets a deadline. */
struct sc_error *sc_source_clean_up(struct sc_run *x, enum sc_source_job job, struct sc_str name,
                                    struct sc_buf *fields);
/* The first field with that key; PROTOCOL if there is none. */
struct sc_error *sc_source_field(struct sc_str record, const char *key, struct sc_str *ret);
/* A PYTHON_MAP over `input`, still without output, whose tasks do `job` with `fields`. It frees those. */
struct sc_error *sc_source_map(struct sc_run *x, enum sc_source_job job, struct sc_str definition,
                               struct sc_buf *fields, const struct sc_logical *input, struct sc_logical **ret);

/* connector.c */

struct sc_materialization; /* cache/materialize.h */

/* Appends what a JVM needs for any job of this definition: the session's JARs and the connector's context. */
struct sc_error *sc_connector_put_runtime(struct sc_run *x, struct sc_str definition, bool writes, struct sc_buf *to);

struct sc_connector_call {
    struct sc_str record;                  /* with a definition and a type */
    const struct sc_materialization *rows; /* for SC_SOURCE_SAVE */
    struct sc_str reply;
    const struct sc_dataframe *result; /* that the reply names as "rows", held by the statement; else NULL */
};

/* Runs it in the driver's JVM, until the statement is cancelled. An exception keeps its condition if sparkc has that;
 * else it is CONNECTOR, CONNECTOR_ANALYSIS or CONNECTOR_ARGUMENT. */
struct sc_error *sc_connector_call(struct sc_run *x, struct sc_connector_call *call);

/* read.c */

struct sc_error *sc_source_open_for(struct sc_run *x, const struct sc_table *t, bool is_stream,
                                    const struct sc_relation **ret);
struct sc_error *sc_source_declared_schema(struct sc_arena *a, const struct sc_table *t, struct sc_schema *ret);
struct sc_error *sc_source_parse_schema(struct sc_run *x, struct sc_str reply, struct sc_schema *ret);
/* As sc_source_scan, with a worker's `plan`: the reader and its partitions. */
struct sc_error *sc_source_scan_planned(struct sc_run *x, const struct sc_scan_request *request, struct sc_str plan,
                                        struct sc_scan_reply *reply);
/* Adds an option by which relations with the same backing.state are equal for the cache, and no others. */
struct sc_error *sc_source_identify(struct sc_arena *a, struct sc_relation *r);

/* filters.c */

/* Adds a field "filter" for a conjunct over the output of `rows`. False: the worker has no classes for it. */
bool sc_source_put_filter(struct sc_buf *record, const struct sc_logical *rows, const struct sc_expr *e,
                          uint32_t position, bool has_connectives);
/* The same for each of the request's filters. */
void sc_source_put_filters(struct sc_buf *record, const struct sc_scan_request *request, bool has_connectives);

/* write.c */

/* As sc_source_begin_write, for the stream writer. `batch` has the fields that describe the micro-batch. */
struct sc_error *sc_source_begin_batch(struct sc_run *x, const struct sc_logical *rows, const struct sc_output *to,
                                       struct sc_str batch, struct sc_table_write **ret);
struct sc_error *sc_connector_analyze_insert(struct sc_run *x, const struct sc_ast_insert *s, struct sc_output *to,
                                             const struct sc_logical **ret);
struct sc_error *sc_source_add_results(struct sc_run *x, struct sc_table_write *write, const struct sc_batch *results);
struct sc_error *sc_source_commit(struct sc_run *x, struct sc_table_write *write);
struct sc_error *sc_source_abort(struct sc_run *x, struct sc_table_write *write, struct sc_error *cause);

/* requirements.c */

/* The number of partitions that the program has stated for these rows; 0: the engine chooses it. */
struct sc_error *sc_connector_count_partitions(struct sc_run *x, const struct sc_logical *rows, uint32_t *ret);
/* Partitions and sorts them as a connector's reply asks. */
struct sc_error *sc_connector_distribute(struct sc_run *x, struct sc_str reply, const struct sc_logical **rows);

#endif
