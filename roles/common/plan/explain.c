/* EXPLAIN's physical plan: one tree over all stages, joined where a stage reads another. */
#include "dataset.h"
#include "explain.h"
#include "record.h"
#include "code.h"
#include "methods.h"
#include "metrics/events/algorithms.h"
#include "outline.h"
#include "roles/common/serde/forms.h"

struct text {
    struct sc_arena *a;
    struct sc_buf b;
    const struct sc_query *q;
    bool *seen; /* by stage: printed already */
    const struct sc_explain *how;
    uint32_t *numbers; /* formatted: by plan id, then by stage */
    uint32_t next_number;
};

static const char *op_name(enum sc_op op) {
    static const char *const names[] = {
#define SC_OP(id, name, children) name,
#include "ops.def"
#undef SC_OP
    };
    return names[op];
}

static void put_expr(struct text *t, const struct sc_expr *e) {
    const char *s = sc_expr_sql(t->a, e);
    if (s)
        sc_put_c(&t->b, s);
    else
        t->b.failed = true;
}

static void put_list(struct text *t, const char *before, const struct sc_expr *const *v, uint32_t n) {
    sc_put_c(&t->b, before);
    for (uint32_t i = 0; i < n; i++) {
        if (i) sc_put_c(&t->b, ", ");
        put_expr(t, v[i]);
    }
    sc_put_c(&t->b, "]");
}

static void put_names(struct text *t, const struct sc_schema *s) {
    sc_put_c(&t->b, "[");
    for (uint32_t i = 0; i < s->n; i++) sc_put_fmt(&t->b, "%s" SC_STR_FMT, i ? ", " : "", SC_STR_ARG(s->fields[i].name));
    sc_put_c(&t->b, "]");
}

/* What is read of the files, as a type: of nested columns the fields that are. */
static void put_read_schema(struct text *t, const char *before, const struct sc_plan *n) {
    const struct sc_type all = {.id = SC_T_STRUCT, .n_fields = n->scan.table.n, .fields = n->scan.table.fields};
    const char *name = sc_type_name(t->a, &all);
    if (name) sc_put_fmt(&t->b, "%s%s", before, name);
    else t->b.failed = true;
}

static const char *node_name(const struct sc_plan *n) {
    if (n->op == SC_OP_JOIN && n->join.filter_only)
        return "RuntimeFilter";
    if (n->op == SC_OP_LOOP_JOIN && n->join.searches)
        return n->join.searches == SC_ALGORITHM_BIT(RANGE_SEARCH)       ? "RangeJoin"
               : n->join.searches == SC_ALGORITHM_BIT(SUBSTRING_SEARCH) ? "SubstringJoin"
                                                                        : "DisjunctiveJoin";
    if (n->op == SC_OP_AGGREGATE && !n->agg.n_groups) return "UngroupedAggregate";
    if (n->op == SC_OP_WINDOW && n->window.most) return "TopNWindow";
    if (n->op == SC_OP_PYTHON && sc_is_java_job(n->python.record)) return "JVM";
    return sc_plan_is_dataset_scan(n) ? "InMemoryTableScan" : op_name((enum sc_op)n->op);
}

static void put_source(struct text *t, const struct sc_plan *scan) {
    if (!sc_plan_is_dataset_scan(scan))
        sc_put_fmt(&t->b, " " SC_STR_FMT, SC_STR_ARG(scan->scan.format));
    sc_put_fmt(&t->b, " " SC_STR_FMT, SC_STR_ARG(scan->scan.name));
}

/* If a database or a connector evaluates filters, only those count as pushed. Returns the label of the scan's own. */
static const char *put_external_query(struct text *t, const struct sc_plan *n, const char *before, const char *after) {
    const struct sc_scan_hints *h = &n->scan.hints;
    if (!h->is_external)
        return "PushedFilters";
    sc_put_fmt(&t->b, "%sPushedFilters: [" SC_STR_FMT "]%s", before, SC_STR_ARG(h->external_filters), after);
    if (h->external_query.n) sc_put_fmt(&t->b, "%sExternal engine query: " SC_STR_FMT "%s", before, SC_STR_ARG(h->external_query), after);
    return "DataFilters";
}

