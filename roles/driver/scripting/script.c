/* Scripts: an interpreter above the compiler. Each statement is analysed and run when its turn comes.
 *
 * Blocks being run form a chain of frames, innermost first; a frame has the variables, conditions, cursors and handlers of its block.
 * An error looks for a handler outwards from where it happened. A handler runs in its own block's frame, whose handlers do not count
 * meanwhile; after an EXIT handler the block is left, after a CONTINUE handler the statement behind the one that failed is next.
 * The script answers with the rows of its last query. */
#include "roles/driver/session/variables.h"
#include "scripting.h"
#include "base/names/name.h"
#include "roles/common/expr/eval/program.h"

struct cursor {
    struct sc_str name;
    const struct sc_ast_statement *query;
    struct sc_result *rows; /* NULL: closed */
    const struct sc_batch *batch;
    uint32_t next;
};

struct frame {
    struct frame *up;
    const struct sc_ast_step *block; /* NULL: a row of FOR */
    struct sc_var_scope vars;
    struct cursor *cursors;
    bool handling;
};

enum flow {
    NEXT,
    LEAVE,   /* to the step labelled `label` */
    ITERATE,
    EXIT,    /* the block of `exit` ends: its handler has run */
    FAIL,    /* `error` */
};

struct script {
    struct sc_run *x;
    struct frame *frame;
    struct sc_result *last;
    struct sc_error *error;
    struct sc_str label;
    const struct frame *exit;
};

static enum flow run_step(struct script *s, const struct sc_ast_step *step);

/* ---- errors ---- */

static bool state_starts(const struct sc_error *e, const char *class) { return strncmp(sc_error_sqlstate(e), class, 2) == 0; }

/* UNRESOLVED_COLUMN is the condition of UNRESOLVED_COLUMN.WITH_SUGGESTION too. */
static bool names_error(struct sc_str name, const struct sc_error *e) {
    const char *all = sc_error_name(e);
    if (name.n > 1 && name.p[0] == '`') name = sc_str_sub(name, 1, name.n - 1);
    return sc_str_ieqc(name, all) || sc_str_ieq(name, (struct sc_str){all, strcspn(all, ".")});
}

/* How exactly a condition fits the error: 3 by name, 2 by SQLSTATE, 1 as one of many; 0: not. A condition that the script declares is no
 * error's, whatever its SQLSTATE. */
static int fits(const struct sc_ast_condition *c, const struct sc_error *e) {
    if (c->kind == SC_COND_SQLEXCEPTION) return !state_starts(e, "00") && !state_starts(e, "01") && !state_starts(e, "02");
    if (c->kind == SC_COND_NOT_FOUND) return state_starts(e, "02");
    if (c->kind == SC_COND_SQLSTATE) return sc_str_eqc(c->state, sc_error_sqlstate(e)) ? 2 : 0;
    return names_error(c->name, e) ? 3 : 0;
}

static const struct sc_ast_handler *find_handler(const struct frame *f, const struct sc_error *e) {
    const struct sc_ast_handler *best = NULL;
    int most = 0;
    for (uint32_t i = 0; f->block && i < f->block->n_handlers && !f->handling; i++)
        for (uint32_t j = 0; j < f->block->handlers[i].n_conditions; j++) {
            int n = fits(&f->block->handlers[i].conditions[j], e);
            if (n <= most) continue;
            most = n;
            best = &f->block->handlers[i];
        }
    return best;
}

static void enter(struct script *s, struct frame *f) {
    s->frame = f;
    s->x->s->scope = f ? &f->vars : &s->x->s->variables;
}

/* A statement failed: its handler runs, or the script ends. */
static enum flow failed(struct script *s, struct sc_error *e) {
    struct frame *here = s->frame, *f = here;
    const struct sc_ast_handler *h = NULL;
    bool final = e->cls == SC_E_CANCELLED || e->cls == SC_E_OUT_OF_MEMORY;
    while (f && !final && !(h = find_handler(f, e))) f = f->up;
    if (!h && state_starts(e, "02")) { /* no more rows: a message, not an error */
        sc_error_free(e);
        return NEXT;
    }
    if (!h) {
        s->error = e;
        return FAIL;
    }
    sc_error_free(e);
    enter(s, f);
    f->handling = true;
    enum flow flow = run_step(s, h->action);
    f->handling = false;
    enter(s, here);
    if (flow != NEXT || h->goes_on) return flow;
    s->exit = f;
    for (struct frame *inner = here; inner != f; inner = inner->up)
        if (inner->handling) { /* the handler that failed ends, and with it its own block alone */
            s->exit = inner;
            break;
        }
    return EXIT;
}

