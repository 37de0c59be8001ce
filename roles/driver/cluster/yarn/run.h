/* The processes that NodeManagers start. Each owns the process's signals. */
#ifndef SC_YARN_RUN_H
#define SC_YARN_RUN_H

#include "base/error.h"
#include "base/warn.h"

/* The application master, until the application ends. *ret_status is the process's exit status, unless it fails. */
struct sc_error *sc_yarn_master_run(int *ret_status);
/* Replaces the process with `sparkc executor`, so it only returns an error. */
struct sc_error *sc_yarn_executor_run(void);
/* Keeps the delegation tokens of an executor's container current until it is killed, so it only returns an error. */
struct sc_error *sc_yarn_tokens_run(const struct sc_warner *warner);

#endif
