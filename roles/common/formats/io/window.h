/* A window that moves over the text of a file's split: what line-oriented formats read records from. The owner moves `at` on; when
 * the window has no whole record left it asks for more. One thread. */
#ifndef SC_FORMATS_WINDOW_H
#define SC_FORMATS_WINDOW_H

#include "encoding.h"
#include "stream.h"

#define SC_WINDOW_SLACK 64u /* zeros behind the last byte */
#define SC_WINDOW_RECORD_MAX ((size_t)512 << 20)

struct sc_bzip2_split; /* bzip2_split.h */

struct sc_window {
    struct sc_stream stream;
    struct sc_bzip2_split *blocks; /* for a part of a bzip2 file, read in place of the stream; else NULL */
    bool whole;         /* only readable from the start: one split has it all */
    bool at_end;        /* the stream has no more, or none that this split needs */
    uint64_t end;       /* records that begin at this byte of the file or behind it are another split's */
    uint64_t base;      /* file offset of buf[0], in plain bytes */
    char *buf;
    size_t cap, at, n;  /* next record, bytes filled */
    struct sc_str sep;  /* between records; empty: \n, \r and \r\n */
    enum sc_sniffing sniffing;
    bool has_invalid;   /* with SC_SNIFF_JSON and SC_SNIFF_RAW; other windows repair invalid UTF-8 */
    uint8_t n_held;
    char held[3];       /* the start of a character that follows buf[n - 1] */
};

/* Can the file be read from anywhere, so that splits may begin at any byte? */
bool sc_window_splittable(struct sc_str path, struct sc_str encoding);

/* Stands before the first record that begins at or behind `off`. sep must outlive the window. In a bzip2 file, off and len count
 * compressed bytes, and the split's records are those that follow a separator which begins in one of its blocks.
 * `encoding` may be one of the names in encoding.h. */
struct sc_error *sc_window_open(struct sc_window *w, const struct sc_reader_env *env, struct sc_file_info file,
                                struct sc_str encoding, struct sc_str sep, uint64_t off, uint64_t len);
/* Drops what lies before `at` and fills up behind; what pointed into buf is void. Grows when one record takes more than half. */
struct sc_error *sc_window_fill(struct sc_window *w);
/* Fills until the file's last byte is there. */
struct sc_error *sc_window_fill_all(struct sc_window *w);
void sc_window_close(struct sc_window *w); /* zeroed is fine */

/* Is the next record another split's, or is there none? */
static inline bool sc_window_done(const struct sc_window *w) { return (w->at == w->n && w->at_end) || (!w->whole && w->base + w->at >= w->end); }

/* FILE_CORRUPT at the next record. */
struct sc_error *sc_window_refuse(const struct sc_window *w, const char *reason);

/* The next line without its end. False: the window ends inside it, so fill it. */
bool sc_window_line(struct sc_window *w, struct sc_str *ret);

/* Byte ranges of a file as splits: one when it is not splittable. */
struct sc_error *sc_window_splits(struct sc_arena *a, const struct sc_file_info *file, bool splittable, struct sc_file_facts *ret);

#endif
