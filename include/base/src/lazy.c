#include "base/lazy.h"

struct sc_error *sc_lazy_load(const char *soname, const char *const *names, size_t n, void *ret_table) {
    void *lib = dlopen(soname, RTLD_LAZY | RTLD_LOCAL); /* never closed: tables point into it */
    if (!lib)
        return SC_ERR(IO, {"action", "load"}, {"path", soname}, {"reason", dlerror()});
    for (size_t i = 0; i < n; i++) {
        void *f = dlsym(lib, names[i]);
        if (!f)
            return SC_ERR(IO, {"action", "load"}, {"path", soname}, {"reason", SC_F("undefined symbol %s", names[i])});
        memcpy((char *)ret_table + i * sizeof f, &f, sizeof f);
    }
    return NULL;
}
