#include "options.h"
#include "roles/common/conf/time_zone.h"
#include "roles/common/formats/detect/detect.h"
#include "roles/common/formats/orc/orc.h"
#include "roles/common/serde/csv/options.h"
#include "roles/common/serde/json/options.h"
#include "roles/common/serde/xml/options.h"

static const struct {
    const char *format; /* NULL: all four */
    const char *key;
    const char *option; /* NULL: named like the key */
} settings[] = {
    {NULL, SC_DETECT_SETTING, NULL},
    {NULL, SC_FORMS_POLICY, NULL},
    {NULL, SC_FORMS_TIME_TYPE, NULL},
    {NULL, SC_FORMS_TIMESTAMP_TYPE, NULL},
    {"csv", SC_CSV_QUOTE_NULLS, NULL},
    {"csv", "spark.sql.csv.parser.columnPruning.enabled", "columnPruning"},
    {"csv", "spark.sql.legacy.csv.enableDateTimeParsingFallback", "enableDateTimeParsingFallback"},
    {"json", SC_JSON_ALLOW_EMPTY, NULL},
    {"json", SC_JSON_EXACT_STRINGS, NULL},
    {"json", SC_JSON_PARTIAL_RESULTS, NULL},
    {"json", "spark.sql.jsonGenerator.ignoreNullFields", "ignoreNullFields"},
    {"json", "spark.sql.jsonGenerator.writeNullIfWithDefaultValue", "writeNullIfWithDefaultValue"},
    {"json", "spark.sql.legacy.json.enableDateTimeParsingFallback", "enableDateTimeParsingFallback"},
    {"xml", SC_XML_RESPECT_INFER, NULL},
    {"xml", SC_XML_CASE_SENSITIVE, NULL},
};

struct sc_error *sc_options_append(struct sc_arena *a, struct sc_option **options, uint32_t *n, struct sc_str key,
                                   struct sc_str value) {
    struct sc_option *longer = SC_NEW_N(a, struct sc_option, (size_t)*n + 1);
    SC_TRY_ALLOC(longer);
    if (*n)
        memcpy(longer, *options, *n * sizeof *longer);
    longer[*n] = (struct sc_option){sc_arena_str(a, key), sc_arena_str(a, value)};
    if (!longer[*n].key.p || !longer[*n].value.p)
        return sc_error_no_memory();
    *options = longer;
    ++*n;
    return NULL;
}

/* The ORC library takes its options from the session and from Hadoop's configuration too. */
static struct sc_error *add_orc_settings(struct sc_arena *a, const struct sc_conf *conf, struct sc_option **options,
                                         uint32_t *n) {
    const char *key;
    for (size_t i = 0; (key = sc_options_of_orc_library(i)); i++) {
        const char *value = sc_conf_get(conf, key);
        if (!value)
            value = sc_conf_get(conf, SC_F("spark.hadoop.%s", key));
        if (value && strcmp(key, "orc.compress") != 0 && !sc_option_find(*options, *n, key))
            SC_TRY(sc_options_append(a, options, n, sc_str_c(key), sc_str_c(value)));
    }
    return NULL;
}

struct sc_error *sc_options_add_settings(struct sc_arena *a, const struct sc_conf *conf, struct sc_str format,
                                         struct sc_option **options, uint32_t *n) {
    const struct sc_format *f = sc_format_find(format);
    if (conf && f == &sc_format_orc)
        return add_orc_settings(a, conf, options, n);
    if (!conf || !f || !sc_detect_supports(f->name))
        return NULL;
    for (size_t i = 0; i < SC_COUNTOF(settings); i++) {
        const char *option = settings[i].option ? settings[i].option : settings[i].key;
        const char *value = sc_conf_get(conf, settings[i].key);
        if (!value || (settings[i].format && strcmp(settings[i].format, f->name) != 0))
            continue;
        if (!sc_option_find(*options, *n, option))
            SC_TRY(sc_options_append(a, options, n, sc_str_c(option), sc_str_trim(sc_str_c(value))));
    }
    return NULL;
}

struct sc_error *sc_format_system_zone(struct sc_arena *a, const struct sc_conf *conf, struct sc_str format,
                                       struct sc_str *ret) {
    char buffer[SC_ZONE_LINK_MAX];
    *ret = (struct sc_str){0};
    if (conf && sc_format_find(format) == &sc_format_orc)
        SC_TRY_ALLOC((*ret = sc_arena_str(a, sc_str_c(sc_conf_system_time_zone(conf, buffer)))).p);
    return NULL;
}

bool sc_options_forbid_pruning(struct sc_str format, const struct sc_option *options, uint32_t n) {
    const struct sc_option *pruning = sc_str_eqc(format, "csv") ? sc_option_find(options, n, "columnPruning") : NULL;
    return pruning && sc_str_ieqc(pruning->value, "false");
}
