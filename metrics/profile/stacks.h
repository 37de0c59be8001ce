/* Sampled stacks, each with the time that was spent in it. One thread at a time.
 *
 * A stack is its frames from the outermost, separated by semicolons. In the folded format of flame graph tools each
 * line is a stack, a space and a number, here of milliseconds. */
#ifndef SC_PROFILE_STACKS_H
#define SC_PROFILE_STACKS_H

#include "base/buf.h"
#include "base/map.h"

#define SC_STACKS_MAX 20000u
#define SC_STACKS_BYTES_MAX ((size_t)8 << 20)
#define SC_STACKS_OTHER "(other stacks)" /* has the time of those beyond these limits */

struct sc_stacks { /* zeroed: empty */
    struct sc_arena mem;
    struct sc_map ms; /* a uint64_t for each stack */
    size_t bytes;
    uint64_t total_ms;
};

struct sc_stack {
    struct sc_str frames;
    uint64_t ms;
};

/* What there is no memory for is left out. */
void sc_stacks_add(struct sc_stacks *s, struct sc_str frames, uint64_t ms);
/* Malformed lines are skipped. */
void sc_stacks_add_folded(struct sc_stacks *s, struct sc_str text);
/* All s->ms.n of them, such that those with the same outer frames are adjacent. From malloc; NULL: out of memory. */
struct sc_stack *sc_stacks_sorted(const struct sc_stacks *s);
/* The shortest stacks give way if the text would exceed about `bytes_max`. */
void sc_stacks_put_folded(const struct sc_stacks *s, size_t bytes_max, struct sc_buf *out);
void sc_stacks_free(struct sc_stacks *s);

#endif
