/* The interactive session of `sparkc sql`: line editing and history (libedit), statements over many lines, Ctrl-C. */
#ifndef SC_CMD_CONSOLE_H
#define SC_CMD_CONSOLE_H

#include "cmd/api/statements.h"

/* Standard input is a terminal, the client has started, sc_interrupt_begin was called. Rows come as a table when `to->rows` is a
 * terminal too. Returns the exit status: that of the last statement, 0 after quit. */
int sc_console_run(struct sc_client *c, const struct sc_print *to);

#endif
