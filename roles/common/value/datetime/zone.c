#include "zone.h"

#include <errno.h>
#include <fcntl.h>
#include <unistd.h>

#include "base/buf.h"
#include "base/calendar.h"

#define ZONE_DIR "/usr/share/zoneinfo/"
#define ZONE_FILE_MAX 32768u /* bytes; the greatest has 4,000 */
#define TRANSITIONS_MAX 100000u
/* The calendar with its weekdays repeats after 400 years, so rules are spelled out for that long and then reused. */
#define NAME_MAX_BYTES 8
#define CYCLE_YEARS 400
#define CYCLE_S (INT64_C(146097) * 86400)

struct sc_zone {
    uint32_t n;
    int64_t *at;      /* moments, UTC seconds, ascending, at which the offset changes */
    int32_t *offsets; /* n + 1: offsets[i] counts before at[i] */
    uint8_t *dst;     /* n + 1: is it daylight saving time? */
    bool cyclic;      /* the last CYCLE_S before at[n - 1] repeat for ever */
    const char *id;
    char std[NAME_MAX_BYTES], summer[NAME_MAX_BYTES]; /* today's abbreviations; "" when there is none of letters */
    int32_t std_s;
};

/* ---- look-up ---- */

/* The same moment within the part that is spelled out, and how far it was moved. */
static int64_t into_cycle(const struct sc_zone *z, int64_t s, int64_t *moved) {
    *moved = 0;
    if (!z->cyclic || s < z->at[z->n - 1]) return s;
    *moved = ((s - z->at[z->n - 1]) / CYCLE_S + 1) * CYCLE_S;
    return s - *moved;
}

/* The first transition after s. */
static uint32_t after(const struct sc_zone *z, int64_t s) {
    uint32_t lo = 0;
    for (uint32_t n = z->n; n > 1; n -= n / 2) lo += z->at[lo + n / 2 - 1] <= s ? n / 2 : 0; /* without a branch: rows come in any order */
    return lo + (z->n && z->at[lo] <= s);
}

struct sc_zone_span sc_zone_at(const struct sc_zone *z, int64_t utc_s) {
    if (!z) return (struct sc_zone_span){INT64_MIN, INT64_MAX, 0};
    int64_t moved, s = into_cycle(z, utc_s, &moved);
    uint32_t lo = after(z, s);
    return (struct sc_zone_span){lo ? z->at[lo - 1] + moved : INT64_MIN, lo < z->n ? z->at[lo] + moved : INT64_MAX, z->offsets[lo]};
}

const struct sc_zone *sc_zone_unless_utc(const struct sc_zone *z) {
    return z && (z->n || z->offsets[0]) ? z : NULL;
}

const char *sc_zone_id(const struct sc_zone *z) { return z ? z->id : "UTC"; }

struct sc_zone_name sc_zone_name_at(const struct sc_zone *z, int64_t utc_s) {
    if (!z) return (struct sc_zone_name){"UTC", "", 0, false};
    int64_t moved;
    return (struct sc_zone_name){z->std, z->summer, z->std_s, z->dst[after(z, into_cycle(z, utc_s, &moved))] != 0};
}

int64_t sc_zone_to_utc_(const struct sc_zone *z, int64_t local_us) {
    int64_t moved, s = into_cycle(z, sc_floor_div(local_us, 1000000), &moved);
    uint32_t lo = after(z, s - 2 * 86400); /* the first transition whose earlier offset still counts at this wall clock */
    while (lo < z->n && z->at[lo] + SC_MAX(z->offsets[lo], z->offsets[lo + 1]) <= s) lo++;
    return (int64_t)((uint64_t)local_us - (uint64_t)((int64_t)z->offsets[lo] * 1000000));
}

/* ---- rules after the last transition: the TZ string of POSIX, as RFC 8536 section 3.3 extends it ---- */

struct rule {
    char kind; /* 'M' month, week, weekday; 'J' day 1-365 without 29 February; 0: day 0-365 */
    int month, week, day;
    int32_t time_s;
};
struct posix_tz {
    int32_t std_s, dst_s;
    bool has_dst;
    struct rule start, end;
    char std[NAME_MAX_BYTES], summer[NAME_MAX_BYTES];
};

static bool take_int(const char **p, int max, int *ret) {
    int v = 0;
    if (**p < '0' || **p > '9') return false;
    for (; **p >= '0' && **p <= '9'; ++*p)
        if ((v = v * 10 + (**p - '0')) > max) return false;
    *ret = v;
    return true;
}

