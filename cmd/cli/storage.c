/* sparkc storage: remote files for the Python side of RDDs, of an application's files and of Hadoop's FileSystem, over
 * standard input and output (sparkc_shared/storage.py). It also commits the files of an RDD, local ones too; a write
 * that has not been committed when the input ends, or a message without strings arrives, is aborted.
 *
 * A message is a count and that many strings, each after its length; all are 32 bits, little-endian. A request begins
 * with an operation's name. A response begins with an error's name and message, or with two empty strings. */
#include <signal.h>
#include <unistd.h>

#include "cmd/api/hadoop.h"
#include "cmd/api/trial.h"
#include "cmd/api/warnings.h"
#include "cmd/cmd.h"
#include "cmd/jvm/ivy.h"
#include "net/store/store.h"
#include "net/store/trial/trial.h"
#include "roles/common/conf/coordinates.h"
#include "roles/common/conf/storage.h"
#include "roles/common/storage/glob.h"
#include "roles/common/storage/storage.h"
#include "roles/common/storage/table_formats.h"
#include "roles/driver/commit/parts.h"
#include "roles/driver/trial/targets.h"

#define WORDS_MAX 65536u
#define WORD_BYTES_MAX ((uint32_t)64 << 20)

struct server {
    struct sc_arena mem, request;
    struct sc_conf conf;
    struct sc_stores *stores;
    const struct sc_storage *storage;
    struct sc_sink *sink;
    bool is_upload;
    struct sc_part_files *parts;
    struct sc_str output; /* their directory */
    struct sc_warnings *warnings;
    struct sc_str *words;
    uint32_t n_words;
    struct sc_buf results;
    uint32_t n_results;
};

static void give(struct server *x, struct sc_str word) {
    sc_put_u32(&x->results, (uint32_t)word.n);
    sc_put_bytes(&x->results, word.p, word.n);
    x->n_results++;
}

static uint64_t number(const struct server *x, uint32_t i) {
    return strtoull(x->words[i].p, NULL, 10);
}

static void give_file(struct server *x, const struct sc_file_info *f) {
    give(x, f->path);
    give(x, sc_str_c(SC_F("%" PRIu64 " %" PRId64 " %" PRIu64, f->size, f->mtime_us, f->version)));
}

/* Under a trial, adds a change that has succeeded to its targets. `format` may be NULL. Returns e otherwise. */
static struct sc_error *note(const struct server *x, struct sc_error *e, enum sc_change_operation operation,
                             struct sc_str path, const char *format) {
    if (e || !sc_trial_directory(x->storage))
        return e;
    const char *location = sc_str_starts(path, SC_STR("file:")) ? strchr(path.p, '/') : path.p;
    const struct sc_object_change change = {
        {SC_OBJECT_PATH, NULL, format, location}, operation, .rows = -1, .inserted_rows = -1};
    SC_TRY(format ? sc_trial_freeze(x->storage, path) : NULL);
    return sc_trial_note_change(x->storage, &change, NULL, NULL);
}

/* ---- operations ---- */

/* Keys and values. */
static struct sc_error *configure(struct server *x) {
    const char *directory = getenv("TMPDIR");
    if (x->stores)
        return SC_ERR(PROTOCOL, {"peer", "Python"}, {"reason", "it has sent settings twice"});
    for (uint32_t i = 0; i + 1 < x->n_words; i += 2)
        SC_TRY(sc_conf_set(&x->conf, x->words[i], x->words[i + 1], "the application"));
    SC_TRY(sc_hadoop_configure(&x->conf, false));
    SC_TRY(sc_stores_new(&(struct sc_stores_options){sc_storage_local(), directory ? directory : "/tmp"}, &x->stores));
    SC_TRY(sc_trial_configure(&x->conf));
    SC_TRY(sc_trial_storage(&x->mem, sc_stores_root(x->stores), &x->conf, &x->storage));
    SC_TRY(sc_storage_with_conf(&x->mem, x->storage, &x->conf, NULL, &x->storage));
    return sc_trial_directory(x->storage) && sc_conf_str(&x->conf, SC_K_TRIAL_DIR) ? sc_trial_open(x->storage, false)
                                                                                   : NULL;
}

/* Downloads those of the settings that are not built in, and returns the paths of their JARs. */
static struct sc_error *packages(struct server *x) {
    const char *wanted = sc_coordinates_to_download(&x->request, sc_conf_str(&x->conf, SC_K_JARS_PACKAGES), false);
    const char *jars = "";
    SC_TRY_ALLOC(wanted);
    if (*wanted)
        SC_TRY(sc_ivy_resolve(&x->request, &x->conf, wanted, NULL, &jars));
    for (const char *end; (end = strchr(jars, '\n')); jars = end + 1)
        give(x, (struct sc_str){jars, (size_t)(end - jars)});
    return NULL;
}

