/* What autoDetect (formats/detect) tells the readers where Spark has no option for it. Immutable once it is made. */
#ifndef SC_SERDE_DETECTED_H
#define SC_SERDE_DETECTED_H

#include "base/str.h"

/* These two are options, because `sparkc diff` gives them to a reader as a user would. */
#define SC_DETECTED_BY_NAME "sparkc.columnsByName" /* CSV: each file's header decides where its columns are */
#define SC_DETECTED_SEQUENCE "sparkc.jsonSequence" /* JSON: a file is a sequence of documents in any layout */

enum sc_detected_flag {
    SC_DETECTED_IDENTIFIERS = 1 << 0,  /* CSV, XML: values such as 01234 are inferred as strings */
    SC_DETECTED_TITLES = 1 << 1,       /* CSV: files may have title rows */
    SC_DETECTED_HEADERS = 1 << 2,      /* CSV: lines that repeat their file's header are skipped */
    SC_DETECTED_EMPTY_ROWS = 1 << 3,   /* CSV: lines of nothing but separators are no records */
    SC_DETECTED_STRAY_QUOTES = 1 << 4, /* CSV: only properly closed quotes span lines */
    SC_DETECTED_ALL = (1 << 5) - 1,
};

struct sc_detected_style {
    struct sc_str column; /* without surrounding spaces */
    uint8_t style;        /* enum sc_csv_style */
};

struct sc_detected {
    uint8_t flags;            /* of enum sc_detected_flag */
    struct sc_str skip_lines; /* CSV: lines that are no records wherever they stand, each followed by \n */
    struct sc_detected_style *styles;
    uint32_t n_styles;
};

#endif
