#include "users.h"

#include <errno.h>
#include <fcntl.h>
#include <libgen.h>
#include <limits.h>
#include <pthread.h>
#include <sodium.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/map.h"
#include "net/http/client/text.h"
#include "net/loop/blocking.h"

#define ALGORITHM "sha256:"
#define GROUPS "groups:"
#define LOCK_ATTEMPTS 1000
#define LOCK_PAUSE_MS 10

struct digest {
    char hex[2 * crypto_hash_sha256_BYTES + 1];
};

struct content {
    struct sc_text text;
    struct sc_str lines;
    struct sc_map names;  /* by digest */
    struct sc_map groups; /* by name, separated by commas; none for a line without that field */
    struct sc_map known;  /* the names */
};

struct sc_users {
    pthread_mutex_t lock;
    struct content content;
    struct stat seen; /* of the file that `content` is from */
    uint64_t version;
    struct sc_oidc *oidc; /* may be NULL; constant, like the next two */
    const struct sc_warner *warner;
    struct sc_str reserved;
    struct sc_arena mem;
    struct sc_map signed_in; /* by name, to the sc_str of their groups */
    char path[];
};

bool sc_user_is_same(const struct sc_user *a, const struct sc_user *b) {
    return a->proof == b->proof && !sodium_memcmp(a->credential, b->credential, sizeof a->credential);
}

static struct digest digest_of(struct sc_str token) {
    unsigned char bytes[crypto_hash_sha256_BYTES];
    struct digest digest;
    crypto_hash_sha256(bytes, (const unsigned char *)token.p, token.n);
    sodium_bin2hex(digest.hex, sizeof digest.hex, bytes, sizeof bytes);
    return digest;
}

/* ---- reading ---- */

static struct sc_error *unreadable(const char *path, const char *reason) {
    return SC_ERR(IO, {"action", "read the users file"}, {"path", path}, {"reason", reason});
}

/* HTTP's Basic scheme ends a name at its first colon. */
static bool is_valid_name(struct sc_str name) {
    for (size_t i = 0; i < name.n; i++)
        if ((unsigned char)name.p[i] <= ' ' || strchr(":#\x7f", name.p[i]))
            return false;
    return name.n && name.n < SC_USER_CHARS;
}

static struct sc_str first_word(struct sc_str line) {
    size_t n = 0;
    while (n < line.n && line.p[n] != ' ' && line.p[n] != '\t')
        n++;
    return sc_str_sub(line, 0, n);
}

static bool is_valid_digest(struct sc_str hex) {
    for (size_t i = 0; i < hex.n; i++)
        if (!hex.p[i] || !strchr("0123456789abcdef", hex.p[i]))
            return false;
    return hex.n == sizeof(struct digest) - 1;
}

static bool are_valid_groups(struct sc_str groups) {
    for (struct sc_str name; sc_text_next(&groups, ',', &name);)
        if (!is_valid_name(name))
            return false;
    return true;
}

static bool put_text(struct content *c, struct sc_map *m, struct sc_str key, struct sc_str value) {
    char *copy = sc_arena_strndup(&c->text.mem, value.p, value.n);
    return copy && sc_map_put(&c->text.mem, m, key, copy);
}

static struct sc_error *read_line(const char *path, unsigned number, struct sc_str line, struct content *c) {
    const struct sc_str name = first_word(line), rest = sc_str_trim(sc_str_sub(line, name.n, line.n));
    const struct sc_str proof = first_word(rest), field = sc_str_trim(sc_str_sub(rest, proof.n, rest.n));
    const struct sc_str hex = sc_str_sub(proof, strlen(ALGORITHM), proof.n);
    const struct sc_str groups = sc_str_sub(field, strlen(GROUPS), field.n);
    if (!is_valid_name(name) || !sc_str_starts(proof, SC_STR(ALGORITHM)) || !is_valid_digest(hex) ||
        (field.n && (!sc_str_starts(field, SC_STR(GROUPS)) || !are_valid_groups(groups))))
        return unreadable(path, SC_F("line %u is not a name followed by " ALGORITHM "DIGEST and " GROUPS
                                     "A,B; correct or remove it",
                                     number));
    if (sc_map_get(&c->names, hex))
        return unreadable(path, SC_F("line %u repeats the token of an earlier one; remove it", number));
    const bool is_stored = put_text(c, &c->names, hex, name) && put_text(c, &c->known, name, name) &&
                           (!field.n || put_text(c, &c->groups, name, groups));
    return is_stored ? NULL : sc_error_no_memory();
}

