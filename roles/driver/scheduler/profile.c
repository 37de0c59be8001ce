#include "profile.h"

#include "metrics/web/ui/page.h"
#include "roles/common/conf/security/redact.h"
#include "roles/common/plan/outline.h"
#include "roles/common/value/string/redactor.h"

#define SOURCE_BYTES_MAX 120

const char *sc_operator_label(struct sc_arena *a, const struct sc_plan *p) {
    const bool has_functions = p->op == SC_OP_PYTHON && p->python.name.n;
    const char *names = has_functions ? sc_redact_copy(a, p->python.name, SOURCE_BYTES_MAX) : NULL;
    const char *label = names ? sc_arena_printf(a, "%s %s", sc_operator_name(p), names) : NULL;
    return label ? label : sc_operator_name(p);
}

static void put_python_labels(struct sc_arena *a, const struct sc_plan *p, struct sc_buf *b) {
    for (uint32_t i = 0; i < p->n_children; i++)
        put_python_labels(a, p->children[i], b);
    if (p->op == SC_OP_PYTHON)
        sc_put_fmt(b, "%s\n", sc_operator_label(a, p));
}

const char *sc_stage_name(struct sc_arena *a, const struct sc_plan *root, const char *hidden) {
    const struct sc_plan *leaf = root;
    const struct sc_plan *last = NULL;
    for (; leaf->n_children; leaf = leaf->children[0])
        if (!last && leaf->op != SC_OP_PROJECT && leaf->op != SC_OP_FILTER)
            last = leaf;
    const char *source = leaf->op == SC_OP_SCAN
                             ? sc_redact_copy(a, sc_redact_matches(a, hidden, leaf->scan.name), SOURCE_BYTES_MAX)
                             : NULL;
    return sc_arena_printf(a, "%s%s%s%s%s", sc_operator_name(leaf), source ? " " : "", source ? source : "",
                           last ? " → " : "", last ? sc_operator_name(last) : "");
}

static void put_profile(struct sc_arena *a, struct sc_buf *b, const struct sc_stage *s,
                        const struct sc_stage_profile *p) {
    const char *name = sc_stage_name(a, s->root, NULL);
    struct sc_buf operators = {0};
    struct sc_finding finding;
    put_python_labels(a, s->root, &operators);
    sc_put_fmt(b, "Stage %" PRIu32, s->id);
    if (p->number != s->id)
        sc_put_fmt(b, " (%" PRIu32 " in the web UI)", p->number);
    sc_put_fmt(b, ", %s: %s\n", name ? name : "", SC_TIME_TEXT(p->duration_ms));
    sc_diagnosis_put_times(p->tasks, b);
    sc_diagnose(p->tasks, p->duration_ms, p->slots, sc_buf_detach(&operators, a).p, &finding);
    if (finding.cause != SC_CAUSE_NONE)
        sc_put_fmt(b, "  Likely cause: %s. %s\n", sc_cause_name(finding.cause), finding.text);
}

const char *sc_append_profiles(struct sc_arena *a, const char *plan, const struct sc_query *q,
                               const struct sc_explain *how) {
    struct sc_buf b = {0};
    if (!plan)
        return NULL;
    sc_put_c(&b, plan);
    const size_t plan_bytes = b.n;
    for (const struct sc_stage *s = q->stages; s < q->stages + q->n_stages; s++) {
        const struct sc_stage_profile *p = s->root->id < how->n_figures ? how->figures[s->root->id].profile : NULL;
        if (!p || !p->tasks)
            continue;
        if (b.n == plan_bytes)
            sc_put_c(&b, "\n== Stages ==\n");
        put_profile(a, &b, s, p);
    }
    return sc_buf_detach(&b, a).p;
}
