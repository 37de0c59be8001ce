/* Reading texts by date and time patterns: what java.time does in strict mode, and what Spark takes for missing fields. */
#include <stdarg.h>

#include "base/calendar.h"
#include "pattern_item.h"

struct parse {
    const struct sc_pattern *p;
    struct sc_str s;
    int64_t v[PF_COUNT];
    uint32_t set; /* bits of fields */
    const struct sc_zone *zone;
    bool has_zone;
    struct sc_zone_cache *zones;
    struct sc_pattern_fail *fail;
};

#define HAS(x, f) ((x)->set >> PF_##f & 1)

/* Positions: at least 0, or ~(where it went wrong). */
static int64_t put_value(struct parse *x, unsigned f, int64_t v, int64_t from, int64_t to) {
    if (x->set >> f & 1 && x->v[f] != v) return ~from;
    x->set |= 1u << f;
    x->v[f] = v;
    return to;
}

static int digit_at(const struct parse *x, int64_t i) {
    return i < (int64_t)x->s.n && x->s.p[i] >= '0' && x->s.p[i] <= '9' ? x->s.p[i] - '0' : -1;
}

/* java.time.format.DateTimeFormatterBuilder.NumberPrinterParser */
static int64_t take_number(struct parse *x, const struct pattern_item *i, int64_t at) {
    int64_t length = (int64_t)x->s.n, from = at, end, v = 0;
    if (at == length) return ~at;
    char sign = x->s.p[at] == '-' || x->s.p[at] == '+' ? x->s.p[at] : 0;
    if (sign && (i->sign == PS_NONE || (sign == '+' && i->sign == PS_NORMAL))) return ~at;
    if (sign) from++;
    for (end = from; end - from < i->max + i->subsequent && digit_at(x, end) >= 0;) end++;
    if (end - from < i->min) return ~from;
    if (i->subsequent) end = from + SC_MAX(end - from - i->subsequent, i->min);
    if (end - from > 18) return ~from;
    for (int64_t k = from; k < end; k++) v = v * 10 + digit_at(x, k);
    if (sign == '-') {
        if (!v) return ~at;
        v = -v;
    } else if (i->sign == PS_EXCEEDS && (sign ? end - from <= i->min : end - from > i->min)) {
        return ~at; /* a plus exactly when there are more digits than letters */
    }
    if (i->kind == PK_REDUCED) v += 2000;
    return put_value(x, i->field, v, from, end);
}

static int64_t take_fraction(struct parse *x, const struct pattern_item *i, int64_t at) {
    int64_t v = 0, k = 0;
    for (; k < i->max && digit_at(x, at + k) >= 0; k++) v = v * 10 + digit_at(x, at + k);
    if (k < i->min) return ~at;
    for (int64_t n = k; n < 9; n++) v *= 10;
    return put_value(x, PF_NANO, v, at, at + k);
}

static int64_t take_literal(const struct parse *x, struct sc_str text, int64_t at) {
    struct sc_str s = sc_str_sub(x->s, (size_t)at, (size_t)at + text.n);
    return sc_str_ieq(s, text) ? at + (int64_t)text.n : ~at;
}

/* Two digits up to `most`; -1 when there are none. */
static int take_two(const struct parse *x, int64_t at) {
    int a = digit_at(x, at), b = digit_at(x, at + 1);
    return a < 0 || b < 0 ? -1 : a * 10 + b;
}

/* [:]mm; returns the position behind, `at` when it is not there. */
static int64_t take_part(const struct parse *x, bool colon, int64_t at, int *ret) {
    int64_t from = at;
    if (colon && (from >= (int64_t)x->s.n || x->s.p[from++] != ':')) return at;
    int v = take_two(x, from);
    if (v < 0 || v > 59) return at;
    *ret = v;
    return from + 2;
}

