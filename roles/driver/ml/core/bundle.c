/* See bundle.h. A DataFrame holds the objects that its request has used, so adding one to a bundle in place would make
 * a cycle of references. */
#include "bundle.h"

#include "persist.h"

struct part {
    struct sc_str path;
    struct sc_dataframe *rows;
};

struct sc_ml_bundle {
    SC_VEC(struct part) parts;
};

static const struct sc_ml_class bundle_class;

struct sc_error *sc_ml_bundle_put(struct sc_ml_call *c, struct sc_str path, struct sc_dataframe *rows) {
    SC_TRY_ALLOC(sc_vec_push(c->p->a, &c->bundle->parts, ((struct part){path, rows})));
    return NULL;
}

struct sc_error *sc_ml_bundle_get(struct sc_ml_call *c, struct sc_str path, struct sc_plan_input *ret) {
    for (size_t i = c->bundle->parts.n; i--;)
        if (sc_str_eq(c->bundle->parts.v[i].path, path))
            return sc_plan_use(c->p, c->bundle->parts.v[i].rows, ret);
    return sc_ml_corrupt(c, "it lacks " SC_STR_FMT, SC_STR_ARG(path));
}

static struct sc_error *keep_part(struct sc_ml_object *o, struct part part) {
    struct sc_ml_bundle *bundle = o->state;
    SC_TRY_ALLOC((part.path = sc_arena_str(&o->shared.mem, part.path)).p);
    SC_TRY_ALLOC(sc_vec_push(&o->shared.mem, &bundle->parts, part));
    return sc_ml_keep(o, part.rows);
}

static struct sc_error *return_copy(struct sc_ml_call *c, const struct sc_ml_bundle *from, struct sc_ml_result *ret) {
    SC_TRY_ALLOC(ret->objects = SC_NEW(c->p->a, struct sc_ml_object *));
    SC_TRY(sc_ml_object_new(c, &bundle_class, ret->objects));
    ret->n_objects = 1;
    struct sc_ml_object *o = ret->objects[0];
    SC_TRY_ALLOC(o->state = SC_NEW(&o->shared.mem, struct sc_ml_bundle));
    for (size_t i = 0; i < from->parts.n; i++)
        SC_TRY(keep_part(o, from->parts.v[i]));
    return NULL;
}

struct sc_error *sc_ml_bundle_of(struct sc_ml_call *c, struct sc_ml_object *model, struct sc_ml_result *ret) {
    struct sc_ml_bundle bundle = {0};
    if (model)
        SC_TRY(sc_ml_save(&(struct sc_ml_call){c->p, c->cls, c->params, .path = "", .bundle = &bundle}, model, false));
    return return_copy(c, &bundle, ret);
}

static SC_ML_CALLBACK(get) {
    struct sc_plan_input part = {0};
    SC_TRY(sc_ml_bundle_get(&(struct sc_ml_call){c->p, .path = "", .bundle = self->state}, args[0].value.v.s, &part));
    ret->frame = part.rel;
    return NULL;
}

static SC_ML_CALLBACK(with) {
    struct sc_plan_input rows;
    SC_TRY(sc_plan_analyze(c->p, args[1].frame, &rows));
    SC_TRY(return_copy(c, self->state, ret));
    return keep_part(ret->objects[0], (struct part){args[0].value.v.s, rows.df});
}

static SC_ML_CALLBACK(load) {
    SC_TRY_ALLOC(ret->objects = SC_NEW(c->p->a, struct sc_ml_object *));
    ret->n_objects = 1;
    return sc_ml_load(&(struct sc_ml_call){c->p, .path = "", .bundle = self->state}, ret->objects);
}

static const struct sc_ml_method methods[] = {{"get", "s", get}, {"with", "st", with}, {"load", "", load}, {NULL}};
static const struct sc_ml_class bundle_class = {.name = "util.Bundle", .methods = methods};
