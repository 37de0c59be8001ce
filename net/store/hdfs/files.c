/* The operations of WebHDFS. */
#include "base/map.h"
#include "hdfs.h"
#include "net/store/store.h"

#define HOSTS_MAX 64u /* of one block: replicas, or the cells of an erasure code, by name and address */

static uint64_t number_in(const json_t *object, const char *key) {
    json_int_t value = json_integer_value(json_object_get(object, key));
    return value > 0 ? (uint64_t)value : 0;
}

static bool parse_status(const json_t *status, struct sc_file_info *ret) {
    const char *type = json_string_value(json_object_get(status, "type"));
    ret->is_dir = type && !strcmp(type, "DIRECTORY");
    ret->size = ret->is_dir ? 0 : number_in(status, "length");
    ret->mtime_us = (int64_t)SC_MIN(number_in(status, "modificationTime"), (uint64_t)INT64_MAX / 1000) * 1000;
    ret->version = sc_mix64(sc_mix64(number_in(status, "fileId")) ^ (uint64_t)ret->mtime_us) | 1;
    return type != NULL;
}

/* A path below a file is an AccessControlException or a ParentNotDirectoryException, by Hadoop's version. */
static struct sc_error *as_not_found(struct sc_remote_call *c, struct sc_error *e) {
    const char *reason = e ? sc_error_param(e, SC_STR("reason")) : NULL;
    if (!reason || !strstr(reason, "is not a directory"))
        return e;
    sc_error_free(e);
    return sc_store_call_not_found(c);
}

/* ---- reading ---- */

static struct sc_error *stat_file(struct sc_remote_call *c, struct sc_file_info *ret) {
    json_t *body = NULL;
    SC_TRY(as_not_found(c, sc_namenode_ask(c, "GET", "op=GETFILESTATUS", &body)));
    bool is_valid = parse_status(json_object_get(body, "FileStatus"), ret);
    json_decref(body);
    return is_valid ? NULL : sc_store_call_invalid_response(c);
}

/* Only ASCII decides, since Java sorts other bytes as negative numbers. */
static bool is_past(struct sc_str name, struct sc_str prefix) {
    size_t i = 0;
    while (i < name.n && i < prefix.n && name.p[i] == prefix.p[i])
        i++;
    return i < name.n && i < prefix.n && (unsigned char)name.p[i] < 0x80 &&
           (unsigned char)name.p[i] > (unsigned char)prefix.p[i];
}

/* A listing starts after a name, and the prefix may itself be one. */
static struct sc_str name_before(struct sc_text *t, struct sc_str prefix) {
    size_t n = 0;
    while (n < prefix.n && prefix.p[n] > ' ' && prefix.p[n] <= '~')
        n++;
    if (!n)
        return SC_STR("");
    return sc_str_c(sc_text_printf(t, "%.*s%c~", (int)n - 1, prefix.p, prefix.p[n - 1] - 1));
}

/* Names come sorted, so those with a prefix are one run. */
static struct sc_error *add_entries(struct sc_remote_call *c, struct sc_list_page *page, const json_t *listing) {
    const json_t *all =
        json_object_get(json_object_get(json_object_get(listing, "partialListing"), "FileStatuses"), "FileStatus");
    bool has_more = number_in(listing, "remainingEntries") > 0;
    if (!json_is_array(all))
        return sc_store_call_invalid_response(c);
    page->exists = true;
    for (size_t i = 0; i < json_array_size(all); i++) {
        struct sc_file_info info = {0};
        const char *name = sc_json_text(&c->text, json_array_get(all, i), "pathSuffix");
        if (!parse_status(json_array_get(all, i), &info))
            return sc_store_call_invalid_response(c);
        page->exists = name != NULL; /* a file is listed as itself */
        page->token = sc_str_c(name);
        if (name && sc_str_starts(page->token, page->how->prefix))
            SC_TRY(sc_list_page_add(c, page, sc_str_c(sc_text_printf(&c->text, "%s%s", name, info.is_dir ? "/" : "")),
                                    info));
        else if (name && is_past(page->token, page->how->prefix))
            has_more = false;
    }
    page->token = has_more ? page->token : SC_STR("");
    return NULL;
}

