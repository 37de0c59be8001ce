/* The provider's row, and the relation that a name or a path stands for. */
#include "modify/modify.h"
#include "relation.h"
#include "roles/common/formats/options/options.h"
#include "roles/common/plan/table_formats.h"
#include "roles/common/storage/partition.h"
#include "stream/stream.h"

static struct sc_error *check_columns(const struct sc_delta_table *d, const struct sc_table *t,
                                      const struct sc_schema *s) {
    bool is_same = t->n_columns == s->n;
    for (uint32_t i = 0; is_same && i < s->n; i++)
        is_same = sc_str_eq(t->columns[i].name, s->fields[i].name) && sc_type_eq(t->columns[i].type, s->fields[i].type);
    return is_same || !t->n_columns ? NULL : SC_ERR(DELTA_USER_SCHEMA, {"path", d->path.p});
}

/* As in Spark, each action on a DataFrame reads the version that is the newest then. */
static struct sc_error *follow_latest(struct sc_delta_table *d, const struct sc_delta_changes *changes,
                                      struct sc_relation *r) {
    struct sc_arena *a = d->x->a;
    struct sc_fact_request *request = SC_NEW(a, struct sc_fact_request);
    struct sc_option *options = d->options.v;
    const char *path =
        sc_arena_printf(a, "%s%s", d->path.p[0] == '/' ? "file:" : "", d->path.p); /* whatever fs.defaultFS is */
    if (!request || !path)
        return sc_error_no_memory();
    *request = (struct sc_fact_request){{{0}, sc_str_c(sc_provider_delta.name), sc_str_c(path)},
                                        2,
                                        .is_path = true,
                                        .n_options = (uint32_t)d->options.n};
    if (changes) {
        SC_TRY(sc_options_append(a, &options, &request->n_options, SC_STR(SC_READ_CHANGES), SC_STR("true")));
        SC_TRY(sc_options_append(a, &options, &request->n_options, SC_STR(SC_STARTING_VERSION),
                                 sc_str_c(SC_F("%" PRId64, changes->start))));
    }
    request->options = options;
    r->latest = request;
    return NULL;
}

static bool is_given(struct sc_delta_point point) {
    return point.version.p || point.timestamp.p;
}

/* Cached plans are told apart by it. */
static struct sc_error *set_name(const struct sc_delta_table *d, const struct sc_table *t, const char *versions,
                                 struct sc_relation *r) {
    struct sc_arena *a = d->x->a;
    const char *name = t->name.n ? sc_table_name(a, t) : sc_arena_printf(a, "delta.`%s`", d->path.p);
    SC_TRY_ALLOC(name);
    SC_TRY_ALLOC((r->name = sc_str_c(sc_arena_printf(a, "%s%s", name, versions))).p);
    return NULL;
}

static struct sc_error *open_changes(struct sc_delta_table *d, const struct sc_table *t, struct sc_relation *r) {
    struct sc_delta_changes changes;
    SC_TRY(sc_delta_find_changes(d, &changes));
    SC_TRY(sc_delta_relation(d, changes.snapshot, &changes, r));
    const char *end = is_given(d->end) ? SC_F(" to %" PRId64, changes.end) : "";
    SC_TRY(set_name(d, t, SC_F(" (changes from %" PRId64 "%s)", changes.start, end), r));
    return is_given(d->end) ? NULL : follow_latest(d, &changes, r);
}

static struct sc_error *open_version(struct sc_delta_table *d, const struct sc_table *t, struct sc_relation *r) {
    const struct sc_delta_snapshot *snapshot;
    if (is_given(d->start) || is_given(d->end))
        sc_warn(d->x->reader.warner,
                "The start and end of the read of %s are ignored without the option " SC_READ_CHANGES ".", d->path.p);
    SC_TRY(sc_delta_table_as_of(d, &snapshot));
    SC_TRY(sc_delta_relation(d, snapshot, NULL, r));
    SC_TRY(set_name(d, t, is_given(d->as_of) ? SC_F("@v%" PRId64, snapshot->version) : "", r));
    return is_given(d->as_of) ? NULL : follow_latest(d, NULL, r);
}

