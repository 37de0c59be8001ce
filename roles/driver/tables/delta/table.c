#include "table.h"

#include "roles/common/conf/storage.h"
#include "roles/common/plan/table_formats.h"
#include "roles/common/serde/forms.h"
#include "roles/common/storage/partition.h"
#include "roles/common/storage/path.h"
#include "roles/common/value/datetime/zone.h"
#include "roles/common/value/text.h"
#include "roles/driver/session/vended.h"

#define SUFFIX_TIMESTAMP_DIGITS 17u /* yyyyMMddHHmmssSSS */

static struct sc_error *take_option(struct sc_delta_table *d, const struct sc_option *o) {
    const struct {
        const char *key;
        struct sc_str *value;
    } own[] = {
        {"path", &d->log.root},
        {SC_VERSION_AS_OF, &d->as_of.version},
        {SC_TIMESTAMP_AS_OF, &d->as_of.timestamp},
        {SC_STARTING_VERSION, &d->start.version},
        {SC_STARTING_TIMESTAMP, &d->start.timestamp},
        {SC_ENDING_VERSION, &d->end.version},
        {SC_ENDING_TIMESTAMP, &d->end.timestamp},
    };
    for (size_t i = 0; i < SC_COUNTOF(own); i++) {
        if (!sc_str_ieqc(o->key, own[i].key))
            continue;
        if (own[i].value->p && !sc_str_eq(*own[i].value, o->value))
            return sc_option_bad(o, "it is specified twice, with different values");
        *own[i].value = o->value;
        return NULL;
    }
    if (sc_str_ieqc(o->key, SC_READ_CHANGES) || sc_str_ieqc(o->key, "readChangeData"))
        return sc_option_bool(o, &d->reads_changes);
    if (sc_str_ieqc(o->key, "paths"))
        return SC_ERR(DELTA_SEVERAL_PATHS, {0});
    if (sc_str_ieqc(o->key, "pathGlobFilter") || sc_str_ieqc(o->key, "modifiedBefore") ||
        sc_str_ieqc(o->key, "modifiedAfter"))
        sc_warn(d->x->reader.warner, "The option " SC_STR_FMT " is ignored: a Delta table's log chooses its files.",
                SC_STR_ARG(o->key));
    SC_TRY_ALLOC(sc_vec_push(d->x->a, &d->options, *o));
    return NULL;
}

static struct sc_error *set_root(struct sc_delta_log *log, struct sc_str root) {
    SC_TRY_ALLOC((log->root = sc_arena_str(log->a, root)).p);
    log->is_whole = false;
    const char *slash = sc_str_ends(root, SC_STR("/")) ? "" : "/";
    SC_TRY_ALLOC((log->directory = sc_str_c(sc_arena_printf(log->a, "%s%s_delta_log", log->root.p, slash))).p);
    return NULL;
}

/* PATH@v1 and PATH@20240131120000000, unless a table has that whole name. */
static struct sc_error *take_suffix(struct sc_delta_table *d) {
    const char *at = strrchr(d->log.root.p, '@');
    const bool is_version = at && sc_lower(at[1]) == 'v';
    const char *digits = at ? at + 1 + is_version : "";
    const size_t n = strspn(digits, "0123456789");
    if (!n || digits[n] || (!is_version && n != SUFFIX_TIMESTAMP_DIGITS))
        return NULL;
    SC_TRY(sc_delta_log_list(&d->log, 0));
    if (d->log.latest >= 0)
        return NULL;
    if (d->as_of.version.p || d->as_of.timestamp.p)
        return SC_ERR(DELTA_TIME_TRAVEL_TWICE, {"path", d->log.root.p});
    if (is_version)
        d->as_of.version = sc_str_c(digits);
    else
        SC_TRY_ALLOC((d->as_of.timestamp =
                          sc_str_c(sc_arena_printf(d->x->a, "%.4s-%.2s-%.2s %.2s:%.2s:%.2s.%s", digits, digits + 4,
                                                   digits + 6, digits + 8, digits + 10, digits + 12, digits + 14)))
                         .p);
    return set_root(&d->log, sc_str_sub(d->log.root, 0, (size_t)(at - d->log.root.p)));
}

/* ROOT/a=1/b=2 stands for that partition of the table at ROOT. */
static struct sc_error *take_partition(struct sc_delta_table *d) {
    struct sc_option part;
    bool no_memory;
    d->path = d->log.root;
    while (sc_partition_parse(d->x->a, sc_path_base(d->log.root), &part.key, &part.value, &no_memory)) {
        SC_TRY(sc_delta_log_list(&d->log, 0));
        if (d->log.latest >= 0)
            return NULL;
        SC_TRY_ALLOC(sc_vec_push(d->x->a, &d->partition, part));
        SC_TRY(set_root(&d->log, sc_path_parent(d->log.root)));
    }
    return no_memory ? sc_error_no_memory() : NULL;
}

