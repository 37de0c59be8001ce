/* Permissions for the changes that a statement records (../recording.h). The rules are those of rights.h. */
#ifndef SC_ACCESS_CHANGES_H
#define SC_ACCESS_CHANGES_H

#include "rights.h"
#include "roles/driver/session/effects.h"

/* What the grants file must learn if a change commits. Zero: nothing. */
struct sc_ownership_change {
    enum { SC_OWNERSHIP_KEPT, SC_OWNERSHIP_NEW, SC_OWNERSHIP_REVISED, SC_OWNERSHIP_MOVED, SC_OWNERSHIP_GONE } how;
    struct sc_permit of;
};

/* Before a change begins. TABLE_EXISTS if it would create what the user cannot see or change. */
struct sc_error *sc_run_check_change(struct sc_run *x, enum sc_change_operation operation,
                                     const struct sc_data_object *object, struct sc_ownership_change *ret);
/* Before a table or view gets this name, which is as in sc_data_object. */
struct sc_error *sc_run_check_new_name(struct sc_run *x, const char *name);
/* After it has committed; `new_name` is that of a RENAME. A failure is a warning. */
void sc_run_follow_change(struct sc_run *x, const struct sc_ownership_change *change, const char *new_name);

#endif
