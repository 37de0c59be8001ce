/* The pages of one application, at Spark's paths. Each is made at once from the store, and its size is bounded. */
#ifndef SC_METRICS_UI_APP_H
#define SC_METRICS_UI_APP_H

#include "metrics/profile/stacks.h"
#include "metrics/status/status.h"
#include "net/http/http.h"

#define SC_UI_FLAME_GRAPH "/stages/stage/flamegraph"

struct sc_ui_profile { /* samples of a stage */
    uint32_t stage;
    uint32_t n_asked, n_answered; /* executors */
    sc_ms duration_ms;
    bool used_ebpf, used_timer;
    struct sc_stacks stacks;
};

struct sc_ui_app {
    const struct sc_status *status;
    const char *base; /* its path on the server: "" or "/history/APP_ID", percent-encoded */
    sc_ms now;        /* on the clock of the events; of a log: sc_status_last_event */
    bool is_live;     /* served by its driver: pages reload. Otherwise they link to the list of applications at "/". */
    bool can_kill;    /* running jobs and stages have a kill button, which posts to the driver */
    const char *notice; /* a sentence above every page, such as what its log lacks; may be NULL */
    const struct sc_ui_profile *profiles;
    uint32_t n_profiles;
};

const struct sc_ui_profile *sc_ui_find_profile(const struct sc_ui_app *app, uint64_t stage); /* NULL: none */

#define SC_UI_ROOT_CHARS 32u
#define SC_UI_BASE_CHARS 512u

/* The server's root as a link from the page at `path`: ".", "..", "../..". Links are relative so that they also work
 * behind a proxy that adds a prefix. */
void sc_ui_root(const char *path, char ret[SC_UI_ROOT_CHARS]);

/* Answers a GET. `path` follows the base: "", "/", "/jobs/", "/stages/stage/". An unknown path or id gets a page with
 * status 404, a malformed parameter one with 400. */
struct sc_error *sc_ui_answer(const struct sc_ui_app *app, const char *path, const struct sc_http_request *request,
                              struct sc_http_response *ret);

#endif
