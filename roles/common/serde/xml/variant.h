/* XML elements as variants: an element with children or attributes is an object, children of one name are an array. */
#ifndef SC_XML_VARIANT_H
#define SC_XML_VARIANT_H

#include "read.h"

/* Appends the element or attribute to a builder of VARIANT; the bytes lie in the builder's arena. A value that exceeds
 * the limits of variants is null, and the result is SC_XML_PART. Exhausted memory sets to->failed. */
enum sc_xml_got sc_xml_read_variant(const struct sc_xml_options *o, const struct sc_xml_node *n, struct sc_build *to);

#endif