static struct sc_error *delegate(struct server *x) {
    struct sc_setting *settings;
    size_t n;
    SC_TRY(x->storage->remote->settings(x->storage->self, &x->request, true, &settings, &n));
    for (size_t i = 0; i < n; i++) {
        give(x, settings[i].key);
        give(x, settings[i].value);
    }
    return NULL;
}

/* Gives the path and its enum sc_storage_kind. */
static struct sc_error *locate(struct server *x) {
    SC_TRY(x->storage->remote->qualify(x->storage->self, &x->request, &x->words[0]));
    give(x, x->words[0]);
    give(x, sc_str_c(SC_F("%d", sc_storage_kind(x->storage, x->words[0]))));
    return NULL;
}

static struct sc_error *expand(struct server *x) {
    struct sc_file_info *files;
    size_t n;
    SC_TRY(sc_storage_expand(&x->request, x->storage, x->words[0], &files, &n));
    for (size_t i = 0; i < n; i++)
        give_file(x, &files[i]);
    return NULL;
}

static struct sc_error *list(struct server *x) {
    struct sc_file_info *entries;
    size_t n;
    SC_TRY(x->storage->list(x->storage->self, &x->request, x->words[0], &entries, &n));
    for (size_t i = 0; i < n; i++)
        give_file(x, &entries[i]);
    return NULL;
}

/* Path, size, time, version, offset, length. */
static struct sc_error *read_range(struct server *x) {
    const struct sc_storage *s = x->storage;
    const struct sc_file_info file = {x->words[0], number(x, 1), (int64_t)number(x, 2), .version = number(x, 3)};
    size_t n = (size_t)SC_MIN(number(x, 5), (uint64_t)WORD_BYTES_MAX);
    char *bytes = sc_arena_alloc(&x->request, n);
    struct sc_file *f;
    SC_TRY_ALLOC(bytes);
    SC_TRY(s->remote->open_listed(s->self, &file, &f));
    struct sc_error *e = s->read(s->self, f, number(x, 4), bytes, n, NULL);
    s->close(s->self, f);
    give(x, (struct sc_str){bytes, e ? 0 : n});
    return e;
}

/* A path and, for an upload that is completed later, its staged name. */
static struct sc_error *create(struct server *x) {
    const struct sc_storage *s = x->storage;
    s->abort(s->self, x->sink);
    x->sink = NULL;
    x->is_upload = x->words[1].n > 0;
    return s->remote->create_upload(s->self, x->words[0], x->words[1], &x->sink);
}

static struct sc_error *require_sink(const struct server *x) {
    return x->sink ? NULL : SC_ERR(PROTOCOL, {"peer", "Python"}, {"reason", "it has created no file"});
}

static struct sc_error *write_bytes(struct server *x) {
    SC_TRY(require_sink(x));
    return x->storage->write(x->storage->self, x->sink, x->words[0].p, x->words[0].n);
}

/* Gives the token of an upload. */
static struct sc_error *finish(struct server *x) {
    const struct sc_storage *s = x->storage;
    struct sc_sink *sink = x->sink;
    struct sc_str token = SC_STR("");
    SC_TRY(require_sink(x));
    x->sink = NULL;
    SC_TRY(x->is_upload ? s->remote->finish_upload(s->self, sink, &x->request, &token)
                        : s->commit(s->self, sink, SC_DURABLE));
    give(x, token);
    return NULL;
}

/* A directory to be written. Apart from `begin`, since a local one is created before that. */
static struct sc_error *check(struct server *x) {
    return sc_table_formats_check_write(&x->request, x->storage ? x->storage : sc_storage_local(), x->words[0]);
}

/* A new directory and, if it is set, the timeout of locks. Gives the staging directory. */
static struct sc_error *begin(struct server *x) {
    struct sc_str staging;
    if (x->warnings)
        return SC_ERR(PROTOCOL, {"peer", "Python"}, {"reason", "it has begun a second write"});
    if (x->n_words > 1)
        SC_TRY(sc_conf_set(&x->conf, sc_str_c(sc_conf_info(SC_K_LOCK_TIMEOUT)->key), x->words[1], "the application"));
    if (!x->storage && sc_str_c(getenv(SC_TRIAL_VARIABLE)).n)
        return SC_ERR(PROTOCOL, {"peer", "Python"}, {"reason", "it has begun a write of a trial without settings"});
    SC_TRY(sc_warnings_new(stderr, &x->warnings));
    const struct sc_locker locker = {x->storage ? x->storage : sc_storage_local(), NULL, sc_warnings_sink(x->warnings),
                                     sc_conf_int(&x->conf, SC_K_LOCK_TIMEOUT)};
    SC_TRY(sc_part_files_begin(&x->mem, &locker, x->words[0], &x->parts, &staging));
    SC_TRY_ALLOC((x->output = sc_arena_str(&x->mem, x->words[0])).p);
    give(x, staging);
    return NULL;
}