static void put_scan(struct text *t, const struct sc_plan *n) {
    put_source(t, n);
    put_names(t, &n->scan.table);
    const char *label = put_external_query(t, n, ", ", "");
    if (n->scan.n_filters) put_list(t, SC_F(", %s: [", label), n->scan.filters, n->scan.n_filters);
    put_read_schema(t, ", ReadSchema: ", n);
    sc_put_fmt(&t->b, ", Splits: %u", n->scan.n_splits);
    if (n->scan.range_key)
        sc_put_fmt(&t->b, ", KeyRanges: " SC_STR_FMT, SC_STR_ARG(n->scan.table.fields[n->scan.range_key - 1].name));
}

static void put_join(struct text *t, const struct sc_plan *n) {
    if (n->join.n_keys) {
        put_list(t, " [", n->join.left_keys, n->join.n_keys);
        put_list(t, ", [", n->join.right_keys, n->join.n_keys);
        if (n->join.filter_only)
            return;
        sc_put_c(&t->b, ",");
    }
    sc_put_fmt(&t->b, " %s%s", sc_join_name((enum sc_join_type)n->join.type), n->join.null_aware ? " (null-aware)" : "");
    if (!n->join.condition) return;
    sc_put_c(&t->b, ", ");
    put_expr(t, n->join.condition);
    if (n->join.searches) sc_put_fmt(&t->b, ", using [%s]", SC_ALGORITHMS_TEXT(n->join.searches));
}

static void put_project(struct text *t, const struct sc_plan *n) {
    sc_put_c(&t->b, " [");
    for (uint32_t i = 0; i < n->out.n; i++) {
        const struct sc_expr *e = n->project.exprs[i];
        if (i) sc_put_c(&t->b, ", ");
        put_expr(t, e);
        if (e->kind != SC_X_COLUMN || !sc_str_eq(e->name, n->out.fields[i].name)) sc_put_fmt(&t->b, " AS " SC_STR_FMT, SC_STR_ARG(n->out.fields[i].name));
    }
    sc_put_c(&t->b, "]");
}

static void put_order(struct text *t, const struct sc_sort_key *v, uint32_t n) {
    for (uint32_t i = 0; i < n; i++) {
        if (i) sc_put_c(&t->b, ", ");
        put_expr(t, v[i].expr);
        sc_put_fmt(&t->b, "%s%s", v[i].desc ? " DESC" : " ASC", v[i].nulls_last ? " NULLS LAST" : " NULLS FIRST");
    }
}

static void put_sort(struct text *t, const struct sc_plan *n) {
    sc_put_c(&t->b, n->op == SC_OP_TOPN ? "(" : " [");
    if (n->op == SC_OP_TOPN) sc_put_fmt(&t->b, "limit=%" PRIu64 "%s%s, orderBy=[", n->sort.limit, n->sort.offset ? ", offset=" : "", n->sort.offset ? SC_F("%" PRIu64, n->sort.offset) : "");
    put_order(t, n->sort.keys, n->sort.n_keys);
    sc_put_c(&t->b, n->op == SC_OP_TOPN ? "])" : "], true");
}

static void put_window(struct text *t, const struct sc_plan *n) {
    sc_put_c(&t->b, " [");
    for (uint32_t i = 0; i < n->window.n_fns; i++) {
        const struct sc_window_fn *f = &n->window.fns[i];
        if (i) sc_put_c(&t->b, ", ");
        put_expr(t, f->call);
        if (f->ignore_nulls) sc_put_c(&t->b, " ignore nulls");
        sc_put_c(&t->b, " ");
        sc_frame_put(&t->b, &f->frame);
        if (f->algorithm) sc_put_fmt(&t->b, " using %s", sc_algorithm_name(f->algorithm));
    }
    put_list(t, "], [", n->window.partition, n->window.n_partition);
    sc_put_c(&t->b, ", [");
    put_order(t, n->window.order, n->window.n_order);
    sc_put_c(&t->b, "]");
    if (n->window.most) sc_put_fmt(&t->b, ", first %" PRIu64, n->window.most);
}

