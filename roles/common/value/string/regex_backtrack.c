/* A backtracking matcher with Java's semantics, for the patterns and subjects on which PCRE2 differs or gives up.
 *
 * Choices and undo records are kept on a stack in the heap; C recursion follows only the nesting of the pattern.
 * Positions are bytes. A lookbehind that counts UTF-16 units can stop between the two units of a supplementary
 * character; that position is the third of its four bytes. */
#include "chars.h"
#include "regex_tree.h"

#define MEMORY_BYTES_MAX ((size_t)256 << 20)
#define FAILED (-1)

enum frame_kind {
    RESUME,           /* at node->next; a: the repetition's last capture is to be kept */
    NEXT_ALTERNATIVE, /* a: the first one not tried */
    SHORTEN_RUN,      /* a: the position of the shortest */
    LENGTHEN_RUN,     /* a: count so far */
    ITERATE,          /* a lazy repetition or loop once more; a: count so far */
    LEAVE_LOOP,       /* a: the failed iteration may be memoized */
    UNDO_SLOT,        /* a, b: old state */
    UNDO_GROUP,       /* a, b: old bounds */
    KEEP_GROUP,       /* a, b: bounds that the group gets back when the match succeeds */
};

struct frame {
    const struct sc_rx_node *node;
    enum frame_kind kind;
    int32_t at, a, b;
};

struct slot {
    int32_t start, count;
    uint8_t *failures; /* a loop's bit for each position, counted from the search's start */
    size_t failures_bytes, failures_used;
};

struct sc_rx_matcher {
    struct sc_rx_tree *tree;
    const unsigned char *text;
    int32_t n, from, last_match_end;
    int64_t steps_left;
    bool out_of_memory;
    size_t memo_bytes;
    struct sc_buf stack;
    int32_t *groups;
    struct slot *slots;
};

/* Where matching goes on; no node means that it has failed. */
struct state {
    const struct sc_rx_node *node;
    int32_t at;
};

static int32_t run(struct sc_rx_matcher *m, const struct sc_rx_node *node, int32_t at, int32_t must_end);

static void give_up_for_memory(struct sc_rx_matcher *m) {
    m->out_of_memory = true;
    m->steps_left = 0;
}

static void push(struct sc_rx_matcher *m, struct frame frame) {
    sc_put_bytes(&m->stack, &frame, sizeof frame);
    if (m->stack.failed)
        give_up_for_memory(m);
}

static struct frame pop(struct sc_rx_matcher *m) {
    struct frame frame;
    m->stack.n -= sizeof frame;
    memcpy(&frame, m->stack.p + m->stack.n, sizeof frame);
    return frame;
}

static struct state next_if(bool matched, const struct sc_rx_node *node, int32_t at) {
    return (struct state){matched ? node->next : NULL, at};
}

/* ---- characters ---- */

static bool is_continuation(const struct sc_rx_matcher *m, int32_t at) {
    return at < m->n && (m->text[at] & 0xc0) == 0x80;
}

/* Moves *at, which is not the end, behind a character. */
static uint32_t read_char(const struct sc_rx_matcher *m, int32_t *at) {
    const unsigned char *p = m->text + *at;
    if (*p < 0x80) {
        ++*at;
        return *p;
    }
    if (is_continuation(m, *at)) {
        *at += 2;
        return 0xdc00u | (p[0] & 0xfu) << 6 | (p[1] & 0x3fu);
    }
    struct sc_str rest = {(const char *)p, (size_t)(m->n - *at)};
    uint32_t c = sc_next_char(&rest);
    *at = m->n - (int32_t)rest.n;
    return c;
}

static uint32_t char_at(const struct sc_rx_matcher *m, int32_t at) {
    return read_char(m, &at);
}

static int32_t previous_char(const struct sc_rx_matcher *m, int32_t at) {
    at--;
    while (is_continuation(m, at))
        at--;
    return at;
}

