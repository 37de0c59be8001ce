/* The cluster key: files, rotation and everything derived from it (docs/design.md, "Security").
 *
 * A key file has one key a line, 64 hexadecimal digits (# comments): the first one seals, all open. It must belong to its
 * reader (root may read anyone's) and have mode 0600 or stricter. Keys live in memory that is locked and wiped (libsodium). */
#ifndef SC_NET_SECURE_KEYS_H
#define SC_NET_SECURE_KEYS_H

#include "base/error.h"

#define SC_KEY_BYTES 32u
#define SC_KEYS_MAX 8u

struct sc_keyring; /* immutable; any thread; reference-counted */

/* Reads a key file. KEY_FILE names the file and what is wrong. */
struct sc_error *sc_keyring_load(const char *path, struct sc_keyring **ret);
/* The file named; else the state folder's cluster.key, which is created with a fresh key when it does not exist, safely when
 * several processes start at once. The folder: $STATE_DIRECTORY (systemd), for root /var/lib/sparkc, for others
 * $XDG_STATE_HOME/sparkc. */
struct sc_error *sc_keyring_default(const char *path_or_null, struct sc_keyring **ret);
struct sc_error *sc_keyring_of(const unsigned char key[SC_KEY_BYTES], struct sc_keyring **ret);
/* Where sc_keyring_default keeps it. */
struct sc_error *sc_keyring_default_path(char *ret, size_t cap);
/* Writes a new key file (mode 0600), and its folders; fails when it exists. */
struct sc_error *sc_keyring_create(const char *path);
/* Adds a fresh key at the end of a key file: it opens what others seal with it, while the first goes on to seal. */
struct sc_error *sc_keyring_add(const char *path);
struct sc_keyring *sc_keyring_ref(const struct sc_keyring *k);
void sc_keyring_unref(struct sc_keyring *k); /* NULL is fine */

/* The i-th key, NULL past the last; lives as long as the ring. */
const unsigned char *sc_keyring_key(const struct sc_keyring *k, size_t i);

/* A key's name, which tells nothing of the key: 16 hexadecimal digits. Two parties say with it which key they mean. */
#define SC_KEY_ID_CHARS 17u
void sc_key_id(const unsigned char key[SC_KEY_BYTES], char ret[SC_KEY_ID_CHARS]);

/* Finds the key that an id names; false: there is none. Called on whatever thread shakes hands. */
typedef bool (*sc_key_find)(void *arg, const char *id, unsigned char ret[SC_KEY_BYTES]);
bool sc_keyring_find(const struct sc_keyring *k, const char *id, unsigned char ret[SC_KEY_BYTES]);

/* A key for one purpose ("gossip", "submit"), so that no key serves two: HKDF-SHA256 (RFC 5869). */
void sc_key_derive(const unsigned char key[SC_KEY_BYTES], const char *purpose, unsigned char ret[SC_KEY_BYTES]);
/* The key of an application, from the first key: HKDF-SHA256 over "sparkc app", its id and the epoch. */
void sc_key_derive_app(const struct sc_keyring *k, const char *app_id, uint64_t epoch, unsigned char ret[SC_KEY_BYTES]);

/* The first 32 bytes of RFC 5869's output. */
void sc_hkdf_sha256(const void *salt, size_t salt_n, const void *ikm, size_t ikm_n, const void *info, size_t info_n,
                    unsigned char ret[32]);

#endif
