/* Fetch: a chain of method calls on a model, a summary or the client's helper object. */
#include "ml.h"
#include "roles/driver/ml/core/bundle.h"
#include "roles/driver/ml/metrics/predictor.h"
#include "roles/driver/session/output_directory.h"

#define HELPER_ID "______ML_CONNECT_HELPER______"
#define CHAIN_MAX 8u
#define ARGS_MAX 32u

struct invocation {
    const char *name;
    struct sc_ml_result args[ARGS_MAX];
    uint32_t n_args;
};

struct sc_error *sc_ml_wrong_role(const struct sc_ml_class *cls, const char *role) {
    return SC_ERR(ML_UNSUPPORTED, {"message", SC_F("%s is not %s.", sc_ml_class_name(cls), role)});
}

static struct sc_error *no_attribute(const struct sc_ml_class *cls, const char *name) {
    return SC_ERR(ML_ATTRIBUTE, {"className", SC_F(SC_ML_PACKAGE "%s", cls->name)}, {"attribute", name});
}

/* ---- arguments ---- */

static struct sc_error *read_invocation(struct sc_request *r, const Connect__Fetch__Method *m, struct invocation *ret) {
    if (!m->method || m->n_args > ARGS_MAX)
        return sc_plan_invalid(SC_F("a method of an ML object has no name, or more than %u arguments", ARGS_MAX));
    ret->name = m->method;
    ret->n_args = (uint32_t)m->n_args;
    for (size_t i = 0; i < m->n_args; i++) {
        struct sc_plan_input in = {0};
        if (m->args[i]->args_type_case == CONNECT__FETCH__METHOD__ARGS__ARGS_TYPE_INPUT)
            SC_TRY(sc_plan_input(&r->planner, m->args[i]->input, &in));
        else
            SC_TRY(sc_ml_read_literal(r->planner.a, m->args[i]->param, &ret->args[i].value));
        ret->args[i].frame = in.rel;
    }
    return NULL;
}

static struct sc_error *convert_argument(struct sc_ml_call *c, struct invocation *call, uint32_t i, char letter) {
    struct sc_ml_result *arg = &call->args[i];
    const char *wanted = letter == 't' ? "DataFrame" : letter == 'v' ? "vector" : letter == 'a' ? "value" : NULL;
    if (arg->frame ? letter == 't' : letter == 'a')
        return NULL;
    if (!arg->frame && letter != 't') {
        SC_TRY(sc_ml_convert(c->p->a, sc_ml_letter_type(letter), arg->value, &arg->value));
        if (arg->value.type)
            return NULL;
    }
    SC_TRY_ALLOC(wanted = wanted ? wanted : sc_type_name(c->p->a, sc_ml_letter_type(letter)));
    return sc_ml_input_error(c, "the type of argument %u of %s must be %s", i + 1, call->name, wanted);
}

static struct sc_error *invoke(struct sc_ml_call *c, const struct sc_ml_method *method, struct sc_ml_object *self,
                               struct invocation *call, struct sc_ml_result *ret) {
    const char *letters = method->args ? method->args : "";
    const size_t required = strcspn(letters, "|"), most = strlen(letters) - (letters[required] == '|');
    if (call->n_args < required || call->n_args > most)
        return sc_ml_input_error(c, "%s does not take %u arguments", call->name, call->n_args);
    for (uint32_t i = 0; i < call->n_args; i++)
        SC_TRY(convert_argument(c, call, i, letters[i + (i >= required)]));
    return sc_ml_checked(c->p, method->call(c, self, call->args, call->n_args, ret));
}

/* ---- models and summaries ---- */

static const struct sc_ml_method *find_in(const struct sc_ml_method *methods, const char *name) {
    for (; methods && methods->name; methods++)
        if (!strcmp(methods->name, name))
            return methods;
    return NULL;
}

static const struct sc_ml_method *find_method(const struct sc_ml_class *cls, const char *name) {
    const struct sc_ml_method *method = find_in(cls->methods, name);
    for (const struct sc_ml_class *at = cls->base; at && !method; at = at->base)
        method = find_in(at->methods, name);
    return method || !cls->predictor ? method : find_in(sc_ml_predictor_methods, name);
}

/* "getSplits" for the parameter "splits". */
static struct sc_error *get_param(struct sc_ml_call *c, const char *name, struct sc_ml_result *ret) {
    const char *param = !strncmp(name, "get", 3) && name[3] ? SC_F("%c%s", sc_lower(name[3]), name + 4) : "";
    if (!sc_ml_has(c, param))
        return no_attribute(c->cls, name);
    ret->value = sc_ml_get(c, param);
    return sc_tree_error(c->p);
}

