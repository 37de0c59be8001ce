/* The operators of streaming queries (roles/common/plan/state/stateful.h). */
#ifndef SC_EXECUTOR_OPERATORS_STATE_NODE_H
#define SC_EXECUTOR_OPERATORS_STATE_NODE_H

#include "roles/common/plan/state/stateful.h"
#include "roles/executor/operators/operator.h"

sc_node_new sc_stateful_node_new;
void sc_state_send_report(const struct sc_exec *x, const struct sc_state_op *op, struct sc_state_report report);

#endif