static enum flow done(struct script *s, struct sc_error *e) { return e ? failed(s, e) : NEXT; }

/* ---- statements and conditions ---- */

/* Commands have rows of another kind, which a script does not answer with. */
static bool is_query(const struct sc_result *r) {
    while (r->inner) r = r->inner;
    return r->cursor != NULL;
}

static struct sc_error *statement(struct script *s, const struct sc_ast_statement *st) {
    struct sc_result *r;
    SC_TRY(sc_session_run_tree(s->x->s, st, s->x->r->cancel, &r));
    if (!is_query(r)) {
        sc_result_free(r);
        return NULL;
    }
    sc_result_free(s->last);
    s->last = r;
    return NULL;
}

static struct sc_error *condition(struct script *s, const struct sc_ast_expr *e, bool *ret) {
    const struct sc_schema *schema;
    struct sc_value *v;
    SC_TRY(sc_run_values(s->x, &e, 1, &schema, &v));
    const struct sc_type *t = schema->fields[0].type;
    const char *sql = SC_F(SC_STR_FMT, SC_STR_ARG(sc_str_sub(s->x->text, e->at.start, e->at.stop)));
    if (t->id != SC_T_BOOLEAN) return sc_error_at(SC_ERR(NOT_BOOLEAN_STATEMENT, {"invalidStatement", sql}), e->at);
    *ret = !v->null && v->i;
    return NULL;
}

/* ---- bodies and loops ---- */

static enum flow run_body(struct script *s, const struct sc_ast_body *b) {
    enum flow flow = NEXT;
    for (uint32_t i = 0; i < b->n && flow == NEXT; i++) flow = run_step(s, b->steps[i]);
    return flow;
}

static enum flow branches(struct script *s, const struct sc_ast_step *step) {
    for (uint32_t i = 0; i < step->n_conditions; i++) {
        bool yes = false;
        struct sc_error *e = condition(s, step->conditions[i], &yes);
        if (e) return failed(s, e);
        if (yes) return run_body(s, &step->bodies[i]);
    }
    return step->n_bodies > step->n_conditions ? run_body(s, &step->bodies[step->n_conditions]) : NEXT;
}

/* What a round of a loop means for the next one: NEXT goes on. */
static enum flow round_ended(const struct script *s, const struct sc_ast_step *step, enum flow flow) {
    return flow == ITERATE && sc_name_lower_eq(s->label, step->label) ? NEXT : flow;
}

static enum flow loop(struct script *s, const struct sc_ast_step *step) {
    for (;;) {
        bool yes = step->kind == SC_C_LOOP;
        struct sc_error *e = sc_cancel_check(s->x->r->cancel);
        if (!e && step->kind == SC_C_WHILE) e = condition(s, step->conditions[0], &yes);
        if (e) return failed(s, e);
        if (!yes && step->kind == SC_C_WHILE) return NEXT;
        enum flow flow = round_ended(s, step, run_body(s, &step->bodies[0]));
        if (flow != NEXT) return flow;
        if (step->kind == SC_C_REPEAT && (e = condition(s, step->conditions[0], &yes))) return failed(s, e);
        if (step->kind == SC_C_REPEAT && yes) return NEXT;
    }
}

/* ---- FOR ---- */

static struct sc_error *row_variables(struct script *s, const struct sc_schema *schema, const struct sc_batch *b, uint32_t row, struct sc_var_scope *to) {
    struct sc_arena a = {0};
    struct sc_error *e = NULL;
    struct sc_value v;
    for (uint32_t c = 0; c < schema->n && !e; c++) {
        const struct sc_field *f = &schema->fields[c];
        for (uint32_t i = 0; i < c && !e; i++)
            if (sc_name_lower_eq(schema->fields[i].name, f->name)) e = SC_ERR(VARIABLE_EXISTS, {"variableName", SC_F("`" SC_STR_FMT "`", SC_STR_ARG(f->name))});
        if (!e) e = sc_value_read(&a, &b->cols[c], row, &v);
        if (!e) e = sc_var_add(s->x, to, f->name, f->type, &v, NULL, SC_STR(""));
    }
    sc_arena_free(&a);
    return e;
}

