#include "dom.h"

#include <dlfcn.h>
#include <libxml/parser.h>
#include <libxml/xmlschemas.h>
#include <libxml/xpath.h>

#include "sonames.h"

/* The functions used: member, symbol of the library. */
#define FUNCTIONS(F)                               \
    F(read, xmlReadMemory)                         \
    F(free_doc, xmlFreeDoc)                        \
    F(root, xmlDocGetRootElement)                  \
    F(content, xmlNodeGetContent)                  \
    F(compiler_new, xmlSchemaNewDocParserCtxt)     \
    F(compiler_errors, xmlSchemaSetParserStructuredErrors) \
    F(compile, xmlSchemaParse)                     \
    F(compiler_free, xmlSchemaFreeParserCtxt)      \
    F(schema_free, xmlSchemaFree)                  \
    F(validator_new, xmlSchemaNewValidCtxt)        \
    F(validator_errors, xmlSchemaSetValidStructuredErrors) \
    F(validate, xmlSchemaValidateDoc)              \
    F(validator_free, xmlSchemaFreeValidCtxt)      \
    F(context_new, xmlXPathNewContext)             \
    F(context_free, xmlXPathFreeContext)           \
    F(eval, xmlXPathEvalExpression)                \
    F(result_free, xmlXPathFreeObject)             \
    F(to_string, xmlXPathCastToString)             \
    F(to_number, xmlXPathCastToNumber)             \
    F(to_boolean, xmlXPathCastToBoolean)

struct sc_xml {
    void *lib;
#define F(member, symbol) __typeof__(&symbol) member;
    FUNCTIONS(F)
#undef F
    xmlFreeFunc *free; /* a variable of the library */
    xmlDoc *xsd;
    xmlSchema *schema;
    xmlSchemaValidCtxt *validator;
};

struct sc_error *sc_xml_open(struct sc_xml **ret) {
    struct sc_xml *x = calloc(1, sizeof *x);
    SC_TRY_ALLOC(x);
    x->lib = dlopen(SC_SONAME_XML2, RTLD_NOW | RTLD_LOCAL | RTLD_NODELETE); /* it keeps data by thread */
    bool ok = x->lib && (x->free = (xmlFreeFunc *)dlsym(x->lib, "xmlFree"));
#define F(member, symbol) ok = ok && (x->member = (__typeof__(&symbol))(uintptr_t)dlsym(x->lib, #symbol));
    FUNCTIONS(F)
#undef F
    if (ok) {
        *ret = x;
        return NULL;
    }
    sc_xml_close(x);
    return SC_ERR(UNSUPPORTED_FEATURE, {"feature", "XML without libxml2 (install the package libxml2)"});
}

void sc_xml_close(struct sc_xml *x) {
    if (!x) return;
    if (x->validator) x->validator_free(x->validator);
    if (x->schema) x->schema_free(x->schema);
    if (x->xsd) x->free_doc(x->xsd);
    if (x->lib) dlclose(x->lib);
    free(x);
}

/* Nothing is loaded from elsewhere, entities stay as they are, messages are not printed. */
static xmlDoc *parse(struct sc_xml *x, struct sc_str text) {
    const int options = XML_PARSE_NONET | XML_PARSE_NOERROR | XML_PARSE_NOWARNING | XML_PARSE_NOCDATA | XML_PARSE_COMPACT;
    return text.n && text.n < INT32_MAX ? x->read(text.p, (int)text.n, NULL, NULL, options) : NULL;
}

static void ignore(void *ctx, const xmlError *e) { (void)ctx, (void)e; }

const char *sc_xml_use_schema(struct sc_xml *x, struct sc_str xsd) {
    const xmlStructuredErrorFunc silent = (xmlStructuredErrorFunc)(uintptr_t)ignore;
    const xmlNode *root = (x->xsd = parse(x, xsd)) ? x->root(x->xsd) : NULL;
    if (!root) return "the file is missing or is not XML";
    /* The library would load these itself, past the session's storage and its permissions. */
    for (const xmlNode *n = root->children; n; n = n->next)
        for (const xmlAttr *t = n->type == XML_ELEMENT_NODE ? n->properties : NULL; t; t = t->next)
            if (!strcmp((const char *)t->name, "schemaLocation")) return "it includes or imports other schemas; copy their definitions into it";
    if (x->xsd->intSubset) return "it has a document type declaration; remove that";
    xmlSchemaParserCtxt *compiler = x->compiler_new(x->xsd);
    if (compiler) {
        x->compiler_errors(compiler, silent, NULL);
        x->schema = x->compile(compiler);
        x->compiler_free(compiler);
    }
    if (!x->schema || !(x->validator = x->validator_new(x->schema))) return "it is not a valid schema of XML Schema 1.0";
    x->validator_errors(x->validator, silent, NULL);
    return NULL;
}

