/* Expressions, but for literals and function calls. */
#include "step.h"
#include "java/java.h"

struct sc_error *sc_plan_name(struct sc_df_planner *p, const char *text, struct sc_ast_name *ret) {
    SC_VEC(struct sc_str) parts = {0};
    char *copy = sc_arena_strdup(p->a, text ? text : "");
    SC_TRY_ALLOC(copy);
    for (char *from = copy;; from++) {
        char *start = from;
        char *to = from;
        bool quoted = *from == '`';
        for (from += quoted; *from && (quoted ? *from != '`' || from[1] == '`' : !strchr(".`", *from)); from++) {
            from += *from == '`';
            *to++ = *from;
        }
        bool closed = quoted && *from == '`';
        from += closed;
        if (quoted != closed || (*from && *from != '.') || (!quoted && to == start && *copy))
            return SC_ERR(ATTRIBUTE_NAME, {"name", text});
        SC_TRY_ALLOC(sc_vec_push(p->a, &parts, ((struct sc_str){start, (size_t)(to - start)})));
        if (!*from)
            break;
    }
    *ret = (struct sc_ast_name){.n = (uint32_t)parts.n, .parts = parts.v};
    return NULL;
}

static struct sc_error *copy_names(struct sc_df_planner *p, char *const *names, size_t n, struct sc_ast_name *ret) {
    struct sc_str *parts = SC_NEW_N(p->a, struct sc_str, n);
    SC_TRY_ALLOC(parts);
    if (!n)
        return sc_plan_invalid("an alias or a lambda variable has no name");
    for (size_t i = 0; i < n; i++)
        parts[i] = sc_tree_copy(p, sc_str_c(names[i]));
    *ret = (struct sc_ast_name){.n = (uint32_t)n, .quoted = 1, .parts = parts};
    return NULL;
}

static struct sc_error *new_node(struct sc_df_planner *p, enum sc_ast_expr_kind kind, const Connect__Expression *child,
                                 struct sc_ast_expr **ret) {
    sc_tree_expr arg = NULL;
    bool is_leaf = kind == SC_A_COLUMN || kind == SC_A_STAR;
    if (!is_leaf)
        SC_TRY(sc_plan_expr(p, child, &arg));
    *ret = sc_tree_node(p, kind, &arg, !is_leaf);
    return *ret ? NULL : sc_tree_error(p);
}

/* ---- names ---- */

static struct sc_error *attribute(struct sc_df_planner *p, const Connect__Expression__UnresolvedAttribute *m,
                                  struct sc_ast_expr **ret) {
    SC_TRY(new_node(p, SC_A_COLUMN, NULL, ret));
    SC_TRY(sc_plan_name(p, m->unparsed_identifier, &(*ret)->name));
    return m->has_plan_id ? sc_plan_column_owner(p, m->plan_id, *ret) : NULL;
}

static struct sc_error *star(struct sc_df_planner *p, const Connect__Expression__UnresolvedStar *m,
                             struct sc_ast_expr **ret) {
    SC_TRY(new_node(p, SC_A_STAR, NULL, ret));
    if (!m->unparsed_target)
        return m->has_plan_id ? sc_plan_column_owner(p, m->plan_id, *ret) : NULL;
    if (!sc_str_ends(sc_str_c(m->unparsed_target), SC_STR(".*")))
        return sc_plan_invalid("the target of a star does not end in .*");
    SC_TRY(sc_plan_name(p, m->unparsed_target, &(*ret)->name));
    (*ret)->name.n--;
    return NULL;
}

