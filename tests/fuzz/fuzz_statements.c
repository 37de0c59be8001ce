/* Bytes choose statements of any shape: joins, subqueries that see the query around them, groups, windows, set operations, CTEs, pivots,
 * pipes, views and inserted tables, each nested in the others, under settings that change how they run. They run in the whole engine,
 * and whatever comes of them is no INTERNAL_ERROR, no failed task and no crash. FUZZ_SHOW=1 prints them.
 *
 * Every relation has the same six columns, named after their types: i INT, s STRING, d DECIMAL, t DATE, b BOOLEAN, a ARRAY<INT>. So
 * nearly all of the statements are valid, and what is chosen is their shape. */
#include <ctype.h>
#include <stdio.h>

#include "tests/support/fuzz_engine.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static const char setup[] =
    "CREATE OR REPLACE TEMPORARY VIEW r AS SELECT i, s, CAST(d AS DECIMAL(12,2)) d, t, b, a FROM VALUES "
    "(1, 'a', 1.5, DATE'2024-02-29', true, array(1, 2)), (2, 'b', -0.5, DATE'1999-12-31', false, array()), (2, NULL, 0, NULL, NULL, array(NULL, 7)), "
    "(NULL, 'a', NULL, DATE'2024-02-29', true, NULL), (-7, '', 99999.99, DATE'0001-01-01', false, array(3)), (1, 'é', 1.5, DATE'2024-03-01', NULL, array(1, 2)) AS r(i, s, d, t, b, a)";

/* The relations whose columns an expression may name: q<first> … q<first + n - 1>, and those of the queries around. */
struct scope {
    const struct scope *outer;
    uint32_t first, n;
    char key; /* the rows are groups by this column of the first relation; 0: they are no groups */
};

struct gen {
    struct fuzz_text *g;
    uint32_t aliases, relations; /* handed out so far in this statement */
    uint32_t ctes;               /* c1 … are seen from here */
};

/* `$x` in a form is an expression of type x, `$X` a query with that one column. */
static const struct {
    char type;
    const char *forms[18];
} expressions[] = {
    {'i', {"1", "($i + $i)", "length($s)", "CASE WHEN $b THEN $i ELSE $i END", "coalesce($i, $i)", "$I", "($i % $i)", "year($t)", "size($a)", "$a[0]", "datediff($t, $t)",
           "int($d)", "NULL", "try_divide($i, $i)::INT", "aggregate($a, 0, (x, y) -> x + y)", "2147483647", "(- $i)", "hash($s, $t)"}},
    {'s', {"'a'", "concat($s, $s)", "upper($s)", "substr($s, $i, 2)", "string($t)", "$S", "string($d)", "CASE $i WHEN 1 THEN $s END", "NULL", "lpad($s, 3, 'x')",
           "array_join($a, ',')", "nullif($s, $s)", "string($b)", "$s COLLATE UTF8_LCASE", "replace($s, 'a', $s)"}},
    {'d', {"1.25", "($d * $d)", "($d + $i)", "round($d, 1)", "$D", "($d / $i)", "greatest($d, $d)", "NULL", "abs($d)", "try_cast($s AS DECIMAL(12,2))", "if($b, $d, $d)"}},
    {'t', {"DATE'2024-02-29'", "date_add($t, $i)", "$T", "least($t, $t)", "($t - INTERVAL '1' MONTH)", "trunc($t, 'MM')", "NULL", "last_day($t)", "try_cast($s AS DATE)"}},
    {'b', {"true", "$i < $i", "$s = $s", "($b AND $b)", "($b OR $b)", "NOT $b", "$i IN $I", "$i IN (1, $i, NULL)", "EXISTS $Q", "$s LIKE '%a%'", "$t IS NULL", "$d BETWEEN $d AND $d",
           "$i <=> $i", "array_contains($a, $i)", "$t >= $t", "($i, $s) IN $P", "$i NOT IN $I", "$s IN $S"}},
    {'a', {"array(1, 2)", "array($i, $i)", "transform($a, x -> x + $i)", "sort_array($a)", "filter($a, x -> $b)", "NULL", "array_union($a, $a)", "sequence(1, 3)", "$A", "slice($a, 1, 2)"}},
};

