/* Java's character properties, case folding and grapheme clusters, from ICU's data. */
#include <strings.h>
#include <unicode/uchar.h>
#include <unicode/uset.h>

#include "base/lazy.h"
#include "chars.h"
#include "regex_set.h"
#include "sonames.h"

/* ICU's headers rename each function to carry the major version. */
#define TEXT_(x) #x
#define TEXT(x) TEXT_(x)
#define MAJOR TEXT(U_ICU_VERSION_MAJOR_NUM)

#define FUNCTIONS(F)                          \
    F(each_category, u_enumCharTypes)         \
    F(value_of, u_getIntPropertyValue)        \
    F(value_by_name, u_getPropertyValueEnum)  \
    F(value_name, u_getPropertyValueName)     \
    F(char_by_name, u_charFromName)           \
    F(upper, u_toupper)                       \
    F(lower, u_tolower)                       \
    F(set_open, uset_openEmpty)               \
    F(set_close, uset_close)                  \
    F(set_select, uset_applyIntPropertyValue) \
    F(set_count, uset_getItemCount)           \
    F(set_item, uset_getItem)

struct cased_char {
    uint32_t c, upper, folded;
};

struct sc_rx_unicode { /* the functions come first, for sc_lazy_load */
#define F(member, symbol) __typeof__(symbol) *(member);
    FUNCTIONS(F)
#undef F
    bool has_categories;
    struct sc_rx_set categories[SC_RX_CATEGORIES];
    struct cased_char *cased;
    uint32_t n_cased;
};

_Static_assert(SC_RX_CATEGORIES == U_CHAR_CATEGORY_COUNT, "general categories");
/* In the order of ICU's UCharCategory. */
static const char category_names[SC_RX_CATEGORIES][3] = {"Cn", "Lu", "Ll", "Lt", "Lm", "Lo", "Mn", "Me", "Mc", "Nd",
                                                         "Nl", "No", "Zs", "Zl", "Zp", "Cc", "Cf", "Co", "Cs", "Pd",
                                                         "Ps", "Pe", "Pc", "Po", "Sm", "Sc", "Sk", "So", "Pi", "Pf"};

static struct sc_rx_unicode *load(struct sc_rx_context *cx) {
    if (cx->unicode)
        return cx->unicode;
    struct sc_rx_unicode *u = sc_rx_alloc(cx, 1, sizeof *u);
    if (!u)
        return NULL;
#define F(member, symbol) TEXT(symbol),
    static const char *const names[] = {FUNCTIONS(F)};
#undef F
    struct sc_error *e = sc_lazy_load(SC_SONAME_ICUUC, names, SC_COUNTOF(names), u);
    if (!e) {
        cx->unicode = u;
        return u;
    }
    sc_error_free(e);
    sc_rx_fail(cx, SC_ERR(UNSUPPORTED_FEATURE, {"feature", "Unicode properties in regular expressions without the ICU "
                                                           "library (install the package libicu" MAJOR ")"}));
    return NULL;
}

static UBool collect_category(const void *context, UChar32 start, UChar32 limit, UCharCategory category) {
    struct sc_rx_context *cx = (struct sc_rx_context *)(uintptr_t)context;
    sc_rx_set_add(cx, &cx->unicode->categories[category], (uint32_t)start, (uint32_t)limit - 1);
    return !cx->error;
}

const struct sc_rx_set *sc_rx_category(struct sc_rx_context *cx, unsigned category, const char **ret_name) {
    struct sc_rx_unicode *u = cx->unicode;
    if (!u->has_categories)
        u->each_category(collect_category, cx);
    u->has_categories = true;
    *ret_name = category_names[category];
    return &u->categories[category];
}

static void add_categories(struct sc_rx_context *cx, struct sc_rx_set *s, uint32_t mask) {
    const char *name;
    for (unsigned k = 0; k < SC_RX_CATEGORIES; k++)
        if ((mask >> k & 1) && load(cx))
            sc_rx_set_add_all(cx, s, sc_rx_category(cx, k, &name));
}

