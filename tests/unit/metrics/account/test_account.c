/* Real load, compared with the kernel's own counters. Each load runs in a metered child process: without eBPF, and with
 * it where this kernel permits. */
#include <arpa/inet.h>
#include <fcntl.h>
#include <linux/filter.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <sched.h>
#include <stdarg.h>
#include <stdatomic.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

#include <setjmp.h>

#include <cmocka.h>

#include "metrics/account/process.h"
#include "metrics/account/sampling.h"
#include "metrics/account/thread.h"
#include "metrics/account/wait.h"
#include "metrics/bpf/load.h"
#include "metrics/bpf/meter.h"
#include "metrics/bpf/pressure.h"
#include "metrics/events/task_metrics.h"
#include "roles/common/proto/usage.h"
#include "roles/executor/python/usage.h"
#include "tests/support/process.h"
#include "tests/support/skip.h"

#define MS UINT64_C(1000000)
#define MIB ((size_t)1 << 20)
#define DISK_WRITES 8u
#define SERIES_MAX 80u

struct outcome { /* shared with the child */
    struct sc_task_metrics task;
    struct sc_usage process;
    struct rusage reaped;
    uint64_t elapsed_ns, expected, thread_cpu_ns;
    uint32_t from_ebpf;
};

static struct outcome *out;

/* The thread that removes the last child's table may still be in its system call when the next child is forked. */
__attribute__((visibility("default"))) const char *__tsan_default_options(void); // NOLINT: the sanitizer's name
const char *__tsan_default_options(void) {                                       // NOLINT
    return "die_after_fork=0";
}

/* In the child, where cmocka cannot report. */
static void require(bool condition) {
    if (!condition)
        abort();
}

static uint64_t clock_ns(clockid_t clock) {
    struct timespec t;
    clock_gettime(clock, &t);
    return (uint64_t)t.tv_sec * 1000 * MS + (uint64_t)t.tv_nsec;
}

static void spin(uint64_t ns) {
    for (const uint64_t end = clock_ns(CLOCK_THREAD_CPUTIME_ID) + ns; clock_ns(CLOCK_THREAD_CPUTIME_ID) < end;)
        continue;
}

static void run_task(void (*load)(void), const struct sc_shared_counters *shared) {
    struct sc_usage_account *a = sc_account_new(shared);
    const uint64_t began_ns = clock_ns(CLOCK_MONOTONIC);
    sc_thread_enter(a, SC_ROLE_COMPUTE);
    load();
    sc_thread_leave();
    out->elapsed_ns = clock_ns(CLOCK_MONOTONIC) - began_ns;
    out->from_ebpf = shared->from_ebpf;
    sc_account_read(a, &out->task);
    sc_account_unref(a);
    sc_thread_finish();
}

struct slot {
    void (*load)(void);
    struct sc_shared_counters shared;
};

static void *run_slot(void *arg) {
    const struct slot *s = arg;
    run_task(s->load, &s->shared);
    return NULL;
}

static _Noreturn void be_executor(int channel, void (*load)(void)) {
    _Alignas(struct cmsghdr) char control[CMSG_SPACE(2 * sizeof(int))] = {0};
    struct iovec byte = {&(char){0}, 1};
    struct msghdr m = {.msg_iov = &byte, .msg_iovlen = 1, .msg_control = control, .msg_controllen = sizeof control};
    struct slot slot = {load};
    int fds[2];
    pthread_t thread;
    require(recvmsg(channel, &m, 0) == 1);
    memcpy(fds, CMSG_DATA((struct cmsghdr *)control), sizeof fds);
    sc_shared_counters_map(fds[0], fds[1], &slot.shared);
    require(slot.shared.page && !pthread_create(&thread, NULL, run_slot, &slot));
    pthread_join(thread, NULL);
    _exit(0);
}

