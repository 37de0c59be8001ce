/* Static Java methods for reflect() that no SQL function computes with Java's rules. The analyzer's java.def has the
 * others. All functions are thread-safe. */
#ifndef SC_FUNCTIONS_JAVA_METHODS_H
#define SC_FUNCTIONS_JAVA_METHODS_H

#include "base/buf.h"
#include "roles/common/expr/expr.h"

#define SC_JAVA_ARGS_MAX 2u

struct sc_call;
struct sc_java_method;

struct sc_java_call {
    struct sc_call *kernel;
    const struct sc_java_method *method;
    struct sc_value args[SC_JAVA_ARGS_MAX]; /* none is null */
    uint32_t n_args;
    enum sc_type_id type; /* of the first argument */
    struct sc_buf *out;   /* receives the result as String.valueOf prints it; check out->failed afterwards */
};

struct sc_java_method {
    const char *class_name;
    const char *name;
    const char *parameters;                    /* see sc_java_accepts; one or two */
    bool (*run)(const struct sc_java_call *c); /* false where Java throws an exception */
    int variant;                               /* for `run`: a radix, a width in bits, or a choice */
    const char *of_null;                       /* the result for a null argument; NULL: SQL's NULL */
};

/* Do the arguments have the types of the parameters? A letter each: s string, b boolean, i int, l bigint, d double,
 * I int or bigint, F float or double, n any number but a decimal. All of I, F and n must have the same type. */
bool sc_java_accepts(const char *parameters, const struct sc_expr *const *args, uint32_t n_args);
/* NULL if there is no such method for these arguments. */
const struct sc_java_method *sc_java_find(struct sc_str class_name, struct sc_str name,
                                          const struct sc_expr *const *args, uint32_t n_args);
bool sc_java_has_class(struct sc_str class_name);

/* ---- java_url.c: (string [, charset]) ---- */
bool sc_java_url_decode(const struct sc_java_call *c);
bool sc_java_url_encode(const struct sc_java_call *c);

#endif
