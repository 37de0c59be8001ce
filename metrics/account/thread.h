/* Charging the calling thread's work to an account. */
#ifndef SC_ACCOUNT_THREAD_H
#define SC_ACCOUNT_THREAD_H

#include <pthread.h>

#include "account.h"

/* Not nested. The caller holds a reference until it has left. Work that takes less than 0.1 ms and marks no wait is
 * charged as CPU time, without a system call. */
void sc_thread_enter(struct sc_usage_account *a, enum sc_account_role role);
void sc_thread_leave(void);
/* Charges the work so far if the last charge is older than SC_SETTLE_NS, so that the account of a running task is
 * recent. The end of every marked wait does this too. Not during such a wait. */
#define SC_SETTLE_NS 250000000u
void sc_thread_settle(void);
/* Before a thread that has entered an account exits. */
void sc_thread_finish(void);

/* The account that this thread works for, borrowed; NULL: none. */
struct sc_usage_account *sc_thread_account(void);

/* pthread_create for a thread that works for the caller's account from its start to its end. */
int sc_thread_start(pthread_t *ret, enum sc_account_role role, void *(*run)(void *), void *arg);

#endif