static struct sc_error *require_parts(const struct server *x) {
    return x->parts ? NULL : SC_ERR(PROTOCOL, {"peer", "Python"}, {"reason", "it has begun no write"});
}

/* The staged names and upload tokens of the next partitions. */
static struct sc_error *add(struct server *x) {
    SC_TRY(require_parts(x));
    if (x->n_words % 2)
        return SC_ERR(PROTOCOL, {"peer", "Python"}, {"reason", "it has sent a name without a token"});
    for (uint32_t i = 0; i < x->n_words; i += 2)
        SC_TRY(sc_part_files_add(x->parts, x->words[i], x->words[i + 1]));
    return NULL;
}

/* The value of SC_MARK_SUCCESS_KEY and, unless it is a checkpoint, the format that reads the files, or "". */
static struct sc_error *commit(struct server *x) {
    SC_TRY(require_parts(x));
    struct sc_error *e = sc_part_files_commit(x->parts, sc_str_ieqc(sc_str_trim(x->words[0]), "false"));
    sc_part_files_end(x->parts);
    x->parts = NULL;
    return x->n_words < 2 ? e : note(x, e, SC_OPERATION_CREATE, x->output, x->words[1].n ? x->words[1].p : NULL);
}

/* ---- Hadoop's FileSystem: paths are remote, and never patterns ---- */

/* After give_file's two strings, "d" for a directory or else "f". */
static void give_entry(struct server *x, const struct sc_file_info *f) {
    give_file(x, f);
    give(x, f->is_dir ? SC_STR("d") : SC_STR("f"));
}

static struct sc_error *status(struct server *x) {
    struct sc_file_info info;
    SC_TRY(x->storage->remote->stat(x->storage->self, x->words[0], &info));
    give_entry(x, &info);
    return NULL;
}

/* A directory, and is_recursive and limit of struct sc_find. */
static struct sc_error *find(struct server *x) {
    const struct sc_find how = {SC_STR(""), .is_recursive = number(x, 1) != 0, .limit = (size_t)number(x, 2)};
    struct sc_listing found;
    SC_TRY(x->storage->remote->find(x->storage->self, &x->request, x->words[0], &how, &found));
    for (size_t i = 0; i < found.n; i++)
        give_entry(x, &found.v[i]);
    return NULL;
}

static struct sc_error *make_directory(struct server *x) {
    const struct sc_storage *s = x->storage;
    const bool is_plain = !sc_storage_is_remote(s, x->words[0]) && !sc_trial_directory(s);
    return (is_plain ? s->make_dir : s->remote->mark_directory)(s->self, x->words[0]);
}

/* A local path that is to be created. Gives the umask for it, if one is set. */
static struct sc_error *give_umask(struct server *x) {
    struct sc_file_modes modes;
    SC_TRY(sc_stores_file_modes(x->storage, x->words[0], &modes));
    if (modes.is_set)
        give(x, sc_str_c(SC_F("%u", modes.umask)));
    return NULL;
}

/* An empty file. Gives "1" if it was absent, else "". */
static struct sc_error *create_new(struct server *x) {
    bool is_created;
    SC_TRY(x->storage->put_if_absent(x->storage->self, x->words[0], SC_STR(""), &is_created));
    give(x, is_created ? SC_STR("1") : SC_STR(""));
    return NULL;
}

static struct sc_error *move(struct server *x) {
    struct sc_error *e = x->storage->remote->move_new(x->storage->self, x->words[0], x->words[1]);
    return note(x, note(x, e, SC_OPERATION_RENAME, x->words[0], NULL), SC_OPERATION_CREATE, x->words[1], NULL);
}

static struct sc_error *remove_tree(struct server *x) {
    return note(x, x->storage->remove(x->storage->self, x->words[0]), SC_OPERATION_DROP, x->words[0], NULL);
}

static struct sc_error *remove_empty(struct server *x) {
    return x->storage->remove_empty(x->storage->self, x->words[0]);
}

static struct sc_error *remove_files(struct server *x) {
    return x->storage->remote->remove_files(x->storage->self, x->words, x->n_words);
}

static struct sc_error *braces(struct server *x) {
    struct sc_str *patterns;
    size_t n;
    SC_TRY(sc_glob_braces(&x->request, x->words[0], &patterns, &n));
    for (size_t i = 0; i < n; i++)
        give(x, patterns[i]);
    return NULL;
}

