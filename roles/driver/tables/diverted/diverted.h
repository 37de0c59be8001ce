/* Under a trial (net/store/trial/trial.h), the rows for a database, Kafka or another sink go to Parquet files in its
 * directory. Threading and memory are those of tables/provider.h. */
#ifndef SC_TABLES_DIVERTED_H
#define SC_TABLES_DIVERTED_H

#include "base/map.h"
#include "roles/driver/tables/provider.h"

enum sc_diverted_state {
    SC_DIVERTED_NOTHING,
    SC_DIVERTED_ADDITIONS, /* the sink would have its real rows besides */
    SC_DIVERTED_ALL,
};

struct sc_diverted {
    struct sc_str directory; /* NUL-terminated; empty: the statement is not in a trial */
    enum sc_diverted_state state;
    struct sc_str key; /* private */
};

/* `system` tells the sinks of a format apart that have one `name`. Neither has a secret. */
struct sc_error *sc_diverted_find(struct sc_run *x, struct sc_str format, struct sc_str system, struct sc_str name,
                                  struct sc_diverted *ret);
struct sc_error *sc_diverted_state(const struct sc_storage *trial, struct sc_str directory,
                                   enum sc_diverted_state *ret);
/* Runs the whole write. The directory becomes the detail of the statement's current change. `ret_rows` may be NULL. */
struct sc_error *sc_diverted_write(struct sc_run *x, const struct sc_diverted *to, const struct sc_logical *rows,
                                   bool replaces, int64_t *ret_rows);
struct sc_error *sc_diverted_open(struct sc_run *x, const struct sc_diverted *from, const struct sc_relation **ret);
/* The names of all sinks of that format and system that have rows in the trial, as the keys of *ret. */
struct sc_error *sc_diverted_names(struct sc_run *x, struct sc_str format, struct sc_str system, struct sc_map *ret);

#endif
