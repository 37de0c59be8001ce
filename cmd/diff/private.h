/* What the steps of one comparison share.
 *
 * The functions that build SQL never fail: without memory they set `failed` and return an empty text, and no statement
 * runs after that. User's names never become identifiers: column i is c<i>, and d<i> with its arrays sorted. */
#ifndef SC_CMD_DIFF_PRIVATE_H
#define SC_CMD_DIFF_PRIVATE_H

#include "base/vec.h"
#include "diff.h"

/* The type in which a column is compared. Maps have become arrays of entries, and variants strings. */
struct shape {
    enum { SHAPE_EXACT, SHAPE_REAL, SHAPE_ARRAY, SHAPE_STRUCT } kind;
    bool has_reals, has_arrays; /* itself or below; false for a key, which must match exactly */
    struct sc_diff_tolerance tolerance;
    const char *field; /* its name in a struct, as a literal */
    struct shape *children;
    uint32_t n_children;
};

struct column {
    struct shape shape;
    const char *of[2]; /* converts each side's column, x<position>, to that shape */
};

struct texts {
    const char **v;
    size_t n, cap;
};

struct diff {
    struct sc_session *session;
    const struct sc_cancel *cancel;
    const struct sc_diff_options *options;
    const struct sc_zone *zone;
    struct sc_arena *result_arena, scratch;
    struct sc_diff_result *result;
    bool failed, has_escapes;
    uint32_t n_views, n_variables;
    const char *sources[2]; /* for FROM */
    struct sc_schema schemas[2];
    const char *loss; /* what was not read as it is stored; NULL: all was */
    /* Paths of columns and fields in text files: numbers with too few digits to show rounding, and strings that hold
     * JSON as it is written. */
    struct texts short_numbers[2], json_texts[2];
    struct column *columns; /* parallel to the result's */
    uint32_t n_columns;
    /* The rows without a partner so far, for FROM: s (0 for A), h (the row's hash), id, and c<i> and d<i>. Their
     * numbers are the result's `unpaired`. */
    const char *rest;
};

static inline struct sc_error *diff_inputs_changed(void) {
    return SC_ERR(INVALID_ARGUMENT, {"what", "A side has changed during the comparison"},
                  {"reason", "compare fixed versions, and queries that return the same rows each time"});
}

/* ---- sql.c ---- */

const char *diff_sql(struct diff *d, const char *format, ...) SC_PRINTF(2, 3);
const char *diff_literal(struct diff *d, struct sc_str text);
const char *diff_variable(struct diff *d); /* a new name for a lambda's parameter */
void diff_add(struct diff *d, struct texts *list, const char *text);
const char *diff_join(struct diff *d, const struct texts *list);
/* Joins by an operator in a balanced tree, which stays shallow for thousands of terms. */
const char *diff_fold(struct diff *d, const struct texts *list, const char *op, const char *if_empty);

typedef struct sc_error *(*diff_row_fn)(struct diff *d, const struct sc_vec *columns, uint32_t row, void *context);
struct sc_error *diff_query(struct diff *d, const char *sql, diff_row_fn each, void *context);
const char *diff_new_view_name(struct diff *d);
/* A temporary view of a query that is analyzed once, which fixes its files and versions. The schema lies in scratch. */
struct sc_error *diff_define(struct diff *d, const char *query, const char **ret_name, struct sc_schema *ret_schema);
/* Runs a query and keeps its rows on the executors, in memory or on disk, as a temporary view. */
struct sc_error *diff_store(struct diff *d, const char *query, const char **ret_name);
void diff_drop_views(struct diff *d, uint32_t n_kept);      /* the latest ones */
sc_i128 diff_integer(const struct sc_vec *v, uint32_t row); /* 0 for null */
struct sc_error *diff_value(struct diff *d, const struct sc_vec *v, uint32_t row, struct sc_str *ret);

/* ---- files.c, types.c ---- */

/* Which strings of a path may stand for other types. */
struct diff_strings {
    struct texts partitions;       /* the names of columns that directories hold */
    bool is_text;                  /* so may all others */
    bool is_json;                  /* those are as SC_JSON_VERBATIM reads them */
    bool stay_strings;             /* the user wants no types */
    const struct sc_type *written; /* as in sc_diff_side */
    bool is_positional;            /* the files do not name those columns */
};

