/* What follows from a pattern's tree: lengths, aids for the backtracking matcher, and whether PCRE2 can stand in. */
#include "regex_tree.h"

#define INDEXED_ALTERNATIVES_MIN 8u
#define PREFIX_CHARS_MAX 32u

/* ---- lengths ---- */

/* Java's overflow decides which lookbehinds it accepts, such as (?<=a\s*), and how far they look. */
static int32_t wrapped(int64_t value) {
    return (int32_t)(uint32_t)(uint64_t)value;
}

static void extend(struct sc_rx_extent *e, struct sc_rx_extent by) {
    e->min = wrapped((int64_t)e->min + by.min);
    e->max = wrapped((int64_t)e->max + by.max);
    e->unbounded |= by.unbounded;
    e->has_choice |= by.has_choice;
}

static void extend_repeated(struct sc_rx_extent *e, struct sc_rx_extent once, const struct sc_rx_node *repeat) {
    struct sc_rx_extent before = *e;
    once.min = wrapped((int64_t)once.min * repeat->min);
    once.max = wrapped((int64_t)once.max * repeat->max);
    once.has_choice |= repeat->min != repeat->max;
    extend(e, once);
    bool optional = repeat->min == 0 && repeat->max == 1;
    bool greedy_run =
        repeat->kind == SC_RX_REPEAT_SET && repeat->greed == SC_RX_GREEDY && repeat->max == SC_RX_UNBOUNDED;
    if (optional || greedy_run)
        return;
    if (e->min < before.min)
        e->min = 0xfffffff;
    e->unbounded |= e->max < before.max;
}

static struct sc_rx_extent choice_extent(const struct sc_rx_node *node) {
    bool optional = node->kind == SC_RX_LOOP;
    struct sc_rx_extent all = {optional ? 0 : INT32_MAX, optional ? 0 : -1, false, true};
    for (uint32_t i = 0; i < (optional ? 1 : node->n_alternatives); i++) {
        struct sc_rx_extent one = sc_rx_extent(optional ? node->body : node->alternatives[i]);
        all.min = SC_MIN(all.min, one.min);
        all.max = SC_MAX(all.max, one.max);
        all.unbounded |= one.unbounded;
    }
    return all;
}

/* Overflow is noticed only within the `recent` part, which begins anew after each choice. */
static void measure(const struct sc_rx_node *node, struct sc_rx_extent *earlier, struct sc_rx_extent *recent) {
    for (; node->kind != SC_RX_END; node = node->next) {
        if (node->kind == SC_RX_ALTERNATION || (node->kind == SC_RX_LOOP && node->min == 0 && node->max == 1)) {
            extend(earlier, *recent);
            extend(earlier, choice_extent(node));
            *recent = (struct sc_rx_extent){0};
        } else if (node->kind == SC_RX_GROUP) {
            measure(node->body, earlier, recent);
        } else if (node->kind == SC_RX_ATOMIC) {
            struct sc_rx_extent inner = {0};
            measure(node->body, &inner, recent);
            extend(recent, inner);
        } else if (node->kind == SC_RX_REPEAT_SET) {
            extend_repeated(recent, (struct sc_rx_extent){1, 1, false, false}, node);
        } else if (node->kind == SC_RX_REPEAT) {
            extend_repeated(recent, sc_rx_extent(node->body), node);
        } else if (node->kind == SC_RX_SET || node->kind == SC_RX_LINE_BREAK) {
            extend(recent, (struct sc_rx_extent){1, node->kind == SC_RX_SET ? 1 : 2, false, false});
        } else if (node->kind == SC_RX_GRAPHEME) {
            extend(recent, (struct sc_rx_extent){1, 0, false, true});
        } else if (node->kind == SC_RX_LOOP || node->kind == SC_RX_BACKREFERENCE) {
            extend(recent, (struct sc_rx_extent){0, 0, true, node->kind == SC_RX_LOOP});
        }
    }
}

