/* The commits of managed Delta tables, through the catalog's API for those. */
#include "base/uri.h"
#include "private.h"
#include "roles/common/serde/forms.h"
#include "roles/driver/commit/protocol.h"

#define VERSION_MAX (INT64_MAX / 2)
#define FILE_NAME_BYTES_MAX 255u

/* Such as "commit to s.t in". NULL: out of memory. */
static const char *action_on(const struct sc_committer *c, const char *verb) {
    return sc_arena_printf(c->x->a, "%s " SC_STR_FMT "." SC_STR_FMT " in", verb, SC_STR_ARG(c->ns.name.v[0]),
                           SC_STR_ARG(c->name));
}

static struct sc_error *open_catalog(const struct sc_committer *c, struct sc_unity *ret) {
    SC_TRY(sc_unity_open(c->x, c->ns.catalog, ret));
    return sc_unity_is_schema(&c->ns) && sc_unity_is_name(c->name)
               ? NULL
               : sc_unity_unsupported(ret, "a table of such a name; read it again, as CATALOG.SCHEMA.TABLE");
}

/* ---- listing ---- */

/* It becomes part of a path. */
static bool is_staged_name(struct sc_str name, int64_t version) {
    for (size_t i = 0; i < name.n; i++)
        if (!sc_uri_is_unreserved((unsigned char)name.p[i]))
            return false;
    return name.n <= FILE_NAME_BYTES_MAX && sc_str_starts(name, sc_str_c(SC_F("%020" PRId64 ".", version))) &&
           sc_str_ends(name, SC_STR(".json"));
}

static struct sc_error *read_commits(const struct sc_unity *u, const char *action, const struct sc_json_tree *table,
                                     struct sc_ratified *ret) {
    const struct sc_json_tree *list = sc_json_get(table, "commits"), *item = list ? list->first : NULL;
    *ret = (struct sc_ratified){sc_json_get_integer(table, "latest-table-version", -1), NULL, sc_json_count(item)};
    if (ret->latest < ret->n_commits || ret->latest >= VERSION_MAX || (list && list->kind != JK_ARRAY))
        return sc_unity_failure(u, action, "the response has no valid latest-table-version and commits");
    SC_TRY_ALLOC(ret->commits = SC_NEW_N(u->x->a, struct sc_staged_commit, ret->n_commits));
    const int64_t first = ret->latest - ret->n_commits + 1;
    for (; item; item = item->next) {
        const int64_t version = sc_json_get_integer(item, "version", -1);
        const int64_t size = sc_json_get_integer(item, "file-size", 0);
        const int64_t modified_ms = sc_json_get_integer(item, "file-modification-timestamp", 0);
        const struct sc_str name = sc_json_get_text(item, "file-name");
        if (version < first || version > ret->latest || ret->commits[version - first].version)
            return sc_unity_failure(u, action, "the commits of the response do not lead up to its latest version");
        if (!is_staged_name(name, version) || size <= 0 || modified_ms < 0 || modified_ms > INT64_MAX / 1000)
            return sc_unity_failure(u, action,
                                    SC_F("version %" PRId64 " has no valid file name, size or time", version));
        ret->commits[version - first] = (struct sc_staged_commit){version, name, (uint64_t)size, modified_ms};
    }
    return NULL;
}

