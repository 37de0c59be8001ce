/* A statement whose work is a function. */
#ifndef SC_SESSION_STATEMENT_H
#define SC_SESSION_STATEMENT_H

#include "session.h"

struct sc_run; /* run.h */

/* Calls `fn` in a new statement of the session. The statement's arena, hold and lock end with the call. */
struct sc_error *sc_session_statement(struct sc_session *s, const struct sc_cancel *cancel, struct sc_str text,
                                      struct sc_error *(*fn)(struct sc_run *x, void *arg), void *arg);
/* The same for one that returns rows, as a command does. It keeps the session to itself (sharing.h). */
struct sc_error *sc_session_command(struct sc_session *s, const struct sc_cancel *cancel, struct sc_str text,
                                    struct sc_error *(*fn)(struct sc_run *x, void *arg), void *arg,
                                    struct sc_result **ret);

#endif