static struct sc_str copy(struct sc_arena *a, const xmlChar *s) { return sc_arena_str(a, sc_str_c((const char *)s)); }

static bool is_text(const xmlNode *n) { return (n->type == XML_TEXT_NODE || n->type == XML_CDATA_SECTION_NODE) && n->content; }

/* The characters that stand right in an element, joined. */
static bool own_text(struct sc_arena *a, const xmlNode *n, struct sc_str *ret) {
    size_t bytes = 0;
    for (const xmlNode *c = n->children; c; c = c->next)
        if (is_text(c)) bytes += strlen((const char *)c->content);
    char *p = sc_arena_alloc(a, bytes + 1);
    *ret = (struct sc_str){p, 0};
    for (const xmlNode *c = n->children; p && c; c = c->next) {
        if (!is_text(c)) continue;
        size_t k = strlen((const char *)c->content);
        memcpy(p + ret->n, c->content, k);
        ret->n += k;
    }
    return p != NULL;
}

/* libxml2 leaves the prefix in the name if it is not declared. */
static bool set_name(struct sc_arena *a, struct sc_xml_node *n, const xmlChar *prefix, const xmlChar *name) {
    const char *p = prefix ? sc_arena_printf(a, "%s:%s", (const char *)prefix, (const char *)name) : copy(a, name).p;
    if (!p) return false;
    const char *colon = strrchr(p, ':');
    n->qualified = sc_str_c(p);
    n->name = colon ? sc_str_c(colon + 1) : n->qualified;
    return true;
}

static bool add_attribute(struct sc_arena *a, const xmlChar *prefix, const xmlChar *name, const xmlChar *value, struct sc_xml_node ***last) {
    struct sc_xml_node *p = SC_NEW(a, struct sc_xml_node);
    if (!p || !set_name(a, p, prefix, name)) return false;
    p->text = copy(a, value ? value : (const xmlChar *)"");
    p->is_attribute = true;
    **last = p;
    *last = &p->next;
    return p->text.p != NULL;
}

static struct sc_error *take(struct sc_xml *x, struct sc_arena *a, const xmlNode *n, uint32_t depth, struct sc_xml_node **ret) {
    struct sc_xml_node *r = SC_NEW(a, struct sc_xml_node), **last = r ? &r->child : NULL;
    const xmlChar *const xmlns = (const xmlChar *)"xmlns";
    size_t at = 0;
    SC_TRY_ALLOC(r);
    if (!set_name(a, r, n->ns ? n->ns->prefix : NULL, n->name) || !own_text(a, n, &r->text)) return sc_error_no_memory();
    for (const xmlNs *s = n->nsDef; s; s = s->next)
        if (!add_attribute(a, s->prefix ? xmlns : NULL, s->prefix ? s->prefix : xmlns, s->href, &last)) return sc_error_no_memory();
    for (const xmlAttr *t = n->properties; t; t = t->next) {
        xmlChar *value = x->content((const xmlNode *)(const void *)t);
        const bool ok = add_attribute(a, t->ns ? t->ns->prefix : NULL, t->name, value, &last);
        if (value) (*x->free)(value);
        if (!ok) return sc_error_no_memory();
    }
    for (const xmlNode *c = depth < SC_XML_DEPTH_MAX ? n->children : NULL; c; c = c->next) {
        if (is_text(c)) at += strlen((const char *)c->content);
        if (c->type != XML_ELEMENT_NODE) continue;
        SC_TRY(take(x, a, c, depth + 1, last));
        (*last)->at = (uint32_t)at;
        last = &(*last)->next;
    }
    *ret = r;
    return NULL;
}

