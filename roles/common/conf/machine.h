/* The cores and memory that this process may use: the defaults of workers and of local mode. Reads /proc and the cgroup
 * file systems, v1 and v2; a limit that cannot be read counts as absent. Any thread. */
#ifndef SC_CONF_MACHINE_H
#define SC_CONF_MACHINE_H

#include <stdbool.h>
#include <stdint.h>

struct sc_machine_scope {
    const char *root;    /* prefixed to every path, for tests; may be NULL */
    bool ancestors_only; /* ignore the process's own cgroup, because the work runs in a sibling */
};

/* `scope` may be NULL. */

/* The CPUs in the affinity mask, but no more than the tightest cgroup quota, rounded up. At least 1. */
uint32_t sc_machine_cores(const struct sc_machine_scope *scope);
/* The tightest cgroup memory limit in bytes; UINT64_MAX if there is none. */
uint64_t sc_machine_memory_limit(const struct sc_machine_scope *scope);
/* The part of a limit that operators may fill. The rest is for code, stacks, I/O buffers and the page cache. */
uint64_t sc_machine_usable_memory(uint64_t limit_bytes);
/* What local mode takes if no memory is set: a quarter of the machine's memory or of the limit, whichever is less, but
 * at least `least_bytes`. The rest is for the program, its Python workers and the page cache. */
uint64_t sc_machine_memory_share(uint64_t limit_bytes, uint64_t least_bytes);

#endif
