#include "net/secure/keys.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <pwd.h>
#include <stdatomic.h>
#include <sys/stat.h>
#include <unistd.h>

#include <sodium.h>

#define KEY_FILE_MAX 8192u

struct sc_keyring {
    atomic_uint refs;
    size_t n;
    unsigned char (*keys)[SC_KEY_BYTES]; /* locked memory */
};

static struct sc_error *bad_file(const char *path, const char *reason) {
    return SC_ERR(KEY_FILE, {"path", path}, {"reason", reason});
}

static struct sc_keyring *new_ring(void) {
    if (sodium_init() < 0) return NULL;
    struct sc_keyring *k = calloc(1, sizeof *k);
    if (!k) return NULL;
    atomic_init(&k->refs, 1);
    k->keys = sodium_allocarray(SC_KEYS_MAX, SC_KEY_BYTES);
    if (k->keys) return k;
    free(k);
    return NULL;
}

struct sc_keyring *sc_keyring_ref(const struct sc_keyring *k) {
    struct sc_keyring *own = (struct sc_keyring *)(uintptr_t)k; /* only the count changes */
    atomic_fetch_add(&own->refs, 1);
    return own;
}

void sc_keyring_unref(struct sc_keyring *k) {
    if (!k || atomic_fetch_sub(&k->refs, 1) != 1) return;
    sodium_free(k->keys);
    free(k);
}

const unsigned char *sc_keyring_key(const struct sc_keyring *k, size_t i) { return i < k->n ? k->keys[i] : NULL; }

struct sc_error *sc_keyring_of(const unsigned char key[SC_KEY_BYTES], struct sc_keyring **ret) {
    struct sc_keyring *k = new_ring();
    SC_TRY_ALLOC(k);
    memcpy(k->keys[0], key, SC_KEY_BYTES);
    k->n = 1;
    *ret = k;
    return NULL;
}

/* ---- derivation ---- */

void sc_hkdf_sha256(const void *salt, size_t salt_n, const void *ikm, size_t ikm_n, const void *info, size_t info_n,
                    unsigned char ret[32]) {
    crypto_auth_hmacsha256_state st;
    unsigned char prk[32];
    crypto_auth_hmacsha256_init(&st, salt, salt_n);
    crypto_auth_hmacsha256_update(&st, ikm, ikm_n);
    crypto_auth_hmacsha256_final(&st, prk);
    crypto_auth_hmacsha256_init(&st, prk, sizeof prk);
    crypto_auth_hmacsha256_update(&st, info, info_n);
    crypto_auth_hmacsha256_update(&st, (const unsigned char *)"\x01", 1);
    crypto_auth_hmacsha256_final(&st, ret);
    sodium_memzero(prk, sizeof prk);
    sodium_memzero(&st, sizeof st);
}

static const char salt[] = "sparkc key v1";

void sc_key_derive(const unsigned char key[SC_KEY_BYTES], const char *purpose, unsigned char ret[SC_KEY_BYTES]) {
    sc_hkdf_sha256(salt, sizeof salt - 1, key, SC_KEY_BYTES, purpose, strlen(purpose), ret);
}

void sc_key_derive_app(const struct sc_keyring *k, const char *app_id, uint64_t epoch, unsigned char ret[SC_KEY_BYTES]) {
    /* The id goes in as its hash, so that no two (id, epoch) give the same info. */
    unsigned char info[10 + 32 + 8] = "sparkc app";
    crypto_hash_sha256(info + 10, (const unsigned char *)app_id, strlen(app_id));
    for (unsigned i = 0; i < 8; i++) info[42 + i] = (unsigned char)(epoch >> 8 * i);
    sc_hkdf_sha256(salt, sizeof salt - 1, k->keys[0], SC_KEY_BYTES, info, sizeof info, ret);
}

void sc_key_id(const unsigned char key[SC_KEY_BYTES], char ret[SC_KEY_ID_CHARS]) {
    unsigned char id[SC_KEY_BYTES];
    sc_key_derive(key, "id", id);
    sodium_bin2hex(ret, SC_KEY_ID_CHARS, id, SC_KEY_ID_CHARS / 2);
}

bool sc_keyring_find(const struct sc_keyring *k, const char *id, unsigned char ret[SC_KEY_BYTES]) {
    char own[SC_KEY_ID_CHARS];
    for (size_t i = 0; i < k->n; i++) {
        sc_key_id(k->keys[i], own);
        if (strcmp(own, id)) continue;
        memcpy(ret, k->keys[i], SC_KEY_BYTES);
        return true;
    }
    return false;
}

/* ---- reading ---- */

