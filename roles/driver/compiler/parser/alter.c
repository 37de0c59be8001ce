/* ALTER TABLE, VIEW, SCHEMA; COMMENT ON, MSCK REPAIR, ANALYZE. */
#include "parser.h"

struct sc_error *sc_p_column_names(struct sc_parser *p, struct sc_ast_alter *s) {
    SC_VEC(struct sc_ast_name) v = {0};
    bool list = sc_p_take(p, SC_TK_LPAREN);
    do {
        struct sc_ast_name name;
        SC_TRY(sc_p_dotted(p, &name));
        SC_TRY_ALLOC(sc_vec_push(p->a, &v, name));
    } while (sc_p_take(p, SC_TK_COMMA));
    s->column_names = v.v;
    s->n_column_names = (uint32_t)v.n;
    return list ? sc_p_expect(p, SC_TK_RPAREN) : NULL;
}

/* PARTITION (…) [LOCATION '…'] [,] PARTITION (…) … */
static struct sc_error *partitions(struct sc_parser *p, struct sc_ast_alter *s) {
    SC_VEC(struct sc_ast_parts) v = {0};
    do {
        struct sc_ast_parts part = {0};
        SC_TRY(sc_p_partition(p, &part.v, &part.n));
        if (!part.n) return sc_p_unexpected(p);
        if (sc_p_take_kw(p, SC_KW_LOCATION)) SC_TRY(sc_p_string(p, &part.location));
        SC_TRY_ALLOC(sc_vec_push(p->a, &v, part));
        sc_p_take(p, SC_TK_COMMA);
    } while (sc_p_is_kw(p, SC_KW_PARTITION));
    s->parts = v.v;
    s->n_parts = (uint32_t)v.n;
    return NULL;
}

/* ADD COLUMN a.b int: the struct that gets a field. */
static struct sc_error *parent(struct sc_parser *p, struct sc_ast_name *n) {
    uint32_t from = p->at;
    while (sc_p_ahead(p, 1)->kind == SC_TK_DOT) {
        SC_TRY(sc_p_push_part(p, n));
        n->at = sc_p_place(p, from);
        sc_p_next(p);
    }
    return NULL;
}

static struct sc_error *position(struct sc_parser *p, struct sc_ast_position *ret) {
    ret->first = sc_p_take_kw(p, SC_KW_FIRST);
    return !ret->first && sc_p_take_kw(p, SC_KW_AFTER) ? sc_p_ident(p, &ret->after) : NULL;
}

/* ADD COLUMNS (a int, b string), ADD COLUMN a int [FIRST | AFTER b] */
static struct sc_error *add_columns(struct sc_parser *p, struct sc_ast_alter *s) {
    SC_VEC(struct sc_ast_column) v = {0};
    s->action = SC_ALTER_ADD_COLUMNS;
    bool list = sc_p_take(p, SC_TK_LPAREN);
    do {
        struct sc_ast_column c;
        struct sc_ast_name outer = {0};
        SC_TRY(parent(p, &outer));
        SC_TRY(sc_p_column(p, true, &c));
        SC_TRY(position(p, &c.position));
        c.parent = outer;
        SC_TRY_ALLOC(sc_vec_push(p->a, &v, c));
    } while (sc_p_take(p, SC_TK_COMMA));
    s->columns = v.v;
    s->n_columns = (uint32_t)v.n;
    return list ? sc_p_expect(p, SC_TK_RPAREN) : NULL;
}

static struct sc_error *add(struct sc_parser *p, struct sc_ast_alter *s) {
    s->action = SC_ALTER_ADD_CONSTRAINT;
    SC_TRY(sc_p_constraint(p, true, &s->constraint));
    if (s->constraint.kind) return NULL;
    if (sc_p_take_kw(p, SC_KW_COLUMN) || sc_p_take_kw(p, SC_KW_COLUMNS)) return add_columns(p, s);
    s->action = SC_ALTER_ADD_PARTITIONS;
    s->if_not_exists = sc_p_take_kw2(p, SC_KW_IF, SC_KW_NOT);
    if (s->if_not_exists) SC_TRY(sc_p_expect_kw(p, SC_KW_EXISTS));
    return partitions(p, s);
}