/* The same types, made of all rows of a group. */
static const struct {
    char type;
    const char *forms[8];
} aggregates[] = {
    {'i', {"int(count(*))", "max($i)", "int(sum($i))", "int(count(DISTINCT $s))", "int(count($i) FILTER (WHERE $b))", "mode($i)", "int(count(DISTINCT $i, $t))", "first($i)"}},
    {'s', {"max($s)", "min_by($s, $i)", "listagg($s, ',')", "max($s) FILTER (WHERE $b)", "any_value($s)"}},
    {'d', {"sum($d)", "avg($d)", "sum(DISTINCT $d)", "min($d)", "percentile_cont(0.5) WITHIN GROUP (ORDER BY $i)", "stddev($d)", "median($d)"}},
    {'t', {"max($t)", "min($t) FILTER (WHERE $b)", "last($t, true)"}},
    {'b', {"bool_or($b)", "every($b)", "count(*) > 1", "max($i) IN $I"}},
    {'a', {"sort_array(collect_list($i))", "collect_set($i)", "max($a)", "array_agg(DISTINCT $i)"}},
};

static const struct {
    char type;
    const char *forms[8];
} windows[] = {
    {'i', {"row_number() $w", "rank() $w", "lag($i, 1, 0) $w", "int(sum($i) $w)", "ntile(3) $w", "first_value($i) $w", "int(count(*) $f)", "max($i) $f"}},
    {'s', {"lead($s) $w", "min($s) $f", "nth_value($s, 2) $f"}},
    {'d', {"avg($d) $f", "sum($d) $w", "percent_rank() $w", "cume_dist() $w"}},
    {'t', {"max($t) $f", "lag($t, 2) IGNORE NULLS $w"}},
    {'b', {"bool_and($b) $f", "rank() $w IN $I"}},
    {'a', {"collect_list($i) $f"}},
};

static void query(struct gen *m, const struct scope *outer, const char *columns, int depth);

#define CHOOSE(table, m, want)                                                                                            \
    size_t at = 0, n = 0;                                                                                                 \
    while (table[at].type != (want)) at++;                                                                                \
    while (n < SC_COUNTOF(table[at].forms) && table[at].forms[n]) n++;                                                    \
    const char *form = table[at].forms[fuzz_pick((m)->g, (uint32_t)n)]

static void number(struct gen *m, const char *before, uint32_t n) {
    char text[32];
    snprintf(text, sizeof text, "%s%u", before, n);
    fuzz_put(m->g, text);
}

static void expand(struct gen *m, const struct scope *s, const char *form, int depth);

static void column(struct gen *m, const struct scope *s, char type) {
    char name[3] = {'.', type};
    while (s && (!s->n || (s->outer && fuzz_pick(m->g, 8) == 1))) s = s->outer;
    if (!s) {
        expand(m, s, "CAST(NULL AS ", 0);
        fuzz_put(m->g, type == 'i' ? "INT)" : type == 's' ? "STRING)" : type == 'd' ? "DECIMAL(12,2))" : type == 't' ? "DATE)" : type == 'b' ? "BOOLEAN)" : "ARRAY<INT>)");
        return;
    }
    bool lone = s->key && s->key != type;
    if (lone) fuzz_put(m->g, "max(");
    number(m, "q", s->first + (s->key ? 0 : fuzz_pick(m->g, s->n)));
    fuzz_put(m->g, name);
    if (lone) fuzz_put(m->g, ")");
}

