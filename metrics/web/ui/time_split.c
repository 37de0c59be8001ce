#include "view.h"

const enum sc_task_metric sc_ui_time_parts[SC_TIME_PARTS] = {SC_TM_CPU_TIME,         SC_TM_RUN_QUEUE_TIME,
                                                             SC_TM_DISK_WAIT_TIME,   SC_TM_NETWORK_WAIT_TIME,
                                                             SC_TM_PYTHON_WAIT_TIME, SC_TM_JVM_WAIT_TIME};

struct split {
    double part_ns[SC_TIME_PARTS + 1]; /* the last: the rest of the tasks' duration */
    double total_ns;
};

/* False if nothing was measured. The threads of a task together may take more than its duration. */
static bool split_time(const struct sc_task_totals *totals, struct split *ret) {
    double measured_ns = 0;
    for (size_t i = 0; i < SC_TIME_PARTS; i++) {
        ret->part_ns[i] = (double)totals->metrics.v[sc_ui_time_parts[i]];
        measured_ns += ret->part_ns[i];
    }
    ret->total_ns = SC_MAX(measured_ns, (double)totals->time_ms * 1e6);
    ret->part_ns[SC_TIME_PARTS] = ret->total_ns - measured_ns;
    return measured_ns > 0;
}

static const char *part_name(size_t i) {
    return i < SC_TIME_PARTS ? sc_task_metric_info(sc_ui_time_parts[i])->description : "Other";
}

static const char *part_time(char text[SC_PAGE_TEXT], const struct split *split, size_t i) {
    return sc_html_amount(text, SC_UNIT_NS, (uint64_t)SC_MIN(split->part_ns[i], 1e19));
}

static void put_bar(struct sc_ui_view *v, const struct split *split, const char *size) {
    char time[SC_PAGE_TEXT];
    sc_html(v->out, "<span class=\"bar %s\">", size);
    for (size_t i = 0; i <= SC_TIME_PARTS; i++)
        if (split->part_ns[i] > 0)
            sc_html(v->out, "<i class=\"p%zu\" style=\"width:%.1f%%\" title=\"%s: %s\"></i>", i,
                    100 * split->part_ns[i] / split->total_ns, part_name(i), part_time(time, split, i));
    sc_html(v->out, "</span>");
}

static void put_kernel_counts(struct sc_ui_view *v, const struct sc_task_metrics *metrics) {
    static const enum sc_task_metric shown[] = {
        SC_TM_PYTHON_CPU_TIME,  SC_TM_PYTHON_START_TIME, SC_TM_JVM_CPU_TIME,       SC_TM_DISK_READ_BYTES,
        SC_TM_DISK_WRITE_BYTES, SC_TM_DISK_REQUESTS,     SC_TM_NETWORK_SENT_BYTES, SC_TM_NETWORK_RECEIVED_BYTES,
        SC_TM_RETRANSMITS,      SC_TM_MAJOR_FAULTS};
    bool has_any = false;
    for (size_t i = 0; i < SC_COUNTOF(shown); i++)
        has_any |= metrics->v[shown[i]] != 0;
    if (!has_any)
        return;
    sc_html(v->out, "<div class=\"facts\">");
    for (size_t i = 0; i < SC_COUNTOF(shown); i++) {
        const struct sc_task_metric_info *info = sc_task_metric_info(shown[i]);
        uint64_t value = metrics->v[shown[i]];
        if (value)
            sc_ui_fact(v, info->description, SC_AMOUNT_TEXT(info->unit, value));
        if (value && shown[i] == SC_TM_DISK_REQUESTS)
            sc_ui_fact(v, "Mean disk latency", SC_AMOUNT_TEXT(SC_UNIT_NS, metrics->v[SC_TM_DISK_REQUEST_TIME] / value));
    }
    sc_html(v->out, "</div>");
}

void sc_ui_time_legend(struct sc_ui_view *v) {
    sc_html(v->out, "<div class=\"legend\"><span class=\"soft\">Task time</span>");
    for (size_t i = 0; i <= SC_TIME_PARTS; i++)
        sc_html(v->out, "<span><i class=\"p%zu\"></i>%s</span>", i, part_name(i));
    sc_html(v->out, "</div>\n");
}

void sc_ui_time_split(struct sc_ui_view *v, const struct sc_task_totals *totals) {
    struct split split;
    char time[SC_PAGE_TEXT];
    if (!split_time(totals, &split))
        return;
    sc_ui_heading(v, "Where the time went", "summed over the threads of the tasks");
    sc_html(v->out, "<div class=\"card\">");
    put_bar(v, &split, "big");
    sc_html(v->out, "<div class=\"legend\">");
    for (size_t i = 0; i <= SC_TIME_PARTS; i++)
        if (split.part_ns[i] > 0)
            sc_html(v->out, "<span><i class=\"p%zu\"></i>%s <b>%s</b> <span class=\"soft\">%.0f%%</span></span>", i,
                    part_name(i), part_time(time, &split, i), 100 * split.part_ns[i] / split.total_ns);
    sc_html(v->out, "</div>");
    put_kernel_counts(v, &totals->metrics);
    sc_html(v->out, "</div>\n");
}

void sc_ui_time_split_cell(struct sc_ui_view *v, const struct sc_task_totals *totals) {
    struct split split;
    sc_html(v->out, "<td>%s", totals->time_ms || totals->succeeded ? SC_TIME_TEXT((sc_ms)totals->time_ms) : "");
    if (split_time(totals, &split))
        put_bar(v, &split, "");
    sc_html(v->out, "</td>");
}
