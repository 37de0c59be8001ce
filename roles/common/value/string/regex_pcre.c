/* A pattern's tree in PCRE2's syntax. Classes and case are spelled out, so that PCRE2's own meanings play no part. */
#include "regex_tree.h"

/* PCRE2 tries the ranges of a class one after another; beyond this many, general categories are faster and smaller. */
#define RANGES_MAX 16u
#define SURROGATE_FIRST 0xd800u
#define SURROGATE_LAST 0xdfffu

#define OTHER_LINE_ENDS "\\x{85}\\x{2028}\\x{2029}"
#define LINE_END "\\r\\n|(?<!\\r)\\n|[\\r" OTHER_LINE_ENDS "]"

struct writer {
    struct sc_rx_context *cx;
    struct sc_buf *out;
    bool plain;
};

static void put(struct writer *w, const char *text) {
    sc_put_bytes(w->out, text, strlen(text));
}

static void put_char(struct writer *w, uint32_t c) {
    if ((c | 32) - 'a' < 26 || c - '0' < 10)
        sc_put_u8(w->out, (uint8_t)c);
    else
        sc_put_fmt(w->out, "\\x{%x}", c);
}

/* ---- classes ---- */

/* The members that a subject can have. */
static struct sc_rx_set possible_members(struct writer *w, const struct sc_rx_set *set) {
    struct sc_rx_set result = {0};
    uint32_t low_end = w->plain ? 127 : SURROGATE_FIRST - 1;
    for (uint32_t i = 0; i < set->n; i++) {
        struct sc_rx_range r = set->v[i];
        if (r.first <= low_end)
            sc_rx_set_add(w->cx, &result, r.first, SC_MIN(r.last, low_end));
        if (!w->plain && r.last > SURROGATE_LAST)
            sc_rx_set_add(w->cx, &result, SC_MAX(r.first, SURROGATE_LAST + 1), r.last);
    }
    return result;
}

/* One way to write a class: whole general categories and further ranges. */
struct spelling {
    uint32_t categories;
    struct sc_rx_set ranges;
};

static struct spelling spell(struct writer *w, const struct sc_rx_set *set) {
    struct spelling s = {0, possible_members(w, set)};
    if (w->plain || s.ranges.n <= RANGES_MAX || !w->cx->unicode)
        return s;
    struct sc_rx_set covered = {0};
    for (unsigned k = 0; k < SC_RX_CATEGORIES; k++) {
        const char *name;
        const struct sc_rx_set *category = sc_rx_category(w->cx, k, &name);
        uint32_t i = 0;
        while (i < category->n && sc_rx_set_covers(set, category->v[i].first, category->v[i].last))
            i++;
        if (i == category->n) {
            s.categories |= UINT32_C(1) << k;
            sc_rx_set_add_all(w->cx, &covered, category);
        }
    }
    sc_rx_set_invert(w->cx, &covered);
    sc_rx_set_intersect(w->cx, &s.ranges, &covered);
    return s;
}

static uint32_t item_count(const struct spelling *s) {
    return s->ranges.n + (uint32_t)__builtin_popcount(s->categories);
}

static void put_categories(struct writer *w, uint32_t categories) {
    const char *name;
    for (const char *major = "LMNPSZC"; categories && *major; major++) {
        uint32_t family = 0;
        for (unsigned k = 0; k < SC_RX_CATEGORIES; k++) {
            sc_rx_category(w->cx, k, &name);
            family |= (uint32_t)(name[0] == *major) << k;
        }
        if ((categories & family) == family) {
            sc_put_fmt(w->out, "\\p{%c}", *major);
            categories &= ~family;
        }
    }
    for (unsigned k = 0; k < SC_RX_CATEGORIES; k++) {
        if (categories >> k & 1) {
            sc_rx_category(w->cx, k, &name);
            sc_put_fmt(w->out, "\\p{%s}", name);
        }
    }
}

