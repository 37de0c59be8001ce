#include "layout.h"

#include "base/names/name.h"
#include "base/remote.h"
#include "folders.h"
#include "partitions.h"
#include "roles/common/storage/parallel.h"
#include "roles/common/storage/partition.h"
#include "roles/common/storage/path.h"

#define LEVELS_MAX 128u /* of directories, with those that name no column */

struct sc_error *sc_layout_conflict(const struct sc_schema *columns, struct sc_str path) {
    struct sc_buf names = {0};
    for (uint32_t i = 0; i < columns->n; i++)
        sc_put_fmt(&names, "%s" SC_STR_FMT, i ? ", " : "", SC_STR_ARG(columns->fields[i].name));
    struct sc_error *e =
        SC_ERR(PARTITION_COLUMNS,
               {"distinctPartColLists", SC_F("%.*s and others", (int)names.n, names.p ? (char *)names.p : "")},
               {"suspiciousPaths", SC_F(SC_STR_FMT, SC_STR_ARG(path))});
    sc_buf_free(&names);
    return e;
}

static struct sc_error *list_visible(struct sc_arena *a, const struct sc_storage *s, struct sc_str directory,
                                     struct sc_listing *ret) {
    size_t n = 0;
    SC_TRY(s->remote->find(s->self, a, directory, &(struct sc_find){SC_STR("")}, ret));
    for (size_t i = 0; i < ret->n; i++)
        if (!sc_name_is_hidden(sc_path_base(ret->v[i].path), ret->v[i].is_dir))
            ret->v[n++] = ret->v[i];
    ret->n = n;
    return NULL;
}

/* *ret_name stays empty for a directory that names no column; it then has the values of the one above. */
static struct sc_error *make_child(struct sc_arena *a, const struct sc_partition_directory *above, struct sc_str path,
                                   struct sc_str *ret_name, struct sc_partition_directory *ret) {
    struct sc_str *values = SC_NEW_N(a, struct sc_str, above->depth + 1);
    bool no_memory = false;
    SC_TRY_ALLOC(values);
    for (uint32_t i = 0; i < above->depth; i++)
        values[i] = above->values[i];
    bool is_partition = sc_partition_parse(a, sc_path_base(path), ret_name, &values[above->depth], &no_memory);
    if (!is_partition)
        *ret_name = SC_STR("");
    *ret = (struct sc_partition_directory){path, above->depth + is_partition, values};
    return no_memory ? sc_error_no_memory() : NULL;
}

/* ---- descending ---- */

struct level {
    const struct sc_storage *storage;
    struct sc_partition_directories open;
    struct sc_listing *entries;
};

static struct sc_error *list_open(struct sc_arena *a, void *arg, size_t i) {
    const struct level *l = arg;
    return list_visible(a, l->storage, l->open.v[i].path, &l->entries[i]);
}

static struct sc_error *list_children(struct sc_arena *a, struct level *l, const struct sc_schema *columns,
                                      struct sc_partition_directories *ret) {
    *ret = (struct sc_partition_directories){0};
    SC_TRY_ALLOC(l->entries = SC_NEW_N(a, struct sc_listing, l->open.n));
    SC_TRY(sc_storage_for_each(a, l->storage, l->open.v[0].path, l->open.n, list_open, l));
    for (size_t i = 0; i < l->open.n; i++) {
        for (size_t k = 0; k < l->entries[i].n; k++) {
            const struct sc_file_info *entry = &l->entries[i].v[k];
            struct sc_partition_directory child;
            struct sc_str name;
            SC_TRY(make_child(a, &l->open.v[i], entry->path, &name, &child));
            if (!entry->is_dir || (name.n && !sc_name_lower_eq(name, columns->fields[child.depth - 1].name)))
                return sc_layout_conflict(columns, entry->path);
            SC_TRY_ALLOC(sc_vec_push(a, ret, child));
        }
    }
    return NULL;
}

struct sc_error *sc_layout_descend(struct sc_arena *a, const struct sc_storage *s, const struct sc_schema *columns,
                                   const struct sc_partition_filter *filter, uint32_t depth,
                                   struct sc_partition_directories *directories) {
    struct sc_partition_directories next = *directories;
    *directories = (struct sc_partition_directories){0};
    for (unsigned i = 0; i < LEVELS_MAX; i++) {
        struct level level = {s};
        for (size_t k = 0; k < next.n; k++) {
            struct sc_partition_directories *to = next.v[k].depth >= depth ? directories : &level.open;
            bool passes = true;
            if (filter && next.v[k].depth)
                SC_TRY(filter->may_pass(filter, columns->fields, next.v[k].values, next.v[k].depth, &passes));
            if (passes)
                SC_TRY_ALLOC(sc_vec_push(a, to, next.v[k]));
        }
        if (!level.open.n)
            return NULL;
        SC_TRY(list_children(a, &level, columns, &next));
    }
    return sc_layout_conflict(columns, next.n ? next.v[0].path : SC_STR(""));
}

