#include "progress.h"

#include <pthread.h>
#include <sys/ioctl.h>
#include <time.h>
#include <unistd.h>

#include "base/buf.h"
#include "metrics/web/ui/page.h"

#define STAGES_MAX 64u
#define SHOWN_MAX 3u
#define DELAY_MS 500
#define PERIOD_MS 200
#define PATIENCE_MS 15000 /* without executors, where no line can be written over */

struct stage {
    uint32_t id;
    uint64_t tasks, done, running;
    double share; /* as last estimated */
};

struct sc_progress {
    FILE *to;
    bool terminal;
    pthread_t thread;
    pthread_mutex_t writing;
    bool drawn;
    pthread_mutex_t lock; /* all below; never held while something is written: the bus must not wait for a terminal */
    pthread_cond_t changed;
    bool ending, on; /* on: a statement runs */
    struct timespec begun, due;
    uint32_t executors, n;
    bool job; /* its query runs; before that it waits for executors */
    struct sc_estimate estimate; /* of the job; zeroed: none yet */
    struct stage stages[STAGES_MAX];
};

/* ---- what is known ---- */

static struct stage *find(struct sc_progress *p, uint32_t id) {
    for (uint32_t i = 0; i < p->n; i++)
        if (p->stages[i].id == id) return &p->stages[i];
    return NULL;
}

static void submitted(struct sc_progress *p, const struct sc_event *e) {
    struct stage *s = find(p, e->stage);
    if (!s && p->n < STAGES_MAX) s = &p->stages[p->n++];
    if (s) *s = (struct stage){.id = e->stage, .tasks = e->count};
}

static void progressed(struct sc_progress *p, const struct sc_progress_info *info) {
    p->estimate = info->estimate;
    for (uint32_t i = 0; i < info->n_stages; i++) {
        struct stage *s = find(p, info->stages[i].stage);
        if (s) s->share = sc_share_clamp(info->stages[i].estimate.share);
    }
}

static void on_event(void *arg, const struct sc_event *e) {
    struct sc_progress *p = arg;
    pthread_mutex_lock(&p->lock);
    struct stage *s = find(p, e->stage);
    switch (e->type) {
    case SC_EV_EXECUTOR_ADDED: p->executors++; break;
    case SC_EV_EXECUTOR_REMOVED: p->executors -= p->executors > 0; break;
    case SC_EV_JOB_START: p->n = 0, p->job = true, p->estimate.share = 0; break;
    case SC_EV_JOB_END: p->n = 0, p->job = false, p->estimate.share = 0; break;
    case SC_EV_JOB_PROGRESS:
        if (e->progress) progressed(p, e->progress);
        break;
    case SC_EV_STAGE_SUBMITTED: submitted(p, e); break;
    case SC_EV_STAGE_COMPLETED:
        if (s) *s = p->stages[--p->n];
        break;
    case SC_EV_TASK_START:
        if (s) s->running++;
        break;
    case SC_EV_TASK_END:
        if (s) s->running -= s->running > 0, s->done += !e->error && s->done < s->tasks;
        break;
    default: break;
    }
    pthread_mutex_unlock(&p->lock);
}

/* ---- the line ---- */

static void put_stage(struct sc_buf *line, const struct stage *s, uint32_t width) {
    char head[32], tail[80];
    snprintf(head, sizeof head, "[Stage %" PRIu32 ":", s->id);
    snprintf(tail, sizeof tail, "(%" PRIu64 " + %" PRIu64 ") / %" PRIu64 "]", s->done, s->running, s->tasks);
    size_t taken = strlen(head) + strlen(tail), room = width > taken ? width - taken : 0, full = s->tasks ? room * s->done / s->tasks : 0;
    full = SC_MAX(full, (size_t)((double)room * s->share));
    sc_put_bytes(line, head, strlen(head));
    for (size_t i = 0; i < room; i++) sc_put_u8(line, i < full ? '=' : i == full ? '>' : ' ');
    sc_put_bytes(line, tail, strlen(tail));
}

/* " 12 s", or " 12 s, 40%, 18 s left". */
static void describe_time(char *text, size_t capacity, const struct sc_progress *now) {
    const struct sc_estimate *e = &now->estimate;
    const char *left = e->left_ms < 60000 ? SC_F("%" PRId64 " s", e->left_ms / 1000 + 1) : SC_TIME_TEXT(e->left_ms);
    snprintf(text, capacity, " %" PRId64 " s%s%s", (int64_t)(now->due.tv_sec - now->begun.tv_sec),
             e->share > 0 ? SC_F(", %u%%", sc_share_percent(e->share)) : "", e->share > 0 && e->left_ms >= 0 ? SC_F(", %s left", left) : "");
}

