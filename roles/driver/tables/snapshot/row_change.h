/* What DELETE, UPDATE and MERGE ask of a table format. The command computes which rows go and which come; the format
 * decides how to store that. Threading and memory are those of provider.h. */
#ifndef SC_TABLES_ROW_CHANGE_H
#define SC_TABLES_ROW_CHANGE_H

#include "select.h"

/* Columns beside the table's own. */
#define SC_ROW_FILE SC_STR("__sparkc_file")         /* INT: the format's number of a data file */
#define SC_ROW_POSITION SC_STR("__sparkc_position") /* BIGINT: in that file, from 0 */
#define SC_ROW_ID SC_STR("__sparkc_row_id")         /* BIGINT: whatever the format wants an updated row to keep */
#define SC_ROW_ADDRESS_COLUMNS 3u                   /* those */
#define SC_ROW_ACTION SC_STR("__sparkc_action")     /* INT: an sc_row_action */
#define SC_ROW_OLD_FORMAT "__sparkc_old_%u"         /* the column with this ordinal, before the change */

enum sc_row_action {
    SC_ROW_KEEP, /* it has a match, but no clause applies */
    SC_ROW_DELETE,
    SC_ROW_DELETE_UNMATCHED,
    SC_ROW_UPDATE,
    SC_ROW_UPDATE_UNMATCHED,
    SC_ROW_INSERT,
    SC_ROW_ACTIONS
};

struct sc_row_rule { /* for a column without an assignment; each may be NULL */
    sc_sql default_value;
    sc_sql generation; /* over the new row */
    sc_sql identity;   /* a window function that numbers the inserted rows */
    bool allows_explicit_identity;
};

/* The first member of a format's state of one statement. */
struct sc_row_change {
    /* ---- set by the format ---- */
    const char *name; /* for messages */
    /* The version that is changed: its n_columns, then SC_ROW_FILE, SC_ROW_POSITION and SC_ROW_ID, then its hidden
     * columns. */
    const struct sc_logical *scan;
    uint32_t n_columns;
    const bool *is_partition; /* by column: each file has one value */
    /* The struct of new rows, with CHAR and VARCHAR. It begins with the columns of `scan`. */
    struct sc_type row;
    const struct sc_row_rule *rules; /* by column */
    bool evolves_schema, needs_old_values;
    struct sc_str data_directory;    /* executors can write there, and the table's orphan files are searched there */
    const struct sc_option *options; /* among them those of its storage */
    uint32_t n_options;

    /* ---- set by the command, before `write` ---- */
    const struct sc_logical *reads[SC_MATCH_KINDS]; /* analyzed plans of all that the result depends on; may be NULL */
    const char *condition, **clause_conditions;     /* as text; each may be NULL */
    /* The change set, which is stored and may be read several times: SC_ROW_ACTION, SC_ROW_FILE, SC_ROW_POSITION and
     * SC_ROW_ID; the columns of `row` if some row is updated or inserted; the old values if they are needed. NULL if
     * only whole files are deleted. */
    const struct sc_relation *rows;
    uint64_t counts[SC_ROW_ACTIONS], n_source_rows;
    sc_ms source_ms;      /* that storing it took */
    bool uses_identities; /* at most one value of each for each inserted row */
};

static inline uint64_t sc_rows_deleted(const struct sc_row_change *c) {
    return c->counts[SC_ROW_DELETE] + c->counts[SC_ROW_DELETE_UNMATCHED];
}

static inline uint64_t sc_rows_updated(const struct sc_row_change *c) {
    return c->counts[SC_ROW_UPDATE] + c->counts[SC_ROW_UPDATE_UNMATCHED];
}

static inline const char *sc_modify_operation(const struct sc_ast_modify *s) {
    return s->source ? "MERGE" : s->clauses->deletes ? "DELETE" : "UPDATE";
}

/* In the order of their calls. */
struct sc_row_operations {
    /* *ret is NULL if the table records that this change was made before. Else `end` must follow. */
    struct sc_error *(*begin)(struct sc_run *x, const struct sc_table *t, const struct sc_ast_modify *s,
                              struct sc_row_change **ret);
    /* Extends `row` and `rules` by what this struct has more, and may widen types. */
    struct sc_error *(*evolve)(struct sc_row_change *c, const struct sc_type *columns);
    /* At most once for each file. `bits` has its deleted and updated positions, and lasts for the call; none: all. */
    struct sc_error *(*remove_rows)(struct sc_row_change *c, uint32_t file, const uint64_t *bits, size_t n_words);
    struct sc_error *(*write)(struct sc_row_change *c);
    /* Commits if `failure` is NULL. Else it cleans up, takes that, and returns the error to report. */
    struct sc_error *(*end)(struct sc_row_change *c, struct sc_error *failure);
    bool reports_no_counts; /* its statements have no result */
    bool checks_casts;      /* an assignment takes only the casts of an INSERT */
};

#endif