/* `pattern` or table.`pattern`; anything else is a plain name. */
static struct sc_error *regex(struct sc_df_planner *p, const Connect__Expression__UnresolvedRegex *m,
                              struct sc_ast_expr **ret) {
    struct sc_str text = sc_str_c(m->col_name);
    const char *open = text.n > 2 && text.p[text.n - 1] == '`' ? strchr(text.p, '`') : NULL;
    size_t at = open ? (size_t)(open - text.p) : 0;
    bool is_pattern = open && at + 2 < text.n && (!at || (at > 1 && open[-1] == '.'));
    SC_TRY(new_node(p, is_pattern ? SC_A_STAR : SC_A_COLUMN, NULL, ret));
    if (m->has_plan_id && !at)
        SC_TRY(sc_plan_id(m->plan_id, &(*ret)->plan_id));
    if (!is_pattern)
        return sc_plan_name(p, m->col_name, &(*ret)->name);
    struct sc_ast_more *more = SC_NEW(p->a, struct sc_ast_more);
    SC_TRY_ALLOC(more);
    more->pattern = sc_tree_copy(p, sc_str_sub(text, at + 1, text.n - 1));
    (*ret)->more = more;
    return at ? sc_plan_name(p, sc_tree_copy(p, sc_str_sub(text, 0, at - 1)).p, &(*ret)->name) : NULL;
}

struct sc_error *sc_plan_alias_expr(struct sc_df_planner *p, const Connect__Expression__Alias *m, sc_tree_expr *ret) {
    struct sc_ast_expr *x;
    SC_TRY(new_node(p, SC_A_ALIAS, m->expr, &x));
    SC_TRY(copy_names(p, m->name, m->n_name, &x->name));
    const struct sc_ast_expr *inner = x->args[0];
    if (inner->kind == SC_A_ALIAS) {
        x->args = inner->args;
        x->more = inner->more;
    }
    *ret = x;
    if (!m->metadata)
        return NULL;
    struct sc_ast_more *more = SC_NEW(p->a, struct sc_ast_more);
    struct sc_field *declared = SC_NEW(p->a, struct sc_field);
    if (!more || !declared)
        return sc_error_no_memory();
    more->declared = declared;
    x->more = more;
    return sc_plan_metadata(p, m->metadata, declared);
}

static struct sc_error *lambda(struct sc_df_planner *p, const Connect__Expression__LambdaFunction *m,
                               struct sc_ast_expr **ret) {
    char **names = SC_NEW_N(&p->scratch, char *, m->n_arguments);
    SC_TRY_ALLOC(names);
    for (size_t i = 0; i < m->n_arguments; i++) {
        if (m->arguments[i]->n_name_parts != 1)
            return sc_plan_invalid("a lambda's parameter does not have exactly one name");
        names[i] = m->arguments[i]->name_parts[0];
    }
    SC_TRY(new_node(p, SC_A_LAMBDA, m->function, ret));
    return copy_names(p, names, m->n_arguments, &(*ret)->name);
}

/* ---- casts ---- */

static struct sc_error *cast(struct sc_df_planner *p, const Connect__Expression__Cast *m, struct sc_ast_expr **ret) {
    bool ansi = sc_conf_bool(sc_session_conf(p->session), SC_K_ANSI_ENABLED);
    if (m->eval_mode == (ansi ? CONNECT__EXPRESSION__CAST__EVAL_MODE__EVAL_MODE_LEGACY
                              : CONNECT__EXPRESSION__CAST__EVAL_MODE__EVAL_MODE_ANSI))
        return SC_ERR(UNSUPPORTED_FEATURE, {"feature", "a cast in another mode than spark.sql.ansi.enabled sets"});
    SC_TRY(new_node(p, SC_A_CAST, m->expr, ret));
    (*ret)->try_cast = m->eval_mode == CONNECT__EXPRESSION__CAST__EVAL_MODE__EVAL_MODE_TRY;
    if (m->cast_to_type_case == CONNECT__EXPRESSION__CAST__CAST_TO_TYPE_TYPE_STR)
        return sc_plan_type_text(p, sc_str_c(m->type_str), &(*ret)->type);
    return sc_plan_type(p, m->type, &(*ret)->type);
}

/* ---- windows ---- */

struct sc_error *sc_plan_sort_keys(struct sc_df_planner *p, Connect__Expression__SortOrder *const *m, size_t n,
                                   struct sc_ast_sort **ret) {
    SC_TRY_ALLOC(*ret = SC_NEW_N(p->a, struct sc_ast_sort, n));
    for (size_t i = 0; i < n; i++) {
        struct sc_ast_sort *key = &(*ret)[i];
        SC_TRY(sc_plan_expr(p, m[i]->child, &key->expr));
        key->desc = m[i]->direction == CONNECT__EXPRESSION__SORT_ORDER__SORT_DIRECTION__SORT_DIRECTION_DESCENDING;
        key->nulls_last = m[i]->null_ordering
                              ? m[i]->null_ordering == CONNECT__EXPRESSION__SORT_ORDER__NULL_ORDERING__SORT_NULLS_LAST
                              : key->desc;
    }
    return NULL;
}

