/* Offsets in Delta's JSON, whose `index` is that of the last file that is done, and the start of a stream. */
#include "base/json_writer.h"
#include "private.h"
#include "start.h"

#define TRACKING_FORMAT 3          /* the sourceVersion of offsets that can point at changes of the schema */
#define TRACKING_BASE_INDEX (-100) /* in those: no file is done */
#define AT_CHANGE_INDEX (-20)
#define AFTER_CHANGE_INDEX (-19)

struct sc_error *sc_delta_offset_text(const struct sc_delta_stream *s, struct sc_arena *a, struct sc_delta_offset at,
                                      struct sc_str *ret) {
    struct sc_buf b = {0};
    sc_json_open(&b, NULL, '{');
    sc_json_int(&b, "sourceVersion", at.barrier ? TRACKING_FORMAT : 1);
    sc_json_str(&b, "reservoirId", s->table_id);
    sc_json_int(&b, "reservoirVersion", at.version);
    sc_json_int(&b, "index",
                at.barrier == SC_DELTA_AT_CHANGE ? AT_CHANGE_INDEX
                : at.barrier                     ? AFTER_CHANGE_INDEX
                                                 : at.n_done - 1);
    sc_json_bool(&b, "isStartingVersion", at.is_snapshot);
    sc_json_close(&b, '}');
    return sc_buf_finish(&b, a, ret);
}

struct sc_error *sc_delta_offset_parse(const struct sc_delta_stream *s, const struct sc_delta_table *d,
                                       struct sc_str text, struct sc_delta_offset *ret) {
    const struct sc_json_tree *o;
    SC_TRY(sc_json_tree_parse(d->x->a, text, &o));
    const struct sc_str id = sc_json_get_text(o, "reservoirId"), flag = sc_json_get_text(o, "isStartingVersion");
    const int64_t format = sc_json_get_integer(o, "sourceVersion", 0);
    const int64_t version = sc_json_get_integer(o, "reservoirVersion", -1);
    int64_t index = sc_json_get_integer(o, "index", INT64_MIN);
    const enum sc_delta_barrier barrier = index == AT_CHANGE_INDEX      ? SC_DELTA_AT_CHANGE
                                          : index == AFTER_CHANGE_INDEX ? SC_DELTA_AFTER_CHANGE
                                                                        : SC_DELTA_NO_BARRIER;
    if (format == TRACKING_FORMAT && (barrier || index == TRACKING_BASE_INDEX))
        index = -1;
    if ((format != 1 && format != TRACKING_FORMAT) || !id.p || version < 0 || version > SC_DELTA_VERSION_MAX ||
        index < -1 || index > UINT32_MAX || (!sc_str_eqc(flag, "true") && !sc_str_eqc(flag, "false")))
        return SC_ERR(DELTA_SOURCE_OFFSET, {"path", d->log.root.p}, {"name", SC_F(SC_STR_FMT, SC_STR_ARG(text))});
    if (!sc_str_eq(id, s->table_id))
        return SC_ERR(DELTA_SOURCE_REPLACED, {"path", d->log.root.p}, {"name", s->table_id.p},
                      {"detail", SC_F(SC_STR_FMT, SC_STR_ARG(id))});
    *ret = (struct sc_delta_offset){version, index + 1, sc_str_eqc(flag, "true"), barrier};
    /* If the log has lost its end, new commits would take numbers that the stream has passed. */
    const int64_t needed = sc_delta_version_reached(*ret);
    return needed <= s->latest ? NULL : SC_ERR(DELTA_LOG_GAP, {"path", sc_delta_commit_path(&d->log, needed).p});
}

/* ---- the start ---- */

static struct sc_error *find_named_start(struct sc_delta_table *d, int64_t *ret) {
    SC_TRY(sc_delta_table_history(d));
    SC_TRY(sc_delta_table_version(d, d->start, SC_DELTA_AT_OR_AFTER, ret));
    const int64_t earliest = d->log.commits.n ? d->log.commits.v->version : d->log.latest;
    if (*ret >= earliest && *ret <= d->log.latest)
        return NULL;
    return SC_ERR(DELTA_VERSION_NOT_FOUND, {"path", d->log.root.p}, {"version", SC_F("%" PRId64, *ret)},
                  {"earliest", SC_F("%" PRId64, earliest)}, {"latest", SC_F("%" PRId64, d->log.latest)});
}

struct sc_error *sc_delta_choose_start(struct sc_delta_stream *s, struct sc_delta_table *d,
                                       struct sc_delta_offset *ret) {
    if (sc_str_ieqc(d->start.version, "latest"))
        s->first = (struct sc_delta_offset){s->opened + 1};
    else if (!d->start.version.p && !d->start.timestamp.p)
        s->first = (struct sc_delta_offset){s->opened, .is_snapshot = true};
    else if (s->first.version < 0)
        SC_TRY(find_named_start(d, &s->first.version));
    *ret = s->first;
    return NULL;
}

struct sc_error *sc_delta_load_start(struct sc_delta_stream *s, struct sc_delta_table *d, struct sc_delta_offset end,
                                     struct sc_delta_offset *ret) {
    struct sc_str text;
    SC_TRY(sc_delta_read_start(d->x, s->context, &text));
    if (text.p)
        return sc_delta_offset_parse(s, d, text, ret);
    if (sc_str_ieqc(d->start.version, "latest"))
        return SC_ERR(DELTA_SOURCE_OPTION, {"path", d->log.root.p}, {"name", "startingVersion"},
                      {"detail", "a number, since the checkpoint does not say where its unfinished first batch began"});
    SC_TRY(sc_delta_choose_start(s, d, ret));
    if (ret->is_snapshot)
        ret->version = end.is_snapshot || !end.version ? end.version : end.version - 1;
    return NULL;
}
