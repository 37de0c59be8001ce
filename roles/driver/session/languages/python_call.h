/* Calls of Python code while a statement is planned or committed. The driver has no Python workers, so a call is a job
 * of one task, and runs on an executor. Threading is that of the statement (session.h). */
#ifndef SC_SESSION_PYTHON_CALL_H
#define SC_SESSION_PYTHON_CALL_H

#include "base/error.h"
#include "base/str.h"

struct sc_run;

/* `function_record` is as in sc_python_function, and `name` is for errors. *ret is what the worker passes to Job.reply,
 * in the statement's arena. Waits until then, or until the statement is cancelled. Errors are those of any Python
 * function, such as PYTHON_EXCEPTION. */
struct sc_error *sc_run_python_call(struct sc_run *x, struct sc_str name, struct sc_str function_record,
                                    struct sc_str *ret);

#endif
