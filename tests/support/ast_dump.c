#include "ast_dump.h"

static void query(FILE *f, const struct sc_ast_query *q);
static void rel(FILE *f, const struct sc_ast_rel *r);
static void expr(FILE *f, const struct sc_ast_expr *e);

static void str(FILE *f, struct sc_str s) { fprintf(f, SC_STR_FMT, SC_STR_ARG(s)); }

static void strs(FILE *f, const struct sc_str *v, uint32_t n, const char *sep) {
    for (uint32_t i = 0; i < n; i++) {
        fputs(i ? sep : "", f);
        str(f, v[i]);
    }
}

static void name(FILE *f, const struct sc_ast_name *n) {
    if (n->identifier) {
        fputs("identifier:", f);
        expr(f, n->identifier);
    }
    strs(f, n->parts, n->n, ".");
}

static void exprs(FILE *f, const struct sc_ast_expr *const *v, uint32_t n, const char *before) {
    for (uint32_t i = 0; i < n; i++) {
        fputs(i ? " " : before, f);
        expr(f, v[i]);
    }
}

static void sorts(FILE *f, const struct sc_ast_sort *v, uint32_t n, const char *before) {
    for (uint32_t i = 0; i < n; i++) {
        fputs(i ? " " : before, f);
        expr(f, v[i].expr);
        fputs(v[i].desc ? "-" : "+", f);
        if (v[i].nulls_last != v[i].desc) fputs(v[i].nulls_last ? "last" : "first", f);
    }
}

static void bound(FILE *f, const struct sc_ast_bound *b) {
    static const char *const kinds[] = {" <<", " <", " .", " >", " >>"};
    fputs(kinds[b->kind], f);
    if (b->offset) expr(f, b->offset);
}

static void window(FILE *f, const struct sc_ast_window *w) {
    fputs(" over[", f);
    str(f, w->name);
    if (w->base.n) fputs("=", f);
    str(f, w->base);
    exprs(f, w->partition, w->n_partition, "by ");
    sorts(f, w->order, w->n_order, " order ");
    if (w->frame) {
        fputs(w->frame == SC_FRAME_ROWS ? " rows" : " range", f);
        bound(f, &w->start);
        bound(f, &w->end);
    }
    fputs("]", f);
}

static void literal(FILE *f, const struct sc_ast_expr *e) {
    const struct sc_type *t = e->type;
    struct sc_arena a = {0};
    const char *type = sc_type_name(&a, t);
    if (e->value.null) fputs("null", f);
    else if (t->id == SC_T_BOOLEAN) fputs(e->value.i ? "true" : "false", f);
    else if (t->id == SC_T_STRING || e->kind == SC_A_TYPED_TEXT) fprintf(f, "'" SC_STR_FMT "'", SC_STR_ARG(e->value.s));
    else if (t->id == SC_T_BINARY) for (size_t i = 0; i < e->value.s.n; i++) fprintf(f, "%02x", (unsigned char)e->value.s.p[i]);
    else if (t->id == SC_T_FLOAT || t->id == SC_T_DOUBLE) fprintf(f, "%g", e->value.f);
    else if (t->id == SC_T_INTERVAL) fprintf(f, "%d/%d/%" PRId64, e->value.interval.months, e->value.interval.days, e->value.interval.micros);
    else if (t->id == SC_T_DECIMAL && sc_phys_of(t) == SC_P_I128) fprintf(f, "%" PRId64 "…", (int64_t)(e->value.i128 / 1000000000000000000));
    else fprintf(f, "%" PRId64, e->value.i);
    if (t->id != SC_T_INT && t->id != SC_T_STRING && t->id != SC_T_VOID && t->id != SC_T_BOOLEAN) fprintf(f, ":%s", type ? type : "?");
    sc_arena_free(&a);
}

