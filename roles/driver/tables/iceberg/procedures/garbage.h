/* The files that a table's metadata reaches. Private to the directory. */
#ifndef SC_ICEBERG_GARBAGE_H
#define SC_ICEBERG_GARBAGE_H

#include "private.h"

/* The first three are enum sc_iceberg_content; in the order of expire_snapshots' result, and of deleting. */
enum { SC_REACHED_MANIFEST = 3, SC_REACHED_LIST, SC_REACHED_STATISTICS, SC_REACHED_KINDS };

struct sc_iceberg_reached {                  /* zeroed: none */
    struct sc_map names;                     /* of all files: the ends of their paths */
    struct sc_map seen;                      /* their whole paths, as written and as resolved */
    struct sc_texts paths[SC_REACHED_KINDS]; /* resolved */
};

/* Adds the files of t's snapshots and statistics whose paths are not there yet. */
struct sc_error *sc_iceberg_reach(const struct sc_iceberg_table *t, struct sc_iceberg_reached *to);
/* By the end of the path, so it may also be true for another file. */
bool sc_iceberg_is_reached(const struct sc_iceberg_reached *reached, struct sc_str path);
/* Those of these resolved paths that are files. */
struct sc_error *sc_iceberg_delete_files(const struct sc_iceberg_table *t, struct sc_texts paths);

struct sc_iceberg_live {               /* the files that must stay */
    struct sc_iceberg_reached reached; /* only its paths are used */
    struct sc_map places;              /* to which those lead; filled when it is first needed */
};

/* Takes from `paths` those that a live path leads to, through links or in another spelling, and, if the table came with
 * a copied warehouse, those outside its directory, which the original has too. */
struct sc_error *sc_iceberg_spare(const struct sc_iceberg_table *t, struct sc_iceberg_live *live,
                                  struct sc_texts *paths);
/* An error, which names `operation`, if the files that the metadata names may be another table's: because gc.enabled
 * says so, or because the table does not lie at its location. */
struct sc_error *sc_iceberg_check_collectable(const struct sc_iceberg_table *t, const char *operation);
/* Only the latter. A rewrite would move a copy's rows into files that the original takes for orphans. */
struct sc_error *sc_iceberg_check_location(const struct sc_iceberg_table *t, const char *operation);

#endif
