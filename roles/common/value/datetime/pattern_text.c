/* Names in date and time patterns, and writing values by them. */
#include <stdlib.h>

#include "base/calendar.h"
#include "julian.h"
#include "pattern_item.h"
#include "roles/common/value/text.h"

/* ---- names: English, as Java has them for en-US ---- */

static const char *const months[][2] = {{"Jan", "January"}, {"Feb", "February"}, {"Mar", "March"}, {"Apr", "April"}, {"May", "May"}, {"Jun", "June"},
                                        {"Jul", "July"}, {"Aug", "August"}, {"Sep", "September"}, {"Oct", "October"}, {"Nov", "November"}, {"Dec", "December"}};
static const char *const weekdays[][2] = {{"Mon", "Monday"}, {"Tue", "Tuesday"}, {"Wed", "Wednesday"}, {"Thu", "Thursday"}, {"Fri", "Friday"},
                                          {"Sat", "Saturday"}, {"Sun", "Sunday"}};
static const char *const quarters[][2] = {{"Q1", "1st quarter"}, {"Q2", "2nd quarter"}, {"Q3", "3rd quarter"}, {"Q4", "4th quarter"}};
static const char *const eras[][2] = {{"BC", "Before Christ"}, {"AD", "Anno Domini"}};
static const char *const halves[][2] = {{"AM", "AM"}, {"PM", "PM"}};

static const char *const (*names_of(enum pattern_field f, unsigned *first, unsigned *n))[2] {
    *first = f == PF_MONTH || f == PF_WEEKDAY || f == PF_QUARTER;
    switch (f) {
    case PF_MONTH: *n = 12; return months;
    case PF_WEEKDAY: *n = 7; return weekdays;
    case PF_QUARTER: *n = 4; return quarters;
    case PF_ERA: *n = 2; return eras;
    default: *n = 2; return halves;
    }
}

struct sc_str pattern_name(enum pattern_field f, unsigned v, unsigned style) {
    unsigned first, n;
    const char *const(*names)[2] = names_of(f, &first, &n);
    return sc_str_c(v - first < n ? names[v - first][style == 4] : "");
}

int pattern_match(enum pattern_field f, struct sc_str s, unsigned style, bool both, size_t *ret_n) {
    unsigned first, n;
    const char *const(*names)[2] = names_of(f, &first, &n);
    int found = -1;
    *ret_n = 0;
    for (unsigned i = 0; i < n; i++)
        for (unsigned full = 0; full < 2; full++) {
            struct sc_str name = sc_str_c(names[i][full]);
            if ((!both && full != (style == 4)) || name.n <= *ret_n || !sc_str_ieq(sc_str_sub(s, 0, name.n), name)) continue;
            found = (int)(i + first);
            *ret_n = name.n;
        }
    return found;
}

static const struct pattern_zone zones[] = {
#define ZONE_NAME(...) {__VA_ARGS__, NULL},
#define ZONE_GROUP(...) {__VA_ARGS__},
#include "zone_names.def"
#undef ZONE_GROUP
#undef ZONE_NAME
};

const struct pattern_zone *pattern_zone_named(const char *std, int32_t offset_s) {
    for (size_t i = 0; i < SC_COUNTOF(zones); i++)
        if (strcmp(zones[i].std, std) == 0 && zones[i].offset_min * 60 == offset_s) return &zones[i];
    return NULL;
}

static const struct pattern_zone *group_of(const char *id) {
    for (const struct pattern_zone *z = zones; z < zones + SC_COUNTOF(zones); z++) {
        const char *at = z->others ? strstr(z->others, id) : NULL;
        if (z->others && (strcmp(z->id, id) == 0 || (at && (at == z->others || at[-1] == ' ') && at[strlen(id)] <= ' '))) return z;
    }
    return NULL;
}

const struct pattern_zone *pattern_zone_match(struct sc_str s, size_t *ret_n) {
    static const struct pattern_zone gmt = {"GMT", "", 0, "Greenwich Mean Time", "", "UTC", NULL}; /* unlike London, it has no summer */
    const struct pattern_zone *found = NULL;
    *ret_n = 0;
    for (size_t i = 0; i < SC_COUNTOF(zones); i++) {
        const char *const names[] = {zones[i].std, zones[i].dst, zones[i].full_std, zones[i].full_dst};
        for (unsigned k = 0; k < 4 && s.n; k++) {
            if (names[k][0] != sc_upper(s.p[0])) continue;
            struct sc_str name = sc_str_c(names[k]);
            if (name.n <= *ret_n || !sc_str_ieq(sc_str_sub(s, 0, name.n), name)) continue;
            found = k % 2 == 0 && strcmp(zones[i].std, gmt.std) == 0 ? &gmt : &zones[i];
            *ret_n = name.n;
        }
    }
    return found;
}

/* ---- writing ---- */

