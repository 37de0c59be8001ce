/* Tables whose catalog only records where their files are, and vends credentials for those, as Unity Catalog does.
 *
 * Vended credentials are among the table's options of storage, so they go wherever those go: to executors, and with
 * DataFrames and streams, which may know the table only by its path. So are their terms, so that any holder can have
 * them renewed. Threading and memory are those of run.h. */
#ifndef SC_SESSION_VENDED_H
#define SC_SESSION_VENDED_H

#include "catalogs.h"

/* The tables that such a catalog finds and lists have the first option, and no credentials. */
#define SC_VENDED_TABLE "fs.sparkc.vended.table"     /* its whole name, as sc_name_join writes it */
#define SC_VENDED_ACCESS "fs.sparkc.vended.access"   /* "read" or "write"; absent: nothing has been vended yet */
#define SC_VENDED_RENEWAL "fs.sparkc.vended.renewal" /* when it is due, in milliseconds since the epoch */
#define SC_VENDED_COMMITS "fs.sparkc.vended.commits" /* its unique ID, if the catalog decides on its commits */

struct sc_vended {
    struct sc_option *options; /* of storage; may be none */
    uint32_t n_options;
    int64_t expiry_ms; /* since the epoch; 0: unknown */
};

bool sc_options_are_vended(const struct sc_option *options, uint32_t n);

static inline bool sc_table_is_vended(const struct sc_table *t) {
    return sc_options_are_vended(t->options, t->n_options);
}

/* Replaces *t by a copy with new credentials, unless its catalog vends none, or its own allow `access` and are not
 * due. */
struct sc_error *sc_run_vend(struct sc_run *x, enum sc_access access, const struct sc_table **t);
/* The same for a table that outlives statements. *t is a reference, which may be exchanged for another. */
struct sc_error *sc_run_renew(struct sc_run *x, enum sc_access access, struct sc_table **t);
/* Removes all options of storage from such a table, for a definition that is shown or stored. */
struct sc_error *sc_table_remove_vended(struct sc_arena *a, struct sc_table *t);

/* ---- tables whose commits go through their catalog ----
 *
 * A writer stages a commit as a file with a unique name. The catalog ratifies one such file for each version, and any
 * writer then publishes it, by copying it into the table's log. */

struct sc_committer {
    struct sc_run *x;
    struct sc_namespace ns;
    struct sc_str name, id; /* the table's */
    const struct sc_option *options;
    uint32_t n_options;
};

struct sc_staged_commit {
    int64_t version;
    struct sc_str file_name; /* without a directory */
    uint64_t size_bytes;
    int64_t modified_ms; /* the file's, since the epoch */
};

struct sc_ratified {
    int64_t latest;                   /* -1: the table is still being created */
    struct sc_staged_commit *commits; /* those not known to be published; consecutive, and the last is `latest` */
    uint32_t n_commits;
};

struct sc_proposal {
    struct sc_staged_commit commit; /* version 0 creates the table, and is in the log instead of being staged */
    int64_t time_ms;                /* its in-commit timestamp */
    struct sc_str actions;          /* the file's content: lines of compact JSON */
};

/* *ret is NULL unless t has SC_VENDED_COMMITS. It borrows t's options. Nothing is sent to the catalog. */
struct sc_error *sc_run_committer(struct sc_run *x, const struct sc_table *t, const struct sc_committer **ret);

#endif
