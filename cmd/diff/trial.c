/* Comparing each target of a trial with the real one. */
#include "trial.h"

#include "base/json_writer.h"
#include "cmd/api/printable.h"
#include "roles/common/conf/security/redact.h"
#include "roles/driver/trial/targets.h"

#define MESSAGE_BYTES 2048

enum verdict { SAME, DIFFERENT, SKIPPED, FAILED, VERDICTS };

struct outcome {
    enum verdict verdict;
    const char *reason; /* NULL: `result` tells */
    struct sc_diff_result result;
    bool are_additions;
};

/* ---- choosing targets ---- */

/* A name may lack its catalog and schema, and a path its directories. */
static bool is_named(const struct sc_trial_target *t, const char *word) {
    const char *const names[] = {t->label, t->object.external_name, t->object.location};
    struct sc_str wanted = sc_str_c(word);
    wanted.n -= wanted.n > 1 && sc_str_ends(wanted, SC_STR("/"));
    for (size_t i = 0; i < SC_COUNTOF(names); i++) {
        const struct sc_str name = sc_str_c(names[i]);
        const size_t at = name.n - wanted.n;
        if (name.n >= wanted.n && wanted.n && sc_str_ieq(sc_str_sub(name, at, name.n), wanted) &&
            (!at || strchr("./", name.p[at - 1])))
            return true;
    }
    return false;
}

static struct sc_error *choose(const struct sc_diff_trial *how, struct sc_trial_target *targets, size_t *n) {
    size_t n_chosen = 0;
    for (uint32_t k = 0; k < how->n_names; k++) {
        size_t i = 0;
        while (i < *n && !is_named(&targets[i], how->names[k]))
            i++;
        if (i == *n)
            return SC_ERR(INVALID_ARGUMENT, {"what", SC_F("Cannot compare %s", how->names[k])},
                          {"reason", "the trial has not changed it; leave it out to compare all targets"});
    }
    for (size_t i = 0; i < *n; i++) {
        bool is_chosen = !how->n_names;
        for (uint32_t k = 0; k < how->n_names; k++)
            is_chosen |= is_named(&targets[i], how->names[k]);
        if (is_chosen)
            targets[n_chosen++] = targets[i];
    }
    *n = n_chosen;
    return NULL;
}

/* ---- one target ---- */

static struct sc_error *convert(struct sc_arena *a, const char *prefix, const struct sc_trial_target *t,
                                const struct sc_trial_side *from, struct sc_diff_side *ret) {
    struct sc_diff_reader_option *options = SC_NEW_N(a, struct sc_diff_reader_option, from->n_options);
    SC_TRY_ALLOC(options);
    *ret = (struct sc_diff_side){sc_arena_printf(a, "%s %s", prefix, t->label),
                                 from->table,
                                 .path = from->path,
                                 .format = from->format,
                                 .options = options,
                                 .written = from->written};
    for (; ret->n_options < from->n_options; ret->n_options++)
        options[ret->n_options] =
            (struct sc_diff_reader_option){from->options[ret->n_options].key.p, from->options[ret->n_options].value.p};
    return ret->label ? NULL : sc_error_no_memory();
}

/* The real table has its earlier rows too, and may have columns that the database fills. */
static bool lacks_additions(const struct sc_diff_result *r) {
    bool lacks = r->sides[0].unpaired || r->pairs[SC_DIFF_CHANGED];
    for (uint32_t i = 0; i < r->n_schema; i++)
        lacks |= r->schema[i].kind == SC_DIFF_ONLY_IN_A || r->schema[i].kind == SC_DIFF_INCOMPARABLE;
    return lacks;
}

static struct sc_error *compare(struct sc_arena *a, const struct sc_diff_trial *how, const struct sc_trial_target *t,
                                struct outcome *ret) {
    struct sc_diff_options options = *how->options;
    struct sc_diff_side sides[2];
    struct sc_trial_sides found;
    SC_TRY(sc_trial_open_sides(a, how->session, how->trial, t, how->reader_options, how->n_reader_options, how->cancel,
                               &found));
    if (found.skipped || !found.of_trial.exists || !found.real.exists) {
        ret->verdict = found.skipped ? SKIPPED : found.of_trial.exists == found.real.exists ? SAME : DIFFERENT;
        ret->reason = found.skipped           ? found.skipped
                      : found.of_trial.exists ? "only the trial has it"
                      : found.real.exists     ? "the trial has dropped it, and the real one exists"
                                              : "neither has it any more";
        return NULL;
    }
    options.allows_unknown_ignored = true;
    options.ignores_types |= t->object.kind == SC_OBJECT_JDBC_TABLE; /* the database has types of its own */
    SC_TRY(convert(a, "the trial's", t, &found.of_trial, &sides[0]));
    SC_TRY(convert(a, "the real", t, &found.real, &sides[1]));
    SC_TRY(sc_diff_run(how->session, a, sides, &options, how->cancel, &ret->result));
    ret->are_additions = found.are_additions;
    if (found.are_additions && ret->result.differs && !lacks_additions(&ret->result) && !options.counts_rounding) {
        ret->result.differs = false;
        ret->reason = "the real one has all rows that the trial has added";
    }
    ret->verdict = ret->result.differs ? DIFFERENT : SAME;
    return NULL;
}

