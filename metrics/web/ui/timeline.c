/* A stage's tasks over time: a lane for each concurrent task of an executor, and the number of running tasks below. */
#include "view.h"

enum {
    MAX_BARS = 600, /* of a larger stage the longest tasks are drawn */
    WIDTH = 1200,
    LEFT = 150,
    PLOT_WIDTH = WIDTH - LEFT - 24,
    MAX_LANES_HEIGHT = 420,
    MAX_LANE_HEIGHT = 20,
    GROUP_GAP = 6,
    LABEL_HEIGHT = 12,
    CHART_HEIGHT = 44,
    BUCKETS = 300,
    MAX_TICKS = 10,
};

struct bar {
    const struct sc_status_task *task;
    uint32_t lane, group; /* the group is the executor's position */
};

struct timeline {
    struct sc_ui_view *v;
    sc_ms start, span_ms;
    struct bar bars[MAX_BARS];
    size_t n_bars;
    uint32_t n_lanes, n_groups;
    double lane_height, group_gap;
};

static sc_ms end_of(const struct timeline *t, const struct sc_status_task *task) {
    return task->run.start + sc_run_duration(&task->run, t->v->now);
}

static double x_of(const struct timeline *t, sc_ms at) {
    return LEFT + PLOT_WIDTH * (double)(at - t->start) / (double)t->span_ms;
}

static double y_of(const struct timeline *t, const struct bar *bar) {
    return bar->lane * t->lane_height + bar->group * t->group_gap;
}

/* The tasks to draw, by executor and then by start. */
static struct sc_status_rows choose_tasks(const struct timeline *t, const struct sc_status_rows *tasks) {
    struct sc_status_rows chosen = {0};
    for (size_t i = 0; i < tasks->n; i++) {
        const struct sc_status_task *task = tasks->items[i].record;
        sc_status_rows_add(&chosen, ~(uint64_t)sc_run_duration(&task->run, t->v->now), task);
    }
    sc_status_rows_sort(&chosen);
    chosen.n = SC_MIN(chosen.n, (size_t)MAX_BARS);
    sc_status_rows_reverse(&chosen); /* of two that start together, the shorter comes first */
    for (size_t i = 0; i < chosen.n; i++)
        chosen.items[i].key = (uint64_t)((const struct sc_status_task *)chosen.items[i].record)->run.start;
    sc_status_rows_sort(&chosen);
    for (size_t i = 0; i < chosen.n; i++)
        chosen.items[i].key = ((const struct sc_status_task *)chosen.items[i].record)->executor;
    sc_status_rows_sort(&chosen);
    return chosen;
}

/* Greedy interval partitioning. */
static void assign_lanes(struct timeline *t, const struct sc_status_rows *chosen) {
    sc_ms free_at[MAX_BARS];
    uint32_t first_lane = 0;
    for (size_t i = 0; i < chosen->n; i++) {
        const struct sc_status_task *task = chosen->items[i].record;
        if (!i || chosen->items[i].key != chosen->items[i - 1].key) {
            first_lane = t->n_lanes;
            t->n_groups++;
        }
        uint32_t lane = first_lane;
        while (lane < t->n_lanes && free_at[lane] > task->run.start)
            lane++;
        t->n_lanes = SC_MAX(t->n_lanes, lane + 1);
        free_at[lane] = end_of(t, task);
        t->bars[t->n_bars++] = (struct bar){task, lane, t->n_groups - 1};
    }
    t->lane_height = SC_MIN((double)MAX_LANES_HEIGHT / SC_MAX(t->n_lanes, 1u), (double)MAX_LANE_HEIGHT);
    t->group_gap = SC_MIN(t->lane_height / 2, (double)GROUP_GAP);
}

static void put_rect(struct timeline *t, const char *class, double x, double y, double width) {
    sc_html(t->v->out, "<rect class=\"%s\" x=\"%.1f\" y=\"%.1f\" width=\"%.1f\" height=\"%.1f\"/>", class, x, y, width,
            t->lane_height * 0.82);
}

/* The colours show the shares of its time, not their order. */
static void put_parts(struct timeline *t, const struct sc_status_task *task, double x, double y, double width) {
    double measured_ns = 0;
    for (size_t i = 0; i < SC_TIME_PARTS; i++)
        measured_ns += (double)sc_status_task_metric(task, sc_ui_time_parts[i]);
    double duration_ns = (double)sc_run_duration(&task->run, t->v->now) * 1e6;
    put_rect(t, measured_ns > 0 && width >= 2 ? "p5" : "p0", x, y, width);
    for (size_t i = 0; measured_ns > 0 && width >= 2 && i < SC_TIME_PARTS; i++) {
        double part =
            width * (double)sc_status_task_metric(task, sc_ui_time_parts[i]) / SC_MAX(measured_ns, duration_ns);
        if (part >= 0.3)
            put_rect(t, SC_F("p%zu", i), x, y, part);
        x += part;
    }
}

static void put_bar(struct timeline *t, const struct bar *bar) {
    const struct sc_status_task *task = bar->task;
    double x = x_of(t, task->run.start), y = y_of(t, bar);
    double width = SC_MAX(x_of(t, end_of(t, task)) - x - 1, 1.0);
    sc_html(t->v->out, "<g><title>Task %" PRIu64 ", partition %" PRIu32 ", executor %s: %s</title>", task->id,
            task->partition, SC_EXECUTOR_TEXT(task->executor), SC_TIME_TEXT(end_of(t, task) - task->run.start));
    if (task->run.state == SC_RUN_SUCCEEDED)
        put_parts(t, task, x, y, width);
    else if (task->run.state == SC_RUN_KILLED)
        put_rect(t, "p5", x, y, width);
    else
        put_rect(t, task->run.state == SC_RUN_RUNNING ? "running" : "failed", x, y, width);
    sc_html(t->v->out, "</g>\n");
}

