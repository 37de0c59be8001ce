/* A new managed table. The catalog allots a staging table, Delta writes version 0 there, and the catalog then gives it
 * its name. */
#include "private.h"
#include "roles/common/formats/options/options.h"
#include "roles/common/serde/forms.h"

/* ---- before the files are written ---- */

static struct sc_error *require(struct sc_run *x, const struct sc_table *t, struct sc_option required,
                                struct sc_option **properties, uint32_t *n) {
    for (uint32_t i = 0; i < *n; i++)
        if (sc_str_ieq((*properties)[i].key, required.key) && !sc_str_ieq((*properties)[i].value, required.value))
            return SC_ERR(TABLE_OPERATION, {"tableName", sc_table_name(x->a, t)},
                          {"operation", SC_F("another value of " SC_STR_FMT " than its catalog requires of a managed "
                                             "table; leave it out, or specify a LOCATION",
                                             SC_STR_ARG(required.key))});
    return sc_options_append(x->a, properties, n, required.key, required.value);
}

/* Every feature is among those of writers. A property without a value is one that Delta derives. */
static struct sc_error *add_requirements(struct sc_run *x, const struct sc_table *t, const struct sc_json_tree *staging,
                                         struct sc_ast_create *c) {
    const struct sc_json_tree *feature =
        sc_json_get_first(sc_json_get(staging, "required-protocol"), "writer-features");
    struct sc_option *all = NULL;
    uint32_t n = 0;
    for (uint32_t i = 0; i < c->n_properties; i++) /* Delta adds this feature itself */
        if (!sc_str_ieqc(c->properties[i].key, "delta.feature." SC_UNITY_MANAGED_FEATURE) ||
            !sc_str_ieqc(c->properties[i].value, "supported"))
            SC_TRY(sc_options_append(x->a, &all, &n, c->properties[i].key, c->properties[i].value));
    for (; feature; feature = feature->next)
        if (feature->text.n && !sc_str_eqc(feature->text, SC_UNITY_MANAGED_FEATURE))
            SC_TRY(sc_options_append(x->a, &all, &n,
                                     sc_str_c(SC_F("delta.feature." SC_STR_FMT, SC_STR_ARG(feature->text))),
                                     SC_STR("supported")));
    for (const struct sc_json_tree *p = sc_json_get_first(staging, "required-properties"); p; p = p->next)
        if (p->key.p && p->text.p)
            SC_TRY(require(x, t, (struct sc_option){p->key, p->text}, &all, &n));
    c->properties = all;
    c->n_properties = n;
    return NULL;
}

static struct sc_error *read_staging(const struct sc_unity *u, const char *action, const struct sc_json_tree *staging,
                                     struct sc_table *t) {
    const struct sc_str id = sc_json_get_text(staging, "table-id"), url = sc_json_get_text(staging, "location");
    struct sc_arena *a = u->x->a;
    if (!id.n || !url.n || memchr(url.p, 0, url.n) || !memchr(url.p, ':', url.n))
        return sc_unity_failure(u, action, "the response lacks table-id or an absolute location");
    SC_TRY(sc_unity_mark_vended(a, t));
    SC_TRY(sc_options_append(a, &t->options, &t->n_options, SC_STR(SC_UNITY_ID_OPTION), id));
    SC_TRY(sc_options_append(a, &t->options, &t->n_options, SC_STR(SC_VENDED_COMMITS), id));
    SC_TRY(sc_options_append(a, &t->options, &t->n_options, SC_STR(SC_UNITY_STAGING_OPTION), url));
    t->path = url;
    return sc_unity_find_directory(u, id, &t->path);
}

