/* A table with rows is created in two steps, so that it appears with them: the server stages it, which gives it a
 * location, and a commit that asserts its absence then sends all of its metadata. An empty one takes one request, since
 * some servers cannot stage. */
#include "rest.h"
#include "roles/driver/tables/iceberg/metadata/metadata.h"

#define CREATE_ACTION "create a table in"
#define COMMIT_ACTION "commit to"
#define NO_LOCATION "/" /* stands in until the server chooses one */

/* ---- new tables ---- */

static const struct sc_json_tree *current_item(const struct sc_json_tree *document, const char *list, const char *id,
                                               const char *current) {
    SC_JSON_EACH(item, document, list)
        if (sc_json_get_integer(item, id, 0) == sc_json_get_integer(document, current, 0))
            return item;
    return NULL;
}

static const struct sc_json_tree *schema_of(const struct sc_json_tree *document) {
    const struct sc_json_tree *schema = current_item(document, "schemas", "schema-id", "current-schema-id");
    return schema ? schema : sc_json_get(document, "schema");
}

static const struct sc_json_tree *spec_of(const struct sc_json_tree *document) {
    return current_item(document, "partition-specs", "spec-id", "default-spec-id");
}

/* Of two schemas, specs or types, which a server may spell differently in all else. */
static bool has_same_ids(const struct sc_json_tree *ours, const struct sc_json_tree *theirs) {
    static const char *const ids[] = {"id", "name", "element-id", "key-id", "value-id", "field-id", "source-id"};
    static const char *const types[] = {"type", "element", "key", "value"};
    for (size_t i = 0; i < SC_COUNTOF(ids); i++)
        if (sc_json_get(ours, ids[i]) && !sc_json_equal(sc_json_get(ours, ids[i]), sc_json_get(theirs, ids[i])))
            return false;
    for (size_t i = 0; i < SC_COUNTOF(types); i++)
        if (sc_json_get_first(ours, types[i]) &&
            !has_same_ids(sc_json_get(ours, types[i]), sc_json_get(theirs, types[i])))
            return false;
    const struct sc_json_tree *p = sc_json_get_first(ours, "fields"), *q = sc_json_get_first(theirs, "fields");
    for (; p && q; p = p->next, q = q->next)
        if (!has_same_ids(p, q))
            return false;
    return !p && !q;
}

/* What of the server's new table differs from ours, so that our files would not fit it; NULL if nothing. */
static const char *find_misfit(const struct sc_json_tree *ours, const struct sc_json_tree *theirs) {
    static const char *const numbers[] = {"format-version", "current-schema-id", "default-spec-id"};
    for (size_t i = 0; i < SC_COUNTOF(numbers); i++)
        if (sc_json_get_integer(ours, numbers[i], 0) != sc_json_get_integer(theirs, numbers[i], 0))
            return numbers[i];
    if (!has_same_ids(schema_of(ours), schema_of(theirs)))
        return "numbering of its columns";
    return has_same_ids(spec_of(ours), spec_of(theirs)) ? NULL : "numbering of its partition fields";
}

static struct sc_error *write_draft(struct sc_arena *a, struct sc_str name, struct sc_str location,
                                    const struct sc_json_tree *draft, bool stages, struct sc_str *ret) {
    const struct sc_json_tree *order = current_item(draft, "sort-orders", "order-id", "default-sort-order-id");
    struct sc_buf b = {0};
    sc_json_open(&b, NULL, '{');
    sc_json_str(&b, "name", name);
    if (location.n)
        sc_json_str(&b, "location", location);
    sc_json_write_tree(a, &b, "schema", schema_of(draft));
    sc_json_write_tree(a, &b, "partition-spec", spec_of(draft));
    if (order)
        sc_json_write_tree(a, &b, "write-order", order);
    sc_json_bool(&b, "stage-create", stages);
    sc_json_open(&b, "properties", '{');
    sc_json_str(&b, "format-version", sc_json_get_text(draft, "format-version"));
    SC_JSON_EACH(p, draft, "properties") {
        sc_json_key(&b, p->key);
        sc_json_str(&b, NULL, p->text);
    }
    sc_json_close(&b, '}');
    sc_json_close(&b, '}');
    return sc_buf_finish(&b, a, ret);
}

