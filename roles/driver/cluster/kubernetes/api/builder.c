#include "builder.h"

#include <errno.h>

#include "base/utf8.h"

#define DURATION_MS_MAX ((sc_ms)365 * 24 * 3600 * 1000)

bool sc_k8s_is_ok(const struct sc_k8s_builder *b) {
    return !b->error && !b->text.failed;
}

bool sc_k8s_check(struct sc_k8s_builder *b, struct sc_error *e) {
    if (sc_k8s_is_ok(b))
        b->error = e;
    else
        sc_error_free(e);
    return sc_k8s_is_ok(b);
}

struct sc_error *sc_k8s_finish(struct sc_k8s_builder *b) {
    struct sc_error *e = b->error || !b->text.failed ? b->error : sc_error_no_memory();
    json_decref(b->kept);
    sc_arena_free(&b->text.mem);
    *b = (struct sc_k8s_builder){.conf = b->conf};
    return e;
}

static void reject_value(struct sc_k8s_builder *b, const char *key, const char *value, const char *reason) {
    sc_k8s_check(b, SC_ERR(CONFIG_INVALID, {"confValue", value}, {"confName", key},
                           {"source", "the application's settings"}, {"reason", reason}));
}

void sc_k8s_reject(struct sc_k8s_builder *b, const char *key, const char *reason) {
    reject_value(b, key, sc_conf_get(b->conf, key), reason);
}

/* ---- settings ---- */

/* The value is not shown, as it may be a secret. */
static bool check_encoding(struct sc_k8s_builder *b, const char *key, const char *value) {
    if (sc_utf8_is_valid(sc_str_c(key)) && sc_utf8_is_valid(sc_str_c(value)))
        return true;
    reject_value(b, key, "...", "Kubernetes requires UTF-8");
    return false;
}

const char *sc_k8s_setting(struct sc_k8s_builder *b, const char *key) {
    const char *value = key ? sc_conf_get(b->conf, key) : NULL;
    struct sc_str trimmed = sc_str_trim(sc_str_c(value));
    return trimmed.n && check_encoding(b, key, value) ? sc_text_copy(&b->text, trimmed) : NULL;
}

const char *sc_k8s_either(struct sc_k8s_builder *b, const char *key, const char *fallback_key) {
    const char *value = sc_k8s_setting(b, key);
    return value ? value : sc_k8s_setting(b, fallback_key);
}

bool sc_k8s_flag(struct sc_k8s_builder *b, const char *key, bool otherwise) {
    struct sc_str value = sc_str_c(sc_k8s_setting(b, key));
    if (value.n && !sc_str_ieqc(value, "true") && !sc_str_ieqc(value, "false"))
        sc_k8s_reject(b, key, "expected true or false");
    return value.n ? sc_str_ieqc(value, "true") : otherwise;
}

int64_t sc_k8s_count(struct sc_k8s_builder *b, const char *key, int64_t otherwise) {
    const char *value = sc_k8s_setting(b, key);
    uint64_t n = 0;
    if (!value)
        return otherwise;
    if (sc_text_number(sc_str_c(value), &n) && n >= 1 && n <= INT32_MAX)
        return (int64_t)n;
    sc_k8s_reject(b, key, "expected a positive integer");
    return otherwise;
}

sc_ms sc_k8s_duration_ms(struct sc_k8s_builder *b, const char *key, sc_ms unit_ms, sc_ms otherwise_ms) {
    const char *value = sc_k8s_setting(b, key);
    int64_t ms = 0;
    if (!value)
        return otherwise_ms;
    if (sc_parse_ms(sc_str_c(value), unit_ms, &ms) && ms >= 0)
        return SC_MIN(ms, DURATION_MS_MAX);
    sc_k8s_reject(b, key, "expected a duration such as 500ms or 30s");
    return otherwise_ms;
}

json_t *sc_k8s_prefixed(struct sc_k8s_builder *b, const char *prefix) {
    json_t *found = sc_k8s_keep(b, json_object());
    for (const struct sc_conf *layer = b->conf; layer; layer = layer->below) {
        for (uint32_t i = 0; i < layer->values.n; i++) {
            const struct sc_map_entry *entry = &layer->values.entries[i];
            if (!entry->value || !sc_str_starts(entry->key, sc_str_c(prefix)))
                continue;
            if (check_encoding(b, entry->key.p, entry->value))
                sc_k8s_put_default(b, found, entry->key.p + strlen(prefix), json_string(entry->value));
        }
    }
    return found;
}

/* ---- files ---- */