/* ---- discovery ---- */

struct discovery {
    struct sc_arena *mem;
    const struct sc_scope *scope;
    const struct sc_table *table;
    struct sc_partition_layout *layout;
    uint32_t needed_depth; /* below it, no further value can change a column's type */
};

/* Of column c, from the values that these directories have for it. */
static struct sc_error *choose_type(const struct discovery *d, uint32_t c,
                                    const struct sc_partition_directories *from) {
    struct sc_folders one = {1, &d->layout->columns.fields[c], SC_NEW_N(d->mem, struct sc_str, from->n)};
    SC_TRY_ALLOC(one.texts);
    for (size_t i = 0; i < from->n; i++)
        one.texts[i] = from->v[i].values[c];
    return sc_folders_choose_types(d->mem, d->scope, d->table, (uint32_t)from->n, &one);
}

static bool is_declared(const struct sc_table *t, struct sc_str name) {
    for (uint32_t i = 0; i < t->n_columns; i++)
        if (sc_name_lower_eq(t->columns[i].name, name))
            return true;
    return false;
}

/* *ret stays empty unless all entries are directories of one column. */
static struct sc_error *add_column(struct discovery *d, const struct sc_partition_directory *above,
                                   const struct sc_listing *entries, struct sc_partition_directories *ret) {
    struct sc_partition_directories children = {0};
    struct sc_field *column = &d->layout->columns.fields[above->depth];
    bool has_value = false;
    *ret = children;
    for (size_t i = 0; i < entries->n; i++) {
        struct sc_partition_directory child;
        struct sc_str name;
        SC_TRY(make_child(d->mem, above, entries->v[i].path, &name, &child));
        if (!entries->v[i].is_dir || !name.n || (i && !sc_name_lower_eq(name, column->name)))
            return NULL;
        *column = (struct sc_field){i ? column->name : name, .nullable = true};
        has_value |= child.values[above->depth].p != NULL;
        SC_TRY_ALLOC(sc_vec_push(d->mem, &children, child));
    }
    SC_TRY(choose_type(d, above->depth, &children));
    bool is_string = has_value && column->type && column->type->id == SC_T_STRING;
    if (!is_declared(d->table, column->name) && !is_string)
        d->needed_depth = above->depth + 1;
    d->layout->fan_out[above->depth] = children.n;
    *ret = children;
    return NULL;
}

/* Follows the first directory of each level down to files. */
static struct sc_error *follow_first(struct discovery *d) {
    struct sc_partition_layout *layout = d->layout;
    struct sc_partition_directory at = {d->table->path};
    while (at.depth < SC_PARTITION_COLUMNS_MAX) {
        struct sc_partition_directories children;
        SC_TRY(list_visible(d->mem, d->scope->env->storage, at.path, &layout->sample));
        size_t n_files = 0;
        for (size_t i = 0; i < layout->sample.n; i++)
            n_files += !layout->sample.v[i].is_dir;
        if (n_files == layout->sample.n) {
            layout->columns.n = n_files ? at.depth : 0;
            return NULL;
        }
        SC_TRY(add_column(d, &at, &layout->sample, &children));
        if (!children.n)
            return NULL;
        layout->listed = at.depth ? layout->listed : children;
        at = children.v[0];
    }
    return NULL;
}

struct sc_error *sc_layout_discover(struct sc_arena *a, const struct sc_scope *s, const struct sc_table *t,
                                    struct sc_partition_layout *ret) {
    struct discovery d = {a, s, t, ret, 1};
    *ret = (struct sc_partition_layout){.columns.fields = SC_NEW_N(a, struct sc_field, SC_PARTITION_COLUMNS_MAX),
                                        .fan_out = SC_NEW_N(a, uint64_t, SC_PARTITION_COLUMNS_MAX)};
    if (!ret->columns.fields || !ret->fan_out)
        return sc_error_no_memory();
    SC_TRY(follow_first(&d));
    if (!ret->columns.n)
        return NULL;
    SC_TRY(sc_layout_descend(a, s->env->storage, &ret->columns, NULL, d.needed_depth, &ret->listed));
    ret->n_partitions = (double)ret->listed.n;
    for (uint32_t c = 1; c < ret->columns.n; c++) {
        if (c < d.needed_depth)
            SC_TRY(choose_type(&d, c, &ret->listed));
        else
            ret->n_partitions *= (double)ret->fan_out[c];
    }
    return NULL;
}