static void more(FILE *f, const struct sc_ast_more *m) {
    if (m->filter) {
        fputs(" filter ", f);
        expr(f, m->filter);
    }
    if (m->nulls) fputs(m->nulls == SC_NULLS_IGNORE ? " ignore" : " respect", f);
    sorts(f, m->within, m->n_within, " within ");
    if (m->over) window(f, m->over);
    for (uint32_t i = 0; i < m->n_except; i++) {
        fputs(" except ", f);
        name(f, &m->except[i]);
    }
}

static void expr(FILE *f, const struct sc_ast_expr *e) {
    static const char *const words[SC_A_KIND_COUNT] = {
        [SC_A_CAST] = "cast", [SC_A_CASE] = "case", [SC_A_IN] = "in", [SC_A_ROW] = "row", [SC_A_SUBQUERY] = "scalar",
        [SC_A_EXISTS] = "exists", [SC_A_IN_QUERY] = "in", [SC_A_FIELD] = ".", [SC_A_SUBSCRIPT] = "[]", [SC_A_ALIAS] = "as",
        [SC_A_NAMED_ARG] = "=>", [SC_A_LAMBDA] = "->", [SC_A_PARAM] = "?", [SC_A_TABLE_ARG] = "table"};
    if (e->kind == SC_A_LITERAL || e->kind == SC_A_TYPED_TEXT) {
        literal(f, e);
        return;
    }
    bool leaf = e->kind == SC_A_COLUMN || e->kind == SC_A_STAR;
    if (!leaf) fputs("(", f);
    if (words[e->kind]) fprintf(f, e->try_cast ? "try_%s" : "%s", words[e->kind]);
    if (words[e->kind] && (e->name.n || e->name.identifier)) fputs(" ", f);
    name(f, &e->name);
    if (e->kind == SC_A_STAR) fputs(e->name.n ? ".*" : "*", f);
    if (e->kind == SC_A_PARAM && !e->name.n) fprintf(f, "%u", e->ordinal);
    if (e->distinct) fputs("*", f);
    if (e->kind == SC_A_CALL && e->form == SC_FORM_KEYWORD) fputs("!", f);
    exprs(f, e->args, e->n_args, " ");
    if (e->kind == SC_A_CAST) {
        struct sc_arena a = {0};
        fprintf(f, " %s", sc_type_name(&a, e->type));
        sc_arena_free(&a);
    }
    if (e->kind == SC_A_SUBQUERY || e->kind == SC_A_EXISTS || e->kind == SC_A_IN_QUERY || e->kind == SC_A_TABLE_ARG) {
        fputs(" ", f);
        query(f, e->query);
    }
    if (e->more) more(f, e->more);
    if (!leaf) fputs(")", f);
}

static void groups(FILE *f, const struct sc_ast_group *v, uint32_t n) {
    static const char *const words[] = {"", "set", "rollup", "cube", "sets"};
    for (uint32_t i = 0; i < n; i++) {
        if (i) fputs(" ", f);
        if (v[i].expr) {
            expr(f, v[i].expr);
            continue;
        }
        fprintf(f, "%s[", words[v[i].kind]);
        groups(f, v[i].parts, v[i].n_parts);
        fputs("]", f);
    }
}

static void select_(FILE *f, const struct sc_ast_select *s) {
    fputs(s->distinct ? "select*" : "select", f);
    for (uint32_t i = 0; i < s->n_hints; i++) {
        fputs(" hint:", f);
        str(f, s->hints[i].name);
        exprs(f, s->hints[i].args, s->hints[i].n_args, ":");
    }
    exprs(f, s->items, s->n_items, " ");
    if (s->from) {
        fputs(" from ", f);
        rel(f, s->from);
    }
    if (s->where) {
        fputs(" where ", f);
        expr(f, s->where);
    }
    if (s->has_group) {
        fputs(s->group_all ? " group:all " : s->grouping_columns ? " group:columns " : " group ", f);
        groups(f, s->groups, s->n_groups);
    }
    if (s->having) {
        fputs(" having ", f);
        expr(f, s->having);
    }
    for (uint32_t i = 0; i < s->n_windows; i++) window(f, s->windows[i]);
}

