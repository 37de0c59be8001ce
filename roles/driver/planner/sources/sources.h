/* What readers, writers and catalog operations share. Results are in p->a. */
#ifndef SC_PLANNER_SOURCES_SOURCES_H
#define SC_PLANNER_SOURCES_SOURCES_H

#include "roles/driver/commands/io.h"
#include "roles/driver/planner/tree.h"

struct sc_plan_options { /* zero is empty */
    struct sc_option *v;
    size_t n, cap;
};

/* ---- read.c ---- */

/* Copies its arguments, and notes a failure as tree.h does. Replaces an option of that key, whatever its case. */
void sc_plan_set_option(struct sc_df_planner *p, struct sc_plan_options *to, const char *key, struct sc_str value);
/* For the entries of a map<string, string>, which have another type in each message. */
#define SC_PLAN_OPTIONS(p, to, entries, count)          \
    for (size_t entry_ = 0; entry_ < (count); entry_++) \
    sc_plan_set_option((p), (to), (entries)[entry_]->key, sc_str_c((entries)[entry_]->value))
/* Removes an option and returns its value; .p NULL: there is none. */
struct sc_str sc_plan_take_option(struct sc_plan_options *from, const char *key);
/* May the path of load() or save() replace the option `path`? */
bool sc_plan_path_overrides_option(const struct sc_df_planner *p);
/* The short name of a data source; empty if none is given. UNSUPPORTED_FEATURE for those that only Spark has. */
struct sc_error *sc_plan_format(struct sc_df_planner *p, const char *source, struct sc_str *ret);
/* The name of a table, schema or function as SQL spells it. Its place is in `text`. */
struct sc_error *sc_plan_identifier(struct sc_df_planner *p, const char *text, struct sc_ast_name *ret);

/* ---- infer.c ---- */

struct sc_plan_texts {
    Connect__Parse__ParseFormat format;
    struct sc_plan_input records; /* one column of strings, none of them null */
    struct sc_plan_options options;
};

/* The struct type that JSON or XML records have in common. Runs a job; the driver reads them only to sample. */
struct sc_error *sc_plan_infer_schema(struct sc_df_planner *p, const struct sc_plan_texts *texts,
                                      const struct sc_type **ret);
/* The columns that a CSV record names, or has if the options specify no header: all are strings. */
struct sc_error *sc_plan_csv_columns(struct sc_df_planner *p, const struct sc_plan_options *options,
                                     struct sc_str record, struct sc_schema *ret);
/* Widens those columns to the types of the records. */
struct sc_error *sc_plan_infer_csv(struct sc_df_planner *p, const struct sc_plan_texts *texts,
                                   struct sc_schema *columns);

#endif