static struct sc_error *common_attribute(struct sc_ml_call *c, struct sc_ml_object *o, const char *name,
                                         struct sc_ml_result *ret) {
    if (!strcmp(name, "summary")) {
        *ret = (struct sc_ml_result){.objects = &o->summary, .n_objects = 1};
        return o->summary ? NULL : SC_ERR(ML_SUMMARY_LOST, {"objectName", o->params.uid});
    }
    if (!strcmp(name, "bundle") && (o->cls->transform || o->cls->predictor))
        return sc_ml_bundle_of(c, o, ret);
    if (!strcmp(name, "hasSummary"))
        ret->value = sc_ml_bool_value(o->summary != NULL);
    else if (!strcmp(name, "uid") || !strcmp(name, "toString"))
        ret->value = sc_ml_string_value(c->p->a, sc_str_c(o->params.uid));
    else if (!strcmp(name, "estimatedSize"))
        ret->value = sc_ml_long_value((int64_t)o->shared.mem.total);
    else
        return get_param(c, name, ret);
    return NULL;
}

static struct sc_error *call_object(struct sc_df_planner *p, struct sc_ml_object *o, struct invocation *call,
                                    struct sc_ml_result *ret) {
    struct sc_ml_call c = {.p = p, .cls = o->cls, .params = &o->params};
    const struct sc_ml_method *method = find_method(o->cls, call->name);
    *ret = (struct sc_ml_result){0};
    SC_TRY(sc_plan_hold(p, sc_shared_ref(o)));
    for (size_t i = o->attributes.n; i-- && !call->n_args;) {
        if (!strcmp(o->attributes.v[i].name, call->name)) {
            ret->value = o->attributes.v[i].value;
            return NULL;
        }
    }
    if (method)
        return invoke(&c, method, o, call, ret);
    return call->n_args ? no_attribute(o->cls, call->name) : common_attribute(&c, o, call->name, ret);
}

static struct sc_error *call_chain(struct sc_df_planner *p, struct sc_ml_object *o, struct invocation *calls, size_t n,
                                   struct sc_ml_result *ret) {
    for (size_t i = 0; i + 1 < n; i++) {
        SC_TRY(call_object(p, o, &calls[i], ret));
        if (!ret->objects || ret->is_list)
            return no_attribute(o->cls, SC_F("%s.%s", calls[i].name, calls[i + 1].name));
        o = ret->objects[0];
    }
    return call_object(p, o, &calls[n - 1], ret);
}

/* ---- the helper object ---- */

static struct sc_error *handle_overwrite(struct sc_ml_call *c, struct sc_ml_object *self,
                                         const struct sc_ml_result *args, uint32_t n_args, struct sc_ml_result *ret) {
    (void)self;
    (void)n_args;
    c->path = args[0].value.v.s.p;
    if (!*c->path || strlen(c->path) != args[0].value.v.s.n)
        return sc_ml_input_error(c, "the path to save to is empty or contains a NUL character");
    struct sc_request *r = c->p->arg;
    ret->value = sc_ml_bool_value(true);
    sc_request_changed_session(r);
    return args[1].value.v.i ? sc_session_vacate_path(c->p->session, sc_str_c(c->path), true, r->cancel) : NULL;
}

static SC_ML_CALLBACK(empty_bundle) {
    return sc_ml_bundle_of(c, NULL, ret);
}

static struct sc_error *call_helper(struct sc_request *r, struct invocation *call, struct sc_ml_result *ret) {
    static const struct sc_ml_class helper = {.name = "util.ConnectHelper"};
    static const struct sc_ml_params no_params = {.uid = HELPER_ID};
    static const struct sc_ml_method own[] = {
        {"handleOverwrite", "sz", handle_overwrite}, {"emptyBundle", "", empty_bundle}, {NULL}};
    struct sc_ml_call c = {.p = &r->planner, .cls = &helper, .params = &no_params};
    const struct sc_ml_method *method = find_in(own, call->name);
    if (!method)
        method = sc_ml_find_function(call->name);
    return method ? invoke(&c, method, NULL, call, ret) : no_attribute(&helper, call->name);
}

struct sc_error *sc_ml_fetch(struct sc_request *r, const Connect__Fetch *m, struct sc_ml_result *ret) {
    const bool of_helper = m->obj_ref && sc_str_eqc(sc_str_c(m->obj_ref->id), HELPER_ID);
    if (!m->n_methods || m->n_methods > (of_helper ? 1 : CHAIN_MAX))
        return sc_plan_invalid("a chain of methods of an ML object is empty or too long");
    struct invocation *calls = SC_NEW_N(&r->mem, struct invocation, m->n_methods);
    struct sc_model *model;
    SC_TRY_ALLOC(calls);
    for (size_t i = 0; i < m->n_methods; i++)
        SC_TRY(read_invocation(r, m->methods[i], &calls[i]));
    *ret = (struct sc_ml_result){0};
    if (of_helper)
        return call_helper(r, calls, ret);
    SC_TRY(sc_model_claim(r, m->obj_ref, &model));
    return sc_model_release(r, model, call_chain(&r->planner, model->object, calls, m->n_methods, ret));
}