/* For a path whose format is in the result. *ret is for FROM. */
struct sc_error *diff_open_files(struct diff *d, unsigned s, const struct sc_diff_side *side, bool has_tabs,
                                 const char **ret);
/* Replaces *source, which is for FROM and has that schema. *ret_has_replacements: a name or a value has U+FFFD. */
struct sc_error *diff_restore_types(struct diff *d, unsigned s, const struct diff_strings *strings,
                                    const struct sc_schema *schema, const char **source, bool *ret_has_replacements);

/* ---- side.c, columns.c ---- */

const char *diff_child_path(struct diff *d, const char *parent, struct sc_str name); /* column.field */
struct sc_error *diff_open_side(struct diff *d, unsigned s, const struct sc_diff_side *side);
struct sc_error *diff_match_columns(struct diff *d);

/* ---- values.c: expressions over a value `x` of a shape ---- */

enum hash_mode {
    HASH_EXACT,
    HASH_WITHOUT_REALS, /* equal for values within the tolerance */
    HASH_COARSE,        /* nearly always so, and differs for distant numbers */
    HASH_FINE,          /* on a finer grid, which each further seed shifts and halves */
};

/* Arguments of xxhash64 that determine a value that is not null. */
const char *diff_hash_arguments(struct diff *d, const struct shape *t, const char *x, enum hash_mode mode, int seed);
/* Of all c<i>. Two seeds give the two halves of a 128-bit hash. Only HASH_EXACT depends on the order in arrays. */
const char *diff_row_hash(struct diff *d, enum hash_mode mode, int seed);
const char *diff_sorted(struct diff *d, const struct shape *t, const char *x);
/* A weighted mean of the numbers in x, on a scale whose unit is the tolerance. `variant` selects the weights. */
const char *diff_projection(struct diff *d, const struct shape *t, const char *x, uint32_t variant);
const char *diff_weighted_mean(struct diff *d, const struct texts *terms, uint32_t variant);
const char *diff_is_close(struct diff *d, const struct shape *t, const char *x, const char *y);
const char *diff_deviation(struct diff *d, const struct shape *t, const char *x, const char *y, bool is_relative);
/* The name of column i with sorted arrays. */
const char *diff_sorted_name(struct diff *d, uint32_t i);

/* ---- round.c ---- */

/* One attempt to pair the remaining rows: those that agree in all columns that are not free to change. */
struct round {
    const bool *is_free;  /* by column; NULL: none */
    bool needs_unique;    /* no other row may compete for the partner */
    bool allows_one;      /* pairs rows whose numbers are roughly equal, if only one column has changed */
    bool has_grid;        /* pairs only rows whose numbers each lie in the same cell of a grid */
    uint32_t variant;     /* of the projection and the grid */
    const char *partners; /* a map from ids of A to ids of B; pairs only those */
    /* If set, receives a query for the pairs, and the caller collects their cells. */
    struct texts *provisional;
    uint64_t paired;      /* out */
    bool may_have_missed; /* out: another variant, or a less strict round, may pair more */
};

struct sc_error *diff_run_round(struct diff *d, struct round *r);
/* The rows of both sides, in the form of the rest, of those of a round's candidates that meet a condition. */
const char *diff_rows_of(struct diff *d, const char *view, const char *condition);
/* The enum sc_diff_class of a_c<i> and b_c<i>, which with arrays also takes a_d<i> and b_d<i>. */
const char *diff_class_of(struct diff *d, uint32_t i);
/* Adds the counts and examples of the pairs that are `ok` to the result's columns. Each has those values, their class
 * k<i>, an a_id and its number of copies, n. */
struct sc_error *diff_collect_cells(struct diff *d, const char *view);

/* ---- exchange.c ---- */

/* Pairs more of the rest at the cost of provisional pairs. *pairs, for FROM, loses those. */
struct sc_error *diff_exchange_partners(struct diff *d, const char **pairs);

/* ---- bulk.c ---- */

/* `rows` has s and c<i> of both sides. Moves pairs from the result's equal ones to their class. *ret_rows: the rows
 * that are still to be compared, or NULL. */
struct sc_error *diff_pair_in_bulk(struct diff *d, const char *rows, const char **ret_rows);

/* ---- pairing.c ---- */

struct sc_error *diff_pair_rows(struct diff *d);

#endif