/* A client gives distances to the following rows, and negative ones to the preceding rows. */
static struct sc_error *bound(struct sc_df_planner *p, const Connect__Expression__Window__WindowFrame__FrameBoundary *m,
                              enum sc_bound_kind unbounded, struct sc_ast_bound *ret) {
    if (!m || !m->boundary_case)
        return sc_plan_invalid("a window frame lacks a bound");
    if (m->boundary_case != CONNECT__EXPRESSION__WINDOW__WINDOW_FRAME__FRAME_BOUNDARY__BOUNDARY_VALUE) {
        bool current =
            m->boundary_case == CONNECT__EXPRESSION__WINDOW__WINDOW_FRAME__FRAME_BOUNDARY__BOUNDARY_CURRENT_ROW;
        ret->kind = (uint8_t)(current ? SC_BOUND_CURRENT_ROW : unbounded);
        return NULL;
    }
    SC_TRY(sc_plan_expr(p, m->value, &ret->offset));
    ret->kind = SC_BOUND_FOLLOWING;
    const struct sc_ast_expr *x = ret->offset;
    if (x->kind != SC_A_LITERAL || !sc_type_is_integral(x->type) || x->value.null || x->value.i == INT64_MIN)
        return NULL;
    int64_t distance = x->value.i < 0 ? -x->value.i : x->value.i;
    ret->kind = x->value.i < 0 ? SC_BOUND_PRECEDING : SC_BOUND_FOLLOWING;
    ret->offset = distance > INT32_MAX ? sc_tree_long(p, distance) : sc_tree_int(p, (int32_t)distance);
    return NULL;
}

static struct sc_error *window_spec(struct sc_df_planner *p, const Connect__Expression__Window *m,
                                    struct sc_ast_window *ret, uint32_t *ret_depth) {
    sc_tree_expr *partition;
    struct sc_ast_sort *order;
    SC_TRY(sc_plan_exprs(p, m->partition_spec, m->n_partition_spec, &partition));
    SC_TRY(sc_plan_sort_keys(p, m->order_spec, m->n_order_spec, &order));
    *ret = (struct sc_ast_window){.partition = partition,
                                  .n_partition = (uint32_t)m->n_partition_spec,
                                  .order = order,
                                  .n_order = (uint32_t)m->n_order_spec};
    for (uint32_t i = 0; i < ret->n_partition; i++)
        *ret_depth = SC_MAX(*ret_depth, (uint32_t)partition[i]->depth);
    for (uint32_t i = 0; i < ret->n_order; i++)
        *ret_depth = SC_MAX(*ret_depth, (uint32_t)order[i].expr->depth);
    if (!m->frame_spec)
        return NULL;
    bool rows = m->frame_spec->frame_type == CONNECT__EXPRESSION__WINDOW__WINDOW_FRAME__FRAME_TYPE__FRAME_TYPE_ROW;
    ret->frame = rows ? SC_FRAME_ROWS : SC_FRAME_RANGE;
    SC_TRY(bound(p, m->frame_spec->lower, SC_BOUND_UNBOUNDED_PRECEDING, &ret->start));
    return bound(p, m->frame_spec->upper, SC_BOUND_UNBOUNDED_FOLLOWING, &ret->end);
}

