#include "locale_data.h"

#include <unicode/udat.h>
#include <unicode/uloc.h>
#include <unicode/unum.h>
#include <unicode/ures.h>
#include <unicode/ustring.h>

#include "base/lazy.h"
#include "sonames.h"

#define NAME_UNITS 96

/* ICU's headers rename each function to one with the major version, which the second macro expands. */
#define QUOTE_(x) #x
#define QUOTE(x) QUOTE_(x)

#define FUNCTIONS(F)                 \
    F(from_tag, uloc_forLanguageTag) \
    F(bundle_open, ures_open)        \
    F(bundle_close, ures_close)      \
    F(number_open, unum_open)        \
    F(number_symbol, unum_getSymbol) \
    F(number_close, unum_close)      \
    F(date_open, udat_open)          \
    F(date_symbol, udat_getSymbols)  \
    F(date_close, udat_close)        \
    F(to_upper, u_strToUpper)        \
    F(to_lower, u_strToLower)        \
    F(to_utf8, u_strToUTF8)

struct icu { /* the functions come first, for sc_lazy_load */
#define F(member, symbol) __typeof__ (&(symbol))(member);
    FUNCTIONS(F)
#undef F
    char locale[ULOC_FULLNAME_CAPACITY];
    UErrorCode status; /* ICU's functions do nothing once it holds a failure */
};

bool sc_locale_is_default(struct sc_str tag) {
    return !tag.n || sc_str_ieqc(tag, "en") || sc_str_ieqc(tag, "en-US") || memchr(tag.p, '_', tag.n);
}

static struct sc_error *icu_open(struct icu *icu, struct sc_str tag) {
#define F(member, symbol) QUOTE(symbol),
    static const char *const names[] = {FUNCTIONS(F)};
#undef F
    *icu = (struct icu){0};
    struct sc_error *e = sc_lazy_load(SC_SONAME_ICUI18N, names, SC_COUNTOF(names), icu);
    if (e) {
        sc_error_free(e);
        const char *package = "libicu" QUOTE(U_ICU_VERSION_MAJOR_NUM);
        return SC_ERR(UNSUPPORTED_FEATURE,
                      {"feature", SC_F("the option locale without the ICU library (install the package %s)", package)});
    }
    icu->from_tag(SC_F(SC_STR_FMT, SC_STR_ARG(tag)), icu->locale, (int32_t)sizeof icu->locale - 1, NULL, &icu->status);
    /* For a locale that it lacks, ICU falls back on the process's, which would make answers depend on the machine. */
    icu->bundle_close(icu->bundle_open(NULL, icu->locale, &icu->status));
    if (icu->status == U_USING_DEFAULT_WARNING)
        icu->status = U_ILLEGAL_ARGUMENT_ERROR;
    return NULL;
}

static struct sc_error *icu_close(struct icu *icu, struct sc_str tag) {
    if (icu->status == U_MEMORY_ALLOCATION_ERROR)
        return sc_error_no_memory();
    if (U_SUCCESS(icu->status))
        return NULL;
    return SC_ERR(INVALID_ARGUMENT, {"what", SC_F("Invalid option locale = '" SC_STR_FMT "'", SC_STR_ARG(tag))},
                  {"reason", "it must be a language tag such as de-DE"});
}

static struct sc_str to_utf8(struct icu *icu, struct sc_arena *a, const UChar *text, int32_t n) {
    char bytes[3 * NAME_UNITS];
    int32_t n_bytes = 0;
    icu->to_utf8(bytes, (int32_t)sizeof bytes, &n_bytes, text, n, &icu->status);
    if (U_FAILURE(icu->status))
        return (struct sc_str){0};
    struct sc_str copy = sc_arena_str(a, (struct sc_str){bytes, (size_t)n_bytes});
    if (!copy.p)
        icu->status = U_MEMORY_ALLOCATION_ERROR;
    return copy;
}

static struct sc_str number_symbol(struct icu *icu, struct sc_arena *a, const UNumberFormat *format,
                                   UNumberFormatSymbol which) {
    UChar text[NAME_UNITS];
    int32_t n = icu->number_symbol(format, which, text, NAME_UNITS, &icu->status);
    return to_utf8(icu, a, text, n);
}

struct sc_error *sc_locale_numbers(struct sc_arena *a, struct sc_str tag, struct sc_number_symbols *ret) {
    struct icu icu;
    SC_TRY(icu_open(&icu, tag));
    UNumberFormat *format = icu.number_open(UNUM_DECIMAL, NULL, 0, icu.locale, NULL, &icu.status);
    if (format) {
        ret->decimal = number_symbol(&icu, a, format, UNUM_DECIMAL_SEPARATOR_SYMBOL);
        ret->grouping = number_symbol(&icu, a, format, UNUM_GROUPING_SEPARATOR_SYMBOL);
        ret->minus = number_symbol(&icu, a, format, UNUM_MINUS_SIGN_SYMBOL);
        icu.number_close(format);
    }
    return icu_close(&icu, tag);
}

static struct sc_locale_name date_symbol(struct icu *icu, struct sc_arena *a, const UDateFormat *format,
                                         UDateFormatSymbolType type, int32_t index) {
    UChar text[NAME_UNITS];
    UChar mapped[NAME_UNITS];
    int32_t n = icu->date_symbol(format, type, index, text, NAME_UNITS, &icu->status);
    struct sc_locale_name name = {.usual = to_utf8(icu, a, text, n)};
    name.upper = to_utf8(icu, a, mapped, icu->to_upper(mapped, NAME_UNITS, text, n, icu->locale, &icu->status));
    name.lower = to_utf8(icu, a, mapped, icu->to_lower(mapped, NAME_UNITS, text, n, icu->locale, &icu->status));
    return name;
}

struct sc_error *sc_locale_names(struct sc_arena *a, struct sc_str tag, enum sc_locale_names kind, bool full,
                                 struct sc_locale_name *ret) {
    static const struct {
        UDateFormatSymbolType types[2];
        int32_t count;
    } kinds[] = {
        [SC_LOCALE_MONTHS] = {{UDAT_SHORT_MONTHS, UDAT_MONTHS}, 12},
        [SC_LOCALE_STANDALONE_MONTHS] = {{UDAT_STANDALONE_SHORT_MONTHS, UDAT_STANDALONE_MONTHS}, 12},
        [SC_LOCALE_WEEKDAYS] = {{UDAT_SHORT_WEEKDAYS, UDAT_WEEKDAYS}, 7},
        [SC_LOCALE_QUARTERS] = {{UDAT_SHORT_QUARTERS, UDAT_QUARTERS}, 4},
        [SC_LOCALE_ERAS] = {{UDAT_ERAS, UDAT_ERA_NAMES}, 2},
        [SC_LOCALE_HALF_DAYS] = {{UDAT_AM_PMS, UDAT_AM_PMS}, 2},
    };
    struct icu icu;
    SC_TRY(icu_open(&icu, tag));
    const char *gregorian = SC_F("%.*s@calendar=gregorian", (int)strcspn(icu.locale, "@"), icu.locale);
    UDateFormat *format = icu.date_open(UDAT_PATTERN, UDAT_PATTERN, gregorian, u"UTC", -1, u"d", -1, &icu.status);
    for (int32_t i = 0; format && i < kinds[kind].count; i++) {
        int32_t index = kind == SC_LOCALE_WEEKDAYS ? (i + 1) % 7 + 1 : i; /* ICU counts from Sunday = 1 */
        ret[i] = date_symbol(&icu, a, format, kinds[kind].types[full], index);
    }
    if (format)
        icu.date_close(format);
    return icu_close(&icu, tag);
}
