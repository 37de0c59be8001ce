/* A stage's sampled stacks, with the outermost frames at the top. A frame is as wide as its share of the time. */
#include "view.h"

enum { ROW_PX = 18, DEPTH_MAX = 100, LABELED_PER_MILLE = 20 };
#define SHARE_MIN 0.002 /* narrower frames are left out, which bounds the page */

struct drawing {
    struct sc_buf *out;
    double total_ms;
    uint32_t n_rows;
};

/* The frame that begins at byte `at`; empty if the stack ends before. */
static struct sc_str frame_at(struct sc_str frames, size_t at) {
    const struct sc_str rest = sc_str_sub(frames, at, frames.n);
    const char *end = rest.n ? memchr(rest.p, ';', rest.n) : NULL;
    return (struct sc_str){rest.p, end ? (size_t)(end - rest.p) : rest.n};
}

static const char *class_of(struct sc_str frames, struct sc_str name) {
    if (!sc_str_starts(frames, SC_STR("Python")))
        return "engine";
    return sc_str_eqc(name, "(waiting)") ? "waits" : "python";
}

static void put_frame(struct drawing *d, const char *kind, struct sc_str name, uint32_t row, uint64_t left_ms,
                      uint64_t ms) {
    const double percent = 100 * (double)ms / d->total_ms;
    d->n_rows = SC_MAX(d->n_rows, row + 1);
    sc_html(d->out, "<div class=\"%s\" style=\"left:%.2f%%;width:%.2f%%;top:%upx\" title=\"", kind,
            100 * (double)left_ms / d->total_ms, percent, row * ROW_PX);
    sc_page_text(d->out, name);
    sc_html(d->out, ": %s, %.1f %%\">", SC_TIME_TEXT((sc_ms)ms), percent);
    if (10 * percent >= LABELED_PER_MILLE)
        sc_page_text(d->out, name);
    sc_html(d->out, "</div>");
}

/* The stacks have their first `at` bytes in common. */
static void put_frames(struct drawing *d, const struct sc_stack *v, size_t n, size_t at, uint32_t row,
                       uint64_t left_ms) {
    for (size_t first = 0, end = 0; first < n && row < DEPTH_MAX; first = end) {
        const struct sc_str name = frame_at(v[first].frames, at);
        uint64_t ms = 0;
        for (; end < n && sc_str_eq(frame_at(v[end].frames, at), name); end++)
            ms += v[end].ms;
        if (name.n && (double)ms >= SHARE_MIN * d->total_ms) {
            put_frame(d, class_of(v[first].frames, name), name, row, left_ms, ms);
            put_frames(d, v + first, end - first, at + name.n + 1, row + 1, left_ms);
        }
        left_ms += ms;
    }
}

static void put_graph(struct sc_ui_view *v, const struct sc_stacks *stacks) {
    struct sc_stack *sorted = sc_stacks_sorted(stacks);
    struct drawing d = {v->out, (double)stacks->total_ms};
    v->out->failed |= !sorted;
    sc_html(v->out, "<div class=\"card\"><div class=\"flames\">");
    if (sorted)
        put_frames(&d, sorted, stacks->ms.n, 0, 0, 0);
    sc_html(v->out, "<span style=\"height:%upx\"></span></div></div>\n", d.n_rows * ROW_PX);
    free(sorted);
}

const struct sc_ui_profile *sc_ui_find_profile(const struct sc_ui_app *app, uint64_t stage) {
    for (const struct sc_ui_profile *p = app->profiles; p && p < app->profiles + app->n_profiles; p++)
        if (p->stage == stage)
            return p;
    return NULL;
}

static const char *method_of(const struct sc_ui_profile *p) {
    if (p->used_ebpf)
        return p->used_timer ? ", the engine by eBPF and by timers" : ", the engine by eBPF";
    return p->used_timer ? ", the engine by timers" : "";
}

void sc_ui_flame_graph(struct sc_ui_view *v, const struct sc_status_stage *stage) {
    const uint64_t id = stage->entry.key;
    const struct sc_ui_profile *p = sc_ui_find_profile(v->app, id);
    const bool can_sample = v->app->is_live && !stage->entry.is_finished;
    if (!p && !can_sample)
        return;
    sc_ui_heading(v, "Flame graph",
                  !p ? ""
                     : SC_F("sampled for %s on %" PRIu32 " of %" PRIu32 " executors%s", SC_TIME_TEXT(p->duration_ms),
                            p->n_answered, p->n_asked, method_of(p)));
    if (p && p->stacks.total_ms)
        put_graph(v, &p->stacks);
    else if (p)
        sc_html(
            v->out,
            "<div class=\"table\"><p class=\"none\">Its tasks neither computed nor ran Python in that time.</p></div>");
    sc_html(v->out, "<div class=\"links\">");
    for (uint32_t seconds = 5; can_sample && seconds <= 30; seconds *= 6)
        sc_html(v->out, "<a href=\"%s" SC_UI_FLAME_GRAPH "/?id=%" PRIu64 "&amp;seconds=%u\">Sample for %u s</a>",
                v->base, id, seconds, seconds);
    if (p)
        sc_html(v->out, "<a href=\"%s" SC_UI_FLAME_GRAPH "/?id=%" PRIu64 "&amp;format=folded\">Folded stacks</a>",
                v->base, id);
    sc_html(v->out, "</div>\n");
}

void sc_ui_flame_graph_page(struct sc_ui_view *v) {
    const struct sc_status_stage *stage = sc_ui_find(v, &v->status->stages, "stage");
    if (!stage)
        return;
    if (!sc_ui_find_profile(v->app, stage->entry.key) && (!v->app->is_live || stage->entry.is_finished)) {
        sc_ui_error_page(v, 404, "No samples", "Only a running stage can be sampled, and the latest samples are kept.");
        return;
    }
    const char *title = SC_F("Stage %" PRIu64, stage->entry.key);
    sc_ui_begin(v, title, false);
    sc_ui_title(v, title, &stage->latest->run, stage->name);
    sc_ui_stage_href(v, stage->latest);
    sc_html(v->out, ">Tasks and metrics</a>");
    sc_ui_title_end(v, NULL);
    sc_ui_flame_graph(v, stage);
}
