/* A namespace's comment and location are among its properties. The root has none, and always exists. */
#include "rest.h"

#define COMMENT "comment"
#define LOCATION "location"

/* The part of a listed namespace that follows its parent's; empty if it is not below that. */
static struct sc_str child_of(struct sc_name_parts parent, const struct sc_json_tree *listed) {
    const struct sc_json_tree *part = listed->first;
    for (uint32_t i = 0; i < parent.n; i++, part = part->next)
        if (!part || !sc_str_eq(part->text, parent.v[i]))
            return SC_STR("");
    return part ? part->text : SC_STR("");
}

struct sc_error *sc_iceberg_rest_list_namespaces(struct sc_run *x, const struct sc_namespace *parent,
                                                 struct sc_name_parts *ret) {
    struct sc_web_service_request request = {"list the namespaces of", "GET"};
    SC_VEC(struct sc_str) names = {0};
    struct sc_iceberg_rest_items items;
    struct sc_iceberg_rest r;
    SC_TRY(sc_iceberg_rest_open(x, parent->catalog, &r));
    SC_TRY_ALLOC(request.resource = sc_arena_printf(x->a, "%s/namespaces", r.root));
    if (parent->name.n) {
        SC_TRY(sc_iceberg_rest_encode_namespace(&r, parent->name, &request.query));
        SC_TRY_ALLOC(request.query = sc_arena_printf(x->a, "parent=%s", request.query));
    }
    SC_TRY(sc_iceberg_rest_list(&r, parent, request, "namespaces", &items));
    for (size_t i = 0; i < items.n; i++) {
        if (items.v[i]->kind != JK_ARRAY)
            return sc_iceberg_rest_failure(&r, request.action, "a name in the response is not a list of parts");
        const struct sc_str name = child_of(parent->name, items.v[i]);
        if (name.n)
            SC_TRY_ALLOC(sc_vec_push(x->a, &names, name));
    }
    *ret = sc_sorted_names(names.v, names.n);
    return NULL;
}

static struct sc_error *send_to(const struct sc_iceberg_rest *r, const struct sc_namespace *ns, const char *collection,
                                struct sc_web_service_request request, struct sc_iceberg_rest_reply *ret) {
    *ret = (struct sc_iceberg_rest_reply){0};
    SC_TRY(sc_iceberg_rest_resource(r, ns->name, collection, NULL, &request.resource));
    SC_TRY(sc_iceberg_rest_send(r, &request, ret));
    if (sc_iceberg_rest_is_missing(ret))
        return sc_namespace_error(r->x, SC_E_SCHEMA_NOT_FOUND, ns);
    return sc_iceberg_rest_is_ok(ret) ? NULL : sc_iceberg_rest_refused(r, request.action, ret);
}

struct sc_error *sc_iceberg_rest_describe_namespace(struct sc_run *x, const struct sc_namespace *ns,
                                                    struct sc_schema_info *ret) {
    const struct sc_web_service_request request = {"load a namespace of", "GET"};
    SC_VEC(struct sc_option) properties = {0};
    struct sc_iceberg_rest_reply reply;
    struct sc_iceberg_rest r;
    *ret = (struct sc_schema_info){sc_name_join(x->a, ns->name, false), .location = SC_STR("")};
    SC_TRY_ALLOC(ret->name.p);
    SC_TRY(sc_iceberg_rest_open(x, ns->catalog, &r));
    if (!ns->name.n)
        return NULL;
    SC_TRY(send_to(&r, ns, NULL, request, &reply));
    if (!reply.json)
        return sc_iceberg_rest_failure(&r, request.action, "the response is not a namespace");
    SC_JSON_EACH(p, reply.json, "properties") {
        if (sc_str_eqc(p->key, COMMENT))
            ret->comment = p->text;
        else if (p->text.p && sc_str_eqc(p->key, LOCATION))
            ret->location = p->text;
        else if (p->text.p)
            SC_TRY_ALLOC(sc_vec_push(x->a, &properties, ((struct sc_option){p->key, p->text})));
    }
    ret->properties = properties.v;
    ret->n_properties = (uint32_t)properties.n;
    return NULL;
}

static void write_properties(struct sc_buf *out, const char *name, const struct sc_schema_info *info) {
    sc_json_open(out, name, '{');
    for (uint32_t i = 0; i < info->n_properties; i++) {
        sc_json_key(out, info->properties[i].key);
        sc_json_str(out, NULL, info->properties[i].value);
    }
    if (info->comment.n)
        sc_json_str(out, COMMENT, info->comment);
    if (info->location.n)
        sc_json_str(out, LOCATION, info->location);
    sc_json_close(out, '}');
}

