/* Preloaded into every process of a job by bench_locks.py: adds up for how long each mutex is held, by call site.
 *
 * The figures lie in a shared mapping of the file $SC_LOCKS_DIR/PID, so a process that is killed leaves them too.
 * A hold is timed by the monotonic clock, which costs no system call. The time for which the thread did not run is
 * then subtracted, so preemption and blocking do not count. */
#include <dlfcn.h>
#include <fcntl.h>
#include <limits.h>
#include <link.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdbool.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <time.h>
#include <unistd.h>

#define SLOTS 65536u
#define PROBES_MAX 64u
#define DEPTH_MAX 16u        /* of locks that a thread holds at once */
#define SAMPLE_GAP_NS 100000 /* between two readings of a thread's CPU clock */
#define LONG_HOLD_NS 10000   /* a shorter hold was not preempted */
#define EXPORT __attribute__((visibility("default")))

/* bench_locks.py reads these two as 64-bit words. */
struct slot {
    _Atomic uint64_t key, mutex, site, holds, held_ns;
    _Atomic uint64_t thread; /* the only one that came here, or UINT64_MAX */
};

struct table {
    _Atomic uint64_t cpu_ns, lost_holds;
    struct slot slots[SLOTS];
};

struct hold {
    const pthread_mutex_t *mutex;
    uintptr_t site;
    int64_t start_ns, idle_ns;
};

static struct table *table; /* NULL: nothing is measured */
static uintptr_t program_base;
static _Atomic uint64_t n_threads;

static _Thread_local struct {
    uint64_t number;
    int64_t sampled_ns, cpu_ns;
    uint32_t depth;
    struct hold holds[DEPTH_MAX];
} self __attribute__((tls_model("initial-exec")));

static struct {
    int (*lock)(pthread_mutex_t *);
    int (*trylock)(pthread_mutex_t *);
    int (*unlock)(pthread_mutex_t *);
    int (*wait)(pthread_cond_t *, pthread_mutex_t *);
    int (*timedwait)(pthread_cond_t *, pthread_mutex_t *, const struct timespec *);
} libc;

/* ---- starting ---- */

static void find_functions(void) {
    if (libc.timedwait)
        return;
    *(void **)&libc.lock = dlsym(RTLD_NEXT, "pthread_mutex_lock");
    *(void **)&libc.trylock = dlsym(RTLD_NEXT, "pthread_mutex_trylock");
    *(void **)&libc.unlock = dlsym(RTLD_NEXT, "pthread_mutex_unlock");
    *(void **)&libc.wait = dlsym(RTLD_NEXT, "pthread_cond_wait");
    *(void **)&libc.timedwait = dlsym(RTLD_NEXT, "pthread_cond_timedwait");
}

static int note_program(struct dl_phdr_info *info, size_t size, void *arg) {
    (void)size;
    (void)arg;
    program_base = info->dlpi_addr;
    return 1; /* the first object is the program */
}

static void open_table(void) {
    const char *directory = getenv("SC_LOCKS_DIR");
    char path[PATH_MAX];
    table = NULL;
    self.sampled_ns = self.cpu_ns = 0;
    if (!directory || snprintf(path, sizeof path, "%s/%d", directory, getpid()) >= (int)sizeof path)
        return;
    const int fd = open(path, O_RDWR | O_CREAT | O_TRUNC | O_CLOEXEC, 0600);
    if (fd < 0)
        return;
    void *p = ftruncate(fd, sizeof *table) ? MAP_FAILED
                                           : mmap(NULL, sizeof *table, PROT_READ | PROT_WRITE, MAP_SHARED, fd, 0);
    close(fd);
    table = p == MAP_FAILED ? NULL : p;
}

__attribute__((constructor)) static void start(void) {
    find_functions();
    dl_iterate_phdr(note_program, NULL);
    open_table();
    pthread_atfork(NULL, NULL, open_table);
}

/* ---- measuring ---- */

static int64_t read_clock(clockid_t clock) {
    struct timespec t;
    clock_gettime(clock, &t);
    return t.tv_sec * 1000000000 + t.tv_nsec;
}

