/* Motif finding: GraphFrames' patterns, such as (a)-[e]->(b); !(b)-[]->(a), as joins.
 *
 * The matches so far are a relation with the column cI for each element I that has been bound, and the ID kI if it is
 * a vertex. Users' names only appear in the final projection. */
#include <ctype.h>

#include "algorithms.h"

#define TERMS_MAX 64u
#define ELEMENTS_MAX 256u
#define ANONYMOUS UINT32_MAX

enum arrow { NO_EDGE, OUT, IN, UNDIRECTED, BIDIRECTIONAL };

struct term {
    struct sc_str left, edge, right; /* empty: anonymous */
    enum arrow arrow;
    bool is_negated;
    bool has_hops, has_range; /* [e*3], [e*1..3] */
    uint32_t least_hops, most_hops;
};

enum element_kind { VERTEX, EDGE, REMARK /* _pattern, _direction, _hop */ };

struct motif {
    struct sc_graph *g;
    struct sc_str text;
    size_t at; /* of the parser */
    struct term terms[TERMS_MAX];
    uint32_t n_terms, n_joins;
    struct element {
        struct sc_str name;
        enum element_kind kind;
        bool is_bound;
    } elements[ELEMENTS_MAX]; /* in the order of the result's columns */
    uint32_t n_elements;
    const struct sc_ast_rel *vertices, *edges, *both_ways, *matches;
    struct sc_buf sql;
};

static struct sc_error *invalid(const struct motif *m, const char *reason) {
    return sc_graph_invalid(m->g, "the motif '%.*s' %s", (int)SC_MIN(m->text.n, 200), m->text.p, reason);
}

static struct sc_error *too_long(const struct motif *m) {
    return invalid(m, SC_F("has more than %u terms or hops", TERMS_MAX));
}

/* ---- parsing ---- */

static bool accept(struct motif *m, const char *token) {
    const size_t n = strlen(token);
    while (m->at < m->text.n && isspace((unsigned char)m->text.p[m->at]))
        m->at++;
    if (m->text.n - m->at < n || memcmp(m->text.p + m->at, token, n) != 0)
        return false;
    m->at += n;
    return true;
}

static struct sc_str read_name(struct motif *m) {
    accept(m, "");
    const size_t start = m->at;
    while (m->at < m->text.n && (isalnum((unsigned char)m->text.p[m->at]) || m->text.p[m->at] == '_'))
        m->at++;
    return (struct sc_str){m->text.p + start, m->at - start};
}

static bool read_hops(struct motif *m, uint32_t *ret) {
    for (*ret = 0; m->at < m->text.n && isdigit((unsigned char)m->text.p[m->at]); m->at++)
        *ret = SC_MIN(*ret * 10 + (uint32_t)(m->text.p[m->at] - '0'), TERMS_MAX + 1);
    return *ret > 0;
}

static bool read_vertex(struct motif *m, struct sc_str *ret) {
    if (!accept(m, "("))
        return false;
    *ret = read_name(m);
    return accept(m, ")");
}

static bool read_term(struct motif *m, struct term *t) {
    t->is_negated = accept(m, "!");
    if (!read_vertex(m, &t->left))
        return false;
    const bool points_left = accept(m, "<-");
    if (!points_left && !accept(m, "-"))
        return !t->is_negated;
    if (!accept(m, "["))
        return false;
    t->edge = read_name(m);
    t->has_hops = accept(m, "*");
    if (t->has_hops && !read_hops(m, &t->least_hops))
        return false;
    t->most_hops = t->least_hops;
    t->has_range = t->has_hops && accept(m, "..");
    if (t->has_range && (!read_hops(m, &t->most_hops) || t->most_hops < t->least_hops))
        return false;
    if (!accept(m, "]") || !accept(m, "-"))
        return false;
    if (accept(m, ">"))
        t->arrow = points_left ? BIDIRECTIONAL : OUT;
    else
        t->arrow = points_left ? IN : UNDIRECTED;
    return read_vertex(m, &t->right);
}

static bool is_variable(const struct term *t) {
    return t->has_range || (t->has_hops && t->arrow == UNDIRECTED);
}

static struct sc_error *check_term(const struct motif *m, const struct term *t) {
    if (!t->left.n && !t->edge.n && !t->right.n)
        return invalid(m, "has a term without any name");
    if (t->is_negated && (t->edge.n || t->has_hops || t->arrow == BIDIRECTIONAL))
        return invalid(m, "negates an edge that has a name, a length or two directions");
    if (t->has_hops && t->arrow == BIDIRECTIONAL)
        return invalid(m, "gives a length to an edge with two directions");
    if (is_variable(t) && m->n_terms > 1)
        return invalid(m, "combines other terms with a path that is undirected or of variable length");
    return NULL;
}