static struct sc_error *window(struct sc_df_planner *p, const Connect__Expression__Window *m,
                               struct sc_ast_expr **ret) {
    struct sc_ast_window *over = SC_NEW(p->a, struct sc_ast_window);
    const Connect__Expression *function = m->window_function;
    sc_tree_expr x;
    uint32_t depth = 0;
    if (!over || !(*ret = SC_NEW(p->a, struct sc_ast_expr)))
        return sc_error_no_memory();
    SC_TRY(window_spec(p, m, over, &depth));
    if (function && function->expr_type_case == CONNECT__EXPRESSION__EXPR_TYPE_UNRESOLVED_FUNCTION) {
        SC_TRY(sc_plan_function(p, function->unresolved_function, over, &x));
    } else {
        SC_TRY(sc_plan_expr(p, function, &x));
        x = sc_plan_over(p, x, over);
        SC_TRY(sc_tree_error(p));
    }
    **ret = *x;
    (*ret)->depth = (uint16_t)SC_MAX((uint32_t)x->depth, SC_MIN(depth + 1, SC_AST_DEPTH_MAX));
    return NULL;
}

/* ---- subqueries ---- */

static struct sc_error *subquery_of(struct sc_df_planner *p, int64_t plan_id, const struct sc_ast_query **ret) {
    const uint64_t id = (uint64_t)plan_id;
    const struct sc_ast_rel *rel;
    Connect__Relation *r = sc_map_remove(&p->references, sc_map_key_u64(&id)); /* so that it cannot include itself */
    if (!r)
        return sc_plan_invalid(SC_F("no relation has the plan ID %" PRId64 " of a subquery", plan_id));
    p->correlated++;
    struct sc_error *e = sc_plan_tree(p, r, &rel);
    p->correlated--;
    if (!sc_map_put(&p->scratch, &p->references, sc_map_key_u64(&id), r) && !e)
        e = sc_error_no_memory();
    SC_TRY(e);
    rel = sc_tree_query(p, (struct sc_ast_query){.body = sc_tree_filter(p, rel, NULL)});
    SC_TRY(sc_tree_error(p));
    *ret = rel->query;
    return NULL;
}

static struct sc_error *table_argument(struct sc_df_planner *p, const Connect__SubqueryExpression__TableArgOptions *m,
                                       struct sc_ast_expr **ret) {
    struct sc_ast_more *more = SC_NEW(p->a, struct sc_ast_more);
    struct sc_ast_window *layout = SC_NEW(p->a, struct sc_ast_window);
    sc_tree_expr *partition;
    struct sc_ast_sort *order;
    *ret = sc_tree_node(p, SC_A_TABLE_ARG, NULL, 0);
    if (!more || !layout || !*ret)
        return sc_error_no_memory();
    (*ret)->more = more;
    more->over = layout;
    if (!m)
        return NULL;
    SC_TRY(sc_plan_exprs(p, m->partition_spec, m->n_partition_spec, &partition));
    SC_TRY(sc_plan_sort_keys(p, m->order_spec, m->n_order_spec, &order));
    if (m->with_single_partition && m->n_partition_spec)
        return sc_plan_invalid("a table argument has both partition keys and a single partition");
    more->single_partition = m->with_single_partition;
    *layout = (struct sc_ast_window){.n_partition = (uint32_t)m->n_partition_spec,
                                     .partition = partition,
                                     .n_order = (uint32_t)m->n_order_spec,
                                     .order = order};
    return NULL;
}

static struct sc_error *subquery(struct sc_df_planner *p, const Connect__SubqueryExpression *m,
                                 struct sc_ast_expr **ret) {
    sc_tree_expr *values;
    SC_TRY(sc_plan_exprs(p, m->in_subquery_values, m->n_in_subquery_values, &values));
    sc_tree_expr left =
        m->n_in_subquery_values == 1 ? values[0] : sc_tree_node(p, SC_A_ROW, values, m->n_in_subquery_values);
    switch (m->subquery_type) {
    case CONNECT__SUBQUERY_EXPRESSION__SUBQUERY_TYPE__SUBQUERY_TYPE_SCALAR:
        *ret = sc_tree_node(p, SC_A_SUBQUERY, NULL, 0);
        break;
    case CONNECT__SUBQUERY_EXPRESSION__SUBQUERY_TYPE__SUBQUERY_TYPE_EXISTS:
        *ret = sc_tree_node(p, SC_A_EXISTS, NULL, 0);
        break;
    case CONNECT__SUBQUERY_EXPRESSION__SUBQUERY_TYPE__SUBQUERY_TYPE_IN:
        *ret = sc_tree_node(p, SC_A_IN_QUERY, &left, 1);
        break;
    case CONNECT__SUBQUERY_EXPRESSION__SUBQUERY_TYPE__SUBQUERY_TYPE_TABLE_ARG:
        SC_TRY(table_argument(p, m->table_arg_options, ret));
        break;
    default:
        return sc_plan_invalid("a subquery is of an unknown kind");
    }
    SC_TRY(sc_tree_error(p));
    (*ret)->print = sc_mix64((uint64_t)m->plan_id + 1);
    return subquery_of(p, m->plan_id, &(*ret)->query);
}