static void join(FILE *f, const struct sc_ast_rel *r) {
    static const char *const types[SC_JOIN_TYPE_COUNT] = {[SC_JOIN_INNER] = "join", [SC_JOIN_LEFT] = "left", [SC_JOIN_RIGHT] = "right",
                                                          [SC_JOIN_FULL] = "full", [SC_JOIN_SEMI] = "semi", [SC_JOIN_ANTI] = "anti"};
    fprintf(f, "{%s%s ", r->join.natural ? "natural " : "", r->join.comma ? "," : r->join.cross ? "cross" : types[r->join.type]);
    rel(f, r->join.left);
    fputs(" ", f);
    rel(f, r->join.right);
    if (r->join.on) fputs(" on ", f);
    if (r->join.on) expr(f, r->join.on);
    if (r->join.n_using) fputs(" using ", f);
    strs(f, r->join.using, r->join.n_using, ",");
    fputs("}", f);
}

static void table(FILE *f, const struct sc_ast_rel *r) {
    name(f, &r->table.name);
    for (uint32_t i = 0; i < r->table.n_options; i++)
        fprintf(f, " " SC_STR_FMT "=" SC_STR_FMT, SC_STR_ARG(r->table.options[i].key), SC_STR_ARG(r->table.options[i].value));
    if (r->table.version) fputs("@v", f);
    if (r->table.version) expr(f, r->table.version);
    if (r->table.timestamp) fputs("@t", f);
    if (r->table.timestamp) expr(f, r->table.timestamp);
}

static void input(FILE *f, const struct sc_ast_rel *r, const char *word) {
    fprintf(f, "{%s ", word);
    rel(f, r);
}

static void rel_kind(FILE *f, const struct sc_ast_rel *r) {
    static const char *const ops[] = {"union", "intersect", "except"};
    switch (r->kind) {
    case SC_R_TABLE: table(f, r); return;
    case SC_R_QUERY: query(f, r->query); return;
    case SC_R_JOIN: join(f, r); return;
    case SC_R_FUNCTION: expr(f, r->function); return;
    case SC_R_SELECT: select_(f, r->select); return;
    case SC_R_VALUES: fputs("{values", f); exprs(f, r->values.rows, r->values.n, " "); break;
    case SC_R_SETOP:
        fprintf(f, "{%s%s", ops[r->setop.op], r->setop.all ? " all" : "");
        for (uint32_t i = 0; i < r->setop.n; i++) {
            fputs(" | ", f);
            rel(f, r->setop.inputs[i]);
        }
        break;
    case SC_R_LATERAL_VIEW:
        input(f, r->lateral_view.input, r->lateral_view.outer ? "view outer" : "view");
        fputs(" ", f);
        expr(f, r->lateral_view.generator);
        break;
    case SC_R_PIVOT:
        input(f, r->pivot.input, "pivot");
        exprs(f, r->pivot.aggs, r->pivot.n_aggs, " ");
        exprs(f, r->pivot.columns, r->pivot.n_columns, " for ");
        exprs(f, r->pivot.values, r->pivot.n_values, " in ");
        break;
    case SC_R_UNPIVOT:
        input(f, r->unpivot.input, r->unpivot.include_nulls ? "unpivot nulls" : "unpivot");
        fputs(" ", f);
        strs(f, r->unpivot.values, r->unpivot.n_values, ",");
        fputs(" for ", f);
        str(f, r->unpivot.name);
        exprs(f, r->unpivot.groups, r->unpivot.n_groups, " in ");
        break;
    case SC_R_TRANSFORM:
        input(f, r->transform.input, "transform");
        fputs(" ", f);
        strs(f, r->transform.words, r->transform.n_words, ",");
        for (uint32_t i = 0; i < r->transform.n_columns; i++) {
            fputs(i ? "," : " as ", f);
            str(f, r->transform.columns[i].name);
        }
        break;
    default: fputs("{?", f);
    }
    fputs("}", f);
}

