/* The format, with each string after its length as a varint:
 *
 *     "SCA1" | records | u64 XXH3-64 of all before it
 *     record: u8 kind | string name | string value
 */
#include "bundle.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <sys/stat.h>
#include <unistd.h>
#include <xxhash.h>

#include "base/remote.h"
#include "base/vec.h"
#include "roles/common/conf/java.h"
#include "roles/common/conf/packages.h"

#define MAGIC "SCA1"
/* A release without trials must refuse the bundle, since it would ignore the setting and run the job for real. */
#define TRIAL_MAGIC "SCA2"

enum record { SETTING, ARGUMENT, PLAIN_FILE, EXECUTABLE_FILE };

static const struct {
    const char *key;
    bool is_archive; /* the alias after # names the directory that it is unpacked to, not the file */
} file_lists[] = {{"spark.submit.pyFiles", false},
                  {"spark.files", false},
                  {"spark.archives", true},
                  {"spark.kerberos.keytab", false},
                  {"spark.yarn.keytab", false}};

static bool is_file_name(struct sc_str name) {
    return name.n && name.n <= NAME_MAX && !memchr(name.p, '/', name.n) && !memchr(name.p, 0, name.n) &&
           !sc_str_eqc(name, ".") && !sc_str_eqc(name, "..");
}

/* ---- packing ---- */

struct packer {
    bool is_jar; /* the application */
    bool leaves_jars;
    struct sc_arena mem;
    struct sc_buf *out;
    size_t start, limit;
    const char *remedy;
    bool by_reference;
    struct sc_map sources; /* by name in the bundle */
};

static void put_head(struct packer *p, enum record kind, struct sc_str name, uint64_t value_bytes) {
    sc_put_u8(p->out, kind);
    sc_put_varint(p->out, name.n);
    sc_put_bytes(p->out, name.p, name.n);
    sc_put_varint(p->out, value_bytes);
}

static void put_record(struct packer *p, enum record kind, struct sc_str name, struct sc_str value) {
    put_head(p, kind, name, value.n);
    sc_put_bytes(p->out, value.p, value.n);
}

static struct sc_error *check_size(const struct packer *p, uint64_t more, const char *path) {
    if (p->out->n - p->start + more + sizeof(uint64_t) <= p->limit)
        return NULL;
    return SC_ERR(BUNDLE_TOO_LARGE, {"limit", SC_F("%zu", p->limit)}, {"path", path}, {"remedy", p->remedy});
}

static struct sc_error *unreadable(const char *path, const char *reason) {
    return SC_ERR(IO, {"action", "submit"}, {"path", path}, {"reason", reason});
}

static struct sc_error *put_content(struct packer *p, int fd, const char *path, struct sc_str name) {
    struct stat status;
    if (fstat(fd, &status))
        return unreadable(path, strerror(errno));
    if (!S_ISREG(status.st_mode))
        return unreadable(path, "it is not a regular file; put a directory into a .zip file");
    const size_t size = (size_t)status.st_size;
    put_head(p, status.st_mode & S_IXUSR ? EXECUTABLE_FILE : PLAIN_FILE, name, size);
    SC_TRY(check_size(p, size, path));
    unsigned char *to = sc_buf_reserve(p->out, SC_MAX(size, (size_t)1));
    SC_TRY_ALLOC(to);
    for (size_t done = 0; done < size;) {
        const ssize_t n = read(fd, to + done, size - done);
        if (!n || (n < 0 && errno != EINTR))
            return unreadable(path, n ? strerror(errno) : "it changed while it was read");
        done += n > 0 ? (size_t)n : 0;
    }
    p->out->n += size;
    return NULL;
}

static struct sc_error *put_file(struct packer *p, const char *path, struct sc_str name) {
    const char *earlier = sc_map_get(&p->sources, name);
    if (earlier && !strcmp(earlier, path))
        return NULL;
    if (earlier)
        return unreadable(path, SC_F("its name is already used by %.200s", earlier));
    const int fd = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK);
    if (fd < 0)
        return errno == ENOENT ? SC_ERR(PATH_NOT_FOUND, {"path", path}) : unreadable(path, strerror(errno));
    struct sc_error *e = put_content(p, fd, path, name);
    close(fd);
    SC_TRY(e);
    if (!is_file_name(name))
        return unreadable(path, "the name after # is not a valid file name");
    return sc_map_put(&p->mem, &p->sources, name, (void *)(uintptr_t)path) ? NULL : sc_error_no_memory();
}

