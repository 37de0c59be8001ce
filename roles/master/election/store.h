/* What masters share: one lease that changes only by compare-and-swap, and immutable objects.
 * A store blocks, and belongs to one thread at a time. */
#ifndef SC_MASTER_ELECTION_STORE_H
#define SC_MASTER_ELECTION_STORE_H

#include "base/buf.h"
#include "lease.h"

#define SC_OBJECT_MAX_BYTES ((size_t)64 << 20)

enum sc_store_operation {
    SC_STORE_READ_LEASE, /* into `lease`; the value may be outdated */
    SC_STORE_SWAP_LEASE, /* from `expected` to `lease`; after an error or a conflict it may still have happened */
    SC_STORE_LIST,       /* an array of sc_object_id into `data`; later reads see all that was written before */
    SC_STORE_GET,        /* `object` into `data` */
    SC_STORE_PUT,        /* `data` as `object`, durably; after an error a part may exist */
    SC_STORE_REMOVE,     /* `object`, which need not exist */
};

struct sc_store_request {
    enum sc_store_operation operation;
    struct sc_lease expected, lease;
    bool must_sync; /* the swap has to survive a power failure */
    struct sc_object_id object;
    struct sc_buf data; /* owned */
    uint32_t server;    /* of several, the one to try first; afterwards the one that responded */

    /* The outcome. */
    struct sc_error *error; /* owned */
    bool is_conflict;       /* the lease was not `expected` */
    bool is_missing;        /* `object` does not exist */
    bool has_old_key;       /* `object` is sealed with a key that is no longer the first */
    bool holder_is_dead;    /* certainly */
    uint64_t epoch_floor;   /* an epoch that was used without a lease, by release 0.1.0 */
};

static inline void sc_store_request_free(struct sc_store_request *q) {
    sc_buf_free(&q->data);
    sc_error_free(q->error);
    q->error = NULL;
}

static inline bool sc_store_error_is_permanent(const struct sc_error *e) {
    return e->cls == SC_E_FILE_CORRUPT || e->cls == SC_E_KEY_FILE;
}

struct sc_election_store {
    struct sc_error *(*execute)(struct sc_election_store *s, struct sc_store_request *q);
    void (*close)(struct sc_election_store *s);
    const char *objects; /* where they are, for messages */
    bool is_local;       /* for sc_lease.is_local */
};

/* Creates the directory. `holder` is this process's. */
struct sc_error *sc_file_store_open(const char *directory, uint64_t holder, struct sc_election_store **ret);
/* Checks the settings and loads libzookeeper_mt, but connects only when it is used. */
struct sc_error *sc_zookeeper_store_open(const char *servers, const char *directory, struct sc_election_store **ret);

#endif
