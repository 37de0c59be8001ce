/* The sink of Auto CDC: two MERGE statements for each batch, the first into the state and the second into the target.
 * A batch that comes again, after either of them, leaves the same two tables. */
#include "private.h"
#include "roles/driver/cache/materialize.h"
#include "roles/driver/compiler/compile.h"
#include "roles/driver/planner/planner.h"
#include "roles/driver/query/query.h"

#define BATCH SC_CDC_PREFIX "batch"

/* In the statements, $TARGET and $STATE are the tables, and {K, x: ,} is x for each key, separated by commas, with @
 * for the column's name. Other lists are C for the stored columns, T for the tracked ones, A for all that the target
 * has now or has had, and M for those of them that the batch lacks. ~name is a name with SC_CDC_PREFIX. */

#define SAME_KEY "{K,s.@ = t.@: AND }"

/* Type 1. The state has the sequence of each deleted key. An insertion wins over a deletion of the same sequence. */
#define LATEST                                                                                                  \
    "USING (SELECT s.*, named_struct('deleteSequence', if(~deletes, ~sequence, NULL), "                         \
    "'upsertSequence', if(~deletes, NULL, ~sequence)) AS ~metadata "                                            \
    "FROM (SELECT * FROM ~batch QUALIFY row_number() OVER (PARTITION BY {K,@:, } ORDER BY ~sequence DESC, "     \
    "~deletes) = 1) s LEFT ANTI JOIN $STATE t ON " SAME_KEY " AND s.~sequence < t.~metadata.deleteSequence) s " \
    "ON " SAME_KEY

static const char *const of_type_1[] = {
    "MERGE INTO $STATE t " LATEST " WHEN MATCHED AND NOT s.~deletes THEN DELETE "
    "WHEN MATCHED AND s.~sequence > t.~metadata.deleteSequence THEN UPDATE SET t.~metadata = s.~metadata "
    "WHEN NOT MATCHED AND s.~deletes THEN INSERT ({K,@, :}~metadata) VALUES ({K,s.@, :}s.~metadata)",

    "MERGE INTO $TARGET t " LATEST
    " WHEN MATCHED AND s.~deletes AND s.~sequence > t.~metadata.upsertSequence THEN DELETE "
    "WHEN MATCHED AND NOT s.~deletes AND s.~sequence >= t.~metadata.upsertSequence "
    "THEN UPDATE SET {C,t.@ = s.@, :}t.~metadata = s.~metadata "
    "WHEN NOT MATCHED AND NOT s.~deletes THEN INSERT ({C,@, :}~metadata) VALUES ({C,s.@, :}s.~metadata)",
};

/* Type 2. All changes of the batch's keys are put in order again. The target shows the last change of each run with
 * equal tracked columns, and the state has the others and the deletions. Of changes with one sequence a deletion wins,
 * and else the newest. Spark's state lacks the deletions that end a row of the target, so each end is one, of the
 * lowest rank. */
#define OF_BATCH " t LEFT SEMI JOIN ~batch s ON " SAME_KEY
#define HISTORY                                                                                                      \
    "USING (WITH ~changes AS (SELECT {C,@, :}{M,NULL AS @, :}~sequence, ~deletes, 1 AS ~rank FROM ~batch "           \
    "UNION ALL SELECT {C,@, :}{M,@, :}~metadata.__RECORD_START_AT, false, 2 FROM $TARGET" OF_BATCH                   \
    " UNION ALL SELECT {C,@, :}{M,@, :}~metadata.__RECORD_START_AT, __START_AT <=> __END_AT, 3 FROM $STATE" OF_BATCH \
    " WHERE ~deleted_by_batch_id IS NULL OR ~deleted_by_batch_id = $ID "                                             \
    "UNION ALL SELECT {C,@, :}{M,@, :}__END_AT, true, 4 FROM $TARGET" OF_BATCH " WHERE __END_AT IS NOT NULL), "      \
    "~distinct AS (SELECT * FROM ~changes QUALIFY row_number() OVER (PARTITION BY {K,@, :}~sequence "                \
    "ORDER BY ~rank = 4, ~deletes DESC, ~rank) = 1), "                                                               \
    "~runs AS (SELECT *, lead(~sequence) OVER w AS ~next, "                                                          \
    "NOT ~deletes AND NOT lag(~deletes, 1, true) OVER w{T, AND @ <=> lag(@) OVER w:} AS ~continues "                 \
    "FROM ~distinct WINDOW w AS (PARTITION BY {K,@:, } ORDER BY ~sequence)) "                                        \
    "SELECT *, ~deletes OR lead(~continues, 1, false) OVER w AS ~hidden, "                                           \
    "max(if(~continues, NULL, ~sequence)) OVER w AS __START_AT, "                                                    \
    "CASE WHEN ~deletes THEN ~sequence WHEN NOT lead(~continues, 1, false) OVER w THEN ~next END AS __END_AT, "      \
    "named_struct('__RECORD_START_AT', ~sequence) AS ~metadata "                                                     \
    "FROM ~runs WINDOW w AS (PARTITION BY {K,@:, } ORDER BY ~sequence)) s "                                          \
    "ON " SAME_KEY " AND s.~sequence = t.~metadata.__RECORD_START_AT "
