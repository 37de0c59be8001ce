/* Command.ml_command. */
#include "ml.h"
#include "roles/driver/ml/core/persist.h"

#define COMMAND(name) CONNECT__ML_COMMAND__COMMAND_##name
#define RESULT(name) CONNECT__ML_COMMAND_RESULT__RESULT_TYPE_##name

typedef Connect__MlCommandResult result;

/* ---- results ---- */

static struct sc_error *answer_value(struct sc_request *r, struct sc_ml_value v, result *out) {
    out->result_type_case = RESULT(PARAM);
    return sc_ml_write_literal(&r->mem, v, &out->param);
}

static struct sc_error *answer_operator(struct sc_request *r, result *out) {
    out->result_type_case = RESULT(OPERATOR_INFO);
    SC_TRY_ALLOC(out->operator_info = sc_wire_new(&r->mem, &connect__ml_command_result__ml_operator_info__descriptor));
    return NULL;
}

/* Several IDs are separated by commas. */
static struct sc_error *answer_ids(struct sc_request *r, char *const *ids, size_t n, result *out) {
    struct sc_buf list = {0};
    SC_TRY(answer_operator(r, out));
    Connect__MlCommandResult__MlOperatorInfo *info = out->operator_info;
    info->type_case = CONNECT__ML_COMMAND_RESULT__ML_OPERATOR_INFO__TYPE_OBJ_REF;
    SC_TRY_ALLOC(info->obj_ref = sc_wire_new(&r->mem, &connect__object_ref__descriptor));
    for (size_t i = 0; i < n; i++)
        sc_put_fmt(&list, "%s%s", i ? "," : "", ids[i]);
    info->obj_ref->id = list.failed ? NULL : sc_wire_text(&r->mem, sc_wire_bytes(&list));
    sc_buf_free(&list);
    SC_TRY_ALLOC(info->obj_ref->id);
    return NULL;
}

static struct sc_error *answer_objects(struct sc_request *r, struct sc_ml_object *const *objects, size_t n,
                                       result *out) {
    char **ids = SC_NEW_N(&r->mem, char *, n);
    SC_TRY_ALLOC(ids);
    for (size_t i = 0; i < n; i++)
        SC_TRY(sc_models_add(r, objects[i], &ids[i]));
    return answer_ids(r, ids, n, out);
}

/* ---- training and evaluation ---- */

static struct sc_error *fit(struct sc_request *r, const Connect__MlCommand__Fit *m, result *out) {
    struct sc_ml_call c;
    struct sc_plan_input data;
    struct sc_ml_object *model;
    SC_TRY(sc_ml_call_of(r, m->estimator, m->params, &c));
    if (!c.cls->fit)
        return sc_ml_wrong_role(c.cls, "an estimator");
    SC_TRY(sc_plan_input(c.p, m->dataset, &data));
    SC_TRY(sc_ml_object_new(&c, c.cls->model, &model));
    SC_TRY(sc_ml_checked(c.p, c.cls->fit(&c, &data, model)));
    return answer_objects(r, &model, 1, out);
}

static struct sc_error *evaluate(struct sc_request *r, const Connect__MlCommand__Evaluate *m, result *out) {
    struct sc_ml_call c;
    struct sc_plan_input data;
    double metric = 0;
    SC_TRY(sc_ml_call_of(r, m->evaluator, m->params, &c));
    if (!c.cls->evaluate)
        return sc_ml_wrong_role(c.cls, "an evaluator");
    SC_TRY(sc_plan_input(c.p, m->dataset, &data));
    SC_TRY(sc_ml_checked(c.p, c.cls->evaluate(&c, &data, &metric)));
    return answer_value(r, sc_ml_double_value(metric), out);
}

static struct sc_error *fetch(struct sc_request *r, const Connect__Fetch *m, result *out) {
    struct sc_ml_result x;
    SC_TRY(sc_ml_fetch(r, m, &x));
    if (x.frame)
        return sc_plan_invalid("the attribute of an ML object is a DataFrame, and so must be fetched as a relation");
    if (!x.objects && !x.is_list)
        return answer_value(r, x.value, out);
    if (m->n_methods > 1 || strcmp(m->methods[0]->method, "summary") != 0)
        return answer_objects(r, x.objects, x.is_list ? x.n_objects : 1, out);
    out->result_type_case = RESULT(SUMMARY);
    SC_TRY_ALLOC(out->summary = sc_arena_printf(&r->mem, "%s.summary", m->obj_ref->id));
    return NULL;
}

