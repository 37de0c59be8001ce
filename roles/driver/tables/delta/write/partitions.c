/* The partition values of files. */
#include "base/utf8.h"
#include "files.h"
#include "base/names/name.h"
#include "roles/common/formats/scan/folders.h"
#include "roles/common/storage/partition.h"
#include "roles/common/storage/path.h"
#include "roles/common/value/text.h"
#include "statistics.h"

static struct sc_error *parse_value(const struct sc_delta_transaction *t, const struct sc_delta_column *c,
                                    struct sc_str text, const struct sc_zone *zone, struct sc_value *ret) {
    *ret = (struct sc_value){.null = !text.p || (!text.n && sc_phys_of(c->type) != SC_P_STR)};
    if (ret->null || (sc_utf8_is_valid(text) && sc_folder_stat(c->type, text, zone, ret)))
        return NULL;
    return SC_DELTA_ERR(t, PARTITION_VALUE, sc_delta_column_path(t->a, c), SC_DELTA_TEXT(text));
}

/* As all readers take it. */
static struct sc_error *respell(const struct sc_delta_transaction *t, const struct sc_delta_column *c,
                                const struct sc_zone *zone, struct sc_str *text) {
    char spelled[SC_TEXT_MAX + 1] = "";
    struct sc_value v;
    SC_TRY(parse_value(t, c, *text, zone, &v));
    if (c->type->id == SC_T_TIMESTAMP)
        sc_delta_iso_timestamp(spelled, v.i, 6, true);
    else if (c->type->id == SC_T_DECIMAL)
        spelled[sc_text_decimal(spelled, sc_phys_of(c->type) == SC_P_I128 ? v.i128 : v.i, c->type->scale)] = 0;
    else if (c->type->id == SC_T_DATE)
        spelled[sc_text_date(spelled, (int32_t)v.i)] = 0;
    return !*spelled || (*text = sc_arena_str(t->a, sc_str_c(spelled))).p ? NULL : sc_error_no_memory();
}

struct sc_error *sc_delta_set_partition(const struct sc_delta_transaction *t, struct sc_str directories,
                                        const struct sc_zone *zone, struct sc_data_file *file) {
    size_t left = t->partition.n;
    SC_TRY_ALLOC(file->constants = SC_NEW_N(t->a, struct sc_option, left));
    for (; left && directories.n; directories = sc_path_parent(directories)) {
        const struct sc_delta_column *c = t->partition.v[--left];
        struct sc_option part;
        bool no_memory = false;
        if (!sc_partition_parse(t->a, sc_path_base(directories), &part.key, &part.value, &no_memory) ||
            !sc_name_lower_eq(part.key, sc_delta_physical_name(c)))
            return no_memory ? sc_error_no_memory()
                             : SC_DELTA_ERR(t, CONVERT_PARTITION, file->path.p, sc_delta_column_path(t->a, c));
        if (!part.value.n)
            continue;
        SC_TRY(respell(t, c, zone, &part.value));
        file->constants[file->n_constants++] = part;
    }
    return left || directories.n ? SC_DELTA_ERR(t, CONVERT_DEPTH, file->path.p, SC_F("%zu", t->partition.n)) : NULL;
}

struct sc_str sc_delta_constant(const struct sc_data_file *file, struct sc_str name) {
    return sc_data_file_constant(file, &(struct sc_statistics_column){NULL, name, sc_type_of(SC_T_STRING)});
}

struct sc_error *sc_delta_partition_values(const struct sc_delta_transaction *t, const struct sc_data_file *file,
                                           struct sc_value *ret) {
    SC_DELTA_EACH(c, t->partition)
        SC_TRY(parse_value(t, c, sc_delta_constant(file, sc_delta_physical_name(c)), t->table.zone, ret++));
    return NULL;
}

struct sc_error *sc_delta_partition_key(const struct sc_delta_transaction *t, const struct sc_data_file *file,
                                        struct sc_str *ret) {
    struct sc_value *v = SC_NEW_N(t->a, struct sc_value, t->partition.n);
    struct sc_buf b = {0};
    SC_TRY_ALLOC(v);
    SC_TRY(sc_delta_partition_values(t, file, v));
    for (size_t i = 0; i < t->partition.n; i++) {
        const enum sc_phys phys = sc_phys_of(t->partition.v[i]->type);
        sc_put_u8(&b, v[i].null);
        if (!v[i].null)
            sc_put_str(&b, phys == SC_P_STR ? v[i].s
                                            : (struct sc_str){(const char *)&v[i].i128,
                                                              phys == SC_P_I128 ? sizeof v->i128 : sizeof v->i});
    }
    return sc_buf_finish(&b, t->a, ret);
}

struct sc_error *sc_delta_in_added_partitions(const struct sc_delta_transaction *t, struct sc_data_files files,
                                              struct sc_data_files *ret) {
    struct sc_map partitions = {0};
    struct sc_str key;
    *ret = (struct sc_data_files){0};
    for (size_t i = 0; i < t->added.n; i++) {
        SC_TRY(sc_delta_partition_key(t, t->added.v[i], &key));
        if (!sc_map_put(t->a, &partitions, key, ret))
            return sc_error_no_memory();
    }
    for (size_t i = 0; i < files.n; i++) {
        SC_TRY(sc_delta_partition_key(t, files.v[i], &key));
        if (sc_map_get(&partitions, key))
            SC_TRY_ALLOC(sc_vec_push(t->a, ret, files.v[i]));
    }
    return NULL;
}
