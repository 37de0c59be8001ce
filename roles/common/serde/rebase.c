#include "rebase.h"

#include "base/calendar.h"
#include "roles/common/serde/forms.h"

struct sc_error *sc_rebase_mode_read(const struct sc_option *o, uint8_t *ret) {
    static const char *const names[] = {"CORRECTED", "LEGACY", "EXCEPTION"};
    for (*ret = 0; *ret < SC_COUNTOF(names); ++*ret)
        if (!o || sc_str_ieqc(o->value, names[*ret])) return NULL;
    return sc_option_bad(o, "it must be CORRECTED, LEGACY or EXCEPTION");
}

bool sc_rebase_us(const struct sc_zone *zone, bool to_hybrid, int64_t *us) {
    if (*us >= SC_REBASE_US) return true;
    if (*us < INT64_MIN + 4000 * SC_DAY_US) return false; /* the calendars are less far apart, even there */
    int64_t standard = (int64_t)sc_zone_name_at(zone, 0).std_s * 1000000;
    int64_t local = to_hybrid ? sc_zone_to_local(zone, *us) : *us + standard, day = sc_floor_div(local, SC_DAY_US);
    local += (sc_rebase_days((int32_t)day, to_hybrid) - day) * SC_DAY_US;
    *us = to_hybrid ? local - standard : sc_zone_to_utc(zone, local);
    return true;
}
