/* A command's options as a table: flags first, then the environment; the help text is the same table. */
#ifndef SC_CMD_OPTIONS_H
#define SC_CMD_OPTIONS_H

#include "roles/common/conf/conf.h"

/* The values of an option that may be given many times. */
struct sc_opt_list {
    uint32_t n;
    const char *v[512];
};

struct sc_opt {
    const char *name;  /* "--host"; NULL: no option, its help is a title for those that follow */
    const char *brief; /* "-h"; NULL: none */
    const char *value; /* what follows it, for the help ("HOST"); NULL: nothing does */
    const char *env;   /* the variable that says the same; NULL: none */
    const char *help;  /* NULL: hidden */
    const char **to;   /* its value ("" when nothing follows it); left alone when neither flag nor variable says any */
    struct sc_opt_list *all; /* instead of `to`: every value, in order */
};

/* Reads options up to `--`, --name=value too. Other arguments come to the front of argv[1…]; *ret_n counts them. Returns -1 to go on;
 * else the exit status: 0 after --help (`usage` is what stands behind the command's name), 2 after a mistake, which was printed. */
int sc_cmd_options(int argc, char **argv, const char *usage, const struct sc_opt *opts, size_t n, int *ret_n);
/* The same, up to the first other argument: it and all that follow are not looked at. *ret_first: its index, argc when there is none. */
int sc_cmd_options_front(int argc, char **argv, const char *usage, const struct sc_opt *opts, size_t n, int *ret_first);

/* Values of the option `name`, from wherever it was set; a mistake is printed. NULL text changes nothing. */
bool sc_cmd_port(const char *cmd, const char *name, const char *text, uint16_t *ret);
bool sc_cmd_count(const char *cmd, const char *name, const char *text, uint32_t *ret); /* 1 or more */
bool sc_cmd_size(const char *cmd, const char *name, const char *text, uint64_t *ret);  /* "2g"; a bare number counts MiB */

/* $SPARK_CONF_DIR, $SPARK_HOME/conf or /etc/sparkc; it may lie in `buf`. */
const char *sc_cmd_conf_directory(char *buf, size_t cap);
/* spark-defaults.conf: the file named, else the one in that directory, if there is one. */
struct sc_error *sc_cmd_defaults(struct sc_conf *c, const char *properties_file);
/* Settings on the command line: KEY=VALUE each; `option` is for errors. */
struct sc_error *sc_cmd_conf(struct sc_conf *c, const char *option, const struct sc_opt_list *settings);
/* The whole of a text file as UTF-8 (decoder.h), at most limit bytes; "-" is standard input. PATH_NOT_FOUND, IO. */
struct sc_error *sc_cmd_read(const char *path, size_t limit, struct sc_buf *ret);
/* A file or folder of this name in the state folder: $STATE_DIRECTORY (systemd), $XDG_STATE_HOME/sparkc, ~/.local/state/sparkc, else
 * /var/lib/sparkc. NULL: memory is exhausted. */
const char *sc_cmd_state_path(struct sc_arena *a, const char *name);
/* The -Dkey=value words of a variable such as SPARK_MASTER_OPTS. */
struct sc_error *sc_cmd_java_options(struct sc_conf *c, const char *variable);

#endif
