/* The syntax of java.util.regex, as JDK 17 accepts it. */
#include "chars.h"
#include "regex_tree.h"

#define DEPTH_MAX 500u
#define END_OF_PATTERN UINT32_MAX
#define NO_CHAR (UINT32_MAX - 1)
#define PROPERTY_NAME_MAX 128u
#define SHOWN_CHARS_MAX 1000

struct parser {
    struct sc_rx_tree *tree;
    struct sc_rx_context *cx;
    struct sc_str source;
    const char *function;
    uint32_t *text; /* code points, with \Q…\E resolved */
    size_t n, at;
    size_t supplementary_end; /* behind the last supplementary character of the text */
    unsigned flags, depth;
};

/* Also moves to the end, where every loop of the parser stops. */
static void reject(struct parser *p, const char *reason) {
    struct sc_str shown = {p->source.p, sc_skip_chars(p->source, SHOWN_CHARS_MAX)};
    if (!p->cx->error)
        p->cx->error = SC_ERR(INVALID_PATTERN, {"parameter", "`regexp`"}, {"functionName", p->function},
                              {"value", SC_F("'" SC_STR_FMT "'", SC_STR_ARG(shown))},
                              {"reason", SC_F("%s, at character %zu", reason, SC_MIN(p->at, p->n))});
    p->at = p->n;
}

/* ---- characters ---- */

static bool is_digit(uint32_t c) {
    return c - '0' < 10;
}

static bool is_letter(uint32_t c) {
    return (c | 32) - 'a' < 26;
}

static bool is_one_of(uint32_t c, const char *chars) {
    return c && c < 128 && strchr(chars, (int)c);
}

static void append_text(struct parser *p, uint32_t c) {
    p->text[p->n++] = c;
    if (c > 0xffff)
        p->supplementary_end = p->n;
}

/* Quoting is resolved before all else, even in comments. */
static void decode(struct parser *p) {
    p->text = sc_rx_alloc(p->cx, p->source.n * 2 + 1, sizeof *p->text);
    bool quoted = false;
    size_t quote_start = 0;
    for (struct sc_str rest = p->source; p->text && rest.n;) {
        uint32_t c = sc_next_char(&rest);
        if (c == '\\' && rest.n && rest.p[0] == (quoted ? 'E' : 'Q')) {
            sc_next_char(&rest);
            quoted = !quoted;
            quote_start = p->n;
            continue;
        }
        if (quoted && is_digit(c) && p->n == quote_start) { /* must not continue an escape before the quotation */
            append_text(p, '\\');
            append_text(p, 'x');
            append_text(p, '3');
        } else if (quoted && c < 128 && !is_letter(c) && !is_digit(c)) {
            append_text(p, '\\');
        } else if (!quoted && c == '\\' && rest.n) {
            append_text(p, c);
            c = sc_next_char(&rest);
        }
        append_text(p, c);
    }
}

static uint32_t raw(const struct parser *p, size_t ahead) {
    return p->at + ahead < p->n && !p->cx->error ? p->text[p->at + ahead] : END_OF_PATTERN;
}

static uint32_t take_raw(struct parser *p) {
    uint32_t c = raw(p, 0);
    p->at += c != END_OF_PATTERN;
    return c;
}

static bool ends_comment(const struct parser *p, uint32_t c) {
    if (c == '\n' || c == 0 || c == END_OF_PATTERN)
        return true;
    return !(p->flags & SC_RX_UNIX_LINES) && (c == '\r' || c == 0x85 || c == 0x2028 || c == 0x2029);
}

/* The next character that counts: (?x) skips blanks and comments, within brackets and most escapes too. */
static uint32_t peek(struct parser *p) {
    while ((p->flags & SC_RX_COMMENTS) && is_one_of(raw(p, 0), " \t\n\v\f\r#")) {
        if (take_raw(p) == '#')
            while (!ends_comment(p, raw(p, 0)))
                p->at++;
    }
    return raw(p, 0);
}

static uint32_t take(struct parser *p) {
    peek(p);
    return take_raw(p);
}

static bool accept(struct parser *p, uint32_t c) {
    if (peek(p) != c)
        return false;
    p->at++;
    return true;
}

