#include "read_options.h"

#include "roles/common/conf/storage.h"
#include "roles/common/value/text.h"

#define RANGES (SC_ICEBERG_READ_ROWS | SC_ICEBERG_READ_CHANGES)

static const char *const travel_keys[] = {"branch",          "tag", "snapshot-id", "as-of-timestamp", SC_VERSION_AS_OF,
                                          SC_TIMESTAMP_AS_OF};

static const struct {
    const char *key;
    unsigned reads;      /* of enum sc_iceberg_read: those that use it */
    const char *refusal; /* for the others; NULL: they return the right rows without it */
} options[] = {
    {SC_ICEBERG_START_ID, RANGES, "is only for batch reads of the table's rows or changes"},
    {SC_ICEBERG_END_ID, RANGES, "is only for batch reads of the table's rows or changes"},
    {SC_ICEBERG_START_TIME, SC_ICEBERG_READ_CHANGES, "is only for its table `changes`"},
    {SC_ICEBERG_END_TIME, SC_ICEBERG_READ_CHANGES, "is only for its table `changes`"},
    {SC_ICEBERG_STREAM_FROM, SC_ICEBERG_READ_STREAM},
    {SC_ICEBERG_SKIP_DELETES, SC_ICEBERG_READ_STREAM},
    {SC_ICEBERG_SKIP_OVERWRITES, SC_ICEBERG_READ_STREAM},
    {SC_ICEBERG_MAX_FILES, SC_ICEBERG_READ_STREAM},
    {SC_ICEBERG_MAX_ROWS, SC_ICEBERG_READ_STREAM},
    {SC_READ_CHANGES, 0, "is Delta's; read the table `changes` instead"},
    {SC_STARTING_VERSION, 0, "is Delta's; use " SC_ICEBERG_START_ID " or " SC_ICEBERG_STREAM_FROM},
    {SC_STARTING_TIMESTAMP, 0, "is Delta's; use " SC_ICEBERG_START_ID " or " SC_ICEBERG_STREAM_FROM},
    {"file-scan-task-set-id", 0, "names tasks that only Iceberg's own library can stage"},
    {"scan-task-set-id", 0, "names tasks that only Iceberg's own library can stage"},
};

static bool is_travel_key(struct sc_str key) {
    for (size_t i = 0; i < SC_COUNTOF(travel_keys); i++)
        if (sc_str_ieqc(key, travel_keys[i]))
            return true;
    return false;
}

bool sc_iceberg_is_travelling(const struct sc_iceberg_table *t) {
    for (uint32_t i = 0; i < t->table->n_options; i++)
        if (is_travel_key(t->table->options[i].key))
            return true;
    return false;
}

static struct sc_error *check_option(const struct sc_iceberg_table *t, enum sc_iceberg_read read, struct sc_str key) {
    if (is_travel_key(key) || sc_is_file_system_key(key) || sc_str_ieqc(key, "path"))
        return NULL;
    for (size_t i = 0; i < SC_COUNTOF(options); i++) {
        if (!sc_str_ieqc(key, options[i].key))
            continue;
        if (options[i].reads & read)
            return NULL;
        if (options[i].refusal)
            return SC_ICEBERG_ERR(t, "read", SC_F("the option %s %s", options[i].key, options[i].refusal));
    }
    sc_warn(t->x->reader.warner, "The option " SC_STR_FMT " is ignored in this read of the Iceberg table %s.",
            SC_STR_ARG(key), t->name);
    return NULL;
}

struct sc_error *sc_iceberg_check_read_options(const struct sc_iceberg_table *t, enum sc_iceberg_read read) {
    for (uint32_t i = 0; i < t->table->n_options; i++)
        SC_TRY(check_option(t, read, t->table->options[i].key));
    return NULL;
}

struct sc_error *sc_iceberg_integer_option(const struct sc_iceberg_table *t, const char *key, int64_t *ret) {
    const struct sc_str text = sc_iceberg_option(t, key);
    *ret = SC_ICEBERG_NONE;
    return !text.p || sc_parse_i64(text, false, ret)
               ? NULL
               : SC_ICEBERG_ERR(t, "read", SC_F("the option %s must be an integer", key));
}
