/* Tokenizer, RegexTokenizer, StopWordsRemover and NGram. */
#include "roles/common/value/string/regex.h"
#include "text.h"

/* ---- tokenizers ---- */

struct splitting {
    struct sc_str pattern;
    bool gaps, to_lower_case;
    int64_t length_min;
};

static struct sc_error *split(struct sc_ml_call *c, const struct sc_plan_input *in, struct splitting how,
                              const struct sc_ast_rel **ret) {
    struct sc_ml_column column;
    SC_TRY(sc_ml_param_column(c, in, "inputCol", SC_ML_STRING, &column));
    sc_tree_expr text = sc_tree_cast(c->p, column.x, sc_type_of(SC_T_STRING));
    sc_tree_expr tokens =
        sc_ml_apply(c->p, &sc_ml_tokenize, sc_ml_lookup_model(how.gaps, (double)how.length_min, &how.pattern, 1),
                    "ARRAY<STRING>", how.to_lower_case ? SC_CALL(c->p, "lower", text) : text);
    return sc_ml_append_output(c, in, tokens, SC_STR(""), ret);
}

static struct sc_error *tokenize(struct sc_ml_call *c, struct sc_ml_object *model SC_UNUSED,
                                 const struct sc_plan_input *in, const struct sc_ast_rel **ret) {
    return split(c, in, (struct splitting){SC_STR("\\s"), true, true, 0}, ret);
}

static struct sc_error *tokenize_by_regex(struct sc_ml_call *c, struct sc_ml_object *model SC_UNUSED,
                                          const struct sc_plan_input *in, const struct sc_ast_rel **ret) {
    const struct splitting how = {sc_str_c(sc_ml_string(c, "pattern")), sc_ml_bool(c, "gaps"),
                                  sc_ml_bool(c, "toLowercase"), sc_ml_int(c, "minTokenLength")};
    struct sc_regex *regex;
    SC_TRY(sc_regex_open(how.pattern, "RegexTokenizer", &regex)); /* to report a bad pattern before any job */
    sc_regex_close(regex);
    return split(c, in, how, ret);
}

const struct sc_ml_class sc_ml_tokenizer = {"feature.Tokenizer", .transform = tokenize};
const struct sc_ml_class sc_ml_regex_tokenizer = {"feature.RegexTokenizer", .transform = tokenize_by_regex};

/* ---- NGram ---- */

static struct sc_error *ngrams(struct sc_ml_call *c, struct sc_ml_object *model SC_UNUSED,
                               const struct sc_plan_input *in, const struct sc_ast_rel **ret) {
    struct sc_ml_column column;
    SC_TRY(sc_ml_param_column(c, in, "inputCol", SC_ML_STRINGS, &column));
    const struct sc_buf n = sc_ml_lookup_model((uint32_t)sc_ml_int(c, "n"), 0, NULL, 0);
    return sc_ml_append_output(c, in, sc_ml_apply(c->p, &sc_ml_ngrams, n, "ARRAY<STRING>", column.x), SC_STR(""), ret);
}

const struct sc_ml_class sc_ml_ngram = {"feature.NGram", .transform = ngrams};

/* ---- StopWordsRemover ---- */

static const struct {
    const char *language, *words;
} default_stop_words[] = {
#define SC_STOP_WORDS(language, words) {language, words},
#include "stop_words.def"
#undef SC_STOP_WORDS
};

static struct sc_error *stop_words_of(struct sc_df_planner *p, struct sc_str language, struct sc_ml_value *ret) {
    for (size_t i = 0; i < SC_COUNTOF(default_stop_words); i++) {
        if (!sc_str_eqc(language, default_stop_words[i].language))
            continue;
        SC_VEC(struct sc_str) words = {0};
        for (const char *at = default_stop_words[i].words, *end; (end = strchr(at, ' ')); at = end + 1)
            SC_TRY_ALLOC(sc_vec_push(p->a, &words, ((struct sc_str){at, (size_t)(end - at)})));
        *ret = sc_ml_strings_value(p->a, words.v, words.n);
        SC_TRY_ALLOC(ret->type);
        return NULL;
    }
#define SC_STOP_WORDS(language, words) " " language
    static const char remedy[] = "there are lists for"
#include "stop_words.def"
        ;
#undef SC_STOP_WORDS
    return SC_ERR(ML_PARAMETER, {"operator", "StopWordsRemover"}, {"name", "language"},
                  {"value", SC_F(SC_STR_FMT, SC_STR_ARG(language))}, {"reason", remedy});
}

