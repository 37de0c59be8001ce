/* Sorts entries of WORDS key words (0: any number, told by the form) in place: by radix from the first bits that differ, and by introsort
 * what their words do not tell apart. Included by keys.c once for each width. */
#define NAME_(f, w) f##_##w
#define NAME__(f, w) NAME_(f, w)
#define NAME(f) NAME__(f, WORDS)
#if WORDS
#define STRIDE (WORDS + 2)
#else
#define STRIDE sc_sort_stride(f)
#endif

static inline bool NAME(less)(const struct sc_sort_form *f, const uint64_t *a, const uint64_t *b) {
#if WORDS
    (void)f;
    for (uint32_t w = 0; w < WORDS; w++)
        if (a[w] != b[w]) return a[w] < b[w];
    return a[WORDS] < b[WORDS];
#else
    return sc_sort_less(f, a, b);
#endif
}

static inline void NAME(swap)(const struct sc_sort_form *f, uint64_t *a, uint64_t *b) {
    (void)f;
    const uint32_t stride = STRIDE;
    uint32_t w = 0;
    for (; !WORDS && w + 2 <= stride; w += 2) {
        uint64_t x[2], y[2];
        memcpy(x, a + w, sizeof x);
        memcpy(y, b + w, sizeof y);
        memcpy(a + w, y, sizeof y);
        memcpy(b + w, x, sizeof x);
    }
    for (; w < stride; w++) {
        uint64_t t = a[w];
        a[w] = b[w];
        b[w] = t;
    }
}

static void NAME(insertion)(const struct sc_sort_form *f, uint64_t *e, uint64_t n) {
    for (uint64_t i = 1; i < n; i++)
        for (uint64_t *p = e + i * STRIDE; p > e && NAME(less)(f, p, p - STRIDE); p -= STRIDE) NAME(swap)(f, p, p - STRIDE);
}

static void NAME(sift)(const struct sc_sort_form *f, uint64_t *e, uint64_t i, uint64_t n) {
    for (uint64_t c; (c = 2 * i + 1) < n; i = c) {
        if (c + 1 < n && NAME(less)(f, e + c * STRIDE, e + (c + 1) * STRIDE)) c++;
        if (!NAME(less)(f, e + i * STRIDE, e + c * STRIDE)) return;
        NAME(swap)(f, e + i * STRIDE, e + c * STRIDE);
    }
}

/* When quicksort has gone too deep. */
static void NAME(heap)(const struct sc_sort_form *f, uint64_t *e, uint64_t n) {
    for (uint64_t i = n / 2; i-- > 0;) NAME(sift)(f, e, i, n);
    for (uint64_t i = n; i-- > 1;) {
        NAME(swap)(f, e, e + i * STRIDE);
        NAME(sift)(f, e, 0, i);
    }
}

/* Puts the median of three at e[0]. */
static void NAME(pivot)(const struct sc_sort_form *f, uint64_t *e, uint64_t n) {
    uint64_t *a = e + STRIDE, *b = e + n / 2 * STRIDE, *c = e + (n - 1) * STRIDE;
    if (NAME(less)(f, b, a)) NAME(swap)(f, a, b);
    if (NAME(less)(f, c, b)) NAME(swap)(f, b, c);
    if (NAME(less)(f, b, a)) NAME(swap)(f, a, b);
    NAME(swap)(f, e, b);
}

static void NAME(part)(const struct sc_sort_form *f, uint64_t *e, uint64_t n, uint32_t depth) {
    while (n > FEW_ENTRIES) {
        if (n > 65536 && sc_cancelled(f->cancel)) return;
        if (!depth--) {
            NAME(heap)(f, e, n);
            return;
        }
        NAME(pivot)(f, e, n);
        uint64_t i = 0, j = n;
        for (;;) {
            do i++;
            while (i < n && NAME(less)(f, e + i * STRIDE, e));
            do j--;
            while (NAME(less)(f, e, e + j * STRIDE));
            if (i >= j) break;
            NAME(swap)(f, e + i * STRIDE, e + j * STRIDE);
        }
        NAME(swap)(f, e, e + j * STRIDE);
        if (j < n - j) { /* the smaller part first: the stack stays low */
            NAME(part)(f, e, j, depth);
            e += (j + 1) * STRIDE;
            n -= j + 1;
        } else {
            NAME(part)(f, e + (j + 1) * STRIDE, n - j - 1, depth);
            n = j;
        }
    }
    NAME(insertion)(f, e, n);
}

/* Puts entries in the order of `mask` bits of word w; ends[d] = where those with the digit d end. Each swap settles one entry, and none
 * waits for the one before (Skarupke, "I wrote a faster sorting algorithm", 2016). */
static void NAME(spread)(const struct sc_sort_form *f, uint64_t *e, uint64_t n, uint32_t w, uint32_t shift, uint32_t mask, uint64_t *ends) {
    uint64_t next[1u << RADIX_BITS], sum = 0;
    memset(ends, 0, (mask + 1) * sizeof *ends);
    for (uint64_t i = 0; i < n; i++) ends[e[i * STRIDE + w] >> shift & mask]++;
    for (uint32_t d = 0; d <= mask; d++) {
        next[d] = sum;
        ends[d] = sum += ends[d];
    }
    for (uint64_t left = n; left && !sc_cancelled(f->cancel);)
        for (uint32_t d = 0; d <= mask; d++) {
            uint64_t *p = e + next[d] * STRIDE, *end = e + ends[d] * STRIDE;
            for (left -= ends[d] - next[d]; p < end; p += STRIDE) {
                uint64_t *to = e + next[p[w] >> shift & mask]++ * STRIDE;
                __builtin_prefetch((const void *)((uintptr_t)to + 128), 1);
                if (!WORDS) __builtin_prefetch((const void *)((uintptr_t)to + 192), 1);
                NAME(swap)(f, p, to);
            }
        }
}

/* The entries agree in the words before w. */
static void NAME(radix)(const struct sc_sort_form *f, uint64_t *e, uint64_t n, uint32_t w, uint32_t level) {
    uint32_t log_n = 64 - (uint32_t)__builtin_clzll(n);
    uint64_t differ = 0, ends[1u << RADIX_BITS];
    for (; n > FEW_ENTRIES && level < RADIX_LEVELS && w < f->words + !f->cut; w++) {
        for (uint64_t i = 1; i < n; i++) differ |= e[i * STRIDE + w] ^ e[w];
        if (differ) break;
    }
    if (!differ) {
        NAME(part)(f, e, n, 2 * log_n);
        return;
    }
    uint32_t top = 64 - (uint32_t)__builtin_clzll(differ), bits = SC_MIN(SC_MIN(top, RADIX_BITS), log_n - 2);
    NAME(spread)(f, e, n, w, top - bits, (1u << bits) - 1, ends);
    if (sc_cancelled(f->cancel)) return;
    for (uint64_t d = 0, from = 0; from < n; from = ends[d++])
        if (ends[d] - from > 1) NAME(radix)(f, e + from * STRIDE, ends[d] - from, w, level + 1);
}

static void NAME(sort)(const struct sc_sort_form *f, uint64_t *e, uint64_t n) {
    bool sorted = true;
    for (uint64_t i = 1; i < n && sorted; i++) sorted = NAME(less)(f, e + (i - 1) * STRIDE, e + i * STRIDE);
    if (!sorted) NAME(radix)(f, e, n, 0, 0);
}

#undef WORDS
#undef STRIDE
#undef NAME
#undef NAME_
#undef NAME__
