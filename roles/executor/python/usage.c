#include "usage.h"

#include <time.h>

#include "metrics/account/process.h"
#include "metrics/account/thread.h"

/* A row lacks the timeslice that is under way, and /proc lacks children that still run: the larger value is right. */
static bool read_counters(int pid, struct sc_usage_counters *ret) {
    const struct sc_shared_counters *shared = sc_account_shared(sc_thread_account());
    if (!sc_thread_account() || !sc_process_counters(pid, ret, NULL))
        return false;
    sc_shared_counters_read(shared, sc_shared_counters_find(shared, pid), ret);
    return true;
}

static void charge(struct sc_python_usage *u, int pid, enum sc_account_role role) {
    struct sc_usage_counters now;
    if (!read_counters(pid, &now))
        return;
    sc_account_charge(sc_thread_account(), role, &u->charged, &now);
    u->charged = now;
}

static int64_t now_s(void) {
    struct timespec t = {0};
    clock_gettime(CLOCK_MONOTONIC_COARSE, &t);
    return t.tv_sec;
}

void sc_python_usage_requested(struct sc_python_usage *u) {
    (void)read_counters(u->daemon, &u->charged);
}

void sc_python_usage_started(struct sc_python_usage *u, int worker) {
    charge(u, u->daemon, SC_ROLE_PYTHON_DAEMON);
    u->worker = worker;
    u->charged = (struct sc_usage_counters){0};
    if (u->account)
        sc_sampling_identify(sc_account_sampling(u->account), &u->sampled, worker);
}

void sc_python_usage_begin(struct sc_python_usage *u) {
    u->account = sc_account_ref(sc_thread_account());
    u->sampled.id = u->worker;
    u->charged_s = now_s();
    if (u->account)
        sc_sampling_add(sc_account_sampling(u->account), &u->sampled);
}

void sc_python_usage_settle(struct sc_python_usage *u) {
    if (!u->account || !u->worker || now_s() == u->charged_s)
        return;
    u->charged_s = now_s();
    charge(u, u->worker, SC_ROLE_PYTHON);
}

void sc_python_usage_charge(struct sc_python_usage *u) {
    if (u->account)
        sc_sampling_remove(sc_account_sampling(u->account), &u->sampled);
    sc_account_unref(u->account);
    u->account = NULL;
    if (u->worker)
        charge(u, u->worker, SC_ROLE_PYTHON);
}
