/* Substring joins: an index (search.h) for joins without keys whose condition looks for a value of the build side in a
 * text of the probe side, as text LIKE '%' || word || '%', startswith(text, word) or instr(text, word) > 0.
 *
 * Each build row has a word that any matching text has: of a pattern, its longest piece without wildcards. One pass of
 * an automaton (value/string/words.h) over a text finds all such words. Since the index only proposes
 * pairs, a word may be cut short, and is empty where it cannot be computed. */
#include "roles/common/value/string/words.h"
#include "search.h"

#define WORD_BYTES_MAX 64u
#define ROW_BYTES 1280u
#define FREE_BYTES ((size_t)8 << 20) /* beyond those for each row */

struct substring_search {
    struct sc_join_search base;
    struct sc_substring terms;
    struct sc_program *text, *word;
};

struct sc_substring_words {
    struct sc_join_index base;
    const struct sc_word_set *words;
    uint32_t n;
    unsigned char *rows[]; /* by word */
};

/* ---- Building ---- */

static bool is_special(char c) {
    return c == '%' || c == '_' || c == '\\';
}

static struct sc_word longest_piece(struct sc_str pattern) {
    struct sc_word best = {SC_STR("")};
    for (size_t at = 0, from = 0; at <= pattern.n; at++) {
        const char c = at < pattern.n ? pattern.p[at] : '%';
        if (!is_special(c))
            continue;
        if (at - from > best.text.n)
            best = (struct sc_word){sc_str_sub(pattern, from, at), from == 0, at == pattern.n};
        if (c == '\\' && (++at == pattern.n || !is_special(pattern.p[at])))
            return (struct sc_word){SC_STR("")}; /* the condition is to raise the error */
        from = at + 1;
    }
    return best;
}

/* Keeps the end, since paths and addresses begin alike. */
static void shorten(struct sc_word *w, size_t bytes) {
    if (w->text.n <= bytes)
        return;
    w->text = sc_str_sub(w->text, w->text.n - bytes, w->text.n);
    w->at_start = false;
}

static struct sc_error *words_of_batch(const struct sc_substring *s, struct sc_run *run, const struct sc_batch *batch,
                                       struct sc_arena *mem, struct sc_word *words) {
    struct sc_vec values;
    struct sc_error *e = sc_run_eval(run, batch, &values);
    const bool has_failed = e != NULL;
    sc_error_free(e);
    for (uint32_t i = 0; i < batch->rows; i++) {
        words[i] = (struct sc_word){has_failed ? SC_STR("") : (struct sc_str){0}};
        if (has_failed || sc_vec_is_null(&values, i))
            continue;
        const struct sc_strv *strings = sc_vec_values(&values);
        const struct sc_str value = sc_strv_str(&strings[sc_vec_index(&values, i)]);
        words[i] = s->is_pattern ? longest_piece(value) : (struct sc_word){value, s->at_start, s->at_end};
        shorten(&words[i], WORD_BYTES_MAX);
        words[i].text = sc_arena_str(mem, words[i].text);
        SC_TRY_ALLOC(words[i].text.p);
    }
    return NULL;
}

static struct sc_error *read_words(const struct substring_search *s, struct sc_join *j, unsigned char *const *rows,
                                   uint32_t n, struct sc_arena *mem, struct sc_word *words) {
    struct sc_frame frame;
    struct sc_run *run;
    struct sc_error *e = NULL;
    SC_TRY(sc_join_frame_init(j, mem, &frame));
    SC_TRY(sc_run_new(s->word, &run));
    for (uint64_t from = 0; from < n && !e; from += frame.cap) {
        e = sc_cancel_check(&j->node.exec->cancel);
        if (!e)
            e = sc_join_frame_load(j, &frame, rows + from, (uint32_t)SC_MIN(n - from, frame.cap));
        if (!e)
            e = words_of_batch(&s->terms, run, &frame.b, mem, words + from);
    }
    sc_run_free(run);
    return e;
}

/* Shortens the words until their automaton is within the limit, and returns its bytes. */
static size_t fit(struct sc_word *words, uint32_t n) {
    for (size_t length = WORD_BYTES_MAX;;) {
        const size_t bytes = sc_words_bytes(words, n, false);
        if ((bytes && bytes <= FREE_BYTES + (size_t)n * (ROW_BYTES - sizeof(void *))) || !length)
            return bytes;
        length = length * 3 / 4;
        for (uint32_t i = 0; i < n; i++) {
            shorten(&words[i], length);
            words[i].at_start &= length > 0;
            words[i].at_end &= length > 0;
        }
    }
}