static void send_descriptors(int channel, struct sc_meter_descriptors d) {
    _Alignas(struct cmsghdr) char control[CMSG_SPACE(2 * sizeof(int))] = {0};
    struct iovec byte = {&(char){0}, 1};
    const struct msghdr m = {
        .msg_iov = &byte, .msg_iovlen = 1, .msg_control = control, .msg_controllen = sizeof control};
    const int fds[2] = {d.page, d.table < 0 ? d.page : d.table};
    *(struct cmsghdr *)control = (struct cmsghdr){CMSG_LEN(sizeof fds), SOL_SOCKET, SCM_RIGHTS};
    memcpy(CMSG_DATA((struct cmsghdr *)control), fds, sizeof fds);
    assert_int_equal(sendmsg(channel, &m, 0), 1);
    close(d.page);
    close(d.table);
}

/* GCC's AddressSanitizer leaves its allocator locked in a child if another thread is in it at the fork. */
static void await_other_threads(void) {
#ifdef __SANITIZE_ADDRESS__
    const nlink_t links_of_one_thread = 3;
    struct stat threads;
    for (int ms = 0; ms < 60000 && !stat("/proc/self/task", &threads) && threads.st_nlink > links_of_one_thread; ms++)
        usleep(1000);
#endif
}

/* Fills *out, and returns the task's metrics. */
static const uint64_t *measure(struct sc_meter *meter, void (*load)(void)) {
    struct sc_meter_descriptors d;
    int channel[2];
    int status;
    SKIP_IF(!meter, "eBPF programs cannot be loaded here");
    *out = (struct outcome){0};
    assert_int_equal(socketpair(AF_UNIX, SOCK_STREAM, 0, channel), 0);
    await_other_threads();
    const pid_t pid = checked_fork();
    if (!pid) {
        close(channel[0]);
        be_executor(channel[1], load);
    }
    assert_true(sc_meter_add(meter, 1, pid, &d));
    send_descriptors(channel[0], d);
    assert_int_equal(wait4(pid, &status, 0, &out->reaped), pid);
    close(channel[0]);
    close(channel[1]);
    sc_meter_exited(meter, 1);
    assert_true(sc_meter_remove(meter, 1, &out->reaped, &out->process));
    assert_int_equal(status, 0);
    return out->task.v;
}

static uint64_t five_times(const uint64_t *v) {
    return v[SC_TM_CPU_TIME] + v[SC_TM_RUN_QUEUE_TIME] + v[SC_TM_DISK_WAIT_TIME] + v[SC_TM_NETWORK_WAIT_TIME] +
           v[SC_TM_PYTHON_WAIT_TIME];
}

/* ---- CPU ---- */

static atomic_bool is_over;

static void *hog(void *arg) {
    while (!is_over)
        continue;
    return arg;
}

static pthread_t share_cpu_with_hog(void) {
    cpu_set_t one;
    pthread_t thread;
    CPU_ZERO(&one);
    CPU_SET(sched_getcpu(), &one);
    require(!sched_setaffinity(0, sizeof one, &one) && !pthread_create(&thread, NULL, hog, NULL));
    return thread;
}

static void stop_hog(pthread_t thread) {
    is_over = true;
    pthread_join(thread, NULL);
}

static uint64_t run_queue_ns(int tid) {
    struct sc_usage_counters c;
    require(sc_process_counters(tid, &c, NULL));
    return c.v[SC_U_RUN_QUEUE_NS];
}

static void compute_beside_hog(void) {
    const uint64_t before_ns = run_queue_ns(gettid());
    const pthread_t thread = share_cpu_with_hog();
    sc_wait_begin(SC_WAIT_DISK); /* as a write into the page cache, which never sleeps */
    spin(40 * MS);
    sc_wait_end(0);
    stop_hog(thread);
    out->expected = run_queue_ns(gettid()) - before_ns;
    out->thread_cpu_ns = clock_ns(CLOCK_THREAD_CPUTIME_ID); /* under an emulator, well above what it has spun */
}

