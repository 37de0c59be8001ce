/* Tables whose catalog only records where their files are, and lends credentials for those, as Unity Catalog does.
 *
 * A loan is a set of the table's options of storage, so it goes wherever they go: to executors, and with DataFrames and
 * streams, which may know the table only by its path. Its terms are among them, so any holder can have it renewed.
 * Threading and memory are those of run.h. */
#ifndef SC_SESSION_LOANS_H
#define SC_SESSION_LOANS_H

#include "catalogs.h"

#define SC_LOAN_TABLE "fs.sparkc.loan.table"     /* its whole name, as sc_name_join writes it */
#define SC_LOAN_ACCESS "fs.sparkc.loan.access"   /* "read" or "write"; absent: nothing has been lent yet */
#define SC_LOAN_RENEWAL "fs.sparkc.loan.renewal" /* when it is due, in milliseconds since the epoch */

enum sc_access { SC_ACCESS_READ, SC_ACCESS_WRITE };

struct sc_loan {
    struct sc_option *options; /* of storage; may be none */
    uint32_t n_options;
    int64_t expiry_ms; /* since the epoch; 0: unknown */
};

/* The tables that such a catalog finds and lists have the option SC_LOAN_TABLE, and no credentials. */
struct sc_lender {
    /* `held` has the options and the path of the table `name`, as it was found. An error unless `access` is allowed. */
    struct sc_error *(*lend)(struct sc_run *x, const struct sc_namespace *ns, struct sc_str name,
                             const struct sc_table *held, enum sc_access access, struct sc_loan *ret);
    /* For a table that is to be created, with its name, format and absolute path. An error if `ns` cannot take it. */
    struct sc_error *(*lend_location)(struct sc_run *x, const struct sc_namespace *ns, const struct sc_table *t,
                                      struct sc_loan *ret);
    /* Records that table, whose files are complete, with its columns and partitioning. TABLE_EXISTS. */
    struct sc_error *(*register_table)(struct sc_run *x, const struct sc_namespace *ns, const struct sc_table *t);
};

bool sc_options_have_loan(const struct sc_option *options, uint32_t n);

static inline bool sc_table_is_lent(const struct sc_table *t) {
    return sc_options_have_loan(t->options, t->n_options);
}

/* Replaces *t by a copy with a new loan, unless it is not lent, or its loan allows `access` and is not due. */
struct sc_error *sc_run_borrow(struct sc_run *x, enum sc_access access, const struct sc_table **t);
/* The same for a table that outlives statements. *t is a reference, which may be exchanged for another. */
struct sc_error *sc_run_renew(struct sc_run *x, enum sc_access access, struct sc_table **t);
/* Removes all options of storage from a lent table, for a definition that is shown or stored. */
struct sc_error *sc_table_remove_loan(struct sc_arena *a, struct sc_table *t);
/* TABLE_OPERATION if t is lent. */
struct sc_error *sc_run_refuse_lent(struct sc_run *x, const struct sc_table *t, const char *operation);

#endif