static void rel(FILE *f, const struct sc_ast_rel *r) {
    if (r->lateral) fputs("lateral ", f);
    rel_kind(f, r);
    if (r->sample) fprintf(f, " sample:%d:%g:%" PRIu64 "/%" PRIu64 ":%" PRId64, (int)r->sample->kind, r->sample->percent, r->sample->bucket, r->sample->of, r->sample->seed);
    if (r->alias.name.n) fputs(" as ", f);
    str(f, r->alias.name);
    if (r->alias.n_columns) fputs("(", f);
    strs(f, r->alias.columns, r->alias.n_columns, ",");
    if (r->alias.n_columns) fputs(")", f);
}

static void query(FILE *f, const struct sc_ast_query *q) {
    fputs("{", f);
    for (uint32_t i = 0; i < q->n_ctes; i++) {
        fputs(q->recursive ? "with recursive " : "with ", f);
        str(f, q->ctes[i].alias.name);
        if (q->ctes[i].alias.n_columns) fputs(":", f);
        strs(f, q->ctes[i].alias.columns, q->ctes[i].alias.n_columns, ",");
        if (q->ctes[i].max_recursion >= 0) fprintf(f, " max %" PRId64, q->ctes[i].max_recursion);
        fputs(" ", f);
        query(f, q->ctes[i].query);
        fputs(" ", f);
    }
    rel(f, q->body);
    exprs(f, q->distribute, q->n_distribute, " distribute ");
    sorts(f, q->order, q->n_order, q->order_all ? " order:all " : q->sort_scope ? " sort " : " order ");
    if (q->limit) exprs(f, &q->limit, 1, " limit ");
    if (q->offset) exprs(f, &q->offset, 1, " offset ");
    fputs("}", f);
}

static void options(FILE *f, const struct sc_option *v, uint32_t n, const char *before) {
    for (uint32_t i = 0; i < n; i++)
        fprintf(f, "%s" SC_STR_FMT "=" SC_STR_FMT, i ? " " : before, SC_STR_ARG(v[i].key), SC_STR_ARG(v[i].value));
}

static void create(FILE *f, const struct sc_ast_create *c) {
    fprintf(f, "%s%s%s%s%s", c->or_replace ? "replace " : "", c->global ? "global " : "", c->temporary ? "temporary " : "",
            c->external ? "external " : "", c->if_not_exists ? "if-not-exists " : "");
    name(f, &c->name);
    for (uint32_t i = 0; i < c->n_columns; i++) {
        struct sc_arena a = {0};
        fprintf(f, "%s" SC_STR_FMT "%s%s%s%s" SC_STR_FMT, i ? ", " : " (", SC_STR_ARG(c->columns[i].name), c->columns[i].type ? ":" : "",
                c->columns[i].type ? sc_type_name(&a, c->columns[i].type) : "", c->columns[i].not_null ? "!" : "",
                c->columns[i].comment.n ? " --" : "", SC_STR_ARG(c->columns[i].comment));
        if (c->columns[i].default_value) fputs("=", f);
        if (c->columns[i].default_value) expr(f, c->columns[i].default_value);
        sc_arena_free(&a);
    }
    if (c->n_columns) fputs(")", f);
    if (c->format.n) fprintf(f, " using " SC_STR_FMT, SC_STR_ARG(c->format));
    options(f, c->options, c->n_options, " options ");
    options(f, c->properties, c->n_properties, " properties ");
    exprs(f, c->partition, c->n_partition, " partition ");
    if (c->location.p) fprintf(f, " location " SC_STR_FMT, SC_STR_ARG(c->location));
    if (c->comment.p) fprintf(f, " comment " SC_STR_FMT, SC_STR_ARG(c->comment));
    if (c->query) {
        fputs(" as ", f);
        query(f, c->query);
        fprintf(f, " text <" SC_STR_FMT ">", SC_STR_ARG(c->query_text));
    }
}