static int32_t previous_unit(const struct sc_rx_matcher *m, int32_t at) {
    int32_t start = previous_char(m, at);
    return at - start == 4 ? start + 2 : start;
}

static bool take_member(const struct sc_rx_matcher *m, const struct sc_rx_set *set, int32_t *at) {
    int32_t end = *at;
    if (end == m->n || !sc_rx_set_has(set, read_char(m, &end)))
        return false;
    *at = end;
    return true;
}

/* ---- assertions ---- */

static bool is_line_terminator(uint32_t c, unsigned flags) {
    return c == '\n' || (!(flags & SC_RX_UNIX_LINES) && (c == '\r' || c == 0x85 || c == 0x2028 || c == 0x2029));
}

static bool splits_crlf(const struct sc_rx_matcher *m, int32_t at, unsigned flags) {
    return !(flags & SC_RX_UNIX_LINES) && at > 0 && at < m->n && m->text[at - 1] == '\r' && m->text[at] == '\n';
}

static bool at_line_start(const struct sc_rx_matcher *m, int32_t at, unsigned flags) {
    if (at == m->n || splits_crlf(m, at, flags))
        return false;
    return at == 0 || is_line_terminator(char_at(m, previous_char(m, at)), flags);
}

static bool at_line_end(const struct sc_rx_matcher *m, int32_t at, unsigned flags) {
    if (at == m->n)
        return true;
    if (splits_crlf(m, at, flags) || !is_line_terminator(read_char(m, &at), flags))
        return false;
    return (flags & SC_RX_MULTILINE) || at + splits_crlf(m, at, flags) == m->n;
}

/* Java looks for the base of a combining mark by UTF-16 units, and so stops at any supplementary character. */
static bool is_word_char(struct sc_rx_matcher *m, const struct sc_rx_node *node, int32_t at, bool before) {
    struct sc_rx_context *cx = &m->tree->cx;
    bool unicode = node->flags & SC_RX_UNICODE_CLASSES;
    int32_t start = before ? previous_char(m, at) : at;
    uint32_t c = char_at(m, start);
    enum sc_rx_word_part part = sc_rx_word_part(cx, c);
    if (unicode ? sc_rx_set_has(&node->set, c) : c == '_' || part == SC_RX_LETTER_OR_DIGIT)
        return true;
    if (part != SC_RX_NONSPACING_MARK || (before && c > 0xffff))
        return false;
    for (; part == SC_RX_NONSPACING_MARK && start > 0; m->steps_left--) {
        start = previous_unit(m, start);
        part = sc_rx_word_part(cx, char_at(m, start));
    }
    return part == SC_RX_LETTER_OR_DIGIT;
}

static bool at_word_boundary(struct sc_rx_matcher *m, const struct sc_rx_node *node, int32_t at) {
    if (is_continuation(m, at))
        return false;
    return (at > 0 && is_word_char(m, node, at, true)) != (at < m->n && is_word_char(m, node, at, false));
}

static int32_t grapheme_end(struct sc_rx_matcher *m, int32_t at) {
    if (is_continuation(m, at))
        return at + 2;
    size_t bytes = sc_rx_grapheme_bytes(&m->tree->cx, (struct sc_str){(const char *)m->text + at, (size_t)(m->n - at)});
    m->steps_left -= (int64_t)bytes;
    return at + (int32_t)bytes;
}

static bool at_grapheme_boundary(struct sc_rx_matcher *m, int32_t at) {
    /* A cluster ends between any two characters of ASCII but CR and LF. */
    int32_t boundary = at;
    while (boundary > 0 && boundary < m->n &&
           ((m->text[boundary - 1] | m->text[boundary]) >= 0x80 || splits_crlf(m, boundary, 0)))
        boundary--;
    while (boundary < at)
        boundary = grapheme_end(m, boundary);
    return boundary == at;
}

