#include "texts.h"

#include "base/vec.h"

static struct sc_error *prepare(struct sc_arena *a, const char *sql, const struct sc_str *values,
                                struct sc_db_query *ret) {
    SC_VEC(struct sc_db_parameter) parameters = {0};
    char *text = sc_arena_alloc(a, strlen(sql) + 1);
    size_t n = 0;
    SC_TRY_ALLOC(text);
    for (; *sql; sql++) {
        if (*sql != '?') {
            text[n++] = *sql;
            continue;
        }
        const struct sc_str value = values[parameters.n];
        if (value.n && memchr(value.p, 0, value.n))
            return SC_ERR(INVALID_ARGUMENT, {"what", "Cannot send a name or a property to a database"},
                          {"reason", "it has a NUL character"});
        const struct sc_db_parameter p = {n, {SC_DB_STRING}, {.s = value.p ? value : SC_STR("")}};
        SC_TRY_ALLOC(sc_vec_push(a, &parameters, p));
    }
    text[n] = 0;
    *ret = (struct sc_db_query){{text, n}, parameters.v, (uint32_t)parameters.n};
    return NULL;
}

struct sc_error *sc_db_select_texts(struct sc_db *db, struct sc_arena *a, const char *sql, const struct sc_str *values,
                                    uint32_t n_columns, struct sc_db_texts *ret) {
    static const struct sc_db_type types[SC_DB_TEXT_COLUMNS_MAX] = {
        {SC_DB_STRING}, {SC_DB_STRING}, {SC_DB_STRING}, {SC_DB_STRING}};
    struct sc_db_value row[SC_DB_TEXT_COLUMNS_MAX];
    struct sc_db_query *q = SC_NEW(a, struct sc_db_query); /* after an error, the connection still refers to it */
    *ret = (struct sc_db_texts){0};
    SC_TRY_ALLOC(q);
    SC_TRY(prepare(a, sql, values, q));
    q->types = types;
    q->n_types = n_columns;
    SC_TRY(db->backend->query(db, q));
    for (;;) {
        bool has_row;
        SC_TRY(db->backend->fetch(db, row, &has_row));
        if (!has_row)
            return NULL;
        for (uint32_t c = 0; c < n_columns; c++) {
            const struct sc_str text = row[c].is_null ? (struct sc_str){0} : sc_arena_str(a, row[c].s);
            if ((!row[c].is_null && !text.p) || !sc_vec_push(a, ret, text))
                return sc_error_no_memory();
        }
    }
}

struct sc_error *sc_db_update_texts(struct sc_db *db, struct sc_arena *a, const char *sql,
                                    const struct sc_str *values) {
    struct sc_db_query q;
    SC_TRY(prepare(a, sql, values, &q));
    return db->backend->update(db, &q);
}
