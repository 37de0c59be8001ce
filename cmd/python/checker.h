/* Runs contrib/python/sparkc_check, which is `sparkc check`. Its sources travel in memory, so no file is written. */
#ifndef SC_CMD_PYTHON_CHECKER_H
#define SC_CMD_PYTHON_CHECKER_H

#include "base/error.h"

struct sc_python_check {
    bool as_json;
    const char *const *excluded;
    size_t n_excluded;
    char *const *paths;
    size_t n_paths;
};

/* The process becomes Python; it returns only on failure. */
struct sc_error *sc_python_exec_checker(const struct sc_python_check *check);

#endif