static bool take_time(const char **p, int32_t *ret_s) { /* [+-]h[:m[:s]] */
    int sign = **p == '-' ? -1 : 1, h, m = 0, s = 0;
    if (**p == '-' || **p == '+') ++*p;
    if (!take_int(p, 167, &h)) return false;
    if (**p == ':' && (++*p, !take_int(p, 59, &m))) return false;
    if (**p == ':' && (++*p, !take_int(p, 59, &s))) return false;
    *ret_s = sign * (h * 3600 + m * 60 + s);
    return true;
}

/* ret: the name when it is of letters, else "". */
static bool take_name(const char **p, char ret[NAME_MAX_BYTES]) {
    const char *from = *p;
    ret[0] = 0;
    if (**p == '<') {
        while (**p && **p != '>') ++*p;
        return *(*p)++ == '>';
    }
    while (sc_lower(**p) >= 'a' && sc_lower(**p) <= 'z') ++*p;
    size_t n = (size_t)(*p - from);
    if (n < NAME_MAX_BYTES) {
        memcpy(ret, from, n);
        ret[n] = 0;
    }
    return n >= 3;
}

static bool take_rule(const char **p, struct rule *r) {
    if (*(*p)++ != ',') return false;
    *r = (struct rule){.time_s = 7200};
    if (**p == 'M') {
        r->kind = *(*p)++;
        if (!take_int(p, 12, &r->month) || *(*p)++ != '.' || !take_int(p, 5, &r->week) || *(*p)++ != '.' || !take_int(p, 6, &r->day) ||
            r->month < 1 || r->week < 1)
            return false;
    } else {
        if (**p == 'J') r->kind = *(*p)++;
        if (!take_int(p, 365, &r->day)) return false;
    }
    return **p != '/' || (++*p, take_time(p, &r->time_s));
}

static bool parse_posix(const char *p, struct posix_tz *tz) {
    *tz = (struct posix_tz){0};
    if (!take_name(&p, tz->std) || !take_time(&p, &tz->std_s)) return false;
    tz->std_s = -tz->std_s; /* POSIX counts west of Greenwich */
    if (!*p) return true;
    tz->has_dst = true;
    tz->dst_s = tz->std_s + 3600;
    if (!take_name(&p, tz->summer)) return false;
    if (*p != ',') {
        if (!take_time(&p, &tz->dst_s)) return false;
        tz->dst_s = -tz->dst_s;
    }
    return take_rule(&p, &tz->start) && take_rule(&p, &tz->end) && !*p;
}

/* Local seconds since 1970 at which the rule strikes in a year. */
static int64_t rule_in(const struct rule *r, int64_t year) {
    int64_t day;
    if (r->kind == 'M') {
        day = sc_days_of(year, (unsigned)r->month, 1);
        day += (r->day - sc_floor_mod(day + 4, 7) + 7) % 7 + (r->week - 1) * 7; /* day 0 was a Thursday */
        if (day >= sc_days_of(year, (unsigned)r->month, 1) + sc_month_days(year, (unsigned)r->month)) day -= 7;
    } else {
        day = sc_days_of(year, 1, 1) + r->day;
        if (r->kind == 'J') day -= !(sc_is_leap(year) && r->day >= 60);
    }
    return day * 86400 + r->time_s;
}

static void add(struct sc_zone *z, int64_t at, int32_t offset, bool dst) {
    if ((z->n && at <= z->at[z->n - 1]) || (offset == z->offsets[z->n] && dst == z->dst[z->n])) return;
    z->at[z->n++] = at;
    z->dst[z->n] = dst;
    z->offsets[z->n] = offset;
}

static void add_rules(struct sc_zone *z, const struct posix_tz *tz) {
    if (!tz->has_dst) return;
    int64_t last = z->n ? z->at[z->n - 1] : 0, from = 1970 + last / 31556952;
    for (int64_t y = from; y <= from + CYCLE_YEARS + 1; y++) {
        int64_t on = rule_in(&tz->start, y) - tz->std_s, off = rule_in(&tz->end, y) - tz->dst_s;
        if (on < off) {
            add(z, on, tz->dst_s, true);
            add(z, off, tz->std_s, false);
        } else {
            add(z, off, tz->std_s, false);
            add(z, on, tz->dst_s, true);
        }
    }
    z->cyclic = z->n && z->at[z->n - 1] - last > CYCLE_S;
}

/* ---- TZif files ---- */

static uint64_t be(const unsigned char *p, int n) {
    uint64_t v = 0;
    while (n--) v = v << 8 | *p++;
    return v;
}

struct tzif_counts {
    uint32_t isut, isstd, leap, time, type, chars;
};

