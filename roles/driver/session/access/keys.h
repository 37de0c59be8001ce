/* Which settings, options and properties need the privilege USE PATHS: all that keys.def does not free. Pure. */
#ifndef SC_ACCESS_KEYS_H
#define SC_ACCESS_KEYS_H

#include "roles/common/conf/option.h"

enum sc_key_kind { SC_KEY_SETTING = 1, SC_KEY_OPTION = 2, SC_KEY_PROPERTY = 4 };

bool sc_key_is_protected(enum sc_key_kind kind, struct sc_str key);
/* The first of them that is; NULL: none. */
const struct sc_option *sc_find_protected_key(enum sc_key_kind kind, const struct sc_option *v, uint32_t n);

#endif