#define DIFFERS "(s.~rank = 1 OR NOT s.__START_AT <=> t.__START_AT OR NOT s.__END_AT <=> t.__END_AT"
#define UPDATE " THEN UPDATE SET {A,t.@ = s.@, :}t.__START_AT = s.__START_AT, t.__END_AT = s.__END_AT"
#define INSERT \
    " THEN INSERT ({A,@, :}__START_AT, __END_AT, ~metadata) VALUES ({A,s.@, :}s.__START_AT, s.__END_AT, s.~metadata)"

static const char *const of_type_2[] = {
    "MERGE INTO $STATE t " HISTORY "WHEN MATCHED AND " DIFFERS " OR t.~deleted_by_batch_id IS NOT NULL)" UPDATE
    ", t.~deleted_by_batch_id = NULL WHEN NOT MATCHED AND s.~hidden" INSERT,

    "MERGE INTO $TARGET t " HISTORY "WHEN MATCHED AND s.~hidden THEN DELETE WHEN MATCHED AND " DIFFERS ")" UPDATE
    " WHEN NOT MATCHED AND NOT s.~hidden" INSERT,
};

static const char nulls[] = "SELECT count_if(~sequence IS NULL){K,, count_if(@ IS NULL):} FROM ~batch";

struct cdc_sink {
    struct sc_stream_sink sink;
    struct sc_flow_attempt *attempt;
    const struct sc_cdc *cdc;
    struct sc_schema all, missing;
};

/* ---- the statements ---- */

static void put_name(struct sc_buf *b, struct sc_arena *a, const struct sc_str *parts, uint32_t n) {
    const struct sc_str name = sc_name_join(a, (struct sc_name_parts){parts, n}, true);
    b->failed |= !name.p;
    sc_put_bytes(b, name.p, name.n);
}

/* `list` begins behind the brace. Returns what follows its end. */
static const char *put_list(struct sc_buf *b, struct sc_arena *a, const struct cdc_sink *s, const char *list) {
    const struct sc_schema lists[] = {s->cdc->keys, s->cdc->stored, s->cdc->tracked, s->all, s->missing};
    const struct sc_schema *columns = &lists[strcspn("KCTAM", (const char[]){*list, 0})];
    const char *colon = strchr(list, ':');
    const char *end = strchr(list, '}');
    for (uint32_t i = 0; i < columns->n; i++) {
        sc_put_bytes(b, colon + 1, i ? (size_t)(end - colon - 1) : 0);
        for (const char *c = list + 2; c < colon; c++) {
            if (*c == '@')
                put_name(b, a, &columns->fields[i].name, 1);
            else
                sc_put_u8(b, (uint8_t)*c);
        }
    }
    return end + 1;
}

/* Users' names are only ever quoted, and the text is parsed without the session's settings and variables. */
static struct sc_error *parse(struct sc_arena *a, const struct cdc_sink *s, const char *sql, int64_t batch_id,
                              struct sc_ast_statement **ret) {
    struct sc_buf b = {0};
    struct sc_str text;
    while (*sql) {
        const char c = *sql++;
        const struct sc_ast_name *table = *sql == 'T' ? &s->attempt->flow->target->name : &s->cdc->state;
        if (c == '{')
            sql = put_list(&b, a, s, sql);
        else if (c == '~')
            sc_put_fmt(&b, SC_CDC_PREFIX);
        else if (c != '$')
            sc_put_u8(&b, (uint8_t)c);
        else if (*sql == 'I')
            sc_put_fmt(&b, "%" PRId64, batch_id);
        else
            put_name(&b, a, table->parts, table->n);
        sql += c == '$' ? strcspn(sql, " ") : 0;
    }
    SC_TRY(sc_buf_finish(&b, a, &text));
    return sc_parse(a, NULL, text, 0, ret, &(size_t){0});
}

