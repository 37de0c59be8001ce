#include "takeover.h"

bool sc_files_have_defaults(const struct sc_table *t) {
    for (uint32_t i = 0; i < t->n_columns; i++)
        if (t->columns[i].missing.p || t->columns[i].default_sql.p)
            return true;
    return false;
}

struct sc_error *sc_files_list_all(struct sc_run *x, const struct sc_table *t, const struct sc_relation **ret) {
    const struct sc_relation *listed = NULL;
    SC_TRY(sc_provider_open(x, t, ret));
    if ((*ret)->backing.deferred)
        SC_TRY((*ret)->backing.provider->list_deferred(x, &x->r->hold, *ret, &listed));
    *ret = listed ? listed : *ret;
    return NULL;
}
