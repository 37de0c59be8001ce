#include "statements.h"

#include <signal.h>
#include <unistd.h>

#include "cmd/cmd.h"
#include "cmd/interrupt.h"
#include "cmd/jvm/connectors.h"
#include "cmd/cli/options.h"
#include "cmd/jvm/packages.h"
#include "net/loop/loop.h"
#include "roles/common/conf/ignored.h"
#include "roles/common/conf/security/protections.h"
#include "roles/common/conf/spark3.h"
#include "roles/common/value/datetime/zone.h"
#include "roles/common/formats/format.h"
#include "hadoop.h"
#include "metastore.h"
#include "rows.h"
#include "trial.h"
#include "roles/common/conf/storage.h"
#include "roles/common/storage/path.h"
#include "roles/common/storage/table_formats.h"
#include "roles/driver/catalog/transient.h"
#include "roles/driver/cluster/local_cluster.h"
#include "roles/driver/dispatch/dispatch.h"
#include "roles/driver/session/access/grants.h"
#include "roles/driver/tables/warehouse/warehouse.h"

/* Tables that outlive the application: in a metastore, or else in the warehouse. */
static struct sc_error *open_catalog(struct sc_client *c) {
    const struct sc_storage *storage;
    const char *kind = sc_conf_str(&c->conf, SC_K_CATALOG_IMPLEMENTATION);
    bool has_metastore;
    if (strcmp(kind, "hive") != 0)
        return NULL;
    SC_TRY(sc_metastore_attach(c->catalog, &c->conf, &has_metastore));
    if (has_metastore)
        return NULL;
    const char *directory = sc_arena_printf(&c->conf.mem, "%s/" SC_CATALOG_DIRECTORY, sc_conf_str(&c->conf, SC_K_WAREHOUSE_DIR));
    SC_TRY_ALLOC(directory);
    SC_TRY(sc_storage_with_conf(&c->conf.mem, sc_engine_storage(c->engine), &c->conf, NULL, &storage));
    if (sc_warehouse_is_beside_derby())
        sc_warn(sc_warnings_sink(c->warnings),
                "Spark's Derby metastore, metastore_db, is not read: this application's catalog is %s. Register each of "
                "Spark's tables there once, with CREATE TABLE … USING … LOCATION.", directory);
    SC_TRY(sc_catalog_open(c->catalog, storage, sc_str_c(directory)));
    return sc_catalog_note_transient(c->catalog, getenv(SC_DRIVER_DIRECTORY_VARIABLE));
}

static struct sc_error *open_grants(struct sc_client *c) {
    const char *given = sc_conf_str(&c->conf, SC_K_GRANTS_FILE);
    struct sc_str path = sc_str_c(given);
    if (!path.n) SC_TRY_ALLOC((path = sc_path_join(&c->conf.mem, sc_str_c(sc_conf_str(&c->conf, SC_K_WAREHOUSE_DIR)), SC_STR("_grants.json"))).p);
    if (!sc_path_is_absolute(path)) SC_TRY_ALLOC((path = sc_path_join(&c->conf.mem, SC_STR("."), path)).p);
    SC_TRY(sc_path_normalize(&c->conf.mem, &path));
    const bool is_local = !strstr(path.p, "://");
    if (!is_local && given && *given)
        return SC_ERR(CONFIG_INVALID, {"confValue", given}, {"confName", sc_conf_info(SC_K_GRANTS_FILE)->key}, {"source", "configuration"}, {"reason", "expected a local file"});
    return sc_grants_file_new(is_local ? path.p : NULL, &c->grants);
}

/* The text is borrowed, since it is empty until a cluster has accepted the application. */
static struct sc_error *publish_app_id(struct sc_client *c) {
    void *id = (void *)(uintptr_t)sc_engine_app_id(c->engine);
    c->running.below = &c->conf;
    if (sc_conf_explicit(&c->conf, "spark.app.id"))
        return NULL;
    return sc_map_put(&c->running.mem, &c->running.values, SC_STR("spark.app.id"), id) ? NULL : sc_error_no_memory();
}

