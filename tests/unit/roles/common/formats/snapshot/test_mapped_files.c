/* Data files as Iceberg has them: written and read by column mappings, with defaults and position deletes. */
#include <math.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "base/calendar.h"
#include "roles/common/formats/scan/folders.h"
#include "roles/common/formats/snapshot/data_file.h"
#include "roles/common/formats/snapshot/mapping.h"
#include "roles/common/formats/snapshot/position_deletes.h"
#include "roles/common/formats/snapshot/single_value.h"
#include "roles/common/serde/print.h"
#include "roles/common/storage/storage.h"
#include "tests/support/memory_file.h"

#define UUID_A "00112233-4455-6677-8899-aabbccddeeff"
#define UUID_B "ffffffff-0000-4000-8000-000000000001"
#define FIELDS(...) ((const struct field[]){__VA_ARGS__, {0}})

struct field { /* lists of them end with one without a name */
    const char *name;
    enum sc_type_id type;
    int id;
    const struct field *children;
    const char *alias;
    struct sc_column_mapping attributes;
};

struct query {
    const struct field *columns;
    const char *first_equals; /* a filter on the first column, which is a string */
    struct sc_position_deletes deletes;
    uint64_t rows;
    bool has_positions;
};

static const char *const formats[] = {"parquet", "orc", "avro"};
static struct sc_arena mem;
static char directory[] = "/tmp/sparkc-mapped-XXXXXX";

static void ok(struct sc_error *e) {
    char text[500] = "";
    if (e)
        sc_error_message(e, text, sizeof text);
    assert_string_equal(text, "");
}

static struct sc_str finish(struct sc_buf *b) {
    struct sc_str s;
    ok(sc_buf_finish(b, &mem, &s));
    return s;
}

static struct sc_schema describe(const struct field *from, struct sc_column_mapping *parent) {
    struct sc_schema schema = {0};
    while (from[schema.n].name)
        schema.n++;
    schema.fields = SC_NEW_N(&mem, struct sc_field, schema.n + 1); /* with room for _metadata */
    parent->children = SC_NEW_N(&mem, struct sc_column_mapping, parent->n_children = schema.n);
    for (uint32_t i = 0; i < schema.n; i++) {
        struct sc_column_mapping *m = &parent->children[i];
        struct sc_type *type = SC_NEW(&mem, struct sc_type);
        *m = from[i].attributes;
        m->name = m->physical_name = sc_str_c(from[i].name);
        m->id = from[i].id;
        m->aliases = SC_NEW(&mem, struct sc_str);
        if (from[i].alias)
            m->aliases[m->n_aliases++] = sc_str_c(from[i].alias);
        *type = from[i].children ? (struct sc_type){.id = (uint8_t)from[i].type} : *sc_type_of(from[i].type);
        if (from[i].children) {
            const struct sc_schema inner = describe(from[i].children, m);
            type->fields = inner.fields;
            type->n_fields = inner.n;
        }
        schema.fields[i] = (struct sc_field){m->name, type, true};
    }
    return schema;
}

static struct sc_schema describe_table(const struct field *columns, struct sc_str *ret_mapping) {
    struct sc_column_mapping root = {.has_fallback = true};
    struct sc_buf b = {0};
    const struct sc_schema schema = describe(columns, &root);
    sc_column_mapping_encode(&b, &root);
    *ret_mapping = finish(&b);
    return schema;
}

static struct sc_error *append(void *self, struct sc_sink *sink, const void *p, size_t n) {
    (void)self;
    sc_put_bytes((struct sc_buf *)(void *)sink, p, n);
    return NULL;
}

static struct sc_delete_file store(const char *format, struct sc_str bytes) {
    static int number;
    const char *path = sc_arena_printf(&mem, "%s/%d", directory, number++);
    FILE *f = fopen(path, "w");
    assert_non_null(f);
    assert_int_equal(fwrite(bytes.p, 1, bytes.n, f), bytes.n);
    assert_int_equal(fclose(f), 0);
    return (struct sc_delete_file){sc_str_c(path), sc_str_c(format), bytes.n};
}

