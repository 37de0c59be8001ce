/* Schemas are the only namespaces below the root. */
#include "private.h"

static struct sc_error *send_to(const struct sc_unity *u, const struct sc_namespace *ns,
                                struct sc_web_service_request request, struct sc_buf *body,
                                struct sc_unity_reply *ret) {
    *ret = (struct sc_unity_reply){0};
    struct sc_error *e = sc_unity_is_schema(ns) ? sc_unity_resource(u, ns, NULL, &request.resource)
                                                : sc_namespace_error(u->x, SC_E_SCHEMA_NOT_FOUND, ns);
    if (e && body)
        sc_buf_free(body);
    SC_TRY(e);
    SC_TRY(sc_unity_send(u, request, body, ret));
    return ret->outcome == SC_UNITY_MISSING ? sc_namespace_error(u->x, SC_E_SCHEMA_NOT_FOUND, ns)
                                            : sc_unity_require_done(u, request.action, ret);
}

struct sc_error *sc_unity_describe_schema(struct sc_run *x, const struct sc_namespace *ns, struct sc_schema_info *ret) {
    struct sc_unity_reply reply;
    struct sc_unity u;
    *ret = (struct sc_schema_info){sc_name_join(x->a, ns->name, false), .location = SC_STR("")};
    SC_TRY_ALLOC(ret->name.p);
    SC_TRY(sc_unity_open(x, ns->catalog, &u));
    if (!ns->name.n)
        return NULL;
    SC_TRY(send_to(&u, ns, (struct sc_web_service_request){"load a schema of", "GET"}, NULL, &reply));
    if (!sc_json_get_text(reply.json, "name").n)
        return sc_unity_failure(&u, "load a schema of", "the response is not a schema");
    ret->comment = sc_json_get_text(reply.json, "comment");
    if (sc_json_get_text(reply.json, "storage_root").n)
        ret->location = sc_json_get_text(reply.json, "storage_root");
    return sc_unity_read_properties(x->a, reply.json, &ret->properties, &ret->n_properties);
}

struct sc_error *sc_unity_list_schemas(struct sc_run *x, const struct sc_namespace *parent, struct sc_name_parts *ret) {
    struct sc_unity_items items;
    struct sc_schema_info info;
    struct sc_unity u;
    *ret = (struct sc_name_parts){0};
    if (parent->name.n)
        return sc_unity_describe_schema(x, parent, &info);
    SC_TRY(sc_unity_open(x, parent->catalog, &u));
    SC_TRY(sc_unity_list(&u, "schemas", parent, &items));
    struct sc_str *names = SC_NEW_N(x->a, struct sc_str, items.all.n);
    SC_TRY_ALLOC(ret->v = names);
    for (; ret->n < items.all.n; ret->n++)
        names[ret->n] = sc_json_get_text(items.all.v[ret->n], "name");
    return NULL;
}

struct sc_error *sc_unity_create_schema(struct sc_run *x, const struct sc_namespace *ns,
                                        const struct sc_schema_info *info) {
    const struct sc_web_service_request request = {"create a schema in", "POST", "/schemas", .is_change = true};
    struct sc_str root = info->location;
    struct sc_unity_reply reply;
    struct sc_buf b = {0};
    struct sc_unity u;
    SC_TRY(sc_unity_open(x, ns->catalog, &u));
    if (!sc_unity_is_schema(ns))
        return sc_unity_unsupported(&u, "a schema whose name is not one part without dots, slashes and spaces");
    if (info->collation)
        return sc_unity_unsupported(&u, "a schema's collation; leave it out");
    if (root.n) {
        SC_TRY(sc_run_absolute(x, &root));
        SC_TRY_ALLOC((root = sc_unity_url(x->a, root)).p);
    }
    sc_json_open(&b, NULL, '{');
    sc_json_str(&b, "name", ns->name.v[0]);
    sc_json_str(&b, "catalog_name", ns->catalog->name);
    if (info->comment.n)
        sc_json_str(&b, "comment", info->comment);
    if (root.n)
        sc_json_str(&b, "storage_root", root);
    sc_unity_write_properties(&b, info->properties, info->n_properties);
    sc_json_close(&b, '}');
    SC_TRY(sc_unity_send(&u, request, &b, &reply));
    return reply.outcome == SC_UNITY_EXISTS ? sc_namespace_error(x, SC_E_SCHEMA_EXISTS, ns)
                                            : sc_unity_require_done(&u, request.action, &reply);
}