struct moment {
    int64_t utc_s;
    int32_t offset_s;
    const struct sc_zone *zone;
    struct sc_civil c;
    int32_t days;
    bool is_julian; /* SimpleDateFormat takes the same year, month and day for a Julian date */
    uint32_t second, micros; /* of the day, of the second */
};

static size_t put_str(char *out, struct sc_str s) {
    memcpy(out, s.p, s.n);
    return s.n;
}

/* 1 for Monday. */
static unsigned weekday_of(int32_t days) { return (unsigned)sc_floor_mod((int64_t)days + 3, 7) + 1; }

/* The week of a year or month, SimpleDateFormat's in the United States: weeks begin on Sunday, the first holds the first day. */
static unsigned week_from(const struct moment *m, int64_t first_day) {
    int64_t lead = sc_floor_mod(first_day + 4, 7);
    return (unsigned)((m->days - first_day + lead) / 7) + 1;
}

/* A year's last days belong to week 1 of the next when that begins in the same week. */
static bool in_next_year(const struct moment *m) {
    int64_t next = sc_days_of((int64_t)m->c.year + 1, 1, 1);
    return next - m->days <= sc_floor_mod(next + 4, 7);
}

static int64_t value_of(const struct moment *m, enum pattern_field f) {
    uint32_t hour = m->second / 3600;
    switch (f) {
    case PF_ERA: return m->c.year > 0;
    case PF_YEAR: return m->c.year;
    case PF_YEAR_OF_ERA: return m->c.year > 0 ? m->c.year : 1 - (int64_t)m->c.year;
    case PF_MONTH: return m->c.month;
    case PF_DAY: return m->c.day;
    case PF_DAY_OF_YEAR: return m->days - sc_days_of(m->c.year, 1, 1) + 1;
    case PF_QUARTER: return (m->c.month - 1) / 3 + 1;
    case PF_WEEKDAY: return weekday_of(m->is_julian ? (int32_t)(sc_rebase_days(m->days, true) % 7) : m->days);
    case PF_ALIGNED: return (m->c.day - 1) % 7 + 1;
    case PF_AMPM: return hour / 12;
    case PF_CLOCK_HOUR_AMPM: return hour % 12 ? hour % 12 : 12;
    case PF_HOUR_AMPM: return hour % 12;
    case PF_CLOCK_HOUR: return hour ? hour : 24;
    case PF_HOUR: return hour;
    case PF_MINUTE: return m->second / 60 % 60;
    case PF_SECOND: return m->second % 60;
    case PF_NANO: return (int64_t)m->micros * 1000;
    case PF_MILLI: return m->micros / 1000;
    case PF_WEEK_YEAR: return m->c.year + in_next_year(m);
    case PF_WEEK_OF_YEAR: return in_next_year(m) ? 1 : week_from(m, sc_days_of(m->c.year, 1, 1));
    case PF_WEEK_OF_MONTH: return week_from(m, sc_days_of(m->c.year, m->c.month, 1));
    case PF_NTH_WEEKDAY: return (m->c.day - 1) / 7 + 1;
    default: return m->offset_s;
    }
}

static size_t put_number(char *out, const struct pattern_item *i, int64_t v) {
    uint64_t m = v < 0 ? -(uint64_t)v : (uint64_t)v;
    size_t n = 0;
    if (i->kind == PK_REDUCED) return sc_text_digits(out, m % 100, 2);
    if (v < 0) out[n++] = '-';
    if (v >= 0 && i->sign == PS_EXCEEDS) {
        uint64_t least = 1;
        for (unsigned k = 0; k < i->min; k++) least *= 10;
        if (m >= least) out[n++] = '+';
    }
    return n + sc_text_digits(out + n, m, i->min);
}

static size_t put_fraction(char *out, const struct pattern_item *i, uint32_t micros) {
    char d[20];
    sc_text_digits(d, (uint64_t)micros * 1000, 9);
    memcpy(out, d, i->max);
    return i->max;
}

static size_t put_hms(char *out, uint32_t s, bool colon, bool minutes, bool seconds) {
    size_t n = sc_text_digits(out, s / 3600, 2);
    if (!minutes) return n;
    if (colon) out[n++] = ':';
    n += sc_text_digits(out + n, s / 60 % 60, 2);
    if (!seconds) return n;
    if (colon) out[n++] = ':';
    return n + sc_text_digits(out + n, s % 60, 2);
}

/* +HH, +HHmm, +HHMM, +HH:MM, +HHMMss, +HH:MM:ss: small letters only when they are not 0. */
static size_t put_offset(char *out, const struct pattern_item *i, int32_t offset_s) {
    uint32_t s = (uint32_t)abs(offset_s);
    bool seconds = i->style >= 5 && s % 60, minutes = i->style >= 3 || (i->style && s / 60 % 60);
    if (s < 60 && !seconds) return put_str(out, i->text);
    out[0] = offset_s < 0 ? '-' : '+';
    return 1 + put_hms(out + 1, s, i->style == 4 || i->style == 6, minutes, seconds);
}

