/* The names of functions in this process. One thread at a time; reads the file that has sparkc's own code. */
#ifndef SC_PROFILE_SYMBOLS_H
#define SC_PROFILE_SYMBOLS_H

#include "base/buf.h"

struct sc_symbols;

/* Without that file or its symbol table, only exported functions have names. NULL: out of memory. */
struct sc_symbols *sc_symbols_load(void);
void sc_symbols_free(struct sc_symbols *s); /* NULL is fine */

/* Appends "name", "name (file.c)" for a static function, or "[library]". Returns false and appends nothing if it
 * is not a valid code address. */
bool sc_symbols_put(const struct sc_symbols *s, uintptr_t address, struct sc_buf *out);

#endif