/* NULL: there is no such user. */
static const char *groups_of(const struct content *c, struct sc_str name) {
    const char *groups = sc_map_get(&c->groups, name);
    return groups ? groups : sc_map_get(&c->known, name) ? SC_ADMINISTRATORS : NULL;
}

static struct sc_error *read_content(const char *path, struct content *c) {
    const struct sc_str byte_order_mark = SC_STR("\xef\xbb\xbf");
    const int code = sc_text_read_file(&c->text, path, &c->lines);
    if (code)
        return unreadable(path,
                          code == ENOENT ? "it does not exist; `sparkc token --user NAME` creates it" : strerror(code));
    if (sc_str_starts(c->lines, byte_order_mark))
        c->lines = sc_str_sub(c->lines, byte_order_mark.n, c->lines.n);
    unsigned number = 1;
    for (struct sc_str rest = c->lines, line; sc_text_next(&rest, '\n', &line); number++) {
        if (!line.n || *line.p == '#')
            continue;
        SC_TRY(read_line(path, number, line, c));
    }
    return c->text.failed ? sc_error_no_memory() : NULL;
}

static bool is_same_file(const struct stat *a, const struct stat *b) {
    return a->st_ino == b->st_ino && a->st_size == b->st_size && a->st_ctim.tv_sec == b->st_ctim.tv_sec &&
           a->st_ctim.tv_nsec == b->st_ctim.tv_nsec;
}

/* With the lock. */
static struct sc_error *refresh(struct sc_users *u) {
    struct content fresh = {0};
    struct stat now = {0};
    if (!*u->path || (!stat(u->path, &now) && is_same_file(&now, &u->seen)))
        return NULL;
    struct sc_error *e = read_content(u->path, &fresh);
    sc_arena_free(e ? &fresh.text.mem : &u->content.text.mem);
    SC_TRY(e);
    u->content = fresh;
    u->seen = now;
    u->version++;
    return NULL;
}

struct sc_error *sc_users_open(const char *path, struct sc_users **ret) {
    const size_t n = strlen(path) + 1;
    struct sc_users *u = *ret = calloc(1, sizeof *u + n);
    SC_TRY_ALLOC(u);
    memcpy(u->path, path, n);
    pthread_mutex_init(&u->lock, NULL);
    return refresh(u);
}

void sc_users_free(struct sc_users *u) {
    if (!u)
        return;
    sc_oidc_free(u->oidc);
    sc_arena_free(&u->mem);
    sc_arena_free(&u->content.text.mem);
    pthread_mutex_destroy(&u->lock);
    free(u);
}

static const char *name_of(const struct sc_users *u, struct sc_str token) {
    const struct digest digest = digest_of(token);
    return sc_map_get(&u->content.names, sc_str_c(digest.hex));
}

/* ---- single sign-on ---- */

struct sc_error *sc_users_trust(struct sc_users *u, const struct sc_oidc_options *o, struct sc_str reserved) {
    u->warner = o->warner;
    u->reserved = reserved;
    return sc_oidc_open(o, &u->oidc);
}

/* With the lock. */
static bool note_groups(struct sc_users *u, const struct sc_oidc_claims *c) {
    const struct sc_str *known = sc_map_get(&u->signed_in, c->user);
    if (known && sc_str_eq(*known, c->groups))
        return true;
    struct sc_str *groups = SC_NEW(&u->mem, struct sc_str);
    u->version++;
    return groups && (*groups = sc_arena_str(&u->mem, c->groups)).p &&
           sc_map_put(&u->mem, &u->signed_in, c->user, groups);
}

/* The issuer does not decide who has the rights of a local name. */
static bool admit(struct sc_users *u, const struct sc_oidc_claims *c) {
    pthread_mutex_lock(&u->lock);
    struct sc_error *e = refresh(u);
    const bool is_free =
        c->user.n < SC_USER_CHARS && !sc_str_eq(c->user, u->reserved) && !groups_of(&u->content, c->user);
    const bool is_admitted = !e && is_free && note_groups(u, c);
    pthread_mutex_unlock(&u->lock);
    if (!is_free)
        sc_warn(u->warner, "A token for single sign-on was refused: the name %.300s is too long, or a local user's.",
                c->user.p);
    sc_error_free(e);
    return is_admitted;
}

