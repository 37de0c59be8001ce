/* What a query takes from its session's settings. */
#include "private.h"
#include "roles/driver/tables/options.h"

struct sc_error *sc_stream_duration_setting(const struct sc_conf *conf, const char *key, sc_ms *ret) {
    const char *text = sc_conf_get(conf, key);
    int64_t ms = 0;
    if (!text)
        return NULL;
    if (!sc_parse_ms(sc_str_c(text), 1, &ms) || ms < 0)
        return SC_ERR(CONFIG_LIMIT, {"confName", key}, {"confValue", text}, {"source", "session"},
                      {"reason", "expected a time that is not negative, such as 100ms or 10s"});
    *ret = SC_MAX(ms, (int64_t)1);
    return NULL;
}

struct sc_error *sc_stream_checkpoint_location(const struct sc_conf *conf, const struct sc_stream_spec *spec,
                                               const char *unnamed, struct sc_arena *a, struct sc_str *ret) {
    const struct sc_stream_options options = {"writeStream", spec->options, spec->n_options};
    const char *parent = sc_conf_get(conf, "spark.sql.streaming.checkpointLocation");
    const struct sc_str name = spec->name.n ? spec->name : sc_str_c(unnamed);
    *ret = sc_stream_option(&options, SC_CHECKPOINT_OPTION);
    if (ret->p && !ret->n)
        return sc_stream_option_error(&options, SC_CHECKPOINT_OPTION, "must not be empty");
    if (ret->p)
        *ret = sc_arena_str(a, *ret);
    else if (parent && *parent && name.n)
        *ret = sc_str_c(sc_arena_printf(a, "%s/" SC_STR_FMT, parent, SC_STR_ARG(name)));
    else
        return NULL;
    SC_TRY_ALLOC(ret->p);
    return NULL;
}
