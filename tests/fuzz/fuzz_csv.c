/* Reads any bytes as CSV; the first two choose the options. */
#include "tests/support/scan_bytes.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size) {
    static const char *const choices[][3] = {{"header", "false", "true"}, {"inferSchema", "true", "false"}, {"multiLine", "false", "true"},
                                             {"ignoreLeadingWhiteSpace", "false", "true"}, {"escape", "\\", "\""}, {"comment", "", "#"},
                                             {"mode", "PERMISSIVE", "DROPMALFORMED"}};
    static const char *const paths[] = {"x.csv", "x.gz", "x.zst", "x.csv"};
    static const char *const extras[][2] = {{"lineSep", "<>"}, {"sep", "::"}, {"singleVariantColumn", "v"},
                                            {"charToEscapeQuoteEscaping", "~"}, {"encoding", "Shift_JIS"}};
    struct sc_option o[SC_COUNTOF(choices) + SC_COUNTOF(extras)];
    uint32_t n = SC_COUNTOF(choices);
    if (size < 2) return 0;
    for (size_t i = 0; i < SC_COUNTOF(choices); i++) o[i] = (struct sc_option){sc_str_c(choices[i][0]), sc_str_c(choices[i][1 + (data[0] >> i & 1)])};
    for (size_t i = 0; i < SC_COUNTOF(extras); i++)
        if (data[1] >> (2 + i) & 1) o[n++] = (struct sc_option){sc_str_c(extras[i][0]), sc_str_c(extras[i][1])};
    const struct sc_detected detected = {.flags = data[0] >> SC_COUNTOF(choices) ? SC_DETECTED_TITLES : 0};
    sc_scan_bytes_detected(SC_STR("csv"), sc_str_c(paths[data[1] & 3]), data + 2, size - 2, o, n, detected);
    return 0;
}