static struct sc_str target_of(const struct sc_write *w) {
    return w->label.n ? w->label : w->format;
}

static void put_details(struct text *t, const struct sc_plan *n) {
    static const char *const phases[] = {[SC_AGG_COMPLETE] = "complete", [SC_AGG_PARTIAL] = "partial", [SC_AGG_FINAL] = "final", [SC_AGG_MERGE] = "merge"};
    switch (n->op) {
    case SC_OP_SCAN: put_scan(t, n); break;
    case SC_OP_VALUES:
        sc_put_c(&t->b, n->values.n_rows ? " " : " <empty>, ");
        put_names(t, &n->out);
        break;
    case SC_OP_RANGE: sc_put_fmt(&t->b, " (%" PRId64 ", %" PRId64 ", step=%" PRId64 ")", n->range.start, n->range.end, n->range.step); break;
    case SC_OP_FILTER: put_list(t, " [", n->filter.preds, n->filter.n_preds); break;
    case SC_OP_PROJECT: put_project(t, n); break;
    case SC_OP_JOIN:
    case SC_OP_LOOP_JOIN: put_join(t, n); break;
    case SC_OP_AGGREGATE:
        put_list(t, "(keys=[", n->agg.groups, n->agg.n_groups);
        put_list(t, ", functions=[", n->agg.aggs, n->agg.n_aggs);
        sc_put_fmt(&t->b, ", %s)", phases[n->agg.phase]);
        break;
    case SC_OP_SORT:
    case SC_OP_TOPN: put_sort(t, n); break;
    case SC_OP_RECURSE: sc_put_fmt(&t->b, " %" PRIu32, n->recurse.number); break;
    case SC_OP_READ:
        if (n->read.stage >= SC_READ_ROUND) sc_put_fmt(&t->b, " of UnionLoop %" PRIu32, n->read.stage - SC_READ_ROUND);
        break;
    case SC_OP_EXPAND:
        for (uint32_t s = 0; s < n->expand.n_sets; s++) {
            put_list(t, s ? ", [" : " [[", n->out.n ? n->expand.exprs + (size_t)s * n->out.n : NULL, n->out.n);
        }
        sc_put_c(&t->b, "]");
        break;
    case SC_OP_WINDOW: put_window(t, n); break;
    case SC_OP_LIMIT:
        if (n->limit.limit != UINT64_MAX) sc_put_fmt(&t->b, " %" PRIu64, n->limit.limit);
        if (n->limit.offset) sc_put_fmt(&t->b, " offset %" PRIu64, n->limit.offset);
        break;
    case SC_OP_WRITE: sc_put_fmt(&t->b, " " SC_STR_FMT, SC_STR_ARG(target_of(&n->write))); break;
    default:
        if (sc_op_methods(n))
            sc_op_methods(n)->explain(n, t->a, &t->b);
    }
}

static void put_exchange(struct text *t, const struct sc_stage *s) {
    switch (s->output) {
    case SC_OUT_HASH:
        put_list(t, "Exchange hashpartitioning([", s->keys, s->n_keys);
        sc_put_fmt(&t->b, ", %u)", s->n_partitions);
        break;
    case SC_OUT_BROADCAST: sc_put_c(&t->b, "BroadcastExchange"); break;
    case SC_OUT_ROUND_ROBIN: sc_put_fmt(&t->b, "Exchange RoundRobinPartitioning(%u)", s->n_partitions); break;
    case SC_OUT_RANGE: sc_put_fmt(&t->b, "Exchange rangepartitioning(%u)", s->n_partitions); break;
    default: sc_put_c(&t->b, "Exchange SinglePartition"); break;
    }
    sc_put_fmt(&t->b, ", stage %u%s", s->id, s->determinate ? "" : ", indeterminate");
}

static void put_size(struct text *t, const char *name, uint64_t bytes) {
    static const char *const units[] = {"B", "KiB", "MiB", "GiB", "TiB"};
    double v = (double)bytes;
    unsigned u = 0;
    for (; v >= 1024 && u + 1 < SC_COUNTOF(units); u++) v /= 1024;
    sc_put_fmt(&t->b, ", %s: %.1f %s", name, v, units[u]);
}