/* UTF-16 units from one position to another, but at most `enough`. */
static int64_t count_units(struct sc_rx_matcher *m, int32_t from, int32_t to, int64_t enough) {
    int64_t units = 0;
    for (; from < to && units < enough; m->steps_left--)
        units += read_char(m, &from) > 0xffff ? 2 : 1;
    return units;
}

/* How far a lookbehind looks. A length that has overflowed takes effect in Java as a wrapped difference or, counting
 * code points, as the distance that it would reach forwards. */
static int64_t reach(struct sc_rx_matcher *m, const struct sc_rx_node *node, int32_t at) {
    if (node->max >= 0)
        return node->max;
    if (!node->by_code_point) {
        int64_t wraps_at = (int64_t)INT32_MAX + 1 + node->max;
        return wraps_at <= at && count_units(m, 0, at, wraps_at) >= wraps_at ? INT32_MAX : -1;
    }
    if (node->max == INT32_MIN) /* has no positive counterpart */
        return 0;
    int64_t units = 0;
    for (int32_t ahead = at, count = node->max; count < 0 && ahead < m->n; count++, m->steps_left--)
        units += read_char(m, &ahead) > 0xffff ? 2 : 1;
    int64_t length = 0;
    for (; at > 0; length++) {
        at = previous_char(m, at);
        units -= char_at(m, at) > 0xffff ? 2 : 1;
        if (units < 0)
            break;
    }
    return length;
}

static bool matches_behind(struct sc_rx_matcher *m, const struct sc_rx_node *node, int32_t at) {
    int64_t farthest = reach(m, node, at);
    int32_t start = at;
    for (int64_t length = 0; length <= farthest && m->steps_left-- > 0; length++) {
        bool long_enough = length >= node->min || (node->by_code_point && start == 0);
        if (long_enough && run(m, node->body, start, at) != FAILED)
            return true;
        if (start == 0)
            break;
        start = node->by_code_point ? previous_char(m, start) : previous_unit(m, start);
        /* No match spans a character that the body cannot consume, which keeps (?<=a\s*) linear. */
        if (!is_continuation(m, start) && !sc_rx_set_has(&node->set, char_at(m, start)))
            break;
    }
    return false;
}

static bool holds(struct sc_rx_matcher *m, const struct sc_rx_node *node, int32_t at) {
    switch (node->kind) {
    case SC_RX_LOOKAHEAD:
        return run(m, node->body, at, FAILED) != FAILED;
    case SC_RX_LOOKBEHIND:
        return matches_behind(m, node, at);
    case SC_RX_TEXT_START:
        return at == 0;
    case SC_RX_TEXT_END:
        return at == m->n;
    case SC_RX_LINE_START:
        return at_line_start(m, at, node->flags);
    case SC_RX_LINE_END:
        return at_line_end(m, at, node->flags);
    case SC_RX_WORD_BOUNDARY:
        return at_word_boundary(m, node, at);
    case SC_RX_GRAPHEME_BOUNDARY:
        return at_grapheme_boundary(m, at);
    default:
        return at == m->last_match_end;
    }
}

/* ---- groups ---- */

static void set_group(struct sc_rx_matcher *m, uint32_t group, int32_t start, int32_t end) {
    m->groups[2 * group] = start;
    m->groups[2 * group + 1] = end;
}

static void push_group(struct sc_rx_matcher *m, enum frame_kind kind, const struct sc_rx_node *node) {
    push(m, (struct frame){node, kind, 0, m->groups[2 * node->group], m->groups[2 * node->group + 1]});
}

static void capture(struct sc_rx_matcher *m, const struct sc_rx_node *node, int32_t start, int32_t end) {
    if (!node->group)
        return;
    push_group(m, UNDO_GROUP, node);
    set_group(m, node->group, start, end);
}

static struct state enter_body(struct sc_rx_matcher *m, const struct sc_rx_node *node, int32_t at, int32_t count) {
    struct slot *slot = &m->slots[node->slot];
    push(m, (struct frame){node, UNDO_SLOT, 0, slot->start, slot->count});
    slot->start = at;
    slot->count = count;
    return (struct state){node->body, at};
}

