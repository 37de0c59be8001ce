/* A physical plan as a tree, with its inputs at the top as Spark draws it. The layout is Wetherell and Shannon's. */
#include "metrics/events/algorithms.h"
#include "metrics/status/plan_tree.h"
#include "view.h"

enum { MAX_NODES = 300, NODE_WIDTH = 290, COLUMN_GAP = 20, ROW_GAP = 30, LINE_HEIGHT = 17, STAGE_COLOURS = 4 };
enum { DETAIL_BYTES = 400 };
#define HOT_SHARE 0.25 /* of the time of all operators */

struct node {
    uint32_t depth;
    double column, shift; /* the shift applies to its descendants */
    double children_sum, n_children;
};

struct graph {
    const struct sc_plan_node *operators;
    struct node nodes[MAX_NODES];
    uint32_t parents[MAX_NODES];
    uint32_t n_nodes, n_levels;
    double level_top[MAX_NODES], level_height[MAX_NODES];
    double width, height, total_ns;
};

/* A box has room for a few words, so what does not distinguish an operator is left out. */
static const char *shorten(char text[DETAIL_BYTES], const char *detail) {
    const struct sc_str noise[] = {SC_STR("`spark_catalog`."), SC_STR("`default`."), SC_STR("`")};
    const char *plan_stage = strstr(detail, ", stage "); /* of an exchange; numbered within the query */
    const char *end = plan_stage ? plan_stage : strstr(detail, " (estimate: ");
    struct sc_str rest = end ? (struct sc_str){detail, (size_t)(end - detail)} : sc_str_c(detail);
    if (sc_str_starts(rest, SC_STR("(keys=")) && sc_str_ends(rest, SC_STR(")")))
        rest = sc_str_sub(rest, 1, rest.n - 1);
    size_t n = 0;
    while (rest.n && n + 1 < DETAIL_BYTES) {
        size_t skipped = 0;
        for (size_t i = 0; !skipped && i < SC_COUNTOF(noise); i++)
            skipped = sc_str_starts(rest, noise[i]) ? noise[i].n : 0;
        if (!skipped)
            text[n++] = rest.p[0];
        rest = sc_str_sub(rest, skipped ? skipped : 1, rest.n);
    }
    text[n] = 0;
    return text;
}

static double height_of(const struct sc_plan_node *op) {
    char detail[DETAIL_BYTES];
    bool has_detail = *shorten(detail, op->detail);
    bool has_memory = op->has_metrics && (op->peak_bytes || op->spill_bytes);
    return 16 + LINE_HEIGHT * (1 + has_detail + op->has_metrics + op->has_files + has_memory + (op->algorithms != 0)) +
           (op->has_metrics ? 10 : 1);
}

/* Leaves take the next free column; a parent is centred, or else pushed to the right with its subtree. */
static void place_level(struct graph *g, uint32_t depth) {
    double next = 0, shift = 0;
    for (uint32_t i = 0; i < g->n_nodes; i++) {
        struct node *node = &g->nodes[i];
        if (node->depth != depth)
            continue;
        double wanted = node->n_children > 0 ? node->children_sum / node->n_children : next - shift;
        shift = SC_MAX(shift, next - wanted);
        node->column = wanted + shift;
        node->shift = shift;
        next = node->column + 1;
        g->level_height[depth] = SC_MAX(g->level_height[depth], height_of(&g->operators[i]));
        if (g->parents[i] == SC_PLAN_NO_PARENT)
            continue;
        g->nodes[g->parents[i]].children_sum += node->column;
        g->nodes[g->parents[i]].n_children++;
    }
    g->level_top[depth] = g->height;
    g->height += g->level_height[depth] + (depth ? ROW_GAP : 0);
}

static void lay_out(struct graph *g) {
    sc_plan_tree_parents(g->operators, g->n_nodes, g->parents);
    for (uint32_t i = 0; i < g->n_nodes; i++) {
        g->nodes[i].depth = g->parents[i] == SC_PLAN_NO_PARENT ? 0 : g->nodes[g->parents[i]].depth + 1;
        g->n_levels = SC_MAX(g->n_levels, g->nodes[i].depth + 1);
        g->total_ns += (double)g->operators[i].time_ns;
    }
    for (uint32_t depth = g->n_levels; depth--;)
        place_level(g, depth);
    for (uint32_t i = 0; i < g->n_nodes; i++) {
        double inherited = g->parents[i] == SC_PLAN_NO_PARENT ? 0 : g->nodes[g->parents[i]].shift;
        g->nodes[i].column += inherited;
        g->nodes[i].shift += inherited;
        g->width = SC_MAX(g->width, g->nodes[i].column * (NODE_WIDTH + COLUMN_GAP) + NODE_WIDTH);
    }
}

static double x_of(const struct graph *g, uint32_t i) {
    return g->nodes[i].column * (NODE_WIDTH + COLUMN_GAP);
}

