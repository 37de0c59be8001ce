/* sparkc diff: compares two tables. */
#include "cmd/diff/diff.h"

#include <errno.h>
#include <math.h>

#include "base/compat/spark_version.h"
#include "base/vec.h"
#include "cmd/api/application.h"
#include "cmd/api/statements.h"
#include "cmd/api/trial.h"
#include "cmd/cmd.h"
#include "cmd/diff/trial.h"
#include "cmd/interrupt.h"
#include "net/store/trial/trial.h"
#include "roles/common/conf/packages.h"
#include "roles/common/conf/storage.h"
#include "roles/driver/dispatch/dispatch.h"

enum { SAME, DIFFERENT, TROUBLE }; /* the exit statuses of diff(1) */

#define AVRO_PACKAGE "org.apache.spark:spark-avro_2.13:" SC_SPARK_VERSION
#define BOTH 2 /* after the indexes of the sides */

struct flags {
    struct sc_app_flags app;
    const char *formats[3], *where, *relative, *absolute, *examples, *ignore_types, *array_order, *exact, *json, *trial;
    struct sc_opt_list keys, ignored, reader_options[3];
    struct sc_loss_warner *losses;
};

static struct sc_error *invalid(const char *option, const char *reason) {
    return SC_ERR(INVALID_ARGUMENT, {"what", SC_F("Invalid value of %s", option)}, {"reason", reason});
}

/* Copies a name up to a comma outside backticks, in which two stand for one. Returns its end; NULL if one is open. */
static const char *read_name(const char *p, char *to) {
    bool is_quoted = false;
    for (; *p && (is_quoted || *p != ','); p++) {
        if (*p != '`')
            *to++ = *p;
        else if (is_quoted && p[1] == '`')
            *to++ = *p++;
        else
            is_quoted = !is_quoted;
    }
    *to = 0;
    return is_quoted ? NULL : p;
}

static struct sc_error *read_names(struct sc_arena *a, const char *option, const struct sc_opt_list *lists,
                                   const char *const **ret, uint32_t *ret_n) {
    SC_VEC(const char *) names = {0};
    for (uint32_t i = 0; i < lists->n; i++) {
        const char *p = lists->v[i];
        char *name = sc_arena_alloc(a, strlen(p) + 1);
        SC_TRY_ALLOC(name);
        do {
            p = read_name(p + strspn(p, " "), name);
            if (!p)
                return invalid(option, "a backtick is not closed");
            SC_TRY_ALLOC(sc_vec_push(a, &names, name));
            name += strlen(name) + 1;
        } while (*p++);
    }
    *ret = names.v;
    *ret_n = (uint32_t)names.n;
    return NULL;
}

static struct sc_error *read_tolerance(const char *option, const char *text, double limit, double *ret_of_double,
                                       double *ret_of_float) {
    char *end;
    if (!text)
        return NULL;
    const double x = strtod(text, &end);
    if (end == text || *end || isnan(x) || x < 0 || x > limit)
        return invalid(option, SC_F("'%s' is not a number from 0 to %g", text, limit));
    *ret_of_double = *ret_of_float = fabs(x);
    return NULL;
}

static struct sc_error *read_options(struct sc_arena *a, const struct flags *f, struct sc_diff_options *o) {
    *o = SC_DIFF_DEFAULTS;
    o->where = f->where;
    o->losses = f->losses;
    o->ignores_types = f->ignore_types != NULL;
    o->counts_rounding = o->counts_layout = f->exact != NULL;
    o->counts_array_order = f->exact || f->array_order;
    if (f->examples) {
        char *end;
        const unsigned long n = strtoul(f->examples, &end, 10);
        if (end == f->examples || *end || n > SC_DIFF_EXAMPLES_MAX)
            return invalid("--examples",
                           SC_F("'%s' is not an integer from 0 to %u", f->examples, SC_DIFF_EXAMPLES_MAX));
        o->examples = (uint32_t)n;
    }
    SC_TRY(read_tolerance("--tolerance", f->relative, 0.5, &o->of_double.relative, &o->of_float.relative));
    SC_TRY(read_tolerance("--absolute-tolerance", f->absolute, 1e100, &o->of_double.absolute, &o->of_float.absolute));
    o->has_own_tolerance =
        !f->exact && ((f->relative && o->of_double.relative > 0) || (f->absolute && o->of_double.absolute > 0));
    SC_TRY(read_names(a, "--key", &f->keys, &o->keys, &o->n_keys));
    return read_names(a, "--ignore", &f->ignored, &o->ignored, &o->n_ignored);
}

