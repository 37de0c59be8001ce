/* Answers what the engine would refuse or ignore. Nothing runs, and no file is opened. One thread for each checker.
 *
 * A request is a kind and its arguments. Its answer is a JSON array of objects, each with a "kind":
 *
 *     split TEXT                  end: `at` is behind a statement
 *     statement TEXT              error, or what it names (uses.h)
 *     expression TEXT             the same
 *     function NAME               function, unless it is built in
 *     source FORMAT OPTION...     error or warnings
 *     option FORMAT KEY VALUE     error
 *     refusals                    the rows of conf/refusals/refusals.def
 *     setting KEY VALUE           error, warning, or built_in for one that only enables what sparkc always has
 *     key KEY                     warning, for a setting whose value is not known
 *     scheme NAME                 error
 *     ml CLASS                    error; the name is without org.apache.spark.ml
 *
 * An error has a "class" and a "message", a warning a "message". "at" is a byte offset in TEXT. */
#ifndef SC_DRIVER_CHECK_H
#define SC_DRIVER_CHECK_H

#include "roles/common/conf/conf.h"

struct sc_checker { /* zeroed at first */
    /* Those of all `setting` requests. Text that the default grammar rejects gets a second try with them. */
    struct sc_conf settings;
};

/* Appends the answer to `out`. INVALID_ARGUMENT for a request that is none of the above. */
struct sc_error *sc_checker_answer(struct sc_checker *c, const struct sc_str *request, size_t n, struct sc_buf *out);
void sc_checker_free(struct sc_checker *c);

#endif