/* An array of words as they are compared. Only Turkish and Azerbaijani pair the cases differently: I with ı. */
static sc_tree_expr fold_case(struct sc_ml_call *c, sc_tree_expr words) {
    if (sc_ml_bool(c, "caseSensitive"))
        return words;
    const char *locale = sc_ml_is_defined(c, "locale") ? sc_ml_string(c, "locale") : "";
    const struct sc_str language = {locale, strcspn(locale, "_-")};
    if (sc_str_ieqc(language, "tr") || sc_str_ieqc(language, "az"))
        return SC_TEMPLATE(c->p, "transform(:a, w -> lower(translate(w, 'Iİ', 'ıi')))", words);
    return SC_TEMPLATE(c->p, "transform(:a, w -> lower(w))", words);
}

static struct sc_error *folded_stop_words(struct sc_ml_call *c, struct sc_ml_words *ret) {
    struct sc_df_planner *p = c->p;
    struct sc_ml_value words = {0};
    struct sc_plan_rows folded;
    if (sc_ml_is_defined(c, "stopWords"))
        words = sc_ml_get(c, "stopWords");
    else
        SC_TRY(stop_words_of(p, SC_STR("english"), &words));
    SC_TRY_ALLOC(words.type);
    sc_tree_expr x = fold_case(c, sc_tree_literal(p, words.type, words.v));
    SC_TRY(sc_plan_collect(p, sc_tree_project(p, NULL, &x, 1), &folded));
    return sc_ml_words_of(p->a, &folded.v[0][0], ret);
}

static struct sc_error *remove_stop_words(struct sc_ml_call *c, struct sc_ml_object *model SC_UNUSED,
                                          const struct sc_plan_input *in, const struct sc_ast_rel **ret) {
    struct sc_df_planner *p = c->p;
    struct sc_ml_column_pairs columns;
    struct sc_ml_words stop_words;
    struct sc_plan_input out;
    SC_TRY(sc_ml_column_pairs(c, &columns));
    SC_TRY(folded_stop_words(c, &stop_words));
    struct sc_ml_output *outputs = SC_NEW_N(p->a, struct sc_ml_output, columns.n);
    SC_TRY_ALLOC(outputs);
    for (uint32_t i = 0; i < columns.n; i++) {
        struct sc_ml_column column;
        SC_TRY(sc_ml_column(c, in, columns.inputs[i].p, SC_ML_STRINGS, &column));
        const struct sc_type *type = sc_job_type(p, "ARRAY<STRING>");
        sc_tree_expr words = sc_tree_cast(p, column.x, type);
        struct sc_buf lookup = sc_ml_lookup_model(0, 0, stop_words.v, stop_words.n);
        outputs[i].name = columns.outputs[i].p;
        outputs[i].x =
            sc_job_scalar(p, &sc_ml_remove_stop_words, &lookup, type, SC_TREE_ARGS(words, fold_case(c, words)));
        outputs[i].metadata = column.field->metadata;
    }
    SC_TRY(sc_ml_append(c, in, outputs, columns.n, &out));
    *ret = out.rel;
    return NULL;
}

static SC_ML_CALLBACK(load_default_stop_words) {
    return stop_words_of(c->p, args[0].value.v.s, &ret->value);
}

static SC_ML_CALLBACK(default_locale) {
    ret->value = sc_ml_string_value(c->p->a, SC_STR("en_US"));
    return NULL;
}

const struct sc_ml_class sc_ml_stop_words_remover = {"feature.StopWordsRemover", .transform = remove_stop_words};
const struct sc_ml_method sc_ml_default_stop_words = {"stopWordsRemoverLoadDefaultStopWords", "s",
                                                      load_default_stop_words};
const struct sc_ml_method sc_ml_default_locale = {"stopWordsRemoverGetDefaultOrUS", "", default_locale};