/* ---- saving and loading ---- */

static struct sc_error *check_path(struct sc_request *r, const char *path) {
    SC_TRY(sc_request_check(r, SC_PRIVILEGE_USE_PATHS, "to load or save a model"));
    return path && *path ? NULL : sc_plan_invalid("the path of a saved ML operator is empty");
}

static struct sc_error *save_model(struct sc_request *r, const Connect__MlCommand__Write *m, struct sc_ml_object *o) {
    struct sc_ml_call c;
    if (sc_str_ends(sc_str_c(o->cls->name), SC_STR("Summary")))
        return sc_ml_wrong_role(o->cls, "a model");
    SC_TRY(sc_ml_call_with(r, o->cls, &o->params, m->params, &c));
    c.path = m->path;
    return sc_ml_save(&c, o, m->should_overwrite);
}

/* Spark's built-in writers take no options. */
static struct sc_error *save(struct sc_request *r, const Connect__MlCommand__Write *m) {
    struct sc_model *model;
    struct sc_ml_call c;
    SC_TRY(check_path(r, m->path));
    if (m->type_case == CONNECT__ML_COMMAND__WRITE__TYPE_OBJ_REF) {
        SC_TRY(sc_model_claim(r, m->obj_ref, &model));
        return sc_model_release(r, model, save_model(r, m, model->object));
    }
    SC_TRY(sc_ml_call_of(r, m->operator_, m->params, &c));
    if (sc_ml_is_model(c.cls))
        return sc_ml_wrong_role(c.cls, "usable before it is fitted or loaded");
    c.path = m->path;
    return sc_ml_checked(c.p, sc_ml_save(&c, NULL, m->should_overwrite));
}

static struct sc_error *load(struct sc_request *r, const Connect__MlCommand__Read *m, result *out) {
    struct sc_ml_call c;
    struct sc_ml_object *o;
    SC_TRY(check_path(r, m->path));
    SC_TRY(sc_ml_call_of(r, m->operator_, NULL, &c));
    c.path = m->path;
    SC_TRY(sc_ml_checked(c.p, sc_ml_load(&c, &o)));
    if (m->operator_->type == CONNECT__ML_OPERATOR__OPERATOR_TYPE__OPERATOR_TYPE_MODEL) {
        SC_TRY(answer_objects(r, &o, 1, out));
    } else {
        SC_TRY(answer_operator(r, out));
        out->operator_info->type_case = CONNECT__ML_COMMAND_RESULT__ML_OPERATOR_INFO__TYPE_NAME;
        out->operator_info->name = m->operator_->name;
    }
    SC_TRY_ALLOC(out->operator_info->uid = sc_wire_text(&r->mem, sc_str_c(o->params.uid)));
    return sc_ml_write_params(&r->mem, &o->params, &out->operator_info->params);
}

/* ---- the cache ---- */

static bool has_model(struct sc_request *r, const char *id) {
    pthread_mutex_lock(&r->server->mutex);
    const bool exists = sc_map_get(&sc_models_of(r)->by_id, sc_str_c(id)) != NULL;
    pthread_mutex_unlock(&r->server->mutex);
    return exists;
}

/* Returns how many there were. */
static uint32_t clean_cache(struct sc_request *r) {
    pthread_mutex_lock(&r->server->mutex);
    struct sc_session_models taken = *sc_models_of(r);
    *sc_models_of(r) = (struct sc_session_models){0};
    pthread_mutex_unlock(&r->server->mutex);
    const uint32_t n = taken.by_id.live;
    sc_models_clear(&taken);
    return n;
}

/* Models are never moved to disk, so evicting one does nothing. */
static struct sc_error *delete_models(struct sc_request *r, const Connect__MlCommand__Delete *m, result *out) {
    char **deleted = SC_NEW_N(&r->mem, char *, m->n_obj_refs);
    size_t n = 0;
    SC_TRY_ALLOC(deleted);
    for (size_t i = 0; i < m->n_obj_refs; i++) {
        char *id = m->obj_refs[i]->id;
        if (m->evict_only ? has_model(r, id) : sc_models_remove(r, id))
            deleted[n++] = id;
    }
    return answer_ids(r, deleted, n, out);
}