/* ---- the report ---- */

static const char *const verdicts[] = {"same", "different", "not compared", "failed"};

static void put_text(struct sc_buf *out, const struct sc_trial_target *t, const struct outcome *o) {
    sc_put_fmt(out, "== %s ", sc_object_kind_name(t->object.kind));
    sc_put_printable(out, sc_str_c(t->label), SC_ANY_WIDTH);
    sc_put_fmt(out, ": %s\n", verdicts[o->verdict]);
    if (o->reason) {
        sc_put_u8(out, (uint8_t)sc_upper(*o->reason));
        sc_put_printable(out, sc_str_c(o->reason + 1), SC_ANY_WIDTH);
        sc_put_fmt(out, "%s\n", o->verdict == FAILED ? "" : ".");
    } else {
        sc_diff_put_text(out, &o->result);
    }
    if (!o->reason && o->are_additions)
        sc_put_fmt(out, "A has only what the trial has added, so extra rows do not count.\n");
    sc_put_u8(out, '\n');
}

static void put_json(struct sc_buf *out, const struct sc_trial_target *t, const struct outcome *o) {
    sc_json_open(out, NULL, '{');
    sc_json_string(out, "target", t->label);
    sc_json_string(out, "kind", sc_object_kind_name(t->object.kind));
    sc_json_string(out, "verdict", verdicts[o->verdict]);
    sc_json_optional(out, "reason", o->reason);
    if (o->verdict != FAILED && o->result.sides[0].label)
        sc_diff_put_json(out, "comparison", &o->result);
    sc_json_close(out, '}');
}

static struct sc_error *report(const struct sc_diff_trial *how, const struct sc_trial_target *t, struct sc_buf *json,
                               size_t counts[VERDICTS]) {
    struct sc_arena a = {0};
    struct sc_buf text = {0};
    struct outcome o = {0};
    char message[MESSAGE_BYTES];
    sc_progress_begin(how->progress);
    struct sc_error *e = compare(&a, how, t, &o);
    sc_progress_end(how->progress);
    if (e && !sc_cancelled(how->cancel)) { /* the other targets are still of interest */
        const int n = snprintf(message, sizeof message, "[%s] ", sc_error_name(e));
        sc_error_message(e, message + n, sizeof message - (size_t)n);
        sc_redact_text(message);
        o = (struct outcome){FAILED, message};
        sc_error_free(e);
        e = NULL;
    }
    counts[o.verdict]++;
    (how->as_json ? put_json : put_text)(how->as_json ? json : &text, t, &o);
    if (!e && !how->as_json)
        e = how->print(&text);
    sc_buf_free(&text);
    sc_arena_free(&a);
    return e;
}

static struct sc_error *report_all(struct sc_arena *a, const struct sc_diff_trial *how, struct sc_buf *out,
                                   size_t counts[VERDICTS]) {
    struct sc_trial_target *targets;
    size_t n;
    SC_TRY(sc_trial_targets(a, how->trial, &targets, &n));
    if (!n)
        return SC_ERR(INVALID_ARGUMENT, {"what", "Nothing to compare"}, {"reason", "the trial has changed nothing"});
    sc_trial_mark_models(a, how->trial, targets, n);
    SC_TRY(choose(how, targets, &n));
    if (how->as_json) {
        sc_json_open(out, NULL, '{');
        sc_json_open(out, "targets", '[');
    }
    for (size_t i = 0; i < n; i++)
        SC_TRY(report(how, &targets[i], out, counts));
    if (how->as_json) {
        sc_json_close(out, ']');
        sc_json_bool(out, "same", !counts[DIFFERENT] && !counts[FAILED]);
        sc_json_close(out, '}');
    }
    for (size_t v = 0; v < VERDICTS && !how->as_json; v++)
        if (counts[v] || v <= DIFFERENT)
            sc_put_fmt(out, "%s%zu %s", v ? ", " : "Targets: ", counts[v], verdicts[v]);
    sc_put_u8(out, '\n');
    return how->print(out);
}

struct sc_error *sc_diff_trial(const struct sc_diff_trial *how, bool *ret_differs, bool *ret_has_failed) {
    size_t counts[VERDICTS] = {0};
    struct sc_arena a = {0};
    struct sc_buf out = {0};
    struct sc_error *e = report_all(&a, how, &out, counts);
    sc_buf_free(&out);
    sc_arena_free(&a);
    *ret_differs = counts[DIFFERENT] > 0;
    *ret_has_failed = counts[FAILED] > 0;
    return e;
}
