/* Under a trial the database is only read, and a table's new rows are files (../diverted/diverted.h). */
#include <xxhash.h>

#include "jdbc.h"
#include "roles/driver/tables/diverted/diverted.h"

/* Without quotes and case, so that the spellings of one table agree. .p NULL: out of memory. */
static struct sc_str plain_name(struct sc_arena *a, const char *sql) {
    char *name = sc_arena_strdup(a, sql), *to = name;
    for (const char *p = name; p && *p; p++)
        if (!strchr("\"`[]", *p))
            *to++ = (char)sc_lower(*p);
    return name ? sc_str_trim((struct sc_str){name, (size_t)(to - name)}) : (struct sc_str){0};
}

/* Where the URL is not parsed, what is shown of it need not name the database. */
static struct sc_str database_of(struct sc_arena *a, const struct sc_jdbc_options *o) {
    const struct sc_db_address *at = &o->address;
    const char *opaque = at->backend->has_opaque_url
                             ? sc_arena_printf(a, "%" PRIx64, (uint64_t)XXH3_64bits(at->rest, strlen(at->rest)))
                             : NULL;
    return sc_str_c(opaque ? opaque : at->shown);
}

struct sc_error *sc_jdbc_find_diverted(struct sc_run *x, const struct sc_jdbc_options *o, struct sc_diverted *ret) {
    const struct sc_str name = plain_name(x->a, o->table);
    SC_TRY_ALLOC(name.p);
    return sc_diverted_find(x, SC_STR(SC_JDBC_FORMAT), database_of(x->a, o), name, ret);
}

static bool is_word_byte(char c) {
    return c == '_' || (c >= 'a' && c <= 'z') || (c >= '0' && c <= '9') || (unsigned char)c >= 0x80;
}

/* With or without its schema. */
static bool mentions(struct sc_str sql, struct sc_str table) {
    const char *dot = memrchr(table.p, '.', table.n);
    const struct sc_str name = sc_str_sub(table, dot ? (size_t)(dot - table.p) + 1 : 0, table.n);
    for (size_t at = 0; name.n && at + name.n <= sql.n; at++)
        if (!memcmp(sql.p + at, name.p, name.n) && (!at || !is_word_byte(sql.p[at - 1])) &&
            (at + name.n == sql.n || !is_word_byte(sql.p[at + name.n])))
            return true;
    return false;
}

struct sc_error *sc_jdbc_open_diverted(struct sc_run *x, const struct sc_jdbc_options *o,
                                       const struct sc_relation **ret) {
    struct sc_diverted own;
    struct sc_map changed;
    *ret = NULL;
    SC_TRY(sc_jdbc_find_diverted(x, o, &own));
    if (own.state == SC_DIVERTED_ALL && !o->predicates.n && !o->custom_schema)
        return sc_diverted_open(x, &own, ret);
    SC_TRY(sc_diverted_names(x, SC_STR(SC_JDBC_FORMAT), database_of(x->a, o), &changed));
    const char *whole =
        changed.n ? sc_arena_printf(x->a, "%s %s", o->prepare_query ? o->prepare_query : "", o->table) : "";
    SC_TRY_ALLOC(whole);
    const struct sc_str sql = plain_name(x->a, whole);
    SC_TRY_ALLOC(sql.p);
    for (uint32_t i = 0; i < changed.n; i++)
        if (mentions(sql, changed.entries[i].key))
            return SC_ERR(TRIAL_REFUSED, {"action", SC_F("read %.100s from the database, which lacks the rows that the "
                                                         "trial has written to it",
                                                         changed.entries[i].key.p)});
    return NULL;
}
