#include "excluded.h"

bool sc_excludes_name(const struct sc_conf *conf, const char *name) {
    const char *list = sc_conf_str(conf, SC_K_EXCLUDED_RULES);
    for (struct sc_str left = sc_str_c(list); left.n;) {
        const char *comma = memchr(left.p, ',', left.n);
        size_t n = comma ? (size_t)(comma - left.p) : left.n;
        struct sc_str item = sc_str_trim(sc_str_sub(left, 0, n));
        for (size_t i = item.n; i > 0; i--)
            if (item.p[i - 1] == '.') {
                item = sc_str_sub(item, i, item.n);
                break;
            }
        if (sc_str_eqc(item, name) || sc_str_eqc(item, "*"))
            return true;
        left = sc_str_sub(left, n + (comma != NULL), left.n);
    }
    return false;
}

bool sc_excludes(const struct sc_conf *conf, enum sc_optimization optimization) {
    static const char *const names[] = {
#define SC_OPTIMIZATION(id, name, doc) name,
#include "roles/common/plan/optimizations.def"
#undef SC_OPTIMIZATION
    };
    _Static_assert(SC_COUNTOF(names) <= 32, "sc_stage.excluded has a bit for each optimization");
    return sc_excludes_name(conf, names[optimization]);
}