static struct sc_error *open_table(struct sc_run *x, const struct sc_table *t, const struct sc_relation **ret) {
    struct sc_relation *r = SC_NEW(x->a, struct sc_relation);
    struct sc_delta_table d;
    SC_TRY_ALLOC(*ret = r);
    SC_TRY(sc_delta_table_open(x, t, &d));
    SC_TRY(d.reads_changes ? open_changes(&d, t, r) : open_version(&d, t, r));
    return !r->schema.n ? SC_ERR(DELTA_NO_SCHEMA, {"path", d.path.p}) : check_columns(&d, t, &r->schema);
}

static struct sc_error *whole_files(struct sc_run *x, const struct sc_table *t, const struct sc_table *plain,
                                    struct sc_map *ret, bool *ret_is_known) {
    const struct sc_delta_snapshot *snapshot;
    struct sc_delta_table d;
    (void)plain;
    SC_TRY(sc_delta_table_locate(x, t, &d));
    struct sc_error *e = sc_delta_table_snapshot(&d, SC_DELTA_LATEST, &snapshot);
    if (e && !sc_delta_is_damage(e) && e->cls != SC_E_DELTA_TABLE_NOT_FOUND && e->cls != SC_E_DELTA_READER_FEATURE)
        return e;
    *ret_is_known = !e;
    sc_error_free(e);
    for (uint32_t i = 0; *ret_is_known && i < snapshot->n_files; i++)
        if (!snapshot->files[i]->deleted && !sc_map_put(x->a, ret, sc_partition_file_key(snapshot->files[i]->path), x))
            return sc_error_no_memory();
    return NULL;
}

static struct sc_error *refuse(enum sc_table_fault fault, const char *table, const char *detail) {
    switch (fault) {
    case SC_FAULT_OTHER_LOCATION:
        return SC_ERR(DELTA_LOCATION_MISMATCH, {"path", table}, {"name", detail});
    case SC_FAULT_OTHER_SCHEMA:
        return SC_ERR(DELTA_OTHER_SCHEMA, {"path", table}, {"existing", detail});
    case SC_FAULT_OTHER_PARTITIONING:
        return SC_ERR(DELTA_OTHER_PARTITIONING, {"path", table});
    case SC_FAULT_OTHER_CLUSTERING:
        return SC_ERR(DELTA_CLUSTER_MISMATCH, {"path", table});
    case SC_FAULT_OTHER_PROPERTY:
        return SC_ERR(DELTA_OTHER_PROPERTY, {"path", table}, {"key", detail});
    case SC_FAULT_BUCKETS:
        return SC_ERR(DELTA_BUCKETS, {"path", table});
    case SC_FAULT_TRUNCATE_PARTITION:
        return SC_ERR(DELTA_TRUNCATE_PARTITION, {"path", table});
    default:
        return SC_ERR(DELTA_NON_EMPTY_LOCATION, {"path", table});
    }
}

const struct sc_provider sc_provider_delta = {
    .name = "delta",
    .open = open_table,
    .scan = sc_delta_scan,
    .describe = sc_delta_describe,
    .inspect = sc_delta_inspect,
    .change = sc_delta_change,
    .refuse = refuse,
    .not_found = SC_E_DELTA_TABLE_NOT_FOUND,
    .not_empty = SC_E_DELTA_NON_EMPTY_LOCATION,
    .whole_files = whole_files,
    .row_operations = &sc_delta_row_operations,
    .estimate = sc_file_set_estimate,
    .list_deferred = sc_file_set_list,
    .source = &sc_delta_source,
    .table_source = &sc_delta_source,
    .open_sink = sc_delta_open_sink,
    .open_table_sink = sc_delta_open_sink,
};