struct sc_str sc_k8s_read_file(struct sc_k8s_builder *b, const char *path, const char *source) {
    struct sc_str content = SC_STR("");
    int failure = sc_text_read_file(&b->text, path, &content);
    if (!failure)
        return content;
    sc_k8s_check(b, SC_ERR(IO, {"action", "read"}, {"path", sc_text_printf(&b->text, "%s (%s)", path, source)},
                           {"reason", strerror(failure)}));
    return SC_STR("");
}

static struct sc_error *read_stored(struct sc_arena *a, const struct sc_storage *s, const char *path,
                                    struct sc_str *ret) {
    struct sc_file *file = NULL;
    SC_TRY(s->open(s->self, sc_str_c(path), NULL, &file));
    uint64_t size = s->size(s->self, file);
    char *bytes = size <= SC_K8S_DOCUMENT_BYTES_MAX ? sc_arena_alloc(a, size + 1) : NULL;
    struct sc_error *e = bytes ? s->read(s->self, file, 0, bytes, size, NULL)
                               : SC_ERR(IO, {"action", "read"}, {"path", path}, {"reason", strerror(EFBIG)});
    s->close(s->self, file);
    *ret = (struct sc_str){bytes, e ? 0 : size};
    return e;
}

json_t *sc_k8s_read_document(struct sc_k8s_builder *b, const struct sc_storage *storage, const char *key) {
    const char *path = sc_k8s_setting(b, key);
    struct sc_str content = SC_STR("");
    json_t *document = NULL;
    if (!path)
        return NULL;
    if (sc_str_starts(sc_str_c(path), SC_STR("local://")))
        path += strlen("local://");
    if (strstr(path, ":/"))
        sc_k8s_check(b, read_stored(&b->text.mem, storage, path, &content));
    else
        content = sc_k8s_read_file(b, path, key);
    if (sc_k8s_is_ok(b))
        sc_k8s_check(b, sc_k8s_parse(content, path, &document));
    return sc_k8s_keep(b, document);
}

/* ---- values ---- */

json_t *sc_k8s_keep(struct sc_k8s_builder *b, json_t *value) {
    if (!b->kept)
        b->kept = json_array();
    if (!json_array_append_new(b->kept, value))
        return value;
    b->text.failed = true;
    return NULL;
}

void sc_k8s_put(struct sc_k8s_builder *b, json_t *object, const char *key, json_t *value) {
    b->text.failed |= json_object_set_new(object, key, value) != 0;
}

void sc_k8s_put_default(struct sc_k8s_builder *b, json_t *object, const char *key, json_t *value) {
    const json_t *present = json_object_get(object, key);
    if (present && !json_is_null(present))
        json_decref(value);
    else
        sc_k8s_put(b, object, key, value);
}

void sc_k8s_append(struct sc_k8s_builder *b, json_t *array, json_t *value) {
    b->text.failed |= json_array_append_new(array, value) != 0;
}

void sc_k8s_put_string(struct sc_k8s_builder *b, json_t *object, const char *key, const char *text) {
    if (text && !sc_utf8_is_valid(sc_str_c(text)))
        sc_k8s_check(b, SC_ERR(INVALID_ARGUMENT, {"what", SC_F("The value of \"%s\"", key)},
                               {"reason", "Kubernetes requires UTF-8"}));
    else if (text)
        sc_k8s_put(b, object, key, json_string(text));
}

/* Only a pod template can have a member of another type. */
static json_t *member_like(struct sc_k8s_builder *b, json_t *object, const char *key, json_t *empty, json_type type) {
    sc_k8s_put_default(b, object, key, empty);
    json_t *member = json_object_get(object, key);
    if (!member || json_typeof(member) == type)
        return member;
    sc_k8s_check(b, SC_ERR(INVALID_ARGUMENT, {"what", SC_F("\"%s\" in the pod template", key)},
                           {"reason", type == JSON_ARRAY ? "expected a list" : "expected a mapping"}));
    return NULL;
}

json_t *sc_k8s_object(struct sc_k8s_builder *b, json_t *object, const char *key) {
    return member_like(b, object, key, json_object(), JSON_OBJECT);
}

json_t *sc_k8s_array(struct sc_k8s_builder *b, json_t *object, const char *key) {
    return member_like(b, object, key, json_array(), JSON_ARRAY);
}

const char *sc_k8s_replace(struct sc_k8s_builder *b, const char *text, const char *from, const char *to) {
    struct sc_buf result = {0};
    for (const char *at = strstr(text, from); at; at = strstr(text, from)) {
        sc_put_bytes(&result, text, (size_t)(at - text));
        sc_put_bytes(&result, to, strlen(to));
        text = at + strlen(from);
    }
    sc_put_bytes(&result, text, strlen(text));
    return sc_text_take(&b->text, &result).p;
}