struct sc_error *sc_iceberg_rest_create_namespace(struct sc_run *x, const struct sc_namespace *ns,
                                                  const struct sc_schema_info *info) {
    struct sc_web_service_request request = {"create a namespace in", "POST", .is_change = true};
    struct sc_iceberg_rest_reply reply;
    struct sc_buf b = {0};
    struct sc_iceberg_rest r;
    const char *reachable;
    SC_TRY(sc_iceberg_rest_open(x, ns->catalog, &r));
    if (!ns->name.n)
        return sc_namespace_error(x, SC_E_SCHEMA_EXISTS, ns);
    if (info->collation)
        return sc_iceberg_rest_unsupported(&r, "a namespace's collation; leave it out");
    SC_TRY(sc_iceberg_rest_encode_namespace(&r, ns->name, &reachable));
    SC_TRY_ALLOC(request.resource = sc_arena_printf(x->a, "%s/namespaces", r.root));
    sc_json_open(&b, NULL, '{');
    sc_iceberg_rest_write_namespace(&b, ns->name);
    write_properties(&b, "properties", info);
    sc_json_close(&b, '}');
    SC_TRY(sc_buf_finish(&b, x->a, &request.json));
    SC_TRY(sc_iceberg_rest_send(&r, &request, &reply));
    if (reply.response.status == 409)
        return sc_namespace_error(x, SC_E_SCHEMA_EXISTS, ns);
    return sc_iceberg_rest_is_ok(&reply) ? NULL : sc_iceberg_rest_refused(&r, request.action, &reply);
}

struct sc_error *sc_iceberg_rest_alter_namespace(struct sc_run *x, const struct sc_namespace *ns,
                                                 const struct sc_ast_alter *how) {
    struct sc_web_service_request request = {"change a namespace of", "POST", .is_change = true};
    struct sc_schema_info set = {0};
    struct sc_iceberg_rest_reply reply;
    struct sc_buf b = {0};
    struct sc_iceberg_rest r;
    SC_TRY(sc_iceberg_rest_open(x, ns->catalog, &r));
    if (how->action == SC_ALTER_COMMENT) {
        set.comment = how->text;
    } else if (how->action == SC_ALTER_SET_LOCATION) {
        if (!(set.location = how->text).n)
            return SC_ERR(EMPTY_LOCATION, {"location", ""});
        SC_TRY(sc_run_locate(x, &set.location));
    } else if (how->action == SC_ALTER_SET_PROPERTIES) {
        set.properties = (struct sc_option *)(uintptr_t)how->options;
        set.n_properties = how->n_options;
    } else if (how->action != SC_ALTER_UNSET_PROPERTIES) {
        return sc_iceberg_rest_unsupported(&r, "this form of ALTER NAMESPACE; set its properties, comment or location");
    }
    sc_json_open(&b, NULL, '{');
    write_properties(&b, "updates", &set);
    sc_json_open(&b, "removals", '[');
    for (uint32_t i = 0; how->action == SC_ALTER_UNSET_PROPERTIES && i < how->n_options; i++)
        sc_json_str(&b, NULL, how->options[i].key);
    if (how->action == SC_ALTER_COMMENT && !how->text.n)
        sc_json_string(&b, NULL, COMMENT);
    sc_json_close(&b, ']');
    sc_json_close(&b, '}');
    SC_TRY(sc_buf_finish(&b, x->a, &request.json));
    return send_to(&r, ns, "properties", request, &reply);
}

/* As in Iceberg, CASCADE drops no table. */
struct sc_error *sc_iceberg_rest_drop_namespace(struct sc_run *x, const struct sc_namespace *ns, bool cascade) {
    const struct sc_web_service_request request = {"drop a namespace of", "DELETE", .is_change = true};
    struct sc_iceberg_rest_reply reply;
    struct sc_iceberg_rest r;
    SC_TRY(sc_iceberg_rest_open(x, ns->catalog, &r));
    struct sc_error *e = send_to(&r, ns, NULL, request, &reply);
    if (!e || (reply.response.status != 409 && !sc_str_eqc(reply.response.type, "NamespaceNotEmptyException")))
        return e;
    sc_error_free(e);
    return cascade ? sc_iceberg_rest_unsupported(
                         &r, "dropping a namespace that is not empty, even with CASCADE; drop its contents first")
                   : sc_namespace_error(x, SC_E_SCHEMA_NOT_EMPTY, ns);
}
