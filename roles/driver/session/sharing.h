/* What a server needs of a session that several threads take turns in: its settings by key, a copy of it, and when a
 * turn may end. The functions follow session.h. */
#ifndef SC_DRIVER_SHARING_H
#define SC_DRIVER_SHARING_H

#include "session.h"

/* For the session's runner, within `run`: may other statements use the session until `run` returns? They may unless the
 * statement has state in the session, as a script has, or may hold the catalog's lock. The values of the session's
 * settings stay valid for its whole life, but their map does not. */
bool sc_session_can_yield(const struct sc_session *s);

/* Gives a new session the settings, temporary views and functions, variables, resources and current schema of `from`.
 */
struct sc_error *sc_session_copy_state(const struct sc_session *from, struct sc_session *to);

/* ---- settings.c ---- */

/* As SET and RESET, except that every key is a setting: none is a variable or the path. */
struct sc_error *sc_session_set(struct sc_session *s, struct sc_str key, struct sc_str value);
struct sc_error *sc_session_unset(struct sc_session *s, struct sc_str key);
/* Is it a known setting that a session can change? */
bool sc_setting_is_modifiable(struct sc_str key);
/* What the session or the application has set; NULL: neither has. If the application is shared by several programs, its
 * secrets are redacted. */
const char *sc_session_explicit_setting(const struct sc_session *s, struct sc_str key, bool is_shared);
/* The keys that have such a value: sorted and NUL-terminated, with the array in `a`. */
struct sc_error *sc_session_setting_keys(struct sc_session *s, struct sc_arena *a, const struct sc_str **ret,
                                         size_t *ret_n);
/* The default as SET shows it, static or in `a`; NULL: there is none. */
struct sc_error *sc_session_default_setting(struct sc_arena *a, struct sc_str key, const char **ret);

#endif
