/* All bins are rewritten by one query. Each file is read with its bin as constants, as if those were partition columns,
 * and a shuffle takes each row to the task of its new file. */
#include "optimize.h"
#include "roles/driver/compiler/optimizer/optimizer.h"
#include "roles/driver/tables/delta/write/replace.h"
#include "roles/driver/tables/delta/write/rows.h"

#define RANK_BITS_MAX 16u

/* Columns of the query that are not written. The first two are the constants. */
enum helper { FIRST_OUTPUT, N_OUTPUTS, PLACE, OUTPUT, FIRST_RANK };
#define CONSTANTS 2u

struct rewrite {
    const struct sc_delta_optimization *o;
    struct sc_delta_transaction *t;
    struct sc_str names[FIRST_RANK + SC_DELTA_Z_BITS];
    uint64_t n_outputs;
    const struct sc_logical *plan;
};

static sc_sql column(const struct rewrite *r, size_t helper) {
    return sc_sql_column(r->t->a, r->names[helper]);
}

static sc_sql number(struct sc_arena *a, uint64_t value) {
    return sc_sql_literal(a, SC_T_INT, (struct sc_value){.i = (int64_t)value});
}

/* ---- the scan ---- */

static struct sc_error *label_files(struct rewrite *r, const struct sc_delta_bin *bin, struct sc_data_files *to) {
    struct sc_arena *a = r->t->a;
    const char *values[CONSTANTS] = {sc_arena_printf(a, "%" PRIu64, r->n_outputs),
                                     sc_arena_printf(a, "%" PRIu32, bin->n_outputs)};
    if ((r->n_outputs += bin->n_outputs) > SC_REPARTITION_MAX)
        return SC_DELTA_ERR(
            r->t, NOT_ALLOWED,
            SC_F("writing more than %" PRIu32 " files at once; select fewer partitions", SC_REPARTITION_MAX));
    for (size_t i = 0; i < bin->files.n; i++) {
        const struct sc_data_file *file = bin->files.v[i];
        struct sc_data_file *copy = SC_NEW(a, struct sc_data_file);
        struct sc_option *constants = SC_NEW_N(a, struct sc_option, (size_t)file->n_constants + CONSTANTS);
        if (!copy || !constants || !values[0] || !values[1] || !sc_vec_push(a, to, copy))
            return sc_error_no_memory();
        *copy = *file;
        copy->constants = constants;
        for (uint32_t k = 0; k < file->n_constants; k++)
            constants[k] = file->constants[k];
        for (uint32_t k = 0; k < CONSTANTS; k++)
            constants[copy->n_constants++] = (struct sc_option){r->names[k], sc_str_c(values[k])};
    }
    return NULL;
}

static struct sc_error *open_bins(struct rewrite *r, struct sc_ast_rel *ret) {
    const struct sc_delta_metadata *own = &r->t->metadata;
    struct sc_delta_transaction wider = *r->t;
    struct sc_delta_metadata *m = &wider.metadata;
    struct sc_data_files files = {0};
    for (size_t i = 0; i < r->o->bins.n; i++)
        SC_TRY(label_files(r, &r->o->bins.v[i], &files));
    SC_TRY_ALLOC(m->schema.fields = SC_NEW_N(r->t->a, struct sc_field, (size_t)own->schema.n + CONSTANTS));
    SC_TRY_ALLOC(m->partition = SC_NEW_N(r->t->a, uint32_t, (size_t)own->n_partition + CONSTANTS));
    for (uint32_t i = 0; i < own->schema.n; i++)
        m->schema.fields[i] = own->schema.fields[i];
    for (uint32_t i = 0; i < own->n_partition; i++)
        m->partition[i] = own->partition[i];
    for (uint32_t i = 0; i < CONSTANTS; i++) {
        m->partition[m->n_partition++] = m->schema.n;
        m->schema.fields[m->schema.n++] = (struct sc_field){r->names[i], sc_type_of(SC_T_INT), true};
    }
    return sc_delta_rows_of(&wider, files, ret);
}

