/* Detects how any bytes were saved, then reads them with the options found. The first byte chooses the table. */
#include "roles/common/formats/detect/detect.h"
#include "tests/support/memory_file.h"
#include "tests/support/scan_bytes.h"

enum { JSON = 1, AUTO_DETECT = 2, HEADER = 4, INFER = 8, DECLARED = 16, MULTI_LINE = 32, TWO_FILES = 64 };

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void check_warning(void *self, const char *text) {
    (void)self;
    if (!sc_str_starts(sc_str_c(text), SC_STR("t: ")))
        abort();
}

static struct sc_option flag(const char *key, bool value) {
    return (struct sc_option){sc_str_c(key), sc_str_c(value ? "true" : "false")};
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size) {
    if (size < 2)
        return 0;
    const unsigned choice = *data++;
    size--;
    struct sc_field columns[] = {{SC_STR("name"), sc_type_of(SC_T_STRING), true},
                                 {SC_STR("amount"), sc_type_of(SC_T_DOUBLE), true},
                                 {SC_STR("day"), sc_type_of(SC_T_DATE), true}};
    const struct sc_file_info files[] = {{.path = SC_STR("a"), .size = size}, {.path = SC_STR("b"), .size = size}};
    const struct sc_detect_table table = {.name = SC_STR("t"),
                                          .format = choice & JSON ? "json" : "csv",
                                          .declared = {choice & DECLARED ? SC_COUNTOF(columns) : 0, columns},
                                          .files = files,
                                          .n_files = choice & TWO_FILES ? 2 : 1};
    /* The setting, since the option autoDetect false would also turn the warnings off. */
    struct sc_option given[] = {flag(SC_DETECT_SETTING, choice & AUTO_DETECT), flag("header", choice & HEADER),
                                flag("inferSchema", choice & INFER), flag("multiLine", true)};
    struct sc_option *options = given;
    uint32_t n_options = SC_COUNTOF(given) - !(choice & MULTI_LINE);
    struct sc_arena a = {0};
    struct sc_memory_file file;
    const struct sc_warner warner = {.warn = check_warning};
    const struct sc_reader_env env = {
        .storage = sc_memory_file(&file, data, size), .batch_rows = 64, .warner = &warner};
    struct sc_detected detected = {0};
    struct sc_error *e = sc_detect(&a, &env, &table, &options, &n_options, &detected);
    if (!e && table.declared.n)
        sc_scan_bytes_as_detected(sc_str_c(table.format), &table.declared, data, size, options, n_options, detected);
    else if (!e)
        sc_scan_bytes_detected(sc_str_c(table.format), files[0].path, data, size, options, n_options, detected);
    sc_error_free(e);
    sc_arena_free(&a);
    return 0;
}
