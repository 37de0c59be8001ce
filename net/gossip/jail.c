/* A filter of system calls: those that carrying frames takes, also in nanomsg's thread. The others fail with EPERM; even signals, so
 * that abort() ends with an illegal instruction instead. */
#include <errno.h>
#include <linux/audit.h>
#include <linux/filter.h>
#include <linux/seccomp.h>
#include <stddef.h>
#include <sys/prctl.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "wire.h"

#if defined __has_feature
#if __has_feature(address_sanitizer) || __has_feature(thread_sanitizer)
#define SANITIZED 1
#endif
#endif
#if defined __SANITIZE_ADDRESS__ || defined __SANITIZE_THREAD__
#define SANITIZED 1
#endif

#if defined __x86_64__
#define ARCH AUDIT_ARCH_X86_64
#elif defined __aarch64__
#define ARCH AUDIT_ARCH_AARCH64
#endif

#if defined ARCH && !defined SANITIZED /* sanitizers look at files of their own */

#define ALLOW(call) BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, (call), 0, 1), BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ALLOW)

const char *sc_wire_jail(void) {
    static const struct sock_filter filter[] = {
        BPF_STMT(BPF_LD | BPF_W | BPF_ABS, offsetof(struct seccomp_data, arch)),
        BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, ARCH, 1, 0),
        BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ERRNO | EPERM),
        BPF_STMT(BPF_LD | BPF_W | BPF_ABS, offsetof(struct seccomp_data, nr)),
        /* sockets */
        ALLOW(SYS_socket), ALLOW(SYS_connect), ALLOW(SYS_accept), ALLOW(SYS_accept4), ALLOW(SYS_shutdown), ALLOW(SYS_setsockopt), ALLOW(SYS_getsockopt),
        ALLOW(SYS_getsockname), ALLOW(SYS_getpeername), ALLOW(SYS_sendto), ALLOW(SYS_recvfrom), ALLOW(SYS_sendmsg), ALLOW(SYS_recvmsg), ALLOW(SYS_bind),
        /* descriptors */
        ALLOW(SYS_read), ALLOW(SYS_write), ALLOW(SYS_readv), ALLOW(SYS_writev), ALLOW(SYS_close), ALLOW(SYS_dup), ALLOW(SYS_fcntl), ALLOW(SYS_eventfd2),
        ALLOW(SYS_pipe2), ALLOW(SYS_ppoll), ALLOW(SYS_epoll_ctl), ALLOW(SYS_epoll_pwait), ALLOW(SYS_epoll_create1), ALLOW(SYS_prlimit64),
#if defined __x86_64__
        ALLOW(SYS_poll), ALLOW(SYS_epoll_wait), ALLOW(SYS_epoll_create), ALLOW(SYS_eventfd), ALLOW(SYS_pipe), ALLOW(SYS_getrlimit),
#endif
        /* time, memory, threads, the end */
        ALLOW(SYS_clock_gettime), ALLOW(SYS_gettimeofday), ALLOW(SYS_clock_nanosleep), ALLOW(SYS_nanosleep), ALLOW(SYS_restart_syscall), ALLOW(SYS_getrandom),
        ALLOW(SYS_brk), ALLOW(SYS_mmap), ALLOW(SYS_munmap), ALLOW(SYS_mremap), ALLOW(SYS_mprotect), ALLOW(SYS_madvise), ALLOW(SYS_futex),
        ALLOW(SYS_sched_yield), ALLOW(SYS_getpid), ALLOW(SYS_gettid), ALLOW(SYS_rt_sigaction), ALLOW(SYS_rt_sigprocmask),
        ALLOW(SYS_rt_sigreturn), ALLOW(SYS_rseq), ALLOW(SYS_set_robust_list), ALLOW(SYS_exit), ALLOW(SYS_exit_group),
        BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ERRNO | EPERM),
    };
    const struct sock_fprog program = {SC_COUNTOF(filter), (struct sock_filter *)(uintptr_t)filter};
    if (prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) != 0) return strerror(errno);
    long result = syscall(SYS_seccomp, SECCOMP_SET_MODE_FILTER, SECCOMP_FILTER_FLAG_TSYNC, &program);
    if (result < 0 && errno == EPERM) return "the call is not permitted; under systemd, add seccomp to SystemCallFilter=";
    if (result < 0) return strerror(errno);
    return result ? "another thread has a different filter" : NULL;
}

#else

const char *sc_wire_jail(void) { return "this build has none (another architecture, or a sanitizer)"; }

#endif