/* `written` gets the columns of the new files. */
static struct sc_error *scan(struct rewrite *r, struct sc_sql_list *written) {
    struct sc_arena *a = r->t->a;
    struct sc_sql_list hidden;
    struct sc_ast_rel from;
    SC_TRY(sc_delta_row_tracking_columns(r->t, &hidden));
    for (size_t i = 0; i < CONSTANTS; i++)
        SC_TRY(sc_sql_add(a, &hidden, column(r, i)));
    SC_TRY(open_bins(r, &from));
    SC_TRY(sc_delta_select_stored(r->t, from, sc_sql_true(a), hidden, &r->plan));
    for (uint32_t i = 0; i + CONSTANTS < r->plan->n_out; i++)
        SC_TRY(sc_sql_add(a, written, sc_sql_column(a, r->plan->out[i].name)));
    return NULL;
}

/* ---- the order ---- */

static struct sc_error *add_column(struct rewrite *r, size_t helper, sc_sql value) {
    struct sc_arena *a = r->t->a;
    struct sc_sql_list items = {0};
    SC_TRY(sc_sql_add(a, &items, sc_sql_node(a, SC_A_STAR, SC_STR(""), NULL, 0)));
    SC_TRY(sc_sql_add(a, &items, SC_SQL(a, ALIAS, r->names[helper], value)));
    return sc_select(r->t->x, items, &r->plan);
}

/* call OVER (PARTITION BY bin ORDER BY key), and with `end` from the bin's first row to that one. */
static sc_sql over_bin(const struct rewrite *r, sc_sql call, sc_sql key, const struct sc_ast_bound *end) {
    struct windowed {
        struct sc_ast_expr call;
        struct sc_ast_more more;
        struct sc_ast_window window;
        struct sc_ast_sort order;
        sc_sql bin;
    } *w = SC_NEW(r->t->a, struct windowed);
    if (!w || !call || !key || !(w->bin = column(r, FIRST_OUTPUT)))
        return NULL;
    w->order.expr = key;
    w->window = (struct sc_ast_window){.n_partition = 1, .partition = &w->bin, .n_order = 1, .order = &w->order};
    if (end) {
        w->window.frame = SC_FRAME_ROWS;
        w->window.end = *end;
    }
    w->more.over = &w->window;
    w->call = *call;
    w->call.more = &w->more;
    return &w->call;
}

/* Ranks spread a column of any type and skew evenly over the bits. Equal values get the middle of their range. */
static sc_sql rank_of(const struct rewrite *r, sc_sql value, size_t bits) {
    struct sc_arena *a = r->t->a;
    const sc_sql low = over_bin(r, sc_sql_node(a, SC_A_CALL, SC_STR("percent_rank"), NULL, 0), value, NULL);
    const sc_sql high = over_bin(r, sc_sql_node(a, SC_A_CALL, SC_STR("cume_dist"), NULL, 0), value, NULL);
    const sc_sql sum = SC_SQL_CALL(a, "+", low, high), scaled = SC_SQL_CALL(a, "*", sum, number(a, (1u << bits) / 2));
    return SC_SQL_CALL(a, "least", sc_sql_cast(a, scaled, sc_type_of(SC_T_LONG)), number(a, (1u << bits) - 1));
}

/* A row's place on the Z curve has the bits of its ranks in turn. */
static struct sc_error *add_place(struct rewrite *r) {
    struct sc_arena *a = r->t->a;
    const struct sc_delta_columns order = r->o->order;
    if (order.n == 1)
        return add_column(r, PLACE, sc_delta_value_of(a, order.v[0]));
    const size_t bits = SC_MIN(SC_DELTA_Z_BITS / order.n, (size_t)RANK_BITS_MAX);
    sc_sql place = number(a, 0);
    for (size_t i = 0; i < order.n; i++) {
        SC_TRY(add_column(r, FIRST_RANK + i, rank_of(r, sc_delta_value_of(a, order.v[i]), bits)));
        for (size_t bit = 0; bit < bits; bit++) {
            const sc_sql masked = SC_SQL_CALL(a, "&", column(r, FIRST_RANK + i), number(a, 1u << bit));
            const sc_sql moved = SC_SQL_CALL(a, "shiftleft", masked, number(a, (bit + 1) * (order.n - 1) - i));
            place = SC_SQL_CALL(a, "|", place, moved);
        }
    }
    return add_column(r, PLACE, place);
}