static void add_with_value(struct sc_rx_context *cx, struct sc_rx_set *s, UProperty property, int32_t value) {
    struct sc_rx_unicode *u = load(cx);
    if (!u)
        return;
    UErrorCode status = U_ZERO_ERROR;
    USet *members = u->set_open();
    if (!members) {
        sc_rx_fail(cx, sc_error_no_memory());
        return;
    }
    u->set_select(members, property, value, &status);
    for (int32_t i = 0, n = u->set_count(members); i < n && U_SUCCESS(status); i++) {
        UChar32 first;
        UChar32 last;
        if (u->set_item(members, i, &first, &last, NULL, 0, &status) == 0)
            sc_rx_set_add(cx, s, (uint32_t)first, (uint32_t)last);
    }
    u->set_close(members);
    if (U_FAILURE(status))
        sc_rx_fail(cx, SC_ERR(INTERNAL_ERROR, {"message", SC_F("ICU could not list a property: status %d.", status)}));
}

/* ---- properties ---- */

enum {
    ALPHABETIC = 1,
    LOWERCASE = 2,
    UPPERCASE = 4,
    IDEOGRAPHIC = 8,
    MIRRORED = 16,
    NONCHARACTER = 32,
    ID_START = 64,
    ID_CONTINUE = 128,
    /* Not properties of ICU: */
    NUL = 256,      /* U+0000, which `pairs` cannot hold */
    ONE_CASE = 512, /* (?i) widens it to the other cases */
};
static const UProperty binary_properties[] = {UCHAR_ALPHABETIC,  UCHAR_LOWERCASE,     UCHAR_UPPERCASE,
                                              UCHAR_IDEOGRAPHIC, UCHAR_BIDI_MIRRORED, UCHAR_NONCHARACTER_CODE_POINT,
                                              UCHAR_ID_START,    UCHAR_ID_CONTINUE};

/* The union of general categories, binary properties and ranges. */
struct property {
    const char *name;
    uint32_t categories;
    unsigned binary;
    const char *pairs;
};

#define GC(name) U_GC_##name##_MASK
#define ALL_CATEGORIES ((UINT32_C(1) << SC_RX_CATEGORIES) - 1)
#define PRINTABLE (ALL_CATEGORIES & ~(GC(ZL) | GC(ZP) | GC(CC) | GC(CS) | GC(CN)))
#define JAVA_START (GC(L) | GC(NL) | GC(SC) | GC(PC))
#define IGNORABLE "\x01\x08\x0e\x1b\x7f\xc2\x9f"
#define SPACES "\t\r\xc2\x85\xc2\x85"
#define HEX_LETTERS "AFaf\uff21\uff26\uff41\uff46"
#define JOINERS "\u200c\u200d"

