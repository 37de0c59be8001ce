/* Configuration: one registry (keys.def) and layers of settings.
 *
 * Precedence, lowest first: registry defaults, environment, spark-defaults.conf, command line, SET in a session.
 * Unknown keys are kept and passed on, as Spark does. A sc_conf is written by one thread, then may be read by many. */
#ifndef SC_CONF_CONF_H
#define SC_CONF_CONF_H

#include "base/buf.h"
#include "base/error.h"
#include "base/map.h"
#include "setting_ids.h"

/* MIB and SEC are sizes and durations whose bare numbers count in MiB and seconds, as Spark has it for some keys. */
enum sc_conf_type { SC_CONF_STRING, SC_CONF_BOOL, SC_CONF_INT, SC_CONF_DOUBLE, SC_CONF_BYTES, SC_CONF_MIB, SC_CONF_MS, SC_CONF_SEC };

enum sc_conf_effect {
    SC_CONF_ACTS,
    SC_CONF_NO_MEANING,      /* tunes a part of Spark's JVM engine that sparkc does not have; could change no result or file */
    SC_CONF_NOT_IMPLEMENTED, /* would matter, but is ignored, with a warning (ignored.h) */
};

/* SC_K_<id> for each row of keys.def. The values are not consecutive (packaging/row_ids.py). */
enum sc_conf_key { SC_K_ID_MAX = INT32_MAX };

struct sc_conf_info {
    const char *key;
    uint8_t type;
    uint8_t effect;            /* enum sc_conf_effect */
    const char *default_value; /* NULL: none */
    const char *since;
    const char *doc;
};
const struct sc_conf_info *sc_conf_info(enum sc_conf_key k);
/* All known keys, those of sparks.def too, one after the other; NULL behind the last. */
const struct sc_conf_info *sc_conf_at(uint32_t i);
/* NULL: nobody knows the key. */
const struct sc_conf_info *sc_conf_find(struct sc_str key);
/* NULL unless keys.def has the key. */
const struct sc_conf_info *sc_conf_find_registered(struct sc_str key);

struct sc_conf {
    struct sc_arena mem;
    struct sc_map values;        /* key -> const char * */
    const struct sc_conf *below; /* asked where this layer has no value; not owned */
};

void sc_conf_free(struct sc_conf *c);
/* Checks the value against the registry; `source` names where it comes from in the error ("--conf", a file and line). */
struct sc_error *sc_conf_set(struct sc_conf *c, struct sc_str key, struct sc_str value, const char *source);
void sc_conf_unset(struct sc_conf *c, struct sc_str key);
/* NULL when neither a layer nor keys.def has a value. */
const char *sc_conf_get(const struct sc_conf *c, const char *key);
/* NULL unless a layer has it, whatever its default. */
const char *sc_conf_explicit(const struct sc_conf *c, const char *key);
/* What SET shows: the default of a key of sparks.def too, which code that asks by name takes as "nobody said anything". */
const char *sc_conf_shown(const struct sc_conf *c, struct sc_str key);

/* Typed reading of registered keys; values were checked when set. BYTES and MIB in bytes, MS and SEC in milliseconds.
 * A key without a value gives NULL, false or 0. */
const char *sc_conf_str(const struct sc_conf *c, enum sc_conf_key k);
bool sc_conf_bool(const struct sc_conf *c, enum sc_conf_key k);
int64_t sc_conf_int(const struct sc_conf *c, enum sc_conf_key k); /* INT, BYTES, MIB, MS, SEC */
double sc_conf_double(const struct sc_conf *c, enum sc_conf_key k);

/* Java-properties text (spark-defaults.conf): key and value parted by =, : or blanks; # and ! comments; \ continuation and
 * escapes. `name` is for errors. */
struct sc_error *sc_conf_load_properties(struct sc_conf *c, struct sc_str text, const char *name);

/* "512m", "1g", "64kb", "100": bytes; a bare number counts in `unit` bytes. False when malformed or out of range. */
bool sc_parse_bytes(struct sc_str s, int64_t unit, int64_t *ret);
/* "30s", "5m"/"5min", "100ms", "1h", "2d": milliseconds; a bare number counts in `unit` ms. */
bool sc_parse_ms(struct sc_str s, int64_t unit, int64_t *ret);

#endif