struct sc_error *sc_delta_table_locate(struct sc_run *x, const struct sc_table *t, struct sc_delta_table *ret) {
    *ret = (struct sc_delta_table){x, {x->a, x->reader}};
    struct sc_delta_log *log = &ret->log;
    log->env.files = NULL; /* the log's files are read once */
    for (uint32_t i = 0; i < t->n_options; i++)
        SC_TRY(take_option(ret, &t->options[i]));
    struct sc_str root = t->path.n ? t->path : log->root;
    if (!root.n)
        return SC_ERR(INVALID_ARGUMENT, {"what", "Cannot open the Delta table"}, {"reason", "no path is specified"});
    if (t->external || t->temporary || !t->name.n) /* the warehouse need not be on fs.defaultFS */
        SC_TRY(sc_run_locate(x, &root));
    SC_TRY(sc_path_normalize(x->a, &root));
    SC_TRY(set_root(log, root));
    SC_TRY(sc_run_committer(x, t, &log->committer));
    SC_TRY(sc_storage_with_options(x->a, x->reader.storage, t->options, t->n_options, x->r->cancel, &log->env.storage));
    SC_TRY(sc_zone_load(x->a, sc_str_c(x->reader.time_zone ? x->reader.time_zone : "UTC"), &ret->zone));
    if (ret->as_of.version.p && ret->as_of.timestamp.p)
        return SC_ERR(DELTA_TIME_TRAVEL_BOTH, {"path", log->root.p});
    ret->path = log->root;
    return NULL;
}

struct sc_error *sc_delta_table_open(struct sc_run *x, const struct sc_table *t, struct sc_delta_table *ret) {
    SC_TRY(sc_delta_table_locate(x, t, ret));
    SC_TRY(take_suffix(ret));
    return take_partition(ret);
}

struct sc_error *sc_delta_table_snapshot(struct sc_delta_table *d, int64_t version,
                                         const struct sc_delta_snapshot **ret) {
    return sc_delta_snapshot_get(d->x->s->env.catalog, &d->log, version, &d->x->r->hold, ret);
}

struct sc_error *sc_delta_table_history(struct sc_delta_table *d) {
    if (d->history.log)
        return NULL;
    SC_TRY(sc_delta_table_snapshot(d, SC_DELTA_LATEST, &d->latest));
    if (!d->log.is_whole) {
        SC_TRY(sc_delta_log_list(&d->log, 0));
        SC_TRY(sc_delta_table_snapshot(d, SC_DELTA_LATEST, &d->latest));
    }
    return sc_delta_history_init(&d->log, &d->latest->metadata, &d->history);
}

struct sc_error *sc_delta_table_version(struct sc_delta_table *d, struct sc_delta_point point,
                                        enum sc_delta_rounding rounding, int64_t *ret) {
    int64_t time_us;
    *ret = SC_DELTA_LATEST;
    if (point.version.p && (!sc_parse_i64(point.version, false, ret) || *ret < 0)) {
        const struct sc_param params[] = {{"path", d->path.p},
                                          {"version", SC_F(SC_STR_FMT, SC_STR_ARG(point.version))}};
        return sc_error_new(d->reads_changes ? SC_E_DELTA_CHANGES_VERSION : SC_E_DELTA_TIME_TRAVEL_VERSION, params,
                            SC_COUNTOF(params));
    }
    if (point.version.p && point.timestamp.p)
        sc_warn(d->x->reader.warner, "A bound of the changes of %s has a version, so its timestamp is ignored.",
                d->path.p);
    if (point.version.p || !point.timestamp.p)
        return NULL;
    if (!sc_parse_timestamp(point.timestamp, d->zone, &time_us))
        return SC_ERR(DELTA_TIMESTAMP_INVALID, {"value", SC_F(SC_STR_FMT, SC_STR_ARG(point.timestamp))},
                      {"path", d->log.root.p});
    SC_TRY(sc_delta_table_history(d));
    return sc_delta_version_at(&d->history, time_us, rounding, d->zone, ret);
}

struct sc_error *sc_delta_table_as_of(struct sc_delta_table *d, const struct sc_delta_snapshot **ret) {
    int64_t version;
    SC_TRY(sc_delta_table_version(d, d->as_of, SC_DELTA_AT_OR_BEFORE, &version));
    return sc_delta_table_snapshot(d, version, ret);
}