/* Succeeds also with the status 409, for a table that exists. */
static struct sc_error *send_draft(const struct sc_iceberg_rest *r, const struct sc_namespace *ns, struct sc_str name,
                                   struct sc_str location, const struct sc_json_tree *draft, bool stages,
                                   struct sc_iceberg_rest_reply *ret) {
    struct sc_web_service_request request = {CREATE_ACTION, "POST", .is_change = !stages};
    SC_TRY(sc_iceberg_rest_resource(r, ns->name, "tables", NULL, &request.resource));
    if (!schema_of(draft) || !spec_of(draft))
        return SC_ERR(INTERNAL_ERROR, {"message", "The draft of a table lacks its schema or partition spec."});
    SC_TRY(write_draft(r->x->a, name, location, draft, stages, &request.json));
    if (stages)
        request.extra = sc_iceberg_rest_delegation(r);
    SC_TRY(sc_iceberg_rest_send(r, &request, ret));
    if (sc_iceberg_rest_is_missing(ret))
        return sc_namespace_error(r->x, SC_E_SCHEMA_NOT_FOUND, ns);
    return sc_iceberg_rest_is_ok(ret) || ret->response.status == 409 ? NULL
                                                                     : sc_iceberg_rest_refused(r, CREATE_ACTION, ret);
}

struct sc_error *sc_iceberg_rest_stage(struct sc_run *x, const struct sc_namespace *ns, const struct sc_table *t,
                                       struct sc_str wanted, struct sc_str metadata, struct sc_iceberg_version *v) {
    const struct sc_json_tree *draft;
    struct sc_iceberg_rest_reply reply;
    struct sc_iceberg_rest r;
    if (wanted.n)
        SC_TRY(sc_run_locate(x, &wanted));
    SC_TRY_ALLOC((v->path = sc_arena_str(x->a, wanted.n ? wanted : SC_STR(NO_LOCATION))).p);
    if (!metadata.n)
        return NULL;
    SC_TRY(sc_iceberg_rest_open(x, ns->catalog, &r));
    SC_TRY(sc_json_tree_parse(x->a, metadata, &draft));
    SC_TRY(send_draft(&r, ns, t->name, wanted, draft, true, &reply));
    if (!sc_iceberg_rest_is_ok(&reply))
        return SC_ERR(TABLE_EXISTS, {"relationName", sc_table_name(x->a, t)});
    const struct sc_json_tree *staged = sc_json_get(reply.json, "metadata");
    if (!sc_json_get_text(staged, "location").n)
        return sc_iceberg_rest_failure(&r, CREATE_ACTION, "the response has no location");
    const char *misfit = find_misfit(draft, staged);
    if (misfit)
        return SC_ERR(ICEBERG_UNSUPPORTED, {"tableName", sc_table_name(x->a, t)},
                      {"feature", SC_F("a catalog that gives a new table another %s than was asked for", misfit)});
    SC_TRY_ALLOC((v->path = sc_arena_str(x->a, sc_json_get_text(staged, "location"))).p);
    SC_TRY(sc_json_tree_text(x->a, staged, &v->staged));
    return sc_iceberg_rest_table_storage(&r, ns, t, reply.json, v);
}