static struct sc_error *parse(const char *path, struct sc_str text, struct sc_keyring *k) {
    for (unsigned line = 1; text.n; line++) {
        const char *nl = memchr(text.p, '\n', text.n);
        struct sc_str s = sc_str_sub(text, 0, nl ? (size_t)(nl - text.p) : text.n);
        text = sc_str_sub(text, nl ? s.n + 1 : s.n, text.n);
        const char *comment = s.n ? memchr(s.p, '#', s.n) : NULL;
        s = sc_str_trim(comment ? sc_str_sub(s, 0, (size_t)(comment - s.p)) : s);
        if (!s.n) continue;
        if (k->n == SC_KEYS_MAX) return bad_file(path, SC_F("the file contains more than %u keys", SC_KEYS_MAX));
        size_t got = 0;
        const char *end = NULL;
        if (s.n != 2 * SC_KEY_BYTES || sodium_hex2bin(k->keys[k->n], SC_KEY_BYTES, s.p, s.n, NULL, &got, &end) ||
            got != SC_KEY_BYTES)
            return bad_file(path, SC_F("line %u is not a key of 64 hexadecimal digits", line));
        k->n++;
    }
    return k->n ? NULL : bad_file(path, "the file contains no key; generate one with `sparkc keygen`");
}

static struct sc_error *check_file(const char *path, int fd) {
    struct stat st;
    if (fstat(fd, &st)) return bad_file(path, strerror(errno));
    if (!S_ISREG(st.st_mode)) return bad_file(path, "not a regular file");
    if (geteuid() != 0 && st.st_uid != geteuid()) return bad_file(path, "the file is owned by another user");
    if (st.st_mode & 0177) return bad_file(path, SC_F("permissions %04o are too open; run chmod 600 on it", st.st_mode & 07777));
    return st.st_size > (off_t)KEY_FILE_MAX ? bad_file(path, "the file is too large") : NULL;
}

static struct sc_error *read_ring(const char *path, int fd, struct sc_keyring *k) {
    SC_TRY(check_file(path, fd));
    char text[KEY_FILE_MAX];
    size_t n = 0;
    ssize_t got;
    while ((got = read(fd, text + n, sizeof text - n)) > 0) n += (size_t)got;
    struct sc_error *e = got < 0 ? bad_file(path, strerror(errno)) : parse(path, (struct sc_str){text, n}, k);
    sodium_memzero(text, n);
    return e;
}

/* ret_missing, when given: there is no such file, and no error. */
static struct sc_error *load(const char *path, struct sc_keyring **ret, bool *ret_missing) {
    int fd = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK); /* a FIFO must not block */
    if (fd < 0 && errno == ENOENT && ret_missing) {
        *ret_missing = true;
        return NULL;
    }
    if (fd < 0) return bad_file(path, strerror(errno));
    struct sc_keyring *k = new_ring();
    struct sc_error *e = k ? read_ring(path, fd, k) : sc_error_no_memory();
    close(fd);
    if (e)
        sc_keyring_unref(k);
    else
        *ret = k;
    return e;
}

struct sc_error *sc_keyring_load(const char *path, struct sc_keyring **ret) { return load(path, ret, NULL); }

/* ---- making ---- */

static bool write_all(int fd, const char *p, size_t n) {
    while (n) {
        ssize_t w = write(fd, p, n);
        if (w < 0 && errno == EINTR) continue;
        if (w < 0) return false;
        p += w;
        n -= (size_t)w;
    }
    return true;
}

static bool write_head(int fd) {
    static const char head[] = "# sparkc cluster key. Every machine in the cluster needs this file. Keep it secret.\n";
    return write_all(fd, head, sizeof head - 1);
}

static bool write_key(int fd) {
    unsigned char key[SC_KEY_BYTES];
    char hex[2 * SC_KEY_BYTES + 2];
    randombytes_buf(key, sizeof key);
    sodium_bin2hex(hex, sizeof hex, key, sizeof key);
    hex[2 * SC_KEY_BYTES] = '\n';
    bool ok = write_all(fd, hex, 2 * SC_KEY_BYTES + 1) && fsync(fd) == 0;
    sodium_memzero(key, sizeof key);
    sodium_memzero(hex, sizeof hex);
    return ok;
}

/* The folders above a file. */
static struct sc_error *make_parent(const char *file) {
    char path[PATH_MAX];
    if (snprintf(path, sizeof path, "%s", file) >= (int)sizeof path) return bad_file(file, "the path is too long");
    for (char *p = path + 1; *path && (p = strchr(p, '/')); *p++ = '/') {
        *p = 0;
        if (mkdir(path, 0700) && errno != EEXIST) return bad_file(path, strerror(errno));
    }
    return NULL;
}