/* Spelled exactly so, with or without "Is". */
static const struct property exact_properties[] = {
    {"LC", GC(LC), 0, ""},
    {"LD", GC(L) | GC(ND), 0, ""},
    {"L1", 0, NUL, "\x01\u00ff"},
    {"all", 0, NUL, "\x01\U0010ffff"},
    {"ASCII", 0, NUL, "\x01\x7f"},
    {"Alnum", 0, 0, "09AZaz"},
    {"Alpha", 0, 0, "AZaz"},
    {"Blank", 0, 0, "\t\t  "},
    {"Cntrl", 0, NUL, "\x01\x1f\x7f\x7f"},
    {"Digit", 0, 0, "09"},
    {"Graph", 0, 0, "!~"},
    {"Lower", 0, ONE_CASE, "az"},
    {"Print", 0, 0, " ~"},
    {"Punct", 0, 0, "!/:@[`{~"},
    {"Space", 0, 0, "\t\r  "},
    {"Upper", 0, ONE_CASE, "AZ"},
    {"XDigit", 0, 0, "09AFaf"},
    {"javaLowerCase", 0, LOWERCASE | ONE_CASE, ""},
    {"javaUpperCase", 0, UPPERCASE | ONE_CASE, ""},
    {"javaTitleCase", GC(LT), ONE_CASE, ""},
    {"javaAlphabetic", 0, ALPHABETIC, ""},
    {"javaIdeographic", 0, IDEOGRAPHIC, ""},
    {"javaDigit", GC(ND), 0, ""},
    {"javaDefined", ALL_CATEGORIES & ~GC(CN), 0, ""},
    {"javaLetter", GC(L), 0, ""},
    {"javaLetterOrDigit", GC(L) | GC(ND), 0, ""},
    {"javaJavaIdentifierStart", JAVA_START, 0, ""},
    {"javaJavaIdentifierPart", JAVA_START | GC(ND) | GC(MC) | GC(MN) | GC(CF), NUL, IGNORABLE},
    {"javaUnicodeIdentifierStart", GC(L), ID_START, ""},
    {"javaUnicodeIdentifierPart", GC(L) | GC(CF), ID_CONTINUE | NUL, IGNORABLE},
    {"javaIdentifierIgnorable", GC(CF), NUL, IGNORABLE},
    {"javaSpaceChar", GC(Z), 0, ""},
    {"javaWhitespace", 0, 0, "\t\r\x1c \u1680\u1680\u2000\u2006\u2008\u200a\u2028\u2029\u205f\u205f\u3000\u3000"},
    {"javaISOControl", 0, NUL, "\x01\x1f\x7f\xc2\x9f"},
    {"javaMirrored", 0, MIRRORED, ""},
    {0},
};

/* In any case, after "Is". */
static const struct property unicode_properties[] = {
    {"Alphabetic", 0, ALPHABETIC, ""},
    {"Assigned", ALL_CATEGORIES & ~GC(CN), 0, ""},
    {"Control", GC(CC), 0, ""},
    {"HexDigit", GC(ND), 0, HEX_LETTERS},
    {"Hex_Digit", GC(ND), 0, HEX_LETTERS},
    {"Ideographic", 0, IDEOGRAPHIC, ""},
    {"JoinControl", 0, 0, JOINERS},
    {"Join_Control", 0, 0, JOINERS},
    {"Letter", GC(L), 0, ""},
    {"Lowercase", 0, LOWERCASE | ONE_CASE, ""},
    {"NoncharacterCodePoint", 0, NONCHARACTER, ""},
    {"Noncharacter_Code_Point", 0, NONCHARACTER, ""},
    {"Punctuation", GC(P), 0, ""},
    {"Titlecase", GC(LT), ONE_CASE, ""},
    {"Uppercase", 0, UPPERCASE | ONE_CASE, ""},
    {"WhiteSpace", GC(Z), 0, SPACES},
    {"White_Space", GC(Z), 0, SPACES},
    {"Word", GC(M) | GC(ND) | GC(PC), ALPHABETIC, JOINERS},
    {0},
};

/* In any case, after "Is" or under (?U). */
static const struct property posix_properties[] = {
    {"Alnum", GC(ND), ALPHABETIC, ""},
    {"Alpha", 0, ALPHABETIC, ""},
    {"Blank", GC(ZS), 0, "\t\t"},
    {"Cntrl", GC(CC), 0, ""},
    {"Digit", GC(ND), 0, ""},
    {"Graph", PRINTABLE & ~GC(ZS), 0, ""},
    {"Lower", 0, LOWERCASE | ONE_CASE, ""},
    {"Print", PRINTABLE, 0, ""},
    {"Punct", GC(P), 0, ""},
    {"Space", GC(Z), 0, SPACES},
    {"Upper", 0, UPPERCASE | ONE_CASE, ""},
    {"XDigit", GC(ND), 0, HEX_LETTERS},
    {0},
};