/* The server replaces all properties with those of the request, so it must have the others too. */
static struct sc_error *change_properties(struct sc_arena *a, const struct sc_ast_alter *how,
                                          struct sc_schema_info *info) {
    struct sc_option *all = SC_NEW_N(a, struct sc_option, (size_t)info->n_properties + how->n_options);
    uint32_t n = 0;
    SC_TRY_ALLOC(all);
    for (uint32_t i = 0; i < info->n_properties; i++) {
        uint32_t k = 0;
        while (k < how->n_options && !sc_str_eq(how->options[k].key, info->properties[i].key))
            k++;
        if (k == how->n_options)
            all[n++] = info->properties[i];
    }
    for (uint32_t i = 0; how->action == SC_ALTER_SET_PROPERTIES && i < how->n_options; i++)
        all[n++] = how->options[i];
    info->properties = all;
    info->n_properties = n;
    return NULL;
}

struct sc_error *sc_unity_alter_schema(struct sc_run *x, const struct sc_namespace *ns,
                                       const struct sc_ast_alter *how) {
    const struct sc_web_service_request request = {"change a schema of", "PATCH", .is_change = true};
    struct sc_unity_reply reply;
    struct sc_schema_info info;
    struct sc_buf b = {0};
    struct sc_unity u;
    SC_TRY(sc_unity_open(x, ns->catalog, &u));
    SC_TRY(sc_unity_describe_schema(x, ns, &info));
    if (how->action == SC_ALTER_SET_PROPERTIES || how->action == SC_ALTER_UNSET_PROPERTIES)
        SC_TRY(change_properties(x->a, how, &info));
    else if (how->action != SC_ALTER_COMMENT)
        return sc_unity_unsupported(&u, "changing more of a schema than its comment and properties");
    sc_json_open(&b, NULL, '{');
    if (how->action == SC_ALTER_COMMENT)
        sc_json_str(&b, "comment", how->text.p ? how->text : SC_STR(""));
    sc_unity_write_properties(&b, info.properties, info.n_properties);
    sc_json_close(&b, '}');
    SC_TRY(send_to(&u, ns, request, &b, &reply));
    if (!info.n_properties && sc_json_get_first(reply.json, "properties")) /* a server may take {} for no change */
        return sc_unity_failure(&u, request.action, "it has kept the last properties; set one that is to stay first");
    return NULL;
}

/* The server would remove the files of a managed table. */
struct sc_error *sc_unity_drop_schema(struct sc_run *x, const struct sc_namespace *ns, bool cascade) {
    const struct sc_web_service_request request = {"drop a schema of", "DELETE", .query = cascade ? "force=true" : NULL,
                                                   .is_change = true};
    struct sc_unity_reply reply;
    struct sc_unity_items tables;
    struct sc_unity u;
    SC_TRY(sc_unity_open(x, ns->catalog, &u));
    if (!sc_unity_is_schema(ns))
        return sc_namespace_error(x, SC_E_SCHEMA_NOT_FOUND, ns);
    SC_TRY(sc_unity_list(&u, "tables", ns, &tables));
    if (tables.all.n && !cascade)
        return sc_namespace_error(x, SC_E_SCHEMA_NOT_EMPTY, ns);
    for (size_t i = 0; i < tables.all.n; i++)
        if (!sc_str_eqc(sc_json_get_text(tables.all.v[i], "table_type"), "EXTERNAL"))
            return sc_unity_unsupported(&u, SC_F("CASCADE over " SC_STR_FMT
                                                 ", which is not an external table; drop that first",
                                                 SC_STR_ARG(sc_json_get_text(tables.all.v[i], "name"))));
    for (size_t i = 0; i < tables.all.n && sc_trial_directory(x->reader.storage); i++) { /* else the server does that */
        struct sc_web_service_request of_table = request;
        const struct sc_str name = sc_json_get_text(tables.all.v[i], "name");
        SC_TRY(sc_unity_resource(&u, ns, &name, &of_table.resource));
        SC_TRY(sc_unity_send(&u, of_table, NULL, &reply));
    }
    return send_to(&u, ns, request, NULL, &reply);
}
