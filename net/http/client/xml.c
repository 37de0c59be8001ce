#include "xml.h"

#include <libxml/parser.h>
#include <limits.h>

#include "sonames.h"

#define DEPTH_MAX 32

struct functions {
#define SC_FN(name) __typeof__(name) *(name);
#include "net/lazy/xml2.def"
#undef SC_FN
};

static void initialize(const void *table) {
    ((const struct functions *)table)->xmlInitParser();
}

static struct sc_error *load(struct sc_libraries *l, const struct functions **ret) {
    static const char *const names[] = {
#define SC_FN(name) #name,
#include "net/lazy/xml2.def"
#undef SC_FN
    };
    static const struct sc_library_spec spec = {SC_SONAME_XML2, "libxml2", names, SC_COUNTOF(names), initialize};
    return sc_library_get(&l->xml, &spec, (const void **)ret);
}

static struct sc_str text_of(struct sc_text *t, const xmlNode *first) {
    struct sc_buf text = {0};
    for (const xmlNode *node = first; node; node = node->next)
        if ((node->type == XML_TEXT_NODE || node->type == XML_CDATA_SECTION_NODE) && node->content)
            sc_put_bytes(&text, node->content, strlen((const char *)node->content));
    return sc_text_take(t, &text);
}

static struct sc_str attribute(struct sc_text *t, const xmlNode *node, const char *name) {
    for (const xmlAttr *a = node->properties; a; a = a->next)
        if (sc_str_ieqc(sc_str_c((const char *)a->name), name))
            return text_of(t, a->children);
    return SC_STR("");
}

static const struct sc_element *convert(struct sc_text *t, const xmlNode *first, int depth) {
    const struct sc_element *head = NULL;
    const struct sc_element **end = &head;
    for (const xmlNode *node = first; node && depth < DEPTH_MAX && !t->failed; node = node->next) {
        if (node->type != XML_ELEMENT_NODE)
            continue;
        struct sc_element *e = SC_NEW(&t->mem, struct sc_element);
        if (!e) {
            t->failed = true;
            break;
        }
        e->name = sc_text_copy(t, sc_str_c((const char *)node->name));
        e->text = text_of(t, node->children);
        e->href = attribute(t, node, "href");
        e->encoded = attribute(t, node, "encoded");
        e->child = convert(t, node->children, depth + 1);
        *end = e;
        end = &e->next;
    }
    return head;
}

struct sc_error *sc_element_parse(struct sc_libraries *l, struct sc_text *t, struct sc_str xml,
                                  const struct sc_element **ret) {
    const int options = XML_PARSE_NONET | XML_PARSE_NOERROR | XML_PARSE_NOWARNING | XML_PARSE_COMPACT;
    const struct functions *f;
    *ret = NULL;
    xml = sc_str_trim(xml); /* S3 sends whitespace to keep the connection of a slow request alive */
    if (!xml.n || xml.n > INT_MAX)
        return NULL;
    SC_TRY(load(l, &f));
    xmlDoc *document = f->xmlReadMemory(xml.p, (int)xml.n, NULL, NULL, options);
    if (!document)
        return NULL;
    *ret = convert(t, document->children, 0);
    f->xmlFreeDoc(document);
    return t->failed ? sc_error_no_memory() : NULL;
}

static const struct sc_element *find(const struct sc_element *e, const char *name) {
    while (e && strcmp(e->name, name) != 0)
        e = e->next;
    return e;
}

const struct sc_element *sc_element_child(const struct sc_element *parent, const char *name) {
    return parent ? find(parent->child, name) : NULL;
}

const struct sc_element *sc_element_sibling(const struct sc_element *e) {
    return find(e->next, e->name);
}

struct sc_str sc_element_text(const struct sc_element *parent, const char *name) {
    const struct sc_element *e = sc_element_child(parent, name);
    return e ? e->text : SC_STR("");
}

void sc_put_element(struct sc_buf *b, const char *name, struct sc_str text) {
    sc_put_fmt(b, "<%s>", name);
    for (size_t i = 0; i < text.n; i++) {
        unsigned char c = (unsigned char)text.p[i];
        if (c < ' ' || c == '<' || c == '>' || c == '&')
            sc_put_fmt(b, "&#%u;", c);
        else
            sc_put_u8(b, c);
    }
    sc_put_fmt(b, "</%s>", name);
}
