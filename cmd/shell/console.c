#include "console.h"

#include <signal.h>
#include <sys/ioctl.h>
#include <unistd.h>

#include "cmd/cmd.h"
#include "editor.h"
#include "cmd/interrupt.h"
#include "cmd/cli/options.h"
#include "roles/common/expr/function.h"

struct console {
    struct sc_client *client;
    const struct sc_print *to;
    struct sc_editor *editor;
    struct sc_buf text; /* typed, and not run yet */
    int status;         /* of the last statement */
    bool quit;
};

static const char help[] =
    "End each statement with a semicolon; it can span several lines. Shell commands:\n"
    "  quit; or exit;   exit the shell (also Ctrl-D)\n"
    "  source FILE;     run the statements in a file\n"
    "  SET key=value;   set a configuration property, or a variable to use as ${key}\n"
    "Ctrl-C cancels the running statement or the current line; Tab completes; Ctrl-R searches the history.\n";

/* ---- completion ---- */

static bool begins(const char *s, struct sc_str word) { return strlen(s) >= word.n && sc_str_ieq((struct sc_str){s, word.n}, word); }

/* As the user began it: his letters, then ours in his case. */
static void add(struct sc_words *w, const char *s, const char *tail, struct sc_str word, bool lower) {
    char *c = begins(s, word) ? sc_arena_printf(&w->mem, SC_STR_FMT "%s%s", SC_STR_ARG(word), s + word.n, tail) : NULL;
    for (char *p = c ? c + word.n : NULL; p && *p; p++) *p = lower ? sc_lower(*p) : sc_upper(*p);
    if (c) (void)sc_vec_push(&w->mem, &w->v, c); /* without memory there is one word less */
}

static void add_tables(struct console *k, struct sc_words *w, struct sc_str word) {
    struct sc_result *r = NULL;
    const struct sc_batch *b = NULL;
    size_t end;
    struct sc_error *e = sc_session_run(k->client->session, SC_STR("SHOW TABLES"), 0, sc_interrupt_token(), &r, &end);
    while (!e && !(e = sc_result_next(r, &b)) && b)
        for (uint32_t i = 0; i < sc_batch_count(b); i++) {
            const struct sc_vec *names = &b->cols[1];
            struct sc_str name = sc_strv_str(&((const struct sc_strv *)sc_vec_values(names))[sc_vec_index(names, sc_batch_row(b, i))]);
            char *copy = sc_arena_strndup(&w->mem, name.p, name.n);
            if (copy && begins(copy, word)) add(w, copy, "", word, true);
        }
    sc_error_free(e); /* then there are none to offer */
    sc_result_free(r);
}

static void complete(void *arg, struct sc_str before, struct sc_str word, struct sc_words *w, bool *ret_files) {
    static const char *const keywords[] = {
#define SC_KW(word, reserved, no_alias) #word,
#include "roles/driver/compiler/parser/keywords.def"
#undef SC_KW
    };
    struct console *k = arg;
    struct sc_str first = sc_str_trim(before);
    *ret_files = !k->text.n && first.n >= 6 && sc_str_ieqc(sc_str_sub(first, 0, 6), "source");
    if (*ret_files || !word.n) return;
    bool lower = word.p[word.n - 1] >= 'a' && word.p[word.n - 1] <= 'z';
    for (size_t i = 0; i < SC_COUNTOF(keywords); i++) add(w, keywords[i], "", word, lower);
    for (unsigned f = 0; f < SC_FN_TOTAL; f++) add(w, sc_fn_info((enum sc_fn)f)->name, "(", word, lower);
    add_tables(k, w, word);
}

/* ---- statements ---- */

static struct sc_error *run_one(struct console *k, struct sc_str text) {
    struct winsize size = {0};
    struct sc_print to = *k->to;
    bool terminal = isatty(fileno(to.rows)) && ioctl(fileno(to.rows), TIOCGWINSZ, &size) == 0;
    const char *no_colour = getenv("NO_COLOR"), *term = getenv("TERM");
    const struct sc_table_style style = {size.ws_col ? size.ws_col : 80, !(no_colour && *no_colour) && term && strcmp(term, "dumb") != 0};
    if (terminal) to.table = &style;
    return sc_statements_run(k->client, NULL, text, sc_interrupt_token(), &to, &k->quit);
}

