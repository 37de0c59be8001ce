#include "client.h"
#include "roles/common/storage/partition.h"
#include "roles/common/storage/path.h"
#include "structs.h"

#define READ_PER_CALL 1000u
#define CHANGED_PER_CALL 100u /* the server takes one transaction for them, and may list their directories */
#define ALL (-1)              /* as a limit */
#define LIST "list the partitions of"

/* ---- listing ---- */

static struct sc_error *add_listed(const struct sc_metastore *m, const struct sc_hive_call *call,
                                   struct sc_metastore_partitions *to) {
    struct sc_thrift_items items = sc_thrift_items(call->result);
    SC_TRY(sc_hive_check(m, call));
    if (call->result.type != SC_TTYPE_LIST)
        return sc_metastore_refused(m, call->action, SC_STR("its answer has no list"));
    for (struct sc_thrift_value item; sc_thrift_next_item(&items, &item);) {
        struct sc_metastore_partition p;
        SC_TRY(sc_hive_read_partition(m->env.a, item, &p));
        if (!p.values.n)
            return sc_metastore_refused(m, call->action, SC_STR("its answer has a partition without values"));
        SC_TRY_ALLOC(sc_vec_push(m->env.a, to, p));
    }
    return NULL;
}

/* A name that cannot be taken apart is wanted. */
static struct sc_error *is_wanted(struct sc_arena *scratch, const struct sc_metastore_table *t,
                                  const struct sc_metastore_filter *filter, struct sc_str name, bool *ret) {
    struct sc_str *values = SC_NEW_N(scratch, struct sc_str, t->partition_keys.n);
    SC_TRY_ALLOC(values);
    *ret = true;
    for (size_t i = t->partition_keys.n; i-- > 0; name = sc_path_parent(name)) {
        struct sc_str key;
        bool no_memory = false;
        if (!sc_partition_parse(scratch, sc_path_base(name), &key, &values[i], &no_memory))
            return no_memory ? sc_error_no_memory() : NULL;
    }
    return filter->wants(filter->arg, values, ret);
}

static struct sc_error *keep_wanted(const struct sc_metastore_table *t, const struct sc_metastore_filter *filter,
                                    struct sc_metastore_names *names) {
    struct sc_arena scratch = {0};
    struct sc_error *e = NULL;
    size_t n = 0;
    for (size_t i = 0; i < names->n && !e; i++) {
        bool wants = false;
        sc_arena_reset(&scratch);
        e = is_wanted(&scratch, t, filter, names->v[i], &wants);
        if (wants)
            names->v[n++] = names->v[i];
    }
    names->n = n;
    sc_arena_free(&scratch);
    return e;
}

/* Names are small and cheap for the server, and here any filter can judge them. */
static struct sc_error *list_by_names(const struct sc_metastore *m, const struct sc_metastore_table *t,
                                      const struct sc_metastore_filter *filter, struct sc_metastore_partitions *ret) {
    struct sc_hive_call call = sc_hive_call_on(m, "get_partition_names", LIST, t->database, t->name);
    struct sc_metastore_names names = {0};
    sc_thrift_put_integer(&call.arguments, 3, SC_TTYPE_I16, ALL);
    SC_TRY(sc_hive_send(m, &call));
    SC_TRY(sc_hive_check(m, &call));
    if (call.result.type != SC_TTYPE_LIST)
        return sc_metastore_refused(m, call.action, SC_STR("its answer has no list"));
    SC_TRY(sc_hive_read_names(m->env.a, call.result, &names));
    if (filter->wants)
        SC_TRY(keep_wanted(t, filter, &names));
    for (size_t at = 0; at < names.n; at += READ_PER_CALL) {
        call = sc_hive_call_on(m, "get_partitions_by_names", LIST, t->database, t->name);
        sc_hive_put_names(&call.arguments, 3, names.v + at, SC_MIN(names.n - at, (size_t)READ_PER_CALL));
        SC_TRY(sc_hive_send(m, &call));
        SC_TRY(add_listed(m, &call, ret));
    }
    return NULL;
}

