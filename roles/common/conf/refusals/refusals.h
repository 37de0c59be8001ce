/* Looks into refusals.def. Every error is UNSUPPORTED_FEATURE, and NULL means that nothing is refused. Thread-safe. */
#ifndef SC_CONF_REFUSALS_H
#define SC_CONF_REFUSALS_H

#include "base/error.h"
#include "roles/common/conf/option.h"

enum sc_refusal_kind { SC_REFUSED_CALL, SC_REFUSED_OPTION, SC_REFUSED_FUNCTION, SC_REFUSED_PROCEDURE };

enum sc_refusal_id {
#define SC_REFUSAL(id, ...) SC_REFUSAL_##id,
#include "refusals.def"
#undef SC_REFUSAL
    SC_REFUSAL_COUNT
};

struct sc_refusal {
    enum sc_refusal_kind kind;
    const char *owner, *name, *detail, *feature;
};

extern const struct sc_refusal sc_refusals[SC_REFUSAL_COUNT];

struct sc_error *sc_refuse(enum sc_refusal_id id);
struct sc_error *sc_refuse_name(enum sc_refusal_kind kind, struct sc_str name);
/* An option with an empty value counts as absent. */
struct sc_error *sc_refuse_options(struct sc_str format, const struct sc_option *options, uint32_t n);

#endif
