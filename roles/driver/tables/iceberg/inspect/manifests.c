/* The tables whose rows are those of manifest lists. */
#include "base/calendar.h"
#include "private.h"
#include "roles/common/formats/snapshot/single_value.h"
#include "roles/common/value/base64.h"
#include "roles/common/value/text.h"

#define AT(member) offsetof(struct manifest_row, member)

struct manifest_row {
    struct sc_iceberg_manifest m;
    int64_t data_files[3], delete_files[3]; /* by enum sc_iceberg_status */
    int64_t reference_id;
};

/* ---- partition_summaries ---- */

enum { CONTAINS_NULL, CONTAINS_NAN, LOWER, UPPER, SUMMARY_FIELDS };

static const char *const summary_names[SUMMARY_FIELDS] = {"contains_null", "contains_nan", "lower_bound",
                                                          "upper_bound"};

struct sc_error *sc_iceberg_field_summaries_type(struct sc_arena *a, const struct sc_type **ret) {
    struct sc_field *fields = SC_NEW_N(a, struct sc_field, SUMMARY_FIELDS + 1);
    struct sc_type *types = SC_NEW_N(a, struct sc_type, 2);
    if (!fields || !(*ret = types))
        return sc_error_no_memory();
    for (int i = 0; i < SUMMARY_FIELDS; i++)
        fields[i] = (struct sc_field){sc_str_c(summary_names[i]), sc_type_of(i < LOWER ? SC_T_BOOLEAN : SC_T_STRING),
                                      i != CONTAINS_NULL};
    fields[SUMMARY_FIELDS] = (struct sc_field){SC_STR("element"), &types[1]};
    types[0] = (struct sc_type){SC_T_ARRAY, .n_fields = 1, .fields = &fields[SUMMARY_FIELDS]};
    types[1] = (struct sc_type){SC_T_STRUCT, .n_fields = SUMMARY_FIELDS, .fields = fields};
    return NULL;
}

static void put_date(struct sc_buf *b, int64_t days) {
    char text[SC_TEXT_MAX];
    sc_put_bytes(b, text, sc_text_date(text, (int32_t)days));
}

/* Java's LocalTime leaves out seconds that are zero, and has fractions of 3 or 6 digits. */
static void put_local_time(struct sc_buf *b, int64_t micros) {
    const int seconds = (int)(micros / 1000000), fraction = (int)(micros % 1000000);
    sc_put_fmt(b, "%02d:%02d", seconds / 3600, seconds / 60 % 60);
    if (seconds % 60 || fraction)
        sc_put_fmt(b, ":%02d", seconds % 60);
    if (fraction)
        sc_put_fmt(b, ".%0*d", fraction % 1000 ? 6 : 3, fraction % 1000 ? fraction : fraction / 1000);
}

static void put_timestamp(struct sc_buf *b, int64_t micros, bool has_zone) {
    char text[SC_TEXT_MAX];
    const size_t n = sc_text_timestamp(text, micros, NULL);
    for (size_t i = 0; i < n; i++)
        sc_put_u8(b, (uint8_t)(text[i] == ' ' ? 'T' : text[i]));
    sc_put_fmt(b, "%s", has_zone ? "+00:00" : "");
}

