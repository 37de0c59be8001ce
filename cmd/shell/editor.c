#include "editor.h"

#include <errno.h>
#include <fcntl.h>
#include <histedit.h>
#include <langinfo.h>
#include <locale.h>
#include <poll.h>
#include <stdio.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/buf.h"
#include "cmd/interrupt.h"
#include "base/lazy.h"
#include "sonames.h"

#define HISTORY_MAX 5000 /* entries; the file may hold twice as many before it is cut */

static struct libedit { /* loaded once, then never changed */
#define SC_FN(name) __typeof__(&name) name;
#include "net/lazy/libedit.def"
#undef SC_FN
} lib;

struct sc_editor {
    struct sc_editor_options o;
    EditLine *el;
    History *history;
    const char *prompt;
    char path[4096]; /* of the history; "": none */
};

static struct sc_editor *of(EditLine *el) {
    void *e = NULL;
    lib.el_get(el, EL_CLIENTDATA, &e);
    return e;
}

/* ---- characters ---- */

static void drain(int fd) {
    uint64_t n;
    while (read(fd, &n, sizeof n) > 0) {}
}

/* 1: there is something to read; -1: a signal ends the line. */
static int wait_for_key(EditLine *el) {
    struct pollfd p[] = {{.fd = STDIN_FILENO, .events = POLLIN}, {.fd = sc_interrupt_fd(), .events = POLLIN}};
    for (;;) {
        if (poll(p, 2, -1) < 0 && errno != EINTR) return -1;
        if (sc_interrupt_signal()) return -1;
        if (p[1].revents) { /* another size, or back from the background, where the shell had the terminal */
            drain(p[1].fd);
            lib.el_set(el, EL_PREP_TERM, 1);
            lib.el_resize(el);
            lib.el_set(el, EL_REFRESH);
        }
        if (p[0].revents) return 1;
    }
}

/* For libedit: 1 and a character, 0 at the end, -1: no more of this line. */
static int read_key(EditLine *el, wchar_t *ret) {
    mbstate_t st = {0};
    for (size_t n = (size_t)-2; n == (size_t)-2;) {
        char c;
        if (wait_for_key(el) < 0) return -1;
        ssize_t got = read(STDIN_FILENO, &c, 1);
        if (got <= 0) return (int)got;
        n = mbrtowc(ret, &c, 1, &st);
        if (n == (size_t)-1) { /* no UTF-8: as a sign that says so */
            *ret = 0xfffd;
            return 1;
        }
    }
    return 1;
}

/* ---- completion ---- */

