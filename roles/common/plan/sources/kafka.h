/* Scans and writes of Kafka: what roles/driver/tables/kafka plans and roles/executor/kafka runs.
 *
 * A split is a range of one partition. Its payload is the topic as a string, then the partition, the first offset and
 * the end as varints. */
#ifndef SC_PLAN_KAFKA_H
#define SC_PLAN_KAFKA_H

#include "roles/common/plan/scan.h"

#define SC_KAFKA_FORMAT "kafka"

/* Options of the plan's nodes. */
#define SC_KAFKA_SETTINGS "secretSettings" /* of the client, as net/kafka has translated them */
#define SC_KAFKA_FAILS_ON_LOSS "failOnDataLoss"
#define SC_KAFKA_POLL_TIMEOUT "kafkaConsumer.pollTimeoutMs"
#define SC_KAFKA_RETRIES "fetchOffset.numRetries"
#define SC_KAFKA_RETRY_INTERVAL "fetchOffset.retryIntervalMs"
#define SC_KAFKA_BATCH "microBatch" /* present in a streaming query, whose consumers are kept */

/* The columns of the table. */
enum sc_kafka_column {
    SC_KAFKA_KEY,
    SC_KAFKA_VALUE,
    SC_KAFKA_TOPIC,
    SC_KAFKA_PARTITION,
    SC_KAFKA_OFFSET,
    SC_KAFKA_TIMESTAMP,
    SC_KAFKA_TIMESTAMP_TYPE,
    SC_KAFKA_HEADERS,
    SC_KAFKA_COLUMNS
};

/* The input of a write; any of them may be null. Its output is one row, in which only SC_WRITTEN_ROWS counts. */
enum sc_kafka_input {
    SC_KAFKA_IN_TOPIC,
    SC_KAFKA_IN_KEY,
    SC_KAFKA_IN_VALUE,
    SC_KAFKA_IN_PARTITION,
    SC_KAFKA_IN_HEADERS,
    SC_KAFKA_INPUTS
};

/* ARRAY<STRUCT<key: STRING, value: BINARY>> */
static inline bool sc_kafka_is_headers(const struct sc_type *t) {
    const struct sc_type *header = t->id == SC_T_ARRAY ? t->fields[0].type : t;
    return t != header && header->id == SC_T_STRUCT && header->n_fields == 2 &&
           sc_type_is_string(header->fields[0].type) && sc_str_ieqc(header->fields[0].name, "key") &&
           header->fields[1].type->id == SC_T_BINARY && sc_str_ieqc(header->fields[1].name, "value");
}

#endif