static size_t put_gmt_offset(char *out, unsigned style, int32_t offset_s) {
    uint32_t s = (uint32_t)abs(offset_s);
    size_t n = put_str(out, SC_STR("GMT"));
    if (!s) return n;
    out[n++] = offset_s < 0 ? '-' : '+';
    if (style == 4) return n + put_hms(out + n, s, true, true, s % 60);
    n += sc_text_digits(out + n, s / 3600, 1);
    if (s % 3600) {
        out[n++] = ':';
        n += sc_text_digits(out + n, s / 60 % 60, 2);
    }
    if (s % 60) {
        out[n++] = ':';
        n += sc_text_digits(out + n, s % 60, 2);
    }
    return n;
}

/* The name that holds all year: without the word Standard, or without its letter. */
static size_t put_generic(char *out, const struct sc_zone_name *name, const struct pattern_zone *z, bool full) {
    struct sc_str s = sc_str_c(full ? z->full_std : name->std);
    const char *at = full ? strstr(s.p, "Standard ") : s.n > 2 && s.p[s.n - 2] == 'S' ? s.p + s.n - 2 : NULL;
    size_t before = at ? (size_t)(at - s.p) : s.n, n = put_str(out, sc_str_sub(s, 0, before));
    return at ? n + put_str(out + n, sc_str_sub(s, before + (full ? 9 : 1), s.n)) : n;
}

static size_t put_zone(char *out, const struct pattern_item *i, const struct moment *m) {
    const char *id = sc_zone_id(m->zone);
    if (i->kind == PK_ZONE_ID || !m->zone) return put_str(out, sc_str_sub(sc_str_c(!m->zone && i->kind == PK_ZONE_NAME && i->style == 4 ? "Coordinated Universal Time" : id), 0, 100));
    struct sc_zone_name name = sc_zone_name_at(m->zone, m->utc_s);
    const struct pattern_zone *group = name.std[0] ? NULL : group_of(id);
    if (group) name.std = group->std, name.summer = group->dst;
    if (!name.std[0]) { /* an offset, or a zone without names */
        if (sc_lower(id[0]) < 'a') return put_str(out, sc_str_sub(sc_str_c(id), 0, 40));
        return put_gmt_offset(out, 4, m->offset_s);
    }
    const struct pattern_zone *z = i->style < 4 ? NULL : group ? group : pattern_zone_named(name.std, name.std_s);
    if (z && i->style > 4) return put_generic(out, &name, z, i->style == 6);
    if (z && (!name.is_summer || z->full_dst[0])) return put_str(out, sc_str_c(name.is_summer ? z->full_dst : z->full_std));
    return put_str(out, sc_str_c(name.is_summer && name.summer[0] ? name.summer : name.std));
}

static size_t put_item(char *out, const struct pattern_item *i, const struct moment *m) {
    switch (i->kind) {
    case PK_LITERAL: return put_str(out, i->text);
    case PK_NUMBER:
    case PK_REDUCED: return put_number(out, i, value_of(m, i->field));
    case PK_FRACTION: return put_fraction(out, i, m->micros);
    case PK_TEXT: return put_str(out, pattern_item_name(i, (unsigned)value_of(m, i->field)));
    case PK_OFFSET: return put_offset(out, i, m->offset_s);
    case PK_GMT_OFFSET: return put_gmt_offset(out, i->style, m->offset_s);
    case PK_ZONE_ID:
    case PK_ZONE_NAME: return put_zone(out, i, m);
    default: return 0; /* what is optional can always be written */
    }
}

static size_t put_moment(const struct sc_pattern *p, struct moment *m, int64_t local_us, char *out) {
    int64_t us = sc_floor_mod(local_us, SC_DAY_US);
    m->days = (int32_t)sc_floor_div(local_us, SC_DAY_US);
    m->c = sc_civil_of(m->days);
    m->is_julian = p->legacy && m->days < SC_REBASE_DAYS;
    m->second = (uint32_t)(us / 1000000);
    m->micros = (uint32_t)(us % 1000000);
    size_t n = 0;
    for (uint32_t i = 0; i < p->n; i++) n += put_item(out + n, &p->items[i], m);
    return n;
}

size_t sc_pattern_format(const struct sc_pattern *p, int64_t utc_us, char *out) {
    int64_t s = sc_floor_div(utc_us, 1000000);
    struct moment m = {.utc_s = s, .offset_s = sc_zone_at(p->zone, s).offset_s, .zone = p->zone};
    const int64_t local_us = (int64_t)((uint64_t)utc_us + (uint64_t)((int64_t)m.offset_s * 1000000));
    if (p->legacy && utc_us < SC_REBASE_US) m.offset_s = sc_zone_name_at(p->zone, 0).std_s; /* it knows no local mean time */
    return put_moment(p, &m, local_us, out);
}

size_t sc_pattern_format_local(const struct sc_pattern *p, int64_t local_us, char *out) {
    struct moment m = {.utc_s = sc_floor_div(local_us, 1000000)};
    return put_moment(p, &m, local_us, out);
}
