#ifndef SC_TRIAL_PRIVATE_H
#define SC_TRIAL_PRIVATE_H

#include "net/store/trial/trial.h"
#include "roles/common/plan/table_formats.h"
#include "roles/driver/tables/provider.h"
#include "targets.h"

/* A catalog keeps a pointer to the metadata file of such a table, and that file says all. */
static inline bool sc_trial_is_pointed_at(const char *format) {
    return format && sc_table_format_has(sc_str_c(format), SC_TABLE_POINTER);
}

#endif
