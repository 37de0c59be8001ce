/* A line typed at a terminal, with editing, history and completion: libedit, loaded when the first editor is made. */
#ifndef SC_CMD_EDITOR_H
#define SC_CMD_EDITOR_H

#include "base/error.h"
#include "base/vec.h"

struct sc_editor;

/* What a word could become. */
struct sc_words {
    struct sc_arena mem;
    SC_VEC(const char *) v;
};

struct sc_editor_options {
    FILE *out; /* a terminal, as standard input is */
    /* Adds words that begin with `word`, in any order, some perhaps twice; *ret_files: it is the name of a file instead. */
    void (*complete)(void *arg, struct sc_str before, struct sc_str word, struct sc_words *words, bool *ret_files);
    void *arg;
};

/* Before any thread starts: characters are UTF-8, whatever the environment says. */
void sc_editor_locale(void);
/* Needs sc_interrupt_begin: signals end a line. */
struct sc_error *sc_editor_new(const struct sc_editor_options *o, struct sc_editor **ret);
void sc_editor_free(struct sc_editor *e); /* the terminal is as it was; NULL is fine */

/* History from a file, made when it is missing; each line remembered goes there at once, so that several sessions may share it. */
struct sc_error *sc_editor_history(struct sc_editor *e, const char *path);
void sc_editor_remember(struct sc_editor *e, struct sc_str text);

/* The next line with its newline, until the next call; NULL at the end of input and after a signal (sc_interrupt_signal). */
const char *sc_editor_line(struct sc_editor *e, const char *prompt);

#endif
