/* The parts of the source. Threading and memory are those of tables/source.h. */
#ifndef SC_STREAM_PRIVATE_H
#define SC_STREAM_PRIVATE_H

#include "roles/driver/tables/delta/relation.h"
#include "stream.h"

struct sc_delta_input {
    struct sc_table table;                     /* its absolute location, and the options that batch reads have too */
    const struct sc_delta_snapshot *described; /* all rows are read with its schema */
    int64_t max_files, max_bytes;              /* of a batch */
    bool ignores_deletes, ignores_changes, skips_changes, fails_on_loss;
    struct sc_str excluded; /* a pattern; .p NULL: none */
};

struct sc_delta_offset {
    int64_t version;
    int64_t n_done;   /* of its files */
    bool is_snapshot; /* those are all files of the table, and not those of the commit */
};

struct sc_delta_version { /* what it contributes; immutable and counted */
    struct sc_shared shared;
    struct sc_hold hold;
    int64_t number;
    bool is_snapshot;
    bool is_indivisible; /* the old and the new image of a row must be in one batch */
    struct sc_data_files files;
};

struct sc_delta_stream {
    struct sc_stream_source source; /* first */
    struct sc_arena mem;
    const struct sc_source_context *context;
    const struct sc_delta_input *in;
    struct sc_table *table;    /* a reference: in->table, with credentials that are renewed */
    struct sc_regex *excluded; /* may be NULL */
    struct sc_str table_id;
    int64_t latest;                  /* version that the log is known to have */
    uint64_t stamp;                  /* of that */
    sc_ms listed_at;                 /* when the log was last listed */
    int64_t opened;                  /* `latest` at first */
    struct sc_delta_offset first;    /* by the options; version -1: not yet known */
    bool is_checked;                 /* the schema at the position is, so that only changes of it remain to be */
    struct sc_delta_version *recent; /* a reference or NULL; a large one serves many batches */
};

/* An error of that class about a version of the table. */
#define SC_DELTA_VERSION_ERR(d, class, version) \
    SC_ERR(class, {"path", (d)->log.root.p}, {"name", SC_F("%" PRId64, (version))})

/* ---- offsets.c ---- */

struct sc_error *sc_delta_offset_text(const struct sc_delta_stream *s, struct sc_arena *a, struct sc_delta_offset at,
                                      struct sc_str *ret);
struct sc_error *sc_delta_offset_parse(const struct sc_delta_stream *s, const struct sc_delta_table *d,
                                       struct sc_str text, struct sc_delta_offset *ret);
/* Where the options say that a new stream begins. */
struct sc_error *sc_delta_choose_start(struct sc_delta_stream *s, struct sc_delta_table *d,
                                       struct sc_delta_offset *ret);
/* Where the first batch, which ends at `end`, began when it was planned. */
struct sc_error *sc_delta_load_start(struct sc_delta_stream *s, struct sc_delta_table *d, struct sc_delta_offset end,
                                     struct sc_delta_offset *ret);

/* ---- versions.c ---- */

/* After a restart: had the rows before `at` the same columns? The sink has them, so a renamed one must not pass. */
struct sc_error *sc_delta_check_resumable(const struct sc_delta_stream *s, struct sc_delta_table *d,
                                          struct sc_delta_offset at);
/* Makes s->recent the version at `at`. With failOnDataLoss off, *at moves past commits that are gone. */
struct sc_error *sc_delta_load_version(struct sc_delta_stream *s, struct sc_delta_table *d, struct sc_delta_offset *at);

/* ---- source.c ---- */

struct sc_error *sc_delta_open_source(struct sc_run *x, const struct sc_source_context *context,
                                      struct sc_stream_source **ret);

#endif
