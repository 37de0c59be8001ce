#include "volumes.h"

#define LOCAL_VOLUME_PREFIX "spark-local-dir-"
#define LOCAL_DIRECTORY "/var/data/spark-local"

/* Owns `source`. Returns the mount. */
static json_t *add_volume(struct sc_k8s_pod *p, const char *name, const char *type, json_t *source, const char *path) {
    json_t *mounts = sc_k8s_array(p->b, p->container, "volumeMounts");
    sc_k8s_append(p->b, sc_k8s_array(p->b, p->spec, "volumes"), json_pack("{ss so}", "name", name, type, source));
    sc_k8s_append(p->b, mounts, json_pack("{ss ss}", "name", name, "mountPath", path));
    return json_array_get(mounts, json_array_size(mounts) - 1);
}

static void add_secret(struct sc_k8s_pod *p, const char *volume, const char *name, bool is_config_map,
                       const char *path) {
    json_t *source = json_pack("{ss}", is_config_map ? "name" : "secretName", name);
    json_t *mount = add_volume(p, volume, is_config_map ? "configMap" : "secret", source, path);
    sc_k8s_put(p->b, mount, "readOnly", json_true());
}

/* Volumes are numbered, since a Secret's name may be too long for one, or have dots. */
static void add_users_secrets(struct sc_k8s_pod *p) {
    const char *name = NULL;
    const json_t *path = NULL;
    json_t *settings = sc_k8s_prefixed(p->b, p->role->secrets);
    uint32_t n = 0;
    json_object_foreach(settings, name, path) {
        add_secret(p, SC_F("spark-secret-%u", ++n), name, false, json_string_value(path));
    }
}

/* ---- volumes.TYPE.NAME.* ---- */

struct volume {
    struct sc_k8s_pod *pod;
    const char *type, *name;
    const char *prefix; /* of its settings */
    json_t *unread;     /* those, by the rest of their keys */
};

static const char *key_of(const struct volume *v, const char *suffix) {
    return sc_text_printf(&v->pod->b->text, "%s%s", v->prefix, suffix);
}

static const char *option(struct volume *v, const char *suffix) {
    json_object_del(v->unread, suffix);
    return sc_k8s_setting(v->pod->b, key_of(v, suffix));
}

static const char *required(struct volume *v, const char *suffix) {
    const char *value = option(v, suffix);
    if (!value)
        sc_k8s_reject(v->pod->b, key_of(v, suffix), "the volume requires this setting");
    return value ? value : "";
}

static json_t *claim_metadata(struct volume *v) {
    static const char *const kinds[][2] = {{"label.", "labels"}, {"annotation.", "annotations"}};
    json_t *metadata = json_object();
    for (size_t i = 0; i < SC_COUNTOF(kinds); i++) {
        const char *name = NULL;
        const json_t *value = NULL;
        json_t *settings = sc_k8s_prefixed(v->pod->b, key_of(v, kinds[i][0]));
        json_object_foreach(settings, name, value) {
            json_object_del(v->unread, sc_text_printf(&v->pod->b->text, "%s%s", kinds[i][0], name));
        }
        sc_k8s_put(v->pod->b, metadata, kinds[i][1], json_incref(settings));
    }
    return metadata;
}

/* A claim on demand is a generic ephemeral volume, which Kubernetes creates and deletes with the pod. */
static json_t *make_claim(struct volume *v) {
    const char *name = required(v, "options.claimName");
    if (strcmp(name, "OnDemand") != 0) {
        (void)option(v, "options.storageClass"); /* an existing claim has both */
        (void)option(v, "options.sizeLimit");
        if (v->pod->executor_id)
            name = sc_k8s_replace(v->pod->b, name, "SPARK_EXECUTOR_ID", v->pod->executor_id);
        return json_pack("{ss}", "claimName", name);
    }
    v->type = "ephemeral";
    return json_pack("{s{so s{s[s] ss* s{s{ss}}}}}", "volumeClaimTemplate", "metadata", claim_metadata(v), "spec",
                     "accessModes", "ReadWriteOnce", "storageClassName", option(v, "options.storageClass"), "resources",
                     "requests", "storage", required(v, "options.sizeLimit"));
}