/* The server knows the table by the UUID that it has staged, and has the last word on its properties. */
static struct sc_error *adopt_staged(struct sc_arena *a, struct sc_str text, struct sc_json_tree *next) {
    struct sc_json_tree *properties = sc_json_editable(sc_json_get(next, "properties"));
    const struct sc_json_tree *staged;
    SC_TRY(sc_json_tree_parse(a, text, &staged));
    if (sc_json_get_text(staged, "table-uuid").n)
        SC_TRY(sc_json_put_text(a, next, "table-uuid", sc_json_get_text(staged, "table-uuid")));
    SC_JSON_EACH(p, staged, "properties")
        if (p->text.p && !sc_str_eqc(p->key, "format-version"))
            SC_TRY(sc_json_set(a, properties, p->key, JK_STRING, p->text));
    return NULL;
}

/* ---- the commit ---- */

struct commit {
    struct sc_iceberg_rest rest;
    const struct sc_namespace *ns;
    const struct sc_table *table;
    struct sc_iceberg_swap *swap;
    struct sc_iceberg_metadata base; /* that of a new table has no document */
    struct sc_iceberg_rest_difference difference;
    const struct sc_json_tree *result; /* the server's metadata after the commit */
};

static void free_difference(struct sc_iceberg_rest_difference *d) {
    sc_buf_free(&d->requirements);
    sc_buf_free(&d->updates);
}

/* Whether no update would lead from one document to the other. */
static struct sc_error *are_alike(const struct commit *c, const struct sc_json_tree *p, const struct sc_json_tree *q,
                                  bool *ret) {
    struct sc_iceberg_rest_difference d;
    struct sc_error *e = sc_iceberg_rest_compare(c->swap->a, c->swap->next->name, p, q, &d);
    *ret = !e && !d.updates.n && !d.updates.failed;
    free_difference(&d);
    if (e && e->fixed)
        return e;
    sc_error_free(e);
    return NULL;
}

/* A commit without a snapshot leaves no mark, but also no files: if the table is not as it would make it, it is tried
 * again on what is there. */
static struct sc_error *inspect(void *arg, enum sc_commit_outcome *ret) {
    struct commit *c = arg;
    const struct sc_json_tree *next = c->swap->next->document, *reply;
    bool is_as_wanted = false;
    SC_TRY(sc_iceberg_rest_fetch_table(&c->rest, c->ns, c->table->name, true, &reply));
    c->result = sc_json_get(reply, "metadata");
    *ret = sc_iceberg_find_commit(c->base.document, next, c->result);
    if (*ret != SC_COMMIT_UNKNOWN)
        return NULL;
    if (c->result)
        SC_TRY(are_alike(c, c->result, next, &is_as_wanted));
    *ret = is_as_wanted ? SC_COMMITTED : SC_NOT_COMMITTED;
    return NULL;
}

static struct sc_error *unknown(const struct commit *c, const char *why) {
    c->swap->outcome = SC_COMMIT_UNKNOWN;
    return sc_commit_unknown(SC_F("the table %s (%s)", c->swap->next->name, why), NULL);
}

static struct sc_error *check_result(const struct commit *c) {
    const struct sc_json_tree *next = c->swap->next->document;
    const char *misfit = c->base.document ? NULL : find_misfit(next, c->result);
    if (misfit)
        return unknown(c, SC_F("its catalog has accepted the commit, but shows another %s", misfit));
    if (c->difference.snapshot_id.n && sc_iceberg_find_commit(c->base.document, next, c->result) != SC_COMMITTED)
        return unknown(c, "its catalog has accepted the commit, but shows no such snapshot");
    return NULL;
}

/* A server checks who may commit before it does. Any other refusal may answer a proxy's repetition of a request that
 * has succeeded. */