static void a_contended_cpu_is_run_queue_time(void **state) {
    const uint64_t *v = measure(*state, compute_beside_hog);
    assert_in_range(v[SC_TM_CPU_TIME], 36 * MS, out->thread_cpu_ns + 10 * MS);
    assert_true(out->expected > 0 && v[SC_TM_RUN_QUEUE_TIME] >= out->expected / 10 * 9);
    assert_true(v[SC_TM_DISK_WAIT_TIME] < v[SC_TM_RUN_QUEUE_TIME] / 2);
    assert_true(five_times(v) <= out->elapsed_ns);
    assert_true(out->process.waited_us >= v[SC_TM_RUN_QUEUE_TIME] / 1000);
}

static void *spin_briefly(void *arg) {
    spin(20 * MS);
    return arg;
}

static void compute_in_three_threads(void) {
    pthread_t threads[2];
    require(!sc_thread_start(&threads[0], SC_ROLE_COMPUTE, spin_briefly, NULL));
    require(!sc_thread_start(&threads[1], SC_ROLE_IO, spin_briefly, NULL));
    spin_briefly(NULL);
    pthread_join(threads[0], NULL);
    pthread_join(threads[1], NULL);
}

static void all_threads_count_and_the_final_figure_is_the_kernels(void **state) {
    const uint64_t *v = measure(*state, compute_in_three_threads);
    const struct rusage *r = &out->reaped;
    const uint64_t reaped_us =
        (uint64_t)((r->ru_utime.tv_sec + r->ru_stime.tv_sec) * 1000000 + r->ru_utime.tv_usec + r->ru_stime.tv_usec);
    assert_in_range(v[SC_TM_CPU_TIME], 55 * MS, reaped_us * 1000);
    assert_in_range(out->process.cpu_us, reaped_us, reaped_us + reaped_us / 10);
}

/* ---- waits ---- */

static void *wait_in_background(void *arg) {
    SC_WAIT(NETWORK, poll(NULL, 0, 40));
    return arg;
}

static void wait_for_a_fetch_then_idle(void) {
    pthread_t thread;
    require(!sc_thread_start(&thread, SC_ROLE_IO, wait_in_background, NULL));
    wait_in_background(NULL);
    SC_WAIT(NETWORK, pthread_join(thread, NULL));
    const uint64_t began_ns = clock_ns(CLOCK_MONOTONIC) - run_queue_ns(gettid());
    poll(NULL, 0, 40);
    out->expected = clock_ns(CLOCK_MONOTONIC) - began_ns - run_queue_ns(gettid());
}

static void a_wait_counts_once_and_idling_not_at_all(void **state) {
    const uint64_t *v = measure(*state, wait_for_a_fetch_then_idle);
    assert_true(v[SC_TM_NETWORK_WAIT_TIME] > 0);
    assert_true(five_times(v) <= out->elapsed_ns - out->expected / 2);
    assert_true(out->process.off_cpu_us[SC_USAGE_NETWORK] >= v[SC_TM_NETWORK_WAIT_TIME] / 1000);
    assert_int_equal(out->process.off_cpu_us[SC_USAGE_OTHER] > 0, out->from_ebpf != 0);
    assert_int_equal(v[SC_TM_PYTHON_WAIT_TIME], 0);
}

static _Noreturn void be_python_worker(int channel) {
    char byte;
    require(read(channel, &byte, 1) == 1);
    const uint64_t before_ns = run_queue_ns(getpid());
    spin(40 * MS);
    out->expected = run_queue_ns(getpid()) - before_ns;
    require(write(channel, "", 1) == 1);
    _exit(read(channel, &byte, 1) != 0);
}

static void wait_for_starved_python(void) {
    struct sc_python_usage usage = {0};
    int channel[2];
    require(!socketpair(AF_UNIX, SOCK_STREAM, 0, channel));
    const pthread_t thread = share_cpu_with_hog();
    usage.worker = checked_fork();
    if (!usage.worker) {
        close(channel[0]);
        be_python_worker(channel[1]);
    }
    require(write(channel[0], "", 1) == 1 && SC_WAIT(PYTHON, read(channel[0], &(char){0}, 1)) == 1);
    sc_python_usage_charge(&usage);
    close(channel[0]);
    waitpid(usage.worker, NULL, 0);
    stop_hog(thread);
}

