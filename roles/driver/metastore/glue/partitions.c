#include "base/vec.h"
#include "client.h"
#include "net/loop/blocking.h"
#include "shapes.h"

#define PAGE_PARTITIONS 1000
#define BATCH_ATTEMPTS 5
#define PAUSE_MS 100

static struct sc_glue_call call_on(const struct sc_metastore *m, const char *operation, const char *verb,
                                   const struct sc_metastore_table *t) {
    struct sc_glue_call call = {operation, sc_metastore_action(m, verb, t->database, t->name)};
    sc_json_str(&call.members, "DatabaseName", t->database);
    sc_json_str(&call.members, "TableName", t->name);
    return call;
}

static struct sc_error *judge(const struct sc_metastore *m, const struct sc_glue_call *call,
                              const struct sc_metastore_table *t) {
    return sc_str_eqc(call->thrown, SC_GLUE_MISSING) ? sc_metastore_error(m, SC_E_TABLE_NOT_FOUND, t->database, t->name)
                                                     : sc_glue_check(m, call);
}

/* ---- listing ---- */

static struct sc_error *list_matching(const struct sc_metastore *m, const struct sc_metastore_table *t,
                                      struct sc_str expression, struct sc_metastore_partitions *ret) {
    struct sc_glue_call call = call_on(m, "GetPartitions", "list the partitions of", t);
    const struct sc_json_tree *item;
    if (expression.n)
        sc_json_str(&call.members, "Expression", expression);
    sc_json_int(&call.members, "MaxResults", PAGE_PARTITIONS);
    SC_TRY(sc_glue_list(m, &call, "Partitions", &item));
    /* A key is a reserved word, or a value is not of its key's type, as null is not. */
    if (expression.n &&
        (sc_str_eqc(call.thrown, "InvalidInputException") || sc_str_eqc(call.thrown, "InvalidStateException")))
        return list_matching(m, t, SC_STR(""), ret);
    SC_TRY(judge(m, &call, t));
    for (*ret = (struct sc_metastore_partitions){0}; item; item = item->next) {
        struct sc_metastore_partition p;
        SC_TRY(sc_glue_read_partition(m->env.a, item, &p));
        SC_TRY_ALLOC(sc_vec_push(m->env.a, ret, p));
    }
    return NULL;
}

struct sc_error *sc_glue_list_partitions(const struct sc_metastore *m, const struct sc_metastore_table *t,
                                         const struct sc_metastore_filter *filter,
                                         struct sc_metastore_partitions *ret) {
    static const struct sc_metastore_dialect dialect = {2048, .has_in = true, .orders_text = true, .has_dates = true};
    struct sc_str expression;
    bool is_whole;
    SC_TRY(sc_metastore_filter_text(m->env.a, filter, &t->partition_keys, &dialect, &expression, &is_whole));
    return list_matching(m, t, expression, ret);
}

/* ---- changing: each of these requests may be repeated ---- */

struct batch_kind {
    const char *operation, *verb, *member;
    size_t most;
    const char *harmless; /* the error of a partition that is as wanted already */
    void (*put)(struct sc_arena *a, struct sc_buf *b, const struct sc_metastore_partition *p);
};

/* A batch succeeds as a request, and lists the partitions that failed. NULL: none has. */
static const struct sc_json_tree *first_failure(const struct sc_glue_call *call, const char *harmless) {
    for (const struct sc_json_tree *e = sc_json_get_first(call->result, "Errors"); e; e = e->next) {
        const struct sc_json_tree *detail = sc_json_get(e, "ErrorDetail");
        if (!sc_str_eqc(sc_json_get_text(detail, "ErrorCode"), harmless))
            return detail ? detail : e;
    }
    return NULL;
}

static struct sc_error *send_batch(const struct sc_metastore *m, const struct sc_metastore_table *t,
                                   const struct batch_kind *kind, const struct sc_metastore_partition *v, size_t n) {
    for (int attempt = 1;; attempt++) {
        struct sc_glue_call call = call_on(m, kind->operation, kind->verb, t);
        sc_json_open(&call.members, kind->member, '[');
        for (size_t i = 0; i < n; i++)
            kind->put(m->env.a, &call.members, &v[i]);
        sc_json_close(&call.members, ']');
        SC_TRY(sc_glue_send(m, &call));
        SC_TRY(judge(m, &call, t));
        const struct sc_json_tree *failure = first_failure(&call, kind->harmless);
        if (!failure)
            return NULL;
        if (attempt == BATCH_ATTEMPTS)
            return sc_glue_check(m, &(struct sc_glue_call){.action = call.action,
                                                           .thrown = sc_json_get_text(failure, "ErrorCode"),
                                                           .message = sc_json_get_text(failure, "ErrorMessage")});
        sc_sleep((sc_ms)PAUSE_MS << attempt, m->env.cancel);
    }
}

static struct sc_error *send_batches(const struct sc_metastore *m, const struct sc_metastore_table *t,
                                     const struct batch_kind *kind, const struct sc_metastore_partitions *all) {
    for (size_t at = 0; at < all->n; at += kind->most)
        SC_TRY(send_batch(m, t, kind, all->v + at, SC_MIN(all->n - at, kind->most)));
    return NULL;
}

static void put_added(struct sc_arena *a, struct sc_buf *b, const struct sc_metastore_partition *p) {
    sc_glue_put_partition(a, b, NULL, p);
}

static void put_altered(struct sc_arena *a, struct sc_buf *b, const struct sc_metastore_partition *p) {
    sc_json_open(b, NULL, '{');
    sc_glue_put_names(b, "PartitionValueList", &p->values);
    sc_glue_put_partition(a, b, "PartitionInput", p);
    sc_json_close(b, '}');
}

static void put_dropped(struct sc_arena *a, struct sc_buf *b, const struct sc_metastore_partition *p) {
    (void)a;
    sc_json_open(b, NULL, '{');
    sc_glue_put_names(b, "Values", &p->values);
    sc_json_close(b, '}');
}

struct sc_error *sc_glue_add_partitions(const struct sc_metastore *m, const struct sc_metastore_table *t,
                                        const struct sc_metastore_partitions *all) {
    static const struct batch_kind kind = {
        "BatchCreatePartition", "add partitions to", "PartitionInputList", 100, SC_GLUE_EXISTS, put_added};
    return send_batches(m, t, &kind, all);
}

struct sc_error *sc_glue_alter_partitions(const struct sc_metastore *m, const struct sc_metastore_table *t,
                                          const struct sc_metastore_partitions *all) {
    static const struct batch_kind kind = {
        "BatchUpdatePartition", "change partitions of", "Entries", 100, "none", put_altered};
    return send_batches(m, t, &kind, all);
}

struct sc_error *sc_glue_drop_partitions(const struct sc_metastore *m, const struct sc_metastore_table *t,
                                         const struct sc_metastore_partitions *all) {
    static const struct batch_kind kind = {"BatchDeletePartition", "drop partitions of", "PartitionsToDelete", 25,
                                           SC_GLUE_MISSING,        put_dropped};
    return send_batches(m, t, &kind, all);
}
