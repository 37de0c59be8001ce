/* Named users and their tokens. Any thread.
 *
 * Each line of a users file is blank, a comment that begins with #, or `NAME sha256:DIGEST` with the hexadecimal digest
 * of a token. It has no tokens, because a client can read whatever the server can. A token has 256 random bits, so a
 * fast hash is enough. */
#ifndef SC_NET_SECURE_USERS_H
#define SC_NET_SECURE_USERS_H

#include "base/error.h"
#include "base/warn.h"

#define SC_USER_CHARS 256u
#define SC_USER_TOKEN_CHARS 65u

enum sc_user_proof { SC_USER_UNVERIFIED, SC_USER_TOKEN, SC_USER_KERBEROS };

struct sc_user {
    enum sc_user_proof proof;
    char name[SC_USER_CHARS];
    char credential[SC_USER_CHARS]; /* the token or the principal, padded with NULs */
};

/* Did both prove the same? All who are unverified count as one. */
bool sc_user_is_same(const struct sc_user *a, const struct sc_user *b);

struct sc_users;

/* IO unless the file can be read and is valid. If it later is not, no token is accepted. Free *ret even after an error.
 */
struct sc_error *sc_users_open(const char *path, struct sc_users **ret);
void sc_users_free(struct sc_users *u); /* NULL is fine */
/* Reads the file again if it has changed, which takes a stat. *ret is zeroed if there is no such token, or no `u`. */
bool sc_users_find(struct sc_users *u, struct sc_str token, struct sc_user *ret);
/* Likewise reads it, and warns if that fails. Returns a number that changes with its content; 0 without `u`. */
uint64_t sc_users_refresh(struct sc_users *u, const struct sc_warner *warner);
/* According to the last content that was valid. Does not touch the file. */
bool sc_users_is_revoked(struct sc_users *u, const struct sc_user *user);

/* These replace the file atomically, under a lock on its directory. A new token replaces the user's earlier ones, and
 * creates the file if need be. INVALID_ARGUMENT for a name that is not valid, or that has no token to revoke. */
struct sc_error *sc_users_issue(const char *path, const char *name, char ret_token[SC_USER_TOKEN_CHARS]);
struct sc_error *sc_users_revoke(const char *path, const char *name);

#endif
