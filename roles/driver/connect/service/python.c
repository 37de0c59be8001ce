/* A session's Python state: the functions that it has registered for SQL, and what its jobs are told about it. */
#include "service.h"

#include "base/names/name.h"

#define FUNCTIONS_MAX 10000u

/* A function in memory of its own. */
struct registered {
    struct sc_python_function function; /* first */
    struct sc_arena mem;
};

static void registered_free(const struct sc_python_function *function) {
    struct sc_arena mem = ((const struct registered *)function)->mem;
    sc_arena_free(&mem);
}

static bool copy_into(struct sc_arena *a, const struct sc_python_function *from, struct sc_python_function *to) {
    *to = *from;
    to->name = sc_arena_str(a, from->name);
    to->record = sc_arena_str(a, from->record);
    to->returns = from->returns ? sc_type_copy(a, from->returns) : NULL;
    to->takes = from->takes ? sc_type_copy(a, from->takes) : NULL;
    return to->name.p && to->record.p && (to->returns || !from->returns) && (to->takes || !from->takes);
}

/* NULL: out of memory. */
static const struct sc_python_function *copy_function(const struct sc_python_function *from) {
    struct sc_arena mem = {0};
    struct registered *to = SC_NEW(&mem, struct registered);
    if (!to)
        return NULL;
    const bool is_copied = copy_into(&mem, from, &to->function);
    to->mem = mem;
    if (is_copied)
        return &to->function;
    sc_arena_free(&mem);
    return NULL;
}

static struct sc_error *add_function(struct sc_connect_session *s, const struct sc_python_function *function) {
    const struct sc_python_function *old =
        sc_python_registered(&s->python, function->name, function->kind == SC_PYTHON_TABLE);
    size_t i = 0;
    while (i < s->functions.n && s->functions.v[i] != old)
        i++;
    if (i == FUNCTIONS_MAX)
        return SC_ERR(CONNECT_LIMIT, {"limit", SC_F("%u registered functions of a session", FUNCTIONS_MAX)},
                      {"remedy", "reuse their names"});
    if (!sc_vec_reserve1(&s->python_mem, &s->functions))
        return sc_error_no_memory();
    s->python.functions = s->functions.v;
    SC_TRY_ALLOC(function = copy_function(function));
    if (i < s->functions.n)
        registered_free(s->functions.v[i]);
    else
        s->python.n_functions = (uint32_t)++s->functions.n;
    s->functions.v[i] = function;
    return NULL;
}

struct sc_error *sc_python_register(struct sc_request *r, const Connect__CommonInlineUserDefinedFunction *m) {
    struct sc_python_function *function;
    SC_TRY(sc_plan_python_function(&r->planner, m, &function));
    if (function->kind == SC_PYTHON_MAP)
        return sc_request_invalid("a function of groups or partitions cannot be registered");
    return add_function(r->session, function);
}

struct sc_error *sc_python_register_table(struct sc_request *r,
                                          const Connect__CommonInlineUserDefinedTableFunction *m) {
    struct sc_python_function *function;
    SC_TRY(sc_plan_python_table_function(&r->planner, m, &function));
    return add_function(r->session, function);
}

static void unregister(const struct sc_python_session *python, struct sc_str name) {
    struct sc_connect_session *s = SC_CONTAINER_OF((void *)(uintptr_t)python, struct sc_connect_session, python);
    size_t kept = 0;
    for (size_t i = 0; i < s->functions.n; i++) {
        if (sc_name_lower_eq(s->functions.v[i]->name, name))
            registered_free(s->functions.v[i]);
        else
            s->functions.v[kept++] = s->functions.v[i];
    }
    s->functions.n = kept;
    s->python.n_functions = (uint32_t)kept;
}

struct sc_error *sc_python_state_init(struct sc_connect_session *s) {
    s->python.unregister = unregister;
    s->python.id = sc_str_c(s->server_side_id.text);
    s->python.record = SC_STR("");
    sc_session_set_python(s->sql, &s->python);
    return NULL;
}

struct sc_error *sc_python_state_refresh(struct sc_connect_session *s) {
    struct sc_buf *copy = &s->python_record;
    pthread_mutex_lock(&s->server->mutex);
    copy->n = s->n_artifact_bytes;
    if (copy->n < s->artifact_record.n)
        sc_put_bytes(copy, s->artifact_record.p + copy->n, s->artifact_record.n - copy->n);
    s->n_artifact_bytes = copy->n;
    sc_streams_put_batch(s, copy);
    sc_put_bytes(copy, s->host_record.p, s->host_record.n);
    pthread_mutex_unlock(&s->server->mutex);
    s->python.record = copy->n ? sc_wire_bytes(copy) : SC_STR("");
    return copy->failed ? sc_error_no_memory() : NULL;
}

struct sc_error *sc_python_state_clone(const struct sc_connect_session *from, struct sc_connect_session *to) {
    for (size_t i = 0; i < from->functions.n; i++)
        SC_TRY(add_function(to, from->functions.v[i]));
    return NULL;
}

struct sc_error *sc_python_state_copy(const struct sc_connect_session *s, struct sc_arena *a,
                                      struct sc_python_session *ret) {
    const uint32_t n = s->python.n_functions;
    struct sc_python_function *copies = SC_NEW_N(a, struct sc_python_function, n);
    const struct sc_python_function **functions = SC_NEW_N(a, const struct sc_python_function *, n);
    *ret = (struct sc_python_session){sc_arena_str(a, s->python.id), sc_arena_str(a, s->python.record), n, functions};
    if (!copies || !functions || !ret->id.p || !ret->record.p)
        return sc_error_no_memory();
    for (uint32_t i = 0; i < n; i++) {
        functions[i] = &copies[i];
        if (!copy_into(a, s->python.functions[i], &copies[i]))
            return sc_error_no_memory();
    }
    return NULL;
}

void sc_python_state_free(struct sc_connect_session *s) {
    for (size_t i = 0; i < s->functions.n; i++)
        registered_free(s->functions.v[i]);
    sc_buf_free(&s->python_record);
    sc_buf_free(&s->host_record);
    sc_arena_free(&s->python_mem);
}
