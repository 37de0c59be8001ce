/* Python functions, as a front end hands them to the compiler. Their records (roles/common/plan/record.h) are for
 * contrib/python/sparkc_worker; "groups" counts the DataFrames of a function of groups. With "sorted", its input is
 * their rows, whose first "keys" columns are the keys; else a row for each group. With "also empty", a function of
 * partitions is called for those without rows, if the program has stated them. The analyzer copies what it keeps.
 * Java and Scala functions take the same way, with records for contrib/java (planner/java/java.h). */
#ifndef SC_COMPILER_PYTHON_H
#define SC_COMPILER_PYTHON_H

#include "base/names/name.h"
#include "roles/common/column/type.h"
#include "roles/common/plan/record.h"

#define SC_JAVA_WORK "java"   /* the field that the record of every Java or Scala function has */
#define SC_JAVA_ORDER "order" /* one for each column that orders a group: A or D, and F or L for its nulls */

enum sc_python_kind {
    SC_PYTHON_SCALAR,
    SC_PYTHON_AGGREGATE, /* called with the list of a group's or a window frame's rows */
    SC_PYTHON_MAP,       /* makes any number of rows of a partition's */
    SC_PYTHON_TABLE,     /* a table function (UDTF) */
};

/* Families: of functions over iterators; of aggregates; of scalar functions in Java or Scala. */
enum { SC_PYTHON_ALONE, SC_PYTHON_OF_LISTS, SC_PYTHON_OF_JVM };

struct sc_python_function {
    struct sc_str name;
    struct sc_str record;
    const struct sc_type *returns; /* MAP, TABLE: the struct of a row. TABLE: NULL if its `analyze` decides */
    enum sc_python_kind kind;
    uint32_t family; /* calls of one family share a pass through a worker, except for the first two above */
    bool is_deterministic;
    bool takes_batches; /* TABLE: it is called for a batch of rows, so its results belong to no one row */
    /* Java and Scala. `returns` is NULL if a class decides it by the arguments. */
    const struct sc_type *takes; /* a struct of the parameters; NULL: they are not known */
    bool is_never_null;
};

static inline bool sc_is_java_record(struct sc_str function) {
    struct sc_str work;
    return sc_record_find(&function, SC_JAVA_WORK, &work);
}

struct sc_conf;
enum sc_java_role { SC_JAVA_FUNCTION, SC_JAVA_CONNECTOR_TASK, SC_JAVA_CONNECTOR_DRIVER };
/* Appends the fields of a job's record from which its JVM is started (physical/python.c). */
void sc_put_java_settings(struct sc_buf *record, const struct sc_conf *conf, enum sc_java_role role);

struct sc_python_session {
    struct sc_str id;     /* a worker serves only one */
    struct sc_str record; /* what every job needs, such as the session's files */
    uint32_t n_functions;
    const struct sc_python_function *const *functions;                         /* registered for SQL */
    void (*unregister)(const struct sc_python_session *s, struct sc_str name); /* of either kind */
};

/* NULL: it has none of that name. Table functions have names of their own. `s` may be NULL. */
static inline const struct sc_python_function *sc_python_registered(const struct sc_python_session *s,
                                                                    struct sc_str name, bool is_table) {
    for (uint32_t i = 0; s && i < s->n_functions; i++)
        if (sc_name_lower_eq(s->functions[i]->name, name) && (s->functions[i]->kind == SC_PYTHON_TABLE) == is_table)
            return s->functions[i];
    return NULL;
}

static inline const struct sc_python_function *sc_python_registered_either(const struct sc_python_session *s,
                                                                           struct sc_str name) {
    const struct sc_python_function *function = sc_python_registered(s, name, false);
    return function ? function : sc_python_registered(s, name, true);
}

#endif