/* False for the values that Iceberg spells as Spark does. */
static bool put_readable(struct sc_buf *b, const struct sc_iceberg_partition_field *f, const struct sc_value *v) {
    const enum sc_transform_kind kind = f->transform.kind;
    char text[SC_TEXT_MAX];
    if (kind == SC_TRANSFORM_YEAR) {
        sc_put_fmt(b, "%04" PRId64, 1970 + v->i);
    } else if (kind == SC_TRANSFORM_MONTH) {
        sc_put_fmt(b, "%04" PRId64 "-%02d", 1970 + sc_floor_div(v->i, 12), (int)sc_floor_mod(v->i, 12) + 1);
    } else if (kind == SC_TRANSFORM_HOUR) {
        put_date(b, sc_floor_div(v->i, 24));
        sc_put_fmt(b, "-%02d", (int)sc_floor_mod(v->i, 24));
    } else if (f->is_of_time) {
        put_local_time(b, sc_floor_mod(v->i, SC_DAY_US));
    } else if (f->type->id == SC_T_TIMESTAMP || f->type->id == SC_T_TIMESTAMP_NTZ) {
        put_timestamp(b, v->i, f->type->id == SC_T_TIMESTAMP);
    } else if (f->type->id == SC_T_BINARY && !f->is_of_uuid) {
        sc_put_base64(b, v->s, true);
    } else if (f->type->id == SC_T_DECIMAL) {
        sc_put_bytes(
            b, text,
            sc_text_decimal_scientific(text, sc_phys_of(f->type) == SC_P_I128 ? v->i128 : v->i, f->type->scale));
    } else if (f->type->id == SC_T_FLOAT) {
        sc_put_bytes(b, text, sc_text_f32(text, (float)v->f));
    } else {
        return false;
    }
    return true;
}

/* As in Spark, a missing bound is the text "null". */
static struct sc_error *spell_bound(const struct sc_iceberg_table *t, const struct sc_iceberg_manifest *m,
                                    const struct sc_iceberg_partition_field *f, struct sc_str bytes,
                                    struct sc_str *ret) {
    struct sc_value v = {0};
    struct sc_buf b = {0};
    *ret = SC_STR("null");
    if (!bytes.p || f->transform.kind == SC_TRANSFORM_UNKNOWN)
        return NULL;
    if (!sc_single_value_decode(f->type, bytes, &v))
        return f->is_retyped ? NULL
                             : SC_ERR(ICEBERG_METADATA, {"path", m->path.p},
                                      {"reason", SC_F("its list has an invalid bound of %s", f->name.p)});
    return put_readable(&b, f, &v) ? sc_buf_finish(&b, t->a, ret) : sc_iceberg_partition_text(t->a, f, &v, ret);
}

static struct sc_error *summary_value(const struct sc_iceberg_table *t, const struct sc_type *type,
                                      const struct sc_iceberg_manifest *m, size_t field, struct sc_value *ret) {
    const struct sc_iceberg_spec *spec = sc_iceberg_spec_by_id(&t->metadata, m->spec_id);
    const struct sc_iceberg_snapshot *writer =
        spec->fields.v[field].is_retyped ? sc_iceberg_snapshot_by_id(&t->metadata, m->snapshot_id) : NULL;
    const struct sc_iceberg_partition_field written = sc_iceberg_partition_field_in(
        spec, field, writer ? sc_iceberg_schema_by_id(&t->metadata, writer->schema_id) : NULL);
    const struct sc_iceberg_partition_field *f = &written;
    const struct sc_iceberg_summary *s = &m->summaries.v[field];
    struct sc_value *items = SC_NEW_N(t->a, struct sc_value, SUMMARY_FIELDS);
    SC_TRY_ALLOC(ret->items = items);
    items[CONTAINS_NULL].i = s->contains_null != 0;
    items[CONTAINS_NAN] = (struct sc_value){s->contains_nan == SC_ICEBERG_NONE, .i = s->contains_nan > 0};
    SC_TRY(spell_bound(t, m, f, s->lower, &items[LOWER].s));
    SC_TRY(spell_bound(t, m, f, s->upper, &items[UPPER].s));
    for (int i = 0; i < SUMMARY_FIELDS && ret->n_items < type->n_fields; i++)
        if (sc_str_eqc(type->fields[ret->n_items].name, summary_names[i]))
            items[ret->n_items++] = items[i];
    return NULL;
}

