/* Patterns as java.text.SimpleDateFormat takes them when it is not lenient: spark.sql.legacy.timeParserPolicy=LEGACY. Two digits
 * are a year from 1950 to 2049 (Java moves that with the clock; here a query gives the same next year). */
#include "base/calendar.h"
#include "pattern_item.h"

#define CENTURY_FROM 1950

static const struct {
    char letter;
    uint8_t field;
} letters[] = {
    {'G', PF_ERA}, {'y', PF_YEAR_OF_ERA}, {'M', PF_MONTH}, {'L', PF_MONTH}, {'d', PF_DAY}, {'D', PF_DAY_OF_YEAR}, {'E', PF_WEEKDAY}, {'u', PF_WEEKDAY},
    {'a', PF_AMPM}, {'H', PF_HOUR}, {'k', PF_CLOCK_HOUR}, {'K', PF_HOUR_AMPM}, {'h', PF_CLOCK_HOUR_AMPM}, {'m', PF_MINUTE}, {'s', PF_SECOND},
    {'S', PF_MILLI}, {'Y', PF_WEEK_YEAR}, {'w', PF_WEEK_OF_YEAR}, {'W', PF_WEEK_OF_MONTH}, {'F', PF_NTH_WEEKDAY}, {'z', PF_OFFSET}, {'Z', PF_OFFSET}, {'X', PF_OFFSET},
};

static int field_of(char c) {
    for (size_t i = 0; i < SC_COUNTOF(letters); i++)
        if (letters[i].letter == c) return letters[i].field;
    return -1;
}

static bool is_letter(char c) { return sc_lower(c) >= 'a' && sc_lower(c) <= 'z'; }

bool pattern_legacy_letters(struct sc_str pattern) {
    bool quoted = false;
    for (size_t i = 0; i < pattern.n; i++) {
        if (pattern.p[i] == '\'') quoted = !quoted;
        if (!quoted && is_letter(pattern.p[i]) && field_of(pattern.p[i]) < 0) return false;
        if (!quoted && i >= 3 && memcmp(pattern.p + i - 3, "XXXX", 4) == 0) return false;
    }
    return !quoted;
}

static void put_field(struct sc_pattern *p, char c, unsigned n) {
    if (c == 'G') n = 1; /* eras have no long form */
    struct pattern_item i = {.kind = PK_NUMBER, .field = (uint8_t)field_of(c), .min = (uint8_t)SC_MIN(n, 19u), .max = 19, .sign = PS_NORMAL, .style = n >= 4 ? 4 : 3};
    if (strchr("GEa", c) || (strchr("ML", c) && n >= 3)) i.kind = PK_TEXT;
    if (strchr("yY", c) && n == 2) i.kind = PK_REDUCED;
    if (c == 'z') i.kind = PK_ZONE_NAME;
    if (c == 'Z') i.kind = PK_OFFSET, i.style = 3, i.text = SC_STR("+0000");
    if (c == 'X') i.kind = PK_OFFSET, i.style = n == 1 ? 0 : (uint8_t)(n + 1), i.text = SC_STR("Z");
    p->items[p->n++] = i;
}

/* A quoted part from p[*at]; '' is a quote. */
static bool put_quoted(struct sc_arena *a, struct sc_str s, size_t *at, struct sc_pattern *p) {
    char *text = sc_arena_alloc(a, s.n);
    size_t n = 0, i = *at + 1;
    if (!text) return false;
    for (; i < s.n; i++) {
        if (s.p[i] == '\'' && (i + 1 == s.n || s.p[i + 1] != '\'')) break;
        if (s.p[i] == '\'') i++;
        text[n++] = s.p[i];
    }
    if (!n) text[n++] = '\'';
    *at = i + 1;
    p->items[p->n++] = (struct pattern_item){.kind = PK_LITERAL, .text = {text, n}};
    return true;
}

struct sc_error *pattern_legacy_open(struct sc_arena *a, struct sc_str s, enum sc_pattern_use use, struct sc_pattern *p) {
    if (!pattern_legacy_letters(s))
        return SC_ERR(DATETIME_PATTERN, {"pattern", SC_F("'" SC_STR_FMT "'", SC_STR_ARG(s))}, {"docroot", "https://spark.apache.org/docs/latest"});
    for (size_t i = 0; i < s.n;) {
        if (s.p[i] == '\'') {
            if (!put_quoted(a, s, &i, p)) return sc_error_no_memory();
            continue;
        }
        size_t n = 1;
        while (is_letter(s.p[i]) && i + n < s.n && s.p[i + n] == s.p[i]) n++;
        if (use == SC_PATTERN_PARSE && strchr("YwWF", s.p[i])) return SC_ERR(UNSUPPORTED_FEATURE, {"feature", "parsing week-based patterns with spark.sql.legacy.timeParserPolicy=LEGACY"});
        if (is_letter(s.p[i]))
            put_field(p, s.p[i], (unsigned)SC_MIN(n, (size_t)100));
        else
            p->items[p->n++] = (struct pattern_item){.kind = PK_LITERAL, .text = {s.p + i, 1}};
        i += n;
    }
    return NULL;
}

/* ---- reading ---- */

struct parse {
    struct sc_str s;
    size_t at;
    int64_t v[PF_COUNT];
    uint32_t set;
    const struct sc_zone *zone;
    struct sc_zone_cache *zones;
};

static bool is_number(const struct pattern_item *i) { return i->kind == PK_NUMBER || i->kind == PK_REDUCED; }

