/* A history server: the list of a directory's applications, and the pages and REST API of each.
 *
 * On the loop's thread. The directory is listed and logs are read on its block threads; a request waits for them. */
#ifndef SC_HISTORY_HISTORY_H
#define SC_HISTORY_HISTORY_H

#include "base/storage.h"
#include "base/warn.h"
#include "cleaner.h"
#include "metrics/status/status.h"
#include "net/http/http.h"

struct sc_history_options { /* what it points to is borrowed */
    struct sc_loop *loop;
    const struct sc_storage *storage;
    const char *directory;
    sc_ms update_interval_ms;
    struct sc_history_retention retention;
    uint32_t retained_applications; /* at least 1 */
    struct sc_status_limits limits; /* of each */
    const struct sc_warner *warner; /* called on the loop's thread; may be NULL */
    bool has_acls;                  /* an application is shown only to those whom its own lists or the next admit */
    struct sc_web_acls acls;
};

struct sc_history;

/* Fails if the directory does not exist. May block; before the loop runs. */
struct sc_error *sc_history_new(const struct sc_history_options *options, struct sc_history **ret);
/* Adds its routes, and begins to scan. */
struct sc_error *sc_history_serve(struct sc_history *history, struct sc_http_server *server);
void sc_history_collect(void *history, struct sc_snapshot *snapshot); /* for sc_registry_add */
/* Before the server and the loop are freed: cancels the reading. NULL is fine, as for the next. */
void sc_history_stop(struct sc_history *history);
/* After the loop was freed. */
void sc_history_free(struct sc_history *history);

#endif
