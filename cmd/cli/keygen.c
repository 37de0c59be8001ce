/* sparkc keygen: the key that all machines of a cluster share. */
#include <limits.h>

#include "cmd/cmd.h"
#include "net/secure/keys.h"
#include "options.h"

static struct sc_error *make(const char *path, bool add) {
    struct sc_keyring *k;
    char id[SC_KEY_ID_CHARS];
    SC_TRY(add ? sc_keyring_add(path) : sc_keyring_create(path));
    SC_TRY(sc_keyring_load(path, &k));
    size_t n = 0;
    while (sc_keyring_key(k, n)) n++;
    sc_key_id(sc_keyring_key(k, n - 1), id);
    sc_keyring_unref(k);
    printf("%s: %s key %s\n", path, add ? "added" : "created", id);
    if (add)
        puts("To finish the rotation: copy the file to every machine and reload the daemons (SIGHUP, or\n"
             "systemctl reload); move the new key to the top of the file everywhere and reload them again; then remove\n"
             "the old key and reload once more.");
    else
        puts("Copy the file to every machine in the cluster (scp -p) and keep it secret.");
    return NULL;
}

int sc_cmd_keygen(int argc, char **argv) {
    const char *add = NULL;
    const struct sc_opt opts[] = {{"--add", NULL, NULL, NULL, "append a new key to the file, to rotate the key of a running cluster", &add}};
    char path[PATH_MAX];
    int n, status = sc_cmd_options(argc, argv, "[--add] [FILE]", opts, SC_COUNTOF(opts), &n);
    if (status >= 0) return status;
    if (n > 1) return sc_cmd_usage(argv[0], "unexpected argument '%s' (expected at most one file)", argv[2]);
    struct sc_error *e = n ? NULL : sc_keyring_default_path(path, sizeof path);
    if (!e) e = make(n ? argv[1] : path, add != NULL);
    return e ? sc_cmd_fail(e) : 0;
}
