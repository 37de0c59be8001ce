/* The operators of pyspark.ml: their classes, the objects that a session keeps, and their parameters.
 *
 * A class is a constant in the directory of its algorithm, listed in the classes.def there; params.def has its
 * parameters. Its callbacks run on the thread that has the session, with the request's planner c->p. Whatever they
 * allocate from that is gone after the request, so a model copies what it keeps into its own arena. */
#ifndef SC_ML_ML_H
#define SC_ML_ML_H

#include <jansson.h>

#include "roles/driver/planner/native/job.h"

struct sc_ml_bundle; /* bundle.h */
struct sc_ml_class;
struct sc_ml_predictor; /* metrics/predictor.h */

/* A typed constant. Its parts lie in the arena that it was made in. */
struct sc_ml_value {
    const struct sc_type *type; /* NULL: its constructor ran out of memory */
    struct sc_value v;
};

struct sc_ml_named_value {
    const char *name;
    struct sc_ml_value value;
};

struct sc_ml_params { /* those that are set, validated and of the type in params.def; the others have their defaults */
    const char *uid;
    SC_VEC(struct sc_ml_named_value) set;
    SC_VEC(struct sc_ml_named_value) defaults; /* of a saved model; they override those in params.def */
};

/* A model or a summary. Counted (sc_shared_ref, sc_shared_unref), and used by one thread at a time. */
struct sc_ml_object {
    struct sc_shared shared; /* shared.mem holds all below */
    struct sc_hold hold;     /* DataFrames and objects that `state` refers to */
    const struct sc_ml_class *cls;
    struct sc_ml_params params;
    SC_VEC(struct sc_ml_named_value) attributes; /* sc_ml_set */
    struct sc_ml_object *summary;                /* of training, in `hold`; NULL: none */
    void *state;                                 /* the class's */
};

struct sc_ml_call {
    struct sc_df_planner *p;
    const struct sc_ml_class *cls;
    const struct sc_ml_params *params;
    /* While saving and loading. */
    const char *path;
    json_t *metadata;            /* the whole line; `save` may add members */
    uint32_t depth;              /* how many saved objects are around it */
    struct sc_ml_bundle *bundle; /* what `path` lies in; NULL: files */
};

/* An argument of a method, or its result: exactly one member is set. */
struct sc_ml_result {
    struct sc_ml_value value;
    const struct sc_ast_rel *frame;
    struct sc_ml_object **objects; /* borrowed: held by the planner or by their parent */
    uint32_t n_objects;
    bool is_list; /* of objects; else there is one */
};

struct sc_ml_method {
    const char *name;
    /* A letter for each argument, which is checked and converted: d double, i int, l long, z boolean, s string,
     * v vector, D, I, S arrays, t DataFrame, a any value. Those after a '|' are optional. */
    const char *args;
    struct sc_error *(*call)(struct sc_ml_call *c, struct sc_ml_object *self, const struct sc_ml_result *args,
                             uint32_t n_args, struct sc_ml_result *ret);
};

struct sc_ml_class {
    const char *name;                /* on the JVM, after "org.apache.spark.ml.": "clustering.KMeans" */
    const struct sc_ml_class *model; /* what an estimator returns */
    /* `model` is empty but for the parameters that it shares with the estimator. */
    struct sc_error *(*fit)(struct sc_ml_call *c, const struct sc_plan_input *data, struct sc_ml_object *model);
    /* `model` is NULL for a plain transformer. It must also work on a stream, and so should run no job. */
    struct sc_error *(*transform)(struct sc_ml_call *c, struct sc_ml_object *model, const struct sc_plan_input *in,
                                  const struct sc_ast_rel **ret);
    struct sc_error *(*evaluate)(struct sc_ml_call *c, const struct sc_plan_input *data, double *ret);
    /* A classifier or regressor describes itself here instead of having `transform`; it then has the methods of
     * metrics/predictor.h too. */
    struct sc_error *(*predictor)(struct sc_ml_call *c, struct sc_ml_object *model, struct sc_ml_predictor *ret);
    /* A model's data, in Spark's layout (persist.h). The metadata and the parameters are taken care of. */
    struct sc_error *(*save)(struct sc_ml_call *c, struct sc_ml_object *model);
    struct sc_error *(*load)(struct sc_ml_call *c, struct sc_ml_object *model);
    /* Ends with a NULL name; may be NULL. Looked up after the object's attributes and before those of `base`. */
    const struct sc_ml_method *methods;
    const struct sc_ml_class *base; /* only for its methods; may be NULL */
};

/* ---- value.c ---- */