static void put_class(struct writer *w, const struct spelling *s, bool negated) {
    put(w, negated ? "[^" : "[");
    put_categories(w, s->categories);
    for (uint32_t i = 0; i < s->ranges.n; i++) {
        put_char(w, s->ranges.v[i].first);
        if (s->ranges.v[i].last > s->ranges.v[i].first) {
            put(w, "-");
            put_char(w, s->ranges.v[i].last);
        }
    }
    put(w, "]");
}

/* Forms that PCRE2 searches for faster than for a class. */
static bool put_short_form(struct writer *w, const struct sc_rx_set *set) {
    uint32_t c = set->n ? set->v[0].first : 0;
    if (set->n == 1 && set->v[0].last == c && c < (w->plain ? 128 : SURROGATE_FIRST)) {
        put_char(w, c);
        return true;
    }
    if (!w->plain)
        return false;
    if (c - 'A' < 26 && !set->ascii[0] && set->ascii[1] == UINT64_C(0x100000001) << (c - 64)) {
        sc_put_fmt(w->out, "(?i:%c)", (char)c);
        return true;
    }
    bool dot = (set->ascii[0] | UINT64_C(1) << '\r') == ~(UINT64_C(1) << '\n') && set->ascii[1] == UINT64_MAX;
    put(w, dot ? "\\N" : "");
    return dot;
}

static void put_set(struct writer *w, const struct sc_rx_set *set, bool repeated) {
    if (!(repeated && set->n > 1 && !set->ascii[0]) && put_short_form(w, set))
        return;
    struct sc_rx_set others = *set;
    sc_rx_set_invert(w->cx, &others);
    struct spelling members = spell(w, set);
    struct spelling rest = spell(w, &others);
    if (!item_count(&rest))
        put(w, "."); /* compiled with PCRE2_DOTALL */
    else if (!item_count(&members))
        put(w, "[^\\s\\S]");
    else if (item_count(&rest) < item_count(&members))
        put_class(w, &rest, true);
    else
        put_class(w, &members, false);
}

/* ---- assertions ---- */

static void put_word_test(struct writer *w, const char *opening, const struct sc_rx_node *node) {
    put(w, opening);
    if (node->flags & SC_RX_UNICODE_CLASSES)
        put_set(w, &node->set, false);
    else
        put(w, "[\\p{L}\\p{Nd}_]");
    put(w, ")");
}

static void put_word_boundary(struct writer *w, const struct sc_rx_node *node) {
    if (w->plain) {
        put(w, node->negated ? "\\B" : "\\b");
        return;
    }
    put(w, "(?:");
    /* A combining mark belongs to a word if its base does, which may be any distance back. */
    if (!(node->flags & SC_RX_UNICODE_CLASSES))
        put(w, "(?=\\p{Mn})(?C1)|(?<=\\p{Mn})(?C1)|");
    put_word_test(w, "(?<=", node);
    put_word_test(w, node->negated ? "(?=" : "(?!", node);
    put(w, "|");
    put_word_test(w, "(?<!", node);
    put_word_test(w, node->negated ? "(?!" : "(?=", node);
    put(w, ")");
}

static const char *line_assertion(const struct writer *w, const struct sc_rx_node *node) {
    bool only_lf = w->plain || (node->flags & SC_RX_UNIX_LINES);
    if (node->kind == SC_RX_LINE_START)
        return only_lf ? "(?m:^)(?!\\z)" : "(?<![^\\n\\r" OTHER_LINE_ENDS "])(?!\\z|(?<=\\r)\\n)";
    if (node->flags & SC_RX_MULTILINE)
        return only_lf ? "(?m:$)" : "(?=\\z|" LINE_END ")";
    return only_lf ? "\\Z" : "(?=\\z|(?:" LINE_END ")\\z)";
}

/* ---- structure ---- */

static void put_sequence(struct writer *w, const struct sc_rx_node *node);

static void put_group(struct writer *w, const char *opening, const struct sc_rx_node *body) {
    put(w, opening);
    put_sequence(w, body);
    put(w, ")");
}

