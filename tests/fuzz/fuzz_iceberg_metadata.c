/* Reads any bytes as a table's and a view's metadata or, if they begin as Avro does, as a manifest list and as a
 * manifest. What is accepted must be accepted again once it has been written. */
#include "roles/driver/tables/iceberg/manifest/manifest.h"
#include "roles/driver/tables/iceberg/metadata/view.h"

#define TABLE                                                                                            \
    "{\"format-version\":3,\"location\":\"/t\",\"current-schema-id\":0,\"default-spec-id\":0,"           \
    "\"schemas\":[{\"type\":\"struct\",\"fields\":[{\"id\":1,\"name\":\"id\",\"type\":\"long\"},"        \
    "{\"id\":2,\"name\":\"s\",\"type\":\"string\"},{\"id\":3,\"name\":\"m\",\"type\":\"decimal(9,2)\"}," \
    "{\"id\":4,\"name\":\"d\",\"type\":\"double\"}]}],\"partition-specs\":[{\"spec-id\":0,\"fields\":["  \
    "{\"field-id\":1000,\"name\":\"b\",\"source-id\":1,\"transform\":\"bucket[2]\"},"                    \
    "{\"field-id\":1001,\"name\":\"s\",\"source-id\":2,\"transform\":\"identity\"},"                     \
    "{\"field-id\":1002,\"name\":\"m\",\"source-id\":3,\"transform\":\"identity\"},"                     \
    "{\"field-id\":1003,\"name\":\"d\",\"source-id\":4,\"transform\":\"identity\"}]}]}"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static bool succeeds(struct sc_error *e) {
    sc_error_free(e);
    return !e;
}

static void read_metadata(struct sc_arena *a, struct sc_str text) {
    struct sc_iceberg_metadata m, again;
    const struct sc_json_tree *names = NULL;
    struct sc_column_mapping mapping;
    struct sc_iceberg_schema *copy;
    if (!succeeds(sc_iceberg_metadata_parse(a, "v1.json", "t", text, &m)))
        return;
    succeeds(sc_json_tree_parse(a, sc_iceberg_property(&m, "schema.name-mapping.default", "[]"), &names));
    succeeds(sc_iceberg_mapping(a, "t", &m.schema->root, names, false, &mapping));
    for (size_t i = 0; i < m.schema->root.children.n; i++)
        succeeds(sc_iceberg_default_sql(a, "t", m.schema->root.children.v[i], &(struct sc_str){0}));
    if (sc_iceberg_metadata_finish(a, &m) || sc_json_tree_text(a, m.document, &text) ||
        sc_iceberg_metadata_parse(a, "v2.json", "t", text, &again) || again.snapshots.n != m.snapshots.n)
        abort();
    if (succeeds(sc_iceberg_schema_parse(a, "v1.json", sc_json_get_first(m.document, "schemas"), &copy)))
        succeeds(sc_iceberg_set_schema(a, &m, copy));
}

static void read_view(struct sc_arena *a, struct sc_str text) {
    struct sc_iceberg_metadata m;
    if (!succeeds(sc_iceberg_view_parse(a, "v1.json", "v", text, &m)))
        return;
    sc_iceberg_view_query(sc_iceberg_view_version(&m));
    const struct sc_iceberg_view_definition next = {SC_STR("SELECT 1"), m.schema->columns};
    if (succeeds(sc_iceberg_view_add_version(a, &m, &next)) &&
        (sc_json_tree_text(a, m.document, &text) || sc_iceberg_view_parse(a, "v2.json", "v", text, &m)))
        abort();
}

static void read_manifest(struct sc_arena *a, const struct sc_iceberg_metadata *m, struct sc_str bytes) {
    struct sc_iceberg_manifest manifest = {SC_STR("m0.avro"), .spec_id = SC_ICEBERG_NONE, .sequence = 1};
    struct sc_iceberg_entries entries = {0}, again = {0};
    if (!succeeds(sc_iceberg_manifest_read(a, m, &manifest, bytes, &entries)))
        return;
    for (size_t i = 0; i < entries.n; i++) {
        sc_iceberg_count_of(entries.v[i]->null_counts, 4);
        sc_iceberg_bound_of(entries.v[i]->upper_bounds, 4);
    }
    if (sc_iceberg_manifest_write(a, m, entries, &manifest, &bytes) ||
        sc_iceberg_manifest_read(a, m, &manifest, bytes, &again) || again.n != entries.n)
        abort();
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size) {
    const struct sc_str bytes = {(const char *)data, size};
    struct sc_iceberg_manifests manifests = {0};
    struct sc_iceberg_metadata m;
    struct sc_arena a = {0};
    if (!sc_str_starts(bytes, SC_STR("Obj"))) {
        read_metadata(&a, bytes);
        read_view(&a, bytes);
    } else if (succeeds(sc_iceberg_metadata_parse(&a, "v1.json", "t", SC_STR(TABLE), &m))) {
        read_manifest(&a, &m, bytes);
        if (succeeds(sc_iceberg_list_read(&a, "snap.avro", bytes, &manifests)))
            succeeds(sc_iceberg_list_write(&a, &m, &(struct sc_iceberg_snapshot){0}, manifests, &(struct sc_str){0}));
    } else {
        abort();
    }
    sc_arena_free(&a);
    return 0;
}
