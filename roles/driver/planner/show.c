/* show() and a notebook's HTML: a relation with one row, the text of a DataFrame's first rows. */
#include "roles/driver/session/show.h"

#include "roles/driver/cache/action.h"
#include "roles/common/conf/java.h"
#include "step.h"

static struct sc_error *make_text(struct sc_df_planner *p, const Connect__Relation *input, struct sc_show how,
                                  struct sc_str *ret) {
    struct sc_dataframe *df;
    struct sc_plan_input from;
    struct sc_plan_input first;
    struct sc_result *r;
    how.rows_max = SC_MIN(SC_MAX(how.rows_max, 0), INT32_MAX - 1);
    SC_TRY(sc_plan_relation(p, input, &df));
    SC_TRY(sc_plan_use(p, df, &from));
    SC_TRY(sc_action_observe(p->session, p->cancel, df));
    SC_TRY(sc_plan_analyze(p, sc_tree_limit(p, from.rel, how.rows_max + 1), &first));
    SC_TRY(sc_session_collect(p->session, first.df, p->cancel, &r));
    struct sc_error *e = sc_result_show(sc_session_conf(p->session), r, &how, p->a, ret);
    sc_result_free(r);
    return e;
}

/* Classic Spark prints one after the table, and its JVM client does not. */
static struct sc_error *add_newline(struct sc_arena *a, struct sc_str *text) {
    char *longer = sc_arena_alloc(a, text->n + 1);
    SC_TRY_ALLOC(longer);
    memcpy(longer, text->p, text->n);
    longer[text->n] = '\n';
    *text = (struct sc_str){longer, text->n + 1};
    return NULL;
}

static struct sc_error *plan_text(struct sc_df_planner *p, const Connect__Relation *input, struct sc_show how,
                                  struct sc_str name, const struct sc_ast_rel **ret) {
    struct sc_field *column = SC_NEW(p->a, struct sc_field);
    struct sc_value *text = SC_NEW(p->a, struct sc_value);
    const struct sc_value **row = SC_NEW(p->a, const struct sc_value *);
    if (!column || !text || !row)
        return sc_error_no_memory();
    SC_TRY(make_text(p, input, how, &text->s));
    *column = (struct sc_field){name, sc_type_of(SC_T_STRING), false};
    if (sc_conf_runs_jar(sc_session_conf(p->session)))
        SC_TRY(add_newline(p->a, &text->s));
    *row = text;
    *ret = sc_tree_rows(p, &(struct sc_plan_rows){{1, column}, 1, row});
    return NULL;
}

struct sc_error *sc_plan_show(struct sc_df_planner *p, const Connect__ShowString *m, const struct sc_ast_rel **ret) {
    const struct sc_show how = {m->vertical ? SC_SHOW_VERTICAL : SC_SHOW_GRID, m->num_rows, m->truncate};
    return plan_text(p, m->input, how, SC_STR("show_string"), ret);
}

struct sc_error *sc_plan_html(struct sc_df_planner *p, const Connect__HtmlString *m, const struct sc_ast_rel **ret) {
    return plan_text(p, m->input, (struct sc_show){SC_SHOW_HTML, m->num_rows, m->truncate}, SC_STR("html_string"), ret);
}