static struct sc_error *drop_feature(struct sc_parser *p, struct sc_ast_alter *s) {
    s->action = SC_ALTER_DROP_FEATURE;
    SC_TRY(sc_p_is_string(p, sc_p_tok(p)) ? sc_p_string(p, &s->text) : sc_p_ident(p, &s->text));
    s->truncates_history = sc_p_take_kw(p, SC_KW_TRUNCATE);
    return !s->truncates_history || sc_p_take_word(p, "HISTORY") ? NULL : sc_p_unexpected(p);
}

static struct sc_error *drop(struct sc_parser *p, struct sc_ast_alter *s) {
    if (sc_p_take_word(p, "FEATURE")) return drop_feature(p, s);
    if (sc_p_take_kw(p, SC_KW_CONSTRAINT)) {
        s->action = SC_ALTER_DROP_CONSTRAINT;
        s->if_exists = sc_p_take_if_exists(p);
        SC_TRY(sc_p_ident(p, &s->constraint.name));
        if (!sc_p_take_kw(p, SC_KW_CASCADE)) sc_p_take_kw(p, SC_KW_RESTRICT);
        return NULL;
    }
    if (sc_p_take_kw(p, SC_KW_COLUMN) || sc_p_take_kw(p, SC_KW_COLUMNS)) {
        s->action = SC_ALTER_DROP_COLUMNS;
        s->if_exists = sc_p_take_if_exists(p);
        return sc_p_column_names(p, s);
    }
    s->action = SC_ALTER_DROP_PARTITIONS;
    s->if_exists = sc_p_take_if_exists(p);
    SC_TRY(partitions(p, s));
    sc_p_take_kw(p, SC_KW_PURGE);
    return NULL;
}

/* One thing that ALTER COLUMN a says of it, or nothing. */
static struct sc_error *change(struct sc_parser *p, struct sc_str name, struct sc_ast_change *c) {
    struct sc_ast_expr *e;
    if (sc_p_take_kw(p, SC_KW_TYPE)) return sc_p_type(p, &c->type);
    if (sc_p_take_kw(p, SC_KW_COMMENT)) return sc_p_string(p, &c->comment);
    if ((c->set_not_null = sc_p_take_kw2(p, SC_KW_SET, SC_KW_NOT)) || (c->drop_not_null = sc_p_take_kw2(p, SC_KW_DROP, SC_KW_NOT))) return sc_p_expect_kw(p, SC_KW_NULL);
    if ((c->drop_default = sc_p_take_kw2(p, SC_KW_DROP, SC_KW_DEFAULT)) || (c->sync_identity = sc_p_take_kw2(p, SC_KW_SYNC, SC_KW_IDENTITY))) return NULL;
    if (sc_p_is_kw(p, SC_KW_FIRST) || sc_p_is_kw(p, SC_KW_AFTER)) return position(p, &c->position);
    if (sc_p_take_kw2(p, SC_KW_SET, SC_KW_DEFAULT)) {
        SC_TRY(sc_p_expr(p, &e));
        c->default_value = e;
        return NULL;
    }
    if (sc_p_is(p, SC_TK_END)) return NULL; /* nothing: the session says what is missing */
    struct sc_ast_column col; /* Hive's way: CHANGE a a int COMMENT 'x' [FIRST] */
    uint32_t from = p->at;
    SC_TRY(sc_p_column(p, true, &col));
    if (!sc_str_eq(col.name, name)) return sc_error_at(SC_ERR(HIVE_CHANGE, {"operation", "Renaming a column"}), sc_p_place(p, from));
    c->new_name = col.name;
    c->type = col.type;
    c->comment = col.comment;
    return position(p, &c->position);
}

