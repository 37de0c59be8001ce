#include "function.h"

const struct sc_fn_info *sc_fn_info(enum sc_fn fn) {
    static const struct sc_fn_info table[] = {
#define SC_FN(id, name, class, typing, nulls, args_min, args_max) \
    {name, SC_FC_##class, SC_TY_##typing, SC_FN_##nulls, args_min, args_max, NULL},
#define SC_FS(id, name, class, sig, nulls, args_min, args_max) {name, SC_FC_##class, SC_TY_SIG, SC_FN_##nulls, args_min, args_max, sig},
#define SC_FX(id, name, class, typing, sig, nulls, args_min, args_max) \
    {name, SC_FC_##class, SC_TY_##typing, SC_FN_##nulls, args_min, args_max, sig},
#include "functions.def"
#undef SC_FN
    };
    _Static_assert(SC_COUNTOF(table) == SC_FN_TOTAL, "functions.def");
    return &table[(unsigned)fn < SC_FN_TOTAL ? fn : 0];
}

bool sc_fn_find(struct sc_str name, enum sc_fn *ret) {
    static const struct {
        const char *name;
        enum sc_fn fn;
    } aliases[] = {
#define SC_ALIAS(name, id) {name, SC_F_##id},
#include "aliases.def"
#undef SC_ALIAS
    };
    for (unsigned i = 0; i < SC_FN_TOTAL; i++)
        if (sc_str_ieqc(name, sc_fn_info((enum sc_fn)i)->name)) {
            *ret = (enum sc_fn)i;
            return true;
        }
    for (size_t i = 0; i < SC_COUNTOF(aliases); i++)
        if (sc_str_ieqc(name, aliases[i].name)) {
            *ret = aliases[i].fn;
            return true;
        }
    return false;
}