/* A number with a minus sign maybe. Beside another number it takes as many digits as it has letters. */
static bool take_number(struct parse *x, const struct pattern_item *i, bool obey) {
    size_t from = x->at, end = obey ? from + i->min : x->s.n, k = from;
    bool minus = k < x->s.n && x->s.p[k] == '-';
    int64_t v = 0;
    if (end > x->s.n) return false;
    for (k += minus; k < end && x->s.p[k] >= '0' && x->s.p[k] <= '9' && v < INT64_C(100000000000); k++) v = v * 10 + (x->s.p[k] - '0');
    if (k == from + minus) return false;
    if (i->field == PF_YEAR_OF_ERA && i->min <= 2 && !minus && k - from == 2) v += v < CENTURY_FROM % 100 ? CENTURY_FROM / 100 * 100 + 100 : CENTURY_FROM / 100 * 100;
    x->at = k;
    x->v[i->field] = minus ? -v : v;
    x->set |= 1u << i->field;
    return true;
}

static bool take_zone(struct parse *x) {
    struct sc_str rest = sc_str_sub(x->s, x->at, x->s.n);
    size_t n = 1;
    if (rest.n && (rest.p[0] == '+' || rest.p[0] == '-')) {
        while (n < rest.n && n < 6 && ((rest.p[n] >= '0' && rest.p[n] <= '9') || (rest.p[n] == ':' && n == 3))) n++;
        if (n < 3 || !sc_zone_cache_get(x->zones, (struct sc_str){rest.p, n}, &x->zone)) return false;
    } else if (!pattern_zone_text(rest, x->zones, &x->zone, &n)) {
        return false;
    }
    x->at += n;
    x->set |= 1u << PF_OFFSET;
    return true;
}

static bool take_item(struct parse *x, const struct pattern_item *i, const struct pattern_item *next) {
    if (i->kind == PK_LITERAL) {
        bool ok = sc_str_starts(sc_str_sub(x->s, x->at, x->s.n), i->text);
        x->at += i->text.n;
        return ok;
    }
    while (x->at < x->s.n && (x->s.p[x->at] == ' ' || x->s.p[x->at] == '\t')) x->at++;
    if (is_number(i)) return take_number(x, i, next && next->kind != PK_LITERAL);
    if (i->kind != PK_TEXT) return take_zone(x);
    size_t n;
    int v = pattern_item_match(i, sc_str_sub(x->s, x->at, x->s.n), true, &n);
    x->at += n;
    x->v[i->field] = v;
    x->set |= 1u << i->field;
    return v >= 0;
}

#define HAS(x, f) ((x)->set >> PF_##f & 1)

static bool in_range(const struct parse *x) {
    static const int64_t ranges[][2] = {
#define F(id, name, min, max) {min, max},
        SC_PATTERN_FIELDS(F)
#undef F
    };
    for (unsigned f = 0; f < PF_COUNT; f++)
        if (f != PF_OFFSET && x->set >> f & 1 && (x->v[f] < ranges[f][0] || x->v[f] > ranges[f][1])) return false;
    return true;
}

static bool fields_of(const struct parse *x, int64_t *ret_days, int64_t *ret_nanos) {
    if (!in_range(x)) return false;
    int64_t year = HAS(x, YEAR_OF_ERA) ? x->v[PF_YEAR_OF_ERA] : 1970, month = HAS(x, MONTH) ? x->v[PF_MONTH] : 1, day = HAS(x, DAY) ? x->v[PF_DAY] : 1;
    if (HAS(x, ERA) && !x->v[PF_ERA]) year = 1 - year;
    if (HAS(x, DAY_OF_YEAR) && !(HAS(x, MONTH) && HAS(x, DAY))) {
        if (x->v[PF_DAY_OF_YEAR] > 365 + sc_is_leap(year)) return false;
        *ret_days = sc_days_of(year, 1, 1) + x->v[PF_DAY_OF_YEAR] - 1;
    } else {
        if (day > sc_month_days(year, (unsigned)month)) return false;
        *ret_days = sc_days_of(year, (unsigned)month, (unsigned)day);
    }
    if (HAS(x, WEEKDAY) && HAS(x, DAY) && sc_floor_mod(*ret_days + 3, 7) + 1 != x->v[PF_WEEKDAY]) return false;
    int64_t half = HAS(x, CLOCK_HOUR_AMPM) ? x->v[PF_CLOCK_HOUR_AMPM] % 12 : x->v[PF_HOUR_AMPM];
    int64_t hour = HAS(x, HOUR) ? x->v[PF_HOUR] : HAS(x, CLOCK_HOUR) ? x->v[PF_CLOCK_HOUR] % 24 : x->v[PF_AMPM] * 12 + half;
    *ret_nanos = ((hour * 3600 + x->v[PF_MINUTE] * 60 + x->v[PF_SECOND]) * 1000 + x->v[PF_MILLI]) * 1000000;
    return true;
}

bool pattern_legacy_parse(const struct sc_pattern *p, struct sc_str s, enum sc_pattern_as as, struct sc_zone_cache *zones, int64_t *ret,
                          struct sc_pattern_fail *fail) {
    struct parse x = {.s = s, .zones = zones};
    bool ok = true;
    int64_t days, nanos;
    for (uint32_t i = 0; i < p->n && ok; i++) ok = take_item(&x, &p->items[i], i + 1 < p->n ? &p->items[i + 1] : NULL);
    ok = ok && fields_of(&x, &days, &nanos) && pattern_value(as, days, nanos, HAS(&x, OFFSET) ? x.zone : p->zone, NULL, ret); /* more text may follow */
    if (!ok && fail) {
        fail->upgrade = false;
        snprintf(fail->why, sizeof fail->why, "Unparseable date: \"%.*s\"", (int)SC_MIN(s.n, (size_t)300), s.p);
    }
    return ok;
}