/* ---- escapes ---- */

static int hex_value(uint32_t c) {
    if (is_digit(c))
        return (int)(c - '0');
    return (c | 32) - 'a' < 6 ? (int)((c | 32) - 'a' + 10) : -1;
}

static uint32_t parse_hex_digits(struct parser *p, unsigned count) {
    uint32_t value = 0;
    for (unsigned i = 0; i < count; i++) {
        int digit = hex_value(take(p));
        if (digit < 0) {
            reject(p, "a hexadecimal digit is expected");
            return 0;
        }
        value = value * 16 + (uint32_t)digit;
    }
    return value;
}

static uint32_t parse_hex(struct parser *p) {
    if (!accept(p, '{'))
        return parse_hex_digits(p, 2);
    uint32_t value = parse_hex_digits(p, 1);
    while (value <= SC_RX_CHAR_MAX && hex_value(peek(p)) >= 0)
        value = value * 16 + parse_hex_digits(p, 1);
    if (value <= SC_RX_CHAR_MAX && accept(p, '}'))
        return value;
    reject(p, "\\x{ needs a code point up to 10FFFF and }");
    return 0;
}

/* Two escapes that form a surrogate pair are one character. */
static uint32_t parse_utf16(struct parser *p) {
    uint32_t high = parse_hex_digits(p, 4);
    size_t after = p->at;
    if (high >> 10 == 0xd800 >> 10 && accept(p, '\\') && accept(p, 'u')) {
        uint32_t low = parse_hex_digits(p, 4);
        if (low >> 10 == 0xdc00 >> 10)
            return 0x10000 + ((high & 0x3ff) << 10 | (low & 0x3ff));
    }
    p->at = after;
    return high;
}

static uint32_t parse_octal(struct parser *p) {
    uint32_t value = 0;
    unsigned digits = 0;
    for (; digits < 3 && value < 32 && peek(p) - '0' < 8; digits++)
        value = value * 8 + (take(p) - '0');
    if (!digits)
        reject(p, "\\0 needs an octal digit");
    return value;
}

/* The text up to the closing brace. No valid name is too long or has other characters than printable ASCII. */
static void parse_braced_name(struct parser *p, char name[PROPERTY_NAME_MAX]) {
    size_t n = 0;
    for (uint32_t c = take_raw(p); c != '}'; c = take_raw(p)) {
        if (c < ' ' || c > '~' || n + 1 == PROPERTY_NAME_MAX) {
            reject(p, "a name and } are expected");
            break;
        }
        name[n++] = (char)c;
    }
    name[n] = 0;
}

static uint32_t parse_named_char(struct parser *p) {
    char name[PROPERTY_NAME_MAX];
    if (!accept(p, '{'))
        reject(p, "\\N needs a name in braces");
    parse_braced_name(p, name);
    struct sc_str trimmed = sc_str_trim((struct sc_str){name, strlen(name)});
    name[(size_t)(trimmed.p - name) + trimmed.n] = 0;
    int32_t c = sc_rx_named_char(p->cx, trimmed.p);
    if (c >= 0)
        return (uint32_t)c;
    reject(p, SC_F("no character is named %s", name));
    return 0;
}

/* Whether a backslash and `c` begin an escape that stands for one character. */
static bool escapes_one_char(uint32_t c) {
    return is_one_of(c, "0Nacefnrtux") || !(is_letter(c) || is_digit(c));
}

/* At the backslash of such an escape. */
static uint32_t parse_escaped_char(struct parser *p) {
    static const char letters[] = "aefnrtv";
    take_raw(p);
    uint32_t c = take_raw(p);
    if (is_one_of(c, letters))
        return (uint32_t) "\a\x1b\f\n\r\t\v"[strchr(letters, (int)c) - letters];
    if (c == '0')
        return parse_octal(p);
    if (c == 'x')
        return parse_hex(p);
    if (c == 'u')
        return parse_utf16(p);
    if (c == 'N')
        return parse_named_char(p);
    bool control = c == 'c';
    if (control)
        c = take(p);
    if (c != END_OF_PATTERN)
        return control ? c ^ 64 : c;
    reject(p, "the pattern ends within an escape");
    return 0;
}