/* Runs what is whole, until one fails; what is not waits for more lines. */
static void run_whole(struct console *k) {
    struct sc_str text = {(char *)k->text.p, k->text.n};
    size_t at = 0, end;
    struct sc_error *e = NULL;
    for (; !e && !k->quit && !sc_interrupt_signal() && sc_statement_end(text, at, &end); at = end) {
        e = run_one(k, sc_str_sub(text, at, end));
        k->status = e ? sc_client_fail(k->client, e) : 0;
    }
    if (at) sc_editor_remember(k->editor, sc_str_trim(sc_str_sub(text, 0, at)));
    if (e || sc_interrupt_signal() || sc_statements_blank(text, at)) at = k->text.n;
    memmove(k->text.p, k->text.p + at, k->text.n - at);
    k->text.n -= at;
}

/* Words that need no semicolon when they stand alone. */
static bool take_word(struct console *k, struct sc_str line) {
    if (sc_str_ends(line, SC_STR(";"))) line = sc_str_trim(sc_str_sub(line, 0, line.n - 1));
    k->quit = sc_str_ieqc(line, "quit") || sc_str_ieqc(line, "exit") || sc_str_eqc(line, "\\q");
    bool wants_help = sc_str_ieqc(line, "help") || sc_str_eqc(line, "?") || sc_str_eqc(line, "\\?");
    if (wants_help) fputs(help, stderr);
    if (sc_str_starts(line, SC_STR("!"))) {
        k->status = sc_client_fail(k->client, run_one(k, line));
        return true;
    }
    if (k->quit) k->status = 0;
    return k->quit || wants_help;
}

static void take_line(struct console *k, const char *line) {
    struct sc_str s = sc_str_c(line);
    if (!k->text.n && (!sc_str_trim(s).n || take_word(k, sc_str_trim(s)))) return;
    sc_put_bytes(&k->text, s.p, s.n);
    if (!sc_str_ends(s, SC_STR("\n"))) sc_put_u8(&k->text, '\n');
    if (k->text.failed) {
        k->status = sc_client_fail(k->client, sc_error_no_memory());
        sc_buf_free(&k->text);
    } else if (memchr(s.p, ';', s.n)) {
        run_whole(k);
    }
}

static const char *prompt(const struct console *k, char buf[200]) {
    struct sc_arena a = {0};
    struct sc_str catalog, schema = SC_STR("");
    sc_error_free(sc_session_current(k->client->session, &a, &catalog, &schema));
    int n = snprintf(buf, 200, "spark-sql (%.*s)> ", (int)SC_MIN(schema.n, 150), schema.p);
    sc_arena_free(&a);
    if (k->text.n) memset(buf, ' ', (size_t)n - 2);
    return buf;
}

static void greet(const struct console *k) {
    const char *master = sc_conf_str(&k->client->conf, SC_K_MASTER);
    if (k->to->notes) fprintf(k->to->notes, "Spark master: %s, Application Id: %s\nType help for help.\n", master, sc_engine_app_id(k->client->engine));
}

int sc_console_run(struct sc_client *c, const struct sc_print *to) {
    struct console k = {.client = c, .to = to};
    struct sc_arena mem = {0};
    char buf[200];
    const struct sc_editor_options o = {.out = isatty(fileno(to->rows)) ? to->rows : stderr, .complete = complete, .arg = &k};
    struct sc_error *e = sc_editor_new(&o, &k.editor);
    if (e) return sc_client_fail(c, e);
    const char *history = sc_cmd_state_path(&mem, "sql_history");
    e = history ? sc_editor_history(k.editor, history) : sc_error_no_memory();
    if (e) sc_cmd_fail(e); /* it goes on without one */
    greet(&k);
    while (!k.quit) {
        const char *line = sc_editor_line(k.editor, prompt(&k, buf));
        if (line) take_line(&k, line);
        if (!line) fputs(sc_interrupt_signal() ? "^C\n" : "\n", o.out);
        if (!line && sc_interrupt_signal() == SIGINT) k.text.n = 0;
        else if (!line) break;
        sc_interrupt_reset();
        if (sc_interrupt_signal()) break;
    }
    sc_editor_free(k.editor);
    sc_buf_free(&k.text);
    sc_arena_free(&mem);
    return k.status;
}
