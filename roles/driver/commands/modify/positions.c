/* Executors turn the change set into bitmaps, so the driver gets about one bit for each row of the affected files. */
#include "modify.h"

#define BUCKET_ROWS 32768 /* of bitmap_construct_agg */
#define BUCKET_WORDS (BUCKET_ROWS / 64)

enum { FILE_NUMBER, BUCKET, BITMAP, DISTINCT_ROWS, FIRST_COUNT }; /* columns; a count for each action follows */

struct collector {
    struct sc_modify *m;
    uint32_t file;
    struct sc_buf bits; /* of that file; empty: it has no removed row yet */
};

static int64_t number_at(const struct sc_batch *b, uint32_t column, uint32_t row) {
    return ((const int64_t *)sc_vec_values(&b->cols[column]))[sc_vec_index(&b->cols[column], row)];
}

static struct sc_error *end_file(struct collector *c) {
    const size_t n_words = c->bits.n / sizeof(uint64_t);
    c->bits.n = 0;
    return n_words ? c->m->operations->remove_rows(c->m->change, c->file, (const void *)c->bits.p, n_words) : NULL;
}

static struct sc_error *take_bucket(void *arg, const struct sc_batch *b, uint32_t row) {
    static const uint64_t untouched[BUCKET_WORDS];
    struct collector *c = arg;
    int64_t n_rows = 0;
    for (uint32_t action = 0; action < SC_ROW_ACTIONS; action++) {
        n_rows += number_at(b, FIRST_COUNT + action, row);
        c->m->change->counts[action] += (uint64_t)number_at(b, FIRST_COUNT + action, row);
    }
    if (sc_vec_is_null(&b->cols[FILE_NUMBER], row))
        return NULL;
    if (n_rows > number_at(b, DISTINCT_ROWS, row))
        return SC_ERR(MODIFY_SEVERAL_MATCHES, {"path", c->m->name});
    if (n_rows == number_at(b, FIRST_COUNT + SC_ROW_KEEP, row))
        return NULL;
    if (c->file != number_at(b, FILE_NUMBER, row))
        SC_TRY(end_file(c));
    c->file = (uint32_t)number_at(b, FILE_NUMBER, row);
    for (size_t i = c->bits.n / sizeof untouched; i < (size_t)number_at(b, BUCKET, row); i++)
        sc_put_bytes(&c->bits, untouched, sizeof untouched);
    const struct sc_strv *bitmaps = sc_vec_values(&b->cols[BITMAP]);
    const struct sc_str bitmap = sc_strv_str(&bitmaps[sc_vec_index(&b->cols[BITMAP], row)]);
    sc_put_bytes(&c->bits, bitmap.p, bitmap.n);
    return c->bits.failed ? sc_error_no_memory() : NULL;
}

static sc_sql file_number(struct sc_arena *a) {
    return sc_sql_cast(a, sc_sql_column(a, SC_ROW_FILE), sc_type_of(SC_T_LONG));
}

static struct sc_error *list_items(struct sc_arena *a, struct sc_sql_list *items) {
    const sc_sql position = sc_sql_column(a, SC_ROW_POSITION), action = sc_sql_column(a, SC_ROW_ACTION);
    const sc_sql bit = SC_SQL_CALL(a, "&", position, sc_sql_int(a, BUCKET_ROWS - 1));
    const sc_sql goes = SC_SQL_CALL(a, "!=", action, sc_sql_int(a, SC_ROW_KEEP));
    SC_TRY(sc_sql_add(a, items, file_number(a)));
    SC_TRY(sc_sql_add(a, items, SC_SQL_CALL(a, "div", position, sc_sql_int(a, BUCKET_ROWS))));
    SC_TRY(sc_sql_add(a, items, SC_SQL_CALL(a, "bitmap_construct_agg", SC_SQL(a, CASE, SC_STR(""), goes, bit))));
    SC_TRY(sc_sql_add(a, items, SC_SQL_CALL(a, "bitmap_count", SC_SQL_CALL(a, "bitmap_construct_agg", bit))));
    for (uint32_t i = 0; i < SC_ROW_ACTIONS; i++)
        SC_TRY(sc_sql_add(a, items, SC_SQL_CALL(a, "count_if", SC_SQL_CALL(a, "=", action, sc_sql_int(a, i)))));
    return NULL;
}

struct sc_error *sc_modify_remove_rows(struct sc_modify *m) {
    const struct sc_ast_rel from = {SC_R_RELATION, .relation = m->change->rows};
    struct sc_sql_list items = {0};
    struct collector c = {m};
    const struct sc_logical *plan;
    SC_TRY(list_items(m->a, &items));
    const struct sc_ast_group groups[] = {{SC_G_EXPR, items.v[FILE_NUMBER]}, {SC_G_EXPR, items.v[BUCKET]}};
    const struct sc_ast_sort order[] = {{groups[0].expr}, {groups[1].expr}};
    SC_TRY(sc_select_query(
        m->x, from,
        (struct sc_ast_select){
            .n_items = (uint32_t)items.n, .items = items.v, .has_group = true, .n_groups = 2, .groups = groups},
        (struct sc_ast_query){.n_order = 2, .order = order}, &plan));
    struct sc_error *e = sc_select_each(m->x, plan, take_bucket, &c);
    if (!e)
        e = end_file(&c);
    sc_buf_free(&c.bits);
    return e;
}

static struct sc_error *take_file(void *arg, const struct sc_batch *b, uint32_t row) {
    const struct sc_modify *m = arg;
    m->change->counts[SC_ROW_DELETE] += (uint64_t)number_at(b, 1, row);
    return m->operations->remove_rows(m->change, (uint32_t)number_at(b, 0, row), NULL, 0);
}

/* No file is opened whose row count the format knows. */
struct sc_error *sc_modify_remove_files(struct sc_modify *m, const struct sc_logical *rows) {
    const sc_sql items[] = {file_number(m->a), SC_SQL_CALL(m->a, "count", sc_sql_int(m->a, 1))};
    const struct sc_ast_group group = {SC_G_EXPR, items[0]};
    if (!items[0] || !items[1])
        return sc_error_no_memory();
    SC_TRY(sc_select_from(
        m->x, (struct sc_ast_rel){SC_R_PLAN, .plan = rows},
        (struct sc_ast_select){.n_items = 2, .items = items, .has_group = true, .n_groups = 1, .groups = &group},
        &rows));
    return sc_select_each(m->x, rows, take_file, m);
}