static void parse_property(struct parser *p, struct sc_rx_set *set) {
    char name[PROPERTY_NAME_MAX] = {0};
    if (accept(p, '{')) {
        peek(p);
        parse_braced_name(p, name);
    } else if (is_letter(peek(p))) {
        name[0] = (char)take(p);
    }
    if (!sc_rx_add_property(p->cx, set, name, p->flags))
        reject(p, SC_F("there is no character property {%s}", name));
}

/* At the backslash of \d, \p{…} and the like; any other letter is rejected. */
static struct sc_rx_set parse_class_escape(struct parser *p) {
    struct sc_rx_set set = {0};
    take_raw(p);
    uint32_t c = take_raw(p);
    uint32_t lower = c | 32;
    if (!is_one_of(c, "dDhHpPsSvVwW"))
        reject(p, SC_F("\\%c is not valid here", (char)c));
    else if (lower == 'p')
        parse_property(p, &set);
    else if (lower == 'h')
        sc_rx_set_add_pairs(
            p->cx, &set, "\t\t  \u00a0\u00a0\u1680\u1680\u180e\u180e\u2000\u200a\u202f\u202f\u205f\u205f\u3000\u3000");
    else if (lower == 'v')
        sc_rx_set_add_pairs(p->cx, &set, "\n\r\xc2\x85\xc2\x85\u2028\u2029");
    else if (p->flags & SC_RX_UNICODE_CLASSES)
        sc_rx_add_property(p->cx, &set, lower == 'd' ? "IsDigit" : lower == 's' ? "IsSpace" : "IsWord", 0);
    else
        sc_rx_set_add_pairs(p->cx, &set, lower == 'd' ? "09" : lower == 's' ? "\t\r  " : "09AZ__az");
    if (c != lower)
        sc_rx_set_invert(p->cx, &set);
    return set;
}

/* ---- classes in brackets ---- */

static bool descend(struct parser *p) {
    if (++p->depth > DEPTH_MAX)
        reject(p, "groups and classes are nested more than 500 deep");
    return !p->cx->error;
}

/* One end of a range, or NO_CHAR before a class escape. In a range, \v is the vertical tab. */
static uint32_t parse_class_char(struct parser *p, bool ends_range) {
    if (peek(p) != '\\')
        return take(p);
    uint32_t c = raw(p, 1);
    return escapes_one_char(c) || (c == 'v' && (ends_range || raw(p, 2) == '-')) ? parse_escaped_char(p) : NO_CHAR;
}

/* A character, a range or a class escape. *ret_latin1: it was a single character below 256. */
static struct sc_rx_set parse_class_item(struct parser *p, bool *ret_latin1) {
    struct sc_rx_set set = {0};
    uint32_t first = parse_class_char(p, false);
    *ret_latin1 = false;
    if (first == NO_CHAR)
        return parse_class_escape(p);
    if (first == END_OF_PATTERN)
        return set;
    if (peek(p) != '-' || is_one_of(raw(p, 1), "[]")) {
        sc_rx_add_char(p->cx, &set, first, p->flags, false);
        sc_rx_set_finish(&set);
        *ret_latin1 = set.n && set.v[set.n - 1].last < 256;
        return set;
    }
    p->at++;
    uint32_t last = parse_class_char(p, true);
    if (last < first || last > SC_RX_CHAR_MAX)
        reject(p, "a range must end with a character that is not below its first");
    else
        sc_rx_add_range(p->cx, &set, (struct sc_rx_range){first, last}, p->flags);
    return set;
}

static struct sc_rx_set parse_class(struct parser *p);
static struct sc_rx_set parse_class_members(struct parser *p);

/* What follows &&; false when nothing does. */
static bool parse_intersected(struct parser *p, struct sc_rx_set *set) {
    bool any = false;
    for (uint32_t c = peek(p); c != ']' && c != '&' && !p->cx->error; c = peek(p)) {
        struct sc_rx_set part = c == '[' ? parse_class(p) : parse_class_members(p);
        sc_rx_set_add_all(p->cx, set, &part);
        any = true;
    }
    return any;
}

