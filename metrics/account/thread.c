/* With a row in the eBPF table, a thread only publishes why it is about to block, and the programs time the sleep.
 * Without one, its sleep is the elapsed time that is neither on its CPU clock nor in its schedstat. */
#include "thread.h"

#include <errno.h>
#include <fcntl.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <signal.h>
#include <stdlib.h>
#include <sys/resource.h>
#include <time.h>
#include <unistd.h>

#include "base/str.h"
#include "sampling.h"
#include "wait.h"

/* Each bounds both the cost of measuring and its error. */
#define SHORT_WORK_NS 100000u /* less is not sampled, and a younger sample serves as the next baseline */
#define SHORT_WAIT_NS 30000u  /* a call that returns sooner has not slept */
#define STALE_NS 500000u      /* an older reading of the clocks does not serve as the start of a wait */
#define DISTURBED_NS 50000u   /* reading the clocks takes longer only if the thread is preempted */
#define READ_ATTEMPTS 3
#define BLOCK_BYTES 512u /* getrusage's unit */

struct clocks {
    uint64_t at_ns, cpu_ns, run_queue_ns, timeslices;
};

struct thread {
    struct sc_usage_account *account; /* NULL: between two tasks */
    enum sc_account_role role;
    bool is_known, has_opened, has_marked;
    int schedstat;
    uint64_t born_ns; /* 0: unknown */
    const struct sc_shared_counters *shared;
    struct sc_thread_row *row;
    struct clocks clocks;              /* the last reading */
    struct sc_usage_counters measured; /* waits and traffic that no program counts */
    struct sc_usage_counters sample;   /* the last one */
    uint64_t sampled_ns, entered_ns, wait_began_ns;
    enum sc_wait_cause cause;
    struct sc_sampled sampled;
};

static _Thread_local struct thread self;

static uint64_t clock_ns(clockid_t clock) {
    struct timespec t = {0};
    clock_gettime(clock, &t);
    return (uint64_t)t.tv_sec * 1000000000 + (uint64_t)t.tv_nsec;
}

static uint64_t minus(uint64_t a, uint64_t b) {
    return a > b ? a - b : 0;
}

static bool is_from_ebpf(const struct thread *t, unsigned bit) {
    return t->row && t->shared->from_ebpf >> bit & 1;
}

/* Opening the file costs more than a short-lived thread can have waited. */
static void read_schedstat(struct thread *t, struct clocks *c) {
    char text[128];
    char *at;
    if (!t->has_opened && t->born_ns && minus(c->at_ns - t->born_ns, c->cpu_ns) < STALE_NS)
        return;
    if (!t->has_opened)
        t->schedstat = open("/proc/thread-self/schedstat", O_RDONLY | O_CLOEXEC);
    t->has_opened = true;
    const ssize_t n = t->schedstat < 0 ? 0 : pread(t->schedstat, text, sizeof text - 1, 0);
    if (n <= 0)
        return;
    text[n] = 0;
    (void)strtoull(text, &at, 10); /* CPU time, which is up to a tick behind */
    c->run_queue_ns = strtoull(at, &at, 10);
    c->timeslices = strtoull(at, NULL, 10);
}

/* The system calls invite preemption, after which the readings would belong to different times. */
static void read_clocks(struct thread *t, uint64_t now_ns) {
    struct clocks *c = &t->clocks;
    for (int attempt = 0; attempt < READ_ATTEMPTS; attempt++) {
        c->at_ns = now_ns;
        c->cpu_ns = clock_ns(CLOCK_THREAD_CPUTIME_ID);
        if (t->row)
            return;
        read_schedstat(t, c);
        now_ns = clock_ns(CLOCK_MONOTONIC);
        if (now_ns - c->at_ns < DISTURBED_NS)
            return;
    }
}

static void take_sample(struct thread *t, uint64_t now_ns) {
    struct rusage usage = {0};
    read_clocks(t, now_ns);
    getrusage(RUSAGE_THREAD, &usage);
    t->sampled_ns = t->clocks.at_ns;
    t->sample = t->measured;
    t->sample.v[SC_U_CPU_NS] = t->clocks.cpu_ns;
    t->sample.v[SC_U_RUN_QUEUE_NS] = t->clocks.run_queue_ns;
    t->sample.v[SC_U_READ_BYTES] = (uint64_t)usage.ru_inblock * BLOCK_BYTES;
    t->sample.v[SC_U_WRITTEN_BYTES] = (uint64_t)usage.ru_oublock * BLOCK_BYTES;
    t->sample.v[SC_U_MAJOR_FAULTS] = (uint64_t)usage.ru_majflt;
    sc_shared_counters_read(t->shared, t->row, &t->sample);
}

