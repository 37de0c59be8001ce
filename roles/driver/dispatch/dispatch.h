/* Sessions that run every kind of statement. */
#ifndef SC_DISPATCH_DISPATCH_H
#define SC_DISPATCH_DISPATCH_H

#include "roles/driver/session/session.h"

/* Free it with sc_session_free. */
struct sc_error *sc_session_new(const struct sc_session_env *env, struct sc_session **ret);

#endif