/* Under (?x), Java drops a single & that a blank or a comment follows. */
static bool accept_intersection(struct parser *p) {
    if (!accept(p, '&'))
        return false;
    size_t after = p->at;
    if (accept(p, '&'))
        return true;
    p->at -= p->at == after;
    return false;
}

/* Up to the closing bracket, which is a member when it comes first. */
static struct sc_rx_set parse_class_members(struct parser *p) {
    struct sc_rx_set all = {0};
    /* With nothing after &&, Java intersects with the item before it, but takes single characters as a whole. */
    struct sc_rx_set operand = {0};
    bool only_latin1 = true;
    bool latin1 = false;
    descend(p);
    for (bool first = true; !p->cx->error && (peek(p) != ']' || first); first = false) {
        bool nested = peek(p) == '[';
        if (peek(p) == END_OF_PATTERN) {
            reject(p, "] is missing");
        } else if (accept_intersection(p)) {
            struct sc_rx_set right = {0};
            if (parse_intersected(p, &right))
                operand = right;
            else if (first || (latin1 && !only_latin1))
                reject(p, "&& has no operand");
            else if (only_latin1)
                sc_rx_set_add_all(p->cx, &operand, &all);
            if (first)
                sc_rx_set_add_all(p->cx, &all, &operand);
            sc_rx_set_intersect(p->cx, &all, &operand);
            latin1 = only_latin1 = false;
        } else {
            latin1 = false;
            operand = nested ? parse_class(p) : parse_class_item(p, &latin1);
            only_latin1 = only_latin1 && latin1;
            sc_rx_set_add_all(p->cx, &all, &operand);
        }
    }
    p->depth--;
    return all;
}

/* At the opening bracket. */
static struct sc_rx_set parse_class(struct parser *p) {
    take_raw(p);
    bool negated = raw(p, 0) == '^';
    p->at += negated;
    struct sc_rx_set set = parse_class_members(p);
    take(p);
    if (negated)
        sc_rx_set_invert(p->cx, &set);
    return set;
}

/* ---- nodes: a function that makes one gives NULL after an error ---- */

static struct sc_rx_node *new_node(struct parser *p, enum sc_rx_kind kind) {
    struct sc_rx_node *node = sc_rx_alloc(p->cx, 1, sizeof *node);
    if (node) {
        node->kind = kind;
        node->flags = (uint8_t)p->flags;
        node->slot = kind == SC_RX_GROUP || kind == SC_RX_LOOP ? p->tree->n_slots++ : 0;
    }
    return node;
}

static struct sc_rx_node *new_set(struct parser *p, struct sc_rx_set set) {
    struct sc_rx_node *node = new_node(p, SC_RX_SET);
    if (node) {
        sc_rx_set_finish(&set);
        node->set = set;
    }
    return node;
}

static struct sc_rx_node *new_end(struct parser *p, struct sc_rx_node *owner) {
    struct sc_rx_node *end = new_node(p, SC_RX_END);
    if (end)
        end->owner = owner;
    return end;
}

static struct sc_rx_node *parse_alternatives(struct parser *p, struct sc_rx_node *owner);

int sc_rx_group_named(const struct sc_rx_tree *t, struct sc_str name) {
    for (const struct sc_rx_name *known = t->names; known; known = known->next)
        if (sc_str_eqc(name, known->name))
            return (int)known->group;
    return -1;
}

/* Behind the <; NUL-terminated. */
static struct sc_str parse_group_name(struct parser *p) {
    size_t start = p->at;
    size_t n = 0;
    for (; is_letter(peek(p)) || (n && is_digit(peek(p))); n++)
        p->at++;
    if (!n || peek(p) != '>')
        reject(p, "a group's name is a Latin letter, then letters and digits, then >");
    char *name = sc_rx_alloc(p->cx, n + 1, 1);
    if (!name)
        return SC_STR("");
    p->at = start;
    for (size_t i = 0; i < n; i++)
        name[i] = (char)take(p);
    take(p);
    return (struct sc_str){name, n};
}

static void name_group(struct parser *p, uint32_t group) {
    struct sc_str name = parse_group_name(p);
    if (sc_rx_group_named(p->tree, name) >= 0)
        reject(p, "two groups have the same name");
    struct sc_rx_name *entry = sc_rx_alloc(p->cx, 1, sizeof *entry);
    if (entry) {
        *entry = (struct sc_rx_name){name.p, group, p->tree->names};
        p->tree->names = entry;
    }
}