static void introduce(struct thread *t, const struct sc_usage_account *a) {
    sigset_t timer_signal;
    t->is_known = true;
    t->shared = sc_account_shared(a);
    t->sampled = (struct sc_sampled){.id = gettid(), .python = -1, .thread = pthread_self()};
    t->row = sc_shared_counters_find(t->shared, t->sampled.id);
    t->sampled.ebpf = is_from_ebpf(t, SC_STACKS_BIT) ? &t->row->stack : NULL;
    sigemptyset(&timer_signal);
    sigaddset(&timer_signal, SIGPROF);
    if (!t->sampled.ebpf)
        pthread_sigmask(SIG_UNBLOCK, &timer_signal, NULL);
}

static void bind_account(struct thread *t, struct sc_usage_account *a, enum sc_account_role role, const void *frame) {
    t->account = a;
    t->role = role;
    t->has_marked = false;
    if (!t->is_known)
        introduce(t, a);
    t->sampled.stack_end = frame;
    sc_sampling_add(sc_account_sampling(a), &t->sampled);
}

void sc_thread_enter(struct sc_usage_account *a, enum sc_account_role role) {
    struct thread *t = &self;
    if (!a)
        return;
    bind_account(t, a, role, __builtin_frame_address(0));
    t->entered_ns = clock_ns(CLOCK_MONOTONIC);
    if (t->entered_ns - t->sampled_ns < SHORT_WORK_NS)
        return;
    take_sample(t, t->entered_ns);
    t->entered_ns = t->sampled_ns;
}

/* A baseline from before the work began would add what short tasks have been charged already. */
static void limit_to_elapsed(struct sc_usage_counters *before, const struct sc_usage_counters *after,
                             uint64_t left_ns) {
    static const enum sc_usage_counter times[] = {SC_U_DISK_WAIT_NS, SC_U_NETWORK_WAIT_NS, SC_U_PYTHON_WAIT_NS,
                                                  SC_U_RUN_QUEUE_NS, SC_U_CPU_NS};
    for (size_t i = 0; i < SC_COUNTOF(times); i++) {
        const uint64_t spent_ns = minus(after->v[times[i]], before->v[times[i]]);
        const uint64_t charged_ns = SC_MIN(spent_ns, left_ns);
        before->v[times[i]] += spent_ns - charged_ns;
        left_ns -= charged_ns;
    }
}

static void charge_sample(struct thread *t, uint64_t now_ns) {
    struct sc_usage_counters before = t->sample;
    take_sample(t, now_ns);
    now_ns = clock_ns(CLOCK_MONOTONIC);
    limit_to_elapsed(&before, &t->sample, now_ns - t->entered_ns);
    sc_account_charge(t->account, t->role, &before, &t->sample);
    t->entered_ns = now_ns;
}

void sc_thread_settle(void) {
    struct thread *t = &self;
    if (!t->account)
        return;
    const uint64_t now_ns = clock_ns(CLOCK_MONOTONIC);
    if (now_ns - t->entered_ns >= SC_SETTLE_NS)
        charge_sample(t, now_ns);
}

void sc_thread_leave(void) {
    struct thread *t = &self;
    if (!t->account)
        return;
    sc_sampling_remove(sc_account_sampling(t->account), &t->sampled);
    const uint64_t now_ns = clock_ns(CLOCK_MONOTONIC);
    if (now_ns - t->entered_ns < SHORT_WORK_NS && !t->has_marked) {
        const struct sc_usage_counters before = t->sample;
        struct sc_usage_counters after = before;
        after.v[SC_U_CPU_NS] += now_ns - t->entered_ns;
        sc_account_charge(t->account, t->role, &before, &after);
    } else {
        charge_sample(t, now_ns);
    }
    t->account = NULL;
}

void sc_thread_finish(void) {
    if (self.has_opened && self.schedstat >= 0)
        close(self.schedstat);
    self = (struct thread){0};
}