static json_t *make_source(struct volume *v, const char *any_key) {
    if (!strcmp(v->type, "hostPath"))
        return json_pack("{ss ss*}", "path", required(v, "options.path"), "type", option(v, "options.type"));
    if (!strcmp(v->type, "emptyDir"))
        return json_pack("{ss* ss*}", "medium", option(v, "options.medium"), "sizeLimit",
                         option(v, "options.sizeLimit"));
    if (!strcmp(v->type, "nfs"))
        return json_pack("{ss ss}", "path", required(v, "options.path"), "server", required(v, "options.server"));
    if (!strcmp(v->type, "persistentVolumeClaim"))
        return make_claim(v);
    sc_k8s_reject(v->pod->b, any_key,
                  "the volume type must be hostPath, emptyDir, nfs or persistentVolumeClaim; use a pod template for "
                  "others");
    return NULL;
}

static void add_configured(struct volume *v, const char *any_key) {
    struct sc_k8s_builder *b = v->pod->b;
    json_t *source = make_source(v, any_key);
    json_t *mount = add_volume(v->pod, v->name, v->type, source, required(v, "mount.path"));
    sc_k8s_put_string(b, mount, "subPath", option(v, "mount.subPath"));
    sc_k8s_put_string(b, mount, "subPathExpr", option(v, "mount.subPathExpr"));
    if (option(v, "mount.readOnly"))
        sc_k8s_put(b, mount, "readOnly", json_boolean(sc_k8s_flag(b, key_of(v, "mount.readOnly"), false)));
    if (json_object_size(v->unread))
        sc_k8s_reject(b, key_of(v, json_object_iter_key(json_object_iter(v->unread))),
                      "this type of volume has no such setting");
}

static void add_users_volumes(struct sc_k8s_pod *p) {
    struct sc_text *t = &p->b->text;
    const char *suffix = NULL;
    const json_t *value = NULL;
    json_t *settings = sc_k8s_prefixed(p->b, p->role->volumes);
    json_t *added = sc_k8s_keep(p->b, json_object());
    json_object_foreach(settings, suffix, value) {
        const char *key = sc_text_printf(t, "%s%s", p->role->volumes, suffix);
        struct sc_str rest = sc_str_c(suffix);
        struct sc_str type = {0};
        struct sc_str name = {0};
        if (!sc_text_next(&rest, '.', &type) || !sc_text_next(&rest, '.', &name) || !rest.n)
            sc_k8s_reject(p->b, key, "expected a key of the form volumes.TYPE.NAME.mount.path");
        struct volume v = {p, sc_text_copy(t, type), sc_text_copy(t, name)};
        v.prefix = sc_text_printf(t, "%s%s.%s.", p->role->volumes, v.type, v.name);
        if (json_object_get(added, v.prefix))
            continue;
        sc_k8s_put(p->b, added, v.prefix, json_true());
        v.unread = sc_k8s_prefixed(p->b, v.prefix);
        add_configured(&v, key);
    }
}

/* ---- shuffle and spill ---- */

static void add_local_dirs(struct sc_k8s_pod *p) {
    const json_t *mounts = sc_k8s_at(p->container, "volumeMounts");
    bool is_in_memory = sc_k8s_flag(p->b, "spark.kubernetes.local.dirs.tmpfs", false);
    p->local_dirs = NULL;
    for (size_t i = 0; i < json_array_size(mounts); i++) {
        const json_t *mount = json_array_get(mounts, i);
        const char *path = sc_k8s_string_or(mount, "mountPath", "");
        if (sc_str_starts(sc_str_c(sc_k8s_string(mount, "name")), SC_STR(LOCAL_VOLUME_PREFIX)))
            p->local_dirs = p->local_dirs ? sc_text_printf(&p->b->text, "%s,%s", p->local_dirs, path) : path;
    }
    if (p->local_dirs)
        return;
    p->local_dirs = LOCAL_DIRECTORY;
    add_volume(p, LOCAL_VOLUME_PREFIX "1", "emptyDir", json_pack("{ss*}", "medium", is_in_memory ? "Memory" : NULL),
               LOCAL_DIRECTORY);
}

void sc_k8s_add_volumes(struct sc_k8s_pod *p) {
    add_secret(p, SC_K8S_SECRET_VOLUME, sc_k8s_secret_name(p->b, p->names, p->role->name), p->names->uses_config_map,
               SC_K8S_SECRET_DIRECTORY);
    add_users_secrets(p);
    add_users_volumes(p);
    add_local_dirs(p);
}