/* A pattern and names. Gives those that match. */
static struct sc_error *match(struct server *x) {
    for (uint32_t i = 1; i < x->n_words; i++)
        if (sc_glob_match(x->words[0], x->words[i]))
            give(x, x->words[i]);
    return NULL;
}

static const struct {
    const char *name;
    uint32_t n_arguments;
    bool needs_settings;
    struct sc_error *(*run)(struct server *x);
} operations[] = {
    {"configure", 0, false, configure},
    {"delegate", 0, true, delegate},
    {"locate", 1, true, locate},
    {"umask", 1, true, give_umask},
    {"expand", 1, true, expand},
    {"list", 1, true, list},
    {"read", 6, true, read_range},
    {"create", 2, true, create},
    {"write", 1, true, write_bytes},
    {"finish", 0, true, finish},
    {"begin", 1, false, begin},
    {"add", 0, false, add},
    {"commit", 1, false, commit},
    {"check", 1, false, check},
    {"status", 1, true, status},
    {"find", 3, true, find},
    {"mkdir", 1, true, make_directory},
    {"create_new", 1, true, create_new},
    {"move", 2, true, move},
    {"remove_tree", 1, true, remove_tree},
    {"remove_empty", 1, true, remove_empty},
    {"remove_files", 1, true, remove_files},
    {"braces", 1, false, braces},
    {"match", 1, false, match},
    {"packages", 0, true, packages},
};

/* ---- messages ---- */

static bool receive_number(uint32_t most, uint32_t *ret) {
    unsigned char bytes[4] = {0};
    bool is_whole = fread(bytes, sizeof bytes, 1, stdin) == 1;
    struct sc_reader r = sc_reader(bytes, sizeof bytes);
    *ret = sc_get_u32(&r);
    return is_whole && *ret <= most;
}

static bool receive(struct server *x) {
    sc_arena_reset(&x->request);
    if (!receive_number(WORDS_MAX, &x->n_words) || !x->n_words)
        return false;
    x->words = SC_NEW_N(&x->request, struct sc_str, x->n_words);
    for (uint32_t i = 0, n; x->words && i < x->n_words; i++) {
        char *word = receive_number(WORD_BYTES_MAX, &n) ? sc_arena_alloc(&x->request, (size_t)n + 1) : NULL;
        if (!word || fread(word, 1, n, stdin) != n)
            return false;
        word[n] = 0;
        x->words[i] = (struct sc_str){word, n};
    }
    return x->words != NULL;
}

static struct sc_error *run(struct server *x) {
    struct sc_str name = *x->words++;
    x->n_words--;
    for (size_t i = 0; i < SC_COUNTOF(operations); i++)
        if (sc_str_eqc(name, operations[i].name) && x->n_words >= operations[i].n_arguments &&
            (x->storage || !operations[i].needs_settings))
            return operations[i].run(x);
    return SC_ERR(PROTOCOL, {"peer", "Python"}, {"reason", "its request is not valid"});
}

static bool respond(struct server *x) {
    char message[2048] = "";
    struct sc_buf head = {0};
    x->results.n = 0;
    x->n_results = 0;
    struct sc_error *e = run(x);
    if (e)
        sc_error_message(e, message, sizeof message);
    sc_put_u32(&head, 2 + x->n_results);
    const char *const words[] = {e ? sc_error_name(e) : "", message};
    for (size_t i = 0; i < SC_COUNTOF(words); i++) {
        sc_put_u32(&head, (uint32_t)strlen(words[i]));
        sc_put_bytes(&head, words[i], strlen(words[i]));
    }
    sc_error_free(e);
    bool is_sent = !head.failed && !x->results.failed && fwrite(head.p, 1, head.n, stdout) == head.n &&
                   (!x->results.n || fwrite(x->results.p, 1, x->results.n, stdout) == x->results.n) && !fflush(stdout);
    sc_buf_free(&head);
    return is_sent;
}

int sc_cmd_storage(int argc, char **argv) {
    struct server x = {0};
    if (argc > 1 || isatty(STDIN_FILENO))
        return sc_cmd_usage(argv[0], "this command is started by Python applications");
    (void)signal(SIGPIPE, SIG_IGN); /* it cleans up after a Python that has died */
    while (receive(&x) && respond(&x)) {
    }
    if (x.sink)
        x.storage->abort(x.storage->self, x.sink);
    sc_part_files_end(x.parts);
    sc_warnings_free(x.warnings);
    sc_stores_free(x.stores);
    sc_buf_free(&x.results);
    sc_conf_free(&x.conf);
    sc_arena_free(&x.request);
    sc_arena_free(&x.mem);
    return 0;
}