/* A part of a filter could select far more than its whole. What a server accepts depends on its configuration. */
struct sc_error *sc_hive_list_partitions(const struct sc_metastore *m, const struct sc_metastore_table *t,
                                         const struct sc_metastore_filter *filter,
                                         struct sc_metastore_partitions *ret) {
    static const struct sc_metastore_dialect dialect = {.bytes_max = 8192};
    struct sc_str text;
    bool is_whole;
    *ret = (struct sc_metastore_partitions){0};
    SC_TRY(sc_metastore_filter_text(m->env.a, filter, &t->partition_keys, &dialect, &text, &is_whole));
    if (!text.n || !is_whole)
        return list_by_names(m, t, filter, ret);
    struct sc_hive_call call = sc_hive_call_on(m, "get_partitions_by_filter", LIST, t->database, t->name);
    sc_thrift_put_string(&call.arguments, 3, text);
    sc_thrift_put_integer(&call.arguments, 4, SC_TTYPE_I16, ALL);
    SC_TRY(sc_hive_send(m, &call));
    if (call.thrown == 2)
        return sc_metastore_error(m, SC_E_TABLE_NOT_FOUND, t->database, t->name);
    return call.thrown ? list_by_names(m, t, filter, ret) : add_listed(m, &call, ret);
}

/* ---- changing ---- */

static void put_batch(struct sc_buf *b, const struct sc_metastore_table *t, const struct sc_metastore_partitions *all,
                      size_t from) {
    const size_t n = SC_MIN(all->n - from, (size_t)CHANGED_PER_CALL);
    sc_thrift_begin_list(b, 3, SC_TTYPE_STRUCT, n);
    for (size_t i = from; i < from + n; i++)
        sc_hive_put_partition(b, SC_THRIFT_ELEMENT, t, &all->v[i]);
}

/* It may be sent again, since it leaves out those that exist. */
static struct sc_error *add_batch(const struct sc_metastore *m, const struct sc_metastore_table *t,
                                  const struct sc_metastore_partitions *all, size_t from, struct sc_hive_call *ret) {
    *ret =
        (struct sc_hive_call){"add_partitions_req", sc_metastore_action(m, "add partitions to", t->database, t->name)};
    sc_thrift_begin_struct(&ret->arguments, 1);
    sc_thrift_put_string(&ret->arguments, 1, t->database);
    sc_thrift_put_string(&ret->arguments, 2, t->name);
    put_batch(&ret->arguments, t, all, from);
    sc_thrift_put_integer(&ret->arguments, 4, SC_TTYPE_BOOL, true);  /* ifNotExists */
    sc_thrift_put_integer(&ret->arguments, 5, SC_TTYPE_BOOL, false); /* needResult */
    sc_thrift_end_struct(&ret->arguments);
    return sc_hive_send(m, ret);
}

struct sc_error *sc_hive_add_partitions(const struct sc_metastore *m, const struct sc_metastore_table *t,
                                        const struct sc_metastore_partitions *all) {
    for (size_t at = 0; at < all->n; at += CHANGED_PER_CALL) {
        struct sc_hive_call call;
        SC_TRY(add_batch(m, t, all, at, &call));
        if (call.thrown) /* perhaps another writer has added one between the server's check and its insert */
            SC_TRY(add_batch(m, t, all, at, &call));
        SC_TRY(sc_hive_check(m, &call));
    }
    return NULL;
}

struct sc_error *sc_hive_alter_partitions(const struct sc_metastore *m, const struct sc_metastore_table *t,
                                          const struct sc_metastore_partitions *all) {
    for (size_t at = 0; at < all->n; at += CHANGED_PER_CALL) {
        struct sc_hive_call call = sc_hive_call_on(m, "alter_partitions", "change partitions of", t->database, t->name);
        call.is_change = true;
        put_batch(&call.arguments, t, all, at);
        SC_TRY(sc_hive_send(m, &call));
        SC_TRY(sc_hive_check(m, &call));
    }
    return NULL;
}

struct sc_error *sc_hive_drop_partitions(const struct sc_metastore *m, const struct sc_metastore_table *t,
                                         const struct sc_metastore_partitions *all) {
    for (size_t i = 0; i < all->n; i++) {
        struct sc_hive_call call = sc_hive_call_on(m, "drop_partition", "drop a partition of", t->database, t->name);
        call.is_change = true;
        sc_hive_put_names(&call.arguments, 3, all->v[i].values.v, all->v[i].values.n);
        sc_thrift_put_integer(&call.arguments, 4, SC_TTYPE_BOOL, false); /* deleteData */
        SC_TRY(sc_hive_send(m, &call));
        if (call.thrown != 1) /* it is gone already */
            SC_TRY(sc_hive_check(m, &call));
    }
    return NULL;
}