static struct sc_error *conclude(struct commit *c, const struct sc_iceberg_rest_reply *reply, struct sc_error *e) {
    const long status = e ? 0 : reply->response.status;
    const bool is_refused = !e && !sc_iceberg_rest_is_ok(reply);
    if (e && !sc_commit_may_be_sent(e))
        return e;
    if (is_refused)
        e = sc_iceberg_rest_refused(&c->rest, COMMIT_ACTION, reply);
    else if (!e && !(c->result = sc_json_get(reply->json, "metadata"))) /* perhaps a proxy's page */
        e = unknown(c, "the response has no metadata");
    c->swap->outcome = e ? SC_NOT_COMMITTED : SC_COMMITTED;
    if (!e || status == 401 || status == 403)
        return e;
    const struct sc_commit_doubt doubt = {SC_F("the table %s", c->swap->next->name), is_refused, inspect, c,
                                          c->rest.x->reader.warner};
    e = sc_commit_resolve(&doubt, e, &c->swap->outcome);
    if (status != 409 || c->swap->outcome != SC_NOT_COMMITTED)
        return e;
    sc_error_free(e);
    return NULL;
}

static struct sc_error *send_commit(struct commit *c) {
    struct sc_web_service_request request = {COMMIT_ACTION, "POST", .is_change = true};
    struct sc_iceberg_rest_reply reply;
    struct sc_buf b = {0};
    SC_TRY(sc_iceberg_rest_resource(&c->rest, c->ns->name, "tables", &c->table->name, &request.resource));
    sc_json_open(&b, NULL, '{');
    sc_json_open(&b, "requirements", '[');
    sc_json_splice(&b, &c->difference.requirements);
    sc_json_close(&b, ']');
    sc_json_open(&b, "updates", '[');
    sc_json_splice(&b, &c->difference.updates);
    sc_json_close(&b, ']');
    sc_json_close(&b, '}');
    SC_TRY(sc_buf_finish(&b, c->swap->a, &request.json));
    SC_TRY(conclude(c, &reply, sc_iceberg_rest_send(&c->rest, &request, &reply)));
    return c->swap->outcome == SC_COMMITTED ? check_result(c) : NULL;
}

/* The server chooses the UUID, so a table that is there after a failure may be a rival's. */
static struct sc_error *create_empty(const struct commit *c) {
    const struct sc_iceberg_metadata *next = c->swap->next;
    const struct sc_str location = sc_str_eqc(next->location, NO_LOCATION) ? SC_STR("") : next->location;
    struct sc_iceberg_rest_reply reply;
    struct sc_error *e = send_draft(&c->rest, c->ns, c->table->name, location, next->document, false, &reply);
    if (e && e->cls == SC_E_STORAGE_OUTCOME_UNKNOWN)
        c->swap->outcome = SC_COMMIT_UNKNOWN;
    if (e || !sc_iceberg_rest_is_ok(&reply))
        return e;
    const int64_t version = sc_json_get_integer(sc_json_get(reply.json, "metadata"), "format-version", 0);
    if (!version)
        return unknown(c, "the response has no metadata");
    if (version != next->version)
        sc_warn(c->rest.x->txn.locker.warner, "The catalog has created %s with format version %" PRId64 ", not %d.",
                next->name, version, next->version);
    c->swap->outcome = SC_COMMITTED;
    return NULL;
}

struct sc_error *sc_iceberg_rest_swap(struct sc_run *x, const struct sc_namespace *ns, const struct sc_table *t,
                                      struct sc_iceberg_swap *swap) {
    struct sc_json_tree *next = swap->next->document;
    struct commit c = {.ns = ns, .table = t, .swap = swap};
    SC_TRY(sc_iceberg_rest_open(x, ns->catalog, &c.rest));
    c.rest.replies = swap->a;
    c.rest.wants_outline = true;
    if (!swap->base->json.n && !swap->base->staged.n)
        return create_empty(&c);
    SC_TRY(swap->base->json.n ? sc_iceberg_swap_base(swap, &c.base) : adopt_staged(x->a, swap->base->staged, next));
    struct sc_error *e = sc_iceberg_rest_compare(swap->a, swap->next->name, c.base.document, next, &c.difference);
    if (!e && (c.difference.updates.n || c.difference.updates.failed))
        e = send_commit(&c);
    else if (!e)
        swap->outcome = SC_COMMITTED;
    free_difference(&c.difference);
    return e;
}