struct sc_rx_extent sc_rx_extent(const struct sc_rx_node *sequence) {
    struct sc_rx_extent earlier = {0};
    struct sc_rx_extent recent = {0};
    measure(sequence, &earlier, &recent);
    extend(&earlier, recent);
    return earlier;
}

/* ---- large alternations ---- */

/* The one character that a node matches apart from ASCII case, or -1. */
static int32_t literal_of(const struct sc_rx_node *node) {
    const struct sc_rx_set *s = &node->set;
    if (node->kind != SC_RX_SET || !s->n || s->n > 2 || s->v[0].first != s->v[0].last)
        return -1;
    uint32_t c = s->v[0].first;
    uint32_t lower = c - 'A' < 26 ? c + 32 : c;
    return s->n == 1 || (s->v[1].first == lower && s->v[1].last == lower) ? (int32_t)lower : -1;
}

static struct sc_rx_prefix *prefix_child(struct sc_rx_context *cx, struct sc_rx_prefix *parent, uint32_t c) {
    struct sc_rx_prefix **link = &parent->child;
    while (*link && (*link)->c != c)
        link = &(*link)->sibling;
    if (!*link)
        *link = sc_rx_alloc(cx, 1, sizeof **link);
    if (*link)
        (*link)->c = c;
    return *link;
}

static void index_alternatives(struct sc_rx_context *cx, struct sc_rx_node *alternation) {
    alternation->prefixes = sc_rx_alloc(cx, 1, sizeof *alternation->prefixes);
    for (uint32_t i = 0; i < alternation->n_alternatives && !cx->error; i++) {
        struct sc_rx_prefix *at = alternation->prefixes;
        const struct sc_rx_node *node = alternation->alternatives[i];
        for (unsigned depth = 0; at && depth < PREFIX_CHARS_MAX && literal_of(node) >= 0; depth++) {
            at = prefix_child(cx, at, (uint32_t)literal_of(node));
            node = node->next;
        }
        if (at && !sc_vec_push(&cx->pattern_arena, &at->alternatives, i))
            sc_rx_fail(cx, sc_error_no_memory());
    }
}

/* ---- the whole tree ---- */

struct place {
    bool repeated;
    bool in_lookbehind;
    /* Java does not undo what is captured within a part that it never backtracks into; PCRE2 does. */
    unsigned independent;       /* the number of such parts around */
    struct sc_rx_set *consumed; /* of the nearest lookbehind, or NULL */
};

struct analysis {
    struct sc_rx_tree *tree;
    uint32_t n_lasting_captures; /* groups within an independent part of an independent part */
    bool *closed;                /* by group: it ends before the node being visited */
};

static bool visit_sequence(struct analysis *a, struct sc_rx_node *node, struct place place);

static bool visit_repeat(struct analysis *a, struct sc_rx_node *node, struct place place) {
    struct sc_rx_tree *t = a->tree;
    struct place inner = place;
    inner.repeated = true;
    inner.independent += node->kind == SC_RX_REPEAT;
    bool empty = visit_sequence(a, node->body, inner);
    bool star_or_plus = node->min <= 1 && node->max == SC_RX_UNBOUNDED;
    node->memoize = node->greed == SC_RX_GREEDY && node->max == SC_RX_UNBOUNDED && !place.repeated &&
                    !place.in_lookbehind && !t->has_backreference;
    /* The two leave a loop differently after an empty iteration. */
    t->pcre_differs |= empty && node->max != 1 && !(node->kind == SC_RX_LOOP && star_or_plus);
    /* PCRE2 misjudges where a match can start when the pattern has a group that is repeated zero times. */
    t->pcre_differs |= node->max == 0;
    t->pcre_groups_differ |= node->group && (place.repeated || place.independent);
    a->n_lasting_captures += node->group && place.independent > 1;
    a->closed[node->group] = true;
    return empty || node->min == 0;
}