struct sc_error *sc_iceberg_field_summaries(const struct sc_iceberg_table *t, const struct sc_type *type,
                                            const struct sc_iceberg_manifest *m, struct sc_value *ret) {
    if (m->summaries.n > sc_iceberg_spec_by_id(&t->metadata, m->spec_id)->fields.n)
        return SC_ERR(ICEBERG_METADATA, {"path", m->path.p}, {"reason", "its list has more summaries than fields"});
    struct sc_value *items = SC_NEW_N(t->a, struct sc_value, m->summaries.n);
    SC_TRY_ALLOC(ret->items = items);
    for (; ret->n_items < m->summaries.n; ret->n_items++)
        SC_TRY(summary_value(t, type->fields->type, m, ret->n_items, &items[ret->n_items]));
    return NULL;
}

/* ---- the tables ---- */

/* Version 1 may lack the counts and the snapshot, so those are nullable even where Spark says otherwise. */
struct sc_error *sc_iceberg_manifests_columns(const struct sc_iceberg_inspection *in, struct sc_iceberg_column *root) {
    const bool is_all = in->flags & SC_INSPECT_ALL, has_counts = in->table.metadata.version > 1;
    const bool is_required = has_counts && !is_all;
    const struct sc_iceberg_column_spec columns[] = {
        {"content", SC_CELL_INT, AT(m.content), true},
        {"path", SC_CELL_STRING, AT(m.path), true},
        {"length", SC_CELL_LONG, AT(m.length), true},
        {"partition_spec_id", SC_CELL_INT, AT(m.spec_id), !is_all},
        {"added_snapshot_id", SC_CELL_LONG, AT(m.snapshot_id), is_required},
        {"added_data_files_count", SC_CELL_INT, AT(data_files[SC_ICEBERG_ADDED]), is_required},
        {"existing_data_files_count", SC_CELL_INT, AT(data_files[SC_ICEBERG_EXISTING]), is_required},
        {"deleted_data_files_count", SC_CELL_INT, AT(data_files[SC_ICEBERG_DELETED]), is_required},
        {"added_delete_files_count", SC_CELL_INT, AT(delete_files[SC_ICEBERG_ADDED]), true},
        {"existing_delete_files_count", SC_CELL_INT, AT(delete_files[SC_ICEBERG_EXISTING]), true},
        {"deleted_delete_files_count", SC_CELL_INT, AT(delete_files[SC_ICEBERG_DELETED]), true},
        {"partition_summaries", SC_CELL_FIELD_SUMMARIES, AT(m), !is_all},
        {0}};
    static const struct sc_iceberg_column_spec more[] = {
        {"reference_snapshot_id", SC_CELL_LONG, AT(reference_id), true},
        {"key_metadata", SC_CELL_BINARY, AT(m.key_metadata)},
        {0}};
    SC_TRY(sc_iceberg_add_columns(in->table.a, root, columns));
    return is_all ? sc_iceberg_add_columns(in->table.a, root, more) : NULL;
}

static struct sc_error *add_manifests(struct sc_iceberg_inspection *in, const struct sc_iceberg_snapshot *snapshot) {
    struct sc_iceberg_manifests manifests;
    SC_TRY(sc_iceberg_manifests_of(&in->table, snapshot, &manifests));
    for (size_t i = 0; i < manifests.n; i++) {
        struct manifest_row row = {manifests.v[i], .reference_id = snapshot->id};
        memcpy(row.m.content ? row.delete_files : row.data_files, row.m.files, sizeof row.m.files);
        SC_TRY(sc_iceberg_add_row(in, &row, sizeof row));
    }
    return NULL;
}

struct sc_error *sc_iceberg_manifests_rows(struct sc_iceberg_inspection *in) {
    const struct sc_iceberg_metadata *m = &in->table.metadata;
    if (in->flags & SC_INSPECT_ALL)
        SC_TRY(sc_iceberg_fetch_snapshots(&in->table, m->snapshots.v, m->snapshots.n, NULL, NULL));
    for (size_t i = 0; (in->flags & SC_INSPECT_ALL) && i < in->table.metadata.snapshots.n; i++)
        SC_TRY(add_manifests(in, in->table.metadata.snapshots.v[i]));
    return in->snapshot ? add_manifests(in, in->snapshot) : NULL;
}
