#include "refusals.h"

const struct sc_refusal sc_refusals[SC_REFUSAL_COUNT] = {
#define SC_REFUSAL(id, kind, ...) {SC_REFUSED_##kind, __VA_ARGS__},
#include "refusals.def"
#undef SC_REFUSAL
};

struct sc_error *sc_refuse(enum sc_refusal_id id) {
    return SC_ERR(UNSUPPORTED_FEATURE, {"feature", sc_refusals[id].feature});
}

struct sc_error *sc_refuse_name(enum sc_refusal_kind kind, struct sc_str name) {
    for (enum sc_refusal_id id = 0; id < SC_REFUSAL_COUNT; id++)
        if (sc_refusals[id].kind == kind && sc_str_ieqc(name, sc_refusals[id].name))
            return sc_refuse(id);
    return NULL;
}

struct sc_error *sc_refuse_options(struct sc_str format, const struct sc_option *options, uint32_t n) {
    for (enum sc_refusal_id id = 0; id < SC_REFUSAL_COUNT; id++) {
        const struct sc_refusal *r = &sc_refusals[id];
        if (r->kind != SC_REFUSED_OPTION || !sc_str_ieqc(format, r->owner))
            continue;
        for (uint32_t i = 0; i < n; i++)
            if (sc_str_ieqc(options[i].key, r->name) && options[i].value.n && !sc_str_ieqc(options[i].value, r->detail))
                return sc_refuse(id);
    }
    return NULL;
}
