/* Two values of the trial describe a sink: "sink DIRECTORY" is its state, and "sinks FORMAT SYSTEM NAME" lists it. */
#include "diverted.h"

#include <xxhash.h>

#include "base/uri.h"
#include "net/store/trial/trial.h"
#include "roles/common/formats/options/options.h"
#include "roles/driver/query/query.h"
#include "roles/driver/session/recording.h"
#include "roles/driver/tables/files/write.h"

#define NAME_BYTES_MAX 64u
#define ALL "all"

static struct sc_str listing_key(struct sc_arena *a, struct sc_str format, struct sc_str system, struct sc_str name) {
    return sc_str_c(sc_arena_printf(a, "sinks\n" SC_STR_FMT "\n" SC_STR_FMT "\n" SC_STR_FMT, SC_STR_ARG(format),
                                    SC_STR_ARG(system), SC_STR_ARG(name)));
}

static struct sc_str state_key(struct sc_arena *a, struct sc_str directory) {
    return sc_str_c(sc_arena_printf(a, "sink\n" SC_STR_FMT, SC_STR_ARG(directory)));
}

struct sc_error *sc_diverted_state(const struct sc_storage *trial, struct sc_str directory,
                                   enum sc_diverted_state *ret) {
    struct sc_arena a = {0};
    struct sc_str value = {0};
    struct sc_error *e = sc_trial_get(trial, state_key(&a, directory), &value);
    sc_arena_free(&a);
    *ret = !value.p ? SC_DIVERTED_NOTHING : sc_str_eqc(value, ALL) ? SC_DIVERTED_ALL : SC_DIVERTED_ADDITIONS;
    return e;
}

struct sc_error *sc_diverted_find(struct sc_run *x, struct sc_str format, struct sc_str system, struct sc_str name,
                                  struct sc_diverted *ret) {
    const char *trial = sc_trial_directory(x->reader.storage);
    char plain[NAME_BYTES_MAX + 1];
    *ret = (struct sc_diverted){0};
    if (!trial)
        return NULL;
    SC_TRY_ALLOC((ret->key = listing_key(x->a, format, system, name)).p);
    sc_fmt_into(plain, sizeof plain, SC_STR_FMT "%s" SC_STR_FMT, SC_STR_ARG(format), name.n ? "-" : "",
                SC_STR_ARG(name));
    for (char *p = plain; *p; p++)
        if (!sc_uri_is_unreserved((unsigned char)*p) || (p == plain && strchr("._", *p)))
            *p = '-';
    ret->directory = sc_str_c(
        sc_arena_printf(x->a, "%s/sinks/%s-%016" PRIx64, trial, plain, (uint64_t)XXH3_64bits(ret->key.p, ret->key.n)));
    SC_TRY_ALLOC(ret->directory.p);
    return sc_diverted_state(x->reader.storage, ret->directory, &ret->state);
}

static struct sc_error *make_table(struct sc_run *x, const struct sc_diverted *d, struct sc_table **ret) {
    SC_TRY_ALLOC(*ret = SC_NEW(x->a, struct sc_table));
    **ret = (struct sc_table){.external = true, .format = SC_STR("parquet"), .path = d->directory};
    return NULL;
}

struct sc_error *sc_diverted_write(struct sc_run *x, const struct sc_diverted *to, const struct sc_logical *rows,
                                   bool replaces, int64_t *ret_rows) {
    const struct sc_setting values[] = {
        {state_key(x->a, to->directory), sc_str_c(replaces || to->state == SC_DIVERTED_ALL ? ALL : "additions")},
        {to->key, to->directory}};
    struct sc_table *t;
    struct sc_output o;
    SC_TRY(make_table(x, to, &t));
    SC_TRY(sc_run_output(x, t, &o));
    o.needs_file = replaces || to->state == SC_DIVERTED_NOTHING;
    o.replace = replaces ? SC_REPLACE_ALL : SC_REPLACE_NOTHING;
    if (sc_change_current(x)) /* the target stays the sink, whatever the write of files says */
        sc_change_describe(x, &sc_change_current(x)->object);
    sc_change_note_detail(x, to->directory);
    SC_TRY(sc_run_write(x, rows, &o));
    if (ret_rows)
        *ret_rows = sc_change_current(x) ? sc_change_current(x)->rows : -1;
    const bool is_known = to->state == SC_DIVERTED_ALL || (to->state == SC_DIVERTED_ADDITIONS && !replaces);
    return is_known ? NULL : sc_trial_put(x->reader.storage, values, SC_COUNTOF(values));
}

struct sc_error *sc_diverted_open(struct sc_run *x, const struct sc_diverted *from, const struct sc_relation **ret) {
    struct sc_table *t;
    SC_TRY(make_table(x, from, &t));
    SC_TRY(sc_options_append(x->a, &t->options, &t->n_options, SC_STR("mergeSchema"), SC_STR("true")));
    return sc_provider_open(x, t, ret);
}

struct sc_error *sc_diverted_names(struct sc_run *x, struct sc_str format, struct sc_str system, struct sc_map *ret) {
    *ret = (struct sc_map){0};
    return sc_trial_directory(x->reader.storage)
               ? sc_trial_scan(x->a, x->reader.storage, listing_key(x->a, format, system, SC_STR("")), ret)
               : NULL;
}