static void sample_cpu(void) {
    const int64_t cpu_ns = read_clock(CLOCK_THREAD_CPUTIME_ID);
    table->cpu_ns += (uint64_t)(cpu_ns - self.cpu_ns);
    self.cpu_ns = cpu_ns;
    self.sampled_ns = read_clock(CLOCK_MONOTONIC);
}

static void record(const struct hold *h, int64_t ns) {
    const uint64_t key = (((uintptr_t)h->mutex * 0x9e3779b97f4a7c15u + h->site) * 0xbf58476d1ce4e5b9u) | 1;
    if (!self.number)
        self.number = ++n_threads;
    for (uint32_t i = 0; i < PROBES_MAX; i++) {
        struct slot *s = &table->slots[((key >> 40) + i) % SLOTS];
        uint64_t found = 0, thread = 0;
        if (!atomic_compare_exchange_strong(&s->key, &found, key) && found != key)
            continue;
        if (!found) {
            s->mutex = (uintptr_t)h->mutex;
            s->site = h->site - program_base;
        }
        if (!atomic_compare_exchange_strong(&s->thread, &thread, self.number) && thread != self.number)
            s->thread = UINT64_MAX;
        s->holds++;
        s->held_ns += ns > 0 ? (uint64_t)ns : 0;
        return;
    }
    table->lost_holds++;
}

static void begin_hold(const pthread_mutex_t *mutex, uintptr_t site) {
    if (!table || !site)
        return;
    if (self.depth == DEPTH_MAX) {
        table->lost_holds++;
        return;
    }
    int64_t now_ns = read_clock(CLOCK_MONOTONIC);
    if (now_ns - self.sampled_ns > SAMPLE_GAP_NS) {
        sample_cpu();
        now_ns = self.sampled_ns;
    }
    self.holds[self.depth++] = (struct hold){mutex, site, now_ns, self.sampled_ns - self.cpu_ns};
}

/* Returns where the mutex was locked, or 0 if that is not known. */
static uintptr_t end_hold(const pthread_mutex_t *mutex) {
    for (uint32_t i = self.depth; table && i-- > 0;) {
        const struct hold h = self.holds[i];
        if (h.mutex != mutex)
            continue;
        int64_t ns = read_clock(CLOCK_MONOTONIC) - h.start_ns;
        if (ns > LONG_HOLD_NS) {
            sample_cpu();
            ns = self.sampled_ns - h.start_ns - (self.sampled_ns - self.cpu_ns - h.idle_ns);
        }
        self.holds[i] = self.holds[--self.depth];
        record(&h, ns);
        return h.site;
    }
    return 0;
}

/* ---- what the program calls ---- */

EXPORT int pthread_mutex_lock(pthread_mutex_t *mutex) {
    find_functions();
    const int status = libc.lock(mutex);
    begin_hold(mutex, status ? 0 : (uintptr_t)__builtin_return_address(0));
    return status;
}

EXPORT int pthread_mutex_trylock(pthread_mutex_t *mutex) {
    find_functions();
    const int status = libc.trylock(mutex);
    begin_hold(mutex, status ? 0 : (uintptr_t)__builtin_return_address(0));
    return status;
}

EXPORT int pthread_mutex_unlock(pthread_mutex_t *mutex) {
    find_functions();
    end_hold(mutex);
    return libc.unlock(mutex);
}

EXPORT int pthread_cond_wait(pthread_cond_t *cond, pthread_mutex_t *mutex) {
    find_functions();
    const uintptr_t site = end_hold(mutex);
    const int status = libc.wait(cond, mutex);
    begin_hold(mutex, site);
    return status;
}

EXPORT int pthread_cond_timedwait(pthread_cond_t *cond, pthread_mutex_t *mutex, const struct timespec *abstime) {
    find_functions();
    const uintptr_t site = end_hold(mutex);
    const int status = libc.timedwait(cond, mutex, abstime);
    begin_hold(mutex, site);
    return status;
}
