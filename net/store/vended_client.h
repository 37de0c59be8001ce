/* The part of vended.h that only this directory sees. */
#ifndef SC_STORE_VENDED_CLIENT_H
#define SC_STORE_VENDED_CLIENT_H

#include "credentials.h"
#include "vended.h"

/* In a client's text, and constant once the client is open. */
struct sc_vended_client {
    const char *setting; /* the value that the rest is decoded from */
    struct sc_vended_renewal renewal;
    SC_VEC(struct sc_setting) signer; /* the user's own settings of S3A, for a catalog with SigV4 */
};

/* *ret lies in `t`, and borrows `setting`. False: it is not what sc_vended_encode writes. */
bool sc_vended_decode(struct sc_text *t, const char *setting, struct sc_vended_client *ret);

/* For a backend's `open`, if it would take its credential from the setting `key`. If that is vended, it sets
 * client->vended, and gives the client the cache of the others with that credential. */
struct sc_error *sc_vended_open(struct sc_remote_call *c, const char *key);
/* For a backend's `judge`, if client->vended is set: the request is sent again with a new credential. */
struct sc_error *sc_vended_rejected(struct sc_remote_call *c, const char *code);

#endif