static enum flow for_rows(struct script *s, const struct sc_ast_step *step, struct sc_result *r) {
    struct frame row = {.up = s->frame, .vars = {.up = s->x->s->scope, .label = step->name}};
    const struct sc_batch *b;
    enum flow flow = NEXT;
    struct sc_error *e = NULL;
    while (!e && flow == NEXT && !(e = sc_result_next(r, &b)) && b)
        for (uint32_t i = 0; i < sc_batch_count(b) && flow == NEXT && !e; i++) {
            e = row_variables(s, sc_result_schema(r), b, sc_batch_row(b, i), &row.vars);
            if (e) break;
            enter(s, &row);
            flow = round_ended(s, step, run_body(s, &step->bodies[0]));
            enter(s, row.up);
            sc_var_scope_clear(&row.vars);
        }
    sc_var_scope_clear(&row.vars);
    return e ? failed(s, e) : flow;
}

static enum flow for_each(struct script *s, const struct sc_ast_step *step) {
    struct sc_result *r;
    struct sc_error *e = sc_session_run_tree(s->x->s, step->statement, s->x->r->cancel, &r);
    if (e) return failed(s, e);
    enum flow flow = for_rows(s, step, r);
    sc_result_free(r);
    return flow;
}

/* ---- cursors ---- */

static struct sc_error *find_cursor(const struct script *s, const struct sc_ast_step *step, struct cursor **ret) {
    for (struct frame *f = s->frame; f; f = f->up)
        for (uint32_t i = 0; f->block && i < f->block->n_cursors; i++)
            if (sc_name_lower_eq(f->cursors[i].name, step->name) && (!step->of.n || sc_name_lower_eq(f->block->label, step->of))) {
                *ret = &f->cursors[i];
                return NULL;
            }
    return SC_ERR(CURSOR_NOT_FOUND, {"cursorName", SC_F("`" SC_STR_FMT "`", SC_STR_ARG(step->name))});
}

static struct sc_error *open_cursor(struct script *s, const struct sc_ast_step *step) {
    struct cursor *c;
    const struct sc_schema *schema;
    struct sc_value *v;
    uint32_t n = step->n_conditions;
    struct sc_var *vars = SC_NEW_N(s->x->a, struct sc_var, n);
    SC_TRY(find_cursor(s, step, &c));
    if (c->rows) return SC_ERR(CURSOR_IS_OPEN, {"cursorName", SC_F("`" SC_STR_FMT "`", SC_STR_ARG(c->name))});
    if (n) SC_TRY_ALLOC(vars);
    if (n) SC_TRY(sc_run_values(s->x, step->conditions, n, &schema, &v));
    for (uint32_t i = 0; i < n; i++) {
        const struct sc_ast_expr *e = step->conditions[i];
        vars[i] = (struct sc_var){.name = e->kind == SC_A_ALIAS && !c->query->n_params ? e->name.parts[0] : SC_STR(""), .type = schema->fields[i].type, .value = v[i]};
    }
    const struct sc_vars args = {.n = n, .v = vars}, *around = s->x->s->params;
    if (n) s->x->s->params = &args;
    struct sc_error *e = sc_session_run_tree(s->x->s, c->query, s->x->r->cancel, &c->rows);
    s->x->s->params = around;
    c->batch = NULL;
    c->next = 0;
    return e;
}

static struct sc_error *need_open(const struct script *s, const struct sc_ast_step *step, struct cursor **ret) {
    SC_TRY(find_cursor(s, step, ret));
    return (*ret)->rows ? NULL : SC_ERR(CURSOR_NOT_OPEN, {"cursorName", SC_F("`" SC_STR_FMT "`", SC_STR_ARG(step->name))});
}

/* A row of several columns for one variable that is a struct of as many fields. */
static struct sc_error *whole_row(struct script *s, const struct sc_ast_step *step, const struct sc_schema **schema, struct sc_value **v) {
    struct sc_variable *to;
    struct sc_arena *a = s->x->a;
    uint32_t n = (*schema)->n;
    if (step->n_targets != 1 || n < 2) return NULL;
    SC_TRY(sc_vars_targets(s->x, step->targets, 1, &to));
    if (to->v.type->id != SC_T_STRUCT || to->v.type->n_fields != n) return NULL;
    struct sc_field *field = SC_NEW(a, struct sc_field);
    struct sc_schema *one = SC_NEW(a, struct sc_schema);
    struct sc_value *row = SC_NEW(a, struct sc_value);
    struct sc_type *t = SC_NEW(a, struct sc_type);
    if (!field || !one || !row || !t) return sc_error_no_memory();
    *t = (struct sc_type){.id = SC_T_STRUCT, .n_fields = n, .fields = (*schema)->fields};
    *field = (struct sc_field){.name = to->v.name, .type = t};
    *one = (struct sc_schema){1, field};
    *row = (struct sc_value){.items = *v, .n_items = n};
    *schema = one;
    *v = row;
    return NULL;
}

