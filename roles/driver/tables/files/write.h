/* Writing a table's files: staging them, and committing them with the catalog's entry. These follow session/run.h. */
#ifndef SC_FILES_WRITE_H
#define SC_FILES_WRITE_H

#include "partitions.h"
#include "roles/driver/commit/commit.h"
#include "roles/driver/session/catalogs.h"
#include "roles/driver/tables/provider.h"

/* Commits a write's staged files in place of sc_run_write_commit. */
struct sc_publisher {
    struct sc_error *(*publish)(struct sc_publisher *p, struct sc_run *x, struct sc_commit *c, const char *suffix);
    bool may_forgo_leases; /* a table bucket refuses their names; see sc_commit_forgo_leases */
    bool has_log;          /* its files count only once that lists them */
};

/* ---- write.c ---- */
/* How a table's files are written: those of a managed table live as long as the catalog. */
enum sc_durable sc_run_durable(const struct sc_run *x, const struct sc_table *t);
/* What sc_run_write does about a table's place, format and options. */
struct sc_error *sc_run_output(struct sc_run *x, const struct sc_table *t, struct sc_output *ret);

/* ---- publish.c ---- */
/* The frame around staging files in c->folder and listing them in c->files. Call sc_commit_end in every case. */
struct sc_error *sc_run_write_begin(struct sc_run *x, const struct sc_output *o, struct sc_commit *c);
/* The same with sc_commit_begin_direct. */
struct sc_error *sc_run_write_begin_direct(struct sc_run *x, const struct sc_output *o, struct sc_commit *c);
/* Commits the files with the table's partition list. WRITE_CONFLICT if concurrent statements leave no place for it. */
struct sc_error *sc_run_write_commit(struct sc_run *x, const struct sc_output *o, struct sc_commit *c,
                                     const char *suffix);
/* WRITE_CONFLICT in place of e if a concurrent statement is why the job failed; else e. */
struct sc_error *sc_run_write_failure(struct sc_run *x, const struct sc_output *o, struct sc_error *e);
/* Locks the catalog and gives the table's current entry; WRITE_CONFLICT if it is gone, or its files are to be written
 * otherwise. */
struct sc_error *sc_run_unchanged(struct sc_run *x, const struct sc_table *t, const struct sc_table **ret);
/* Adds the entries of these directories to c->removals. */
struct sc_error *sc_run_clear(struct sc_run *x, struct sc_commit *c, const struct sc_str *directories, size_t n);
/* The error for a new table whose directory has files. */
struct sc_error *sc_run_check_empty(struct sc_run *x, const struct sc_table *t);

/* ---- entry.c ---- */
/* Where a schema's managed tables lie, and one of that name. */
struct sc_error *sc_run_schema_path(struct sc_run *x, const struct sc_schema_info *info, struct sc_str *ret);
struct sc_error *sc_run_managed_path(struct sc_run *x, struct sc_str schema, struct sc_str name, struct sc_str *ret);
/* Gives t these partitions, which are sorted here; the statistics of others go. */
struct sc_error *sc_run_set_partitions(struct sc_run *x, struct sc_table *t, struct sc_partition *v, size_t n);

/* ---- partition_names.c ---- */
/* Are decimals below 1E-6 written with an exponent in the names of t's partitions? Takes no lock. */
struct sc_error *sc_run_uses_exponents(struct sc_run *x, const struct sc_table *t, bool *ret);
/* If so, these respell what a cast gave: the value of partition column c, or a name, which may lack its last columns.
 */
struct sc_error *sc_partition_value_with_exponent(struct sc_arena *a, const struct sc_table *t, uint32_t c,
                                                  struct sc_str *value);
struct sc_error *sc_partition_name_with_exponents(struct sc_arena *a, const struct sc_table *t, struct sc_str *name);

#endif
