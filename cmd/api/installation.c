#include "installation.h"

#include <dlfcn.h>
#include <limits.h>
#include <stdlib.h>
#include <sys/auxv.h>
#include <unistd.h>

#include "base/str.h"

/* A program of the C API, or one started through the dynamic loader, has only the library's path to go by. */
const char *sc_find_binary(struct sc_arena *a) {
    static const char *const from_library[] = {"sparkc", "../bin/sparkc", "../../bin/sparkc"};
    char path[PATH_MAX];
    Dl_info library;
    const bool is_this_process = &sc_program_marker && getauxval(AT_BASE); /* whatever the file is named */
    if (realpath("/proc/self/exe", path) && (is_this_process || sc_str_ends(sc_str_c(path), SC_STR("/sparkc"))))
        return sc_arena_strdup(a, path);
    const char *slash = dladdr(from_library, &library) ? strrchr(library.dli_fname, '/') : NULL;
    for (size_t i = 0; slash && i < SC_COUNTOF(from_library); i++) {
        const int n = (int)(slash - library.dli_fname);
        const char *candidate = sc_arena_printf(a, "%.*s/%s", n, library.dli_fname, from_library[i]);
        if (candidate && realpath(candidate, path) && !access(path, X_OK))
            return sc_arena_strdup(a, path);
    }
    return NULL;
}