static void a_starved_python_worker_is_not_slow_python(void **state) {
    const uint64_t *v = measure(*state, wait_for_starved_python);
    assert_in_range(v[SC_TM_PYTHON_CPU_TIME], 36 * MS, 60 * MS);
    assert_in_range(v[SC_TM_PYTHON_WAIT_TIME], 1, v[SC_TM_PYTHON_CPU_TIME] + out->expected / 2);
    assert_true(v[SC_TM_RUN_QUEUE_TIME] >= out->expected / 2);
    assert_true(five_times(v) <= out->elapsed_ns);
}

static void helpers_explain_a_wait_in_proportion(void **state) {
    const struct sc_usage_counters zero = {0};
    const struct sc_usage_counters compute = {
        {[SC_U_CPU_NS] = 50, [SC_U_NETWORK_WAIT_NS] = 100, [SC_U_PYTHON_WAIT_NS] = 1000}};
    const struct sc_usage_counters io = {{[SC_U_CPU_NS] = 40, [SC_U_RUN_QUEUE_NS] = 120, [SC_U_NETWORK_WAIT_NS] = 240}};
    const struct sc_usage_counters python = {{[SC_U_CPU_NS] = 300, [SC_U_RUN_QUEUE_NS] = 200, [SC_U_DISK_WAIT_NS] = 7}};
    struct sc_task_metrics m = {{[SC_TM_INPUT_ROWS] = 5}};
    struct sc_usage_account *a = sc_account_new(NULL);
    (void)state;
    sc_account_charge(a, SC_ROLE_COMPUTE, &zero, &compute);
    sc_account_charge(a, SC_ROLE_IO, &zero, &io);
    sc_account_charge(a, SC_ROLE_PYTHON, &zero, &python);
    sc_account_charge(a, SC_ROLE_PYTHON, &python, &zero); /* a counter that goes back */
    sc_account_read(a, &m);
    sc_account_unref(a);
    assert_int_equal(m.v[SC_TM_CPU_TIME], 50 + 40);
    assert_int_equal(m.v[SC_TM_RUN_QUEUE_TIME], 30 + 200);
    assert_int_equal(m.v[SC_TM_DISK_WAIT_TIME], 7);
    assert_int_equal(m.v[SC_TM_NETWORK_WAIT_TIME], 60);
    assert_int_equal(m.v[SC_TM_PYTHON_WAIT_TIME], 793);
    assert_int_equal(m.v[SC_TM_PYTHON_CPU_TIME], 300);
    assert_int_equal(m.v[SC_TM_INPUT_ROWS], 5);
}

/* ---- disks ---- */

static void use_a_disk(void) {
    _Alignas(4096) static char block[MIB];
    const int fd = open("/var/tmp", O_TMPFILE | O_RDWR | O_DIRECT, 0600);
    if (fd < 0)
        return;
    for (uint32_t i = 0; i < DISK_WRITES; i++)
        require(SC_WAIT(DISK, write(fd, block, MIB)) == MIB);
    require(!SC_WAIT(DISK, fsync(fd)) && SC_WAIT(DISK, pread(fd, block, MIB, 0)) == MIB);
    const volatile char *mapped = mmap(NULL, MIB, PROT_READ, MAP_SHARED, fd, 0);
    require(mapped != MAP_FAILED && !mapped[0]);
}