struct sc_ml_value sc_ml_bool_value(bool v);
struct sc_ml_value sc_ml_int_value(int32_t v);
struct sc_ml_value sc_ml_long_value(int64_t v);
struct sc_ml_value sc_ml_double_value(double v);
/* These copy into `a`. */
struct sc_ml_value sc_ml_string_value(struct sc_arena *a, struct sc_str v);
struct sc_ml_value sc_ml_ints_value(struct sc_arena *a, const int32_t *v, size_t n);
struct sc_ml_value sc_ml_longs_value(struct sc_arena *a, const int64_t *v, size_t n);
struct sc_ml_value sc_ml_doubles_value(struct sc_arena *a, const double *v, size_t n);
struct sc_ml_value sc_ml_strings_value(struct sc_arena *a, const struct sc_str *v, size_t n);
struct sc_ml_value sc_ml_vector_value(struct sc_arena *a, struct sc_vector v);
struct sc_ml_value sc_ml_matrix_value(struct sc_arena *a, struct sc_matrix m, bool by_row);
/* An array of values of the type `element`, whose parts are not copied. */
struct sc_ml_value sc_ml_array_value(struct sc_arena *a, const struct sc_type *element, const struct sc_ml_value *v,
                                     size_t n);
/* The elements of an ARRAY<DOUBLE>, ARRAY<INT> or ARRAY<STRING>, v->n_items of them, copied into `a`; a null is zero.
 * NULL: out of memory. */
double *sc_ml_doubles_of(struct sc_arena *a, const struct sc_value *v);
int32_t *sc_ml_ints_of(struct sc_arena *a, const struct sc_value *v);
struct sc_str *sc_ml_strings_of(struct sc_arena *a, const struct sc_value *v);

/* The head of the function of a struct sc_ml_method. */
#define SC_ML_CALLBACK(name)                                                                    \
    struct sc_error *name(struct sc_ml_call *c SC_UNUSED, struct sc_ml_object *self SC_UNUSED,  \
                          const struct sc_ml_result *args SC_UNUSED, uint32_t n_args SC_UNUSED, \
                          struct sc_ml_result *ret)

/* ---- object.c ---- */

/* Held by the planner; to keep it longer, pass it to sc_ml_keep. It has those of c's parameters that its class has. */
struct sc_error *sc_ml_object_new(struct sc_ml_call *c, const struct sc_ml_class *cls, struct sc_ml_object **ret);
/* Takes a reference to a DataFrame or an object for as long as `owner` lives. Cycles leak. */
struct sc_error *sc_ml_keep(struct sc_ml_object *owner, void *shared);
/* An attribute that clients fetch by this static name, "toString" among them. The value must lie in o->shared.mem. */
struct sc_error *sc_ml_set(struct sc_ml_object *o, const char *name, struct sc_ml_value value);
/* The result of toString: the class, the uid and then `details`. NULL: out of memory. */
struct sc_error *sc_ml_return_description(struct sc_ml_call *c, const char *details, struct sc_ml_result *ret);
/* The same as the attribute toString, where it does not depend on parameters. */
struct sc_error *sc_ml_set_description(struct sc_ml_object *o, const char *details);
/* Errors about c's operator. `reason` is a printf format without a final period. */
SC_PRINTF(2, 3) struct sc_error *sc_ml_input_error(const struct sc_ml_call *c, const char *reason, ...); /* schema */
SC_PRINTF(2, 3) struct sc_error *sc_ml_data_error(const struct sc_ml_call *c, const char *reason, ...);  /* rows */
SC_PRINTF(2, 3) struct sc_error *sc_ml_failure(const struct sc_ml_call *c, const char *reason, ...);     /* solver */
const char *sc_ml_class_name(const struct sc_ml_class *cls); /* without its package */

/* ---- params.c ----
 * The value that is set, or else the default. If there is neither, or the class has no such parameter, these note an
 * error in c->p as tree.h does, and return zero or an empty value. Results last as long as the request. */

bool sc_ml_has(const struct sc_ml_call *c, const char *name);        /* does the class have it? */
bool sc_ml_is_set(const struct sc_ml_call *c, const char *name);     /* by the user */
bool sc_ml_is_defined(const struct sc_ml_call *c, const char *name); /* set, or with a default */
struct sc_ml_value sc_ml_get(const struct sc_ml_call *c, const char *name);
bool sc_ml_bool(const struct sc_ml_call *c, const char *name);
int64_t sc_ml_int(const struct sc_ml_call *c, const char *name); /* an int or a long */
double sc_ml_double(const struct sc_ml_call *c, const char *name);
/* Never NULL. One of several choices that ignore case comes in the spelling of params.def. */
const char *sc_ml_string(const struct sc_ml_call *c, const char *name);
const double *sc_ml_doubles(const struct sc_ml_call *c, const char *name, uint32_t *ret_n);
const int32_t *sc_ml_ints(const struct sc_ml_call *c, const char *name, uint32_t *ret_n);
const struct sc_str *sc_ml_strings(const struct sc_ml_call *c, const char *name, uint32_t *ret_n); /* NUL-terminated */
/* Sets a parameter of an object, for models whose training decides it. The value is copied. */
struct sc_error *sc_ml_put(struct sc_ml_object *o, const char *name, struct sc_ml_value value);
/* ML_INVALID_PARAMETER, for rules that params.def cannot state. */
SC_PRINTF(3, 4)
struct sc_error *sc_ml_param_error(const struct sc_ml_call *c, const char *name, const char *reason, ...);

#endif