static struct sc_error *read_reader_options(struct sc_arena *a, const struct flags *f, unsigned s,
                                            struct sc_diff_side *ret) {
    const struct sc_opt_list *lists[] = {&f->reader_options[BOTH], &f->reader_options[s]};
    struct sc_diff_reader_option *options = SC_NEW_N(a, struct sc_diff_reader_option, lists[0]->n + lists[1]->n);
    SC_TRY_ALLOC(options);
    ret->options = options;
    for (size_t k = 0; k < SC_COUNTOF(lists); k++) {
        for (uint32_t i = 0; i < lists[k]->n; i++) {
            const char *pair = lists[k]->v[i], *equals = strchr(pair, '=');
            if (!equals || equals == pair)
                return invalid("--option", "it must have the form NAME=VALUE");
            const char *key = sc_arena_strndup(a, pair, (size_t)(equals - pair));
            SC_TRY_ALLOC(key);
            options[ret->n_options++] = (struct sc_diff_reader_option){key, equals + 1};
        }
    }
    return NULL;
}

static struct sc_error *write_out(const struct sc_buf *text) {
    if (text->failed)
        return sc_error_no_memory();
    if (fwrite(text->p, 1, text->n, stdout) == text->n && !fflush(stdout))
        return NULL;
    const int reason = errno;
    if (reason == EPIPE)
        sc_interrupt_pipe();
    return SC_ERR(IO, {"action", "write to"}, {"path", "standard output"}, {"reason", strerror(reason)});
}

static struct sc_error *print(const struct sc_diff_result *r, bool as_json) {
    struct sc_buf text = {0};
    if (as_json) {
        sc_diff_put_json(&text, NULL, r);
        sc_put_u8(&text, '\n');
    } else {
        sc_diff_put_text(&text, r);
    }
    struct sc_error *e = write_out(&text);
    sc_buf_free(&text);
    return e;
}

/* Sessions refuse Avro without its package only because Spark does. */
static struct sc_error *enable_avro(struct sc_conf *conf) {
    const char *given = sc_conf_str(conf, SC_K_JARS_PACKAGES);
    if (sc_conf_has_package(conf, "spark-avro"))
        return NULL;
    const char *all = given && *given ? sc_arena_printf(&conf->mem, "%s," AVRO_PACKAGE, given) : AVRO_PACKAGE;
    SC_TRY_ALLOC(all);
    return sc_conf_set(conf, SC_STR("spark.jars.packages"), sc_str_c(all), "sparkc diff");
}

/* For tables and queries, which take no options from the comparison. A job's own settings may say otherwise. */
static struct sc_error *read_all_files(struct sc_conf *conf) {
    static const char *const settings[][2] = {{"spark.sql.parquet.mergeSchema", "true"},
                                              {"spark.sql.orc.mergeSchema", "true"},
                                              {"spark.sql.files.ignoreCorruptFiles", "false"},
                                              {"spark.sql.files.ignoreMissingFiles", "false"}};
    for (size_t i = 0; i < SC_COUNTOF(settings); i++)
        SC_TRY(sc_conf_set(conf, sc_str_c(settings[i][0]), sc_str_c(settings[i][1]), "sparkc diff"));
    return NULL;
}

static struct sc_error *start(struct sc_client *c, const struct flags *f) {
    struct sc_session_env env;
    SC_TRY(sc_app_flags_conf(&f->app, &c->conf));
    SC_TRY(enable_avro(&c->conf));
    SC_TRY(read_all_files(&c->conf));
    SC_TRY(sc_client_progress(c));
    sc_interrupt_begin();
    c->prefers_metastore = true;
    SC_TRY(sc_client_start_engine(c, "sparkc diff", &env));
    env.warner = sc_losses_init(f->losses, env.warner);
    return sc_session_new(&env, &c->session);
}

static struct sc_error *run(struct sc_client *c, struct sc_arena *a, const struct flags *f, char **arguments,
                            bool *ret_differs) {
    struct sc_diff_options options;
    struct sc_diff_side sides[2];
    struct sc_diff_result result;
    SC_TRY(read_options(a, f, &options));
    for (unsigned s = 0; s < 2; s++) {
        SC_TRY(sc_diff_side_parse(a, arguments[s], f->formats[s] ? f->formats[s] : f->formats[BOTH], &sides[s]));
        SC_TRY(read_reader_options(a, f, s, &sides[s]));
    }
    SC_TRY(start(c, f));
    sc_progress_begin(c->progress);
    struct sc_error *e = sc_diff_run(c->session, a, sides, &options, sc_interrupt_token(), &result);
    sc_progress_end(c->progress);
    SC_TRY(e);
    *ret_differs = result.differs;
    return print(&result, f->json != NULL);
}

static struct sc_error *open_trial(struct sc_client *c, struct sc_arena *a, const char *directory,
                                   const struct sc_storage **ret) {
    struct sc_setting trial = {SC_STR(SC_TRIAL_SETTING), sc_str_c(directory)};
    if (sc_trial_directory(sc_engine_storage(c->engine)))
        return invalid("--trial", "the command is in a trial itself; unset " SC_TRIAL_VARIABLE " or its setting");
    SC_TRY(sc_trial_qualify(a, &trial.value));
    SC_TRY(sc_storage_with_conf(a, sc_engine_storage(c->engine), &c->conf, sc_interrupt_token(), ret));
    SC_TRY((*ret)->remote->bind((*ret)->self, a, &trial, 1, sc_interrupt_token(), ret));
    return sc_trial_open(*ret, true);
}

