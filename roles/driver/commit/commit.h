/* A write to a table's directory: all of its files appear, or none. One thread at a time.
 *
 *   begin    creates <path>/_temporary-<id>, into which tasks write files under names that no other attempt uses
 *   lock     takes the directory's lock (directory.h); the caller then validates the write and chooses what it replaces
 *   plan     names the files and checks that they can be moved
 *   decide   makes the journal durable. This is the commit point: after a crash, whoever finds the journal completes it
 *   apply    removals, then moves, then the marks (marks.h)
 *   end      removes the staging directory and releases the locks; always called
 *
 * A commit that changes one name is atomic without a journal. What does not outlive the process (SC_VOLATILE) has neither a
 * journal nor fsyncs. */
#ifndef SC_DRIVER_COMMIT_H
#define SC_DRIVER_COMMIT_H

#include "directory.h"
#include "journal.h"
#include "protocol.h"

struct sc_commit_file {
    struct sc_str name;      /* in the job's folder */
    struct sc_str partition; /* folder in the table: "a=1/b=2", or empty */
    struct sc_str bucket;    /* "_00003", or empty: part of the file's name, by which Spark knows it */
    uint64_t order;          /* files are numbered in this order */
    uint64_t rows, bytes;
    struct sc_str location;  /* of its partition, relative to the table or absolute; empty: `partition` is */
    const char *suffix;      /* of its name; NULL: the commit's */
    struct sc_str path, upload; /* on an object store: where it was uploaded to, and the token that completes that */
    const char *final_name;  /* NULL: Spark SQL's, with its number and the commit's ID */
    struct sc_str statistics; /* for a table format's log */
};

struct sc_commit {
    struct sc_arena *a;      /* the caller's: must outlive it */
    const struct sc_storage *storage;
    struct sc_str path;      /* of the table */
    struct sc_str folder;    /* of the job */
    char id[37];             /* a UUID: part of the files' names */
    enum sc_durable durable;
    bool uploads;            /* the table is on an object store (uploads.h) */
    bool is_direct;          /* see sc_commit_begin_direct */
    bool is_logged;          /* set by the caller: its files count only once a table's log lists them */
    /* Filled in by the caller before sc_commit_plan. */
    SC_VEC(struct sc_commit_file) files;
    SC_VEC(struct sc_str) removals;    /* whole paths */
    SC_VEC(struct sc_str) directories; /* of partitions that exist afterwards even without files; as `location` */
    bool omits_success;
    bool rolls_back; /* if a step fails, even after the commit point; only without removals */
    /* After sc_commit_plan: once the write has committed, at least one of these paths exists. */
    struct sc_str evidence[2];
    enum sc_commit_outcome outcome; /* as of sc_commit_decide or sc_commit_apply */
    /* Private. */
    struct sc_locker locker;
    enum sc_recovery recovery;
    struct sc_lock *owner, *directory;
    struct sc_journal journal;
    bool is_staged, journaled, applied;
};

/* Call sc_commit_end even if this fails. */
struct sc_error *sc_commit_begin(struct sc_arena *a, const struct sc_locker *l, struct sc_str path, enum sc_durable durable,
                                 enum sc_recovery recovery, struct sc_commit *ret);
/* In its place, on an object store, for a few small files and no removals. The `upload` of each is its content, which
 * sc_commit_apply puts. Nothing is staged, unless sc_commit_decide finds that it needs a journal. It does not allow
 * sc_commit_create_file. */
struct sc_error *sc_commit_begin_direct(struct sc_arena *a, const struct sc_locker *l, struct sc_str path, enum sc_durable durable,
                                        enum sc_recovery recovery, struct sc_commit *ret);
/* After sc_commit_begin was denied on an object store, for a write that needs neither sc_commit_lock nor a journal: it
 * goes on without leases. Nobody can then tell whether its writer lives, and one who has leases would abort it. */
struct sc_error *sc_commit_forgo_leases(struct sc_commit *c);
/* For a file that the driver writes itself; `f` has its name, partition and order, and `directory` is where it will go.
 * Any thread may call these two, with an arena of its own that lives as long as c->a. */
struct sc_error *sc_commit_create_file(struct sc_arena *a, const struct sc_commit *c, struct sc_commit_file *f,
                                       struct sc_str directory, const char *suffix, struct sc_sink **ret);
/* Frees the sink, also when it fails. */
struct sc_error *sc_commit_finish_file(struct sc_arena *a, const struct sc_commit *c, struct sc_commit_file *f, struct sc_sink *sink);
/* Finishes it, and adds it to c->files. */
struct sc_error *sc_commit_add_file(struct sc_commit *c, struct sc_commit_file *f, struct sc_sink *sink);
struct sc_error *sc_commit_lock(struct sc_commit *c);
/* `suffix`: ".snappy.parquet". WRITE_CONFLICT if somebody has removed staged files. */
struct sc_error *sc_commit_plan(struct sc_commit *c, const char *suffix);
/* `always`: something else depends on the commit point, so even a single step needs a journal. On error nothing has changed,
 * unless the outcome is unknown. */
struct sc_error *sc_commit_decide(struct sc_commit *c, bool always);
/* INCOMPLETE_COMMIT if it fails with a journal, which then stays for the next statement on the table. */
struct sc_error *sc_commit_apply(struct sc_commit *c);
void sc_commit_end(struct sc_commit *c);

#endif