static void disk_bytes_requests_and_faults_are_counted(void **state) {
    const uint64_t *v = measure(*state, use_a_disk);
    SKIP_IF(!out->reaped.ru_oublock, "no block device, or no direct I/O");
    assert_in_range(v[SC_TM_DISK_WRITE_BYTES], DISK_WRITES * MIB, (uint64_t)out->reaped.ru_oublock * 512);
    assert_in_range(v[SC_TM_DISK_READ_BYTES], MIB, (uint64_t)out->reaped.ru_inblock * 512);
    assert_in_range(v[SC_TM_MAJOR_FAULTS], 1, out->reaped.ru_majflt);
    assert_true(v[SC_TM_DISK_WAIT_TIME] > 0 && five_times(v) <= out->elapsed_ns);
    assert_int_equal(out->process.written_bytes / 512, out->reaped.ru_oublock);
    assert_int_equal(out->process.major_faults, out->reaped.ru_majflt);
    assert_true(out->process.off_cpu_us[SC_USAGE_DISK] >= v[SC_TM_DISK_WAIT_TIME] / 1000);
    uint64_t requests = 0;
    for (uint32_t i = 0; i < SC_BUCKETS; i++)
        requests += out->process.disk_latencies[i];
    assert_int_equal(out->process.has_disk_latencies, out->from_ebpf >> SC_U_DISK_REQUESTS & 1);
    assert_true(requests >= v[SC_TM_DISK_REQUESTS]);
    if (out->process.has_disk_latencies)
        assert_true(v[SC_TM_DISK_REQUESTS] >= DISK_WRITES / 2 && v[SC_TM_DISK_REQUEST_TIME] > 0);
    else
        assert_int_equal(requests, 0);
}

/* ---- sockets ---- */

