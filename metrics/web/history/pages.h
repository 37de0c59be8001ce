/* The history server's own pages. `out->failed` reports that memory ran out. */
#ifndef SC_HISTORY_PAGES_H
#define SC_HISTORY_PAGES_H

#include "base/buf.h"
#include "catalog.h"
#include "metrics/web/ui/app.h"

struct sc_history_list {
    const struct sc_history_catalog *catalog; /* NULL: there is none yet */
    const char *directory;
    const char *failure; /* of the latest scan; NULL: it succeeded */
    const char *search;  /* only applications with this in their id, name or user; NULL: all */
    size_t page;         /* from 0 */
};

void sc_history_put_list(struct sc_buf *out, const struct sc_history_list *list);
/* A page with one sentence, which the browser reloads. */
void sc_history_put_message(struct sc_buf *out, const char *status, const char *sentence);

/* "/history/APP_ID[/ATTEMPT]", percent-encoded. */
#define SC_HISTORY_BASE_CHARS SC_UI_BASE_CHARS
void sc_history_base(const struct sc_history_app *app, char ret[SC_HISTORY_BASE_CHARS]);

#endif