struct sc_error *sc_client_start_engine(struct sc_client *c, const char *default_name, struct sc_session_env *ret) {
    const char *name = sc_conf_str(&c->conf, SC_K_APP_NAME), *user = getenv("USER");
    SC_TRY(sc_warnings_new(c->keeps_warnings ? NULL : stderr, &c->warnings));
    SC_TRY(sc_conf_apply_spark_version(&c->conf));
    SC_TRY(sc_protections_check_conf(SC_PROTECTS_APPLICATION, &c->conf));
    sc_conf_warn_all_ignored(sc_warnings_sink(c->warnings), &c->conf);
    if (!c->prefers_metastore)
        sc_metastore_warn_unused(sc_warnings_sink(c->warnings), &c->conf);
    SC_TRY(sc_hadoop_configure(&c->conf, c->prefers_metastore));
    SC_TRY(sc_local_cluster_configure(&c->conf));
    SC_TRY(sc_trial_configure(&c->conf));
    const struct sc_engine_options options = {name ? name : default_name, &c->bus, sc_warnings_sink(c->warnings),
                                              sc_interrupt_token(), c->uses_python, c->is_shared};
    SC_TRY(sc_engine_start(&c->conf, &options, &c->engine));
    SC_TRY(publish_app_id(c));
    SC_TRY(sc_catalog_new(&c->catalog));
    SC_TRY(open_catalog(c));
    SC_TRY(open_grants(c));
    SC_TRY(sc_footer_cache_new(4096, &c->files));
    SC_TRY(sc_packages_new(&c->conf, &c->packages));
    *ret = (struct sc_session_env){.catalog = c->catalog,
                                   .runner = sc_engine_runner(c->engine),
                                   .storage = sc_engine_storage(c->engine),
                                   .files = c->files,
                                   .packages = c->packages,
                                   .clock = sc_system_clock(),
                                   .conf = &c->running,
                                   .user = sc_str_c(user ? user : "root"),
                                   .grants = c->grants,
                                   .warner = sc_warnings_sink(c->warnings),
                                   .memory = sc_engine_memory(c->engine)};
    SC_TRY(sc_connectors_new(c->engine, ret));
    c->connectors = ret->connectors;
    return NULL;
}

struct sc_error *sc_client_start(struct sc_client *c, const char *default_name) {
    struct sc_session_env env;
    SC_TRY(sc_client_start_engine(c, default_name, &env));
    return sc_session_new(&env, &c->session);
}

void sc_client_stop(struct sc_client *c, bool failed) {
    sc_session_free(c->session);
    sc_connectors_free(c->connectors);
    if (c->engine)
        sc_trial_print_targets(sc_engine_storage(c->engine));
    sc_file_cache_free(c->files);
    sc_packages_free(c->packages);
    sc_grants_file_free(c->grants);
    sc_catalog_free(c->catalog);
    sc_engine_stop(c->engine, failed);
    sc_progress_free(c->progress);
    sc_warnings_free(c->warnings);
    sc_conf_free(&c->running);
    sc_conf_free(&c->conf);
    *c = (struct sc_client){0};
}

int sc_client_fail(struct sc_client *c, struct sc_error *e) {
    if (sc_interrupt_signal() == SIGPIPE) { /* nobody reads on: that is no failure to speak of */
        sc_error_free(e);
        return 1;
    }
    sc_cmd_fail(e);
    if (*c->failed_at)
        fprintf(stderr, "  in %s\n", c->failed_at);
    return 1;
}

struct sc_error *sc_client_progress(struct sc_client *c) {
    uint32_t failures;
    const char *master = sc_conf_str(&c->conf, SC_K_MASTER);
    const bool is_standalone =
        sc_str_starts(sc_str_c(master), SC_STR("spark://")); /* its master reports what is lacking */
    bool useful = isatty(STDERR_FILENO) || (!is_standalone && !sc_engine_local_slots(master, &failures));
    return useful && sc_conf_bool(&c->conf, SC_K_SHOW_PROGRESS) ? sc_progress_new(&c->bus, stderr, &c->progress) : NULL;
}

/* ---- rows ---- */

