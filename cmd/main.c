/* The main of the sparkc program, which is linked with the objects of libsparkc. */
#include <stdlib.h>

#include "cmd/api/installation.h"
#include "sparkc.h"

#define FIRST_MAPPED_BYTES ((size_t)8 << 20)

const char sc_program_marker = 0;

/* glibc keeps twice as much free heap as the largest mapped block that it has freed (mallopt(3)). Until that is large, each statement
 * gives its arenas back to the kernel and the next one waits for fresh pages. mallopt itself would stop the limit from growing further. */
static void keep_freed_heap(void) {
    void *volatile block = malloc(FIRST_MAPPED_BYTES);
    free(block);
}

int main(int argc, char **argv) {
    keep_freed_heap();
    return sparkc_main(argc, argv);
}