bool sc_xml_next_piece(struct sc_xml_pieces *p, struct sc_xml_node *ret) {
    while (p->at < p->of->text.n) {
        const size_t from = p->at;
        p->at = p->next ? p->next->at : p->of->text.n;
        p->next = p->next ? p->next->next : NULL;
        *ret = (struct sc_xml_node){.text = sc_str_sub(p->of->text, from, p->at)};
        if (sc_str_trim(ret->text).n) return true;
    }
    return false;
}

struct sc_error *sc_xml_tree(struct sc_xml *x, struct sc_arena *a, struct sc_str text, const struct sc_xml_node **ret) {
    struct sc_xml_node *root = NULL;
    xmlDoc *doc = parse(x, text);
    const xmlNode *n = doc && (!x->validator || x->validate(x->validator, doc) == 0) ? x->root(doc) : NULL;
    struct sc_error *e = n ? take(x, a, n, 0, &root) : NULL;
    if (doc) x->free_doc(doc);
    *ret = root;
    return e;
}

/* ---- XPath ---- */

static bool take_nodes(struct sc_arena *a, const xmlNodeSet *set, struct sc_xml *x, struct sc_xpath_result *ret) {
    uint32_t n = set ? (uint32_t)set->nodeNr : 0;
    ret->nodes = SC_NEW_N(a, struct sc_str, n);
    for (; ret->nodes && ret->n < n; ret->n++) {
        const xmlNode *node = set->nodeTab[ret->n];
        if (node->type == XML_ELEMENT_NODE || node->type == XML_DOCUMENT_NODE) continue;
        xmlChar *value = x->content(node);
        ret->nodes[ret->n] = copy(a, value ? value : (const xmlChar *)"");
        if (value) (*x->free)(value);
        if (!ret->nodes[ret->n].p) return false;
    }
    return ret->nodes != NULL;
}

/* libxml2 reads such a string as a number, although XPath 1.0 does not. */
static bool has_exponent(struct sc_xml *x, xmlXPathObject *o) {
    xmlChar *s = o->type == XPATH_NODESET || o->type == XPATH_STRING ? x->to_string(o) : NULL;
    const bool found = s && strpbrk((const char *)s, "eE");
    if (s) (*x->free)(s);
    return found;
}

static bool take_result(struct sc_xml *x, struct sc_arena *a, xmlXPathObject *o, enum sc_xpath_kind want, struct sc_xpath_result *ret) {
    if (want == SC_XPATH_NODES) return take_nodes(a, o->type == XPATH_NODESET ? o->nodesetval : NULL, x, ret);
    if (want == SC_XPATH_NUMBER) ret->number = has_exponent(x, o) ? __builtin_nan("") : x->to_number(o);
    if (want == SC_XPATH_BOOLEAN) ret->boolean = x->to_boolean(o) != 0;
    if (want != SC_XPATH_STRING) return true;
    xmlChar *s = x->to_string(o);
    ret->text = copy(a, s ? s : (const xmlChar *)"");
    if (s) (*x->free)(s);
    return ret->text.p != NULL;
}

struct sc_error *sc_xml_path(struct sc_xml *x, struct sc_arena *a, struct sc_str text, struct sc_str path, enum sc_xpath_kind want,
                             struct sc_xpath_result *ret, bool *bad, bool *bad_path) {
    const char *p = sc_arena_strndup(a, path.p, path.n);
    SC_TRY_ALLOC(p);
    *ret = (struct sc_xpath_result){0};
    xmlDoc *doc = parse(x, text);
    *bad_path = false;
    *bad = !doc;
    if (!doc) return NULL;
    xmlXPathContext *c = x->context_new(doc);
    bool ok = c != NULL;
    if (c) {
        c->node = (xmlNode *)(void *)doc; /* a/b begins with the root */
        c->error = (xmlStructuredErrorFunc)(uintptr_t)ignore;
        xmlXPathObject *o = x->eval((const xmlChar *)p, c);
        *bad = *bad_path = !o;
        if (o) {
            ok = take_result(x, a, o, want, ret);
            x->result_free(o);
        }
        x->context_free(c);
    }
    x->free_doc(doc);
    return ok ? NULL : sc_error_no_memory();
}
