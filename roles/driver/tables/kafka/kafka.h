/* The provider of format("kafka"), and what streaming queries share with it. Results are in x->a. Sets of offsets are
 * sorted by topic and partition. */
#ifndef SC_TABLES_KAFKA_H
#define SC_TABLES_KAFKA_H

#include "net/kafka/kafka.h"
#include "roles/common/plan/sources/kafka.h"
#include "roles/driver/tables/options.h"
#include "roles/driver/tables/provider.h"

extern const struct sc_source_kind sc_kafka_source;
sc_sink_open sc_kafka_sink_open;

/* Where a read starts or ends. */
struct sc_kafka_bound {
    const char *option; /* that specifies it */
    bool is_time;       /* the numbers are milliseconds since 1970 */
    bool is_by_partition;
    int64_t all;              /* unless it is by partition */
    sc_kafka_offsets offsets; /* if it is */
    bool requires_record;     /* at or after the time; else that stands for the latest offset */
};

struct sc_kafka_options {
    struct sc_str settings;
    const char *subscription; /* as in Spark's descriptions: Subscribe[a, b] */
    SC_VEC(const char *) topics;
    struct sc_str pattern;     /* instead of topics */
    sc_kafka_offsets assigned; /* of these topics; none: all their partitions */
    struct sc_kafka_bound start, end;
    struct sc_kafka_patience patience;
    bool fails_on_loss, has_headers;
    int64_t poll_timeout_ms, min_partitions, max_partition_records;
    int64_t max_batch_records, min_batch_records, max_delay_ms; /* the first two are 0 without a limit */
};

/* ---- options.c ---- */

/* The settings of a client from the options that start with "kafka."; warns about others that are not `known`. */
struct sc_error *sc_kafka_client_settings(struct sc_run *x, enum sc_kafka_role role, const struct sc_stream_options *o,
                                          const char *const *known, struct sc_str *ret);
struct sc_error *sc_kafka_parse_options(struct sc_run *x, const struct sc_option *v, uint32_t n, bool is_stream,
                                        struct sc_kafka_options *ret);

/* ---- offsets.c ---- */

/* {"topic":{"0":23}}, or with `is_list` {"topic":[0,1]}. *ret_is_valid is false for anything else, and for an offset
 * below `min`. */
struct sc_error *sc_kafka_offsets_parse(struct sc_arena *a, struct sc_str json, bool is_list, int64_t min,
                                        sc_kafka_offsets *ret, bool *ret_is_valid);
struct sc_error *sc_kafka_offsets_json(struct sc_arena *a, const sc_kafka_offsets *offsets, struct sc_str *ret);
/* The entry for the partition of `key`, or NULL. */
const struct sc_kafka_offset *sc_kafka_offsets_find(const sc_kafka_offsets *offsets, const struct sc_kafka_offset *key);
void sc_kafka_offsets_sort(sc_kafka_offsets *offsets); /* also removes repeated partitions */
/* The offsets of the partitions at the bound. One that stays missing despite o->patience is reported as a loss, and
 * gets SC_KAFKA_GONE; one that has it in `partitions` keeps it. */
struct sc_error *sc_kafka_resolve(struct sc_run *x, struct sc_kafka_client *c, const struct sc_kafka_options *o,
                                  const struct sc_kafka_bound *bound, const sc_kafka_offsets *partitions,
                                  sc_kafka_offsets *ret);
void sc_kafka_drop_gone(sc_kafka_offsets *offsets);
/* The offsets for SC_KAFKA_EARLIEST or SC_KAFKA_LATEST. Partitions that a broker denies are left out in silence. */
struct sc_error *sc_kafka_edge(struct sc_run *x, struct sc_kafka_client *c, int64_t edge,
                               const sc_kafka_offsets *partitions, sc_kafka_offsets *ret);
/* KAFKA_DATA_LOSS, or a warning with failOnDataLoss=false. `what` follows the partition's name. */
struct sc_error *sc_kafka_report_loss(struct sc_run *x, const struct sc_kafka_options *o,
                                      const struct sc_kafka_offset *partition, const char *what);
/* Reports the offsets of *from that Kafka has dropped, and moves them to the earliest that it has. Only partitions that
 * are before their offset in `latest` are looked up. */
struct sc_error *sc_kafka_skip_dropped(struct sc_run *x, struct sc_kafka_client *c, const struct sc_kafka_options *o,
                                       const sc_kafka_offsets *latest, sc_kafka_offsets *from);

/* ---- subscription.c: these reconnect the client and ask again, with o->patience, while something is missing ---- */

/* Those of the partitions that the options subscribe to, whether or not they exist. */
struct sc_error *sc_kafka_select(struct sc_arena *a, const struct sc_kafka_options *o, const sc_kafka_offsets *all,
                                 sc_kafka_offsets *ret);
/* The partitions that a query starts with. Those that the options name must exist. */
struct sc_error *sc_kafka_find_partitions(struct sc_run *x, struct sc_kafka_client *c, const struct sc_kafka_options *o,
                                          bool is_stream, sc_kafka_offsets *ret);
/* The latest offsets of the subscribed partitions, which should reach those of `expected`. *ret_lowest is `expected`,
 * lowered to the least that any reply has said. */
struct sc_error *sc_kafka_find_latest(struct sc_run *x, struct sc_kafka_client *c, const struct sc_kafka_options *o,
                                      const sc_kafka_offsets *expected, sc_kafka_offsets *ret,
                                      sc_kafka_offsets *ret_lowest);

/* ---- read.c ---- */

const struct sc_type *sc_kafka_headers_type(struct sc_arena *a); /* NULL: out of memory */
/* Sets the name and the schema. */
struct sc_error *sc_kafka_describe(struct sc_arena *a, const struct sc_kafka_options *o, struct sc_relation *r);
/* The records between two offsets for each of the same partitions. `batch` tells it from other micro-batches. */
struct sc_error *sc_kafka_relation(struct sc_run *x, const struct sc_kafka_options *o, const sc_kafka_offsets *from,
                                   const sc_kafka_offsets *to, struct sc_str batch, const struct sc_relation **ret);

/* ---- write.c ---- */

/* Checks the options and the columns, and prepares the job, which needs neither a commit nor an abort. */
/* The two steps of the next. Under a trial the second runs the whole write, and leaves w without a plan. */
struct sc_error *sc_kafka_plan_write(struct sc_run *x, const struct sc_logical *rows, const struct sc_output *to,
                                     struct sc_table_write **ret);
struct sc_error *sc_kafka_divert(struct sc_run *x, struct sc_table_write *w, int64_t *ret_rows);
struct sc_error *sc_kafka_begin_write(struct sc_run *x, const struct sc_logical *rows, const struct sc_output *to,
                                      struct sc_table_write **ret);

#endif
