/* Objects hold applications and their settings, so they are encrypted and authenticated with the cluster key:
 *
 *     "SCR1" | key ID (16 characters) | nonce (24) | ciphertext | tag (16)
 *
 * XChaCha20-Poly1305. The associated data is the first 20 bytes and the object's name, so that no object can stand in
 * for another. Any thread. */
#ifndef SC_MASTER_ELECTION_SEAL_H
#define SC_MASTER_ELECTION_SEAL_H

#include "net/secure/keys.h"
#include "store.h"

/* Executes the request, sealing what it puts and unsealing what it gets, and sets q->error. KEY_FILE: the object is
 * sealed with a key that `keys` lacks. */
void sc_store_execute_sealed(struct sc_election_store *s, const struct sc_keyring *keys, struct sc_store_request *q);

#endif