static bool add_listed(struct sc_rx_context *cx, struct sc_rx_set *s, const struct property *table, const char *name,
                       unsigned flags) {
    int (*compare)(const char *, const char *) = table == exact_properties ? strcmp : strcasecmp;
    while (table->name && compare(table->name, name))
        table++;
    if (!table->name)
        return false;
    struct property p = *table;
    if ((p.binary & ONE_CASE) && (flags & SC_RX_IGNORE_CASE))
        p = *p.pairs ? (struct property){name, 0, 0, "AZaz"}
                     : (struct property){name, GC(LT), LOWERCASE | UPPERCASE, ""};
    add_categories(cx, s, p.categories);
    for (size_t k = 0; k < SC_COUNTOF(binary_properties); k++)
        if (p.binary >> k & 1)
            add_with_value(cx, s, binary_properties[k], 1);
    if (p.binary & NUL)
        sc_rx_set_add(cx, s, 0, 0);
    sc_rx_set_add_pairs(cx, s, p.pairs);
    return true;
}

static bool add_exact(struct sc_rx_context *cx, struct sc_rx_set *s, const char *name, unsigned flags) {
    uint32_t mask = 0;
    for (unsigned k = 0; k < SC_RX_CATEGORIES; k++)
        if (name[0] == category_names[k][0] && (!name[1] || !strcmp(name, category_names[k])))
            mask |= UINT32_C(1) << k;
    if ((mask & GC(LC)) && (flags & SC_RX_IGNORE_CASE))
        mask |= GC(LC);
    add_categories(cx, s, mask);
    return mask || add_listed(cx, s, exact_properties, name, flags);
}

static bool add_script(struct sc_rx_context *cx, struct sc_rx_set *s, const char *name) {
    struct sc_rx_unicode *u = load(cx);
    int32_t script = u ? u->value_by_name(UCHAR_SCRIPT, name) : -1;
    if (script < 0)
        return false;
    const char *code = u->value_name(UCHAR_SCRIPT, script, U_SHORT_PROPERTY_NAME);
    const char *full = u->value_name(UCHAR_SCRIPT, script, U_LONG_PROPERTY_NAME);
    if (!code || !full || (strcasecmp(name, code) && strcasecmp(name, full)))
        return false;
    /* ICU also knows codes of scripts that have no characters. */
    uint32_t before = s->n;
    add_with_value(cx, s, UCHAR_SCRIPT, script);
    return s->n > before;
}

/* Whether `name` is `full` but for case, with each underscore kept, left out, written as a blank or,
 * as in Latin-1 and Extended-A, as a hyphen. */
static bool spells_block(const char *name, const char *full) {
    for (; *full; full++) {
        if (*full == '_')
            name += *name == ' ' || *name == '_' || (*name == '-' && strcspn(full + 1, "_") <= 2);
        else if (strncasecmp(name++, full, 1))
            return false;
    }
    return !*name;
}

static bool add_block(struct sc_rx_context *cx, struct sc_rx_set *s, const char *name) {
    static const char *const former_names[] = {"Greek", "Cyrillic_Supplementary", "Combining_Marks_For_Symbols"};
    if (!strcasecmp(name, "Surrogates_Area"))
        return true;
    struct sc_rx_unicode *u = load(cx);
    int32_t block = u ? u->value_by_name(UCHAR_BLOCK, name) : -1;
    if (block <= UBLOCK_NO_BLOCK)
        return false;
    /* Java does not have Unicode's abbreviations. */
    const char *full = u->value_name(UCHAR_BLOCK, block, U_LONG_PROPERTY_NAME);
    bool known = full && spells_block(name, full);
    for (size_t i = 0; i < SC_COUNTOF(former_names); i++)
        known = known || spells_block(name, former_names[i]);
    if (known)
        add_with_value(cx, s, UCHAR_BLOCK, block);
    return known;
}

bool sc_rx_add_property(struct sc_rx_context *cx, struct sc_rx_set *s, const char *name, unsigned flags) {
    const char *equals = strchr(name, '=');
    if (equals) {
        struct sc_str key = {name, (size_t)(equals - name)};
        if (sc_str_ieqc(key, "sc") || sc_str_ieqc(key, "script"))
            return add_script(cx, s, equals + 1);
        if (sc_str_ieqc(key, "blk") || sc_str_ieqc(key, "block"))
            return add_block(cx, s, equals + 1);
        return (sc_str_ieqc(key, "gc") || sc_str_ieqc(key, "general_category")) && add_exact(cx, s, equals + 1, flags);
    }
    if (!strncmp(name, "In", 2))
        return add_block(cx, s, name + 2);
    if (!strncmp(name, "Is", 2))
        return add_listed(cx, s, unicode_properties, name + 2, flags) ||
               add_listed(cx, s, posix_properties, name + 2, flags) || add_exact(cx, s, name + 2, flags) ||
               add_script(cx, s, name + 2);
    return ((flags & SC_RX_UNICODE_CLASSES) && add_listed(cx, s, posix_properties, name, flags)) ||
           add_exact(cx, s, name, flags);
}

