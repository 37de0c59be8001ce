/* Compares two tables by queries in a session, and prints the result. docs/migrating.md defines the terms.
 *
 * All of it runs on the session's thread. A result and what it refers to lie in the caller's arena. */
#ifndef SC_CMD_DIFF_H
#define SC_CMD_DIFF_H

#include "base/buf.h"
#include "roles/common/storage/losses.h"
#include "roles/driver/session/session.h"

#define SC_DIFF_EXAMPLES_MAX 100u

struct sc_diff_reader_option {
    const char *key, *value;
};

/* Exactly one of table, query and path is set. */
struct sc_diff_side {
    const char *label;                           /* for the report, which redacts it */
    const char *table;                           /* as SQL, so quoted where need be: cat.db.`a b`, parquet.`/x` */
    const char *query;                           /* SQL */
    const char *path;                            /* a file, directory, glob or URI */
    const char *format;                          /* of the path; NULL: detect it */
    const char *version, *timestamp;             /* of the table or path; at most one */
    const struct sc_diff_reader_option *options; /* the last one with a key counts */
    uint32_t n_options;
    const struct sc_type *written; /* a struct of the columns that were written to the path; NULL: unknown */
};

/* Two numbers differ by rounding if |a - b| <= absolute + relative * max(|a|, |b|). Finite and not negative. */
struct sc_diff_tolerance {
    double relative, absolute;
};

struct sc_diff_options {
    const char *const *keys; /* column names, not quoted */
    uint32_t n_keys;
    const char *const *ignored; /* likewise; a field of a struct is column.field */
    uint32_t n_ignored;
    bool allows_unknown_ignored; /* for one list that serves several tables */
    const char *where;           /* SQL; may be NULL */
    struct sc_diff_tolerance of_double, of_float;
    bool has_own_tolerance;        /* the user chose it, so it also applies to text that may be a decimal */
    struct sc_loss_warner *losses; /* the session's warner */
    uint32_t examples;             /* of each kind, up to SC_DIFF_EXAMPLES_MAX */
    bool ignores_types;
    bool counts_rounding, counts_array_order, counts_layout; /* as differences; layout: the columns' order and case */
};

#define SC_DIFF_DEFAULTS \
    ((struct sc_diff_options){.of_double = {1e-10, 1e-12}, .of_float = {1e-6, 1e-12}, .examples = 3})

enum sc_diff_schema_kind {
    SC_DIFF_ONLY_IN_A,
    SC_DIFF_ONLY_IN_B,
    SC_DIFF_TYPE,
    SC_DIFF_INCOMPARABLE, /* the types have no common one, so the values were not compared */
    SC_DIFF_CASE,
    SC_DIFF_POSITION, /* the first column or field that is out of order */
};

struct sc_diff_schema_change {
    enum sc_diff_schema_kind kind;
    const char *column;
    const char *of[2]; /* each side's type, name or position; NULL where it lacks the column */
};

/* How two values differ. A pair of rows has the greatest class of its values. */
enum sc_diff_class { SC_DIFF_EQUAL, SC_DIFF_ROUNDING, SC_DIFF_ARRAY_ORDER, SC_DIFF_CHANGED, SC_DIFF_CLASSES };

/* Values are text, cut after a few thousand bytes; p is NULL for a null. */
struct sc_diff_example {
    struct sc_str values[2];
    struct sc_str *row; /* A's values of the result's `identifying` columns */
};

struct sc_diff_cells {
    uint64_t count;
    struct sc_diff_example *examples;
    uint32_t n_examples;
};

struct sc_diff_column {
    const char *name;
    bool is_key;
    struct sc_diff_cells cells[SC_DIFF_CLASSES]; /* those that are equal are not counted */
    double max_absolute, max_relative;           /* deviation within the tolerance */
};

static inline bool sc_diff_column_differs(const struct sc_diff_column *c) {
    return c->cells[SC_DIFF_ROUNDING].count || c->cells[SC_DIFF_ARRAY_ORDER].count || c->cells[SC_DIFF_CHANGED].count;
}

struct sc_diff_side_result {
    const char *label;
    const char *format; /* of a path; else NULL */
    uint64_t rows;
    uint64_t unpaired;        /* missing rows for A, extra rows for B */
    struct sc_str **examples; /* of those, with a value for each column */
    uint32_t n_examples;
};

struct sc_diff_result {
    bool differs; /* under the options */
    struct sc_diff_side_result sides[2];
    struct sc_diff_schema_change *schema;
    uint32_t n_schema;
    struct sc_diff_column *columns; /* those that were compared, in A's order */
    uint32_t n_columns;
    uint32_t *identifying; /* indexes of the key's columns, or else of the first few */
    uint32_t n_identifying;
    uint64_t pairs[SC_DIFF_CLASSES];
    uint64_t ambiguous; /* pairs that are arbitrary, because several changed rows have their key */
};

/* Fills in a side from an argument of the command, which it borrows. `format` may be NULL; with one, the argument is a
 * path. A bare name is a path if it exists in the working directory. INVALID_ARGUMENT. */
struct sc_error *sc_diff_side_parse(struct sc_arena *a, const char *text, const char *format, struct sc_diff_side *ret);

/* Reads each side once if they are equal, else twice, and text files once more. Creates temporary views named
 * __sparkc_diff_N, and drops them. INVALID_ARGUMENT for an unknown column or format, if a side changes meanwhile, or if
 * no difference shows but something was not read; else the errors of queries. */
struct sc_error *sc_diff_run(struct sc_session *session, struct sc_arena *a, const struct sc_diff_side sides[2],
                             const struct sc_diff_options *options, const struct sc_cancel *cancel,
                             struct sc_diff_result *ret);

/* Both append, so that several results can follow each other; the caller checks out->failed. */
void sc_diff_put_text(struct sc_buf *out, const struct sc_diff_result *r);
/* An object without a newline. `name` is as in base/json_writer.h. */
void sc_diff_put_json(struct sc_buf *out, const char *name, const struct sc_diff_result *r);

#endif