static int64_t take_offset(struct parse *x, const struct pattern_item *i, int64_t at) {
    int64_t zero = take_literal(x, i->text, at), to;
    char sign = at < (int64_t)x->s.n ? x->s.p[at] : 0;
    if (zero >= 0) return put_value(x, PF_OFFSET, 0, at, zero);
    int h = take_two(x, at + 1), m = 0, s = 0;
    if ((sign != '+' && sign != '-') || h < 0 || h > 18) return ~at;
    bool colon = i->style == 4 || i->style == 6;
    to = take_part(x, colon, at + 3, &m);
    if (to == at + 3 && i->style >= 3) return ~at;
    if (to > at + 3 && i->style >= 5) to = take_part(x, colon, to, &s);
    int v = h * 3600 + m * 60 + s;
    return put_value(x, PF_OFFSET, sign == '-' ? -v : v, at, to);
}

static int64_t take_gmt_offset(struct parse *x, const struct pattern_item *i, int64_t at) {
    int64_t to = take_literal(x, SC_STR("GMT"), at), end;
    if (to < 0) return ~at;
    char sign = to < (int64_t)x->s.n ? x->s.p[to] : 0;
    if (sign != '+' && sign != '-') return put_value(x, PF_OFFSET, 0, at, to);
    int h = i->style == 4 ? take_two(x, to + 1) : digit_at(x, to + 1), m = 0, s = 0;
    if (h < 0) return ~at;
    to += i->style == 4 ? 3 : 2;
    if (i->style != 4 && digit_at(x, to) >= 0) h = h * 10 + digit_at(x, to++);
    end = take_part(x, true, to, &m);
    if (end == to && i->style == 4) return ~at;
    if (end > to) end = take_part(x, true, end, &s);
    int v = h * 3600 + m * 60 + s;
    return h > 18 ? ~at : put_value(x, PF_OFFSET, sign == '-' ? -v : v, at, end);
}

bool pattern_zone_text(struct sc_str s, struct sc_zone_cache *zones, const struct sc_zone **ret, size_t *ret_n) {
    size_t n = 0, named;
    while (n < s.n && n < 64 && ((sc_lower(s.p[n]) >= 'a' && sc_lower(s.p[n]) <= 'z') || (s.p[n] >= '0' && s.p[n] <= '9') || strchr("/_+-:", s.p[n]))) n++;
    const struct pattern_zone *z = pattern_zone_match(s, &named);
    struct sc_str name = z && named >= n ? sc_str_c(z->id) : (struct sc_str){s.p, n};
    *ret_n = SC_MAX(n, named);
    if (n && sc_zone_cache_get(zones, name, ret)) return true;
    *ret_n = named;
    return z && sc_zone_cache_get(zones, sc_str_c(z->id), ret);
}

/* In a pattern's zone, java.time takes an offset only as +HH:MM or +HH:MM:SS, alone or after UTC, GMT or UT. */
static bool is_loose_offset(struct sc_str zone) {
    const size_t sign = sc_str_starts(zone, SC_STR("UTC")) || sc_str_starts(zone, SC_STR("GMT")) ? 3 : sc_str_starts(zone, SC_STR("UT")) ? 2 : 0;
    if (sign == zone.n || (zone.p[sign] != '+' && zone.p[sign] != '-')) return false;
    const size_t n = zone.n - sign;
    return (n != strlen("+HH:MM") && n != strlen("+HH:MM:SS")) || zone.p[sign + 3] != ':';
}

static int64_t take_zone(struct parse *x, int64_t at) {
    size_t n;
    struct sc_str rest = sc_str_sub(x->s, (size_t)at, x->s.n);
    if (!pattern_zone_text(rest, x->zones, &x->zone, &n) || is_loose_offset(sc_str_sub(rest, 0, n))) return ~at;
    x->has_zone = true;
    return at + (int64_t)n;
}

static int64_t take_text(struct parse *x, const struct pattern_item *i, int64_t at) {
    size_t n;
    int v = pattern_item_match(i, sc_str_sub(x->s, (size_t)at, x->s.n), false, &n);
    return v < 0 ? ~at : put_value(x, i->field, v, at, at + (int64_t)n);
}

static int64_t take_items(struct parse *x, uint32_t from, uint32_t to, int64_t at);

