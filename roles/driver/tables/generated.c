#include "generated.h"

#include "roles/driver/compiler/logical.h"

static struct sc_error *scan(struct sc_run *x, const struct sc_scan_request *request, struct sc_scan_reply *reply) {
    const struct sc_generator *g = (const void *)request->relation->relation.rel->backing.state.p;
    (void)x;
    return g->plan(g, request->opt, request->relation, &reply->plan);
}

static const struct sc_provider provider = {.scan = scan};

struct sc_error *sc_generated_relation(struct sc_run *x, const struct sc_stream_input *input,
                                       const struct sc_generator *g, const struct sc_relation **ret) {
    struct sc_relation *r = SC_NEW(x->a, struct sc_relation);
    SC_TRY_ALLOC(*ret = r);
    *r = (struct sc_relation){
        .name = input->relation.name,
        .format = input->relation.format,
        .schema = input->relation.schema,
        .analyzed_rows = g->rows,
        .backing.provider = &provider,
        .backing.state = {(const char *)g, sizeof *g},
    };
    return NULL;
}

bool sc_is_generated(const struct sc_relation *r) {
    return r->backing.provider == &provider;
}

struct sc_error *sc_describe_generated(struct sc_run *x, struct sc_stream_input *input, const struct sc_field *fields,
                                       uint32_t n) {
    struct sc_relation *r = &input->relation;
    r->name = input->read.format;
    if (input->read.schema || input->read.path.n)
        return SC_ERR(INVALID_ARGUMENT, {"what", SC_F("Cannot read the source " SC_STR_FMT, SC_STR_ARG(r->name))},
                      {"reason", "it does not support a user-specified schema or path"});
    SC_TRY_ALLOC(r->schema.fields = SC_NEW_N(x->a, struct sc_field, n));
    memcpy(r->schema.fields, fields, n * sizeof *fields);
    r->schema.n = n;
    return NULL;
}
