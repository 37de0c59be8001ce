/* Groups and window frames that are collected for Python functions. */
#ifndef SC_EXECUTOR_PYTHON_GROUPS_H
#define SC_EXECUTOR_PYTHON_GROUPS_H

#include "roles/common/plan/plan.h"

/* Takes the error, or NULL, of a task that ran `root`. If the task ran out of memory and collects groups for a
 * Python function, the result says so and has it as its cause. */
struct sc_error *sc_python_blame_groups(const struct sc_plan *root, size_t limit_bytes, struct sc_error *e);

#endif