/* An optional part that does not fit leaves no trace. Recursion is as deep as the pattern's brackets, at most PATTERN_DEPTH_MAX. */
static int64_t take_optional(struct parse *x, uint32_t from, uint32_t to, int64_t at) {
    struct parse before = *x;
    int64_t end = take_items(x, from, to, at);
    if (end >= 0) return end;
    *x = before;
    return at;
}

static int64_t take_items(struct parse *x, uint32_t from, uint32_t to, int64_t at) {
    for (uint32_t k = from; k < to && at >= 0; k++) {
        const struct pattern_item *i = &x->p->items[k];
        switch (i->kind) {
        case PK_LITERAL: at = take_literal(x, i->text, at); break;
        case PK_NUMBER:
        case PK_REDUCED: at = take_number(x, i, at); break;
        case PK_FRACTION: at = take_fraction(x, i, at); break;
        case PK_TEXT: at = take_text(x, i, at); break;
        case PK_OFFSET: at = take_offset(x, i, at); break;
        case PK_GMT_OFFSET: at = take_gmt_offset(x, i, at); break;
        case PK_OPTIONAL:
            at = take_optional(x, k + 1, i->end, at);
            k = i->end - 1;
            break;
        default: at = take_zone(x, at);
        }
    }
    return at;
}

/* ---- from fields to a value ---- */

/* text: the words that Java puts before what it finds while it still has the text. */
static SC_PRINTF(3, 4) bool failed(const struct parse *x, bool text, const char *fmt, ...) {
    if (!x->fail) return false;
    bool cut = x->s.n > 64;
    int n = text ? snprintf(x->fail->why, sizeof x->fail->why, "Text '%.*s%s' could not be parsed", (int)SC_MIN(x->s.n, (size_t)64), x->s.p, cut ? "..." : "") : 0;
    va_list ap;
    va_start(ap, fmt);
    if (n >= 0) vsnprintf(x->fail->why + n, sizeof x->fail->why - (size_t)n, fmt, ap);
    va_end(ap);
    return false;
}

static const struct {
    const char *name;
    int64_t min, max;
} fields[] = {
#define F(id, name, min, max) {name, min, max},
    SC_PATTERN_FIELDS(F)
#undef F
};

static inline bool in_range(const struct parse *x, unsigned f, bool text) {
    if (!(x->set >> f & 1) || (x->v[f] >= fields[f].min && x->v[f] <= fields[f].max)) return true;
    return failed(x, text, "%sInvalid value for %s (valid values %" PRId64 " - %" PRId64 "): %" PRId64, text ? ": " : "", fields[f].name, fields[f].min, fields[f].max, x->v[f]);
}

static const char *const month_names[] = {"JANUARY", "FEBRUARY", "MARCH", "APRIL", "MAY", "JUNE", "JULY", "AUGUST", "SEPTEMBER", "OCTOBER", "NOVEMBER", "DECEMBER"};

static bool day_of_ymd(const struct parse *x, bool text, int64_t year, int64_t month, int64_t day, int64_t *ret) {
    const char *colon = text ? ": " : "";
    if (!in_range(x, PF_YEAR, text) || !in_range(x, PF_MONTH, text) || !in_range(x, PF_DAY, text)) return false;
    if (day > sc_month_days(year, (unsigned)month)) {
        if (day == 29) return failed(x, text, "%sInvalid date 'February 29' as '%" PRId64 "' is not a leap year", colon, year);
        return failed(x, text, "%sInvalid date '%s %" PRId64 "'", colon, month_names[month - 1], day);
    }
    *ret = sc_days_of(year, (unsigned)month, (unsigned)day);
    return true;
}

static bool day_of_yd(const struct parse *x, bool text, int64_t year, int64_t *ret) {
    if (!in_range(x, PF_YEAR, text) || !in_range(x, PF_DAY_OF_YEAR, text)) return false;
    if (x->v[PF_DAY_OF_YEAR] == 366 && !sc_is_leap(year))
        return failed(x, text, "%sInvalid date 'DayOfYear 366' as '%" PRId64 "' is not a leap year", text ? ": " : "", year);
    *ret = sc_days_of(year, 1, 1) + x->v[PF_DAY_OF_YEAR] - 1;
    return true;
}