static bool sign_in(struct sc_users *u, struct sc_str token, struct sc_user *ret) {
    struct sc_arena a = {0};
    struct sc_oidc_claims c;
    if (sc_oidc_verify(u->oidc, &a, token, &c) && admit(u, &c)) {
        const struct digest subject = digest_of(c.subject);
        *ret = (struct sc_user){SC_USER_OIDC, .expiry_s = c.expiry_s};
        memcpy(ret->name, c.user.p, c.user.n);
        memcpy(ret->credential, subject.hex, sizeof subject.hex);
    }
    sc_arena_free(&a);
    return ret->proof == SC_USER_OIDC;
}

/* ---- look-ups ---- */

bool sc_users_find(struct sc_users *u, struct sc_str token, struct sc_user *ret) {
    *ret = (struct sc_user){0};
    if (u && u->oidc && token.n && memchr(token.p, '.', token.n))
        return sign_in(u, token, ret);
    if (!u || !token.n || token.n >= sizeof ret->credential)
        return false;
    pthread_mutex_lock(&u->lock);
    struct sc_error *e = refresh(u);
    const char *name = e ? NULL : name_of(u, token);
    if (name) {
        ret->proof = SC_USER_TOKEN;
        memcpy(ret->name, name, strlen(name) + 1);
        memcpy(ret->credential, token.p, token.n);
    }
    pthread_mutex_unlock(&u->lock);
    sc_error_free(e);
    return ret->proof == SC_USER_TOKEN;
}

uint64_t sc_users_refresh(struct sc_users *u, const struct sc_warner *warner) {
    char reason[SC_WARNING_MAX_BYTES / 2];
    if (!u)
        return 0;
    pthread_mutex_lock(&u->lock);
    struct sc_error *e = refresh(u);
    const uint64_t version = u->version;
    pthread_mutex_unlock(&u->lock);
    if (e) {
        sc_error_message(e, reason, sizeof reason);
        sc_warn(warner, "%s Until then no user's token is accepted.", reason);
    }
    sc_error_free(e);
    return version;
}

bool sc_users_is_revoked(struct sc_users *u, const struct sc_user *user) {
    if (user->proof != SC_USER_TOKEN)
        return false;
    pthread_mutex_lock(&u->lock);
    const char *name = name_of(u, sc_str_c(user->credential));
    const bool is_revoked = !name || strcmp(name, user->name) != 0;
    pthread_mutex_unlock(&u->lock);
    return is_revoked;
}

uint64_t sc_users_version(struct sc_users *u) {
    if (!u)
        return 0;
    pthread_mutex_lock(&u->lock);
    const uint64_t version = u->version;
    pthread_mutex_unlock(&u->lock);
    return version;
}

struct sc_error *sc_users_groups(struct sc_users *u, struct sc_arena *a, struct sc_str name, struct sc_str *ret) {
    *ret = (struct sc_str){0};
    if (!u)
        return NULL;
    pthread_mutex_lock(&u->lock);
    const char *groups = groups_of(&u->content, name);
    char *copy = groups ? sc_arena_printf(a, "%s%s", groups, *groups ? "," : "") : NULL;
    const struct sc_str *of_token = groups ? NULL : sc_map_get(&u->signed_in, name); /* which never changes */
    pthread_mutex_unlock(&u->lock);
    if (of_token)
        *ret = *of_token;
    for (char *at = copy; at && (at = strchr(at, ','));)
        *at = '\n';
    *ret = copy ? sc_str_c(copy) : *ret;
    return groups && !copy ? sc_error_no_memory() : NULL;
}

bool sc_groups_next(struct sc_str *groups, struct sc_str *ret) {
    const char *end = groups->n ? memchr(groups->p, '\n', groups->n) : NULL;
    if (!end)
        return false;
    *ret = (struct sc_str){groups->p, (size_t)(end - groups->p)};
    *groups = sc_str_sub(*groups, ret->n + 1, groups->n);
    return true;
}

/* ---- writing ---- */

static struct sc_error *unwritable(const char *path) {
    return sc_error_io("write the users file", path);
}

