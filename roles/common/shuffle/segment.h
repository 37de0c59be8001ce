/* Reading map output block by block: our own worker's files directly, others' through their block servers. Executors read their
 * inputs with it, drivers the stored part of a result. */
#ifndef SC_SHUFFLE_SEGMENT_H
#define SC_SHUFFLE_SEGMENT_H

#include "base/cancel.h"
#include "cipher.h"
#include "shuffle_files.h"

/* Receives the next piece of a partition of `total` bytes. */
typedef struct sc_error *(*sc_segment_piece)(void *arg, size_t i, uint64_t total, const void *p, size_t n);

/* Gets a partition from another worker; NULL members in local mode, where every output is our own. */
struct sc_block_fetch {
    /* Gives the n blocks to `piece`, in order, each at least once. May block; any thread. */
    struct sc_error *(*fetch)(void *arg, const char *host, uint16_t port, const struct sc_str *ids, size_t n,
                              const struct sc_cancel *cancel, sc_segment_piece piece, void *piece_arg);
    void *arg;
};

/* What is fetched beyond this many bytes waits on disk until it is read. */
#define SC_SEGMENT_MEMORY ((uint64_t)8 << 20)

struct sc_shuffle_env {
    const char *app_id;
    const char *storage_id;    /* of the roots */
    const char *const *roots;  /* shuffle_files.h: folders for map output */
    size_t n_roots;
    const char *const *local_dirs; /* for what is fetched and large, NULL-terminated */
    struct sc_block_fetch remote;
    const struct sc_cipher *cipher; /* NULL: map output is not encrypted */
};

/* Adjacent partitions of one map output. One thread at a time. */
struct sc_segment {
    const struct sc_shuffle_env *env;
    const struct sc_cancel *cancel;
    int fd;              /* a file at hand: bytes [off, end) are still to come; -1: mem has it all */
    uint64_t off, end;
    unsigned char *mem;  /* bytes [from, have) wait to be given out */
    const unsigned char *borrowed; /* in place of mem */
    bool borrows_fd;
    size_t from, have, cap;
    struct sc_shuffle_id output; /* with a cipher: whose blocks these are; who borrows them sets it */
    struct sc_buf decrypted;
};

void sc_segment_init(struct sc_segment *s, const struct sc_shuffle_env *env, const struct sc_cancel *cancel);
/* Begins another output; the buffer is used again. id->app is filled in. Errors are FETCH_FAILED (or CANCELLED, OUT_OF_MEMORY). */
struct sc_error *sc_segment_open(struct sc_segment *s, struct sc_shuffle_id *id, const char *storage_id, const char *host, uint16_t port);
/* The same for an output below these roots. */
struct sc_error *sc_segment_open_local(struct sc_segment *s, const struct sc_shuffle_id *id, const char *const *roots, size_t n_roots);
/* Begins an output that the caller has fetched; memory and file stay the caller's. */
void sc_segment_borrow(struct sc_segment *s, const void *p, size_t n);
void sc_segment_borrow_file(struct sc_segment *s, int fd, uint64_t offset, uint64_t length);
/* The FETCH_FAILED of an output whose bytes make no sense. */
struct sc_error *sc_segment_corrupt(const char *reason);
/* The error of a fetch as sc_segment_open gives it. Owns e, which may be NULL. */
struct sc_error *sc_segment_failure(struct sc_error *e);
/* The next whole block (column/block.h), valid until the next call; *ret_n = 0 at the end. */
struct sc_error *sc_segment_next(struct sc_segment *s, const void **ret, size_t *ret_n);
void sc_segment_free(struct sc_segment *s);

#endif