static struct sc_error *fetch(struct script *s, const struct sc_ast_step *step) {
    struct cursor *c;
    SC_TRY(need_open(s, step, &c));
    while (!c->batch || c->next == sc_batch_count(c->batch)) {
        SC_TRY(sc_result_next(c->rows, &c->batch));
        c->next = 0;
        if (!c->batch) return SC_ERR(CURSOR_NO_MORE_ROWS, {"cursorName", SC_F("`" SC_STR_FMT "`", SC_STR_ARG(c->name))});
    }
    const struct sc_schema *schema = sc_result_schema(c->rows);
    struct sc_value *v = SC_NEW_N(s->x->a, struct sc_value, schema->n);
    SC_TRY_ALLOC(v);
    for (uint32_t i = 0; i < schema->n; i++) SC_TRY(sc_value_read(s->x->a, &c->batch->cols[i], sc_batch_row(c->batch, c->next), &v[i]));
    c->next++;
    SC_TRY(whole_row(s, step, &schema, &v));
    return sc_vars_assign(s->x, step->targets, step->n_targets, schema, v);
}

static struct sc_error *close_cursor(struct script *s, const struct sc_ast_step *step) {
    struct cursor *c;
    SC_TRY(need_open(s, step, &c));
    sc_result_free(c->rows);
    c->rows = NULL;
    return NULL;
}

/* ---- blocks ---- */

static enum flow block(struct script *s, const struct sc_ast_step *step) {
    struct frame f = {.up = s->frame, .block = step, .vars = {.up = s->x->s->scope, .label = step->label}};
    f.cursors = calloc(step->n_cursors + 1u, sizeof *f.cursors);
    if (!f.cursors) return failed(s, sc_error_no_memory());
    for (uint32_t i = 0; i < step->n_cursors; i++) f.cursors[i] = (struct cursor){.name = step->cursors[i].name, .query = step->cursors[i].query};
    enter(s, &f);
    enum flow flow = run_body(s, &step->bodies[0]);
    enter(s, f.up);
    for (uint32_t i = 0; i < step->n_cursors; i++) sc_result_free(f.cursors[i].rows);
    free(f.cursors);
    sc_var_scope_clear(&f.vars);
    return flow == EXIT && s->exit == &f ? NEXT : flow;
}

static enum flow jump(struct script *s, const struct sc_ast_step *step) {
    s->label = step->name;
    return step->kind == SC_C_LEAVE ? LEAVE : ITERATE;
}

static enum flow dispatch(struct script *s, const struct sc_ast_step *step) {
    switch ((enum sc_ast_step_kind)step->kind) {
    case SC_C_STATEMENT: return done(s, statement(s, step->statement));
    case SC_C_BLOCK: return block(s, step);
    case SC_C_IF: return branches(s, step);
    case SC_C_WHILE:
    case SC_C_REPEAT:
    case SC_C_LOOP: return loop(s, step);
    case SC_C_FOR: return for_each(s, step);
    case SC_C_LEAVE:
    case SC_C_ITERATE: return jump(s, step);
    case SC_C_OPEN: return done(s, open_cursor(s, step));
    case SC_C_FETCH: return done(s, fetch(s, step));
    case SC_C_CLOSE: return done(s, close_cursor(s, step));
    }
    return NEXT;
}

static enum flow run_step(struct script *s, const struct sc_ast_step *step) {
    enum flow flow = dispatch(s, step);
    return flow == LEAVE && step->label.n && sc_name_lower_eq(s->label, step->label) ? NEXT : flow;
}

struct sc_error *sc_run_script(struct sc_run *x, const struct sc_ast_statement *st) {
    struct script s = {.x = x};
    struct sc_var_scope *around = x->s->scope;
    enum flow flow = run_step(&s, st->script);
    x->s->scope = around;
    x->r->inner = s.last;
    return flow == FAIL ? s.error : NULL;
}
