/* The XML of responses and of Hadoop's configuration, as a tree of elements. Entities of a DTD are not expanded, and
 * nothing external is loaded. Any thread. */
#ifndef SC_HTTP_CLIENT_XML_H
#define SC_HTTP_CLIENT_XML_H

#include "libraries.h"
#include "text.h"

struct sc_element {
    const char *name; /* without its prefix */
    struct sc_str text;
    struct sc_str href, encoded; /* the attributes of these names; empty if absent */
    const struct sc_element *child, *next;
};

/* The root, in `t`; *ret is NULL if the text is not XML. */
struct sc_error *sc_element_parse(struct sc_libraries *l, struct sc_text *t, struct sc_str xml,
                                  const struct sc_element **ret);
/* The first child of that name, or NULL. `parent` may be NULL. */
const struct sc_element *sc_element_child(const struct sc_element *parent, const char *name);
const struct sc_element *sc_element_sibling(const struct sc_element *e); /* the next one of its name, or NULL */
struct sc_str sc_element_text(const struct sc_element *parent, const char *name); /* NUL-terminated; empty if absent */
/* Appends <name>text</name>. */
void sc_put_element(struct sc_buf *b, const char *name, struct sc_str text);

#endif
