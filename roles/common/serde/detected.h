/* The internal options by which autoDetect (formats/detect) passes its findings to the readers. */
#ifndef SC_SERDE_DETECTED_H
#define SC_SERDE_DETECTED_H

/* These are flags. */
#define SC_DETECTED_IDENTIFIERS "sparkc.keepIdentifiers" /* CSV, XML: values such as 01234 are inferred as strings */
#define SC_DETECTED_BY_NAME "sparkc.columnsByName"       /* CSV: each file's header decides where its columns are */
#define SC_DETECTED_TITLES "sparkc.skipTitles"           /* CSV: files may have title rows */
#define SC_DETECTED_HEADERS "sparkc.skipRepeatedHeaders" /* CSV: lines that repeat their file's header are skipped */
#define SC_DETECTED_EMPTY_ROWS "sparkc.skipEmptyRows"    /* CSV: lines of nothing but separators are no records */
#define SC_DETECTED_STRAY_QUOTES "sparkc.strayQuotes"    /* CSV: only properly closed quotes span lines */
#define SC_DETECTED_SEQUENCE "sparkc.jsonSequence"       /* JSON: a file is a sequence of documents in any layout */

/* CSV: lines that are no records wherever they stand, each followed by \n. */
#define SC_DETECTED_LINES "sparkc.skipLines"

/* With a column's name appended: the character of its enum sc_csv_style. */
#define SC_DETECTED_STYLE "sparkc.style."

#endif