/* What follows `scheme` and an empty authority, or NULL. */
static const char *path_after(const char *uri, const char *scheme) {
    if (strncmp(uri, scheme, strlen(scheme)) != 0)
        return NULL;
    uri += strlen(scheme);
    return strncmp(uri, "///", 3) ? uri : uri + 2;
}

/* *ret is how the driver finds it. */
static struct sc_error *pack_path(struct packer *p, const char *uri, bool is_archive, const char **ret) {
    const char *installed = path_after(uri, "local:");
    const char *path = path_after(uri, "file:");
    if (p->by_reference && !installed)
        installed = path;
    *ret = installed ? installed : uri;
    if (installed || p->by_reference || (!path && sc_uri_root(sc_str_c(uri)).n))
        return NULL;
    path = path ? path : uri;
    const char *alias = access(path, F_OK) ? strrchr(path, '#') : NULL;
    if (alias)
        SC_TRY_ALLOC(path = sc_arena_strndup(&p->mem, path, (size_t)(alias - path)));
    const char *slash = strrchr(path, '/');
    const char *name = slash ? slash + 1 : path;
    if (alias && !is_archive)
        name = alias + 1;
    SC_TRY(put_file(p, path, sc_str_c(name)));
    SC_TRY_ALLOC(*ret = sc_arena_printf(&p->mem, "./%s%s", name, alias && is_archive ? alias : ""));
    return NULL;
}

static struct sc_error *pack_list(struct packer *p, const char *list, bool are_archives, bool are_jars,
                                  const char **ret) {
    *ret = "";
    for (size_t n; *list; list += n + (list[n] == ',')) {
        n = strcspn(list, ",");
        const char *uri = sc_arena_str(&p->mem, sc_str_trim((struct sc_str){list, n})).p;
        SC_TRY_ALLOC(uri);
        if (!*uri)
            continue;
        if (!are_jars || sc_jar_is_submitted(uri, p->is_jar))
            SC_TRY(pack_path(p, uri, are_archives, &uri));
        SC_TRY_ALLOC(*ret = sc_arena_printf(&p->mem, "%s%s%s", *ret, **ret ? "," : "", uri));
    }
    return NULL;
}

/* A file that is not here may be on the driver's machine. The alias keeps it apart from a copy in --files. */
static struct sc_error *pack_ivy_settings(struct packer *p, const char **value) {
    const char *path = sc_java_path(sc_str_c(*value)).p;
    if (p->by_reference || path_after(*value, "local:") || access(path, R_OK)) {
        *value = path;
        return NULL;
    }
    SC_TRY_ALLOC(path = sc_arena_printf(&p->mem, "%s#sparkc-ivysettings.xml", path));
    return pack_path(p, path, false, value);
}

static struct sc_error *pack_setting(struct packer *p, struct sc_str key, const char *value) {
    for (size_t i = 0; i < SC_COUNTOF(file_lists); i++)
        if (sc_str_eqc(key, file_lists[i].key))
            SC_TRY(pack_list(p, value, file_lists[i].is_archive, false, &value));
    if (!p->leaves_jars && sc_str_eqc(key, "spark.jars"))
        SC_TRY(pack_list(p, value, false, true, &value));
    if (sc_str_eqc(key, "spark.jars.ivySettings"))
        SC_TRY(pack_ivy_settings(p, &value));
    put_record(p, SETTING, key, sc_str_c(value));
    return NULL;
}

static struct sc_error *pack(struct packer *p, const struct sc_conf *conf, char *const *argv) {
    const char *application;
    p->is_jar = sc_is_jar(argv[0]);
    sc_put_bytes(p->out, sc_conf_str(conf, SC_K_TRIAL_DIR) ? TRIAL_MAGIC : MAGIC, strlen(MAGIC));
    SC_TRY(pack_path(p, argv[0], false, &application));
    for (char *const *word = argv; *word; word++)
        put_record(p, ARGUMENT, SC_STR(""), sc_str_c(word == argv ? application : *word));
    for (const struct sc_conf *layer = conf; layer; layer = layer->below)
        for (uint32_t i = 0; i < layer->values.n; i++) {
            const struct sc_map_entry *entry = &layer->values.entries[i];
            const char *value = entry->value;
            if (value && value == sc_conf_shown(conf, entry->key) && (*value || !layer->below))
                SC_TRY(pack_setting(p, entry->key, value));
        }
    SC_TRY(p->out->failed ? sc_error_no_memory() : check_size(p, 0, "the settings"));
    sc_put_u64(p->out, XXH3_64bits(p->out->p + p->start, p->out->n - p->start));
    return p->out->failed ? sc_error_no_memory() : NULL;
}

