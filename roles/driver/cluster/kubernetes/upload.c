#include "upload.h"

#include <unistd.h>

#include "base/remote.h"
#include "names.h"
#include "roles/common/storage/storage.h"
#include "roles/common/conf/java.h"
#include "roles/common/conf/packages.h"

#define PIECE_BYTES ((size_t)1 << 20)

struct upload {
    struct sc_k8s_builder *b;
    const struct sc_storage *storage;
    const char *directory;
    uint32_t n_files;
};

static const char *directory_of(struct sc_k8s_builder *b, const char *instance) {
    struct sc_str root = sc_str_c(sc_k8s_setting(b, SC_K8S_UPLOAD_KEY));
    if (!root.n || !sc_k8s_is_name(sc_str_c(instance)))
        return NULL;
    root.n -= sc_str_ends(root, SC_STR("/"));
    return sc_text_printf(&b->text, SC_STR_FMT "/spark-upload-%s", SC_STR_ARG(root), instance);
}

static struct sc_error *copy_content(struct sc_file *file, const struct sc_storage *to, struct sc_sink *sink) {
    const struct sc_storage *local = sc_storage_local();
    uint64_t size = local->size(local->self, file);
    char *piece = malloc(PIECE_BYTES);
    SC_TRY_ALLOC(piece);
    struct sc_error *e = NULL;
    for (uint64_t at = 0; at < size && !e; at += PIECE_BYTES) {
        size_t n = (size_t)SC_MIN(size - at, (uint64_t)PIECE_BYTES);
        e = local->read(local->self, file, at, piece, n, NULL);
        if (!e)
            e = to->write(to->self, sink, piece, n);
    }
    free(piece);
    return e;
}

static struct sc_error *copy_file(const char *path, const struct sc_storage *to, const char *target) {
    const struct sc_storage *local = sc_storage_local();
    struct sc_file *file = NULL;
    struct sc_sink *sink = NULL;
    SC_TRY(local->open(local->self, sc_str_c(path), NULL, &file));
    struct sc_error *e = to->create(to->self, sc_str_c(target), &sink);
    if (!e)
        e = copy_content(file, to, sink);
    local->close(local->self, file);
    if (!e)
        return to->commit(to->self, sink, SC_DURABLE);
    to->abort(to->self, sink);
    return e;
}

static bool is_remote(const char *uri) {
    return !sc_str_starts(sc_str_c(uri), SC_STR("file:")) && sc_uri_root(sc_str_c(uri)).n;
}

/* Each file has a directory of its own, since names may repeat. A name after # stays. */
static const char *upload_file(struct upload *u, const char *uri) {
    struct sc_text *t = &u->b->text;
    if (is_remote(uri) || sc_str_starts(sc_str_c(uri), SC_STR("local:")) || !sc_k8s_is_ok(u->b))
        return uri;
    const char *alias = access(uri, F_OK) ? strrchr(uri, '#') : NULL;
    const char *path = alias ? sc_text_copy(t, (struct sc_str){uri, (size_t)(alias - uri)}) : uri;
    const char *name = strrchr(path, '/') ? strrchr(path, '/') + 1 : path;
    const char *directory = sc_text_printf(t, "%s/%u", u->directory, ++u->n_files);
    const char *target = sc_text_printf(t, "%s/%s", directory, name);
    if (sc_k8s_check(u->b, u->storage->make_dir(u->storage->self, sc_str_c(directory))))
        sc_k8s_check(u->b, copy_file(path, u->storage, target));
    return sc_text_printf(t, "%s%s", target, alias ? alias : "");
}

static void upload_list(struct upload *u, const char *key, bool is_for_jar, struct sc_conf *layer) {
    struct sc_str rest = sc_str_c(sc_conf_get(u->b->conf, key));
    const char *list = NULL;
    for (struct sc_str uri; sc_text_next(&rest, ',', &uri);) {
        const char *copy = uri.n ? sc_text_copy(&u->b->text, uri) : NULL;
        if (copy && (strcmp(key, "spark.jars") != 0 || sc_jar_is_submitted(copy, is_for_jar)))
            copy = upload_file(u, copy);
        if (copy)
            list = list ? sc_text_printf(&u->b->text, "%s,%s", list, copy) : copy;
    }
    if (list)
        sc_k8s_check(u->b, sc_conf_set(layer, sc_str_c(key), sc_str_c(list), SC_K8S_UPLOAD_KEY));
}

const char *sc_k8s_upload(struct sc_k8s_builder *b, const struct sc_storage *storage, const char *instance,
                          const char *application, struct sc_conf *layer) {
    static const char *const lists[] = {"spark.submit.pyFiles", "spark.files", "spark.archives"};
    struct upload u = {b, storage, directory_of(b, instance)};
    if (!u.directory || !is_remote(u.directory))
        sc_k8s_reject(b, SC_K8S_UPLOAD_KEY, "expected a directory on remote storage, such as s3a://BUCKET/PATH");
    for (size_t i = 0; i < SC_COUNTOF(lists); i++)
        upload_list(&u, lists[i], false, layer);
    upload_list(&u, "spark.jars", sc_is_jar(application), layer);
    /* A driver loads shared objects only from local files. */
    return sc_str_ends(sc_str_c(application), SC_STR(".so")) ? application : upload_file(&u, application);
}

void sc_k8s_remove_upload(struct sc_k8s_builder *b, const struct sc_storage *storage, const char *instance) {
    const char *directory = directory_of(b, instance);
    if (directory && is_remote(directory))
        sc_error_free(storage->remove(storage->self, sc_str_c(directory)));
}