static struct sc_error *judge_nulls(const struct cdc_sink *s, struct sc_arena *a, const struct sc_value *counts,
                                    int64_t batch_id) {
    const char *table = s->attempt->flow->target->shown;
    const char *batch = SC_F("%" PRId64, batch_id);
    struct sc_buf b = {0};
    struct sc_str keys;
    if (counts[0].i)
        return SC_ERR(CDC_NULL_SEQUENCE, {"tableName", table}, {"batchId", batch},
                      {"nullCount", SC_F("%" PRId64, counts[0].i)});
    for (uint32_t i = 0; i < s->cdc->keys.n; i++)
        if (counts[i + 1].i)
            sc_put_fmt(&b, "%s`" SC_STR_FMT "`=%" PRId64, b.n ? ", " : "", SC_STR_ARG(s->cdc->keys.fields[i].name),
                       counts[i + 1].i);
    SC_TRY(sc_buf_finish(&b, a, &keys));
    return keys.n ? SC_ERR(CDC_NULL_KEY, {"tableName", table}, {"batchId", batch}, {"nullKeyCounts", keys.p}) : NULL;
}

static struct sc_error *merge(const struct cdc_sink *s, struct sc_arena *a, int64_t batch_id) {
    struct sc_flow_attempt *t = s->attempt;
    struct sc_df_planner p = {.a = a};
    struct sc_ast_statement *statement;
    struct sc_plan_rows counts;
    struct sc_result *r;
    SC_TRY(parse(a, s, nulls, batch_id, &statement));
    SC_TRY(sc_session_run_tree(t->session, statement, t->cancel, &r));
    struct sc_error *e = sc_plan_read_rows(&p, r, &counts);
    sc_result_free(r);
    SC_TRY(e ? e : judge_nulls(s, a, counts.v[0], batch_id));
    for (size_t i = 0; i < SC_COUNTOF(of_type_1); i++) {
        SC_TRY(parse(a, s, (t->flow->is->cdc->keeps_history ? of_type_2 : of_type_1)[i], batch_id, &statement));
        SC_TRY(sc_attempt_run(t, *statement));
    }
    return NULL;
}

/* ---- the sink ---- */

static struct sc_error *add_batch(struct sc_stream_sink *sink, struct sc_run *x, int64_t batch_id,
                                  const struct sc_logical *plan, int64_t *ret_rows) {
    const struct cdc_sink *s = (struct cdc_sink *)sink;
    struct sc_flow_attempt *t = s->attempt;
    const struct sc_relation *rows;
    struct sc_dataframe *df;
    uint64_t n_rows;
    SC_TRY(sc_materialize_once(x, SC_STR("Auto CDC"), plan, &(struct sc_scratch_directory){0}, &rows, &n_rows));
    sc_txn_unlock(&x->txn);
    *ret_rows = (int64_t)n_rows;
    if (!n_rows)
        return NULL;
    SC_TRY(sc_dataframe_new(&df));
    SC_TRY(sc_hold_add(&x->r->hold, df));
    SC_TRY(sc_session_analyze_leaf(t->session, df, rows, t->cancel));
    SC_TRY(sc_session_create_view(t->session, df, SC_STR(BATCH), SC_VIEW_OF_SESSION, true, t->cancel));
    struct sc_error *e = merge(s, x->a, batch_id);
    sc_session_drop_view(t->session, SC_STR(BATCH));
    return e;
}

static void close_sink(struct sc_stream_sink *sink) {
    (void)sink; /* it lies in the attempt's arena */
}

struct sc_error *sc_cdc_sink(struct sc_flow_attempt *t, const struct sc_cdc *cdc, const struct sc_schema *target,
                             struct sc_stream_sink **ret) {
    struct cdc_sink *s = SC_NEW(&t->mem, struct cdc_sink);
    struct sc_field *all = SC_NEW_N(&t->mem, struct sc_field, (size_t)cdc->stored.n + target->n);
    if (!s || !all)
        return sc_error_no_memory();
    *s = (struct cdc_sink){{"AutoCdcSink", .add_batch = add_batch, .close = close_sink}, t, cdc, {cdc->stored.n, all}};
    memcpy(all, cdc->stored.fields, cdc->stored.n * sizeof *all);
    for (uint32_t i = 0; i < target->n; i++)
        if (sc_schema_position(&cdc->target, target->fields[i].name) == cdc->target.n)
            all[s->all.n++] = target->fields[i];
    s->missing = (struct sc_schema){s->all.n - cdc->stored.n, all + cdc->stored.n};
    *ret = &s->sink;
    return NULL;
}
