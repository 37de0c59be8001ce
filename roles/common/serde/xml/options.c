#include "options.h"

#include "roles/common/serde/print.h"
#include "roles/common/value/text.h"

struct sc_error *sc_xml_options_read(const struct sc_forms_env *env, const struct sc_option *o, uint32_t n, struct sc_xml_options *ret) {
    *ret = (struct sc_xml_options){.attribute_prefix = SC_STR("_"), .value_tag = SC_STR("_VALUE"), .row_tag = SC_STR("ROW"), .root_tag = SC_STR("ROWS"), .item_name = SC_STR("item"),
                                   .declaration = SC_STR("version=\"1.0\" encoding=\"UTF-8\" standalone=\"yes\""), .indent = SC_STR("    "), .sampling = 1,
                                   .wildcard = SC_STR("xs_any"), .validates_names = true};
    const struct {
        const char *key;
        struct sc_str *to;
    } texts[] = {{"attributePrefix", &ret->attribute_prefix}, {"valueTag", &ret->value_tag}, {"rowTag", &ret->row_tag}, {"rootTag", &ret->root_tag},
                 {"arrayElementName", &ret->item_name}, {"declaration", &ret->declaration}, {"charset", &ret->encoding},
                 {"encoding", &ret->encoding}, {"nullValue", &ret->null_value}, {"indent", &ret->indent},
                 {"wildcardColName", &ret->wildcard}, {SC_XML_XSD_PATH, &ret->xsd_path}, {SC_XML_XSD, &ret->xsd}};
    const struct sc_option *x;
    SC_TRY(sc_forms_read(env, o, n, &ret->forms));
    if (!ret->forms.binary) ret->forms.binary = SC_PRINT_HEX_DISCRETE;
    if ((x = sc_option_find(o, n, "prefersDecimal"))) SC_TRY(sc_option_bool(x, &ret->prefers_decimal));
    if ((x = sc_option_find(o, n, "validateName"))) SC_TRY(sc_option_bool(x, &ret->validates_names));
    ret->prefer_date = true;
    if ((x = sc_option_find(o, n, "preferDate"))) SC_TRY(sc_option_bool(x, &ret->prefer_date));
    ret->has_strict_dates = ret->prefer_date && !ret->forms.date && !ret->forms.fallback;
    for (size_t i = 0; i < SC_COUNTOF(texts); i++)
        if ((x = sc_option_find(o, n, texts[i].key))) *texts[i].to = x->value;
    ret->has_null_value = sc_option_find(o, n, "nullValue") != NULL;
    if (!ret->row_tag.n) return sc_option_bad(sc_option_find(o, n, "rowTag"), "it must not be empty");
    if ((x = sc_option_find(o, n, "excludeAttribute"))) SC_TRY(sc_option_bool(x, &ret->exclude_attributes));
    if ((x = sc_option_find(o, n, "ignoreNamespace"))) SC_TRY(sc_option_bool(x, &ret->ignore_namespace));
    if ((x = sc_option_find(o, n, SC_XML_CASE_SENSITIVE))) SC_TRY(sc_option_bool(x, &ret->is_case_sensitive));
    if ((x = sc_option_find(o, n, "ignoreSurroundingSpaces"))) {
        SC_TRY(sc_option_bool(x, &ret->keep_blanks));
        ret->keep_blanks = !ret->keep_blanks;
    }
    if ((x = sc_option_find(o, n, "inferSchema"))) {
        SC_TRY(sc_option_bool(x, &ret->infer_strings));
        ret->infer_strings = !ret->infer_strings;
    }
    bool respect_infer = true;
    if ((x = sc_option_find(o, n, SC_XML_RESPECT_INFER))) SC_TRY(sc_option_bool(x, &respect_infer));
    ret->variant_strings = ret->infer_strings && respect_infer;
    if ((x = sc_option_find(o, n, "samplingRatio")) && (!sc_parse_f64(x->value, &ret->sampling) || !(ret->sampling > 0) || ret->sampling > 1))
        return sc_option_bad(x, "it must be greater than 0 and at most 1");
    return NULL;
}

struct sc_error *sc_xml_open_rows(const struct sc_xml_options *o, struct sc_xml **ret) {
    SC_TRY(sc_xml_open(ret));
    const char *fault = o->xsd_path.p ? sc_xml_use_schema(*ret, o->xsd) : NULL;
    if (!fault) return NULL;
    sc_xml_close(*ret);
    *ret = NULL;
    return sc_option_bad(&(struct sc_option){SC_STR(SC_XML_XSD_PATH), o->xsd_path}, fault);
}

struct sc_str sc_xml_key(const struct sc_xml_options *o, struct sc_arena *a, const struct sc_xml_node *n) {
    const struct sc_str name = o->ignore_namespace ? n->name : n->qualified, prefix = o->attribute_prefix;
    if (!n->is_attribute || !prefix.n) return name;
    char *p = sc_arena_alloc(a, prefix.n + name.n);
    if (!p) return (struct sc_str){0};
    memcpy(p, prefix.p, prefix.n);
    memcpy(p + prefix.n, name.p, name.n);
    return (struct sc_str){p, prefix.n + name.n};
}
