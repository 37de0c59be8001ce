/* Functions of glibc 2.32 and 2.34, for builds against 2.31. Their contracts are glibc's, except as noted. */
#ifndef SC_BASE_OLD_GLIBC_H
#define SC_BASE_OLD_GLIBC_H

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <signal.h>
#include <spawn.h>
#include <string.h>
#include <sys/syscall.h>
#include <unistd.h>

#if !__GLIBC_PREREQ(2, 32)
/* May be translated. */
static inline const char *strerrordesc_np(int code) {
    return strerror(code);
}

static inline const char *sigabbrev_np(int number) {
#define SC_SIGNAL(name) [SIG##name] = #name
    static const char *const names[NSIG] = {
        SC_SIGNAL(HUP),    SC_SIGNAL(INT),  SC_SIGNAL(QUIT),  SC_SIGNAL(ILL),  SC_SIGNAL(TRAP), SC_SIGNAL(ABRT),
        SC_SIGNAL(BUS),    SC_SIGNAL(FPE),  SC_SIGNAL(KILL),  SC_SIGNAL(USR1), SC_SIGNAL(SEGV), SC_SIGNAL(USR2),
        SC_SIGNAL(PIPE),   SC_SIGNAL(ALRM), SC_SIGNAL(TERM),  SC_SIGNAL(CHLD), SC_SIGNAL(CONT), SC_SIGNAL(STOP),
        SC_SIGNAL(TSTP),   SC_SIGNAL(TTIN), SC_SIGNAL(TTOU),  SC_SIGNAL(URG),  SC_SIGNAL(XCPU), SC_SIGNAL(XFSZ),
        SC_SIGNAL(VTALRM), SC_SIGNAL(PROF), SC_SIGNAL(WINCH), SC_SIGNAL(POLL), SC_SIGNAL(PWR),  SC_SIGNAL(SYS)};
#undef SC_SIGNAL
    return number > 0 && number < NSIG ? names[number] : NULL;
}
#endif

#if !__GLIBC_PREREQ(2, 34)
/* Closes the descriptors in the range, or has `files` do so. Returns an errno. Async-signal-safe without `files`. */
static inline int sc_close_listed(unsigned first, unsigned last, posix_spawn_file_actions_t *files) {
    _Alignas(struct dirent64) char entries[2048];
    const int list = open("/proc/self/fd", O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    int failure = list < 0 ? errno : 0;
    for (ssize_t n; !failure && (n = getdents64(list, entries, sizeof entries)) != 0;) {
        failure = n < 0 ? errno : 0;
        for (ssize_t at = 0; at < n && !failure;) {
            const struct dirent64 *entry = (const void *)(entries + at);
            unsigned fd = 0;
            at += entry->d_reclen;
            for (const char *digit = entry->d_name; *digit >= '0'; digit++)
                fd = fd * 10 + (unsigned)(*digit - '0');
            if (entry->d_name[0] == '.' || fd < first || fd > last || (int)fd == list)
                continue;
            if (files)
                failure = posix_spawn_file_actions_addclose(files, (int)fd);
            else
                close((int)fd);
        }
    }
    if (list >= 0)
        close(list);
    return failure;
}

/* Takes no flags. */
static inline int close_range(unsigned first, unsigned last, int flags) {
    if (flags || first > last) {
        errno = EINVAL;
        return -1;
    }
#ifdef SYS_close_range
    if (!syscall(SYS_close_range, first, last, 0))
        return 0;
#endif
    if (sc_close_listed(first, last, NULL))
        for (unsigned fd = first, end = (unsigned)getdtablesize(); fd <= last && fd < end; fd++)
            close((int)fd);
    return 0;
}

static inline void closefrom(int first) {
    (void)close_range((unsigned)first, UINT_MAX, 0);
}

/* Misses a descriptor that another thread opens without O_CLOEXEC between this call and the spawn. */
static inline int posix_spawn_file_actions_addclosefrom_np(posix_spawn_file_actions_t *files, int first) {
    return sc_close_listed((unsigned)first, UINT_MAX, files);
}
#endif

#endif
