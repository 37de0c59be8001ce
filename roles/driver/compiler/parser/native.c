/* Statements that Hive has and Spark knows by their first words only. */
#include "parser.h"

static struct sc_error *refuse(const struct sc_parser *p, const char *const *v, size_t n) {
    for (size_t i = 0; i < n; i++)
        if (sc_p_words(p, v[i])) return sc_error_at(SC_ERR(INVALID_STATEMENT, {"operation", v[i]}), sc_p_place(p, p->at));
    return NULL;
}

struct sc_error *sc_p_native(const struct sc_parser *p) {
    static const char *const v[] = {
        "CREATE ROLE", "DROP ROLE", "SET ROLE", "GRANT", "REVOKE", "SHOW GRANT", "SHOW ROLE GRANT", "SHOW PRINCIPALS", "SHOW ROLES",
        "SHOW CURRENT ROLES", "SHOW COMPACTIONS", "SHOW TRANSACTIONS", "SHOW INDEXES", "SHOW LOCKS", "EXPORT TABLE", "IMPORT TABLE",
        "LOCK TABLE", "LOCK DATABASE", "UNLOCK TABLE", "UNLOCK DATABASE", "CREATE TEMPORARY MACRO", "DROP TEMPORARY MACRO", "ALTER INDEX",
        "START TRANSACTION", "COMMIT", "ROLLBACK", "DFS",
    };
    return refuse(p, v, SC_COUNTOF(v));
}

struct sc_error *sc_p_native_alter(const struct sc_parser *p, bool of_partition) {
    static const char *const v[] = {
        "REPLACE COLUMNS", /* of a partition */
        "NOT CLUSTERED", "CLUSTERED BY", "NOT SORTED", "SKEWED BY", "NOT SKEWED", "NOT STORED AS DIRECTORIES", "SET SKEWED LOCATION", "EXCHANGE PARTITION",
        "ARCHIVE PARTITION", "UNARCHIVE PARTITION", "TOUCH", "COMPACT", "CONCATENATE", "SET FILEFORMAT",
    };
    return refuse(p, v + !of_partition, SC_COUNTOF(v) - !of_partition);
}