static struct sc_error *alter_column(struct sc_parser *p, struct sc_ast_alter *s) {
    SC_VEC(struct sc_ast_name) names = {0};
    SC_VEC(struct sc_ast_change) changes = {0};
    s->action = SC_ALTER_COLUMN;
    sc_p_take_kw(p, SC_KW_COLUMN);
    do {
        struct sc_ast_name name;
        struct sc_ast_change c = {0};
        SC_TRY(sc_p_dotted(p, &name));
        SC_TRY(change(p, name.n ? name.parts[name.n - 1] : SC_STR(""), &c));
        if (!sc_vec_push(p->a, &names, name) || !sc_vec_push(p->a, &changes, c)) return sc_error_no_memory();
    } while (sc_p_take(p, SC_TK_COMMA));
    s->column_names = names.v;
    s->changes = changes.v;
    s->n_column_names = (uint32_t)names.n;
    return NULL;
}

static struct sc_error *set(struct sc_parser *p, struct sc_ast_alter *s) {
    if (sc_p_take_kw(p, SC_KW_TBLPROPERTIES) || sc_p_take_kw(p, SC_KW_DBPROPERTIES) || sc_p_take_kw(p, SC_KW_PROPERTIES)) {
        s->action = SC_ALTER_SET_PROPERTIES;
        return sc_p_properties(p, s->what != SC_O_SCHEMA, &s->options, &s->n_options);
    }
    if (sc_p_take_kw(p, SC_KW_LOCATION)) {
        s->action = SC_ALTER_SET_LOCATION;
        return sc_p_string(p, &s->text);
    }
    if (sc_p_take_kw(p, SC_KW_SERDE)) {
        s->action = SC_ALTER_SERDE;
        SC_TRY(sc_p_string(p, &s->text));
        if (!sc_p_take_kw2(p, SC_KW_WITH, SC_KW_SERDEPROPERTIES)) return NULL;
        return sc_p_options(p, &s->options, &s->n_options);
    }
    if (sc_p_take_kw(p, SC_KW_SERDEPROPERTIES)) {
        s->action = SC_ALTER_SERDE;
        return sc_p_options(p, &s->options, &s->n_options);
    }
    return sc_p_unexpected(p);
}

static struct sc_error *rename_to(struct sc_parser *p, struct sc_ast_alter *s) {
    if (sc_p_take_kw(p, SC_KW_TO)) {
        s->action = SC_ALTER_RENAME;
        return p->whole_names ? sc_p_dotted(p, &s->to) : sc_p_name(p, &s->to);
    }
    SC_TRY(sc_p_expect_kw(p, SC_KW_COLUMN));
    SC_TRY(sc_p_column_names(p, s));
    s->action = SC_ALTER_RENAME_COLUMN;
    SC_TRY(sc_p_expect_kw(p, SC_KW_TO));
    return sc_p_ident(p, &s->text);
}

/* PARTITION (…) RENAME TO PARTITION (…), PARTITION (…) SET LOCATION '…' */
static struct sc_error *one_partition(struct sc_parser *p, struct sc_ast_alter *s) {
    struct sc_ast_parts *v = SC_NEW_N(p->a, struct sc_ast_parts, 2);
    SC_TRY_ALLOC(v);
    SC_TRY(sc_p_partition(p, &v[0].v, &v[0].n));
    SC_TRY(sc_p_native_alter(p, true));
    s->parts = v;
    s->n_parts = 1;
    if (sc_p_take_kw(p, SC_KW_SET)) return set(p, s);
    SC_TRY(sc_p_expect_kw(p, SC_KW_RENAME));
    SC_TRY(sc_p_expect_kw(p, SC_KW_TO));
    if (!sc_p_is_kw(p, SC_KW_PARTITION)) return sc_p_unexpected(p);
    s->action = SC_ALTER_RENAME_PARTITION;
    s->n_parts = 2;
    return sc_p_partition(p, &v[1].v, &v[1].n);
}