int32_t sc_rx_named_char(struct sc_rx_context *cx, const char *name) {
    /* Unicode gives control characters no names; Java uses those of Unicode 1.0. */
    static const struct {
        const char *name;
        int32_t c;
    } controls[] = {{"NULL", 0},
                    {"BACKSPACE", 8},
                    {"CHARACTER TABULATION", 9},
                    {"LINE FEED (LF)", 10},
                    {"LINE TABULATION", 11},
                    {"FORM FEED (FF)", 12},
                    {"CARRIAGE RETURN (CR)", 13},
                    {"ESCAPE", 27},
                    {"DELETE", 127},
                    {"NEXT LINE (NEL)", 133}};
    for (size_t i = 0; i < SC_COUNTOF(controls); i++)
        if (!strcasecmp(name, controls[i].name))
            return controls[i].c;
    struct sc_rx_unicode *u = load(cx);
    UErrorCode status = U_ZERO_ERROR;
    UChar32 c = u ? u->char_by_name(U_UNICODE_CHAR_NAME, name, &status) : -1;
    return U_SUCCESS(status) ? c : -1;
}

/* ---- case ---- */

uint32_t sc_rx_fold(struct sc_rx_context *cx, uint32_t c) {
    if (c < 128)
        return c - 'A' < 26 ? c + 32 : c;
    struct sc_rx_unicode *u = load(cx);
    return u ? (uint32_t)u->lower(u->upper((UChar32)c)) : c;
}

static struct sc_rx_unicode *load_cased(struct sc_rx_context *cx) {
    struct sc_rx_unicode *u = load(cx);
    if (!u || u->cased)
        return u;
    struct sc_rx_set changing = {0};
    size_t count = 0;
    add_with_value(cx, &changing, UCHAR_CHANGES_WHEN_CASEMAPPED, 1);
    for (uint32_t i = 0; i < changing.n; i++)
        count += changing.v[i].last - changing.v[i].first + 1;
    u->cased = sc_rx_alloc(cx, count, sizeof *u->cased);
    for (uint32_t i = 0; u->cased && i < changing.n; i++)
        for (uint32_t c = changing.v[i].first; c <= changing.v[i].last; c++)
            u->cased[u->n_cased++] = (struct cased_char){c, (uint32_t)u->upper((UChar32)c), sc_rx_fold(cx, c)};
    return u;
}

static bool within(struct sc_rx_range range, uint32_t c) {
    return range.first <= c && c <= range.last;
}

void sc_rx_add_range(struct sc_rx_context *cx, struct sc_rx_set *s, struct sc_rx_range range, unsigned flags) {
    sc_rx_set_add(cx, s, range.first, range.last);
    if (!(flags & SC_RX_IGNORE_CASE))
        return;
    for (uint32_t c = SC_MAX(range.first, (uint32_t)'A'); c <= range.last && c <= 'z'; c++)
        if ((c | 32) - 'a' < 26)
            sc_rx_set_add(cx, s, c ^ 32, c ^ 32);
    const struct sc_rx_unicode *u = flags & SC_RX_UNICODE_CASE ? load_cased(cx) : NULL;
    for (uint32_t i = 0; u && i < u->n_cased; i++)
        if (within(range, u->cased[i].upper) || within(range, u->cased[i].folded))
            sc_rx_set_add(cx, s, u->cased[i].c, u->cased[i].c);
}

