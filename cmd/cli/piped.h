/* Runs the statements on standard input, each as soon as its semicolon has arrived, so that another program can hold a
 * dialog with `sparkc sql`. The outcome is that of the same text in a file. */
#ifndef SC_CMD_PIPED_H
#define SC_CMD_PIPED_H

#include "cmd/api/statements.h"

/* Returns at the end of the input, after `quit`, at the first error, or on a signal (cmd/interrupt.h). */
struct sc_error *sc_piped_run(struct sc_client *client, const struct sc_print *to);

#endif
