#include "options.h"
#include "roles/common/conf/security/uses.h"
#include "roles/common/conf/storage.h"
#include "roles/common/formats/format.h"

#define NAME_MAX_BYTES 64u

enum {
    AVRO = 1,
    BINARY = 2,
    CSV = 4,
    JSON = 8,
    PARQUET = 16,
    TEXT = 32,
    XML = 64,
    LIBSVM = 128,
    ORC = 256,
    RECORDS = CSV | JSON | XML,
    ALL = AVRO | BINARY | PARQUET | TEXT | RECORDS | LIBSVM | ORC,
};

enum effect { ACTS, NOT_IMPLEMENTED, NO_MEANING };

static const struct known_option {
    const char *name;
    unsigned formats;
    enum effect effect;
} known[] = {
#define SC_OPTION(name, formats, effect) {name, formats, effect},
#include "options.def"
#undef SC_OPTION
};

static unsigned bit_of(const char *format) {
    static const char *const names[] = {"avro", "binaryFile", "csv", "json", "parquet", "text", "xml", "libsvm", "orc"};
    for (unsigned i = 0; i < SC_COUNTOF(names); i++)
        if (strcmp(format, names[i]) == 0)
            return 1u << i;
    return 0;
}

static const struct known_option *find(struct sc_str name, unsigned formats) {
    for (size_t i = 0; i < SC_COUNTOF(known); i++)
        if (known[i].formats & formats && sc_str_ieqc(name, known[i].name))
            return &known[i];
    return NULL;
}

bool sc_format_knows_option(struct sc_str format, struct sc_str name) {
    const struct sc_format *f = sc_format_find(format);
    return f && find(name, bit_of(f->name));
}

const char *sc_options_of_orc_library(size_t i) {
    for (size_t k = 0; k < SC_COUNTOF(known); k++)
        if (known[k].formats == ORC && !i--)
            return known[k].name;
    return NULL;
}

/* Optimal string alignment distance, in which a swap of two characters is one edit. Case is ignored. */
static size_t edit_distance(struct sc_str x, struct sc_str y) {
    size_t rows[3][NAME_MAX_BYTES + 1] = {{0}};
    x = sc_str_sub(x, 0, NAME_MAX_BYTES);
    y = sc_str_sub(y, 0, NAME_MAX_BYTES);
    for (size_t j = 0; j <= y.n; j++)
        rows[0][j] = j;
    for (size_t i = 1; i <= x.n; i++) {
        size_t *row = rows[i % 3];
        const size_t *above = rows[(i + 2) % 3];
        row[0] = i;
        for (size_t j = 1; j <= y.n; j++) {
            size_t substitution = above[j - 1] + (sc_lower(x.p[i - 1]) != sc_lower(y.p[j - 1]));
            row[j] = SC_MIN(substitution, SC_MIN(above[j], row[j - 1]) + 1);
            if (i > 1 && j > 1 && sc_lower(x.p[i - 1]) == sc_lower(y.p[j - 2]) &&
                sc_lower(x.p[i - 2]) == sc_lower(y.p[j - 1]))
                row[j] = SC_MIN(row[j], rows[(i + 1) % 3][j - 2] + 1);
        }
    }
    return rows[x.n % 3][y.n];
}

/* The most similar name, or else one that begins like this one, as sep does for separator. NULL if there is none. */
static const char *suggest(struct sc_str name, unsigned format) {
    const char *best = NULL;
    const char *prefix = NULL;
    size_t best_distance = SC_MIN(name.n / 3, (size_t)3) + 1;
    for (size_t i = 0; i < SC_COUNTOF(known); i++) {
        struct sc_str candidate = sc_str_c(known[i].name);
        if (!(known[i].formats & format) || known[i].effect != ACTS)
            continue;
        size_t distance = edit_distance(name, candidate);
        if (distance < best_distance) {
            best = known[i].name;
            best_distance = distance;
        }
        size_t common = SC_MIN(name.n, candidate.n);
        if (!prefix && common >= 3 && sc_str_ieq(sc_str_sub(name, 0, common), sc_str_sub(candidate, 0, common)))
            prefix = known[i].name;
    }
    return best ? best : prefix;
}

static void check_name(const struct sc_warner *warner, const char *format, struct sc_str name) {
    unsigned bit = bit_of(format);
    const char *column = bit == PARQUET && name.n ? memchr(name.p, '#', name.n) : NULL;
    if (column)
        name.n = (size_t)(column - name.p);
    const struct known_option *option = find(name, bit);
    if (option && option->effect != NOT_IMPLEMENTED)
        return;
    if (option && sc_option_decides(name)) {
        sc_warn(warner,
                "The option '%s' is not implemented for the %s data source, so the statements that it would "
                "affect are refused.",
                option->name, format);
        return;
    }
    const char *similar = option || find(name, ALL) ? NULL : suggest(name, bit);
    const char *problem = option ? "is not implemented for" : find(name, ALL) ? "does not apply to" : "is unknown to";
    sc_warn(warner, "The option '" SC_STR_FMT "' %s the %s data source and is ignored. %s",
            SC_STR_ARG(sc_str_sub(name, 0, 200)), problem, format,
            similar ? SC_F("Did you mean '%s'?", similar) : "The manual's page on data sources lists the options.");
}

static bool is_internal(struct sc_str key) {
    return sc_str_starts(key, SC_STR("sparkc."));
}

void sc_options_check_names(const struct sc_warner *warner, struct sc_str format, const struct sc_option *options,
                            uint32_t n) {
    const struct sc_format *f = sc_format_find(format);
    for (uint32_t i = 0; f && bit_of(f->name) && i < n; i++)
        if (!sc_is_file_system_key(options[i].key) && !is_internal(options[i].key))
            check_name(warner, f->name, options[i].key);
}
