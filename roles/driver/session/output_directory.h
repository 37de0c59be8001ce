/* For those who save a directory of several parts. Follows session.h. */
#ifndef SC_SESSION_OUTPUT_DIRECTORY_H
#define SC_SESSION_OUTPUT_DIRECTORY_H

#include "session.h"

/* `path` is as a user wrote it. If something is there, it is removed with all below it, or else that is an error. */
struct sc_error *sc_session_vacate_path(struct sc_session *s, struct sc_str path, bool removes,
                                        const struct sc_cancel *cancel);

#endif
