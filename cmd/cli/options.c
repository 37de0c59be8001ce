#include "options.h"

#include <errno.h>

#include "cmd/cmd.h"
#include "decoder.h"

static int print_help(const char *cmd, const char *usage, const struct sc_opt *opts, size_t n) {
    const char *about = sc_cmd_about(cmd);
    printf("usage: sparkc %s %s\n\n%c%s.\n", cmd, usage, sc_upper(*about), about + (*about != 0));
    for (size_t i = 0; i < n; i++) {
        char left[64];
        if (!i && opts[i].name) putchar('\n');
        if (!opts[i].help) continue;
        if (!opts[i].name) {
            printf("\n%s\n", opts[i].help);
            continue;
        }
        snprintf(left, sizeof left, "%s%s%s%s%s", opts[i].brief ? opts[i].brief : "  ", opts[i].brief ? ", " : "  ", opts[i].name,
                 opts[i].value ? " " : "", opts[i].value ? opts[i].value : "");
        printf("  %-30s %s%s%s%s\n", left, opts[i].help, opts[i].env ? " [" : "", opts[i].env ? opts[i].env : "", opts[i].env ? "]" : "");
    }
    return 0;
}

/* The option that the argument names; *ret_value is what stands behind its =, if anything. */
static const struct sc_opt *find(const char *arg, const struct sc_opt *opts, size_t n, const char **ret_value) {
    size_t len = strcspn(arg, "=");
    *ret_value = arg[len] ? arg + len + 1 : NULL;
    for (size_t i = 0; i < n; i++) {
        if (opts[i].brief && !strcmp(opts[i].brief, arg)) return &opts[i];
        if (opts[i].name && strlen(opts[i].name) == len && !strncmp(opts[i].name, arg, len)) return &opts[i];
    }
    return NULL;
}

/* Takes the option at argv[*i], and its value. */
static int take(int argc, char **argv, int *i, const char *usage, const struct sc_opt *opts, size_t n) {
    const char *cmd = argv[0], *arg = argv[*i], *value;
    const struct sc_opt *o = find(arg, opts, n, &value);
    if (!o && (!strcmp(arg, "--help") || !strcmp(arg, "-h"))) return print_help(cmd, usage, opts, n);
    if (!o && !strcmp(arg, "--version")) return sc_cmd_version(0, NULL); /* spark-submit and spark-sql have it */
    if (!o) return sc_cmd_usage(cmd, "unknown option '%s'", arg);
    if (!o->value && value) return sc_cmd_usage(cmd, "option '%s' does not take a value", o->name);
    if (o->value && !value && ++*i == argc) return sc_cmd_usage(cmd, "option '%s' requires a value (%s)", o->name, o->value);
    value = !o->value ? "" : value ? value : argv[*i];
    if (!o->all)
        *o->to = value;
    else if (o->all->n < SC_COUNTOF(o->all->v))
        o->all->v[o->all->n++] = value;
    else
        return sc_cmd_usage(cmd, "option '%s' is specified more than %zu times", o->name, SC_COUNTOF(o->all->v));
    return -1;
}

static void take_environment(const struct sc_opt *opts, size_t n) {
    const char *value;
    for (size_t i = 0; i < n; i++)
        if (opts[i].env && (value = getenv(opts[i].env)) && *value) *opts[i].to = value;
}

static bool is_option(const char *arg) { return arg[0] == '-' && arg[1]; }

int sc_cmd_options(int argc, char **argv, const char *usage, const struct sc_opt *opts, size_t n, int *ret_n) {
    bool only_words = false;
    *ret_n = 0;
    take_environment(opts, n);
    for (int i = 1, status; i < argc; i++) {
        if (only_words || !is_option(argv[i])) argv[++*ret_n] = argv[i];
        else if (!strcmp(argv[i], "--")) only_words = true;
        else if ((status = take(argc, argv, &i, usage, opts, n)) >= 0) return status;
    }
    return -1;
}

int sc_cmd_options_front(int argc, char **argv, const char *usage, const struct sc_opt *opts, size_t n, int *ret_first) {
    int i = 1, status;
    take_environment(opts, n);
    for (; i < argc && is_option(argv[i]); i++) {
        if (!strcmp(argv[i], "--")) {
            i++;
            break;
        }
        if ((status = take(argc, argv, &i, usage, opts, n)) >= 0) return status;
    }
    *ret_first = SC_MIN(i, argc);
    return -1;
}

/* ---- values ------------------------------------------------------------------------------------------------------------- */

static bool number(const char *text, uint64_t least, uint64_t most, uint64_t *ret) {
    char *end;
    errno = 0;
    unsigned long long v = strtoull(text, &end, 10);
    if (text[0] < '0' || text[0] > '9' || *end || errno || v < least || v > most) return false;
    *ret = v;
    return true;
}

bool sc_cmd_port(const char *cmd, const char *name, const char *text, uint16_t *ret) {
    uint64_t v = *ret;
    if (text && !number(text, 0, 65535, &v)) return sc_cmd_usage(cmd, "invalid value '%s' for %s: expected a port from 0 to 65535", text, name), false;
    *ret = (uint16_t)v;
    return true;
}

