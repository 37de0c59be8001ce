/* The relations of ML. */
#include "ml.h"
#include "roles/driver/ml/metrics/predictor.h"

static struct sc_error *apply(struct sc_ml_call *c, struct sc_ml_object *model, const struct sc_plan_input *in,
                              const struct sc_ast_rel **ret) {
    if (c->cls->transform)
        return c->cls->transform(c, model, in, ret);
    if (c->cls->predictor && model)
        return sc_ml_predict(c, model, in, ret);
    return sc_ml_wrong_role(c->cls, "a transformer");
}

static struct sc_error *apply_model(struct sc_request *r, struct sc_ml_object *model, const Connect__MlParams *params,
                                    const struct sc_plan_input *in, const struct sc_ast_rel **ret) {
    struct sc_ml_call c;
    SC_TRY(sc_plan_hold(&r->planner, sc_shared_ref(model)));
    SC_TRY(sc_ml_call_with(r, model->cls, &model->params, params, &c));
    return apply(&c, model, in, ret);
}

static struct sc_error *transform(struct sc_request *r, const Connect__MlRelation__Transform *m,
                                  const struct sc_ast_rel **ret) {
    struct sc_plan_input in;
    struct sc_model *model;
    struct sc_ml_call c;
    SC_TRY(sc_plan_input(&r->planner, m->input, &in));
    if (m->operator_case == CONNECT__ML_RELATION__TRANSFORM__OPERATOR_OBJ_REF) {
        SC_TRY(sc_model_claim(r, m->obj_ref, &model));
        return sc_model_release(r, model, apply_model(r, model->object, m->params, &in, ret));
    }
    SC_TRY(sc_ml_call_of(r, m->transformer, m->params, &c));
    if (sc_ml_is_model(c.cls))
        return sc_ml_wrong_role(c.cls, "usable before it is fitted or loaded");
    return sc_ml_checked(c.p, apply(&c, NULL, &in, ret));
}

struct sc_error *sc_ml_plan_relation(struct sc_request *r, ProtobufCBinaryData bytes, const struct sc_ast_rel **ret) {
    Connect__MlRelation *m;
    struct sc_ml_result result;
    SC_TRY(sc_wire_unpack(&r->mem, &connect__ml_relation__descriptor,
                          (struct sc_str){(const char *)bytes.data, bytes.len}, (void *)&m));
    if (m->ml_type_case == CONNECT__ML_RELATION__ML_TYPE_TRANSFORM)
        return transform(r, m->transform, ret);
    if (m->ml_type_case != CONNECT__ML_RELATION__ML_TYPE_FETCH)
        return sc_plan_invalid("an ML relation is empty, or of a kind that is newer than Spark 4.3");
    SC_TRY(sc_ml_fetch(r, m->fetch, &result));
    *ret = result.frame;
    return *ret ? NULL : sc_plan_invalid("the attribute of an ML object is not a DataFrame");
}
