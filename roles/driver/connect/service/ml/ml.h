/* Private to the service's part for pyspark.ml. Functions that take a request need the session's lock and r->planner.
 */
#ifndef SC_CONNECT_ML_H
#define SC_CONNECT_ML_H

#include "roles/common/proto/connect/ml.pb-c.h"
#include "roles/driver/connect/service/service.h"
#include "roles/driver/ml/core/registry.h"

/* ---- models.c ---- */

/* An entry of a session's cache. Clones of the session share it. */
struct sc_model {
    struct sc_shared shared;
    struct sc_uuid id;
    struct sc_ml_object *object;
    size_t bytes; /* of the object, when it was added */
    bool claimed; /* under the server's mutex */
};

/* *ret_id is in r->mem. */
struct sc_error *sc_models_add(struct sc_request *r, struct sc_ml_object *o, char **ret_id);
bool sc_models_remove(struct sc_request *r, const char *id); /* false: there is none */
/* Those that the request may use. They are read and changed under the server's mutex. */
struct sc_session_models *sc_models_of(struct sc_request *r);
/* Waits, without the session's lock, until no other request uses the model. A request claims one model at a time, and
 * so plans its inputs first. The planner holds *ret. */
struct sc_error *sc_model_claim(struct sc_request *r, const Connect__ObjectRef *ref, struct sc_model **ret);
/* Ends the claim, unless m is NULL, and returns sc_ml_checked(e). */
struct sc_error *sc_model_release(struct sc_request *r, struct sc_model *m, struct sc_error *e);
/* The outcome of a callback that returned e. An error that it noted in the planner came first, and so prevails. */
struct sc_error *sc_ml_checked(struct sc_df_planner *p, struct sc_error *e);

/* ---- literals.c ---- */

struct sc_error *sc_ml_read_literal(struct sc_arena *a, const Connect__Expression__Literal *m, struct sc_ml_value *ret);
struct sc_error *sc_ml_write_literal(struct sc_arena *a, struct sc_ml_value v, Connect__Expression__Literal **ret);
/* A call, in r->planner.a, with the parameters of `base` and, over them, those of the message, which may be NULL. */
struct sc_error *sc_ml_call_with(struct sc_request *r, const struct sc_ml_class *cls, const struct sc_ml_params *base,
                                 const Connect__MlParams *m, struct sc_ml_call *ret);
/* The same for an operator that is named by its class. */
struct sc_error *sc_ml_call_of(struct sc_request *r, const Connect__MlOperator *op, const Connect__MlParams *m,
                               struct sc_ml_call *ret);
struct sc_error *sc_ml_write_params(struct sc_arena *a, const struct sc_ml_params *params, Connect__MlParams **ret);

/* ---- fetch.c ---- */

/* The planner holds what *ret refers to. */
struct sc_error *sc_ml_fetch(struct sc_request *r, const Connect__Fetch *m, struct sc_ml_result *ret);
/* CONNECT_ML.UNSUPPORTED_EXCEPTION: "`cls` is not `role`". */
struct sc_error *sc_ml_wrong_role(const struct sc_ml_class *cls, const char *role);

/* A model's class has data, so it cannot be used by its name alone. */
static inline bool sc_ml_is_model(const struct sc_ml_class *cls) {
    return cls->load || sc_str_ends(sc_str_c(cls->name), SC_STR("Model"));
}

/* ---- relations.c ---- */

/* `bytes`: an MlRelation. */
struct sc_error *sc_ml_plan_relation(struct sc_request *r, ProtobufCBinaryData bytes, const struct sc_ast_rel **ret);

#endif
