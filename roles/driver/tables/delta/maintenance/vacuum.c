/* VACUUM deletes only what it has found below the table's root, never a path from the log. */
#include "retained.h"

#define HOUR_MS 3600000.0
#define HOURS_MAX 1e9 /* longer than any file has existed */
#define DRY_RUN_ROWS 1000u
#define RETENTION "delta.deletedFileRetentionDuration"
#define IGNORES_HOURS "spark.databricks.delta.vacuum.retentionWindowIgnore.enabled"

struct vacuum {
    struct sc_delta_transaction *t;
    const struct sc_ast_maintenance *how;
    bool checks_retention;
    int64_t default_ms, retention_ms;
    struct sc_delta_retained retained;
    struct sc_table_entries garbage;
};

static struct sc_error *choose_retention(struct vacuum *v) {
    const struct sc_delta_transaction *t = v->t;
    v->checks_retention = sc_conf_flag(&t->x->s->conf, "spark.databricks.delta.retentionDurationCheck.enabled", true);
    v->retention_ms = v->default_ms = sc_delta_period_ms(t, RETENTION, "7 days");
    if (v->default_ms < 0)
        return SC_DELTA_ERR(t, PROPERTY_VALUE, RETENTION, "an interval such as '7 days'");
    if (!v->how->has_retention)
        return NULL;
    if (!(v->how->retention_hours >= 0))
        return SC_DELTA_ERR(t, RETENTION_NEGATIVE, NULL);
    v->retention_ms = (int64_t)(SC_MIN(v->how->retention_hours, HOURS_MAX) * HOUR_MS);
    if (v->how->retention_hours > 0 && v->retention_ms < v->default_ms &&
        sc_conf_flag(&t->x->s->conf, IGNORES_HOURS, true)) {
        sc_warn(t->x->reader.warner,
                "VACUUM retains %g hours of %s instead of %g. Lower the table's " RETENTION ", or set " IGNORES_HOURS
                " to false.",
                (double)v->default_ms / HOUR_MS, t->table.path.p, v->how->retention_hours);
        v->retention_ms = v->default_ms;
    }
    if (v->checks_retention && v->retention_ms < v->default_ms)
        return SC_DELTA_ERR(t, RETENTION_SHORT, SC_F("%g", (double)v->default_ms / HOUR_MS));
    return NULL;
}

/* A young file that the log does not name may be that of a running write. */
static struct sc_error *spare_retained(struct vacuum *v) {
    size_t n = 0;
    for (size_t i = 0; i < v->garbage.found.n; i++) {
        const struct sc_file_info entry = v->garbage.found.v[i];
        bool stays = v->how->is_lite ? !sc_map_get(&v->retained.expired, entry.path)
                                     : entry.mtime_us / 1000 > v->retained.since_ms;
        if (!stays)
            SC_TRY(sc_delta_is_retained(&v->retained, entry.path, &stays));
        if (!stays)
            v->garbage.found.v[n++] = entry;
    }
    v->garbage.found.n = n;
    return NULL;
}

/* Each commit starts from the newest version, since it depends on nothing. */
static struct sc_error *begin_record(const struct vacuum *v, const char *operation, struct sc_delta_transaction *ret) {
    SC_TRY(sc_delta_begin(v->t->x, v->t->change, ret));
    ret->operation = operation;
    ret->only_rearranges = true;
    ret->is_preliminary = true; /* an error in deleting must be reported, and repeating a VACUUM does no harm */
    SC_TRY(sc_delta_finish_definition(ret));
    return sc_delta_check_store(ret);
}

static struct sc_error *record_start(const struct vacuum *v) {
    struct sc_delta_transaction t;
    uint64_t bytes = 0;
    for (size_t i = 0; i < v->garbage.found.n; i++)
        bytes += v->garbage.found.v[i].size;
    SC_TRY(begin_record(v, "VACUUM START", &t));
    SC_TRY(sc_delta_set_text(t.a, &t.parameters, "retentionCheckEnabled",
                             sc_str_c(v->checks_retention ? "true" : "false")));
    SC_TRY(sc_delta_set_number(t.a, &t.parameters, "defaultRetentionMillis", v->default_ms));
    if (v->how->has_retention)
        SC_TRY(sc_delta_set_number(t.a, &t.parameters, "specifiedRetentionMillis", v->retention_ms));
    SC_TRY(sc_delta_add_metric(&t, "numFilesToDelete", v->garbage.found.n));
    return sc_delta_end(&t, sc_delta_add_metric(&t, "sizeOfDataToDelete", bytes));
}

static struct sc_error *record_end(const struct vacuum *v, bool is_complete) {
    struct sc_delta_transaction t;
    SC_TRY(begin_record(v, "VACUUM END", &t));
    if (is_complete) {
        SC_TRY(sc_delta_add_metric(&t, "numDeletedFiles", v->garbage.found.n));
        SC_TRY(sc_delta_add_metric(&t, "numVacuumedDirectories", v->garbage.n_directories));
    }
    return sc_delta_end(
        &t, sc_delta_set_text(t.a, &t.parameters, "status", sc_str_c(is_complete ? "COMPLETED" : "FAILED")));
}

/* A RESTORE may have brought files back in the meantime. */
static struct sc_error *delete_garbage(struct vacuum *v) {
    SC_TRY(sc_delta_update_retained(&v->retained));
    SC_TRY(spare_retained(v));
    return sc_table_delete_entries(v->t->a, v->t->table.log.env.storage, &v->garbage);
}

static struct sc_error *delete_and_record(struct vacuum *v) {
    if (!sc_conf_flag(&v->t->x->s->conf, "spark.databricks.delta.vacuum.logging.enabled", true))
        return delete_garbage(v);
    SC_TRY(record_start(v));
    struct sc_error *e = delete_garbage(v);
    if (!e)
        return record_end(v, true);
    sc_error_free(record_end(v, false));
    return e;
}

static struct sc_error *report(const struct sc_delta_transaction *t, struct sc_file_info *entries, size_t n) {
    struct sc_buf b = {0};
    if (n > DRY_RUN_ROWS) {
        sc_warn(t->x->reader.warner,
                "VACUUM would delete %zu files and directories of %s; the result lists the first %u.", n,
                t->table.path.p, DRY_RUN_ROWS);
        n = DRY_RUN_ROWS;
    }
    for (size_t i = 0; i < n; i++)
        SC_TRY(sc_run_location(t->x, entries[i].path, &entries[i].path));
    sc_json_open(&b, NULL, '[');
    for (size_t i = 0; i < n; i++) {
        sc_json_open(&b, NULL, '{');
        sc_json_str(&b, "path", entries[i].path);
        sc_json_close(&b, '}');
    }
    sc_json_close(&b, ']');
    return sc_delta_report(t->x, "path STRING", &b);
}

struct sc_error *sc_delta_vacuum(struct sc_delta_transaction *t) {
    struct vacuum v = {t, t->change->maintenance};
    SC_TRY(choose_retention(&v));
    const int64_t since_ms = sc_delta_now_ms(t) - v.retention_ms;
    SC_TRY(sc_delta_walk(t, t->table.log.root, &v.garbage));
    SC_TRY(sc_delta_find_retained(t, since_ms, &v.retained));
    if (v.how->is_lite && !v.retained.is_traceable)
        return SC_DELTA_ERR(t, VACUUM_LITE, NULL);
    SC_TRY(spare_retained(&v));
    if (v.how->is_dry_run)
        return report(t, v.garbage.found.v, v.garbage.found.n);
    SC_TRY(delete_and_record(&v));
    return report(t, &(struct sc_file_info){t->table.log.root}, 1);
}