static struct state match_backreference(struct sc_rx_matcher *m, const struct sc_rx_node *node, int32_t at) {
    if (node->group > m->tree->n_groups || m->groups[2 * node->group] < 0)
        return (struct state){0};
    for (int32_t from = m->groups[2 * node->group]; from < m->groups[2 * node->group + 1]; m->steps_left--) {
        if (at == m->n)
            return (struct state){0};
        uint32_t wanted = read_char(m, &from);
        uint32_t c = read_char(m, &at);
        bool folds = (node->flags & SC_RX_IGNORE_CASE) && ((c | wanted) < 128 || (node->flags & SC_RX_UNICODE_CASE));
        if (c != wanted && !(folds && sc_rx_fold(&m->tree->cx, c) == sc_rx_fold(&m->tree->cx, wanted)))
            return (struct state){0};
    }
    return (struct state){node->next, at};
}

/* ---- alternatives ---- */

/* The first alternative from `first` on whose literal beginning is at this position, or their number. */
static uint32_t find_alternative(struct sc_rx_matcher *m, const struct sc_rx_node *node, int32_t at, uint32_t first) {
    uint32_t best = node->n_alternatives;
    for (const struct sc_rx_prefix *prefix = node->prefixes; prefix;) {
        size_t low = 0;
        for (size_t high = prefix->alternatives.n; low < high;) {
            size_t middle = low + (high - low) / 2;
            if (prefix->alternatives.v[middle] < first)
                low = middle + 1;
            else
                high = middle;
        }
        if (low < prefix->alternatives.n)
            best = SC_MIN(best, prefix->alternatives.v[low]);
        if (at == m->n)
            break;
        uint32_t c = read_char(m, &at);
        c = c - 'A' < 26 ? c + 32 : c;
        prefix = prefix->child;
        while (prefix && prefix->c != c)
            prefix = prefix->sibling;
    }
    return best;
}

static struct state try_alternative(struct sc_rx_matcher *m, const struct sc_rx_node *node, int32_t at, uint32_t i) {
    if (node->prefixes)
        i = find_alternative(m, node, at, i);
    if (i == node->n_alternatives)
        return (struct state){0};
    if (i + 1 < node->n_alternatives)
        push(m, (struct frame){node, NEXT_ALTERNATIVE, at, (int32_t)i + 1, 0});
    return (struct state){node->alternatives[i], at};
}

static struct state match_line_break(struct sc_rx_matcher *m, const struct sc_rx_node *node, int32_t at) {
    uint32_t c = at < m->n ? read_char(m, &at) : 0;
    if (c == '\r' && splits_crlf(m, at, 0))
        push(m, (struct frame){node, RESUME, at++, 0, 0});
    return next_if(c == '\v' || c == '\f' || is_line_terminator(c, 0), node, at);
}

/* ---- repetition ---- */

static struct state offer_shorter(struct sc_rx_matcher *m, const struct sc_rx_node *node, int32_t at, int32_t floor) {
    if (at > floor)
        push(m, (struct frame){node, SHORTEN_RUN, at, floor, 0});
    return (struct state){node->next, at};
}

static struct state offer_more(struct sc_rx_matcher *m, const struct sc_rx_node *node, int32_t at, int32_t count) {
    if (count < node->max)
        push(m, (struct frame){node, node->kind == SC_RX_REPEAT_SET ? LENGTHEN_RUN : ITERATE, at, count, 0});
    return (struct state){node->next, at};
}

static struct state match_run(struct sc_rx_matcher *m, const struct sc_rx_node *node, int32_t at) {
    int32_t count = 0;
    while (count < node->min && take_member(m, &node->set, &at))
        count++;
    int32_t floor = at;
    while (node->greed != SC_RX_LAZY && count < node->max && take_member(m, &node->set, &at))
        count++;
    m->steps_left -= count / 4;
    if (count < node->min)
        return (struct state){0};
    if (node->greed == SC_RX_LAZY)
        return offer_more(m, node, at, count);
    return offer_shorter(m, node, at, node->greed == SC_RX_GREEDY ? floor : at);
}