static void expression(struct gen *m, const struct scope *s, char type, int depth) {
    if (depth <= 0 || fuzz_pick(m->g, 3) == 0) {
        column(m, s, type);
        return;
    }
    if (s && s->key && fuzz_pick(m->g, 2)) {
        CHOOSE(aggregates, m, type);
        struct scope rows = *s;
        rows.key = 0;
        expand(m, &rows, form, SC_MIN(depth - 1, 1));
        return;
    }
    CHOOSE(expressions, m, type);
    expand(m, s, form, depth - 1);
}

static void window(struct gen *m, const struct scope *s, bool framed) {
    static const char *const frames[] = {"", " ROWS BETWEEN 1 PRECEDING AND 1 FOLLOWING", " RANGE BETWEEN UNBOUNDED PRECEDING AND CURRENT ROW", " ROWS BETWEEN CURRENT ROW AND UNBOUNDED FOLLOWING",
                                         " ROWS BETWEEN 3 PRECEDING AND 2 PRECEDING"};
    static const char *const orders[] = {"ORDER BY $i", "PARTITION BY $s ORDER BY $t, $i DESC", "PARTITION BY $b, $i ORDER BY $d NULLS LAST", "PARTITION BY $t ORDER BY $s"};
    fuzz_put(m->g, "OVER (");
    expand(m, s, orders[fuzz_pick(m->g, SC_COUNTOF(orders))], 1);
    if (framed) fuzz_put(m->g, frames[fuzz_pick(m->g, SC_COUNTOF(frames))]);
    fuzz_put(m->g, ")");
}

static void expand(struct gen *m, const struct scope *s, const char *form, int depth) {
    for (; *form; form++) {
        char one[2] = {*form};
        if (*form != '$') fuzz_put(m->g, one);
        else if (*++form == 'w' || *form == 'f') window(m, s, *form == 'f');
        else if (islower((unsigned char)*form)) expression(m, s, *form, depth);
        else {
            char columns[3] = {(char)tolower((unsigned char)*form)};
            fuzz_put(m->g, "(");
            query(m, s, *form == 'Q' ? "isdtba" : *form == 'P' ? "is" : columns, depth - 1);
            fuzz_put(m->g, ")");
        }
    }
}

static void relation(struct gen *m, const struct scope *outer, int depth) {
    static const char *const tables[] = {
        "r", "v", "w", "r TABLESAMPLE (50 PERCENT) REPEATABLE (3)", "(SELECT int(id) i, 'x' s, 1.5 d, DATE'2024-01-01' t, true b, array(1) a FROM range(3))",
        "(SELECT i, s, d, t, b, array(x) a FROM r LATERAL VIEW OUTER explode(a) AS x)", "(SELECT i, s, d, t, b, a FROM r |> WHERE i > 0 |> ORDER BY i |> LIMIT 3)",
        "(SELECT int(a1) i, s, 1.5 d, t, true b, array(1) a FROM (SELECT s, t, b, d FROM r) PIVOT (count(d) FOR b IN (true a1, false a2)))",
        "(SELECT int(x) i, n s, 1.5 d, t, b, a FROM (SELECT i, int(d) e, t, b, a FROM r) UNPIVOT INCLUDE NULLS (x FOR n IN (i, e)))"};
    if (m->ctes && fuzz_pick(m->g, 2)) {
        number(m, "c", 1 + fuzz_pick(m->g, m->ctes));
        return;
    }
    if (depth <= 0 || m->relations > 6 || fuzz_pick(m->g, 3)) {
        fuzz_put(m->g, tables[fuzz_pick(m->g, SC_COUNTOF(tables))]);
        return;
    }
    fuzz_put(m->g, "(");
    query(m, outer, "isdtba", depth - 1);
    fuzz_put(m->g, ")");
}

static void match_condition(struct gen *m, uint32_t a, uint32_t b) {
    static const char *const orders[] = {"<", "<=", ">", ">="};
    char text[64], type = "isdtba"[fuzz_pick(m->g, 6)];
    snprintf(text, sizeof text, " MATCH_CONDITION (q%u.%c %s q%u.%c)", a, type, orders[fuzz_pick(m->g, 4)], b, type);
    fuzz_put(m->g, text);
}