static void put_lanes(struct timeline *t) {
    double next_label_y = 0;
    for (size_t i = 0; i < t->n_bars; i++) {
        const struct bar *bar = &t->bars[i];
        double y = y_of(t, bar);
        if ((!i || bar->group != bar[-1].group) && y >= next_label_y) {
            sc_html(t->v->out, "<text x=\"0\" y=\"%.1f\">%s · %.17s</text>", y + LABEL_HEIGHT - 1,
                    SC_EXECUTOR_TEXT(bar->task->executor), sc_status_task_host(t->v->status, bar->task));
            next_label_y = y + LABEL_HEIGHT;
        }
        put_bar(t, bar);
    }
}

/* The mean number of running tasks in each bucket, from a difference array. */
static double count_running(const struct timeline *t, const struct sc_status_rows *tasks, double ret[BUCKETS + 2]) {
    memset(ret, 0, (BUCKETS + 2) * sizeof *ret);
    for (size_t i = 0; i < tasks->n; i++) {
        const struct sc_status_task *task = tasks->items[i].record;
        const sc_ms edges[] = {task->run.start, end_of(t, task)};
        for (size_t k = 0; k < 2; k++) {
            double position = BUCKETS * (double)(edges[k] - t->start) / (double)t->span_ms, sign = k ? -1 : 1;
            size_t bucket = (size_t)position;
            ret[bucket] += sign * ((double)bucket + 1 - position);
            ret[bucket + 1] += sign * (position - (double)bucket);
        }
    }
    double peak = SC_MAX(ret[0], 1.0);
    for (size_t i = 1; i < BUCKETS; i++) {
        ret[i] += ret[i - 1];
        peak = SC_MAX(peak, ret[i]);
    }
    return peak;
}

static void put_running(struct timeline *t, const struct sc_status_rows *tasks, double bottom) {
    double running[BUCKETS + 2], peak = count_running(t, tasks, running);
    sc_html(t->v->out, "<text x=\"0\" y=\"%.1f\">Running tasks</text><text x=\"0\" y=\"%.1f\">peak %.0f</text>",
            bottom - 22, bottom - 8, peak);
    for (size_t pass = 0; pass < 2; pass++) {
        sc_html(t->v->out, "<path class=\"%s\" d=\"M%d %.1f", pass ? "line" : "area", LEFT, bottom);
        for (size_t i = 0; i < BUCKETS; i++)
            sc_html(t->v->out, "V%.1fH%.1f", bottom - CHART_HEIGHT * running[i] / peak,
                    LEFT + (double)PLOT_WIDTH * (double)(i + 1) / BUCKETS);
        sc_html(t->v->out, "V%.1f\"/>", bottom);
    }
}

static sc_ms choose_tick(sc_ms span_ms) {
    static const sc_ms steps[] = {1,    2,     5,     10,    20,     50,     100,    200,    500,     1000,   2000,
                                  5000, 10000, 30000, 60000, 120000, 300000, 600000, 900000, 1800000, 3600000};
    size_t i = 0;
    while (i + 1 < SC_COUNTOF(steps) && span_ms / steps[i] > MAX_TICKS)
        i++;
    sc_ms step = steps[i];
    while (span_ms / step > MAX_TICKS)
        step *= 2;
    return step;
}

static void put_axis(struct timeline *t, double bottom) {
    for (sc_ms step = choose_tick(t->span_ms), ms = 0; ms <= t->span_ms; ms += step) {
        double x = x_of(t, t->start + ms);
        sc_html(t->v->out,
                "<path class=\"grid\" d=\"M%.1f 0V%.1f\"/><text x=\"%.1f\" y=\"%.1f\" text-anchor=\"middle\">%s</text>",
                x, bottom + 4, x, bottom + 17, ms ? SC_TIME_TEXT(ms) : "0");
    }
}

void sc_ui_timeline(struct sc_ui_view *v, const struct sc_status_attempt *attempt, const struct sc_status_rows *tasks) {
    if (!tasks->n)
        return;
    struct timeline t = {.v = v, .start = attempt->run.start};
    sc_ms end = t.start;
    for (size_t i = 0; i < tasks->n; i++) {
        const struct sc_status_task *task = tasks->items[i].record;
        t.start = SC_MIN(t.start, task->run.start);
        end = SC_MAX(end, end_of(&t, task));
    }
    t.span_ms = SC_MAX(end - t.start, (sc_ms)1);
    struct sc_status_rows chosen = choose_tasks(&t, tasks);
    assign_lanes(&t, &chosen);
    sc_ui_free_rows(v, &chosen);
    double bottom = t.n_lanes * t.lane_height + t.n_groups * t.group_gap + 10 + CHART_HEIGHT;
    sc_ui_heading(v, "Timeline",
                  tasks->n > MAX_BARS ? SC_F("the %d longest tasks, by executor", MAX_BARS) : "tasks by executor");
    sc_html(v->out,
            "<div class=\"card\" id=\"timeline\"><svg class=\"fit\" role=\"img\" aria-label=\"Task timeline\" "
            "viewBox=\"0 0 %d %.0f\">",
            WIDTH, bottom + 22);
    put_axis(&t, bottom);
    put_lanes(&t);
    put_running(&t, tasks, bottom);
    sc_html(v->out, "</svg></div>\n");
}