/* A file beside `path`, mode 0600. */
static struct sc_error *make_temporary(const char *path, char tmp[PATH_MAX], int *ret) {
    if (sodium_init() < 0) return sc_error_no_memory();
    if (snprintf(tmp, PATH_MAX, "%s.XXXXXX", path) >= PATH_MAX) return bad_file(path, "the path is too long");
    *ret = mkostemp(tmp, O_CLOEXEC);
    return *ret < 0 ? bad_file(path, strerror(errno)) : NULL;
}

/* The file appears whole or not at all, and never replaces one. */
static struct sc_error *create(const char *path, bool *ret_exists) {
    char tmp[PATH_MAX];
    int fd;
    SC_TRY(make_temporary(path, tmp, &fd));
    bool ok = write_head(fd) && write_key(fd) && link(tmp, path) == 0;
    int why = errno;
    close(fd);
    unlink(tmp);
    *ret_exists = !ok && why == EEXIST;
    return ok || *ret_exists ? NULL : bad_file(path, strerror(why));
}

struct sc_error *sc_keyring_create(const char *path) {
    bool exists = false;
    SC_TRY(make_parent(path));
    SC_TRY(create(path, &exists));
    return exists ? bad_file(path, "the file already exists") : NULL;
}

/* Copies what is there to `to`, closed by a newline. */
static bool copy_text(const char *path, int to) {
    char text[KEY_FILE_MAX + 1];
    int from = open(path, O_RDONLY | O_CLOEXEC);
    ssize_t n = from < 0 ? -1 : read(from, text, KEY_FILE_MAX);
    if (from >= 0) close(from);
    if (n > 0 && text[n - 1] != '\n') text[n++] = '\n';
    bool ok = n >= 0 && write_all(to, text, (size_t)n);
    sodium_memzero(text, sizeof text);
    return ok;
}

struct sc_error *sc_keyring_add(const char *path) {
    struct sc_keyring *k;
    char tmp[PATH_MAX];
    int fd;
    SC_TRY(sc_keyring_load(path, &k));
    bool full = k->n == SC_KEYS_MAX;
    sc_keyring_unref(k);
    if (full) return bad_file(path, SC_F("the file already contains the maximum of %u keys; remove those that no machine uses", SC_KEYS_MAX));
    SC_TRY(make_temporary(path, tmp, &fd));
    bool ok = copy_text(path, fd) && write_key(fd) && rename(tmp, path) == 0;
    struct sc_error *e = ok ? NULL : bad_file(path, strerror(errno));
    close(fd);
    if (!ok) unlink(tmp);
    return e;
}

/* ---- where it lies ---- */

static struct sc_error *state_folder(char *ret, size_t cap) {
    const char *dir = getenv("STATE_DIRECTORY"), *tail = "";
    struct passwd pw, *found = NULL;
    char text[4096];
    size_t n;
    if (dir && *dir) {
        n = strcspn(dir, ":"); /* systemd lists several */
    } else if (geteuid() == 0) {
        dir = "/var/lib/sparkc";
        n = strlen(dir);
    } else {
        dir = getenv("XDG_STATE_HOME");
        tail = "/sparkc";
        if (!dir || *dir != '/') {
            dir = getenv("HOME");
            tail = "/.local/state/sparkc";
        }
        if ((!dir || *dir != '/') && getpwuid_r(geteuid(), &pw, text, sizeof text, &found) == 0 && found) dir = found->pw_dir;
        if (!dir) return bad_file("cluster.key", "the user has no home directory; specify the file with --key-file");
        n = strlen(dir);
    }
    if (snprintf(ret, cap, "%.*s%s", (int)n, dir, tail) >= (int)cap) return bad_file(dir, "the path is too long");
    return NULL;
}

struct sc_error *sc_keyring_default_path(char *ret, size_t cap) {
    char dir[PATH_MAX - 16];
    SC_TRY(state_folder(dir, sizeof dir));
    return snprintf(ret, cap, "%s/cluster.key", dir) < (int)cap ? NULL : bad_file(dir, "the path is too long");
}

struct sc_error *sc_keyring_default(const char *path_or_null, struct sc_keyring **ret) {
    if (path_or_null) return sc_keyring_load(path_or_null, ret);
    char path[PATH_MAX];
    bool missing = false, exists;
    SC_TRY(sc_keyring_default_path(path, sizeof path));
    SC_TRY(load(path, ret, &missing));
    if (!missing) return NULL;
    SC_TRY(make_parent(path));
    SC_TRY(create(path, &exists)); /* another process may have been faster: then its key counts */
    return sc_keyring_load(path, ret);
}
