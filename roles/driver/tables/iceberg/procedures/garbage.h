/* The files that a table's metadata reaches. Private to the directory. */
#ifndef SC_ICEBERG_GARBAGE_H
#define SC_ICEBERG_GARBAGE_H

#include "private.h"

/* The first three are enum sc_iceberg_content; in the order of expire_snapshots' result, and of deleting. */
enum { SC_REACHED_MANIFEST = 3, SC_REACHED_LIST, SC_REACHED_STATISTICS, SC_REACHED_KINDS };

struct sc_iceberg_reached {                  /* zeroed: none */
    struct sc_map names;                     /* of all files: the ends of their paths */
    struct sc_texts paths[SC_REACHED_KINDS]; /* resolved */
};

/* Adds the files of t's snapshots and statistics whose names are not there yet. */
struct sc_error *sc_iceberg_reach(const struct sc_iceberg_table *t, struct sc_iceberg_reached *to);
/* Those of these resolved paths that are files. */
struct sc_error *sc_iceberg_delete_files(const struct sc_iceberg_table *t, struct sc_texts paths);
/* An error if the property gc.enabled says that other tables may have these files too. */
struct sc_error *sc_iceberg_check_collectable(const struct sc_iceberg_invocation *c);

#endif