/* With `metrics`, by the mapping; else as a plain file without field IDs. */
static struct sc_error *try_write(const char *format, const struct field *columns, const char *json,
                                  struct sc_buf *metrics, struct sc_delete_file *ret) {
    const struct sc_format *source = sc_format_find(SC_STR("json")), *target = sc_format_find(sc_str_c(format));
    struct sc_option options[] = {{SC_STR("spark.sql.parquet.writeLegacyFormat"), SC_STR("true")}};
    struct sc_str mapping;
    const struct sc_scan scan = {.table = describe_table(columns, &mapping)};
    const struct sc_split split = {SC_STR("x"), 0, strlen(json), strlen(json)};
    struct sc_memory_file memory;
    const struct sc_reader_env in = {sc_memory_file(&memory, json, strlen(json))};
    const struct sc_writer_env out = {&(struct sc_storage){.write = append}, .statistics = metrics,
                                      .hints.data_file_mapping = metrics ? mapping : SC_STR("")};
    struct sc_buf bytes = {0};
    struct sc_scan_reader *reader;
    struct sc_file_writer *writer;
    struct sc_batch *batch;
    ok(source->open(&scan, &split, &in, &reader));
    ok(source->next(reader, &batch));
    ok(target->create(&out, &scan.table, options, metrics ? 1 : 0, (struct sc_sink *)(void *)&bytes, &writer));
    struct sc_error *e = target->put(writer, batch);
    if (e)
        target->discard(writer);
    else
        ok(target->finish(writer, &(struct sc_written){0}));
    source->close(reader);
    *ret = store(format, finish(&bytes));
    return e;
}

static struct sc_delete_file write_plain(const char *format, const struct field *columns, const char *json) {
    struct sc_delete_file file;
    ok(try_write(format, columns, json, NULL, &file));
    return file;
}

static void print_batch(struct sc_buf *out, const struct sc_batch *b) {
    for (uint32_t i = 0; i < sc_batch_count(b); i++)
        for (uint32_t k = 0; k < b->n_cols; k++) {
            ok(sc_value_print(out, &b->cols[k], sc_batch_row(b, i), NULL, SC_PRINT_CAST));
            sc_put_u8(out, k + 1 < b->n_cols ? '|' : '\n');
        }
}

static struct sc_scan scan_of(struct sc_delete_file file, const struct query *q) {
    struct sc_scan scan = {file.format, .hints.is_snapshot = true};
    scan.table = describe_table(q->columns, &scan.hints.mapping);
    scan.columns = SC_NEW_N(&mem, uint32_t, scan.table.n + 1);
    if (q->has_positions) {
        struct sc_column_mapping unused;
        scan.columns[scan.table.n] = SC_COLUMN_IN_FOLDERS;
        scan.table.fields[scan.table.n++] =
            *describe(FIELDS({"_metadata", SC_T_STRUCT, 0, FIELDS({"row_index", SC_T_LONG})}), &unused).fields;
    }
    if (q->first_equals) {
        const struct sc_field *f = scan.table.fields;
        scan.filters = SC_NEW(&mem, const struct sc_expr *);
        scan.filters[scan.n_filters++] =
            sc_expr_call2(&mem, SC_F_EQ, sc_type_of(SC_T_BOOLEAN), sc_expr_column(&mem, 0, f->type, true, f->name),
                          sc_expr_literal(&mem, f->type, (struct sc_value){.s = sc_str_c(q->first_equals)}));
    }
    return scan;
}

/* The rows, or the error's class. */
static const char *read_file(struct sc_delete_file file, struct query q) {
    const struct sc_scan scan = scan_of(file, &q);
    const struct sc_format *format = sc_format_of_scan(&scan);
    const struct sc_reader_env env = {sc_storage_local(), .batch_rows = 2};
    struct sc_buf out = {0}, deletes = {0}, payload = {0};
    sc_position_deletes_encode(&deletes, &q.deletes);
    sc_file_entry_encode(&payload,
                         &(struct sc_file_entry){file.size, .position_deletes = finish(&deletes), .rows = q.rows});
    const struct sc_split split = {
        file.path, 0, file.size, file.size, .version = SC_VERSION_IMMUTABLE, .payload = finish(&payload)};
    struct sc_scan_reader *reader = NULL;
    struct sc_batch *batch;
    struct sc_error *e = format->open(&scan, &split, &env, &reader);
    while (!e && !(e = format->next(reader, &batch)) && batch)
        print_batch(&out, batch);
    format->close(reader);
    sc_put_u8(&out, 0);
    const char *rows = finish(&out).p, *result = e ? sc_arena_strdup(&mem, sc_error_name(e)) : rows;
    sc_error_free(e);
    return result;
}