static struct sc_error *list(struct sc_remote_call *c, struct sc_list_page *page) {
    struct sc_str after = page->token.n ? page->token : name_before(&c->text, page->how->prefix);
    json_t *body = NULL;
    const char *query = sc_text_printf(&c->text, "op=LISTSTATUS_BATCH%s%s", after.n ? "&startafter=" : "",
                                       sc_text_encode(&c->text, after));
    struct sc_error *e = as_not_found(c, sc_namenode_ask(c, "GET", query, &body));
    if (e && !page->token.n)
        return sc_ignore_not_found(e);
    e = e ? e : add_entries(c, page, json_object_get(body, "DirectoryListing"));
    json_decref(body);
    return e;
}

/* Each request opens the path anew and tells nothing of what it found, so the file is looked at afterwards. */
static struct sc_error *read_range(struct sc_remote_call *c, const struct sc_file_info *file,
                                   struct sc_byte_range range, void *to) {
    struct sc_remote_operation o = {{"GET", .into = to, .capacity = (size_t)range.len}};
    struct sc_file_info now = {0};
    struct sc_error *failure =
        sc_datanode_send(c, SC_F("op=OPEN&offset=%" PRIu64 "&length=%" PRIu64, range.off, range.len), &o);
    if (failure && (failure->cls != SC_E_STORAGE_FAILED || !c->server_time_us))
        return failure;
    struct sc_error *e = stat_file(c, &now);
    if (!e && (now.size != file->size || sc_file_is_replaced(file, now.version)))
        e = sc_store_call_changed(c);
    if (!e)
        return failure;
    sc_error_free(failure);
    return e;
}

static struct sc_error *parse_block(struct sc_arena *a, const json_t *block, struct sc_block_hosts *ret) {
    static const char *const keys[] = {"hostName", "ipAddr"};
    const json_t *locations = json_object_get(block, "locations");
    size_t n = SC_MIN(json_array_size(locations) * SC_COUNTOF(keys), (size_t)HOSTS_MAX);
    ret->range =
        (struct sc_byte_range){number_in(block, "startOffset"), number_in(json_object_get(block, "block"), "numBytes")};
    SC_TRY_ALLOC(ret->hosts = SC_NEW_N(a, struct sc_str, n));
    for (size_t i = 0; i < n; i++) {
        const json_t *node = json_array_get(locations, i / SC_COUNTOF(keys));
        struct sc_str host = sc_str_c(json_string_value(json_object_get(node, keys[i % SC_COUNTOF(keys)])));
        if (host.n && !(ret->n_hosts && sc_str_eq(host, ret->hosts[ret->n_hosts - 1])))
            SC_TRY_ALLOC((ret->hosts[ret->n_hosts++] = sc_arena_str(a, host)).p);
    }
    return NULL;
}

/* GETFILEBLOCKLOCATIONS exists only since Hadoop 3.4; this is the operation that Hadoop's own client falls back on. */
static struct sc_error *locate(struct sc_remote_call *c, struct sc_arena *a, struct sc_block_hosts **ret,
                               size_t *ret_n) {
    json_t *body = NULL;
    SC_TRY(sc_namenode_ask(c, "GET", "op=GET_BLOCK_LOCATIONS", &body));
    const json_t *blocks = json_object_get(json_object_get(body, "LocatedBlocks"), "locatedBlocks");
    *ret = SC_NEW_N(a, struct sc_block_hosts, json_array_size(blocks));
    struct sc_error *e = *ret ? NULL : sc_error_no_memory();
    for (*ret_n = 0; *ret_n < json_array_size(blocks) && !e; ++*ret_n)
        e = parse_block(a, json_array_get(blocks, *ret_n), &(*ret)[*ret_n]);
    json_decref(body);
    return e;
}

/* ---- writing ---- */

/* The client applies the umask. Below a default ACL, the NameNode takes the permissions without it. */
static const char *with_permissions(struct sc_remote_call *c, const char *query, unsigned unmasked) {
    const struct sc_hdfs *h = c->client->state;
    return sc_text_printf(&c->text, "%s&permission=%o&unmaskedpermission=%o", query, unmasked & ~h->umask, unmasked);
}

