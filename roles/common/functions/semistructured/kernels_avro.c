/* Avro bytes: to values and back. The analyzer (packages.c) sees to it that schemas and options are literals. */
#include "roles/common/serde/avro/calendar.h"
#include "roles/common/serde/avro/read.h"
#include "roles/common/serde/avro/write.h"
#include "texts.h"

struct reading {
    struct sc_avro_options options;
    struct sc_avro_calendar calendar;
    const struct sc_avro_step *how;
};

static struct sc_error *prepare_read(struct sc_arena *a, const struct sc_expr *e, struct sc_program_env *env, const void **ret) {
    struct reading *r = SC_NEW(a, struct reading);
    const struct sc_avro *written, *wanted;
    struct sc_option *options;
    const struct sc_type *t;
    uint32_t n;
    bool nullable;
    SC_TRY_ALLOC(r);
    *ret = r;
    SC_TRY(sc_texts_options(a, e, &options, &n));
    SC_TRY(sc_avro_options_read(options, n, &r->options));
    SC_TRY(sc_avro_calendar_of(a, &(struct sc_avro_origin){0}, options, n, env->zone_name, &r->calendar));
    SC_TRY(sc_avro_parse(a, e->args[1]->value->s, &written));
    wanted = written;
    if (r->options.schema.n) SC_TRY(sc_avro_parse(a, r->options.schema, &wanted));
    SC_TRY(sc_avro_sql_type(a, wanted, &r->options, &t, &nullable));
    if (!sc_type_eq(t, e->type)) return SC_ERR(INTERNAL_ERROR, {"message", "The type of an Avro schema does not match the plan."});
    return sc_avro_resolve(a, written, wanted, &r->options, e->type, &r->how);
}

static struct sc_error *k_from_avro(struct sc_call *c) {
    const struct reading *r = c->state;
    struct sc_texts_rows rows;
    SC_TRY(sc_texts_rows_open(c, &rows));
    SC_EACH(c, i) {
        const char *fault;
        struct sc_str bytes = sc_texts_arg(c, 0, i); /* what stands behind the value does not matter */
        rows.at[i] = rows.values.n;
        SC_TRY(sc_avro_read(r->how, &bytes, &rows.values, &fault));
        if (!fault) continue;
        if (!r->options.permissive) return sc_error_at(SC_ERR(AVRO_MALFORMED, {"reason", fault}), c->e->at);
        if (c->e->type->id == SC_T_STRUCT) sc_texts_put_malformed(&rows.values, (struct sc_str){0}, (struct sc_str){0});
        else rows.at[i] = SC_NO_ROW;
    }
    struct sc_vec values;
    SC_TRY(sc_build_end(&rows.values, &values));
    SC_TRY(sc_avro_rebase_vector(&r->calendar, &values, rows.values.n));
    return sc_texts_rows_end(c, &rows);
}

/* to_avro(value, options). Without avroSchema, the schema follows from the type and the option nullable. */
static struct sc_error *prepare_write(struct sc_arena *a, const struct sc_expr *e, struct sc_program_env *env, const void **ret) {
    const struct sc_avro_out *how;
    const struct sc_avro *s;
    struct sc_option *options;
    uint32_t n;
    struct sc_avro_calendar *calendar = SC_NEW(a, struct sc_avro_calendar);
    struct sc_avro_rebaser *rebaser = SC_NEW(a, struct sc_avro_rebaser);
    if (!calendar || !rebaser) return sc_error_no_memory();
    *rebaser = (struct sc_avro_rebaser){sc_avro_rebase, calendar};
    SC_TRY(sc_texts_options(a, e, &options, &n));
    SC_TRY(sc_avro_calendar_of(a, NULL, options, n, env->zone_name, calendar));
    const struct sc_option *schema = sc_option_find(options, n, "avroSchema");
    if (schema) SC_TRY(sc_avro_parse(a, schema->value, &s));
    else SC_TRY(sc_avro_of_type(a, e->args[0]->type, sc_option_is_on(options, n, "nullable"), &s));
    SC_TRY(sc_avro_rebasing_writer(a, s, e->args[0]->type, rebaser, &how));
    *ret = how;
    return NULL;
}

static struct sc_error *avro_of(struct sc_call *c, uint32_t row, struct sc_buf *b) {
    struct sc_error *e = sc_avro_write(c->state, b, &c->args[0], row);
    return e ? sc_error_at(e, c->e->at) : NULL;
}
SC_TEXTS(k_to_avro, avro_of)

static const struct sc_kernel sc_kernels_avro_table[] = {
    {SC_F_FROM_AVRO, SC_K_RAISES, {SC_M(BINARY), SC_M_STR, SC_M(MAP)}, SC_M_ANY, k_from_avro, NULL, prepare_read},
    {SC_F_TO_AVRO, SC_K_RAISES, {SC_M_ANY, SC_M(MAP)}, SC_M(BINARY), k_to_avro, NULL, prepare_write},
};
SC_KERNELS(sc_kernels_avro);
