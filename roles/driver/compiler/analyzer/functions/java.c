/* What Java and Scala functions have beyond Python's: typed parameters, and classes that say what they return. */
#include "functions.h"
#include "roles/common/column/json.h"
#include "roles/common/plan/record.h"
#include "roles/driver/compiler/analyzer/expression/expression.h"
#include "roles/driver/compiler/analyzer/types/types.h"
#include "roles/driver/compiler/python.h"

static struct sc_error *check_count(struct sc_an *an, const struct sc_python_function *fn, uint32_t n) {
    if (!fn->takes || fn->takes->n_fields == n)
        return NULL;
    return SC_ERR(WRONG_NUM_ARGS, {"functionName", sc_an_quote(an, &fn->name, 1)},
                  {"expectedNum", SC_F("%" PRIu32, fn->takes->n_fields)}, {"actualNum", SC_F("%" PRIu32, n)});
}

/* As in Spark, a decimal keeps its digits, and the worker matches a struct with its class. */
static struct sc_error *cast_argument(struct sc_frame *f, const struct sc_type *wanted, struct sc_typed *x) {
    const struct sc_type *given = x->e->type;
    const bool stays = (sc_type_has(given, SC_T_DECIMAL) && sc_type_has(wanted, SC_T_DECIMAL)) ||
                       (sc_type_has(wanted, SC_T_STRUCT) && given->id != SC_T_VOID);
    if (stays)
        return NULL;
    SC_TRY_ALLOC(wanted = sc_type_copy(f->an->a, wanted));
    const struct sc_type *to = sc_co_implicit(&f->an->types, given, SC_WANT_TYPE, wanted);
    return to ? sc_an_cast(f, x, to) : NULL;
}

struct sc_error *sc_an_java_argument(struct sc_frame *f, const struct sc_ast_expr *call,
                                     const struct sc_python_function *fn, uint32_t i, struct sc_typed *x) {
    if (call->args[i]->kind == SC_A_NAMED_ARG)
        return SC_ERR(UNSUPPORTED_FEATURE, {"feature", "named arguments of a Java or Scala function"});
    SC_TRY(check_count(f->an, fn, call->n_args));
    return fn->takes ? cast_argument(f, fn->takes->fields[i].type, x) : NULL;
}

/* Spark gives null instead of calling a function with null for a primitive parameter. */
static bool may_be_skipped(const struct sc_expr *const *args, uint32_t n) {
    for (uint32_t i = 0; i < n; i++) {
        const struct sc_type *t = args[i]->type;
        if (args[i]->nullable && (t->id == SC_T_BOOLEAN || (sc_type_is_numeric(t) && t->id != SC_T_DECIMAL)))
            return true;
    }
    return false;
}

static struct sc_error *read_description(struct sc_an *an, struct sc_str reply, struct sc_python_function *fn) {
    struct sc_str rest = reply, record = fn->record, text, name = fn->name;
    fn->returns = sc_record_find(&rest, "returns", &text) ? sc_type_from_json(an->a, text) : NULL;
    fn->is_deterministic = !sc_record_number(reply, "nondeterministic");
    fn->is_never_null = sc_record_number(reply, "never null");
    if (fn->returns)
        return sc_record_find(&rest, "resolved", &text) ? sc_record_append(an->a, &fn->record, "resolved", text) : NULL;
    (void)sc_record_find(&record, "class", &name);
    const char *reason =
        sc_record_find(&reply, "refusal", &text) ? sc_arena_str(an->a, text).p : "its type is unknown.";
    SC_TRY_ALLOC(reason);
    return SC_ERR(JAVA_FUNCTION, {"className", SC_F(SC_STR_FMT, SC_STR_ARG(name))},
                  {"functionName", sc_an_quote(an, &fn->name, 1)}, {"reason", reason});
}

/* Hive's functions and Catalyst's expressions may require a constant. One that fails is left to fail when it runs. */
static void put_parameter(struct sc_an *an, struct sc_buf *b, const struct sc_expr *x) {
    struct sc_buf json = {0};
    const bool is_plain = sc_type_is_numeric(x->type) || sc_type_is_string(x->type) || x->type->id == SC_T_BOOLEAN;
    const struct sc_expr *text =
        is_plain && sc_an_is_constant(x) ? sc_expr_cast(an->a, x, sc_type_of(SC_T_STRING), SC_ANSI) : NULL;
    sc_type_json(&json, x->type);
    sc_record_move(b, "type", &json);
    sc_record_put_number(b, "nullable", x->nullable);
    if (text)
        sc_error_free(sc_an_fold(an, text, &text));
    if (text && text->kind == SC_X_LITERAL && !text->value->null)
        sc_record_put(b, "constant", text->value->s);
}

/* The analysis fails at first, and is repeated with a worker's answer. */
static struct sc_error *describe_class(struct sc_an *an, const struct sc_expr *const *args, uint32_t n,
                                       struct sc_python_function *fn) {
    struct sc_fact_request call = {.n_parts = 1, .is_bytes = true, .is_python_call = true};
    struct sc_buf types = {0}, request = {0};
    for (uint32_t i = 0; i < n; i++) {
        struct sc_buf parameter = {0};
        put_parameter(an, &parameter, args[i]);
        sc_record_move(&types, "parameter", &parameter);
    }
    sc_put_bytes(&request, fn->record.p, fn->record.n);
    sc_record_move(&request, "parameters", &types);
    SC_TRY(sc_buf_finish(&request, an->a, &fn->record));
    sc_record_put(&request, SC_JAVA_WORK, SC_STR("describe")); /* the first such field counts */
    sc_put_bytes(&request, fn->record.p, fn->record.n);
    SC_TRY(sc_buf_finish(&request, an->a, &call.parts[2]));
    SC_TRY_ALLOC((call.parts[1] = sc_arena_str(an->a, fn->name)).p);
    const struct sc_fact *reply = sc_an_fact(an, &call);
    if (!reply)
        SC_TRY_ALLOC(sc_vec_push(an->a, &an->needs, call));
    return read_description(an, reply ? reply->bytes : SC_STR(""), fn);
}

struct sc_error *sc_an_java_result(struct sc_an *an, const struct sc_expr *const *args, uint32_t n,
                                   struct sc_python_function *fn) {
    SC_TRY(check_count(an, fn, n));
    fn->is_never_null &= fn->kind == SC_PYTHON_AGGREGATE || !may_be_skipped(args, n);
    return fn->returns ? NULL : describe_class(an, args, n, fn);
}

struct sc_error *sc_an_java_routine(struct sc_frame *f, const struct sc_ast_expr *x, const struct sc_fact *fact,
                                    struct sc_typed *ret) {
    const struct sc_routine *r = fact->routine;
    struct sc_python_function fn = {.name = r->name, .kind = SC_PYTHON_SCALAR, .family = SC_PYTHON_OF_JVM};
    struct sc_str body = r->body, class_name;
    struct sc_buf record = {0};
    (void)sc_path_next(&body, &class_name);
    sc_record_put(&record, SC_JAVA_WORK, SC_STR("scalar"));
    sc_record_put(&record, "class", class_name);
    sc_put_bytes(&record, fact->bytes.p, fact->bytes.n);
    SC_TRY(sc_buf_finish(&record, f->an->a, &fn.record));
    return sc_error_at(sc_an_python_call(f, x, &fn, ret), x->at);
}
