/* The terms of permissions, for the parser, the analyzer and ../session/access. Pure. */
#ifndef SC_COMPILER_PRIVILEGES_H
#define SC_COMPILER_PRIVILEGES_H

#include "base/error.h"

#define SC_ALL_USERS "account users" /* the group of everybody, as Unity Catalog names it */

/* From the outside in. A view counts as a table. */
enum sc_securable {
    SC_SECURABLE_SERVER,
    SC_SECURABLE_CATALOG,
    SC_SECURABLE_SCHEMA,
    SC_SECURABLE_TABLE,
    SC_SECURABLE_FUNCTION,
    SC_SECURABLE_COUNT
};

enum sc_privilege {
#define SC_PRIVILEGE(id, name, on) SC_PRIVILEGE_##id,
#include "privileges.def"
#undef SC_PRIVILEGE
    SC_PRIVILEGE_COUNT
};

/* Sets of privileges are masks of these bits. */
static inline unsigned sc_privilege_bit(enum sc_privilege p) {
    return 1U << p;
}

const char *sc_privilege_name(enum sc_privilege p); /* "USE SCHEMA" */
const char *sc_securable_name(enum sc_securable s); /* "SCHEMA" */
/* The set that ALL PRIVILEGES stands for on it: all that can be granted there, except MANAGE. */
unsigned sc_all_privileges(enum sc_securable s);

/* A privilege that a plan depends on. A plan that is kept has its permits checked again whenever it is used. */
struct sc_permit {
    enum sc_privilege privilege;
    enum sc_securable securable;
    struct sc_str name;   /* as sc_name_join writes it; empty for the server */
    struct sc_str holder; /* the owner of the view or function that needs it; empty: the session's user */
    const char *purpose;  /* static, such as "to run TRANSFORM"; may be NULL */
    bool has_revision;    /* the plan holds the definition of this view or function … */
    int64_t revision;     /* … as it was then */
};

#endif