/* Its width grows with the logarithm of the rows that pass. */
static void put_edge(struct sc_ui_view *v, const struct graph *g, uint32_t i) {
    uint32_t depth = g->nodes[i].depth;
    double x1 = x_of(g, i) + NODE_WIDTH / 2.0, parent_x = x_of(g, g->parents[i]) + NODE_WIDTH / 2.0;
    double x2 = parent_x + SC_MAX(SC_MIN((x1 - parent_x) / 2, NODE_WIDTH / 3.0), -NODE_WIDTH / 3.0);
    double y1 = g->level_top[depth] + g->level_height[depth], y2 = g->level_top[depth - 1] - 7, bend = (y1 + y2) / 2;
    double width = SC_MIN(1.2 + (63 - __builtin_clzll(g->operators[i].rows | 1)) / 7.0, 5.5);
    sc_html(v->out, "<path class=\"edge\" stroke-width=\"%.1f\" d=\"M%.0f %.0fV%.0fC%.0f %.0f %.0f %.0f %.0f %.0f\"/>",
            width, x1, g->level_top[depth] + height_of(&g->operators[i]), y1, x1, bend + 5, x2, bend - 5, x2, y2);
    sc_html(v->out, "<path class=\"arrow\" d=\"M%.0f %.0fh12l-6 7z\"/>", x2 - 6, y2);
}

static void put_metrics(struct sc_ui_view *v, const struct sc_plan_node *op, double share) {
    sc_html(v->out, "<div class=\"row\"><span>%s row%s</span><span>%s</span></div>", SC_COUNT_TEXT(op->rows),
            op->rows == 1 ? "" : "s", op->time_ns ? SC_AMOUNT_TEXT(SC_UNIT_NS, op->time_ns) : "");
    if (op->has_files)
        sc_html(v->out, "<div class=\"row\"><span>%s file%s</span><span>%s</span></div>",
                SC_COUNT_TEXT(op->written_files), op->written_files == 1 ? "" : "s", SC_BYTES_TEXT(op->written_bytes));
    if (op->peak_bytes || op->spill_bytes)
        sc_html(v->out, "<div class=\"row\"><span>%s</span><span class=\"t2\">%s</span></div>",
                op->peak_bytes ? SC_F("memory %s", SC_BYTES_TEXT(op->peak_bytes)) : "",
                op->spill_bytes ? SC_F("spill %s", SC_BYTES_TEXT(op->spill_bytes)) : "");
    sc_html(v->out, "<span class=\"bar\"><i style=\"width:%.1f%%\"></i></span>", 100 * share);
}

static void put_node(struct sc_ui_view *v, const struct graph *g, uint32_t i) {
    const struct sc_plan_node *op = &g->operators[i];
    const struct sc_status_stage *stage =
        op->stage == UINT32_MAX ? NULL : sc_collection_find(&v->status->stages, op->stage);
    char detail[DETAIL_BYTES];
    double share = g->total_ns > 0 ? (double)op->time_ns / g->total_ns : 0;
    sc_html(v->out,
            "<div class=\"node %s %s\" style=\"left:%.0fpx;top:%.0fpx;width:%dpx;height:%.0fpx\" title=\"%s %.500s\">"
            "<div class=\"row\"><b>%s</b>",
            share >= HOT_SHARE ? "hot" : "", stage ? SC_F("s%" PRIu32, op->stage % STAGE_COLOURS) : "", x_of(g, i),
            g->level_top[g->nodes[i].depth], NODE_WIDTH, height_of(op), op->name, op->detail, op->name);
    if (stage) {
        sc_ui_stage_href(v, stage->latest);
        sc_html(v->out, ">stage %" PRIu32 "</a>", op->stage);
    }
    sc_html(v->out, "</div><div class=\"soft\">%.80s</div>", shorten(detail, op->detail));
    if (op->algorithms)
        sc_html(v->out, "<div class=\"soft\">%s</div>", SC_ALGORITHMS_TEXT(op->algorithms));
    if (op->has_metrics)
        put_metrics(v, op, share);
    sc_html(v->out, "</div>\n");
}

void sc_ui_plan_graph(struct sc_ui_view *v, const struct sc_status_plan *plan) {
    if (!plan || !plan->n_nodes)
        return;
    struct graph g = {.operators = plan->nodes, .n_nodes = SC_MIN(plan->n_nodes, (uint32_t)MAX_NODES)};
    uint64_t n_all = (uint64_t)plan->n_nodes + plan->n_omitted;
    lay_out(&g);
    const char *note = g.total_ns > 0 ? "a bar is the operator's share of the time" : NULL;
    sc_ui_heading(v, "Plan", n_all > MAX_NODES ? SC_F("%d of %" PRIu64 " operators", MAX_NODES, n_all) : note);
    sc_html(v->out,
            "<div class=\"card\" id=\"plan\"><div class=\"graph\" style=\"width:%.0fpx;height:%.0fpx\">"
            "<svg width=\"%.0f\" height=\"%.0f\" aria-hidden=\"true\">",
            g.width, g.height, g.width, g.height);
    for (uint32_t i = 0; i < g.n_nodes; i++)
        if (g.parents[i] != SC_PLAN_NO_PARENT)
            put_edge(v, &g, i);
    sc_html(v->out, "</svg>\n");
    for (uint32_t i = 0; i < g.n_nodes; i++)
        put_node(v, &g, i);
    sc_html(v->out, "</div></div>\n");
}
