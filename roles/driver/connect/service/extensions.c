/* Who handles an extension. Their relations, and those of ML, have their inputs as bytes, unpacked level by level. */
#include "extensions.h"

#include "ml/ml.h"
#include "roles/driver/connect/delta/delta.h"
#include "roles/driver/graph/graph.h"

/* Each level may nest as deeply as a whole request and copies all levels below it, so both are bounded in total. */
#define STACK_BYTES_MAX ((uintptr_t)32 << 20)
#define UNPACKED_BYTES_MAX ((size_t)2 << 30)

static const struct extension {
    const char *type_url;
    sc_relation_extension *plan;
    sc_command_extension *run;
    sc_change_extension *change;
} extensions[] = {
#define SC_RELATION_EXTENSION(type_url, handler) {type_url, handler, NULL},
#define SC_COMMAND_EXTENSION(type_url, handler) {type_url, NULL, handler},
#define SC_CHANGE_EXTENSION(type_url, handler, of_other_relations) {type_url, of_other_relations, NULL, handler},
#include "extensions.def"
};

static struct extension find(const Connect__Any *m) {
    for (size_t i = 0; i < SC_COUNTOF(extensions); i++)
        if (sc_str_eqc(sc_str_c(m->type_url), extensions[i].type_url))
            return extensions[i];
    return (struct extension){m->type_url ? m->type_url : ""};
}

sc_command_extension *sc_command_extension_of(const Connect__Any *m) {
    return find(m).run;
}

sc_change_extension *sc_change_extension_of(const Connect__Any *m, bool is_relation) {
    const struct extension found = find(m);
    return is_relation == (found.plan != NULL) ? found.change : NULL;
}

struct sc_error *sc_request_plan_other(void *request, const Connect__Relation *m, const struct sc_ast_rel **ret) {
    struct sc_request *r = request;
    const uintptr_t here = (uintptr_t)__builtin_frame_address(0);
    if (SC_MAX(here, r->stack_base) - SC_MIN(here, r->stack_base) > STACK_BYTES_MAX ||
        r->mem.total + r->planner.scratch.total > UNPACKED_BYTES_MAX)
        return SC_ERR(PLAN_CANNOT_PARSE, {"errorMsg", "its ML or graph operations are nested too deeply for the size "
                                                      "of their input; cut the chain with localCheckpoint()"});
    SC_TRY(sc_job_begin(&r->planner));
    if (m->rel_type_case == CONNECT__RELATION__REL_TYPE_ML_RELATION)
        return sc_ml_plan_relation(r, m->ml_relation, ret);
    const struct extension found = find(m->extension);
    if (!found.plan)
        return SC_ERR(UNSUPPORTED_FEATURE, {"feature", SC_F("the extension %s", found.type_url)});
    return found.plan(&r->planner, m->extension, ret);
}
