#include "sampling.h"

#include <signal.h>
#include <sys/socket.h>
#include <ucontext.h>

#include "process.h"

#define TAKEN_BYTES_MAX ((size_t)1 << 20)
#define PYTHON_STACK_BYTES_MAX 8192u /* contrib/python/sparkc_worker/sampler.py */
#define PYTHON_ANSWERS_MAX 1024u     /* of one poll */
#define GOLDEN_RATIO 0x9e3779b97f4a7c15u

/* ---- without eBPF: a timer on the thread's CPU clock ---- */

struct registers {
    uintptr_t pc, frame, stack;
};

static struct registers registers_of(const ucontext_t *context) {
    const mcontext_t *m = &context->uc_mcontext;
#if defined(__x86_64__)
    return (struct registers){(uintptr_t)m->gregs[REG_RIP], (uintptr_t)m->gregs[REG_RBP], (uintptr_t)m->gregs[REG_RSP]};
#elif defined(__aarch64__)
    return (struct registers){m->pc, m->regs[29], m->sp};
#else
    (void)m;
    return (struct registers){0};
#endif
}

/* A library without frame pointers leaves any value in that register, so only the thread's own stack is read. */
__attribute__((no_sanitize("address", "thread"))) static void on_timer(int signal, siginfo_t *info, void *context) {
    struct sc_sampled *source = info->si_value.sival_ptr;
    (void)signal;
    if (info->si_code != SI_TIMER || !source)
        return;
    struct sc_stack_sample *sample = &source->own;
    const struct registers r = registers_of(context);
    const uintptr_t end = (uintptr_t)source->stack_end;
    uint32_t depth = 0;
    __atomic_fetch_add(&sample->sequence, 1, __ATOMIC_ACQ_REL);
    __atomic_store_n(&sample->frames[depth++], r.pc, __ATOMIC_RELAXED);
    for (uintptr_t at = r.frame, least = r.stack;
         depth < SC_STACK_FRAMES && at >= least && at < end && end - at >= 2 * sizeof at && at % sizeof at == 0;) {
        const uintptr_t *frame = (const uintptr_t *)at; /* NOLINT(performance-no-int-to-ptr) */
        __atomic_store_n(&sample->frames[depth++], frame[1], __ATOMIC_RELAXED);
        least = at + 2 * sizeof at;
        at = frame[0];
    }
    __atomic_store_n(&sample->depth, depth, __ATOMIC_RELAXED);
    __atomic_fetch_add(&sample->sequence, 1 + 2 * (uint32_t)SC_MAX(info->si_overrun, 0), __ATOMIC_RELEASE);
}

/* The handler stays, since a signal may be pending. A program that embeds the engine and uses SIGPROF keeps it. */
static bool owns_signal(void) {
    struct sigaction current;
    struct sigaction own = {.sa_sigaction = on_timer, .sa_flags = SA_SIGINFO | SA_RESTART};
    if (sigaction(SIGPROF, NULL, &current))
        return false;
    return current.sa_sigaction == on_timer || (current.sa_handler == SIG_DFL && !sigaction(SIGPROF, &own, NULL));
}

/* The first expiry is spread over a period, so that threads with less work than that get their share of the samples. */
static void start_timer(struct sc_sampled *source) {
    struct sigevent event = {.sigev_notify = SIGEV_THREAD_ID, .sigev_signo = SIGPROF, .sigev_value.sival_ptr = source};
    struct timespec now = {0};
    clockid_t clock = 0;
    event._sigev_un._tid = source->id; /* glibc has no public name for it before 2.41 */
    source->has_timer =
        owns_signal() && !pthread_getcpuclockid(source->thread, &clock) && !timer_create(clock, &event, &source->timer);
    clock_gettime(CLOCK_MONOTONIC, &now);
    const long first_ns = 1 + (long)(((uint64_t)now.tv_nsec * GOLDEN_RATIO >> 32) % SC_SAMPLE_PERIOD_NS);
    if (source->has_timer)
        timer_settime(source->timer, 0, &(struct itimerspec){{0, SC_SAMPLE_PERIOD_NS}, {0, first_ns}}, NULL);
}

/* ---- reading; all under the lock ---- */

static void take(struct sc_sampling *s, struct sc_sample_header header, const void *bytes) {
    if (s->taken.n > TAKEN_BYTES_MAX)
        return;
    sc_put_bytes(&s->taken, &header, sizeof header);
    sc_put_bytes(&s->taken, bytes, header.bytes);
}

static struct sc_stack_sample *sample_of(struct sc_sampled *source) {
    return source->ebpf ? source->ebpf : &source->own;
}