static void partition(FILE *f, const struct sc_ast_partition *v, uint32_t n) {
    for (uint32_t i = 0; i < n; i++) {
        fprintf(f, "%s" SC_STR_FMT "%s", i ? "," : " partition ", SC_STR_ARG(v[i].name), v[i].value ? "=" : "");
        if (v[i].value) expr(f, v[i].value);
    }
}

static void insert(FILE *f, const struct sc_ast_insert *s) {
    fputs(s->overwrite ? "insert overwrite " : "insert ", f);
    name(f, &s->name);
    if (s->directory.p) fprintf(f, "<" SC_STR_FMT "> " SC_STR_FMT, SC_STR_ARG(s->directory), SC_STR_ARG(s->format));
    partition(f, s->partition, s->n_partition);
    for (uint32_t i = 0; i < s->n_columns; i++) {
        fputs(i ? "," : " (", f);
        name(f, &s->columns[i]);
    }
    fputs(s->n_columns ? ") " : s->by_name ? " by-name " : " ", f);
    query(f, s->query);
    if (s->more) fputs(" ", f);
    if (s->more) insert(f, s->more);
}

static void iceberg_alter(FILE *f, const struct sc_ast_alter *s) {
    static const char *const distributions[] = {"", " none", " hash", " range"};
    const struct sc_ast_reference *r = &s->reference;
    if (s->old_field) fputs(" -", f), expr(f, s->old_field);
    if (s->field) fputs(" +", f), expr(f, s->field);
    fputs(distributions[s->distribution], f);
    for (uint32_t i = 0; i < s->n_order; i++) {
        fputs(" ", f);
        expr(f, s->order[i].expr);
        fprintf(f, "%s%s", s->order[i].desc ? " desc" : "", s->order[i].nulls_last ? " nulls-last" : "");
    }
    if (!r->name.n) return;
    fprintf(f, "%s%s%s%s %s " SC_STR_FMT, r->creates ? " create" : "", r->replaces ? " replace" : "", s->if_exists ? " if-exists" : "",
            s->if_not_exists ? " if-not-exists" : "", r->is_tag ? "tag" : "branch", SC_STR_ARG(r->name));
    if (r->has_snapshot) fprintf(f, " at %" PRId64, r->snapshot_id);
    fprintf(f, " %" PRId64 " %d %" PRId64, r->max_age_ms, r->min_snapshots, r->max_snapshot_age_ms);
}

static void alter(FILE *f, const struct sc_ast_alter *s) {
    fprintf(f, "alter %d ", s->action);
    name(f, &s->name);
    if (s->to.n) fputs(" to ", f);
    name(f, &s->to);
    for (uint32_t i = 0; i < s->n_columns; i++) fprintf(f, " +" SC_STR_FMT, SC_STR_ARG(s->columns[i].name));
    for (uint32_t i = 0; i < s->n_column_names; i++) {
        fputs(" column ", f);
        name(f, &s->column_names[i]);
    }
    for (uint32_t i = 0; i < s->n_parts; i++) partition(f, s->parts[i].v, s->parts[i].n);
    options(f, s->options, s->n_options, " options ");
    if (s->changes && s->changes->comment.p) fprintf(f, " --" SC_STR_FMT, SC_STR_ARG(s->changes->comment));
    if (s->text.p) fprintf(f, " <" SC_STR_FMT ">", SC_STR_ARG(s->text));
    if (sc_ast_alter_is_extension(s->action)) iceberg_alter(f, s);
}