/* The new file has the owner and the mode of the old one. */
static bool fill(int fd, const char *path, const struct sc_buf *lines) {
    struct stat old = {.st_mode = 0644};
    if (!stat(path, &old) && fchown(fd, old.st_uid, old.st_gid))
        return false;
    errno = ENOSPC; /* what a short write means */
    return write(fd, lines->p, lines->n) == (ssize_t)lines->n && !fchmod(fd, old.st_mode & 0777) && !fsync(fd);
}

static struct sc_error *replace_file(int directory, const char *path, const struct sc_buf *lines) {
    char temporary[PATH_MAX + 8];
    if (lines->failed)
        return sc_error_no_memory();
    (void)snprintf(temporary, sizeof temporary, "%s.XXXXXX", path);
    const int fd = mkostemp(temporary, O_CLOEXEC);
    if (fd < 0)
        return unwritable(path);
    struct sc_error *e =
        fill(fd, path, lines) && !rename(temporary, path) && !fsync(directory) ? NULL : unwritable(path);
    close(fd);
    if (e)
        unlink(temporary);
    return e;
}

/* `token` NULL: the user gets no new line. */
static struct sc_error *edit(const char *path, const char *name, const char *token, const char *groups,
                             struct content *old, struct sc_buf *to) {
    bool is_known = false;
    if (!token || !access(path, F_OK))
        SC_TRY(read_content(path, old));
    for (struct sc_str rest = old->lines, line; sc_text_next(&rest, '\n', &line);) {
        if (sc_str_eqc(first_word(line), name))
            is_known = true;
        else
            sc_put_fmt(to, SC_STR_FMT "\n", SC_STR_ARG(line));
    }
    if (!token)
        return is_known ? NULL : SC_ERR(INVALID_ARGUMENT, {"what", path}, {"reason", SC_F("it has no user %s", name)});
    const struct digest digest = digest_of(sc_str_c(token));
    groups = groups ? groups : groups_of(old, sc_str_c(name));
    sc_put_fmt(to, "%s " ALGORITHM "%s " GROUPS "%s\n", name, digest.hex, groups ? groups : "");
    return NULL;
}

static struct sc_error *lock(int directory, const char *path) {
    for (int attempt = 1; flock(directory, LOCK_EX | LOCK_NB); attempt++) {
        if (errno != EWOULDBLOCK || attempt == LOCK_ATTEMPTS)
            return unwritable(path);
        sc_sleep(LOCK_PAUSE_MS, NULL);
    }
    return NULL;
}

static struct sc_error *change(const char *path, const char *name, const char *token, const char *groups) {
    char target[PATH_MAX], parent[PATH_MAX];
    struct content old = {0};
    struct sc_buf lines = {0};
    if (!is_valid_name(sc_str_c(name)))
        return SC_ERR(INVALID_ARGUMENT, {"what", SC_F("The user name '%.100s'", name)},
                      {"reason", "expected 1 to 255 bytes without whitespace, ':' or '#'"});
    if (!are_valid_groups(sc_str_c(groups)) || (groups && strpbrk(groups, " \t\r\n")))
        return SC_ERR(INVALID_ARGUMENT, {"what", SC_F("The groups '%.100s'", groups)},
                      {"reason", "expected names without whitespace, ':' or '#', separated by commas"});
    if (realpath(path, target)) /* a symbolic link stays one */
        path = target;
    (void)snprintf(parent, sizeof parent, "%s", path);
    const int directory = open(dirname(parent), O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (directory < 0)
        return unwritable(path);
    struct sc_error *e = lock(directory, path);
    if (!e)
        e = edit(path, name, token, groups, &old, &lines);
    if (!e)
        e = replace_file(directory, path, &lines);
    close(directory);
    sc_buf_free(&lines);
    sc_arena_free(&old.text.mem);
    return e;
}

struct sc_error *sc_users_issue(const char *path, const char *name, const char *groups,
                                char ret_token[SC_USER_TOKEN_CHARS]) {
    unsigned char bytes[SC_USER_TOKEN_CHARS / 2];
    randombytes_buf(bytes, sizeof bytes);
    sodium_bin2hex(ret_token, SC_USER_TOKEN_CHARS, bytes, sizeof bytes);
    return change(path, name, ret_token, groups);
}

struct sc_error *sc_users_revoke(const char *path, const char *name) {
    return change(path, name, NULL, NULL);
}
