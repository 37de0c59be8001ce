#include "statement.h"

#include "run.h"

struct sc_error *sc_session_statement(struct sc_session *s, const struct sc_cancel *cancel, struct sc_str text,
                                      struct sc_error *(*fn)(struct sc_run *x, void *arg), void *arg) {
    struct sc_result *r = sc_result_new(s, cancel);
    struct sc_run x;
    SC_TRY_ALLOC(r);
    struct sc_error *e = sc_run_begin(s, r, &r->mem, text, &x);
    if (!e) {
        e = fn(&x, arg);
        sc_run_end(&x, e);
    }
    sc_result_free(r);
    return e;
}

struct sc_error *sc_session_command(struct sc_session *s, const struct sc_cancel *cancel, struct sc_str text,
                                    struct sc_error *(*fn)(struct sc_run *x, void *arg), void *arg,
                                    struct sc_result **ret) {
    struct sc_result *r = sc_result_new(s, cancel);
    struct sc_run x;
    SC_TRY_ALLOC(r);
    struct sc_error *e = sc_run_begin(s, r, &r->mem, text, &x);
    if (!e) {
        s->exclusive++;
        e = sc_statement_memory_check(&r->mem, fn(&x, arg));
        s->exclusive--;
        sc_run_end(&x, e);
    }
    if (e)
        sc_result_free(r);
    else
        *ret = r;
    return e;
}
