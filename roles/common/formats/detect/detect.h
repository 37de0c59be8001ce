/* Finds out whether a table's options fit its CSV, JSON, XML or text files. */
#ifndef SC_FORMATS_DETECT_H
#define SC_FORMATS_DETECT_H

#include "roles/common/formats/format.h"

#define SC_DETECT_SETTING "spark.sparkc.files.autoDetect" /* passed among the options */

struct sc_detect_table {
    struct sc_str name; /* for warnings */
    const char *format;
    struct sc_schema declared; /* the columns in the files; none if the schema is inferred */
    const struct sc_file_info *files;
    uint32_t n_files;
};

bool sc_detect_supports(const char *format);

/* With autoDetect, replaces *options by a longer array in `a` that reads the files correctly, and fills the
 * zeroed *ret in `a`. Otherwise warns through env->warner. Files and options that cannot be read are left for the
 * format to report. */
struct sc_error *sc_detect(struct sc_arena *a, const struct sc_reader_env *env, const struct sc_detect_table *table,
                           struct sc_option **options, uint32_t *n_options, struct sc_detected *ret);

#endif