static bool is_word(char c) {
    return (c >= '0' && c <= '9') || (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || c == '_' || c == '.' || (unsigned char)c >= 0x80;
}

static int by_text(const void *a, const void *b) { return strcmp(*(const char *const *)a, *(const char *const *)b); }

static void list(const struct sc_words *w, FILE *to) {
    size_t widest = 0, per_line, each;
    for (size_t i = 0; i < w->v.n; i++) widest = SC_MAX(widest, strlen(w->v.v[i]));
    each = widest + 2;
    per_line = SC_MAX(80 / each, (size_t)1);
    fputc('\n', to);
    for (size_t i = 0; i < w->v.n; i++) fprintf(to, "%-*s%s", (int)each, w->v.v[i], (i + 1) % per_line && i + 1 < w->v.n ? "" : "\n");
}

/* Takes out what is there twice; returns how far all that is left agrees. */
static size_t common(struct sc_words *w) {
    size_t n = 0, same = strlen(w->v.v[0]);
    qsort(w->v.v, w->v.n, sizeof *w->v.v, by_text);
    for (size_t i = 0; i < w->v.n; i++) {
        if (n && !strcmp(w->v.v[n - 1], w->v.v[i])) continue;
        w->v.v[n++] = w->v.v[i];
        for (size_t k = 0; k < same; k++)
            if (w->v.v[0][k] != w->v.v[i][k]) same = k;
    }
    w->v.n = n;
    return same;
}

static unsigned char complete(EditLine *el, int key) {
    struct sc_editor *e = of(el);
    const LineInfo *l = lib.el_line(el);
    size_t at = (size_t)(l->cursor - l->buffer), from = at;
    while (from > 0 && is_word(l->buffer[from - 1])) from--;
    struct sc_str word = {l->buffer + from, at - from};
    struct sc_words w = {0};
    bool files = false;
    unsigned char answer = CC_REFRESH_BEEP;
    e->o.complete(e->o.arg, (struct sc_str){l->buffer, from}, word, &w, &files);
    if (files) return lib._el_fn_complete(el, key);
    size_t same = w.v.n ? common(&w) : 0;
    if (same > word.n || w.v.n == 1) {
        const char *rest = sc_arena_printf(&w.mem, "%.*s%s", (int)(same - word.n), w.v.v[0] + word.n, w.v.n == 1 && w.v.v[0][same - 1] != '(' ? " " : "");
        if (rest && lib.el_insertstr(el, rest) == 0) answer = CC_REFRESH;
    } else if (w.v.n) {
        list(&w, e->o.out);
        answer = CC_REDISPLAY;
    }
    sc_arena_free(&w.mem);
    return answer;
}

/* ---- life ---- */

void sc_editor_locale(void) {
    if (!setlocale(LC_CTYPE, "") || strcmp(nl_langinfo(CODESET), "UTF-8") != 0) setlocale(LC_CTYPE, "C.UTF-8");
}

static struct sc_error *load(void) {
    static const char *const names[] = {
#define SC_FN(name) #name,
#include "net/lazy/libedit.def"
#undef SC_FN
    };
    _Static_assert(sizeof lib == SC_COUNTOF(names) * sizeof(void *), "libedit.def");
    return lib.el_init ? NULL : sc_lazy_load(SC_SONAME_EDIT, names, SC_COUNTOF(names), &lib);
}

static char *prompt(EditLine *el) { return (char *)(uintptr_t)of(el)->prompt; }

static void bind_keys(EditLine *el) {
    static const char *const keys[][2] = {
        {"^@", "ed-ignore"}, /* what a ^D becomes that was typed before we had the terminal: it must not stand in the line */
        {"^I", "sc-complete"},         {"^R", "em-inc-search-prev"},   {"^W", "ed-delete-prev-word"}, {"\033[3~", "ed-delete-next-char"},
        {"\033[1;5C", "em-next-word"}, {"\033[1;5D", "ed-prev-word"}, {"\033[H", "ed-move-to-beg"},  {"\033[F", "ed-move-to-end"},
    };
    lib.el_wset(el, EL_ADDFN, L"sc-complete", L"complete the word", complete); /* el_set would copy the names and lose them */
    for (size_t i = 0; i < SC_COUNTOF(keys); i++) lib.el_set(el, EL_BIND, keys[i][0], keys[i][1], NULL);
    lib.el_source(el, NULL); /* the user's ~/.editrc has the last word */
}

struct sc_error *sc_editor_new(const struct sc_editor_options *o, struct sc_editor **ret) {
    SC_TRY(load());
    struct sc_editor *e = calloc(1, sizeof *e);
    SC_TRY_ALLOC(e);
    e->o = *o;
    e->el = lib.el_init("sparkc", stdin, o->out, stderr);
    e->history = lib.history_init();
    if (!e->el || !e->history) {
        sc_editor_free(e);
        return sc_error_no_memory();
    }
    HistEvent ev;
    lib.history(e->history, &ev, H_SETSIZE, HISTORY_MAX);
    lib.history(e->history, &ev, H_SETUNIQUE, 1);
    lib.el_set(e->el, EL_CLIENTDATA, e);
    lib.el_set(e->el, EL_PROMPT, prompt);
    lib.el_set(e->el, EL_EDITOR, "emacs");
    lib.el_set(e->el, EL_SIGNAL, 0);
    lib.el_set(e->el, EL_HIST, lib.history, e->history);
    lib.el_set(e->el, EL_GETCFN, read_key);
    bind_keys(e->el);
    *ret = e;
    return NULL;
}

void sc_editor_free(struct sc_editor *e) {
    if (!e) return;
    if (e->history) lib.history_end(e->history);
    if (e->el) lib.el_end(e->el);
    free(e);
}

const char *sc_editor_line(struct sc_editor *e, const char *text) {
    int n;
    e->prompt = text;
    drain(sc_interrupt_fd()); /* what came while a statement ran */
    return lib.el_gets(e->el, &n);
}

/* ---- history ---- */

static struct sc_error *no_history(const char *path) { return SC_ERR(IO, {"action", "save the history to"}, {"path", path}, {"reason", strerror(errno)}); }

struct sc_error *sc_editor_history(struct sc_editor *e, const char *path) {
    HistEvent ev;
    char dir[sizeof e->path];
    if (snprintf(dir, sizeof dir, "%s", path) >= (int)sizeof dir) return errno = ENAMETOOLONG, no_history(path);
    for (char *p = dir + 1; (p = strchr(p, '/')); *p++ = '/') {
        *p = 0;
        if (mkdir(dir, 0700) && errno != EEXIST) return no_history(path);
    }
    int fd = open(path, O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0600);
    if (fd < 0) return no_history(path);
    close(fd);
    memcpy(e->path, dir, sizeof dir);
    if (lib.history(e->history, &ev, H_LOAD, path) > 2 * HISTORY_MAX) lib.history(e->history, &ev, H_SAVE, path);
    return NULL;
}

/* One write, so that lines of several sessions do not mix. The form is libedit's own: octal escapes, as vis(3) makes them. */
static void append(const char *path, struct sc_str text) {
    struct sc_buf line = {0};
    struct stat st;
    int fd = open(path, O_WRONLY | O_APPEND | O_CLOEXEC);
    if (fd >= 0 && fstat(fd, &st) == 0 && !st.st_size) sc_put_fmt(&line, "_HiStOrY_V2_\n");
    for (size_t i = 0; i < text.n; i++) {
        unsigned char c = (unsigned char)text.p[i];
        if (c <= ' ' || c == 0x7f || c == '\\') sc_put_fmt(&line, "\\%03o", c);
        else sc_put_u8(&line, c);
    }
    sc_put_u8(&line, '\n');
    if (fd >= 0 && !line.failed && write(fd, line.p, line.n) < 0) errno = 0; /* the session has it still */
    if (fd >= 0) close(fd);
    sc_buf_free(&line);
}

void sc_editor_remember(struct sc_editor *e, struct sc_str text) {
    HistEvent ev;
    if (lib.history(e->history, &ev, H_FIRST) >= 0 && sc_str_eqc(text, ev.str)) return; /* the same again */
    char *copy = strndup(text.p, text.n);
    if (copy) lib.history(e->history, &ev, H_ENTER, copy);
    if (*e->path) append(e->path, text);
    free(copy);
}
