#include "privileges.h"

#define ON(securable) (1U << SC_SECURABLE_##securable)

static const struct {
    const char *name;
    unsigned acts_on;
} privileges[] = {
#define SC_PRIVILEGE(id, name, on) {name, on},
#include "privileges.def"
#undef SC_PRIVILEGE
};

const char *sc_privilege_name(enum sc_privilege p) {
    return privileges[p].name;
}

const char *sc_securable_name(enum sc_securable s) {
    static const char *const names[SC_SECURABLE_COUNT] = {"SERVER", "CATALOG", "SCHEMA", "TABLE", "FUNCTION"};
    return names[s];
}

unsigned sc_all_privileges(enum sc_securable s) {
    const unsigned within = s >= SC_SECURABLE_TABLE ? 1U << s : ~0U << s;
    unsigned set = 0;
    for (unsigned p = 0; p < SC_PRIVILEGE_COUNT; p++)
        set |= p != SC_PRIVILEGE_MANAGE && privileges[p].acts_on & within ? 1U << p : 0;
    return set;
}