/* Cuts each bin into equal runs. The rows of one place stay together, so a repeated task cuts as the first attempt did.
 */
static sc_sql output_of_row(const struct rewrite *r) {
    struct sc_arena *a = r->t->a;
    const sc_sql count = SC_SQL_CALL(a, "count", number(a, 1)), place = column(r, PLACE);
    const sc_sql total = over_bin(r, count, place, &(struct sc_ast_bound){SC_BOUND_UNBOUNDED_FOLLOWING});
    const sc_sql index = SC_SQL_CALL(a, "-", over_bin(r, count, place, NULL), number(a, 1));
    const sc_sql scaled = SC_SQL_CALL(a, "*", index, column(r, N_OUTPUTS));
    const sc_sql run = sc_sql_cast(a, SC_SQL_CALL(a, "div", scaled, total), sc_type_of(SC_T_INT));
    return SC_SQL_CALL(a, "+", column(r, FIRST_OUTPUT), run);
}

static struct sc_error *distribute(struct rewrite *r) {
    SC_TRY(add_column(r, OUTPUT, r->n_outputs > r->o->bins.n ? output_of_row(r) : column(r, FIRST_OUTPUT)));
    const struct sc_ast_sort key = {column(r, OUTPUT)};
    const struct sc_ast_repartition by_output = {SC_PARTITIONING_BY_ID, (uint32_t)r->n_outputs, 1, &key};
    SC_TRY_ALLOC(key.expr);
    return sc_select_from(r->t->x, (struct sc_ast_rel){SC_R_PLAN, .plan = r->plan},
                          (struct sc_ast_select){.repartition = &by_output}, &r->plan);
}

/* So that readers can skip row groups too. */
static struct sc_error *sort_outputs(struct rewrite *r) {
    struct sc_run *x = r->t->x;
    const struct sc_ast_sort key = {column(r, PLACE)};
    const struct sc_ast_rel rows = {SC_R_PLAN, .plan = r->plan};
    const struct sc_ast_query sorted = {
        .depth = 2, .body = &rows, .sort_scope = SC_SORT_PARTITION, .n_order = 1, .order = &key};
    struct sc_opt ids;
    SC_TRY_ALLOC(key.expr);
    SC_TRY(sc_opt_init(&ids, x->a, &x->env, r->plan));
    x->env.used_ids = ids.next_id;
    struct sc_error *e = sc_run_analyze(x, &sorted, &r->plan);
    x->env.used_ids = 0;
    return e;
}

struct sc_error *sc_delta_rewrite_bins(const struct sc_delta_optimization *o) {
    struct sc_delta_transaction *t = o->t;
    struct rewrite r = {o, t};
    struct sc_sql_list written = {0};
    for (size_t i = 0; i < FIRST_RANK + o->order.n; i++)
        SC_TRY_ALLOC((r.names[i] = sc_str_c(sc_arena_printf(t->a, "%s-%zu", t->id.text, i))).p);
    SC_TRY(scan(&r, &written));
    if (o->order.n)
        SC_TRY(add_place(&r));
    SC_TRY(distribute(&r));
    if (o->order.n)
        SC_TRY(sort_outputs(&r));
    SC_TRY(sc_select(t->x, written, &r.plan));
    return sc_delta_write_files(t, r.plan, (struct sc_delta_output){t->table.options.v, (uint32_t)t->table.options.n});
}
