#include "names.h"

#define LABEL_CHARS_MAX 63u
#define NAME_CHARS_MAX 253u
#define INSTANCE_CHARS 16u
#define STEM_CHARS_MAX (LABEL_CHARS_MAX - 1 - INSTANCE_CHARS - (sizeof "-exec-4294967295" - 1))

static bool is_alphanumeric(char c) {
    return (c >= 'a' && c <= 'z') || (c >= '0' && c <= '9');
}

/* Letters and digits in lower case, with a dash for each run of other characters between them. */
static const char *sanitize(struct sc_k8s_builder *b, const char *text, size_t chars_max) {
    char result[LABEL_CHARS_MAX];
    size_t n = 0;
    for (; *text && n < chars_max; text++) {
        if (is_alphanumeric(sc_lower(*text)))
            result[n++] = sc_lower(*text);
        else if (n && result[n - 1] != '-')
            result[n++] = '-';
    }
    n -= n && result[n - 1] == '-';
    return n ? sc_text_copy(&b->text, (struct sc_str){result, n}) : "spark";
}

struct sc_k8s_names sc_k8s_make_names(struct sc_k8s_builder *b, const char *app_name) {
    const char *unique = sc_text_unique(&b->text);
    const char *instance = sc_text_copy(&b->text, sc_str_sub(sc_str_c(unique), 0, INSTANCE_CHARS));
    const char *name = app_name ? app_name : "";
    return (struct sc_k8s_names){
        .app_id = sc_text_printf(&b->text, "spark-%s", unique),
        .instance = instance,
        .app_label = sanitize(b, name, LABEL_CHARS_MAX),
        .prefix = sc_text_printf(&b->text, "%s-%s", sanitize(b, name, STEM_CHARS_MAX), instance),
    };
}

bool sc_k8s_is_name(struct sc_str name) {
    for (size_t i = 0; i < name.n; i++)
        if (!is_alphanumeric(name.p[i]) && (!i || (name.p[i] != '-' && name.p[i] != '.')))
            return false;
    return name.n && name.n <= NAME_CHARS_MAX;
}

const char *sc_k8s_secret_name(struct sc_k8s_builder *b, const struct sc_k8s_names *names, const char *role) {
    return sc_text_printf(&b->text, "sparkc-%s-%s", names->instance, role);
}

const char *sc_k8s_secret_resource(const struct sc_k8s_names *names) {
    return names->uses_config_map ? "configmaps" : "secrets";
}

json_t *sc_k8s_make_secret(struct sc_k8s_builder *b, const struct sc_k8s_names *names, const char *role) {
    json_t *secret = json_pack("{ss ss sb s{ss s{ssssss}}}", "apiVersion", "v1", "kind",
                               names->uses_config_map ? "ConfigMap" : "Secret", "immutable", true, "metadata", "name",
                               sc_k8s_secret_name(b, names, role), "labels", SC_K8S_APP_LABEL, names->app_id,
                               SC_K8S_ROLE_LABEL, role, SC_K8S_INSTANCE_LABEL, names->instance);
    return sc_k8s_keep(b, secret);
}

void sc_k8s_put_secret_file(struct sc_k8s_builder *b, json_t *secret, const char *name, struct sc_str content) {
    const char *member = sc_k8s_equals(secret, "kind", "Secret") ? "data" : "binaryData";
    sc_k8s_put_string(b, sc_k8s_object(b, secret, member), name, sc_text_base64(&b->text, content.p, content.n));
}

void sc_k8s_set_owner(struct sc_k8s_builder *b, json_t *object, const json_t *owner) {
    json_t *owners = sc_k8s_array(b, sc_k8s_object(b, object, "metadata"), "ownerReferences");
    bool has_controller = false; /* an object may have only one */
    for (size_t i = 0; i < json_array_size(owners); i++)
        has_controller |= json_is_true(sc_k8s_at(json_array_get(owners, i), "controller"));
    json_t *reference = json_pack("{ss ss ss ss sb}", "apiVersion", "v1", "kind", sc_k8s_string_or(owner, "kind", ""),
                                  "name", sc_k8s_string_or(owner, "metadata.name", ""), "uid",
                                  sc_k8s_string_or(owner, "metadata.uid", ""), "controller", !has_controller);
    sc_k8s_append(b, owners, reference);
}