struct sc_error *sc_unity_list_commits(const struct sc_committer *c, struct sc_ratified *ret) {
    struct sc_web_service_request request = {NULL, "GET"};
    struct sc_unity_reply reply;
    struct sc_unity u;
    bool is_own;
    SC_TRY(sc_unity_trial_commits(c, ret, &is_own));
    if (is_own)
        return NULL;
    SC_TRY(open_catalog(c, &u));
    SC_TRY_ALLOC(request.action = action_on(c, "list the commits of"));
    SC_TRY(sc_unity_delta_resource(&u, &c->ns, "tables", &c->name, &request.resource));
    SC_TRY(sc_unity_send(&u, request, NULL, &reply));
    if (reply.outcome != SC_UNITY_MISSING)
        SC_TRY(sc_unity_require_done(&u, request.action, &reply));
    if (sc_str_eq(sc_json_get_text(sc_json_get(reply.json, "metadata"), "table-uuid"), c->id))
        return read_commits(&u, request.action, reply.json, ret);
    *ret = (struct sc_ratified){.latest = -1};
    return sc_option_find(c->options, c->n_options, SC_UNITY_STAGING_OPTION)
               ? NULL
               : sc_unity_failure(&u, request.action, "the table was dropped or replaced; read it again");
}

/* ---- proposing ---- */

/* Most lines are about files, and are not parsed. */
static struct sc_error *find_actions(struct sc_arena *a, struct sc_str lines, struct sc_unity_actions *ret) {
    *ret = (struct sc_unity_actions){0};
    while (lines.n) {
        const char *end = memchr(lines.p, '\n', lines.n);
        const struct sc_str line = sc_str_sub(lines, 0, end ? (size_t)(end - lines.p) + 1 : lines.n);
        const bool is_metadata = sc_str_starts(line, SC_STR("{\"metaData\":"));
        const bool is_domain = sc_str_starts(line, SC_STR("{\"domainMetadata\":"));
        const struct sc_json_tree *root;
        lines = sc_str_sub(lines, line.n, lines.n);
        if (!is_metadata && !is_domain && !sc_str_starts(line, SC_STR("{\"protocol\":")))
            continue;
        SC_TRY(sc_json_tree_parse(a, line, &root));
        if (!root)
            return SC_ERR(INVALID_ARGUMENT, {"what", "Cannot commit"}, {"reason", "an action is not valid JSON"});
        if (is_domain)
            SC_TRY_ALLOC(sc_vec_push(a, &ret->domains, root->first));
        else
            *(is_metadata ? &ret->metadata : &ret->protocol) = root->first;
    }
    return NULL;
}

/* The catalog keeps a copy of the clustering columns and of the last row ID. */
static void write_domains(struct sc_buf *out, const char *member, const struct sc_unity_actions *actions) {
    sc_json_open(out, member, '{');
    for (size_t i = 0; i < actions->domains.n; i++) {
        const struct sc_str configuration = sc_json_get_text(actions->domains.v[i], "configuration");
        sc_json_key(out, sc_json_get_text(actions->domains.v[i], "domain"));
        sc_put_bytes(out, configuration.p, configuration.n);
    }
    sc_json_close(out, '}');
}

static void open_updates(struct sc_buf *out, const struct sc_committer *c) {
    sc_json_open(out, "requirements", '[');
    sc_json_open(out, NULL, '{');
    sc_json_string(out, "type", "assert-table-uuid");
    sc_json_str(out, "uuid", c->id);
    sc_json_close(out, '}');
    sc_json_close(out, ']');
    sc_json_open(out, "updates", '[');
}

static void open_update(struct sc_buf *out, const char *action) {
    sc_json_open(out, NULL, '{');
    sc_json_string(out, "action", action);
}

static void write_commit(struct sc_buf *out, const struct sc_committer *c, const struct sc_proposal *p,
                         const struct sc_unity_actions *actions) {
    open_updates(out, c);
    open_update(out, "add-commit");
    sc_json_open(out, "commit", '{');
    sc_json_int(out, "version", p->commit.version);
    sc_json_int(out, "timestamp", p->time_ms);
    sc_json_str(out, "file-name", p->commit.file_name);
    sc_json_uint(out, "file-size", p->commit.size_bytes);
    sc_json_int(out, "file-modification-timestamp", p->commit.modified_ms);
    sc_json_close(out, '}');
    sc_json_close(out, '}');
    if (actions->domains.n) {
        open_update(out, "set-domain-metadata");
        write_domains(out, "updates", actions);
        sc_json_close(out, '}');
    }
    sc_json_close(out, ']');
}