struct sc_error *sc_unity_stage_table(struct sc_run *x, const struct sc_namespace *ns, const struct sc_table *t,
                                      struct sc_ast_create *c, struct sc_table *ret) {
    /* It may be repeated, since a staging table that is abandoned has neither files nor a name. */
    struct sc_web_service_request request = {"stage a managed table in", "POST"};
    const struct sc_table *named;
    struct sc_unity_reply reply;
    struct sc_buf b = {0};
    struct sc_unity u;
    SC_TRY(sc_unity_open(x, ns->catalog, &u));
    SC_TRY(sc_unity_check_new(&u, ns, t));
    SC_TRY(sc_unity_delta_resource(&u, ns, "staging-tables", NULL, &request.resource));
    sc_json_open(&b, NULL, '{');
    sc_json_str(&b, "name", t->name);
    sc_json_close(&b, '}');
    SC_TRY(sc_unity_send(&u, request, &b, &reply));
    if (reply.outcome == SC_UNITY_EXISTS)
        return SC_ERR(TABLE_EXISTS, {"relationName", sc_table_name(x->a, t)});
    SC_TRY(sc_unity_require_done(&u, request.action, &reply));
    SC_TRY(add_requirements(x, t, reply.json, c));
    SC_TRY(sc_namespace_table(x, ns, t->name, &named));
    *ret = sc_table_borrow(named);
    ret->format = t->format;
    ret->external = false;
    return read_staging(&u, request.action, reply.json, ret);
}

/* ---- afterwards ---- */

/* The API has the objects of Delta's log, but writes elementType as element-type. */
static void write_hyphenated(struct sc_buf *out, struct sc_str key) {
    struct sc_buf name = {0};
    for (size_t i = 0; i < key.n; i++) {
        const char letter = (char)sc_lower(key.p[i]);
        if (letter != key.p[i])
            sc_put_bytes(&name, "-", 1);
        sc_put_bytes(&name, &letter, 1);
    }
    sc_json_key(out, (struct sc_str){(const char *)name.p, name.n});
    out->failed |= name.failed;
    sc_buf_free(&name);
}

static struct sc_error *write_verbatim(struct sc_arena *a, const char *member, const struct sc_json_tree *node,
                                       struct sc_buf *out) {
    struct sc_str text;
    SC_TRY(sc_json_tree_text(a, node, &text));
    sc_json_literal(out, member, text.p);
    return NULL;
}

/* The keys of a field's metadata are the user's. The parser has bounded the depth. */
static struct sc_error *write_translated(struct sc_arena *a, const char *member, const struct sc_json_tree *node,
                                         struct sc_buf *out) {
    const bool is_object = node->kind == JK_OBJECT;
    if ((!is_object && node->kind != JK_ARRAY) || sc_str_eqc(node->key, "metadata"))
        return write_verbatim(a, member, node, out);
    sc_json_open(out, member, is_object ? '{' : '[');
    for (const struct sc_json_tree *child = node->first; child; child = child->next) {
        if (is_object)
            write_hyphenated(out, child->key);
        SC_TRY(write_translated(a, NULL, child, out));
    }
    sc_json_close(out, is_object ? '}' : ']');
    return NULL;
}

struct sc_error *sc_unity_write_staged(const struct sc_committer *c, const struct sc_unity_actions *actions,
                                       int64_t time_ms, struct sc_buf *out) {
    const struct sc_option *url = sc_option_find(c->options, c->n_options, SC_UNITY_STAGING_OPTION);
    const struct sc_json_tree *m = actions->metadata, *schema = NULL;
    struct sc_arena *a = c->x->a;
    if (m)
        SC_TRY(sc_json_tree_parse(a, sc_json_get_text(m, "schemaString"), &schema));
    if (!url || !schema || !actions->protocol)
        return SC_ERR(INVALID_ARGUMENT, {"what", SC_F("Cannot create the table " SC_STR_FMT, SC_STR_ARG(c->name))},
                      {"reason", "it is not staged with a definition; use CREATE TABLE"});
    sc_json_str(out, "name", c->name);
    sc_json_string(out, "table-type", "MANAGED");
    sc_json_str(out, "location", url->value);
    if (sc_json_get(m, "description"))
        sc_json_str(out, "comment", sc_json_get_text(m, "description"));
    sc_json_int(out, "last-commit-timestamp-ms", time_ms);
    SC_TRY(write_translated(a, "columns", schema, out));
    SC_TRY(write_translated(a, "protocol", actions->protocol, out));
    SC_TRY(write_verbatim(a, "partition-columns", sc_json_get(m, "partitionColumns"), out));
    return write_verbatim(a, "properties", sc_json_get(m, "configuration"), out);
}
