/* The main of the sparkc program, which is linked with the objects of libsparkc. */
#include <malloc.h>

#include "cmd/api/installation.h"
#include "sparkc.h"

#define HEAP_ALLOCATION_MAX (4 << 20)
#define HEAP_KEPT_MAX (16 << 20) /* free bytes at the end of a heap */

const char sc_program_marker = 0;

int main(int argc, char **argv) {
    /* By default each statement and plan gives its arenas back to the kernel, and the next one waits for fresh pages. */
    mallopt(M_MMAP_THRESHOLD, HEAP_ALLOCATION_MAX);
    mallopt(M_TRIM_THRESHOLD, HEAP_KEPT_MAX);
    return sparkc_main(argc, argv);
}