/* Relations of the scope, joined; an ON sees those before it. */
static void from(struct gen *m, const struct scope *s, int depth) {
    static const char *const joins[] = {" JOIN ", " LEFT JOIN ", " RIGHT JOIN ", " FULL JOIN ", " CROSS JOIN ", ", LATERAL ", " LEFT JOIN LATERAL ", " ASOF JOIN ", " LEFT ASOF JOIN "};
    static const char *const conditions[] = {"q%u.i = q%u.i", "q%u.s = q%u.s AND q%u.i < q%u.i", "q%u.t <= q%u.t", "q%u.i <=> q%u.i"};
    struct scope seen = {s->outer, s->first, 0, 0};
    fuzz_put(m->g, " FROM ");
    for (uint32_t k = 0; k < s->n; k++) {
        uint32_t kind = k ? fuzz_pick(m->g, SC_COUNTOF(joins)) : 0;
        if (k) fuzz_put(m->g, joins[kind]);
        if (kind == 5 || kind == 6) {
            fuzz_put(m->g, "(");
            query(m, &seen, "isdtba", depth - 1);
            fuzz_put(m->g, ")");
        } else relation(m, s->outer, depth);
        number(m, " q", s->first + k);
        seen.n = k + 1;
        if (!k || kind == 4 || kind == 5) continue;
        char text[128];
        uint32_t a = s->first + fuzz_pick(m->g, k), b = s->first + k, c = fuzz_pick(m->g, SC_COUNTOF(conditions) + 1);
        if (kind > 6) match_condition(m, a, b);
        fuzz_put(m->g, " ON ");
        if (c == SC_COUNTOF(conditions)) expression(m, &seen, 'b', 1);
        else {
            const char *form = conditions[c];
            for (size_t i = 0, side = 0; *form; form++) {
                if (*form == '%') i += (size_t)snprintf(text + i, sizeof text - i, "%u", side++ % 2 ? b : a), form++;
                else text[i++] = *form;
                text[i] = 0;
            }
            fuzz_put(m->g, text);
        }
    }
}

static void select_list(struct gen *m, const struct scope *s, const char *columns, int depth) {
    for (const char *c = columns; *c; c++) {
        char name[5] = {' ', *c, c[1] ? ',' : 0, ' '};
        if (depth > 0 && fuzz_pick(m->g, 6) == 1) {
            CHOOSE(windows, m, *c);
            expand(m, s, form, SC_MIN(depth - 1, 1));
        } else expression(m, s, *c, depth);
        fuzz_put(m->g, name);
    }
}

static void select_from(struct gen *m, const struct scope *outer, const char *columns, int depth) {
    static const char *const sets[] = {" GROUP BY $g", " GROUP BY ROLLUP($g)", " GROUP BY CUBE($g)", " GROUP BY GROUPING SETS (($g), ())"};
    uint32_t n = 1 + (m->relations < 6 ? fuzz_pick(m->g, 3) : 0);
    struct scope s = {outer, m->aliases, n, fuzz_pick(m->g, 3) == 1 ? "isdtb"[fuzz_pick(m->g, 5)] : 0};
    m->aliases += n;
    m->relations += n;
    fuzz_put(m->g, fuzz_pick(m->g, 8) == 1 ? "SELECT DISTINCT " : "SELECT ");
    select_list(m, &s, columns, depth);
    from(m, &s, depth);
    if (fuzz_pick(m->g, 2)) {
        struct scope rows = {outer, s.first, s.n, 0};
        fuzz_put(m->g, " WHERE ");
        expression(m, &rows, 'b', depth);
    }
    if (!s.key) return;
    for (const char *f = sets[fuzz_pick(m->g, SC_COUNTOF(sets))]; *f; f++) {
        char one[3] = {*f != '$' ? *f : '.', *f != '$' ? 0 : s.key};
        if (*f == '$') number(m, "q", s.first), f++;
        fuzz_put(m->g, one);
    }
    if (fuzz_pick(m->g, 3) == 1) fuzz_put(m->g, " HAVING "), expression(m, &s, 'b', SC_MIN(depth, 1));
}