static struct sc_error *put(struct sc_remote_call *c, struct sc_body body) {
    static const char *const settings[][2] = {{"dfs.replication", "replication"}, {"dfs.blocksize", "blocksize"}};
    struct sc_remote_operation o = {{"PUT", .body = body}};
    const char *query = with_permissions(c, "op=CREATE&overwrite=true", 0666);
    for (size_t i = 0; i < SC_COUNTOF(settings); i++) {
        const char *value = sc_remote_setting(c->client, settings[i][0]);
        if (value)
            query =
                sc_text_printf(&c->text, "%s&%s=%s", query, settings[i][1], sc_text_encode(&c->text, sc_str_c(value)));
    }
    sc_add_header(&o.request, "content-type", "application/octet-stream");
    return sc_datanode_send(c, query, &o);
}

static struct sc_error *remove_tree(struct sc_remote_call *c) {
    return sc_ignore_not_found(as_not_found(c, sc_namenode_ask(c, "DELETE", "op=DELETE&recursive=true", NULL)));
}

static struct sc_error *remove_empty(struct sc_remote_call *c) {
    struct sc_file_info info = {0};
    SC_TRY(sc_ignore_not_found(stat_file(c, &info)));
    struct sc_error *e = info.is_dir ? sc_namenode_ask(c, "DELETE", "op=DELETE&recursive=false", NULL) : NULL;
    const char *reason = e ? sc_error_param(e, SC_STR("reason")) : NULL;
    if (!reason || !strstr(reason, "PathIsNotEmptyDirectoryException"))
        return e;
    sc_error_free(e);
    return NULL;
}

static struct sc_error *make_directory(struct sc_remote_call *c) {
    bool is_private = sc_setting_is_true(sc_remote_setting(c->client, SC_STORE_PRIVATE_DIRECTORIES));
    return sc_namenode_ask(c, "PUT", is_private ? "op=MKDIRS&permission=700" : with_permissions(c, "op=MKDIRS", 0777),
                           NULL);
}

/* A file is visible while it is written, so it gets its name afterwards. */
static struct sc_error *put_new(struct sc_remote_call *c, struct sc_body body) {
    struct sc_remote_call temporary = sc_store_call_for_key(c, sc_store_call_temporary_key(c));
    const char *query =
        sc_text_printf(&c->text, "op=RENAME&renameoptions=NONE&destination=%%2F%s", sc_text_encode(&c->text, c->key));
    if (c->text.failed)
        return sc_error_no_memory();
    struct sc_error *e = put(&temporary, body);
    if (!e)
        e = sc_namenode_ask(&temporary, "PUT", query, NULL);
    c->attempts = temporary.attempts;
    sc_store_call_clean_up(&temporary);
    if (e)
        sc_error_free(c->client->backend->remove(&temporary));
    sc_store_call_free(&temporary);
    return e;
}

/* With an option, a failure is an exception and a directory is never moved into the target. */
static struct sc_error *rename_to(struct sc_remote_call *c, struct sc_str to_key, bool replaces) {
    struct sc_file_info moved = {0};
    const char *query = sc_text_printf(&c->text, "op=RENAME&renameoptions=%s&destination=%%2F%s",
                                       replaces ? "OVERWRITE" : "NONE", sc_text_encode(&c->text, to_key));
    struct sc_error *e = sc_namenode_ask(c, "PUT", query, NULL);
    if (!e || e->cls != SC_E_PATH_NOT_FOUND || c->attempts < 2)
        return e;
    sc_error_free(e); /* an attempt whose response was lost may have moved it */
    struct sc_remote_call target = sc_store_call_for_key(c, to_key);
    e = stat_file(&target, &moved);
    sc_store_call_free(&target);
    return e;
}

const struct sc_store_backend sc_backend_hdfs = {
    .kind = SC_STORAGE_FILE_SYSTEM,
    .open = sc_hdfs_open,
    .delegate = sc_hdfs_delegate,
    .stat = stat_file,
    .list = list,
    .read = read_range,
    .locate = locate,
    .put = put,
    .put_new = put_new,
    .remove = remove_tree,
    .make_directory = make_directory,
    .rename = rename_to,
    .remove_empty = remove_empty,
};