void sc_rx_add_char(struct sc_rx_context *cx, struct sc_rx_set *s, uint32_t c, unsigned flags, bool in_word) {
    sc_rx_add_range(cx, s, (struct sc_rx_range){c, c}, flags & SC_RX_IGNORE_CASE);
    if (!(flags & SC_RX_IGNORE_CASE) || !(flags & SC_RX_UNICODE_CASE))
        return;
    uint32_t folded = sc_rx_fold(cx, c);
    if (c < 128) { /* spares loading ICU */
        const char *others = folded == 'i' ? "\u0130\u0131" : folded == 'k' ? "\u212a\u212a" : "";
        sc_rx_set_add_pairs(cx, s, folded == 's' ? "\u017f\u017f" : others);
        return;
    }
    const struct sc_rx_unicode *u = load_cased(cx);
    if (!u || (!in_word && (uint32_t)u->upper((UChar32)c) == folded))
        return;
    for (uint32_t i = 0; i < u->n_cased; i++)
        if (u->cased[i].folded == folded)
            sc_rx_set_add(cx, s, u->cased[i].c, u->cased[i].c);
}

/* ---- boundaries ---- */

enum sc_rx_word_part sc_rx_word_part(struct sc_rx_context *cx, uint32_t c) {
    if (c < 128)
        return (c | 32) - 'a' < 26 || c - '0' < 10 ? SC_RX_LETTER_OR_DIGIT : SC_RX_NO_WORD;
    struct sc_rx_unicode *u = load(cx);
    uint32_t category = u ? U_MASK(u->value_of((UChar32)c, UCHAR_GENERAL_CATEGORY)) : 0;
    if (category & (GC(L) | GC(ND)))
        return SC_RX_LETTER_OR_DIGIT;
    return category & GC(MN) ? SC_RX_NONSPACING_MARK : SC_RX_NO_WORD;
}

/* The rules of UAX #29 that look at two neighbours only. */
static bool stay_together(int32_t left, int32_t right) {
    const uint32_t controls = U_MASK(U_GCB_CR) | U_MASK(U_GCB_LF) | U_MASK(U_GCB_CONTROL);
    if ((U_MASK(left) | U_MASK(right)) & controls)
        return left == U_GCB_CR && right == U_GCB_LF;
    if (right == U_GCB_EXTEND || right == U_GCB_ZWJ || right == U_GCB_SPACING_MARK || left == U_GCB_PREPEND)
        return true;
    if (left == U_GCB_L)
        return right == U_GCB_L || right == U_GCB_V || right == U_GCB_LV || right == U_GCB_LVT;
    if (left == U_GCB_LV || left == U_GCB_V)
        return right == U_GCB_V || right == U_GCB_T;
    return (left == U_GCB_LVT || left == U_GCB_T) && right == U_GCB_T;
}

size_t sc_rx_grapheme_bytes(struct sc_rx_context *cx, struct sc_str text) {
    struct sc_rx_unicode *u = load(cx);
    if (!u)
        return text.n;
    struct sc_str rest = text;
    UChar32 c = (UChar32)sc_next_char(&rest);
    int32_t left = u->value_of(c, UCHAR_GRAPHEME_CLUSTER_BREAK);
    bool emoji = u->value_of(c, UCHAR_EXTENDED_PICTOGRAPHIC);
    bool half_flag = left == U_GCB_REGIONAL_INDICATOR;
    while (rest.n) {
        size_t bytes = text.n - rest.n;
        c = (UChar32)sc_next_char(&rest);
        int32_t right = u->value_of(c, UCHAR_GRAPHEME_CLUSTER_BREAK);
        bool joined_emoji = emoji && left == U_GCB_ZWJ && u->value_of(c, UCHAR_EXTENDED_PICTOGRAPHIC);
        bool flag = half_flag && right == U_GCB_REGIONAL_INDICATOR;
        if (!joined_emoji && !flag && !stay_together(left, right))
            return bytes;
        half_flag = left == U_GCB_PREPEND && right == U_GCB_REGIONAL_INDICATOR;
        left = right;
    }
    return text.n;
}