bool sc_cmd_count(const char *cmd, const char *name, const char *text, uint32_t *ret) {
    uint64_t v = *ret;
    if (text && !number(text, 1, 65536, &v)) return sc_cmd_usage(cmd, "invalid value '%s' for %s: expected an integer from 1 to 65536", text, name), false;
    *ret = (uint32_t)v;
    return true;
}

bool sc_cmd_size(const char *cmd, const char *name, const char *text, uint64_t *ret) {
    int64_t v = (int64_t)*ret;
    if (text && (!sc_parse_bytes(sc_str_c(text), 1 << 20, &v) || v < 1 << 20))
        return sc_cmd_usage(cmd, "invalid value '%s' for %s: expected a size of at least 1m, such as 512m or 2g", text, name), false;
    *ret = (uint64_t)v;
    return true;
}

/* ---- settings ----------------------------------------------------------------------------------------------------------- */

static struct sc_error *unreadable(const char *path, const char *reason) {
    return SC_ERR(IO, {"action", "read"}, {"path", strcmp(path, "-") ? path : "standard input"}, {"reason", reason});
}

struct sc_error *sc_cmd_read(const char *path, size_t limit, struct sc_buf *ret) {
    FILE *f = strcmp(path, "-") ? fopen(path, "re") : stdin;
    if (!f && errno == ENOENT) return SC_ERR(PATH_NOT_FOUND, {"path", path});
    if (!f) return unreadable(path, strerror(errno));
    ret->limit = limit;
    struct sc_decoder decoder = {.name = f == stdin ? "standard input" : path};
    struct sc_error *e = NULL;
    for (size_t n = 1; n > 0 && !ret->failed && !e;) {
        char chunk[16384];
        n = fread(chunk, 1, sizeof chunk, f);
        if (ferror(f)) e = unreadable(path, strerror(errno));
        else e = sc_decoder_feed(&decoder, (struct sc_str){chunk, n}, !n, ret);
    }
    if (!e && ret->failed) e = unreadable(path, SC_F("the file is larger than %zu bytes", limit));
    if (f != stdin) fclose(f);
    return e;
}

static struct sc_error *load(struct sc_conf *c, const char *path, bool must) {
    struct sc_buf b = {0};
    struct sc_error *e = sc_cmd_read(path, 16 << 20, &b);
    if (!e) e = sc_conf_load_properties(c, (struct sc_str){(const char *)b.p, b.n}, path);
    sc_buf_free(&b);
    if (!e || e->cls != SC_E_PATH_NOT_FOUND || must) return e;
    sc_error_free(e);
    return NULL;
}

struct sc_error *sc_cmd_conf(struct sc_conf *c, const char *option, const struct sc_opt_list *settings) {
    for (uint32_t i = 0; i < settings->n; i++) {
        const char *s = settings->v[i], *eq = strchr(s, '=');
        if (!eq || eq == s) return SC_ERR(INVALID_ARGUMENT, {"what", SC_F("%s %s", option, s)}, {"reason", "expected KEY=VALUE"});
        SC_TRY(sc_conf_set(c, (struct sc_str){s, (size_t)(eq - s)}, sc_str_c(eq + 1), option));
    }
    return NULL;
}

const char *sc_cmd_conf_directory(char *buf, size_t cap) {
    const char *dir = getenv("SPARK_CONF_DIR"), *home = getenv("SPARK_HOME");
    return dir ? dir : home ? sc_fmt_into(buf, cap, "%s/conf", home) : "/etc/sparkc";
}

struct sc_error *sc_cmd_defaults(struct sc_conf *c, const char *properties_file) {
    char directory[4096], path[4096];
    if (properties_file) return load(c, properties_file, true);
    snprintf(path, sizeof path, "%s/spark-defaults.conf", sc_cmd_conf_directory(directory, sizeof directory));
    return load(c, path, false);
}

const char *sc_cmd_state_path(struct sc_arena *a, const char *name) {
    const char *state = getenv("STATE_DIRECTORY"), *xdg = getenv("XDG_STATE_HOME"), *home = getenv("HOME");
    if (state && *state) return sc_arena_printf(a, "%.*s/%s", (int)strcspn(state, ":"), state, name);
    if (xdg && *xdg) return sc_arena_printf(a, "%s/sparkc/%s", xdg, name);
    return home && *home ? sc_arena_printf(a, "%s/.local/state/sparkc/%s", home, name) : sc_arena_printf(a, "/var/lib/sparkc/%s", name);
}

struct sc_error *sc_cmd_java_options(struct sc_conf *c, const char *variable) {
    struct sc_str s = sc_str_trim(sc_str_c(getenv(variable)));
    while (s.n) {
        size_t n = 0, eq = 0;
        while (n < s.n && s.p[n] != ' ') eq = !eq && s.p[n] == '=' ? n : eq, n++;
        if (sc_str_starts(s, SC_STR("-Dspark.")) && eq) SC_TRY(sc_conf_set(c, sc_str_sub(s, 2, eq), sc_str_sub(s, eq + 1, n), variable));
        s = sc_str_trim(sc_str_sub(s, n, s.n));
    }
    return NULL;
}
