/* Small statements whose parameters and results are all strings, as catalogs need them. Threading and errors are those
 * of database.h. `sql` is the program's own text, with a question mark for each of `values`. */
#ifndef SC_DATABASE_TEXTS_H
#define SC_DATABASE_TEXTS_H

#include "base/arena.h"
#include "database.h"

#define SC_DB_TEXT_COLUMNS_MAX 4

struct sc_db_texts { /* as SC_VEC: row after row, NUL-terminated; .p NULL is null */
    struct sc_str *v;
    size_t n, cap;
};

struct sc_error *sc_db_select_texts(struct sc_db *db, struct sc_arena *a, const char *sql, const struct sc_str *values,
                                    uint32_t n_columns, struct sc_db_texts *ret);
struct sc_error *sc_db_update_texts(struct sc_db *db, struct sc_arena *a, const char *sql, const struct sc_str *values);

#endif
