/* sparkc sql: the spark-sql command. */
#include <unistd.h>

#include "cmd/api/application.h"
#include "cmd/cmd.h"
#include "roles/common/conf/catalogs.h"
#include "cmd/shell/console.h"
#include "cmd/shell/editor.h"
#include "cmd/interrupt.h"
#include "piped.h"

struct options {
    struct sc_app_flags app;
    const char *query, *file, *silent, *verbose, *database;
    struct sc_opt_list init, defines, hive_conf;
};

static struct sc_error *settings(const struct options *o, struct sc_conf *c) {
    SC_TRY(sc_app_flags_conf(&o->app, c));
    SC_TRY(sc_cmd_conf(c, "--hiveconf", &o->hive_conf));
    return sc_cmd_conf(c, "--define", &o->defines);
}

/* --database and the files of -i, before anything else; only their rows are printed. */
static struct sc_error *prepare(struct sc_client *c, const struct options *o, bool *ret_quit) {
    const struct sc_print quiet = {.rows = stdout};
    struct sc_error *e = NULL;
    if (o->database) {
        struct sc_buf use = {0};
        sc_put_fmt(&use, "USE %s", o->database);
        e = use.failed ? sc_error_no_memory()
                       : sc_statements_run(c, NULL, (struct sc_str){(char *)use.p, use.n}, sc_interrupt_token(), &quiet,
                                           ret_quit);
        sc_buf_free(&use);
    }
    for (uint32_t i = 0; i < o->init.n && !e && !*ret_quit; i++)
        e = sc_statements_run_file(c, o->init.v[i], sc_interrupt_token(), &quiet, ret_quit);
    return e;
}

static bool reads_stdin(const struct options *o) {
    return !o->query && (!o->file || !strcmp(o->file, "-"));
}

/* The rest of --hiveconf is for the session, which starts when the metastore has been chosen. */
static struct sc_error *take_metastore_settings(struct sc_client *c, const struct options *o) {
    for (size_t i = 0; i < o->hive_conf.n; i++) {
        const char *pair = o->hive_conf.v[i], *eq = strchr(pair, '=');
        const struct sc_str key = {pair, eq ? (size_t)(eq - pair) : 0};
        if (eq && sc_is_metastore_key(key))
            SC_TRY(sc_conf_set(&c->conf, key, sc_str_c(eq + 1), "--hiveconf"));
    }
    return NULL;
}

static int run(struct sc_client *c, const struct options *o, struct sc_str text, bool interactive) {
    const struct sc_print to = {.rows = stdout, .notes = o->silent ? NULL : stderr, .echo = o->verbose ? stdout : NULL};
    bool quit = false;
    struct sc_error *e = o->silent ? NULL : sc_client_progress(c);
    sc_interrupt_begin();
    if (interactive)
        sc_editor_locale();
    c->prefers_metastore = true;
    if (!e)
        e = take_metastore_settings(c, o);
    if (!e)
        e = sc_client_start(c, "SparkSQL");
    if (!e)
        e = prepare(c, o, &quit);
    if (!e && !quit && interactive)
        return sc_console_run(c, &to);
    if (!e && !quit && reads_stdin(o))
        e = sc_piped_run(c, &to);
    else if (!e && !quit)
        e = sc_statements_run(c, o->file, text, sc_interrupt_token(), &to, &quit);
    return e ? sc_client_fail(c, e) : 0;
}

int sc_cmd_sql(int argc, char **argv) {
    struct options o = {0};
    const struct sc_opt own[] = {
        {"--execute", "-e", "QUERY", NULL, "run these statements and exit", &o.query},
        {"--file", "-f", "FILE", NULL, "run the statements in a file and exit; - means standard input", &o.file},
        {"--init", "-i", "FILE", NULL, "run an initialization file first; repeatable", NULL, &o.init},
        {"--database", NULL, "NAME", NULL, "initial database (schema)", &o.database},
        {"--define", "-d", "KEY=VALUE", NULL, "define a variable to substitute for ${KEY}; repeatable", NULL,
         &o.defines},
        {"--hivevar", NULL, "KEY=VALUE", NULL, "same as --define", NULL, &o.defines},
        {"--hiveconf", NULL, "KEY=VALUE", NULL, "set a session configuration property", NULL, &o.hive_conf},
        {"--silent", "-S", NULL, NULL, "print only result rows", &o.silent},
        {"--verbose", "-v", NULL, NULL, "print each statement before it runs", &o.verbose},
        SC_TRIAL_OPTION(o.app),
        SC_APP_OPTIONS(o.app),
    };
    struct sc_opt opts[SC_COUNTOF(own) + SC_IGNORED_ROWS];
    sc_app_all_options(&o.app, own, SC_COUNTOF(own), opts);
    struct sc_client c = {0};
    struct sc_buf text = {0};
    int n, status = sc_cmd_options(argc, argv, "[OPTIONS]", opts, SC_COUNTOF(opts), &n);
    if (status >= 0)
        return status;
    if (n)
        return sc_cmd_usage(argv[0], "unexpected argument '%s'", argv[1]);
    if (o.query && o.file)
        return sc_cmd_usage(argv[0], "-e and -f cannot be used together");
    bool interactive = !o.query && !o.file && isatty(STDIN_FILENO);
    struct sc_error *e = o.query || reads_stdin(&o) ? NULL : sc_cmd_read(o.file, (size_t)256 << 20, &text);
    if (!e)
        e = settings(&o, &c.conf);
    status = e ? sc_cmd_fail(e)
               : run(&c, &o, o.query ? sc_str_c(o.query) : (struct sc_str){(char *)text.p, text.n}, interactive);
    sc_client_stop(&c, status != 0);
    sc_buf_free(&text);
    return sc_interrupt_exit(status);
}