static void connect_on_loopback(int *client, int *server) {
    struct sockaddr_in address = {.sin_family = AF_INET, .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    socklen_t size = sizeof address;
    const int listener = socket(AF_INET, SOCK_STREAM, 0);
    require(!bind(listener, (struct sockaddr *)&address, size) && !listen(listener, 1));
    require(!getsockname(listener, (struct sockaddr *)&address, &size));
    *client = socket(AF_INET, SOCK_STREAM, 0);
    require(!connect(*client, (struct sockaddr *)&address, size) && (*server = accept(listener, NULL, NULL)) >= 0);
}

static uint32_t retransmits_of(int fd) {
    struct tcp_info info;
    require(!getsockopt(fd, IPPROTO_TCP, TCP_INFO, &info, &(socklen_t){sizeof info}));
    return info.tcpi_total_retrans;
}

/* The receiver's socket filter drops packets until one has been sent again. */
static void send_over_a_lossy_link(void) {
    const struct sock_fprog drop_all = {1, &(struct sock_filter)BPF_STMT(BPF_RET | BPF_K, 0)};
    char bytes[1000] = {0};
    uint32_t counted = 0;
    int client = -1;
    int server = -1;
    int local[2];
    require(!socketpair(AF_UNIX, SOCK_STREAM, 0, local) && send(local[0], bytes, 7, 0) == 7); /* not the network */
    connect_on_loopback(&client, &server);
    require(!setsockopt(server, SOL_SOCKET, SO_ATTACH_FILTER, &drop_all, sizeof drop_all));
    require(send(client, bytes, sizeof bytes, 0) == sizeof bytes);
    while (!retransmits_of(client))
        poll(NULL, 0, 5);
    require(!setsockopt(server, SOL_SOCKET, SO_DETACH_FILTER, &(int){0}, sizeof(int)));
    require(recv(server, bytes, 10, MSG_PEEK) == 10 && recv(server, bytes, sizeof bytes, MSG_WAITALL) == sizeof bytes);
    require(send(server, bytes, 24, 0) == 24); /* it carries the acknowledgement */
    require(poll(&(struct pollfd){.fd = client, .events = POLLIN}, 1, -1) == 1);
    sc_count_traffic(sizeof bytes + 24, sizeof bytes);
    sc_count_retransmits(client, &counted);
    out->expected = retransmits_of(client);
}

static void traffic_and_retransmits_are_counted_once(void **state) {
    SKIP_UNDER_QEMU("returns only the first bytes of TCP_INFO");
    const uint64_t *v = measure(*state, send_over_a_lossy_link);
    assert_int_equal(v[SC_TM_NETWORK_SENT_BYTES], 1024);
    assert_int_equal(v[SC_TM_NETWORK_RECEIVED_BYTES], 1000);
    assert_int_equal(v[SC_TM_RETRANSMITS], out->expected);
    assert_int_equal(out->process.sent_bytes, 1024);
    assert_int_equal(out->process.received_bytes, 1000);
    assert_int_equal(out->process.retransmits, out->expected);
}

/* ---- isolation and limits ---- */

static void overwrite_the_table(void) {
    const struct sc_shared_counters *shared = sc_account_shared(sc_thread_account());
    memset(shared->rows, 0xff, SC_THREAD_ROWS * sizeof *shared->rows);
    compute_in_three_threads();
}

static void count_rows_in_use(void) {
    const struct sc_shared_counters *shared = sc_account_shared(sc_thread_account());
    for (uint32_t i = 0; i < SC_THREAD_ROWS; i++)
        out->expected += shared->rows[i].tid || shared->rows[i].counters.v[SC_U_CPU_NS];
}

static void a_table_is_one_executors_and_does_not_feed_its_totals(void **state) {
    measure(*state, overwrite_the_table);
    assert_in_range(out->process.cpu_us, 60000, 120000);
    assert_int_equal(out->process.sent_bytes, 0);
    measure(*state, count_rows_in_use);
    assert_int_equal(out->expected, 1);
}

static uint32_t count_series(const Sc__ExecutorFigures *f) {
    struct sc_snapshot s = {0};
    struct sc_usage u;
    uint32_t n = 0;
    sc_usage_from_proto(f, &u);
    sc_usage_collect(&s, SC_M_CLUSTER_CPU, &u, (const char *const[SC_LABELS_MAX]){"app", "0", "worker"});
    for (uint32_t i = 0; i < SC_M_COUNT; i++)
        for (const struct sc_sample *x = s.of[i].first; x; x = x->next)
            n += x->buckets ? SC_BUCKETS + 2 : 1;
    sc_snapshot_free(&s);
    return n;
}

static void an_executor_has_at_most_eighty_series(void **state) {
    const struct sc_usage all = {.from_ebpf = true, .has_disk_latencies = true};
    Sc__ExecutorFigures f = SC__EXECUTOR_FIGURES__INIT;
    (void)state;
    sc_usage_to_proto(&all, &f);
    assert_in_range(count_series(&f), 2 * SC_BUCKETS, SERIES_MAX);
}

static void write_file(const char *path, const char *text) {
    FILE *file = fopen(path, "we");
    assert_true(file && fputs(text, file) >= 0 && !fclose(file));
}

static void host_pressure_is_the_worst_stall_or_the_excess_load(void **state) {
    char proc[] = "/tmp/sc-proc-XXXXXX";
    (void)state;
    assert_non_null(mkdtemp(proc));
    assert_int_equal(sc_host_pressure(proc, 4), 0);
    write_file(SC_F("%s/loadavg", proc), "16.00 1.00 1.00 3/100 7\n");
    assert_int_equal(sc_host_pressure(proc, 4), 75);
    assert_int_equal(sc_host_pressure(proc, 32), 0);
    assert_int_equal(symlink(".", SC_F("%s/pressure", proc)), 0);
    write_file(SC_F("%s/cpu", proc), "some avg10=3.50 avg60=90.00 avg300=0.00 total=1\n");
    write_file(SC_F("%s/io", proc), "some avg10=41.90 avg60=0.00 avg300=0.00 total=1\n");
    assert_int_equal(sc_host_pressure(proc, 4), 41);
    static const char *const names[] = {"loadavg", "pressure", "cpu", "io", ""};
    for (size_t i = 0; i < SC_COUNTOF(names); i++)
        assert_int_equal(remove(SC_F("%s/%s", proc, names[i])), 0);
}

/* NULL: the kernel does not permit it. */
static struct sc_meter *new_meter(uint32_t programs) {
    struct sc_meter *m = NULL;
    struct sc_error *e = sc_meter_new(&m);
    if (!e && programs)
        e = sc_meter_load(m, programs);
    if (!e)
        return m;
    sc_error_free(e);
    sc_meter_free(m);
    return NULL;
}

/* ---- stacks ---- */

static __attribute__((noinline)) void *be_sampled(void *arg) {
    for (volatile uint32_t i = 0; i < 2000000; i++)
        continue;
    return arg;
}

static bool has_sample_of_the_loop(const struct sc_buf *samples) {
    const uint64_t function_bytes_max = 512;
    struct sc_sample_header header;
    bool is_found = false;
    for (struct sc_reader r = sc_reader(samples->p, samples->n); sc_get_left(&r);) {
        uint64_t innermost = 0;
        memcpy(&header, sc_get_bytes(&r, sizeof header), sizeof header);
        memcpy(&innermost, sc_get_bytes(&r, header.bytes), SC_MIN(header.bytes, sizeof innermost));
        out->expected |= 1u << header.kind;
        is_found |= innermost - (uintptr_t)be_sampled < function_bytes_max;
    }
    return is_found;
}

/* Threads come and go, and sampling starts and stops, while this one polls. */
static void sample_short_threads(void) {
    struct sc_sampling *sampling = sc_account_sampling(sc_thread_account());
    struct sc_buf samples = {0};
    const uint64_t deadline_ns = clock_ns(CLOCK_MONOTONIC) + 60000 * MS;
    for (uint32_t round = 0; round < 30 || !has_sample_of_the_loop(&samples); round++) {
        pthread_t threads[2];
        require(clock_ns(CLOCK_MONOTONIC) < deadline_ns);
        for (size_t i = 0; i < SC_COUNTOF(threads); i++)
            require(!sc_thread_start(&threads[i], SC_ROLE_COMPUTE, be_sampled, NULL));
        sc_sampling_start(sampling);
        for (size_t i = 0; i < SC_COUNTOF(threads); i++) {
            sc_sampling_poll(sampling, true, &samples);
            pthread_join(threads[i], NULL);
        }
        sc_sampling_poll(sampling, true, &samples);
        if (round % 2)
            sc_sampling_stop(sampling);
    }
    sc_sampling_stop(sampling);
    samples.n = 0;
    spin(30 * MS);
    sc_sampling_poll(sampling, true, &samples);
    require(!samples.n);
    sc_buf_free(&samples);
}

static void stacks_are_sampled_only_on_request(void **state) {
    measure(*state, sample_short_threads);
    assert_true(out->expected & 1u << (out->from_ebpf >> SC_STACKS_BIT & 1 ? SC_SAMPLE_EBPF : SC_SAMPLE_TIMER));
}

#define TEST(name, meter) \
    { #name " (" #meter ")", name, NULL, NULL, meter }
#define BOTH(name) TEST(name, fallback), TEST(name, ebpf)

int main(void) {
    out = mmap(NULL, sizeof *out, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
    struct sc_meter *fallback = new_meter(0);
    struct sc_meter *ebpf = new_meter(SC_METER_ALL_PROGRAMS);
    struct sc_meter *scheduler_only = new_meter(~(1u << SC_BPF_block_getrq | 1u << SC_BPF_sock_send_length));
    const struct CMUnitTest tests[] = {
        BOTH(a_contended_cpu_is_run_queue_time),
        BOTH(all_threads_count_and_the_final_figure_is_the_kernels),
        BOTH(a_wait_counts_once_and_idling_not_at_all),
        BOTH(a_starved_python_worker_is_not_slow_python),
        BOTH(disk_bytes_requests_and_faults_are_counted),
        BOTH(traffic_and_retransmits_are_counted_once),
        BOTH(stacks_are_sampled_only_on_request),
        TEST(disk_bytes_requests_and_faults_are_counted, scheduler_only),
        TEST(traffic_and_retransmits_are_counted_once, scheduler_only),
        TEST(a_table_is_one_executors_and_does_not_feed_its_totals, ebpf),
        cmocka_unit_test(helpers_explain_a_wait_in_proportion),
        cmocka_unit_test(an_executor_has_at_most_eighty_series),
        cmocka_unit_test(host_pressure_is_the_worst_stall_or_the_excess_load),
    };
    const int failed = cmocka_run_group_tests(tests, NULL, NULL);
    sc_meter_free(fallback);
    sc_meter_free(ebpf);
    sc_meter_free(scheduler_only);
    return failed;
}
