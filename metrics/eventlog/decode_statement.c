/* Who ran a statement, and what it read and changed. */
#include "decoder.h"
#include "metrics/events/statement.h"

static void decode_object(json_t *json, struct sc_statement_object *ret) {
    for (enum sc_statement_field i = 0; i < SC_FIELD_COUNT; i++)
        ret->fields[i] = sc_log_string(json, sc_statement_field_name(i));
    for (enum sc_statement_figure i = 0; i < SC_FIGURE_COUNT; i++) {
        json_t *figure = json_object_get(json, sc_statement_figure_name(i));
        ret->figures[i] = json_is_integer(figure) ? json_integer_value(figure) : -1;
    }
    ret->is_temporary = json_is_true(json_object_get(json, "temporary"));
}

/* False: some are left out. */
static bool decode_objects(struct sc_log_decoder *d, json_t *list, size_t n_max, const struct sc_statement_object **ret,
                           uint32_t *ret_n) {
    const size_t n = SC_MIN(json_array_size(list), n_max);
    struct sc_statement_object *objects = n ? sc_log_allocate(d, n, sizeof *objects) : NULL;
    for (*ret_n = 0; objects && *ret_n < n; ++*ret_n)
        decode_object(json_array_get(list, *ret_n), &objects[*ret_n]);
    *ret = objects;
    return *ret_n == json_array_size(list);
}

void sc_log_decode_statement(struct sc_log_decoder *d, json_t *json) {
    struct sc_statement_info s = {sc_log_string(json, "kind"), sc_log_string(json, "user"), sc_log_string(json, "text"),
                                  .is_incomplete = json_is_true(json_object_get(json, "incomplete"))};
    s.is_incomplete |= !decode_objects(d, json_object_get(json, "reads"), SC_STATEMENT_READS_MAX, &s.reads, &s.n_reads);
    s.is_incomplete |=
        !decode_objects(d, json_object_get(json, "changes"), SC_STATEMENT_CHANGES_MAX, &s.changes, &s.n_changes);
    struct sc_event event = {SC_EV_STATEMENT, sc_log_time(d, json, "time"),
                             .execution = sc_log_u64(json, "executionId") + SC_LOG_FIRST_EXECUTION,
                             .session = sc_log_string(json, "session"), .statement = &s};
    sc_log_emit(d, &event, NULL);
}
