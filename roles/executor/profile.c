/* Samples the tasks of one stage for a while, on the driver's request. On the loop's thread, but for the naming of
 * addresses, which reads a file. */
#include "metrics/account/account.h"
#include "metrics/account/sampling.h"
#include "metrics/profile/stacks.h"
#include "metrics/profile/symbols.h"
#include "private.h"
#include "roles/common/proto/messages.h"

#define PERIOD_MS (SC_SAMPLE_PERIOD_NS / 1000000)
#define POLLS_PER_PYTHON_SAMPLE 4u /* each takes the interpreter's lock from the function */
#define DURATION_MS_MAX 600000u
#define ANSWER_BYTES_MAX ((size_t)1 << 20)

struct profile {
    struct sc_executor *x; /* NULL: it was freed while the names were looked up */
    struct profile *next;  /* of those that are being named */
    uint64_t request;
    uint32_t stage, n_polls;
    sc_ms ends_at;
    struct sc_timer *timer;
    struct sc_arena mem;
    SC_VEC(struct sc_usage_account *) accounts;
    struct sc_buf polled, answer;
    struct sc_stacks native; /* its stacks are arrays of addresses */
    struct sc_stacks named;
    bool used_ebpf, used_timer;
};

/* ---- sampling ---- */

void sc_executor_profile_task(struct sc_executor *x, struct task *t) {
    struct profile *p = x->profile;
    if (!p || t->wire != p->stage || !t->account || !sc_vec_push(&p->mem, &p->accounts, t->account))
        return;
    sc_sampling_start(sc_account_sampling(sc_account_ref(t->account)));
}

static void record(struct profile *p) {
    struct sc_sample_header header;
    for (struct sc_reader r = sc_reader(p->polled.p, p->polled.n); !p->polled.failed && sc_get_left(&r);) {
        memcpy(&header, sc_get_bytes(&r, sizeof header), sizeof header);
        const struct sc_str stack = {(const char *)sc_get_bytes(&r, header.bytes), header.bytes};
        const uint64_t ms = (uint64_t)header.periods * PERIOD_MS;
        p->used_ebpf |= header.kind == SC_SAMPLE_EBPF;
        p->used_timer |= header.kind == SC_SAMPLE_TIMER;
        if (header.kind == SC_SAMPLE_PYTHON)
            sc_stacks_add(&p->named, stack, ms * POLLS_PER_PYTHON_SAMPLE);
        else
            sc_stacks_add(&p->native, stack, ms);
    }
    p->polled.n = 0;
}

static void poll_accounts(struct profile *p, bool is_last) {
    const bool asks_python = !is_last && p->n_polls++ % POLLS_PER_PYTHON_SAMPLE == 0;
    size_t n = 0;
    for (size_t i = 0; i < p->accounts.n; i++) {
        struct sc_usage_account *a = p->accounts.v[i];
        const bool is_done = is_last || !sc_account_has_other_users(a);
        sc_sampling_poll(sc_account_sampling(a), asks_python, &p->polled);
        if (!is_done) {
            p->accounts.v[n++] = a;
            continue;
        }
        sc_sampling_stop(sc_account_sampling(a));
        sc_account_unref(a);
    }
    p->accounts.n = n;
    record(p);
}

/* ---- the answer ---- */

/* The frames outside the task's work are the same in every stack, and only eBPF sees them. */
static bool is_entry(struct sc_str name) {
    return sc_str_starts(name, SC_STR("sc_executor_run_task")) || sc_str_starts(name, SC_STR("run_thread "));
}

static void name_stack(const struct sc_symbols *symbols, struct sc_str addresses, struct sc_buf *out) {
    const size_t root_bytes = sizeof "Engine" - 1;
    out->n = 0;
    sc_put_fmt(out, "Engine");
    for (size_t i = addresses.n / sizeof(uint64_t); i-- > 0;) {
        uint64_t address = 0;
        const size_t at = out->n;
        memcpy(&address, addresses.p + i * sizeof address, sizeof address);
        sc_put_u8(out, ';');
        /* A return address may be the first byte after its function. */
        const bool is_code = sc_symbols_put(symbols, (uintptr_t)address - (i > 0), out);
        if (out->failed)
            return;
        if (!is_code)
            out->n = at;
        else if (is_entry((struct sc_str){(const char *)out->p + at + 1, out->n - at - 1}))
            out->n = root_bytes;
    }
}