static struct sc_error *inspect(struct sc_request *r, const Connect__ObjectRef *ref, int64_t *ret_bytes,
                                const struct sc_ml_object **ret) {
    struct sc_model *model;
    SC_TRY(sc_model_claim(r, ref, &model));
    *ret = model->object;
    *ret_bytes = (int64_t)model->object->shared.mem.total;
    return sc_model_release(r, model, NULL);
}

static struct sc_error *describe_cache(struct sc_request *r, result *out) {
    const struct sc_map *models = &sc_models_of(r)->by_id;
    struct sc_str *lines = SC_NEW_N(&r->mem, struct sc_str, models->live);
    size_t n = 0;
    SC_TRY_ALLOC(lines);
    for (uint32_t i = 0; i < models->n; i++) {
        const struct sc_model *m = models->entries[i].value;
        if (!m)
            continue;
        lines[n] = sc_str_c(sc_arena_printf(&r->mem, "{\"id\":\"%s\",\"class\":\"" SC_ML_PACKAGE "%s\",\"size\":%zu}",
                                            m->id.text, m->object->cls->name, m->bytes));
        SC_TRY_ALLOC(lines[n++].p);
    }
    return answer_value(r, sc_ml_strings_value(&r->mem, lines, n), out);
}

static struct sc_error *run(struct sc_request *r, const Connect__MlCommand *m, result *out) {
    const struct sc_ml_object *o;
    int64_t number;
    struct sc_error *e;
    switch (m->command_case) {
    case COMMAND(FIT):
        return fit(r, m->fit, out);
    case COMMAND(EVALUATE):
        return evaluate(r, m->evaluate, out);
    case COMMAND(FETCH):
        return fetch(r, m->fetch, out);
    case COMMAND(WRITE):
        e = save(r, m->write);
        sc_request_changed_session(r);
        return e;
    case COMMAND(READ):
        return load(r, m->read, out);
    case COMMAND(DELETE):
        return delete_models(r, m->delete_, out);
    case COMMAND(CLEAN_CACHE):
        return answer_value(r, sc_ml_int_value((int32_t)clean_cache(r)), out);
    case COMMAND(GET_CACHE_INFO):
        pthread_mutex_lock(&r->server->mutex);
        e = describe_cache(r, out);
        pthread_mutex_unlock(&r->server->mutex);
        return e;
    case COMMAND(GET_MODEL_SIZE):
        SC_TRY(inspect(r, m->get_model_size->model_ref, &number, &o));
        return answer_value(r, sc_ml_long_value(number), out);
    case COMMAND(CREATE_SUMMARY): /* a model never loses the summary that it has */
        SC_TRY(inspect(r, m->create_summary->model_ref, &number, &o));
        return o->summary ? NULL : sc_ml_wrong_role(o->cls, "a model with a training summary");
    default:
        return sc_plan_invalid("an ML command is empty, or of a kind that is newer than Spark 4.3");
    }
}

struct sc_error *sc_request_ml_command(struct sc_request *r, ProtobufCBinaryData bytes) {
    Connect__ExecutePlanResponse response = CONNECT__EXECUTE_PLAN_RESPONSE__INIT;
    result out = CONNECT__ML_COMMAND_RESULT__INIT;
    Connect__MlCommand *m;
    SC_TRY(sc_wire_unpack(&r->mem, &connect__ml_command__descriptor,
                          (struct sc_str){(const char *)bytes.data, bytes.len}, (void *)&m));
    SC_TRY(sc_job_begin(&r->planner));
    SC_TRY(run(r, m, &out));
    sc_request_unlock(r);
    ProtobufCBinaryData *packed = &response.ml_command_result;
    response.response_type_case = CONNECT__EXECUTE_PLAN_RESPONSE__RESPONSE_TYPE_ML_COMMAND_RESULT;
    SC_TRY_ALLOC(packed->data = sc_arena_alloc(&r->mem, protobuf_c_message_get_packed_size(&out.base)));
    packed->len = protobuf_c_message_pack(&out.base, packed->data);
    return sc_operation_send(r, &response, NULL, NULL);
}
