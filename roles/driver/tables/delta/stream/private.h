/* The parts of the source. Threading and memory are those of tables/source.h. */
#ifndef SC_STREAM_PRIVATE_H
#define SC_STREAM_PRIVATE_H

#include "roles/driver/tables/delta/relation.h"
#include "schema_change.h"
#include "schema_log.h"
#include "stream.h"

#define SC_DELTA_STREAMING "spark.databricks.delta.streaming."

struct sc_delta_tracking {                        /* of the schema, as the DataFrame has it */
    struct sc_str location, id;                   /* the options; .p NULL: not given */
    struct sc_str allowed[SC_DELTA_CHANGE_KINDS]; /* `always` or a version; .p NULL: not given */
    struct sc_str directory;                      /* of the schema log; .p NULL: the schema is not tracked */
    int64_t entry;                                /* the newest of that log; -1: it was empty */
};

struct sc_delta_input {
    struct sc_table table;                     /* its absolute location, and the options that batch reads have too */
    const struct sc_delta_snapshot *described; /* all rows are read with its schema */
    int64_t max_files, max_bytes;              /* of a batch */
    bool ignores_deletes, ignores_changes, skips_changes, fails_on_loss;
    struct sc_str excluded; /* a pattern; .p NULL: none */
    struct sc_delta_tracking tracking;
};

/* A commit that changes a tracked definition has two more offsets before its files. A batch ends at the first, so that
 * all earlier rows are committed when the next one, which ends at the second, updates the schema log. */
enum sc_delta_barrier { SC_DELTA_NO_BARRIER, SC_DELTA_AT_CHANGE, SC_DELTA_AFTER_CHANGE };

struct sc_delta_offset {
    int64_t version;
    int64_t n_done;                /* of its files */
    bool is_snapshot;              /* those are all files of the table, and not those of the commit */
    enum sc_delta_barrier barrier; /* only while no file is done */
};

struct sc_delta_version { /* what it contributes; immutable and counted */
    struct sc_shared shared;
    struct sc_hold hold;
    int64_t number;
    bool is_snapshot;
    bool is_indivisible; /* the old and the new image of a row must be in one batch */
    bool is_passed_over; /* it has no rows, and a definition that the tracked one has replaced */
    struct sc_data_files files;
    const struct sc_delta_metadata *change; /* a definition that the schema log must get first; then it has no files */
    struct sc_delta_trail trail;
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
    struct sc_delta_schema_log schema_log;
    struct sc_str uri;  /* of context->directory, if the schema is tracked */
    int64_t n_entries;  /* of the schema log */
    int64_t defined_at; /* the version whose definition is read with */
};

/* The last version that a stream at this offset has seen anything of. */
static inline int64_t sc_delta_version_reached(struct sc_delta_offset at) {
    return at.n_done || at.is_snapshot || at.barrier ? at.version : at.version - 1;
}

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

/* A snapshot with the definition of that version; if the log is truncated, it is a later one. */
struct sc_error *sc_delta_definition_at(struct sc_delta_table *d, int64_t version,
                                        const struct sc_delta_snapshot **ret);
/* After a restart: had the rows before `at` the same columns? The sink has them, so a renamed one must not pass. */
struct sc_error *sc_delta_check_resumable(const struct sc_delta_stream *s, struct sc_delta_table *d,
                                          struct sc_delta_offset at);
/* Makes s->recent the version at `at`. With failOnDataLoss off, *at moves past commits that are gone. */
struct sc_error *sc_delta_load_version(struct sc_delta_stream *s, struct sc_delta_table *d, struct sc_delta_offset *at);

/* ---- tracking.c ---- */

/* in->described is the latest snapshot. If the schema log has an entry, it becomes one without files for that. */
struct sc_error *sc_delta_describe_tracked(struct sc_delta_table *d, struct sc_delta_input *in);
/* Checks that the schema log is this source's, and that the user allows its last change. */
struct sc_error *sc_delta_open_tracking(struct sc_delta_stream *s, struct sc_delta_table *d);
/* Gives an empty schema log the definition of that version. DELTA_SOURCE_EVOLUTION if the DataFrame has another. */
struct sc_error *sc_delta_begin_tracking(struct sc_delta_stream *s, struct sc_delta_table *d, int64_t version);
/* Logs s->recent->change. It always fails, normally with DELTA_SOURCE_EVOLUTION. */
struct sc_error *sc_delta_evolve(struct sc_delta_stream *s, const struct sc_delta_table *d);

/* ---- consent.c ---- */

/* The reader's option, and the end of the setting's name, that allows each kind of change. */
extern const char *const sc_delta_consent_names[SC_DELTA_CHANGE_KINDS];
#define SC_DELTA_RENAME_AND_DROP "allowSourceColumnRenameAndDrop"

/* DELTA_SOURCE_NOT_ADDITIVE unless options or settings allow every change from `was` to the stream's definition. */
struct sc_error *sc_delta_check_consent(const struct sc_delta_stream *s, const struct sc_delta_table *d,
                                        const struct sc_delta_schema_entry *was);

/* ---- source.c ---- */

struct sc_error *sc_delta_open_source(struct sc_run *x, const struct sc_source_context *context,
                                      struct sc_stream_source **ret);

#endif