/* ---- all kinds ---- */

static struct sc_error *extract(struct sc_df_planner *p, const Connect__Expression__UnresolvedExtractValue *m,
                                struct sc_ast_expr **ret) {
    sc_tree_expr *args;
    SC_TRY(sc_plan_exprs(p, (Connect__Expression *const[]){m->child, m->extraction}, 2, &args));
    *ret = sc_tree_node(p, SC_A_SUBSCRIPT, args, 2);
    return NULL;
}

static struct sc_error *update_fields(struct sc_df_planner *p, const Connect__Expression__UpdateFields *m,
                                      struct sc_ast_expr **ret) {
    struct sc_ast_expr *path;
    sc_tree_expr args[3] = {0};
    SC_TRY(sc_plan_expr(p, m->struct_expression, &args[0]));
    SC_TRY(new_node(p, SC_A_COLUMN, NULL, &path));
    SC_TRY(sc_plan_name(p, m->field_name, &path->name));
    args[1] = path;
    if (m->value_expression)
        SC_TRY(sc_plan_expr(p, m->value_expression, &args[2]));
    *ret = sc_tree_call(p, "internal update_fields", args, m->value_expression ? 3 : 2);
    return NULL;
}

static struct sc_error *call_function(struct sc_df_planner *p, const Connect__CallFunction *m,
                                      struct sc_ast_expr **ret) {
    sc_tree_expr *args;
    SC_TRY(sc_plan_exprs(p, m->arguments, m->n_arguments, &args));
    *ret = sc_tree_node(p, SC_A_CALL, args, m->n_arguments);
    return *ret ? sc_plan_name(p, m->function_name, &(*ret)->name) : NULL;
}

static struct sc_error *unsupported(const Connect__Expression *m) {
    const ProtobufCFieldDescriptor *f =
        protobuf_c_message_descriptor_get_field(m->base.descriptor, (unsigned)m->expr_type_case);
    if (!f)
        return sc_plan_invalid("an expression is empty, or of a kind that is newer than Spark 4.3");
    if (m->expr_type_case == CONNECT__EXPRESSION__EXPR_TYPE_SORT_ORDER)
        return SC_ERR(NOT_IN_OPERATOR, {"invalidExprSqls", "asc() or desc()"});
    return SC_ERR(UNSUPPORTED_FEATURE, {"feature", SC_F("the expression %s", f->name)});
}