static bool uploads_large_files(const struct sc_conf *conf) {
    return sc_str_starts(sc_str_c(sc_conf_str(conf, SC_K_MASTER)), SC_STR("k8s://")) &&
           sc_conf_get(conf, "spark.kubernetes.file.upload.path");
}

struct sc_error *sc_bundle_pack(const struct sc_conf *conf, char *const *argv, size_t limit_bytes, const char *remedy,
                                struct sc_buf *ret) {
    struct packer p = {.out = ret, .start = ret->n, .limit = limit_bytes, .remedy = remedy};
    struct sc_error *e = pack(&p, conf, argv);
    /* PySpark and SQL may never use their JARs, or find them on the driver's machine. Else that reports them. */
    if (e && !p.is_jar && !(e->cls == SC_E_BUNDLE_TOO_LARGE && uploads_large_files(conf))) {
        sc_error_free(e);
        ret->n = p.start;
        p.sources = (struct sc_map){0};
        p.leaves_jars = true;
        e = pack(&p, conf, argv);
    }
    sc_arena_free(&p.mem);
    return e;
}

struct sc_error *sc_bundle_pack_references(const struct sc_conf *conf, char *const *argv, size_t limit_bytes,
                                           const char *remedy, struct sc_buf *ret) {
    struct packer p = {.out = ret, .start = ret->n, .limit = limit_bytes, .remedy = remedy, .by_reference = true};
    struct sc_error *e = pack(&p, conf, argv);
    sc_arena_free(&p.mem);
    return e;
}

/* ---- unpacking ---- */

static struct sc_error *corrupt(void) {
    return SC_ERR(IO, {"action", "unpack"}, {"path", "the submitted application"},
                  {"reason", "it is corrupt, or was submitted by a newer version of sparkc than this one"});
}

/* A restarted driver finds the files of the last run. */
static struct sc_error *write_file(const char *path, struct sc_str content, mode_t mode) {
    (void)unlink(path);
    const int fd = open(path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, mode);
    int error = fd < 0 ? errno : 0;
    for (size_t done = 0; !error && done < content.n;) {
        const ssize_t n = write(fd, content.p + done, content.n - done);
        error = n < 0 && errno != EINTR ? errno : 0;
        done += n > 0 ? (size_t)n : 0;
    }
    if (fd >= 0 && close(fd) && !error)
        error = errno;
    return error ? SC_ERR(IO, {"action", "write"}, {"path", path}, {"reason", strerror(error)}) : NULL;
}

static struct sc_str get_string(struct sc_reader *r) {
    const size_t n = (size_t)sc_get_varint(r);
    const char *p = (const char *)sc_get_bytes(r, n);
    return p ? (struct sc_str){p, n} : SC_STR("");
}

struct sc_error *sc_bundle_unpack(struct sc_str bundle, struct sc_arena *a, struct sc_conf *conf, char ***ret_argv) {
    SC_VEC(char *) argv = {0};
    const bool has_magic = sc_str_starts(bundle, SC_STR(MAGIC)) || sc_str_starts(bundle, SC_STR(TRIAL_MAGIC));
    if (!has_magic || bundle.n < strlen(MAGIC) + sizeof(uint64_t))
        return corrupt();
    bundle.n -= sizeof(uint64_t);
    struct sc_reader r = sc_reader(bundle.p + bundle.n, sizeof(uint64_t));
    if (sc_get_u64(&r) != XXH3_64bits(bundle.p, bundle.n))
        return corrupt();
    for (r = sc_reader(bundle.p + strlen(MAGIC), bundle.n - strlen(MAGIC)); sc_get_left(&r);) {
        const uint8_t kind = sc_get_u8(&r);
        const struct sc_str name = get_string(&r);
        const struct sc_str value = get_string(&r);
        if (r.failed || kind > EXECUTABLE_FILE || (kind >= PLAIN_FILE && !is_file_name(name)))
            return corrupt();
        if (kind == SETTING) {
            SC_TRY(sc_conf_set(conf, name, value, "the submission"));
            continue;
        }
        const struct sc_str text = kind == ARGUMENT ? value : name;
        char *word = sc_arena_strndup(a, text.p, text.n);
        SC_TRY_ALLOC(word);
        if (kind == ARGUMENT)
            SC_TRY_ALLOC(sc_vec_push(a, &argv, word));
        else
            SC_TRY(write_file(word, value, kind == EXECUTABLE_FILE ? 0700 : 0600));
    }
    if (!argv.n)
        return corrupt();
    SC_TRY_ALLOC(sc_vec_push(a, &argv, NULL));
    *ret_argv = argv.v;
    return NULL;
}
