#include "glob.h"

#include "base/vec.h"

bool sc_glob_has(struct sc_str s) {
    for (size_t i = 0; i < s.n; i++)
        if (strchr("*?[{\\", s.p[i])) return true;
    return false;
}

/* One of [...]; *len is the length of the set. A set without an end is the character [ itself. */
static bool match_set(struct sc_str set, char c, size_t *len) {
    size_t i = 1;
    bool negated = i < set.n && (set.p[i] == '^' || set.p[i] == '!'), found = false;
    i += negated;
    for (size_t first = i; i < set.n && (set.p[i] != ']' || i == first); i++) {
        if (set.p[i] == '\\' && i + 1 < set.n) i++;
        char from = set.p[i], to = from;
        if (i + 2 < set.n && set.p[i + 1] == '-' && set.p[i + 2] != ']') {
            i += 2;
            if (set.p[i] == '\\' && i + 1 < set.n) i++;
            to = set.p[i];
        }
        found |= (unsigned char)c >= (unsigned char)from && (unsigned char)c <= (unsigned char)to;
    }
    if (i >= set.n) {
        *len = 1;
        return c == '[';
    }
    *len = i + 1;
    return found != negated;
}

bool sc_glob_match(struct sc_str pattern, struct sc_str name) {
    size_t p = 0, n = 0, star = SIZE_MAX, star_n = 0;
    while (n < name.n) {
        size_t len = 1;
        bool ok = false;
        if (p < pattern.n && pattern.p[p] == '*') { /* at first it stands for nothing; on a mismatch for one more */
            star = p++;
            star_n = n;
            continue;
        }
        if (p < pattern.n) {
            char c = pattern.p[p];
            if (c == '?') {
                ok = true;
                while (n + 1 < name.n && ((unsigned char)name.p[n + 1] & 0xc0) == 0x80) n++; /* a whole UTF-8 character */
            } else if (c == '[') {
                ok = match_set(sc_str_sub(pattern, p, pattern.n), name.p[n], &len);
            } else {
                if (c == '\\' && p + 1 < pattern.n) c = pattern.p[p + 1], len = 2;
                ok = c == name.p[n];
            }
        }
        if (ok) {
            p += len;
            n++;
        } else if (star != SIZE_MAX) {
            p = star + 1;
            n = ++star_n;
        } else {
            return false;
        }
    }
    while (p < pattern.n && pattern.p[p] == '*') p++;
    return p == pattern.n;
}

/* The first { that is not escaped, or the length. */
static size_t find_brace(struct sc_str s) {
    size_t i = 0;
    while (i < s.n && s.p[i] != '{') i += s.p[i] == '\\' ? 2 : 1;
    return SC_MIN(i, s.n);
}

struct sc_error *sc_glob_braces(struct sc_arena *a, struct sc_str pattern, struct sc_str **ret, size_t *ret_n) {
    SC_VEC(struct sc_str) out = {0}; /* patterns before `done` have no braces left */
    SC_TRY_ALLOC(sc_vec_push(a, &out, pattern));
    for (size_t done = 0; done < out.n;) {
        struct sc_str s = out.v[done];
        size_t open = find_brace(s), from = open + 1, depth = 1, i = from, first = out.n;
        if (open == s.n) {
            done++;
            continue;
        }
        size_t close = from;
        for (size_t d = 1; close < s.n; close++) {
            if (s.p[close] == '\\') close++;
            else if (s.p[close] == '{') d++;
            else if (s.p[close] == '}' && --d == 0) break;
        }
        if (close >= s.n)
            return SC_ERR(INVALID_ARGUMENT, {"what", SC_F("Invalid path " SC_STR_FMT, SC_STR_ARG(pattern))}, {"reason", "a { has no matching }"});
        for (; i <= close; i++) {
            char c = s.p[i];
            if (c == '\\') i++;
            else if (c == '{') depth++;
            else if (c == '}' && i < close) depth--;
            else if (i == close || (c == ',' && depth == 1)) {
                char *alt = sc_arena_printf(a, SC_STR_FMT SC_STR_FMT SC_STR_FMT, (int)open, s.p, (int)(i - from), s.p + from,
                                            (int)(s.n - close - 1), s.p + close + 1);
                if (!alt || !sc_vec_push(a, &out, sc_str_c(alt))) return sc_error_no_memory();
                from = i + 1;
            }
        }
        if (out.n > SC_GLOB_MAX)
            return SC_ERR(INVALID_ARGUMENT, {"what", SC_F("Invalid path " SC_STR_FMT, SC_STR_ARG(pattern))}, {"reason", "its braces expand to too many paths"});
        /* The first alternative takes the place of the pattern; the order of patterns does not matter, files are sorted. */
        out.v[done] = out.v[first];
        out.v[first] = out.v[--out.n];
    }
    *ret = out.v;
    *ret_n = out.n;
    return NULL;
}