/* Fields that were given besides those that made the date must agree with it. */
static bool agrees(const struct parse *x, bool text, int64_t year, int64_t days) {
    int64_t yday = days - sc_days_of(year, 1, 1);
    int64_t month = 1, day = yday;
    for (; day >= sc_month_days(year, (unsigned)month); month++) day -= sc_month_days(year, (unsigned)month);
    const int64_t is[][2] = {{PF_MONTH, month}, {PF_DAY, day + 1}, {PF_DAY_OF_YEAR, yday + 1}};
    for (unsigned i = 0; i < 3; i++) {
        unsigned f = (unsigned)is[i][0];
        if (!(x->set >> f & 1) || x->v[f] == is[i][1]) continue;
        int64_t given = x->v[f], derived = is[i][1];
        return failed(x, text, "%sConflict found: Field %s %" PRId64 " differs from %s %" PRId64 " derived from %04" PRId64 "-%02" PRId64 "-%02" PRId64 "%s", text ? ": " : "",
                      fields[f].name, text ? derived : given, fields[f].name, text ? given : derived, year, month, day + 1, text ? "" : ".");
    }
    return true;
}

static bool date_of(struct parse *x, int64_t *ret) {
    if (HAS(x, YEAR_OF_ERA) && HAS(x, ERA)) {
        if (!in_range(x, PF_YEAR_OF_ERA, true)) return false;
        put_value(x, PF_YEAR, x->v[PF_ERA] ? x->v[PF_YEAR_OF_ERA] : 1 - x->v[PF_YEAR_OF_ERA], 0, 0);
    }
    /* Java makes a date of what is complete; Spark fills up the rest from 1970-01-01. */
    bool ymd = HAS(x, YEAR) && HAS(x, MONTH) && HAS(x, DAY), text = ymd || (HAS(x, YEAR) && HAS(x, DAY_OF_YEAR));
    int64_t year = HAS(x, YEAR) ? x->v[PF_YEAR] : 1970, month = HAS(x, MONTH) ? x->v[PF_MONTH] : 1, day = HAS(x, DAY) ? x->v[PF_DAY] : 1;
    if (HAS(x, DAY_OF_YEAR) && !ymd ? !day_of_yd(x, text, year, ret) : !day_of_ymd(x, text, year, month, day, ret)) return false;
    return !HAS(x, DAY_OF_YEAR) || agrees(x, text, year, *ret);
}

static bool time_of(struct parse *x, int64_t *ret_nanos) {
    for (unsigned f = PF_AMPM; f <= PF_NANO; f++)
        if (!in_range(x, f, true)) return false;
    if (HAS(x, CLOCK_HOUR) && put_value(x, PF_HOUR, x->v[PF_CLOCK_HOUR] % 24, 0, 0) < 0) return failed(x, true, ": Conflict found: ClockHourOfDay");
    if (HAS(x, CLOCK_HOUR_AMPM) && put_value(x, PF_HOUR_AMPM, x->v[PF_CLOCK_HOUR_AMPM] % 12, 0, 0) < 0) return failed(x, true, ": Conflict found: ClockHourOfAmPm");
    if (HAS(x, AMPM) && HAS(x, HOUR_AMPM) && put_value(x, PF_HOUR, x->v[PF_AMPM] * 12 + x->v[PF_HOUR_AMPM], 0, 0) < 0) return failed(x, true, ": Conflict found: HourOfDay");
    /* Only an hour of 12 without AM or PM is of the morning; PM alone is noon. */
    int64_t hour = HAS(x, HOUR) ? x->v[PF_HOUR] : HAS(x, HOUR_AMPM) ? x->v[PF_HOUR_AMPM] : HAS(x, AMPM) ? x->v[PF_AMPM] * 12 : 0;
    *ret_nanos = (hour * 3600 + x->v[PF_MINUTE] * 60 + x->v[PF_SECOND]) * 1000000000 + x->v[PF_NANO];
    return true;
}