static void query(struct gen *m, const struct scope *outer, const char *columns, int depth) {
    static const char *const sets[] = {" UNION ALL ", " UNION ", " EXCEPT ", " INTERSECT ", " EXCEPT ALL ", " INTERSECT ALL "};
    uint32_t shape = fuzz_pick(m->g, 10), ctes = m->ctes;
    char order[24];
    if (shape == 1 && depth > 0 && ctes < 9) {
        number(m, "WITH c", ctes + 1);
        fuzz_put(m->g, " AS (");
        query(m, NULL, "isdtba", depth - 1);
        fuzz_put(m->g, ") ");
        m->ctes = ctes + 1;
    }
    select_from(m, outer, columns, depth);
    if (shape == 2 && depth > 0) fuzz_put(m->g, sets[fuzz_pick(m->g, SC_COUNTOF(sets))]), select_from(m, outer, columns, depth - 1);
    if (shape == 3 || shape == 4) {
        snprintf(order, sizeof order, " ORDER BY %c%s", columns[fuzz_pick(m->g, (uint32_t)strlen(columns))], fuzz_pick(m->g, 2) ? " DESC" : "");
        fuzz_put(m->g, order);
    }
    if (shape >= 4 && shape < 7) number(m, " LIMIT ", fuzz_pick(m->g, 5));
    if (shape == 6) number(m, " OFFSET ", fuzz_pick(m->g, 3));
    m->ctes = ctes;
}

/* *ret_changed: views and tables may not be what they were. */
static void statement(struct fuzz_text *g, bool *ret_changed) {
    static const char *const before[] = {"", "", "", "", "CREATE OR REPLACE TEMPORARY VIEW v AS ", "INSERT OVERWRITE w ", "INSERT INTO w ", "EXPLAIN EXTENDED ", "CACHE TABLE k AS "};
    struct gen m = {.g = g};
    uint32_t kind = fuzz_pick(g, SC_COUNTOF(before));
    *ret_changed |= kind >= 4;
    fuzz_put(g, before[kind]);
    query(&m, NULL, "isdtba", 3);
    if (g->sql.failed) return;
    fuzz_run(setup, (struct sc_str){(const char *)g->sql.p, g->sql.n});
    if (kind == 8) fuzz_run(setup, SC_STR("DROP VIEW IF EXISTS k"));
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size) {
    static const char *const settings[] = {"SET spark.sql.ansi.enabled=true", "SET spark.sql.ansi.enabled=false", "SET spark.sparkc.batchSize=1", "SET spark.sparkc.batchSize=2048",
                                           "SET spark.sql.autoBroadcastJoinThreshold=-1", "SET spark.sql.shuffle.partitions=3"};
    static const char *const again[] = {"CREATE OR REPLACE TEMPORARY VIEW v AS SELECT * FROM r", "CREATE TABLE IF NOT EXISTS w AS SELECT * FROM r", "INSERT OVERWRITE w SELECT * FROM r"};
    struct fuzz_text g = {.at = data, .end = data + size, .sql = {.limit = 1 << 16}};
    static bool changed = true; /* by the input before this one */
    for (size_t i = 0; i < SC_COUNTOF(again) && changed; i++) fuzz_run(setup, sc_str_c(again[i]));
    fuzz_run(setup, SC_STR("RESET"));
    changed = false;
    for (int i = 0; i < 3 && g.at < g.end; i++) {
        fuzz_run(setup, sc_str_c(settings[fuzz_pick(&g, SC_COUNTOF(settings))]));
        g.sql.n = 0;
        statement(&g, &changed);
    }
    sc_buf_free(&g.sql);
    return 0;
}
