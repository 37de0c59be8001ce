/* How two definitions of a table differ, as far as a stream is concerned. Any thread. */
#ifndef SC_STREAM_SCHEMA_CHANGE_H
#define SC_STREAM_SCHEMA_CHANGE_H

#include "roles/driver/tables/delta/metadata.h"

enum sc_delta_change_kind { SC_DELTA_RENAMED, SC_DELTA_DROPPED, SC_DELTA_RETYPED, SC_DELTA_CHANGE_KINDS };

struct sc_delta_schema_change {                 /* the part that is not additive */
    const char *example[SC_DELTA_CHANGE_KINDS]; /* such as "`s.a` was dropped"; NULL: there is none of that kind */
};

/* Do the schemas, the partition columns, the protocols or Delta's own properties differ? */
struct sc_error *sc_delta_definitions_differ(struct sc_arena *scratch, const struct sc_delta_metadata *a,
                                             const struct sc_delta_metadata *b, bool *ret);
/* The texts are in `a`. */
struct sc_error *sc_delta_find_schema_change(struct sc_arena *a, const struct sc_delta_metadata *was,
                                             const struct sc_delta_metadata *now, struct sc_delta_schema_change *ret);

#endif