/* Of the operators that have a choice of algorithms. */
static void put_estimate(struct text *t, const struct sc_plan *n, const char *before, const char *after) {
    const bool is_join = (n->op == SC_OP_JOIN || n->op == SC_OP_LOOP_JOIN) && !n->join.filter_only;
    if ((is_join || n->op == SC_OP_AGGREGATE || n->op == SC_OP_WINDOW) && n->est_rows >= 0)
        sc_put_fmt(&t->b, n->est_rows < 1e15 ? "%sestimate: %.0f%s" : "%sestimate: %.3g%s", before, n->est_rows, after);
}

/* What the operator is expected to do, and what it did when the query ran. */
static void put_figures(struct text *t, const struct sc_plan *n) {
    if (!t->how->figures || n->id >= t->how->n_figures) {
        put_estimate(t, n, " (", ")");
        return;
    }
    const struct sc_op_figures *f = &t->how->figures[n->id];
    sc_put_fmt(&t->b, " (rows: %" PRIu64 ", batches: %" PRIu64 ", time: %.1f ms", f->rows, f->batches, (double)f->cpu_ns / 1e6);
    if (f->peak) put_size(t, "memory", f->peak);
    if (f->spilled) put_size(t, "spill", f->spilled);
    put_estimate(t, n, ", ", "");
    if (f->algorithms) sc_put_fmt(&t->b, ", used: [%s]", SC_ALGORITHMS_TEXT(f->algorithms));
    sc_put_c(&t->b, ")");
}

static void put_stage_figures(struct text *t, const struct sc_stage *s) {
    const struct sc_op_figures *f = t->how->figures && s->root->id < t->how->n_figures ? &t->how->figures[s->root->id] : NULL;
    if (!f || !f->stage.tasks) return;
    sc_put_fmt(&t->b, " (tasks: %" PRIu32, f->stage.tasks);
    if (f->stage.skewed_tasks) sc_put_fmt(&t->b, ", of skewed partitions: %" PRIu32, f->stage.skewed_tasks);
    sc_put_fmt(&t->b, ", input rows: %" PRIu64 ", on the busiest executor: %" PRIu64, f->stage.input_rows, f->stage.busiest_rows);
    if (s->output != SC_OUT_RESULT) put_size(t, s->output == SC_OUT_BROADCAST ? "broadcast" : "shuffle write", f->stage.written);
    sc_put_c(&t->b, ")");
}

static const struct sc_stage *stage_of(const struct text *t, const struct sc_plan *n) {
    return n->op == SC_OP_READ && n->read.stage < t->q->n_stages ? &t->q->stages[n->read.stage] : NULL;
}

static void put_node(struct text *t, const struct sc_plan *n, const struct sc_branch *at) {
    sc_branch_put(&t->b, at);
    const struct sc_stage *from = stage_of(t, n);
    if (from) {
        bool again = t->seen[n->read.stage];
        t->seen[n->read.stage] = true;
        if (again) sc_put_c(&t->b, "Reused");
        put_exchange(t, from);
        if (n->read.whole != (from->output == SC_OUT_BROADCAST))
            sc_put_c(&t->b, n->read.whole ? ", read as a broadcast" : ", read as a shuffle");
        if (!again) put_stage_figures(t, from);
        sc_put_c(&t->b, "\n");
        if (!again) put_node(t, from->root, &(struct sc_branch){at, false});
        return;
    }
    sc_put_c(&t->b, node_name(n));
    put_details(t, n);
    put_figures(t, n);
    sc_put_c(&t->b, "\n");
    for (uint32_t i = 0; i < n->n_children; i++) put_node(t, n->children[i], &(struct sc_branch){at, i + 1 < n->n_children});
}

/* ---- FORMATTED ---- */

/* Operators are numbered from the leaves up, as Spark does. */
static void number(struct text *t, const struct sc_plan *n) {
    const struct sc_stage *from = stage_of(t, n);
    uint32_t *to = from ? &t->numbers[t->how->n_figures + from->id] : &t->numbers[n->id];
    if (*to) return;
    if (from) number(t, from->root);
    for (uint32_t i = 0; i < n->n_children; i++) number(t, n->children[i]);
    *to = ++t->next_number;
}