static void parse_flags(struct parser *p) {
    static const char letters[] = "idmsuxUc"; /* in the order of enum sc_rx_flag */
    for (bool on = true; is_one_of(peek(p), letters) || (on && peek(p) == '-');) {
        uint32_t c = take(p);
        if (c == '-') {
            on = false;
            continue;
        }
        unsigned bits = 1u << (strchr(letters, (int)c) - letters) | (c == 'U' ? SC_RX_UNICODE_CASE : 0u);
        p->flags = on ? p->flags | bits : p->flags & ~bits;
    }
    if (p->flags & SC_RX_CANONICAL)
        sc_rx_fail(p->cx, SC_ERR(UNSUPPORTED_FEATURE, {"feature", "the flag (?c) in regular expressions"}));
}

/* Behind the parenthesis, up to the group's body. Also NULL for flags that stand alone. */
static struct sc_rx_node *parse_group_opening(struct parser *p) {
    bool special = accept(p, '?');
    uint32_t c = special && is_one_of(raw(p, 0), "=!><") ? take_raw(p) : 0;
    enum sc_rx_kind kind = c == '>' ? SC_RX_ATOMIC : is_one_of(c, "=!") ? SC_RX_LOOKAHEAD : SC_RX_GROUP;
    if (c == '<' && is_one_of(peek(p), "=!")) {
        kind = SC_RX_LOOKBEHIND;
        c = take(p);
    } else if (special && !c) {
        parse_flags(p);
        if (accept(p, ')'))
            return NULL;
        if (!accept(p, ':'))
            reject(p, "(? is followed by no known flag or kind of group");
    }
    struct sc_rx_node *node = new_node(p, kind);
    if (!node)
        return NULL;
    node->negated = c == '!';
    node->by_code_point = p->at < p->supplementary_end;
    if (!special || c == '<')
        node->group = ++p->tree->n_groups;
    if (c == '<')
        name_group(p, node->group);
    return node;
}

static struct sc_rx_node *parse_group(struct parser *p) {
    unsigned outer_flags = p->flags;
    take(p);
    struct sc_rx_node *node = parse_group_opening(p);
    if (!node || !descend(p))
        return NULL;
    node->body = parse_alternatives(p, node);
    if (!accept(p, ')'))
        reject(p, ") is missing");
    p->depth--;
    p->flags = outer_flags;
    if (node->kind == SC_RX_LOOKBEHIND && !p->cx->error) {
        struct sc_rx_extent extent = sc_rx_extent(node->body);
        node->min = extent.min;
        node->max = extent.max;
        if (extent.unbounded)
            reject(p, "a lookbehind needs an obvious maximum length");
    }
    return p->cx->error ? NULL : node;
}

/* Behind the backslash and `c`, which is k or the first digit. */
static struct sc_rx_node *parse_backreference(struct parser *p, uint32_t c) {
    int64_t group = (int64_t)c - '0';
    if (c == 'k')
        group = accept(p, '<') ? sc_rx_group_named(p->tree, parse_group_name(p)) : -1;
    while (c != 'k' && is_digit(peek(p)) && group * 10 + (peek(p) - '0') <= p->tree->n_groups)
        group = group * 10 + (take(p) - '0');
    if (group < 0)
        reject(p, "\\k needs the <name> of an earlier group");
    struct sc_rx_node *node = new_node(p, SC_RX_BACKREFERENCE);
    if (node)
        node->group = (uint32_t)group;
    p->tree->has_backreference = true;
    return node;
}