static const unsigned char *tzif_header(struct sc_reader *r, struct tzif_counts *c) {
    const unsigned char *h = sc_get_bytes(r, 44);
    if (!h || memcmp(h, "TZif", 4) != 0) return NULL;
    uint32_t *to[] = {&c->isut, &c->isstd, &c->leap, &c->time, &c->type, &c->chars};
    for (int i = 0; i < 6; i++) {
        *to[i] = (uint32_t)be(h + 20 + 4 * i, 4);
        if (*to[i] > TRANSITIONS_MAX) return NULL;
    }
    return h;
}

static bool parse_tzif(struct sc_arena *a, const char *bytes, size_t n, struct sc_zone *z) {
    struct sc_reader r = sc_reader(bytes, n);
    struct tzif_counts c;
    const unsigned char *h = tzif_header(&r, &c);
    if (!h || h[4] < '2') return false; /* version 1 has no 64-bit times: no system writes it any more */
    sc_get_bytes(&r, (size_t)c.time * 5 + (size_t)c.type * 6 + c.chars + (size_t)c.leap * 8 + c.isstd + c.isut);
    if (!tzif_header(&r, &c) || !c.type) return false;
    const unsigned char *times = sc_get_bytes(&r, (size_t)c.time * 8), *which = sc_get_bytes(&r, c.time),
                        *types = sc_get_bytes(&r, (size_t)c.type * 6);
    sc_get_bytes(&r, c.chars + (size_t)c.leap * 12 + c.isstd + c.isut);
    const unsigned char *footer = sc_get_bytes(&r, sc_get_left(&r));
    size_t room = c.time + 2 * (CYCLE_YEARS + 2);
    z->at = SC_NEW_N(a, int64_t, room);
    z->offsets = SC_NEW_N(a, int32_t, room + 1);
    z->dst = SC_NEW_N(a, uint8_t, room + 1);
    if (r.failed || !z->at || !z->offsets || !z->dst) return false;
    z->offsets[0] = (int32_t)be(types, 4);
    z->dst[0] = types[4] != 0;
    for (uint32_t i = 0; i < c.time; i++) {
        if (which[i] >= c.type) return false;
        add(z, (int64_t)be(times + 8 * (size_t)i, 8), (int32_t)be(types + 6 * (size_t)which[i], 4), types[6 * (size_t)which[i] + 4] != 0);
    }
    size_t left = (size_t)((const unsigned char *)bytes + n - footer);
    struct posix_tz tz;
    if (left >= 2 && footer[0] == '\n' && footer[left - 1] == '\n' && left > 2) {
        char *text = sc_arena_strndup(a, (const char *)footer + 1, left - 2);
        if (!text || !parse_posix(text, &tz)) return false;
        add_rules(z, &tz);
        memcpy(z->std, tz.std, sizeof z->std);
        memcpy(z->summer, tz.summer, sizeof z->summer);
        z->std_s = tz.std_s;
    }
    return true;
}

static struct sc_error *no_zone(struct sc_str name, const char *why) {
    return SC_ERR(INVALID_ARGUMENT, {"what", SC_F("Cannot load the time zone '" SC_STR_FMT "'", SC_STR_ARG(name))}, {"reason", why});
}

static struct sc_error *load_file(struct sc_arena *a, struct sc_str name, struct sc_zone *z) {
    bool ok = name.n < 100 && sc_lower(name.p[0]) >= 'a' && sc_lower(name.p[0]) <= 'z';
    for (size_t i = 0; i < name.n && ok; i++) { /* no dots, so nothing outside the folder */
        char c = sc_lower(name.p[i]);
        ok = (c >= 'a' && c <= 'z') || (c >= '0' && c <= '9') || c == '/' || c == '_' || c == '-' || c == '+';
    }
    if (!ok) return no_zone(name, "it is neither an IANA time zone name nor an offset such as +05:30");
    const char *path = sc_arena_printf(a, ZONE_DIR SC_STR_FMT, SC_STR_ARG(name));
    SC_TRY_ALLOC(path);
    int fd = open(path, O_RDONLY | O_CLOEXEC);
    if (fd < 0) return no_zone(name, access(ZONE_DIR, F_OK) == 0 ? "the system's tzdata has no such zone" : "the package tzdata is not installed");
    char bytes[ZONE_FILE_MAX];
    size_t n = 0;
    ssize_t got;
    while (n < ZONE_FILE_MAX && ((got = read(fd, bytes + n, ZONE_FILE_MAX - n)) > 0 || (got < 0 && errno == EINTR)))
        n += got > 0 ? (size_t)got : 0;
    close(fd);
    return n < ZONE_FILE_MAX && parse_tzif(a, bytes, n, z) ? NULL : no_zone(name, "its file in the system's tzdata cannot be read");
}

/* ---- names ---- */

