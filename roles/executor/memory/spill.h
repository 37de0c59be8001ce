/* Spill files of one pool: space without a name in the folders given, freed with the last descriptor. Thread-safe, but for
 * sc_spill_init and sc_spill_free; no lock is held during a system call. Private to memory/. */
#ifndef SC_EXECUTOR_SPILL_H
#define SC_EXECUTOR_SPILL_H

#include <pthread.h>
#include <stdatomic.h>

#include "base/error.h"

#define SC_SPILL_FILES 64
#define SC_SPILL_LANES 8u /* files in each folder, at most: the kernel lets one thread at a time write to a file */
#define SC_SPILL_TURN_BYTES ((size_t)4 << 20) /* that go to one folder before the next one's turn */

struct sc_spill_file {
    atomic_int fd; /* -1: not opened yet */
    uint64_t end; /* bytes */
    uint64_t *free_slots; /* offsets of SC_PAGE_BYTES each */
    size_t n_free, cap_free;
};

struct sc_spill {
    const char *const *dirs;
    uint32_t n, lanes;     /* folders, and files in each: file i is in folder i % n */
    atomic_uint *next_dir; /* shared by all pools, so that small spills do not all begin in the same folder */
    pthread_mutex_t lock;  /* of the turn, and of the files' ends and free slots */
    uint32_t turn;         /* a folder */
    size_t turn_left;      /* bytes */
    bool has_begun;
    struct sc_spill_file files[SC_SPILL_FILES];
};

/* dirs NULL: none; more than SC_SPILL_FILES are left out. Both pointers are borrowed. */
void sc_spill_init(struct sc_spill *s, const char *const *dirs, atomic_uint *next_dir);
void sc_spill_free(struct sc_spill *s);

/* The file for this thread to try first for so many bytes; 0 if there is none. */
uint32_t sc_spill_turn(struct sc_spill *s, size_t bytes);
/* The file to try after file i, in the next folder. */
static inline uint32_t sc_spill_next(const struct sc_spill *s, uint32_t i) { return i / s->n * s->n + (i + 1) % s->n; }
/* File i has failed: if it is its turn, that ends. It is tried again in its next one. */
void sc_spill_pass_over(struct sc_spill *s, uint32_t i);

/* A place for `bytes` in file i, opened when need be. */
struct sc_error *sc_spill_take(struct sc_spill *s, uint32_t i, size_t bytes, uint64_t *ret_off);
void sc_spill_give(struct sc_spill *s, uint32_t i, uint64_t off, size_t bytes);

struct sc_error *sc_spill_write(struct sc_spill *s, uint32_t i, uint64_t off, const void *p, size_t n); /* DISK_FULL or IO */
struct sc_error *sc_spill_read(struct sc_spill *s, uint32_t i, uint64_t off, void *p, size_t n);
struct sc_error *sc_spill_tag_error(const struct sc_spill *s, uint32_t i); /* IO: data read from file i does not decrypt */

/* memory.c, for extent.c. */
struct sc_pool;
struct sc_spill *sc_pool_spill(struct sc_pool *p);
const struct sc_cipher *sc_pool_cipher(const struct sc_pool *p); /* NULL: spills are not encrypted */

#endif
