/* Named users and their tokens. Any thread.
 *
 * Each line of a users file is blank, a comment that begins with #, or `NAME sha256:DIGEST groups:A,B` with the
 * hexadecimal digest of a token. A user without that last field is an administrator. It has no tokens, because a client
 * can read whatever the server can. A token has 256 random bits, so a fast hash is enough. */
#ifndef SC_NET_SECURE_USERS_H
#define SC_NET_SECURE_USERS_H

#include "base/error.h"
#include "base/warn.h"
#include "oidc.h"

#define SC_USER_CHARS 256u
#define SC_USER_TOKEN_CHARS 65u
#define SC_ADMINISTRATORS "sparkc-admins" /* a group */

enum sc_user_proof { SC_USER_UNVERIFIED, SC_USER_TOKEN, SC_USER_KERBEROS, SC_USER_OIDC };

struct sc_user {
    enum sc_user_proof proof;
    char name[SC_USER_CHARS];
    char credential[SC_USER_CHARS]; /* the token, the principal or the digest of the subject, padded with NULs */
    int64_t expiry_s;               /* since 1970; 0: never */
};

/* Did both prove the same? All who are unverified count as one. */
bool sc_user_is_same(const struct sc_user *a, const struct sc_user *b);

struct sc_users;

/* IO unless the file can be read and is valid. If it later is not, no token is accepted. `path` is empty if there is
 * no file. Free *ret even after an error. */
struct sc_error *sc_users_open(const char *path, struct sc_users **ret);
/* Before other threads use it: also accepts the tokens of that issuer, except for the names in the file and for
 * `reserved`, which outlives it. */
struct sc_error *sc_users_trust(struct sc_users *u, const struct sc_oidc_options *o, struct sc_str reserved);
void sc_users_free(struct sc_users *u); /* NULL is fine */
/* Reads the file again if it has changed, which takes a stat. *ret is zeroed if there is no such token, or no `u`. */
bool sc_users_find(struct sc_users *u, struct sc_str token, struct sc_user *ret);
/* Likewise reads it, and warns if that fails. Returns a number that changes with its content; 0 without `u`. */
uint64_t sc_users_refresh(struct sc_users *u, const struct sc_warner *warner);
/* According to the last content that was valid. Does not touch the file. */
bool sc_users_is_revoked(struct sc_users *u, const struct sc_user *user);

uint64_t sc_users_version(struct sc_users *u); /* that number, without touching the file */
/* The user's groups according to that content or to the last token of single sign-on, in `a`, each followed by a
 * newline. .p NULL: there is no such user, or no `u`. */
struct sc_error *sc_users_groups(struct sc_users *u, struct sc_arena *a, struct sc_str name, struct sc_str *ret);
bool sc_groups_next(struct sc_str *groups, struct sc_str *ret); /* cuts the first off; false at the end */

/* These replace the file atomically, under a lock on its directory. A new token replaces the user's earlier ones, and
 * creates the file if need be. INVALID_ARGUMENT for a name that is not valid, or that has no token to revoke.
 * `groups` are separated by commas; NULL: the user keeps them, and a new one has none. */
struct sc_error *sc_users_issue(const char *path, const char *name, const char *groups,
                                char ret_token[SC_USER_TOKEN_CHARS]);
struct sc_error *sc_users_revoke(const char *path, const char *name);

#endif