/* At the backslash of an escape that is not one character. */
static struct sc_rx_node *parse_escape(struct parser *p) {
    static const char letters[] = "ABGRXZbz";
    static const enum sc_rx_kind kinds[] = {SC_RX_TEXT_START,    SC_RX_WORD_BOUNDARY, SC_RX_LAST_MATCH_END,
                                            SC_RX_LINE_BREAK,    SC_RX_GRAPHEME,      SC_RX_LINE_END,
                                            SC_RX_WORD_BOUNDARY, SC_RX_TEXT_END};
    uint32_t c = raw(p, 1);
    if (!is_one_of(c, letters) && !is_digit(c) && c != 'k')
        return new_set(p, parse_class_escape(p));
    p->at += 2;
    if (!is_one_of(c, letters))
        return parse_backreference(p, c);
    if (c == 'b' && peek(p) == '{' && raw(p, 1) == 'g') {
        p->at += 2;
        if (!accept(p, '}'))
            reject(p, "} is missing");
        return new_node(p, SC_RX_GRAPHEME_BOUNDARY);
    }
    struct sc_rx_node *node = new_node(p, kinds[strchr(letters, (int)c) - letters]);
    if (!node)
        return NULL;
    node->negated = c == 'B';
    node->flags &= (uint8_t)~SC_RX_MULTILINE;
    if (node->kind == SC_RX_WORD_BOUNDARY && (p->flags & SC_RX_UNICODE_CLASSES)) {
        sc_rx_add_property(p->cx, &node->set, "IsWord", 0);
        sc_rx_set_finish(&node->set);
    }
    return node;
}

static bool at_literal(struct parser *p) {
    uint32_t c = peek(p);
    return c == '\\' ? escapes_one_char(raw(p, 1)) : c != END_OF_PATTERN && !is_one_of(c, "()[{.^$|?*+");
}

static uint32_t take_literal(struct parser *p) {
    return peek(p) == '\\' ? parse_escaped_char(p) : take(p);
}

static bool at_quantifier(struct parser *p) {
    return is_one_of(peek(p), "?*+{");
}

static struct sc_rx_node *parse_literal(struct parser *p, bool after_literal) {
    struct sc_rx_set set = {0};
    uint32_t c = take_literal(p);
    bool in_word = after_literal && !at_quantifier(p);
    if (!after_literal && (p->flags & SC_RX_UNICODE_CASE) && at_literal(p)) {
        size_t next = p->at;
        take_literal(p);
        in_word = !at_quantifier(p);
        p->at = next;
    }
    sc_rx_add_char(p->cx, &set, c, p->flags, in_word);
    return new_set(p, set);
}

/* Anything but a literal. */
static struct sc_rx_node *parse_atom(struct parser *p) {
    struct sc_rx_set set = {0};
    struct sc_rx_node *node;
    switch (peek(p)) {
    case '(':
        return parse_group(p);
    case '[':
        return new_set(p, parse_class(p));
    case '\\':
        return parse_escape(p);
    case '^':
        p->at++;
        return new_node(p, p->flags & SC_RX_MULTILINE ? SC_RX_LINE_START : SC_RX_TEXT_START);
    case '$':
        p->at++;
        return new_node(p, SC_RX_LINE_END);
    case '.':
        p->at++;
        if (!(p->flags & SC_RX_DOTALL))
            sc_rx_set_add_pairs(p->cx, &set,
                                p->flags & SC_RX_UNIX_LINES ? "\n\n" : "\n\n\r\r\xc2\x85\xc2\x85\u2028\u2029");
        sc_rx_set_invert(p->cx, &set);
        return new_set(p, set);
    case '{': /* counts that follow nothing repeat the empty string */
        node = new_node(p, SC_RX_ATOMIC);
        if (node)
            node->body = new_end(p, node);
        return node;
    default:
        reject(p, "a quantifier has nothing to repeat");
        return NULL;
    }
}

/* ---- quantifiers ---- */

static int32_t parse_count(struct parser *p) {
    int64_t count = 0;
    while (count <= INT32_MAX && is_digit(peek(p)))
        count = count * 10 + (take(p) - '0');
    if (count <= INT32_MAX)
        return (int32_t)count;
    reject(p, "a count is too large");
    return 0;
}