/* When the match succeeds, Java stores the group of a greedy repetition once more, over what an enclosing loop has
 * captured since. */
static struct state leave_repeat(struct sc_rx_matcher *m, const struct sc_rx_node *node, int32_t at, bool keep_group) {
    if (keep_group && node->group)
        push_group(m, KEEP_GROUP, node);
    return (struct state){node->next, at};
}

static struct state match_repeat(struct sc_rx_matcher *m, const struct sc_rx_node *node, int32_t at) {
    int32_t count = 0;
    for (; count < node->min; count++) {
        int32_t end = run(m, node->body, at, FAILED);
        if (end == FAILED)
            return (struct state){0};
        capture(m, node, at, end);
        at = end;
    }
    if (node->greed == SC_RX_LAZY)
        return offer_more(m, node, at, count);
    for (; count < node->max; count++) {
        int32_t end = run(m, node->body, at, FAILED);
        if (end == FAILED || end == at)
            break;
        if (node->greed == SC_RX_GREEDY)
            push(m, (struct frame){node, RESUME, at, count > node->min, 0});
        capture(m, node, at, end);
        at = end;
    }
    return leave_repeat(m, node, at, count > node->min);
}

static struct state iterate_lazily(struct sc_rx_matcher *m, const struct sc_rx_node *node, int32_t at, int32_t count) {
    if (node->kind == SC_RX_LOOP)
        return enter_body(m, node, at, count + 1);
    int32_t end = run(m, node->body, at, FAILED);
    if (end == FAILED || (end == at && node->max > 1))
        return (struct state){0};
    capture(m, node, at, end);
    return offer_more(m, node, end, count + 1);
}

static bool failed_before(const struct sc_rx_matcher *m, const struct slot *slot, int32_t at) {
    size_t bit = (size_t)(at - m->from);
    return bit / 8 < slot->failures_used && (slot->failures[bit / 8] >> bit % 8 & 1);
}

/* Keeps (a+)+b polynomial, as it is in Java. */
static void remember_failure(struct sc_rx_matcher *m, struct slot *slot, int32_t at) {
    size_t bit = (size_t)(at - m->from);
    if (bit / 8 >= slot->failures_bytes) {
        size_t bytes = bit / 4 + 64;
        size_t total = m->memo_bytes + bytes - slot->failures_bytes;
        uint8_t *grown = total <= MEMORY_BYTES_MAX ? realloc(slot->failures, bytes) : NULL;
        if (!grown) {
            give_up_for_memory(m);
            return;
        }
        slot->failures = grown;
        slot->failures_bytes = bytes;
        m->memo_bytes = total;
    }
    while (slot->failures_used <= bit / 8)
        slot->failures[slot->failures_used++] = 0;
    slot->failures[bit / 8] |= (uint8_t)(1u << bit % 8);
}

/* After `count` iterations. */
static struct state continue_loop(struct sc_rx_matcher *m, const struct sc_rx_node *node, int32_t at, int32_t count) {
    const struct slot *slot = &m->slots[node->slot];
    if (count == node->max || (count && at == slot->start))
        return (struct state){node->next, at};
    if (count < node->min)
        return enter_body(m, node, at, count + 1);
    if (node->greed == SC_RX_LAZY)
        return offer_more(m, node, at, count);
    bool memoize = node->memoize && count;
    if (memoize && failed_before(m, slot, at))
        return (struct state){node->next, at};
    push(m, (struct frame){node, LEAVE_LOOP, at, memoize, 0});
    return enter_body(m, node, at, count + 1);
}

/* ---- the main loop ---- */

