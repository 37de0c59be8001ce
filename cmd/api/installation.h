/* Where this installation's files are. */
#ifndef SC_API_INSTALLATION_H
#define SC_API_INSTALLATION_H

#include "base/arena.h"

/* Only the sparkc program defines it. */
extern const char sc_program_marker __attribute__((weak, visibility("hidden")));

/* The absolute path of the sparkc program that belongs to this library, in `a`. NULL: it was not found. */
const char *sc_find_binary(struct sc_arena *a);

#endif
