/* One write statement under one fault, and the checks that follow it. */
#ifndef SC_TEST_TRIAL_H
#define SC_TEST_TRIAL_H

#include <stddef.h>
#include <stdint.h>

#include "inject.h"

#define TRIAL_NO_TABLE INT64_C(-1)

struct scenario {
    const char *name;
    const char *setup[5];  /* ends with NULL */
    const char *write;     /* changes the table t, and can be repeated */
    int64_t before, after; /* sum(id * v + p) of t */
    const char *probe;     /* a query for another BIGINT than that; may be NULL */
};

extern const struct scenario scenarios[];
extern const size_t n_scenarios;

struct trial { /* shared with the process that runs it */
    struct inject_plan plan;
    bool has_succeeded;
    bool may_have_committed;   /* by what its error says */
    char problem[600];         /* empty if all is well */
    struct inject_stack stack; /* of a crash or a leak */
};

/* All of these work in the current directory. */
/* Creates the initial warehouse and counts the calls of trial->plan.kind. Exits if that fails. */
void trial_prepare(const struct scenario *scenario, struct trial *trial);
/* In a child process, which is killed after `deadline_s`. */
void trial_run(const struct scenario *scenario, struct trial *trial, unsigned deadline_s);
void trial_remove(const char *path);

#endif
