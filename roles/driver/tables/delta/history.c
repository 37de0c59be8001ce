#include "history.h"

#include "roles/common/value/text.h"

struct sc_error *sc_delta_history_init(const struct sc_delta_log *log, const struct sc_delta_metadata *latest,
                                       struct sc_delta_history *ret) {
    *ret = (struct sc_delta_history){log, SC_NEW_N(log->a, int64_t, log->commits.n), INT64_MAX};
    SC_TRY_ALLOC(ret->file_times_ms);
    for (size_t i = 0; i < log->commits.n; i++)
        ret->file_times_ms[i] = SC_MAX(log->commits.v[i].file.mtime_us / 1000, i ? ret->file_times_ms[i - 1] + 1 : 0);
    if (sc_delta_is_enabled(latest, "delta.enableInCommitTimestamps"))
        ret->stamped_from = sc_json_get_integer(latest->properties, "delta.inCommitTimestampEnablementVersion", 0);
    return NULL;
}

struct info_reader {
    struct sc_delta_visitor visitor;
    const struct sc_delta_commit *commits;
    const struct sc_json_tree **infos;
};

static struct sc_error *keep_info(struct sc_delta_visitor *v, const struct sc_json_tree *action) {
    struct info_reader *r = SC_CONTAINER_OF(v, struct info_reader, visitor);
    struct sc_delta_action info;
    if (!sc_str_eqc(action->key, "commitInfo"))
        return NULL;
    SC_TRY(sc_delta_keep_action(v, action, v->log->a, &info));
    r->infos[sc_delta_find_commit(v->log, v->version) - r->commits] = info.tree;
    v->skips_rest = true;
    return NULL;
}

struct sc_error *sc_delta_commit_infos(const struct sc_delta_log *log, const struct sc_delta_commit *commits, size_t n,
                                       const struct sc_json_tree ***ret) {
    struct info_reader r = {{keep_info, .log = log}, commits, SC_NEW_N(log->a, const struct sc_json_tree *, n)};
    SC_TRY_ALLOC(*ret = r.infos);
    return sc_delta_read_commits(&r.visitor, commits, n);
}

struct sc_error *sc_delta_commit_time(const struct sc_delta_history *h, const struct sc_delta_commit *commit,
                                      const struct sc_json_tree *info, int64_t *ret_us) {
    const struct sc_json_tree **read = &info;
    int64_t ms = h->file_times_ms[commit - h->log->commits.v];
    if (commit->version >= h->stamped_from) {
        if (!info)
            SC_TRY(sc_delta_commit_infos(h->log, commit, 1, &read));
        ms = sc_json_get_integer(*read, "inCommitTimestamp", INT64_MAX);
    }
    if (!__builtin_mul_overflow(ms, 1000, ret_us))
        return NULL;
    return sc_delta_corrupt(&(struct sc_delta_visitor){.log = h->log, .path = commit->file.path, .line = 1},
                            "has no valid inCommitTimestamp");
}

static struct sc_error *out_of_range(const struct sc_delta_history *h, int64_t time_us, int64_t commit_us,
                                     const struct sc_zone *zone) {
    char asked[SC_TEXT_MAX + 1] = "", limit[SC_TEXT_MAX + 1] = "";
    asked[sc_text_timestamp(asked, time_us, zone)] = 0;
    limit[sc_text_timestamp(limit, commit_us, zone)] = 0;
    const struct sc_param params[] = {{"path", h->log->root.p}, {"timestamp", asked}, {"commitTimestamp", limit}};
    return sc_error_new(time_us > commit_us ? SC_E_DELTA_TIMESTAMP_LATE : SC_E_DELTA_TIMESTAMP_EARLY, params,
                        SC_COUNTOF(params));
}

/* The end of those commits from `from` on that are not after the time. In a copied table, files can be newer than all
 * in-commit timestamps, so the first commit with one of those decides which kind is searched. */
static struct sc_error *search(const struct sc_delta_history *h, size_t from, int64_t time_us, size_t *ret) {
    const struct sc_delta_commit *commits = h->log->commits.v;
    size_t to = h->log->commits.n, middle = from;
    while (middle + 1 < to && commits[middle].version < h->stamped_from)
        middle++;
    for (; from < to; middle = from + (to - from) / 2) {
        int64_t commit_us;
        SC_TRY(sc_delta_commit_time(h, &commits[middle], NULL, &commit_us));
        if (commit_us <= time_us)
            from = middle + 1;
        else
            to = middle;
    }
    *ret = from;
    return NULL;
}

struct sc_error *sc_delta_version_at(const struct sc_delta_history *h, int64_t time_us, enum sc_delta_rounding rounding,
                                     const struct sc_zone *zone, int64_t *ret) {
    const struct sc_delta_log *log = h->log;
    const struct sc_delta_commit *found;
    const int64_t earliest = rounding == SC_DELTA_AT_OR_BEFORE ? sc_delta_earliest(log) : 0;
    size_t first = 0, end;
    int64_t commit_us;
    SC_TRY(sc_delta_commit_range(log, log->latest, log->latest, &found));
    while (log->commits.v[first].version < earliest)
        first++;
    time_us -= time_us % 1000;
    SC_TRY(search(h, first, time_us, &end));
    found = &log->commits.v[end > first ? end - 1 : first];
    SC_TRY(sc_delta_commit_time(h, found, NULL, &commit_us));
    if ((end == log->commits.n && commit_us < time_us) || (end == first && rounding == SC_DELTA_AT_OR_BEFORE))
        return out_of_range(h, time_us, commit_us, zone);
    *ret = found->version + (rounding == SC_DELTA_AT_OR_AFTER && commit_us < time_us);
    /* A missing commit could be the one that the time means. */
    return sc_delta_commit_range(log, found->version, found->version + (commit_us < time_us), &found);
}