/* The caller frees `out`, also after an error. */
static struct sc_error *write_proposal(const struct sc_unity *u, const struct sc_committer *c,
                                       const struct sc_proposal *p, struct sc_buf *out) {
    struct sc_unity_actions actions;
    SC_TRY(find_actions(c->x->a, p->actions, &actions));
    if (p->commit.version && (actions.metadata || actions.protocol)) /* the catalog's copy would be out of date */
        return sc_unity_unsupported(u, "a new definition of a managed table; use CREATE TABLE AS SELECT");
    sc_json_open(out, NULL, '{');
    if (p->commit.version)
        write_commit(out, c, p, &actions);
    else
        SC_TRY(sc_unity_write_staged(c, &actions, p->time_ms, out));
    if (!p->commit.version && actions.domains.n)
        write_domains(out, "domain-metadata", &actions);
    sc_json_close(out, '}');
    return NULL;
}

static struct sc_error *exists(const struct sc_committer *c) {
    const struct sc_table *named;
    SC_TRY(sc_namespace_table(c->x, &c->ns, c->name, &named));
    return SC_ERR(TABLE_EXISTS, {"relationName", sc_table_name(c->x->a, named)});
}

struct sc_error *sc_unity_ratify(const struct sc_committer *c, const struct sc_proposal *p, enum sc_delivery *ret) {
    struct sc_web_service_request request = {NULL, "POST", .is_change = true};
    const bool creates = !p->commit.version;
    struct sc_unity_reply reply;
    struct sc_buf b = {0};
    struct sc_unity u;
    *ret = SC_UNDELIVERED;
    SC_TRY(open_catalog(c, &u));
    SC_TRY_ALLOC(request.action = action_on(c, creates ? "create" : "commit to"));
    SC_TRY(sc_unity_delta_resource(&u, &c->ns, "tables", creates ? NULL : &c->name, &request.resource));
    struct sc_error *e = write_proposal(&u, c, p, &b);
    if (e || sc_trial_directory(c->x->reader.storage)) {
        sc_buf_free(&b);
        *ret = e ? SC_UNDELIVERED : SC_ANSWERED;
        return e ? e : sc_unity_trial_commit(c, &p->commit, -1);
    }
    e = sc_unity_send(&u, request, &b, &reply);
    if (reply.response.is_uncertain || (e && sc_commit_may_be_sent(e)))
        *ret = SC_UNANSWERED;
    else if (reply.response.status)
        *ret = SC_ANSWERED;
    SC_TRY(e);
    return creates && reply.outcome == SC_UNITY_EXISTS ? exists(c) : sc_unity_require_done(&u, request.action, &reply);
}

/* ---- publishing ---- */

struct sc_error *sc_unity_note_published(const struct sc_committer *c, int64_t version) {
    struct sc_web_service_request request = {NULL, "POST", .is_brief = true}; /* the next writer repeats it anyway */
    struct sc_unity_reply reply;
    struct sc_buf b = {0};
    struct sc_unity u;
    if (sc_trial_directory(c->x->reader.storage))
        return sc_unity_trial_commit(c, NULL, version);
    SC_TRY(open_catalog(c, &u));
    SC_TRY_ALLOC(request.action = action_on(c, "record the published commits of"));
    SC_TRY(sc_unity_delta_resource(&u, &c->ns, "tables", &c->name, &request.resource));
    sc_json_open(&b, NULL, '{');
    open_updates(&b, c);
    open_update(&b, "set-latest-backfilled-version");
    sc_json_int(&b, "latest-published-version", version);
    sc_json_close(&b, '}');
    sc_json_close(&b, ']');
    sc_json_close(&b, '}');
    SC_TRY(sc_unity_send(&u, request, &b, &reply));
    return sc_unity_require_done(&u, request.action, &reply);
}