static void single_values_are_promoted(void **state) {
    struct sc_value v;
    struct sc_buf b = {0};
    (void)state;
    assert_true(sc_single_value_decode(sc_type_of(SC_T_LONG), SC_STR("\xfe\xff\xff\xff"), &v));
    assert_int_equal(v.i, -2);
    assert_true(sc_single_value_decode(sc_type_of(SC_T_TIMESTAMP_NTZ), SC_STR("\2\0\0\0"), &v));
    assert_int_equal(v.i, 2 * SC_DAY_US);
    assert_true(sc_single_value_decode(sc_type_of(SC_T_DOUBLE), SC_STR("\0\0\xc0\x3f"), &v));
    assert_true(v.f == 1.5);
    assert_true(sc_single_value_decode(sc_type_decimal(&mem, 38, 0), SC_STR("\xff\x7f"), &v));
    assert_true(v.i128 == -129);
    assert_false(sc_single_value_decode(sc_type_of(SC_T_INT), SC_STR("\1\0\0\0\0\0\0\0"), &v));
    sc_single_value_encode(&b, sc_type_of(SC_T_DECIMAL), &(struct sc_value){.i = 128});
    sc_single_value_encode(&b, sc_type_of(SC_T_DECIMAL), &(struct sc_value){.i = -128});
    sc_single_value_encode(&b, sc_type_of(SC_T_TIME), &(struct sc_value){.i = 3000});
    assert_true(sc_str_eq(finish(&b), SC_STR("\0\x80\x80\3\0\0\0\0\0\0\0")));
}

static const struct field *const written = FIELDS(
    {"u", SC_T_STRING, 1, .attributes.is_uuid = true}, {"n", SC_T_INT, 2, .attributes.is_required = true},
    {"list", SC_T_ARRAY, 3, FIELDS({"element", SC_T_STRING, 4, .attributes.is_uuid = true})},
    {"map", SC_T_MAP, 5, FIELDS({"key", SC_T_STRING, 6}, {"value", SC_T_STRUCT, 7, FIELDS({"day", SC_T_DATE, 8})})},
    {"s", SC_T_STRUCT, 9, FIELDS({"f", SC_T_FLOAT, 10}, {"b", SC_T_BINARY, 11, .attributes.fixed_size = 3})});

static struct sc_delete_file write_sample(struct sc_buf *metrics) {
    struct sc_delete_file file;
    ok(try_write("parquet", written,
                 "{\"u\":\"" UUID_A "\",\"n\":1,\"list\":[null,\"" UUID_B
                 "\"],\"map\":{\"k\":{\"day\":\"1000-01-02\"}},"
                 "\"s\":{\"f\":0.0,\"b\":\"YWJj\"}}\n"
                 "{\"u\":\"FFFFFFFF-0000-4000-8000-000000000001\",\"n\":2,\"s\":{\"f\":\"NaN\"}}\n"
                 "{\"n\":3,\"s\":{\"f\":-0.0}}\n{\"n\":4}\n",
                 metrics, &file));
    return file;
}

static void writer_reports_metrics(void **state) {
    struct sc_buf b = {0};
    (void)state;
    write_sample(&b);
    struct sc_reader r = sc_reader(b.p, b.n);
    struct sc_field_metrics m = sc_data_file_get_metrics(&r, sc_type_of(SC_T_STRING));
    assert_true(m.stats.has_minmax && m.stats.nulls == 2 && m.bytes > 32 && m.stats.max.s.n == 16);
    assert_memory_equal(m.stats.min.s.p, "\x00\x11\x22\x33\x44\x55\x66\x77\x88\x99\xaa\xbb\xcc\xdd\xee\xff", 16);
    m = sc_data_file_get_metrics(&r, sc_type_of(SC_T_INT));
    assert_true(m.stats.has_nulls && !m.stats.nulls && m.stats.min.i == 1 && m.stats.max.i == 4);
    for (int i = 0; i < 2; i++) {
        m = sc_data_file_get_metrics(&r, sc_type_of(SC_T_VOID));
        assert_false(m.stats.has_nulls || m.stats.has_minmax);
    }
    m = sc_data_file_get_metrics(&r, sc_type_of(SC_T_FLOAT));
    assert_true(m.nans == 1 && m.stats.nulls == 1 && m.stats.has_minmax);
    assert_true(m.stats.min.f == 0 && signbit(m.stats.min.f) && m.stats.max.f == 0 && !signbit(m.stats.max.f));
    m = sc_data_file_get_metrics(&r, sc_type_of(SC_T_BINARY));
    assert_true(sc_str_eqc(m.stats.max.s, "abc") && !r.failed && !sc_get_left(&r));
    sc_buf_free(&b);
}

