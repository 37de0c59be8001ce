/* The permissions of new local files and directories. Pure. */
#ifndef SC_BASE_FILE_MODES_H
#define SC_BASE_FILE_MODES_H

#include <stdbool.h>

/* The `self` of the local storage is NULL or points to one of these. Zeroed, it leaves all to the process's umask. */
struct sc_file_modes {
    bool is_set;
    unsigned umask; /* as in Hadoop, it replaces that of the process */
};

/* `m` may be NULL. */
static inline unsigned sc_file_mode(const struct sc_file_modes *m, unsigned widest) {
    return m && m->is_set ? widest & ~m->umask : widest;
}

#endif