/* A sample stands for those that it has overwritten too. One that is being written counts at the next poll. */
static void read_thread(struct sc_sampling *s, struct sc_sampled *source) {
    const struct sc_stack_sample *sample = sample_of(source);
    uint64_t frames[SC_STACK_FRAMES];
    const uint32_t sequence = __atomic_load_n(&sample->sequence, __ATOMIC_ACQUIRE);
    if (sequence == source->seen || sequence % 2)
        return;
    const uint32_t depth = SC_MIN(__atomic_load_n(&sample->depth, __ATOMIC_ACQUIRE), SC_STACK_FRAMES);
    for (uint32_t i = 0; i < depth; i++)
        frames[i] = __atomic_load_n(&sample->frames[i], __ATOMIC_ACQUIRE);
    if (__atomic_load_n(&sample->sequence, __ATOMIC_ACQUIRE) != sequence)
        return;
    const uint32_t kind = source->ebpf ? SC_SAMPLE_EBPF : SC_SAMPLE_TIMER;
    take(s, (struct sc_sample_header){kind, (sequence - source->seen) / 2, depth * (uint32_t)sizeof *frames}, frames);
    source->seen = sequence;
}

/* `s` NULL: they are dropped. */
static void read_python(struct sc_sampling *s, const struct sc_sampled *source) {
    char text[PYTHON_STACK_BYTES_MAX];
    ssize_t n = 0;
    for (uint32_t i = 0; i < PYTHON_ANSWERS_MAX && (n = recv(source->python, text, sizeof text, MSG_DONTWAIT)) > 0; i++)
        if (s)
            take(s, (struct sc_sample_header){SC_SAMPLE_PYTHON, 1, (uint32_t)n}, text);
}

/* The request is the state of the worker's main thread. The worker cannot see that: its sampler stops that thread. */
static void ask_python(const struct sc_sampled *source) {
    const char state = sc_process_state(source->id);
    if (state)
        (void)send(source->python, &state, 1, MSG_DONTWAIT | MSG_NOSIGNAL);
}

static void read_source(struct sc_sampling *s, struct sc_sampled *source) {
    if (source->python >= 0)
        read_python(s, source);
    else
        read_thread(s, source);
}

static void begin(struct sc_sampled *source) {
    if (source->python >= 0) {
        read_python(NULL, source);
        return;
    }
    source->seen = __atomic_load_n(&sample_of(source)->sequence, __ATOMIC_ACQUIRE) & ~1u;
    if (source->ebpf)
        __atomic_store_n(&source->ebpf->is_wanted, 1, __ATOMIC_RELAXED);
    else
        start_timer(source);
}

static void end(struct sc_sampled *source) {
    if (source->ebpf)
        __atomic_store_n(&source->ebpf->is_wanted, 0, __ATOMIC_RELAXED);
    if (source->has_timer)
        timer_delete(source->timer);
    source->has_timer = false;
}

/* ---- the interface ---- */

void sc_sampling_add(struct sc_sampling *s, struct sc_sampled *source) {
    pthread_mutex_lock(&s->lock);
    LIST_INSERT_HEAD(&s->sources, source, link);
    if (s->is_on)
        begin(source);
    pthread_mutex_unlock(&s->lock);
}

void sc_sampling_remove(struct sc_sampling *s, struct sc_sampled *source) {
    pthread_mutex_lock(&s->lock);
    if (s->is_on) {
        end(source);
        read_source(s, source);
    }
    LIST_REMOVE(source, link);
    pthread_mutex_unlock(&s->lock);
}

void sc_sampling_identify(struct sc_sampling *s, struct sc_sampled *source, int id) {
    pthread_mutex_lock(&s->lock);
    source->id = id;
    pthread_mutex_unlock(&s->lock);
}

void sc_sampling_start(struct sc_sampling *s) {
    pthread_mutex_lock(&s->lock);
    for (struct sc_sampled *x = LIST_FIRST(&s->sources); x && !s->is_on; x = LIST_NEXT(x, link))
        begin(x);
    s->is_on = true;
    pthread_mutex_unlock(&s->lock);
}

void sc_sampling_poll(struct sc_sampling *s, bool asks_python, struct sc_buf *ret) {
    pthread_mutex_lock(&s->lock);
    for (struct sc_sampled *x = LIST_FIRST(&s->sources); x && s->is_on; x = LIST_NEXT(x, link)) {
        read_source(s, x);
        if (asks_python && x->python >= 0 && x->id)
            ask_python(x);
    }
    if (s->taken.failed)
        sc_buf_free(&s->taken);
    sc_put_bytes(ret, s->taken.p, s->taken.n);
    s->taken.n = 0;
    pthread_mutex_unlock(&s->lock);
}

void sc_sampling_stop(struct sc_sampling *s) {
    pthread_mutex_lock(&s->lock);
    for (struct sc_sampled *x = LIST_FIRST(&s->sources); x && s->is_on; x = LIST_NEXT(x, link))
        end(x);
    s->is_on = false;
    sc_buf_free(&s->taken);
    pthread_mutex_unlock(&s->lock);
}