bool pattern_value(enum sc_pattern_as as, int64_t days, int64_t nanos, const struct sc_zone *zone, const int32_t *offset_s, int64_t *ret) {
    if (as == SC_PATTERN_TIME) {
        *ret = nanos;
        return true;
    }
    if (as == SC_PATTERN_DATE) {
        *ret = days;
        return days >= INT32_MIN && days <= INT32_MAX;
    }
    int64_t us;
    if (__builtin_mul_overflow(days, SC_DAY_US, &us) || __builtin_add_overflow(us, nanos / 1000, &us)) return false;
    if (as == SC_PATTERN_TIMESTAMP) {
        if (offset_s) return !__builtin_sub_overflow(us, (int64_t)*offset_s * 1000000, ret);
        if (us > INT64_MAX - SC_DAY_US || us < INT64_MIN + SC_DAY_US) return false;
        us = sc_zone_to_utc(zone, us);
    }
    *ret = us;
    return true;
}

/* The fast path for strings in which every number has exactly its least digits and is followed by a separator or the end, as in
 * 2024-01-31 08:05:00. False: the string or the pattern is of another kind, and x is as it was. */
static bool take_plain(struct parse *x) {
    const char *at = x->s.p, *end = at + x->s.n;
    uint32_t set = 0;
    const struct pattern_item *i = x->p->items, *last = i + x->p->n;
    for (; i < last; i++) {
        if (i->kind == PK_LITERAL && i->text.n == 1 && at < end && *at == i->text.p[0]) {
            at++;
            continue;
        }
        if (i->kind != PK_NUMBER || i->subsequent || !i->min || i->min > 9 || end - at < i->min || set >> i->field & 1) break;
        uint32_t v = 0, k = 0;
        for (; k < i->min && (unsigned)(at[k] - '0') <= 9; k++) v = v * 10 + (uint32_t)(at[k] - '0');
        at += k;
        if (k < i->min || (at < end && (unsigned)(*at - '0') <= 9)) break;
        set |= 1u << i->field;
        x->v[i->field] = v;
    }
    if (i == last && at == end) x->set = set;
    else memset(x->v, 0, sizeof x->v);
    return i == last && at == end;
}

static bool parse_new(struct parse *x, enum sc_pattern_as as, int64_t *ret) {
    int64_t end = take_plain(x) ? (int64_t)x->s.n : take_items(x, 0, x->p->n, 0), days = 0, nanos = 0;
    if (end < 0) return failed(x, true, " at index %" PRId64, ~end);
    if ((uint64_t)end < x->s.n) return failed(x, true, ", unparsed text found at index %" PRId64, end);
    if (!in_range(x, PF_OFFSET, true) || (as != SC_PATTERN_TIME && !date_of(x, &days)) || !time_of(x, &nanos)) return false;
    if (as == SC_PATTERN_NTZ_STRICT && (x->has_zone || HAS(x, OFFSET))) return failed(x, false, "The string has a time zone, but the target type does not");
    int32_t offset = (int32_t)x->v[PF_OFFSET];
    if (pattern_value(as, days, nanos, x->has_zone ? x->zone : x->p->zone, !x->has_zone && HAS(x, OFFSET) ? &offset : NULL, ret)) return true;
    return failed(x, false, "long overflow");
}

bool sc_pattern_parse(const struct sc_pattern *p, struct sc_str s, enum sc_pattern_as as, struct sc_zone_cache *zones, int64_t *ret,
                      struct sc_pattern_fail *fail) {
    struct sc_zone_cache own;
    if (!zones) own.n = 0, own.mem = (struct sc_arena){0};
    bool ok;
    if (p->legacy) {
        ok = pattern_legacy_parse(p, s, as, zones ? zones : &own, ret, fail);
    } else {
        struct parse x = {.p = p, .s = s, .zones = zones ? zones : &own, .fail = fail};
        ok = parse_new(&x, as, ret);
        int64_t was;
        if (fail) fail->upgrade = !ok && p->old && pattern_legacy_parse(p->old, s, as, x.zones, &was, NULL);
    }
    if (!zones) sc_zone_cache_free(&own);
    return ok;
}