static struct sc_error *new_query(struct sc_parser *p, struct sc_ast_alter *s) {
    struct sc_ast_query *q;
    s->action = SC_ALTER_QUERY;
    sc_p_take_kw(p, SC_KW_AS);
    uint32_t from = p->at;
    SC_TRY(sc_p_query(p, &q));
    s->query = q;
    s->query_text = sc_p_source(p, from);
    return NULL;
}

static struct sc_error *action(struct sc_parser *p, struct sc_ast_alter *s) {
    bool table = s->what == SC_O_TABLE, is_extension = false;
    if (table) SC_TRY(sc_p_native_alter(p, false));
    if (table) SC_TRY(sc_p_iceberg_alter(p, s, &is_extension));
    if (is_extension) return NULL;
    if (sc_p_take_kw(p, SC_KW_SET)) return set(p, s);
    if (sc_p_take_kw(p, SC_KW_RENAME)) return rename_to(p, s);
    if (sc_p_take_kw(p, SC_KW_UNSET)) {
        if (!sc_p_take_kw(p, SC_KW_TBLPROPERTIES) && !sc_p_take_kw(p, SC_KW_DBPROPERTIES)) SC_TRY(sc_p_expect_kw(p, SC_KW_PROPERTIES));
        s->action = SC_ALTER_UNSET_PROPERTIES;
        s->if_exists = sc_p_take_if_exists(p);
        return sc_p_keys(p, &s->options, &s->n_options);
    }
    if (s->what == SC_O_VIEW && sc_p_is_kw(p, SC_KW_WITH) && sc_p_ahead_kw(p, 1, SC_KW_SCHEMA)) {
        s->action = SC_ALTER_VIEW_MODE;
        return sc_p_view_mode(p, &s->view_mode);
    }
    if (s->what == SC_O_VIEW && (sc_p_is_kw(p, SC_KW_AS) || sc_p_begins_query(p, 0))) return new_query(p, s);
    if (sc_p_is_kw(p, SC_KW_DEFAULT) && sc_p_ahead_kw(p, 1, SC_KW_COLLATION)) {
        s->action = SC_ALTER_COLLATION;
        return sc_p_default_collation(p, &s->collation);
    }
    if (!table) return sc_p_unexpected(p);
    if (sc_p_take_kw(p, SC_KW_ADD)) return add(p, s);
    if (sc_p_take_kw(p, SC_KW_DROP)) return drop(p, s);
    if (sc_p_take_kw(p, SC_KW_CHANGE) || sc_p_take_kw(p, SC_KW_ALTER)) return alter_column(p, s);
    if (sc_p_is_kw(p, SC_KW_PARTITION)) return one_partition(p, s);
    if (sc_p_take_kw2(p, SC_KW_REPLACE, SC_KW_COLUMNS)) {
        s->action = SC_ALTER_REPLACE_COLUMNS;
        return sc_p_columns(p, true, &s->columns, &s->n_columns);
    }
    if (sc_p_take_kw(p, SC_KW_RECOVER)) {
        s->action = SC_ALTER_RECOVER;
        return sc_p_expect_kw(p, SC_KW_PARTITIONS);
    }
    if (sc_p_take_kw2(p, SC_KW_CLUSTER, SC_KW_BY)) {
        s->action = SC_ALTER_CLUSTER;
        if (sc_p_is(p, SC_TK_LPAREN)) return sc_p_column_names(p, s);
        return sc_str_ieqc(sc_p_text(p, sc_p_tok(p)), "none") ? (sc_p_next(p), NULL) : sc_p_unexpected(p);
    }
    return sc_p_unexpected(p);
}

struct sc_error *sc_p_alter(struct sc_parser *p, struct sc_ast_statement *st) {
    struct sc_ast_alter *s = &st->alter;
    st->kind = SC_S_ALTER;
    sc_p_next(p);
    if (sc_p_take_kw(p, SC_KW_TABLE)) s->what = SC_O_TABLE;
    else if (sc_p_take_kw(p, SC_KW_VIEW)) s->what = SC_O_VIEW;
    else if (sc_p_take_schema(p)) s->what = SC_O_SCHEMA;
    else return sc_p_unexpected(p);
    SC_TRY(sc_p_name(p, &s->name));
    return action(p, s);
}