static struct sc_error *parse(struct motif *m) {
    bool is_valid = true;
    accept(m, "");
    for (bool more = m->at < m->text.n; more; more = is_valid && accept(m, ";")) {
        if (m->n_terms == TERMS_MAX)
            return too_long(m);
        is_valid = read_term(m, &m->terms[m->n_terms++]);
    }
    if (!is_valid || m->at < m->text.n)
        return invalid(m, SC_F("is not valid at character %zu; terms look like (a)-[e]->(b), !(a)-[]->(b) or "
                               "(a)-[*1..3]->(b), separated by semicolons",
                               m->at + 1));
    for (uint32_t i = 0; i < m->n_terms; i++)
        SC_TRY(check_term(m, &m->terms[i]));
    return NULL;
}

/* ---- joining ---- */

static struct sc_error *declare(struct motif *m, struct sc_str name, enum element_kind kind, uint32_t *ret) {
    *ret = ANONYMOUS;
    SC_TRY_ALLOC(name.p);
    if (!name.n)
        return NULL;
    for (*ret = 0; *ret < m->n_elements; ++*ret) {
        const struct element *e = &m->elements[*ret];
        if (!sc_str_eq(e->name, name))
            continue;
        if (e->kind != kind || (kind == EDGE && e->is_bound))
            return invalid(m, SC_F("uses the name " SC_STR_FMT " for an edge and something else", SC_STR_ARG(name)));
        return NULL;
    }
    if (m->n_elements == ELEMENTS_MAX)
        return too_long(m);
    m->elements[m->n_elements++] = (struct element){name, kind};
    return NULL;
}

static bool is_bound(const struct motif *m, uint32_t element) {
    return element != ANONYMOUS && m->elements[element].is_bound;
}

/* Makes m->sql the matches. It is over the matches t0, the vertices t1 and the edges t2. */
static struct sc_error *advance(struct motif *m, const struct sc_ast_rel *edges, sc_tree_expr out_text,
                                sc_tree_expr in_text) {
    struct sc_df_planner *p = m->g->p;
    SC_TRY_ALLOC(m->sql.failed ? NULL : m->sql.p);
    m->matches = sc_job_query(p, (const char *)m->sql.p, SC_TABLES(m->matches, m->vertices, edges),
                              SC_TREE_ARGS(out_text, in_text));
    m->sql.n = 0;
    return sc_tree_error(p);
}

static struct sc_error *advance_plainly(struct motif *m, const struct sc_ast_rel *edges) {
    sc_tree_expr unused = sc_tree_bool(m->g->p, false);
    return advance(m, edges, unused, unused);
}

static struct sc_error *join_vertex(struct motif *m, uint32_t v) {
    if (v == ANONYMOUS || is_bound(m, v))
        return NULL;
    m->elements[v].is_bound = true;
    sc_put_fmt(&m->sql, "SELECT t0.*, t1.v AS c%u, t1.id AS k%u FROM t0 CROSS JOIN t1", v, v);
    return advance_plainly(m, m->edges);
}

static void put_bound_ends(struct motif *m, const uint32_t ends[2]) {
    sc_put_fmt(&m->sql, " ON true");
    for (size_t i = 0; i < 2; i++)
        if (is_bound(m, ends[i]))
            sc_put_fmt(&m->sql, " AND t2.%s = t0.k%u", i ? "dst" : "src", ends[i]);
}

/* GraphFrames subtracts the matches that have the edge, so it also removes duplicates. */
static struct sc_error *exclude_edge(struct motif *m, const uint32_t ends[2], const struct sc_ast_rel *edges) {
    SC_TRY(join_vertex(m, ends[0]));
    SC_TRY(join_vertex(m, ends[1]));
    sc_put_fmt(&m->sql, "SELECT DISTINCT t0.* FROM t0 LEFT ANTI JOIN t2");
    put_bound_ends(m, ends);
    return advance_plainly(m, edges);
}

static struct sc_str describe(const struct motif *m, const struct term *t, const char *hops, bool is_out) {
    return sc_str_c(sc_arena_printf(&m->g->work.scratch, "(" SC_STR_FMT ")%s[" SC_STR_FMT "%s]%s(" SC_STR_FMT ")",
                                    SC_STR_ARG(t->left), is_out ? "-" : "<-", SC_STR_ARG(t->edge), hops,
                                    is_out ? "->" : "-", SC_STR_ARG(t->right)));
}

