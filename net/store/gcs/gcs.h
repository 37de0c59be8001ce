/* Private to the directory. */
#ifndef SC_STORE_GCS_H
#define SC_STORE_GCS_H

#include "net/store/credentials.h"

sc_credential_source sc_google_find_credential; /* without a token, requests are anonymous */

#endif