static struct sc_error *build_words(const struct substring_search *s, struct sc_join *j,
                                    const struct sc_join_pages *pages, struct sc_arena *mem,
                                    struct sc_join_index **ret) {
    unsigned char **rows = pages->rows < UINT32_MAX ? SC_NEW_N(mem, unsigned char *, pages->rows) : NULL;
    struct sc_word *words = rows ? SC_NEW_N(mem, struct sc_word, pages->rows) : NULL;
    uint32_t n = 0;
    void *memory;
    SC_TRY_ALLOC(words);
    for (const struct sc_join_page *page = pages->v; page < pages->v + pages->n; page++)
        for (size_t i = 0; i < page->n; i++)
            rows[n++] = page->first + i * j->layout->row_bytes;
    SC_TRY(read_words(s, j, rows, n, mem, words));
    const size_t bytes = sizeof(struct sc_substring_words) + n * sizeof *rows + fit(words, n);
    SC_TRY(sc_mem_alloc(&j->node.mem, bytes, &memory));
    struct sc_substring_words *w = memory;
    *w = (struct sc_substring_words){{bytes}, sc_words_build(w->rows + n, words, n, false), n};
    memcpy(w->rows, rows, n * sizeof *rows);
    *ret = &w->base;
    return NULL;
}

static struct sc_error *build(const struct sc_join_search *search, struct sc_join *j, const struct sc_join_pages *pages,
                              struct sc_join_index **ret) {
    struct sc_arena mem = {0};
    struct sc_error *e = build_words((const void *)search, j, pages, &mem, ret);
    sc_arena_free(&mem);
    return e;
}

/* ---- Probing ---- */

struct place {
    size_t at, end; /* in `found` */
};

struct sc_substring_probe {
    struct sc_run *run;
    struct sc_arena *mem;
    struct place *places;   /* by probe row */
    SC_VEC(uint32_t) found; /* the words of each text, once */
    SC_VEC(uint64_t) seen;  /* by word: the last text that had it */
    uint64_t text;
};

static struct sc_error *open_cursor(const struct sc_join_search *search, const struct sc_join *j, struct sc_arena *mem,
                                    void **ret) {
    const struct substring_search *s = (const void *)search;
    struct sc_substring_probe *p = *ret = SC_NEW(mem, struct sc_substring_probe);
    SC_TRY_ALLOC(p);
    p->mem = mem;
    SC_TRY_ALLOC(p->places = SC_NEW_N(mem, struct place, j->node.exec->cap_rows));
    return sc_run_new(s->text, &p->run);
}

static void close_cursor(void *cursor) {
    struct sc_substring_probe *p = cursor;
    sc_run_free(p->run);
}

static bool note_word(uint32_t word, void *ctx) {
    struct sc_substring_probe *p = ctx;
    if (p->seen.v[word] == p->text)
        return true;
    p->seen.v[word] = p->text;
    return sc_vec_push(p->mem, &p->found, word);
}

static unsigned char *next(void *cursor, const struct sc_join_index *index, uint32_t row) {
    struct sc_substring_probe *p = cursor;
    const struct sc_substring_words *w = (const void *)index;
    struct place *place = &p->places[row];
    if (place->at == place->end)
        return NULL;
    const uint32_t word = p->found.v[place->at];
    p->found.v[place->at] = sc_words_next_equal(w->words, word);
    place->at += p->found.v[place->at] == SC_WORDS_NONE;
    return w->rows[word];
}

static struct sc_error *seek(void *cursor, const struct sc_join_index *index, const struct sc_batch *in,
                             const uint64_t *hash) {
    struct sc_substring_probe *p = cursor;
    const struct sc_substring_words *w = (const void *)index;
    struct sc_vec texts;
    (void)hash;
    p->found.n = 0;
    while (p->seen.n < w->n)
        SC_TRY_ALLOC(sc_vec_push(p->mem, &p->seen, 0));
    SC_TRY(sc_run_eval(p->run, in, &texts));
    const struct sc_strv *strings = sc_vec_values(&texts);
    for (uint32_t i = 0; i < sc_batch_count(in); i++) {
        const uint32_t row = sc_batch_row(in, i);
        const size_t first = p->found.n;
        p->text++;
        if (!sc_vec_is_null(&texts, row) &&
            !sc_words_each(w->words, sc_strv_str(&strings[sc_vec_index(&texts, row)]), note_word, p))
            return sc_error_no_memory();
        p->places[row] = (struct place){first, p->found.n};
    }
    return NULL;
}

/* ---- Construction ---- */

static struct sc_error *compile(struct sc_exec *x, const struct sc_expr *e, bool lowers, struct sc_program **ret) {
    if (lowers)
        SC_TRY_ALLOC(e = sc_expr_call(&x->arena, SC_F_LOWER, sc_type_of(SC_T_STRING), &e, 1));
    return sc_program_compile(&x->arena, &e, 1, &x->env, ret);
}

struct sc_error *sc_substring_search_new(struct sc_exec *x, const struct sc_plan *p,
                                         const struct sc_join_search **ret) {
    struct substring_search *s = SC_NEW(&x->arena, struct substring_search);
    SC_TRY_ALLOC(s);
    s->base = (struct sc_join_search){
        SC_ALGORITHM_SUBSTRING_SEARCH, ROW_BYTES, 2, build, open_cursor, close_cursor, seek, next};
    s->terms = sc_substring_find(p);
    if (!s->terms.text)
        return NULL;
    *ret = &s->base;
    SC_TRY(compile(x, s->terms.text, s->terms.ignores_case, &s->text));
    return compile(x, s->terms.word, s->terms.ignores_case, &s->word);
}