static const char *exchange_name(const struct sc_stage *s) { return s->output == SC_OUT_BROADCAST ? "BroadcastExchange" : "Exchange"; }

const char *sc_operator_name(const struct sc_plan *p) { return node_name(p); }
const char *sc_stage_exchange_name(const struct sc_stage *s) { return exchange_name(s); }

void sc_plan_put_line(struct sc_buf *b, struct sc_arena *scratch, const struct sc_plan *p) {
    struct text t = {.a = scratch, .b = *b};
    sc_put_c(&t.b, node_name(p));
    put_details(&t, p);
    put_estimate(&t, p, " (", ")");
    *b = t.b;
}

void sc_stage_put_exchange(struct sc_buf *b, struct sc_arena *scratch, const struct sc_stage *s) {
    struct text t = {.a = scratch, .b = *b};
    put_exchange(&t, s);
    *b = t.b;
}

static void put_short(struct text *t, const struct sc_plan *n, const struct sc_branch *at) {
    const struct sc_stage *from = stage_of(t, n);
    sc_branch_put(&t->b, at);
    bool again = from && t->seen[from->id];
    if (from) t->seen[from->id] = true;
    sc_put_fmt(&t->b, "%s%s (%u)\n", again ? "Reused" : "", from ? exchange_name(from) : node_name(n),
               t->numbers[from ? t->how->n_figures + from->id : n->id]);
    if (again) return;
    if (from) put_short(t, from->root, &(struct sc_branch){at, false});
    for (uint32_t i = 0; i < n->n_children; i++) put_short(t, n->children[i], &(struct sc_branch){at, i + 1 < n->n_children});
}

static void put_columns(struct text *t, const char *what, const struct sc_schema *s) {
    sc_put_fmt(&t->b, "%s [%u]: ", what, s->n);
    put_names(t, s);
    sc_put_c(&t->b, "\n");
}

static void put_part(struct text *t, const char *what, const struct sc_expr *const *v, uint32_t n) {
    sc_put_fmt(&t->b, "%s [%u]: ", what, n);
    put_list(t, "[", v, n);
    sc_put_c(&t->b, "\n");
}

static void put_about(struct text *t, const struct sc_plan *n) {
    for (uint32_t i = 0; i < n->n_children; i++) put_columns(t, "Input", &n->children[i]->out);
    switch (n->op) {
    case SC_OP_SCAN:
    case SC_OP_VALUES:
    case SC_OP_RANGE:
    case SC_OP_PROJECT: put_columns(t, "Output", &n->out); break;
    default: break;
    }
    switch (n->op) {
    case SC_OP_SCAN: {
        const char *label = put_external_query(t, n, "", "\n");
        if (n->scan.n_filters) put_part(t, label, n->scan.filters, n->scan.n_filters);
        put_read_schema(t, "ReadSchema: ", n);
        sc_put_fmt(&t->b, "\nSplits: %u\n", n->scan.n_splits);
        return;
    }
    case SC_OP_FILTER:
        sc_put_c(&t->b, "Condition : ");
        for (uint32_t i = 0; i < n->filter.n_preds; i++) {
            if (i) sc_put_c(&t->b, " AND ");
            put_expr(t, n->filter.preds[i]);
        }
        break;
    case SC_OP_JOIN:
    case SC_OP_LOOP_JOIN:
        if (n->join.n_keys) {
            put_part(t, "Left keys", n->join.left_keys, n->join.n_keys);
            put_part(t, "Right keys", n->join.right_keys, n->join.n_keys);
        }
        sc_put_fmt(&t->b, "Join type: %s\nJoin condition: ", sc_join_name((enum sc_join_type)n->join.type));
        if (n->join.condition) put_expr(t, n->join.condition);
        else sc_put_c(&t->b, "None");
        if (n->join.searches) sc_put_fmt(&t->b, "\nUsing: [%s]", SC_ALGORITHMS_TEXT(n->join.searches));
        break;
    case SC_OP_AGGREGATE:
        put_part(t, "Keys", n->agg.groups, n->agg.n_groups);
        put_part(t, "Functions", n->agg.aggs, n->agg.n_aggs);
        return;
    case SC_OP_VALUES:
    case SC_OP_PROJECT:
    case SC_OP_UNION: return;
    default:
        sc_put_c(&t->b, "Arguments:");
        put_details(t, n);
        break;
    }
    sc_put_c(&t->b, "\n");
}

