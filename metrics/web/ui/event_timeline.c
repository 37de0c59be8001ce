/* When executors lived and jobs ran, on one time axis. */
#include "view.h"

enum { WIDTH = 1200, LEFT = 70, LANE_PX = 12, LANES_MAX = 8, BARS_MAX = 300, AXIS_PX = 18, TICKS = 4 };

struct bar {
    const struct sc_status_run *run;
    uint64_t id;
    uint32_t lane;
};

struct band {
    const char *label, *noun;
    struct bar bars[BARS_MAX];
    uint32_t n, n_lanes;
};

struct axis {
    sc_ms start, end, now;
};

static int compare_starts(const void *left, const void *right) {
    const struct bar *a = left;
    const struct bar *b = right;
    return a->run->start == b->run->start ? (a->id > b->id) - (a->id < b->id) : a->run->start > b->run->start ? 1 : -1;
}

/* The newest records that have started; `run_offset` is that of their sc_status_run. */
static void collect(struct sc_ui_view *v, const struct sc_collection *c, size_t run_offset, struct band *b) {
    struct sc_status_rows rows = sc_status_list(c);
    for (size_t i = rows.n; i-- > 0 && b->n < BARS_MAX;) {
        const struct sc_status_entry *entry = rows.items[i].record;
        const struct sc_status_run *run = (const void *)((const char *)entry + run_offset);
        if (run->start != SC_TIME_UNKNOWN)
            b->bars[b->n++] = (struct bar){run, entry->key};
    }
    sc_ui_free_rows(v, &rows);
    qsort(b->bars, b->n, sizeof *b->bars, compare_starts);
}

static sc_ms end_of(const struct bar *bar, const struct axis *axis) {
    return bar->run->start + sc_run_duration(bar->run, axis->now);
}

/* A bar takes the first lane that is free, or else that which is free soonest. */
static void assign_lanes(struct band *b, const struct axis *axis) {
    sc_ms free_at[LANES_MAX] = {0};
    for (struct bar *bar = b->bars; bar < b->bars + b->n; bar++) {
        uint32_t lane = 0;
        uint32_t soonest = 0;
        for (; lane < b->n_lanes && free_at[lane] > bar->run->start; lane++)
            soonest = free_at[lane] < free_at[soonest] ? lane : soonest;
        bar->lane = lane < LANES_MAX ? lane : soonest;
        b->n_lanes = SC_MAX(b->n_lanes, bar->lane + 1);
        free_at[bar->lane] = end_of(bar, axis);
    }
}

static double x_of(const struct axis *axis, sc_ms at) {
    const uint64_t offset_ms = (uint64_t)SC_MAX(at - axis->start, (sc_ms)0);
    return LEFT + (WIDTH - LEFT - 2) * sc_ui_ratio(offset_ms, (uint64_t)(axis->end - axis->start));
}

static void put_band(struct sc_ui_view *v, const struct band *b, const struct axis *axis, uint32_t top, bool is_jobs) {
    sc_html(v->out, "<text x=\"0\" y=\"%u\">%s</text>", top + LANE_PX - 2, b->label);
    for (const struct bar *bar = b->bars; bar < b->bars + b->n; bar++) {
        const double left = x_of(axis, bar->run->start);
        const char *job_class = bar->run->state == SC_RUN_FAILED   ? "failed"
                                : bar->run->state == SC_RUN_KILLED ? "p1"
                                                                   : "p0";
        sc_html(v->out,
                "<rect class=\"%s\" x=\"%.1f\" y=\"%u\" width=\"%.1f\" height=\"%d\" rx=\"2\"><title>%s %" PRIu64
                ": %s, %s</title></rect>",
                is_jobs ? job_class : "p5", left, top + bar->lane * LANE_PX,
                SC_MAX(x_of(axis, end_of(bar, axis)) - left - 1, 1.5), LANE_PX - 2, b->noun, bar->id,
                SC_DATE_TEXT(sc_status_unix_ms(v->status, bar->run->start)),
                SC_TIME_TEXT(sc_run_duration(bar->run, axis->now)));
    }
}

static void put_axis(struct sc_ui_view *v, const struct axis *axis, uint32_t y) {
    for (sc_ms i = 0; i <= TICKS; i++) {
        const sc_ms at = axis->start + (axis->end - axis->start) / TICKS * i;
        sc_html(v->out, "<text x=\"%.1f\" y=\"%u\" text-anchor=\"%s\">%s</text>", x_of(axis, at), y,
                !i           ? "start"
                : i == TICKS ? "end"
                             : "middle",
                SC_DATE_TEXT(sc_status_unix_ms(v->status, at)));
    }
}

void sc_ui_event_timeline(struct sc_ui_view *v) {
    struct band executors = {"Executors", "Executor"};
    struct band jobs = {"Jobs", "Job"};
    collect(v, &v->status->jobs, offsetof(struct sc_status_job, run), &jobs);
    if (!jobs.n)
        return;
    collect(v, &v->status->executors, offsetof(struct sc_status_executor, run), &executors);
    struct axis axis = {jobs.bars[0].run->start, jobs.bars[0].run->start + 1, v->now};
    for (uint32_t i = 0; i < jobs.n; i++)
        axis.end = SC_MAX(axis.end, end_of(&jobs.bars[i], &axis));
    assign_lanes(&executors, &axis);
    assign_lanes(&jobs, &axis);
    const uint32_t jobs_top = (SC_MAX(executors.n_lanes, 1u) + 1) * LANE_PX;
    const uint32_t height = jobs_top + jobs.n_lanes * LANE_PX + AXIS_PX;
    sc_ui_heading(v, "Event timeline", jobs.n == BARS_MAX ? SC_F("of the latest %d jobs", BARS_MAX) : "");
    sc_html(v->out,
            "<div class=\"card\"><svg class=\"fit\" viewBox=\"0 0 %d %u\" role=\"img\" aria-label=\"Event timeline\">",
            WIDTH, height);
    put_band(v, &executors, &axis, 0, false);
    put_band(v, &jobs, &axis, jobs_top, true);
    put_axis(v, &axis, height - 3);
    sc_html(v->out, "</svg><div class=\"legend\"><span><i class=\"p0\"></i>Running or succeeded</span>"
                    "<span><i class=\"p1\"></i>Killed</span><span><i class=\"failed\"></i>Failed</span></div></div>\n");
}