static void writer_refuses_invalid_values(void **state) {
    static const char *const rows[] = {"{\"n\":1,\"u\":\"0011\"}", "{\"n\":1,\"s\":{\"b\":\"YQ==\"}}", "{}"};
    (void)state;
    for (size_t i = 0; i < SC_COUNTOF(rows); i++) {
        struct sc_delete_file file;
        struct sc_error *e = try_write("parquet", written, rows[i], &(struct sc_buf){0}, &file);
        assert_non_null(e);
        assert_int_equal(e->cls, i < 2 ? SC_E_INVALID_ARGUMENT : SC_E_INTERNAL_ERROR);
        sc_error_free(e);
    }
}

static void parquet_is_read_by_field_id(void **state) {
    const struct field added = {"day", SC_T_INT, 20, .attributes.initial = SC_STR("\7\0\0\0")};
    const struct field *evolved = FIELDS(
        {"id", SC_T_STRING, 1, .attributes.is_uuid = true}, {"u", SC_T_LONG, 2},
        {"l", SC_T_ARRAY, 3, FIELDS({"element", SC_T_STRING, 4, .attributes.is_uuid = true})},
        {"m", SC_T_MAP, 5,
         FIELDS({"key", SC_T_STRING, 6}, {"value", SC_T_STRUCT, 7, FIELDS(added, {"at", SC_T_TIMESTAMP_NTZ, 8})})},
        {"s", SC_T_STRUCT, 9, FIELDS({"f", SC_T_BINARY, 11}, {"b", SC_T_DOUBLE, 10})});
    struct sc_buf metrics = {0};
    const struct sc_delete_file file = write_sample(&metrics);
    (void)state;
    assert_string_equal(read_file(file, (struct query){evolved, UUID_A}),
                        UUID_A "|1|[null, " UUID_B "]|{k -> {7, 1000-01-02 00:00:00}}|{abc, 0.0}\n");
    assert_string_equal(read_file(file, (struct query){evolved, UUID_B}), UUID_B "|2|NULL|NULL|{null, NaN}\n");
    sc_buf_free(&metrics);
}

static void files_without_ids_fall_back(void **state) {
    const struct field *stored =
        FIELDS({"a", SC_T_INT}, {"s", SC_T_STRUCT, 0, FIELDS({"x", SC_T_FLOAT})}, {"d", SC_T_DATE});
    const struct field added = {"added", SC_T_STRING, 9, .attributes.initial = SC_STR("new")};
    const struct field *by_alias =
        FIELDS(added, {"t", SC_T_STRUCT, 5, FIELDS(added, {"y", SC_T_DOUBLE, 6, .alias = "x"}), "s"},
               {"b", SC_T_LONG, 7, .alias = "a"}, {"a", SC_T_INT, 1});
    const struct field *by_position = FIELDS({"a", SC_T_TIMESTAMP_NTZ, 3}, {"d", SC_T_INT, 1});
    (void)state;
    for (size_t i = 0; i < SC_COUNTOF(formats); i++) {
        const struct sc_delete_file file =
            write_plain(formats[i], stored, "{\"a\":1,\"s\":{\"x\":1.5},\"d\":\"2020-01-02\"}\n{\"a\":2}\n");
        assert_string_equal(read_file(file, (struct query){by_alias, "new"}),
                            "new|{new, 1.5}|1|NULL\nnew|NULL|2|NULL\n");
        assert_string_equal(read_file(file, (struct query){by_alias, "old"}), "");
        assert_string_equal(read_file(file, (struct query){by_position}), "2020-01-02 00:00:00|1\nNULL|2\n");
        assert_string_equal(read_file(file, (struct query){FIELDS({"a", SC_T_ARRAY, 1, FIELDS({"e", SC_T_INT})})}),
                            "FAILED_READ_FILE.UNSUPPORTED_FEATURE");
    }
}

static void put_avro_bytes(struct sc_buf *b, struct sc_str s) {
    sc_put_svarint(b, (int64_t)s.n);
    sc_put_bytes(b, s.p, s.n);
}