static struct state leave_body(struct sc_rx_matcher *m, const struct sc_rx_node *owner, int32_t at) {
    if (owner->kind == SC_RX_LOOP)
        return continue_loop(m, owner, at, m->slots[owner->slot].count);
    if (owner->group)
        capture(m, owner, m->slots[owner->slot].start, at);
    return (struct state){owner->next, at};
}

static struct state step(struct sc_rx_matcher *m, const struct sc_rx_node *node, int32_t at) {
    bool matched;
    switch (node->kind) {
    case SC_RX_END:
        return leave_body(m, node->owner, at);
    case SC_RX_SET:
        matched = take_member(m, &node->set, &at);
        return next_if(matched, node, at);
    case SC_RX_REPEAT_SET:
        return match_run(m, node, at);
    case SC_RX_REPEAT:
        return match_repeat(m, node, at);
    case SC_RX_LOOP:
        return continue_loop(m, node, at, 0);
    case SC_RX_GROUP:
        return node->group ? enter_body(m, node, at, 0) : (struct state){node->body, at};
    case SC_RX_ALTERNATION:
        return try_alternative(m, node, at, 0);
    case SC_RX_ATOMIC:
        at = run(m, node->body, at, FAILED);
        return next_if(at != FAILED, node, at);
    case SC_RX_BACKREFERENCE:
        return match_backreference(m, node, at);
    case SC_RX_LINE_BREAK:
        return match_line_break(m, node, at);
    case SC_RX_GRAPHEME:
        return at < m->n ? (struct state){node->next, grapheme_end(m, at)} : (struct state){0};
    default:
        return next_if(holds(m, node, at) != node->negated, node, at);
    }
}

static struct state backtrack(struct sc_rx_matcher *m, struct frame f) {
    switch (f.kind) {
    case RESUME:
        return leave_repeat(m, f.node, f.at, f.a);
    case NEXT_ALTERNATIVE:
        return try_alternative(m, f.node, f.at, (uint32_t)f.a);
    case SHORTEN_RUN:
        f.at = previous_char(m, f.at);
        return offer_shorter(m, f.node, SC_MAX(f.at, f.a), f.a);
    case LENGTHEN_RUN:
        return take_member(m, &f.node->set, &f.at) ? offer_more(m, f.node, f.at, f.a + 1) : (struct state){0};
    case ITERATE:
        return iterate_lazily(m, f.node, f.at, f.a);
    case LEAVE_LOOP:
        if (f.a)
            remember_failure(m, &m->slots[f.node->slot], f.at);
        return (struct state){f.node->next, f.at};
    case UNDO_SLOT:
        m->slots[f.node->slot].start = f.a;
        m->slots[f.node->slot].count = f.b;
        break;
    case UNDO_GROUP:
        set_group(m, f.node->group, f.a, f.b);
        break;
    case KEEP_GROUP:
        break;
    }
    return (struct state){0};
}

/* Whether a node ends what one call of `run` matches. */
static bool ends_run(const struct sc_rx_node *node) {
    if (node->kind != SC_RX_END)
        return false;
    enum sc_rx_kind owner = node->owner ? node->owner->kind : SC_RX_END;
    return owner != SC_RX_GROUP && owner != SC_RX_ALTERNATION && owner != SC_RX_LOOP;
}

/* The end of the first match of a sequence (that ends at `must_end`, unless that is FAILED), or FAILED. The match is
 * final: its choices are dropped, and its captures are not undone later. */
static int32_t run(struct sc_rx_matcher *m, const struct sc_rx_node *node, int32_t at, int32_t must_end) {
    size_t base = m->stack.n;
    struct state s = {node, at};
    while (m->steps_left-- > 0) {
        if (!s.node) {
            if (m->stack.n == base)
                return FAILED;
            s = backtrack(m, pop(m));
        } else if (!ends_run(s.node)) {
            s = step(m, s.node, s.at);
        } else if (must_end != FAILED && s.at != must_end) {
            s.node = NULL;
        } else {
            while (m->stack.n > base) {
                struct frame f = pop(m);
                if (f.kind == KEEP_GROUP)
                    set_group(m, f.node->group, f.a, f.b);
            }
            return s.at;
        }
    }
    m->stack.n = base;
    return FAILED;
}

