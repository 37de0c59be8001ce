/* Text on its way to a file: gathered, recoded, compressed, written. What the writers of text formats share. One thread. */
#ifndef SC_FORMATS_OUTLET_H
#define SC_FORMATS_OUTLET_H

#include "roles/common/formats/format.h"
#include "pack.h"
#include "roles/common/serde/forms.h"

struct sc_outlet {
    const struct sc_writer_env *env;
    struct sc_sink *sink;
    struct sc_packer packer;
    struct sc_str encoding; /* empty: UTF-8 */
    struct sc_buf text;     /* where records are put */
    struct sc_buf recoded, packed;
    uint64_t rows, bytes;   /* bytes: as written */
    bool begun;
    bool repair;            /* set after opening: write U+FFFD for invalid UTF-8 */
};

/* The codec that the option `compression` (or codec) names; usual: none. */
struct sc_error *sc_outlet_pack(const struct sc_option *o, uint32_t n, enum sc_pack *ret);
/* For formats that hold every type but intervals of months, days and microseconds together. */
struct sc_error *sc_outlet_types(struct sc_arena *a, const char *format, const struct sc_schema *s);
/* How such files end: ".json.gz". In `a`. */
struct sc_error *sc_outlet_suffix(struct sc_arena *a, const char *format, const struct sc_option *o, uint32_t n, const char **ret);

struct sc_error *sc_outlet_open(struct sc_outlet *x, const struct sc_writer_env *env, struct sc_sink *sink, enum sc_pack how, struct sc_str encoding);
/* Passes text on when enough of it waits. */
struct sc_error *sc_outlet_flush(struct sc_outlet *x, bool last);
void sc_outlet_close(struct sc_outlet *x); /* zeroed is fine */

#endif