/* +h, +hh, +hh:mm, +hhmm, +hh:mm:ss, up to 18 hours. */
static bool parse_offset(struct sc_str s, int32_t *ret_s) {
    if (s.n < 2 || (s.p[0] != '+' && s.p[0] != '-')) return false;
    int part[3] = {0}, n = 0, digits = 0;
    for (size_t i = 1; i < s.n; i++) {
        if (s.p[i] == ':') {
            if (!digits || ++n > 2) return false;
            digits = 0;
        } else {
            if (s.p[i] < '0' || s.p[i] > '9') return false;
            if (digits == 2 && (digits = 0, ++n > 2)) return false;
            part[n] = part[n] * 10 + (s.p[i] - '0');
            digits++;
        }
    }
    int32_t v = part[0] * 3600 + part[1] * 60 + part[2];
    if (!digits || (n > 0 && digits != 2) || part[1] > 59 || part[2] > 59 || v > 18 * 3600) return false;
    *ret_s = s.p[0] == '-' ? -v : v;
    return true;
}

/* The old three-letter names of java.time.ZoneId.SHORT_IDS. */
static struct sc_str long_name(struct sc_str s) {
    static const char *const names[][2] = {
        {"ACT", "Australia/Darwin"}, {"AET", "Australia/Sydney"}, {"AGT", "America/Argentina/Buenos_Aires"}, {"ART", "Africa/Cairo"},
        {"AST", "America/Anchorage"}, {"BET", "America/Sao_Paulo"}, {"BST", "Asia/Dhaka"}, {"CAT", "Africa/Harare"},
        {"CNT", "America/St_Johns"}, {"CST", "America/Chicago"}, {"CTT", "Asia/Shanghai"}, {"EAT", "Africa/Addis_Ababa"},
        {"ECT", "Europe/Paris"}, {"IET", "America/Indiana/Indianapolis"}, {"IST", "Asia/Kolkata"}, {"JST", "Asia/Tokyo"},
        {"MIT", "Pacific/Apia"}, {"NET", "Asia/Yerevan"}, {"NST", "Pacific/Auckland"}, {"PLT", "Asia/Karachi"},
        {"PNT", "America/Phoenix"}, {"PRT", "America/Puerto_Rico"}, {"PST", "America/Los_Angeles"}, {"SST", "Pacific/Guadalcanal"},
        {"VST", "Asia/Ho_Chi_Minh"}, {"EST", "-05:00"}, {"MST", "-07:00"}, {"HST", "-10:00"},
    };
    for (size_t i = 0; i < SC_COUNTOF(names); i++)
        if (sc_str_eqc(s, names[i][0])) return sc_str_c(names[i][1]);
    return s;
}

struct sc_error *sc_zone_load(struct sc_arena *a, struct sc_str name, const struct sc_zone **ret) {
    struct sc_str s = long_name(sc_str_trim(name)), offset = s;
    *ret = NULL;
    for (size_t i = 0; i < 3; i++) { /* UTC, GMT and UT may stand before an offset */
        struct sc_str prefix = sc_str_c((const char *const[]){"UTC", "GMT", "UT"}[i]);
        if (!sc_str_starts(s, prefix)) continue;
        offset = sc_str_sub(s, prefix.n, s.n);
        break;
    }
    if (offset.n == 0 || sc_str_eqc(s, "Z") || sc_str_eqc(s, "Etc/UTC")) return NULL;
    struct sc_zone *z = SC_NEW(a, struct sc_zone);
    SC_TRY_ALLOC(z);
    z->offsets = SC_NEW(a, int32_t);
    z->dst = SC_NEW(a, uint8_t);
    z->id = sc_arena_str(a, s).p;
    if (!z->offsets || !z->dst || !z->id) return sc_error_no_memory();
    if (parse_offset(offset, &z->offsets[0]))
        z->std_s = z->offsets[0];
    else
        SC_TRY(load_file(a, s, z));
    *ret = z->n || z->offsets[0] ? z : NULL;
    return NULL;
}

/* ---- names in texts ---- */

bool sc_zone_cache_get(struct sc_zone_cache *c, struct sc_str name, const struct sc_zone **ret) {
    for (uint32_t i = 0; i < c->n; i++)
        if (sc_str_eq(c->entries[i].name, name)) {
            *ret = c->entries[i].zone;
            return c->entries[i].known;
        }
    if (c->n == SC_COUNTOF(c->entries)) sc_zone_cache_free(c);
    struct sc_error *e = sc_zone_load(&c->mem, name, ret);
    bool known = e == NULL;
    sc_error_free(e);
    struct sc_str copy = sc_arena_str(&c->mem, name);
    if (copy.p) c->entries[c->n++] = (struct sc_zone_cache_entry){copy, *ret, known};
    return known;
}

void sc_zone_cache_free(struct sc_zone_cache *c) {
    sc_arena_free(&c->mem);
    c->n = 0;
}