static struct sc_error *print_rows(struct sc_client *c, struct sc_result *r, const struct sc_print *to) {
    struct sc_arena arena = {0};
    const struct sc_zone *zone = NULL;
    struct sc_error *e =
        sc_zone_load(&arena, sc_str_c(sc_conf_str(sc_session_conf(c->session), SC_K_TIME_ZONE)), &zone);
    if (!e)
        e = to->table ? sc_table_print(r, zone, to->table, to->rows)
                      : sc_rows_print(r, sc_session_conf(c->session), zone, to->rows);
    sc_arena_free(&arena);
    return e;
}

static struct sc_error *print_schema(const struct sc_schema *s, FILE *to) {
    struct sc_arena a = {0};
    bool ok = true;
    fputs("struct<", to);
    for (uint32_t i = 0; i < s->n && ok; i++) {
        const char *type = sc_type_name(&a, s->fields[i].type);
        ok = type != NULL;
        fprintf(to, "%s" SC_STR_FMT ":%s", i ? "," : "", SC_STR_ARG(s->fields[i].name), ok ? type : "");
    }
    fputs(">", to);
    sc_arena_free(&a);
    return ok ? NULL : sc_error_no_memory();
}

struct sc_error *sc_statement_run(struct sc_client *c, struct sc_str text, size_t from, const struct sc_cancel *cancel,
                                  const struct sc_print *to, size_t *ret_end) {
    struct sc_result *r = NULL;
    sc_progress_begin(c->progress);
    struct sc_error *e = sc_session_run(c->session, text, from, cancel, &r, ret_end);
    sc_progress_end(c->progress);
    SC_TRY(e);
    if (to->schema)
        e = print_schema(sc_result_schema(r), to->schema);
    if (!e)
        e = print_rows(c, r, to);
    if (!e && to->notes) {
        double s = (double)sc_result_elapsed_ms(r) / 1000;
        fprintf(to->notes, "Time taken: %.3f seconds", s);
        if (sc_result_rows(r))
            fprintf(to->notes, ", Fetched %" PRIu64 " row(s)", sc_result_rows(r));
        fputc('\n', to->notes);
    }
    sc_result_free(r);
    return e;
}

/* ---- texts of many statements ---- */

#define FILE_BYTES_MAX ((size_t)256 << 20)
#define SOURCE_DEPTH_MAX 16u

struct script {
    struct sc_client *client;
    const char *file;
    const struct sc_cancel *cancel;
    const struct sc_print *to;
    uint32_t depth; /* of source */
    bool quit;
};

static struct sc_error *run_script(struct script *s, struct sc_str text);

static struct sc_error *run_file(struct script *s) {
    struct sc_buf text = {0};
    struct sc_error *e = sc_cmd_read(s->file, FILE_BYTES_MAX, &text);
    if (!e)
        e = run_script(s, (struct sc_str){(char *)text.p, text.n});
    sc_buf_free(&text);
    return e;
}

static struct sc_error *source(struct script *s, struct sc_str name) {
    char path[4096];
    struct script inner = *s;
    if (!name.n)
        return SC_ERR(INVALID_ARGUMENT, {"what", "source"}, {"reason", "a file name is required"});
    if (name.n >= sizeof path)
        return SC_ERR(INVALID_ARGUMENT, {"what", "source"}, {"reason", "the file name is too long"});
    if (++inner.depth > SOURCE_DEPTH_MAX)
        return SC_ERR(INVALID_ARGUMENT, {"what", "source"},
                      {"reason", SC_F("files are nested more than %u levels deep", SOURCE_DEPTH_MAX)});
    memcpy(path, name.p, name.n);
    path[name.n] = 0;
    inner.file = path;
    struct sc_error *e = run_file(&inner);
    s->quit = inner.quit;
    return e;
}

/* Behind blanks and lines of comments. */
static size_t skip(struct sc_str text, size_t at) {
    for (;;) {
        while (at < text.n && (unsigned char)text.p[at] <= ' ')
            at++;
        struct sc_str rest = sc_str_sub(text, at, text.n);
        if (sc_str_starts(rest, SC_STR("\xef\xbb\xbf"))) { /* the byte-order mark of a concatenated file */
            at += 3;
            continue;
        }
        if (!sc_str_starts(rest, SC_STR("--")))
            return at;
        while (at < text.n && text.p[at] != '\n' && text.p[at] != '\r')
            at += sc_str_starts(sc_str_sub(text, at, text.n), SC_STR("\\\n")) ? 2 : 1; /* as the lexer */
    }
}