/* COMMENT ON TABLE t IS 'text' */
struct sc_error *sc_p_comment_on(struct sc_parser *p, struct sc_ast_statement *st) {
    struct sc_ast_alter *s = &st->alter;
    st->kind = SC_S_ALTER;
    s->action = SC_ALTER_COMMENT;
    sc_p_next(p);
    SC_TRY(sc_p_expect_kw(p, SC_KW_ON));
    if (sc_p_take_kw(p, SC_KW_TABLE)) s->what = SC_O_TABLE;
    else if (sc_p_take_schema(p)) s->what = SC_O_SCHEMA;
    else return sc_p_unexpected(p);
    SC_TRY(sc_p_name(p, &s->name));
    SC_TRY(sc_p_expect_kw(p, SC_KW_IS));
    return sc_p_take_kw(p, SC_KW_NULL) ? NULL : sc_p_string(p, &s->text);
}

/* [MSCK] REPAIR TABLE t [{ADD | DROP | SYNC} PARTITIONS] */
struct sc_error *sc_p_repair(struct sc_parser *p, struct sc_ast_statement *st) {
    struct sc_ast_alter *s = &st->alter;
    st->kind = SC_S_ALTER;
    s->what = SC_O_TABLE;
    s->action = SC_ALTER_RECOVER;
    sc_p_take_kw(p, SC_KW_MSCK);
    SC_TRY(sc_p_expect_kw(p, SC_KW_REPAIR));
    SC_TRY(sc_p_expect_kw(p, SC_KW_TABLE));
    SC_TRY(sc_p_name(p, &s->name));
    s->repair_only_drops = sc_p_take_kw(p, SC_KW_DROP);
    s->repair_drops = s->repair_only_drops || sc_p_take_kw(p, SC_KW_SYNC);
    if (s->repair_drops || sc_p_take_kw(p, SC_KW_ADD)) return sc_p_expect_kw(p, SC_KW_PARTITIONS);
    return NULL;
}

/* ANALYZE TABLE t [PARTITION (…)] COMPUTE STATISTICS [NOSCAN | FOR COLUMNS a, b | FOR ALL COLUMNS] */
struct sc_error *sc_p_analyze(struct sc_parser *p, struct sc_ast_statement *s) {
    s->kind = SC_S_ANALYZE;
    sc_p_next(p);
    if (sc_p_take_kw(p, SC_KW_TABLES)) {
        if (sc_p_take_kw(p, SC_KW_IN) || sc_p_take_kw(p, SC_KW_FROM)) SC_TRY(sc_p_name(p, &s->analyze.schema));
    } else {
        SC_TRY(sc_p_expect_kw(p, SC_KW_TABLE));
        SC_TRY(sc_p_name(p, &s->analyze.name));
        SC_TRY(sc_p_partition(p, &s->analyze.partition, &s->analyze.n_partition));
    }
    SC_TRY(sc_p_expect_kw(p, SC_KW_COMPUTE));
    SC_TRY(sc_p_expect_kw(p, SC_KW_STATISTICS));
    struct sc_str word = sc_p_text(p, sc_p_tok(p));
    if (sc_p_tok(p)->kind == SC_TK_WORD && !sc_p_is_kw(p, SC_KW_FOR)) {
        if (!sc_str_ieqc(word, "noscan")) return sc_error_at(SC_ERR(ANALYZE_WORD, {"ctx", SC_F(SC_STR_FMT, SC_STR_ARG(word))}), sc_p_place(p, p->at));
        s->analyze.noscan = true;
        sc_p_next(p);
    }
    if (!sc_p_take_kw(p, SC_KW_FOR)) return NULL;
    s->analyze.all_columns = sc_p_take_kw(p, SC_KW_ALL);
    SC_TRY(sc_p_expect_kw(p, SC_KW_COLUMNS));
    return s->analyze.all_columns ? NULL : sc_p_idents(p, &s->analyze.columns, &s->analyze.n_columns);
}