static struct sc_error *run_trial(struct sc_client *c, struct sc_arena *a, const struct flags *f, char **names, int n,
                                  bool *ret_differs, bool *ret_has_failed) {
    struct sc_diff_options options;
    struct sc_diff_side given = {0};
    struct sc_diff_trial how = {.names = names, (uint32_t)n, &options, .as_json = f->json != NULL, write_out};
    if (f->formats[0] || f->formats[1] || f->formats[BOTH] || f->reader_options[0].n || f->reader_options[1].n)
        return invalid("--trial", "it knows the formats, and takes only --option for both sides");
    SC_TRY(read_options(a, f, &options));
    SC_TRY(read_reader_options(a, f, 0, &given));
    struct sc_option *reader_options = SC_NEW_N(a, struct sc_option, given.n_options);
    SC_TRY_ALLOC(how.reader_options = reader_options);
    for (const struct sc_diff_reader_option *o = given.options; how.n_reader_options < given.n_options; o++)
        reader_options[how.n_reader_options++] = (struct sc_option){sc_str_c(o->key), sc_str_c(o->value)};
    SC_TRY(start(c, f));
    SC_TRY(open_trial(c, a, f->trial, &how.trial));
    how.session = c->session;
    how.progress = c->progress;
    how.cancel = sc_interrupt_token();
    return sc_diff_trial(&how, ret_differs, ret_has_failed);
}

int sc_cmd_diff(int argc, char **argv) {
    struct sc_loss_warner losses;
    struct flags f = {.losses = &losses};
    const struct sc_opt own[] = {
        {"--trial", NULL, "DIR", NULL, "compare the targets of this trial with the real ones", &f.trial},
        {"--key", "-k", "COLUMNS", NULL, "pair rows by these columns, separated by commas", NULL, &f.keys},
        {"--ignore", NULL, "COLUMNS", NULL, "do not compare these columns or struct fields", NULL, &f.ignored},
        {"--ignore-types", NULL, NULL, NULL, "accept different types if the values are equal", &f.ignore_types},
        {"--where", NULL, "CONDITION", NULL, "compare only the rows that satisfy this SQL condition", &f.where},
        {"--tolerance", NULL, "NUMBER", NULL,
         "relative deviation that is rounding (default: 1e-10 for double, 1e-6 for float)", &f.relative},
        {"--absolute-tolerance", NULL, "NUMBER", NULL, "absolute deviation that is rounding (default: 1e-12)",
         &f.absolute},
        {"--array-order", NULL, NULL, NULL, "count the order in arrays as a difference", &f.array_order},
        {"--exact", NULL, NULL, NULL, "also count rounding, and the order and case of columns", &f.exact},
        {"--examples", NULL, "N", NULL, "examples of each kind of difference (default: 3)", &f.examples},
        {"--json", NULL, NULL, NULL, "print the result as one JSON document", &f.json},
        {"--format", NULL, "NAME", NULL, "format of both paths (default: detected)", &f.formats[BOTH]},
        {"--format-a", NULL, "NAME", NULL, "format of A", &f.formats[0]},
        {"--format-b", NULL, "NAME", NULL, "format of B", &f.formats[1]},
        {"--option", NULL, "NAME=VALUE", NULL, "reader option of both sides; repeatable", NULL,
         &f.reader_options[BOTH]},
        {"--option-a", NULL, "NAME=VALUE", NULL, "reader option of A; repeatable", NULL, &f.reader_options[0]},
        {"--option-b", NULL, "NAME=VALUE", NULL, "reader option of B; repeatable", NULL, &f.reader_options[1]},
        SC_APP_OPTIONS(f.app),
    };
    struct sc_opt opts[SC_COUNTOF(own) + SC_IGNORED_ROWS];
    sc_app_all_options(&f.app, own, SC_COUNTOF(own), opts);
    int n = 0;
    const int status =
        sc_cmd_options(argc, argv, "[OPTIONS] A B | [OPTIONS] --trial DIR [TARGET...]", opts, SC_COUNTOF(opts), &n);
    if (status >= 0)
        return status;
    if (n != 2 && !f.trial)
        return sc_cmd_usage(argv[0], "requires two arguments, each a table, a path or a query in parentheses");
    struct sc_client c = {0};
    struct sc_arena memory = {0};
    bool differs = false, has_failed = false;
    struct sc_error *e = f.trial ? run_trial(&c, &memory, &f, argv + 1, n, &differs, &has_failed)
                                 : run(&c, &memory, &f, argv + 1, &differs);
    has_failed |= e != NULL;
    if (e)
        sc_client_fail(&c, e);
    sc_client_stop(&c, has_failed);
    sc_arena_free(&memory);
    if (has_failed)
        return sc_interrupt_exit(TROUBLE);
    return sc_interrupt_exit(differs ? DIFFERENT : SAME);
}