/* Each operator once, in the order of their numbers. */
static void put_abouts(struct text *t, const struct sc_plan *n) {
    const struct sc_stage *from = stage_of(t, n);
    uint32_t i = from ? t->how->n_figures + from->id : n->id;
    if (t->numbers[i] <= t->next_number) return;
    if (from) put_abouts(t, from->root);
    for (uint32_t c = 0; c < n->n_children; c++) put_abouts(t, n->children[c]);
    t->next_number = t->numbers[i];
    sc_put_fmt(&t->b, "\n(%u) %s", t->numbers[i], from ? exchange_name(from) : node_name(n));
    if (n->op == SC_OP_SCAN) put_source(t, n);
    if (from) put_stage_figures(t, from);
    else put_figures(t, n);
    sc_put_c(&t->b, "\n");
    if (!from) {
        put_about(t, n);
        return;
    }
    put_columns(t, "Input", &from->root->out);
    sc_put_c(&t->b, "Arguments: ");
    put_exchange(t, from);
    sc_put_c(&t->b, "\n");
}

static uint32_t ids_of(const struct sc_plan *n) {
    uint32_t most = n->id + 1;
    for (uint32_t i = 0; i < n->n_children; i++) {
        uint32_t k = ids_of(n->children[i]);
        most = SC_MAX(most, k);
    }
    return most;
}

uint32_t sc_query_ids(const struct sc_query *q) {
    uint32_t most = 0;
    for (uint32_t i = 0; i < q->n_stages; i++) {
        uint32_t k = ids_of(q->stages[i].root);
        most = SC_MAX(most, k);
    }
    return most;
}

static bool put_formatted(struct text *t, const struct sc_explain *how) {
    const struct sc_plan *root = t->q->stages[t->q->n_stages - 1].root;
    struct sc_explain wide = *how; /* numbers need a place for every id, also without figures */
    wide.n_figures = SC_MAX(wide.n_figures, sc_query_ids(t->q));
    struct sc_op_figures *figures = how->figures ? SC_NEW_N(t->a, struct sc_op_figures, wide.n_figures) : NULL;
    if (figures) memcpy(figures, how->figures, how->n_figures * sizeof *figures);
    wide.figures = figures;
    t->how = &wide;
    t->numbers = SC_NEW_N(t->a, uint32_t, (size_t)wide.n_figures + t->q->n_stages);
    if (!t->numbers || (how->figures && !figures)) return false;
    number(t, root);
    put_short(t, root, &(struct sc_branch){0});
    t->next_number = 0;
    put_abouts(t, root);
    t->how = how;
    return true;
}

const char *sc_query_explain_as(struct sc_arena *a, const struct sc_query *q, const struct sc_explain *how) {
    struct text t = {.a = a, .q = q, .how = how, .seen = SC_NEW_N(a, bool, q->n_stages)};
    if (!t.seen || q->n_stages == 0) return NULL;
    sc_put_c(&t.b, "== Physical Plan ==\n");
    if (how->is_final || (how->figures && !q->stages->gang)) {
        sc_put_c(&t.b, how->is_final ? "AdaptiveSparkPlan isFinalPlan=true" : "ResultStage");
        put_stage_figures(&t, &q->stages[q->n_stages - 1]);
        sc_put_c(&t.b, "\n");
    }
    if (!how->formatted) put_node(&t, q->stages[q->n_stages - 1].root, &(struct sc_branch){0});
    else if (!put_formatted(&t, how)) t.b.failed = true;
    return sc_buf_detach(&t.b, a).p;
}

const char *sc_query_explain(struct sc_arena *a, const struct sc_query *q) { return sc_query_explain_as(a, q, &(struct sc_explain){0}); }