struct sc_usage_account *sc_thread_account(void) {
    return self.account;
}

/* ---- threads of one task ---- */

struct start {
    struct sc_usage_account *account;
    enum sc_account_role role;
    uint64_t at_ns;
    void *(*run)(void *);
    void *arg;
};

/* A new thread's counters are zero, which is its baseline. */
static void *run_thread(void *arg) {
    const struct start s = *(const struct start *)arg;
    free(arg);
    bind_account(&self, s.account, s.role, __builtin_frame_address(0));
    self.born_ns = self.entered_ns = self.clocks.at_ns = s.at_ns;
    void *result = s.run(s.arg);
    sc_thread_leave();
    sc_thread_finish();
    sc_account_unref(s.account);
    return result;
}

int sc_thread_start(pthread_t *ret, enum sc_account_role role, void *(*run)(void *), void *arg) {
    struct sc_usage_account *a = self.account;
    if (!a)
        return pthread_create(ret, NULL, run, arg);
    struct start *s = malloc(sizeof *s);
    if (!s)
        return ENOMEM;
    *s = (struct start){sc_account_ref(a), role, clock_ns(CLOCK_MONOTONIC), run, arg};
    const int failure = pthread_create(ret, NULL, run_thread, s);
    if (failure) {
        sc_account_unref(a);
        free(s);
    }
    return failure;
}

/* ---- wait.h ---- */

static void count(struct thread *t, enum sc_usage_counter counter, uint64_t amount) {
    if (is_from_ebpf(t, counter))
        return;
    t->has_marked = true;
    t->measured.v[counter] += amount;
    sc_shared_counters_report(t->shared, counter, amount);
}

void sc_wait_begin(enum sc_wait_cause cause) {
    struct thread *t = &self;
    if (!t->account)
        return;
    t->has_marked = true;
    if (t->row) {
        __atomic_store_n(&t->row->cause, cause, __ATOMIC_RELAXED);
        return;
    }
    t->cause = cause;
    t->wait_began_ns = clock_ns(CLOCK_MONOTONIC);
    if (t->wait_began_ns - t->clocks.at_ns < STALE_NS)
        return;
    const int saved = errno;
    read_clocks(t, t->wait_began_ns);
    t->wait_began_ns = t->clocks.at_ns;
    errno = saved;
}

static void measure_wait(struct thread *t) {
    const uint64_t now_ns = clock_ns(CLOCK_MONOTONIC);
    if (now_ns - t->wait_began_ns < SHORT_WAIT_NS)
        return;
    const struct clocks before = t->clocks;
    read_clocks(t, now_ns);
    const struct clocks *after = &t->clocks;
    if (after->timeslices && after->timeslices == before.timeslices)
        return; /* it never left the CPU: a hypervisor took the missing time */
    const uint64_t awake_ns = after->cpu_ns - before.cpu_ns + after->run_queue_ns - before.run_queue_ns;
    const uint64_t slept_ns = minus(after->at_ns - before.at_ns, awake_ns);
    count(t, (enum sc_usage_counter)t->cause, SC_MIN(slept_ns, now_ns - t->wait_began_ns));
}

ssize_t sc_wait_end(ssize_t result) {
    struct thread *t = &self;
    if (!t->account)
        return result;
    const int saved = errno;
    if (t->row)
        __atomic_store_n(&t->row->cause, SC_WAIT_OTHER, __ATOMIC_RELAXED);
    else
        measure_wait(t);
    sc_thread_settle();
    errno = saved;
    return result;
}

void sc_count_traffic(uint64_t sent_bytes, uint64_t received_bytes) {
    struct thread *t = &self;
    if (!t->account)
        return;
    count(t, SC_U_SENT_BYTES, sent_bytes);
    count(t, SC_U_RECEIVED_BYTES, received_bytes);
}

void sc_count_retransmits(int fd, uint32_t *counted) {
    struct thread *t = &self;
    struct tcp_info info;
    socklen_t size = sizeof info;
    const int saved = errno;
    if (t->account && !is_from_ebpf(t, SC_U_RETRANSMITS) && !getsockopt(fd, IPPROTO_TCP, TCP_INFO, &info, &size)) {
        count(t, SC_U_RETRANSMITS, info.tcpi_total_retrans - *counted);
        *counted = info.tcpi_total_retrans;
    }
    errno = saved;
}
