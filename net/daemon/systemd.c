#include "systemd.h"

#include <sys/stat.h>
#include <sys/uio.h>
#include <unistd.h>

#define SD_JOURNAL_SUPPRESS_LOCATION /* its macros would name this file */
#include <systemd/sd-daemon.h>
#include <systemd/sd-journal.h>

#include "base/lazy.h"
#include "sonames.h"

struct sc_systemd {
#define SC_FN(name) __typeof__(&name) name;
#include "net/lazy/systemd.def"
#undef SC_FN
    bool journal;
    int n_sockets; /* descriptors from SD_LISTEN_FDS_START on */
    char **names;  /* "": it was taken */
};

bool sc_stderr_is_journal(void) {
    const char *stream = getenv("JOURNAL_STREAM"); /* also programs that a service starts on a terminal inherit it */
    unsigned long long device, inode;
    struct stat st;
    return stream && sscanf(stream, "%llu:%llu", &device, &inode) == 2 && fstat(STDERR_FILENO, &st) == 0 && st.st_dev == device && st.st_ino == inode;
}

struct sc_error *sc_systemd_open(struct sc_systemd **ret) {
    static const char *const names[] = {
#define SC_FN(name) #name,
#include "net/lazy/systemd.def"
#undef SC_FN
    };
    bool journal = sc_stderr_is_journal();
    *ret = NULL;
    if (!journal && !getenv("NOTIFY_SOCKET") && !getenv("LISTEN_FDS")) return NULL;
    struct sc_systemd *s = calloc(1, sizeof *s);
    SC_TRY_ALLOC(s);
    struct sc_error *e = sc_lazy_load(SC_SONAME_SYSTEMD, names, SC_COUNTOF(names), s);
    s->journal = journal;
    if (!e) s->n_sockets = s->sd_listen_fds_with_names(false, &s->names);
    if (s->n_sockets < 0) {
        e = SC_ERR(IO, {"action", "receive"}, {"path", "the sockets passed by systemd"}, {"reason", strerror(-s->n_sockets)});
        s->n_sockets = 0;
    }
    if (e)
        sc_systemd_close(s);
    else
        *ret = s;
    return e;
}

void sc_systemd_close(struct sc_systemd *s) {
    if (!s) return;
    for (int i = 0; i < s->n_sockets; i++) {
        if (s->names[i][0]) close(SD_LISTEN_FDS_START + i);
        free(s->names[i]);
    }
    free(s->names);
    free(s);
}

void sc_systemd_notify(const struct sc_systemd *s, const char *lines) {
    if (s) (void)s->sd_notify(false, lines); /* who does not hear us acts on that */
}

sc_ms sc_systemd_watchdog_ms(const struct sc_systemd *s) {
    uint64_t usec;
    return s && s->sd_watchdog_enabled(false, &usec) > 0 ? (sc_ms)(usec / 1000) : 0;
}

int sc_systemd_take_socket(struct sc_systemd *s, const char *name) {
    for (int i = 0; s && i < s->n_sockets; i++) {
        if (strcmp(s->names[i], name) != 0) continue;
        s->names[i][0] = 0;
        return SD_LISTEN_FDS_START + i;
    }
    return -1;
}

bool sc_systemd_log(const struct sc_systemd *s, int priority, const char *role, const char *text, const struct sc_error *e) {
    if (!s || !s->journal) return false;
    struct sc_arena a = {0};
    const char *const fields[] = {
        sc_arena_printf(&a, "MESSAGE=%s", text),
        sc_arena_printf(&a, "PRIORITY=%d", priority),
        sc_arena_printf(&a, "SPARKC_ROLE=%s", role),
        e ? sc_arena_printf(&a, "SPARKC_ERROR_CLASS=%s", sc_error_name(e)) : NULL,
        e ? sc_arena_printf(&a, "SPARKC_SQLSTATE=%s", sc_error_sqlstate(e)) : NULL,
    };
    struct iovec v[SC_COUNTOF(fields)];
    int n = 0;
    for (size_t i = 0; i < SC_COUNTOF(fields); i++)
        if (fields[i]) v[n++] = (struct iovec){(void *)(uintptr_t)fields[i], strlen(fields[i])};
    bool sent = fields[0] && s->sd_journal_sendv(v, n) == 0;
    sc_arena_free(&a);
    return sent;
}