static void visit_lookaround(struct analysis *a, struct sc_rx_node *node, struct place place) {
    bool behind = node->kind == SC_RX_LOOKBEHIND;
    place.independent++;
    place.in_lookbehind |= behind;
    place.consumed = behind ? &node->set : NULL;
    uint32_t lasting_before = a->n_lasting_captures;
    visit_sequence(a, node->body, place);
    if (behind && a->n_lasting_captures > lasting_before) /* even a hopeless attempt leaves captures behind */
        sc_rx_set_add(&a->tree->cx, &node->set, 0, SC_RX_CHAR_MAX);
    sc_rx_set_finish(&node->set);
    if (behind && !node->by_code_point && node->set.n && node->set.v[node->set.n - 1].last >= 0xd800)
        a->tree->pcre_differs_beyond_bmp = true;
    if (behind && (node->max < node->min || node->max > UINT8_MAX))
        a->tree->pcre_differs = true;
}

static bool visit_alternation(struct analysis *a, struct sc_rx_node *node, struct place place) {
    bool empty = false;
    for (uint32_t i = 0; i < node->n_alternatives; i++)
        empty |= visit_sequence(a, node->alternatives[i], place);
    if (node->n_alternatives >= INDEXED_ALTERNATIVES_MIN)
        index_alternatives(&a->tree->cx, node);
    return empty;
}

/* Returns whether the node may match the empty string. */
static bool visit(struct analysis *a, struct sc_rx_node *node, struct place place) {
    struct sc_rx_tree *t = a->tree;
    bool empty;
    switch (node->kind) {
    case SC_RX_SET:
    case SC_RX_REPEAT_SET:
        if (place.consumed)
            sc_rx_set_add_all(&t->cx, place.consumed, &node->set);
        return node->kind == SC_RX_REPEAT_SET && node->min == 0;
    case SC_RX_LINE_BREAK:
    case SC_RX_GRAPHEME:
        if (place.consumed)
            sc_rx_set_add(&t->cx, place.consumed, 0, SC_RX_CHAR_MAX);
        t->pcre_differs |= node->kind == SC_RX_GRAPHEME;
        return false;
    case SC_RX_REPEAT:
    case SC_RX_LOOP:
        return visit_repeat(a, node, place);
    case SC_RX_GROUP:
    case SC_RX_ATOMIC:
        t->pcre_groups_differ |= node->group && place.independent;
        a->n_lasting_captures += node->group && place.independent > 1;
        place.independent += node->kind == SC_RX_ATOMIC;
        empty = visit_sequence(a, node->body, place);
        a->closed[node->group] = true;
        return empty;
    case SC_RX_ALTERNATION:
        return visit_alternation(a, node, place);
    case SC_RX_LOOKAHEAD:
    case SC_RX_LOOKBEHIND:
        visit_lookaround(a, node, place);
        return true;
    case SC_RX_BACKREFERENCE:
        t->pcre_differs |= node->group > t->n_groups || !a->closed[node->group] || (node->flags & SC_RX_IGNORE_CASE);
        return true;
    default:
        t->pcre_differs |= node->kind == SC_RX_GRAPHEME_BOUNDARY || node->kind == SC_RX_LAST_MATCH_END;
        return true;
    }
}

static bool visit_sequence(struct analysis *a, struct sc_rx_node *node, struct place place) {
    bool empty = true;
    for (; node->kind != SC_RX_END; node = node->next)
        empty &= visit(a, node, place);
    return empty;
}

void sc_rx_analyze(struct sc_rx_tree *t) {
    struct analysis a = {t, 0, sc_rx_alloc(&t->cx, (size_t)t->n_groups + 1, sizeof(bool))};
    if (!a.closed)
        return;
    visit_sequence(&a, t->root, (struct place){0});
    t->pcre_differs |= t->pcre_groups_differ && t->has_backreference;
}
