/* What a trial has changed. `trial` is a storage of net/store/trial/trial.h. Results lie in `a`. */
#ifndef SC_TRIAL_TARGETS_H
#define SC_TRIAL_TARGETS_H

#include "roles/driver/session/effects.h"
#include "roles/driver/session/session.h"

/* A nullValue that no file has. With the default, a reader of CSV takes "" for null too. */
#define SC_TRIAL_CSV_NULL "\x01null\x01"

struct sc_run;

struct sc_trial_target {
    struct sc_data_object object;
    const char *label;      /* its name, or else its location */
    const char *operations; /* "merge, overwrite": each once, in their order */
    int64_t rows;           /* written, by all of them; negative: none has any */
    bool is_gone;           /* it was dropped or renamed last */
    bool is_model;          /* or a part of one; set by sc_trial_mark_models */
    const char *kept;       /* a sink's files, a table's definition or an Iceberg metadata file; may be NULL */
    const char *problem;    /* why it cannot be compared; may be NULL */
};

/* In the order of their first changes. */
struct sc_error *sc_trial_targets(struct sc_arena *a, const struct sc_storage *trial, struct sc_trial_target **ret,
                                  size_t *ret_n);
void sc_trial_mark_models(struct sc_arena *a, const struct sc_storage *trial, struct sc_trial_target *targets,
                          size_t n);
/* `kept` and `problem` may be NULL. Any thread. */
struct sc_error *sc_trial_note_change(const struct sc_storage *trial, const struct sc_object_change *change,
                                      const char *kept, const char *problem);
/* For a statement of a trial that has ended. What fails is a warning, since the changes are made. */
void sc_trial_record(struct sc_run *x, const struct sc_effects *effects);

/* One of `table` and `path` is set, unless the side does not exist or the other side is a sink's. */
struct sc_trial_side {
    bool exists;
    const char *table; /* SQL, for FROM */
    const char *path, *format;
    struct sc_option *options;
    uint32_t n_options;
    const struct sc_type *written; /* to the path, as a struct; NULL: unknown */
};

struct sc_trial_sides {
    struct sc_trial_side of_trial, real;
    bool are_additions;  /* the real side also has the rows that it had before */
    const char *skipped; /* why there is nothing to compare; else NULL */
};

/* `s` is not a trial's. It gets temporary views, which the next call replaces. `more` are options of the real side. */
struct sc_error *sc_trial_open_sides(struct sc_arena *a, struct sc_session *s, const struct sc_storage *trial,
                                     const struct sc_trial_target *target, const struct sc_option *more,
                                     uint32_t n_more, const struct sc_cancel *cancel, struct sc_trial_sides *ret);

#endif