static void avro_is_read_by_field_id(void **state) {
    static const char schema[] =
        "{\"type\":\"record\",\"name\":\"r\",\"fields\":["
        "{\"name\":\"a_x20b\",\"field-id\":7,\"type\":{\"type\":\"fixed\",\"name\":\"u\",\"size\":16}},"
        "{\"name\":\"dropped\",\"field-id\":1,\"type\":\"string\"},"
        "{\"name\":\"m\",\"field-id\":2,\"type\":{\"type\":\"array\",\"items\":{\"type\":\"record\",\"name\":\"e\","
        "\"fields\":[{\"name\":\"key\",\"field-id\":3,\"type\":\"int\"},{\"name\":\"value\",\"field-id\":4,"
        "\"type\":[\"null\",{\"type\":\"long\",\"logicalType\":\"time-micros\"}]}]}}}]}";
    const struct field *columns = FIELDS({"a b", SC_T_STRING, 7, .attributes.is_uuid = true},
                                         {"map", SC_T_MAP, 2, FIELDS({"key", SC_T_LONG, 3}, {"value", SC_T_TIME, 4})});
    struct sc_buf b = {0};
    (void)state;
    sc_put_bytes(&b, "Obj\1\2", 5);
    put_avro_bytes(&b, SC_STR("avro.schema"));
    put_avro_bytes(&b, sc_str_c(schema));
    sc_put_bytes(&b, "\0the marker again\2", 18);
    put_avro_bytes(&b, SC_STR("\x00\x11\x22\x33\x44\x55\x66\x77\x88\x99\xaa\xbb\xcc\xdd\xee\xff\2x\4\2\2\6\4\0\0"));
    sc_put_bytes(&b, "the marker again", 16);
    assert_string_equal(read_file(store("avro", finish(&b)), (struct query){columns}),
                        UUID_A "|{1 -> 00:00:00.000003, 2 -> null}\n");
}

static void position_deletes_drop_rows(void **state) {
    const struct field *columns = FIELDS({"n", SC_T_INT, 1});
    const struct field *positions = FIELDS({"file_path", SC_T_STRING}, {"pos", SC_T_LONG});
    struct sc_delete_file files[SC_COUNTOF(formats)];
    (void)state;
    for (size_t i = 0; i < SC_COUNTOF(formats); i++)
        files[i] = write_plain(formats[i], positions,
                               SC_F("{\"file_path\":\"a\",\"pos\":1}\n{\"file_path\":\"b\",\"pos\":%zu}\n"
                                    "{\"file_path\":\"b\",\"pos\":999}\n",
                                    i ? i + 1 : 0));
    for (size_t i = 0; i < SC_COUNTOF(formats); i++) {
        const struct sc_delete_file data =
            write_plain(formats[i], columns, "{\"n\":10}\n{\"n\":11}\n{\"n\":12}\n{\"n\":13}\n{\"n\":14}\n");
        struct query q = {columns, .deletes = {SC_STR("b"), files, SC_COUNTOF(files)}, 5, .has_positions = true};
        assert_string_equal(read_file(data, q), "11|{1}\n14|{4}\n");
        struct sc_delete_file bad[] = {{sc_str_c(SC_F("%s/missing", directory)), data.format, 9},
                                       write_plain(formats[i], FIELDS({"pos", SC_T_LONG}), "{\"pos\":1}"),
                                       write_plain(formats[i], positions, "{\"file_path\":\"b\",\"pos\":-1}"),
                                       store(formats[i], SC_STR("not a file of that format"))};
        for (size_t k = 0; k < SC_COUNTOF(bad); k++) {
            q.deletes = (struct sc_position_deletes){SC_STR("b"), &bad[k], 1};
            assert_string_equal(read_file(data, q), "FAILED_READ_FILE.DELETION_VECTOR");
        }
    }
}

static int set_up(void **state) {
    (void)state;
    return mkdtemp(directory) ? 0 : -1;
}

static int tear_down(void **state) {
    (void)state;
    ok(sc_storage_local()->remove(sc_storage_local()->self, sc_str_c(directory)));
    sc_arena_free(&mem);
    return 0;
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(single_values_are_promoted),    cmocka_unit_test(writer_reports_metrics),
        cmocka_unit_test(writer_refuses_invalid_values), cmocka_unit_test(parquet_is_read_by_field_id),
        cmocka_unit_test(files_without_ids_fall_back),   cmocka_unit_test(avro_is_read_by_field_id),
        cmocka_unit_test(position_deletes_drop_rows),
    };
    return cmocka_run_group_tests(tests, set_up, tear_down);
}
