#include "pattern_locale.h"

#include "pattern_item.h"
#include "roles/common/value/locale_data.h"

static enum sc_locale_names names_of(const struct pattern_item *item) {
    switch (item->field) {
    case PF_MONTH:
        return item->standalone ? SC_LOCALE_STANDALONE_MONTHS : SC_LOCALE_MONTHS;
    case PF_WEEKDAY:
        return SC_LOCALE_WEEKDAYS;
    case PF_QUARTER:
        return SC_LOCALE_QUARTERS;
    case PF_ERA:
        return SC_LOCALE_ERAS;
    default:
        return SC_LOCALE_HALF_DAYS;
    }
}

static unsigned first_value(const struct pattern_item *item) {
    return item->field == PF_MONTH || item->field == PF_WEEKDAY || item->field == PF_QUARTER;
}

struct sc_error *sc_pattern_localize(struct sc_arena *a, struct sc_str tag, const struct sc_pattern **pattern) {
    struct sc_pattern *copy = SC_NEW(a, struct sc_pattern);
    SC_TRY_ALLOC(copy);
    *copy = **pattern;
    copy->items = SC_NEW_N(a, struct pattern_item, copy->n + 1);
    SC_TRY_ALLOC(copy->items);
    for (uint32_t i = 0; i < copy->n; i++) {
        struct pattern_item *item = &copy->items[i];
        *item = (*pattern)->items[i];
        if (item->kind == PK_ZONE_NAME && item->style != 3 && !sc_str_ieqc(sc_str_sub(tag, 0, 3), "en-"))
            return SC_ERR(UNSUPPORTED_FEATURE,
                          {"feature", SC_F("time zone names in the locale " SC_STR_FMT, SC_STR_ARG(tag))});
        if (item->kind != PK_TEXT)
            continue;
        struct sc_locale_name *names = SC_NEW_N(a, struct sc_locale_name, SC_LOCALE_NAMES_MAX);
        SC_TRY_ALLOC(names);
        SC_TRY(sc_locale_names(a, tag, names_of(item), item->style == 4, names));
        item->names = names;
        size_t longest = 0;
        for (unsigned k = 0; k < SC_LOCALE_NAMES_MAX; k++)
            longest = SC_MAX(longest, names[k].usual.n);
        copy->room += longest;
    }
    *pattern = copy;
    return NULL;
}

struct sc_str pattern_item_name(const struct pattern_item *item, unsigned value) {
    if (!item->names)
        return pattern_name(item->field, value, item->style);
    value -= first_value(item);
    return value < SC_LOCALE_NAMES_MAX && item->names[value].usual.n ? item->names[value].usual : SC_STR("");
}

int pattern_item_match(const struct pattern_item *item, struct sc_str s, bool both_styles, size_t *ret_n) {
    if (!item->names)
        return pattern_match(item->field, s, item->style, both_styles, ret_n);
    int found = -1;
    *ret_n = 0;
    for (unsigned i = 0; i < SC_LOCALE_NAMES_MAX; i++) {
        const struct sc_str spellings[] = {item->names[i].usual, item->names[i].upper, item->names[i].lower};
        for (size_t k = 0; k < SC_COUNTOF(spellings); k++) {
            if (spellings[k].n <= *ret_n || !sc_str_ieq(sc_str_sub(s, 0, spellings[k].n), spellings[k]))
                continue;
            found = (int)(i + first_value(item));
            *ret_n = spellings[k].n;
        }
    }
    return found;
}