struct sc_rx_matcher *sc_rx_matcher_new(struct sc_rx_tree *t) {
    struct sc_arena *arena = &t->cx.pattern_arena;
    struct sc_rx_matcher *m = SC_NEW(arena, struct sc_rx_matcher);
    if (!m)
        return NULL;
    m->tree = t;
    m->stack.limit = MEMORY_BYTES_MAX;
    m->groups = SC_NEW_N(arena, int32_t, 2 * ((size_t)t->n_groups + 1));
    m->slots = SC_NEW_N(arena, struct slot, (size_t)t->n_slots + 1);
    return m->groups && m->slots ? m : NULL;
}

void sc_rx_matcher_free(struct sc_rx_matcher *m) {
    if (!m)
        return;
    for (uint32_t i = 0; i < m->tree->n_slots; i++)
        free(m->slots[i].failures);
    sc_buf_free(&m->stack);
}

static void begin_search(struct sc_rx_matcher *m, const struct sc_rx_search *search) {
    m->text = (const unsigned char *)search->subject.p;
    m->n = (int32_t)search->subject.n;
    m->from = (int32_t)search->from;
    m->last_match_end = (int32_t)search->last_match_end;
    m->steps_left = (int64_t)search->steps_max;
    m->out_of_memory = false;
    m->stack.failed = false;
    for (uint32_t k = 0; k <= m->tree->n_groups; k++)
        set_group(m, k, FAILED, FAILED);
    for (uint32_t i = 0; m->memo_bytes && i < m->tree->n_slots; i++)
        m->slots[i].failures_used = 0;
}

/* When a pattern begins with an unbounded run, as .*x does, a failure at the run's start is one all along the run. */
static const struct sc_rx_set *leading_run(const struct sc_rx_tree *t) {
    const struct sc_rx_node *node = t->root;
    while (node->kind == SC_RX_GROUP)
        node = node->body;
    bool applies = node->kind == SC_RX_REPEAT_SET && node->max == SC_RX_UNBOUNDED;
    return applies && !t->has_backreference && !t->pcre_groups_differ ? &node->set : NULL;
}

/* Widens the groups that a lookbehind has ended within a character. */
static void align_groups(struct sc_rx_matcher *m) {
    for (uint32_t i = 2; i < 2 * (m->tree->n_groups + 1); i++)
        if (m->groups[i] > 0 && is_continuation(m, m->groups[i]))
            m->groups[i] += i % 2 ? 2 : -2;
}

struct sc_error *sc_rx_search(struct sc_rx_matcher *m, const struct sc_rx_search *search, const int32_t **ret) {
    const struct sc_rx_set *skipped = leading_run(m->tree);
    begin_search(m, search);
    int32_t start = m->from;
    int32_t end;
    while ((end = run(m, m->tree->root, start, FAILED)) == FAILED && m->steps_left > 0) {
        while (skipped && take_member(m, skipped, &start))
            continue;
        if (start == m->n)
            break;
        read_char(m, &start);
    }
    struct sc_error *e = m->tree->cx.error;
    m->tree->cx.error = NULL;
    SC_TRY(e);
    if (m->steps_left <= 0)
        return SC_ERR(
            INVALID_ARGUMENT, {"what", "Cannot evaluate a regular expression"},
            {"reason", m->out_of_memory
                           ? "it exceeds the memory for backtracking on one of the values; simplify the pattern"
                           : "it exceeds the backtracking limit on one of the values; simplify the pattern"});
    set_group(m, 0, start, end);
    align_groups(m);
    *ret = end == FAILED ? NULL : m->groups;
    return NULL;
}
