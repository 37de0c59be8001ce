/* sparkc diff --trial. It runs on the session's thread, and borrows all that it is given. */
#ifndef SC_CMD_DIFF_TRIAL_H
#define SC_CMD_DIFF_TRIAL_H

#include "cmd/shell/progress.h"
#include "diff.h"

struct sc_diff_trial {
    struct sc_session *session;     /* not a trial's */
    const struct sc_storage *trial; /* the view of its directory */
    char *const *names;             /* of the targets; none: all */
    uint32_t n_names;
    const struct sc_diff_options *options;
    const struct sc_option *reader_options; /* for paths and sinks */
    uint32_t n_reader_options;
    bool as_json;
    struct sc_error *(*print)(const struct sc_buf *text); /* after each target, unless it is JSON */
    struct sc_progress *progress;                         /* may be NULL */
    const struct sc_cancel *cancel;
};

/* A target that cannot be compared is reported, and sets *ret_has_failed. */
struct sc_error *sc_diff_trial(const struct sc_diff_trial *how, bool *ret_differs, bool *ret_has_failed);

#endif
