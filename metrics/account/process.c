#include "process.h"

#include <dirent.h>
#include <fcntl.h>
#include <stdlib.h>
#include <time.h>
#include <unistd.h>

#include "base/str.h"

#define NS_PER_S UINT64_C(1000000000)

/* Fields of /proc/PID/stat, numbered as in proc(5). */
enum {
    STAT_STATE = 3,
    STAT_MAJOR_FAULTS = 12,
    STAT_CHILD_MAJOR_FAULTS,
    STAT_USER_TICKS,
    STAT_SYSTEM_TICKS,
    STAT_CHILD_USER_TICKS,
    STAT_CHILD_SYSTEM_TICKS,
    STAT_RESIDENT_PAGES = 24,
    STAT_BLOCK_IO_TICKS = 42,
    STAT_FIELDS
};

static bool read_text(const char *path, char *text, size_t capacity) {
    const int fd = open(path, O_RDONLY | O_CLOEXEC);
    const ssize_t n = fd < 0 ? -1 : read(fd, text, capacity - 1);
    if (fd >= 0)
        close(fd);
    text[n > 0 ? n : 0] = 0;
    return n > 0;
}

static uint64_t number_after(const char *text, const char *label) {
    const char *found = strstr(text, label);
    return found ? strtoull(found + strlen(label), NULL, 10) : 0;
}

static bool read_stat(int pid, uint64_t fields[STAT_FIELDS]) {
    char text[1024];
    if (!read_text(SC_F("/proc/%d/stat", pid), text, sizeof text))
        return false;
    const char *at = strrchr(text, ')'); /* the name before it may hold anything */
    for (int i = STAT_STATE; i < STAT_FIELDS && at && (at = strchr(at, ' ')); i++)
        fields[i] = strtoull(++at, NULL, 10);
    return true;
}

char sc_process_state(int pid) {
    char text[128];
    read_text(SC_F("/proc/%d/task/%d/stat", pid, pid), text, sizeof text);
    const char *name_end = strrchr(text, ')');
    if (!name_end || !name_end[1])
        return 0;
    return name_end[2];
}

static uint64_t read_run_queue_ns(const char *schedstat) {
    char text[128];
    return read_text(schedstat, text, sizeof text) ? number_after(text, " ") : 0;
}

/* Unlike /proc, the clock is not rounded to ticks. */
static uint64_t own_cpu_ns(int pid, uint64_t rounded_ns) {
    clockid_t clock;
    struct timespec t;
    if (clock_getcpuclockid(pid, &clock) || clock_gettime(clock, &t))
        return rounded_ns;
    return (uint64_t)t.tv_sec * NS_PER_S + (uint64_t)t.tv_nsec;
}

bool sc_process_counters(int pid, struct sc_usage_counters *ret, uint64_t *ret_resident_bytes) {
    const uint64_t tick_ns = NS_PER_S / (uint64_t)sysconf(_SC_CLK_TCK);
    uint64_t stat[STAT_FIELDS] = {0};
    char io[512];
    *ret = (struct sc_usage_counters){0};
    if (!read_stat(pid, stat))
        return false;
    ret->v[SC_U_CPU_NS] = own_cpu_ns(pid, (stat[STAT_USER_TICKS] + stat[STAT_SYSTEM_TICKS]) * tick_ns) +
                          (stat[STAT_CHILD_USER_TICKS] + stat[STAT_CHILD_SYSTEM_TICKS]) * tick_ns;
    ret->v[SC_U_RUN_QUEUE_NS] = read_run_queue_ns(SC_F("/proc/%d/schedstat", pid));
    ret->v[SC_U_DISK_WAIT_NS] = stat[STAT_BLOCK_IO_TICKS] * tick_ns;
    ret->v[SC_U_MAJOR_FAULTS] = stat[STAT_MAJOR_FAULTS] + stat[STAT_CHILD_MAJOR_FAULTS];
    if (read_text(SC_F("/proc/%d/io", pid), io, sizeof io)) {
        ret->v[SC_U_READ_BYTES] = number_after(io, "\nread_bytes: ");
        ret->v[SC_U_WRITTEN_BYTES] = number_after(io, "\nwrite_bytes: ");
    }
    if (ret_resident_bytes)
        *ret_resident_bytes = stat[STAT_RESIDENT_PAGES] * (uint64_t)sysconf(_SC_PAGESIZE);
    return true;
}

uint64_t sc_process_run_queue_ns(int pid) {
    uint64_t sum = 0;
    DIR *threads = opendir(SC_F("/proc/%d/task", pid));
    if (!threads)
        return 0;
    for (const struct dirent *e; (e = readdir(threads));)
        if (e->d_name[0] != '.')
            sum += read_run_queue_ns(SC_F("/proc/%d/task/%s/schedstat", pid, e->d_name));
    closedir(threads);
    return sum;
}