static void put_quantifier(struct writer *w, const struct sc_rx_node *node) {
    if (node->max == SC_RX_UNBOUNDED)
        sc_put_fmt(w->out, "{%d,}", node->min);
    else
        sc_put_fmt(w->out, "{%d,%d}", node->min, node->max);
    put(w, node->greed == SC_RX_LAZY ? "?" : node->greed == SC_RX_POSSESSIVE ? "+" : "");
}

static void put_node(struct writer *w, const struct sc_rx_node *node) {
    switch (node->kind) {
    case SC_RX_SET:
    case SC_RX_REPEAT_SET:
        put_set(w, &node->set, node->kind == SC_RX_REPEAT_SET);
        break;
    case SC_RX_REPEAT:
        put_group(w, node->group ? "((?>" : "(?:(?>", node->body);
        put(w, ")");
        break;
    case SC_RX_LOOP:
        put_node(w, node->body);
        break;
    case SC_RX_GROUP:
        put_group(w, node->group ? "(" : "(?:", node->body);
        break;
    case SC_RX_ALTERNATION: /* is the whole of its sequence */
        for (uint32_t i = 0; i < node->n_alternatives; i++) {
            put(w, i ? "|" : "");
            put_sequence(w, node->alternatives[i]);
        }
        break;
    case SC_RX_ATOMIC:
        put_group(w, "(?>", node->body);
        break;
    case SC_RX_LOOKAHEAD:
        /* The alternative that always fails keeps PCRE2 10.42 from taking a first character from the assertion, with
         * which (?=a)b*a would need two of them. */
        put_group(w, node->negated ? "(?!" : "(?=(?!)|", node->body);
        break;
    case SC_RX_LOOKBEHIND:
        put_group(w, node->negated ? "(?<!" : "(?<=", node->body);
        break;
    case SC_RX_BACKREFERENCE:
        sc_put_fmt(w->out, "\\g{%u}", node->group);
        break;
    case SC_RX_LINE_BREAK:
        put(w, w->plain ? "[\\n-\\r]" : "(?:\\r\\n|[\\n-\\r" OTHER_LINE_ENDS "])");
        break;
    case SC_RX_TEXT_START:
    case SC_RX_TEXT_END:
        put(w, node->kind == SC_RX_TEXT_START ? "\\A" : "\\z");
        break;
    case SC_RX_LINE_START:
    case SC_RX_LINE_END:
        put(w, line_assertion(w, node));
        break;
    case SC_RX_WORD_BOUNDARY:
        put_word_boundary(w, node);
        break;
    default: /* sc_rx_analyze keeps the others from PCRE2 */
        w->out->failed = true;
        break;
    }
}

/* The JIT of PCRE2 10.42 assumes that a run is tried at ever later positions, which is wrong behind alternatives of
 * different lengths: (?:.|)a*^ finds nothing in "b". It does not look past an assertion. */
static void put_early_fail_barrier(struct writer *w, const struct sc_rx_node *group) {
    struct sc_rx_extent extent = sc_rx_extent(group->body);
    if (extent.unbounded || extent.min != extent.max)
        put(w, "(?=)");
}

static void put_sequence(struct writer *w, const struct sc_rx_node *node) {
    for (; node->kind != SC_RX_END && !w->out->failed; node = node->next) {
        put_node(w, node);
        if (node->kind == SC_RX_REPEAT_SET || node->kind == SC_RX_REPEAT || node->kind == SC_RX_LOOP)
            put_quantifier(w, node);
        if (node->kind == SC_RX_GROUP && node->body->kind == SC_RX_ALTERNATION)
            put_early_fail_barrier(w, node);
    }
}

void sc_rx_to_pcre(struct sc_rx_tree *t, bool plain, struct sc_buf *out) {
    struct writer w = {&t->cx, out, plain};
    put(&w, "(*LF)");
    put_sequence(&w, t->root);
    out->failed |= t->cx.error != NULL;
}
