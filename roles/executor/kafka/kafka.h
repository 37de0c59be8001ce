/* The operators of roles/common/plan/sources/kafka.h. */
#ifndef SC_EXECUTOR_KAFKA_H
#define SC_EXECUTOR_KAFKA_H

#include "roles/common/plan/sources/kafka.h"
#include "roles/executor/operators/operator.h"

sc_node_new sc_kafka_scan_new, sc_kafka_write_new;

#endif