static void make_answer(void *arg) {
    struct profile *p = arg;
    struct sc_symbols *symbols = p->native.ms.n ? sc_symbols_load() : NULL;
    struct sc_buf name = {0};
    for (uint32_t i = 0; symbols && i < p->native.ms.n && !name.failed; i++) {
        const struct sc_map_entry *entry = &p->native.ms.entries[i];
        name_stack(symbols, entry->key, &name);
        const struct sc_str frames = {(const char *)name.p, name.failed ? 0 : name.n};
        sc_stacks_add(&p->named, sc_str_eqc(entry->key, SC_STACKS_OTHER) ? entry->key : frames,
                      *(uint64_t *)entry->value);
    }
    sc_stacks_put_folded(&p->named, ANSWER_BYTES_MAX, &p->answer);
    sc_buf_free(&name);
    sc_symbols_free(symbols);
}

static void free_profile(struct profile *p) {
    sc_stacks_free(&p->native);
    sc_stacks_free(&p->named);
    sc_buf_free(&p->polled);
    sc_buf_free(&p->answer);
    sc_arena_free(&p->mem);
    free(p);
}

static void send_answer(void *arg) {
    struct profile *p = arg;
    Sc__StackSamples m = SC__STACK_SAMPLES__INIT;
    m.request = p->request;
    m.folded = (ProtobufCBinaryData){p->answer.failed ? 0 : p->answer.n, p->answer.p};
    m.used_ebpf = p->used_ebpf;
    m.used_timer = p->used_timer;
    if (p->x) {
        struct profile **at = &p->x->named_profiles;
        while (*at != p)
            at = &(*at)->next;
        *at = p->next;
    }
    if (p->x && p->x->driver)
        (void)sc_msg_send(p->x->driver, SC_MSG_StackSamples, &m.base); /* a link that fails says so itself */
    free_profile(p);
}

static struct profile *end_sampling(struct sc_executor *x) {
    struct profile *p = x->profile;
    x->profile = NULL;
    if (p) {
        poll_accounts(p, true);
        sc_timer_free(p->timer);
    }
    return p;
}

static void finish(struct sc_executor *x) {
    struct profile *p = end_sampling(x);
    if (!p)
        return;
    p->next = x->named_profiles;
    x->named_profiles = p;
    if (!sc_loop_work(x->o.loop, make_answer, send_answer, p))
        send_answer(p);
}

static void on_time(void *arg) {
    struct sc_executor *x = arg;
    if (sc_now(sc_loop_clock(x->o.loop)) >= x->profile->ends_at)
        finish(x);
    else
        poll_accounts(x->profile, false);
}

void sc_executor_take_sample_request(struct sc_executor *x, const Sc__SampleStacks *m) {
    finish(x);
    if (!m->duration_ms)
        return;
    struct profile *p = malloc(sizeof *p);
    struct sc_timer *timer = p ? sc_timer_new(x->o.loop, on_time, x) : NULL;
    if (!timer) { /* the driver does without this executor's answer */
        free(p);
        return;
    }
    *p = (struct profile){.x = x, .request = m->request, .stage = m->stage, .timer = timer};
    p->ends_at = sc_now(sc_loop_clock(x->o.loop)) + SC_MIN(m->duration_ms, DURATION_MS_MAX);
    x->profile = p;
    sc_timer_start(timer, PERIOD_MS, PERIOD_MS);
    pthread_mutex_lock(&x->lock);
    for (struct task *t = x->queue; t; t = t->next)
        sc_executor_profile_task(x, t);
    for (struct task *t = x->running; t; t = t->next)
        sc_executor_profile_task(x, t);
    pthread_mutex_unlock(&x->lock);
}

void sc_executor_drop_profiles(struct sc_executor *x) {
    struct profile *p = end_sampling(x);
    if (p)
        free_profile(p);
    for (; x->named_profiles; x->named_profiles = x->named_profiles->next)
        x->named_profiles->x = NULL;
}
