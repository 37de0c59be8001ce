/* Private to the directory: which entries recent commits touched. It tells a process what to read again, and a write
 * what has happened since it started. Only running applications need it, so its file is not synced, and one that is
 * lost starts a new epoch. Not thread-safe. */
#ifndef SC_CATALOG_CHANGES_H
#define SC_CATALOG_CHANGES_H

#include "base/buf.h"
#include "transaction.h"

#define SC_CHANGES_MAX 512u /* entries remembered */

/* The number of the last commit that ... */
enum sc_stamp {
    SC_STAMP_STORED,    /* stored or removed the entry */
    SC_STAMP_CHANGED,   /* changed the entry or the rows */
    SC_STAMP_REPLACED,  /* did so other than by appending rows */
    SC_STAMP_READ,      /* wrote something computed from it */
    SC_STAMP_BACKDATED, /* changed it, but comes earlier in the serial order than its number says */
    SC_STAMP_COUNT
};

struct sc_touched {
    struct sc_entry entry; /* without a value; its names are in one malloc'ed block that starts at `schema` */
    uint64_t stamps[SC_STAMP_COUNT];
};

struct sc_changes { /* zero is empty */
    uint64_t epoch;
    uint64_t last;  /* commit */
    uint64_t floor; /* no stamp of an entry that is not listed is higher */
    uint32_t n;
    struct sc_touched v[SC_CHANGES_MAX];
};

void sc_changes_clear(struct sc_changes *c);
/* Never too low. */
uint64_t sc_changes_stamp(const struct sc_changes *c, struct sc_entry entry, enum sc_stamp which);
/* Sets the stamp to c->last. */
struct sc_error *sc_changes_touch(struct sc_changes *c, struct sc_entry entry, enum sc_stamp which);

/* The body begins with the varints `epoch` and `last`. */
void sc_changes_encode(const struct sc_changes *c, struct sc_buf *b);
/* Replaces *c; malformed input leaves it empty. */
struct sc_error *sc_changes_decode(struct sc_changes *c, struct sc_reader r);

#endif