static void statement(FILE *f, const struct sc_ast_statement *s) {
    static const char *const words[SC_S_KIND_COUNT] = {"", "create-view ", "create-table ", "create-schema ", "drop ", "show ", "describe ",
                                                       "explain ", "set ", "reset ", "use ", "cache ", "uncache ", "refresh "};
    static const char *const what[] = {"table", "view", "schema", "function", "column", "query", "catalog", "path", "create", "properties", "current"};
    if (words[s->kind]) fputs(words[s->kind], f);
    switch (s->kind) {
    case SC_S_QUERY: query(f, s->query); break;
    case SC_S_CREATE_VIEW:
    case SC_S_CREATE_TABLE:
    case SC_S_CREATE_SCHEMA: create(f, &s->create); break;
    case SC_S_DROP:
        fprintf(f, "%s%s%s%s ", what[s->drop.what], s->drop.if_exists ? " if-exists" : "", s->drop.purge ? " purge" : "", s->drop.cascade ? " cascade" : "");
        name(f, &s->drop.name);
        break;
    case SC_S_SHOW:
        fprintf(f, "%s%s%s ", what[s->show.what], s->show.extended ? " extended" : "", s->show.functions == SC_SHOW_USER ? " user" : s->show.functions == SC_SHOW_SYSTEM ? " system" : "");
        name(f, &s->show.name);
        if (s->show.schema.n) fputs(" in ", f);
        name(f, &s->show.schema);
        if (s->show.has_pattern) fprintf(f, " like " SC_STR_FMT, SC_STR_ARG(s->show.pattern));
        break;
    case SC_S_DESCRIBE:
        fprintf(f, "%s%s%s ", what[s->describe.what], s->describe.extended ? " extended" : "", s->describe.as_json ? " json" : "");
        name(f, &s->describe.name);
        if (s->describe.column.n) fputs(" column ", f);
        name(f, &s->describe.column);
        if (s->describe.query) query(f, s->describe.query);
        break;
    case SC_S_EXPLAIN: fprintf(f, "%d ", s->explain.mode); statement(f, s->explain.of); break;
    case SC_S_SET: fprintf(f, "%d <" SC_STR_FMT "> <" SC_STR_FMT ">", (int)s->set.mode, SC_STR_ARG(s->set.key), SC_STR_ARG(s->set.value)); break;
    case SC_S_RESET: fprintf(f, "<" SC_STR_FMT ">", SC_STR_ARG(s->reset.key)); break;
    case SC_S_USE: fprintf(f, "%s ", what[s->use.what]); name(f, &s->use.name); break;
    case SC_S_CACHE:
    case SC_S_UNCACHE:
        fprintf(f, "%s%s", s->cache.lazy ? "lazy " : "", s->cache.if_exists ? "if-exists " : "");
        name(f, &s->cache.name);
        options(f, s->cache.options, s->cache.n_options, " options ");
        if (s->cache.query) query(f, s->cache.query);
        break;
    case SC_S_REFRESH: fprintf(f, "%s ", what[s->refresh.what]); name(f, &s->refresh.name); str(f, s->refresh.path); break;
    case SC_S_INSERT: insert(f, &s->insert); break;
    case SC_S_ALTER: alter(f, &s->alter); break;
    case SC_S_CALL:
        fprintf(f, "call %u ", s->call.n_positional);
        name(f, &s->call.name);
        for (uint32_t i = 0; i < s->call.n_args; i++) fputs(" ", f), expr(f, s->call.args[i]);
        break;
    case SC_S_TRUNCATE:
        fputs("truncate ", f);
        name(f, &s->truncate.name);
        partition(f, s->truncate.partition, s->truncate.n_partition);
        break;
    default: fputs("?", f);
    }
}

char *test_ast_dump(const struct sc_ast_statement *s) {
    char *text = NULL;
    size_t n;
    FILE *f = open_memstream(&text, &n);
    if (!f) return NULL;
    statement(f, s);
    fclose(f);
    return text;
}