static void draw(FILE *to, const struct sc_progress *now) {
    struct winsize w = {0};
    struct sc_buf line = {0};
    uint32_t n = SC_MIN(now->n, SHOWN_MAX), width = ioctl(fileno(to), TIOCGWINSZ, &w) == 0 && w.ws_col > 20 ? w.ws_col - 1u : 79;
    char seconds[80];
    describe_time(seconds, sizeof seconds, now);
    width -= SC_MIN(width, (uint32_t)strlen(seconds));
    sc_put_fmt(&line, "\r\033[K");
    for (uint32_t i = 0; i < n; i++) put_stage(&line, &now->stages[i], SC_MIN(width / n, 100));
    if (!now->executors) sc_put_fmt(&line, "waiting for executors");
    sc_put_fmt(&line, "%s", seconds);
    if (!line.failed) fwrite(line.p, 1, line.n, to);
    fflush(to);
    sc_buf_free(&line);
}

static bool complain(FILE *to, const struct sc_progress *now) {
    if (!now->executors)
        fputs("Waiting for executors: the cluster has too few free cores or too little memory, or its manager is not responding. Check the manager's web UI.\n",
              to);
    return !now->executors;
}

static void later(struct timespec *t, long ms) {
    clock_gettime(CLOCK_MONOTONIC, t);
    t->tv_nsec += ms * 1000000;
    t->tv_sec += t->tv_nsec / 1000000000;
    t->tv_nsec %= 1000000000;
}

static void *run(void *arg) {
    struct sc_progress *p = arg;
    pthread_mutex_lock(&p->lock);
    while (!p->ending) {
        if (!p->on) {
            pthread_cond_wait(&p->changed, &p->lock);
        } else if (pthread_cond_timedwait(&p->changed, &p->lock, &p->due) && p->on) {
            struct sc_progress now = *p;
            pthread_mutex_lock(&p->writing); /* before the other is let go: see sc_progress_end */
            pthread_mutex_unlock(&p->lock);
            bool told = !p->terminal && complain(p->to, &now);
            if (p->terminal) draw(p->to, &now);
            p->drawn = p->terminal;
            pthread_mutex_unlock(&p->writing);
            pthread_mutex_lock(&p->lock);
            later(&p->due, p->terminal ? PERIOD_MS : PATIENCE_MS);
            if (told) p->on = false; /* once for a statement */
        }
    }
    pthread_mutex_unlock(&p->lock);
    return NULL;
}

void sc_progress_begin(struct sc_progress *p) {
    if (!p) return;
    pthread_mutex_lock(&p->lock);
    p->on = true;
    later(&p->begun, 0);
    later(&p->due, p->terminal ? DELAY_MS : PATIENCE_MS);
    pthread_cond_signal(&p->changed);
    pthread_mutex_unlock(&p->lock);
}

void sc_progress_end(struct sc_progress *p) {
    if (!p) return;
    pthread_mutex_lock(&p->lock);
    p->on = false; /* nothing is drawn from here on; what is being drawn is waited for */
    pthread_mutex_unlock(&p->lock);
    pthread_mutex_lock(&p->writing);
    if (p->drawn) {
        fputs("\r\033[K", p->to);
        fflush(p->to);
    }
    p->drawn = false;
    pthread_mutex_unlock(&p->writing);
}

struct sc_error *sc_progress_new(struct sc_bus *bus, FILE *to, struct sc_progress **ret) {
    struct sc_progress *p = calloc(1, sizeof *p);
    pthread_condattr_t clock;
    SC_TRY_ALLOC(p);
    p->to = to;
    p->terminal = isatty(fileno(to));
    pthread_mutex_init(&p->lock, NULL);
    pthread_mutex_init(&p->writing, NULL);
    pthread_condattr_init(&clock);
    pthread_condattr_setclock(&clock, CLOCK_MONOTONIC);
    pthread_cond_init(&p->changed, &clock);
    pthread_condattr_destroy(&clock);
    if (!sc_bus_subscribe(bus, on_event, p) || pthread_create(&p->thread, NULL, run, p)) {
        bus->n -= bus->n && bus->to[bus->n - 1].arg == p;
        free(p);
        return SC_ERR(IO, {"action", "start"}, {"path", "the progress bar"}, {"reason", "thread creation failed"});
    }
    *ret = p;
    return NULL;
}

void sc_progress_free(struct sc_progress *p) {
    if (!p) return;
    pthread_mutex_lock(&p->lock);
    p->ending = true;
    pthread_cond_signal(&p->changed);
    pthread_mutex_unlock(&p->lock);
    pthread_join(p->thread, NULL);
    pthread_mutex_destroy(&p->lock);
    pthread_mutex_destroy(&p->writing);
    pthread_cond_destroy(&p->changed);
    free(p);
}