/* With several undirected edges, the columns tell of the last. */
static struct sc_error *put_direction(struct motif *m) {
    uint32_t pattern;
    uint32_t direction;
    SC_TRY(declare(m, SC_STR("_pattern"), REMARK, &pattern));
    SC_TRY(declare(m, SC_STR("_direction"), REMARK, &direction));
    if (is_bound(m, pattern))
        sc_put_fmt(&m->sql, " EXCEPT (c%u, c%u)", pattern, direction);
    sc_put_fmt(&m->sql, ", if(is_out, :a, :b) AS c%u, if(is_out, 'out', 'in') AS c%u", pattern, direction);
    m->elements[pattern].is_bound = m->elements[direction].is_bound = true;
    return NULL;
}

static struct sc_error *include_edge(struct motif *m, const struct term *t, const uint32_t ends[2], uint32_t edge) {
    struct sc_df_planner *p = m->g->p;
    const bool is_loop = ends[0] == ends[1];
    const bool is_new[] = {ends[0] != ANONYMOUS && !is_bound(m, ends[0]),
                           ends[1] != ANONYMOUS && !is_bound(m, ends[1]) && !is_loop};
    sc_put_fmt(&m->sql, "SELECT t0.*");
    if (t->arrow == UNDIRECTED)
        SC_TRY(put_direction(m));
    if (edge != ANONYMOUS) {
        sc_put_fmt(&m->sql, ", t2.e AS c%u", edge);
        m->elements[edge].is_bound = true;
    }
    for (unsigned i = 0; i < 2; i++)
        if (is_new[i])
            sc_put_fmt(&m->sql, ", v%u.v AS c%u, v%u.id AS k%u", i, ends[i], i, ends[i]);
    sc_put_fmt(&m->sql, " FROM t0 JOIN t2");
    put_bound_ends(m, ends);
    if (is_loop && is_new[0])
        sc_put_fmt(&m->sql, " AND t2.src = t2.dst");
    for (unsigned i = 0; i < 2; i++) {
        if (!is_new[i])
            continue;
        sc_put_fmt(&m->sql, " JOIN t1 v%u ON v%u.id = t2.%s", i, i, i ? "dst" : "src");
        m->elements[ends[i]].is_bound = true;
    }
    return advance(m, t->arrow == UNDIRECTED ? m->both_ways : m->edges, sc_tree_string(p, describe(m, t, "", true)),
                   sc_tree_string(p, describe(m, t, "", false)));
}

/* One edge from left to right, or in either direction. */
static struct sc_error *join_edge(struct motif *m, const struct term *t) {
    uint32_t ends[2];
    uint32_t edge;
    if (++m->n_joins > TERMS_MAX)
        return too_long(m);
    SC_TRY(declare(m, t->left, VERTEX, &ends[0]));
    SC_TRY(declare(m, t->edge, EDGE, &edge));
    SC_TRY(declare(m, t->right, VERTEX, &ends[1]));
    if (t->is_negated)
        return exclude_edge(m, ends, t->arrow == UNDIRECTED ? m->both_ways : m->edges);
    return include_edge(m, t, ends, edge);
}

static struct sc_str numbered(const struct motif *m, const char *prefix, struct sc_str x, struct sc_str y, uint32_t i) {
    const char *name =
        sc_arena_printf(&m->g->work.scratch, "%s" SC_STR_FMT SC_STR_FMT "%u", prefix, SC_STR_ARG(x), SC_STR_ARG(y), i);
    return (struct sc_str){name, name ? strlen(name) : 0};
}

/* (a)-[e*3]->(b) is (a)-[_e1]->(_ab1); (_ab1)-[_e2]->(_ab2); (_ab2)-[_e3]->(b). */
static struct sc_error *join_path(struct motif *m, const struct term *t, uint32_t hops) {
    struct term hop = {.edge = t->edge, .right = t->left, .arrow = OUT};
    for (uint32_t i = 1; i <= hops; i++) {
        hop.left = hop.right;
        hop.right = i < hops ? numbered(m, "_", t->left, t->right, i) : t->right;
        if (t->edge.n)
            hop.edge = numbered(m, "_", t->edge, SC_STR(""), i);
        SC_TRY(join_edge(m, &hop));
    }
    return NULL;
}

static struct term reversed(struct term t) {
    const struct sc_str left = t.left;
    t.left = t.right;
    t.right = left;
    return t;
}

static struct sc_error *join_term(struct motif *m, const struct term *given) {
    struct term t = given->arrow == IN ? reversed(*given) : *given;
    if (t.arrow == NO_EDGE) {
        uint32_t v;
        SC_TRY(declare(m, t.left, VERTEX, &v));
        return join_vertex(m, v);
    }
    if (t.has_hops)
        return join_path(m, &t, t.most_hops);
    if (t.arrow != BIDIRECTIONAL)
        return join_edge(m, &t);
    for (uint32_t i = 1; i <= 2; i++) {
        if (given->edge.n)
            t.edge = numbered(m, "", given->edge, SC_STR(""), i);
        SC_TRY(join_edge(m, &t));
        t = reversed(t);
    }
    return NULL;
}