static struct sc_error *node(struct sc_df_planner *p, const Connect__Expression *m, struct sc_ast_expr **ret) {
    switch (m->expr_type_case) {
    case CONNECT__EXPRESSION__EXPR_TYPE_UNRESOLVED_ATTRIBUTE:
        return attribute(p, m->unresolved_attribute, ret);
    case CONNECT__EXPRESSION__EXPR_TYPE_UNRESOLVED_STAR:
        return star(p, m->unresolved_star, ret);
    case CONNECT__EXPRESSION__EXPR_TYPE_UNRESOLVED_REGEX:
        return regex(p, m->unresolved_regex, ret);
    case CONNECT__EXPRESSION__EXPR_TYPE_CAST:
        return cast(p, m->cast, ret);
    case CONNECT__EXPRESSION__EXPR_TYPE_WINDOW:
        return window(p, m->window, ret);
    case CONNECT__EXPRESSION__EXPR_TYPE_LAMBDA_FUNCTION:
        return lambda(p, m->lambda_function, ret);
    case CONNECT__EXPRESSION__EXPR_TYPE_UNRESOLVED_NAMED_LAMBDA_VARIABLE:
        SC_TRY(new_node(p, SC_A_COLUMN, NULL, ret));
        return copy_names(p, m->unresolved_named_lambda_variable->name_parts,
                          m->unresolved_named_lambda_variable->n_name_parts, &(*ret)->name);
    case CONNECT__EXPRESSION__EXPR_TYPE_NAMED_ARGUMENT_EXPRESSION:
        SC_TRY(new_node(p, SC_A_NAMED_ARG, m->named_argument_expression->value, ret));
        return copy_names(p, &m->named_argument_expression->key, 1, &(*ret)->name);
    case CONNECT__EXPRESSION__EXPR_TYPE_UNRESOLVED_EXTRACT_VALUE:
        return extract(p, m->unresolved_extract_value, ret);
    case CONNECT__EXPRESSION__EXPR_TYPE_UPDATE_FIELDS:
        return update_fields(p, m->update_fields, ret);
    case CONNECT__EXPRESSION__EXPR_TYPE_CALL_FUNCTION:
        return call_function(p, m->call_function, ret);
    case CONNECT__EXPRESSION__EXPR_TYPE_COMMON_INLINE_USER_DEFINED_FUNCTION:
        return sc_plan_python_call(p, m->common_inline_user_defined_function, ret);
    case CONNECT__EXPRESSION__EXPR_TYPE_TYPED_AGGREGATE_EXPRESSION:
        return sc_plan_java_row_call(p, m->typed_aggregate_expression->scalar_scala_udf, "Aggregator", true, ret);
    case CONNECT__EXPRESSION__EXPR_TYPE_SUBQUERY_EXPRESSION:
        return subquery(p, m->subquery_expression, ret);
    default:
        return unsupported(m);
    }
}

static struct sc_error *expression(struct sc_df_planner *p, const Connect__Expression *m, sc_tree_expr *ret) {
    struct sc_ast_expr *x = NULL;
    if (!m)
        return sc_plan_invalid("an expression is missing");
    switch (m->expr_type_case) {
    case CONNECT__EXPRESSION__EXPR_TYPE_LITERAL:
        return sc_plan_literal(p, m->literal, ret);
    case CONNECT__EXPRESSION__EXPR_TYPE_UNRESOLVED_FUNCTION:
        SC_TRY(sc_plan_function(p, m->unresolved_function, NULL, ret));
        break;
    case CONNECT__EXPRESSION__EXPR_TYPE_ALIAS:
        SC_TRY(sc_plan_alias_expr(p, m->alias, ret));
        break;
    case CONNECT__EXPRESSION__EXPR_TYPE_EXPRESSION_STRING: {
        const ProtobufCBinaryData *text = &m->expression_string->expression;
        const struct sc_str sql = {text->data ? (const char *)text->data : "", text->len};
        return sc_parse_expression(p->a, sc_session_conf(p->session), sql, ret);
    }
    default:
        SC_TRY(node(p, m, &x));
        *ret = x;
    }
    return sc_tree_error(p);
}

struct sc_error *sc_plan_expr(struct sc_df_planner *p, const Connect__Expression *m, sc_tree_expr *ret) {
    SC_TRY(expression(p, m, ret));
    const Connect__Origin *origin = m->common ? m->common->origin : NULL;
    if (!p->place_of || !origin || origin->function_case != CONNECT__ORIGIN__FUNCTION_PYTHON_ORIGIN || (*ret)->at.set)
        return NULL;
    struct sc_ast_expr *placed = SC_NEW(p->a, struct sc_ast_expr);
    SC_TRY_ALLOC(placed);
    *placed = **ret;
    placed->at = p->place_of(p->arg, origin->python_origin);
    *ret = placed;
    return NULL;
}

struct sc_error *sc_plan_exprs(struct sc_df_planner *p, Connect__Expression *const *m, size_t n, sc_tree_expr **ret) {
    SC_TRY_ALLOC(*ret = SC_NEW_N(p->a, sc_tree_expr, n));
    for (size_t i = 0; i < n; i++)
        SC_TRY(sc_plan_expr(p, m[i], &(*ret)[i]));
    return NULL;
}
