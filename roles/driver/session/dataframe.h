/* DataFrames: relations that are analyzed once and then extended, run or stored as views any number of times.
 *
 * A DataFrame is counted (sc_shared_ref, sc_shared_unref) and immutable once analyzed, so any thread may read it. It
 * holds the DataFrames and tables that it was made of. The functions that take a session follow session.h. */
#ifndef SC_DRIVER_DATAFRAME_H
#define SC_DRIVER_DATAFRAME_H

#include "roles/driver/compiler/parser/ast.h"
#include "session.h"

/* DataFrame.observe, somewhere in a DataFrame's plan. */
struct sc_observation {
    struct sc_str name;
    int64_t plan_id;
    const struct sc_dataframe *metrics; /* one row */
};

struct sc_dataframe {
    struct sc_shared shared; /* its arena holds the tree and the plan */
    struct sc_hold hold;
    const struct sc_ast_rel *tree;
    uint64_t identity; /* those of a session with the same one draw the same random values; 0: it is like no other */
    /* Set by sc_session_analyze. */
    const struct sc_resolved *resolved;
    const struct sc_logical *plan; /* analyzed; out[i] is column i */
    struct sc_schema schema;       /* with comments, metadata and user-defined types */
    uint32_t n_observations;
    const struct sc_observation *observations;
    /* The views and files that its own analysis looked up; its inputs have theirs. */
    size_t n_reads;
    const struct sc_txn_read *reads;
};

/* An empty one with one reference, in whose arena the caller builds its tree. */
struct sc_error *sc_dataframe_new(struct sc_dataframe **ret);
/* The DataFrame that `s` is, or NULL if it is something else. */
const struct sc_dataframe *sc_dataframe_of(const struct sc_shared *s);
/* Analyzes df->tree. `text` is what the tree's places refer to, or empty; `params` are the arguments of its parameter
 * markers, or NULL; both lie in df's arena. After an error the DataFrame may be given another tree. */
struct sc_error *sc_session_analyze(struct sc_session *s, struct sc_dataframe *df, struct sc_str text,
                                    const struct sc_vars *params, const struct sc_cancel *cancel);

/* The same for a DataFrame that is one relation, which it must hold. */
struct sc_error *sc_session_analyze_leaf(struct sc_session *s, struct sc_dataframe *df,
                                         const struct sc_relation *relation, const struct sc_cancel *cancel);

/* SELECT * FROM df, in `a`, for a statement; NULL: out of memory. The caller holds df until the result is freed. */
const struct sc_ast_query *sc_dataframe_query(struct sc_arena *a, const struct sc_dataframe *df);

/* For the statements that follow (compiler/python.h). It is borrowed, and may change between them. */
void sc_session_set_python(struct sc_session *s, const struct sc_python_session *python);

/* sc_session_run_tree with arguments for the statement's parameter markers. */
struct sc_error *sc_session_run_with(struct sc_session *s, const struct sc_ast_statement *tree,
                                     const struct sc_vars *params, const struct sc_cancel *cancel,
                                     struct sc_result **ret);

#endif