/* ---- the result ---- */

static void begin_matches(struct motif *m) {
    m->matches = sc_job_query(m->g->p, "SELECT 1 AS one", NULL, 0, NULL, 0);
    m->n_joins = 0;
    for (uint32_t i = 0; i < m->n_elements; i++)
        m->elements[i].is_bound = false;
}

/* The matches of one length and direction, with a column for every element. */
static struct sc_error *join_alternative(struct motif *m, uint32_t hops, bool is_out) {
    struct sc_df_planner *p = m->g->p;
    const struct term *t = &m->terms[0];
    const struct term path = is_out ? *t : reversed(*t);
    const char *const names[] = {"_hop", "_pattern", "_direction"};
    const char *const values[] = {SC_F("%u", hops), ":a", is_out ? "'out'" : "'in'"};
    uint32_t remarks[SC_COUNTOF(names)];
    begin_matches(m);
    SC_TRY(join_path(m, &path, hops));
    for (size_t i = 0; i < SC_COUNTOF(names); i++)
        SC_TRY(declare(m, sc_str_c(names[i]), REMARK, &remarks[i]));
    for (uint32_t i = 0; i < m->n_elements; i++) {
        const char *column = SC_F("c%u", i);
        const char *value = is_bound(m, i) ? column : "NULL";
        for (size_t k = 0; k < SC_COUNTOF(names); k++)
            value = remarks[k] == i ? values[k] : value;
        sc_put_fmt(&m->sql, "%s %s AS %s", i ? "," : "SELECT", value, column);
    }
    sc_put_fmt(&m->sql, " FROM t0");
    sc_tree_expr text = sc_tree_string(p, describe(m, t, SC_F("*%u", hops), is_out));
    return advance(m, m->edges, text, text);
}

static struct sc_error *join_alternatives(struct motif *m) {
    const struct term *t = &m->terms[0];
    const bool directions[] = {t->arrow != IN, t->arrow == UNDIRECTED || t->arrow == IN};
    const struct sc_ast_rel *all = NULL;
    for (size_t d = 0; d < 2; d++) /* declares all elements, so that the alternatives have the same columns */
        if (directions[d])
            SC_TRY(join_alternative(m, t->most_hops, !d));
    for (size_t d = 0; d < 2; d++) {
        for (uint32_t hops = t->most_hops; directions[d] && hops >= t->least_hops; hops--) {
            SC_TRY(join_alternative(m, hops, !d));
            all = all ? SC_QUERY(m->g->p, "SELECT * FROM t0 UNION ALL SELECT * FROM t1", all, m->matches) : m->matches;
        }
    }
    m->matches = all;
    return NULL;
}

static struct sc_error *find(struct motif *m, const struct sc_ast_rel **ret) {
    struct sc_df_planner *p = m->g->p;
    struct sc_tree_list items = {0};
    SC_TRY(parse(m));
    m->vertices = sc_graph_nest_vertices(p, m->g->vertices.rel);
    m->edges = sc_graph_nest_edges(p, m->g->edges.rel);
    m->both_ways =
        SC_QUERY(p, "SELECT *, true AS is_out FROM t0 UNION ALL SELECT dst, src, e, false FROM t0", m->edges);
    begin_matches(m);
    for (uint32_t i = 0; i < m->n_terms; i++)
        SC_TRY(is_variable(&m->terms[i]) ? join_alternatives(m) : join_term(m, &m->terms[i]));
    for (uint32_t i = 0; i < m->n_elements; i++)
        sc_tree_add(p, &items, sc_tree_alias(p, sc_tree_named(p, sc_str_c(SC_F("c%u", i))), m->elements[i].name));
    *ret = sc_tree_project(p, m->matches, items.v, items.n);
    if (!m->n_terms)
        *ret = sc_tree_limit(p, *ret, 0);
    else if (is_variable(&m->terms[0]))
        *ret = SC_QUERY(p, "SELECT * FROM t0 ORDER BY _hop, _direction", *ret);
    return NULL;
}

struct sc_error *sc_graph_find_motif(struct sc_graph *g, struct sc_str pattern, const struct sc_ast_rel **ret) {
    struct motif *m = SC_GRAPH_NEW(g, struct motif, 1);
    SC_TRY_ALLOC(m);
    m->g = g;
    m->text = pattern;
    struct sc_error *e = find(m, ret);
    sc_buf_free(&m->sql);
    return e;
}
