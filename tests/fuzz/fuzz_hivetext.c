/* Reads any bytes as Hive's text; the first one chooses the options, the second the type of the columns. */
#include "tests/support/scan_bytes.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size) {
    static const char *const choices[][2] = {{"field.delim", "|"},
                                             {"escape.delim", "\\"},
                                             {"serialization.null.format", ""},
                                             {"serialization.last.column.takes.rest", "true"},
                                             {"skip.header.line.count", "1"},
                                             {"skip.footer.line.count", "2"},
                                             {"serialization.encoding", "UTF-16LE"}};
    static const struct sc_type types[] = {{.id = SC_T_STRING},
                                           {.id = SC_T_BINARY},
                                           {.id = SC_T_DOUBLE},
                                           {.id = SC_T_BOOLEAN},
                                           {.id = SC_T_BYTE},
                                           {.id = SC_T_LONG},
                                           {.id = SC_T_FLOAT},
                                           {.id = SC_T_DECIMAL, .precision = 9, .scale = 2},
                                           {.id = SC_T_DECIMAL, .precision = 38, .scale = 10},
                                           {.id = SC_T_DATE},
                                           {.id = SC_T_TIMESTAMP}};
    struct sc_option options[SC_COUNTOF(choices)];
    uint32_t n_options = 0;
    if (size < 2)
        return 0;
    for (size_t i = 0; i < SC_COUNTOF(choices); i++)
        if (data[0] >> i & 1)
            options[n_options++] = (struct sc_option){sc_str_c(choices[i][0]), sc_str_c(choices[i][1])};
    const struct sc_field scalar = {SC_STR("a"), &types[data[1] % SC_COUNTOF(types)], true};
    const struct sc_type array = {.id = SC_T_ARRAY, .n_fields = 1, .fields = &scalar};
    const struct sc_field pair[] = {scalar, {SC_STR("b"), &array, true}};
    const struct sc_type map = {.id = SC_T_MAP, .n_fields = 2, .fields = pair};
    const struct sc_type record = {.id = SC_T_STRUCT, .n_fields = 2, .fields = pair};
    struct sc_field columns[] = {scalar, {SC_STR("m"), &map, true}, {SC_STR("s"), &record, true}};
    bool quoted = data[0] >> 7;
    const struct sc_schema schema = {quoted ? 1 : SC_COUNTOF(columns), columns};
    sc_scan_bytes_as(quoted ? SC_STR("hivecsv") : SC_STR("hivetext"), &schema, data + 2, size - 2, options, n_options);
    return 0;
}