static void parse_counts(struct parser *p, struct sc_rx_node *repeat) {
    uint32_t c = take(p);
    repeat->min = c == '+';
    repeat->max = c == '?' ? 1 : SC_RX_UNBOUNDED;
    if (c == '{') {
        if (!is_digit(raw(p, 0)))
            reject(p, "{ must be followed by a count; \\{ is the brace itself");
        repeat->min = parse_count(p);
        if (!accept(p, ','))
            repeat->max = repeat->min;
        else if (peek(p) != '}')
            repeat->max = parse_count(p);
        if (!accept(p, '}') || repeat->max < repeat->min)
            reject(p, "counts are written {n}, {n,} or {n,m} with m at least n");
    }
    repeat->greed = accept(p, '?') ? SC_RX_LAZY : accept(p, '+') ? SC_RX_POSSESSIVE : SC_RX_GREEDY;
}

static void set_owner(struct sc_rx_node *sequence, struct sc_rx_node *owner) {
    while (sequence->kind != SC_RX_END)
        sequence = sequence->next;
    sequence->owner = owner;
}

static struct sc_rx_node *parse_quantifier(struct parser *p, struct sc_rx_node *atom) {
    if (atom->kind == SC_RX_SET) {
        atom->kind = SC_RX_REPEAT_SET;
        parse_counts(p, atom);
        return atom;
    }
    struct sc_rx_node *repeat = new_node(p, SC_RX_LOOP);
    if (!repeat)
        return NULL;
    parse_counts(p, repeat);
    repeat->body = atom;
    atom->next = new_end(p, repeat);
    if (p->cx->error)
        return NULL;
    if (atom->kind != SC_RX_GROUP || repeat->greed == SC_RX_POSSESSIVE) {
        repeat->kind = SC_RX_REPEAT;
    } else if (!(repeat->min == 0 && repeat->max == 1) && !sc_rx_extent(atom->body).has_choice) {
        repeat->kind = SC_RX_REPEAT;
        repeat->group = atom->group;
        repeat->body = atom->body;
        set_owner(repeat->body, repeat);
    }
    return repeat;
}

/* ---- sequences ---- */

static struct sc_rx_node *parse_sequence(struct parser *p, struct sc_rx_node *owner) {
    struct sc_rx_node *first = NULL;
    struct sc_rx_node **link = &first;
    bool after_literal = false;
    while (peek(p) != END_OF_PATTERN && !is_one_of(peek(p), "|)")) {
        bool literal = at_literal(p);
        struct sc_rx_node *node = literal ? parse_literal(p, after_literal) : parse_atom(p);
        after_literal = literal && !at_quantifier(p);
        if (node && at_quantifier(p))
            node = parse_quantifier(p, node);
        if (node) {
            *link = node;
            link = &node->next;
        }
    }
    *link = new_end(p, owner);
    return p->cx->error ? NULL : first;
}

static struct sc_rx_node *parse_alternatives(struct parser *p, struct sc_rx_node *owner) {
    struct sc_rx_node *sequence = parse_sequence(p, owner);
    struct sc_rx_node *node = peek(p) == '|' ? new_node(p, SC_RX_ALTERNATION) : NULL;
    if (!node || !sequence)
        return sequence;
    set_owner(sequence, node);
    for (uint32_t n = 0; sequence; sequence = accept(p, '|') ? parse_sequence(p, node) : NULL) {
        if (!(n & (n - 1))) {
            struct sc_rx_node **grown = sc_rx_alloc(p->cx, n ? n * 2 : 1, sizeof *grown);
            if (!grown)
                return NULL;
            if (n)
                memcpy(grown, node->alternatives, n * sizeof *grown);
            node->alternatives = grown;
        }
        node->alternatives[n++] = sequence;
        node->n_alternatives = n;
    }
    node->next = new_end(p, owner);
    return p->cx->error ? NULL : node;
}

struct sc_error *sc_rx_parse(struct sc_rx_tree *t, struct sc_str pattern, const char *function) {
    struct parser p = {.tree = t, .cx = &t->cx, .source = pattern, .function = function};
    decode(&p);
    t->root = parse_alternatives(&p, NULL);
    if (peek(&p) != END_OF_PATTERN)
        reject(&p, ") closes no group");
    if (!t->cx.error)
        sc_rx_analyze(t);
    struct sc_error *e = t->cx.error;
    t->cx.error = NULL;
    return e;
}

void sc_rx_tree_free(struct sc_rx_tree *t) {
    sc_error_free(t->cx.error);
    sc_arena_free(&t->cx.pattern_arena);
}