size_t sc_count_lines(struct sc_str text) {
    size_t n = 0;
    for (size_t i = 0; i < text.n; i++)
        n += text.p[i] == '\r' || (text.p[i] == '\n' && (!i || text.p[i - 1] != '\r'));
    return n;
}

bool sc_statements_blank(struct sc_str text, size_t from) {
    return skip(text, from) == text.n;
}

/* quit, exit, source FILE and !COMMAND are the client's own; *ret_own: it was one of them. */
static struct sc_error *own_command(struct script *s, struct sc_str text, size_t from, size_t *ret_end, bool *ret_own) {
    static const char *const words[] = {"quit", "exit", "source"};
    size_t at = skip(text, from), word = at, w = 0;
    while (word < text.n && sc_lower(text.p[word]) >= 'a' && sc_lower(text.p[word]) <= 'z')
        word++;
    while (w < SC_COUNTOF(words) && !sc_str_ieqc(sc_str_sub(text, at, word), words[w]))
        w++;
    bool shell = at < text.n && text.p[at] == '!';
    *ret_own = false;
    if (!shell && w == SC_COUNTOF(words))
        return NULL;
    sc_statement_end(text, at, ret_end);
    struct sc_str rest = sc_str_sub(text, word, *ret_end);
    if (sc_str_ends(rest, SC_STR(";")))
        rest.n--;
    rest = sc_str_trim(rest);
    *ret_own = shell || w == 2 || !rest.n;
    if (shell)
        return SC_ERR(INVALID_ARGUMENT, {"what", "!"},
                      {"reason", "shell commands are not supported; run the command in another terminal"});
    if (w == 2)
        return source(s, rest);
    s->quit = *ret_own;
    return NULL;
}

static void note_place(struct script *s, struct sc_str text, size_t at) {
    size_t line = 1 + (s->depth ? 0 : s->client->lines_before) + sc_count_lines(sc_str_sub(text, 0, skip(text, at)));
    snprintf(s->client->failed_at, sizeof s->client->failed_at, "%.480s, line %zu", s->file, line);
}

static void echo(struct sc_str text, size_t from, FILE *to) {
    size_t end, at = skip(text, from);
    sc_statement_end(text, at, &end);
    struct sc_str own = sc_str_trim(sc_str_sub(text, at, end));
    if (sc_str_ends(own, SC_STR(";")))
        own.n--;
    if (own.n)
        fprintf(to, SC_STR_FMT "\n", SC_STR_ARG(own));
}

static struct sc_error *run_script(struct script *s, struct sc_str text) {
    for (size_t at = 0, end; at < text.n && !s->quit; at = end) {
        bool own;
        end = text.n;
        struct sc_error *e = own_command(s, text, at, &end, &own);
        if (!own && s->to->echo)
            echo(text, at, s->to->echo);
        if (!e && !own)
            e = sc_statement_run(s->client, text, at, s->cancel, s->to, &end);
        if (e && e->cls == SC_E_PARSE_EMPTY) { /* blanks and comments behind the last semicolon */
            sc_error_free(e);
            continue;
        }
        if (e && s->file && !*s->client->failed_at)
            note_place(s, text, at);
        if (e)
            return e;
    }
    return NULL;
}

struct sc_error *sc_statements_run(struct sc_client *c, const char *file, struct sc_str text,
                                   const struct sc_cancel *cancel, const struct sc_print *to, bool *ret_quit) {
    struct script s = {.client = c, .file = file, .cancel = cancel, .to = to};
    *c->failed_at = 0;
    struct sc_error *e = run_script(&s, text);
    *ret_quit = s.quit;
    return e;
}

struct sc_error *sc_statements_run_file(struct sc_client *c, const char *file, const struct sc_cancel *cancel,
                                        const struct sc_print *to, bool *ret_quit) {
    struct script s = {.client = c, .file = file, .cancel = cancel, .to = to};
    *c->failed_at = 0;
    struct sc_error *e = run_file(&s);
    *ret_quit = s.quit;
    return e;
}
